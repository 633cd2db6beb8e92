//! Tests of searches over the rows of a state machine.

use proto::{
    level::Level,
    store::{Batch, Memory},
    time::LogTime,
};
use state_library::library::{
    AssetAction, Change, Details, Library, LibraryCommand, NewAsset, PublicationChange,
    RecordedSpan,
};
use state_machine::Machine;
use state_registry::DOMAINS;

use super::{
    AssetList, Index, Search, Term,
    recordings::{self, UnnotedAssets},
};

/// 2027-01-31T00:00:00Z.
const DAY_START: u64 = 1_801_353_600_000;
const HOUR: u64 = 3_600_000;

struct Node {
    machine: Machine,
    rows: Memory,
    index: Index,
}

impl Default for Node {
    fn default() -> Self {
        Self { machine: Machine::new(DOMAINS), rows: Memory::default(), index: Index::default() }
    }
}

impl Node {
    fn change(&mut self, at: u64, id: &str, actions: Vec<AssetAction>) {
        let changes = actions.into_iter().map(|action| Change { asset: id.into(), action });
        let command =
            state_machine::encode::<Library>(&LibraryCommand::Change(changes.collect())).unwrap();
        let mut batch = Batch::new();
        self.machine.apply(&self.rows, LogTime(at), Level::MAX, &command, &mut batch).unwrap();
        self.rows.write(batch);
    }

    /// Its name is its id. Only what a task makes may have the id of a deleted asset.
    fn add(&mut self, at: u64, name: &str, tags: &[&str], seconds: u64) {
        let tags = tags.iter().copied().map(Into::into).collect();
        let details = Details { name: name.into(), tags, ..Details::default() };
        let new = NewAsset { source: "task".into(), details, ..NewAsset::default() };
        let ready = AssetAction::Ready { info: "{}".into(), duration_ms: seconds * 1_000 };
        self.change(at, name, vec![AssetAction::Create(Box::new(new)), ready]);
    }

    fn list(&mut self, library: &str, query: &[(&str, &str)]) -> AssetList {
        while !self.index.follow(&self.rows) {}
        let search = Search::read(query.iter().copied()).unwrap();
        self.index.search(&self.rows, library, &search, LogTime(DAY_START)).unwrap()
    }

    fn names(&mut self, query: &[(&str, &str)]) -> Vec<String> {
        self.list("", query).assets.into_iter().map(|asset| asset.name).collect()
    }
}

fn three() -> Node {
    let mut node = Node::default();
    node.add(DAY_START - 1, "Café Straße", &["Art", "city life"], 30);
    node.add(DAY_START + HOUR, "动物世界第一集", &["artist"], 90);
    node.add(DAY_START + 24 * HOUR, "ＣＡＦＥ", &[], 60);
    node
}

#[test]
fn words_match_without_case_accents_or_spaces_and_tags_match_whole() {
    let mut node = three();
    assert_eq!(node.names(&[("query", "CAFÉ")]), ["ＣＡＦＥ", "Café Straße"]);
    assert_eq!(node.names(&[("query", "strasse  cafe")]), ["Café Straße"]);
    assert_eq!(node.names(&[("query", "世界")]), ["动物世界第一集"]);
    assert_eq!(node.names(&[("tag", "ART, City Life")]), ["Café Straße"]);
    assert_eq!(node.list("other", &[]).total, 0);
}

#[test]
fn a_date_stands_for_its_whole_day_and_durations_have_units() {
    let mut node = three();
    for query in [
        &[("day", "2027-01-31")][..],
        &[("from", "2027-01-31"), ("to", "2027-01-31")],
        &[("from", "2027-01-31T08:30:00 08:00")],
        &[("minDuration", "1:01"), ("maxDuration", "2min"), ("category", "")],
    ] {
        assert_eq!(node.names(query).last().unwrap(), "动物世界第一集", "{query:?}");
    }
    assert_eq!(node.list("", &[("to", "2027-01-31")]).total, 2);
    let wrong = Search::read([("sort", "size")]).unwrap_err();
    assert_eq!(wrong.field, "sort");
}

