//! The pull job, and the worker that runs it on the node that holds its lease.

use std::{collections::BTreeSet, future::pending, time::Duration};

use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use live_core::{failover::Input, mp4::Mp4Demuxers};
use live_origin::{
    Dialer, StreamRegistry,
    registry::{Publisher, PublisherSource, StreamError},
    supervisor::{RestartPolicy, Supervisor},
};
use parking_lot::Mutex;
use platform_auth::Reloadable;
use proto::id::StreamName;
use serde::{Deserialize, Serialize};
use state_machine::jobs::{JOBS_OF_KIND_MAX, Job, JobId, JobKind};
use tokio::{
    sync::{Semaphore, watch},
    time::{Instant, sleep},
};

use super::{
    PullError, PullProgress, PullReader, PullUrl,
    seal::{Sealed, SealingKeys},
};
use crate::stream_api::{Pull, PullState};

/// Faults are cut to this length: they may quote the other server.
const FAULT_BYTES_MAX: usize = 1_024;
/// A pull waits this long for its stream's name before it fails, and asks this often.
const HANDED_OVER_WITHIN: Duration = Duration::from_secs(1);
const NAME_EVERY: Duration = Duration::from_millis(100);
const NO_PLACE: &str = "the pull waits for a place: live.pulls_max is reached";

/// A pull. It is named as its stream, and its spec is the source's URL.
pub(super) struct PullJob;

impl JobKind for PullJob {
    const KIND: &'static str = "pull";
    type Spec = Sealed;
    type Checkpoint = Health;
    type Output = ();
}

/// The holder's last report, from which every node lists the pull.
#[derive(Serialize, Deserialize)]
pub(super) struct Health {
    epoch: u64,
    /// `None`: media arrives. Sealed, because a server's refusal may repeat the stream key.
    fault: Option<Sealed>,
}

/// Runs this node's pulls.
pub(super) struct PullWorker {
    registry: StreamRegistry,
    dialer: Dialer,
    mp4: Mp4Demuxers,
    /// Whether sources may be on this machine or in private networks.
    pub(super) allows_private: Reloadable<bool>,
    pub(super) keys: SealingKeys,
    pub(super) slots: Semaphore,
    /// Pulls that this node cannot decrypt, and has logged.
    warned: Mutex<BTreeSet<String>>,
}

impl PullWorker {
    pub(super) fn new(
        registry: StreamRegistry,
        keys: SealingKeys,
        allows_private: bool,
        pulls_max: usize,
        mp4: Mp4Demuxers,
    ) -> Self {
        let (slots, warned) = (Semaphore::new(pulls_max), Mutex::default());
        let allows_private = Reloadable::new(allows_private);
        Self { registry, dialer: Dialer::default(), mp4, allows_private, keys, slots, warned }
    }

    /// The source of a job, if this node can decrypt it.
    pub(super) fn source_of(&self, job: &Job) -> Option<PullUrl> {
        self.open(&job.id.name, &job.spec::<PullJob>()?)
    }

    /// A job as it is listed.
    pub(super) fn describe(&self, job: &Job) -> Pull {
        let (source, epoch) = (self.source_of(job), job.lease().map(|lease| lease.epoch));
        let health = job.checkpoint::<PullJob>().filter(|health| Some(health.epoch) == epoch);
        let failed = |sealed: Sealed| PullState::Failed {
            reason: self.keys.open(&job.id.name, &sealed).unwrap_or_else(|| locked(&sealed)),
        };
        let state = match (health, job.spec::<PullJob>()) {
            (Some(health), _) => health.fault.map_or(PullState::Live, failed),
            (None, Some(spec)) if source.is_none() && epoch.is_none() => {
                PullState::Failed { reason: locked(&spec) }
            }
            // The URLs of ingresses take places too, and nothing reserves one against them.
            (None, _) if epoch.is_none() && self.slots.available_permits() == 0 => {
                PullState::Failed { reason: NO_PLACE.to_owned() }
            }
            (None, _) => PullState::Connecting,
        };
        Pull { source: source.map_or_else(|| "***".to_owned(), |url| url.to_string()), state }
    }

    fn open(&self, stream: &str, sealed: &Sealed) -> Option<PullUrl> {
        self.keys.open(stream, sealed)?.parse().ok()
    }

    /// Pulls again and again, until the attempt is cancelled.
    async fn pull(
        &self,
        attempt: &Attempt<PullJob>,
        source: &PullUrl,
        state: &watch::Sender<PullState>,
    ) {
        let Attempt { name: stream, cancel, log, .. } = attempt;
        let failures = metrics::counter!("stoa_live_pull_failures_total");
        let mut supervisor = Supervisor::new(RestartPolicy::NETWORK, failures);
        let progress = self.progress_before(attempt);
        while supervisor.start(cancel.cancelled()).await {
            // When it is dropped, viewers wait a while for the next attempt, on any node.
            let mut publisher = None;
            let fetching = self.fetch(stream, source, state, &progress, &mut publisher);
            let Some(fetched) = cancel.run_until_cancelled(fetching).await else {
                let is_removed = log.state().jobs.get(&JobId::of::<PullJob>(stream)).is_none();
                if let Some(publisher) = publisher.filter(|_| is_removed) {
                    publisher.end();
                }
                return;
            };
            supervisor.failed(publisher.is_some());
            let mut fault = progress.describe(&fetched.err().unwrap_or(PullError::TakenOver));
            fault.truncate(fault.floor_char_boundary(FAULT_BYTES_MAX));
            // No finding: the pull shows its fault.
            tracing::warn!(%stream, %source, %fault, "pull failed, will retry");
            state.send_replace(PullState::Failed { reason: fault });
        }
    }

