//! Has FFmpeg decode the encoder's video and every output, and compares them.
//!
//! Pictures are compared as decoded. Audio is compared as packets, because a decoder's samples
//! depend on where it began.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    path::Path,
};

use live_core::media::Time;

use super::{
    outputs::Output,
    test_stream::{Plan, Sound, TestStream},
};
use crate::parts;

/// How far the frames of one piece may be moved against each other, in microseconds.
const OUT_OF_SYNC_US_MAX: i64 = 80_000;
/// At a jump only arrival tells how much time has passed, and that is at most so many microseconds
/// late: the path's delay, and what the muxer holds.
const JUMP_GAP_US_MAX: i64 = 1_700_000;
/// A longer pause of the video makes HLS repeat a key frame, in microseconds.
const HLS_PAUSE_US_MAX: u64 = 4_000_000;
/// Every packet of the clips' noise is larger.
const SILENCE_BYTES_MAX: u32 = 6;

/// A picture or a packet of audio, by its size and checksum.
pub(super) type FrameKey = (u32, u32);

/// What FFmpeg found in one file, each with its presentation time in microseconds.
pub(super) type Listing = Vec<(FrameKey, i64)>;

pub(super) async fn compare(
    plan: &Plan,
    test_stream: &TestStream,
    outputs: &[Output],
) -> Result<(), String> {
    let video = test_stream.annex_b();
    let pieces = outputs.iter().flat_map(|output| &output.pieces);
    let files = [&video].into_iter().chain(pieces);
    let mut listings = decode(plan.coding.bare_format(), files, &[]).await?.into_iter();
    let sent = sent_frames(plan, test_stream, &listings.next().unwrap());

    for output in outputs {
        let mut listings: Vec<Listing> = listings.by_ref().take(output.pieces.len()).collect();
        if is_paused(plan, output) {
            leave_out_repeats(&mut listings);
        }
        check_frames(&sent, &listings, output.dropped)
            .and_then(|()| check_continuity(plan, output))
            .map_err(|fault| format!("{}: {fault}", output.name))?;
    }
    Ok(())
}

fn is_paused(plan: &Plan, output: &Output) -> bool {
    output.name == "HLS" && plan.pause.is_some_and(|(_, us)| us > HLS_PAUSE_US_MAX)
}

/// Leaves out the one picture that stands in for the video during its pause.
fn leave_out_repeats(listings: &mut [Listing]) {
    let mut seen = BTreeSet::new();
    let mut still = None;
    for listing in listings {
        listing.retain(|(key, _)| seen.insert(*key) || *still.get_or_insert(*key) != *key);
    }
}

/// When the encoder wanted a frame to be shown or heard, in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Sent {
    pub(super) at: i64,
    /// Frames of one span keep their distances. A jump or a change of input begins another.
    pub(super) span: u8,
}

pub(super) fn sent_frames(
    plan: &Plan,
    test_stream: &TestStream,
    pictures: &Listing,
) -> BTreeMap<FrameKey, Sent> {
    let sent_at = |dts: Time, pts: Time| Sent {
        at: pts.0.cast_signed(),
        span: (plan.jumped_us(dts) != 0).into(),
    };
    let mut shown: Vec<_> =
        test_stream.video.iter().map(|it| sent_at(it.picture.dts, it.picture.pts)).collect();
    shown.sort_unstable();
    let video = pictures.iter().map(|(key, _)| *key).zip(shown);
    let audio = test_stream.audio.iter().map(|(_, it)| (key_of(&it.data), sent_at(it.dts, it.pts)));
    let sent: BTreeMap<_, _> = video.chain(audio).collect();
    assert_eq!(
        sent.len(),
        test_stream.video.len() + test_stream.audio.len(),
        "all frames decode, and differ"
    );
    sent
}

/// The checksum of FFmpeg's `framecrc`: Adler-32 that begins with 0.
fn key_of(packet: &[u8]) -> FrameKey {
    let (low, high) = packet.iter().fold((0, 0), |(low, high), byte| {
        let low = (low + u32::from(*byte)) % 65_521;
        (low, (high + low) % 65_521)
    });
    (u32::try_from(packet.len()).unwrap(), high << 16 | low)
}

/// Checks that each frame is there once and in sync, except for so many that are `lacking`.
pub(super) fn check_frames(
    sent: &BTreeMap<FrameKey, Sent>,
    listings: &[Listing],
    lacking: u64,
) -> Result<(), String> {
    let mut missing = sent.clone();
    for listing in listings {
        let mut shifts = Vec::new();
        // HLS fills holes with silence.
        for (key, at) in listing.iter().filter(|((bytes, _), _)| *bytes > SILENCE_BYTES_MAX) {
            let Some(frame) = missing.remove(key) else {
                return Err(format!("the frame {key:?} at {at} us was not sent, or came twice"));
            };
            shifts.push((at - frame.at, frame));
        }
        if shifts.is_empty() {
            return Err("a piece is empty".to_owned());
        }
        for span in shifts.iter().map(|it| it.1.span).collect::<BTreeSet<_>>() {
            check_shifts(shifts.iter().filter(|it| it.1.span == span), OUT_OF_SYNC_US_MAX)?;
        }
        check_shifts(shifts.iter(), JUMP_GAP_US_MAX)?;
    }
    if missing.len() as u64 == lacking {
        return Ok(());
    }
    let first = missing.values().map(|frame| frame.at).min();
    Err(format!("{} frames are missing from {first:?} us on, {lacking} counted", missing.len()))
}

