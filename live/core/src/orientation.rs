//! How a picture has to be turned to be upright.
//!
//! Sources declare that in three ways: an MP4's matrix, `rotate` in FLV's metadata, and the display
//! orientation SEI (ITU-T H.264 D.1.27, H.265 D.2.17). In a stream there is only the last: every
//! turned frame has that SEI. So the declaration reaches other nodes, FLV and RTMP with the frame,
//! and decoders report it with the picture. MP4 gets a matrix as well, since browsers read no SEI.
//!
//! Codecs without NAL units have no such declaration. A file that is turned is then refused, and a
//! publisher's stream has a fault.

use bytes::{Bytes, BytesMut};

use crate::{h264, media::VideoCodec, nal::NalCodec, sei};

/// The payload type of the SEI message.
const DISPLAY_ORIENTATION: u8 = 47;
/// A quarter turn in the SEI's units, and 1 in the first and in the last column of a matrix.
const QUARTER_TURN: u32 = 1 << 14;
const ONE: i32 = 1 << 16;
const LAST_ONE: i32 = 1 << 30;

/// What makes a picture upright: left and right are swapped first, and then it is turned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Orientation {
    is_mirrored: bool,
    /// Clockwise, 0..=3.
    quarter_turns: u32,
}

impl Orientation {
    /// Nothing is to be done.
    pub const UPRIGHT: Self = Self { is_mirrored: false, quarter_turns: 0 };

    /// A clockwise rotation. `None`: it is by no multiple of 90 degrees.
    #[must_use]
    pub const fn from_degrees(degrees: i32) -> Option<Self> {
        let quarter_turns = degrees.rem_euclid(360).unsigned_abs() / 90;
        if degrees % 90 == 0 { Some(Self { is_mirrored: false, quarter_turns }) } else { None }
    }

    /// That of a matrix (ISO/IEC 14496-12 6.2.2). One that does not keep edges level is ignored.
    #[must_use]
    pub fn from_matrix([a, b, _, c, d, ..]: [i32; 9]) -> Self {
        let of_turns =
            |quarter_turns| [false, true].map(|is_mirrored| Self { is_mirrored, quarter_turns });
        let axes = [a, b, c, d].map(i32::signum);
        (0..4).flat_map(of_turns).find(|it| it.axes() == axes).unwrap_or(Self::UPRIGHT)
    }

    /// What the SEI of a frame declares, to the nearest quarter turn. `None`: nothing.
    #[must_use]
    pub fn declared_in(codec: VideoCodec, frame: &[u8]) -> Option<Self> {
        // All of the frame is searched: FFmpeg's `h264_metadata` puts the SEI behind the picture.
        let mut bits = sei::find_payload(NalCodec::of(codec)?, frame, DISPLAY_ORIENTATION.into())?;
        let is_cancelled = bits.flag()?;
        if is_cancelled {
            return Some(Self::UPRIGHT);
        }
        let flips_x = bits.flag()?;
        let flips_y = bits.flag()?;
        let anticlockwise = (bits.bits(16)? + QUARTER_TURN / 2) / QUARTER_TURN;

        // To swap top and bottom is to swap left and right, and to turn by half.
        let quarter_turns = (4 - anticlockwise + 2 * u32::from(flips_y)) % 4;
        Some(Self { is_mirrored: flips_x != flips_y, quarter_turns })
    }

    /// The frame with a declaration of this orientation before its picture, unless it has one there
    /// or needs none.
    #[must_use]
    pub fn declare(self, video: VideoCodec, frame: Bytes) -> Bytes {
        let Some(codec) = NalCodec::of(video).filter(|_| self != Self::UPRIGHT) else {
            return frame;
        };
        let (lead, picture) = codec.split_at_picture(&frame);
        if Self::declared_in(video, lead).is_some() {
            return frame;
        }
        let Some(&[_, second, ..]) = h264::nals(picture).next() else { return frame };

        // The last five bits say that it holds until the next IDR picture, and fill the byte.
        let ending = if codec == NalCodec::H264 { 0b01001 } else { 0b11000 };
        let anticlockwise = (4 - self.quarter_turns) % 4 * QUARTER_TURN;
        let fields = u32::from(self.is_mirrored) << 22 | anticlockwise << 5 | ending;
        // Only the middle byte is 0, so nothing looks like a start code.
        let [_, high, middle, low] = fields.to_be_bytes();
        let message = [DISPLAY_ORIENTATION, 3, high, middle, low, 0x80];
        let header: &[u8] = match codec {
            NalCodec::H264 => &[h264::SEI],
            // It is in the temporal layer of its picture.
            NalCodec::Hevc => &[sei::HEVC_PREFIX << 1, second],
        };

        let mut declared = BytesMut::with_capacity(frame.len() + 16);
        declared.extend_from_slice(lead);
        h264::push(&mut declared, &[header, &message].concat());
        declared.extend_from_slice(picture);
        declared.freeze()
    }

