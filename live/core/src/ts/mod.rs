//! MPEG-TS demuxer (ISO/IEC 13818-1) for SRT and HLS: one video and one audio stream of the first
//! program. Audio-only segments of HLS may also be packed audio.
//!
//! [`Demuxer`] takes bytes incrementally and yields units. It never yields a frame that it knows to
//! be damaged, nor video that depends on one, and counts what it drops in [`Losses`]. Timestamps
//! are the stream's own: they are unwrapped, and jump where the stream restarts.
//!
//! The way of a byte: `packet` finds transport packets; `program` follows the `tables`, which
//! `section` reassembles; `elementary` checks `continuity` and collects `pes` packets; `video`,
//! with `access_unit`, and `adts` make frames of them, timed by `clock`.

mod access_unit;
mod adts;
mod clock;
mod continuity;
mod elementary;
mod packed;
mod packet;
mod pes;
mod program;
mod section;
mod tables;
#[cfg(test)]
mod tests;
mod video;

use std::{collections::VecDeque, mem};

use bytes::Bytes;

use self::{
    adts::AdtsReader,
    clock::{ProgramClock, Timestamps},
    packet::{Packet, PacketSplitter, Split},
    pes::Pes,
    program::Program,
};
use crate::media::{Demuxed, Unit};

/// Longest frame, and longest segment of packed audio.
const BYTES_MAX: usize = 8 * 1024 * 1024;

/// Reads one transport stream.
#[derive(Clone, Debug, Default)]
pub struct Demuxer {
    splitter: PacketSplitter,
    program: Program,
    packed_audio: AdtsReader,
    output: Output,
}

impl Demuxer {
    /// Takes the next bytes, which may be cut anywhere.
    ///
    /// # Errors
    /// Nothing after it can be read.
    pub fn handle_input(&mut self, bytes: &[u8]) -> Result<(), TsError> {
        self.splitter.push(bytes);
        if let Some(segment) = self.splitter.untouched().filter(|bytes| packed::is_packed(bytes)) {
            return if segment.len() > BYTES_MAX { Err(TsError::TooLong) } else { Ok(()) };
        }

        while let Some(split) = self.splitter.poll()? {
            match split {
                Split::Packet(bytes) => {
                    let Some(packet) = Packet::read(bytes) else { continue };
                    self.program.handle_packet(&packet, &mut self.output)?;
                }
                Split::LostSync => self.program.handle_loss(&mut self.output),
            }
        }
        Ok(())
    }

    /// Learns that bytes are missing before the next input.
    pub fn handle_loss(&mut self) {
        self.splitter.discard();
        self.program.handle_loss(&mut self.output);
    }

    /// The stream or a segment has ended, so what came last is whole.
    ///
    /// # Errors
    /// As [`Self::handle_input`].
    pub fn finish(&mut self) -> Result<(), TsError> {
        let splitter = mem::take(&mut self.splitter);
        if let Some(segment) = splitter.untouched().filter(|bytes| packed::is_packed(bytes)) {
            return self.read_packed_audio(Bytes::copy_from_slice(segment));
        }
        if splitter.has_lost_sync() && !self.program.is_found() {
            return Err(TsError::NotTs);
        }

        if splitter.is_within_packet() {
            self.program.handle_loss(&mut self.output);
        }
        self.program.finish(&mut self.output);
        Ok(())
    }

    /// The next piece that is whole.
    pub fn poll(&mut self) -> Option<Demuxed> {
        self.output.demuxed.pop_front()
    }

    /// What was lost or ignored since the last call.
    pub fn take_losses(&mut self) -> Losses {
        mem::take(&mut self.output.losses)
    }

    /// Why the video or the audio is left out at present, if one is.
    #[must_use]
    pub fn dropped_track(&self) -> Option<DroppedTrack> {
        let packed = self.packed_audio.is_unreadable().then_some(DroppedTrack::UnreadableAudio);
        self.program.dropped_track().or(packed)
    }

    fn read_packed_audio(&mut self, segment: Bytes) -> Result<(), TsError> {
        let (ticks, data) = packed::read(segment).ok_or(TsError::NotTs)?;
        // MP3 and AC-3 may be packed too.
        if !adts::may_begin_frame(&data) && !packed::is_packed(&data) {
            return Err(TsError::PackedCodec);
        }

        let timestamps = Some(Timestamps { pts: ticks, dts: ticks });
        self.packed_audio.on_gap();
        self.packed_audio.read(Pes { timestamps, data }, &mut self.output);
        Ok(())
    }
}

/// Why a stream cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TsError {
    /// What came is no transport stream.
    #[error("not an MPEG transport stream")]
    NotTs,
    /// A frame is longer than 8 MiB.
    #[error("frame is too large")]
    TooLong,
    /// There is nothing in it that is supported.
    #[error("the stream has none of H.264, HEVC, AAC, MP3, MP2 and G.711")]
    Codecs,
    /// A segment of packed audio has another codec than AAC.
    #[error("packed audio must be AAC")]
    PackedCodec,
}

/// Why one track is left out while the other goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DroppedTrack {
    /// The video has the codec of this name.
    #[error("the video is dropped: it is {0}, not H.264 or HEVC")]
    VideoCodec(&'static str),
    /// The audio has the codec of this name.
    #[error("the audio is dropped: it is {0}, not AAC in ADTS, MP3, MP2 or G.711")]
    AudioCodec(&'static str),
    /// A track is marked as private data and nothing else.
    #[error("a track is dropped: the transport stream does not name its codec")]
    Unnamed,
    /// Its packets are encrypted for conditional access.
    #[error("a track is dropped: it is scrambled")]
    Scrambled,
    /// Hundreds of frames have come, and decoding can begin at none.
    #[error("the video is dropped: no key frame with parameter sets arrives whole")]
    NoKeyframe,
    /// The audio is said to be AAC, but no frame is found in it.
    #[error("the audio is dropped: it has no ADTS headers with a standard channel layout")]
    UnreadableAudio,
}

/// Counts of what a [`Demuxer`] has missed or ignored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Losses {
    /// Places where packets are missing or damaged.
    pub gaps: u64,
    /// Packets that came twice.
    pub duplicates: u64,
    /// Table sections with a wrong checksum.
    pub bad_tables: u64,
    /// Frames that were damaged or could not have been decoded. Frames of which nothing arrived
    /// are not among them, and a damaged PES packet of audio counts once.
    pub frames_dropped: u64,
}

/// What the streams of a program share: their clock, and where their frames and losses go.
#[derive(Clone, Debug, Default)]
struct Output {
    clock: ProgramClock,
    demuxed: VecDeque<Demuxed>,
    losses: Losses,
}

impl Output {
    fn push(&mut self, unit: Unit) {
        self.demuxed.push_back(Demuxed::Unit(unit));
    }
}
