//! Playout model of a stock browser: audio concealment, rendered frames, and freezes by its own
//! definition.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use proto::time::Instant;

use super::{BEGINNING, CALL, ENDING, PlayoutStats, audio::AudioPlayout, timing::Timing};

/// Time between frames, in microseconds.
pub const FRAME_US: u64 = 33_333;
/// Audio in a packet, in microseconds.
pub const AUDIO_US: u64 = 20_000;

/// Which earlier frame each of four needs, counted back: three temporal layers, as browsers send
/// them.
const NEEDS: [u32; 4] = [4, 1, 2, 1];

/// A key frame is requested when nothing could be rendered for this long.
const STUCK_FOR: Duration = Duration::from_secs(3);
/// The same while nothing was ever shown.
const BLIND_FOR: Duration = Duration::from_millis(200);

/// What a payload says of itself; the first bytes of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PayloadHeader {
    /// Which frame, or which 20 ms of audio.
    pub number: u32,
    /// Its place in it, and how many there are.
    pub part: (u8, u8),
    /// Whether it belongs to a key frame.
    pub is_key: bool,
}

impl PayloadHeader {
    /// Bytes that it takes.
    pub const LEN: usize = 7;

    /// Whether it is part of a frame of the lowest temporal layer, which all others need.
    #[must_use]
    pub const fn is_base(self) -> bool {
        self.number.is_multiple_of(4)
    }

    /// Writes a payload of some length.
    pub fn write(self, length: usize, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(&self.number.to_be_bytes());
        out.extend_from_slice(&[self.part.0, self.part.1, u8::from(self.is_key)]);
        out.resize(start + length.max(Self::LEN), 0);
    }

    /// Reads a payload.
    #[must_use]
    pub fn read(payload: &[u8]) -> Option<Self> {
        let (number, rest) = payload.split_first_chunk()?;
        let [part, parts, is_key, ..] = rest else { return None };
        let number = u32::from_be_bytes(*number);
        Some(Self { number, part: (*part, *parts), is_key: *is_key != 0 })
    }
}

#[derive(Clone, Copy, Debug)]
struct Frame {
    /// Which parts came, as bits.
    came: u64,
    parts: u8,
    is_key: bool,
    /// A part of it had to be asked for.
    was_asked: bool,
    whole_at: Option<Instant>,
}

/// Frames: shown in their order, each at its moment or when it can be.
#[derive(Debug)]
pub struct VideoPlayout {
    timing: Timing,
    waiting: BTreeMap<u32, Frame>,
    /// Frames that were shown and may be needed.
    shown: BTreeSet<u32>,
    next: u32,
    last_at: Option<Instant>,
    asked_at: Instant,
    /// Parts of counted frames that were there when their frame had to be shown.
    in_time: u64,
    /// Moments at which frames were shown, and how long after their capture.
    pub moments: Vec<(Instant, Duration)>,
}

/// When a frame is recorded.
fn recorded(number: u32) -> Instant {
    Instant(u64::from(number) * FRAME_US)
}

/// Whether the parts of a frame are counted: not those of the beginning, nor those that the end of
/// the call cuts off.
#[must_use]
pub fn is_counted(number: u32) -> bool {
    (Instant(0) + BEGINNING..Instant(0) + CALL - ENDING).contains(&recorded(number))
}

impl VideoPlayout {
    /// Nothing was shown yet.
    #[must_use]
    pub fn new(round_trip: Duration) -> Self {
        Self {
            timing: Timing::new(round_trip),
            waiting: BTreeMap::new(),
            shown: BTreeSet::new(),
            next: 0,
            last_at: None,
            asked_at: Instant(0),
            in_time: 0,
            moments: Vec::new(),
        }
    }

    /// Takes a part of a frame; `was_asked`: it was missed and asked for.
    pub fn on_piece(&mut self, now: Instant, piece: PayloadHeader, was_asked: bool) {
        if piece.number < self.next {
            return;
        }
        let (part, parts) = piece.part;
        let is_key = piece.is_key;
        let new = Frame { came: 0, parts, is_key, was_asked: false, whole_at: None };
        let frame = self.waiting.entry(piece.number).or_insert(new);
        if is_key && !frame.is_key {
            // Another encoding begins here.
            *frame = new;
        }
        let bit = 1 << (part % 64);
        if frame.parts != parts || frame.came & bit != 0 {
            return;
        }
        frame.came |= bit;
        frame.was_asked |= was_asked;
        let way = now.since(recorded(piece.number));
        let is_in_time = self.timing.due_after().is_none_or(|due| way <= due);
        self.in_time += u64::from(is_in_time && is_counted(piece.number));
        if frame.came.count_ones() == u32::from(parts) {
            frame.whole_at = Some(now);
            if !frame.was_asked {
                self.timing.on_whole(way);
            }
        }
    }

    /// Shows what is due. Returns whether a key frame must be asked for.
    pub fn tick(&mut self, now: Instant) -> bool {
        while let Some((number, frame)) = self.showable() {
            let due = recorded(number) + self.timing.due_after().unwrap_or_default();
            if now < due && self.last_at.is_some() {
                break;
            }
            let whole_at = frame.whole_at.filter(|_| !frame.was_asked);
            self.timing.on_shown(now, due, whole_at.map(|at| at.since(recorded(number))));
            self.waiting = self.waiting.split_off(&(number + 1));
            self.next = number + 1;
            self.shown.insert(number);
            self.shown = self.shown.split_off(&number.saturating_sub(4));
            self.last_at = Some(now);
            self.moments.push((now, now.since(recorded(number))));
        }
        let patience = if self.moments.is_empty() { BLIND_FOR } else { STUCK_FOR };
        let since = self.last_at.unwrap_or(Instant(0)).max(self.asked_at);
        let is_stuck =
            !self.waiting.is_empty() && now.since(since) >= patience && self.showable().is_none();
        if is_stuck {
            self.asked_at = now;
        }
        is_stuck
    }

