//! The cluster's side of the recording pipeline, whose model is in [`live_origin::record`].
//!
//! Codemap, by stage:
//! - Recorder: `spec` how a stream is recorded; `jobs` recordings on request; `automatic` the jobs
//!   of recordings without a request; `timed` recordings for a span of time; `thumbnails` their
//!   screenshots; `stills` the screenshots that viewers ask for.
//! - Catalog: `catalog` the files of all nodes; `reports` webhooks and egress reports;
//!   `public_address` the URLs of files; `http` the endpoints.
//! - Export: `export` the files, segments and images of an egress; `joins` joined recordings.

mod automatic;
mod catalog;
pub(crate) mod export;
mod http;
mod jobs;
mod joins;

mod public_address;
mod reports;
mod spec;
pub(crate) mod stills;
#[cfg(test)]
mod tests;
mod thumbnails;
pub(crate) mod timed;

pub(crate) use self::{
    catalog::ClusterCatalog, http::RecordingApi, jobs::RecordingJobs, joins::Joins,
    public_address::PublicAddress, reports::FileReports, thumbnails::Thumbnailer,
};
