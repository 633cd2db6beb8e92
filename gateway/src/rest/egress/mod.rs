//! Egress endpoints: `/v1/rooms/{room}/egress` and `/v1/streams`. They take room tokens, not chat
//! tokens.
//!
//! The path without an id addresses the room's newest egress. `spec` converts the egress spec,
//! `recording` its recording settings, `images` its logo and background.

mod images;
mod recording;
mod spec;
#[cfg(test)]
mod tests;

use axum::{
    Router,
    extract::{Path, Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, header, request::Parts},
    response::{IntoResponse as _, Response},
    routing::get,
};
use bytes::Bytes;
use proto::{
    egress::{
        Egress, EgressSpec,
        command::{Action, Start, StreamNaming},
    },
    id::RoomName,
};
use serde_json::{Map, Value};
use tokio::time::Instant;

use super::{
    handle::{encode, idempotency_key, object, parse, query_of, respond},
    idempotency,
    openapi::Extra,
};
use crate::{
    auth::Claims,
    egress::{check_rights, egress_id, stream_name},
    error::Error,
    im::{
        Chat,
        wire::{normalise, pb},
    },
};

const ONE: &str = "/v1/rooms/{room}/egress";
const NAMED: &str = "/v1/rooms/{room}/egress/{id}";

const fn extra(
    method: &'static str,
    path: &'static str,
    answer: &'static str,
    summary: &'static str,
) -> Extra {
    Extra::new((method, path), None, answer, summary)
}

pub(super) const EXTRAS: &[Extra] = &[
    Extra {
        request: Some("BypassSpec"),
        keyed: true,
        created: true,
        ..extra(
            "POST",
            ONE,
            "Bypass",
            "Starts an egress: sends a room out as a live stream. Needs a token with roomRecord or roomAdmin.",
        )
    },
    extra("GET", ONE, "Bypass", "Returns the room's newest egress."),
    Extra {
        request: Some("BypassSpec"),
        ..extra("PATCH", ONE, "Bypass", "Updates the room's newest egress while it runs.")
    },
    extra(
        "DELETE",
        ONE,
        "Bypass",
        "Stops the room's newest egress. Its URLs stay reserved for an hour.",
    ),
    extra("GET", NAMED, "Bypass", "Returns an egress, even one that ended within the last hour."),
    Extra {
        request: Some("BypassSpec"),
        ..extra(
            "PATCH",
            NAMED,
            "Bypass",
            "Updates a running egress. If-Match gives the expected version.",
        )
    },
    extra("DELETE", NAMED, "Bypass", "Stops an egress. Its URLs stay reserved for an hour."),
    Extra {
        query: &["room"],
        ..extra(
            "GET",
            "/v1/streams",
            "Lives",
            "Lists streams: egresses, and streams published to any node.",
        )
    },
];

pub(super) fn router() -> Router<Chat> {
    Router::new()
        .route(ONE, get(show).post(start).patch(change).delete(stop))
        .route(NAMED, get(show_named).patch(change_named).delete(stop_named))
        .route("/v1/streams", get(list_streams))
}

/// A request whose token allows egresses of its room.
struct AuthorizedRequest {
    room: RoomName,
    claims: Claims,
    parts: Parts,
    fields: Map<String, Value>,
    body: Bytes,
}

impl AuthorizedRequest {
    async fn read(chat: &Chat, room: &str, request: Request) -> Result<Self, Error> {
        let (parts, mut fields, body) = object(request).await?;
        // Below, the keys distinguish null and empty lists from absent fields.
        normalise::rename("BypassSpec", &mut fields);
        let claims = authorize(chat, &parts)?;
        let room = RoomName::from(room);
        check_rights(&claims, &room)?;
        Ok(Self { room, claims, parts, fields, body })
    }

