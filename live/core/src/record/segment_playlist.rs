//! The HLS playlists (RFC 8216) of a recording whose segments are files of their own.

use std::{fmt::Write as _, time::Duration};

use super::{VodSegment, vod_playlist::head};
use crate::hls::{Decimal, Line, PlaylistWriter};

/// The segments of a live playlist, as in LiveKit.
const WINDOW_SEGMENTS: usize = 5;

/// The segments of a recording so far.
#[derive(Debug)]
pub struct SegmentPlaylist {
    /// The line that names the init segment, for each piece.
    maps: Vec<String>,
    entries: Vec<Entry>,
    target_s: u64,
}

#[derive(Debug)]
struct Entry {
    /// The piece's place in `maps`.
    piece: usize,
    lines: String,
}

impl SegmentPlaylist {
    /// An empty one, for segments of about this length.
    #[must_use]
    pub fn new(duration: Duration) -> Self {
        Self { maps: Vec::new(), entries: Vec::new(), target_s: duration.as_secs().max(1) }
    }

    /// Reads what [`Self::growing`] has written for this `owner`. `None`: it is another text.
    #[must_use]
    pub fn resume(text: &str, owner: &str) -> Option<Self> {
        let mut lines = text.strip_suffix(&signature(owner))?.split_inclusive('\n');
        let target = lines.find_map(|line| line.strip_prefix("#EXT-X-TARGETDURATION:"))?;
        let target_s = target.trim().parse().ok()?;
        let mut playlist = Self { maps: Vec::new(), entries: Vec::new(), target_s };

        let mut entry = String::new();
        for line in lines {
            if line.starts_with("#EXT-X-MAP:") {
                playlist.maps.push(line.to_owned());
            } else if line.starts_with("#EXT-X-PROGRAM-DATE-TIME:") || line.starts_with("#EXTINF:")
            {
                entry.push_str(line);
            } else if !line.starts_with('#') {
                let piece = playlist.maps.len().checked_sub(1)?;
                playlist.entries.push(Entry { piece, lines: std::mem::take(&mut entry) + line });
            }
        }
        Some(playlist)
    }

    /// The segments from here on have the init segment at this relative path.
    pub fn begin_piece(&mut self, init: &str) {
        self.maps.push(PlaylistWriter::text_of([Line::Map { uri: &uri(init), bytes: None }]));
    }

    /// Adds the segment at this relative path.
    pub fn push(&mut self, path: &str, segment: &VodSegment) {
        // Durations are compared with the target after rounding (4.3.3.1).
        let rounded = segment.duration.saturating_add(Duration::from_millis(500));
        self.target_s = self.target_s.max(rounded.as_secs());

        let seconds = Decimal::Rounded(segment.duration.as_secs_f64());
        let lines = PlaylistWriter::text_of([
            Line::Date(segment.wall_ms),
            Line::Segment(seconds, &uri(path)),
        ]);
        self.entries.push(Entry { piece: self.maps.len().saturating_sub(1), lines });
    }

    /// How many pieces have begun.
    #[must_use]
    pub const fn pieces(&self) -> usize {
        self.maps.len()
    }

    /// How many segments there are.
    #[must_use]
    pub const fn segments(&self) -> usize {
        self.entries.len()
    }

    /// The playlist of all segments, while more come. A comment names its `owner`.
    #[must_use]
    pub fn growing(&self, owner: &str) -> String {
        self.text(0, Line::Event, false) + &signature(owner)
    }

    /// The playlist of all segments, when no more come.
    #[must_use]
    pub fn finished(&self) -> String {
        self.text(0, Line::Vod, true)
    }

    /// The live playlist, which has only the latest segments.
    #[must_use]
    pub fn window(&self, has_ended: bool) -> String {
        let first = self.entries.len().saturating_sub(WINDOW_SEGMENTS);
        let passed = self.entries.get(..=first).unwrap_or_default();
        let discontinuities = passed.chunk_by(|one, next| one.piece == next.piece).skip(1).count();
        self.text(first, Line::DiscontinuitySequence(discontinuities as u64), has_ended)
    }

