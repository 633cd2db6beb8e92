//! Measures steady noise in the pauses of audio, and has `afftdn` subtract it. Without the noise's
//! level and spectrum that filter does next to nothing.

use std::f64::consts::TAU;

use media_model::step::Strength;

/// The samples of an excerpt: 43 ms at 48 kHz, which fits between two words.
pub(crate) const EXCERPT_SAMPLES: usize = 2_048;
/// The excerpts that are spread over the audio.
pub(crate) const EXCERPTS_MAX: u32 = 1_000;
/// The most that is read of the file of `measure::excerpts`.
pub(crate) const EXCERPTS_BYTES_MAX: u64 = EXCERPTS_MAX as u64 * EXCERPT_SAMPLES as u64 * 4;
/// The quietest one in so many excerpts is taken for a pause.
const PAUSE_SHARE: usize = 12;
/// Below -90 dB an excerpt is muted, and says nothing of the noise.
const MUTED_POWER: f64 = 1e-9;
/// Pauses are at least 6 dB below the loud passages. Otherwise they are the signal itself.
const PAUSE_RATIO_MIN: f64 = 4.0;
/// The centres of the bands of `afftdn`, in Hz.
const BANDS: [u32; 15] =
    [80, 125, 195, 290, 440, 660, 1_000, 1_500, 2_250, 3_350, 5_000, 7_500, 11_200, 16_000, 24_000];
/// Where a band is measured, as multiples of its centre. The median leaves a tone out.
const PROBES: [f64; 5] = [0.84, 0.92, 1.0, 1.08, 1.16];

/// The noise of some audio, and how much of it is removed.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Denoiser {
    /// For each band, the dB of white noise that has the same density.
    levels: [f64; BANDS.len()],
    strength: Strength,
}

impl Denoiser {
    /// From the file of `measure::excerpts`. `None`: the audio has no pauses that have noise.
    pub(crate) fn measure(file: &[u8], sample_rate: u32, strength: Strength) -> Option<Self> {
        let samples =
            file.as_chunks::<4>().0.iter().map(|bytes| f64::from(f32::from_le_bytes(*bytes)));
        let samples: Vec<_> = samples.collect();
        let power =
            |excerpt: &[f64]| excerpt.iter().map(|it| it * it).sum::<f64>() / excerpt.len() as f64;
        let excerpts = samples.as_chunks::<EXCERPT_SAMPLES>().0.iter();
        let mut excerpts: Vec<(f64, &[f64; EXCERPT_SAMPLES])> =
            excerpts.map(|excerpt| (power(excerpt), excerpt)).collect();
        excerpts.retain(|(power, _)| power.is_finite() && *power > MUTED_POWER);
        excerpts.sort_by(|one, other| one.0.total_cmp(&other.0));

        let count = excerpts.len().div_ceil(PAUSE_SHARE);
        let pauses = excerpts.get(..count)?;
        let (loud, _) = excerpts.get(excerpts.len() - count)?;
        if pauses.last()?.0 * PAUSE_RATIO_MIN > *loud {
            return None;
        }

        let pauses: Vec<_> = pauses.iter().map(|(_, excerpt)| excerpt.as_slice()).collect();
        let level = |centre: u32| {
            let cycles =
                |probe: f64| (f64::from(centre) * probe / f64::from(sample_rate)).min(0.48);
            let mut densities = PROBES.map(|probe| density(&pauses, cycles(probe)));
            densities.sort_by(f64::total_cmp);
            let [_, _, median, _, _] = densities;
            10.0 * median.max(1e-12).log10()
        };
        Some(Self { levels: BANDS.map(level), strength })
    }

    pub(super) fn filters(&self, sample_rate: u32) -> String {
        // The most that a band is lowered, and what is added to the measured noise, in dB.
        let (reduction, excess) = match self.strength {
            Strength::Weak => (6, 0.0),
            Strength::Medium => (12, 3.0),
            Strength::Strong => (24, 5.0),
        };
        let mean = self.levels.iter().sum::<f64>() / self.levels.len() as f64;
        let floor = (mean + excess).clamp(-80.0, -20.0).round();
        let band = |level: f64| format!("{:.0}", (level + excess - floor).clamp(-24.0, 24.0));
        let bands = self.levels.map(band).join("|");

        // The filter is late by two of its steps of 12.5 ms, and drops as much at the end.
        let delay = sample_rate / 80 * 2;
        format!(
            "apad=pad_len={delay},afftdn=nr={reduction}:nf={floor}:nt=custom:bn={bands},\
             atrim=start_sample={delay},asetpts=PTS-round({delay}/SR/TB)"
        )
    }
}

/// The mean power density of excerpts at a frequency in cycles a sample, through a Hann window.
fn density(excerpts: &[&[f64]], cycles: f64) -> f64 {
    let length = EXCERPT_SAMPLES as f64;
    let wave = |index: usize| {
        let window = 0.5 - 0.5 * (TAU * index as f64 / length).cos();
        let (sine, cosine) = (TAU * cycles * index as f64).sin_cos();
        (window * sine, window * cosine)
    };
    let waves: Vec<_> = (0..EXCERPT_SAMPLES).map(wave).collect();

    let energy = |excerpt: &&[f64]| {
        let (odd, even) = excerpt.iter().zip(&waves).fold((0.0, 0.0), |sums, (sample, wave)| {
            (sums.0 + sample * wave.0, sums.1 + sample * wave.1)
        });
        odd * odd + even * even
    };
    // The squares of the window add up to three eighths of its length.
    excerpts.iter().map(energy).sum::<f64>() / excerpts.len() as f64 / (length * 0.375)
}

#[cfg(test)]
mod tests {
    use super::{Denoiser, EXCERPT_SAMPLES, Strength};

    /// White noise of -40 dB, with a loud tone in the excerpts that `has_tone`.
    fn measure(has_tone: impl Fn(usize) -> bool) -> Option<Denoiser> {
        let mut state = 1_u32;
        let sample = |index: usize| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let noise = (state as f32 / u32::MAX as f32 - 0.5) * 0.034_6;
            let tone = if has_tone(index / EXCERPT_SAMPLES) { 0.3 } else { 0.0 };
            (noise + tone * (index as f32 * 0.1).sin()).to_le_bytes()
        };
        let file: Vec<_> = (0..200 * EXCERPT_SAMPLES).flat_map(sample).collect();
        Denoiser::measure(&file, 48_000, Strength::Medium)
    }

    #[test]
    fn the_noise_is_measured_in_the_pauses() {
        let levels = measure(|excerpt| excerpt % 4 > 0).unwrap().levels;
        assert!(levels.iter().all(|level| (level + 40.0).abs() < 2.5), "{levels:?}");
    }

    #[test]
    fn audio_without_pauses_silence_and_garbage_give_no_measurement() {
        assert_eq!(measure(|_| true), None);
        for file in [&[][..], &[0; 100_000], &[0xff; 100_000]] {
            assert_eq!(Denoiser::measure(file, 48_000, Strength::Weak), None);
        }
    }
}
