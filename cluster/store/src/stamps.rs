//! Which cluster may delete in this node's folders and in the buckets.
//!
//! Both carry the id of the first cluster that used them. Another one reads and writes there, but
//! deletes nothing until the operator has it take them over: its rows say nothing of what the first
//! still needs. The same holds for a single node that may be a clone of the first.

use std::{collections::BTreeSet, io, time::Duration};

use cluster_log::LogClient;
use futures_util::future::join_all;
use parking_lot::Mutex;
use platform_files::{Bucket, LEASE_READ_EVERY, LeaseState, NodeRole, Ownership};
use proto::{
    backoff::Backoff,
    cluster::{ClusterId, ClusterIdentity},
    error::{ErrorCode, NodeError},
    id::NodeId,
    time::LogTime,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::objects::{self, Collection, ObjectId, PartName, Record};
use state_machine::dates::rfc3339;
use tokio::{
    fs,
    time::{Instant, sleep, timeout},
};

use crate::{LocalNode, Settings, Store, Volume, folder::Folder, peers::StoreRequest, stems_in};

/// The pause after a stamp could not be written.
const RETRIES: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_hours(1));
/// The copies by which a folder without a stamp is judged.
const SAMPLE_MAX: usize = 256;
/// How long the status trusts that a bucket is this cluster's.
const TRUSTED_FOR: Duration = Duration::from_secs(10);
/// The time that the status gives a bucket.
const STAMP_WITHIN: Duration = Duration::from_secs(2);
/// How often a bucket is asked for unfinished uploads, and the age at which none still runs.
const UPLOADS_SWEPT_EVERY: Duration = Duration::from_hours(6);
const UPLOAD_ABANDONED_AFTER_MS: u64 = 48 * 3_600_000;

/// What a take-over has stamped.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StorageTakeOver")]
pub struct TakenOver {
    /// The locations of the buckets' folders.
    pub buckets: Vec<String>,
    /// The members whose folders are all this cluster's now.
    pub nodes: Vec<u16>,
    /// The members that did not answer, or could not write a stamp.
    pub failed_nodes: Vec<u16>,
}

/// A bucket with files of this cluster, and what its stamp said last.
pub(crate) struct StampedBucket {
    bucket: Bucket,
    trusted_until: Mutex<Option<Instant>>,
    warning: Mutex<Option<String>>,
    lease: Mutex<LeaseState>,
}

impl StampedBucket {
    /// One for each folder, which several collections may share.
    pub(crate) fn all(buckets: impl Iterator<Item = Bucket>) -> Vec<Self> {
        let mut locations = BTreeSet::new();
        let distinct = buckets.filter(|bucket| locations.insert(bucket.location("")));
        let unread = |bucket| Self {
            bucket,
            trusted_until: Mutex::default(),
            warning: Mutex::default(),
            lease: Mutex::default(),
        };
        distinct.map(unread).collect()
    }

    /// A bucket that does not answer keeps the warning that it had.
    async fn warning(&self, is_copy: bool) -> Option<String> {
        // A trial deletes nothing, so the stamp's owner does not matter.
        if !self.bucket.is_writable() {
            return None;
        }

        let now = Instant::now();
        let is_trusted = self.trusted_until.lock().is_some_and(|until| now < until);
        if !is_trusted || self.warning.lock().is_some() {
            *self.trusted_until.lock() = Some(now + TRUSTED_FOR);
            let _keeps_warning = timeout(STAMP_WITHIN, self.read_stamp()).await;
        }
        let warning = self.warning.lock().clone();
        warning.or_else(|| self.clone_warning(is_copy))
    }

    fn clone_warning(&self, is_copy: bool) -> Option<String> {
        let cause = if is_copy {
            "its data was copied or moved from elsewhere"
        } else if self.has_lost_lease() {
            "another copy of it holds the lease there"
        } else if *self.lease.lock() == LeaseState::Unwritable {
            return Some(format!(
                "The lease of {} cannot be written, so nothing is deleted there. Let the keys write `.lease.stoa-cluster`, or delete that key if the bucket is full.",
                self.bucket.location("")
            ));
        } else {
            return None;
        };
        Some(format!(
            "This node may be a clone, and deletes nothing in {}, because {cause}. If no other copy of it runs, run `stoa cluster take-over`.",
            self.bucket.location("")
        ))
    }

