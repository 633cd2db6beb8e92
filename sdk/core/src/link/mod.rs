//! The connection: tokens, handshake, resuming, liveness and back-off. It knows nothing of chat.

mod backoff;
mod pacer;
mod session;

use std::{collections::BTreeMap, fmt, time::Duration};

pub(crate) use self::pacer::{RateClass, Urgency};
use self::{
    backoff::Backoff,
    session::{Renewal, Session},
};
use crate::{
    Config, Error, Output,
    error::{code, own_failure},
    model::{Connection, EndReason},
    output::OutputQueue,
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
    time::Timer,
};

/// Opening the socket and its handshake may each take this long.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// A socket that owes a response and says nothing for this long is dead. The time doubles with each
/// such socket, so that a large page still gets through a slow link.
const SILENCE_FIRST: Duration = Duration::from_secs(10);
const SILENCE_MAX: Duration = Duration::from_mins(2);
/// A response that takes this many times as long is lost, though the socket says other things.
const RESPONSE_TIMEOUT_FACTOR: u32 = 3;
const TOKEN_REFUSALS_MAX: u32 = 3;
const RID_MAX: u32 = 1 << 31;
/// The feature level of Stoa 0.5.0. A cluster below it would ignore parts of requests.
const LEVEL_MIN: u32 = 6;

const CLOSE_UNAUTHORIZED: u32 = 4401;
const CLOSE_FORBIDDEN: u32 = 4403;
const CLOSE_REPLACED: u32 = 4409;

/// An access token.
#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    /// The token itself.
    pub text: String,
    /// Its claim `exp`, in Unix seconds. Without it, a socket that was renewed with this token is
    /// not renewed again, and reconnects when the server closes it.
    pub expires_at_s: Option<u64>,
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token").field("expires_at_s", &self.expires_at_s).finish_non_exhaustive()
    }
}

/// Why there is no token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenError {
    /// It may work later.
    Unavailable,
    /// It will not work until the user acts.
    Ended(EndReason),
}

/// A frame that is not the link's own.
#[derive(Debug)]
pub(crate) enum Incoming {
    Connected { resumed: bool },
    Response { rid: u32, body: Option<Response> },
    Push(Response),
}

#[derive(Debug)]
enum State {
    Waiting { until: Duration },
    Authenticating,
    Dialing { token: Token, deadline: Duration },
    Greeting { rid: u32, deadline: Duration },
    Online(Box<Session>),
    Ended(EndReason),
}

/// The connection of one client.
#[derive(Debug)]
pub(crate) struct Link {
    config: Config,
    state: State,
    /// The last session, and its last push that was handled.
    resume: Option<pb::Resume>,
    backoff: Backoff,
    silence_limit: Duration,
    token_refusals: u32,
    /// Until when the `connect` of a socket that was given up may still reach the server.
    late_connect_until: Duration,
    /// Whether the driver owes a token. There is never a second fetch, also across sockets.
    is_fetching_token: bool,
    last_rid: u32,
    /// When each request of this socket that has no response was sent.
    unanswered: BTreeMap<u32, Duration>,
    /// How far the server's clock is ahead of the device's, as of the last handshake.
    pub(crate) server_ahead_ms: i64,
    /// Why the last attempt failed, if the link knows.
    pub(crate) failure: Option<Error>,
}

impl Link {
    pub(crate) const fn new(config: Config) -> Self {
        Self {
            backoff: Backoff::new(config.seed),
            config,
            state: State::Waiting { until: Duration::ZERO },
            resume: None,
            silence_limit: SILENCE_FIRST,
            token_refusals: 0,
            late_connect_until: Duration::ZERO,
            is_fetching_token: false,
            last_rid: 0,
            unanswered: BTreeMap::new(),
            server_ahead_ms: 0,
            failure: None,
        }
    }

