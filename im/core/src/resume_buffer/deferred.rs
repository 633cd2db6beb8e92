//! Deferred pushes: on a busy node, they wait for the response that their socket is about to get.
//!
//! A write to a socket costs the kernel the same whether it carries one small frame or several. So
//! a session with a message in flight is not woken for a push, and its response takes the push
//! along. A node that is not busy has the time for both writes, and defers nothing.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use tokio::time::Instant;

use super::{ResumeBuffer, in_flight::InFlightCount};

/// A node is busy while its sessions together have this many messages in flight.
pub const BUSY_IN_FLIGHT_MIN: usize = 128;
/// Longest wait of a push. It is about what a response takes on a saturated node.
pub const DEFERRED_FOR_MAX: Duration = Duration::from_millis(100);
/// Most pushes that wait for a response: far fewer than a send queue holds before it coalesces.
pub(super) const DEFERRED_FRAMES_MAX: usize = 16;
/// Most bytes that wait for a response. More would not fit into one batch with it.
const DEFERRED_BYTES_MAX: usize = super::BATCH_BYTES_MAX / 2;

/// The sessions whose pushes were deferred within [`DEFERRED_FOR_MAX`].
#[derive(Debug, Default)]
pub struct DeferredPushes {
    /// With the end of each wait, in that order. Most have had their response long before.
    sessions: VecDeque<(Instant, Arc<ResumeBuffer>)>,
}

impl DeferredPushes {
    /// Sends the responses of a batch of events by `respond`, and then wakes the sessions that got
    /// pushes, except those whose pushes can wait.
    pub fn wake(
        &mut self,
        now: Instant,
        in_flight: &InFlightCount,
        sessions: Vec<Arc<ResumeBuffer>>,
        respond: impl FnOnce(),
    ) {
        // Counted first, because one batch may answer most of what is in flight.
        let is_busy = in_flight.get() >= BUSY_IN_FLIGHT_MIN;
        respond();

        let until = now + DEFERRED_FOR_MAX;
        for session in sessions {
            if !is_busy {
                session.wake_for_items();
            } else if session.defer_or_wake(until) {
                self.sessions.push_back((until, session));
            }
        }
    }

    /// Wakes the sessions whose response has not come in time.
    pub fn handle_timeout(&mut self, now: Instant) {
        while let Some((until, session)) = self.sessions.pop_front_if(|(until, _)| *until <= now) {
            session.end_deferral(until);
        }
    }

    /// When [`Self::handle_timeout`] has something to do.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.sessions.front().map(|(until, _)| *until)
    }
}

impl ResumeBuffer {
    /// Returns whether a wait begins, which the caller must end at `until`.
    fn defer_or_wake(&self, until: Instant) -> bool {
        let mut inner = self.lock();
        let (frames, bytes) = inner.send_queue.waiting();
        let can_wait = self.in_flight() > 0
            && inner.closed.is_none()
            && (1..=DEFERRED_FRAMES_MAX).contains(&frames)
            && bytes <= DEFERRED_BYTES_MAX
            && inner.send_queue.has_only_kept();
        if !can_wait {
            drop(inner);
            self.wake_for_items();
            return false;
        }

        // Later pushes do not prolong the wait of the first.
        let begins = inner.deferred_until.is_none();
        if begins {
            inner.deferred_until = Some(until);
        }
        begins
    }

    fn end_deferral(&self, until: Instant) {
        let ended = self.lock().deferred_until.take_if(|own| *own == until);
        if ended.is_some() {
            self.wake.notify_one();
        }
    }
}
