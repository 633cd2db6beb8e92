//! New assets: the leader gives each a task that prepares it, and orchestrations follow that.

use std::time::Duration;

use cluster_log::Update;
use futures_util::future::join_all;
use media_library::{
    AssetRecord, Change, StoredFile,
    api::{Exemption, Permit, id},
};
use media_model::{
    asset::{Asset, AssetSource, AssetState, FileRole},
    info::MediaInfo,
    location::MediaInput,
    step::{Adaptive, PictureFilters, Review, Step},
    task::{NewTask, Orchestration},
};
use proto::error::NodeError;
use state_library::{
    library::{Library, LibraryEvent},
    tasks as rows,
    tasks::TaskCommand,
};

use crate::{
    publishing,
    rules::{
        names::InputName,
        presets::OWN_NUMBER_MIN,
        repetition::PresentProtection,
        spec::{PRIORITY_MAX, TaskSpec},
        status::has_ended,
    },
    service::Tasks,
    store::{DEFINITION_BYTES_MAX, Effects},
};

/// How often the leader looks for assets that it has missed.
const SWEEP_EVERY: Duration = Duration::from_secs(2);
/// The oldest assets that a sweep looks at.
const SWEPT_MAX: usize = 64;
/// The orchestrations of a library that its new assets start.
pub(crate) const LIBRARY_TRIGGERS_MAX: usize = 8;
/// The size of all tasks that one asset starts. They are part of the command that makes it ready.
pub(crate) const ORCHESTRATED_BYTES_MAX: usize = 800 << 10;

/// Has every asset prepared, for as long as the node runs.
pub(crate) async fn follow(tasks: Tasks) {
    let (log, library) = (&tasks.context.log, &tasks.parts.library);
    let mut changes = log.subscribe::<Library>();
    let mut sweeps = log.ticks(SWEEP_EVERY);
    // The last sweep found no asset, and the library has not changed since.
    let mut is_settled = false;
    loop {
        let update = tokio::select! {
            update = changes.next() => {
                is_settled = false;
                update
            }
            _ = sweeps.tick() => Update::Gap,
        };
        if is_settled || !log.is_leader() {
            continue;
        }
        let mut records = Vec::new();
        if let Update::Events { events, .. } = update {
            for event in events {
                if let LibraryEvent::Preparing(asset) = event {
                    records.extend(library.record(&asset).await);
                }
            }
        } else {
            let preparing = library.preparing(SWEPT_MAX).await;
            is_settled = preparing.as_ref().is_ok_and(Vec::is_empty);
            records = preparing.unwrap_or_default();
        }
        // What fails here is found by a later sweep.
        join_all(records.iter().map(|record| tasks.prepare(record))).await;
    }
}

/// The file that holds all of an asset: its played version, or else its original, unless that is in
/// pieces or was not kept.
pub(crate) fn source_file(record: &AssetRecord) -> Option<&StoredFile> {
    let single = record.originals().next().filter(|_| record.originals().count() == 1);
    record.played_version().or(single).or_else(|| record.files_of(FileRole::Main).next())
}

impl Tasks {
    /// Sees to it that an asset in the state `preparing` has an open task that prepares it.
    pub(crate) async fn prepare(&self, record: &AssetRecord) -> Result<(), NodeError> {
        if record.asset.state != AssetState::Preparing {
            return Ok(());
        }
        let (asset, id) = (&record.asset.id, preparation_id(record));
        let permit = Permit::exempt(Exemption::UnderWay);
        let Ok(task) = self.load(&id).await else {
            let spec = TaskSpec::plain(MediaInput::Asset(asset.clone()), Step::Prepare);
            let spec = TaskSpec { priority: PRIORITY_MAX, ..spec };
            let status = self.first_status(&spec, record.originals().next()).await;
            let row =
                self.new_row((&id, &record.scope), &spec, status, DEFINITION_BYTES_MAX, permit)?;
            return self.submit(&TaskCommand::Create(Box::new(row))).await.map(drop);
        };
        if has_ended(task.status.state()) {
            // The asset is tried again with the same originals.
            let library =
                vec![Change::RequireState { asset: asset.clone(), state: AssetState::Preparing }];
            self.reopen(&id, &Effects { library, then: Vec::new() }, permit).await?;
        }
        Ok(())
    }

