//! The feature level on one node: its row, its files, and why a node cannot go on.
//!
//! A program that is too old has three ways in, and each is barred: data by a marker folder (here),
//! links by ALPN (`mesh`), snapshots and backups by their magic (`store::row_file`).
//!
//! Data that is too old is not barred. It is replayed by its own rules, and the first leader then
//! raises it to the floor (`upgrade`). The links admit only programs that know the floor.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU16, Ordering},
    },
    time::Duration,
};

use cluster_mesh::Transport;
use proto::{
    level::Level,
    store::{Batch, View, space},
};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::{
    file::{sync_dir, write_durably},
    skip::CommandName,
};

/// Absent at level 0.
const LEVEL_KEY: &[u8] = &[space::CLUSTER, b'l'];
/// The marker is a folder among the snapshots because a program of level 0, which does not look for
/// it, tries to delete it as a stray file and exits.
pub(crate) const MARKER_PREFIX: &str = "needs-level-";
const MARKER_DIR: &str = "snapshot";
/// A file and not an entry, so that it can be written while the node is stopped.
const HOLD_FILE: &str = "level-hold";

/// A node's settings for upgrades.
#[derive(Clone, Debug)]
pub struct LevelOptions {
    /// The program's version, shown to operators. It decides nothing.
    pub program: String,
    /// The lowest level at which this node serves, and which its peers must know. Only tests lower
    /// it, to write data as an older program did.
    pub floor: Level,
    /// The highest level that this node accepts.
    pub highest: Level,
    /// How long all nodes must have been linked and known a level before the leader raises to it.
    pub raise_after: Duration,
    /// Log indexes whose unreadable commands are skipped.
    pub skip_entries: Vec<u64>,
    /// Commands that are not applied, because they panic. The same on every node.
    pub skip_commands: Vec<CommandName>,
}

impl Default for LevelOptions {
    fn default() -> Self {
        Self {
            program: env!("CARGO_PKG_VERSION").to_owned(),
            floor: Level::FLOOR,
            highest: Level::MAX,
            raise_after: Duration::from_hours(24),
            skip_entries: Vec::new(),
            skip_commands: Vec::new(),
        }
    }
}

/// Why this program cannot go on with this data. A restart does not help.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Incompatible {
    /// The data, a snapshot or the log is above this program's level.
    #[error(
        "the data needs feature level {needed}, and this program knows up to {highest}: run a newer program, or restore a backup from before the raise"
    )]
    Level {
        /// The data's level.
        needed: Level,
        /// The program's highest.
        highest: Level,
    },
    /// A committed entry cannot be read whole.
    #[error(
        "log entry {index} is unreadable ({reason}): run the newest program of the cluster here. Only if no node can read it, start every node with `stoa serve --skip-entry {index}`"
    )]
    Entry {
        index: u64,
        /// What is wrong with it.
        reason: String,
    },
    /// The state machine panicked over a committed command.
    #[error(
        "command {command} of the log panicked ({message}). If another node has got past it, only this one is at fault: run that node's program here, and delete cluster/store in the data folder, which is rebuilt. If every node stops at it, start every node with `stoa serve --skip-command {command}`"
    )]
    Panic {
        command: CommandName,
        /// The message of the panic.
        message: String,
    },
    /// A command is to be skipped, but the rows have passed its entry without skipping it.
    #[error(
        "command {0} is to be skipped, but this node has got past it without skipping it. If no node has skipped it, start without `--skip-command {0}`. Otherwise this node's rows differ: remove it and add a new one with empty data"
    )]
    NotSkipped(CommandName),
    /// The state machine cannot load its rows.
    #[error(
        "the stored rows are unreadable ({0}): run the program that wrote them or a newer one, or restore a backup"
    )]
    Rows(String),
    /// The operator holds the data at a level at which this program does not serve.
    #[error(
        "this node holds its data at feature level {held}, and this program needs level {floor} or higher. To keep the level, run the previous program on all nodes: most voters with this one raise it in spite of the hold. To upgrade, run `stoa cluster level release --data` with this node's data directory, and start it again"
    )]
    Held {
        /// The data's level.
        held: Level,
        /// The program's lowest.
        floor: Level,
    },
}

/// The level's row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LevelRow {
    pub(crate) level: Level,
    /// The entry that raised it.
    pub(crate) index: u64,
}

impl LevelRow {
    pub(crate) fn read(view: &dyn View) -> Self {
        view.get(LEVEL_KEY).and_then(|row| postcard::from_bytes(&row).ok()).unwrap_or_default()
    }

