//! Handlers of the node's commands.

use proto::{
    id::{PeerId, TrackKey},
    media::{Delivery, MediaKind, Mid, PlayoutDelay, Quality, ViewSettings},
    unit::Bitrate,
};
use sfu_core::input::{CoreInput, SubscriberId};

use super::state::{Origin, Shard};
use crate::{
    api::{Pc, PeerConfig, PeerMode, ShardCommand, ShardEvent, TrackNames, TrackSpec},
    error::Error,
    metrics::DropReason,
    peer::{
        Binding, Connection, PUBLICATIONS_MAX, Payload, Peer, QualityMeter, Subscription,
        SubscriptionState,
    },
};

/// Peers of one shard at most; memory, not processor time, is what they cost when idle.
const PEERS_MAX: usize = 20_000;

/// Cameras that are asked for a key frame while a viewer connects. It could not be sent more at
/// once, and in a large room it may never show the others.
const PREFETCHED_MAX: usize = 4;

impl Shard {
    /// Executes a command of the node.
    pub(super) fn on_command(&mut self, command: ShardCommand) {
        match command {
            ShardCommand::Open { peer, config } => self.open_peer(peer, config),
            ShardCommand::Close { peer } => self.close_peer(peer),
            ShardCommand::Offer { peer, request, sdp, codecs } => {
                self.on_offer(peer, request, (&sdp, &codecs));
            }
            ShardCommand::Answer { peer, sdp } => self.on_answer(peer, &sdp),
            ShardCommand::Candidate { peer, pc, candidate } => {
                self.on_candidate(peer, pc, &candidate);
            }
            ShardCommand::Restart { peer } => self.restart(peer),
            ShardCommand::Restore { peer, sections, channels, ssrcs } => {
                if let Some(connection) = self.publisher_connection(peer) {
                    connection.restore(sections, &channels, &ssrcs);
                }
            }
            ShardCommand::Abandon { peer } => self.abandon(peer),
            ShardCommand::Publish { peer, mid, track, spec } => {
                self.publish(peer, mid, track, spec);
            }
            ShardCommand::Unpublish { track } => self.end_track(track),
            ShardCommand::Mute { track, muted } => self.mute(track, muted),
            ShardCommand::Subscribe { peer, track, home, spec, msid, codec } => {
                self.subscribe(peer, track, home, (spec, msid));
                if let Some(codec) = codec {
                    self.on_codec(track, codec);
                }
            }
            ShardCommand::Unsubscribe { peer, track } => self.unsubscribe(peer, track),
            ShardCommand::Codec { track, codec } => self.on_codec(track, codec),
            ShardCommand::Encodings { track, encodings } => self.set_encodings(track, encodings),
            ShardCommand::View { peer, track, settings } => self.view(peer, track, settings),
            ShardCommand::NeverPauseVideo { peer } => self.never_pause_video(peer),
            ShardCommand::PlayoutDelay { peer, delay } => self.bound_playout_delay(peer, delay),
            ShardCommand::Send { peers, delivery, payload, is_broadcast } => {
                for peer in peers {
                    self.send_data(peer, delivery, &payload, is_broadcast);
                }
            }
            ShardCommand::RouteDataTrack { track, route } => self.data_routes.set(track, route),
            ShardCommand::NegotiateChannels { peer, channels } => {
                self.negotiate_channels(peer, &channels);
            }
            ShardCommand::KeepPacketTrailers { peer } => self.keep_packet_trailers(peer),
            ShardCommand::AvoidUsedSections { peer } => self.avoid_used_sections(peer),
            ShardCommand::Tap { tap, out } => self.open_tap(tap, out),
            ShardCommand::TapTrack { tap, track, quality_max } => {
                self.tap_track(tap, track, quality_max);
            }
            ShardCommand::TapKeyframe { track, quality } => {
                self.drive_core(CoreInput::LinkKeyframeRequest { track, quality });
            }
            ShardCommand::Untap { tap } => self.untap(tap),
            ShardCommand::InjectTrack { track, spec } => {
                self.begin_track(track, spec, Origin::Injected);
            }
            ShardCommand::InjectPackets { track, packets } => self.inject_packets(track, packets),
            ShardCommand::Relay { node, command } => self.on_relay_command(node, command),
            ShardCommand::RelayTrack { track, node, spec } => {
                self.begin_track(track, spec, Origin::Node(node));
            }
            ShardCommand::MoveTrack { track, home } => self.move_track(track, home),
            ShardCommand::LimitBandwidth { peer, limit } => self.limit_bandwidth(peer, limit),
            // The loop ends on it before it comes here.
            ShardCommand::Stop => {}
        }
        self.on_connection_events();
    }

