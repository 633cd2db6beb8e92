//! The segments of a rendition beside those of its source.

use std::sync::Arc;

use bytes::Bytes;
use live_core::{
    hls::{Follower, Segmenter, Settings},
    media::{Frame, Time, Unit, VideoCodec, VideoConfig},
};
use proto::media::MediaKind;

const WALL_MS: u64 = 1_800_000_000_000;

fn config(height: u32) -> Unit {
    let (codec, record) = (VideoCodec::Vp8, Bytes::new());
    Unit::Video(Arc::new(VideoConfig { codec, record, width: 640, height }))
}

/// At 10 frames a second, with a key frame every second.
fn frame(number: u64) -> Unit {
    let (at, data) = (Time::from_ms(number * 100), Bytes::from_static(b"frame"));
    let keyframe = number.is_multiple_of(10);
    Unit::Frame(Frame { kind: MediaKind::Video, dts: at, pts: at, keyframe, data })
}

/// The number of the segment that is open, and the head of the playlist.
fn position(segmenter: &Segmenter) -> (u64, Vec<String>) {
    let playlist = segmenter.playlist("").unwrap_or_default();
    let tags = playlist.lines().filter(|line| line.contains("SEQUENCE") || line.contains("DATE"));
    (segmenter.edge().segment, tags.map(str::to_owned).collect())
}

#[test]
fn a_rendition_joins_the_segments_of_its_source_and_again_after_it_has_lost_frames() {
    let mut source = Segmenter::new(Settings::default(), WALL_MS);
    let (mut own, mut follower) = (Segmenter::new(Settings::default(), 0), Follower::default());
    source.push(config(480), WALL_MS);
    follower.push(&mut own, &source, config(360), 0);
    let mut play = |numbers: std::ops::Range<u64>, is_encoded: bool| {
        for number in numbers {
            source.push(frame(number), WALL_MS + number * 100);
            if is_encoded {
                follower.push(&mut own, &source, frame(number - 5), WALL_MS + 777_777);
            }
        }
        (position(&source), position(&own))
    };
    play(0..35, false);
    let ((open, _), (own_open, head)) = play(35..110, true);
    assert_eq!(own_open, open);
    let first = open - 5;
    let expected = [
        format!("#EXT-X-MEDIA-SEQUENCE:{}", first + 2),
        format!("#EXT-X-DISCONTINUITY-SEQUENCE:{first}"),
        "#EXT-X-PROGRAM-DATE-TIME:2027-01-15T08:00:04.000Z".into(),
    ];
    assert_eq!(head, expected);
    play(110..155, false);
    let ((open, _), (own_open, _)) = play(155..230, true);
    assert_eq!(own_open, open);
}
