//! Periodic work: lost nodes, media connection timeouts, notifications of large rooms.

use proto::{id::ParticipantSid, room::LeaveReason, time::LogTime};

use super::{Control, session::Activation};

impl Control {
    pub(super) fn on_tick(&mut self) {
        let now = self.now();
        self.check_leader();
        self.check_lost_nodes();
        self.tick_relay();
        self.repeat_backup_requests();
        self.end_sessions_without_media(now);
        self.end_abandoned_sessions();
        self.release_entry_mutes(now);
        self.continue_drain(now);
        self.end_simulated_speakers(now);
        self.send_due_batches();
        self.send_due_qualities();
        self.serve_waiting_tracks();
        self.route_deferred_data_tracks();
        self.prune_watchers();
        self.tick_history();
        self.is_idle = !self.needs_ticks();
    }

    /// Whether there is a call, the last reports of one, or another node to watch.
    pub(super) fn needs_ticks(&self) -> bool {
        !self.sessions.is_empty()
            || self.rooms().count() > 0
            || self.history.has_pending()
            || self.other_nodes.needs_ticks()
            || !self.log.is_alone()
    }

    fn end_sessions_without_media(&mut self, now: LogTime) {
        let late = self.sessions.values().filter_map(|session| match session.activation {
            Activation::Waiting { until } if until <= now => Some((session.sid.clone(), false)),
            Activation::Closed { until } if until <= now => Some((session.sid.clone(), true)),
            Activation::Waiting { .. } | Activation::Closed { .. } | Activation::Active => None,
        });
        for (sid, was_closed) in late.collect::<Vec<(ParticipantSid, bool)>>() {
            if !was_closed {
                tracing::info!(participant = %sid, "media connection timed out");
            }
            self.end_session(&sid, LeaveReason::MediaFailed, was_closed);
        }
    }

    /// Ends sessions whose signalling task is gone and sent no leave.
    fn end_abandoned_sessions(&mut self) {
        let abandoned = self.sessions.values().filter(|session| session.events.is_closed());
        for sid in abandoned.map(|session| session.sid.clone()).collect::<Vec<_>>() {
            self.end_session(&sid, LeaveReason::SignalLost, true);
        }
    }
}
