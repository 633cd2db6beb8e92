//! WebSockets to servers, with and without TLS.

use std::{
    net::IpAddr,
    sync::{Arc, OnceLock},
};

use anyhow::{Context as _, Result, anyhow, bail};
use rustls::{ClientConfig, crypto::aws_lc_rs, pki_types::ServerName};
use rustls_platform_verifier::BuilderVerifierExt as _;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
    time::{Duration, timeout},
};
use tokio_rustls::TlsConnector;
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{
        Error, client::IntoClientRequest as _, http::HeaderValue, protocol::WebSocketConfig,
    },
};

/// Each step on the way in is given up after this long.
const PATIENCE: Duration = Duration::from_secs(20);
/// Bytes read at once: there are many sockets.
const READ_BYTES: usize = 4 * 1024;
/// Of a refusal's words, so many are kept.
const REFUSAL_CHARS_MAX: usize = 120;

/// A connection of either kind.
pub(super) trait Transport: AsyncRead + AsyncWrite + Unpin + Send {}
impl<P: AsyncRead + AsyncWrite + Unpin + Send> Transport for P {}

/// An open socket.
pub(super) type Socket = WebSocketStream<Box<dyn Transport>>;

/// A connection that is no WebSocket yet.
pub(super) struct Connection {
    pipe: Box<dyn Transport>,
    host: String,
    /// The local address of the connection.
    pub(super) ip: IpAddr,
}

impl Connection {
    /// Connects to a server such as `http://host:port`.
    pub(super) async fn reach(url: &str) -> Result<Self> {
        timeout(PATIENCE, Self::connect(url)).await.context("the server did not answer in time")?
    }

    async fn connect(url: &str) -> Result<Self> {
        let (scheme, rest) = url.split_once("://").context("a URL has a scheme")?;
        let is_secure = match scheme {
            "http" | "ws" => false,
            "https" | "wss" => true,
            _ => bail!("a server is reached by http:// or https://"),
        };
        let host = rest.split('/').next().unwrap_or_default().to_owned();
        let usual = if is_secure { 443 } else { 80 };
        let (name, port) = match host.rsplit_once(':') {
            Some((name, port)) if !port.ends_with(']') => (name, port.parse()?),
            Some(_) | None => (host.as_str(), usual),
        };
        let name = name.trim_matches(['[', ']']).to_owned();
        let tcp = TcpStream::connect((name.as_str(), port)).await?;
        tcp.set_nodelay(true)?;
        let ip = tcp.local_addr()?.ip();
        if !is_secure {
            return Ok(Self { pipe: Box::new(tcp), host, ip });
        }
        let connector = TlsConnector::from(trust()?);
        let pipe = connector.connect(ServerName::try_from(name)?, tcp).await?;
        Ok(Self { pipe: Box::new(pipe), host, ip })
    }

    /// Makes a WebSocket of it.
    pub(super) async fn enter(self, path: &str, header: (&'static str, String)) -> Result<Socket> {
        let mut request = format!("ws://{}{path}", self.host).into_client_request()?;
        request.headers_mut().insert(header.0, HeaderValue::from_str(&header.1)?);
        let config = WebSocketConfig::default().read_buffer_size(READ_BYTES).write_buffer_size(0);
        let entering = client_async_with_config(request, self.pipe, Some(config));
        let entered =
            timeout(PATIENCE, entering).await.context("the WebSocket handshake timed out")?;
        Ok(entered.map_err(refusal)?.0)
    }
}

/// The error for a refused handshake.
fn refusal(error: Error) -> anyhow::Error {
    let Error::Http(response) = error else { return error.into() };
    let body = response.body().as_deref().unwrap_or_default();
    let words: String = String::from_utf8_lossy(body).chars().take(REFUSAL_CHARS_MAX).collect();
    anyhow!("{} {}", response.status(), words.trim())
}

/// TLS that trusts whom the system trusts.
fn trust() -> Result<Arc<ClientConfig>> {
    static TRUST: OnceLock<Arc<ClientConfig>> = OnceLock::new();
    if let Some(trust) = TRUST.get() {
        return Ok(Arc::clone(trust));
    }
    let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let builder = builder.with_safe_default_protocol_versions()?.with_platform_verifier()?;
    Ok(Arc::clone(TRUST.get_or_init(|| Arc::new(builder.with_no_client_auth()))))
}