    fn restart(&mut self, peer: PeerId) {
        let Some(index) = self.peer_index(peer) else { return };
        if let Some(peer) = self.peers.get_mut(index) {
            peer.restart = true;
        }
        self.mark_stale(index);
    }

    fn publisher_connection(&mut self, peer: PeerId) -> Option<&mut Connection> {
        let slot = self.peers.get(self.peer_index(peer)?)?.publisher;
        self.connections.get_mut(slot)
    }

    fn negotiate_channels(&mut self, peer: PeerId, channels: &[(String, u16)]) {
        if let Some(connection) = self.publisher_connection(peer) {
            connection.create_negotiated_channels(channels);
        }
    }

    fn downlink_connection(&mut self, peer: PeerId) -> Option<&mut Connection> {
        let slot = self.peers.get(self.peer_index(peer)?)?.downlink();
        self.connections.get_mut(slot)
    }

    fn keep_packet_trailers(&mut self, peer: PeerId) {
        if let Some(connection) = self.downlink_connection(peer) {
            connection.keep_packet_trailers();
        }
    }

    fn avoid_used_sections(&mut self, peer: PeerId) {
        if let Some(connection) = self.downlink_connection(peer) {
            connection.avoid_used_sections();
        }
    }

    fn close_peer(&mut self, peer: PeerId) {
        if let Some(index) = self.peer_index(peer) {
            self.close(index);
        }
    }

    fn abandon(&mut self, peer: PeerId) {
        let Some(connection) = self.publisher_connection(peer) else { return };
        connection.abandon();
        let index = connection.owner;
        self.close(index);
    }

    fn open_peer(&mut self, id: PeerId, config: PeerConfig) {
        self.close_peer(id);
        if self.peers.len() >= PEERS_MAX {
            let error = Error::Full { what: "peers", max: PEERS_MAX };
            return self.event(ShardEvent::Failed { peer: id, error });
        }
        let index = self.peers.vacant_key();
        let publisher = self.open_connection(index, Pc::Publisher, &config);
        let dual = config.mode == PeerMode::Dual;
        let subscriber = dual.then(|| self.open_connection(index, Pc::Subscriber, &config));
        self.peers.insert(Peer {
            id,
            config,
            publisher,
            subscriber,
            subscriptions: Vec::new(),
            sections_requested: (0, 0),
            reoffer_requested: false,
            stale: false,
            restart: false,
            meter: QualityMeter::new(self.now.us),
            sampler: None,
            estimate: None,
            starts_until: None,
            started: false,
            limit: None,
        });
        self.by_id.insert(id, index);
        self.counters.peers.set(self.peers.len() as u64);
        if let Ok(subscriber) = u32::try_from(subscriber.unwrap_or(publisher)).map(SubscriberId) {
            self.drive_core(CoreInput::AddSubscriber { subscriber });
        }
        self.mark_stale(index);
    }

    fn open_connection(&mut self, owner: usize, pc: Pc, config: &PeerConfig) -> usize {
        let entry = self.connections.vacant_entry();
        let slot = entry.key();
        let connection = Connection::new(&self.defaults, slot, owner, pc, config, self.now);
        self.timers.set(slot, connection.deadline(self.clock));
        entry.insert(connection);
        slot
    }