    /// What follows when an asset with this `info` is ready: its tasks, and its wait for them.
    pub(crate) async fn arrival(
        &self,
        record: &AssetRecord,
        info: &MediaInfo,
    ) -> Result<Effects, NodeError> {
        let mut record = record.clone();
        let mut target = None;
        let mut present = PresentProtection::default();
        if let Some(id) = &record.asset.replaces {
            let replaced = target.insert(self.parts.library.record(id).await?);
            // The steps of a deleted orchestration are repeated like those of any task.
            let own = self.own_orchestrations(&record.scope).await?;
            replaced.asset.orchestration.take_if(|number| {
                *number >= OWN_NUMBER_MIN && !own.iter().any(|it| it.number == *number)
            });
            present = PresentProtection {
                watermarks: replaced.watermarks(&self.context.access.get().secrets),
                is_encrypted: replaced.encryption.is_some(),
                old_orchestration: replaced.asset.orchestration,
                named_orchestration: record.asset.orchestration,
            };
            inherit(&mut record.asset, &replaced.asset);
        }

        let mut then = self.orchestrated(&record, &present).await?;
        if !info.video.is_empty() {
            then.extend(self.watermarking_of(&record).await?);
        }
        let mismatch = target.as_ref().and_then(|old| publishing::mismatch(&record, info, old));
        if let Some(target) = target.as_ref().filter(|_| mismatch.is_none()) {
            then.extend(self.repetition(&record, (target, &present), &then).await?);
        }

        // A trigger also starts for a logo or a poster, which no step for videos could protect.
        let is_spared = info.is_image() && record.asset.publication.is_none();
        let waits = self.waits(&record, target.as_ref(), if is_spared { &[] } else { &then });
        let mut library = waits.await?;
        library.extend(mismatch);
        Ok(Effects { library, then })
    }