    fn has_lost_lease(&self) -> bool {
        *self.lease.lock() == LeaseState::Lost
    }

    async fn keep_lease(&self) {
        while self.bucket.is_writable() {
            let before = *self.lease.lock();
            match self.bucket.keep_lease(before).await {
                Ok(next) => {
                    let mut state = self.lease.lock();
                    // A take-over in the meantime is newer.
                    if *state == before {
                        *state = next;
                    }
                }
                Err(error) => tracing::debug!(%error, "the lease of a bucket was not read"),
            }
            sleep(LEASE_READ_EVERY).await;
        }
    }

    async fn read_stamp(&self) -> io::Result<()> {
        let location = self.bucket.location("");
        let warning = match self.bucket.ownership().await {
            Err(error) if Bucket::is_refusal(&error) => {
                Some(format!("Nothing can be uploaded to {location} or read there: {error}."))
            }
            Err(error) => return Err(error),
            Ok(Ownership::Own) => None,
            Ok(Ownership::Foreign(foreign)) => Some(format!("The stamp {foreign}.")),
            Ok(Ownership::Unreadable) => Some(format!(
                "The keys may not read the stamp of {location}, so nothing is deleted there."
            )),
            Ok(Ownership::Unstamped) => self.bucket.stamp().await.err().map(|error| {
                format!("The stamp of {location} cannot be written, so another cluster could delete there: {error}.")
            }),
        };
        *self.warning.lock() = warning;
        Ok(())
    }
}

/// The location of a stamp that some cluster has left where this node is to keep its objects. For a
/// node without data, it shows that the database of those objects is missing.
///
/// The bucket of finished recordings does not count, because its files are of use without rows.
pub async fn find_stamp(settings: &Settings) -> Option<String> {
    for collection in Collection::ALL {
        let volume = settings.volume(collection);
        let stamp = Folder::at(volume.folder.clone()).stamp();
        if stamp.is_file() {
            return Some(stamp.display().to_string());
        }
        if let Some(bucket) = &volume.bucket
            && let Ok(Ok(Ownership::Foreign(foreign))) =
                timeout(STAMP_WITHIN, bucket.ownership()).await
        {
            return Some(foreign.stamp);
        }
    }
    None
}

/// Stamps folders and buckets as soon as the cluster's id is known, and then tidies the buckets.
pub(crate) async fn run(store: Store) {
    let log = &store.0.node.log;
    retry("the cluster's id is not known yet", || async {
        log.cluster().map(drop).ok_or_else(|| io::ErrorKind::NotFound.into())
    })
    .await;

    // Its peers would expose a clone, so a member that was moved is the node itself.
    if store.0.node.role() == NodeRole::Member
        && let Err(error) = store.0.node.machine.adopt()
    {
        tracing::debug!(%error, "the machine was not noted");
    }

    let folders = store.volumes().map(|volume| {
        retry("a folder of files was not stamped", move || async move {
            // A sweep that ran before the cluster had its id could not stamp a new folder.
            volume.agenda.request_sweep();
            volume.stamp_folder_if_it_exists().await.map(drop)
        })
    });
    let buckets = store.0.buckets.iter().map(|stamped| {
        let bucket = &stamped.bucket;
        async move {
            retry("a bucket was not stamped with the cluster's id", || bucket.stamp()).await;
            tokio::join!(stamped.keep_lease(), keep_aborting_uploads(bucket, log));
        }
    });
    tokio::join!(join_all(folders), join_all(buckets));
}

/// A node that is killed during an upload leaves its parts, which no deletion reaches.
async fn keep_aborting_uploads(bucket: &Bucket, log: &LogClient) {
    loop {
        sleep(UPLOADS_SWEPT_EVERY).await;
        let before = rfc3339(LogTime(log.now().0.saturating_sub(UPLOAD_ABANDONED_AFTER_MS)));
        // Other programs may upload to the same folder.
        let is_abandoned = |name: &str, begun_at: &str| {
            begun_at < before.as_str() && name.parse::<PartName>().is_ok()
        };
        if let Err(error) = bucket.abort_uploads(&is_abandoned).await {
            tracing::debug!(%error, "abandoned uploads were not aborted");
        }
    }
}

