//! The service: sets, reads and deletes reruns.

use std::sync::Arc;

use cluster_http::Provenance;
use cluster_log::jobs::Runner;
use live_core::url_signing::is_name;
use live_origin::{Hls, StreamRegistry};
use media_library::{
    Library,
    api::{Endpoints, Error, MediaContext},
};
use proto::error::{ErrorCode, NodeError};
use state_machine::jobs::{self, Job, JobId, JobKind as _, JobPolicy, Jobs};
use tokio_util::task::AbortOnDropHandle;

use super::{
    aired::RerunAssets,
    job::{RerunJob, RerunSpec},
    model::Rerun,
    player::RerunPlayer,
    reader::files_of,
    rest,
};
use crate::aired::withdraw_segments;

/// Most assets of one rerun.
const ASSETS_MAX: usize = 100;
/// Most reruns of one library that are not over. Every node looks at the waiting ones each tick.
const RERUNS_OF_LIBRARY_MAX: usize = 256;

/// The reruns of the cluster's streams, on one node. Cheap to clone.
#[derive(Clone)]
pub struct Reruns {
    pub(super) context: MediaContext,
    library: Library,
    runner: Runner,
    withdrawing: Arc<AbortOnDropHandle<()>>,
}

impl Reruns {
    /// Starts it, and with it the reruns whose time has come.
    #[must_use]
    pub fn start(
        context: &MediaContext,
        registry: StreamRegistry,
        hls: &Hls,
        library: &Library,
    ) -> Self {
        let assets = RerunAssets(library.clone());
        let withdrawing = Arc::new(withdraw_segments(assets, &context.log, &registry, hls));
        let player = RerunPlayer::new(&context.log, registry, library.clone());
        let runner = Runner::start(&context.log, Arc::new(player));
        Self { context: context.clone(), library: library.clone(), runner, withdrawing }
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints().with_state(self.clone())
    }

    /// Gives its reruns to other nodes.
    pub async fn stop(&self) {
        self.withdrawing.abort();
        self.runner.stop().await;
    }

    pub(super) async fn set(
        &self,
        stream: &str,
        spec: &RerunSpec,
        makers: &Provenance,
    ) -> Result<Rerun, Error> {
        if !is_name(stream) {
            return Err(Error::field("stream", "a name has letters, digits, _, - and ."));
        }
        if !(1..=ASSETS_MAX).contains(&spec.settings.assets.len()) {
            return Err(Error::field("assets", "a rerun needs the ids of 1 to 100 assets"));
        }
        for (index, id) in spec.settings.assets.iter().enumerate() {
            let files = files_of(&self.library, &spec.scope, id).await;
            files.map_err(|error| {
                NodeError::new(error.code, format!("assets[{index}]: {}", error.message))
            })?;
        }
        self.check_room_for(stream, spec)?;

        let json = serde_json::to_string(spec).map_err(|_| Error::Internal)?;
        let command = jobs::put::<RerunJob>(stream, &json, JobPolicy::default());
        self.context.api.submit_for::<Jobs>(makers, &command).await?;
        self.find(stream)
    }

    /// What is stored of a stream's rerun, or the defaults if it has none.
    pub(super) async fn spec(&self, stream: &str) -> Result<RerunSpec, Error> {
        self.context.log.linearizable().await?;
        let state = self.context.log.state();
        let job = state.jobs.get(&JobId::of::<RerunJob>(stream));
        job.map_or_else(|| Some(RerunSpec::default()), RerunSpec::of).ok_or(Error::Internal)
    }

    pub(super) async fn read(&self, stream: &str) -> Result<Rerun, Error> {
        self.context.log.linearizable().await?;
        self.find(stream)
    }

    pub(super) async fn delete(&self, stream: &str) -> Result<Rerun, Error> {
        let rerun = self.read(stream).await?;
        self.context.submit::<Jobs>(&jobs::remove::<RerunJob>(stream)).await?;
        Ok(rerun)
    }

    fn check_room_for(&self, stream: &str, spec: &RerunSpec) -> Result<(), NodeError> {
        let state = self.context.log.state();
        let is_rival = |job: &&Job| {
            job.id.name != stream
                && !job.is_finished()
                && RerunSpec::of(job).is_some_and(|other| other.scope.library == spec.scope.library)
        };
        if state.jobs.of_kind(RerunJob::KIND).filter(is_rival).count() < RERUNS_OF_LIBRARY_MAX {
            return Ok(());
        }
        metrics::counter!("stoa_live_streams_refused_total").increment(1);
        let message = format!("{RERUNS_OF_LIBRARY_MAX} reruns play or are scheduled; delete one");
        Err(NodeError::new(ErrorCode::TooMany, message))
    }

    fn find(&self, stream: &str) -> Result<Rerun, Error> {
        let state = self.context.log.state();
        let job = state.jobs.get(&JobId::of::<RerunJob>(stream)).ok_or(Error::NotFound)?;
        let spec = RerunSpec::of(job).ok_or(Error::Internal)?;
        let status = spec.status(job, self.context.log.now());
        Ok(Rerun { stream: stream.into(), settings: spec.settings, status })
    }
}
