//! The media library's assets: how their files come in, their catalogue, and their playback.
//!
//! ```text
//! uploads, sources --ingest--> blobs and rows --playback--> viewers
//! ```
//!
//! The rows and their rules are in `state_library::library`. The catalogue translates between them
//! and the API's types, checks what callers write, and serves the routes that read and edit assets.
//! Other services change assets by lists of [`Change`]s, which apply whole or not at all.
//!
//! Codemap: [`api`] what all media services share; [`sources`] files outside the library;
//! [`ingest`] uploads and fetches; [`blobs`] the bytes of assets in the store; [`playback`] what
//! viewers get.
//!
//! The catalogue: `service` the [`Library`]; `record` reading rows; `change` writing them;
//! `details` the limits of names and tags; `versions` the files that viewers get; `viewers` their
//! revocation; `categories`; `search` the index in memory; `spoken` search in subtitles;
//! `statistics` counts of plays; `rest` routes; `event_queue` events that consumers confirm; `ids`
//! those that clients' keys stand for.

pub mod api;
pub mod blobs;
mod categories;
mod change;
mod details;
mod event_queue;
mod ids;
pub mod ingest;
pub mod playback;
mod record;
mod rest;
mod search;
mod service;
pub mod sources;
mod spoken;
mod statistics;
mod versions;
mod viewers;

pub use media_model::subtitles::{CueList, EncodingHints, to_webvtt};
pub use state_library::library::{PublicationChange, RecordedEvent, RecordedStart};

pub use self::{
    categories::AssetCategory,
    change::{AssetEdit, Change, stop_publication},
    details::check_new,
    record::{AssetRecord, DrawnWatermarks, StoredFile},
    rest::{COVER_BYTES_MAX, StagedFile, check_cover},
    search::{AssetKind, AssetList, Search, Term},
    service::{EmbedPage, Embedded, Library},
    versions::{
        Marks, Offer, check_version, streamed_version, superseded as superseded_files,
        unpublished as unpublished_files,
    },
};
