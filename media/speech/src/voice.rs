//! Tells a voice from music. Pure.
//!
//! The harmonics of speech glide up and down together, while notes keep their pitch. On a
//! logarithmic scale of frequency, a glide shifts the whole spectrum from one frame to the next
//! (Sonnleitner and others, "A simple and effective spectral feature for speech detection in mixed
//! audio signals", 2012). Lost words are worse than music that reaches the engine, so only long
//! stretches that have held notes and no glides count as music.

use std::{collections::VecDeque, ops::Range};

use crate::{
    cues::Segment,
    pcm::BYTES_PER_MS,
    silence::{Batch, FRAME_MS},
    spectrum::Spectrum,
};

const FRAME_SAMPLES: usize = (FRAME_MS * BYTES_PER_MS / 2) as usize;
/// The scale of pitch: four octaves from 190 Hz, which telephones carry too.
const LOWEST_BIN: f32 = 12.0;
const STEPS_PER_OCTAVE: f32 = 60.0;
const STEPS: usize = 240;
const BINS: usize = 200;
/// A peak is what stands out from so many bins to each side.
const SURROUNDING_BINS: usize = 8;
/// The steps by which a voice glides in one frame, at most.
const SHIFT_MAX: usize = 10;
/// Of a glide: the correlation of the shifted spectra, and by how much it beats the unshifted one.
const GLIDE_CORRELATION_MIN: f32 = 0.3;
const GLIDE_GAIN_MIN: f32 = 0.03;
/// A note is held if the spectra of frames that are so far apart have this correlation.
const HELD_FRAMES: usize = 8;
const HELD_CORRELATION_MIN: f32 = 0.4;

/// A voice has so many gliding frames within a second, and goes on while the next comes in one.
const VOICE_GLIDES_MIN: usize = 3;
const SECOND_FRAMES: usize = (1_000 / FRAME_MS) as usize;
/// Kept before and after its glides, for consonants and level syllables.
const VOICE_MARGIN_FRAMES: usize = 20;
/// Music sounds for so many frames, of which this share are held, in percent.
const MUSIC_FRAMES_MIN: usize = 160;
const MUSIC_HELD_PERCENT_MIN: usize = 25;
/// A sound is judged in pieces of at most so many frames, lest music outweigh the speech beside it.
const PIECE_FRAMES_MAX: usize = 250;
/// Whisper hears so much at once.
const WINDOW_MS: u32 = 30_000;
/// The gliding frames in each second of what is speech beyond doubt. Music has up to three.
const CLEAR_GLIDES_PER_S: usize = 4;
/// The time of speech for each byte of its text: at its fastest, and when it is slow.
const MS_PER_BYTE: Range<usize> = 35..120;

/// What the pitch does in a frame.
#[derive(Clone, Copy, Debug, Default)]
struct Pitch {
    /// It moves, in the same direction as in the frame before. Of new notes, only those do that
    /// are slurred from a neighbouring one.
    glides: bool,
    is_held: bool,
}

/// The pitch in each frame of some audio.
#[derive(Debug, Default)]
pub(crate) struct Voice(Vec<Pitch>);

impl Voice {
    /// Whether there is a voice anywhere.
    pub(crate) fn is_heard(&self) -> bool {
        !self.utterances().is_empty()
    }

    /// The music without a voice, in milliseconds. `is_sound` tells which frames are not silent.
    pub(crate) fn music(&self, is_sound: impl Fn(usize) -> bool) -> Vec<Range<u32>> {
        let utterances = self.utterances();
        let starts = [0].into_iter().chain(utterances.iter().map(|frames| frames.end));
        let ends = utterances.iter().map(|frames| frames.start).chain([self.0.len()]);

        let mut music = Vec::new();
        for (start, end) in starts.zip(ends) {
            let sounding: Vec<_> = (start..end).filter(|at| is_sound(*at)).collect();
            let sounds = sounding.chunk_by(|one, next| next - one <= SECOND_FRAMES);
            music.extend(sounds.flat_map(|sound| self.music_in(sound)));
        }

        let ms = |frame: usize| u32::try_from(frame).unwrap_or(u32::MAX).saturating_mul(FRAME_MS);
        music.into_iter().map(|frames| ms(frames.start)..ms(frames.end)).collect()
    }

