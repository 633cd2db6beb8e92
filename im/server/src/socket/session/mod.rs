//! The event loop of a chat WebSocket: reads requests, writes the send queue, pings and closes.
//!
//! A *session* outlives its sockets. Its [`ResumeBuffer`] holds the send queue, the pushes that the
//! client has not acknowledged, and the number of the socket that owns the session. A
//! [`ChatConnection`] is one socket's task. A *guest* has a call's token instead of an account: it
//! may use only live chat, and its session ends with its socket.
//!
//! ```text
//! connected --Gone, Idle, TooFast--> resumable --resume_after_max, or any other Close--> ended
//! connected --any other Close--> ended
//! connected or resumable --a new socket resumes--> connected, in the new socket's task
//! ```
//!
//! When a socket closes without a successor, its live chats are left and the back end is notified
//! at once. Other users see its user offline only after `offline_after` without any socket.
//!
//! A request passes the rate limits, and is answered under its request id (`rid`) by one of three
//! paths:
//!
//! ```text
//! most unbatched messages     handed to the node at once, which queues the answer itself
//! other commands, queries     a future in `answers`, while further requests are read
//! ping, renew, presence, ..   served before the next request is read
//! ```
//!
//! # Invariants
//! - Requests are dispatched in the order of their arrival. Their answers may come in any order.
//! - An answer goes only to the socket that asked, since the next one may use the same request ids.
//! - The send queue is emptied before more is read, and nothing is read while `in_flight_max`
//!   requests are open. That slows a client down, and refuses nothing.
//!
//! # Example
//! A phone sends a message as request 7 on socket 1, changes networks, and resumes on socket 2. The
//! task of socket 1 wakes, sees the new number, and closes with `Replaced`, without reporting the
//! user offline. The message is stored, but its answer is dropped. Socket 2 gets the missed pushes,
//! and the phone repeats the send, which the message's key makes harmless.

use std::{pin::pin, sync::Arc, time::Duration};

use cluster_http::rate_limit::SocketPermit;
use cluster_log::EndingWatch;
use futures_util::{FutureExt as _, StreamExt as _, stream::FuturesUnordered};
use platform_runtime::spawn;
use proto::{error::ErrorCode, time::LogTime};
use rand::RngExt as _;
use tokio::time::{Instant, sleep_until, timeout};

mod gifts;
mod node_request;
mod soft_state;

use cluster_http::{Error, rate_limit::TokenBucket};
use im_core::{
    requests::{self, FrameGuard, output},
    resume_buffer::{Close, InFlight, ResumeBuffer},
    wire::{
        PartialFrame,
        pb::{self, client_frame::Body, server_frame::Body as ServerBody},
    },
};

use self::node_request::{NodeRequest, ResponseFuture, parse_request, start};
use super::{
    connect::ConnectedClient,
    frame_socket::{FrameSocket, SocketInput},
    guest::Guest,
    user_of,
};
use crate::{Limits, chat::Chat};

/// The most frames in a client's batch. A larger batch is refused whole.
pub(super) const BATCH_FRAMES_MAX: usize = 64;
/// After this many pings without any input, the socket is closed when the next ping is due.
const UNANSWERED_PINGS_MAX: u32 = 2;
const OTHER_SESSION: &str = "the token belongs to another session: reconnect with it";

type PendingResponses = FuturesUnordered<ResponseFuture>;

/// One socket of a session, from the accepted `Connect` until it closes.
pub(super) struct ChatConnection {
    chat: Chat,
    frame_socket: FrameSocket,
    resume_buffer: Arc<ResumeBuffer>,
    /// Which of the session's sockets this is.
    socket: u64,
    opened_at: LogTime,
    /// The open requests, except fast sends, which the resume buffer counts.
    answers: PendingResponses,
    /// The limits as they were when the socket opened.
    limits: Arc<Limits>,
    rates: RateLimiters,
    ping_at: Instant,
    /// Pings since the client last sent anything.
    unanswered_pings: u32,
    /// When the user last sent, read or typed.
    active_at: Option<Instant>,
    /// When the socket is closed unless the client renews its token.
    expires_at: Instant,
    /// The API key or the operator behind its latest token.
    makers: Box<EndingWatch>,
    /// `None` for a user with an account.
    guest: Option<Box<Guest>>,
}

