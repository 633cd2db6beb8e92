//! Tests of data messages in both directions.

use bytes::Bytes;
use proto::{
    id::PeerId,
    media::{Codec, Delivery},
};
use sfu_shard::{
    api::{PeerMode, ShardCommand, ShardEvent},
    metrics::DropReason,
};
use str0m::media::{
    Direction::{RecvOnly, SendOnly},
    MediaKind::{Audio, Video},
};

use crate::world::World;

fn to(peer: PeerId, delivery: Delivery, payload: Bytes) -> ShardCommand {
    ShardCommand::Send { peers: vec![peer], delivery, payload, is_broadcast: false }
}

#[test]
fn messages_travel_both_ways_in_both_modes() {
    for mode in [PeerMode::Single, PeerMode::Dual] {
        let mut world = World::new(1, false);
        let client = world.join(0, mode, &[(Audio, RecvOnly, &[])]);
        let id = world.clients[client].id;
        // Before anything is connected: it waits.
        let payload = Bytes::from_static(b"early");
        world.send(0, to(id, Delivery::Reliable, payload));
        world.until("the early message arrives", |w| {
            w.clients[client].downlink().data.iter().any(|(_, data)| data == b"early")
        });
        world
            .until("the client can send", |w| w.clients[client].publisher.send("_reliable", b"up"));
        world.until("the client can send lossy", |w| {
            w.clients[client].publisher.send("_lossy", b"lo")
        });
        for (text, how) in [(&b"up"[..], Delivery::Reliable), (b"lo", Delivery::Lossy)] {
            world.until("the message arrives at the node", |w| {
                w.has(|e| {
                    matches!(e, ShardEvent::Data { delivery, payload, .. }
                    if *delivery == how && payload == text)
                })
            });
        }
        world.until("the lossy channel is open", |w| {
            w.clients[client].downlink().channels.contains_key("_lossy")
        });
        let payload = Bytes::from_static(b"down");
        world.send(0, to(id, Delivery::Lossy, payload));
        world.until("the lossy message arrives", |w| {
            let data = &w.clients[client].downlink().data;
            data.iter().any(|(label, data)| label == "_lossy" && data == b"down")
        });
    }
}

/// Passes on what clients have sent, as the node does: under new bytes.
fn pass_on(world: &mut World, receiver: PeerId) {
    let is_data = |(_, event): &mut (_, ShardEvent)| matches!(event, ShardEvent::Data { .. });
    for (_, event) in world.events.extract_if(.., is_data).collect::<Vec<_>>() {
        let ShardEvent::Data { delivery, payload, flow, .. } = event else { continue };
        let payload = flow.count(Bytes::copy_from_slice(&payload));
        world.send(0, to(receiver, delivery, payload));
    }
}

#[test]
fn who_does_not_read_holds_the_sender_back_and_loses_nothing() {
    const MESSAGES: u32 = 400;
    const BYTES: usize = 10_000;
    /// Turns without a message taken, after which the sender counts as held back.
    const STILL: u32 = 20_000;
    let mut world = World::new(1, false);
    let sender = world.join(0, PeerMode::Single, &[(Audio, RecvOnly, &[])]);
    let receiver = world.join(0, PeerMode::Dual, &[(Audio, RecvOnly, &[])]);
    let id = world.clients[receiver].id;
    world.send(0, to(id, Delivery::Reliable, Bytes::from_static(b"first")));
    world.until("the receiver is reached", |w| !w.clients[receiver].downlink().data.is_empty());
    world.clients[receiver].downlink().data.clear();
    world.clients[receiver].is_frozen = true;

    let mut sent = 0_u32;
    let mut go_on = |world: &mut World| {
        pass_on(world, id);
        let message = [&sent.to_be_bytes()[..], &[7; BYTES]].concat();
        let is_taken =
            sent < MESSAGES && world.clients[sender].publisher.send("_reliable", &message);
        sent += u32::from(is_taken);
        (sent, is_taken)
    };
    let mut still = 0;
    world.until("the sender is held back", |world| {
        let (sent, is_taken) = go_on(world);
        still = if is_taken || sent == 0 { 0 } else { still + 1 };
        still > STILL
    });
    assert!(go_on(&mut world).0 < MESSAGES / 4, "the server took what nobody reads");

    world.clients[receiver].is_frozen = false;
    world.until("everything has arrived", |world| {
        go_on(world);
        world.clients[receiver].downlink().data.len() == MESSAGES as usize
    });
    let arrived = world.clients[receiver].downlink().data.iter();
    let numbers = arrived.map(|(_, message)| u32::from_be_bytes(*message.first_chunk().unwrap()));
    assert!(numbers.eq(0..MESSAGES));
    let counters = &world.shards.handles[0].counters;
    assert_eq!(
        (counters.dropped(DropReason::Data), counters.dropped(DropReason::DataSlow)),
        (0, 0)
    );
}

