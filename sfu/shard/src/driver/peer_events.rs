//! Connection events: passed to the node or the core, or handled at once.

use std::time::Duration;

use proto::unit::Bitrate;
use sfu_core::input::{CoreInput, SubscriberId};

use super::state::Shard;
use crate::{
    api::ShardEvent,
    error::Error,
    measurement::Sampler,
    peer::{ConnectionEvent, SubscriptionState},
};

/// The estimator is not trusted below its start rate for this long: it dives on the first reports,
/// before it has seen enough packets, and would pause video just when a viewer waits for the first
/// frame.
const START_TRUSTED: Duration = Duration::from_secs(4);

impl Shard {
    /// Handles all connection events, and ends the peers whose connections failed.
    pub(super) fn on_connection_events(&mut self) {
        while !self.work.connection_events.is_empty() || !self.work.failed.is_empty() {
            let mut happenings = std::mem::take(&mut self.work.connection_events);
            for (slot, happening) in happenings.drain(..) {
                self.on_connection_event(slot, happening);
            }
            // What happened meanwhile comes next, in the same memory.
            happenings.append(&mut self.work.connection_events);
            self.work.connection_events = happenings;
            for (slot, error) in std::mem::take(&mut self.work.failed) {
                self.fail(slot, error);
            }
        }
    }

    #[inline(never)]
    fn on_connection_event(&mut self, slot: usize, happening: ConnectionEvent) {
        let Some((index, pc)) = self.connections.get(slot).map(|c| (c.owner, c.pc)) else { return };
        let Some(peer) = self.peers.get_mut(index) else { return };
        let id = peer.id;
        match happening {
            ConnectionEvent::Up => {
                peer.sampler.get_or_insert_with(|| Sampler::new(self.now.us));
                if peer.downlink() == slot {
                    peer.starts_until.get_or_insert(self.now.us + START_TRUSTED);
                }
                self.event(ShardEvent::Connected { peer: id, pc });
                self.mark_stale(index);
            }
            ConnectionEvent::Down => self.event(ShardEvent::Disconnected { peer: id, pc }),
            ConnectionEvent::Closed => self.fail(slot, Error::Closed),
            ConnectionEvent::Keyframe(track) => {
                if let Some(SubscriptionState::Active(slot)) =
                    peer.subscription(track).map(|s| s.state)
                {
                    self.drive_core(CoreInput::KeyframeRequest { slot });
                }
            }
            ConnectionEvent::Estimate(rate) => {
                if peer.downlink() == slot {
                    peer.estimate = Some(rate);
                    self.report_estimate(index);
                }
            }
            ConnectionEvent::SimulcastSsrcs(ssrcs) => {
                self.event(ShardEvent::SimulcastSsrcs { peer: id, ssrcs });
            }
            ConnectionEvent::Message => self.list_sender(slot),
            ConnectionEvent::DataTrackPacket(packet) => self.on_data_of_peer(id, packet),
            ConnectionEvent::Started(track, quality, codec) => {
                self.event(ShardEvent::MediaStarted { track, quality, codec });
            }
        }
    }

    /// Reports a peer's bandwidth to the core: the estimate, limited by the cap if there is one.
    pub(super) fn report_estimate(&mut self, index: usize) {
        let Some(peer) = self.peers.get(index) else { return };
        let starting = peer.starts_until.is_some_and(|until| self.now.us < until);
        let measured = peer.estimate.map(|rate| match self.defaults.bwe_start {
            Some(start) if starting => rate.max(start),
            Some(_) | None => rate,
        });
        let estimate: Option<Bitrate> = [measured, peer.limit].into_iter().flatten().min();
        let Ok(subscriber) = u32::try_from(peer.downlink()).map(SubscriberId) else { return };
        self.drive_core(CoreInput::Estimate { subscriber, estimate });
    }

    /// Ends the peer of a connection that failed.
    pub(super) fn fail(&mut self, slot: usize, error: Error) {
        let Some(index) = self.connections.get(slot).map(|connection| connection.owner) else {
            return;
        };
        let Some(peer) = self.peers.get(index).map(|peer| peer.id) else { return };
        tracing::debug!(%peer, %error, "a peer's transport failed");
        self.event(ShardEvent::Failed { peer, error });
        self.close(index);
    }
}
