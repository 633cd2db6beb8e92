//! The download of one pinned file. It gets its name only when it has the right checksum.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use platform_outbound::root_cause;
use reqwest::{
    Client, Response, StatusCode, Url,
    header::{HeaderMap, LOCATION, RANGE, RETRY_AFTER},
};
use tokio::{
    fs::{self, File},
    io::AsyncWriteExt as _,
};

use crate::engines::{Error, Event, Pin, Report, error::AtPath as _, files};

const CONNECT_WITHIN: Duration = Duration::from_secs(15);
const SILENCE_MAX: Duration = Duration::from_secs(120);
/// The download ends after so many attempts in a row that got no further.
const FRUITLESS_ATTEMPTS_MAX: u32 = 3;
/// The wait before the next attempt; it doubles with each fruitless one.
const BACK_OFF: Duration = Duration::from_millis(500);
/// The longest wait that a server may ask for. Hugging Face counts in windows of five minutes.
const WAIT_MAX: Duration = Duration::from_mins(6);
/// How often in a row it may ask for one.
const WAITS_MAX: u32 = 3;
/// The redirects that one request follows.
const REDIRECTS_MAX: u32 = 10;

/// Where the first bytes of `target` are until it is whole.
pub(crate) fn partial(target: &Path) -> PathBuf {
    target.with_added_extension("part")
}

/// A pinned file at a server.
pub(crate) struct Download<'a> {
    client: Client,
    url: Url,
    /// For this server alone, and not for one that it redirects to.
    token: Option<String>,
    pin: &'a Pin,
    report: Report<'a>,
}

impl<'a> Download<'a> {
    pub(crate) fn new(server: &str, pin: &'a Pin, report: Report<'a>) -> Result<Self, Error> {
        let url = Url::parse(&format!("{}/{}", server.trim_end_matches('/'), pin.path))
            .map_err(|error| Error::Refused(format!("the server's URL is invalid: {error}")))?;
        let client = platform_outbound::client_builder()
            .connect_timeout(CONNECT_WITHIN)
            .read_timeout(SILENCE_MAX)
            .build()
            .map_err(|error| Error::Refused(root_cause(error)))?;
        Ok(Self { client, url, token: None, pin, report })
    }

    /// Signs in with the value of `HF_TOKEN`, unless the server's URL has credentials of its own.
    pub(crate) fn with_token(self, token: Option<&str>) -> Self {
        let has_own = !self.url.username().is_empty() || self.url.password().is_some();
        let token = token.map(str::trim).filter(|token| !token.is_empty() && !has_own);
        Self { token: token.map(str::to_owned), ..self }
    }

    /// Goes on where an earlier download to `target` ended.
    pub(crate) async fn save(&self, target: &Path) -> Result<(), Error> {
        let partial = partial(target);
        // What an earlier run left may be what is wrong, so it earns a second, fresh pass.
        let passes = if files::length(&partial) > 0 { 2 } else { 1 };

        for _ in 0..passes {
            self.complete(&partial).await?;
            if files::matches(&partial, self.pin).await? {
                return fs::rename(&partial, target).await.at(target);
            }
            files::remove(&partial)?;
        }
        Err(Error::Checksum(format!("{} from {}", self.pin.name, self.server())))
    }

    async fn complete(&self, partial: &Path) -> Result<(), Error> {
        let mut furthest = files::length(partial);
        let mut fruitless = 0;
        loop {
            let error = match self.attempt(partial).await {
                Err(error @ (Error::Interrupted(_) | Error::Unavailable(_))) => error,
                ended => return ended,
            };

            let length = files::length(partial);
            fruitless = if length > furthest { 0 } else { fruitless + 1 };
            furthest = furthest.max(length);
            if fruitless == FRUITLESS_ATTEMPTS_MAX {
                return Err(error);
            }
            (self.report)(Event::Retrying(&error));
            tokio::time::sleep(BACK_OFF * (1 << fruitless)).await;
        }
    }

