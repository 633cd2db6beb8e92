//! The HTTP requests of RTMP sessions. `wx.request` has no `PATCH`, so a mute is a `POST`.

use std::{sync::Arc, time::Duration};

use axum::{
    Json,
    extract::State,
    http::{HeaderMap, header, request::Parts, uri::Authority},
    response::NoContent,
};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Created, Endpoint, Endpoints, PathParameters, Right},
    overloaded,
};
use live_origin::registry::CALL_APP;
use platform_auth::{AuthError, KeySnapshot};
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::RoomName,
    room::Device,
};
use rooms_control::{IngressRequest, InjectedTrack};
use rooms_routes::{AdmittedJoin, CallState};
use rooms_signal::node_api::{Join, JoinedSession};
use serde_json::{Map, Value};
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

use super::{
    Refusal, RtmpSessions, quota,
    quota::Resource,
    session,
    session::{ClientRequest, RtmpMutes, SessionParts},
    token::TokenRefresher,
    view::RtmpSession,
};
use crate::request::unknown;

/// Events of its room that may wait for a session.
const EVENTS_MAX: usize = 1_024;
/// Each room that a session is in yields two injected tracks.
const FEEDS_MAX: usize = 16;
/// Sessions end all the time, so a client that a quota refuses may soon ask again.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(5);

const SESSION: &str = "/v1/rtmp-session";
const SESSION_KEY: Right<Anonymous> =
    Anonymous::token_in_handler("the key of the session as its bearer token");

const JOIN: Endpoint<Anonymous> = Endpoint::post(
    "/v1/rooms/{room}/rtmp-sessions",
    Anonymous::token_in_handler("roomJoin for the room"),
    "Joins a call as a participant who pushes and plays by RTMP, such as a mini program.",
)
.names_in_path()
.errors(&[
    ErrorCode::RoomNotFound,
    ErrorCode::RoomFull,
    ErrorCode::RoomLocked,
    ErrorCode::AwaitingAdmission,
    ErrorCode::AdmissionDenied,
    ErrorCode::LiveDisabled,
]);
const VIEW: Endpoint<Anonymous> = Endpoint::get(
    SESSION,
    SESSION_KEY,
    "Returns a session with its addresses. With `after`, it waits up to 10 s for a later version.",
)
.names_in_token()
.query(&["after"])
.errors(&[ErrorCode::ParticipantNotFound]);
const MUTE: Endpoint<Anonymous> = Endpoint::post(
    "/v1/rtmp-session/mute",
    SESSION_KEY,
    "Mutes or unmutes the microphone and the camera of a session.",
)
.names_in_token()
.errors(&[ErrorCode::ParticipantNotFound]);
const LEAVE: Endpoint<Anonymous> =
    Endpoint::delete(SESSION, SESSION_KEY, "Leaves the call, which ends the session's addresses.")
        .names_in_token()
        .errors(&[ErrorCode::ParticipantNotFound]);

#[derive(Clone)]
struct SessionsApi {
    sessions: Arc<RtmpSessions>,
    calls: CallState,
}

impl RtmpSessions {
    pub(crate) fn endpoints(self: Arc<Self>, calls: CallState) -> Endpoints<()> {
        Endpoints::default()
            .serve(JOIN, join)
            .serve(VIEW, view)
            .serve(MUTE, mute)
            .serve(LEAVE, leave)
            .with_state(SessionsApi { sessions: self, calls })
    }

    async fn enter(
        &self,
        join: Join,
        feeds: mpsc::Sender<InjectedTrack>,
    ) -> Result<JoinedSession, Error> {
        let device = Device { sdk: "rtmp".to_owned(), ..Device::default() };
        let join = Box::new(Join { single_pc: true, auto_subscribe: true, device, ..join });
        let (reply, joined) = oneshot::channel();
        let joining = async {
            let request = IngressRequest::Join { join, feeds, reply };
            self.links.control.send(request).await.map_err(|_| Error::Draining)?;
            Ok::<_, Error>(joined.await.map_err(|_| Error::Draining)??)
        };
        timeout(self.api.limits.answer_after_max, joining).await.map_err(|_| overloaded())?
    }

    /// What the addresses of a session begin with: they are on the host that it has asked.
    fn base_url(&self, headers: &HeaderMap) -> Result<String, Error> {
        let off = || NodeError::new(ErrorCode::LiveDisabled, "RTMP is off; set live.rtmp_port");
        let port = self.links.rtmp_port.ok_or_else(off)?;
        let host = headers.get(header::HOST).map(|host| Authority::try_from(host.as_bytes()));
        let host = host.and_then(Result::ok);
        let host = host.as_ref().map_or("localhost", Authority::host);
        Ok(format!("rtmp://{host}:{port}/{CALL_APP}"))
    }

