//! Tests of threads: unread counts, following, lists and cleanup.

use alloc::{boxed::Box, vec::Vec};
use core::time::Duration;

use proptest::prelude::*;
use proto::{
    im::{ClientKey, ConversationId, Reject, Sequence, UserId},
    store::{Batch, Direction},
};
use proto_chat as pb;

use super::{
    make::{World, between, by, new_group, of_group, text, user, users},
    strategy::{USERS, config, conversation_history},
};
use crate::{
    ChatRows, apply,
    key::table,
    model::{
        Body, ChatAction, ChatCommand, ChatEvent, ChatReply, GroupKind, Message, MessageOptions,
        QueryKind, Response,
        command::{
            AccountAction, ConversationAction, GroupAction, MessageAction, RelationAction, Send,
        },
        group::GroupRules,
        limit::THREAD_CURSORS_MAX,
        message::{Mentions, RemovalReason},
        query::PageOf,
    },
    tx,
};

const RECALL: MessageAction = MessageAction::Withdraw { how: RemovalReason::Recalled };

fn in_thread(root: Sequence) -> MessageOptions {
    MessageOptions { thread: Some(root), ..MessageOptions::default() }
}

fn reply(world: &mut World, id: &str, talk: &ConversationId, root: Sequence) -> Sequence {
    match world.send_all(id, talk, text("reply"), in_thread(root)) {
        Ok(ChatReply::Sent { seq, .. }) => seq,
        other => panic!("{other:?}"),
    }
}

fn thread(world: &World, id: &str, talk: &ConversationId, root: Sequence) -> pb::Thread {
    match world.respond(Some(id), QueryKind::Thread(user(id), talk.clone(), root)) {
        Ok(Response::Thread(thread)) => thread,
        other => panic!("{other:?}"),
    }
}

/// A user's list of threads, fetched in pages of one.
fn threads(world: &World, id: &str, talk: Option<&ConversationId>) -> Vec<pb::Thread> {
    let mut all = Vec::new();
    let mut after = None;
    loop {
        let ask = QueryKind::Threads(user(id), talk.cloned(), PageOf { after, limit: 1 });
        let Ok(Response::Threads(page)) = world.respond(Some(id), ask) else {
            panic!("no threads")
        };
        after = page.next.parse().ok();
        all.extend(page.threads);
        if after.is_none() {
            return all;
        }
    }
}

/// Ada's group with Bob and Cyd, and a message of hers that they have read.
fn club() -> (World, ConversationId, Sequence) {
    let mut world = World::of(["ada", "bob", "cyd", "dan"]);
    let club = of_group("club");
    world.on_group("ada", "club", new_group(GroupKind::Private, users(["bob", "cyd"]))).unwrap();
    let root = world.say("ada", &club, "root").unwrap();
    world.read("bob", &club, root.0);
    world.read("cyd", &club, root.0);
    (world, club, root)
}

fn thread_rows(world: &World) -> usize {
    let tables = [
        table::THREAD,
        table::THREAD_ORDER,
        table::REPLY,
        table::REPLY_GONE,
        table::THREAD_CURSOR,
        table::THREAD_READER,
        table::THREAD_CURSOR_AGE,
        table::THREAD_CURSOR_COUNT,
    ];
    world.rows.iter().filter(|(key, _)| tables.contains(&key[1])).count()
}

#[test]
fn a_reply_is_unread_in_its_thread_alone_and_revises_the_root() {
    let (mut world, club, root) = club();
    let seq = reply(&mut world, "bob", &club, root);
    assert_eq!(seq, root.next());

    let counts = |world: &World, id| {
        let view = world.view(id, &club);
        (view.unread, view.thread_unread, thread(world, id, &club, root).unread)
    };
    assert_eq!(counts(&world, "ada"), (0, 1, 1));
    assert_eq!(counts(&world, "bob"), (0, 0, 0));
    assert_eq!(counts(&world, "cyd"), (0, 0, 1), "Cyd does not follow");

    let revised = world.message(&club, root.0);
    let summary = revised.thread.clone().unwrap();
    assert_eq!((revised.revision, summary.replies, summary.last_seq), (1, 1, seq));
    let pushed =
        ChatEvent::MessageChanged { conversation: club.clone(), message: Box::new(revised) };
    assert!(world.events.contains(&pushed));

    world.read("ada", &club, seq.0);
    assert_eq!(counts(&world, "ada"), (0, 1, 1));
    world.on_conversation("ada", &club, ConversationAction::ReadThread { root, seq }).unwrap();
    assert_eq!(counts(&world, "ada"), (0, 0, 0));
}

