//! What searches compare, for all assets, following the library's journal.

use std::{collections::BTreeMap, ops::Range};

use proto::{error::NodeError, store::View, time::LogTime};
use state_library::{
    library as rows,
    library::{ReviewState, Stage},
};

use super::{
    AssetList, Search, count_refusals,
    journal::{Change, JournalReader},
    query::{Cursor, SortField},
    term::{AssetKind, Term, Test},
};
use crate::{details::comparable, record};

/// What the vocabularies of all assets may take. Further assets are read at each search.
const VOCABULARY_BYTES_MAX: usize = 128 << 20;

/// A number, a name and an id; the sort field leaves one of the first two empty.
type SortKey<'a> = (u64, &'a str, &'a str);

/// The entries of all libraries.
#[derive(Default)]
pub(crate) struct Index {
    entries: BTreeMap<Box<str>, Entry>,
    journal: JournalReader,
    /// Of all entries.
    vocabulary_bytes: usize,
}

/// The assets that pass a search, without their rows.
pub(crate) struct Candidates {
    /// Of each, in the order asked for.
    pub(crate) cursors: Vec<Cursor>,
    pub(crate) has_more: bool,
}

struct Entry {
    library: Box<str>,
    /// Comparable: the name, each tag and the description, with line feeds between them.
    text: Box<str>,
    name_end: usize,
    /// After the line feed that follows the last tag.
    tags_end: usize,
    category: Option<Box<str>>,
    source: Box<str>,
    stream: Box<str>,
    stage: Stage,
    /// `None`: it is not probed yet.
    kind: Option<AssetKind>,
    review: Option<ReviewState>,
    created_ms: u64,
    duration_ms: u64,
    bytes: u64,
    deadline: LogTime,
    /// Whether it is the next video of another asset.
    is_replacement: bool,
    version: u64,
    /// Each word of its subtitles once, comparable. `None`: they are not read yet.
    vocabulary: Option<Box<str>>,
}

impl Index {
    /// Takes in some of what it lacks. Returns whether it is up to date.
    pub(crate) fn follow(&mut self, view: &dyn View) -> bool {
        for change in self.journal.read(view) {
            match change {
                Change::Reset => {
                    self.entries.clear();
                    self.vocabulary_bytes = 0;
                }
                Change::Put(row) => self.insert(&row),
                Change::Removed(id) => self.remove(&id),
            }
        }
        self.journal.is_current()
    }

    /// Searches the view that it last followed.
    pub(crate) fn search(
        &self,
        view: &dyn View,
        library: &str,
        search: &Search,
        now: LogTime,
    ) -> Result<AssetList, NodeError> {
        let mut keys = self.matches(view, library, search, now)?;
        let total = keys.len();
        let has_more = keep_page(&mut keys, search);
        let next = keys.last().filter(|_| has_more).map(|key| cursor(search, key).write());

        let found = keys.iter().filter_map(|(_, _, id)| rows::asset(view, id));
        let assets = found.map(|row| record::asset(&row)).collect::<Result<_, _>>()?;
        Ok(AssetList { assets, total, next })
    }

    /// As [`Self::search`], for a caller that goes through the page and may stop anywhere.
    pub(crate) fn candidates(
        &self,
        view: &dyn View,
        library: &str,
        search: &Search,
        now: LogTime,
    ) -> Result<Candidates, NodeError> {
        let mut keys = self.matches(view, library, search, now)?;
        let has_more = keep_page(&mut keys, search);
        Ok(Candidates { cursors: keys.iter().map(|key| cursor(search, key)).collect(), has_more })
    }

    /// Keeps the words of an asset's subtitles, unless they were read of another version.
    pub(crate) fn keep_vocabulary(&mut self, id: &str, version: u64, vocabulary: String) {
        let entry = self.entries.get_mut(id).filter(|entry| entry.version == version);
        let Some(entry) = entry.filter(|entry| entry.vocabulary.is_none()) else { return };
        if self.vocabulary_bytes + vocabulary.len() > VOCABULARY_BYTES_MAX {
            count_refusals("vocabulary");
            return;
        }

        self.vocabulary_bytes += vocabulary.len();
        entry.vocabulary = Some(vocabulary.into());
    }

    /// The sort keys of all assets that pass, in no order.
    fn matches(
        &self,
        view: &dyn View,
        library: &str,
        search: &Search,
        now: LogTime,
    ) -> Result<Vec<SortKey<'_>>, NodeError> {
        let test = |term: &Term| term.test(|| rows::categories(view, library));
        let clauses = search.clauses.iter().map(|terms| terms.iter().map(test).collect());
        let clauses: Vec<Vec<Test>> = clauses.collect::<Result<_, NodeError>>()?;
        // Lists have each asset once, but moderators must find a replacement that waits for them.
        let has_replacements =
            search.clauses.iter().flatten().any(|term| matches!(term, Term::Review(Some(_))));

