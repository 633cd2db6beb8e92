//! A node's watch over itself: it takes a sample of its metrics every ten seconds, and reports its
//! vitals. Nothing of it passes through the log, so it works without a quorum.

mod file;
mod findings;

use std::{
    path::Path,
    sync::{Arc, Weak},
    time::Duration,
};

use cluster_raft::{ClusterHandle, ScrubReport};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use platform_auth::Reloadable;
use platform_runtime::{
    conditions::{self, Condition, MINUTE},
    spawn,
};
use tokio::time::{Instant, sleep};

use self::{file::FiguresFile, findings::LatestFindings};
use crate::{
    NodeFiles, Process,
    health::{
        figures::{History, Reading, SAMPLE_S, Sample, Series, Window},
        verdict::{Notice, Vitals},
    },
};

const SAMPLE_MS: u64 = SAMPLE_S * 1_000;
/// A shorter time would make a high rate of a single event.
const STRETCH_MS_MIN: u64 = 2_000;

const FIGURES_UNSAVED: Condition = Condition::new(
    "figuresUnsaved",
    "Check the data folder's disk and owner.",
    "/docs/reference/operating.html#charts",
)
.after(MINUTE);

/// Reads the node's metrics, and fills in those of the vitals that follow from them. It may block.
pub type MetricsProbe = Box<dyn Fn() -> (Reading, Vitals) + Send + Sync>;

/// This node's figures and vitals.
pub struct Monitor {
    probe: MetricsProbe,
    cluster: ClusterHandle,
    warnings: Reloadable<Vec<String>>,
    history: Mutex<History>,
    file: Mutex<FiguresFile>,
    /// The last entry known to be committed at the sample before the last, and at the last.
    committed: Mutex<[u64; 2]>,
    pub(crate) findings: LatestFindings,
}

impl Monitor {
    /// Reads the figures in the folder `data`. Until it is dropped, it adds to them, and answers
    /// other nodes through `process`.
    #[must_use]
    pub fn start(
        probe: MetricsProbe,
        process: &Process,
        cluster: ClusterHandle,
        warnings: Reloadable<Vec<String>>,
        data: &Path,
    ) -> Arc<Self> {
        let (file, history) = FiguresFile::open(data);
        let monitor = Arc::new(Self {
            probe,
            cluster,
            warnings,
            history: Mutex::new(history),
            file: Mutex::new(file),
            committed: Mutex::default(),
            findings: LatestFindings::default(),
        });

        process.attach(&monitor);
        spawn::task(take_samples(Arc::downgrade(&monitor)));
        monitor
    }

    /// The file of its figures, for the scrub.
    #[must_use]
    pub fn files(self: &Arc<Self>) -> Arc<dyn NodeFiles> {
        Arc::new(SavedFigures(Arc::clone(self)))
    }

    pub(crate) fn series(&self, window: Window) -> Series {
        self.history.lock().series(window)
    }

    /// All vitals but those that the process knows. It blocks.
    pub(crate) fn vitals(&self) -> Vitals {
        let [committed_earlier, _] = *self.committed.lock();
        let (_, vitals) = (self.probe)();
        let warnings = self.warnings.get().to_vec();
        Vitals { committed_earlier, warnings, notices: notices_of_parts(), ..vitals }
    }

    /// The time until the next multiple of ten seconds, so that the samples of all nodes line up.
    fn until_next_sample(&self) -> Duration {
        let now_ms = self.cluster.now().0;
        Duration::from_millis((now_ms + STRETCH_MS_MIN).next_multiple_of(SAMPLE_MS) - now_ms)
    }

    /// Keeps what has happened since `before`, and returns the new reading. It blocks.
    fn sample(&self, before: &Reading, elapsed: Duration) -> Reading {
        let (now, _) = (self.probe)();
        // A timer may fire a little before or after its time.
        let at_s = (self.cluster.now().0 + STRETCH_MS_MIN / 2) / SAMPLE_MS * SAMPLE_S;
        let sample = Sample::between(before, &now, elapsed.as_secs_f64(), at_s);
        self.history.lock().push(sample);

        let status = self.cluster.status();
        let [_, last] = *self.committed.lock();
        *self.committed.lock() =
            [last, status.committed.max(status.committed_by_leader).unwrap_or(0)];

        let all = || self.history.lock().samples().copied().collect();
        let error = self.file.lock().add(&sample, all).err();
        let text = error.as_ref().map(|error| format!("The figures cannot be saved: {error}"));
        FIGURES_UNSAVED.set("", text);
        if let Some(error) = error {
            tracing::warn!(%error, "the figures could not be saved, and would not outlast a restart");
        }
        now
    }
}

/// What the parts of this process know to be wrong.
#[must_use]
pub fn notices_of_parts() -> Vec<Notice> {
    conditions::current()
        .into_iter()
        .map(|(condition, text)| Notice::new(condition, text))
        .collect()
}

struct SavedFigures(Arc<Monitor>);

impl NodeFiles for SavedFigures {
    fn name(&self) -> &'static str {
        "the figures"
    }

    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>> {
        let monitor = Arc::clone(&self.0);
        let scrub = move || {
            let mut file = monitor.file.lock();
            let samples: Vec<Sample> = monitor.history.lock().samples().copied().collect();
            file.scrub(&samples)
        };
        Box::pin(async move { Ok(spawn::blocking(scrub).await??) })
    }
}

/// Ends with the monitor.
async fn take_samples(monitor: Weak<Monitor>) -> Option<()> {
    let first = monitor.upgrade()?;
    let (mut before, _) = spawn::blocking(move || (first.probe)()).await.ok()?;
    let mut since = Instant::now();

    loop {
        let pause = monitor.upgrade()?.until_next_sample();
        sleep(pause).await;

        let elapsed = since.elapsed();
        since += elapsed;
        let monitor = monitor.upgrade()?;
        before = spawn::blocking(move || monitor.sample(&before, elapsed)).await.ok()?;
    }
}
