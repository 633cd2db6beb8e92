//! Signed requests to a back end, and the record of the latest ones.

use std::{collections::VecDeque, sync::OnceLock, time::Duration};

use cluster_log::LogClient;
use im_core::wire::pb;
use parking_lot::Mutex;
use platform_auth::{Keys, Reloadable};
use platform_telemetry::traces::Span;
use reqwest::{
    Response,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use serde_json::{Map, Value, json};
use state_chat::callbacks::application_of;
use tokio::time::Instant;
use url::Url;

/// How many calls that succeeded are remembered, and how many that failed.
pub(crate) const CALLS_MAX: usize = 50;
/// The largest answer that is read.
const ANSWER_BYTES_MAX: usize = 256 << 10;

/// Why a call failed, for operators. It holds no URL.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Failure(pub(crate) String);

impl Failure {
    pub(crate) fn timeout(after: Duration) -> Self {
        Self(format!("no complete answer within {} ms", after.as_millis()))
    }

    pub(crate) fn status(response: &Response) -> Self {
        Self(format!("the answer has the status {}", response.status()))
    }
}

impl From<reqwest::Error> for Failure {
    fn from(error: reqwest::Error) -> Self {
        let what = if error.is_connect() { "no connection" } else { "the request failed" };
        Self(format!("{what}: {}", platform_outbound::root_cause(error)))
    }
}

/// The body of a request.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) id: String,
    pub(crate) event: String,
    pub(crate) fields: Map<String, Value>,
}

/// A call under way.
pub(crate) struct Call {
    record: pb::CallbackCall,
    began: Instant,
}

impl Call {
    pub(crate) fn begin(address: &str, request: &Request) -> Self {
        let events = request.fields.get("events").and_then(Value::as_array).map_or(0, Vec::len);
        let record = pb::CallbackCall {
            name: address.to_owned(),
            event: request.event.clone(),
            count: u32::try_from(events).unwrap_or(u32::MAX),
            ..pb::CallbackCall::default()
        };
        Self { record, began: Instant::now() }
    }
}

/// This node's HTTP client for callbacks.
pub(crate) struct Client {
    pub(crate) log: LogClient,
    /// The key that signs; empty for the first.
    pub(crate) api_key: Reloadable<String>,
    keys: Keys,
    /// Made for the first request: it loads the system's certificates.
    http: OnceLock<Result<reqwest::Client, Failure>>,
    succeeded: Mutex<VecDeque<pb::CallbackCall>>,
    failed: Mutex<VecDeque<pb::CallbackCall>>,
}

impl Client {
    pub(crate) fn new(log: LogClient, keys: Keys) -> Self {
        let (api_key, http) = (Reloadable::default(), OnceLock::new());
        Self { log, api_key, keys, http, succeeded: Mutex::default(), failed: Mutex::default() }
    }

    /// The HTTP client.
    pub(crate) fn http(&self) -> Result<&reqwest::Client, Failure> {
        let build = || Ok(platform_outbound::client_builder().build()?);
        self.http.get_or_init(build).as_ref().map_err(Clone::clone)
    }

    /// Sends a request, with `id`, `event` and `createdAt` as webhooks have them. The caller limits
    /// the time.
    pub(crate) async fn post(
        &self,
        name: &str,
        url: &Url,
        request: Request,
        span: &mut Span,
    ) -> Result<Response, Failure> {
        let (Request { id, event, mut fields }, now) = (request, self.log.now());
        let head = [("id", id), ("event", event), ("createdAt", now.as_secs().to_string())];
        fields.extend(head.map(|(name, text)| (name.to_owned(), json!(text))));
        let body = Value::Object(fields).to_string();
        let api_key = match application_of(name) {
            Some(own) => self
                .keys
                .first_of(own)
                .ok_or_else(|| Failure(format!("the application {own} has no API key")))?,
            None => String::clone(&self.api_key.get()),
        };
        let api_key = Some(api_key.as_str()).filter(|key| !key.is_empty());
        let token = platform_outbound::sign(&self.keys, api_key, body.as_bytes(), now)
            .map_err(|error| Failure(format!("callbacks.api_key cannot sign: {error}")))?;
        let request = || {
            let request = self.http()?.post(url.clone()).body(body.clone());
            Ok::<_, Failure>(request.header(CONTENT_TYPE, "application/webhook+json"))
        };

        let mut response = span.send(request()?.header(AUTHORIZATION, token)).await?;
        if !response.status().is_success() {
            for token in
                platform_outbound::sign_otherwise(&self.keys, api_key, body.as_bytes(), now)
            {
                response = span.send(request()?.header(AUTHORIZATION, token)).await?;
                if response.status().is_success() {
                    break;
                }
            }
        }
        Ok(response)
    }

    /// Remembers a call that was answered.
    pub(crate) fn succeeded(&self, call: Call, outcome: &str, cause: &str) -> pb::CallbackCall {
        self.remember(&self.succeeded, call, outcome, cause)
    }

    /// Remembers a call that failed.
    pub(crate) fn failed(&self, call: Call, failure: &Failure) -> pb::CallbackCall {
        tracing::debug!(address = call.record.name, %failure, "a callback failed");
        self.remember(&self.failed, call, "failed", &failure.0)
    }

    /// The latest calls.
    pub(crate) fn calls(&self) -> Vec<pb::CallbackCall> {
        let all = |calls: &Mutex<VecDeque<_>>| calls.lock().clone();
        [&self.succeeded, &self.failed].into_iter().flat_map(all).collect()
    }

    fn remember(
        &self,
        calls: &Mutex<VecDeque<pb::CallbackCall>>,
        call: Call,
        outcome: &str,
        cause: &str,
    ) -> pb::CallbackCall {
        let record = pb::CallbackCall {
            at: self.log.now().0,
            node: self.log.node().0.into(),
            duration_ms: u32::try_from(call.began.elapsed().as_millis()).unwrap_or(u32::MAX),
            outcome: outcome.to_owned(),
            cause: cause.to_owned(),
            ..call.record
        };
        let mut calls = calls.lock();
        calls.truncate(CALLS_MAX - 1);
        calls.push_front(record.clone());
        record
    }
}

/// The body of an answer.
pub(crate) async fn read_body(response: Response) -> Result<Vec<u8>, Failure> {
    let body = platform_outbound::read_body(response, ANSWER_BYTES_MAX).await?;
    body.ok_or_else(|| Failure(format!("the answer is larger than {ANSWER_BYTES_MAX} bytes")))
}

/// An id for a request that is sent once.
pub(crate) fn fresh_id() -> String {
    let mut bytes = [0; 16];
    // Without randomness ids repeat, which harms no decision.
    let _ = aws_lc_rs::rand::fill(&mut bytes);
    format!("CB_{:032x}", u128::from_be_bytes(bytes))
}

/// The fields of a JSON object, without those that are null.
pub(crate) fn fields_of(object: Value) -> Map<String, Value> {
    let Value::Object(mut fields) = object else { return Map::new() };
    fields.retain(|_, value| !value.is_null());
    fields
}
