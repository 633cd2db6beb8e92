//! Which audio an engine gets. Whisper invents text where it hears nothing, so silence is left
//! out, and music counts as a pause too. Pure.

use std::ops::Range;

/// The duration of the frames whose level is measured.
pub(crate) const FRAME_MS: u32 = 20;
/// Shorter pauses stay: they are part of speech.
const PAUSE_MS_MIN: u32 = 1_000;
/// Kept on both sides of a sound, for soft beginnings and endings.
pub(crate) const MARGIN_MS: u32 = 240;
/// A shorter sound between two pauses is a click.
pub(crate) const SOUND_MS_MIN: u32 = 120;
/// The level of sound is three times that of the noise, but within -55 and -40 dBFS.
const THRESHOLD_MIN: u16 = 58;
const THRESHOLD_MAX: u16 = 328;
/// The audio of one run of an engine. It bounds memory, and is 9.6 MB for a server.
const BATCH_MS_MAX: u32 = 300_000;
/// A batch that must end within a sound ends at the quietest frame of this time.
const CUT_WITHIN_MS: u32 = 20_000;
/// The same two for an engine that names no times. Shorter phrases have more exact cues, and give
/// the engine less context.
const PHRASE_MS_MAX: u32 = 12_000;
const PHRASE_CUT_WITHIN_MS: u32 = 6_000;
/// What a cut leaves of a sound, at least. The quietest frames are those of its margin, and servers
/// refuse a moment of silence or invent words for it.
const REST_MS_MIN: u32 = 1_000;

/// Parts of the video in milliseconds, in order, which an engine hears without the gaps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Batch(pub(crate) Vec<Range<u32>>);

impl Batch {
    pub(crate) fn duration_ms(&self) -> u32 {
        self.0.iter().map(|span| span.end - span.start).sum()
    }

    /// The same audio in pieces of `ms`, of which the last may be shorter.
    pub(crate) fn windows(&self, ms: u32) -> impl Iterator<Item = Self> {
        let starts = (0..self.duration_ms()).step_by(ms as usize);
        starts.map(move |start| Self(self.in_video(&(start..start + ms))))
    }

    /// The parts of the video that a time range of the batch covers.
    pub(crate) fn in_video(&self, heard: &Range<u32>) -> Vec<Range<u32>> {
        let mut offset = 0;
        let overlaps = self.0.iter().filter_map(|span| {
            let from = offset;
            offset += span.end - span.start;
            let (start, end) = (heard.start.max(from), heard.end.min(offset));
            (start < end).then(|| span.start + start - from..span.start + end - from)
        });
        overlaps.collect()
    }
}

/// The root mean square of a frame of 16-bit little-endian samples.
pub(crate) fn level(frame: &[u8]) -> u16 {
    let (samples, _) = frame.as_chunks();
    let square = |sample: &[u8; 2]| u64::from(i16::from_le_bytes(*sample).unsigned_abs()).pow(2);
    let mean = samples.iter().map(square).sum::<u64>() / samples.len().max(1) as u64;
    u16::try_from(mean.isqrt()).unwrap_or(u16::MAX)
}

/// Everything but the silence and the music, which is in order, of a video whose frames have these
/// levels.
pub(crate) fn batches(levels: &[u16], music: &[Range<u32>]) -> Vec<Batch> {
    let mut batches: Vec<Batch> = Vec::new();
    for mut span in sounds(levels, music) {
        while !span.is_empty() {
            let part = span.start..first_cut(&span, levels, BATCH_MS_MAX, CUT_WITHIN_MS);
            span.start = part.end;
            match batches.last_mut() {
                Some(last) if last.duration_ms() + part.end - part.start <= BATCH_MS_MAX => {
                    last.0.push(part);
                }
                _ => batches.push(Batch(Vec::from([part]))),
            }
        }
    }
    batches
}

/// The same audio in short batches without gaps, whose own times can stand for those of their
/// words.
pub(crate) fn phrases(batches: &[Batch], levels: &[u16]) -> Vec<Batch> {
    let mut phrases = Vec::new();
    for mut span in batches.iter().flat_map(|batch| batch.0.iter().cloned()) {
        while !span.is_empty() {
            let phrase = span.start..first_cut(&span, levels, PHRASE_MS_MAX, PHRASE_CUT_WITHIN_MS);
            span.start = phrase.end;
            phrases.push(Batch(Vec::from([phrase])));
        }
    }
    phrases
}

fn timed(levels: &[u16]) -> impl Iterator<Item = (u32, u16)> {
    (0..).step_by(FRAME_MS as usize).zip(levels.iter().copied())
}

