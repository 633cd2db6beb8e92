//! Codec configuration normalisation: fills in fields that encoders omit and outputs need.

use std::sync::Arc;

use crate::{
    h264::{self, Config},
    hevc,
    media::{VideoCodec, VideoConfig},
};

/// Whether it says how video is coded; an empty record says that it will be said later.
pub(super) fn is_known(config: &VideoConfig) -> bool {
    config.codec == VideoCodec::Vp8 || !config.record.is_empty()
}

/// The configuration with all that its record can say: the last bytes of High profile, which many
/// encoders leave out, and the size.
pub(super) fn completed(config: Arc<VideoConfig>) -> Arc<VideoConfig> {
    let VideoConfig { codec, record, .. } = &*config;
    match codec {
        VideoCodec::H264 => {
            let written = Config::read(record).and_then(|config| config.write());
            let written = written.filter(|written| written.len() > record.len());
            match written.and_then(h264::read_config) {
                Some(complete) => Arc::new(complete),
                None => config,
            }
        }
        VideoCodec::Hevc if config.width == 0 => match hevc::size(record) {
            Some((width, height)) => Arc::new(VideoConfig { width, height, ..(*config).clone() }),
            None => config,
        },
        VideoCodec::Hevc | VideoCodec::Av1 | VideoCodec::Vp8 | VideoCodec::Vp9 => config,
    }
}
