//! Resume buffer of a chat session: its send queue, and sent pushes retained for replay.
//!
//! It outlives the socket.

use std::{
    collections::VecDeque,
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use bytes::Bytes;
use cluster_http::Provenance;
use parking_lot::{Mutex, MutexGuard};
use proto::{
    error::ErrorCode,
    im::id::{DeviceId, SessionId, UserId},
};
use tokio::{sync::Notify, time::Instant};

pub use self::{in_flight::InFlight, probes::Probes};
use super::{
    send_queue::{DequeuedItem, QueueItem, SendQueue, Summary},
    wire::{
        Codec, Encoded, contents,
        pb::{self, server_frame::Body},
    },
};

mod in_flight;
mod probes;
#[cfg(test)]
mod tests;

/// Most pushes that are kept for resuming.
pub const RING_FRAMES_MAX: usize = 512;
/// Most bytes of pushes that are kept for resuming.
pub const RING_BYTES_MAX: usize = 512 * 1024;
/// Pushes are kept for this long.
pub const RING_KEPT: Duration = Duration::from_secs(60);
/// Frames that leave in one batch.
const BATCH_FRAMES_MAX: usize = 64;
/// Bytes that leave in one batch, if more than one frame does.
/// Small, because the socket's buffer keeps the size of its largest batch.
const BATCH_BYTES_MAX: usize = 16 * 1024;

/// Why a socket is closed by us.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Close {
    /// The client sent what is no frame, or does not keep to the protocol.
    BadFrame,
    /// The token is not accepted, not any more, or did not come.
    Unauthorized(ErrorCode),
    /// The account may not be used.
    Forbidden(ErrorCode),
    /// Its application is suspended. That may end, so clients keep their login and try again.
    Suspended,
    /// The client timed out.
    Idle,
    /// Another login or socket took its place.
    Replaced,
    /// The client sends too much.
    TooFast,
    /// The client reads too slowly.
    TooSlow,
    /// The node is shutting down, or lost track: connect again.
    Draining,
    /// The client closed.
    Gone,
}

impl Close {
    /// The close code (RFC 6455 section 7.4.2: 4000-4999 are for private use).
    #[must_use]
    pub const fn code(self) -> u16 {
        match self {
            Self::BadFrame => 4400,
            Self::Unauthorized(_) => 4401,
            Self::Forbidden(_) => 4403,
            Self::Idle => 4408,
            Self::Replaced => 4409,
            Self::Suspended => 4423,
            Self::TooFast => 4429,
            Self::TooSlow => 4430,
            Self::Draining => 4503,
            Self::Gone => 1000,
        }
    }

    /// The stable error code.
    #[must_use]
    pub const fn error(self) -> ErrorCode {
        match self {
            Self::BadFrame | Self::Gone => ErrorCode::MalformedRequest,
            Self::Unauthorized(code) | Self::Forbidden(code) => code,
            Self::Idle | Self::Replaced => ErrorCode::SessionEnded,
            Self::TooFast => ErrorCode::RateLimited,
            Self::Suspended => ErrorCode::ApplicationSuspended,
            Self::TooSlow => ErrorCode::TooSlow,
            Self::Draining => ErrorCode::NodeDraining,
        }
    }

    /// Whether the session may be resumed after it.
    #[must_use]
    pub const fn resumable(self) -> bool {
        matches!(self, Self::Idle | Self::TooFast | Self::Gone)
    }
}

/// The owner of a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    /// The account.
    pub user: UserId,
    /// The installation.
    pub device: DeviceId,
    /// The login of its token, if it has one.
    pub login: Option<SessionId>,
    /// The epoch of its token, if it has one.
    pub epoch: Option<u32>,
}

/// A session's resume buffer.
#[derive(Debug)]
pub struct ResumeBuffer {
    /// Names the session; unguessable.
    pub id: u128,
    /// The session's owner.
    pub owner: Owner,
    /// How its frames are written.
    pub codec: Codec,
    /// Its client shows attachments. Others get their names in the text.
    pub shows_attachments: bool,
    inner: Mutex<Inner>,
    /// Changes whose answers will come here.
    in_flight: AtomicUsize,
    /// Something waits, or the session is closed.
    pub wake: Notify,
    /// Who waits to hear that the client is still there.
    pub probes: Probes,
}

