//! Packets that a shard has received and not yet handed to the core. Hot path.

use std::mem;

use proto::{media::MediaKind, time::Instant};
use sfu_core::BURST_MAX;

use super::burst::{Burst, BurstPacket};
use crate::coalescer::Coalescer;

/// Packets that are ready for the core, and those that wait for the rest of their frame.
#[derive(Debug, Default)]
pub(crate) struct Incoming {
    /// Those that are ready, in order.
    pub(crate) packets: Vec<BurstPacket>,
    coalescer: Coalescer<BurstPacket>,
    /// Empty; kept for its memory.
    fresh: Vec<BurstPacket>,
}

impl Incoming {
    /// Lets the packets of one datagram, which begin at `first`, wait for the rest of their frame.
    /// Audio does not wait, and neither do repairs: they are late already.
    pub(super) fn coalesce(&mut self, now: Instant, first: usize, has_repair: bool) {
        if self.packets.get(first).is_none_or(|p| p.packet.codec.kind() == MediaKind::Audio) {
            return;
        }
        self.fresh.extend(self.packets.drain(first..));
        let mut release = release_into(&mut self.packets, now);
        for packet in self.fresh.drain(..) {
            let more_follow = !packet.packet.marker && !has_repair;
            self.coalescer.push(now, (packet.track, packet), more_follow, &mut release);
        }
    }

    /// Makes ready the packets that have waited long enough.
    pub(crate) fn expire(&mut self, now: Instant) {
        self.coalescer.expire(now, &mut release_into(&mut self.packets, now));
    }

    /// Makes ready all packets, however short they have waited.
    pub(crate) fn release_all(&mut self, now: Instant) {
        while let Some(due_at) = self.coalescer.due_at() {
            self.coalescer.expire(due_at, &mut release_into(&mut self.packets, now));
        }
    }

    /// When [`Self::expire`] has something to do.
    pub(crate) fn due_at(&self) -> Option<Instant> {
        self.coalescer.due_at()
    }

    /// Fills an empty burst with as many ready packets as the core takes at once.
    pub(crate) fn take_burst(&mut self, burst: &mut Burst) {
        mem::swap(&mut self.packets, &mut burst.packets);
        self.packets.extend(burst.packets.drain(BURST_MAX.min(burst.packets.len())..));
    }
}

/// Forwarding latency counts from the release: it measures the shard, not the publisher's uplink.
fn release_into(ready: &mut Vec<BurstPacket>, now: Instant) -> impl FnMut(BurstPacket) {
    move |mut packet| {
        packet.packet.arrived_at = now;
        ready.push(packet);
    }
}
