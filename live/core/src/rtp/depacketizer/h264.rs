//! H.264 depacketizer (RFC 6184): single NAL units, STAP-A and FU-A, which is all that browsers
//! send.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use super::{AssembledFrame, byte, bytes, renew};
use crate::{
    h264::{self, Config, IDR, PPS, SLICE, SPS},
    media::VideoConfig,
};

/// Packets that hold several NAL units, and parts of one.
const STAP_A: u8 = 24;
const FU_A: u8 = 28;

/// Parameter sets of one kind that are kept.
const SETS_MAX: usize = 8;

#[derive(Clone, Debug, Default)]
pub(super) struct H264 {
    data: BytesMut,
    /// A NAL unit that comes in parts; empty between them.
    fragment: BytesMut,
    /// Something of the frame itself has come.
    begun: bool,
    keyframe: bool,
    /// Parameter sets that came with the frame.
    sps: Vec<Bytes>,
    pps: Vec<Bytes>,
    /// Those that are in use.
    sets: Option<Config>,
    config: Option<Arc<VideoConfig>>,
}

impl H264 {
    pub(super) fn take(&mut self, payload: &[u8]) -> Option<()> {
        let mut rest = payload;
        let head = byte(&mut rest)?;
        match head & 0x1F {
            1..=23 => self.nal(payload),
            STAP_A => {
                while !rest.is_empty() {
                    let len = u16::from_be_bytes([byte(&mut rest)?, byte(&mut rest)?]);
                    self.nal(bytes(&mut rest, len.into())?)?;
                }
                Some(())
            }
            FU_A => {
                let part = byte(&mut rest)?;
                if part & 0x80 != 0 {
                    self.fragment.clear();
                    self.fragment.extend_from_slice(&[head & 0xE0 | part & 0x1F]);
                } else if self.fragment.is_empty() {
                    return None;
                }
                self.fragment.extend_from_slice(rest);
                if part & 0x40 != 0 {
                    let nal = self.fragment.split();
                    self.nal(&nal)?;
                }
                Some(())
            }
            _ => None,
        }
    }

    /// Takes a whole NAL unit.
    fn nal(&mut self, nal: &[u8]) -> Option<()> {
        let add = |sets: &mut Vec<Bytes>| {
            let fits = sets.len() < SETS_MAX;
            fits.then(|| sets.push(Bytes::copy_from_slice(nal)))
        };
        match h264::nal_type(nal) {
            SPS => return add(&mut self.sps),
            PPS => return add(&mut self.pps),
            kind @ (SLICE | IDR) => {
                // The first slice says that it begins with the first block: a code of one bit.
                if !self.begun && nal.get(1)? & 0x80 == 0 {
                    return None;
                }
                self.begun = true;
                self.keyframe |= kind == IDR;
            }
            // Delimiters and filling are for streams without packets.
            0 | h264::AUD | 10..=12 => return Some(()),
            _ => {}
        }
        h264::push(&mut self.data, nal);
        Some(())
    }

    pub(super) fn end(&mut self) -> Option<AssembledFrame> {
        let keyframe = std::mem::take(&mut self.keyframe);
        let mut data = BytesMut::new();
        // Decoders get the sets of a configuration only with key frames.
        for set in self.sps.iter().chain(&self.pps).filter(|_| !keyframe) {
            h264::push(&mut data, set);
        }
        data.unsplit(self.data.split());
        let data = data.freeze();
        self.renew();
        let begun = std::mem::take(&mut self.begun);
        let config = self.config.as_ref().filter(|_| begun)?;
        Some((keyframe, data, Arc::clone(config)))
    }

    /// Puts the parameter sets into use that came with the frame.
    fn renew(&mut self) {
        let (sps, pps) = (std::mem::take(&mut self.sps), std::mem::take(&mut self.pps));
        if sps.is_empty() && pps.is_empty() {
            return;
        }
        let empty = Config { length_bytes: 4, sps: Vec::new(), pps: Vec::new() };
        let mut sets = self.sets.clone().unwrap_or(empty);
        if !sps.is_empty() {
            sets.sps = sps;
        }
        if !pps.is_empty() {
            sets.pps = pps;
        }
        if self.sets.as_ref() != Some(&sets) {
            if let Some(config) = sets.write().and_then(h264::read_config) {
                renew(&mut self.config, config);
            }
            self.sets = Some(sets);
        }
    }

    pub(super) fn clear(&mut self) {
        self.data.clear();
        self.fragment.clear();
        (self.begun, self.keyframe) = (false, false);
        self.sps.clear();
        self.pps.clear();
    }
}
