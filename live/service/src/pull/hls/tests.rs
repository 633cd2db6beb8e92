//! Sources whose segments are text, without the pacer. Real media is in the end-to-end tests.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use axum::{
    body::Body,
    http::{StatusCode, Uri},
};
use futures_util::{StreamExt as _, stream};
use live_core::{
    media::{Frame, Time, Unit},
    mp4::{SegmentDemuxer, UnplayableFile},
};
use parking_lot::Mutex;
use proto::media::MediaKind;
use reqwest::Url;
use tokio::net::TcpListener;

use super::{HlsReader, PullError, PullProgress, rendition::MISSED};
use crate::testing::within;

const BOTH: &str = "#EXTM3U\n#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=a,URI=a.m3u8\n\
    #EXT-X-STREAM-INF:AUDIO=a\nv.m3u8";
const END: &str = "#EXT-X-ENDLIST";
const DISCONTINUITY: &str = "#EXT-X-DISCONTINUITY";
const BROKEN: &str = "broken";

/// The segment `v7` has pictures at 7.0 and 7.5 s, and `a7` has audio there.
struct TextDemuxer;

impl SegmentDemuxer for TextDemuxer {
    fn read(&mut self, segment: &[u8], units: &mut Vec<Unit>) -> Result<(), UnplayableFile> {
        let name = String::from_utf8_lossy(segment).into_owned();
        let kind = if name.starts_with('v') { MediaKind::Video } else { MediaKind::Audio };
        let second: u64 = name[1..].parse().map_err(|_| UnplayableFile("no number".into()))?;
        for dts in [0, 500].map(|ms| Time::from_ms(second * 1_000 + ms)) {
            let data = name.clone().into();
            units.push(Unit::Frame(Frame { kind, dts, pts: dts, keyframe: true, data }));
        }
        Ok(())
    }

    fn left_out(&self) -> Option<&UnplayableFile> {
        None
    }
}

/// A playlist of tags, and of segments that last a second.
fn playlist(lines: &[&str]) -> String {
    format!("#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXT-X-MAP:URI=init\n{}", lines.join("\n"))
}

/// Serves `index.m3u8`. A path gives its answers in turn, and then the last again; a number is a
/// status, and [`BROKEN`] a download that breaks off. Any other path answers with its own name.
async fn serve(answers: &[(&str, &str)]) -> Url {
    let mut files: BTreeMap<String, VecDeque<String>> = BTreeMap::new();
    for (path, answer) in answers {
        files.entry((*path).to_owned()).or_default().push_back((*answer).to_owned());
    }
    let files = Arc::new(Mutex::new(files));
    let answer = move |uri: Uri| {
        let name = &uri.path()[1..];
        let body = match files.lock().get_mut(name) {
            Some(answers) if answers.len() > 1 => answers.pop_front().unwrap(),
            Some(answers) => answers[0].clone(),
            None => name.to_owned(),
        };
        let status = body.parse().unwrap_or(StatusCode::OK);
        // The head must be on its way before the body fails.
        let failure = stream::iter((body == BROKEN).then_some(())).then(|()| async {
            tokio::task::yield_now().await;
            Err(std::io::Error::other(BROKEN))
        });
        std::future::ready((status, Body::from_stream(stream::iter([Ok(body)]).chain(failure))))
    };

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/index.m3u8", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, axum::Router::new().fallback(answer)).await });
    url.parse().unwrap()
}

struct Played {
    /// Each frame's segment, and its milliseconds since the first frame.
    frames: Vec<(String, u64)>,
    end: String,
    fault: Option<String>,
}

impl Played {
    /// The segments in the order in which they began.
    fn segments(&self) -> String {
        let mut names: Vec<&str> = Vec::new();
        for (name, _) in &self.frames {
            if !names.contains(&name.as_str()) {
                names.push(name);
            }
        }
        names.join(" ")
    }

    fn start_ms(&self, segment: &str) -> u64 {
        self.frames.iter().find(|(name, _)| name == segment).unwrap().1
    }

    fn has_ended(&self) -> bool {
        self.end == PullError::Ended.to_string()
    }
}

