//! Lease fencing: decides which of the leases that name this node it may act on.

use std::time::Duration;

use futures_util::future::join_all;
use proto::lease::Lease;
use state_machine::jobs::Leased;
use tokio::time::Interval;

use crate::{LogClient, timers};

/// A node that knew no leader for so many ticks stops its work: 2 s, after the 2 s it takes to
/// notice. An election is much shorter.
const CUT_OFF_TICKS: u32 = 8;
/// How long a stopping node waits for the log to take its releases.
const RELEASE_WITHIN: Duration = Duration::from_secs(1);
/// Claims of one kind that a node submits at once. They share the log's queue with users' writes.
pub(super) const CLAIMS_MAX: usize = 4_096;

/// Watches this node's leases in one domain.
///
/// A node that starts, or was cut off, may see leases that other nodes have taken over since. It
/// acts on them only after claiming them again under a new epoch.
pub struct LeaseKeeper<L: Leased> {
    log: LogClient,
    scope: L::Scope,
    ticks: Interval,
    leaderless_ticks: u32,
    /// Leases up to this epoch are in doubt.
    fenced_epoch: u64,
    is_closed: bool,
}

impl<L: Leased> LeaseKeeper<L> {
    /// A keeper of the leases in a scope.
    #[must_use]
    pub fn new(log: LogClient, scope: L::Scope) -> Self {
        let ticks = log.ticks(timers::TICK);
        let leaderless_ticks = CUT_OFF_TICKS;
        let mut keeper =
            Self { log, scope, ticks, leaderless_ticks, fenced_epoch: 0, is_closed: false };
        keeper.check();
        keeper
    }

    /// Waits for the next check, after which [`Self::holds`] may answer differently. Cancel safe.
    pub async fn tick(&mut self) {
        self.ticks.tick().await;
        self.check();
    }

    /// Whether this node may work at all.
    #[must_use]
    pub const fn is_active(&self) -> bool {
        !self.is_closed && self.leaderless_ticks < CUT_OFF_TICKS
    }

    /// Whether the last check found a leader, and no lease names this node. Then it has no work to
    /// stop if it is cut off.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        let state = self.log.state();
        let has_lease = L::leases(&state, self.scope, self.log.node()).next().is_some();
        self.leaderless_ticks == 0 && !has_lease
    }

    /// Whether this node may act on a lease.
    #[must_use]
    pub fn holds(&self, lease: Lease) -> bool {
        self.is_active() && lease.node == self.log.node() && lease.epoch > self.fenced_epoch
    }

    /// Gives up all leases for good, so that other nodes need not wait for this one to vanish.
    pub async fn release_all(&mut self) {
        self.is_closed = true;
        let releases = self.own().into_iter().map(|(id, epoch)| L::release(id, epoch));
        let releases = join_all(releases.map(|release| self.log.submit::<L>(&release)));
        // The leader releases what is left.
        let _ = tokio::time::timeout(RELEASE_WITHIN, releases).await;
    }

    fn check(&mut self) {
        let was_active = self.is_active();
        let ticks = self.leaderless_ticks.saturating_add(1);
        self.leaderless_ticks = if self.log.has_leader() { 0 } else { ticks };
        let own = self.own();
        if !self.is_active() {
            if was_active && !own.is_empty() {
                // Finding: noLeader.
                tracing::warn!(leases = own.len(), "no leader; stopping this node's jobs");
            }
            return;
        }
        if !was_active {
            self.fenced_epoch =
                own.iter().map(|(_, epoch)| *epoch).fold(self.fenced_epoch, u64::max);
        }
        // Repeated until it is applied; without effect if another node has taken over.
        let in_doubt = own.into_iter().filter(|(_, epoch)| *epoch <= self.fenced_epoch);
        for (id, epoch) in in_doubt.take(CLAIMS_MAX) {
            drop(self.log.submit::<L>(&L::claim(id, self.log.node(), Some(epoch))));
        }
    }

    fn own(&self) -> Vec<(L::Id, u64)> {
        let state = self.log.state();
        let own = L::leases(&state, self.scope, self.log.node());
        own.map(|(id, lease)| (id.clone(), lease.epoch)).collect()
    }
}
