//! Receive path: from the socket, from TCP, from other shards. Hot path.

use std::{
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use mio::Poll;
use proto::time::Instant;
use sfu_core::{
    BURST_MAX, LinkDemand,
    input::{CoreInput, LinkId},
};

use super::{
    BATCHES_MAX, Inbox, TCP_FIRST, UDP,
    state::{Origin, Shard},
};
use crate::{link::ShardMessage, metrics::DropReason, stun, udp::READ_EVERY, ufrag};

/// Messages taken from one link in one turn.
const LINK_MESSAGES_MAX: usize = 256;

/// Tracks of this shard that other shards may want before they are published, at most.
const WANTS_MAX: usize = 65_536;

impl Shard {
    /// Reads the socket if it has something; `true` when more waits.
    pub(super) fn on_udp(&mut self, ready: &mio::Events) -> bool {
        let is_reported = ready.iter().any(|event| event.token() == UDP);
        if is_reported {
            self.udp.on_readable();
        }
        self.work.udp_ready |= is_reported || self.udp.is_silent();
        if !self.work.udp_ready {
            return false;
        }
        let mut batch = std::mem::take(&mut self.work.batch);
        let mut more = false;
        for _ in 0..BATCHES_MAX {
            more = self.udp.receive(&mut batch);
            self.tick();
            batch.each(|datagram, bytes| {
                self.counters.received.add(1, bytes.len() as u64);
                self.work.moderation.on_datagram(self.now.us, &datagram, bytes);
                if sfu_relay::is_relay(bytes) && self.relay.is_active() {
                    self.on_relay_datagram(datagram.source, bytes);
                } else {
                    self.on_datagram(false, datagram.source, datagram.local_ip, bytes);
                }
            });
            self.pump();
            self.serve_relay();
            if !more {
                break;
            }
        }
        self.work.batch = batch;
        self.work.udp_ready = more;
        more
    }

    /// Decides whether datagrams wake the thread; `true` when the socket is to be read at once,
    /// because the turn took much of the time between two reads, or a sender's socket waits to be
    /// closed.
    pub(super) fn moderate(&mut self, poll: &Poll, began_at: Instant) -> bool {
        let is_closing = self.work.moderation.handle_timeout(self.now.us)
            && self.udp.connect(&self.work.moderation.senders(), poll.registry(), UDP);
        self.work.udp_ready |= is_closing;

        let is_moderated = self.work.moderation.read_every(self.now.us).is_some();
        // If it fails, the socket is still read as before, and the next turn tries again.
        let _ = self.udp.watch(poll.registry(), (!is_moderated).then_some(UDP));
        is_closing
            || self.read_every().is_some_and(|every| self.now.us.since(began_at) >= every / 2)
    }

    /// The interval at which the shared socket must be read, if it does not wake the thread.
    pub(super) fn read_every(&self) -> Option<Duration> {
        let wanted = self.work.moderation.read_every(self.now.us);
        self.udp.is_moderated().then(|| wanted.unwrap_or(READ_EVERY))
    }

    /// Finds a datagram's connection and hands it over.
    pub(super) fn on_datagram(
        &mut self,
        tcp: bool,
        source: SocketAddr,
        local_ip: Option<IpAddr>,
        bytes: &mut [u8],
    ) {
        let Some(local) = self.defaults.local(tcp, source, local_ip) else {
            return self.counters.drop_one(DropReason::UnknownSource);
        };
        let slot = if stun::is_stun(bytes) {
            self.stun_owner(tcp, (source, local), bytes)
        } else {
            let owner = self.demux.on_datagram((tcp, source), self.now.us);
            if owner.is_none() {
                self.counters.drop_one(DropReason::UnknownSource);
            }
            owner
        };
        let Some(slot) = slot else { return };
        self.with(slot, |connection, sink| connection.receive(tcp, (source, local), bytes, sink));
        if self.work.incoming.packets.len() >= BURST_MAX {
            self.pump();
        }
    }

    /// The connection that a STUN message is for, if it is to be read now.
    #[inline(never)]
    fn stun_owner(
        &mut self,
        tcp: bool,
        (source, local): (SocketAddr, SocketAddr),
        bytes: &[u8],
    ) -> Option<usize> {
        let Some(text) = stun::local_ufrag(bytes) else {
            // A response or indication: only from addresses that sent authenticated requests.
            return self.demux.on_datagram((tcp, source), self.now.us);
        };
        let named = ufrag::parse(text).filter(|ufrag| ufrag.shard == self.defaults.shard);
        let slot = named.and_then(|ufrag| usize::try_from(ufrag.slot).ok());
        let connection = slot.and_then(|slot| self.connections.get_mut(slot));
        let (Some(slot), Some(connection)) = (slot, connection.filter(|c| c.owns(text))) else {
            self.counters.drop_one(DropReason::UnknownUfrag);
            return None;
        };
        if connection.hold(tcp, (source, local), bytes, &self.counters) {
            return None;
        }
        let known = self.demux.owner((tcp, source)) == Some(slot);
        if !known && !connection.accepts(tcp, (source, local), bytes, self.now) {
            self.counters.drop_one(DropReason::UnknownUfrag);
            return None;
        }
        if !self.demux.learn((tcp, source), slot, self.now.us) {
            self.counters.drop_one(DropReason::MapFull);
            return None;
        }
        Some(slot)
    }

    /// Reads TCP connections that are ready, and takes new ones over; `true` when more waits.
    pub(super) fn on_tcp(&mut self, poll: &Poll, inbox: &Inbox, ready: &mio::Events) -> bool {
        let mut tokens = std::mem::take(&mut self.work.tcp_unread);
        tokens.extend(ready.iter().map(|event| event.token().0).filter(|t| *t >= TCP_FIRST));
        while let Ok(handed) = inbox.handed.try_recv() {
            tokens.extend(self.tcp.take(handed, poll.registry(), &self.counters));
        }
        for token in tokens {
            let mut frames = Vec::new();
            let keep = |remote, bytes| frames.push((remote, bytes));
            if self.tcp.receive(token, &self.counters, keep) {
                self.work.tcp_unread.push(token);
            }
            for (remote, mut bytes) in frames {
                self.on_datagram(true, remote, None, &mut bytes);
            }
        }
        self.pump();
        !self.work.tcp_unread.is_empty()
    }

    /// Reads what other shards sent; `true` when more waits.
    pub(super) fn on_links(&mut self) -> bool {
        let mut more = false;
        for index in 0..self.links.len() {
            let mut left = LINK_MESSAGES_MAX;
            while let Some(link) = self.links.get_mut(index).filter(|_| left > 0) {
                let from = link.shard;
                let Some(message) = link.receive() else { break };
                self.on_message(index, from, message);
                left -= 1;
            }
            more |= left == 0;
        }
        more
    }

    fn on_message(&mut self, index: usize, from: proto::id::ShardId, message: ShardMessage) {
        match message {
            ShardMessage::Packets(mut burst) => {
                if self.now.us < self.media.unsettled_until {
                    burst
                        .packets
                        .retain(|packet| self.origin(packet.track) == Some(Origin::Shard(from)));
                }
                for packet in burst.packets {
                    self.work.incoming.packets.push(packet);
                    if self.work.incoming.packets.len() >= BURST_MAX {
                        self.pump();
                    }
                }
                self.pump();
            }
            ShardMessage::Want { track, demand } => self.on_want(index, from, track, demand),
            ShardMessage::Keyframe { track, quality } => {
                self.drive_core(CoreInput::LinkKeyframeRequest { track, quality });
            }
            // From a former home.
            ShardMessage::Muted { track, .. }
            | ShardMessage::Available { track, .. }
            | ShardMessage::Restart { track }
            | ShardMessage::Gone { track }
                if self.origin(track) != Some(Origin::Shard(from)) => {}
            ShardMessage::Muted { track, muted } => self.mute(track, muted),
            ShardMessage::Available { track, available } => {
                self.drive_core(CoreInput::Available { track, available });
            }
            ShardMessage::Restart { track } => self.restart_track(track),
            ShardMessage::Gone { track } => self.end_track(track),
            ShardMessage::Data { track, packet } => self.on_data_of_shard(track, &packet),
        }
    }

    fn on_want(
        &mut self,
        index: usize,
        from: proto::id::ShardId,
        track: proto::id::TrackKey,
        demand: Option<LinkDemand>,
    ) {
        if !self.media.wants.contains_key(&track) && self.media.wants.len() >= WANTS_MAX {
            return self.counters.drop_one(DropReason::MapFull);
        }
        let wants = self.media.wants.entry(track).or_default();
        let fresh = !wants.iter().any(|(shard, _)| *shard == from);
        wants.retain(|(shard, _)| *shard != from);
        wants.extend(demand.map(|demand| (from, demand)));
        if wants.is_empty() {
            self.media.wants.remove(&track);
        }
        let Some(known) = self.media.tracks.get(&track).filter(|t| t.origin.is_home()) else {
            return;
        };
        let (muted, available) = (known.spec.muted, known.available);
        if fresh && demand.is_some() {
            self.send_to_shard(index, ShardMessage::Muted { track, muted });
            if let Some(available) = available {
                self.send_to_shard(index, ShardMessage::Available { track, available });
            }
        }
        self.link_shard(from, track, demand);
        self.process_outputs();
    }

    /// Sends a message to another shard.
    pub(super) fn send_to_shard(&mut self, index: usize, message: ShardMessage) {
        let sent = self.links.get_mut(index).map(|link| link.send(message));
        if !matches!(sent, Some(Ok(()))) {
            self.counters.drop_one(DropReason::LinkFull);
        }
    }

    /// Index of the link to a shard.
    pub(super) fn link_to(&self, shard: proto::id::ShardId) -> Option<usize> {
        self.links.iter().position(|link| link.shard == shard)
    }
}

/// The core's name for a link.
pub(super) fn link_id(index: usize) -> LinkId {
    LinkId(u32::try_from(index).unwrap_or(u32::MAX))
}
