//! In-memory recording tests: file rotation and contents.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use proptest::prelude::*;
use proto::{egress::recording::is_pattern, media::MediaKind};

use super::{
    ConcatError, Mp4Concat, NameError, Naming, PlaylistFile, Recorder, Rules, Step, Template,
    VodSegmentIndex, finished, is_name, name::FileMedia, playlist, started,
};
use crate::{
    media::{Unit, VideoCodec, VideoConfig},
    mp4::{
        AUDIO_TRACK, INDEX_END_BYTES, Index, VIDEO_TRACK,
        read::{FileHeader, FileSection, Moof},
        tests::{pieces, stream, video_config, video_frame},
    },
};

const WALL_MS: u64 = 1_797_487_057_000;

fn naming(template: &str) -> Naming {
    Naming {
        template: Template::parse(template).unwrap(),
        input_name: "Grand Hall/1".to_owned(),
        stream: "show".to_owned(),
        task: "MX_1".to_owned(),
        rand: "k3".to_owned(),
    }
}

/// The files as a disk has them.
#[derive(Default)]
struct Disk {
    files: BTreeMap<String, Vec<u8>>,
    open: Option<String>,
}

impl Disk {
    fn follow(&mut self, recorder: &mut Recorder) {
        while let Some(step) = recorder.pop() {
            match step {
                Step::Open(name) => {
                    assert!(
                        self.files.insert(name.clone(), Vec::new()).is_none(),
                        "{name} was there"
                    );
                    self.open = Some(name);
                }
                Step::Write(bytes) => self.growing().extend_from_slice(&bytes),
                Step::Close(ending) => {
                    let at = usize::try_from(ending.lasts_at).unwrap();
                    let file = self.growing();
                    file[at..at + 4].copy_from_slice(&ending.lasts_ms.to_be_bytes());
                    file.extend_from_slice(&ending.index);
                    let file = self.files.remove(&self.open.take().unwrap()).unwrap();
                    self.files.insert(ending.name, file);
                }
            }
        }
    }

    fn growing(&mut self) -> &mut Vec<u8> {
        self.files.get_mut(self.open.as_ref().unwrap()).unwrap()
    }
}

/// Head and fragments of a file, which must be whole.
fn read(file: &[u8]) -> (FileHeader, Vec<(Moof, u64)>) {
    let (pieces, _, result) = pieces(file);
    assert_eq!(result, Ok(()));
    let (mut head, mut moofs) = (None, Vec::new());
    for piece in pieces {
        match piece {
            FileSection::Head(found) => head = Some(found),
            FileSection::Fragment { moof, len, .. } => moofs.push((moof, len)),
        }
    }
    (head.unwrap(), moofs)
}

/// Checks that a track has no holes; says how many samples it has and where it ends, in ticks.
fn track(moofs: &[(Moof, u64)], track: u32, off: u64) -> (u32, u64) {
    let (mut samples, mut end) = (0, None);
    for part in moofs.iter().flat_map(|(moof, _)| moof.tracks()).filter(|part| part.track == track)
    {
        let before = end.unwrap_or(part.begins);
        assert!(before.abs_diff(part.begins) <= off, "{part:?} does not begin at {before}");
        (samples, end) = (samples + part.samples, Some(part.begins + part.lasts));
    }
    (samples, end.unwrap_or(0))
}

fn record(rules: Rules, units: impl IntoIterator<Item = Unit>) -> Disk {
    let (mut disk, mut recorder) =
        (Disk::default(), Recorder::new(rules, naming("{streamId}_{startTime}_{endTime}")));
    for unit in units {
        let passed = if let Unit::Frame(frame) = &unit { frame.dts.as_ms() } else { 0 };
        recorder.push(unit, WALL_MS + passed);
        disk.follow(&mut recorder);
    }
    recorder.end(WALL_MS);
    disk.follow(&mut recorder);
    disk
}

