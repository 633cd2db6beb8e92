//! The operator's own sender, which gets pushes in batches, signed like other webhooks.

pub(crate) mod answer;
mod payload;

use std::{mem, sync::Arc, time::Duration};

use parking_lot::{Mutex, MutexGuard};
use platform_auth::Keys;
use platform_runtime::spawn;
use proto::time::LogTime;
use serde_json::Value;
use tokio::sync::oneshot;
use url::Url;

use self::answer::Exceptions;
use crate::providers::{
    Kind, Notification, Report, WebhookConfig,
    http::{Answer, Client, Failure, Peer, Request, Roots},
};

/// Most pushes in one request.
const BATCH_MAX: usize = 100;
/// How long the first push of a batch waits for others.
const GATHER_FOR: Duration = Duration::from_millis(20);

/// The client of the webhook.
pub(crate) struct Webhook {
    url: Url,
    keys: Keys,
    api_key: Option<String>,
    client: Client,
    /// The next batch: fewer than [`BATCH_MAX`].
    waiting: Mutex<Vec<Waiting>>,
}

struct Waiting {
    id: String,
    entry: Value,
    reply: oneshot::Sender<Report>,
}

impl Webhook {
    pub(crate) fn new(config: &WebhookConfig, keys: &Keys, roots: &Roots) -> Option<Self> {
        config.url.get().map(|url| Self {
            url: url.clone(),
            keys: keys.clone(),
            api_key: Some(config.api_key.clone()).filter(|key| !key.is_empty()),
            client: Client::new(Peer::Webhook, roots),
            waiting: Mutex::default(),
        })
    }

    pub(crate) async fn send(
        self: &Arc<Self>,
        kind: Kind,
        token: &str,
        push: &Notification,
        now: LogTime,
    ) -> Report {
        let (reply, report) = oneshot::channel();
        self.enqueue(
            Waiting { id: push.uuid(), entry: payload::entry(kind, token, push), reply },
            now,
        );
        report.await.unwrap_or_else(|_| Failure::Broken.into()).at(&self.url)
    }

    /// Batches go in tasks of their own, so that a cancelled caller takes no other's push along.
    fn enqueue(self: &Arc<Self>, push: Waiting, now: LogTime) {
        let (this, mut waiting) = (Arc::clone(self), self.waiting());
        waiting.push(push);
        if waiting.len() >= BATCH_MAX {
            let batch = mem::take(&mut *waiting);
            spawn::task(async move { this.deliver(batch, now).await });
        } else if waiting.len() == 1 {
            spawn::task(async move {
                tokio::time::sleep(GATHER_FOR).await;
                let batch = mem::take(&mut *this.waiting());
                this.deliver(batch, now).await;
            });
        }
    }

    async fn deliver(&self, mut batch: Vec<Waiting>, now: LogTime) {
        batch.retain(|push| !push.reply.is_closed());
        if batch.is_empty() {
            return;
        }
        let answer = self.post(&batch, now).await;
        let exceptions = answer.as_ref().map(Exceptions::of).unwrap_or_default();
        for Waiting { id, reply, .. } in batch {
            let _ = reply.send(match &answer {
                Ok(answer) => answer::classify(answer, &exceptions, &id),
                Err(failure) => Report::from(*failure),
            });
        }
    }

    async fn post(&self, batch: &[Waiting], now: LogTime) -> Result<Answer, Failure> {
        let entries: Vec<_> = batch.iter().map(|push| &push.entry).collect();
        let mut id = [0; 8];
        aws_lc_rs::rand::fill(&mut id).map_err(|_| Failure::Invalid)?;
        let body = payload::body(u64::from_be_bytes(id), &entries, now);
        let signature = platform_outbound::sign(&self.keys, self.api_key.as_deref(), &body, now);
        let headers = vec![
            ("content-type", "application/webhook+json".to_owned()),
            ("authorization", signature.map_err(|_| Failure::Invalid)?),
        ];
        self.client.post(Request { url: self.url.clone(), headers, body }, now).await
    }

    fn waiting(&self) -> MutexGuard<'_, Vec<Waiting>> {
        self.waiting.lock()
    }
}
