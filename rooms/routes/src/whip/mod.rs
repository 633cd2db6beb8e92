//! WHIP ingest (RFC 9725) and WHEP playback (draft-ietf-wish-whep): one `POST` of an SDP offer
//! creates a room participant.
//!
//! A WHIP client publishes what its offer sends. A WHEP client receives what its offer has room
//! for, and cannot publish. Each gets a *session*: a task that owns the participant, and a URL that
//! ends with an unguessable id. For an encoder in the room `demo`:
//!
//! ```text
//! POST   /whip/demo       offer                 201, the answer, Location: /whip/demo/{id}
//! PATCH  /whip/demo/{id}  ICE candidates        204
//! PATCH  /whip/demo/{id}  new ICE credentials   200, ours, and a new ETag (an ICE restart)
//! GET    /whip/demo/{id}                        204 while the session lasts; needs no token
//! DELETE /whip/demo/{id}                        200, and the participant leaves
//! ```
//!
//! A `POST` is first *admitted* (rate limit, token, offer, the room's lock or waiting room), and
//! then *opened*: the task joins and negotiates. The session lasts until a `DELETE`, or until the
//! node ends it. Its id names its node, to which other nodes forward its requests.
//!
//! A waiting room does not hold a `POST`: it is refused, and the client must repeat it. A token
//! that expires during a session stays good for it. Once the session is gone, its URL answers 404,
//! but 401 to a `PATCH` or `DELETE` with that token.
//!
//! Invariants:
//!
//! - No participant outlives its session, even if the client hangs up before the answer.
//! - Only the identity that began a session can change or end it. Any other valid token gets 404,
//!   as if there were no such session.
//!
//! Codemap: [`rooms_signal::whip`] parses bodies, pure; `track_selection` picks a viewer's tracks,
//! pure; `session` is the task behind a resource (a session's URL), and `negotiation` its SDP
//! state; `offered_tracks` and `refusal` build its tracks and errors; `sessions` is the registry;
//! `live` serves publishers and viewers of live streams, on the node or edge that `host` describes;
//! `resource` routes requests to their node; `ice_servers` writes `Link` headers; `openapi`
//! describes the routes; this file is HTTP.

pub(crate) mod host;
pub(crate) mod ice_servers;
mod live;
mod negotiation;
mod offered_tracks;
pub(crate) mod openapi;
mod refusal;
mod resource;
mod session;
mod sessions;
#[cfg(test)]
mod tests;
mod track_selection;

use std::sync::Arc;

use axum::{
    Router,
    extract::{FromRef, Path, Query, Request, State},
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri, header},
    middleware::{from_fn_with_state, map_response},
    response::{IntoResponse, Response},
    routing::{MethodRouter, patch, post},
};
use cluster_http::{Caller, Error, body, client_address};
use platform_runtime::spawn;
use proto::{
    error::ErrorCode,
    grant::ParticipantKind,
    id::{Identity, RoomName},
    media::Codec,
    room::model::NAME_BYTES_MAX,
};
use rooms_signal::{
    node_api::NodeError,
    whip::{
        offer::{Direction, OFFER_BYTES_MAX, Offer, SdpError, parse_offer},
        sdpfrag::{FRAGMENT_BYTES_MAX, Fragment, parse_fragment},
    },
};
use serde::Deserialize;
use tokio::{sync::oneshot, time::Instant};

pub(crate) use self::resource::is_resource_id;
use self::{
    session::{CreatedResource, Patch, PatchOutcome, SessionRequest, WhipCommand, WhipResource},
    sessions::{SessionHandle, SessionTable},
};
use crate::GatewayState;

/// The media type of offers and answers.
const SDP: &str = "application/sdp";
/// The media type of trickled fragments.
const SDP_FRAGMENT: &str = "application/trickle-ice-sdpfrag";
/// What may be posted to an endpoint (W3C LDP 7.1, as RFC 9725 asks for).
const ACCEPT_POST: HeaderName = HeaderName::from_static("accept-post");
/// What may be patched into a session (RFC 5789 3.1).
const ACCEPT_PATCH: HeaderName = HeaderName::from_static("accept-patch");

