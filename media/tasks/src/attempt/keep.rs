//! A step's results into the library: their bytes first, then one commit with the step's end.

use std::{path::PathBuf, time::Duration};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use media_api::id;
use media_library::{AssetRecord, Change, blobs::Blob, check_version};
use media_model::{
    Fault, FaultKind,
    asset::{Asset, AssetFile, AssetSource, AssetState, FileRole, NewAsset},
    encryption::Encryption,
    info::MediaInfo,
    passage::Scenes,
    step::Step,
    summary::Summary,
    task::StepFile,
    timeline::Timeline,
};
use media_steps::{MadeFile, StepOutcome};
use proto::error::ErrorCode;

use super::{
    Attempt, disclosure::Disclosure, heritage::Heir, input::Input, review::Ancestry, tracks,
};
use crate::{
    arrivals::originals,
    rules::{
        names::InputName,
        spec::StepSpec,
        status::{Ending, StepProducts},
    },
    store::{Effects, StoredTask},
};

/// The files of one step that are stored at once.
const STORES_MAX: usize = 4;
/// Further files of a step are stored without `info`, so that all fit into one command.
const DESCRIBED_MAX: usize = 200;

/// What a step made, and what takes effect with its end.
#[derive(Default)]
pub(super) struct Results {
    pub(super) made: StepProducts,
    pub(super) effects: Effects,
    /// The duration of what was encoded, for the usage.
    pub(super) transcoded: Duration,
    /// The asset whose earlier files these replace or yield to, if they are of a kind that does.
    replacing: Option<String>,
    /// Whether its transcode plays only if that asset still plays what the step has read.
    yields_to_other_version: bool,
    /// The assets that it makes of stretches of its inputs.
    pub(super) heirs: Vec<Heir>,
    ancestry: Ancestry,
    disclosure: Disclosure,
}

impl Results {
    pub(super) fn exported(made: StepProducts) -> Self {
        Self { made, ..Self::default() }
    }

    pub(super) fn with_summary(mut self, summary: Option<Summary>) -> Self {
        self.made.summary = summary;
        self
    }

    pub(super) fn with_scenes(mut self, scenes: Scenes) -> Self {
        self.made.scenes = Some(scenes);
        self
    }

    pub(super) fn with_ancestry(self, ancestry: Ancestry) -> Self {
        Self { ancestry, ..self }
    }

    pub(super) fn with_disclosure(self, disclosure: Disclosure) -> Self {
        Self { disclosure, ..self }
    }

    /// Ends the attempt with success, unless its lease is gone.
    pub(super) async fn commit(
        self,
        attempt: &Attempt,
        info: Option<&MediaInfo>,
    ) -> Result<bool, Fault> {
        let Self { mut made, mut effects, replacing, yields_to_other_version, .. } = self;
        // Only now, because a source may have been blocked during hours of encoding.
        let inheritance = self.ancestry.inheritance(attempt, &effects.library).await?;
        effects.library.extend(inheritance);
        let disclosed = self.disclosure.warnings(attempt, &made).await?;
        made.warnings.extend(disclosed);

        loop {
            let mut made = made.clone();
            let mut effects = effects.clone();
            if let Some(asset) = &replacing
                && let Ok(record) = attempt.tasks.parts.library.record(asset).await
            {
                if yields_to_other_version {
                    let played = record.played_version().map(|stored| stored.file.id.as_str());
                    let new = added_files(&mut effects, asset);
                    made.warnings.extend(tracks::unpin_outdated(played, new));
                }
                let new: Vec<_> = added_files(&mut effects, asset).map(|file| &*file).collect();
                made.warnings.extend(tracks::warnings(&record.descriptions(), &new));
                let removals = removals(&record, &new);
                effects.library.splice(..0, removals);
            }
            match attempt.end(&Ending::Done(Box::new(made)), info, &effects).await {
                Err(error) if error.code == ErrorCode::VersionChanged => {}
                ended => return Ok(ended?),
            }
        }
    }

    /// Stores files for an asset.
    pub(super) async fn add(
        &mut self,
        attempt: &Attempt,
        asset: &str,
        files: &[MadeFile],
    ) -> Result<(), Fault> {
        let stores: Vec<_> =
            files.iter().map(|it| attempt.tasks.parts.blobs.store(&it.path)).collect();
        let blobs: Vec<Blob> = stream::iter(stores).buffered(STORES_MAX).try_collect().await?;
        for (index, (made, blob)) in files.iter().zip(blobs).enumerate() {
            let mut file = asset_file(attempt, made);
            file.info = file.info.filter(|_| index < DESCRIBED_MAX);
            self.made.files.push(StepFile {
                role: file.role,
                asset: Some(asset.to_owned()),
                file: Some(file.id.clone()),
                bytes: blob.bytes,
                info: file.info.clone(),
                at: file.at,
                language: file.language.clone(),
                ..StepFile::default()
            });
            if tracks::has_rivals(&file) {
                self.replacing = Some(asset.to_owned());
            }
            self.effects.library.push(Change::AddFile { asset: asset.to_owned(), file, blob });
        }
        Ok(())
    }

