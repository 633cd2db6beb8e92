//! One address of before-callbacks on this node: its calls, its breaker and its counts.

use std::time::Duration;

use im_core::wire::pb;
use parking_lot::Mutex;
use platform_runtime::conditions::Condition;
use platform_telemetry::traces::Span;
use proto::error::{ErrorCode, NodeError, Retry};
use reqwest::StatusCode;
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};

use super::{
    answer::{Ambiguity, Answer, Changes},
    breaker::{Breaker, OPEN_FOR},
};
use crate::callbacks::{
    client::{Call, Client, Failure, Request, read_body},
    config::{BeforeAddress, OnFailure},
};

/// Most requests under way. Others wait, within their timeout.
const CONNECTIONS_MAX: usize = 256;
/// Most requests that are under way or wait. Others are treated as `on_failure` says.
const PENDING_MAX: usize = 16_384;
/// When a client may try again after a failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);

const FAILING: Condition = Condition::new(
    "beforeCallbackFailing",
    "Fix the back end. Until then its requests are refused, unless on_failure is open.",
    "/docs/chat/callbacks.html#if-it-does-not-work",
);

/// What became of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Allowed,
    Rewritten,
    Refused,
    Failed,
    /// The breaker is open.
    Skipped,
    /// Too many wait.
    Overloaded,
}

impl Outcome {
    pub(super) const ALL: [Self; 6] = [
        Self::Allowed,
        Self::Rewritten,
        Self::Refused,
        Self::Failed,
        Self::Skipped,
        Self::Overloaded,
    ];

    const fn name(self) -> &'static str {
        match self {
            Self::Allowed => "allowed",
            Self::Rewritten => "rewritten",
            Self::Refused => "refused",
            Self::Failed => "failed",
            Self::Skipped => "skipped",
            Self::Overloaded => "overloaded",
        }
    }

    pub(super) fn counter(self) -> metrics::Counter {
        metrics::counter!("stoa_callbacks_before_total", "outcome" => self.name())
    }
}

pub(super) struct Address {
    pub(super) config: BeforeAddress,
    connections: Semaphore,
    pending: Semaphore,
    breaker: Mutex<Breaker>,
    /// Only its counts are kept up.
    counts: Mutex<pb::CallbackBefore>,
}

impl Address {
    pub(super) fn new(config: BeforeAddress) -> Self {
        Self {
            config,
            connections: Semaphore::new(CONNECTIONS_MAX),
            pending: Semaphore::new(PENDING_MAX),
            breaker: Mutex::new(Breaker::CLOSED),
            counts: Mutex::default(),
        }
    }

    /// Asks, and follows the answer or the failure policy. `parse` reads the answer's body. `apply`
    /// takes the changes of one that allows, and says whether there were any.
    pub(super) async fn review(
        &self,
        client: &Client,
        request: Request,
        parse: impl FnOnce(&[u8]) -> Result<Answer, Failure>,
        apply: impl FnOnce(Changes) -> Result<bool, Failure>,
    ) -> Result<(), NodeError> {
        let Ok(_pending) = self.pending.try_acquire() else {
            return self.unreviewed(Outcome::Overloaded, RETRY_AFTER);
        };
        let admission = self.breaker.lock().admit(Instant::now());
        if let Err(until_trial) = admission {
            return self.unreviewed(Outcome::Skipped, until_trial);
        }
        let call = Call::begin(&self.config.name, &request);
        let decision = self.ask(client, request, parse).await.and_then(|answer| match answer {
            Answer::Refuse(refusal) => Ok((Outcome::Refused, Some(refusal))),
            Answer::Allow(changes) => match apply(*changes)? {
                true => Ok((Outcome::Rewritten, None)),
                false => Ok((Outcome::Allowed, None)),
            },
        });
        match decision {
            Ok((outcome, refusal)) => {
                client.succeeded(
                    call,
                    outcome.name(),
                    refusal.as_ref().map_or("", |why| &why.message),
                );
                self.on_answer(outcome);
                refusal.map_or(Ok(()), Err)
            }
            Err(failure) => {
                client.failed(call, &failure);
                self.on_failure(&failure)
            }
        }
    }

    /// Sends a request past the breaker, and leaves breaker and counts as they are.
    pub(super) async fn test(&self, client: &Client, request: Request) -> pb::CallbackCall {
        let call = Call::begin(&self.config.name, &request);
        match self.ask(client, request, Answer::parse).await {
            Ok(Answer::Allow(_)) => client.succeeded(call, Outcome::Allowed.name(), ""),
            Ok(Answer::Refuse(why)) => {
                client.succeeded(call, Outcome::Refused.name(), &why.message)
            }
            Err(failure) => client.failed(call, &failure),
        }
    }

