//! Ingress endpoints: `/v1/rooms/{room}/ingress`. They take room tokens, not chat tokens.

use axum::{
    Json,
    extract::{Path, Request, State},
    http::{StatusCode, request::Parts},
};
use im_core::wire::pb;
use platform_http::{
    Caller, Error,
    rate_limit::Limits,
    rest::{Endpoints, Operation, idempotency_key},
};
use proto::{
    error::ErrorCode,
    id::RoomName,
    ingress::{Ingress, IngressAction, IngressParticipant, Input, State as Doing},
    level::Level,
};
use rooms_signal::streams::StreamClient;

use super::request::RestRequest;
use crate::{
    GatewayState,
    api::ingress::{IngestUrl, ingress_id, stream_key},
};

const ALL: &str = "/v1/rooms/{room}/ingress";
const ONE: &str = "/v1/rooms/{room}/ingress/{id}";

const CREATE: Operation = Operation {
    keyed: true,
    created: true,
    ..Operation::new(
        ("POST", ALL),
        Some("IngressSpec"),
        "Ingress",
        "Creates an ingress: the stream joins the room as a participant whenever it is published. Needs a token with roomAdmin for the room, or a back end's.",
    )
};
const LIST: Operation =
    Operation::new(("GET", ALL), None, "Ingresses", "Lists the ingresses of a room.");
const SHOW: Operation =
    Operation::new(("GET", ONE), None, "Ingress", "Returns an ingress and its state.");
const CHANGE: Operation = Operation::new(
    ("PATCH", ONE),
    Some("IngressSpec"),
    "Ingress",
    "Updates the ingress participant. If it is in the room, it leaves and rejoins.",
);
const REMOVE: Operation = Operation::new(
    ("DELETE", ONE),
    None,
    "Done",
    "Deletes an ingress: removes its participant and revokes its stream key.",
);

pub(super) fn endpoints(endpoints: Endpoints<GatewayState>) -> Endpoints<GatewayState> {
    endpoints
        .route(LIST, list)
        .route(SHOW, show)
        .route(CREATE, create)
        .route(CHANGE, change)
        .route(REMOVE, remove)
}

fn per_key(caller: &Caller, limits: &Limits) -> (String, u32) {
    (format!("ingresses of {}", caller.rate_limit_owner()), limits.rest_backend_per_second)
}

/// A request whose token allows ingresses of its room.
struct AuthorizedRequest {
    room: RoomName,
    caller: Caller,
    parts: Parts,
    given: pb::IngressSpec,
}

impl AuthorizedRequest {
    async fn read(api: &GatewayState, room: String, request: Request) -> Result<Self, Error> {
        let request = RestRequest::read(api, request, per_key).await?;
        let room = RoomName::from(room);
        request.caller.require_ingress(Some(&room))?;
        Ok(Self { room, given: request.body()?, caller: request.caller, parts: request.parts })
    }

    fn ingress(&self, api: &GatewayState, id: &str) -> Result<Ingress, Error> {
        let ingress = api.ingress(&self.caller, id)?;
        if ingress.guest.room == self.room { Ok(ingress) } else { Err(Error::NotFound) }
    }

    /// A room's administrator may use only streams it may play, so the request carries the stream's
    /// signature. The input that is returned ends when that right does.
    async fn admit_input(&self, api: &GatewayState, input: Input) -> Result<Input, Error> {
        let (Input::Stream { name }, Some(_)) = (&input, &self.caller.grant.room) else {
            return Ok(input);
        };
        api.config.live.origin.as_ref().ok_or(ErrorCode::StreamDenied)?;
        let viewing = api.admit_viewer(name, &StreamClient::of(&self.parts)).await?.viewing;
        if viewing.stream != *name {
            return Err(ErrorCode::StreamDenied.into());
        }

        // An older node could not read it.
        if api.log.level() < Level::RELEASE_0_4 {
            return Ok(input);
        }
        Ok(Input::ViewedStream { name: viewing.stream, access: Box::new(viewing.access) })
    }

    fn response(&self, api: &GatewayState, ingress: &Ingress) -> pb::Ingress {
        to_wire(ingress, api.ingest_url(&self.parts.headers, ingress))
    }
}

