//! MPEG-TS demuxer (ISO/IEC 13818-1) for HLS segments: H.264 and AAC of the first program.
//!
//! Audio-only segments may also be packed audio. [`Demuxer`] takes bytes incrementally and yields
//! units. Timestamps are the stream's own: they are unwrapped, and jump where the stream restarts.

mod elementary;
mod packed;
mod section;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use bytes::{Buf as _, BytesMut};

use self::{
    elementary::{ElementaryStream, Kind},
    section::{program_map, programs},
};
use crate::{ingest::TimestampUnwrapper, media::Unit};

/// Longest frame, and longest segment of audio without packets.
const BYTES_MAX: usize = 8 * 1024 * 1024;
/// Bytes of a packet, and what each begins with (2.4.3.2).
const PACKET: usize = 188;
const SYNC: u8 = 0x47;
/// The PID of the program association table.
const PAT_PID: u16 = 0;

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
    #[error("the stream has neither H.264 nor AAC")]
    Codecs,
}

/// Reads one transport stream.
#[derive(Clone, Debug, Default)]
pub struct Demuxer {
    bytes: BytesMut,
    /// The PID of the program map table.
    map: Option<u16>,
    streams: Vec<(u16, ElementaryStream)>,
    /// Packed audio.
    packed: Option<ElementaryStream>,
    clock: ProgramClock,
    units: VecDeque<Unit>,
}

impl Demuxer {
    /// Takes what came.
    ///
    /// # Errors
    /// Nothing after it can be read.
    pub fn handle_input(&mut self, bytes: &[u8]) -> Result<(), TsError> {
        self.bytes.extend_from_slice(bytes);
        if packed::is_packed(&self.bytes) {
            return if self.bytes.len() > BYTES_MAX { Err(TsError::TooLong) } else { Ok(()) };
        }
        while self.bytes.len() >= PACKET {
            let packet = self.bytes.split_to(PACKET);
            self.take(&packet)?;
        }
        Ok(())
    }

    /// Learns that bytes are missing before the next input.
    pub fn handle_loss(&mut self) {
        self.bytes.clear();
    }

    /// The next unit that is whole.
    pub fn poll_unit(&mut self) -> Option<Unit> {
        self.units.pop_front()
    }

    /// A segment has ended: what came last is whole, and nothing of the next belongs to it.
    ///
    /// # Errors
    /// As [`Self::handle_input`].
    pub fn finish(&mut self) -> Result<(), TsError> {
        let bytes = self.bytes.split().freeze();
        if packed::is_packed(&bytes) {
            let (ticks, audio) = packed::read(bytes).ok_or(TsError::NotTs)?;
            let stream = self.packed.get_or_insert_with(|| ElementaryStream::new(Kind::Audio));
            stream.take_packed(ticks, audio, &mut self.clock, &mut self.units);
            return Ok(());
        }
        let Self { streams, clock, units, .. } = self;
        streams.iter_mut().try_for_each(|(_, stream)| stream.finish(clock, units))
    }

    fn take(&mut self, packet: &[u8]) -> Result<(), TsError> {
        let mut rest = packet;
        if rest.get_u8() != SYNC {
            return Err(TsError::NotTs);
        }
        let word = rest.get_u16();
        let (begins, pid) = (word & 0x4000 != 0, word & 0x1FFF);
        let flags = rest.get_u8();
        if flags & 0x20 != 0 {
            let len = usize::from(rest.get_u8());
            rest = rest.get(len..).ok_or(TsError::NotTs)?;
        }
        if flags & 0x10 == 0 || rest.is_empty() {
            return Ok(());
        }
        if pid == PAT_PID && begins {
            self.map = programs(rest).or(self.map);
        } else if Some(pid) == self.map && begins {
            return self.read_pmt(rest);
        } else if let Some((_, stream)) = self.streams.iter_mut().find(|(at, _)| *at == pid) {
            return stream.take(rest, begins, &mut self.clock, &mut self.units);
        }
        Ok(())
    }

    /// Reads the PMT, which is repeated periodically.
    fn read_pmt(&mut self, section: &[u8]) -> Result<(), TsError> {
        let Some(said) = program_map(section) else { return Ok(()) };
        let mut streams = Vec::new();
        for kind in [Kind::Video, Kind::Audio] {
            let found = said.iter().find(|(stream_type, _)| *stream_type == kind.stream_type());
            streams.extend(found.map(|(_, pid)| (*pid, kind)));
        }
        if streams.is_empty() && !said.is_empty() {
            return Err(TsError::Codecs);
        }
        let known = self.streams.iter().map(|(pid, stream)| (*pid, stream.kind));
        if !known.eq(streams.iter().copied()) {
            let new = |(pid, kind)| (pid, ElementaryStream::new(kind));
            self.streams = streams.into_iter().map(new).collect();
        }
        Ok(())
    }
}

/// Ticks a second of a stream's clock.
const HZ: u32 = 90_000;
/// Bits of its times.
const BITS: u32 = 33;

/// The clock of all parts of a program.
type ProgramClock = TimestampUnwrapper<BITS>;

/// Ticks from one time to another, over the end of their numbers.
const fn apart(from: u64, to: u64) -> i64 {
    let free = 64 - BITS;
    (to.wrapping_sub(from) << free).cast_signed() >> free
}
