//! Tells [`crate::aired`] which assets reruns play.

use live_core::failover::{Input, Source};
use media_library::{Library, api::Scope};
use proto::time::LogTime;
use state_machine::jobs::{Job, JobKind as _};

use super::{
    job::{RerunJob, RerunSpec},
    reader::{fault_of, files_of},
};
use crate::aired::AssetSource;

/// The assets of reruns.
pub(super) struct RerunAssets(pub(super) Library);

impl AssetSource for RerunAssets {
    const JOB_KIND: &'static str = RerunJob::KIND;
    const SOURCE: Source = Source::Input(Input::Rerun);
    // A rerun that plays is seen, unless an egress hides it.
    const IS_ON_AIR_IN_DOUBT: bool = true;
    type Asset = (Scope, String);

    fn asset_of(&self, job: &Job, now: LogTime) -> Option<Self::Asset> {
        let spec = RerunSpec::of(job)?;
        let asset = spec.status(job, now).asset?;
        Some((spec.scope, asset))
    }

    async fn is_withdrawn(&self, (scope, id): &Self::Asset) -> bool {
        let files = files_of(&self.0, scope, id).await;
        files.is_err_and(|refusal| !fault_of(refusal).kind.is_transient())
    }
}