/// One socket's token buckets. Every request takes from `frames`, and some then from another.
struct RateLimiters {
    frames: TokenBucket,
    sends: TokenBucket,
    pulls: TokenBucket,
    /// How many requests in a row were over a rate limit.
    refused: u32,
}

impl ChatConnection {
    pub(super) fn new(chat: Chat, frame_socket: FrameSocket, admitted: ConnectedClient) -> Self {
        let ConnectedClient { resume_buffer, socket, expires_at_s, makers, guest } = admitted;
        let now = Instant::now();
        let limits = chat.limits.get();
        let rates = RateLimiters {
            frames: TokenBucket::full(now, limits.frames_burst),
            sends: TokenBucket::full(now, limits.sends_burst),
            pulls: TokenBucket::full(now, limits.pulls_burst),
            refused: 0,
        };
        let ping_at = now + jittered(limits.ping_every);
        let expires_at = expiry_of(&chat, now, expires_at_s);

        Self {
            opened_at: chat.shared.clock.now(),
            chat,
            frame_socket,
            resume_buffer,
            socket,
            answers: FuturesUnordered::new(),
            limits,
            rates,
            ping_at,
            unanswered_pings: 0,
            active_at: None,
            expires_at,
            makers,
            guest,
        }
    }

    /// Serves the socket until it closes, and then keeps its session for as long as that may be
    /// resumed.
    pub(super) async fn run(mut self, permit: SocketPermit) {
        metrics::gauge!("stoa_im_sockets").increment(1.0);
        self.note_presence(true);
        let close = self.event_loop().await;
        if close.is_some() {
            self.note_presence(false);
        }
        metrics::gauge!("stoa_im_sockets").decrement(1.0);
        drop(permit);

        let Self { chat, frame_socket, resume_buffer, socket, guest, .. } = self;
        let Some(close) = close else {
            // This task may have used up a wake-up that was meant for the new socket's.
            resume_buffer.wake.notify_one();
            let name = &resume_buffer.owner.user;
            chat.hub(|hub| hub.disconnected(Instant::now(), name));
            frame_socket.close(Close::Replaced, None).await;
            return;
        };

        resume_buffer.close(close);
        // In a task of its own, so that a client that does not read cannot delay the session's end.
        let closing = spawn::task(frame_socket.close(close, None));
        if guest.is_some() {
            chat.live(|live| live.leave_all(Instant::now(), resume_buffer.id));
        } else {
            linger(&chat, &resume_buffer, socket, close).await;
        }
        let _ = closing.await;
    }