#[test]
fn what_a_blocked_user_writes_in_a_group_is_not_unread_while_the_block_lasts() {
    let (mut world, club, root) = club();
    let counts = |world: &World| {
        let view = world.view("ada", &club);
        (view.unread, view.thread_unread)
    };
    let recalled = world.say("bob", &club, "before the block").unwrap();
    reply(&mut world, "bob", &club, root);
    world.say("bob", &between("ada", "bob"), "in private").unwrap();

    world.relate("ada", "bob", RelationAction::Block).unwrap();
    world.say("bob", &club, "after the block").unwrap();
    world.on_message("bob", &club, recalled.0, RECALL).unwrap();
    world.say("cyd", &club, "news").unwrap();
    reply(&mut world, "cyd", &club, root);
    assert_eq!(counts(&world), (1, 1));
    assert_eq!(world.unread("ada", &between("ada", "bob")), 1);

    world.relate("ada", "bob", RelationAction::Unblock).unwrap();
    assert_eq!(counts(&world), (2, 2));
}

#[test]
fn a_blocked_users_reactions_and_replies_are_not_counted_for_the_blocker_alone() {
    let (mut world, club, root) = club();
    let shared = world.say("cyd", &club, "another root").unwrap();
    for (id, reaction) in [("bob", "a"), ("bob", "b"), ("cyd", "b")] {
        let react = MessageAction::React { reaction: reaction.into(), on: true };
        world.on_message(id, &club, root.0, react).unwrap();
    }
    for (id, to) in [("cyd", shared), ("bob", shared), ("bob", root)] {
        reply(&mut world, id, &club, to);
    }
    let shown = |world: &World, id| {
        let message = world.history(Some(id), &club).into_iter().find(|it| it.seq == root).unwrap();
        let replies = |thread: pb::Thread| (Sequence(thread.root), thread.summary.unwrap().replies);
        let listed: Vec<_> = threads(world, id, Some(&club)).into_iter().map(replies).collect();
        let counts: Vec<u32> = message.reactions.into_values().collect();
        (counts, message.thread.map(|thread| thread.replies), listed)
    };
    let whole = (Vec::from([1, 2]), Some(1), Vec::from([(root, 1), (shared, 2)]));
    let revision = world.view("ada", &club).revision;

    world.relate("ada", "bob", RelationAction::Block).unwrap();
    assert_eq!(shown(&world, "ada"), (Vec::from([1]), None, Vec::from([(shared, 1)])));
    assert_eq!(thread(&world, "ada", &club, shared).summary.unwrap().last_sender, "cyd");
    assert_eq!(threads(&world, "ada", None), []);
    let ask =
        QueryKind::Reactions(club.clone(), root, "b".into(), PageOf { after: None, limit: 1 });
    let Ok(Response::Users(page)) = world.respond(Some("ada"), ask) else { panic!("no reactions") };
    assert_eq!((&*page.users[0], &*page.next), ("cyd", ""));
    assert_eq!([shown(&world, "bob"), shown(&world, "cyd")], [whole.clone(), whole.clone()]);
    assert_eq!(world.view("ada", &club).revision, revision + 2, "devices fetch both roots");

    world.relate("ada", "bob", RelationAction::Unblock).unwrap();
    assert_eq!(shown(&world, "ada"), whole);
    assert_eq!(world.view("ada", &club).revision, revision + 4);
}

#[test]
fn replying_and_reading_a_thread_leave_the_conversation_unread() {
    let (mut world, club, root) = club();
    world.say("ada", &club, "news").unwrap();
    let seq = reply(&mut world, "bob", &club, root);
    world.on_conversation("cyd", &club, ConversationAction::ReadThread { root, seq }).unwrap();

    assert_eq!((world.unread("bob", &club), world.unread("cyd", &club)), (1, 1));
}

#[test]
fn a_mention_in_a_reply_makes_a_follower_and_an_unfollow_holds_until_the_next() {
    let (mut world, club, root) = club();
    let mentions = Mentions { all: false, users: users(["cyd", "dan"]) };
    let options = MessageOptions { mentions, ..in_thread(root) };
    world.send_all("bob", &club, text("look"), options.clone()).unwrap();
    let view = world.view("cyd", &club);
    assert_eq!((view.mentioned, view.thread_unread), (false, 1));
    assert_eq!(threads(&world, "dan", None), [], "Dan is no member");

    for id in ["ada", "cyd"] {
        let unfollow = ConversationAction::FollowThread { root, on: false };
        world.on_conversation(id, &club, unfollow).unwrap();
    }
    reply(&mut world, "bob", &club, root);
    let followed = |world: &World| ["ada", "cyd"].map(|id| world.view(id, &club).thread_unread);
    assert_eq!(followed(&world), [0, 0]);

    world.send_all("bob", &club, text("again"), options).unwrap();
    assert_eq!(followed(&world), [0, 3]);
}

