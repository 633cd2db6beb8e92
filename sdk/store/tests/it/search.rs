//! Local search.

use sdk_core::pb;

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
fn search_folds_as_the_server_does() {
    let finds = |text, words| {
        let store = store_with(&[messages([message(1, text)])]);
        texts(&store.search(words, None, 10).unwrap()) == [text]
    };

    for (text, words) in [
        ("ラーメン", "ﾗｰﾒﾝ"),
        ("Cafe\u{301} Bo\u{308}b", "café bob"),
        ("한국어", "\u{1112}\u{1161}\u{11ab}"),
        ("Việt", "viet"),
        ("İstanbul", "istanbul"),
        ("ёлка", "елка"),
        ("Straße", "STRASSE"),
        ("Łukasz in Đà Nẵng", "lukasz da nang"),
        ("مَرْحَبًا", "مرحبا"),
        ("שָׁלוֹם", "שלום"),
        ("it\u{2019}s hy\u{ad}phen", "it's hyphen"),
    ] {
        assert!(finds(text, words), "{words} in {text}");
    }
    assert!(!finds("cafe", "café"));
    assert!(!finds("café", "ecafe"));
}

#[test]
fn search_follows_edits_and_recalls() {
    let mut store = store_with(&[messages([message(1, "apple"), message(2, "apple pie")])]);
    let edited = pb::Message { revision: 1, edits: 1, ..message(1, "pear") };
    store.commit(&[messages([edited, gone(2, pb::GoneHow::Recalled)])]).unwrap();

    assert!(store.search("apple", None, 10).unwrap().is_empty());
    assert_eq!(texts(&store.search("pear", None, 10).unwrap()), ["pear"]);
}
