//! Local proxy between the RTSP client library and the server.
//!
//! The library connects by itself, to any address a name resolves to, without TLS, and buffers
//! input without limit. It is therefore pointed at this loopback proxy, which forwards over an
//! ordinary outbound connection and closes it when a frame exceeds the size limit. The
//! server gets requests for its own URL.

use std::{
    io,
    net::Ipv4Addr,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use platform_runtime::spawn;
use retina::client::Credentials;
use tokio::{
    io::{
        AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _,
        BufReader, WriteHalf, copy, sink, split,
    },
    net::TcpListener,
    sync::Mutex,
};
use tokio_util::task::AbortOnDropHandle;
use url::{Position, Url};

use super::{
    RtspError, audio,
    rewrite::{self, RequestRewriter},
};
use crate::connect::TcpOrTls;

/// Most bytes of one video frame, and of the audio that comes with it.
pub(super) const FRAME_BYTES_MAX: usize = 32 << 20;
/// Bytes read at once.
const READ_BYTES: usize = 64 * 1024;
/// The longest head of a message that is rewritten.
const HEAD_BYTES_MAX: u64 = 64 * 1024;
/// The longest description that is rewritten, and the longest body of a refusal before it.
const BODY_BYTES_MAX: u64 = 64 * 1024;

/// One connection that goes through here. It ends when this is dropped.
pub(super) struct LocalProxy {
    url: Url,
    /// Bytes that came since the last video frame was complete.
    since: Arc<AtomicUsize>,
    _task: AbortOnDropHandle<io::Result<()>>,
}

impl LocalProxy {
    /// Waits for the client, and takes it to the server at the other end of `far`, whose URL is
    /// `from`.
    pub(super) async fn new(
        far: Box<dyn TcpOrTls>,
        from: &Url,
        credentials: Option<Credentials>,
    ) -> Result<Self, RtspError> {
        let mut server = from.clone();
        server.set_username("").map_err(|()| RtspError::Address)?;
        server.set_password(None).map_err(|()| RtspError::Address)?;

        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let url = format!("rtsp://{}{}", listener.local_addr()?, &server[Position::BeforePath..]);
        let url: Url = url.parse().map_err(|_| RtspError::Address)?;

        let rewriter = RequestRewriter::new(&url, &server, credentials);
        let since = Arc::new(AtomicUsize::new(0));
        let task = spawn::task(carry(listener, far, server, rewriter, Arc::clone(&since)));
        Ok(Self { url, since, _task: AbortOnDropHandle::new(task) })
    }

    /// Where the client finds the stream.
    pub(super) fn url(&self) -> Url {
        self.url.clone()
    }

    /// A video frame is complete.
    pub(super) fn on_frame(&self) {
        self.since.store(0, Ordering::Relaxed);
    }

    /// Whether the connection ended because a frame was too large.
    pub(super) fn is_full(&self) -> bool {
        self.since.load(Ordering::Relaxed) > FRAME_BYTES_MAX
    }

    /// Why the client really failed.
    pub(super) fn blame(&self, error: RtspError) -> RtspError {
        if self.is_full() { RtspError::TooLarge } else { error }
    }
}

/// The way to the server, for the library's requests and for their repeats.
struct Requests {
    to: WriteHalf<Box<dyn TcpOrTls>>,
    rewriter: RequestRewriter,
}

impl Requests {
    async fn send(&mut self, request: &str) -> io::Result<()> {
        self.to.write_all(request.as_bytes()).await?;
        self.to.flush().await
    }
}

async fn carry(
    listener: TcpListener,
    far: Box<dyn TcpOrTls>,
    server: Url,
    rewriter: RequestRewriter,
    since: Arc<AtomicUsize>,
) -> io::Result<()> {
    let (mut near, _) = listener.accept().await?;
    drop(listener);
    near.set_nodelay(true)?;
    let (from_near, mut to_near) = near.split();
    let (from_far, to_far) = split(far);
    let mut from_far = BufReader::with_capacity(READ_BYTES, from_far);
    let requests = Mutex::new(Requests { to: to_far, rewriter });
    let answers = async {
        forward_until_description(&mut from_far, &mut to_near, &requests, &server).await?;
        answer(from_far, to_near, &requests, &since).await
    };
    tokio::select! {
        asked = forward_requests(BufReader::new(from_near), &requests) => asked,
        answered = answers => answered,
    }
}

/// Passes on the library's requests, none of which has a body.
async fn forward_requests(
    mut from: impl AsyncBufRead + Unpin,
    requests: &Mutex<Requests>,
) -> io::Result<()> {
    loop {
        let head = read_head(&mut from).await?;
        let mut requests = requests.lock().await;
        let request = str::from_utf8(&head).ok().and_then(|head| requests.rewriter.rewrite(head));
        let Some(request) = request else { return Ok(()) };
        requests.send(&request).await?;
    }
}

/// Passes on the server's challenges, and its answer to `DESCRIBE` with a base and with audio that
/// the library knows. Whatever is unusual is left to the library.
async fn forward_until_description(
    from: &mut (impl AsyncBufRead + Unpin),
    to: &mut (impl AsyncWrite + Unpin),
    requests: &Mutex<Requests>,
    server: &Url,
) -> io::Result<()> {
    while from.fill_buf().await?.starts_with(b"R") {
        let Some((head, length)) = read_response(from, requests).await? else { continue };
        let text = String::from_utf8_lossy(&head);
        if rewrite::status(&text) == "401" {
            to.write_all(&head).await?;
            copy(&mut (&mut *from).take(length.min(BODY_BYTES_MAX)), to).await?;
            continue;
        }

        let mut body = Vec::new();
        let length = if length <= BODY_BYTES_MAX { length } else { 0 };
        (&mut *from).take(length).read_to_end(&mut body).await?;

        let mut rewritten = rewrite::with_content_base(&text, server);
        if let Some(description) = audio::with_mpeg_alias(&String::from_utf8_lossy(&body)) {
            let head = rewritten.as_deref().unwrap_or(&text);
            let length = description.len().to_string();
            rewritten = Some(rewrite::with_header(head, "Content-Length", &length));
            body = description.into_bytes();
        }
        to.write_all(rewritten.as_ref().map_or(head.as_slice(), String::as_bytes)).await?;
        return to.write_all(&body).await;
    }
    Ok(())
}

/// The head of a response as the library is to get it, and the length of its body. `None`: it has
/// renewed the nonce, and the request has been repeated.
async fn read_response(
    from: &mut (impl AsyncBufRead + Unpin),
    requests: &Mutex<Requests>,
) -> io::Result<Option<(Vec<u8>, u64)>> {
    let head = read_head(from).await?;
    let text = String::from_utf8_lossy(&head).into_owned();
    let length = rewrite::header(&text, "Content-Length").and_then(|it| it.parse::<u64>().ok());
    let length = length.unwrap_or(0);

    let mut requests = requests.lock().await;
    if let Some(request) = requests.rewriter.repeat_after(&text) {
        copy(&mut from.take(length.min(BODY_BYTES_MAX)), &mut sink()).await?;
        requests.send(&request).await?;
        return Ok(None);
    }
    Ok(Some((requests.rewriter.renumbered(&text).map_or(head, String::into_bytes), length)))
}

/// The lines up to an empty one; fewer at the end of the connection or at the limit.
async fn read_head(from: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut from = from.take(HEAD_BYTES_MAX);
    let mut head = Vec::new();
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if from.read_until(b'\n', &mut head).await? == 0 {
            break;
        }
    }
    Ok(head)
}