async fn play(url: &Url, progress: &PullProgress) -> Played {
    let opened = HlsReader::open(url, true, progress, |_| Ok(Box::new(TextDemuxer))).await;
    let mut reader = opened.unwrap();
    let mut frames = Vec::new();
    let mut first = None;
    loop {
        match within("the next frame", reader.next()).await.map(|piece| piece.into_unit()) {
            Ok(Some(Unit::Frame(frame))) => {
                let ms = frame.dts.since(*first.get_or_insert(frame.dts)) / 1_000;
                frames.push((String::from_utf8_lossy(&frame.data).into_owned(), ms));
            }
            Ok(other) => panic!("no frame: {other:?}"),
            Err(end) => return Played { frames, end: end.to_string(), fault: reader.left_out() },
        }
    }
}

async fn play_both(video: &[&str], audio: &[&str]) -> Played {
    let answers =
        [("index.m3u8", BOTH), ("v.m3u8", &playlist(video)), ("a.m3u8", &playlist(audio))];
    play(&serve(&answers).await, &PullProgress::default()).await
}

#[tokio::test]
async fn a_finished_playlist_goes_on_at_the_segment_that_failed_and_is_played_once() {
    let text = playlist(&["#EXT-X-PLAYLIST-TYPE:VOD", "v1", "v2", "v3", "v4"]);
    let answers =
        [("index.m3u8", &*text), ("v1", "503"), ("v1", "v1"), ("v4", "403"), ("v4", "v4")];
    let url = serve(&answers).await;
    let progress = PullProgress::default();

    let first = play(&url, &progress).await;
    assert_eq!(first.segments(), "v1 v2 v3");
    assert_eq!(first.end, "the server answers 403 Forbidden for a segment");
    assert!(progress.has_unread());

    for expected in ["v4", ""] {
        let played = play(&url, &progress).await;
        assert_eq!((played.segments().as_str(), played.has_ended()), (expected, true));
    }
    assert_eq!(play(&url, &PullProgress::after_end()).await.segments(), "");
}

#[tokio::test]
async fn a_live_playlist_is_followed_through_a_bad_answer_and_missed_segments_are_a_fault() {
    let first = playlist(&["v0", "v1", "v2"]);
    let last = playlist(&["#EXT-X-MEDIA-SEQUENCE:5", "v5", END]);
    let url = serve(&[("index.m3u8", &first), ("index.m3u8", ""), ("index.m3u8", &last)]).await;

    let played = play(&url, &PullProgress::default()).await;
    assert_eq!(played.segments(), "v1 v2 v5");
    assert_eq!(played.fault.as_deref(), Some(MISSED));
}

#[tokio::test]
async fn a_missing_segment_of_a_live_playlist_does_not_stop_the_next_attempt() {
    let live = playlist(&["v0", "v1"]);
    let ended = playlist(&["v0", "v1", "v2", END]);
    let url = serve(&[("index.m3u8", &live), ("index.m3u8", &ended), ("v1", "403")]).await;
    let progress = PullProgress::default();

    assert!(!play(&url, &progress).await.has_ended());
    assert_eq!(play(&url, &progress).await.segments(), "v2");
}

#[tokio::test]
async fn renditions_are_in_sync_after_an_advertisement_whose_audio_is_longer() {
    let played = play_both(
        &["v50", DISCONTINUITY, "v0", DISCONTINUITY, "v52", "v53", END],
        &["a50", DISCONTINUITY, "a0", "a1", "a2", "a3", DISCONTINUITY, "a52", "a53", END],
    )
    .await;

    assert_eq!(played.frames.len(), 22);
    assert!(played.frames.is_sorted_by_key(|(_, ms)| *ms), "{:?}", played.frames);
    let starts = ["v0", "a0", "v53", "a53"].map(|segment| played.start_ms(segment));
    assert_eq!(starts, [1_000, 1_000, 6_000, 6_000]);
}

#[tokio::test]
async fn renditions_get_in_sync_again_after_such_an_advertisement_without_tags() {
    let played = play_both(
        &["v50", "v0", "v52", "v53", "v54", "v55", "v56", "v57", END],
        &["a50", "a0", "a1", "a2", "a3", "a52", "a53", "a54", "a55", "a56", "a57", END],
    )
    .await;

    assert_eq!(played.frames.len(), 38);
    assert_eq!(played.start_ms("v57"), played.start_ms("a57"), "{:?}", played.frames);
}

