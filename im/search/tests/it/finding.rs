//! What a search finds.

use proto::time::LogTime;
use state_chat::model::{ChatAction, command::GroupAction, limit::SEARCH_ROWS_MAX};

use crate::node::{Node, on_group, search, text, user};

#[test]
fn parts_of_words_are_found_in_any_script_before_and_after_they_are_written() {
    let mut node = Node::started();
    let texts =
        ["Größe im Café", "明天去北京开会", "東京でラーメンを食べた", "안녕하세요", "ok 👍 (*"];
    for text in texts {
        node.send("ada", "c:ada:bob", text);
    }
    let [german, chinese, japanese, korean, short] = texts;
    let cases: [(&str, &[&str]); 14] = [
        ("ROSS cafe", &[german]),
        ("é", &[german]),
        ("京", &[japanese, chinese]),
        ("北京", &[chinese]),
        ("京北", &[]),
        ("开会 明天", &[chinese]),
        ("ﾗｰﾒﾝ", &[japanese]),
        ("食べ", &[japanese]),
        ("하세", &[korean]),
        ("ok", &[short]),
        ("(*", &[short]),
        ("하", &[korean]),
        ("👍", &[short]),
        ("cafes", &[]),
    ];

    for place in ["in memory", "in the files"] {
        for (words, expected) in cases {
            assert_eq!(node.find("bob", words), expected, "{words} {place}");
        }
        assert!(node.index.is_complete());
        node.restart();
    }
}

#[test]
fn the_shared_vectors_hold_in_memory_in_the_files_and_in_a_scan() {
    let vectors = include_str!("../../../../tests/conformance/search-vectors.json");
    let mut vectors: serde_json::Value = serde_json::from_str(vectors).unwrap();
    let rows: Vec<(String, String, bool)> =
        serde_json::from_value(vectors["texts"].take()).unwrap();

    let mut node = Node::started();
    for (_, text, _) in &rows {
        node.send("ada", "c:ada:bob", text);
    }

    for place in ["in memory", "in the files"] {
        for (words, text, is_found) in &rows {
            assert_eq!(node.find("bob", words).contains(text), *is_found, "{words} {place}");
        }
        node.restart();
    }
}

#[test]
fn one_request_finds_a_message_behind_more_than_a_scan_reads() {
    let mut node = Node::stopped();
    node.send("ada", "c:ada:bob", "needle");
    for _ in 0..=SEARCH_ROWS_MAX {
        node.send("ada", "c:ada:bob", "hay");
    }
    let first_page = |node: &Node, words| {
        let found = node.index.search(&*node.disk.rows.read(), None, &search("bob", words));
        found.map(|found| (found.messages.len(), found.next.is_some()))
    };
    assert_eq!(first_page(&node, "needle"), Ok((0, true)));

    node.restart();
    for words in ["needle", "ne", "le"] {
        assert_eq!(first_page(&node, words), Ok((1, false)), "{words}");
    }
    // Too short to have a term: every message is a candidate.
    assert_eq!(node.compare(&search("bob", "n")), 1);
}

#[test]
fn matches_from_before_a_user_joined_neither_show_nor_hide_older_ones() {
    let mut node = Node::stopped();
    node.send("ada", "c:ada:bob", "plan for bob");
    let create = node.new_group("team", &["cyd"]);
    node.act(Some("ada"), create).unwrap();
    for _ in 0..1_100 {
        node.send("ada", "g:team", "plan");
    }
    let invite = GroupAction::Invite { users: [user("bob")].into() };
    node.act(Some("ada"), on_group("team", invite)).unwrap();

    node.restart();
    assert_eq!(node.find("bob", "plan"), ["plan for bob"]);
}

#[test]
fn a_scheduled_message_is_found_from_its_time_on() {
    let mut node = Node::started();
    let send = node.message("c:ada:bob", text("happy birthday"));
    let at = LogTime(node.now.0 + 60_000);
    node.act(Some("ada"), ChatAction::Schedule { send, at }).unwrap();
    assert!(node.find("ada", "birthday").is_empty());

    node.now = at;
    node.act(None, ChatAction::Expire { rows: 100 }).unwrap();
    assert_eq!(node.find("bob", "birthday"), ["happy birthday"]);
}
