//! AV1 depacketizer (RTP payload format for AV1, version 1.0).

mod sequence;

use std::sync::Arc;

use bytes::{BufMut, BytesMut};

use self::sequence::config;
use super::{AssembledFrame, byte, bytes, renew};
use crate::media::VideoConfig;

/// Kinds of open bitstream units (AV1 bitstream specification 6.2.2).
const SEQUENCE_HEADER: u8 = 1;
const TEMPORAL_DELIMITER: u8 = 2;
const TILE_LIST: u8 = 8;
const PADDING: u8 = 15;

#[derive(Clone, Debug, Default)]
pub(super) struct Av1 {
    data: BytesMut,
    /// A unit that comes in parts; `None` between them.
    fragment: Option<BytesMut>,
    keyframe: bool,
    config: Option<Arc<VideoConfig>>,
}

impl Av1 {
    /// Takes the elements of a payload (section 4.4).
    pub(super) fn take(&mut self, mut rest: &[u8], begins: bool, sure: bool) -> Option<()> {
        let head = byte(&mut rest)?;
        let (goes_on, cut, new) = (head & 0x80 != 0, head & 0x40 != 0, head & 0x08 != 0);
        // Only a new sequence says that it is the first packet of its frame.
        if begins && !(new || sure) || goes_on != self.fragment.is_some() {
            return None;
        }
        self.keyframe |= begins && new;
        let count = head >> 4 & 3;
        let mut number = 0;
        while !rest.is_empty() {
            number = (number + 1).min(4);
            let len = if number == count { rest.len() } else { leb128(&mut rest)? };
            let element = bytes(&mut rest, len)?;
            let mut unit = self.fragment.take().unwrap_or_default();
            unit.extend_from_slice(element);
            if rest.is_empty() && cut {
                self.fragment = Some(unit);
            } else {
                self.unit(&unit)?;
            }
        }
        Some(())
    }

    /// Takes a whole unit, and gives it its size.
    fn unit(&mut self, mut rest: &[u8]) -> Option<()> {
        let head = byte(&mut rest)?;
        let extension = if head & 4 != 0 { Some(byte(&mut rest)?) } else { None };
        if head & 2 != 0 {
            let len = leb128(&mut rest)?;
            rest = bytes(&mut rest, len)?;
        }
        let kind = head >> 3 & 15;
        if matches!(kind, TEMPORAL_DELIMITER | TILE_LIST | PADDING) {
            return Some(());
        }
        let begins_at = self.data.len();
        self.data.put_u8(head | 2);
        self.data.extend(extension);
        put_leb128(&mut self.data, rest.len());
        self.data.extend_from_slice(rest);
        if kind == SEQUENCE_HEADER {
            renew(&mut self.config, config(rest, self.data.get(begins_at..)?)?);
        }
        Some(())
    }

    pub(super) fn end(&mut self) -> Option<AssembledFrame> {
        let (data, keyframe) = (self.data.split().freeze(), std::mem::take(&mut self.keyframe));
        let whole = self.fragment.take().is_none() && !data.is_empty();
        let config = self.config.as_ref().filter(|_| whole)?;
        Some((keyframe, data, Arc::clone(config)))
    }

    pub(super) fn clear(&mut self) {
        self.data.clear();
        self.fragment = None;
        self.keyframe = false;
    }
}

/// A number in groups of 7 bits, the lowest first (AV1 bitstream specification 4.10.5).
fn leb128(rest: &mut &[u8]) -> Option<usize> {
    let mut value = 0_u64;
    for group in 0..8 {
        let next = byte(rest)?;
        value |= u64::from(next & 0x7F) << (7 * group);
        if next & 0x80 == 0 {
            return usize::try_from(value).ok();
        }
    }
    None
}

fn put_leb128(out: &mut BytesMut, mut value: usize) {
    loop {
        let group = u8::try_from(value & 0x7F).unwrap_or(0);
        value >>= 7;
        out.put_u8(if value > 0 { group | 0x80 } else { group });
        if value == 0 {
            return;
        }
    }
}
