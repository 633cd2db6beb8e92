//! The audio encodings of cameras.

use bytes::Bytes;
use live_core::media::{LegacyCodec, PcmFormat};
use retina::client::Stream;

/// The library has no depacketizer for MPEG audio, and refuses to play a track without one. So the
/// track is described to it with this encoding, whose payloads it passes on unchanged.
const MPEG_ALIAS: &str = "u8";
/// The static payload type of MPEG audio, and its clock (RFC 3551 section 6).
const MPEG_PAYLOAD_TYPE: &str = "14";
const MPEG_CLOCK_HZ: &str = "90000";
/// Bytes before the audio in each of its payloads (RFC 2250 section 3.5).
const MPEG_HEADER_BYTES: usize = 4;

/// How an audio track gets into the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AudioEncoding {
    Aac,
    Legacy(LegacyCodec),
}

impl AudioEncoding {
    /// The encoding of a track, if it is supported audio.
    pub(super) fn of(stream: &Stream) -> Option<Self> {
        let channels = stream.channels().map_or(1, |channels| channels.get());
        let pcm = u8::try_from(channels).ok();
        let pcm = pcm.and_then(|channels| PcmFormat::new(stream.clock_rate_hz(), channels));
        match stream.encoding_name() {
            "mpeg4-generic" => Some(Self::Aac),
            "pcma" => pcm.map(LegacyCodec::Alaw).map(Self::Legacy),
            "pcmu" => pcm.map(LegacyCodec::Mulaw).map(Self::Legacy),
            MPEG_ALIAS => Some(Self::Legacy(LegacyCodec::Mpeg)),
            _ => None,
        }
    }

    /// The audio in what the library has depacketized.
    pub(super) fn audio_in(self, payload: &[u8]) -> Bytes {
        let header = if self == Self::Legacy(LegacyCodec::Mpeg) { MPEG_HEADER_BYTES } else { 0 };
        Bytes::copy_from_slice(payload.get(header..).unwrap_or_default())
    }
}

/// A session description with [`MPEG_ALIAS`] in place of MPEG audio. `None`: it has no such audio.
pub(super) fn with_mpeg_alias(description: &str) -> Option<String> {
    let mut sections: Vec<String> = description.split("\nm=").map(str::to_owned).collect();
    let (section, rtpmap) = sections.iter_mut().skip(1).find_map(|section| {
        let rtpmap = alias_rtpmap(section)?;
        Some((section, rtpmap))
    })?;

    // Of several lines for one payload type the library takes the last.
    *section = format!("{}\r\n{rtpmap}\r", section.trim_end());
    Some(format!("{}\r\n", sections.join("\nm=").trim_end()))
}

/// The line that gives a media section the alias, if its first format is MPEG audio.
fn alias_rtpmap(section: &str) -> Option<String> {
    let media_line = section.lines().next()?.strip_prefix("audio ")?;
    let payload_type = media_line.split_whitespace().nth(2)?;

    let prefix = format!("a=rtpmap:{payload_type} ");
    let clock_hz = match section.lines().find_map(|line| line.strip_prefix(&prefix)) {
        Some(encoding) => {
            let mut parts = encoding.trim().split('/');
            parts.next().filter(|name| name.eq_ignore_ascii_case("mpa"))?;
            parts.next()?
        }
        None if payload_type == MPEG_PAYLOAD_TYPE => MPEG_CLOCK_HZ,
        None => return None,
    };
    Some(format!("{prefix}{MPEG_ALIAS}/{clock_hz}"))
}

#[cfg(test)]
mod tests {
    use super::with_mpeg_alias;

    #[test]
    fn only_mpeg_audio_gets_the_alias() {
        let video = "m=video 0 RTP/AVP 96\r\na=rtpmap:96 H264/90000\r\n";
        for (audio, added) in [
            ("m=audio 0 RTP/AVP 14\r\na=control:1\r\n", Some("a=rtpmap:14 u8/90000\r\n")),
            (
                "m=audio 0 RTP/AVP 97\r\na=rtpmap:97 MPA/90000/2\r\n",
                Some("a=rtpmap:97 u8/90000\r\n"),
            ),
            ("m=audio 0 RTP/AVP 8\r\n", None),
            ("m=audio 0 RTP/AVP 14\r\na=rtpmap:14 PCMA/8000\r\n", None),
        ] {
            let first = with_mpeg_alias(&format!("v=0\r\n{audio}{video}"));
            assert_eq!(first, added.map(|added| format!("v=0\r\n{audio}{added}{video}")));

            let last = with_mpeg_alias(&format!("v=0\r\n{video}{audio}"));
            assert_eq!(last, added.map(|added| format!("v=0\r\n{video}{audio}{added}")));
        }
    }
}
