//! The live streams that the assets of tasks show (`Rule::AssetsShowStreams`).
//!
//! A stream's ban covers these assets as it covers its recordings. They are no recordings of it,
//! though: they belong to no time shift and no owner of the stream, and an edit shows several.

use alloc::{collections::BTreeSet, format, string::String};

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
};
use state_machine::{Table, Transaction};

use super::Library;

/// Most streams of one asset. Each request for its playback looks for their bans.
const STREAMS_MAX: usize = 1_000;

/// By asset.
const SHOWN: Table<BTreeSet<String>> = Table::of::<Library>(30);

/// The streams that an asset shows without being their recording.
#[must_use]
pub fn shown_streams(view: &dyn View, asset: &str) -> BTreeSet<String> {
    SHOWN.get(view, asset.as_bytes()).unwrap_or_default()
}

/// Adds `new` streams to those that a command gives an asset.
pub(super) fn add(
    view: &dyn View,
    asset: &str,
    given: &mut BTreeSet<String>,
    new: BTreeSet<String>,
) -> Result<(), NodeError> {
    given.extend(shown_streams(view, asset).into_iter().chain(new));
    if given.len() > STREAMS_MAX {
        let message = format!("an asset is made of at most {STREAMS_MAX} live streams");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(())
}

/// Stores the streams that a command has given an asset, if any.
pub(super) fn save(tx: &mut Transaction<'_>, asset: &str, given: &BTreeSet<String>) {
    if !given.is_empty() {
        SHOWN.put(tx, asset.as_bytes(), given);
    }
}

/// Forgets those of a deleted asset. Even the removal of no row would change what earlier levels
/// write.
pub(super) fn forget(tx: &mut Transaction<'_>, asset: &str) {
    if SHOWN.get(tx, asset.as_bytes()).is_some() {
        SHOWN.remove(tx, asset.as_bytes());
    }
}
