//! Signalling endpoints `/rtc` and `/rtc/v1`.
//!
//! A participant is admitted before the WebSocket upgrade, so that the HTTP status can explain a
//! refusal.

use axum::{
    Extension, Router,
    extract::{FromRequestParts as _, Request, State, ws::WebSocketUpgrade},
    http::{HeaderMap, StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
    routing::get,
};
use cluster_http::{Caller, Error, Names, client_address::address};
use livekit_protocol as pb;
use platform_auth::KeySnapshot;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, RoomName},
    media::Codec,
    room::model::NAME_BYTES_MAX,
};
use rooms_signal::{
    livekit::{
        client, convert, sdp,
        signal::{DIALECT_VERSION, Failover, PROTOCOL, Profile},
    },
    node_api::{self, JoinedSession},
};
use state_machine::application_limits::{Demand, is_counted};
use tokio::sync::mpsc;

use super::{
    agents,
    session::{self, Entry},
};
use crate::{sessions::Arrival, state::CallState};

mod peerless;
mod resume;

use rooms_signal::livekit::join_params::{Attempt, PROTOCOL_MIN};

pub use self::peerless::AdmittedJoin;

/// Bytes read from a socket at once. Requests are small, and there is one buffer a socket.
const READ_BYTES: usize = 4 * 1024;
/// Bytes gathered before they are written.
const WRITE_BYTES: usize = 4 * 1024;
/// Largest message that is written, in bytes: the roster of the largest room at once.
const WRITE_BYTES_MAX: usize = 128 * 1024 * 1024;

/// Routes of the room signalling.
pub(crate) fn router(shared: CallState) -> Router {
    Router::new()
        .route("/rtc", get(enter))
        .route("/rtc/", get(enter))
        .route("/rtc/v1", get(enter))
        .route("/rtc/v1/", get(enter))
        .route("/rtc/validate", get(validate))
        .route("/rtc/v1/validate", get(validate))
        .route_layer(Extension(Names::InToken))
        .with_state(shared)
}

async fn enter(State(shared): State<CallState>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    // From a copy, so that the request can still be forwarded with its upgrade.
    let upgrade = WebSocketUpgrade::from_request_parts(&mut parts.clone(), &()).await;
    let Ok(upgrade) = upgrade else { return Error::NotFound.plain() };
    match Box::pin(admit(&shared, &parts, upgrade)).await {
        Ok(response) => response,
        Err(error) => refuse(&parts, &error),
    }
}

async fn validate(State(shared): State<CallState>, request: Request) -> Response {
    let (parts, _) = request.into_parts();
    match check(&shared, &parts).await {
        Ok(()) => {
            let seen = cluster_http::proxy_faults::describe(&parts, shared.config.behind_proxy);
            (seen, "success").into_response()
        }
        Err(error) => {
            let mut response = refuse(&parts, &error);
            // Browsers see nothing of a refused socket. Their clients ask here for the reason, and
            // show that of these two alone.
            let is_shown = matches!(response.status(), StatusCode::UNAUTHORIZED);
            if !is_shown && is_about_the_bearer(&error) {
                *response.status_mut() = StatusCode::FORBIDDEN;
            }
            response
        }
    }
}

/// Whether another token would help, or another room.
const fn is_about_the_bearer(error: &Error) -> bool {
    matches!(
        error.code(),
        ErrorCode::IdentityMissing
            | ErrorCode::NameTooLong
            | ErrorCode::MetadataTooLarge
            | ErrorCode::RoomFull
            | ErrorCode::ApplicationLimitReached
            | ErrorCode::ApplicationSuspended
            | ErrorCode::NameNotOwned
    ) || matches!(error, Error::RoomMissing)
}

/// The query is not logged: it holds the token and, in offers, ICE credentials.
fn refuse(parts: &Parts, error: &Error) -> Response {
    tracing::info!(path = parts.uri.path(), %error, code = %error.code(), "join refused");
    metrics::counter!("stoa_gateway_joins_refused_total").increment(1);
    error.plain()
}

async fn check(shared: &CallState, parts: &Parts) -> Result<(), Error> {
    let mut visit = AuthorizedJoin::read_current(shared, parts).await?;
    if shared.draining() {
        return Err(Error::Draining);
    }
    visit.require_admission(shared, parts).await?;
    visit.check_application_limits(shared)?;
    agents::check_job(shared, &visit.caller, &visit.room)?;
    let (token, grant) = (visit.caller.dates(), Box::new(visit.caller.0.grant));
    let (room, identity) = (visit.room, visit.identity);
    let ask =
        |reply| node_api::ControlLoopRequest::Validate { room, identity, grant, token, reply };
    Ok(shared.rooms.ask(ask).await?)
}

