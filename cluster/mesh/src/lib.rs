//! Links between nodes: QUIC with mutual TLS, and the messages, streams and RPCs that cross it.
//!
//! A capability that talks to other nodes takes a number in [`Channel`] and uses a [`Mesh`]. Its
//! tests connect nodes with [`Mesh::in_memory`].
//!
//! Codemap: `handle` the public API; `registry` channel numbers; `channel` lossy messages;
//! `node_stream` lossless streams; `rpc` and `wire` the cluster's services and their framing;
//! `transport` the interface of `quic` and `memory`; `pki` certificates; `join` connections of
//! nodes that have none yet; `conflict` clones and nodes of other clusters.

mod channel;
mod clock;
mod conflict;
mod handle;
mod memory;
mod node_stream;
pub mod pki;
mod quic;
mod registry;
mod rpc;
mod transport;
mod wire;

pub use self::{
    channel::{ChannelError, MESSAGE_BYTES_MAX},
    conflict::LinkConflict,
    handle::Mesh,
    memory::{MemoryNetwork, MemoryTransport},
    node_stream::NodeStream,
    quic::{PinnedKeys, QuicError, QuicTransport, check_identity, join, listen_for_members},
    registry::Channel,
    rpc::RpcClient,
    transport::{Connect, ConnectionClass, Incoming, LinkError, Peers, Stream, Transport},
    wire::{FrameReceiver, FrameSender, Service},
};
