//! Egress spec: layout, encoding, canvas and push targets.

use alloc::{boxed::Box, format, string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};

use super::{
    export::Exports,
    layout::Layout,
    model::STREAM_BYTES_MAX,
    recording::{PassthroughSource, Recording, Screenshots},
    selection::Selection,
    spec_versions::SpecVersion,
};
use crate::unit::Bitrate;

/// Most places one egress is pushed to.
pub const TARGETS_MAX: usize = 10;
/// Most receivers of one egress's own webhooks.
pub const WEBHOOKS_MAX: usize = 4;
/// Largest file of an image on a canvas, in bytes.
pub const IMAGE_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Whether a stream or an image can be named like this: 1 to 128 letters, digits, `_`, `-` and `.`,
/// which is fit for addresses and files.
#[must_use]
pub fn is_plain_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
    let fits = (1..=STREAM_BYTES_MAX).contains(&name.len());
    // Such a name would allow a hidden file or path traversal.
    let is_hidden = name.starts_with('.');
    fits && !is_hidden && name.bytes().all(is_plain)
}

/// The full configuration of an egress. Fixed while it runs: whether it has video, `audio`, and
/// everything from `passthrough` on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "SpecVersion", into = "SpecVersion")]
pub struct EgressSpec {
    /// How participants are arranged.
    pub layout: Layout,
    /// The video; `None`: audio only.
    pub video: Option<VideoSpec>,
    /// The audio.
    pub audio: AudioSpec,
    /// What lies under and over the participants.
    pub canvas: Canvas,
    /// Where the stream is pushed to besides the origin, at most [`TARGETS_MAX`].
    pub targets: Vec<Target>,
    /// How it is recorded; `None`: it is not.
    pub recording: Option<Recording>,
    /// The thumbnail settings.
    pub screenshots: Option<Screenshots>,
    /// Tracks sent without compositing. The participant is that of [`Layout::Single`].
    pub passthrough: Option<PassthroughSource>,
    /// The codec of the mixed audio.
    pub audio_coding: AudioCoding,
    /// Who is heard on which channel.
    pub audio_mixing: AudioMixing,
    /// What it takes of the room; `None`: everything.
    pub selection: Option<Selection>,
    /// The outputs that lie at a path of the caller's choice.
    pub exports: Box<Exports>,
    /// Who gets its events besides the configured receivers, at most [`WEBHOOKS_MAX`].
    pub webhooks: Vec<EgressWebhook>,
    /// Whether it is one input of a show, beside that stream's encoders. The stream's name,
    /// audience, chat and clips then belong to the show, and not to the egress's room.
    pub joins_show: bool,
}

impl EgressSpec {
    /// Whether it takes a part of its room or exports files, and so never waits for speakers who
    /// have left.
    #[must_use]
    pub fn ends_with_room(&self) -> bool {
        self.selection.is_some() || !self.exports.is_empty()
    }
}

/// The codec of the mixed audio.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum AudioCoding {
    /// AAC-LC.
    #[default]
    Aac,
    /// Opus, which RTMP servers do not take.
    Opus,
    /// The stream has no audio.
    Omitted,
}

/// Who is heard on which channel of the mixed audio.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum AudioMixing {
    /// Everybody on both.
    #[default]
    Together,
    /// Agents on the left, everybody else on the right.
    AgentsLeft,
    /// The first track on the left, the second on the right, and so on in turns.
    Alternate,
}

/// A receiver of one egress's events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EgressWebhook {
    /// Its `http://` or `https://` address, [sealed](Target::sealed).
    pub target: Target,
    /// The API key whose secret signs the events.
    pub api_key: String,
    /// The names of the events that it gets.
    pub events: Vec<String>,
}

/// The composited video.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VideoSpec {
    /// Pixels, even, 64..=1920.
    pub width: u16,
    /// Pixels, even, 64..=1920.
    pub height: u16,
    /// Frames a second, 1..=60.
    pub fps: u8,
    /// Mean rate; 100 kbit/s to 10 Mbit/s.
    pub bitrate: Bitrate,
    /// Time between key frames, 1..=5 s.
    pub keyframe_every: Duration,
    pub encoder: Encoder,
}

impl Default for VideoSpec {
    /// 720p at 30 frames and 2 Mbit/s, a key frame every 2 s.
    fn default() -> Self {
        Self {
            width: 1280,
            height: 720,
            fps: 30,
            bitrate: Bitrate::from_kbps(2_000),
            keyframe_every: Duration::from_secs(2),
            encoder: Encoder::default(),
        }
    }
}

/// H.264 encoders.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Encoder {
    /// x264 at `superfast`: the best quality for what it costs here. GPL.
    #[default]
    X264,
    /// OpenH264. BSD.
    OpenH264,
}

/// The mixed audio, at 48 kHz.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AudioSpec {
    /// Rate; 32 to 320 kbit/s.
    pub bitrate: Bitrate,
    /// 1 or 2.
    pub channels: u8,
}

impl Default for AudioSpec {
    fn default() -> Self {
        Self { bitrate: Bitrate::from_kbps(128), channels: 2 }
    }
}

/// What lies under and over the participants. Images are named as the files that nodes have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Canvas {
    /// Shown where there is no tile.
    pub background: Colour,
    /// An image that fills the canvas below all tiles; `None`: only the colour is there.
    pub backdrop: Option<String>,
    /// Whether names are written into the tiles.
    pub names: bool,
    /// A line of text in the upper right corner; empty: none. At most 128 bytes.
    pub watermark: String,
    /// An image in a corner, above all tiles.
    pub logo: Option<Logo>,
}

