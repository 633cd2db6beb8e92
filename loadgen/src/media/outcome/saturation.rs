//! Saturation check: distinguishes an overloaded generator from an overloaded server.

use std::{fs, time::Duration};

use serde::Serialize;

use crate::{media::stats::GeneratorStats, report::float};

/// Later than this at the 99th percentile, what took long took long here.
const LATE_MS: f64 = 10.0;
/// Of the time of its threads, the share from which on they may be what limits.
const BUSY: f64 = 0.85;
/// Of their time, the share for which they may wait for a processor.
const QUEUED: f64 = 0.10;

/// The generator's own load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Saturation {
    /// How late it did what was due, or read what came, at the 99th percentile.
    pub(crate) late_p99_ms: f64,
    /// The share of their time for which its threads worked.
    pub(crate) busy: f64,
    /// The share for which they had to wait for a processor.
    pub(crate) queued: f64,
    /// What it should have sent and did not.
    pub(crate) unsent: u64,
    /// Datagrams that the kernel dropped because receive buffers were full.
    pub(crate) dropped: u64,
}

impl Saturation {
    /// Of what was counted in some time by so many threads.
    pub(crate) fn of(own: &GeneratorStats, time: Duration, threads: usize, dropped: u64) -> Self {
        let all = time.as_secs_f64().max(1e-3) * float(threads.max(1) as u64);
        Self {
            late_p99_ms: own.late.ms(990),
            busy: own.worked.as_secs_f64() / all,
            queued: own.queued.as_secs_f64() / all,
            unsent: own.unsent,
            dropped,
        }
    }

    /// Why results are not to be trusted; empty: they are.
    pub(crate) fn complaints(&self) -> Vec<String> {
        let Self { late_p99_ms, busy, queued, unsent, dropped } = *self;
        let mut complaints = Vec::new();
        let mut complain = |is_so: bool, what: String| complaints.extend(is_so.then_some(what));
        complain(late_p99_ms > LATE_MS, format!("it was up to {late_p99_ms:.0} ms late by itself"));
        complain(busy > BUSY, format!("its threads worked {:.0} % of the time", busy * 100.0));
        let percent = queued * 100.0;
        complain(queued > QUEUED, format!("it waited for a processor {percent:.0} % of the time"));
        complain(unsent > 0, format!("{unsent} frames or datagrams were never sent"));
        complain(dropped > 0, format!("{dropped} datagrams were dropped by full receive buffers"));
        complaints
    }
}

/// Datagrams that this machine has dropped so far because a socket was full.
pub(crate) fn dropped() -> u64 {
    fs::read_to_string("/proc/net/snmp").map_or(0, |text| read_dropped(&text))
}

/// The names of the counters are in one line, their values in the next.
fn read_dropped(text: &str) -> u64 {
    let mut lines = text.lines().filter_map(|line| line.strip_prefix("Udp: "));
    let (Some(names), Some(values)) = (lines.next(), lines.next()) else { return 0 };
    let mut both = names.split_whitespace().zip(values.split_whitespace());
    both.find(|(name, _)| *name == "RcvbufErrors")
        .map_or(0, |(_, value)| value.parse().unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{GeneratorStats, Saturation, read_dropped};

    #[test]
    fn a_generator_that_rests_between_packets_is_to_be_trusted() {
        let mut own =
            GeneratorStats { worked: Duration::from_secs(4), ..GeneratorStats::default() };
        (0..1_000).for_each(|_| own.late.record(Duration::from_millis(2)));
        let fatigue = Saturation::of(&own, Duration::from_secs(5), 2, 0);
        assert!(fatigue.complaints().is_empty(), "{fatigue:?}");
    }

    #[test]
    fn each_sign_of_overload_is_reported_with_its_value() {
        let idle = Saturation::default();
        for (overloaded, sign) in [
            (Saturation { late_p99_ms: 31.0, ..idle }, "31 ms"),
            (Saturation { busy: 0.97, ..idle }, "97 %"),
            (Saturation { queued: 0.4, ..idle }, "40 %"),
            (Saturation { unsent: 7, ..idle }, "7 frames"),
            (Saturation { dropped: 9, ..idle }, "9 datagrams"),
        ] {
            let complaints = overloaded.complaints();
            assert!(complaints.len() == 1 && complaints[0].contains(sign), "{complaints:?}");
        }
    }

    #[test]
    fn the_kernel_says_what_it_dropped() {
        let text = "Ip: Forwarding\nIp: 1\nUdp: InDatagrams NoPorts RcvbufErrors\nUdp: 5 6 77\n";
        assert_eq!((read_dropped(text), read_dropped("")), (77, 0));
    }
}
