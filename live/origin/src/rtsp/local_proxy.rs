//! Local proxy between the RTSP client library and the server.
//!
//! The library connects by itself, to any address a name resolves to, without TLS, and buffers
//! input without limit. It is therefore pointed at this loopback proxy, which forwards over an
//! ordinary outbound connection and closes it when a frame exceeds the size limit.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, copy, split},
    net::TcpListener,
};
use tokio_util::task::AbortOnDropHandle;
use url::Url;

use super::RtspError;
use crate::connect::TcpOrTls;

/// Most bytes of one video frame, and of the audio that comes with it.
pub(super) const FRAME_BYTES_MAX: usize = 32 << 20;
/// Bytes read at once.
const READ_BYTES: usize = 64 * 1024;

/// One connection that goes through here. It ends when this is dropped.
pub(super) struct LocalProxy {
    at: SocketAddr,
    /// Bytes that came since the last video frame was complete.
    since: Arc<AtomicUsize>,
    _task: AbortOnDropHandle<io::Result<()>>,
}

impl LocalProxy {
    /// Waits for the client, and takes it to the server at the other end of `far`.
    pub(super) async fn new(far: Box<dyn TcpOrTls>) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let at = listener.local_addr()?;
        let since = Arc::new(AtomicUsize::new(0));
        let task = tokio::spawn(carry(listener, far, Arc::clone(&since)));
        Ok(Self { at, since, _task: AbortOnDropHandle::new(task) })
    }

    /// Where the client finds what is at `far`. `None`: that is no address of a host.
    pub(super) fn local_url(&self, far: &Url) -> Option<Url> {
        // The scheme of an address cannot be changed to any other.
        let rest = far.as_str().split_once("://")?.1;
        let mut near: Url = format!("rtsp://{rest}").parse().ok()?;
        near.set_username("").ok()?;
        near.set_password(None).ok()?;
        near.set_ip_host(self.at.ip()).ok()?;
        near.set_port(Some(self.at.port())).ok()?;
        Some(near)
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
    since: Arc<AtomicUsize>,
) -> io::Result<()> {
    let (mut near, _) = listener.accept().await?;
    drop(listener);
    near.set_nodelay(true)?;
    let (mut from_near, to_near) = near.split();
    let (from_far, mut to_far) = split(far);
    tokio::select! {
        asked = copy(&mut from_near, &mut to_far) => asked.map(drop),
        answered = answer(from_far, to_near, &since) => answered,
    }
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
