//! Opening a data folder: its parts are checked against each other, and mended where that loses
//! nothing.

use std::{
    io,
    path::{Path, PathBuf},
    thread,
};

use proto::{cluster::ClusterId, id::NodeId, level::Level};

use crate::{
    condition::{cluster_id, recovery::Marker},
    config::Config,
    error::{StartError, error_chain},
    file::remove_file_if_there,
    kept_backups::{self, Occasion},
    level::{self, Incompatible, LevelOptions, LevelRow},
    log::{self, EntryId, Log, LogError, LogLock, Salvage},
    member::node_id,
    owner,
    raft::{
        machine,
        snapshot::{Header, Snapshots},
        types::id_of,
    },
    store::Store,
};

/// What is open on disk.
pub(crate) struct OpenFolder {
    pub(crate) log: Log,
    pub(crate) store: Store,
    pub(crate) snapshots: Snapshots,
    /// The rows are rebuilt.
    pub(crate) is_remade: bool,
    /// The level of the rows.
    pub(crate) level: Level,
    pub(crate) cluster: Option<ClusterId>,
    pub(crate) marker: Marker,
    /// All data was discarded, because most voters had other rows.
    pub(crate) was_discarded: bool,
    /// Each file that was mended, and what was wrong with it.
    pub(crate) mended: Vec<String>,
}

/// The parts of a folder while they are checked.
struct Parts<'a> {
    config: &'a Config,
    /// The log's lock keeps a second process out of everything.
    lock: LogLock,
    /// The log, or what is wrong with it.
    log: Result<Log, String>,
    store: Store,
    snapshots: Snapshots,
    /// The newest header that was found, even in a part that was then refused.
    members: Option<Header>,
    /// It has writes that the cluster has lost, so no other node's data may replace its own.
    has_last_copy: bool,
    mended: Vec<String>,
}

/// Opens and checks a node's folder. It blocks.
pub(crate) fn open(config: &Config) -> Result<OpenFolder, StartError> {
    // Before the log: recovery would cut off records that it does not know.
    level::check(level::marked(&config.dir)?, config.level.highest)?;
    check_hold(&config.dir, &config.level)?;
    let mut parts = Parts::open(config)?;
    let checked = parts.check();
    if checked.is_err() {
        parts.store.close();
        parts.lose_log(String::new());
    }
    checked
}

/// Refuses a node's folder ([`crate::Config::dir`]) that is held below the floor. It writes
/// nothing, so the previous program can still run there.
///
/// # Errors
/// [`Incompatible::Held`], or the folder cannot be read.
pub fn check_hold(dir: &Path, options: &LevelOptions) -> Result<(), StartError> {
    let held = level::marked(dir)?;
    if held < options.floor && owner::has_data(dir)? && level::is_held(dir) {
        return Err(Incompatible::Held { held, floor: options.floor }.into());
    }
    Ok(())
}

impl<'a> Parts<'a> {
    fn open(config: &'a Config) -> Result<Self, StartError> {
        let lock = LogLock::acquire(&log_dir(config))?;
        let snapshots = Snapshots::open(&config.dir.join("snapshot"))?;
        let has_last_copy = match Marker::read(&config.dir) {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                return Err(StartError::Unmendable {
                    what: error.to_string(),
                    remedy: MARKER_REMEDY,
                });
            }
            marker => marker? == Marker::LostByCluster,
        };
        let had_store = Store::exists(&store_dir(config))?;

        // Each reads for a while.
        let (log, store) = thread::scope(|scope| {
            let store = scope.spawn(|| Store::open(&store_dir(config), config.store));
            (open_log(config, &lock), store.join())
        });
        let store = store.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        let log = match log {
            Err(error @ (LogError::Damaged { .. } | LogError::Gap { .. })) => {
                Err(error.to_string())
            }
            log => Ok(log?),
        };
        let (store, damage) = store.inspect_err(|_| drop(log.as_ref().map(Log::close_and_wait)))?;

