//! Tests of forwarding between gateways on a mesh in memory.

use axum::{
    Router,
    extract::{ConnectInfo, Request, WebSocketUpgrade},
    routing::{any, get},
};
use cluster_http::part::Routes;
use cluster_log::LogClient;
use cluster_mesh::MemoryNetwork;
use futures_util::{FutureExt as _, SinkExt as _, StreamExt as _};
use state_registry::DOMAINS;
use tokio::net::TcpListener;
use tokio_tungstenite::{connect_async, tungstenite::Message};

use super::*;
use crate::{Gateway, testing};

const NEAR: NodeId = NodeId(1);
const FAR: NodeId = NodeId(2);
const WITHIN: Duration = Duration::from_secs(30);

fn forwarder(network: &MemoryNetwork, node: NodeId) -> Arc<MeshForwarder> {
    Arc::new(MeshForwarder::new(Mesh::in_memory(network, node)))
}

/// A forwarder, beside a gateway at [`FAR`] with these routes, which get that gateway's forwarder.
async fn beside(routes: impl FnOnce(Arc<MeshForwarder>) -> Router) -> Arc<MeshForwarder> {
    let network = MemoryNetwork::default();
    let log = LogClient::in_memory(DOMAINS, FAR, || testing::clock().now());
    let config = testing::config().gateway;
    let far = forwarder(&network, FAR);
    let api = config.api_state(log, testing::clock());
    let gateway = Gateway::new(config, api, Arc::clone(&far), Routes::default());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let routes = routes(far);
    let mut server =
        async move { gateway.serve(listener, routes, std::future::pending()).await }.boxed();
    assert!((&mut server).now_or_never().is_none(), "it listens from its first poll on");
    tokio::spawn(server);
    forwarder(&network, NEAR)
}

async fn forward(near: Arc<MeshForwarder>, request: Request) -> axum::response::Response {
    let upstream = near.connect(FAR, request.extensions(), Some(WITHIN)).await.unwrap();
    upstream.send(request).await.unwrap()
}

async fn text(body: axum::body::Body) -> String {
    String::from_utf8(cluster_http::body::read(body, 1024).await.unwrap().into()).unwrap()
}

#[tokio::test]
async fn a_request_keeps_its_client_and_body_and_is_not_forwarded_again() {
    let near = beside(|far| {
        let describe = move |request: Request| async move {
            let (head, body) = request.into_parts();
            let again = far.connect(NEAR, &head.extensions, None).await.err();
            let client = client_address::address(&head.extensions);
            format!("{} {client} {} {again:?}", head.uri, text(body).await)
        };
        Router::new().route("/describe", any(describe))
    });
    let request = Request::patch("/describe?a=1")
        .header("x-forwarded-for", "192.0.2.9")
        .header("authorization", format!("Bearer {}", "long".repeat(50_000)))
        .extension(ConnectInfo(SocketAddr::from(([192, 0, 2, 7], 5000))));
    let response = forward(near.await, request.body("hello".into()).unwrap()).await;
    assert_eq!(text(response.into_body()).await, "/describe?a=1 192.0.2.7 hello Some(Refused)");
}

#[tokio::test]
async fn a_websocket_passes_both_ways_and_its_end_frees_the_stream() {
    let echo_once = |upgrade: WebSocketUpgrade| async {
        upgrade.on_upgrade(async |mut socket| {
            let message = socket.recv().await.unwrap().unwrap();
            socket.send(message).await.unwrap();
        })
    };
    let near = beside(|_| Router::new().route("/echo", get(echo_once))).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("ws://{}/echo", listener.local_addr().unwrap());
    let handle = Arc::clone(&near);
    let routes = Router::new().fallback(move |request| forward(handle, request));
    tokio::spawn(axum::serve(listener, routes).into_future());
    let (mut socket, _) = connect_async(url).await.unwrap();
    let permits = Arc::clone(near.permit(FAR).unwrap().semaphore());
    assert_eq!(permits.available_permits(), STREAMS_MAX - 1);
    socket.send(Message::text("hello")).await.unwrap();
    assert_eq!(socket.next().await.unwrap().unwrap(), Message::text("hello"));
    let all = permits.acquire_many(STREAMS_MAX.try_into().unwrap());
    assert!(timeout(WITHIN, all).await.is_ok());
}

#[tokio::test]
async fn streams_to_a_node_are_limited() {
    let (near, request) = (beside(|_| Router::new()).await, Extensions::new());
    let mut open = Vec::new();
    for _ in 0..STREAMS_MAX {
        open.push(near.connect(FAR, &request, Some(WITHIN)).await.unwrap());
    }
    assert_eq!(near.connect(FAR, &request, None).await.err(), Some(ForwardError::Full));
    open.pop();
    assert!(near.connect(FAR, &request, Some(WITHIN)).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn only_a_silent_node_is_waited_for() {
    let network = MemoryNetwork::default();
    let near = forwarder(&network, NEAR);
    let virtual_wait = async || {
        let began = tokio::time::Instant::now();
        let error = near.connect(FAR, &Extensions::new(), None).await.err();
        assert_eq!(error, Some(ForwardError::Unreachable));
        began.elapsed()
    };
    assert_eq!(virtual_wait().await, Duration::ZERO, "not connected");
    let far = Mesh::in_memory(&network, FAR);
    assert_eq!(virtual_wait().await, Duration::ZERO, "a program without the channel");
    let _unanswered = far.incoming_streams(Channel::ForwardedHttp);
    assert_eq!(virtual_wait().await, ACKNOWLEDGE_WITHIN);
}
