//! Routing of a resume: to the session here, to the node that hosts it, into a migration, or else
//! to a full reconnect.

use std::time::Duration;

use axum::{
    body::Body,
    extract::{Request, ws::WebSocketUpgrade},
    http::{HeaderValue, StatusCode, request::Parts},
    response::Response,
};
use cluster_http::{Error, forward::is_forwarded, rate_limit::SocketPermit};
use proto::{
    id::{NodeId, ParticipantSid},
    room::ParticipantState,
};
use rooms_signal::{
    livekit::{
        client,
        signal::{Failover, Profile},
    },
    node_api::{self, JoinedSession},
};
use tokio::sync::mpsc;

use super::AuthorizedJoin;
use crate::{
    livekit::{session, session::Entry},
    sessions::Arrival,
    state::CallState,
};

/// On a forwarded resume: the forwarding node is stopping too, and cannot take the session.
const DRAINING_HEADER: &str = "stoa-draining";
/// The time a host has for its response, once it has acknowledged the request.
const RESPONSE_WITHIN: Duration = Duration::from_secs(2);

/// Resumes a session. An unknown session is reported over the socket, where clients expect it.
pub(super) async fn resume(
    shared: &CallState,
    parts: &Parts,
    (mut visit, sid): (AuthorizedJoin, ParticipantSid),
    permit: SocketPermit,
    upgrade: WebSocketUpgrade,
) -> Result<Response, Error> {
    let mut migrating = None;
    if shared.sessions.find(&sid, &visit.room, &visit.identity).is_some() {
        if is_released(shared, parts, &sid).await {
            return Err(Error::Draining);
        }
    } else if let Some(joined) = hosted_elsewhere(shared, &visit, &sid) {
        if let Some(response) = forward(shared, parts, joined.participant.node).await {
            return Ok(response);
        }
        if shared.draining() {
            return Err(Error::Draining);
        }
        migrating = can_migrate(&visit, &joined).then_some(joined);
    }
    let (shared, opening) = (shared.clone(), std::mem::take(&mut visit.attempt.opening));
    Ok(upgrade.on_upgrade(async move |socket| {
        let found = shared.sessions.find(&sid, &visit.room, &visit.identity);
        let reason = visit.attempt.resume.as_ref().map(|resume| resume.reason);
        if found.is_some() || migrating.is_some() {
            tracing::info!(participant = %sid, reason, known = found.is_some(), "session resumed");
        }
        metrics::counter!("stoa_gateway_resumes_total").increment(1);
        let arrival = Arrival { socket, permit, opening };
        let arrival = match found.or_else(|| Some(migrate(&shared, visit, migrating?))) {
            Some(arrivals) => match arrivals.send(arrival).await {
                Ok(()) => return,
                Err(mpsc::error::SendError(arrival)) => arrival,
            },
            None => arrival,
        };
        session::reject_unknown(arrival, &sid).await;
    }))
}

/// Whether a stopping node leaves this resume to another node. A client that came directly may know
/// no other address, so it is refused only if a proxy can try the next node.
async fn is_released(shared: &CallState, parts: &Parts, sid: &ParticipantSid) -> bool {
    let is_forwarded = is_forwarded(&parts.extensions);
    let has_alternative = if is_forwarded {
        !parts.headers.contains_key(DRAINING_HEADER)
    } else {
        shared.config.behind_proxy
    };
    let release =
        |reply| node_api::ControlLoopRequest::Release { session: sid.clone(), is_forwarded, reply };
    shared.draining() && has_alternative && shared.rooms.ask(release).await.unwrap_or(false)
}

/// The participant that the token names, if it is this session and the log places it elsewhere.
fn hosted_elsewhere(
    shared: &CallState,
    visit: &AuthorizedJoin,
    sid: &ParticipantSid,
) -> Option<JoinedSession> {
    let state = shared.log.state();
    let participant = state.rooms.participant(&visit.room, &visit.identity)?;
    let room = state.shown_room(&visit.room)?;
    (participant.sid == *sid && participant.node != shared.log.node()).then(|| JoinedSession {
        participant: participant.clone(),
        room,
        others: Vec::new(),
    })
}

/// The host's response; `None` if it is silent or gives the session up.
async fn forward(shared: &CallState, parts: &Parts, host: NodeId) -> Option<Response> {
    let upstream = shared.forwarder.connect(host, &parts.extensions, None).await.ok()?;
    let mut request = Request::from_parts(parts.clone(), Body::empty());
    if shared.draining() {
        request.headers_mut().insert(DRAINING_HEADER, HeaderValue::from_static("1"));
    }
    let response =
        tokio::time::timeout(RESPONSE_WITHIN, upstream.send(request)).await.ok()?.ok()?;
    (response.status() != StatusCode::SERVICE_UNAVAILABLE).then_some(response)
}

fn can_migrate(visit: &AuthorizedJoin, joined: &JoinedSession) -> bool {
    let is_possible = joined.participant.state == ParticipantState::Active
        && visit.attempt.single_pc
        && client::can_migrate(&visit.attempt.client);
    if !is_possible {
        metrics::counter!("stoa_migrations_total", "outcome" => "unsupported").increment(1);
    }
    is_possible
}

/// Starts a session that takes the participant over when the client has sent its offer.
fn migrate(
    shared: &CallState,
    visit: AuthorizedJoin,
    joined: JoinedSession,
) -> mpsc::Sender<Arrival> {
    let (events_tx, events) = mpsc::channel(shared.limits.events_max);
    let migration = Some(Box::new(visit.join(shared, events_tx)));
    let profile = Profile { failover: Failover::Migrated, ..visit.profile(shared) };
    let makers = shared.log.watch_ending(shared.authenticator.provenance(&visit.caller));
    let (key, opening) = (visit.caller.0.key, Vec::new());
    session::start(
        shared,
        Entry { profile, joined, opening, key, keys: visit.keys, makers, events, migration },
    )
}
