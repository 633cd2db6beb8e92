//! The webhooks of viewers who have left this node, or an edge behind it.
//!
//! One webhook has many of them: a broadcast ends for its whole audience at once.

use std::time::Duration;

use cluster_log::LogClient;
use live_origin::{StreamRegistry, registry::Departure};
use platform_auth::Reloadable;
use rooms_webhooks::Webhooks;
use serde::Serialize;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::inspection::ViewerJson;

/// Most viewers in one webhook, which then has about 20 KB.
const PER_WEBHOOK_MAX: usize = 100;
/// Most that are reported in one second, so that they do not hold up the log. The others wait.
const PER_SECOND_MAX: usize = 10_000;

/// Turns this node's departures into webhooks.
pub(crate) struct DepartureReporter {
    pub(crate) log: LogClient,
    pub(crate) registry: StreamRegistry,
    pub(crate) webhooks: Webhooks,
    /// `live.viewer_events`.
    pub(crate) is_enabled: Reloadable<bool>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct DepartureJson {
    #[serde(flatten)]
    viewer: ViewerJson,
    duration_ms: u64,
    reason: &'static str,
}

impl DepartureReporter {
    /// Reports until the node stops, and then all viewers that it still has.
    pub(crate) async fn run(self, stop: CancellationToken) {
        let mut ticks = self.log.ticks(Duration::from_secs(1));
        while stop.run_until_cancelled(ticks.tick()).await.is_some() {
            self.report_at_most(PER_SECOND_MAX);
        }
        self.registry.end_all_viewings();
        self.report_at_most(usize::MAX);
    }

    fn report_at_most(&self, limit: usize) {
        if !*self.is_enabled.get() {
            return drop(self.registry.take_departures(usize::MAX));
        }
        let mut departures = self.registry.take_departures(limit);
        departures.sort_by(|one, other| one.stream.cmp(&other.stream));

        let by_stream = departures.chunk_by(|one, other| one.stream == other.stream);
        for batch in by_stream.flat_map(|of_stream| of_stream.chunks(PER_WEBHOOK_MAX)) {
            let Some(Departure { stream, .. }) = batch.first() else { continue };
            let viewers: Vec<_> = batch.iter().map(|departure| self.describe(departure)).collect();
            self.webhooks.notify_viewers_left(stream, &json!(viewers));
        }
    }

    fn describe(&self, departure: &Departure) -> DepartureJson {
        DepartureJson {
            viewer: ViewerJson::new(self.log.node(), departure.viewer.clone()),
            duration_ms: departure.watched_ms,
            reason: departure.reason.name(),
        }
    }
}
