//! How long the kernel keeps a connection whose peer takes nothing (`TCP_USER_TIMEOUT`).
//!
//! The socket lies below TLS and HTTP when a response asks for more time, and a second descriptor
//! for it would halve the budget. So the wish is left where the next write finds it.

use std::{
    io::{self, IoSlice},
    ops::Deref,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use socket2::SockRef;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
};

/// Changes the send timeout of one [`TimedSocket`], from its next write on. The default belongs to
/// no socket.
#[derive(Clone, Debug, Default)]
pub struct SendTimeout {
    /// In seconds; 0: the socket's usual timeout.
    extended_s: Arc<AtomicU64>,
}

impl SendTimeout {
    /// Lets the peer take nothing for this long, if that is longer than usual.
    pub fn extend(&self, timeout: Duration) {
        self.extended_s.store(timeout.as_secs(), Ordering::Relaxed);
    }

    /// Returns to the usual timeout.
    pub fn restore(&self) {
        self.extended_s.store(0, Ordering::Relaxed);
    }
}

/// A connection that follows a [`SendTimeout`].
#[derive(Debug)]
pub struct TimedSocket {
    socket: TcpStream,
    usual: Duration,
    wanted: SendTimeout,
    /// The value of `wanted` that the kernel has.
    applied_s: u64,
}

impl TimedSocket {
    /// Gives a socket its `usual` timeout.
    #[must_use]
    pub fn new(socket: TcpStream, usual: Duration) -> Self {
        let timed = Self { socket, usual, wanted: SendTimeout::default(), applied_s: 0 };
        timed.tell_kernel();
        timed
    }

    /// What changes its timeout.
    #[must_use]
    pub const fn send_timeout(&self) -> &SendTimeout {
        &self.wanted
    }

    /// Applies a change at once, for writes that bypass [`AsyncWrite`].
    pub fn apply_timeout(&mut self) {
        let wanted_s = self.wanted.extended_s.load(Ordering::Relaxed);
        if wanted_s != self.applied_s {
            self.applied_s = wanted_s;
            self.tell_kernel();
        }
    }

    /// The socket, which keeps its present timeout.
    #[must_use]
    pub fn into_inner(self) -> TcpStream {
        self.socket
    }

    fn tell_kernel(&self) {
        let timeout = self.usual.max(Duration::from_secs(self.applied_s));
        if let Err(error) = SockRef::from(&self.socket).set_tcp_user_timeout(Some(timeout)) {
            tracing::debug!(%error, "the send timeout was refused");
        }
    }
}

impl Deref for TimedSocket {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        &self.socket
    }
}

impl AsyncRead for TimedSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_read(context, into)
    }
}

impl AsyncWrite for TimedSocket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        from: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.apply_timeout();
        Pin::new(&mut self.socket).poll_write(context, from)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        from: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.apply_timeout();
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
    use tokio::{io::AsyncWriteExt as _, net::TcpListener};

    use super::{Duration, SockRef, TcpStream, TimedSocket};

    async fn seconds_after_a_write(socket: &mut TimedSocket) -> u64 {
        socket.write_all(b"x").await.unwrap();
        SockRef::from(&socket.socket).tcp_user_timeout().unwrap().unwrap().as_secs()
    }

    #[tokio::test]
    async fn a_timeout_is_extended_and_restored_but_never_shortened() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let mut socket = TimedSocket::new(socket, Duration::from_secs(10));
        let timeout = socket.send_timeout().clone();
        assert_eq!(seconds_after_a_write(&mut socket).await, 10);

        timeout.extend(Duration::from_secs(90));
        assert_eq!(seconds_after_a_write(&mut socket).await, 90);
        timeout.restore();
        assert_eq!(seconds_after_a_write(&mut socket).await, 10);
        timeout.extend(Duration::from_secs(2));
        assert_eq!(seconds_after_a_write(&mut socket).await, 10);
    }
}
