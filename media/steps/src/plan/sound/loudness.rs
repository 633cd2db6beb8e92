//! Loudness as ITU-R BS.1770-4 measures it, and the gain that reaches a target.
//!
//! The gain is constant, and a limiter follows only if peaks would pass the ceiling. `loudnorm`
//! would then compress everything instead.

use std::collections::BTreeMap;

use media_model::step::Loudness;

use crate::number::whole;

/// Unless they are given, in LUFS and dBTP.
const TARGET: f64 = -16.0;
const CEILING: f64 = -1.5;
/// Quieter blocks do not count, in LUFS; nor do those so many LU below the mean of the others.
const ABSOLUTE_GATE: f64 = -70.0;
const RELATIVE_GATE: f64 = 10.0;
/// More gain would only raise noise, in dB.
const GAIN_DB_MAX: f64 = 40.0;
/// The most that the limiter's loss is made up for, in dB. Beyond that it distorts.
const MAKE_UP_DB_MAX: f64 = 12.0;
/// The limiter aims so many dB lower, since resampling raises peaks a little.
const HEADROOM_DB: f64 = 0.3;
/// At this rate, the peaks of samples are nearly the true ones.
const OVERSAMPLED_HZ: u32 = 192_000;
pub(crate) const BLOCK_KEY: &str = "lavfi.r128.M";
pub(crate) const PEAK_KEY: &str = "lavfi.r128.true_peak";

/// Adds up the log of `measure::block_loudness`.
#[derive(Debug, Default)]
pub(crate) struct Meter {
    /// The number of blocks by their hundredths of LU above the absolute gate, up to 100 LU.
    blocks: BTreeMap<u32, u64>,
    /// 1 is full scale.
    peak: f64,
}

/// What a [`Meter`] has found.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Level {
    pub(crate) lufs: f64,
    /// In dBTP.
    peak: f64,
}

impl Meter {
    pub(crate) fn read(&mut self, line: &str) {
        let Some((key, value)) = line.split_once('=') else { return };
        let Some(value) = value.trim().parse::<f64>().ok().filter(|it| it.is_finite()) else {
            return;
        };

        if key == PEAK_KEY {
            self.peak = self.peak.max(value);
        } else if key == BLOCK_KEY && value > ABSOLUTE_GATE {
            let step = whole((value - ABSOLUTE_GATE).min(100.0) * 100.0);
            *self.blocks.entry(step).or_default() += 1;
        }
    }

    /// `None`: the audio is silent, or shorter than a block of 0.4 s.
    pub(crate) fn level(&self) -> Option<Level> {
        let lufs = self.mean_above(self.mean_above(ABSOLUTE_GATE)? - RELATIVE_GATE)?;
        // The log has three decimals.
        Some(Level { lufs, peak: 20.0 * (self.peak + 0.000_5).log10() })
    }

    fn mean_above(&self, gate: f64) -> Option<f64> {
        let mut energy = 0.0;
        let mut count = 0;
        for (step, blocks) in self.blocks.range(whole((gate - ABSOLUTE_GATE) * 100.0)..) {
            let lufs = f64::from(*step) / 100.0 + ABSOLUTE_GATE;
            energy += *blocks as f64 * 10_f64.powf(lufs / 10.0);
            count += blocks;
        }
        (count > 0).then(|| 10.0 * (energy / count as f64).log10())
    }
}

/// A constant gain, and the limiter behind it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Gain {
    db: f64,
    /// The most that `db` is raised to.
    db_max: f64,
    /// In dBTP. `None`: no peak needs a limiter.
    ceiling: Option<f64>,
}

/// The LUFS that are asked for.
pub(crate) fn target(loudness: Loudness) -> f64 {
    loudness.lufs.unwrap_or(TARGET)
}

impl Gain {
    /// For audio that has this level.
    pub(crate) fn new(level: Level, loudness: Loudness) -> Self {
        let db = (target(loudness) - level.lufs).min(GAIN_DB_MAX);
        let ceiling = loudness.true_peak.unwrap_or(CEILING);
        Self {
            db,
            db_max: (db + MAKE_UP_DB_MAX).min(GAIN_DB_MAX),
            ceiling: (level.peak + db > ceiling).then_some(ceiling),
        }
    }

    /// The LUFS that it gives audio of this level. `None`: only a measurement tells, because the
    /// limiter takes some away.
    pub(crate) fn result(self, level: Level) -> Option<f64> {
        self.ceiling.is_none().then_some(level.lufs + self.db)
    }

    /// The next try, after this one fell short by so many LU. `None`: there is no more to gain.
    pub(crate) fn raised(self, shortfall: f64) -> Option<Self> {
        // The limiter takes a part of each further dB too.
        let db = (self.db + shortfall * 1.4).min(self.db_max);
        ((db - self.db).abs() > 0.05).then_some(Self { db, ..self })
    }

    pub(super) fn filters(self, sample_rate: u32) -> String {
        let volume = format!("volume={:.2}dB", self.db);
        let Some(ceiling) = self.ceiling else { return volume };

        let limit = 10_f64.powf((ceiling - HEADROOM_DB) / 20.0);
        format!(
            "{volume},aresample={OVERSAMPLED_HZ},alimiter=limit={limit:.4}:level=0:latency=1,\
             aresample={sample_rate}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::{Gain, Level, Loudness, Meter};

    fn level(blocks: &[&str], peak: &str) -> Option<Level> {
        let mut meter = Meter::default();
        blocks.iter().for_each(|block| meter.read(&format!("lavfi.r128.M={block}")));
        meter.read(&format!("lavfi.r128.true_peak={peak}"));
        meter.level()
    }

    #[test]
    fn silence_and_quiet_passages_do_not_count() {
        let level = level(&["-120.7", "-20", "-26", "-50", "nan"], "0.5").unwrap();
        assert!((level.lufs + 22.04).abs() < 0.01 && (level.peak + 6.01).abs() < 0.01, "{level:?}");
    }

    #[test]
    fn silence_has_no_level() {
        assert_eq!(level(&["-163.1", "-inf"], "0.000"), None);
    }

    #[test]
    fn a_limiter_follows_only_where_peaks_would_pass_the_ceiling() {
        let filters =
            |lufs, peak| Gain::new(Level { lufs, peak }, Loudness::default()).filters(44_100);
        assert_eq!(filters(-26.0, -12.0), "volume=10.00dB");
        assert_eq!(filters(-69.0, -60.0), "volume=40.00dB");
        assert!(filters(-26.0, -11.0).contains("alimiter"));
    }

    #[test]
    fn the_loss_in_the_limiter_is_made_up_for_only_so_far() {
        let gain = Gain::new(Level { lufs: -20.0, peak: 0.0 }, Loudness::default());
        let utmost = gain.raised(30.0).unwrap();
        assert!(utmost.filters(48_000).starts_with("volume=16.00dB"));
        assert_eq!(utmost.raised(20.0), None);
    }
}
