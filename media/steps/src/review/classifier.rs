//! Requests to the operator's classifier.

use std::{fmt, io, time::Duration};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use media_model::{
    Fault, FaultKind,
    asset::Asset,
    review::{ReviewState, ScoredLabel},
};
use platform_auth::Reloadable;
use platform_outbound::{LazyClient, read_body, retry_after, root_cause};
use reqwest::{
    Client, RequestBuilder, Response, StatusCode, Url,
    header::{ACCEPT, CONTENT_TYPE},
};
use serde_json::json;

use crate::review::{Classification, Config, NewAssets, read_answer, verdict::judge};

const CONNECT_WITHIN: Duration = Duration::from_secs(10);
/// Room for every label of ImageNet-21k.
const ANSWER_BYTES_MAX: usize = 2 << 20;
/// The pauses before a server that is busy or away is asked again, unless it names one.
const PAUSES: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(2)];
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// How much of a refusal, or of unknown labels, a fault repeats.
const QUOTE_CHARS_MAX: usize = 200;

/// The classifier of this node's configuration. Cheap to clone.
#[derive(Clone)]
pub struct Classifier {
    config: Reloadable<Config>,
    client: LazyClient,
}

/// Why one request brought no answer.
struct Failure {
    fault: Fault,
    retry_after: Option<Duration>,
}

impl Classifier {
    /// The classifier of a checked configuration, which need not name one.
    ///
    /// # Errors
    /// It names one, and no HTTP client can be made.
    pub fn new(config: &Config) -> io::Result<Self> {
        for result in ["pass", "mark", "block", "fault"] {
            snapshots_total(result).increment(0);
        }

        let builder = || platform_outbound::client_builder().connect_timeout(CONNECT_WITHIN);
        let client = LazyClient::new(builder);
        if !config.server_url.is_empty() {
            // Otherwise new assets would be held for reviews that cannot succeed.
            client.get().map_err(io::Error::other)?;
        }
        Ok(Self { config: Reloadable::new(config.clone()), client })
    }

    /// Applies a checked configuration.
    pub fn reload(&self, config: &Config) {
        self.config.set(config.clone());
    }

    /// Whether the configuration names a server.
    #[must_use]
    pub fn is_configured(&self) -> bool {
        !self.config.get().server_url.is_empty()
    }

    /// Whether new assets are kept from viewers until they have passed.
    #[must_use]
    pub fn holds_new_assets(&self) -> bool {
        self.config.get().new_assets == NewAssets::Hold
    }

    /// Whether a review is to start by itself for an asset that becomes ready.
    #[must_use]
    pub fn is_due(&self, asset: &Asset) -> bool {
        let is_held = asset.review.as_ref().is_some_and(|review| review.state == ReviewState::Held);
        self.is_configured() && (is_held || self.config.get().new_assets != NewAssets::Ignore)
    }