async fn create(
    State(api): State<GatewayState>,
    Path(room): Path<String>,
    request: Request,
) -> Result<(StatusCode, Json<pb::Ingress>), Error> {
    let asked = AuthorizedRequest::read(&api, room, request).await?;
    let of = format!("ingresses of {}", asked.caller.namespace());
    let key = idempotency_key(&of, &asked.parts.headers)?;
    // The same key makes the same ingress, whichever node is asked.
    let bits = key.as_ref().and_then(|key| key.first_chunk().copied());
    let id = ingress_id(bits.unwrap_or_else(rand::random));
    let guest = IngressParticipant {
        room: asked.room.clone(),
        identity: id.as_str().into(),
        name: String::new(),
        metadata: String::new(),
        label: String::new(),
        enabled: true,
    };
    let guest = changed(guest, &asked.given);
    let input = asked.admit_input(&api, input(&asked.given)?).await?;
    let ingress = api.create_ingress(&asked.caller, id, input, guest).await?;
    if ingress.guest.room != asked.room {
        return Err(Error::KeyReused);
    }
    Ok((StatusCode::CREATED, Json(asked.response(&api, &ingress))))
}

async fn list(
    State(api): State<GatewayState>,
    Path(room): Path<String>,
    request: Request,
) -> Result<Json<pb::Ingresses>, Error> {
    let asked = AuthorizedRequest::read(&api, room, request).await?;
    let all = api.ingresses(&asked.caller)?.into_iter();
    let all = all.filter(|one| one.guest.room == asked.room);
    Ok(Json(pb::Ingresses { ingresses: all.map(|one| asked.response(&api, &one)).collect() }))
}

async fn show(
    State(api): State<GatewayState>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Result<Json<pb::Ingress>, Error> {
    let asked = AuthorizedRequest::read(&api, room, request).await?;
    let ingress = asked.ingress(&api, &id)?;
    Ok(Json(asked.response(&api, &ingress)))
}

async fn change(
    State(api): State<GatewayState>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Result<Json<pb::Ingress>, Error> {
    let asked = AuthorizedRequest::read(&api, room, request).await?;
    if asked.given.input.is_some() || asked.given.stream.is_some() {
        return Err(Error::Malformed("the input cannot be changed; create another ingress"));
    }
    let before = asked.ingress(&api, &id)?;
    let guest = Box::new(changed(before.guest, &asked.given));
    let update = IngressAction::Update { guest };
    let ingress = api.change_ingress(&asked.caller, before.id, update).await?;
    Ok(Json(asked.response(&api, &ingress.ok_or(Error::NotFound)?)))
}

async fn remove(
    State(api): State<GatewayState>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Result<Json<pb::Done>, Error> {
    let asked = AuthorizedRequest::read(&api, room, request).await?;
    let ingress = asked.ingress(&api, &id)?;
    api.change_ingress(&asked.caller, ingress.id, IngressAction::Delete).await?;
    Ok(Json(pb::Done {}))
}

fn input(given: &pb::IngressSpec) -> Result<Input, Error> {
    match (given.input.as_deref(), &given.stream) {
        (None | Some("stream"), Some(name)) => Ok(Input::Stream { name: name.as_str().into() }),
        (None | Some("rtmp"), None) => Ok(Input::Encoder { key: stream_key() }),
        (Some("whip"), None) => Ok(Input::Whip { key: stream_key() }),
        _ => Err(Error::Malformed("either name a stream, or let input be rtmp or whip")),
    }
}

fn changed(guest: IngressParticipant, given: &pb::IngressSpec) -> IngressParticipant {
    let text = |new: &Option<String>, old: String| new.clone().unwrap_or(old);
    IngressParticipant {
        identity: given.identity.as_deref().map_or(guest.identity, Into::into),
        name: text(&given.name, guest.name),
        metadata: text(&given.metadata, guest.metadata),
        label: text(&given.label, guest.label),
        enabled: given.enabled.unwrap_or(guest.enabled),
        ..guest
    }
}

fn to_wire(ingress: &Ingress, entrance: IngestUrl) -> pb::Ingress {
    let IngressParticipant { room, identity, name, metadata, label, enabled } =
        ingress.guest.clone();
    let (state, fault) = match &ingress.state {
        Doing::Waiting => ("waiting", String::new()),
        Doing::Live { .. } => ("live", String::new()),
        Doing::Failed(fault) => ("failed", fault.to_string()),
        Doing::Complete => ("complete", String::new()),
    };
    let input = match ingress.input {
        Input::Encoder { .. } => "rtmp",
        Input::Whip { .. } => "whip",
        Input::Stream { .. } | Input::ViewedStream { .. } => "stream",
        Input::Url { .. } => "url",
    };
    pb::Ingress {
        id: ingress.id.to_string(),
        room: room.to_string(),
        input: input.to_owned(),
        stream: ingress.stream().map(|name| name.to_string()).unwrap_or_default(),
        url: entrance.url,
        stream_key: entrance.key,
        identity: identity.to_string(),
        name,
        metadata,
        label,
        enabled,
        state: state.to_owned(),
        fault,
        since: ingress.since.0,
        created_at: ingress.created_at.0,
    }
}
