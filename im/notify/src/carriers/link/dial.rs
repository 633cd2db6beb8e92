//! Connections to carriers, and whom their TLS trusts.

use std::{io, sync::Arc, time::Duration};

use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, ServerName, pem::PemObject as _},
};
use rustls_platform_verifier::BuilderVerifierExt as _;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
};
use tokio_rustls::TlsConnector;
use url::Url;

use crate::carriers::{CarrierConfig, ConfigError};

pub(super) trait TcpOrTls: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> TcpOrTls for T {}

/// Where an SMSC or a CMPP gateway listens.
#[derive(Clone)]
pub(crate) struct Endpoint {
    host: String,
    port: u16,
    tls: Option<Arc<ClientConfig>>,
}

impl Endpoint {
    /// Reads `SCHEME://HOST:PORT`, with an `s` behind the scheme for TLS.
    pub(crate) fn new(
        config: &CarrierConfig,
        scheme: &str,
        port: u16,
    ) -> Result<Self, ConfigError> {
        let invalid = || {
            config.error("url", format!("must be {scheme}://HOST:PORT or {scheme}s://HOST:PORT"))
        };
        let url = Url::parse(&config.url).map_err(|_| invalid())?;
        let has_account = !url.username().is_empty() || url.password().is_some();
        config.require(!has_account, "url", "must not hold the username or password")?;
        let tls = match url.scheme().strip_prefix(scheme) {
            Some("") => None,
            Some("s") => Some(Arc::new(tls(config)?)),
            _ => return Err(invalid()),
        };
        config.require(tls.is_some() || config.ca_file.is_empty(), "ca_file", "needs a TLS url")?;
        config.require(tls.is_none() || url.port().is_some(), "url", "needs a port for TLS")?;
        let host = url.host_str().ok_or_else(invalid)?.trim_matches(['[', ']']).to_owned();
        Ok(Self { host, port: url.port().unwrap_or(port), tls })
    }

    pub(super) async fn dial(self) -> io::Result<Box<dyn TcpOrTls>> {
        platform_outbound::trial::check()?;
        let tcp = TcpStream::connect((self.host.as_str(), self.port)).await?;
        tcp.set_nodelay(true)?;
        let Some(tls) = self.tls else { return Ok(Box::new(tcp)) };
        let name = ServerName::try_from(self.host).map_err(io::Error::other)?;
        Ok(Box::new(TlsConnector::from(tls).connect(name, tcp).await?))
    }
}

/// The client of an HTTP carrier.
pub(crate) fn http_client(config: &CarrierConfig) -> Result<reqwest::Client, ConfigError> {
    let timeout = Duration::from_secs(config.timeout_s.into());
    let client = platform_outbound::client_builder()
        .tls_backend_preconfigured(tls(config)?)
        .timeout(timeout)
        // Shorter, so that a failure to connect is known as one: nothing was sent then.
        .connect_timeout(timeout / 2)
        // Servers close idle connections from 5 s on; a request that meets that has no outcome.
        .pool_idle_timeout(Duration::from_secs(3));
    client.build().map_err(|error| config.error("url", format!("has no HTTP client: {error}")))
}

fn tls(config: &CarrierConfig) -> Result<ClientConfig, ConfigError> {
    let unusable = |error: rustls::Error| config.error("url", format!("cannot use TLS: {error}"));
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider);
    let builder = builder.with_safe_default_protocol_versions().map_err(unusable)?;
    let builder = if config.ca_file.is_empty() {
        builder.with_platform_verifier().map_err(unusable)?
    } else {
        builder.with_root_certificates(authorities(config)?)
    };
    Ok(builder.with_no_client_auth())
}

fn authorities(config: &CarrierConfig) -> Result<RootCertStore, ConfigError> {
    let certificates = CertificateDer::pem_file_iter(&config.ca_file)
        .and_then(Iterator::collect::<Result<Vec<_>, _>>)
        .map_err(|error| config.error("ca_file", format!("cannot be read: {error}")))?;
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates);
    config.require(!roots.is_empty(), "ca_file", "holds no certificate")?;
    Ok(roots)
}
