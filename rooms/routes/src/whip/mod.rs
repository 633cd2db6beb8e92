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
//! `exchange` is what live streams share with it; `resource` routes requests to their node;
//! `ice_servers` writes `Link` headers; [`openapi`] describes the routes; this file has the
//! handlers.

mod exchange;
mod ice_servers;
mod negotiation;
mod offered_tracks;
pub mod openapi;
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
    extract::{Path, Query, Request, State},
    http::{HeaderMap, StatusCode, Uri},
    response::{IntoResponse, Response},
    routing::{patch, post},
};
use cluster_http::{Caller, Error, client_address};
use platform_runtime::spawn;
use proto::{
    grant::ParticipantKind,
    id::{Identity, RoomName},
    room::model::NAME_BYTES_MAX,
};
use serde::Deserialize;
use tokio::{sync::oneshot, time::Instant};

pub(crate) use self::openapi::ROUTES;
pub use self::{
    exchange::{
        MediaDirection, OfferRequest, PatchOutcome, TrickleRequest, created, endpoint,
        endpoint_and_name, restart_credentials, unacceptable, whep_error,
    },
    refusal::NOTHING_RETRY_AFTER,
    resource::{at_its_node, is_resource_id, mint_id},
};
use self::{
    session::{CreatedResource, Patch, SessionRequest, WhipCommand, WhipResource},
    sessions::{SessionHandle, SessionTable},
};
use crate::{api::RoomsApi, state::CallState};

/// The state of the handlers: `table` has this node's sessions.
#[derive(Clone)]
struct WhipState {
    shared: CallState,
    table: Arc<SessionTable>,
}

/// The routes of WHIP and WHEP in rooms.
pub(crate) fn router(shared: CallState) -> Router {
    let changes = || patch(patch_session).delete(end_session);
    let session = at_its_node(&shared, changes().get(find_session));

    Router::new()
        .route("/whip/{room}", endpoint(post(publish)))
        .route("/whip/{room}/{session}", session.clone())
        .route("/whep/{room}", endpoint(post(watch)))
        .route("/whep/{room}/{session}", session)
        // A room may be called `live`. Its sessions have the same paths as the endpoints of
        // streams, so there PATCH and DELETE go to the room's session.
        .route("/whep/live/{stream}", at_its_node(&shared, changes()))
        .route("/whip/live/{stream}", at_its_node(&shared, changes()))
        .with_state(WhipState { shared, table: Arc::default() })
}

/// The STUN and TURN servers for an authorised `OPTIONS`, so that a client has them before its
/// offer.
pub(crate) fn ice_servers_before_offer(api: &RoomsApi, request: &Request) -> Option<HeaderMap> {
    let (direction, name) = match endpoint_and_name(request)? {
        ("whip", name) => (MediaDirection::Whip, name),
        ("whep", name) => (MediaDirection::Whep, name),
        _ => return None,
    };
    api.limiter.join(Instant::now(), client_address::address(request.extensions())).ok()?;
    let credentials = api.authenticator.credentials(request.headers(), request.uri().query());
    let caller = api.verify_token_or_key(&credentials).ok()?;
    let (room, identity) = authorize(&caller, direction, &name).ok()?;
    api.config.ice.links(room.as_str(), identity.as_str(), api.clock.now()).ok()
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
        let mut caller = self.shared.verify_token_or_key(&credentials)?;
        let (room, identity) = authorize(&caller, direction, &room)?;

        // The body is read only for a caller who is authorised.
        let OfferRequest { resource, offer, parsed } =
            OfferRequest::read(request, direction, &self.shared.config.codecs).await?;

        self.shared.require_admission_with_offer(&mut caller, &room, &identity, address).await?;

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
        let links = self.shared.config.ice.links(
            owner.0.as_str(),
            owner.1.as_str(),
            self.shared.clock.now(),
        )?;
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
            self.shared.verify_token_or_key(&credentials)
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
