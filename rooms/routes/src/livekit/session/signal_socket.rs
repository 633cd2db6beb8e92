//! Signalling WebSocket: inbound frames, a bounded send queue, pings.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use bytes::Bytes;
use cluster_http::rate_limit::{Limits, SocketPermit, TokenBucket};
use futures_util::{
    SinkExt as _, StreamExt as _,
    stream::{SplitSink, SplitStream},
};
use livekit_protocol::signal_request::Message as Request;
use platform_runtime::spawn;
use rooms_signal::livekit::signal::decode_frame;
use tokio::{
    sync::mpsc,
    time::{Instant, sleep_until, timeout, timeout_at},
};
use tokio_util::task::AbortOnDropHandle;

use super::Arrival;

/// Sockets are pinged this often, below the idle limits of common proxies.
const PING_EVERY: Duration = Duration::from_secs(10);
/// A socket that is closed by us may take this long to deliver what is waiting.
const LINGER_AFTER_MAX: Duration = Duration::from_secs(5);
/// Frames that cannot be read, before the socket is closed.
const GARBAGE_MAX: u32 = 10;
/// A client may send this many seconds' worth of frames at once.
const BURST_S: u32 = 5;
/// A request that enters the log counts as another frame for each this many of its bytes.
const LOGGED_BYTES_PER_FRAME: usize = 4 * 1024;
/// Any other request counts as another frame for each this many of its bytes. A media thread parses
/// session descriptions, and forwards nothing meanwhile.
const BYTES_PER_FRAME: usize = 32 * 1024;
/// This many large frames fit into the send queue. A join brings several at once, such as the
/// roster, a token and updates, each of which may hold the largest metadata.
const LARGE_FRAMES_MAX: usize = 32;
/// The bytes that wait in large frames are at most this many times the send queue's limit, or two
/// frames.
const LARGE_BYTES_FACTOR: usize = 64;

/// What a socket brought.
pub(super) enum Incoming {
    /// A request.
    Request(Box<Request>),
    /// Something that needs no reaction.
    Ignored,
    /// It is gone, or useless.
    Lost,
}

/// The send queue is full: the client does not read.
#[derive(Debug)]
pub(super) struct Full;

/// An open socket.
pub(super) struct SignalSocket {
    reader: SplitStream<WebSocket>,
    send_queue: mpsc::Sender<Outgoing>,
    /// What waits in the send queue, by weight.
    waiting: Arc<AtomicUsize>,
    writer: AbortOnDropHandle<()>,
    permit: SocketPermit,
    bucket: TokenBucket,
    /// Reading is paused until then: the client sends too fast, and TCP applies backpressure.
    read_at: Instant,
    heard_at: Instant,
    garbage: u32,
    limits: Limits,
}

enum Outgoing {
    Frame { frame: Bytes, weight: usize },
    Close,
}

impl SignalSocket {
    pub(super) fn new(socket: WebSocket, permit: SocketPermit, limits: &Limits) -> Self {
        let (sink, reader) = socket.split();
        let (send_queue, queue) = mpsc::channel(limits.send_queue_messages_max.max(1));
        let waiting = Arc::new(AtomicUsize::new(0));
        let writer = AbortOnDropHandle::new(spawn::task(write(sink, queue, Arc::clone(&waiting))));
        let now = Instant::now();
        let bucket = TokenBucket::full(now, limits.frames_per_second.saturating_mul(BURST_S));
        let limits = *limits;
        let (read_at, heard_at) = (now, now);
        Self {
            reader,
            send_queue,
            waiting,
            writer,
            permit,
            bucket,
            read_at,
            heard_at,
            garbage: 0,
            limits,
        }
    }

    /// Puts a frame into the send queue.
    pub(super) fn push(&self, frame: Bytes) -> Result<(), Full> {
        let weight = weight(frame.len(), self.limits.send_queue_bytes_max);
        if self.waiting.load(Ordering::Relaxed) + weight > self.limits.send_queue_bytes_max {
            return Err(Full);
        }
        self.waiting.fetch_add(weight, Ordering::Relaxed);
        self.send_queue.try_send(Outgoing::Frame { frame, weight }).map_err(|_| Full)
    }

    /// Closes the socket after what is in the send queue, without making the caller wait.
    pub(super) fn close(self) {
        let Self { mut reader, send_queue, writer, permit, .. } = self;
        let _ = send_queue.try_send(Outgoing::Close);
        drop(send_queue);
        spawn::task(async move {
            let drained = async {
                let _ = writer.await;
                while let Some(Ok(_)) = reader.next().await {}
            };
            let _ = timeout(LINGER_AFTER_MAX, drained).await;
            drop(permit);
        });
    }

