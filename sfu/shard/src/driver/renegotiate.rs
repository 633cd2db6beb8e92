//! SDP renegotiation: assigns subscriptions to media sections, sends or requests offers, and starts
//! the subscriptions that are ready.

use proto::{
    id::{PeerId, TrackKey},
    media::{Codec, MediaKind, Mid},
};
use sfu_core::input::{CoreInput, SlotId, SubscriberId};

use super::state::{Shard, Slot};
use crate::{
    api::ShardEvent,
    error::Error,
    peer::{SectionTrack, Subscription, SubscriptionState},
};

impl Shard {
    /// Brings every peer up to date whose subscriptions or connections changed.
    pub(super) fn renegotiate(&mut self) {
        for index in std::mem::take(&mut self.work.stale) {
            let Some(peer) = self.peers.get_mut(index) else { continue };
            peer.stale = false;
            let is_dual = peer.is_dual();
            self.report_missing_codecs(index);
            if is_dual {
                self.renegotiate_dual(index);
            } else {
                self.renegotiate_single(index);
            }
            self.start_ready(index);
        }
        self.on_connection_events();
    }

    /// Puts waiting subscriptions into free sections; returns how many found none, audio and video.
    fn assign(&mut self, index: usize, grow: bool) -> (u32, u32) {
        let mut missing = (0, 0);
        let Some(peer) = self.peers.get_mut(index) else { return missing };
        let Some(connection) = self.connections.get_mut(peer.downlink()) else { return missing };
        for subscription in &mut peer.subscriptions {
            // A track that is being withdrawn waits for a description, not for another section.
            if !subscription.needs_section() || connection.is_withdrawing(subscription.track) {
                continue;
            }
            if connection.assign(subscription.kind, occupant(subscription), grow) {
                subscription.state = SubscriptionState::Assigned;
                continue;
            }
            match subscription.kind {
                MediaKind::Audio => missing.0 += 1,
                MediaKind::Video => missing.1 += 1,
            }
        }
        missing
    }

    fn renegotiate_dual(&mut self, index: usize) {
        self.assign(index, true);
        let Some(peer) = self.peers.get_mut(index) else { return };
        let Some(slot) = peer.subscriber else { return };
        let Some(connection) = self.connections.get_mut(slot) else { return };
        let (id, data) = (peer.id, peer.config.data);
        let restart = peer.restart && connection.path().is_some();
        if connection.is_offering() || !(restart || connection.is_stale(data)) {
            return;
        }
        peer.restart = false;
        let seat = self.defaults.clone();
        let offer = self.with(slot, |connection, sink| {
            let offer = connection.make_offer(&seat, data, restart);
            connection.flush(sink)?;
            Ok(offer)
        });
        if let Some(Some(offer)) = offer {
            self.event(ShardEvent::Offer { peer: id, sdp: offer.sdp, sections: offer.sections });
        }
    }

    fn renegotiate_single(&mut self, index: usize) {
        let missing = self.assign(index, false);
        let Some(peer) = self.peers.get_mut(index) else { return };
        let Some(connection) = self.connections.get(peer.publisher) else { return };
        if connection.path().is_none() {
            // The first offer is still to come; its answer covers everything.
            return;
        }
        let audio = missing.0.saturating_sub(peer.sections_requested.0);
        let video = missing.1.saturating_sub(peer.sections_requested.1);
        let reoffer = connection.is_stale(false) && !peer.reoffer_requested;
        if audio == 0 && video == 0 && !reoffer {
            return;
        }
        peer.sections_requested =
            (peer.sections_requested.0 + audio, peer.sections_requested.1 + video);
        peer.reoffer_requested = true;
        let peer = peer.id;
        self.event(ShardEvent::SectionsNeeded { peer, audio, video });
    }

    /// Starts subscriptions whose section the client knows, when the path is up.
    fn start_ready(&mut self, index: usize) {
        let Some(peer) = self.peers.get(index) else { return };
        let id = peer.id;
        let downlink = peer.downlink();
        let assigned = peer.subscriptions.iter().filter(|s| s.state == SubscriptionState::Assigned);
        let tracks: Vec<_> = assigned.map(|s| (s.track, s.view)).collect();
        for (track, settings) in tracks {
            let Some(connection) = self.connections.get(downlink) else { return };
            let Some(section) = connection.ready(track) else { continue };
            let Some(known) = self.media.tracks.get_mut(&track) else { continue };
            let slot = Slot { peer: index, section, track };
            let key = self.media.slots.insert(slot);
            let (Ok(key), Ok(subscriber)) = (u32::try_from(key), u32::try_from(downlink)) else {
                continue;
            };
            let slot = SlotId(key);
            known.slots.push(slot);
            if let Some(subscription) =
                self.peers.get_mut(index).and_then(|peer| peer.subscription(track))
            {
                subscription.state = SubscriptionState::Active(slot);
                subscription.is_paused = false;
            }
            let subscriber = SubscriberId(subscriber);
            // Drained together, so that nothing larger than the view is demanded of the origin.
            self.media
                .core
                .handle_input(self.now.us, CoreInput::Subscribe { subscriber, slot, track });
            self.drive_core(CoreInput::View { slot, settings });
            self.event(ShardEvent::Subscribed { peer: id, track });
        }
        self.report_missing_codecs(index);
    }

