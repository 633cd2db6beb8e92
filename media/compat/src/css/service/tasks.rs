//! Carries out the actions of recording and of pulling.

use live_service::{TimedPull, TimedRecording, timed::TimedTask};
use proto::id::StreamName;
use serde_json::{Value, json};

use super::{Css, CssCaller, refusal};
use crate::{
    Failure,
    css::{
        action::TaskAction,
        pull::{self, NewPull, PullChange, PullName, SourceUrl},
        recording, task,
    },
};

impl Css {
    pub(super) async fn carry_out_on_task(
        &self,
        caller: &CssCaller<'_>,
        action: TaskAction,
    ) -> Result<Value, Failure> {
        let log = &self.context.log;
        // Another node may have made the task a moment ago.
        log.linearizable().await?;

        let now = log.now();
        match action {
            TaskAction::Record(new) => {
                let task = new.into_task(task::id_of(rand::random()), now)?;
                self.recordings.add(&task).await.map_err(refusal)?;
                let is_number = recording::is_older(&task);
                let id = if is_number { json!(task.id) } else { json!(task.id.to_string()) };
                return Ok(json!({"TaskId": id}));
            }
            TaskAction::ListRecordings(query) => {
                return query.answer(caller.reached(self.recordings.list()), now);
            }
            TaskAction::StopRecording { id, stream_name } => {
                let task = self.recording(caller, id)?;
                if stream_name.is_some_and(|name| name != task::label(&task, "StreamName")) {
                    return Err(Failure::invalid("the task is of another").within("StreamName"));
                }
                self.recordings.stop(task).await?;
            }
            TaskAction::DeleteRecording(id) => {
                self.recordings.delete(self.recording(caller, id)?).await?;
            }
            TaskAction::Pull(new) => {
                return Ok(json!({"TaskId": self.create_pull(caller, new).await?.to_string()}));
            }
            TaskAction::ListPulls(query) => {
                let mut tasks = caller.reached(self.pulls.list());
                if let Some(id) = query.name.as_ref().map(|name| name.id(&caller.reach.prefix())) {
                    tasks.retain(|task| task.id == id);
                }
                let progress = |task: &_| self.pulls.progress(task);
                return Ok(query.answer(tasks, self.pulls.capacity(), progress));
            }
            TaskAction::DescribePull(name) => {
                return Ok(pull::status(&self.pulls.progress(&self.pull(caller, &name)?), now));
            }
            TaskAction::ChangePull(name, change) => self.change_pull(caller, &name, change).await?,
            TaskAction::DeletePull(name) => {
                let task = TimedTask { is_deleted: true, ..self.pull(caller, &name)? };
                self.pulls.put(&caller.provenance(), task).await?;
            }
        }
        Ok(json!({}))
    }

    async fn create_pull(&self, caller: &CssCaller<'_>, new: NewPull) -> Result<u64, Failure> {
        let id = new.chosen_id(&caller.reach.prefix());
        let id = id.unwrap_or_else(|| task::id_of(rand::random()));
        // `SpecifyTaskId` is there so that a request can be repeated.
        if let Ok(known) = self.pull(caller, &PullName::Id(id)) {
            if known.stream == new.stream && known.time == new.time {
                return Ok(id);
            }
            let taken = Failure::new("ResourceInUse", "a task for another stream or time has it");
            return Err(taken.within("SpecifyTaskId"));
        }

        let work = self.pull_of(caller, &new.stream, &new.source).await?;
        let task = new.into_task(id, work, self.context.log.now())?;
        self.pulls.put(&caller.provenance(), task).await.map_err(refusal)?;
        Ok(id)
    }

    async fn change_pull(
        &self,
        caller: &CssCaller<'_>,
        name: &PullName,
        change: PullChange,
    ) -> Result<(), Failure> {
        let mut task = self.pull(caller, name)?;
        // A program may send back the URL as it was listed, without its key.
        let listed = self.pulls.progress(&task).source;
        let work = match change.source.as_ref().filter(|source| source.0 != listed) {
            Some(source) => Some(self.pull_of(caller, &task.stream, source).await?),
            None => None,
        };
        change.apply(&mut task, work, self.context.log.now())?;
        self.pulls.put(&caller.provenance(), task).await.map_err(refusal)
    }

    async fn pull_of(
        &self,
        caller: &CssCaller<'_>,
        stream: &StreamName,
        SourceUrl(url): &SourceUrl,
    ) -> Result<TimedPull, Failure> {
        let work = self.pulls.pull_of(caller.key, stream, url).await;
        work.map_err(|error| refusal(error).within("SourceUrls"))
    }

    fn recording(
        &self,
        caller: &CssCaller<'_>,
        id: u64,
    ) -> Result<TimedTask<TimedRecording>, Failure> {
        let mut tasks = caller.reached(self.recordings.list()).into_iter();
        tasks.find(|task| task.id == id).ok_or_else(task::not_found)
    }

    fn pull(
        &self,
        caller: &CssCaller<'_>,
        name: &PullName,
    ) -> Result<TimedTask<TimedPull>, Failure> {
        let id = name.id(&caller.reach.prefix());
        let mut tasks = caller.reached(self.pulls.list()).into_iter();
        tasks.find(|task| task.id == id).ok_or_else(task::not_found)
    }
}

impl CssCaller<'_> {
    /// Those of these tasks that it may see.
    fn reached<W>(&self, mut tasks: Vec<TimedTask<W>>) -> Vec<TimedTask<W>> {
        tasks.retain(|task| self.reach.includes(task.stream.as_str()));
        tasks
    }
}
