//! Says what an MPEG-TS demuxer drops: as counters, and as the fault of its stream.

use std::time::Duration;

use live_core::ts::{Demuxer, DroppedTrack, Losses};
use tokio::time::Instant;

/// Loss stays a fault until none has happened for this long.
pub(crate) const LOSS_SHOWN_FOR: Duration = Duration::from_secs(30);
/// The fault changes no more often, since each new one is logged and sent as a webhook.
const CHANGE_EVERY_MIN: Duration = Duration::from_secs(5);
const LOSS: &str = "packets of the transport stream are lost; video skips to the next key frame";

/// Watches one demuxer.
#[derive(Debug, Default)]
pub struct TsMonitor {
    lost_at: Option<Instant>,
    changed_at: Option<Instant>,
    dropped_track: Option<DroppedTrack>,
    is_losing: bool,
}

impl TsMonitor {
    /// Counts what the demuxer has lost since the last call. Returns whether [`Self::fault`] has
    /// changed.
    pub fn check(&mut self, demuxer: &mut Demuxer) -> bool {
        let losses = demuxer.take_losses();
        if losses != Losses::default() {
            count(losses);
        }
        self.update(Instant::now(), losses.gaps > 0, demuxer.dropped_track())
    }

    /// Why some of the stream is not passed on.
    #[must_use]
    pub fn fault(&self) -> Option<String> {
        match (self.dropped_track, self.is_losing) {
            (Some(track), true) => Some(format!("{track}; {LOSS}")),
            (Some(track), false) => Some(track.to_string()),
            (None, true) => Some(LOSS.to_owned()),
            (None, false) => None,
        }
    }

    fn update(&mut self, now: Instant, has_gap: bool, dropped_track: Option<DroppedTrack>) -> bool {
        if has_gap {
            self.lost_at = Some(now);
        }
        let is_losing = self.lost_at.is_some_and(|at| now < at + LOSS_SHOWN_FOR);
        let is_same = is_losing == self.is_losing && dropped_track == self.dropped_track;
        if is_same || self.changed_at.is_some_and(|at| now < at + CHANGE_EVERY_MIN) {
            return false;
        }

        self.changed_at = Some(now);
        self.dropped_track = dropped_track;
        self.is_losing = is_losing;
        true
    }
}

fn count(Losses { gaps, duplicates, bad_tables, frames_dropped }: Losses) {
    metrics::counter!("stoa_ts_gaps_total").increment(gaps);
    metrics::counter!("stoa_ts_duplicates_total").increment(duplicates);
    metrics::counter!("stoa_ts_bad_tables_total").increment(bad_tables);
    metrics::counter!("stoa_ts_frames_dropped_total").increment(frames_dropped);
}

#[cfg(test)]
mod tests {
    use super::{DroppedTrack, Duration, Instant, LOSS, TsMonitor};

    #[test]
    fn loss_is_one_fault_until_it_has_stopped_for_a_while() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut monitor = TsMonitor::default();

        assert!(!monitor.update(at(0), false, None));
        assert!(monitor.update(at(1), true, None));
        assert!(!monitor.update(at(20), true, None));
        assert!(!monitor.update(at(49), false, None));
        assert_eq!(monitor.fault().as_deref(), Some(LOSS));

        assert!(monitor.update(at(50), false, None));
        assert_eq!(monitor.fault(), None);
    }

    #[test]
    fn a_stream_that_keeps_changing_its_tables_cannot_flood_the_webhooks() {
        let start = Instant::now();
        let tracks = [DroppedTrack::AudioCodec("AC-3"), DroppedTrack::AudioCodec("DTS")];
        let mut monitor = TsMonitor::default();

        let changes = (0..1_000_u64).zip(tracks.into_iter().cycle()).filter(|(step, track)| {
            monitor.update(start + Duration::from_millis(step * 10), false, Some(*track))
        });
        assert_eq!(changes.count(), 2);
    }
}
