//! The assets that a step reads, whose fate the assets that it makes share: these are held, blocked
//! or unpublished if their sources are, and the bans of their sources' streams cover them.

use std::collections::BTreeSet;

use media_library::Change;
use media_model::{Fault, FaultKind, publication::PublishWhen, step::Step};
use proto::error::ErrorCode;

use super::{Attempt, input::Input, keep};
use crate::{
    rules::{protection, spec::StepSpec},
    store::StoredTask,
};

/// The sources of a step, and those of them that viewers do not get.
#[derive(Default)]
pub(super) struct Ancestry {
    /// Those that stand for its input. They need not exist.
    own: BTreeSet<String>,
    /// Those of its watermarks, heads, tails and clips.
    further: BTreeSet<String>,
    /// Whether the further ones are clips. A logo is often a draft, and makes no video one.
    has_clips: bool,
    /// Those that a review has withheld at any look. They may be deleted before the step's end.
    withheld: BTreeSet<String>,
    /// Those that were unpublished at the last look that found them.
    drafts: BTreeSet<String>,
    /// The live streams that they have shown at any look.
    streams: BTreeSet<String>,
}

impl Ancestry {
    pub(super) async fn of(
        attempt: &Attempt,
        task: &StoredTask,
        (step, input): (&StepSpec, &Input),
        further: BTreeSet<String>,
    ) -> Result<Self, Fault> {
        // Another step may have made an asset of an input from outside. An earlier step's export
        // shows the task's own input.
        let of_task =
            task.status.asset.clone().unwrap_or_else(|| keep::adopted_asset_id(task, None));
        let own = match &input.asset {
            Some(asset) => BTreeSet::from([asset.clone()]),
            None => BTreeSet::from([keep::adopted_asset_id(task, step.input_step), of_task]),
        };

        let has_clips = matches!(step.step, Step::Edit(_));
        let mut ancestry = Self { own, further, has_clips, ..Self::default() };
        ancestry.look(attempt, task).await?;
        Ok(ancestry)
    }

    /// Refuses to put a withheld or banned asset into the files of another, where viewers would get
    /// it.
    pub(super) async fn refuse_withheld(&self, attempt: &Attempt) -> Result<(), Fault> {
        let refusal = |id: &str, reason: &str| {
            let cause = format!("{id} {reason}, and cannot be part of another asset");
            Err(Fault::new(FaultKind::SourceRefused, cause))
        };
        if let Some(other) = self.withheld.difference(&self.own).next() {
            return refusal(other, "is blocked or waits for its review");
        }

        for other in self.further.difference(&self.own) {
            let Some(source) = attempt.asset(other).await? else { continue };
            match attempt.tasks.parts.library.check_stream_ban(&source).await {
                Err(error) if error.code == ErrorCode::AssetWithheld => {
                    return refusal(other, "shows a banned stream");
                }
                checked => checked?,
            }
        }
        Ok(())
    }

    /// Holds, blocks or withholds the assets that `changes` create. Returns a warning for drafts.
    pub(super) async fn pass_on(
        mut self,
        attempt: &Attempt,
        task: &StoredTask,
        changes: &mut Vec<Change>,
    ) -> Result<Option<String>, Fault> {
        if !changes.iter().any(|change| matches!(change, Change::Create { .. })) {
            return Ok(None);
        }
        self.look(attempt, task).await?;

        let mut inherited = Vec::new();
        for change in &mut *changes {
            let Change::Create { id, asset, .. } = change else { continue };
            if !self.drafts.is_empty() {
                asset.publish = Some(PublishWhen::Manual);
            }
            let inherit =
                |from: &String| Change::InheritReview { asset: id.clone(), from: from.clone() };
            inherited.extend(self.withheld.iter().map(inherit));
            if !self.streams.is_empty() {
                inherited
                    .push(Change::ShowStreams { asset: id.clone(), streams: self.streams.clone() });
            }
        }
        changes.extend(inherited);

        Ok(self.drafts.first().map(|source| {
            format!("the new assets are drafts, because {source} is not published; publish each")
        }))
    }

    /// Reads the sources as they are now.
    async fn look(&mut self, attempt: &Attempt, task: &StoredTask) -> Result<(), Fault> {
        for id in self.own.union(&self.further) {
            let Some(source) = attempt.asset(id).await? else { continue };
            if source.is_withheld() {
                self.withheld.insert(id.clone());
            }
            self.streams.extend(attempt.tasks.parts.library.streams_shown_by(&source).await?);

            // A replacement's video is published no sooner than the asset that gets it.
            let mut is_draft = protection::is_draft(&source, &task.id, &task.spec);
            if let Some(target) = &source.replaces {
                let target = attempt.asset(target).await?;
                is_draft |= target.and_then(|it| it.publication).is_some_and(|it| it.manual);
            }
            if is_draft && (self.has_clips || self.own.contains(id)) {
                self.drafts.insert(id.clone());
            } else {
                self.drafts.remove(id);
            }
        }
        Ok(())
    }
}
