//! Batching of live chat frames for other nodes: one message per node after a short delay.

use std::{collections::BTreeMap, time::Duration};

use prost::Message as _;
use proto::id::NodeId;
use tokio::time::Instant;

use crate::wire::{PeerMessage, pb};

/// Frames are gathered for this long.
const BATCH_DELAY: Duration = Duration::from_millis(10);
/// Most bytes in a batch of several frames.
const BATCH_BYTES_MAX: usize = 512 * 1024;
/// Most bytes queued for one node; further frames are dropped, and the receiver requests what it
/// misses.
const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;

#[derive(Debug, Default)]
struct Waiting {
    frames: Vec<pb::LiveFrame>,
    bytes: usize,
}

/// Queued frames, by destination node.
#[derive(Debug, Default)]
pub(super) struct NodeBatches {
    waiting: BTreeMap<NodeId, Waiting>,
    pub(super) flush_at: Option<Instant>,
}

impl NodeBatches {
    /// Puts a frame in. False: too much waits for the node.
    pub(super) fn put(&mut self, now: Instant, node: NodeId, frame: pb::LiveFrame) -> bool {
        let waiting = self.waiting.entry(node).or_default();
        let bytes = frame.encoded_len();
        if waiting.bytes + bytes > WAITING_BYTES_MAX {
            metrics::counter!("stoa_im_live_frames_dropped_total").increment(1);
            return false;
        }
        waiting.bytes += bytes;
        waiting.frames.push(frame);
        self.flush_at.get_or_insert(now + BATCH_DELAY);
        true
    }

    /// Returns the batches that are due.
    pub(super) fn flush(&mut self, now: Instant) -> Vec<PeerMessage> {
        if self.flush_at.is_none_or(|at| at > now) {
            return Vec::new();
        }
        self.flush_at = None;
        let mut relays = Vec::new();
        for (node, waiting) in std::mem::take(&mut self.waiting) {
            let mut parcel = Vec::new();
            let mut bytes = 0;
            for frame in waiting.frames {
                let size = frame.encoded_len();
                if bytes + size > BATCH_BYTES_MAX && !parcel.is_empty() {
                    relays.push(peer_message(node, std::mem::take(&mut parcel)));
                    bytes = 0;
                }
                bytes += size;
                parcel.push(frame);
            }
            relays.push(peer_message(node, parcel));
        }
        relays
    }

    /// Forgets what waits for a node that is gone.
    pub(super) fn forget(&mut self, node: NodeId) {
        self.waiting.remove(&node);
    }
}

fn peer_message(node: NodeId, frames: Vec<pb::LiveFrame>) -> PeerMessage {
    let what = pb::relay::What::Live(pb::LiveFrames { frames });
    PeerMessage { to: Some(node), frame: pb::Relay { what: Some(what) }.encode_to_vec().into() }
}
