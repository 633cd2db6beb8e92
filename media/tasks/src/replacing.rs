//! The task by which a replacement gets what other tasks had made of the old video.

use media_library::{
    AssetRecord,
    api::{Exemption, Permit},
};
use media_model::{location::MediaInput, step::Step};
use proto::error::{ErrorCode, NodeError};
use state_library::tasks::NewTask;

use crate::{
    arrivals::{ORCHESTRATED_BYTES_MAX, automatic_task_id, source_file},
    rules::{
        repetition::{self, History, PresentProtection},
        spec::TaskSpec,
    },
    service::Tasks,
    store,
};

impl Tasks {
    /// The task that the replacement `record` of `target` starts beside the `orchestrated` ones.
    /// `None`: they leave nothing to do, or no room. The publication names what is then lost.
    pub(crate) async fn repetition(
        &self,
        record: &AssetRecord,
        (target, present): (&AssetRecord, &PresentProtection),
        orchestrated: &[NewTask],
    ) -> Result<Option<NewTask>, NodeError> {
        let mut specs = Vec::new();
        let mut bytes_left = ORCHESTRATED_BYTES_MAX;
        for task in orchestrated {
            specs.push(store::parse(&task.spec.json)?);
            bytes_left = bytes_left.saturating_sub(task.spec.json.len() + task.spec.sealed.len());
        }

        let history = self.history(target).await?;
        let repeated = repetition::plan(&target.descriptions(), &history, &specs);
        let steps = Vec::from_iter(repeated.iter().map(|step| step.spec.clone()));
        if steps.is_empty() {
            return Ok(None);
        }

        let plain = TaskSpec::plain(MediaInput::Asset(record.asset.id.clone()), Step::Probe);
        let mut spec = TaskSpec { steps, context: record.asset.task_context.clone(), ..plain };
        present.carry_into(&mut spec);

        let id = automatic_task_id(&record.asset, b"repetition");
        let mut status = self.first_status(&spec, source_file(record)).await;
        for (step, repeated) in status.steps.iter_mut().zip(&repeated) {
            step.has_lost_parameters = repeated.has_lost_parameters;
        }
        let permit = Permit::exempt(Exemption::Automatic);
        match self.new_row((&id, &record.scope), &spec, status, bytes_left, permit) {
            Err(error) if error.code == ErrorCode::RequestTooLarge => Ok(None),
            row => row.map(Some),
        }
    }

    pub(crate) async fn history(&self, record: &AssetRecord) -> Result<History, NodeError> {
        let mut ids = Vec::from_iter(record.files.iter().filter_map(|it| it.file.task.as_ref()));
        ids.sort_unstable();
        ids.dedup();

        let mut history = History::new();
        for id in ids {
            let task = match self.load(id).await {
                Err(error) if error.code == ErrorCode::TaskNotFound => continue,
                task => task?,
            };
            // One whose secrets were sealed by a retired key counts as forgotten.
            if let Ok(spec) = task.open(&self.context.access.get().secrets) {
                history.insert(task.id, (spec, task.status));
            }
        }
        Ok(history)
    }
}
