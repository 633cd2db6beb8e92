//! Tests of injected tracks.

use std::sync::Arc;

use proto::{
    id::TrackKey,
    media::{Codec, MediaKind, RtpTime, SeqNo},
};
use sfu_shard::api::{InjectedPacket, PeerMode, ShardCommand, ShardEvent};
use str0m::media::{Direction::RecvOnly, MediaKind::Video};

use crate::{client::now, world::World};

/// Frames of two packets, and a key frame when one is asked for.
struct Feeder {
    track: TrackKey,
    shard: usize,
    frame: u64,
    keyframes: usize,
    next_at: std::time::Instant,
    /// What follows each frame.
    trailer: &'static [u8],
}

impl Feeder {
    fn step(&mut self, world: &World) {
        if now() < self.next_at {
            return;
        }
        self.next_at = now() + std::time::Duration::from_millis(10);
        let asked = world.events.iter().filter(
            |(_, event)| matches!(event, ShardEvent::InjectedKeyframeRequest { track } if *track == self.track),
        );
        let asked = asked.count();
        let key = asked > std::mem::replace(&mut self.keyframes, asked);
        let packet = |part: u64| {
            let mut payload = vec![9; 700];
            if part == 1 {
                payload.extend(self.trailer);
            }
            payload[..2].copy_from_slice(&[if part == 0 { 0x10 } else { 0 }, u8::from(!key)]);
            InjectedPacket {
                seq: SeqNo(self.frame * 2 + part),
                time: RtpTime(u32::try_from(self.frame * 900).unwrap()),
                marker: part == 1,
                codec: Codec::Vp8,
                live_at: now(),
                audio_level: None,
                payload: Arc::from(payload),
            }
        };
        let packets = vec![packet(0), packet(1)];
        self.frame += 1;
        world.send(self.shard, ShardCommand::InjectPackets { track: self.track, packets });
    }
}

#[test]
fn a_fed_track_reaches_viewers_of_all_shards_from_a_key_frame_on() {
    let mut world = World::new(2, true);
    let track = world.feed(0, MediaKind::Video);
    let mut feeder =
        Feeder { track, shard: 0, frame: 0, keyframes: 0, next_at: now(), trailer: &[] };
    let viewers = [
        world.join(0, PeerMode::Single, &[(Video, RecvOnly, &[])]),
        world.join(1, PeerMode::Dual, &[(Video, RecvOnly, &[])]),
    ];
    for viewer in viewers {
        world.subscribe(viewer, track);
    }
    world.until("everybody sees it", |w| {
        feeder.step(w);
        viewers.iter().all(|viewer| w.clients[*viewer].downlink().arrived.len() > 60)
    });
    for viewer in viewers {
        let mut arrived = world.clients[viewer].downlink().arrived.clone();
        arrived.sort_by_key(|packet| packet.seq);
        assert!(arrived[0].keyframe, "it starts with a key frame");
        assert!(arrived.windows(2).all(|pair| pair[0].seq + 1 == pair[1].seq));
        assert!(arrived.windows(2).all(|pair| pair[0].time <= pair[1].time));
    }
    assert!(world.has(
        |e| matches!(e, ShardEvent::WantedLayers { track: t, quality_max: Some(_) } if *t == track)
    ));
    world.send(0, ShardCommand::Unpublish { track });
    world.until("packets of an ended track are refused", |w| {
        feeder.step(w);
        w.shards.handles[0].counters.dropped(sfu_shard::metrics::DropReason::UnboundMid) > 2
    });
}

#[test]
fn only_a_viewer_that_reads_packet_trailers_gets_them() {
    let mut world = World::new(2, true);
    let track = world.feed(0, MediaKind::Video);
    let trailer = &[!2, !4, !0, !0, !0, !7, !11, b'L', b'K', b'T', b'S'];
    let mut feeder = Feeder { track, shard: 0, frame: 0, keyframes: 0, next_at: now(), trailer };
    let reader = world.join(0, PeerMode::Dual, &[(Video, RecvOnly, &[])]);
    let other = world.join(1, PeerMode::Single, &[(Video, RecvOnly, &[])]);
    world.send(0, ShardCommand::KeepPacketTrailers { peer: world.clients[reader].id });
    for viewer in [reader, other] {
        world.subscribe(viewer, track);
    }

    world.until("both see it", |w| {
        feeder.step(w);
        [reader, other].iter().all(|viewer| w.clients[*viewer].downlink().arrived.len() > 20)
    });
    for (viewer, expected) in [(reader, 711), (other, 700)] {
        let lens = world.clients[viewer].downlink().arrived.iter().map(|packet| packet.len);
        assert_eq!(lens.max(), Some(expected));
    }
}
