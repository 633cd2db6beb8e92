//! Tests of the playout model.

use std::time::Duration;

use super::{
    AudioReceiver, PacketInfo, VideoReceiver, arrivals::Arrivals, frames::FrameAssembler,
    freezes::FreezeDetector, jitter_buffer::JitterBuffer,
};
use crate::media::{
    stats::{DeliveryCount, Stats},
    test_media::Mark,
};

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Frames of two packets each; every tenth needs no other.
fn piece(seq: u64) -> PacketInfo {
    let ends = seq % 2 == 1;
    let mark = ends.then(|| Mark { sent_at: ms(seq), layer: 1 });
    PacketInfo { starts_key: seq.is_multiple_of(20), ends, made: ms(seq * 10), mark }
}

fn shown(seqs: impl IntoIterator<Item = u64>) -> Vec<u64> {
    let (mut video, mut shown) = (FrameAssembler::default(), Vec::new());
    for seq in seqs {
        video.on_piece(seq, piece(seq), |last| {
            let mark = last.mark.expect("a mark");
            shown.push(u64::try_from(mark.sent_at.as_millis()).unwrap() / 2);
        });
    }
    shown
}

#[test]
fn each_packet_counts_once_and_what_comes_again_is_not_lost() {
    let mut arrivals = Arrivals::default();
    let mut share = DeliveryCount::default();
    for seq in [100, 101, 103, 103, 99, 105, 102, 102, 5_000, 104] {
        share.add(arrivals.on_packet(seq));
    }
    // 104 came too late; 99 came before the first.
    assert_eq!(share, DeliveryCount { due: 4_901, there: 6 });
    let mut arrivals = Arrivals::default();
    let all = (0..10_000).map(|seq| arrivals.on_packet(seq).there).sum::<u64>();
    assert_eq!(all, 10_000, "old packets make no room in the window");
}

#[test]
fn a_gap_counts_as_a_freeze_by_the_rule_of_browsers() {
    let freezes = |every: u64, gap: u64| {
        let mut flow = FreezeDetector::default();
        (0..40).for_each(|nth| _ = flow.on_frame(ms(nth * every)));
        flow.on_frame(ms(39 * every + gap)).unwrap().is_freeze
    };
    assert!(!freezes(33, 182) && freezes(33, 183), "the mean and 150 ms");
    assert!(!freezes(100, 299) && freezes(100, 300), "three times the mean");
    let mut flow = FreezeDetector::default();
    assert_eq!(flow.on_frame(ms(0)), None);
    assert!(!flow.on_frame(ms(900)).unwrap().is_freeze, "too few pictures to tell");
}

#[test]
fn pictures_are_shown_in_order_when_they_are_whole() {
    assert_eq!(shown(0..8), [0, 1, 2, 3]);
    assert_eq!(shown([0, 1, 3, 2, 6, 7, 5, 4]), [0, 1, 2, 3]);
    assert_eq!(shown([0, 1, 1, 0, 2, 3, 3]), [0, 1], "packets that come again change nothing");
    assert_eq!(shown([6, 7, 8, 9]), [0; 0], "nothing is shown before a key frame");
}

#[test]
fn a_key_frame_ends_the_wait_for_what_is_missing() {
    let without = |missing: u64| shown((0..44).filter(|seq| *seq != missing));
    assert_eq!(without(9), (0..4).chain(10..22).collect::<Vec<_>>());
    assert_eq!(without(21), (0..10).chain(20..22).collect::<Vec<_>>());
    assert_eq!(shown((6..24).chain([5])), [10, 11], "also at the beginning");
}

#[test]
fn a_viewer_asks_for_a_key_frame_soon_at_first_and_seldom_later() {
    let (mut camera, mut stats) = (VideoReceiver::new(ms(0)), Stats::default());
    camera.on_piece(ms(0), 7, piece(7), &mut stats);
    assert!(!camera.wants_key(ms(199)) && camera.wants_key(ms(200)) && !camera.wants_key(ms(201)));
    (20..24).for_each(|seq| _ = camera.on_piece(ms(300), seq, piece(seq), &mut stats));
    assert!(!camera.wants_key(ms(9_000)), "who has everything waits for the camera");
    camera.on_piece(ms(9_000), 25, piece(25), &mut stats);
    assert!(camera.wants_key(ms(9_001)) && !camera.wants_key(ms(12_000)));
}

