//! A/V sync tests of one sender through the jitter buffer and the mixer's clocks, in virtual time.
//!
//! Each audio sample and video frame encodes its capture time.

use std::collections::VecDeque;

use bytes::Bytes;
use proto::{
    id::TrackKey,
    media::{Codec, MediaKind, Quality, RtpTime, SeqNo},
    time::Instant,
};

use super::super::*;
use crate::{
    media::Time,
    rtp::{Receiver, ReceiverEvent, SenderClocks},
    worker_protocol::{Packet, SenderClock},
};

/// How far apart what is seen and what is heard at one moment may have been captured, in
/// microseconds.
const APART_MAX: i64 = 45_000;
/// Audio encodes its capture time as an amplitude ramp with this period.
const RAMP_US: u64 = 1_000_000;

/// One track of a sender whose clock began long ago, with encodings of 30 frames or 50 packets a
/// second.
struct Track {
    codec: Codec,
    receiver: Receiver,
    /// Packets on their way, by arrival.
    coming: VecDeque<Packet>,
    seq: u64,
    wants_keyframe: bool,
    /// How much faster than real time its clock runs, in millionths.
    fast: i64,
}

/// What a clock shows after so many microseconds, if it runs faster by so many millionths.
fn shown(us: u64, fast: i64) -> u128 {
    let pace = u128::from((1_000_000 + fast).unsigned_abs());
    (u128::from(us) * pace + 500_000) / 1_000_000
}

impl Track {
    fn new(codec: Codec, fast: i64) -> Self {
        Self {
            codec,
            receiver: Receiver::new(),
            coming: VecDeque::new(),
            seq: 70_000,
            wants_keyframe: true,
            fast,
        }
    }

    /// Sends what was captured at `us`; it takes `delay` on its way, or is lost. The sender's wall
    /// clock is `fast` as well.
    fn send(&mut self, us: u64, delay: Option<u64>, fast: i64) {
        let at = |us: u64| {
            let ticks =
                (shown(us, self.fast) * u128::from(self.codec.clock_hz()) + 500_000) / 1_000_000;
            RtpTime(u32::try_from((ticks + 0xFFF0_0000) & 0xFFFF_FFFF).unwrap())
        };
        let wallclock = |us: u64| u64::try_from(shown(us, fast)).unwrap() + 99_000_000;
        let report = us / 1_000_000 * 1_000_000;
        let is_key = std::mem::take(&mut self.wants_keyframe) && delay.is_some();
        let captured = us.to_be_bytes();
        let payload = match self.codec.kind() {
            // A descriptor that begins a partition, and the head of a frame of 320x180 (RFC 6386
            // 9.1).
            MediaKind::Video if is_key => {
                [&[0x10, 0x10, 0, 0, 0x9D, 0x01, 0x2A, 64, 1, 180, 0][..], &captured].concat()
            }
            MediaKind::Video => [&[0x10, 0x11, 0, 0][..], &captured].concat(),
            // 20 ms in one frame.
            MediaKind::Audio => [&[0xFC][..], &captured].concat(),
        };
        self.seq += 1;
        let Some(delay) = delay else { return };
        self.coming.push_back(Packet {
            track: TrackKey(1),
            quality: Quality::Low,
            seq: SeqNo(self.seq),
            time: at(us),
            marker: true,
            codec: self.codec,
            arrived_us: us + delay,
            // The first report comes after a second.
            sender_clock: (us > 1_000_000)
                .then(|| SenderClock { wallclock_us: wallclock(report), time: at(report) }),
            payload: Bytes::from(payload),
        });
        self.coming.make_contiguous().sort_by_key(|packet| packet.arrived_us);
    }

    /// What is ready at `now`, with when it was captured.
    fn receive(&mut self, now: u64, clocks: &mut SenderClocks) -> Vec<(u64, Instant)> {
        while let Some(packet) = self.coming.pop_front_if(|packet| packet.arrived_us <= now) {
            self.receiver.push(Instant(now), clocks, &packet);
        }
        let mut frames = Vec::new();
        while let Some(received) = self.receiver.poll(Instant(now)) {
            match received {
                ReceiverEvent::Frame { frame, play_at } => {
                    let captured = frame.data.last_chunk::<8>().unwrap();
                    frames.push((u64::from_be_bytes(*captured), play_at));
                }
                ReceiverEvent::NeedKeyframe { .. } => self.wants_keyframe = true,
                ReceiverEvent::Lost { .. }
                | ReceiverEvent::Video { .. }
                | ReceiverEvent::Audio { .. } => {}
            }
        }
        frames
    }
}

/// What has been heard recently, one ear.
#[derive(Default)]
struct Heard {
    /// Where the first of them lies on the timeline.
    first: u64,
    samples: VecDeque<f32>,
}

impl Heard {
    /// How much later than `captured` the audio was captured that is heard at `time`; `None`
    /// inside: indeterminate. `None`: not yet.
    fn apart(&self, time: Time, captured: u64) -> Option<Option<i64>> {
        let at = time.as_ticks(RATE_HZ).checked_sub(self.first)?;
        let value = *self.samples.get(usize::try_from(at).unwrap())?;
        // Between 0.1 and 0.5 a sample is as it was sent; below, audio fades around a hole.
        #[expect(clippy::cast_possible_truncation, reason = "a ramp is a second")]
        let heard = ((value - 0.1) / 0.4 * RAMP_US as f32) as i64;
        let apart = heard - (captured % RAMP_US).cast_signed();
        let ramp = RAMP_US.cast_signed();
        let nearest = (apart + ramp / 2).rem_euclid(ramp) - ramp / 2;
        Some((value > 0.11 && value < 0.49).then_some(nearest))
    }

