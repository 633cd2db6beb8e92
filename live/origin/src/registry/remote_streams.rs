//! Remote streams: on-demand pulls from other nodes.
//!
//! A stream requested by a local viewer is pulled once and shared by all local viewers. The copy is
//! invisible to recorders, pushes and other nodes: the stream's origin node serves those.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use live_core::gop_cache::BROKEN_FOR_MAX;
use proto::{
    id::{NodeId, StreamName},
    time::Instant,
};
use tokio::sync::mpsc;

use super::{Publisher, StreamError, StreamRegistry, stream::Stream};

/// How long a stream's node is remembered after its last announcement: as long as that node waits
/// for the publisher and then keeps the stream's HLS.
const FORMER_FOR: Duration = Duration::from_secs(67);
/// Most streams whose former node is remembered.
const FORMER_MAX: usize = 10_000;

/// A stream that is to be fetched from another node.
#[derive(Debug)]
pub struct RemotePull {
    /// The node that has it.
    pub from: NodeId,
    /// Where it goes. When this is dropped, viewers wait for the stream as for any push that was
    /// interrupted.
    pub into: Publisher,
}

/// The streams of other nodes, and the queue of pulls.
pub(super) struct RemoteStreams {
    streams: BTreeMap<StreamName, NodeId>,
    /// Streams that are announced no more: by which node last, and until when.
    former: HashMap<StreamName, (NodeId, Instant)>,
    /// By stream of those two: the value of `last_change` when it last began, moved or ended.
    changes: HashMap<StreamName, u64>,
    last_change: u64,
    fetches: Option<mpsc::Sender<RemotePull>>,
    copies: Arc<AtomicUsize>,
    copies_max: usize,
}

/// A permit for one pulled copy; released on drop.
pub(super) struct PullPermit {
    copies: Arc<AtomicUsize>,
}

impl RemoteStreams {
    /// Starts with no known remote streams.
    pub(super) fn new(copies_max: usize) -> Self {
        Self {
            streams: BTreeMap::new(),
            former: HashMap::new(),
            changes: HashMap::new(),
            last_change: 0,
            fetches: None,
            copies: Arc::default(),
            copies_max,
        }
    }

    fn acquire_permit(&self) -> Option<PullPermit> {
        let one_more = |copies| (copies < self.copies_max).then_some(copies + 1);
        self.copies.try_update(Ordering::Relaxed, Ordering::Relaxed, one_more).ok()?;
        metrics::gauge!("stoa_live_remote_streams").increment(1.0);
        Some(PullPermit { copies: Arc::clone(&self.copies) })
    }
}

impl Drop for PullPermit {
    fn drop(&mut self) {
        self.copies.fetch_sub(1, Ordering::Relaxed);
        metrics::gauge!("stoa_live_remote_streams").decrement(1.0);
    }
}

impl StreamRegistry {
    /// Subscribes to pulls of remote streams that local viewers request from now on.
    #[must_use]
    pub fn remote_pulls(&self) -> mpsc::Receiver<RemotePull> {
        let (sender, fetches) = mpsc::channel(self.streams_max().max(1));
        self.shared.remote.write().fetches = Some(sender);
        fetches
    }

    /// Sets how many streams are pulled at once. Those that are being pulled stay.
    pub fn set_copies_max(&self, copies_max: usize) {
        self.shared.remote.write().copies_max = copies_max;
    }

    /// Sets which streams other nodes have, and where.
    pub fn set_remote_streams(&self, streams: BTreeMap<StreamName, NodeId>) {
        let now = self.shared.clock.now();
        let mut remote = self.shared.remote.write();
        let RemoteStreams { streams: current, former, changes, last_change, .. } = &mut *remote;
        let before = std::mem::replace(current, streams);
        for name in current.keys().filter(|name| !before.contains_key(*name)) {
            self.shared.failovers.on_published(name);
        }

        *last_change += 1;
        for name in current.keys().chain(before.keys()) {
            if current.get(name) != before.get(name) {
                changes.insert(name.clone(), *last_change);
            }
        }

        former.retain(|_, (_, until)| now.since(*until) < FORMER_FOR);
        for (name, node) in before {
            let is_gone = !current.contains_key(&name) && self.publisher_of(&name).is_none();
            if is_gone && former.len() < FORMER_MAX {
                former.insert(name, (node, now));
            }
        }
        changes.retain(|name, _| current.contains_key(name) || former.contains_key(name));
        self.shared.playable_changes.send_replace(());
    }

    /// The other node that announces a stream.
    #[must_use]
    pub fn announced_by(&self, name: &StreamName) -> Option<NodeId> {
        self.shared.remote.read().streams.get(name).copied()
    }