#[test]
fn one_of_alternatives_must_hold_and_an_offset_skips_matches() {
    let mut node = three();
    while !node.index.follow(&node.rows) {}
    let names = |terms: &[Term], offset| {
        let mut search = Search::read([]).unwrap();
        search.require_any(terms.to_vec()).and_then(|()| search.set_page(offset, 2)).unwrap();
        let list = node.index.search(&node.rows, "", &search, LogTime(DAY_START)).unwrap();
        list.assets.into_iter().map(|asset| asset.name).collect::<Vec<_>>()
    };
    let either = [Term::Tag("artist".into()), Term::InName("STRASSE".into())];
    assert_eq!(names(&either, 0), ["动物世界第一集", "Café Straße"]);
    let elsewhere = [Term::InName, Term::InDescription, Term::NameStart].map(|it| it("art".into()));
    assert!(names(&elsewhere, 0).is_empty() && names(&[], 9).is_empty());
    assert_eq!(names(&[Term::NameStart("cafe".into())], 1), ["Café Straße"]);
    assert_eq!(names(&[], 1), ["动物世界第一集", "Café Straße"]);
}

#[test]
fn a_cursor_goes_on_after_its_asset_is_deleted() {
    let mut node = three();
    let first = node.list("", &[("sort", "-duration"), ("limit", "1")]);
    node.change(DAY_START, &first.assets[0].id, vec![AssetAction::Delete]);
    let after = first.next.unwrap();
    let rest = node.names(&[("sort", "-duration"), ("after", &after)]);
    assert_eq!((first.total, rest), (3, vec!["ＣＡＦＥ".into(), "Café Straße".into()]));
    assert!(Search::read([("after", after.as_str())]).is_err());
}

#[test]
fn a_vocabulary_spares_reading_an_asset_until_that_changes() {
    let mut node = Node::default();
    node.add(DAY_START, "lecture", &[], 60);
    let version = node.list("", &[]).assets[0].version;
    let may_say = |node: &mut Node, word: &str| {
        while !node.index.follow(&node.rows) {}
        let mut search = Search::read([]).unwrap();
        search.require_any(vec![Term::MaySay(word.into())]).unwrap();
        let found = node.index.candidates(&node.rows, "", &search, LogTime(DAY_START)).unwrap();
        !found.cursors.is_empty()
    };

    node.index.keep_vocabulary("lecture", version - 1, "monday".into());
    assert!(may_say(&mut node, "friday"));

    node.index.keep_vocabulary("lecture", version, "monday".into());
    assert!(may_say(&mut node, "mon") && !may_say(&mut node, "friday"));

    node.change(DAY_START, "lecture", vec![AssetAction::Delete]);
    node.add(DAY_START, "lecture", &[], 60);
    assert!(may_say(&mut node, "friday"));
}

#[test]
fn a_protected_recording_that_notes_no_files_withholds_all_that_it_can_be_made_of() {
    let mut node = Node::default();
    let new = NewAsset { source: "live".into(), stream: "class".into(), ..NewAsset::default() };
    let ready = AssetAction::Ready { info: "{}".into(), duration_ms: 2 * HOUR };
    node.change(DAY_START + HOUR, "old", vec![AssetAction::Create(Box::new(new)), ready]);
    let mut unnoted = UnnotedAssets::default();
    let mut is_withheld = |node: &Node, stream: &str, start: &str| {
        while !unnoted.follow(&node.rows) {}
        let wanted = RecordedSpan { first: start.to_owned(), last: start.to_owned() };
        let ids = unnoted.within(stream, &wanted);
        !recordings::protected(&node.rows, stream, &wanted, &ids).is_empty()
    };
    assert!(!is_withheld(&node, "class", "20270131-000000"));

    let withdraw = AssetAction::Publication(PublicationChange::Withdraw);
    node.change(DAY_START + 3 * HOUR, "old", vec![withdraw]);
    for (stream, start, expected) in [
        ("class", "20270131-000000", true),
        ("class", "20270131-020000", true),
        ("class", "20270131-040000", false),
        ("class", "20270129-000000", false),
        ("clas", "20270131-000000", false),
    ] {
        assert_eq!(is_withheld(&node, stream, start), expected, "{stream} {start}");
    }
}
