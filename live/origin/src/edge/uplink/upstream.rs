//! HTTP requests and WebSockets to one upstream.

use std::{error::Error as _, fmt, str::FromStr, sync::Arc, time::Duration};

use futures_util::{Stream, StreamExt as _};
use parking_lot::Mutex;
use reqwest::{Client, Method, RequestBuilder, Response, StatusCode, Upgraded, Url, header};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::{
    sync::watch,
    time::{error::Elapsed, timeout},
};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        self, Message,
        handshake::client::generate_key,
        protocol::{Role, WebSocketConfig},
    },
};

use crate::edge::wire::{self, SILENCE_MAX};

/// Less than the time after which a node closes an idle connection.
const IDLE_MAX: Duration = Duration::from_secs(20);
/// Most idle connections to one upstream.
const IDLE_CONNECTIONS_MAX: usize = 1_024;
/// Longer than an origin lets any request wait.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);
/// The read buffer of a socket. An edge has thousands, and each read clears its buffer.
const READ_BYTES: usize = 8 * 1024;
/// Longest message: all bans of a cluster, at their longest.
const MESSAGE_BYTES_MAX: usize = 64 << 20;

pub(super) type Socket = WebSocketStream<Upgraded>;

/// The URL of a node, an edge or a load balancer, without a final slash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpstreamUrl(String);

/// Why a text is no [`UpstreamUrl`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UpstreamUrlError {
    /// It is no URL of HTTP.
    #[error("it must be an HTTP URL, such as https://node.example.org or http://10.0.0.1:7880")]
    NotHttp,
    /// It has parts that would be ignored.
    #[error("it must have no user, password, query or fragment")]
    Surplus,
}

