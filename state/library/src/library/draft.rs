//! A list of changes. It is carried out in memory first, and written only if all of it is valid.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};

use proto::{
    error::{ErrorCode, NodeError},
    level::Rule,
};
use state_machine::{
    Transaction, blobs,
    reservations::{self, UploadKey},
};

use super::{
    ASSETS_MAX, Asset, AssetAction, CHANGES_MAX, Change, FILES_MAX, Field, File, Library,
    LibraryEvent, NewAsset, NewFile, Publication, PublicationChange, PublishWhen, RecordedStart,
    ReviewChange, Stage, categories, lost_files, record_event, replacements, retired_ids, rows,
    shown_streams, time_shift,
};

/// The assets that a command names, as they would be after it.
pub(super) struct Drafts(BTreeMap<String, Draft>);

struct Draft {
    stored: Option<Asset>,
    /// `None`: it does not exist, or is deleted.
    asset: Option<Asset>,
    /// The files that the command names; `None`: removed.
    files: BTreeMap<String, Option<File>>,
    /// The recorded files that the command notes.
    noted: Vec<RecordedStart>,
    /// All streams that it shows, if the command names any.
    shown: BTreeSet<String>,
    is_touched: bool,
}

impl Drafts {
    pub(super) fn of(tx: &Transaction<'_>, changes: Vec<Change>) -> Result<Self, NodeError> {
        if changes.len() > CHANGES_MAX {
            return Err(too_many(format_args!("one command makes at most {CHANGES_MAX} changes")));
        }
        let mut drafts = BTreeMap::new();
        for (place, Change { asset: id, action }) in (0..).zip(changes) {
            let draft = drafts.entry(id.clone()).or_insert_with(|| {
                let stored = rows::asset(tx, &id);
                Draft {
                    asset: stored.clone(),
                    stored,
                    files: BTreeMap::new(),
                    noted: Vec::new(),
                    shown: BTreeSet::new(),
                    is_touched: false,
                }
            });
            draft.change(tx, id, action, place)?;
        }
        Ok(Self(drafts))
    }

    pub(super) fn write(self, tx: &mut Transaction<'_>) -> Result<(), NodeError> {
        let kept = self.0.values().filter(|draft| draft.asset.is_some());
        let files = kept.flat_map(|draft| draft.files.values().flatten());
        let new: Vec<&File> = files.filter(|it| rows::file(tx, &it.spec.id).is_none()).collect();
        new.iter().try_for_each(|file| blobs::require(tx, &file.spec.blob).map(drop))?;
        new.iter().try_for_each(|file| blobs::retain(tx, &file.spec.blob))?;
        self.0.values().for_each(|draft| draft.settle_upload(tx));

        let linked = self.0.iter().filter(|(_, draft)| draft.is_linked());
        let linked: Vec<_> = linked.map(|(id, draft)| (id.clone(), draft.stored.clone())).collect();
        let overtaken =
            Vec::from_iter(self.0.values().filter_map(|it| it.overtaken_replacement(tx)));
        self.0.into_values().for_each(|draft| draft.write(tx));
        for id in overtaken {
            replacements::follow_marks(tx, &id);
        }
        for (id, stored) in linked {
            match stored.filter(|_| rows::asset(tx, &id).is_none()) {
                Some(deleted) => replacements::follow_deletion(tx, &deleted),
                None => replacements::follow_change(tx, &id),
            }
        }
        Ok(())
    }
}

