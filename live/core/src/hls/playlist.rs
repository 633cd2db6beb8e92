//! What the multivariant and media playlists of a live stream hold.

use serde::{Deserialize, Serialize};

use super::{Decimal, Line, PART_US, PlaylistWriter, Segmenter, StreamInfo, segment::Segment};

/// Parts are named for segments that are at most this many target durations old (rfc8216bis 6.2.2).
const PARTS_TARGETS: u64 = 3;
/// Room for the lines of a segment.
const LINES_BYTES: usize = 64;
/// Room for a multivariant playlist with one variant.
const VARIANT_BYTES: usize = 256;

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
        self.multivariant(&format!("{stream}/"), 0, carried).map(PlaylistWriter::finish)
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
            let info = StreamInfo {
                peak_bps: *peak_bps,
                codecs: Some(&format_args!("{codec}{audio}")),
                resolution: Some((*width, *height)),
                ..StreamInfo::default()
            };
            out.push(Line::Variant(&info, &format_args!("{name}/index.m3u8")));
        }
        Some(out.finish())
    }

    fn multivariant<'a>(
        &self,
        folder: &str,
        least_bps: u64,
        carried: &'a str,
    ) -> Option<PlaylistWriter<'a>> {
        let init = &self.listed().last()?.init;
        let (mut bits, mut us) = (0, 0);
        for segment in self.listed() {
            bits += segment.bytes.len() as u64 * 8;
            us += segment.us;
        }
        let average = bits * 1_000_000 / us.max(1);
        let video = init.tracks.video.as_ref().filter(|video| video.width > 0);
        let info = StreamInfo {
            peak_bps: self.peak_bps.max(average).max(least_bps),
            average_bps: Some(average.max(least_bps)),
            codecs: Some(&init.head.codecs),
            resolution: video.map(|it| init.orientation.upright_size((it.width, it.height))),
            ..StreamInfo::default()
        };
        let mut out = PlaylistWriter::new(String::with_capacity(VARIANT_BYTES), carried);
        out.extend([Line::Start(9), Line::Variant(&info, &format_args!("{folder}index.m3u8"))]);
        Some(out)
    }

    /// The media playlist, a function of the state and `carried`, which is appended to all names.
    /// `None`: no segment is whole yet.
    #[must_use]
    pub fn playlist(&self, carried: &str) -> Option<String> {
        let target_s = self.target_s?;
        let first = self.listed().next()?;
        let open = self.open.as_ref().filter(|open| open.offers_parts);
        let bytes = 1_024 + self.segments.len() * (LINES_BYTES + carried.len());
        let mut out = PlaylistWriter::new(String::with_capacity(bytes), carried);
        let edge_us =
            self.open.as_ref().or_else(|| self.segments.back()).map_or(0, |last| last.begins.0);
        let parts_from = edge_us.saturating_sub(PARTS_TARGETS * target_s * 1_000_000);
        let names_parts = |segment: &Segment| {
            segment.offers_parts && !self.edge().ended && segment.begins.0 + segment.us > parts_from
        };
        // The head is the same in all playlists of a stream (rfc8216bis 6.2.1), whatever its frames
        // do.
        out.extend([
            Line::Start(9),
            Line::TargetDuration(target_s),
            Line::ServerControl { has_parts: self.has_parts == Some(true) },
            Line::MediaSequence(first.number),
            Line::DiscontinuitySequence(self.discontinuity_sequence),
        ]);

        let session = &self.session;
        let mut before = None;
        for segment in self.listed() {
            write_front(&mut out, segment, before);
            if names_parts(segment) {
                self.write_parts(&mut out, segment);
            }
            let uri = format_args!("{session}-{}.m4s", segment.number);
            out.push(Line::Segment(Decimal::ShortMicros(segment.us), &uri));
            before = Some(segment);
        }
        if let Some(open) = open {
            write_front(&mut out, open, before);
            self.write_parts(&mut out, open);
            let next = format_args!("{session}-{}.{}.m4s", open.number, open.parts.len());
            out.push(Line::PreloadHint(&next));
        } else if self.listed().any(names_parts) {
            // If a playlist with parts ends with a URI, hls.js takes that for the next segment's
            // too, and gives up when the next playlist names another.
            out.push(Line::Comment("The next segment has no parts."));
        }
        if self.edge().ended {
            out.push(Line::End);
        }
        Some(out.finish())
    }

    fn write_parts(&self, out: &mut PlaylistWriter<'_>, segment: &Segment) {
        for (index, part) in segment.parts.iter().enumerate() {
            out.push(Line::Part {
                duration: Decimal::ShortMicros(part.us.min(PART_US)),
                uri: &format_args!("{}-{}.{index}.m4s", self.session, segment.number),
                is_independent: part.independent,
            });
        }
    }
}

/// Writes the tags that a segment needs because it differs from the one before.
fn write_front(out: &mut PlaylistWriter<'_>, segment: &Segment, before: Option<&Segment>) {
    if segment.discontinuity {
        out.push(Line::Discontinuity);
    }
    if before.is_none_or(|before| before.init.name != segment.init.name) {
        out.push(Line::Map { uri: &segment.init.name, bytes: None });
    }
    if before.is_none() || segment.dated || segment.discontinuity {
        out.push(Line::Date(segment.wall_ms));
    }
}