        let mut keys: Vec<SortKey<'_>> = Vec::new();
        for (id, entry) in &self.entries {
            if *entry.library == *library
                && entry.deadline > now
                && (has_replacements || !entry.is_replacement)
                && entry.is_in_ranges(search)
                && clauses.iter().all(|tests| tests.iter().any(|test| entry.passes(id, test)))
            {
                keys.push(entry.sort_key(id, search.order.by));
            }
        }
        Ok(keys)
    }

    fn insert(&mut self, row: &rows::Asset) {
        self.remove(&row.id);
        if !row.publication.is_spent() {
            self.entries.insert(row.id.as_str().into(), Entry::of(row));
        }
    }

    fn remove(&mut self, id: &str) {
        let Some(entry) = self.entries.remove(id) else { return };
        self.vocabulary_bytes -= entry.vocabulary.map_or(0, |words| words.len());
    }
}

impl Entry {
    fn of(row: &rows::Asset) -> Self {
        let (spec, details) = (&row.spec, &row.spec.details);
        let name = comparable(&details.name);
        let tags = comparable(&format!("\n{}\n", details.tags.join("\n")));
        let (name_end, tags_end) = (name.len(), name.len() + tags.len());
        Self {
            library: spec.library.as_str().into(),
            text: [name, tags, comparable(&details.description)].concat().into(),
            name_end,
            tags_end,
            category: details.category.as_deref().map(Into::into),
            source: spec.source.as_str().into(),
            stream: spec.stream.as_str().into(),
            stage: row.stage,
            kind: row.info.as_deref().and_then(kind_of),
            review: row.review.state(),
            created_ms: row.created_at.0,
            duration_ms: row.duration_ms,
            bytes: row.bytes,
            deadline: row.deadline().unwrap_or(LogTime(u64::MAX)),
            is_replacement: row.publication.replaces.is_some(),
            version: row.version,
            vocabulary: None,
        }
    }

    fn is_in_ranges(&self, search: &Search) -> bool {
        search.created_ms.contains(&self.created_ms)
            && search.duration_ms.contains(&self.duration_ms)
            && search.stage.is_none_or(|stage| stage == self.stage)
    }

    fn passes(&self, id: &str, test: &Test) -> bool {
        let part = |range: Range<usize>| self.text.get(range).unwrap_or_default();
        match test {
            Test::Id(wanted) => id == wanted,
            Test::Anywhere(text) => self.text.contains(text.as_str()),
            Test::InName(text) => part(0..self.name_end).contains(text.as_str()),
            Test::NameStart(text) => part(0..self.name_end).starts_with(text.as_str()),
            Test::InDescription(text) => {
                part(self.tags_end..self.text.len()).contains(text.as_str())
            }
            Test::Tag(tag) => part(self.name_end..self.tags_end).contains(tag.as_str()),
            Test::Category(ids) => self.category.as_deref().is_some_and(|id| ids.contains(id)),
            Test::Source(source) => *self.source == **source,
            Test::Kind(kind) => self.kind == Some(*kind),
            Test::Stream(stream) => *self.stream == **stream,
            Test::Review(state) => self.review == *state,
            Test::MaySay(word) => {
                self.vocabulary.as_deref().is_none_or(|words| words.contains(word.as_str()))
            }
        }
    }

    fn sort_key<'a>(&'a self, id: &'a str, by: SortField) -> SortKey<'a> {
        match by {
            SortField::CreatedAt => (self.created_ms, "", id),
            SortField::Name => (0, self.text.get(..self.name_end).unwrap_or_default(), id),
            SortField::Duration => (self.duration_ms, "", id),
            SortField::Bytes => (self.bytes, "", id),
        }
    }
}

fn kind_of(info: &str) -> Option<AssetKind> {
    serde_json::from_str(info).ok().as_ref().map(AssetKind::of)
}

/// Leaves the keys of the page asked for, in order. Returns whether others follow.
fn keep_page(keys: &mut Vec<SortKey<'_>>, search: &Search) -> bool {
    let order = |one: &SortKey<'_>, other: &SortKey<'_>| {
        if search.order.is_descending { other.cmp(one) } else { one.cmp(other) }
    };
    if let Some(Cursor(_, (number, name, id))) = &search.after {
        keys.retain(|key| order(key, &(*number, name, id)).is_gt());
    }
    let end = search.offset.saturating_add(search.limit);
    let has_more = keys.len() > end;
    if has_more {
        keys.select_nth_unstable_by(end, order);
        keys.truncate(end);
    }
    keys.sort_unstable_by(order);
    keys.drain(..search.offset.min(keys.len()));
    has_more
}

fn cursor(search: &Search, &(number, name, id): &SortKey<'_>) -> Cursor {
    Cursor(search.order, (number, name.into(), id.into()))
}