impl Draft {
    fn change(
        &mut self,
        tx: &Transaction<'_>,
        id: String,
        action: AssetAction,
        place: u32,
    ) -> Result<(), NodeError> {
        let Some(asset) = &mut self.asset else {
            return match action {
                AssetAction::Create(new) if self.stored.is_none() => self.create(tx, id, *new),
                AssetAction::Delete
                | AssetAction::Publication(PublicationChange::Report { .. }) => Ok(()),
                _ => Err(ErrorCode::AssetNotFound.into()),
            };
        };
        match action {
            AssetAction::Create(new) if new.library != asset.spec.library => {
                return Err(NodeError::new(ErrorCode::NameTaken, "the asset's id is taken"));
            }
            AssetAction::RequireVersion(version) if version != asset.version => {
                return Err(ErrorCode::VersionChanged.into());
            }
            AssetAction::RequireStage(stage) if stage != asset.stage => {
                let message = format!("the asset is {}, not {}", asset.stage.name(), stage.name());
                return Err(NodeError::new(ErrorCode::AssetNotReady, message));
            }
            AssetAction::Set(field) => self.set(tx, field)?,
            AssetAction::Touch => self.is_touched = true,
            AssetAction::AddFile(new) => self.add_file(tx, new, place)?,
            AssetAction::DescribeFile { file: id, probe } => {
                let file = self.file(tx, &id).ok_or(ErrorCode::FileNotFound)?;
                self.files.insert(id, Some(File { probe: Some(probe), ..file }));
            }
            AssetAction::EditFile { file: id, json } => {
                let mut file = self.file(tx, &id).ok_or(ErrorCode::FileNotFound)?;
                file.spec.json = json;
                self.files.insert(id, Some(file));
            }
            AssetAction::RemoveFile(id) => self.remove_file(tx, id),
            AssetAction::Uploaded if matches!(asset.stage, Stage::Uploading | Stage::Failed) => {
                (asset.stage, asset.fault) = (Stage::Preparing, None);
            }
            AssetAction::Ready { info, duration_ms } => {
                (asset.stage, asset.fault) = (Stage::Ready, None);
                (asset.info, asset.duration_ms) = (Some(info), duration_ms);
            }
            AssetAction::Fail(fault) if asset.stage != Stage::Ready => {
                (asset.stage, asset.fault) = (Stage::Failed, Some(fault));
            }
            AssetAction::Delete => self.asset = None,
            AssetAction::Review(change) => review(tx, asset, change, self.stored.is_none()),
            AssetAction::Publication(PublicationChange::RecordFile(file)) => self.noted.push(file),
            AssetAction::Publication(change) => publish(tx, asset, change, self.stored.is_none())?,
            AssetAction::ShowStreams(new) => shown_streams::add(tx, &id, &mut self.shown, new)?,
            AssetAction::Create(_)
            | AssetAction::RequireVersion(_)
            | AssetAction::RequireStage(_)
            | AssetAction::Uploaded
            | AssetAction::Fail(_) => {}
        }
        Ok(())
    }

    /// Whether it replaces another asset, or another replaces it.
    fn is_linked(&self) -> bool {
        let mut publications = self.stored.iter().chain(&self.asset).map(|it| &it.publication);
        publications.any(|it| it.replaces.is_some() || it.replacement.is_some())
    }

    /// The id of its replacement, if the changes give its own video marks which that may lack.
    fn overtaken_replacement(&self, tx: &Transaction<'_>) -> Option<String> {
        let replacement = self.asset.as_ref()?.publication.replacement.as_ref()?;
        let is_new_mark = |file: &File| {
            replacements::hides_original(file)
                && !rows::file(tx, &file.spec.id)
                    .is_some_and(|it| replacements::hides_original(&it))
        };
        let is_overtaken = tx.level.has(Rule::MarksStopReplacement)
            && self.files.values().flatten().any(is_new_mark);
        is_overtaken.then(|| replacement.clone())
    }

    /// Ends the reservation of an asset that has stopped waiting for its original.
    fn settle_upload(&self, tx: &mut Transaction<'_>) {
        if let (Some(before), Some(after)) = (&self.stored, &self.asset)
            && before.stage == Stage::Uploading
            && after.stage != Stage::Uploading
        {
            let upload = UploadKey { owner: &after.spec.library, id: &after.id };
            let added: u64 = self.files.values().flatten().map(|file| file.spec.bytes).sum();
            reservations::settle(tx, upload, added);
        }
    }

    fn create(&mut self, tx: &Transaction<'_>, id: String, new: NewAsset) -> Result<(), NodeError> {
        if tx.state().applications.is_deleted(&new.library) {
            return Err(ErrorCode::ApplicationSuspended.into());
        }
        if rows::count(tx) >= ASSETS_MAX {
            return Err(too_many(format_args!("the cluster has {ASSETS_MAX} assets")));
        }
        retired_ids::check(tx, &id, &new)?;
        categories::require(tx, &new.library, new.details.category.as_deref())?;
        self.asset = Some(Asset { id, spec: new, created_at: tx.at, ..Asset::default() });
        Ok(())
    }

    fn set(&mut self, tx: &Transaction<'_>, field: Field) -> Result<(), NodeError> {
        if let Field::Cover(Some(file)) = &field {
            self.file(tx, file).ok_or(ErrorCode::FileNotFound)?;
        }
        let asset = self.asset.as_mut().ok_or(ErrorCode::AssetNotFound)?;
        let details = &mut asset.spec.details;
        match field {
            Field::Name(name) => details.name = name,
            Field::Description(description) => details.description = description,
            Field::Category(category) => {
                categories::require(tx, &asset.spec.library, category.as_deref())?;
                details.category = category;
            }
            Field::Tags(tags) => details.tags = tags,
            Field::Context(context) => details.context = context,
            Field::ExpiresAt(at) => details.expires_at = at,
            Field::Cover(file) => asset.cover = file,
            Field::Encryption(sealed) => asset.encryption = sealed,
        }
        Ok(())
    }