    pub(crate) fn handle_token(
        &mut self,
        timer: &Timer,
        token: Result<Token, TokenError>,
        out: &mut OutputQueue,
    ) {
        self.is_fetching_token = false;
        self.failure.take_if(|_| token.is_err());
        match (&mut self.state, token) {
            (_, Err(TokenError::Ended(reason))) => self.leave_socket(State::Ended(reason), out),
            (State::Authenticating, Ok(token)) => {
                self.state = State::Dialing { token, deadline: timer.after(CONNECT_TIMEOUT) };
                out.push(Output::Connect);
            }
            (State::Authenticating, Err(TokenError::Unavailable)) => self.retry(timer, None, out),
            (State::Online(_), Ok(Token { text, expires_at_s })) => {
                let renew = frame_of(Request::Renew(pb::Renew { token: text }));
                let rid = self.request(timer, renew, out);
                if let State::Online(session) = &mut self.state {
                    session.renewal = Renewal::Sent { rid, expires_at_s };
                }
            }
            (State::Online(session), Err(TokenError::Unavailable)) => session.retry_renewal(timer),
            // It was meant to renew a socket that is gone.
            (_, Ok(_) | Err(TokenError::Unavailable)) => {}
        }
    }

    pub(crate) fn handle_opened(&mut self, timer: &Timer, out: &mut OutputQueue) {
        let State::Dialing { token, .. } = &self.state else { return };
        let connect = pb::Connect {
            token: token.text.clone(),
            device: self.config.device.clone(),
            platform: self.config.platform.into(),
            app_version: self.config.app_version.clone(),
            resume: self.resume.clone(),
            shows_attachments: true,
        };

        let rid = self.tell(timer, Request::Connect(connect), out);
        self.state = State::Greeting { rid, deadline: timer.after(CONNECT_TIMEOUT) };
    }

    /// The socket has ended, or is about to. Without a close code, that of `closing` is 0.
    pub(crate) fn handle_closed(
        &mut self,
        timer: &Timer,
        closing: pb::Closing,
        out: &mut OutputQueue,
    ) {
        if !self.has_socket() {
            return;
        }

        let within = Duration::from_millis(closing.reconnect_within_ms.into());
        let within = Some(within).filter(|within| !within.is_zero());
        self.failure = closing.reason.map(|reason| Error::Refused { failure: reason.into() });

        self.token_refusals += u32::from(closing.code == CLOSE_UNAUTHORIZED);
        let end = match closing.code {
            CLOSE_FORBIDDEN => Some(EndReason::Forbidden),
            // The other login may be this client's own, which was slower than its successor.
            CLOSE_REPLACED => {
                let may_be_own = timer.now.uptime < std::mem::take(&mut self.late_connect_until);
                (!may_be_own).then_some(EndReason::Replaced)
            }
            _ => (self.token_refusals >= TOKEN_REFUSALS_MAX).then_some(EndReason::TokenRefused),
        };
        match end {
            Some(reason) => self.leave_socket(State::Ended(reason), out),
            None => self.retry(timer, within, out),
        }
    }

    /// A frame was lost in this way, so the session cannot be resumed.
    pub(crate) fn handle_unreadable(&mut self, timer: &Timer, out: &mut OutputQueue) {
        self.resume = None;
        self.handle_closed(timer, pb::Closing::default(), out);
    }

    pub(crate) fn handle_frame(
        &mut self,
        timer: &Timer,
        frame: pb::ServerFrame,
        out: &mut OutputQueue,
    ) -> Option<Incoming> {
        let pb::ServerFrame { rid, push, body } = frame;
        match (&self.state, body) {
            (_, Some(Response::Closing(closing))) => {
                self.handle_closed(timer, closing, out);
                None
            }
            (State::Greeting { rid: sent_rid, .. }, Some(Response::Connected(connected)))
                if rid == *sent_rid =>
            {
                self.on_connected(timer, connected, out)
            }
            (State::Online(_), body) if rid == 0 => self.on_push(timer, push, body),
            (State::Online(_), body) => self.on_response(timer, rid, body, out),
            // A refused handshake is followed by the close code.
            (_, _) => None,
        }
    }

    /// Connects at once, on a new socket.
    pub(crate) fn reconnect(&mut self, out: &mut OutputQueue) {
        self.backoff.reset();
        if !matches!(self.state, State::Ended(_)) {
            self.leave_socket(State::Waiting { until: Duration::ZERO }, out);
        }
    }

