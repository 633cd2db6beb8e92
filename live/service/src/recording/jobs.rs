//! Recording jobs started by REST, persisted in a file of this node to survive restarts.

use std::{
    collections::BTreeMap,
    fs::{self, OpenOptions},
    io::{self, Write as _},
    ops::RangeInclusive,
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use live_core::record::{Rules, Template};
use live_origin::record::{Recording, RecordingOptions, Recordings};
use proto::{egress::recording::is_pattern, id::StreamName};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::thumbnails::{ThumbnailJob, Thumbnailer};

/// Most streams that one node records at once.
const RECORDED_MAX: usize = 1_000;

/// Allowed screenshot interval, in seconds.
const THUMBNAILS_EVERY_S: RangeInclusive<u32> = 1..=3_600;

/// How a stream is to be recorded.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct RecordingSpec {
    /// Only the audio.
    audio_only: bool,
    /// Minutes after which a new file begins; 90 if not said.
    file_minutes: Option<u32>,
    /// What `{inputName}` stands for in names.
    input_name: String,
    /// The pattern for names; empty: as the node names them.
    names: String,
    /// Periodic screenshots.
    screenshots: Option<Screenshots>,
}

/// Periodic screenshots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Screenshots {
    /// Seconds between them.
    every_seconds: u32,
}

impl Default for Screenshots {
    /// 10 s, as for egress.
    fn default() -> Self {
        Self { every_seconds: 10 }
    }
}

/// A running job. It ends on drop.
struct RecordingJob {
    spec: RecordingSpec,
    recording: Recording,
    _shooting: Option<ThumbnailJob>,
}

impl RecordingSpec {
    /// Why it cannot be done, if it cannot.
    pub(super) fn fault(&self) -> Option<&'static str> {
        if !self.names.is_empty() && !is_pattern(&self.names) {
            return Some("names has letters, digits, _, -, . and variables like {streamId}");
        }
        let is_far =
            self.screenshots.is_some_and(|s| !THUMBNAILS_EVERY_S.contains(&s.every_seconds));
        is_far.then_some("screenshots are 1 to 3600 seconds apart")
    }

    /// Whether screenshots are requested.
    pub(super) const fn has_screenshots(&self) -> bool {
        self.screenshots.is_some()
    }

    fn wanted(self) -> RecordingOptions {
        let usual = Rules::default();
        let minutes = self.file_minutes.map(|minutes| u64::from(minutes.clamp(1, 1_440)) * 60);
        let file_for = minutes.map_or(usual.file_for, Duration::from_secs);
        RecordingOptions {
            rules: Some(Rules { audio_only: self.audio_only, file_for, ..usual }),
            // Without a pattern of its own, that of the node is taken.
            template: Template::parse(&self.names).ok(),
            input_name: self.input_name,
            rand: random_suffix(),
            ..RecordingOptions::default()
        }
    }
}

/// What `{rand}` stands for in the names of one recording.
pub(crate) fn random_suffix() -> String {
    format!("{:08x}", rand::random::<u32>())
}

/// The result of a start request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StartResult {
    /// It is recorded from now on.
    Started,
    /// It was already, like this.
    Unchanged,
    /// It was already, and is recorded like this from now on.
    Changed,
    /// The node records as many streams as it can.
    Full,
}

/// The recordings that run, and the file that remembers them.
pub(super) struct RecordingJobs {
    recordings: Recordings,
    pub(super) thumbnailer: Thumbnailer,
    running: Mutex<BTreeMap<StreamName, RecordingJob>>,
    file: PathBuf,
    /// Held while the file is written.
    writing: Mutex<()>,
}

