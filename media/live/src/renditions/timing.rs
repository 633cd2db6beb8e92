//! Gives an encoder's frames the exact times and the user data of the source's. Pure.
//!
//! The encoder keeps presentation times, rounded to milliseconds, and reorders nothing. Its n-th
//! frame also gets the n-th decoding time of the source, so that segments are cut alike.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use live_core::{
    media::{Frame, Time, VideoCodec},
    sei::UserData,
};

/// Frames that may be inside the encoder.
const PENDING_MAX: usize = 4_096;
/// Their user data. Only an encoder that puts nothing out gets near it, and loses the oldest.
const USER_DATA_BYTES_MAX: usize = 16 << 20;
const ROUNDING_US: u64 = 1_000;

#[derive(Debug, Default)]
pub(crate) struct Timing {
    /// The time of the source that is zero for the encoder.
    origin: Option<Time>,
    decoded: VecDeque<Time>,
    /// With a number, because a source may repeat a time.
    presented: BTreeSet<(Time, u64)>,
    count: u64,
    /// By the keys of `presented`.
    user_data: BTreeMap<(Time, u64), UserData>,
    user_data_bytes: usize,
}

impl Timing {
    /// A frame of the source goes in.
    pub(crate) fn on_input(&mut self, frame: &Frame, user_data: &UserData) {
        self.origin.get_or_insert(frame.dts);
        self.count += 1;
        self.decoded.push_back(frame.dts);
        self.presented.insert((frame.pts, self.count));
        if self.decoded.len() > PENDING_MAX {
            self.pop();
        }

        if user_data.bytes() > 0 {
            self.user_data_bytes += user_data.bytes();
            self.user_data.insert((frame.pts, self.count), user_data.clone());
        }
        while self.user_data_bytes > USER_DATA_BYTES_MAX && self.pop_user_data().is_some() {}
    }

    /// A frame comes out. Frames of the source before it were dropped by the decoder, and it takes
    /// their user data too.
    pub(crate) fn on_output(&mut self, mut frame: Frame, codec: VideoCodec) -> Option<Frame> {
        let about = self.origin?.0.saturating_add(frame.pts.0);
        while self.presented.first()?.0.0.saturating_add(ROUNDING_US) < about {
            self.pop();
        }
        let (dts, key @ (pts, _)) = self.pop()?;

        while self.user_data.first_key_value().is_some_and(|(first, _)| *first <= key) {
            self.pop_user_data()?.add_to(codec, &mut frame);
        }
        Some(Frame { dts, pts: pts.max(dts), ..frame })
    }

    fn pop(&mut self) -> Option<(Time, (Time, u64))> {
        Some((self.decoded.pop_front()?, self.presented.pop_first()?))
    }

    fn pop_user_data(&mut self) -> Option<UserData> {
        let (_, user_data) = self.user_data.pop_first()?;
        self.user_data_bytes -= user_data.bytes();
        Some(user_data)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proto::media::MediaKind;

    use super::{Frame, Time, Timing, UserData, VideoCodec::H264};

    fn frame(dts: u64, pts: u64) -> Frame {
        let (dts, pts) = (Time(dts), Time(pts));
        Frame { kind: MediaKind::Video, dts, pts, keyframe: false, data: Bytes::new() }
    }

    #[test]
    fn frames_get_the_times_and_the_user_data_of_a_reordered_source_also_after_one_was_dropped() {
        let mut timing = Timing::default();
        let card = |number: u64| [0, 0, 0, 5, 6, 5, 1, u8::try_from(number).unwrap(), 0x80];
        for (dts, pts) in [(0, 1), (1, 3), (2, 2), (3, 4)] {
            let source = frame(5_000_000 + dts * 33_333, 5_000_000 + pts * 33_333);
            timing.on_input(&source, &UserData::of(H264, &card(pts)));
        }
        let out =
            [33_000, 67_000, 133_000].map(|us| timing.on_output(frame(us, us), H264).unwrap());
        let cards = [card(1).to_vec(), card(2).to_vec(), [card(3), card(4)].concat()];
        assert_eq!(out.each_ref().map(|frame| frame.data.to_vec()), cards);
        let expected = [(5_000_000, 5_033_333), (5_033_333, 5_066_666), (5_099_999, 5_133_332)];
        assert_eq!(out.map(|frame| (frame.dts.0, frame.pts.0)), expected);
        assert_eq!(timing.on_output(frame(167_000, 167_000), H264), None);
    }
}
