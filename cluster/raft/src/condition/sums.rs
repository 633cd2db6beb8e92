//! The comparison of the nodes' rows by their sums. Pure.
//!
//! Busy nodes are never at the same entry, so each remembers its sum at some entries that all of
//! them stop at.

use std::collections::{BTreeMap, VecDeque};

use proto::id::NodeId;

use super::fault::DataFault;
use crate::log::EntryId;

/// A round of the applier ends at each multiple of this index.
const CHECKPOINT_EVERY: u64 = 256;
const CHECKPOINTS_MAX: usize = 64;

/// The sum of the rows after an entry.
pub(crate) type SumAt = (EntryId, u64);

pub(crate) const fn is_checkpoint(index: u64) -> bool {
    index.is_multiple_of(CHECKPOINT_EVERY)
}

/// The sums at the last checkpoints, and the present one last.
#[derive(Default)]
pub(crate) struct RecentSums(VecDeque<SumAt>);

impl RecentSums {
    pub(crate) fn push(&mut self, sum: SumAt) {
        self.0.pop_back_if(|(last, _)| !is_checkpoint(last.index));
        if self.0.len() > CHECKPOINTS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(sum);
    }

    pub(crate) fn applied(&self) -> Option<EntryId> {
        self.0.back().map(|(id, _)| *id)
    }

    pub(crate) fn to_vec(&self) -> Vec<SumAt> {
        self.0.iter().copied().collect()
    }
}

/// Compares a node's sums with those of other voters, of which the cluster has `voters` in all.
pub(crate) fn compare(
    own: &[SumAt],
    others: &BTreeMap<NodeId, &[SumAt]>,
    voters: usize,
) -> Option<DataFault> {
    let sum_at = |sums: &[SumAt], id| sums.iter().find(|(at, _)| *at == id).map(|(_, sum)| *sum);
    // A row that differed may have been overwritten since, so only the newest common entry counts.
    let differs = |sums: &[SumAt]| {
        let mut common = own.iter().rev().filter_map(|(id, sum)| Some(sum_at(sums, *id)? != *sum));
        common.next().unwrap_or(false)
    };
    let differing: BTreeMap<_, _> = others.iter().filter(|(_, sums)| differs(sums)).collect();
    if differing.is_empty() {
        return None;
    }

    let is_outvoted = own.iter().any(|(id, own_sum)| {
        let sums: Vec<u64> = differing.values().filter_map(|sums| sum_at(sums, *id)).collect();
        sums.iter().filter(|sum| *sum != own_sum).any(|sum| {
            // One voter's word against that of a learner decides nothing.
            let agreeing = sums.iter().filter(|other| *other == sum).count();
            agreeing >= 2 && agreeing * 2 > voters
        })
    });
    Some(DataFault::RowsDiffer { nodes: differing.into_keys().copied().collect(), is_outvoted })
}

#[cfg(test)]
mod tests {
    use super::{DataFault, EntryId, NodeId, RecentSums, SumAt, compare};

    fn sums(pairs: &[(u64, u64)]) -> Vec<SumAt> {
        pairs
            .iter()
            .map(|(index, sum)| (EntryId { term: 1, node: 1, index: *index }, *sum))
            .collect()
    }

    fn verdict(others: &[&[(u64, u64)]], voters: usize) -> Option<(usize, bool)> {
        let others: Vec<_> = others.iter().map(|pairs| sums(pairs)).collect();
        let others = (2..).map(NodeId).zip(others.iter().map(Vec::as_slice)).collect();
        match compare(&sums(&[(256, 1), (512, 2), (600, 3)]), &others, voters)? {
            DataFault::RowsDiffer { nodes, is_outvoted } => Some((nodes.len(), is_outvoted)),
            other => panic!("{other}"),
        }
    }

    #[test]
    fn only_a_majority_that_agrees_on_another_sum_outvotes_a_node() {
        let (same, other, third) = (&[(512, 2), (700, 9)], &[(512, 7)], &[(512, 8)]);
        assert_eq!(verdict(&[same, &[(100, 5)]], 3), None);
        assert_eq!(verdict(&[&[(256, 5), (512, 2)]], 3), None);
        assert_eq!(verdict(&[same, other], 3), Some((1, false)));
        assert_eq!(verdict(&[other, third], 3), Some((2, false)));
        assert_eq!(verdict(&[other, other], 3), Some((2, true)));
        assert_eq!(verdict(&[other, other], 5), Some((2, false)));
        assert_eq!(verdict(&[other], 1), Some((1, false)));
    }

    #[test]
    fn a_node_remembers_its_checkpoints_and_its_present_sum() {
        let mut recent = RecentSums::default();
        sums(&[(3, 0), (256, 1), (300, 9), (512, 2), (513, 9), (600, 3)])
            .into_iter()
            .for_each(|sum| recent.push(sum));
        assert_eq!(recent.to_vec(), sums(&[(256, 1), (512, 2), (600, 3)]));
    }
}
