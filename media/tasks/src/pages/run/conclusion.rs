//! From the stored pieces to a ready asset and its export. Every step can be repeated.

use std::time::Duration;

use cluster_log::jobs::Attempt;
use media_library::{Change, api::id};
use media_model::{
    Fault, FaultKind,
    asset::{Asset, AssetState},
    location::{MediaInput, MediaOutput, ObjectPath},
    step::StepKind,
    task::{FileNames, NewStep, NewTask, TaskState},
};
use proto::error::{ErrorCode, NodeError, Retry};
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::pages::{
    PageExport, PageExportFormat, PageRecording, PageState,
    host::Host,
    job::{PageJob, Row},
};

const LOOK_EVERY: Duration = Duration::from_millis(250);

impl Host {
    /// The last row of a recording that has ended. An error is one that may pass.
    pub(super) async fn conclude(
        &self,
        attempt: &Attempt<PageJob>,
        mut row: Row,
    ) -> Result<Row, NodeError> {
        row.page.ended_at.get_or_insert_with(|| self.context.now());
        attempt.save(&row.encode()).await?;
        self.announce(&mut row).await?;
        let fault = match self.finish_asset(&mut row).await? {
            Some(asset) if asset.state == AssetState::Failed => asset.fault,
            Some(asset) => {
                row.page.duration = asset.info.map_or(row.page.duration, |info| info.duration);
                self.export(&mut row, asset.id).await?
            }
            None if row.asset.is_some() => {
                Some(Fault::new(FaultKind::Cancelled, "it ended before anything was recorded"))
            }
            None => None,
        };
        let page = &mut row.page;
        page.fault = page.fault.take().or(fault);
        page.state = if page.fault.is_some() { PageState::Failed } else { PageState::Done };
        page.node = None;
        self.announce(&mut row).await?;
        row.sealed.clear();
        Ok(row)
    }

    /// The asset once it is ready or has failed; `None`: there is none, or it was empty.
    async fn finish_asset(&self, row: &mut Row) -> Result<Option<Asset>, NodeError> {
        let library = &self.parts.library;
        row.page.asset = None;
        let Some(id) = &row.asset else { return Ok(None) };
        self.context.log.linearizable().await?;
        loop {
            let record = match library.record(id).await {
                Err(error) if error.code == ErrorCode::AssetNotFound => return Ok(None),
                record => record?,
            };
            match record.asset.state {
                AssetState::Uploading if record.files.is_empty() => {
                    library.commit(vec![Change::Delete { asset: id.clone() }]).await?;
                }
                AssetState::Uploading => {
                    library.commit(vec![Change::Uploaded { asset: id.clone() }]).await?;
                }
                AssetState::Preparing => sleep(LOOK_EVERY).await,
                AssetState::Ready | AssetState::Failed => {
                    row.page.asset = Some(id.clone());
                    return Ok(Some(record.asset));
                }
            }
        }
    }

    /// Runs the export, if one was asked for, and returns its fault.
    async fn export(&self, row: &mut Row, asset: String) -> Result<Option<Fault>, NodeError> {
        let export = match row.request(&self.context.access.get().secrets) {
            Ok(request) => request.export,
            Err(fault) => return Ok(Some(fault)),
        };
        let Some(export) = export else { return Ok(None) };
        let (tasks, id) = (&self.parts.tasks, id::derived("TK", &[row.page.id.as_bytes()]));
        let new = export_task(&row.page, asset, export);
        let task = match tasks.create_follow_up(&row.scope, &id, new).await {
            Ok((task, _)) => tasks.until_ended(&row.scope, task).await,
            Err(error) => Err(error),
        };
        let task = match task {
            Ok(task) => task,
            Err(error) if error.retry() == Retry::Never && error.status().is_client_error() => {
                return Ok(Some(Fault::new(FaultKind::OutputRefused, error)));
            }
            Err(error) => return Err(NodeError::new(error.code(), error.to_string())),
        };
        row.page.task = Some(id);
        row.page.files = task.steps.iter().flat_map(|step| step.files.clone()).collect();
        let fault = task.steps.into_iter().find_map(|step| step.fault);
        Ok((task.state != TaskState::Done).then(|| fault.unwrap_or_else(Fault::cancelled)))
    }
}

/// The task that copies video and audio into the export's container.
fn export_task(page: &PageRecording, asset: String, export: PageExport) -> NewTask {
    let PageExport { to, name, format, key, key_url } = export;
    let (container, extension) = match format {
        PageExportFormat::Mp4 => ("mp4", ".mp4"),
        PageExportFormat::Hls => ("hls", ".m3u8"),
    };
    let end = page.ended_at.unwrap_or_default().to_string();
    let name = name.unwrap_or_else(|| end.chars().filter(char::is_ascii_digit).take(14).collect());
    let name = name.strip_suffix(extension).unwrap_or(&name);
    let encryption = key.map(|key| json!({"scheme": "aes128", "key": key, "keyUrl": key_url}));
    let copy = json!({"codec": "copy"});
    let parameters =
        [("container", json!(container)), ("video", copy.clone()), ("audio", copy)].into_iter();
    let parameters = parameters.chain(encryption.map(|value| ("encryption", value)));
    let step = NewStep {
        parameters: parameters.map(|(key, value): (_, Value)| (key.to_owned(), value)).collect(),
        names: FileNames {
            main: Some(format!("{name}.{{format}}")),
            segment: (format == PageExportFormat::Hls)
                .then(|| format!("{name}_{{number}}.{{format}}")),
            ..FileNames::default()
        },
        ..NewStep::new(StepKind::Transcode, None)
    };
    let path = if to.path.is_empty() { format!("/{}/", page.id) } else { to.path };
    NewTask {
        output: Some(MediaOutput::Export(ObjectPath { path, ..to })),
        context: page.context.clone(),
        ..NewTask::new(MediaInput::Asset(asset), vec![step])
    }
}