    /// The music among the frames of a sound that has no pause and no glides.
    fn music_in(&self, sound: &[usize]) -> Vec<Range<usize>> {
        let is_held = |at: &&usize| self.0.get(**at).is_some_and(|pitch| pitch.is_held);
        let is_music = |piece: &[usize]| {
            piece.iter().filter(is_held).count() * 100 >= piece.len() * MUSIC_HELD_PERCENT_MIN
        };
        // The pieces at the ends may be partly speech.
        let around_notes = |frames: Vec<usize>| {
            let start = frames.iter().find(is_held)?.saturating_sub(VOICE_MARGIN_FRAMES);
            let end = frames.iter().rfind(is_held)? + VOICE_MARGIN_FRAMES;
            Some(start.max(*frames.first()?)..end.min(frames.last()? + 1))
        };

        let piece_frames = sound.len().div_ceil(sound.len().div_ceil(PIECE_FRAMES_MAX));
        let pieces: Vec<_> = sound.chunks(piece_frames).collect();
        let runs = pieces.split(|piece| !is_music(piece)).map(<[_]>::concat);
        runs.filter(|frames| frames.len() >= MUSIC_FRAMES_MIN).filter_map(around_notes).collect()
    }

    /// The gliding frames of a batch: the more, the more of it is speech.
    pub(crate) fn glides(&self, batch: &Batch) -> usize {
        let frame = |ms: u32| self.0.len().min((ms / FRAME_MS) as usize);
        let spans = batch.0.iter().filter_map(|it| self.0.get(frame(it.start)..frame(it.end)));
        spans.flatten().filter(|pitch| pitch.glides).count()
    }

    /// Whether some part of a batch is speech beyond doubt.
    pub(crate) fn is_clear_in(&self, batch: &Batch) -> bool {
        // A short last window counts as a whole one, so that a few frames prove nothing.
        let window_ms = WINDOW_MS.min(batch.duration_ms()) as usize;
        let is_clear = |window| self.glides(&window) * 1_000 >= CLEAR_GLIDES_PER_S * window_ms;
        batch.windows(WINDOW_MS).any(is_clear)
    }

    /// Moves a segment of a batch that is too long for its words to where the voice is. Whisper
    /// counts the music before a sentence as a part of it.
    pub(crate) fn tighten(&self, batch: &Batch, segment: &mut Segment) {
        let bytes = segment.text.len();
        if segment.time == Segment::UNTIMED || segment.time.len() <= bytes * MS_PER_BYTE.end {
            return;
        }

        let spans = batch.in_video(&segment.time);
        let frames = spans.iter().flat_map(|it| it.start / FRAME_MS..it.end / FRAME_MS);
        let glides = frames.map(|at| self.0.get(at as usize).is_some_and(|pitch| pitch.glides));
        let clear = clearest(glides);

        let ms = |frames: usize| u32::try_from(frames).unwrap_or(u32::MAX).saturating_mul(FRAME_MS);
        if !clear.is_empty() && ms(clear.len()) as usize >= bytes * MS_PER_BYTE.start {
            let Range { start, end } = segment.time;
            segment.time.start = start + ms(clear.start.saturating_sub(VOICE_MARGIN_FRAMES));
            segment.time.end = end.min(start.saturating_add(ms(clear.end + VOICE_MARGIN_FRAMES)));
        }
    }

    /// In frames, with their margins.
    fn utterances(&self) -> Vec<Range<usize>> {
        let gliding = self.0.iter().enumerate().filter(|(_, pitch)| pitch.glides);
        let gliding: Vec<_> = gliding.map(|(at, _)| at).collect();

        let is_voice = |run: &&[usize]| {
            let mut pairs = run.iter().zip(run.iter().skip(VOICE_GLIDES_MIN - 1));
            pairs.any(|(first, last)| last - first < SECOND_FRAMES)
        };
        let runs = gliding.chunk_by(|one, next| next - one <= SECOND_FRAMES).filter(is_voice);
        let widen = |run: &[usize]| {
            let end = self.0.len().min(run.last()? + VOICE_MARGIN_FRAMES);
            Some(run.first()?.saturating_sub(VOICE_MARGIN_FRAMES)..end)
        };
        runs.filter_map(widen).collect()
    }
}

/// Takes the frames of some audio in their order.
#[derive(Debug)]
pub(crate) struct VoiceMeter {
    spectrum: Spectrum,
    /// Those of the last two frames.
    samples: Vec<f32>,
    /// Of each step of pitch: its place among the bins.
    places: Vec<f32>,
    /// The peaks of the last frames, the newest first.
    history: VecDeque<Vec<f32>>,
    /// Whether the pitch rose in the last frame, if it moved.
    rose: Option<bool>,
    voice: Voice,
}

