//! The paths that an egress [claims](crate::path_claims) in buckets when it starts.
//!
//! A path that is taken gets the time as a suffix: `ada.mp4`, then `ada-20261217055737123.mp4`. The
//! final paths go into the egress's spec before anybody sees it. So answers and webhooks have the
//! real names, and a node that takes over writes to the same paths. A file without a bucket
//! claims nothing: the recordings number a taken name when the file is finished.
//!
//! A caller asks to replace a file in two ways: by a path without variables in a request for one
//! egress, or by an output that only ever shows the latest (a live playlist, an image without a
//! suffix). Even then, no path is taken from an egress that still runs.
//!
//! A file without a claim shows only in the bucket. So a node looks there before it writes images
//! or segments, which are *series* of files, and reports what it has seen. An occupied path then
//! gets a suffix after all, or the egress notes that it replaces the file. The export of a single
//! file, which is written much later, looks by itself.

use alloc::{format, string::String, vec::Vec};

use proto::{
    egress::{Egress, EgressEvent, Exports, export::Suffix},
    id::EgressId,
    utc::Utc,
};

use crate::{
    Transaction,
    path_claims::{self, PathHash, PathWriter},
};

/// A path that an egress wants.
struct WantedPath<'a> {
    bucket: &'a str,
    /// The part of the key that a suffix would follow.
    stem: &'a str,
    /// The key of its first file, given a stem.
    key_of: &'a dyn Fn(&str) -> String,
    may_replace: bool,
}

impl WantedPath<'_> {
    fn hash_of(&self, stem: &str) -> PathHash {
        PathHash::new(self.bucket, &(self.key_of)(stem))
    }
}

/// Claims the paths of a new egress, and returns its exports with the paths that it got.
///
/// `requested` has the paths as the caller wrote them. An automatic egress has none, since its
/// template serves many egresses.
pub(super) fn claim(
    tx: &mut Transaction<'_>,
    egress: &Egress,
    requested: Option<&Exports>,
) -> Exports {
    let mut exports =
        rename_series(egress, requested, &mut |wanted| claim_stem(tx, egress, wanted));

    if let Some(file) = &mut exports.file
        && let Some(bucket) = &file.bucket
    {
        let key_of = &|stem: &str| format!("{stem}.{}", file.container.extension());
        let may_replace = is_literal(requested, &file.path);
        let wanted = WantedPath { bucket, stem: &file.path, key_of, may_replace };
        file.path = claim_stem(tx, egress, &wanted);
    }
    exports
}

/// The keys in a bucket that stand for the images, segments and playlists of an egress.
#[must_use]
pub fn first_keys_of_series(egress: &Egress, bucket: &str) -> Vec<String> {
    let mut keys = Vec::new();
    rename_series(egress, None, &mut |wanted| {
        if wanted.bucket == bucket {
            keys.push((wanted.key_of)(wanted.stem));
        }
        wanted.stem.into()
    });
    keys
}

/// Takes a node's report of the [`first_keys_of_series`] at which a bucket has a file.
pub(super) fn on_checked(
    tx: &mut Transaction<'_>,
    id: &EgressId,
    bucket: &str,
    occupied: &[String],
) -> Vec<EgressEvent> {
    let Some(egress) = tx.state().egresses.egress(id).cloned() else { return Vec::new() };
    let mut replaced = Vec::new();

    let exports = rename_series(&egress, None, &mut |wanted| {
        let key = (wanted.key_of)(wanted.stem);
        let hash = wanted.hash_of(wanted.stem);
        // A later report would have seen the egress's own files.
        let is_first = wanted.bucket == bucket && path_claims::mark_checked(tx, hash, id.as_str());
        if !is_first || !occupied.contains(&key) {
            return wanted.stem.into();
        }
        if path_claims::is_replaceable(tx, hash) {
            replaced.push(key);
            return wanted.stem.into();
        }

        // The egress's own claim makes the wanted path count as taken.
        let stem = claim_stem(tx, &egress, &WantedPath { may_replace: false, ..*wanted });
        path_claims::mark_checked(tx, wanted.hash_of(&stem), id.as_str());
        stem
    });
    tx.state_mut().egresses.set_paths(id, &exports, &replaced)
}

/// Only a path without variables is still as it was written.
fn is_literal(requested: Option<&Exports>, path: &str) -> bool {
    requested.into_iter().flat_map(Exports::paths).any(|own| own == path)
}

/// The exports of an egress, with the stems that `choose` gives its images, segments and playlists.
fn rename_series(
    egress: &Egress,
    requested: Option<&Exports>,
    choose: &mut dyn FnMut(&WantedPath<'_>) -> String,
) -> Exports {
    let mut exports = Exports::clone(&egress.spec.exports);

    // The first file of a series stands for all of it.
    if let Some(images) = &mut exports.images {
        let bucket = &images.bucket;
        let key_of =
            &|stem: &str| format!("{stem}{}.jpeg", images.suffix.text(0, egress.created_at));
        let may_replace =
            images.suffix == Suffix::Overwrite || is_literal(requested, &images.prefix);
        images.prefix = choose(&WantedPath { bucket, stem: &images.prefix, key_of, may_replace });
    }

    if let Some(segments) = &mut exports.segments {
        let bucket = &segments.bucket;
        // A playlist and its segments are one recording, so both stay or both are replaced.
        let may_replace =
            is_literal(requested, &segments.playlist) && is_literal(requested, &segments.prefix);
        let key_of = &|stem: &str| segments.key(&format!("{stem}_init_0.mp4"));
        segments.prefix =
            choose(&WantedPath { bucket, stem: &segments.prefix, key_of, may_replace });

        let key_of = &|stem: &str| format!("{stem}.m3u8");
        let live = segments.live_playlist.iter_mut().map(|playlist| (playlist, true));
        for (playlist, may_replace) in live.chain([(&mut segments.playlist, may_replace)]) {
            let stem = playlist.strip_suffix(".m3u8").unwrap_or(playlist.as_str());
            *playlist = key_of(&choose(&WantedPath { bucket, stem, key_of, may_replace }));
        }
    }
    exports
}

/// Claims the key of the wanted stem, or else of that stem with a suffix, and returns the stem.
fn claim_stem(tx: &mut Transaction<'_>, egress: &Egress, wanted: &WantedPath<'_>) -> String {
    let mut stem = String::from(wanted.stem);
    let mut suffix_ms = tx.at.0;

    while let Some(holder) = path_claims::holder(tx, wanted.hash_of(&stem)) {
        let holder_runs = tx.state().egresses.egress(&holder.into()).is_some_and(Egress::runs);
        if wanted.may_replace && stem == wanted.stem && !holder_runs {
            break;
        }
        stem = format!("{}-{}", wanted.stem, Utc::from_unix_ms(suffix_ms).digits());
        // Several egresses may start in one millisecond.
        suffix_ms += 1;
    }

    let writer = PathWriter { id: egress.id.as_str().into(), account: egress.account.clone() };
    path_claims::assign(tx, wanted.hash_of(&stem), &writer, wanted.may_replace);
    path_claims::note_egress_folder(tx, &(wanted.key_of)(&stem));
    stem
}