#[test]
fn a_new_file_begins_with_a_key_frame_when_the_old_one_is_long_enough() {
    let rules = Rules { file_for: Duration::from_secs(5), ..Rules::default() };
    let disk = record(rules, stream(14, 25, 50));
    let names: Vec<_> = disk.files.keys().map(String::as_str).collect();
    let expected = [
        "show_20261217-055737_20261217-055743.mp4",
        "show_20261217-055743_20261217-055749.mp4",
        "show_20261217-055749_20261217-055751.mp4",
    ];
    assert_eq!(names, expected);
    let (head, moofs) = read(&disk.files[expected[0]]);
    assert_eq!((head.lasts_ms / 100, head.has_video, head.audio_hz), (60, true, Some(48_000)));
    assert_eq!(track(&moofs, VIDEO_TRACK, 0), (150, 6 * 90_000));
    assert_eq!(moofs.len(), 6, "one fragment a second");
}

#[test]
fn audio_alone_is_a_recording_too() {
    let rules = Rules { audio_only: true, ..Rules::default() };
    let disk = record(rules, stream(4, 25, 50));
    let (name, file) = disk.files.first_key_value().unwrap();
    assert!(name.ends_with(".m4a"));
    let (head, moofs) = read(file);
    assert!(!head.has_video);
    assert_eq!(track(&moofs, AUDIO_TRACK, 0), (187, 187 * 1_024));
}

#[test]
fn a_stream_that_comes_back_in_time_goes_on_in_the_same_file() {
    for (back_after_ms, files) in [(29_000, 1), (31_000, 2)] {
        let (mut disk, mut recorder) =
            (Disk::default(), Recorder::new(Rules::default(), naming("{number}")));
        for start in [WALL_MS, WALL_MS + back_after_ms] {
            for unit in stream(2, 25, 50) {
                recorder.push(unit, start);
            }
            recorder.on_break(start);
        }
        recorder.end(WALL_MS);
        disk.follow(&mut recorder);
        assert_eq!(disk.files.len(), files);
        let (_, moofs) = read(disk.files.first_key_value().unwrap().1);
        let seconds = if files == 1 { 4 } else { 2 };
        // The audio of the first half ends a little before the video: the second begins behind
        // both.
        assert_eq!(track(&moofs, VIDEO_TRACK, 3_000).0, 25 * seconds);
    }
}

#[test]
fn another_size_of_pictures_needs_another_file() {
    let (mut disk, mut recorder) =
        (Disk::default(), Recorder::new(Rules::default(), naming("{number}")));
    for width in [1280, 640, 640] {
        for unit in stream(3, 25, 50) {
            let unit =
                if let Unit::Video(_) = unit { Unit::Video(video_config(width)) } else { unit };
            recorder.push(unit, WALL_MS);
        }
    }
    recorder.end(WALL_MS);
    disk.follow(&mut recorder);
    assert_eq!(disk.files.keys().collect::<Vec<_>>(), ["1.mp4", "2.mp4"]);
}

#[test]
fn another_size_of_pictures_that_say_it_themselves_goes_on_in_the_same_file() {
    let (mut disk, mut recorder) =
        (Disk::default(), Recorder::new(Rules::default(), naming("{number}")));
    for (second, width) in [1280, 640, 320].into_iter().enumerate() {
        let config = VideoConfig { codec: VideoCodec::Vp8, width, ..(*video_config(0)).clone() };
        recorder.push(Unit::Video(Arc::new(config)), WALL_MS);
        for frame in 0..25 {
            let at = (second as u64 * 25 + frame) * 40_000;
            recorder.push(Unit::Frame(video_frame(at, frame == 0)), WALL_MS);
        }
    }
    recorder.end(WALL_MS);
    disk.follow(&mut recorder);
    let (head, moofs) = read(&disk.files["1.mp4"]);
    let frames: u32 = moofs.iter().map(|(moof, _)| moof.tracks()[0].samples).sum();
    assert_eq!((disk.files.len(), frames, head.has_video), (1, 75, true));
}

