//! The service: sets, reads and deletes failovers.

use std::sync::Arc;

use cluster_http::Provenance;
use cluster_log::jobs::Runner;
use live_core::{
    failover::{Input, Link, Source},
    url_signing::is_name,
};
use live_origin::{Hls, StreamRegistry};
use media_library::{
    Library,
    api::{Endpoints, Error, MediaContext, Scope, invalid},
};
use media_sandbox::Sandbox;
use state_machine::jobs::{self, Job, JobId, JobPolicy, Jobs};
use tokio_util::task::AbortOnDropHandle;

use super::{
    job::{FailoverJob, Spec},
    model::{Failover, FailoverSettings, FailoverStatus},
    rest,
    slates::Slates,
    switchers::Switchers,
};
use crate::aired::withdraw_segments;

/// The failovers of the cluster's streams, on one node. Cheap to clone.
#[derive(Clone)]
pub struct Failovers {
    pub(super) context: MediaContext,
    registry: StreamRegistry,
    slates: Arc<Slates>,
    switchers: Arc<Switchers>,
    runner: Runner,
    withdrawing: Arc<AbortOnDropHandle<()>>,
}

impl Failovers {
    /// Starts it. From now on, the encoders of a stream with a failover publish to its inputs.
    #[must_use]
    pub fn start(
        context: &MediaContext,
        registry: StreamRegistry,
        hls: &Hls,
        sandbox: &Sandbox,
        library: &Library,
    ) -> Self {
        let slates = Arc::new(Slates::new(sandbox.clone(), library.clone()));
        let switchers = Switchers::start(&context.log, &registry, &slates);
        let runner = Runner::start(&context.log, Arc::clone(&switchers));
        let withdrawing = withdraw_segments(Arc::clone(&slates), &context.log, &registry, hls);
        let withdrawing = Arc::new(withdrawing);
        Self { context: context.clone(), registry, slates, switchers, runner, withdrawing }
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints().with_state(self.clone())
    }

    /// Gives its streams to other nodes.
    pub async fn stop(&self) {
        self.withdrawing.abort();
        // In this order, the log does not learn that the streams are off, and their slates go on.
        self.runner.stop().await;
        self.switchers.stop();
    }

    pub(super) async fn set(
        &self,
        stream: &str,
        scope: Scope,
        settings: FailoverSettings,
        makers: &Provenance,
    ) -> Result<Failover, Error> {
        if !is_name(stream) {
            return Err(Error::field("stream", "a name has letters, digits, _, - and ."));
        }
        settings.check().map_err(invalid)?;
        self.context.log.linearizable().await?;
        if let Some(source) = &settings.slate {
            self.slates.check(&scope, source, self.context.log.reachable().len() <= 1).await?;
        }

        let spec = serde_json::to_string(&Spec { scope, settings }).map_err(|_| Error::Internal)?;
        let command = jobs::put::<FailoverJob>(stream, &spec, JobPolicy::default());
        self.context.api.submit_for::<Jobs>(makers, &command).await?;
        self.switchers.reload();
        self.find(stream)
    }

    /// What is stored of a stream's failover, or the defaults if it has none.
    pub(super) async fn spec(&self, stream: &str) -> Result<Spec, Error> {
        self.context.log.linearizable().await?;
        let state = self.context.log.state();
        match state.jobs.get(&JobId::of::<FailoverJob>(stream)) {
            Some(job) => Spec::of(job).ok_or(Error::Internal),
            None => Ok(Spec { scope: Scope::default(), settings: FailoverSettings::default() }),
        }
    }

    pub(super) async fn read(&self, stream: &str) -> Result<Failover, Error> {
        self.context.log.linearizable().await?;
        self.find(stream)
    }

    pub(super) async fn delete(&self, stream: &str) -> Result<Failover, Error> {
        let failover = self.read(stream).await?;
        self.context.submit::<Jobs>(&jobs::remove::<FailoverJob>(stream)).await?;
        self.switchers.reload();
        Ok(failover)
    }

    fn find(&self, stream: &str) -> Result<Failover, Error> {
        let state = self.context.log.state();
        let job = state.jobs.get(&JobId::of::<FailoverJob>(stream)).ok_or(Error::NotFound)?;
        let Spec { settings, .. } = Spec::of(job).ok_or(Error::Internal)?;
        Ok(Failover { stream: stream.into(), settings, status: self.status(job) })
    }

    fn status(&self, job: &Job) -> FailoverStatus {
        let stream = job.id.name.as_str();
        let is_connected =
            |input: &Input| self.registry.link_of(&input.of_stream(stream)) == Link::Connected;
        let encoders = Input::ENCODERS.into_iter().filter(is_connected);
        let encoders = encoders.map(|input| Source::Input(input).into()).collect();

        let here = self.switchers.progress(stream).map(|it| (self.context.log.node(), it));
        let reported = || {
            let lease = job.lease()?;
            let report = job.checkpoint::<FailoverJob>().filter(|it| it.epoch == lease.epoch)?;
            Some((lease.node, report.progress?))
        };
        match here.or_else(reported) {
            Some((node, progress)) => FailoverStatus {
                on_air: progress.on_air.map(Into::into),
                node: Some(node.0),
                encoders,
                faults: progress.faults,
            },
            None => FailoverStatus { encoders, ..FailoverStatus::default() },
        }
    }
}
