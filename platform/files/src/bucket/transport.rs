//! The HTTP client under `object_store`: time limits that suit slow lines, readable listings,
//! checksums, and no write in the trial of a restore.

use std::{
    collections::BTreeSet,
    error::Error,
    io,
    pin::Pin,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, ready},
    time::Duration,
};

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use hyper::{
    Method,
    body::{Body, Frame, SizeHint},
};
use object_store::{
    ClientConfigKey, ClientOptions,
    client::{
        HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
        HttpResponseBody, HttpService, ReqwestConnector,
    },
};
use parking_lot::Mutex;
use platform_runtime::conditions::{Condition, MINUTE};
use tokio::time::{Sleep, sleep, timeout};

use super::{
    condition,
    listing::ListingPage,
    signer::{Signer, unsent},
};

/// How long a store may be silent before its answer, and within it.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// A request gets the time that its body takes at this rate, 64 kbit/s. Its progress cannot be
/// watched: sockets and proxies take megabytes at once. A line that takes nothing at all is ended
/// sooner, by the `TCP_USER_TIMEOUT` of 30 s that `reqwest` sets.
const UPLOAD_BYTES_PER_S_MIN: u64 = 8_000;
/// A page has 1000 keys of up to 1024 bytes, each of which may be escaped.
const LISTING_BYTES_MAX: usize = 16 << 20;
/// How many skipped keys of a bucket the log names.
const LOGGED_KEYS_MAX: usize = 100;
/// The longest key of S3.
const KEY_CHARS_MAX: usize = 1_024;

const BUCKET_FAILING: Condition = Condition::new(
    "bucketFailing",
    "Check its endpoint, name, region and keys. `stoa cluster storage` has the store's own words.",
    "/docs/operating/storage.html#if-it-does-not-work",
)
.after(MINUTE);

/// Makes the clients of one bucket.
#[derive(Clone, Debug)]
pub(super) struct Connector {
    bucket: String,
    last: Arc<Mutex<Option<StoreClient>>>,
}

/// A client, and what it shares with its bucket.
#[derive(Debug)]
pub(super) struct StoreClient {
    pub(super) client: HttpClient,
    pub(super) session: Arc<Session>,
}

/// What a bucket shares with its client.
#[derive(Debug, Default)]
pub(super) struct Session {
    /// The clients that fetch a role's keys have none, and their requests pass as they are.
    pub(super) signer: OnceLock<Signer>,
    /// Whether the store has answered a deletion by hiding the file.
    pub(super) has_versions: AtomicBool,
    /// Whether the store respects `If-None-Match: *`, once that has been tried.
    pub(super) has_conditional_writes: OnceLock<bool>,
}

impl Connector {
    pub(super) fn new(bucket: &str) -> Self {
        Self { bucket: bucket.to_owned(), last: Arc::default() }
    }

    /// The client for the store itself, which the library makes after those for a role's keys.
    pub(super) fn last(&self) -> Option<StoreClient> {
        self.last.lock().take()
    }
}

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        // An operator's `AWS_TIMEOUT` is then the only limit.
        let has_timeout = options.get_config_value(&ClientConfigKey::Timeout).is_some();
        let session = Arc::<Session>::default();
        let client = HttpClient::new(Transport {
            client: ReqwestConnector::default().connect(options)?,
            session: Arc::clone(&session),
            silence_max: if has_timeout { Duration::MAX } else { SILENCE_MAX },
            bucket: self.bucket.clone(),
            logged_keys: Mutex::default(),
        });
        *self.last.lock() = Some(StoreClient { client: client.clone(), session });
        Ok(client)
    }
}

#[derive(Debug)]
struct Transport {
    client: HttpClient,
    session: Arc<Session>,
    silence_max: Duration,
    bucket: String,
    /// A watched folder is listed again and again, and each skipped key is logged once.
    logged_keys: Mutex<BTreeSet<String>>,
}

#[async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        // The request for a role's keys is a `PUT` too.
        let conditional =
            self.session.signer.get().and_then(|_| condition::with_condition(&request));
        let Some(conditional) = conditional else { return self.send(request).await };
        condition::on_answer(self.send(conditional).await?).await
    }
}

impl Transport {
    async fn send(&self, mut request: HttpRequest) -> Result<HttpResponse, HttpError> {
        if let Some(signer) = self.session.signer.get().filter(|_| !request.method().is_safe()) {
            platform_outbound::trial::check().map_err(unsent)?;
            if request.method() == Method::PUT {
                signer.add_checksum(&mut request).await?;
            }
        }

        let is_deletion = request.method() == Method::DELETE;
        let query = request.uri().query().unwrap_or_default();
        let is_listing = query.split('&').any(|pair| pair == "list-type=2");
        let upload_s = request.body().content_length() as u64 / UPLOAD_BYTES_PER_S_MIN;
        let answer_within = self.silence_max.saturating_add(Duration::from_secs(upload_s));

        let method = request.method().clone();
        let response = timeout(answer_within, self.client.execute(request)).await;
        let response = response.unwrap_or_else(|_| Err(timed_out()));
        self.report(method.as_str(), &response);
        let (head, body) = response?.into_parts();
        let version = head.headers.get("x-amz-version-id").filter(|id| *id != "null");
        let marker = head.headers.get("x-amz-delete-marker").filter(|is| *is == "true");
        if is_deletion && version.or(marker).is_some() {
            self.session.has_versions.store(true, Ordering::Relaxed);
        }

        let timer = Box::pin(sleep(self.silence_max));
        let mut body =
            HttpResponseBody::new(WatchedBody { body, timer, silence_max: self.silence_max });
        if is_listing && head.status.is_success() {
            body = self.filter_listing(body).await?;
        }
        Ok(HttpResponse::from_parts(head, body))
    }

