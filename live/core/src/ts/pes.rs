//! Reassembles PES packets (ISO/IEC 13818-1 2.4.3.6) from the payloads of transport packets.

use bytes::{Bytes, BytesMut};
use proto::media::MediaKind;

use super::{BYTES_MAX, TsError, clock::Timestamps};

/// The bytes of a header up to its length field, and up to its optional fields.
const UNCOUNTED_BYTES: usize = 6;
const FIXED_BYTES: usize = 9;

/// The content of a whole PES packet.
#[derive(Clone, Debug)]
pub(super) struct Pes {
    pub(super) timestamps: Option<Timestamps>,
    pub(super) data: Bytes,
}

/// What one transport packet has of a PES packet's content.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PesPart<'a> {
    pub(super) is_first: bool,
    /// Those of the PES packet, in its first part.
    pub(super) timestamps: Option<Timestamps>,
    pub(super) data: &'a [u8],
    /// The PES packet has reached its stated length.
    is_last: bool,
}

/// Reads the PES headers of one elementary stream.
#[derive(Clone, Debug)]
pub(super) struct PesReader {
    kind: MediaKind,
    state: State,
    header: Vec<u8>,
}

/// Collects PES packets of audio. One is whole when it has its stated length, which shows a loss
/// that the continuity counter misses, or else when the next begins.
#[derive(Clone, Debug, Default)]
pub(super) struct PesAssembler {
    timestamps: Option<Timestamps>,
    data: BytesMut,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Within a packet whose beginning was missed.
    Skipping,
    /// The next payload should begin a packet.
    Between,
    Header,
    /// So many bytes of the stated length have yet to come; `None`: no length was stated.
    Data {
        missing: Option<usize>,
    },
}

impl PesReader {
    pub(super) const fn new(kind: MediaKind) -> Self {
        Self { kind, state: State::Skipping, header: Vec::new() }
    }

    /// Whether something is missing if the next payload begins a packet, or if it does not.
    pub(super) const fn would_break(&self, is_unit_start: bool) -> bool {
        match self.state {
            State::Header | State::Data { missing: Some(1..) } => is_unit_start,
            State::Between => !is_unit_start,
            State::Skipping | State::Data { .. } => false,
        }
    }

    /// Takes the payload of a transport packet. `None`: its header is unreadable, and the caller
    /// must [`Self::skip`].
    pub(super) fn read<'a>(
        &mut self,
        mut payload: &'a [u8],
        is_unit_start: bool,
    ) -> Option<PesPart<'a>> {
        if is_unit_start {
            self.header.clear();
            self.state = State::Header;
        }

        let mut part = PesPart::default();
        if self.state == State::Header {
            payload = self.fill_header(payload);
            if self.header.len() < header_len(&self.header) {
                return Some(part);
            }
            let (timestamps, missing) = read_header(&self.header)?;
            part = PesPart { is_first: true, timestamps, ..part };
            self.state = State::Data { missing };
        }
        let State::Data { missing } = self.state else { return Some(part) };

        // Some muxers let the length of a long packet of video overflow, so more may come.
        let is_last = missing == Some(payload.len()) && self.kind == MediaKind::Audio;
        let missing = missing.and_then(|missing| missing.checked_sub(payload.len()));
        self.state = if is_last { State::Between } else { State::Data { missing } };
        Some(PesPart { data: payload, is_last, ..part })
    }

    /// The stream has ended, so the next payload should begin a packet.
    pub(super) fn finish(&mut self) {
        if self.state != State::Skipping {
            self.state = State::Between;
        }
    }

    /// Skips to the next packet.
    pub(super) const fn skip(&mut self) {
        self.state = State::Skipping;
    }

    /// Moves what belongs to the header out of a payload, and returns the rest.
    fn fill_header<'a>(&mut self, mut payload: &'a [u8]) -> &'a [u8] {
        while self.header.len() < header_len(&self.header) && !payload.is_empty() {
            let wanted = header_len(&self.header) - self.header.len();
            let (taken, rest) = payload.split_at(wanted.min(payload.len()));
            self.header.extend_from_slice(taken);
            payload = rest;
        }
        payload
    }
}

impl PesAssembler {
    /// Takes the next part, and calls `on_whole` with what it completes.
    pub(super) fn push(
        &mut self,
        part: &PesPart<'_>,
        mut on_whole: impl FnMut(Pes),
    ) -> Result<(), TsError> {
        if part.is_first {
            self.take().into_iter().for_each(&mut on_whole);
            self.timestamps = part.timestamps;
        }
        if self.data.len() + part.data.len() > BYTES_MAX {
            return Err(TsError::TooLong);
        }
        self.data.extend_from_slice(part.data);
        if part.is_last {
            self.take().into_iter().for_each(on_whole);
        }
        Ok(())
    }

    /// What was collected, if anything.
    pub(super) fn take(&mut self) -> Option<Pes> {
        let timestamps = self.timestamps.take();
        (!self.data.is_empty()).then(|| Pes { timestamps, data: self.data.split().freeze() })
    }
}

/// The length of a header, as far as its beginning tells.
fn header_len(header: &[u8]) -> usize {
    FIXED_BYTES + header.get(FIXED_BYTES - 1).map_or(0, |optional| usize::from(*optional))
}

/// The timestamps of a packet and the length of its data, where it states them. `None`: this is no
/// header.
fn read_header(header: &[u8]) -> Option<(Option<Timestamps>, Option<usize>)> {
    let [0, 0, 1, _, high, low, _, flags, _, optional @ ..] = header else { return None };
    let stated = usize::from(u16::from_be_bytes([*high, *low]));
    let data_len = stated.checked_sub(header.len() - UNCOUNTED_BYTES);

    let pts = read_time(optional).filter(|_| flags & 0x80 != 0);
    let dts = optional.get(5..).and_then(read_time).filter(|_| flags & 0x40 != 0);
    Some((pts.map(|pts| Timestamps { pts, dts: dts.unwrap_or(pts) }), data_len))
}

/// 33 bits in five bytes.
fn read_time(bytes: &[u8]) -> Option<u64> {
    let [a, b, c, d, e] = bytes.first_chunk::<5>()?.map(u64::from);
    Some((a >> 1 & 7) << 30 | b << 22 | (c >> 1) << 15 | d << 7 | e >> 1)
}
