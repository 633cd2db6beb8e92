//! HTTP for all providers: no redirects, bounded answers, and the guard for clients' addresses.

mod first;
mod guard;

use std::{
    error::Error,
    iter,
    sync::OnceLock,
    time::{Duration, UNIX_EPOCH},
};

use platform_outbound::{GuardedClient, PrivateAddress, Reach};
use proto::time::LogTime;
use reqwest::{
    Certificate, Method,
    header::{HeaderMap, HeaderName, HeaderValue, RETRY_AFTER},
};
use url::Url;

use self::first::FirstRequests;
pub(crate) use self::guard::check_url;
use crate::providers::{
    ConfigError, Outcome, Report,
    config::{self, invalid},
};

/// Longest time one request may take, with its answer.
const REQUEST_MAX: Duration = Duration::from_secs(10);
/// Longest time a connection may take to come up.
const CONNECT_MAX: Duration = Duration::from_secs(5);
/// Most bytes of an answer that are read.
const ANSWER_BYTES_MAX: usize = 4_096;
/// The same for the operator's webhook, which may list a whole batch.
const WEBHOOK_ANSWER_BYTES_MAX: usize = 16_384;
/// Most idle HTTP/1.1 connections to one host.
const IDLE_CONNECTIONS_MAX: usize = 16;
/// How long a connection to a push service is kept, which spares a notification the handshakes.
const IDLE_MAX: Duration = Duration::from_secs(90);
/// Longest `Retry-After` that is obeyed.
const RETRY_AFTER_MAX: Duration = Duration::from_hours(24);
/// How long an HTTP/2 connection may be silent before it is pinged.
const PING_AFTER: Duration = Duration::from_mins(1);

/// Certificate authorities beside the system's.
#[derive(Clone, Default)]
pub(crate) struct Roots(Vec<Certificate>);

/// Whom a client talks to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Peer {
    /// Hosts that clients name, at public addresses only.
    Public,
    /// Configured hosts, or any if private networks are allowed.
    Trusted,
    /// APNs: one long HTTP/2 connection.
    Apns,
    /// The operator's webhook.
    Webhook,
}

/// A `POST`.
pub(crate) struct Request {
    pub(crate) url: Url,
    pub(crate) headers: Vec<(&'static str, String)>,
    pub(crate) body: Vec<u8>,
}

/// A response, with as much of its body as is read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) retry_after: Option<Duration>,
    pub(crate) body: Vec<u8>,
}

/// Why there is no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Failure {
    #[error("the address {0}")]
    Guarded(&'static str),
    #[error("the request is invalid")]
    Invalid,
    #[error("no answer in time")]
    TimedOut,
    #[error("the service's certificate is not trusted")]
    Untrusted,
    #[error("no connection")]
    Unreachable,
    #[error("the connection broke")]
    Broken,
}

/// What an answer asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict<Remedy> {
    Done(Outcome),
    /// Once more, after a change. If that was tried already, the outcome holds.
    Retry(Remedy, Outcome),
}

/// A pool of connections, made at the first request: that reads the system's certificates.
pub(crate) struct Client {
    peer: Peer,
    roots: Roots,
    pool: OnceLock<Option<GuardedClient>>,
    first: FirstRequests,
}

impl Roots {
    pub(crate) fn read(path: &str) -> Result<Self, ConfigError> {
        if path.is_empty() {
            return Ok(Self::default());
        }
        let all = Certificate::from_pem_bundle(config::read("ca_file", path)?.as_bytes()).ok();
        let all = all.filter(|all| !all.is_empty());
        all.map(Self).ok_or_else(|| invalid("ca_file", "holds no certificate in PEM"))
    }
}

impl Client {
    pub(crate) fn new(peer: Peer, roots: &Roots) -> Self {
        Self { peer, roots: roots.clone(), pool: OnceLock::new(), first: FirstRequests::default() }
    }

    pub(crate) async fn post(&self, request: Request, now: LogTime) -> Result<Answer, Failure> {
        if self.peer == Peer::Public {
            check_url(&request.url, false).map_err(Failure::Guarded)?;
        }
        let pool = self.pool.get_or_init(|| self.build()).as_ref().ok_or(Failure::Untrusted)?;
        let headers = header_map(request.headers).ok_or(Failure::Invalid)?;
        let _first = self.first.turn(request.url.host_str().unwrap_or_default(), now).await;
        let post = pool.request(Method::POST, request.url);
        let post = post.map_err(|PrivateAddress| Failure::Guarded(guard::PRIVATE))?;
        let sent = post.headers(headers).body(request.body).send().await;
        let response = sent.map_err(|error| Failure::of(&error))?;
        let retry_after = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        Ok(Answer {
            status: response.status().as_u16(),
            retry_after: retry_after.and_then(|value| parse_retry_after(value, now)),
            body: self.read(response).await,
        })
    }