async fn admit(
    shared: &CallState,
    parts: &Parts,
    upgrade: WebSocketUpgrade,
) -> Result<Response, Error> {
    let mut visit = AuthorizedJoin::read_current(shared, parts).await?;
    let mut permit = shared.limiter.socket()?;
    // Stoa has signed it, so no back end decides how many such tokens one person gets.
    if visit.caller.token.lineage().is_some() {
        let AuthorizedJoin { room, identity, .. } = &visit;
        let client = address(&parts.extensions);
        shared.limiter.charge_guest(&mut permit, room.as_str(), identity.as_str(), client)?;
    }

    let limit = shared.limits.frame_bytes_max;
    let upgrade = upgrade
        .max_message_size(limit)
        .max_frame_size(limit)
        .read_buffer_size(READ_BYTES)
        .write_buffer_size(WRITE_BYTES)
        .max_write_buffer_size(WRITE_BYTES_MAX);
    if let Some(resume) = visit.attempt.resume.clone() {
        return resume::resume(shared, parts, (visit, resume.sid), permit, upgrade).await;
    }
    visit.before_join(shared, parts).await?;
    let arrivals = join(shared, visit).await?;
    Ok(upgrade.on_upgrade(async move |socket| {
        // Refused only if the session has ended in the meantime; dropping the socket closes it.
        let _ = arrivals.send(Arrival { socket, permit, opening: Vec::new() }).await;
    }))
}

/// Brings the participant in and starts its session, which waits for the socket. It does so in a
/// task of its own: a client that hangs up half way leaves no participant behind without a session.
async fn join(shared: &CallState, visit: AuthorizedJoin) -> Result<mpsc::Sender<Arrival>, Error> {
    let shared = shared.clone();
    let mut span = platform_telemetry::traces::Span::child("join");
    span.set("stoa.room", &visit.room);
    let task = spawn::task(async move {
        let (events_tx, events) = mpsc::channel(shared.limits.events_max);
        let join = visit.join(&shared, events_tx);
        let asked = shared
            .rooms
            .ask(|reply| node_api::ControlLoopRequest::Join { join: Box::new(join), reply });
        let joined = span.as_parent().scope(asked).await;
        let joined = joined.inspect_err(|refusal| span.fail(refusal.code.name()))?;
        span.set("stoa.participant", &joined.participant.sid);
        visit.after_join(&shared).await?;
        tracing::info!(room = %visit.room, identity = %visit.identity, participant = %joined.participant.sid, "participant joined");
        Ok(start(&shared, visit, joined, events))
    });
    task.await.map_err(|_| Error::Internal)?
}

fn start(
    shared: &CallState,
    visit: AuthorizedJoin,
    joined: JoinedSession,
    events: mpsc::Receiver<node_api::SessionEvent>,
) -> mpsc::Sender<Arrival> {
    let profile = visit.profile(shared);
    let makers = shared.log.watch_ending(shared.authenticator.provenance(&visit.caller));
    let (key, opening) = (visit.caller.0.key, visit.attempt.opening);
    session::start(
        shared,
        Entry { profile, joined, opening, key, keys: visit.keys, makers, events, migration: None },
    )
}

/// An authorized join request.
struct AuthorizedJoin {
    caller: Caller,
    keys: KeySnapshot,
    room: RoomName,
    identity: Identity,
    attempt: Attempt,
}

impl AuthorizedJoin {
    /// An agent may come before this node knows its job.
    async fn read_current(shared: &CallState, parts: &Parts) -> Result<Self, Error> {
        match Self::read(shared, parts) {
            Err(Error::Auth(platform_auth::AuthError::JobOver)) => {}
            read => return read,
        }
        shared.log.linearizable().await?;
        Self::read(shared, parts)
    }

