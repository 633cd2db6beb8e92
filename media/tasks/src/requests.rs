//! What callers do with tasks.

use std::{cmp::Reverse, time::Duration};

use cluster_log::Update;
use media_library::{
    Change, StoredFile,
    api::{Demand, Error, Exemption, Permit, Scope, invalid},
};
use media_model::{
    Fault, FaultKind, FieldError,
    asset::AssetState,
    location::MediaInput,
    step::Step,
    task::{NewTask, Task, TaskState, WaitReason},
    unit::Timestamp,
};
use media_vision::objects::{Detector, Subject};
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
};
use state_library::{
    tasks as rows,
    tasks::{TaskCommand, TaskEvent},
};

use crate::{
    arrivals::source_file,
    rules::{
        plan,
        repetition::PresentProtection,
        spec::{Need, StepSpec, TaskSpec},
        status::{StepStatus, TaskStatus, has_ended},
        view,
    },
    service::Tasks,
    store::{DEFINITION_BYTES_MAX, Effects, StoredTask},
};

/// The tasks of a page, unless a query says otherwise, and at most.
const PAGE_USUAL: usize = 50;
pub(crate) const PAGE_MAX: usize = 100;

const STATES: [TaskState; 5] = [
    TaskState::Waiting,
    TaskState::Running,
    TaskState::Done,
    TaskState::Failed,
    TaskState::Cancelled,
];

/// Which tasks to list.
#[derive(Clone, Debug, Default)]
pub struct TaskQuery {
    /// None: all.
    pub states: Vec<TaskState>,
    /// Only those that read or made this asset.
    pub asset: Option<String>,
    /// The cursor of the page before.
    pub after: Option<String>,
    /// At most 100; 0: 50.
    pub limit: usize,
}

impl Tasks {
    /// Creates a task with an id from `media_library::api::id`. If it exists, it is returned, with
    /// `false`.
    ///
    /// # Errors
    /// The request is invalid, an input or output cannot be used, or the key's queue is full.
    pub async fn create(
        &self,
        scope: &Scope,
        id: &str,
        task: NewTask,
    ) -> Result<(Task, bool), Error> {
        self.create_within(None, scope, id, task).await
    }

    /// As [`Self::create`], for a task that finishes work under way. No limit of an application
    /// refuses it.
    ///
    /// # Errors
    /// As there.
    pub async fn create_follow_up(
        &self,
        scope: &Scope,
        id: &str,
        task: NewTask,
    ) -> Result<(Task, bool), Error> {
        self.create_within(Some(Exemption::UnderWay), scope, id, task).await
    }

    async fn create_within(
        &self,
        exemption: Option<Exemption>,
        scope: &Scope,
        id: &str,
        task: NewTask,
    ) -> Result<(Task, bool), Error> {
        self.until_current().await?;
        if let Ok(known) = self.find(scope, id).await {
            return Ok((self.show(&known), false));
        }
        let spec = self.with_catalog(scope, |catalog| plan::task(catalog, task)).await??;
        let permit = match exemption {
            Some(exemption) => Permit::exempt(exemption),
            None => self.permit(scope, &spec)?,
        };
        self.check_outputs(scope, &spec).await?;
        self.check_runnable(&spec)?;
        for input in spec.inputs().iter().filter(|input| **input != spec.input) {
            self.check_input(scope, input).await?;
        }
        let (asset, file) = self.check_input(scope, &spec.input).await?;
        let status = TaskStatus { asset, ..self.first_status(&spec, file.as_ref()).await };
        let row = self.new_row((id, scope), &spec, status, DEFINITION_BYTES_MAX, permit)?;
        let command = TaskCommand::Create(Box::new(row));
        let is_new = self.context.submit::<rows::Tasks>(&command).await?;
        Ok((self.show(&self.find(scope, id).await?), is_new))
    }

    pub(crate) fn permit(&self, scope: &Scope, spec: &TaskSpec) -> Result<Permit, Error> {
        let demand = if spec.steps.iter().any(StepSpec::is_metered) {
            Demand::Transcoding
        } else if spec.stores_media() {
            Demand::Storage
        } else {
            Demand::Unmetered
        };
        self.context.permit(scope, demand)
    }

    /// A task, with the progress of its running steps.
    ///
    /// # Errors
    /// The library has no such task.
    pub async fn task(&self, scope: &Scope, id: &str) -> Result<Task, Error> {
        self.until_current().await?;
        Ok(self.show(&self.find(scope, id).await?))
    }

