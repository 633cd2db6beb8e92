//! HLS playlist rendering: multivariant and media playlists.

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};

use super::{
    PART_US, Segmenter,
    segment::{Part, Segment},
};
use crate::utc::Utc;

/// Parts are named for segments that are at most this many target durations old (rfc8216bis 6.2.2).
const PARTS_TARGETS: u64 = 3;
/// Room for the lines of a segment.
const LINES_BYTES: usize = 64;

/// A rendition of a stream in a multivariant playlist. It has the stream's own audio.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variant {
    /// The folder of its playlist, beside the stream's.
    pub name: String,
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// The most bits a second, with the audio.
    pub peak_bps: u64,
    /// Its video codec, by its name of RFC 6381.
    pub codec: String,
}

impl Segmenter {
    /// The multivariant playlist, served at `{stream}.m3u8`: it names the media playlist
    /// `{stream}/index.m3u8`. `carried` is appended to its name. `None`: there is nothing to play
    /// yet.
    #[must_use]
    pub fn main_playlist(&self, stream: &str, carried: &str) -> Option<String> {
        self.multivariant(&format!("{stream}/"), 0, carried)
    }

    /// The multivariant playlist served at `{stream}/all.m3u8`: the stream, then its renditions.
    /// `None`: there is nothing to play yet.
    #[must_use]
    pub fn renditions_playlist(&self, variants: &[Variant], carried: &str) -> Option<String> {
        // Players take the highest bandwidth for the best quality.
        let least_bps = variants.iter().map(|variant| variant.peak_bps + 1).max().unwrap_or(0);
        let mut out = self.multivariant("", least_bps, carried)?;
        let codecs = &self.listed().last()?.init.head.codecs;
        let audio = codecs.find(',').and_then(|comma| codecs.get(comma..)).unwrap_or("");
        for Variant { name, width, height, peak_bps, codec } in variants {
            let _ = write!(out, "#EXT-X-STREAM-INF:BANDWIDTH={peak_bps},CODECS=\"{codec}{audio}\"");
            let _ = writeln!(out, ",RESOLUTION={width}x{height}");
            let _ = writeln!(out, "{name}/index.m3u8{}", QuerySuffix(carried));
        }
        Some(out)
    }

    fn multivariant(&self, folder: &str, least_bps: u64, carried: &str) -> Option<String> {
        let init = &self.listed().last()?.init;
        let (mut bits, mut us) = (0, 0);
        for segment in self.listed() {
            bits += segment.bytes.len() as u64 * 8;
            us += segment.us;
        }
        let average = bits * 1_000_000 / us.max(1);
        let mut out = String::from("#EXTM3U\n#EXT-X-VERSION:9\n#EXT-X-STREAM-INF:");
        let peak = self.peak_bps.max(average).max(least_bps);
        let _ = write!(out, "BANDWIDTH={peak},AVERAGE-BANDWIDTH={}", average.max(least_bps));
        let _ = write!(out, ",CODECS=\"{}\"", init.head.codecs);
        if let Some(video) = init.tracks.video.as_ref().filter(|video| video.width > 0) {
            let (width, height) = init.orientation.upright_size((video.width, video.height));
            let _ = write!(out, ",RESOLUTION={width}x{height}");
        }
        let _ = writeln!(out, "\n{folder}index.m3u8{}", QuerySuffix(carried));
        Some(out)
    }

