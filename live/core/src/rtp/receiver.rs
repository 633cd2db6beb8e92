//! RTP receiver of one track: a jitter buffer for each encoding, frame assembly and playout times.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use proto::{
    backoff::Backoff,
    media::{MediaKind, Quality},
    time::Instant,
};

use super::{
    SenderClocks,
    clock::{Timeline, Timestamper},
    depacketizer::{Config, DepacketizedFrame, Depacketizer},
    jitter_buffer::{BufferedPacket, JitterBuffer, Next},
};
use crate::{
    media::{AudioConfig, Frame, Time, VideoConfig},
    worker_protocol::Packet,
};

/// An encoding that is silent this long while another one flows has ended.
const DEAD_AFTER: Duration = Duration::from_secs(1);

/// An encoding that begins does so with a key frame: it is not asked for at once.
const ASK_AFTER: Duration = Duration::from_millis(100);

/// Between requests for a key frame, at first and at most. Each costs the sender as much as many
/// frames.
const ASK_EVERY: Duration = Duration::from_millis(500);
const ASK_BACKOFF: Backoff = Backoff::new(ASK_EVERY, Duration::from_secs(4));

/// What comes out of a [`Receiver`], in order of decoding.
#[derive(Clone, Debug, PartialEq)]
pub enum ReceiverEvent {
    /// The configuration of the following video frames. Comes before the first frame, and when
    /// codec, size or parameters change: a switch to another encoding is such a change.
    Video {
        /// The configuration.
        config: Arc<VideoConfig>,
    },
    /// The configuration of the following audio frames. Comes before the first one.
    Audio {
        /// The configuration.
        config: Arc<AudioConfig>,
    },
    /// A whole frame. Its `pts` and `dts` are its sender's timestamp, on one timeline for all
    /// tracks of that sender, which begins at the arrival of its first packet. They do not go
    /// back.
    Frame {
        frame: Frame,
        /// When to show or play it, on the clock of `now`; in the past when it came late.
        play_at: Instant,
    },
    /// Packets did not come in time. Pauses of a sender that saves bandwidth in silence, or is
    /// muted, are not counted.
    Lost {
        /// The number of lost packets.
        packets: u32,
    },
    /// Nothing can be decoded before a key frame; repeated, ever more slowly, until it comes.
    NeedKeyframe {
        /// The encoding that needs it.
        quality: Quality,
    },
}

/// Takes the packets of all encodings of one track; gives whole frames of the best that flows.
#[derive(Clone, Debug)]
pub struct Receiver {
    /// By [`Quality::index`].
    encodings: [Encoding; 3],
    /// The largest encoding wanted.
    quality_max: Quality,
    /// The encoding that frames come from.
    current: Option<Quality>,
    keyframe_request: KeyframeRequest,
    /// Microseconds from capture to play.
    delay: i64,
    reported: Option<Config>,
    /// The timestamp of the last frame.
    last: u64,
    /// Audio packets that are missing, unless the next one brings them.
    missing: u32,
    ready: VecDeque<ReceiverEvent>,
}

/// One encoding.
#[derive(Clone, Debug, Default)]
struct Encoding {
    timeline: Option<Timeline>,
    timestamper: Option<Timestamper>,
    buffer: JitterBuffer,
    unpacker: Option<Depacketizer>,
    heard_at: Option<Instant>,
    /// A key frame came, and nothing is missing since.
    is_decodable: bool,
}

/// State of a key frame request.
#[derive(Clone, Copy, Debug, Default)]
struct KeyframeRequest {
    /// Of this encoding.
    quality: Option<Quality>,
    at: Instant,
    every: Duration,
}

impl Default for Receiver {
    fn default() -> Self {
        Self {
            encodings: <[Encoding; 3]>::default(),
            quality_max: Quality::High,
            current: None,
            keyframe_request: KeyframeRequest::default(),
            delay: 0,
            reported: None,
            last: 0,
            missing: 0,
            ready: VecDeque::new(),
        }
    }
}

