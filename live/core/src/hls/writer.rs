//! The writer of all playlists (RFC 8216, and rfc8216bis for low latency).
//!
//! A caller lists what its playlist holds as [`Line`]s. The writer knows the tags, the order of
//! their attributes and their quoting. Caches and edges compare playlists, so their bytes are
//! stable. [`Line::Segment`] and [`Line::Part`] are on a hot path, and allocate nothing.

use std::{
    fmt::{self, Display, Write as _},
    ops::Range,
};

use super::PART_US;
use crate::utc::Utc;

/// A tag, with the URI that follows it if it has one.
pub enum Line<'a> {
    /// The start of a playlist, with its protocol version.
    Start(u8),
    /// The longest duration of a segment, in seconds.
    TargetDuration(u64),
    /// Offers blocking reloads, and parts of up to [`PART_US`] if the stream has them.
    ServerControl { has_parts: bool },
    /// The number of the first segment.
    MediaSequence(u64),
    /// The number of discontinuities before the first segment.
    DiscontinuitySequence(u64),
    /// Promises that segments are only added.
    Event,
    /// Promises that the playlist does not change.
    Vod,
    /// Promises that every segment decodes without the others.
    IndependentSegments,
    /// Marks a jump of timestamps or a change of encoding before the next segment.
    Discontinuity,
    /// When the next segment begins, in milliseconds since 1970.
    Date(u64),
    /// The init segment, which is a whole file or its first `bytes`.
    Map { uri: &'a str, bytes: Option<u64> },
    /// A key, by the attributes of a [`KeyInfo`] or of a key server.
    Key(&'a str),
    /// A key that a multivariant playlist announces, by the same attributes.
    SessionKey(&'a str),
    /// A segment that is a whole file, with its seconds.
    Segment(Decimal, &'a dyn Display),
    /// A segment that is a byte range of a file, with its seconds.
    SegmentRange(Decimal, &'a str, Range<u64>),
    /// A part, with its seconds. Its URI is not checked for quotes.
    Part { duration: Decimal, uri: &'a dyn Display, is_independent: bool },
    /// The URI of the next part, which is not checked for quotes.
    PreloadHint(&'a dyn Display),
    /// Says that no more segments come.
    End,
    /// An audio or subtitle track. All variants after it offer its group.
    Media(&'a Alternative<'a>),
    /// A variant stream and the URI of its playlist.
    Variant(&'a StreamInfo<'a>, &'a dyn Display),
    /// Text that players ignore.
    Comment(&'a str),
}

/// A number with the decimals that its kind of playlist has.
#[derive(Clone, Copy, Debug)]
pub enum Decimal {
    /// Thousandths, with three decimals.
    Millis(u64),
    /// Millionths, with six decimals.
    Micros(u64),
    /// Millionths, cut off after five decimals.
    ShortMicros(u64),
    /// Rounded to three decimals.
    Rounded(f64),
}

/// The attributes of a variant stream (4.3.4.2).
#[derive(Default)]
pub struct StreamInfo<'a> {
    pub peak_bps: u64,
    pub average_bps: Option<u64>,
    /// Names of RFC 6381, with commas between them.
    pub codecs: Option<&'a dyn Display>,
    /// Whether the codecs follow the attributes of the video, as in exports.
    pub has_codecs_last: bool,
    /// Width and height, in pixels.
    pub resolution: Option<(u32, u32)>,
    pub frame_rate: Option<Decimal>,
    /// `SDR`, `HLG` or `PQ`.
    pub video_range: Option<&'a str>,
}

/// An alternative rendition: an audio or subtitle track of a group (4.3.4.1).
#[derive(Debug, Default)]
pub struct Alternative<'a> {
    /// Whether it is subtitles, and not audio.
    pub is_subtitles: bool,
    pub group: &'a str,
    /// What players show in their menus.
    pub name: String,
    /// A BCP 47 tag.
    pub language: Option<String>,
    pub is_default: bool,
    /// Whether a player may choose it by the viewer's language.
    pub is_autoselected: bool,
    pub is_machine_generated: bool,
    pub channels: Option<u32>,
    /// The URI of its playlist. `None`: it is in the segments of the variants.
    pub uri: Option<&'a str>,
}

/// Where players get a key, and how they use it (4.3.2.4).
#[derive(Debug, Default)]
pub struct KeyInfo<'a> {
    pub method: &'a str,
    pub uri: &'a str,
    pub iv: Option<u128>,
    /// The key's id, which Widevine needs.
    pub id: Option<u128>,
    pub format: Option<&'a str>,
    pub format_version: Option<u8>,
}

/// A playlist, or a run of its lines, that is being written.
#[derive(Debug, Default)]
pub struct PlaylistWriter<'a> {
    text: String,
    /// The question mark and the query, or two empty strings.
    query: [&'a str; 2],
    /// The attributes by which variants offer the groups written so far.
    groups: String,
}

impl<'a> PlaylistWriter<'a> {
    /// Continues `text`. The `query`, which must have no quotes, is appended to the URIs of
    /// variants, init segments, segments and parts.
    #[must_use]
    pub const fn new(text: String, query: &'a str) -> Self {
        let mark = if query.is_empty() { "" } else { "?" };
        Self { text, query: [mark, query], groups: String::new() }
    }

    /// The text of these lines.
    pub fn text_of<'l>(lines: impl IntoIterator<Item = Line<'l>>) -> String {
        let mut out = Self::default();
        out.extend(lines);
        out.finish()
    }

    /// Copies a multivariant playlist, and offers these tracks with all its variants.
    #[must_use]
    pub fn with_tracks(playlist: &str, tracks: &[Alternative<'_>]) -> String {
        let mut out = Self::default();
        let mut tracks = tracks.iter().map(Line::Media);
        for line in playlist.lines() {
            let is_variant = line.starts_with("#EXT-X-STREAM-INF:");
            if is_variant {
                out.extend(&mut tracks);
            }
            out.text.extend([line, if is_variant { out.groups.as_str() } else { "" }, "\n"]);
        }
        out.finish()
    }

    /// How many bytes are written.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.text.len()
    }

    /// All that is written.
    #[must_use]
    pub fn finish(self) -> String {
        self.text
    }

    /// Appends a line.
    pub fn push(&mut self, line: Line<'_>) {
        // Writing to a string cannot fail.
        let _ = self.write(line);
        self.text.push('\n');
    }

    fn write(&mut self, line: Line<'_>) -> fmt::Result {
        let Self { text: out, query, groups } = self;
        match line {
            Line::Start(version) => write!(out, "#EXTM3U\n#EXT-X-VERSION:{version}")?,
            Line::TargetDuration(seconds) => write!(out, "#EXT-X-TARGETDURATION:{seconds}")?,
            Line::ServerControl { has_parts } => {
                out.push_str("#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES");
                if has_parts {
                    let [part, back] = [PART_US, 3 * PART_US].map(Decimal::ShortMicros);
                    write!(out, ",PART-HOLD-BACK={back}\n#EXT-X-PART-INF:PART-TARGET={part}")?;
                }
            }
            Line::MediaSequence(number) => write!(out, "#EXT-X-MEDIA-SEQUENCE:{number}")?,
            Line::DiscontinuitySequence(n) => write!(out, "#EXT-X-DISCONTINUITY-SEQUENCE:{n}")?,
            Line::Event => out.push_str("#EXT-X-PLAYLIST-TYPE:EVENT"),
            Line::Vod => out.push_str("#EXT-X-PLAYLIST-TYPE:VOD"),
            Line::IndependentSegments => out.push_str("#EXT-X-INDEPENDENT-SEGMENTS"),
            Line::Discontinuity => out.push_str("#EXT-X-DISCONTINUITY"),
            Line::Date(ms) => write!(out, "#EXT-X-PROGRAM-DATE-TIME:{}", Utc::from_unix_ms(ms))?,
            Line::Map { uri, bytes } => {
                out.push_str("#EXT-X-MAP:URI=\"");
                push_quotable(out, uri);
                out.extend(query.iter().copied().chain(["\""]));
                bytes.map_or(Ok(()), |bytes| write!(out, ",BYTERANGE=\"{bytes}@0\""))?;
            }
            Line::Key(attributes) => out.extend(["#EXT-X-KEY:", attributes]),
            Line::SessionKey(attributes) => out.extend(["#EXT-X-SESSION-KEY:", attributes]),
            Line::Segment(duration, uri) => {
                write!(out, "#EXTINF:{duration},\n{uri}")?;
                out.extend(*query);
            }
            Line::SegmentRange(duration, uri, Range { start, end }) => {
                let bytes = end.saturating_sub(start);
                write!(out, "#EXTINF:{duration},\n#EXT-X-BYTERANGE:{bytes}@{start}\n{uri}")?;
                out.extend(*query);
            }
            Line::Part { duration, uri, is_independent } => {
                write!(out, "#EXT-X-PART:DURATION={duration},URI=\"{uri}")?;
                out.extend(*query);
                out.push_str(if is_independent { "\",INDEPENDENT=YES" } else { "\"" });
            }
            Line::PreloadHint(uri) => {
                write!(out, "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"{uri}")?;
                out.extend(query.iter().copied().chain(["\""]));
            }
            Line::End => out.push_str("#EXT-X-ENDLIST"),
            Line::Media(track) => track.write(out, groups),
            Line::Variant(info, uri) => {
                info.write(out);
                write!(out, "{groups}\n{uri}")?;
                out.extend(*query);
            }
            Line::Comment(text) => out.extend(["# ", text]),
        }
        Ok(())
    }
}

impl<'l> Extend<Line<'l>> for PlaylistWriter<'_> {
    fn extend<T: IntoIterator<Item = Line<'l>>>(&mut self, lines: T) {
        lines.into_iter().for_each(|line| self.push(line));
    }
}

impl Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Millis(n) => write!(f, "{}.{:03}", n / 1_000, n % 1_000),
            Self::Micros(n) => write!(f, "{}.{:06}", n / 1_000_000, n % 1_000_000),
            Self::ShortMicros(n) => write!(f, "{}.{:05}", n / 1_000_000, n % 1_000_000 / 10),
            Self::Rounded(number) => write!(f, "{number:.3}"),
        }
    }
}

