//! The HTTP exchange on an acknowledged stream, and the tunnel after an upgrade.

use std::sync::Arc;

use axum::{body::Body, extract::Request, http::StatusCode, response::Response};
use cluster_http::forward::{ForwardError, Upstream};
use cluster_mesh::NodeStream;
use futures_util::future::BoxFuture;
use hyper::{
    client::conn::http1,
    upgrade::{self, OnUpgrade},
};
use hyper_util::rt::TokioIo;
use platform_runtime::spawn;
use tokio::{io, sync::OwnedSemaphorePermit};

use super::{count, count_error};

/// Another node's gateway, ready for one request.
pub(super) struct MeshUpstream {
    stream: NodeStream,
    permit: Arc<OwnedSemaphorePermit>,
}

impl Upstream for MeshUpstream {
    fn send(
        self: Box<Self>,
        request: Request,
    ) -> BoxFuture<'static, Result<Response, ForwardError>> {
        Box::pin(async {
            let response = self.exchange(request).await.map_err(|error| {
                tracing::debug!(%error, "forwarded request failed");
                ForwardError::Unreachable
            });
            response.inspect(|_| count("forwarded")).inspect_err(count_error)
        })
    }
}

impl MeshUpstream {
    pub(super) fn new(stream: NodeStream, permit: OwnedSemaphorePermit) -> Self {
        Self { stream, permit: Arc::new(permit) }
    }

    async fn exchange(self, mut request: Request) -> hyper::Result<Response> {
        let (mut sender, connection) =
            http1::handshake(TokioIo::new(self.stream.into_io())).await?;
        let permit = Arc::clone(&self.permit);
        spawn::task(async move {
            // The response or its body reports the error.
            let _ = connection.with_upgrades().await;
            drop(permit);
        });
        let client = upgrade::on(&mut request);
        let mut response = sender.send_request(request).await?;
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            spawn::task(tunnel(client, upgrade::on(&mut response), self.permit));
        }
        Ok(response.map(Body::new))
    }
}

/// Ends with the first direction that ends, so that a half-closed client holds no permit.
async fn tunnel(client: OnUpgrade, node: OnUpgrade, _permit: Arc<OwnedSemaphorePermit>) {
    let Ok((client, node)) = tokio::try_join!(client, node) else { return };
    let (mut from_client, mut to_client) = io::split(TokioIo::new(client));
    let (mut from_node, mut to_node) = io::split(TokioIo::new(node));
    tokio::select! {
        // A client's last message, usually its leave request, goes before a failed write to it.
        biased;
        _ = io::copy(&mut from_client, &mut to_node) => {}
        _ = io::copy(&mut from_node, &mut to_client) => {}
    }
}
