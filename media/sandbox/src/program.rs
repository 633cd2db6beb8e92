//! A worker's command and its limits.

use std::{ffi::OsString, ops::Range, path::PathBuf, time::Duration};

const GIB: u64 = 1 << 30;

/// A worker's command and its limits. It runs in the folder of its workspace.
#[derive(Clone, Debug)]
pub struct Program {
    /// A path, or a name to find in `PATH`.
    pub path: PathBuf,
    pub arguments: Vec<OsString>,
    /// Variables for its environment, which inherits none of the node's.
    pub environment: Vec<(&'static str, String)>,
    /// What it may read beside the system, its own installation and the workspace.
    pub readable: Vec<PathBuf>,
    pub memory_bytes_max: u64,
    /// The size of each file that it writes.
    pub file_bytes_max: u64,
    /// The duration of what `ffmpeg` will write, for the progress; zero: unknown.
    pub duration: Duration,
    /// The part of the workspace's progress that this program covers.
    pub share: Range<f64>,
    /// Whether it keeps pace with a live stream. It is then never suspended for calls, and runs at
    /// a lowered instead of the idle priority.
    pub is_live: bool,
    /// Whether `path` is the name of a worker that is built into the launcher.
    pub is_built_in: bool,
}

impl Program {
    /// Any program.
    pub fn new(
        path: impl Into<PathBuf>,
        arguments: impl IntoIterator<Item: Into<OsString>>,
    ) -> Self {
        Self {
            path: path.into(),
            arguments: arguments.into_iter().map(Into::into).collect(),
            environment: Vec::new(),
            readable: Vec::new(),
            memory_bytes_max: 2 * GIB,
            file_bytes_max: 100 * GIB,
            duration: Duration::ZERO,
            share: 0.0..1.0,
            is_live: false,
            is_built_in: false,
        }
    }

    /// A worker that is built into the launcher, by its [`crate::launcher::BuiltIn::name`].
    pub fn built_in(name: &str, arguments: impl IntoIterator<Item: Into<OsString>>) -> Self {
        Self { is_built_in: true, ..Self::new(name, arguments) }
    }

    /// `ffmpeg`, which reports its progress and logs warnings unless `-loglevel` follows.
    pub fn ffmpeg(arguments: impl IntoIterator<Item: Into<OsString>>) -> Self {
        let usual = "-hide_banner -nostdin -nostats -y -loglevel warning -progress pipe:2";
        let usual = usual.split(' ').map(OsString::from);
        Self::new("ffmpeg", usual.chain(arguments.into_iter().map(Into::into)))
    }

    /// `ffprobe`, which logs errors.
    pub fn ffprobe(arguments: impl IntoIterator<Item: Into<OsString>>) -> Self {
        let usual = ["-hide_banner", "-loglevel", "error"].map(OsString::from);
        Self::new("ffprobe", usual.into_iter().chain(arguments.into_iter().map(Into::into)))
    }
}