#[test]
fn files_are_joined_as_if_they_had_never_been_apart() {
    let rules = Rules { file_for: Duration::from_secs(3), ..Rules::default() };
    let parts = record(rules, stream(12, 30, 60)).files;
    assert_eq!(parts.len(), 3);
    let (first, _) = read(parts.first_key_value().unwrap().1);
    let (mut joiner, mut joined) = (Mp4Concat::new(first.clone()), Vec::new());
    joined.extend_from_slice(
        &parts.first_key_value().unwrap().1[..usize::try_from(first.len).unwrap()],
    );
    for file in parts.values() {
        let (pieces, ..) = pieces(file);
        for piece in pieces {
            match piece {
                FileSection::Head(head) => joiner.next(&head).unwrap(),
                FileSection::Fragment { at, len, moof } => {
                    let moof = joiner.fragment(moof, len);
                    let media = usize::try_from(at).unwrap() + moof.len();
                    joined.extend_from_slice(&moof);
                    joined.extend_from_slice(&file[media..usize::try_from(at + len).unwrap()]);
                }
            }
        }
    }
    let whole = record(Rules::default(), stream(12, 30, 60)).files;
    let (joined, whole) = (read(&joined).1, read(whole.first_key_value().unwrap().1).1);
    assert_eq!(track(&joined, VIDEO_TRACK, 0), track(&whole, VIDEO_TRACK, 0));
    // Audio restarts in each file, at the sample given by its rounded timestamp.
    let (joined, whole) = (track(&joined, AUDIO_TRACK, 48), track(&whole, AUDIO_TRACK, 0));
    assert_eq!(joined.0, whole.0);
    assert!(joined.1.abs_diff(whole.1) <= 48, "{joined:?} and {whole:?}");

    let audio = record(Rules { audio_only: true, ..Rules::default() }, stream(2, 25, 50)).files;
    assert_eq!(joiner.next(&read(audio.first_key_value().unwrap().1).0), Err(ConcatError::Differs));
}

