//! Reads all assets once, and from then on those that the library's journal names.

use std::collections::BTreeSet;

use proto::store::View;
use state_library::library as rows;

/// Assets that one read loads, so that it does not keep a view of the rows for long.
const LOAD_MAX: usize = 4_096;

/// What a copy of the assets must do.
pub(super) enum Change {
    /// Forget all: the journal does not reach back far enough.
    Reset,
    Put(Box<rows::Asset>),
    Removed(String),
}

/// How far a copy of the assets has come.
#[derive(Default)]
pub(super) struct JournalReader {
    /// The journal's changes up to this one are read.
    revision: u64,
    /// The id after which loading goes on; `None`: it has ended.
    loading: Option<String>,
}

impl JournalReader {
    /// Some of the changes that the copy lacks.
    pub(super) fn read(&mut self, view: &dyn View) -> Vec<Change> {
        let mut changes = Vec::new();
        let changed = rows::journal(view, self.revision).filter(|_| self.revision > 0);
        if changed.is_none() {
            changes.push(Change::Reset);
            self.loading = Some(String::new());
        }

        self.revision = rows::revision(view);
        for id in changed.into_iter().flatten().collect::<BTreeSet<_>>() {
            let row = rows::asset(view, &id).map(Box::new);
            changes.push(row.map_or(Change::Removed(id), Change::Put));
        }
        if let Some(after) = self.loading.take() {
            let page = rows::assets(view, &after, LOAD_MAX);
            self.loading = page.get(LOAD_MAX - 1).map(|last| last.id.clone());
            changes.extend(page.into_iter().map(Box::new).map(Change::Put));
        }
        changes
    }

    /// Whether the last read has left nothing.
    pub(super) const fn is_current(&self) -> bool {
        self.loading.is_none()
    }
}
