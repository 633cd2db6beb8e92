//! This node's webhook URLs, and one signed request to one of them.

use std::{collections::BTreeMap, time::Duration};

use aws_lc_rs::digest::{SHA256, digest};
use cluster_log::LogClient;
use platform_auth::{Keys, Reloadable, SignError};
use platform_outbound::LazyClient;
use platform_runtime::conditions::{Condition, MINUTE};
use proto::{id::ApplicationName, time::LogTime};
use reqwest::{
    ClientBuilder, RequestBuilder, StatusCode, Url,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use state_machine::outbox::{OutboxCommand, RECEIVERS_MAX, ReceiverId, Webhook};

use crate::{
    archive::{Archive, ArchiveConfig},
    body,
    filter::Filter,
    mint,
    tencent::{self, Template, TencentReceiver},
};

/// Longest time one request may take.
const REQUEST_MAX: Duration = Duration::from_secs(10);
/// Longest time a connection may take to come up.
const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The media type of the body.
const WEBHOOK_JSON: &str = "application/webhook+json";

const RECEIVER_FAILING: Condition = Condition::new(
    "webhookFailing",
    "Mend the receiver. Events that it refuses are dropped at once, and the others when they get too old.",
    "/docs/calls/webhooks.html#if-it-does-not-work",
)
.after(MINUTE);

/// Where webhooks go.
#[derive(Clone, Default)]
pub struct Config {
    /// The receivers. They may hold credentials.
    pub urls: Vec<String>,
    /// Those of applications, which get only their own events, signed with their own key.
    pub application_urls: BTreeMap<ApplicationName, Vec<String>>,
    /// The same for applications that the cluster stores. Each has the number of its queue among
    /// its application's, and gets the events that wait there.
    pub stored_application_urls: Vec<(ApplicationName, usize, String)>,
    /// The API key whose secret signs the others.
    pub api_key: String,
    /// The receivers of callbacks in the format of Tencent Cloud.
    pub tencent: Vec<TencentReceiver>,
    /// The bucket or folder that gets them too.
    pub archive: ArchiveConfig,
    /// Whether no event is ever set aside.
    pub strict_order: bool,
    /// The only events that the `urls` get. Empty: all.
    pub include_events: Vec<String>,
    /// The events that the `urls` do not get.
    pub exclude_events: Vec<String>,
}

/// Why webhooks could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// An address is not one.
    #[error("webhook.urls[{index}] must be a URL such as \"https://example.org/hook\"")]
    Address {
        /// Which of the configured addresses, from 0. The address itself may hold credentials.
        index: usize,
    },
    /// An address of an application is not one.
    #[error("applications.{0}.webhook_urls[{1}] is not an http or https address")]
    ApplicationAddress(ApplicationName, usize),
    /// A receiver of callbacks in Tencent's format cannot work.
    #[error("webhook.tencent[{index}] is invalid: {cause}")]
    Tencent {
        /// Which of them, from 0.
        index: usize,
        /// What is wrong with it.
        cause: &'static str,
    },
    /// A filter names an event that does not exist.
    #[error("webhook.{key} names {name:?}, which is not an event")]
    UnknownEvent {
        /// Which of the two lists.
        key: &'static str,
        /// The name in it.
        name: String,
    },
    /// Events are both included and excluded.
    #[error("webhook.include_events and webhook.exclude_events are both set; keep one of them")]
    TwoFilters,
    /// The archive cannot work.
    #[error("webhook.archive is invalid: {0}")]
    Archive(&'static str),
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
    /// The receiver runs and fails with this status, perhaps only at this event.
    Error(u16),
    /// The receiver is away or busy, or the request could not be made.
    Failed,
}

/// A checked [`Config`].
#[derive(PartialEq, Eq)]
pub struct Receivers {
    urls: BTreeMap<ReceiverId, Receiver>,
    archive: Option<(ReceiverId, ArchiveConfig)>,
    api_key: String,
    filter: Filter,
    pub(crate) strict_order: bool,
}

#[derive(PartialEq, Eq)]
struct Receiver {
    /// Its place in the configuration's list, or the number of its queue. It names it in logs.
    index: usize,
    url: Url,
    format: Format,
}

#[derive(PartialEq, Eq)]
enum Format {
    LiveKit,
    /// The same for an application.
    OfApplication(ApplicationName),
    Tencent(Template),
}

impl Receiver {
    fn of_application(
        name: &ApplicationName,
        index: usize,
        url: &str,
    ) -> Result<Self, WebhookError> {
        let invalid = || WebhookError::ApplicationAddress(name.clone(), index);
        let url = http_url(url).ok_or_else(invalid)?;
        Ok(Self { index, url, format: Format::OfApplication(name.clone()) })
    }
}

impl Receivers {
    /// Checks the addresses and the filter.
    ///
    /// # Errors
    /// The [`WebhookError`] that names the setting.
    pub fn parse(config: Config) -> Result<Self, WebhookError> {
        let filter = Filter::parse(config.include_events, config.exclude_events)?;
        let archive = config.archive.parse().map_err(WebhookError::Archive)?;
        let archive = archive.map(|it| (receiver_id(&format!("archive {}", it.location)), it));
        let of_applications = config.application_urls.values().flatten().count()
            + config.stored_application_urls.len();
        if of_applications + config.urls.len() + config.tencent.len() + archive.iter().len()
            > RECEIVERS_MAX
        {
            return Err(WebhookError::TooMany);
        }

        let mut urls = BTreeMap::new();
        for (index, url) in config.urls.iter().enumerate() {
            let url = http_url(url).ok_or(WebhookError::Address { index })?;
            let id = receiver_id(url.as_str());
            urls.insert(id, Receiver { index, url, format: Format::LiveKit });
        }

        for (name, of_application) in &config.application_urls {
            for (index, url) in of_application.iter().enumerate() {
                let receiver = Receiver::of_application(name, index, url)?;
                urls.insert(receiver_id(&format!("application {name} {}", receiver.url)), receiver);
            }
        }
        for (name, queue, url) in &config.stored_application_urls {
            let receiver = Receiver::of_application(name, *queue, url)?;
            urls.insert(receiver_id(&format!("application {name} {queue}")), receiver);
        }

        for (index, receiver) in config.tencent.into_iter().enumerate() {
            let invalid = |cause: &'static str| WebhookError::Tencent { index, cause };
            let url = http_url(&receiver.url);
            let url = url.ok_or_else(|| invalid("its url is not an http or https address"))?;
            let format = Format::Tencent(Template::parse(receiver).map_err(invalid)?);

            // One URL may get both formats, each from a queue of its own.
            let id = receiver_id(&format!("tencent {url}"));
            if urls.insert(id, Receiver { index, url, format }).is_some() {
                return Err(invalid("an earlier one has the same url"));
            }
        }
        Ok(Self {
            urls,
            archive,
            api_key: config.api_key,
            filter,
            strict_order: config.strict_order,
        })
    }
}

/// The receivers that this node can deliver to.
pub(crate) struct Endpoints {
    pub(crate) receivers: Reloadable<Receivers>,
    pub(crate) keys: Keys,
    pub(crate) archive: Archive,
    client: LazyClient,
}

impl Endpoints {
    pub(crate) fn new(config: Config, keys: Keys) -> Result<Self, WebhookError> {
        let receivers = Receivers::parse(config)?;
        let client = LazyClient::new(client_builder);
        if !receivers.urls.is_empty() {
            // A node that could send nothing says so at its start.
            client.get().map_err(WebhookError::Client)?;
        }
        Ok(Self {
            receivers: Reloadable::new(receivers),
            keys,
            archive: Archive::default(),
            client,
        })
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = ReceiverId> {
        let receivers = self.receivers.get();
        let archive = receivers.archive.iter().map(|(id, _)| id);
        Vec::from_iter(receivers.urls.keys().chain(archive).copied()).into_iter()
    }

    /// The commands that register the receivers. That for applications needs a higher level.
    pub(crate) fn registrations(&self) -> Vec<OutboxCommand> {
        let all = self.receivers.get();
        let mut shared: Vec<ReceiverId> = Vec::new();
        let mut receivers = Vec::new();
        for (id, receiver) in &all.urls {
            match &receiver.format {
                Format::OfApplication(name) => receivers.push((*id, name.clone())),
                Format::LiveKit | Format::Tencent(_) => shared.push(*id),
            }
        }
        shared.extend(all.archive.iter().map(|(id, _)| *id));

        let mut commands = vec![mint::registration(shared.into_iter())];
        if !receivers.is_empty() {
            commands.push(OutboxCommand::RegisterOfApplications { receivers });
        }
        commands
    }

    /// The receiver that is this node's archive.
    pub(crate) fn archive_receiver(&self) -> Option<(ReceiverId, ArchiveConfig)> {
        self.receivers.get().archive.clone()
    }

    pub(crate) fn are_registered(&self, log: &LogClient) -> bool {
        let state = log.state();
        self.ids().all(|receiver| state.jobs.get(&receiver.job()).is_some())
    }

    /// Sends a webhook before which `dropped` others were lost. `None`: the filter holds it back,
    /// or the receiver's format has no such event.
    pub(crate) async fn send(
        &self,
        log: &LogClient,
        receiver: ReceiverId,
        webhook: &Webhook,
        dropped: u32,
    ) -> Option<Answer> {
        let receivers = self.receivers.get();
        let Some(receiver) = receivers.urls.get(&receiver) else { return Some(Answer::Failed) };
        match &receiver.format {
            Format::LiveKit if !receivers.filter.lets_pass(&webhook.payload.event) => None,
            Format::LiveKit | Format::OfApplication(_) => {
                Some(self.send_event(receiver, webhook, dropped, log.now()).await)
            }
            Format::Tencent(template) => match tencent::body(log, template, webhook).await {
                Ok(body) => {
                    let body = body?.to_string();
                    let Some(request) = self.request(receiver) else { return Some(Answer::Failed) };
                    let request = request.body(body);
                    let request = request.header(CONTENT_TYPE, "application/json");
                    Some(answer_to(request, &webhook.payload.event, receiver.index, None).await)
                }
                Err(_) => Some(Answer::Failed),
            },
        }
    }

    async fn send_event(
        &self,
        receiver: &Receiver,
        webhook: &Webhook,
        dropped: u32,
        now: LogTime,
    ) -> Answer {
        let event = &webhook.payload.event;
        let body = match body::encode(webhook, dropped) {
            Ok(body) => body,
            Err(error) => {
                // No finding: only a bug can cause it.
                tracing::error!(%error, event, "could not encode a webhook event");
                return Answer::Refused;
            }
        };
        let api_key = match &receiver.format {
            Format::OfApplication(name) => self.keys.first_of(name.as_str()),
            Format::LiveKit | Format::Tencent(_) => Some(self.receivers.get().api_key.clone()),
        };
        let Some((api_key, request)) = api_key.zip(self.request(receiver)) else {
            return Answer::Failed;
        };

        let signer = Signer { keys: &self.keys, api_key: &api_key, now };
        let answer = signer.post(request, body, event, receiver.index).await;
        answer.unwrap_or_else(|error| {
            // Finding: settingRefused, or keyUndeclared.
            tracing::error!(%error, "a webhook cannot be signed");
            Answer::Failed
        })
    }

    fn request(&self, receiver: &Receiver) -> Option<RequestBuilder> {
        let client = self.client.get().inspect_err(|error| {
            // No finding: the start has made the client, or has failed.
            tracing::error!(%error, "the HTTP client for webhooks could not be created");
        });
        Some(client.ok()?.post(receiver.url.clone()))
    }
}

/// The API key that signs a webhook.
pub(crate) struct Signer<'a> {
    pub(crate) keys: &'a Keys,
    pub(crate) api_key: &'a str,
    pub(crate) now: LogTime,
}

impl Signer<'_> {
    /// Sends a body with its signature. `url` is the place of its address among those of its kind.
    pub(crate) async fn post(
        &self,
        request: RequestBuilder,
        body: Vec<u8>,
        event: &str,
        url: usize,
    ) -> Result<Answer, SignError> {
        let request = request.header(CONTENT_TYPE, WEBHOOK_JSON).body(body.clone());
        let owner = self.keys.application_of(self.api_key);
        let send = async |token: String| match request.try_clone() {
            Some(request) => {
                answer_to(request.header(AUTHORIZATION, token), event, url, owner.clone()).await
            }
            None => Answer::Failed,
        };

        let api_key = Some(self.api_key);
        // Receivers answer a signature that they do not know with 400, 401, 403 or 500.
        let is_refusal = |answer: Answer| matches!(answer, Answer::Refused | Answer::Error(_));
        let mut answer = send(platform_outbound::sign(self.keys, api_key, &body, self.now)?).await;
        if is_refusal(answer) {
            for token in platform_outbound::sign_otherwise(self.keys, api_key, &body, self.now) {
                let other = send(token).await;
                if !is_refusal(other) {
                    return Ok(other);
                }
                // The receiver may know this signature and fail just now, so the event must stay.
                if answer == Answer::Refused {
                    answer = other;
                }
            }
        }
        Ok(answer)
    }
}

