//! Files built box by box. FFmpeg and Shaka Packager judge real ones in the end-to-end tests.

use std::sync::Arc;

use bytes::Bytes;
use media_model::encryption::{DrmSystem, EncryptionScheme};

use crate::{
    ContentKey, Indexer, KeyId, PackageError, Protection, RangeReader, SegmentWriter, Stream,
    Track,
    boxes::{BoxWriter as _, find},
    cpix::{CpixError, KeyRequest, KeyUsage},
    manifest::{self, Rendition, SegmentUrls},
};

const FRAME_BYTES: u32 = 100;

/// Video with 10 frames a second, in 100 ticks a second.
#[derive(Clone, Copy)]
struct Video {
    frames: u32,
    gop: u32,
    /// Whether the second and third frame of each GOP swap places, which delays all by a frame.
    is_reordered: bool,
    /// Durations and media times.
    edits: &'static [(u32, i32)],
    /// Where its frames are.
    offset: u64,
}

const PLAIN: Video = Video { frames: 100, gop: 20, is_reordered: false, edits: &[], offset: 16 };

impl Video {
    fn moov(self) -> Vec<u8> {
        let mut out = Vec::new();
        out.nest(b"moov", |out| {
            out.table(b"mvhd", &[0, 0, 0, 100, 0]);
            out.nest(b"trak", |out| {
                out.table(b"tkhd", &[[0, 0, 0, 1].as_slice(), &[0; 17]].concat());
                let edits = self
                    .edits
                    .iter()
                    .map(|(duration, from)| [*duration, from.cast_unsigned(), 1 << 16]);
                out.nest(b"edts", |out| table(out, b"elst", edits));
                out.nest(b"mdia", |out| {
                    out.table(b"mdhd", &[0, 0, 0, 100, 0, 0]);
                    out.nest(b"minf", |out| out.nest(b"stbl", |out| self.tables(out)));
                });
            });
        });
        out
    }

    fn tables(self, out: &mut Vec<u8>) {
        out.nest(b"stsd", |out| {
            out.words(&[0, 1]);
            out.nest(b"avc1", |out| {
                out.extend([0; 78]);
                out.leaf(b"avcC", &[1, 0x64, 0, 0x1F, 0xFF, 0xE0, 0]);
            });
        });
        out.table(b"stsz", &[0, FRAME_BYTES, self.frames]);
        table(out, b"stts", [[self.frames, 10]]);
        table(out, b"stsc", [[1, self.frames, 1]]);
        table(
            out,
            b"co64",
            [[self.offset >> 32, self.offset & 0xFFFF_FFFF].map(|half| half.try_into().unwrap())],
        );
        table(
            out,
            b"stss",
            (0..self.frames).filter(|frame| frame % self.gop == 0).map(|frame| [frame + 1]),
        );
        let delay = |frame| match frame % self.gop {
            1 => 20,
            2 => 0,
            _ => 10,
        };
        table(
            out,
            b"ctts",
            (0..self.frames).filter(|_| self.is_reordered).map(|frame| [1, delay(frame)]),
        );
    }

    /// With its index last. Each frame is one slice, filled with the frame's number.
    fn file(self) -> Bytes {
        let frame =
            |number: u32| [vec![0, 0, 0, 96, 1], vec![number.to_be_bytes()[3]; 95]].concat();
        let mut out = Vec::new();
        out.leaf(b"free", &[]);
        out.leaf(b"mdat", &(0..self.frames).flat_map(frame).collect::<Vec<_>>());
        [out, self.moov()].concat().into()
    }

    fn stream(self, target_ms: u32) -> Arc<Stream> {
        Arc::new(Stream::cut(index(&self.file()).unwrap().remove(0), target_ms))
    }
}

fn table<const N: usize>(
    out: &mut Vec<u8>,
    name: &[u8; 4],
    rows: impl IntoIterator<Item = [u32; N]>,
) {
    let rows: Vec<_> = rows.into_iter().collect();
    out.table(name, &[&[0, rows.len().try_into().unwrap()], rows.as_flattened()].concat());
}

fn feed(reader: &mut impl RangeReader, file: &Bytes) -> Result<(), PackageError> {
    while let Some(range) = reader.wanted() {
        let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap());
        reader.feed(&file.slice(start..end))?;
    }
    Ok(())
}

fn index(file: &Bytes) -> Result<Vec<Track>, PackageError> {
    let mut indexer = Indexer::new(file.len() as u64);
    feed(&mut indexer, file)?;
    indexer.finish()
}

fn segment(
    stream: &Arc<Stream>,
    file: &Bytes,
    number: u32,
    protection: Option<&Protection>,
) -> Vec<u8> {
    let mut writer = SegmentWriter::new(Arc::clone(stream), number).unwrap();
    feed(&mut writer, file).unwrap();
    writer.finish(protection, 1_000).unwrap()
}

