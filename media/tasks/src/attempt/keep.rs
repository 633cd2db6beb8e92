//! Storing the results of a task's step in the media library.
//!
//! An [`Attempt`] is one node's run of a step, under a lease. Its results arrive in two phases:
//!
//! ```text
//! worker's files --store--> blobs, and changes in StepResults --commit--> one command of the log
//! ```
//!
//! A preparation makes an uploaded asset ready ([`preparation_results`]). An edit makes a new
//! asset, and other steps add files to their input's asset ([`step_results`]). An input from
//! outside the library, such as a URL, is first *adopted*: it becomes the original of a new asset.
//!
//! # Terms
//! - A *track* is a file of subtitles or chapters. Tracks, renditions, sprites and summaries have
//!   *rivals*: older files of their kind, which they replace or yield to by the rules of
//!   [`tracks`].
//! - The *played version* is the transcode marked `pinned`, which viewers get in place of the
//!   asset's own video, for example with faces hidden. A transcode step with `play` makes one.
//! - A file with [`Timeline::Own`], such as an excerpt, lacks the asset's times: its tenth second
//!   need not be the asset's. What is made from it is *set apart*: stored, but neither played nor a
//!   rival of the files of the whole asset.
//!
//! # Invariants
//! - The library changes together with the step's end, or not at all. An attempt that fails or
//!   loses its lease leaves only blobs that nothing refers to, and those expire.
//! - A step may run for hours, so what its files displace is decided at the commit, by the asset as
//!   it is then.
//! - The ids of new assets derive from the task's id, so no retry or sibling step makes a second
//!   one.
//!
//! # Example
//! A step has stored the renditions R2, and reads their asset at version 7, with the renditions R1.
//! It submits "require version 7, remove R1, add R2". Another task has just replaced R1 by R3, so
//! the command is refused. The step reads the asset again, and submits "remove R3, add R2" for that
//! version. Viewers never get two sets of renditions, or none.

use std::{path::PathBuf, time::Duration};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use media_library::{
    AssetRecord, Change, DrawnWatermarks,
    api::{Exemption, Permit, id},
    blobs::Blob,
    check_version,
};
use media_model::{
    Fault, FaultKind,
    asset::{Asset, AssetFile, AssetSource, AssetState, FileRole, NewAsset},
    encryption::Encryption,
    info::MediaInfo,
    step::{Step, Watermark},
    task::StepFile,
    timeline::Timeline,
};
use media_steps::{MadeFile, StepOutcome};
use proto::error::ErrorCode;

use super::{
    Attempt,
    ancestry::Ancestry,
    disclosure::Disclosure,
    heritage::Heir,
    input::Input,
    marks::{self, Outcome, Outset},
    tracks,
};
use crate::{
    publishing::wait_of_result,
    rules::{
        names::InputName,
        spec::StepSpec,
        status::{Ending, StepProducts},
    },
    store::{Effects, StoredTask},
};

/// How many files of one step are stored concurrently.
const STORES_MAX: usize = 4;
/// How many files of a step keep their `info`. The rest go without, so that all fit into one
/// command.
const FILES_WITH_INFO_MAX: usize = 200;

/// The results of a step whose bytes are stored, and which only lack their commit.
#[derive(Default)]
pub(super) struct StepResults {
    /// What the task's status shows of the step, such as its files and warnings.
    pub(super) products: StepProducts,
    /// The changes of the library and the new tasks that are committed with the step's end.
    pub(super) effects: Effects,
    /// The duration of what was encoded, for the usage.
    pub(super) transcoded: Duration,
    /// The asset in which the new files may have rivals, or which gets a played version.
    contested_asset: Option<String>,
    /// Whether the new transcode loses its pin, with a warning, if the asset's played version at
    /// the commit is not the one that the step read. It might show what that version hides.
    yields_to_other_version: bool,
    /// What the step knew of its asset's marks when it began.
    pub(super) outset: Outset,
    /// What the step has drawn on its renditions.
    watermarks: Vec<Watermark>,
    /// The new assets that are cut from the step's inputs, and inherit their tracks and
    /// protection.
    pub(super) heirs: Vec<Heir>,
    /// The assets that the step read. If viewers do not get one, the new assets are withheld too.
    pub(super) ancestry: Ancestry,
    /// Warns if the results show what a source hides or encrypts.
    pub(super) disclosure: Disclosure,
}

