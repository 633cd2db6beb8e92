//! Forwarding of data track packets along the routes that the node gave. Hot path: a packet stays
//! in the buffer that it was received in, and only SCTP and the relay's cipher copy it.
//!
//! A packet goes from its publisher's shard to other nodes, from where it enters a node to other
//! shards, and from there only to peers. So routes that are out of step cannot make a loop.

use std::collections::HashMap;

use bytes::Bytes;
use proto::id::{DataTrackId, PeerId};

use super::state::Shard;
use crate::{
    data_track::{self, DataRoute, DataSource, DataTrackHeader},
    link::ShardMessage,
    metrics::DropReason,
    peer::Peer,
};

/// The data tracks that a shard has to do with. The limits of rooms bound them.
#[derive(Debug, Default)]
pub(super) struct DataRoutes {
    routes: HashMap<DataTrackId, Box<DataRoute>>,
    /// Tracks of this shard's peers, by the handle in their packets.
    published: HashMap<(PeerId, u16), DataTrackId>,
}

impl DataRoutes {
    pub(super) fn set(&mut self, track: DataTrackId, route: Option<Box<DataRoute>>) {
        let former = self.routes.remove(&track).and_then(|route| route.source);
        // The handle may belong to a newer track already.
        if let Some(DataSource { peer, handle, .. }) = former
            && self.published.get(&(peer, handle)) == Some(&track)
        {
            self.published.remove(&(peer, handle));
        }

        let Some(route) = route else { return };
        if let Some(DataSource { peer, handle, .. }) = route.source {
            self.published.insert((peer, handle), track);
        }
        self.routes.insert(track, route);
    }

    /// The track that a peer's packet belongs to, and its handle for subscribers.
    fn track_of(&self, peer: PeerId, packet: &[u8]) -> Option<(DataTrackId, u16)> {
        let track = self.published.get(&(peer, DataTrackHeader::read(packet)?.handle))?;
        Some((*track, self.routes.get(track)?.source?.subscriber_handle))
    }
}

impl Shard {
    /// Takes a message of a peer's data track channel.
    pub(super) fn on_data_of_peer(&mut self, peer: PeerId, mut packet: Vec<u8>) {
        let Some((track, handle)) = self.data_routes.track_of(peer, &packet) else {
            return self.counters.drop_one(DropReason::DataTrackInvalid);
        };
        data_track::set_handle(&mut packet, handle);
        let packet = Bytes::from(packet);

        for node in self.data_routes.routes.get(&track).iter().flat_map(|route| &route.nodes) {
            if self.relay.send_data(self.now.us, *node, track, packet.clone()).is_none() {
                self.counters.drop_one(DropReason::DataTrackUndelivered);
            }
        }
        self.on_data_entered(track, &packet);
    }

    /// Takes a packet that enters the node at this shard, from a peer or another node.
    pub(super) fn on_data_entered(&mut self, track: DataTrackId, packet: &Bytes) {
        for shard in self.data_routes.routes.get(&track).iter().flat_map(|route| &route.shards) {
            let ring = self.links.iter_mut().find(|ring| ring.shard == *shard);
            let message = ShardMessage::Data { track, packet: packet.clone() };
            if ring.is_none_or(|ring| ring.send_if_spare(message).is_err()) {
                self.counters.drop_one(DropReason::DataTrackUndelivered);
            }
        }
        self.on_data_of_shard(track, packet);
    }

    /// Sends a packet to the subscribers on this shard.
    pub(super) fn on_data_of_shard(&mut self, track: DataTrackId, packet: &[u8]) {
        let (Some(header), Some(route)) =
            (DataTrackHeader::read(packet), self.data_routes.routes.get_mut(&track))
        else {
            return self.counters.drop_one(DropReason::DataTrackInvalid);
        };

        // Sending needs the whole shard, and changes no route.
        let subscribers = std::mem::take(&mut route.subscribers);
        for subscriber in &subscribers {
            let peer = self.peer_index(*subscriber).and_then(|index| self.peers.get(index));
            if let Some(slot) = peer.map(Peer::downlink) {
                self.with(slot, |connection, sink| {
                    connection.send_data_track(header, packet, sink)
                });
            }
        }
        if let Some(route) = self.data_routes.routes.get_mut(&track) {
            route.subscribers = subscribers;
        }
    }
}
