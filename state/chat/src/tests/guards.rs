//! Tests of requests that come twice or late.

use alloc::{boxed::Box, vec::Vec};
use core::cell::Cell;

use proto::{
    im::{ClientKey, ConversationId, Reject, Sequence},
    level::Rule,
    store::{Batch, Direction, Memory, ScanControl, View},
    time::LogTime,
};

use super::make::{World, between, by, group, new_group, of_group, text, user, users};
use crate::{
    key::table,
    model::{
        ChatAction, ChatCommand, ChatEvent, ChatReply, GroupKind, MessageOptions, QueryKind,
        Response,
        command::{
            AccountAction, ConversationAction, GroupAction, Guard, MessageAction, RequestKey, Seen,
            Send,
        },
        limit::{KEYS_KEPT, REQUEST_KEYS_MAX},
        message::RemovalReason,
    },
};

fn talk() -> ConversationId {
    between("ada", "bob")
}

fn keyed(number: u64, action: ChatAction) -> ChatAction {
    let key = RequestKey { key: ClientKey(u128::from(number).to_be_bytes()), digest: [1; 8] };
    action.with_guard(Guard { key: Some(key), ..Guard::default() })
}

fn as_of(time: LogTime, action: ChatAction) -> ChatAction {
    let (guard, action) = action.split_guard();
    action.with_guard(Guard { as_of: Some(time), ..guard })
}

/// A send with a key that no earlier one had.
fn send(
    world: &mut World,
    to: &ConversationId,
    thread: Option<Sequence>,
    seen: Seen,
) -> ChatAction {
    world.later(1);
    let key = ClientKey(u128::from(world.at.0).to_be_bytes());
    let options = MessageOptions { thread, ..MessageOptions::default() };
    let send = Send { conversation: to.clone(), key, content: text("late"), options };
    ChatAction::Send(Box::new(send)).having_seen(seen)
}

/// Ada sends. Returns her cursor as the message's event has it.
fn ada_sends(
    world: &mut World,
    to: &ConversationId,
    thread: Option<Sequence>,
    seen: Seen,
) -> Option<Sequence> {
    let action = send(world, to, thread, seen);
    world.events.clear();
    world.act(by("ada"), action).unwrap();
    let sent = world.events.iter().find_map(|event| match event {
        ChatEvent::Message { message, .. } => Some(message.sender_read),
        _ => None,
    });
    sent.unwrap()
}

/// Bob has written so many messages to Ada, a millisecond apart.
fn bob_wrote(count: usize) -> World {
    let mut world = World::of(["ada", "bob"]);
    for _ in 0..count {
        world.later(1);
        world.say("bob", &talk(), "news").unwrap();
    }
    world
}

fn key_rows(world: &World) -> usize {
    let tables = [table::REQUEST_KEY, table::REQUEST_KEY_ORDER, table::REQUEST_KEY_RANGE];
    world.rows.iter().filter(|(key, _)| tables.contains(&key[1])).count()
}

fn clear() -> ChatAction {
    ChatAction::Conversation { conversation: talk(), action: ConversationAction::Clear }
}

/// Rows that count how often they are asked.
struct Counted<'a> {
    rows: &'a Memory,
    reads: Cell<usize>,
}

impl View for Counted<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.reads.update(|reads| reads + 1);
        self.rows.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        self.reads.update(|reads| reads + 1);
        self.rows.scan(from, to, direction, visit);
    }
}

/// How many rows an action of Ada reads, and how many it writes.
fn cost(world: &World, action: ChatAction) -> (usize, usize) {
    let rows = Counted { rows: &world.rows, reads: Cell::new(0) };
    let mut batch = Batch::new();
    crate::apply(&rows, world.at, &ChatCommand { actor: by("ada"), action }, &mut batch).unwrap();
    (rows.reads.get(), batch.len())
}

#[test]
fn saying_what_was_seen_costs_rows_only_if_the_send_crosses_another_message() {
    let mut world = bob_wrote(3);
    world.read("ada", &talk(), 2);
    let mut late_send = |seen| {
        let as_of_seen = world.message(&talk(), seen).at;
        as_of(as_of_seen, send(&mut world, &talk(), None, Seen::UpTo(Sequence(seen))))
    };
    let (current, crossing) = (late_send(3), late_send(2));

    let (reads, writes) = cost(&world, current.clone().split_guard().1);
    assert_eq!(writes, 4);
    assert_eq!(cost(&world, current), (reads, writes));
    // The message between, the last own unread one, and two rows of the change log are read.
    assert_eq!(cost(&world, crossing), (reads + 4, 8));
}