fn sounds(levels: &[u16], music: &[Range<u32>]) -> Vec<Range<u32>> {
    let threshold = threshold(levels);
    let is_music = |at: u32| {
        music.get(music.partition_point(|it| it.end <= at)).is_some_and(|it| it.start <= at)
    };

    let mut sounds: Vec<Range<u32>> = Vec::new();
    for (at, _) in timed(levels).filter(|(at, level)| *level >= threshold && !is_music(*at)) {
        match sounds.last_mut() {
            Some(last) if at - last.end < PAUSE_MS_MIN => last.end = at + FRAME_MS,
            _ => sounds.push(at..at + FRAME_MS),
        }
    }
    let duration = u32::try_from(levels.len()).unwrap_or(u32::MAX).saturating_mul(FRAME_MS);
    let widen = |sound: Range<u32>| {
        sound.start.saturating_sub(MARGIN_MS)..duration.min(sound.end + MARGIN_MS)
    };
    sounds.into_iter().filter(|sound| sound.end - sound.start >= SOUND_MS_MIN).map(widen).collect()
}

/// The least level of sound among frames of these levels.
pub(crate) fn threshold(levels: &[u16]) -> u16 {
    noise(levels).saturating_mul(3).clamp(THRESHOLD_MIN, THRESHOLD_MAX)
}

/// The level below which a tenth of the frames are.
fn noise(levels: &[u16]) -> u16 {
    if levels.is_empty() { 0 } else { *levels.to_vec().select_nth_unstable(levels.len() / 10).1 }
}

/// Where the part of `span` ends that fits into `ms_max`: at the quietest frame of its last
/// `within_ms`.
fn first_cut(span: &Range<u32>, levels: &[u16], ms_max: u32, within_ms: u32) -> u32 {
    let latest = span.start + ms_max;
    if span.end <= latest {
        return span.end;
    }

    let latest = latest.min(span.end - REST_MS_MIN);
    let first = (latest - within_ms) / FRAME_MS;
    let frames = timed(levels.get(first as usize..).unwrap_or_default());
    let frames = frames.map(|(at, level)| (first * FRAME_MS + at, level));
    let quietest = frames.take_while(|(at, _)| *at <= latest).min_by_key(|(_, level)| *level);
    quietest.map_or(latest, |(at, _)| at)
}

#[cfg(test)]
mod tests {
    use super::{Batch, FRAME_MS, level, phrases};

    fn batches(levels: &[u16]) -> Vec<Batch> {
        super::batches(levels, &[])
    }

    fn levels(runs: &[(u32, u16)]) -> Vec<u16> {
        runs.iter().flat_map(|(ms, level)| vec![*level; (ms / FRAME_MS) as usize]).collect()
    }

    #[test]
    fn long_pauses_hiss_and_clicks_are_left_out_and_short_pauses_stay() {
        let speech = [(2_000, 3_000), (500, 90), (1_500, 3_000)];
        let pause = [(10_000, 90), (40, 9_000), (19_960, 90)];
        let found = batches(&levels(&[&speech[..], &pause, &speech].concat()));
        assert_eq!(found, [Batch(vec![0..4_240, 33_760..38_000])]);
        assert_eq!(found[0].in_video(&(4_000..5_000)), [4_000..4_240, 33_760..34_520]);
        assert_eq!(batches(&levels(&[(30_000, 0)])), []);
        assert_eq!(batches(&[]), []);
    }

    #[test]
    fn music_is_left_out_like_a_pause() {
        let found = super::batches(&levels(&[(30_000, 3_000)]), &[0..12_000, 15_000..25_000]);
        assert_eq!(found, [Batch(vec![11_760..15_240, 24_760..30_000])]);

        let windows: Vec<_> = found[0].windows(4_000).map(|it| it.duration_ms()).collect();
        assert_eq!(windows, [4_000, 4_000, 720]);
    }

    #[test]
    fn quiet_speech_is_kept_where_the_rest_is_quieter() {
        assert_eq!(batches(&levels(&[(5_000, 5), (2_000, 100)]))[0].duration_ms(), 2_240);
        assert_eq!(level(&[100_i16, -100].map(i16::to_le_bytes).concat()), 100);
    }

    #[test]
    fn phrases_end_at_pauses_and_between_words() {
        let talk = [(2_000, 3_000), (8_000, 0), (9_000, 3_000), (20, 400), (8_980, 3_000)];
        let levels = levels(&talk);
        let spans: Vec<_> =
            phrases(&batches(&levels), &levels).into_iter().flat_map(|phrase| phrase.0).collect();
        assert_eq!(spans, [0..2_240, 9_760..19_000, 19_000..28_000]);
    }

    #[test]
    fn the_margin_of_a_sound_is_no_phrase_of_its_own() {
        let levels = levels(&[(9_000, 3_000), (20, 400), (2_880, 3_000), (5_000, 0)]);
        let spans: Vec<_> =
            phrases(&batches(&levels), &levels).into_iter().flat_map(|phrase| phrase.0).collect();
        assert_eq!(spans, [0..9_000, 9_000..12_140]);
    }

    #[test]
    fn a_long_talk_is_cut_between_words() {
        let found = batches(&levels(&[(290_000, 3_000), (20, 400), (109_980, 3_000)]));
        assert_eq!(found.iter().map(Batch::duration_ms).collect::<Vec<_>>(), [290_000, 110_000]);
    }
}
