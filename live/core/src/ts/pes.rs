//! Reassembles PES packets (ISO/IEC 13818-1 2.4.3.6) from the payloads of transport packets.

use bytes::{Bytes, BytesMut};
use proto::media::MediaKind;

use super::{BYTES_MAX, TsError, clock::Timestamps};

/// The bytes of a header up to its length field, and up to its optional fields.
const UNCOUNTED_BYTES: usize = 6;
const FIXED_BYTES: usize = 9;

/// The content of a PES packet; for video, of all those that make one frame.
#[derive(Clone, Debug)]
pub(super) struct Pes {
    pub(super) timestamps: Option<Timestamps>,
    pub(super) data: Bytes,
}

/// Collects the PES packets of one elementary stream.
///
/// Audio is whole when it has its stated length. Video is whole when the next frame begins: most
/// muxers state no length for it, and some split a frame, with the same timestamps or with none.
#[derive(Clone, Debug)]
pub(super) struct PesAssembler {
    kind: MediaKind,
    state: State,
    header: Vec<u8>,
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

impl PesAssembler {
    pub(super) fn new(kind: MediaKind) -> Self {
        Self {
            kind,
            state: State::Skipping,
            header: Vec::new(),
            timestamps: None,
            data: BytesMut::new(),
        }
    }

    /// Whether something is missing if the next payload begins a packet, or if it does not.
    pub(super) const fn would_break(&self, is_unit_start: bool) -> bool {
        match self.state {
            State::Header | State::Data { missing: Some(1..) } => is_unit_start,
            State::Between => !is_unit_start,
            State::Skipping | State::Data { .. } => false,
        }
    }

    /// Takes a payload, and calls `on_whole` with what it completes. Returns whether it was
    /// readable; if not, the caller must [`Self::discard`].
    pub(super) fn push(
        &mut self,
        mut payload: &[u8],
        is_unit_start: bool,
        mut on_whole: impl FnMut(Pes),
    ) -> Result<bool, TsError> {
        if is_unit_start {
            self.header.clear();
            self.state = State::Header;
        }

        if self.state == State::Header {
            payload = self.fill_header(payload);
            if self.header.len() < header_len(&self.header) {
                return Ok(true);
            }
            let Some((timestamps, missing)) = read_header(&self.header) else { return Ok(false) };

            let is_same_frame = self.kind == MediaKind::Video
                && (timestamps.is_none() || timestamps == self.timestamps);
            if !is_same_frame {
                self.take().into_iter().for_each(&mut on_whole);
                self.timestamps = timestamps;
            }
            self.state = State::Data { missing };
        }

        let State::Data { missing } = self.state else { return Ok(true) };
        if self.data.len() + payload.len() > BYTES_MAX {
            return Err(TsError::TooLong);
        }
        self.data.extend_from_slice(payload);

        // Some muxers let the length of a long packet overflow, so more than that may come.
        let is_exact = missing == Some(payload.len());
        let missing = missing.and_then(|missing| missing.checked_sub(payload.len()));
        self.state = State::Data { missing };
        if is_exact && self.kind == MediaKind::Audio {
            self.finish().into_iter().for_each(on_whole);
        }
        Ok(true)
    }

    /// Returns what was collected as whole.
    pub(super) fn finish(&mut self) -> Option<Pes> {
        if self.state != State::Skipping {
            self.state = State::Between;
        }
        self.take()
    }

    /// Drops what was collected, and skips to the next packet. Returns whether there was any.
    pub(super) fn discard(&mut self) -> bool {
        self.state = State::Skipping;
        self.take().is_some()
    }

    fn take(&mut self) -> Option<Pes> {
        let timestamps = self.timestamps.take();
        (!self.data.is_empty()).then(|| Pes { timestamps, data: self.data.split().freeze() })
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
