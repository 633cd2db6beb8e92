//! Recording of web pages: a browser's video and audio become a live stream and an asset.
//!
//! A recording is a job. The node that holds it runs a display, an audio server, Chromium and an
//! encoder, and stores the result in pieces; if it dies, another loads the page and adds the next.
//!
//! Codemap: [`Pages`] the service; `model` types of the API; `request` their rules; `rest` and
//! `web_egress` the two APIs; `egress_info` LiveKit's view; `control` what they do on any node;
//! `host` what a node has; `peers` other nodes; `job` the row in the log; `run` an attempt;
//! `machine` its states; `splice` its time line; `browser` its programs; `guard` what a page may
//! reach; `refusals` the counters of its limits.

mod browser;
mod config;
mod control;
mod egress_info;
mod guard;
mod host;
mod job;
mod machine;
mod model;
mod peers;
mod refusals;
mod request;
mod rest;
mod run;
mod service;
mod splice;
mod web_egress;

pub use self::{
    browser::{devtools_commands, socks_handshake},
    config::Config,
    host::Parts,
    model::{
        NewPageRecording, PageAction, PageExport, PageExportFormat, PagePush, PageRecording,
        PageState,
    },
    service::Pages,
};

/// What ids begin with, before `_`.
pub const ID_PREFIX: &str = "PG";
/// The name of events and callbacks.
pub const EVENT: &str = "page_recording";
/// Their field that holds the [`PageRecording`].
pub const EVENT_FIELD: &str = "pageRecording";
