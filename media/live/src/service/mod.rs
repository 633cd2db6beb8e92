//! The service: creates, lists and ends tasks on the cluster's streams, or on those at a URL. A
//! task is a job of the log, so any node runs it and another takes it over.
//!
//! Codemap: `rest`; `request` checks a new task; `attempt` runs one; `journal` saves and announces.

mod attempt;
mod journal;
pub(crate) mod request;
mod rest;

use std::{cmp::Reverse, io, sync::Arc, time::Duration};

use axum::Router;
use cluster_log::jobs::Runner;
use live_service::LiveService;
use media_library::{
    Library,
    api::{Demand, Endpoints, Error, Exemption, MediaContext, Permit, Scope, id},
    sources::Sources,
};
use media_sandbox::Sandbox;
use media_speech::Speech;
use media_steps::review::Classifier;
use media_tasks::Tasks;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::StreamName,
};
use state_machine::jobs::{self, Job, JobId, JobKind as _, JobPolicy, JobStatus, Jobs};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    Audience, ID_PREFIX, LivePassages, LiveTask, NewLiveTask, StreamReviewConfig, StreamReviews,
    captions,
    recording::{self, passages},
    service::attempt::LiveWorker,
    task::{
        job::{EndRequest, LiveJob, Spec},
        node::{self, Node},
    },
};

/// The tasks of a cluster that have not ended.
const UNFINISHED_MAX: usize = 1_000;
/// How long a task can be read after its end, unless newer ones need its place.
const KEPT_FOR: Duration = Duration::from_hours(3 * 24);
/// Beyond so many tasks the one that ended first is forgotten.
const KEPT_MAX: usize = 4_096;
/// How long a stopping node goes on delivering files. The rest waits for its next start.
const DELIVER_WITHIN: Duration = Duration::from_secs(3);
/// Attempts that may panic before a task fails.
const FAILURES_MAX: u32 = 5;

/// The other services that tasks on live streams work with.
pub struct Parts {
    /// Runs their workers.
    pub sandbox: Sandbox,
    /// Keeps their files.
    pub library: Library,
    /// Takes their exports.
    pub sources: Sources,
    /// Writes their captions.
    pub speech: Speech,
    /// Has their templates, and runs their steps.
    pub tasks: Tasks,
    /// Reviews their snapshots.
    pub classifier: Classifier,
    /// Counts the likes and messages for their recordings.
    pub audience: Audience,
}

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct LiveTasks {
    pub(crate) node: Arc<Node>,
    runner: Runner,
    routes: Router,
    reviews: StreamReviews,
    /// Ends the starting of configured reviews.
    stopping: CancellationToken,
}

impl LiveTasks {
    /// Starts it, and delivers the files that the node's last process left.
    ///
    /// # Errors
    /// Their folder cannot be read.
    pub fn start(
        config: &StreamReviewConfig,
        context: &MediaContext,
        live: &Arc<LiveService>,
        parts: Parts,
    ) -> io::Result<Self> {
        let Parts { sandbox, library, sources, speech, tasks, classifier, audience } = parts;
        metrics::counter!("stoa_media_findings_total").increment(0);
        node::refusals().increment(0);
        let node = Arc::new(Node {
            context: context.clone(),
            registry: live.registry(),
            sandbox,
            library,
            sources,
            speech,
            tasks,
            classifier,
            audience,
            deliveries: TaskTracker::new(),
            stopped: CancellationToken::new(),
        });
        recording::recover(&node)?;
        let runner = Runner::start(&context.log, Arc::new(LiveWorker::new(Arc::clone(&node))));
        let routes = captions::router(&node, live.hls());

        let reviews = StreamReviews::new(context, live.registry(), config);
        let service = Self { node, runner, routes, reviews, stopping: CancellationToken::new() };
        let starter = service.clone();
        let start = move |stream, task| starter.clone().create_configured(stream, task);
        let supervising = service.reviews().supervise(start);
        spawn::task(service.stopping.clone().run_until_cancelled_owned(supervising));
        Ok(service)
    }

    /// The reviews of the cluster's streams.
    #[must_use]
    pub fn reviews(&self) -> StreamReviews {
        self.reviews.clone()
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints().with_state(self.clone())
    }

    /// The streams with their captions, for viewers.
    pub fn routes(&self) -> Router {
        self.routes.clone()
    }

    /// Gives its tasks to other nodes.
    pub async fn stop(&self) {
        self.stopping.cancel();
        self.runner.stop().await;
        self.node.deliveries.close();
        let _ = tokio::time::timeout(DELIVER_WITHIN, self.node.deliveries.wait()).await;
        self.node.stopped.cancel();
    }

    /// Creates a task with an id from `media_library::api::id`. If it exists, it is returned, with
    /// `false`.
    ///
    /// # Errors
    /// A field is wrong, the URL or the output cannot be used, or there are too many tasks.
    pub async fn create(
        &self,
        scope: &Scope,
        id: &str,
        stream: &str,
        task: NewLiveTask,
    ) -> Result<(LiveTask, bool), Error> {
        self.node.context.log.linearizable().await?;
        if let Ok(task) = self.find(scope, id) {
            return Ok((task, false));
        }
        let stores = task.record.is_some()
            || task.snapshots.is_some()
            || task.split.is_some()
            || task.highlights.is_some();
        let demand = if stores { Demand::Storage } else { Demand::Unmetered };
        let permit = self.node.context.permit(scope, demand)?;

        // Tencent Cloud's API takes the name from a URL.
        let spec = request::resolve(&self.node, scope, id, &scope.own_name(stream), task).await?;
        let is_new = self.submit(&spec, permit).await?;
        Ok((self.find(scope, id)?, is_new))
    }

