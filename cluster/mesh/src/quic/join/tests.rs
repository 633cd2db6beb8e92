//! Tests of join connections on loopback, and of their separation from links.

use proto::{id::NodeId, level::Level};
use quinn::Endpoint;
use tokio::sync::mpsc;

use super::{Acceptor, Arrival, Client, tls};
use crate::{
    ConnectionClass, Incoming, QuicTransport, Service, Transport,
    pki::{Authority, Identity},
    quic::{dial::greet, hello},
};

fn identity(authority: &Authority, node: u16) -> Identity {
    let (certificate, key) = authority.issue(NodeId(node)).unwrap();
    Identity::from_pem(&authority.certificate, &certificate, &key).unwrap()
}

fn listen(node: u16, identity: &Identity) -> (QuicTransport, Incoming, mpsc::Receiver<Arrival>) {
    let (address, levels) = (([127, 0, 0, 1], 0).into(), Level::BASE..=Level::MAX);
    let (transport, incoming) =
        QuicTransport::listen(NodeId(node), address, identity, levels).unwrap();
    let (acceptor, arrivals) = Acceptor::new(Some(identity)).unwrap();
    transport.accept_joins(acceptor);
    (transport, incoming, arrivals)
}

/// Retries as a node does: a busy machine may miss a handshake's deadline.
async fn eventually<T>(attempt: impl AsyncFn() -> Option<T>) -> T {
    let mut ticks = tokio::time::interval(std::time::Duration::from_millis(500));
    for _ in 0..30 {
        ticks.tick().await;
        if let Some(outcome) = attempt().await {
            return outcome;
        }
    }
    panic!("every attempt failed");
}

#[tokio::test]
async fn no_connection_without_a_certificate_reaches_a_mesh_service() {
    let (node, mut incoming, mut arrivals) =
        listen(1, &identity(&Authority::generate().unwrap(), 1));
    let address = node.address().unwrap();
    let endpoint = Endpoint::client(([127, 0, 0, 1], 0).into()).unwrap();
    for (mark, protocol) in [
        (b"unmarked", &b"stoa/1"[..]),
        (b"unmarked", b"stoa/2"),
        (b"unmarked", tls::PROTOCOL),
        (tls::MARK, b"stoa/1"),
        (tls::MARK, b"stoa/2"),
    ] {
        let config = tls::client(mark, protocol).unwrap();
        if let Ok(connection) = endpoint.connect_with(config, address, tls::NAME).unwrap().await {
            assert!(greet(&connection, &hello(NodeId(2), ConnectionClass::Main)).await.is_err());
        }
    }
    tokio::spawn(async move {
        while let Some(Arrival::Request(exchange)) = arrivals.recv().await {
            let binding = exchange.binding;
            exchange.respond(&binding.0).await;
        }
    });
    let (binding, response) = eventually(async || {
        let client = Client::connect(&address.to_string()).await.ok()?;
        Some((client.binding, client.request(&[Service::Hello as u8, 0, 0, 0, 0]).await.ok()?))
    })
    .await;
    assert_eq!(response, binding.0, "the acceptor answers, and both ends have one binding");
    assert!(incoming.try_recv().is_err());
    assert!(node.peers().borrow().is_empty());
}

#[tokio::test]
async fn a_ca_counts_only_if_it_signed_the_servers_certificate() {
    let [genuine, other] = [(); 2].map(|()| identity(&Authority::generate().unwrap(), 1));
    let mixed = Identity { authority: genuine.authority.clone(), ..other };
    for (identity, expected) in [(&genuine, Some(genuine.authority())), (&mixed, None)] {
        let (node, _incoming, _arrivals) = listen(1, identity);
        let address = node.address().unwrap().to_string();
        let client = eventually(async || Client::connect(&address).await.ok()).await;
        assert_eq!(client.authority().as_deref(), expected);
    }
}

#[tokio::test]
async fn a_node_that_replays_an_old_membership_accepts_todays_leader() {
    let authority = Authority::generate().unwrap();
    let [(leader, ..), (joiner, _incoming, _)] =
        [2, 4].map(|id| listen(id, &identity(&authority, id)));
    joiner.set_nodes([(NodeId(1), String::new())].into());
    leader.set_nodes([(NodeId(4), joiner.address().unwrap().to_string())].into());
    eventually(async || joiner.peers().borrow().get(&NodeId(2)).copied()).await;
}
