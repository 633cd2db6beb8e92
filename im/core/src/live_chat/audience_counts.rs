//! Audience counters of an edge, and back ends waiting to read them.

use std::sync::Arc;

use tokio::{sync::oneshot, time::Instant};

use super::ANSWER_AFTER_MAX;
use crate::{resume_buffer::ResumeBuffer, wire::pb};

/// Most back ends waiting for one room's state.
const READERS_MAX: usize = 64;

/// How often the room was taken over here.
#[derive(Debug, Default)]
pub(super) struct Takeovers {
    pub(super) count: u32,
    pub(super) at: Option<Instant>,
}

/// The counts last pushed to local members.
#[derive(Debug, Default)]
pub(super) struct PushedCounts {
    pub(super) epoch: u64,
    pub(super) likes: u64,
    pub(super) audience: u64,
}

/// The totals reported to the sequencer.
#[derive(Debug, Default)]
pub(super) struct Totals {
    /// Incarnation of these totals; a new one counts from 0.
    pub(super) incarnation: u64,
    pub(super) likes: u64,
    pub(super) came: u32,
    pub(super) went: u32,
}

/// Whether the next audience report requests a catch-up.
#[derive(Debug, Default)]
pub(super) struct CatchUp {
    pub(super) asks: bool,
    pub(super) asked_at: Option<Instant>,
}

/// Requests that wait for the sequencer's state.
#[derive(Debug, Default)]
pub(super) struct SyncWaiters {
    /// Pending joins, with their deadlines.
    pub(super) joining: Vec<(Arc<ResumeBuffer>, u32, Instant)>,
    pub(super) onlookers: BackendReaders,
}

/// Reply channel of a back end that reads a room. Dropped if the room has no sequencer.
pub type ReadRequest = oneshot::Sender<pb::LiveBatch>;

/// Back ends that read a room without joining it.
#[derive(Debug, Default)]
pub(super) struct BackendReaders(Vec<(ReadRequest, Instant)>);

impl BackendReaders {
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, now: Instant, back: ReadRequest) {
        if self.0.len() < READERS_MAX {
            self.0.push((back, now + ANSWER_AFTER_MAX));
        } else {
            metrics::counter!("stoa_im_live_readers_refused_total").increment(1);
        }
    }

    pub(super) fn reply(&mut self, state: &pb::LiveBatch) {
        for (back, _) in std::mem::take(&mut self.0) {
            // The caller may be gone.
            let _gone = back.send(state.clone());
        }
    }

    /// Gives up those who waited too long.
    pub(super) fn expire(&mut self, now: Instant) {
        self.0.retain(|(_, until)| *until > now);
    }
}
