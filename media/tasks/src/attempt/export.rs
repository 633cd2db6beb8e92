//! A step's results into a bucket or folder.
//!
//! A step [claims](state_machine::path_claims) its paths before it writes. It knows them only after
//! its work, so if one is taken, the attempt does the work again with a suffix in all names.

use std::{fs::File, io::Read as _, path::PathBuf};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use md5::{Digest as _, Md5};
use media_library::{AssetRecord, StoredFile, api::id};
use media_model::{
    Fault, FaultKind,
    asset::AssetSource,
    info::MediaInfo,
    location::{MediaInput, ObjectPath},
    step::{Step, VideoCodec},
    task::{FileNames, StepFile},
    timeline::Timeline,
};
use media_steps::{ExportNames, MadeFile, StepOutcome};
use platform_runtime::spawn;
use proto::error::ErrorCode;
use state_machine::path_claims::PathWriter;

use super::{Attempt, input::Input};
use crate::{
    export_paths::{REPLACED_WARNING, TIMESTAMP_LABEL, suffix_of},
    rules::{names::normalised, status::StepProducts},
    store::StoredTask,
};

/// The files of one step that are written at once.
const WRITES_MAX: usize = 4;
/// How many of a step's listed files, and of its parts, are claimed and looked for. Numbered ones
/// collide from the first on.
const LOOKUPS_MAX: usize = 16;
const READ_BYTES: usize = 256 << 10;

/// Fails before any work is done if the results could not be written.
pub(super) async fn check(
    attempt: &Attempt,
    task: &StoredTask,
    folder: &ObjectPath,
) -> Result<(), Fault> {
    check_path(attempt, task, folder)?;
    attempt.tasks.parts.sources.check_writable(folder).await
}

/// The dubs that an exported step has beside its own audio.
pub(super) async fn dubs(
    attempt: &Attempt,
    step: &Step,
    input: &Input,
) -> Result<Vec<StoredFile>, Fault> {
    let record = asset_of(attempt, input).await?;
    let record = record.filter(|record| takes_dubs(step) && has_times_of(record, input));
    Ok(record.iter().flat_map(AssetRecord::offered_audio).cloned().collect())
}

/// Only the packager writes dubs, and it knows no other video codecs.
fn takes_dubs(step: &Step) -> bool {
    let Step::Adaptive(adaptive) = step else { return false };
    let mut codecs = adaptive.renditions.iter().filter_map(|rendition| rendition.codec);
    !adaptive.remove_audio && codecs.all(|it| matches!(it, VideoCodec::H264 | VideoCodec::Hevc))
}

async fn asset_of(attempt: &Attempt, input: &Input) -> Result<Option<AssetRecord>, Fault> {
    let Some(asset) = &input.asset else { return Ok(None) };
    match attempt.tasks.parts.library.record(asset).await {
        // An export goes on after its asset is deleted.
        Err(error) if error.code == ErrorCode::AssetNotFound => Ok(None),
        record => Ok(Some(record?)),
    }
}

/// Whether an asset's tracks fit the `input`. Its video may have been replaced meanwhile.
fn has_times_of(record: &AssetRecord, input: &Input) -> bool {
    input.timeline == Timeline::Asset
        && input.file_id.as_ref().is_some_and(|id| record.file(id).is_some())
}

