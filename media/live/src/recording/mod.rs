//! Records a task's stream with the recorder of live streams, into a folder of the attempt.
//!
//! The stream passes a registry of its own, so it need not be published to this node, and one from
//! a URL cannot be watched. A folder stays until its files are delivered, also across restarts.
//!
//! Codemap: `delivery` stores the files, and exports them under the `names` asked for; `passages`
//! has recorded pieces split and searched for highlights; `withholding` blocks what
//! was recorded of a blocked stream.

mod delivery;
mod names;
pub(crate) mod passages;
pub(crate) mod withholding;

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use live_core::{
    media::{Time, Unit},
    record::{Rules, Template},
};
use live_origin::{
    StreamRegistry,
    record::{Config, DiskReserve, Event, Recording, RecordingOptions, Recordings},
    registry::{self, Publisher},
};
use media_model::{Fault, FaultKind};
use platform_runtime::spawn;
use proto::{backoff::Backoff, id::StreamName};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::mpsc,
    task::JoinHandle,
    time::{Instant, sleep},
};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    Audience,
    recording::delivery::Delivery,
    task::{
        job::Spec,
        node::Node,
        notes::{Note, Notes},
    },
};

/// In the node's data folder.
const FOLDER: &str = "live-tasks";
/// In an attempt's folder: its [`Label`].
const LABEL: &str = "task.json";
/// In an attempt's folder: the recorder's.
const FILES: &str = "files";
/// The name of an attempt's first file, without its extension.
const FIRST: &str = "1";
const FILE_FOR: Duration = Duration::from_hours(1);
/// The recorder's events that wait to be logged.
const EVENTS_MAX: usize = 64;
/// How far a source may be ahead of the recorder's pace before it has to wait.
const BURST: Duration = Duration::from_secs(1);
/// The delay after a delivery that failed.
const RETRIES: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(5));

/// What a folder's files are for.
#[derive(Serialize, Deserialize)]
struct Label {
    spec: Spec,
    epoch: u64,
    /// Whether no earlier attempt has recorded.
    is_first: bool,
    #[serde(default)]
    purpose: Purpose,
}

/// Why a task records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Purpose {
    /// For `record`.
    #[default]
    Files,
    /// For `split` and `highlights`.
    Pieces,
}

impl Purpose {
    /// `None`: the task does not record for this.
    fn rules(self, spec: &Spec) -> Option<Rules> {
        match self {
            Self::Files => spec.record.as_ref().map(|record| Rules {
                file_for: record.file_duration.map_or(FILE_FOR, |seconds| seconds.duration()),
                audio_only: record.audio_only,
                ..Rules::default()
            }),
            Self::Pieces => {
                Some(Rules { file_for: spec.task.piece_duration?.duration(), ..Rules::default() })
            }
        }
    }

    /// Tells a task's two recordings apart.
    pub(crate) fn name(self, spec: &Spec) -> String {
        format!("{}{}", spec.task.id, self.suffix())
    }

    /// What its folder's name, and what the ids of its assets, have of it.
    pub(crate) const fn suffix(self) -> &'static str {
        match self {
            Self::Files => "",
            Self::Pieces => "-pieces",
        }
    }
}

/// The recording of one attempt.
pub(crate) struct Recorder {
    registry: StreamRegistry,
    stream: StreamName,
    publisher: Option<Publisher>,
    /// The time of the connection's latest frame.
    latest: Option<Time>,
    /// When the frames so far would have taken their time, at twice their speed.
    due: Instant,
    /// When the latest frame came.
    frame_at: Option<Instant>,
    audience: Audience,
    /// What `audience` knows its files by.
    name: String,
    recording: Recording,
    /// Tells the delivery, when it is dropped, that no further file comes.
    closed: DropGuard,
    delivery: JoinHandle<Option<Result<(), Fault>>>,
}

