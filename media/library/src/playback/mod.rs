//! Signed playback of assets: HLS and DASH made at request from the stored files, downloads, keys
//! and licences. It writes nothing to disk but the files of exports.
//!
//! A request is checked by `access`, finds its files by `selection`, their index in `cache` and
//! their keys in `keys`; `media-package` makes the answer.
//!
//! Invariants: the URL of a segment names all that its bytes depend on; no answer may be cached for
//! more than an hour; an encrypted asset gives no clear video or audio to the holder of a
//! signature; a vendor's keys are only ever in memory; only a preview opens a held, blocked or
//! unpublished asset, and no cache may keep its answers.
//!
//! Codemap: `config`; `service` the shared state; `access` signatures and cache lifetimes;
//! `selection` which files play; `urls`; `encryption` checks of its parameters; `keys` own keys;
//! `speke` a vendor's; `source` reading and packaging; `cache`; `location` hides places;
//! `meter` what is sent; `shares` the links of other parts; `routes` below `/library`; `rest` below
//! `/v1`; `export`, and `exported_tracks` its subtitles; `viewer_claim` whose a signature is.

mod access;
mod cache;
mod config;
mod encryption;
mod export;
mod exported_tracks;
mod keys;
mod location;
mod meter;
mod rest;
mod routes;
mod selection;
mod service;
mod shares;
mod source;
mod speke;
mod urls;
mod viewer_claim;

use media_model::Fault;
use proto::error::NodeError;

pub use self::{
    config::Config,
    service::Playback,
    shares::{AssetShare, AssetShares},
};
use crate::api::Error;

/// The answer to a request that ran into a fault.
fn refusal(fault: impl Into<Fault>) -> Error {
    NodeError::from(fault.into()).into()
}
