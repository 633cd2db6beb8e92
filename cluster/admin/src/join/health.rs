//! HTTP while a node waits for its cluster: alive, not ready, and why.

use std::{io, net::SocketAddr, time::Duration};

use axum::{Router, http::header::CONNECTION, routing::get, serve::Listener};
use platform_runtime::descriptors;
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::watch,
};

/// Answers `/healthz` with 200 and all other requests with 503 and `reason`, until it is dropped.
/// Each response closes its connection, so that a proxy's next request reaches the started node.
pub async fn serve_health(listener: TcpListener, reason: watch::Receiver<String>) {
    let close = || [(CONNECTION, "close")];
    let unready = move || {
        let message = reason.borrow().clone();
        let retry = Retry::After(Duration::from_secs(1));
        let error = NodeError { code: ErrorCode::NoLeader, message, retry };
        async move { (close(), cluster_http::Error::from(error)) }
    };
    let routes = Router::new().route("/healthz", get(move || async move { (close(), "ok") }));
    let _never = axum::serve(BudgetedListener(listener), routes.fallback(unready)).await;
}

/// Leaves the node the descriptors that it needs to join.
struct BudgetedListener(TcpListener);

impl Listener for BudgetedListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        descriptors::accept(&self.0, "HTTP").await
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}
