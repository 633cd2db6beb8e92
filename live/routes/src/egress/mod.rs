//! Egress endpoints: `/v1/rooms/{room}/egress` and `/v1/streams`. They take room tokens, not chat
//! tokens.
//!
//! The path without an id addresses the room's newest egress. `spec` converts the egress spec,
//! `recording` its recording settings, `images` its logo and background; `streams` describes
//! streams; `naming` names them. `mixes` serves the egresses that mix live streams.

mod images;
mod mixes;
mod naming;
mod recording;
mod spec;
mod streams;
#[cfg(test)]
mod tests;

use axum::{
    Json,
    extract::{Path, State},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Response},
};
use im_core::wire::{normalise, pb};
use platform_http::{
    Error, idempotency,
    rest::{Endpoints, Operation, encode, idempotency_key, respond},
};
use proto::{
    egress::{Egress, EgressSpec},
    id::RoomName,
};
use rooms_signal::streams::StreamClient;
use serde::Deserialize;
use tokio::time::Instant;

use self::naming::NewEgress;
use super::request::RestRequest;
use crate::{GatewayState, api::egress::egress_id};

const ONE: &str = "/v1/rooms/{room}/egress";
const NAMED: &str = "/v1/rooms/{room}/egress/{id}";

const START: Operation = Operation {
    keyed: true,
    created: true,
    query: &["txSecret", "txTime"],
    ..Operation::new(
        ("POST", ONE),
        Some("BypassSpec"),
        "Bypass",
        "Starts an egress: sends a room out as a live stream. Needs a token with roomRecord or roomAdmin.",
    )
};
const SHOW_NEWEST: Operation =
    Operation::new(("GET", ONE), None, "Bypass", "Returns the room's newest egress.");
const CHANGE_NEWEST: Operation = Operation::new(
    ("PATCH", ONE),
    Some("BypassSpec"),
    "Bypass",
    "Updates the room's newest egress while it runs.",
);
const STOP_NEWEST: Operation = Operation::new(
    ("DELETE", ONE),
    None,
    "Bypass",
    "Stops the room's newest egress, and ends its viewers' passes. Its name stays reserved for an hour.",
);
const SHOW: Operation = Operation::new(
    ("GET", NAMED),
    None,
    "Bypass",
    "Returns an egress, even one that ended within the last hour.",
);
const CHANGE: Operation = Operation::new(
    ("PATCH", NAMED),
    Some("BypassSpec"),
    "Bypass",
    "Updates a running egress. If-Match gives the expected version.",
);
const STOP: Operation = Operation::new(
    ("DELETE", NAMED),
    None,
    "Bypass",
    "Stops an egress, and ends its viewers' passes. Its name stays reserved for an hour.",
);

pub(super) fn endpoints(endpoints: Endpoints<GatewayState>) -> Endpoints<GatewayState> {
    streams::endpoints(mixes::endpoints(endpoints))
        .route(SHOW_NEWEST, show)
        .route(SHOW, show)
        .route(START, start)
        .route(CHANGE_NEWEST, change)
        .route(STOP_NEWEST, stop)
        .route(CHANGE, change)
        .route(STOP, stop)
}

#[derive(Deserialize)]
struct EgressPath {
    room: RoomName,
    id: Option<String>,
}

impl EgressPath {
    /// The named egress of the room, or the newest.
    fn egress(&self, api: &GatewayState) -> Result<Egress, Error> {
        let is_meant = |egress: &Egress| match &self.id {
            Some(id) => egress.id.as_str() == id,
            // Not the recording of some track, which any participant may have caused.
            None => !egress.spec.ends_with_room(),
        };
        api.egresses(Some(&self.room)).into_iter().rev().find(is_meant).ok_or(Error::NotFound)
    }
}

/// Reads the body. Its keys are renamed too: they tell null and empty lists from absent fields.
fn read_spec(request: &mut RestRequest) -> Result<pb::BypassSpec, Error> {
    normalise::rename("BypassSpec", &mut request.fields);
    request.body()
}

