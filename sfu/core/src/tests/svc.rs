//! Tests of SVC: a viewer gets the spatial layers that fit, as a decodable stream.

use proptest::prelude::*;
use proto::media::Quality::{High, Low, Medium};

use super::*;

/// A camera that sends three spatial layers in one stream, as browsers do by `L3T3_KEY`: 100, 200
/// and 300 kbit/s.
struct Camera {
    codec: Codec,
    seq: u64,
    id: u16,
    frames: usize,
    wants_key: bool,
}

/// A packet that went out, as it came.
type Sent = (Forward, Packet);

fn layer(packet: &Packet) -> &Layer {
    packet.frame.layer().unwrap()
}

/// The highest spatial layer.
fn largest(sent: &[Sent]) -> Option<u8> {
    sent.iter().map(|(_, packet)| layer(packet).spatial).max()
}

impl Camera {
    fn new(codec: Codec) -> Self {
        Self { codec, seq: 40_000, id: 32_700, frames: 0, wants_key: true }
    }

    fn frame(&mut self, at: Instant) -> Vec<(TrackKey, Quality, Packet)> {
        let is_key = core::mem::take(&mut self.wants_key);
        if is_key {
            self.frames = 0;
        }
        let temporal = [0, 2, 1, 2][self.frames % 4];
        self.frames += 1;
        self.id = (self.id + 1) & 0x7fff;
        let time = RtpTime(u32::try_from(at.0 * 9 / 100).unwrap());
        let places = (0..3_u8).flat_map(|size| (0..=size).map(move |nth| (size, nth)));
        places
            .map(|(size, nth)| {
                self.seq += 1;
                let start = size == 0;
                let layer = Layer {
                    keyframe: is_key && start,
                    start,
                    end: nth == size,
                    switch_up: true,
                    temporal,
                    spatial: size,
                };
                let picture_id = Some(PictureId::Long(self.id));
                let frame = match self.codec {
                    Codec::Av1 => FrameInfo::Av1(layer),
                    _ => FrameInfo::Vp9(Vp9 { layer, picture_id, tl0: None }),
                };
                let packet = Packet {
                    arrived_at: at,
                    seq: SeqNo(self.seq),
                    time,
                    marker: (size, nth) == (2, 2),
                    codec: self.codec,
                    payload_len: 400,
                    frame,
                    audio_level: None,
                    sender_clock: None,
                };
                (CAMERA, Low, packet)
            })
            .collect()
    }

    /// Sends 30 frames per second for a while; what Ada gets.
    fn play(&mut self, world: &mut World, time: Duration) -> Vec<Sent> {
        let end = world.now + time;
        let mut sent = Vec::new();
        while world.now < end {
            let packets = self.frame(world.now);
            let mut outputs = world.burst(&packets);
            let came = |forward: Forward| (forward, packets[usize::from(forward.packet)].2);
            sent.extend(forwards(&outputs).into_iter().map(came));
            outputs.extend(world.pass(FRAME));
            self.hear(&outputs);
        }
        sent
    }

    fn hear(&mut self, outputs: &[CoreOutput]) {
        self.wants_key |= !keyframe_requests(outputs).is_empty();
    }
}

const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn wanted(quality_max: Quality) -> ViewSettings {
    ViewSettings { quality_max, ..ViewSettings::default() }
}

#[test]
fn a_viewer_gets_the_size_it_asks_for_out_of_one_stream() {
    for codec in [Codec::Vp9, Codec::Av1] {
        let (mut world, mut camera) = (World::with_camera(), Camera::new(codec));
        assert_eq!(largest(&camera.play(&mut world, secs(2))), Some(2));
        for (quality, size) in [(Low, 0), (High, 2), (Medium, 1), (High, 2)] {
            camera.hear(&world.view(0, wanted(quality)));
            camera.play(&mut world, secs(1));
            let sent = camera.play(&mut world, secs(1));
            assert_eq!(largest(&sent), Some(size), "{codec:?}, {quality:?}");
        }
    }
}

#[test]
fn a_thin_link_gets_a_smaller_size_and_the_largest_when_it_is_wide_again() {
    let (mut world, mut camera) = (World::with_camera(), Camera::new(Codec::Vp9));
    camera.play(&mut world, secs(2));
    for (kbps, size) in [(200, 0), (5_000, 2), (450, 1)] {
        camera.hear(&world.estimate(ADA, kbps));
        camera.play(&mut world, secs(8));
        assert_eq!(largest(&camera.play(&mut world, secs(1))), Some(size), "{kbps} kbit/s");
    }
}

#[test]
fn who_gets_all_sizes_costs_the_publisher_no_key_frame() {
    let (mut world, mut camera) = (World::with_camera(), Camera::new(Codec::Vp9));
    camera.play(&mut world, secs(2));
    let sent = camera.play(&mut world, secs(5));
    assert!(sent.iter().all(|(_, packet)| !layer(packet).keyframe));
}

/// Frames as they went out.
fn frames(sent: &[Sent]) -> impl Iterator<Item = &[Sent]> {
    sent.chunk_by(|(a, _), (b, _)| a.time == b.time)
}

fn id_out(forward: &Forward) -> u16 {
    match forward.rewrite {
        Rewrite::Descriptor { picture_id: Some(PictureId::Long(id)), .. } => id,
        _ => unreachable!(),
    }
}

fn id_in(packet: &Packet) -> u16 {
    match packet.frame {
        FrameInfo::Vp9(Vp9 { picture_id: Some(PictureId::Long(id)), .. }) => id,
        _ => unreachable!(),
    }
}

type Step = (Option<usize>, Option<u64>, bool);

fn step() -> impl Strategy<Value = Step> {
    let view = prop::option::weighted(0.1, 0..3_usize);
    let estimate = prop::option::weighted(0.1, 50..900_u64);
    (view, estimate, prop::bool::weighted(0.05))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn whatever_sizes_are_left_out_the_rest_hangs_together(
        steps in prop::collection::vec(step(), 1..200),
    ) {
        let (mut world, mut camera) = (World::with_camera(), Camera::new(Codec::Vp9));
        let mut sent = Vec::new();
        for (view, estimate_kbps, wants_key) in steps {
            if let Some(view) = view {
                camera.hear(&world.view(0, wanted(Quality::ALL[view])));
            }
            if let Some(kbps) = estimate_kbps {
                camera.hear(&world.estimate(ADA, kbps));
            }
            camera.wants_key |= wants_key;
            sent.extend(camera.play(&mut world, FRAME));
        }
        for pair in sent.windows(2) {
            prop_assert_eq!(pair[1].0.seq.0, pair[0].0.seq.0 + 1);
        }
        let mut before: Option<&Sent> = None;
        for frame in frames(&sent) {
            let (last, others) = frame.split_last().unwrap();
            prop_assert!(last.0.marker && others.iter().all(|(forward, _)| !forward.marker));
            let (first, is_key) = (&frame[0], layer(&frame[0].1).keyframe);
            prop_assert_eq!(layer(&first.1).spatial, 0);
            if let Some(before) = before.filter(|_| !is_key) {
                prop_assert!(layer(&last.1).spatial <= layer(&before.1).spatial, "larger without a key frame");
                // Frames refer to their dependencies by distance.
                let apart = |a: u16, b: u16| b.wrapping_sub(a) & 0x7fff;
                prop_assert_eq!(
                    apart(id_out(&before.0), id_out(&first.0)),
                    apart(id_in(&before.1), id_in(&first.1))
                );
            }
            before = Some(last);
        }
    }
}