    /// Returns why the socket is to be closed; `None`: another socket has taken the session over.
    async fn event_loop(&mut self) -> Option<Close> {
        let in_flight_max = self.limits.in_flight_max;
        let mut timer = pin!(sleep_until(self.ping_at.min(self.expires_at)));
        loop {
            if self.resume_buffer.socket() != self.socket {
                return None;
            }
            if let Some(close) = self.resume_buffer.closed() {
                return Some(close);
            }

            // Finished answers are queued first, so that they leave in one write with the pushes.
            while let Some(Some((rid, body))) = self.answers.next().now_or_never() {
                self.put_answer(rid, body);
            }
            if let Some(frame) = self.resume_buffer.take(Instant::now()) {
                if let Err(close) = self.write(frame).await {
                    return close;
                }
                continue;
            }

            // Push notifications probe whether the device is still there, with a ping out of turn.
            if self.resume_buffer.probes.take_ping()
                && let Err(close) = self.ping().await
            {
                return Some(close);
            }
            let due = self.ping_at.min(self.expires_at);
            if timer.deadline() != due {
                timer.as_mut().reset(due);
            }

            // Backpressure. While it lasts, pongs are not read either.
            let may_read = self.answers.len() + self.resume_buffer.in_flight() < in_flight_max;
            tokio::select! {
                () = self.resume_buffer.wake.notified() => {}
                Some((rid, body)) = self.answers.next(), if !self.answers.is_empty() => {
                    self.put_answer(rid, body);
                }
                incoming = self.frame_socket.next(), if may_read => {
                    if let Err(close) = self.on_incoming(incoming).await {
                        return Some(close);
                    }
                }
                () = self.makers.ended() => return Some(Close::Unauthorized(ErrorCode::SessionEnded)),
                () = &mut timer => {
                    if let Err(close) = self.on_timer().await {
                        return Some(close);
                    }
                }
            }
        }
    }

    /// Queues an answer, unless another socket has taken over. This task writes it, so none is
    /// woken.
    fn put_answer(&self, rid: u32, body: ServerBody) {
        self.resume_buffer.put_answer_for(self.socket, rid, body);
    }

    /// Writes a frame within `write_after_max`, and gives up at once if the session is closed or
    /// taken over. The error is what [`Self::event_loop`] returns.
    async fn write(&mut self, frame: bytes::Bytes) -> Result<(), Option<Close>> {
        let deadline = Instant::now() + self.limits.write_after_max;
        let mut sending = pin!(self.frame_socket.send(frame));
        loop {
            tokio::select! {
                // Nearly every frame fits into the socket's buffer: then nothing else needs to be
                // looked at.
                biased;
                sent = &mut sending => return sent.map_err(|_| Some(Close::Gone)),
                () = sleep_until(deadline) => return Err(Some(Close::TooSlow)),
                () = self.resume_buffer.wake.notified() => {
                    if self.resume_buffer.socket() != self.socket {
                        return Err(None);
                    }
                    if let Some(close) = self.resume_buffer.closed() {
                        return Err(Some(close));
                    }
                }
            }
        }
    }

    async fn on_timer(&mut self) -> Result<(), Close> {
        let now = Instant::now();
        if now >= self.expires_at {
            return Err(Close::Unauthorized(ErrorCode::TokenExpired));
        }
        if now < self.ping_at {
            return Ok(());
        }

        // Retained pushes and the tokens of live chats expire without an event, so each ping checks
        // them.
        self.resume_buffer.trim(now);
        self.chat.check_room_tokens(Some(self.resume_buffer.id));

        if self.unanswered_pings >= UNANSWERED_PINGS_MAX {
            return Err(Close::Idle);
        }
        self.unanswered_pings += 1;
        self.ping_at = now + jittered(self.limits.ping_every);
        self.ping().await
    }

