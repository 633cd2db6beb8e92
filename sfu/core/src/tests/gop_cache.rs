//! Tests of the GOP cache.

use alloc::{collections::BTreeMap, vec};

use Quality::{High, Low, Medium};

use super::*;

/// A shard's GOP cache for a camera, by encoding.
#[derive(Default)]
struct GopCache(BTreeMap<Quality, Vec<Packet>>);

impl GopCache {
    /// Has the camera send a key frame and `frames` more on each encoding, and keeps all.
    fn capture(&mut self, world: &mut World, senders: &mut [Sender], frames: usize) {
        for frame in 0..=frames {
            let send = |sender: &mut Sender| sender.frame(world.now, frame == 0);
            let packets: Vec<_> = senders.iter_mut().flat_map(send).collect();
            for (_, quality, packet) in &packets {
                self.0.entry(*quality).or_default().push(*packet);
            }
            world.burst(&packets);
            world.pass(FRAME);
        }
    }

    /// Hands in what Bob's slot is to be given.
    fn hand(&self, world: &mut World, quality: Quality) -> Vec<CoreOutput> {
        let now = world.now;
        let packet = |packet: &Packet| Packet { arrived_at: now, ..*packet };
        let packets: Vec<Packet> = self.0[&quality].iter().map(packet).collect();
        world.put(CoreInput::CachedGop { slot: SlotId(1), quality, packets: &packets })
    }
}

fn world() -> World {
    let mut world = World::with_camera();
    world.recalls = true;
    world.put(CoreInput::AddSubscriber { subscriber: BOB });
    world
}

fn recalled(outputs: &[CoreOutput]) -> Vec<Quality> {
    let recall = |output: &CoreOutput| match output {
        CoreOutput::ReplayGop { slot: SlotId(1), quality, .. } => Some(*quality),
        _ => None,
    };
    outputs.iter().filter_map(recall).collect()
}

#[test]
fn who_comes_soon_after_a_key_frame_gets_it_at_once_and_asks_for_none() {
    let (mut world, mut shelf) = (world(), GopCache::default());
    let mut camera = [Sender::new(CAMERA, Low)];
    shelf.capture(&mut world, &mut camera, 30);
    let outputs = world.subscribe(BOB, 1, CAMERA);
    assert_eq!((recalled(&outputs), keyframe_requests(&outputs)), (vec![Low], vec![]));
    let mut sent = forwards(&shelf.hand(&mut world, Low));
    assert_eq!(sent.len(), 31);
    assert!(sent.iter().all(|forward| forward.subscriber == BOB));
    let took = sent[30].time.distance_from(sent[0].time);
    assert!(took < 90 * 50, "a second of pictures passes in {took} ticks");
    let packets = camera[0].frame(world.now, false);
    let live = forwards(&world.burst(&packets));
    sent.extend(live.iter().filter(|forward| forward.subscriber == BOB));
    assert_eq!(sent.len(), 32);
    for pair in sent.windows(2) {
        assert_eq!(pair[0].seq.0 + 1, pair[1].seq.0);
        assert!(pair[1].time.distance_from(pair[0].time) > 40);
    }
}

#[test]
fn what_is_old_or_torn_or_too_much_for_the_path_is_not_recalled() {
    let ask = |frames: usize, loses: bool, kbps: Option<u64>| {
        let (mut world, mut camera) = (world(), [Sender::new(CAMERA, Low)]);
        GopCache::default().capture(&mut world, &mut camera, frames);
        camera[0].seq += u64::from(loses);
        let packets = camera[0].frame(world.now, false);
        world.burst(&packets);
        if let Some(kbps) = kbps {
            world.estimate(BOB, kbps);
        }
        let outputs = world.subscribe(BOB, 1, CAMERA);
        (recalled(&outputs), keyframe_requests(&outputs))
    };
    assert_eq!(ask(30, false, None), (vec![Low], vec![]));
    assert_eq!(ask(30, false, Some(500)), (vec![Low], vec![]));
    assert_eq!(ask(30, false, Some(200)), (vec![], vec![Low]));
    assert_eq!(ask(30, true, None), (vec![], vec![Low]));
    assert_eq!(ask(70, false, None), (vec![], vec![Low]));
}

#[test]
fn a_smaller_picture_is_shown_at_once_while_the_wanted_one_is_asked_for() {
    let (mut world, mut shelf) = (world(), GopCache::default());
    let mut camera = Sender::simulcast(CAMERA);
    camera[2].bytes = 4_000;
    shelf.capture(&mut world, &mut camera, 20);
    let outputs = world.subscribe(BOB, 1, CAMERA);
    assert_eq!((recalled(&outputs), keyframe_requests(&outputs)), (vec![Medium], vec![High]));
    assert_eq!(forwards(&shelf.hand(&mut world, Medium)).len(), 42);
    let packets = camera[2].frame(world.now, true);
    let switched = forwards(&world.burst(&packets));
    assert!(switched.iter().any(|forward| forward.subscriber == BOB));
}

#[test]
fn a_key_frame_is_asked_for_when_nothing_was_kept_after_all() {
    let mut world = world();
    GopCache::default().capture(&mut world, &mut [Sender::new(CAMERA, Low)], 10);
    assert_eq!(recalled(&world.subscribe(BOB, 1, CAMERA)), [Low]);
    let nothing = CoreInput::CachedGop { slot: SlotId(1), quality: Low, packets: &[] };
    assert_eq!(keyframe_requests(&world.put(nothing)), [Low]);
}

#[test]
fn numbers_that_start_over_are_no_part_of_what_was_kept() {
    let (mut world, mut camera) = (world(), [Sender::new(CAMERA, Low)]);
    camera[0].seq = 10_000;
    GopCache::default().capture(&mut world, &mut camera, 0);
    for seq in [60_000, 9_999] {
        camera[0].seq = seq;
        let packets = camera[0].frame(world.now, false);
        world.burst(&packets);
    }
    assert_eq!(recalled(&world.subscribe(BOB, 1, CAMERA)), []);
}

#[test]
fn who_comes_to_many_cameras_gets_as_much_at_once_as_the_path_takes() {
    const OTHER: TrackKey = TrackKey(77);
    let mut world = world();
    world.add_camera(OTHER, Source::Camera);
    world.estimate(BOB, 350);
    let mut cameras = [Sender::new(CAMERA, Low), Sender::new(OTHER, Low)];
    GopCache::default().capture(&mut world, &mut cameras, 30);
    let recalls = |outputs: &[CoreOutput]| {
        outputs.iter().filter(|output| matches!(output, CoreOutput::ReplayGop { .. })).count()
    };
    assert_eq!(recalls(&world.subscribe(BOB, 1, CAMERA)), 1);
    let second = world.subscribe(BOB, 2, OTHER);
    assert_eq!((recalls(&second), keyframe_requests(&second)), (0, vec![Low]));
}

#[test]
fn a_key_frame_is_requested_for_a_connecting_viewer_if_it_will_be_replayed() {
    let expect = |frames: usize, bytes: u16| {
        let (mut world, mut camera) = (world(), [Sender::new(CAMERA, Low)]);
        camera[0].bytes = bytes;
        GopCache::default().capture(&mut world, &mut camera, frames);
        keyframe_requests(&world.put(CoreInput::ExpectViewer { track: CAMERA }))
    };
    assert_eq!(expect(30, 400), [], "one is cached");
    assert_eq!(expect(55, 400), [Low], "it expires while the viewer connects");
    assert_eq!(expect(90, 400), [Low]);
    assert_eq!(expect(90, 5_000), [], "1.2 Mbit/s");
}
