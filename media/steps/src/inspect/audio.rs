//! Rules over the measurements of short windows of audio.

use std::ops::Range;

use crate::inspect::{
    catalogue::Kind,
    episodes::{Episodes, Verdict},
};

/// A peak above this, in dBFS, is at full scale.
const FULL_SCALE_DB: f64 = -0.1;

/// The measurements of a window.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Window {
    /// RMS, in dBFS.
    pub(crate) level: f64,
    /// In dBFS, with the gain of the measurement.
    pub(crate) peak: f64,
    /// How many of 100 samples are at the peak.
    pub(crate) at_peak: f64,
    /// The correlation of left and right, from -1 to 1.
    pub(crate) phase: f64,
}

pub(crate) fn judge(time: &Range<f64>, window: &Window, episodes: &mut Episodes) {
    let limit = |kind| episodes.settings.threshold(kind);
    // Music and speech reach their peaks now and then, so a window without one ends nothing.
    let now_and_then = |verdict: Verdict| if verdict.holds() { verdict } else { Verdict::Unsure };
    let silent = Verdict::of(limit(Kind::NoVoice) - window.level, 6.0);
    let quiet = Verdict::of(limit(Kind::LowVoice) - window.level, 4.0).unless(silent.holds());
    let clipped = Verdict::of(window.at_peak - limit(Kind::AudioClipping), 5.0)
        .unless(window.peak < FULL_SCALE_DB);
    let loud = if !clipped.holds() {
        Verdict::of(window.level - limit(Kind::HighVoice), 2.0)
    } else if episodes.settings.is_on(Kind::AudioClipping) {
        Verdict::Unsure
    } else {
        clipped.clone()
    };
    let opposed =
        Verdict::of(limit(Kind::AudioOutOfPhase) - window.phase, 0.1).unless(silent.holds());
    for (kind, verdict) in [
        (Kind::NoVoice, silent),
        (Kind::LowVoice, quiet),
        (Kind::AudioClipping, now_and_then(clipped)),
        (Kind::HighVoice, now_and_then(loud)),
        (Kind::AudioOutOfPhase, opposed),
    ] {
        episodes.judge(kind, time.clone(), verdict);
    }
}

/// White noise has a flatness of 0.84, pink noise 0.68, and speech mostly less than 0.5. `level` is
/// in dBFS: the floor of a quiet room is noise too, but no fault.
pub(crate) fn judge_noise(time: &Range<f64>, flatness: f64, level: f64, episodes: &mut Episodes) {
    let limit = |kind| episodes.settings.threshold(kind);
    let verdict =
        Verdict::of(flatness - limit(Kind::AudioNoise), 0.1).unless(level < limit(Kind::LowVoice));
    episodes.judge(Kind::AudioNoise, time.clone(), verdict);
}
