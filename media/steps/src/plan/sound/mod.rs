//! Corrections of audio, which are planned from measurements of it.
//!
//! Codemap: `noise` its spectrum and removal; `loudness` its measurement and the gain.

pub(crate) mod loudness;
pub(crate) mod noise;

use self::{loudness::Gain, noise::Denoiser};
use super::{
    assembly::limit,
    audio::AudioPlan,
    command::{Chain, FfmpegCommand},
    part::Part,
};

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

/// A command that gives the first audio of a part, as it is corrected so far, to these filters and
/// then to this output.
fn measuring(part: &Part<'_>, plan: &AudioPlan, filters: &str, output: &str) -> FfmpegCommand {
    let mut command = FfmpegCommand::default();
    let opened = part.open(&mut command, "");
    let stream = part.source.audio().map_or(0, |stream| stream.index);

    let audio = opened.audio(stream).then(format_args!("atrim=end={:.6}", limit(part)));
    command.map(part.correction.apply(audio, plan).then(filters));
    command.output(output);
    command
}
