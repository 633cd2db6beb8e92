//! Tests of the track timeout state machine.

use super::*;

const AFTER: Duration = Duration::from_secs(15);

fn at(seconds: u64) -> Instant {
    Instant(seconds * 1_000_000)
}

fn signs(heard_at: u64, packet_at: u64) -> TrackActivity {
    let packet_at = Some(at(packet_at));
    TrackActivity { heard_at: at(heard_at), packet_at, muted: false, is_steady: true }
}

/// Checks once a second, and returns the seconds in which a change was reported.
fn tell(
    seconds: core::ops::Range<u64>,
    mut signs: impl FnMut(u64) -> TrackActivity,
) -> [Option<u64>; 3] {
    let (mut silence, mut timed_out, mut next) = (TrackTimeout::default(), [None; 3], 0);
    for second in seconds {
        let before = silence.is_timed_out();
        silence = silence.on_check(at(second), AFTER, &signs(second));
        if silence.is_timed_out() != before {
            timed_out[next] = Some(second);
            next += 1;
        }
    }
    timed_out
}

#[test]
fn a_publisher_of_whom_nothing_comes_is_gone_until_something_comes() {
    let timed_out =
        tell(0..60, |now| if (10..40).contains(&now) { signs(10, 10) } else { signs(now, now) });
    assert_eq!(timed_out, [Some(25), Some(40), None]);
}

#[test]
fn a_camera_that_stops_is_gone_although_its_publisher_is_there() {
    let timed_out = tell(0..60, |now| signs(now, if (10..40).contains(&now) { 10 } else { now }));
    assert_eq!(timed_out, [Some(25), Some(40), None]);
}

#[test]
fn what_may_pause_is_not_gone_while_its_publisher_is_there() {
    let timed_out = tell(0..60, |now| TrackActivity { is_steady: false, ..signs(now, 1) });
    assert_eq!(timed_out, [None; 3]);
}

#[test]
fn what_is_muted_or_never_began_is_not_gone() {
    assert_eq!(tell(0..60, |_| TrackActivity { muted: true, ..signs(0, 0) }), [None; 3]);
    assert_eq!(tell(0..60, |_| TrackActivity { packet_at: None, ..signs(0, 0) }), [None; 3]);
}

#[test]
fn a_camera_has_as_long_to_begin_again_as_to_stop() {
    // Unmuted, or wanted again, or heard again, after a long time without frames.
    let muted = tell(0..60, |now| TrackActivity { muted: now < 30, ..signs(now, 1) });
    assert_eq!(muted, [Some(45), None, None]);
    let unwanted = tell(0..60, |now| TrackActivity { is_steady: now >= 30, ..signs(now, 1) });
    assert_eq!(unwanted, [Some(45), None, None]);
    let away = tell(0..60, |now| signs(if now < 30 { 1 } else { now }, 1));
    assert_eq!(away, [Some(16), Some(30), Some(45)]);
}

#[test]
fn a_camera_that_stopped_is_not_back_because_nobody_wants_it_any_more() {
    let timed_out = tell(0..60, |now| TrackActivity { is_steady: now < 30, ..signs(now, 1) });
    assert_eq!(timed_out, [Some(16), None, None]);
}
