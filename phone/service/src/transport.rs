//! The sockets of SIP: one for UDP, and connections over TCP and TLS.

use std::{
    collections::HashMap,
    io,
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use cluster_http::rate_limit::network_of;
use live_origin::{Dialer, TcpOrTls};
use parking_lot::Mutex;
use phone_core::{
    flow::{Flow, Listener, Transport},
    message::{MESSAGE_BYTES_MAX, Malformed, Message},
};
use platform_runtime::{descriptors, spawn};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream, UdpSocket},
    sync::mpsc,
    time::{Instant, sleep_until, timeout},
};
use tokio_rustls::TlsAcceptor;

use crate::{
    PhoneParts,
    service::{Phone, count_dropped},
    traces::SipTraceKind,
};

/// Accepted connections, and those of one address. A carrier may open one for each call.
const CONNECTIONS_MAX: usize = 4_096;
const CONNECTIONS_OF_ADDRESS_MAX: usize = 256;
/// How a client begins TLS (RFC 8446 section 5.1).
const TLS_HANDSHAKE: &[u8] = &[22, 3];
/// Messages that wait for one connection.
const QUEUE_MAX: usize = 512;
/// How long a connection lasts after its start, and after its last message of a call.
const UNUSED_LASTS: Duration = Duration::from_secs(120);
const USED_LASTS: Duration = Duration::from_hours(1);
/// How long it lasts after a trunk's last OPTIONS or keep-alive.
const PROBED_LASTS: Duration = Duration::from_mins(5);
/// For a handshake, and for a peer to take a message.
const PEER_WITHIN: Duration = Duration::from_secs(10);
/// A client's keep-alive, and the response to it (RFC 5626 section 4.4.1).
pub(crate) const PING: &[u8] = b"\r\n\r\n";
const PONG: &[u8] = b"\r\n";

/// The messages that wait for one connection.
type SendQueue = mpsc::Sender<Vec<u8>>;

/// Which messages a connection may carry.
#[derive(PartialEq, Eq, Hash)]
struct ConnectionKey {
    transport: Transport,
    peer: SocketAddr,
    /// The name that we have checked in the peer's certificate. Another domain at the same address
    /// gets a connection of its own (RFC 5923).
    checked_name: Option<String>,
}

impl ConnectionKey {
    /// That of the connection which we open for a flow, or else of the one that its peer has.
    fn of(flow: &Flow) -> Self {
        let Some(Listener { address, host }) = &flow.listener else { return Self::accepted(flow) };
        let checked_name = (flow.transport == Transport::Tls).then(|| host.to_ascii_lowercase());
        Self { transport: flow.transport, peer: *address, checked_name }
    }

    const fn accepted(flow: &Flow) -> Self {
        Self { transport: flow.transport, peer: flow.peer, checked_name: None }
    }
}

/// What sends.
pub(crate) struct Sockets {
    udp: UdpSocket,
    port: u16,
    tls_port: Option<u16>,
    connections: Mutex<HashMap<ConnectionKey, SendQueue>>,
    /// The accepted connections of each address.
    accepted: Mutex<HashMap<IpAddr, usize>>,
    dialer: Dialer,
}

/// Tells a call or a registration that the connection which it has last sent by has closed.
pub(crate) enum ConnectionWatch {
    /// There is nothing to tell.
    Idle,
    Open(SendQueue),
    Closed,
}

impl ConnectionWatch {
    /// Cancel safe.
    pub(crate) async fn closed(&self) {
        match self {
            Self::Idle => std::future::pending().await,
            Self::Open(queue) => queue.closed().await,
            Self::Closed => {}
        }
    }
}

/// What accepts connections.
pub(crate) struct Listeners(Vec<(TcpListener, Option<TlsAcceptor>)>);

impl Sockets {
    pub(crate) async fn bind(node: &PhoneParts) -> io::Result<(Self, Listeners)> {
        let (tcp, udp) = bind_both(node.listen).await?;
        let address = tcp.local_addr()?;
        let mut listeners = vec![(tcp, None)];
        let mut tls_port = None;
        if let Some((address, config)) = &node.listen_tls {
            let listener = TcpListener::bind(address).await?;
            tls_port = Some(listener.local_addr()?.port());

            // A peer that shares an OpenSSL connection between two threads loses what it writes
            // while it reads a ticket. Connections last for hours, so resuming one saves little.
            let mut config = config.clone();
            config.send_tls13_tickets = 0;
            listeners.push((listener, Some(TlsAcceptor::from(Arc::new(config)))));
        }

        tracing::info!(%address, tls_port, "listening for SIP");
        let sockets = Self {
            udp,
            port: address.port(),
            tls_port,
            connections: Mutex::default(),
            accepted: Mutex::default(),
            dialer: node.authorities.dialer(),
        };
        Ok((sockets, Listeners(listeners)))
    }