    /// Records a track's codec.
    pub(super) fn on_codec(&mut self, track: TrackKey, codec: Codec) {
        let Some(known) = self.media.tracks.get_mut(&track) else { return };
        if known.codec.replace(codec) == Some(codec) {
            return;
        }
        let subscribers = self
            .peers
            .iter_mut()
            .filter_map(|(index, peer)| peer.subscription(track).map(|_| index));
        for index in subscribers.collect::<Vec<_>>() {
            self.mark_stale(index);
        }
    }

    /// Notifies the node once of each track that a peer is to receive and cannot, because it lacks
    /// the codec.
    fn report_missing_codecs(&mut self, index: usize) {
        let Some(peer) = self.peers.get_mut(index) else { return };
        let Some(connection) = self.connections.get(peer.downlink()) else { return };
        let mut missing = Vec::new();
        for subscription in &mut peer.subscriptions {
            let track = subscription.track;
            let codec = self.media.tracks.get(&track).and_then(|known| known.codec);
            let lacks = codec.filter(|codec| connection.lacks(track, *codec));
            if lacks.is_some() && subscription.lacks != lacks {
                missing.extend(lacks.map(|codec| (track, codec)));
            }
            subscription.lacks = lacks;
        }
        let peer = peer.id;
        for (track, codec) in missing {
            self.event(ShardEvent::CodecMissing { peer, track, codec });
        }
    }

    /// Answers the client's offer.
    pub(super) fn on_offer(&mut self, id: PeerId, request: u32, offer: (&str, &[(Mid, Codec)])) {
        let Some(index) = self.peer_index(id) else {
            let (request, error) = (Some(request), Error::NoConnection);
            return self.event(ShardEvent::Refused { peer: id, request, error });
        };
        self.report_missing_codecs(index);
        let Some(peer) = self.peers.get_mut(index) else { return };
        let dual = peer.is_dual();
        let slot = peer.publisher;
        (peer.sections_requested, peer.reoffer_requested) = ((0, 0), false);
        let waiting = peer.subscriptions.iter().filter(|s| !dual && s.needs_section());
        let mut waiting: Vec<_> = waiting.map(|s| (s.kind, occupant(s))).collect();
        let seat = self.defaults.clone();
        let answered = self.with(slot, |connection, sink| {
            let answered = connection.accept_offer(&seat, offer, &mut waiting, sink.now.us);
            connection.flush(sink)?;
            Ok(answered)
        });
        let Some(answered) = answered else { return };
        match answered {
            Ok(described) => {
                self.update_assignments(index, &waiting, &described.displaced);
                let (sdp, sections) = (described.sdp, described.sections);
                self.event(ShardEvent::Answer { peer: id, request, sdp, sections });
            }
            Err(error) => {
                self.event(ShardEvent::Refused { peer: id, request: Some(request), error });
                if self.connections.get(slot).is_some_and(|connection| !connection.is_alive()) {
                    self.fail(slot, Error::Closed);
                }
            }
        }
        self.mark_stale(index);
    }

    /// Notes which subscriptions got a section in an answer and which lost theirs.
    fn update_assignments(
        &mut self,
        index: usize,
        left: &[(MediaKind, SectionTrack)],
        displaced: &[TrackKey],
    ) {
        let Some(peer) = self.peers.get_mut(index).filter(|peer| !peer.is_dual()) else { return };
        let mut ended = Vec::new();
        for subscription in &mut peer.subscriptions {
            let track = subscription.track;
            if displaced.contains(&track) {
                if let SubscriptionState::Active(slot) = subscription.state {
                    ended.push((track, slot));
                }
                subscription.state = SubscriptionState::Waiting;
            } else if subscription.needs_section()
                && !left.iter().any(|(_, occupant)| occupant.track == track)
            {
                subscription.state = SubscriptionState::Assigned;
            }
        }
        for (track, slot) in ended {
            self.media.slots.try_remove(slot.0 as usize);
            if let Some(known) = self.media.tracks.get_mut(&track) {
                known.slots.retain(|other| *other != slot);
            }
            self.drive_core(CoreInput::Unsubscribe { slot });
        }
    }

    /// Takes the client's answer to the shard's offer.
    pub(super) fn on_answer(&mut self, id: PeerId, sdp: &str) {
        let Some(index) = self.peer_index(id) else { return };
        let slot = self.peers.get(index).and_then(|peer| peer.subscriber);
        let Some(slot) = slot else {
            let error = Error::NoConnection;
            return self.event(ShardEvent::Refused { peer: id, request: None, error });
        };
        let now = self.now.us;
        let taken =
            self.with(slot, |connection, sink| Ok(connection.accept_answer(sdp, now, sink)));
        match taken {
            Some(Ok(early)) => {
                for mut held in early {
                    let local_ip = Some(held.local.ip());
                    self.on_datagram(held.tcp, held.source, local_ip, &mut held.bytes);
                }
            }
            Some(Err(error)) => self.event(ShardEvent::Refused { peer: id, request: None, error }),
            None => {}
        }
        self.mark_stale(index);
    }
}

fn occupant(subscription: &Subscription) -> SectionTrack {
    SectionTrack {
        track: subscription.track,
        msid: subscription.msid.clone(),
        stereo: subscription.stereo,
        is_encrypted: subscription.is_encrypted,
    }
}
