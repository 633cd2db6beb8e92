//! The jitter buffer of one source: packets in any order in, 20 ms of samples out at each tick.
//!
//! Its delay begins at 40 ms. A late packet adds what it lacked. Delay that no packet has needed
//! for five seconds is taken out of silence, so speech and tones are not cut.

use std::collections::{BTreeMap, VecDeque};

use live_core::phone_protocol::FRAMES_PER_SECOND;

use super::{codec::Decoder, power_of};

/// The delay at first and at most, in frames.
const DELAY_MIN: i64 = 2;
const DELAY_MAX: i64 = 15;
/// A timestamp this many frames from the expected one is of another timeline.
const JUMP: i64 = 50;
/// Packets that wait: a second of the shortest that telephones send.
const PACKETS_MAX: usize = 100;
/// Frames in a row that are concealed. After them the source counts as pausing.
const CONCEALED_MAX: u32 = 10;
/// Frames without a packet after which a track is forgotten.
const ENDS_AFTER: u32 = 10 * FRAMES_PER_SECOND;
/// The frames over which unused delay is measured.
const WINDOW: u32 = 5 * FRAMES_PER_SECOND;
/// Unused delay of so many frames is taken out even if there is no silence.
const EXCESS_MAX: i64 = 5;
/// -50 dBov.
const SILENT_POWER: f32 = 1e-5;

/// Times are in samples, on a timeline that begins with the first packet.
pub(super) struct Playout {
    decoder: Decoder,
    clock_hz: i64,
    sample_hz: i64,
    /// The last RTP timestamp, and its distance from the first; `None` during a pause.
    latest: Option<(u32, i64)>,
    packets: BTreeMap<i64, Vec<u8>>,
    decoded: VecDeque<f32>,
    /// The time of the sample that follows `decoded`.
    next: i64,
    /// The end of the last packet that was decoded.
    decoded_until: i64,
    /// With which a source begins after a pause, in frames.
    delay: i64,
    /// Samples to conceal without advancing, so that the delay grows.
    stretch: i64,
    /// Frames to leave out, so that it shrinks.
    excess: i64,
    /// The least time that a packet of this window came before it was needed.
    slack_min: Option<i64>,
    frames_in_window: u32,
    frames_without_packet: u32,
}

impl Playout {
    pub(super) fn new(decoder: Decoder, clock_hz: u32, sample_hz: u32) -> Self {
        Self {
            decoder,
            clock_hz: clock_hz.into(),
            sample_hz: sample_hz.into(),
            latest: None,
            packets: BTreeMap::new(),
            decoded: VecDeque::new(),
            next: 0,
            decoded_until: i64::MIN,
            delay: DELAY_MIN,
            stretch: 0,
            excess: 0,
            slack_min: None,
            frames_in_window: 0,
            frames_without_packet: 0,
        }
    }

    /// Lets the next packet begin a new timeline.
    pub(super) fn restart(&mut self) {
        self.latest = None;
        self.packets.clear();
        self.decoded_until = i64::MIN;
        self.stretch = 0;
        self.excess = 0;
        self.slack_min = None;
    }

    pub(super) fn push(&mut self, timestamp: u32, payload: Vec<u8>) {
        self.frames_without_packet = 0;
        let at = self.place(timestamp);
        let slack = at - self.next;
        self.slack_min = Some(self.slack_min.map_or(slack, |least| least.min(slack)));

        if slack < 0 {
            let lacking = (self.frame() - 1 - slack) / self.frame();
            let added = lacking.min(DELAY_MAX - self.delay);
            self.excess = 0;
            if at < self.decoded_until {
                // Later packets were played already. A duplicate is mistaken for such a one, which
                // costs at most `DELAY_MAX`.
                let added = (added - self.stretch / self.frame()).max(0);
                self.stretch += added * self.frame();
                self.delay += added;
                return;
            }
            // What was concealed in its place becomes delay.
            self.delay += added;
            self.next = at;
        }
        if self.packets.len() < PACKETS_MAX {
            self.packets.insert(at, payload);
        }
    }

    /// The time of an RTP timestamp.
    fn place(&mut self, timestamp: u32) -> i64 {
        if let Some((latest, ticks)) = self.latest {
            let ticks = ticks + i64::from(timestamp.wrapping_sub(latest).cast_signed());
            let at = ticks * self.sample_hz / self.clock_hz;
            if (at - self.next).abs() < JUMP * self.frame() {
                self.latest = Some((timestamp, ticks));
                return at;
            }
        }
        self.restart();
        self.latest = Some((timestamp, 0));
        self.next = -self.delay * self.frame();
        0
    }

    /// The next 20 ms.
    pub(super) fn pull(&mut self) -> Vec<f32> {
        self.frames_without_packet = self.frames_without_packet.saturating_add(1);
        if self.packets.is_empty() && self.frames_without_packet > CONCEALED_MAX {
            self.restart();
        }
        self.measure_excess();

        let mut frame = self.take_frame();
        while self.excess > 0 && (self.excess > EXCESS_MAX || power_of(&frame) < SILENT_POWER) {
            self.excess -= 1;
            self.delay = (self.delay - 1).max(DELAY_MIN);
            self.slack_min = None;
            frame = self.take_frame();
        }
        frame
    }

    fn measure_excess(&mut self) {
        self.frames_in_window += 1;
        if self.frames_in_window == WINDOW {
            self.frames_in_window = 0;
            let unused = self.slack_min.take().map_or(0, |slack| slack / self.frame());
            self.excess = (unused - 1).max(0);
        }
    }

    fn take_frame(&mut self) -> Vec<f32> {
        let wanted = usize::try_from(self.frame()).unwrap_or_default();
        while self.decoded.len() < wanted {
            let samples = self.produce();
            self.decoded.extend(samples);
        }
        self.decoded.drain(..wanted).collect()
    }

    /// Decodes the packet that is due, or conceals up to a frame.
    fn produce(&mut self) -> Vec<f32> {
        let frame = self.frame();
        let length = |samples: i64| usize::try_from(samples).unwrap_or_default();
        if self.latest.is_none() {
            return vec![0.0; length(frame)];
        }
        if self.stretch > 0 {
            self.stretch -= frame;
            return self.decoder.conceal(length(frame), None);
        }

        if let Some(due) = self.packets.first_entry().filter(|first| *first.key() <= self.next) {
            let (at, payload) = due.remove_entry();
            let samples = self.decoder.decode(&payload);
            self.decoded_until = at + i64::try_from(samples.len()).unwrap_or_default();
            self.next = self.next.max(self.decoded_until);
            return samples;
        }

        let first = self.packets.first_key_value();
        let gap = first.map_or(frame, |(at, _)| (at - self.next).min(frame));
        self.next += gap;
        if self.decoded_until == i64::MIN {
            return vec![0.0; length(gap)];
        }
        let following = first.filter(|(at, _)| **at == self.next).map(|(_, payload)| &payload[..]);
        self.decoder.conceal(length(gap), following)
    }

    /// Whether the source pauses.
    pub(super) const fn is_idle(&self) -> bool {
        self.latest.is_none()
    }

    /// Whether it has done so for long.
    pub(super) const fn has_ended(&self) -> bool {
        self.frames_without_packet > ENDS_AFTER
    }

    const fn frame(&self) -> i64 {
        self.sample_hz / FRAMES_PER_SECOND as i64
    }
}
