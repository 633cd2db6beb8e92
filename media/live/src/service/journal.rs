//! Saves the progress of an attempt, and sends its events. The stream does not wait for either.

use std::{collections::BTreeSet, time::Duration};

use cluster_log::jobs::Attempt;
use media_model::{Fault, inspection::Finding, review::Verdict, unit::Seconds};
use platform_runtime::conditions::Condition;
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, sleep_until},
};

use crate::{
    LiveCaption, LiveCaptioned, LiveFinding, LivePassages, LivePiece, LiveReviewed, LiveTask,
    captions::transcript::BATCH_MAX,
    recording::{
        passages,
        withholding::{self, TRIES_MAX},
    },
    task::{
        job::{LiveJob, Progress, Spec},
        node::{self, Node},
        notes::{Answer, Note},
    },
};

/// The library keeps few events, so it gets captions only this often.
const CAPTIONS_EVERY: Duration = Duration::from_secs(30);
/// A review that has no news is saved only this often, in seconds.
const REVIEW_SAVED_EVERY_S: f64 = 60.0;
/// The offending snapshots that a task keeps, beside that of a block.
const EVIDENCE_MAX: usize = 20;
const RETRY_AFTER: Duration = Duration::from_secs(1);

const REVIEW_FAILING: Condition = Condition::new(
    "reviewFailing",
    "Check the classifier. The stream goes on unreviewed.",
    "/docs/streaming/review.html#if-it-does-not-work",
);

pub(crate) struct Journal<'a> {
    pub(crate) node: &'a Node,
    pub(crate) attempt: &'a Attempt<LiveJob>,
    pub(crate) spec: &'a Spec,
    pub(crate) progress: Progress,
    /// When it was last saved, in the task's time.
    pub(crate) saved_at: f64,
    /// The listed assets that this attempt has blocked.
    pub(crate) blocked: BTreeSet<String>,
}