impl VoiceMeter {
    pub(crate) fn new() -> Self {
        let place = |step: usize| LOWEST_BIN * (step as f32 / STEPS_PER_OCTAVE).exp2();
        Self {
            spectrum: Spectrum::new(2 * FRAME_SAMPLES),
            samples: vec![0.0; 2 * FRAME_SAMPLES],
            places: (0..STEPS).map(place).collect(),
            history: vec![vec![0.0; STEPS]; HELD_FRAMES].into(),
            rose: None,
            voice: Voice::default(),
        }
    }

    /// One frame of 16-bit little-endian samples.
    pub(crate) fn push(&mut self, frame: &[u8]) {
        let (samples, _) = frame.as_chunks();
        self.samples.extend(samples.iter().map(|sample| f32::from(i16::from_le_bytes(*sample))));
        self.samples.drain(..samples.len());
        let peaks = self.peaks();

        let rises = self.history.front().and_then(|last| rises(last, &peaks));
        let glides = rises.is_some() && rises == self.rose;
        let earlier = self.history.pop_back().unwrap_or_default();
        let is_held = product(&earlier, &peaks) > HELD_CORRELATION_MIN;

        self.voice.0.push(Pitch { glides, is_held });
        self.history.push_front(peaks);
        self.rose = rises;
    }

    pub(crate) fn finish(self) -> Voice {
        self.voice
    }

    /// The peaks of the spectrum on the scale of pitch, with a mean of 0 and a length of 1.
    #[expect(clippy::cast_possible_truncation, reason = "places are within the bins")]
    fn peaks(&mut self) -> Vec<f32> {
        // The root keeps a loud bass from drowning the voice.
        let bins: Vec<_> =
            self.spectrum.magnitudes(&self.samples).take(BINS).map(f32::sqrt).collect();
        let peak = |bin: usize| {
            let around = bins.get(bin - SURROUNDING_BINS..=bin + SURROUNDING_BINS);
            bins.get(bin).zip(around).map_or(0.0, |(own, around)| (own - mean(around)).max(0.0))
        };
        let between_bins = |place: &f32| {
            let bin = *place as usize;
            peak(bin) * (1.0 - place.fract()) + peak(bin + 1) * place.fract()
        };

        let mut peaks: Vec<_> = self.places.iter().map(between_bins).collect();
        let level = mean(&peaks);
        peaks.iter_mut().for_each(|peak| *peak -= level);
        let length = product(&peaks, &peaks).sqrt() + 1e-6;
        peaks.iter_mut().for_each(|peak| *peak /= length);
        peaks
    }
}

/// The run of frames that has the most glides beyond the rate of clear speech.
fn clearest(glides: impl Iterator<Item = bool>) -> Range<usize> {
    let mut best = 0..0;
    let mut best_surplus = 0;
    let mut start = 0;
    let mut surplus = 0_usize;
    for (at, glides) in glides.enumerate() {
        surplus =
            (surplus + SECOND_FRAMES * usize::from(glides)).saturating_sub(CLEAR_GLIDES_PER_S);
        if surplus == 0 {
            start = at + 1;
        } else if surplus > best_surplus {
            best_surplus = surplus;
            best = start..at + 1;
        }
    }
    best
}

/// Whether the pitch rises or falls from one frame's peaks to the next's. `None`: neither.
fn rises(before: &[f32], now: &[f32]) -> Option<bool> {
    // Below, the ends of the scale are cut off. A level note there would match best when shifted.
    if product(before, now) > 1.0 - GLIDE_GAIN_MIN {
        return None;
    }

    let middle = now.get(SHIFT_MAX..STEPS - SHIFT_MAX)?;
    let correlation = |shift: usize| product(before.get(shift..).unwrap_or_default(), middle);

    let shifts = (0..=2 * SHIFT_MAX).map(|shift| (shift, correlation(shift)));
    let (shift, best) = shifts.max_by(|one, other| one.1.total_cmp(&other.1))?;
    let moves = best > GLIDE_CORRELATION_MIN && best - correlation(SHIFT_MAX) > GLIDE_GAIN_MIN;
    moves.then_some(shift < SHIFT_MAX)
}

fn product(one: &[f32], other: &[f32]) -> f32 {
    one.iter().zip(other).map(|(one, other)| one * other).sum()
}

fn mean(values: &[f32]) -> f32 {
    values.iter().sum::<f32>() / values.len().max(1) as f32
}

#[cfg(test)]
mod tests {
    use std::f64::consts::TAU;

    use super::{Batch, FRAME_SAMPLES, Pitch, Segment, Voice, VoiceMeter};