impl StreamInfo<'_> {
    fn write(&self, out: &mut String) {
        let _ = write!(out, "#EXT-X-STREAM-INF:BANDWIDTH={}", self.peak_bps);
        attribute(out, "AVERAGE-BANDWIDTH", self.average_bps);
        quoted(out, "CODECS", self.codecs.filter(|_| !self.has_codecs_last));
        if let Some((width, height)) = self.resolution {
            let _ = write!(out, ",RESOLUTION={width}x{height}");
        }
        attribute(out, "FRAME-RATE", self.frame_rate);
        attribute(out, "VIDEO-RANGE", self.video_range);
        quoted(out, "CODECS", self.codecs.filter(|_| self.has_codecs_last));
    }
}

impl Alternative<'_> {
    /// Writes its tag, and adds its group to `groups`. A variant offers one group of each type.
    fn write(&self, out: &mut String, groups: &mut String) {
        let kind = if self.is_subtitles { "SUBTITLES" } else { "AUDIO" };
        if !groups.contains(kind) {
            quoted(groups, kind, Some(self.group));
        }

        let yes_or_no = |is_so| Some(if is_so { "YES" } else { "NO" });
        let origin = self.is_machine_generated.then_some("public.machine-generated");
        out.extend(["#EXT-X-MEDIA:TYPE=", kind]);
        quoted(out, "GROUP-ID", Some(self.group));
        quoted(out, "NAME", Some(&self.name));
        quoted(out, "LANGUAGE", self.language.as_ref());
        attribute(out, "DEFAULT", yes_or_no(self.is_default));
        attribute(out, "AUTOSELECT", yes_or_no(self.is_autoselected));
        quoted(out, "CHARACTERISTICS", origin);
        quoted(out, "CHANNELS", self.channels);
        quoted(out, "URI", self.uri);
    }
}

