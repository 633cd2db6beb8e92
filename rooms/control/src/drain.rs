//! Handover of a stopping node's participants to other nodes, in batches.
//!
//! Only signalling sockets are closed; media goes on. A session is released when its resume arrives
//! through another node, so a client that knows no other address just resumes here.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use proto::{
    id::{ParticipantSid, RoomName},
    room::LeaveReason,
    time::LogTime,
};
use rooms_signal::node_api::{Reply, SessionEvent};

use super::{Control, session::Activation};

/// Sessions per tick: 20 a second.
const BATCH_MIN: usize = 5;
/// Batches grow so that a full node needs no more ticks than this: 20 s.
const BATCHES_MAX: usize = 80;
/// Of this many local participants of a room, one publisher is in a batch.
const PARTICIPANTS_PER_PUBLISHER: usize = 10;
/// A client that came back is asked again after this long, when its resume is surely complete.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// A client that came back this often stays until the node stops.
const ATTEMPTS_MAX: u8 = 6;
/// A released participant stays in its room this long, for its full reconnect to replace it.
const REJOIN_WITHIN: Duration = Duration::from_secs(15);

/// The state of a drain. Its maps hold only sessions of this node, which admits no more.
#[derive(Debug, Default)]
pub(super) struct Drain {
    /// When the first batch is due, and who waits for the end.
    running: Option<(LogTime, Reply<()>)>,
    batch: usize,
    /// How often each socket was closed, and when it may be again.
    attempts: HashMap<ParticipantSid, (u8, LogTime)>,
    /// Participants on their way to another node, with their deadlines.
    released: HashMap<ParticipantSid, LogTime>,
    /// A client has reached another node, so there is one address in front.
    is_balanced: bool,
}

impl Drain {
    /// Whether a participant stays in its room although its session ends here for this reason.
    pub(super) fn keeps(&self, sid: &ParticipantSid, reason: LeaveReason) -> bool {
        matches!(reason, LeaveReason::SignalLost | LeaveReason::MediaFailed)
            && self.released.contains_key(sid)
    }

    /// The participant is no longer this node's.
    pub(super) fn forget(&mut self, sid: &ParticipantSid) {
        self.released.remove(sid);
    }
}

impl Control {
    pub(super) fn on_drain(&mut self, start_after: Duration, reply: Reply<()>) {
        self.record_stop();
        self.drain.running = Some((self.now() + start_after, reply));
        self.drain.batch = self.sessions.len().div_ceil(BATCHES_MAX).max(BATCH_MIN);
        self.finish_drain();
    }

    /// Whether a session that resumes is to go to another node.
    pub(super) fn release(&mut self, sid: ParticipantSid, is_forwarded: bool) -> bool {
        self.drain.is_balanced |= is_forwarded;
        let is_released =
            self.drain.is_balanced && self.sessions.contains_key(&sid) && self.can_hand_over();
        if is_released {
            self.drain.released.insert(sid, self.now() + REJOIN_WITHIN);
        }
        is_released
    }

    pub(super) fn continue_drain(&mut self, now: LogTime) {
        self.drain.released.retain(|_, until| now < *until);
        let is_due = self.drain.running.as_ref().is_some_and(|(at, _)| *at <= now);
        if is_due && self.can_hand_over() {
            for sid in self.next_batch(now) {
                self.notify(&sid, SessionEvent::HandOver);
                let attempts = self.drain.attempts.entry(sid).or_default();
                *attempts = (attempts.0 + 1, now + RETRY_AFTER);
            }
        }
        self.finish_drain();
    }

    fn finish_drain(&mut self) {
        let is_empty = self.sessions.is_empty() && self.drain.released.is_empty();
        if let Some((_, reply)) = self.drain.running.take_if(|_| is_empty) {
            let _ = reply.send(Ok(()));
        }
    }

    fn can_hand_over(&self) -> bool {
        self.log.has_leader()
            && self.log.reachable().into_iter().any(|node| self.relay.is_linked(node))
    }

    /// First attempts before repeated ones, subscribers before publishers, and few publishers of
    /// one room together.
    fn next_batch(&self, now: LogTime) -> Vec<ParticipantSid> {
        let due = self.sessions.values().filter_map(|session| {
            let (attempts, at) = self.drain.attempts.get(&session.sid).copied().unwrap_or_default();
            let is_client = session.feeds.is_none() && session.activation == Activation::Active;
            let publishes = !session.uplink.bound.is_empty();
            (is_client && attempts < ATTEMPTS_MAX && at <= now).then_some((
                attempts,
                publishes,
                &session.sid,
                &session.room,
            ))
        });
        let mut due: Vec<_> = due.collect();
        due.sort_unstable();
        let mut publishers: BTreeMap<&RoomName, usize> = BTreeMap::new();
        let spread = due.into_iter().filter(|(_, publishes, _, room)| {
            let taken = publishers.entry(room).or_default();
            *taken += usize::from(*publishes);
            let local = self.index.rooms.get(*room).map_or(1, BTreeMap::len);
            !publishes || *taken <= local.div_ceil(PARTICIPANTS_PER_PUBLISHER)
        });
        spread.take(self.drain.batch).map(|(_, _, sid, _)| sid.clone()).collect()
    }
}