    /// Each method is judged by itself, because keys that may read need not be able to write.
    fn report(&self, method: &str, response: &Result<HttpResponse, HttpError>) {
        let failure = match response.as_ref().map(HttpResponse::status) {
            Ok(status) => match status.as_u16() {
                // An object that cannot be put is not missing: its bucket is.
                404 if method == "PUT" => Some(status.to_string()),
                // Keys that may not list get this for an object that is absent.
                403 if method == "HEAD" => None,
                // These answer a question about one object.
                200..=299 | 304 | 404 | 409 | 412 | 416 => None,
                _ => Some(status.to_string()),
            },
            Err(error) => {
                let causes =
                    std::iter::successors(Some(error as &dyn Error), |error| (*error).source());
                causes.last().map(ToString::to_string)
            }
        };

        let bucket = &self.bucket;
        let subject = format!("{method} {bucket}");
        match failure {
            Some(cause) => BUCKET_FAILING.occurred(
                &subject,
                format_args!("{method} at the bucket {bucket} keeps failing: {cause}"),
            ),
            None => BUCKET_FAILING.clear(&subject),
        }
    }

    async fn filter_listing(&self, body: HttpResponseBody) -> Result<HttpResponseBody, HttpError> {
        let page = ListingPage::filter(&read_answer(body).await?);
        let mut logged_keys = self.logged_keys.lock();
        for key in &page.skipped_keys {
            let key: String = key.chars().take(KEY_CHARS_MAX).collect();
            if logged_keys.len() < LOGGED_KEYS_MAX && logged_keys.insert(key.clone()) {
                // No finding: it concerns one object.
                tracing::warn!(
                    bucket = self.bucket,
                    key,
                    "skipping an object whose key is no path"
                );
            }
        }
        Ok(page.xml.into())
    }
}

/// The text of an answer that is no file.
pub(super) async fn read_answer(body: HttpResponseBody) -> Result<String, HttpError> {
    let mut xml = Vec::new();
    let mut chunks = body.bytes_stream();
    while let Some(chunk) = chunks.try_next().await? {
        xml.extend_from_slice(&chunk);
        if xml.len() > LISTING_BYTES_MAX {
            let cause = io::Error::other("a page of the listing is too long");
            return Err(HttpError::new(HttpErrorKind::Decode, cause));
        }
    }
    Ok(String::from_utf8_lossy(&xml).into_owned())
}

/// An answer's body that may be slow, and fails when it stalls.
struct WatchedBody {
    body: HttpResponseBody,
    timer: Pin<Box<Sleep>>,
    silence_max: Duration,
}

impl Body for WatchedBody {
    type Data = Bytes;
    type Error = HttpError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, HttpError>>> {
        let Self { body, timer, silence_max } = self.get_mut();
        if let Poll::Ready(frame) = Pin::new(body).poll_frame(context) {
            timer.set(sleep(*silence_max));
            return Poll::Ready(frame);
        }

        ready!(timer.as_mut().poll(context));
        Poll::Ready(Some(Err(timed_out())))
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

fn timed_out() -> HttpError {
    HttpError::new(HttpErrorKind::Timeout, io::Error::from(io::ErrorKind::TimedOut))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Answers after `delay`, with one byte after each of `pauses`.
    #[derive(Debug)]
    struct SlowStore {
        delay: Duration,
        pauses: Vec<Duration>,
    }

    struct SlowBody(Vec<Pin<Box<Sleep>>>);

    impl Body for SlowBody {
        type Data = Bytes;
        type Error = HttpError;

        fn poll_frame(
            mut self: Pin<&mut Self>,
            context: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, HttpError>>> {
            let Some(next) = self.0.first_mut() else { return Poll::Ready(None) };
            ready!(next.as_mut().poll(context));
            drop(self.0.remove(0));
            Poll::Ready(Some(Ok(Frame::data(Bytes::from_static(b"x")))))
        }
    }

    #[async_trait]
    impl HttpService for SlowStore {
        async fn call(&self, _: HttpRequest) -> Result<HttpResponse, HttpError> {
            sleep(self.delay).await;
            let timers = self.pauses.iter().scan(Duration::ZERO, |due, pause| {
                *due += *pause;
                Some(Box::pin(sleep(*due)))
            });
            Ok(HttpResponse::new(HttpResponseBody::new(SlowBody(timers.collect()))))
        }
    }

    /// The length of the answer to a request of `bytes`.
    async fn exchange(
        bytes: usize,
        delay_s: u64,
        pauses_s: &[u64],
    ) -> Result<usize, HttpErrorKind> {
        let pauses = pauses_s.iter().copied().map(Duration::from_secs).collect();
        let transport = Transport {
            client: HttpClient::new(SlowStore { delay: Duration::from_secs(delay_s), pauses }),
            session: Arc::default(),
            silence_max: SILENCE_MAX,
            bucket: String::new(),
            logged_keys: Mutex::default(),
        };
        let response = transport.call(HttpRequest::new(vec![0; bytes].into())).await;
        let body = response.map_err(|error| error.kind())?.into_body().bytes().await;
        body.map(|body| body.len()).map_err(|error| error.kind())
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_line_is_waited_for_and_a_silent_store_is_not() {
        assert_eq!(exchange(8 << 20, 600, &[]).await, Ok(0));
        assert_eq!(exchange(0, 20, &[20, 20, 20]).await, Ok(3));

        assert_eq!(exchange(8 << 20, 1_200, &[]).await, Err(HttpErrorKind::Timeout));
        assert_eq!(exchange(0, 31, &[]).await, Err(HttpErrorKind::Timeout));
        assert_eq!(exchange(0, 0, &[1, 31]).await, Err(HttpErrorKind::Timeout));
    }
}