    fn key_of(&self, request: &Parts) -> Result<String, Error> {
        let credentials = self.api.authenticator.credentials(&request.headers, None);
        Ok(credentials.token().ok_or(AuthError::Missing)?.to_owned())
    }
}

/// If the client hangs up half way, the queue of events closes, and the participant leaves.
async fn join(
    State(SessionsApi { sessions, calls }): State<SessionsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<Anonymous, Json<RtmpMutes>>,
) -> Result<Created<Json<RtmpSession>>, Error> {
    let keys = KeySnapshot::of(&sessions.api.keys);
    let bearer = sessions.api.authenticator.for_join().authenticate(&request.parts)?;
    bearer.require_room_join()?;
    let mutes = read_mutes(&request.fields)?;

    // An owner gets as many identities as they like from their own links.
    let owner =
        sessions.api.log.state().owned_rooms.get(room.main_room()).map(|own| own.owner.clone());
    let user = owner.as_ref().map_or_else(|| bearer.name(), |owner| owner.as_str());
    // Before the admission, which may write to the log.
    let quotas = sessions.quotas.of(&room, &bearer.key, user);
    let permit = quotas.take(Resource::Session).ok_or_else(too_many_sessions)?;

    let base_url = sessions.base_url(&request.parts.headers)?;
    let (event_sender, events) = mpsc::channel(EVENTS_MAX);
    let (feed_sender, feeds) = mpsc::channel(FEEDS_MAX);
    let AdmittedJoin { join, caller, after_join } =
        calls.admit_peerless(request.parts, event_sender).await?;
    let joined = sessions.enter(join, feed_sender).await?;
    after_join.await?;
    tracing::info!(%room, identity = caller.name(), participant = %joined.participant.sid, "RTMP session opened");

    let token = TokenRefresher::new(&sessions.api, caller, keys, &joined.participant);
    let parts = SessionParts { joined, events, feeds, token, quotas, permit, base_url, mutes };
    Ok(Created(Json(session::start(&sessions, parts))))
}

async fn view(
    State(SessionsApi { sessions, .. }): State<SessionsApi>,
    request: ApiRequest<Anonymous>,
) -> Result<Json<RtmpSession>, Error> {
    let key = sessions.key_of(&request.parts)?;
    let after = request.query()?.get("after").map_or(Ok(0), |after| after.parse());
    let after = after.map_err(|_| Error::field("after", "is no version of the session"))?;
    Ok(Json(sessions.ask(&key, ClientRequest::View { after }).await?))
}

async fn mute(
    State(SessionsApi { sessions, .. }): State<SessionsApi>,
    request: ApiRequest<Anonymous, Json<RtmpMutes>>,
) -> Result<Json<RtmpSession>, Error> {
    let key = sessions.key_of(&request.parts)?;
    let mutes = read_mutes(&request.fields)?;
    Ok(Json(sessions.ask(&key, ClientRequest::Mute(mutes)).await?))
}

async fn leave(
    State(SessionsApi { sessions, .. }): State<SessionsApi>,
    request: ApiRequest<Anonymous>,
) -> Result<NoContent, Error> {
    let key = sessions.key_of(&request.parts)?;
    sessions.ask(&key, ClientRequest::Leave).await?;
    Ok(NoContent)
}

/// A misspelt field would leave a microphone open, so every unknown one is refused.
fn read_mutes(fields: &Map<String, Value>) -> Result<RtmpMutes, Error> {
    let mut mutes = RtmpMutes::default();
    for (name, value) in fields {
        let mute = match name.as_str() {
            "microphoneMuted" => &mut mutes.microphone_muted,
            "cameraMuted" => &mut mutes.camera_muted,
            _ => return Err(unknown(name, "is neither microphoneMuted nor cameraMuted")),
        };
        if !value.is_boolean() && !value.is_null() {
            return Err(Error::field(name, "must be true or false"));
        }
        *mute = value.as_bool();
    }
    Ok(mutes)
}

fn too_many_sessions() -> NodeError {
    quota::count_refusal("sessions");
    let message = "the node has as many RTMP sessions as it may, of this meeting, this user or all";
    let retry = Retry::After(ASK_AGAIN_AFTER);
    NodeError { retry, ..NodeError::new(ErrorCode::NodeOverloaded, message) }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::UnknownKey => {
                let message = "no session has this key; join again";
                NodeError::new(ErrorCode::ParticipantNotFound, message).into()
            }
            Refusal::RateLimited => Self::RateLimited { after: Duration::from_secs(1) },
            Refusal::TooManyPlayers
            | Refusal::TooManyFeeds
            | Refusal::TooManyRelays
            | Refusal::NoAnswer => Self::Overloaded,
        }
    }
}