    /// Stores tracks that the step does not list. Each has its asset, the description of the track
    /// that it was cut from, and its path.
    pub(super) async fn add_copies(
        &mut self,
        attempt: &Attempt,
        files: Vec<(String, AssetFile, PathBuf)>,
    ) -> Result<(), Fault> {
        let stores: Vec<_> =
            files.iter().map(|(.., path)| attempt.tasks.parts.blobs.store(path)).collect();
        let blobs: Vec<Blob> = stream::iter(stores).buffered(STORES_MAX).try_collect().await?;
        for ((asset, source, _), blob) in files.into_iter().zip(blobs) {
            let task = Some(attempt.task.clone());
            let file = AssetFile { id: id::random("FI"), task, made_from: None, ..source };
            self.effects.library.push(Change::AddFile { asset, file, blob });
        }
        Ok(())
    }

    /// Notes in the new files of the input's asset which transcode they show, if any, and whether
    /// they lack the asset's times.
    pub(super) fn note_source(&mut self, input: &Input) {
        let Some(asset) = &input.asset else { return };
        for file in added_files(&mut self.effects, asset) {
            file.made_from = file.made_from.take().or_else(|| input.transcode.clone());
        }

        if input.timeline == Timeline::Own {
            let new = added_files(&mut self.effects, asset);
            self.made.warnings.extend(tracks::set_apart(new));
        }
    }

    /// Notes what an input that was taken for the whole lacks of its asset, as that is by now.
    fn note_shortfall(
        &mut self,
        record: &AssetRecord,
        step: &Step,
        (input, info): (&Input, &MediaInfo),
    ) {
        let asset = &record.asset;
        let is_recording = matches!(asset.source, AssetSource::Live | AssetSource::Call);
        let stored = input.file_id.as_ref().and_then(|id| record.file(id));
        let timeline = stored.map(|stored| record.timeline_of(stored));

        let warning = if is_recording && tracks::is_outgrown(info, timeline, asset.info.as_ref()) {
            tracks::set_apart(added_files(&mut self.effects, &asset.id))
        } else if is_recording && asset.state == AssetState::Uploading {
            let sequel = "the new files lack the rest, and renditions and sprites are deleted";
            Some(format!("the recording is not complete yet; if it goes on, {sequel}"))
        } else {
            let whole = asset.info.as_ref().filter(|_| matches!(step, Step::Adaptive(_)));
            whole.and_then(|whole| tracks::lacking_stream(whole, info))
        };
        self.made.warnings.extend(warning);
    }

    /// Sets the encryption of an asset, and warns if it had other settings.
    async fn encrypt(&mut self, attempt: &Attempt, asset: String, encryption: Encryption) {
        let record = attempt.tasks.parts.library.record(&asset).await;
        if record.is_ok_and(|record| record.encryption.is_some_and(|old| old != encryption)) {
            let warning = "the step's encryption has replaced the asset's earlier settings";
            self.made.warnings.push(warning.into());
        }
        self.effects.library.push(Change::Encrypt { asset, encryption: Some(encryption) });
    }

    /// Lets an asset that holds `whole` play the transcode among its new files.
    fn play(&mut self, asset: &str, input: &Input, whole: &MediaInfo) -> Result<(), Fault> {
        self.replacing = Some(asset.to_owned());
        self.yields_to_other_version = !input.is_named_file;

        let mut files =
            added_files(&mut self.effects, asset).skip_while(|it| it.role != FileRole::Transcode);
        let Some(version) = files.next() else { return Ok(()) };
        let missed = check_version(whole, version).map_err(|cause| {
            Fault::new(FaultKind::InvalidParameter, format_args!("play: {cause}"))
        })?;

        self.made.warnings.extend(missed);
        version.pinned = true;
        files.for_each(|cover| cover.made_from = Some(version.id.clone()));
        Ok(())
    }

    /// Stores a file that replaces none, and that the step does not list. Returns its id.
    pub(super) async fn add_unlisted(
        &mut self,
        attempt: &Attempt,
        asset: &str,
        made: &MadeFile,
    ) -> Result<String, Fault> {
        let blob = attempt.tasks.parts.blobs.store(&made.path).await?;
        let file = asset_file(attempt, made);
        let id = file.id.clone();

        self.effects.library.push(Change::AddFile { asset: asset.to_owned(), file, blob });
        Ok(id)
    }