/// Passes on what the server sends: responses, and between them media (RFC 2326, 10.12).
async fn answer(
    mut from: impl AsyncBufRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    requests: &Mutex<Requests>,
    since: &AtomicUsize,
) -> io::Result<()> {
    // The bytes that are still to come of a packet or of a body.
    let mut left = 0;
    loop {
        let came = from.fill_buf().await?;
        let count = match (left, came) {
            (_, []) => return Ok(()),
            (0, [b'R', ..]) => {
                let Some((head, length)) = read_response(&mut from, requests).await? else {
                    continue;
                };
                left = usize::try_from(length).unwrap_or(usize::MAX);
                to.write_all(&head).await?;
                head.len()
            }
            (0, [b'$', rest @ ..]) if rest.len() < 3 => {
                let prefix = from.read_u32().await?.to_be_bytes();
                left = packet_bytes(&prefix).unwrap_or(0).saturating_sub(prefix.len());
                to.write_all(&prefix).await?;
                prefix.len()
            }
            _ => {
                let end = end_of_packets(came, left);
                let passed = came.get(..end).unwrap_or(came);
                to.write_all(passed).await?;

                let count = passed.len();
                left = end - count;
                from.consume(count);
                count
            }
        };
        if since.fetch_add(count, Ordering::Relaxed) + count > FRAME_BYTES_MAX {
            return Ok(());
        }
    }
}

/// Where the packets end that follow each other from `start` on. That may be beyond `bytes`.
fn end_of_packets(bytes: &[u8], start: usize) -> usize {
    let mut end = start;
    while let Some(length) = bytes.get(end..).and_then(packet_bytes) {
        end += length;
    }
    // What is neither a packet nor a response is left to the library, with all that follows.
    if end == 0 { usize::MAX } else { end }
}

/// The length of the packet, or of the stray line end, with which `bytes` begin.
fn packet_bytes(bytes: &[u8]) -> Option<usize> {
    match *bytes {
        [b'$', _channel, high, low, ..] => Some(4 + usize::from(u16::from_be_bytes([high, low]))),
        [b'\r' | b'\n', ..] => Some(1),
        _ => None,
    }
}
