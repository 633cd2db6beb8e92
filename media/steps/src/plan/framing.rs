//! How a frame is fitted into one of other proportions.

use media_model::step::Fit;

use super::{
    command::{Chain, FfmpegCommand},
    frame::Size,
};

/// How blurred a background is unless it is given.
pub(crate) const BLUR: u32 = 50;

/// A size, and how frames of other proportions get it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Framing {
    pub(crate) size: Size,
    pub(crate) fit: Fit,
    /// Of [`Fit::Blur`].
    pub(crate) blur: u32,
}

impl Framing {
    pub(crate) const fn new(size: Size, fit: Fit) -> Self {
        Self { size, fit, blur: BLUR }
    }

    /// Brings frames that are displayed at the size `from` to this one, in square pixels.
    pub(crate) fn apply(self, command: &mut FfmpegCommand, video: Chain, from: Size) -> Chain {
        self.apply_with(command, video, from, "")
    }

    /// Whether frames of the size `from` are enlarged.
    pub(crate) fn enlarges(self, from: Size) -> bool {
        let factor = match self.fit {
            Fit::Crop | Fit::Stretch => self.size.factor_into(from).recip(),
            Fit::Black | Fit::White | Fit::Blur => from.factor_into(self.size),
        };
        factor > 1.01
    }

    /// The same as [`Self::apply`], with further options of `scale`.
    pub(crate) fn apply_with(
        self,
        command: &mut FfmpegCommand,
        video: Chain,
        from: Size,
        options: &str,
    ) -> Chain {
        let Self { size, fit, blur } = self;
        let inner = from.times(from.factor_into(size));
        let inner = Size(inner.0.min(size.0), inner.1.min(size.1));
        // Rounding to even sides leaves no bars.
        let is_alike = size.0 - inner.0 <= 2 && size.1 - inner.1 <= 2;
        let middle = size.times(size.factor_into(from));
        let share = |part: u32, all: u32| (f64::from(part) / f64::from(all)).min(1.0);
        let crop = format!("crop=iw*{}:ih*{}", share(middle.0, from.0), share(middle.1, from.1));
        let bars = |colour| format!("scale={inner}{options},pad={size}:-1:-1:{colour}");
        match if is_alike { Fit::Stretch } else { fit } {
            Fit::Stretch => video.then(format_args!("scale={size}{options}")),
            Fit::Black => video.then(bars("black")),
            Fit::White => video.then(bars("white")),
            Fit::Crop => video.then(crop).then(format_args!("scale={size}{options}")),
            Fit::Blur => {
                let (back, front) = command.fork(video);
                // Blurring a small copy costs little.
                let (small, sigma) = (size.within(160), f64::from(blur) / 10.0);
                let back =
                    back.then(format_args!("{crop},scale={small},gblur={sigma},scale={size}"));
                let front = front.then(format_args!("scale={inner}{options}"));
                command.merge([back, front], "overlay=(W-w)/2:(H-h)/2")
            }
        }
        .then("setsar=1")
    }
}