    /// The status stands if the body is endless or breaks off: the service has decided.
    async fn read(&self, mut response: reqwest::Response) -> Vec<u8> {
        let is_webhook = self.peer == Peer::Webhook;
        let bytes_max = if is_webhook { WEBHOOK_ANSWER_BYTES_MAX } else { ANSWER_BYTES_MAX };
        let mut body = Vec::new();
        while body.len() < bytes_max
            && let Ok(Some(chunk)) = response.chunk().await
        {
            body.extend(chunk.iter().take(bytes_max - body.len()));
        }
        body
    }

    fn build(&self) -> Option<GuardedClient> {
        let builder = platform_outbound::client_builder()
            .timeout(REQUEST_MAX)
            .connect_timeout(CONNECT_MAX)
            .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
            .http2_keep_alive_interval(PING_AFTER)
            .tls_certs_merge(self.roots.0.clone());
        let builder = match self.peer {
            Peer::Apns => builder
                .http2_prior_knowledge()
                .http2_keep_alive_while_idle(true)
                .pool_idle_timeout(None),
            Peer::Public | Peer::Trusted => builder.pool_idle_timeout(IDLE_MAX),
            Peer::Webhook => builder,
        };

        let reach = if self.peer == Peer::Public { Reach::Public } else { Reach::AnyWithProxies };
        let client = GuardedClient::new(builder, reach, 0);
        // Finding: pushFailing.
        client.inspect_err(|error| tracing::error!(%error, "no HTTP client for push")).ok()
    }
}

impl Answer {
    pub(crate) fn report(&self, outcome: Outcome, reason: &str) -> Report {
        let is_redirect = (300..400).contains(&self.status);
        let reason = if is_redirect { "redirects are not followed" } else { reason };
        Report::new(outcome, Some(self.status), reason)
    }

    pub(crate) const fn later(&self) -> Outcome {
        Outcome::Later { after: self.retry_after }
    }
}

impl Failure {
    /// Keeps nothing of the error's text, which names the URL.
    fn of(error: &reqwest::Error) -> Self {
        let causes = || iter::successors(error.source(), |cause| (*cause).source());
        if PrivateAddress::has_caused(error) {
            Self::Guarded(guard::PRIVATE)
        } else if error.is_builder() {
            Self::Invalid
        } else if error.is_timeout() {
            Self::TimedOut
        } else if !error.is_connect() {
            Self::Broken
        } else if causes().any(|cause| cause.to_string().contains("peer certificate")) {
            Self::Untrusted
        } else {
            Self::Unreachable
        }
    }
}

impl From<Failure> for Report {
    fn from(failure: Failure) -> Self {
        let is_final = matches!(failure, Failure::Guarded(_) | Failure::Invalid);
        let outcome = if is_final { Outcome::Rejected } else { Outcome::LATER };
        Self::new(outcome, None, &failure.to_string())
    }
}

/// `base` with more path segments.
pub(crate) fn extend(base: &Url, segments: &[&str]) -> Url {
    let mut url = base.clone();
    if let Ok(mut path) = url.path_segments_mut() {
        path.pop_if_empty().extend(segments);
    }
    url
}

/// Seconds or a date (RFC 9110, 10.2.3).
pub(crate) fn parse_retry_after(value: &str, now: LogTime) -> Option<Duration> {
    let until_date = || {
        let date = httpdate::parse_http_date(value).ok()?.duration_since(UNIX_EPOCH).ok()?;
        Some(date.saturating_sub(Duration::from_millis(now.0)))
    };
    let wait = value.trim().parse().map(Duration::from_secs).ok().or_else(until_date)?;
    Some(wait.clamp(Duration::from_secs(1), RETRY_AFTER_MAX))
}

fn header_map(headers: Vec<(&'static str, String)>) -> Option<HeaderMap> {
    let header = |(name, value): (&'static str, String)| {
        Some((HeaderName::from_static(name), HeaderValue::try_from(value).ok()?))
    };
    headers.into_iter().map(header).collect()
}
