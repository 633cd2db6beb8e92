//! Splits AAC behind ADTS headers (ISO/IEC 14496-3 1.A.2) into frames, across PES packets.

use std::{mem, sync::Arc};

use bytes::{Buf as _, Bytes};
use proto::media::MediaKind;

use super::{Output, pes::Pes};
use crate::{
    aac,
    media::{Frame, Time, Unit},
};

/// Samples in a frame.
const FRAME_SAMPLES: u64 = 1_024;

/// Turns the PES packets of an AAC stream into units.
#[derive(Clone, Debug, Default)]
pub(super) struct AdtsReader {
    /// The beginning of a frame that goes on in the next packet.
    partial: Bytes,
    /// The latest timestamp, and the frames that have come since.
    stamped_at: Option<Time>,
    frames_since: u64,
    /// The sample rate and the channels of the configuration that was sent.
    format: Option<(u32, u8)>,
    has_skipped: bool,
}

impl AdtsReader {
    pub(super) fn read(&mut self, pes: Pes, output: &mut Output) {
        let own_len = pes.data.len();
        let mut timestamp = pes.timestamps.map(|times| output.clock.unwrap_times(times).1);
        let mut stream = match mem::take(&mut self.partial) {
            partial if partial.is_empty() => pes.data,
            partial => [partial, pes.data].concat().into(),
        };

        let mut is_searching = false;
        while !stream.is_empty() {
            // A timestamp is that of the first frame that begins in its packet.
            if stream.len() <= own_len && timestamp.is_some() {
                self.stamped_at = timestamp.take();
                self.frames_since = 0;
            }

            match aac::read_adts(&stream) {
                // Within other data, only the next header proves that this is one.
                Some((rate_hz, channels, header_len, len))
                    if !is_searching || stream.get(len..).is_some_and(may_begin_frame) =>
                {
                    is_searching = false;
                    let data = stream.split_to(len).slice(header_len..);
                    self.push_frame(data, rate_hz, channels, output);
                }
                None if !is_searching && is_cut_frame(&stream) => {
                    self.partial = stream;
                    return;
                }
                Some(_) | None => {
                    output.losses.frames_dropped += u64::from(!is_searching);
                    is_searching = true;
                    self.has_skipped = true;
                    stream.advance(1);
                }
            }
        }
    }

    /// Forgets what the next packet does not continue.
    pub(super) fn on_gap(&mut self) {
        self.partial.clear();
        self.stamped_at = None;
    }

    /// Whether data has come, and never a frame.
    pub(super) const fn is_unreadable(&self) -> bool {
        self.has_skipped && self.format.is_none()
    }

    fn push_frame(&mut self, data: Bytes, rate_hz: u32, channels: u8, output: &mut Output) {
        let is_configured = self.configure(rate_hz, channels, output);
        let Some(stamped_at) = self.stamped_at.filter(|_| is_configured) else {
            output.losses.frames_dropped += 1;
            return;
        };

        let since = Time::from_ticks(self.frames_since * FRAME_SAMPLES, rate_hz);
        let at = Time(stamped_at.0.saturating_add(since.0));
        self.frames_since += 1;
        let frame = Frame { kind: MediaKind::Audio, dts: at, pts: at, keyframe: true, data };
        output.push(Unit::Frame(frame));
    }

    /// Sends the configuration if it is new. `false`: there is none for this format.
    fn configure(&mut self, rate_hz: u32, channels: u8, output: &mut Output) -> bool {
        if self.format == Some((rate_hz, channels)) {
            return true;
        }
        let Some(config) = aac::config(rate_hz, channels) else { return false };

        self.format = Some((rate_hz, channels));
        output.push(Unit::Audio(Arc::new(config)));
        true
    }
}

/// Whether the bytes, as far as there are any, are the sync word and the layer of a header.
pub(super) fn may_begin_frame(bytes: &[u8]) -> bool {
    bytes.first().is_none_or(|byte| *byte == 0xFF)
        && bytes.get(1).is_none_or(|byte| byte & 0xF6 == 0xF0)
}

/// Whether a frame begins here that is longer than the bytes.
fn is_cut_frame(bytes: &[u8]) -> bool {
    let Some(&[_, _, _, high, middle, low]) = bytes.first_chunk::<6>() else {
        return may_begin_frame(bytes);
    };
    let len = usize::from(high & 3) << 11 | usize::from(middle) << 3 | usize::from(low >> 5);
    may_begin_frame(bytes) && len > bytes.len()
}