#[test]
fn a_mention_brings_neither_the_past_of_a_thread_nor_a_blocked_user() {
    let (mut world, club, root) = club();
    reply(&mut world, "ada", &club, root);
    let mentions = Mentions { all: false, users: users(["cyd"]) };
    let options = MessageOptions { mentions, ..in_thread(root) };
    world.relate("cyd", "bob", RelationAction::Block).unwrap();

    for (sender, unread) in [("bob", 0), ("ada", 1)] {
        world.send_all(sender, &club, text("look"), options.clone()).unwrap();
        assert_eq!(world.view("cyd", &club).thread_unread, unread);
    }
}

#[test]
fn a_hidden_reply_is_not_unread() {
    let (mut world, club, first) = club();
    let second = world.say("ada", &club, "second").unwrap();
    let [one, _, three, _] =
        [second, first, first, second].map(|root| reply(&mut world, "bob", &club, root));
    let hide = ConversationAction::HideMessages { seqs: [one, three].into() };
    world.on_conversation("ada", &club, hide).unwrap();

    assert_eq!(world.view("ada", &club).thread_unread, 2);
    assert!(threads(&world, "ada", None).iter().all(|thread| thread.unread == 1));
}

#[test]
fn a_root_must_be_visible_and_no_reply() {
    let (mut world, club, root) = club();
    let seq = reply(&mut world, "bob", &club, root);
    let recalled = world.say("ada", &club, "oops").unwrap();
    world.on_message("ada", &club, recalled.0, RECALL).unwrap();
    world.on_group("ada", "club", GroupAction::Invite { users: users(["dan"]) }).unwrap();

    let missing = |seq| Reject::MessageNotFound { seq };
    for (id, named, reject) in [
        ("bob", seq, Reject::NestedThread { seq, root }),
        ("bob", Sequence(0), missing(Sequence(0))),
        ("bob", Sequence(99), missing(Sequence(99))),
        ("bob", recalled, missing(recalled)),
        ("dan", root, missing(root)),
    ] {
        assert_eq!(world.send_all(id, &club, text("x"), in_thread(named)), Err(reject));
    }
}

#[test]
fn who_joined_later_sees_only_the_later_replies() {
    let (mut world, club, root) = club();
    reply(&mut world, "bob", &club, root);
    world.on_group("ada", "club", GroupAction::Invite { users: users(["dan"]) }).unwrap();
    let later = reply(&mut world, "bob", &club, root);
    world.say("ada", &club, "elsewhere").unwrap();

    let seen = thread(&world, "dan", &club, root);
    assert_eq!((seen.message, seen.unread), (None, 1));
    let (from, direction) = (Sequence(0), Direction::Down);
    let ask = QueryKind::Replies { conversation: club, root, from, direction, limit: 9 };
    let Ok(Response::Messages(page)) = world.respond(Some("dan"), ask) else {
        panic!("no replies")
    };
    assert_eq!(page.messages.iter().map(|reply| reply.seq).collect::<Vec<_>>(), [later.0]);
}

#[test]
fn lists_begin_with_the_newest_reply() {
    let (mut world, club, first) = club();
    let private = between("ada", "bob");
    let second = world.say("cyd", &club, "second").unwrap();
    let third = world.say("bob", &private, "third").unwrap();
    for (talk, root) in [(&club, first), (&club, second), (&private, third), (&club, first)] {
        world.later(1);
        reply(&mut world, "bob", talk, root);
    }

    let roots = |talk| -> Vec<(ConversationId, Sequence)> {
        threads(&world, "ada", talk)
            .iter()
            .map(|one| (one.conversation.parse().unwrap(), Sequence(one.root)))
            .collect()
    };
    assert_eq!(roots(Some(&club)), [(club.clone(), first), (club.clone(), second)]);
    assert_eq!(roots(None), [(club.clone(), first), (private, third)]);
}

#[test]
fn no_row_of_a_thread_outlasts_retention_or_its_group() {
    let retention = Some(Duration::from_hours(1));
    let rules = GroupAction::SetRules(Box::new(GroupRules { retention, ..GroupRules::default() }));
    for end in [rules, GroupAction::Dismiss] {
        let mut world = World::of(["ada", "bob"]);
        let club = of_group("club");
        world.on_group("ada", "club", new_group(GroupKind::Public, users(["bob"]))).unwrap();
        let root = world.say("ada", &club, "root").unwrap();
        let recalled = reply(&mut world, "bob", &club, root);
        world.on_message("bob", &club, recalled.0, RECALL).unwrap();
        reply(&mut world, "bob", &club, root);

        world.on_group("ada", "club", end).unwrap();
        world.later(48 * 3_600_000);
        world.keep_house();
        assert_eq!(thread_rows(&world), 0);
    }
}

