//! The index follows the rows, whatever happens to its files.

use std::{
    fs,
    os::unix::fs::FileExt as _,
    path::PathBuf,
    sync::{Arc, Barrier, atomic::Ordering},
    time::Duration,
};

use state_chat::model::{ChatAction, Content, limit::CONTENT_BYTES_MAX};

use crate::node::{Node, recall, search, until};

/// A stopped node with a message in its files.
fn node_with_files() -> Node {
    let mut node = Node::started();
    node.send("ada", "c:ada:bob", "first letter");
    node.stop();
    node
}

fn files(node: &Node, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(node.dir()).unwrap().map(|file| file.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|own| own == extension)).collect()
}

#[test]
fn a_restart_keeps_the_files_and_adds_what_they_lack() {
    let mut node = node_with_files();
    let before = files(&node, "term");
    node.send("bob", "c:ada:bob", "second letter");

    node.restart();
    assert_eq!(node.find("ada", "letter"), ["second letter", "first letter"]);
    assert!(!before.is_empty() && before.iter().all(|file| file.exists()));
}

#[test]
fn files_that_are_ahead_of_the_rows_lose_nothing_while_the_log_is_applied_again() {
    let mut node = Node::started();
    node.send("bob", "c:bob:dan", "other");
    let earlier_rows = node.disk.rows.read().clone();
    node.send("ada", "c:ada:bob", "first letter");
    node.stop();
    *node.disk.rows.write() = earlier_rows;

    let pause = Arc::new(Barrier::new(2));
    *node.disk.pause.lock() = Some(Arc::clone(&pause));
    node.erase_within = Duration::ZERO;
    node.restart_without_waiting();
    pause.wait();
    // The comparison has passed the place of this conversation.
    node.send("ada", "c:ada:bob", "first letter");
    pause.wait();

    node.wait_until_complete();
    assert_eq!(node.find("bob", "letter"), ["first letter"]);
}

#[test]
fn a_check_finds_a_file_that_was_damaged_or_deleted_while_the_index_is_open() {
    assert_eq!(Node::started().index.verify().unwrap().damage, None);

    for extension in ["term", "idx", "fast", "json"] {
        for is_removed in [false, true] {
            let mut node = node_with_files();
            node.restart();
            let sound = node.index.verify().unwrap();
            assert!(sound.bytes > 0 && sound.damage.is_none(), "{sound:?}");

            for file in files(&node, extension) {
                let mut bytes = fs::read(&file).unwrap();
                bytes[0] ^= 0xff;
                fs::remove_file(&file).unwrap();
                if !is_removed {
                    fs::write(file, bytes).unwrap();
                }
            }
            assert!(node.index.verify().unwrap().damage.is_some(), "{extension} {is_removed}");

            node.wait_until_complete();
            assert_eq!(node.find("bob", "letter"), ["first letter"]);
            assert_eq!(node.index.verify().unwrap().damage, None);
        }
    }
}

#[test]
fn a_flipped_bit_that_leaves_the_list_of_segments_readable_is_found() {
    for place in ["\"docstore_blocksize\": ", "\"opstamp\": ", "\"max_doc\": ", "\"delete"] {
        for is_running in [false, true] {
            let mut node = node_with_files();
            let segments = files(&node, "term");
            if is_running {
                node.restart();
            }

            let path = node.dir().join("meta.json");
            let meta = fs::read_to_string(&path).unwrap();
            let at = meta.find(place).unwrap() + place.len();
            let mut bytes = meta.into_bytes();
            bytes[at] ^= 2;
            fs::write(&path, bytes).unwrap();

            if is_running {
                assert!(node.index.verify().unwrap().damage.is_some(), "{place}");
                node.wait_until_complete();
            } else {
                node.restart();
            }
            assert_eq!(node.find("bob", "letter"), ["first letter"], "{place}");
            let is_rebuilt = !segments.is_empty() && segments.iter().all(|file| !file.exists());
            assert!(is_rebuilt, "{place}");
        }
    }
}

#[test]
fn a_sound_file_of_another_index_is_not_taken_for_the_own() {
    let mut other = Node::started();
    other.send("bob", "c:ada:bob", "some other words");
    other.stop();

    for extension in ["term", "idx", "fast"] {
        for is_running in [false, true] {
            let mut node = node_with_files();
            if is_running {
                node.restart();
            }
            let file = files(&node, extension).remove(0);
            fs::remove_file(&file).unwrap();
            fs::copy(files(&other, extension).remove(0), file).unwrap();

            if is_running {
                assert!(node.index.verify().unwrap().damage.is_some(), "{extension}");
                node.wait_until_complete();
            } else {
                node.restart();
            }
            assert_eq!(node.find("bob", "letter"), ["first letter"], "{extension}");
        }
    }
}

