//! `sendfile` fast path for hot files, such as HLS segments, which bypasses the HTTP middleware.
//!
//! Every connection starts here. Its first request for anything else hands it to the router
//! permanently.

mod prefixed_stream;

use std::{
    io::{self, IoSlice},
    num::NonZeroUsize,
    pin::pin,
    time::{Duration, UNIX_EPOCH},
};

use axum::http::{HeaderName, HeaderValue, Method, Request, Response, header};
use bytes::{Bytes, BytesMut};
use descriptors::TimedSocket;
use platform_http::{
    Clock,
    client_address::ClientAddress,
    files::{FileResponse, Files},
    rate_limit::Limits,
};
use socket2::SockRef;
use tokio::{io::Interest, net::TcpStream, time::timeout};
use tokio_util::sync::CancellationToken;

pub(crate) use self::prefixed_stream::PrefixedStream;
use crate::request_id::with_request_id;

/// Bytes of a request that are read at once. Longer ones go to the router.
const REQUEST_BYTES_MAX: usize = 4 * 1024;
/// Headers of a request; browsers send about fifteen.
const HEADERS_MAX: usize = 48;
/// `MSG_MORE` and `MSG_NOSIGNAL` of send(2): the file follows, in the same packet.
const MORE: i32 = 0x8000 | 0x4000;

/// Serves a connection for as long as it requests files. `None`: it has ended.
///
/// # Errors
/// The connection broke.
pub(crate) async fn serve(
    files: &Files,
    mut socket: TimedSocket,
    peer: ClientAddress,
    (clock, limits): (&Clock, &Limits),
    closing: &CancellationToken,
) -> io::Result<Option<PrefixedStream>> {
    let mut closing = pin!(closing.cancelled());
    loop {
        tokio::select! {
            biased;
            ready = timeout(limits.request_after_max, socket.readable()) => match ready {
                Ok(ready) => ready?,
                Err(_) => return Ok(None),
            },
            () = &mut closing => return Ok(None),
        }
        let mut asked = BytesMut::with_capacity(REQUEST_BYTES_MAX);
        match socket.try_read_buf(&mut asked) {
            Ok(0) => return Ok(None),
            Ok(_) => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => continue,
            Err(error) => return Err(error),
        }
        let Some(request) = read(files, &asked, peer) else {
            return Ok(Some(PrefixedStream::new(socket, asked.freeze())));
        };
        let uri = request.uri().clone();
        let mut found = files.find(request);
        let found = tokio::select! {
            biased;
            found = &mut found => found,
            () = hung_up(&socket) => return Ok(None),
        };
        let Some(mut answer) = found else {
            return Ok(Some(PrefixedStream::new(socket, asked.freeze())));
        };
        answer.response = with_request_id(answer.response, &Method::GET, uri.path());
        socket.send_timeout().extend(limits.download_timeout);
        socket.apply_timeout();
        send(&socket, &head(&answer.response, clock), &answer).await?;
    }
}

/// Reads a request, if it is whole, the only one, and for a file.
fn read(files: &Files, asked: &[u8], peer: ClientAddress) -> Option<Request<()>> {
    if !asked.strip_prefix(b"GET ")?.starts_with(files.below().as_bytes()) {
        return None;
    }
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut parsed = httparse::Request::new(&mut headers);
    let whole = matches!(parsed.parse(asked), Ok(httparse::Status::Complete(length)) if length == asked.len());
    if !whole || parsed.version != Some(1) {
        return None;
    }
    let mut request = Request::get(parsed.path?).body(()).ok()?;
    for header in parsed.headers.iter() {
        let name = HeaderName::from_bytes(header.name.as_bytes()).ok()?;
        let is_plain = match name {
            header::CONNECTION => header.value.eq_ignore_ascii_case(b"keep-alive"),
            header::CONTENT_LENGTH
            | header::EXPECT
            | header::TRANSFER_ENCODING
            | header::UPGRADE => false,
            _ => true,
        };
        if !is_plain {
            return None;
        }
        request.headers_mut().append(name, HeaderValue::from_bytes(header.value).ok()?);
    }
    let client = peer.client(request.headers());
    request.extensions_mut().insert(client);
    Some(request)
}

/// Resolves when the other side has closed the connection; what it says meanwhile stays to be read.
async fn hung_up(socket: &TcpStream) {
    let mut first = [0];
    if !matches!(socket.peek(&mut first).await, Ok(0) | Err(_)) {
        std::future::pending::<()>().await;
    }
}

/// The response head, including the headers that the middleware would add.
fn head(response: &Response<Bytes>, clock: &Clock) -> Vec<u8> {
    let mut head = Vec::with_capacity(512);
    let status = response.status();
    let now = UNIX_EPOCH + Duration::from_millis(clock.now().0);
    let mut add = |parts: [&[u8]; 4]| parts.iter().for_each(|part| head.extend_from_slice(part));
    add([
        b"HTTP/1.1 ",
        status.as_str().as_bytes(),
        b" ",
        status.canonical_reason().unwrap_or("").as_bytes(),
    ]);
    for (name, value) in response.headers() {
        add([b"\r\n", name.as_str().as_bytes(), b": ", value.as_bytes()]);
    }
    let length = response.body().len().to_string();
    add([b"\r\ncontent-length: ", length.as_bytes(), b"\r\naccess-control-expose-headers: *", b""]);
    add([b"\r\ndate: ", httpdate::fmt_http_date(now).as_bytes(), b"\r\n\r\n", b""]);
    head
}

async fn send(socket: &TcpStream, head: &[u8], answer: &FileResponse) -> io::Result<()> {
    let body = answer.response.body();
    let Some(file) = answer.file.as_deref().filter(|_| !body.is_empty()) else {
        return write(socket, &mut [IoSlice::new(head), IoSlice::new(body)]).await;
    };
    let mut sent = 0;
    while let Some(left) = head.get(sent..).filter(|left| !left.is_empty()) {
        let more = || SockRef::from(socket).send_with_flags(left, MORE);
        sent += socket.async_io(Interest::WRITABLE, more).await?;
    }
    let mut sent = 0;
    while let Some(left) = NonZeroUsize::new(body.len().saturating_sub(sent)) {
        let more = || SockRef::from(socket).sendfile(file, sent, Some(left));
        match socket.async_io(Interest::WRITABLE, more).await? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            count => sent += count,
        }
    }
    Ok(())
}

async fn write(socket: &TcpStream, mut left: &mut [IoSlice<'_>]) -> io::Result<()> {
    while !left.is_empty() {
        match socket.try_write_vectored(left) {
            Ok(count) => IoSlice::advance_slices(&mut left, count),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => socket.writable().await?,
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
