//! Local search.

use sdk_core::pb;
use sdk_store::Store;

use crate::fixtures::{gone, message, messages, store_with, texts};

#[test]
fn search_finds_parts_of_words_in_any_script_newest_first() {
    let all = [
        "Meet in ZÜRICH",
        "明天在北京开会",
        "東京タワー",
        "a meeting, \"100%\" OR not",
        "ΟΔΟΣ\0end",
    ];
    let store = store_with(&[messages((1..).zip(all).map(|(seq, text)| message(seq, text)))]);
    let found = |words| texts(&store.search(words, None, 10).unwrap());

    assert_eq!(found("MEET"), [all[3], all[0]]);
    assert_eq!(found("zür meet"), [all[0]]);
    assert_eq!(found("北京"), [all[1]]);
    assert_eq!(found("京"), [all[2], all[1]]);
    assert_eq!(found("タワー 京"), [all[2]]);
    assert_eq!(found("οδος end"), [all[4]]);
    assert_eq!(found("\"100%\" OR"), [all[3]]);
    assert_eq!(found("%"), [all[3]]);
    assert!(found("meet* NOT").is_empty());
    assert!(found(" ").is_empty());
    assert!(store.search("meet", Some("g:other"), 10).unwrap().is_empty());
    assert_eq!(store.search("meet", None, 1).unwrap().len(), 1);
}

#[test]
fn search_passes_the_vectors_that_the_server_passes() {
    let vectors = include_str!("../../../../tests/conformance/search-vectors.json");
    let mut vectors: serde_json::Value = serde_json::from_str(vectors).unwrap();
    let texts: Vec<(String, String, bool)> =
        serde_json::from_value(vectors["texts"].take()).unwrap();
    let contents: Vec<(String, pb::Content, bool)> =
        serde_json::from_value(vectors["contents"].take()).unwrap();

    let finds = |words: &str, message| {
        !store_with(&[messages([message])]).search(words, None, 10).unwrap().is_empty()
    };
    for (words, text, is_found) in texts {
        assert_eq!(finds(&words, message(1, &text)), is_found, "{words} in {text}");
    }
    for (words, content, is_found) in contents {
        let message = pb::Message { content: Some(content), ..message(1, "") };
        assert_eq!(finds(&words, message), is_found, "{words}");
    }
}

#[test]
fn messages_that_were_folded_by_other_rules_are_folded_again() {
    let folder = tempfile::TempDir::new().unwrap();
    let path = folder.path().join("chat.db");
    let all = messages((1..=501).map(|seq| message(seq, "바다")));
    Store::open(&path, "ada").unwrap().commit(&[all]).unwrap();

    let older = "UPDATE messages SET text = 'apart'; DROP TABLE folding";
    rusqlite::Connection::open(&path).unwrap().execute_batch(older).unwrap();

    let store = Store::open(&path, "ada").unwrap();
    assert_eq!(store.search("바다", None, 1_000).unwrap().len(), 501);
    assert!(store.search("apart", None, 1).unwrap().is_empty());
}

#[test]
fn search_follows_edits_and_recalls() {
    let mut store = store_with(&[messages([message(1, "apple"), message(2, "apple pie")])]);
    let edited = pb::Message { revision: 1, edits: 1, ..message(1, "pear") };
    store.commit(&[messages([edited, gone(2, pb::GoneHow::Recalled)])]).unwrap();

    assert!(store.search("apple", None, 10).unwrap().is_empty());
    assert_eq!(texts(&store.search("pear", None, 10).unwrap()), ["pear"]);
}
