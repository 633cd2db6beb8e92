//! The files that a step reads.

use media_library::{AssetRecord, StoredFile, sources::Outline};
use media_model::{
    Fault, FaultKind, asset::FileRole, info::MediaInfo, location::MediaInput, task::StepFile,
    timeline::Timeline,
};
use tokio::sync::watch;

use super::{Attempt, keep};
use crate::{
    arrivals::source_file,
    downloads::{Download, Origin},
    rules::{names::InputName, spec::StepSpec},
    store::StoredTask,
};

/// An input on this node.
pub(super) struct Input {
    pub(super) file: Download,
    pub(super) name: InputName,
    /// The asset that it belongs to; `None`: it is from outside.
    pub(super) asset: Option<String>,
    /// The id of the file of that asset.
    pub(super) file_id: Option<String>,
    /// The id of the transcode that it is, or whose own times it has.
    pub(super) transcode: Option<String>,
    /// Whether it has the times of its asset. One from outside has those of the asset made of it.
    pub(super) timeline: Timeline,
    /// Whether the task names this very file of an asset, whichever file that plays.
    pub(super) is_named_file: bool,
}

/// What a later step reads of an earlier one's results.
pub(super) fn result_of(task: &StoredTask, step: usize) -> Result<MediaInput, Fault> {
    let result = task.status.steps.get(step).and_then(|step| step.files.first());
    match result.cloned().unwrap_or_default() {
        StepFile { object: Some(object), .. } => Ok(MediaInput::Object(object)),
        // An original may be replaced by its playable form.
        StepFile { role: FileRole::Original, asset: Some(asset), .. } => {
            Ok(MediaInput::Asset(asset))
        }
        StepFile { file: Some(file), .. } => Ok(MediaInput::File(file)),
        StepFile { .. } => {
            Err(Fault::new(FaultKind::SourceGone, format!("step {step} made no file")))
        }
    }
}

impl Attempt {
    pub(super) async fn input(
        &self,
        task: &StoredTask,
        input: &MediaInput,
    ) -> Result<Input, Fault> {
        let parts = &self.tasks.parts;
        let mut timeline = Timeline::Asset;
        let (origin, name, stored) = match input {
            MediaInput::Asset(id) => {
                let record = parts.library.find(&task.scope, id).await?;
                let stored = whole_file(&record)?.clone();
                (Origin::Blob(stored.blob.clone()), name_of(&record), Some(stored))
            }
            MediaInput::File(id) => {
                let stored = parts.library.find_file(&task.scope, id).await?;
                let record = parts.library.find(&task.scope, &stored.asset).await?;
                timeline = record.timeline_of(&stored);
                let name = InputName::of_name(&stored.file.name);
                (Origin::Blob(stored.blob.clone()), name, Some(stored))
            }
            MediaInput::Url(url) => (Origin::Url(url.clone()), InputName::of_url(url), None),
            MediaInput::Object(object) => {
                let checked = parts.sources.check_object(&task.scope, object);
                checked.map_err(|error| Fault::new(FaultKind::SourceRefused, error))?;
                (Origin::Object(object.clone()), InputName::of_path(&object.path), None)
            }
        };

        Ok(Input {
            file: self.download(&origin).await?,
            name,
            asset: stored.as_ref().map(|stored| stored.asset.clone()),
            file_id: stored.as_ref().map(|stored| stored.file.id.clone()),
            transcode: stored.as_ref().and_then(transcode_of),
            timeline,
            is_named_file: matches!(input, MediaInput::File(_)),
        })
    }

    /// What a step reads of the `named` input. Images are taken from a rendition if only those have
    /// the marks that viewers must get. The description of the whole asset then comes with it.
    pub(super) async fn input_of_step(
        &self,
        task: &StoredTask,
        step: &StepSpec,
        named: &MediaInput,
    ) -> Result<(Input, Option<MediaInfo>), Fault> {
        let asset = match named {
            MediaInput::Asset(id) => Some(id.clone()),
            MediaInput::Url(_) | MediaInput::Object(_) => {
                Some(keep::adopted_asset_id(task, step.input_step))
            }
            MediaInput::File(_) => None,
        };

        if let Some(id) = asset.filter(|_| step.makes_images())
            && let Ok(record) = self.tasks.parts.library.find(&task.scope, &id).await
            && source_file(&record).is_some_and(|whole| record.is_superseded(whole))
            && let Some(rendition) = record.largest_rendition()
            && (rendition.file.erased || !step.has_watermarks())
        {
            let input = self.beside(&record, rendition).await?;
            // Watermarked images outlast their renditions, but not the transcode that those show.
            let transcode = input.transcode.or_else(|| rendition.file.made_from.clone());
            let whole = record.asset.info.clone();
            return Ok((Input { transcode, is_named_file: false, ..input }, whole));
        }
        Ok((self.input(task, named).await?, None))
    }

    /// A further file of an asset, under the asset's name.
    pub(super) async fn beside(
        &self,
        record: &AssetRecord,
        stored: &StoredFile,
    ) -> Result<Input, Fault> {
        Ok(Input {
            file: self.download(&Origin::Blob(stored.blob.clone())).await?,
            name: name_of(record),
            asset: Some(record.asset.id.clone()),
            file_id: Some(stored.file.id.clone()),
            transcode: transcode_of(stored),
            timeline: record.timeline_of(stored),
            is_named_file: true,
        })
    }

    pub(super) async fn download(&self, origin: &Origin) -> Result<Download, Fault> {
        let parts = &self.tasks.parts;
        let fetch = |to: std::path::PathBuf| async move {
            match origin {
                Origin::Blob(id) => parts.blobs.materialise(id, &to).await?,
                Origin::Object(object) => parts.sources.get(object, &to).await?,
                Origin::Url(url) => {
                    let progress = watch::Sender::new(0.0);
                    return parts.sources.fetch(url, &to, &progress, &self.cancel).await;
                }
            }
            Ok(Outline::default())
        };
        self.tasks.downloads.get((&self.task, origin), &parts.sandbox, fetch).await
    }
}

fn transcode_of(StoredFile { file, .. }: &StoredFile) -> Option<String> {
    // Images of an erased rendition are the only ones that its viewers get.
    if file.role == FileRole::Transcode || file.erased {
        return Some(file.id.clone());
    }
    file.made_from.clone().filter(|_| file.has_own_timeline())
}

fn whole_file(record: &AssetRecord) -> Result<&StoredFile, Fault> {
    source_file(record).ok_or_else(|| {
        Fault::new(FaultKind::SourceGone, format!("{} has no complete original", record.asset.id))
    })
}

fn name_of(record: &AssetRecord) -> InputName {
    let mut name = InputName::of_name(&record.asset.name);
    if let Some(stored) = source_file(record).filter(|_| name.extension.is_empty()) {
        name.extension = InputName::of_name(&stored.file.name).extension;
    }
    name
}
