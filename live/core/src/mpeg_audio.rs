//! Frames of MP3 and MP2 (ISO/IEC 11172-3 2.4.2.3, 13818-3 2.4.2.3).
//!
//! Containers cut such audio anywhere, and a decoder takes one frame at a time.

use bytes::{Buf as _, Bytes, BytesMut};

use crate::media::Time;

/// Bitrates in kbit/s by `bitrate_index`. 0 is the free format, whose frames have no known length.
const MPEG1_LAYER2_KBPS: [usize; 15] =
    [0, 32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384];
const MPEG1_LAYER3_KBPS: [usize; 15] =
    [0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320];
const MPEG2_KBPS: [usize; 15] = [0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160];
/// Sample rates of MPEG-1 by `sampling_frequency`. MPEG-2 has half, and "MPEG-2.5" a quarter.
const MPEG1_RATES_HZ: [usize; 3] = [44_100, 48_000, 32_000];

/// The layers that are in use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layer {
    /// Layer II.
    Mp2,
    /// Layer III.
    Mp3,
}

/// One whole frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MpegFrame {
    pub layer: Layer,
    /// When it is heard; `None`: right after the frame before.
    pub pts: Option<Time>,
    /// The frame with its header.
    pub data: Bytes,
}

/// Finds the frames in the payloads of one track, and skips what lies between them.
#[derive(Debug, Default)]
pub struct Splitter {
    buffer: BytesMut,
    /// The time of the latest payload, until a frame has got it.
    pts: Option<Time>,
    /// Buffered bytes from before that payload.
    earlier_bytes: usize,
    /// The time of the frame whose beginning is buffered.
    begun_at: Option<Time>,
}

impl Splitter {
    /// Takes a payload, with the time of the first frame that begins in it, if it has one. Call
    /// [`Self::poll_frame`] until it returns `None` to free the buffer.
    pub fn handle_input(&mut self, pts: Option<Time>, payload: &[u8]) {
        self.pts = pts;
        self.earlier_bytes = self.buffer.len();
        self.buffer.extend_from_slice(payload);
    }

    /// The next frame; `None`: more must come first.
    pub fn poll_frame(&mut self) -> Option<MpegFrame> {
        let (layer, len) = loop {
            if let Some(header) = read_header(*self.buffer.first_chunk()?) {
                break header;
            }
            self.buffer.advance(1);
            self.earlier_bytes = self.earlier_bytes.saturating_sub(1);
        };
        if self.earlier_bytes == 0 {
            self.begun_at = self.pts.take().or(self.begun_at);
        }
        if self.buffer.len() < len {
            return None;
        }

        let pts = self.begun_at.take();
        self.earlier_bytes = self.earlier_bytes.saturating_sub(len);
        Some(MpegFrame { layer, pts, data: self.buffer.split_to(len).freeze() })
    }
}

/// The layer and the length in bytes of the frame that begins like this, if one does.
fn read_header([sync, kind, rates]: [u8; 3]) -> Option<(Layer, usize)> {
    if sync != 0xFF || kind & 0xE0 != 0xE0 {
        return None;
    }
    let rate_divisor = match (kind >> 3) & 3 {
        3 => 1,
        2 => 2,
        0 => 4,
        _ => return None,
    };
    let (layer, bitrates, samples) = match ((kind >> 1) & 3, rate_divisor) {
        (2, 1) => (Layer::Mp2, &MPEG1_LAYER2_KBPS, 1_152),
        (2, _) => (Layer::Mp2, &MPEG2_KBPS, 1_152),
        (1, 1) => (Layer::Mp3, &MPEG1_LAYER3_KBPS, 1_152),
        (1, _) => (Layer::Mp3, &MPEG2_KBPS, 576),
        _ => return None,
    };

    let kbps = bitrates.get(usize::from(rates >> 4)).filter(|kbps| **kbps > 0)?;
    let rate_hz = MPEG1_RATES_HZ.get(usize::from((rates >> 2) & 3))? / rate_divisor;
    let padding = usize::from((rates >> 1) & 1);
    Some((layer, samples / 8 * kbps * 1_000 / rate_hz + padding))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{Layer, MpegFrame, Splitter, read_header};
    use crate::media::Time;

    /// MP3 of 128 kbit/s at 44.1 kHz.
    fn frame() -> Vec<u8> {
        [&[0xFF, 0xFB, 0x90][..], &[0; 414]].concat()
    }

    fn split(splitter: &mut Splitter, pts: u64, payload: &[u8]) -> Vec<MpegFrame> {
        splitter.handle_input(Some(Time(pts)), payload);
        std::iter::from_fn(|| splitter.poll_frame()).collect()
    }

    #[test]
    fn a_header_says_how_long_its_frame_is() {
        for (header, expected) in [
            ([0xFF, 0xFB, 0x90], Some((Layer::Mp3, 417))),
            ([0xFF, 0xFB, 0x92], Some((Layer::Mp3, 418))),
            ([0xFF, 0xF3, 0x80], Some((Layer::Mp3, 208))),
            ([0xFF, 0xE3, 0x18], Some((Layer::Mp3, 72))),
            ([0xFF, 0xFD, 0xE4], Some((Layer::Mp2, 1_152))),
            ([0xFF, 0xF5, 0x88], Some((Layer::Mp2, 576))),
            // The free format, a reserved rate, and AAC's ADTS.
            ([0xFF, 0xFB, 0x00], None),
            ([0xFF, 0xFB, 0x9C], None),
            ([0xFF, 0xF1, 0x50], None),
        ] {
            assert_eq!(read_header(header), expected, "{header:02x?}");
        }
    }

    #[test]
    fn a_time_belongs_to_the_first_frame_that_begins_in_its_payload() {
        let bytes = [vec![1, 2, 3], frame(), frame(), frame(), frame()].concat();
        let mut splitter = Splitter::default();

        let mut frames = split(&mut splitter, 10, &bytes[..500]);
        frames.extend(split(&mut splitter, 20, &bytes[500..]));

        let times: Vec<_> = frames.iter().map(|frame| frame.pts).collect();
        assert_eq!(times, [Some(Time(10)), None, Some(Time(20)), None]);
        assert!(frames.iter().all(|found| found.data == frame()));
    }

    #[test]
    fn a_frame_in_fragments_has_the_time_of_the_first() {
        let mut splitter = Splitter::default();

        assert!(split(&mut splitter, 10, &frame()[..300]).is_empty());
        let frames = split(&mut splitter, 20, &frame()[300..]);

        assert_eq!(frames[0].pts, Some(Time(10)));
    }

    proptest! {
        #[test]
        fn frames_are_found_again_after_any_bytes(
            noise in prop::collection::vec(prop_oneof![Just(0xFF_u8), any::<u8>()], 0..2_000),
        ) {
            let mut splitter = Splitter::default();
            split(&mut splitter, 0, &noise);

            let frames = split(&mut splitter, 0, &frame().repeat(12));

            prop_assert_eq!(&frames.last().unwrap().data[..], &frame()[..]);
            prop_assert!(splitter.buffer.is_empty());
        }
    }
}
