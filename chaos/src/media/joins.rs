//! Join simulation: viewers subscribe to one camera in turn. Measures the time to first frame and
//! the key frames it costs.

use core::time::Duration;
use std::collections::VecDeque;

use proto::{
    id::TrackKey,
    media::{Codec, Encoding, MediaKind, Quality, RtpTime, SeqNo, Source},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::{
    Core, CoreConfig, CoreInput, CoreOutput, FrameInfo, Packet, SlotId, SubscriberId, Track,
};

use super::playout::FRAME_US;
use crate::rng::Rng;

const CAMERA: TrackKey = TrackKey(1);
const TICK: Duration = Duration::from_millis(1);
/// The smallest encoding has this many packets a frame, each larger one thrice as many; a key frame
/// has six times as many.
const PACKETS: u64 = 1;
const KEY_TIMES: u64 = 6;
const BYTES: u16 = 700;
/// What every viewer's path takes.
const ESTIMATE: Bitrate = Bitrate::from_kbps(4_000);

/// The arrival pattern.
#[derive(Clone, Copy, Debug)]
pub struct JoinParams {
    /// From the SFU to the camera and back.
    pub round_trip: Duration,
    /// Mean time between joins.
    pub every: Duration,
    /// The number of viewers.
    pub viewers: u32,
    /// Whether the GOP cache is enabled.
    pub keeps: bool,
}

/// The result.
#[derive(Clone, Debug, Default)]
pub struct JoinStats {
    /// From each subscription to its first frame, shortest first.
    pub waits: Vec<Duration>,
    /// Key frames that the camera made of its largest encoding.
    pub keyframes: u64,
}

struct Scene {
    core: Core,
    now: Instant,
    due: Instant,
    half_way: Duration,
    keeps: bool,
    /// When requests for key frames reach the camera.
    asked: [Option<Instant>; 3],
    numbers: [u64; 3],
    coming: VecDeque<(Instant, Quality, Packet)>,
    /// The GOP cache, by encoding.
    kept: [Vec<Packet>; 3],
    /// Waiting subscriptions and their start times.
    waiting: Vec<(SlotId, Instant)>,
    seen: JoinStats,
}

/// Adds viewers until all have a frame or time runs out.
#[must_use]
pub fn run(terms: &JoinParams, seed: u64) -> JoinStats {
    let mut dice = Rng::new(seed);
    let mut scene = Scene::new(terms);
    let every = u64::try_from(terms.every.as_micros()).unwrap_or(0);
    let (mut next, mut come_at) = (0, Instant(2_000_000));
    let end = come_at + terms.every * terms.viewers * 2 + Duration::from_secs(5);
    while scene.now < end && !(next == terms.viewers && scene.waiting.is_empty()) {
        scene.now = scene.now + TICK;
        scene.capture();
        scene.deliver();
        if scene.due <= scene.now {
            scene.put(CoreInput::Timeout);
        }
        if next < terms.viewers && come_at <= scene.now {
            scene.join(next);
            next += 1;
            come_at = come_at + Duration::from_micros(dice.below(2 * every));
        }
    }
    scene.seen.waits.sort_unstable();
    scene.seen
}

impl Scene {
    fn new(terms: &JoinParams) -> Self {
        let mut scene = Self {
            core: Core::new(CoreConfig::default()),
            now: Instant(0),
            due: Instant(0),
            half_way: terms.round_trip / 2,
            keeps: terms.keeps,
            asked: [Some(Instant(0)); 3],
            numbers: [1; 3],
            coming: VecDeque::new(),
            kept: <[Vec<Packet>; 3]>::default(),
            waiting: Vec::new(),
            seen: JoinStats::default(),
        };
        let encoding = |quality: Quality| {
            let larger = u32::try_from(quality.index()).unwrap_or(0);
            let bitrate = Bitrate::from_kbps(170 * 3_u64.pow(larger));
            Some(Encoding { quality, width: 320 << larger, height: 180 << larger, bitrate })
        };
        let spec = Track {
            kind: MediaKind::Video,
            source: Source::Camera,
            encodings: Quality::ALL.map(encoding),
            muted: false,
            home: true,
        };
        scene.put(CoreInput::AddTrack { track: CAMERA, spec });
        scene
    }

    /// The camera sends what is due.
    fn capture(&mut self) {
        if !self.now.0.is_multiple_of(FRAME_US / 1_000 * 1_000) {
            return;
        }
        let arrived_at = self.now + self.half_way;
        let time = RtpTime(u32::try_from(self.now.0 * 9 / 100).unwrap_or(0));
        for (larger, quality) in (0..).zip(Quality::ALL) {
            let (Some(asked), Some(number)) =
                (self.asked.get_mut(quality.index()), self.numbers.get_mut(quality.index()))
            else {
                continue;
            };
            let is_key = asked.take_if(|at| *at <= self.now).is_some();
            self.seen.keyframes += u64::from(is_key && quality == Quality::High);
            let count = PACKETS * 3_u64.pow(larger) * if is_key { KEY_TIMES } else { 1 };
            for nth in 0..count {
                *number += 1;
                let packet = Packet {
                    arrived_at,
                    seq: SeqNo(*number),
                    time,
                    marker: nth + 1 == count,
                    codec: Codec::H264,
                    payload_len: BYTES,
                    frame: FrameInfo::Opaque { keyframe: is_key && nth == 0 },
                    audio_level: None,
                    sender_clock: None,
                };
                self.coming.push_back((arrived_at, quality, packet));
            }
        }
    }

    fn deliver(&mut self) {
        let mut came = false;
        while let Some((_, quality, packet)) = self.coming.pop_front_if(|(at, ..)| *at <= self.now)
        {
            if let Some(kept) = self.kept.get_mut(quality.index()) {
                if packet.starts_keyframe() {
                    kept.clear();
                }
                kept.push(packet);
            }
            let input = CoreInput::Rtp { track: CAMERA, quality, packet: &packet };
            self.core.handle_input(self.now, input);
            came = true;
        }
        if came {
            self.obey();
        }
    }

    fn join(&mut self, number: u32) {
        let (subscriber, slot) = (SubscriberId(number), SlotId(number));
        self.waiting.push((slot, self.now));
        self.put(CoreInput::AddSubscriber { subscriber });
        self.put(CoreInput::Estimate { subscriber, estimate: Some(ESTIMATE) });
        self.put(CoreInput::Subscribe { subscriber, slot, track: CAMERA });
    }

    fn put(&mut self, input: CoreInput<'_>) {
        self.core.handle_input(self.now, input);
        self.obey();
    }

    fn obey(&mut self) {
        let mut recalls = Vec::new();
        loop {
            match self.core.poll_output() {
                CoreOutput::Timeout(at, _) => {
                    self.due = at;
                    break;
                }
                CoreOutput::Forward(forward) => {
                    let (now, waits) = (self.now, &mut self.seen.waits);
                    let first = self.waiting.extract_if(.., |(slot, _)| *slot == forward.slot);
                    waits.extend(first.map(|(_, since)| now.since(since)));
                }
                CoreOutput::RequestKeyframe { quality, .. } => {
                    if let Some(asked) = self.asked.get_mut(quality.index()) {
                        asked.get_or_insert(self.now + self.half_way);
                    }
                }
                CoreOutput::ReplayGop { slot, quality, .. } => recalls.push((slot, quality)),
                _ => {}
            }
        }
        for (slot, quality) in recalls {
            let kept = self.kept.get(quality.index()).filter(|_| self.keeps);
            let packets = kept.cloned().unwrap_or_default();
            self.put(CoreInput::CachedGop { slot, quality, packets: &packets });
        }
    }
}
