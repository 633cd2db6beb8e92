//! Node metrics and their changes over an interval.

use std::{collections::BTreeMap, time::Duration};

use anyhow::Result;
use futures_util::future::try_join_all;

use crate::{api::Api, clock, report::float, token::Key};

/// The metrics of all nodes at one moment, added up.
pub(crate) struct NodeMetrics {
    sums: BTreeMap<String, f64>,
    nodes: usize,
    /// When the average node answered, in seconds since the generator began.
    at_s: f64,
}

/// The CPU time that all nodes together took for a load of messages.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ServerCost {
    pub(crate) cores: f64,
    /// Microseconds per message.
    pub(crate) us_each: f64,
}

impl NodeMetrics {
    /// Asks every node.
    pub(crate) async fn read(urls: &[String], key: &Key) -> Result<Self> {
        Self::ask(&Self::clients(urls, key)?).await
    }

    /// Clients for [`Self::ask`]. Making them takes time, so a measurement does that beforehand.
    pub(crate) fn clients(urls: &[String], key: &Key) -> Result<Vec<Api>> {
        urls.iter().map(|url| Api::new(url, key)).collect()
    }

    /// As [`Self::read`], with clients that exist.
    pub(crate) async fn ask(apis: &[Api]) -> Result<Self> {
        let requests = apis.iter().map(|api| async move {
            api.metrics().await.map(|metrics| (metrics, clock::stamp(clock::now())))
        });

        let mut sums = BTreeMap::new();
        let mut at_s = 0.0;
        for (metrics, stamp) in try_join_all(requests).await? {
            at_s += float(stamp) / 1e9 / float(apis.len() as u64);
            for (name, value) in metrics {
                *sums.entry(name).or_insert(0.0) += value;
            }
        }
        Ok(Self { sums, nodes: apis.len(), at_s })
    }

    /// One metric.
    pub(crate) fn get(&self, name: &str) -> f64 {
        self.sums.get(name).copied().unwrap_or(0.0)
    }

    /// How much a metric has grown.
    pub(crate) fn delta(&self, before: &Self, name: &str) -> f64 {
        self.get(name) - before.get(name)
    }

    /// Chat messages applied, by the average node.
    pub(crate) fn messages(&self, before: &Self) -> f64 {
        self.delta(before, "stoa_im_messages_total") / float(self.nodes.max(1) as u64)
    }

    /// Entries of the log, and chat messages, for one sync of a disk.
    pub(crate) fn per_sync(&self, before: &Self) -> (f64, f64) {
        let syncs = self.delta(before, "stoa_wal_fsyncs_total").max(1.0);
        let entries = self.delta(before, "stoa_wal_entries_total");
        (entries / syncs, self.delta(before, "stoa_im_messages_total") / syncs)
    }

    /// CPU seconds of all nodes.
    pub(crate) fn cpu_s(&self, before: &Self) -> f64 {
        self.delta(before, "process_cpu_seconds_total")
    }

    /// The cost of a load that lasted for `window` from when `before` was asked for. A loaded node
    /// answers late, so CPU time, messages and seconds all count between the two readings. `None`
    /// if those are less than half of the window apart, or no message was applied between them.
    pub(crate) fn cost(&self, before: &Self, window: Duration) -> Option<ServerCost> {
        let seconds = self.at_s - before.at_s;
        let messages = self.messages(before);
        let cpu_s = self.cpu_s(before);

        let is_measured = seconds > window.as_secs_f64() / 2.0 && messages > 0.0;
        is_measured.then(|| ServerCost { cores: cpu_s / seconds, us_each: cpu_s * 1e6 / messages })
    }

    /// Resident bytes of all nodes.
    pub(crate) fn resident(&self) -> f64 {
        self.get("process_resident_memory_bytes")
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, NodeMetrics, ServerCost};

    const WINDOW: Duration = Duration::from_secs(8);

    /// Three nodes, which together take 1.5 cores for 10 000 messages a second.
    fn reading(at_s: f64) -> NodeMetrics {
        let cpu = ("process_cpu_seconds_total".to_owned(), at_s * 1.5);
        let messages = ("stoa_im_messages_total".to_owned(), at_s * 30_000.0);
        NodeMetrics { sums: [cpu, messages].into(), nodes: 3, at_s }
    }

    #[test]
    fn a_late_reading_does_not_change_the_cost() {
        let cost = Some(ServerCost { cores: 1.5, us_each: 150.0 });
        assert_eq!(reading(10.0).cost(&reading(2.0), WINDOW), cost);
        assert_eq!(reading(10.0).cost(&reading(5.0), WINDOW), cost);
    }

    #[test]
    fn a_reading_that_misses_most_of_the_load_gives_no_cost() {
        assert_eq!(reading(10.0).cost(&reading(9.0), WINDOW), None);
    }
}
