//! HLS VOD playlists for recordings (RFC 8216): segments are byte ranges of the recorded files.

use std::{ops::Range, time::Duration};

use crate::{
    hls::{Decimal, Line, PlaylistWriter},
    media::Time,
    mp4::{
        AUDIO_TRACK, Gaps, Index, VIDEO_TRACK,
        read::{FileHeader, Moof},
    },
};

/// What every playlist says is the longest segment, in seconds, as long as none is longer: it may
/// not change while a file grows.
const TARGET_S: u64 = 10;
/// Longest playlist, in bytes: about half a day. Later media needs a later start time in the
/// request.
const PLAYLIST_BYTES_MAX: usize = 8 * 1024 * 1024;

/// A segment that is shorter than wanted by less than this is whole: frames do not fall on seconds.
const TOLERANCE: Duration = Duration::from_millis(100);

/// Fragments of a finished file that play by themselves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VodSegment {
    /// When it was recorded, in milliseconds since 1970.
    pub wall_ms: u64,
    /// How long it plays.
    pub duration: Duration,
    /// Where it is in the file.
    pub bytes: Range<u64>,
}

/// Where decoding can begin in a file, which may still grow.
#[derive(Clone, Debug)]
pub struct VodSegmentIndex {
    head: FileHeader,
    /// When a segment begins, and at which byte.
    begins: Vec<(Time, u64)>,
    whole: u64,
    ends: Time,
    gaps: Gaps,
}

/// A file in a playlist.
#[derive(Clone, Copy, Debug)]
pub struct PlaylistFile<'a> {
    /// Its address, as the playlist names it.
    pub uri: &'a str,
    /// What is in it.
    pub chapters: &'a VodSegmentIndex,
    /// Whether more comes.
    pub grows: bool,
}

impl VodSegmentIndex {
    /// A file of which only the head is known.
    #[must_use]
    pub const fn new(head: FileHeader) -> Self {
        Self { whole: head.len, head, begins: Vec::new(), ends: Time(0), gaps: Gaps::NONE }
    }

    /// A finished file whose index begins at the byte `whole`: nothing between is read.
    #[must_use]
    pub fn indexed(head: FileHeader, index: &Index, whole: u64) -> Self {
        let hz = head.hz(if head.has_video { VIDEO_TRACK } else { AUDIO_TRACK });
        let places = index.entries().iter().filter(|(_, at)| *at < whole);
        let begins = places.map(|(begins, at)| (Time::from_ticks(*begins, hz), *at)).collect();
        let ends = Time::from_ms(head.lasts_ms.into());
        Self { head, begins, whole, ends, gaps: index.gaps.clone() }
    }

    /// The next fragment, of `len` bytes.
    pub fn fragment(&mut self, moof: &Moof, at: u64, len: u64) {
        let leading = if self.head.has_video { VIDEO_TRACK } else { AUDIO_TRACK };
        if let Some(begins) = moof.start(&self.head) {
            self.begins.push((Time::from_ticks(begins, self.head.hz(leading)), at));
        }
        self.ends = self.ends.max(moof.ends(&self.head, leading).unwrap_or_default());
        self.gaps.push(at, moof.gap_ms());
        self.whole = at.saturating_add(len);
    }

    /// The head, and the byte behind the last whole fragment: what to go on with.
    #[must_use]
    pub const fn known(&self) -> (&FileHeader, u64) {
        (&self.head, self.whole)
    }

    /// The segments of a finished file, each ending at the first key frame after `duration`.
    #[must_use]
    pub fn segments_of(&self, duration: Duration) -> Vec<VodSegment> {
        self.merged(duration, false)
    }

    /// Those of them that a file has whole while it still grows.
    #[must_use]
    pub fn whole_segments_of(&self, duration: Duration) -> Vec<VodSegment> {
        let mut segments = self.merged(duration, true);
        segments.pop_if(|last| last.duration + TOLERANCE < duration);
        segments
    }

