//! Copies one stream, from whichever upstream the edge uses.

use std::{sync::Arc, time::Duration};

use live_core::gop_cache::BROKEN_FOR_MAX;
use platform_runtime::spawn;
use tokio::{
    sync::mpsc,
    time::{Instant, timeout},
};

use super::{
    RETRY_AFTER, Route, UplinkState,
    upstream::{UpstreamError, receive},
};
use crate::{
    edge::{
        splicer::Splicer,
        wire::{SILENCE_MAX, STREAMS_PATH, StreamMessage},
    },
    registry::{Publisher, RemotePull},
};

/// A copy without viewers is kept this long, because viewers reload pages.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// An upstream that was frozen has the stream's newest frames after this long.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(3);

/// Pulls what viewers ask for. The registry limits how many streams those are.
pub(super) async fn pull_all(state: Arc<UplinkState>, mut wanted: mpsc::Receiver<RemotePull>) {
    while let Some(RemotePull { into, .. }) = wanted.recv().await {
        let pull = Pull {
            state: Arc::clone(&state),
            publisher: into,
            splicer: Splicer::default(),
            watched_at: Instant::now(),
            failing_since: None,
        };
        spawn::task(pull.run());
    }
}

struct Pull {
    state: Arc<UplinkState>,
    /// Held across upstreams, so that viewers see one stream.
    publisher: Publisher,
    splicer: Splicer,
    watched_at: Instant,
    failing_since: Option<Instant>,
}

impl Pull {
    async fn run(mut self) {
        let mut routes = self.state.route.subscribe();
        loop {
            let Some(route) = routes.borrow_and_update().clone() else { break };
            let outcome = tokio::select! {
                outcome = self.copy(&route) => outcome,
                _ = routes.changed() => continue,
            };
            let Err(error) = outcome else { break };

            // Also if the upstream has no such stream: its encoder may be moving to another node.
            if self.failing_since.get_or_insert_with(Instant::now).elapsed() >= BROKEN_FOR_MAX {
                metrics::counter!("stoa_edge_pull_failures_total").increment(1);
                tracing::info!(stream = %self.publisher.name(), %error, "pull given up");
                break;
            }
            let _still_the_same = timeout(RETRY_AFTER, routes.changed()).await;
        }
        self.publisher.end();
    }

    /// Copies until the stream ends, or has had no viewers for a while.
    async fn copy(&mut self, route: &Route) -> Result<(), UpstreamError> {
        let path = format!("{STREAMS_PATH}{}", self.publisher.name());
        let permit = self.state.connecting.acquire().await;
        // Boxed, or thousands of pulls would keep room for the state of a request.
        let mut socket = Box::pin(route.upstream.connect(&path, route.tier)).await?;
        drop(permit);
        self.splicer.reconnect();
        let connected_at = Instant::now();

        while let StreamMessage::Units(mut fresh) = receive(&mut socket, SILENCE_MAX).await? {
            self.failing_since = None;
            if connected_at.elapsed() >= CATCHES_UP_WITHIN {
                self.splicer.stop_waiting();
            }
            self.splicer.splice(&mut fresh);
            if !fresh.units.into_iter().all(|unit| self.publisher.push(unit)) {
                break;
            }
            fresh.opus.into_iter().for_each(|frame| self.publisher.push_opus(frame));

            if self.publisher.is_watched() {
                self.watched_at = Instant::now();
            } else if self.watched_at.elapsed() >= IDLE_MAX {
                break;
            }
        }
        Ok(())
    }
}
