//! Telling two histories of a cluster apart (`Rule::Lineage`). Pure; `histories` asks other nodes.
//!
//! Raft takes entries with one id for the same entry. That fails once a majority has gone back to
//! old data: it elects again, perhaps the same node in the same term, and gives used ids to new
//! entries. Raft would join the two histories, or erase the one that only a minority has.
//!
//! So the rows list each *reign*, the entries of one leadership: where it begins, and a digest of
//! its first commands. Those hold the time in milliseconds and the proposer's start in nanoseconds,
//! so no other reign has the same digest. Unlike the entries, the list outlasts every purge.
//!
//! ```text
//! index      1    2    3    4    5
//! one node   7/1  7/1  8/1  8/1  8/1      term/leader; the reign 8/1 has the digest a
//! the rest   7/1  7/1  8/1  8/1  9/2      the reign 8/1 has the digest b
//! ```

use std::io;

use proto::store::{Batch, View, space};
use serde::{Deserialize, Serialize};

use crate::log::{EntryId, Vote};

const LINEAGE_KEY: &[u8] = &[space::CLUSTER, b'h'];
/// Older reigns are forgotten. A node that was away for longer is compared by raft alone.
const REIGNS_MAX: usize = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Reign {
    first: EntryId,
    /// `None` until it has an entry with commands.
    digest: Option<u64>,
}

/// The latest reigns of a log, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lineage(Vec<Reign>);

impl Lineage {
    pub(crate) fn read(view: &dyn View) -> Self {
        view.get(LINEAGE_KEY).and_then(|row| postcard::from_bytes(&row).ok()).unwrap_or_default()
    }

    pub(crate) fn batch(&self) -> io::Result<Batch> {
        let mut batch = Batch::new();
        batch.put(LINEAGE_KEY.to_vec(), postcard::to_vec(self).map_err(io::Error::other)?);
        Ok(batch)
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the next entry, which has this id, can add nothing.
    pub(crate) fn covers(&self, id: EntryId) -> bool {
        self.0.last().is_some_and(|last| is_same_reign(last.first, id) && last.digest.is_some())
    }

    /// Takes the next entry.
    pub(crate) fn note(&mut self, id: EntryId, digest: Option<u64>) {
        if let Some(last) = self.0.last_mut().filter(|last| is_same_reign(last.first, id)) {
            last.digest = last.digest.or(digest);
            return;
        }
        if self.0.len() == REIGNS_MAX {
            self.0.remove(0);
        }
        self.0.push(Reign { first: id, digest });
    }

    /// The id at an index that the log reaches, unless that is before the oldest reign.
    fn id_at(&self, index: u64) -> Option<EntryId> {
        let reign = self.0.iter().rfind(|reign| reign.first.index <= index)?;
        Some(EntryId { index, ..reign.first })
    }

    /// Whether one leadership has written other entries here than there.
    fn contradicts(&self, other: &Self) -> bool {
        self.0.iter().any(|own| {
            other.0.iter().filter(|other| is_same_reign(own.first, other.first)).any(|other| {
                own.first != other.first || own.digest.zip(other.digest).is_some_and(differ)
            })
        })
    }
}

pub(crate) const fn is_same_reign(one: EntryId, other: EntryId) -> bool {
    one.term == other.term && one.node == other.node
}

fn differ<T: PartialEq>((one, other): (T, T)) -> bool {
    one != other
}

/// What a node's log is at one moment. It crosses the mesh, so new fields come last.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct History {
    /// Up to `last`, so also of entries that are not applied.
    pub(crate) lineage: Lineage,
    pub(crate) applied: Option<EntryId>,
    pub(crate) last: Option<EntryId>,
    pub(crate) vote: Option<Vote>,
    pub(crate) is_leader: bool,
    /// It knows that the cluster has another history.
    pub(crate) stands_aside: bool,
    /// One entry and its digest. A majority that was rolled back together with its memory goes on
    /// within the same reign, which only this shows.
    pub(crate) sample: Option<(EntryId, u64)>,
}

impl History {
    /// Whether the two cannot be copies of one log, however far each lags. `other` must be the
    /// later look.
    pub(crate) fn has_forked_from(&self, other: &Self) -> bool {
        let samples = self.sample.zip(other.sample).filter(|(own, other)| own.0 == other.0);
        let both_applied =
            self.applied.zip(other.applied).map(|(own, other)| own.index.min(other.index));
        let ids = both_applied
            .and_then(|index| self.lineage.id_at(index).zip(other.lineage.id_at(index)));

        self.lineage.contradicts(&other.lineage)
            || samples.is_some_and(differ)
            || ids.is_some_and(differ)
            || self.is_ahead_of_leader(other)
    }