    /// The same as [`Self::is_configured`].
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`], with the key to set.
    pub fn require(&self) -> Result<(), Fault> {
        if self.is_configured() {
            return Ok(());
        }
        let message = "a review needs a classifier: set media.review.server_url and its rules";
        Err(Fault::new(FaultKind::NotInstalled, message))
    }

    /// Asks about one JPEG, up to three times, and applies the rules.
    ///
    /// # Errors
    /// [`FaultKind::Unreachable`] if the server is away or busy. [`FaultKind::NotInstalled`] if
    /// there is none, or it refuses, answers nonsense, or answers no label that a rule names.
    pub async fn classify(&self, jpeg: &[u8]) -> Result<Classification, Fault> {
        self.require()?;
        let config = self.config.get();
        let judged = self.ask(&config, jpeg).await.and_then(|body| interpret(&config, &body));

        snapshots_total(judged.as_ref().map_or("fault", |it| it.verdict.name())).increment(1);
        judged
    }

    pub(crate) fn concurrency(&self) -> usize {
        self.config.get().concurrency
    }

    async fn ask(&self, config: &Config, jpeg: &[u8]) -> Result<Vec<u8>, Fault> {
        let mut pauses = PAUSES.into_iter();
        loop {
            let Failure { fault, retry_after } = match self.ask_once(config, jpeg).await {
                Ok(body) => return Ok(body),
                Err(failure) => failure,
            };

            let pause = pauses.next().map(|usual| retry_after.unwrap_or(usual));
            match pause.filter(|pause| fault.kind.is_transient() && *pause <= PAUSE_MAX) {
                Some(pause) => tokio::time::sleep(pause).await,
                None => return Err(fault),
            }
        }
    }

    async fn ask_once(&self, config: &Config, jpeg: &[u8]) -> Result<Vec<u8>, Failure> {
        let client = self.client.get().map_err(unreachable)?;
        let response = Self::request(client, config, jpeg).send().await.map_err(unreachable)?;
        let status = response.status();
        let retry_after = retry_after(&response);
        let body = body(response).await?;

        if status.is_success() {
            return Ok(body);
        }
        Err(Failure { fault: refusal(config, status, &body), retry_after })
    }

    fn request(client: &Client, config: &Config, jpeg: &[u8]) -> RequestBuilder {
        let mut request = client.post(config.server_url.as_str());
        request = request.timeout(Duration::from_secs(config.timeout_s));
        request = request.header(ACCEPT, "application/json");
        if !config.server_key.is_empty() {
            request = request.bearer_auth(&config.server_key);
        }
        if !is_moderations(config.server_url.as_str()) {
            return request.header(CONTENT_TYPE, "image/jpeg").body(jpeg.to_vec());
        }

        let url = format!("data:image/jpeg;base64,{}", BASE64_STANDARD.encode(jpeg));
        let input = json!([{ "type": "image_url", "image_url": { "url": url } }]);
        let body = match config.server_model.as_str() {
            "" => json!({ "input": input }),
            model => json!({ "input": input, "model": model }),
        };
        request.header(CONTENT_TYPE, "application/json").body(body.to_string())
    }
}

impl fmt::Debug for Classifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Classifier").finish_non_exhaustive()
    }
}

impl From<Fault> for Failure {
    fn from(fault: Fault) -> Self {
        Self { fault, retry_after: None }
    }
}

fn is_moderations(url: &str) -> bool {
    Url::parse(url).is_ok_and(|url| url.path().trim_end_matches('/').ends_with("/moderations"))
}

async fn body(response: Response) -> Result<Vec<u8>, Fault> {
    let body = read_body(response, ANSWER_BYTES_MAX).await.map_err(unreachable)?;
    body.ok_or_else(|| fault(FaultKind::NotInstalled, "sends an answer of more than 2 MiB"))
}

pub(crate) fn interpret(config: &Config, body: &[u8]) -> Result<Classification, Fault> {
    let labels = read_answer(body).map_err(|error| fault(FaultKind::NotInstalled, error))?;
    judge(&config.rules, &labels).ok_or_else(|| {
        let names: Vec<_> = labels.iter().map(|ScoredLabel { label, .. }| label.as_str()).collect();
        let names = quoted(config, &names.join(", "));
        let what = format!("answers no label that media.review.rules names, but: {names}");
        fault(FaultKind::NotInstalled, what)
    })
}

pub(crate) fn refusal(config: &Config, status: StatusCode, body: &[u8]) -> Fault {
    if matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) {
        return fault(FaultKind::NotInstalled, "refuses media.review.server_key");
    }

    let is_busy = status.is_server_error()
        || matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT);
    let kind = if is_busy { FaultKind::Unreachable } else { FaultKind::NotInstalled };
    let text = quoted(config, &String::from_utf8_lossy(body));
    fault(kind, format_args!("answers {status}: {text}"))
}

/// The beginning of a server's text, which may repeat the key.
fn quoted(config: &Config, text: &str) -> String {
    let text = match config.server_key.as_str() {
        "" => text.to_owned(),
        key => text.replace(key, "…"),
    };
    text.replace(char::is_control, " ").chars().take(QUOTE_CHARS_MAX).collect()
}

/// Names the innermost cause, without the URL.
fn unreachable(error: reqwest::Error) -> Fault {
    if error.is_timeout() {
        return fault(FaultKind::Unreachable, "does not answer in time");
    }

    fault(FaultKind::Unreachable, format_args!("cannot be reached: {}", root_cause(error)))
}

fn fault(kind: FaultKind, what: impl fmt::Display) -> Fault {
    Fault::new(kind, format_args!("the classifier {what}"))
}

fn snapshots_total(result: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_review_snapshots_total", "result" => result)
}
