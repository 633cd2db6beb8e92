//! Finds the access units of H.264 and HEVC in their byte stream, wherever PES packets cut it.
//!
//! An access unit is passed on with the first bytes that prove its end: the next delimiter, or the
//! header of the next picture's first slice. The end of a PES packet proves nothing, but a pause of
//! the video does.

use super::{BYTES_MAX, TsError, clock::Timestamps};
use crate::nal::{NalCodec, NalRole};

const START_CODE: [u8; 3] = [0, 0, 1];
/// The longest access unit delimiter, with its start code.
const DELIMITER_BYTES_MAX: usize = 7;
/// Most NAL units, and most PES packets, of one access unit.
const PIECES_MAX: usize = 65_536;

/// One picture with what stands before and behind its slices. A field is a picture.
#[derive(Clone, Copy, Debug)]
pub(super) struct AccessUnit<'a> {
    data: &'a [u8],
    starts: &'a [usize],
    pub(super) timestamps: Option<Timestamps>,
    /// `false`: the stream was joined behind the picture's first slice.
    pub(super) is_whole: bool,
}

impl<'a> AccessUnit<'a> {
    /// Its length with the start codes.
    pub(super) const fn byte_count(&self) -> usize {
        self.data.len()
    }

    /// Its NAL units, without the zeros that may follow each.
    pub(super) fn nals(self) -> impl Iterator<Item = &'a [u8]> {
        let ends = self.starts.iter().copied().skip(1).chain([self.data.len()]);
        self.starts.iter().zip(ends).filter_map(move |(start, end)| {
            let nal = self.data.get(start + START_CODE.len()..end)?;
            nal.get(..=nal.iter().rposition(|byte| *byte != 0)?)
        })
    }
}

/// Cuts one video stream into access units. All places are offsets into `data`.
#[derive(Clone, Debug)]
pub(super) struct AccessUnitSplitter {
    codec: NalCodec,
    /// The access unit in progress, and what has come of the next.
    data: Vec<u8>,
    /// No start code before this place is unknown.
    scanned: usize,
    /// Where the start codes are.
    starts: Vec<usize>,
    packets: Vec<PesStart>,
    /// Where the first slice is, once there is one.
    slices_at: Option<usize>,
    has_first_block: bool,
    is_delimited: bool,
    /// Where the next access unit begins, unless more slices of this one follow.
    next_at: Option<usize>,
    /// The muxer was seen to give the timestamps of an access unit to a packet that begins
    /// earlier.
    cuts_anywhere: bool,
    latest_timestamps: Option<Timestamps>,
}

/// Where the data of a PES packet begins.
#[derive(Clone, Copy, Debug)]
struct PesStart {
    /// `None`: before the bytes that are kept.
    at: Option<usize>,
    /// `None`: it has none, or an access unit has got them.
    timestamps: Option<Timestamps>,
}

impl AccessUnitSplitter {
    pub(super) const fn new(codec: NalCodec) -> Self {
        Self {
            codec,
            data: Vec::new(),
            scanned: 0,
            starts: Vec::new(),
            packets: Vec::new(),
            slices_at: None,
            has_first_block: false,
            is_delimited: false,
            next_at: None,
            cuts_anywhere: false,
            latest_timestamps: None,
        }
    }

    /// A PES packet begins with the next bytes.
    pub(super) fn begin_packet(&mut self, timestamps: Option<Timestamps>) {
        // Some muxers repeat the timestamps in each packet of a frame.
        let timestamps = timestamps.filter(|_| timestamps != self.latest_timestamps);
        self.latest_timestamps = timestamps.or(self.latest_timestamps);

        let at = Some(self.data.len());
        let empty = self.packets.pop_if(|packet| packet.at == at);
        let timestamps = timestamps.or_else(|| empty?.timestamps);
        self.packets.push(PesStart { at, timestamps });
    }

