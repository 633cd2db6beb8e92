//! Routes for the webhook events that are set aside, because their receiver fails at them.

use std::sync::Arc;

use axum::{
    Json,
    extract::{Path, State, rejection::PathRejection},
    response::NoContent,
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use schemars::JsonSchema;
use serde::Serialize;
use state_machine::outbox::{
    Outbox, OutboxCommand, ReceiverId,
    set_aside::{self, SetAside},
};

use super::{AdminApi, malformed};
use crate::Admin;

/// The events of one page.
const PAGE_MAX: usize = 100;

const LIST: Endpoint<Caller> = Endpoint::get(
    "/v1/webhooks/set-aside",
    Caller::NODE_ADMIN,
    "Lists the webhook events that are set aside, the oldest of each receiver first.",
)
.query(&["after"]);
const RESEND: Endpoint<Caller> = Endpoint::post(
    "/v1/webhooks/set-aside/resend",
    Caller::NODE_ADMIN,
    "Has all webhook events that are set aside sent again now.",
);
const DELETE: Endpoint<Caller> = Endpoint::delete(
    "/v1/webhooks/set-aside/{id}",
    Caller::NODE_ADMIN,
    "Gives up a webhook event that is set aside.",
);

/// A page of the events that are set aside.
#[derive(Debug, Serialize, JsonSchema)]
struct SetAsideWebhooks {
    events: Vec<SetAsideWebhook>,
    /// What `after` is for the next page, if there is one.
    next: Option<String>,
}

/// An event that one receiver is still owed. Times are milliseconds since 1970.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct SetAsideWebhook {
    /// Names the pair of event and receiver.
    id: String,
    /// The name of the receiver's job. Its URL may hold a secret.
    receiver: String,
    /// The event's name.
    event: String,
    /// The `id` in its body.
    event_id: String,
    /// The room, or whatever else it is about.
    room: String,
    /// The HTTP status with which the receiver failed.
    status: u16,
    created_at: u64,
    set_aside_at: u64,
    /// When it is dropped.
    expires_at: u64,
}

impl From<&SetAside> for SetAsideWebhook {
    fn from(row: &SetAside) -> Self {
        Self {
            id: format!("{:016x}-{:x}", row.receiver.0, row.sequence),
            receiver: row.receiver.job().name,
            event: row.webhook.payload.event.clone(),
            event_id: row.webhook.event_id(),
            room: row.webhook.payload.queue.to_string(),
            status: row.status,
            created_at: row.webhook.created_at.0,
            set_aside_at: row.set_aside_at.0,
            expires_at: row.expires_at().0,
        }
    }
}

pub(super) fn endpoints() -> Endpoints<AdminApi> {
    Endpoints::default().serve(LIST, list).serve(RESEND, resend).serve(DELETE, delete)
}

async fn list(
    State(admin): State<Arc<Admin>>,
    request: ApiRequest<Caller>,
) -> Result<Json<SetAsideWebhooks>, Error> {
    let after = request.query()?.remove("after").map(|id| {
        parse_id(&id).ok_or_else(|| malformed("after is not the id of an event that is set aside"))
    });
    let (receiver, from) = match after.transpose()? {
        Some((receiver, sequence)) => (receiver, sequence.saturating_add(1)),
        None => (ReceiverId(0), 0),
    };

    let rows = admin.log.read(move |rows| set_aside::page(rows, receiver, from, PAGE_MAX + 1));
    let rows = rows.await?;
    let events: Vec<_> = rows.iter().take(PAGE_MAX).map(SetAsideWebhook::from).collect();
    let next = events.last().filter(|_| rows.len() > PAGE_MAX).map(|last| last.id.clone());
    Ok(Json(SetAsideWebhooks { events, next }))
}

async fn resend(
    State(admin): State<Arc<Admin>>,
    _: ApiRequest<Caller>,
) -> Result<NoContent, Error> {
    admin.log.submit::<Outbox>(&OutboxCommand::ResendSetAside).await?;
    Ok(NoContent)
}

async fn delete(
    State(admin): State<Arc<Admin>>,
    id: Result<Path<String>, PathRejection>,
    _: ApiRequest<Caller>,
) -> Result<NoContent, Error> {
    let (receiver, sequence) = id.ok().and_then(|Path(id)| parse_id(&id)).ok_or(Error::NotFound)?;
    let first = admin.log.read(move |rows| set_aside::first_from(rows, receiver, sequence)).await?;
    if first.is_none_or(|row| row.sequence != sequence) {
        return Err(Error::NotFound);
    }
    admin.log.submit::<Outbox>(&OutboxCommand::RemoveSetAside { receiver, sequence }).await?;
    Ok(NoContent)
}

fn parse_id(id: &str) -> Option<(ReceiverId, u64)> {
    let (receiver, sequence) = id.split_once('-')?;
    let number = |digits| u64::from_str_radix(digits, 16).ok();
    Some((ReceiverId(number(receiver)?), number(sequence)?))
}
