//! Audio limiter: keeps the sum of the sources from clipping.

use super::Sample;

/// Up to here audio passes as it is.
const KNEE: f32 = 0.7;
/// Release rate: about 6 dB a second at blocks of 10 ms.
const RELEASE: f32 = 1.007;
/// Samples over which the volume is turned, so that it is not heard as a click.
const TURN: f32 = 96.0;

/// Turns the volume down when blocks are too loud, slowly up again, and rounds off what still
/// stands out.
#[derive(Debug)]
pub(super) struct Limiter {
    volume: f32,
}

impl Default for Limiter {
    fn default() -> Self {
        Self { volume: 1.0 }
    }
}

impl Limiter {
    /// Brings a block to -1.0..=1.0.
    pub(super) fn limit(&mut self, block: &mut [Sample]) {
        let peak = block.iter().flatten().fold(0.0_f32, |peak, sample| peak.max(sample.abs()));
        let most = if peak > KNEE { (KNEE + (peak - KNEE).min(0.2)) / peak } else { 1.0 };
        let target = (self.volume * RELEASE).min(1.0).min(most);
        let step = (target - self.volume) / TURN;
        let mut volume = self.volume;
        for sample in block.iter_mut() {
            if (target - volume) * step > 0.0 {
                volume += step;
            }
            *sample = sample.map(|value| soft_clip(value * volume));
        }
        self.volume = target;
    }
}

/// Leaves what is below the knee, and bends the rest so that it never passes 1.0.
fn soft_clip(value: f32) -> f32 {
    let over = value.abs() - KNEE;
    if over <= 0.0 {
        return value;
    }
    let room = 1.0 - KNEE;
    (KNEE + room * over / (over + room)).copysign(value)
}

#[cfg(test)]
mod tests {
    use super::Limiter;

    #[test]
    fn one_voice_passes_untouched_and_many_never_clip() {
        let wave =
            |loud: f32| (0..480).map(|at| [loud * (at as f32 * 0.1).sin(); 2]).collect::<Vec<_>>();
        let mut limiter = Limiter::default();
        let mut quiet = wave(0.6);
        limiter.limit(&mut quiet);
        assert_eq!(quiet, wave(0.6));
        for _ in 0..10 {
            let mut loud = wave(9.0);
            limiter.limit(&mut loud);
            assert!(loud.iter().flatten().all(|value| value.abs() <= 1.0));
        }
        let mut after = wave(0.6);
        for _ in 0..500 {
            after = wave(0.6);
            limiter.limit(&mut after);
        }
        assert_eq!(after, wave(0.6), "the volume comes back");
    }
}
