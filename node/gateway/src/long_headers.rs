//! Request headers beyond the HTTP library's size limit.
//!
//! Access tokens travel in the request head, with up to half a megabyte of metadata.
//! [`LongHeaderStream`] sits between a connection and the library and passes short heads through.
//! In a long one it replaces the token with a placeholder (a ticket), which
//! [`ExtractedTokens::restore`] swaps back after parsing.

use std::{
    collections::BTreeMap,
    io::{self, IoSlice},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use axum::http::{HeaderMap, HeaderValue, header};
use bytes::{Buf as _, BytesMut};
use parking_lot::Mutex;
use platform_auth::TOKEN_BYTES_MAX;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::{Semaphore, SemaphorePermit},
};

/// A head above this is shortened. The library takes 64 KiB for an address.
const SHORT_BYTES_MAX: usize = 32 * 1024;
/// The longest head: a token with what else there may be.
const LONG_BYTES_MAX: usize = TOKEN_BYTES_MAX + 128 * 1024;
/// Long heads at once in the whole process, because each may hold a megabyte. Further ones are
/// refused by the library.
static LONG_HEADS: Semaphore = Semaphore::const_new(64);
/// Headers of a request; browsers send about fifteen.
const HEADERS_MAX: usize = 100;
/// The scheme under which a ticket stands in the head.
const TICKET: &str = "Held ";

/// The right to hold a long head.
type Permit = SemaphorePermit<'static>;

/// Tokens that were taken out of the heads of one connection, by ticket.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExtractedTokens(Arc<Mutex<BTreeMap<usize, (HeaderValue, Permit)>>>);

impl ExtractedTokens {
    /// Puts a token into the headers that it was taken out of. What is returned goes with the
    /// request.
    pub(crate) fn restore(&self, headers: &mut HeaderMap) -> Option<Arc<Permit>> {
        let ticket = headers.get(header::AUTHORIZATION)?.to_str().ok()?.strip_prefix(TICKET)?;
        let ticket = ticket.parse().ok()?;
        let mut tokens = self.0.lock();
        let (bearer, permit) = tokens.remove(&ticket)?;
        headers.insert(header::AUTHORIZATION, bearer);
        Some(Arc::new(permit))
    }

    fn keep(&self, bearer: HeaderValue, permit: Permit) -> usize {
        let mut tokens = self.0.lock();
        let ticket = tokens.last_key_value().map_or(0, |(last, _)| last + 1);
        tokens.insert(ticket, (bearer, permit));
        ticket
    }
}

/// What comes next on a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Next {
    /// A head.
    Head,
    /// So many bytes of a body, then a head.
    Body(usize),
    /// What is not looked at any more: a socket, or a body of unknown length.
    Rest,
}

/// A connection on which no head is long.
#[derive(Debug)]
pub(crate) struct LongHeaderStream<S> {
    socket: S,
    next: Next,
    /// The beginning of a head.
    begun: BytesMut,
    /// To be handed on.
    out: BytesMut,
    permit: Option<Permit>,
    tokens: ExtractedTokens,
}

impl<S> LongHeaderStream<S> {
    pub(crate) fn new(socket: S, tokens: ExtractedTokens) -> Self {
        let (begun, out) = (BytesMut::new(), BytesMut::new());
        Self { socket, next: Next::Head, begun, out, permit: None, tokens }
    }

    /// Takes in more of a head, read into `into` from `start` on. Returns whether it may stay
    /// there.
    fn take(&mut self, into: &mut ReadBuf<'_>, start: usize) -> bool {
        let new = into.filled().get(start..).unwrap_or_default();
        if self.begun.is_empty()
            && let Some(length) = head_length(new).filter(|length| *length <= SHORT_BYTES_MAX)
        {
            self.next = after_head(new, length);
            return true;
        }
        // The end may have begun in what came before.
        let from = self.begun.len().saturating_sub(2);
        self.begun.extend_from_slice(new);
        into.set_filled(start);
        let length = head_length(self.begun.get(from..).unwrap_or_default());
        let may_grow = self.may_grow();
        if let Some(length) = length.map(|length| from + length) {
            self.next = after_head(&self.begun, length);
            self.out = self.shortened(length).unwrap_or_else(|| std::mem::take(&mut self.begun));
            self.begun = BytesMut::new();
            self.permit = None;
        } else if !may_grow {
            self.next = Next::Rest;
            self.out = std::mem::take(&mut self.begun);
            self.permit = None;
        }
        false
    }

