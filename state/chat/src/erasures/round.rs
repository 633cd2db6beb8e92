//! The steps of the job that removes messages. It reads rows and makes commands, and changes
//! nothing by itself.

use alloc::{collections::BTreeMap, vec::Vec};
use core::mem;

use proto::{
    im::GroupId,
    level::{Level, Rule},
    store::View,
};
use serde::{Deserialize, Serialize};

use super::{Cursor, ErasureCommand, Output, Removal, rows};
use crate::{Trace, TraceKind, TraceScope, TraceSearch};

/// Most removals that share one scan.
const REMOVALS_MAX: usize = 256;
/// Most traces of one command. Other users' commands wait while it is applied.
const TRACES_MAX: usize = 100;

/// One scan for the removals that waited when it began. Any earlier value of it is a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Round {
    group: Option<GroupId>,
    removals: Vec<Removal>,
    stage: Stage,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Stage {
    Scanning {
        /// The key of the next row. That of a reaction has its text.
        from: Vec<u8>,
        /// What no command has yet.
        found: Vec<Trace>,
    },
    Finishing(Option<Cursor>),
}

impl Round {
    /// The next round of a group, or for everywhere, if a removal waits.
    #[must_use]
    pub fn begin(rows: &dyn View, group: Option<&GroupId>) -> Option<Self> {
        let removals = rows::removals(rows, group, None, REMOVALS_MAX);
        let stage = Stage::Scanning { from: Vec::new(), found: Vec::new() };
        (!removals.is_empty()).then(|| Self { group: group.cloned(), removals, stage })
    }

    /// Reads at most one page of rows. A command must be applied before the round goes on.
    pub fn step(&mut self, rows: &dyn View, level: Level) -> Option<ErasureCommand> {
        let (from, found) = match &mut self.stage {
            Stage::Scanning { from, found } => (from, found),
            Stage::Finishing(from) => {
                let removals = self.removals.clone();
                return Some(ErasureCommand::Finish { removals, from: from.clone() });
            }
        };

        let authors: BTreeMap<_, _> =
            self.removals.iter().map(|removal| (removal.user.clone(), removal.until())).collect();
        let room = TRACES_MAX.saturating_sub(found.len());
        // A restore repeats erasures at a level below the floor.
        let scope =
            if level.has(Rule::WholeRemoval) { TraceScope::All } else { TraceScope::Writings };
        let search = TraceSearch { group: self.group.as_ref(), authors: &authors, scope };
        let page = crate::find_traces(rows, search, from, room);
        let is_due = |trace: &Trace| self.removals.iter().any(|removal| removal.covers(trace));
        found.extend(page.traces.into_iter().filter(is_due));

        // A group takes many rows to judge, so a command has only one. A scheduled message must go
        // before it falls due.
        let cannot_wait =
            |trace: &Trace| matches!(trace.kind, TraceKind::MadeGroup | TraceKind::Scheduled(_));
        let is_ready =
            found.len() >= TRACES_MAX || page.next.is_none() || found.iter().any(cannot_wait);
        let traces = if is_ready { mem::take(found) } else { Vec::new() };
        match page.next {
            Some(next) => *from = next,
            None => self.stage = Stage::Finishing(None),
        }
        (!traces.is_empty())
            .then(|| ErasureCommand::RemoveTraces { group: self.group.clone(), traces })
    }

    /// Takes the output of a step's command. `None`: the round is over.
    #[must_use]
    pub fn on_applied(self, command: &ErasureCommand, output: Output) -> Option<Self> {
        match (command, output) {
            (_, Output::GoOn(cursor)) => {
                Some(Self { stage: Stage::Finishing(Some(cursor)), ..self })
            }
            (ErasureCommand::Finish { .. }, _) => None,
            _ => Some(self),
        }
    }
}