    /// Appends what the server sends, and stops soon after the pinned size.
    async fn attempt(&self, partial: &Path) -> Result<(), Error> {
        let mut length = files::length(partial);
        if length >= self.pin.bytes {
            return Ok(());
        }
        let mut response = self.request(length).await?;

        let mut file = File::options().create(true).append(true).open(partial).await.at(partial)?;
        if response.status() != StatusCode::PARTIAL_CONTENT {
            length = 0;
            file.set_len(0).await.at(partial)?;
        }

        let ended = loop {
            match response.chunk().await {
                Ok(Some(chunk)) if length <= self.pin.bytes => {
                    file.write_all(&chunk).await.at(partial)?;
                    length += chunk.len() as u64;
                    (self.report)(Event::Progress(self.pin, length.min(self.pin.bytes)));
                }
                Ok(_) => break Ok(()),
                Err(error) => break Err(root_cause(error)),
            }
        };
        // Only the flush tells of a failure of the last write.
        file.flush().await.at(partial)?;
        file.sync_all().await.at(partial)?;

        let name = &self.pin.name;
        ended.map_err(|why| Error::Interrupted(format!("the download of {name} broke off ({why})")))
    }

    /// A successful response. It waits for as long as a busy server asks it to.
    async fn request(&self, offset: u64) -> Result<Response, Error> {
        let mut waits = 0;
        loop {
            let response = self.send(offset).await?;
            let status = response.status();
            if status.is_success() {
                return Ok(response);
            }

            let mut answer = format!("{} answers {status} for {}", self.server(), self.pin.path);
            if status == StatusCode::UNAUTHORIZED && self.token.is_some() {
                answer.push_str(", with the token in HF_TOKEN");
            }
            if !status.is_server_error() && status != StatusCode::TOO_MANY_REQUESTS {
                return Err(Error::Refused(answer));
            }
            let Some(wait) = wait_asked_for(status, response.headers()) else {
                return Err(Error::Unavailable(answer));
            };

            let answer = format!("{answer}, and asks to wait {} s", wait.as_secs());
            if wait > WAIT_MAX || waits == WAITS_MAX {
                return Err(Error::Refused(answer));
            }
            waits += 1;
            (self.report)(Event::Retrying(&Error::Unavailable(answer)));
            // The server may have rounded its seconds down.
            tokio::time::sleep(wait + BACK_OFF).await;
        }
    }

    /// Hubs redirect to their content delivery networks. The client is not left to follow, because
    /// it sends the credentials again when such a network redirects to itself.
    async fn send(&self, offset: u64) -> Result<Response, Error> {
        let mut url = self.url.clone();
        for _ in 0..=REDIRECTS_MAX {
            let response = self.send_to(url.clone(), offset).await?;
            let location = response.headers().get(LOCATION);
            let next = location
                .filter(|_| response.status().is_redirection())
                .and_then(|location| url.join(&String::from_utf8_lossy(location.as_bytes())).ok());
            let Some(next) = next else { return Ok(response) };
            url = next;
        }
        Err(Error::Refused(format!("{} redirects too often for {}", self.server(), self.pin.path)))
    }

    async fn send_to(&self, mut url: Url, offset: u64) -> Result<Response, Error> {
        // The origin of `blob:blob:..`, which has no host, is found by a recursion without a limit.
        let is_own = url.has_host() && url.origin() == self.url.origin();
        if is_own {
            // These fail only for a URL without a host.
            let _ = url.set_username(self.url.username());
            let _ = url.set_password(self.url.password());
        }

        let mut request = self.client.get(url);
        if offset > 0 {
            request = request.header(RANGE, format!("bytes={offset}-"));
        }
        if let Some(token) = self.token.as_ref().filter(|_| is_own) {
            request = request.bearer_auth(token);
        }
        request.send().await.map_err(|error| {
            let cause = root_cause(error);
            Error::Unavailable(format!("{} cannot be reached ({cause})", self.server()))
        })
    }

    /// Without the password or token that a mirror's URL may hold.
    fn server(&self) -> String {
        self.url.origin().ascii_serialization()
    }
}

