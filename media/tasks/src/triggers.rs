//! The job that watches a bucket or folder for an orchestration.
//!
//! A new file first gets its task, whose id follows from the file, and then its mark in the log. So
//! a node that takes over misses nothing, and starts nothing twice.

use std::time::Duration;

use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use media_library::{
    api::{Scope, id},
    sources::Skipped,
};
use media_model::{
    Fault,
    location::{MediaInput, ObjectPath},
    task::{NewTask, Orchestration},
};
use platform_runtime::conditions::Condition;
use proto::{error::NodeError, store::View};
use state_library::{
    tasks as rows,
    tasks::{Folder, FolderWatch, Mark, TaskCommand, Watch},
};
use state_machine::jobs::{Job, JobKind as _};

use crate::{
    definitions::ORCHESTRATION,
    rules::{
        names::{self, InputName},
        repetition::PresentProtection,
        sightings::{self, Sighting, WatchMemory},
    },
    service::Tasks,
    store::{self, DEFINITION_BYTES_MAX},
};

/// The pauses between the listings of a folder, and of a bucket.
const FOLDER_PAUSE: Duration = Duration::from_secs(2);
const BUCKET_PAUSE: Duration = Duration::from_secs(10);
/// The marks of one command.
const MARKS_MAX: usize = 256;

const TRIGGER_REFUSED: Condition = Condition::new(
    "triggerRefused",
    "Give its API key the location again, or delete the trigger.",
    "/docs/library/tasks.html#if-it-does-not-work",
);

const TRIGGER_SKIPS_FILES: Condition = Condition::new(
    "triggerSkipsFiles",
    "Let the node read them, or rename them. They then get their tasks.",
    "/docs/library/tasks.html#if-it-does-not-work",
);

pub(crate) struct Watcher(pub(crate) Tasks);

impl Worker for Watcher {
    type Kind = FolderWatch;

    fn can_run(&self, _: &str, watch: &Watch) -> bool {
        self.0.parts.sources.has_location(&watch.folder.location)
    }

    async fn run(&self, attempt: Attempt<FolderWatch>) -> AttemptEnd<FolderWatch> {
        match attempt.cancel.run_until_cancelled(self.watch(&attempt)).await {
            Some(Err(fault)) => AttemptEnd::Retry(fault.message),
            Some(Ok(())) | None => AttemptEnd::Release,
        }
    }
}

impl Watcher {
    async fn watch(&self, attempt: &Attempt<FolderWatch>) -> Result<(), Fault> {
        let (tasks, watch) = (&self.0, &attempt.spec);
        let Folder { location, path } = watch.folder.clone();
        let is_bucket = tasks.parts.sources.is_bucket(&location);
        let (folder, id) = (ObjectPath { location, path: format!("{path}/") }, watch.id);
        let (mut memory, mut is_first) = (WatchMemory::default(), attempt.checkpoint.is_none());
        memory.remember(tasks.read(move |view| rows::marks(view, id)).await?);
        let since = sightings::watched_since(watch.since, tasks.context.log.now(), is_first);
        let mut is_paused = false;
        let mut skipped_before = 0;
        loop {
            let (objects, skipped) = tasks.parts.sources.list(&folder).await?;
            report_skipped(watch.number, &skipped, skipped_before);
            skipped_before = skipped.count;
            let listing: Vec<_> = objects.iter().map(|it| Sighting::of(it, is_bucket)).collect();
            let forgotten = memory.forget_missing(&listing, tasks.context.log.now());
            for forget in forgotten.chunks(MARKS_MAX) {
                tasks
                    .submit(&TaskCommand::Mark { watch: id, put: vec![], forget: forget.into() })
                    .await?;
            }
            let unknown: Vec<_> = listing.into_iter().filter(|file| !memory.knows(file)).collect();
            let is_new = |file: &Sighting| !file.was_there(since, is_first, is_bucket);
            for files in unknown.chunks(MARKS_MAX) {
                let may_read = self.take(watch, files, &is_new, &mut memory).await?;
                if !may_read && !is_paused {
                    let orchestration = watch.number;
                    // Finding: triggerRefused.
                    tracing::warn!(orchestration, "a trigger may no longer read its location");
                }
                is_paused = !may_read;
                if is_paused {
                    let number = watch.number.to_string();
                    TRIGGER_REFUSED.occurred(
                        &number,
                        format_args!(
                            "The trigger of orchestration {number} may not read its location"
                        ),
                    );
                }
            }
            if std::mem::take(&mut is_first) {
                attempt.save(&()).await?;
            }
            tokio::time::sleep(if is_bucket { BUCKET_PAUSE } else { FOLDER_PAUSE }).await;
        }
    }

