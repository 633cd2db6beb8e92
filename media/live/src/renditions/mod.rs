//! Several qualities of a live stream, made while they are watched.
//!
//! The node that a stream is sent to decodes it once and encodes every rendition, with the source's
//! key frames and time stamps. Each node with viewers gets that video, adds the source's audio, and
//! lets its HLS origin cut segments that match the source's.
//!
//! Codemap: [`Renditions`] the service; `config`; `ladder` which renditions, and their command;
//! `maker` the worker of a stream; `output` what it writes; `timing` its time stamps and SEI;
//! `feed` what it sends; `peers` other nodes; `viewing` the renditions of a node's viewers;
//! `aligner` their time line.

mod aligner;
mod config;
mod feed;
mod ladder;
mod maker;
mod output;
mod peers;
mod service;
mod timing;
mod viewing;

pub use self::{
    config::{Config, Rung, RungCodec},
    service::Renditions,
};
