//! The raise of the cluster's feature level. Every node polls the members, so that it can say what
//! the next level waits for; the leader writes the entry.

mod readiness;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use conditions::Condition;
use futures_util::future::join_all;
use mesh::{Mesh, Peers};
use parking_lot::Mutex;
use proto::{
    id::NodeId,
    level::{Level, Rule},
};
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use self::readiness::{Obstacle, Readiness};
use crate::{
    clock,
    condition::cluster_id,
    error::error_chain,
    hello::{self, Hello},
    kept_backups::{self, Occasion},
    level::{Incompatible, LevelRow, LocalLevel, set_hold},
    log_time::ClusterClock,
    membership::{self, ChangeError, MembershipManager},
    raft::{CommandBatch, Raft, machine},
    store::{Store, StoreError},
};

const POLL_EVERY: Duration = Duration::from_secs(1);
const COMMIT_WITHIN: Duration = Duration::from_secs(10);
const BACKUP_AGAIN_AFTER: Duration = Duration::from_secs(60);

const BACKUP_FAILING: Condition = Condition::new(
    "levelBackupFailing",
    "Make room in the data folder.",
    "/docs/operating/upgrade.html#feature-level",
);

/// An operator's request. Travels between nodes: new ones come last.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum LevelRequest {
    Hold,
    Release,
    /// To the leader: raise without the waiting time.
    Raise,
}

/// Tracks the members' programs, and raises the level while this node leads.
pub(crate) struct Upgrader {
    pub(crate) local: Arc<LocalLevel>,
    raft: Raft,
    store: Store,
    mesh: Mesh,
    membership: MembershipManager,
    clock: Arc<ClusterClock>,
    readiness: Mutex<Readiness>,
    backup_error: Mutex<Option<String>>,
}

impl Upgrader {
    pub(crate) fn new(
        local: Arc<LocalLevel>,
        raft: Raft,
        store: Store,
        mesh: Mesh,
        membership: MembershipManager,
        clock: Arc<ClusterClock>,
    ) -> Self {
        let (readiness, backup_error) = Default::default();
        Self { local, raft, store, mesh, membership, clock, readiness, backup_error }
    }

    /// What this node tells.
    pub(crate) fn hello(&self) -> Result<Hello, StoreError> {
        let (row, header) =
            self.store.read(|view| (LevelRow::read(view), machine::header(view)))?;
        Ok(Hello {
            program: self.local.options.program.clone(),
            lowest: Level::BASE,
            highest: self.local.options.highest,
            level: row.level,
            raised_at: row.index,
            is_held: self.local.is_held(),
            applied: header.last.map(|last| last.index),
        })
    }

    fn members(&self) -> Vec<NodeId> {
        membership::nodes(&self.membership.membership()).into_keys().collect()
    }

    /// The connections to members, this node included.
    fn links(&self) -> Peers {
        let (mut links, members) = (self.mesh.peers().borrow().clone(), self.members());
        links.insert(self.mesh.node(), 0);
        links.retain(|node, _| members.contains(node));
        links
    }

    /// Asks every linked member now.
    pub(crate) async fn poll(&self) -> BTreeMap<NodeId, Hello> {
        let (before, rpc) = (self.links(), self.mesh.rpc());
        let answers = join_all(before.keys().map(|node| hello::ask(&rpc, *node))).await;
        let mut readiness = self.readiness.lock();
        let after = self.links();
        let hellos: BTreeMap<NodeId, Hello> = before
            .into_iter()
            .zip(answers)
            .filter(|((node, link), _)| after.get(node) == Some(link))
            .filter_map(|((node, _), answer)| Some((node, answer.ok()?)))
            .collect();
        readiness.set_links(self.members(), after);
        for (node, hello) in &hellos {
            readiness.tell(clock::instant(), *node, hello.clone());
        }
        hellos
    }

    fn next(&self, wait: Duration) -> Result<Level, Obstacle> {
        self.readiness.lock().next(clock::instant(), self.local.get(), wait)
    }

    /// What the next level waits for, as of the last poll.
    pub(crate) fn obstacle(&self) -> String {
        match self.next(self.local.options.raise_after) {
            Ok(to) => self
                .backup_error
                .lock()
                .clone()
                .unwrap_or_else(|| format!("level {to} is due and waits for the leader")),
            Err(obstacle) => obstacle.to_string(),
        }
    }

