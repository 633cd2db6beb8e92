//! Orchestrations: the presets, and a library's own.

use std::time::Duration;

use media_library::api::{Error, Scope, invalid};
use media_model::{
    FieldError, json,
    location::{MediaInput, MediaOutput, ObjectPath},
    task::{NewTask, Orchestration, Trigger},
};
use proto::error::{ErrorCode, NodeError};
use serde_json::Value;
use state_library::tasks::{Definition, Folder, FolderWatch};
use state_machine::jobs::{JobId, Jobs};

use crate::{
    arrivals::LIBRARY_TRIGGERS_MAX,
    definitions::ORCHESTRATION,
    rules::{
        names,
        plan::{self, Catalog, Refusal},
        presets,
        spec::TaskSpec,
    },
    service::Tasks,
    store::{self, DEFINITION_BYTES_MAX},
};

const NAME_CHARS_MAX: usize = 128;
const EXTENSIONS_MAX: usize = 64;
/// How long a request waits for a new trigger to learn which files are there already.
const WATCHING_WITHIN: Duration = Duration::from_secs(10);

fn all_presets() -> impl Iterator<Item = Orchestration> {
    presets::orchestrations(true).into_iter().chain(presets::procedures())
}

impl Tasks {
    /// Presets and the library's own, by number.
    ///
    /// # Errors
    /// The log cannot be read.
    pub async fn orchestrations(&self, scope: &Scope) -> Result<Vec<Orchestration>, Error> {
        let own = self.own_orchestrations(scope).await?;
        Ok(all_presets().chain(own).collect())
    }

    /// One of them.
    ///
    /// # Errors
    /// There is none of this number.
    pub async fn orchestration(&self, scope: &Scope, number: u32) -> Result<Orchestration, Error> {
        if let Some(preset) = all_presets().find(|preset| preset.number == number) {
            return Ok(preset);
        }
        Ok(store::parse(&self.definition(scope, ORCHESTRATION, number).await?.document.json)?)
    }

    /// Creates an orchestration. Its number and times are the cluster's.
    ///
    /// # Errors
    /// It is invalid, its name is taken, or the library has too many.
    pub async fn create_orchestration(
        &self,
        scope: &Scope,
        orchestration: Orchestration,
    ) -> Result<Orchestration, Error> {
        loop {
            let row = self.blank_definition(scope, ORCHESTRATION).await?;
            if let Some(stored) =
                self.store_orchestration(scope, row, orchestration.clone()).await?
            {
                return Ok(stored);
            }
        }
    }

    /// Changes one by a JSON merge patch; secrets that it does not name stay.
    ///
    /// # Errors
    /// The result is invalid, or the number is unknown or a preset's.
    pub async fn patch_orchestration(
        &self,
        scope: &Scope,
        number: u32,
        patch: &Value,
    ) -> Result<Orchestration, Error> {
        loop {
            let row = self.own_orchestration(scope, number).await?;
            let changed = json::read(&self.patched(&row, patch)?).map_err(invalid)?;
            if let Some(stored) = self.store_orchestration(scope, row, changed).await? {
                return Ok(stored);
            }
        }
    }

    /// Deletes one. Its tasks go on.
    ///
    /// # Errors
    /// The number is unknown or a preset's.
    pub async fn delete_orchestration(&self, scope: &Scope, number: u32) -> Result<(), Error> {
        self.undefine(self.own_orchestration(scope, number).await?).await
    }

    /// The library's own, without their secrets.
    pub(crate) async fn own_orchestrations(
        &self,
        scope: &Scope,
    ) -> Result<Vec<Orchestration>, NodeError> {
        self.shown(scope, ORCHESTRATION).await
    }

    async fn own_orchestration(&self, scope: &Scope, number: u32) -> Result<Definition, NodeError> {
        if presets::orchestration(number, true).is_some() {
            return Err(ErrorCode::PresetReadOnly.into());
        }
        self.definition(scope, ORCHESTRATION, number).await
    }