    fn merged(&self, duration: Duration, grows: bool) -> Vec<VodSegment> {
        let mut merged: Vec<VodSegment> = Vec::new();
        for (begins, ends, at, len) in self.segments(grows) {
            let lasts = Duration::from_micros(ends.since(begins));
            match merged.last_mut().filter(|last| last.duration + TOLERANCE < duration) {
                Some(last) => {
                    last.duration += lasts;
                    last.bytes.end = at + len;
                }
                None => {
                    let wall_ms = self.wall_ms(begins, at);
                    merged.push(VodSegment { wall_ms, duration: lasts, bytes: at..at + len });
                }
            }
        }
        merged
    }

    /// When a moment of the segment at the byte `at` was recorded, in milliseconds since 1970.
    fn wall_ms(&self, time: Time, at: u64) -> u64 {
        let passed_ms = time.as_ms().saturating_add(self.gaps.before_ms(at));
        self.head.made_s.saturating_mul(1_000).saturating_add(passed_ms)
    }

    /// Begin, end and bytes of each segment. The last of a file that grows is not whole.
    fn segments(&self, grows: bool) -> impl Iterator<Item = (Time, Time, u64, u64)> {
        let last = (!grows).then_some((self.ends, self.whole));
        let ends = self.begins.iter().copied().skip(1).chain(last);
        self.begins
            .iter()
            .zip(ends)
            .map(|((begins, at), (ends, end))| (*begins, ends, *at, end.saturating_sub(*at)))
    }
}

/// The playlist of what was recorded between two moments, in milliseconds since 1970. `carried` is
/// appended to all addresses. `None`: there is nothing.
#[must_use]
pub fn playlist(
    files: &[PlaylistFile<'_>],
    from_ms: u64,
    until_ms: u64,
    carried: &str,
) -> Option<String> {
    let mut out = PlaylistWriter::new(String::new(), carried);
    let mut target_s = TARGET_S;
    'files: for PlaylistFile { uri, chapters, grows } in files {
        let mut previous_end_ms = None;
        for (begins, ends, at, len) in chapters.segments(*grows) {
            let [begin_ms, end_ms] = [begins, ends].map(|time| chapters.wall_ms(time, at));
            if end_ms <= from_ms || begin_ms >= until_ms {
                continue;
            }
            if out.bytes() >= PLAYLIST_BYTES_MAX {
                break 'files;
            }
            if previous_end_ms.is_none() {
                if out.bytes() > 0 {
                    out.push(Line::Discontinuity);
                }
                out.push(Line::Map { uri, bytes: Some(chapters.head.len) });
            }
            if previous_end_ms != Some(begin_ms) {
                out.push(Line::Date(begin_ms));
            }
            previous_end_ms = Some(end_ms);
            let us = ends.since(begins);
            target_s = target_s.max(us.div_ceil(1_000_000));
            out.push(Line::SegmentRange(Decimal::Micros(us), uri, at..at + len));
        }
    }
    if out.bytes() == 0 {
        return None;
    }
    let ends_ms = |file: &PlaylistFile<'_>| file.chapters.wall_ms(file.chapters.ends, u64::MAX);
    // Files of two nodes may overlap.
    let latest = files.iter().max_by_key(|&file| ends_ms(file));
    let is_open = |file: &PlaylistFile<'_>| file.grows && ends_ms(file) < until_ms;
    let grows = out.bytes() < PLAYLIST_BYTES_MAX
        && (files.last().is_some_and(is_open) || latest.is_some_and(is_open));
    out.extend((!grows).then_some(Line::End));
    let kind = if grows { Line::Event } else { Line::Vod };
    Some(PlaylistWriter::text_of(head(target_s, 0, kind)) + &out.finish())
}

/// The head of a recording's playlist that begins with the segment `first`, with a further tag.
pub(super) const fn head(target_s: u64, first: u64, tag: Line<'_>) -> [Line<'_>; 5] {
    let target = Line::TargetDuration(target_s);
    [Line::Start(7), target, Line::MediaSequence(first), tag, Line::IndependentSegments]
}
