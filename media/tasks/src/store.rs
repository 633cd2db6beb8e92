//! Tasks in the log: reading them, and changing them with all that follows.

use cluster_log::SubmitError;
use media_library::{
    Change,
    api::{Permit, Scope, id},
};
use media_model::{
    Fault, FaultKind,
    task::{NotifyWhen, Task, TaskCallback, TaskState},
};
use platform_auth::secret::Secrets;
use proto::{
    error::{ErrorCode, NodeError},
    level::Rule,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use state_library::{
    tasks as rows,
    tasks::{Callback, Document, Notice, TaskCommand, TaskRecord, Update},
};

use crate::{
    rules::{
        secrets,
        spec::TaskSpec,
        status::{TaskStatus, has_ended},
        view,
    },
    service::{CallbackEvent, Tasks},
};

/// The JSON of a task's request with its templates, of a template, or of an orchestration.
pub(crate) const DEFINITION_BYTES_MAX: usize = 384 << 10;
/// The purpose for which secrets are sealed. Stored values depend on it.
const SEAL: &str = "media tasks";

/// A task, read from its row.
#[derive(Clone, Debug)]
pub(crate) struct StoredTask {
    pub(crate) id: String,
    pub(crate) scope: Scope,
    pub(crate) sequence: u64,
    pub(crate) created_at: LogTime,
    /// Without its secrets.
    pub(crate) spec: TaskSpec,
    pub(crate) status: TaskStatus,
    version: u64,
    document: Document,
}

/// What takes effect together with a task's next status.
#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    pub(crate) library: Vec<Change>,
    pub(crate) then: Vec<rows::NewTask>,
}

/// The document of a queued callback.
#[derive(Serialize, Deserialize)]
pub(crate) struct CallbackRequest {
    pub(crate) callback: TaskCallback,
    /// A [`CallbackEvent`] as text, which the search for secrets leaves as it is.
    pub(crate) event: String,
}

impl StoredTask {
    pub(crate) fn read(view: &dyn View, id: &str) -> Result<Self, NodeError> {
        let TaskRecord { id, library, key, sequence, version, created_at, spec: document, status } =
            rows::task(view, id).ok_or(ErrorCode::TaskNotFound)?;
        let (spec, status) = (parse(&document.json)?, parse(&status.json)?);
        let scope = Scope { library, key };
        Ok(Self { id, scope, sequence, created_at, spec, status, version, document })
    }

    pub(crate) fn view(&self) -> Task {
        view::task(&self.id, self.created_at.into(), &self.spec, &self.status)
    }

    /// Its spec with the secrets.
    pub(crate) fn open(&self, keys: &Secrets) -> Result<TaskSpec, Fault> {
        open(&self.document, keys).map_err(|it| Fault::new(FaultKind::InvalidParameter, it.message))
    }

    fn row_status(&self) -> Result<rows::Status, NodeError> {
        Ok(rows::Status {
            json: serde_json::to_string(&self.status).map_err(unreadable)?,
            finished_at: self.status.finished_at().map(Into::into),
            lists: view::lists(&self.spec, &self.status),
        })
    }
}

impl Tasks {
    /// A task, as this node knows it.
    pub(crate) async fn load(&self, id: &str) -> Result<StoredTask, NodeError> {
        let id = id.to_owned();
        self.context.log.read(move |view| StoredTask::read(view, &id)).await?
    }

    /// The row of a new task.
    pub(crate) fn new_row(
        &self,
        (id, scope): (&str, &Scope),
        spec: &TaskSpec,
        mut status: TaskStatus,
        bytes_max: usize,
        _: Permit,
    ) -> Result<rows::NewTask, NodeError> {
        let document = self.seal(spec, bytes_max)?;
        // Older nodes would derive other ids for the same task.
        if self.context.log.level().has(Rule::RetiredAssetIds) {
            status.asset_seed = Some(id::random(""));
        }
        let task = StoredTask {
            id: id.to_owned(),
            scope: scope.clone(),
            sequence: 0,
            created_at: self.context.log.log_time(),
            spec: parse(&document.json)?,
            status,
            version: 0,
            document,
        };
        let (status, notices) = (task.row_status()?, self.notices(&TaskStatus::default(), &task));
        let StoredTask { id, scope: Scope { library, key }, document: spec, .. } = task;
        Ok(rows::NewTask { id, library, key, spec, status, notices })
    }

    /// Changes a task's status, and returns the task afterwards. `decide` is asked again whenever
    /// the task has changed meanwhile. If it leaves the status as it is, nothing takes effect.
    pub(crate) async fn change(
        &self,
        id: &str,
        effects: &Effects,
        mut decide: impl FnMut(&TaskSpec, &mut TaskStatus, LogTime) + Send,
    ) -> Result<StoredTask, NodeError> {
        loop {
            let mut task = self.load(id).await?;
            let before = task.status.clone();
            decide(&task.spec, &mut task.status, self.context.log.log_time());
            if task.status == before {
                return Ok(task);
            }
            let Effects { library: mut changes, then } = effects.clone();
            changes.extend(self.failure_of_asset(&task).await);
            changes.extend(self.reports(&before, &task).await);
            let library = (!changes.is_empty()).then(|| self.parts.library.command(changes));
            let update = Update {
                id: task.id.clone(),
                version: task.version,
                status: task.row_status()?,
                library: library.transpose()?,
                notices: self.notices(&before, &task),
                then,
            };
            if self.submit(&TaskCommand::Update(Box::new(update))).await? {
                return Ok(task);
            }
        }
    }

