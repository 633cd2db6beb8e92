//! One media thread per core: UDP and ICE-TCP sockets, str0m, the driver loop and the links between
//! shards.
//!
//! A shard owns its peers and their connections alone; nothing is shared but the payloads of
//! packets, which are immutable. It makes no forwarding decisions (`sfu-core` does), and knows no
//! rooms.
//!
//! The loop of a thread, in `driver`: receive a datagram -> hand it to its connection -> wait for
//! the rest of its frame -> let the core decide for the burst -> subscriber by subscriber: write,
//! drain, seal -> send one run to each -> sleep until the next deadline.
//!
//! ```no_run
//! # fn main() -> Result<(), sfu_shard::Error> {
//! use sfu_shard::api::{ShardCommand, ShardConfig, Timeouts};
//! let config = ShardConfig {
//!     shard: proto::id::ShardId(0),
//!     shards: 1,
//!     udp: ([127, 0, 0, 1], 0).into(),
//!     announce: Vec::new(),
//!     announce_tcp: Vec::new(),
//!     bwe_start: None,
//!     timeouts: Timeouts::default(),
//! };
//! let shards = sfu_shard::start(vec![config], None)?;
//! shards.handles.iter().for_each(|shard| { let _ = shard.send(ShardCommand::Stop); });
//! # Ok(()) }
//! ```
//!
//! Invariants: no lock and no blocking call on the media path; every queue and map has a named
//! maximum and a counter; after every mutation of a connection it is drained; the only clock is
//! read in `clock.rs`.
//!
//! Codemap: [`api`] commands and events; `handle` starting threads; `driver` the loop, by what it
//! does: `ingest` packets in, `forward` packets out, `commands`, `renegotiate` SDP and
//! subscriptions, `peer_events`, `timers`, `gop_cache`, `messages` of data channels, `taps` and
//! `injected_tracks` for consumers and producers other than peers; `tap` their packets; `peer` one
//! client and its connections, the only place that knows str0m; `link` between shards; `coalescer`
//! packets that wait for the rest of their frame; `udp`, `tcp`, `demux`, `timers`, `events`,
//! `queue` the thread's I/O; [`ufrag`], [`stun`], [`framing`], [`payload_descriptor`], [`sdp`]
//! parsers of untrusted input, pure and bounded; [`metrics`]; [`Flow`] backpressure for data
//! messages; [`memory_socket`] datagrams through memory, for benchmarks and tests; `relay` commands
//! and events for other nodes, whose links `driver::relay` serves; `driver::tracks` where a track
//! comes from; [`data_track`] headers and routes, which `driver::data_tracks` follows;
//! [`packet_trailer`] metadata behind video frames; `measurement` for the history of calls.

pub mod api;
mod clock;
mod coalescer;
mod config;
pub mod data_track;
mod demux;
mod driver;
mod end_signal;
mod error;
mod events;
mod flow;
pub mod framing;
mod handle;
mod link;
mod measurement;
pub mod memory_socket;
pub mod metrics;
pub mod packet_trailer;
pub mod payload_descriptor;
mod peer;
mod queue;
mod relay;
pub mod sdp;
pub mod stun;
mod tap;
mod tcp;
mod timers;
mod udp;
pub mod ufrag;

pub use error::Error;
pub use flow::Flow;
pub use handle::{EVENTS_MAX, Events, ShardHandle, Shards, Threads, start, start_in_memory};
pub use queue::{COMMANDS_MAX, Overloaded};
pub use tcp::TcpHandoff;
