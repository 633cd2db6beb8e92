//! Takes a withdrawn asset out of the HLS segments that have aired.
//!
//! Only a stream's origin has segments, and the rerun may play on another node. So each node reads
//! from the log what is on air, and goes on checking an asset while it has segments of it.

use std::{collections::BTreeMap, time::Duration};

use live_origin::Hls;
use media_api::Scope;
use media_library::Library;
use platform_log::LogClient;
use state_machine::jobs::JobKind as _;
use tokio::time::sleep;

use super::{
    job::{RerunJob, RerunSpec},
    reader::{fault_of, files_of},
};

/// Between two looks at the reruns and their assets.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// An asset counts as on air for so many looks, since its last frames may come after the report.
const ON_AIR_LOOKS: u8 = 3;

/// An asset that a stream has shown.
struct Aired {
    scope: Scope,
    /// Segments from this number on have nothing of it.
    before: u64,
    looks_left: u8,
}

/// Never ends.
pub(super) async fn withdraw_segments(log: LogClient, library: Library, hls: Hls) {
    let mut all: BTreeMap<(String, String), Aired> = BTreeMap::new();
    loop {
        sleep(LOOK_EVERY).await;
        for job in log.state().jobs.of_kind(RerunJob::KIND) {
            if hls.segment_numbers(&job.id.name).is_some()
                && let Some(spec) = RerunSpec::of(job)
                && let Some(asset) = spec.status(job, log.now()).asset
            {
                let aired = Aired { scope: spec.scope, before: 0, looks_left: ON_AIR_LOOKS };
                all.insert((job.id.name.clone(), asset), aired);
            }
        }
        all.retain(|(stream, _), aired| {
            let Some(kept) = hls.segment_numbers(stream) else { return false };
            if aired.looks_left > 0 {
                aired.looks_left -= 1;
                aired.before = kept.end;
            }
            aired.looks_left > 0 || kept.start < aired.before
        });

        for ((stream, asset), aired) in &all {
            if let Err(refusal) = files_of(&library, &aired.scope, asset).await
                && !fault_of(refusal).kind.is_transient()
            {
                hls.withdraw(stream, aired.before);
            }
        }
    }
}
