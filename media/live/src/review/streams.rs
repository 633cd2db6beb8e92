//! Gives the configured streams their tasks, and finds the review of any stream.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use live_core::failover::Input;
use live_origin::StreamRegistry;
use media_library::api::{Error, MediaContext};
use media_model::{
    review::Verdict,
    task::TaskState,
    unit::{Seconds, Timestamp},
};
use parking_lot::Mutex;
use platform_auth::Reloadable;
use platform_http::protojson::pb;
use platform_runtime::conditions::{Condition, MINUTE};
use proto::id::StreamName;
use serde_json::Map;
use state_machine::jobs::{JobId, JobKind as _};
use tokio::time::Instant;

use crate::{
    LiveReview, LiveReviewState, LiveTask, NewLiveTask,
    review::{StreamReviewConfig, reviewing, state::severity},
    task::job::{LiveJob, Spec},
};

/// How often a node looks for streams without a task, unless one begins.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// A stream gets a task at most this often, in case its tasks end at once.
const START_EVERY: Duration = Duration::from_secs(5);
/// How long a configured review waits for its stream, as a recording does.
const RESUME_WITHIN: Seconds = Seconds(30.0);
/// A task that has not begun after this time is reported.
const BEGIN_WITHIN: Seconds = Seconds(10.0);
/// How long the review of a stream is shown after its end, as its session is, in milliseconds.
const SHOWN_FOR_MS: u64 = 600_000;

const UNREVIEWED: Condition = Condition::new(
    "streamUnreviewed",
    "Check the classifier, and that a node can run tasks.",
    "/docs/streaming/review.html#if-it-does-not-work",
)
.after(MINUTE);

/// The reviews of the cluster's streams. Cheap to clone.
#[derive(Clone)]
pub struct StreamReviews {
    context: MediaContext,
    registry: StreamRegistry,
    config: Reloadable<StreamReviewConfig>,
    index: Arc<Mutex<Index>>,
}

/// Spares each look the reading of all tasks.
#[derive(Default)]
struct Index {
    /// Every live task. Only those that review one of the cluster's streams have a value.
    tasks: BTreeMap<String, Option<Arc<Spec>>>,
    by_stream: HashMap<String, Vec<Arc<Spec>>>,
    /// When this node last started a task for a stream that is published to it, and why in vain.
    started: HashMap<StreamName, (Instant, Option<String>)>,
}

impl StreamReviews {
    pub(crate) fn new(
        context: &MediaContext,
        registry: StreamRegistry,
        config: &StreamReviewConfig,
    ) -> Self {
        for verdict in [Some(Verdict::Pass), Some(Verdict::Mark), Some(Verdict::Block), None] {
            reviewing::counter(verdict).increment(0);
        }
        let config = Reloadable::new(config.clone());
        Self { context: context.clone(), registry, config, index: Arc::default() }
    }

    /// Applies a checked section. Tasks that run go on as they are.
    pub fn reload(&self, config: &StreamReviewConfig) {
        self.config.set(config.clone());
    }

    /// The most severe review of a stream. `None`: it has none, and is not meant to.
    #[must_use]
    pub fn find(&self, stream: &str) -> Option<pb::StreamReview> {
        let name = StreamName::from(stream);
        let is_live = self.registry.has_publisher(&name);
        let now = self.context.now();

        // A stream that is live again, as after its ban was lifted, starts afresh.
        let is_shown = |task: &LiveTask| {
            task.finished_at.is_none_or(|end| !is_live && now.0 < end.0 + SHOWN_FOR_MS)
        };
        let mut tasks = self.tasks_of(stream, now);
        tasks.retain(|(_, task)| is_shown(task));
        tasks.sort_by_key(|(_, task)| task.created_at);

        let has_its_task = tasks.iter().any(|(spec, _)| spec.is_configured);
        let missing = (is_live && !has_its_task && self.config.get().includes(stream)).then(|| {
            let refusal = self.index.lock().started.get(&name).and_then(|(_, why)| why.clone());
            LiveReviewState::default().to_wire("", refusal.as_deref())
        });
        let running = tasks.into_iter().filter_map(|(spec, task)| {
            let is_late = spec.seconds_at(now) > BEGIN_WITHIN.0;
            let is_stuck = is_live && is_late && task.state == TaskState::Waiting;
            let obstacle = "its task waits for a node with ffmpeg, a classifier and room";
            Some(task.reviewed?.to_wire(&task.id, is_stuck.then_some(obstacle)))
        });
        missing.into_iter().chain(running).max_by_key(severity)
    }

