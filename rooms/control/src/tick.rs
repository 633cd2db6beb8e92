//! Periodic work: lost nodes, media connection timeouts, notifications of large rooms.

use proto::{id::ParticipantSid, room::LeaveReason};

use super::{Control, session::Activation};

impl Control {
    pub(super) fn on_tick(&mut self) {
        let now = self.now();
        self.check_leader();
        self.check_lost_nodes();
        self.tick_relay();
        self.repeat_backup_requests();
        let late: Vec<ParticipantSid> = self
            .sessions
            .values()
            .filter(|s| matches!(s.activation, Activation::Waiting { until } if until <= now))
            .map(|session| session.sid.clone())
            .collect();
        for sid in late {
            tracing::info!(participant = %sid, "media connection timed out");
            self.end_session(&sid, LeaveReason::MediaFailed, false);
        }
        self.end_abandoned_sessions();
        self.continue_drain(now);
        self.end_simulated_speakers(now);
        self.flush_all_notifications();
        self.prune_watchers();
    }

    /// Ends sessions whose gateway task is gone and sent no leave.
    fn end_abandoned_sessions(&mut self) {
        let abandoned = self.sessions.values().filter(|session| session.events.is_closed());
        for sid in abandoned.map(|session| session.sid.clone()).collect::<Vec<_>>() {
            self.end_session(&sid, LeaveReason::SignalLost, true);
        }
    }
}