    /// Whether viewers will have to wait for a task that an asset starts when it is ready.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn will_withhold(&self, record: &AssetRecord) -> Result<bool, NodeError> {
        let tasks = self.orchestrated(record, &PresentProtection::default()).await?;
        Ok(!self.waits(record, None, &tasks).await?.is_empty())
    }

    /// The tasks that start when an asset is ready: its own orchestration's, and those of triggers.
    async fn orchestrated(
        &self,
        record: &AssetRecord,
        present: &PresentProtection,
    ) -> Result<Vec<rows::NewTask>, NodeError> {
        let asset = &record.asset;
        let numbers = self.orchestrations_of(record).await?;
        let (mut tasks, mut bytes_left) = (Vec::new(), ORCHESTRATED_BYTES_MAX);
        for number in numbers {
            let request = NewTask {
                orchestration: Some(number),
                context: asset.task_context.clone(),
                ..NewTask::new(MediaInput::Asset(asset.id.clone()), Vec::new())
            };
            let id = orchestrated_task_id(asset, number);
            let file = source_file(record);
            let row = self.triggered_row((&id, &record.scope), request, present, file, bytes_left);
            let row = row.await?;
            bytes_left = bytes_left.saturating_sub(row.spec.json.len() + row.spec.sealed.len());
            tasks.push(row);
        }
        tasks.extend(self.review_of(record).await?);
        Ok(tasks)
    }

    /// The numbers of an asset's own orchestration, and of those whose triggers it meets.
    pub(crate) async fn orchestrations_of(
        &self,
        record: &AssetRecord,
    ) -> Result<Vec<u32>, NodeError> {
        let own = record.asset.orchestration;
        let all = self.own_orchestrations(&record.scope).await?;
        let triggered = all.iter().filter(|it| is_triggered(it, record) && Some(it.number) != own);
        let triggered = triggered.map(|it| it.number).take(LIBRARY_TRIGGERS_MAX);
        Ok(own.into_iter().chain(triggered).collect())
    }

    /// The task that makes the default renditions of a cut, if that has inherited watermarks.
    async fn watermarking_of(
        &self,
        record: &AssetRecord,
    ) -> Result<Option<rows::NewTask>, NodeError> {
        let watermarks = record.inherited_watermarks(&self.context.access.get().secrets);
        if watermarks.is_empty() {
            return Ok(None);
        }

        let picture = PictureFilters { watermarks, ..PictureFilters::default() };
        let step = Step::Adaptive(Box::new(Adaptive { picture, ..Adaptive::default() }));
        let spec = TaskSpec::plain(MediaInput::Asset(record.asset.id.clone()), step);
        let id = automatic_task_id(&record.asset, b"watermarks");
        let status = self.first_status(&spec, source_file(record)).await;
        let permit = Permit::exempt(Exemption::Automatic);
        self.new_row((&id, &record.scope), &spec, status, DEFINITION_BYTES_MAX, permit).map(Some)
    }

    /// The task that reviews a new asset, if the operator asks for that, or the asset waits for it.
    async fn review_of(&self, record: &AssetRecord) -> Result<Option<rows::NewTask>, NodeError> {
        if !self.parts.classifier.is_due(&record.asset) {
            return Ok(None);
        }

        let asset = &record.asset.id;
        let spec =
            TaskSpec::plain(MediaInput::Asset(asset.clone()), Step::Review(Review::default()));
        let spec = TaskSpec { priority: PRIORITY_MAX, ..spec };
        let id = review_id(&record.asset);
        let status = self.first_status(&spec, source_file(record)).await;
        let permit = Permit::exempt(Exemption::UnderWay);
        self.new_row((&id, &record.scope), &spec, status, DEFINITION_BYTES_MAX, permit).map(Some)
    }
}

/// A replacement starts the orchestrations that the old video would, unless it names others.
fn inherit(replacement: &mut Asset, target: &Asset) {
    replacement.orchestration = replacement.orchestration.or(target.orchestration);
    replacement.category = replacement.category.take().or_else(|| target.category.clone());
    if replacement.task_context.is_empty() {
        replacement.task_context.clone_from(&target.task_context);
    }
}

/// The id of the task by which a new asset runs the orchestration of this number.
#[must_use]
pub fn orchestrated_task_id(asset: &Asset, number: u32) -> String {
    automatic_task_id(asset, &number.to_be_bytes())
}

/// That of the review which starts by itself.
pub(crate) fn review_id(asset: &Asset) -> String {
    automatic_task_id(asset, b"review")
}

/// The id of a task that an asset starts. A task outlives its asset, whose id can come back if it
/// was deleted before level 7.
pub(crate) fn automatic_task_id(asset: &Asset, purpose: &[u8]) -> String {
    id::derived("TK", &[asset.id.as_bytes(), purpose, &asset.created_at.0.to_be_bytes()])
}

/// The same for the same originals.
fn preparation_id(record: &AssetRecord) -> String {
    let files = record.originals().map(|stored| stored.file.id.as_bytes());
    id::derived("TK", &files.chain([record.asset.id.as_bytes()]).collect::<Vec<_>>())
}

fn is_triggered(orchestration: &Orchestration, record: &AssetRecord) -> bool {
    let Some(trigger) = &orchestration.trigger else { return false };
    let names = record.originals().map(|stored| &stored.file.name).chain([&record.asset.name]);
    !orchestration.disabled
        && trigger.object.is_none()
        && record.asset.source != AssetSource::Task
        && (trigger.category.is_none() || trigger.category == record.asset.category)
        && names.map(|name| InputName::of_name(name)).any(|it| it.is_among(&trigger.extensions))
}
