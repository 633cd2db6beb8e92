//! The time of the participants, egresses and renditions on this node. Only the time between two
//! samples that both show something is counted.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use cluster_log::{LogClient, Subscription, Update};
use proto::{
    egress::{Egress, EgressState},
    grant::ParticipantKind,
    id::{EgressId, ParticipantSid, RoomName, StreamName},
    room::{LeaveReason, Participant, event::EventKind, model::ParticipantState},
    time::LogTime,
};
use state_machine::{
    application_limits::is_counted,
    rooms::{RoomDomainEvent, Rooms},
    usage_table::Meter,
};
use tokio::time::Instant;

/// A client that vanishes stays in its room for about this long. So the last part of a stay counts
/// only if it ends in an orderly way.
const UNCONFIRMED_MS: u64 = 30_000;
/// After a longer gap between samples the node has stood still, and others may have done its work.
const GAP_MAX: Duration = Duration::from_secs(10);
/// Log time that runs ahead of the steady clock by more than this has been set.
const DRIFT_MAX: Duration = Duration::from_secs(1);

/// Counts time into the usage of a [`LogClient`].
pub(crate) struct TimeMeter {
    log: LogClient,
    rooms: Subscription<Rooms>,
    sampled_at: LogTime,
    steady_sampled_at: Instant,
    had_leader: bool,
    stays: BTreeMap<ParticipantSid, Stay>,
    egresses: BTreeSet<EgressId>,
    renditions: Vec<(StreamName, usize)>,
}

/// A participant who was connected at the last sample.
struct Stay {
    room: RoomName,
    kind: ParticipantKind,
    counted_until: LogTime,
}

impl TimeMeter {
    pub(crate) fn new(log: &LogClient) -> Self {
        Self {
            log: log.clone(),
            rooms: log.subscribe(),
            sampled_at: log.log_time(),
            steady_sampled_at: Instant::now(),
            had_leader: false,
            stays: BTreeMap::new(),
            egresses: BTreeSet::new(),
            renditions: Vec::new(),
        }
    }

    /// Waits for the next change of the rooms, and counts the stays that it ends.
    pub(crate) async fn follow_rooms(&mut self) {
        let update = self.rooms.next().await;
        self.on_update(update);
    }

    /// Whether there is nothing to measure, so that samples can be rare.
    pub(crate) fn is_idle(&self) -> bool {
        self.rooms.state().rooms.count() == 0 && self.renditions.is_empty()
    }

    /// Counts the time since the last sample.
    pub(crate) fn sample(&mut self, renditions: Vec<(StreamName, usize)>) {
        while let Some(update) = self.rooms.try_next() {
            self.on_update(update);
        }

        let now = self.log.log_time();
        let gap = self.steady_sampled_at.elapsed();
        if gap > GAP_MAX || now.since(self.sampled_at) > gap + DRIFT_MAX {
            self.stays.clear();
            self.egresses.clear();
            self.renditions.clear();
        }

        // A node that is cut off does not learn that its participants have gone elsewhere.
        let has_leader = self.log.has_leader();
        if has_leader {
            self.sample_participants(now);
            self.sample_egresses(now);
        }
        for (stream, count) in renditions.iter().filter(|made| self.renditions.contains(made)) {
            for _ in 0..*count {
                self.log.count_span(stream.as_str(), Meter::RenditionMs, self.sampled_at..now);
            }
        }

        self.renditions = renditions;
        self.had_leader = has_leader;
        self.sampled_at = now;
        self.steady_sampled_at = Instant::now();
    }

    fn on_update(&mut self, update: Update<Rooms>) {
        let Update::Events { events, .. } = update else { return };
        for event in events {
            let RoomDomainEvent::Changed(changes) = event else { continue };
            for change in changes {
                if let EventKind::ParticipantLeft(who, reason) = change.kind
                    && let Some(mut stay) = self.stays.remove(&who.sid)
                    && who.node == self.log.node()
                    && is_orderly(reason)
                {
                    stay.count_until(&self.log, self.sampled_at);
                }
            }
        }
    }

    fn sample_participants(&mut self, now: LogTime) {
        let node = self.log.node();
        let is_here = |who: &&Participant| who.node == node && is_connected(who);
        let confirmed_until = LogTime(now.0.saturating_sub(UNCONFIRMED_MS));

        let mut earlier = std::mem::take(&mut self.stays);
        let rooms = &self.rooms.state().rooms;
        for room in rooms.names_with("") {
            for who in
                rooms.participants(room).filter(is_here).filter(|who| is_counted(room, who.kind))
            {
                let new = || Stay { room: room.clone(), kind: who.kind, counted_until: now };
                let mut stay = earlier.remove(&who.sid).unwrap_or_else(new);
                stay.count_until(&self.log, confirmed_until);
                self.stays.insert(who.sid.clone(), stay);
            }
        }

        // These have hung up, or have moved to another node, since the sample before.
        for (sid, mut stay) in earlier.into_iter().filter(|_| self.had_leader) {
            if rooms.participants(&stay.room).any(|who| who.sid == sid) {
                stay.count_until(&self.log, self.sampled_at);
            }
        }
    }

    fn sample_egresses(&mut self, now: LogTime) {
        let node = self.log.node();
        let is_here = |egress: &&Egress| {
            egress.state == EgressState::Live
                && egress.holder.is_some_and(|lease| lease.node == node)
        };

        let earlier = std::mem::take(&mut self.egresses);
        for egress in self.log.state().egresses.egresses().filter(is_here) {
            let is_mixed = egress.spec.passthrough.is_none();
            let meter = if is_mixed { Meter::MixingMs } else { Meter::PassthroughMs };
            if earlier.contains(&egress.id) {
                self.log.count_span(egress.room.as_str(), meter, self.sampled_at..now);
            }
            self.egresses.insert(egress.id.clone());
        }
    }
}

impl Stay {
    fn count_until(&mut self, log: &LogClient, until: LogTime) {
        let of_kind = match self.kind {
            ParticipantKind::Agent => Some(Meter::AgentMs),
            ParticipantKind::Ingress => Some(Meter::IngressMs),
            ParticipantKind::Sip => Some(Meter::TelephoneMs),
            _ => None,
        };
        for meter in of_kind.into_iter().chain([Meter::ParticipantMs]) {
            log.count_span(self.room.as_str(), meter, self.counted_until..until);
        }
        self.counted_until = self.counted_until.max(until);
    }
}

/// A telephone is in its room while it still rings.
fn is_connected(who: &Participant) -> bool {
    let status = who.attributes.get("sip.callStatus").filter(|_| who.kind == ParticipantKind::Sip);
    who.state == ParticipantState::Active
        && !matches!(status.map(String::as_str), Some("dialing" | "ringing" | "hangup"))
}

/// Whether the participant was there until it left. One that is replaced has often vanished before.
const fn is_orderly(reason: LeaveReason) -> bool {
    !matches!(
        reason,
        LeaveReason::SignalLost
            | LeaveReason::MediaFailed
            | LeaveReason::NodeLost
            | LeaveReason::DuplicateIdentity
    )
}