impl StepResults {
    /// The results of a step that wrote to a bucket or folder, and not to the library.
    pub(super) fn exported(products: StepProducts) -> Self {
        Self { products, ..Self::default() }
    }

    /// Puts a `guard` before the changes, if they add to the task's asset or judge it.
    pub(super) fn require(&mut self, guard: Option<Change>, task: &StoredTask) {
        let concerns_asset = self.effects.library.iter().any(|change| {
            matches!(change, Change::AddFile { asset, .. } | Change::Review { asset, .. }
                if task.status.asset.as_ref() == Some(asset))
        });
        self.effects.library.splice(..0, guard.filter(|_| concerns_asset));
    }

    /// Ends the step with success and applies its effects. Returns `false`, and changes no asset,
    /// if the lease is gone or the step must run again. `info` describes the task's input, for the
    /// status.
    pub(super) async fn commit(
        self,
        attempt: &Attempt,
        task: &StoredTask,
        info: Option<&MediaInfo>,
    ) -> Result<bool, Fault> {
        let Self { mut products, mut effects, .. } = self;

        // Asked this late because a source may have been blocked during hours of encoding.
        let withheld = self.ancestry.pass_on(attempt, task, &mut effects.library).await?;
        products.warnings.extend(withheld);
        let disclosed = self.disclosure.warnings(attempt, &products, &effects.library).await?;
        products.warnings.extend(disclosed);

        // Optimistic concurrency: each round decides afresh, on copies, by the asset's current
        // files.
        loop {
            let mut products = products.clone();
            let mut effects = effects.clone();
            if let Some(asset) = &self.contested_asset
                && let Ok(record) = attempt.tasks.parts.library.record(asset).await
            {
                if self.yields_to_other_version {
                    let played = record.played_version().map(|stored| stored.file.id.as_str());
                    let new = added_files(&mut effects, asset);
                    products.warnings.extend(tracks::unpin_outdated(played, new));
                }

                let old = record.descriptions();
                let new: Vec<_> = added_files(&mut effects, asset).map(|file| &*file).collect();
                let drawn = record.watermarks(&attempt.tasks.context.access.get().secrets);
                match self.outset.outcome(&old, &new, &drawn.renditions)? {
                    Outcome::Keep => {}
                    Outcome::DropRenditions => drop_renditions(&mut effects, &mut products),
                    Outcome::RunAgain => {
                        attempt.end(&Ending::Released, info, &Effects::default()).await?;
                        return Ok(false);
                    }
                }

                let new: Vec<_> = added_files(&mut effects, asset).map(|file| &*file).collect();
                products.warnings.extend(tracks::warnings(&old, &new));
                products.warnings.extend(marks::warnings(&old, &new));
                let removals = removals(&record, &new);
                if marks::are_streamed(&old, &new) {
                    let plays = new.iter().any(|file| file.pinned);
                    let played = self.outset.inherited.clone().filter(|_| plays);
                    let watermarks = DrawnWatermarks {
                        renditions: self.watermarks.clone(),
                        played: played.unwrap_or(drawn.played),
                        in_original: drawn.in_original,
                    };
                    effects.library.push(Change::Watermark { asset: asset.clone(), watermarks });
                }
                // In front, so that the version is compared before any change of this step.
                effects.library.splice(..0, removals);
            }

            match attempt.end(&Ending::Done(Box::new(products)), info, &effects).await {
                Err(error) if error.code == ErrorCode::VersionChanged => {}
                ended => return Ok(ended?),
            }
        }
    }

