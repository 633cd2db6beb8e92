//! Requests to servers that the operator has named.

use std::{fmt, time::Duration};

use media_model::{Fault, FaultKind};
use platform_outbound::{read_body, root_cause};
use reqwest::{Client, Response, StatusCode, redirect::Policy};

const CONNECT_WITHIN: Duration = Duration::from_secs(15);
/// How much of a refusal the fault repeats.
const REFUSAL_CHARACTERS_MAX: usize = 200;

/// A server that does an engine's work, as faults name it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Peer {
    /// Such as `transcription`.
    pub(crate) kind: &'static str,
    /// Where it is configured.
    pub(crate) section: &'static str,
}

impl Peer {
    /// The whole body of an answer.
    ///
    /// # Errors
    /// It breaks off, or has more than `max` bytes.
    pub(crate) async fn body(self, answer: Response, max: usize) -> Result<Vec<u8>, Fault> {
        let body = read_body(answer, max).await.map_err(|error| self.unreachable(error))?;
        body.ok_or_else(|| self.fault(FaultKind::TooLarge, "sends too long an answer"))
    }

    /// The fault of an answer without success. A server may repeat the `key` in it.
    #[must_use]
    pub(crate) fn refusal(self, status: StatusCode, body: &[u8], key: &str) -> Fault {
        if matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) {
            let what = format!("refuses {}.server_key", self.section);
            return self.fault(FaultKind::NotInstalled, what);
        }
        let kind = if is_busy(status) { FaultKind::Unreachable } else { FaultKind::NotInstalled };
        let text = String::from_utf8_lossy(body);
        let text = if key.is_empty() { text.into_owned() } else { text.replace(key, "…") };
        let text: String = text.chars().take(REFUSAL_CHARACTERS_MAX).collect();
        self.fault(kind, format_args!("answers {status}: {text}"))
    }

    /// The fault of a request without an answer.
    #[must_use]
    pub(crate) fn unreachable(self, error: reqwest::Error) -> Fault {
        self.fault(FaultKind::Unreachable, format_args!("cannot be reached: {}", root_cause(error)))
    }

    /// A fault that says `what` the server does.
    pub(crate) fn fault(self, kind: FaultKind, what: impl fmt::Display) -> Fault {
        Fault::new(kind, format_args!("the {} server {what}", self.kind))
    }
}

/// Whether the same request may succeed later.
pub(crate) fn is_busy(status: StatusCode) -> bool {
    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS
}

/// The base of the common API, from a server's origin, that base, or the whole URL of `path`.
#[must_use]
pub(crate) fn base(url: &str, path: &str) -> String {
    let base = url.trim_end_matches('/').trim_end_matches(path);
    format!("{base}{}", if base.matches('/').count() == 2 { "/v1" } else { "" })
}

/// A client that follows redirects, and gives up when no byte has come for `silence_max`.
///
/// # Errors
/// TLS cannot be set up.
pub(crate) fn client(silence_max: Duration) -> reqwest::Result<Client> {
    let builder = platform_outbound::client_builder().redirect(Policy::default());
    builder.connect_timeout(CONNECT_WITHIN).read_timeout(silence_max).build()
}
