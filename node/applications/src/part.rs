//! The keys and applications as a part of the node.

use cluster_http::{
    ApiState,
    part::{Part, Routes, Stage},
};
use live_origin::record::Recordings;
use parking_lot::Mutex;
use proto::id::StreamName;

use crate::{deletion::run_deletions, registrar::Registrar, reporter::UsageReporter, routes};

/// The routes of keys and applications, their deletion, and the measuring of their usage.
pub struct ApplicationsPart {
    routes: Routes,
    /// `None` once it has stopped.
    usage: Mutex<Option<UsageReporter>>,
}

impl ApplicationsPart {
    /// Starts it. `renditions` says how many this node is making of each stream.
    #[must_use]
    pub fn start(
        api: &ApiState,
        registrar: &Registrar,
        recordings: Recordings,
        renditions: Box<dyn Fn() -> Vec<(StreamName, usize)> + Send + Sync>,
    ) -> Self {
        run_deletions(&api.log, recordings);
        let usage = Mutex::new(Some(UsageReporter::start(&api.log, registrar, renditions)));
        Self { routes: Routes::rest(routes::endpoints(api, registrar)), usage }
    }
}

impl Part for ApplicationsPart {
    type Settings = ();

    fn routes(&self) -> Routes {
        self.routes.clone()
    }

    async fn stop(&self, stage: Stage) {
        let usage = self.usage.lock().take_if(|_| stage == Stage::Flush);
        if let Some(usage) = usage {
            usage.stop().await;
        }
    }
}