#[test]
fn a_send_reads_as_far_as_its_sender_had_seen_and_is_not_unread_itself() {
    let mut world = bob_wrote(3);
    assert_eq!(ada_sends(&mut world, &talk(), None, Seen::UpTo(Sequence(1))), Some(Sequence(1)));
    assert_eq!((world.unread("ada", &talk()), world.unread("bob", &talk())), (2, 1));

    // Her own message lies between, and is no news to her.
    assert_eq!(ada_sends(&mut world, &talk(), None, Seen::UpTo(Sequence(3))), None);
    assert_eq!(world.view("ada", &talk()).read, 5);
}

#[test]
fn a_time_reads_what_was_stored_by_then_and_a_number_beyond_the_head_reads_nothing() {
    let world = bob_wrote(9);
    for seq in 1..9 {
        let seen = Seen::Until(world.message(&talk(), seq).at);
        assert_eq!(ada_sends(&mut world.clone(), &talk(), None, seen), Some(Sequence(seq)));
    }
    for seen in [Seen::Until(LogTime(1)), Seen::UpTo(Sequence(10))] {
        assert_eq!(ada_sends(&mut world.clone(), &talk(), None, seen), Some(Sequence(0)));
    }
}

#[test]
fn a_reply_reads_its_thread_as_far_as_its_sender_had_seen() {
    let mut world = bob_wrote(1);
    let root = Some(Sequence(1));
    for _ in 0..2 {
        let options = MessageOptions { thread: root, ..MessageOptions::default() };
        world.send_all("bob", &talk(), text("reply"), options).unwrap();
    }

    assert_eq!(ada_sends(&mut world, &talk(), root, Seen::UpTo(Sequence(2))), Some(Sequence(2)));
    let view = world.view("ada", &talk());
    assert_eq!((view.unread, view.thread_unread), (1, 1));

    assert_eq!(ada_sends(&mut world, &talk(), root, Seen::UpTo(Sequence(4))), None);
    let Ok(Response::Unread(total)) = world.respond(None, QueryKind::Unread(user("bob"))) else {
        panic!("no total")
    };
    assert_eq!((total.messages, total.thread_unread), (0, 2));
}

#[test]
fn own_messages_after_the_cursor_are_taken_off_once_even_if_gone_or_hidden() {
    for thread in [None, Some(Sequence(1))] {
        let mut world = bob_wrote(1);
        world.read("ada", &talk(), 1);
        for _ in 0..4 {
            let options = MessageOptions { thread, ..MessageOptions::default() };
            world.send_all("bob", &talk(), text("question"), options).unwrap();
            ada_sends(&mut world, &talk(), thread, Seen::UpTo(Sequence(0)));
        }
        let unread = |world: &World| {
            let view = world.view("ada", &talk());
            if thread.is_some() { view.thread_unread } else { view.unread }
        };
        assert_eq!(unread(&world), 4);

        // Hers have the odd numbers.
        let action = MessageAction::Withdraw { how: RemovalReason::Recalled };
        let recall = ChatAction::Message { conversation: talk(), seq: Sequence(5), action };
        world.act(by("ada"), recall).unwrap();
        let hide = ConversationAction::HideMessages { seqs: [7, 8].map(Sequence).into() };
        world.on_conversation("ada", &talk(), hide).unwrap();
        assert_eq!(unread(&world), 3);

        let seq = Sequence(3);
        let read = thread.map_or(ConversationAction::Read { seq }, |root| {
            ConversationAction::ReadThread { root, seq }
        });
        world.on_conversation("ada", &talk(), read).unwrap();
        assert_eq!(unread(&world), 2);
    }
}

#[test]
fn a_late_clearing_spares_later_messages_and_brings_none_back() {
    for action in [ConversationAction::Clear, ConversationAction::Hide { clear: true }] {
        let mut world = bob_wrote(3);
        let action = ChatAction::Conversation { conversation: talk(), action };
        for known in [2, 1] {
            let known_at = world.message(&talk(), known).at;
            world.act(by("ada"), as_of(known_at, action.clone())).unwrap();
            let view = world.view("ada", &talk());
            assert_eq!((view.first_visible, view.unread, view.listed), (3, 1, true));
        }
    }
}

