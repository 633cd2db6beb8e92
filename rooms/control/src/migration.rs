//! Migration of a session between nodes: the new host restores it, the former one drops its half.

use std::{collections::VecDeque, time::Duration};

use proto::{
    id::{ParticipantSid, RoomName},
    media::Quality,
    room::{
        LeaveReason, Participant, Publication, RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
    time::LogTime,
};
use rooms_signal::node_api::{
    ClientState, JoinedSession, Migration, Reply, RosterEntry, RosterUpdate, SessionEvent,
};
use sfu_shard::api::ShardCommand;

use super::{
    Continuation, Control,
    session::{Activation, PublishedSection},
};

/// Departures that are remembered; the oldest gives way.
const DEPARTURES_MAX: usize = state_rooms::MEMBERS_MAX;
/// Longer than a client can be without signalling and still migrate.
const DEPARTURES_KEPT_FOR: Duration = Duration::from_secs(60);

/// Recent departures. A migrating client has missed some, and would show them for ever.
#[derive(Debug, Default)]
pub(super) struct Departures(VecDeque<(LogTime, RoomName, Participant, LeaveReason)>);

impl Control {
    /// Asks the log for a participant of another node.
    pub(super) fn on_migrate(&self, migration: Box<Migration>, reply: Reply<JoinedSession>) {
        let Migration { sid, join, .. } = &*migration;
        if let Err(refusal) = self.check_token(&join.room, &join.identity, join.token.as_ref()) {
            let _ = reply.send(Err(refusal));
            return;
        }
        let action = RoomAction::Participant {
            identity: join.identity.clone(),
            sid: Some(sid.clone()),
            action: ParticipantAction::Migrate { node: self.log.node() },
        };
        let command = RoomCommand { room: join.room.clone(), action };
        self.submit(&command, Continuation::Migrate { migration, reply });
    }

    /// Opens and restores the session in one step: others who migrate at the same time must find
    /// its tracks, or their answers would lack them.
    pub(super) fn on_migrated(&mut self, migration: Migration, reply: Reply<JoinedSession>) {
        let Migration { sid, join, client } = migration;
        if !self.sessions.contains_key(&sid) {
            self.open_session(self.now(), join, (sid.clone(), reply), None);
            self.restore_session(&sid, client);
        }
    }

    /// Restores what a migrated session sent and received, before its first offer.
    fn restore_session(&mut self, sid: &ParticipantSid, client: ClientState) {
        let Some(session) = self.sessions.get_mut(sid) else { return };
        let found = self.updates.state().rooms.participant(&session.room, &session.identity);
        let Some(mut participant) = found.cloned() else { return };
        session.activation = Activation::Active;
        let (peer, shard, room) = (session.peer, session.shard, session.room.clone());
        let ClientState { published, received, channels, ssrcs } = client;
        self.shard(shard, ShardCommand::Restore { peer, sections: received, channels, ssrcs });
        for (mid, cid, track) in published {
            let Some(publication) = participant.publications.remove(&track) else {
                self.notify(sid, SessionEvent::Unpublished { track });
                continue;
            };
            if let Some(session) = self.sessions.get_mut(sid) {
                session.uplink.bound.insert(mid, PublishedSection { track, cid });
            }
            self.start_track(sid, &publication, mid);
            self.resend_track_state(sid, publication);
        }
        for track in std::mem::take(&mut participant.publications).into_keys() {
            self.submit_for(sid, ParticipantAction::Unpublish { track }, Continuation::None);
        }
        self.resend_departures(&room, &participant);
        if let Some(current) = self.rooms().participant(&room, &participant.identity).cloned() {
            self.notify(sid, SessionEvent::Permission(current));
        }
        self.send_full_state(sid);
        metrics::counter!("stoa_migrations_total", "outcome" => "migrated").increment(1);
        tracing::info!(%room, participant = %sid, "session migrated to this node");
    }

    /// A moderator's mute may have been lost, and the former host may have paused encodings.
    fn resend_track_state(&mut self, sid: &ParticipantSid, publication: Publication) {
        let Publication { sid: track, codec, muted, .. } = publication;
        if muted {
            self.notify(sid, SessionEvent::Muted { track: track.clone(), muted });
        }
        let quality_max = Some(Quality::High);
        self.notify(sid, SessionEvent::SubscribedQuality { track, codec, quality_max });
    }

    fn resend_departures(&mut self, room: &RoomName, to: &Participant) {
        let missed = self.departures.0.iter().filter(|(at, from, gone, _)| {
            // Clients know others by identity: one that is back must not be reported as gone.
            from == room
                && *at >= to.joined_at
                && self
                    .rooms()
                    .participant(room, &gone.identity)
                    .is_none_or(|back| back.permission.hidden)
        });
        let missed =
            missed.map(|(_, _, gone, reason)| RosterEntry::departed(gone.clone(), *reason));
        let missed = RosterUpdate::new(missed);
        self.notify(&to.sid, SessionEvent::Roster(missed));
    }

    pub(super) fn note_departure(&mut self, room: &RoomName, gone: &Participant, why: LeaveReason) {
        if gone.permission.hidden {
            return;
        }
        let (now, departures) = (self.now(), &mut self.departures.0);
        while departures.len() >= DEPARTURES_MAX
            || departures.front().is_some_and(|(at, ..)| *at + DEPARTURES_KEPT_FOR < now)
        {
            departures.pop_front();
        }
        let bare = Participant::new(gone.sid.clone(), gone.identity.clone());
        let bare = Participant { state: gone.state, version: gone.version, ..bare };
        departures.push_back((now, room.clone(), bare, why));
    }

    /// Drops the local half of a session that another node hosts now.
    pub(super) fn drop_if_migrated(&mut self, participant: &Participant) {
        if participant.node == self.log.node() {
            return;
        }
        self.drain.forget(&participant.sid);
        let Some(session) = self.sessions.get(&participant.sid) else { return };
        tracing::info!(participant = %participant.sid, node = participant.node.0, "session migrated to another node");
        self.shard(session.shard, ShardCommand::Abandon { peer: session.peer });
        self.drop_session(&participant.sid, None);
    }

    /// How this node ends a session. After a pause or a partition it may no longer be the host.
    pub(super) fn leave_action(&self, reason: LeaveReason) -> ParticipantAction {
        ParticipantAction::LeaveFrom { node: self.log.node(), reason }
    }
}
