//! Tells [`crate::aired`] which assets slates show.

use std::sync::Arc;

use live_core::failover::Source;
use proto::time::LogTime;
use state_machine::jobs::{Job, JobKind as _};

use super::{
    job::{FailoverJob, Spec},
    slates::{ScopedSource, Slates},
};
use crate::aired::AssetSource;

impl AssetSource for Arc<Slates> {
    const JOB_KIND: &'static str = FailoverJob::KIND;
    const SOURCE: Source = Source::Slate;
    // Only a switcher plays a slate. Without one, the job says nothing about what viewers get.
    const IS_ON_AIR_IN_DOUBT: bool = false;
    type Asset = ScopedSource;

    fn asset_of(&self, job: &Job, _: LogTime) -> Option<Self::Asset> {
        // A slate that the job has replaced plays on until the new one is ready.
        self.last_supplied(&job.id.name).or_else(|| {
            let Spec { scope, settings } = Spec::of(job)?;
            Some((scope, settings.slate?))
        })
    }

    async fn is_withdrawn(&self, (scope, source): &Self::Asset) -> bool {
        self.refusal(scope, source).await.is_some()
    }
}
