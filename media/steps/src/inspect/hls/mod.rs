//! Rules for an HLS source, which is inspected as one file of its segments.
//!
//! Codemap: `tags` the syntax of playlists; `multivariant` and `media` their rules; `segments`
//! those over the packets on both sides of a boundary.

mod media;
mod multivariant;
mod segments;
mod tags;
#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, ops::Range};

pub(crate) use self::segments::{SegmentPacket, SegmentRules};
use self::tags::Line;
use crate::inspect::{catalogue::Kind, episodes::Episodes};

/// What the file of an HLS source no longer shows. Both are empty for other inputs.
#[derive(Clone, Copy, Debug, Default)]
pub struct HlsSource<'a> {
    /// The multivariant playlist if there is one, that of the main rendition, and further ones.
    pub playlists: &'a [String],
    /// Where the segments of the main rendition are in the file.
    pub segments: &'a [Range<u64>],
}

/// The first violation of each kind. They never quote a playlist, whose URIs may be signed.
#[derive(Debug, Default)]
struct Violations(BTreeMap<Kind, String>);

impl Violations {
    fn add(&mut self, kind: Kind, line: Option<&Line<'_>>, cause: impl std::fmt::Display) {
        self.0.entry(kind).or_insert_with(|| match line {
            Some(line) => format!("line {}: {cause}", line.number),
            None => cause.to_string(),
        });
    }
}

/// Reports what is wrong with the playlists of a source that lasts `duration` seconds, and returns
/// the rules for its packets.
pub(crate) fn judge(source: HlsSource<'_>, duration: f64, episodes: &mut Episodes) -> SegmentRules {
    let (mut violations, mut main) = (Violations::default(), None);
    for text in source.playlists {
        let lines = tags::read(text, &mut violations);
        if lines.iter().any(|line| line.tag == "EXT-X-STREAM-INF") {
            multivariant::judge(&lines, &mut violations);
        } else {
            let segments = media::judge(&lines, &mut violations);
            main.get_or_insert(segments);
        }
    }
    for (kind, detail) in violations.0 {
        episodes.note(kind, 0.0..duration, None, detail);
    }
    let listed = main.unwrap_or_default();
    for segment in listed.iter().skip(1).filter(|segment| segment.is_discontinuous) {
        episodes.mark(Kind::HLSMediaM3u8DiscontinuityExist, segment.start..segment.start, "");
    }
    SegmentRules::new(listed, source.segments)
}
