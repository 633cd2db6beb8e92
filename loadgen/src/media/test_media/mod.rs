//! Synthetic test video and audio: browsers can decode them, and each frame carries its send time.
//!
//! A plain surface takes few bytes of VP8; what follows them, up to the size of a camera's frame,
//! decoders ignore. The audio is 200 ms of a tone in Opus, over and over, with the mark in the
//! padding of each packet (RFC 6716 section 3.2.5).
//!
//! The surfaces: `ffmpeg -f lavfi -i color=c=0x3a5f7d:size=1280x720:rate=30 -frames:v 120 -c:v
//! libvpx -b:v 300k -g 999 -auto-alt-ref 0 -lag-in-frames 0 -deadline realtime -cpu-used 8
//! -error-resilient 1`, the first frame and the smallest of the last 80. The tone: `ffmpeg -f lavfi
//! -i sine=frequency=300:sample_rate=48000 -af volume=2 -c:a libopus -b:a 24k -vbr off
//! -frame_duration 20`, packets 100 to 109.

mod mark;
#[cfg(test)]
mod tests;

use std::time::Duration;

use clap::ValueEnum;

pub(crate) use self::mark::Mark;

/// Names of simulcast encodings, the smallest first.
pub(crate) const RIDS: [&str; 3] = ["q", "h", "f"];
/// Time between two audio packets.
pub(crate) const AUDIO_EVERY: Duration = Duration::from_millis(20);

/// Bytes of a full payload, as libwebrtc cuts them.
const PAYLOAD_MAX: usize = 1_150;
/// Bytes of the VP8 payload descriptor (RFC 7741 section 4.2) with everything in it that servers
/// rewrite.
const DESCRIPTOR: usize = 6;
/// A key frame is so many times as large as the mean frame.
const KEY_TIMES: usize = 5;
/// What has not been sent by then is never sent: the generator cannot keep up.
const BEHIND_MAX: Duration = Duration::from_secs(1);
/// Length of one speaker's turn.
const TURN: Duration = Duration::from_secs(4);
/// Loudness of the tone, and of nothing, in dBov (RFC 6464).
const LOUDNESS: [i8; 2] = [-127, -15];

/// A tone of 300 Hz: ten Opus packets of 60 bytes.
const TONE: &[u8] = include_bytes!("tone.opus");
const TONE_BYTES: usize = 60;
/// Silence as libopus writes it, without its first byte, and that.
const SILENCE: (u8, &[u8]) = (0xf8, &[0xff, 0xfe]);

/// What cameras send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Video {
    /// Nothing.
    Off,
    /// 320x180, 160 kbit/s.
    #[value(name = "180p")]
    P180,
    /// 640x360, 450 kbit/s.
    #[value(name = "360p")]
    P360,
    /// 960x540, 800 kbit/s.
    #[value(name = "540p")]
    P540,
    /// 1280x720, 1.7 Mbit/s.
    #[value(name = "720p")]
    P720,
    /// 1920x1080, 3 Mbit/s.
    #[value(name = "1080p")]
    P1080,
}

/// One encoding of a camera's frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Encoding {
    /// Pixels across.
    pub(crate) width: u32,
    /// Pixels down.
    pub(crate) height: u32,
    /// Bits a second.
    pub(crate) bits_per_s: u32,
    /// Frames per second.
    per_second: u32,
    /// A plain surface: a key frame and an unchanged delta frame.
    surface: [&'static [u8]; 2],
}

macro_rules! encoding {
    ($width:literal, $height:literal, $kbps:literal, $per_second:literal) => {
        Encoding {
            width: $width,
            height: $height,
            bits_per_s: $kbps * 1_000,
            per_second: $per_second,
            surface: [
                include_bytes!(concat!(stringify!($height), ".key")),
                include_bytes!(concat!(stringify!($height), ".delta")),
            ],
        }
    };
}

/// Sizes and rates as the public client SDK for browsers sets them.
const ENCODINGS: [Encoding; 5] = [
    encoding!(320, 180, 160, 20),
    encoding!(640, 360, 450, 20),
    encoding!(960, 540, 800, 25),
    encoding!(1280, 720, 1_700, 30),
    encoding!(1920, 1080, 3_000, 30),
];

/// What a camera sends, the smallest encoding first. `kbps` is the largest one's rate, if not the
/// usual one.
pub(crate) fn encodings(video: Video, simulcast: bool, kbps: Option<u32>) -> Vec<Encoding> {
    let Some(top) = (video as usize).checked_sub(1) else { return Vec::new() };
    let smaller = if simulcast { top.min(RIDS.len() - 1) } else { 0 };
    let mut encodings: Vec<Encoding> = ENCODINGS.iter().copied().take(smaller).collect();
    encodings.extend(ENCODINGS.get(top).map(|encoding| {
        let bits_per_s = kbps.map_or(encoding.bits_per_s, |kbps| kbps.saturating_mul(1_000));
        Encoding { bits_per_s, ..*encoding }
    }));
    encodings
}

/// Steps forward to the next moment at which something is due; how many moments were missed
/// altogether.
fn step(next: &mut Duration, every: Duration, at: Duration) -> u64 {
    *next += every;
    if at.saturating_sub(*next) < BEHIND_MAX {
        return 0;
    }
    let missed = (at - *next).as_micros() / every.as_micros().max(1);
    *next = at + every;
    u64::try_from(missed).unwrap_or(u64::MAX)
}

