//! Keeps an edge linked to the first of its upstreams that is ready, or else to any that answers.
//!
//! Media does not wait for a quorum, so an upstream that is not ready is better than none.

use std::{
    collections::BTreeMap,
    pin::pin,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use futures_util::{StreamExt as _, stream::FuturesUnordered};
use live_core::gop_cache::BROKEN_FOR_MAX;
use tokio::time::{Instant, sleep, timeout};

use super::{
    RETRY_AFTER, UplinkState,
    link::{Link, Requirement},
    upstream::{Upstream, UpstreamError},
};
use crate::edge::wire::{HEARTBEAT_EVERY, SILENCE_MAX};

/// An upstream's lead over the next one, so that one that does not answer delays a link by no more.
const HEAD_START: Duration = Duration::from_millis(400);
/// Interval for trying the upstreams that come before a ready one.
const FAIL_BACK_EVERY: Duration = Duration::from_secs(10);
/// Such an upstream must be ready again after this long. One that was frozen answers before it has
/// caught up, and would begin its streams with the frames from before the freeze.
const FAIL_BACK_DELAY: Duration = SILENCE_MAX;
/// The edges behind this one stay while it finds a new link within this time.
const RELINK_GRACE: Duration = Duration::from_millis(500);

pub(super) async fn stay_linked(state: Arc<UplinkState>) {
    let linked = metrics::gauge!("stoa_edge_linked");
    linked.set(0);
    let mut link = any_link(&state, None).await;
    let mut counts_from = Instant::now();

    loop {
        let upstream = link.upstream();
        upstream.on_linked();
        linked.set(1);

        let outcome = tokio::select! {
            // First, so that the search for a better link sees this one's terms.
            biased;
            error = link.run(&state, counts_from) => Err(error),
            better = better_link(&state, upstream.rank) => Ok(better),
        };
        let recount_after = recount_after(&state);
        link = match outcome {
            Ok(better) => {
                if better.upstream().rank == upstream.rank {
                    // Behind one balancer the route stays, but pulls must leave the former server.
                    upstream.drop_connections();
                    state.route.send_modify(|_| {});
                }
                better
            }
            Err(error) => {
                upstream.on_failed(&error);
                if matches!(error, UpstreamError::Silent(_)) {
                    upstream.drop_connections();
                }
                linked.set(0);
                replace_link(&state, upstream.rank, &error).await
            }
        };
        metrics::counter!("stoa_edge_failovers_total").increment(1);
        counts_from = Instant::now() + recount_after;
    }
}

/// How long this edge's viewers take to leave the cluster's sums by the present chain, even if its
/// node has died. Counting them twice would spoil a stream's peak for good.
fn recount_after(state: &UplinkState) -> Duration {
    let chain = state.server.chain().unwrap_or_default();
    SILENCE_MAX + chain.iter().map(|_| HEARTBEAT_EVERY).sum::<Duration>()
}

/// Finds the successor of a lost link, and cuts the edge off while that takes too long.
async fn replace_link(state: &UplinkState, lost: usize, why: &UpstreamError) -> Link {
    if matches!(why, UpstreamError::Loop | UpstreamError::TooFar) {
        // Edges without a way to the cluster must not go on offering their old chains to each
        // other.
        state.server.set_chain(None);
    }

    let mut search = pin!(any_link(state, Some(lost)));
    if let Ok(link) = timeout(RELINK_GRACE, &mut search).await {
        return link;
    }

    state.server.set_chain(None);
    if let Ok(link) = timeout(BROKEN_FOR_MAX - RELINK_GRACE, &mut search).await {
        return link;
    }

    // No finding: an edge has its own alert for this.
    tracing::error!("no upstream answers: ending all streams");
    state.registry.set_cut_off(true);
    state.registry.set_remote_streams(BTreeMap::new());
    state.route.send_replace(None);
    search.await
}

/// Tries all upstreams until one answers. The one of rank `lost` comes last.
async fn any_link(state: &UplinkState, lost: Option<usize>) -> Link {
    let mut upstreams = state.upstreams.clone();
    upstreams.sort_by_key(|upstream| Some(upstream.rank) == lost);
    loop {
        if let Some(link) = first_link(state, &upstreams, Requirement::Answers).await {
            return link;
        }
        sleep(RETRY_AFTER).await;
    }
}

/// Waits for a ready upstream that is better than the one of rank `current`.
async fn better_link(state: &UplinkState, current: usize) -> Link {
    let mut tried_at = Instant::now();
    loop {
        sleep(HEARTBEAT_EVERY).await;
        let is_ready = state.is_upstream_ready.load(Ordering::Relaxed);
        if is_ready && tried_at.elapsed() < FAIL_BACK_EVERY {
            continue;
        }

        // The URL in use is tried too, because it may be a balancer's.
        let mut upstreams = state.upstreams.clone();
        upstreams.retain(|upstream| !is_ready || upstream.rank < current);
        let mut found = first_link(state, &upstreams, Requirement::Ready).await;
        if let Some(upstream) = found.take_if(|_| is_ready).map(|link| link.upstream()) {
            found = link_after_delay(state, upstream).await;
        }
        if let Some(link) = found {
            return link;
        }
        tried_at = Instant::now();
    }
}

/// Links to an upstream after [`FAIL_BACK_DELAY`], or once the present one is no longer ready.
async fn link_after_delay(state: &UplinkState, upstream: Arc<Upstream>) -> Option<Link> {
    let due = Instant::now() + FAIL_BACK_DELAY;
    while Instant::now() < due && state.is_upstream_ready.load(Ordering::Relaxed) {
        sleep(RETRY_AFTER).await;
    }
    first_link(state, &[upstream], Requirement::Ready).await
}

/// Tries each upstream once. The next attempt begins when one fails or has had its head start.
async fn first_link(
    state: &UplinkState,
    upstreams: &[Arc<Upstream>],
    requirement: Requirement,
) -> Option<Link> {
    let mut untried = upstreams.iter();
    let mut attempts = FuturesUnordered::new();
    loop {
        if let Some(upstream) = untried.next() {
            attempts.push(async move {
                let opened = Link::open(upstream, state.id, requirement).await;
                opened.inspect_err(|error| upstream.on_failed(error)).ok()
            });
        }
        match timeout(HEAD_START, attempts.next()).await {
            Ok(Some(Some(link))) => return Some(link),
            Ok(None) => return None,
            Ok(Some(None)) | Err(_) => {}
        }
    }
}
