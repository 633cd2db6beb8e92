//! The lease that says which copy of a single node may delete in a bucket's folder.
//!
//! A clone of a single node has the cluster's id, so the stamp admits it, and no other node can
//! expose it. The lease therefore names one running machine, its *holder*. Another machine writes a
//! *challenge* into it. A holder that runs removes the challenge, and the challenger gives up.
//! Otherwise the challenger takes the lease, as a node does after its machine has rebooted.
//!
//! Both only read while nothing changes, so a versioned bucket does not grow. No clock is compared.

use std::{fmt, io, time::Duration};

use object_store::ObjectStoreExt as _;
use tokio::time::sleep;

use super::{Bucket, Ownership, may_be_absent};

/// The pause between two calls of [`Bucket::keep_lease`].
pub const LEASE_READ_EVERY: Duration = Duration::from_secs(10);
/// The lease's name in the folder.
const LEASE: &str = ".lease.stoa-cluster";
/// A challenge wins when it has been read so many times, which outlasts a holder's restart.
const CHALLENGE_ROUNDS: u8 = 4;

/// How a node relates to others that may have its cluster's id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeRole {
    /// It has peers, which expose a clone. It needs no lease.
    Member,
    /// It is alone, and holds leases under this name, which has no white space.
    Single(String),
    /// It is alone, and its data was copied or moved from elsewhere. It deletes nothing.
    Copied,
}

/// What a single node has learned of a folder's lease since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LeaseState {
    /// It has not read the lease.
    #[default]
    Unknown,
    /// It holds the lease.
    Held,
    /// It has read its own challenge so many times.
    Challenging(u8),
    /// Another machine holds the lease, and the store does not take this node's writes to it.
    Unwritable,
    /// Another copy of the node runs, and has the lease. Only a take-over or a restart ends that.
    Lost,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Lease {
    holder: String,
    challenger: Option<String>,
}

impl Lease {
    fn of(holder: &str) -> Self {
        Self { holder: holder.to_owned(), challenger: None }
    }

    /// A damaged lease has a holder that never answers.
    fn parse(text: &str) -> Self {
        let mut names = text.split_whitespace().map(str::to_owned);
        Self { holder: names.next().unwrap_or_else(|| "unknown".into()), challenger: names.next() }
    }
}

impl fmt::Display for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.holder)?;
        self.challenger.iter().try_for_each(|challenger| writeln!(f, "{challenger}"))
    }
}

impl LeaseState {
    /// The state of the node `own` after it has `found` a lease, and the lease that it must write.
    fn next(self, own: &str, found: Option<Lease>) -> (Self, Option<Lease>) {
        let Some(found) = found else { return (Self::Held, Some(Lease::of(own))) };
        if found.holder == own {
            return (Self::Held, found.challenger.map(|_| Lease::of(own)));
        }

        let is_challenging = found.challenger.as_deref() == Some(own);
        match self {
            Self::Unknown | Self::Unwritable => {
                (Self::Challenging(0), Some(Lease { challenger: Some(own.to_owned()), ..found }))
            }
            Self::Challenging(rounds) if is_challenging && rounds + 1 < CHALLENGE_ROUNDS => {
                (Self::Challenging(rounds + 1), None)
            }
            Self::Challenging(_) if is_challenging => (Self::Held, Some(Lease::of(own))),
            Self::Held | Self::Challenging(_) | Self::Lost => (Self::Lost, None),
        }
    }
}

impl Bucket {
    /// Takes, defends or gives up the lease of a single node, and returns the next `state`.
    ///
    /// # Errors
    /// The store does not answer, or refuses.
    pub async fn keep_lease(&self, state: LeaseState) -> io::Result<LeaseState> {
        let NodeRole::Single(own) = self.role() else { return Ok(LeaseState::Unknown) };
        let found = self.read_lease().await?;
        let is_anothers = found.as_ref().is_some_and(|lease| lease.holder != own);
        let (next, lease) = state.next(&own, found);

        // The lease in another cluster's folder is not this node's concern.
        let has_news = lease.is_some() || next != LeaseState::Held;
        if has_news && self.ownership().await? != Ownership::Own {
            return Ok(LeaseState::Unknown);
        }
        let Some(lease) = lease else { return Ok(next) };
        match self.write_lease(&lease).await {
            Err(error) if is_anothers => {
                tracing::debug!(%error, "the lease of a bucket was not written");
                Ok(LeaseState::Unwritable)
            }
            written => written.map(|()| next),
        }
    }

    /// As [`Self::delete`], but outlasts a challenge, for a deletion that nobody would repeat.
    ///
    /// # Errors
    /// As [`Self::delete`].
    pub async fn delete_after_challenge(&self, name: &str) -> io::Result<()> {
        for _ in 0..=CHALLENGE_ROUNDS {
            match self.delete(name).await {
                Err(error) if error.kind() == io::ErrorKind::ResourceBusy => {
                    sleep(LEASE_READ_EVERY).await;
                }
                ended => return ended,
            }
        }
        self.delete(name).await
    }

    /// Makes a single node the holder at once.
    pub(super) async fn seize_lease(&self) -> io::Result<()> {
        let NodeRole::Single(own) = self.role() else { return Ok(()) };
        self.write_lease(&Lease::of(&own)).await
    }

