//! Prometheus' text exposition format: the samples of one scrape, written in the order of
//! [`Metric::all`] and followed by LiveKit's names for some of them.

use std::{
    collections::BTreeMap,
    fmt::{self, Display, Formatter},
};

use platform_metrics::{Metric, MetricKind};

use super::aliases::{ALIASES, Alias};

/// Names and values of labels. Values are the program's own and need no escaping.
type Labels<'l> = [(&'l str, &'l str)];

/// The samples of one scrape, by their full name.
#[derive(Clone, Default)]
pub(super) struct Exposition {
    samples: BTreeMap<String, Vec<Sample>>,
}

#[derive(Clone)]
struct Sample {
    /// In braces, or empty.
    labels: String,
    value: f64,
}

/// Durations counted in buckets.
pub(super) struct Histogram<'h> {
    /// Upper bounds of all buckets but the last, in microseconds.
    pub(super) bounds_us: &'h [u64],
    /// Not cumulative.
    pub(super) counts: &'h [u64],
    pub(super) sum_us: u64,
}

impl Exposition {
    /// Starts with the samples that the recorder of the `metrics` crate rendered.
    pub(super) fn from_recorder(text: &str) -> Self {
        let mut exposition = Self::default();
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        for (series, value) in lines.filter_map(|line| line.rsplit_once(' ')) {
            let (name, labels) = series.split_at(series.find('{').unwrap_or(series.len()));
            exposition.push(name, labels.to_owned(), value.parse().unwrap_or(f64::NAN));
        }
        exposition
    }

    /// Adds a whole number.
    pub(super) fn count(&mut self, name: &str, labels: &Labels<'_>, value: u64) {
        self.push(name, braced(labels), value as f64);
    }

    /// Adds microseconds as seconds.
    pub(super) fn seconds(&mut self, name: &str, labels: &Labels<'_>, value_us: u64) {
        self.push(name, braced(labels), seconds(value_us));
    }

    /// Adds a histogram, in seconds.
    pub(super) fn histogram(&mut self, name: &str, labels: &Labels<'_>, of: &Histogram<'_>) {
        let bounds = of.bounds_us.iter().map(|us| seconds(*us).to_string());
        let mut total = 0;
        for (bound, count) in bounds.chain(["+Inf".to_owned()]).zip(of.counts) {
            total += count;
            self.count(&format!("{name}_bucket"), &[labels, &[("le", &bound)]].concat(), total);
        }
        self.summary(name, labels, of.sum_us, total);
    }

    /// Adds the sum, in seconds, and the number of some durations.
    pub(super) fn summary(&mut self, name: &str, labels: &Labels<'_>, sum_us: u64, count: u64) {
        self.seconds(&format!("{name}_sum"), labels, sum_us);
        self.count(&format!("{name}_count"), labels, count);
    }

    /// The sum of a name's samples whose labels contain `label`.
    pub(super) fn sum(&self, name: &str, label: &str) -> f64 {
        let chosen = self.samples(name).iter().filter(|sample| sample.labels.contains(label));
        chosen.fold(0.0, |sum, sample| sum + sample.value)
    }

    /// The labels of each of a name's samples, without their braces.
    pub(super) fn labels(&self, name: &str) -> impl Iterator<Item = &str> {
        self.samples(name).iter().map(|sample| sample.labels.trim_matches(['{', '}']))
    }

    fn push(&mut self, name: &str, labels: String, value: f64) {
        self.samples.entry(name.to_owned()).or_default().push(Sample { labels, value });
    }

    fn samples(&self, name: &str) -> &[Sample] {
        self.samples.get(name).map_or(&[], Vec::as_slice)
    }

    fn write_metric(&self, f: &mut Formatter<'_>, metric: &Metric) -> fmt::Result {
        let Metric { name, kind, help, .. } = metric;
        writeln!(f, "# HELP {name} {help}\n# TYPE {name} {}", kind.name())?;
        let suffixes: &[&str] = match kind {
            MetricKind::Counter | MetricKind::Gauge => &[""],
            MetricKind::Histogram | MetricKind::Summary => &["_bucket", "_sum", "_count"],
        };
        for name in suffixes.iter().map(|suffix| format!("{name}{suffix}")) {
            for Sample { labels, value } in self.samples(&name) {
                writeln!(f, "{name}{labels} {value}")?;
            }
        }
        Ok(())
    }

