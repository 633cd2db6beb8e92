//! Tests of incremental sync with a single cursor.

use alloc::{
    boxed::Box,
    collections::{BTreeMap, BTreeSet},
    string::{String, ToString},
    vec::Vec,
};

use proptest::prelude::*;
use proto::{
    im::{Sequence, UserSeq},
    store::{Batch, Memory, RESTORED_AT_KEY},
    time::LogTime,
};
use proto_chat::{self as pb, change::Value};

use super::{
    make::{World, between, user},
    strategy::{config, history},
};
use crate::{
    apply, key,
    model::{
        Answer, ChatAction, ChatCommand, ChatReply, Query, QueryKind, Response,
        command::{AccountAction, ConversationAction, ProfileChange, RelationAction},
        conversation::ChangeHead,
        query::{HeadCursor, SyncFrom},
    },
    query, tx,
};

fn from(known: u64, heads: HeadCursor) -> SyncFrom {
    SyncFrom {
        user: user("ada"),
        after: UserSeq(known),
        heads,
        limit: 100,
        from_now: false,
        peers: false,
    }
}

/// Goes on where an answer ended.
fn after(answer: &pb::Synced) -> SyncFrom {
    from(answer.user_seq, answer.heads.parse().unwrap())
}

#[test]
fn a_thing_that_changed_often_is_told_once_as_it_is() {
    let mut world = World::of(["ada", "bob"]);
    let start = world.sync(from(0, HeadCursor::default()));
    for _ in 0..3 {
        world.relate("ada", "bob", RelationAction::Block).unwrap();
        world.relate("ada", "bob", RelationAction::Unblock).unwrap();
    }
    let answer = world.sync(after(&start));
    assert_eq!(answer.changes.len(), 1);
    assert_eq!((answer.changes[0].entity(), answer.changes[0].gone), (pb::Entity::Block, true));
    let again = world.sync(after(&answer));
    assert!(again.changes.is_empty() && again.conversations.is_empty() && !again.more);
}

#[test]
fn many_messages_are_one_head() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    let start = world.sync(from(0, HeadCursor::default()));
    for _ in 0..50 {
        world.later(1);
        world.say("bob", &talk, "x").unwrap();
    }
    let answer = world.sync(after(&start));
    assert_eq!(answer.conversations.len(), 1);
    assert_eq!((answer.conversations[0].unread, answer.conversations[0].head), (50, 50));
    // Within the same millisecond a known head may come again, but a new message is never missed.
    world.say("bob", &talk, "y").unwrap();
    let next = world.sync(after(&answer));
    assert_eq!(next.conversations[0].head, 51);
}

#[test]
fn who_stands_before_what_was_forgotten_begins_again() {
    let mut world = World::of(["ada", "bob"]);
    let log = ChangeHead { head: UserSeq(90), floor: UserSeq(80), rows: 0 };
    let mut batch = Batch::new();
    batch.put(key::change_head(&user("ada")).into_bytes(), tx::encode(&log));
    world.rows.write(batch);
    for (known, reset) in [(0, false), (79, true), (80, false), (90, false), (91, true)] {
        let answer = world.sync(from(known, HeadCursor::default()));
        assert_eq!((answer.reset, answer.user_seq), (reset, 90), "after {known}");
    }
}

#[test]
fn what_is_unread_is_told_to_every_device() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    world.say("bob", &talk, "x").unwrap();
    let start = world.sync(from(0, HeadCursor::default()));
    let read = ConversationAction::Read { seq: Sequence(1) };
    world.on_conversation("ada", &talk, read).unwrap();
    let answer = world.sync(after(&start));
    let [pb::Change { value: Some(Value::Conversation(view)), .. }] = answer.changes.as_slice()
    else {
        panic!("{:?}", answer.changes);
    };
    assert_eq!((view.unread, view.read), (0, 1));
}

