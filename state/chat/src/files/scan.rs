//! Finds the ids of files in data whose format only the application knows.
//!
//! An id has 128 random bits, so digits that equal one are never a coincidence. Looking for the
//! digits alone finds addresses, links and bare ids, in JSON, protobuf or any other wrapping.

use alloc::collections::BTreeSet;

use super::FileId;

/// Hexadecimal digits of a [`FileId`].
const DIGITS: usize = 32;

/// Everything in `parts` that may be a file's id.
pub(super) fn ids_in<'a>(parts: impl IntoIterator<Item = &'a [u8]>) -> BTreeSet<FileId> {
    let runs = parts.into_iter().flat_map(|part| part.split(|byte| !byte.is_ascii_hexdigit()));

    // A neighbour may look like a digit too: `%2F` before an id, or a protobuf tag after it.
    let ends = runs.flat_map(|run| [run.first_chunk::<DIGITS>(), run.last_chunk::<DIGITS>()]);
    ends.flatten().filter_map(|digits| str::from_utf8(digits).ok()?.parse().ok()).collect()
}
