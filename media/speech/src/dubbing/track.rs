//! Puts the sentences of a dub in a row. Pure.

use media_model::{cue::clock, findings::Findings};

use crate::dubbing::{
    clip::{Clip, to_pcm},
    tempo,
    timing::{self, LATE_MS, Next},
};

/// The speech so far.
#[derive(Debug, Default)]
pub(crate) struct Track {
    /// When the last sentence ends.
    spoken_ms: u32,
    sentences: usize,
    /// The cues of the sentences that begin late.
    late: Vec<u32>,
    /// Those of the sentences for which the engine gave no sound.
    silent: Vec<u32>,
    /// Those of the sentences that do not end before the video does.
    cut: Vec<u32>,
}

/// Samples for the file of speech.
pub(crate) struct Passage {
    /// Where they belong. What no passage covers is silent.
    pub(crate) offset_bytes: u64,
    pub(crate) pcm: Vec<u8>,
}

impl Track {
    /// Adds the next sentence. `None`: there is nothing to hear of it.
    pub(crate) fn add(
        &mut self,
        cue_ms: u32,
        clip: Clip,
        next: Next,
        end_ms: u32,
    ) -> Option<Passage> {
        let Clip { mut samples, sample_rate } = clip.tidied();
        if samples.is_empty() {
            self.silent.push(cue_ms);
            return None;
        }

        let milliseconds = |samples: &[f32]| {
            let ms = (samples.len() as u64 * 1_000).div_ceil(sample_rate.into());
            u32::try_from(ms).unwrap_or(u32::MAX)
        };
        let placement = timing::place(cue_ms, milliseconds(&samples), self.spoken_ms, next);
        if placement.speed > 1.0 {
            samples = tempo::faster(&samples, sample_rate, placement.speed);
        }
        self.spoken_ms = placement.start_ms.saturating_add(milliseconds(&samples));

        self.cut.extend((self.spoken_ms > end_ms).then_some(cue_ms));
        if placement.start_ms >= end_ms {
            return None;
        }
        self.sentences += 1;
        self.late.extend((placement.start_ms.saturating_sub(cue_ms) > LATE_MS).then_some(cue_ms));

        let offset_bytes = u64::from(placement.start_ms) * u64::from(sample_rate) / 1_000 * 2;
        Some(Passage { offset_bytes, pcm: to_pcm(&samples) })
    }

    /// Notes a sentence whose cue begins after the video's end.
    pub(crate) fn skip(&mut self, cue_ms: u32) {
        self.cut.push(cue_ms);
    }

    pub(crate) const fn spoken_ms(&self) -> u32 {
        self.spoken_ms
    }

    pub(crate) fn findings(&self) -> Findings {
        Findings {
            sentences: Findings::count(self.sentences),
            late_sentences: Findings::count(self.late.len()),
            ..Findings::default()
        }
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        let kinds = [
            (&self.late, "begin late", "shorten the subtitles before them"),
            (&self.silent, "the voice has no sound for", "check their language"),
            (&self.cut, "the video's end cuts off", "shorten or move them"),
        ];
        let warning = |(cues, what, remedy): (&Vec<u32>, &str, &str)| {
            let first = clock(u64::from(*cues.first()?), '.');
            Some(format!("sentences that {what}: {}, the first at {first}; {remedy}", cues.len()))
        };
        kinds.into_iter().filter_map(warning).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{Clip, Next, Track};

    #[test]
    fn what_is_late_silent_or_cut_off_is_counted_and_named() {
        let mut track = Track::default();
        let mut add = |cue_ms, seconds: usize, next| {
            let clip = Clip { samples: vec![0.5; seconds * 8_000], sample_rate: 8_000 };
            track.add(cue_ms, clip, next, 10_000).map(|passage| passage.offset_bytes / 16)
        };

        assert_eq!(add(0, 6, Next::Sentence(2_000)), Some(0));
        assert!((4_050..4_150).contains(&add(2_000, 1, Next::Sentence(7_000)).unwrap()));
        assert_eq!(add(7_000, 0, Next::Sentence(9_000)), None);
        assert_eq!(add(9_000, 3, Next::End(10_000)), Some(8_800));

        let found = track.findings();
        assert_eq!((found.sentences, found.late_sentences), (Some(3), Some(1)));
        assert_eq!(
            track.warnings(),
            [
                "sentences that begin late: 1, the first at 00:00:02.000; shorten the subtitles \
                 before them",
                "sentences that the voice has no sound for: 1, the first at 00:00:07.000; check \
                 their language",
                "sentences that the video's end cuts off: 1, the first at 00:00:09.000; shorten or \
                 move them",
            ]
        );
    }
}
