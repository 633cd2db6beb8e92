//! `/v1/events`: the library's events, for back ends without a public address.

use std::{collections::BTreeMap, time::Duration};

use axum::{Json, extract::State};
use media_model::unit::{Seconds, Timestamp};
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use state_library::{library as rows, library::RecordedEvent};
use tokio::time::{Instant, timeout_at};

use crate::{
    Library,
    api::{ApiRequest, Endpoint, Endpoints, Error, LibraryCaller, invalid},
    event_queue::until_recorded,
};

const PARAMETERS: &[&str] = &["after", "wait", "limit"];
const LIMIT_DEFAULT: usize = 100;
const LIMIT_MAX: usize = 500;
/// Within the gateway's time limit for a request.
const WAIT_MAX: Duration = Duration::from_secs(25);

const LIST: Endpoint<LibraryCaller> = Endpoint::get(
    "/v1/events",
    LibraryCaller::READ,
    "Events after a sequence number, or after `latest`; waits up to `wait` seconds.",
)
.names_in_token()
.query(PARAMETERS);

/// A page of events.
#[derive(Serialize, JsonSchema)]
struct LibraryEventList {
    /// Oldest first. Each has a `sequence`, `event`, `createdAt`, and its subject as in webhooks.
    events: Vec<Value>,
    /// The `after` of the next request.
    next: u64,
    /// Events after `after` that are no longer kept.
    missed: u64,
}

pub(super) fn endpoints() -> Endpoints<Library> {
    Endpoints::default().serve(LIST, list)
}

async fn list(
    State(library): State<Library>,
    request: ApiRequest<LibraryCaller>,
) -> Result<Json<LibraryEventList>, Error> {
    let name = &request.caller.scope().library;
    let query = request.query()?;
    let limit = parameter(&query, "limit")?.unwrap_or(LIMIT_DEFAULT).clamp(1, LIMIT_MAX);
    let wait = parameter::<Seconds>(&query, "wait")?.unwrap_or_default().duration();
    let deadline = Instant::now() + wait.min(WAIT_MAX);
    let mut after = match query.get("after") {
        Some(after) if after.eq_ignore_ascii_case("latest") => None,
        _ => Some(parameter(&query, "after")?.unwrap_or(0)),
    };
    let mut changes = library.context.log.subscribe::<rows::Library>();
    loop {
        let page = read(&library, name.clone(), after, limit).await?;
        let recorded = library.stopping.run_until_cancelled(until_recorded(&mut changes));
        if !page.events.is_empty() || timeout_at(deadline, recorded).await != Ok(Some(())) {
            return Ok(Json(page));
        }
        after = Some(page.next);
    }
}

fn parameter<T: DeserializeOwned>(
    query: &BTreeMap<String, String>,
    name: &str,
) -> Result<Option<T>, Error> {
    let value = query.get(name).filter(|value| !value.is_empty());
    media_model::json::read(&value.cloned().into()).map_err(|error| invalid(error.within(name)))
}

/// `after`: `None` for the newest event.
async fn read(
    library: &Library,
    name: String,
    after: Option<u64>,
    limit: usize,
) -> Result<LibraryEventList, Error> {
    let (newest, events) = library
        .read(move |view| {
            let newest = rows::newest_event(view, &name);
            (newest, rows::events(view, &name, after.unwrap_or(newest), limit))
        })
        .await?;
    let after = after.unwrap_or(newest);
    if after > newest {
        return Err(Error::field("after", format_args!("the newest event is {newest}")));
    }
    Ok(LibraryEventList {
        next: events.last().map_or(newest, |last| last.sequence),
        missed: events.first().map_or(newest, |first| first.sequence - 1) - after,
        events: events.into_iter().map(show).collect(),
    })
}

fn show(RecordedEvent { sequence, at, event, field, json }: RecordedEvent) -> Value {
    serde_json::json!({
        "sequence": sequence,
        "event": event,
        "createdAt": Timestamp::from(at),
        field: serde_json::from_str::<Value>(&json).unwrap_or_default(),
    })
}