    /// Waits for the end of a task, however long that takes.
    ///
    /// # Errors
    /// The library has no such task any more.
    pub async fn until_ended(&self, scope: &Scope, mut task: Task) -> Result<Task, Error> {
        while !has_ended(task.state) {
            task = self.wait(scope, &task.id, Duration::from_secs(20)).await?;
        }
        Ok(task)
    }

    /// As [`Self::task`], once it has ended or `within` has passed.
    ///
    /// # Errors
    /// The library has no such task.
    pub async fn wait(&self, scope: &Scope, id: &str, within: Duration) -> Result<Task, Error> {
        let mut changes = self.context.log.subscribe::<rows::Tasks>();
        self.until_current().await?;
        let own = TaskEvent::Task(id.to_owned());
        let is_news = |update: Update<rows::Tasks>| match update {
            Update::Events { events, .. } => events.contains(&own),
            _ => true,
        };
        let waiting = async {
            while self.find(scope, id).await.is_ok_and(|task| !has_ended(task.status.state())) {
                while !is_news(changes.next().await) {}
            }
        };
        self.stopping.run_until_cancelled(tokio::time::timeout(within, waiting)).await;
        Ok(self.show(&self.find(scope, id).await?))
    }

    /// Tasks, newest first, and the cursor of the next page. Those that prepare assets are left
    /// out.
    ///
    /// # Errors
    /// The cursor is invalid, or the log cannot be read.
    pub async fn list(
        &self,
        scope: &Scope,
        query: &TaskQuery,
    ) -> Result<(Vec<Task>, Option<String>), Error> {
        self.list_class(scope, query, false).await
    }

    /// Ends what waits or runs.
    ///
    /// # Errors
    /// The library has no such task, or it is done or has failed.
    pub async fn cancel(&self, scope: &Scope, id: &str) -> Result<Task, Error> {
        self.task(scope, id).await?;
        let task =
            self.change(id, &Effects::default(), |_, status, now| status.cancel(now)).await?;
        if task.status.state() != TaskState::Cancelled {
            return Err(NodeError::new(ErrorCode::TaskStateWrong, "the task has ended").into());
        }
        Ok(self.show(&task))
    }

    /// Repeats the steps that failed or were cancelled.
    ///
    /// # Errors
    /// The library has no such task, it has neither failed nor been cancelled, or a limit of the
    /// application is reached.
    pub async fn restart(&self, scope: &Scope, id: &str) -> Result<Task, Error> {
        self.until_current().await?;
        let task = self.find(scope, id).await?;
        let permit = if task.spec.is_preparation() {
            Permit::exempt(Exemption::UnderWay)
        } else {
            self.permit(scope, &task.spec)?
        };
        if !matches!(task.status.state(), TaskState::Failed | TaskState::Cancelled) {
            let message = "only a task that has failed or was cancelled can be restarted";
            return Err(NodeError::new(ErrorCode::TaskStateWrong, message).into());
        }
        let prepared = task.status.asset.filter(|_| task.spec.is_preparation());
        let library = prepared.map(|asset| Change::Uploaded { asset }).into_iter().collect();
        Ok(self.show(&self.reopen(id, &Effects { library, then: Vec::new() }, permit).await?))
    }

    /// As [`Self::list`], of the preparations or of the other tasks.
    pub(crate) async fn list_class(
        &self,
        scope: &Scope,
        query: &TaskQuery,
        is_preparation: bool,
    ) -> Result<(Vec<Task>, Option<String>), Error> {
        let after = query.after.as_deref().filter(|after| !after.is_empty());
        let from = after.map_or(Ok(u64::MAX), str::parse::<u64>);
        let from =
            from.map_err(|_| Error::field("after", "it is not the next of an earlier page"))?;
        let limit = if query.limit == 0 { PAGE_USUAL } else { query.limit.min(PAGE_MAX) };
        let states =
            STATES.into_iter().filter(|it| query.states.is_empty() || query.states.contains(it));
        let name = |state| view::list_name(is_preparation, query.asset.as_deref(), state);
        let (lists, library): (Vec<_>, _) = (states.map(name).collect(), scope.library.clone());
        let look = move |view: &dyn View| {
            let page = |list: &String| rows::listed(view, (&library, list), from, limit + 1);
            let mut found: Vec<_> = lists.iter().flat_map(page).collect();
            found.sort_by_key(|(sequence, _)| Reverse(*sequence));
            let tasks = found.iter().take(limit).map(|(_, id)| StoredTask::read(view, id));
            let next = found.get(limit).map(|(sequence, _)| sequence.to_string());
            tasks.collect::<Result<Vec<_>, _>>().map(|tasks| (tasks, next))
        };
        let (tasks, next) = self.read(look).await??;
        Ok((tasks.iter().map(|task| self.show(task)).collect(), next))
    }

