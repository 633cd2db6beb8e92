//! Stream pulls from other servers: jobs that are started on request and retried until stopped.
//!
//! Codemap: `worker` the job; `seal` encryption of its URL; `source` URLs and requests; `reader` an
//! open source; `watchdog` sources without frames; `hls` playlists; `mp4_file` files, such as a
//! `remote_file`; `progress` what has been played of both; `http` the endpoints; `ingress_url` the
//! pulls of ingresses; this file starts, lists and ends the jobs, and `timed` does so at set times.

mod hls;
mod http;
mod ingress_url;
mod mp4_file;
mod progress;
mod reader;
mod remote_file;
mod seal;
mod source;
#[cfg(test)]
mod tests;
pub(crate) mod timed;
mod watchdog;
mod worker;

use std::{collections::BTreeMap, fmt, io, path::Path, sync::Arc};

use cluster_http::{Error, Provenance};
use cluster_log::{
    LogClient,
    jobs::{JobQueue, Runner},
};
use live_core::mp4::Mp4Demuxers;
use live_origin::StreamRegistry;
use proto::id::{NodeId, StreamName};
use state_machine::jobs::{self, Job, JobPolicy};

pub(crate) use self::http::endpoints;
pub use self::{
    progress::PullProgress,
    reader::PullReader,
    source::{PullError, PullUrl},
};
use self::{
    seal::SealingKeys,
    worker::{PullJob, PullWorker},
};
use crate::{
    saved_jobs,
    start_error::{StartError, doing},
    stream_api::Pull,
};

/// A file of URLs by stream, which is imported into the log and then removed.
const FILE: &str = "pulls.json";
const READING: &str = "reading pulls.json";
const PRIVATE_SOURCE: &str = "source resolves to the node's machine or a private network; \
                              live.pull_private_networks allows it";

/// The pulls of the cluster. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Pulls {
    jobs: JobQueue,
    worker: Arc<PullWorker>,
    per_node_max: usize,
    /// Starts and ends the pulls that have a time.
    scheduler: Runner,
}

/// The result of a start request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StartResult {
    /// It is fetched from now on.
    Started,
    /// It was already, from there.
    Unchanged,
    /// It is fetched from somewhere else.
    Conflict,
}

impl Pulls {
    /// Starts this node's worker. The file names no callers, so the first API key seals its pulls.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(crate) fn open(
        log: &LogClient,
        registry: &StreamRegistry,
        data: &Path,
        secrets: &BTreeMap<String, String>,
        allows_private: bool,
        per_node_max: usize,
        mp4: Mp4Demuxers,
    ) -> Result<Self, StartError> {
        let (file, keys) = (data.join(FILE), SealingKeys::derive(secrets));
        let mut saved = Vec::new();
        for (stream, url) in saved_jobs::read::<String>(&file).map_err(doing(READING))? {
            if let Err(fault) = url.parse::<PullUrl>() {
                tracing::error!(%stream, fault, "saved pull is invalid; dropped");
                continue;
            }
            let sealed = secrets.keys().find_map(|api_key| keys.seal(api_key, &stream, &url));
            let sealed = sealed.ok_or_else(|| io::Error::other("pulls need an API key"));
            let sealed = sealed.map_err(doing(READING))?;
            saved.push((stream, sealed));
        }
        let worker =
            Arc::new(PullWorker::new(registry.clone(), keys, allows_private, per_node_max, mp4));
        let jobs = JobQueue::start_with_import(log, Arc::clone(&worker), file, saved);
        Ok(Self { scheduler: timed::start(log, &jobs), jobs, worker, per_node_max })
    }

    pub(crate) fn set_keys(
        &self,
        secrets: &BTreeMap<String, String>,
        earlier: &[(String, String)],
    ) {
        self.worker.keys.rotate(secrets, earlier);
        self.jobs.runner().wake();
    }

    pub(crate) fn allow_private_networks(&self, allows_private: bool) {
        self.worker.allows_private.set(allows_private);
        self.jobs.runner().wake();
    }

    /// The pulls, each with the node that runs it.
    pub(crate) fn list(&self) -> Vec<(StreamName, Option<NodeId>, Pull)> {
        let listed = |job: &Job| {
            let holder = job.lease().map(|lease| lease.node);
            (job.id.name.as_str().into(), holder, self.worker.describe(job))
        };
        self.jobs.jobs().iter().map(listed).collect()
    }

    /// Reads the URL of a source, and checks that it may be pulled.
    pub(crate) async fn check_source(&self, url: &str) -> Result<PullUrl, &'static str> {
        let source: PullUrl = url.parse()?;
        if !*self.worker.allows_private.get() && source.resolves_to_private().await {
            return Err(PRIVATE_SOURCE);
        }
        Ok(source)
    }

    /// Releases this node's pulls to other nodes.
    pub(crate) async fn stop(&self) {
        let runner = self.jobs.runner();
        tokio::join!(runner.stop(), self.scheduler.stop());
    }

    async fn begin(
        &self,
        provenance: &Provenance,
        api_key: &str,
        stream: &str,
        source: &PullUrl,
    ) -> Result<StartResult, Error> {
        let reserved = timed::waiting(&self.jobs.log());
        saved_jobs::check_capacity(
            &self.jobs,
            stream,
            "live.pulls_max",
            self.per_node_max,
            reserved,
        )?;
        let sealed = self.worker.keys.seal(api_key, stream, &source.url).ok_or(Error::Internal)?;
        let policy = JobPolicy { prefer: Some(self.jobs.log().node()), ..JobPolicy::default() };
        let is_orphan = |job: Job| {
            let is_retired = |spec| self.worker.keys.is_retired(stream, &spec);
            (job.lease().is_none() && self.worker.source_of(&job).is_none())
                || job.spec::<PullJob>().is_some_and(is_retired)
                || self.jobs.log().state().withdrawn_keys.has_paused_job(&job.id)
        };
        if self.jobs.job(stream).is_some_and(is_orphan) {
            // Its secret was rotated away, or its API key is withdrawn.
            self.jobs
                .submit_for(provenance, &jobs::put::<PullJob>(stream, &sealed, policy))
                .await?;
            return Ok(StartResult::Started);
        }
        let create = jobs::create::<PullJob>(stream, &sealed, policy);
        Ok(match self.jobs.submit_for(provenance, &create).await? {
            None => StartResult::Started,
            Some(job) if self.worker.source_of(&job).as_ref() == Some(source) => {
                StartResult::Unchanged
            }
            Some(_) => StartResult::Conflict,
        })
    }

    /// Ends one. `false`: there was none.
    async fn end(&self, stream: &str) -> Result<bool, Error> {
        Ok(self.jobs.submit(&jobs::remove::<PullJob>(stream)).await?.is_some())
    }
}

impl fmt::Debug for Pulls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pulls").finish_non_exhaustive()
    }
}
