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

use retina::client::Credentials;
use tokio::{
    io::{
        AsyncBufRead, AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite,
        AsyncWriteExt as _, BufReader, copy, split,
    },
    net::TcpListener,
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
    let mut from_far = BufReader::new(from_far);
    let answers = async {
        forward_until_description(&mut from_far, &mut to_near, &server).await?;
        answer(from_far, to_near, &since).await
    };
    tokio::select! {
        asked = forward_requests(BufReader::new(from_near), to_far, rewriter) => asked,
        answered = answers => answered,
    }
}

/// Passes on the library's requests, none of which has a body.
async fn forward_requests(
    mut from: impl AsyncBufRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mut rewriter: RequestRewriter,
) -> io::Result<()> {
    loop {
        let head = read_head(&mut from).await?;
        let request = str::from_utf8(&head).ok().and_then(|head| rewriter.rewrite(head));
        let Some(request) = request else { return Ok(()) };
        to.write_all(request.as_bytes()).await?;
        to.flush().await?;
    }
}

/// Passes on the server's challenges, and its answer to `DESCRIBE` with a base and with audio that
/// the library knows. Whatever is unusual is left to the library.
async fn forward_until_description(
    from: &mut (impl AsyncBufRead + Unpin),
    to: &mut (impl AsyncWrite + Unpin),
    server: &Url,
) -> io::Result<()> {
    while from.fill_buf().await?.starts_with(b"R") {
        let head = read_head(from).await?;
        let text = String::from_utf8_lossy(&head);
        let status = text.split(' ').nth(1).unwrap_or_default();
        let length = rewrite::header(&text, "Content-Length").and_then(|it| it.parse::<u64>().ok());
        if status == "401" {
            to.write_all(&head).await?;
            copy(&mut (&mut *from).take(length.unwrap_or(0).min(BODY_BYTES_MAX)), to).await?;
            continue;
        }

        let mut body = Vec::new();
        let length = length.filter(|length| *length <= BODY_BYTES_MAX).unwrap_or(0);
        (&mut *from).take(length).read_to_end(&mut body).await?;

        let mut rewritten = rewrite::with_content_base(&text, server);
        if let Some(description) = audio::with_mpeg_alias(&String::from_utf8_lossy(&body)) {
            let head = rewritten.as_deref().unwrap_or(&text);
            rewritten = Some(rewrite::with_content_length(head, description.len()));
            body = description.into_bytes();
        }
        to.write_all(rewritten.as_ref().map_or(head.as_slice(), String::as_bytes)).await?;
        return to.write_all(&body).await;
    }
    Ok(())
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

/// Passes on what the server sends.
async fn answer(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    since: &AtomicUsize,
) -> io::Result<()> {
    let mut buffer = vec![0; READ_BYTES];
    loop {
        let count = from.read(&mut buffer).await?;
        let came = buffer.get(..count).filter(|came| !came.is_empty());
        let Some(came) = came else { return Ok(()) };
        if since.fetch_add(count, Ordering::Relaxed) + count > FRAME_BYTES_MAX {
            return Ok(());
        }
        to.write_all(came).await?;
    }
}
