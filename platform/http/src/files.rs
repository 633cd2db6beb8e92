//! Hot files, such as HLS segments, that a service offers to the gateway's `sendfile` fast path.

use std::{fmt, fs::File, net::IpAddr, sync::Arc};

use axum::http::{HeaderValue, Response, header};
use bytes::Bytes;
use futures_util::future::BoxFuture;

/// A `GET` request without a body. It borrows what the connection has read, because building a map
/// of its headers would cost more than finding the file.
#[derive(Clone, Copy, Debug)]
pub struct FileRequest<'a> {
    pub path: &'a str,
    /// Without the question mark; empty if there is none.
    pub query: &'a str,
    pub referer: Option<&'a str>,
    pub user_agent: Option<&'a str>,
    /// See [`ClientAddress::client`](crate::client_address::ClientAddress::client).
    pub client: IpAddr,
}

/// What a service makes of a [`FileRequest`].
#[derive(Debug)]
pub enum FileAnswer {
    /// It has the file.
    Found(FileResponse),
    /// The response with its error.
    Refused(Box<Response<Bytes>>),
    /// The request goes to the router.
    Routed,
}

/// A file that pages of any origin may read.
#[derive(Debug)]
pub struct FileResponse {
    pub media_type: &'static str,
    pub cache_control: &'static str,
    pub body: Bytes,
    /// The body once more, as a file that does not change: the kernel sends that without copying
    /// it.
    pub file: Option<Arc<File>>,
}

impl FileResponse {
    /// The names and values of its headers, but for the length.
    #[must_use]
    pub const fn headers(&self) -> [(header::HeaderName, &'static str); 3] {
        [
            (header::CONTENT_TYPE, self.media_type),
            (header::CACHE_CONTROL, self.cache_control),
            (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        ]
    }
}

impl From<FileResponse> for Response<Bytes> {
    fn from(found: FileResponse) -> Self {
        let headers = found.headers().map(|(name, value)| (name, HeaderValue::from_static(value)));
        let mut response = Self::new(found.body);
        response.headers_mut().extend(headers);
        response
    }
}

type FileLookup = dyn Fn(FileRequest<'_>) -> BoxFuture<'_, FileAnswer> + Send + Sync;

/// Finds files. Cheap to clone.
#[derive(Clone)]
pub struct Files {
    below: &'static str,
    find: Arc<FileLookup>,
}

impl Files {
    /// Files whose path begins with `below`.
    pub fn new(
        below: &'static str,
        find: impl Fn(FileRequest<'_>) -> BoxFuture<'_, FileAnswer> + Send + Sync + 'static,
    ) -> Self {
        Self { below, find: Arc::new(find) }
    }

    /// What the paths of these files begin with.
    #[must_use]
    pub const fn below(&self) -> &'static str {
        self.below
    }

    /// The answer to a request.
    pub fn find<'a>(&self, request: FileRequest<'a>) -> BoxFuture<'a, FileAnswer> {
        (self.find)(request)
    }
}

impl fmt::Debug for Files {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Files({})", self.below)
    }
}
