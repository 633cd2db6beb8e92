//! The task that makes finished files pieces of assets, and closes those assets.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use live_origin::record::Recordings;
use live_service::LiveService;
use media_library::{AssetRecord, Library, api::MediaContext};
use media_model::{Fault, asset::AssetSource};
use proto::{
    backoff::Backoff,
    recorded_file::{RecordedFile, RecordingSource},
};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::recorded_assets::{
    pieces::{OPEN_MAX, Pieces},
    rules::{self, Recorder, Sequel},
};

/// How often a node looks whether a recording of its own is over.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// How often the leader looks for recordings that no node will close. Also the longest back-off.
const SWEEP_EVERY: Duration = Duration::from_secs(60);
/// How long such a recording waits for pieces that are being stored, or whose node is restarting.
const ORPHANED_AFTER: Duration = Duration::from_mins(10);
/// A file that could not be taken in for so long stays out of the library.
const WAITING_MAX: Duration = Duration::from_hours(7 * 24);
/// The start of a file is cut to whole seconds.
const START_PRECISION: Duration = Duration::from_secs(1);

pub(crate) struct Collector {
    pieces: Arc<Pieces>,
    context: MediaContext,
    library: Library,
    live: Arc<LiveService>,
    recordings: Recordings,
    started_at: Instant,
    /// Since when this node, as the leader, has seen open assets without a recorder.
    orphans: BTreeMap<String, Instant>,
}

impl Collector {
    pub(crate) fn new(pieces: Arc<Pieces>, live: &Arc<LiveService>) -> Self {
        count("stored", 0);
        count("failed", 0);
        Self {
            context: pieces.context.clone(),
            library: pieces.library.clone(),
            pieces,
            live: Arc::clone(live),
            recordings: live.recordings(),
            started_at: Instant::now(),
            orphans: BTreeMap::new(),
        }
    }

    pub(crate) async fn run(mut self, stopping: CancellationToken) {
        let (mut backoff, mut swept_at) = (CHECK_EVERY, Instant::now());
        loop {
            let is_last = stopping.is_cancelled();
            let pause = match self.collect().await {
                Ok(has_more) => {
                    backoff = CHECK_EVERY;
                    if has_more { CHECK_EVERY } else { SWEEP_EVERY }
                }
                Err(fault) => {
                    tracing::info!(%fault, "a recording is not in the library yet; will retry");
                    backoff = Backoff::new(CHECK_EVERY, SWEEP_EVERY).after(backoff);
                    backoff
                }
            };
            if is_last {
                return;
            }
            if swept_at.elapsed() >= SWEEP_EVERY {
                swept_at = Instant::now();
                // What fails is still there at the next sweep.
                let _ = self.sweep().await;
            }
            let woken = tokio::time::timeout(pause, self.recordings.until_handover());
            stopping.run_until_cancelled(woken).await;
        }
    }

    /// Takes in the files that wait, and closes what is over. Returns whether to look again soon.
    async fn collect(&self) -> Result<bool, Fault> {
        let (log, mut handovers) = (&self.context.log, self.recordings.handovers().await?);
        let is_new = handovers.iter().any(|handover| handover.path.is_some());
        let is_enabled = self.pieces.config.enabled;
        if is_enabled && is_new {
            log.linearizable().await?;
        }
        let mut failure = None;
        for handover in &mut handovers {
            let Some(path) = handover.path.clone().filter(|_| is_enabled) else { continue };
            let is_of_deleted = log.state().applications.is_deleted(&handover.file.name);
            if is_of_deleted || !self.pieces.takes(&handover.file.source) {
                handover.mark_taken().await?;
                continue;
            }
            match self.pieces.add_finished(&handover.file, &path).await {
                Ok(()) => count("stored", 1),
                Err(fault) if handover.file.began_at + WAITING_MAX < log.now() => {
                    // No finding: it concerns one file.
                    tracing::warn!(name = handover.file.name, %fault, "a recording stays out of the library");
                    count("failed", 1);
                }
                Err(fault) => {
                    failure = Some(fault);
                    continue;
                }
            }
            handover.mark_taken().await?;
        }
        let mut has_more = false;
        for handover in &handovers {
            if !is_enabled || self.settle(&handover.file).await? {
                handover.forget().await?;
            } else {
                has_more = true;
            }
        }
        failure.map_or(Ok(has_more), Err)
    }

