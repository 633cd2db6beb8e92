//! Backup verification, and restoring a backup as the first node of a new cluster.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, BufReader, Read},
    path::Path,
};

use openraft::Membership;
use proto::{
    cluster::ClusterIdentity,
    id::NodeId,
    level::{Level, Rule},
    store::{Batch, Memory, RESTORED_AT_KEY, View, space},
    time::LogTime,
};
use tokio::sync::oneshot;

use crate::{
    clock,
    condition::cluster_id,
    error::StartError,
    file::{remove_dir_if_there, rename_durably},
    level,
    log::{self, EntryId, Log, Vote},
    member::Member,
    owner,
    raft::{
        machine,
        snapshot::{Header, Snapshots, inspect},
        types::{StoredMembership, id_of},
    },
    store::{self, Store},
};

/// What a backup has proved to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupSummary {
    /// The last log entry in it.
    pub index: Option<u64>,
    /// The log time of that entry.
    pub at: LogTime,
    /// The feature level of its rows.
    pub level: Level,
    /// Its cluster; `None` without `Rule::ClusterId`.
    pub identity: Option<ClusterIdentity>,
    /// The sum over its rows. All nodes have the same after the same entry.
    pub sum: u64,
}

/// Makes a data folder from a backup: a new cluster of this one node, which others may then join
/// under ids that were never used. Returns the identity of that cluster, if the backup had one.
///
/// The folder is built beside `dir` and then renamed, so no node can start from half of it.
///
/// # Errors
/// The folder has data, or the backup is damaged, cut or above this program's level.
pub fn restore(
    backup: impl Read,
    dir: &Path,
    node: NodeId,
    member: Member,
) -> Result<Option<ClusterIdentity>, StartError> {
    restore_amended(backup, dir, node, member, |_, _| Ok(Batch::new()))
}

/// What [`restore_amended`] tells its caller, beside the backup's rows.
#[derive(Clone, Copy, Debug)]
pub struct Restoring {
    /// The backup's feature level.
    pub level: Level,
    /// The backup's log time.
    pub backed_up_at: LogTime,
    /// The time of the restore.
    pub now: LogTime,
    /// Random bits, from which the changes can make new secrets.
    pub random: u128,
}

/// As [`restore`], with changes that `amend` makes of the backup's rows.
///
/// # Errors
/// As [`restore`], or that of `amend`.
pub fn restore_amended(
    backup: impl Read,
    dir: &Path,
    node: NodeId,
    member: Member,
    amend: impl FnOnce(&dyn View, Restoring) -> io::Result<Batch>,
) -> Result<Option<ClusterIdentity>, StartError> {
    if dir.exists() && fs::read_dir(dir)?.next().is_some() {
        return Err(StartError::NotEmpty(dir.to_owned()));
    }

    let unfinished = dir.with_added_extension("restoring");
    remove_dir_if_there(&unfinished)?;
    let restored = restore_into(backup, &unfinished, node, member, amend);
    // What stays is removed by the next try.
    let identity = restored.inspect_err(|_| drop(fs::remove_dir_all(&unfinished)))?;
    rename_durably(&unfinished, dir)?;
    Ok(identity)
}