    /// Takes the next bytes, and calls `on_unit` with what they complete.
    pub(super) fn push(
        &mut self,
        bytes: &[u8],
        on_unit: &mut impl FnMut(AccessUnit<'_>),
    ) -> Result<(), TsError> {
        let pieces = self.starts.len().max(self.packets.len());
        if self.data.len() + bytes.len() > BYTES_MAX || pieces > PIECES_MAX {
            return Err(TsError::TooLong);
        }
        self.data.extend_from_slice(bytes);
        self.scan(self.codec.header_bytes() + 1, on_unit);
        if self.starts.is_empty() {
            // A zero before the next start code is part of it.
            self.forget(self.scanned.saturating_sub(1));
        }
        Ok(())
    }

    /// The stream has ended, so what came last is whole.
    pub(super) fn finish(&mut self, on_unit: &mut impl FnMut(AccessUnit<'_>)) {
        self.scan(0, on_unit);
        if self.slices_at.is_some() {
            let end = self.next_at.unwrap_or(self.data.len());
            self.cut(end, on_unit);
        }
        self.discard();
    }

    /// The video pauses, so the picture that came last is whole, unless the muxer keeps the end of
    /// one for the packet of the next.
    pub(super) fn on_pause(&mut self, on_unit: &mut impl FnMut(AccessUnit<'_>)) {
        if self.cuts_anywhere || self.slices_at.is_none() {
            return;
        }
        self.scan(0, on_unit);
        if self.slices_at.is_some() {
            self.cut(self.next_at.unwrap_or(self.data.len()), on_unit);
        }
    }

    /// Drops the access unit in progress. Returns whether there was one.
    pub(super) fn discard(&mut self) -> bool {
        let has_begun = !self.starts.is_empty();
        *self = Self { cuts_anywhere: self.cuts_anywhere, ..Self::new(self.codec) };
        has_begun
    }

    /// Handles each new NAL unit of which at least `head_bytes` have come.
    fn scan(&mut self, head_bytes: usize, on_unit: &mut impl FnMut(AccessUnit<'_>)) {
        loop {
            let unread = self.data.get(self.scanned..).unwrap_or_default();
            let Some(found) = unread.array_windows().position(|bytes| *bytes == START_CODE) else {
                self.scanned += unread.len().saturating_sub(START_CODE.len() - 1);
                return;
            };
            let at = self.scanned + found;
            let nal = self.data.get(at + START_CODE.len()..).unwrap_or_default();
            if nal.len() < head_bytes {
                self.scanned = at;
                return;
            }
            let role = self.codec.role(nal);
            self.scanned = at + START_CODE.len();
            self.on_nal(at, role, on_unit);
        }
    }

    fn on_nal(&mut self, mut at: usize, role: NalRole, on_unit: &mut impl FnMut(AccessUnit<'_>)) {
        let begins_unit = match role {
            NalRole::Delimiter => true,
            // Slices may come in any order, but only a delimiter can tell that from a late join.
            NalRole::Slice { is_first: true } => self.has_first_block || !self.is_delimited,
            NalRole::ParameterSet(_) | NalRole::Prefix => false,
            // The rest of an access unit whose beginning was missed.
            _ if self.starts.is_empty() => return,
            NalRole::Slice { .. } | NalRole::Dependent | NalRole::Filler | NalRole::Other => false,
        };
        if begins_unit && self.slices_at.is_some() {
            let end = self.next_at.unwrap_or_else(|| self.with_zero_byte(at));
            self.cut(end, on_unit);
            at -= end;
        }

        self.starts.push(at);
        match role {
            NalRole::Delimiter => self.is_delimited = true,
            NalRole::Slice { is_first } => {
                self.slices_at.get_or_insert(at);
                self.has_first_block |= is_first;
                self.next_at = None;
            }
            NalRole::Dependent => self.next_at = None,
            NalRole::ParameterSet(_) | NalRole::Prefix if self.slices_at.is_some() => {
                self.next_at = self.next_at.or_else(|| Some(self.with_zero_byte(at)));
            }
            NalRole::ParameterSet(_) | NalRole::Prefix | NalRole::Filler | NalRole::Other => {}
        }
    }

    /// Passes on the access unit that ends here.
    fn cut(&mut self, end: usize, on_unit: &mut impl FnMut(AccessUnit<'_>)) {
        let timestamps = self.take_timestamps(end);
        let count = self.starts.partition_point(|start| *start < end);
        on_unit(AccessUnit {
            data: self.data.get(..end).unwrap_or_default(),
            starts: self.starts.get(..count).unwrap_or_default(),
            timestamps,
            is_whole: self.has_first_block,
        });

        self.starts.drain(..count);
        self.forget(end);
        self.slices_at = None;
        self.next_at = None;
        self.has_first_block = false;
        self.is_delimited = false;
    }

    /// The timestamps of a packet are those of the first access unit that begins in it (ISO/IEC
    /// 13818-1 2.4.3.7).
    fn take_timestamps(&mut self, end: usize) -> Option<Timestamps> {
        let begins = Some(self.with_zero_byte(*self.starts.first()?));
        if let Some(packet) = self.packets.iter_mut().rfind(|packet| packet.at <= begins)
            && let Some(timestamps) = packet.timestamps.take()
        {
            self.cuts_anywhere |= packet.at < begins;
            return Some(timestamps);
        }
        if self.cuts_anywhere {
            return None;
        }

        // Muxers that give each frame a packet may end the one before with the next delimiter, with
        // parameter sets or with zeros. Such a packet has no more of the next frame than that.
        let is_for_this_frame = |index: usize| {
            let at = self.packets.get(index)?.at?;
            let bytes = self.data.get(at..)?;
            let begins_nal = bytes.starts_with(&START_CODE) || bytes.starts_with(&[0, 0, 0, 1]);
            let next = self.packets.get(index + 1).and_then(|next| next.at);
            let ends_with_frame = next.unwrap_or(self.data.len()) <= end + DELIMITER_BYTES_MAX;
            Some(begins_nal && ends_with_frame && Some(at) > begins && Some(at) <= self.slices_at)
        };
        let stamped = self.packets.iter().enumerate().filter(|(_, it)| it.timestamps.is_some());
        let index =
            stamped.map(|(index, _)| index).find(|it| is_for_this_frame(*it) == Some(true))?;
        self.packets.get_mut(index)?.timestamps.take()
    }

    /// Where a start code begins, if it has four bytes.
    fn with_zero_byte(&self, at: usize) -> usize {
        at.checked_sub(1).filter(|before| self.data.get(*before) == Some(&0)).unwrap_or(at)
    }

    /// Removes the bytes before a place, and the packets that have no others.
    fn forget(&mut self, count: usize) {
        self.data.drain(..count);
        self.scanned = self.scanned.saturating_sub(count);
        self.starts.iter_mut().for_each(|start| *start -= count);

        let begun = self.packets.partition_point(|packet| packet.at <= Some(count));
        self.packets.drain(..begun.saturating_sub(1));
        for packet in &mut self.packets {
            packet.at = packet.at.and_then(|at| at.checked_sub(count));
        }
    }
}
