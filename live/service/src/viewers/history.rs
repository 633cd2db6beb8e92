//! Sums a node's samples for each minute, and reports them to the log at its end.

use std::collections::BTreeMap;

use cluster_log::LogClient;
use live_origin::{
    StreamRegistry,
    registry::{AudienceSample, ViewerCounts},
};
use proto::{id::StreamName, time::LogTime};
use state_streams::{
    stream_sessions::ReportId,
    stream_viewers::{ALL_STREAMS, Minute, StreamViewerCommand, StreamViewers, Viewing},
};

use crate::{mint, reporter::Reporter};

/// Most streams of one report. Each rewrites a row of up to 3 KB.
const STREAMS_MAX: usize = 256;

/// This node's part of the history of viewers.
pub(super) struct History {
    reporter: Reporter<StreamViewers>,
    /// Of the next report.
    id: ReportId,
    /// The current minute's [`Minute::number`].
    number: u32,
    minutes: BTreeMap<StreamName, Minute>,
}

impl History {
    pub(super) fn start(log: &LogClient) -> Self {
        let id = mint::first_report_id(log.node());
        Self { reporter: Reporter::start(log), id, number: 0, minutes: BTreeMap::new() }
    }

    /// Adds the samples of one second.
    pub(super) fn add(
        &mut self,
        now: LogTime,
        samples: &[AudienceSample],
        registry: &StreamRegistry,
    ) {
        let number = Minute::number_at(now);
        if number != self.number {
            self.report();
            self.number = number;
        }
        if samples.is_empty() {
            return;
        }

        let mut all_viewers = registry.all_remote_viewers();
        samples.iter().for_each(|sample| all_viewers += sample.viewers);
        let all_streams = StreamName::from(ALL_STREAMS);
        for sample in samples {
            self.count(&sample.stream, sample, registry.cluster_viewers(sample.stream.as_str()));
            self.count(&all_streams, sample, all_viewers);
        }
    }

    /// Reports the minute that has begun, and waits a moment for the log.
    pub(super) async fn finish(mut self) {
        self.report();
        self.reporter.flush().await;
    }

    /// `in_cluster` are the viewers of all nodes, of which `sample` has this node's.
    fn count(&mut self, stream: &StreamName, sample: &AudienceSample, in_cluster: ViewerCounts) {
        let empty = Minute { number: self.number, ..Minute::default() };
        let mut second = Minute { peak_viewers: in_cluster.total(), ..empty };
        let own = sample.viewers.0.into_iter().zip(sample.bytes);
        for ((viewing, peak_viewers), (watched_s, bytes)) in
            second.protocols.iter_mut().zip(in_cluster.0).zip(own)
        {
            *viewing = Viewing { peak_viewers, watched_s, bytes };
        }

        self.minutes.entry(stream.clone()).or_insert(empty).merge(&second);
    }

    fn report(&mut self) {
        let minutes = std::mem::take(&mut self.minutes).into_iter();
        let minutes: Vec<_> = minutes.map(|(name, minute)| (name.to_string(), minute)).collect();
        for some in minutes.chunks(STREAMS_MAX) {
            self.reporter.send(StreamViewerCommand::Report { id: self.id, minutes: some.to_vec() });
            self.id.sequence += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use live_origin::registry::Config;
    use proto::id::NodeId;
    use state_registry::DOMAINS;
    use state_streams::stream_viewers::history;

    use super::*;

    #[tokio::test]
    async fn seconds_add_up_to_minutes_for_each_stream_and_for_all() {
        let log = LogClient::in_memory(DOMAINS, NodeId(1), || LogTime(0));
        let registry = StreamRegistry::new(Config::default());
        registry.set_remote_viewers([("a".into(), ViewerCounts([0, 7, 0, 0]))].into());
        let samples = ["a", "b"].map(|stream| AudienceSample {
            stream: stream.into(),
            viewers: ViewerCounts([0, 2, 0, 0]),
            bytes: [0, 100, 0, 0],
        });

        let mut counting = History::start(&log);
        for second in 57..61 {
            counting.add(LogTime(second * 1_000), &samples, &registry);
        }
        counting.finish().await;

        let flv = async |stream: &'static str| {
            let read = log.read(move |rows| history(rows, stream, &(LogTime(0)..LogTime(120_000))));
            read.await.unwrap().iter().map(|minute| minute.protocols[1]).collect::<Vec<_>>()
        };
        let viewing = |peak_viewers, watched_s, bytes| Viewing { peak_viewers, watched_s, bytes };
        assert_eq!(flv("a").await, [viewing(7, 6, 300), viewing(7, 2, 100)]);
        assert_eq!(flv(ALL_STREAMS).await, [viewing(11, 12, 600), viewing(11, 4, 200)]);
    }
}
