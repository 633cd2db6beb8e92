//! When calls need the processor, judged by the latency of forwarding. Pure.

use std::collections::VecDeque;

/// The seconds over which new work is judged.
const WINDOW_S: usize = 5;
/// The quiet seconds after which suspended workers continue.
const QUIET_S: u32 = 10;
/// Fewer packets have no 99th percentile.
const PACKETS_MIN: u64 = 100;

/// Counts of the packets that the node has forwarded since it started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ForwardedPackets {
    /// All.
    pub total: u64,
    /// Those that took longer than [`Self::SLOW_US`].
    pub slow: u64,
    /// Those that took longer than [`Self::LATE_US`].
    pub late: u64,
}

impl ForwardedPackets {
    /// Above this 99th percentile the node takes no new work.
    pub const SLOW_US: u64 = 2_000;
    /// Above this one it suspends its workers.
    pub const LATE_US: u64 = 6_000;

    /// Whether more than one in a hundred of the packets since `earlier` are counted by `part`.
    fn exceeds(self, earlier: Self, part: fn(Self) -> u64) -> bool {
        let total = self.total.saturating_sub(earlier.total);
        total >= PACKETS_MIN && part(self).saturating_sub(part(earlier)) > total / 100
    }
}

/// What workers may do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum WorkerAllowance {
    #[default]
    Open,
    /// Running work goes on, and none begins.
    Closed,
    Suspended,
}

#[derive(Debug, Default)]
pub(crate) struct Pressure {
    samples: VecDeque<ForwardedPackets>,
    suspended_for_s: u32,
}

impl Pressure {
    /// Whether packets were forwarded in the last seconds.
    pub(crate) fn has_calls(&self) -> bool {
        self.samples.front().map(|first| first.total) != self.samples.back().map(|last| last.total)
    }

    /// Takes the counts once a second.
    pub(crate) fn observe(&mut self, now: ForwardedPackets) -> WorkerAllowance {
        let is_late = self.samples.back().is_some_and(|last| now.exceeds(*last, |it| it.late));
        let is_slow = self.samples.front().is_some_and(|first| now.exceeds(*first, |it| it.slow));
        self.suspended_for_s =
            if is_late { QUIET_S } else { self.suspended_for_s.saturating_sub(1) };
        if self.samples.len() == WINDOW_S {
            self.samples.pop_front();
        }
        self.samples.push_back(now);
        match (self.suspended_for_s, is_slow) {
            (1.., _) => WorkerAllowance::Suspended,
            (0, true) => WorkerAllowance::Closed,
            (0, false) => WorkerAllowance::Open,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ForwardedPackets, Pressure, WorkerAllowance};

    /// The admission after each second, in which 1000 packets have so many slow and late ones.
    fn admissions(seconds: &[(u64, u64)]) -> Vec<WorkerAllowance> {
        let (mut pressure, mut counts) = (Pressure::default(), ForwardedPackets::default());
        pressure.observe(counts);
        let quiet = std::iter::repeat_n(&(0, 0), 12);
        let second = |(slow, late): &(u64, u64)| {
            let ForwardedPackets { total, slow: slow_before, late: late_before } = counts;
            counts = ForwardedPackets {
                total: total + 1_000,
                slow: slow_before + slow,
                late: late_before + late,
            };
            pressure.observe(counts)
        };
        seconds.iter().chain(quiet).map(second).collect()
    }

    fn count(admissions: &[WorkerAllowance], wanted: WorkerAllowance) -> usize {
        admissions.iter().filter(|admission| **admission == wanted).count()
    }

    #[test]
    fn one_slow_packet_in_a_hundred_changes_nothing() {
        assert_eq!(count(&admissions(&[(10, 10); 8]), WorkerAllowance::Open), 20);
    }

    #[test]
    fn slow_packets_hold_new_work_back_and_late_ones_suspend_workers_for_ten_seconds() {
        let slow = admissions(&[(100, 0)]);
        assert_eq!(
            (count(&slow, WorkerAllowance::Closed), slow.last()),
            (5, Some(&WorkerAllowance::Open))
        );
        let late = admissions(&[(20, 20)]);
        assert_eq!(
            (count(&late, WorkerAllowance::Suspended), late.last()),
            (10, Some(&WorkerAllowance::Open))
        );
    }
}
