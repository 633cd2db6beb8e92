//! The routes under `/v1/push`.

mod direct;
mod reminders;
mod settings;
mod status;
mod targets;

use axum::extract::FromRef;
use cluster_http::{
    Error,
    endpoint::{Endpoint, Endpoints},
};
use im_core::wire::pb;
use im_server::{Chat, rest::ChatCaller};
use proto::{error::ErrorCode, im::UserId, store::View};
use serde_json::{Value, json};
use state_chat::push::{self, Kind};

use self::reminders::Viewer;
use crate::push::{dispatcher::DispatchWorker, service::Service};

const TARGET: &str = "/v1/push/targets/{device}";
const SETTINGS: &str = "/v1/push/settings";
const REMINDER: &str = "/v1/push/reminder";

const INFO: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/push",
    ChatCaller::TOKEN,
    "Returns the configured kinds of push and the VAPID public key.",
)
.names_in_token();
const LIST_TARGETS: Endpoint<ChatCaller> =
    Endpoint::get("/v1/push/targets", ChatCaller::USER, "Lists a user's push targets.")
        .names_in_token()
        .query(&["as"]);
const PUT_TARGET: Endpoint<ChatCaller> = Endpoint::put(
    TARGET,
    ChatCaller::USER.and_in_handler("no token of another device"),
    "Registers where a device is reached, until its login ends.",
)
.names_in_token()
.query(&["as"])
.errors(&[ErrorCode::PushTargetInvalid, ErrorCode::PushNotConfigured, ErrorCode::ChatNotPermitted]);
const GET_TARGET: Endpoint<ChatCaller> =
    Endpoint::get(TARGET, ChatCaller::USER, "Returns a device's push target, masked.")
        .names_in_token()
        .query(&["as"])
        .errors(&[ErrorCode::PushTargetNotFound]);
const DELETE_TARGET: Endpoint<ChatCaller> =
    Endpoint::delete(TARGET, ChatCaller::USER, "Removes a device's push target.")
        .names_in_token()
        .query(&["as"])
        .errors(&[ErrorCode::PushTargetNotFound]);
const GET_SETTINGS: Endpoint<ChatCaller> =
    Endpoint::get(SETTINGS, ChatCaller::USER, "Returns a user's push settings.")
        .names_in_token()
        .query(&["as"]);
const CHANGE_SETTINGS: Endpoint<ChatCaller> =
    Endpoint::patch(SETTINGS, ChatCaller::USER, "Changes the push settings that the body has.")
        .names_in_token()
        .query(&["as"])
        .errors(&[ErrorCode::AccountNotFound, ErrorCode::TooMany]);
const TEST: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/push/test",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's devices"),
    "Sends a test notification and returns what each push service answered.",
)
.names_in_handler()
.query(&["as"])
.errors(&[ErrorCode::PushTargetNotFound, ErrorCode::FieldLength]);
const CALL: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/push/calls",
    ChatCaller::USER_IN_HANDLER,
    "Rings the devices of another user, or stops the ringing.",
)
.names_in_handler()
.query(&["as"])
.errors(&[ErrorCode::AccountNotFound, ErrorCode::ContactRefused, ErrorCode::FieldLength]);
const STATUS: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/push/status",
    ChatCaller::BACKEND,
    "Returns the cluster's counts, alarms, and latest pushes and failures.",
);
const REMINDER_INFO: Endpoint<Viewer> =
    Endpoint::get(REMINDER, Viewer::OF_STREAM, "Returns the VAPID public key.").names_in_token();
const PUT_REMINDER: Endpoint<Viewer> = Endpoint::put(
    REMINDER,
    Viewer::OF_STREAM,
    "Has a browser told once when a stream next begins.",
)
.names_in_token()
.errors(&[ErrorCode::PushTargetInvalid, ErrorCode::PushNotConfigured]);
const WITHDRAW_REMINDER: Endpoint<Viewer> = Endpoint::post(
    "/v1/push/reminder/withdraw",
    Viewer::OF_STREAM,
    "Removes the reminder with this endpoint.",
)
.names_in_token()
.errors(&[ErrorCode::FieldLength]);

/// A user's settings and targets as the routes show them, for the export of that person.
#[must_use]
pub fn personal_data(rows: &dyn View, user: &UserId) -> Value {
    let own = push::targets(rows, user).into_iter();
    let own: Vec<pb::PushTarget> = own.map(|target| targets::to_wire(rows, target)).collect();
    json!({ "pushSettings": settings::to_wire(push::settings(rows, user)), "pushTargets": own })
}

pub(crate) fn endpoints() -> Endpoints<DispatchWorker> {
    Endpoints::default()
        .serve(INFO, targets::info)
        .serve(LIST_TARGETS, targets::list)
        .serve(PUT_TARGET, targets::put)
        .serve(GET_TARGET, targets::get)
        .serve(DELETE_TARGET, targets::delete)
        .serve(GET_SETTINGS, settings::get)
        .serve(CHANGE_SETTINGS, settings::change)
        .serve(TEST, direct::test)
        .serve(CALL, direct::call)
        .serve(STATUS, status::get)
        .serve(REMINDER_INFO, reminders::info)
        .serve(PUT_REMINDER, reminders::put)
        .serve(WITHDRAW_REMINDER, reminders::withdraw)
}

/// Reads what any node has acknowledged.
async fn read<T: Send + 'static>(
    service: &Service,
    look: impl FnOnce(&dyn View) -> T + Send + 'static,
) -> Result<T, Error> {
    let log = &service.context.log;
    log.linearizable().await?;
    Ok(log.read(look).await?)
}

fn wire_kind(kind: Kind) -> i32 {
    i32::from(match kind {
        Kind::WebPush => pb::PushKind::WebPush,
        Kind::UnifiedPush => pb::PushKind::UnifiedPush,
        Kind::Apns => pb::PushKind::Apns,
        Kind::Fcm => pb::PushKind::Fcm,
        Kind::Webhook => pb::PushKind::Webhook,
    })
}

impl FromRef<DispatchWorker> for Service {
    fn from_ref(worker: &DispatchWorker) -> Self {
        worker.service.clone()
    }
}

impl FromRef<DispatchWorker> for Chat {
    fn from_ref(worker: &DispatchWorker) -> Self {
        worker.service.context.chat.clone()
    }
}
