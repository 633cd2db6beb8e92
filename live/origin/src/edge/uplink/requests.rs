//! An edge's requests for HLS files and for the back end's verdicts, which outlast a failover.

use std::sync::atomic::Ordering;

use futures_util::future::BoxFuture;
use live_core::{
    gop_cache::BROKEN_FOR_MAX,
    url_signing::{AccessRequest, Action},
};
use proto::id::NodeId;
use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout, timeout_at},
};

use super::{RETRY_AFTER, Route, UplinkState};
use crate::{
    edge::wire::{ADMISSION_PATH, HLS_PATH, Question},
    hls::{RelayedFile, RemoteOrigins},
    registry::{BackEnd, StreamError, Verdict},
};

impl UplinkState {
    /// `None`: no upstream has answered in time.
    async fn request<T: DeserializeOwned>(
        &self,
        limit: &Semaphore,
        path: &str,
        message: &(impl Serialize + Sync),
    ) -> Option<T> {
        let deadline = Instant::now() + BROKEN_FOR_MAX;
        let _permit = timeout_at(deadline, limit.acquire()).await.ok()?;

        let mut routes = self.route.subscribe();
        loop {
            let Route { upstream, tier } = routes.borrow_and_update().clone()?;
            let error = tokio::select! {
                answer = upstream.post(path, tier, message) => match answer {
                    Ok(answer) => return Some(answer),
                    Err(error) => error,
                },
                _ = routes.changed() => continue,
            };

            tracing::debug!(upstream = %upstream.url, path, %error, "request failed");
            if Instant::now() >= deadline {
                return None;
            }
            let _still_the_same = timeout(RETRY_AFTER, routes.changed()).await;
        }
    }
}

impl RemoteOrigins for UplinkState {
    fn fetch<'a>(&'a self, _: NodeId, target: &'a str) -> BoxFuture<'a, Option<RelayedFile>> {
        Box::pin(async move {
            let answer = self.request(&self.hls_requests, HLS_PATH, &target).await;
            // With `None`, this edge would cut segments itself, under names that no other has.
            Some(answer.unwrap_or_else(|| failed(StreamError::NoUpstream.into())))
        })
    }
}

impl BackEnd for UplinkState {
    fn reviews(&self, action: Action) -> bool {
        action == Action::Play && self.reviews_viewers.load(Ordering::Relaxed)
    }

    fn ask<'a>(&'a self, request: &'a AccessRequest<'a>) -> BoxFuture<'a, Verdict> {
        Box::pin(async move {
            let question = Question::about(request);
            let verdict = self.request(&self.questions, ADMISSION_PATH, &question).await;
            verdict.unwrap_or_else(|| failed(Verdict::FailedClosed))
        })
    }
}

/// Counts a request that got no answer, and returns what stands in for that.
fn failed<T>(substitute: T) -> T {
    metrics::counter!("stoa_edge_request_failures_total").increment(1);
    substitute
}