        let path = store_dir(config).display().to_string();
        let has_entries = log.as_ref().is_ok_and(|log| log.bounds().1.is_some());
        let mended = match damage {
            Some(damage) => {
                // Finding: dataFault.
                tracing::warn!(%damage, "row store quarantined");
                vec![format!("{path} was rebuilt ({})", error_chain(&damage))]
            }
            None if has_entries && !had_store => {
                vec![format!("{path} or its file CURRENT was missing")]
            }
            None => Vec::new(),
        };
        Ok(Self { config, lock, log, store, snapshots, members: None, has_last_copy, mended })
    }

    fn check(&mut self) -> Result<OpenFolder, StartError> {
        let Config { dir, node, .. } = self.config;
        let mut cluster = self.check_cluster()?;
        level::check(self.store.read(LevelRow::read)?.level, self.config.level.highest)?;
        let header = self.store.read(machine::header)?;
        owner::claim(dir, *node, only_member(&header))?;
        self.members =
            self.snapshots.header().into_iter().chain([header]).max_by_key(|header| header.last);

        let was_discarded = Marker::read(dir)? == Marker::Discard;
        if was_discarded {
            let kept = self.keep_outvoted_rows()?;
            self.discard_all(format!("the rows differed from those of most voters, and {kept}"))?;
        }
        self.check_snapshot(cluster)?;
        self.check_log(cluster.is_some())?;
        let log = self.mend_log(&mut cluster)?;

        // The file is written before the log is told, but may come after the rows.
        let path = dir.join(cluster_id::FILE);
        let was_written = log.cluster().is_some() || path.exists();
        if let Some(cluster) = cluster
            && cluster_id::write_file(dir, cluster)?
            && was_written
        {
            self.mended.push(format!("{} was wrong or missing", path.display()));
        }
        if self.config.accepts_lost_log && !self.has_last_copy && self.base()?.is_some() {
            Marker::Absent.write(dir)?;
        }

        let is_remade = self.applied()?.is_none() && log.bounds().1.is_some();
        if is_remade {
            tracing::info!(
                entries = log.bounds().1.map(|last| last.index),
                "row store is empty; rebuilding it from snapshot and log before serving"
            );
        }
        Ok(OpenFolder {
            log,
            store: self.store.clone(),
            snapshots: self.snapshots.clone(),
            is_remade,
            level: self.store.read(LevelRow::read)?.level,
            cluster,
            marker: Marker::read(dir)?,
            was_discarded,
            mended: std::mem::take(&mut self.mended),
        })
    }

    /// Finds whose folder this is, and drops the parts of any other cluster.
    fn check_cluster(&mut self) -> Result<Option<ClusterId>, StartError> {
        let config = self.config;
        let parts = [
            (config.dir.join(cluster_id::FILE), cluster_id::read_file(&config.dir)),
            (log_dir(config), self.log.as_ref().ok().and_then(Log::cluster)),
            (store_dir(config), self.store.read(cluster_id::read)?.map(|identity| identity.id)),
            (self.snapshots.path(), self.snapshots.cluster_at_start()),
        ];
        let mut ids: Vec<_> = parts.iter().filter_map(|(_, id)| *id).collect();
        // A snapshot is kept only after the rows have taken it, so its id alone is not this node's.
        if ids.len() == 1
            && self.snapshots.cluster_at_start().is_some()
            && self.applied()?.is_some()
        {
            ids.clear();
        }
        let own = cluster_id::most_common(&ids).map_err(|_| {
            let named = parts.iter().filter_map(|(path, id)| {
                Some(format!("{} has cluster {}", path.display(), (*id)?))
            });
            StartError::Unmendable {
                what: format!(
                    "the data belongs to two clusters: {}",
                    named.collect::<Vec<_>>().join(", ")
                ),
                remedy: "Delete what belongs to the wrong one",
            }
        })?;

        let [_, log, store, snapshot] = parts.map(|(path, id)| {
            id.filter(|id| Some(*id) != own)
                .map(|id| format!("{} belonged to cluster {id}", path.display()))
        });
        if let Some(what) = log {
            self.lose_log(what);
        }
        if let Some(what) = store {
            self.discard_rows()?;
            self.mended.push(what);
        }
        if let Some(what) = snapshot {
            self.snapshots.remove()?;
            self.mended.push(what);
        }
        Ok(own)
    }

    /// Reads the snapshot whole if the rows are to be made of it, and removes it if it is damaged.
    fn check_snapshot(&mut self, cluster: Option<ClusterId>) -> Result<(), StartError> {
        if self.snapshot_end() > self.applied()? {
            let _noted = self.snapshots.open_verified(cluster);
        }
        let damage = self.snapshots.damage();

        let purged = self.log.as_ref().ok().and_then(|log| log.bounds().0);
        let sound_end = self.snapshot_end().filter(|_| damage.is_none());
        if index(purged) > index(self.applied()?).max(index(sound_end)) {
            let snapshot = damage.unwrap_or_else(|| {
                format!("{} is missing or old", self.snapshots.path().display())
            });
            let what = format!(
                "{} is behind the beginning of the log, and {snapshot}",
                store_dir(self.config).display()
            );
            if !self.may_recover()? {
                return Err(StartError::Unmendable { what, remedy: self.last_remedy() });
            }
            return self.discard_all(what);
        }

        if let Some(what) = damage {
            self.snapshots.remove()?;
            self.mended.push(what);
        } else if index(sound_end) < index(purged) {
            self.mended.push(format!("{} was missing or old", self.snapshots.path().display()));
        }
        if index(self.snapshot_end()) < index(purged) {
            self.snapshots.build(&self.store)?;
        }
        Ok(())
    }

    /// Drops the log if it cannot be the one that the rows were made of.
    fn check_log(&mut self, has_cluster: bool) -> Result<(), StartError> {
        let Ok(log) = &self.log else { return Ok(()) };
        let base = self.base()?;
        let (vote, (_, last)) = (log.vote(), log.bounds());
        let at_base = base.and_then(|base| log.read(base.index..base.index + 1, 0).ok()?.pop());

        let is_behind = index(last) < index(base);
        // Raft stores a leader's vote before its entries, and a restore begins a later term.
        let has_vote = vote
            .zip(base)
            .is_some_and(|(vote, base)| (vote.term, vote.node) >= (base.term, base.node));
        let is_restored =
            last.is_none() && vote.zip(base).is_some_and(|(vote, base)| vote.term > base.term);
        // Only a follower takes rows from a snapshot, or applies what its own disk lacks yet.
        let may_be_behind = has_vote && (is_restored || self.has_other_voters());

        let path = log_dir(self.config).display().to_string();
        let problem = if let Some(entry) = log.damaged_entry() {
            format!("entry {} in {} is unreadable", entry.index, entry.path.display())
        } else if vote.is_none()
            && (base.is_some() || has_cluster)
            && matches!(Marker::read(&self.config.dir)?, Marker::Absent | Marker::LostByCluster)
        {
            format!("{path} is missing or empty")
        } else if is_behind && !may_be_behind {
            format!("{path} ends before the rows, so it is old or cut short")
        } else if at_base.is_some_and(|entry| Some(entry.id) != base) {
            format!("{path} has other entries than those that the rows were made of")
        } else {
            // A crash can leave it so, but a log that was put back or cut short looks the same.
            if is_behind && !is_restored && self.may_recover()? {
                // Finding: dataFault, or the node refuses to start.
                tracing::warn!(path, "the log ends before the rows");
                Marker::Recovering.write(&self.config.dir)?;
            }
            // Raft will begin the log behind the rows, so a snapshot must reach as far.
            if is_behind && self.snapshot_end() < base {
                self.snapshots.build(&self.store)?;
            }
            return Ok(());
        };
        self.lose_log(problem);
        Ok(())
    }

    /// Returns the log, after it has replaced one that was dropped.
    fn mend_log(&mut self, cluster: &mut Option<ClusterId>) -> Result<Log, StartError> {
        let what = match &self.log {
            Ok(log) => return Ok(log.clone()),
            Err(what) => what.clone(),
        };
        let (config, base) = (self.config, self.base()?);
        let saved = log::salvage(&log_dir(config), config.log, base)?;
        let is_foreign = saved.cluster.zip(*cluster).is_some_and(|(found, own)| found != own);
        let is_discarded = Marker::read(&config.dir)? == Marker::Discard;
        let saved = if is_foreign { Salvage::default() } else { saved };
        // A log that was never written to has all of nothing.
        let tail = saved.tail.filter(|_| saved.vote.is_some() && !is_discarded);

        if is_discarded || self.may_recover()? {
            // Even with every entry, the last vote may be lost.
            if !is_discarded {
                Marker::Recovering.write(&config.dir)?;
            }
        } else if config.accepts_lost_log {
            // No finding: the operator has asked for it.
            tracing::warn!(what, "going on without the log, as asked");
        } else if self.has_other_voters() || (base.is_none() && tail.is_none()) {
            return Err(StartError::Unmendable { what, remedy: self.last_remedy() });
        } else if tail.is_none() {
            return Err(StartError::Unmendable { what, remedy: LOST_LOG_REMEDY });
        }

        if self.snapshot_end() < base {
            self.snapshots.build(&self.store)?;
        }
        let is_void =
            base.is_none() && tail.is_none() && Marker::read(&config.dir)? == Marker::Absent;
        if is_void {
            // Nothing is left of the cluster, so the node begins as a new one.
            remove_file_if_there(&config.dir.join(cluster_id::FILE))?;
            *cluster = None;
        }
        let vote = saved.vote.filter(|_| !is_void);
        log::write_replacement(&log_dir(config), base, Salvage { vote, cluster: *cluster, tail })?;
        let log = open_log(config, &self.lock)?;
        self.log = Ok(log.clone());
        if is_discarded {
            Marker::Recovering.write(&config.dir)?;
        }
        self.mended.push(what);
        Ok(log)
    }

    /// Keeps rows that are about to be discarded, since they may be the last copy of something.
    /// Returns where they are, in words.
    fn keep_outvoted_rows(&self) -> Result<String, StartError> {
        let set_aside = format!("are kept in {}/damaged", store_dir(self.config).display());
        let Some(applied) = self.applied()? else { return Ok(set_aside) };
        let occasion = Occasion::Outvoted(applied.index);
        Ok(match kept_backups::write(&self.store, &self.config.dir, occasion) {
            Ok(path) => format!("are kept in {}, which `stoa restore` reads", path.display()),
            Err(error) => format!("{set_aside}; no backup could be made ({})", error_chain(&error)),
        })
    }

    /// Has the node take everything from the others again.
    fn discard_all(&mut self, what: String) -> Result<(), StartError> {
        // It stays until the log is replaced, so that a crash in between leaves no half.
        Marker::Discard.write(&self.config.dir)?;
        self.discard_rows()?;
        self.snapshots.remove()?;
        self.lose_log(what);
        Ok(())
    }

    fn discard_rows(&mut self) -> Result<(), StartError> {
        self.store.close();
        Store::condemn(&store_dir(self.config))?;
        (self.store, _) = Store::open(&store_dir(self.config), self.config.store)?;
        Ok(())
    }

    fn lose_log(&mut self, what: String) {
        if let Ok(log) = std::mem::replace(&mut self.log, Err(what)) {
            // It is not written to again.
            let _failed = log.close_and_wait();
        }
    }

    /// Whether other voters can give back what this node has lost.
    fn may_recover(&self) -> io::Result<bool> {
        let has_witnesses = self.has_other_voters() && !self.has_last_copy;
        Ok(has_witnesses || Marker::read(&self.config.dir)? == Marker::Recovering)
    }

    /// False also if neither the rows nor a snapshot tell: an only voter would wait for ever.
    fn has_other_voters(&self) -> bool {
        let me = u64::from(self.config.node.0);
        let mut voters = self.members.iter().flat_map(|header| header.membership.voter_ids());
        voters.any(|voter| voter != me)
    }

    fn last_remedy(&self) -> &'static str {
        if self.has_last_copy {
            "This node has writes that the cluster has lost, so copy its data folder first. Start it once with `--accept-lost-log` to back up its rows, or remove it and add it again with an empty data folder"
        } else if self.has_other_voters() {
            "Remove this node, and add it again with an empty data folder"
        } else {
            "Restore a backup. If the cluster has other voters, remove this node instead, and add it again with an empty data folder"
        }
    }

    fn applied(&self) -> Result<Option<EntryId>, StartError> {
        Ok(self.store.read(machine::header)?.last.map(id_of))
    }

    fn snapshot_end(&self) -> Option<EntryId> {
        self.snapshots.header()?.last.map(id_of)
    }

    /// The last entry that the node has without its log.
    fn base(&self) -> Result<Option<EntryId>, StartError> {
        Ok(self.applied()?.max(self.snapshot_end()))
    }
}

const MARKER_REMEDY: &str = "It may have said that this node has the last copy of some writes. Keep a copy of the data folder, and replace the node.";
const LOST_LOG_REMEDY: &str = "Put the right files back, or restore a backup. To go on from the rows instead, which may lack the last seconds before the node stopped, start it once with `--accept-lost-log`";

fn only_member(header: &Header) -> Option<NodeId> {
    let mut members = header.membership.nodes().map(|(node, _)| node_id(*node));
    members.next().filter(|_| members.next().is_none())
}

fn open_log(config: &Config, lock: &LogLock) -> Result<Log, LogError> {
    Log::open_locked(config.time, &log_dir(config), config.log, lock.clone())
}

fn log_dir(config: &Config) -> PathBuf {
    config.dir.join("log")
}

fn store_dir(config: &Config) -> PathBuf {
    config.dir.join("store")
}

fn index(id: Option<EntryId>) -> Option<u64> {
    id.map(|id| id.index)
}