/// The seconds of `Retry-After`, or else those until the limits of `RateLimit` that are used up
/// begin again, as in `"resolvers";r=0;t=55`.
fn wait_asked_for(status: StatusCode, headers: &HeaderMap) -> Option<Duration> {
    let text = |name: &str| headers.get(name)?.to_str().ok();
    let retry_after = text(RETRY_AFTER.as_str()).and_then(|seconds| seconds.trim().parse().ok());

    let limits = text("ratelimit").filter(|_| status == StatusCode::TOO_MANY_REQUESTS);
    let resets = limits.unwrap_or_default().split(',').filter_map(|limit| {
        let parameter = |name: &str| -> Option<u64> {
            limit.split(';').find_map(|part| part.trim().strip_prefix(name)?.parse().ok())
        };
        parameter("t=").filter(|_| parameter("r=").is_none_or(|remaining| remaining == 0))
    });
    retry_after.or_else(|| resets.max()).map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncBufReadExt as _, BufReader},
        net::TcpListener,
        task::JoinHandle,
    };

    use super::*;
    use crate::engines::Origin;

    const LIMITED: &str = "429 Too Many Requests\r\nratelimit: \"resolvers\";r=0;t=0";

    /// A server that gives each request the next status line and headers. Its task returns the
    /// `Authorization` of each.
    async fn serve(answers: Vec<String>) -> (String, JoinHandle<Vec<Option<String>>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let task = tokio::spawn(async move {
            let mut tokens = Vec::new();
            for answer in answers {
                let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
                let mut token = None;
                while let Some(line) = lines.next_line().await.unwrap().filter(|it| !it.is_empty())
                {
                    token =
                        token.or_else(|| line.strip_prefix("authorization: ").map(str::to_owned));
                }
                tokens.push(token);
                let answer = format!("HTTP/1.1 {answer}\r\nconnection: close\r\n\r\n");
                lines.into_inner().write_all(answer.as_bytes()).await.unwrap();
            }
            tokens
        });
        (url, task)
    }

    async fn request(server: &str) -> Result<Response, Error> {
        let [name, path, sha256, license] = ["model", "model", "", "MIT"].map(str::to_owned);
        let pin = Pin { name, origin: Origin::Hub, path, bytes: 0, sha256, license };
        Download::new(server, &pin, &|_| {})?.with_token(Some("hf_1\n")).request(0).await
    }

    #[tokio::test]
    async fn a_rate_limit_is_waited_out_and_only_the_hub_sees_the_token() {
        let to_itself = "307 Temporary Redirect\r\nlocation: /moved".to_owned();
        let (network, at_network) = serve(vec![to_itself.clone(), "200 OK".to_owned()]).await;
        let redirect = format!("302 Found\r\nlocation: {network}/model");
        let (hub, at_hub) = serve(vec![LIMITED.to_owned(), to_itself, redirect]).await;

        request(&hub).await.unwrap();
        assert_eq!(at_hub.await.unwrap(), vec![Some("Bearer hf_1".to_owned()); 3]);
        assert_eq!(at_network.await.unwrap(), [None, None]);
    }

    #[tokio::test]
    async fn a_wait_that_is_too_long_or_asked_for_too_often_ends_the_download() {
        let long = vec!["503 Service Unavailable\r\nretry-after: 3600".to_owned()];
        for (answers, cause) in [(long, "wait 3600 s"), (vec![LIMITED.to_owned(); 4], "wait 0 s")] {
            let error = request(&serve(answers).await.0).await.unwrap_err();
            assert!(matches!(&error, Error::Refused(text) if text.ends_with(cause)), "{error}");
        }
    }

    #[test]
    fn the_wait_is_that_of_the_limits_that_are_used_up() {
        let wait = |status: StatusCode, limits: &str| {
            let headers =
                HeaderMap::from_iter([("ratelimit".parse().unwrap(), limits.parse().unwrap())]);
            wait_asked_for(status, &headers).map(|wait| wait.as_secs())
        };
        let limited = StatusCode::TOO_MANY_REQUESTS;
        assert_eq!(wait(limited, r#""api";r=7;t=290, "resolvers"; r=0; t=55"#), Some(55));
        assert_eq!(wait(limited, r#""api";r=0;t=soon"#), None);
        assert_eq!(wait(StatusCode::BAD_GATEWAY, r#""api";r=0;t=55"#), None);
    }
}