#[test]
fn a_search_reads_no_file_that_was_cut_short_while_it_is_mapped() {
    for extension in ["term", "idx", "fast"] {
        let mut node = node_with_files();
        node.restart();
        for file in files(&node, extension) {
            fs::OpenOptions::new().write(true).open(file).unwrap().set_len(0).unwrap();
        }
        assert_eq!(node.find("bob", "letter"), ["first letter"], "{extension}");
    }
}

#[test]
fn a_segment_that_is_cut_or_has_a_flipped_bit_is_not_written_again() {
    for is_cut in [true, false] {
        let mut node = Node::started();
        node.send("ada", "c:ada:bob", "first letter");
        let second = node.send("ada", "c:ada:bob", "second letter");
        node.restart();

        // A rebuild removes the whole folder.
        let witness = node.dir().join("witness");
        fs::write(&witness, "").unwrap();
        let path = files(&node, "idx").remove(0);
        let file = fs::OpenOptions::new().write(true).open(&path).unwrap();
        let modified_at = file.metadata().unwrap().modified().unwrap();
        let flipped = [fs::read(&path).unwrap()[0] ^ 1];
        if is_cut { file.set_len(0) } else { file.write_all_at(&flipped, 0) }.unwrap();
        file.set_modified(modified_at).unwrap();

        node.act(Some("ada"), recall("c:ada:bob", second)).unwrap();
        node.index.erase_removed().unwrap();
        assert!(!witness.exists(), "cut: {is_cut}");
        assert_eq!(node.find("bob", "letter"), ["first letter"]);
    }
}

#[test]
fn an_index_without_fingerprints_is_kept() {
    let mut node = node_with_files();
    let segments = files(&node, "term");
    fs::remove_file(node.dir().join("fingerprints")).unwrap();

    node.restart();
    assert_eq!(node.index.verify().unwrap().damage, None);
    assert_eq!(files(&node, "term"), segments);
}

#[test]
fn a_damaged_or_missing_file_is_rebuilt() {
    for extension in ["term", "idx", "fast", "json"] {
        for is_removed in [false, true] {
            let mut node = node_with_files();
            for file in files(&node, extension) {
                let mut bytes = fs::read(&file).unwrap();
                bytes[0] ^= 0xff;
                if is_removed { fs::remove_file(file) } else { fs::write(file, bytes) }.unwrap();
            }

            node.restart();
            assert_eq!(node.find("bob", "letter"), ["first letter"], "{extension}");
            assert!(node.index.is_complete(), "{extension}");
        }
    }
}

#[test]
fn a_folder_that_is_removed_under_a_running_node_is_rebuilt() {
    let mut node = node_with_files();
    node.erase_within = Duration::ZERO;
    node.restart();

    fs::remove_dir_all(node.dir()).unwrap();
    node.send("bob", "c:ada:bob", "second letter");
    until("a new index", || node.dir().exists() && node.index.is_complete());
    assert_eq!(node.find("ada", "letter"), ["second letter", "first letter"]);
}

#[test]
fn the_index_gives_way_on_a_full_disk_and_searches_go_on() {
    let mut node = node_with_files();
    node.erase_within = Duration::ZERO;
    node.restart();

    node.disk.used_bytes.store(u64::MAX, Ordering::SeqCst);
    node.send("bob", "c:ada:bob", "second letter");
    until("the index to be deleted", || !node.dir().exists());
    assert!(!node.index.is_complete());
    assert_eq!(node.find("ada", "letter"), ["second letter", "first letter"]);
}

#[test]
fn messages_beyond_the_memory_of_the_feed_are_taken_from_the_rows() {
    const MESSAGES: usize = 2_200;
    let mut node = Node::started();
    for _ in 0..MESSAGES {
        let data = vec![0; CONTENT_BYTES_MAX - 100];
        let content = Content::Custom { kind: "k".to_owned(), data, summary: "big".to_owned() };
        let send = node.message("c:ada:bob", content);
        node.apply(Some("ada"), ChatAction::Send(send)).unwrap();
    }

    let rows = node.disk.rows.clone();
    let unreadable = rows.write();
    node.make_visible();
    assert!(!node.index.is_complete());
    drop(unreadable);

    node.wait_until_complete();
    assert_eq!(node.compare(&search("bob", "big")), MESSAGES);
}

#[test]
fn an_index_of_an_older_folding_is_built_again() {
    let mut node = node_with_files();
    let before = files(&node, "term");

    // The label of 0.3.0 does not name its folding.
    let path = node.dir().join("meta.json");
    let mut meta: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    let (older, _) = meta["payload"].as_str().unwrap().split_once(" folding ").unwrap();
    meta["payload"] = older.to_owned().into();
    fs::write(&path, meta.to_string()).unwrap();

    node.restart();
    assert_eq!(node.find("ada", "letter"), ["first letter"]);
    assert!(!before.is_empty() && before.iter().all(|file| !file.exists()));
}