/// The direction of media.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MediaDirection {
    /// Into the room.
    Whip,
    /// Out of the room.
    Whep,
}

/// The state of the handlers: `table` has this node's sessions in rooms, `live` those of streams.
#[derive(Clone)]
struct WhipState {
    shared: GatewayState,
    table: Arc<SessionTable>,
    live: live::LiveState,
}

impl FromRef<WhipState> for live::LiveState {
    fn from_ref(state: &WhipState) -> Self {
        state.live.clone()
    }
}

/// The routes of WHEP on an edge.
pub(crate) fn edge_router(host: Arc<dyn host::StreamHost>) -> Router {
    let session = patch(live::patch).delete(live::end).get(live::find);
    Router::new()
        .route("/whep/live/{stream}", endpoint(post(live::watch)))
        .route("/whep/live/{stream}/{session}", session)
        .with_state(live::LiveState::new(host))
}

/// Routes of WHIP and WHEP.
pub(crate) fn router(shared: GatewayState) -> Router {
    let live = live::LiveState::new(Arc::new(shared.clone()));
    let state = WhipState { shared, table: Arc::default(), live };

    let at_its_node = |methods: MethodRouter<WhipState>| {
        methods.route_layer(from_fn_with_state(state.shared.clone(), resource::route))
    };
    let changes = || patch(patch_session).delete(end_session);
    let room_changes = || at_its_node(changes());
    let room_session = at_its_node(changes().get(find_session));
    let stream_session = at_its_node(patch(live::patch).delete(live::end).get(live::find));

    Router::new()
        .route("/whip/{room}", endpoint(post(publish)))
        .route("/whip/{room}/{session}", room_session.clone())
        .route("/whep/{room}", endpoint(post(watch)))
        .route("/whep/{room}/{session}", room_session)
        // A room may be called `live`. Its sessions have the same paths as the endpoints of
        // streams, so there PATCH and DELETE go to the room's session.
        .route("/whep/live/{stream}", endpoint(post(live::watch)).merge(room_changes()))
        .route("/whep/live/{stream}/{session}", stream_session.clone())
        .route("/whip/live/{stream}", endpoint(post(live::publish)).merge(room_changes()))
        .route("/whip/live/{stream}/{session}", stream_session)
        .with_state(state)
}

/// Adds to a `POST` handler what every endpoint has: `GET`, and the header `Accept-Post`.
fn endpoint<S: Clone + Send + Sync + 'static>(offers: MethodRouter<S>) -> MethodRouter<S> {
    offers.get(describe_endpoint).layer(map_response(accept_offers))
}

/// Adds `Accept-Post`, also for requests with another method.
pub(crate) async fn accept_offers(mut response: Response) -> Response {
    response.headers_mut().insert(ACCEPT_POST, HeaderValue::from_static(SDP));
    response
}

/// Answers a `GET` of an endpoint without content (RFC 9725 4.1). Players recognise a WHEP endpoint
/// by the media type.
async fn describe_endpoint() -> Response {
    let kind = [(header::CONTENT_TYPE, HeaderValue::from_static(SDP))];
    (StatusCode::NO_CONTENT, kind).into_response()
}

/// Answers a `GET` of a session, which only tells whether it exists.
async fn find_session(
    State(state): State<WhipState>,
    Path((_, id)): Path<(String, String)>,
) -> Result<StatusCode, Error> {
    state.table.find(&id).map(|_| StatusCode::NO_CONTENT).ok_or(Error::NotFound)
}

async fn publish(
    State(state): State<WhipState>,
    Path(room): Path<String>,
    request: Request,
) -> Result<Response, Error> {
    let session_request = state.admit(MediaDirection::Whip, room, None, request).await?;
    state.open(session_request).await
}