    pub(super) fn status(&self, node: u32) -> pb::CallbackBefore {
        let BeforeAddress { name, url, kinds, timeout, on_failure } = &self.config;
        let breaker = *self.breaker.lock();
        pb::CallbackBefore {
            name: name.clone(),
            node,
            origin: url.origin().ascii_serialization(),
            kinds: kinds.iter().map(|kind| kind.name().to_owned()).collect(),
            timeout_ms: u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX),
            on_failure: on_failure.name().to_owned(),
            breaker: breaker.name(Instant::now()).to_owned(),
            ..self.counts.lock().clone()
        }
    }

    async fn ask(
        &self,
        client: &Client,
        request: Request,
        parse: impl FnOnce(&[u8]) -> Result<Answer, Failure>,
    ) -> Result<Answer, Failure> {
        let exchange = async {
            // The semaphore is never closed.
            let _connection = self.connections.acquire().await;
            let response = client
                .post(&self.config.name, &self.config.url, request, &mut Span::default())
                .await?;
            let status = response.status();
            let body = read_body(response).await;
            if !status.is_success() {
                // The status decides if the body is too large or breaks off.
                return Answer::of_error_status(status, &body.unwrap_or_default());
            }
            self.resolve_ambiguity(status, parse(&body?)?)
        };
        let within = self.config.timeout;
        timeout(within, exchange).await.map_err(|_| Failure::timeout(within))?
    }

    /// An address that fails closed takes only a clear approval. At one that fails open, a failure
    /// would let the request pass too, and without the answer's changes.
    fn resolve_ambiguity(&self, status: StatusCode, answer: Answer) -> Result<Answer, Failure> {
        let (Answer::Allow(changes), OnFailure::Closed) = (&answer, self.config.on_failure) else {
            return Ok(answer);
        };
        let why = match &changes.ambiguity {
            Some(Ambiguity::Refusal(refusal)) => return Ok(Answer::Refuse(refusal.clone())),
            Some(Ambiguity::Failure(why)) => *why,
            _ if status == StatusCode::ACCEPTED => "the status 202 leaves it undecided",
            Some(Ambiguity::Empty) if status != StatusCode::NO_CONTENT => {
                "it has no body, and its status is not 204"
            }
            Some(Ambiguity::Empty) | None => return Ok(answer),
        };
        Err(Failure(format!("the answer is ambiguous: {why}")))
    }

    fn on_answer(&self, outcome: Outcome) {
        self.count(outcome);
        if self.breaker.lock().succeed() {
            FAILING.clear(&self.config.name);
            tracing::info!(address = self.config.name, "a before-callback answers again");
        }
    }

    fn on_failure(&self, failure: &Failure) -> Result<(), NodeError> {
        let opened = self.breaker.lock().fail(Instant::now());
        if opened {
            let (address, on_failure) = (&self.config.name, self.config.on_failure.name());
            // Finding: beforeCallbackFailing.
            tracing::warn!(address, on_failure, %failure, "a before-callback keeps failing; breaker open");
            let refuses_all = self.config.on_failure == OnFailure::Closed;
            let failing = if refuses_all { FAILING.critical() } else { FAILING };
            failing.occurred(
                address,
                format_args!("The before-callback {address} keeps failing: {failure}"),
            );
        }
        self.unreviewed(Outcome::Failed, if opened { OPEN_FOR } else { RETRY_AFTER })
    }

    fn unreviewed(&self, outcome: Outcome, retry_after: Duration) -> Result<(), NodeError> {
        self.count(outcome);
        match self.config.on_failure {
            OnFailure::Open => Ok(()),
            OnFailure::Closed => Err(NodeError {
                retry: Retry::After(retry_after),
                ..ErrorCode::CallbackUnavailable.into()
            }),
        }
    }

    fn count(&self, outcome: Outcome) {
        outcome.counter().increment(1);
        let counts = &mut *self.counts.lock();
        *match outcome {
            Outcome::Allowed => &mut counts.allowed,
            Outcome::Rewritten => &mut counts.rewritten,
            Outcome::Refused => &mut counts.refused,
            Outcome::Failed => &mut counts.failed,
            Outcome::Skipped | Outcome::Overloaded => &mut counts.skipped,
        } += 1;
    }
}