    /// A leader has every committed entry, unless it was deposed.
    fn is_ahead_of_leader(&self, other: &Self) -> bool {
        let Some(applied) = self.applied.filter(|_| other.is_leader && other.vote >= self.vote)
        else {
            return false;
        };
        other.last.is_none_or(|last| last.index < applied.index)
            || other.lineage.id_at(applied.index).is_some_and(|id| id != applied)
    }
}

#[cfg(test)]
mod tests {
    use proptest::{
        collection::vec,
        prelude::{Strategy, prop_assert, proptest},
    };

    use super::{EntryId, History, Lineage, REIGNS_MAX, Vote};

    type Entries = Vec<(EntryId, Option<u64>)>;

    /// Adds reigns, each given as the rise of the term, its leader, and its entries with commands.
    /// `salt` stands for the moment at which they are written.
    fn extended(log: &[(EntryId, Option<u64>)], reigns: &[(u64, u64, u64)], salt: u64) -> Entries {
        let mut log = log.to_vec();
        for (rise, node, commands) in reigns {
            let term = log.last().map_or(0, |(id, _)| id.term) + rise;
            for number in 0..=*commands {
                let id = EntryId { term, node: *node, index: log.len() as u64 };
                log.push((id, (number > 0).then_some(salt + id.index)));
            }
        }
        log
    }

    fn history(log: &[(EntryId, Option<u64>)], applied: usize, is_leader: bool) -> History {
        let mut lineage = Lineage::default();
        for (id, digest) in log {
            lineage.note(*id, *digest);
        }
        let last = log.last().map(|(id, _)| *id);
        let vote = last.map(|last| Vote { term: last.term, node: last.node, committed: true });
        let applied = log[..applied].last().map(|(id, _)| *id);
        History { lineage, applied, last, vote, is_leader, ..History::default() }
    }

    fn reigns(commands_min: u64) -> impl Strategy<Value = Vec<(u64, u64, u64)>> {
        vec((1..3_u64, 1..3_u64, commands_min..4), 1..4)
    }

    proptest! {
        #[test]
        fn writes_after_a_rollback_are_another_history_whoever_wins_which_term(
            shared in reigns(0), lost in reigns(1), new in reigns(0),
        ) {
            let shared = extended(&[], &shared, 0);
            let (kept, new) = (extended(&shared, &lost, 1_000), extended(&shared, &new, 2_000));
            let keeper = history(&kept, kept.len(), false);
            let leader = history(&new, new.len(), true);

            // A leader of an earlier term that has written nothing else is simply deposed.
            let is_deposed = kept.starts_with(&new) && leader.vote < keeper.vote;
            prop_assert!(keeper.has_forked_from(&leader) != is_deposed);
        }

        #[test]
        fn neither_lag_nor_the_uncommitted_entries_of_a_deposed_leader_are_a_fork(
            committed in reigns(0), later in reigns(0), uncommitted in 0..4_u64, lag in 0..20_usize,
        ) {
            let committed = extended(&[], &committed, 0);
            let mut old = committed.clone();
            let (last, _) = committed[committed.len() - 1];
            old.extend((1..=uncommitted).map(|n| (EntryId { index: last.index + n, ..last }, Some(n))));
            let new = extended(&committed, &later, 2_000);

            let deposed = history(&old, committed.len().saturating_sub(lag), true);
            let leader = history(&new, new.len(), true);
            let follower = history(&new[..new.len().saturating_sub(lag)], 0, false);
            for (one, other) in [(&deposed, &leader), (&leader, &deposed), (&follower, &leader)] {
                prop_assert!(!one.has_forked_from(other));
            }
        }
    }

    #[test]
    fn a_fork_within_one_reign_shows_in_the_sample() {
        let log = extended(&[], &[(1, 1, 3)], 0);
        let with = |digest| History { sample: Some((log[3].0, digest)), ..history(&log, 4, true) };
        assert!(with(3).has_forked_from(&with(4)));
        assert!(!with(3).has_forked_from(&with(3)));
    }

    #[test]
    fn forgotten_reigns_prove_nothing() {
        let log = extended(&[], &[(1, 1, 1); REIGNS_MAX + 10], 0);
        let leader = history(&log, log.len(), true);
        assert_eq!(leader.lineage.0.len(), REIGNS_MAX);
        assert!(!history(&log[..4], 4, false).has_forked_from(&leader));
    }
}
