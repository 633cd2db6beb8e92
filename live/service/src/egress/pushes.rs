//! RTMP pushes of one egress while it is assigned to this node. They outlive worker restarts.

use std::sync::Arc;

use live_origin::rtmp::{Push, PushState as Doing, Pusher};
use proto::egress::{Egress, PushState, Target};
use tokio::sync::Notify;

/// Where an egress is pushed to.
pub(super) struct Pushes {
    pusher: Option<Pusher>,
    /// The version of the spec they follow.
    version: u32,
    /// In the order of the spec's targets; without a push where there cannot be one.
    all: Vec<(Target, Option<Push>)>,
    news: Arc<Notify>,
}

impl Pushes {
    pub(super) fn new(pusher: Option<Pusher>) -> Self {
        Self { pusher, version: 0, all: Vec::new(), news: Arc::default() }
    }

    /// Follows an egress: a push whose target stays goes on. Whether it is another version.
    pub(super) fn follow(&mut self, egress: &Egress) -> bool {
        if self.version == egress.version {
            return false;
        }
        self.version = egress.version;
        let mut before = std::mem::take(&mut self.all);
        for target in &egress.spec.targets {
            let same = before.iter().position(|(other, _)| other == target);
            let push = match same {
                Some(index) => before.swap_remove(index).1,
                None => self.begin(egress, target),
            };
            self.all.push((target.clone(), push));
        }
        true
    }

    fn begin(&self, egress: &Egress, target: &Target) -> Option<Push> {
        let push = self.pusher.as_ref()?.push(&egress.stream, &target.url);
        let push = push.inspect_err(|error| {
            tracing::warn!(egress = %egress.id, ?target, %error, "invalid push target");
        });
        let push = push.ok()?;
        let (mut states, news) = (push.states(), Arc::clone(&self.news));
        tokio::spawn(async move {
            while states.changed().await.is_ok() {
                news.notify_one();
            }
        });
        Some(push)
    }

    /// Waits until a push changes state. Cancel safe.
    pub(super) async fn changed(&self) {
        self.news.notified().await;
    }

    /// How they do, and by which version of the spec.
    pub(super) fn states(&self) -> (u32, Vec<PushState>) {
        let state = |push: &Push| match push.state() {
            Doing::Idle | Doing::Connecting => PushState::Connecting,
            Doing::Live => PushState::Live,
            Doing::Recovering { .. } => PushState::Broken,
            Doing::Failed { .. } => PushState::TimedOut,
        };
        let states =
            self.all.iter().map(|(_, push)| push.as_ref().map_or(PushState::Broken, state));
        (self.version, states.collect())
    }
}