#[test]
fn a_sync_from_now_skips_the_past_and_misses_nothing_later() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    world.say("cyd", &between("ada", "cyd"), "old").unwrap();
    world.later(1);
    world.say("bob", &between("ada", "bob"), "newest").unwrap();
    let start = world.sync(SyncFrom { from_now: true, ..from(0, HeadCursor::default()) });
    assert!(
        start.reset && start.changes.is_empty() && start.conversations.is_empty() && !start.more
    );

    world.say("bob", &between("ada", "bob"), "in the same millisecond").unwrap();
    let next = world.sync(after(&start));
    let heads: Vec<_> = next.conversations.iter().map(|view| view.head).collect();
    assert_eq!((next.reset, next.changes.len(), heads), (false, 0, [2].into()));
}

#[test]
fn cursors_and_profiles_of_peers_come_only_on_request() {
    let mut world = World::of(["ada", "bob", "cyd", "dan"]);
    let talk = between("ada", "bob");
    world.befriend("ada", "cyd");
    world.say("ada", &talk, "x").unwrap();
    let start = world.sync(from(0, HeadCursor::default()));
    let later = HeadCursor { at: LogTime(world.at.0 + 1), ..after(&start).heads };

    world.later(1);
    world.read("bob", &talk, 1);
    for id in ["bob", "cyd", "dan"] {
        let change = ProfileChange { name: Some(id.to_uppercase()), ..ProfileChange::default() };
        world.account(id, AccountAction::UpdateProfile(Box::new(change))).unwrap();
    }

    let plain = world.sync(from(start.user_seq, later.clone()));
    assert!(plain.conversations.is_empty() && plain.profiles.is_empty());
    let answer = world.sync(SyncFrom { peers: true, ..from(start.user_seq, later) });
    let names: Vec<_> = answer.profiles.iter().map(|one| one.name.as_str()).collect();
    assert_eq!(names, ["BOB", "CYD"]);
    let [view] = answer.conversations.try_into().unwrap();
    assert_eq!((view.title.as_str(), view.peer_read), ("BOB", 1));
}

#[test]
fn a_block_and_its_end_bring_the_peers_cursors_to_the_blocked_users_device() {
    let mut world = World::of(["bob", "cyd", "dan"]);
    let talk = between("bob", "dan");
    world.say("bob", &talk, "x").unwrap();
    world.read("dan", &talk, 1);
    world.later(1);
    world.say("bob", &between("bob", "cyd"), "later").unwrap();

    let mut device = Device::default();
    device.sync(&world.rows, world.at);
    for (action, is_shown) in [(RelationAction::Block, false), (RelationAction::Unblock, true)] {
        world.relate("dan", "bob", action).unwrap();
        device.sync(&world.rows, world.at);
        assert_eq!(device.conversations[&talk.to_string()].peer_read, u64::from(is_shown));
    }
}

#[test]
fn a_position_from_before_a_restore_is_reset_once() {
    let mut world = World::of(["ada", "bob"]);
    world.say("bob", &between("ada", "bob"), "x").unwrap();
    let before = world.sync(from(0, HeadCursor::default()));
    let mut batch = Batch::new();
    batch.put(RESTORED_AT_KEY.to_vec(), 7_u64.to_be_bytes().to_vec());
    world.rows.write(batch);

    let reset = world.sync(after(&before));
    assert!(reset.reset);
    assert!(!world.sync(after(&reset)).reset);
    assert!(!world.sync(from(0, HeadCursor::default())).reset);
}

#[test]
fn a_message_from_before_a_reset_of_log_time_hides_no_later_one() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    let present = world.at;
    world.at = LogTime(present.0 + 86_400_000);
    world.say("ada", &between("ada", "bob"), "sent tomorrow").unwrap();

    world.at = present;
    let mut batch = Batch::new();
    batch.put(RESTORED_AT_KEY.to_vec(), present.0.to_be_bytes().to_vec());
    world.rows.write(batch);
    let first = world.sync(from(0, HeadCursor::default()));
    assert_eq!((first.conversations.len(), after(&first).heads.at), (1, present));

    world.at = LogTime(present.0 + 1_000);
    world.say("cyd", &between("ada", "cyd"), "sent today").unwrap();
    let second = world.sync(after(&first));
    assert!(second.conversations.iter().any(|view| view.id == "c:ada:cyd"));
}