impl Journal<'_> {
    /// Takes notes until all their senders are gone.
    pub(crate) async fn keep(&mut self, mut notes: mpsc::Receiver<Note>) {
        // An earlier attempt saw them begin. Those that go on are found again.
        self.end_faults().await;
        let mut due = Instant::now() + CAPTIONS_EVERY;
        loop {
            let (node, spec) = (self.node, self.spec);
            let waiting = self.progress.waiting_pieces().next().cloned();
            // Without the lease it could not be saved, and would be found again and again.
            let waiting = waiting.filter(|_| !self.attempt.cancel.is_cancelled());
            let finding = async move { Some(passages::outcome(node, spec, waiting?).await) };
            tokio::select! {
                Some(found) = finding => self.add_passages(found).await,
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
            Note::Piece(piece, saved) => return self.add_piece(*piece, saved).await,
            Note::Reviewed(answer) => return self.add_answer(*answer).await,
            Note::Reading(is_reading) => {
                self.progress.is_reading = is_reading;
                self.progress.began.get_or_insert(self.progress.now);
            }
            Note::StartedOver => self.progress.has_started_over = true,
            Note::Tracks { video, audio } => {
                self.progress.has_video |= video;
                self.progress.has_audio |= audio;
            }
            Note::Finding(finding) => return self.add_finding(*finding).await,
            Note::File(file) => {
                self.progress.add_file(*file);
                self.block_recordings().await;
            }
            Note::Snapshot(snapshot) => {
                let is_unblocked = |asset: &String| !self.blocked.contains(asset);
                let may_need_block = snapshot.asset.as_ref().is_some_and(is_unblocked);
                self.progress.last_snapshot = Some(*snapshot);
                if may_need_block {
                    self.block_recordings().await;
                }
            }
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
        // At once, and again for what is still being made of the stream.
        self.block_recordings().await;
        if !self.await_pieces().await {
            return false;
        }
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

    /// `false`: the attempt is cancelled.
    async fn await_pieces(&mut self) -> bool {
        for piece in self.progress.waiting_pieces().cloned().collect::<Vec<_>>() {
            let outcome = passages::outcome(self.node, self.spec, piece);
            let Some(found) = self.attempt.cancel.run_until_cancelled(outcome).await else {
                return false;
            };
            self.add_passages(found).await;
        }
        true
    }

    async fn add_piece(&mut self, piece: LivePiece, saved: oneshot::Sender<()>) {
        let is_late = self.progress.waiting_pieces().count() >= passages::WAITING_MAX;
        let is_waiting = piece.is_waiting();
        self.progress.put_piece(piece.clone());
        if !self.save().await {
            // Its sender sees to it.
            return self.progress.pieces.retain(|listed| listed.task != piece.task);
        }
        let _sender_may_be_gone = saved.send(());

        if !is_waiting {
            self.add_passages(passages::outcome(self.node, self.spec, piece).await).await;
        } else if is_late {
            self.add_passages(passages::give_up(self.node, self.spec, piece).await).await;
        }
    }

    /// The event comes first, so a takeover in between repeats it and does not lose it.
    async fn add_passages(&mut self, found: LivePassages) {
        self.block_recordings().await;
        // Without the lease another node announces them.
        if self.save().await {
            passages::conclude(self.node, self.spec, &found).await;
            self.progress.put_piece(found.piece);
            self.save().await;
        } else {
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    async fn add_answer(&mut self, Answer { at, result }: Answer) {
        let LiveTask { id: task, stream, context, labels, .. } = self.spec.task.clone();
        let mut body =
            LiveReviewed { task, stream, context, labels, at, ..LiveReviewed::default() };
        let state = self.progress.reviewed.get_or_insert_default();
        let was_blocked = state.verdict == Some(Verdict::Block);
        let is_news = match &result {
            Ok((found, _)) => state.add_verdict(found.verdict, found.offence.as_ref()),
            Err(fault) => state.add_fault(fault.clone()),
        };
        if !is_news {
            if self.progress.now - self.saved_at >= REVIEW_SAVED_EVERY_S {
                self.save().await;
            }
            return;
        }

        match result {
            Ok((found, jpeg)) => {
                let is_first_block = found.verdict == Verdict::Block && !was_blocked;
                let has_room = is_first_block || state.evidence.len() < EVIDENCE_MAX;
                if found.verdict != Verdict::Pass && has_room {
                    let offence = found.offence.as_ref();
                    let kept = withholding::keep_evidence(self.node, self.spec, at, &jpeg, offence);
                    // The verdict counts without it.
                    body.evidence = kept.await.ok();
                    state.evidence.extend(body.evidence.clone());
                }
                body.verdict = Some(found.verdict);
                body.offence = found.offence;
                body.scores = found.labels;
            }
            Err(fault) => {
                tracing::warn!(
                    stream = body.stream,
                    %fault,
                    "a stream is not being reviewed"
                );
                REVIEW_FAILING
                    .occurred("", format_args!("The review of {} fails: {fault}", body.stream));
                body.fault.clone_from(&state.fault);
            }
        }

        if self.save().await {
            if !was_blocked {
                self.block_recordings().await;
            }
            self.node.announce(self.spec, node::REVIEW, &body).await;
        }
    }

    /// Blocks what was made of the stream, if the classifier has blocked that.
    async fn block_recordings(&mut self) {
        if !self.progress.is_blocked() {
            return;
        }
        let task = self.spec.with(&self.progress);
        for tries in 1..=TRIES_MAX {
            match withholding::block_recordings(self.node, self.spec, &task, &mut self.blocked)
                .await
            {
                Ok(()) => return,
                Err(fault) if tries == TRIES_MAX || self.attempt.cancel.is_cancelled() => {
                    let stream = &task.stream;
                    return tracing::error!(
                        stream,
                        %fault,
                        "a blocked stream's recordings may play"
                    );
                }
                Err(_) => tokio::time::sleep(RETRY_AFTER).await,
            }
        }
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
        self.saved_at = self.progress.now;
        let json = serde_json::to_string(&self.progress).unwrap_or_default();
        self.attempt.save(&json).await.is_ok()
    }
}
