//! What can be wrong with a node's data or disk, in words for its operator.

use std::{fmt, io, path::PathBuf};

use cluster_mesh::LinkConflict;
use proto::id::NodeId;

/// Something that a node has found. It reads as whole sentences that end with what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataFault {
    /// Damage was found and mended within the last day.
    Mended {
        /// The file, and what was wrong with it.
        what: String,
    },
    /// Damage was found, and is still there.
    Damaged {
        /// The file, and what is wrong with it.
        what: String,
        /// Why it stays, and what to do.
        remedy: String,
    },
    /// This node may have lost what it had acknowledged, and does not vote until it has that again.
    Recovering {
        /// Enough voters have said how far it must catch up.
        is_catching_up: bool,
    },
    /// Within the last day, a member came back with less than it had acknowledged to this leader.
    WentBackwards {
        /// The member.
        node: NodeId,
        /// The last entry that it had acknowledged.
        acknowledged: u64,
    },
    /// The leader has other entries in the place of some that were committed here.
    LostByCluster {
        /// The last entry that this node knows to be committed.
        committed: u64,
    },
    /// Another node has other committed entries than this one, and no majority confirms those.
    TwoHistories {
        /// That node.
        node: NodeId,
    },
    /// Other voters have other rows after the same entry.
    RowsDiffer {
        /// Those voters.
        nodes: Vec<NodeId>,
        /// A majority of the voters agrees on other rows than this node's.
        is_outvoted: bool,
    },
    /// A write to the log does not end.
    DiskHangs {
        /// How long it has taken so far.
        seconds: u64,
    },
    /// The disk has no room for another copy of the rows, which a snapshot or a merge needs.
    DiskFull {
        free_bytes: u64,
        /// What must be.
        needed_bytes: u64,
        /// So many voters are full that new messages are refused.
        is_refusing: bool,
    },
    /// This node began without data and founded a cluster, while another called it as a member.
    EmptyFounder {
        /// The file by which it remembers that.
        marker: PathBuf,
    },
    /// A cluster that was restored from this one's backup has a member's address, or its bucket.
    Replaced {
        /// The file by which this node remembers that.
        marker: PathBuf,
    },
    /// A clone or a node of another cluster is on the links.
    Link(LinkConflict),
}

impl DataFault {
    /// The outcome of writing a damaged file again from the node's memory, which a restart loses.
    #[must_use]
    pub fn after_rewrite(what: String, rewritten: io::Result<()>) -> Self {
        let Err(error) = rewritten else { return Self::Mended { what } };
        let remedy = format!(
            "It cannot be written again: {error}. Correct that, and run `stoa cluster scrub` before the node restarts."
        );
        Self::Damaged { what, remedy }
    }

    /// A stable name, for metrics and pages.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Mended { .. } => "mended",
            Self::Damaged { .. } => "damaged",
            Self::Recovering { .. } => "recovering",
            Self::WentBackwards { .. } => "went_backwards",
            Self::LostByCluster { .. } => "lost_by_cluster",
            Self::TwoHistories { .. } => "two_histories",
            Self::RowsDiffer { .. } => "rows_differ",
            Self::DiskHangs { .. } => "disk_hangs",
            Self::DiskFull { .. } => "disk_full",
            Self::EmptyFounder { .. } => "empty_founder",
            Self::Replaced { .. } => "replaced",
            Self::Link(LinkConflict::OldCluster { .. }) => "old_cluster",
            Self::Link(LinkConflict::Duplicate { .. }) => "duplicate",
            Self::Link(LinkConflict::RefusedAsDuplicate { .. }) => "clone",
            Self::Link(LinkConflict::OtherCluster { .. }) => "other_cluster",
            Self::Link(LinkConflict::UnknownCaller { .. }) => "unknown_caller",
        }
    }

    /// Whether data is at risk or users are refused until somebody acts.
    #[must_use]
    pub const fn is_critical(&self) -> bool {
        matches!(
            self,
            Self::Damaged { .. }
                | Self::LostByCluster { .. }
                | Self::TwoHistories { .. }
                | Self::RowsDiffer { .. }
                | Self::DiskHangs { .. }
                | Self::DiskFull { .. }
                | Self::EmptyFounder { .. }
                | Self::Replaced { .. }
                | Self::Link(LinkConflict::OldCluster { .. } | LinkConflict::OtherCluster { .. })
        )
    }
}

impl fmt::Display for DataFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mended { what } => {
                write!(f, "Damage was mended: {what}. If it happens again, replace the disk.")
            }
            Self::Damaged { what, remedy } => write!(f, "Damage was found: {what}. {remedy}"),
            Self::Recovering { is_catching_up: false } => f.write_str(
                "This node's log may be incomplete, so it waits for the other voters to say what it must have. Start those that are down.",
            ),
            Self::Recovering { is_catching_up: true } => f.write_str(
                "This node's log may be incomplete, so it catches up before it votes again. Stop no other node meanwhile.",
            ),
            Self::WentBackwards { node, acknowledged } => write!(
                f,
                "Node {} had acknowledged log entry {acknowledged} and came back with less, so it is sent the rest again. Never start a member from an old copy of its data folder: a majority of such nodes loses writes.",
                node.0
            ),
            Self::LostByCluster { committed } => write!(
                f,
                "The cluster has lost acknowledged writes that this node still has, up to log entry {committed}: a majority was started from old data. Save them with `stoa backup --without-leader` at this node. Then restore that backup, or remove the node."
            ),
            Self::TwoHistories { node } => write!(
                f,
                "Node {} has another history than this one, so they refuse each other: a majority was once started from old data. Erase neither. Save each with `stoa backup --without-leader`, and start the voters that are down.",
                node.0
            ),
            Self::RowsDiffer { nodes, is_outvoted } => {
                let nodes: Vec<String> = nodes.iter().map(|node| node.0.to_string()).collect();
                let remedy = if *is_outvoted {
                    "Most voters agree, so remove this node and add it again with an empty data folder."
                } else {
                    "A node that most voters contradict mends itself. If this stays, back up each node, and replace the one that is wrong."
                };
                write!(f, "The rows here differ from those of node {}. {remedy}", nodes.join(", "))
            }
            Self::DiskHangs { seconds } => write!(
                f,
                "A write to the disk has not ended for {seconds} s. Check the disk or its network, or stop the node."
            ),
            Self::DiskFull { free_bytes, needed_bytes, is_refusing } => write!(
                f,
                "The disk has {} MiB free and needs {} MiB{}. Enlarge it, or delete data and run `stoa cluster compact`.",
                free_bytes >> 20,
                needed_bytes.div_ceil(1 << 20),
                if *is_refusing { ", so new messages are refused" } else { "" }
            ),
            Self::EmptyFounder { marker } => write!(
                f,
                "This node started without data while another cluster called it as a member, so it takes no writes. Stop it, and mount its data folder, or erase the new one and let it join. If it is meant to be a new cluster, delete {} and restart it.",
                marker.display()
            ),
            Self::Replaced { marker } => write!(
                f,
                "A cluster that was restored from a backup has replaced this node's, so this node takes no writes. Stop it, or erase its data and let it join. If the restored cluster is the wrong one, stop that, and delete {}. If it has taken buckets over, also delete .replaced.stoa-cluster in them. Then restart this node.",
                marker.display()
            ),
            Self::Link(conflict) => conflict.fmt(f),
        }
    }
}
