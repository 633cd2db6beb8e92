//! The state machine that raft hosts.

use cluster_log::{Outcome, Replica};
use cluster_raft::{StateMachine, Unreadable};
use im_search::Feed;
use platform_runtime::conditions::Condition;
use proto::{
    level::Level,
    store::{Batch, View},
    time::LogTime,
};

/// A restore that was meant in earnest may have become a trial by its configuration.
const TRIAL: Condition = Condition::new(
    "trial",
    "To go live, back the trial up to a new location, and restore that with --no-trial.",
    "/docs/reference/operating.html#trials",
);

pub(crate) struct Domains {
    pub(crate) replica: Replica,
    /// Tells the search index which messages were written.
    pub(crate) feed: Option<Feed>,
}

impl StateMachine for Domains {
    type Outcome = Outcome;

    fn restore(&mut self, rows: &dyn View) -> Result<(), Unreadable> {
        // Before any service sees these rows, also on a node that gets them by joining.
        if state_cluster::backups::is_trial(rows) {
            tracing::info!("this is the trial of a restore: nothing leaves the cluster");
            platform_outbound::trial::begin();
            TRIAL.raise("", "This cluster is the trial of a restore, and reaches nobody outside");
        }
        if let Some(feed) = &mut self.feed {
            feed.on_restored();
        }
        self.replica.restore(rows).map_err(|error| Unreadable(error.to_string()))
    }

    fn apply(
        &mut self,
        rows: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Outcome, Unreadable> {
        let outcome = self.replica.apply(rows, at, level, command, batch);
        let outcome = outcome.map_err(|error| Unreadable(error.to_string()))?;
        if let Some(feed) = &mut self.feed {
            feed.on_applied(at, batch);
        }
        Ok(outcome)
    }

    fn on_visible(&mut self, at: LogTime) {
        if let Some(feed) = &mut self.feed {
            feed.on_visible(at);
        }
    }
}
