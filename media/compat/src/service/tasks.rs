//! The actions on tasks.

use std::{collections::BTreeMap, time::Duration};

use media_library::{
    AssetRecord,
    api::{Error, Scope, id},
};
use media_live::NewLiveTask;
use media_model::{
    location::MediaInput,
    step::StepKind,
    task::{NewTask, Task, TaskState, TemplateKind},
    unit::Timestamp,
};
use media_tasks::TaskQuery;
use proto::error::ErrorCode;
use serde_json::{Value, json};

use super::Compat;
use crate::{
    Failure,
    action::TaskFilter,
    mapping::{
        id::TaskType,
        live, marks,
        requests::{self, SESSION_LABEL},
        results,
    },
};

/// For how long a `SessionId` is refused again: three days.
const SESSION_MS: u64 = 3 * 86_400_000;
/// How long `DescribeMediaMetaData` waits; less than the gateway's limit for a request.
const PROBE_WITHIN: Duration = Duration::from_secs(25);
/// `DescribeTasks` must count what it lists, so it looks at the newest 2000 tasks of a status.
const PAGES_MAX: usize = 20;
const PAGE_TASKS: usize = 100;

impl Compat {
    pub(crate) async fn start_task(
        &self,
        scope: &Scope,
        mut task: NewTask,
        kind: TaskType,
    ) -> Result<Value, Failure> {
        if let Some(number) = task.orchestration.filter(|_| task.output.is_some()) {
            let schedule = self.tasks.orchestration(scope, number).await?;
            requests::inherit_storage(&mut task, schedule.output.as_ref())?;
        }
        if kind == TaskType::Workflow {
            self.stream_marks(scope, &mut task).await?;
        }
        let id = self.new_id(scope, kind, &task.labels).await?;
        requests::name_files(&mut task, &kind.external(&id), self.context.now());
        let (_, is_new) = self.tasks.create(scope, &id, task).await?;
        started(kind, &id, is_new)
    }

    async fn stream_marks(&self, scope: &Scope, task: &mut NewTask) -> Result<(), Failure> {
        let templates = self.tasks.templates(scope, TemplateKind::Transcode).await?;
        // The task's creation refuses an asset that cannot be read.
        let record = match &task.input {
            MediaInput::Asset(id) => self.vod.library.find(scope, id).await.ok(),
            _ => None,
        };
        let files = record.as_ref().map(AssetRecord::descriptions).unwrap_or_default();
        marks::stream_marks(task, &templates, &files);
        Ok(())
    }

    pub(super) async fn start_live_task(
        &self,
        scope: &Scope,
        mut task: NewLiveTask,
    ) -> Result<Value, Failure> {
        let id = self.new_id(scope, TaskType::Live, &task.labels).await?;
        live::name_files(&mut task, &TaskType::Live.external(&id));
        let stream = media_live::name_of(task.url.as_deref().unwrap_or_default());
        let (_, is_new) = self.live_tasks.create(scope, &id, &stream, task).await?;
        started(TaskType::Live, &id, is_new)
    }

    pub(super) async fn probe(&self, scope: &Scope, task: NewTask) -> Result<Value, Failure> {
        let id = id::random(TaskType::Workflow.prefix());
        self.tasks.create(scope, &id, task).await?;
        let task = self.tasks.wait(scope, &id, PROBE_WITHIN).await?;
        if let Some(info) = &task.info {
            return Ok(json!({"MetaData": results::meta_data(info)}));
        }
        if task.state <= TaskState::Running {
            // It may have ended meanwhile.
            let _ = self.tasks.cancel(scope, &id).await;
        }
        Err(match task.steps.into_iter().find_map(|step| step.fault) {
            Some(fault) => Failure::new("InvalidParameterValue.SrcFile", fault),
            None => Failure::new("FailedOperation.NetWorkError", "the file was not read in time"),
        })
    }

    pub(super) async fn describe_task(
        &self,
        scope: &Scope,
        kind: TaskType,
        id: &str,
    ) -> Result<Value, Failure> {
        Ok(match kind {
            TaskType::Live => live::detail(&self.sources, &self.live_tasks.task(scope, id).await?),
            _ => results::detail(&self.sources, &self.tasks.task(scope, id).await?),
        })
    }

