//! Server startup: the listeners, and the state that their tasks share.

mod client;
mod relay_socket;
mod shared_port;
mod stream;
mod udp;

use std::{
    net::{IpAddr, SocketAddr, TcpStream},
    pin::Pin,
    sync::Arc,
    time::Duration,
};

use platform_runtime::descriptors;
use proto::time::LogTime;
pub use relay_socket::local_routes;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::watch,
    task::JoinSet,
};
use tokio_rustls::rustls::ServerConfig;

use crate::{
    config::Config,
    error::Error,
    protocol::{Authenticator, Context, Credentials, Peers, Quotas, Refusal, Route},
};

/// A plain or decrypted connection.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

type IceTcpHandoff = dyn Fn(TcpStream, Vec<u8>) -> bool + Send + Sync;
type HttpHandoff =
    dyn Fn(Box<dyn Stream>, SocketAddr, Http, descriptors::SendTimeout) -> bool + Send + Sync;

/// The kind of an HTTP connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Http {
    /// HTTP/1 without TLS.
    Plain,
    /// HTTP/1 over TLS.
    Tls,
    /// HTTP/2 over TLS.
    H2,
}

/// The HTTPS port. If TURN's TCP port has the same number, they are one listener at this address.
#[derive(Clone, Copy, Debug)]
pub struct Https {
    pub address: SocketAddr,
    /// The kernel closes a connection whose bytes stay unacknowledged for this long.
    pub send_timeout: Duration,
}

/// What the server needs from its node.
pub struct Host {
    /// The address that TURN's sockets bind.
    pub bind: IpAddr,
    /// The node's addresses as clients know them.
    pub announced: Vec<IpAddr>,
    /// The secret behind credentials, the same on all nodes.
    pub secret: Vec<u8>,
    /// The cluster's time.
    pub clock: Box<dyn Fn() -> LogTime + Send + Sync>,
    /// This node's media ports.
    pub local_routes: Vec<Route>,
    /// The other nodes' media ports.
    pub remote_routes: watch::Receiver<Vec<Route>>,
    /// Takes an ICE-TCP connection with its first frame, or returns `false`.
    pub ice_tcp: Box<IceTcpHandoff>,
    /// Takes an HTTP connection with its client's address and its timeout, or returns `false`.
    pub http: Box<HttpHandoff>,
    /// The certificate source of the TCP ports; `None`: no TLS.
    pub tls: Option<ServerConfig>,
    /// The HTTPS port, which is opened even if TURN is off.
    pub https: Option<Https>,
}

struct Shared {
    config: Config,
    host: Host,
    authenticator: Authenticator,
    quotas: Quotas,
    peers: watch::Sender<Peers>,
}

impl Shared {
    fn with_context<T>(&self, work: impl FnOnce(Context<'_>) -> T) -> T {
        let Self { authenticator, quotas, peers, host, .. } = self;
        work(Context { authenticator, quotas, peers: &peers.borrow(), now: (host.clock)() })
    }
}

/// A running server. Dropping it closes its ports and allocations.
pub struct Turn {
    shared: Arc<Shared>,
    _tasks: JoinSet<()>,
}

impl Turn {
    /// Opens the configured ports.
    ///
    /// # Errors
    /// A setting is invalid, or a port cannot be bound.
    pub fn start(
        config: Config,
        host: Host,
    ) -> Pin<Box<dyn Future<Output = Result<Self, Error>> + Send>> {
        // Boxed so that the relay is compiled here, and not in the caller.
        Box::pin(Self::listen(config, host))
    }

    async fn listen(config: Config, host: Host) -> Result<Self, Error> {
        config.check()?;
        let shared = Arc::new(Shared {
            authenticator: Authenticator::new(&host.secret),
            quotas: Quotas::new(config.allocations_per_participant, config.allocations_max),
            peers: watch::Sender::default(),
            config,
            host,
        });
        let Shared { config, host, .. } = &*shared;
        let mut tasks = JoinSet::new();
        tasks.spawn(follow_routes(Arc::clone(&shared))?);
        if config.udp_port != 0 {
            let address = SocketAddr::new(host.bind, config.udp_port);
            let socket = udp::Socket::bind(address)
                .await
                .map_err(|e| Error::Bind("turn.udp_port", address, e))?;
            tasks.spawn(udp::serve(Arc::new(socket), Arc::clone(&shared)));
        }
        for port in shared_port::ports(config, host) {
            tasks.spawn(shared_port::serve(
                port.bind().await?,
                Arc::new(port),
                Arc::clone(&shared),
            ));
        }
        if let Some(Https { address, .. }) = host.https {
            tracing::info!(%address, "HTTPS server started");
        }
        if config.is_enabled() {
            let urls = config.urls(&host.announced, host.tls.is_some());
            tracing::info!(?urls, "TURN server started");
        }
        Ok(Self { shared, _tasks: tasks })
    }

    /// The source of URLs and credentials for clients.
    #[must_use]
    pub fn issuer(&self) -> Issuer {
        let Shared { config, host, authenticator, .. } = &*self.shared;
        Issuer {
            urls: config.urls(&host.announced, host.tls.is_some()),
            authenticator: authenticator.clone(),
            ttl: Duration::from_secs(config.credential_ttl_s),
        }
    }
}

/// The source of URLs and credentials for clients.
#[derive(Clone, Debug)]
pub struct Issuer {
    /// The server's URLs.
    pub urls: Vec<String>,
    authenticator: Authenticator,
    ttl: Duration,
}

impl Issuer {
    /// Fresh credentials. All those of one `participant` share a quota.
    #[must_use]
    pub fn issue(&self, participant: &str, now: LogTime) -> Credentials {
        self.authenticator.issue(participant, now + self.ttl)
    }

    /// Changes the server's secrets, as [`Authenticator::rotate`] does.
    pub fn rotate(&self, secrets: &[String]) {
        self.authenticator.rotate(secrets);
    }
}

/// Sets the allowed peers, and returns the task that keeps them current.
fn follow_routes(shared: Arc<Shared>) -> Result<impl Future<Output = ()>, Error> {
    let denied = shared.config.denied()?;
    let mut remote = shared.host.remote_routes.clone();
    let update = move |remote: &[Route]| {
        let routes = remote.iter().chain(&shared.host.local_routes).copied();
        shared.peers.send_replace(Peers::new(routes, &denied));
    };
    update(&remote.borrow_and_update());
    Ok(async move {
        while remote.changed().await.is_ok() {
            update(&remote.borrow_and_update());
        }
    })
}

fn count(refusal: Refusal) {
    metrics::counter!("stoa_turn_refused_total", "reason" => refusal.label()).increment(1);
}
