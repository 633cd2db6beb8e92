//! The live streaming service of a node: egress, ingress, pulls, recordings, WHIP and WHEP.
//!
//! It connects the stream servers of `live-origin` to the replicated log, other nodes and the media
//! threads. A node starts the [`LiveService`], and then serves it as a [`LivePart`].
//!
//! Codemap: `service` start and stop; `settings`; `egress` rooms sent out as streams; `ingress`
//! streams published into rooms; `pull` streams of other servers; `forwarding` streams pushed to
//! them; `recording` recordings on request and joins; `remote_streams` streams of other nodes;
//! `whep` WebRTC viewers and publishers; `control` disconnecting and bans; [`routes`], `server_api`
//! and `whip` the handlers, which see streams through [`stream_api`], and `streams` implements
//! that; [`web_egress`] their way to the recording of pages; `faults` webhooks for lost media;
//! `application_limits`. Below them: `live_to_rtp`; `reporter` ordered reports to
//! the log; `saved_jobs` jobs to import from a file, and their limit; `request` checks of HTTP
//! requests; `mint` randomness; `announcement` the size of lists for other nodes. `sessions`
//! reports publishers to the log, and `viewers` counts over the cluster. `edges` lists edges, and
//! serves WHEP on one. `inspection` the health and the viewers of one stream; `automatic_outputs`
//! recording and forwarding without a request; `node_questions` what both ask other nodes;
//! `withholding` bans that cover recordings; `rtmp_sessions` mini programs in calls; `timed`
//! recordings and pulls for a span of time; `path_check` older files at the paths of an egress.

mod announcement;
mod application_limits;
mod automatic_outputs;
mod buckets;
pub mod control;
pub mod edges;
mod egress;
mod faults;
mod forwarding;
mod ingress;
mod inspection;
mod live_to_rtp;
mod mint;
mod node_questions;
mod part;
mod path_check;
pub mod pull;
mod recording;
mod remote_streams;
mod reporter;
mod request;
pub mod routes;
mod rtmp_sessions;
mod saved_jobs;
mod server_api;
mod service;
mod sessions;
mod settings;
mod start_error;
pub mod stream_api;
mod streams;
#[cfg(test)]
mod testing;
pub mod timed;
mod viewers;
pub mod web_egress;
mod whep;
mod whip;
mod withholding;

pub use self::{
    egress::worker,
    part::{LiveLinks, LivePart, api_routes},
    pull::timed::{TimedPull, TimedPullStatus, TimedPulls},
    recording::timed::{TimedRecording, TimedRecordings},
    service::{LiveService, Parts},
    settings::{Settings, TranscoderLimits},
    start_error::StartError,
    whip::EdgeHost,
};
