//! The receivers that the request of an egress names.
//!
//! Callers choose them, so they have no place in the outbox. A job for each follows the egress
//! itself: it tells of the start, of the latest change, and of the end, at least once and in order.

use std::{sync::Arc, time::Duration};

use aws_lc_rs::digest::{SHA256, digest};
use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use platform_auth::{Keys, Reloadable, stream_keys};
use platform_outbound::{GuardedClient, PrivateAddress, Reach};
use proto::{
    backoff::Backoff,
    egress::{Egress, EgressOutputs, EgressState, EgressWebhook},
};
use reqwest::{Method, Url};
use rooms_signal::livekit::egress::status;
use state_machine::{
    egress::{Egresses, WebhookJob},
    outbox::{Payload, Subject, Webhook, WebhookKind},
};
use tokio::time::sleep;

use crate::{
    Webhooks, body,
    counters::Counters,
    endpoint::{Answer, Signer, client_builder},
};

/// Requests for one event, within about five minutes. The egress is kept for longer.
const TRIES_MAX: u32 = 14;
const RETRIES: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));

struct EgressWebhookWorker {
    keys: Keys,
    counters: Arc<Counters>,
    allows_private: Reloadable<bool>,
}

impl Webhooks {
    /// Starts delivering to the receivers that egresses name, through the address guard.
    #[must_use]
    pub fn start_for_egresses(&self, allows_private: Reloadable<bool>) -> Runner {
        let keys = self.endpoints.keys.clone();
        let counters = Arc::clone(&self.counters);
        Runner::start(&self.log, Arc::new(EgressWebhookWorker { keys, counters, allows_private }))
    }
}

impl Worker for EgressWebhookWorker {
    type Kind = WebhookJob;

    async fn run(&self, attempt: Attempt<WebhookJob>) -> AttemptEnd<WebhookJob> {
        let followed = attempt.cancel.run_until_cancelled(self.follow(&attempt)).await;
        followed.unwrap_or(AttemptEnd::Release)
    }
}

impl EgressWebhookWorker {
    async fn follow(&self, attempt: &Attempt<WebhookJob>) -> AttemptEnd<WebhookJob> {
        let (id, index) = &attempt.spec;
        let mut updates = attempt.log.subscribe::<Egresses>();
        let mut told = attempt.checkpoint;
        loop {
            let egress = attempt.log.state().egresses.egress(id).cloned();
            let Some(egress) = egress else { return AttemptEnd::Done(()) };
            let Some((kind, egress)) = next_event(egress, told) else {
                updates.next().await;
                continue;
            };

            let news = progress(&egress);
            let receiver = egress.spec.webhooks.get(*index).cloned();
            let is_wanted = |it: &EgressWebhook| it.events.iter().any(|name| name == kind.event());
            if let Some(receiver) = receiver.filter(is_wanted) {
                let webhook = webhook(&attempt.log, kind, &egress);
                self.deliver(&attempt.log, &receiver, *index, &webhook).await;
            }

            if kind == WebhookKind::EgressEnded {
                return AttemptEnd::Done(());
            }
            if attempt.save(&news).await.is_err() {
                return AttemptEnd::Release;
            }
            told = Some(news);
        }
    }

    async fn deliver(&self, log: &LogClient, to: &EgressWebhook, index: usize, webhook: &Webhook) {
        for retries in 0..TRIES_MAX {
            match self.send(log, to, index, webhook).await {
                Ok(Answer::Error(_) | Answer::Failed) => sleep(RETRIES.delay(retries)).await,
                Ok(answer) => return self.counters.add_answer(answer == Answer::Accepted),
                Err(cause) => return self.on_dropped(to, cause),
            }
        }
        self.on_dropped(to, "it does not answer");
    }

    /// One request, or why none can be made.
    async fn send(
        &self,
        log: &LogClient,
        to: &EgressWebhook,
        index: usize,
        webhook: &Webhook,
    ) -> Result<Answer, &'static str> {
        let target = stream_keys::open_target(&self.keys, &to.target);
        let url = target.and_then(|target| Url::parse(&target.url).ok());
        let url = url.ok_or("the API key that sealed its address is gone")?;
        let body = body::encode(webhook, 0).map_err(|_| "the event cannot be encoded")?;

        let reach = Reach::direct(*self.allows_private.get());
        let client = GuardedClient::new(client_builder(), reach, 0);
        let request = client.map_err(|_| "there is no HTTP client")?.request(Method::POST, url);
        let request = request.map_err(|PrivateAddress| "its address is private")?;
        let signer = Signer { keys: &self.keys, api_key: &to.api_key, now: log.now() };
        let answer = signer.post(request, body, &webhook.payload.event, index).await;
        answer.map_err(|_| "its signing key is gone")
    }

    fn on_dropped(&self, to: &EgressWebhook, cause: &str) {
        self.counters.add_dropped(1);
        // No finding: it concerns one egress.
        tracing::warn!(receiver = ?to.target, cause, "a webhook of an egress is dropped");
    }
}

fn progress(egress: &Egress) -> (i32, u32) {
    (status(egress).into(), egress.version)
}

/// What a receiver hears next, and the egress as it is shown.
fn next_event(egress: Egress, told: Option<(i32, u32)>) -> Option<(WebhookKind, Egress)> {
    if told.is_none() {
        let started = Egress {
            state: EgressState::Starting,
            since: egress.created_at,
            outputs: EgressOutputs::default(),
            ..egress
        };
        return Some((WebhookKind::EgressStarted, started));
    }
    if !egress.runs() && egress.outputs.waits.is_none() {
        return Some((WebhookKind::EgressEnded, egress));
    }
    (told != Some(progress(&egress))).then_some((WebhookKind::EgressUpdated, egress))
}

/// A webhook whose id is the same when another node repeats it.
fn webhook(log: &LogClient, kind: WebhookKind, egress: &Egress) -> Webhook {
    let hash = digest(&SHA256, format!("{} {:?}", egress.id, progress(egress)).as_bytes());
    let id = hash.as_ref().first_chunk().copied().map_or(0, u64::from_be_bytes);
    let subject = Subject::egress(egress, log.state().room_sid_of_egress(egress));
    let payload = Payload::new(kind, egress.room.clone(), subject);
    Webhook { id, created_at: log.now(), payload }
}
