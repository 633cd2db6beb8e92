//! One attempt of a step: its claim, its work, and its end.
//!
//! Codemap: `input` the files that it reads; `written` subtitles that it reads instead; `work` the
//! worker; `scenes` parts and highlights; `review` verdicts; `export` results into a bucket or
//! folder; `keep` results into the library; `tracks` what they displace; `heritage` what new
//! assets get from their sources; `disclosure` what results show that their sources hide;
//! `marks` their watermarks and erasures; `dub` dubs, and the tracks that transcodes name;
//! `ancestry` new assets that are withheld like their sources.

mod ancestry;
mod disclosure;
mod dub;
mod export;
mod heritage;
mod input;
mod keep;
mod marks;
mod review;
mod scenes;
mod tracks;
mod work;
mod written;

use std::{
    panic::AssertUnwindSafe,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::FutureExt as _;
use media_model::{Fault, FaultKind, info::MediaInfo, task::WaitReason};
use proto::error::NodeError;
use state_machine::usage_table::Meter;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::{
    rules::status::{Ending, StepLease},
    service::Tasks,
    store::{Effects, StoredTask},
};

/// The pause after a claim or an end that the log did not take.
const PAUSE: Duration = Duration::from_secs(1);

/// An attempt that this node is about to claim.
pub(crate) struct Attempt {
    pub(crate) tasks: Tasks,
    pub(crate) task: String,
    pub(crate) lease: StepLease,
    /// Fires when the lease is gone, or the node stops.
    pub(crate) cancel: CancellationToken,
    pub(crate) progress: watch::Sender<f64>,
    pub(crate) waiting_for: watch::Sender<Option<WaitReason>>,
    /// What the names of exported files end in, once their plain names have proved to be taken.
    pub(crate) export_suffix: OnceLock<String>,
}

pub(crate) fn register_metrics() {
    for outcome in ["done", "failed", "cancelled"] {
        ended_total(outcome).increment(0);
    }
}

impl Attempt {
    pub(crate) async fn run(self) {
        if let Err(error) = self.claim_and_work().await {
            let (task, step) = (&self.task, self.lease.step);
            tracing::warn!(task, step, %error, "a step's status was not stored");
            self.cancel.run_until_cancelled(tokio::time::sleep(PAUSE)).await;
        }
    }

    async fn claim_and_work(&self) -> Result<(), NodeError> {
        let (lease, none) = (self.lease, Effects::default());
        let claiming = self
            .tasks
            .change(&self.task, &none, |spec, status, now| status.claim(spec, lease, now));
        let task = claiming.await?;
        if !task.status.is_held(lease) {
            return Ok(());
        }
        tracing::debug!(task = task.id, step = lease.step, epoch = lease.epoch, "step started");
        let mut info = None;
        let fault = match self.work(&task, &mut info).await {
            Ok(()) => {
                ended_total("done").increment(1);
                return Ok(());
            }
            Err(fault) => fault,
        };
        let ending = if self.cancel.is_cancelled() {
            ended_total("cancelled").increment(1);
            Ending::Released
        } else {
            ended_total("failed").increment(1);
            let (kind, cause) = (fault.kind, fault.message.as_str());
            tracing::info!(task = task.id, step = lease.step, ?kind, cause, "step failed");
            Ending::Failed(fault)
        };
        self.end(&ending, info.as_ref(), &none).await.map(drop)
    }

    /// Does the work and commits its results. `info` gets what the task's input holds.
    async fn work(&self, task: &StoredTask, info: &mut Option<MediaInfo>) -> Result<(), Fault> {
        let same_video = self.tasks.same_video(task).await;
        let working = async {
            let results = work::perform(self, task, info).await;
            if self.export_suffix.get().is_none() {
                return results;
            }
            // Playlists and reports contain the names of other files, so renaming is not enough.
            work::perform(self, task, info).await
        };
        let working = AssertUnwindSafe(working).catch_unwind();
        let performed =
            self.cancel.run_until_cancelled(working).await.ok_or_else(Fault::cancelled)?;
        let panicked = |_| Fault::new(FaultKind::WorkerDied, "the step ended unexpectedly");
        let mut results = performed.map_err(panicked)??;
        results.require(same_video, task);

        let transcoded_ms = u64::try_from(results.transcoded.as_millis()).unwrap_or(0);
        // After a lost lease, another node does the step and counts it.
        let was_held = results.commit(self, task, info.as_ref()).await?;
        if was_held {
            self.tasks.context.log.count_usage(
                &task.scope.library,
                Meter::TranscodingMs,
                transcoded_ms,
            );
        }
        Ok(())
    }

    /// Ends the attempt with its effects, unless its lease is gone.
    async fn end(
        &self,
        ending: &Ending,
        info: Option<&MediaInfo>,
        effects: &Effects,
    ) -> Result<bool, NodeError> {
        let was_held = AtomicBool::new(false);
        let ended = self.tasks.change(&self.task, effects, |spec, status, now| {
            was_held.store(status.is_held(self.lease), Ordering::Relaxed);
            if status.is_held(self.lease) && status.info.is_none() {
                status.info = info.cloned();
            }
            status.end(spec, self.lease, ending.clone(), now);
        });
        ended.await.map(|_| was_held.load(Ordering::Relaxed))
    }
}

fn ended_total(outcome: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_media_steps_total", "outcome" => outcome)
}
