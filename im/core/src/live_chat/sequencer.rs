//! Live chat sequencer, run by the node that holds the lease.
//!
//! Assigns offsets to messages, retains the newest, applies rate limits and sums the nodes'
//! audience counts.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use prost::Message as _;
use proto::id::NodeId;
use tokio::time::Instant;

use super::{
    EMPTY_KEPT, LiveChatError, MESSAGE_BYTES_MAX, NAMES_BYTES_MAX, rate_limits::RoomRateLimits,
    ring::Ring, slow_mode::LastMessages,
};
use crate::wire::pb;

/// Nodes with an audience of one room.
const NODES_MAX: usize = 256;
/// Lifetime of a node's audience report.
const AUDIENCE_TTL: Duration = Duration::from_secs(30);
/// A lease is renewed this often; it is forgotten after an hour.
const RENEW_EVERY: Duration = Duration::from_mins(20);

/// The audience at a node.
#[derive(Clone, Copy, Debug)]
struct NodeAudience {
    life: u64,
    audience: u64,
    likes: u64,
    until: Instant,
}

/// What is due at a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SequencerAction {
    Nothing,
    Renew,
    /// The room has been empty for a while.
    End,
}

/// The sequencer of a live chat whose lease this node holds.
#[derive(Debug)]
pub(super) struct Sequencer {
    pub(super) epoch: u64,
    /// A quorum has said that the lease is ours since it was last in doubt.
    pub(super) confirmed: bool,
    /// When the lease is renewed next.
    pub(super) renew_at: Instant,
    offset: u64,
    reported: u64,
    ring: Ring,
    rates: RoomRateLimits,
    last_messages: LastMessages,
    nodes: BTreeMap<NodeId, NodeAudience>,
    /// Likes from earlier epochs and earlier incarnations of edges.
    likes_before: u64,
    came: u32,
    went: u32,
    empty_since: Option<Instant>,
}

impl Sequencer {
    /// A room that begins with what was known of it here.
    pub(super) fn new(now: Instant, epoch: u64, known: Option<(&Ring, u64)>) -> Self {
        let (ring, offset) = known.map(|(ring, _)| ring.renumbered()).unwrap_or_default();
        Self {
            epoch,
            confirmed: true,
            renew_at: now + RENEW_EVERY,
            offset,
            reported: offset,
            last_messages: LastMessages::of(&ring),
            ring,
            rates: RoomRateLimits::new(now),
            nodes: BTreeMap::new(),
            likes_before: known.map_or(0, |(_, likes)| likes),
            came: 0,
            went: 0,
            empty_since: Some(now),
        }
    }

    fn audience(&self) -> u64 {
        self.nodes.values().map(|at| at.audience).fold(0, u64::saturating_add)
    }

    fn likes(&self) -> u64 {
        self.nodes.values().map(|at| at.likes).fold(self.likes_before, u64::saturating_add)
    }

    fn note_empty(&mut self, now: Instant) {
        if self.audience() > 0 {
            self.empty_since = None;
        } else {
            self.empty_since.get_or_insert(now);
        }
    }

    /// Handles a node's audience report. Returns whether anything changed, and the catch-up reply
    /// if one was requested.
    pub(super) fn handle_audience_report(
        &mut self,
        now: Instant,
        node: NodeId,
        attend: &pb::LiveAttend,
    ) -> (bool, Option<pb::LiveTold>) {
        if self.nodes.len() >= NODES_MAX && !self.nodes.contains_key(&node) {
            return (false, None);
        }
        let before = (self.audience(), self.likes());
        let fresh =
            NodeAudience { life: attend.life, audience: 0, likes: 0, until: now + AUDIENCE_TTL };
        let at = self.nodes.entry(node).or_insert(fresh);
        if at.life != attend.life {
            self.likes_before = self.likes_before.saturating_add(at.likes);
            *at = fresh;
        }
        at.audience = attend.audience;
        at.likes = at.likes.max(attend.likes);
        at.until = now + AUDIENCE_TTL;
        self.came = self.came.saturating_add(attend.came);
        self.went = self.went.saturating_add(attend.went);
        self.note_empty(now);
        let moved = attend.came > 0 || attend.went > 0;
        let changed = moved || before != (self.audience(), self.likes());
        let reported = attend.have.map(|have| pb::LiveTold {
            from: have,
            head: self.reported,
            messages: self.ring.between(have, self.reported),
            likes: self.likes(),
            audience: self.audience(),
            whole: true,
            ..pb::LiveTold::default()
        });
        (changed, reported)
    }

