//! The spectrum of a short piece of audio. Pure.

use std::f32::consts::{PI, TAU};

/// The points of the transform. At 16 kHz a bin has 15.6 Hz.
const POINTS: usize = 1_024;

/// A fast Fourier transform behind a Hann window.
#[derive(Debug)]
pub(crate) struct Spectrum {
    window: Vec<f32>,
    /// Sine and cosine of each step of half a turn.
    twiddles: Vec<(f32, f32)>,
    /// Real and imaginary parts.
    values: Vec<[f32; 2]>,
}

impl Spectrum {
    /// For pieces of at most 1024 samples.
    pub(crate) fn new(samples: usize) -> Self {
        let weight = |at: usize| (PI * at as f32 / (samples - 1) as f32).sin().powi(2);
        let twiddle = |step: usize| (-TAU * step as f32 / POINTS as f32).sin_cos();
        Self {
            window: (0..samples).map(weight).collect(),
            twiddles: (0..POINTS / 2).map(twiddle).collect(),
            values: vec![[0.0; 2]; POINTS],
        }
    }

    /// The magnitude of each bin, from 0 Hz up.
    pub(crate) fn magnitudes(&mut self, samples: &[f32]) -> impl Iterator<Item = f32> + use<'_> {
        for (index, value) in self.values.iter_mut().enumerate() {
            let at = index.reverse_bits() >> (usize::BITS - POINTS.ilog2());
            let weighted = samples.get(at).zip(self.window.get(at));
            *value = [weighted.map_or(0.0, |(sample, weight)| sample * weight), 0.0];
        }

        for half in (0..POINTS.ilog2()).map(|stage| 1_usize << stage) {
            for block in self.values.chunks_exact_mut(2 * half) {
                let (evens, odds) = block.split_at_mut(half);
                let twiddles = self.twiddles.iter().step_by(POINTS / 2 / half);
                for ((even, odd), (sine, cosine)) in evens.iter_mut().zip(odds).zip(twiddles) {
                    let turned = [odd[0] * cosine - odd[1] * sine, odd[0] * sine + odd[1] * cosine];
                    *odd = [even[0] - turned[0], even[1] - turned[1]];
                    *even = [even[0] + turned[0], even[1] + turned[1]];
                }
            }
        }
        self.values.iter().map(|[real, imaginary]| real.hypot(*imaginary))
    }
}

#[cfg(test)]
mod tests {
    use super::{Spectrum, TAU};

    #[test]
    fn a_tone_is_in_its_bin_alone() {
        let tone: Vec<_> = (0..640).map(|at| (TAU * 64.0 * at as f32 / 1_024.0).sin()).collect();
        let bins: Vec<_> = Spectrum::new(640).magnitudes(&tone).take(512).collect();

        assert!((bins[64] - 160.0).abs() < 1.0, "{}", bins[64]);
        assert!(bins.iter().enumerate().all(|(bin, it)| bin.abs_diff(64) < 8 || *it < 1.0));
    }
}
