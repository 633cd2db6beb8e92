//! Measures audio, to plan its denoising and its loudness.

use std::io;

use media_model::{
    Fault,
    info::AudioStream,
    step::{AudioEncoding, Loudness, Strength},
};
use platform_runtime::spawn;

use crate::{
    plan::{
        audio::AudioPlan,
        measure,
        part::Part,
        sound::{
            AudioCorrection,
            loudness::{self, Gain, Level, Meter},
            noise::{Denoiser, EXCERPTS_BYTES_MAX},
        },
    },
    work::StepWork,
};

const EXCERPTS_FILE: &str = "excerpts";
/// The measurements of audio behind the limiter, each of which decodes it again.
const LIMITED_PASSES_MAX: u32 = 4;
/// So many LU from the target are near enough; and from so many on, the step warns.
const NEAR_LU: f64 = 0.3;
const MISSED_LU: f64 = 1.0;

/// What `encoding` asks to be done to one audio stream of a part.
pub(super) async fn correction(
    encoding: &AudioEncoding,
    part: Part<'_>,
    stream: &AudioStream,
    plan: &AudioPlan,
    warnings: &mut Vec<String>,
    work: &StepWork<'_>,
) -> Result<AudioCorrection, Fault> {
    let mut alone = part.source.clone();
    alone.info.audio = vec![stream.clone()];
    let mut part = Part { source: &alone, ..part };
    let name = format!("the audio of stream {}", stream.index);

    if encoding.denoise {
        let strength = encoding.denoise_strength.unwrap_or(Strength::Medium);
        part.correction.denoiser = denoiser(&part, plan, strength, work).await?;
        if part.correction.denoiser.is_none() {
            let cause = "has no pauses in which noise can be measured, so it was not denoised";
            warnings.push(format!("audio.denoise: {name} {cause}"));
        }
    }

    let Some(loudness) = encoding.loudness else { return Ok(part.correction) };
    let Some((gain, lufs)) = gain(part, plan, loudness, work).await? else {
        let cause = "is silent or too short to measure, so it keeps its level";
        warnings.push(format!("audio.loudness: {name} {cause}"));
        return Ok(part.correction);
    };
    if (lufs - loudness::target(loudness)).abs() > MISSED_LU {
        let cause = "more gain would distort it or raise its noise";
        warnings.push(format!("audio.loudness: {name} reaches {lufs:.1} LUFS; {cause}"));
    }
    Ok(AudioCorrection { gain: Some(gain), ..part.correction })
}

async fn denoiser(
    part: &Part<'_>,
    plan: &AudioPlan,
    strength: Strength,
    work: &StepWork<'_>,
) -> Result<Option<Denoiser>, Fault> {
    let command = measure::excerpts(part, plan, EXCERPTS_FILE);
    work.workspace.run(&command.program(part.seconds, 0.0..0.0)).await?;

    let excerpts = work.read_start(EXCERPTS_FILE, EXCERPTS_BYTES_MAX).await?;
    let sample_rate = plan.sample_rate;
    let measure = move || Denoiser::measure(&excerpts, sample_rate, strength);
    Ok(spawn::blocking(measure).await.map_err(io::Error::from)?)
}

/// The gain, and the LUFS that it gives. `None`: the audio is silent.
async fn gain(
    mut part: Part<'_>,
    plan: &AudioPlan,
    loudness: Loudness,
    work: &StepWork<'_>,
) -> Result<Option<(Gain, f64)>, Fault> {
    let Some(level) = measure(&part, plan, work).await? else { return Ok(None) };
    let mut gain = Gain::new(level, loudness);
    if let Some(lufs) = gain.result(level) {
        return Ok(Some((gain, lufs)));
    }

    let mut measured = None;
    for _ in 0..LIMITED_PASSES_MAX {
        part.correction.gain = Some(gain);
        let Some(Level { lufs, .. }) = measure(&part, plan, work).await? else { break };
        measured = Some((gain, lufs));

        let shortfall = loudness::target(loudness) - lufs;
        let Some(next) = gain.raised(shortfall).filter(|_| shortfall.abs() > NEAR_LU) else {
            break;
        };
        gain = next;
    }
    Ok(measured)
}

async fn measure(
    part: &Part<'_>,
    plan: &AudioPlan,
    work: &StepWork<'_>,
) -> Result<Option<Level>, Fault> {
    let program = measure::block_loudness(part, plan).program(part.seconds, 0.0..0.0);
    let mut meter = Meter::default();
    work.workspace.run_with_log(&program, |line| meter.read(line)).await?;
    Ok(meter.level())
}
