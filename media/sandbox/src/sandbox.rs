//! What a node can run, and whether it should now.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use media_model::{Fault, FaultKind};
use platform_runtime::spawn;
use tokio::{sync::watch, time::Interval};

use crate::{
    ForwardedPackets,
    engines::Engines,
    launcher,
    pressure::{Pressure, WorkerAllowance},
};

/// Where programs are looked for if the node has no `PATH`.
const USUAL_PATH: &str = "/usr/local/bin:/usr/bin:/bin";

/// How workers are run.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Holds the workspaces. What is in it at the start is deleted.
    pub folder: PathBuf,
    /// Workers are ended before they leave less free space on that folder's disk.
    pub reserve_bytes: u64,
    /// A program that calls [`launcher::launch`].
    pub launcher: PathBuf,
    /// Whether workers must not run on a kernel without Landlock.
    pub needs_landlock: bool,
    /// Whether workers run at the idle priority, and are suspended while calls suffer.
    pub calls_first: bool,
    /// The face detector's model, which need not exist.
    pub face_model: PathBuf,
    /// The operator's detector of number plates, or an empty path.
    pub plate_model: PathBuf,
    /// The operator's detector of people, or an empty path.
    pub people_model: PathBuf,
    /// What `stoa models install` has brought.
    pub engines: Engines,
}

/// The workers of a node. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Sandbox(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    settings: Settings,
    has_landlock: OnceLock<bool>,
    admission: watch::Receiver<WorkerAllowance>,
    has_calls: Arc<AtomicBool>,
    workspaces: AtomicU64,
}

impl Sandbox {
    /// Starts to watch the node's forwarding. `seconds` must tick once a second. It is an argument
    /// so that the node can wake once for this and its other ticks.
    ///
    /// # Errors
    /// What an earlier process left in the folder cannot be deleted.
    pub fn start(
        mut settings: Settings,
        seconds: Interval,
        forwarded: impl Fn() -> ForwardedPackets + Send + 'static,
    ) -> io::Result<Self> {
        settings.folder = std::path::absolute(&settings.folder)?;
        if settings.folder.exists() {
            fs::remove_dir_all(&settings.folder)?;
        }
        metrics::gauge!("stoa_media_workers_suspended").set(0.0);
        let (sender, admission) = watch::channel(WorkerAllowance::Open);
        let has_calls = Arc::new(AtomicBool::new(false));
        if settings.calls_first {
            spawn::task(govern(sender, Arc::clone(&has_calls), seconds, forwarded));
        }
        let (has_landlock, workspaces) = (OnceLock::new(), AtomicU64::new(0));
        Ok(Self(Arc::new(Inner { settings, has_landlock, admission, has_calls, workspaces })))
    }

    /// Looks for a program in `PATH`, unless its path is absolute.
    #[must_use]
    pub fn locate(program: &Path) -> Option<PathBuf> {
        let path = env::var_os("PATH").unwrap_or_else(|| USUAL_PATH.into());
        env::split_paths(&path).map(|folder| folder.join(program)).find(|path| path.is_file())
    }

    /// Whether the workers of this launcher can use Landlock. Blocks for a few milliseconds.
    #[must_use]
    pub fn can_confine(launcher: impl AsRef<Path>) -> bool {
        launcher::has_landlock(launcher.as_ref()).unwrap_or(false)
    }

    /// Finds a program that this node can run as a worker.
    ///
    /// # Errors
    /// [`FaultKind::NotInstalled`]: it is missing, or the kernel cannot confine it.
    pub fn find(&self, program: impl AsRef<Path>) -> Result<PathBuf, Fault> {
        let program = program.as_ref();
        let found = Self::locate(program).ok_or_else(|| {
            let cause = format!("{} is not installed on this node", program.display());
            Fault::new(FaultKind::NotInstalled, cause)
        })?;
        self.require_confinement()?;
        Ok(found)
    }

    /// The engines that are installed on this node.
    #[must_use]
    pub fn engines(&self) -> &Engines {
        &self.0.settings.engines
    }

    /// The absolute path of the face detector's model.
    ///
    /// # Errors
    /// This node lacks it.
    pub fn face_model(&self) -> Result<PathBuf, Fault> {
        let path = &self.0.settings.face_model;
        path.canonicalize().ok().filter(|found| found.is_file()).ok_or_else(|| {
            let cause = format!(
                "finding faces needs SeetaFace's model at {}; see media.face_model",
                path.display()
            );
            Fault::new(FaultKind::NotInstalled, cause)
        })
    }

    /// Fails if workers must be confined, and the kernel cannot do it.
    pub(crate) fn require_confinement(&self) -> Result<(), Fault> {
        if self.0.settings.needs_landlock && !self.has_landlock()? {
            let cause =
                "this node cannot use Landlock; media.sandbox = false runs workers without it";
            return Err(Fault::new(FaultKind::NotInstalled, cause));
        }
        Ok(())
    }

    /// The first call blocks for the few milliseconds of a probe.
    pub(crate) fn has_landlock(&self) -> Result<bool, Fault> {
        if let Some(known) = self.0.has_landlock.get() {
            return Ok(*known);
        }
        let found = launcher::has_landlock(&self.0.settings.launcher).map_err(|error| {
            Fault::new(FaultKind::WorkerDied, format_args!("the worker did not start: {error}"))
        })?;
        Ok(*self.0.has_landlock.get_or_init(|| found))
    }

    /// Whether calls leave room for new work.
    #[must_use]
    pub fn admits_work(&self) -> bool {
        *self.0.admission.borrow() == WorkerAllowance::Open
    }

    /// A path for a new workspace.
    pub(crate) fn unused_folder(&self) -> PathBuf {
        let number = self.0.workspaces.fetch_add(1, Ordering::Relaxed);
        self.0.settings.folder.join(number.to_string())
    }

    /// Checks that the disk of the workspaces has its reserve.
    ///
    /// # Errors
    /// [`FaultKind::DiskFull`].
    pub fn require_room(&self) -> Result<(), Fault> {
        let Settings { folder, reserve_bytes, .. } = self.settings();
        // A disk that does not tell fails at the write, with the real cause.
        if platform_files::disk::space(folder).is_ok_and(|space| space.free < *reserve_bytes) {
            return Err(Fault::new(
                FaultKind::DiskFull,
                "the node's disk is full but for its reserve",
            ));
        }
        Ok(())
    }

    /// How it was started.
    #[must_use]
    pub fn settings(&self) -> &Settings {
        &self.0.settings
    }

    pub(crate) fn has_calls(&self) -> bool {
        self.0.has_calls.load(Ordering::Relaxed)
    }

    pub(crate) fn admission(&self) -> watch::Receiver<WorkerAllowance> {
        self.0.admission.clone()
    }
}

async fn govern(
    admission: watch::Sender<WorkerAllowance>,
    has_calls: Arc<AtomicBool>,
    mut seconds: Interval,
    forwarded: impl Fn() -> ForwardedPackets,
) {
    let mut pressure = Pressure::default();
    while !admission.is_closed() {
        seconds.tick().await;
        let next = pressure.observe(forwarded());
        has_calls.store(pressure.has_calls(), Ordering::Relaxed);
        if *admission.borrow() != next {
            tracing::debug!(admission = ?next, "forwarding latency changes what workers may do");
            let is_suspended = next == WorkerAllowance::Suspended;
            metrics::gauge!("stoa_media_workers_suspended").set(u8::from(is_suspended));
            admission.send_replace(next);
        }
    }
}
