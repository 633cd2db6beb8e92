//! The server on loopback sockets.

use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use proto::time::LogTime;
use sfu_turn::{
    Config, Error, Host, Https, Stream, Turn,
    protocol::{
        Route,
        framing::{channel_data, message_length},
        stun::{Builder, Message, attribute, method},
    },
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream, UdpSocket},
    sync::{mpsc, watch},
};
use tokio_rustls::{TlsConnector, rustls};

use crate::support::*;

const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const HTTP: &[u8; 16] = b"GET / HTTP/1.1\r\n";

async fn within<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(60), work).await.expect("it happens")
}

struct Node {
    _turn: Turn,
    address: SocketAddr,
    connector: TlsConnector,
    routes: watch::Sender<Vec<Route>>,
    ice_tcp: mpsc::Receiver<Vec<u8>>,
    http: mpsc::Receiver<Box<dyn Stream>>,
}

impl Node {
    async fn start(config: Config) -> Self {
        Self::with_ports(config, true, false).await
    }

    /// Its one TCP port is that of TURN, of HTTPS, or of both.
    async fn with_ports(mut config: Config, turn: bool, https: bool) -> Self {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let server = rustls::ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], made.signing_key.into())
            .unwrap();
        let mut roots = rustls::RootCertStore::empty();
        roots.add(made.cert.der().clone()).unwrap();
        let mut tls = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        tls.alpn_protocols = vec![b"stun.turn".to_vec()];
        let connector = TlsConnector::from(Arc::new(tls));
        // Another process may take a free port before the server does.
        for _ in 0..20 {
            let address = TcpListener::bind((LOOPBACK, 0)).await.unwrap().local_addr().unwrap();
            if turn {
                (config.udp_port, config.tcp_port) = (address.port(), address.port());
            }
            let (routes, remote_routes) = watch::channel(Vec::new());
            let ((to_ice, ice_tcp), (to_http, http)) = (mpsc::channel(1), mpsc::channel(1));
            let host = Host {
                bind: LOOPBACK,
                announced: vec![LOOPBACK],
                secret: SECRET.to_vec(),
                clock: Box::new(|| LogTime(0)),
                local_routes: Vec::new(),
                remote_routes,
                ice_tcp: Box::new(move |_, frame| to_ice.try_send(frame).is_ok()),
                http: Box::new(move |stream, _, _, _| to_http.try_send(stream).is_ok()),
                tls: Some(server.clone()),
                https: https.then_some(Https { address, send_timeout: Duration::from_secs(60) }),
            };
            match Turn::start(config.clone(), host).await {
                Err(Error::Bind(..)) => {}
                turn => {
                    return Self {
                        _turn: turn.unwrap(),
                        address,
                        connector,
                        routes,
                        ice_tcp,
                        http,
                    };
                }
            }
        }
        panic!("no free port");
    }

    async fn udp(&self) -> Client {
        let socket = UdpSocket::bind((LOOPBACK, 0)).await.unwrap();
        socket.connect(self.address).await.unwrap();
        Client::Udp(socket)
    }

    async fn tcp(&self) -> Client {
        Client::Stream(Box::new(TcpStream::connect(self.address).await.unwrap()))
    }

    async fn tls(&self) -> Client {
        let socket = TcpStream::connect(self.address).await.unwrap();
        let stream = self.connector.connect("localhost".try_into().unwrap(), socket);
        Client::Stream(Box::new(within(stream).await.unwrap()))
    }
}

enum Client {
    Udp(UdpSocket),
    Stream(Box<dyn Stream>),
}

impl Client {
    async fn send(&mut self, packet: &[u8]) {
        match self {
            Self::Udp(socket) => drop(socket.send(packet).await.unwrap()),
            Self::Stream(stream) => {
                // In two pieces, which splits every header.
                stream.write_all(&packet[..3]).await.unwrap();
                tokio::task::yield_now().await;
                stream.write_all(&packet[3..]).await.unwrap();
            }
        }
    }

    /// The next message; `None` when the connection has ended.
    async fn receive(&mut self) -> Option<Vec<u8>> {
        let mut packet = [0; 2_048];
        let length = match self {
            Self::Udp(socket) => within(socket.recv(&mut packet)).await.ok()?,
            Self::Stream(stream) => {
                within(stream.read_exact(&mut packet[..4])).await.ok()?;
                let length = message_length(*packet.first_chunk().unwrap()).unwrap();
                4 + within(stream.read_exact(&mut packet[4..length])).await.unwrap()
            }
        };
        Some(packet[..length].to_vec())
    }

    async fn ask(&mut self, request: Builder) -> u16 {
        self.send(&allocate().finish()).await;
        let challenge = self.receive().await.unwrap();
        let nonce = Message::parse(&challenge).unwrap().get(attribute::NONCE).unwrap();
        self.send(&signed(request, &user("ana"), nonce).finish()).await;
        code(&self.receive().await.unwrap())
    }
}