    /// Stores `files` as blobs, queues their addition to `asset`, and lists them in the step's
    /// status.
    pub(super) async fn add_files(
        &mut self,
        attempt: &Attempt,
        asset: &str,
        files: &[MadeFile],
    ) -> Result<(), Fault> {
        let stores: Vec<_> =
            files.iter().map(|file| attempt.tasks.parts.blobs.store(&file.path)).collect();
        let blobs: Vec<Blob> = stream::iter(stores).buffered(STORES_MAX).try_collect().await?;

        for (index, (made, blob)) in files.iter().zip(blobs).enumerate() {
            let mut file = asset_file(attempt, made);
            file.info = file.info.filter(|_| index < FILES_WITH_INFO_MAX);
            self.products.files.push(StepFile {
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
                self.contested_asset = Some(asset.to_owned());
            }
            self.effects.library.push(Change::AddFile { asset: asset.to_owned(), file, blob });
        }
        Ok(())
    }

    /// Stores inherited tracks, which the step's status does not list. Each entry has the new
    /// asset, the source's track, and the path of the copy that was cut from it.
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

    /// Records which transcode, if any, the new files of the input's asset were made from, and sets
    /// them apart if the input lacks the asset's times. Called before the commit.
    pub(super) fn note_source(&mut self, input: &Input) {
        let Some(asset) = &input.asset else { return };
        for file in added_files(&mut self.effects, asset) {
            file.made_from = file.made_from.take().or_else(|| input.transcode.clone());
        }

        if input.timeline == Timeline::Own {
            let new = added_files(&mut self.effects, asset);
            self.products.warnings.extend(tracks::set_apart(new));
        }
    }

    /// Records a `track` as a source of the new files of its asset.
    pub(super) fn note_track(&mut self, track: &Input) {
        let Some((asset, id)) = track.asset.as_ref().zip(track.file_id.as_ref()) else { return };
        added_files(&mut self.effects, asset).for_each(|file| file.sources.push(id.clone()));
    }

    /// Warns if a file that the task named, and that had the asset's times, falls short of the
    /// asset's current `record`: the recording has grown, which also sets the new files apart;
    /// or it may still grow; or renditions lack the asset's video or audio.
    fn note_shortfall(
        &mut self,
        record: &AssetRecord,
        step: &Step,
        input: &Input,
        info: &MediaInfo,
    ) {
        let asset = &record.asset;
        let is_recording = matches!(asset.source, AssetSource::Live | AssetSource::Call);
        let stored = input.file_id.as_ref().and_then(|id| record.file(id));
        let timeline = stored.map(|stored| record.timeline_of(stored));

        let warning = if is_recording && tracks::is_outgrown(info, timeline, asset.info.as_ref()) {
            tracks::set_apart(added_files(&mut self.effects, &asset.id))
        } else if is_recording && asset.state == AssetState::Uploading {
            Some(
                "the recording is not complete yet; if it goes on, the new files lack the rest"
                    .into(),
            )
        } else {
            let whole = asset.info.as_ref().filter(|_| matches!(step, Step::Adaptive(_)));
            whole.and_then(|whole| tracks::lacking_stream(whole, info))
        };
        self.products.warnings.extend(warning);
    }

    /// Records the watermarks and erasures in the videos and images that a step adds to `asset`.
    async fn note_marks(
        &mut self,
        attempt: &Attempt,
        step: &StepSpec,
        (input, info): (&Input, &MediaInfo),
        asset: &str,
    ) -> Result<(), Fault> {
        let mut source = None;
        let shows_input = step.picture().is_some() || step.makes_images();
        if let Some(id) = input.file_id.as_ref().filter(|_| shows_input) {
            source = attempt.tasks.parts.library.record(asset).await?.file(id).cloned();
        }

        let source = source.as_ref().map(|stored| &stored.file);
        self.products.warnings.extend(marks::overlay_warning(step, source));
        for file in added_files(&mut self.effects, asset) {
            marks::note(step, (source, info), file);
        }
        if step.marks() || step.makes_images() {
            self.contested_asset = Some(asset.to_owned());
        }
        if let Step::Adaptive(adaptive) = &step.step {
            self.watermarks.clone_from(&adaptive.picture.watermarks);

            // Viewers get their cover for as long as they get these renditions.
            let mut files = added_files(&mut self.effects, asset);
            let largest = files.find(|it| it.role == FileRole::Rendition).map(|it| it.id.clone());
            let covers = files.filter(|file| file.role == FileRole::Cover);
            covers.for_each(|cover| cover.made_from.clone_from(&largest));
        }
        Ok(())
    }

    /// Sets the encryption of an asset, and warns if it had other settings.
    async fn set_encryption(&mut self, attempt: &Attempt, asset: String, encryption: Encryption) {
        let record = attempt.tasks.parts.library.record(&asset).await;
        if record.is_ok_and(|record| record.encryption.is_some_and(|old| old != encryption)) {
            let warning = "the step's encryption has replaced the asset's earlier settings";
            self.products.warnings.push(warning.into());
        }
        self.effects.library.push(Change::Encrypt { asset, encryption: Some(encryption) });
    }

    /// Makes the new transcode the played version of `asset`, which `whole` describes. Fails the
    /// step unless the transcode is playable, and has the asset's video, times and duration.
    fn pin_version(&mut self, asset: &str, input: &Input, whole: &MediaInfo) -> Result<(), Fault> {
        self.contested_asset = Some(asset.to_owned());
        // A task that names a file, and not the asset, has chosen its source whatever is played.
        self.yields_to_other_version = !input.is_named_file;

        let mut files = added_files(&mut self.effects, asset);
        let transcode = files.find(|file| file.role == FileRole::Transcode);
        let Some(version) = transcode else { return Ok(()) };
        let warning = check_version(whole, version).map_err(|cause| {
            Fault::new(FaultKind::InvalidParameter, format_args!("play: {cause}"))
        })?;

        self.products.warnings.extend(warning);
        version.pinned = true;
        // The files after the transcode are covers that were taken from it.
        files.for_each(|cover| cover.made_from = Some(version.id.clone()));
        Ok(())
    }

    /// Makes the new snapshot the cover of `asset`.
    fn set_cover(&mut self, asset: &str) {
        let snapshot =
            added_files(&mut self.effects, asset).find(|it| it.role == FileRole::Snapshot);
        let cover = snapshot.map(|file| file.id.clone());
        let edit = media_library::AssetEdit { cover, ..Default::default() };
        self.effects.library.push(Change::Edit { asset: asset.to_owned(), edit });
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

    /// Queues the creation of an asset in the task's scope.
    pub(super) fn create_asset(&mut self, task: &StoredTask, id: &str, asset: NewAsset) {
        let scope = task.scope.clone();
        let permit = Permit::exempt(Exemption::UnderWay);
        let creation =
            Change::Create { id: id.to_owned(), scope, asset, source: AssetSource::Task, permit };
        self.effects.library.push(creation);
    }

    /// The id of the asset that gets a step's files: the input's own, or the one that adopts the
    /// input.
    pub(super) async fn target_asset(
        &mut self,
        attempt: &Attempt,
        task: &StoredTask,
        step: &StepSpec,
        (input, info): (&Input, &MediaInfo),
    ) -> Result<String, Fault> {
        if let Some(asset) = &input.asset {
            return Ok(asset.clone());
        }

        let asset = adopted_asset_id(task, step.input_step);
        self.adopt(attempt, task, (&asset, task.spec.origin(step)), (input, info)).await?;
        Ok(self.products.asset.insert(asset).clone())
    }

    /// Makes an asset whose original is an input from outside, unless another step has. `origin` is
    /// the step that exported the input.
    async fn adopt(
        &mut self,
        attempt: &Attempt,
        task: &StoredTask,
        (id, origin): (&str, Option<usize>),
        (input, info): (&Input, &MediaInfo),
    ) -> Result<(), Fault> {
        let parts = &attempt.tasks.parts;
        if parts.library.record(id).await.is_ok() {
            return Ok(());
        }

        let name = input.name.whole();
        let blob = parts.blobs.store(&input.file.path).await?;
        // Only an MP4 may be played as it is; any other original is for downloading.
        let media_type =
            if info.container == "mov" { "video/mp4" } else { "application/octet-stream" };
        let file = AssetFile {
            id: id::derived("FI", &[id.as_bytes()]),
            name: name.clone(),
            media_type: media_type.into(),
            ..AssetFile::default()
        };

        self.create_asset(task, id, NewAsset { name, ..NewAsset::default() });
        self.effects.library.extend([
            Change::AddFile { asset: id.to_owned(), file, blob },
            Change::Uploaded { asset: id.to_owned() },
        ]);
        self.effects.library.extend(wait_of_result(task, origin, id));
        Ok(())
    }
}

/// The source's description and an outcome without files, if a recording was already prepared while
/// it waited for its encoder to reconnect. `None`: the preparation has to run.
pub(super) fn prepared_ahead(record: &AssetRecord) -> Option<(MediaInfo, StepOutcome)> {
    let first = &record.originals().next()?.file;
    let source_is_playable = first.playable && record.originals().count() == 1;
    let plays = source_is_playable || record.files_of(FileRole::Main).next().is_some();
    let outcome = StepOutcome { source_is_playable, ..StepOutcome::default() };
    Some((first.info.clone().filter(|_| plays)?, outcome))
}

/// The results of a preparation: the asset becomes ready, and its orchestrations start their tasks.
/// `source` describes the first original.
pub(super) async fn preparation_results(
    attempt: &Attempt,
    record: &AssetRecord,
    source: MediaInfo,
    outcome: StepOutcome,
) -> Result<StepResults, Fault> {
    let asset = record.asset.id.clone();
    let mut results = StepResults::default();
    let state = AssetState::Preparing;
    results.effects.library.push(Change::RequireState { asset: asset.clone(), state });
    results.add_files(attempt, &asset, &outcome.files).await?;
    results.products.warnings = outcome.warnings;

    // The main file is the playable form of the original, or the join of several originals, such as
    // the pieces of a recording. It may have been prepared ahead.
    let originals: Vec<_> = record.originals().map(|stored| stored.file.id.clone()).collect();
    let new_main = outcome.files.iter().find(|file| file.role == FileRole::Main);
    let old_info = record.files_of(FileRole::Main).next().map(|stored| &stored.file.info);
    let main_info = new_main.map(|file| &file.info).or(old_info);
    let is_joined = originals.len() > 1;

    // A single original that some browsers play stays beside its fallback in H.264. So does the
    // only copy of a stream that the main file omits. Joined pieces always go.
    let is_kept = attempt.tasks.parts.keep_original
        || outcome.source_is_playable
        || outcome.has_omitted_tracks;
    let is_dropped = main_info.is_some() && (is_joined || !is_kept);
    results.effects.library.extend(originals.into_iter().map(|file| {
        let (asset, info, playable) = (asset.clone(), source.clone(), outcome.source_is_playable);
        if is_dropped {
            Change::RemoveFile { asset, file }
        } else {
            Change::DescribeFile { asset, file, info, playable }
        }
    }));

    let joined = main_info.filter(|_| is_joined).and_then(Clone::clone);
    let info = joined.unwrap_or(source);
    let arrival = attempt.tasks.arrival(record, &info).await?;
    results.effects.library.push(Change::Ready { asset, info });
    results.effects.library.extend(arrival.library);
    results.effects.then = arrival.then;
    Ok(results)
}

/// The results of a step other than a preparation, a review or a search for scenes. `info`
/// describes the step's `input`.
pub(super) async fn step_results(
    attempt: &Attempt,
    task: &StoredTask,
    step: &StepSpec,
    (input, info): (&Input, &MediaInfo),
    outcome: StepOutcome,
) -> Result<StepResults, Fault> {
    let StepOutcome { mut files, report, warnings, erased, found, cuts, .. } = outcome;
    let products = StepProducts { report, warnings, erased, found, ..StepProducts::default() };
    let mut results = StepResults { products, ..StepResults::default() };

    // An edit's video is the original of a new asset, which is then prepared like an upload.
    if let Step::Edit(edit) = &step.step {
        let asset = derived_asset_id(task, &format!("result {}", attempt.lease.step));
        let video = files
            .first_mut()
            .ok_or_else(|| Fault::new(FaultKind::WorkerDied, "the edit made no file"))?;
        let extension = InputName::of_name(&video.name).extension;
        let name = InputName { stem: format!("{}_edit", input.name.stem), extension }.whole();
        (video.role, video.name) = (FileRole::Original, name.clone());
        // A playable original would count as prepared ahead, and get no cover.
        video.playable = false;

        let clips = edit.clips.iter().enumerate();
        let stretches = clips.map(|(index, clip)| (clip.input.clone(), cuts.get(index).copied()));
        results.heirs.push(Heir {
            asset: asset.clone(),
            stretches: stretches.collect(),
            audio_tracks: video.info.as_ref().map_or(0, |info| info.audio.len()),
        });

        results.create_asset(task, &asset, NewAsset { name, ..NewAsset::default() });
        results.add_files(attempt, &asset, &files).await?;
        results.effects.library.push(Change::Uploaded { asset: asset.clone() });
        let wait = wait_of_result(task, Some(attempt.lease.step), &asset);
        results.effects.library.extend(wait);
        results.products.asset = Some(asset);
        return Ok(results);
    }

    let asset = results.target_asset(attempt, task, step, (input, info)).await?;
    let has_no_cues = results.products.found.cues == Some(0);
    results.add_files(attempt, &asset, &files).await?;
    for file in added_files(&mut results.effects, &asset) {
        file.method = tracks::method(&step.step, file);
        // Empty subtitles are not offered to viewers, and replace none that have cues.
        file.empty = has_no_cues && file.role == FileRole::Subtitles;
        if let (Step::Transcode(transcode), FileRole::Transcode) = (&step.step, file.role) {
            let is_whole = transcode.keeps_times(info.duration);
            file.timeline = Some(if is_whole { input.timeline } else { Timeline::Own });
        }
    }

    results.note_marks(attempt, step, (input, info), &asset).await?;
    tracks::link_translations(added_files(&mut results.effects, &asset));
    if step.step.sets_cover() {
        results.set_cover(&asset);
    }

    if input.is_named_file
        && input.timeline == Timeline::Asset
        && let Ok(record) = attempt.tasks.parts.library.record(&asset).await
    {
        results.note_shortfall(&record, &step.step, input, info);
    }

    if step.plays() {
        // The input may be a file that shows only a part of the asset.
        let record = attempt.tasks.parts.library.record(&asset).await.ok();
        if record.as_ref().is_some_and(|record| is_unfinished_recording(&record.asset)) {
            let cause = "play: the recording is not complete, and the rest would never be played";
            return Err(Fault::new(FaultKind::InvalidParameter, cause));
        }
        let whole = record.and_then(|record| record.asset.info);
        results.pin_version(&asset, input, whole.as_ref().unwrap_or(info))?;
    }

    if let Some(encryption) = step.encryption().cloned() {
        results.set_encryption(attempt, asset, encryption).await;
    }
    Ok(results)
}

/// Refuses to make renditions or sprites of a recording that may go on, which would delete them.
pub(super) async fn check_complete(
    attempt: &Attempt,
    step: &StepSpec,
    input: &Input,
) -> Result<(), Fault> {
    let is_for_viewers = matches!(step.step, Step::Adaptive(_) | Step::Sprites(_))
        && step.export().is_none()
        && input.timeline == Timeline::Asset;
    if let Some(asset) = input.asset.as_ref().filter(|_| is_for_viewers)
        && is_unfinished_recording(&attempt.tasks.parts.library.record(asset).await?.asset)
    {
        let cause = "the recording is not complete, and the results would lack the rest; \
                     start a task on the asset after asset_ready";
        return Err(Fault::new(FaultKind::InvalidParameter, cause));
    }
    Ok(())
}

fn is_unfinished_recording(asset: &Asset) -> bool {
    asset.state == AssetState::Uploading && asset.stream.is_some()
}

/// The id of an asset that a task makes, which is the same in every attempt.
pub(super) fn derived_asset_id(task: &StoredTask, purpose: &str) -> String {
    let seed = task.status.asset_seed.as_ref().unwrap_or(&task.id);
    id::derived("AS", &[seed.as_bytes(), purpose.as_bytes()])
}

/// The id of the asset that adopts an input from outside: the task's input, or the export of
/// `input_step`.
pub(super) fn adopted_asset_id(task: &StoredTask, input_step: Option<u32>) -> String {
    derived_asset_id(task, &format!("input {}", input_step.map_or(-1, i64::from)))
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

fn drop_renditions(effects: &mut Effects, products: &mut StepProducts) {
    let is_dropped = |role| matches!(role, FileRole::Rendition | FileRole::Cover);
    effects
        .library
        .retain(|change| !matches!(change, Change::AddFile { file, .. } if is_dropped(file.role)));
    products.files.retain(|file| !is_dropped(file.role));
    let cause = "the asset has got others with watermarks or erasures since the task was created";
    products.warnings.push(format!("the renditions are not kept: {cause}"));
}

/// The changes that remove the files which `new` ones replace. The first change refuses the whole
/// command with `VersionChanged` if the asset has changed since `record` was read.
fn removals(record: &AssetRecord, new: &[&AssetFile]) -> Vec<Change> {
    let (asset, version) = (&record.asset.id, record.asset.version);
    let replaced = tracks::replaced(&record.descriptions(), new).into_iter();
    let removals =
        replaced.map(|old| Change::RemoveFile { asset: asset.clone(), file: old.id.clone() });
    [Change::RequireVersion { asset: asset.clone(), version }].into_iter().chain(removals).collect()
}
