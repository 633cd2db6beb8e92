//! Encoders: H.264 on a thread of its own, AAC and Opus on the worker's, now and then a JPEG.

mod aac;
mod audio;
mod h264;
pub(crate) mod still;
mod video;

pub(crate) use aac::AacEncoder;
pub(crate) use audio::AudioEncoders;
pub(crate) use video::{Job, VideoEncoder};
