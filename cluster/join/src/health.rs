//! HTTP while a node waits for its cluster: alive, not ready, and why.

use std::time::Duration;

use axum::{Router, http::header::CONNECTION, routing::get};
use proto::error::{ErrorCode, NodeError, Retry};
use tokio::{net::TcpListener, sync::watch};

/// Serves until it is dropped. Each response closes its connection, so that a proxy's next request
/// reaches the started node.
pub(crate) async fn serve(listener: TcpListener, reason: watch::Receiver<String>) {
    let close = || [(CONNECTION, "close")];
    let unready = move || {
        let message = format!("the node is in no cluster yet: {}", *reason.borrow());
        let retry = Retry::After(Duration::from_secs(1));
        let error = NodeError { code: ErrorCode::NoLeader, message, retry };
        async move { (close(), platform_http::Error::from(error)) }
    };
    let routes = Router::new().route("/healthz", get(move || async move { (close(), "ok") }));
    let _never = axum::serve(listener, routes.fallback(unready)).await;
}
