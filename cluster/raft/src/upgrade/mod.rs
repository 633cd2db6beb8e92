//! The raise of the cluster's feature level. Every node polls the members, so that it can say what
//! the next level waits for; the leader writes the entry.
//!
//! A level above the floor waits until all members have known it for a day, which leaves time to
//! go back. Below the floor no node serves, so the first leader writes a backup and raises the
//! level to the floor at once. A quorum is enough for that, because only programs that know the
//! floor can link to this one.

mod readiness;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_mesh::{Mesh, Peers};
use futures_util::future::join_all;
use openraft::ReadPolicy;
use parking_lot::Mutex;
use platform_runtime::{conditions::Condition, spawn};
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
    level::{LevelRow, LocalLevel, set_hold},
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
            lowest: self.local.options.floor,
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
        let readiness = self.readiness.lock();
        let next = readiness.next(clock::instant(), self.local.get(), wait);
        if self.local.is_below_floor() {
            return next.or_else(|_| readiness.no_holder().map(|()| self.local.options.floor));
        }
        next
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

    /// What the raise to the floor waits for, as of the last poll.
    pub(crate) fn floor_obstacle(&self, leader: Option<NodeId>) -> String {
        let Some(leader) = leader else {
            let links = self.links();
            let unlinked = self.members().into_iter().filter(|node| !links.contains_key(node));
            let transport = self.mesh.rpc().transport.clone();
            let causes = unlinked.map(|node| {
                let cause = transport.last_error(node).unwrap_or_else(|| "no answer".to_owned());
                format!(". Node {} is not reached: {cause}", node.0)
            });
            let causes: String = causes.collect();
            return format!(
                "there is no leader until most voters run this program{causes}. If most voters are lost for good, back this node up with its previous program, and restore that backup with this one"
            );
        };

        if self.readiness.lock().serves_below(leader, self.local.options.floor) {
            return format!(
                "node {} leads with an older program: run `stoa cluster level raise` there",
                leader.0
            );
        }
        format!("node {} leads, and {}", leader.0, self.obstacle())
    }

    /// Polls and raises until the cluster is at this program's highest level, and has its id.
    pub(crate) async fn run(self: Arc<Self>) {
        let wait = self.local.options.raise_after;
        loop {
            self.poll().await;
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
        let next = self.next(wait).and_then(|to| match silent {
            Some(node) if to > self.local.options.floor => Err(Obstacle::Silent(node)),
            Some(_) | None => Ok(to),
        });
        let to = match next {
            Ok(to) => to,
            Err(Obstacle::Highest) => return Ok(()),
            Err(obstacle) => return Err(ChangeError::Refused(obstacle.to_string())),
        };
        if hellos.len() == 1 || self.local.is_below_floor() {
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

    /// Keeps the way back from a raise that has had no waiting time.
    async fn keep_backup(&self, to: Level) -> Result<(), ChangeError> {
        // A new leader may not have applied all that its predecessor acknowledged.
        let applied = timeout(COMMIT_WITHIN, self.raft.ensure_linearizable(ReadPolicy::ReadIndex));
        applied.await.ok().and_then(Result::ok).ok_or(ChangeError::NoLeader)?;

        let (store, dir) = (self.store.clone(), self.local.dir.clone());
        let occasion = if self.local.is_below_floor() {
            Occasion::LeavingOldLevel(to)
        } else {
            Occasion::BeforeLevel(to)
        };
        let kept = blocking(move || {
            let path = kept_backups::write(&store, &dir, occasion)?;
            tracing::info!(path = %path.display(), "kept a backup for the previous program");
            Ok(())
        });
        let kept = kept.await.map_err(|error| {
            // Finding: levelBackupFailing.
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
