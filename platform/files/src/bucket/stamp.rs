//! The stamp that says which cluster may delete in a bucket's folder.
//!
//! A cluster that was restored from a backup has the rows of the same files as the original. It
//! must not delete them while the original may still run.

use std::{fmt, io, sync::Arc};

use object_store::{ObjectStoreExt as _, PutMode};
use proto::cluster::ClusterId;

use super::{Bucket, NodeRole};

/// The stamp's name in the folder. It holds the cluster's id.
const STAMP: &str = ".stoa-cluster";
/// The ids of the clusters that a restored one has replaced by its take-over, one on each line.
const REPLACED: &str = ".replaced.stoa-cluster";
/// A file that is there for a moment, to find out whether the keys may read.
const PROBE: &str = ".stoa-cluster.probe";
/// The store's codes for keys that may do nothing at all.
const WRONG_KEYS: [&str; 2] = ["InvalidAccessKeyId", "SignatureDoesNotMatch"];

/// Tells the id of the cluster that uses a bucket, which it may not have yet. Cheap to clone.
#[derive(Clone)]
pub struct OwnCluster {
    id: Arc<dyn Fn() -> Option<ClusterId> + Send + Sync>,
    role: Arc<dyn Fn() -> NodeRole + Send + Sync>,
}

impl OwnCluster {
    /// `id` is asked before every deletion.
    pub fn new(id: impl Fn() -> Option<ClusterId> + Send + Sync + 'static) -> Self {
        Self { id: Arc::new(id), role: Arc::new(|| NodeRole::Member) }
    }

    /// The same for a node that may be its cluster's only one. `role` is asked likewise.
    #[must_use]
    pub fn with_role(self, role: impl Fn() -> NodeRole + Send + Sync + 'static) -> Self {
        Self { role: Arc::new(role), ..self }
    }
}

impl fmt::Debug for OwnCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OwnCluster")
    }
}

/// What the stamp of a bucket's folder says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// It is this cluster's.
    Own,
    /// There is none.
    Unstamped,
    /// The keys may not read it. Without the right to list, S3 says that of a missing one too.
    Unreadable,
    /// It is another cluster's, or damaged.
    Foreign(ForeignBucket),
}

/// A folder in a bucket that has another cluster's stamp.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{stamp} names {}, so this cluster deletes nothing in that folder of the bucket. Configure \
     another folder, or run `stoa cluster take-over` if that cluster is gone for good",
    owner.map_or_else(|| "an unknown cluster".to_owned(), |id| format!("the cluster {id}"))
)]
pub struct ForeignBucket {
    /// The location of the stamp.
    pub stamp: String,
    /// `None`: the stamp is damaged.
    pub owner: Option<ClusterId>,
}

impl Bucket {
    /// The same for a cluster's own files: [`Self::delete`] heeds the stamp.
    #[must_use]
    pub fn used_by(self, cluster: OwnCluster) -> Self {
        Self { cluster: Some(cluster), ..self }
    }

    /// Reads the stamp.
    ///
    /// # Errors
    /// The store does not answer, or does not know the keys.
    pub async fn ownership(&self) -> io::Result<Ownership> {
        let read = async { self.objects.get(&self.key(STAMP)).await?.bytes().await };
        let stamp = match read.await {
            Err(object_store::Error::NotFound { .. }) => return Ok(Ownership::Unstamped),
            Err(error @ object_store::Error::PermissionDenied { .. })
                if !WRONG_KEYS.iter().any(|code| error.to_string().contains(code)) =>
            {
                return Ok(Ownership::Unreadable);
            }
            stamp => stamp.map_err(|error| self.explain(error))?,
        };

        let owner = String::from_utf8_lossy(&stamp).trim().parse().ok();
        if owner.is_some() && owner == self.own_id() {
            return Ok(Ownership::Own);
        }
        Ok(Ownership::Foreign(ForeignBucket { stamp: self.location(STAMP), owner }))
    }

    /// Stamps the folder, unless it has a stamp or the cluster has no id.
    ///
    /// # Errors
    /// The store does not answer, or refuses.
    pub async fn stamp(&self) -> io::Result<()> {
        let Some(id) = self.own_id() else { return Ok(()) };
        match self.ownership().await? {
            Ownership::Own | Ownership::Foreign(_) => return Ok(()),
            // A store that ignores the condition below would replace a stamp that nobody has seen.
            Ownership::Unreadable => {
                self.check_readable().await.map_err(|error| self.explain(error))?;
            }
            Ownership::Unstamped => {}
        }

        match self.write_stamp(id, PutMode::Create).await {
            Ok(()) | Err(object_store::Error::AlreadyExists { .. }) => Ok(()),
            // Not every store has conditional writes.
            Err(_) if self.ownership().await? == Ownership::Unstamped => {
                self.write_stamp(id, PutMode::Overwrite).await.map_err(|error| self.explain(error))
            }
            Err(error) => Err(self.explain(error)),
        }
    }

    /// Replaces the stamp and the lease, so that this cluster deletes in the folder and no other
    /// does.
    ///
    /// # Errors
    /// The cluster has no id, or the store does not answer or refuses.
    pub async fn take_over(&self) -> io::Result<()> {
        let id = self.own_id().ok_or_else(|| io::Error::other("the cluster has no id yet"))?;
        self.write_stamp(id, PutMode::Overwrite).await.map_err(|error| self.explain(error))?;
        self.seize_lease().await
    }

