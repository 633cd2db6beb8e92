//! `stoa check --url`: the steps of a client, up to the first that fails.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, anyhow, bail, ensure};
use cluster_admin::say;
use futures_util::future::join_all;
use platform_auth::Token;
use platform_telemetry::logging::Escaped;
use reqwest::{
    Client, RequestBuilder, Response, StatusCode, Url,
    header::{self, HeaderMap},
};
use serde_json::{Value, json};
use tokio::{
    net::{TcpStream, lookup_host},
    time::timeout,
};

use super::media;
use crate::{clock::log_time, config::Config};

const CONNECT_WITHIN: Duration = Duration::from_secs(5);
const ANSWER_WITHIN: Duration = Duration::from_secs(15);
const TOKEN_LIVES_S: u64 = 600;
/// Of an answer, which may be any server's.
pub(super) const BODY_BYTES_MAX: usize = 64 << 10;
const QUOTED_CHARS_MAX: usize = 200;
/// The example of RFC 6455, section 1.3.
const SOCKET_KEY: &str = "dGhlIHNhbXBsZSBub25jZQ==";

/// What a step has found, unless it has failed.
pub(super) enum Outcome {
    Works(String),
    /// Some clients fail, or get less.
    Doubtful(String),
}

/// A visit to a node.
pub(super) struct Visit<'a> {
    url: Url,
    http: Client,
    config: &'a Config,
    pub(super) room: String,
    /// Whether its tokens may also create and delete the room.
    may_create: bool,
}

/// Prints a line for each step.
///
/// # Errors
/// A step has failed.
pub(super) async fn check(mut url: Url, config: &Config) -> anyhow::Result<()> {
    url.set_query(None);
    url.set_fragment(None);
    // A proxy of the environment would hide what clients meet.
    let http = platform_outbound::client_builder().no_proxy().http1_only();
    let http = http.connect_timeout(CONNECT_WITHIN).timeout(ANSWER_WITHIN).build()?;
    let room = format!("stoa-check-{:08x}", rand::random::<u32>());
    let mut visit = Visit { url, http, config, room, may_create: true };

    let mut addresses = Vec::new();
    report("name", visit.resolve(&mut addresses).await)?;
    report("TCP", connect(&addresses).await)?;
    report("HTTP", visit.ask_ready().await)?;
    let mut validated = visit.validate().await;
    if validated.is_err() {
        // The node may limit the key to joining.
        visit.may_create = false;
        validated = visit.validate().await;
    }
    let seen = validated.as_ref().ok().cloned().unwrap_or_default();
    report("API key", validated.map(|_| Outcome::Works("the node accepts it".to_owned())))?;
    // A proxy may drop the headers in which the node tells.
    if let Some(outcome) = visit.judge_proxy(&seen) {
        report("proxy", Ok(outcome))?;
    }

    let in_room = async {
        report("WebSocket", visit.open_socket().await)?;
        report("media", media::check(&visit, &addresses).await)
    };
    let outcome = in_room.await;
    visit.close_room().await;
    outcome.and_then(|()| say("a call can connect from here"))
}

fn report(step: &str, outcome: anyhow::Result<Outcome>) -> anyhow::Result<()> {
    let (verdict, text) = match &outcome {
        Ok(Outcome::Works(text)) => ("ok", text.clone()),
        Ok(Outcome::Doubtful(text)) => ("warning", text.clone()),
        Err(error) => ("FAILED", format!("{error:#}")),
    };
    say(&format!("{verdict:<8}{step:<11}{}", Escaped(&text)))?;
    outcome.map(drop).map_err(|_| anyhow!("the step {step} has failed"))
}

