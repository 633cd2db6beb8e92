//! Applies edit lists to the samples, because players disagree about those of init segments.
//!
//! Afterwards the first key frame is decoded when it is presented, and reordered frames have
//! negative offsets (ISO/IEC 23000-19 section 9.2.5). So renditions with and without B-frames have
//! the same segment times.

use super::{
    Track,
    movie::{Edit, Movie, StoredTrack},
};
use crate::PackageError;

/// No presentation is longer: a month.
const SECONDS_MAX: u64 = 31 * 86_400;
/// The largest sample: an uncompressed frame of 4K.
const SAMPLE_BYTES_MAX: u32 = 32 << 20;
/// At this timescale, frames that last a tick are not seen.
const FINE_TIMESCALE: u32 = 90_000;
/// Frames are presented at most so many places from where they are decoded.
const REORDER_MAX: usize = 32;

/// A video that was cut amid reordered frames has a few that are shown later than it ends, by no
/// more milliseconds.
const OVERHANG_MS_MIN: u64 = 250;

const INVALID: PackageError = PackageError::Damaged("timestamps");

/// The tracks that have something to present, video first.
pub(super) fn arrange(movie: Movie, file_bytes: u64) -> Result<Vec<Track>, PackageError> {
    let mut tracks = Vec::new();
    for StoredTrack { mut track, mut edit, .. } in movie.tracks {
        let is_stored = |offset: u64, bytes: u32| offset.saturating_add(bytes.into()) <= file_bytes;
        let stored =
            track.samples.iter().take_while(|sample| is_stored(sample.offset, sample.bytes));
        let count = stored.count();
        truncate(&mut track, count);
        if track.samples.iter().any(|sample| sample.bytes > SAMPLE_BYTES_MAX) {
            return Err(PackageError::TooLarge("the size of a frame"));
        }
        // The header of a fragmented file is written before its duration is known.
        edit.duration = edit.duration.filter(|_| !movie.is_fragmented);
        apply(&mut track, edit)?;
        tracks.extend(Some(track).filter(|track| !track.samples.is_empty()));
    }
    if movie.is_fragmented {
        rebase(&mut tracks);
    }
    for track in &mut tracks {
        let is_credible =
            |time: i64| time.unsigned_abs() / u64::from(track.timescale) <= SECONDS_MAX;
        if !is_credible(track.end)
            || !track.samples.first().is_some_and(|first| is_credible(first.time))
        {
            return Err(PackageError::TooLarge("its duration"));
        }
        hide_preroll(track).ok_or(INVALID)?;
        track.overhang = overhang(track);
        track.samples.shrink_to_fit();
    }
    tracks.sort_by_key(|track| !track.is_video());
    if tracks.is_empty() {
        return Err(PackageError::Unsupported("files without video or audio that browsers play"));
    }
    Ok(tracks)
}

/// The frame that is shown last lasts as long as the one that is decoded last.
fn overhang(track: &Track) -> u64 {
    let last_shown = track.samples.iter().map(super::Sample::shown).max();
    let last_shown = last_shown.filter(|shown| *shown >= track.end);
    let last_decoded = track.samples.last().map(|last| last.time);
    let ticks = last_shown.zip(last_decoded).map_or(0, |(shown, decoded)| shown - decoded);
    u64::try_from(ticks).ok().filter(|ticks| track.ms(*ticks) > OVERHANG_MS_MIN).unwrap_or(0)
}

fn truncate(track: &mut Track, count: usize) {
    track.end = track.samples.get(count).map_or(track.end, |next| next.time);
    track.samples.truncate(count);
}

fn shift(track: &mut Track, ticks: i64) {
    track.samples.iter_mut().for_each(|sample| sample.time += ticks);
    track.end += ticks;
}

/// Moves the track to its place, and drops the samples that the edit does not need.
fn apply(track: &mut Track, edit: Edit) -> Result<(), PackageError> {
    if let Some(duration) = edit.duration {
        let last = track.samples.iter().rposition(|sample| sample.shown() < edit.from + duration);
        truncate(track, last.map_or(0, |last| last + 1));
    }
    let samples = &track.samples;
    let first = if track.is_video() {
        let before =
            samples.iter().rposition(|sample| sample.is_key && sample.shown() <= edit.from);
        before.or_else(|| samples.iter().position(|sample| sample.is_key))
    } else {
        samples.iter().position(|sample| sample.shown() >= edit.from)
    };
    track.samples.drain(..first.unwrap_or(samples.len()));
    let lead = track.samples.first().map_or(0, |first| first.delay);
    for sample in &mut track.samples {
        sample.delay = sample.delay.checked_sub(lead).ok_or(INVALID)?;
    }
    shift(track, edit.at - edit.from + i64::from(lead));
    Ok(())
}

/// Lets the earliest track begin at 0: fragments may carry the clock of a live stream.
fn rebase(tracks: &mut [Track]) {
    const NANOSECONDS: i128 = 1_000_000_000;
    let start = |track: &Track| {
        let first = track.samples.first().map_or(0, |first| first.time.max(0));
        i128::from(first) * NANOSECONDS / i128::from(track.timescale)
    };
    let earliest = tracks.iter().map(start).min().unwrap_or(0);
    for track in tracks {
        let ticks = (earliest * i128::from(track.timescale) + NANOSECONDS / 2) / NANOSECONDS;
        let first = track.samples.first().map_or(0, |first| first.time.max(0));
        shift(track, -i64::try_from(ticks).unwrap_or(first).min(first));
    }
}

/// Frames before 0 must be decoded, but players would drop them with all that depend on them. They
/// get one tick each from 0 on.
fn hide_preroll(track: &mut Track) -> Option<()> {
    if track.samples.first()?.time >= 0 {
        return Some(());
    }
    let factor = FINE_TIMESCALE.div_ceil(track.timescale);
    track.timescale *= factor;
    track.end *= i64::from(factor);
    for sample in &mut track.samples {
        sample.time *= i64::from(factor);
        sample.delay = sample.delay.checked_mul(factor.cast_signed())?;
    }
    let early = track.samples.partition_point(|sample| sample.time < 0);
    let head = track.samples.iter().take(early + REORDER_MAX);
    let mut shown: Vec<_> = head.map(super::Sample::shown).zip(0_usize..).collect();
    shown.sort_unstable();
    let mut floor = 0;
    for sample in &mut track.samples {
        sample.time = sample.time.max(floor);
        floor = sample.time + 1;
    }
    track.end = track.end.max(floor);
    for ((time, position), rank) in shown.into_iter().zip(0..) {
        let sample = track.samples.get_mut(position)?;
        sample.delay = i32::try_from(time.max(rank) - sample.time).ok()?;
    }
    Some(())
}
