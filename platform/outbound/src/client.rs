//! HTTP clients: the settings that all of them share, and the guard for URLs that callers choose.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use reqwest::{Client, ClientBuilder, Method, RequestBuilder, Url, redirect::Policy};

use crate::{
    address::{GuardedResolver, PrivateAddress, has_private_host},
    proxy::Proxied,
    trial::CheckLayer,
};

const USER_AGENT: &str = concat!("stoa/", env!("CARGO_PKG_VERSION"));
/// How long a connection is kept for the next request. Node.js, Uvicorn and Apache close an idle
/// one after five seconds, and a request that meets the close fails.
const IDLE_MAX: Duration = Duration::from_secs(4);

/// The start of every HTTP client. It has no timeout, and follows no redirect, since signatures and
/// credentials are for one address. In a [`crate::trial`] it connects to nobody.
///
/// Built as it is, it reaches any address and uses the environment's proxies for other machines.
/// That suits servers that the operator has named; for other URLs, build a [`GuardedClient`] of it.
pub fn client_builder() -> ClientBuilder {
    Proxied::All
        .apply(Client::builder())
        .user_agent(USER_AGENT)
        .redirect(Policy::none())
        .pool_idle_timeout(IDLE_MAX)
        .connector_layer(CheckLayer)
}

/// The client of a service that may never send a request. It is built for the first one, because
/// that reads the system's certificates. Clones share it.
#[derive(Clone, Debug)]
pub struct LazyClient {
    builder: fn() -> ClientBuilder,
    client: Arc<OnceLock<Client>>,
}

impl LazyClient {
    /// A client with the settings of `builder`.
    #[must_use]
    pub fn new(builder: fn() -> ClientBuilder) -> Self {
        Self { builder, client: Arc::default() }
    }

    /// Returns the client. The first call blocks for some milliseconds.
    ///
    /// # Errors
    /// The system's certificates cannot be read. The next call tries again.
    pub fn get(&self) -> reqwest::Result<&Client> {
        if let Some(client) = self.client.get() {
            return Ok(client);
        }
        let client = (self.builder)().build()?;
        Ok(self.client.get_or_init(|| client))
    }
}

/// Which addresses a [`GuardedClient`] connects to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Public ones, and never through a proxy, which would resolve names past the guard.
    Public,
    /// All, and never through a proxy.
    Any,
    /// All, through the environment's proxies if it names any.
    AnyWithProxies,
}

impl Reach {
    /// The reach without proxies that a `private_networks` key stands for.
    #[must_use]
    pub const fn direct(allows_private: bool) -> Self {
        if allows_private { Self::Any } else { Self::Public }
    }

    /// Checks a host that is written as an address, which no resolver sees.
    ///
    /// # Errors
    /// It is out of reach.
    pub fn check_literal(self, url: &Url) -> Result<(), PrivateAddress> {
        if self == Self::Public && has_private_host(url) { Err(PrivateAddress) } else { Ok(()) }
    }
}

/// An HTTP client that stays within its [`Reach`], also after redirects. Cheap to clone.
#[derive(Clone, Debug)]
pub struct GuardedClient {
    pool: Client,
    reach: Reach,
}

impl GuardedClient {
    /// Builds a client that follows up to `redirects_max` redirects. With 0, a redirect is an
    /// answer like any other.
    ///
    /// # Errors
    /// The system's certificates cannot be read.
    pub fn new(
        builder: ClientBuilder,
        reach: Reach,
        redirects_max: usize,
    ) -> reqwest::Result<Self> {
        let redirects = Policy::custom(move |attempt| match reach.check_literal(attempt.url()) {
            Ok(()) => Policy::limited(redirects_max).redirect(attempt),
            Err(private) => attempt.error(private),
        });
        let redirects = if redirects_max == 0 { Policy::none() } else { redirects };
        // A referer would give the query away.
        let builder = builder.redirect(redirects).referer(false);

        let resolver = Arc::new(GuardedResolver { allows_private: reach != Reach::Public });
        let builder = match reach {
            Reach::Public | Reach::Any => builder.no_proxy().dns_resolver(resolver),
            Reach::AnyWithProxies => builder,
        };
        Ok(Self { pool: builder.build()?, reach })
    }

    /// Begins a request. Names and redirects are checked when it is sent: see
    /// [`PrivateAddress::has_caused`].
    ///
    /// # Errors
    /// The URL's host is written as an address that is out of reach.
    pub fn request(&self, method: Method, url: Url) -> Result<RequestBuilder, PrivateAddress> {
        self.reach.check_literal(&url)?;
        Ok(self.pool.request(method, url))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _},
        net::TcpListener,
    };

    use super::{GuardedClient, LazyClient, PrivateAddress, Reach, client_builder};

    #[tokio::test]
    async fn a_lazy_client_is_built_once_for_all_clones_and_again_after_a_failure() {
        static BUILDS: AtomicU32 = AtomicU32::new(0);
        let client = LazyClient::new(|| match BUILDS.fetch_add(1, Ordering::Relaxed) {
            0 => client_builder().user_agent("not\nvalid"),
            _ => client_builder(),
        });
        let clone = client.clone();
        assert_eq!(BUILDS.load(Ordering::Relaxed), 0);

        assert!(client.get().is_err());
        assert!(client.get().is_ok());
        assert!(clone.get().is_ok());
        assert_eq!(BUILDS.load(Ordering::Relaxed), 2);
    }

    #[tokio::test]
    async fn a_connection_that_was_idle_for_five_seconds_carries_no_further_request() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((mut socket, _)) = listener.accept().await {
                let _ = socket.read(&mut [0; 1_024]).await.unwrap();
                socket.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await.unwrap();
                // The server closes just as the next request arrives.
                let _ = socket.read(&mut [0; 1_024]).await;
            }
        });

        let client = client_builder().no_proxy().build().unwrap();
        assert_eq!(client.post(&url).send().await.unwrap().status(), 204);
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
        assert_eq!(client.post(&url).send().await.unwrap().status(), 204);
    }

    #[tokio::test]
    async fn a_redirect_is_followed_only_within_reach_and_limit() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let answer = format!("HTTP/1.1 302 Found\r\nConnection: close\r\nLocation: {url}\r\n\r\n");
        tokio::spawn(async move {
            while let Ok((mut socket, _)) = listener.accept().await {
                let _ = socket.read(&mut [0; 1_024]).await.unwrap();
                socket.write_all(answer.as_bytes()).await.unwrap();
            }
        });

        // The pool does not check the first URL, so the server stands for a public one.
        let get = |reach, redirects_max| {
            GuardedClient::new(client_builder(), reach, redirects_max)
                .unwrap()
                .pool
                .get(&url)
                .send()
        };
        assert!(PrivateAddress::has_caused(&get(Reach::Public, 5).await.unwrap_err()));
        assert_eq!(get(Reach::Public, 0).await.unwrap().status(), 302);

        let endless = get(Reach::Any, 5).await.unwrap_err();
        assert!(endless.is_redirect() && !PrivateAddress::has_caused(&endless));
    }
}