impl Visit<'_> {
    pub(super) fn post(&self, path: &str) -> RequestBuilder {
        self.http.post(self.url_of(path))
    }

    /// Ends what a request has made, by the path that the answer names.
    pub(super) async fn delete(&self, location: &str, token: &str) {
        // The origin of `blob:blob:..`, which has no host, is found by a recursion without a limit.
        let url = self.url.join(location).ok().filter(Url::has_host);
        if let Some(url) = url.filter(|url| url.origin() == self.url.origin()) {
            // A session without media also ends by itself.
            let _ended = self.http.delete(url).bearer_auth(token).send().await;
        }
    }

    pub(super) fn token(&self, identity: &str) -> anyhow::Result<String> {
        let mut token = Token::join(identity, &self.room, log_time().as_secs() + TOKEN_LIVES_S);
        token.video.get_or_insert_default().room_create = self.may_create.then_some(true);
        self.config.key_settings().keys().sign(None, &token).map_err(|_| {
            anyhow!(
                "the other steps need one: pass --config FILE, or set STOA_KEYS=\"NAME: SECRET\""
            )
        })
    }

    fn url_of(&self, path: &str) -> String {
        format!("{}{path}", self.url.as_str().trim_end_matches('/'))
    }

    fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default().trim_matches(['[', ']'])
    }

    async fn resolve(&self, addresses: &mut Vec<SocketAddr>) -> anyhow::Result<Outcome> {
        let host = self.host();
        let found = lookup_host((host, self.url.port_or_known_default().unwrap_or_default())).await;
        addresses
            .extend(found.with_context(|| format!("{host} has no address; add it to the DNS"))?);
        let ips: Vec<String> = addresses.iter().map(|address| address.ip().to_string()).collect();
        Ok(Outcome::Works(format!("{host} is {}", ips.join(", "))))
    }

    async fn ask_ready(&self) -> anyhow::Result<Outcome> {
        let answer = self.http.get(self.url_of("/readyz")).send().await.map_err(|error| {
            let cause = unanswered(&error);
            match (self.url.scheme(), self.url.port()) {
                ("https", None) => anyhow!(
                    "{cause}; `stoa cluster status` on the server says whether it has a certificate"
                ),
                ("https", Some(_)) => anyhow!(
                    "HTTPS fails; if this is the node's HTTP port, it takes http:// ({cause})"
                ),
                _ => anyhow!("no HTTP on this port; the node's is 7880, or port_base ({cause})"),
            }
        })?;
        let value = |name| answer.headers().get(name).and_then(|value| value.to_str().ok());
        if let Some(location) = value(header::LOCATION) {
            bail!("the server redirects to {location}; try that address without /readyz");
        }

        let is_page = value(header::CONTENT_TYPE).is_some_and(|kind| kind.contains("html"));
        match answer.status().as_u16() {
            200 if !is_page => {}
            401 | 403 => bail!(
                "a proxy demands a login ({}); remove that, as Stoa checks its own tokens",
                answer.status()
            ),
            503 if !is_page => bail!("the node is not ready: {}", refusal(answer).await),
            502..=504 => {
                bail!("a proxy answers {}, and so does not reach the node", answer.status())
            }
            _ => bail!(
                "/readyz answers {} and not as Stoa does; check the URL's path, and that a proxy passes all paths on",
                answer.status()
            ),
        }

        let is_local = self.host() == "localhost"
            || self.host().parse().is_ok_and(|ip: std::net::IpAddr| ip.is_loopback());
        Ok(match self.url.scheme() {
            "https" => Outcome::Works("the certificate is valid, and the node is ready".to_owned()),
            _ if is_local => Outcome::Works("the node is ready".to_owned()),
            _ => Outcome::Doubtful(
                "the node is ready, but browsers allow a camera only with HTTPS; set domain"
                    .to_owned(),
            ),
        })
    }

    /// Returns the headers of the answer.
    async fn validate(&self) -> anyhow::Result<HeaderMap> {
        let request = self.http.get(self.url_of("/rtc/validate"));
        // The node looks for a proxy's faults only in what browsers send.
        let request = request.bearer_auth(self.token("socket")?).header("sec-fetch-site", "none");
        let answer = request.send().await.map_err(|error| unanswered(&error))?;
        ensure!(
            answer.status().is_success(),
            "{}; the key and its secret must be the node's, and both clocks right",
            refusal(answer).await
        );

        let headers = answer.headers().clone();
        let body = platform_outbound::read_body(answer, BODY_BYTES_MAX).await?;
        ensure!(body.is_some_and(|body| body == b"success"), "another server than Stoa answers");
        Ok(headers)
    }

    fn judge_proxy(&self, seen: &HeaderMap) -> Option<Outcome> {
        let value = |name: &str| seen.get(name)?.to_str().ok();
        let own_url = value("stoa-url")?;
        Some(match value("stoa-proxy-fault") {
            Some(fault) => Outcome::Doubtful(fault.to_owned()),
            None if own_url != self.url_of("") => Outcome::Doubtful(format!(
                "the node gives out URLs below {own_url}; a proxy must pass Host and set X-Forwarded-Proto, and a subpath needs path_prefix"
            )),
            None => Outcome::Works("the node sees its URL as clients do".to_owned()),
        })
    }

    async fn open_socket(&self) -> anyhow::Result<Outcome> {
        let request = (self.http.get(self.url_of("/rtc?protocol=15")))
            .bearer_auth(self.token("socket")?)
            .header(header::CONNECTION, "Upgrade")
            .header(header::UPGRADE, "websocket")
            .header(header::SEC_WEBSOCKET_VERSION, "13")
            .header(header::SEC_WEBSOCKET_KEY, SOCKET_KEY);
        let answer = request.send().await.map_err(|error| unanswered(&error))?;
        match answer.status() {
            StatusCode::SWITCHING_PROTOCOLS => Ok(Outcome::Works("a client can join".to_owned())),
            StatusCode::NOT_FOUND | StatusCode::BAD_REQUEST => bail!(
                "the request did not arrive as a WebSocket; a proxy must pass the headers Upgrade and Connection, over HTTP/1.1"
            ),
            _ => bail!(refusal(answer).await),
        }
    }

    async fn close_room(&self) {
        let Ok(token) = self.token("check") else { return };
        let request = self.post("/twirp/livekit.RoomService/DeleteRoom").bearer_auth(token);
        let body = json!({ "room": self.room }).to_string();
        // An empty room also closes by itself.
        let _closed =
            request.header(header::CONTENT_TYPE, "application/json").body(body).send().await;
    }
}