    /// Does what is due.
    pub(crate) fn advance(&mut self, timer: &mut Timer, out: &mut OutputQueue) {
        match self.state {
            State::Dialing { deadline, .. } | State::Greeting { deadline, .. } => {
                if timer.is_due(deadline) {
                    self.failure = Some(Error::Unreachable);
                    self.retry(timer, None, out);
                }
            }
            State::Online(_) if self.is_dead(timer) => {
                self.silence_limit = (self.silence_limit * 2).min(SILENCE_MAX);
                self.retry(timer, None, out);
            }
            State::Online(_) => self.keep_alive(timer, out),
            State::Waiting { until } => {
                if timer.is_due(until) {
                    self.state = State::Authenticating;
                    self.fetch_token(self.token_refusals > 0, out);
                }
            }
            State::Authenticating | State::Ended(_) => {}
        }
    }

    /// Whether a request may go now. If it waits for a rate limit, the timer knows how long.
    pub(crate) fn allows(&self, timer: &mut Timer, class: RateClass, urgency: Urgency) -> bool {
        let State::Online(session) = &self.state else { return false };
        let in_flight_max = usize::try_from(session.limits.requests_in_flight).unwrap_or(1).max(1);
        let reserve = match urgency {
            Urgency::Foreground => 0,
            Urgency::Background => in_flight_max / 4,
        };

        self.unanswered.len() + reserve < in_flight_max
            && session.pacer.allows(timer, class, urgency)
    }

    /// Sends a frame that has a response, and returns its request id.
    pub(crate) fn request(
        &mut self,
        timer: &Timer,
        frame: pb::ClientFrame,
        out: &mut OutputQueue,
    ) -> u32 {
        let rid = self.send(timer, frame, out);
        self.unanswered.insert(rid, timer.now.uptime);
        rid
    }

    /// Sends a frame for whose response nothing waits, and returns its request id.
    pub(crate) fn tell(&mut self, timer: &Timer, body: Request, out: &mut OutputQueue) -> u32 {
        self.send(timer, frame_of(body), out)
    }

    /// The limits of the open socket.
    pub(crate) fn limits(&self) -> Option<pb::Limits> {
        let State::Online(session) = &self.state else { return None };
        Some(session.limits)
    }

    pub(crate) fn is_online(&self) -> bool {
        self.connection() == Connection::Online
    }

    pub(crate) const fn connection(&self) -> Connection {
        match self.state {
            State::Waiting { .. } => Connection::Offline,
            State::Authenticating | State::Dialing { .. } | State::Greeting { .. } => {
                Connection::Connecting
            }
            State::Online(_) => Connection::Online,
            State::Ended(reason) => Connection::Ended { reason },
        }
    }

    fn send(&mut self, timer: &Timer, frame: pb::ClientFrame, out: &mut OutputQueue) -> u32 {
        if let (State::Online(session), Some(body)) = (&mut self.state, &frame.body) {
            session.pacer.take(timer.now.uptime, RateClass::of(body));
        }

        self.last_rid = self.last_rid % RID_MAX + 1;
        out.push(Output::Frame(Box::new(pb::ClientFrame { rid: self.last_rid, ..frame })));
        self.last_rid
    }

    fn on_connected(
        &mut self,
        timer: &Timer,
        connected: pb::Connected,
        out: &mut OutputQueue,
    ) -> Option<Incoming> {
        if connected.user != self.config.user {
            self.failure = Some(Error::Ended { reason: EndReason::WrongUser });
            self.leave_socket(State::Ended(EndReason::WrongUser), out);
            return None;
        }

        // The link keeps trying, since the server may be upgraded, and what waits is kept for that.
        if connected.feature_level < LEVEL_MIN {
            let cause = "the server is too old: this client needs Stoa 0.5.0 at feature level 6";
            let error =
                pb::Error { code: code::FEATURE_NOT_YET, ..own_failure("FeatureNotYet", cause) };
            self.failure = Some(Error::Refused { failure: error.into() });
            self.retry(timer, None, out);
            return None;
        }

        self.token_refusals = 0;
        self.failure = None;
        self.server_ahead_ms =
            connected.server_time.checked_signed_diff(timer.now.unix_ms).unwrap_or(0);
        self.state = State::Online(Box::new(Session::new(timer, &connected)));

        let resumed = connected.resumed;
        let push = self.resume.take().filter(|_| resumed).map_or(0, |resume| resume.push);
        self.resume = Some(pb::Resume { session: connected.session, push });
        Some(Incoming::Connected { resumed })
    }

