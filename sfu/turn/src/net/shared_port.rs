//! The TCP port that TURN, ICE-TCP, HTTP and TLS share, told apart by the client's first bytes.

use std::{
    io::{self, Cursor, ErrorKind},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};

use platform_runtime::{descriptors, descriptors::TimedSocket};
use socket2::SockRef;
use tokio::{
    io::AsyncReadExt as _,
    net::{TcpListener, TcpStream},
    task::JoinSet,
    time::timeout,
};
use tokio_rustls::TlsAcceptor;

use super::{Host, Http, Https, Shared, Stream, count, stream};
use crate::{
    config::Config,
    error::Error,
    protocol::{
        Refusal,
        framing::{self, Prefix, Protocol},
        proxy::{self, Header},
    },
};

/// Connections that may wait to be accepted. Clients come by thousands when another server fails,
/// and tokio asks for only 128.
const BACKLOG: i32 = 4_096;
/// Connections beyond the node's quota of allocations: room for those still in their handshake.
const HANDSHAKES_MAX: usize = 4_096;
/// The time for the PROXY header, the TLS handshake and the first bytes together.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(10);
/// The kernel closes a connection whose bytes stay unacknowledged for this long.
const ACKNOWLEDGED_WITHIN: Duration = Duration::from_secs(30);
/// By preference. rustls refuses a client that offers only others (RFC 7443, RFC 8833).
const ALPN: [&str; 7] =
    ["h2", "http/1.1", "http/1.0", "stun.turn", "stun.nat-discovery", "webrtc", "c-webrtc"];

/// A listener, and what it serves.
pub(super) struct Port {
    address: SocketAddr,
    /// It is `turn.tcp_port`, with ICE-TCP and the `[turn]` settings.
    is_turn: bool,
    /// It is `tls.port`.
    is_https: bool,
    send_timeout: Duration,
    tls: Option<TlsAcceptor>,
}

impl Port {
    pub(super) async fn bind(&self) -> Result<TcpListener, Error> {
        let setting = if self.is_https { "tls.port" } else { "turn.tcp_port" };
        let failed = |error| Error::Bind(setting, self.address, error);
        let listener = TcpListener::bind(self.address).await.map_err(failed)?;
        SockRef::from(&listener).listen(BACKLOG).map_err(failed)?;
        Ok(listener)
    }
}

/// No port, one or two.
pub(super) fn ports(config: &Config, host: &Host) -> Vec<Port> {
    let tls = host.tls.clone().map(|mut tls| {
        tls.alpn_protocols.splice(..0, ALPN.map(Vec::from));
        TlsAcceptor::from(Arc::new(tls))
    });
    let mut ports = Vec::new();
    if let Some(Https { address, send_timeout }) = host.https {
        let is_turn = address.port() == config.tcp_port;
        ports.push(Port { address, is_turn, is_https: true, send_timeout, tls: tls.clone() });
    }
    if config.tcp_port != 0 && !ports.iter().any(|port| port.is_turn) {
        let address = SocketAddr::new(host.bind, config.tcp_port);
        let send_timeout = ACKNOWLEDGED_WITHIN;
        ports.push(Port { address, is_turn: true, is_https: false, send_timeout, tls });
    }
    ports
}

/// A connection whose protocol is known.
enum Detected {
    /// With the label of its transport.
    Turn(Box<dyn Stream>, &'static str),
    /// With its first frame.
    IceTcp(std::net::TcpStream, Vec<u8>),
    Http(Box<dyn Stream>, Http),
    Unknown,
}

pub(super) async fn serve(listener: TcpListener, port: Arc<Port>, shared: Arc<Shared>) {
    let connections_max = shared.config.allocations_max as usize + HANDSHAKES_MAX;
    let mut tasks = JoinSet::new();
    loop {
        let (socket, address) = descriptors::accept(&listener, "TURN or HTTPS").await;
        while tasks.try_join_next().is_some() {}
        if tasks.len() < connections_max {
            tasks.spawn(dispatch(socket, address, Arc::clone(&port), Arc::clone(&shared)));
        } else {
            count(Refusal::Capacity);
        }
    }
}

async fn dispatch(
    socket: TcpStream,
    mut address: SocketAddr,
    port: Arc<Port>,
    shared: Arc<Shared>,
) {
    let mut socket = TimedSocket::new(socket, port.send_timeout);
    let send_timeout = socket.send_timeout().clone();
    let handshake = async {
        socket.set_nodelay(true)?;
        if port.is_turn && shared.config.proxy_protocol {
            address = read_proxy_header(&mut socket).await?.unwrap_or(address);
        }
        detect(socket, port.tls.as_ref()).await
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
        Detected::Turn(..) | Detected::IceTcp(..) if !port.is_turn => count(Refusal::Protocol),
        Detected::Turn(stream, transport) => {
            record("turn", true);
            stream::serve(stream, address, transport, shared).await;
        }
        Detected::IceTcp(socket, frame) => record("ice_tcp", (shared.host.ice_tcp)(socket, frame)),
        Detected::Http(stream, kind) => {
            let is_tls = kind != Http::Plain;
            let is_served = (port.is_https && is_tls) || (port.is_turn && shared.config.http);
            let scheme = if is_tls { "https" } else { "http" };
            record(scheme, is_served && (shared.host.http)(stream, address, kind, send_timeout));
        }
        Detected::Unknown => count(Refusal::Protocol),
    }
}

async fn detect(mut socket: TimedSocket, tls: Option<&TlsAcceptor>) -> io::Result<Detected> {
    let mut prefix = Prefix::default();
    socket.read_exact(&mut prefix).await?;
    Ok(match (framing::detect(&prefix), tls) {
        (Some(Protocol::Turn), _) => Detected::Turn(rewind(prefix, socket), "tcp"),
        (Some(Protocol::Http), _) => Detected::Http(rewind(prefix, socket), Http::Plain),
        (Some(Protocol::IceTcp(length)), _) => {
            let mut frame = vec![0; length];
            prefix.as_slice().chain(&mut socket).read_exact(&mut frame).await?;
            Detected::IceTcp(socket.into_inner().into_std()?, frame)
        }
        (Some(Protocol::Tls), Some(tls)) => {
            let mut inner = tls.accept(rewind(prefix, socket)).await?;
            inner.read_exact(&mut prefix).await?;
            let is_h2 = inner.get_ref().1.alpn_protocol() == Some(b"h2");
            let kind = if is_h2 { Http::H2 } else { Http::Tls };
            match framing::detect(&prefix) {
                Some(Protocol::Turn) => Detected::Turn(rewind(prefix, inner), "tls"),
                Some(Protocol::Http) => Detected::Http(rewind(prefix, inner), kind),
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
async fn read_proxy_header(socket: &mut TimedSocket) -> io::Result<Option<SocketAddr>> {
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
