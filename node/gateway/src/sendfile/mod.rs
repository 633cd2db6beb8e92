//! `sendfile` fast path for hot files, such as HLS segments, which bypasses the HTTP middleware.
//!
//! Every connection starts here. Its first request for anything else hands it to the router
//! permanently.

mod prefixed_stream;
mod request;

use std::{
    cell::RefCell,
    fs::File,
    future::poll_fn,
    io::{self, IoSlice},
    mem::MaybeUninit,
    num::NonZeroUsize,
    pin::{Pin, pin},
    task::{Context, Poll, ready},
    time::{Duration, UNIX_EPOCH},
};

use axum::http::{Method, StatusCode};
use cluster_http::{
    Clock,
    client_address::ClientAddress,
    files::{FileAnswer, Files},
    rate_limit::Limits,
};
use platform_runtime::descriptors::TimedSocket;
use socket2::SockRef;
use tokio::{
    io::{AsyncRead as _, Interest, ReadBuf},
    net::TcpStream,
    time::{Instant, sleep},
};
use tokio_util::sync::CancellationToken;

pub(crate) use self::prefixed_stream::PrefixedStream;
use crate::request_id::with_request_id;

/// Bytes of a request that are read at once. Longer ones go to the router.
const REQUEST_BYTES_MAX: usize = 4 * 1024;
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
    // One timer for all requests: putting it off takes no lock, and starting another takes two.
    let mut idle = pin!(sleep(limits.request_after_max));
    loop {
        let asked = tokio::select! {
            biased;
            asked = poll_fn(|context| poll_read(&mut socket, context)) => asked?,
            () = &mut idle => return Ok(None),
            () = &mut closing => return Ok(None),
        };
        if asked.is_empty() {
            return Ok(None);
        }
        let Some(request) = request::parse(&asked, files.below(), peer) else {
            return Ok(Some(PrefixedStream::new(socket, asked.into())));
        };

        let path = request.path;
        let answer = tokio::select! {
            biased;
            answer = files.find(request) => answer,
            () = hung_up(&socket) => return Ok(None),
        };
        let (head, body, file) = match answer {
            FileAnswer::Found(found) => {
                let mut head = Head::new(StatusCode::OK);
                for (name, value) in &found.headers() {
                    head.add(name.as_str(), value.as_bytes());
                }
                (head, found.body, found.file)
            }
            FileAnswer::Refused(response) => {
                let response = with_request_id(*response, &Method::GET, path);
                let mut head = Head::new(response.status());
                for (name, value) in response.headers() {
                    head.add(name.as_str(), value.as_bytes());
                }
                (head, response.into_body(), None)
            }
            FileAnswer::Routed => return Ok(Some(PrefixedStream::new(socket, asked.into()))),
        };

        socket.send_timeout().extend(limits.download_timeout);
        socket.apply_timeout();
        send(&socket, &head.finish(body.len(), clock), &body, file.as_deref()).await?;
        idle.as_mut().reset(Instant::now() + limits.request_after_max);
    }
}

/// What has arrived; nothing at the end of the connection. An idle connection holds no buffer.
///
/// Unlike `try_read`, `poll_read` takes a short read to mean that the socket is empty, which saves
/// the system call that would find that out.
fn poll_read(socket: &mut TimedSocket, context: &mut Context<'_>) -> Poll<io::Result<Vec<u8>>> {
    let mut room = [MaybeUninit::uninit(); REQUEST_BYTES_MAX];
    let mut buffer = ReadBuf::uninit(&mut room);
    ready!(Pin::new(socket).poll_read(context, &mut buffer))?;
    Poll::Ready(Ok(buffer.filled().to_vec()))
}

/// Resolves when the other side has closed the connection; what it says meanwhile stays to be read.
async fn hung_up(socket: &TcpStream) {
    let mut first = [0];
    if !matches!(socket.peek(&mut first).await, Ok(0) | Err(_)) {
        std::future::pending::<()>().await;
    }
}

thread_local! {
    /// The Unix time of the latest response, and its `Date` header.
    static DATE: RefCell<(Option<u64>, String)> = const { RefCell::new((None, String::new())) };
}

/// The head of a response, while it is written.
struct Head(Vec<u8>);

impl Head {
    fn new(status: StatusCode) -> Self {
        let mut bytes = Vec::with_capacity(256);
        for part in ["HTTP/1.1 ", status.as_str(), " ", status.canonical_reason().unwrap_or("")] {
            bytes.extend_from_slice(part.as_bytes());
        }
        Self(bytes)
    }

    fn add(&mut self, name: &str, value: &[u8]) {
        for part in [b"\r\n", name.as_bytes(), b": ", value] {
            self.0.extend_from_slice(part);
        }
    }

    /// Adds the headers that the server and its middleware would add.
    fn finish(mut self, body_bytes: usize, clock: &Clock) -> Vec<u8> {
        let now_s = clock.now().0 / 1_000;
        self.add("content-length", body_bytes.to_string().as_bytes());
        self.add("access-control-expose-headers", b"*");
        DATE.with_borrow_mut(|(at_s, date)| {
            if at_s.replace(now_s) != Some(now_s) {
                *date = httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_secs(now_s));
            }
            self.add("date", date.as_bytes());
        });
        self.0.extend_from_slice(b"\r\n\r\n");
        self.0
    }
}

async fn send(socket: &TcpStream, head: &[u8], body: &[u8], file: Option<&File>) -> io::Result<()> {
    let Some(file) = file.filter(|_| !body.is_empty()) else {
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