#[tokio::test]
async fn every_transport_relays_between_client_and_media_port_alone() {
    let node = Node::start(Config::default()).await;
    let media = UdpSocket::bind((LOOPBACK, 0)).await.unwrap();
    let stranger = std::net::UdpSocket::bind((LOOPBACK, 0)).unwrap();
    stranger.set_nonblocking(true).unwrap();
    let (peer, other) = (media.local_addr().unwrap(), stranger.local_addr().unwrap());
    node.routes.send_replace(vec![(peer, peer)]);
    for mut client in [node.udp().await, node.tcp().await, node.tls().await] {
        assert_eq!(client.ask(allocate()).await, 0);
        assert_eq!(client.ask(permit(peer)).await, 0);
        client.send(&send(other, b"refused")).await;
        client.send(&send(peer, b"hello")).await;
        let mut buffer = [0; 16];
        let (length, relayed) = within(media.recv_from(&mut buffer)).await.unwrap();
        assert_eq!(&buffer[..length], b"hello");
        assert!(stranger.recv(&mut buffer).is_err());

        stranger.send_to(b"refused", relayed).unwrap();
        media.send_to(b"welcome", relayed).await.unwrap();
        let data = client.receive().await.unwrap();
        let data = Message::parse(&data).unwrap();
        assert_eq!(data.get(attribute::DATA).unwrap(), b"welcome");
        assert_eq!(data.address(attribute::XOR_PEER_ADDRESS), Some(peer));

        assert_eq!(client.ask(bind(0x4001, peer)).await, 0);
        client.send(&channel_data(0x4001, b"odd")).await;
        let length = within(media.recv(&mut buffer)).await.unwrap();
        media.send_to(&buffer[..length], relayed).await.unwrap();
        assert_eq!(client.receive().await.unwrap(), b"\x40\x01\x00\x03odd\0");
        assert_eq!(client.ask(refresh(0)).await, 0);
    }
}

#[tokio::test]
async fn a_closed_connection_returns_its_quota() {
    let node = Node::start(Config { allocations_per_participant: 1, ..Config::default() }).await;
    let (mut first, mut second) = (node.tcp().await, node.udp().await);
    assert_eq!(first.ask(allocate()).await, 0);
    assert_eq!(second.ask(allocate()).await, 486);
    drop(first);
    within(async { while second.ask(allocate()).await != 0 {} }).await;
}

#[tokio::test]
async fn a_full_port_range_and_a_missing_family_are_refused() {
    let taken = UdpSocket::bind((LOOPBACK, 0)).await.unwrap();
    let port = taken.local_addr().unwrap().port();
    let config = Config { relay_port_min: port, relay_port_max: port, ..Config::default() };
    let node = Node::start(config).await;
    assert_eq!(node.udp().await.ask(allocate()).await, 508);
    let ipv6 = allocate().attribute(attribute::REQUESTED_ADDRESS_FAMILY, &[2, 0, 0, 0]);
    assert_eq!(node.udp().await.ask(ipv6).await, 440);
}

#[tokio::test]
async fn ice_tcp_and_http_are_handed_over_with_their_first_bytes() {
    let mut node = Node::start(Config { http: true, ..Config::default() }).await;
    let frame = [vec![0, 28], request(method::BINDING).finish()].concat();
    node.tcp().await.send(&frame).await;
    assert_eq!(within(node.ice_tcp.recv()).await, Some(frame));
    for mut client in [node.tcp().await, node.tls().await] {
        client.send(HTTP).await;
        let (mut stream, mut line) = (within(node.http.recv()).await.unwrap(), [0; 16]);
        within(stream.read_exact(&mut line)).await.unwrap();
        assert_eq!(&line, HTTP);
    }
}

#[tokio::test]
async fn unknown_protocols_and_by_default_http_are_closed() {
    let node = Node::start(Config::default()).await;
    for bytes in [HTTP, &[0xff; 16]] {
        let mut client = node.tcp().await;
        client.send(bytes).await;
        assert_eq!(client.receive().await, None);
    }
}

#[tokio::test]
async fn the_proxy_header_sets_the_mapped_address() {
    let node = Node::start(Config { proxy_protocol: true, ..Config::default() }).await;
    let mut client = node.tcp().await;
    client.send(b"PROXY TCP4 203.0.113.100 203.0.113.1 50000 443\r\n").await;
    client.send(&request(method::BINDING).finish()).await;
    let response = client.receive().await.unwrap();
    let mapped = Message::parse(&response).unwrap().address(attribute::XOR_MAPPED_ADDRESS);
    assert_eq!(mapped, Some(CLIENT));
}

#[tokio::test]
async fn the_https_port_serves_turn_only_if_it_is_shared_and_never_plain_http() {
    for is_shared in [true, false] {
        let mut node = Node::with_ports(Config::default(), is_shared, true).await;
        let (mut https, mut turn, mut plain) =
            (node.tls().await, node.tls().await, node.tcp().await);
        https.send(HTTP).await;
        assert!(within(node.http.recv()).await.is_some());
        turn.send(&allocate().finish()).await;
        assert_eq!(turn.receive().await.is_some(), is_shared);
        plain.send(HTTP).await;
        assert_eq!(plain.receive().await, None);
    }
}