    /// The node that has a stream's publisher, or had its last one, if that is another node.
    pub(crate) fn remote_origin(&self, name: &str) -> Option<NodeId> {
        let remote = self.shared.remote.read();
        let is_recent = |(_, until): &&(_, _)| self.shared.clock.now().since(*until) < FORMER_FOR;
        let former = || remote.former.get(name).filter(is_recent).map(|(node, _)| node);
        let node = *remote.streams.get(name).or_else(former)?;
        drop(remote);

        let is_here = self.shared.streams.read().get(name).is_some_and(|it| it.is_published());
        (!is_here).then_some(node)
    }

    /// Whether a stream has a publisher, here or on another node.
    pub(crate) fn is_running(&self, name: &str) -> bool {
        let is_here = self.shared.streams.read().get(name).is_some_and(|it| it.is_published());
        is_here || self.shared.remote.read().streams.contains_key(name)
    }

    /// A number that grows whenever another node's stream begins, moves or ends.
    pub(crate) fn last_remote_change(&self, name: &str) -> u64 {
        self.shared.remote.read().changes.get(name).copied().unwrap_or(0)
    }

    /// How long ago another node has stopped announcing a stream, if that is remembered.
    pub(crate) fn unannounced_for(&self, name: &str) -> Option<Duration> {
        let (_, until) = *self.shared.remote.read().former.get(name)?;
        Some(self.shared.clock.now().since(until)).filter(|ago| *ago < FORMER_FOR)
    }

    /// Fails unless viewers still wait for a stream's publisher. Another node does not announce
    /// whether its stream has ended or was interrupted.
    pub(crate) fn check_resumable(&self, name: &str) -> Result<(), StreamError> {
        match self.unannounced_for(name) {
            Some(ago) if ago < BROKEN_FOR_MAX => Ok(()),
            Some(_) => Err(StreamError::Ended),
            None => self.playable_here(&name.into()).map(drop),
        }
    }

    /// Forgets a stream's former origin. Returns whether another node has it, or had it last.
    pub(super) fn take_over_as_origin(&self, name: &StreamName) -> bool {
        let mut remote = self.shared.remote.write();
        remote.former.remove(name).is_some() || remote.streams.contains_key(name)
    }

    /// Counts a viewer of HLS that is relayed from another node, which needs no copy here.
    pub(crate) fn record_relayed_viewer(&self, name: &StreamName, who: u64) {
        let is_known = self.shared.streams.read().contains_key(name);
        if !is_known {
            let mut streams = self.shared.streams.write();
            if !streams.contains_key(name)
                && let Ok(stream) = self.add_stream(&mut streams, name)
            {
                stream.pass_to(true);
                stream.cache.write().on_ended(self.shared.clock.now());
            }
        }
        self.record_hls_viewer(name.as_str(), who);
    }

    /// Which streams other nodes have, and where.
    #[must_use]
    pub fn remote_streams(&self) -> BTreeMap<StreamName, NodeId> {
        self.shared.remote.read().streams.clone()
    }

    /// Pulls streams that were interrupted here and continue on another node, if viewers still
    /// wait.
    pub fn pull_interrupted(&self) {
        let now = self.shared.clock.now();
        let is_broken = |stream: &&Arc<Stream>| {
            let cache = stream.cache.read();
            !cache.is_live() && !cache.is_over(now)
        };
        let streams = self.shared.streams.read();
        let broken = streams.values().filter(is_broken).filter(|stream| stream.is_watched(now));
        let names: Vec<StreamName> = broken.map(|stream| stream.name.clone()).collect();
        drop(streams);
        for name in names {
            // One that is nowhere may come back; one for which there is no room is tried again.
            let _ = self.fetch(&name);
        }
    }

    /// A stream for viewers: a local one, or one that can be pulled.
    pub(super) fn find_or_pull(&self, name: &StreamName) -> Result<Arc<Stream>, StreamError> {
        let here = self.playable_here(name);
        if here.is_ok() {
            return here;
        }
        match self.fetch(name) {
            // Busy: a concurrent caller won.
            Ok(()) | Err(StreamError::Busy) => self.playable_here(name),
            Err(StreamError::NotFound) => here,
            Err(refused) => Err(refused),
        }
    }

    fn fetch(&self, name: &StreamName) -> Result<(), StreamError> {
        let remote = self.shared.remote.read();
        let from = remote.streams.get(name).copied().ok_or(StreamError::NotFound)?;
        let fetches = remote.fetches.clone().ok_or(StreamError::NotFound)?;
        let place = remote.acquire_permit();
        drop(remote);
        let full = || {
            metrics::counter!("stoa_live_remote_streams_refused_total").increment(1);
            StreamError::Full
        };
        let into = self.take_over(name, Some(place.ok_or_else(full)?))?;
        fetches.try_send(RemotePull { from, into }).map_err(|refused| {
            refused.into_inner().into.end();
            full()
        })
    }
}