    fn tasks_of(&self, stream: &str, now: Timestamp) -> Vec<(Arc<Spec>, LiveTask)> {
        let specs = self.index.lock().by_stream.get(stream).cloned().unwrap_or_default();
        let state = self.context.log.state();
        let describe = |spec: Arc<Spec>| {
            let task = spec.describe(state.jobs.get(&JobId::of::<LiveJob>(&spec.task.id))?, now);
            Some((spec, task))
        };
        specs.into_iter().filter_map(describe).collect()
    }

    /// Follows the log's tasks.
    fn refresh(&self) {
        let state = self.context.log.state();
        let jobs = || state.jobs.of_kind(LiveJob::KIND);
        let mut index = self.index.lock();
        if jobs().map(|job| &job.id.name).eq(index.tasks.keys()) {
            return;
        }

        let mut known = std::mem::take(&mut index.tasks);
        index.by_stream.clear();
        for job in jobs() {
            let reviews = |spec: &Spec| spec.review_every.is_some() && spec.task.url.is_none();
            let read = || Spec::of(job).filter(reviews).map(Arc::new);
            let spec = known.remove(&job.id.name).unwrap_or_else(read);
            if let Some(spec) = &spec {
                index.by_stream.entry(spec.task.stream.clone()).or_default().push(Arc::clone(spec));
            }
            index.tasks.insert(job.id.name.clone(), spec);
        }
    }

    /// The configured streams of this node that lack their task. A caller's own task does not
    /// count, since it may look only once an hour.
    fn unreviewed(&self) -> Vec<StreamName> {
        let config = self.config.get();
        let mut streams = self.registry.published();
        // The inputs of a stream with a backup encoder are seen as that stream.
        streams.retain(|it| config.includes(it.as_str()) && Input::split(it.as_str()).is_none());

        let state = self.context.log.state();
        let runs = |spec: &Arc<Spec>| {
            let job = state.jobs.get(&JobId::of::<LiveJob>(&spec.task.id));
            spec.is_configured && job.is_some_and(|job| !job.is_finished())
        };
        let mut index = self.index.lock();
        index.started.retain(|stream, _| streams.binary_search(stream).is_ok());
        streams.retain(|stream| {
            let has_task =
                index.by_stream.get(stream.as_str()).is_some_and(|it| it.iter().any(runs));
            !has_task && index.started.get(stream).is_none_or(|(at, _)| at.elapsed() >= START_EVERY)
        });
        streams
    }

    /// Has `start` create the task of each stream that lacks one. Runs until it is dropped.
    pub(crate) async fn supervise<F: Future<Output = Result<(), Error>>>(
        self,
        start: impl Fn(StreamName, NewLiveTask) -> F,
    ) {
        let mut changes = self.registry.changes();
        let mut looks = self.context.log.ticks(LOOK_EVERY);
        loop {
            self.refresh();
            for stream in self.unreviewed() {
                let started = start(stream.clone(), self.configured_task()).await;
                self.note_start(&stream, started.err().map(|error| error.to_string()));
            }
            tokio::select! {
                Ok(()) = changes.changed() => {}
                _ = looks.tick() => {}
            }
        }
    }

    fn configured_task(&self) -> NewLiveTask {
        let interval = Seconds(self.config.get().interval_s.into());
        let parameters = Map::from_iter([("interval".into(), serde_json::json!(interval))]);
        NewLiveTask {
            review: Some(LiveReview { template: None, parameters }),
            start_within: Some(RESUME_WITHIN),
            resume_within: Some(RESUME_WITHIN),
            context: "media.stream_review".into(),
            ..NewLiveTask::default()
        }
    }

    fn note_start(&self, stream: &StreamName, refusal: Option<String>) {
        let entry = (Instant::now(), refusal.clone());
        let before = self.index.lock().started.insert(stream.clone(), entry);
        let Some(error) = refusal else { return };

        reviewing::counter(None).increment(1);
        UNREVIEWED.occurred("", format_args!("The stream {stream} is not reviewed: {error}"));
        if before.is_none_or(|(_, earlier)| earlier.is_none()) {
            tracing::warn!(%stream, error, "a stream is not reviewed; will retry");
        }
    }
}