impl Receiver {
    /// A receiver to which nothing has come.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Takes a packet. `clocks` are those of the track's sender, `now` may be of another clock than
    /// [`Packet::arrived_us`].
    pub fn push(&mut self, now: Instant, clocks: &mut SenderClocks, packet: &Packet) {
        let at = clocks.arrival(now, packet.arrived_us);
        let quality = packet.quality;
        let encoding = self.encoding(quality);
        encoding.heard_at = Some(now);
        let timeline = encoding.timeline.get_or_insert_with(|| Timeline::new(packet.codec.kind()));
        let captured = timeline.place(at, clocks, packet);
        if self.current != Some(quality) && self.target(now) != Some(quality) {
            let encoding = self.encoding(quality);
            encoding.buffer.clear();
            encoding.is_decodable = false;
            return;
        }
        if packet.marker || packet.codec.kind() == MediaKind::Audio {
            clocks.on_late(at, at - captured);
        }
        self.delay = i64::try_from(clocks.delay().as_micros()).unwrap_or(0);

        let Encoding { buffer, timestamper, .. } = self.encoding(quality);
        buffer.push(packet, captured, |is_newest| clocks.timestamp(timestamper, packet, is_newest));
    }

    /// Returns what is ready at `now`; call until it is `None`.
    pub fn poll(&mut self, now: Instant) -> Option<ReceiverEvent> {
        if self.ready.is_empty() {
            for quality in Quality::ALL {
                self.pull(now, quality);
            }
            self.request_keyframe(now);
        }
        self.ready.pop_front()
    }

    /// When to poll again if no packet comes before; `None`: nothing waits.
    #[must_use]
    pub fn next_at(&self) -> Option<Instant> {
        let given_up = self.encodings.iter().filter_map(|encoding| {
            encoding.buffer.due_at(self.delay).map(|us| Instant(us.max(0).unsigned_abs()))
        });
        let request_due_at = self.keyframe_request.quality.map(|_| self.keyframe_request.at);
        given_up.chain(request_due_at).min()
    }

    /// Chooses the largest encoding wanted. The change is made at its key frame, which is asked
    /// for; when [`Self::quality`] has followed, the node can be asked to send no more than this.
    pub const fn prefer(&mut self, quality_max: Quality) {
        self.quality_max = quality_max;
    }

    /// Which encoding frames come from; `None` before the first.
    #[must_use]
    pub const fn quality(&self) -> Option<Quality> {
        self.current
    }

    #[expect(clippy::indexing_slicing, reason = "there are three qualities")]
    const fn encoding(&mut self, quality: Quality) -> &mut Encoding {
        &mut self.encodings[quality.index()]
    }

    /// Whether anything of an encoding came recently.
    fn flows(&self, now: Instant, quality: Quality) -> bool {
        let encoding = self.encodings.get(quality.index());
        let heard_at = encoding.and_then(|encoding| encoding.heard_at);
        heard_at.is_some_and(|at| now.since(at) < DEAD_AFTER)
    }

    /// The encoding that frames should come from: the largest that is wanted and flows, or else the
    /// smallest that flows.
    fn target(&self, now: Instant) -> Option<Quality> {
        let flowing = || Quality::ALL.into_iter().filter(|quality| self.flows(now, *quality));
        let wanted = flowing().rfind(|quality| *quality <= self.quality_max);
        wanted.or_else(|| flowing().next()).or(self.current)
    }

    /// Takes what has come of an encoding, as far as nothing is missing.
    fn pull(&mut self, now: Instant, quality: Quality) {
        let (us, delay) = (i64::try_from(now.0).unwrap_or(i64::MAX), self.delay);
        let mut frames = Vec::new();
        while let Some(next) = self.encoding(quality).buffer.pull(us, delay) {
            match next {
                Next::Lost(packets) => self.on_lost(quality, packets),
                Next::Packet(held) => {
                    let encoding = self.encoding(quality);
                    let codec = held.packet.codec;
                    let unpacker = encoding.unpacker.take().filter(|known| known.is_for(codec));
                    let unpacker = encoding
                        .unpacker
                        .insert(unpacker.unwrap_or_else(|| Depacketizer::new(codec)));
                    unpacker.push(&held.packet, &mut frames);
                    self.report_loss(frames.len());
                    for frame in frames.drain(..) {
                        self.on_frame(now, quality, &held, frame);
                    }
                }
            }
        }
    }

