//! Segments, their parts and their init segments, as the segmenter keeps them.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use crate::{
    media::Time,
    mp4::{InitSegment, Tracks},
    orientation::Orientation,
};

/// An init segment and the tracks it describes.
#[derive(Debug)]
pub(super) struct InitSection {
    pub(super) name: String,
    pub(super) tracks: Tracks,
    pub(super) head: InitSegment,
    /// What its matrix says.
    pub(super) orientation: Orientation,
}

/// A segment, whole or growing.
#[derive(Debug)]
pub(super) struct Segment {
    pub(super) number: u64,
    pub(super) begins: Time,
    pub(super) wall_ms: u64,
    /// How long it is, as playlists say it.
    pub(super) us: u64,
    pub(super) discontinuity: bool,
    /// Its wall time does not follow from the one before.
    pub(super) dated: bool,
    pub(super) init: Arc<InitSection>,
    pub(super) parts: Vec<Part>,
    /// Whether playlists may name its parts.
    pub(super) offers_parts: bool,
    /// All parts; empty until it is whole.
    pub(super) bytes: Bytes,
}

#[derive(Debug)]
pub(super) struct Part {
    pub(super) us: u64,
    pub(super) independent: bool,
    pub(super) bytes: Bytes,
}

impl Segment {
    /// One copy of all bytes, which the parts are slices of.
    pub(super) fn join_parts(&mut self) {
        let len = self.parts.iter().map(|part| part.bytes.len()).sum();
        let mut all = BytesMut::with_capacity(len);
        for part in &self.parts {
            all.extend_from_slice(&part.bytes);
        }
        self.bytes = all.freeze();
        let mut at = 0;
        for part in &mut self.parts {
            let end = at + part.bytes.len();
            part.bytes = self.bytes.slice(at..end);
            at = end;
        }
    }
}
