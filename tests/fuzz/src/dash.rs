//! What the servers of DASH sources send: manifests, and indexes of segments.

use media_library::sources::{Addressing, indexed_segments, read_manifest};

/// An MPD, and a `sidx` box.
///
/// # Panics
/// Either is accepted without a segment, or with an empty range.
pub fn source(data: &[u8]) {
    if let Some(segments) = indexed_segments(data, 0) {
        assert!(!segments.is_empty() && segments.iter().all(|(_, range)| !range.is_empty()));
    }
    let text = String::from_utf8_lossy(data);
    let Ok(found) = read_manifest(&text, "https://example.org/a.mpd") else { return };
    for representation in [found.main].into_iter().chain(found.audio) {
        match representation.addressing {
            Addressing::Indexed(range) => assert!(!range.is_empty()),
            Addressing::Listed { media, .. } => {
                assert!(!media.is_empty());
                assert!(media.iter().flat_map(|(_, part)| &part.range).all(|it| !it.is_empty()));
            }
        }
    }
}
