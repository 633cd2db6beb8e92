//! Unit tests of congestion control. Behaviour over simulated links is tested in `chaos`.

use core::time::Duration;

use proptest::prelude::*;
use proto::{time::Instant, unit::Bitrate};

use super::{
    Config, Estimator, Pacer, Probe, SentPacket, history::LossCount, loss_based::LossBasedControl,
};
use crate::twcc::Report;

const CONFIG: Config = Config {
    start: Bitrate::from_kbps(300),
    min: Bitrate::from_kbps(30),
    max: Bitrate::from_kbps(10_000),
};

fn ms(ms: u64) -> Instant {
    Instant(ms * 1000)
}

/// An estimator that sent packets, one each 10 ms.
fn sent(packets: u64) -> Estimator {
    let mut estimator = Estimator::new(CONFIG, ms(0));
    for seq in 1..=packets {
        estimator.on_sent(SentPacket { seq, at: ms(seq * 10), bytes: 1_000, probe: None });
    }
    estimator
}

/// A report of a packet that took 50 ms.
fn arrived(seq: u64) -> Report {
    Report { seq, arrived_us: Some(i64::try_from(seq * 10_000 + 50_000).unwrap()) }
}

fn missing(seq: u64) -> Report {
    Report { seq, arrived_us: None }
}

#[test]
fn a_missing_packet_is_lost_once_a_later_one_arrived() {
    let mut estimator = sent(10);
    let mut lost = Vec::new();
    estimator.on_feedback(ms(100), &[arrived(1), missing(2), arrived(3), missing(4)], &mut lost);
    assert_eq!(lost, [2]);
    estimator.on_feedback(ms(150), &[missing(4), arrived(5)], &mut lost);
    estimator.on_feedback(ms(200), &[missing(2), missing(4), arrived(6)], &mut lost);
    assert_eq!(lost, [2, 4]);
    assert!((estimator.loss() - 2.0 / 5.0).abs() < 0.01, "{}", estimator.loss());
}

#[test]
fn a_packet_that_was_overtaken_makes_others_wait_as_long() {
    let mut estimator = sent(30);
    let mut lost = Vec::new();
    estimator.on_feedback(ms(100), &[arrived(1), missing(2), arrived(3), arrived(8)], &mut lost);
    assert_eq!(lost, [2]);
    // It came after all, 60 ms behind.
    estimator.on_feedback(ms(150), &[arrived(2), missing(9), arrived(10)], &mut lost);
    assert_eq!(lost, [2]);
    assert!(estimator.loss() < 0.01);
    estimator.on_feedback(ms(200), &[arrived(15)], &mut lost);
    assert_eq!(lost, [2]);
    estimator.on_feedback(ms(250), &[arrived(20)], &mut lost);
    assert_eq!(lost, [2, 9]);
}

#[test]
fn a_packet_that_was_sent_again_under_its_number_was_not_overtaken() {
    let mut estimator = sent(30);
    let mut lost = Vec::new();
    estimator.on_feedback(ms(100), &[arrived(1), missing(2), arrived(3), arrived(8)], &mut lost);
    estimator.on_retransmitted(2);
    estimator.on_feedback(ms(150), &[arrived(2), missing(9), arrived(10)], &mut lost);
    assert_eq!(lost, [2, 9], "nobody waits for what is lost");
    assert!((estimator.loss() - 2.0 / 5.0).abs() < 0.01, "{}", estimator.loss());
}

#[test]
fn a_packet_that_was_sent_again_before_anything_was_told_of_it_says_nothing_of_losses() {
    let mut estimator = sent(30);
    let mut lost = Vec::new();
    [2, 4].into_iter().for_each(|seq| estimator.on_retransmitted(seq));
    let reported = [arrived(1), arrived(2), missing(3), missing(4), arrived(5), arrived(8)];
    estimator.on_feedback(ms(100), &reported, &mut lost);
    assert_eq!(lost, [3, 4], "both are repaired");
    assert!((estimator.loss() - 1.0 / 3.0).abs() < 0.01, "{}", estimator.loss());
}