    /// So many seconds of ten harmonics, whose pitch in Hz is a function of time.
    fn sound(seconds: u32, pitch: impl Fn(f64) -> f64) -> Vec<f64> {
        let mut phase = 0.0;
        let sample = |at: u32| {
            phase += TAU * pitch(f64::from(at) / 16_000.0) / 16_000.0;
            (1..=10).map(f64::from).map(|it| 2_000.0 * (it * phase).sin() / it.sqrt()).sum()
        };
        (0..seconds * 16_000).map(sample).collect()
    }

    fn tune(seconds: u32) -> Vec<f64> {
        sound(seconds, |time| 220.0 * ((time * 2.0).floor() * 5.0 % 12.0 / 12.0).exp2())
    }

    fn speech(seconds: u32) -> Vec<f64> {
        sound(seconds, |time| 150.0 + 25.0 * (TAU * 2.0 * time).sin())
    }

    #[expect(clippy::cast_possible_truncation, reason = "the sounds are quiet enough")]
    fn voice(parts: &[Vec<f64>]) -> Voice {
        let bytes = parts.iter().flatten().flat_map(|sample| (*sample as i16).to_le_bytes());
        let bytes: Vec<_> = bytes.collect();
        let mut meter = VoiceMeter::new();
        bytes.chunks(2 * FRAME_SAMPLES).for_each(|frame| meter.push(frame));
        meter.finish()
    }

    fn music_s(voice: &Voice) -> Vec<(u32, u32)> {
        let rounded = |ms: u32| (ms + 500) / 1_000;
        voice.music(|_| true).iter().map(|it| (rounded(it.start), rounded(it.end))).collect()
    }

    #[test]
    fn a_long_tune_is_music_and_a_jingle_between_words_is_not() {
        let show = voice(&[tune(5), speech(2), tune(2), speech(2), tune(5)]);

        assert_eq!(music_s(&show), [(0, 5), (11, 16)]);
        let is_clear = |time| show.is_clear_in(&Batch(Vec::from([time])));
        assert_eq!([0..5_000, 5_000..7_000].map(is_clear), [false, true]);
        assert!(show.is_heard() && !voice(&[tune(2)]).is_heard());
    }

    #[test]
    fn no_level_tone_is_a_voice_whatever_its_pitch() {
        for semitones in 0..48 {
            let hz = 196.0 * (f64::from(semitones) / 12.0).exp2();
            let tone = (0..8_000).map(|at| 6_000.0 * (TAU * hz * f64::from(at) / 16_000.0).sin());
            assert!(!voice(&[tone.collect()]).is_heard(), "{hz} Hz");
        }
    }

    #[test]
    fn a_whisper_after_long_music_is_kept_and_so_is_a_level_word_after_a_pause() {
        let frames =
            |held: usize| (0..4_500).map(move |at| Pitch { glides: false, is_held: at < held });
        assert_eq!(music_s(&Voice(frames(3_100).collect())), [(0, 62)]);

        let music = Voice(frames(4_500).collect()).music(|at| !(4_300..4_400).contains(&at));
        assert_eq!((music.len(), music[0].end), (1, 86_000));
    }

    #[test]
    fn half_a_minute_of_speech_makes_a_long_batch_clear() {
        let pitch =
            |at: usize| Pitch { glides: at < 1_500 && at.is_multiple_of(10), is_held: false };
        let show = Voice((0..15_000).map(pitch).collect());

        let is_clear = |time| show.is_clear_in(&Batch(Vec::from([time])));
        assert_eq!([0..300_000, 30_000..300_000].map(is_clear), [true, false]);
    }

    #[test]
    fn a_sentence_that_is_timed_from_the_start_of_music_moves_to_its_voice() {
        let show = voice(&[tune(6), speech(2)]);
        let heard = 1_000..8_000;
        let batch = Batch(Vec::from([heard]));
        let seconds = |text: &str| {
            let mut segment = Segment { time: 0..7_000, text: text.into() };
            show.tighten(&batch, &mut segment);
            ((segment.time.start + 500) / 1_000, segment.time.end / 1_000)
        };

        assert_eq!(seconds("Good evening, and welcome."), (5, 7));
        assert_eq!(seconds(&"Good evening, and welcome.".repeat(3)), (0, 7));
    }

    #[test]
    fn speech_over_music_and_a_level_word_in_silence_are_no_music() {
        let mixed = speech(5).into_iter().zip(tune(5)).map(|(speech, tune)| speech + tune / 3.0);
        assert_eq!(music_s(&voice(&[mixed.collect()])), []);

        let word = voice(&[sound(1, |_| 150.0), vec![0.0; 64_000]]);
        assert_eq!(word.music(|frame| frame < 50), []);
    }
}