impl Recorder {
    /// `None`: the task does not record for this purpose.
    pub(crate) async fn start(
        node: &Arc<Node>,
        spec: &Spec,
        purpose: Purpose,
        epoch: u64,
        is_first: bool,
        notes: Notes,
    ) -> Result<Option<Self>, Fault> {
        let Some(rules) = purpose.rules(spec) else { return Ok(None) };
        let name = format!("{}-{epoch}{}", spec.task.id, purpose.suffix());
        let path = node.context.data.join(FOLDER).join(name);
        let label = Label { spec: spec.clone(), epoch, is_first, purpose };
        tokio::fs::create_dir_all(&path).await?;
        let mut file = tokio::fs::File::create(path.join(LABEL)).await?;
        let json = serde_json::to_vec(&label).map_err(io::Error::from)?;
        tokio::io::AsyncWriteExt::write_all(&mut file, &json).await?;
        file.sync_all().await?;

        let registry = StreamRegistry::new(registry::Config::default());
        let folder = Folder::open(node, path, label, &registry).await?;
        let (template, stream) = (Template::parse("{number}").ok(), spec.task.id.as_str().into());
        let options = RecordingOptions { rules: Some(rules), template, ..Default::default() };
        // The recorder finds a stream at once only if it is there already.
        let publisher = registry.publish_as(&stream).ok();
        let (recording, closed) =
            (folder.recordings.start(&stream, options), CancellationToken::new());
        let delivery = folder.spawn(node, closed.clone(), Some(notes));
        let (closed, due) = (closed.drop_guard(), Instant::now());
        Ok(Some(Self {
            registry,
            stream,
            publisher,
            latest: None,
            due,
            frame_at: None,
            audience: node.audience.clone(),
            name: purpose.name(spec),
            recording,
            closed,
            delivery,
        }))
    }

    /// Takes the next unit. The recorder skips what it is too late for, so a source that sends
    /// much at once is slowed down to twice its speed.
    pub(crate) async fn push(&mut self, unit: Unit) {
        if let Unit::Frame(frame) = &unit {
            if let Some(before) = self.frame_at.replace(Instant::now())
                && self.latest.is_none()
            {
                self.audience.end_pause(&self.name, before.elapsed());
            }

            let step = frame.dts.since(*self.latest.get_or_insert(frame.dts));
            self.latest = self.latest.max(Some(frame.dts));
            let (now, step) = (Instant::now(), Duration::from_micros(step).min(BURST));
            self.due = self.due.max(now) + step / 2;
            if self.due > now + BURST {
                sleep(self.due - now - BURST).await;
            }
        }
        if let Some(publisher) = &self.publisher {
            publisher.push(unit);
        }
    }

    /// What comes next is of another connection. It goes on in the same file, without a gap.
    pub(crate) fn interrupt(&mut self) {
        (self.publisher, self.latest) = (None, None);
        self.publisher = self.registry.publish_as(&self.stream).ok();
    }

    /// Ends the last file, and waits until all are delivered.
    pub(crate) async fn finish(self) -> Result<(), Fault> {
        drop(self.publisher);
        self.recording.stop().await;
        drop(self.closed);
        self.delivery.await.ok().flatten().unwrap_or(Ok(()))
    }
}

/// Delivers what the node's last process recorded, after the repair of files that were cut off.
pub(crate) fn recover(node: &Arc<Node>) -> io::Result<()> {
    let folders = match fs::read_dir(node.context.data.join(FOLDER)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        folders => folders?,
    };
    for path in folders.map(|entry| entry.map(|entry| entry.path())) {
        let (node, path) = (Arc::clone(node), path?);
        spawn::task(async move {
            if let Err(error) = recover_folder(&node, &path).await {
                // No finding: it concerns one file.
                tracing::warn!(folder = %path.display(), %error, "a recording cannot be recovered");
            }
        });
    }
    Ok(())
}

async fn recover_folder(node: &Arc<Node>, path: &Path) -> io::Result<()> {
    if !path.join(FILES).exists() {
        return tokio::fs::remove_dir_all(path).await;
    }
    let label = serde_json::from_str(&tokio::fs::read_to_string(path.join(LABEL)).await?)?;
    let registry = StreamRegistry::new(registry::Config::default());
    let closed = CancellationToken::new();
    closed.cancel();
    Folder::open(node, path.to_owned(), label, &registry).await?.spawn(node, closed, None);
    Ok(())
}