fn restore_into(
    mut backup: impl Read,
    dir: &Path,
    node: NodeId,
    member: Member,
    amend: impl FnOnce(&dyn View, Restoring) -> io::Result<Batch>,
) -> Result<Option<ClusterIdentity>, StartError> {
    let id = u64::from(node.0);
    let mut magic = [0; 8];
    backup.read_exact(&mut magic)?;
    let needed = store::row_file::read_level(&magic[..])?;
    level::check(needed, Level::MAX)?;
    level::mark(dir, needed)?;
    let (store, _) = Store::open(&dir.join("store"), store::Options::default())?;
    let header: Header = store.import(BufReader::new(magic.chain(backup)))?;
    if store.read(|view| machine::is_used(view, id))? && !is_member(&header, id) {
        return Err(StartError::Bootstrap("the node id was used and removed before".into()));
    }
    let nodes = BTreeMap::from([(id, member)]);
    let voters = vec![std::iter::once(id).collect()];
    let membership =
        Membership::new(voters, nodes).map_err(|error| StartError::Bootstrap(error.to_string()))?;
    let membership = StoredMembership::new(header.last, membership);
    let header = Header { membership, ..header };
    let now = LogTime(clock::unix_ms());
    let backed_up_at = LogTime(header.at);
    let restoring = Restoring { level: needed, backed_up_at, now, random: rand::random() };
    let mut batch = store.read(|rows| amend(rows, restoring))??;
    machine::put_header(&mut batch, &header).map_err(io::Error::other)?;
    machine::put_used(&mut batch, id);
    // Chat's sync cursors then carry this time, which nodes below the level could not read.
    if needed.has(Rule::ResyncAfterRestore) {
        batch.put(RESTORED_AT_KEY.to_vec(), now.0.to_be_bytes().to_vec());
    }
    store.commit(batch)?;

    let last = header.last.map_or_else(EntryId::default, id_of);
    let identity = store.read(cluster_id::read)?;
    let identity = identity.map(|old| old.restored_as(cluster_id::draw(), last.index));
    if let Some(identity) = &identity {
        store.commit(cluster_id::batch(identity)?)?;
        cluster_id::write_file(dir, identity.id)?;
    }
    store.flush()?;
    owner::claim(dir, node, None)?;
    Snapshots::open(&dir.join("snapshot"))?.build(&store)?;
    store.close();

    // The new log goes on behind the old one's last entry, in a later term than any it can have
    // known.
    let log = Log::open(&dir.join("log"), log::Options::default())?;
    let vote = Vote { term: last.term.saturating_add(1), node: id, committed: false };
    let (done, saved) = oneshot::channel();
    log.blocking_save_vote(vote, Box::new(move |outcome| drop(done.send(outcome))))?;
    saved.blocking_recv().map_err(io::Error::other)??;
    log.close_and_wait()?;
    Ok(identity)
}

fn is_member(header: &Header, id: u64) -> bool {
    header.membership.nodes().any(|(node, _)| *node == id)
}

/// The id of the node that a backup becomes: the `configured` one, or else 1, or else a fresh one
/// if node 1 was removed.
///
/// # Errors
/// The configured id was removed from that cluster, or the backup is damaged.
pub fn restored_id(backup: &Path, configured: Option<NodeId>) -> Result<NodeId, StartError> {
    let rows = read_rows(backup, |key| key.first() == Some(&space::CLUSTER))?;
    let wanted = configured.unwrap_or(NodeId(1));
    let id = u64::from(wanted.0);
    if !machine::is_used(&rows, id) || is_member(&machine::header(&rows), id) {
        return Ok(wanted);
    }

    let fresh = machine::highest_used_id(&rows).0.saturating_add(1);
    if configured.is_some() {
        let cause =
            format!("the node id {id} was used and removed before; set cluster.node to {fresh}");
        return Err(StartError::Bootstrap(cause));
    }
    Ok(NodeId(fresh))
}

/// Reads a backup to its end and says up to which index it goes.
///
/// # Errors
/// It is damaged or cut.
pub fn verify(backup: &Path) -> Result<Option<u64>, StartError> {
    Ok(describe(File::open(backup)?)?.index)
}

/// Reads a backup to its end, and compares its rows with their sum.
///
/// # Errors
/// It is damaged or cut.
pub fn describe(backup: impl Read) -> Result<BackupSummary, StartError> {
    let found = inspect(BufReader::new(backup))?;
    Ok(BackupSummary {
        index: found.header.last.map(|last| last.index),
        at: LogTime(found.header.at),
        level: found.level,
        identity: found.identity,
        sum: found.totals.hash(),
    })
}

/// Reads a backup to its end, and returns the rows whose keys are wanted.
///
/// # Errors
/// It is damaged or cut, or above this program's level.
pub fn read_rows(backup: &Path, is_wanted: impl Fn(&[u8]) -> bool) -> Result<Memory, StartError> {
    level::check(store::row_file::read_level(File::open(backup)?)?, Level::MAX)?;
    let file = BufReader::new(File::open(backup)?);
    let (mut reader, _) = store::row_file::FrameReader::begin::<Header>(file)?;

    let mut wanted = Memory::default();
    while let Some(rows) = reader.rows()? {
        let mut batch = Batch::new();
        for (key, value) in rows.into_iter().filter(|(key, _)| is_wanted(key)) {
            if let Some(value) = value {
                batch.put(key.to_vec(), value.to_vec());
            }
        }
        wanted.write(batch);
    }
    Ok(wanted)
}