    /// The first frame that is whole and whose own needs were shown.
    fn showable(&self) -> Option<(u32, Frame)> {
        let can = |(number, frame): &(&u32, &Frame)| {
            let back = NEEDS.get(**number as usize % 4).copied().unwrap_or(1);
            let needs = number.checked_sub(back);
            frame.whole_at.is_some()
                && (frame.is_key || needs.is_some_and(|needs| self.shown.contains(&needs)))
        };
        self.waiting.iter().find(can).map(|(number, frame)| (*number, *frame))
    }

    /// Frames per second, and the thousandths of the time that were frozen: gaps longer than three
    /// times the mean, or by 150 ms, as browsers count them.
    #[must_use]
    pub fn flow(&self, from: Instant, to: Instant) -> (f64, u64) {
        let shown = self.moments.iter().map(|(at, _)| *at).filter(|at| *at >= from && *at < to);
        let mut last = from;
        let (mut count, mut frozen, mut mean) = (0_u32, Duration::ZERO, FRAME_US);
        for at in shown.chain([to]) {
            let gap = at.since(last);
            let gap_us = u64::try_from(gap.as_micros()).unwrap_or(u64::MAX);
            if gap_us > (3 * mean).max(mean + 150_000) {
                frozen += gap;
            }
            mean = (mean * 29 + gap_us.min(1_000_000)) / 30;
            last = at;
            count += 1;
        }
        let time = to.since(from);
        let frozen = frozen.as_millis() * 1000 / time.as_millis().max(1);
        (
            f64::from(count.saturating_sub(1)) / time.as_secs_f64(),
            u64::try_from(frozen).unwrap_or(0),
        )
    }
}

/// One viewer's audio and video playout.
#[derive(Debug)]
pub struct Player {
    audio: AudioPlayout,
    /// What is shown.
    pub video: VideoPlayout,
}

impl Player {
    /// A player that knows the round-trip time.
    #[must_use]
    pub fn new(round_trip: Duration) -> Self {
        Self { audio: AudioPlayout::default(), video: VideoPlayout::new(round_trip) }
    }

    /// Takes audio.
    pub fn on_audio(&mut self, now: Instant, piece: PayloadHeader) {
        self.audio.on_piece(now, piece.number);
    }

    /// Takes a part of a frame; `was_asked`: it was missed and asked for.
    pub fn on_video(&mut self, now: Instant, piece: PayloadHeader, was_asked: bool) {
        self.video.on_piece(now, piece, was_asked);
    }

    /// The sender asks for frames to be shown later than they could.
    pub const fn on_playout_delay(&mut self, delay: Duration) {
        self.video.timing.asked = delay;
    }

    /// Plays what is due. Returns whether a key frame must be asked for.
    pub fn tick(&mut self, now: Instant) -> bool {
        self.audio.tick(now, self.video.timing.due_after().unwrap_or_default());
        self.video.tick(now)
    }

    /// What it was like, when so many parts of counted frames were sent.
    #[must_use]
    pub fn stats(&self, parts: u64) -> PlayoutStats {
        let (from, to) = (Instant(0) + BEGINNING, Instant(0) + CALL);
        let (fps, frozen) = self.video.flow(from, to);
        let shown = self.video.moments.iter().filter(|(at, _)| *at >= from);
        let mut took: Vec<Duration> = shown.map(|(_, took)| *took).collect();
        took.sort_unstable();
        PlayoutStats {
            concealed: self.audio.concealed(),
            missing: 1000 - (self.video.in_time * 1000 / parts.max(1)).min(1000),
            fps,
            frozen,
            took: took.get(took.len() / 2).copied().unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn piece(number: u32) -> PayloadHeader {
        PayloadHeader { number, part: (0, 1), is_key: number == 0 }
    }

    #[test]
    fn a_picture_of_the_upper_layers_may_be_missing_and_one_of_the_lowest_may_not() {
        for (missing, shown) in [(5, 11), (4, 4)] {
            let mut video = VideoPlayout::new(Duration::ZERO);
            let there = (0..12).filter(|number| *number != missing);
            there.for_each(|nth| video.on_piece(Instant(0), piece(nth), false));
            video.tick(Instant(2_000_000));
            assert_eq!(video.moments.len(), shown, "without {missing}");
            // Late is better than never.
            video.on_piece(Instant(2_100_000), piece(missing), true);
            video.tick(Instant(2_100_000));
            assert_eq!(video.moments.len(), if missing == 4 { 12 } else { 11 });
        }
    }

    #[test]
    fn gaps_count_as_browsers_count_them() {
        let mut video = VideoPlayout::new(Duration::ZERO);
        let moments = (0..300_u64).filter(|nth| !(100..130).contains(nth));
        video.moments = moments.map(|nth| (Instant(nth * FRAME_US), Duration::ZERO)).collect();
        let (fps, frozen) = video.flow(Instant(0), Instant(300 * FRAME_US));
        assert!((26.5..27.5).contains(&fps), "{fps}");
        // A second and a frame of ten seconds.
        assert!((100..106).contains(&frozen), "{frozen}");
    }
}