async fn connect(addresses: &[SocketAddr]) -> anyhow::Result<Outcome> {
    let attempt =
        async |address: &SocketAddr| match timeout(CONNECT_WITHIN, TcpStream::connect(address))
            .await
        {
            Ok(Ok(_)) => None,
            Ok(Err(error)) => Some(format!("{address}: {error}")),
            Err(_) => Some(format!("{address} does not answer")),
        };
    let failures: Vec<String> =
        join_all(addresses.iter().map(attempt)).await.into_iter().flatten().collect();
    let listed = failures.join("; ");
    ensure!(
        failures.len() < addresses.len(),
        "{listed}; start the node, and open or publish that port. Port 443 needs domain or [tls]"
    );

    // `localhost` has an IPv6 address whether or not anything listens there.
    let is_local = addresses.iter().all(|address| address.ip().is_loopback());
    Ok(if failures.is_empty() || is_local {
        Outcome::Works("the port is open".to_owned())
    } else {
        Outcome::Doubtful(format!("{listed}; remove that address from the DNS, or serve it"))
    })
}

pub(super) fn unanswered(error: &reqwest::Error) -> anyhow::Error {
    anyhow!("{}", platform_outbound::explain(error))
}

/// The status of an answer, and the first words of its problem or text.
pub(super) async fn refusal(answer: Response) -> String {
    let status = answer.status();
    let body = platform_outbound::read_body(answer, BODY_BYTES_MAX).await.ok().flatten();
    let text = String::from_utf8_lossy(&body.unwrap_or_default()).into_owned();
    let problem: Value = serde_json::from_str(&text).unwrap_or_default();
    let said = problem.get("detail").and_then(Value::as_str).unwrap_or(&text);
    format!("{status}: {}", said.trim().chars().take(QUOTED_CHARS_MAX).collect::<String>())
}
