//! The server API's interface to the recording of web pages.

use futures_util::future::BoxFuture;
use livekit_protocol as pb;
use platform_auth::Claims;
use platform_http::Error;
use proto::{egress::VideoSpec, unit::Bitrate};

/// The outcome of a call.
pub type Answer<'a, T> = BoxFuture<'a, Result<T, Error>>;

/// A `StartWebEgress` request whose outputs are supported.
#[derive(Clone)]
pub struct WebEgress {
    /// The page.
    pub url: String,
    /// Whether recording begins when the page logs `START_RECORDING`.
    pub awaits_start_signal: bool,
    /// Size, frame rate, bitrate and key frames.
    pub video: VideoSpec,
    /// `None`: the default.
    pub audio_bitrate: Option<Bitrate>,
    /// The path of the MP4 file, if one is asked for; it may be empty.
    pub filepath: Option<String>,
    /// Where the stream is pushed to.
    pub stream_urls: Vec<String>,
}

/// Records web pages. `key` is the API key of a caller whose grants were checked.
pub trait WebEgresses: Send + Sync {
    /// Whether an egress id has the form of a web egress's.
    fn is_own(&self, id: &str) -> bool;

    /// `StartWebEgress`.
    fn start<'a>(&'a self, caller: &'a Claims, egress: WebEgress) -> Answer<'a, pb::EgressInfo>;

    /// `UpdateStream`.
    fn update_stream<'a>(
        &'a self,
        key: &'a str,
        request: pb::UpdateStreamRequest,
    ) -> Answer<'a, pb::EgressInfo>;

    /// `StopEgress`.
    fn stop<'a>(&'a self, key: &'a str, id: &'a str) -> Answer<'a, pb::EgressInfo>;

    /// Its part of `ListEgress`.
    fn list<'a>(
        &'a self,
        key: &'a str,
        request: &'a pb::ListEgressRequest,
    ) -> Answer<'a, Vec<pb::EgressInfo>>;
}
