//! Tests of connection quality.

use super::*;

fn judged(loss: f32, rtt_ms: u64, silent: Duration) -> Option<ConnectionQuality> {
    let mut meter = QualityMeter::new(Instant(0));
    for _ in 0..20 {
        let round_trip = Some(Duration::from_millis(rtt_ms));
        meter.on_health(&Health { round_trip, loss, ..Health::default() });
    }
    let now = Instant(0) + Duration::from_secs(60);
    meter.evaluate(now, now - silent).map(|(quality, _)| quality)
}

#[test]
fn quality_falls_with_loss_and_delay_and_silence() {
    let quiet = Duration::from_secs(1);
    assert_eq!(judged(0.0, 30, quiet), Some(ConnectionQuality::Excellent));
    assert_eq!(judged(0.08, 60, quiet), Some(ConnectionQuality::Good));
    assert_eq!(judged(0.30, 60, quiet), Some(ConnectionQuality::Poor));
    assert_eq!(judged(0.0, 900, quiet), Some(ConnectionQuality::Poor));
    assert_eq!(judged(0.0, 30, Duration::from_secs(11)), Some(ConnectionQuality::Lost));
}

#[test]
fn only_changes_are_told_and_not_too_often() {
    let mut meter = QualityMeter::new(Instant(0));
    assert_eq!(meter.evaluate(Instant(1), Instant(1)), None);
    let later = Instant(0) + EVALUATE_EVERY;
    assert!(meter.evaluate(later, later).is_some());
    let later = later + EVALUATE_EVERY;
    assert_eq!(meter.evaluate(later, later), None);
}

#[test]
fn scores_stay_in_range() {
    for (loss, rtt) in [(0.0, 0.0), (1.0, 0.0), (0.0, 60_000.0), (1.0, 60_000.0)] {
        assert!((1.0..=5.0).contains(&score(loss, rtt)));
    }
}

#[test]
fn a_client_that_never_came_has_less_time_than_one_that_went_away() {
    let (gone_after, at) = (Duration::from_secs(90), |secs| Instant(0) + Duration::from_secs(secs));
    let (coming, known) =
        (PathHistory::Connecting { since: at(10) }, PathHistory::Known { heard_at: at(10) });
    assert!(!coming.is_lost(at(40), gone_after) && coming.is_lost(at(41), gone_after));
    assert!(!known.is_lost(at(99), gone_after) && known.is_lost(at(100), gone_after));
}