    /// Restarts a task if it has ended.
    pub(crate) async fn reopen(
        &self,
        id: &str,
        effects: &Effects,
        _: Permit,
    ) -> Result<StoredTask, NodeError> {
        let reopening = self.change(id, effects, |_, status, now| {
            if matches!(status.state(), TaskState::Failed | TaskState::Cancelled) {
                status.restart(now);
            }
        });
        reopening.await
    }

    /// The status of a new task that reads `file`, if that is in the library.
    pub(crate) async fn first_status(
        &self,
        spec: &TaskSpec,
        file: Option<&StoredFile>,
    ) -> TaskStatus {
        let mut status = TaskStatus::new(spec, self.context.log.log_time());
        if let MediaInput::Asset(asset) = &spec.input {
            status.asset = Some(asset.clone());
        }
        if let Some(file) = file {
            status.holders = self.parts.blobs.holders(&file.blob).await.unwrap_or_default();
        }
        status
    }

    /// The row of a task that an orchestration starts by itself. Nobody waits for an answer, so one
    /// that would be refused is stored as failed, with the reason.
    pub(crate) async fn triggered_row(
        &self,
        (id, scope): (&str, &Scope),
        request: NewTask,
        present: &PresentProtection,
        file: Option<&StoredFile>,
        bytes_max: usize,
    ) -> Result<rows::NewTask, NodeError> {
        let plain = TaskSpec::plain(request.input.clone(), Step::Probe);
        let refused = TaskSpec {
            orchestration: request.orchestration,
            context: request.context.clone(),
            ..plain
        };
        let permit = Permit::exempt(Exemption::Automatic);
        let cause = match self.with_catalog(scope, |catalog| plan::task(catalog, request)).await? {
            Ok(mut spec) => {
                present.carry_into(&mut spec);
                match self.new_row(
                    (id, scope),
                    &spec,
                    self.first_status(&spec, file).await,
                    bytes_max,
                    permit,
                ) {
                    Err(error) if error.code == ErrorCode::RequestTooLarge => error.message,
                    row => return row,
                }
            }
            Err(refusal) => refusal.error.to_string(),
        };
        let mut status = self.first_status(&refused, None).await;
        let fault = Fault::new(FaultKind::InvalidParameter, cause);
        status.give_up(&refused, 0, fault, self.context.log.log_time());
        self.new_row((id, scope), &refused, status, DEFINITION_BYTES_MAX, permit)
    }

    /// Checks the exports, key servers and callback of a task.
    pub(crate) async fn check_outputs(&self, scope: &Scope, spec: &TaskSpec) -> Result<(), Error> {
        let sources = &self.parts.sources;
        for folder in spec.steps.iter().filter_map(StepSpec::export) {
            sources
                .check_object(scope, folder)
                .map_err(|error| invalid(error.within("output.export")))?;
        }
        for step in &spec.steps {
            if let Some(server) = step.encryption().and_then(|it| it.key_server.as_ref()) {
                self.check_url("encryption.keyServer.url", &server.url).await?;
            }
        }
        match &spec.callback {
            Some(callback) => self.check_callback(callback).await,
            None => Ok(()),
        }
    }

    /// Refuses a URL that the node must not ask. One whose host is not found now may be later.
    pub(crate) async fn check_url(&self, field: &str, url: &str) -> Result<(), Error> {
        match self.parts.sources.check_url(url).await {
            Err(fault) if !fault.kind.is_transient() => {
                let message = FieldError::new(field, &fault.message).to_string();
                Err(NodeError::from(Fault { message, ..fault }).into())
            }
            _ => Ok(()),
        }
    }

    /// Why this node cannot meet a need, if it cannot.
    pub(crate) fn lack(&self, need: &Need) -> Option<String> {
        let sandbox = &self.parts.sandbox;
        let met = match need {
            Need::Ffmpeg if !self.config.run_steps => {
                return Some("media.tasks.run_steps is off".into());
            }
            Need::Ffmpeg => sandbox.find("ffmpeg").and_then(|_| sandbox.find("ffprobe")).map(drop),
            Need::Speech => self.parts.speech.require_engine(sandbox),
            Need::FaceModel => media_vision::require_faces(sandbox),
            Need::PlateModel => Detector::find(sandbox, Subject::Plates).map(drop),
            Need::PeopleModel => Detector::find(sandbox, Subject::People).map(drop),
            Need::Text => media_vision::require_text(sandbox),
            Need::Voice { language, name } => {
                self.parts.dubbing.require(sandbox, language.as_deref(), name.as_deref())
            }
            Need::Classifier => self.parts.classifier.require(),
            Need::Language => self.parts.speech.require_language(sandbox),
            Need::Translation => self.parts.speech.require_translation(sandbox),
            Need::Location(name) if self.parts.sources.has_location(name) => Ok(()),
            Need::Location(name) => return Some(format!("it has no bucket or folder {name}")),
        };
        met.err().map(|fault| fault.message)
    }

