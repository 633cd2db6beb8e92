//! RTP rewriting: sequence numbers, timestamps and picture ids, continuous across layer switches.
//!
//! Hot path: constant work per packet, no allocation in steady state.

mod gapless;
mod layer_filter;
mod picture_id;

use core::time::Duration;

pub(crate) use layer_filter::{MaxLayers, SPATIAL_ALL, TEMPORAL_ALL};
use proto::{
    media::{MediaKind, Quality, RtpTime, SeqNo},
    time::Instant,
};

use crate::{
    input::{FrameInfo, Packet, PictureId, SenderClock},
    output::Rewrite,
    rewrite::{
        gapless::GaplessSequence,
        layer_filter::LayerFilter,
        picture_id::{PictureIdMap, Wrapping},
    },
};

/// Sender reports that would move a frame further than this from where its arrival puts it are not
/// trusted.
const ALIGN_ERROR_MAX: Duration = Duration::from_secs(3);

/// Which stream of a track a slot's packets come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    pub(crate) quality: Quality,
    /// Changes when the encoding's numbers start over.
    pub(crate) generation: u32,
}

/// Sender clocks at a change of origin.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Clocks {
    pub(crate) old: Option<SenderClock>,
    pub(crate) new: Option<SenderClock>,
}

/// A packet's rewritten fields for the subscriber.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RewrittenFields {
    pub(crate) seq: SeqNo,
    pub(crate) time: RtpTime,
    /// Last forwarded packet of the frame.
    pub(crate) marker: bool,
    pub(crate) rewrite: Rewrite,
}

/// The maps of one slot.
#[derive(Clone, Debug)]
pub(crate) struct Rewriter {
    /// Where packets come from; `None` until the first.
    origin: Option<Origin>,
    seq: GaplessSequence,
    time: TimeMap,
    layers: LayerFilter,
    picture_ids: PictureIdMap,
    tl0: Wrapping,
    key_index: Wrapping,
}

impl Rewriter {
    /// Maps for a slot whose first packet gets the sequence number `first`, 1..=65535.
    pub(crate) const fn new(first: u16) -> Self {
        let first = if first == 0 { 1 } else { first };
        Self {
            origin: None,
            seq: GaplessSequence::starting_at(first as u64),
            time: TimeMap { shift: 0, last: RtpTime(0), last_at: Instant(0), slip: 0 },
            layers: LayerFilter::new(),
            picture_ids: PictureIdMap::new(),
            tl0: Wrapping::new(0xff),
            key_index: Wrapping::new(0x1f),
        }
    }

    pub(crate) const fn origin(&self) -> Option<Origin> {
        self.origin
    }

    /// Chooses the highest layers to forward. It takes effect with a frame's start.
    pub(crate) const fn set_target(&mut self, top: MaxLayers) {
        self.layers.set_target(top);
    }

    /// Whether a higher spatial layer is wanted of the stream that is forwarded, which begins with
    /// its next key frame.
    pub(crate) const fn waits(&self) -> bool {
        self.origin.is_some() && self.layers.waits()
    }

    /// The next packet, `packet`, begins another origin.
    pub(crate) fn begin(&mut self, origin: Origin, packet: &Packet, clocks: Clocks) {
        if self.origin.is_some() {
            self.time.rebase(packet, clocks);
        } else {
            self.time.last_at = packet.arrived_at;
            self.time.last = packet.time.wrapping_add(1_u32.wrapping_neg());
        }
        self.origin = Some(origin);
        self.seq.rebase(packet.seq.0);
        self.layers.restart();
        self.picture_ids.rebase();
        self.tl0.rebase();
        self.key_index.rebase();
    }

