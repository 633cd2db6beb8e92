//! MP4 fragment writer (`moof` and `mdat`).
//!
//! It writes directly into one buffer because it runs three times a second for every stream.

use bytes::Bytes;
use proto::media::MediaKind;

use super::{
    AUDIO_TRACK, Tracks, VIDEO_HZ, VIDEO_TRACK,
    audio_timing::{AudioTiming, clock_hz},
    gaps, write_box, write_u32s,
};
use crate::{
    media::{Frame, Time},
    silence::silent_frame,
};

/// Sample flags (ISO/IEC 14496-12 8.8.3.1): depends on no other sample.
const FLAGS_SYNC: u32 = 0x0200_0000;
/// Depends on others, and decoding cannot begin here.
const FLAGS_DELTA: u32 = 0x0101_0000;
/// How long a lone video frame is taken to last, in ticks: a 30th of a second.
const DEFAULT_FRAME_TICKS: u64 = 3_000;
/// The last frame of all is not taken to last longer, in ticks, however rare frames are: a second.
const LAST_TICKS_MAX: u64 = 90_000;

/// A piece of a file that can be decoded if what is before it is there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fragment {
    /// `moof` and `mdat`.
    pub bytes: Bytes,
    /// Whether decoding can begin here: its first video frame is a key frame, or the stream has no
    /// video.
    pub independent: bool,
    /// Presentation time of its first video frame, or first audio frame without video; in ticks of
    /// that track.
    pub begins: u64,
    /// When its latest track ends, on the file's time.
    pub ends: Time,
}

/// Makes fragments of frames.
#[derive(Debug)]
pub struct Fragmenter {
    /// A time of the stream, and where it is in the file.
    origin: Time,
    place: Time,
    sequence: u32,
    has_video: bool,
    video: TrackRun,
    audio: TrackRun,
    audio_part: Option<(AudioTiming, u32)>,
    /// When the latest video frame began and how far it was from the one before, in ticks.
    last_video: Option<(u64, u64)>,
    /// What is left out before the open fragment.
    gap_ms: Option<u64>,
    /// The packet that fills short holes in the audio; `None`: they stay.
    silence: Option<&'static [u8]>,
    /// Whether the audio must begin with the first picture, and when that was.
    is_continuation: bool,
    first_picture: Option<Time>,
}

/// The samples of one track in the open fragment.
#[derive(Debug, Default)]
struct TrackRun {
    samples: Vec<Sample>,
    data: Vec<Bytes>,
    bytes: usize,
}

/// Times in ticks of the track.
#[derive(Clone, Copy, Debug)]
struct Sample {
    begins: u64,
    lasts: u64,
    /// PTS minus DTS.
    composition_offset: u64,
    size: usize,
    keyframe: bool,
}

impl Fragmenter {
    /// For a stream coded like this. `origin` is the time that is 0 in the file: frames from before
    /// it are put there.
    #[must_use]
    pub fn new(tracks: &Tracks, origin: Time) -> Self {
        Self {
            origin,
            place: Time(0),
            sequence: 0,
            has_video: tracks.video.is_some(),
            video: TrackRun::default(),
            audio: TrackRun::default(),
            audio_part: tracks
                .audio
                .as_ref()
                .map(|audio| (AudioTiming::new(audio), clock_hz(audio))),
            last_video: None,
            gap_ms: None,
            silence: None,
            is_continuation: false,
            first_picture: None,
        }
    }

    /// For segments, whose audio gets silence in holes of up to a second. At a hole of two packets,
    /// browsers drop the video up to its next key frame (MSE, coded frame processing, step 1.6).
    /// `is_continuation`: players put them behind earlier segments.
    pub(crate) fn for_segments(tracks: &Tracks, is_continuation: bool) -> Self {
        let silence = tracks.audio.as_deref().and_then(silent_frame);
        Self { silence, is_continuation, ..Self::new(tracks, Time(0)) }
    }

    /// Lets the audio last until a time, at which players put what follows.
    pub(crate) fn pad_audio(&mut self, until: Time) {
        let Some((clock, hz)) = self.audio_part else { return };
        if let Some(next) = clock.next() {
            let hole = self.ticks(until, hz).saturating_sub(next);
            self.push_silence(next, hole.div_ceil(clock.length(&[])));
        }
    }

