//! The tracks of an input that the checks look at.

use media_model::info::{AudioStream, VideoStream};

/// What is inspected of an input.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tracks {
    /// FFmpeg's name of its demuxer.
    pub container: String,
    /// Its video, of which index, codec, size and duration matter.
    pub video: Option<VideoStream>,
    /// Its audio, of which index, codec and sample rate matter.
    pub audio: Option<AudioStream>,
}
