//! Tests of what goes with a message, and of edits that change its options.

use alloc::{boxed::Box, vec::Vec};
use core::time::Duration;

use proto::{
    im::{ConversationId, Reject, Sequence},
    level::Level,
};

use super::make::{World, new_group, of_group, text, user, users};
use crate::{
    key::table,
    model::{
        ChatReply, GroupKind, MessageOptions, QueryKind, Response,
        command::{ConversationAction, GroupAction, MessageAction, OptionsChange},
        group::GroupRules,
        message::{Mentions, RemovalReason},
        query::PageOf,
    },
};

const DELETE: MessageAction = MessageAction::Withdraw { how: RemovalReason::Deleted };
const HOUR: Duration = Duration::from_hours(1);

fn club() -> ConversationId {
    of_group("club")
}

/// Ada's public group with Bob and Cyd.
fn world() -> World {
    let mut world = World::of(["ada", "bob", "cyd"]);
    world.on_group("ada", "club", new_group(GroupKind::Public, users(["bob", "cyd"]))).unwrap();
    world
}

fn say_with(world: &mut World, id: &str, options: MessageOptions) -> Sequence {
    match world.send_all(id, &club(), text("words"), options) {
        Ok(ChatReply::Sent { seq, .. }) => seq,
        other => panic!("{other:?}"),
    }
}

fn in_thread(root: Sequence) -> MessageOptions {
    MessageOptions { thread: Some(root), ..MessageOptions::default() }
}

fn naming_cyd(thread: Option<Sequence>) -> MessageOptions {
    let mentions = Mentions { all: false, users: users(["cyd"]) };
    MessageOptions { mentions, thread, data: "secret".into(), ..MessageOptions::default() }
}

fn edit_options(options: OptionsChange) -> MessageAction {
    MessageAction::EditWithOptions { content: Box::new(text("words")), options: Box::new(options) }
}

fn mentions(world: &World, id: &str) -> Vec<Sequence> {
    match world.respond(Some(id), QueryKind::Mentions(user(id), club())) {
        Ok(Response::Sequences(found)) => found.seqs.into_iter().map(Sequence).collect(),
        other => panic!("{other:?}"),
    }
}

fn rows_in(world: &World, tables: &[u8]) -> usize {
    world.rows.iter().filter(|(key, _)| tables.contains(&key[1])).count()
}

#[test]
fn a_removed_message_loses_its_options_from_level_5_on() {
    for (level, kept, mention_rows) in
        [(Level::STORE, naming_cyd(None), 1), (Level::RELEASE_0_4, MessageOptions::default(), 0)]
    {
        let mut world = world();
        world.level = level;
        let seq = say_with(&mut world, "bob", naming_cyd(None));
        world.on_message("ada", &club(), seq.0, DELETE).unwrap();

        assert_eq!(world.message(&club(), seq.0).options, kept);
        assert_eq!(rows_in(&world, &[table::MENTION]), mention_rows);
    }
}

#[test]
fn a_thread_sums_up_the_replies_that_are_left_and_is_unlisted_without_any() {
    let mut world = world();
    let root = world.say("ada", &club(), "root").unwrap();
    let first = say_with(&mut world, "bob", in_thread(root));
    let second = say_with(&mut world, "cyd", in_thread(root));
    let summary = |world: &World| {
        let summary = world.message(&club(), root.0).thread;
        let unread = world.view("ada", &club()).thread_unread;
        (summary.map(|it| (it.replies, it.last_seq, it.last_sender)), unread)
    };

    world.on_message("ada", &club(), second.0, DELETE).unwrap();
    assert_eq!(summary(&world), (Some((1, first, user("bob"))), 1));
    world.on_message("ada", &club(), first.0, DELETE).unwrap();
    assert_eq!(summary(&world), (None, 0));
    for conversation in [None, Some(club())] {
        let list = QueryKind::Threads(user("ada"), conversation, PageOf { after: None, limit: 9 });
        let Ok(Response::Threads(page)) = world.respond(Some("ada"), list) else {
            panic!("no threads")
        };
        assert!(page.threads.is_empty());
    }

    let third = say_with(&mut world, "bob", in_thread(root));
    assert_eq!(summary(&world), (Some((1, third, user("bob"))), 1));
}

#[test]
fn a_thread_ends_when_its_root_is_trimmed_and_its_last_reply_deleted() {
    let mut world = world();
    let rules = GroupRules { retention: Some(2 * HOUR), ..GroupRules::default() };
    world.on_group("ada", "club", GroupAction::SetRules(Box::new(rules))).unwrap();
    let root = world.say("ada", &club(), "root").unwrap();
    world.at = world.at + HOUR;
    let reply = say_with(&mut world, "bob", in_thread(root));
    world.at = world.at + HOUR;
    world.keep_house();

    world.on_message("ada", &club(), reply.0, DELETE).unwrap();
    world.at = world.at + HOUR;
    world.keep_house();
    let tables = [table::THREAD, table::THREAD_ORDER, table::REPLY_GONE, table::THREAD_CURSOR];
    assert_eq!(rows_in(&world, &tables), 0);
}

#[test]
fn a_mention_in_a_reply_is_listed_until_its_thread_is_read_and_a_hidden_one_is_not() {
    let mut world = world();
    let root = say_with(&mut world, "bob", naming_cyd(None));
    let seq = say_with(&mut world, "bob", naming_cyd(Some(root)));
    say_with(&mut world, "bob", in_thread(root));
    assert_eq!(mentions(&world, "cyd"), [root, seq]);

    let hide = ConversationAction::HideMessages { seqs: [root].into() };
    world.on_conversation("cyd", &club(), hide).unwrap();
    assert_eq!(mentions(&world, "cyd"), [seq]);
    world.read("cyd", &club(), seq.0);
    assert_eq!(mentions(&world, "cyd"), [seq]);
    world.on_conversation("cyd", &club(), ConversationAction::ReadThread { root, seq }).unwrap();
    assert_eq!(mentions(&world, "cyd"), []);
}

#[test]
fn an_edit_moves_mentions_and_keeps_the_options_that_it_does_not_name() {
    for is_reply in [false, true] {
        let mut world = world();
        let root = world.say("bob", &club(), "root").unwrap();
        let seq = say_with(&mut world, "bob", naming_cyd(is_reply.then_some(root)));

        let to_ada = OptionsChange { mentions: Some(users(["ada"])), ..OptionsChange::default() };
        world.on_message("bob", &club(), seq.0, edit_options(to_ada)).unwrap();
        assert_eq!(mentions(&world, "ada"), [seq]);
        assert_eq!(mentions(&world, "cyd"), []);
        assert_eq!(world.message(&club(), seq.0).options.data, "secret");

        let to_all = OptionsChange { mention_all: Some(true), ..OptionsChange::default() };
        let refusal = world.on_message("bob", &club(), seq.0, edit_options(to_all));
        assert_eq!(refusal, Err(Reject::NotPermitted));
    }
}
