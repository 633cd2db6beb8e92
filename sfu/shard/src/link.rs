//! The links between the shards of a node: one bounded ring for each ordered pair, with the other
//! side's waker.
//!
//! A packet crosses to a shard once, however many subscribers it has there; its payload is shared,
//! not copied.

use std::sync::Arc;

use bytes::Bytes;
use mio::Waker;
use proto::{
    id::{DataTrackId, ShardId, TrackKey},
    media::Quality,
};
use rtrb::{Consumer, Producer, RingBuffer};
use sfu_core::{Availability, LinkDemand};

use crate::peer::Burst;

/// Messages of one ring; packets go in batches, one message for each.
const RING_MESSAGES: usize = 1024;

/// A message between shards.
#[derive(Debug)]
pub(crate) enum ShardMessage {
    /// Packets of tracks whose home is the sender.
    Packets(Box<Burst>),
    /// What the sender needs of a track of the receiver; `None`: no longer anything.
    Want { track: TrackKey, demand: Option<LinkDemand> },
    /// What the node that a track of the sender comes from can send of it.
    Available { track: TrackKey, available: Availability },
    /// A track of the sender has another origin.
    Restart { track: TrackKey },
    /// The sender needs a key frame of a track of the receiver.
    Keyframe { track: TrackKey, quality: Quality },
    /// A track of the sender is muted or goes on.
    Muted { track: TrackKey, muted: bool },
    /// A track of the sender has ended.
    Gone { track: TrackKey },
    /// A packet of a data track that entered the node at the sender.
    Data { track: DataTrackId, packet: Bytes },
}

/// One shard's end towards another.
#[derive(Debug)]
pub(crate) struct ShardRing {
    /// The other shard.
    pub(crate) shard: ShardId,
    out: Producer<ShardMessage>,
    into: Consumer<ShardMessage>,
    waker: Arc<Waker>,
    woken: bool,
}

/// The ring to the other shard is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RingFull;

impl ShardRing {
    /// Sends a message; the other shard is woken by [`Self::wake`].
    pub(crate) fn send(&mut self, message: ShardMessage) -> Result<(), RingFull> {
        self.woken = false;
        self.out.push(message).map_err(|_| RingFull)
    }

    /// Sends a message only if half of the ring stays free: a flood of these must not cost media or
    /// its demand.
    pub(crate) fn send_if_spare(&mut self, message: ShardMessage) -> Result<(), RingFull> {
        if self.out.slots() > RING_MESSAGES / 2 { self.send(message) } else { Err(RingFull) }
    }

    /// Takes the next message that came.
    pub(crate) fn receive(&mut self) -> Option<ShardMessage> {
        self.into.pop().ok()
    }

    /// Wakes the other shard if something was sent since the last time.
    pub(crate) fn wake(&mut self) {
        if !self.woken {
            self.woken = true;
            // A shard that cannot be woken has ended; its ring fills and is counted.
            let _ = self.waker.wake();
        }
    }
}

/// Links every shard with every other; the result is indexed by shard.
pub(crate) fn mesh(wakers: &[Arc<Waker>]) -> Vec<Vec<ShardRing>> {
    let count = wakers.len();
    let mut ends: Vec<Vec<ShardRing>> = (0..count).map(|_| Vec::new()).collect();
    for a in 0..count {
        for b in a + 1..count {
            let (a_out, b_into) = RingBuffer::new(RING_MESSAGES);
            let (b_out, a_into) = RingBuffer::new(RING_MESSAGES);
            push(&mut ends, wakers, a, b, (a_out, a_into));
            push(&mut ends, wakers, b, a, (b_out, b_into));
        }
    }
    ends
}

fn push(
    ends: &mut [Vec<ShardRing>],
    wakers: &[Arc<Waker>],
    own: usize,
    other: usize,
    (out, into): (Producer<ShardMessage>, Consumer<ShardMessage>),
) {
    let shard = u8::try_from(other).map(ShardId);
    let (Some(links), Some(waker), Ok(shard)) = (ends.get_mut(own), wakers.get(other), shard)
    else {
        return;
    };
    links.push(ShardRing { shard, out, into, waker: Arc::clone(waker), woken: true });
}