    /// Polls and raises until the cluster is at this program's highest level, and has its id.
    pub(crate) async fn run(self: Arc<Self>) {
        let wait = self.local.options.raise_after;
        loop {
            self.detect_missed_raise(&self.poll().await);
            // The leader that raised the level may have died before its next entry.
            if self.raft.is_leader() {
                let _deposed = self.name_cluster().await;
            }
            if self.local.get() >= self.local.options.highest && !self.lacks_id() {
                return;
            }
            if self.raft.is_leader()
                && self.next(wait).is_ok()
                && let Err(error) = self.raise(wait).await
            {
                tracing::debug!(%error, "the feature level was not raised");
            }
            let has_failed = self.backup_error.lock().is_some();
            sleep(if has_failed { BACKUP_AGAIN_AFTER } else { POLL_EVERY }).await;
        }
    }

    /// A node that went back to level 0's program between the leader's last poll and the commit of
    /// the raise has skipped that entry.
    fn detect_missed_raise(&self, hellos: &BTreeMap<NodeId, Hello>) {
        let Some(own) = hellos.get(&self.mesh.node()) else { return };
        let is_missed =
            |other: &&Hello| other.level > own.level && Some(other.raised_at) <= own.applied;
        if let Some(other) = hellos.values().find(is_missed) {
            self.local.stop(Incompatible::MissedRaise(other.raised_at));
        }
    }

    pub(crate) async fn request(&self, request: LevelRequest) -> Result<(), ChangeError> {
        let is_held = match request {
            LevelRequest::Raise => return self.raise(Duration::ZERO).await,
            LevelRequest::Hold => true,
            LevelRequest::Release => false,
        };
        let dir = self.local.dir.clone();
        blocking(move || Ok(set_hold(&dir, is_held)?)).await.map_err(ChangeError::Refused)
    }

    /// Raises to the level that all members have known for `wait`. It takes the turn of membership
    /// changes, so that no node joins between the poll and the entry.
    pub(crate) async fn raise(&self, wait: Duration) -> Result<(), ChangeError> {
        let _turn = self.membership.turn().await?;
        let hellos = self.poll().await;
        let silent = self.members().into_iter().find(|node| !hellos.contains_key(node));
        let next = self
            .next(wait)
            .and_then(|to| silent.map_or(Ok(to), |node| Err(Obstacle::Silent(node))));
        let to = match next {
            Ok(to) => to,
            Err(Obstacle::Highest) => return Ok(()),
            Err(obstacle) => return Err(ChangeError::Refused(obstacle.to_string())),
        };
        if hellos.len() == 1 {
            self.keep_backup(to).await?;
        }
        self.commit(to).await
    }

    /// Writes the entry, and returns when this node has applied it.
    pub(crate) async fn commit(&self, to: Level) -> Result<(), ChangeError> {
        self.write(|at| CommandBatch::raise(at, to)).await?;
        self.name_cluster().await
    }

    /// Gives the cluster its id, if it is at that level and has none.
    pub(crate) async fn name_cluster(&self) -> Result<(), ChangeError> {
        if !self.lacks_id() {
            return Ok(());
        }
        self.write(|at| CommandBatch::name(at, cluster_id::draw())).await
    }

    fn lacks_id(&self) -> bool {
        self.local.get().has(Rule::ClusterId)
            && matches!(self.store.read(cluster_id::read), Ok(None))
    }

    async fn write(&self, entry: impl FnOnce(u64) -> CommandBatch) -> Result<(), ChangeError> {
        let written = async {
            let turn = self.clock.turn_to_date().await;
            let entry = entry(self.clock.log_time());
            drop(turn);
            self.raft.client_write(entry).await
        };
        let written = timeout(COMMIT_WITHIN, written).await;
        written.map_err(|_| ChangeError::NoLeader)?.map(drop).map_err(membership::refused)
    }

    /// A single node has no waiting time, so this backup is its way back.
    async fn keep_backup(&self, to: Level) -> Result<(), ChangeError> {
        let (store, dir) = (self.store.clone(), self.local.dir.clone());
        let kept = blocking(move || {
            let path = kept_backups::write(&store, &dir, Occasion::BeforeLevel(to))?;
            tracing::info!(path = %path.display(), "kept a backup for the previous program");
            Ok(())
        });
        let kept = kept.await.map_err(|error| {
            tracing::warn!(error, "the feature level stays: its backup failed");
            format!("the backup before level {to} failed: {error}")
        });
        BACKUP_FAILING.set("", kept.as_ref().err().map(|why| format!("The level stays: {why}")));
        *self.backup_error.lock() = kept.clone().err();
        kept.map_err(ChangeError::Refused)
    }
}

async fn blocking(
    work: impl FnOnce() -> Result<(), StoreError> + Send + 'static,
) -> Result<(), String> {
    let done = spawn::blocking(work).await.map_err(|error| error.to_string())?;
    done.map_err(|error| error_chain(&error))
}
