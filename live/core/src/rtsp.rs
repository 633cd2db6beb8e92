//! Decoding and presentation timestamps (DTS, PTS) for pulled RTSP streams.
//!
//! RTP carries only presentation times, on separate clocks for audio and video. A camera's clocks
//! drift apart by seconds a day; its sender reports (RFC 3550 6.4.1) give the offset. The DTS of a
//! video frame is derived from the order of arrival.

use std::collections::VecDeque;

use proto::media::MediaKind;

use crate::media::Time;

/// Where timelines begin: decoding is a little before, and first frames may be of a moment before
/// the first one.
const BEGINS_AT: i64 = 1_000_000;
/// Most frames that are decoded before one that is shown earlier (ITU-T H.264 A.3.1).
const REORDER_MAX: usize = 16;
/// Between the times of decoding of first frames, of which nothing earlier is known.
const FIRST_STEP: i64 = 1_000;
/// A clock that is off by more has been reset.
const CLOCK_JUMP: i64 = 2_000_000;
/// Times are not believed beyond this, so that sums of them have room: 2 000 years.
const TIME_MAX: i64 = 1 << 56;
/// A report moves a track by no more than this: not heard.
const SLEW_MAX: i64 = 10_000;

/// The timeline of one stream.
#[derive(Clone, Debug, Default)]
pub struct Timing {
    /// What the server's wall clock shows when the stream is 0.
    origin: Option<i64>,
    audio: RtspTrack,
    video: RtspTrack,
    order: PresentationOrder,
}

/// Timing of the audio or the video track.
#[derive(Clone, Copy, Debug, Default)]
struct RtspTrack {
    /// By how much its frames are later than its RTP clock says; `None`: no report came.
    late: Option<i64>,
    /// When its last frame was decoded.
    last: u64,
    /// What its RTP clock says where its timeline begins; never above 0.
    base: i64,
}

impl Timing {
    /// A timeline that begins with the first frame.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Resets a track whose clock has stepped back to `at`, so that [`Self::place`] takes that
    /// time, even if it lies before the connection's start.
    pub fn restart(&mut self, kind: MediaKind, at: i64) {
        self.origin = None;
        *self.track(kind) = RtspTrack { base: at.clamp(-TIME_MAX, 0), ..RtspTrack::default() };
        if kind == MediaKind::Video {
            let depth = self.order.depth;
            self.order = PresentationOrder { depth, ..PresentationOrder::default() };
        }
    }

    /// Takes what the video's parameter sets say: how many frames may be decoded before one that is
    /// shown earlier.
    pub fn reorder(&mut self, most: u8) {
        self.order.depth = self.order.depth.max(usize::from(most).min(REORDER_MAX));
    }

    /// Takes a sender report: what the server's wall clock shows when a track is at `at`, both in
    /// microseconds.
    pub fn handle_report(&mut self, kind: MediaKind, wall: i64, at: i64) {
        let believed = |time: i64| time.clamp(-TIME_MAX, TIME_MAX);
        let track = self.track(kind);
        let zero = believed(wall) - (believed(at) - track.base);
        let (first, late) = (track.late.is_none(), track.late.unwrap_or_default());
        let origin = self.origin.unwrap_or(zero - late);
        let off = zero - origin - late;
        if off.abs() > CLOCK_JUMP {
            // The track goes on as it was; the other one follows with its next report.
            self.origin = Some(zero - late);
            return;
        }
        self.origin = Some(origin);
        let moved = if first { off } else { off.clamp(-SLEW_MAX, SLEW_MAX) };
        self.track(kind).late = Some(late + moved);
    }

    /// When the next frame of a track is decoded, and when it is seen or heard: at `at` by its own
    /// clock, in microseconds. `None`: the clock was turned back, and what comes is another
    /// stream.
    pub fn place(&mut self, kind: MediaKind, at: i64) -> Option<(Time, Time)> {
        let track = self.track(kind);
        let late = track.late.unwrap_or_default();
        let shown = at.clamp(-TIME_MAX, TIME_MAX) - track.base + late + BEGINS_AT;
        if shown < i64::try_from(track.last).unwrap_or(i64::MAX) - CLOCK_JUMP {
            return None;
        }
        let decoded = match kind {
            MediaKind::Audio => shown,
            MediaKind::Video => self.order.decoded(shown),
        };
        let track = self.track(kind);
        track.last = track.last.max(u64::try_from(decoded).unwrap_or_default());
        let dts = Time(track.last);
        Some((dts, Time(u64::try_from(shown).unwrap_or_default()).max(dts)))
    }

    const fn track(&mut self, kind: MediaKind) -> &mut RtspTrack {
        match kind {
            MediaKind::Audio => &mut self.audio,
            MediaKind::Video => &mut self.video,
        }
    }
}

/// The order in which frames come: the times at which they are shown, sorted, are the times at
/// which they are decoded, `depth` frames later.
#[derive(Clone, Debug, Default)]
struct PresentationOrder {
    depth: usize,
    /// Sorted.
    shown: VecDeque<i64>,
    last: i64,
}

