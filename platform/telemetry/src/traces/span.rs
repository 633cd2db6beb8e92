//! Spans, and their propagation: within a task, through queues, and by W3C Trace Context.

use std::{fmt::Display, sync::OnceLock};

use http::HeaderMap;
use opentelemetry::{
    Context, KeyValue, Value,
    propagation::TextMapPropagator as _,
    trace::{Span as _, SpanBuilder, SpanContext, SpanKind, Status, TraceContextExt as _},
};
use opentelemetry_http::{HeaderExtractor, HeaderInjector};
use opentelemetry_sdk::{propagation::TraceContextPropagator, trace::SdkTracer};
use reqwest::{RequestBuilder, Response};

pub(crate) static TRACER: OnceLock<SdkTracer> = OnceLock::new();

tokio::task_local! {
    static CURRENT: Parent;
}

/// Whether this process exports traces.
#[must_use]
pub fn is_enabled() -> bool {
    TRACER.get().is_some()
}

/// A timed operation, which ends when it is dropped. One that is not sampled ignores all calls.
#[derive(Debug, Default)]
#[must_use]
pub struct Span(Option<Box<opentelemetry_sdk::trace::Span>>);

impl Span {
    /// Starts a trace.
    pub fn root(name: &'static str) -> Self {
        Self::start(name, SpanKind::Internal, Context::new)
    }

    /// Starts a trace for an outgoing request.
    pub fn client(name: &'static str) -> Self {
        Self::start(name, SpanKind::Client, Context::new)
    }

    /// Continues the trace of an incoming request's `traceparent`, or starts one.
    pub fn server(name: &'static str, headers: &HeaderMap) -> Self {
        let caller = || TraceContextPropagator::new().extract(&HeaderExtractor(headers));
        Self::start(name, SpanKind::Server, caller)
    }

    /// Continues the current trace; records nothing outside of one.
    pub fn child(name: &'static str) -> Self {
        let Parent(Some(parent)) = Parent::current() else { return Self(None) };
        Self::start(name, SpanKind::Internal, || Context::new().with_remote_span_context(*parent))
    }

    fn start(name: &'static str, kind: SpanKind, parent: impl FnOnce() -> Context) -> Self {
        let Some(tracer) = TRACER.get() else { return Self(None) };
        let builder = SpanBuilder::from_name(name).with_kind(kind);
        let span = builder.start_with_context(tracer, &parent());
        Self(span.is_recording().then(|| Box::new(span)))
    }

    /// Replaces the name.
    pub fn rename(&mut self, name: impl Display) {
        if let Some(span) = &mut self.0 {
            span.update_name(name.to_string());
        }
    }

    /// Adds a text attribute. It leaves the node: never a secret, a URL or content.
    pub fn set(&mut self, key: &'static str, value: impl Display) {
        if let Some(span) = &mut self.0 {
            span.set_attribute(KeyValue::new(key, value.to_string()));
        }
    }

    /// Adds an integer attribute.
    pub fn set_number(&mut self, key: &'static str, value: impl TryInto<i64>) {
        if let (Some(span), Ok(value)) = (&mut self.0, value.try_into()) {
            span.set_attribute(KeyValue::new(key, Value::I64(value)));
        }
    }

    /// Marks the operation as failed. `kind` is a code; an error's message may quote input.
    pub fn fail(&mut self, kind: impl Display) {
        self.set("error.type", kind);
        if let Some(span) = &mut self.0 {
            span.set_status(Status::error(""));
        }
    }

    /// Sends a request that has this span as its `traceparent`, and records how it went.
    ///
    /// # Errors
    /// There was no response.
    pub async fn send(&mut self, request: RequestBuilder) -> reqwest::Result<Response> {
        let sent = request.headers(self.headers()).send().await;
        let response = sent.inspect_err(|_| self.fail("no_response"))?;

        let status = response.status();
        self.set_number("http.response.status_code", status.as_u16());
        if !status.is_success() {
            self.fail(status.as_u16());
        }
        Ok(response)
    }

    /// The headers that make this span the parent of a request.
    #[must_use]
    pub fn headers(&self) -> HeaderMap {
        let mut headers = HeaderMap::new();
        if let Some(span) = &self.0 {
            let context = Context::new().with_remote_span_context(span.span_context().clone());
            let mut injector = HeaderInjector(&mut headers);
            TraceContextPropagator::new().inject_context(&context, &mut injector);
        }
        headers
    }

    /// This span as the parent of others.
    #[must_use]
    pub fn as_parent(&self) -> Parent {
        Parent(self.0.as_ref().map(|span| Box::new(span.span_context().clone())))
    }

    /// Whether it is recorded.
    #[must_use]
    pub const fn is_sampled(&self) -> bool {
        self.0.is_some()
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        if self.is_sampled() {
            metrics::counter!("stoa_trace_spans_total").increment(1);
        }
    }
}

/// A reference to a span, for other tasks. It does not keep the span open.
#[derive(Clone, Debug, Default)]
pub struct Parent(Option<Box<SpanContext>>);

impl Parent {
    /// The parent in whose scope the caller runs.
    #[must_use]
    pub fn current() -> Self {
        if is_enabled() { CURRENT.try_with(Self::clone).unwrap_or_default() } else { Self(None) }
    }

    /// Whether its children are recorded.
    #[must_use]
    pub const fn is_sampled(&self) -> bool {
        self.0.is_some()
    }

    /// Makes it the current one for a future, but not for tasks that the future spawns.
    pub fn scope<F: Future>(self, future: F) -> impl Future<Output = F::Output> {
        CURRENT.scope(self, future)
    }

    /// Makes it the current one for a call.
    pub fn sync_scope<T>(self, call: impl FnOnce() -> T) -> T {
        CURRENT.sync_scope(self, call)
    }
}
