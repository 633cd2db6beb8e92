//! The latency of forwarding, from the histograms of the media threads.

use media_sandbox::ForwardedPackets;
use sfu_shard::{ShardHandle, metrics::LATENCY_BOUNDS_US};

pub(crate) fn forwarded(shards: &[ShardHandle]) -> ForwardedPackets {
    // The buckets from this one on hold what took longer.
    let above = |us| LATENCY_BOUNDS_US.partition_point(|bound| *bound <= us);
    let sum_from = |first| {
        let buckets = shards.iter().flat_map(|shard| shard.counters.latency.iter().skip(first));
        buckets.map(|bucket| bucket.get()).sum()
    };
    ForwardedPackets {
        total: sum_from(0),
        slow: sum_from(above(ForwardedPackets::SLOW_US)),
        late: sum_from(above(ForwardedPackets::LATE_US)),
    }
}
