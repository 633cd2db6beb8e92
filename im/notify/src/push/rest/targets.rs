//! Registering, reading and removing targets.

use axum::extract::State;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, PathParameters},
};
use im_core::{requests, wire::pb};
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
};
use state_chat::push::{self, Address, ApnsAddress, Kind, Push, PushCommand, Target, TargetId};

use super::{read, wire_kind};
use crate::{
    providers::{Providers, Registration, TargetError, Vendor},
    push::{address, service::Service},
};

pub(super) async fn info(
    State(service): State<Service>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::PushInfo>, Error> {
    let providers = &service.clients().await?.providers;
    let kinds = Kind::ALL.into_iter().filter(|kind| is_served(providers, *kind));
    let vapid_public_key = providers.vapid_public_key().unwrap_or_default().to_owned();
    Ok(ProtoJson(pb::PushInfo { kinds: kinds.map(wire_kind).collect(), vapid_public_key }))
}

pub(super) async fn list(
    State(service): State<Service>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::PushTargets>, Error> {
    let user = request.caller.acting_user()?;
    let targets = read(&service, move |rows| {
        push::targets(rows, &user).into_iter().map(|target| to_wire(rows, target)).collect()
    });
    Ok(ProtoJson(pb::PushTargets { targets: targets.await? }))
}

pub(super) async fn put(
    State(service): State<Service>,
    PathParameters(device): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::PushTargetSpec>>,
) -> Result<ProtoJson<pb::PushTarget>, Error> {
    let id = target_id(&request.caller, &device)?;
    let own = request.caller.token().and_then(|token| token.device.as_ref());
    if own.is_some_and(|own| *own != id.device) {
        let message = "the token is that of another device";
        return Err(NodeError::new(ErrorCode::ChatNotPermitted, message).into());
    }
    let mut spec: pb::PushTargetSpec = request.body()?;
    let known = id.clone();
    let present = read(&service, move |rows| push::target(rows, &known)).await?;
    let present = present.map(|target| to_spec(target.address));
    // The SDKs register a device whole, and leave out what is false or empty.
    let is_whole = spec.kind != 0 && !(spec.token.is_empty() && spec.endpoint.is_empty());
    if let Some(present) = present.filter(|present| !is_whole && is_same_kind(&spec, present)) {
        spec = request.body_over(&present)?;
    }

    let address = Box::new(validate(&service.clients().await?.providers, &spec)?);
    let command = PushCommand::PutTarget { actor: request.caller.actor(), id: id.clone(), address };
    service.context.api().submit_for::<Push>(request.caller.provenance(), &command).await?;
    Ok(ProtoJson(service.context.log.read(move |rows| find(rows, &id)).await??))
}

pub(super) async fn get(
    State(service): State<Service>,
    PathParameters(device): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::PushTarget>, Error> {
    let id = target_id(&request.caller, &device)?;
    Ok(ProtoJson(read(&service, move |rows| find(rows, &id)).await??))
}

pub(super) async fn delete(
    State(service): State<Service>,
    PathParameters(device): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::PushTarget>, Error> {
    let id = target_id(&request.caller, &device)?;
    let command = PushCommand::RemoveTarget(id.clone());
    let target = read(&service, move |rows| find(rows, &id)).await??;
    service.context.submit::<Push>(&command).await?;
    Ok(ProtoJson(target))
}

pub(super) const fn is_served(providers: &Providers, kind: Kind) -> bool {
    providers.serves(address::provider_kind(kind, Vendor::Other))
}

fn target_id(caller: &ChatCaller, device: &str) -> Result<TargetId, Error> {
    Ok(TargetId { user: caller.acting_user()?, device: requests::device(device)? })
}

fn find(rows: &dyn View, id: &TargetId) -> Result<pb::PushTarget, NodeError> {
    let target = push::target(rows, id).ok_or(ErrorCode::PushTargetNotFound)?;
    Ok(to_wire(rows, target))
}

pub(super) fn validate(
    providers: &Providers,
    spec: &pb::PushTargetSpec,
) -> Result<Address, NodeError> {
    let invalid = |message: String| NodeError::new(ErrorCode::PushTargetInvalid, message);
    let kind = Kind::ALL.into_iter().find(|kind| wire_kind(*kind) == spec.kind);
    let kind = kind.or_else(|| (!spec.endpoint.is_empty()).then_some(Kind::WebPush));
    let kind = kind.ok_or_else(|| invalid("kind is missing".into()))?;
    let vendor = address::vendor(spec.vendor.trim()).ok_or_else(|| {
        invalid("vendor is none of huawei, xiaomi, oppo, vivo, honor, meizu".into())
    })?;
    let (address_field, address) = match kind {
        Kind::WebPush | Kind::UnifiedPush => ("endpoint", &spec.endpoint),
        Kind::Apns | Kind::Fcm | Kind::Webhook => ("token", &spec.token),
    };
    let keys = spec.keys.clone().unwrap_or_default();
    let registration = Registration {
        kind: address::provider_kind(kind, vendor),
        address,
        p256dh: &keys.p256dh,
        auth: &keys.auth,
        page: &spec.page,
        voip_token: &spec.voip_token,
        topic: &spec.topic,
        environment: address::environment(spec.sandbox),
    };
    providers.validate(&registration).map(address::stored).map_err(|error| match error {
        TargetError::NotConfigured(_) => NodeError::new(ErrorCode::PushNotConfigured, error),
        TargetError::Invalid { field, cause } => invalid(match field {
            "address" => format!("{address_field} {cause}"),
            "p256dh" | "auth" => format!("keys.{field} {cause}"),
            "voip_token" => format!("voipToken {cause}"),
            _ => format!("{field} {cause}"),
        }),
    })
}

/// Whether a request changes the present target, and does not replace it by one of another kind.
fn is_same_kind(spec: &pb::PushTargetSpec, present: &pb::PushTargetSpec) -> bool {
    match spec.kind() {
        pb::PushKind::Unspecified if spec.endpoint.is_empty() => true,
        pb::PushKind::Unspecified => present.kind == wire_kind(Kind::WebPush),
        _ => spec.kind == present.kind,
    }
}

/// The request that would register an address.
fn to_spec(address: Address) -> pb::PushTargetSpec {
    let spec = pb::PushTargetSpec { kind: wire_kind(address.kind()), ..Default::default() };
    match address {
        Address::WebPush(to) | Address::UnifiedPush(to) => {
            let keys = pb::PushKeys {
                p256dh: URL_SAFE_NO_PAD.encode(to.p256dh),
                auth: URL_SAFE_NO_PAD.encode(to.auth),
            };
            pb::PushTargetSpec { endpoint: to.endpoint, keys: Some(keys), page: to.page, ..spec }
        }
        Address::Apns(ApnsAddress { token, voip_token, topic, is_sandbox }) => {
            pb::PushTargetSpec { token, voip_token, topic, sandbox: is_sandbox, ..spec }
        }
        Address::Fcm(token) => pb::PushTargetSpec { token, ..spec },
        Address::Webhook { vendor, token } => pb::PushTargetSpec { vendor, token, ..spec },
    }
}

pub(super) fn to_wire(
    rows: &dyn View,
    Target { id, address, registered_at, .. }: Target,
) -> pb::PushTarget {
    let mut target = pb::PushTarget {
        device: id.device.to_string(),
        kind: wire_kind(address.kind()),
        registered_at: registered_at.0,
        failing_since: push::retry(rows, &id).map_or(0, |retry| retry.since.0),
        ..pb::PushTarget::default()
    };
    match &address {
        Address::Apns(to) => {
            (target.voip, target.sandbox) = (!to.voip_token.is_empty(), to.is_sandbox);
        }
        Address::Webhook { vendor, .. } => target.vendor.clone_from(vendor),
        Address::WebPush(_) | Address::UnifiedPush(_) | Address::Fcm(_) => {}
    }
    target.address = address::sendable(address).map(|to| to.hint()).unwrap_or_default();
    target
}
