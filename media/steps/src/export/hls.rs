//! Playlists of HLS exports (RFC 8216).

use aws_lc_rs::cipher::{AES_128, EncryptionContext, PaddedBlockEncryptingKey, UnboundCipherKey};
use live_core::hls::{Decimal, KeyInfo, Line, PlaylistWriter, StreamInfo, Tag};
use media_model::{Fault, FaultKind};

use crate::number::whole;

/// What `ffmpeg` gets as the key's URI. The caller's replaces it.
pub(crate) const KEY_URI: &str = "key";

/// A media playlist as `ffmpeg` wrote it.
#[derive(Debug)]
pub(crate) struct Playlist(pub(crate) String);

impl Playlist {
    /// The seconds of each segment.
    pub(crate) fn durations(&self) -> Vec<f64> {
        let tags = self.0.lines().filter_map(Tag::read).filter(|tag| tag.name == "EXTINF");
        tags.map(|tag| tag.duration_s().unwrap_or_default()).collect()
    }

    /// With this URI for its init segment. A key follows that, which leaves it clear.
    pub(crate) fn with_init_segment(&self, uri: &str, key: Option<SegmentKey>) -> Self {
        let info = KeyInfo { method: "AES-128", uri: KEY_URI, ..KeyInfo::default() };
        let key = key.map(|key| KeyInfo { iv: key.iv, ..info }.attributes());
        let map = [Line::Map { uri, bytes: None }];
        let tags = PlaylistWriter::text_of(map.into_iter().chain(key.as_deref().map(Line::Key)));
        let tags = tags.trim_end();

        let lines = self.0.lines();
        let lines = lines.map(|line| if line.starts_with("#EXT-X-MAP:") { tags } else { line });
        Self(lines.collect::<Vec<_>>().join("\n"))
    }

    /// Its text with other URIs for the segments and the key.
    pub(crate) fn rewrite(&self, uris: &[String], key_url: Option<&str>) -> String {
        let (mut uris, mut text) = (uris.iter(), String::new());
        for line in self.0.lines() {
            match key_url {
                Some(url) if line.starts_with("#EXT-X-KEY:") => {
                    text += &line.replace(&format!("\"{KEY_URI}\""), &format!("\"{url}\""));
                }
                _ if is_uri(line) => text += uris.next().map_or(line, String::as_str),
                // Players divide by it, and a very short video rounds to it.
                _ if line == "#EXT-X-TARGETDURATION:0" => text += "#EXT-X-TARGETDURATION:1",
                _ => text += line,
            }
            text.push('\n');
        }
        text
    }
}

/// The key of whole segments (section 5.2).
#[derive(Clone, Copy)]
pub(crate) struct SegmentKey {
    pub(crate) secret: [u8; 16],
    /// `None`: the sequence number of each segment.
    pub(crate) iv: Option<u128>,
}

impl SegmentKey {
    /// Encrypts the segment with this sequence number.
    pub(crate) fn encrypt(self, mut segment: Vec<u8>, number: u64) -> Result<Vec<u8>, Fault> {
        let iv = self.iv.unwrap_or_else(|| number.into()).to_be_bytes();
        UnboundCipherKey::new(&AES_128, &self.secret)
            .and_then(PaddedBlockEncryptingKey::cbc_pkcs7)
            .and_then(|key| {
                key.less_safe_encrypt(&mut segment, EncryptionContext::Iv128(iv.into()))
            })
            .map_err(|_| Fault::new(FaultKind::WorkerDied, "a segment could not be encrypted"))?;
        Ok(segment)
    }
}

fn is_uri(line: &str) -> bool {
    !line.is_empty() && !line.starts_with('#')
}

/// A variant stream.
#[derive(Debug)]
pub(crate) struct Variant {
    pub(crate) uri: String,
    /// The bytes and seconds of each segment.
    pub(crate) segments: Vec<(u64, f64)>,
    /// Width, height and frame rate.
    pub(crate) video: Option<(u32, u32, f64)>,
    /// As in RFC 6381, if all are known.
    pub(crate) codecs: Option<String>,
}

/// The multivariant playlist.
pub(crate) fn multivariant(variants: &[Variant]) -> String {
    let mut out = PlaylistWriter::default();
    out.extend([Line::Start(3), Line::IndependentSegments]);
    for Variant { uri, segments, video, codecs } in variants {
        let rate = |(bytes, seconds): (u64, f64)| whole(bytes as f64 * 8.0 / seconds.max(0.001));
        let average = rate(segments.iter().fold((0, 0.0), |sum, it| (sum.0 + it.0, sum.1 + it.1)));
        // A short last segment is mostly its key frame, and no peak (4.1).
        let longest = segments.iter().map(|(_, seconds)| *seconds).fold(0.0, f64::max);
        let full = segments.iter().filter(|(_, seconds)| *seconds >= longest / 2.0);
        let info = StreamInfo {
            peak_bps: full.copied().map(rate).fold(average, u32::max).into(),
            average_bps: Some(average.into()),
            codecs: codecs.as_ref().map(|codecs| codecs as _),
            has_codecs_last: true,
            resolution: video.map(|(width, height, _)| (width, height)),
            frame_rate: video.map(|(.., rate)| Decimal::Rounded(rate)),
            video_range: None,
        };
        out.push(Line::Variant(&info, uri));
    }
    out.finish()
}

#[cfg(test)]
mod tests {
    use super::{Playlist, Variant, multivariant};

    #[test]
    fn segments_and_the_key_get_the_callers_uris() {
        let text = "#EXT-X-KEY:METHOD=AES-128,URI=\"key\"\n#EXTINF:2.5,\ns0.ts\n#EXT-X-ENDLIST\n";
        let playlist = Playlist(text.into());
        assert_eq!(playlist.durations(), [2.5]);
        let expected = text.replace("s0.ts", "../a.ts").replace("key", "https://a.test/k?b=1");
        assert_eq!(playlist.rewrite(&["../a.ts".into()], Some("https://a.test/k?b=1")), expected);
    }

    #[test]
    fn the_bandwidth_is_the_peak_of_the_full_segments() {
        let variant = Variant {
            uri: "a.m3u8".into(),
            segments: vec![(1_000, 2.0), (2_000, 2.0), (600, 0.5)],
            video: Some((320, 180, 25.0)),
            codecs: Some("avc1.4d401e".into()),
        };
        assert!(multivariant(&[variant]).ends_with(
            ":BANDWIDTH=8000,AVERAGE-BANDWIDTH=6400,RESOLUTION=320x180,FRAME-RATE=25.000,\
             CODECS=\"avc1.4d401e\"\na.m3u8\n"
        ));
    }
}
