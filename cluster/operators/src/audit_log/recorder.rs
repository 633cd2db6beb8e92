//! Collects a node's entries, and appends them to the audit log in batches.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use cluster_http::rate_limit::RequestLimits;
use cluster_log::LogClient;
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::id::NodeId;
use state_cluster::audit_log::{
    ActorKind, AuditActor, AuditCommand, AuditEntry, AuditLog, AuditOutcome, AuditPosition,
    AuditShare,
};
use tokio::{
    sync::Notify,
    time::{Instant, sleep, timeout},
};

/// How long an entry waits for others. Longer loses more with a node that crashes; shorter costs
/// more entries of the log.
const BATCH_AFTER: Duration = Duration::from_secs(5);
/// Most entries of one share in one command.
const BATCH_PER_SHARE_MAX: usize = 256;
/// Most entries of one share that wait, as they do while the cluster has no majority.
const WAITING_PER_SHARE_MAX: usize = 8_192;
/// Most entries a minute for what the hosts of one meeting did, who may be anybody. What they only
/// tried has as many again, so that failing requests cannot hide an action.
const ENTRIES_PER_MEETING_MAX: u32 = 600;
/// A reload that changes more gets further entries.
const CHANGES_PER_ENTRY_MAX: usize = 16;
/// How long a reader or a stopping node waits for the entries to be written.
const FLUSH_WITHIN: Duration = Duration::from_secs(2);

/// An entry after the owner that it counts against.
type OwnedEntry = (String, AuditEntry);

/// The entries that are not in the log yet.
pub(crate) struct AuditRecorder {
    log: LogClient,
    /// Zero: nothing is recorded.
    retention: Duration,
    next_id: AtomicU64,
    waiting: Mutex<BTreeMap<AuditShare, VecDeque<OwnedEntry>>>,
    filled: Notify,
    /// Held while a batch is on its way. Its entries wait until it is applied.
    writing: tokio::sync::Mutex<()>,
    meetings: RequestLimits,
    reads: RequestLimits,
}

impl AuditRecorder {
    /// Starts the task that writes the batches. It sleeps while nothing waits.
    pub(crate) fn start(log: LogClient, retention: Duration) -> Arc<Self> {
        let recorder = Arc::new(Self {
            log,
            retention,
            // Random, so that no two nodes or starts have the same; rising, to keep the order.
            next_id: AtomicU64::new(rand::random::<u64>() >> 1),
            waiting: Mutex::default(),
            filled: Notify::new(),
            writing: tokio::sync::Mutex::default(),
            meetings: RequestLimits::default(),
            reads: RequestLimits::default(),
        });
        spawn::task(Arc::clone(&recorder).run());
        recorder
    }

    pub(crate) fn node(&self) -> NodeId {
        self.log.node()
    }

    pub(crate) fn next_position(&self) -> AuditPosition {
        AuditPosition { at: self.log.log_time(), id: self.next_id.fetch_add(1, Ordering::Relaxed) }
    }

    pub(crate) fn record(&self, owner: String, entry: AuditEntry) {
        if self.retention.is_zero() || self.is_reread(&entry) {
            return;
        }
        if matches!(entry.actor.kind, ActorKind::Operator(_)) {
            // This line outlasts a crash before the batch.
            tracing::info!(
                operator = entry.actor.name,
                address = entry.address,
                action = entry.action,
                about = entry.target,
                outcome = entry.outcome().name(),
                "action of an operator"
            );
        }

        let is_too_fast = entry.actor.kind == ActorKind::Host && {
            let meeting = format!("{} {owner}", entry.outcome() == AuditOutcome::Done);
            self.meetings.minute(Instant::now(), meeting, ENTRIES_PER_MEETING_MAX).is_err()
        };
        let mut waiting = self.waiting.lock();
        let queue = waiting.entry(entry.share()).or_default();
        if is_too_fast || queue.len() >= WAITING_PER_SHARE_MAX {
            metrics::counter!("stoa_trail_entries_dropped_total").increment(1);
            return;
        }
        queue.push_back((owner, entry));
        self.filled.notify_one();
    }

    /// Records the changes of a reload, which need not come by a request.
    pub(crate) fn record_reload(&self, by: &str, changes: &[String]) {
        for part in changes.chunks(CHANGES_PER_ENTRY_MAX) {
            let actor =
                AuditActor { kind: ActorKind::AdminToken, name: by.to_owned(), key: String::new() };
            let entry = AuditEntry {
                position: self.next_position(),
                actor,
                address: String::new(),
                node: self.node(),
                action: "reload".to_owned(),
                target: part.join(", "),
                status: Some(200),
            };
            self.record("reload".to_owned(), entry);
        }
    }

    /// Whether the same was read less than a minute ago: the console asks again every few seconds.
    fn is_reread(&self, entry: &AuditEntry) -> bool {
        let AuditEntry { actor, address, action, target, status, .. } = entry;
        super::is_private_read(action) && {
            let read = format!("{:?}", (actor, address, action, target, status));
            !self.reads.is_first_in_minute(Instant::now(), read)
        }
    }

    /// Writes what waits, as far as that is possible in a short time.
    pub(crate) async fn flush(&self) {
        // What is not written now still waits. A batch that is applied twice does no harm.
        let _ = timeout(FLUSH_WITHIN, self.write_all()).await;
    }

    async fn run(self: Arc<Self>) {
        loop {
            self.filled.notified().await;
            while self.waiting.lock().values().any(|queue| !queue.is_empty()) {
                sleep(BATCH_AFTER).await;
                self.flush().await;
            }
        }
    }

    async fn write_all(&self) {
        let _writing = self.writing.lock().await;
        while self.log.has_leader() {
            let entries = self.next_batch();
            if entries.is_empty() {
                return;
            }

            let shares: Vec<AuditShare> = entries.iter().map(|(_, entry)| entry.share()).collect();
            let command = AuditCommand::AppendOwned { entries, retention: self.retention };
            let Ok(displaced) = self.log.submit::<AuditLog>(&command).await else { return };
            metrics::counter!("stoa_trail_entries_displaced_total").increment(displaced);

            // Entries that came meanwhile wait for their own batch.
            if !self.remove_written(&shares) {
                return;
            }
        }
    }

    fn next_batch(&self) -> Vec<OwnedEntry> {
        let waiting = self.waiting.lock();
        waiting.values().flat_map(|queue| queue.iter().take(BATCH_PER_SHARE_MAX)).cloned().collect()
    }

    /// Removes the oldest entry of each of these shares. Returns whether the batch was full, so
    /// that it may have left entries behind.
    fn remove_written(&self, shares: &[AuditShare]) -> bool {
        let mut was_full = false;
        for (share, queue) in self.waiting.lock().iter_mut() {
            let written = shares.iter().filter(|written| *written == share).count();
            queue.drain(..written);
            was_full |= written == BATCH_PER_SHARE_MAX;
        }
        was_full
    }
}
