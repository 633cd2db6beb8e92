//! Timestamp trailer of synthetic video and audio, in the last payload bytes, which decoders
//! ignore.

use std::time::Duration;

/// When something was sent, and which encoding it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark {
    /// Since the program began.
    pub(crate) sent_at: Duration,
    /// The encoding, from 0 for the smallest.
    pub(crate) layer: u8,
}

impl Mark {
    /// Bytes that it takes.
    pub(crate) const LEN: usize = 16;

    /// Writes it at the end of a payload. `run` tells this program's media from that of others in
    /// the room.
    pub(crate) fn write(self, run: u32, payload: &mut [u8]) {
        let Some(end) = payload.last_chunk_mut::<{ Self::LEN }>() else { return };
        let us = u64::try_from(self.sent_at.as_micros()).unwrap_or(u64::MAX);
        *end =
            (u128::from(run) << 96 | u128::from(us) << 32 | u128::from(self.layer)).to_be_bytes();
    }

    /// Reads it; `None`: this program did not write it in this run.
    pub(crate) fn read(run: u32, payload: &[u8]) -> Option<Self> {
        let value = u128::from_be_bytes(*payload.last_chunk::<{ Self::LEN }>()?);
        let us = u64::try_from(value >> 32 & u128::from(u64::MAX)).ok()?;
        let layer = u8::try_from(value & u128::from(u32::MAX)).ok()?;
        (value >> 96 == u128::from(run)).then(|| Self { sent_at: Duration::from_micros(us), layer })
    }
}
