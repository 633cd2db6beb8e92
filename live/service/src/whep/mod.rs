//! WHEP playback and WHIP publishing of live streams. Viewers and publishers have only a peer on a
//! media thread. They bypass the log and the control loop, so thousands can connect at once.
//!
//! One task per watched stream reads frames from the stream registry and injects them into a media
//! thread, which forwards them like any track.
//!
//! Codemap: `rtp_feed` that task; `viewer`; `whip_publisher`; this file connects them and
//! dispatches their events.

mod rtp_feed;
#[cfg(test)]
mod tests;
mod viewer;
mod whip_publisher;

use std::{
    collections::HashMap,
    fmt,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use futures_util::future::BoxFuture;
use live_core::url_signing::{AccessRequest, Action, Protocol};
use live_origin::{
    StreamRegistry,
    registry::{self, StreamError},
};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, Retry},
    id::{PeerId, ShardId, StreamName},
};
use rooms_signal::node_api::{NodeError, ViewerMessage};
use sfu_shard::{
    Events, ShardHandle,
    api::{ShardCommand, ShardEvent},
};
use tokio::sync::{mpsc, watch};

use self::{
    rtp_feed::{FeedTask, RtpFeed},
    viewer::Viewer,
    whip_publisher::WhipPublisher,
};
use crate::{
    live_to_rtp::{State, Transcoders},
    stream_api::{Playback, StreamClient},
};

/// Peers and tracks from here on are ours; the control loop counts its own from 0.
const FIRST: u64 = 1 << 48;
/// What may wait for a viewer, from its client or from its media thread.
const MESSAGES_MAX: usize = 8;
/// Events that may wait for the control loop here, besides those in the media threads' own queue.
const EVENTS_MAX: usize = 1_024;
/// A client that finds no room asks again after this long.
const FULL_RETRY_AFTER: std::time::Duration = std::time::Duration::from_secs(1);

/// Serves viewers over WebRTC. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Whep(Arc<WhepInner>);

struct WhepInner {
    registry: StreamRegistry,
    shards: Vec<ShardHandle>,
    next: AtomicU64,
    viewers: Mutex<HashMap<PeerId, mpsc::Sender<ShardEvent>>>,
    feeds: Mutex<HashMap<StreamName, Arc<RtpFeed>>>,
    transcoders: Transcoders,
}

impl Whep {
    /// Takes its part out of what the media threads say, and returns the rest.
    pub(crate) fn start(
        registry: StreamRegistry,
        transcoders: Transcoders,
        shards: &[ShardHandle],
        events: Events,
    ) -> (Self, Events) {
        let shared = WhepInner {
            registry,
            shards: shards.to_vec(),
            next: AtomicU64::new(FIRST),
            viewers: Mutex::default(),
            feeds: Mutex::default(),
            transcoders,
        };
        let whep = Self(Arc::new(shared));
        let (out, rest) = mpsc::channel(EVENTS_MAX);
        spawn::task(dispatch(events, whep.clone(), out));
        (whep, rest)
    }

    /// Adds an admitted viewer, whose URL has `query`. It leaves when the queue is dropped.
    ///
    /// # Errors
    /// The stream has ended.
    pub(crate) fn watch(
        &self,
        seat: registry::Viewer,
        query: &str,
    ) -> Result<mpsc::Sender<ViewerMessage>, NodeError> {
        let (feed, state) = self.0.join(seat.name(), query).map_err(refusal_of)?;
        let peer = PeerId(self.0.take_id());
        let (events_out, events) = mpsc::channel(MESSAGES_MAX);
        self.0.viewers.lock().insert(peer, events_out);
        let (messages_out, messages) = mpsc::channel(MESSAGES_MAX);
        let viewer = Viewer::new(Arc::clone(&self.0), peer, feed, state);
        spawn::task(viewer.run(seat, messages, events));
        Ok(messages_out)
    }

    /// Takes a stream over for a WHIP publisher. The stream has ended when the queue is dropped.
    ///
    /// # Errors
    /// Publishing is not allowed, another publisher holds the stream, or there are too many
    /// streams.
    pub(crate) async fn publish(
        &self,
        visit: &AccessRequest<'_>,
    ) -> Result<mpsc::Sender<ViewerMessage>, NodeError> {
        let publisher = self.0.registry.publish(visit).await.map_err(refusal_of)?;
        let peer = PeerId(self.0.take_id());
        let (events_out, events) = mpsc::channel(MESSAGES_MAX);
        self.0.viewers.lock().insert(peer, events_out);
        let (messages_out, messages) = mpsc::channel(MESSAGES_MAX);
        let encoder = WhipPublisher::new(Arc::clone(&self.0), peer, publisher);
        spawn::task(encoder.run(messages, events));
        Ok(messages_out)
    }
}

impl Playback for Whep {
    fn has_application(&self, app: &str) -> bool {
        self.0.registry.has_application(app)
    }

    fn admits(&self, stream: &StreamName, watcher: &StreamClient<'_>) -> bool {
        self.0.registry.check(&visit(Protocol::Whep, stream, watcher)).is_ok()
    }

    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        Box::pin(async move {
            let seat = self.0.registry.watch(&visit(Protocol::Whep, stream, who)).await;
            self.watch(seat.map_err(refusal_of)?, who.query)
        })
    }
}

impl fmt::Debug for Whep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Whep").field("viewers", &self.0.viewers.lock().len()).finish()
    }
}

impl WhepInner {
    fn take_id(&self) -> u64 {
        self.next.fetch_add(1, Ordering::Relaxed)
    }

