//! Transcodes with watermarks or mosaics, as the version that an asset's viewers get.
//!
//! A signature opens a whole asset, and only marked renditions hide its original. Tencent's APIs
//! have no field that asks for those, so the transcodes imply them.

use media_model::{
    asset::{AssetFile, FileRole},
    json,
    location::{MediaInput, MediaOutput},
    step::{Adaptive, PictureFilters, StepKind, Transcode},
    task::{NewStep, NewTask, Template},
    unit::Seconds,
};
use serde_json::{Value, json};

use super::analysis::Analysis;

/// Adds the usual renditions, if any video that a task makes of the whole asset has marks. They get
/// the watermarks of the largest video that has some, and every video's mosaics. `templates` are
/// those of transcodes, and `files` the asset's.
pub(crate) fn stream_marks(task: &mut NewTask, templates: &[Template], files: &[&AssetFile]) {
    let kept = Vec::from_iter(task.steps.iter().filter(|step| is_for_library(task, step)));
    if kept.iter().any(|step| step.kind == StepKind::Adaptive) {
        return;
    }

    let is_whole = |it: &Transcode| {
        it.keeps_times(Seconds(f64::MAX)) && !it.remove_video && !it.container.is_audio()
    };
    let mut transcodes = Vec::new();
    for step in kept {
        let Some(transcode) = transcode_of(step, templates).filter(is_whole) else { continue };
        let PictureFilters { watermarks, erase, .. } = &transcode.picture;
        // What an analysis has erased is to be looked at first.
        if !(watermarks.is_empty() && erase.is_empty()) && Analysis::of(&json!(step)).is_none() {
            transcodes.push(transcode);
        }
    }

    // One that gives no size has the original's.
    let size = |it: &Transcode| it.video.height.or(it.video.width).unwrap_or(u32::MAX);
    transcodes.sort_by_key(size);
    let Some(largest) = transcodes.last() else { return };

    let mut picture = PictureFilters::default();
    for Transcode { picture: own, .. } in &transcodes {
        if !own.watermarks.is_empty() {
            picture.watermarks.clone_from(&own.watermarks);
        }
        for area in &own.erase {
            if !picture.erase.contains(area) {
                picture.erase.push(area.clone());
            }
        }
    }

    // Renditions that would show what the present ones hide fail, and nobody has asked for these.
    // A played transcode passes its erasures on.
    let erased = || files.iter().filter(|file| file.erased);
    let would_reveal = erased().any(|file| file.role == FileRole::Rendition)
        && !erased().any(|file| file.pinned)
        && picture.erase.is_empty();
    if would_reveal {
        return;
    }

    let adaptive = Adaptive { remove_audio: largest.remove_audio, picture, ..Adaptive::default() };
    task.steps.push(NewStep { output: Some(MediaOutput::Library), ..adaptive_step(&adaptive) });
}

/// Without an output, results go where their input is.
fn is_for_library(task: &NewTask, step: &NewStep) -> bool {
    let output = step.output.as_ref().or(task.output.as_ref());
    output.map_or(!matches!(task.input, MediaInput::Object(_)), |it| *it == MediaOutput::Library)
}

pub(crate) fn adaptive_step(adaptive: &Adaptive) -> NewStep {
    let parameters = json!(adaptive).as_object().cloned().unwrap_or_default();
    NewStep { parameters, ..NewStep::new(StepKind::Adaptive, None) }
}

/// The parameters of a step with its template's, if it is a transcode.
pub(crate) fn transcode_of(step: &NewStep, templates: &[Template]) -> Option<Transcode> {
    if step.kind != StepKind::Transcode {
        return None;
    }

    let mut parameters = json!({});
    if let Some(number) = step.template {
        let template = templates.iter().find(|template| template.number == number)?;
        parameters = Value::from(template.parameters.clone());
    }
    json::merge(&mut parameters, &step.parameters.clone().into());
    json::read(&parameters).ok()
}