fn starts(stream: &Stream) -> Vec<u64> {
    stream.segments().map(|(_, segment)| stream.track.ms(segment.start)).collect()
}

fn protection(scheme: EncryptionScheme) -> Protection {
    let key = ContentKey { id: KeyId([1; 16]), secret: [2; 16], iv: None };
    Protection { scheme, key, is_clear_key: true, key_url: None, systems: Vec::new() }
}

#[test]
fn renditions_with_and_without_reordered_frames_or_further_key_frames_are_cut_alike() {
    let reordered = Video { is_reordered: true, edits: &[(1_000, 10)], ..PLAIN };
    for video in [PLAIN, reordered, Video { gop: 5, ..PLAIN }] {
        assert_eq!(starts(&video.stream(4_000)), [0, 4_000, 8_000]);
    }
    assert_eq!(starts(&Video { gop: 30, ..PLAIN }.stream(4_000)), [0, 6_000, 9_000]);
}

#[test]
fn an_empty_edit_delays_a_track_and_a_short_one_ends_it() {
    let stream = Video { edits: &[(50, -1), (300, 0)], ..PLAIN }.stream(10_000);
    assert_eq!((starts(&stream), stream.track.end_ms()), (vec![500], 3_500));
}

#[test]
fn frames_before_the_edit_are_decoded_in_no_time() {
    // The edit begins five frames into the second GOP.
    let track = &Video { is_reordered: true, edits: &[(500, 260)], ..PLAIN }.stream(4_000).track;
    let shown: Vec<_> = track.samples.iter().take(8).map(crate::index::Sample::shown).collect();
    assert_eq!((track.timescale, shown), (90_000, vec![0, 2, 1, 3, 4, 5, 9_000, 18_000]));
    assert_eq!(track.samples[0].offset, PLAIN.offset + 20 * u64::from(FRAME_BYTES));
}

#[test]
fn an_index_behind_five_gigabytes_is_found_in_two_reads() {
    let (moov, mdat_bytes) = (Video { offset: 1 << 32, ..PLAIN }.moov(), 5_u64 << 30);
    let mut indexer = Indexer::new(mdat_bytes + moov.len() as u64);
    let mut start = [&[0, 0, 0, 1], &b"mdat"[..], &mdat_bytes.to_be_bytes()].concat();
    start.resize(indexer.wanted().unwrap().end.try_into().unwrap(), 0);
    indexer.feed(&start.into()).unwrap();
    indexer.feed(&moov.into()).unwrap();
    assert_eq!(indexer.wanted(), None);
    let stream = Arc::new(Stream::cut(indexer.finish().unwrap().remove(0), 4_000));
    assert_eq!(SegmentWriter::new(stream, 1).unwrap().wanted(), Some(1 << 32..(1 << 32) + 4_000));
}

#[test]
fn segments_are_a_fragmented_file_with_the_same_frames_even_when_it_is_cut_off() {
    let video = Video { is_reordered: true, edits: &[(1_000, 10)], ..PLAIN };
    let (file, stream) = (video.file(), video.stream(4_000));
    let segments = (1..=3).flat_map(|number| segment(&stream, &file, number, None));
    let fragmented: Bytes = stream.init_segment(None).into_iter().chain(segments).collect();
    let frames = |track: &Track, file: &Bytes| -> Vec<_> {
        let content = |offset: u64| file[usize::try_from(offset).unwrap() + 5];
        track
            .samples
            .iter()
            .map(|sample| (sample.time, sample.delay, sample.is_key, content(sample.offset)))
            .collect()
    };
    let expected = frames(&stream.track, &file);
    assert_eq!(frames(&index(&fragmented).unwrap()[0], &fragmented), expected);
    let cut = fragmented.slice(..fragmented.len() - 150);
    assert_eq!(frames(&index(&cut).unwrap()[0], &cut), expected[..98]);
}

#[test]
fn a_table_that_claims_too_many_samples_is_refused_before_they_are_allocated() {
    let moov = Video { frames: 1, ..PLAIN }.moov();
    let count_at = moov.windows(4).position(|name| name == b"stsz").unwrap() + 12;
    let file = [&moov[..count_at], &[0xFF; 4], &moov[count_at + 4..]].concat();
    assert_eq!(index(&file.into()).err(), Some(PackageError::TooLarge("the number of samples")));
}

#[test]
fn cenc_gives_each_frame_of_a_track_its_own_initialisation_vector() {
    let (file, stream) = (PLAIN.file(), PLAIN.stream(4_000));
    let second = segment(&stream, &file, 2, Some(&protection(EncryptionScheme::Cenc)));
    let entries = &find(&second, &[b"moof", b"traf", b"senc"]).unwrap()[8..];
    // One subsample: 68 clear bytes, because the slice header is unknown, and two blocks.
    let entry = |iv: u64| [&iv.to_be_bytes()[..], &[0, 1, 0, 68, 0, 0, 0, 32]].concat();
    assert_eq!(entries, (1_040..1_080).flat_map(entry).collect::<Vec<_>>());
}