/// An image in a corner of the canvas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logo {
    /// The name of its file.
    pub image: String,
    pub corner: Corner,
    /// Its width in percent of the canvas's, 1..=100.
    pub width_percent: u8,
    /// How much it covers what is below, 1..=100.
    pub opacity_percent: u8,
}

/// A corner of the canvas.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Corner {
    /// Upper left: the watermark is on the other side.
    #[default]
    TopLeft,
    /// Upper right.
    TopRight,
    /// Lower left.
    BottomLeft,
    /// Lower right.
    BottomRight,
}

impl Canvas {
    /// The names of the images that it shows.
    pub fn images(&self) -> impl Iterator<Item = &str> {
        let logo = self.logo.as_ref().map(|logo| logo.image.as_str());
        self.backdrop.as_deref().into_iter().chain(logo)
    }
}

/// A colour, 8 bits each.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Colour {
    pub red: u8,
    pub green: u8,
    pub blue: u8,
}

/// A place the stream is pushed to.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// `rtmp://` or `rtmps://`, with the stream's key in it: a secret. In the log it is
    /// [sealed](Self::sealed), except in old entries and rows.
    pub url: String,
}

impl Target {
    /// Longest address, in bytes.
    pub const URL_BYTES_MAX: usize = 2_048;
    /// Longest sealed address, in bytes: the masked one, and the encrypted one in base 64.
    const SEALED_BYTES_MAX: usize = 5_120;

    /// The stored form of this target, given the text of its encrypted address. It is masked as
    /// this one is.
    #[must_use]
    pub fn sealed(&self, ciphertext: &str) -> Self {
        Self { url: format!("{}#{ciphertext}", self.masked()) }
    }

    /// The text of the encrypted address, if this is a [`Self::sealed`] target.
    #[must_use]
    pub fn ciphertext(&self) -> Option<&str> {
        self.url.split_once("/***#").map(|(_, ciphertext)| ciphertext)
    }

    /// Whether it is like `rtmp://host[:port]/path`, not too long, and has neither spaces nor
    /// control characters.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let url = self.url.as_str();
        let rest = url.strip_prefix("rtmp://").or_else(|| url.strip_prefix("rtmps://"));
        let parts = rest.and_then(|rest| rest.split_once('/'));
        let is_whole = parts.is_some_and(|(host, path)| !host.is_empty() && !path.is_empty());
        let bytes_max = match self.ciphertext() {
            Some(_) => Self::SEALED_BYTES_MAX,
            None => Self::URL_BYTES_MAX,
        };
        is_whole && url.len() <= bytes_max && url.bytes().all(|byte| byte.is_ascii_graphic())
    }

    /// The address without the stream's key, safe to display: what follows the last `/` of its path
    /// is left out.
    #[must_use]
    pub fn masked(&self) -> String {
        let path = self.url.split(['?', '#']).next().unwrap_or_default();
        let after = path.find("://").map_or(0, |at| at + 3);
        let (scheme, rest) = path.split_at(after);
        let end = rest.rfind('/').unwrap_or(rest.len());
        let place = rest.get(..end).unwrap_or_default();
        // Cameras are asked with a name and a password, which stand before the host.
        let host = place.find('/').unwrap_or(place.len());
        let from = place.get(..host).and_then(|host| host.rfind('@')).map_or(0, |at| at + 1);
        format!("{scheme}{}/***", place.get(from..).unwrap_or_default())
    }

    /// Whether a password with a `/`, `?` or `#` that is not percent-encoded may reach beyond what
    /// is read as the host. `admin:12/34@camera` could as well be a host, a port and a path.
    #[must_use]
    pub fn may_have_unescaped_password(&self) -> bool {
        let rest = self.url.split_once("://").map_or("", |(_, rest)| rest);
        let parts = rest.split_once(['/', '?', '#']);
        parts.is_some_and(|(authority, tail)| authority.contains(':') && tail.contains('@'))
    }

    /// As [`Self::masked`], for a source, which may have a password. That form itself must not
    /// change: sealed targets are bound to it, and old logs are replayed by it.
    #[must_use]
    pub fn masked_source(&self) -> String {
        match self.url.split_once("://") {
            Some((scheme, _)) if self.may_have_unescaped_password() => {
                format!("{scheme}://***/***")
            }
            _ => self.masked(),
        }
    }
}

impl core::fmt::Debug for Target {
    /// Stream keys stay out of logs.
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(&self.masked())
    }
}

#[cfg(test)]
mod tests {
    use super::Target;

    #[test]
    fn a_masked_target_names_host_and_application_but_not_the_key() {
        for (url, masked) in [
            ("rtmp://a.example/live/key", "rtmp://a.example/live/***"),
            ("rtmps://a:443/live/key?secret=a/b", "rtmps://a:443/live/***"),
            ("rtmp://a/key", "rtmp://a/***"),
            ("rtsp://me:secret@a/Streaming/101", "rtsp://a/Streaming/***"),
            ("rtmp://a/live@home/key", "rtmp://a/live@home/***"),
            ("rtmp://a", "rtmp://a/***"),
        ] {
            assert_eq!(Target { url: url.into() }.masked(), masked);
        }
    }
}
