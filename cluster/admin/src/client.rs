//! The HTTP client of the admin API.

use std::{error::Error, sync::OnceLock, time::Duration};

use anyhow::{Context as _, anyhow, bail};
use cluster_http::Clock;
use platform_auth::{Keys, Token};
use platform_outbound::Proxied;
use reqwest::{Method, Response, StatusCode, redirect::Policy};

use crate::model::Status;

/// A token for one call is good for this long.
const TOKEN_LIVES_S: u64 = 600;
/// A node that does not take a connection by then is not there.
const CONNECT_WITHIN: Duration = Duration::from_secs(5);
/// How long a command waits for a node that it was not sent to.
const PROBE_WITHIN: Duration = Duration::from_secs(1);
/// Nodes answer at once how they are.
pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(10);

/// A running node, and the key to it.
#[derive(Clone)]
pub struct Client {
    /// The node's HTTP address: a URL or `HOST:PORT`.
    pub url: String,
    /// Signs a token for each request. A refused key is dropped once another is accepted.
    pub keys: Keys,
    /// The time that tokens expire by.
    pub clock: Clock,
}

impl Client {
    /// Sends a request as an operator; `body` is JSON.
    ///
    /// # Errors
    /// The node does not answer within `patience`, or refuses.
    pub async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<Vec<u8>>,
        patience: Option<Duration>,
    ) -> anyhow::Result<Response> {
        let (url, answer) = self.send(method, path, body, patience).await?;
        if answer.status().is_success() {
            return Ok(answer);
        }
        let status = answer.status();
        bail!("{url} refused: {}", refusal(status, &answer.text().await.unwrap_or_default()))
    }

    /// The address that was asked, and its answer, whatever that is.
    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<Vec<u8>>,
        patience: Option<Duration>,
    ) -> anyhow::Result<(String, Response)> {
        let token = Token {
            exp: Some(self.clock.now().as_secs() + TOKEN_LIVES_S),
            other: [("nodeAdmin".to_owned(), true.into())].into(),
            ..Token::default()
        };
        let url = whole_url(&self.url);
        let mut keys = self.keys.clone();
        loop {
            let signed = keys.sign(None, &token).context(
                "there is no API key to ask with: give --config with the node's file, or STOA_KEYS=\"key: secret\"",
            )?;
            let mut request = connections()?
                .request(method.clone(), format!("{}{path}", url.trim_end_matches('/')))
                .header("authorization", format!("Bearer {signed}"));
            if let Some(body) = &body {
                request = request.header("content-type", "application/json").body(body.clone());
            }
            if let Some(patience) = patience {
                request = request.timeout(patience);
            }
            let answer = request.send().await.map_err(|error| unanswered(&url, &error))?;

            // Only the cluster knows that a key without a section is still an application's, or
            // that a key was revoked.
            if matches!(answer.status(), StatusCode::FORBIDDEN | StatusCode::UNAUTHORIZED)
                && let Some(others) = keys.without_signer_of(&token)
            {
                keys = others;
                continue;
            }
            if answer.status().is_success() {
                self.keys.set(&keys);
            }
            return Ok((url, answer));
        }
    }

    /// Whether a node knows an API key, or else the usual one, if it answers. The token has no
    /// grants, because the operator has not chosen this address.
    pub async fn is_key_known_at(&self, url: &str, key: Option<&str>) -> Option<bool> {
        let exp = Some(self.clock.now().as_secs() + TOKEN_LIVES_S);
        let signed = self.keys.sign(key, &Token { exp, ..Token::default() }).ok()?;
        let url = format!("{}/v1/nodes", whole_url(url).trim_end_matches('/'));
        let request = connections().ok()?.get(url).bearer_auth(signed).timeout(PROBE_WITHIN);
        Some(request.send().await.ok()?.status() != StatusCode::UNAUTHORIZED)
    }

    /// The URL below which the node's routes lie.
    pub(crate) fn base(&self) -> String {
        whole_url(&self.url).trim_end_matches('/').to_owned()
    }

    pub(crate) async fn status(&self) -> anyhow::Result<Status> {
        let answer = self.ask(Method::GET, "/v1/nodes", None, Some(ANSWER_WITHIN)).await?;
        Status::parse(&answer.bytes().await?)
    }
}

/// The connections of this process. A backup makes a request for every object.
fn connections() -> reqwest::Result<&'static reqwest::Client> {
    static SHARED: OnceLock<reqwest::Client> = OnceLock::new();
    if let Some(shared) = SHARED.get() {
        return Ok(shared);
    }

    // A proxy could use the admin token of a request that it can read.
    let builder = Proxied::Encrypted.apply(platform_outbound::client_builder());
    let new = builder.redirect(Policy::default()).connect_timeout(CONNECT_WITHIN).build()?;
    Ok(SHARED.get_or_init(|| new))
}

/// `HOST:PORT` is an address, too.
fn whole_url(given: &str) -> String {
    if given.contains("://") { given.to_owned() } else { format!("http://{given}") }
}

/// Why there was no answer, in words that help.
fn unanswered(url: &str, error: &reqwest::Error) -> anyhow::Error {
    let cause = std::iter::successors(Some(error as &dyn Error), |error| (*error).source()).last();
    if let Some(cause) =
        cause.map(ToString::to_string).filter(|cause| cause.contains("certificate"))
    {
        return anyhow!("asking {url}: {cause}");
    }

    let why = if error.is_connect() {
        "nothing answers there: does the node run, and is this its HTTP address?"
    } else if error.is_timeout() {
        "it takes connections and does not answer"
    } else {
        return anyhow!("asking {url}: {error}");
    };
    anyhow!("asking {url}: {why}")
}

/// A readable error message; a problem document says what happened and what to do.
pub(crate) fn refusal(status: StatusCode, body: &str) -> String {
    let problem: serde_json::Value = serde_json::from_str(body).unwrap_or_default();
    let part = |name: &str| problem.get(name).and_then(serde_json::Value::as_str);
    // There is nothing to add where the message says everything.
    let action = part("action").filter(|action| !action.starts_with("The message says"));
    match (part("detail").or_else(|| part("title")), action) {
        (Some(what), Some(action)) => format!("{what}. {action}"),
        (Some(what), None) => what.to_owned(),
        (None, _) => format!("{status} {body}"),
    }
}

#[cfg(test)]
mod tests {
    use reqwest::StatusCode;

    use super::{refusal, whole_url};

    #[test]
    fn a_node_is_asked_at_a_url_or_at_host_and_port() {
        assert_eq!(whole_url("https://a.example.org"), "https://a.example.org");
        assert_eq!(whole_url("127.0.0.1:7880"), "http://127.0.0.1:7880");
    }

    #[test]
    fn a_refusal_is_told_in_words() {
        let problem = r#"{"title":"RoomFull","detail":"node id 2 was used before","action":"The message says why."}"#;
        let text = refusal(StatusCode::CONFLICT, problem);
        assert_eq!(text, "node id 2 was used before");
        let problem = r#"{"title":"no grant","detail":"nodeAdmin is missing","action":"Ask for a token with it."}"#;
        let text = refusal(StatusCode::FORBIDDEN, problem);
        assert_eq!(text, "nodeAdmin is missing. Ask for a token with it.");
        assert_eq!(refusal(StatusCode::BAD_GATEWAY, "<html>"), "502 Bad Gateway <html>");
    }
}
