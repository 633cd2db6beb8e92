//! Making outdated results again: on request, and by itself for those of orchestrations.
//!
//! The leader looks at each asset that changes. It waits until the asset has no open task, since
//! that may be about to make the same results. The id of its own task follows from what is outdated
//! and why, so one that fails is not started again before the next correction. A correction that
//! comes while the leader changes may be missed; its results then stay marked.

use std::{collections::BTreeSet, time::Duration};

use cluster_log::Update;
use media_library::{
    AssetRecord,
    api::{Error, Exemption, Permit, Scope, id},
};
use media_model::{
    location::MediaInput,
    step::Step,
    task::{NewTask, Task, TaskState},
};
use proto::error::NodeError;
use state_library::{
    library::{Library, LibraryEvent},
    tasks::TaskCommand,
};

use crate::{
    requests::TaskQuery,
    rules::{
        plan,
        remaking::{self, Recipes, Remake, Selection},
        spec::TaskSpec,
    },
    service::Tasks,
    store::DEFINITION_BYTES_MAX,
};

/// How often changed assets are looked at. Corrections within this time cost one task.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// Has the outdated results of orchestrations made again, for as long as the node runs.
pub(crate) async fn follow(tasks: Tasks) {
    let log = &tasks.context.log;
    let mut changes = log.subscribe::<Library>();
    let mut looks = log.ticks(LOOK_EVERY);
    // Those that changed since the last look, and those that have an open task.
    let mut changed = BTreeSet::new();
    loop {
        tokio::select! {
            update = changes.next() => {
                let Update::Events { events, .. } = update else { continue };
                changed.extend(events.into_iter().filter_map(|event| match event {
                    LibraryEvent::Changed(asset) if log.is_leader() => Some(asset),
                    _ => None,
                }));
            }
            _ = looks.tick(), if !changed.is_empty() => {
                for asset in std::mem::take(&mut changed) {
                    let is_settled = !log.is_leader() || tasks.keep_current(&asset).await;
                    changed.extend((!is_settled).then_some(asset));
                }
            }
        }
    }
}

impl Tasks {
    /// Starts the task `id`, which makes the outdated results of an asset again. If it exists, it
    /// is returned. `None`: there is nothing to make.
    pub(crate) async fn refresh(
        &self,
        scope: &Scope,
        id: &str,
        asset: &str,
    ) -> Result<Option<Task>, Error> {
        self.until_current().await?;
        let record = self.parts.library.find(scope, asset).await?;
        if let Ok(known) = self.task(scope, id).await {
            return Ok(Some(known));
        }

        let Some(spec) = self.remake(&record, Selection::All).await? else { return Ok(None) };
        let permit = self.permit(scope, &spec)?;
        self.check_runnable(&spec)?;
        self.start_remake((id, scope), &spec, permit).await?;
        self.task(scope, id).await.map(Some)
    }

    /// Returns `false` if the asset must be looked at again.
    async fn keep_current(&self, asset: &str) -> bool {
        let Ok(record) = self.parts.library.record(asset).await else { return true };
        let due = remaking::due(&record.descriptions());
        if due.is_empty() {
            return true;
        }

        let states = vec![TaskState::Waiting, TaskState::Running];
        let open = TaskQuery { states, asset: Some(asset.to_owned()), after: None, limit: 1 };
        if !self.list(&record.scope, &open).await.is_ok_and(|(tasks, _)| tasks.is_empty()) {
            return false;
        }

        let offered = record.offered_subtitles().into_iter().map(|stored| &stored.file);
        let causes = due.into_iter().chain(offered.filter(|file| file.sources.is_empty()));
        let id = id::derived("TK", &Vec::from_iter(causes.map(|file| file.id.as_bytes())));
        let started = async {
            let Some(spec) = self.remake(&record, Selection::Orchestrated).await? else {
                return Ok(());
            };
            let permit = Permit::exempt(Exemption::Automatic);
            self.start_remake((&id, &record.scope), &spec, permit).await
        };
        if let Err(error) = started.await {
            tracing::info!(asset, %error, "outdated results are not made again");
        }
        true
    }

    async fn remake(
        &self,
        record: &AssetRecord,
        selection: Selection,
    ) -> Result<Option<TaskSpec>, NodeError> {
        let files = record.descriptions();
        let input = MediaInput::Asset(record.asset.id.clone());
        let mut recipes = Recipes::default();
        for id in remaking::due(&files).into_iter().filter_map(|file| file.task.as_ref()) {
            recipes.tasks.extend(self.load(id).await.map(|task| (task.id, task.spec)));
        }
        for number in self.orchestrations_of(record).await? {
            let plain = NewTask::new(input.clone(), Vec::new());
            let request = NewTask { orchestration: Some(number), ..plain };
            let planned = self.with_catalog(&record.scope, |catalog| plan::task(catalog, request));
            recipes.orchestrated.extend(planned.await?);
        }

        let Remake { steps, orchestration } = remaking::plan(&files, &recipes, selection);
        let context = record.asset.task_context.clone();
        let spec =
            TaskSpec { steps, orchestration, context, ..TaskSpec::plain(input, Step::Probe) };
        Ok(Some(spec).filter(|spec| !spec.steps.is_empty()))
    }

    async fn start_remake(
        &self,
        task: (&str, &Scope),
        spec: &TaskSpec,
        permit: Permit,
    ) -> Result<(), NodeError> {
        let status = self.first_status(spec, None).await;
        let row = self.new_row(task, spec, status, DEFINITION_BYTES_MAX, permit)?;
        self.submit(&TaskCommand::Create(Box::new(row))).await.map(drop)
    }
}
