//! Reads what the worker writes of one rendition. Pure.

use live_core::{
    flv,
    media::{Demuxed, Frame, Time, Unit},
    ts,
};
use media_model::{Fault, FaultKind};

use crate::renditions::RungCodec;

/// The period of the timestamps of MPEG-TS, in ticks, and the ticks of a second.
const TS_PERIOD: u64 = 1 << 33;
const TS_HZ: u32 = 90_000;

/// The demuxer of a rendition's pipe. Its frames have the encoder's times.
pub(crate) enum OutputDemuxer {
    Flv(Box<flv::Demuxer>),
    /// FFmpeg writes H.265 into FLV only from version 6.1 on.
    Ts {
        demuxer: Box<ts::Demuxer>,
        /// The demuxer's time at the encoder's 0. It counts from a whole number of periods.
        origin: Option<Time>,
    },
}

impl OutputDemuxer {
    pub(crate) fn new(codec: RungCodec) -> Self {
        match codec {
            RungCodec::H264 => Self::Flv(Box::default()),
            RungCodec::H265 => Self::Ts { demuxer: Box::default(), origin: None },
        }
    }

    /// Takes the next bytes; none mean that the worker has ended.
    pub(crate) fn handle_input(&mut self, bytes: &[u8]) -> Result<(), Fault> {
        match self {
            Self::Flv(demuxer) => {
                demuxer.handle_input(bytes);
                Ok(())
            }
            // A worker that has failed leaves half a stream, and its own fault says why.
            Self::Ts { demuxer, .. } if bytes.is_empty() => demuxer.finish().or(Ok(())),
            Self::Ts { demuxer, .. } => demuxer.handle_input(bytes).map_err(damaged),
        }
    }

    /// The next configuration or frame.
    pub(crate) fn poll(&mut self) -> Result<Option<Unit>, Fault> {
        let (demuxer, origin) = match self {
            Self::Flv(demuxer) => return demuxer.poll_unit().map_err(damaged),
            Self::Ts { demuxer, origin } => (demuxer, origin),
        };
        while let Some(demuxed) = demuxer.poll() {
            match demuxed {
                Demuxed::Unit(Unit::Frame(frame)) => {
                    let periods = frame.dts.as_ticks(TS_HZ) / TS_PERIOD;
                    let origin =
                        *origin.get_or_insert(Time::from_ticks(periods * TS_PERIOD, TS_HZ));
                    let dts = Time(frame.dts.since(origin));
                    let pts = Time(frame.pts.since(origin));
                    return Ok(Some(Unit::Frame(Frame { dts, pts, ..frame })));
                }
                // The program's table announces the video with an empty record.
                Demuxed::Unit(Unit::Video(config)) if !config.record.is_empty() => {
                    return Ok(Some(Unit::Video(config)));
                }
                Demuxed::Unit(_) | Demuxed::LegacyAudio(_) | Demuxed::Discontinuity(_) => {}
            }
        }
        Ok(None)
    }
}

fn damaged(error: impl std::fmt::Display) -> Fault {
    Fault::new(FaultKind::WorkerDied, error)
}