/// What a viewer may ask for besides its offer.
#[derive(Debug, Default, Deserialize)]
struct WhepQuery {
    /// The publisher to watch; absent: any.
    participant: Option<String>,
}

async fn watch(
    State(state): State<WhipState>,
    Path(room): Path<String>,
    Query(query): Query<WhepQuery>,
    request: Request,
) -> Result<Response, Error> {
    let publisher = query.participant.filter(|name| !name.is_empty());
    let publisher = publisher.map(|name| Identity::from(name.as_str()));
    let session_request =
        state.admit(MediaDirection::Whep, room, publisher, request).await.map_err(whep_error)?;
    state.open(session_request).await.map_err(whep_error)
}

/// Refuses a viewer's unusable offer with 422, where a publisher's gets 406. In WHEP, 406 promises
/// a counter-offer (draft-ietf-wish-whep), and we make none.
fn whep_error(error: Error) -> Error {
    match error {
        Error::Refused(refusal) if refusal.code == ErrorCode::SdpUnacceptable => {
            Error::OfferUnusable(refusal.message)
        }
        error => error,
    }
}

async fn patch_session(
    State(state): State<WhipState>,
    request: Request,
) -> Result<Response, Error> {
    let handle = state.authorized_session(request.headers(), request.uri())?;
    let TrickleRequest { fragment, if_match } = TrickleRequest::read(request).await?;

    // A closed channel means that the session has ended since it was found.
    let (reply, patched) = oneshot::channel();
    let patch = Box::new(Patch { fragment, if_match, reply });
    let sent = handle.commands.send(WhipCommand::Patch(patch)).await;
    sent.map_err(|_| Error::NotFound)?;
    patched.await.map_err(|_| Error::NotFound)??.respond()
}

async fn end_session(State(state): State<WhipState>, request: Request) -> Result<Response, Error> {
    let handle = state.authorized_session(request.headers(), request.uri())?;
    let (reply, ended) = oneshot::channel();
    let sent = handle.commands.send(WhipCommand::End { reply }).await;
    sent.map_err(|_| Error::NotFound)?;
    // Without an answer the session ended by itself in the meantime, which is as good.
    let _ = ended.await;
    Ok(StatusCode::OK.into_response())
}

impl WhipState {
    /// Checks a `POST`, and works out the participant's grant. A viewer that names a `publisher`
    /// receives only that participant's tracks.
    async fn admit(
        &self,
        direction: MediaDirection,
        room: String,
        publisher: Option<Identity>,
        request: Request,
    ) -> Result<SessionRequest, Error> {
        if self.shared.draining() {
            return Err(Error::Draining);
        }
        let address = client_address::address(request.extensions());
        self.shared.limiter.join(Instant::now(), address)?;

        let (headers, query) = (request.headers(), request.uri().query());
        let authenticator = self.shared.authenticator.for_join();
        let credentials = authenticator.credentials(headers, query);
        let mut caller = self.shared.live_api.verify_token_or_key(&credentials)?;
        let (room, identity) = authorize(&caller, direction, &room)?;

        // The body is read only for a caller who is authorised.
        require_media_type(request.headers(), SDP)?;
        let resource = request.uri().path().trim_end_matches('/').to_owned();
        let body = read_body(request, OFFER_BYTES_MAX).await?;
        let parsed = parse_offer(&body).map_err(malformed)?;
        let parsed = prune_offer(direction, parsed, &self.shared.config.codecs)?;
        // Cannot fail: the parser has accepted the body as text.
        let offer = String::from_utf8(body).map_err(|_| Error::Internal)?;

        self.shared
            .rooms_api
            .require_admission_with_offer(&mut caller, &room, &identity, address)
            .await?;

        let mut grant = caller.grant.clone();
        match direction {
            MediaDirection::Whip => grant.kind = ParticipantKind::Ingress,
            MediaDirection::Whep => {
                // A viewer is hidden, unless its token has a lineage (Stoa derived it, as from a
                // link or an invitation): hosts must see those guests.
                grant.permission.hidden |= caller.token.lineage().is_none();
                grant.permission.can_publish = false;
                grant.permission.can_publish_data = false;
            }
        }

        // The agents that the token names are dispatched before the join, which would otherwise
        // bring the unnamed agent in their place.
        crate::livekit::agents::dispatch::for_token(&self.shared, &caller, &room, &identity)
            .await?;

        let create = caller.room_settings(&self.shared.config.rooms.get().defaults);
        // A token is revoked by its dates. A caller without an API key has shown the stream key of
        // an ingress instead, which is revoked with its ingress.
        let token = (!caller.key.is_empty()).then(|| caller.original_dates());
        Ok(SessionRequest {
            direction,
            resource,
            room,
            identity,
            publisher,
            caller,
            grant,
            token,
            create,
            offer,
            parsed,
        })
    }

