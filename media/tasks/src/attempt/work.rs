//! The work of a step, from its inputs to results that only lack their commit.

use std::{collections::BTreeMap, future::pending};

use cluster_log::Update;
use media_library::{Marks, StoredFile, api::id, sources::Outline};
use media_model::{
    Fault, FaultKind,
    asset::{AssetSource, AssetState, FileRole},
    info::MediaInfo,
    location::MediaInput,
    step::{Adaptive, Step, TranscriptSource},
    summary::Summary,
    task::StepFile,
    timeline::Timeline,
};
use media_sandbox::Workspace;
use media_speech::{TextWork, Words};
use media_steps::{ExportNames, StepOutcome, StepWork, inspect::HlsSource};
use state_library::library::{Library, LibraryEvent};

use super::{
    Attempt,
    ancestry::Ancestry,
    disclosure::Disclosure,
    dub::{self, WithTracks},
    export,
    heritage::Heritage,
    input::{self, Input},
    keep::{self, StepResults},
    marks::{self, Outset},
    review, scenes, tracks,
    written::SubtitleInput,
};
use crate::{
    downloads::Origin,
    rules::spec::{StepSpec, TaskSpec, for_packager},
    store::StoredTask,
};

/// The name of a step's input in its workspace.
const SOURCE: &str = "source";
/// The progress of a step whose worker is done. Its results are still to be stored.
const WORKED: f64 = 0.99;

/// Does a step. `info` gets what the task's input holds.
pub(super) async fn perform(
    attempt: &Attempt,
    task: &StoredTask,
    info: &mut Option<MediaInfo>,
) -> Result<StepResults, Fault> {
    let spec = task.open(&attempt.tasks.context.access.get().secrets)?;
    let step = spec.steps.get(attempt.lease.step).ok_or_else(Fault::cancelled)?;
    let workspace = attempt.tasks.parts.sandbox.workspace(attempt.cancel.child_token())?;
    let workspace = workspace.short(step.is_short());
    let mut progress = workspace.progress().subscribe();
    let mut waiting_for = workspace.waiting_for().subscribe();
    let working = async {
        match (&step.step, &spec.input) {
            (Step::Prepare, MediaInput::Asset(id)) => {
                prepare(attempt, task, id, &workspace, info).await
            }
            _ => process(attempt, task, (&spec, step), &workspace, info).await,
        }
    };
    // An edit makes an asset of its own, and an export needs none.
    let is_for_asset = step.export().is_none() && !matches!(step.step, Step::Edit(_));
    let deletion = until_deleted(attempt, task.status.asset.as_ref().filter(|_| is_for_asset));
    tokio::pin!(working, deletion);
    loop {
        tokio::select! {
            results = &mut working => return results,
            () = &mut deletion => {
                return Err(Fault::new(FaultKind::SourceGone, "the asset was deleted or replaced"));
            }
            Ok(()) = progress.changed() => {
                attempt.progress.send_replace(progress.borrow().clamp(0.0, WORKED));
            }
            Ok(()) = waiting_for.changed() => {
                attempt.waiting_for.send_replace(*waiting_for.borrow());
            }
        }
    }
}

async fn until_deleted(attempt: &Attempt, asset: Option<&String>) {
    let Some(asset) = asset else { return pending().await };
    let endings = [LibraryEvent::Deleted, LibraryEvent::Replaced].map(|event| event(asset.clone()));
    let mut changes = attempt.tasks.context.log.subscribe::<Library>();
    loop {
        if let Update::Events { events, .. } = changes.next().await
            && events.iter().any(|event| endings.contains(event))
        {
            return;
        }
    }
}

async fn prepare(
    attempt: &Attempt,
    task: &StoredTask,
    asset: &str,
    workspace: &Workspace,
    info: &mut Option<MediaInfo>,
) -> Result<StepResults, Fault> {
    let record = attempt.tasks.parts.library.find(&task.scope, asset).await?;
    if record.asset.state != AssetState::Preparing {
        return Err(Fault::new(FaultKind::SourceGone, "the asset does not wait to be prepared"));
    }
    if let Some((source, outcome)) = keep::prepared_ahead(&record) {
        *info = Some(source.clone());
        return keep::preparation_results(attempt, &record, source, outcome).await;
    }
    let blobs: Vec<_> = record.originals().map(|it| Origin::Blob(it.blob.clone())).collect();
    let mut downloads = Vec::new();
    for blob in &blobs {
        downloads.push(attempt.download(blob).await?);
    }
    let paths: Vec<_> = downloads.iter().map(|download| download.path.clone()).collect();
    let Some((first, pieces)) = paths.split_first() else {
        return Err(Fault::new(FaultKind::NotMedia, "the asset has no original"));
    };
    let mut source = media_steps::probe(workspace, first, SOURCE).await?;
    source.is_recording = matches!(record.asset.source, AssetSource::Live | AssetSource::Call);
    *info = Some(source.description());
    let work =
        StepWork { workspace, source: &source, pieces, inputs: &BTreeMap::new(), export: None };
    let mut outcome = media_steps::run(&Step::Prepare, &work).await?;
    outcome.warnings.extend(record.originals().filter_map(|it| it.file.omission.clone()));
    keep::preparation_results(attempt, &record, source.description(), outcome).await
}

