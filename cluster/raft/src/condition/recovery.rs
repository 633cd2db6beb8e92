//! The return of a member that has lost a part of its log.
//!
//! Raft counts on a node to remember its vote and what it has acknowledged. One that may not first
//! asks so many voters that each majority it was part of includes one of them. From then on it acts
//! as if it had the highest vote and the newest log among their answers, until it really has. This
//! is the recovery protocol of Viewstamped Replication (Liskov and Cowling 2012, 4.3).

use std::{collections::BTreeMap, fs, io, path::Path};

use proto::id::NodeId;

use super::checkup::Checkup;
use crate::{
    file::{remove_file_if_there, sync_dir, write_durably},
    log::{EntryId, Vote},
};

/// A node stands aside for as long as this file is in its folder.
const MARKER_FILE: &str = "recovering";
/// In the marker: the log may be incomplete.
const RECOVERING: &[u8] = b"recovering\n";
/// In the marker: the next start discards all that the node has.
const DISCARD: &[u8] = b"discard\n";
/// In the marker: the node has the last copy of some writes.
const LOST_BY_CLUSTER: &[u8] = b"lost-by-cluster\n";

/// How far a node may take part in raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// Fully.
    Done,
    /// Not at all.
    AsksWitnesses,
    /// It starts no election, and refuses leaders and candidates below the floor.
    CatchesUp(Floor),
}

/// How far a node is that has started with an empty folder. It may be new, or a voter that has lost
/// its disk, and cannot tell by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EmptyStart {
    /// No leader has spoken to it.
    Unheard,
    /// Its first leader had committed this entry. A new node gets a vote only after it has that.
    Heard(Option<EntryId>),
}

impl EmptyStart {
    /// Whether a node with this vote and log lacks what a voter must have.
    pub(crate) fn is_behind(self, vote: Option<Vote>, last: Option<EntryId>) -> bool {
        match self {
            // A node that founds a cluster votes for itself.
            Self::Unheard => vote.is_none(),
            Self::Heard(committed) => last < committed,
        }
    }
}

/// The most that a node can have promised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Floor {
    vote: Option<Vote>,
    last: Option<EntryId>,
}

impl Recovery {
    /// Whether the node may follow a leader with this vote.
    pub(crate) fn admits_leader(self, vote: Vote) -> bool {
        match self {
            Self::Done => true,
            Self::AsksWitnesses => false,
            Self::CatchesUp(floor) => Some(vote) >= floor.vote,
        }
    }

    /// Whether the node may vote for a candidate whose log ends at `last`.
    pub(crate) fn admits_candidate(self, vote: Vote, last: Option<EntryId>) -> bool {
        self.admits_leader(vote) && !matches!(self, Self::CatchesUp(floor) if last < floor.last)
    }
}

impl Floor {
    /// The floor of `me`, if enough of the other voters have answered.
    pub(crate) fn of(me: NodeId, answers: &BTreeMap<NodeId, Checkup>) -> Option<Self> {
        let witnesses =
            || answers.iter().filter(|(node, answer)| **node != me && !answer.is_recovering);
        let newest = witnesses().map(|(_, answer)| answer).max_by_key(|answer| answer.last)?;

        let is_witnessed = |voters: &Vec<NodeId>| {
            let answered = witnesses().filter(|(node, _)| voters.contains(node)).count();
            // Without itself among them, a majority must confirm that: the answer may be old.
            if voters.contains(&me) {
                answered * 2 >= voters.len()
            } else {
                answered * 2 > voters.len()
            }
        };
        if newest.voters.is_empty() || !newest.voters.iter().all(is_witnessed) {
            return None;
        }

        // A learner may have an entry that no candidate has.
        let is_voter = |node: &NodeId| newest.voters.iter().any(|voters| voters.contains(node));
        let of_voters = || witnesses().filter(|(node, _)| is_voter(node)).map(|(_, answer)| answer);
        let vote = of_voters().map(|answer| answer.vote).max()?;
        Some(Self { vote, last: of_voters().map(|answer| answer.last).max()? })
    }

    pub(crate) fn is_reached_by(self, vote: Option<Vote>, applied: Option<EntryId>) -> bool {
        vote >= self.vote && applied >= self.last
    }
}

/// What the marker in a folder says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Marker {
    Absent,
    Recovering,
    /// The rows are wrong, and so may be what they were made of.
    Discard,
    /// No leader may overwrite what this node has, also by a snapshot after a restart.
    LostByCluster,
}

