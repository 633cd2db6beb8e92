//! Codec configuration normalisation: fills in fields that encoders omit and outputs need.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use crate::{
    h264::{self, Config, PPS, SPS},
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

/// A key frame of H.264 without its parameter sets, and the configuration with them if they are
/// new. `None`: there are none in it, or they cannot be read and stay where they are.
pub(super) fn without_sets(
    config: &VideoConfig,
    frame: &Bytes,
) -> Option<(Bytes, Option<Arc<VideoConfig>>)> {
    let is_set = |nal: &&[u8]| matches!(h264::nal_type(nal), SPS | PPS);
    if config.codec != VideoCodec::H264 || !h264::nals(frame).any(|nal| is_set(&nal)) {
        return None;
    }
    let known = Config::read(&config.record)?;
    let mut sets = known.clone();
    h264::nals(frame).filter(is_set).for_each(|set| sets.update_parameter_set(set));
    let renewed = if sets == known {
        None
    } else {
        Some(Arc::new(Config { length_bytes: 4, ..sets }.write().and_then(h264::read_config)?))
    };
    let mut out = BytesMut::with_capacity(frame.len());
    h264::nals(frame).filter(|nal| !is_set(nal)).for_each(|nal| h264::push(&mut out, nal));
    Some((out.freeze(), renewed))
}
