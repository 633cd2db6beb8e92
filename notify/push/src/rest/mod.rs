//! The routes under `/v1/push`.

mod direct;
mod reminders;
mod settings;
mod status;
mod targets;

use axum::extract::FromRef;
use im_core::wire::pb;
use im_server::{Chat, rest::ChatCaller};
use platform_http::{
    Error,
    rest::{Endpoints, Operation},
};
use proto::{
    error::{ErrorCode, NodeError},
    im::UserId,
    level::Level,
    store::View,
};
use serde_json::{Value, json};
use state_chat_services::push::{self, Kind};

use crate::{dispatcher::DispatchWorker, service::Service};

const TARGET: &str = "/v1/push/targets/{device}";
const SETTINGS: &str = "/v1/push/settings";
const REMINDER: &str = "/v1/push/reminder";

const INFO: Operation = Operation::new(
    ("GET", "/v1/push"),
    None,
    "PushInfo",
    "Returns the configured kinds of push and the VAPID public key.",
);
const LIST_TARGETS: Operation =
    for_user(("GET", "/v1/push/targets"), None, "PushTargets", "Lists a user's push targets.");
const PUT_TARGET: Operation = for_user(
    ("PUT", TARGET),
    Some("PushTargetSpec"),
    "PushTarget",
    "Registers where a device is reached, until its login ends.",
);
const GET_TARGET: Operation =
    for_user(("GET", TARGET), None, "PushTarget", "Returns a device's push target, masked.");
const DELETE_TARGET: Operation =
    for_user(("DELETE", TARGET), None, "PushTarget", "Removes a device's push target.");
const GET_SETTINGS: Operation =
    for_user(("GET", SETTINGS), None, "PushSettings", "Returns a user's push settings.");
const CHANGE_SETTINGS: Operation = for_user(
    ("PATCH", SETTINGS),
    Some("PushSettings"),
    "PushSettings",
    "Changes the push settings that the body has.",
);
const TEST: Operation = for_user(
    ("POST", "/v1/push/test"),
    Some("PushTest"),
    "PushDeliveries",
    "Sends a test notification and returns what each push service answered.",
);
const CALL: Operation = for_user(
    ("POST", "/v1/push/calls"),
    Some("PushCall"),
    "PushCallSent",
    "Rings the devices of another user, or stops the ringing.",
);
const STATUS: Operation = Operation::new(
    ("GET", "/v1/push/status"),
    None,
    "PushStatus",
    "Returns the cluster's counts, alarms, and latest pushes and failures. Needs imAdmin.",
);
const REMINDER_INFO: Operation = Operation::new(
    ("GET", REMINDER),
    None,
    "PushInfo",
    "Returns the VAPID public key. Needs the reminderToken of a stream's details.",
);
const PUT_REMINDER: Operation = Operation::new(
    ("PUT", REMINDER),
    Some("PushTargetSpec"),
    "Done",
    "Has a browser told once when a stream next begins. Needs the reminderToken of its details.",
);
const WITHDRAW_REMINDER: Operation = Operation::new(
    ("POST", "/v1/push/reminder/withdraw"),
    Some("PushTargetSpec"),
    "Done",
    "Removes the reminder with this endpoint. Needs the reminderToken of the stream's details.",
);

/// A user's settings and targets as the routes show them, for the export of that person.
#[must_use]
pub fn personal_data(rows: &dyn View, user: &UserId) -> Value {
    let own = push::targets(rows, user).into_iter();
    let own: Vec<pb::PushTarget> = own.map(|target| targets::to_wire(rows, target)).collect();
    json!({ "pushSettings": settings::to_wire(push::settings(rows, user)), "pushTargets": own })
}

pub(crate) fn endpoints() -> Endpoints<DispatchWorker> {
    Endpoints::default()
        .route(INFO, targets::info)
        .route(LIST_TARGETS, targets::list)
        .route(PUT_TARGET, targets::put)
        .route(GET_TARGET, targets::get)
        .route(DELETE_TARGET, targets::delete)
        .route(GET_SETTINGS, settings::get)
        .route(CHANGE_SETTINGS, settings::change)
        .route(TEST, direct::test)
        .route(CALL, direct::call)
        .route(STATUS, status::get)
        .route(REMINDER_INFO, reminders::info)
        .route(PUT_REMINDER, reminders::put)
        .route(WITHDRAW_REMINDER, reminders::withdraw)
}

/// An operation of a user, whom a back end names by `as`.
const fn for_user(
    route: (&'static str, &'static str),
    request: Option<&'static str>,
    answer: &'static str,
    summary: &'static str,
) -> Operation {
    Operation { query: &["as"], ..Operation::new(route, request, answer, summary) }
}

fn acting_user(caller: &ChatCaller) -> Result<UserId, Error> {
    let missing = Error::Malformed("a back end must name the acting user with the parameter as");
    caller.user.clone().ok_or(missing)
}

/// Reads what any node has acknowledged.
async fn read<T: Send + 'static>(
    service: &Service,
    look: impl FnOnce(&dyn View) -> T + Send + 'static,
) -> Result<T, Error> {
    let log = &service.context.log;
    log.linearizable().await?;
    if log.level() < Level::NOTIFY {
        let message = format!("push needs level {}: {}", Level::NOTIFY, log.level_obstacle());
        return Err(NodeError::new(ErrorCode::FeatureNotYet, message).into());
    }
    Ok(log.read(look).await?)
}

fn check_length(field: &str, text: &str, min: usize, max: usize) -> Result<(), Error> {
    if (min..=max).contains(&text.len()) {
        return Ok(());
    }
    let message = format!("{field} has {} bytes, and may have {min} to {max}", text.len());
    Err(NodeError::new(ErrorCode::FieldLength, message).into())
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