impl PresentationOrder {
    fn decoded(&mut self, shown: i64) -> i64 {
        let place = self.shown.partition_point(|earlier| *earlier <= shown);
        self.shown.insert(place, shown);
        let first = self.shown.front().copied().unwrap_or(shown);
        if first < self.last && self.depth < REORDER_MAX {
            // The stream reorders frames without having signalled it.
            self.depth += 1;
        }
        let missing = (self.depth + 1).saturating_sub(self.shown.len());
        if missing > 0 {
            return first - i64::try_from(missing).unwrap_or_default() * FIRST_STEP;
        }
        self.shown.pop_front();
        self.last = first;
        first
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const VIDEO: i64 = 40_000;

    /// Times of frames that come in this order, from the first one on.
    fn placed(timing: &mut Timing, order: &[i64]) -> Vec<(i64, i64)> {
        let us = |time: Time| i64::try_from(time.0).unwrap() - BEGINS_AT;
        let place = |at: &i64| {
            let (dts, pts) = timing.place(MediaKind::Video, at * VIDEO).unwrap();
            (us(dts), us(pts))
        };
        order.iter().map(place).collect()
    }

    #[test]
    fn pictures_that_come_as_they_are_shown_are_decoded_when_they_are_shown() {
        let placed = placed(&mut Timing::new(), &[0, 1, 2, 3]);
        assert!(placed.iter().all(|(dts, pts)| dts == pts), "{placed:?}");
        assert_eq!(placed[3].1, 3 * VIDEO);
    }

    #[test]
    fn pictures_that_others_refer_to_are_decoded_before_them() {
        let mut timing = Timing::new();
        timing.reorder(2);
        let order = [0, 4, 2, 1, 3, 8, 6, 5, 7];
        let placed = placed(&mut timing, &order);
        for ((dts, pts), at) in placed.iter().zip(order) {
            assert_eq!(*pts, at * VIDEO);
            assert!(dts <= pts, "{placed:?}");
        }
        assert!(placed.is_sorted_by(|(one, _), (next, _)| one < next), "{placed:?}");
    }

    #[test]
    fn an_order_that_nobody_announced_is_learned() {
        let mut timing = Timing::new();
        let order: Vec<i64> =
            (0..20).flat_map(|group| [3, 1, 2].map(|at| group * 3 + at)).collect();
        let placed = placed(&mut timing, &order);
        for ((dts, pts), at) in placed.iter().zip(order).skip(6) {
            assert_eq!(*pts, at * VIDEO);
            assert!(dts <= pts, "{placed:?}");
        }
    }

    #[test]
    fn audio_whose_clock_is_slow_stays_with_the_picture() {
        let mut timing = Timing::new();
        let (wall, day) = (1_700_000_000_000_000, 24 * 3_600);
        let mut apart = 0;
        for second in (0..day).step_by(5) {
            let at = second * 1_000_000;
            // 50 millionths slow: 4.3 s a day.
            let heard = at - second * 50;
            timing.handle_report(MediaKind::Video, wall + at, at);
            timing.handle_report(MediaKind::Audio, wall + at, heard);
            let (_, seen) = timing.place(MediaKind::Video, at).unwrap();
            let (_, heard) = timing.place(MediaKind::Audio, heard).unwrap();
            apart = apart.max(seen.0.abs_diff(heard.0));
        }
        assert!(apart < 1_000, "{apart} us apart");
    }

    #[test]
    fn a_wall_clock_that_is_set_moves_nothing() {
        let mut timing = Timing::new();
        for (wall, at) in [(0, 0), (5, 5), (3_610, 10), (3_615, 15)] {
            for kind in [MediaKind::Video, MediaKind::Audio] {
                timing.handle_report(kind, wall * 1_000_000, at * 1_000_000);
                let (_, shown) = timing.place(kind, at * 1_000_000).unwrap();
                assert_eq!(shown.0, u64::try_from(at * 1_000_000 + BEGINS_AT).unwrap());
            }
        }
    }

    #[test]
    fn a_stream_that_begins_again_is_another_one() {
        let mut timing = Timing::new();
        assert!(timing.place(MediaKind::Audio, 10_000_000).is_some());
        assert_eq!(timing.place(MediaKind::Audio, 0), None);
        timing.restart(MediaKind::Audio, 0);
        assert!(timing.place(MediaKind::Audio, 0).is_some());
    }

    #[test]
    fn both_tracks_go_on_in_step_after_their_clocks_fall_before_the_start() {
        let mut timing = Timing::new();
        let kinds = [MediaKind::Video, MediaKind::Audio];
        let hour_ago = -3_600_000_000;
        for kind in kinds {
            assert_eq!(timing.place(kind, hour_ago), None);
            timing.restart(kind, hour_ago);
        }

        for kind in kinds {
            timing.handle_report(kind, 7_000_000, hour_ago);
            assert_eq!(timing.place(kind, hour_ago + VIDEO).unwrap().1, Time(1_040_000));
        }
    }

    proptest! {
        #[test]
        fn no_frame_is_refused_after_a_restart(
            frames in prop::collection::vec((any::<bool>(), any::<i64>()), 1..50),
        ) {
            let mut timing = Timing::new();
            for (is_video, at) in frames {
                let kind = if is_video { MediaKind::Video } else { MediaKind::Audio };
                if timing.place(kind, at).is_none() {
                    timing.restart(kind, at);
                    prop_assert!(timing.place(kind, at).is_some());
                }
            }
        }

        #[test]
        fn time_never_goes_back_whatever_a_server_says(
            said in prop::collection::vec((any::<bool>(), any::<bool>(), any::<i64>(), any::<i64>()), 1..200),
        ) {
            let (mut timing, mut last) = (Timing::new(), [Time(0); 2]);
            for (is_report, is_video, wall, at) in said {
                let kind = if is_video { MediaKind::Video } else { MediaKind::Audio };
                if is_report {
                    timing.handle_report(kind, wall, at);
                    continue;
                }
                let Some((dts, pts)) = timing.place(kind, at) else { continue };
                prop_assert!(dts <= pts && last[usize::from(is_video)] <= dts);
                last[usize::from(is_video)] = dts;
            }
        }
    }
}