    async fn ping(&mut self) -> Result<(), Close> {
        match timeout(self.limits.write_after_max, self.frame_socket.ping()).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) => Err(Close::Gone),
            Err(_) => Err(Close::TooSlow),
        }
    }

    async fn on_incoming(&mut self, incoming: SocketInput) -> Result<(), Close> {
        self.unanswered_pings = 0;
        match incoming {
            SocketInput::Alive => {
                let idle_for = self.active_at.map_or(Duration::MAX, |at| at.elapsed());
                self.resume_buffer.probes.on_pong(idle_for);
                Ok(())
            }
            SocketInput::Lost => Err(Close::Gone),
            SocketInput::Unreadable => Err(Close::BadFrame),
            SocketInput::Misread(partial) => Box::pin(self.on_partial_frame(*partial)).await,
            SocketInput::Frame(frame) if self.is_fast_send(&frame) => self.on_fast_send(*frame),
            // Boxed, so that the task of an idle socket has no room set aside for this future.
            SocketInput::Frame(frame) => Box::pin(self.on_frame(*frame)).await,
        }
    }

    /// Answers each unreadable request with its fault, and serves the rest of their batch.
    async fn on_partial_frame(&mut self, partial: PartialFrame) -> Result<(), Close> {
        for (rid, fault) in partial.faults {
            let refused = self.check_rate(None).and(Err(Error::Field(fault)));
            self.on_result(rid, refused)?;
        }
        match partial.rest {
            Some(frame) => self.on_frame(frame).await,
            None => Ok(()),
        }
    }

    /// Whether the frame is a message that can skip [`Self::serve`] and its boxed futures, as most
    /// can. The node's queue must have room, and no review by the back end may hold the message up.
    fn is_fast_send(&self, frame: &pb::ClientFrame) -> bool {
        matches!(frame.body, Some(Body::Send(_)))
            && self.chat.has_room()
            && !self.chat.may_hold_messages()
    }

    fn on_fast_send(&mut self, frame: pb::ClientFrame) -> Result<(), Close> {
        let rid = frame.rid;
        let sent = self.submit_send(frame);
        self.on_result(rid, sent.map(|()| None))
    }

    /// Puts a message into the node's queue without waiting.
    fn submit_send(&mut self, frame: pb::ClientFrame) -> Result<(), Error> {
        let pb::ClientFrame { rid, key, as_of, body } = frame;
        let body = body.ok_or(Error::Internal)?;
        self.check_rate(Some(&body))?;
        if self.guest.is_some() {
            return Err(Error::GrantMissing("im"));
        }

        // The guard holds the conditions of a late or repeated request: its key and its `as_of`.
        let guard = FrameGuard::read(&key, as_of)?;
        let request = parse_request(&self.chat, &self.resume_buffer, self.opened_at, guard, body)?;
        let NodeRequest { change: Some(change), then: None, subject } = request else {
            return Err(Error::Internal);
        };

        let in_flight = || InFlight::new(&self.resume_buffer, (self.socket, rid), subject);
        self.chat.change_now(change, in_flight)
    }

    async fn on_frame(&mut self, frame: pb::ClientFrame) -> Result<(), Close> {
        let Some(Body::Batch(batch)) = frame.body else {
            return self.on_request(frame).await;
        };
        if batch.frames.len() > BATCH_FRAMES_MAX {
            let error = Error::Malformed("a batch has more than 64 frames");
            self.put_answer(frame.rid, ServerBody::Error(output::error(&error)));
            return Ok(());
        }
        for frame in batch.frames {
            self.on_request(frame).await?;
        }
        Ok(())
    }

    /// Serves one request, alone or of a batch.
    async fn on_request(&mut self, frame: pb::ClientFrame) -> Result<(), Close> {
        let pb::ClientFrame { rid, key, as_of, body } = frame;
        let result = match body {
            None => Err(Error::Unsupported("a frame without a known body")),
            Some(body) => {
                match self.check_rate(Some(&body)).and_then(|()| FrameGuard::read(&key, as_of)) {
                    Ok(guard) => self.serve(rid, guard, body).await,
                    Err(error) => Err(error),
                }
            }
        };
        self.on_result(rid, result)
    }

    /// Queues a request's answer or error. An error closes the socket only when more than
    /// `refused_max` requests in a row were over a rate limit.
    fn on_result(
        &mut self,
        rid: u32,
        result: Result<Option<ServerBody>, Error>,
    ) -> Result<(), Close> {
        match result {
            Ok(None) => {}
            Ok(Some(response)) => self.put_answer(rid, response),
            Err(error) => {
                if matches!(error, Error::RateLimited { .. }) {
                    self.rates.refused += 1;
                    if self.rates.refused > self.limits.refused_max {
                        return Err(Close::TooFast);
                    }
                }
                self.put_answer(rid, ServerBody::Error(output::error(&error)));
            }
        }
        Ok(())
    }

    /// Charges a request to the rate limits, and notes the user's activity. `None`: it is
    /// unreadable.
    fn check_rate(&mut self, body: Option<&Body>) -> Result<(), Error> {
        let limits = &self.limits;
        let now = Instant::now();
        let limited = |after: Duration| {
            metrics::counter!("stoa_im_frames_limited_total").increment(1);
            Error::RateLimited { after }
        };

        let RateLimiters { frames, sends, pulls, refused } = &mut self.rates;
        frames.take(now, limits.frames_per_second, limits.frames_burst).map_err(limited)?;
        match body {
            Some(Body::Send(_) | Body::Schedule(_) | Body::LiveEnvelopeClaim(_)) => {
                sends.take(now, limits.sends_per_second, limits.sends_burst).map_err(limited)?;
            }
            Some(
                Body::Pull(_)
                | Body::Sync(_)
                | Body::RevisionsGet(_)
                | Body::ConversationList(_)
                | Body::ThreadList(_)
                | Body::ScheduledList(_)
                | Body::LiveGiftsGet(_)
                | Body::Search(_),
            ) => {
                pulls.take(now, limits.pulls_per_second, limits.pulls_burst).map_err(limited)?;
            }
            _ => {}
        }

        *refused = 0;
        if matches!(body, Some(Body::Send(_) | Body::Read(_) | Body::Typing(_))) {
            self.active_at = Some(now);
        }
        Ok(())
    }

    /// Serves or starts a request. `None`: its answer comes later, or it has none, as `Ack` and
    /// `Typing`.
    async fn serve(
        &mut self,
        rid: u32,
        guard: FrameGuard,
        body: Body,
    ) -> Result<Option<ServerBody>, Error> {
        // These read this node's rows, which may lag, and later requests depend on them. So the
        // whole loop waits for the log. Queries wait in their own futures, and commands are checked
        // when they are applied.
        if matches!(body, Body::Renew(_) | Body::LiveJoin(_) | Body::PresenceSubscribe(_)) {
            Box::pin(self.chat.catch_up()).await?;
        }

        let done = Ok(Some(ServerBody::Done(pb::Done {})));
        match body {
            Body::Connect(_) => Err(Error::Malformed("connected already")),
            Body::Batch(_) => Err(Error::Malformed("batches do not nest")),
            Body::Ack(ack) => {
                self.resume_buffer.acknowledge(ack.push);
                Ok(None)
            }
            Body::Renew(renew) => {
                self.renew(&renew.token).await?;
                done
            }
            Body::Ping(_) => done,
            Body::LiveJoin(join) => {
                let guest = self.guest.as_deref();
                // Boxed, so that the future of every other frame stays small.
                Box::pin(soft_state::join_live(&self.chat, &self.resume_buffer, guest, rid, join))
                    .await?;
                Ok(None)
            }
            Body::LiveLeave(_)
            | Body::LiveSend(_)
            | Body::LiveLike(_)
            | Body::LiveGiftsGet(_)
            | Body::LiveEnvelopeClaim(_) => self.serve_live(rid, body),
            // A guest may use only its room's live chat.
            _ if self.guest.is_some() => Err(Error::GrantMissing("im")),
            Body::Typing(typing) => {
                let name = &self.resume_buffer.owner.user;
                let conversation =
                    requests::conversation(&self.chat.reach_of(name), &typing.conversation)?;
                Box::pin(self.chat.send_typing(name, &conversation, typing.typing)).await?;
                Ok(None)
            }
            Body::PresenceSet(_) | Body::PresenceSubscribe(_) | Body::PresenceUnsubscribe(_) => {
                Box::pin(soft_state::serve_presence(&self.chat, &self.resume_buffer, body))
                    .await
                    .map(Some)
            }
            other => {
                let request =
                    parse_request(&self.chat, &self.resume_buffer, self.opened_at, guard, other)?;
                let answer = start(&self.chat, rid, request, self.makers.provenance()).await?;
                self.answers.push(answer);
                Ok(None)
            }
        }
    }

    /// Takes the expiry of a new token for the same session, and for a guest its rights too. After
    /// a refusal the socket stays open until its old token expires.
    async fn renew(&mut self, token: &str) -> Result<(), Error> {
        if let Some(guest) = &self.guest {
            let renewed = Guest::of_room_token(&self.chat, token)?;
            if !guest.is(&renewed) {
                return Err(Error::Malformed(OTHER_SESSION));
            }
            Box::pin(soft_state::renew_live(&self.chat, self.resume_buffer.id, &renewed)).await?;
            self.expires_at = expiry_of(&self.chat, Instant::now(), renewed.dates.expires_at_s);
            *self.makers = self.chat.shared.log.watch_ending(renewed.provenance.clone());
            self.guest = Some(Box::new(renewed));
            return Ok(());
        }

        let (user, provenance) = user_of(&self.chat, token)?;
        let owner = &self.resume_buffer.owner;
        let is_same = user.user == owner.user
            && user.device.as_ref().is_none_or(|device| *device == owner.device)
            && user.login == owner.login
            && user.epoch.is_none_or(|epoch| Some(epoch) == owner.epoch);
        if !is_same {
            return Err(Error::Malformed(OTHER_SESSION));
        }

        self.chat.check_access(&user).await?;
        self.resume_buffer.set_link_makers(provenance.clone());
        *self.makers = self.chat.shared.log.watch_ending(provenance);
        self.expires_at = expiry_of(&self.chat, Instant::now(), user.expires_at_s);
        Ok(())
    }
}

