//! An HTTP server with the common API `/v1/audio/speech`.

use std::time::Duration;

use media_model::{Fault, FaultKind};
use reqwest::{Client, header::CONTENT_TYPE};
use serde_json::json;

use crate::{
    dubbing::{Config, clip::Clip},
    http::{self, Peer},
};

const PATH: &str = "/audio/speech";
/// For one sentence, on a server without a GPU.
const ANSWER_WITHIN: Duration = Duration::from_secs(300);
/// Three minutes of stereo at 48 kHz.
const ANSWER_BYTES_MAX: usize = 32 << 20;
const PEER: Peer = Peer { kind: "voice", section: "media.voice" };

/// The server of the configuration, with one of its voices.
pub(crate) struct Server<'a> {
    config: &'a Config,
    voice: &'a str,
    client: Client,
}

impl<'a> Server<'a> {
    pub(crate) fn new(config: &'a Config, voice: Option<&'a str>) -> Result<Self, Fault> {
        let client = http::client(ANSWER_WITHIN).map_err(|error| PEER.unreachable(error))?;
        Ok(Self { config, voice: voice.unwrap_or(&config.server_voice), client })
    }

    pub(crate) async fn say(&self, text: &str) -> Result<Clip, Fault> {
        let Config { server_url, server_key, server_model, .. } = self.config;
        let request = json!({
            "model": server_model, "voice": self.voice, "input": text, "response_format": "wav",
        });

        let mut post = self.client.post(http::base(server_url.as_str(), PATH) + PATH);
        post = post.header(CONTENT_TYPE, "application/json").body(request.to_string());
        if !server_key.is_empty() {
            post = post.bearer_auth(server_key);
        }
        let response = post.timeout(ANSWER_WITHIN).send().await;
        let response = response.map_err(|error| PEER.unreachable(error))?;

        let status = response.status();
        let body = PEER.body(response, ANSWER_BYTES_MAX).await?;
        if !status.is_success() {
            return Err(PEER.refusal(status, &body, server_key));
        }
        let cause = "answers with something else than a WAV file of 16-bit samples";
        Clip::from_wav(&body).ok_or_else(|| PEER.fault(FaultKind::NotInstalled, cause))
    }
}
