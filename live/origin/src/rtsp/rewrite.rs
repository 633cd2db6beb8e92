//! Puts the server's own URL where the client library knows only the proxy's.
//!
//! Servers with several hosts choose the stream by the host in the request.

use http_auth::{PasswordClient, PasswordParams};
use retina::client::Credentials;
use url::{Position, Url};

/// Rewrites the requests of one connection.
pub(super) struct RequestRewriter {
    /// Scheme, host and port of the proxy, and of the server.
    proxy_origin: String,
    server_origin: String,
    credentials: Option<Credentials>,
    /// It counts the requests, so one serves the whole connection.
    digest: Option<PasswordClient>,
}

impl RequestRewriter {
    /// Neither URL has a name or a password in it.
    pub(super) fn new(proxy: &Url, server: &Url, credentials: Option<Credentials>) -> Self {
        Self {
            proxy_origin: proxy[..Position::BeforePath].to_owned(),
            server_origin: server[..Position::BeforePath].to_owned(),
            credentials,
            digest: None,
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
        let rest = match header(head, "Authorization").filter(|it| it.starts_with("Digest ")) {
            Some(authorization) => {
                rest.replacen(authorization, &self.sign(authorization, method, &uri)?, 1)
            }
            None => rest.to_owned(),
        };
        Some(format!("{method} {uri} {rest}"))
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

/// The head of a message for a body of another length.
pub(super) fn with_content_length(head: &str, length: usize) -> String {
    let rewrite = |line: &str| match line.split_once(':') {
        Some((name, _)) if name.trim().eq_ignore_ascii_case("Content-Length") => {
            format!("Content-Length: {length}\r\n")
        }
        _ => line.to_owned(),
    };
    head.split_inclusive('\n').map(rewrite).collect()
}

/// The value of a header in the head of a message.
pub(super) fn header<'a>(head: &'a str, name: &str) -> Option<&'a str> {
    let mut headers = head.lines().skip(1).filter_map(|line| line.split_once(':'));
    headers.find(|(key, _)| key.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
}