    pub(super) async fn abort(
        &self,
        scope: &Scope,
        kind: TaskType,
        id: &str,
    ) -> Result<Value, Failure> {
        match kind {
            TaskType::Live => drop(self.live_tasks.end(scope, id).await?),
            _ => drop(self.tasks.cancel(scope, id).await?),
        }
        Ok(json!({}))
    }

    /// Newest first. A token is the time and id of a task, so pages do not shift.
    pub(super) async fn describe_tasks(
        &self,
        scope: &Scope,
        filter: &TaskFilter,
    ) -> Result<Value, Failure> {
        let token = |created: Timestamp, id: &str| format!("{:015}-{id}", created.0);
        let is_in_time = |created| (filter.from..=filter.to).contains(&created);
        let (tasks, lives) =
            (self.newest_tasks(scope, filter).await?, self.live_tasks.list(scope, None).await?);
        let tasks = tasks.iter().filter(|task| is_in_time(task.created_at));
        let lives = lives
            .iter()
            .filter(|task| is_in_time(task.created_at) && filter.states.contains(&task.state));
        let mut listed = BTreeMap::new();
        listed.extend(tasks.map(|task| (token(task.created_at, &task.id), results::summary(task))));
        listed.extend(lives.map(|task| (token(task.created_at, &task.id), live::summary(task))));
        let is_next =
            |(token, _): &(&String, _)| filter.after.as_ref().is_none_or(|after| *token < after);
        let mut rest = listed.iter().rev().filter(is_next);
        let page: Vec<_> = rest.by_ref().take(filter.limit).collect();
        let next = rest.next().and_then(|_| page.last()).map_or("", |(token, _)| token.as_str());
        let summaries: Value = page.iter().map(|(_, summary)| Value::clone(summary)).collect();
        Ok(json!({"TaskSet": summaries, "ScrollToken": next, "TotalCount": listed.len()}))
    }

    /// Without the probes behind `DescribeMediaMetaData`.
    async fn newest_tasks(&self, scope: &Scope, filter: &TaskFilter) -> Result<Vec<Task>, Error> {
        let mut query =
            TaskQuery { states: filter.states.clone(), limit: PAGE_TASKS, ..TaskQuery::default() };
        let mut tasks = Vec::new();
        for _ in 0..PAGES_MAX {
            let (page, next) = self.tasks.list(scope, &query).await?;
            let is_past_start = page.last().is_some_and(|task| task.created_at < filter.from);
            let is_work = |task: &Task| task.steps.iter().any(|step| step.kind != StepKind::Probe);
            tasks.extend(page.into_iter().filter(is_work));
            query.after = next;
            if is_past_start || query.after.is_none() {
                break;
            }
        }
        Ok(tasks)
    }

    /// A `SessionId` gives one id in each period of three days, so a repetition meets the task of
    /// this period or of the one before.
    async fn new_id(
        &self,
        scope: &Scope,
        kind: TaskType,
        labels: &BTreeMap<String, String>,
    ) -> Result<String, Failure> {
        let Some(session) = labels.get(SESSION_LABEL) else { return Ok(id::random(kind.prefix())) };
        let now = self.context.now().0;
        let in_period = |period: u64| {
            id::derived(
                kind.prefix(),
                &[scope.key.as_bytes(), session.as_bytes(), &period.to_be_bytes()],
            )
        };
        let earlier = in_period((now / SESSION_MS).saturating_sub(1));
        let created = match kind {
            TaskType::Live => {
                self.live_tasks.task(scope, &earlier).await.map(|task| task.created_at)
            }
            _ => self.tasks.task(scope, &earlier).await.map(|task| task.created_at),
        };
        match created {
            Ok(created) if now < created.0 + SESSION_MS => Err(repeated(kind, &earlier)),
            Err(error) if error.code() != ErrorCode::TaskNotFound => Err(error.into()),
            _ => Ok(in_period(now / SESSION_MS)),
        }
    }
}

fn started(kind: TaskType, id: &str, is_new: bool) -> Result<Value, Failure> {
    if is_new { Ok(json!({"TaskId": kind.external(id)})) } else { Err(repeated(kind, id)) }
}

fn repeated(kind: TaskType, id: &str) -> Failure {
    Failure::invalid(format_args!("the task {} has used it within three days", kind.external(id)))
        .within("SessionId")
}
