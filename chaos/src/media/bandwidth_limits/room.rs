//! Simulated room: a camera next to the SFU and a viewer behind a possibly shared link. Uses the
//! forwarding core, the RTP session and a stock browser model.

use core::time::Duration;
use std::sync::Arc;

use proto::{
    id::TrackKey,
    media::{Codec, Encoding, MediaKind, Quality, RtpTime, SeqNo, Source, ViewSettings},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::{
    Core, CoreConfig, CoreInput, CoreOutput, FrameInfo, Packet, SlotId, SubscriberId, Track,
};
use sfu_rtp::session::RtpSessionEvent;

use super::LinkUser;
use crate::{
    link::Link,
    media::{
        Path,
        flow::Sample,
        playout::{AUDIO_US, FRAME_US},
        publisher::{audio, frame_payloads},
        subscriber::{AUDIO_STREAM, START, SimSubscriber, Stamp, VIDEO_STREAM},
    },
};

/// What the encodings of the camera take, by quality.
pub const RATES: [Bitrate; 3] =
    [Bitrate::from_kbps(150), Bitrate::from_kbps(500), Bitrate::from_kbps(1_700)];

const CAMERA: TrackKey = TrackKey(1);
const MICROPHONE: TrackKey = TrackKey(2);
const VIEWER: SubscriberId = SubscriberId(0);
const SEEN: SlotId = SlotId(0);
const HEARD: SlotId = SlotId(1);

/// The first estimate is believed in for so long, as the program does.
const STARTS_FOR: Duration = Duration::from_secs(4);

/// A request for a key frame takes this long to the camera.
const ASKED_IN: Duration = Duration::from_millis(30);

/// The room.
pub struct Room {
    core: Core,
    due: Instant,
    /// The client and its engine.
    pub watch: SimSubscriber,
    /// When a request for a key frame reaches the camera.
    asked: Option<Instant>,
    /// Key frames that it made.
    pub keyframes: u32,
    /// Video frames and audio packets so far.
    next: [u32; 2],
    /// Packets of each encoding, and of audio.
    numbers: [u64; 4],
    burst: Vec<(Quality, Arc<[u8]>)>,
    /// The encoding that was last sent, from 1; 0: none.
    layer: usize,
    began: Instant,
    since: Instant,
    samples: Vec<Sample>,
}

impl Room {
    /// Adds a viewer at the end of `path`. Never `None`.
    #[must_use]
    pub fn new(now: Instant, path: &Path) -> Option<Self> {
        let number = |every: u64| u32::try_from(now.0 / every + 1).unwrap_or(0);
        let mut room = Self {
            core: Core::new(CoreConfig::default()),
            due: now,
            watch: SimSubscriber::new(now, path)?,
            asked: Some(now),
            keyframes: 0,
            next: [number(FRAME_US), number(AUDIO_US)],
            numbers: [1; 4],
            burst: Vec::new(),
            layer: 0,
            began: now,
            since: now,
            samples: Vec::new(),
        };
        let encoding = |quality: Quality| {
            let (width, height) = (320 << quality.index(), 180 << quality.index());
            let bitrate = RATES.get(quality.index()).copied().unwrap_or(Bitrate::ZERO);
            Some(Encoding { quality, width, height, bitrate })
        };
        let camera = Track {
            kind: MediaKind::Video,
            source: Source::Camera,
            encodings: Quality::ALL.map(encoding),
            muted: false,
            home: true,
        };
        let microphone = Track {
            kind: MediaKind::Audio,
            source: Source::Microphone,
            encodings: [None; 3],
            ..camera.clone()
        };
        room.put(now, CoreInput::AddTrack { track: CAMERA, spec: camera });
        room.put(now, CoreInput::AddTrack { track: MICROPHONE, spec: microphone });
        room.put(now, CoreInput::AddSubscriber { subscriber: VIEWER });
        for (slot, track) in [(SEEN, CAMERA), (HEARD, MICROPHONE)] {
            room.put(now, CoreInput::Subscribe { subscriber: VIEWER, slot, track });
        }
        Some(room)
    }

    /// Sets the highest video quality wanted.
    pub fn view(&mut self, now: Instant, quality_max: Quality) {
        let settings = ViewSettings { quality_max, ..ViewSettings::default() };
        self.put(now, CoreInput::View { slot: SEEN, settings });
    }

    fn put(&mut self, now: Instant, input: CoreInput<'_>) {
        self.core.handle_input(now, input);
        self.obey(now);
    }

    /// What was recorded by now reaches the SFU.
    fn record(&mut self, now: Instant) {
        while u64::from(self.next[1]) * AUDIO_US <= now.0 {
            let number = self.next[1];
            self.next[1] += 1;
            let time = RtpTime(number.wrapping_mul(960));
            self.take(now, (MICROPHONE, Quality::Low), (time, false, true), audio(number));
        }
        while u64::from(self.next[0]) * FRAME_US <= now.0 {
            let number = self.next[0];
            self.next[0] += 1;
            // Whichever encoding was asked for one: libvpx makes key frames of all.
            let is_key = number.is_multiple_of(4) && self.asked.take_if(|at| *at <= now).is_some();
            self.keyframes += u32::from(is_key);
            for (quality, rate) in Quality::ALL.into_iter().zip(RATES) {
                let time = RtpTime(number.wrapping_mul(3_000));
                let parts = frame_payloads(number, is_key, rate);
                let last = parts.len().saturating_sub(1);
                for (nth, part) in parts.into_iter().enumerate() {
                    let kind = (time, nth == last, is_key && nth == 0);
                    self.take(now, (CAMERA, quality), kind, part);
                }
            }
        }
        self.obey(now);
    }

    fn take(
        &mut self,
        now: Instant,
        (track, quality): (TrackKey, Quality),
        (time, marker, keyframe): (RtpTime, bool, bool),
        payload: Vec<u8>,
    ) {
        let is_audio = track == MICROPHONE;
        let Some(number) = self.numbers.get_mut(if is_audio { 3 } else { quality.index() }) else {
            return;
        };
        *number += 1;
        let packet = Packet {
            arrived_at: now,
            seq: SeqNo(*number),
            time,
            marker,
            codec: if is_audio { Codec::Opus } else { Codec::H264 },
            payload_len: u16::try_from(payload.len()).unwrap_or(u16::MAX),
            frame: FrameInfo::Opaque { keyframe },
            audio_level: is_audio.then_some(30),
            sender_clock: None,
        };
        self.burst.push((quality, Arc::from(payload)));
        self.core.handle_input(now, CoreInput::Rtp { track, quality, packet: &packet });
    }

    /// Does what the core says.
    fn obey(&mut self, now: Instant) {
        let mut recalls = Vec::new();
        loop {
            match self.core.poll_output() {
                CoreOutput::Timeout(at, _) => {
                    self.due = at;
                    break;
                }
                CoreOutput::Forward(forward) => {
                    let Some((quality, payload)) = self.burst.get(usize::from(forward.packet))
                    else {
                        continue;
                    };
                    let stream = if forward.slot == SEEN { VIDEO_STREAM } else { AUDIO_STREAM };
                    if stream == VIDEO_STREAM {
                        self.layer = quality.index() + 1;
                    }
                    let (seq, time, marker) = (forward.seq, forward.time, forward.marker);
                    self.watch.send(now, stream, Stamp { seq, time, marker }, payload);
                }
                CoreOutput::RequestKeyframe { .. } => {
                    self.asked.get_or_insert(now + ASKED_IN);
                }
                CoreOutput::ReplayGop { slot, quality, .. } => recalls.push((slot, quality)),
                CoreOutput::Bitrates { minimum, desired, .. } => {
                    self.watch.session.target_rates(minimum, desired);
                }
                _ => {}
            }
        }
        self.burst.clear();
        for (slot, quality) in recalls {
            // Nothing is kept: a key frame is asked for.
            self.put(now, CoreInput::CachedGop { slot, quality, packets: &[] });
        }
    }
}

impl LinkUser for Room {
    fn tick(&mut self, now: Instant, link: &mut Link) {
        self.record(now);
        if self.due <= now {
            self.put(now, CoreInput::Timeout);
        }
        let mut events = Vec::new();
        self.watch.tick(now, Some(link), &mut |event| events.push(event));
        for event in events {
            match event {
                RtpSessionEvent::Estimate(rate) => {
                    let is_starting = now.since(self.began) < STARTS_FOR;
                    let estimate = Some(if is_starting { rate.max(START) } else { rate });
                    self.put(now, CoreInput::Estimate { subscriber: VIEWER, estimate });
                }
                RtpSessionEvent::Keyframe(_) => {
                    self.put(now, CoreInput::KeyframeRequest { slot: SEEN });
                }
            }
        }
        let span = now.since(self.since);
        if span >= Duration::from_millis(100) {
            let passed = self.watch.take_link_stats();
            let estimate = self.watch.session.estimate().unwrap_or(Bitrate::ZERO);
            self.samples.push(Sample {
                at: now,
                estimate,
                sent: Bitrate::from_bytes(passed.sent, span),
                arrived: Bitrate::from_bytes(passed.arrived, span),
                delay: passed.queued,
                lost: passed.lost,
                layer: self.layer,
            });
            (self.since, self.layer) = (now, 0);
        }
    }

    fn samples(&self) -> &[Sample] {
        &self.samples
    }
}
