//! Puts the server's own URL where the client library knows only the proxy's.
//!
//! Servers with several hosts choose the stream by the host in the request. The library answers
//! only a connection's first challenge, so a request that meets a later one is repeated from here.

use http_auth::{PasswordClient, PasswordClientBuilder, PasswordParams};
use retina::client::Credentials;
use url::{Position, Url};

/// Rewrites the requests of one connection.
pub(super) struct RequestRewriter {
    /// Scheme, host and port of the proxy, and of the server.
    proxy_origin: String,
    server_origin: String,
    credentials: Option<Credentials>,
    /// It counts the requests, so one serves until the server renews its nonce.
    digest: Option<PasswordClient>,
    /// The library's last request, if it has a digest and has not been repeated.
    repeatable: Option<String>,
    /// The server has accepted a digest.
    is_logged_in: bool,
    /// Each repeat takes a `CSeq`, so the server's numbers are ahead of the library's by this.
    repeats: u32,
}

impl RequestRewriter {
    /// Neither URL has a name or a password in it.
    pub(super) fn new(proxy: &Url, server: &Url, credentials: Option<Credentials>) -> Self {
        Self {
            proxy_origin: proxy[..Position::BeforePath].to_owned(),
            server_origin: server[..Position::BeforePath].to_owned(),
            credentials,
            digest: None,
            repeatable: None,
            is_logged_in: false,
            repeats: 0,
        }
    }

    /// The head of a request as the server is to get it. `None`: it is none, or cannot be signed.
    pub(super) fn rewrite(&mut self, head: &str) -> Option<String> {
        let (method, rest) = head.split_once(' ')?;
        let (uri, rest) = rest.split_once(' ')?;
        let uri = match uri.strip_prefix(&self.proxy_origin) {
            Some(path) => format!("{}{path}", self.server_origin),
            None => uri.to_owned(),
        };

        // A digest covers the URI (RFC 7616, 3.4.3).
        let digest = header(head, "Authorization").filter(|it| it.starts_with("Digest "));
        self.repeatable = digest.map(|_| head.to_owned());
        let rest = match digest {
            Some(authorization) => {
                rest.replacen(authorization, &self.sign(authorization, method, &uri)?, 1)
            }
            None => rest.to_owned(),
        };
        let request = format!("{method} {uri} {rest}");
        Some(with_sequence_shifted(&request, self.repeats.into()).unwrap_or(request))
    }

    /// The last request again, if this response refuses it for its nonce (RFC 7616, 3.3).
    pub(super) fn repeat_after(&mut self, response: &str) -> Option<String> {
        let is_refused = status(response) == "401";
        self.is_logged_in |= !is_refused && self.digest.is_some();
        let request = self.repeatable.take().filter(|_| is_refused)?;

        let challenges = headers(response, "WWW-Authenticate");
        let client = challenges.fold(PasswordClient::builder(), PasswordClientBuilder::challenges);
        let Ok(PasswordClient::Digest(digest)) = client.build() else { return None };
        // Many cameras do not say `stale`. But they lock an account after a few wrong passwords.
        if !digest.stale() && !self.is_logged_in {
            return None;
        }

        self.digest = Some(PasswordClient::Digest(digest));
        self.repeats += 1;
        let repeated = self.rewrite(&request);
        self.repeatable = None;
        repeated
    }

    /// The head of a response with the library's `CSeq`. `None`: it has that, or none.
    pub(super) fn renumbered(&self, response: &str) -> Option<String> {
        with_sequence_shifted(response, -i64::from(self.repeats))
    }

    fn sign(&mut self, authorization: &str, method: &str, uri: &str) -> Option<String> {
        let Credentials { username, password } = self.credentials.as_ref()?;
        if self.digest.is_none() {
            // The library's answer repeats the parameters of the server's challenge.
            self.digest = PasswordClient::try_from(authorization).ok();
        }
        let parameters = PasswordParams { username, password, uri, method, body: Some(&[]) };
        self.digest.as_mut()?.respond(&parameters).ok()
    }
}

/// The head of a description that names its base (RFC 2326, C.1.1). Without one the library would
/// take the proxy's URL, and not recognise its tracks in the server's `RTP-Info`. `None`: it has
/// one.
pub(super) fn with_content_base(head: &str, server: &Url) -> Option<String> {
    if header(head, "Content-Base").or_else(|| header(head, "Content-Location")).is_some() {
        return None;
    }
    let (status_line, headers) = head.split_once('\n')?;
    Some(format!("{status_line}\nContent-Base: {server}\r\n{headers}"))
}

fn with_sequence_shifted(head: &str, by: i64) -> Option<String> {
    let sequence: u32 = header(head, "CSeq").filter(|_| by != 0)?.parse().ok()?;
    Some(with_header(head, "CSeq", &(i64::from(sequence) + by).to_string()))
}

/// The head of a message with another value in one of its headers.
pub(super) fn with_header(head: &str, name: &str, value: &str) -> String {
    let rewrite = |line: &str| match line.split_once(':') {
        Some((key, _)) if key.trim().eq_ignore_ascii_case(name) => format!("{name}: {value}\r\n"),
        _ => line.to_owned(),
    };
    head.split_inclusive('\n').map(rewrite).collect()
}

/// The status code in the head of a response.
pub(super) fn status(head: &str) -> &str {
    head.split(' ').nth(1).unwrap_or_default()
}

/// The value of a header in the head of a message.
pub(super) fn header<'a>(head: &'a str, name: &str) -> Option<&'a str> {
    headers(head, name).next()
}

fn headers<'a>(head: &'a str, name: &str) -> impl Iterator<Item = &'a str> {
    let all = head.lines().skip(1).filter_map(|line| line.split_once(':'));
    all.filter(move |(key, _)| key.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
}
