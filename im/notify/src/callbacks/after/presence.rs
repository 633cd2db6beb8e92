//! Reports this node's sockets to the log, if a subscription wants that. A report may be lost.

use std::time::Duration;

use cluster_log::LogClient;
use platform_runtime::spawn;
use state_chat::callbacks::{CallbackCommand, Callbacks, PresenceChange};
use tokio::{sync::mpsc, time::sleep};

use super::Outcome;

/// Most changes that wait for the log.
const UNSUBMITTED_MAX: usize = 16_384;
/// Most changes in one command.
const BATCH_MAX: usize = 500;
/// The pause between two commands, in which changes gather.
const PAUSE: Duration = Duration::from_millis(20);

pub(super) struct Presence {
    log: LogClient,
    changes: mpsc::Sender<PresenceChange>,
}

impl Presence {
    pub(super) fn start(log: &LogClient) -> Self {
        let (changes, unsubmitted) = mpsc::channel(UNSUBMITTED_MAX);
        spawn::task(submit(log.clone(), unsubmitted));
        Self { log: log.clone(), changes }
    }

    pub(super) fn report(&self, change: PresenceChange) {
        if self.log.state().callbacks.wants(change.kind()) && self.changes.try_send(change).is_err()
        {
            Outcome::Dropped.add(1);
        }
    }
}

async fn submit(log: LogClient, mut unsubmitted: mpsc::Receiver<PresenceChange>) {
    let mut batch = Vec::new();
    while let count @ 1.. = unsubmitted.recv_many(&mut batch, BATCH_MAX).await {
        // Not repeated: a second application would be new events, with other ids.
        if log
            .submit::<Callbacks>(&CallbackCommand::Presence(std::mem::take(&mut batch)))
            .await
            .is_err()
        {
            Outcome::Dropped.add(count as u64);
        }
        sleep(PAUSE).await;
    }
}
