//! Stored MP4 files on their way to players, and the answers of key servers.

use std::sync::Arc;

use bytes::Bytes;
use live_core::media::Unit;
use media_model::encryption::{DrmSystem, EncryptionScheme};
use media_package::{
    ContentKey, Demuxer, Indexer, KeyId, MP4_DEMUXERS, Protection, RangeReader, SegmentWriter,
    Stream,
    cpix::{KeyRequest, KeyUsage},
    manifest::{self, Rendition, SegmentUrls},
};

const PLAYED_UNITS_MAX: usize = 1_000;
const SCHEMES: [EncryptionScheme; 3] =
    [EncryptionScheme::Aes128, EncryptionScheme::Cenc, EncryptionScheme::Cbcs];

/// Whether a reader got all that it wanted. It must not ask for bytes outside the file.
fn feed(reader: &mut impl RangeReader, file: &Bytes) -> bool {
    while let Some(range) = reader.wanted() {
        let [start, end] =
            [range.start, range.end].map(|at| usize::try_from(at).unwrap_or(usize::MAX));
        if reader.feed(&file.slice(start..end)).is_err() {
            return false;
        }
    }
    true
}

/// Indexes a file, and makes its manifests and first segments, clear and in every scheme.
pub fn mp4(data: &[u8]) {
    let (file, mut indexer) = (Bytes::copy_from_slice(data), Indexer::new(data.len() as u64));
    play(&file);
    play_segments(&file);
    if !feed(&mut indexer, &file) {
        return;
    }
    let key = ContentKey { id: KeyId([1; 16]), secret: [2; 16], iv: None };
    let protections = SCHEMES.map(|scheme| Protection {
        scheme,
        key: key.clone(),
        is_clear_key: true,
        key_url: None,
        systems: Vec::new(),
    });
    for track in indexer.finish().unwrap_or_default() {
        let stream = Arc::new(Stream::cut(track, 1_000));
        let usable =
            protections.iter().filter(|protection| protection.check(&stream.track).is_ok());
        for protection in usable.map(Some).chain([None]) {
            package(&stream, protection, &file);
        }
    }
}

/// Plays the beginning of a file as a stream.
fn play(file: &Bytes) {
    let mut demuxer = Demuxer::open(file.len() as u64);
    let mut units = Vec::new();
    while let Some(range) = demuxer.wanted().filter(|_| units.len() < PLAYED_UNITS_MAX) {
        let [start, end] =
            [range.start, range.end].map(|at| usize::try_from(at).unwrap_or(usize::MAX));
        if demuxer.feed(file.slice(start..end), &mut units).is_err() {
            break;
        }
    }
    let is_early = |unit: &Unit| matches!(unit, Unit::Frame(frame) if frame.pts < frame.dts);
    assert!(!units.iter().any(is_early), "a frame is shown before it is decoded");
}

/// Plays a file as its own initialization segment, and then twice as a segment.
fn play_segments(file: &[u8]) {
    let Ok(mut demuxer) = (MP4_DEMUXERS.open_segments)(file) else { return };
    let mut units = Vec::new();
    let _ = demuxer.read(file, &mut units).and_then(|()| demuxer.read(file, &mut units));

    let is_early = |unit: &Unit| matches!(unit, Unit::Frame(frame) if frame.pts < frame.dts);
    assert!(!units.iter().any(is_early), "a frame is shown before it is decoded");
}

fn package(stream: &Arc<Stream>, protection: Option<&Protection>, file: &Bytes) {
    let rendition = Rendition {
        id: "0".into(),
        stream,
        language: &stream.track.language,
        dub: None,
        protection,
        key_url: "key".into(),
        playlist_url: "index.m3u8".into(),
        init_url: "init.mp4".into(),
        segment_urls: SegmentUrls::Numbered(String::new(), ".m4s".into()),
    };
    assert!(
        manifest::media_playlist(&rendition, 0).contains("\n1.m4s\n"),
        "a stream without segments"
    );
    let renditions = [rendition];
    let _ = (manifest::multivariant_playlist(&renditions, &[]), manifest::mpd(&renditions, &[]));
    let _ = stream.init_segment(protection);
    for mut writer in (1..=2).filter_map(|number| SegmentWriter::new(Arc::clone(stream), number)) {
        assert!(feed(&mut writer, file), "an indexed sample cannot be read");
        assert!(writer.finish(protection, u64::MAX).is_ok(), "a segment cannot be written");
    }
}

/// Reads a key server's answer. Nothing in it can add a line to a playlist.
pub fn cpix(data: &[u8]) {
    let systems =
        [vec![], vec![DrmSystem::FairPlay], vec![DrmSystem::Widevine, DrmSystem::PlayReady]];
    for (scheme, systems) in SCHEMES.into_iter().zip(systems) {
        let keys = vec![(KeyId([1; 16]), KeyUsage::All)];
        let request = KeyRequest {
            content_id: "talk".into(),
            is_version_2: true,
            scheme,
            systems,
            iv: None,
            keys,
        };
        for protection in request.read_answer(data).unwrap_or_default() {
            let mut texts = protection
                .systems
                .iter()
                .map(|system| &system.hls_attributes)
                .chain(&protection.key_url);
            assert!(texts.all(|text| !text.contains(['\r', '\n'])), "a line break in a tag");
        }
    }
}