#[tokio::test]
async fn a_discontinuity_waits_for_live_audio_that_lists_its_own_later() {
    let video = playlist(&["v0", DISCONTINUITY, "v50", "v51", END]);
    let audio = ["a0", "a1", "a2", DISCONTINUITY, "a50", "a51", END];
    let url = serve(&[
        ("index.m3u8", BOTH),
        ("v.m3u8", &video),
        ("a.m3u8", &playlist(&audio[..3])),
        ("a.m3u8", &playlist(&audio)),
    ])
    .await;

    let played = play(&url, &PullProgress::default()).await;
    assert_eq!(["v51", "a51"].map(|segment| played.start_ms(segment)), [4_000; 2]);
}

#[tokio::test]
async fn audio_is_in_sync_after_a_long_gap_of_its_own() {
    let video: Vec<_> = (0..32).map(|second| format!("v{second}")).collect();
    let video: Vec<_> = video.iter().map(String::as_str).chain([END]).collect();
    let played = play_both(&video, &["a0", "#EXT-X-GAP\n#EXTINF:30,\ngap", "a31", END]).await;

    assert_eq!(["v31", "a31"].map(|segment| played.start_ms(segment)), [31_000; 2]);
    assert_eq!(played.fault, None);
}

#[tokio::test]
async fn live_audio_begins_with_the_first_picture_and_outlasts_the_video() {
    let video = ["v0", "v1", "v2", "v3"];
    let audio = ["a0", "a1", "a2", "a3", "a4", "a5"];
    let url = serve(&[
        ("index.m3u8", BOTH),
        ("v.m3u8", &playlist(&video)),
        ("v.m3u8", &playlist(&[&video[..], &[END]].concat())),
        ("a.m3u8", &playlist(&audio[..3])),
        ("a.m3u8", &playlist(&audio[..5])),
        ("a.m3u8", &playlist(&[&audio[..], &[END]].concat())),
    ])
    .await;

    let played = play(&url, &PullProgress::default()).await;
    assert_eq!(played.segments(), "v2 a2 v3 a3 a4 a5");
    assert!(played.has_ended(), "{}", played.end);
}

#[tokio::test]
async fn audio_that_never_was_readable_is_left_out_with_a_fault() {
    for audio in ["a-damaged", "#EXT-X-KEY:METHOD=SAMPLE-AES"] {
        let played = play_both(&["v0", "v1", END], &[audio, END]).await;
        assert_eq!((played.segments().as_str(), played.has_ended()), ("v0 v1", true));
        assert!(played.fault.unwrap().starts_with("the audio cannot be fetched"));
    }
}

#[tokio::test]
async fn audio_that_has_played_is_not_left_out_for_one_damaged_segment() {
    let (video, audio) = (playlist(&["v0", "v1", "v2", END]), playlist(&["a0", "a1", "a2", END]));
    let url = serve(&[
        ("index.m3u8", BOTH),
        ("v.m3u8", &video),
        ("a.m3u8", &audio),
        ("a1", "a-damaged"),
        ("a1", "a-damaged"),
        ("a1", "a1"),
    ])
    .await;
    let progress = PullProgress::default();

    // The second attempt begins with the damaged segment.
    for _ in 0..2 {
        let played = play(&url, &progress).await;
        assert_eq!((played.has_ended(), played.fault), (false, None));
    }
    let played = play(&url, &progress).await;
    assert!(played.has_ended() && played.segments().contains("a2"), "{}", played.segments());
}

#[tokio::test]
async fn a_download_that_breaks_off_is_repeated_once() {
    let text = playlist(&["v0", "v1", END]);
    let url = serve(&[("index.m3u8", &text), ("v0", BROKEN), ("v0", "v0"), ("v1", BROKEN)]).await;

    let played = play(&url, &PullProgress::default()).await;
    assert_eq!((played.segments().as_str(), played.has_ended()), ("v0", false));
}

#[tokio::test]
async fn ranges_are_cut_from_a_whole_answer_and_a_key_has_its_limit() {
    let text = playlist(&[
        "#EXT-X-BYTERANGE:2@1\nall\n#EXT-X-BYTERANGE:2\nall",
        "#EXT-X-KEY:METHOD=AES-128,URI=longer-than-a-key\nv3",
        END,
    ]);
    let url = serve(&[("index.m3u8", &text), ("all", "-v1v2-")]).await;

    let played = play(&url, &PullProgress::default()).await;
    assert_eq!(played.segments(), "v1 v2");
    assert_eq!(played.end, "a key of the source has more than 16 bytes");
}
