//! The folder of one piece of work, and the programs that run in it.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Stdio,
};

use media_model::{Fault, FaultKind, task::WaitReason};
use parking_lot::Mutex;
use tokio::{io::AsyncReadExt as _, process::Command, sync::watch};
use tokio_util::sync::CancellationToken;

use crate::{
    Child, Program, Sandbox,
    child::WorkControl,
    launcher::{self, Confinement, Yielding},
    priority,
};

/// The most that [`Workspace::run`] takes from standard output.
const OUTPUT_BYTES_MAX: u64 = 16 << 20;
/// Codecs start threads for each core, whose mostly untouched stacks count as memory.
const STACK_BYTES_PER_CORE: u64 = 128 << 20;

/// A folder that is deleted when this is dropped. Its programs can write nowhere else.
#[derive(Debug)]
pub struct Workspace {
    sandbox: Sandbox,
    folder: PathBuf,
    admitted: Mutex<Vec<PathBuf>>,
    control: WorkControl,
    is_short: bool,
}

impl Sandbox {
    /// Makes an empty workspace, whose programs end at `cancel`.
    ///
    /// # Errors
    /// The folder cannot be made.
    pub fn workspace(&self, cancel: CancellationToken) -> Result<Workspace, Fault> {
        let folder = self.unused_folder();
        fs::create_dir_all(&folder)?;
        let (progress, waiting_for) = (watch::Sender::new(0.0), watch::Sender::new(None));
        let control = WorkControl { cancel, progress, waiting_for };
        let admitted = Mutex::default();
        Ok(Workspace { sandbox: self.clone(), folder, admitted, control, is_short: false })
    }
}

impl Workspace {
    /// Declares whether its work usually takes seconds, and somebody waits for it. Its programs
    /// then get a share of a busy processor.
    #[must_use]
    pub const fn short(mut self, is_short: bool) -> Self {
        self.is_short = is_short;
        self
    }

    /// What keeps its running program from getting on.
    #[must_use]
    pub const fn waiting_for(&self) -> &watch::Sender<Option<WaitReason>> {
        &self.control.waiting_for
    }

    /// The niceness at which a program starts, if that is to follow the calls.
    fn niceness(&self, program: &Program) -> Option<i32> {
        let is_adjusted = self.is_short && !program.is_live && self.sandbox.settings().calls_first;
        is_adjusted.then(|| priority::niceness(self.sandbox.has_calls(), 0))
    }