    /// Ends a peer, what it published and what it received.
    pub(super) fn close(&mut self, index: usize) {
        let Some(peer) = self.peers.try_remove(index) else { return };
        self.by_id.remove(&peer.id);
        self.work.stale.retain(|stale| *stale != index);
        self.counters.peers.set(self.peers.len() as u64);
        for subscription in &peer.subscriptions {
            self.drop_slot(subscription.track, subscription.state);
        }
        if let Ok(subscriber) = u32::try_from(peer.downlink()).map(SubscriberId) {
            self.drive_core(CoreInput::RemoveSubscriber { subscriber });
        }
        for slot in peer.connections() {
            let published = self.connections.get(slot).map(Connection::published);
            for track in published.unwrap_or_default() {
                self.end_track(track);
            }
            self.with(slot, |connection, sink| connection.close(sink));
            if let Some(mut connection) = self.connections.try_remove(slot) {
                self.counters.note(&connection.take_health(self.now.us));
            }
            self.demux.forget(slot);
            self.timers.remove(slot);
        }
    }

    fn publish(&mut self, peer: PeerId, mid: Mid, track: TrackKey, spec: TrackSpec) {
        let Some(slot) = self.peer_index(peer).and_then(|i| self.peers.get(i)).map(|p| p.publisher)
        else {
            return;
        };
        let origin = Origin::Connection(slot);
        let changes_section = self.origin(track) == Some(origin);
        if changes_section {
            // What has come by the former section must not be taken for the new stream's start.
            self.work.incoming.release_all(self.now.us);
            self.pump();
            self.detach(track, origin);
        }

        let Some(connection) = self.connections.get_mut(slot) else { return };
        if connection.bindings() >= PUBLICATIONS_MAX {
            return self.counters.drop_one(DropReason::MapFull);
        }
        let mut announced: Vec<Quality> = spec.encodings.iter().map(|e| e.quality).collect();
        announced.sort_unstable();
        announced.dedup();
        let TrackSpec { disable_dtx, disable_red, stereo, .. } = spec;
        connection.bind(Binding { mid, track, announced, disable_dtx, disable_red, stereo });
        self.begin_track(track, spec, origin);
        if changes_section {
            self.restart_track(track);
            self.link_taps(track, true);
        }
    }

    fn subscribe(
        &mut self,
        peer: PeerId,
        track: TrackKey,
        home: proto::id::ShardId,
        (spec, msid): (TrackSpec, TrackNames),
    ) {
        let Some(index) = self.peer_index(peer) else { return };
        let Some(peer) = self.peers.get_mut(index) else { return };
        if peer.subscription(track).is_some() {
            return;
        }
        // The control loop keeps to this limit, and tells the client.
        if peer.subscriptions.len() >= proto::media::SUBSCRIPTIONS_MAX {
            return self.counters.drop_one(DropReason::MapFull);
        }
        if home == self.defaults.shard && !self.media.tracks.contains_key(&track) {
            tracing::debug!(%track, "a subscription to a track that is not published");
            return;
        }
        peer.subscriptions.push(Subscription {
            track,
            kind: spec.kind,
            stereo: spec.stereo,
            is_encrypted: spec.is_encrypted,
            msid,
            view: ViewSettings::default(),
            state: SubscriptionState::Waiting,
            lacks: None,
            is_paused: false,
        });
        let videos = peer.subscriptions.iter().filter(|s| s.kind == MediaKind::Video).count();
        let is_prefetched = peer.starts_until.is_none() && videos <= PREFETCHED_MAX;
        if !self.media.tracks.contains_key(&track) {
            self.begin_track(track, spec, Origin::Shard(home));
        }
        if let Some(known) = self.media.tracks.get_mut(&track) {
            known.subscriptions += 1;
        }
        if is_prefetched {
            self.drive_core(CoreInput::ExpectViewer { track });
        }
        self.mark_stale(index);
    }

    fn unsubscribe(&mut self, peer: PeerId, track: TrackKey) {
        let Some(index) = self.peer_index(peer) else { return };
        let Some(place) = self.forget_subscription(index, track) else { return };
        self.drop_slot(track, place);
    }

    /// Removes a subscription from its peer; returns its state.
    pub(super) fn forget_subscription(
        &mut self,
        index: usize,
        track: TrackKey,
    ) -> Option<SubscriptionState> {
        let peer = self.peers.get_mut(index)?;
        let at = peer.subscriptions.iter().position(|s| s.track == track)?;
        let subscription = peer.subscriptions.remove(at);
        let downlink = peer.downlink();
        if let Some(connection) = self.connections.get_mut(downlink) {
            connection.release(track);
        }
        self.mark_stale(index);
        Some(subscription.state)
    }