    /// The media playlist, a function of the state and `carried`, which is appended to all names.
    /// `None`: no segment is whole yet.
    #[must_use]
    pub fn playlist(&self, carried: &str) -> Option<String> {
        let target_s = self.target_s?;
        let first = self.listed().next()?;
        let open = self.open.as_ref().filter(|open| open.offers_parts);
        let mut out =
            String::with_capacity(1_024 + self.segments.len() * (LINES_BYTES + carried.len()));
        let _ = writeln!(out, "#EXTM3U\n#EXT-X-VERSION:9\n#EXT-X-TARGETDURATION:{target_s}");
        let edge_us =
            self.open.as_ref().or_else(|| self.segments.back()).map_or(0, |last| last.begins.0);
        let parts_from = edge_us.saturating_sub(PARTS_TARGETS * target_s * 1_000_000);
        let names_parts = |segment: &Segment| {
            segment.offers_parts && !self.edge().ended && segment.begins.0 + segment.us > parts_from
        };
        // The head is the same in all playlists of a stream (rfc8216bis 6.2.1), whatever its frames
        // do.
        out.push_str("#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES");
        if self.has_parts == Some(true) {
            let (part, back) = (Seconds(PART_US), Seconds(3 * PART_US));
            let _ = write!(out, ",PART-HOLD-BACK={back}\n#EXT-X-PART-INF:PART-TARGET={part}");
        }
        let _ = writeln!(out, "\n#EXT-X-MEDIA-SEQUENCE:{}", first.number);
        let _ = writeln!(out, "#EXT-X-DISCONTINUITY-SEQUENCE:{}", self.discontinuity_sequence);
        let mut before = None;
        for segment in self.listed() {
            self.write_front(&mut out, segment, before, carried);
            if names_parts(segment) {
                self.write_parts(&mut out, segment, carried);
            }
            let (session, number) = (&self.session, segment.number);
            let _ = writeln!(
                out,
                "#EXTINF:{},\n{session}-{number}.m4s{}",
                Seconds(segment.us),
                QuerySuffix(carried)
            );
            before = Some(segment);
        }
        if let Some(open) = open {
            self.write_front(&mut out, open, before, carried);
            self.write_parts(&mut out, open, carried);
            let (session, number, part) = (&self.session, open.number, open.parts.len());
            let name = format_args!("{session}-{number}.{part}.m4s");
            let _ = writeln!(
                out,
                "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"{name}{}\"",
                QuerySuffix(carried)
            );
        } else if self.listed().any(names_parts) {
            // If a playlist with parts ends with a URI, hls.js takes that for the next segment's
            // too, and gives up when the next playlist names another.
            out.push_str("# The next segment has no parts.\n");
        }
        if self.edge().ended {
            out.push_str("#EXT-X-ENDLIST\n");
        }
        Some(out)
    }

    /// What stands before a segment because it differs from the one before.
    fn write_front(
        &self,
        out: &mut String,
        segment: &Segment,
        before: Option<&Segment>,
        carried: &str,
    ) {
        if segment.discontinuity {
            out.push_str("#EXT-X-DISCONTINUITY\n");
        }
        if before.is_none_or(|before| before.init.name != segment.init.name) {
            let _ =
                writeln!(out, "#EXT-X-MAP:URI=\"{}{}\"", segment.init.name, QuerySuffix(carried));
        }
        if before.is_none() || segment.dated || segment.discontinuity {
            let _ =
                writeln!(out, "#EXT-X-PROGRAM-DATE-TIME:{}", Utc::from_unix_ms(segment.wall_ms));
        }
    }

    fn write_parts(&self, out: &mut String, segment: &Segment, carried: &str) {
        for (index, Part { us, independent, .. }) in segment.parts.iter().enumerate() {
            let (lasts, session, number) =
                (Seconds((*us).min(PART_US)), &self.session, segment.number);
            let name = format_args!("{session}-{number}.{index}.m4s");
            let independent = if *independent { ",INDEPENDENT=YES" } else { "" };
            let carried = QuerySuffix(carried);
            let _ =
                writeln!(out, "#EXT-X-PART:DURATION={lasts},URI=\"{name}{carried}\"{independent}");
        }
    }
}

/// Microseconds, written as seconds.
#[derive(Clone, Copy)]
struct Seconds(u64);

impl std::fmt::Display for Seconds {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{:05}", self.0 / 1_000_000, self.0 % 1_000_000 / 10)
    }
}

/// A query behind a name, if there is one.
#[derive(Clone, Copy)]
struct QuerySuffix<'a>(&'a str);

impl std::fmt::Display for QuerySuffix<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.0.is_empty() { Ok(()) } else { write!(f, "?{}", self.0) }
    }
}