    fn read(shared: &CallState, parts: &Parts) -> Result<Self, Error> {
        let address = address(&parts.extensions);
        // One host of workers starts more agents in a burst than an address may otherwise bring.
        if let Err(limited) = shared.limiter.join(tokio::time::Instant::now(), address)
            && !agents::is_expected_agent(shared, parts)
        {
            return Err(limited);
        }
        let query = parts.uri.query();
        let keys = KeySnapshot::of(&shared.keys);
        let caller = shared.authenticator.for_join().authenticate(parts)?;
        let agent = user_agent(&parts.headers);
        let is_v1 = parts.uri.path().starts_with("/rtc/v1");
        let dual_only = &shared.config.dual_pc_agents;
        if is_v1 && dual_only.iter().any(|part| agent.contains(part.as_str())) {
            return Err(Error::NotFound);
        }
        let limit = shared.limits.join_bytes_max;
        let mut attempt = Attempt::from_query(query.unwrap_or_default(), limit)?;
        if is_v1 && !attempt.single_pc {
            return Err(Error::Malformed("join_request is missing"));
        }
        attempt.client = client::describe(attempt.client, agent);
        if is_v1
            && attempt.resume.is_none()
            && needs_two_connections(&attempt, &shared.config.codecs)
        {
            return Err(Error::NotFound);
        }
        let (room, identity) = room_and_identity(&caller)?;
        Ok(Self { caller, keys, room, identity, attempt })
    }

    /// The log decides between joins that come at once. This spares it the others.
    fn check_application_limits(&self, shared: &CallState) -> Result<(), Error> {
        let Self { room, identity, caller, .. } = self;
        let state = shared.log.state();
        let is_owned = state.applications.owner(room.as_str()).is_some();
        if is_owned && !is_counted(room, caller.grant.kind) {
            let message = "only the server adds the inputs of a mix";
            return Err(NodeError::new(ErrorCode::NotForApplications, message).into());
        }

        shared.log.permit(room.as_str(), Demand::Join(identity, caller.grant.kind))?;
        Ok(())
    }

    /// Checks that a newcomer may enter, and prepares the room.
    async fn before_join(&mut self, shared: &CallState, parts: &Parts) -> Result<(), Error> {
        if shared.draining() {
            return Err(Error::Draining);
        }
        self.require_admission(shared, parts).await?;
        self.check_application_limits(shared)?;
        agents::check_job(shared, &self.caller, &self.room)?;
        agents::dispatch::for_token(shared, &self.caller, &self.room, &self.identity).await?;
        shared.note_token(&self.caller).await;
        Ok(())
    }

    /// Checks that a newcomer may stay, and starts what the token asks for.
    async fn after_join(&self, shared: &CallState) -> Result<(), Error> {
        self.check_after_join(shared).await?;
        // The departure of an earlier session may have ended the first note.
        shared.note_token(&self.caller).await;

        // The room may have closed since the first call, and lost its dispatches.
        let dispatched =
            agents::dispatch::for_token(shared, &self.caller, &self.room, &self.identity);
        if let Err(error) = dispatched.await {
            tracing::warn!(room = %self.room, %error, "the agents of a token were not dispatched");
        }
        shared.start_auto_egress_of_token(&self.caller, &self.room);
        Ok(())
    }

    /// A resume is not asked: its participant is inside.
    async fn require_admission(&mut self, shared: &CallState, parts: &Parts) -> Result<(), Error> {
        self.check_meeting(shared, parts)?;
        let address = address(&parts.extensions);
        shared
            .require_admission(&self.room, &self.identity, &mut self.caller.0.grant, address)
            .await?;
        // The node has caught up to check admission, and may know of an end or a removal now.
        self.check_meeting(shared, parts)?;
        shared.authenticator.for_join().check_not_revoked(&self.caller)
    }

    /// A client that names its meeting must not reconnect into a later one of the same room.
    fn check_meeting(&self, shared: &CallState, parts: &Parts) -> Result<(), Error> {
        let mut query = parts.uri.query().unwrap_or_default().split('&');
        let Some(named) = query.find_map(|pair| pair.strip_prefix("meeting=")) else {
            return Ok(());
        };
        let Some(present) = shared.log.state().meeting_number(&self.room) else { return Ok(()) };

        let named: u32 =
            named.parse().map_err(|_| Error::field("meeting", "a knock's number is expected"))?;
        if named < present {
            return Err(NodeError::new(ErrorCode::AdmissionDenied, "the meeting has ended").into());
        }
        Ok(())
    }

    /// A removal that reached the log just before the join has found nobody to remove.
    async fn check_after_join(&self, shared: &CallState) -> Result<(), Error> {
        let Err(lapse) = shared.authenticator.for_join().check_not_revoked(&self.caller) else {
            return Ok(());
        };
        let removal = node_api::AdminCall::RemoveParticipant {
            room: self.room.clone(),
            identity: self.identity.clone(),
            revoke_before_s: None,
        };
        let _may_be_gone = shared.rooms.call(removal).await;
        Err(lapse)
    }

