//! The proxies that the environment names, by the variables that curl reads.
//!
//! This machine's own addresses never go through one. They would mean the proxy's machine there,
//! and the proxy would read credentials that were not meant to leave the host.

use reqwest::{ClientBuilder, NoProxy, Proxy};

const OWN_HOSTS: &str = "localhost,127.0.0.0/8,0.0.0.0,::1,::";

/// Which requests may go through a proxy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proxied {
    /// Those by HTTP and by HTTPS.
    All,
    /// Only those by HTTPS, which the proxy cannot read.
    Encrypted,
}

impl Proxied {
    /// Replaces the proxies of `builder` by the environment's for these requests.
    pub fn apply(self, builder: ClientBuilder) -> ClientBuilder {
        self.apply_from(builder, |name| std::env::var(name).ok())
    }

    fn apply_from(
        self,
        builder: ClientBuilder,
        variable: impl Fn(&str) -> Option<String>,
    ) -> ClientBuilder {
        let read = |name: &str| {
            variable(name).or_else(|| variable(&name.to_lowercase())).filter(|it| !it.is_empty())
        };
        let address = |name: &str| read(name).or_else(|| read("ALL_PROXY"));
        let exempt = format!("{},{OWN_HOSTS}", read("NO_PROXY").unwrap_or_default());

        let encrypted = address("HTTPS_PROXY").map(Proxy::https);
        let plain = address("HTTP_PROXY").filter(|_| self == Self::All).map(Proxy::http);
        // A value that is no URL names no proxy, as in reqwest's own reading of the variables.
        let proxies = encrypted.into_iter().chain(plain).flatten();
        proxies.fold(builder.no_proxy(), |builder, proxy| {
            builder.proxy(proxy.no_proxy(NoProxy::from_string(&exempt)))
        })
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::Proxied;

    /// Whether a request for `host` arrives at the proxy, and not at the server.
    async fn is_proxied(proxied: Proxied, scheme: &str, host: &str, exempt: &str) -> bool {
        let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = server.local_addr().unwrap();
        let variable = |name: &str| match name {
            "all_proxy" => Some(proxy.local_addr().unwrap().to_string()),
            "NO_PROXY" => Some(exempt.to_owned()),
            _ => None,
        };

        let builder = crate::client_builder().resolve("node.test", address);
        let client = proxied.apply_from(builder, variable).build().unwrap();
        tokio::select! {
            _ = proxy.accept() => true,
            _ = server.accept() => false,
            sent = client.get(format!("{scheme}://{host}:{}", address.port())).send() => panic!("{sent:?}"),
        }
    }

    #[tokio::test]
    async fn this_machine_and_exempt_hosts_are_reached_directly() {
        assert!(is_proxied(Proxied::All, "http", "node.test", "other.test").await);
        for (host, exempt) in [("127.0.0.1", ""), ("localhost", ""), ("node.test", "node.test")] {
            assert!(!is_proxied(Proxied::All, "http", host, exempt).await, "{host}");
        }
    }

    #[tokio::test]
    async fn a_client_with_secrets_gives_the_proxy_only_encrypted_requests() {
        assert!(!is_proxied(Proxied::Encrypted, "http", "node.test", "").await);
        assert!(is_proxied(Proxied::Encrypted, "https", "node.test", "").await);
    }
}