/// Adds to an exported video the tracks that viewers of its asset get, and warns of those that it
/// cannot have.
pub(super) async fn with_tracks(
    attempt: &Attempt,
    step: &Step,
    (input, info): (&Input, &MediaInfo),
    mut outcome: StepOutcome,
) -> Result<StepOutcome, Fault> {
    let (keeps_times, audio) = match step {
        Step::Adaptive(adaptive) => (true, &adaptive.audio),
        Step::Transcode(transcode) => (transcode.keeps_times(info.duration), &transcode.audio),
        _ => return Ok(outcome),
    };
    let Some(record) = asset_of(attempt, input).await? else { return Ok(outcome) };

    let has_text = !record.offered_subtitles().is_empty() || record.chosen_chapters().is_some();
    let has_same_times = keeps_times && has_times_of(&record, input);
    if has_same_times {
        attempt.tasks.parts.playback.export_tracks(&record, &mut outcome.files).await?;
    } else if has_text {
        let warning = "the export lacks the asset's subtitles and chapters, whose times differ";
        outcome.warnings.push(warning.into());
    }

    let dubs = record.offered_audio();
    let has_dubs = audio.track.is_some() || (has_same_times && takes_dubs(step));
    if !dubs.is_empty() && !has_dubs {
        let languages: Vec<_> = dubs.iter().map(|dub| dub.file.track_language()).collect();
        outcome.warnings.push(format!(
            "the export lacks the dubs in {}; a transcode with audio.track has one",
            languages.join(", ")
        ));
    }
    Ok(outcome)
}

/// Writes the results so that whatever a playlist or an index names is there before it.
pub(super) async fn write(
    attempt: &Attempt,
    task: &StoredTask,
    location: &str,
    outcome: StepOutcome,
) -> Result<StepProducts, Fault> {
    let object =
        |file: &MadeFile| ObjectPath { location: location.into(), path: file.name.clone() };
    let objects: Vec<_> = outcome.files.iter().map(object).collect();
    objects.iter().try_for_each(|object| check_path(attempt, task, object))?;
    check_spares_inputs(task, &objects)?;

    let mut first = Vec::new();
    for is_part in [false, true] {
        let files = outcome.files.iter().filter(|file| file.is_part == is_part);
        first.extend(files.take(LOOKUPS_MAX).map(object));
    }
    let mut existing = Vec::new();
    for object in &first {
        if attempt.tasks.parts.sources.exists(object).await? {
            existing.push(object.clone());
        }
    }
    claim(attempt, task, &first, &existing).await?;

    attempt.tasks.mark_written(&objects).await?;
    // A node that was cut off must not overwrite the files of the node that took over.
    attempt.tasks.until_current().await?;
    if !attempt.tasks.load(&task.id).await?.status.is_held(attempt.lease) {
        return Err(Fault::cancelled());
    }
    let mut files = Vec::new();
    for wave in 0..=2 {
        let due = outcome.files.iter().zip(&objects).filter(|(file, _)| wave_of(file) == wave);
        let writes: Vec<_> = due.map(|(file, object)| put(attempt, file, object)).collect();
        let written: Vec<_> = stream::iter(writes).buffered(WRITES_MAX).try_collect().await?;
        files.extend(written.into_iter().flatten());
    }
    let StepOutcome { report, mut warnings, erased, found, .. } = outcome;
    let replaced = existing.first().map(|object| normalised(&object.path));
    warnings.extend(replaced.map(|path| format!("{REPLACED_WARNING} {path}")));
    let suffix = attempt.export_suffix.get();
    warnings.extend(suffix.map(|suffix| format!("a path was taken, so the names have {suffix}")));
    Ok(StepProducts { files, report, warnings, erased, found, ..StepProducts::default() })
}

/// Claims the paths. If one is taken, it fails and gives the attempt its suffix.
async fn claim(
    attempt: &Attempt,
    task: &StoredTask,
    objects: &[ObjectPath],
    existing: &[ObjectPath],
) -> Result<(), Fault> {
    // The writer is the work, not the task: a caller who has the same input processed in the same
    // way again expects the new results in place of the old. Only the opened spec has whole URLs.
    let spec = task.open(&attempt.tasks.context.access.get().secrets)?;
    let step = spec.steps.get(attempt.lease.step).ok_or_else(Fault::cancelled)?;
    let chain = std::iter::successors(Some(step), |later| spec.predecessor(later));
    let parameters: Vec<_> = chain.map(|link| &link.step).collect();
    let work = serde_json::to_vec(&(&task.scope.library, &spec.input, parameters))
        .map_err(std::io::Error::from)?;
    let writer_id = id::derived("", &[work.as_slice()]);

    // Recorders fill in their own variables, so their names only look spelt out. And the export of
    // an earlier recording may be its only copy.
    let may_replace = is_spelt_out(task, &step.names) && !may_be_recording(attempt, task).await;

    // A file with this writer's suffix is its own, also after the claim has expired.
    let occupied = if attempt.export_suffix.get().is_none() { existing } else { &[] };
    let writer = PathWriter { id: writer_id, account: task.scope.key.clone() };
    if attempt.tasks.claim_paths(&writer, objects, occupied, may_replace).await? {
        return Ok(());
    }

    attempt.export_suffix.get_or_init(|| suffix_of(&writer));
    Err(Fault::new(FaultKind::OutputRefused, "another export holds the path of a result"))
}

