//! What the log holds of a task. Spec and checkpoint are JSON, so that they can gain fields.

use media_library::api::{MediaContext, Scope};
use media_model::{
    Fault, FaultKind,
    inspection::{Finding, Inspect, InspectionReport},
    live::Record,
    review::Verdict,
    step::{Snapshots, Transcribe},
    task::{TaskCallback, TaskState},
    unit::{Seconds, Timestamp},
};
use media_steps::inspect::Score;
use serde::{Deserialize, Serialize};
use state_machine::jobs::{Job, JobKind, JobStatus};

use crate::{LiveFile, LivePiece, LiveReviewState, LiveSnapshot, LiveTask, LiveTranscript};

/// The purpose for which a task's secrets are sealed.
const SEAL: &str = "live task";
/// The findings that a task lists.
const FINDINGS_MAX: usize = 100;
/// The files that a task lists, and the pieces.
const FILES_MAX: usize = 100;
const STARTED_OVER: &str = "the task's node was lost or restarted: a file or a finished playlist \
                            is read again from its start, and a live source has a gap";

/// A task on a live stream, named by its id.
pub(crate) struct LiveJob;

impl JobKind for LiveJob {
    const KIND: &'static str = "live-task";
    /// A [`Spec`].
    type Spec = String;
    /// A [`Progress`].
    type Checkpoint = String;
    type Output = ();
}

/// The request to end the task of the same name. No node runs it: the task's holder sees it, and
/// has the time to finish its files, which it would not have if its job were removed.
pub(crate) struct EndRequest;

impl JobKind for EndRequest {
    const KIND: &'static str = "live-task-end";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

/// What is to be done.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Spec {
    pub(crate) scope: Scope,
    /// As it was created.
    pub(crate) task: LiveTask,
    pub(crate) inspect: Option<Inspect>,
    pub(crate) record: Option<Record>,
    pub(crate) snapshots: Option<Snapshots>,
    pub(crate) captions: Option<Transcribe>,
    /// The interval of its review.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) review_every: Option<Seconds>,
    /// Whether `[media.stream_review]` asks for it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_configured: bool,
    pub(crate) start_within: Seconds,
    pub(crate) resume_within: Seconds,
    /// Its [`Secrets`].
    pub(crate) sealed: Vec<u8>,
}

/// What no row may show.
#[derive(Serialize, Deserialize)]
pub(crate) struct Secrets {
    pub(crate) url: Option<String>,
    pub(crate) callback: Option<TaskCallback>,
}

impl Secrets {
    /// `None`: the system has no randomness.
    pub(crate) fn seal(&self, context: &MediaContext) -> Option<Vec<u8>> {
        context.access.get().secrets.current.seal(SEAL, &serde_json::to_vec(self).ok()?)
    }
}

impl Spec {
    pub(crate) fn of(job: &Job) -> Option<Self> {
        serde_json::from_str(&job.spec::<LiveJob>()?).ok()
    }

    /// `None`: they were sealed with a secret that this node does not have.
    pub(crate) fn secrets(&self, context: &MediaContext) -> Option<Secrets> {
        serde_json::from_slice(&context.access.get().secrets.open(SEAL, &self.sealed)?).ok()
    }

    /// The workers that decode all of the stream.
    pub(crate) fn decoders(&self) -> u8 {
        [self.inspect.is_some(), self.task.watermark.is_some(), self.captions.is_some()]
            .map(u8::from)
            .iter()
            .sum()
    }

