//! An HTTP server with the common API `/v1/audio/transcriptions`.

use std::{
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::Duration,
};

use media_model::{Fault, FaultKind};
use reqwest::{Client, StatusCode, header::CONTENT_TYPE};
use serde::Deserialize;

use super::{ANSWER_BYTES_MAX, Request, Transcript};
use crate::{
    Config,
    cues::Segment,
    http::{self, Peer},
    language,
};

/// For one batch, on a server without a GPU.
const ANSWER_WITHIN: Duration = Duration::from_secs(900);
const PEER: Peer = Peer { kind: "transcription", section: "media.speech" };

/// The server of the configuration.
#[derive(Debug)]
pub(crate) struct Server<'a> {
    config: &'a Config,
    client: Client,
    /// Whether its model has `json` and not `verbose_json`, as OpenAI's `gpt-4o-transcribe`.
    is_json_only: AtomicBool,
}

impl<'a> Server<'a> {
    pub(crate) fn new(config: &'a Config) -> Result<Self, Fault> {
        let client = http::client(ANSWER_WITHIN).map_err(|error| PEER.unreachable(error))?;
        Ok(Self { config, client, is_json_only: AtomicBool::new(false) })
    }

    pub(crate) async fn transcribe(&self, request: Request<'_>) -> Result<Transcript, Fault> {
        let is_json_only = self.is_json_only.load(Relaxed);
        let format = if is_json_only { "json" } else { "verbose_json" };
        let (mut status, mut body) = self.post(&request, format).await?;

        let is_malformed =
            matches!(status, StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY);
        if is_malformed && !is_json_only {
            (status, body) = self.post(&request, "json").await?;
            self.is_json_only.store(status.is_success(), Relaxed);
        }

        if !status.is_success() {
            return Err(PEER.refusal(status, &body, &self.config.server_key));
        }
        read(&body)
            .ok_or_else(|| PEER.fault(FaultKind::NotInstalled, "answers without a transcript"))
    }

    async fn post(
        &self,
        request: &Request<'_>,
        format: &str,
    ) -> Result<(StatusCode, Vec<u8>), Fault> {
        let Config { server_url, server_key, server_model, .. } = self.config;
        let boundary = format!("stoa{:032x}", rand::random::<u128>());
        let mut post = self.client.post(endpoint(server_url.as_str(), request.translate));
        post = post.header(CONTENT_TYPE, format!("multipart/form-data; boundary={boundary}"));
        if !server_key.is_empty() {
            post = post.bearer_auth(server_key);
        }
        let post = post.timeout(ANSWER_WITHIN).body(form(request, server_model, format, &boundary));
        let response = post.send().await.map_err(|error| PEER.unreachable(error))?;
        Ok((response.status(), PEER.body(response, ANSWER_BYTES_MAX).await?))
    }
}

/// Takes the server's origin, the API's base, or the whole URL of transcriptions.
fn endpoint(url: &str, translate: bool) -> String {
    let base = http::base(url, "/audio/transcriptions");
    format!("{base}/audio/{}", if translate { "translations" } else { "transcriptions" })
}

/// RFC 7578.
fn form(request: &Request<'_>, model: &str, format: &str, boundary: &str) -> Vec<u8> {
    let language = request.language.filter(|_| !request.translate).unwrap_or_default();
    let fields = [
        ("model", model),
        ("response_format", format),
        ("language", language),
        ("prompt", request.prompt),
    ];
    let part = format!("--{boundary}\r\nContent-Disposition: form-data; name=");
    let given = fields.into_iter().filter(|(_, value)| !value.is_empty());
    let mut head: String =
        given.map(|(name, value)| format!("{part}\"{name}\"\r\n\r\n{value}\r\n")).collect();
    head += &format!("{part}\"file\"; filename=\"speech.wav\"\r\nContent-Type: audio/wav\r\n\r\n");
    [head.as_bytes(), &request.wav, format!("\r\n--{boundary}--\r\n").as_bytes()].concat()
}

/// A text without segments is spread over the whole batch.
fn read(json: &[u8]) -> Option<Transcript> {
    #[derive(Deserialize)]
    struct Answer {
        language: Option<String>,
        text: Option<String>,
        segments: Option<Vec<Entry>>,
    }
    #[derive(Deserialize)]
    struct Entry {
        start: f64,
        end: f64,
        text: String,
    }
    let ms = |seconds: f64| {
        let time = Duration::try_from_secs_f64(seconds + 0.0005).unwrap_or_default();
        u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
    };
    let Answer { language, text, segments } = serde_json::from_slice(json).ok()?;
    let segment = |Entry { start, end, text }| Segment { time: ms(start)..ms(end), text };
    let segments = match segments {
        Some(entries) => entries.into_iter().map(segment).collect(),
        None => vec![Segment { time: Segment::UNTIMED, text: text? }],
    };
    Some(Transcript { language: language.as_deref().and_then(language::code), segments })
}

#[cfg(test)]
mod tests {
    use super::{Segment, endpoint, read};

    #[test]
    fn the_url_may_be_an_origin_a_base_or_the_endpoint() {
        for url in ["http://gpu:80", "http://gpu:80/v1/", "http://gpu:80/v1/audio/transcriptions"] {
            assert_eq!(endpoint(url, true), "http://gpu:80/v1/audio/translations");
        }
    }

    #[test]
    fn an_answer_needs_segments_or_a_text() {
        let whole = read(br#"{"text": "Hello", "language": "english"}"#).unwrap();
        assert_eq!(whole.segments, [Segment { time: 0..u32::MAX, text: "Hello".into() }]);
        assert_eq!(whole.language, Some("en"));
        assert_eq!(read(br#"{"status": "ok"}"#), None);
    }
}