    /// What comes next does not go on from what was before: the stream's time `origin` is at
    /// `place` in the file.
    pub fn resume(&mut self, origin: Time, place: Time) {
        (self.origin, self.place, self.last_video) = (origin, place, None);
        if let Some((clock, _)) = &mut self.audio_part {
            clock.restart();
        }
    }

    /// Has the open fragment state that an outage of this length is left out before it.
    pub(crate) const fn mark_gap(&mut self, gap_ms: u64) {
        self.gap_ms = Some(gap_ms);
    }

    /// Takes a frame into the open fragment. Frames of tracks that the stream does not have are
    /// left out.
    pub fn push(&mut self, frame: &Frame) {
        match frame.kind {
            MediaKind::Video if self.has_video => self.push_video(frame),
            MediaKind::Audio => self.push_audio(frame),
            MediaKind::Video => {}
        }
    }

    /// Bytes of media in the open fragment.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.video.bytes + self.audio.bytes
    }

    /// Ends the open fragment, if there is anything in it. `next` is the frame that comes behind
    /// it, if it is known: it says how long the last video frame lasts.
    pub fn cut(&mut self, next: Option<&Frame>) -> Option<Fragment> {
        if let Some(next) = next.filter(|next| next.kind == MediaKind::Video) {
            let begins = self.ticks(next.dts, VIDEO_HZ);
            self.video.end_last(begins);
        } else if let (None, Some(last)) = (next, self.video.samples.last_mut()) {
            last.lasts = last.lasts.min(LAST_TICKS_MAX);
        }
        if self.video.samples.is_empty() && self.audio.samples.is_empty() {
            return None;
        }
        self.sequence = self.sequence.wrapping_add(1);
        let independent =
            !self.has_video || self.video.samples.first().is_some_and(|sample| sample.keyframe);
        let lane = if self.has_video { &self.video } else { &self.audio };
        let begins =
            lane.samples.first().map_or(0, |sample| sample.begins + sample.composition_offset);
        let audio_hz = self.audio_part.as_ref().map_or(VIDEO_HZ, |(_, hz)| *hz);
        let ends = self.video.ends(VIDEO_HZ).max(self.audio.ends(audio_hz));
        let bytes = self.write();
        self.gap_ms = None;
        self.video.clear();
        self.audio.clear();
        Some(Fragment { bytes, independent, begins, ends })
    }

    fn ticks(&self, time: Time, hz: u32) -> u64 {
        Time(self.place.0.saturating_add(time.since(self.origin))).as_ticks(hz)
    }

    fn push_video(&mut self, frame: &Frame) {
        self.first_picture.get_or_insert(frame.dts);
        let at = self.ticks(frame.dts, VIDEO_HZ);
        let (begins, lasts) = match self.last_video {
            // No two frames at the same time.
            Some((before, _)) => (at.max(before + 1), at.max(before + 1) - before),
            None => (at, DEFAULT_FRAME_TICKS),
        };
        self.last_video = Some((begins, lasts));
        self.video.end_last(begins);
        let composition_offset = self.ticks(frame.pts, VIDEO_HZ).saturating_sub(begins);
        let size = frame.data.len();
        let sample = Sample { begins, lasts, composition_offset, size, keyframe: frame.keyframe };
        self.video.push(sample, frame.data.clone());
    }

    fn push_audio(&mut self, frame: &Frame) {
        let Some((clock, hz)) = self.audio_part else { return };
        let (at, length) = (self.ticks(frame.pts, hz), clock.length(&frame.data));
        if let Some(next) = clock.next() {
            self.push_silence(next, (at + length / 4).saturating_sub(next) / length);
        } else if let Some(first) = self.first_picture.filter(|_| self.is_continuation) {
            let packets = at.saturating_sub(self.ticks(first, hz)) / length;
            self.push_silence(at - packets * length, packets);
        }
        self.push_packet(at, frame.data.clone());
    }

    /// Adds so many silent packets from a tick on, unless they would last longer than a second.
    fn push_silence(&mut self, from: u64, packets: u64) {
        let Some((silence, (clock, hz))) = self.silence.zip(self.audio_part) else { return };
        let length = clock.length(silence);
        if packets <= u64::from(hz) / length {
            for packet in 0..packets {
                self.push_packet(from + packet * length, Bytes::from_static(silence));
            }
        }
    }

    fn push_packet(&mut self, at: u64, data: Bytes) {
        let Some((clock, _)) = &mut self.audio_part else { return };
        let (begins, lasts) = clock.place(at, &data);
        self.audio.end_last(begins);
        let size = data.len();
        self.audio
            .push(Sample { begins, lasts, composition_offset: 0, size, keyframe: true }, data);
    }

    fn write(&self) -> Bytes {
        // Names and lengths below add up to this; checked by a test.
        let video_len =
            if self.video.samples.is_empty() { 0 } else { 64 + 16 * self.video.samples.len() };
        let audio_len =
            if self.audio.samples.is_empty() { 0 } else { 68 + 8 * self.audio.samples.len() };
        let gap_len = if self.gap_ms.is_some() { gaps::FRAGMENT_BOX_BYTES } else { 0 };
        let moof_len = 24 + video_len + audio_len + gap_len;
        let mut out = Vec::with_capacity(moof_len + 8 + self.bytes());
        write_box(&mut out, *b"moof", |out| {
            write_box(out, *b"mfhd", |out| write_u32s(out, &[0, self.sequence]));
            if video_len > 0 {
                self.video.write_video(out, moof_len + 8);
            }
            if audio_len > 0 {
                self.audio.write_audio(out, moof_len + 8 + self.video.bytes);
            }
            if let Some(gap_ms) = self.gap_ms {
                gaps::write_numbers(out, &[gap_ms]);
            }
        });
        write_box(&mut out, *b"mdat", |out| {
            for data in self.video.data.iter().chain(&self.audio.data) {
                out.extend_from_slice(data);
            }
        });
        Bytes::from(out)
    }
}

