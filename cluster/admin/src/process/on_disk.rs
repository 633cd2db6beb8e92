//! The program that a restart would run.

use std::{
    env,
    ffi::OsString,
    fs::Metadata,
    os::unix::fs::MetadataExt as _,
    path::{self, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context as _, ensure};
use tokio::{
    process::Command,
    sync::Mutex,
    time::{Instant, timeout},
};

use crate::build_info::BuildInfo;

const VERSION_WITHIN: Duration = Duration::from_secs(3);
const CHECK_WITHIN: Duration = Duration::from_secs(2);
/// An upgrade asks for the status several times a second.
const CHECK_TRUSTED_FOR: Duration = Duration::from_secs(5);
/// The exit status by which `stoa check` refuses a configuration.
const EX_CONFIG: i32 = 78;

/// The file at the path by which this process was started.
pub(super) struct OnDisk {
    path: PathBuf,
    /// The last file that told its version; at first the running one.
    known: Mutex<(Option<FileId>, BuildInfo)>,
    last_check: Mutex<Option<ConfigurationCheck>>,
}

/// What one program has said of the configuration.
struct ConfigurationCheck {
    version: String,
    at: Instant,
    refusal: Option<String>,
}

impl OnDisk {
    pub(super) fn new(running: BuildInfo) -> Self {
        let file = std::fs::metadata("/proc/self/exe").ok().map(FileId::from);
        Self {
            path: start_path(),
            known: Mutex::new((file, running)),
            last_check: Mutex::default(),
        }
    }

    /// Runs the file with `--version` if it has changed, which also shows that it loads here.
    pub(super) async fn build(&self) -> Result<BuildInfo, String> {
        let asked = timeout(VERSION_WITHIN, self.ask()).await.context("--version does not end");
        asked.flatten().map_err(|error| format!("{}: {error:#}", self.path.display()))
    }

    /// Why the file, which has this `version`, refuses the configuration when it is run with the
    /// `arguments` of a check. One that gives no answer in time refuses nothing.
    pub(super) async fn refusal(&self, version: &str, arguments: &[OsString]) -> Option<String> {
        let mut last = self.last_check.lock().await;
        let is_current = |check: &&ConfigurationCheck| {
            check.version == version && check.at.elapsed() < CHECK_TRUSTED_FOR
        };
        if let Some(check) = last.as_ref().filter(is_current) {
            return check.refusal.clone();
        }

        let mut command = Command::new(&self.path);
        command.args(arguments).stdin(Stdio::null()).kill_on_drop(true);
        let output = timeout(CHECK_WITHIN, command.output()).await.ok().and_then(Result::ok);
        let refusal = output
            .filter(|output| output.status.code() == Some(EX_CONFIG))
            .map(|output| String::from_utf8_lossy(&output.stderr).trim().to_owned());

        let version = version.to_owned();
        *last = Some(ConfigurationCheck { version, at: Instant::now(), refusal: refusal.clone() });
        refusal
    }

    async fn ask(&self) -> anyhow::Result<BuildInfo> {
        let mut known = self.known.lock().await;
        let file = Some(tokio::fs::metadata(&self.path).await?.into());
        if known.0 != file {
            let mut command = Command::new(&self.path);
            command.arg("--version").stdin(Stdio::null()).kill_on_drop(true);
            let output = command.output().await?;
            let stderr = String::from_utf8_lossy(&output.stderr);
            let cause = stderr.lines().next().unwrap_or("no message");
            ensure!(output.status.success(), "{cause} ({})", output.status);
            let build = BuildInfo::parse(&String::from_utf8_lossy(&output.stdout));
            *known = (file, build.context("--version names no version of stoa")?);
        }
        Ok(known.1.clone())
    }
}

/// The program's path with symbolic links unresolved, since an upgrade may just move a link.
fn start_path() -> PathBuf {
    let resolved = env::current_exe().unwrap_or_default();
    let name = PathBuf::from(env::args_os().next().unwrap_or_default());
    let search = env::var_os("PATH").unwrap_or_default();
    let candidates = env::split_paths(&search).map(|dir| dir.join(&name));
    let mut candidates = candidates.chain(path::absolute(&name));
    let found = candidates.find(|path| path.canonicalize().is_ok_and(|path| path == resolved));
    found.unwrap_or(resolved)
}

/// What changes when a file is replaced or rewritten. Packages set the modification time.
#[derive(PartialEq, Eq)]
struct FileId {
    device: u64,
    inode: u64,
    changed_at: (i64, i64),
}

impl From<Metadata> for FileId {
    fn from(file: Metadata) -> Self {
        Self {
            device: file.dev(),
            inode: file.ino(),
            changed_at: (file.ctime(), file.ctime_nsec()),
        }
    }
}
