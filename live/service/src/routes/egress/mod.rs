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

use axum::{
    extract::{Path, State},
    http::{HeaderMap, header, request::Parts},
};
use bytes::Bytes;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Created, Endpoint, Endpoints, Reply},
    idempotency,
    rest::{idempotency_key, respond},
};
use platform_http::protojson::{ProtoJson, normalise, pb, pb::Json as _};
use proto::{
    egress::{Egress, EgressSpec},
    error::ErrorCode,
    id::RoomName,
};
use serde::Deserialize;
use tokio::time::Instant;

use self::naming::NewEgress;
use crate::{
    routes::{LiveApi, api::egress::egress_id},
    stream_api::StreamClient,
};

const ONE: &str = "/v1/rooms/{room}/egress";
const NAMED: &str = "/v1/rooms/{room}/egress/{id}";

const START: Endpoint<ApiCaller> = Endpoint::post(
    ONE,
    ApiCaller::ROOM_EGRESS,
    "Starts an egress: sends a room out as a live stream.",
)
.names_in_handler()
.query(&["txSecret", "txTime"])
.idempotency_key()
.errors(&[
    ErrorCode::RoomNotFound,
    ErrorCode::AlreadyLive,
    ErrorCode::StreamKept,
    ErrorCode::StreamBusy,
    ErrorCode::StreamDenied,
    ErrorCode::MixSpecInvalid,
    ErrorCode::TooManyMixes,
    ErrorCode::LiveMinutesUsedUp,
    ErrorCode::LiveDisabled,
    ErrorCode::KeyReused,
]);
const SHOW_NEWEST: Endpoint<ApiCaller> =
    Endpoint::get(ONE, ApiCaller::ROOM_EGRESS, "Returns the room's newest egress.")
        .names_in_path()
        .errors(&[ErrorCode::NotFound]);
const CHANGE_NEWEST: Endpoint<ApiCaller> =
    Endpoint::patch(ONE, ApiCaller::ROOM_EGRESS, "Updates the room's newest egress while it runs.")
        .names_in_path()
        .errors(&[
            ErrorCode::NotFound,
            ErrorCode::MixEnded,
            ErrorCode::MixChanged,
            ErrorCode::MixSpecInvalid,
        ]);
const STOP_NEWEST: Endpoint<ApiCaller> = Endpoint::delete(
    ONE,
    ApiCaller::ROOM_EGRESS,
    "Stops the room's newest egress, and ends its viewers' passes. Its name stays reserved for \
     an hour.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const SHOW: Endpoint<ApiCaller> = Endpoint::get(
    NAMED,
    ApiCaller::ROOM_EGRESS,
    "Returns an egress, even one that ended within the last hour.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const CHANGE: Endpoint<ApiCaller> = Endpoint::patch(
    NAMED,
    ApiCaller::ROOM_EGRESS,
    "Updates a running egress. If-Match gives the expected version.",
)
.names_in_path()
.errors(&[
    ErrorCode::NotFound,
    ErrorCode::MixEnded,
    ErrorCode::MixChanged,
    ErrorCode::MixSpecInvalid,
]);
const STOP: Endpoint<ApiCaller> = Endpoint::delete(
    NAMED,
    ApiCaller::ROOM_EGRESS,
    "Stops an egress, and ends its viewers' passes. Its name stays reserved for an hour.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);

type SpecRequest = ApiRequest<ApiCaller, ProtoJson<pb::BypassSpec>>;
type EgressReply = Reply<ProtoJson<pb::Bypass>>;

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    streams::endpoints(mixes::endpoints(endpoints))
        .serve(SHOW_NEWEST, show)
        .serve(SHOW, show)
        .serve(START, start)
        .serve(CHANGE_NEWEST, change)
        .serve(STOP_NEWEST, stop)
        .serve(CHANGE, change)
        .serve(STOP, stop)
}

#[derive(Deserialize)]
struct EgressPath {
    room: RoomName,
    id: Option<String>,
}

impl EgressPath {
    /// The named egress of the room, or the newest.
    fn egress(&self, api: &LiveApi, caller: &Caller) -> Result<Egress, Error> {
        let is_meant = |egress: &Egress| match &self.id {
            Some(id) => egress.id.as_str() == id,
            // Not the recording of some track, which any participant may have caused.
            None => !egress.spec.ends_with_room(),
        };
        let visible = api.egresses_for(caller, Some(&self.room));
        visible.into_iter().rev().find(is_meant).ok_or(Error::NotFound)
    }
}

