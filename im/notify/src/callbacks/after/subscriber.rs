//! Brings this node's addresses into the replicated subscriptions.
//!
//! A node states its terms once for each start and reload, so nodes whose configurations differ do
//! not fight: the last one wins. An address that a reload removed is unsubscribed unless another
//! node claims its job.

use std::{collections::BTreeMap, time::Duration};

use cluster_log::LogClient;
use platform_runtime::conditions::Condition;
use state_chat::{
    callbacks,
    callbacks::{CallbackCommand, Callbacks, Terms},
};
use tokio::time::{Instant, sleep};

use super::{oldest_gauge, receivers::Receivers};

/// How often the subscriptions are looked at.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// How long other nodes have to claim an address that was removed here.
const CLAIM_WITHIN: Duration = Duration::from_secs(5);
/// The pause after the cluster refused a subscription.
const REFUSED_PAUSE: Duration = Duration::from_secs(30);

const UNSUBSCRIBED: Condition = Condition::new(
    "callbackUnsubscribed",
    "Correct its section of the configuration.",
    "/docs/chat/callbacks.html#if-it-does-not-work",
);

struct Subscriber<'a> {
    log: &'a LogClient,
    /// By name.
    stated: BTreeMap<String, Terms>,
    /// Names that left the configuration, and when their subscriptions end.
    removed: BTreeMap<String, Instant>,
}

pub(super) async fn run(receivers: Receivers) {
    let log = &receivers.client.log;
    let mut reloads = receivers.addresses.subscribe();
    let mut subscriber = Subscriber { log, stated: BTreeMap::new(), removed: BTreeMap::new() };
    loop {
        let wanted: Vec<Terms> =
            reloads.borrow_and_update().iter().map(|one| one.terms.clone()).collect();

        subscriber.unsubscribe_others(&wanted).await;
        let pause = if subscriber.subscribe(wanted).await { CHECK_EVERY } else { REFUSED_PAUSE };
        subscriber.measure_age().await;
        tokio::select! {
            () = sleep(pause) => {}
            _ = reloads.changed() => {}
        }
    }
}

impl Subscriber<'_> {
    /// Returns whether the cluster took all.
    async fn subscribe(&mut self, wanted: Vec<Terms>) -> bool {
        let mut took_all = true;
        for terms in wanted {
            let exists = self.log.state().callbacks.named(&terms.name).is_some();
            if exists && self.stated.get(&terms.name) == Some(&terms) {
                continue;
            }
            match self
                .log
                .submit_until_applied::<Callbacks>(&CallbackCommand::Subscribe(terms.clone()))
                .await
            {
                Ok(_) => drop(self.stated.insert(terms.name.clone(), terms)),
                Err(error) => {
                    let cause = proto::error::NodeError::from(error).message;
                    tracing::warn!(address = terms.name, cause, "an after-callback gets no events");
                    let name = &terms.name;
                    UNSUBSCRIBED.occurred(
                        name,
                        format_args!("The after-callback {name} gets no events: {cause}"),
                    );
                    took_all = false;
                }
            }
        }
        took_all
    }

    async fn unsubscribe_others(&mut self, wanted: &[Terms]) {
        let now = Instant::now();
        let is_wanted = |name: &String| wanted.iter().any(|terms| terms.name == *name);
        let left = self.stated.extract_if(.., |name, _| !is_wanted(name));
        self.removed.extend(left.map(|(name, _)| (name, now + CLAIM_WITHIN)));
        self.removed.retain(|name, _| !is_wanted(name));
        let due: Vec<_> = self.removed.extract_if(.., |_, at| *at <= now).collect();
        for (name, _) in due {
            let state = self.log.state();
            let Some(subscription) = state.callbacks.named(&name) else { continue };
            if state.jobs.get(&subscription.job()).and_then(|job| job.lease()).is_none() {
                // If this fails, the subscription ends when its events have expired.
                let _ = self
                    .log
                    .submit::<Callbacks>(&CallbackCommand::Unsubscribe(subscription.id))
                    .await;
            }
        }
    }

    async fn measure_age(&self) {
        let subscriptions = self.log.state().callbacks.clone();
        let oldest = self.log.read(move |rows| {
            let of_each =
                subscriptions.all().iter().filter_map(|one| callbacks::oldest(rows, one.id));
            of_each.map(|oldest| oldest.at).min()
        });
        if let Ok(oldest) = oldest.await {
            oldest_gauge()
                .set(oldest.map_or(0.0, |at| self.log.log_time().since(at).as_secs_f64()));
        }
    }
}
