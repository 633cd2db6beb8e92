//! Live origin server: ingest from RTMP and egress workers, playback by RTMP, FLV and HLS, and
//! recording.
//!
//! This crate does the IO and holds the connections; caching, access control and formats are in
//! `live-core`.
//!
//! Codemap: [`registry`] streams, their publishers and viewers; [`http`] playback endpoints; `flv`
//! HTTP-FLV and WebSocket-FLV; [`hls`] playlists and segments; [`record`] recordings on disk;
//! [`rtmp`] publishers, players and pushes; [`rtsp`] camera pulls; `connect` outbound connections;
//! [`supervisor`] retries and child processes; `request` a viewer's request; [`error`] HTTP errors;
//! [`srt`] SRT publishers; [`TsPublisher`] and [`TsMonitor`] transport streams; [`failures`] what
//! becomes a finding of the health; [`edge`] the link between an edge and its upstream; `clock` the
//! origin's only clocks.

pub mod clock;
mod connect;
pub mod edge;
pub mod error;
pub mod failures;
mod flv;
pub mod hls;
pub mod http;
pub mod record;
pub mod registry;
mod request;
pub mod rtmp;
pub mod rtsp;
pub mod srt;
pub mod supervisor;
mod ts_monitor;
mod ts_publisher;

pub use connect::{Dialer, TcpOrTls};
pub use error::Error;
pub use hls::Hls;
pub use registry::StreamRegistry;
pub use ts_monitor::TsMonitor;
pub use ts_publisher::{TsPublishError, TsPublisher};