    fn join(
        &self,
        shared: &CallState,
        events: mpsc::Sender<node_api::SessionEvent>,
    ) -> node_api::Join {
        let mut grant = self.caller.grant.clone();
        if grant.permission.can_update_metadata {
            if !self.attempt.metadata.is_empty() {
                grant.metadata.clone_from(&self.attempt.metadata);
            }
            grant.attributes.extend(self.attempt.attributes.clone());
        }
        let (unusable, _) = client::disabled_codecs(&self.attempt.client);
        node_api::Join {
            room: self.room.clone(),
            identity: self.identity.clone(),
            grant,
            single_pc: self.attempt.single_pc,
            auto_subscribe: self.attempt.auto_subscribe,
            client_protocol: self.attempt.client.client_protocol,
            capabilities: self.attempt.client.capabilities.clone(),
            device: client::device(&self.attempt.client),
            codecs: without(&shared.config.codecs, &unusable),
            token: Some(self.caller.original_dates()),
            create: self.caller.room_settings(&shared.config.rooms.get().defaults),
            events,
        }
    }

    fn profile(&self, shared: &CallState) -> Profile {
        let config = &shared.config;
        let (unusable, unpublishable) = client::disabled_codecs(&self.attempt.client);
        let codecs = without(&without(&config.codecs, &unusable), &unpublishable);
        let disabled = pb::DisabledCodecs {
            codecs: convert::codec_list(&unusable),
            publish: convert::codec_list(&unpublishable),
        };
        let any = !unusable.is_empty() || !unpublishable.is_empty();
        Profile {
            server: pb::ServerInfo {
                version: DIALECT_VERSION.to_owned(),
                protocol: PROTOCOL,
                region: config.region.clone(),
                node_id: config.node.clone(),
                debug_info: concat!("stoa ", env!("CARGO_PKG_VERSION")).to_owned(),
                ..pb::ServerInfo::default()
            },
            ice_servers: config
                .ice
                .listed
                .iter()
                .map(|server| pb::IceServer {
                    urls: server.urls.clone(),
                    username: server.username.clone(),
                    credential: server.credential.clone(),
                })
                .collect(),
            configuration: any.then(|| pb::ClientConfiguration {
                disabled_codecs: Some(disabled),
                ..pb::ClientConfiguration::default()
            }),
            codecs,
            unpublishable,
            dev: config.dev,
            resume_after_max: config.resume_after_max,
            single_pc: self.attempt.single_pc,
            never_pause_video: !self.attempt.allow_pause,
            auto_subscribe_data_tracks: self.attempt.auto_subscribe_data_tracks,
            reads_packet_trailers: client::reads_packet_trailers(&self.attempt.client),
            protocol: self.attempt.client.protocol.max(PROTOCOL_MIN),
            data_bytes_max: shared.limits.data_bytes_max,
            token: self.caller.token.clone(),
            failover: if shared.log.reachable().len() > 1 {
                Failover::Possible
            } else {
                Failover::None
            },
        }
    }
}

/// Whether a client offers sections of which none of the node's codecs can make use. An answer
/// would refuse them, which browsers take for their end, and the next offer on the one connection
/// fails. With two connections there are no such sections: the client falls back to them where it
/// finds nothing. One that shows no offer yet has VP8 at least (RFC 7742).
fn needs_two_connections(attempt: &Attempt, codecs: &[Codec]) -> bool {
    let offer = attempt.opening.iter().find_map(|request| match request {
        pb::signal_request::Message::Offer(offer) => Some(offer.sdp.as_str()),
        _ => None,
    });
    match offer {
        Some(offer) => !sdp::has_codecs(offer, codecs),
        None => !codecs.contains(&Codec::Vp8) || !codecs.contains(&Codec::Opus),
    }
}

/// The room and identity that a token grants.
fn room_and_identity(caller: &Caller) -> Result<(RoomName, Identity), Error> {
    caller.require_room_join()?;
    let identity = caller.identity.clone().ok_or(Error::IdentityMissing)?;
    let room = caller.grant.room.clone().ok_or(Error::RoomMissing)?;
    for (what, text) in [("identity", identity.as_str()), ("room name", room.as_str())] {
        if text.len() > NAME_BYTES_MAX {
            return Err(Error::NameTooLong { what, limit: NAME_BYTES_MAX });
        }
    }
    Ok((room, identity))
}

fn without(codecs: &[Codec], disabled: &[Codec]) -> Vec<Codec> {
    codecs.iter().copied().filter(|codec| !disabled.contains(codec)).collect()
}

fn user_agent(headers: &HeaderMap) -> &str {
    headers.get(header::USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
