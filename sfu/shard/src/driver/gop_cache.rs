//! GOP cache: the RTP packets of each encoding since its last key frame, kept for new subscribers
//! while it is fresh. The core decides when to replay them.

use std::collections::HashMap;

use proto::{
    id::TrackKey,
    media::{MediaKind, Quality},
    time::Instant,
};
use sfu_core::{
    BURST_MAX, GOP_AGE_MAX,
    input::{CoreInput, Packet, SlotId},
};

use super::state::Shard;
use crate::peer::{Burst, BurstPacket};

/// The cached GOPs. Payloads are shared with subscribers.
#[derive(Debug, Default)]
pub(super) struct RtpGopCache {
    packets: HashMap<(TrackKey, Quality), Vec<BurstPacket>>,
}

impl RtpGopCache {
    /// Keeps a packet as long as it and its key frame are of use. Hot path.
    pub(super) fn store(&mut self, packet: &BurstPacket) {
        if packet.packet.codec.kind() == MediaKind::Audio {
            return;
        }
        let encoding = (packet.track, packet.quality);
        if packet.packet.starts_keyframe() {
            self.packets.entry(encoding).or_default();
        }
        // Key frames are rare, so the map is mostly empty and hashes nothing.
        let Some(kept) = self.packets.get_mut(&encoding) else { return };
        if kept.first().is_some_and(|first| first.packet.seq == packet.packet.seq) {
            // A lossy link between nodes sends a key frame's first packet twice.
            return;
        }
        let Some(first) = kept.first().filter(|_| !packet.packet.starts_keyframe()) else {
            kept.clear();
            if packet.packet.starts_keyframe() {
                kept.push(packet.clone());
            }
            return;
        };
        let age = packet.packet.arrived_at.since(first.packet.arrived_at);
        if age > GOP_AGE_MAX || kept.len() >= BURST_MAX {
            // Its memory goes, too: the next key frame may be an hour away.
            *kept = Vec::new();
        } else {
            kept.push(packet.clone());
        }
    }

    /// Drops GOPs too old to replay: of cameras that stopped, and of tracks that ended before their
    /// last packets came.
    pub(super) fn expire(&mut self, now: Instant) {
        self.packets.retain(|_, kept| {
            kept.last().is_some_and(|last| now.since(last.packet.arrived_at) <= GOP_AGE_MAX)
        });
    }

    pub(super) fn forget(&mut self, track: TrackKey) {
        for quality in Quality::ALL {
            self.packets.remove(&(track, quality));
        }
    }

    /// When an encoding's cached key frame arrived.
    pub(super) fn began_at(&self, track: TrackKey, quality: Quality) -> Option<Instant> {
        Some(self.packets.get(&(track, quality))?.first()?.packet.arrived_at)
    }

    /// An encoding's cached GOP, in sequence order and as if it arrived now; empty if it is
    /// incomplete.
    pub(super) fn take(&self, track: TrackKey, quality: Quality, now: Instant) -> Burst {
        let mut packets = self.packets.get(&(track, quality)).cloned().unwrap_or_default();
        packets.sort_by_key(|packet| packet.packet.seq);
        packets.dedup_by_key(|packet| packet.packet.seq);
        let follows =
            |pair: &[BurstPacket]| matches!(pair, [a, b] if a.packet.seq.0 + 1 == b.packet.seq.0);
        if !packets.windows(2).all(follows) {
            packets.clear();
        }
        for packet in &mut packets {
            (packet.packet.arrived_at, packet.live_at) = (now, now);
        }
        Burst { packets }
    }
}

impl Shard {
    /// Replays an encoding's cached GOP to a slot.
    pub(super) fn replay_gop(&mut self, slot: SlotId, track: TrackKey, quality: Quality) {
        let recalled = self.media.gop_cache.take(track, quality, self.now.us);
        let packets: Vec<Packet> = recalled.packets.iter().map(|packet| packet.packet).collect();
        let current = std::mem::replace(&mut self.media.burst, recalled);
        let input = CoreInput::CachedGop { slot, quality, packets: &packets };
        self.media.core.handle_input(self.now.us, input);
        self.drain();
        self.media.burst = current;
    }
}
