//! The recorded files of a stream that time shift leaves out.

use std::{collections::BTreeMap, ops::RangeInclusive};

use proto::store::View;
use state_library::library::{Asset, RecordedSpan};

use super::journal::{Change, JournalReader};

/// The assets of streams that do not note their files, as before feature level 6. No row lists
/// them. They are kept apart from the search index, so that viewers wait for no search.
#[derive(Default)]
pub(crate) struct UnnotedAssets {
    journal: JournalReader,
    /// The stream of each, by id.
    streams: BTreeMap<String, String>,
    /// When each was created, by stream and id.
    created_ms: BTreeMap<(String, String), u64>,
}

impl UnnotedAssets {
    /// Takes in some of what it lacks. Returns whether it is up to date.
    pub(crate) fn follow(&mut self, view: &dyn View) -> bool {
        for change in self.journal.read(view) {
            match change {
                Change::Reset => {
                    self.streams.clear();
                    self.created_ms.clear();
                }
                Change::Put(row) => self.insert(&row),
                Change::Removed(id) => self.remove(&id),
            }
        }
        self.journal.is_current()
    }

    /// The ids of a stream's assets that can be made of the `wanted` files.
    pub(crate) fn within(&self, stream: &str, wanted: &RecordedSpan) -> Vec<String> {
        let from_first = self.created_ms.range((stream.to_owned(), String::new())..);
        from_first
            .take_while(|((own, _), _)| own == stream)
            .filter(|(_, created_ms)| RecordedSpan::around(**created_ms, u64::MAX).overlaps(wanted))
            .map(|((_, id), _)| id.clone())
            .collect()
    }

    fn insert(&mut self, row: &Asset) {
        self.remove(&row.id);
        let stream = &row.spec.stream;
        let publication = &row.publication;
        if !stream.is_empty() && publication.recorded.is_none() && !publication.is_spent() {
            self.streams.insert(row.id.clone(), stream.clone());
            self.created_ms.insert((stream.clone(), row.id.clone()), row.created_at.0);
        }
    }

    fn remove(&mut self, id: &str) {
        if let Some((id, stream)) = self.streams.remove_entry(id) {
            self.created_ms.remove(&(stream, id));
        }
    }
}

/// The withheld files that overlap `wanted`, by the starts that their names give.
pub(crate) fn protected(
    view: &dyn View,
    stream: &str,
    wanted: &RecordedSpan,
    unnoted: &[String],
) -> Vec<RangeInclusive<String>> {
    let unnoted: Vec<&str> = unnoted.iter().map(String::as_str).collect();
    let withheld = state_library::library::withheld_files(view, stream, wanted, &unnoted);
    withheld.into_iter().map(|span| span.first..=span.last).collect()
}