    /// Without a listener for TLS, a peer reaches us only by the connection that we have opened.
    pub(crate) fn port(&self, transport: Transport) -> u16 {
        self.tls_port.filter(|_| transport == Transport::Tls).unwrap_or(self.port)
    }

    fn connection(&self, flow: &Flow) -> Option<mpsc::Sender<Vec<u8>>> {
        let connections = self.connections.lock();
        let open = |key| connections.get(&key).filter(|queue| !queue.is_closed());
        open(ConnectionKey::accepted(flow)).or_else(|| open(ConnectionKey::of(flow))).cloned()
    }

    /// Watches the connection by which a message was just sent.
    pub(crate) fn watch(&self, flow: &Flow) -> ConnectionWatch {
        if flow.transport == Transport::Udp {
            return ConnectionWatch::Idle;
        }
        self.connection(flow).map_or(ConnectionWatch::Closed, ConnectionWatch::Open)
    }

    fn open_queue(&self, flow: &Flow) -> (SendQueue, mpsc::Receiver<Vec<u8>>) {
        let (sender, queue) = mpsc::channel(QUEUE_MAX);
        self.connections.lock().insert(ConnectionKey::of(flow), sender.clone());
        (sender, queue)
    }

    /// Forgets a connection whose queue was dropped, unless another has taken its place.
    fn forget(&self, flow: &Flow, outcome: io::Result<()>) {
        if let Err(error) = outcome {
            tracing::debug!(peer = %flow.peer, %error, "SIP connection failed");
        }
        let key = ConnectionKey::of(flow);
        let mut connections = self.connections.lock();
        if connections.get(&key).is_some_and(mpsc::Sender::is_closed) {
            connections.remove(&key);
        }
    }

    async fn dial(
        &self,
        listener: &Listener,
        transport: Transport,
    ) -> io::Result<Box<dyn TcpOrTls>> {
        let Listener { address, host } = listener;
        let dialled = self.dialer.dial(host, &[*address], transport == Transport::Tls).await;
        dialled.map_err(|error| {
            let cause = platform_outbound::explain(&error).replace("SSL_CERT_FILE", "sip.ca_file");
            let text = format!("no {} connection to {address}: {cause}", transport.name());
            io::Error::new(error.kind(), text)
        })
    }

    fn admit(&self, address: IpAddr) -> bool {
        let mut accepted = self.accepted.lock();
        let network = network_of(address);
        let has_room = accepted.values().sum::<usize>() < CONNECTIONS_MAX
            && accepted.get(&network).is_none_or(|count| *count < CONNECTIONS_OF_ADDRESS_MAX);
        if has_room {
            *accepted.entry(network).or_default() += 1;
        }
        has_room
    }

    fn release(&self, address: IpAddr) {
        let mut accepted = self.accepted.lock();
        match accepted.get_mut(&network_of(address)) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = accepted.remove(&network_of(address)),
        }
    }
}

impl Listeners {
    pub(crate) fn serve(self, phone: &Arc<Phone>) {
        phone.spawn(receive_datagrams(Arc::clone(phone)));
        for (listener, tls) in self.0 {
            phone.spawn(accept(Arc::clone(phone), listener, tls));
        }
    }
}

impl Phone {
    /// Sends a message, and connects first if it must. SIP notices by itself what is lost.
    pub(crate) fn send(self: &Arc<Self>, flow: &Flow, bytes: Vec<u8>) {
        self.traces.record(SipTraceKind::Sent, flow, &bytes);
        let trace = self.traces.of_message(&bytes);

        // A restored call knows its peer's address, and so passes no resolver.
        let sent = if platform_outbound::trial::is_on() {
            Err("this is a trial of a backup".to_owned())
        } else if flow.transport == Transport::Udp {
            self.sockets.udp.try_send_to(&bytes, flow.peer).map(drop).map_err(|it| it.to_string())
        } else {
            self.queue(flow, bytes).map_err(str::to_owned)
        };
        if let Err(cause) = sent {
            count_dropped("unsent");
            trace.note(&format!("not sent: {cause}"));
        }
    }