    fn write_alias(&self, f: &mut Formatter<'_>, alias: &Alias) -> fmt::Result {
        let Alias { name, kind, of } = alias;
        writeln!(f, "# HELP {name} Alias of {of}.\n# TYPE {name} {}", kind.name())?;
        for Sample { labels, value } in self.samples(of) {
            writeln!(f, "{name}{labels} {value}")?;
        }
        Ok(())
    }

    /// Adds a zero for every counter without labels that has counted nothing yet: `increase()`
    /// misses the first event of a counter that appears with it.
    pub(super) fn zero_missing_counters(&mut self) {
        for Metric { name, kind, labels, .. } in Metric::all() {
            if *kind == MetricKind::Counter && labels.is_empty() && self.samples(name).is_empty() {
                self.count(name, &[], 0);
            }
        }
    }
}

impl Display for Exposition {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        Metric::all().try_for_each(|metric| self.write_metric(f, metric))?;
        ALIASES.iter().try_for_each(|alias| self.write_alias(f, alias))
    }
}

fn seconds(us: u64) -> f64 {
    us as f64 / 1e6
}

fn braced(labels: &Labels<'_>) -> String {
    let pairs: Vec<_> = labels.iter().map(|(name, value)| format!("{name}=\"{value}\"")).collect();
    if pairs.is_empty() { String::new() } else { format!("{{{}}}", pairs.join(",")) }
}

#[cfg(test)]
mod tests {
    use super::{Exposition, Histogram};

    #[track_caller]
    fn check(exposition: &Exposition, lines: &[&str]) {
        let text = exposition.to_string();
        for line in lines {
            assert_eq!(text.lines().filter(|written| written == line).count(), 1, "{line}");
        }
    }

    #[test]
    fn a_name_of_livekit_repeats_the_samples_of_its_metric() {
        let mut scrape = Exposition::default();
        scrape.count("stoa_rtcp_nacks_total", &[("shard", "1")], 7);
        check(
            &scrape,
            &[
                r#"stoa_rtcp_nacks_total{shard="1"} 7"#,
                r#"livekit_nack_total{shard="1"} 7"#,
                "# TYPE livekit_nack_total counter",
                "# TYPE livekit_room_total gauge",
            ],
        );
    }

    #[test]
    fn durations_are_in_seconds() {
        let mut scrape = Exposition::default();
        scrape.summary("stoa_rtt_seconds", &[("shard", "1")], 1_234_567, 3);
        check(&scrape, &[r#"stoa_rtt_seconds_sum{shard="1"} 1.234567"#]);
    }

    #[test]
    fn counters_are_zero_before_their_first_event() {
        let recorded = "# TYPE stoa_hls_files_total counter\nstoa_hls_files_total 2\n\n";
        let mut scrape = Exposition::from_recorder(recorded);
        scrape.zero_missing_counters();
        check(&scrape, &["stoa_hls_files_total 2", "stoa_egress_worker_exits_total 0"]);
        assert!(!scrape.to_string().contains("stoa_hls_files_total 0"));
    }

    #[test]
    fn buckets_are_cumulative() {
        let mut scrape = Exposition::default();
        let writes = Histogram { bounds_us: &[500], counts: &[2, 1], sum_us: 2_000 };
        scrape.histogram("stoa_raft_write_seconds", &[], &writes);
        check(
            &scrape,
            &[
                r#"stoa_raft_write_seconds_bucket{le="0.0005"} 2"#,
                r#"stoa_raft_write_seconds_bucket{le="+Inf"} 3"#,
                "stoa_raft_write_seconds_sum 0.002",
                "stoa_raft_write_seconds_count 3",
            ],
        );
    }
}
