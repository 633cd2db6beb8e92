//! The commands that measure audio, for its corrections in `sound`.

use super::{
    audio::AudioPlan,
    command::FfmpegCommand,
    part::{Part, limit},
    sound::{
        loudness::{BLOCK_KEY, PEAK_KEY},
        noise::{EXCERPT_SAMPLES, EXCERPTS_MAX},
    },
};
use crate::number::whole;

/// Writes excerpts of a part to `file`, as mono floats.
pub(crate) fn excerpts(part: &Part<'_>, plan: &AudioPlan, file: &str) -> FfmpegCommand {
    let all = part.seconds * f64::from(plan.sample_rate) / EXCERPT_SAMPLES as f64;
    let stride = whole((all / f64::from(EXCERPTS_MAX)).ceil()).max(1);
    let filters = format!(
        "aformat=f=flt,aresample,aformat=f=flt:cl=mono,asetnsamples={EXCERPT_SAMPLES},\
         aselect='not(mod(n,{stride}))'"
    );
    measuring(part, plan, &filters, &format!("-f f32le {file}"))
}

/// Logs the loudness of each block of a part, and its true peak, for a `Meter`. FFmpeg's own
/// total would start over where the audio changes its format.
pub(crate) fn block_loudness(part: &Part<'_>, plan: &AudioPlan) -> FfmpegCommand {
    let print = |key| format!("ametadata=print:key={key}:direct=1:file='pipe\\:2'");
    let filters = format!("ebur128=peak=true:metadata=1,{},{}", print(BLOCK_KEY), print(PEAK_KEY));
    measuring(part, plan, &filters, "-f null -")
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
