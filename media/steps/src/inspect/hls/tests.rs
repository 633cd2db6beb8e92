//! The rules for playlists and segments, each on a planted fault.

use media_model::inspection::Inspect;

use super::{HlsSource, SegmentPacket, judge};
use crate::inspect::Detector;

const MULTIVARIANT: &str = "#EXTM3U\n#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"a\",NAME=\"x, y\"\n\
    #EXT-X-STREAM-INF:BANDWIDTH=9,CODECS=\"avc1.4d401f,mp4a.40.2\",RESOLUTION=2x2,AUDIO=\"a\"\nv\n";
const MEDIA: &str = "#EXTM3U\r\n#EXT-X-VERSION:3\n#EXT-X-TARGETDURATION:4\n# a comment\n\
    #EXT-X-PLAYLIST-TYPE:VOD\n#EXTINF:4.0,\na\n\n#EXTINF:4.4,\nb\n#EXT-X-ENDLIST\n";

/// The findings as `Name@start`. Both segments have video at these times, and the first has audio.
fn found(edit: (&str, &str), second: &[f64], has_audio: bool) -> Vec<String> {
    let playlists = &[MULTIVARIANT, MEDIA].map(|text| text.replace(edit.0, edit.1));
    let mut detector = Detector::new(&Inspect::default()).unwrap();
    let source = HlsSource { playlists, segments: &[0..100, 100..200] };
    let mut rules = judge(source, 8.4, &mut detector.episodes);
    for (offset, times, has_audio) in [(0, &[10.0, 13.96][..], true), (100, second, has_audio)] {
        for time in times {
            rules.add(SegmentPacket { offset, stream: 0, times: Some([*time, time + 0.08]) });
        }
        if has_audio {
            rules.add(SegmentPacket { offset: offset + 99, stream: 1, times: None });
        }
    }
    rules.finish(&mut detector.episodes);
    detector.finish();
    let ended = std::iter::from_fn(|| detector.poll()).filter(|it| it.end.is_some());
    ended.map(|it| format!("{}@{}", it.name, it.start.0)).collect()
}

#[test]
fn each_fault_of_a_playlist_has_its_name() {
    assert_eq!(found(("", ""), &[14.0], true), [""; 0]);
    for (edit, name) in [
        (("#EXTM3U\r", "\u{feff}#EXTM3U"), "HLSBadM3u8Format"),
        (("#EXTM3U\r", "\n#EXTM3U"), "HLSBadM3u8Format"),
        (("=9,", "=9, "), "HLSBadM3u8Format"),
        (("\nb\n", "\nb\u{1}\n"), "HLSBadM3u8Format"),
        (("BANDWIDTH=9,", ""), "HLSInvalidMasterM3u8"),
        (("BANDWIDTH=9", "BANDWIDTH=9.5"), "HLSInvalidMasterM3u8"),
        (("GROUP-ID=\"a\"", "GROUP-ID=\"b\""), "HLSInvalidMasterM3u8"),
        (("\nv\n", "\n"), "HLSInvalidMasterM3u8"),
        (("RESOLUTION=2x2,", ""), "HLSMasterM3u8Recommended"),
        (("4.4", "4.6"), "HLSInvalidMediaM3u8"),
        (("#EXT-X-TARGETDURATION:4\n", ""), "HLSInvalidMediaM3u8"),
        (("VERSION:3", "VERSION:2"), "HLSInvalidMediaM3u8"),
        (("#EXTINF:4.4,\n", ""), "HLSInvalidMediaM3u8"),
        (("#EXT-X-PLAYLIST-TYPE:VOD\n", ""), "HLSMediaM3u8Recommended"),
    ] {
        assert_eq!(found(edit, &[14.0], true), [format!("{name}@0")], "{edit:?}");
    }
}

#[test]
fn times_may_jump_only_at_a_discontinuity_or_a_gap() {
    let jumps = ["HLSMediaSegmentsDTSJitterDeviation@4", "HLSMediaSegmentsPTSJitterDeviation@4"];
    assert_eq!(found(("", ""), &[16.0], true), jumps);
    assert_eq!(found(("", ""), &[1.0], true), jumps);
    let announced = ("a\n\n", "a\n#EXT-X-DISCONTINUITY\n");
    assert_eq!(found(announced, &[1.0], true), ["HLSMediaM3u8DiscontinuityExist@4"]);
    assert_eq!(found(("a\n\n", "a\n#EXT-X-GAP\n#EXTINF:2.0,\nx\n"), &[16.0], true), [""; 0]);
    assert_eq!(found(("4.0", "3.0"), &[14.0], true), [""; 0]);
}

#[test]
fn a_segment_without_audio_changes_the_number_of_streams() {
    assert_eq!(found(("", ""), &[14.0], false), ["HLSMediaSegmentsStreamNumChange@4"]);
}
