//! RTMP target URL parsing.

use std::{fmt, iter, str::FromStr};

/// Longest address that is taken.
const URL_BYTES_MAX: usize = 2_048;
/// A shorter text is no secret, and would be found in many words.
const SECRET_BYTES_MIN: usize = 4;
/// A secret is recognised by its beginning, because a message may be cut off within it.
const SECRET_HEAD_BYTES: usize = 8;

/// The parts of `rtmp://host:port/app/stream`. What it prints is without the stream's name: that is
/// most often a key.
#[derive(Clone, PartialEq, Eq)]
pub struct Target {
    /// Whether it is `rtmps`.
    pub tls: bool,
    /// Name or address, an IPv6 address without its brackets.
    pub host: String,
    /// 1935 unless said, 443 with TLS.
    pub port: u16,
    /// What stands before the stream. It may have a query, which may be secret.
    pub(super) app: String,
    /// The stream with everything behind it, signatures too. Secret.
    pub(super) stream: String,
}

/// Why a URL is not a valid push target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    /// It begins with neither `rtmp://` nor `rtmps://`.
    #[error("the address must begin with rtmp:// or rtmps://")]
    Scheme,
    /// There is no host in it, its port is no number, or credentials stand before the host.
    #[error("the address needs a host, a valid port or none, and no user name or password")]
    Host,
    /// There is no `/app/stream` in it.
    #[error("the address must end with /application/stream")]
    Stream,
    /// Longer than 2 048 bytes, or with spaces or control characters.
    #[error("the address is too long or contains spaces or control characters")]
    Text,
}

impl Target {
    /// The URL of the application, for the `connect` command. Secret.
    pub(super) fn application_url(&self) -> String {
        format!("{}/{}", self.server(), self.app)
    }

    fn server(&self) -> String {
        let Self { tls, host, port, .. } = self;
        let scheme = if *tls { "rtmps" } else { "rtmp" };
        let host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
        match (tls, port) {
            (false, 1_935) | (true, 443) => format!("{scheme}://{host}"),
            _ => format!("{scheme}://{host}:{port}"),
        }
    }

    /// A server's message without the words that repeat the stream key or a value of a query.
    #[must_use]
    pub fn redact(&self, message: &str) -> String {
        let (key, query) = self.stream.split_once('?').unwrap_or((&self.stream, ""));
        let app_query = self.app.split_once('?').map_or("", |(_, query)| query);
        let pairs = query.split('&').chain(app_query.split('&'));
        let values = pairs.filter_map(|pair| pair.rsplit('=').next());
        let secrets = iter::once(key).chain(values).filter(|text| text.len() >= SECRET_BYTES_MIN);
        let heads: Vec<&str> =
            secrets.map(|secret| secret.get(..SECRET_HEAD_BYTES).unwrap_or(secret)).collect();

        let is_secret = |word: &str| heads.iter().any(|head| word.contains(head));
        let words = message.split(' ').map(|word| if is_secret(word) { "***" } else { word });
        words.collect::<Vec<_>>().join(" ")
    }
}

impl FromStr for Target {
    type Err = TargetError;

    fn from_str(url: &str) -> Result<Self, TargetError> {
        if url.len() > URL_BYTES_MAX || url.chars().any(|c| c.is_control() || c.is_whitespace()) {
            return Err(TargetError::Text);
        }
        let (scheme, rest) = url.split_once("://").ok_or(TargetError::Scheme)?;
        let tls = match scheme {
            "rtmp" => false,
            "rtmps" => true,
            _ => return Err(TargetError::Scheme),
        };
        let (authority, path) = rest.split_once('/').ok_or(TargetError::Stream)?;
        let (host, port) = match authority.strip_prefix('[').and_then(|v6| v6.split_once(']')) {
            Some((host, port)) => (host, port.strip_prefix(':')),
            None => match authority.split_once(':') {
                Some((host, port)) => (host, Some(port)),
                None => (authority, None),
            },
        };
        let port = match port {
            Some(port) => port.parse().ok().filter(|port| *port > 0).ok_or(TargetError::Host)?,
            None if tls => 443,
            None => 1_935,
        };
        if host.is_empty() {
            return Err(TargetError::Host);
        }
        // A signature may have slashes in it, a name has none. Without a slash before it, the query
        // is the application's, as in `live?backup=1/key`.
        let name_end = path.find('?').unwrap_or(path.len());
        let slash = path.get(..name_end).and_then(|name| name.rfind('/'));
        let slash = slash.or_else(|| path.rfind('/'));
        let (app, stream) = slash.map(|at| path.split_at(at)).ok_or(TargetError::Stream)?;
        let stream = stream.trim_start_matches('/');
        // The key of some platforms is nothing but a query.
        if app.is_empty() || matches!(stream, "" | "?") {
            return Err(TargetError::Stream);
        }
        let (host, app, stream) = (host.to_owned(), app.to_owned(), stream.to_owned());
        Ok(Self { tls, host, port, app, stream })
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // What looks like an application with a query may be a key with a signature.
        let app = if self.app.contains('?') { "***" } else { &self.app };
        write!(f, "{}/{app}", self.server())
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}/...")
    }
}

#[cfg(test)]
mod tests {
    use super::Target;

    #[test]
    fn a_query_may_be_the_whole_key_or_belong_to_the_application() {
        for (path, app, stream, shown) in [
            ("live/?name=hush&key=a/b", "live", "?name=hush&key=a/b", "rtmp://a/live"),
            ("live?backup=1/hush", "live?backup=1", "hush", "rtmp://a/***"),
        ] {
            let target: Target = format!("rtmp://a/{path}").parse().unwrap();
            assert_eq!((target.app.as_str(), target.stream.as_str()), (app, stream));
            assert_eq!(target.application_url(), format!("rtmp://a/{app}"));
            assert_eq!(target.to_string(), shown);
        }
    }

    #[test]
    fn a_refusal_that_repeats_the_key_is_shown_without_it() {
        let target: Target =
            "rtmp://a.example/live/hush-hush-1?sign=0123456789&v=a".parse().unwrap();
        for (message, shown) in [
            ("live/hush-hush-1 is already publishing", "*** is already publishing"),
            ("a bad signature: 01234567", "a bad signature: ***"),
            ("no such application", "no such application"),
        ] {
            assert_eq!(target.redact(message), shown);
        }
    }
}