    fn add(&mut self, block: &[Sample]) {
        self.samples.extend(block.iter().map(|sample| sample[0]));
        let old = self.samples.len().saturating_sub(RATE_HZ as usize);
        self.samples.drain(..old);
        self.first += old as u64;
    }
}

/// Runs a sender for `seconds`. Of each packet `network` says how long it takes, or that it is
/// lost. Returns how far apart audio and video were captured each time a new frame was shown, after
/// three seconds.
fn watch(seconds: u64, network: impl FnMut(MediaKind) -> Option<u64>) -> Vec<i64> {
    watch_clocks(seconds, [0; 3], network)
}

/// The same with a microphone, a camera and a wall clock that run faster than real time by so many
/// millionths.
fn watch_clocks(
    seconds: u64,
    [microphone, camera, wall]: [i64; 3],
    mut network: impl FnMut(MediaKind) -> Option<u64>,
) -> Vec<i64> {
    let mut camera = Track::new(Codec::Vp8, camera);
    let mut microphone = Track::new(Codec::Opus, microphone);
    let mut clocks = SenderClocks::new();
    let mut frames = VideoClock::new(Instant(100_000), 30, std::time::Duration::from_secs(2));
    let mut samples = AudioClock::new(frames.audio_began(), 480);
    let mut audio = AudioMix::default();
    let mut waiting: VecDeque<(u64, Instant)> = VecDeque::new();
    let (mut heard, mut seen) = (Heard::default(), VecDeque::new());
    let (mut spoken, mut apart) = (0, Vec::new());
    for now in (0..seconds * 1_000_000).step_by(1_000) {
        if now % 33_000 == 0 {
            camera.send(now, network(MediaKind::Video), wall);
        }
        // A packet is full when the microphone's own clock says so.
        let full = spoken * 20_000 * 1_000_000 / (1_000_000 + microphone.fast).unsigned_abs();
        if full <= now {
            spoken += 1;
            microphone.send(full, network(MediaKind::Audio), wall);
        }
        waiting.extend(camera.receive(now, &mut clocks));
        for (captured, play_at) in microphone.receive(now, &mut clocks) {
            let ramp = |at: u64| {
                [((captured + at * 1_000 / 48) % RAMP_US) as f32 / RAMP_US as f32 * 0.4 + 0.1; 2]
            };
            let block: Vec<_> = (0..960).map(ramp).collect();
            audio.push(TrackKey(1), samples.position(play_at), &block);
        }
        while let Some(first) = samples.take(Instant(now)) {
            let mut block = [[0.0; 2]; 480];
            audio.mix(i64::try_from(first).unwrap(), &mut block);
            heard.add(&block);
        }
        if let Some(tick) = frames.take(Instant(now)) {
            let mut shown = None;
            while let Some(next) = waiting.pop_front_if(|(_, play_at)| *play_at <= Instant(now)) {
                shown = Some(next.0);
            }
            seen.extend(shown.map(|captured| (tick.time, captured)));
        }
        while let Some((time, captured)) = seen.front().copied()
            && let Some(reported) = heard.apart(time, captured)
        {
            seen.pop_front();
            apart.extend(reported.filter(|_| time.as_ms() > 3_000));
        }
    }
    apart
}

#[test]
fn audio_and_video_stay_together_though_pictures_take_longer() {
    let apart = watch(20, |kind| Some(if kind == MediaKind::Video { 55_000 } else { 20_000 }));
    assert!(apart.len() > 400, "{} pictures", apart.len());
    assert!(apart.iter().all(|apart| apart.abs() <= APART_MAX), "{apart:?}");
    let mean = apart.iter().sum::<i64>() / i64::try_from(apart.len()).unwrap();
    assert!(mean.abs() <= 5_000, "one is {mean} us ahead of the other");
}

/// With jitter up to 60 ms and three of ten packets lost for good, what is seen and heard still
/// belongs together.
#[test]
fn loss_and_jitter_do_not_part_them() {
    let (mut wrong, mut all) = (0, 0);
    for seed in 1..=20_u64 {
        let mut random = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15);
        let apart = watch(15, |_| {
            random ^= random << 13;
            random ^= random >> 7;
            random ^= random << 17;
            (random % 10 >= 3).then_some(20_000 + random / 16 % 60_000)
        });
        wrong += apart.iter().filter(|apart| apart.abs() > APART_MAX).count();
        all += apart.len();
    }
    // How many frames can be seen depends on which packets are lost: one call has few, all together
    // have not.
    assert!(all > 400, "{all} pictures");
    // A hole in the audio is filled with what dies away, which says some other time.
    assert!(wrong * 33 <= all, "{wrong} of {all}");
}

/// Half an hour with clocks as bad as they come in phones and sound cards: the microphone's fast,
/// the sender's own slow.
#[test]
fn clocks_that_differ_do_not_part_them_in_half_an_hour() {
    let apart = watch_clocks(1_800, [200, -100, -100], |_| Some(30_000));
    assert!(apart.len() > 45_000, "{} pictures", apart.len());
    let (least, most) = (apart.iter().min().unwrap(), apart.iter().max().unwrap());
    assert!(-APART_MAX <= *least && *most <= APART_MAX, "from {least} to {most} us");
}