    /// Creates a review that `[media.stream_review]` asks for, in the shared library.
    async fn create_configured(self, stream: StreamName, task: NewLiveTask) -> Result<(), Error> {
        let scope = Scope::default();
        let id = id::random(ID_PREFIX);
        let spec = request::resolve(&self.node, &scope, &id, stream.as_str(), task).await?;
        let permit = Permit::exempt(Exemption::Automatic);
        self.submit(&Spec { is_configured: true, ..spec }, permit).await.map(drop)
    }

    /// Queues a task, and returns whether it is new.
    async fn submit(&self, spec: &Spec, _: Permit) -> Result<bool, Error> {
        let (id, stream) = (&spec.task.id, spec.task.stream.as_str());
        self.make_room().await?;
        let json = serde_json::to_string(spec).map_err(|_| Error::Internal)?;
        let origin = self.node.registry.announced_by(&stream.into());
        let is_here = self.node.registry.publisher_of(&stream.into()).is_some();
        let prefer = if is_here { Some(self.node.context.log.node()) } else { origin };
        let policy = JobPolicy {
            failures_max: FAILURES_MAX,
            keep_for: KEPT_FOR,
            prefer,
            ..JobPolicy::default()
        };
        let command = jobs::create::<LiveJob>(id, &json, policy);
        let before = self.node.context.submit::<Jobs>(&command).await?;
        Ok(before.is_none())
    }

    /// The parts and highlights of the pieces that a task lists, oldest first.
    ///
    /// # Errors
    /// The library has no task of this id.
    pub async fn passages(&self, scope: &Scope, id: &str) -> Result<Vec<LivePassages>, Error> {
        passages::read(&self.node, scope, &self.task(scope, id).await?).await
    }

    /// A task.
    ///
    /// # Errors
    /// The library has none of this id.
    pub async fn task(&self, scope: &Scope, id: &str) -> Result<LiveTask, Error> {
        self.node.context.log.linearizable().await?;
        Ok(self.find(scope, id)?)
    }

    /// The tasks of a stream, or of all, newest first.
    ///
    /// # Errors
    /// The cluster does not answer.
    pub async fn list(&self, scope: &Scope, stream: Option<&str>) -> Result<Vec<LiveTask>, Error> {
        self.node.context.log.linearizable().await?;
        let listed = |job: &Job| {
            let spec = Spec::of(job).filter(|spec| spec.scope.library == scope.library)?;
            stream
                .is_none_or(|stream| stream == spec.task.stream)
                .then(|| spec.describe(job, self.node.context.now()))
        };
        let state = self.node.context.log.state();
        let mut tasks: Vec<_> = state.jobs.of_kind(LiveJob::KIND).filter_map(listed).collect();
        tasks.sort_by_key(|task| Reverse(task.created_at));
        Ok(tasks)
    }

    /// Ends a task, unless it has ended. It is `done` once its files are delivered.
    ///
    /// # Errors
    /// The library has none of this id.
    pub async fn end(&self, scope: &Scope, id: &str) -> Result<LiveTask, Error> {
        if self.task(scope, id).await?.finished_at.is_none() {
            // The task removes it; the deadline is for one that ended at the same moment.
            let deadline = Some(self.node.context.log.log_time() + Duration::from_hours(24));
            let policy = JobPolicy { deadline, keep_for: Duration::ZERO, ..JobPolicy::default() };
            self.node.context.submit::<Jobs>(&jobs::create::<EndRequest>(id, &(), policy)).await?;
        }
        Ok(self.find(scope, id)?)
    }

    fn find(&self, scope: &Scope, id: &str) -> Result<LiveTask, NodeError> {
        let state = self.node.context.log.state();
        let found = state.jobs.get(&JobId::of::<LiveJob>(id)).and_then(|job| {
            let spec = Spec::of(job).filter(|spec| spec.scope.library == scope.library)?;
            Some(spec.describe(job, self.node.context.now()))
        });
        found.ok_or_else(|| ErrorCode::TaskNotFound.into())
    }

    /// Refuses a task over the limit, and forgets the one that ended first if the table is full.
    async fn make_room(&self) -> Result<(), Error> {
        let state = self.node.context.log.state();
        let all = || state.jobs.of_kind(LiveJob::KIND);
        if all().filter(|job| !job.is_finished()).count() >= UNFINISHED_MAX {
            node::refusals().increment(1);
            let cause = format!("{UNFINISHED_MAX} tasks on live streams have not ended");
            return Err(NodeError::new(ErrorCode::TooManyTasks, cause).into());
        }
        let ended = all().filter_map(|job| match job.status {
            JobStatus::Finished { at, .. } => Some((at, job.id.name.clone())),
            JobStatus::Queued { .. } | JobStatus::Running(_) => None,
        });
        let oldest = ended.min().filter(|_| all().count() >= KEPT_MAX);
        if let Some((_, id)) = oldest {
            self.node.context.submit::<Jobs>(&jobs::remove::<LiveJob>(&id)).await?;
        }
        Ok(())
    }
}