    /// `None`: another change came first.
    async fn store_orchestration(
        &self,
        scope: &Scope,
        row: Definition,
        given: Orchestration,
    ) -> Result<Option<Orchestration>, Error> {
        let (number, updated_at) = (row.number, self.context.now());
        let old = serde_json::from_str::<Orchestration>(&row.document.json).ok();
        let created_at = old.map_or(updated_at, |old| old.created_at);
        let name = given.name.trim().to_owned();
        let new = Orchestration { number, name, preset: false, created_at, updated_at, ..given };
        self.check_orchestration(scope, &new).await?;
        let object =
            new.trigger.as_ref().and_then(|it| it.object.as_ref()).filter(|_| !new.disabled);
        let watched = object
            .map(|it| Folder { location: it.location.clone(), path: names::normalised(&it.path) });
        let document = self.seal(&new, DEFINITION_BYTES_MAX)?;
        let is_orphan = !row.key.is_empty() && !self.context.keys.contains(&row.key);
        let key = if is_orphan { scope.key.clone() } else { row.key };
        let row = Definition { key, unique_name: new.name, document, watched, ..row };
        let stored = self.define(row).await?;
        // Files that arrive after the answer must not be taken for those that were there before.
        let _ = tokio::time::timeout(WATCHING_WITHIN, self.until_watching(number)).await;
        Ok(stored)
    }

    async fn check_orchestration(&self, scope: &Scope, new: &Orchestration) -> Result<(), Error> {
        if new.name.is_empty() {
            return Err(Error::field("name", "it is missing"));
        }
        plan::check_length("name", &new.name, NAME_CHARS_MAX).map_err(invalid)?;
        if let Some(trigger) = &new.trigger {
            check_trigger(trigger).map_err(|error| invalid(error.within("trigger")))?;
            if let Some(object) = &trigger.object {
                let checked = self.parts.sources.check_object(scope, object);
                checked.map_err(|error| invalid(error.within("trigger.object")))?;
            }
        }
        let follows_library = |it: &Orchestration| {
            !it.disabled && it.trigger.as_ref().is_some_and(|trigger| trigger.object.is_none())
        };
        let others = self.own_orchestrations(scope).await?;
        let others = others.iter().filter(|it| it.number != new.number && follows_library(it));
        if follows_library(new) && others.count() >= LIBRARY_TRIGGERS_MAX {
            let what = "the orchestrations that new assets start";
            return Err(Error::TooMany { what, limit: LIBRARY_TRIGGERS_MAX });
        }
        let new = new.clone();
        let spec = self.with_catalog(scope, |catalog| trial(catalog, new)).await??;
        self.check_outputs(scope, &spec).await
    }

    async fn until_watching(&self, number: u32) {
        let (log, id) = (&self.context.log, JobId::of::<FolderWatch>(&number.to_string()));
        let mut changes = log.subscribe::<Jobs>();
        let is_starting = |job: &state_machine::jobs::Job| {
            job.checkpoint::<FolderWatch>().is_none() && job.failures == 0
        };
        while log.state().jobs.get(&id).is_some_and(is_starting) {
            changes.next().await;
        }
    }
}

fn check_trigger(trigger: &Trigger) -> Result<(), FieldError> {
    if trigger.object.is_some() && trigger.category.is_some() {
        return Err(FieldError::new("category", "only assets of the library have one"));
    }
    if trigger.extensions.len() > EXTENSIONS_MAX {
        let cause = format!("there are more than {EXTENSIONS_MAX}");
        return Err(FieldError::new("extensions", cause));
    }
    Ok(())
}

/// Plans a task of an orchestration, on an input such as its trigger gives.
fn trial(catalog: &dyn Catalog, orchestration: Orchestration) -> Result<TaskSpec, Refusal> {
    let Orchestration { trigger, steps, output, priority, callback, labels, .. } = orchestration;
    let is_open = trigger.is_none() && output.is_none();
    let output = output.or_else(|| Some(MediaOutput::Export(trigger?.object?)));
    let plain = NewTask::new(MediaInput::Asset(String::new()), steps);
    let request = NewTask { output, priority, callback, labels, ..plain };
    let for_library = plan::task(catalog, request.clone());
    if for_library.is_ok() || !is_open {
        return for_library;
    }
    // Each task may name an export.
    let anywhere = MediaOutput::Export(ObjectPath { location: String::new(), path: String::new() });
    let mut spec = plan::task(catalog, NewTask { output: Some(anywhere.clone()), ..request })?;
    for step in spec.steps.iter_mut().filter(|step| step.output == anywhere) {
        step.output = MediaOutput::Library;
    }
    Ok(spec)
}
