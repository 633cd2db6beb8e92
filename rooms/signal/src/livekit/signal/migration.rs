//! Signalling of a migration: a client resumes a session that another node hosted.
//!
//! The order is `reconnect`, the client's `SyncState`, its ICE restart offer, the log's command,
//! the answer. So a stale request or a state that does not fit changes nothing in the log.

use std::time::Duration;

use livekit_protocol as pb;
use pb::signal_request::Message as Request;
use proto::{media::ViewSettings, room::Participant, time::Instant};

use super::{Moment, Signal, SignalOutput, SocketState, channels};
use crate::{
    livekit::sdp,
    node_api::{ClientState, SessionMessage},
};

/// The claim of refreshed tokens in which a client carries its simulcast SSRCs to the next node.
pub(super) const SSRCS_CLAIM: &str = "stoaSsrcs";
/// The time a client has for its state and its offer.
const OFFER_WITHIN: Duration = Duration::from_secs(5);
/// Requests that are held until the offer; more end the migration.
const HELD_MAX: usize = 64;

/// A migration that waits for the client's offer.
#[derive(Debug)]
pub(super) struct Migration {
    participant: Participant,
    state: Option<pb::SyncState>,
    held: Vec<Request>,
    pub(super) until: Instant,
}

impl Signal {
    pub(super) fn begin_migration(&mut self, now: Moment, participant: Participant) {
        let until = now.at + OFFER_WITHIN;
        let migration = Migration { participant, state: None, held: Vec::new(), until };
        self.migration = Some(Box::new(migration));
        self.send_reconnect();
    }

    /// The session cannot migrate: the client joins again. The participant stays in the room until
    /// that join replaces it.
    pub fn fail_migration(&mut self, reason: &'static str) {
        tracing::info!(participant = %self.me.sid, reason, "no migration; client must rejoin");
        metrics::counter!("stoa_migrations_total", "outcome" => reason).increment(1);
        self.migration = None;
        self.outputs.clear();
        self.leave(pb::DisconnectReason::StateMismatch, pb::leave_request::Action::Reconnect);
    }

    pub(super) fn on_migration_request(
        &mut self,
        now: Moment,
        mut migration: Box<Migration>,
        request: Request,
    ) {
        match request {
            Request::Offer(offer) => return self.complete_migration(now, *migration, offer),
            Request::SyncState(state) => migration.state = Some(state),
            Request::Leave(_) => return self.end(),
            Request::Ping(_) | Request::PingReq(_) => self.on_request(now, request),
            _ if migration.held.len() >= HELD_MAX => return self.fail_migration("mismatch"),
            request => migration.held.push(request),
        }
        self.migration = Some(migration);
    }

    fn complete_migration(&mut self, now: Moment, from: Migration, offer: pb::SessionDescription) {
        let Migration { participant, state, held, .. } = from;
        let client = state.as_ref().and_then(|state| self.restore(&participant, state, &offer.sdp));
        let (Some(state), Some(client)) = (state, client) else {
            return self.fail_migration("mismatch");
        };
        self.outputs.push_back(SignalOutput::Migrate(Box::new(client)));
        self.configure_downlink();
        self.restore_data_tracks(&participant, &state);
        let tracks = state.track_sids_disabled.iter().map(|sid| sid.as_str().into()).collect();
        let settings = ViewSettings { disabled: true, ..ViewSettings::default() };
        self.send_to_node(SessionMessage::View { tracks, settings });
        for request in [Request::SyncState(state), Request::Offer(offer)].into_iter().chain(held) {
            self.handle_request(now, request);
        }
        self.refresh(now);
    }

    /// Matches the client's tracks with the log and the offer; `None` if they do not fit.
    fn restore(
        &mut self,
        participant: &Participant,
        state: &pb::SyncState,
        offer: &str,
    ) -> Option<ClientState> {
        let tracks = state.publish_tracks.iter().map(|track| {
            let sid = track.track.as_ref()?.sid.as_str().into();
            Some((track.cid.as_str(), participant.publications.get::<proto::id::TrackSid>(&sid)?))
        });
        let published = self.uplink.restore(&tracks.collect::<Option<Vec<_>>>()?, offer)?;
        let ssrcs = self.profile.token.other.get(SSRCS_CLAIM).and_then(|claim| claim.as_str());
        if ssrcs.is_none() && !published.is_empty() && offer.contains("\na=simulcast:") {
            return None;
        }
        let received = sdp::sending(&state.answer.as_ref()?.sdp).into_iter();
        Some(ClientState {
            published,
            received: received.filter_map(|section| Some((section.mid, section.cid?))).collect(),
            channels: channels::restored(&self.profile, state),
            ssrcs: ssrcs.unwrap_or_default().to_owned(),
        })
    }

    pub(super) fn on_simulcast_ssrcs(&mut self, now: Moment, ssrcs: String) {
        if self.profile.failover != super::Failover::None && self.profile.single_pc {
            self.profile.token.other.insert(SSRCS_CLAIM.to_owned(), ssrcs.into());
            self.refresh(now);
        }
    }

    /// Every client resumes when its socket closes. A `Leave` that asks for a resume would make the
    /// Rust core reconnect in full.
    pub(super) fn on_hand_over(&mut self) {
        if matches!(self.link, SocketState::Up) {
            self.outputs.push_back(SignalOutput::Close);
        }
    }
}
