//! Outbound TCP and TLS connections.

use std::{fmt, io, net::SocketAddr, sync::Arc, time::Duration};

use platform_runtime::spawn;
use rustls::{ClientConfig, crypto::aws_lc_rs, pki_types::ServerName};
use rustls_platform_verifier::BuilderVerifierExt as _;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    sync::OnceCell,
    time::timeout,
};
use tokio_rustls::TlsConnector;

/// Connection and TLS together may take this long.
const CONNECTS_WITHIN: Duration = Duration::from_secs(10);

/// A connection of either kind.
pub trait TcpOrTls: AsyncRead + AsyncWrite + Unpin + Send {}
impl<P: AsyncRead + AsyncWrite + Unpin + Send> TcpOrTls for P {}

/// Connects to other servers. By default, one that is reached by TLS must have a certificate that
/// the system trusts.
#[derive(Clone, Default)]
pub struct Dialer {
    /// Made for the first connection with TLS, because that reads the system's certificates.
    tls: Arc<OnceCell<Arc<ClientConfig>>>,
}

impl Dialer {
    /// Connects with TLS of one's own, such as for a private certificate authority.
    #[must_use]
    pub fn with_tls(tls: Arc<ClientConfig>) -> Self {
        Self { tls: Arc::new(OnceCell::from(tls)) }
    }

    /// Connects to a server at one of some addresses; `secured`: by TLS, if the server can show
    /// that it is `host`. It resolves no name, so that nothing bypasses the caller's address guard.
    ///
    /// # Errors
    /// The server cannot be reached in time, or its certificate is not trusted.
    pub async fn dial(
        &self,
        host: &str,
        at: &[SocketAddr],
        secured: bool,
    ) -> io::Result<Box<dyn TcpOrTls>> {
        let connecting = async {
            let socket = TcpStream::connect(at).await?;
            socket.set_nodelay(true)?;
            if !secured {
                return Ok(Box::new(socket) as Box<dyn TcpOrTls>);
            }
            let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
            let tls = self.tls.get_or_try_init(system_tls).await?;
            let pipe = TlsConnector::from(Arc::clone(tls)).connect(name, socket).await?;
            Ok(Box::new(pipe) as Box<dyn TcpOrTls>)
        };
        timeout(CONNECTS_WITHIN, connecting)
            .await
            .unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl fmt::Debug for Dialer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Dialer").finish_non_exhaustive()
    }
}

/// TLS that trusts whom the system trusts.
async fn system_tls() -> io::Result<Arc<ClientConfig>> {
    let read = || -> Result<ClientConfig, rustls::Error> {
        let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
        let builder = builder.with_safe_default_protocol_versions()?.with_platform_verifier()?;
        Ok(builder.with_no_client_auth())
    };
    let tls = spawn::blocking(read).await?.map_err(|error| {
        io::Error::other(format!("the system's certificates cannot be read: {error}"))
    })?;
    Ok(Arc::new(tls))
}
