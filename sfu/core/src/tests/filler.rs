//! Tests of filler for subscriptions that begin while their track is muted.

use super::*;

fn fillers(outputs: &[CoreOutput]) -> Vec<SubscriberId> {
    let subscriber = |output: &CoreOutput| match output {
        CoreOutput::Filler { subscriber, .. } => Some(*subscriber),
        _ => None,
    };
    outputs.iter().filter_map(subscriber).collect()
}

/// Ada has heard the voice; it was muted, and then Bob came.
fn bob_comes_late() -> World {
    let mut world = World::new();
    world.add_voice();
    world.put(CoreInput::AddSubscriber { subscriber: ADA });
    world.put(CoreInput::AddSubscriber { subscriber: BOB });
    world.subscribe(ADA, 0, VOICE);
    assert_eq!(forwards(&world.burst(&[voice(world.now, 1, 127)])).len(), 1);

    world.put(CoreInput::Mute { track: VOICE, muted: true });
    world.subscribe(BOB, 1, VOICE);
    world
}

#[test]
fn only_who_never_got_a_packet_gets_filler_and_only_for_five_seconds() {
    let mut world = bob_comes_late();
    assert_eq!(fillers(&world.pass(Duration::from_secs(5))), [BOB; 50]);
    assert_eq!(fillers(&world.pass(Duration::from_secs(60))), []);
}

#[test]
fn filler_ends_when_the_track_is_unmuted() {
    let mut world = bob_comes_late();
    assert!(!fillers(&world.pass(Duration::from_secs(1))).is_empty());

    world.put(CoreInput::Mute { track: VOICE, muted: false });
    assert_eq!(fillers(&world.pass(Duration::from_secs(5))), []);
}