    /// A file of this asset, with the changes so far.
    fn file(&self, tx: &Transaction<'_>, id: &str) -> Option<File> {
        let file = self.files.get(id).cloned().unwrap_or_else(|| rows::file(tx, id))?;
        (file.asset == self.asset.as_ref()?.id).then_some(file)
    }

    fn add_file(
        &mut self,
        tx: &Transaction<'_>,
        new: NewFile,
        place: u32,
    ) -> Result<(), NodeError> {
        if self.file(tx, &new.id).is_some() {
            return Ok(());
        }
        if rows::file(tx, &new.id).is_some() {
            return Err(NodeError::new(ErrorCode::NameTaken, "the file's id is taken"));
        }
        let asset = self.asset.as_mut().ok_or(ErrorCode::AssetNotFound)?;
        check_unspent(asset)?;
        if asset.files >= FILES_MAX {
            return Err(too_many(format_args!("the asset has {FILES_MAX} files")));
        }
        asset.files += 1;
        asset.bytes = asset.bytes.saturating_add(new.bytes);
        if new.is_cover && asset.cover.is_none() {
            asset.cover = Some(new.id.clone());
        }
        let (id, position) = (new.id.clone(), (asset.version, place));
        let file =
            File { asset: asset.id.clone(), spec: new, probe: None, position, created_at: tx.at };
        self.files.insert(id, Some(file));
        Ok(())
    }

    fn remove_file(&mut self, tx: &Transaction<'_>, id: String) {
        let (Some(file), Some(asset)) = (self.file(tx, &id), &mut self.asset) else { return };
        asset.files = asset.files.saturating_sub(1);
        asset.bytes = asset.bytes.saturating_sub(file.spec.bytes);
        asset.cover.take_if(|cover| *cover == id);
        self.files.insert(id, None);
    }

    fn write(self, tx: &mut Transaction<'_>) {
        let Self { stored, asset, files, noted, shown, is_touched } = self;
        let Some(mut asset) = asset else {
            if let Some(stored) = &stored {
                time_shift::close_files(tx, stored);
                delete(tx, stored, "asset_deleted");
            }
            return;
        };
        time_shift::note_files(tx, &asset.id, noted);
        shown_streams::save(tx, &asset.id, &shown);
        let has_other_files = write_files(tx, files);
        if tx.level.has(Rule::LostFiles) {
            lost_files::reflect(tx, &mut asset);
        }
        // A replacement is published with its target's rows.
        let is_published = asset.publication.replaces.is_none() && Publication::is_due(&asset);
        asset.publication.is_withheld &= !is_published;

        let is_changed = has_other_files || stored.as_ref() != Some(&asset);
        if !is_changed && !is_touched {
            return;
        }
        asset.version += u64::from(is_changed);
        asset.changed_at = tx.at;
        stored.iter().for_each(|stored| rows::remove(tx, stored));
        rows::insert(tx, &asset);
        rows::note_change(tx, &asset);
        if is_changed {
            announce(tx, stored.as_ref().map(|stored| stored.stage), &asset);
        }
        if stored.map_or_else(|| asset.review.is_judged(), |stored| stored.review != asset.review) {
            report(tx, &asset, "asset_reviewed");
        }
        if is_published {
            report(tx, &asset, "asset_published");
        }
    }
}

/// A creation that is repeated must not withhold an asset that has been published since.
fn publish(
    tx: &Transaction<'_>,
    asset: &mut Asset,
    change: PublicationChange,
    is_new: bool,
) -> Result<(), NodeError> {
    use PublicationChange::{Await, Stop, Withdraw};
    // Published a second time, a replacement would leave its target without a video.
    if matches!(change, Await(_) | Stop(_) | Withdraw) {
        check_unspent(asset)?;
    }

    match change {
        PublicationChange::Plan(plan) if is_new => {
            plan.replaces.iter().try_for_each(|target| replacements::check(tx, asset, target))?;
            asset.publication = Publication::planned(plan.when, plan.replaces);
            asset.encryption = plan.encryption;
        }
        Await(task) => asset.publication.await_task(task),
        PublicationChange::Report { task, outcome } => asset.publication.report(&task, outcome),
        Stop(fault) => asset.publication.stop(fault),
        PublicationChange::Publish => {
            asset.publication.end_waits();
            asset.publication.when = PublishWhen::Protected;
        }
        Withdraw => asset.publication.withdraw(),
        PublicationChange::Watermark(sealed) => asset.publication.watermarks = sealed,
        PublicationChange::Record(start) => asset.publication.record(start),
        PublicationChange::RequireReplacements(count)
            if count != asset.publication.replacements =>
        {
            let message = "the asset's video has been replaced meanwhile";
            return Err(NodeError::new(ErrorCode::FileNotFound, message));
        }
        PublicationChange::Plan(_)
        | PublicationChange::RequireReplacements(_)
        | PublicationChange::RecordFile(_) => {}
    }
    Ok(())
}