async fn process(
    attempt: &Attempt,
    task: &StoredTask,
    (spec, step): (&TaskSpec, &StepSpec),
    workspace: &Workspace,
    info: &mut Option<MediaInfo>,
) -> Result<StepResults, Fault> {
    if let Some(folder) = step.export() {
        export::check(attempt, task, folder).await?;
    }
    let with_tracks = WithTracks::find(attempt, task, (spec, step)).await?;
    let step = with_tracks.as_ref().map_or(step, |found| &found.step);

    let earlier = step.predecessor().map(|index| input::result_of(task, index)).transpose()?;
    let named = earlier.as_ref().unwrap_or(&spec.input);
    if let Some(written) = attempt.written(task, (spec, step), named).await? {
        *info = written.video_info.clone().filter(|_| earlier.is_none());
        return process_written(attempt, task, (spec, step), workspace, written).await;
    }
    let (input, whole) = attempt.input_of_step(task, step, named).await?;
    keep::check_complete(attempt, step, &input).await?;
    let mut source = media_steps::probe(workspace, &input.file.path, SOURCE).await?;
    *info = earlier.is_none().then(|| whole.unwrap_or_else(|| source.description()));
    if step.step == Step::Probe {
        return Ok(StepResults::default());
    }
    if !matches!(step.step, Step::Inspect(_)) {
        input.file.outline.require_whole()?;
    }
    let (outset, watermarked) = keep_marks(attempt, task, step, &input).await?;
    let step = watermarked.as_ref().unwrap_or(step);

    // The results of an encoding are about as large as its input.
    let bytes = if step.is_encoding() { source.info.bytes } else { 0 };
    attempt.tasks.parts.blobs.require_room(bytes)?;
    let mut further = Vec::new();
    for (named, field) in media_steps::inputs(&step.step) {
        let input =
            attempt.input(task, &named).await.map_err(|it| media_steps::of_field(field, it))?;
        input.file.outline.require_whole()?;
        further.push((named, input));
    }
    if let Some(tracks) = &with_tracks {
        tracks.apply(attempt, task, workspace, &mut source, &mut further).await?;
    }
    let inputs = further.iter().map(|(named, it)| (named.clone(), it.file.path.clone())).collect();
    let assets = further.iter().filter_map(|(_, input)| input.asset.clone()).collect();
    let ancestry = Ancestry::of(attempt, task, (step, &input), assets).await?;
    if step.export().is_none() && !matches!(step.step, Step::Edit(_)) {
        ancestry.refuse_withheld(attempt).await?;
    }
    let heritage = Heritage::of(attempt, task, (spec, step), (named, &source.info)).await?;

    let work = StepWork { workspace, source: &source, pieces: &[], inputs: &inputs, export: None };
    let mut results = process_video(attempt, task, step, (named, &input), work).await?;
    results.note_source(&input);
    let omission = input.file.outline.omission.clone();
    results.products.warnings.extend(omission.filter(|_| step.is_encoding()));
    let dub = with_tracks.as_ref().and_then(|found| found.dub.as_ref());
    let used = [tracks::burnt_in(&step.step), dub];
    for (_, track) in further.iter().filter(|(named, _)| used.contains(&Some(named))) {
        results.note_track(track);
    }
    // Parts and reels are not among the listed files, and have been counted.
    if step.is_metered() && results.products.scenes.is_none() {
        let outputs = results.products.files.iter().filter_map(|file| file.info.as_ref());
        results.transcoded = outputs.map(|info| info.duration.duration()).sum();
    }
    heritage.pass_on(attempt, step, workspace, &mut results).await?;
    let disclosure = Disclosure::of((spec, &task.status), step, &input, &further);
    results.ancestry = ancestry;
    results.disclosure = disclosure;
    results.outset = outset;
    Ok(results)
}

