//! The export pipeline: sampler, bounded queue, and OTLP over HTTP from a thread of the SDK.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use http::{Request, Response};
use opentelemetry::{KeyValue, trace::TracerProvider as _};
use opentelemetry_http::{HttpClient, HttpError};
use opentelemetry_otlp::{ExporterBuildError, WithHttpConfig as _};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{
        BatchConfigBuilder, BatchSpanProcessor, Sampler, SdkTracerProvider, SpanData, SpanExporter,
    },
};
use parking_lot::Mutex;
use platform_runtime::conditions::{Condition, MINUTE};
use reqwest::Url;
use tokio::runtime::Handle;

use crate::traces::{
    config::{Config, ConfigError},
    span::TRACER,
};

/// Spans that wait for the collector. Further ones are dropped, and missing from
/// `stoa_trace_spans_exported_total`.
const QUEUE_MAX: usize = 2_048;
/// Longest time one request to the collector may take.
const REQUEST_MAX: Duration = Duration::from_secs(10);
/// Longest time the last spans may delay the end of the process.
const FLUSH_MAX: Duration = Duration::from_secs(2);

const EXPORT_FAILING: Condition = Condition::new(
    "tracesFailing",
    "Check that otlp.endpoint accepts OTLP over HTTP.",
    "/docs/operating/monitoring.html#send-traces-to-opentelemetry",
)
.after(MINUTE);

/// Why traces could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The configuration is wrong.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The HTTP client could not be made.
    #[error("the HTTP client for otlp.endpoint could not be created")]
    Client(#[from] reqwest::Error),
    /// The SDK refuses its settings.
    #[error("an OTEL_EXPORTER_OTLP_* variable is not supported")]
    Environment(#[from] ExporterBuildError),
}

/// The exporter of this process. Dropping it sends the last spans, which blocks the thread for at
/// most two seconds and needs the runtime's workers.
#[derive(Debug)]
pub struct Exporter(SdkTracerProvider);

impl Exporter {
    /// Turns traces on, if there is an endpoint. To be called once, within a runtime.
    ///
    /// # Errors
    /// [`StartError`]. An unreachable collector is not one.
    pub fn start(config: &Config, version: &str, node: u16) -> Result<Option<Self>, StartError> {
        let Some(url) = config.url() else { return Ok(None) };
        let client = platform_outbound::client_builder().timeout(REQUEST_MAX);
        let cause = LatestCause::default();
        let collector = Collector {
            url,
            client: client.build()?,
            runtime: Handle::current(),
            cause: Arc::clone(&cause),
        };
        let otlp = opentelemetry_otlp::SpanExporter::builder().with_http();
        let otlp = otlp.with_http_client(collector).build()?;
        let batches =
            BatchSpanProcessor::builder(Monitored { otlp, is_failing: false.into(), cause })
                .with_batch_config(
                    BatchConfigBuilder::default().with_max_queue_size(QUEUE_MAX).build(),
                );
        let resource = Resource::builder()
            .with_service_name(config.service_name.clone())
            .with_attribute(KeyValue::new("service.version", version.to_owned()))
            .with_attribute(KeyValue::new("service.instance.id", node.to_string()));
        let roots = Sampler::TraceIdRatioBased(config.sample_ratio);
        let provider = SdkTracerProvider::builder()
            .with_sampler(Sampler::ParentBased(Box::new(roots)))
            .with_span_processor(batches.build())
            .with_resource(resource.build())
            .build();
        TRACER.get_or_init(|| provider.tracer("stoa"));
        Ok(Some(Self(provider)))
    }
}

impl Drop for Exporter {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown_with_timeout(FLUSH_MAX) {
            // No finding: the node is stopping.
            tracing::warn!(%error, "the last spans were not exported");
        }
    }
}

/// Why the latest request got no answer. The SDK's own error does not say.
type LatestCause = Arc<Mutex<Option<String>>>;

/// Counts exported spans, and logs the start and the end of an outage.
#[derive(Debug)]
struct Monitored {
    otlp: opentelemetry_otlp::SpanExporter,
    is_failing: AtomicBool,
    cause: LatestCause,
}

impl SpanExporter for Monitored {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let spans = batch.len() as u64;
        let result = self.otlp.export(batch).await;
        let cause = self.cause.lock().take();
        let error = result.as_ref().err().map(|error| cause.unwrap_or_else(|| error.to_string()));
        EXPORT_FAILING
            .set("", error.as_ref().map(|error| format!("Traces are not exported: {error}")));
        match (error, self.is_failing.swap(result.is_err(), Ordering::Relaxed)) {
            (Some(error), false) => {
                // Finding: tracesFailing.
                tracing::warn!(%error, "trace export failed; otlp.endpoint must accept OTLP/HTTP");
            }
            (None, true) => tracing::info!("trace export resumed"),
            (Some(_), true) | (None, false) => {}
        }
        result.inspect(|()| metrics::counter!("stoa_trace_spans_exported_total").increment(spans))
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.otlp.set_resource(resource);
    }
}

/// The connection to the collector. The SDK's thread has no reactor, so requests run on the node's
/// runtime. The SDK never sees the URL, and so cannot print its credentials.
#[derive(Debug)]
struct Collector {
    url: Url,
    client: reqwest::Client,
    runtime: Handle,
    cause: LatestCause,
}

#[async_trait::async_trait]
impl HttpClient for Collector {
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let (head, body) = request.into_parts();
        let request = self.client.post(self.url.clone()).headers(head.headers).body(body);
        let sent = self.runtime.spawn(async move { request.send().await }).await?;
        let sent = sent.map_err(platform_outbound::root_cause);
        *self.cause.lock() = sent.as_ref().err().cloned();
        // Status and `Retry-After` decide what happens next; the body is not read.
        Ok(Response::from(sent?).map(|_| Bytes::new()))
    }
}
