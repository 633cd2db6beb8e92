//! Moves videos from an old server into the library when they are first asked for.
//!
//! `/mirror/PATH` only ever redirects: to the video's asset once that plays, and until then to the
//! old server. The asset's id is derived from the path, so there is no table, and nodes that are
//! asked at once make one asset.
//!
//! Invariant: anybody can ask, so only a video that the old server gives to anybody becomes an
//! asset.
//!
//! Codemap: `config`; `path` what a request names, without I/O; `service` the route and the fetch.

mod config;
mod path;
mod service;

pub use self::{
    config::Config,
    path::MirrorPath,
    service::{Mirror, Parts},
};