    /// The language of its captions, if they are burnt into its copy.
    pub(crate) fn burnt_in_language(&self) -> Option<&'static str> {
        let is_burnt_in = self.task.captions.as_ref().is_some_and(|asked| asked.burn_in);
        media_speech::written_language(self.captions.as_ref().filter(|_| is_burnt_in)?)
    }

    pub(crate) fn needs_ffmpeg(&self) -> bool {
        self.decoders() > 0 || self.snapshots.is_some() || self.review_every.is_some()
    }

    /// The task's own time at `now`.
    pub(crate) fn seconds_at(&self, now: Timestamp) -> f64 {
        std::time::Duration::from_millis(now.0.saturating_sub(self.task.created_at.0)).as_secs_f64()
    }

    /// The date of one of the task's own times.
    pub(crate) fn time_of(&self, since: Seconds) -> Timestamp {
        let since_ms = u64::try_from(since.duration().as_millis()).unwrap_or_default();
        Timestamp(self.task.created_at.0.saturating_add(since_ms))
    }

    /// The task as its job stands.
    pub(crate) fn describe(&self, job: &Job, now: Timestamp) -> LiveTask {
        let mut progress = Progress::read(job.checkpoint::<LiveJob>().as_deref());
        let lease = job.lease();
        progress.is_reading &= lease.is_some_and(|lease| lease.epoch == progress.epoch);
        if progress.is_reading && progress.finished_at.is_none() {
            progress.now = self.seconds_at(now);
        }
        if let JobStatus::Finished { at, result: Err(error) } = &job.status {
            progress.finished_at.get_or_insert_with(|| (*at).into());
            progress.fault.get_or_insert_with(|| Fault::new(FaultKind::WorkerDied, error));
        }
        LiveTask { node: lease.map(|lease| lease.node.0.into()), ..self.with(&progress) }
    }

    /// The task with this progress.
    pub(crate) fn with(&self, progress: &Progress) -> LiveTask {
        let state = match (progress.finished_at, &progress.fault) {
            (Some(_), Some(_)) => TaskState::Failed,
            (Some(_), None) => TaskState::Done,
            (None, _) if progress.is_reading => TaskState::Running,
            (None, _) => TaskState::Waiting,
        };
        LiveTask {
            state,
            report: self.inspect.as_ref().map(|_| progress.report()),
            files: progress.files.clone(),
            last_snapshot: progress.last_snapshot.clone(),
            transcript: self.captions.as_ref().map(|_| progress.transcript.clone()),
            pieces: progress.pieces.clone(),
            reviewed: self.review_every.map(|_| progress.reviewed.clone().unwrap_or_default()),
            warnings: progress.has_started_over.then(|| STARTED_OVER.into()).into_iter().collect(),
            fault: progress.fault.clone(),
            finished_at: progress.finished_at,
            ..self.task.clone()
        }
    }
}

/// How far a task is. Times in seconds count from its creation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent, and stored by name")]
pub(crate) struct Progress {
    /// That of the attempt which saved it.
    pub(crate) epoch: u64,
    /// Whether that attempt has the stream, or delivers its last files.
    pub(crate) is_reading: bool,
    /// When the stream was first read.
    pub(crate) began: Option<f64>,
    /// Whether a later attempt has opened its URL again, without knowing how far it was read.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_started_over: bool,
    /// When this was saved.
    pub(crate) now: f64,
    pub(crate) has_video: bool,
    pub(crate) has_audio: bool,
    /// The latest, and all that go on.
    pub(crate) findings: Vec<Finding>,
    pub(crate) findings_omitted: u32,
    /// Of the findings that have ended.
    pub(crate) score: Score,
    pub(crate) files: Vec<LiveFile>,
    pub(crate) last_snapshot: Option<LiveSnapshot>,
    pub(crate) transcript: LiveTranscript,
    /// The number of the first caption that the library's events have not had.
    pub(crate) captions_announced: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) pieces: Vec<LivePiece>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reviewed: Option<LiveReviewState>,
    pub(crate) fault: Option<Fault>,
    pub(crate) finished_at: Option<Timestamp>,
}

impl Progress {
    pub(crate) fn read(checkpoint: Option<&str>) -> Self {
        checkpoint.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default()
    }

    /// Lists a finding in place of its beginning, and returns whether it is a new fault.
    pub(crate) fn add_finding(&mut self, finding: &Finding, is_listed: bool) -> bool {
        let listed = self.findings.len();
        let is_same = |open: &Finding| open.name == finding.name && open.text == finding.text;
        self.findings.retain(|open| open.end.is_some() || !is_same(open));
        let is_new = self.findings.len() == listed;
        if finding.end.is_some() {
            self.score.add(finding, self.now);
        }
        if is_listed || finding.end.is_none() {
            let place = self.findings.partition_point(|other| other.start <= finding.start);
            self.findings.insert(place, finding.clone());
        }
        let oldest = self.findings.iter().position(|finding| finding.end.is_some());
        if let Some(oldest) = oldest.filter(|_| self.findings.len() > FINDINGS_MAX) {
            self.findings.remove(oldest);
            self.findings_omitted = self.findings_omitted.saturating_add(1);
        }
        is_new
    }

