//! The HLS playlist (RFC 8216) of a recording whose segments are files of their own.

use std::fmt::Write as _;

use super::VodSegment;
use crate::utc::Utc;

/// A playlist that is being put together.
#[derive(Debug, Default)]
pub struct SegmentPlaylist {
    entries: String,
    longest_ms: u128,
}

impl SegmentPlaylist {
    /// The segments from here on have the init segment at this relative path.
    pub fn begin_piece(&mut self, init: &str) {
        if !self.entries.is_empty() {
            self.entries.push_str("#EXT-X-DISCONTINUITY\n");
        }
        let _ = writeln!(self.entries, "#EXT-X-MAP:URI=\"{}\"", uri(init));
    }

    /// Adds the segment at this relative path.
    pub fn push(&mut self, path: &str, segment: &VodSegment) {
        self.longest_ms = self.longest_ms.max(segment.duration.as_millis());
        let date = Utc::from_unix_ms(segment.wall_ms);
        let seconds = segment.duration.as_secs_f64();
        let _ = writeln!(self.entries, "#EXT-X-PROGRAM-DATE-TIME:{date}");
        let _ = writeln!(self.entries, "#EXTINF:{seconds:.3},\n{}", uri(path));
    }

    /// The whole playlist.
    #[must_use]
    pub fn finish(self) -> String {
        // Durations are compared with it after rounding (4.3.3.1).
        let target_s = ((self.longest_ms + 500) / 1_000).max(1);
        format!(
            "#EXTM3U\n#EXT-X-VERSION:7\n#EXT-X-TARGETDURATION:{target_s}\n#EXT-X-MEDIA-SEQUENCE:0\n\
             #EXT-X-PLAYLIST-TYPE:VOD\n#EXT-X-INDEPENDENT-SEGMENTS\n{}#EXT-X-ENDLIST\n",
            self.entries
        )
    }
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

    #[test]
    fn a_second_piece_is_a_discontinuity_and_no_name_is_taken_for_a_tag() {
        let segment =
            VodSegment { wall_ms: 0, duration: Duration::from_millis(4_020), bytes: 0..1 };
        let mut playlist = SegmentPlaylist::default();
        for piece in ["#a", "b"] {
            playlist.begin_piece(&format!("{piece}.mp4"));
            playlist.push(&format!("{piece}.m4s"), &segment);
        }

        let text = playlist.finish();
        assert!(text.contains("#EXT-X-TARGETDURATION:4\n"), "{text}");
        assert!(text.contains("#EXTINF:4.020,\n%23a.m4s\n#EXT-X-DISCONTINUITY\n"), "{text}");
        assert_eq!(text.matches("DISCONTINUITY").count(), 1);
    }
}
