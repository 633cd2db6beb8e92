//! Tests of the MPEG-TS demuxer.

mod boundaries;
mod codecs;
mod loss;
mod muxer;
mod tables;

use proto::media::MediaKind;

use super::{Demuxer, DroppedTrack, Losses};
use crate::media::{Demuxed, Frame, Unit};

/// All that a demuxer made of a stream.
struct Outcome {
    demuxed: Vec<Demuxed>,
    losses: Losses,
    dropped_track: Option<DroppedTrack>,
}

impl Outcome {
    fn of(bytes: &[u8]) -> Self {
        let mut demuxer = Demuxer::default();
        bytes.chunks(1_000).for_each(|part| demuxer.handle_input(part).unwrap());
        Self::at_end(&mut demuxer)
    }

    fn at_end(demuxer: &mut Demuxer) -> Self {
        demuxer.finish().unwrap();
        let demuxed = std::iter::from_fn(|| demuxer.poll()).collect();
        Self { demuxed, losses: demuxer.take_losses(), dropped_track: demuxer.dropped_track() }
    }

    fn frames(&self, kind: MediaKind) -> Vec<&Frame> {
        let frames = self.demuxed.iter().filter_map(|demuxed| match demuxed {
            Demuxed::Unit(Unit::Frame(frame)) if frame.kind == kind => Some(frame),
            _ => None,
        });
        frames.collect()
    }

    /// The numbers that the muxer filled the frames with.
    fn numbers(&self, kind: MediaKind) -> Vec<u8> {
        self.frames(kind).into_iter().map(number).collect()
    }

    fn video(&self) -> Vec<u8> {
        self.numbers(MediaKind::Video)
    }
}

fn number(frame: &Frame) -> u8 {
    frame.data[frame.data.len() - 1] & 0x7F
}
