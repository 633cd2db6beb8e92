//! Temporal and spatial layer filter: the per-frame part of SVC and simulcast layer selection.
//!
//! Hot path: constant work per packet.

use proto::media::RtpTime;

use crate::input::{Layer, Vp8};

/// Every temporal layer: VP8, VP9 and AV1 have at most 8.
pub(crate) const TEMPORAL_ALL: u8 = 7;

/// Every spatial layer: VP9 has at most 8.
pub(crate) const SPATIAL_ALL: u8 = 7;

/// So long after a change nothing comes any more from before it: ten seconds at 90 kHz.
const SETTLED: i32 = 900_000;

/// The highest layers of either kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MaxLayers {
    /// Spatial layer.
    pub(crate) spatial: u8,
    /// Temporal layer.
    pub(crate) temporal: u8,
}

impl MaxLayers {
    /// All layers.
    pub(crate) const ALL: Self = Self { spatial: SPATIAL_ALL, temporal: TEMPORAL_ALL };

    fn lower(self, other: Self) -> Self {
        Self {
            spatial: self.spatial.min(other.spatial),
            temporal: self.temporal.min(other.temporal),
        }
    }
}

/// Which layers of one slot go out.
#[derive(Clone, Debug)]
pub(super) struct LayerFilter {
    /// The highest that are wanted.
    target: MaxLayers,
    /// The highest that go out; rises only where the stream allows it.
    limit: MaxLayers,
    /// The highest that went out in frames before `since`.
    before: MaxLayers,
    since: RtpTime,
    newest: Option<RtpTime>,
    /// What was decided about the newest frame of VP8.
    is_kept: bool,
    /// After the newest frame, higher temporal layers may begin.
    may_rise: bool,
}

impl LayerFilter {
    pub(super) const fn new() -> Self {
        Self {
            target: MaxLayers::ALL,
            limit: MaxLayers::ALL,
            before: MaxLayers::ALL,
            since: RtpTime(0),
            newest: None,
            is_kept: false,
            may_rise: false,
        }
    }

    /// Chooses the highest layers to forward. It takes effect with a frame's start.
    pub(super) const fn set_target(&mut self, top: MaxLayers) {
        self.target = top;
    }

    /// Another stream begins, at a key frame.
    pub(super) fn restart(&mut self) {
        (self.limit, self.before) = (self.target, self.target);
        (self.newest, self.may_rise) = (None, false);
    }

    /// Whether a higher spatial layer is wanted, for which a key frame is needed.
    pub(super) const fn waits(&self) -> bool {
        self.target.spatial > self.limit.spatial
    }

    /// Whether a packet of a VP8 frame goes out.
    pub(super) fn wants_vp8(&mut self, time: RtpTime, vp8: &Vp8) -> bool {
        let layer = vp8.temporal.unwrap_or(0);
        if self.begins(time) {
            let mut limit = self.limit.lower(self.target);
            if vp8.keyframe {
                limit = self.target;
            } else if vp8.sync && (limit.temporal..=self.target.temporal).contains(&layer) {
                limit.temporal = layer;
            }
            self.change(time, limit);
            self.is_kept = layer <= limit.temporal;
        }
        if self.newest == Some(time) { self.is_kept } else { layer <= self.at(time).temporal }
    }

    /// Whether a packet of an SVC frame is forwarded.
    pub(super) fn wants(&mut self, time: RtpTime, layer: &Layer) -> bool {
        if self.begins(time) {
            let mut limit = self.limit.lower(self.target);
            if layer.keyframe {
                limit = self.target;
            } else if self.may_rise {
                limit.temporal = self.target.temporal;
            }
            self.may_rise = false;
            self.change(time, limit);
        }
        let top = self.at(time);
        let is_wanted = layer.spatial <= top.spatial && layer.temporal <= top.temporal;
        self.may_rise |= is_wanted && layer.switch_up && self.newest == Some(time);
        is_wanted
    }

    /// Whether a forwarded packet is the last of its frame because higher spatial layers are
    /// dropped.
    pub(super) fn cuts_after(&self, time: RtpTime, layer: &Layer) -> bool {
        layer.end && layer.spatial == self.at(time).spatial
    }

    /// Whether this frame is newer than all before.
    fn begins(&mut self, time: RtpTime) -> bool {
        if self.newest.is_some_and(|newest| time.distance_from(newest) <= 0) {
            return false;
        }
        self.newest = Some(time);
        if time.distance_from(self.since) > SETTLED {
            self.before = self.limit;
        }
        true
    }

    /// From this frame on other layers go out.
    fn change(&mut self, time: RtpTime, limit: MaxLayers) {
        if self.limit != limit {
            (self.before, self.since, self.limit) = (self.limit, time, limit);
        }
    }

    /// The highest layers that go out of a frame.
    fn at(&self, time: RtpTime) -> MaxLayers {
        let is_former = self.before != self.limit && time.distance_from(self.since) < 0;
        if is_former { self.before } else { self.limit }
    }
}