/// What a step knows of the marks that its asset's viewers have, and the step with the asset's
/// watermarks if it makes a version without.
async fn keep_marks(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    input: &Input,
) -> Result<(Outset, Option<StepSpec>), Fault> {
    let mut outset = Outset { task_created_at: task.created_at.into(), ..Outset::default() };
    let is_video = step.picture().is_some() && input.timeline == Timeline::Asset;
    let Some(asset) = input.asset.as_ref().filter(|_| is_video) else { return Ok((outset, None)) };

    let record = attempt.tasks.parts.library.find(&task.scope, asset).await?;
    let source = input.file_id.as_ref().and_then(|id| record.file(id)).map(|it| &it.file);
    let Some(result) = marks::expected(step, source, input.transcode.clone()) else {
        return Ok((outset, None));
    };

    let files = record.descriptions();
    let watermarks = record.watermarks(&attempt.tasks.context.access.get().secrets).renditions;
    let mut lost = marks::lost(&files, &[&result]);
    lost.watermarks |= marks::omits_upper_watermarks(step, source, &watermarks);
    let watermarked = match marks::restore(step, lost, watermarks.clone()) {
        // The commit drops the renditions. The step's encryption counts all the same.
        Err(_) if outset.is_overtaken(&files, &[&result]) => None,
        restored => restored?,
    };

    outset.marks = Some(Marks::published(&files));
    outset.inherited = watermarked.is_some().then_some(watermarks);
    Ok((outset, watermarked))
}

/// Does a step whose inputs are on this node. `named` is its input as the task names it.
async fn process_video(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    (named, input): (&MediaInput, &Input),
    work: StepWork<'_>,
) -> Result<StepResults, Fault> {
    let info = &work.source.info;
    let names = export_names(attempt, task, step, input, info);
    match &step.step {
        Step::Split(_) | Step::Highlights(_) => {
            let work = StepWork { export: names.as_ref(), ..work };
            return scenes::perform(attempt, task, step, (named, input), &work).await;
        }
        Step::Review(parameters) => {
            return review::perform(attempt, task, (step, parameters), (named, input), &work).await;
        }
        _ => {}
    }

    let dubs = match names {
        Some(_) => export::dubs(attempt, &step.step, input).await?,
        None => Vec::new(),
    };
    let is_packaged = for_packager(&step.step).is_some() || !dubs.is_empty();
    let mut made = match (&step.step, names.as_ref()) {
        (Step::Adaptive(adaptive), Some(names)) if is_packaged => {
            (package(attempt, adaptive, &dubs, &work, names).await?, None)
        }
        (step, export) => run(attempt, step, input, &StepWork { export, ..work }).await?,
    };

    // Renditions with marks hide the cover that was taken from the original.
    let files = &mut made.0.files;
    let has_video =
        files.first().and_then(|it| it.info.as_ref()).is_some_and(|it| !it.video.is_empty());
    let is_marked_ladder = matches!(step.step, Step::Adaptive(_)) && task.spec.makes_version(step);
    if is_marked_ladder && has_video && input.timeline == Timeline::Asset {
        files.extend(media_steps::cover_of_renditions(&work).await?);
    }
    deliver(attempt, task, step, (input, info), made).await
}

/// Does a step on subtitles. Their video is fetched only for its slides.
async fn process_written(
    attempt: &Attempt,
    task: &StoredTask,
    (spec, step): (&TaskSpec, &StepSpec),
    workspace: &Workspace,
    SubtitleInput { input, webvtt, language, video_info }: SubtitleInput,
) -> Result<StepResults, Fault> {
    let video_info = video_info.unwrap_or_default();
    let names = export_names(attempt, task, step, &input, &video_info);
    let words =
        Words::Written { webvtt: &webvtt, language: &language, duration: video_info.duration };
    let work = TextWork { workspace, words, export: names.as_ref() };
    let made = match &step.step {
        Step::Summary(summarize) if summarize.slides => {
            let video =
                attempt.input(task, &video_of_subtitles(task, (spec, step), &input)?).await?;
            let source = &media_steps::probe(workspace, &video.file.path, SOURCE).await?;
            let inputs = &BTreeMap::new();
            let slides = StepWork { workspace, source, pieces: &[], inputs, export: work.export };
            let speech = &attempt.tasks.parts.speech;
            let (summary, outcome) = speech.summary_with_slides(summarize, work, &slides).await?;
            (outcome, Some(summary))
        }
        Step::Dub(parameters) => {
            let video = video_of_subtitles(task, (spec, step), &input)?;
            // Subtitles from outside the library have a video only if a step has made them of one.
            let has_video = input.asset.is_some() || spec.begins_with_media(step);
            (dub::speak(attempt, task, parameters, work, has_video.then_some(video)).await?, None)
        }
        other => run_on_words(attempt, other, work).await?,
    };
    let mut results = deliver(attempt, task, step, (&input, &video_info), made).await?;
    results.note_source(&input);
    results.note_track(&input);

    // Later steps read the subtitles that needed no translation.
    if matches!(step.step, Step::Translate(_)) && results.products.files.is_empty() {
        let Input { asset, file_id: file, .. } = input;
        let role = FileRole::Subtitles;
        results.products.files.push(StepFile {
            role,
            asset,
            file,
            language,
            ..StepFile::default()
        });
    }
    Ok(results)
}