/// Ends a session that has lost its socket, unless `close` is resumable and a new socket takes over
/// within `resume_after_max`. Live chats are left at once in either case.
async fn linger(chat: &Chat, resume_buffer: &Arc<ResumeBuffer>, socket: u64, close: Close) {
    let name = &resume_buffer.owner.user;
    chat.live(|live| live.leave_all(Instant::now(), resume_buffer.id));
    chat.hub(|hub| hub.disconnected(Instant::now(), name));

    let until = Instant::now() + chat.limits.get().resume_after_max;
    let mut is_resumable = close.resumable();
    while is_resumable {
        tokio::select! {
            () = resume_buffer.wake.notified() => {
                if resume_buffer.socket() != socket {
                    // Passes the wake-up on to the new socket's task.
                    resume_buffer.wake.notify_one();
                    return;
                }
                is_resumable = resume_buffer.closed().is_none_or(Close::resumable);
            }
            () = sleep_until(until) => is_resumable = false,
        }
    }

    // Checked again under the hub's lock, since a socket may have resumed at the last moment.
    chat.hub(|hub| {
        if resume_buffer.socket() == socket {
            hub.detach(resume_buffer);
        }
    });
}

/// Keeps sockets that connected together from being pinged together.
fn jittered(every: Duration) -> Duration {
    every.mul_f64(rand::rng().random_range(0.8..=1.2))
}

/// When a socket expires whose token lasts until `expires_at_s`, in Unix seconds. That is a day
/// from `now` at the latest, even for a longer token, so that the sum cannot overflow.
fn expiry_of(chat: &Chat, now: Instant, expires_at_s: u64) -> Instant {
    now + Duration::from_secs(expires_at_s.saturating_sub(chat.now_s()).min(86_400))
}

#[cfg(test)]
mod tests {
    use super::ChatConnection;

    fn bytes<A, B, F: Future>(_: impl Fn(A, B) -> F) -> usize {
        size_of::<F>()
    }

    #[test]
    fn an_idle_session_is_small() {
        // Two of these are allocated by the runtime for each socket, next to 2 KiB of read buffer.
        let bytes = bytes(ChatConnection::run);
        assert!(bytes <= 3_072, "{bytes} bytes");
    }
}
