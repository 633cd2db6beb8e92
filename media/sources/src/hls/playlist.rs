//! The segments of a finished media playlist (RFC 8216 section 4). Pure.

use std::ops::Range;

use live_core::hls::Tag;
use media_model::{Fault, FaultKind};

use crate::segments::{Resource, Segments};

/// The tags that apply to the next segment.
#[derive(Default)]
struct Reader<'a> {
    found: Segments<'a>,
    sequence: u64,
    start: f64,
    duration: f64,
    range: Option<Range<u64>>,
    /// Where the last range ended.
    offset: u64,
    key: Option<(&'a str, Option<[u8; 16]>)>,
    is_gap: bool,
    has_end: bool,
}

/// Reads a media playlist.
///
/// # Errors
/// It is damaged, has no end, or needs what is not supported.
pub fn read_segments(text: &str) -> Result<Segments<'_>, Fault> {
    let mut reader = Reader::default();
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
        if let Some(tag) = Tag::read(line) {
            reader.take_tag(tag)?;
        } else if !line.starts_with('#') {
            reader.take_segment(line);
        }
    }
    if !reader.has_end {
        let message = "the HLS playlist has no end; pull it as a live stream instead";
        return Err(Fault::new(FaultKind::Endless, message));
    }
    if reader.found.media.is_empty() {
        return Err(Fault::new(FaultKind::NotMedia, "the HLS playlist has no segments"));
    }
    Ok(reader.found)
}

impl<'a> Reader<'a> {
    fn take_tag(&mut self, tag: Tag<'a>) -> Result<(), Fault> {
        let Tag { name, value } = tag;
        let damaged =
            || Fault::new(FaultKind::Truncated, format!("the HLS playlist has an invalid #{name}"));
        match name {
            "EXTINF" => self.duration = tag.duration_s().ok_or_else(damaged)?,
            "EXT-X-MEDIA-SEQUENCE" => {
                self.sequence = value.trim().parse().map_err(|_| damaged())?;
            }
            "EXT-X-BYTERANGE" => self.range = Some(range(value, self.offset).ok_or_else(damaged)?),
            "EXT-X-KEY" => match tag.attribute("METHOD") {
                Some("NONE") => self.key = None,
                Some("AES-128")
                    if matches!(tag.attribute("KEYFORMAT"), None | Some("identity")) =>
                {
                    let iv = tag.attribute("IV").map(|text| iv(text).ok_or_else(damaged));
                    self.key = Some((tag.attribute("URI").ok_or_else(damaged)?, iv.transpose()?));
                }
                _ => return Err(unsupported("is protected by DRM")),
            },
            "EXT-X-MAP" => {
                let part =
                    tag.attribute("BYTERANGE").map(|text| range(text, 0).ok_or_else(damaged));
                let uri = tag.attribute("URI").ok_or_else(damaged)?;
                let map = self.resource(uri, part.transpose()?);
                let is_same =
                    |known: &Resource<'_>| known.uri == map.uri && known.range == map.range;
                if self.found.media.is_empty() {
                    self.found.map = Some(map);
                } else if !self.found.map.as_ref().is_some_and(is_same) {
                    return Err(unsupported("changes its initialization segment"));
                }
            }
            "EXT-X-STREAM-INF" => return Err(damaged()),
            "EXT-X-GAP" => self.is_gap = true,
            "EXT-X-ENDLIST" => self.has_end = true,
            "EXT-X-PLAYLIST-TYPE" => self.has_end |= value.trim() == "VOD",
            _ => {}
        }
        Ok(())
    }

    fn take_segment(&mut self, uri: &'a str) {
        let range = self.range.take();
        self.offset = range.as_ref().map_or(0, |range| range.end);
        if !std::mem::take(&mut self.is_gap) {
            let resource = self.resource(uri, range);
            self.found.media.push((self.start, resource));
        }
        self.start += self.duration;
        self.sequence = self.sequence.wrapping_add(1);
    }

    fn resource(&self, uri: &'a str, range: Option<Range<u64>>) -> Resource<'a> {
        let numbered = u128::from(self.sequence).to_be_bytes();
        Resource { uri, range, key: self.key.map(|(uri, iv)| (uri, iv.unwrap_or(numbered))) }
    }
}

fn unsupported(what: &str) -> Fault {
    Fault::new(FaultKind::Unsupported, format_args!("the HLS source {what}"))
}

/// `LENGTH[@OFFSET]`.
fn range(text: &str, next: u64) -> Option<Range<u64>> {
    let (length, start) = match text.trim().split_once('@') {
        Some((length, start)) => (length, start.parse().ok()?),
        None => (text.trim(), next),
    };
    Some(start..start.checked_add(length.parse().ok().filter(|length| *length > 0)?)?)
}

fn iv(text: &str) -> Option<[u8; 16]> {
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X"))?;
    u128::from_str_radix(digits, 16).ok().map(u128::to_be_bytes)
}

#[cfg(test)]
mod tests {
    use super::{FaultKind, read_segments};

    #[test]
    fn ranges_follow_each_other_and_a_key_without_an_iv_takes_the_segments_number() {
        let text = "#EXTM3U\r\n#EXT-X-MEDIA-SEQUENCE:7\n#EXT-X-MAP:URI=\"a,b\",BYTERANGE=\"10@0\"\n\
            #EXTINF:2.5,\n#EXT-X-BYTERANGE:20@10\na\n#EXT-X-KEY:METHOD=AES-128,URI=\"k?x=1,2\"\n\
            #EXTINF:2,\n#EXT-X-BYTERANGE:5\na\n#EXT-X-GAP\n#EXTINF:2,\nmissing\n#EXT-X-ENDLIST";
        let found = read_segments(text).unwrap();
        assert_eq!(found.map.map(|map| (map.uri, map.range)), Some(("a,b", Some(0..10))));
        let media: Vec<_> =
            found.media.into_iter().map(|(at, one)| (at, one.range, one.key)).collect();
        let key = Some(("k?x=1,2", 8_u128.to_be_bytes()));
        assert_eq!(media, [(0.0, Some(10..30), None), (2.5, Some(30..35), key)]);
    }

    #[test]
    fn what_cannot_become_one_file_is_refused_by_its_kind() {
        for (text, kind) in [
            ("#EXTINF:2,\na", FaultKind::Endless),
            ("#EXT-X-ENDLIST", FaultKind::NotMedia),
            ("#EXT-X-KEY:METHOD=SAMPLE-AES,URI=\"k\"", FaultKind::Unsupported),
            ("#EXT-X-MAP:URI=\"a\"\nb\n#EXT-X-MAP:URI=\"c\"", FaultKind::Unsupported),
            ("#EXT-X-BYTERANGE:9@18446744073709551615", FaultKind::Truncated),
        ] {
            assert_eq!(read_segments(text).unwrap_err().kind, kind, "{text}");
        }
    }
}