    /// Submits a command until its outcome is known.
    pub(crate) async fn submit(&self, command: &TaskCommand) -> Result<bool, NodeError> {
        loop {
            match self.context.log.submit_until_applied::<rows::Tasks>(command).await {
                Err(SubmitError::Refused(error)) if error.code == ErrorCode::OutcomeUnknown => {
                    self.context.log.linearizable().await?;
                }
                submitted => return Ok(submitted?),
            }
        }
    }

    /// A value as JSON that may be shown, and its sealed secrets.
    pub(crate) fn seal(
        &self,
        value: &impl Serialize,
        bytes_max: usize,
    ) -> Result<Document, NodeError> {
        let mut value = serde_json::to_value(value).map_err(unreadable)?;
        let secrets = secrets::take(&mut value);
        let mut document = Document { json: value.to_string(), sealed: Vec::new() };
        if !secrets.is_empty() {
            let secrets = serde_json::to_vec(&secrets).map_err(unreadable)?;
            let sealed = self.context.access.get().secrets.current.seal(SEAL, &secrets);
            document.sealed = sealed.ok_or(ErrorCode::Internal)?;
        }
        let bytes = document.json.len() + document.sealed.len();
        if bytes > bytes_max {
            let message = format!("with its templates it has {bytes} bytes, more than {bytes_max}");
            return Err(NodeError::new(ErrorCode::RequestTooLarge, message));
        }
        Ok(document)
    }

    /// The row of a callback.
    pub(crate) fn new_callback(
        &self,
        (id, subject): (String, &str),
        scope: &Scope,
        callback: &TaskCallback,
        event: &CallbackEvent,
    ) -> Result<Callback, NodeError> {
        let event = serde_json::to_string(event).map_err(unreadable)?;
        let request =
            self.seal(&CallbackRequest { callback: callback.clone(), event }, usize::MAX)?;
        Ok(Callback {
            id,
            key: self.context.current_scope(scope).key,
            subject: subject.to_owned(),
            request,
        })
    }

    /// An asset fails with its preparation.
    async fn failure_of_asset(&self, task: &StoredTask) -> Option<Change> {
        let state = task.status.state();
        if !task.spec.is_preparation() || !has_ended(state) || state == TaskState::Done {
            return None;
        }
        let (asset, step) = task.status.asset.clone().zip(task.status.steps.first())?;
        self.parts.library.record(&asset).await.ok()?;
        Some(Change::Fail { asset, fault: step.fault.clone()? })
    }

    /// The events and callbacks of a change. The events of an asset tell of its preparation.
    fn notices(&self, before: &TaskStatus, task: &StoredTask) -> Vec<Notice> {
        let ended = |it: &TaskStatus| it.steps.iter().filter(|it| has_ended(it.state)).count();
        let name = match task.status.state() {
            _ if task.spec.is_preparation() => return Vec::new(),
            TaskState::Done => "task_finished",
            TaskState::Failed | TaskState::Cancelled => "task_failed",
            TaskState::Running if before.started_at.is_none() => "task_started",
            _ if ended(&task.status) > ended(before) => "task_changed",
            TaskState::Waiting | TaskState::Running => return Vec::new(),
        };
        let body = serde_json::to_value(task.view()).unwrap_or_default();
        let subject = task.status.asset.as_ref().unwrap_or(&task.id).clone();
        let event = (name != "task_changed").then(|| Notice::Event {
            subject,
            name: name.into(),
            json: body.to_string(),
        });
        let is_told = task.spec.callback.as_ref().is_some_and(|callback| match name {
            "task_started" => false,
            "task_changed" => callback.notify == NotifyWhen::Change,
            _ => true,
        });
        let callback = is_told.then(|| self.callback_of(task, name, body)).flatten();
        event.into_iter().chain(callback.map(Notice::Callback)).collect()
    }

    fn callback_of(&self, task: &StoredTask, name: &str, body: Value) -> Option<Callback> {
        let id = id::derived("EV", &[task.id.as_bytes(), &task.version.to_be_bytes()]);
        let event = CallbackEvent { name: name.into(), field: "task".into(), body };
        let spec = open::<TaskSpec>(&task.document, &self.context.access.get().secrets);
        let made = spec.and_then(|spec| {
            let callback = spec.callback.ok_or(ErrorCode::Internal)?;
            self.new_callback((id, &task.id), &task.scope, &callback, &event)
        });
        made.inspect_err(|error| tracing::warn!(task = task.id, %error, "no callback is made")).ok()
    }
}

/// A document's value with its secrets.
pub(crate) fn open<T: DeserializeOwned>(
    document: &Document,
    keys: &Secrets,
) -> Result<T, NodeError> {
    if document.sealed.is_empty() {
        return parse(&document.json);
    }
    let opened = keys.open(SEAL, &document.sealed).ok_or_else(|| {
        let message = "its secrets were sealed with another library.secret; give them again";
        NodeError::new(ErrorCode::ProcessingFailed, message)
    })?;
    let mut value: Value = parse(&document.json)?;
    secrets::restore(&mut value, serde_json::from_slice(&opened).map_err(unreadable)?);
    // As text, so that each type has one reader: a second one would be half a megabyte of code.
    parse(&value.to_string())
}

/// Reads stored JSON.
pub(crate) fn parse<T: DeserializeOwned>(json: &str) -> Result<T, NodeError> {
    serde_json::from_str(json).map_err(unreadable)
}

fn unreadable(error: serde_json::Error) -> NodeError {
    // No finding: it concerns one task.
    tracing::error!(category = ?error.classify(), "the JSON of a task's row cannot be used");
    ErrorCode::Internal.into()
}
