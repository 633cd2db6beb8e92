//! The listeners of RTMP and RTMPS, and the limits that their connections share.

use std::{net::IpAddr, sync::Arc};

use futures_util::future::BoxFuture;
use platform_runtime::{descriptors, spawn};
use rustls::ServerConfig;
use socket2::SockRef;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::Semaphore,
    task::JoinSet,
};
use tokio_rustls::TlsAcceptor;

use super::{connection, connection_limit::ConnectionLimit};
use crate::StreamRegistry;

/// Connections besides the registry's viewers and publishers, which are still saying what they
/// want.
const HANDSHAKES_MAX: usize = 5_000;
/// Connections that may wait to be accepted. Players come by thousands when another server fails,
/// and tokio asks for only 128.
const BACKLOG: i32 = 4_096;

/// Serves publishers and players. Its clones share the limits on connections.
///
/// Its futures are boxed so that the server is compiled here, and not in each caller.
#[derive(Clone)]
pub struct RtmpServer {
    registry: StreamRegistry,
    per_address: Arc<ConnectionLimit>,
    permits: Arc<Semaphore>,
}

impl RtmpServer {
    /// Allows `per_address_max` connections from one address; 0: any number.
    #[must_use]
    pub fn new(registry: StreamRegistry, per_address_max: usize) -> Self {
        let connections_max = registry.viewers_max() + registry.streams_max() + HANDSHAKES_MAX;
        Self {
            registry,
            per_address: Arc::new(ConnectionLimit::new(per_address_max)),
            permits: Arc::new(Semaphore::new(connections_max)),
        }
    }

    /// Serves RTMP. Ends when dropped, and every connection with it.
    pub fn serve(&self, listener: TcpListener) -> BoxFuture<'static, ()> {
        Box::pin(self.clone().accept(listener, connection::serve))
    }

    /// Serves RTMPS. Ends when dropped, and every connection with it.
    pub fn serve_tls(
        &self,
        listener: TcpListener,
        mut tls: ServerConfig,
    ) -> BoxFuture<'static, ()> {
        // RTMP has no name in ALPN, and a client that offers another must not be refused for it.
        tls.alpn_protocols.clear();
        let acceptor = TlsAcceptor::from(Arc::new(tls));

        Box::pin(self.clone().accept(listener, move |socket, address, registry| {
            connection::serve_tls(acceptor.clone(), socket, address, registry)
        }))
    }

    async fn accept<Serve, Served>(self, listener: TcpListener, serve: Serve)
    where
        Serve: Fn(TcpStream, IpAddr, StreamRegistry) -> Served,
        Served: Future<Output = ()> + Send + 'static,
    {
        if let Err(error) = SockRef::from(&listener).listen(BACKLOG) {
            tracing::debug!(%error, "the backlog stays as it is");
        }

        let mut connections = JoinSet::new();
        loop {
            let (socket, address) = tokio::select! {
                accepted = descriptors::accept(&listener, "RTMP") => accepted,
                // Releases those that have ended.
                Some(_) = connections.join_next() => continue,
            };

            let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else {
                metrics::counter!("stoa_rtmp_refused_total").increment(1);
                continue;
            };
            let client = address.ip().to_canonical();
            let Some(address_permit) = self.per_address.take(client) else { continue };

            metrics::counter!("stoa_rtmp_connections_total").increment(1);
            let _ = socket.set_nodelay(true);
            let connection = serve(socket, client, self.registry.clone());
            connections.spawn(spawn::boxed(async move {
                connection.await;
                drop((permit, address_permit));
            }));
        }
    }
}
