//! Runs the steps: files are written, planned commands run, and results named.

mod adaptive;
mod assemble;
mod audio_tracks;
mod dub;
mod edited_audio;
mod fallback;
mod images;
mod layers;
mod live;
mod prepare;
mod segments;
mod slate;
mod sound;
mod text_tracks;
mod user_data;
mod video;

use std::collections::BTreeSet;

use media_model::{
    Fault, FaultKind,
    location::MediaInput,
    step::{PictureFilters, Step},
};

pub use self::{
    adaptive::{cover_of_renditions, export_info},
    dub::{DubSpeech, write_dub},
    live::{CAPTION_COLUMNS, CAPTION_FILES, watermark_live},
    slate::{SLATE_AUDIO, SLATE_FPS, SLATE_VIDEO, slate},
};
use crate::{
    plan::unfit,
    work::{MadeFile, StepOutcome, StepWork},
};

/// The further files that a step reads, each with a field that names it.
#[must_use]
pub fn inputs(step: &Step) -> Vec<(MediaInput, &'static str)> {
    let mut inputs: Vec<(MediaInput, &str)> = Vec::new();
    let mut add = |field, input: Option<&MediaInput>| {
        let new = input.filter(|input| inputs.iter().all(|(known, _)| known != *input));
        inputs.extend(new.map(|input| (input.clone(), field)));
    };
    let mut add_picture = |picture: &PictureFilters| {
        picture.watermarks.iter().for_each(|it| add("picture.watermarks", it.image.as_ref()));
        add("picture.subtitles", picture.subtitles.as_ref().and_then(|it| it.file.as_ref()));
    };
    match step {
        Step::Transcode(transcode) => {
            add_picture(&transcode.picture);
            transcode.head.iter().for_each(|it| add("head", Some(it)));
            transcode.tail.iter().for_each(|it| add("tail", Some(it)));
        }
        Step::Adaptive(adaptive) => add_picture(&adaptive.picture),
        Step::Snapshots(snapshots) => {
            snapshots.watermarks.iter().for_each(|it| add("watermarks", it.image.as_ref()));
        }
        Step::Edit(edit) => edit.clips.iter().for_each(|it| add("clips", it.input.as_ref())),
        _ => {}
    }
    inputs
}

/// Does any step but `subtitles`, `summary` and `inspect`. Of encryption it does `aes128` with the
/// caller's key in HLS exports; results for the library are clear.
///
/// # Errors
/// The step does not suit its input, an input is damaged, or a worker fails.
pub async fn run(step: &Step, work: &StepWork<'_>) -> Result<StepOutcome, Fault> {
    let plain = |files| StepOutcome { files, ..StepOutcome::default() };
    let outcome = match step {
        Step::Probe => StepOutcome::default(),
        Step::Prepare => return fallback::add(prepare::run(work).await?, work).await,
        Step::Transcode(transcode) => video::transcode(transcode, work).await?,
        Step::Edit(edit) => video::edit(edit, work).await?,
        Step::Adaptive(adaptive) => adaptive::run(adaptive, work).await?,
        Step::Snapshots(snapshots) => plain(images::snapshots(snapshots, work).await?),
        Step::Sprites(sprites) => plain(images::sprites(sprites, work).await?),
        Step::Preview(preview) => plain(images::preview(preview, work).await?),
        Step::Subtitles(_)
        | Step::Inspect(_)
        | Step::Translate(_)
        | Step::Summary(_)
        | Step::Split(_)
        | Step::Highlights(_)
        | Step::Dub(_)
        | Step::Review(_) => {
            return Err(Fault::new(FaultKind::Unsupported, "this is no step that FFmpeg does"));
        }
    };
    let mut names = BTreeSet::new();
    if let Some(MadeFile { name, .. }) = outcome.files.iter().find(|file| !names.insert(&file.name))
    {
        return Err(unfit("names", format_args!("two files would be called {name}")));
    }
    Ok(outcome)
}
