//! Assets, their files, categories and search.
//!
//! The rows and their rules are in `state_library::library`. This crate translates between them and
//! the API's types, checks what callers write, and serves the routes that read and edit assets.
//! Other services change assets by lists of [`Change`]s, which apply whole or not at all.
//!
//! Codemap: `service` the [`Library`]; `record` reading rows; `change` writing them; `details` the
//! limits of names and tags; `versions` the files that viewers get; `viewers` their revocation;
//! `categories`; `search` the index in memory; `statistics` counts of plays; `rest` routes;
//! `event_queue` events that consumers confirm; `ids` those that clients' keys stand for; [`blobs`]
//! the bytes of assets in the store.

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
mod statistics;
mod versions;
mod viewers;

pub use media_model::subtitles::{CueList, EncodingHints, to_webvtt};
pub use state_library::library::{
    Plays, PublicationChange, RecordedEvent, RecordedStart, VIEWER_URL_AGE_MAX,
};

pub use self::{
    categories::AssetCategory,
    change::{AssetEdit, Change, stop_publication},
    details::check_new,
    record::{AssetRecord, DrawnWatermarks, StoredFile},
    rest::{COVER_BYTES_MAX, StagedFile, check_cover},
    search::{AssetKind, AssetList, Search, Term, is_for_admins},
    service::{EmbedPage, Embedded, Library},
    versions::{
        Marks, Offer, check_version, mirrored_asset_ids, streamed_version,
        superseded as superseded_files, unpublished as unpublished_files,
    },
};
