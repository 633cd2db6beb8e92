//! What an inbound RTMP connection runs over: TCP, or TLS over TCP.

use live_core::url_signing::Protocol;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
};
use tokio_rustls::server::TlsStream;

/// The byte stream of a connection. Connections are compiled once for each, so that a plain player
/// carries no TLS state and takes no branch for it.
pub(super) trait Transport: AsyncRead + AsyncWrite + Unpin + Send {
    /// RTMP over this transport.
    const PROTOCOL: Protocol;

    /// The socket, for its options.
    fn tcp(&self) -> &TcpStream;
}

impl Transport for TcpStream {
    const PROTOCOL: Protocol = Protocol::Rtmp;

    fn tcp(&self) -> &TcpStream {
        self
    }
}

impl Transport for TlsStream<TcpStream> {
    const PROTOCOL: Protocol = Protocol::Rtmps;

    fn tcp(&self) -> &TcpStream {
        self.get_ref().0
    }
}