impl RecordingJobs {
    /// Goes on with what was recorded when the node stopped.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn open(
        recordings: Recordings,
        thumbnailer: Thumbnailer,
        file: PathBuf,
    ) -> io::Result<Arc<Self>> {
        let specs: BTreeMap<StreamName, RecordingSpec> = read_state_file(&file)?;
        let (running, writing) = (Mutex::default(), Mutex::default());
        let jobs = Self { recordings, thumbnailer, running, file, writing };
        for (stream, spec) in specs {
            jobs.begin(stream, Some(spec));
        }
        Ok(Arc::new(jobs))
    }

    /// Begins a recording, or changes it: then the one before is returned, which is to be stopped.
    fn begin(
        &self,
        stream: StreamName,
        spec: Option<RecordingSpec>,
    ) -> (StartResult, Option<RecordingJob>) {
        let mut running = self.running();
        let known = running.get(&stream);
        if known.is_some_and(|known| spec.as_ref().is_none_or(|spec| known.spec == *spec)) {
            return (StartResult::Unchanged, None);
        }
        if known.is_none() && running.len() >= RECORDED_MAX {
            return (StartResult::Full, None);
        }
        let spec = spec.unwrap_or_default();
        let recording = self.recordings.start(&stream, spec.clone().wanted());
        let every = spec
            .screenshots
            .map(|thumbnails| Duration::from_secs(thumbnails.every_seconds.max(1).into()));
        let _shooting = every.and_then(|every| self.thumbnailer.start_job(&stream, every));
        match running.insert(stream, RecordingJob { spec, recording, _shooting }) {
            Some(before) => (StartResult::Changed, Some(before)),
            None => (StartResult::Started, None),
        }
    }

    /// Records a stream whenever it is live. Called again with another spec, it is recorded like
    /// that from now on, in a new file; without one, nothing changes.
    ///
    /// # Errors
    /// It cannot be persisted.
    pub(super) async fn start(
        self: &Arc<Self>,
        stream: StreamName,
        spec: Option<RecordingSpec>,
    ) -> io::Result<StartResult> {
        let (begun, before) = self.begin(stream, spec);
        if let Some(before) = before {
            // The new one has begun with the newest key frame: nothing is lost between them.
            before.recording.stop().await;
        }
        self.persist().await.map(|()| begun)
    }

    /// Ends a recording; its last file is finished when this returns. `false`: there was none.
    ///
    /// # Errors
    /// The change cannot be persisted.
    pub(super) async fn stop(self: &Arc<Self>, stream: &str) -> io::Result<bool> {
        let Some(running) = self.running().remove(stream) else { return Ok(false) };
        running.recording.stop().await;
        self.persist().await.map(|()| true)
    }

    /// What is recorded.
    pub(super) fn streams(&self) -> Vec<StreamName> {
        self.running().keys().cloned().collect()
    }

    async fn persist(self: &Arc<Self>) -> io::Result<()> {
        let jobs = Arc::clone(self);
        tokio::task::spawn_blocking(move || jobs.write()).await.map_err(io::Error::other)?
    }

    /// Writes the current jobs atomically.
    fn write(&self) -> io::Result<()> {
        let _one_at_a_time = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        let running = self.running();
        let specs: BTreeMap<_, _> = running.iter().map(|(name, one)| (name, &one.spec)).collect();
        let text = serde_json::to_vec(&specs);
        drop(running);
        write_state_file(&self.file, &text?)
    }

    fn running(&self) -> MutexGuard<'_, BTreeMap<StreamName, RecordingJob>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reads a state file; the default if it does not exist yet.
pub(super) fn read_state_file<T: Default + DeserializeOwned>(file: &Path) -> io::Result<T> {
    match fs::read(file) {
        Ok(text) => Ok(serde_json::from_slice(&text)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(error),
    }
}

/// Writes a state file atomically. Only the node's user can read it, because URLs contain keys and
/// passwords.
pub(super) fn write_state_file(file: &Path, text: &[u8]) -> io::Result<()> {
    let path = file.with_extension("new");
    let mut options = OpenOptions::new();
    let mut new = options.write(true).create(true).truncate(true).mode(0o600).open(&path)?;
    new.write_all(text)?;
    new.sync_all()?;
    fs::rename(&path, file)
}
