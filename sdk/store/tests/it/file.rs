//! The file: its lock, damage, and what is left in it.

use std::{fs, path::PathBuf};

use sdk_core::{pb, record::Write};
use sdk_store::{Store, StoreError};
use tempfile::TempDir;

use crate::fixtures::{CHAT, chat, conversation, gone, message, messages, outgoing, shown, state};

/// It is one trigram, so that the index holds it whole too.
const SECRET: &str = "秘密話";

struct Account {
    folder: TempDir,
}

impl Account {
    fn with(writes: &[Write]) -> (Self, Store) {
        let account = Self { folder: TempDir::new().unwrap() };
        let mut store = account.open().unwrap();
        store.commit(writes).unwrap();
        (account, store)
    }

    fn path(&self) -> PathBuf {
        self.folder.path().join("chat.db")
    }

    fn open(&self) -> Result<Store, StoreError> {
        Store::open(&self.path(), "ada")
    }

    fn holds(&self, text: &str) -> bool {
        let mut files = fs::read_dir(self.folder.path()).unwrap();
        files.any(|file| position(&fs::read(file.unwrap().path()).unwrap(), text).is_some())
    }
}

fn position(bytes: &[u8], text: &str) -> Option<usize> {
    bytes.windows(text.len()).position(|window| window == text.as_bytes())
}

fn history_and_outbox() -> [Write; 3] {
    [chat(&[(1, 1)]), messages([message(1, "cached")]), outgoing(1, "waiting", None)]
}

#[test]
fn a_second_opener_is_refused_until_the_first_closes() {
    let (account, first) = Account::with(&history_and_outbox());
    assert_eq!(account.open().unwrap_err(), StoreError::Locked);
    drop(first);

    // This one has only read, and holds the lock all the same.
    let second = account.open().unwrap();
    assert_eq!(account.open().unwrap_err(), StoreError::Locked);
    assert_eq!(shown(&second), ["cached", "waiting"]);
}

#[test]
fn the_cache_of_another_version_is_dropped_and_the_outbox_kept() {
    let (account, store) = Account::with(&history_and_outbox());
    drop(store);
    let newer = rusqlite::Connection::open(account.path()).unwrap();
    newer.execute_batch("PRAGMA user_version = 99; DROP TABLE threads").unwrap();
    drop(newer);

    assert_eq!(shown(&account.open().unwrap()), ["waiting"]);
}

#[test]
fn a_damaged_cache_is_reported_and_rebuilt_with_the_outbox() {
    const PAGE_BYTES: usize = 4_096;
    let (account, store) = Account::with(&history_and_outbox());
    drop(store);

    let mut bytes = fs::read(account.path()).unwrap();
    let page = position(&bytes, "cached").unwrap() / PAGE_BYTES * PAGE_BYTES;
    bytes[page..page + PAGE_BYTES].fill(0xaa);
    fs::write(account.path(), bytes).unwrap();

    let store = account.open().unwrap();
    assert!(matches!(store.timeline(CHAT, None, 50), Err(StoreError::Damaged(_))));
    assert_eq!(shown(&store.rebuild().unwrap()), ["waiting"]);
}

#[test]
fn a_file_that_is_no_database_is_replaced() {
    let account = Account { folder: TempDir::new().unwrap() };
    fs::write(account.path(), [7; 8_192]).unwrap();
    assert_eq!(account.open().unwrap().load().unwrap(), Default::default());
}

#[test]
fn removed_text_leaves_the_files_at_once() {
    let conversation = CHAT.to_owned();
    let removals = [
        messages([gone(1, pb::GoneHow::Recalled)]),
        messages([gone(1, pb::GoneHow::Expired)]),
        messages([pb::Message { revision: 1, edits: 1, ..message(1, "edited") }]),
        Write::HideMessage { conversation: conversation.clone(), seq: 1 },
        Write::RemoveMessagesBefore { conversation: conversation.clone(), first: 2 },
        Write::RemoveConversation { conversation },
        Write::ClearCache,
    ];

    for removal in removals {
        let (account, mut store) =
            Account::with(&[messages([message(1, SECRET), message(2, "b")])]);
        assert!(account.holds(SECRET));

        store.commit(std::slice::from_ref(&removal)).unwrap();
        assert!(!account.holds(SECRET), "after {removal:?}");
    }
}

#[test]
fn a_recalled_preview_leaves_the_files_at_once() {
    let with_last = |last: pb::Message| {
        let revision = last.revision;
        [conversation(pb::Conversation { revision, last: Some(last), ..state(CHAT) }, &[])]
    };
    let (account, mut store) = Account::with(&with_last(message(1, SECRET)));

    store.commit(&with_last(gone(1, pb::GoneHow::Recalled))).unwrap();
    assert!(!account.holds(SECRET));
}

#[test]
fn a_message_expires_without_the_server_and_is_left_to_be_fetched_again() {
    let options = Some(pb::Options { ttl_ms: Some(500), ..Default::default() });
    let fleeting = pb::Message { options, ..message(1, SECRET) };
    let state = pb::Conversation { head: 1, last: Some(fleeting.clone()), ..state(CHAT) };
    let (account, mut store) =
        Account::with(&[conversation(state, &[(1, 1)]), messages([fleeting])]);

    store.erase_expired(1_499).unwrap();
    assert_eq!(shown(&store), [SECRET]);

    store.erase_expired(1_500).unwrap();
    assert!(shown(&store).is_empty());
    assert!(!account.holds(SECRET));

    // The clock was wrong, and the server still has it.
    assert!(!store.load().unwrap().conversations[0].covered.contains(1));
    store.commit(&[messages([message(1, SECRET)]), chat(&[(1, 1)])]).unwrap();
    assert_eq!(shown(&store), [SECRET]);
}
