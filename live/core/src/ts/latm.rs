//! AAC in LATM behind the sync words of LOAS (ISO/IEC 14496-3 1.7), as DVB and ISDB send it: one
//! program with one layer, in a standard channel layout.

use std::sync::Arc;

use bytes::Bytes;
use proto::bits::Bits;

use super::audio::{AudioPacket, FrameStart, may_begin_with};
use crate::{
    aac::{self, AudioSpecificConfig},
    media::AudioConfig,
};

/// The sync word and the length.
const HEADER_BYTES: usize = 3;
/// Longest AudioSpecificConfig that is read, in bits. Real ones have 16 to 56.
const RECORD_BITS_MAX: usize = 512;
/// Frames that may come before the first configuration: 10 s.
const UNCONFIGURED_MAX: u32 = 500;
/// Audio object types: spectral band replication, and parametric stereo.
const SBR: u8 = 5;
const PS: u8 = 29;

/// Reads the AudioMuxElements of one stream.
#[derive(Clone, Debug, Default)]
pub(super) struct LatmReader {
    mux: Option<MuxConfig>,
    /// Frames that could not be read for lack of it.
    unconfigured: u32,
}

/// What a StreamMuxConfig says.
#[derive(Clone, Debug)]
struct MuxConfig {
    config: Arc<AudioConfig>,
    frame_samples: u32,
    /// Packets in each element, 1..=64.
    subframes: u8,
}

impl LatmReader {
    pub(super) fn frame_start(bytes: &[u8]) -> FrameStart {
        if !may_begin_with(bytes, 0x56E0, 0xFFE0) {
            return FrameStart::No;
        }
        let Some(&[_, high, low]) = bytes.first_chunk() else { return FrameStart::Cut };
        let len = HEADER_BYTES + usize::from(u16::from_be_bytes([high & 0x1F, low]));
        if len <= bytes.len() { FrameStart::Whole(len) } else { FrameStart::Cut }
    }

    /// The packets of a whole frame. `None`: it is damaged, or no configuration is known.
    pub(super) fn read(&mut self, frame: &[u8]) -> Option<Vec<AudioPacket>> {
        let mut bits = Bits::new(frame.get(HEADER_BYTES..)?);
        let is_same_mux = bits.bit()?;
        if !is_same_mux {
            self.mux = MuxConfig::read(&mut bits);
        }
        let Some(mux) = &self.mux else {
            self.unconfigured = self.unconfigured.saturating_add(1);
            return None;
        };

        let read_packet = |_| {
            let data = read_payload(&mut bits)?;
            let samples = u64::from(mux.frame_samples);
            Some(AudioPacket { config: Arc::clone(&mux.config), samples, data })
        };
        (0..mux.subframes).map(read_packet).collect()
    }

    /// Whether it is too early to give up on a configuration that can be read.
    pub(super) const fn awaits_config(&self) -> bool {
        self.mux.is_none() && self.unconfigured < UNCONFIGURED_MAX
    }
}

impl MuxConfig {
    /// Table 1.42. `None`: it is damaged, or says what is not supported.
    fn read(bits: &mut Bits<'_>) -> Option<Self> {
        let is_version_1 = bits.bit()?;
        if is_version_1 {
            (!bits.bit()?).then_some(())?;
            read_value(bits)?;
        }
        let has_same_framing = bits.bit()?;
        let subframes = bits.byte(6)? + 1;
        let more_programs_and_layers = bits.byte(7)?;
        (has_same_framing && more_programs_and_layers == 0).then_some(())?;

        let record_bits = if is_version_1 { read_value(bits)? } else { record_bits(bits.clone())? };
        let record = read_record(bits, record_bits)?;
        let frame_length_type = bits.byte(3)?;
        (frame_length_type == 0).then_some(())?;
        // The buffer's fullness, the length of other data, and a checksum.
        bits.skip(8)?;
        match (bits.bit()?, is_version_1) {
            (false, _) => {}
            (true, true) => read_value(bits).map(drop)?,
            (true, false) => while bits.bits(9)? & 0x100 != 0 {},
        }
        if bits.bit()? {
            bits.skip(8)?;
        }

        let frame_samples = AudioSpecificConfig::read(&record)?.frame_samples;
        Some(Self { config: Arc::new(aac::read_config(record)?), frame_samples, subframes })
    }
}

/// A number behind its length (table 1.43).
fn read_value(bits: &mut Bits<'_>) -> Option<usize> {
    let bytes = bits.byte(2)? + 1;
    usize::try_from(bits.bits(8 * bytes)?).ok()
}

/// The length of the AudioSpecificConfig that begins here, which version 0 does not state.
fn record_bits(mut bits: Bits<'_>) -> Option<usize> {
    let mut count = 0;
    let mut take = |len: u8| {
        count += usize::from(len);
        bits.bits(len)
    };
    let mut object_type = take(5)?;
    if take(4)? == 15 {
        take(24)?;
    }
    let layout = take(4)?;
    if [SBR, PS].map(u32::from).contains(&object_type) {
        if take(4)? == 15 {
            take(24)?;
        }
        object_type = take(5)?;
    }
    ((1..=4).contains(&object_type) && layout != 0).then_some(())?;

    // The GASpecificConfig: the frame's length, a core coder with its delay, and an extension.
    take(1)?;
    for more_bits in [14, 1] {
        if take(1)? == 1 {
            take(more_bits)?;
        }
    }
    Some(count)
}

/// So many bits, filled up to whole bytes.
fn read_record(bits: &mut Bits<'_>, count: usize) -> Option<Bytes> {
    (count <= RECORD_BITS_MAX).then_some(())?;
    let read_byte = |at: usize| {
        let len = u8::try_from((count - at).min(8)).ok()?;
        Some(bits.byte(len)? << (8 - len))
    };
    (0..count).step_by(8).map(read_byte).collect()
}

/// A packet behind its length, which is the sum of bytes up to the first that is not 0xFF. Neither
/// is aligned to bytes.
fn read_payload(bits: &mut Bits<'_>) -> Option<Bytes> {
    let mut len = 0;
    loop {
        let byte = bits.byte(8)?;
        len += usize::from(byte);
        if byte != 0xFF {
            return (0..len).map(|_| bits.byte(8)).collect();
        }
    }
}
