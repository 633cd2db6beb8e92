//! Callbacks to callers' URLs, and the job that delivers them.

use std::time::Duration;

use axum::http::{
    Method, StatusCode,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use cluster_log::{
    Update,
    jobs::{Attempt, AttemptEnd, Worker},
};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use media_library::api::{Error, Scope, id};
use media_model::task::{CallbackFormat, TaskCallback};
use platform_runtime::conditions::{Condition, MINUTE};
use platform_telemetry::traces::Span;
use proto::error::NodeError;
use serde_json::{Value, json};
use state_library::{
    tasks as rows,
    tasks::{CallbackDelivery, QueuedCallback, TaskCommand, TaskEvent},
};

use crate::{
    rules::outbox::Outbox,
    service::{CallbackEvent, Tasks},
    store::{self, CallbackRequest},
};

/// How long a callback is tried.
const TRY_FOR: Duration = Duration::from_hours(24);
/// How long a receiver may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
const URL_BYTES_MAX: usize = 2_048;

const FAILING: Condition = Condition::new(
    "taskCallbackFailing",
    "Mend the receiver. Its callbacks are dropped when they get too old.",
    "/docs/library/tasks.html#if-it-does-not-work",
)
.after(MINUTE);

/// What an attempt came to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Delivered,
    /// It is tried again.
    Failed,
    /// It was refused for good, is too old, or found the queue full.
    Dropped,
}

impl Outcome {
    fn counter(self) -> metrics::Counter {
        let outcome = match self {
            Self::Delivered => "delivered",
            Self::Failed => "failed",
            Self::Dropped => "dropped",
        };
        metrics::counter!("stoa_media_callbacks_total", "outcome" => outcome)
    }

    fn of(status: StatusCode) -> Self {
        let is_busy = matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT);
        match status {
            _ if status.is_success() => Self::Delivered,
            _ if status.is_server_error() || is_busy => Self::Failed,
            _ => Self::Dropped,
        }
    }
}

impl Tasks {
    /// Checks a callback before it is accepted.
    ///
    /// # Errors
    /// Its URL must not be asked, or it has a key that its format does not use.
    pub async fn check_callback(&self, callback: &TaskCallback) -> Result<(), Error> {
        if callback.url.len() > URL_BYTES_MAX {
            return Err(Error::NameTooLong { what: "callback.url", limit: URL_BYTES_MAX });
        }
        if callback.key.is_some() && callback.format == CallbackFormat::Webhook {
            return Err(Error::field(
                "callback.key",
                "only the format mps has one; the API key signs webhooks",
            ));
        }
        self.check_url("callback.url", &callback.url).await
    }

    /// Delivers an event to a caller's URL: durably, at least once, in order for `subject`.
    ///
    /// # Errors
    /// Too many callbacks of the key are undelivered, or the log refuses it.
    pub async fn call_back(
        &self,
        scope: &Scope,
        callback: &TaskCallback,
        subject: &str,
        event: CallbackEvent,
    ) -> Result<(), NodeError> {
        let row = self.new_callback((id::random("EV"), subject), scope, callback, &event)?;
        let queued = self.submit(&TaskCommand::CallBack(Box::new(row))).await;
        queued.map(drop).inspect_err(|_| Outcome::Dropped.counter().increment(1))
    }
}

pub(crate) struct CallbackSender(Tasks);

impl Worker for CallbackSender {
    type Kind = CallbackDelivery;

    async fn run(&self, attempt: Attempt<CallbackDelivery>) -> AttemptEnd<CallbackDelivery> {
        match attempt.cancel.run_until_cancelled(self.deliver_all()).await {
            Some(Err(error)) => AttemptEnd::Retry(error.message),
            Some(Ok(())) | None => AttemptEnd::Release,
        }
    }
}

impl CallbackSender {
    pub(crate) fn new(tasks: Tasks) -> Self {
        for outcome in [Outcome::Delivered, Outcome::Failed, Outcome::Dropped] {
            outcome.counter().increment(0);
        }
        Self(tasks)
    }

