//! The apply thread: runs committed log entries through the hosted [`StateMachine`], and writes its
//! changes to the rows of the [`Store`] (decisions 3 and 18 in `docs/decisions`).
//!
//! ```text
//! openraft --entries--> MachineHost --a round, or a snapshot--> Applier --> rows, then events
//! ```
//!
//! An entry is blank, a membership, a command of the cluster itself (raise the feature level, set
//! the cluster's id, reset log time), or a batch of commands for the state machine. A *round* is
//! the entries that are ready at once, up to [`ROUND_ENTRIES_MAX`] or the next index that 256
//! divides. Each command sees the writes of those before it. The [`Header`] says how far the rows
//! are: the last entry, the membership and the log time.
//!
//! # Invariants
//! - All nodes make the same rows of the same entries. So time and feature level come from the log,
//!   and only a reset sets log time back. A node that cannot read a command, panics over it, or is
//!   too old for a level stops: it cannot know that the others fail too. Only the operator can
//!   skip, on every node: what is unreadable with `--skip-entry`, and a panic with
//!   `--skip-command`. A command that the state machine merely refuses has an ordinary outcome.
//! - A round and its header become visible together, or not at all. So after a crash the log is
//!   replayed from exactly where the rows are.
//! - A round's events leave after its rows are visible, so a caller can read its own write. The
//!   replay at startup emits none.
//!
//! # Example
//! The rows are at entry 9, time 500 and level 4, and three entries make one round:
//!
//! ```text
//! entry   leader's time   holds           effect
//! 10      520             commands a, b   run at time 520 and level 4
//! 11      530             raise to 5      writes the level's row; no event
//! 12      510             command c       runs at time 530 and level 5
//! ```
//!
//! Readers go from entry 9 straight to 12. Then every node emits the events of a, b and c. Only on
//! the node that proposed a command does its event have the *tag*, by which the waiting caller is
//! found.

