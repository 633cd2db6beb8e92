//! This node's webhook URLs, and one signed request to one of them.

use std::{collections::BTreeMap, time::Duration};

use aws_lc_rs::digest::{SHA256, digest};
use platform_auth::{Keys, Reloadable};
use platform_log::LogClient;
use proto::time::LogTime;
use reqwest::{
    ClientBuilder, RequestBuilder, StatusCode, Url,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use state_machine::outbox::{RECEIVERS_MAX, ReceiverId, Webhook};

use crate::body;

/// Longest time one request may take.
const REQUEST_MAX: Duration = Duration::from_secs(10);
/// Longest time a connection may take to come up.
const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The media type of the body.
const WEBHOOK_JSON: &str = "application/webhook+json";

/// Where webhooks go.
#[derive(Clone, Default)]
pub struct Config {
    /// The receivers. They may hold credentials.
    pub urls: Vec<String>,
    /// The API key whose secret signs them.
    pub api_key: String,
}

/// Why webhooks could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// The signing key is not among the node's keys.
    #[error("the webhook's api_key names no configured API key")]
    UnknownKey,
    /// An address is not one.
    #[error("webhook address {index} is not an http or https address")]
    Address {
        /// Which of the configured addresses, from 0. The address itself may hold credentials.
        index: usize,
    },
    /// The outbox cannot have so many receivers.
    #[error("there are more than {RECEIVERS_MAX} webhook addresses")]
    TooMany,
    /// The HTTP client could not be made.
    #[error("the HTTP client could not be created")]
    Client(#[source] reqwest::Error),
}

/// What one request came to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Accepted,
    /// Sending it again would not help.
    Refused,
    Failed,
}

/// A checked [`Config`].
#[derive(PartialEq, Eq)]
pub struct Receivers {
    /// Each with its place in the configuration, which names it in logs.
    urls: BTreeMap<ReceiverId, (usize, Url)>,
    api_key: String,
}

impl Receivers {
    /// Checks the addresses.
    ///
    /// # Errors
    /// [`WebhookError::TooMany`] or [`WebhookError::Address`].
    pub fn parse(Config { urls, api_key }: Config) -> Result<Self, WebhookError> {
        if urls.len() > RECEIVERS_MAX {
            return Err(WebhookError::TooMany);
        }
        let address = |(index, url): (usize, &String)| {
            Url::parse(url)
                .ok()
                .filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host())
                .map(|url| (receiver_id(&url), (index, url)))
                .ok_or(WebhookError::Address { index })
        };
        let urls = urls.iter().enumerate().map(address).collect::<Result<_, _>>()?;
        Ok(Self { urls, api_key })
    }
}

/// The receivers that this node can deliver to.
pub(crate) struct Endpoints {
    pub(crate) receivers: Reloadable<Receivers>,
    pub(crate) keys: Keys,
    client: reqwest::Client,
}

impl Endpoints {
    pub(crate) fn new(config: Config, keys: Keys) -> Result<Self, WebhookError> {
        if !config.urls.is_empty() && !keys.contains(&config.api_key) {
            return Err(WebhookError::UnknownKey);
        }
        let receivers = Reloadable::new(Receivers::parse(config)?);
        Ok(Self {
            receivers,
            keys,
            client: client_builder().build().map_err(WebhookError::Client)?,
        })
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = ReceiverId> {
        Vec::from_iter(self.receivers.get().urls.keys().copied()).into_iter()
    }

    pub(crate) fn are_registered(&self, log: &LogClient) -> bool {
        let state = log.state();
        self.ids().all(|receiver| state.jobs.get(&receiver.job()).is_some())
    }

    /// Sends a webhook before which `dropped` others were lost.
    pub(crate) async fn send(
        &self,
        receiver: ReceiverId,
        webhook: &Webhook,
        dropped: u32,
        now: LogTime,
    ) -> Answer {
        let event = &webhook.payload.event;
        let body = match body::encode(webhook, dropped) {
            Ok(body) => body,
            Err(error) => {
                tracing::error!(%error, event, "could not encode a webhook event");
                return Answer::Refused;
            }
        };
        let receivers = self.receivers.get();
        let Some(((url, address), token)) =
            receivers.urls.get(&receiver).zip(self.sign(&body, now))
        else {
            return Answer::Failed;
        };
        post(self.client.post(address.clone()).body(body), token, event, *url).await
    }

    fn sign(&self, body: &[u8], now: LogTime) -> Option<String> {
        let signed =
            platform_outbound::sign(&self.keys, Some(&self.receivers.get().api_key), body, now);
        signed.inspect_err(|error| tracing::error!(%error, "a webhook cannot be signed")).ok()
    }
}

/// Sends a request with its signature. `url` is the place of its address among those of its kind.
pub(crate) async fn post(
    request: RequestBuilder,
    token: String,
    event: &str,
    url: usize,
) -> Answer {
    let request = request.header(CONTENT_TYPE, WEBHOOK_JSON).header(AUTHORIZATION, token);

    let mut span = platform_traces::Span::client("webhook");
    span.set("stoa.webhook.event", event);
    let error = match span.send(request).await.map(|response| response.status()) {
        Ok(status) if status.is_success() => return Answer::Accepted,
        Ok(status) if is_transient(status) => status.to_string(),
        Ok(status) => {
            tracing::warn!(url, event, %status, "a webhook event was refused");
            return Answer::Refused;
        }
        Err(error) => error.without_url().to_string(),
    };
    tracing::debug!(url, error, "a webhook attempt failed");
    Answer::Failed
}

/// A client with the time limits of webhooks.
pub(crate) fn client_builder() -> ClientBuilder {
    platform_outbound::client_builder().timeout(REQUEST_MAX).connect_timeout(CONNECT_MAX)
}

/// The first eight bytes of the URL's SHA-256.
fn receiver_id(url: &Url) -> ReceiverId {
    let hash = digest(&SHA256, url.as_str().as_bytes());
    ReceiverId(u64::from_be_bytes(hash.as_ref().first_chunk().copied().unwrap_or_default()))
}

fn is_transient(status: StatusCode) -> bool {
    status.is_server_error()
        || matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT)
}