    /// The named egress of the room, or the newest.
    async fn egress(&self, chat: &Chat, id: Option<&str>) -> Result<Egress, Error> {
        let egresses = chat.shared.egresses(Some(self.room.clone())).await?;
        let is_meant = |egress: &Egress| id.is_none_or(|id| egress.id.as_str() == id);
        egresses.into_iter().rev().find(is_meant).ok_or(Error::NotFound)
    }

    fn response(&self, chat: &Chat, egress: &Egress) -> Result<Bytes, Error> {
        encode(&spec::to_wire(egress, chat.shared.playback(&self.parts.headers, &egress.stream)))
    }
}

/// Verifies the token and applies its bearer's rate limit.
fn authorize(chat: &Chat, parts: &Parts) -> Result<Claims, Error> {
    let claims = chat.shared.authorize(&parts.headers, parts.uri.query())?;
    let identity = claims.identity.as_ref().map_or("", |who| who.as_str());
    let name = format!("key {} {identity}", claims.key);
    let limits = &chat.config.limits.rest;
    let limit =
        if identity.is_empty() { limits.backend_per_second } else { limits.user_per_second };
    chat.attempts.second(Instant::now(), name, limit)?;
    Ok(claims)
}

async fn start(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    let answer = async {
        let asked = AuthorizedRequest::read(&chat, &room, request).await?;
        let key = idempotency_key(&format!("mixes of {}", asked.claims.key), &asked.parts.headers)?;
        let what = idempotency::name(&[b"bypass", asked.room.as_str().as_bytes(), &asked.body]);
        if let Some(key) = &key
            && let Some(answer) = chat.replays.find(Instant::now(), key, &what)?
        {
            return Ok(answer);
        }
        let mut spec = EgressSpec::default();
        let given: pb::BypassSpec = parse("BypassSpec", asked.fields.clone())?;
        spec::begin(&mut spec, &given);
        spec::apply(&mut spec, &given, &asked.fields)?;
        images::check(&chat.shared.config.live.images, &given).await?;
        let stream = match given.stream.as_deref() {
            Some(name) => StreamNaming::Exactly(name.into()),
            None => StreamNaming::Again { or: stream_name() },
        };
        let begin = Start {
            room: asked.room.clone(),
            stream,
            account: asked.claims.key.clone(),
            spec,
            quota: chat.shared.config.live.quota,
        };
        // The same key makes the same egress, whichever node is asked.
        let bits = key.as_ref().and_then(|key| key.first_chunk().copied());
        let id = egress_id(bits.unwrap_or_else(rand::random));
        let egress = chat.shared.change_egress(id, Action::Start(Box::new(begin))).await?;
        if egress.room != asked.room {
            return Err(Error::KeyReused);
        }
        let answer = asked.response(&chat, &egress)?;
        if let Some(key) = key {
            chat.replays.keep(Instant::now(), key, what, answer.clone());
        }
        Ok(answer)
    };
    let mut response = respond(Box::pin(answer).await);
    if response.status() == StatusCode::OK {
        *response.status_mut() = StatusCode::CREATED;
    }
    response
}

async fn show(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    respond_with(&chat, Box::pin(look(&chat, &room, None, request)).await)
}