    /// Fails with `ResourceBusy` if this node may be the clone of one that needs the files.
    pub(super) async fn check_lease(&self) -> io::Result<()> {
        let cause = match self.role() {
            NodeRole::Member => return Ok(()),
            NodeRole::Single(own) => {
                if self.read_lease().await?.is_none_or(|lease| lease.holder == own) {
                    return Ok(());
                }
                "another machine holds its lease. After a reboot, that ends within a minute"
            }
            NodeRole::Copied => "its data was copied or moved from elsewhere",
        };

        let message = format!(
            "this node deletes nothing in {}, because {cause}. If no other copy of the node runs, run `stoa cluster take-over`",
            self.location("")
        );
        Err(io::Error::new(io::ErrorKind::ResourceBusy, message))
    }

    /// Keys that may not list are denied a missing lease. Those that may not read at all are
    /// stopped by the stamp.
    async fn read_lease(&self) -> io::Result<Option<Lease>> {
        let read = async { self.objects.get(&self.key(LEASE)).await?.bytes().await };
        match read.await {
            Ok(text) => Ok(Some(Lease::parse(&String::from_utf8_lossy(&text)))),
            Err(error) if may_be_absent(&error) => Ok(None),
            Err(error) => Err(self.explain(error)),
        }
    }

    async fn write_lease(&self, lease: &Lease) -> io::Result<()> {
        self.put_bytes(LEASE, lease.to_string().into(), "text/plain").await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use object_store::memory::InMemory;
    use proto::cluster::ClusterId;

    use super::{Bucket, CHALLENGE_ROUNDS, LEASE_READ_EVERY, LeaseState, NodeRole, sleep};
    use crate::{OwnCluster, S3};

    struct Node {
        bucket: Bucket,
        state: LeaseState,
    }

    impl Node {
        async fn round(&mut self) -> LeaseState {
            self.state = self.bucket.keep_lease(self.state).await.unwrap();
            self.state
        }

        async fn deletes(&self) -> bool {
            self.bucket.put_bytes("file", "bytes".into(), "text/plain").await.unwrap();
            let is_deleted = self.bucket.delete("file").await.is_ok();
            assert_eq!(self.bucket.len("file").await.is_err(), is_deleted);
            is_deleted
        }
    }

    /// The original, which holds the lease, and a node of this cluster and role in the same folder.
    async fn original_and(cluster: u8, role: NodeRole) -> (Node, Node) {
        let s3 = S3 { bucket: "media".into(), folder: "chat".into(), ..S3::default() };
        let shared = Bucket { objects: Arc::new(InMemory::new()), ..Bucket::open(&s3).unwrap() };
        let node = |cluster: u8, role: NodeRole| {
            let own = OwnCluster::new(move || Some(ClusterId([cluster; 16])));
            let bucket = shared.clone().used_by(own.with_role(move || role.clone()));
            Node { bucket, state: LeaseState::Unknown }
        };

        let mut original = node(1, NodeRole::Single("original".into()));
        original.bucket.stamp().await.unwrap();
        assert_eq!(original.round().await, LeaseState::Held);
        (original, node(cluster, role))
    }

    #[tokio::test]
    async fn a_clone_never_deletes_beside_its_running_original_until_it_takes_over() {
        let (mut original, mut clone) = original_and(1, NodeRole::Single("clone".into())).await;
        for _ in 0..2 * CHALLENGE_ROUNDS {
            clone.round().await;
            assert!(!clone.deletes().await && original.deletes().await);
            original.round().await;
        }
        assert_eq!((original.state, clone.state), (LeaseState::Held, LeaseState::Lost));

        clone.bucket.take_over().await.unwrap();
        assert_eq!(original.round().await, LeaseState::Lost);
        assert_eq!(clone.round().await, LeaseState::Held);
        assert!(clone.deletes().await && !original.deletes().await);
    }

    #[tokio::test]
    async fn a_rebooted_node_gets_the_lease_when_nobody_has_answered_its_challenge() {
        let (_stopped, mut rebooted) = original_and(1, NodeRole::Single("rebooted".into())).await;
        for _ in 0..CHALLENGE_ROUNDS {
            rebooted.round().await;
            assert!(!rebooted.deletes().await);
        }
        assert_eq!(rebooted.round().await, LeaseState::Held);
        assert!(rebooted.deletes().await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_deletion_that_nobody_would_repeat_waits_for_the_lease_after_a_reboot() {
        let (_stopped, mut rebooted) = original_and(1, NodeRole::Single("rebooted".into())).await;
        let bucket = rebooted.bucket.clone();
        bucket.put_bytes("file", "bytes".into(), "text/plain").await.unwrap();

        let challenge = async {
            while rebooted.round().await != LeaseState::Held {
                sleep(LEASE_READ_EVERY).await;
            }
        };
        tokio::join!(bucket.delete_after_challenge("file"), challenge).0.unwrap();
        assert!(bucket.len("file").await.is_err());
    }

    #[tokio::test]
    async fn copied_data_and_other_clusters_do_not_get_the_lease_of_a_stopped_node() {
        for (cluster, role) in [(1, NodeRole::Copied), (2, NodeRole::Single("restored".into()))] {
            let (stopped, mut other) = original_and(cluster, role).await;
            for _ in 0..2 * CHALLENGE_ROUNDS {
                assert_eq!(other.round().await, LeaseState::Unknown);
            }
            assert!(!other.deletes().await && stopped.deletes().await);
        }
    }
}
