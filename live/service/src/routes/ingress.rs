//! Ingress endpoints: `/v1/rooms/{room}/ingress`. They take room tokens, not chat tokens.

use axum::{
    extract::{Path, State},
    http::request::Parts,
};
use cluster_http::{
    Error,
    endpoint::{ApiCaller, ApiRequest, Created, Endpoint, Endpoints, JsonBody as _},
    rate_limit::Limits,
    rest::idempotency_key,
};
use platform_auth::Claims;
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    id::RoomName,
    ingress::{Ingress, IngressAction, IngressParticipant, Input, State as Doing},
};

use crate::{
    routes::{
        LiveApi,
        api::ingress::{IngestUrl, ingress_id, stream_key},
    },
    stream_api::StreamClient,
};

const ALL: &str = "/v1/rooms/{room}/ingress";
const ONE: &str = "/v1/rooms/{room}/ingress/{id}";

const CREATE: Endpoint<ApiCaller> = Endpoint::post(
    ALL,
    ApiCaller::ROOM_INGRESS,
    "Creates an ingress: the stream joins the room as a participant whenever it is published.",
)
.names_in_handler()
.rate_limit(per_key)
.idempotency_key()
.errors(&[
    ErrorCode::StreamDenied,
    ErrorCode::IngressIdentityTaken,
    ErrorCode::TooManyIngresses,
    ErrorCode::KeyReused,
]);
const LIST: Endpoint<ApiCaller> =
    Endpoint::get(ALL, ApiCaller::ROOM_INGRESS, "Lists the ingresses of a room.")
        .names_in_path()
        .rate_limit(per_key);
const SHOW: Endpoint<ApiCaller> =
    Endpoint::get(ONE, ApiCaller::ROOM_INGRESS, "Returns an ingress and its state.")
        .names_in_path()
        .rate_limit(per_key)
        .errors(&[ErrorCode::IngressNotFound, ErrorCode::NotFound]);
const CHANGE: Endpoint<ApiCaller> = Endpoint::patch(
    ONE,
    ApiCaller::ROOM_INGRESS,
    "Updates the ingress participant. If it is in the room, it leaves and rejoins.",
)
.names_in_path()
.rate_limit(per_key)
.errors(&[ErrorCode::IngressNotFound, ErrorCode::NotFound, ErrorCode::IngressIdentityTaken]);
const REMOVE: Endpoint<ApiCaller> = Endpoint::delete(
    ONE,
    ApiCaller::ROOM_INGRESS,
    "Deletes an ingress: removes its participant and revokes its stream key.",
)
.names_in_path()
.rate_limit(per_key)
.errors(&[ErrorCode::IngressNotFound, ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<LiveApi>) -> Endpoints<LiveApi> {
    endpoints
        .serve(LIST, list)
        .serve(SHOW, show)
        .serve(CREATE, create)
        .serve(CHANGE, change)
        .serve(REMOVE, remove)
}

fn per_key(caller: &Claims, limits: &Limits) -> (String, u32) {
    (format!("ingresses of {}", caller.rate_limit_owner()), limits.rest_backend_per_second)
}

/// A request whose token allows ingresses of its room.
struct AuthorizedRequest {
    room: RoomName,
    caller: ApiCaller,
    parts: Parts,
    given: pb::IngressSpec,
}

impl AuthorizedRequest {
    /// A wrong field is refused even where the route takes no body.
    fn read<B>(room: String, request: ApiRequest<ApiCaller, B>) -> Result<Self, Error> {
        let given = ProtoJson::<pb::IngressSpec>::read(&request.fields)?;
        Ok(Self { room: room.into(), caller: request.caller, parts: request.parts, given })
    }

    fn ingress(&self, api: &LiveApi, id: &str) -> Result<Ingress, Error> {
        let ingress = api.ingress(&self.caller, id)?;
        if ingress.guest.room == self.room { Ok(ingress) } else { Err(Error::NotFound) }
    }

    /// A room's administrator may use only streams it may play, so the request carries the stream's
    /// signature. The input that is returned ends when that right does.
    async fn admit_input(&self, api: &LiveApi, input: Input) -> Result<Input, Error> {
        if let Input::Stream { name } = &input {
            self.caller.reach().require(name.as_str())?;
        }
        let (Input::Stream { name }, Some(_)) = (&input, &self.caller.grant.room) else {
            return Ok(input);
        };
        api.config.origin.as_ref().ok_or(ErrorCode::StreamDenied)?;
        let viewing = api.admit_viewer(name, &StreamClient::of(&self.parts)).await?.viewing;
        if viewing.stream != *name {
            return Err(ErrorCode::StreamDenied.into());
        }

        Ok(Input::ViewedStream { name: viewing.stream, access: Box::new(viewing.access) })
    }

    async fn response(&self, api: &LiveApi, ingress: &Ingress) -> Result<pb::Ingress, Error> {
        Ok(to_wire(ingress, api.ingest_url(&self.caller, &self.parts.headers, ingress).await?))
    }
}

async fn create(
    State(api): State<LiveApi>,
    Path(room): Path<String>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::IngressSpec>>,
) -> Result<Created<ProtoJson<pb::Ingress>>, Error> {
    let asked = AuthorizedRequest::read(room, request)?;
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
    Ok(Created(ProtoJson(asked.response(&api, &ingress).await?)))
}

async fn list(
    State(api): State<LiveApi>,
    Path(room): Path<String>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Ingresses>, Error> {
    let asked = AuthorizedRequest::read(room, request)?;
    let mut ingresses = Vec::new();
    for ingress in api.ingresses(&asked.caller)? {
        if ingress.guest.room == asked.room {
            ingresses.push(asked.response(&api, &ingress).await?);
        }
    }
    Ok(ProtoJson(pb::Ingresses { ingresses }))
}

async fn show(
    State(api): State<LiveApi>,
    Path((room, id)): Path<(String, String)>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Ingress>, Error> {
    let asked = AuthorizedRequest::read(room, request)?;
    let ingress = asked.ingress(&api, &id)?;
    Ok(ProtoJson(asked.response(&api, &ingress).await?))
}

async fn change(
    State(api): State<LiveApi>,
    Path((room, id)): Path<(String, String)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::IngressSpec>>,
) -> Result<ProtoJson<pb::Ingress>, Error> {
    let asked = AuthorizedRequest::read(room, request)?;
    if asked.given.input.is_some() || asked.given.stream.is_some() {
        return Err(Error::Malformed("the input cannot be changed; create another ingress"));
    }
    let before = asked.ingress(&api, &id)?;
    let guest = Box::new(changed(before.guest, &asked.given));
    let update = IngressAction::Update { guest };
    let ingress = api.change_ingress(&asked.caller, before.id, update).await?;
    Ok(ProtoJson(asked.response(&api, &ingress.ok_or(Error::NotFound)?).await?))
}

async fn remove(
    State(api): State<LiveApi>,
    Path((room, id)): Path<(String, String)>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let asked = AuthorizedRequest::read(room, request)?;
    let ingress = asked.ingress(&api, &id)?;
    api.change_ingress(&asked.caller, ingress.id, IngressAction::Delete).await?;
    Ok(ProtoJson(pb::Done {}))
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
