//! Delivery of events to sessions: at once, or paced.
//!
//! Waking thousands of sessions together stalls every other task of the node, chat included. So
//! events for a large room that are not urgent are held back, and released a few sessions at a
//! time. A session still gets its events in order: one that is not paced takes the held ones along.

use std::time::Duration;

use proto::id::ParticipantSid;
use rooms_signal::node_api::SessionEvent;
use tokio::sync::mpsc::error::TrySendError;

use super::{Control, roster_feed::SMALL_ROOM_SESSIONS_MAX};

/// Time between two steps, while any events are held.
pub(super) const STEP_EVERY: Duration = Duration::from_millis(2);
/// Steps that serve all of the node's sessions: half a second.
const STEPS_MAX: usize = 250;
/// Sessions that a step serves at least.
const STEP_SESSIONS_MIN: usize = 4;
/// Events that are held for a session; one more releases them.
const HELD_EVENTS_MAX: usize = 16;

impl Control {
    /// Queues an event for a session.
    pub(super) fn notify(&mut self, sid: &ParticipantSid, event: SessionEvent) {
        self.release_held_events(sid, Some(event));
    }

    /// Queues an event that goes to an `audience` of so many sessions, paced if they are many.
    pub(super) fn notify_paced(
        &mut self,
        sid: &ParticipantSid,
        event: SessionEvent,
        audience: usize,
    ) {
        let Some(session) = self.sessions.get_mut(sid) else { return };
        if audience <= SMALL_ROOM_SESSIONS_MAX || session.held_events.len() >= HELD_EVENTS_MAX {
            return self.notify(sid, event);
        }

        session.held_events.push(event);
        if !std::mem::replace(&mut session.awaits_step, true) {
            self.paced.push_back(sid.clone());
        }
    }

    /// Serves the sessions that have waited longest.
    pub(super) fn on_pacing_step(&mut self) {
        for _ in 0..self.sessions.len().div_ceil(STEPS_MAX).max(STEP_SESSIONS_MIN) {
            let Some(sid) = self.paced.pop_front() else { return };
            if let Some(session) = self.sessions.get_mut(&sid) {
                session.awaits_step = false;
            }
            self.release_held_events(&sid, None);
        }
    }

    /// Queues a session's held events, and then `next`. A session that does not keep up is ended:
    /// it would miss state for ever.
    pub(super) fn release_held_events(&mut self, sid: &ParticipantSid, next: Option<SessionEvent>) {
        let Some(session) = self.sessions.get_mut(sid) else { return };
        for event in session.held_events.drain(..).chain(next) {
            // A closed queue belongs to a client that left, whose reason is still on its way here.
            if let Err(TrySendError::Full(_)) = session.events.try_send(event) {
                metrics::counter!("stoa_sessions_too_slow_total").increment(1);
                self.notifications.stuck.insert(sid.clone());
            }
        }
    }
}