/// Reads the body. Its keys are renamed too: they tell null and empty lists from absent fields.
fn read_spec(request: &mut SpecRequest) -> Result<pb::BypassSpec, Error> {
    normalise::rename(pb::BypassSpec::shape(), &mut request.fields);
    request.body()
}

async fn start(
    State(api): State<LiveApi>,
    Path(room): Path<RoomName>,
    mut request: SpecRequest,
) -> Result<Created<EgressReply>, Error> {
    let owner = format!("mixes of {}", request.caller.namespace());
    let key = idempotency_key(&owner, &request.parts.headers)?;
    let what = idempotency::name(&[b"bypass", room.as_str().as_bytes(), &request.canonical]);
    if let Some(key) = &key
        && let Some(answer) = api.replays.find(Instant::now(), key, &what)?
    {
        return Ok(Created(Reply::encoded(respond(Ok(answer)))));
    }
    let given = read_spec(&mut request)?;
    let show = match &given.stream {
        Some(stream) => api.video_of_show(stream).await?,
        None => None,
    };
    let mut spec = spec::defaults(&given, show.as_ref());
    spec::apply(&mut spec, &given, &request.fields)?;
    images::check(&api.config.images, &given).await?;
    // The same key makes the same egress, whichever node is asked.
    let bits = key.as_ref().and_then(|key| key.first_chunk().copied());
    let id = egress_id(bits.unwrap_or_else(rand::random));
    let new =
        NewEgress { caller: &request.caller, id: &id, room: &room, given: &given, spec: &spec };
    let stream = new.naming(&api, &StreamClient::of(&request.parts))?;
    // A name that is merely used again may be a show's by now, which nobody meant to take over.
    spec.joins_show = given.stream.is_some();
    let egress = api.start_egress(&request.caller, id, room.clone(), stream, spec).await?;
    if egress.room != room {
        return Err(Error::KeyReused);
    }
    let shown = to_wire(&api, &request.caller, &request.parts, &egress);
    let answer = Bytes::from(pb::Json::to_bytes(&shown).map_err(|_| Error::Internal)?);
    if let Some(key) = key {
        api.replays.keep(Instant::now(), key, what, answer.clone());
    }
    Ok(Created(Reply::encoded(respond(Ok(answer)))))
}

async fn show(
    State(api): State<LiveApi>,
    Path(path): Path<EgressPath>,
    request: ApiRequest<ApiCaller>,
) -> Result<EgressReply, Error> {
    Ok(with_etag(&api, &request.caller, &request.parts, &path.egress(&api, &request.caller)?))
}

async fn change(
    State(api): State<LiveApi>,
    Path(path): Path<EgressPath>,
    mut request: SpecRequest,
) -> Result<EgressReply, Error> {
    let given = read_spec(&mut request)?;
    let version = version(&request.parts.headers)?;
    let egress = path.egress(&api, &request.caller)?;
    if given.stream.as_deref().is_some_and(|name| name != egress.stream.as_str()) {
        return Err(Error::Malformed("the stream name cannot be changed"));
    }
    if given.on_air.is_some_and(|on_air| on_air != egress.is_broadcast()) {
        return Err(Error::field("onAir", "it cannot be changed; start another egress"));
    }
    images::check(&api.config.images, &given).await?;
    let change = |spec: &mut EgressSpec| spec::apply(spec, &given, &request.fields);
    let egress = api.update_egress_spec(&request.caller, egress, version, change).await?;
    Ok(with_etag(&api, &request.caller, &request.parts, &egress))
}

async fn stop(
    State(api): State<LiveApi>,
    Path(path): Path<EgressPath>,
    request: ApiRequest<ApiCaller>,
) -> Result<EgressReply, Error> {
    let egress = api.stop_egress(path.egress(&api, &request.caller)?.id).await?;
    Ok(with_etag(&api, &request.caller, &request.parts, &egress))
}

fn to_wire(api: &LiveApi, caller: &Caller, parts: &Parts, egress: &Egress) -> pb::Bypass {
    spec::to_wire(egress, api.playback_of(caller, &parts.headers, egress))
}

/// An egress, with its version as the entity tag.
fn with_etag(api: &LiveApi, caller: &Caller, parts: &Parts, egress: &Egress) -> EgressReply {
    let tag = [(header::ETAG, format!("\"{}\"", egress.version))];
    Reply::new(ProtoJson(to_wire(api, caller, parts, egress))).with(tag)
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
