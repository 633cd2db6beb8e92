//! Corrections of audio, which are planned from measurements of it.
//!
//! Codemap: `noise` its spectrum and removal; `loudness` its measurement and the gain.

pub(crate) mod loudness;
pub(crate) mod noise;

use self::{loudness::Gain, noise::Denoiser};
use super::{audio::AudioPlan, command::Chain};

/// What is done to audio that has the rate and the channels of its result.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct AudioCorrection {
    pub(crate) denoiser: Option<Denoiser>,
    pub(crate) gain: Option<Gain>,
}

impl AudioCorrection {
    /// The filters that bring audio to the format of a plan, and then correct it.
    pub(crate) fn filters(&self, plan: &AudioPlan) -> String {
        let denoising = self.denoiser.map(|denoiser| denoiser.filters(plan.sample_rate));
        let gain = self.gain.map(|gain| gain.filters(plan.sample_rate));
        let filters = [Some(plan.format()), denoising, gain];
        filters.into_iter().flatten().collect::<Vec<_>>().join(",")
    }

    pub(crate) fn apply(&self, audio: Chain, plan: &AudioPlan) -> Chain {
        audio.then(self.filters(plan))
    }
}
