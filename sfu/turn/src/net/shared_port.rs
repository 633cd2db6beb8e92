//! The TCP port that TURN, ICE-TCP, HTTP and TLS share, told apart by the client's first bytes.

use std::{
    io::{self, Cursor, ErrorKind},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};

use socket2::SockRef;
use tokio::{
    io::AsyncReadExt as _,
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;

use super::{Shared, Stream, count, stream};
use crate::protocol::{
    Refusal,
    framing::{self, Prefix, Protocol},
    proxy::{self, Header},
};

/// Connections beyond the node's quota of allocations: room for those still in their handshake.
const HANDSHAKES_MAX: usize = 4_096;
/// The time for the PROXY header, the TLS handshake and the first bytes together.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(10);
/// The kernel closes a connection whose bytes stay unacknowledged for this long.
const ACKNOWLEDGED_WITHIN: Duration = Duration::from_secs(30);
/// The pause after the system ran out of file descriptors or memory.
const ACCEPT_AGAIN_AFTER: Duration = Duration::from_millis(50);

/// A connection whose protocol is known.
enum Detected {
    /// With the label of its transport.
    Turn(Box<dyn Stream>, &'static str),
    /// With its first frame.
    IceTcp(std::net::TcpStream, Vec<u8>),
    /// With its scheme.
    Http(Box<dyn Stream>, &'static str),
    Unknown,
}

pub(super) async fn serve(
    listener: TcpListener,
    tls: watch::Receiver<Option<TlsAcceptor>>,
    shared: Arc<Shared>,
) {
    let connections_max = shared.config.allocations_max as usize + HANDSHAKES_MAX;
    let mut tasks = JoinSet::new();
    loop {
        let accepted = listener.accept().await;
        while tasks.try_join_next().is_some() {}
        match accepted {
            Ok(_) if tasks.len() >= connections_max => count(Refusal::Capacity),
            Ok((socket, address)) => {
                tasks.spawn(dispatch(socket, address, tls.borrow().clone(), Arc::clone(&shared)));
            }
            Err(error) if error.kind() == ErrorKind::ConnectionAborted => {}
            Err(error) => {
                tracing::warn!(%error, "TURN connections cannot be accepted");
                sleep(ACCEPT_AGAIN_AFTER).await;
            }
        }
    }
}

async fn dispatch(
    mut socket: TcpStream,
    mut address: SocketAddr,
    tls: Option<TlsAcceptor>,
    shared: Arc<Shared>,
) {
    let handshake = async {
        socket.set_nodelay(true)?;
        SockRef::from(&socket).set_tcp_user_timeout(Some(ACKNOWLEDGED_WITHIN))?;
        if shared.config.proxy_protocol {
            address = read_proxy_header(&mut socket).await?.unwrap_or(address);
        }
        detect(socket, tls).await
    };
    let Ok(Ok(detected)) = timeout(HANDSHAKE_WITHIN, handshake).await else {
        return count(Refusal::Handshake);
    };
    let record = |protocol: &'static str, is_taken| {
        if is_taken {
            metrics::counter!("stoa_turn_connections_total", "protocol" => protocol).increment(1);
        } else {
            count(Refusal::Protocol);
        }
    };
    match detected {
        Detected::Turn(stream, transport) => {
            record("turn", true);
            stream::serve(stream, address, transport, shared).await;
        }
        Detected::IceTcp(socket, frame) => record("ice_tcp", (shared.host.ice_tcp)(socket, frame)),
        Detected::Http(stream, scheme) => {
            record(scheme, shared.config.http && (shared.host.http)(stream, address, scheme));
        }
        Detected::Unknown => count(Refusal::Protocol),
    }
}

async fn detect(mut socket: TcpStream, tls: Option<TlsAcceptor>) -> io::Result<Detected> {
    let mut prefix = Prefix::default();
    socket.read_exact(&mut prefix).await?;
    Ok(match (framing::detect(&prefix), tls) {
        (Some(Protocol::Turn), _) => Detected::Turn(rewind(prefix, socket), "tcp"),
        (Some(Protocol::Http), _) => Detected::Http(rewind(prefix, socket), "http"),
        (Some(Protocol::IceTcp(length)), _) => {
            let mut frame = vec![0; length];
            prefix.as_slice().chain(&mut socket).read_exact(&mut frame).await?;
            Detected::IceTcp(socket.into_std()?, frame)
        }
        (Some(Protocol::Tls), Some(tls)) => {
            let mut inner = tls.accept(rewind(prefix, socket)).await?;
            inner.read_exact(&mut prefix).await?;
            match framing::detect(&prefix) {
                Some(Protocol::Turn) => Detected::Turn(rewind(prefix, inner), "tls"),
                Some(Protocol::Http) => Detected::Http(rewind(prefix, inner), "https"),
                _ => Detected::Unknown,
            }
        }
        _ => Detected::Unknown,
    })
}

/// The stream as it was before `prefix` was read.
fn rewind(prefix: Prefix, stream: impl Stream + 'static) -> Box<dyn Stream> {
    let (reader, writer) = tokio::io::split(stream);
    Box::new(tokio::io::join(Cursor::new(prefix).chain(reader), writer))
}

/// Reads the header and nothing beyond it.
async fn read_proxy_header(socket: &mut TcpStream) -> io::Result<Option<SocketAddr>> {
    let mut header = Vec::new();
    loop {
        match proxy::parse(&header).ok_or(ErrorKind::InvalidData)? {
            Header::Source(source) => return Ok(source),
            Header::Needs(length) => {
                let mut more = vec![0; length];
                socket.read_exact(&mut more).await?;
                header.extend(more);
            }
        }
    }
}