    /// Assigns ids to media threads round-robin.
    fn shard_of(&self, id: u64) -> ShardId {
        let count = u64::try_from(self.shards.len()).unwrap_or(1).max(1);
        ShardId(u8::try_from(id % count).unwrap_or(0))
    }

    /// Hands a command to a media thread. A full queue is counted; whether it was taken.
    fn send_command(&self, shard: ShardId, command: ShardCommand) -> bool {
        let sent = self.shards.get(usize::from(shard.0)).map(|handle| handle.send(command));
        let taken = matches!(sent, Some(Ok(())));
        if !taken {
            metrics::counter!("stoa_shard_commands_refused_total").increment(1);
        }
        taken
    }

    /// The feed of a stream, which begins with the first who asks for it.
    fn join(
        self: &Arc<Self>,
        stream: &StreamName,
        query: &str,
    ) -> Result<(Arc<RtpFeed>, watch::Receiver<State>), StreamError> {
        let mut feeds = self.feeds.lock();
        if let Some(feed) = feeds.get(stream) {
            return Ok((Arc::clone(feed), feed.subscribe(query)));
        }
        let follower = self.registry.follow_for_viewers(stream)?;
        let feed = Arc::new(RtpFeed::new(stream.clone(), self));
        let state = feed.subscribe(query);
        feeds.insert(stream.clone(), Arc::clone(&feed));
        spawn::task(FeedTask::new(Arc::clone(self), Arc::clone(&feed)).run(follower));
        Ok((feed, state))
    }

    /// Forgets a feed: in any case, or only if it has no viewers. Whether it is forgotten.
    fn leave(&self, feed: &RtpFeed, in_any_case: bool) -> bool {
        let mut feeds = self.feeds.lock();
        let ends = in_any_case || !feed.has_viewers();
        // A feed that was forgotten may have a successor by now.
        if ends && feeds.get(&feed.stream).is_some_and(|known| std::ptr::eq(&**known, feed)) {
            feeds.remove(&feed.stream);
        }
        ends
    }
}

/// Passes events on: those of viewers to them, the others to the control loop.
async fn dispatch(mut events: Events, whep: Whep, out: mpsc::Sender<(ShardId, ShardEvent)>) {
    while let Some((shard, event)) = events.recv().await {
        let peer = match &event {
            ShardEvent::Answer { peer, .. }
            | ShardEvent::Offer { peer, .. }
            | ShardEvent::Refused { peer, .. }
            | ShardEvent::SectionsNeeded { peer, .. }
            | ShardEvent::Connected { peer, .. }
            | ShardEvent::Disconnected { peer, .. }
            | ShardEvent::Failed { peer, .. }
            | ShardEvent::Data { peer, .. }
            | ShardEvent::StreamState { peer, .. }
            | ShardEvent::SimulcastSsrcs { peer, .. }
            | ShardEvent::CodecMissing { peer, .. }
            | ShardEvent::Subscribed { peer, .. }
            | ShardEvent::Quality { peer, .. } => *peer,
            // Events of a feed's tracks need no handling: the source sends its next key frame by
            // itself.
            ShardEvent::MediaStarted { track, .. }
            | ShardEvent::WantedLayers { track, .. }
            | ShardEvent::TrackTimeout { track, .. }
            | ShardEvent::InjectedKeyframeRequest { track } => PeerId(track.0),
            ShardEvent::Speakers { .. } | ShardEvent::Measured(_) | ShardEvent::Relay(_) => {
                PeerId(0)
            }
        };
        if peer.0 < FIRST {
            if out.send((shard, event)).await.is_err() {
                return;
            }
        } else if viewer::is_of_use(&event) {
            let viewer = whep.0.viewers.lock().get(&peer).cloned();
            // One whose queue is full has asked more than it waits for.
            if viewer.is_some_and(|viewer| viewer.try_send(event).is_err()) {
                metrics::counter!("stoa_live_viewer_events_dropped_total").increment(1);
            }
        }
    }
}

/// A refusal of the registry, for the handlers.
pub(crate) fn refusal_of(refused: StreamError) -> NodeError {
    let (code, retry) = match refused {
        StreamError::Denied(denied) => (denied.code_or(ErrorCode::StreamDenied), Retry::Never),
        StreamError::Banned | StreamError::ViewerBanned => (ErrorCode::StreamDenied, Retry::Never),
        StreamError::Busy => (ErrorCode::StreamBusy, Retry::Never),
        StreamError::NotFound => (ErrorCode::StreamNotFound, Retry::Never),
        StreamError::Ended => (ErrorCode::StreamEnded, Retry::Never),
        StreamError::Full | StreamError::NoUpstream => {
            (ErrorCode::NodeOverloaded, Retry::After(FULL_RETRY_AFTER))
        }
        StreamError::Refused(_) => (ErrorCode::CallbackRefused, Retry::Never),
        StreamError::Unanswered => (ErrorCode::CallbackUnavailable, Retry::After(FULL_RETRY_AFTER)),
    };
    NodeError { code, message: refused.to_string(), retry }
}

/// A client of a handler, for the registry.
pub(crate) fn visit<'a>(
    protocol: Protocol,
    stream: &'a StreamName,
    who: &StreamClient<'a>,
) -> AccessRequest<'a> {
    let StreamClient { app, query, referer, address } = *who;
    let action = if protocol == Protocol::Whip { Action::Push } else { Action::Play };
    AccessRequest {
        action,
        protocol,
        app,
        stream: stream.as_str(),
        query,
        referer,
        address: Some(address),
    }
}
