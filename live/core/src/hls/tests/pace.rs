//! Tests of the pace at which pulled frames are forwarded.

use std::time::Duration;

use proptest::prelude::*;
use proto::{media::MediaKind, time::Instant};

use crate::{hls::Pacer, media::Time};

#[test]
fn frames_go_on_at_their_pace_and_a_stall_is_not_made_up_for() {
    let mut pacer = Pacer::default();
    let mut due = |now_ms: u64, ms| {
        pacer.due(Instant(now_ms * 1_000), MediaKind::Video, Time::from_ms(ms)).0 / 1_000
    };
    assert_eq!([due(50, 7_000), due(50, 7_040), due(50, 9_000)], [1_050, 1_090, 3_050]);
    assert_eq!(due(3_500, 9_040), 3_090, "a little late");
    assert_eq!([due(9_000, 9_080), due(9_000, 9_120)], [10_000, 10_040]);
    assert_eq!(due(10_000, 60_000), 10_080, "a jump");
    assert_eq!([due(13_000, 0), due(14_000, 40)], [14_000, 14_040], "a restart after a stall");
}

#[test]
fn slides_that_trail_their_audio_do_not_slow_it_down() {
    for trailing_ms in [0, 1_500, 6_000, 60_000] {
        let (mut pacer, mut now) = (Pacer::default(), Instant(0));
        for ms in (100_000..=120_000).step_by(20) {
            now = now.max(pacer.due(now, MediaKind::Audio, Time::from_ms(ms)));
            if ms % 2_000 == 0 {
                now = now.max(pacer.due(now, MediaKind::Video, Time::from_ms(ms - trailing_ms)));
            }
        }
        assert_eq!(now, Instant(21_000_000), "{trailing_ms} ms");
    }
}

#[test]
fn two_tracks_keep_their_pace_however_far_apart_they_are() {
    for audio_from_ms in [40_000, 89_000, 95_000, 100_000, 105_000, 111_000, 160_000] {
        let (mut pacer, mut now) = (Pacer::default(), Instant(0));
        let mut forward = |from_ms: u64, until_ms: u64| {
            for ms in (from_ms..until_ms).step_by(40) {
                now = now.max(pacer.due(now, MediaKind::Video, Time::from_ms(100_000 + ms)));
                now = now.max(pacer.due(now, MediaKind::Audio, Time::from_ms(audio_from_ms + ms)));
            }
            now
        };

        let settled = forward(0, 1_000);
        let took = forward(1_000, 21_000).since(settled);
        assert_eq!(took, Duration::from_secs(20), "audio from {audio_from_ms} ms");
    }
}

#[test]
fn a_track_keeps_its_pace_after_the_other_has_ended_before_a_restart() {
    for (ended, goes_on) in
        [(MediaKind::Video, MediaKind::Audio), (MediaKind::Audio, MediaKind::Video)]
    {
        let mut pacer = Pacer::default();
        let mut now = pacer.due(Instant(0), ended, Time::from_ms(1_000_000));
        for ms in (2_000..=22_000).step_by(20) {
            now = now.max(pacer.due(now, goes_on, Time::from_ms(ms)));
        }
        assert_eq!(now, Instant(20_000_000), "{goes_on:?}");
    }
}

#[test]
fn a_late_audio_rendition_catches_up_with_the_video() {
    let mut video = Pacer::default();
    video.due(Instant(0), MediaKind::Video, Time::from_ms(60_000));

    let audio = |ms| video.due_beside(Instant(7_000_000), Time::from_ms(ms)).map(|due| due.0);
    assert_eq!(audio(62_000), Some(3_000_000), "4 s late");
    assert_eq!(audio(67_000), Some(8_000_000));
    assert_eq!([audio(0), audio(600_000)], [None, None], "another timeline");
}