    fn may_grow(&mut self) -> bool {
        if self.begun.len() > SHORT_BYTES_MAX && self.permit.is_none() {
            self.permit = LONG_HEADS.try_acquire().ok();
        }
        self.begun.len() <= SHORT_BYTES_MAX
            || (self.permit.is_some() && self.begun.len() <= LONG_BYTES_MAX)
    }

    /// A long head with a ticket in place of its token, and what came behind it.
    fn shortened(&mut self, length: usize) -> Option<BytesMut> {
        let (head, behind) = self.begun.split_at_checked(length)?;
        if length <= SHORT_BYTES_MAX {
            return None;
        }
        let permit = self.permit.take()?;
        let mut short = shorten(head, |bearer| self.tokens.keep(bearer, permit))?;
        short.extend_from_slice(behind);
        Some(short)
    }
}

/// The length of a head with the empty line that ends it, if that is there.
fn head_length(bytes: &[u8]) -> Option<usize> {
    let line_ends = bytes.iter().enumerate().filter(|(_, byte)| **byte == b'\n');
    line_ends.map(|(at, _)| at + 1).find_map(|end| match bytes.get(end..)? {
        [b'\n', ..] => Some(end + 1),
        [b'\r', b'\n', ..] => Some(end + 2),
        _ => None,
    })
}

/// What follows a head, and what was read behind it.
fn after_head(bytes: &[u8], length: usize) -> Next {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut request = httparse::Request::new(&mut headers);
    if !matches!(request.parse(bytes), Ok(httparse::Status::Complete(_))) {
        return Next::Rest;
    }
    let mut body = 0;
    for header in request.headers.iter() {
        if header.name.eq_ignore_ascii_case("content-length") {
            let value = std::str::from_utf8(header.value).ok().and_then(|text| text.parse().ok());
            let Some(value) = value else { return Next::Rest };
            body = value;
        } else if ["transfer-encoding", "upgrade"]
            .iter()
            .any(|n| header.name.eq_ignore_ascii_case(n))
        {
            return Next::Rest;
        }
    }
    after_body(body, bytes.len() - length)
}

/// What follows when so many bytes more were read and `left` were to come.
const fn after_body(left: usize, read: usize) -> Next {
    match left.checked_sub(read) {
        Some(0) => Next::Head,
        Some(left) => Next::Body(left),
        // The next request came before the answer, which clients with long heads do not do.
        None => Next::Rest,
    }
}

/// A head without its token, which is given to `keep` for a ticket; `None` when there is none.
fn shorten(head: &[u8], keep: impl FnOnce(HeaderValue) -> usize) -> Option<BytesMut> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut request = httparse::Request::new(&mut headers);
    request.parse(head).ok()?;
    let (method, target, version) = (request.method?, request.path?, request.version?);
    let is_right =
        |header: &httparse::Header<'_>| header.name.eq_ignore_ascii_case("authorization");
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let (tokens, query): (Vec<&str>, Vec<&str>) =
        query.split('&').partition(|pair| pair.starts_with("access_token="));
    let bearer = match request.headers.iter().find(|header| is_right(header)) {
        Some(header) => HeaderValue::from_bytes(header.value),
        None => {
            let token = tokens.first()?.strip_prefix("access_token=")?;
            HeaderValue::from_str(&format!("Bearer {token}"))
        }
    };
    let ticket = keep(bearer.ok()?);
    let query = query.join("&");
    let mark = if query.is_empty() { "" } else { "?" };
    let first = format!("{method} {path}{mark}{query} HTTP/1.{version}\r\n");
    let mut short = BytesMut::from(first.as_bytes());
    short.extend_from_slice(format!("authorization: {TICKET}{ticket}\r\n").as_bytes());
    for header in request.headers.iter().filter(|header| !is_right(header)) {
        for part in [header.name.as_bytes(), b": ", header.value, b"\r\n"] {
            short.extend_from_slice(part);
        }
    }
    short.extend_from_slice(b"\r\n");
    Some(short)
}

