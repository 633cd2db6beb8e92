//! Introductions: both ends of a connection say which process they are and whose data they have.
//!
//! A certificate proves neither. It is copied with its machine, and outlives a restore.

use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

use proto::{cluster::ClusterId, id::NodeId};
use quinn::{Connection, VarInt};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::{Links, config::KEEP_ALIVE, dial::canonical};
use crate::{clock, conflict::LinkConflict};

/// Why a node closes the link of a second process with the id of a linked one.
pub(super) const RUNS_TWICE: &str = "another process with its id is linked";
const OTHER_CLUSTER: &str = "it has the data of another cluster";
/// Leaves room for the fields of later programs.
const INTRODUCTION_BYTES_MAX: usize = 1024;
const LISTEN_EVERY: Duration = Duration::from_millis(20);
/// A refused node dials again within seconds, for as long as it runs.
const CONFLICT_LASTS: Duration = Duration::from_secs(10);
const CONFLICTS_MAX: usize = 16;

/// What a node says about itself. New fields come last.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Introduction {
    /// Drawn at each start of the process.
    pub(super) incarnation: u64,
    /// `None` for a new node, and in a cluster that has no id yet.
    pub(super) cluster: Option<ClusterId>,
}

/// The process that is linked under a node's id, with its newest connection. Every connection has
/// keep-alive packets.
#[derive(Clone)]
pub(super) struct LinkedProcess {
    incarnation: u64,
    connection: Connection,
}

/// The conflicts of the last seconds.
#[derive(Default)]
pub(super) struct Conflicts {
    seen_at: BTreeMap<LinkConflict, Instant>,
}

impl Conflicts {
    pub(super) fn note(&mut self, now: Instant, conflict: LinkConflict) {
        self.forget_old(now);
        if self.seen_at.len() < CONFLICTS_MAX || self.seen_at.contains_key(&conflict) {
            self.seen_at.insert(conflict, now);
        }
    }

    pub(super) fn current(&mut self, now: Instant) -> Vec<LinkConflict> {
        self.forget_old(now);
        self.seen_at.keys().copied().collect()
    }

    fn forget_old(&mut self, now: Instant) {
        self.seen_at.retain(|_, at| now < *at + CONFLICT_LASTS);
    }
}

impl Links {
    pub(super) fn note_conflict(&self, conflict: LinkConflict) {
        let now = clock::instant();
        let mut conflicts = self.conflicts.lock();
        if conflicts.current(now).is_empty() {
            // Finding: dataFault.
            tracing::warn!("{conflict}");
        }
        conflicts.note(now, conflict);
    }

    /// Exchanges introductions, and refuses a node of another cluster.
    pub(super) async fn introduce(
        &self,
        node: NodeId,
        connection: &Connection,
    ) -> Result<Introduction, String> {
        let own = *self.introduction.lock();
        let other = exchange(connection, own).await.ok_or("peer did not introduce itself")?;
        if own.cluster.zip(other.cluster).is_some_and(|(own, other)| own != other) {
            let address = remote_address(connection);
            self.note_conflict(LinkConflict::OtherCluster { node, address });
            return Err(refuse(connection, OTHER_CLUSTER));
        }
        Ok(other)
    }

    /// Refuses a second process under one id while the first is alive.
    pub(super) async fn admit_process(
        &self,
        node: NodeId,
        connection: &Connection,
        Introduction { incarnation, .. }: Introduction,
    ) -> Result<(), String> {
        let address = remote_address(connection);
        let linked = self.processes.lock().get(&node).cloned();
        if let Some(earlier) = linked.filter(|earlier| earlier.incarnation != incarnation) {
            // Two processes cannot have one port, so a restart in place need not wait.
            let has_moved = remote_address(&earlier.connection) != address;
            if has_moved && is_alive(&earlier.connection).await {
                self.note_conflict(LinkConflict::Duplicate { node, address });
                return Err(refuse(connection, RUNS_TWICE));
            }
        }

        let process = LinkedProcess { incarnation, connection: connection.clone() };
        self.processes.lock().insert(node, process);
        Ok(())
    }
}

async fn exchange(connection: &Connection, own: Introduction) -> Option<Introduction> {
    let mut sent = connection.open_uni().await.ok()?;
    sent.write_all(&postcard::to_vec(&own).ok()?).await.ok()?;
    sent.finish().ok()?;

    let mut received = connection.accept_uni().await.ok()?;
    postcard::from_bytes(&received.read_to_end(INTRODUCTION_BYTES_MAX).await.ok()?).ok()
}

/// Whether anything arrives on a connection in the time of two keep-alive packets.
async fn is_alive(connection: &Connection) -> bool {
    let received = || connection.stats().udp_rx.datagrams;
    let before = received();
    let until = clock::instant() + 2 * KEEP_ALIVE;
    while connection.close_reason().is_none() && clock::instant() < until {
        if received() > before {
            return true;
        }
        sleep(LISTEN_EVERY).await;
    }
    false
}

fn refuse(connection: &Connection, reason: &str) -> String {
    connection.close(VarInt::from_u32(1), reason.as_bytes());
    reason.to_owned()
}

fn remote_address(connection: &Connection) -> SocketAddr {
    canonical(connection.remote_address())
}