/// Makes the frames of one encoding.
#[derive(Debug)]
pub(crate) struct VideoSource {
    encoding: Encoding,
    layer: u8,
    next: Duration,
    number: u16,
    /// Bytes that a key frame took from the frames after it.
    owed: usize,
    noise: u32,
    /// The next frame is a key frame.
    pub(crate) wants_key: bool,
    /// The encoding has subscribers.
    is_on: bool,
}

impl VideoSource {
    /// An encoding whose first frame is due at some time. `number` makes its sizes its own.
    pub(crate) fn new(encoding: Encoding, layer: u8, first: Duration, number: u32) -> Self {
        Self {
            encoding,
            layer,
            next: first,
            number: 0,
            owed: 0,
            noise: number,
            wants_key: true,
            is_on: true,
        }
    }

    /// When the next frame is due; never while paused.
    pub(crate) const fn due(&self) -> Duration {
        if self.is_on { self.next } else { Duration::MAX }
    }

    /// Resumes or pauses the encoding.
    pub(crate) fn switch(&mut self, at: Duration, is_on: bool) {
        if is_on && !self.is_on {
            (self.next, self.wants_key) = (at, true);
        }
        self.is_on = is_on;
    }

    /// Goes on to the next frame; how many were missed.
    pub(crate) fn step(&mut self, at: Duration) -> u64 {
        step(&mut self.next, Duration::from_secs(1) / self.encoding.per_second, at)
    }

    /// The payloads of a frame that is sent now.
    pub(crate) fn frame(&mut self, run: u32, sent_at: Duration) -> Vec<Vec<u8>> {
        let is_key = std::mem::take(&mut self.wants_key);
        let [key, delta] = self.encoding.surface;
        let surface = if is_key { key } else { delta };
        let mut frame = surface.to_vec();
        frame.resize(self.size(is_key).max(surface.len() + Mark::LEN), 0);
        Mark { sent_at, layer: self.layer }.write(run, &mut frame);
        self.number = (self.number + 1) % 0x8000;
        let [high, low] = self.number.to_be_bytes();
        let parts = frame.len().div_ceil(PAYLOAD_MAX - DESCRIPTOR);
        let part = |(nth, part): (usize, &[u8])| {
            let start = if nth == 0 { 0x90 } else { 0x80 };
            [&[start, 0xe0, high | 0x80, low, low, 0], part].concat()
        };
        frame.chunks(frame.len().div_ceil(parts)).enumerate().map(part).collect()
    }

    /// Bytes of the next frame. On average they make up the encoding's rate.
    fn size(&mut self, is_key: bool) -> usize {
        let mean = self.encoding.bits_per_s / 8 / self.encoding.per_second;
        let mean = usize::try_from(mean).unwrap_or(0);
        if is_key {
            // Encoders forgive what would take them longer than half a second.
            let half = mean * usize::try_from(self.encoding.per_second).unwrap_or(0) / 2;
            self.owed = (self.owed + mean * (KEY_TIMES - 1)).min(half);
            return mean * KEY_TIMES;
        }
        self.noise = self.noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        let percent = 70 + usize::try_from((self.noise >> 16) % 61).unwrap_or(0);
        let back = self.owed.min(mean / 4);
        self.owed -= back;
        mean * percent / 100 - back
    }
}

/// Speaks, in turns with the others in the room.
#[derive(Debug)]
pub(crate) struct AudioSource {
    next: Duration,
    number: usize,
    /// Whose turn it is, and of how many.
    turn: (u32, u32),
}

/// 20 ms of audio.
pub(crate) struct AudioPacket {
    /// What is sent.
    pub(crate) payload: Vec<u8>,
    /// Its loudness in dBov.
    pub(crate) level: i8,
    /// Voice activity.
    pub(crate) is_speech: bool,
}

impl AudioSource {
    /// A voice whose first packet is due at some time, one of so many in the room.
    pub(crate) const fn new(first: Duration, turn: (u32, u32)) -> Self {
        Self { next: first, number: 0, turn }
    }

    /// When the next packet is due.
    pub(crate) const fn due(&self) -> Duration {
        self.next
    }

    /// Goes on to the next packet; how many were missed.
    pub(crate) fn step(&mut self, at: Duration) -> u64 {
        step(&mut self.next, AUDIO_EVERY, at)
    }

    /// A packet that is sent now.
    pub(crate) fn audio(&mut self, run: u32, sent_at: Duration) -> AudioPacket {
        let (me, all) = self.turn;
        let is_speech = sent_at.as_secs() / TURN.as_secs() % u64::from(all.max(1)) == u64::from(me);
        self.number += 1;
        let from = self.number % (TONE.len() / TONE_BYTES) * TONE_BYTES;
        let tone = TONE.get(from..from + TONE_BYTES).and_then(<[u8]>::split_first);
        let (first, rest) = match tone {
            Some((first, rest)) if is_speech => (*first, rest),
            Some(_) | None => SILENCE,
        };
        // One frame, and bytes that stand for nothing.
        let padding = TONE_BYTES + Mark::LEN - rest.len();
        let length = u8::try_from(padding).unwrap_or(0);
        let mut payload = [&[first | 3, 0x41, length], rest].concat();
        payload.resize(payload.len() + padding, 0);
        Mark { sent_at, layer: 0 }.write(run, &mut payload);
        let [silence, speech] = LOUDNESS;
        AudioPacket { payload, level: if is_speech { speech } else { silence }, is_speech }
    }
}