    /// Makes an asset.
    pub(super) fn create(&mut self, task: &StoredTask, id: &str, asset: NewAsset) {
        let scope = task.scope.clone();
        let creation =
            Change::Create { id: id.to_owned(), scope, asset, source: AssetSource::Task };
        self.effects.library.push(creation);
    }

    /// The asset that gets a step's files: its input's, which is made if the input is from outside.
    pub(super) async fn owner(
        &mut self,
        attempt: &Attempt,
        task: &StoredTask,
        step: &StepSpec,
        (input, info): (&Input, &MediaInfo),
    ) -> Result<String, Fault> {
        if let Some(asset) = &input.asset {
            return Ok(asset.clone());
        }

        let asset = adopted_asset(task, step.input_step);
        self.adopt(attempt, task, &asset, (input, info)).await?;
        Ok(self.made.asset.insert(asset).clone())
    }

    /// Makes an asset whose original is an input from outside, unless another step has.
    async fn adopt(
        &mut self,
        attempt: &Attempt,
        task: &StoredTask,
        id: &str,
        (input, info): (&Input, &MediaInfo),
    ) -> Result<(), Fault> {
        let parts = &attempt.tasks.parts;
        if parts.library.record(id).await.is_ok() {
            return Ok(());
        }
        let (name, blob) = (input.name.whole(), parts.blobs.store(&input.file.path).await?);
        // Only an MP4 may be played as it is; any other original is for downloading.
        let media_type =
            if info.container == "mov" { "video/mp4" } else { "application/octet-stream" };
        let file = AssetFile {
            id: id::derived("FI", &[id.as_bytes()]),
            name: name.clone(),
            media_type: media_type.into(),
            ..AssetFile::default()
        };
        self.create(task, id, NewAsset { name, ..NewAsset::default() });
        self.effects.library.extend([
            Change::AddFile { asset: id.to_owned(), file, blob },
            Change::Uploaded { asset: id.to_owned() },
        ]);
        Ok(())
    }
}

/// What the source of a recording holds and whether it plays, if it was prepared while it waited
/// for its encoder's return. Its files are then there already.
pub(super) fn prepared_ahead(record: &AssetRecord) -> Option<(MediaInfo, StepOutcome)> {
    let first = &originals(record).next()?.file;
    let source_is_playable = first.playable && originals(record).count() == 1;
    let plays = source_is_playable || record.files_of(FileRole::Main).next().is_some();
    let outcome = StepOutcome { source_is_playable, ..StepOutcome::default() };
    Some((first.info.clone().filter(|_| plays)?, outcome))
}

/// The results of a preparation: the asset is ready, and its orchestrations start.
pub(super) async fn prepared(
    attempt: &Attempt,
    record: &AssetRecord,
    source: MediaInfo,
    outcome: StepOutcome,
) -> Result<Results, Fault> {
    let (asset, mut results) = (record.asset.id.clone(), Results::default());
    let state = AssetState::Preparing;
    results.effects.library.push(Change::RequireState { asset: asset.clone(), state });
    results.add(attempt, &asset, &outcome.files).await?;
    results.made.warnings = outcome.warnings;
    let originals: Vec<_> = originals(record).map(|stored| stored.file.id.clone()).collect();
    let made = outcome.files.iter().find(|file| file.role == FileRole::Main).map(|it| &it.info);
    let main = made.or_else(|| record.files_of(FileRole::Main).next().map(|it| &it.file.info));
    let is_joined = originals.len() > 1;
    // An original that some browsers play stays beside its fallback in H.264. So does the only
    // copy of a track.
    let is_kept = attempt.tasks.parts.keep_original
        || outcome.source_is_playable
        || outcome.has_omitted_tracks;
    let is_dropped = main.is_some() && (is_joined || !is_kept);
    results.effects.library.extend(originals.into_iter().map(|file| {
        let (asset, info, playable) = (asset.clone(), source.clone(), outcome.source_is_playable);
        if is_dropped {
            Change::RemoveFile { asset, file }
        } else {
            Change::DescribeFile { asset, file, info, playable }
        }
    }));
    let joined = main.filter(|_| is_joined).and_then(Clone::clone);
    results.effects.library.push(Change::Ready { asset, info: joined.unwrap_or(source) });
    results.effects.then = attempt.tasks.orchestrated(record).await?;
    Ok(results)
}