    fn queue(self: &Arc<Self>, flow: &Flow, bytes: Vec<u8>) -> Result<(), &'static str> {
        let connection = self.sockets.connection(flow).or_else(|| {
            let listener = flow.listener.clone().filter(|_| bytes != PING)?;
            Some(self.reconnect(listener, flow.transport))
        });
        let connection = connection.ok_or("the connection has closed")?;
        connection.try_send(bytes).map_err(|_| "the connection takes no more")
    }

    /// Takes a message, and returns whether it belongs to a call or a registration.
    fn receive(self: &Arc<Self>, bytes: &[u8], flow: &Flow) -> bool {
        self.traces.record(SipTraceKind::Received, flow, bytes);
        self.dispatch(bytes, flow)
    }

    /// Opens a connection whose queue exists at once, so that a failure to connect is its closing.
    fn reconnect(self: &Arc<Self>, listener: Listener, transport: Transport) -> SendQueue {
        let flow = Flow { transport, peer: listener.address, listener: Some(listener.clone()) };
        let (sender, mut queue) = self.sockets.open_queue(&flow);
        let phone = Arc::clone(self);
        self.spawn(async move {
            let outcome = match phone.sockets.dial(&listener, transport).await {
                Ok(stream) => converse(&phone, stream, &flow, queue).await,
                Err(error) => {
                    // Before the queue closes, because that ends the calls which wait for it.
                    while let Ok(message) = queue.try_recv() {
                        count_dropped("unsent");
                        phone.traces.of_message(&message).note_connect_failure(&error.to_string());
                    }
                    drop(queue);
                    Err(error)
                }
            };
            phone.sockets.forget(&flow, outcome);
        });
        sender
    }

    /// The server that a call or a registration begins with, and the others. An only server is
    /// connected to at once, so that the error says why that fails.
    pub(crate) async fn first_and_spares(
        self: &Arc<Self>,
        servers: &[Flow],
    ) -> io::Result<(Flow, Vec<Flow>)> {
        let (first, spares) = servers.split_first().ok_or(io::ErrorKind::NotFound)?;
        if spares.is_empty() {
            self.connect(first).await?;
        }
        Ok((first.clone(), spares.to_vec()))
    }

    /// Opens the connection of a flow, unless it is open or needs none.
    pub(crate) async fn connect(self: &Arc<Self>, flow: &Flow) -> io::Result<()> {
        let is_needed = flow.transport != Transport::Udp && self.sockets.connection(flow).is_none();
        let Some(listener) = flow.listener.as_ref().filter(|_| is_needed) else {
            return Ok(());
        };
        let stream = self.sockets.dial(listener, flow.transport).await?;
        // Another call may have connected meanwhile.
        if self.sockets.connection(flow).is_none() {
            self.spawn(self.attach(stream, Flow { peer: listener.address, ..flow.clone() }));
        }
        Ok(())
    }

    /// Makes a connection known at once, and returns the task that serves it.
    fn attach(
        self: &Arc<Self>,
        stream: Box<dyn TcpOrTls>,
        flow: Flow,
    ) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send>> {
        let (_, queue) = self.sockets.open_queue(&flow);
        let phone = Arc::clone(self);
        spawn::boxed(async move {
            let outcome = converse(&phone, stream, &flow, queue).await;
            phone.sockets.forget(&flow, outcome);
        })
    }
}

/// A socket for both families reports IPv4 as mapped into IPv6.
pub(crate) const fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

async fn receive_datagrams(phone: Arc<Phone>) {
    let mut buffer = vec![0; MESSAGE_BYTES_MAX];
    loop {
        let Ok((len, peer)) = phone.sockets.udp.recv_from(&mut buffer).await else { continue };
        let datagram = buffer.get(..len).unwrap_or_default().trim_ascii_start();
        if !datagram.is_empty() {
            phone.receive(
                datagram,
                &Flow { transport: Transport::Udp, peer: canonical(peer), listener: None },
            );
        }
    }
}