    pub(crate) fn add_file(&mut self, file: LiveFile) {
        if self.files.len() == FILES_MAX {
            self.files.remove(0);
        }
        self.files.push(file);
    }

    /// Lists a piece, in place of what was known of it.
    pub(crate) fn put_piece(&mut self, piece: LivePiece) {
        if let Some(known) = self.pieces.iter_mut().find(|known| known.task == piece.task) {
            *known = piece;
            return;
        }
        let oldest = self.pieces.iter().position(|piece| !piece.is_waiting());
        if let Some(oldest) = oldest.filter(|_| self.pieces.len() >= FILES_MAX) {
            self.pieces.remove(oldest);
        }
        self.pieces.push(piece);
    }

    /// The pieces whose passages have not been announced, oldest first.
    pub(crate) fn waiting_pieces(&self) -> impl Iterator<Item = &LivePiece> {
        self.pieces.iter().filter(|piece| piece.is_waiting())
    }

    pub(crate) fn is_blocked(&self) -> bool {
        self.reviewed.as_ref().is_some_and(|state| state.verdict == Some(Verdict::Block))
    }

    pub(crate) fn snapshots_taken(&self) -> u64 {
        self.last_snapshot.as_ref().map_or(0, |last| last.number + 1)
    }

    /// The faults that go on.
    pub(crate) fn open_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| finding.end.is_none())
    }

    fn report(&self) -> InspectionReport {
        let mut score = self.score.clone();
        self.open_findings().for_each(|finding| score.add(finding, self.now));
        InspectionReport {
            score: score.of(self.now - self.began.unwrap_or_default()),
            no_video: self.began.is_some() && !self.has_video,
            no_audio: self.began.is_some() && !self.has_audio,
            findings: self.findings.clone(),
            findings_omitted: self.findings_omitted,
        }
    }
}

#[cfg(test)]
mod tests {
    use media_model::{
        inspection::{CheckGroup, Finding, Severity},
        task::TaskState,
        unit::Seconds,
    };

    use super::{FILES_MAX, FINDINGS_MAX, LivePiece, Progress};

    fn finding(name: &str, start: f64, end: Option<f64>) -> Finding {
        Finding {
            name: name.into(),
            group: CheckGroup::Picture,
            category: None,
            severity: Severity::Error,
            start: Seconds(start),
            end: end.map(Seconds),
            confidence: 100,
            area: None,
            text: None,
            description: String::new(),
        }
    }

    #[test]
    fn a_piece_stays_listed_until_it_is_announced() {
        let piece = |number: usize, state| LivePiece {
            task: number.to_string(),
            state,
            ..LivePiece::default()
        };
        let mut progress = Progress::default();
        progress.put_piece(piece(0, TaskState::Waiting));
        (1..300).for_each(|number| progress.put_piece(piece(number, TaskState::Failed)));
        assert_eq!((progress.pieces.len(), progress.waiting_pieces().count()), (FILES_MAX, 1));

        progress.put_piece(piece(0, TaskState::Done));
        assert_eq!((progress.pieces.len(), progress.waiting_pieces().count()), (FILES_MAX, 0));
    }

    #[test]
    fn a_fault_that_goes_on_stays_listed_and_scored_while_old_findings_make_room() {
        let mut progress = Progress { now: 1_000.0, ..Progress::default() };
        assert!(progress.add_finding(&finding("FrozenScreen", 500.0, None), true));
        for second in 501..701 {
            progress.add_finding(&finding("NoVoice", second.into(), Some(second.into())), true);
        }
        assert_eq!((progress.findings.len(), progress.findings_omitted), (FINDINGS_MAX, 101));
        assert_eq!(progress.report().score, 40);
        assert!(!progress.add_finding(&finding("FrozenScreen", 500.0, Some(750.0)), true));
        assert_eq!((progress.open_findings().count(), progress.report().score), (0, 60));
    }
}
