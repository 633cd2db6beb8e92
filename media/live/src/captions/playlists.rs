//! The playlists with captions, made from those that this node writes for the stream. Pure.

use std::time::Duration;

use live_core::hls::{Alternative, PlaylistWriter, Tag};

const END: &str = "#EXT-X-ENDLIST";
/// The tags that only video has.
const LEFT_OUT: [&str; 3] = ["#EXT-X-PART", "#EXT-X-PRELOAD-HINT", "#EXT-X-MAP"];

/// A whole segment of the stream.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Segment<'a> {
    /// The name of its file, without the extension.
    pub(super) name: &'a str,
    /// The file of its initialization section.
    pub(super) init: &'a str,
    pub(super) duration: Duration,
}

/// The stream's multivariant playlist with a group of subtitles, for the folder below it. `query`
/// is for the text track's playlist.
pub(super) fn multivariant(source: &str, language: Option<&str>, query: &str) -> String {
    let uri = format!("index.m3u8{}{query}", if query.is_empty() { "" } else { "?" });
    let track = Alternative {
        is_subtitles: true,
        group: "captions",
        name: "Captions".into(),
        language: language.map(String::from),
        is_default: true,
        is_autoselected: true,
        uri: Some(&uri),
        ..Alternative::default()
    };
    let playlist = PlaylistWriter::with_tracks(source, &[track]);
    let folder = |line: &str| if line.starts_with('#') { "" } else { "../" };
    playlist.lines().flat_map(|line| [folder(line), line, "\n"]).collect()
}

/// The text track's playlist: a file of WebVTT for each whole segment of the stream's.
pub(super) fn media(source: &str) -> String {
    let (mut playlist, mut whole) = (String::new(), 0);
    for line in source.lines().filter(|line| !LEFT_OUT.iter().any(|tag| line.starts_with(tag))) {
        if line.starts_with('#') {
            playlist.extend([line.split(",PART-HOLD-BACK").next().unwrap_or(line), "\n"]);
        } else {
            playlist.extend([&line.replacen(".m4s", ".vtt", 1), "\n"]);
        }
        if line == END || !line.starts_with('#') {
            whole = playlist.len();
        }
    }
    playlist.truncate(whole);
    playlist
}

/// The whole segments of a media playlist.
pub(super) fn segments(source: &str) -> Vec<Segment<'_>> {
    let (mut segments, mut init, mut duration) = (Vec::new(), "", Duration::ZERO);
    for line in source.lines() {
        let tag = Tag::read(line);
        if let Some(map) = tag.filter(|tag| tag.name == "EXT-X-MAP") {
            init = map.attribute("URI").and_then(|uri| uri.split('?').next()).unwrap_or_default();
        } else if let Some(info) = tag.filter(|tag| tag.name == "EXTINF") {
            let seconds = info.duration_s().unwrap_or_default();
            duration = Duration::try_from_secs_f64(seconds).unwrap_or_default();
        } else if let Some((name, _)) = line.split_once(".m4s").filter(|_| !line.starts_with('#')) {
            segments.push(Segment { name, init, duration });
        }
    }
    segments
}

#[cfg(test)]
mod tests {
    use super::{Duration, Segment, media, multivariant, segments};

    #[test]
    fn the_track_has_the_whole_segments_of_the_stream_and_no_parts() {
        let source = "#EXTM3U\n#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=1.05\n\
            #EXT-X-PART-INF:PART-TARGET=0.35\n#EXT-X-MAP:URI=\"a-1.mp4?k=v\"\n\
            #EXT-X-PART:DURATION=0.3,URI=\"a-7.0.m4s?k=v\"\n#EXTINF:2.50000,\na-7.m4s?k=v\n\
            #EXT-X-DISCONTINUITY\n#EXT-X-MAP:URI=\"a-2.mp4?k=v\"\n\
            #EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"a-8.0.m4s?k=v\"\n";
        assert_eq!(
            media(source),
            "#EXTM3U\n#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES\n#EXTINF:2.50000,\na-7.vtt?k=v\n"
        );
        let duration = Duration::from_millis(2_500);
        assert_eq!(segments(source), [Segment { name: "a-7", init: "a-1.mp4", duration }]);
        assert_eq!(media("a-7.m4s\n#EXT-X-ENDLIST\n"), "a-7.vtt\n#EXT-X-ENDLIST\n");
    }

    #[test]
    fn every_variant_has_the_one_track() {
        let source = "#EXTM3U\n#EXT-X-STREAM-INF:B=2\nindex.m3u8?k\n#EXT-X-STREAM-INF:B=1\n72/index.m3u8?k\n";
        assert_eq!(
            multivariant(source, Some("de"), "k"),
            "#EXTM3U\n#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID=\"captions\",NAME=\"Captions\",\
             LANGUAGE=\"de\",DEFAULT=YES,AUTOSELECT=YES,URI=\"index.m3u8?k\"\n\
             #EXT-X-STREAM-INF:B=2,SUBTITLES=\"captions\"\n../index.m3u8?k\n\
             #EXT-X-STREAM-INF:B=1,SUBTITLES=\"captions\"\n../72/index.m3u8?k\n"
        );
    }
}