async fn show_named(
    State(chat): State<Chat>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Response {
    respond_with(&chat, Box::pin(look(&chat, &room, Some(&id), request)).await)
}

async fn change(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    respond_with(&chat, Box::pin(alter(&chat, &room, None, request)).await)
}

async fn change_named(
    State(chat): State<Chat>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Response {
    respond_with(&chat, Box::pin(alter(&chat, &room, Some(&id), request)).await)
}

async fn stop(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    respond_with(&chat, Box::pin(end(&chat, &room, None, request)).await)
}

async fn stop_named(
    State(chat): State<Chat>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Response {
    respond_with(&chat, Box::pin(end(&chat, &room, Some(&id), request)).await)
}

type AuthorizedEgress = Result<(AuthorizedRequest, Egress), Error>;

async fn look(chat: &Chat, room: &str, id: Option<&str>, request: Request) -> AuthorizedEgress {
    let asked = AuthorizedRequest::read(chat, room, request).await?;
    let egress = asked.egress(chat, id).await?;
    Ok((asked, egress))
}

async fn alter(chat: &Chat, room: &str, id: Option<&str>, request: Request) -> AuthorizedEgress {
    let asked = AuthorizedRequest::read(chat, room, request).await?;
    let given: pb::BypassSpec = parse("BypassSpec", asked.fields.clone())?;
    let version = version(&asked.parts.headers)?;
    let egress = asked.egress(chat, id).await?;
    if given.stream.as_deref().is_some_and(|name| name != egress.stream.as_str()) {
        return Err(Error::Malformed("the stream name cannot be changed"));
    }
    images::check(&chat.shared.config.live.images, &given).await?;
    let change = |spec: &mut EgressSpec| spec::apply(spec, &given, &asked.fields);
    let egress = chat.shared.update_egress_spec(egress, version, change).await?;
    Ok((asked, egress))
}

async fn end(chat: &Chat, room: &str, id: Option<&str>, request: Request) -> AuthorizedEgress {
    let asked = AuthorizedRequest::read(chat, room, request).await?;
    let egress = asked.egress(chat, id).await?;
    let egress = chat.shared.change_egress(egress.id, Action::Stop).await?;
    Ok((asked, egress))
}

/// An egress, with its version as the entity tag.
fn respond_with(chat: &Chat, authorized: AuthorizedEgress) -> Response {
    let answer =
        authorized.and_then(|(asked, egress)| Ok((asked.response(chat, &egress)?, egress.version)));
    match answer {
        Ok((json, version)) => {
            let mut response = respond(Ok(json));
            let tag = HeaderValue::from_str(&format!("\"{version}\""));
            response.headers_mut().extend(tag.ok().map(|tag| (header::ETAG, tag)));
            response
        }
        Err(error) => error.into_response(),
    }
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

async fn list_streams(State(chat): State<Chat>, request: Request) -> Response {
    let answer = async {
        let (parts, _, _) = object(request).await?;
        let claims = authorize(&chat, &parts)?;
        let pairs = query_of(parts.uri.query(), &["room"])?;
        let room = pairs.into_iter().find(|(name, _)| name == "room").map(|(_, room)| room.into());
        // A token for one room shows that room alone.
        let room = room.or_else(|| claims.grant.room.clone());
        match &room {
            Some(room) => check_rights(&claims, room)?,
            None if claims.grant.room_record => {}
            None => return Err(Error::GrantMissing("roomRecord")),
        }
        let egresses = chat.shared.egresses(room.clone()).await?;
        let origin = chat.shared.config.live.origin.as_ref();
        let streams = origin.map(|origin| origin.streams()).unwrap_or_default();
        let mut lives: Vec<pb::LiveStream> =
            egresses.iter().filter(|egress| egress.runs()).map(spec::live).collect();
        for stream in streams {
            let viewers = u32::try_from(stream.viewers).unwrap_or(u32::MAX);
            let name = stream.name.as_str();
            match lives.iter_mut().find(|live| live.stream == name) {
                Some(live) => (live.viewers, live.faults) = (viewers, stream.faults),
                // A token for one room must not reveal other streams.
                None if room.is_none() => lives.push(pb::LiveStream {
                    stream: name.to_owned(),
                    live: stream.live,
                    viewers,
                    node: Some(stream.node.0.into()),
                    pull: stream.pull.map(spec::pull),
                    faults: stream.faults,
                    ..pb::LiveStream::default()
                }),
                None => {}
            }
        }
        for live in &mut lives {
            let playback = chat.shared.playback(&parts.headers, &live.stream.as_str().into());
            live.playback = Some(spec::playback(playback));
        }
        encode(&pb::Lives { lives })
    };
    respond(Box::pin(answer).await)
}
