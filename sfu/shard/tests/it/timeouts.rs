//! Tests of track and peer timeouts.

use std::time::Duration;

use proto::{id::TrackKey, unit::Bitrate};
use sfu_shard::{
    Error,
    api::{PeerMode, ShardEvent, Timeouts},
};
use str0m::media::{
    Direction::{RecvOnly, SendOnly},
    MediaKind::{Audio, Video},
};

use crate::world::World;

/// Clients that send no media check their path every three seconds.
const PATIENCE: Timeouts = Timeouts {
    track_timeout: Duration::from_secs(4),
    peer_timeout: Duration::from_secs(8),
    data_rate_min: Bitrate::ZERO,
};

fn reported(world: &World, of: TrackKey) -> Vec<bool> {
    let silence = |event: &ShardEvent| match event {
        ShardEvent::TrackTimeout { track, is_silent } if *track == of => Some(*is_silent),
        _ => None,
    };
    world.events.iter().filter_map(|(_, event)| silence(event)).collect()
}

#[test]
fn a_camera_that_stops_is_told_and_so_is_its_return_but_not_pauses_in_speech() {
    let mut world = World::with_patience(1, false, PATIENCE);
    let sections: &[(_, _, &[&str])] = &[(Video, SendOnly, &[]), (Audio, SendOnly, &[])];
    let publisher = world.join(0, PeerMode::Single, sections);
    let (camera, voice) = (world.publish(publisher, 0, &[]), world.publish_audio(publisher, 1));
    let viewer = world.join(0, PeerMode::Single, &[(Video, RecvOnly, &[])]);
    world.subscribe(viewer, camera);
    world.until("pictures arrive", |w| w.clients[viewer].publisher.arrived.len() > 20);
    let sources = std::mem::take(&mut world.clients[publisher].sources);
    world.until("the camera is missed", |w| reported(w, camera) == [true]);
    world.clients[publisher].sources = sources;
    world.until("it is back", |w| reported(w, camera) == [true, false]);
    assert_eq!(reported(&world, voice), [false; 0]);
}

#[test]
fn a_client_that_stops_altogether_is_silent_at_first_and_then_given_up() {
    let mut world = World::with_patience(1, false, PATIENCE);
    let publisher = world.join(0, PeerMode::Single, &[(Audio, SendOnly, &[])]);
    let voice = world.publish_audio(publisher, 0);
    world.until("sound arrives", |w| {
        w.has(|e| matches!(e, ShardEvent::MediaStarted { track, .. } if *track == voice))
    });
    let peer = world.clients[publisher].id;
    world.clients[publisher].is_frozen = true;
    world.until("it is missed", |w| reported(w, voice) == [true]);
    let gone = |e: &ShardEvent| matches!(e, ShardEvent::Failed { peer: p, error: Error::Timeout } if *p == peer);
    assert!(!world.has(gone));
    world.until("it is given up", |w| w.has(gone));
}