    /// Ends only if it has missed events; the next attempt of the job rereads the queue.
    async fn deliver_all(&self) -> Result<(), NodeError> {
        let log = &self.0.context.log;
        let (mut changes, mut outbox) = (log.subscribe::<rows::Tasks>(), Outbox::default());
        log.read(rows::queued_callbacks).await?.into_iter().for_each(|it| outbox.add(it));
        let mut attempts = FuturesUnordered::new();
        loop {
            while let Some(callback) = outbox.next(log.log_time()) {
                attempts.push(self.deliver(callback));
            }
            let pause = outbox.due_at().map(|at| at.since(log.log_time()));
            tokio::select! {
                update = changes.next() => {
                    let Update::Events { events, .. } = update else { return Ok(()) };
                    events.into_iter().for_each(|event| on_event(event, &mut outbox));
                }
                Some((callback, has_ended)) = attempts.next() => {
                    outbox.on_attempt(&callback, has_ended, log.log_time());
                }
                () = tokio::time::sleep(pause.unwrap_or_default()), if pause.is_some() => {}
            }
        }
    }

    /// Makes one attempt, and returns whether the callback has left the queue.
    async fn deliver(&self, callback: QueuedCallback) -> (QueuedCallback, bool) {
        let (mut outcome, cause) =
            self.send(&callback).await.unwrap_or_else(|error| (Outcome::Failed, error.message));
        if outcome == Outcome::Failed
            && callback.created_at + TRY_FOR <= self.0.context.log.log_time()
        {
            outcome = Outcome::Dropped;
        }
        outcome.counter().increment(1);
        let QueuedCallback { id, subject, .. } = &callback;
        if outcome == Outcome::Delivered {
            FAILING.clear("");
        } else {
            FAILING.occurred("", format_args!("Callbacks of tasks keep failing: {cause}"));
        }
        match outcome {
            Outcome::Delivered => {}
            Outcome::Failed => tracing::debug!(id, subject, cause, "a callback attempt failed"),
            Outcome::Dropped => tracing::warn!(id, subject, cause, "a callback is dropped"),
        }
        let ended = TaskCommand::CallbackEnded { id: id.clone() };
        let has_ended = outcome != Outcome::Failed && self.0.submit(&ended).await.is_ok();
        (callback, has_ended)
    }

    /// Returns the outcome with its cause.
    async fn send(&self, queued: &QueuedCallback) -> Result<(Outcome, String), NodeError> {
        let (context, id) = (&self.0.context, queued.id.clone());
        let Some(document) = context.log.read(move |view| rows::callback(view, &id)).await? else {
            return Ok((Outcome::Dropped, "it has left the queue".into()));
        };
        let CallbackRequest { callback, event } =
            store::open(&document, &context.access.get().secrets)?;
        let Some((body, media_type)) = self.body(queued, &callback, store::parse(&event)?) else {
            return Ok((Outcome::Delivered, String::new()));
        };
        let mut request = match self.0.parts.sources.request(Method::POST, &callback.url) {
            Ok(request) => request.timeout(ANSWER_WITHIN).header(CONTENT_TYPE, media_type),
            Err(fault) => return Ok((Outcome::Dropped, fault.message)),
        };
        let body = body.to_string();
        if callback.format == CallbackFormat::Webhook {
            let key = Some(queued.key.as_str()).filter(|key| !key.is_empty());
            match platform_outbound::sign(&context.keys, key, body.as_bytes(), context.log.now()) {
                Ok(token) => request = request.header(AUTHORIZATION, token),
                Err(error) => return Ok((Outcome::Failed, error.to_string())),
            }
        }
        Ok(match Span::client("task-callback").send(request.body(body)).await {
            Ok(answer) => (Outcome::of(answer.status()), answer.status().to_string()),
            Err(error) => (Outcome::Failed, platform_outbound::root_cause(error)),
        })
    }

    /// The body with its media type; `None`: there is nothing to send.
    fn body(
        &self,
        queued: &QueuedCallback,
        callback: &TaskCallback,
        event: CallbackEvent,
    ) -> Option<(Value, &'static str)> {
        if callback.format == CallbackFormat::Mps {
            let writer = self.0.mps_writer.lock().clone()?;
            return Some((writer(&event, callback.key.as_deref())?, "application/json"));
        }
        let (CallbackEvent { name, field, body }, at) = (event, queued.created_at.as_secs());
        let body =
            json!({ "event": name, "id": queued.id, "createdAt": at.to_string(), field: body });
        Some((body, "application/webhook+json"))
    }
}

fn on_event(event: TaskEvent, outbox: &mut Outbox) {
    match event {
        TaskEvent::Callback(callback) => outbox.add(callback),
        TaskEvent::CallbackDropped => Outcome::Dropped.counter().increment(1),
        TaskEvent::Task(_) => {}
    }
}
