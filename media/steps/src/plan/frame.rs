//! The sizes of frames.

use std::fmt;

use media_model::info::VideoStream;

use crate::number::even;

/// The longest side of a result.
pub(crate) const SIDE_MAX: u32 = 8_192;
/// The flags of `scale` that reduce frames to a few patches. Without exact rounding, the errors of
/// hundreds of rows add up, and tint the patches green.
pub(crate) const AVERAGING: &str = "area+accurate_rnd";

/// Width and height in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Size(pub(crate) u32, pub(crate) u32);

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.0, self.1)
    }
}

impl Size {
    pub(crate) const fn of(video: &VideoStream) -> Self {
        Self(video.width, video.height)
    }

    pub(crate) const fn pixels(self) -> u64 {
        self.0 as u64 * self.1 as u64
    }

    /// Scaled, with even sides.
    pub(crate) fn times(self, factor: f64) -> Self {
        Self(even(f64::from(self.0) * factor), even(f64::from(self.1) * factor))
    }

    /// The factor that makes it fit into `other`.
    pub(crate) fn factor_into(self, other: Self) -> f64 {
        (f64::from(other.0) / f64::from(self.0)).min(f64::from(other.1) / f64::from(self.1))
    }

    /// Reduced to fit into a square, if it does not.
    pub(crate) fn within(self, side: u32) -> Self {
        self.times(self.factor_into(Self(side, side)).min(1.0))
    }

    /// The size that the sides of a request give to frames of this size.
    pub(crate) fn resized(self, width: Option<u32>, height: Option<u32>, follows: bool) -> Self {
        let is_turned = follows && self.1 > self.0;
        let size = match if is_turned { (height, width) } else { (width, height) } {
            (Some(width), Some(height)) => Self(width, height),
            (Some(width), None) => self.times(f64::from(width) / f64::from(self.0)),
            (None, Some(height)) => self.times(f64::from(height) / f64::from(self.1)),
            (None, None) => self,
        };
        size.within(SIDE_MAX)
    }
}
