//! The first seconds of a mix that joins a show, which stay off air.
//!
//! A new mixer shows grey boxes until each camera has sent a key frame, and nobody can ask an
//! encoder for one. The show has its own picture meanwhile, so waiting costs its viewers nothing.

use live_core::{media::Unit, worker_protocol::WorkerStats};
use proto::{
    egress::{EgressSpec, EgressState},
    media::MediaKind,
};

/// A camera that has no picture after so many of the mixer's reports, which come each second, is
/// not waited for.
const REPORTS_MAX: u32 = 5;

/// Whether a worker's frames are published yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rehearsal {
    /// The picture has had a blank box in so many reports.
    Incomplete(u32),
    /// It begins with its next key frame.
    Ready,
    /// Everything is published.
    Over,
}

impl Rehearsal {
    /// A worker that replaces another does not rehearse: its call may be the show's only source.
    pub(super) fn of(spec: &EgressSpec, state: EgressState) -> Self {
        let mixes_video = spec.video.is_some() && spec.passthrough.is_none();
        let rehearses = spec.joins_show && mixes_video && state == EgressState::Starting;
        if rehearses { Self::Incomplete(0) } else { Self::Over }
    }

    pub(super) const fn handle_stats(&mut self, stats: &WorkerStats) {
        if let Self::Incomplete(reports) = *self {
            let is_ready = stats.blank_tiles == 0 || reports + 1 >= REPORTS_MAX;
            *self = if is_ready { Self::Ready } else { Self::Incomplete(reports + 1) };
        }
    }

    /// Whether the worker's next unit is published. Configurations always are.
    pub(super) fn admits(&mut self, unit: &Unit) -> bool {
        let Unit::Frame(frame) = unit else { return true };
        if *self == Self::Ready && frame.kind == MediaKind::Video && frame.keyframe {
            *self = Self::Over;
        }
        *self == Self::Over
    }
}

#[cfg(test)]
mod tests {
    use live_core::media::{Frame, Time};
    use proto::egress::VideoSpec;

    use super::{EgressSpec, EgressState, MediaKind, Rehearsal, Unit, WorkerStats};

    /// The number of the first key frame that is published, if one follows each report.
    fn first_on_air(joins_show: bool, blank_tiles: [u32; 7]) -> Option<usize> {
        let video = Some(VideoSpec::default());
        let spec = EgressSpec { joins_show, video, ..EgressSpec::default() };
        let mut rehearsal = Rehearsal::of(&spec, EgressState::Starting);
        let (kind, dts, data) = (MediaKind::Video, Time(0), "".into());
        let key = Unit::Frame(Frame { kind, dts, pts: dts, keyframe: true, data });
        blank_tiles.into_iter().position(|blank_tiles| {
            rehearsal.handle_stats(&WorkerStats { blank_tiles, ..WorkerStats::default() });
            rehearsal.admits(&key)
        })
    }

    #[test]
    fn only_a_mix_that_joins_a_show_waits_for_its_pictures_and_not_for_ever() {
        assert_eq!(first_on_air(false, [2; 7]), Some(0));
        assert_eq!(first_on_air(true, [2, 1, 0, 1, 1, 1, 1]), Some(2));
        assert_eq!(first_on_air(true, [1; 7]), Some(4));
    }
}
