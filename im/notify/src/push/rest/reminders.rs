//! The reminder of a stream's viewer, who has no account. The stream is that of the token, which
//! comes with the stream's details.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use axum::{
    extract::{FromRequestParts, State},
    http::request::Parts,
};
use cluster_http::{
    Error, client_address,
    endpoint::{ApiRequest, JsonBody as _, Right},
    has_claim,
    rate_limit::network_of,
};
use im_core::wire::pb;
use platform_auth::{REMINDS_CLAIM, viewing::Viewing};
use platform_http::protojson::ProtoJson;
use proto::{error::ErrorCode, id::StreamName};
use state_chat::push::Address;
use state_machine::check_length;
use state_streams::stream_details::{self, Reminder, StreamDetailsCommand, StreamDetailsDomain};
use tokio::time::Instant;

use super::targets::validate;
use crate::push::{counters, dispatcher::DispatchWorker, service::Service};

/// Requests from one network to one node. Tokens cost nothing, so they cannot be what is counted.
const REQUESTS_PER_MINUTE: u32 = 120;
/// The longest endpoint that can have been registered.
const ENDPOINT_BYTES_MAX: usize = 1_000;

/// A viewer, within the rate limit of its network.
pub(super) struct Viewer {
    stream: StreamName,
    /// See [`Reminder::source`].
    source: u16,
}

impl Viewer {
    /// The token names the stream, so whoever is a [`Viewer`] has this right.
    pub(super) const OF_STREAM: Right<Self> =
        Right::new("the reminderToken of a stream's details", |_, _| Ok(()));
}

pub(super) async fn info(
    State(service): State<Service>,
    request: ApiRequest<Viewer>,
) -> Result<ProtoJson<pb::PushInfo>, Error> {
    // A body has no use here, but a wrong one is refused as by the other two routes.
    ProtoJson::<pb::PushTargetSpec>::read(&request.fields)?;

    let clients = service.clients().await?;
    let vapid_public_key = clients.providers.vapid_public_key().unwrap_or_default().to_owned();
    Ok(ProtoJson(pb::PushInfo { vapid_public_key, ..pb::PushInfo::default() }))
}

pub(super) async fn put(
    State(service): State<Service>,
    request: ApiRequest<Viewer, ProtoJson<pb::PushTargetSpec>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let spec = request.body()?;
    let Viewer { stream, source } = request.caller;
    let clients = service.clients().await?;
    let Address::WebPush(subscription) = validate(&clients.providers, &spec)? else {
        return Err(Error::field("kind", "reminders are sent by Web Push only"));
    };

    let command =
        StreamDetailsCommand::Remind { stream, reminder: Reminder { subscription, source } };
    let submitted = service.context.submit::<StreamDetailsDomain>(&command).await;
    submitted.inspect_err(|_| counters::refused_reminders().increment(1))?;
    Ok(ProtoJson(pb::Done {}))
}

pub(super) async fn withdraw(
    State(service): State<Service>,
    request: ApiRequest<Viewer, ProtoJson<pb::PushTargetSpec>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let endpoint = request.body()?.endpoint;
    let stream = request.caller.stream;
    check_length("endpoint", &endpoint, 1, ENDPOINT_BYTES_MAX)?;

    match service
        .context
        .submit::<StreamDetailsDomain>(&StreamDetailsCommand::Forget { stream, endpoint })
        .await
    {
        // It was sent or has expired, which the viewer cannot know.
        Err(Error::Refused(error)) if error.code == ErrorCode::NotFound => {
            Ok(ProtoJson(pb::Done {}))
        }
        submitted => submitted.map(|_| ProtoJson(pb::Done {})),
    }
}

impl FromRequestParts<DispatchWorker> for Viewer {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, worker: &DispatchWorker) -> Result<Self, Error> {
        let api = worker.service.context.api();
        let caller = api.authenticator.authenticate(parts)?;
        let room = caller.grant.room.as_ref().filter(|_| has_claim(&caller, REMINDS_CLAIM));
        let stream = room.and_then(|room| stream_details::stream_of(room.as_str()));
        let asked_for = stream.ok_or(Error::GrantMissing(REMINDS_CLAIM))?;
        // The back end may have given this viewer another stream.
        let stream = Viewing::of(&api.keys, &caller).map_or(asked_for, |viewing| viewing.stream);
        // A key of the cluster may have signed the token.
        api.log.require_active(stream.as_str())?;

        let network = network_of(client_address::address(&parts.extensions));
        let bucket = format!("reminder {network}");
        api.rest_limiter.minute(Instant::now(), bucket, REQUESTS_PER_MINUTE)?;

        // Its keys are fixed, so that all nodes count a network as the same source.
        let mut hasher = DefaultHasher::new();
        network.hash(&mut hasher);
        let [low, high, ..] = hasher.finish().to_le_bytes();
        let source = u16::from_le_bytes([low, high]);
        Ok(Self { stream, source })
    }
}
