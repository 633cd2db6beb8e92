//! Splits a stream and finds its highlights while it runs.
//!
//! The stream is recorded in pieces. Each becomes an asset for a while, and gets a task with the
//! steps `split` and `highlights`. The live task's progress lists that task, so whichever attempt
//! sees it end announces its passages.

use std::time::Duration;

use media_library::{
    Change,
    api::{Error, Scope, id},
};
use media_model::{
    Fault, FaultKind,
    location::MediaInput,
    passage::{Passage, Placement},
    step::StepKind,
    task::{NewStep, NewTask, Task, TaskState},
    unit::{Seconds, Timestamp},
};
use proto::recorded_file::RecordedFile;

use crate::{
    LivePassages, LivePiece, LiveTask,
    recording::withholding,
    task::{
        job::Spec,
        node::{self, Node, fault},
    },
};

/// How long a piece is, unless the request says.
pub(crate) const PIECE_USUAL: Seconds = Seconds(300.0);
/// How long the asset of a piece stays, if it is not deleted when its task is done.
pub(crate) const PIECE_KEPT_FOR: Duration = Duration::from_hours(3 * 24);
/// The pieces of a live task that wait for their steps. A further one is given up.
pub(crate) const WAITING_MAX: usize = 6;
/// The size of a step's passages in an event.
const SCENES_BYTES_MAX: usize = 48 << 10;
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// How long one request waits for a task.
const WAIT_FOR: Duration = Duration::from_secs(20);

/// Starts the task of a stored piece. A repetition starts nothing.
///
/// # Errors
/// It may succeed later. A refusal is no error: the piece says so.
pub(crate) async fn begin(
    node: &Node,
    spec: &Spec,
    asset: &str,
    recorded: &RecordedFile,
) -> Result<LivePiece, Fault> {
    let started_at = Timestamp::from(recorded.began_at);
    let mut piece = LivePiece {
        task: id::derived("TK", &[asset.as_bytes()]),
        asset: asset.into(),
        start: Seconds(spec.seconds_at(started_at)),
        started_at,
        duration: Seconds(f64::from(recorded.duration_ms) / 1_000.0),
        ..LivePiece::default()
    };

    let asked =
        [(StepKind::Split, &spec.task.split), (StepKind::Highlights, &spec.task.highlights)];
    let steps = asked.into_iter().filter_map(|(kind, asked)| {
        let asked = asked.clone()?;
        let step = NewStep::new(kind, asked.template);
        Some(NewStep {
            parameters: asked.parameters,
            output: asked.output,
            names: asked.names,
            ..step
        })
    });
    let new = NewTask::new(MediaInput::Asset(asset.into()), steps.collect());
    let new = NewTask { context: spec.task.id.clone(), ..new };

    match node.tasks.create_follow_up(&spec.scope, &piece.task, new).await.map_err(fault) {
        Ok(_) => {}
        Err(fault) if fault.kind.is_transient() => return Err(fault),
        Err(fault) => piece.fail(fault),
    }
    Ok(piece)
}

/// Waits for the end of a piece's task. It changes nothing, so it may be dropped.
pub(crate) async fn outcome(node: &Node, spec: &Spec, mut piece: LivePiece) -> LivePassages {
    while piece.is_waiting() {
        match node.tasks.wait(&spec.scope, &piece.task, WAIT_FOR).await.map_err(fault) {
            Ok(task) if matches!(task.state, TaskState::Waiting | TaskState::Running) => {}
            Ok(task) => return describe(&spec.task, piece, Some(task)),
            Err(fault) if fault.kind.is_transient() => {}
            Err(fault) => piece.fail(fault),
        }
        // A node that stops answers at once.
        tokio::time::sleep(RETRY_AFTER).await;
    }
    describe(&spec.task, piece, None)
}

/// Cancels the task of a piece for which there is no time.
pub(crate) async fn give_up(node: &Node, spec: &Spec, mut piece: LivePiece) -> LivePassages {
    node::refusals().increment(1);
    // If that fails, the task runs after all, and only the library's events tell of it.
    let _ = node.tasks.cancel(&spec.scope, &piece.task).await;
    let cause = format!("the steps are slower than the stream: {WAITING_MAX} pieces wait");
    piece.fail(Fault::new(FaultKind::Cancelled, cause));
    describe(&spec.task, piece, None)
}

/// Announces what was found in a piece, and deletes the piece unless it is still of use.
pub(crate) async fn conclude(node: &Node, spec: &Spec, found: &LivePassages) {
    withholding::block_passages(node, spec, found).await;
    node.announce(spec, node::PASSAGES, found).await;

    // A failed task can be restarted, and covers of passages without a video are the piece's files.
    let piece = &found.piece;
    if piece.state == TaskState::Done && !found.assets().any(|asset| *asset == piece.asset) {
        let deletion = Change::Delete { asset: piece.asset.clone() };
        let _expires_anyway = node.library.commit(vec![deletion]).await;
    }
}

/// The passages of the pieces that a live task lists, as their tasks have them now.
pub(crate) async fn read(
    node: &Node,
    scope: &Scope,
    live: &LiveTask,
) -> Result<Vec<LivePassages>, Error> {
    let mut all = Vec::new();
    for piece in &live.pieces {
        let task = match node.tasks.task(scope, &piece.task).await {
            Ok(task) => Some(task),
            Err(error) if error.status().is_server_error() => return Err(error),
            // It was refused, or has been deleted.
            Err(_) => None,
        };
        all.push(describe(live, piece.clone(), task));
    }
    Ok(all)
}

fn describe(live: &LiveTask, piece: LivePiece, task: Option<Task>) -> LivePassages {
    let mut found = LivePassages {
        task: live.id.clone(),
        stream: live.stream.clone(),
        context: live.context.clone(),
        labels: live.labels.clone(),
        piece,
        ..LivePassages::default()
    };
    // The reason for which a piece was given up says more than its cancelled task.
    let is_given_up = |task: &Task| task.state == TaskState::Cancelled && !found.piece.is_waiting();
    let Some(task) = task.filter(|task| !is_given_up(task)) else { return found };

    found.piece.state = task.state;
    found.piece.fault = None;
    for step in task.steps {
        if let Some(fault) = step.fault.filter(|_| step.state == TaskState::Failed) {
            found.piece.fail(fault);
        }
        let scenes = step.scenes.unwrap_or_default().abridged(SCENES_BYTES_MAX);
        found.abridged |= scenes.abridged;
        if step.kind == StepKind::Split {
            found.parts = scenes.passages;
        } else {
            found.highlights = scenes.passages;
            found.reel = scenes.reel;
        }
    }
    found
}

impl LivePiece {
    pub(crate) const fn is_waiting(&self) -> bool {
        matches!(self.state, TaskState::Waiting | TaskState::Running)
    }

    fn fail(&mut self, fault: Fault) {
        self.state = TaskState::Failed;
        self.fault = Some(Fault { log: Vec::new(), ..fault });
    }
}

impl LivePassages {
    /// The assets that hold its videos and covers. One may come more than once.
    pub(crate) fn assets(&self) -> impl Iterator<Item = &String> {
        let passages = self.parts.iter().chain(&self.highlights).chain(&self.reel);
        let placements = passages.flat_map(|Passage { video, cover, .. }| [video, cover]);
        placements.flatten().filter_map(|Placement { asset, .. }| asset.as_ref())
    }
}
