//! Event queue to the node; it never blocks the media thread.

use std::collections::VecDeque;

use proto::{id::ShardId, media::Delivery};
use tokio::sync::mpsc::{Sender, error::TrySendError};

use crate::{
    api::ShardEvent,
    metrics::{DropReason, ShardMetrics},
};

/// Events that wait for room in the node's queue at most.
const BACKLOG_MAX: usize = 4096;

/// Sender of events to the node, with a backlog.
#[derive(Debug)]
pub(crate) struct EventSender {
    shard: ShardId,
    queue: Sender<(ShardId, ShardEvent)>,
    backlog: VecDeque<ShardEvent>,
}

impl EventSender {
    pub(crate) fn new(shard: ShardId, queue: Sender<(ShardId, ShardEvent)>) -> Self {
        Self { shard, queue, backlog: VecDeque::new() }
    }

    /// Sends an event; when the node is behind, it waits in order, or is dropped and counted when
    /// it may be lost.
    pub(crate) fn send(&mut self, event: ShardEvent, counters: &ShardMetrics) {
        self.flush();
        let event = if self.backlog.is_empty() {
            match self.queue.try_send((self.shard, event)) {
                Ok(()) | Err(TrySendError::Closed(_)) => return,
                Err(TrySendError::Full((_, event))) => event,
            }
        } else {
            event
        };
        if may_be_lost(&event) {
            counters.drop_one(DropReason::EventLossy);
        } else if self.backlog.len() >= BACKLOG_MAX {
            counters.drop_one(DropReason::EventLost);
        } else {
            self.backlog.push_back(event);
        }
    }

    /// Whether events wait for room. Nothing wakes the thread when there is some.
    pub(crate) fn has_backlog(&self) -> bool {
        !self.backlog.is_empty()
    }

    /// Whether an event goes to the node at once.
    pub(crate) fn has_room(&mut self) -> bool {
        !self.flush()
    }

    /// Sends what waits, as far as there is room. Returns whether something still waits.
    pub(crate) fn flush(&mut self) -> bool {
        while let Some(event) = self.backlog.pop_front() {
            if let Err(TrySendError::Full((_, event))) = self.queue.try_send((self.shard, event)) {
                self.backlog.push_front(event);
                return true;
            }
        }
        false
    }
}

fn may_be_lost(event: &ShardEvent) -> bool {
    matches!(
        event,
        ShardEvent::Data { delivery: Delivery::Lossy, .. }
            | ShardEvent::Speakers { .. }
            | ShardEvent::Measured(_)
    )
}
