//! Tests of taps.

use std::collections::{BTreeMap, BTreeSet};

use proto::{id::TrackKey, media::Quality};
use sfu_shard::{
    api::{PeerMode, ShardCommand, ShardEvent, TapBurst, TapId, TapPacket},
    metrics::DropReason,
};
use str0m::media::{
    Direction::{RecvOnly, SendOnly},
    MediaKind::{Audio, Video},
};
use tokio::sync::mpsc::{Receiver, channel};

use crate::world::World;

const TAP: TapId = TapId(7);

/// What has come to a tap.
struct Tapped {
    out: Receiver<TapBurst>,
    packets: Vec<TapPacket>,
}

impl Tapped {
    /// Opens a tap on every shard.
    fn open(world: &World) -> Self {
        let (sender, out) = channel(4096);
        for shard in 0..world.shards.handles.len() {
            world.send(shard, ShardCommand::Tap { tap: TAP, out: sender.clone() });
        }
        Self { out, packets: Vec::new() }
    }

    fn read(&mut self) {
        while let Ok(burst) = self.out.try_recv() {
            assert!(!burst.packets.is_empty());
            self.packets.extend(burst.packets);
        }
    }

    fn count(&self, track: TrackKey) -> usize {
        self.packets.iter().filter(|packet| packet.track == track).count()
    }

    /// Whether a second sender report has come of an encoding.
    fn has_clocks(&self, track: TrackKey, quality: Quality) -> bool {
        let of = self.packets.iter().filter(|p| (p.track, p.quality) == (track, quality));
        let clocks = of.filter_map(|packet| packet.sender_clock);
        clocks.map(|clock| clock.wallclock_us).collect::<BTreeSet<_>>().len() >= 2
    }
}

fn track(track: TrackKey, quality_max: Option<Quality>) -> ShardCommand {
    ShardCommand::TapTrack { tap: TAP, track, quality_max }
}

#[test]
fn a_tap_gets_every_packet_of_audio_and_video_with_the_senders_clock() {
    let mut world = World::new(2, false);
    let mut tapped = Tapped::open(&world);
    let sections: &[(_, _, &[&str])] = &[(Video, SendOnly, &["q", "h"]), (Audio, SendOnly, &[])];
    let publisher = world.join(1, PeerMode::Single, sections);
    // One is asked for before it is published, one afterwards.
    world.send(1, track(TrackKey(100), Some(Quality::High)));
    let video = world.publish(publisher, 0, &["q", "h"]);
    let audio = world.publish_audio(publisher, 1);
    world.send(1, track(audio, Some(Quality::Low)));
    assert_eq!(video, TrackKey(100));
    let encodings = [(video, Quality::Low), (video, Quality::Medium), (audio, Quality::Low)];
    world.until("every encoding came with reports of its sender", |_| {
        tapped.read();
        encodings.iter().all(|(track, quality)| tapped.has_clocks(*track, *quality))
    });
    let mut seqs: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    for packet in &tapped.packets {
        seqs.entry((packet.track, packet.quality)).or_default().push(packet.seq.0);
        let len = if packet.track == audio { 80 } else { 300 * (packet.quality.index() + 1) };
        assert_eq!(packet.payload.len(), len);
    }
    assert_eq!(seqs.keys().copied().collect::<Vec<_>>(), encodings);
    for (encoding, mut seqs) in seqs {
        seqs.sort_unstable();
        assert!(seqs.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{encoding:?}: {seqs:?}");
    }
    let clocks = tapped.packets.iter().filter_map(|packet| packet.sender_clock);
    let clocks: BTreeSet<u64> = clocks.map(|clock| clock.wallclock_us).collect();
    let apart = clocks.last().unwrap() - clocks.first().unwrap();
    assert!(apart < 60_000_000, "sound and picture share one clock: {apart} us");
}

#[test]
fn a_muted_track_is_silent_at_the_tap_and_an_ended_one_is_gone() {
    let mut world = World::new(1, false);
    let mut tapped = Tapped::open(&world);
    let sections: &[(_, _, &[&str])] = &[(Video, SendOnly, &[]), (Video, SendOnly, &[])];
    let publisher = world.join(0, PeerMode::Single, sections);
    let tracks = [world.publish(publisher, 0, &[]), world.publish(publisher, 1, &[])];
    for each in tracks {
        world.send(0, track(each, Some(Quality::High)));
    }
    let mut more_of = |world: &mut World, which: TrackKey| {
        let seen = tapped.count(which);
        world.until("more of a track comes", |_| {
            tapped.read();
            tapped.count(which) > seen + 10
        });
        tracks.map(|track| tapped.count(track))
    };
    more_of(&mut world, tracks[0]);
    more_of(&mut world, tracks[1]);
    for stop in [
        ShardCommand::Mute { track: tracks[0], muted: true },
        ShardCommand::Unpublish { track: tracks[0] },
    ] {
        world.send(0, stop);
        // What was in flight when the command came arrives with what comes of the other.
        let before = more_of(&mut world, tracks[1]);
        let after = more_of(&mut world, tracks[1]);
        assert_eq!(before[0], after[0], "nothing comes of a track that is muted or ended");
        world.send(0, ShardCommand::Mute { track: tracks[0], muted: false });
        if world.events.iter().any(|(_, e)| matches!(e, ShardEvent::Failed { .. })) {
            panic!("the publisher failed");
        }
    }
}

#[test]
fn a_tap_that_does_not_read_loses_packets_and_holds_up_nobody() {
    let mut world = World::new(1, false);
    let (sender, out) = channel(1);
    world.send(0, ShardCommand::Tap { tap: TAP, out: sender });
    let publisher = world.join(0, PeerMode::Single, &[(Video, SendOnly, &[])]);
    let video = world.publish(publisher, 0, &[]);
    world.send(0, track(video, Some(Quality::High)));
    let viewer = world.join(0, PeerMode::Single, &[(Video, RecvOnly, &[])]);
    world.subscribe(viewer, video);
    world.until("a viewer sees it and the tap has lost some", |w| {
        let lost = w.shards.handles[0].counters.dropped(DropReason::TapFull);
        w.clients[viewer].publisher.arrived.len() > 30 && lost > 30
    });
    world.unsubscribe(viewer, video);
    assert!(!world.has(|e| matches!(e, ShardEvent::WantedLayers { quality_max: None, .. })));
    drop(out);
    world.until("nobody wants it when the tap's reader is gone", |w| {
        w.has(|e| matches!(e, ShardEvent::WantedLayers { track, quality_max: None } if *track == video))
    });
}

#[test]
fn a_tap_asks_for_key_frames_of_one_encoding() {
    let mut world = World::new(1, false);
    let mut tapped = Tapped::open(&world);
    let publisher = world.join(0, PeerMode::Single, &[(Video, SendOnly, &["q", "h"])]);
    let video = world.publish(publisher, 0, &["q", "h"]);
    world.send(0, track(video, Some(Quality::Low)));
    world.until("pictures come", |_| {
        tapped.read();
        tapped.packets.len() > 10
    });
    assert!(tapped.packets.iter().all(|packet| packet.quality == Quality::Low));
    // Bit 0 of the frame header is clear on key frames; six bytes of descriptor come before it.
    let key = |packet: &TapPacket| packet.payload[6] & 1 == 0;
    let keys = |tapped: &Tapped| tapped.packets.iter().filter(|packet| key(packet)).count();
    let before = keys(&tapped);
    world.send(0, ShardCommand::TapKeyframe { track: video, quality: Quality::Low });
    world.until("another key frame comes", |_| {
        tapped.read();
        keys(&tapped) > before
    });
}