fn check_unspent(asset: &Asset) -> Result<(), NodeError> {
    let target = asset.publication.replaces.as_ref().filter(|_| asset.publication.is_spent());
    target.map_or(Ok(()), |target| {
        let message = format!("the asset has given its video to {target}; use that id");
        Err(NodeError::new(ErrorCode::AssetNotFound, message))
    })
}

/// A creation that is repeated must not hold an asset that has passed since.
fn review(tx: &Transaction<'_>, asset: &mut Asset, change: ReviewChange, is_new: bool) {
    match change {
        ReviewChange::Hold if is_new => asset.review.hold(),
        ReviewChange::Inherit(source) if is_new => {
            asset.review.inherit(rows::asset(tx, &source).map(|source| source.review).as_ref());
        }
        ReviewChange::Hold | ReviewChange::Inherit(_) => {}
        ReviewChange::Classify { judgement, is_whole } => {
            asset.review.classify(judgement, is_whole, tx.at);
        }
        ReviewChange::Decide(judgement) => asset.review.decide(judgement, tx.at),
    }
}

/// Returns whether any differs from its row. The blobs of new files are retained already.
fn write_files(tx: &mut Transaction<'_>, files: BTreeMap<String, Option<File>>) -> bool {
    let mut is_changed = false;
    for (id, file) in files {
        let stored = rows::file(tx, &id);
        is_changed |= stored != file;
        match (file, stored) {
            (Some(file), _) => rows::put_file(tx, &file),
            (None, Some(stored)) => delete_file(tx, &stored),
            (None, None) => {}
        }
    }
    is_changed
}

pub(super) fn announce(tx: &mut Transaction<'_>, before: Option<Stage>, asset: &Asset) {
    tx.emit::<Library>(vec![LibraryEvent::Changed(asset.id.clone())]);
    if before.is_none() {
        report(tx, asset, "asset_created");
    }
    if before == Some(asset.stage) {
        return;
    }
    match asset.stage {
        Stage::Uploading => {}
        Stage::Preparing => tx.emit::<Library>(vec![LibraryEvent::Preparing(asset.id.clone())]),
        Stage::Ready => {
            tx.emit::<Library>(vec![LibraryEvent::Ready(asset.id.clone())]);
            report(tx, asset, "asset_ready");
        }
        Stage::Failed => report(tx, asset, "asset_failed"),
    }
}

/// Deletes an asset with its files, and records `event`.
pub(super) fn delete(tx: &mut Transaction<'_>, asset: &Asset, event: &str) {
    let files = rows::files(tx, &asset.id);
    time_shift::follow_deletion(tx, asset, &files);
    files.iter().for_each(|file| delete_file(tx, file));
    rows::remove(tx, asset);
    shown_streams::forget(tx, &asset.id);
    retired_ids::retire(tx, &asset.id);
    reservations::release(tx, UploadKey { owner: &asset.spec.library, id: &asset.id });
    rows::note_change(tx, asset);
    tx.emit::<Library>(vec![
        LibraryEvent::Changed(asset.id.clone()),
        LibraryEvent::Deleted(asset.id.clone()),
    ]);
    report(tx, asset, event);
}

pub(super) fn delete_file(tx: &mut Transaction<'_>, file: &File) {
    rows::remove_file(tx, file);
    blobs::release(tx, &file.spec.blob);
}

pub(super) fn report(tx: &mut Transaction<'_>, asset: &Asset, event: &str) {
    let json = asset.to_json().to_string();
    record_event(tx, &asset.spec.library, &asset.id, event, "asset", &json);
}

fn too_many(message: core::fmt::Arguments<'_>) -> NodeError {
    NodeError::new(ErrorCode::TooMany, message)
}
