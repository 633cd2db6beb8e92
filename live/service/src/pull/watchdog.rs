//! Notices a source that keeps its connection alive but sends no frames.

use std::time::Duration;

use live_core::media::{Demuxed, Unit};
use proto::media::MediaKind;

/// A source whose frames stay away for this long has gone.
pub(super) const FRAMELESS_FOR_MAX: Duration = Duration::from_secs(30);

/// Adds up the time spent waiting for a frame, so that a slow consumer does not count.
pub(super) struct FrameWatchdog {
    /// A camera's video never pauses on purpose, so once it has begun, audio does not count.
    is_camera: bool,
    had_video: bool,
    waited: Duration,
}

impl FrameWatchdog {
    pub(super) const fn new(is_camera: bool) -> Self {
        Self { is_camera, had_video: false, waited: Duration::ZERO }
    }

    /// How long the next piece may take.
    pub(super) const fn remaining(&self) -> Duration {
        FRAMELESS_FOR_MAX.saturating_sub(self.waited)
    }

    /// Takes a piece, and how long it took to come.
    pub(super) fn handle_piece(&mut self, piece: &Demuxed, waited: Duration) {
        let is_video =
            matches!(piece, Demuxed::Unit(Unit::Frame(frame)) if frame.kind == MediaKind::Video);
        self.had_video |= is_video;

        let needs_video = self.is_camera && self.had_video;
        let is_alive = if needs_video { is_video } else { piece.dts().is_some() };
        self.waited = if is_alive { Duration::ZERO } else { self.waited + waited };
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use live_core::media::{Frame, Time};

    use super::*;

    fn frame(kind: MediaKind) -> Unit {
        Unit::Frame(Frame { kind, dts: Time(0), pts: Time(0), keyframe: true, data: Bytes::new() })
    }

    #[test]
    fn only_frames_count_and_of_a_camera_with_video_only_those_of_the_video() {
        for (is_camera, expected) in [(false, [30, 20, 30, 30]), (true, [30, 20, 30, 20])] {
            let mut watchdog = FrameWatchdog::new(is_camera);
            let audio = frame(MediaKind::Audio);
            let units = [audio.clone(), Unit::Data(Bytes::new()), frame(MediaKind::Video), audio];
            let remaining = units.map(|unit| {
                watchdog.handle_piece(&Demuxed::Unit(unit), Duration::from_secs(10));
                watchdog.remaining().as_secs()
            });
            assert_eq!(remaining, expected);
        }
    }
}