impl<S: AsyncRead + Unpin> AsyncRead for LongHeaderStream<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        loop {
            if !this.out.is_empty() {
                let length = this.out.len().min(into.remaining());
                into.put_slice(this.out.get(..length).unwrap_or_default());
                this.out.advance(length);
                if this.out.is_empty() {
                    // Gives the memory back.
                    this.out = BytesMut::new();
                }
                return Poll::Ready(Ok(()));
            }
            let start = into.filled().len();
            ready!(Pin::new(&mut this.socket).poll_read(context, into))?;
            let read = into.filled().len() - start;
            match this.next {
                // Closed within a head: the library has words for that.
                Next::Head if read == 0 && !this.begun.is_empty() => {
                    this.out = std::mem::take(&mut this.begun);
                }
                Next::Head if read > 0 => {
                    if this.take(into, start) {
                        return Poll::Ready(Ok(()));
                    }
                }
                Next::Body(left) => {
                    this.next = after_body(left, read);
                    return Poll::Ready(Ok(()));
                }
                Next::Head | Next::Rest => return Poll::Ready(Ok(())),
            }
        }
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for LongHeaderStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        from: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write(context, from)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        from: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write_vectored(context, from)
    }

    fn is_write_vectored(&self) -> bool {
        self.socket.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use tokio::io::AsyncReadExt as _;

    use super::*;

    /// Hands everything out in pieces of so many bytes.
    struct Pieces(Cursor<Vec<u8>>, usize);

    impl AsyncRead for Pieces {
        fn poll_read(
            mut self: Pin<&mut Self>,
            context: &mut Context<'_>,
            into: &mut ReadBuf<'_>,
        ) -> Poll<io::Result<()>> {
            let length = self.1.min(into.remaining());
            let mut piece = vec![0; length];
            let mut buffer = ReadBuf::new(&mut piece);
            ready!(Pin::new(&mut self.0).poll_read(context, &mut buffer))?;
            into.put_slice(buffer.filled());
            Poll::Ready(Ok(()))
        }
    }

    async fn read(text: &str, piece: usize) -> (String, ExtractedTokens) {
        let tokens = ExtractedTokens::default();
        let socket = Pieces(Cursor::new(text.as_bytes().to_vec()), piece);
        let mut out = String::new();
        LongHeaderStream::new(socket, tokens.clone()).read_to_string(&mut out).await.unwrap();
        (out, tokens)
    }

    #[tokio::test]
    async fn what_is_short_comes_through_as_it_is_however_it_is_cut() {
        let text = "POST /a HTTP/1.1\r\ncontent-length: 3\r\n\r\nabcGET /b HTTP/1.1\nhost: x\n\n\
                    GET /rtc HTTP/1.1\r\nupgrade: websocket\r\n\r\n\u{1}\n\n\n";
        for piece in [1, 2, 3, 7, 41, 42, 1000] {
            assert_eq!(read(text, piece).await.0, text, "{piece}");
        }
        assert_eq!(read("GET /a HTT", 3).await.0, "GET /a HTT");
    }

    #[tokio::test]
    async fn a_long_token_is_replaced_by_a_ticket_and_given_back() {
        let token = "t".repeat(100_000);
        let by_query = format!("GET /rtc?a=1&access_token={token}&b=2 HTTP/1.1\r\nhost: x\r\n\r\n");
        let by_header = format!(
            "GET /rtc?a=1&b=2 HTTP/1.1\r\nAuthorization: Bearer {token}\r\nhost: x\r\n\r\n"
        );
        let short = "GET /rtc?a=1&b=2 HTTP/1.1\r\nauthorization: Held 0\r\nhost: x\r\n\r\n";
        for text in [by_query, by_header] {
            let (out, tokens) = read(&text, 4_096).await;
            assert_eq!(out, short);
            let mut headers = HeaderMap::new();
            headers.insert(header::AUTHORIZATION, HeaderValue::from_static("Held 0"));
            assert!(tokens.restore(&mut headers).is_some());
            assert_eq!(headers[header::AUTHORIZATION], format!("Bearer {token}"));
            assert!(tokens.restore(&mut headers).is_none(), "once");
        }
    }

    #[tokio::test]
    async fn a_head_without_end_is_left_to_the_library() {
        let text = format!("GET /{} HTTP/1.1\r\n", "a".repeat(LONG_BYTES_MAX + 10_000));
        assert_eq!(read(&text, 65_536).await.0, text);
    }
}