#[derive(Debug, Default)]
struct Inner {
    send_queue: SendQueue,
    ring: VecDeque<RetainedPush>,
    ring_bytes: usize,
    /// The number of the last push that left.
    pushed: u64,
    /// Which socket it is: a task that finds another number has been taken over.
    socket: u64,
    closed: Option<Close>,
    /// The makers with whom the links to files in its pushes end.
    link_makers: Provenance,
}

#[derive(Debug)]
struct RetainedPush {
    push: u64,
    at: Instant,
    frame: Bytes,
}

impl ResumeBuffer {
    /// An empty resume buffer.
    #[must_use]
    pub fn new(id: u128, owner: Owner, codec: Codec) -> Self {
        let inner = Mutex::new(Inner::default());
        let (in_flight, probes) = (AtomicUsize::new(0), Probes::default());
        let wake = Notify::new();
        Self { id, owner, codec, shows_attachments: true, inner, in_flight, wake, probes }
    }

    /// A push in the form that its client reads.
    pub(crate) fn frame_of(&self, push: &mut Encoded) -> Bytes {
        if self.shows_attachments {
            push.frame(self.codec)
        } else {
            push.frame_naming_attachments(self.codec)
        }
    }

    /// Has the links to files in further pushes end with these makers.
    pub fn set_link_makers(&self, makers: Provenance) {
        self.lock().link_makers = makers;
    }

    pub(crate) fn link_makers(&self) -> Provenance {
        self.lock().link_makers.clone()
    }

    /// The text by which a client names the session.
    #[must_use]
    pub fn name(&self) -> String {
        format!("{:032x}", self.id)
    }

    /// Changes that will be answered here and are not yet. When there are fewer, the session is
    /// woken.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Puts an item in and wakes the session.
    pub fn push(&self, item: QueueItem) {
        self.put(item);
        self.wake.notify_one();
    }

    /// Puts an item in. True: it is the first that waits, so the session must be woken
    /// ([`Self::wake_for_items`]), but not before everything else for it is in as well: what
    /// waits leaves in one write. A client that cannot keep up even so is closed.
    pub fn put(&self, item: QueueItem) -> bool {
        self.lock().put(item)
    }

    /// Wakes the session unless it has taken everything meanwhile.
    pub fn wake_for_items(&self) {
        let inner = self.lock();
        let waits = !inner.send_queue.is_empty() || inner.closed.is_some();
        drop(inner);
        if waits {
            self.wake.notify_one();
        }
    }

    /// Puts an answer in and wakes the session.
    pub fn answer(&self, rid: u32, body: Body) {
        self.put_answer(rid, body);
        self.wake.notify_one();
    }

    /// Puts an answer in for whichever socket has the session, and does not wake it.
    pub fn put_answer(&self, rid: u32, body: Body) {
        self.put_answer_for(self.socket(), rid, body);
    }

    /// Puts an answer in, unless another socket has taken over from the one that asked. True: the
    /// session must be woken, as after [`Self::put`].
    pub fn put_answer_for(&self, socket: u64, rid: u32, mut body: Body) -> bool {
        if !self.shows_attachments {
            contents::name_attachments(&mut body);
        }

        let frame = self.codec.encode(&pb::ServerFrame { rid, push: 0, body: Some(body) });
        let mut inner = self.lock();
        inner.socket == socket && inner.put(QueueItem::Control(frame))
    }

    /// Closes the session. The first reason wins, unless it is a resumable one.
    pub fn close(&self, close: Close) {
        let mut inner = self.lock();
        if inner.closed.is_none_or(|before| before.resumable() && !close.resumable()) {
            inner.closed = Some(close);
        }
        drop(inner);
        self.wake.notify_one();
    }

    /// Why the session is closed, if it is.
    #[must_use]
    pub fn closed(&self) -> Option<Close> {
        self.lock().closed
    }