async fn retry<F: Future<Output = io::Result<()>>>(failure: &str, attempt: impl Fn() -> F) {
    for retries in 0.. {
        let Err(error) = attempt().await else { return };
        tracing::debug!(%error, "{failure}");
        sleep(RETRIES.delay(retries)).await;
    }
}

impl Store {
    /// Stamps the buckets, and the folders of the `answering` nodes, with this cluster's id. The
    /// cluster or the copy of this node that had them deletes nothing there afterwards.
    ///
    /// # Errors
    /// The cluster has no leader, its id is not known yet, or a bucket refuses.
    pub async fn take_over(&self, answering: &BTreeSet<NodeId>) -> Result<TakenOver, NodeError> {
        let log = &self.0.node.log;
        log.linearizable().await?;
        let identity = self
            .0
            .node
            .settled_cluster()
            .map_err(|error| NodeError::new(ErrorCode::ClusterUnchanged, error))?;
        let ancestors: Vec<ClusterId> = identity.origins.iter().map(|it| it.cluster).collect();

        self.0.node.machine.adopt().map_err(|error| {
            let message = format!("the data folder cannot be written: {error}");
            NodeError::new(ErrorCode::StorageUnavailable, message)
        })?;

        let mut buckets = Vec::new();
        for StampedBucket { bucket, lease, .. } in &self.0.buckets {
            let location = bucket.location("");
            let take_over = async {
                bucket.take_over().await?;
                bucket.announce_replacement(&ancestors).await
            };
            take_over.await.map_err(|error| {
                let message = format!("{location} was not taken over: {error}");
                NodeError::new(ErrorCode::StorageUnavailable, message)
            })?;
            *lease.lock() = LeaseState::Held;
            buckets.push(location);
        }

        let reports = self.ask_all(answering, &StoreRequest::TakeOver).await;
        let has_stamped = |node: &u16| {
            reports.get(&NodeId(*node)).is_some_and(|report| report.foreign_folders.is_empty())
        };
        let (nodes, failed_nodes) = log.members().iter().map(|node| node.0).partition(has_stamped);
        Ok(TakenOver { buckets, nodes, failed_nodes })
    }

    /// The location of a bucket that a cluster which was restored from this one has taken over.
    pub async fn find_successor(&self) -> Option<String> {
        for StampedBucket { bucket, .. } in &self.0.buckets {
            if timeout(STAMP_WITHIN, bucket.is_replaced()).await == Ok(true) {
                return Some(bucket.location(""));
            }
        }
        None
    }

    /// Whether this is a single node whose data was copied, or of which another copy runs.
    #[must_use]
    pub fn may_be_clone(&self) -> bool {
        self.0.node.role() == NodeRole::Copied
            || self.0.buckets.iter().any(StampedBucket::has_lost_lease)
    }

    /// A sentence for each bucket whose stamp is another cluster's, or cannot be read or written,
    /// and for each in which this node deletes nothing because it may be a clone.
    pub(crate) async fn foreign_buckets(&self) -> Vec<String> {
        if self.0.node.log.cluster().is_none() {
            return Vec::new();
        }
        let is_copy = self.0.node.role() == NodeRole::Copied;

        let warnings = self.0.buckets.iter().map(|bucket| bucket.warning(is_copy));
        join_all(warnings).await.into_iter().flatten().collect()
    }
}

impl LocalNode {
    fn role(&self) -> NodeRole {
        self.machine.role(self.log.members().len())
    }

    /// The cluster's identity. Until this node knows it, no stamp can be judged.
    fn settled_cluster(&self) -> io::Result<ClusterIdentity> {
        self.log.cluster().ok_or_else(|| io::Error::other("the cluster's id is not known yet"))
    }
}

impl Volume {
    /// Says whether this cluster may delete what its rows do not know in the folder. A folder
    /// without a stamp gets one if its copies are this cluster's.
    ///
    /// # Errors
    /// The disk fails, or the log does not answer or does not know the cluster's id yet.
    pub async fn stamp_folder(&self) -> io::Result<bool> {
        let stamp = self.read_stamp().await?;
        let is_own = match (self.node.settled_cluster(), stamp) {
            (Err(_), None) => true,
            (Err(error), Some(_)) => return Err(error),
            (Ok(own), Some(stamp)) if own.id == stamp => true,
            (Ok(own), stamp) => {
                let may_stamp = self.may_stamp(&own, stamp).await?;
                // A full disk must not keep the sweep from making room. The next one tries again.
                if may_stamp && let Err(error) = self.write_stamp(own.id).await {
                    // No finding: the next sweep tries again.
                    tracing::warn!(folder = ?self.root(), %error, "a folder was not stamped");
                }
                may_stamp
            }
        };

        let was_foreign = std::mem::replace(&mut *self.is_folder_foreign.lock(), !is_own);
        if !is_own && !was_foreign {
            let folder = self.root();
            // Finding: storage.
            tracing::warn!(
                ?folder,
                "this folder is another cluster's, so nothing is deleted in it"
            );
        }
        Ok(is_own)
    }