    /// Ends a subscription's slot; a track of another shard ends here with its last subscription.
    fn drop_slot(&mut self, track: TrackKey, place: SubscriptionState) {
        if let SubscriptionState::Active(slot) = place {
            self.drive_core(CoreInput::Unsubscribe { slot });
            self.media.slots.try_remove(slot.0 as usize);
        }
        let Some(known) = self.media.tracks.get_mut(&track) else { return };
        if let SubscriptionState::Active(slot) = place {
            known.slots.retain(|other| *other != slot);
        }
        known.subscriptions = known.subscriptions.saturating_sub(1);
        if known.subscriptions == 0 && !known.origin.is_home() {
            self.end_track(track);
        }
    }

    fn view(&mut self, peer: PeerId, track: TrackKey, settings: ViewSettings) {
        let peer = self.peer_index(peer).and_then(|index| self.peers.get_mut(index));
        let Some(subscription) = peer.and_then(|peer| peer.subscription(track)) else { return };
        subscription.view = settings;
        if let SubscriptionState::Active(slot) = subscription.state {
            self.drive_core(CoreInput::View { slot, settings });
        }
    }

    fn limit_bandwidth(&mut self, peer: PeerId, limit: Option<Bitrate>) {
        let Some(index) = self.peer_index(peer) else { return };
        if let Some(peer) = self.peers.get_mut(index) {
            peer.limit = limit;
        }
        self.report_estimate(index);
    }

    fn never_pause_video(&mut self, peer: PeerId) {
        let peer = self.peer_index(peer).and_then(|index| self.peers.get(index));
        if let Some(Ok(subscriber)) = peer.map(|peer| u32::try_from(peer.downlink())) {
            self.drive_core(CoreInput::NeverPauseVideo { subscriber: SubscriberId(subscriber) });
        }
    }

    fn bound_playout_delay(&mut self, peer: PeerId, delay: Option<PlayoutDelay>) {
        let peer = self.peer_index(peer).and_then(|index| self.peers.get(index));
        if let Some(connection) = peer.and_then(|peer| self.connections.get_mut(peer.downlink())) {
            connection.bound_playout_delay(delay);
        }
    }

    fn send_data(&mut self, to: PeerId, delivery: Delivery, payload: &Payload, is_broadcast: bool) {
        let peer = self.peer_index(to).and_then(|index| self.peers.get(index));
        let Some(slot) = peer.map(Peer::downlink) else { return };
        self.with(slot, |connection, sink| match delivery {
            Delivery::Reliable => connection.send(payload, is_broadcast, sink),
            Delivery::Lossy => connection.send_lossy(payload, sink),
        });
    }

    fn on_candidate(&mut self, id: PeerId, pc: Pc, candidate: &str) {
        if candidate.is_empty() {
            return;
        }
        let peer = self.peer_index(id).and_then(|index| self.peers.get(index));
        let slot = match pc {
            Pc::Publisher => peer.map(|peer| peer.publisher),
            Pc::Subscriber => peer.and_then(|peer| peer.subscriber),
        };
        let Some(slot) = slot else {
            let error = Error::NoConnection;
            return self.event(ShardEvent::Refused { peer: id, request: None, error });
        };
        if !candidate.starts_with("candidate:") {
            let error = Error::Candidate;
            return self.event(ShardEvent::Refused { peer: id, request: None, error });
        }
        self.with(slot, |connection, sink| {
            // An address this side cannot use (a local name, another component) is no fault: the
            // client's own checks show its address.
            if connection.add_candidate(candidate, sink).is_err() {
                tracing::trace!("ignored an unusable ICE candidate");
            }
            Ok(())
        });
    }

    /// Ends every peer.
    pub(super) fn close_all(&mut self) {
        let peers: Vec<usize> = self.peers.iter().map(|(index, _)| index).collect();
        peers.into_iter().for_each(|index| self.close(index));
        self.finish();
    }
}