    fn on_push(&mut self, timer: &Timer, number: u64, body: Option<Response>) -> Option<Incoming> {
        let State::Online(session) = &mut self.state else { return None };
        session.heard_at = timer.now.uptime;

        if let Some(resume) = self.resume.as_mut().filter(|_| number > 0) {
            resume.push = resume.push.max(number);
            session.on_numbered_push(timer);
        }
        body.map(Incoming::Push)
    }

    fn on_response(
        &mut self,
        timer: &Timer,
        rid: u32,
        body: Option<Response>,
        out: &mut OutputQueue,
    ) -> Option<Incoming> {
        let State::Online(session) = &mut self.state else { return None };
        session.heard_at = timer.now.uptime;
        let sent_at = self.unanswered.remove(&rid)?;

        let is_success = !matches!(body, Some(Response::Error(_)));
        if is_success {
            self.backoff.reset();
        }
        if self.unanswered.is_empty() && timer.now.uptime < sent_at + SILENCE_FIRST / 4 {
            self.silence_limit = SILENCE_FIRST;
        }

        let is_of_other_login =
            matches!(&body, Some(Response::Error(error)) if error.code == code::MALFORMED_REQUEST);
        match session.renewal {
            Renewal::Sent { rid: sent_rid, expires_at_s } if sent_rid == rid && is_success => {
                session.plan_renewal(timer, expires_at_s);
            }
            // Only a handshake tells whether the token is still this user's.
            Renewal::Sent { rid: sent_rid, .. } if sent_rid == rid && is_of_other_login => {
                self.retry(timer, None, out);
            }
            Renewal::Sent { rid: sent_rid, .. } if sent_rid == rid => session.retry_renewal(timer),
            _ if session.ping == Some(rid) => session.ping = None,
            _ => return Some(Incoming::Response { rid, body }),
        }
        None
    }

    fn is_dead(&self, timer: &mut Timer) -> bool {
        let State::Online(session) = &self.state else { return false };
        let Some(oldest) = self.unanswered.values().min().copied() else { return false };

        timer.is_due(oldest.max(session.heard_at) + self.silence_limit)
            || timer.is_due(oldest + self.silence_limit * RESPONSE_TIMEOUT_FACTOR)
    }

    fn keep_alive(&mut self, timer: &mut Timer, out: &mut OutputQueue) {
        let State::Online(session) = &mut self.state else { return };
        let is_ack_due = session.take_due_ack(timer);
        let is_ping_due = session.is_ping_due(timer);

        if matches!(session.renewal, Renewal::At(at) if timer.is_due(at)) {
            session.renewal = Renewal::Fetching;
            self.fetch_token(true, out);
        }

        if is_ack_due {
            let push = self.resume.as_ref().map_or(0, |resume| resume.push);
            self.tell(timer, Request::Ack(pb::Ack { push }), out);
        }

        if is_ping_due {
            let rid = self.request(timer, frame_of(Request::Ping(pb::Ping {})), out);
            if let State::Online(session) = &mut self.state {
                session.ping = Some(rid);
            }
        }
    }

    fn fetch_token(&mut self, fresh: bool, out: &mut OutputQueue) {
        if !std::mem::replace(&mut self.is_fetching_token, true) {
            out.push(Output::FetchToken { fresh });
        }
    }

    fn retry(&mut self, timer: &Timer, within: Option<Duration>, out: &mut OutputQueue) {
        let until = timer.after(self.backoff.next_delay(within));
        self.leave_socket(State::Waiting { until }, out);
    }

    fn leave_socket(&mut self, next: State, out: &mut OutputQueue) {
        if self.has_socket() {
            out.push(Output::Disconnect);
        }
        if let State::Greeting { deadline, .. } = self.state {
            self.late_connect_until = deadline + CONNECT_TIMEOUT;
        }

        self.unanswered.clear();
        self.state = next;
    }

    const fn has_socket(&self) -> bool {
        matches!(self.state, State::Dialing { .. } | State::Greeting { .. } | State::Online(_))
    }
}

/// A frame without a key and an `as_of`.
pub(crate) fn frame_of(body: Request) -> pb::ClientFrame {
    pb::ClientFrame { body: Some(body), ..pb::ClientFrame::default() }
}
