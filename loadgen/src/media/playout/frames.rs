//! Frame assembly: a frame is decodable when it is complete and is a key frame or follows a
//! decodable frame.

use std::{collections::BTreeMap, time::Duration};

use crate::media::test_media::Mark;

/// Packets kept while an earlier one is missing.
const AHEAD_MAX: usize = 4_096;

/// What a packet says of its place in a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PacketInfo {
    /// The first packet of a key frame.
    pub(crate) starts_key: bool,
    /// The last of its frame.
    pub(crate) ends: bool,
    /// When the frame was made, on the sender's clock.
    pub(crate) made: Duration,
    /// What the frame says of itself; in its last packet.
    pub(crate) mark: Option<Mark>,
}

/// The packets of one camera.
#[derive(Debug, Default)]
pub(crate) struct FrameAssembler {
    /// The packet that is needed to go on; `None`: any key frame.
    next: Option<u64>,
    ahead: BTreeMap<u64, PacketInfo>,
    /// Where the newest key frame among those ahead begins.
    key: Option<u64>,
}

impl FrameAssembler {
    /// Takes a packet by its extended number. `show` is called with the last packet of each frame
    /// that can be shown with it, in order.
    pub(crate) fn on_piece(
        &mut self,
        seq: u64,
        piece: PacketInfo,
        mut show: impl FnMut(PacketInfo),
    ) {
        if self.next.is_some_and(|next| seq < next) {
            return;
        }
        if self.next == Some(seq) && self.ahead.is_empty() {
            self.take(seq, piece, &mut show);
            return;
        }
        if self.ahead.len() >= AHEAD_MAX {
            self.ahead.pop_first();
        }
        self.ahead.insert(seq, piece);
        if piece.starts_key {
            self.key = self.key.max(Some(seq));
        }
        if self.next != Some(seq)
            && let Some(key) = self.key.filter(|key| self.is_whole(*key))
        {
            // A fresh start is better than waiting for what is missing.
            self.next = Some(key);
            self.ahead = self.ahead.split_off(&key);
        }
        while let Some(next) = self.next
            && let Some(piece) = self.ahead.remove(&next)
        {
            self.take(next, piece, &mut show);
        }
    }

    /// Whether packets came that cannot be shown.
    pub(crate) fn is_stuck(&self) -> bool {
        !self.ahead.is_empty()
    }

    fn take(&mut self, seq: u64, piece: PacketInfo, show: &mut impl FnMut(PacketInfo)) {
        self.next = Some(seq + 1);
        self.key = self.key.filter(|key| *key > seq);
        if piece.ends {
            show(piece);
        }
    }

    /// Whether all packets of the frame that begins there came.
    fn is_whole(&self, start: u64) -> bool {
        for (expected, (seq, piece)) in (start..).zip(self.ahead.range(start..)) {
            if expected != *seq {
                return false;
            }
            if piece.ends {
                return true;
            }
        }
        false
    }
}
