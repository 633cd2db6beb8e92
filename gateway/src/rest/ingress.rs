//! Ingress endpoints: `/v1/rooms/{room}/ingress`. They take room tokens, not chat tokens.

use axum::{
    Router,
    extract::{Path, Request, State},
    http::{StatusCode, header, request::Parts},
    response::Response,
    routing::get,
};
use bytes::Bytes;
use proto::{
    error::{ErrorCode, Retry},
    id::RoomName,
    ingress::{Action, Ingress, IngressParticipant, Input, State as Doing},
};
use tokio::time::Instant;

use super::{
    handle::{encode, idempotency_key, object, parse, respond},
    openapi::Extra,
};
use crate::{
    auth::Claims,
    egress::StreamClient,
    error::Error,
    im::{Chat, wire::pb},
    ingress::{IngestUrl, check_rights, ingress_id, stream_key},
    livekit::join::address,
    node_api::NodeError,
};

const ALL: &str = "/v1/rooms/{room}/ingress";
const ONE: &str = "/v1/rooms/{room}/ingress/{id}";

pub(super) const EXTRAS: &[Extra] = &[
    Extra {
        keyed: true,
        created: true,
        ..Extra::new(
            ("POST", ALL),
            Some("IngressSpec"),
            "Ingress",
            "Creates an ingress: the stream joins the room as a participant whenever it is published. Needs a token with roomAdmin for the room, or a back end's.",
        )
    },
    Extra::new(("GET", ALL), None, "Ingresses", "Lists the ingresses of a room."),
    Extra::new(("GET", ONE), None, "Ingress", "Returns an ingress and its state."),
    Extra::new(
        ("PATCH", ONE),
        Some("IngressSpec"),
        "Ingress",
        "Updates the ingress participant. If it is in the room, it leaves and rejoins.",
    ),
    Extra::new(
        ("DELETE", ONE),
        None,
        "Done",
        "Deletes an ingress: removes its participant and revokes its stream key.",
    ),
];

pub(super) fn router() -> Router<Chat> {
    Router::new()
        .route(ALL, get(list).post(create))
        .route(ONE, get(show).patch(change).delete(remove))
}

/// A request whose token allows ingresses of its room.
struct AuthorizedRequest {
    room: RoomName,
    claims: Claims,
    parts: Parts,
    given: pb::IngressSpec,
}

impl AuthorizedRequest {
    async fn read(chat: &Chat, room: String, request: Request) -> Result<Self, Error> {
        let (parts, fields, _) = object(request).await?;
        let claims = chat.shared.authorize(&parts.headers, parts.uri.query())?;
        let name = format!("ingresses of {}", claims.key);
        chat.attempts.second(Instant::now(), name, chat.config.limits.rest.backend_per_second)?;
        let room = RoomName::from(room);
        check_rights(&claims, Some(&room))?;
        Ok(Self { room, claims, parts, given: parse("IngressSpec", fields)? })
    }

    async fn ingress(&self, chat: &Chat, id: &str) -> Result<Ingress, Error> {
        let ingress = chat.shared.ingress(&self.claims, id).await?;
        if ingress.guest.room == self.room { Ok(ingress) } else { Err(Error::NotFound) }
    }

    /// A room's administrator may use only streams it may play, so the request carries the stream's
    /// signature.
    fn check_input(&self, chat: &Chat, input: &Input) -> Result<(), Error> {
        let (Input::Stream { name }, Some(_)) = (input, &self.claims.grant.room) else {
            return Ok(());
        };
        let Parts { headers, extensions, uri, .. } = &self.parts;
        let address = address(extensions);
        let referer = headers.get(header::REFERER).and_then(|value| value.to_str().ok());
        let watcher = StreamClient { query: uri.query().unwrap_or_default(), referer, address };
        let origin = chat.shared.config.live.origin.as_ref();
        if origin.is_some_and(|origin| origin.admits(name, &watcher)) {
            return Ok(());
        }
        let code = ErrorCode::StreamDenied;
        Err(NodeError { code, message: code.text().to_owned(), retry: Retry::Never }.into())
    }

    fn response(&self, chat: &Chat, ingress: &Ingress) -> pb::Ingress {
        to_wire(ingress, chat.shared.ingest_url(&self.parts.headers, ingress))
    }
}

async fn create(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    let answer = async {
        let asked = AuthorizedRequest::read(&chat, room, request).await?;
        let of = format!("ingresses of {}", asked.claims.key);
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
        let input = input(&asked.given)?;
        asked.check_input(&chat, &input)?;
        let ingress = chat.shared.create_ingress(id, input, guest).await?;
        if ingress.guest.room != asked.room {
            return Err(Error::KeyReused);
        }
        encode(&asked.response(&chat, &ingress))
    };
    let mut response = respond(Box::pin(answer).await);
    if response.status() == StatusCode::OK {
        *response.status_mut() = StatusCode::CREATED;
    }
    response
}

async fn list(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    let answer = async {
        let asked = AuthorizedRequest::read(&chat, room, request).await?;
        let all = chat.shared.ingresses(&asked.claims).await?.into_iter();
        let all = all.filter(|one| one.guest.room == asked.room);
        encode(&pb::Ingresses { ingresses: all.map(|one| asked.response(&chat, &one)).collect() })
    };
    respond(Box::pin(answer).await)
}

async fn show(
    State(chat): State<Chat>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Response {
    let answer = async {
        let asked = AuthorizedRequest::read(&chat, room, request).await?;
        let ingress = asked.ingress(&chat, &id).await?;
        encode(&asked.response(&chat, &ingress))
    };
    respond(Box::pin(answer).await)
}

async fn change(
    State(chat): State<Chat>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Response {
    let answer = async {
        let asked = AuthorizedRequest::read(&chat, room, request).await?;
        if asked.given.input.is_some() || asked.given.stream.is_some() {
            return Err(Error::Malformed("the input cannot be changed; create another ingress"));
        }
        let before = asked.ingress(&chat, &id).await?;
        let guest = Box::new(changed(before.guest, &asked.given));
        let update = Action::Update { guest };
        let ingress = chat.shared.change_ingress(before.id, update).await?;
        encode(&asked.response(&chat, &ingress.ok_or(Error::NotFound)?))
    };
    respond(Box::pin(answer).await)
}

async fn remove(
    State(chat): State<Chat>,
    Path((room, id)): Path<(String, String)>,
    request: Request,
) -> Response {
    let answer = async {
        let asked = AuthorizedRequest::read(&chat, room, request).await?;
        let ingress = asked.ingress(&chat, &id).await?;
        chat.shared.change_ingress(ingress.id, Action::Delete).await?;
        encode(&pb::Done {})
    };
    let answer: Result<Bytes, Error> = Box::pin(answer).await;
    respond(answer)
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
    };
    let input = match ingress.input {
        Input::Encoder { .. } => "rtmp",
        Input::Whip { .. } => "whip",
        Input::Stream { .. } => "stream",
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