/// Why an upstream was not used.
#[derive(Debug, thiserror::Error)]
pub(super) enum UpstreamError {
    #[error(transparent)]
    Http(#[from] reqwest::Error),
    #[error(transparent)]
    Socket(#[from] Box<tungstenite::Error>),
    #[error("it answered {status}: {detail}")]
    Refused { status: StatusCode, detail: String },
    #[error("it does not answer")]
    Silent(#[from] Elapsed),
    #[error("it closed the connection")]
    Closed,
    #[error("it speaks another version of the protocol")]
    Malformed,
    #[error("it is this edge, or stands behind it")]
    Loop,
    #[error("it is too many tiers from the cluster")]
    TooFar,
    #[error("it is not ready")]
    NotReady,
}

/// One entry of an edge's list.
pub(super) struct Upstream {
    /// Its place in the list.
    pub(super) rank: usize,
    pub(super) url: UpstreamUrl,
    key: String,
    /// For WebSockets, so that a balancer chooses again for each.
    unpooled: Client,
    pooled: watch::Sender<Client>,
    /// What was last logged about it, so that retries do not fill the log.
    fault: Mutex<Option<String>>,
}

impl Upstream {
    pub(super) fn all(urls: Vec<UpstreamUrl>, key: &str) -> reqwest::Result<Vec<Arc<Self>>> {
        let unpooled = client(0)?;
        let pooled = client(IDLE_CONNECTIONS_MAX)?;
        let upstream = |(rank, url)| {
            Arc::new(Self {
                rank,
                url,
                key: key.to_owned(),
                unpooled: unpooled.clone(),
                pooled: watch::Sender::new(pooled.clone()),
                fault: Mutex::default(),
            })
        };
        Ok(urls.into_iter().enumerate().map(upstream).collect())
    }

    /// Opens a WebSocket, for an edge in `tier`.
    pub(super) async fn connect(&self, path: &str, tier: usize) -> Result<Socket, UpstreamError> {
        let request = self
            .request(&self.unpooled, Method::GET, path, tier)
            .header(header::CONNECTION, "upgrade")
            .header(header::UPGRADE, "websocket")
            .header(header::SEC_WEBSOCKET_VERSION, "13")
            .header(header::SEC_WEBSOCKET_KEY, generate_key());
        let response =
            timeout(SILENCE_MAX, send(request, StatusCode::SWITCHING_PROTOCOLS)).await??;

        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BYTES)
            .write_buffer_size(0)
            .max_frame_size(Some(MESSAGE_BYTES_MAX))
            .max_message_size(Some(MESSAGE_BYTES_MAX));
        Ok(Socket::from_raw_socket(response.upgrade().await?, Role::Client, Some(config)).await)
    }

    /// Posts a message for an edge in `tier`, and reads the answer.
    pub(super) async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        tier: usize,
        message: &(impl Serialize + Sync),
    ) -> Result<T, UpstreamError> {
        let mut pooled = self.pooled.subscribe();
        let request = self.request(&pooled.borrow_and_update(), Method::POST, path, tier);
        let request = request.timeout(ANSWERS_WITHIN).body(wire::encode(message));
        let answering = async {
            let body = send(request, StatusCode::OK).await?.bytes().await?;
            postcard::from_bytes(&body).map_err(|_| UpstreamError::Malformed)
        };
        tokio::select! {
            answer = answering => answer,
            _ = pooled.changed() => Err(UpstreamError::Closed),
        }
    }

    /// Fails the posts in flight, and uses new connections from now on. Behind a balancer, the old
    /// ones may lead to a server that is frozen.
    pub(super) fn drop_connections(&self) {
        match client(IDLE_CONNECTIONS_MAX) {
            Ok(client) => drop(self.pooled.send_replace(client)),
            // No finding: the next check tries again.
            Err(error) => tracing::warn!(%error, "the connections to an upstream stay in use"),
        }
    }

    /// Logs why there is no link to it, unless that is known.
    pub(super) fn on_failed(&self, error: &UpstreamError) {
        let cause = std::iter::successors(error.source(), |&cause| cause.source()).last();
        let fault = match (error, cause) {
            // The library's own text names only the URL.
            (UpstreamError::Http(_), Some(cause)) => cause.to_string(),
            _ => error.to_string(),
        };
        if self.fault.lock().replace(fault.clone()).as_ref() != Some(&fault) {
            // No finding: an edge has its own alert for having none.
            tracing::warn!(upstream = %self.url, fault, "upstream unusable");
        }
    }

    pub(super) fn on_linked(&self) {
        *self.fault.lock() = None;
        tracing::info!(upstream = %self.url, "linked to upstream");
    }

    fn request(&self, client: &Client, method: Method, path: &str, tier: usize) -> RequestBuilder {
        let request = client.request(method, format!("{}{path}", self.url));
        request.bearer_auth(&self.key).header(wire::TIER_HEADER, tier)
    }
}

fn client(idle_connections_max: usize) -> reqwest::Result<Client> {
    // Only HTTP/1 upgrades to a WebSocket. The environment's proxies are not meant for media.
    platform_outbound::client_builder()
        .http1_only()
        .no_proxy()
        .connect_timeout(SILENCE_MAX)
        .pool_idle_timeout(IDLE_MAX)
        .pool_max_idle_per_host(idle_connections_max)
        .build()
}

async fn send(request: RequestBuilder, expected: StatusCode) -> Result<Response, UpstreamError> {
    #[derive(Deserialize)]
    struct Problem {
        detail: String,
    }

    let mut response = request.send().await?;
    let status = response.status();
    if status == expected {
        return Ok(response);
    }

    let body = response.chunk().await?.unwrap_or_default();
    let detail = match serde_json::from_slice(&body) {
        Ok(Problem { detail }) if status != StatusCode::NOT_FOUND => detail,
        _ => "is it a node that serves edges, and does its proxy pass WebSockets?".to_owned(),
    };
    Err(UpstreamError::Refused { status, detail })
}

/// The next message of a socket.
pub(super) async fn receive<T: DeserializeOwned>(
    socket: &mut (impl Stream<Item = tungstenite::Result<Message>> + Unpin),
    within: Duration,
) -> Result<T, UpstreamError> {
    let receiving = async {
        while let Some(message) = socket.next().await {
            match message {
                Ok(Message::Binary(bytes)) => {
                    return postcard::from_bytes(&bytes).map_err(|_| UpstreamError::Malformed);
                }
                // A proxy may send pings.
                Ok(_) => {}
                // Upstreams close without a handshake.
                Err(tungstenite::Error::Protocol(_)) => break,
                Err(error) => return Err(Box::new(error).into()),
            }
        }
        Err(UpstreamError::Closed)
    };
    timeout(within, receiving).await?
}

impl FromStr for UpstreamUrl {
    type Err = UpstreamUrlError;

    fn from_str(text: &str) -> Result<Self, UpstreamUrlError> {
        let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        // A list would pass as one odd host or path.
        let url =
            url.filter(|_| !text.trim().contains([',', ' '])).ok_or(UpstreamUrlError::NotHttp)?;

        let extras = [url.password(), url.query(), url.fragment()];
        if !url.username().is_empty() || extras.iter().any(Option::is_some) {
            return Err(UpstreamUrlError::Surplus);
        }
        Ok(Self(url.as_str().trim_end_matches('/').to_owned()))
    }
}

impl fmt::Display for UpstreamUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::{UpstreamUrl, UpstreamUrlError};

    #[test]
    fn a_url_is_read_as_people_type_it_or_refused() {
        let read = |text: &str| text.parse::<UpstreamUrl>().map(|url| url.to_string());

        assert_eq!(read(" HTTPS://Node.test:443/stoa/ ").unwrap(), "https://node.test/stoa");
        assert_eq!(read("http://[::1]:7880").unwrap(), "http://[::1]:7880");
        for text in
            ["", "node:7880", "10.0.0.1:7880", "rtmp://node/live", "http://a,b", "http://a/ b"]
        {
            assert_eq!(read(text), Err(UpstreamUrlError::NotHttp), "{text}");
        }
        for text in ["http://me:key@node", "http://node/?key=1"] {
            assert_eq!(read(text), Err(UpstreamUrlError::Surplus), "{text}");
        }
    }
}