#[test]
fn after_a_restore_a_request_misses_the_messages_that_got_its_numbers() {
    let mut world = bob_wrote(2);
    // The client knew a third message, which the backup lacks.
    world.later(5);
    let known_at = world.at;
    world.later(5);
    let reused = world.say("bob", &talk(), "another third").unwrap();

    let pin = |seq| ChatAction::Message {
        conversation: talk(),
        seq,
        action: MessageAction::Pin { on: true },
    };
    let on_talk = |action| ChatAction::Conversation { conversation: talk(), action };
    for action in [
        pin(reused),
        on_talk(ConversationAction::HideMessages { seqs: [Sequence(1), reused].into() }),
        on_talk(ConversationAction::FollowThread { root: reused, on: true }),
        send(&mut world, &talk(), Some(reused), Seen::UpTo(reused)),
    ] {
        let refusal = world.act(by("ada"), as_of(known_at, action));
        assert_eq!(refusal, Err(Reject::MessageNotFound { seq: reused }));
    }
    world.act(by("ada"), as_of(known_at, pin(Sequence(2)))).unwrap();

    let read = on_talk(ConversationAction::Read { seq: Sequence(7) });
    for action in [read, send(&mut world, &talk(), None, Seen::UpTo(reused))] {
        let mut world = world.clone();
        world.act(by("ada"), as_of(known_at, action)).unwrap();
        assert_eq!(world.view("ada", &talk()).read, 2);
    }
}

#[test]
fn an_outsider_learns_nothing_of_the_times_of_messages() {
    let mut world = World::of(["ada", "bob"]);
    world.on_group("bob", "club", new_group(GroupKind::Public, users([]))).unwrap();
    let action = MessageAction::Pin { on: true };
    let pin = ChatAction::Message { conversation: of_group("club"), seq: Sequence(1), action };

    assert_eq!(world.act(by("ada"), as_of(LogTime(1), pin)), Err(Reject::ConversationNotFound));
}

#[test]
fn a_repetition_gets_the_first_reply_and_a_refusal_is_judged_anew() {
    let mut world = World::of(["ada", "bob"]);
    let leave = keyed(1, ChatAction::Group { group: group("club"), action: GroupAction::Leave });
    world.act(by("ada"), leave.clone()).unwrap_err();
    world.on_group("bob", "club", new_group(GroupKind::Private, users(["ada"]))).unwrap();
    assert_eq!(world.act(by("ada"), leave.clone()), Ok(ChatReply::Done));

    world.on_group("bob", "club", GroupAction::Invite { users: users(["ada"]) }).unwrap();
    let before = world.rows.clone();
    assert_eq!(world.act(by("ada"), leave.clone()), Ok(ChatReply::Done));
    assert_eq!(world.rows, before);

    let (mut guard, action) = leave.split_guard();
    guard.key = guard.key.map(|key| RequestKey { digest: [2; 8], ..key });
    assert_eq!(world.act(by("ada"), action.with_guard(guard)), Err(Reject::KeyUsed));
}

#[test]
fn keys_are_limited_and_end_with_their_time_or_their_account() {
    let mut world = bob_wrote(1);
    for number in 0..=REQUEST_KEYS_MAX {
        world.act(by("ada"), keyed(number, clear())).unwrap();
    }
    assert_eq!(key_rows(&world) as u64, 2 * REQUEST_KEYS_MAX + 1);
    assert!(world.events.contains(&ChatEvent::RequestKeyEvicted));

    let mut deleted = world.clone();
    deleted.account("ada", AccountAction::Delete).unwrap();
    deleted.keep_house();
    assert_eq!(key_rows(&deleted), 0);

    world.at = world.at + KEYS_KEPT;
    world.act(by("ada"), keyed(u64::MAX, clear())).unwrap();
    for rows_left in [3, 0] {
        world.at = world.at + KEYS_KEPT * 3 / 4;
        world.keep_house();
        assert_eq!(key_rows(&world), rows_left);
    }
}

#[test]
fn own_messages_from_before_and_after_the_index_of_senders_are_not_unread() {
    let mut world = World::of(["ada", "bob"]);
    let club = of_group("club");
    world.on_group("ada", "club", new_group(GroupKind::Private, users(["bob"]))).unwrap();

    for (level, unread) in [(Rule::SendReadsSeen.level(), 1), (Rule::BlockedNotUnread.level(), 2)] {
        world.level = level;
        world.say("bob", &club, "news").unwrap();
        for _ in 0..2 {
            assert!(ada_sends(&mut world, &club, None, Seen::UpTo(Sequence(0))).is_some());
        }
        assert_eq!(world.unread("ada", &club), unread);
    }
}
