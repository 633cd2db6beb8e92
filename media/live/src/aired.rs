//! Takes a withdrawn asset out of the HLS segments that a rerun or a slate has aired.
//!
//! Only a stream's origin has segments, and a rerun may play on another node. So each node reads
//! from the log what the jobs play, asks its switchers whether that is on air, and goes on checking
//! an asset while it has segments of it.

use std::{collections::BTreeMap, time::Duration};

use cluster_log::LogClient;
use live_core::failover::Source;
use live_origin::{Hls, StreamRegistry};
use platform_runtime::spawn;
use proto::{id::StreamName, time::LogTime};
use state_machine::jobs::Job;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// Between two looks at the jobs and their assets.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// An asset counts as on air for so many looks, since its last frames may come after the report.
const ON_AIR_LOOKS: u8 = 3;

/// A source of streams that plays assets of the library.
pub(crate) trait AssetSource: Send + Sync + 'static {
    /// The kind of its jobs, which are named as their streams.
    const JOB_KIND: &'static str;
    const SOURCE: Source;
    /// Whether it counts as on air while no switcher on this node can say.
    const IS_ON_AIR_IN_DOUBT: bool;
    /// What names an asset, with its library.
    type Asset: PartialEq + Send + Sync;

    /// What viewers get while the source of this job is on air.
    fn asset_of(&self, job: &Job, now: LogTime) -> Option<Self::Asset>;

    /// Whether viewers must no longer get an asset. A log that cannot be read withdraws nothing.
    fn is_withdrawn(&self, asset: &Self::Asset) -> impl Future<Output = bool> + Send;
}

/// An asset that a stream has shown.
struct Aired<A> {
    asset: A,
    /// Segments from this number on have nothing of it.
    before: u64,
    looks_left: u8,
}

/// Follows what one source airs on this node.
struct Follower<S: AssetSource> {
    source: S,
    log: LogClient,
    registry: StreamRegistry,
    hls: Hls,
    aired: BTreeMap<StreamName, Vec<Aired<S::Asset>>>,
}

/// Starts the task that drops the segments of a source's withdrawn assets.
pub(crate) fn withdraw_segments(
    source: impl AssetSource,
    log: &LogClient,
    registry: &StreamRegistry,
    hls: &Hls,
) -> AbortOnDropHandle<()> {
    let follower = Follower {
        source,
        log: log.clone(),
        registry: registry.clone(),
        hls: hls.clone(),
        aired: BTreeMap::new(),
    };
    AbortOnDropHandle::new(spawn::task(follower.run()))
}

impl<S: AssetSource> Follower<S> {
    /// Never ends.
    async fn run(mut self) {
        let mut looked_at = Instant::now();
        loop {
            sleep(LOOK_EVERY).await;
            let since_look = looked_at.elapsed();
            looked_at = Instant::now();
            self.note_on_air(since_look);
            self.follow_segments();

            for (stream, assets) in &self.aired {
                for aired in assets {
                    if self.source.is_withdrawn(&aired.asset).await {
                        self.hls.withdraw(stream.as_str(), aired.before);
                    }
                }
            }
        }
    }

    /// Notes the assets that were on air `within` the time since the last look.
    fn note_on_air(&mut self, within: Duration) {
        for job in self.log.state().jobs.of_kind(S::JOB_KIND) {
            if self.hls.segment_numbers(&job.id.name).is_none() {
                continue;
            }

            // A rerun goes on unseen during an egress, and a slate mostly stands by.
            let stream = StreamName::from(job.id.name.as_str());
            let was_on_air = self.registry.was_on_air(&stream, S::SOURCE, within);
            if was_on_air.unwrap_or(S::IS_ON_AIR_IN_DOUBT)
                && let Some(asset) = self.source.asset_of(job, self.log.now())
            {
                let assets = self.aired.entry(stream).or_default();
                assets.retain(|aired| aired.asset != asset);
                assets.push(Aired { asset, before: 0, looks_left: ON_AIR_LOOKS });
            }
        }
    }

    /// Counts the newest segments to the assets on air, and forgets assets that have none left.
    fn follow_segments(&mut self) {
        self.aired.retain(|stream, assets| {
            let Some(kept) = self.hls.segment_numbers(stream.as_str()) else { return false };
            assets.retain_mut(|aired| {
                if aired.looks_left > 0 {
                    aired.looks_left -= 1;
                    aired.before = kept.end;
                }
                aired.looks_left > 0 || kept.start < aired.before
            });
            !assets.is_empty()
        });
    }
}
