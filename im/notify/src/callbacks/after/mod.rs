//! After-callbacks: one node at a time delivers a subscription's events from the replicated outbox
//! of [`state_chat::callbacks`], at least once and in order for each conversation.
//!
//! Codemap: `subscriber` from configuration to subscriptions; `worker` the job of one; `batch` the
//! body; `receivers` the request; `presence` events of this node's sockets.

mod batch;
mod presence;
mod receivers;
mod subscriber;
mod worker;

use std::sync::{Arc, OnceLock};

use cluster_log::jobs::Runner;
use im_core::wire::pb;
use platform_auth::Reloadable;
use platform_runtime::spawn;
use state_chat::callbacks::PresenceChange;
use tokio::task::JoinHandle;

use self::{presence::Presence, receivers::Receivers};
use crate::callbacks::{
    client::{Client, Request},
    config::AfterAddress,
    wire::Wire,
};

/// This node's part in after-callbacks.
pub(crate) struct After {
    receivers: Receivers,
    presence: Presence,
    /// Started with the first address.
    tasks: OnceLock<(Runner, JoinHandle<()>)>,
}

impl After {
    pub(crate) fn new(client: Arc<Client>, wire: Wire) -> Self {
        [Outcome::Delivered, Outcome::Failed, Outcome::Dropped].iter().for_each(|one| one.add(0));
        oldest_gauge().set(0.0);
        let presence = Presence::start(&client.log);
        let receivers = Receivers { client, wire, addresses: Reloadable::default() };
        Self { receivers, presence, tasks: OnceLock::new() }
    }

    /// Replaces the addresses. Events that wait for a name that stays are kept.
    pub(crate) fn configure(&self, addresses: Vec<AfterAddress>) {
        if *self.receivers.addresses.get() == addresses {
            return;
        }
        self.receivers.addresses.set(addresses);
        let (runner, _) = self.tasks.get_or_init(|| {
            let runner =
                Runner::start(&self.receivers.client.log, Arc::new(self.receivers.clone()));
            (runner, spawn::task(subscriber::run(self.receivers.clone())))
        });
        runner.wake();
    }

    pub(crate) fn report_presence(&self, change: PresenceChange) {
        self.presence.report(change);
    }

    /// Sends a test; `None`: this node has no such address.
    pub(crate) async fn test(&self, name: &str, request: Request) -> Option<pb::CallbackCall> {
        Some(self.receivers.send(name, &self.receivers.url(name)?, request).await.0)
    }

    /// The names and origins of this node's addresses.
    pub(crate) fn origins(&self) -> Vec<pb::CallbackAfter> {
        let origin = |address: &AfterAddress| pb::CallbackAfter {
            name: address.terms.name.clone(),
            origin: address.url.origin().ascii_serialization(),
            ..pb::CallbackAfter::default()
        };
        self.receivers.addresses.get().iter().map(origin).collect()
    }

    /// Hands this node's jobs to others.
    pub(crate) async fn stop(&self) {
        if let Some((runner, subscriber)) = self.tasks.get() {
            subscriber.abort();
            runner.stop().await;
        }
    }
}

/// What became of events.
#[derive(Clone, Copy)]
enum Outcome {
    Delivered,
    /// They are sent again.
    Failed,
    Dropped,
}

impl Outcome {
    fn add(self, events: u64) {
        let name = match self {
            Self::Delivered => "delivered",
            Self::Failed => "failed",
            Self::Dropped => "dropped",
        };
        metrics::counter!("stoa_callbacks_after_total", "outcome" => name).increment(events);
    }
}

fn oldest_gauge() -> metrics::Gauge {
    metrics::gauge!("stoa_callbacks_oldest_seconds")
}