impl TrackRun {
    fn push(&mut self, sample: Sample, data: Bytes) {
        self.bytes += sample.size;
        self.samples.push(sample);
        self.data.push(data);
    }

    /// The last sample lasts until the next begins.
    fn end_last(&mut self, next: u64) {
        if let Some(last) = self.samples.last_mut().filter(|last| last.begins < next) {
            last.lasts = next - last.begins;
        }
    }

    fn ends(&self, hz: u32) -> Time {
        self.samples.last().map_or(Time(0), |last| Time::from_ticks(last.begins + last.lasts, hz))
    }

    fn clear(&mut self) {
        self.samples.clear();
        self.data.clear();
        self.bytes = 0;
    }

    fn write_video(&self, out: &mut Vec<u8>, data_at: usize) {
        write_box(out, *b"traf", |out| {
            // Flags: offsets count from the `moof`.
            write_box(out, *b"tfhd", |out| write_u32s(out, &[0x02_0000, VIDEO_TRACK]));
            self.write_begin(out);
            // Flags: where the data is; each sample has duration, size, flags and composition
            // offset.
            write_box(out, *b"trun", |out| {
                write_u32s(out, &[0x0F01, number(self.samples.len()), number(data_at)]);
                for sample in &self.samples {
                    let flags = if sample.keyframe { FLAGS_SYNC } else { FLAGS_DELTA };
                    let size = number(sample.size);
                    write_u32s(
                        out,
                        &[number(sample.lasts), size, flags, number(sample.composition_offset)],
                    );
                }
            });
        });
    }

    fn write_audio(&self, out: &mut Vec<u8>, data_at: usize) {
        write_box(out, *b"traf", |out| {
            // Flags: offsets count from the `moof`; all samples have the same flags.
            write_box(out, *b"tfhd", |out| write_u32s(out, &[0x02_0020, AUDIO_TRACK, FLAGS_SYNC]));
            self.write_begin(out);
            // Flags: where the data is; each sample has duration and size.
            write_box(out, *b"trun", |out| {
                write_u32s(out, &[0x0301, number(self.samples.len()), number(data_at)]);
                for sample in &self.samples {
                    write_u32s(out, &[number(sample.lasts), number(sample.size)]);
                }
            });
        });
    }

    fn write_begin(&self, out: &mut Vec<u8>) {
        let begins = self.samples.first().map_or(0, |sample| sample.begins);
        write_box(out, *b"tfdt", |out| {
            write_u32s(out, &[0x0100_0000]);
            out.extend_from_slice(&begins.to_be_bytes());
        });
    }
}

/// A number as 32 bits. Fragments are seconds long and far smaller than 4 GB.
fn number(value: impl TryInto<u32>) -> u32 {
    value.try_into().unwrap_or(u32::MAX)
}