    /// Closes the asset of a file if its recording is over. Returns whether this node is done
    /// with it.
    async fn settle(&self, file: &RecordedFile) -> Result<bool, Fault> {
        let source = &file.source;
        let Some(stream) = &source.stream else { return Ok(true) };
        if self.recordings.is_writing(source) {
            return Ok(false);
        }
        let resume_within = self.recordings.config().rules.resume_within;
        let uptime = self.started_at.elapsed();
        let is_of_earlier_run = file.began_at + START_PRECISION + uptime < self.context.log.now();
        let is_cut = self.recordings.is_closing() || (is_of_earlier_run && uptime < resume_within);
        let may_return = is_cut && source.egress.is_none();
        self.context.log.linearizable().await?;
        let sequel = rules::sequel(self.recorder(source), self.context.log.node(), may_return);
        if sequel == Sequel::Wait {
            return Ok(false);
        }
        let handovers = self.recordings.handovers().await?;
        if handovers.iter().any(|other| other.path.is_some() && other.file.source == *source) {
            return Ok(false);
        }
        if sequel == Sequel::Close {
            let open =
                self.pieces.open_assets(stream.as_str(), rules::asset_source(source)).await?;
            for record in open {
                self.library.commit(self.pieces.closing(&record).await).await?;
            }
        }
        Ok(true)
    }

    fn recorder(&self, source: &RecordingSource) -> Recorder {
        match (&source.egress, &source.stream) {
            (Some(id), _) => match self.context.log.state().egresses.egress(id) {
                Some(egress) if egress.runs() && egress.spec.recording.is_some() => {
                    egress.holder.map_or(Recorder::Moving, |lease| Recorder::On(lease.node))
                }
                Some(_) | None => Recorder::Idle,
            },
            (None, stream) => {
                let job = stream.as_ref().and_then(|it| self.live.recording_job(it.as_str()));
                let node = job.and_then(|job| Some(job.lease()?.node));
                node.map_or(Recorder::Idle, Recorder::On)
            }
        }
    }

    /// On the leader, closes the assets whose last node died, or never finished another file.
    async fn sweep(&mut self) -> Result<(), Fault> {
        let earlier = std::mem::take(&mut self.orphans);
        if !self.context.log.is_leader() {
            return Ok(());
        }
        for record in self.library.open_recordings(None, OPEN_MAX).await? {
            if matches!(self.recorder(&self.source_of(&record)), Recorder::On(_) | Recorder::Moving)
            {
                continue;
            }
            let since = earlier.get(&record.asset.id).copied().unwrap_or_else(Instant::now);
            if since.elapsed() >= ORPHANED_AFTER {
                self.library.commit(self.pieces.closing(&record).await).await?;
            }
            self.orphans.insert(record.asset.id, since);
        }
        Ok(())
    }

    fn source_of(&self, AssetRecord { asset, .. }: &AssetRecord) -> RecordingSource {
        let (stream, state) = (asset.stream.as_deref().map(Into::into), self.context.log.state());
        let mut egresses = state.egresses.egresses().filter(|_| asset.source == AssetSource::Call);
        let egress =
            egresses.find(|egress| egress.runs() && Some(&egress.stream) == stream.as_ref());
        RecordingSource { egress: egress.map(|egress| egress.id.clone()), stream, room: None }
    }
}

fn count(outcome: &'static str, files: u64) {
    metrics::counter!("stoa_library_ingests_total", "way" => "recording", "outcome" => outcome)
        .increment(files);
}
