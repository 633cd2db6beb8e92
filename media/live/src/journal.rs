//! Saves the progress of an attempt, and sends its events. The stream does not wait for either.

use std::time::Duration;

use media_model::{Fault, inspection::Finding, unit::Seconds};
use platform_log::jobs::Attempt;
use tokio::{
    sync::mpsc,
    time::{Instant, sleep_until},
};

use crate::{
    LiveCaption, LiveCaptioned, LiveFile, LiveFinding, LiveSnapshot, LiveTask,
    job::{LiveJob, Progress, Spec},
    node::{self, Node},
    transcript::BATCH_MAX,
};

/// The notes that wait for the log.
const NOTES_MAX: usize = 512;
/// The library keeps few events, so it gets captions only this often.
const CAPTIONS_EVERY: Duration = Duration::from_secs(30);

/// Something that happened to a task.
#[derive(Debug)]
pub(crate) enum Note {
    /// Whether it has the stream.
    Reading(bool),
    Tracks {
        video: bool,
        audio: bool,
    },
    Finding(Box<Finding>),
    /// A file that is delivered and announced.
    File(Box<LiveFile>),
    Snapshot(Box<LiveSnapshot>),
    /// Those of one piece of speech, without their numbers.
    Captions(Vec<LiveCaption>),
    CaptionsLost {
        speech: Duration,
        fault: Option<Box<Fault>>,
    },
}

/// The journal's queue.
#[derive(Clone)]
pub(crate) struct Notes(mpsc::Sender<Note>);

impl Notes {
    pub(crate) fn new() -> (Self, mpsc::Receiver<Note>) {
        let (sender, notes) = mpsc::channel(NOTES_MAX);
        (Self(sender), notes)
    }

    /// A note that finds no room is counted and lost.
    pub(crate) fn offer(&self, note: Note) {
        if let Err(mpsc::error::TrySendError::Full(_)) = self.0.try_send(note) {
            node::refusals().increment(1);
        }
    }
}

pub(crate) struct Journal<'a> {
    pub(crate) node: &'a Node,
    pub(crate) attempt: &'a Attempt<LiveJob>,
    pub(crate) spec: &'a Spec,
    pub(crate) progress: Progress,
}

impl Journal<'_> {
    /// Takes notes until all their senders are gone.
    pub(crate) async fn keep(&mut self, mut notes: mpsc::Receiver<Note>) {
        // An earlier attempt saw them begin. Those that go on are found again.
        self.end_faults().await;
        let mut due = Instant::now() + CAPTIONS_EVERY;
        loop {
            tokio::select! {
                note = notes.recv() => match note {
                    Some(note) => self.take(note).await,
                    None => return,
                },
                () = sleep_until(due), if self.spec.captions.is_some() => {
                    self.publish_captions().await;
                    due = Instant::now() + CAPTIONS_EVERY;
                }
            }
        }
    }

    async fn take(&mut self, note: Note) {
        self.progress.now = self.spec.seconds_at(self.node.context.now());
        match note {
            Note::Reading(is_reading) => {
                self.progress.is_reading = is_reading;
                self.progress.began.get_or_insert(self.progress.now);
            }
            Note::Tracks { video, audio } => {
                self.progress.has_video |= video;
                self.progress.has_audio |= audio;
            }
            Note::Finding(finding) => return self.add_finding(*finding).await,
            Note::File(file) => self.progress.add_file(*file),
            Note::Snapshot(snapshot) => self.progress.last_snapshot = Some(*snapshot),
            Note::Captions(captions) => return self.add_captions(captions).await,
            Note::CaptionsLost { speech, fault } => {
                self.progress.transcript.lose(speech, fault.map(|fault| *fault));
            }
        }
        self.save().await;
    }

    /// Ends the task, unless an earlier attempt has, and announces that. `false`: the lease is
    /// lost.
    pub(crate) async fn finish(&mut self, fault: Option<Fault>) -> bool {
        self.end_faults().await;
        self.publish_captions().await;
        if self.progress.finished_at.is_none() {
            (self.progress.fault, self.progress.finished_at) =
                (fault, Some(self.node.context.now()));
        }
        let is_saved = self.save().await;
        if is_saved {
            self.node.announce(self.spec, node::FINISHED, &self.spec.with(&self.progress)).await;
        }
        is_saved
    }

    async fn end_faults(&mut self) {
        let now = self.spec.seconds_at(self.node.context.now());
        for finding in self.progress.open_findings().cloned().collect::<Vec<_>>() {
            let end = Some(Seconds(now.max(finding.start.0)));
            self.add_finding(Finding { end, ..finding }).await;
        }
    }

    async fn add_finding(&mut self, finding: Finding) {
        let is_listed = self.spec.inspect.as_ref().is_some_and(|inspect| !inspect.score_only);
        if self.progress.add_finding(&finding, is_listed) {
            metrics::counter!("stoa_media_findings_total").increment(1);
        }
        // Without the lease another node reports, so nothing is sent before the log has taken it.
        if self.save().await && is_listed {
            let LiveTask { id: task, stream, context, labels, .. } = self.spec.task.clone();
            let at = self.spec.time_of(finding.start);
            let body = LiveFinding { task, stream, context, labels, at, finding };
            self.node.announce(self.spec, node::FAULT, &body).await;
        }
    }

    /// The task, the viewers and the callback get them at once.
    async fn add_captions(&mut self, captions: Vec<LiveCaption>) {
        let first = self.progress.transcript.next();
        self.progress.transcript.add(captions);
        if self.save().await {
            self.node.offer(self.spec, node::CAPTIONS, &self.captions_since(first)).await;
        }
        if self.progress.transcript.since(self.progress.captions_announced).len() >= BATCH_MAX {
            self.publish_captions().await;
        }
    }

    /// Gives the library's events the captions that they lack. After a takeover some may repeat.
    async fn publish_captions(&mut self) {
        let body = self.captions_since(self.progress.captions_announced);
        if !body.captions.is_empty() && self.save().await {
            self.node.publish(self.spec, node::CAPTIONS, &body).await;
            self.progress.captions_announced = self.progress.transcript.next();
        }
    }

    fn captions_since(&self, number: u64) -> LiveCaptioned {
        let LiveTask { id: task, stream, context, labels, .. } = self.spec.task.clone();
        let captions = self.progress.transcript.since(number).to_vec();
        LiveCaptioned { task, stream, context, labels, captions }
    }

    async fn save(&mut self) -> bool {
        self.progress.epoch = self.attempt.epoch;
        let json = serde_json::to_string(&self.progress).unwrap_or_default();
        self.attempt.save(&json).await.is_ok()
    }
}