    /// A node that is alone refuses what it cannot run.
    pub(crate) fn check_runnable(&self, spec: &TaskSpec) -> Result<(), NodeError> {
        let is_alone = self.context.log.reachable().len() == 1;
        let needs = spec.steps.iter().flat_map(|step| spec.needs(step));
        let mut programs = needs.filter(|need| is_alone && !matches!(need, Need::Location(_)));
        let lack = programs.find_map(|need| self.lack(&need));
        lack.map_or(Ok(()), |lack| Err(NodeError::new(ErrorCode::ProcessingUnavailable, lack)))
    }

    /// Checks an input, and returns its asset and file if it is in the library.
    async fn check_input(
        &self,
        scope: &Scope,
        input: &MediaInput,
    ) -> Result<(Option<String>, Option<StoredFile>), Error> {
        match input {
            MediaInput::Asset(id) => {
                let record = self.parts.library.find(scope, id).await?;
                if record.asset.state == AssetState::Uploading {
                    let message = format!("the original of {id} is not complete yet");
                    return Err(NodeError::new(ErrorCode::AssetNotReady, message).into());
                }
                // Steps wait for an asset's preparation, so that must be queued before them.
                self.prepare(&record).await?;
                return Ok((Some(id.clone()), source_file(&record).cloned()));
            }
            MediaInput::File(id) => {
                let file = self.parts.library.find_file(scope, id).await?;
                return Ok((Some(file.asset.clone()), Some(file)));
            }
            MediaInput::Url(url) => self.check_url("input.url", url).await?,
            MediaInput::Object(object) => {
                let checked = self.parts.sources.check_object(scope, object);
                checked.map_err(|error| invalid(error.within("input.object")))?;
            }
        }
        Ok((None, None))
    }

    /// A task of the caller's library, as this node knows it.
    async fn find(&self, scope: &Scope, id: &str) -> Result<StoredTask, NodeError> {
        let task = Some(self.load(id).await?).filter(|task| task.scope.library == scope.library);
        task.ok_or_else(|| ErrorCode::TaskNotFound.into())
    }

    /// A task with what nodes have reported of it outside the log.
    fn show(&self, stored: &StoredTask) -> Task {
        let (mut task, nodes) = (stored.view(), self.context.log.reachable());
        for (index, (step, spec)) in task.steps.iter_mut().zip(&stored.spec.steps).enumerate() {
            if step.state == TaskState::Running {
                let reported = self.board.progress(&stored.id, index, step.attempts);
                step.progress = reported.as_ref().map_or(0.0, |it| it.done);
                step.waiting_for = reported.and_then(|it| it.waiting_for);
            } else if step.state == TaskState::Waiting {
                let obstacle = self.board.obstacle(&stored.spec.needs(spec), &nodes);
                step.waiting_for = Some(match obstacle {
                    Some(_) => WaitReason::Node,
                    None => self.wait_reason(stored, index, spec),
                });
                step.fault = obstacle.or_else(|| step.fault.take());
            }
        }
        task.progress = view::progress(&task.steps);
        task
    }

    /// What a step waits for that some node can run.
    fn wait_reason(&self, stored: &StoredTask, index: usize, step: &StepSpec) -> WaitReason {
        let StoredTask { spec, status, .. } = stored;
        let now = Timestamp::from(self.context.log.log_time());
        let is_pausing = |step: &StepStatus| step.fault.is_some() && step.ready_at > now;
        let asset = status.asset.as_ref().filter(|_| !spec.is_preparation());

        if !status.is_ready(spec, index) {
            WaitReason::InputStep
        } else if asset.is_some_and(|asset| self.board.is_preparing(asset)) {
            WaitReason::Asset
        } else if status.steps.get(index).is_some_and(is_pausing) {
            WaitReason::Retry
        } else if self.board.yields_to_calls(&spec.needs(step)) {
            WaitReason::Calls
        } else if spec.off_peak {
            WaitReason::IdleNode
        } else {
            WaitReason::Slot
        }
    }
}