async fn answer_to(
    request: RequestBuilder,
    event: &str,
    url: usize,
    owner: Option<ApplicationName>,
) -> Answer {
    let application = owner.as_ref().map(ApplicationName::as_str);
    let mut span = platform_telemetry::traces::Span::client("webhook");
    span.set("stoa.webhook.event", event);
    let response = span.send(request).await;
    report(application, url, &response);
    let (answer, error) = match response.map(|response| response.status()) {
        Ok(status) if status.is_success() => return Answer::Accepted,
        Ok(status) if means_busy(status) => (Answer::Failed, status.to_string()),
        // The receiver may know the signature's secret tomorrow, so the event is kept.
        Ok(status) if status.is_server_error() || status == StatusCode::UNAUTHORIZED => {
            (Answer::Error(status.as_u16()), status.to_string())
        }
        Ok(status) => {
            // Finding: webhookFailing.
            tracing::warn!(application, url, event, %status, "a webhook event was refused");
            return Answer::Refused;
        }
        Err(error) => (Answer::Failed, platform_outbound::root_cause(error)),
    };
    tracing::debug!(url, error, "a webhook attempt failed");
    answer
}

/// Names only the receiver's origin: the rest of its URL may be a secret.
fn report(application: Option<&str>, index: usize, response: &reqwest::Result<reqwest::Response>) {
    let (url, failure) = match response {
        Ok(answer) if answer.status().is_success() => (Some(answer.url()), None),
        Ok(answer) => (Some(answer.url()), Some(format!("it answers {}", answer.status()))),
        Err(error) if error.is_timeout() => (error.url(), Some("it is too slow".to_owned())),
        Err(error) => (error.url(), Some("it cannot be reached".to_owned())),
    };
    let origin = url.map(|url| url.origin().ascii_serialization()).unwrap_or_default();
    let whose = application.map(|name| format!(" of the application {name}")).unwrap_or_default();
    let subject = format!("{index} {origin}{whose}");
    match failure {
        Some(cause) => RECEIVER_FAILING
            .occurred(&subject, format_args!("Webhooks{whose} to {origin} keep failing: {cause}")),
        None => RECEIVER_FAILING.clear(&subject),
    }
}

/// A client with the time limits of webhooks.
pub(crate) fn client_builder() -> ClientBuilder {
    platform_outbound::client_builder().timeout(REQUEST_MAX).connect_timeout(CONNECT_MAX)
}

fn http_url(text: &str) -> Option<Url> {
    Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host())
}

/// The first eight bytes of the SHA-256 of what tells a receiver apart.
fn receiver_id(name: &str) -> ReceiverId {
    let hash = digest(&SHA256, name.as_bytes());
    ReceiverId(u64::from_be_bytes(hash.as_ref().first_chunk().copied().unwrap_or_default()))
}

fn means_busy(status: StatusCode) -> bool {
    matches!(
        status,
        StatusCode::SERVICE_UNAVAILABLE
            | StatusCode::TOO_MANY_REQUESTS
            | StatusCode::REQUEST_TIMEOUT
    )
}