/// What a device has put together from the answers it got.
#[derive(Default)]
struct Device {
    user_seq: u64,
    heads: HeadCursor,
    friends: BTreeSet<String>,
    conversations: BTreeMap<String, pb::Conversation>,
}

impl Device {
    fn sync(&mut self, rows: &Memory, at: LogTime) {
        for _ in 0..1_000 {
            let ask = SyncFrom {
                user: user("bob"),
                limit: 3,
                peers: true,
                ..from(self.user_seq, self.heads.clone())
            };
            let kind = QueryKind::Sync(Box::new(ask));
            let Ok(Answer::Response(Response::Synced(answer))) =
                query(rows, at, &Query { viewer: None, kind })
            else {
                panic!("no answer");
            };
            assert!(!answer.reset);
            for change in answer.changes {
                match (change.entity(), change.value) {
                    (_, Some(Value::Conversation(view))) => {
                        self.conversations.insert(change.id, view);
                    }
                    (pb::Entity::Conversation, _) => _ = self.conversations.remove(&change.id),
                    (_, Some(Value::Friend(_))) => _ = self.friends.insert(change.id),
                    (pb::Entity::Friend, _) => _ = self.friends.remove(&change.id),
                    _ => {}
                }
            }
            self.conversations
                .extend(answer.conversations.into_iter().map(|view| (view.id.clone(), view)));
            (self.user_seq, self.heads) = (answer.user_seq, answer.heads.parse().unwrap());
            if !answer.more {
                return;
            }
        }
        panic!("syncing does not end");
    }
}

proptest! {
    #![proptest_config(config(96))]

    #[test]
    fn a_device_that_syncs_now_and_then_knows_what_a_new_one_learns(
        steps in history(200), every in 1..20_usize
    ) {
        let mut rows = Memory::default();
        let mut old = Device::default();
        for (index, (at, command)) in steps.iter().enumerate() {
            let mut batch = Batch::new();
            let _outcome = apply(&rows, *at, command, &mut batch);
            rows.write(batch);
            // The account may be deleted, and then has nothing to sync.
            if is_deleted(&rows) {
                return Ok(());
            }
            if index % every == 0 {
                old.sync(&rows, *at);
            }
        }
        let at = steps.last().unwrap().0;
        // A dismissed group leaves each member's list when housekeeping comes to it.
        keep_house(&mut rows, at);
        if is_deleted(&rows) {
            return Ok(());
        }
        old.sync(&rows, at);
        let mut new = Device::default();
        new.sync(&rows, at);
        prop_assert_eq!(&old.friends, &new.friends);
        let known = |device: &Device| -> Vec<_> {
            let shown = |view: &pb::Conversation| {
                let head = (view.head, view.first, view.revision, view.version, view.at, view.members);
                let unread = (view.unread, view.thread_unread, view.no_unread, view.first_visible);
                let peer = (view.peer_read, view.peer_delivered);
                (view.id.clone(), view.title.clone(), view.active_at, head, unread, peer)
            };
            device.conversations.values().map(shown).collect()
        };
        prop_assert_eq!(known(&old), known(&new));
    }
}

/// Does everything that is due.
fn keep_house(rows: &mut Memory, at: LogTime) {
    let action = ChatAction::Expire { rows: 1_000 };
    let command = ChatCommand { actor: super::make::BACKEND, action };
    for _ in 0..100 {
        let mut batch = Batch::new();
        let outcome = apply(rows, at, &command, &mut batch).unwrap();
        rows.write(batch);
        if outcome.reply == (ChatReply::Expired { rows: 0 }) {
            return;
        }
    }
    panic!("housekeeping does not end");
}

/// Whether Bob was deleted.
fn is_deleted(rows: &Memory) -> bool {
    let account: Option<proto::im::Account> = tx::read(rows, &key::account(&user("bob")));
    account.is_some_and(|account| account.state == proto::im::AccountState::Deleted)
}