/// Checks that frames were moved alike, to within so many microseconds.
fn check_shifts<'a>(
    shifts: impl Iterator<Item = &'a (i64, Sent)> + Clone,
    apart_us_max: i64,
) -> Result<(), String> {
    match shifts.clone().min().zip(shifts.max()) {
        Some((least, most)) if most.0 - least.0 > apart_us_max => {
            Err(format!("out of sync: (shift, frame) is {least:?} and {most:?}"))
        }
        Some(_) | None => Ok(()),
    }
}

/// Parameter sets and packets never excuse a loss or a new piece.
fn check_continuity(plan: &Plan, output: &Output) -> Result<(), String> {
    let is_hls = output.name == "HLS";
    let is_paused = is_paused(plan, output);
    let changes = usize::from(plan.resized_at.is_some()) + usize::from(plan.mono_from.is_some());
    // After a change, no key frame may be left that can be repeated. Nor are those of calls.
    // Without audio there is nothing that a repeat could accompany.
    let has_aac = matches!(plan.sound, Sound::Aac | Sound::Latm);
    let is_repeated = has_aac && (changes, plan.pps_changes_every) == (0, None);
    let may_lose_video = is_paused && !is_repeated;
    let pieces_max = 1 + changes + 2 * usize::from(may_lose_video);
    let may_drop = is_paused || (is_hls && plan.mono_from.is_some());
    if output.pieces.len() > pieces_max || (output.dropped > 0 && !may_drop) {
        return Err(format!("{} pieces, {} frames dropped", output.pieces.len(), output.dropped));
    }
    Ok(())
}

/// Lists all files with one process, whose start costs more than its work. The first is the bare
/// video in this `format`. Any message of FFmpeg is an error, unless it has an `expected` part.
pub(super) async fn decode(
    format: &str,
    files: impl Iterator<Item = &Vec<u8>>,
    expected: &[&str],
) -> Result<Vec<Listing>, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str, index: usize| folder.path().join(format!("{name}{index}"));
    let mut inputs = format!("-v repeat+error -copyts -filter_threads 1 -f {format}");
    let mut outputs = String::new();
    let mut count = 0;
    for (index, file) in files.enumerate() {
        std::fs::write(path("in", index), file).unwrap();
        // A probe that goes on to a second sequence header reopens its decoder, and complains.
        write!(inputs, " -fpsprobesize 0 -threads 1 -i {}", path("in", index).display()).unwrap();
        let tracks = format!("-map {index}:v? -map {index}:a? -c:a copy -threads 1");
        let pictures = "-noautoscale -fps_mode passthrough -enc_time_base:v 1/1000";
        write!(outputs, " {tracks} {pictures} -f framecrc {}", path("out", index).display())
            .unwrap();
        count += 1;
    }

    let arguments = inputs + &outputs;
    let done = parts::run(&newest_ffmpeg(), &arguments.split(' ').collect::<Vec<_>>()).await;
    let said = String::from_utf8_lossy(&done.stderr);
    let is_expected = |line: &str| expected.iter().any(|part| line.contains(part));
    if !done.status.success() || !said.lines().all(is_expected) {
        return Err(format!("FFmpeg says: {said:.400}"));
    }
    Ok((0..count).map(|index| read_listing(&path("out", index))).collect())
}

/// Older versions know neither HEVC nor Opus in FLV. `cargo xtask test` installs this one.
fn newest_ffmpeg() -> String {
    let in_home = |_| format!("{}/.cache", std::env::var("HOME").unwrap());
    let cache = std::env::var("XDG_CACHE_HOME").unwrap_or_else(in_home);
    format!("{cache}/stoa/conda/ffmpeg-9/bin/ffmpeg")
}

fn read_listing(path: &Path) -> Listing {
    let mut ticks_per_second = Vec::new();
    let mut listing = Vec::new();
    for line in std::fs::read_to_string(path).unwrap().lines() {
        if line.starts_with("#tb") {
            ticks_per_second.push(line.rsplit('/').next().unwrap().parse::<i64>().unwrap());
        } else if !line.starts_with('#') {
            let fields: Vec<&str> = line.split(',').map(str::trim).collect();
            let [track, _, pts, _, size, sum, ..] = fields[..] else { panic!("{line}") };
            let hz = ticks_per_second[track.parse::<usize>().unwrap()];
            let key = (size.parse().unwrap(), u32::from_str_radix(&sum[2..], 16).unwrap());
            listing.push((key, pts.parse::<i64>().unwrap() * 1_000_000 / hz));
        }
    }
    listing
}
