//! Removed text leaves the results at once, and the files in time.

use std::{collections::BTreeSet, fs, path::Path, time::Duration};

use proto::im::Sequence;
use state_chat::model::{ChatAction, ChatReply, command::GroupAction};

use crate::node::{Node, edit, on_group, recall, text, until};

/// Each of these words is one term.
const REMOVED: [&str; 4] = ["rrr", "eee", "xxx", "ddd"];

/// The terms in a folder, also those of deleted documents. `None` while it changes, or has a file
/// that belongs to no segment and so might hold others.
fn terms_on_disk(dir: &Path) -> Option<BTreeSet<String>> {
    let index = tantivy::Index::open_in_dir(dir).ok()?;
    let field = index.schema().get_field("text").unwrap();

    let mut terms = BTreeSet::new();
    let mut known = BTreeSet::from(["meta".to_owned(), "fingerprints".to_owned()]);
    for segment in index.searchable_segments().ok()? {
        known.insert(segment.id().uuid_string());
        let reader = tantivy::SegmentReader::open(&segment).ok()?.inverted_index(field).ok()?;
        let mut stream = reader.terms().stream().ok()?;
        while let Some((term, _)) = stream.next() {
            terms.insert(String::from_utf8(term.to_vec()).unwrap());
        }
    }

    for file in fs::read_dir(dir).ok()? {
        let name = file.ok()?.file_name().into_string().unwrap();
        let stem = name.split('.').next()?;
        if !stem.is_empty() && !known.contains(stem) {
            return None;
        }
    }
    Some(terms)
}

/// A stopped node whose files have each of [`REMOVED`], and `kkk`.
fn node_with_words() -> Node {
    let mut node = Node::started();
    for words in ["rrr", "eee", "kkk"] {
        node.send("ada", "c:ada:bob", words);
    }
    let mut expiring = node.message("c:ada:bob", text("xxx"));
    expiring.options.ttl = Some(Duration::from_mins(1));
    node.act(Some("ada"), ChatAction::Send(expiring)).unwrap();
    let create = node.new_group("g", &["bob"]);
    node.act(Some("ada"), create).unwrap();
    node.send("ada", "g:g", "ddd");

    node.stop();
    let terms = terms_on_disk(&node.dir()).unwrap();
    assert!(REMOVED.iter().all(|word| terms.contains(*word)), "{terms:?}");
    node
}

fn remove_words(node: &mut Node) {
    node.act(Some("ada"), recall("c:ada:bob", Sequence(1))).unwrap();
    node.act(Some("ada"), edit("c:ada:bob", Sequence(2), "nnn")).unwrap();
    node.act(None, on_group("g", GroupAction::Dismiss)).unwrap();
    node.now.0 += 60_000;
    while node.act(None, ChatAction::Expire { rows: 1_000 }).unwrap()
        != (ChatReply::Expired { rows: 0 })
    {}
}

fn wait_until_erased(node: &Node) {
    let left = Some(BTreeSet::from(["kkk".to_owned(), "nnn".to_owned()]));
    until("the removed words to be erased", || terms_on_disk(&node.dir()) == left);
}

#[test]
fn removed_text_is_not_found_while_the_files_still_have_it() {
    let mut node = node_with_words();
    node.restart();
    remove_words(&mut node);

    for word in REMOVED {
        assert!(node.find("bob", word).is_empty(), "{word}");
    }
    assert_eq!(node.find("bob", "nnn"), ["nnn"]);
    assert!(node.index.is_complete());
}

#[test]
fn recalled_edited_expired_and_dismissed_text_leaves_the_files_without_further_commands() {
    let mut node = node_with_words();
    node.erase_within = Duration::from_millis(50);
    node.restart();

    remove_words(&mut node);
    wait_until_erased(&node);
}

#[test]
fn text_that_was_removed_just_before_a_stop_is_erased_at_the_start() {
    let mut node = node_with_words();
    node.restart();
    remove_words(&mut node);

    node.restart();
    wait_until_erased(&node);
}

#[test]
fn text_whose_removal_the_index_missed_is_erased_at_the_start() {
    let mut node = node_with_words();
    remove_words(&mut node);

    node.restart();
    wait_until_erased(&node);
}

#[test]
fn text_that_a_snapshot_lacks_is_erased() {
    let mut node = node_with_words();
    node.restart();

    node.install_snapshot(remove_words);
    wait_until_erased(&node);
}

#[test]
fn removed_text_has_left_the_files_when_a_request_to_erase_returns() {
    let mut node = node_with_words();
    node.restart();
    remove_words(&mut node);

    node.index.erase_removed().unwrap();
    let left = BTreeSet::from(["kkk".to_owned(), "nnn".to_owned()]);
    assert_eq!(terms_on_disk(&node.dir()), Some(left));
}