    async fn next(&mut self) -> Incoming {
        sleep_until(self.read_at).await;
        let patience = self.heard_at.max(self.read_at) + self.limits.idle_after_max;
        let Ok(Some(Ok(message))) = timeout_at(patience, self.reader.next()).await else {
            return Incoming::Lost;
        };
        let now = Instant::now();
        self.heard_at = now;
        let per_second = self.limits.frames_per_second;
        if let Err(wait) = self.bucket.take(now, per_second, per_second.saturating_mul(BURST_S)) {
            metrics::counter!("stoa_gateway_frames_delayed_total").increment(1);
            self.read_at = now + wait;
        }
        match message {
            Message::Binary(frame) => self.on_frame(&frame),
            Message::Ping(_) | Message::Pong(_) => Incoming::Ignored,
            // JSON text frames are not spoken here.
            Message::Text(_) | Message::Close(_) => Incoming::Lost,
        }
    }

    fn on_frame(&mut self, frame: &[u8]) -> Incoming {
        match decode_frame(frame) {
            Ok(Some(request)) => {
                let frames = charged_frames(&request, frame.len());
                self.bucket.charge(u32::try_from(frames).unwrap_or(u32::MAX));
                Incoming::Request(Box::new(request))
            }
            Ok(None) => Incoming::Ignored,
            Err(_) => {
                metrics::counter!("stoa_gateway_frames_malformed_total").increment(1);
                self.garbage += 1;
                if self.garbage > GARBAGE_MAX { Incoming::Lost } else { Incoming::Ignored }
            }
        }
    }
}

/// What a frame counts against the send queue's limit. Metadata and rosters are larger than any
/// sensible limit, so large frames weigh less than their bytes, and none more than half the limit.
fn weight(bytes: usize, limit: usize) -> usize {
    bytes.min(limit / LARGE_FRAMES_MAX).max(bytes / LARGE_BYTES_FACTOR).min(limit / 2)
}

/// How many further frames a request of `bytes` counts as against the socket's rate.
fn charged_frames(request: &Request, bytes: usize) -> usize {
    // Of a resuming client's state, the descriptions are the bulk, and they are not logged.
    let described = match request {
        Request::SyncState(state) => {
            state.offer.iter().chain(&state.answer).map(|description| description.sdp.len()).sum()
        }
        _ => 0,
    };
    let logged = if is_logged(request) { bytes.saturating_sub(described) } else { 0 };
    logged / LOGGED_BYTES_PER_FRAME + (bytes - logged) / BYTES_PER_FRAME
}

/// Whether the contents of a request enter the replicated log.
const fn is_logged(request: &Request) -> bool {
    matches!(
        request,
        Request::UpdateMetadata(_)
            | Request::Subscription(_)
            | Request::SubscriptionPermission(_)
            | Request::StoreDataBlobRequest(_)
            | Request::SyncState(_)
            | Request::PublishDataTrackRequest(_)
            | Request::UpdateDataSubscription(_)
            | Request::UpdateAudioTrack(_)
    )
}

/// The next input of the socket; none ever, if there is no socket.
pub(super) async fn next(link: &mut Option<SignalSocket>) -> Incoming {
    match link {
        Some(link) => link.next().await,
        None => std::future::pending().await,
    }
}

/// Sends one frame on a socket that has no session, and closes it.
pub(super) async fn send_and_close(arrival: Arrival, frame: Bytes) {
    let Arrival { mut socket, permit, .. } = arrival;
    let said = async {
        socket.send(Message::Binary(frame)).await?;
        socket.send(good_bye()).await?;
        while let Some(Ok(_)) = socket.recv().await {}
        Ok::<_, axum::Error>(())
    };
    let _ = timeout(LINGER_AFTER_MAX, said).await;
    drop(permit);
}

async fn write(
    mut sink: SplitSink<WebSocket, Message>,
    mut queue: mpsc::Receiver<Outgoing>,
    waiting: Arc<AtomicUsize>,
) {
    let mut ping = tokio::time::interval_at(Instant::now() + PING_EVERY, PING_EVERY);
    loop {
        let (message, weight) = tokio::select! {
            outgoing = queue.recv() => match outgoing {
                Some(Outgoing::Frame { frame, weight }) => (Message::Binary(frame), weight),
                Some(Outgoing::Close) | None => (good_bye(), 0),
            },
            _ = ping.tick() => (Message::Ping(Bytes::new()), 0),
        };
        let last = matches!(message, Message::Close(_));
        // Frames that wait together share a system call.
        let is_more_queued = !last && !queue.is_empty();
        let sent = if is_more_queued { sink.feed(message).await } else { sink.send(message).await };
        if sent.is_err() || last {
            return;
        }
        waiting.fetch_sub(weight, Ordering::Relaxed);
    }
}

fn good_bye() -> Message {
    Message::Close(Some(CloseFrame { code: close_code::NORMAL, reason: "".into() }))
}