    fn on_lost(&mut self, quality: Quality, packets: u32) {
        let is_current = self.current == Some(quality);
        let encoding = self.encoding(quality);
        match &mut encoding.unpacker {
            Some(Depacketizer::Audio(_)) if packets > 0 => {
                self.missing = self.missing.saturating_add(packets);
                return;
            }
            // What follows has nothing to do with what was before.
            unpacker if packets == 0 => *unpacker = None,
            Some(unpacker) => unpacker.lose(),
            None => {}
        }
        encoding.is_decodable = false;
        if is_current && packets > 0 {
            self.ready.push_back(ReceiverEvent::Lost { packets });
        }
    }

    /// Reports lost audio, except what RED recovered from the next packet, which yielded `frames`.
    fn report_loss(&mut self, frames: usize) {
        let Some(made_up) = frames.checked_sub(1) else { return };
        let made_up = u32::try_from(made_up).unwrap_or(u32::MAX);
        let packets = std::mem::take(&mut self.missing).saturating_sub(made_up);
        if packets > 0 {
            self.ready.push_back(ReceiverEvent::Lost { packets });
        }
    }

    fn on_frame(
        &mut self,
        now: Instant,
        quality: Quality,
        held: &BufferedPacket,
        frame: DepacketizedFrame,
    ) {
        let encoding = self.encoding(quality);
        encoding.is_decodable |= frame.keyframe;
        if !encoding.is_decodable {
            return;
        }
        if self.current != Some(quality) {
            let ended = self.current.is_none_or(|current| !self.flows(now, current));
            if !frame.keyframe || !(ended || self.target(now) == Some(quality)) {
                return;
            }
            self.current = Some(quality);
        }
        let kind = match &frame.config {
            Config::Video(_) => MediaKind::Video,
            Config::Audio(_) => MediaKind::Audio,
        };
        if self.reported.as_ref() != Some(&frame.config) {
            self.reported = Some(frame.config.clone());
            self.ready.push_back(match frame.config {
                Config::Video(config) => ReceiverEvent::Video { config },
                Config::Audio(config) => ReceiverEvent::Audio { config },
            });
        }
        let age = i64::from(frame.age) * 1_000_000 / i64::from(held.packet.codec.clock_hz());
        let play_at = Instant((held.captured - age + self.delay).max(0).unsigned_abs());
        self.last = self.last.max((held.timestamp - age).max(0).unsigned_abs());
        let time = Time(self.last);
        let (keyframe, data) = (frame.keyframe, frame.data);
        let frame = Frame { kind, dts: time, pts: time, keyframe, data };
        self.ready.push_back(ReceiverEvent::Frame { frame, play_at });
    }

    /// Asks for a key frame where one is waited for.
    fn request_keyframe(&mut self, now: Instant) {
        let target = self.target(now).filter(|quality| self.flows(now, *quality));
        let needed = target.filter(|quality| {
            self.current != Some(*quality) || !self.encoding(*quality).is_decodable
        });
        if needed != self.keyframe_request.quality {
            let broken = needed == self.current;
            let after = if broken { Duration::ZERO } else { ASK_AFTER };
            self.keyframe_request =
                KeyframeRequest { quality: needed, at: now + after, every: ASK_EVERY };
        }
        if let Some(quality) = needed.filter(|_| self.keyframe_request.at <= now) {
            let KeyframeRequest { every, .. } = self.keyframe_request;
            self.keyframe_request.at = now + every;
            self.keyframe_request.every = ASK_BACKOFF.after(every);
            self.ready.push_back(ReceiverEvent::NeedKeyframe { quality });
        }
    }
}
