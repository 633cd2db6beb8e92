//! Tests of the adaptive data channel window.

use std::time::Duration;

use proto::time::Instant;

use super::allowance::AdaptiveWindow;

/// Lets `bytes_per_second` pass for a minute, in steps of 10 ms, and returns what is allowed then.
fn settled(allowance: &mut AdaptiveWindow, now: &mut Instant, bytes_per_second: usize) -> usize {
    allowance.begin(*now);
    for _ in 0..6_000 {
        *now = *now + Duration::from_millis(10);
        allowance.on_passed(*now, bytes_per_second / 100);
    }
    allowance.bytes()
}

#[test]
fn as_much_may_wait_as_passes_in_the_given_time() {
    let (mut allowance, mut now) = (AdaptiveWindow::of(Duration::from_secs(2)), Instant::default());
    let near = |bytes: usize, wanted: usize| bytes.abs_diff(wanted) < wanted / 10;
    assert!(near(settled(&mut allowance, &mut now, 100_000), 200_000));
    assert!(near(settled(&mut allowance, &mut now, 20_000), 40_000));
}

#[test]
fn it_stays_within_its_limits() {
    let (mut allowance, mut now) = (AdaptiveWindow::of(Duration::from_secs(2)), Instant::default());
    assert_eq!(settled(&mut allowance, &mut now, 1_000), 16 * 1024);
    assert_eq!(settled(&mut allowance, &mut now, 100_000_000), 1024 * 1024);
}
