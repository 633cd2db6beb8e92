//! The segments that the indexer writes are those that tantivy reads and merges.

use std::{fs, path::Path};

use proto::im::Sequence;
use tantivy::Directory as _;

use crate::node::{Node, edit, recall, search};

fn segments(node: &Node) -> usize {
    let index = tantivy::Index::open_in_dir(node.dir()).unwrap();
    index.searchable_segment_ids().unwrap().len()
}

#[test]
fn terms_with_one_and_with_hundreds_of_messages_outlast_a_merge() {
    const BATCHES: usize = 8;
    // More than a block of postings.
    const MESSAGES: usize = 150;

    let mut node = Node::started();
    for batch in 0..BATCHES {
        for count in 0..MESSAGES {
            node.send("ada", "c:ada:bob", &format!("banana {batch}:{count}; 京"));
        }
        node.restart();
        assert_eq!(segments(&node), if batch + 1 < BATCHES { batch + 1 } else { 1 });
    }

    assert_eq!(node.compare(&search("bob", "nana 京")), BATCHES * MESSAGES);
    assert_eq!(node.find("bob", "3:149;"), ["banana 3:149; 京"]);
    assert!(node.index.is_complete());
}

#[test]
fn an_edit_removes_the_old_text_and_not_the_new_one_of_the_same_commit() {
    let mut node = Node::started();
    node.send("ada", "c:ada:bob", "old text");
    node.send("ada", "c:ada:bob", "recalled text");
    node.restart();

    node.act(Some("ada"), edit("c:ada:bob", Sequence(1), "new text")).unwrap();
    node.act(Some("ada"), recall("c:ada:bob", Sequence(2))).unwrap();
    // A start would mend the files, so they are read while the node is stopped.
    node.stop();

    let index = tantivy::Index::open_in_dir(node.dir()).unwrap();
    let segments = index.searchable_segment_metas().unwrap();
    assert_eq!(segments.iter().map(tantivy::SegmentMeta::num_docs).sum::<u32>(), 1);
}

#[test]
fn a_batch_in_which_no_term_repeats_is_written_in_pieces() {
    const MESSAGES: u32 = 300;
    const WORDS: u32 = 1_000;
    // Three Canadian syllabics, which folding leaves as they are.
    let word = |number: u32| -> String {
        let digits = [number / 10_000, number / 100 % 100, number % 100];
        digits.into_iter().map(|digit| char::from_u32(0x1401 + digit).unwrap()).collect()
    };

    let mut node = Node::started();
    node.send("ada", "c:ada:bob", "old text");
    node.send("ada", "c:ada:bob", "old text");
    node.restart();

    // The edits fall into different pieces, and must not remove themselves from either.
    node.act(Some("ada"), edit("c:ada:bob", Sequence(1), "new text")).unwrap();
    for message in 0..MESSAGES {
        let words: Vec<_> = (0..WORDS).map(|place| word(message * WORDS + place)).collect();
        node.send("ada", "c:ada:bob", &words.join(" "));
    }
    node.act(Some("ada"), edit("c:ada:bob", Sequence(2), "new text")).unwrap();
    node.stop();

    let index = tantivy::Index::open_in_dir(node.dir()).unwrap();
    let segments = index.searchable_segment_metas().unwrap();
    assert_eq!(segments.len(), 2);
    assert_eq!(segments.iter().map(tantivy::SegmentMeta::num_docs).sum::<u32>(), MESSAGES + 2);
}

#[test]
fn deletions_that_a_crash_left_behind_cause_no_rebuild() {
    let mut node = Node::started();
    node.send("ada", "c:ada:bob", "kept text");
    node.send("ada", "c:ada:bob", "recalled text");
    node.stop();
    node.act(Some("ada"), recall("c:ada:bob", Sequence(2))).unwrap();

    // The files that the next commit may begin. They are named after its number.
    let index = tantivy::Index::open_in_dir(node.dir()).unwrap();
    let commit = index.load_metas().unwrap();
    let segment = commit.segments[0].id().uuid_string();
    for number in commit.opstamp..commit.opstamp + 8 {
        let name = format!("{segment}.{number}.del");
        drop(index.directory().open_write(Path::new(&name)).unwrap());
    }
    let witness = node.dir().join("witness");
    fs::write(&witness, "").unwrap();

    node.restart();
    assert_eq!(node.find("bob", "text"), ["kept text"]);
    assert!(witness.exists(), "a rebuild deletes the folder");
}

#[test]
fn terms_of_every_length_and_width_are_found_in_the_files() {
    let texts = ["ab", "abc", "ab\u{1}", "ab京c", "яю", "яюэ", "\u{2e7f}ab", "\u{10fffd}", "c"];
    let mut node = Node::started();
    for text in texts {
        node.send("ada", "c:ada:bob", text);
    }
    node.restart();

    for text in texts {
        assert_ne!(node.compare(&search("bob", text)), 0, "{text}");
    }
    assert!(node.index.is_complete());
}

#[test]
fn a_node_without_messages_starts_no_writer() {
    let has_had_writer = |node: &Node| {
        let mut files = fs::read_dir(node.dir()).unwrap();
        files.any(|file| file.unwrap().file_name() == ".tantivy-writer.lock")
    };
    let mut node = Node::started();
    node.restart();
    assert!(!has_had_writer(&node));

    node.send("ada", "c:ada:bob", "first letter");
    node.restart();
    assert!(has_had_writer(&node));
    assert_eq!(node.find("bob", "letter"), ["first letter"]);
}