#[test]
fn a_lost_report_makes_nothing_lost() {
    let mut estimator = sent(30);
    let mut lost = Vec::new();
    estimator.on_feedback(ms(100), &[arrived(1), arrived(2)], &mut lost);
    estimator.on_feedback(ms(300), &[arrived(20), arrived(21)], &mut lost);
    assert_eq!(lost, [0; 0]);
    // It was only late.
    estimator.on_feedback(ms(310), &[arrived(10), missing(11), arrived(12)], &mut lost);
    assert_eq!(lost, [11]);
}

#[test]
fn silence_halves_the_estimate_and_a_word_gives_it_back() {
    let mut estimator = sent(1);
    let due = estimator.due_at().unwrap();
    assert!(due > ms(1_000) && due < ms(1_300), "{due:?}");
    estimator.handle_timeout(due);
    assert_eq!(estimator.estimate(), Bitrate::from_kbps(150));
    estimator.handle_timeout(estimator.due_at().unwrap());
    assert_eq!(estimator.estimate(), Bitrate::from_kbps(75));
    estimator.on_feedback(ms(3_000), &[arrived(1)], &mut Vec::new());
    assert_eq!(estimator.estimate(), Bitrate::from_kbps(300));
}

#[test]
fn who_never_reports_packets_is_believed_his_own_estimate() {
    let mut estimator = sent(3);
    estimator.on_remb(Bitrate::from_kbps(900));
    assert_eq!(estimator.estimate(), Bitrate::from_kbps(900));
    estimator.on_feedback(ms(100), &[arrived(1)], &mut Vec::new());
    assert_eq!(estimator.estimate(), Bitrate::from_kbps(300));
}

#[test]
fn the_pace_is_kept_in_runs() {
    // 1 Mbit/s gives a pace of 2.5: a packet in 3.84 ms.
    let mut pacer = Pacer::new(Bitrate::from_kbps(1_000), ms(0));
    let mut runs: Vec<u64> = Vec::new();
    let mut now = ms(1_000);
    while now < ms(2_000) {
        let mut run = 0;
        while pacer.may_send(now) {
            pacer.on_sent(now, 1_200);
            run += 1;
        }
        runs.push(run);
        let next = pacer.next_at(now);
        assert!(next > now);
        now = next;
    }
    let packets: u64 = runs.iter().sum();
    // What was saved up comes first.
    assert!((10..=12).contains(&runs[0]), "{runs:?}");
    assert!((255..=275).contains(&packets), "{packets}");
    assert!(runs[1..].iter().all(|run| (5..=7).contains(run)), "{runs:?}");
}

#[test]
fn audio_that_the_path_did_not_take_holds_frames_up_for_a_second_at_most() {
    let mut pacer = Pacer::new(Bitrate::from_kbps(30), ms(0));
    for nth in 0..1_000 {
        pacer.on_sent(ms(nth * 20), 500);
    }
    pacer.set_rate(Bitrate::from_kbps(1_000));
    assert!(pacer.next_at(ms(20_000)) < ms(21_100));
}

#[test]
fn a_probe_asks_for_padding_until_it_is_complete_and_keeps_its_rate() {
    let mut pacer = Pacer::new(Bitrate::from_kbps(300), ms(0));
    let rate = Bitrate::from_kbps(2_000);
    pacer.probe(ms(1_000), Probe { id: 7, rate, packets: 5, bytes: 9_000 });
    let mut now = ms(1_000);
    let mut bytes = 0;
    while pacer.active_probe() == Some(7) {
        let padding = pacer.padding(now).min(1_000);
        if padding > 0 {
            pacer.on_sent(now, padding);
            bytes += padding;
        } else {
            now = pacer.next_at(now);
        }
    }
    assert_eq!(bytes, 9_000);
    let took = now.since(ms(1_000));
    assert!(took > Duration::from_millis(28) && took < Duration::from_millis(40), "{took:?}");
    assert_eq!(pacer.padding(now), 0);
}

