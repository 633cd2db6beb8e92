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
    /// What stands before the stream.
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
    /// There is no host in it, or its port is no number.
    #[error("the address has no host, or an invalid port")]
    Host,
    /// There is no `/app/stream` in it.
    #[error("the address must end with /application/stream")]
    Stream,
    /// Longer than 2 048 bytes, or with control characters.
    #[error("the address is too long or contains control characters")]
    Text,
}

impl Target {
    /// A server's message without the words that repeat the stream key or a value of its query.
    #[must_use]
    pub fn redact(&self, message: &str) -> String {
        let (key, query) = self.stream.split_once('?').unwrap_or((&self.stream, ""));
        let values = query.split('&').filter_map(|pair| pair.rsplit('=').next());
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
        // A signature may have slashes in it, a name has none.
        let name_end = path.find('?').unwrap_or(path.len());
        let slash = path.get(..name_end).and_then(|name| name.rfind('/'));
        let (app, stream) = slash.map(|at| path.split_at(at)).ok_or(TargetError::Stream)?;
        let stream = stream.trim_start_matches('/');
        if app.is_empty() || stream.is_empty() || stream.starts_with('?') {
            return Err(TargetError::Stream);
        }
        let (host, app, stream) = (host.to_owned(), app.to_owned(), stream.to_owned());
        Ok(Self { tls, host, port, app, stream })
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { tls, host, port, app, .. } = self;
        let scheme = if *tls { "rtmps" } else { "rtmp" };
        let host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
        match (tls, port) {
            (false, 1_935) | (true, 443) => write!(f, "{scheme}://{host}/{app}"),
            _ => write!(f, "{scheme}://{host}:{port}/{app}"),
        }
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