impl Marker {
    pub(crate) fn read(dir: &Path) -> io::Result<Self> {
        let path = dir.join(MARKER_FILE);
        match fs::read(&path) {
            Ok(text) if text == DISCARD => Ok(Self::Discard),
            Ok(text) if text == LOST_BY_CLUSTER => Ok(Self::LostByCluster),
            Ok(text) if text == RECOVERING => Ok(Self::Recovering),
            Ok(_) => {
                let what = format!("{} is damaged", path.display());
                Err(io::Error::new(io::ErrorKind::InvalidData, what))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::Absent),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn write(self, dir: &Path) -> io::Result<()> {
        let path = dir.join(MARKER_FILE);
        match self {
            Self::Absent => remove_file_if_there(&path).and_then(|()| sync_dir(dir)),
            Self::Recovering => write_durably(&path, RECOVERING),
            Self::Discard => write_durably(&path, DISCARD),
            Self::LostByCluster => write_durably(&path, LOST_BY_CLUSTER),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{Checkup, EntryId, Floor, NodeId, Recovery, Vote};

    fn vote(term: u64) -> Vote {
        Vote { term, node: 2, committed: false }
    }

    fn entry(index: u64) -> Option<EntryId> {
        Some(EntryId { term: 1, node: 2, index })
    }

    /// The floor of node 1. Each other node has its own id as its term, and ten times that as its
    /// last index.
    fn floor(voters: &[&[u16]], answering: &[u16], recovering: &[u16]) -> Option<Floor> {
        let voters: Vec<Vec<_>> =
            voters.iter().map(|ids| ids.iter().map(|id| NodeId(*id)).collect()).collect();
        let answer = |id: &u16| Checkup {
            vote: Some(vote((*id).into())),
            last: entry(u64::from(*id) * 10),
            voters: voters.clone(),
            is_recovering: recovering.contains(id),
            ..Checkup::default()
        };
        let answers: BTreeMap<_, _> =
            answering.iter().map(|id| (NodeId(*id), answer(id))).collect();
        Floor::of(NodeId(1), &answers)
    }

    #[test]
    fn every_majority_that_had_the_node_must_have_a_witness() {
        for (voters, answering, recovering, is_enough) in [
            (&[&[1, 2][..]][..], &[2][..], &[][..], true),
            (&[&[1, 2, 3]], &[2], &[], false),
            (&[&[1, 2, 3]], &[2, 4], &[], false),
            (&[&[1, 2, 3]], &[2, 3], &[], true),
            (&[&[1, 2, 3]], &[2, 3], &[3], false),
            (&[&[1, 2, 3, 4]], &[2, 3], &[], true),
            (&[&[1, 2, 3, 4, 5]], &[2, 3], &[], false),
            (&[&[1, 2, 3, 4, 5]], &[2, 3, 4], &[], true),
            (&[&[1, 2, 3], &[1, 2, 4]], &[2, 3], &[], false),
            (&[&[2, 3, 4]], &[2], &[], false),
            (&[&[2, 3, 4]], &[2, 3], &[], true),
            (&[], &[2, 3], &[], false),
        ] {
            let found = floor(voters, answering, recovering);
            assert_eq!(found.is_some(), is_enough, "{voters:?} {answering:?} {recovering:?}");
        }
    }

    #[test]
    fn a_node_that_catches_up_helps_no_old_leader_and_no_short_log_to_a_majority() {
        // Node 4 is a learner.
        let floor = floor(&[&[1, 2, 3]], &[2, 3, 4], &[]).unwrap();
        let recovery = Recovery::CatchesUp(floor);
        assert!(!recovery.admits_leader(Vote { committed: true, ..vote(2) }));
        assert!(recovery.admits_leader(Vote { committed: true, ..vote(3) }));
        assert!(!recovery.admits_candidate(vote(4), entry(29)));
        assert!(recovery.admits_candidate(vote(4), entry(30)));
        assert!(!Recovery::AsksWitnesses.admits_candidate(vote(4), entry(30)));

        assert!(!floor.is_reached_by(Some(vote(3)), entry(29)));
        assert!(!floor.is_reached_by(Some(vote(2)), entry(30)));
        assert!(floor.is_reached_by(Some(vote(3)), entry(30)));
    }
}
