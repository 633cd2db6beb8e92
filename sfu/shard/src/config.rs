//! Configuration of a shard.

use std::{net::SocketAddr, time::Duration};

use proto::{id::ShardId, unit::Bitrate};

/// Limits for inactive and slow clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// A track that should be sending is reported as timed out after this long.
    pub track_timeout: Duration,
    /// A peer is dropped after this long without any packet.
    pub peer_timeout: Duration,
    /// Droppable data messages do not wait for a client that receives below this rate for several
    /// seconds.
    pub data_rate_min: Bitrate,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            track_timeout: Duration::from_secs(15),
            peer_timeout: Duration::from_secs(90),
            data_rate_min: Bitrate::from_kbps(32),
        }
    }
}

/// Where a shard listens.
#[derive(Clone, Debug)]
pub struct ShardConfig {
    /// This shard.
    pub shard: ShardId,
    /// How many shards the node runs.
    pub shards: u8,
    /// The UDP address to bind; its port is this shard's own.
    pub udp: SocketAddr,
    /// Addresses put into candidates, each with this shard's UDP port (the bound address when
    /// empty).
    pub announce: Vec<SocketAddr>,
    /// Addresses of the shared ICE-TCP listener put into candidates; empty: no TCP.
    pub announce_tcp: Vec<SocketAddr>,
    /// Rate that a peer's bandwidth estimation starts from; `None`: no estimation (benchmarks).
    pub bwe_start: Option<Bitrate>,
    /// Limits for inactive and slow clients.
    pub timeouts: Timeouts,
}