#[test]
fn an_audio_rendition_is_not_held_up_when_the_video_meets_a_jump_first() {
    for restart_ms in [56_000, 0, 600_000] {
        let (mut video, mut now) = (Pacer::default(), Instant(0));
        for ms in [60_000, 60_040, 60_080, restart_ms] {
            now = now.max(video.due(now, MediaKind::Video, Time::from_ms(ms)));
        }

        let audio = |ms| video.due_beside(now, Time::from_ms(ms)).map(|due| due.0 / 1_000);
        assert_eq!([audio(60_100), audio(restart_ms + 20)], [Some(1_100), Some(1_140)]);
    }
}

#[test]
fn a_picture_that_was_kept_across_a_restart_does_not_bring_the_old_clock_back() {
    let (mut pacer, mut now) = (Pacer::default(), Instant(0));
    let (audio, video) = (MediaKind::Audio, MediaKind::Video);
    let before = [(video, 59_000), (audio, 59_960), (audio, 59_980)];
    for (kind, ms) in before.into_iter().chain([(audio, 0), (video, 59_500), (audio, 20)]) {
        now = now.max(pacer.due(now, kind, Time::from_ms(ms)));
    }
    assert_eq!(pacer.due(now, video, Time::from_ms(40)), Instant(2_040_000));
}

/// A piece of a channel with a clock of its own, such as an advertisement.
#[derive(Clone, Copy, Debug)]
struct Clip {
    /// From the end of the previous one to its beginning, by their timestamps.
    jump_s: i64,
    length_s: u64,
    /// By how much the video is decoded before its audio, as with B-frames.
    reordering_ms: u64,
    /// Whether audio comes before the previous clip's last picture, which a demuxer keeps.
    begins_with_audio: bool,
}

fn clip() -> impl Strategy<Value = Clip> {
    let jump_s = prop_oneof![-10..=-2_i64, -5_000..-10_i64, 11..5_000_i64];
    (jump_s, 2..8_u64, 0..3_u64, any::<bool>()).prop_map(
        |(jump_s, length_s, reordered, begins_with_audio)| Clip {
            jump_s,
            length_s,
            reordering_ms: reordered * 40,
            begins_with_audio,
        },
    )
}

/// The frames of clips with their timestamps in milliseconds, in the order of a demuxer.
fn frames(clips: &[Clip]) -> Vec<(MediaKind, u64)> {
    let (mut frames, mut end_ms) = (Vec::new(), 1_000_000_000_u64);
    let mut kept = None;
    for clip in clips {
        let start_ms = end_ms.saturating_add_signed(clip.jump_s * 1_000);
        end_ms = start_ms + clip.length_s * 1_000;
        if !clip.begins_with_audio {
            frames.extend(kept.take());
        }

        for ms in (start_ms..end_ms).step_by(40) {
            let picture = (MediaKind::Video, ms - clip.reordering_ms);
            let audio = [(MediaKind::Audio, ms), (MediaKind::Audio, ms + 20)];
            if clip.begins_with_audio || ms + 40 == end_ms {
                frames.extend(audio);
                frames.extend(kept.replace(picture));
            } else {
                frames.push(picture);
                frames.extend(audio);
            }
        }
    }
    frames.into_iter().chain(kept).collect()
}

proptest! {
    #[test]
    fn no_jump_of_the_clock_stalls_a_pull_or_delays_it(clips in prop::collection::vec(clip(), 1..40)) {
        let (mut pacer, mut now) = (Pacer::default(), Instant(0));
        for (kind, ms) in frames(&clips) {
            let due = pacer.due(now, kind, Time::from_ms(ms));
            prop_assert!(now == Instant(0) || due.since(now) <= Duration::from_millis(160));
            now = now.max(due);
        }

        // Only a change of the reordering may move the pace, by that change.
        let moved_ms = clips.windows(2).map(|pair| pair[0].reordering_ms.abs_diff(pair[1].reordering_ms));
        let length_ms: u64 = clips.iter().map(|clip| clip.length_s * 1_000).sum();
        let off_ms = (now.0 / 1_000).abs_diff(1_000 + length_ms);
        prop_assert!(off_ms <= 100 + moved_ms.sum::<u64>(), "{off_ms} ms");
    }
}
