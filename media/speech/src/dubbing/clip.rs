//! The sound of one sentence. Pure.

use std::ops::RangeInclusive;

/// Those that voices have, in Hz.
pub(crate) const SAMPLE_RATES: RangeInclusive<u32> = 8_000..=96_000;
/// Samples below this share of the peak count as silence, which is -40 dB.
const SILENCE: f32 = 0.01;
/// A clip whose peak is lower has only noise, which must not be raised to the level of speech.
const PEAK_MIN: f32 = 0.001;
/// What is kept of the silence at each end, for soft consonants.
const MARGIN_MS: usize = 20;
/// The level of every sentence, as a root mean square: -20 dB.
const LEVEL: f32 = 0.1;
/// Leaves room for the video's own audio behind the voice.
const PEAK_MAX: f32 = 0.85;

/// Mono audio.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Clip {
    /// From -1 to 1.
    pub(crate) samples: Vec<f32>,
    /// Within [`SAMPLE_RATES`].
    pub(crate) sample_rate: u32,
}

impl Clip {
    /// From 16-bit samples, little-endian. Of several channels the first is taken.
    pub(crate) fn from_pcm(bytes: &[u8], channels: usize, sample_rate: u32) -> Self {
        let samples = bytes.as_chunks().0.iter().step_by(channels.max(1));
        let samples = samples.map(|sample| f32::from(i16::from_le_bytes(*sample)) / 32_768.0);
        Self { samples: samples.collect(), sample_rate }
    }

    /// `None`: it is no WAV file with 16-bit samples. A server that streams cannot state their
    /// length, so they may end before they should, or state 0.
    pub(crate) fn from_wav(file: &[u8]) -> Option<Self> {
        let mut rest = file.strip_prefix(b"RIFF")?.get(4..)?.strip_prefix(b"WAVE")?;
        let mut format = None;
        loop {
            let (name, after) = rest.split_first_chunk::<4>()?;
            let (length, body) = after.split_first_chunk()?;
            let length = u32::from_le_bytes(*length) as usize;

            match name {
                b"fmt " => format = pcm_format(body),
                b"data" => {
                    let (channels, sample_rate) = format?;
                    let samples = body.get(..length).filter(|_| length > 0).unwrap_or(body);
                    return Some(Self::from_pcm(samples, channels, sample_rate));
                }
                _ => {}
            }
            rest = body.get(length.checked_next_multiple_of(2)?..)?;
        }
    }

    /// Without silence at its ends, and as loud as every other sentence. A silent one gets empty.
    pub(crate) fn tidied(self) -> Self {
        let peak = self.samples.iter().fold(0.0, |peak, sample| sample.abs().max(peak));
        let is_sound = |sample: &f32| peak >= PEAK_MIN && sample.abs() > peak * SILENCE;
        let margin = self.sample_rate as usize * MARGIN_MS / 1_000;
        let first =
            self.samples.iter().position(is_sound).map_or(0, |at| at.saturating_sub(margin));
        let end = self.samples.iter().rposition(is_sound).map_or(0, |at| at + 1 + margin);
        let sound = self.samples.get(first..end.min(self.samples.len())).unwrap_or_default();

        let power = sound.iter().map(|sample| sample * sample).sum::<f32>() / sound.len() as f32;
        let gain = (LEVEL / power.sqrt()).min(PEAK_MAX / peak);
        Self { samples: sound.iter().map(|sample| sample * gain).collect(), ..self }
    }
}

/// Samples as [`Clip::from_pcm`] reads them.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates, as clipping should")]
pub(crate) fn to_pcm(samples: &[f32]) -> Vec<u8> {
    samples.iter().flat_map(|sample| ((sample * 32_767.0) as i16).to_le_bytes()).collect()
}

/// The channels and the sample rate in the chunk `fmt `.
fn pcm_format(chunk: &[u8]) -> Option<(usize, u32)> {
    let short = |at: usize| Some(u16::from_le_bytes(*chunk.get(at..)?.first_chunk()?));
    let sample_rate = u32::from_le_bytes(*chunk.get(4..)?.first_chunk()?);

    // The second is the extensible format.
    let is_pcm = matches!(short(0)?, 1 | 0xfffe) && short(14)? == 16;
    (is_pcm && SAMPLE_RATES.contains(&sample_rate)).then_some((short(2)?.into(), sample_rate))
}

#[cfg(test)]
mod tests {
    use super::Clip;

    fn wav(bits: u8, stated_bytes: u32) -> Vec<u8> {
        let format = b"RIFF\0\0\0\0WAVEfmt \x10\0\0\0\x01\0\x02\0\xc0\x5d\0\0\0\0\0\0\x04\0";
        let odd_chunk = b"\0LIST\x01\0\0\0x\0data";
        let samples = b"\0\x40\0\0\0\xc0\0\0";
        [&format[..], &[bits], odd_chunk, &stated_bytes.to_le_bytes(), samples].concat()
    }

    #[test]
    fn a_wav_file_is_read_also_if_it_was_streamed() {
        let expected = Clip { samples: vec![0.5, -0.5], sample_rate: 24_000 };
        for stated_bytes in [8, 0, u32::MAX] {
            assert_eq!(Clip::from_wav(&wav(16, stated_bytes)).as_ref(), Some(&expected));
        }

        assert_eq!(Clip::from_wav(&wav(32, 8)), None);
        assert!((0..54).all(|length| Clip::from_wav(&wav(16, 8)[..length]).is_none()));
    }

    #[test]
    fn a_sentence_loses_its_silence_and_gets_the_usual_level() {
        let tidied = |level| {
            let samples = [[0.0; 8_000], [level; 8_000], [0.0; 8_000]].concat();
            Clip { samples, sample_rate: 8_000 }.tidied().samples
        };

        for samples in [0.01, 0.9].map(tidied) {
            assert_eq!(samples.len(), 8_320);
            assert!((samples[160] - 0.1).abs() < 0.01);
        }
        assert!(tidied(0.0001).is_empty());
    }
}