    /// Tells the clusters that this one was restored from, should they run again, that it has taken
    /// their place.
    ///
    /// # Errors
    /// The store does not answer, or refuses.
    pub async fn announce_replacement(&self, ancestors: &[ClusterId]) -> io::Result<()> {
        if ancestors.is_empty() {
            return Ok(());
        }
        let lines: Vec<String> = ancestors.iter().map(ToString::to_string).collect();
        let written = self.objects.put(&self.key(REPLACED), lines.join("\n").into()).await;
        written.map(drop).map_err(|error| self.explain(error))
    }

    /// Whether a cluster that was restored from this one has taken the folder over. A store that
    /// does not answer proves nothing.
    pub async fn is_replaced(&self) -> bool {
        let Ok(Ownership::Foreign(_)) = self.ownership().await else { return false };
        let read = async { self.objects.get(&self.key(REPLACED)).await?.bytes().await };
        let (Ok(ancestors), Some(own)) = (read.await, self.own_id()) else { return false };
        String::from_utf8_lossy(&ancestors).lines().any(|line| line.parse() == Ok(own))
    }

    /// Checks that this cluster may delete in the folder. The stamp is read each time, because
    /// another cluster may have taken it over.
    ///
    /// # Errors
    /// `ResourceBusy` for a [`ForeignBucket`] or a possible clone, or the stamp cannot be read.
    pub async fn check_deletable(&self) -> io::Result<()> {
        if self.cluster.is_none() {
            return Ok(());
        }

        match self.ownership().await? {
            Ownership::Foreign(foreign) => {
                Err(io::Error::new(io::ErrorKind::ResourceBusy, foreign))
            }
            // A cluster without an id cannot write the stamp that would end the doubt.
            Ownership::Unreadable if self.own_id().is_some() => Err(io::Error::new(
                io::ErrorKind::PermissionDenied,
                format!("nothing is deleted until the keys may read {}", self.location(STAMP)),
            )),
            Ownership::Own | Ownership::Unstamped | Ownership::Unreadable => {
                self.check_lease().await
            }
        }
    }

    /// Tells keys that may not read from those that only may not list, to which a missing stamp
    /// seems unreadable.
    async fn check_readable(&self) -> object_store::Result<()> {
        let key = self.key(PROBE);
        self.objects.put(&key, "probe\n".into()).await?;
        let read = self.objects.get(&key).await.map(drop);
        let _does_no_harm = self.objects.delete(&key).await;
        read
    }

    fn own_id(&self) -> Option<ClusterId> {
        self.cluster.as_ref().and_then(|cluster| (cluster.id)())
    }

    pub(super) fn role(&self) -> NodeRole {
        self.cluster.as_ref().map_or(NodeRole::Member, |cluster| (cluster.role)())
    }

    async fn write_stamp(&self, id: ClusterId, mode: PutMode) -> object_store::Result<()> {
        let text = format!("{id}\n");
        self.objects.put_opts(&self.key(STAMP), text.into(), mode.into()).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use object_store::memory::InMemory;

    use super::*;
    use crate::S3;

    /// Two clusters without and with an id, and a third with another, in one folder.
    fn users() -> [Bucket; 3] {
        let s3 = S3 { bucket: "media".into(), folder: "chat".into(), ..S3::default() };
        let shared = Bucket { objects: Arc::new(InMemory::new()), ..Bucket::open(&s3).unwrap() };
        [None, Some(ClusterId([1; 16])), Some(ClusterId([2; 16]))]
            .map(|id| shared.clone().used_by(OwnCluster::new(move || id)))
    }

    async fn deletes(bucket: &Bucket) -> bool {
        bucket.put_bytes("file", "bytes".into(), "text/plain").await.unwrap();
        let is_deleted = bucket.delete("file").await.is_ok();
        assert_eq!(bucket.len("file").await.is_err(), is_deleted);
        is_deleted
    }

    #[tokio::test]
    async fn only_the_cluster_that_stamped_a_folder_first_deletes_in_it() {
        let [without_id, production, trial] = users();
        assert!(deletes(&without_id).await);

        for bucket in [&without_id, &production, &trial] {
            bucket.stamp().await.unwrap();
        }
        assert!(deletes(&production).await);
        assert!(!deletes(&trial).await);
        assert!(!deletes(&without_id).await);
    }

    #[tokio::test]
    async fn after_a_take_over_the_former_owner_deletes_nothing_and_is_told_why() {
        let [_, old, restored] = users();
        old.stamp().await.unwrap();
        restored.take_over().await.unwrap();
        old.stamp().await.unwrap();

        assert!(deletes(&restored).await);
        assert!(!deletes(&old).await);
        let refusal = old.check_deletable().await.unwrap_err().to_string();
        assert!(refusal.starts_with("s3://media/chat/.stoa-cluster names the cluster 0202"));
    }

    #[tokio::test]
    async fn only_an_ancestor_is_replaced_by_a_take_over_and_only_until_it_takes_over_again() {
        let [_, old, restored] = users();
        restored.take_over().await.unwrap();
        restored.announce_replacement(&[ClusterId([9; 16])]).await.unwrap();
        assert!(!old.is_replaced().await);

        restored.announce_replacement(&[ClusterId([9; 16]), ClusterId([1; 16])]).await.unwrap();
        assert!(old.is_replaced().await && !restored.is_replaced().await);
        old.take_over().await.unwrap();
        assert!(!old.is_replaced().await);
    }
}
