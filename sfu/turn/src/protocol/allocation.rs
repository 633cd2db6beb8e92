//! An allocation's permissions and channels (RFC 8656 sections 9 and 12).

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use proto::time::LogTime;

use super::{framing::CHANNELS, peers::Peers, quota::Permit, refusal::Refusal, stun::Transaction};

const PERMISSION_LIFETIME: Duration = Duration::from_secs(300);
const CHANNEL_LIFETIME: Duration = Duration::from_secs(600);
/// Permissions of one allocation. A peer connection needs one per address of its node.
const PERMISSIONS_MAX: usize = 32;
/// Channels of one allocation.
const CHANNELS_MAX: usize = 32;

#[derive(Debug)]
pub(super) struct Allocation {
    pub(super) permit: Permit,
    pub(super) relayed: SocketAddr,
    /// Of the Allocate request, to recognise its retransmission.
    pub(super) transaction: Transaction,
    pub(super) expiry: LogTime,
    /// With their expiry, oldest first.
    permissions: Vec<(IpAddr, LogTime)>,
    channels: BTreeMap<u16, (SocketAddr, LogTime)>,
}

impl Allocation {
    pub(super) fn new(
        permit: Permit,
        relayed: SocketAddr,
        transaction: Transaction,
        expiry: LogTime,
    ) -> Self {
        let (permissions, channels) = (Vec::new(), BTreeMap::new());
        Self { permit, relayed, transaction, expiry, permissions, channels }
    }

    pub(super) fn expire(&mut self, now: LogTime) {
        self.permissions.retain(|(_, expiry)| now < *expiry);
        self.channels.retain(|_, (_, expiry)| now < *expiry);
    }

    /// Installs or refreshes all of the permissions, or none. They ignore ports, which
    /// [`Self::target`] checks for each packet.
    pub(super) fn add_permissions(
        &mut self,
        wanted: &[SocketAddr],
        peers: &Peers,
        now: LogTime,
    ) -> Result<(), Refusal> {
        let mut permissions = self.permissions.clone();
        for peer in wanted {
            if peer.is_ipv4() != self.relayed.is_ipv4() {
                return Err(Refusal::PeerFamily);
            }
            peers.at(peer.ip()).next().ok_or(Refusal::Peer)?;
            match permissions.iter_mut().find(|(ip, _)| *ip == peer.ip()) {
                Some((_, expiry)) => *expiry = now + PERMISSION_LIFETIME,
                None => permissions.push((peer.ip(), now + PERMISSION_LIFETIME)),
            }
        }
        if permissions.len() > PERMISSIONS_MAX {
            return Err(Refusal::Capacity);
        }
        self.permissions = permissions;
        Ok(())
    }

    /// Binds or refreshes a channel and its permission.
    pub(super) fn bind(
        &mut self,
        channel: u16,
        peer: SocketAddr,
        peers: &Peers,
        now: LogTime,
    ) -> Result<(), Refusal> {
        peers.target(peer)?;
        match (self.peer_of(channel), self.channel_of(peer)) {
            (Some(bound), _) if bound == peer => {}
            (None, None) if self.channels.len() >= CHANNELS_MAX => return Err(Refusal::Capacity),
            (None, None) if CHANNELS.contains(&channel) => {}
            _ => return Err(Refusal::Channel),
        }
        self.add_permissions(&[peer], peers, now)?;
        self.channels.insert(channel, (peer, now + CHANNEL_LIFETIME));
        Ok(())
    }

    pub(super) fn peer_of(&self, channel: u16) -> Option<SocketAddr> {
        self.channels.get(&channel).map(|(peer, _)| *peer)
    }

    pub(super) fn channel_of(&self, peer: SocketAddr) -> Option<u16> {
        self.channels.iter().find_map(|(channel, (bound, _))| (*bound == peer).then_some(*channel))
    }

    /// Where a packet for `peer` is sent.
    pub(super) fn target(&self, peer: SocketAddr, peers: &Peers) -> Result<SocketAddr, Refusal> {
        let target = peers.target(peer)?;
        let is_permitted = self.permissions.iter().any(|(ip, _)| *ip == peer.ip());
        is_permitted.then_some(target).ok_or(Refusal::Permission)
    }

    /// The address by which the client knows `source`. If several lead there, the oldest permission
    /// wins, so that ICE finds one stable pair.
    pub(super) fn peer(&self, source: SocketAddr, peers: &Peers) -> Result<SocketAddr, Refusal> {
        let mut routes = self.permissions.iter().flat_map(|(ip, _)| peers.at(*ip));
        let route = routes.find(|(_, target)| **target == source);
        route.map(|(announced, _)| *announced).ok_or(Refusal::Permission)
    }
}
