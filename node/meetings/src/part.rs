//! The rooms and streams of accounts as a part of the node.

use axum::http::request::Parts;
use cluster_http::{
    client_address::address,
    part::{Hooks, Part, Routes, Stage},
};
use futures_util::future::BoxFuture;
use platform_runtime::spawn;
use state_calls::owned_rooms::OwnerPolicy;
use tokio::task::JoinHandle;

use crate::{MeetingParts, Meetings};

/// The service on one node, with the task of its upkeep.
pub struct MeetingsPart {
    meetings: Meetings,
    upkeep: JoinHandle<()>,
}

impl MeetingsPart {
    /// Starts it.
    #[must_use]
    pub fn start(parts: MeetingParts) -> Self {
        let meetings = Meetings::new(parts);
        Self { upkeep: spawn::task(meetings.clone().run_upkeep()), meetings }
    }
}

impl Part for MeetingsPart {
    type Settings = OwnerPolicy;

    fn routes(&self) -> Routes {
        Routes::rest(self.meetings.endpoints()).with_hooks(self.meetings.clone())
    }

    fn reload(&self, policy: OwnerPolicy) {
        self.meetings.policy.set(policy);
    }

    async fn stop(&self, stage: Stage) {
        if stage == Stage::Maintenance {
            self.upkeep.abort();
        }
    }
}

impl Hooks for Meetings {
    fn title<'a>(&'a self, request: &'a Parts) -> BoxFuture<'a, Option<String>> {
        Box::pin(self.title_of_short_link(request.uri.path(), address(&request.extensions)))
    }
}