    /// Publishes what comes, from its first piece on, until another publisher takes the stream
    /// over.
    async fn fetch(
        &self,
        stream: &str,
        source: &PullUrl,
        state: &watch::Sender<PullState>,
        progress: &PullProgress,
        publisher: &mut Option<Publisher>,
    ) -> Result<(), PullError> {
        // A pull that would be refused leaves its source alone.
        let name = StreamName::from(stream);
        self.registry.check_source(&name)?;
        self.registry.check_ban(&name)?;

        let mut reader = self.connect(source, progress).await?;
        let mut demuxed = reader.next_demuxed().await?;
        let publisher = publisher.insert(self.acquire(&name).await?);
        tracing::info!(%stream, %source, "pull connected");
        state.send_replace(PullState::Live);
        let mut left_out = None;
        while publisher.ingest(demuxed) {
            publisher.wait_for_transcoder().await;
            demuxed = reader.next_demuxed().await?;
            if reader.left_out() != left_out {
                left_out = reader.left_out();
                publisher.set_fault(left_out.clone());
            }
        }
        Ok(())
    }

    /// Opens a source under this node's address guard.
    pub(super) async fn connect(
        &self,
        source: &PullUrl,
        progress: &PullProgress,
    ) -> Result<PullReader, PullError> {
        let inside = *self.allows_private.get();
        source.open(&self.dialer, self.mp4, inside, progress).await
    }

    /// A finished source that an earlier holder has played to its end is not played again.
    fn progress_before(&self, attempt: &Attempt<PullJob>) -> PullProgress {
        let sealed = attempt.checkpoint.as_ref().and_then(|health| health.fault.as_ref());
        let fault = sealed.and_then(|sealed| self.keys.open(&attempt.name, sealed));
        fault.as_deref().map(PullProgress::after_fault).unwrap_or_default()
    }

    /// Takes the stream's name. A node that hands the pull over may hold it a moment longer.
    pub(super) async fn acquire(&self, stream: &StreamName) -> Result<Publisher, StreamError> {
        let give_up_at = Instant::now() + HANDED_OVER_WITHIN;
        loop {
            match self.registry.acquire_source(stream, Input::Primary).await {
                Err(StreamError::Busy) if Instant::now() < give_up_at => sleep(NAME_EVERY).await,
                acquired => return Ok(acquired?.with_source(PublisherSource::PULL)),
            }
        }
    }

    /// Saves each new state, beside the pull: media does not wait for the log. Never ends.
    async fn report(&self, attempt: &Attempt<PullJob>, mut states: watch::Receiver<PullState>) {
        let mut saved = PullState::Connecting;
        while states.wait_for(|state| *state != saved).await.is_ok() {
            saved = states.borrow().clone();
            let fault = match &saved {
                PullState::Failed { reason } => {
                    self.keys.seal(&attempt.spec.api_key, &attempt.name, reason)
                }
                PullState::Connecting | PullState::Live => None,
            };
            // Without its lease the attempt is cancelled.
            let _ = attempt.save(&Health { epoch: attempt.epoch, fault }).await;
        }
        pending::<()>().await;
    }
}

impl Worker for PullWorker {
    type Kind = PullJob;

    fn can_run(&self, stream: &str, spec: &Sealed) -> bool {
        if self.open(stream, spec).is_some() {
            return self.slots.available_permits() > 0;
        }
        let mut warned = self.warned.lock();
        if warned.len() > JOBS_OF_KIND_MAX {
            warned.clear();
        }
        if warned.insert(stream.to_owned()) {
            tracing::warn!(stream, "{}", locked(spec));
        }
        false
    }

    fn works_for(&self, job: &Job) -> Option<String> {
        Some(job.id.name.clone())
    }

    async fn run(&self, attempt: Attempt<PullJob>) -> AttemptEnd<PullJob> {
        let source = self.open(&attempt.name, &attempt.spec);
        if let (Some(source), Ok(_slot)) = (source, self.slots.try_acquire()) {
            let (state, states) = watch::channel(PullState::Connecting);
            tokio::select! {
                () = self.pull(&attempt, &source, &state) => {}
                () = self.report(&attempt, states) => {}
            }
        }
        AttemptEnd::Release
    }
}

fn locked(Sealed { api_key, .. }: &Sealed) -> String {
    format!("this node cannot decrypt the pull: API key {api_key} is missing or has another secret")
}
