//! Lease requests to the replicated log, which decides the sequencer of each live chat.
//!
//! Requests in flight are bounded, with at most one per room.

use std::collections::{BTreeSet, VecDeque};

use proto::im::live_chat::{LiveChatAction, LiveChatId};

/// Most lease requests in flight.
const IN_FLIGHT_MAX: usize = 64;

/// A lease request to the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaseRequest {
    pub room: LiveChatId,
    /// The lease operation.
    pub action: LiveChatAction,
}

/// Lease requests that are queued or in flight.
#[derive(Debug, Default)]
pub(super) struct Leases {
    waiting: VecDeque<LeaseRequest>,
    rooms: BTreeSet<LiveChatId>,
    on_the_way: usize,
}

impl Leases {
    /// Queues a request unless the room already has one. The caller checks again later.
    pub(super) fn ask(&mut self, room: &LiveChatId, action: LiveChatAction) {
        if self.rooms.insert(room.clone()) {
            self.waiting.push_back(LeaseRequest { room: room.clone(), action });
        }
    }

    /// The requests to send now.
    pub(super) fn drain(&mut self) -> Vec<LeaseRequest> {
        let count = IN_FLIGHT_MAX.saturating_sub(self.on_the_way).min(self.waiting.len());
        self.on_the_way += count;
        self.waiting.drain(..count).collect()
    }

    pub(super) fn answered(&mut self, room: &LiveChatId) {
        self.on_the_way = self.on_the_way.saturating_sub(1);
        self.rooms.remove(room);
    }
}
