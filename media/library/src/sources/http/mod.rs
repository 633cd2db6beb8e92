//! Requests to URLs that callers give, guarded against server-side request forgery.

pub(crate) mod download;
#[cfg(test)]
mod tests;

use std::{error::Error as _, iter, sync::OnceLock, time::Duration};

use media_model::{Fault, FaultKind};
use platform_outbound::{GuardedClient, PrivateAddress, Reach, ResolveError};
use reqwest::{Method, RequestBuilder, Url};

/// The longest URL. Signed ones of object stores have up to 2 KiB.
const URL_BYTES_MAX: usize = 4_096;
const REDIRECTS_MAX: usize = 5;
const CONNECT_WITHIN: Duration = Duration::from_secs(10);
/// A server that sends nothing for this long has gone.
const SILENT_FOR_MAX: Duration = Duration::from_secs(30);
const IDLE_CONNECTIONS_MAX: usize = 4;

/// Pools of connections, made at their first request: that reads the system's certificates.
#[derive(Default)]
pub(crate) struct Clients {
    public: OnceLock<Option<GuardedClient>>,
    any: OnceLock<Option<GuardedClient>>,
}

/// A pool whose refusals are faults.
#[derive(Clone)]
pub(crate) struct Client(GuardedClient);

impl Clients {
    pub(crate) fn get(&self, allows_private: bool) -> Result<Client, Fault> {
        let pool = if allows_private { &self.any } else { &self.public };
        let pool = pool.get_or_init(|| build(allows_private)).clone();
        let missing = || Fault::new(FaultKind::NotInstalled, "the node has no CA certificates");
        pool.map(Client).ok_or_else(missing)
    }
}

impl Client {
    pub(crate) fn request(&self, method: Method, url: Url) -> Result<RequestBuilder, Fault> {
        check_scheme(&url)?;
        self.0.request(method, url).map_err(|PrivateAddress| private())
    }
}

fn build(allows_private: bool) -> Option<GuardedClient> {
    let builder = platform_outbound::client_builder()
        .connect_timeout(CONNECT_WITHIN)
        .read_timeout(SILENT_FOR_MAX)
        .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX);
    let client = GuardedClient::new(builder, Reach::direct(allows_private), REDIRECTS_MAX);
    // No finding: the caller of each fetch gets the error.
    client.inspect_err(|error| tracing::error!(%error, "no HTTP client for sources")).ok()
}

/// Reads a URL of HTTP or HTTPS.
pub(crate) fn parse(text: &str) -> Result<Url, Fault> {
    if text.len() > URL_BYTES_MAX {
        return Err(refused(&format!("the URL is longer than {URL_BYTES_MAX} bytes")));
    }
    let url = Url::parse(text).map_err(|_| not_http())?;
    check_scheme(&url).map(|()| url)
}

/// Checks a URL with a look-up. A name that does not resolve now may do so later.
pub(crate) async fn check(text: &str, allows_private: bool) -> Result<(), Fault> {
    let url = parse(text)?;
    Reach::direct(allows_private).check_literal(&url).map_err(|PrivateAddress| private())?;
    let Some(name) = url.domain().filter(|_| !allows_private) else { return Ok(()) };
    match platform_outbound::resolve(name, 0, |_| false).await {
        Err(ResolveError::Private(_)) => Err(private()),
        Ok(_) | Err(ResolveError::Unknown(_)) => Ok(()),
    }
}

fn check_scheme(url: &Url) -> Result<(), Fault> {
    if matches!(url.scheme(), "http" | "https") { Ok(()) } else { Err(not_http()) }
}

/// Why a request of [`crate::sources::Sources::request`] failed, without its URL.
#[must_use]
pub(crate) fn fault_of(error: &reqwest::Error) -> Fault {
    let causes = || iter::successors(error.source(), |cause| (*cause).source());
    let unreachable = |message| Fault::new(FaultKind::Unreachable, message);
    let says = |text| causes().any(|cause| cause.to_string().contains(text));
    match error {
        _ if PrivateAddress::has_caused(error) => private(),
        _ if error.is_builder() => not_http(),
        _ if error.is_redirect() => refused("the server redirects too often"),
        _ if error.is_timeout() => unreachable("the server does not answer in time"),
        _ if !error.is_connect() => unreachable("the connection to the server broke"),
        _ if says("peer certificate") => refused("the server's certificate is not trusted"),
        _ if says("dns error") => unreachable("the server's name does not resolve"),
        _ => unreachable("there is no connection to the server"),
    }
}

fn refused(message: &str) -> Fault {
    Fault::new(FaultKind::SourceRefused, message)
}

fn not_http() -> Fault {
    refused("the URL is not like https://host/path or http://host/path")
}

fn private() -> Fault {
    refused(
        "the URL leads to this machine or a private network; library.private_networks allows it",
    )
}