async fn start(
    State(api): State<GatewayState>,
    Path(room): Path<RoomName>,
    mut request: RestRequest,
) -> Result<(StatusCode, Response), Error> {
    request.caller.require_egress(&room)?;
    let owner = format!("mixes of {}", request.caller.namespace());
    let key = idempotency_key(&owner, &request.parts.headers)?;
    let what = idempotency::name(&[b"bypass", room.as_str().as_bytes(), &request.canonical]);
    if let Some(key) = &key
        && let Some(answer) = api.replays.find(Instant::now(), key, &what)?
    {
        return Ok((StatusCode::CREATED, respond(Ok(answer))));
    }
    let mut spec = EgressSpec::default();
    let given = read_spec(&mut request)?;
    spec::begin(&mut spec, &given);
    spec::apply(&mut spec, &given, &request.fields)?;
    images::check(&api.config.live.images, &given).await?;
    // The same key makes the same egress, whichever node is asked.
    let bits = key.as_ref().and_then(|key| key.first_chunk().copied());
    let id = egress_id(bits.unwrap_or_else(rand::random));
    let new =
        NewEgress { caller: &request.caller, id: &id, room: &room, given: &given, spec: &spec };
    let stream = new.naming(&api, &StreamClient::of(&request.parts))?;
    let egress = api.start_egress(&request.caller, id, room.clone(), stream, spec).await?;
    if egress.room != room {
        return Err(Error::KeyReused);
    }
    let answer = encode(&to_wire(&api, &request, &egress))?;
    if let Some(key) = key {
        api.replays.keep(Instant::now(), key, what, answer.clone());
    }
    Ok((StatusCode::CREATED, respond(Ok(answer))))
}

async fn show(
    State(api): State<GatewayState>,
    Path(path): Path<EgressPath>,
    request: RestRequest,
) -> Result<Response, Error> {
    request.caller.require_egress(&path.room)?;
    Ok(with_etag(&api, &request, &path.egress(&api)?))
}

async fn change(
    State(api): State<GatewayState>,
    Path(path): Path<EgressPath>,
    mut request: RestRequest,
) -> Result<Response, Error> {
    request.caller.require_egress(&path.room)?;
    let given = read_spec(&mut request)?;
    let version = version(&request.parts.headers)?;
    let egress = path.egress(&api)?;
    if given.stream.as_deref().is_some_and(|name| name != egress.stream.as_str()) {
        return Err(Error::Malformed("the stream name cannot be changed"));
    }
    if given.on_air.is_some_and(|on_air| on_air != egress.is_broadcast()) {
        return Err(Error::field("onAir", "it cannot be changed; start another egress"));
    }
    images::check(&api.config.live.images, &given).await?;
    let change = |spec: &mut EgressSpec| spec::apply(spec, &given, &request.fields);
    let egress = api.update_egress_spec(&request.caller, egress, version, change).await?;
    Ok(with_etag(&api, &request, &egress))
}

async fn stop(
    State(api): State<GatewayState>,
    Path(path): Path<EgressPath>,
    request: RestRequest,
) -> Result<Response, Error> {
    request.caller.require_egress(&path.room)?;
    let egress = api.stop_egress(path.egress(&api)?.id).await?;
    Ok(with_etag(&api, &request, &egress))
}

fn to_wire(api: &GatewayState, request: &RestRequest, egress: &Egress) -> pb::Bypass {
    spec::to_wire(egress, api.playback(&request.caller, &request.parts.headers, &egress.stream))
}

/// An egress, with its version as the entity tag.
fn with_etag(api: &GatewayState, request: &RestRequest, egress: &Egress) -> Response {
    let tag = [(header::ETAG, format!("\"{}\"", egress.version))];
    (tag, Json(to_wire(api, request, egress))).into_response()
}

/// The version a change is for: the entity tag in `If-Match`.
fn version(headers: &HeaderMap) -> Result<Option<u32>, Error> {
    let Some(tag) = headers.get(header::IF_MATCH) else { return Ok(None) };
    let tag = tag.to_str().unwrap_or_default().trim();
    if tag == "*" {
        return Ok(None);
    }
    let number = tag.trim_matches('"').parse();
    number.map(Some).map_err(|_| Error::Malformed("If-Match is not an egress version"))
}