    /// The head with a further tag, and the segments from the `first` on.
    fn text(&self, first: usize, tag: Line<'_>, has_ended: bool) -> String {
        let mut text = PlaylistWriter::text_of(head(self.target_s, first as u64, tag));
        let mut piece = None;
        for entry in self.entries.iter().skip(first) {
            if piece != Some(entry.piece) {
                if piece.replace(entry.piece).is_some() {
                    text += &PlaylistWriter::text_of([Line::Discontinuity]);
                }
                text.push_str(self.maps.get(entry.piece).map_or("", String::as_str));
            }
            text.push_str(&entry.lines);
        }
        text + &PlaylistWriter::text_of(has_ended.then_some(Line::End))
    }
}

/// The last line of a playlist that grows. Players ignore it (4.1).
fn signature(owner: &str) -> String {
    PlaylistWriter::text_of([Line::Comment(&uri(owner))])
}

/// A path with everything but its unreserved characters percent-encoded (RFC 3986 2.3).
fn uri(path: &str) -> String {
    let mut uri = String::new();
    for byte in path.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~/".contains(&byte) {
            uri.push(byte.into());
        } else {
            let _ = write!(uri, "%{byte:02X}");
        }
    }
    uri
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{SegmentPlaylist, VodSegment};

    /// A playlist of pieces, each with a name and a number of segments.
    fn playlist(pieces: &[(&str, usize)]) -> SegmentPlaylist {
        let segment =
            VodSegment { wall_ms: 0, duration: Duration::from_millis(4_020), bytes: 0..1 };
        let mut playlist = SegmentPlaylist::new(Duration::from_secs(2));
        for (piece, segments) in pieces {
            playlist.begin_piece(&format!("{piece}.mp4"));
            (0..*segments)
                .for_each(|index| playlist.push(&format!("{piece}{index}.m4s"), &segment));
        }
        playlist
    }

    #[test]
    fn a_second_piece_is_a_discontinuity_and_no_name_is_taken_for_a_tag() {
        let text = playlist(&[("#a", 1), ("b", 1)]).finished();
        assert!(text.contains("#EXT-X-TARGETDURATION:4\n"), "{text}");
        assert!(text.contains("#EXTINF:4.020,\n%23a0.m4s\n#EXT-X-DISCONTINUITY\n"), "{text}");
        assert_eq!(text.matches("DISCONTINUITY").count(), 1);
    }

    #[test]
    fn the_window_counts_the_segments_and_discontinuities_that_have_left_it() {
        let text = playlist(&[("a", 2), ("b", 4), ("c", 1)]).window(false);
        assert!(text.contains("MEDIA-SEQUENCE:2\n#EXT-X-DISCONTINUITY-SEQUENCE:1\n"), "{text}");
        assert!(text.contains("SEGMENTS\n#EXT-X-MAP:URI=\"b.mp4\"\n"), "{text}");
        assert_eq!(text.matches(".m4s").count(), 5);
        assert!(text.ends_with("c0.m4s\n"), "{text}");
    }

    #[test]
    fn only_its_owner_resumes_a_playlist() {
        let written = playlist(&[("a", 2), ("b", 5)]);
        let text = written.growing("MX_1");
        let resumed = SegmentPlaylist::resume(&text, "MX_1").unwrap();
        assert_eq!((resumed.pieces(), resumed.segments()), (2, 7));
        assert_eq!(
            (resumed.growing("MX_1"), resumed.window(true)),
            (text.clone(), written.window(true))
        );

        assert!(SegmentPlaylist::resume(&text, "MX_2").is_none());
        assert!(SegmentPlaylist::resume(&written.finished(), "MX_1").is_none());
    }
}