    pub(crate) fn batch(self) -> io::Result<Batch> {
        let mut batch = Batch::new();
        batch.put(LEVEL_KEY.to_vec(), postcard::to_vec(&self).map_err(io::Error::other)?);
        Ok(batch)
    }
}

pub(crate) fn check(needed: Level, highest: Level) -> Result<(), Incompatible> {
    if needed > highest { Err(Incompatible::Level { needed, highest }) } else { Ok(()) }
}

/// In doubt it is held: a raise cannot be undone.
pub(crate) fn is_held(dir: &Path) -> bool {
    dir.join(HOLD_FILE).try_exists().unwrap_or(true)
}

/// Durably marks a data folder as needing a level. Call it before writing anything of that level.
pub(crate) fn mark(dir: &Path, level: Level) -> io::Result<()> {
    if level == Level::BASE {
        return Ok(());
    }
    let markers = dir.join(MARKER_DIR);
    fs::create_dir_all(markers.join(format!("{MARKER_PREFIX}{level}")))?;
    sync_dir(&markers)?;
    sync_dir(dir)
}

/// The highest level that a data folder is marked with.
pub(crate) fn marked(dir: &Path) -> io::Result<Level> {
    let mut files = match fs::read_dir(dir.join(MARKER_DIR)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Level::BASE),
        files => files?,
    };
    files.try_fold(Level::BASE, |highest, file| {
        let name = file?.file_name();
        let level = name.to_str().and_then(|name| name.strip_prefix(MARKER_PREFIX)?.parse().ok());
        Ok(highest.max(level.map_or(Level::BASE, Level)))
    })
}

/// Sets or removes the hold in a node's folder ([`crate::Config::dir`]), whether or not it runs.
///
/// # Errors
/// The folder does not exist, or the disk fails.
pub fn set_hold(dir: &Path, is_held: bool) -> io::Result<()> {
    let file = dir.join(HOLD_FILE);
    if is_held {
        return write_durably(&file, &[]);
    }
    match fs::remove_file(file) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => sync_dir(dir),
    }
}

/// The level of a running node.
pub(crate) struct LocalLevel {
    pub(crate) options: LevelOptions,
    pub(crate) dir: PathBuf,
    /// Becomes true when the node must stop, for whatever reason.
    pub(crate) failed: watch::Sender<bool>,
    transport: Arc<dyn Transport>,
    applied: AtomicU16,
    incompatible: OnceLock<Incompatible>,
}

impl LocalLevel {
    pub(crate) fn new(options: LevelOptions, dir: PathBuf, transport: Arc<dyn Transport>) -> Self {
        Self {
            options,
            dir,
            failed: watch::Sender::new(false),
            transport,
            applied: AtomicU16::new(0),
            incompatible: OnceLock::new(),
        }
    }

    /// The level of the visible rows.
    pub(crate) fn get(&self) -> Level {
        Level(self.applied.load(Ordering::Acquire))
    }

    pub(crate) fn publish(&self, level: Level) {
        self.applied.store(level.0, Ordering::Release);
    }

    /// Bars older programs from data and links before the rows reach a level. Stops the node if it
    /// is too old itself.
    pub(crate) fn enter(&self, level: Level) -> io::Result<()> {
        check(level, self.options.highest).map_err(|error| self.stop(error))?;
        self.transport.require_level(level);
        mark(&self.dir, level)
    }

    pub(crate) fn is_held(&self) -> bool {
        is_held(&self.dir)
    }

    pub(crate) fn is_below_floor(&self) -> bool {
        self.get() < self.options.floor
    }

    /// Fails the node, and returns the reason as an error to pass up.
    pub(crate) fn stop(&self, error: Incompatible) -> io::Error {
        let first = self.incompatible.get_or_init(|| error);
        self.failed.send_replace(true);
        io::Error::other(first.clone())
    }

    pub(crate) fn incompatible(&self) -> Option<Incompatible> {
        self.incompatible.get().cloned()
    }

    /// Stops the node at an unreadable entry, unless the operator said to skip it.
    pub(crate) fn skip_or_stop(&self, index: u64, reason: String) -> io::Result<()> {
        if !self.options.skip_entries.contains(&index) {
            return Err(self.stop(Incompatible::Entry { index, reason }));
        }
        // No finding: the operator has asked for it.
        tracing::warn!(index, reason, "skipping the unreadable part of a log entry");
        Ok(())
    }
}
