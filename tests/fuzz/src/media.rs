//! Fuzz targets for HLS requests, signed URLs, codec configurations and recording files.

use std::sync::Arc;

use bytes::Bytes;
use live_core::{
    hls::{Availability, LiveEdge, Query},
    media::{AudioCodec, AudioConfig, VideoCodec, VideoConfig},
    mp4::{
        AUDIO_TRACK, Tracks, VIDEO_TRACK,
        read::{BOX_BYTES_MAX, BoxWalker, FileSection},
    },
    record::{Mp4Concat, Template, finished, is_name},
    url_signing::{AccessRequest, AccessRules, Action, Protocol, StreamAccess, sign},
};

/// A query of a playlist.
pub fn hls_query(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(query) = Query::parse(text) else { return };
    assert!(
        !query.propagated.contains(['"', '\n', '\r', ' ']),
        "a query can write into a playlist"
    );
    let asks = query.propagated.split('&').any(|pair| pair.starts_with("_HLS_"));
    assert!(!asks, "a file's name asks for a playlist");
    assert_eq!(
        Query::parse(&query.propagated).map(|again| again.propagated),
        Ok(query.propagated),
        "a query changes on its way"
    );
    let edge = LiveEdge { segment: 1_000, parts: 2, parts_before: 6, listed: true, ended: false };
    if let Some(ask) = query.blocking_reload {
        let far = ask.segment > 1_001;
        assert_eq!(
            edge.availability(Some(ask)) == Availability::TooFar,
            far || ask.part.is_some_and(|part| ask.segment >= 1_000 && part > 11)
        );
    }
}

/// A stream name, `?`, and a query: a signature for another stream or time must never be accepted.
pub fn signed_url(data: &[u8]) {
    const NOW_S: u64 = 0x6942_1234;
    let Ok(text) = std::str::from_utf8(data) else { return };
    let (stream, query) = text.split_once('?').unwrap_or((text, ""));
    let play = AccessRules { keys: vec!["key".into()], ..AccessRules::default() };
    let gate = StreamAccess { play, ..StreamAccess::default() };
    let check = |stream, query: &str| {
        let visit = AccessRequest {
            action: Action::Play,
            protocol: Protocol::Hls,
            app: None,
            stream,
            query,
            referer: None,
            address: None,
        };
        gate.check(&visit, NOW_S)
    };
    if check(stream, query).is_ok() {
        let mut pairs = query.split('&').filter_map(|pair| pair.strip_prefix("txTime="));
        let until_s = pairs.next().and_then(|time| u64::from_str_radix(time, 16).ok());
        assert!(until_s.is_some_and(|until_s| until_s >= NOW_S), "a URL is good for ever");
    }
    let signed = sign("key", stream, NOW_S + 60);
    for (cut, _) in stream.char_indices().skip(1) {
        let (other, rest) = stream.split_at(cut);
        let moved = signed.replace("txTime=", &format!("txTime={rest}"));
        assert!(check(other, &moved).is_err(), "a URL for {stream} is one for {other}");
    }
}

/// A pattern for names of recordings, and such a name.
pub fn recording_name(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let _ = Template::parse(text);
    for name in finished(text, 1_797_487_057_000).iter().map(String::as_str).chain([text]) {
        if is_name(name) {
            let path = std::path::Path::new("folder").join(name);
            assert_eq!(
                path.parent(),
                Some(std::path::Path::new("folder")),
                "a name leads elsewhere"
            );
        }
    }
}

/// The configuration a publisher sends: the first byte says of which codec.
pub fn codec_configuration(data: &[u8]) {
    let Some((codec, record)) = data.split_first() else { return };
    let record = Bytes::copy_from_slice(record);
    let video = |codec| {
        let config = VideoConfig { codec, record: record.clone(), width: 640, height: 360 };
        Tracks { video: Some(Arc::new(config)), audio: None }
    };
    let audio = |codec| {
        let config = AudioConfig { codec, record: record.clone(), rate_hz: 48_000, channels: 2 };
        Tracks { video: None, audio: Some(Arc::new(config)) }
    };
    let tracks = match codec % 6 {
        0 => video(VideoCodec::H264),
        1 => video(VideoCodec::Hevc),
        2 => video(VideoCodec::Av1),
        3 => video(VideoCodec::Vp9),
        4 => audio(AudioCodec::Aac),
        _ => audio(AudioCodec::Opus),
    };
    let Ok(head) = tracks.init_segment(0) else { return };
    let (pieces, whole) = pieces(&head.bytes);
    assert!(matches!(pieces[..], [FileSection::Head(_)]), "a head that was written cannot be read");
    assert_eq!(whole, head.bytes.len() as u64, "a head has something behind it");
    assert!(!head.codecs.contains(['"', '\n']), "a codec can write into a playlist");
}

/// A file that is mended, and joined with itself.
pub fn recording_file(data: &[u8]) {
    let (pieces, whole) = pieces(data);
    assert!(whole <= data.len() as u64, "more is whole than there is");
    let mut both: Option<(Mp4Concat, Mp4Concat)> = None;
    for piece in pieces.iter().chain(&pieces) {
        match (piece, &mut both) {
            (FileSection::Head(head), None) => {
                both = Some((Mp4Concat::new(head.clone()), Mp4Concat::new(head.clone())))
            }
            (FileSection::Head(head), Some((_, joiner))) => {
                assert_eq!(joiner.next(head), Ok(()), "a file differs from itself")
            }
            (FileSection::Fragment { at, len, moof }, Some((mender, joiner))) => {
                for track in [VIDEO_TRACK, AUDIO_TRACK] {
                    let said = moof.tracks().iter().find(|part| part.track == track);
                    let count = said.map_or(0, |part| part.samples as usize);
                    assert_eq!(moof.samples(track).len(), count, "frames are left out");
                }
                mender.fragment(moof.clone(), *len);
                let moved = joiner.fragment(moof.clone(), *len);
                assert!(
                    at + len <= whole && (moved.len() as u64) < *len,
                    "a fragment is larger than itself"
                );
            }
            (FileSection::Fragment { .. }, None) => panic!("a fragment without a head"),
        }
    }
    if let Some((mender, joiner)) = both {
        let _ = (mender.end_truncated("show_{endTime}.mp4.part"), joiner.end("all.mp4".to_owned()));
    }
}

/// All whole pieces, and where the last one ends.
fn pieces(file: &[u8]) -> (Vec<FileSection>, u64) {
    let (mut walk, mut pieces) = (BoxWalker::new(file.len() as u64), Vec::new());
    while let Some((at, len)) = walk.wants() {
        assert!(len <= BOX_BYTES_MAX, "{len} bytes are wanted at once");
        let at = usize::try_from(at).expect("a place in the file");
        let Ok(piece) = walk.on_bytes(&file[at..at + len]) else { break };
        pieces.extend(piece);
    }
    (pieces, walk.whole())
}