async fn accept(phone: Arc<Phone>, listener: TcpListener, tls: Option<TlsAcceptor>) {
    loop {
        let (socket, peer) = descriptors::accept(&listener, "SIP").await;
        let peer = canonical(peer);
        if phone.sockets.admit(peer.ip()) {
            phone.spawn(serve_accepted(Arc::clone(&phone), socket, peer, tls.clone()));
        } else {
            count_dropped("connection");
        }
    }
}

async fn serve_accepted(
    phone: Arc<Phone>,
    socket: TcpStream,
    peer: SocketAddr,
    tls: Option<TlsAcceptor>,
) {
    let _ = socket.set_nodelay(true);
    let flow = |transport| Flow { transport, peer, listener: None };
    match tls {
        None => phone.attach(Box::new(socket), flow(Transport::Tcp)).await,
        Some(tls) => match timeout(PEER_WITHIN, tls.accept(socket)).await {
            Ok(Ok(stream)) => phone.attach(Box::new(stream), flow(Transport::Tls)).await,
            Ok(Err(error)) if error.kind() == io::ErrorKind::InvalidData => {
                let remedy = "check that the carrier speaks TLS and trusts the node's certificate";
                phone.note_failed_handshake(peer.ip(), &format!("{error}; {remedy}"));
            }
            Ok(Err(_)) | Err(_) => count_dropped("handshake"),
        },
    }
    phone.sockets.release(peer.ip());
}

async fn converse(
    phone: &Arc<Phone>,
    mut stream: Box<dyn TcpOrTls>,
    flow: &Flow,
    mut queue: mpsc::Receiver<Vec<u8>>,
) -> io::Result<()> {
    let mut buffer = Vec::new();
    let mut closes_at = Instant::now() + UNUSED_LASTS;
    loop {
        tokio::select! {
            read = stream.read_buf(&mut buffer) => {
                if read? == 0 {
                    return Ok(());
                }
                if flow.transport == Transport::Tcp && buffer.starts_with(TLS_HANDSHAKE) {
                    let cause = "it came to the port for plain SIP; give the carrier sip.tls_port";
                    phone.note_failed_handshake(flow.peer.ip(), cause);
                    return Ok(());
                }
                let taken = take_messages(phone, &mut buffer, flow);
                let taken = taken.inspect_err(|_| count_dropped("malformed"));
                closes_at = closes_at.max(Instant::now() + taken.map_err(io::Error::other)?);
            }
            Some(bytes) = queue.recv() => {
                // Only calls and registrations send it.
                if bytes == PING {
                    closes_at = Instant::now() + USED_LASTS;
                }
                timeout(PEER_WITHIN, stream.write_all(&bytes)).await??;
                timeout(PEER_WITHIN, stream.flush()).await??;
            }
            () = sleep_until(closes_at) => return Ok(()),
        }
    }
}

/// Dispatches the whole messages of a connection, and returns for how long they keep it open.
fn take_messages(
    phone: &Arc<Phone>,
    buffer: &mut Vec<u8>,
    flow: &Flow,
) -> Result<Duration, Malformed> {
    let received_len = buffer.len();
    let mut is_used = false;
    loop {
        if buffer.starts_with(PING) {
            phone.send(flow, PONG.to_vec());
        }
        buffer.drain(..buffer.len() - buffer.trim_ascii_start().len());
        let Some(len) = Message::length_in_stream(buffer)? else { break };
        is_used |= phone.receive(buffer.drain(..len).as_slice(), flow);
    }

    // Other senders cannot hold a connection by probing, nor anyone by half a message.
    let is_of_trunk = || flow.listener.is_some() || phone.is_source_of_trunk(flow.peer.ip());
    Ok(if is_used {
        USED_LASTS
    } else if buffer.len() < received_len && is_of_trunk() {
        PROBED_LASTS
    } else {
        Duration::ZERO
    })
}

/// Binds one port for TCP and UDP. A port that the kernel picks for one may be taken for the other.
async fn bind_both(address: SocketAddr) -> io::Result<(TcpListener, UdpSocket)> {
    const PICKS_MAX: usize = 16;

    let mut picks = 0;
    loop {
        let tcp = TcpListener::bind(address).await?;
        picks += 1;
        match UdpSocket::bind(tcp.local_addr()?).await {
            Ok(udp) => return Ok((tcp, udp)),
            Err(_) if address.port() == 0 && picks < PICKS_MAX => {}
            Err(error) => return Err(error),
        }
    }
}