    /// Starts the session's task, and waits for its SDP answer.
    async fn open(&self, request: SessionRequest) -> Result<Response, Error> {
        let resource = request.resource.clone();
        let since = self.shared.clock.now();
        let owner = (request.room.clone(), request.identity.clone());
        let links = ice_servers::headers(&self.shared, owner.0.as_str(), owner.1.as_str())?;
        let (guard, commands) = self.table.register(owner, since, self.shared.log.node())?;

        let (reply, opened) = oneshot::channel();
        let id = guard.id().to_owned();
        // A task of its own: a client that hangs up half-way must not leave a participant behind.
        spawn::task(WhipResource::run(self.shared.clone(), request, guard, commands, reply));
        let CreatedResource { answer, etag } = opened.await.map_err(|_| Error::Internal)??;
        created(links, &format!("{resource}/{id}"), &etag, answer)
    }

    /// The session that a request names, if the token has the same identity and names no other
    /// room.
    fn authorized_session(&self, headers: &HeaderMap, uri: &Uri) -> Result<SessionHandle, Error> {
        let credentials = self.shared.authenticator.credentials(headers, uri.query());
        let id = uri.path().rsplit('/').next().unwrap_or_default();
        let handle = self.table.find(id);

        // Finding a stream key scans all ingresses, so it is not done for made-up sessions.
        let checked = if handle.is_some() {
            self.shared.live_api.verify_token_or_key(&credentials)
        } else {
            credentials.verify()
        };
        // A session may outlast its token, so expiry is also judged as of the session's start. A
        // revoked token fails either way.
        let caller = match (checked, &handle) {
            (Err(_), Some(handle)) => credentials.verify_at(handle.since)?,
            (checked, _) => checked?,
        };

        let handle = handle.ok_or(Error::NotFound)?;
        let room = caller.grant.room.as_ref();
        let is_owner = caller.identity.as_ref() == Some(&handle.identity)
            && room.is_none_or(|room| *room == handle.room);
        if is_owner { Ok(handle) } else { Err(Error::NotFound) }
    }
}

/// A `PATCH`: ICE candidates or new ICE credentials, and the ETag that the client expects.
struct TrickleRequest {
    fragment: Fragment,
    if_match: Option<String>,
}

impl TrickleRequest {
    async fn read(request: Request) -> Result<Self, Error> {
        require_media_type(request.headers(), SDP_FRAGMENT)?;
        let if_match = request.headers().get(header::IF_MATCH);
        let if_match = if_match.and_then(|value| value.to_str().ok()).map(str::to_owned);
        let body = read_body(request, FRAGMENT_BYTES_MAX).await?;
        Ok(Self { fragment: parse_fragment(&body).map_err(malformed)?, if_match })
    }
}

impl PatchOutcome {
    fn respond(self) -> Result<Response, Error> {
        match self {
            Self::Trickled => Ok(StatusCode::NO_CONTENT.into_response()),
            Self::Restarted { fragment, etag } => {
                let kind = HeaderValue::from_static(SDP_FRAGMENT);
                let headers = [(header::CONTENT_TYPE, kind), (header::ETAG, header_value(&etag)?)];
                Ok((headers, fragment).into_response())
            }
        }
    }
}