impl KeyInfo<'_> {
    /// Its attribute list.
    #[must_use]
    pub fn attributes(&self) -> String {
        let hexadecimal = |number: u128| format!("0x{number:032x}");
        let mut out = format!("METHOD={}", self.method);
        quoted(&mut out, "URI", Some(self.uri));
        attribute(&mut out, "IV", self.iv.map(hexadecimal));
        attribute(&mut out, "KEYID", self.id.map(hexadecimal));
        quoted(&mut out, "KEYFORMAT", self.format);
        quoted(&mut out, "KEYFORMATVERSIONS", self.format_version);
        out
    }
}

/// Appends an attribute to a list, if it has a value.
fn attribute(out: &mut String, name: &str, value: Option<impl Display>) {
    if let Some(value) = value {
        let _ = write!(out, ",{name}={value}");
    }
}

/// Appends an attribute whose value is a quoted string, if it has one.
fn quoted(out: &mut String, name: &str, value: Option<impl Display>) {
    if let Some(value) = value {
        out.extend([",", name, "=\""]);
        push_quotable(out, value);
        out.push('"');
    }
}

/// Appends a value without quotes and control characters, which a quoted string cannot escape
/// (4.2).
fn push_quotable(out: &mut String, value: impl Display) {
    let is_forbidden = |letter: char| letter == '"' || letter.is_control();
    let start = out.len();
    let _ = write!(out, "{value}");
    if out.split_at(start).1.contains(is_forbidden) {
        let value = out.split_off(start);
        out.push_str(&value.replace(is_forbidden, ""));
    }
}

#[cfg(test)]
mod tests {
    use super::{Alternative, Line, PlaylistWriter, StreamInfo};

    #[test]
    fn a_name_cannot_leave_its_quotes_and_a_variant_offers_each_group_once() {
        let name = "a\",URI=\"b\r\n".into();
        let track = Alternative { group: "g", name, ..Alternative::default() };
        let info = StreamInfo { peak_bps: 1, ..StreamInfo::default() };
        let lines = [Line::Media(&track), Line::Media(&track), Line::Variant(&info, &"v.m3u8")];
        let tag =
            "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"g\",NAME=\"a,URI=b\",DEFAULT=NO,AUTOSELECT=NO\n";
        assert_eq!(
            PlaylistWriter::text_of(lines),
            format!("{tag}{tag}#EXT-X-STREAM-INF:BANDWIDTH=1,AUDIO=\"g\"\nv.m3u8\n")
        );
    }
}