    /// Removes all that this node has of an object, unless the folder has another cluster's stamp.
    pub(crate) async fn remove_unless_foreign(&self, id: &ObjectId) -> io::Result<()> {
        if let Some(stamp) = self.read_stamp().await? {
            let own = self.node.settled_cluster().inspect_err(|_| self.agenda.request_sweep())?;
            if own.id != stamp {
                *self.is_folder_foreign.lock() = true;
                return Ok(());
            }
        }
        self.folder.remove(id).await
    }

    /// Stamps the folder, if it exists. A failure shows in the node's report.
    pub(crate) async fn take_folder_over(&self) {
        let take_over = async {
            if let Some(own) = self.node.log.cluster()
                && !self.stamp_folder_if_it_exists().await?
            {
                self.write_stamp(own.id).await?;
                *self.is_folder_foreign.lock() = false;
                self.agenda.request_sweep();
            }
            io::Result::Ok(())
        };
        if let Err(error) = take_over.await {
            // No finding: the operator's command fails with it.
            tracing::warn!(folder = ?self.root(), %error, "a folder of files was not taken over");
        }
    }

    /// Judges the stamp anew, for a scrub. With the marker of this node, this cluster's is written
    /// again, whatever it looks like.
    pub(crate) async fn scrub_stamp(&self) -> io::Result<()> {
        if self.stamp_folder_if_it_exists().await?
            && let Some(stamp) = self.read_stamp().await?
            && self.node.log.cluster().is_some_and(|own| own.id == stamp)
        {
            self.write_stamp(stamp).await?;
            self.folder.mend_marker(self.node.id).await?;
        }
        Ok(())
    }

    async fn stamp_folder_if_it_exists(&self) -> io::Result<bool> {
        if fs::try_exists(self.root()).await? { self.stamp_folder().await } else { Ok(true) }
    }

    async fn may_stamp(&self, own: &ClusterIdentity, stamp: Option<ClusterId>) -> io::Result<bool> {
        match stamp {
            // The node was restored in place. A configured folder may be that of a node that still
            // runs, because a trial restore is often given the same configuration.
            Some(stamp) => Ok(own.forked_from(stamp).is_some() && !self.is_folder_configured),
            None => self.knows_most_copies().await,
        }
    }

    /// Whether the rows know at least half of some of the folder's copies. A node that has lost its
    /// log, and founded a new cluster, knows none.
    async fn knows_most_copies(&self) -> io::Result<bool> {
        let mut sample: Vec<ObjectId> = Vec::new();
        for shard in 0..=u8::MAX {
            sample.extend(stems_in::<ObjectId>(self.folder.shard(shard)).await?);
            if sample.len() >= SAMPLE_MAX {
                break;
            }
        }
        sample.truncate(SAMPLE_MAX);
        if sample.is_empty() {
            return Ok(true);
        }

        self.node.log.linearizable().await.map_err(io::Error::other)?;
        let judged = self.node.log.read(move |rows| {
            let known = sample.iter().filter(|id| objects::record(rows, id) != Record::Unknown);
            2 * known.count() >= sample.len()
        });
        judged.await.map_err(io::Error::other)
    }

    /// `None` also if it is damaged.
    async fn read_stamp(&self) -> io::Result<Option<ClusterId>> {
        match fs::read(self.folder.stamp()).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            stamp => Ok(String::from_utf8_lossy(&stamp?).trim().parse().ok()),
        }
    }

    /// A stamp that a power cut takes is written again, so it is not synced.
    async fn write_stamp(&self, id: ClusterId) -> io::Result<()> {
        self.folder.replace(&self.folder.stamp(), format!("{id}\n").as_bytes()).await
    }
}