/// The 201 for a new session. `links` are the `Link` headers that name STUN and TURN servers.
fn created(
    links: HeaderMap,
    resource: &str,
    etag: &str,
    answer: String,
) -> Result<Response, Error> {
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static(SDP)),
        (header::LOCATION, header_value(resource)?),
        (header::ETAG, header_value(etag)?),
        (ACCEPT_PATCH, HeaderValue::from_static(SDP_FRAGMENT)),
    ];
    Ok((StatusCode::CREATED, headers, links, answer).into_response())
}

/// Checks that the token may join this room and publish (WHIP) or subscribe (WHEP). Returns the
/// room and the participant's identity.
fn authorize(
    caller: &Caller,
    direction: MediaDirection,
    room: &str,
) -> Result<(RoomName, Identity), Error> {
    if room.len() > NAME_BYTES_MAX {
        return Err(Error::NameTooLong { what: "the room's name", limit: NAME_BYTES_MAX });
    }
    let room = RoomName::from(room);

    let grant = &caller.grant;
    caller.require_room_join()?;
    // `require_room` refuses a token without a room too, but would not name the mistake.
    grant.room.as_ref().ok_or(Error::RoomMissing)?;
    caller.require_room(&room)?;
    match direction {
        MediaDirection::Whip if !grant.permission.can_publish => {
            return Err(Error::GrantMissing("canPublish"));
        }
        MediaDirection::Whep if !grant.permission.can_subscribe => {
            return Err(Error::GrantMissing("canSubscribe"));
        }
        MediaDirection::Whip | MediaDirection::Whep => {}
    }

    let identity = caller.identity.clone().ok_or(Error::IdentityMissing)?;
    if identity.as_str().len() > NAME_BYTES_MAX {
        return Err(Error::NameTooLong { what: "the identity", limit: NAME_BYTES_MAX });
    }
    Ok((room, identity))
}

/// Keeps the offer's media sections that have the right direction and one of `codecs`. The offer is
/// refused only if none is left.
fn prune_offer(
    direction: MediaDirection,
    mut offer: Offer,
    codecs: &[Codec],
) -> Result<Offer, Error> {
    let (fits, message): (fn(Direction) -> bool, _) = match direction {
        MediaDirection::Whip => {
            (Direction::sends, "the offer sends nothing: WHIP needs sendonly audio or video")
        }
        MediaDirection::Whep => {
            (Direction::receives, "the offer receives nothing: WHEP needs recvonly audio or video")
        }
    };
    offer.sections.retain(|section| fits(section.direction));
    if offer.sections.is_empty() {
        return Err(unacceptable(message));
    }

    offer.sections.retain(|section| section.codecs.iter().any(|codec| codecs.contains(codec)));
    if offer.sections.is_empty() {
        let names = codecs.iter().filter(|codec| **codec != Codec::OpusRed).map(|c| c.mime());
        let names = names.collect::<Vec<_>>().join(", ");
        let message = format!("the offer has none of the codecs of this node: {names}");
        return Err(unacceptable(&message));
    }
    Ok(offer)
}

fn unacceptable(message: &str) -> Error {
    NodeError::new(ErrorCode::SdpUnacceptable, message).into()
}

fn require_media_type(headers: &HeaderMap, wanted: &'static str) -> Result<(), Error> {
    let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let essence = content_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    if essence.eq_ignore_ascii_case(wanted) { Ok(()) } else { Err(Error::MediaType(wanted)) }
}

async fn read_body(request: Request, limit: usize) -> Result<Vec<u8>, Error> {
    let body = body::read(request.into_body(), limit).await;
    body.map(Into::into).map_err(|body::TooLarge| Error::TooLarge { limit })
}

fn malformed(error: SdpError) -> Error {
    NodeError::new(ErrorCode::SdpMalformed, error).into()
}

fn header_value(text: &str) -> Result<HeaderValue, Error> {
    HeaderValue::from_str(text).map_err(|_| Error::Internal)
}