#[test]
fn a_picture_that_never_moves_again_is_frozen() {
    let (mut camera, mut stats) = (VideoReceiver::new(ms(0)), Stats::default());
    for seq in 0..60 {
        assert_eq!(camera.on_piece(ms(seq * 10), seq, piece(seq), &mut stats), seq % 2 == 1);
    }
    camera.end(ms(2_590), ms(0), &mut stats);
    assert_eq!((stats.video.freezes, stats.video.frozen), (1, ms(2_000)));
    assert_eq!((stats.video.views, stats.video.frozen_views), (1, 1));
    assert_eq!((stats.video.layers, stats.video.watched), ([0, 30, 0], ms(2_580)));
}

#[test]
fn a_player_waits_as_long_as_media_lately_needed() {
    let mut buffer = JitterBuffer::new(ms(0), ms(10));
    let mut late = |from: u64, to: u64, way: u64| {
        let times = (from..to).step_by(20);
        let waits = times.map(|made| buffer.wait(ms(made + way), ms(7_000 + made)));
        waits.filter(Option::is_none).count()
    };
    assert_eq!(late(0, 1_000, 30), 0, "the sender's clock may have begun at any time");
    // The delay grows by a tenth of the time that passes.
    let many = late(1_000, 5_000, 130);
    assert!((35..45).contains(&many), "{many}");
    assert_eq!(late(5_000, 9_000, 130), 0);
    assert_eq!(late(9_000, 30_000, 30), 0);
    assert!(late(30_000, 30_100, 130) > 0, "and shrinks again when it is not needed");
}

#[test]
fn audio_that_comes_too_late_is_concealed() {
    let (mut speaker, mut stats) = (AudioReceiver::new(ms(5_000)), Stats::default());
    let made = |seq: u64| ms(77_777 + seq * 20);
    // Numbers 3 and 5 are 30 and 250 ms late, 7 never comes. The sender's clock began at another
    // time.
    for seq in (0..10).filter(|seq| *seq != 7) {
        let late = match seq {
            3 => 30,
            5 => 250,
            _ => 0,
        };
        speaker.on_audio(ms(5_000 + seq * 20 + late), (seq, made(seq)), None, &mut stats);
    }
    assert_eq!(stats.audio, DeliveryCount { due: 10, there: 8 });
    assert_eq!((stats.media, stats.overtaken), (DeliveryCount { due: 10, there: 9 }, 0));
    speaker.on_audio(ms(5_300), (7, made(7)), None, &mut stats);
    assert_eq!((stats.media.there, stats.overtaken), (10, 1), "better late than never");
}

#[test]
fn a_switch_lasts_until_the_new_encoding_or_the_next_request() {
    let (mut camera, mut stats) = (VideoReceiver::new(ms(0)), Stats::default());
    let frame = |layer| PacketInfo {
        starts_key: true,
        mark: Some(Mark { sent_at: ms(0), layer }),
        ..piece(1)
    };
    camera.on_piece(ms(0), 0, frame(1), &mut stats);
    camera.await_layer(ms(10), 0, &mut stats);
    camera.on_piece(ms(30), 1, frame(1), &mut stats);
    camera.on_piece(ms(60), 2, frame(0), &mut stats);
    camera.await_layer(ms(100), 1, &mut stats);
    camera.await_layer(ms(900), 0, &mut stats);
    camera.on_piece(ms(930), 3, frame(0), &mut stats);
    let seen = [stats.latencies.switch_down, stats.latencies.switch_up];
    assert_eq!(seen.map(|times| (times.count(), times.max_ms())), [(1, 50.0), (1, 800.0)]);
}