/// The results of any other step. An edit is a new asset, and so is an input from outside.
pub(super) async fn made(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    (input, info): (&Input, &MediaInfo),
    outcome: StepOutcome,
) -> Result<Results, Fault> {
    let StepOutcome { mut files, report, warnings, erased, found, cuts, .. } = outcome;
    let made = StepProducts { report, warnings, erased, found, ..StepProducts::default() };
    let mut results = Results { made, ..Results::default() };
    if let Step::Edit(edit) = &step.step {
        let asset = derived_asset(task, &format!("result {}", attempt.lease.step));
        let video = files
            .first_mut()
            .ok_or_else(|| Fault::new(FaultKind::WorkerDied, "the edit made no file"))?;
        let extension = InputName::of_name(&video.name).extension;
        let name = InputName { stem: format!("{}_edit", input.name.stem), extension }.whole();
        (video.role, video.name) = (FileRole::Original, name.clone());
        let clips = edit.clips.iter().enumerate();
        results.heirs.push(Heir {
            asset: asset.clone(),
            stretches: clips
                .map(|(at, clip)| (clip.input.clone(), cuts.get(at).copied()))
                .collect(),
            audio_tracks: video.info.as_ref().map_or(0, |info| info.audio.len()),
        });
        results.create(task, &asset, NewAsset { name, ..NewAsset::default() });
        results.add(attempt, &asset, &files).await?;
        results.effects.library.push(Change::Uploaded { asset: asset.clone() });
        results.made.asset = Some(asset);
        return Ok(results);
    }
    let asset = results.owner(attempt, task, step, (input, info)).await?;
    let has_no_cues = results.made.found.cues == Some(0);
    results.add(attempt, &asset, &files).await?;
    for file in added_files(&mut results.effects, &asset) {
        file.method = tracks::method(&step.step, file);
        file.empty = has_no_cues && file.role == FileRole::Subtitles;
        if let (Step::Transcode(transcode), FileRole::Transcode) = (&step.step, file.role) {
            let is_whole = transcode.keeps_times(info.duration);
            file.timeline = Some(if is_whole { input.timeline } else { Timeline::Own });
        }
    }
    if input.is_named_file
        && input.timeline == Timeline::Asset
        && let Ok(record) = attempt.tasks.parts.library.record(&asset).await
    {
        results.note_shortfall(&record, &step.step, (input, info));
    }
    if matches!(&step.step, Step::Transcode(transcode) if transcode.play) {
        // The input may be a file that shows only a part of the asset.
        let record = attempt.tasks.parts.library.record(&asset).await.ok();
        if record.as_ref().is_some_and(|record| is_unfinished_recording(&record.asset)) {
            let cause = "play: the recording is not complete, and the rest would never be played";
            return Err(Fault::new(FaultKind::InvalidParameter, cause));
        }
        let whole = record.and_then(|record| record.asset.info);
        results.play(&asset, input, whole.as_ref().unwrap_or(info))?;
    }
    if let Some(encryption) = step.encryption().cloned() {
        results.encrypt(attempt, asset, encryption).await;
    }
    Ok(results)
}

fn is_unfinished_recording(asset: &Asset) -> bool {
    asset.state == AssetState::Uploading && asset.stream.is_some()
}

/// The id of an asset that a task makes, which is the same in every attempt.
pub(super) fn derived_asset(task: &StoredTask, purpose: &str) -> String {
    id::derived("AS", &[task.id.as_bytes(), purpose.as_bytes()])
}

/// That of the asset for an input from outside: the task's own, or the export of `input_step`.
pub(super) fn adopted_asset(task: &StoredTask, input_step: Option<u32>) -> String {
    derived_asset(task, &format!("input {}", input_step.map_or(-1, i64::from)))
}

fn asset_file(attempt: &Attempt, made: &MadeFile) -> AssetFile {
    AssetFile {
        id: id::random("FI"),
        role: made.role,
        name: made.name.clone(),
        media_type: made.media_type.clone(),
        info: made.info.clone(),
        playable: made.playable,
        language: made.language.clone(),
        label: made.label.clone(),
        at: made.at,
        task: Some(attempt.task.clone()),
        ..AssetFile::default()
    }
}

/// The files that `effects` add to an asset, in order.
fn added_files<'a>(
    effects: &'a mut Effects,
    asset: &'a str,
) -> impl Iterator<Item = &'a mut AssetFile> {
    effects.library.iter_mut().filter_map(move |change| match change {
        Change::AddFile { asset: owner, file, .. } if owner == asset => Some(file),
        _ => None,
    })
}

/// Removes the files that `new` ones replace, unless the asset has changed since it was read.
fn removals(record: &AssetRecord, new: &[&AssetFile]) -> Vec<Change> {
    let (asset, version) = (&record.asset.id, record.asset.version);
    let replaced = tracks::replaced(&record.descriptions(), new).into_iter();
    let removals =
        replaced.map(|old| Change::RemoveFile { asset: asset.clone(), file: old.id.clone() });
    [Change::RequireVersion { asset: asset.clone(), version }].into_iter().chain(removals).collect()
}