struct Folder {
    path: PathBuf,
    label: Label,
    recordings: Recordings,
    events: mpsc::Receiver<Event>,
    /// Why the recorder last failed to write.
    failure: Option<Fault>,
}

impl Folder {
    async fn open(
        node: &Node,
        path: PathBuf,
        label: Label,
        registry: &StreamRegistry,
    ) -> io::Result<Self> {
        let blobs = node.library.blobs().clone();
        let reserve = DiskReserve::new(move |bytes| blobs.reserve(bytes));
        let config = Config { reserve, ..Config::new(path.join(FILES)) };
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let recordings = Recordings::open(registry.clone(), config, sender).await?;
        Ok(Self { path, label, recordings, events, failure: None })
    }

    fn spawn(
        self,
        node: &Arc<Node>,
        closed: CancellationToken,
        notes: Option<Notes>,
    ) -> JoinHandle<Option<Result<(), Fault>>> {
        let delivering = self.deliver(Arc::clone(node), closed, notes);
        node.deliveries
            .spawn(spawn::boxed(node.stopped.clone().run_until_cancelled_owned(delivering)))
    }

    /// Delivers files as they are finished, and deletes the folder after the last.
    async fn deliver(
        mut self,
        node: Arc<Node>,
        closed: CancellationToken,
        notes: Option<Notes>,
    ) -> Result<(), Fault> {
        let mut pause = Duration::ZERO;
        loop {
            let is_last = closed.is_cancelled();
            if is_last {
                self.recordings.close().await;
            }
            if let Err(fault) = self.deliver_finished(&node, notes.as_ref()).await {
                let task = &self.label.spec.task.id;
                tracing::warn!(task, %fault, "a recorded file is not delivered yet");
                live_origin::failures::RECORDINGS_STUCK
                    .occurred("task", format_args!("A task's recording is not delivered: {fault}"));
                pause = RETRIES.after(pause);
                sleep(pause).await;
            } else if is_last {
                break;
            } else {
                pause = Duration::ZERO;
                tokio::select! {
                    () = closed.cancelled() => {}
                    Some(event) = self.events.recv() => self.note(event),
                }
            }
        }
        while let Ok(event) = self.events.try_recv() {
            self.note(event);
        }
        tokio::fs::remove_dir_all(&self.path).await?;
        self.failure.map_or(Ok(()), Err)
    }

    fn note(&mut self, event: Event) {
        if let Event::Failed { reason, full, .. } = event {
            tracing::error!(task = self.label.spec.task.id, reason, "recording failed; will retry");
            live_origin::failures::RECORDING_FAILED
                .occurred("task", format_args!("A task's recording failed: {reason}"));
            let kind = if full { FaultKind::DiskFull } else { FaultKind::Unsupported };
            self.failure = Some(Fault::new(kind, format!("a part was not recorded: {reason}")));
        }
    }

    async fn deliver_finished(&self, node: &Node, notes: Option<&Notes>) -> Result<(), Fault> {
        let Label { spec, epoch, is_first, purpose } = &self.label;
        let folder = self.path.join(FILES);
        for recorded in self.recordings.finished_files().await? {
            let is_first = *is_first && recorded.name.split('.').next() == Some(FIRST);
            let path = folder.join(&recorded.name);
            let delivery = Delivery::new(node, spec, *purpose, *epoch, &recorded, is_first);
            match purpose {
                Purpose::Files => {
                    let file = delivery.run(&path).await?;
                    if let Some(notes) = notes {
                        notes.offer(Note::File(Box::new(file)));
                    }
                }
                Purpose::Pieces => delivery.run_piece(&path, notes).await?,
            }
            tokio::fs::remove_file(path).await?;
        }
        Ok(())
    }
}
