//! The REST API under `/v1/callbacks`, for back ends and administrators.

use axum::{
    Json,
    extract::{FromRef, State},
};
use im_core::wire::pb;
use im_server::{Chat, rest::ChatRestRequest};
use platform_http::{
    Error,
    rest::{Endpoints, Operation, PathParameters},
};
use proto::{
    error::{ErrorCode, NodeError},
    level::Level,
};
use serde_json::json;
use state_machine::callbacks::{self, CallbackCommand, SubscriptionId};

use crate::{
    Callbacks,
    client::{Request, fields_of, fresh_id},
    status,
};

const STATUS: Operation = Operation::new(
    ("GET", "/v1/callbacks"),
    None,
    "CallbackStatus",
    "Returns the cluster's callbacks: breakers, backlogs and the latest calls. Back ends only.",
);
const TEST_BEFORE: Operation = Operation::new(
    ("POST", "/v1/callbacks/before/{name}/test"),
    None,
    "CallbackCall",
    "Sends the event test to an address of before-callbacks, from this node. Back ends only.",
);
const TEST_AFTER: Operation = Operation::new(
    ("POST", "/v1/callbacks/after/{name}/test"),
    None,
    "CallbackCall",
    "Sends the event test to an address of after-callbacks, from this node. Back ends only.",
);
const RESUME: Operation = Operation::new(
    ("POST", "/v1/callbacks/after/{name}/resume"),
    None,
    "Done",
    "Resumes delivery to an address that answered 410. Back ends only.",
);
const DISCARD: Operation = Operation::new(
    ("DELETE", "/v1/callbacks/after/{name}"),
    None,
    "Done",
    "Discards a subscription and its events. A node that has the address subscribes again. Back ends only.",
);

pub(crate) fn endpoints(callbacks: Callbacks) -> Endpoints<()> {
    Endpoints::default()
        .route(STATUS, show)
        .route(TEST_BEFORE, test_before)
        .route(TEST_AFTER, test_after)
        .route(RESUME, resume)
        .route(DISCARD, discard)
        .with_state(callbacks)
}

impl FromRef<Callbacks> for Chat {
    fn from_ref(callbacks: &Callbacks) -> Self {
        callbacks.context.chat.clone()
    }
}

async fn show(
    State(callbacks): State<Callbacks>,
    request: ChatRestRequest,
) -> Result<Json<pb::CallbackStatus>, Error> {
    admit(&callbacks, &request)?;
    let Callbacks { service, context, .. } = &callbacks;
    Ok(Json(status::of_cluster(service, &context.log, &context.mesh).await?))
}

async fn test_before(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    request: ChatRestRequest,
) -> Result<Json<pb::CallbackCall>, Error> {
    admit(&callbacks, &request)?;
    let call = callbacks.service.before.test(&name, test(json!({}))).await;
    call.map(Json).ok_or_else(|| unknown("this node has no before-callback", &name))
}

async fn test_after(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    request: ChatRestRequest,
) -> Result<Json<pb::CallbackCall>, Error> {
    admit(&callbacks, &request)?;
    let call = callbacks.service.after.test(&name, test(json!({ "events": [] }))).await;
    call.map(Json).ok_or_else(|| unknown("this node has no after-callback", &name))
}

async fn resume(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    request: ChatRestRequest,
) -> Result<Json<pb::Done>, Error> {
    admit(&callbacks, &request)?;
    change(&callbacks, &name, |id| CallbackCommand::SetPaused(id, false)).await
}

async fn discard(
    State(callbacks): State<Callbacks>,
    PathParameters(name): PathParameters<String>,
    request: ChatRestRequest,
) -> Result<Json<pb::Done>, Error> {
    admit(&callbacks, &request)?;
    change(&callbacks, &name, CallbackCommand::Unsubscribe).await
}

async fn change(
    callbacks: &Callbacks,
    name: &str,
    command: fn(SubscriptionId) -> CallbackCommand,
) -> Result<Json<pb::Done>, Error> {
    let id =
        callbacks.context.log.state().callbacks.named(name).map(|subscription| subscription.id);
    let id = id.ok_or_else(|| unknown("the cluster has no after-callback", name))?;
    callbacks.context.submit::<callbacks::Callbacks>(&command(id)).await?;
    Ok(Json(pb::Done {}))
}

fn admit(callbacks: &Callbacks, request: &ChatRestRequest) -> Result<(), Error> {
    request.caller.backend_only()?;
    if callbacks.context.log.level() < Level::NOTIFY {
        return Err(ErrorCode::FeatureNotYet.into());
    }
    Ok(())
}

fn test(fields: serde_json::Value) -> Request {
    Request { id: fresh_id(), event: "test".to_owned(), fields: fields_of(fields) }
}

fn unknown(what: &str, name: &str) -> Error {
    NodeError::new(ErrorCode::NotFound, format!("{what} named {name:?}")).into()
}