#[test]
fn cursors_end_with_the_membership_or_the_account() {
    let (mut world, club, root) = club();
    reply(&mut world, "bob", &club, root);
    let before = thread_rows(&world);
    reply(&mut world, "cyd", &club, root);
    let with_cyd = thread_rows(&world);

    world.on_group("cyd", "club", GroupAction::Leave).unwrap();
    world.keep_house();
    assert_eq!(thread_rows(&world), before + 1, "only the reply's row is left");
    let cursor_rows = with_cyd - thread_rows(&world);

    world.account("bob", AccountAction::Delete).unwrap();
    world.keep_house();
    assert_eq!(thread_rows(&world), before + 1 - cursor_rows);
}

#[test]
fn the_oldest_cursor_makes_room_for_a_new_one() {
    let mut world = World::of(["ada", "bob"]);
    let talk = between("ada", "bob");
    // Checking the invariants after each of so many commands would take too long.
    let mut run_unchecked = |action| {
        let mut batch = Batch::new();
        world.later(1);
        let command = ChatCommand { actor: by("ada"), action };
        apply(&world.rows, world.at, &command, &mut batch).unwrap();
        world.rows.write(batch);
    };
    for number in 1..=THREAD_CURSORS_MAX {
        let send = Send {
            conversation: talk.clone(),
            key: ClientKey(u128::from(number).to_le_bytes()),
            content: text("root"),
            options: MessageOptions::default(),
        };
        run_unchecked(ChatAction::Send(Box::new(send)));
        let action = ConversationAction::FollowThread { root: Sequence(number.into()), on: false };
        run_unchecked(ChatAction::Conversation { conversation: talk.clone(), action });
    }

    let root = world.say("bob", &talk, "one more").unwrap();
    reply(&mut world, "bob", &talk, root);
    let cursors = ChatRows(&world.rows).thread_cursors(&user("ada"), &talk);
    assert_eq!((cursors[0].0, cursors.last().unwrap().0), (Sequence(2), root));
    assert!(world.events.contains(&ChatEvent::ThreadCursorEvicted));
}

#[test]
fn options_outside_threads_keep_their_released_bytes() {
    let plain = MessageOptions { data: "x".into(), ..MessageOptions::default() };
    let quoting = MessageOptions { reply_to: Some(Sequence(7)), ..plain.clone() };
    // As the released structure had them, with an `Option` for `reply_to`.
    let released = |options: &MessageOptions| {
        let MessageOptions { no_unread, no_push, wants_receipt, ttl, priority, .. } = options;
        let flags = (no_unread, no_push, wants_receipt);
        tx::encode(&(flags, ttl, &options.mentions, priority, options.reply_to, &options.data))
    };
    for options in [&plain, &quoting] {
        assert_eq!(tx::encode(options), released(options));
    }

    let both = MessageOptions { thread: Some(Sequence(3)), ..quoting.clone() };
    for options in [plain, quoting, both] {
        assert_eq!(tx::decode::<MessageOptions>(&tx::encode(&options)), options);
    }
}

/// Compares a member's unread counts with a count of the messages that the member is shown.
fn check_counts(world: &World, id: &str, talk: &ConversationId) {
    let ask = QueryKind::Conversation(user(id), talk.clone());
    let Ok(Response::Conversation(view)) = world.respond(Some(id), ask) else { return };
    let shown = world.history(Some(id), talk);
    let is_blocked = |sender: &UserId| {
        talk.group().is_some() && ChatRows(&world.rows).has_blocked(&user(id), sender)
    };
    let unread = |root: Option<Sequence>, read: u64| {
        let is_unread = |message: &&Message| {
            let sender = message.sender.as_ref().filter(|sender| !is_blocked(sender));
            let is_of_another = sender.is_some_and(|sender| *sender != user(id));
            let counts = !message.options.no_unread && matches!(message.body, Body::Content(_));
            message.options.thread == root && message.seq.0 > read && is_of_another && counts
        };
        if view.no_unread { 0 } else { shown.iter().filter(is_unread).count() as u64 }
    };
    assert_eq!(view.unread, unread(None, view.read), "{id} in {talk}");

    let mut followed = 0;
    for thread in threads(world, id, Some(talk)) {
        assert_eq!(
            thread.unread,
            unread(Some(Sequence(thread.root)), thread.read),
            "{id}: {thread:?}"
        );
        followed += if thread.following { thread.unread } else { 0 };
    }
    assert_eq!(view.thread_unread, followed, "{id} in {talk}");
}

proptest! {
    #![proptest_config(config(48))]

    #[test]
    fn unread_counts_equal_a_count_of_what_is_shown(steps in conversation_history(120)) {
        let mut world = World::new();
        for (at, command) in &steps {
            world.at = *at;
            let _outcome = world.run(command);
        }
        for talk in [of_group("group0"), between("ada", "bob")] {
            USERS.iter().for_each(|id| check_counts(&world, id, &talk));
        }
    }
}