#[test]
fn the_key_of_whole_segments_does_not_apply_to_the_init_segment() {
    let (stream, protection) = (PLAIN.stream(6_000), protection(EncryptionScheme::Aes128));
    let rendition = Rendition {
        id: "0".into(),
        stream: &stream,
        language: "und",
        dub: None,
        protection: Some(&protection),
        key_url: "key".into(),
        playlist_url: String::new(),
        init_url: "init.mp4".into(),
        segment_urls: SegmentUrls::Numbered(String::new(), ".m4s".into()),
    };
    let playlist = manifest::media_playlist(&rendition, 0);
    let expected = "#EXT-X-MAP:URI=\"init.mp4\"\n#EXT-X-KEY:METHOD=AES-128,URI=\"key\"\n#EXTINF:6.000,\n1.m4s\n#EXTINF:4.000,\n2.m4s\n#EXT-X-ENDLIST\n";
    assert!(playlist.ends_with(expected), "{playlist}");
}

#[test]
fn track_types_have_the_meanings_of_spekes_presets() {
    let sizes = [3_840 * 2_160, 1_920 * 1_080, 1_280 * 720, 854 * 480, 640 * 360];
    let usages = sizes.map(KeyUsage::Video).into_iter().chain([KeyUsage::Audio]);
    let request = KeyRequest {
        content_id: "talk".into(),
        is_version_2: true,
        scheme: EncryptionScheme::Cenc,
        systems: vec![DrmSystem::Widevine],
        iv: None,
        keys: (1..).zip(usages).map(|(number, usage)| (KeyId([number; 16]), usage)).collect(),
    };
    let document = request.document();
    let rules = document.split("intendedTrackType=\"").skip(1);
    let types: Vec<_> = rules.filter_map(|rule| rule.split('"').next()).collect();
    assert_eq!(types, ["UHD1", "HD2", "HD1", "SD", "SD_2", "AUDIO"]);
}

#[test]
fn a_key_servers_answer_must_have_the_key_and_the_signalling_of_every_system() {
    let id = KeyId([1; 16]);
    let request = KeyRequest {
        content_id: "talk".into(),
        is_version_2: false,
        scheme: EncryptionScheme::Cbcs,
        systems: vec![DrmSystem::FairPlay],
        iv: None,
        keys: vec![(id, KeyUsage::All)],
    };
    let key = format!(
        "<c:ContentKey kid='{id}'><p:PlainValue>AgICAgICAgIC\n AgICAgICAg==</p:PlainValue></c:ContentKey>"
    );
    let system = format!(
        "<DRMSystem kid='{id}' systemId='94CE86FB-07FF-4F43-ADB8-93D2FA968CA2'><URIExtXKey>c2tkOi8vYQ==</URIExtXKey></DRMSystem>"
    );
    let read = |body: &str| request.read_answer(format!("\u{feff}<CPIX>{body}</CPIX>").as_bytes());
    let protection = read(&format!("{key}{system}")).unwrap().remove(0);
    assert_eq!((protection.key.secret, protection.is_clear_key), ([2; 16], false));
    assert!(
        protection.systems[0].hls_attributes.starts_with(r#"METHOD=SAMPLE-AES,URI="skd://a","#)
    );
    assert_eq!(read(&key), Err(CpixError::SignallingMissing(DrmSystem::FairPlay)));
    assert_eq!(read(&system), Err(CpixError::KeyMissing(id)));
    assert_eq!(request.read_answer(b"<html></html>"), Err(CpixError::Malformed));
}

#[test]
fn a_turned_file_is_no_stream_if_its_frames_cannot_declare_that() {
    let mut file = PLAIN.file().to_vec();
    let find = |file: &[u8], name: &[u8]| file.windows(4).rposition(|bytes| bytes == name).unwrap();
    for (from, to) in [(b"avc1", b"av01"), (b"avcC", b"av1C")] {
        let at = find(&file, from);
        file[at..at + 4].copy_from_slice(to);
    }
    let refusal = |file: &[u8]| {
        let tracks = index(&Bytes::copy_from_slice(file)).unwrap();
        crate::Demuxer::of_tracks(tracks, file.len() as u64, &mut Vec::new()).err()
    };
    assert_eq!(refusal(&file), None);

    // The matrix follows the box's name and ten words.
    let at = find(&file, b"tkhd") + 44;
    let quarter_turn = [0, 1 << 16, 0, -(1 << 16), 0].map(i32::to_be_bytes);
    file[at..at + 20].copy_from_slice(quarter_turn.as_flattened());
    assert!(refusal(&file).unwrap().0.contains("rotation"));
}