#[test]
fn names_are_made_of_what_is_known() {
    let inside = FileMedia { format: "mp4", codec: "vp8", height: 720 };
    let grows = |template| naming(template).growing(7, WALL_MS, inside);
    assert_eq!(grows("{taskId}_{inputFormat}_{definition}"), "MX_1_vp8_720p.mp4.part");
    let name = grows("{inputName}-{streamId}.{format}-{number}-{rand}");
    assert_eq!(name, "Grand_Hall_1-show.mp4-7-k3.mp4.part");
    assert_eq!(finished(&name, WALL_MS).as_deref(), Some("Grand_Hall_1-show.mp4-7-k3.mp4"));
    for (template, error) in [
        ("", NameError::Length),
        ("../{streamId}", NameError::Character),
        ("{stream}", NameError::Variable),
        ("{streamId", NameError::Variable),
    ] {
        assert_eq!(Template::parse(template), Err(error), "{template}");
    }
    for name in ["../a.mp4", ".a.mp4", "a.mp4.part", "a", "a/b.mp4", "a\0.mp4"] {
        assert!(!is_name(name), "{name:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]

    #[test]
    fn a_recording_that_was_killed_anywhere_is_mended_up_to_there(cut in 0_usize..60_000) {
        let mut recorder = Recorder::new(Rules::default(), naming("{streamId}_{startTime}_{endTime}"));
        let mut disk = Disk::default();
        for unit in stream(9, 25, 25) {
            recorder.push(unit, WALL_MS);
        }
        disk.follow(&mut recorder);
        let (name, file) = disk.files.first_key_value().unwrap();
        let file = &file[..cut.min(file.len())];
        let (pieces, whole, result) = pieces(file);
        prop_assert_eq!(result, Ok(()));
        let mut pieces = pieces.into_iter();
        let Some(FileSection::Head(head)) = pieces.next() else { return Ok(()) };
        let (mut mender, mut seconds) = (Mp4Concat::new(head), 0);
        for piece in pieces {
            let FileSection::Fragment { moof, len, .. } = piece else { panic!("a second head") };
            prop_assert_eq!(moof.tracks()[0].begins, seconds * 90_000);
            mender.fragment(moof, len);
            seconds += 1;
        }
        let ending = mender.end_truncated(name).unwrap();
        prop_assert!(u64::from(ending.lasts_ms).abs_diff(seconds * 1_000) < 40, "{} ms", ending.lasts_ms);
        prop_assert!(whole <= file.len() as u64);
        prop_assert!(ending.name.starts_with("show_20261217-055737_"), "{}", ending.name);
    }

    // Two files from the same second can get the same name; the caller resolves that.
    #[test]
    fn every_frame_from_the_first_key_frame_on_is_in_a_file(fps in 5_u64..61, gop in 1_u64..100, file_s in 2_u64..9) {
        let rules = Rules { file_for: Duration::from_secs(file_s), ..Rules::default() };
        let units = stream(10, fps, gop);
        let sent = |kind| units.iter().filter(|u| matches!(u, Unit::Frame(f) if f.kind == kind)).count();
        let sent = [sent(MediaKind::Video), sent(MediaKind::Audio)];
        let disk = record(rules, units);
        let mut kept = [0, 0];
        for file in disk.files.values() {
            let (_, moofs) = read(file);
            kept[0] += track(&moofs, VIDEO_TRACK, 180).0 as usize;
            kept[1] += track(&moofs, AUDIO_TRACK, 0).0 as usize;
        }
        prop_assert_eq!(kept, sent);
    }
}

proptest! {
    /// Egress specs are validated in a crate that does not know the recorder.
    #[test]
    fn a_pattern_is_good_for_a_mix_exactly_if_it_is_for_a_recorder(
        pattern in "([a-z/_]|\\{|\\}|\\{(streamId|number|endTime|user)\\}){0,6}",
    ) {
        prop_assert_eq!(is_pattern(&pattern), Template::parse(&pattern).is_ok());
    }
}

#[test]
fn a_file_says_by_its_name_whose_it_is() {
    for (stream, name, start) in [
        ("show", "show_20261217-055737_20261217-072737.mp4", Some("20261217-055737")),
        ("show", "show_20261217-055737_20261217-072737-2.m4a", Some("20261217-055737")),
        ("show", "show_20261217-055737_{endTime}.mp4.part", Some("20261217-055737")),
        ("sho", "show_20261217-055737_20261217-072737.mp4", None),
        ("a", "a_b_20261217-055737_20261217-072737.mp4", None),
        // Of the stream `a_20261217-055737`.
        ("a", "a_20261217-055737_20261217-055738_20261217-072737.mp4", None),
        ("show", "show_1.mp4", None),
    ] {
        assert_eq!(started(stream, name), start, "{stream} {name}");
    }
}

#[test]
fn the_longest_name_of_a_stream_is_whole_in_its_files() {
    let stream = "s".repeat(128);
    let naming = Naming { stream: stream.clone(), ..naming("{streamId}_{startTime}_{endTime}") };
    let growing =
        naming.growing(1, WALL_MS, FileMedia { format: "mp4", codec: "vp8", height: 720 });

    assert_eq!(started(&stream, &finished(&growing, WALL_MS).unwrap()), Some("20261217-055737"));
}

/// What a playlist says of a file: the bytes of each segment.
fn ranges(text: &str) -> Vec<(u64, u64)> {
    let ranges = text.lines().filter_map(|line| line.strip_prefix("#EXT-X-BYTERANGE:"));
    ranges
        .map(|range| range.split_once('@').unwrap())
        .map(|(l, a)| (l.parse().unwrap(), a.parse().unwrap()))
        .collect()
}

#[test]
fn a_recording_is_played_by_hls_while_it_grows_and_after() {
    let (mut recorder, mut disk) =
        (Recorder::new(Rules::default(), naming("{streamId}")), Disk::default());
    for unit in stream(30, 25, 50) {
        recorder.push(unit, WALL_MS);
        disk.follow(&mut recorder);
    }
    recorder.end(WALL_MS);
    disk.follow(&mut recorder);
    let file = disk.files.values().next().unwrap();
    let (pieces, ..) = pieces(file);
    let mut chapters = None;
    let mut sizes = Vec::new();
    for piece in pieces {
        match piece {
            FileSection::Head(head) => chapters = Some(VodSegmentIndex::new(head)),
            FileSection::Fragment { at, len, moof } => {
                let chapters: &mut VodSegmentIndex = chapters.as_mut().unwrap();
                chapters.fragment(&moof, at, len);
                let listing = [PlaylistFile { uri: "a.mp4", chapters, grows: true }];
                let text = playlist(&listing, 0, u64::MAX, "").unwrap_or_default();
                assert!(!text.contains("ENDLIST"));
                sizes.push(ranges(&text).len());
            }
        }
    }
    assert!(sizes.is_sorted() && sizes.last() > Some(&5), "{sizes:?}");
    let chapters = chapters.unwrap();
    let listing = [PlaylistFile { uri: "a.mp4", chapters: &chapters, grows: false }];
    let text = playlist(&listing, 0, u64::MAX, "key=1").unwrap();
    assert!(text.ends_with("a.mp4?key=1\n#EXT-X-ENDLIST\n"), "{text}");
    let (head, whole) = chapters.known();
    // Head and segments are the file, without a gap, up to its index.
    let end = ranges(&text).iter().fold(head.len, |end, (len, at)| {
        assert_eq!(*at, end);
        end + len
    });
    assert_eq!(end, whole);
    let index = &file[usize::try_from(whole).unwrap()..];
    assert_eq!(Index::len_by(&index[index.len() - INDEX_END_BYTES..]), Some(index.len()));
    let known = VodSegmentIndex::indexed(head.clone(), &Index::read(index).unwrap(), whole);
    let listing = [PlaylistFile { uri: "a.mp4", chapters: &known, grows: false }];
    let by_index = playlist(&listing, 0, u64::MAX, "key=1").unwrap();
    assert_eq!(ranges(&by_index), ranges(&text));
    let late = playlist(&listing, WALL_MS + 20_000, WALL_MS + 24_000, "").unwrap();
    assert!((1..5).contains(&ranges(&late).len()), "{late}");
    assert_eq!(playlist(&listing, WALL_MS + 60_000, u64::MAX, ""), None);
}

/// A file of 4 s, an outage of 18 s, and 4 s more. It is named by its end.
fn record_with_outage() -> (String, Vec<u8>) {
    let mut recorder = Recorder::new(Rules::default(), naming("{endTime}"));
    for start_ms in [WALL_MS, WALL_MS + 22_000] {
        for unit in stream(4, 25, 50) {
            let passed = if let Unit::Frame(frame) = &unit { frame.dts.as_ms() } else { 0 };
            recorder.push(unit, start_ms + passed);
        }
        recorder.on_break(start_ms + 4_000);
    }
    recorder.end(WALL_MS + 26_000);

    let mut disk = Disk::default();
    disk.follow(&mut recorder);
    disk.files.pop_first().unwrap()
}

#[test]
fn what_follows_an_outage_keeps_its_time_of_day_in_growing_finished_and_repaired_files() {
    let (name, file) = record_with_outage();
    let (head, moofs) = read(&file);
    let mut walked = VodSegmentIndex::new(head.clone());
    let mut repair = Mp4Concat::new(head.clone());
    let mut whole = head.len;
    for (moof, len) in moofs {
        let media_at = usize::try_from(whole).unwrap() + moof.samples(VIDEO_TRACK)[0].bytes.start;
        assert!(file[..media_at].ends_with(b"mdat"));
        walked.fragment(&moof, whole, len);
        repair.fragment(moof, len);
        whole += len;
    }
    let repaired = repair.end_truncated("{endTime}.mp4.part").unwrap();
    assert_eq!([name.as_str(), repaired.name.as_str()], ["20261217-055803.mp4"; 2]);

    let indexed = |index: &[u8]| {
        assert_eq!(Index::len_by(&index[index.len() - INDEX_END_BYTES..]), Some(index.len()));
        VodSegmentIndex::indexed(head.clone(), &Index::read(index).unwrap(), whole)
    };
    let stored = indexed(&file[usize::try_from(whole).unwrap()..]);
    for chapters in [&walked, &stored, &indexed(&repaired.index[..])] {
        let files = [PlaylistFile { uri: "a.mp4", chapters, grows: false }];
        let between = |from_s: u64, until_s: u64| {
            playlist(&files, WALL_MS + from_s * 1_000, WALL_MS + until_s * 1_000, "")
        };
        let all = between(0, 60).unwrap();
        assert!(all.contains("DATE-TIME:2026-12-17T05:57:59"), "{all}");
        assert_eq!(ranges(&between(0, 21).unwrap()), ranges(&all)[..2]);
        assert_eq!(ranges(&between(22, 60).unwrap()), ranges(&all)[2..]);
        assert_eq!(between(5, 21), None);
    }

    let enclosed = VodSegmentIndex::new(head.clone());
    let files = [
        PlaylistFile { uri: "a.mp4", chapters: &walked, grows: true },
        PlaylistFile { uri: "b.mp4", chapters: &enclosed, grows: false },
    ];
    assert!(!playlist(&files, 0, u64::MAX, "").unwrap().contains("ENDLIST"));
}
