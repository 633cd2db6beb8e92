//! The REST API under `/v1/callbacks`, for back ends and administrators.

use axum::extract::{FromRef, State};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::wire::pb;
use im_server::{Chat, rest::ChatCaller};
use platform_http::protojson::ProtoJson;
use proto::error::{ErrorCode, NodeError};
use serde_json::json;
use state_chat::callbacks::{self, CallbackCommand, SubscriptionId};

use crate::callbacks::{
    Callbacks,
    client::{Request, fields_of, fresh_id},
    status,
};

const STATUS: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/callbacks",
    ChatCaller::BACKEND,
    "Returns the cluster's callbacks: breakers, backlogs and the latest calls.",
);
const TEST_BEFORE: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/callbacks/before/{name}/test",
    ChatCaller::BACKEND,
    "Sends the event test to an address of before-callbacks, from this node.",
)
.errors(&[ErrorCode::NotFound]);
const TEST_AFTER: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/callbacks/after/{name}/test",
    ChatCaller::BACKEND,
    "Sends the event test to an address of after-callbacks, from this node.",
)
.errors(&[ErrorCode::NotFound]);
const RESUME: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/callbacks/after/{name}/resume",
    ChatCaller::BACKEND,
    "Resumes delivery to an address that answered 410.",
)
.errors(&[ErrorCode::NotFound]);
const DISCARD: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/callbacks/after/{name}",
    ChatCaller::BACKEND,
    "Discards a subscription and its events. A node that has the address subscribes again.",
)
.errors(&[ErrorCode::NotFound]);

pub(crate) fn endpoints(callbacks: Callbacks) -> Endpoints<()> {
    Endpoints::default()
        .serve(STATUS, show)
        .serve(TEST_BEFORE, test_before)
        .serve(TEST_AFTER, test_after)
        .serve(RESUME, resume)
        .serve(DISCARD, discard)
        .with_state(callbacks)
}

impl FromRef<Callbacks> for Chat {
    fn from_ref(callbacks: &Callbacks) -> Self {
        callbacks.context.chat.clone()
    }
}

async fn show(
    State(callbacks): State<Callbacks>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::CallbackStatus>, Error> {
    let Callbacks { service, context, .. } = &callbacks;
    Ok(ProtoJson(status::of_cluster(service, &context.log, &context.mesh).await?))
}

async fn test_before(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::CallbackCall>, Error> {
    let call = callbacks.service.before.test(&name, test(json!({}))).await;
    call.map(ProtoJson).ok_or_else(|| unknown("this node has no before-callback", &name))
}

async fn test_after(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::CallbackCall>, Error> {
    let call = callbacks.service.after.test(&name, test(json!({ "events": [] }))).await;
    call.map(ProtoJson).ok_or_else(|| unknown("this node has no after-callback", &name))
}

async fn resume(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    change(&callbacks, &name, |id| CallbackCommand::SetPaused(id, false)).await
}

async fn discard(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    change(&callbacks, &name, CallbackCommand::Unsubscribe).await
}

async fn change(
    callbacks: &Callbacks,
    name: &str,
    command: fn(SubscriptionId) -> CallbackCommand,
) -> Result<ProtoJson<pb::Done>, Error> {
    let id =
        callbacks.context.log.state().callbacks.named(name).map(|subscription| subscription.id);
    let id = id.ok_or_else(|| unknown("the cluster has no after-callback", name))?;
    callbacks.context.submit::<callbacks::Callbacks>(&command(id)).await?;
    Ok(ProtoJson(pb::Done {}))
}

fn test(fields: serde_json::Value) -> Request {
    Request { id: fresh_id(), event: "test".to_owned(), fields: fields_of(fields) }
}

fn unknown(what: &str, name: &str) -> Error {
    NodeError::new(ErrorCode::NotFound, format!("{what} named {name:?}")).into()
}