use std::{
    fs::File,
    io::{self, BufReader},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use futures_util::{FutureExt, Stream, StreamExt};
use openraft::{
    EntryPayload, OptionalSend, Snapshot,
    storage::{EntryResponder, RaftStateMachine},
    vote::leader_id_adv::LeaderId,
};
use parking_lot::Mutex;
use platform_runtime::background;
use proto::{
    cluster::ClusterIdentity,
    id::NodeId,
    level::{Level, Rule},
    store::{Batch, Direction, RESTORED_AT_KEY, ScanControl, View, after_prefix, space},
    time::LogTime,
};
use tokio::sync::{mpsc, oneshot, watch};

use super::{
    snapshot::{Builder, Header, SnapshotFile, Snapshots},
    types::{
        self, CommandBatch, LogId, RaftEntry, SnapshotMeta, StoredMembership, Types, WriteError,
    },
};
use crate::{
    AppliedCommand, Event, StateMachine, Unreadable,
    clock::TimeSource,
    condition::{NodeCondition, cluster_id, sums::is_checkpoint},
    error::ProposeError,
    level::{Incompatible, LevelRow, LocalLevel},
    lineage::Lineage,
    member::{Member, node_id},
    pending_proposals::{Leadership, PendingProposals},
    queue_worker::{self, QueueWorker, WorkerHandle},
    skip::{CommandName, catch_panic},
    store::{POSITION_KEY, Store, StoreError, WriteBatch, row_file},
};

const MEMBERSHIP_KEY: &[u8] = &[space::CLUSTER, b'm'];
/// The prefix of a row for each node id that was ever a member's. A wiped node has forgotten its
/// votes, and must not come back under its old id.
const USED_PREFIX: &[u8] = &[space::CLUSTER, b'u'];
/// The most entries in one round.
const ROUND_ENTRIES_MAX: usize = 64;

type CommittedLeader = openraft::type_config::alias::CommittedLeaderIdOf<Types>;
type RaftSnapshot = Snapshot<CommittedLeader, u64, Member, SnapshotFile>;

/// Reads how far the rows are. Empty rows give an empty header.
pub(crate) fn header(view: &dyn View) -> Header {
    let (last, at) = view
        .get(POSITION_KEY)
        .and_then(|value| postcard::from_bytes(&value).ok())
        .unwrap_or_default();
    let membership = view
        .get(MEMBERSHIP_KEY)
        .and_then(|value| postcard::from_bytes(&value).ok())
        .unwrap_or_default();
    Header { last, membership, at }
}

/// Writes the last entry's id and the log time: the part of a header that every round changes.
fn put_position(batch: &mut Batch, header: &Header) -> Result<(), WriteError> {
    batch.put(POSITION_KEY.to_vec(), postcard::to_vec(&(header.last, header.at))?);
    Ok(())
}

/// Writes a whole header.
pub(crate) fn put_header(batch: &mut Batch, header: &Header) -> Result<(), WriteError> {
    put_position(batch, header)?;
    batch.put(MEMBERSHIP_KEY.to_vec(), postcard::to_vec(&header.membership)?);
    Ok(())
}

/// The rows of a header whose membership is new, which also mark its nodes' ids as used.
fn membership_rows(header: &Header) -> Result<Batch, WriteError> {
    let mut batch = Batch::new();
    header.membership.nodes().for_each(|(node, _)| put_used(&mut batch, *node));
    put_header(&mut batch, header)?;
    Ok(batch)
}

/// Whether an id was ever a member's.
pub(crate) fn is_used(view: &dyn View, node: u64) -> bool {
    view.get(&used_key(node)).is_some()
}

/// The highest id that was ever a member's.
#[must_use]
pub fn highest_used_id(view: &dyn View) -> NodeId {
    let mut highest = 0;
    view.scan(USED_PREFIX, &after_prefix(USED_PREFIX), Direction::Down, &mut |key, _| {
        highest = key.last_chunk().map_or(0, |id| u64::from_be_bytes(*id));
        ScanControl::Stop
    });
    node_id(highest)
}

/// Notes that an id was given out.
pub(crate) fn put_used(batch: &mut Batch, node: u64) {
    batch.put(used_key(node), Vec::new());
}

fn used_key(node: u64) -> Vec<u8> {
    [USED_PREFIX, &node.to_be_bytes()].concat()
}

enum ApplierTask {
    Apply { entries: Vec<RaftEntry>, done: oneshot::Sender<io::Result<()>> },
    Install { file: SnapshotFile, done: oneshot::Sender<io::Result<()>> },
}

/// The state machine as openraft sees it: hands each task to the [`Applier`], and waits for it.
pub(crate) struct MachineHost {
    tasks: mpsc::Sender<ApplierTask>,
    shared_header: Arc<Mutex<Header>>,
    store: Store,
    snapshots: Snapshots,
}

/// The parts of the node that the apply thread uses. `O` is the outcome of a command.
pub(crate) struct ApplierParts<O> {
    pub(crate) store: Store,
    pub(crate) snapshots: Snapshots,
    /// The batches that this node has proposed and not yet seen applied.
    pub(crate) pending: Arc<PendingProposals>,
    /// Gets the events of each round. While it is full, applying waits.
    pub(crate) events: mpsc::Sender<Vec<Event<O>>>,
    /// The index that was applied last.
    pub(crate) applied: watch::Sender<Option<u64>>,
    /// False during log replay at startup, which emits no events.
    pub(crate) live: Arc<AtomicBool>,
    /// This node's feature level, the operator's skips, and the means to stop the node.
    pub(crate) level: Arc<LocalLevel>,
    /// Is called with the log time of what is applied.
    pub(crate) on_log_time: Box<dyn Fn(u64) + Send + Sync>,
    /// The cluster's id and the checksums of the rows, by which nodes check each other's data.
    pub(crate) condition: Arc<NodeCondition>,
}

impl<O> ApplierParts<O> {
    /// Announces the last applied entry, and records the checksum of the rows after it.
    fn publish_applied(&self, last: Option<LogId>, lineage: &Arc<Lineage>) {
        if let Some(last) = last {
            let sum = (types::id_of(last), self.store.totals().hash());
            self.condition.on_applied(sum, Arc::clone(lineage));
        }
        self.applied.send_replace(last.map(|last| last.index));
    }
}

/// The state of the apply thread.
struct Applier<M: StateMachine> {
    machine: M,
    parts: ApplierParts<M::Outcome>,
    shared_header: Arc<Mutex<Header>>,
    lineage: Arc<Lineage>,
    queue: mpsc::Receiver<ApplierTask>,
}

/// Loads `machine` from the stored rows, and starts the apply thread.
pub(crate) fn start<M: StateMachine>(
    time: TimeSource,
    machine: M,
    parts: ApplierParts<M::Outcome>,
) -> Result<(MachineHost, WorkerHandle), StoreError> {
    let header = parts.store.read(header)?;
    let shared_header = Arc::new(Mutex::new(header));
    let (tasks, queue) = mpsc::channel(4);
    let host = MachineHost {
        tasks,
        shared_header: Arc::clone(&shared_header),
        store: parts.store.clone(),
        snapshots: parts.snapshots.clone(),
    };

    let mut applier = Applier { machine, parts, shared_header, lineage: Arc::default(), queue };
    applier.load_from_rows()?;
    Ok((host, queue_worker::spawn("apply", time, applier)?))
}

impl<M: StateMachine> QueueWorker for Applier<M> {
    type Task = ApplierTask;

    fn queue(&mut self) -> &mut mpsc::Receiver<ApplierTask> {
        &mut self.queue
    }

    fn work(mut self, task: ApplierTask) -> Option<Self> {
        // openraft waits for each answer unless it is shutting down.
        let _gone = match task {
            ApplierTask::Apply { entries, done } => {
                done.send(self.apply(entries).map_err(io::Error::other))
            }
            ApplierTask::Install { file, done } => {
                done.send(self.install(&file).map_err(io::Error::other))
            }
        };
        Some(self)
    }
}

impl<M: StateMachine> Applier<M> {
    /// Brings all that is kept in memory in line with the rows, at startup and after a snapshot.
    fn load_from_rows(&mut self) -> Result<(), StoreError> {
        let Self { machine, parts, shared_header, lineage, .. } = self;
        *lineage = Arc::new(parts.store.read(Lineage::read)?);
        let level = parts.store.read(LevelRow::read)?.level;
        parts.level.enter(level)?;
        if let Some(identity) = parts.store.read(cluster_id::read)? {
            parts.condition.claim(identity.id)?;
            parts.condition.state.lock().identity = Some(identity);
        }

        let restored = parts.store.read(|view| catch_panic(|| machine.restore(view)))?;
        let restored = restored.unwrap_or_else(|message| Err(Unreadable(message)));
        restored.map_err(|Unreadable(reason)| parts.level.stop(Incompatible::Rows(reason)))?;

        machine.on_visible(LogTime(shared_header.lock().at));
        parts.level.publish(level);
        (parts.on_log_time)(shared_header.lock().at);

        // If these rows have applied a command that is to be skipped, they differ from the rows of
        // the nodes that skip it.
        let index = shared_header.lock().last.map(|last| last.index);
        for &command in &parts.level.options.skip_commands {
            if index >= Some(command.index)
                && !parts.store.read(|view| command.was_skipped(view))?
            {
                return Err(parts.level.stop(Incompatible::NotSkipped(command)).into());
            }
        }
        parts.publish_applied(shared_header.lock().last, lineage);
        Ok(())
    }

    /// Applies one round. After an error none of its events is sent.
    fn apply(&mut self, entries: Vec<RaftEntry>) -> Result<(), StoreError> {
        let Self { machine, parts, shared_header, lineage, .. } = self;
        if let Some(error) = parts.level.incompatible() {
            return Err(io::Error::other(error).into());
        }

        let mut header = shared_header.lock().clone();
        let mut level = parts.level.get();
        let live = parts.live.load(Ordering::Acquire);
        let mut was_reset = false;
        let events = parts.store.change(|draft| {
            let mut events = Vec::new();
            for entry in entries {
                header.last = Some(entry.log_id);
                note_reign(draft, lineage, level, &entry)?;
                match entry.payload {
                    EntryPayload::Blank => {}
                    EntryPayload::Membership(membership) => {
                        header.membership = StoredMembership::new(Some(entry.log_id), membership);
                        draft.take(membership_rows(&header).map_err(io::Error::other)?);
                    }
                    EntryPayload::Normal(reset) if reset.resets_time() => {
                        was_reset = true;
                        draft.take(reset_time(&mut header, reset.at));
                    }
                    EntryPayload::Normal(commands) => {
                        header.at = header.at.max(commands.at);
                        let index = entry.log_id.index;
                        if apply_cluster_command(parts, draft, &mut level, index, &commands)? {
                            continue;
                        }
                        let context = EntryContext { index, at: LogTime(header.at), level };
                        run_commands(machine, parts, draft, &mut events, context, &commands)?;
                    }
                }
            }

            let mut position = Batch::new();
            put_position(&mut position, &header).map_err(io::Error::other)?;
            draft.take(position);
            Ok(events)
        })?;

        // The rows are visible. Memory follows before the index is announced, so that a task which
        // waits for the index finds both up to date.
        machine.on_visible(LogTime(header.at));
        let last = header.last;
        let leader = header.last.map(|last| *last.committed_leader_id());
        (parts.on_log_time)(header.at);
        *shared_header.lock() = header;
        parts.level.publish(level);
        if level.has(Rule::ClusterId) && parts.condition.state.lock().identity.is_none() {
            let identity = parts.store.read(cluster_id::read)?;
            parts.condition.state.lock().identity = identity;
        }
        parts.publish_applied(last, lineage);

        // No entry of an earlier leader can follow this one. So proposals that went to such a
        // leader and are still pending are lost, and can safely be sent again.
        if let Some(LeaderId { term, node_id: node }) = leader {
            parts.pending.on_leader_change(Leadership { term, node });
        }
        if live && !events.is_empty() {
            // This fails only while the node is stopping.
            let _gone = parts.events.blocking_send(events);
        }
        if was_reset { self.start_afresh() } else { Ok(()) }
    }

    /// Replaces all rows by a snapshot from the leader. The entries that it covers get no events,
    /// only one [`Event::Restored`]. This node's proposals among them time out with an unknown
    /// outcome.
    fn install(&mut self, file: &SnapshotFile) -> Result<(), StoreError> {
        // Before any row changes, stop if this program is too old, and bar older ones from the
        // data.
        self.parts.level.enter(row_file::read_level(File::open(&file.path)?)?)?;
        let header: Header =
            self.parts.store.import(BufReader::new(background::open(&file.path)?))?;

        // The file is kept only after the import, so that a node which crashes in between asks for
        // the snapshot again.
        self.parts.snapshots.keep(&file.path, &header)?;
        *self.shared_header.lock() = header;
        self.start_afresh()
    }

    /// Loads the state again, and has all who follow the events do the same.
    fn start_afresh(&mut self) -> Result<(), StoreError> {
        self.load_from_rows()?;
        if self.parts.live.load(Ordering::Acquire) {
            let index = self.shared_header.lock().last.map(|last| last.index);
            let restored = Event::Restored { index: index.unwrap_or_default() };
            let _gone = self.parts.events.blocking_send(vec![restored]);
        }
        Ok(())
    }
}

/// Adds an entry to the lineage, which changes twice in each leadership.
fn note_reign(
    draft: &mut WriteBatch<'_>,
    lineage: &mut Arc<Lineage>,
    level: Level,
    entry: &RaftEntry,
) -> io::Result<()> {
    let id = types::id_of(entry.log_id);
    if level.has(Rule::Lineage) && !lineage.covers(id) {
        Arc::make_mut(lineage).note(id, types::digest(entry));
        draft.take(lineage.batch()?);
    }
    Ok(())
}

/// Sets log time back, and returns the row that makes devices drop their cursors, which hold it.
fn reset_time(header: &mut Header, to: u64) -> Batch {
    tracing::info!(back_s = header.at.saturating_sub(to) / 1_000, "log time was set back");
    header.at = to;
    let mut batch = Batch::new();
    batch.put(RESTORED_AT_KEY.to_vec(), to.to_be_bytes().to_vec());
    batch
}

/// Applies an entry that raises the feature level or sets the cluster's id, and returns whether it
/// was such an entry. The level never falls, and the first id stays.
fn apply_cluster_command<O>(
    parts: &ApplierParts<O>,
    draft: &mut WriteBatch<'_>,
    level: &mut Level,
    index: u64,
    commands: &CommandBatch,
) -> io::Result<bool> {
    if let Some(to) = commands.raises_to() {
        if to > *level {
            parts.level.enter(to)?;
            *level = to;
            draft.take(LevelRow { level: to, index }.batch()?);
            tracing::info!(level = %to, index, "feature level raised");
        }
        return Ok(true);
    }

    let Some(id) = commands.names() else { return Ok(false) };
    if cluster_id::read(draft).is_none() {
        parts.condition.claim(id)?;
        draft.take(cluster_id::batch(&ClusterIdentity::new(id))?);
    }
    Ok(true)
}

/// An entry's index, and the log time and feature level at which its commands run.
#[derive(Clone, Copy)]
struct EntryContext {
    index: u64,
    at: LogTime,
    level: Level,
}

/// Runs one entry's commands over what earlier ones of the round have written. An error drops the
/// whole round.
fn run_commands<M: StateMachine>(
    machine: &mut M,
    parts: &ApplierParts<M::Outcome>,
    draft: &mut WriteBatch<'_>,
    events: &mut Vec<Event<M::Outcome>>,
    EntryContext { index, at, level }: EntryContext,
    commands: &CommandBatch,
) -> io::Result<()> {
    let Some((origin, commands)) = CommandBatch::decode(&commands.batch) else {
        return parts.level.skip_or_stop(index, "its batch is truncated".to_owned());
    };

    // One tag for each command if this node still waits for the batch, and otherwise none.
    let mut tags = parts.pending.complete(origin).unwrap_or_default().into_iter();
    events.reserve(commands.len());
    for command in commands {
        let tag = tags.next();
        let unknown = |tag| Event::Refused { tag, refusal: ProposeError::Unknown };

        // A command named by `--skip-command` is not run at all: a corrected program might apply it
        // on some nodes only. A row records the skip.
        let mut skipped =
            parts.level.options.skip_commands.iter().filter(|name| name.index == index);
        if let Some(name) = skipped.find(|name| **name == CommandName::of(index, command)) {
            // No finding: the operator has asked for it.
            tracing::warn!(command = %name, "skipping a command of the log");
            draft.take(name.skipped_row());
            events.extend(tag.map(unknown));
            continue;
        }

        let mut batch = Batch::new();
        let applied = catch_panic(|| machine.apply(draft, at, level, command, &mut batch));
        let applied = applied.map_err(|message| {
            let command = CommandName::of(index, command);
            parts.level.stop(Incompatible::Panic { command, message })
        })?;
        match applied {
            Ok(outcome) => {
                draft.take(batch);
                events.push(Event::Applied(AppliedCommand { index, at, tag, outcome }));
            }
            Err(Unreadable(reason)) => {
                // `--skip-entry` drops only the unreadable commands of its entry, with their
                // writes.
                parts.level.skip_or_stop(index, reason)?;
                events.extend(tag.map(unknown));
            }
        }
    }
    Ok(())
}

impl MachineHost {
    async fn run_on_applier(
        &self,
        make_task: impl FnOnce(oneshot::Sender<io::Result<()>>) -> ApplierTask,
    ) -> io::Result<()> {
        let stopped = || io::Error::other("the applying thread has stopped");
        let (done, outcome) = oneshot::channel();
        self.tasks.send(make_task(done)).await.map_err(|_| stopped())?;
        outcome.await.map_err(|_| stopped())?
    }
}

impl RaftStateMachine<Types> for MachineHost {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let header = self.shared_header.lock();
        Ok((header.last, header.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some(first) = entries.next().await {
            let (entry, responder) = first?;
            let mut round = vec![entry];
            let mut responders: Vec<_> = responder.into_iter().collect();

            // A round waits for no further entry. It ends at a checkpoint, every 256th index, so
            // that all nodes have a checksum of the rows there to compare.
            while round.len() < ROUND_ENTRIES_MAX
                && round.last().is_some_and(|last| !is_checkpoint(last.log_id.index))
                && let Some(Some(next)) = entries.next().now_or_never()
            {
                let (entry, responder) = next?;
                round.push(entry);
                responders.extend(responder);
            }

            self.run_on_applier(|done| ApplierTask::Apply { entries: round, done }).await?;
            // Outcomes travel as events, so openraft's responses are empty.
            for responder in responders {
                responder.send(types::EmptyResponse);
            }
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, _force: bool) -> Option<Builder> {
        Some(self.get_snapshot_builder().await)
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder { store: self.store.clone(), snapshots: self.snapshots.clone() }
    }

    async fn install_snapshot(
        &mut self,
        _meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        self.run_on_applier(|done| ApplierTask::Install { file: snapshot, done }).await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<RaftSnapshot>, io::Error> {
        Ok(self.snapshots.current())
    }
}
