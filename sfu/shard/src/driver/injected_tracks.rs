//! Injected tracks, which no peer publishes: live streams and mixer output. Their packets come from
//! the node and are forwarded like all others.

use proto::{id::TrackKey, media::Quality};
use sfu_core::BURST_MAX;

use super::state::{Origin, Shard};
use crate::{metrics::DropReason, peer::BurstPacket, tap::InjectedPacket};

impl Shard {
    /// Takes packets of an injected track.
    pub(super) fn inject_packets(&mut self, track: TrackKey, packets: Vec<InjectedPacket>) {
        let known = self.media.tracks.get(&track).filter(|known| known.origin == Origin::Injected);
        let Some(known) = known else {
            return self.counters.drop_many(DropReason::UnboundMid, packets.len() as u64);
        };
        let quality = known.spec.encodings.first().map_or(Quality::Low, |e| e.quality);
        for packet in packets {
            let now = self.now.us;
            // A time in the future would make str0m's sender reports useless.
            let live_at = self.clock.at(packet.live_at).us.min(now);
            self.counters.rtp_in.add(1, packet.payload.len() as u64);
            let packet = BurstPacket::injected(now, live_at, (track, quality), packet);
            self.work.incoming.packets.push(packet);
            if self.work.incoming.packets.len() >= BURST_MAX {
                self.pump();
            }
        }
        self.pump();
    }
}
