//! Requests to URLs that callers give, guarded against server-side request forgery.

pub(crate) mod download;
#[cfg(test)]
mod tests;

use std::{
    error::Error as _,
    iter,
    sync::{Arc, OnceLock},
    time::Duration,
};

use media_model::{Fault, FaultKind};
use platform_outbound::{PrivateAddress, PublicResolver, ResolveError, has_private_host};
use reqwest::{Method, RequestBuilder, Url, redirect::Policy};

/// The longest URL. Signed ones of object stores have up to 2 KiB.
const URL_BYTES_MAX: usize = 4_096;
const REDIRECTS_MAX: usize = 5;
const CONNECT_WITHIN: Duration = Duration::from_secs(10);
/// A server that sends nothing for this long has gone.
const SILENT_FOR_MAX: Duration = Duration::from_secs(30);
const IDLE_CONNECTIONS_MAX: usize = 4;
const USER_AGENT: &str = concat!("stoa/", env!("CARGO_PKG_VERSION"));

/// Pools of connections, made at their first request: that reads the system's certificates.
#[derive(Default)]
pub(crate) struct Clients {
    public: OnceLock<Option<reqwest::Client>>,
    any: OnceLock<Option<reqwest::Client>>,
}

/// A pool with its guard.
#[derive(Clone)]
pub(crate) struct Client {
    pool: reqwest::Client,
    allows_private: bool,
}

impl Clients {
    pub(crate) fn get(&self, allows_private: bool) -> Result<Client, Fault> {
        let pool = if allows_private { &self.any } else { &self.public };
        let pool = pool.get_or_init(|| build(allows_private)).clone();
        let missing = || Fault::new(FaultKind::NotInstalled, "the node has no CA certificates");
        Ok(Client { pool: pool.ok_or_else(missing)?, allows_private })
    }
}

impl Client {
    pub(crate) fn request(&self, method: Method, url: Url) -> Result<RequestBuilder, Fault> {
        check_written(&url, self.allows_private)?;
        Ok(self.pool.request(method, url))
    }
}

fn build(allows_private: bool) -> Option<reqwest::Client> {
    // A proxy would resolve names past the guard, and a referer would give the query away.
    let builder = reqwest::Client::builder()
        .user_agent(USER_AGENT)
        .no_proxy()
        .referer(false)
        .connect_timeout(CONNECT_WITHIN)
        .read_timeout(SILENT_FOR_MAX)
        .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
        .redirect(redirects(allows_private));
    let builder =
        if allows_private { builder } else { builder.dns_resolver(Arc::new(PublicResolver)) };
    builder.build().inspect_err(|error| tracing::error!(%error, "no HTTP client for sources")).ok()
}

fn redirects(allows_private: bool) -> Policy {
    Policy::custom(move |attempt| match check_written(attempt.url(), allows_private) {
        Err(fault) => attempt.error(fault),
        Ok(()) if attempt.previous().len() > REDIRECTS_MAX => {
            attempt.error(refused("the server redirects too often"))
        }
        Ok(()) => attempt.follow(),
    })
}

/// Reads a URL of HTTP or HTTPS.
pub(crate) fn parse(text: &str) -> Result<Url, Fault> {
    if text.len() > URL_BYTES_MAX {
        return Err(refused(&format!("the URL is longer than {URL_BYTES_MAX} bytes")));
    }
    let url = Url::parse(text).map_err(|_| not_http())?;
    check_written(&url, true).map(|()| url)
}

/// Checks a URL with a look-up. A name that does not resolve now may do so later.
pub(crate) async fn check(text: &str, allows_private: bool) -> Result<(), Fault> {
    let url = parse(text)?;
    check_written(&url, allows_private)?;
    let Some(name) = url.domain().filter(|_| !allows_private) else { return Ok(()) };
    match platform_outbound::resolve(name, 0, |_| false).await {
        Err(ResolveError::Private(_)) => Err(private()),
        Ok(_) | Err(ResolveError::Unknown(_)) => Ok(()),
    }
}

/// Checks what a URL shows without a look-up.
fn check_written(url: &Url, allows_private: bool) -> Result<(), Fault> {
    if !matches!(url.scheme(), "http" | "https") {
        return Err(not_http());
    }
    if !allows_private && has_private_host(url) { Err(private()) } else { Ok(()) }
}

/// Why a request of [`crate::Sources::request`] failed, without its URL.
#[must_use]
pub fn fault_of(error: &reqwest::Error) -> Fault {
    let causes = || iter::successors(error.source(), |cause| (*cause).source());
    let unreachable = |message| Fault::new(FaultKind::Unreachable, message);
    let says = |text| causes().any(|cause| cause.to_string().contains(text));
    match causes().find_map(|cause| cause.downcast_ref::<Fault>()) {
        Some(fault) => fault.clone(),
        None if PrivateAddress::has_caused(error) => private(),
        None if error.is_builder() || error.is_redirect() => not_http(),
        None if error.is_timeout() => unreachable("the server does not answer in time"),
        None if !error.is_connect() => unreachable("the connection to the server broke"),
        None if says("peer certificate") => refused("the server's certificate is not trusted"),
        None if says("dns error") => unreachable("the server's name does not resolve"),
        None => unreachable("there is no connection to the server"),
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