    /// Starts the tasks of files that the watch does not know, and marks the files. Returns
    /// `false` if new files must wait, because the orchestration may not read them.
    async fn take(
        &self,
        watch: &Watch,
        files: &[Sighting],
        is_new: &(impl Fn(&Sighting) -> bool + Sync),
        memory: &mut WatchMemory,
    ) -> Result<bool, NodeError> {
        let (tasks, own) = (&self.0, watch.clone());
        let paths: Vec<_> = files.iter().map(|file| file.path.clone()).collect();
        // Tasks mark their files before they write them, so this read shows those marks.
        let look = move |view: &dyn View| {
            let marks: Vec<_> =
                paths.iter().filter_map(|it| rows::mark(view, own.id, it)).collect();
            (marks, rows::definition(view, &own.library, ORCHESTRATION, own.number))
        };
        let (marks, Some(row)) = tasks.read(look).await? else { return Ok(true) };
        memory.remember(marks);
        let trigger =
            store::parse::<Orchestration>(&row.document.json)?.trigger.unwrap_or_default();
        let scope = tasks.context.current_scope(&Scope { library: row.library, key: row.key });
        let may_read = self.may_read(watch, &scope);

        let mut put = Vec::new();
        for file in files {
            if memory.knows(file) {
                continue;
            }
            if is_new(file) && InputName::of_path(&file.path).is_among(&trigger.extensions) {
                if !may_read {
                    // Without a mark, the file gets its task when the right is back.
                    continue;
                }
                self.start(watch, &scope, file).await?;
            }
            put.push(file.mark(tasks.context.log.now()));
        }
        if !put.is_empty() {
            tasks
                .submit(&TaskCommand::Mark { watch: watch.id, put: put.clone(), forget: vec![] })
                .await?;
        }
        memory.remember(put);
        Ok(may_read)
    }

    /// Whether the location still admits the orchestration's key, and its application has a key.
    fn may_read(&self, watch: &Watch, scope: &Scope) -> bool {
        let Folder { location, path } = watch.folder.clone();
        let folder = ObjectPath { location, path: format!("{path}/") };
        let has_owner = scope.application().is_none() || self.0.context.keys.contains(&scope.key);
        has_owner && self.0.parts.sources.check_object(scope, &folder).is_ok()
    }

    async fn start(&self, watch: &Watch, scope: &Scope, file: &Sighting) -> Result<(), NodeError> {
        let Sighting { path, version, .. } = file;
        let id = id::derived("TK", &[&watch.id.to_be_bytes(), path.as_bytes(), version.as_bytes()]);
        let object = ObjectPath { location: watch.folder.location.clone(), path: path.clone() };
        let plain = NewTask::new(MediaInput::Object(object), Vec::new());
        let request = NewTask { orchestration: Some(watch.number), ..plain };
        let present = PresentProtection::default();
        let row = self.0.triggered_row((&id, scope), request, &present, None, DEFINITION_BYTES_MAX);
        let row = row.await?;
        self.0.submit(&TaskCommand::Create(Box::new(row))).await.map(drop)
    }
}

/// Tells the operator what the trigger of an orchestration cannot see.
fn report_skipped(orchestration: u32, skipped: &Skipped, count_before: usize) {
    let (Skipped { count, example }, number) = (skipped, orchestration.to_string());
    if *count == 0 {
        return;
    }

    if *count > count_before {
        // Finding: triggerSkipsFiles.
        tracing::warn!(orchestration, count, example, "a trigger skips files or folders");
    }
    TRIGGER_SKIPS_FILES.occurred(
        &number,
        format_args!(
            "The trigger of orchestration {number} skips {count} files or folders: {example}"
        ),
    );
}

impl Tasks {
    /// Keeps objects that are about to be written from starting orchestrations.
    ///
    /// # Errors
    /// The log does not take the marks.
    pub async fn mark_written(&self, objects: &[ObjectPath]) -> Result<(), NodeError> {
        self.until_current().await?;
        let (state, at) = (self.context.log.state(), self.context.log.now());
        let jobs = state.jobs.of_kind(FolderWatch::KIND);
        let watches: Vec<Watch> = jobs.filter_map(Job::spec::<FolderWatch>).collect();
        for Watch { id: watch, folder, .. } in watches {
            let here = objects.iter().filter(|object| object.location == folder.location);
            let paths = here.map(|object| names::normalised(&object.path));
            let below = paths.filter(|path| names::is_below(path, &folder.path));
            let marks: Vec<_> = below.map(|path| Mark { path, version: None, at }).collect();
            for put in marks.chunks(MARKS_MAX) {
                self.submit(&TaskCommand::Mark { watch, put: put.into(), forget: vec![] }).await?;
            }
        }
        Ok(())
    }
}