/// Broadcasts messages of 10 kB to one client, and returns the last one's payload.
fn broadcast(world: &World, peer: PeerId, messages: usize) -> Bytes {
    let mut last = Bytes::new();
    for _ in 0..messages {
        last = Bytes::from(vec![0; 10_000]);
        let (delivery, payload) = (Delivery::Reliable, last.clone());
        let peers = vec![peer];
        world.send(0, ShardCommand::Send { peers, delivery, payload, is_broadcast: true });
    }
    last
}

fn is_too_slow(world: &World) -> bool {
    world.has(|event| matches!(event, ShardEvent::Failed { error: sfu_shard::Error::TooSlow, .. }))
}

#[test]
fn a_slow_client_gets_every_broadcast_late_or_is_disconnected() {
    let mut world = World::new(1, false);
    let client = world.join(0, PeerMode::Single, &[(Audio, RecvOnly, &[])]);
    let id = world.clients[client].id;
    world.send(0, to(id, Delivery::Reliable, Bytes::from_static(b"first")));
    world.until("the client is reached", |w| !w.clients[client].publisher.data.is_empty());

    world.clients[client].is_frozen = true;
    let last = broadcast(&world, id, 40);
    world.until("the sender is let go", |_| last.is_unique());
    world.clients[client].is_frozen = false;
    world.until("everything arrives", |w| w.clients[client].publisher.data.len() == 41);
    assert!(!is_too_slow(&world));

    world.clients[client].is_frozen = true;
    broadcast(&world, id, 300);
    world.until("it is disconnected", |w| is_too_slow(w));
}

#[test]
fn a_client_that_connects_after_its_queue_has_overflowed_is_disconnected() {
    let mut world = World::new(1, false);
    let client = world.join(0, PeerMode::Single, &[(Audio, RecvOnly, &[])]);
    let id = world.clients[client].id;
    world.clients[client].is_frozen = true;
    broadcast(&world, id, 60);
    let dropped = |w: &World| w.shards.handles[0].counters.dropped(DropReason::DataSlow);
    world.until("the messages are dropped", |w| dropped(w) == 60);
    assert!(!is_too_slow(&world), "a client without a data channel misses nothing");

    world.clients[client].is_frozen = false;
    world.until("it is disconnected", |w| is_too_slow(w));
}

#[test]
fn a_codec_that_a_viewer_has_not_offered_is_told_once() {
    let mut world = World::new(1, false);
    let publisher = world.join(0, PeerMode::Single, &[(Video, SendOnly, &[])]);
    let track = world.publish(publisher, 0, &[]);
    let viewer = world.join(0, PeerMode::Dual, &[(Audio, RecvOnly, &[])]);
    world.send(0, ShardCommand::Codec { track, codec: Codec::H264 });
    world.subscribe(viewer, track);
    let reported = |w: &World| {
        let is_reported = |event: &&(_, ShardEvent)| matches!(event.1, ShardEvent::CodecMissing { track: t, codec: Codec::H264, .. } if t == track);
        w.events.iter().filter(is_reported).count()
    };
    world.until("it is told", |w| reported(w) == 1);
    world.send(0, ShardCommand::Codec { track, codec: Codec::H264 });
    world.send(0, ShardCommand::Codec { track, codec: Codec::Vp8 });
    world.until("pictures arrive", |w| w.clients[viewer].downlink().arrived.len() > 20);
    assert_eq!(reported(&world), 1);
    assert!(!world.has(|e| matches!(e, ShardEvent::CodecMissing { codec: Codec::Vp8, .. })));
}

#[test]
fn a_track_gets_no_section_while_the_subscriber_is_known_to_lack_its_codec() {
    let mut world = World::new(1, false);
    let [first, second] = [(); 2].map(|()| {
        let publisher = world.join(0, PeerMode::Single, &[(Video, SendOnly, &[])]);
        world.publish(publisher, 0, &[])
    });
    let viewer = world.join(0, PeerMode::Dual, &[(Audio, RecvOnly, &[])]);
    world.subscribe(viewer, first);
    world.until("video arrives", |w| w.clients[viewer].downlink().arrived.len() > 20);
    world.send(0, ShardCommand::Codec { track: second, codec: Codec::H264 });
    world.subscribe(viewer, second);
    world.until("the codec is reported", |w| {
        w.has(|e| matches!(e, ShardEvent::CodecMissing { .. }))
    });
    let offers_it = |event: &ShardEvent| {
        let ShardEvent::Offer { sections, .. } = event else { return false };
        sections.iter().flat_map(|section| &section.outbound).any(|(track, _)| *track == second)
    };
    assert!(!world.has(offers_it));
    world.send(0, ShardCommand::Codec { track: second, codec: Codec::Vp8 });
    world.until("it is offered in a codec that fits", |w| w.has(offers_it));
}