    /// Appends a message and returns its offset. `pause` is that of slow mode.
    pub(super) fn append(
        &mut self,
        now: Instant,
        mut message: pb::LiveMessage,
        pause: Option<Duration>,
    ) -> Result<u64, LiveChatError> {
        if !self.confirmed {
            return Err(LiveChatError::Unavailable);
        }
        let bytes = message.encoded_len();
        if bytes > MESSAGE_BYTES_MAX + NAMES_BYTES_MAX {
            return Err(LiveChatError::TooLarge);
        }
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        if !message.system {
            let speaker = (message.guest, message.sender.clone());
            if let Some(pause) = pause {
                self.last_messages.check(&speaker, message.at, pause)?;
            }
            self.rates.admit(now, speaker.clone(), message.priority(), bytes)?;
            if let Some(pause) = pause {
                self.last_messages.note(speaker, message.at, pause);
            }
        }
        self.offset += 1;
        message.offset = self.offset;
        self.ring.push(Arc::new(message));
        Ok(self.offset)
    }

    /// The activity since the last call, and the nodes to send it to.
    pub(super) fn take_broadcast(&mut self) -> (pb::LiveTold, Vec<NodeId>) {
        let reported = pb::LiveTold {
            from: self.reported,
            head: self.offset,
            // Messages already evicted from the ring were more than any client could take.
            messages: self.ring.between(self.reported, self.offset),
            likes: self.likes(),
            audience: self.audience(),
            came: std::mem::take(&mut self.came),
            went: std::mem::take(&mut self.went),
            whole: false,
        };
        self.reported = self.offset;
        let with_audience = self.nodes.iter().filter(|(_, at)| at.audience > 0);
        (reported, with_audience.map(|(node, _)| *node).collect())
    }

    /// A node is gone, and its audience with it. True: it had one.
    pub(super) fn lose(&mut self, now: Instant, node: NodeId) -> bool {
        let Some(at) = self.nodes.get_mut(&node).filter(|at| at.audience > 0) else { return false };
        self.went = self.went.saturating_add(u32::try_from(at.audience).unwrap_or(u32::MAX));
        at.audience = 0;
        self.note_empty(now);
        true
    }

    /// Drops audience reports that were not refreshed. Returns whether there were any.
    pub(super) fn expire(&mut self, now: Instant) -> bool {
        let old = |at: &NodeAudience| at.audience > 0 && at.until <= now;
        let gone: Vec<NodeId> =
            self.nodes.iter().filter(|(_, at)| old(at)).map(|(node, _)| *node).collect();
        let mut any = false;
        for node in gone {
            any |= self.lose(now, node);
        }
        any
    }

    /// What is due; a renewal is due again after a while.
    pub(super) fn due(&mut self, now: Instant) -> SequencerAction {
        if self.empty_since.is_some_and(|since| since + EMPTY_KEPT <= now) {
            return SequencerAction::End;
        }
        if self.renew_at <= now {
            self.renew_at = now + RENEW_EVERY;
            return SequencerAction::Renew;
        }
        SequencerAction::Nothing
    }

    /// When something is due.
    pub(super) fn wake_at(&self) -> Instant {
        let empty = self.empty_since.map(|since| since + EMPTY_KEPT);
        let lost = self.nodes.values().filter(|at| at.audience > 0).map(|at| at.until);
        lost.chain(empty).fold(self.renew_at, Instant::min)
    }
}
