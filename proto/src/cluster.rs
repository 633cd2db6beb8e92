//! The identity of a cluster, which its data, links, buckets and backups carry.

use alloc::vec::Vec;
use core::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// Restores that an identity remembers.
const ORIGINS_MAX: usize = 16;

/// A cluster's id: 16 random bytes, written as 32 hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClusterId(pub [u8; 16]);

/// A text is no [`ClusterId`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a cluster's id has 32 hexadecimal digits")]
pub struct InvalidClusterId;

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl fmt::Debug for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for ClusterId {
    type Err = InvalidClusterId;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.len() != 32 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(InvalidClusterId);
        }
        let number = u128::from_str_radix(text, 16).map_err(|_| InvalidClusterId)?;
        Ok(Self(number.to_be_bytes()))
    }
}

/// Which cluster some data belongs to.
///
/// A restore makes a new cluster, because the old one may still be running.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterIdentity {
    /// The cluster's id.
    pub id: ClusterId,
    /// The backups that it descends from, the latest first.
    pub origins: Vec<Origin>,
}

/// A backup that a cluster was restored from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// The cluster that was backed up.
    pub cluster: ClusterId,
    /// The last log entry in the backup.
    pub index: u64,
}

impl ClusterIdentity {
    /// The identity of a cluster that descends from no other.
    #[must_use]
    pub const fn new(id: ClusterId) -> Self {
        Self { id, origins: Vec::new() }
    }

    /// The identity of the cluster `id`, restored from a backup of this one that ends at `index`.
    #[must_use]
    pub fn restored_as(mut self, id: ClusterId, index: u64) -> Self {
        self.origins.insert(0, Origin { cluster: self.id, index });
        self.origins.truncate(ORIGINS_MAX);
        Self { id, origins: self.origins }
    }

    /// The last log entry that this cluster shares with `ancestor`, if it descends from that.
    #[must_use]
    pub fn forked_from(&self, ancestor: ClusterId) -> Option<u64> {
        self.origins.iter().find(|origin| origin.cluster == ancestor).map(|origin| origin.index)
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::{ClusterId, ClusterIdentity, InvalidClusterId};

    #[test]
    fn an_id_reads_back_with_its_leading_zeros_and_nothing_else_is_one() {
        let id = ClusterId(0xab_u128.to_be_bytes());
        assert_eq!(id.to_string().parse(), Ok(id));
        for text in ["ab", "", "+00000000000000000000000000000ab"] {
            assert_eq!(text.parse::<ClusterId>(), Err(InvalidClusterId));
        }
    }

    #[test]
    fn a_cluster_that_was_restored_twice_knows_both_of_its_ancestors() {
        let [first, second, third] = [1, 2, 3].map(|byte| ClusterId([byte; 16]));
        let identity = ClusterIdentity::new(first).restored_as(second, 70).restored_as(third, 90);
        let forks = [first, second, third].map(|cluster| identity.forked_from(cluster));
        assert_eq!((identity.id, forks), (third, [Some(70), Some(90), None]));
    }
}