proptest! {
    #[test]
    fn no_report_makes_nonsense(
        reports in proptest::collection::vec(
            (0_u64..400, proptest::option::of(any::<i64>()), 0_u64..200), 1..200),
        is_near in any::<bool>(),
    ) {
        let mut estimator = Estimator::new(CONFIG, ms(0));
        estimator.target_rates(Bitrate::from_kbps(500), Bitrate::from_kbps(5_000));
        let mut lost = Vec::new();
        let mut now = ms(0);
        for (nth, (seq, arrived_us, passed)) in (1..).zip(reports) {
            now = now + Duration::from_millis(passed);
            let probe = estimator.poll_probe().map(|probe| probe.id);
            estimator.on_sent(SentPacket { seq: nth, at: now, bytes: 1_200, probe });
            let arrived_us = arrived_us.map(|us| if is_near { us % 1_000_000 } else { us });
            estimator.on_feedback(now, &[Report { seq, arrived_us }], &mut lost);
            estimator.handle_timeout(now);
            let estimate = estimator.estimate();
            prop_assert!(estimate >= CONFIG.min && estimate <= CONFIG.max);
            prop_assert!((0.0..=1.0).contains(&estimator.loss()));
        }
        let reported = lost.len();
        lost.sort_unstable();
        lost.dedup();
        prop_assert_eq!(reported, lost.len());
    }
}

/// Runs controller steps of 50 packets each, with the given loss in permille.
fn lose(judge: &mut LossBasedControl, now: &mut Instant, (kbps, permille): (u64, u32), steps: u64) {
    for _ in 0..steps {
        *now = *now + Duration::from_millis(250);
        let (arrived, lost) = ((1_000 - permille) / 20, permille / 20);
        let bytes = kbps * 125 / 4;
        judge.on_loss_count(LossCount { arrived, lost, found: 0, bytes, up_to: *now }, false);
    }
}

#[test]
fn a_sender_hears_of_all_losses_where_fewer_get_lost_when_it_sends_less() {
    for (lost_then, said_max) in [(300, Some(100)), (20, None)] {
        let (mut judge, mut now) = (LossBasedControl::new(Instant(0)), Instant(0));
        lose(&mut judge, &mut now, (1_200, 20), 20);
        lose(&mut judge, &mut now, (1_200, 300), 4);
        assert!(judge.is_trying());
        assert_eq!(judge.reported_loss_max(), Some(100));
        lose(&mut judge, &mut now, (1_200, 300), 4);
        assert_eq!(judge.reported_loss_max(), Some(200), "it does not send less");
        lose(&mut judge, &mut now, (800, lost_then), 6);
        assert!(!judge.is_trying());
        assert_eq!(judge.reported_loss_max(), said_max);
    }
}

/// A quiet moment on a path that loses much made a bound of 319 kbit/s that stayed for the rest of
/// the call.
#[test]
fn a_bound_found_in_a_lucky_moment_goes_when_as_much_gets_lost_below_it() {
    for kbps in [300_u64, 700] {
        let (mut judge, mut now) = (LossBasedControl::new(Instant(0)), Instant(0));
        lose(&mut judge, &mut now, (1_200, 20), 20);
        lose(&mut judge, &mut now, (1_200, 600), 4);
        assert!(judge.is_trying());
        lose(&mut judge, &mut now, (kbps, 200), 6);
        assert!(judge.bound().is_some() && !judge.is_trying(), "less was lost by chance");
        lose(&mut judge, &mut now, (kbps, 600), 80);
        assert_eq!(judge.bound(), None, "at {kbps} kbit/s");
    }
}