/// Whether the caller has written the names without variables.
fn is_spelt_out(task: &StoredTask, names: &FileNames) -> bool {
    let timestamp = task.spec.labels.get(TIMESTAMP_LABEL);
    let mut patterns = names.main.iter().chain(&names.secondary).chain(&names.segment);
    let has_timestamp = timestamp.is_some_and(|it| patterns.any(|pattern| pattern.contains(it)));
    ExportNames::are_literal(names) && !has_timestamp
}

/// Whether the task's input may be the recording of a stream, a call or a web page.
async fn may_be_recording(attempt: &Attempt, task: &StoredTask) -> bool {
    let MediaInput::Asset(id) = &task.spec.input else { return false };
    // An export goes on after its asset is deleted.
    let Ok(record) = attempt.tasks.parts.library.find(&task.scope, id).await else { return true };
    matches!(record.asset.source, AssetSource::Live | AssetSource::Call | AssetSource::Page)
}

/// Media, then the playlists of renditions, then top playlists and indexes.
fn wave_of(file: &MadeFile) -> u8 {
    let kind = file.media_type.to_ascii_lowercase();
    let is_index = ["mpegurl", "dash+xml", "text/vtt"].iter().any(|it| kind.contains(it));
    match (is_index, file.is_part) {
        (false, _) => 0,
        (true, true) => 1,
        (true, false) => 2,
    }
}

fn check_path(attempt: &Attempt, task: &StoredTask, object: &ObjectPath) -> Result<(), Fault> {
    let checked = attempt.tasks.parts.sources.check_object(&task.scope, object);
    checked.map_err(|error| Fault::new(FaultKind::OutputRefused, error))
}

/// An input may be the only copy of its video.
fn check_spares_inputs(task: &StoredTask, results: &[ObjectPath]) -> Result<(), Fault> {
    for input in task.spec.inputs() {
        let MediaInput::Object(input) = input else { continue };
        let path = normalised(&input.path);
        if results.iter().any(|it| it.location == input.location && normalised(&it.path) == path) {
            let message = format!("a result would replace the input {path}; name it apart");
            return Err(Fault::new(FaultKind::OutputRefused, message));
        }
    }
    Ok(())
}

/// Returns the file as its step lists it, unless it is a part.
async fn put(
    attempt: &Attempt,
    file: &MadeFile,
    object: &ObjectPath,
) -> Result<Option<StepFile>, Fault> {
    let written = attempt.tasks.parts.sources.put(&file.path, object, &file.media_type).await?;
    if file.is_part {
        return Ok(None);
    }
    let path = file.path.clone();
    let md5 = spawn::blocking(|| md5_of(path)).await.map_err(std::io::Error::from)??;
    Ok(Some(StepFile {
        role: file.role,
        object: Some(written.path),
        bytes: written.bytes,
        md5: Some(md5),
        info: file.info.clone(),
        at: file.at,
        language: file.language.clone(),
        ..StepFile::default()
    }))
}

fn md5_of(path: PathBuf) -> std::io::Result<String> {
    let (mut file, mut hash, mut buffer) = (File::open(path)?, Md5::new(), vec![0; READ_BYTES]);
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hex::encode(hash.finalize())),
            bytes => hash.update(buffer.split_at(bytes).0),
        }
    }
}
