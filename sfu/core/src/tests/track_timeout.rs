//! Tests of track timeouts through the whole core.

use alloc::vec;

use super::*;

/// Lets time pass while the publisher is there and sends what `senders` have; returns the reported
/// timeout changes.
fn live(world: &mut World, senders: &mut [Sender], seconds: u32) -> Vec<CoreOutput> {
    let mut reported = vec![];
    for _ in 0..seconds {
        reported.extend(world.put(CoreInput::PublisherActivity { track: CAMERA, at: world.now }));
        reported.extend(world.play(senders, Duration::from_secs(1)));
    }
    reported.retain(|output| {
        matches!(output, CoreOutput::TrackTimeout { .. } | CoreOutput::WantedLayers { .. })
    });
    reported
}

fn silence(is_silent: bool) -> CoreOutput {
    CoreOutput::TrackTimeout { track: CAMERA, is_silent }
}

#[test]
fn a_camera_that_stops_is_told_once_and_asked_for_until_it_is_back() {
    let mut world = World::with_camera();
    let mut camera = Sender::simulcast(CAMERA);
    live(&mut world, &mut camera, 5);
    assert_eq!(live(&mut world, &mut [], 13), []);
    assert_eq!(live(&mut world, &mut [], 20), [silence(true)]);
    // Its viewer hides what is gone.
    world.view(0, ViewSettings { disabled: true, ..ViewSettings::default() });
    let wanted = CoreOutput::WantedLayers { track: CAMERA, quality_max: Some(Quality::Low) };
    assert_eq!(live(&mut world, &mut [], 5), [wanted]);
    assert_eq!(live(&mut world, &mut camera, 1), [silence(false)]);
}

#[test]
fn a_shared_screen_on_which_nothing_moves_is_not_told() {
    let mut world = World::new();
    world.add_camera(CAMERA, Source::ScreenShare);
    world.put(CoreInput::AddSubscriber { subscriber: ADA });
    world.subscribe(ADA, 0, CAMERA);
    live(&mut world, &mut Sender::simulcast(CAMERA), 2);
    assert_eq!(live(&mut world, &mut [], 40), []);
    // Its publisher falls silent altogether.
    let reported = world.pass(Duration::from_secs(20));
    assert!(reported.contains(&silence(true)), "{reported:?}");
}

#[test]
fn a_track_whose_publisher_nobody_tells_of_is_not_watched() {
    let mut world = World::with_camera();
    world.play(&mut Sender::simulcast(CAMERA), Duration::from_secs(1));
    let reported = world.pass(Duration::from_secs(60));
    assert!(
        !reported.iter().any(|output| matches!(output, CoreOutput::TrackTimeout { .. })),
        "{reported:?}"
    );
}