    /// The next frame for the socket: one, or a batch of what waits. Pushes are numbered and kept.
    pub fn take(&self, now: Instant) -> Option<Bytes> {
        let mut inner = self.lock();
        let mut frames: Vec<Bytes> = Vec::new();
        let mut bytes = 0;
        while frames.len() < BATCH_FRAMES_MAX && bytes < BATCH_BYTES_MAX {
            let Some(outgoing) = inner.send_queue.pop() else { break };
            let frame = self.number(&mut inner, outgoing, now);
            bytes += frame.len();
            frames.push(frame);
        }
        drop(inner);
        (!frames.is_empty()).then(|| self.codec.join(&frames))
    }

    fn number(&self, inner: &mut Inner, outgoing: DequeuedItem, now: Instant) -> Bytes {
        let frame = match outgoing {
            DequeuedItem::Frame { frame, kept: false } => return frame,
            DequeuedItem::Frame { frame, kept: true } => frame,
            DequeuedItem::Summary(coarse) => self.codec.push(written(coarse)),
        };
        inner.pushed += 1;
        let numbered = self.codec.numbered(&frame, inner.pushed);
        inner.keep(frame, now);
        numbered
    }

    /// The client has handled all pushes up to `push`.
    pub fn acknowledge(&self, push: u64) {
        let mut inner = self.lock();
        while inner.ring.front().is_some_and(|kept| kept.push <= push) {
            inner.forget_first();
        }
    }

    /// Drops pushes that are too old to replay.
    pub fn trim(&self, now: Instant) {
        self.lock().trim(now);
    }

    /// The frames a client missed that has handled all pushes up to `push`; `None`: some are gone.
    #[must_use]
    pub fn missed(&self, push: u64) -> Option<Vec<Bytes>> {
        let inner = self.lock();
        if push > inner.pushed || inner.closed.is_some_and(|closed| !closed.resumable()) {
            return None;
        }
        let first = inner.ring.front().map_or(inner.pushed + 1, |kept| kept.push);
        if first > push + 1 {
            return None;
        }
        let missed = inner.ring.iter().filter(|kept| kept.push > push);
        Some(missed.map(|kept| self.codec.numbered(&kept.frame, kept.push)).collect())
    }

    /// A new socket takes the session over. Returns its number.
    pub fn reopen(&self) -> u64 {
        let mut inner = self.lock();
        if inner.closed.is_some_and(Close::resumable) {
            inner.closed = None;
        }
        // The new socket may use the same request ids for other requests.
        inner.send_queue.drop_answers();
        inner.socket += 1;
        let socket = inner.socket;
        drop(inner);
        self.wake.notify_one();
        socket
    }

    /// The number of the socket that has the session.
    #[must_use]
    pub fn socket(&self) -> u64 {
        self.lock().socket
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }
}

impl Inner {
    fn put(&mut self, item: QueueItem) -> bool {
        if self.closed.is_some_and(|closed| !closed.resumable()) {
            return false;
        }
        let is_first = self.send_queue.is_empty();
        if self.send_queue.push(item).is_err() {
            metrics::counter!("stoa_im_sessions_slow_total").increment(1);
            self.closed = Some(Close::TooSlow);
            return true;
        }
        is_first
    }

    fn keep(&mut self, frame: Bytes, now: Instant) {
        self.ring_bytes += frame.len();
        self.ring.push_back(RetainedPush { push: self.pushed, at: now, frame });
        while self.ring.len() > RING_FRAMES_MAX || self.ring_bytes > RING_BYTES_MAX {
            self.forget_first();
        }
        self.trim(now);
    }

    fn trim(&mut self, now: Instant) {
        let old = |kept: &RetainedPush| now.saturating_duration_since(kept.at) > RING_KEPT;
        while self.ring.front().is_some_and(old) {
            self.forget_first();
        }
        if self.ring.is_empty() {
            // An idle session holds no buffers.
            self.ring = VecDeque::new();
        }
    }

    fn forget_first(&mut self) {
        if let Some(kept) = self.ring.pop_front() {
            self.ring_bytes -= kept.frame.len();
        }
    }
}

fn written(coarse: Summary) -> Body {
    match coarse {
        Summary::Hint { conversation, head, changed } => {
            Body::Hint(pb::Hint { conversation: conversation.to_string(), head: head.0, changed })
        }
        Summary::Sync(seq) => {
            Body::Changed(pb::Changed { user_seq: seq.0, ..pb::Changed::default() })
        }
    }
}