    /// Whether frames of this codec would need a declaration, and cannot have one.
    #[must_use]
    pub fn is_lost_in(self, codec: VideoCodec) -> bool {
        self != Self::UPRIGHT && NalCodec::of(codec).is_none()
    }

    /// The size of a picture once it is upright.
    #[must_use]
    pub const fn upright_size(self, (width, height): (u32, u32)) -> (u32, u32) {
        if self.quarter_turns.is_multiple_of(2) { (width, height) } else { (height, width) }
    }

    /// `[a, b, c, d]`, each -1, 0 or 1: the stored pixel at `x, y` is shown at `ax + cy, bx + dy`.
    #[must_use]
    pub const fn axes(self) -> [i32; 4] {
        let (cos, sin) = match self.quarter_turns {
            0 => (1, 0),
            1 => (0, 1),
            2 => (-1, 0),
            _ => (0, -1),
        };
        if self.is_mirrored { [-cos, -sin, -sin, cos] } else { [cos, sin, -sin, cos] }
    }

    /// The matrix for a track of this size. It also moves the turned picture back into view.
    pub(crate) fn matrix(self, width: i16, height: i16) -> [i32; 9] {
        let [a, b, c, d] = self.axes();
        let shift = |of_x: i32, of_y: i32| {
            -of_x.min(0) * i32::from(width) - of_y.min(0) * i32::from(height)
        };
        [a * ONE, b * ONE, 0, c * ONE, d * ONE, 0, shift(a, c) * ONE, shift(b, d) * ONE, LAST_ONE]
    }
}

#[cfg(test)]
mod tests {
    use super::{ONE, Orientation, VideoCodec};
    use crate::parameter_sets::tests::{IDR, frame_of};

    #[test]
    fn all_eight_orientations_survive_a_frame_and_a_matrix() {
        for number in 1..8 {
            let turned = Orientation { is_mirrored: number >= 4, quarter_turns: number % 4 };
            assert_eq!(Orientation::from_matrix(turned.matrix(64, 48)), turned);

            for (codec, slice) in [(VideoCodec::H264, IDR), (VideoCodec::Hevc, &[0x26, 1, 0xAF])] {
                let frame = turned.declare(codec, frame_of(&[slice]));
                assert_eq!(Orientation::declared_in(codec, &frame), Some(turned));
                assert_eq!(turned.declare(codec, frame.clone()), frame, "it is declared once");
            }
        }
    }

    #[test]
    fn an_upright_phone_has_the_matrix_that_phones_write() {
        let matrix = Orientation::from_degrees(90).unwrap().matrix(1_920, 1_080);
        assert_eq!(matrix, [0, ONE, 0, -ONE, 0, 0, 1_080 * ONE, 0, 1 << 30]);
    }

    #[test]
    fn the_declaration_is_found_behind_a_message_with_an_escape_and_counts_anticlockwise() {
        let sei = [6, 5, 3, 0, 0, 3, 1, 47, 3, 0x08, 0, 0x09, 0x80];
        let declared = Orientation::declared_in(VideoCodec::H264, &frame_of(&[&sei, IDR]));
        assert_eq!(declared, Orientation::from_degrees(-90));
    }

    #[test]
    fn a_declaration_behind_the_picture_is_read_and_repeated_where_decoders_see_it() {
        let sei: &[u8] = &[6, 47, 3, 0x08, 0, 0x09, 0x80];
        let frame = frame_of(&[IDR, sei]);
        let declared = Orientation::declared_in(VideoCodec::H264, &frame).unwrap();
        assert_eq!(declared.declare(VideoCodec::H264, frame), frame_of(&[sei, IDR, sei]));
    }
}