/// The video whose subtitles a step reads: the input of the steps that made them, the excerpt that
/// they were made for, or their asset.
fn video_of_subtitles(
    task: &StoredTask,
    (spec, step): (&TaskSpec, &StepSpec),
    subtitles: &Input,
) -> Result<MediaInput, Fault> {
    let mut first = step;
    while let Some(earlier) = spec.predecessor(first).filter(|it| it.makes_subtitles()) {
        first = earlier;
    }
    if let Some(index) = first.predecessor() {
        return input::result_of(task, index);
    }

    // A task's own input may be the file of subtitles itself.
    let reads_video = matches!(
        spec.transcript_source(first),
        Some(TranscriptSource::Speech | TranscriptSource::Picture)
    );
    let excerpt = subtitles.transcode.clone().map(MediaInput::File);
    let video = excerpt.or_else(|| subtitles.asset.clone().map(MediaInput::Asset));
    Ok(video.filter(|_| !reads_video).unwrap_or_else(|| spec.input.clone()))
}

/// Stores what a step made where its output is.
async fn deliver(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    input: (&Input, &MediaInfo),
    (outcome, summary): (StepOutcome, Option<Summary>),
) -> Result<StepResults, Fault> {
    let mut results = match step.export() {
        Some(folder) => {
            let outcome = export::with_tracks(attempt, &step.step, input, outcome).await?;
            StepResults::exported(export::write(attempt, task, &folder.location, outcome).await?)
        }
        None => keep::step_results(attempt, task, step, input, outcome).await?,
    };
    results.products.summary = summary.map(|it| it.abridged(task.spec.summary_bytes_max()));
    Ok(results)
}

async fn run(
    attempt: &Attempt,
    step: &Step,
    input: &Input,
    work: &StepWork<'_>,
) -> Result<(StepOutcome, Option<Summary>), Fault> {
    let outcome = match step {
        Step::Subtitles(_) | Step::Summary(_) => {
            return run_on_words(attempt, step, TextWork::spoken(work)).await;
        }
        Step::Inspect(inspect) => {
            let Outline { playlists, segments, .. } = &*input.file.outline;
            media_steps::inspect::run(inspect, HlsSource { playlists, segments }, work).await
        }
        _ => media_steps::run(step, work).await,
    };
    Ok((outcome?, None))
}

async fn run_on_words(
    attempt: &Attempt,
    step: &Step,
    work: TextWork<'_>,
) -> Result<(StepOutcome, Option<Summary>), Fault> {
    let speech = &attempt.tasks.parts.speech;
    match step {
        Step::Subtitles(transcribe) => Ok((speech.subtitles(transcribe, work).await?, None)),
        Step::Translate(translate) => Ok((speech.translate(translate, work).await?, None)),
        Step::Summary(summarize) => {
            let (summary, outcome) = speech.summary(summarize, work).await?;
            Ok((outcome, Some(summary)))
        }
        _ => Err(Fault::new(FaultKind::Unsupported, "this step reads no words")),
    }
}

/// Makes clear renditions as for the library, and from them and the `dubs` the files of an export.
async fn package(
    attempt: &Attempt,
    adaptive: &Adaptive,
    dubs: &[StoredFile],
    work: &StepWork<'_>,
    names: &ExportNames,
) -> Result<StepOutcome, Fault> {
    let clear = media_steps::run(&Step::Adaptive(Box::new(adaptive.clone())), work).await?;
    let playback = &attempt.tasks.parts.playback;
    let folder = work.workspace.path("packaged");
    let mut files = playback.export(adaptive, (&clear.files, dubs), names, &folder).await?;

    if let Some(top) = files.last_mut() {
        top.info = Some(media_steps::export_info(&clear.files, adaptive.format));
    }
    Ok(StepOutcome { files, ..clear })
}

/// `None`: the step's results are for the library.
fn export_names(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    input: &Input,
    source: &MediaInfo,
) -> Option<ExportNames> {
    let extension = &input.name.extension;
    let rand = id::derived("", &[task.id.as_bytes()]).chars().skip(1).take(10).collect();
    Some(ExportNames {
        patterns: step.names.clone(),
        folder: step.export()?.path.clone(),
        input_name: input.name.stem.clone(),
        input_format: if extension.is_empty() { &source.container } else { extension }.clone(),
        definition: step.template.unwrap_or_default(),
        task_id: task.id.clone(),
        stream_id: task.spec.labels.get("streamId").cloned().unwrap_or_default(),
        rand,
        suffix: attempt.export_suffix.get().cloned().unwrap_or_default(),
    })
}