    /// Maps a packet of the current origin; `None` when it is not to be forwarded.
    pub(crate) fn map(&mut self, packet: &Packet) -> Option<RewrittenFields> {
        if packet.payload_len == 0 {
            // Padding: it probed the publisher's path, not the viewer's.
            self.seq.skip(packet.seq.0);
            return None;
        }
        let mut marker = packet.marker;
        if let Some(layer) = packet.frame.layer() {
            if !self.layers.wants(packet.time, layer) {
                // Frame numbering is preserved: frames refer to their dependencies by distance (RFC
                // 9628 section 4.2; AV1 RTP specification 1.0 A.3).
                self.seq.skip(packet.seq.0);
                return None;
            }
            marker |= self.layers.cuts_after(packet.time, layer);
        }
        let rewrite = match packet.frame {
            FrameInfo::Opaque { .. } | FrameInfo::Av1(_) => Rewrite::None,
            FrameInfo::Vp8(vp8) => {
                if !self.layers.wants_vp8(packet.time, &vp8) {
                    self.seq.skip(packet.seq.0);
                    if let Some(id) = vp8.picture_id {
                        self.picture_ids.skip(id);
                    }
                    return None;
                }
                self.fields(vp8.picture_id, vp8.tl0, vp8.key_index)?
            }
            FrameInfo::Vp9(vp9) => self.fields(vp9.picture_id, vp9.tl0, None)?,
        };
        let seq = SeqNo(self.seq.pass(packet.seq.0)?);
        Some(RewrittenFields { seq, time: self.time.pass(packet), marker, rewrite })
    }

    fn fields(
        &mut self,
        picture_id: Option<PictureId>,
        tl0: Option<u8>,
        key_index: Option<u8>,
    ) -> Option<Rewrite> {
        let picture_id = match picture_id {
            Some(id) => Some(self.picture_ids.pass(id)?),
            None => None,
        };
        Some(Rewrite::Descriptor {
            picture_id,
            tl0: tl0.map(|value| self.tl0.pass(value)),
            key_index: key_index.map(|value| self.key_index.pass(value)),
        })
    }
}

/// RTP time towards the subscriber: the origin's time plus a shift.
#[derive(Clone, Debug)]
struct TimeMap {
    /// Out minus in, wrapping.
    shift: u32,
    /// Highest time that went out.
    last: RtpTime,
    /// When its packet arrived.
    last_at: Instant,
    /// Ticks by which the current origin runs later than its clock says, because time must not
    /// stand still at a change.
    slip: u32,
}

impl TimeMap {
    fn pass(&mut self, packet: &Packet) -> RtpTime {
        let out = packet.time.wrapping_add(self.shift);
        if out.distance_from(self.last) > 0 {
            self.last = out;
            self.last_at = packet.arrived_at;
        }
        out
    }

    fn rebase(&mut self, packet: &Packet, clocks: Clocks) {
        let hz = packet.codec.clock_hz();
        let elapsed = ticks(packet.arrived_at.since(self.last_at), hz);
        let by_arrival = self.last.wrapping_add(elapsed);
        let step = match packet.codec.kind() {
            MediaKind::Audio => hz / 50,
            MediaKind::Video => hz / 60,
        };
        let earliest = self.last.wrapping_add(step);
        let aligned = self.align(packet, clocks).filter(|time| {
            time.distance_from(by_arrival).unsigned_abs() <= ticks(ALIGN_ERROR_MAX, hz)
        });
        let wanted = aligned.unwrap_or(by_arrival);
        let late = earliest.distance_from(wanted);
        let out = if late > 0 { earliest } else { wanted };
        self.slip = if aligned.is_some() { late.max(0).unsigned_abs() } else { 0 };
        self.shift = out.0.wrapping_sub(packet.time.0);
    }

    /// Where the sender's clocks put a packet of the new origin in the old one's outgoing time.
    fn align(&self, packet: &Packet, clocks: Clocks) -> Option<RtpTime> {
        let (old, new) = (clocks.old?, clocks.new?);
        let between = new.wallclock_us.wrapping_sub(old.wallclock_us).cast_signed();
        let magnitude =
            ticks(Duration::from_micros(between.unsigned_abs()), packet.codec.clock_hz());
        let apart = if between < 0 { magnitude.wrapping_neg() } else { magnitude };
        let since_report = packet.time.0.wrapping_sub(new.time.0);
        Some(
            old.time
                .wrapping_add(apart)
                .wrapping_add(since_report)
                .wrapping_add(self.shift)
                .wrapping_add(self.slip.wrapping_neg()),
        )
    }
}

/// The low 32 bits of a time in ticks.
#[expect(clippy::cast_possible_truncation, reason = "RTP time wraps at 32 bits")]
const fn ticks(time: Duration, hz: u32) -> u32 {
    (time.as_micros().wrapping_mul(hz as u128) / 1_000_000) as u32
}

#[cfg(test)]
mod tests;