    /// The path of a file in it.
    #[must_use]
    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.folder.join(name)
    }

    /// Lets its programs read, but not change, a file from elsewhere under `name`. So no name that
    /// a user chose appears in a command.
    ///
    /// # Errors
    /// The file is missing, or the name is taken.
    pub fn admit(&self, file: &Path, name: &str) -> Result<(), Fault> {
        let file = file.canonicalize()?;
        std::os::unix::fs::symlink(&file, self.path(name))?;
        self.admitted.lock().push(file);
        Ok(())
    }

    /// Fires when the work is to end.
    #[must_use]
    pub const fn cancel(&self) -> &CancellationToken {
        &self.control.cancel
    }

    /// The sandbox that it belongs to.
    #[must_use]
    pub const fn sandbox(&self) -> &Sandbox {
        &self.sandbox
    }

    /// How far the work is, from 0 to 1. `ffmpeg` advances it; other work may set it.
    #[must_use]
    pub const fn progress(&self) -> &watch::Sender<f64> {
        &self.control.progress
    }

    /// Runs a program to its end, and returns its standard output.
    ///
    /// # Errors
    /// As [`Child::wait`], or the output is too long.
    pub async fn run(&self, program: &Program) -> Result<Vec<u8>, Fault> {
        self.run_with_log(program, |_| {}).await
    }

    /// As [`Self::run`], and gives `on_log` the lines of the program's log.
    ///
    /// # Errors
    /// As [`Self::run`].
    pub async fn run_with_log(
        &self,
        program: &Program,
        on_log: impl FnMut(&str) + Send,
    ) -> Result<Vec<u8>, Fault> {
        let mut child = self.spawn(program)?;
        let (stdout, mut output) = (child.take_stdout(), Vec::new());
        let reading = async {
            let Some(stdout) = stdout else { return Ok(()) };
            if stdout.take(OUTPUT_BYTES_MAX).read_to_end(&mut output).await? as u64
                == OUTPUT_BYTES_MAX
            {
                return Err(Fault::new(FaultKind::TooLarge, "the worker's answer is too long"));
            }
            Ok(())
        };
        tokio::try_join!(reading, child.wait(on_log))?;
        Ok(output)
    }

    /// Starts a program with pipes for standard input and output.
    ///
    /// # Errors
    /// It is not installed, or the system refuses another process.
    pub fn spawn(&self, program: &Program) -> Result<Child, Fault> {
        let settings = self.sandbox.settings();
        let is_built_in = program.is_built_in;
        self.sandbox.require_confinement()?;
        let path =
            if is_built_in { program.path.clone() } else { self.sandbox.find(&program.path)? };
        let yielding = (settings.calls_first && is_built_in)
            .then(|| Yielding { chrt: self.sandbox.find("chrt").ok() });
        let confinement = Confinement { yielding, ..self.confinement(program, &path)? };
        let confinement = serde_json::to_string(&confinement);
        let mut command = Command::new(&settings.launcher);
        command.arg0(launcher::NAME).arg(confinement.map_err(std::io::Error::from)?);
        let niceness = self.niceness(program);
        if settings.calls_first && !is_built_in && niceness != Some(0) {
            command.args(self.priority(program));
        }
        command.arg(path).args(&program.arguments).current_dir(&self.folder);
        // Fontconfig wants a home for its cache.
        command.env_clear().env("HOME", ".").env("LC_ALL", "C.UTF-8").process_group(0);
        command.envs(program.environment.iter().map(|(name, value)| (name, value)));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let process = command.spawn().map_err(|error| {
            Fault::new(FaultKind::WorkerDied, format_args!("the worker did not start: {error}"))
        })?;
        Ok(Child::new(process, program, &self.sandbox, self.control.clone(), niceness))
    }

    fn confinement(&self, program: &Program, path: &Path) -> Result<Confinement, Fault> {
        let mut readable = self.admitted.lock().clone();
        readable.extend(program.readable.iter().cloned());
        // A program in `PREFIX/bin` has its libraries in `PREFIX/lib`.
        if let Ok(path) = path.canonicalize() {
            readable.extend(path.parent().and_then(Path::parent).map(|prefix| prefix.join("lib")));
            readable.push(path);
        }
        let cores = std::thread::available_parallelism().map_or(1, usize::from) as u64;
        Ok(Confinement {
            readable,
            memory_bytes: program.memory_bytes_max.saturating_add(cores * STACK_BYTES_PER_CORE),
            file_bytes: program.file_bytes_max,
            has_landlock: self.sandbox.has_landlock()?,
            yielding: None,
        })
    }

    /// The command that lowers the priority. The idle class of the processor implies that of disks.
    fn priority(&self, program: &Program) -> Vec<PathBuf> {
        let with = |name, arguments: [&str; 2]| {
            let path = self.sandbox.find(name).ok()?;
            Some([path].into_iter().chain(arguments.map(PathBuf::from)).collect())
        };
        let is_idle = !program.is_live && !self.is_short;
        let idle = is_idle.then(|| with("chrt", ["--idle", "0"])).flatten();
        idle.or_else(|| with("nice", ["-n", "10"])).unwrap_or_default()
    }
}

impl Drop for Workspace {
    fn drop(&mut self) {
        let folder = std::mem::take(&mut self.folder);
        let delete = move || drop(fs::remove_dir_all(folder));
        match tokio::runtime::Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(delete)),
            Err(_) => delete(),
        }
    }
}
