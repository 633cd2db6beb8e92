//! Tests of scheduled messages.

use alloc::{boxed::Box, vec::Vec};
use core::time::Duration;

use proto::{
    im::{ConversationId, Reject, reject::LimitKind},
    time::LogTime,
};
use proto_chat as pb;

use super::make::{
    BACKEND, START, World, between, by, key, new_group, of_group, text, user, users,
};
use crate::{
    key::table,
    model::{
        Body, ChatAction, ChatReply, GroupKind, MessageOptions, QueryKind, Response,
        command::{AccountAction, GroupAction, RelationAction, Send},
        limit::{SCHEDULE_AHEAD_MAX, SCHEDULE_FAILURE_KEPT, SCHEDULED_MAX},
    },
};

const NOON: LogTime = LogTime(START.0 + 60_000);

fn talk() -> ConversationId {
    between("ada", "bob")
}

fn message(number: u8, words: &str) -> Box<Send> {
    let options = MessageOptions::default();
    Box::new(Send { conversation: talk(), key: key(number), content: text(words), options })
}

fn schedule(world: &mut World, send: Box<Send>, at: LogTime) -> Result<ChatReply, Reject> {
    world.act(by("ada"), ChatAction::Schedule { send, at })
}

fn listed(world: &World) -> Vec<pb::ScheduledMessage> {
    match world.respond(Some("ada"), QueryKind::Scheduled(user("ada"))) {
        Ok(Response::ScheduledMessages(listed)) => listed.messages,
        other => panic!("{other:?}"),
    }
}

fn run_until(world: &mut World, at: LogTime) {
    world.at = at;
    world.keep_house();
}

#[test]
fn it_is_sent_once_at_its_time_even_if_it_is_scheduled_again() {
    let mut world = World::of(["ada", "bob"]);
    schedule(&mut world, message(1, "draft"), START + Duration::from_secs(1)).unwrap();
    schedule(&mut world, message(1, "final"), NOON).unwrap();
    run_until(&mut world, LogTime(NOON.0 - 1));
    assert_eq!(listed(&world).len(), 1);

    run_until(&mut world, NOON);
    schedule(&mut world, message(1, "final"), NOON).unwrap();
    world.keep_house();
    let [sent] = world.history(Some("bob"), &talk()).try_into().unwrap();
    assert_eq!((sent.body, sent.key, sent.at), (Body::Content(text("final")), key(1), NOON));
    assert_eq!(listed(&world), []);
}

#[test]
fn one_that_has_been_sent_can_be_neither_cancelled_nor_replaced() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    schedule(&mut world, message(1, "I quit"), NOON).unwrap();
    run_until(&mut world, NOON);

    let elsewhere = Send { conversation: between("ada", "cyd"), ..*message(1, "I quit") };
    for action in [
        ChatAction::CancelScheduled(key(1)),
        ChatAction::Schedule { send: message(1, "can we talk?"), at: NOON },
        ChatAction::Schedule { send: message(1, "I quit"), at: NOON + Duration::from_secs(60) },
        ChatAction::Schedule { send: Box::new(elsewhere), at: NOON },
    ] {
        assert_eq!(world.act(by("ada"), action), Err(Reject::AlreadySent));
    }
}

#[test]
fn it_reads_nothing_for_its_sender_and_is_not_unread_there() {
    let mut world = World::of(["ada", "bob"]);
    schedule(&mut world, message(1, "later"), NOON).unwrap();
    world.say("bob", &talk(), "meanwhile").unwrap();
    run_until(&mut world, NOON);

    let view = world.view("ada", &talk());
    assert_eq!((view.head, view.read, view.unread), (2, 0, 1));
    assert_eq!(world.unread("bob", &talk()), 1);
}

#[test]
fn a_cancelled_one_and_one_that_was_sent_by_hand_are_not_sent() {
    let mut world = World::of(["ada", "bob"]);
    schedule(&mut world, message(1, "cancelled"), NOON).unwrap();
    schedule(&mut world, message(2, "impatient"), NOON).unwrap();
    world.act(by("bob"), ChatAction::CancelScheduled(key(1))).unwrap();
    assert_eq!(listed(&world).len(), 2, "only its sender can cancel it");

    world.act(by("ada"), ChatAction::CancelScheduled(key(1))).unwrap();
    world.act(by("ada"), ChatAction::Send(message(2, "impatient"))).unwrap();
    run_until(&mut world, NOON);
    assert_eq!((world.history(Some("bob"), &talk()).len(), listed(&world).len()), (1, 0));
}

#[test]
fn a_refusal_stays_listed_and_holds_up_no_other() {
    let mut world = World::of(["ada", "bob", "cyd"]);
    let to_cyd = Send { conversation: between("ada", "cyd"), ..*message(2, "welcome") };
    schedule(&mut world, message(1, "unwelcome"), NOON).unwrap();
    schedule(&mut world, Box::new(to_cyd), NOON).unwrap();
    world.relate("bob", "ada", RelationAction::Block).unwrap();
    run_until(&mut world, NOON);

    let [refused] = listed(&world).try_into().unwrap();
    assert_eq!(*refused.cmid, key(1).0);
    assert_eq!(refused.failure.unwrap().name, Reject::Blocked.code().name());
    assert_eq!(world.unread("cyd", &between("ada", "cyd")), 1);

    world.relate("bob", "ada", RelationAction::Unblock).unwrap();
    run_until(&mut world, NOON + SCHEDULE_FAILURE_KEPT);
    assert_eq!(listed(&world), []);
    let ask = QueryKind::Conversation(user("bob"), talk());
    assert_eq!(world.ask(Some("bob"), ask), Err(Reject::ConversationNotFound));
}

#[test]
fn a_wrong_address_a_far_time_and_a_full_list_are_refused_at_once() {
    let mut world = World::of(["ada", "bob"]);
    let astray = Send { conversation: of_group("none"), ..*message(0, "x") };
    let refused = schedule(&mut world, Box::new(astray), NOON);
    assert!(matches!(refused, Err(Reject::GroupNotFound { .. })), "{refused:?}");
    let far = NOON + SCHEDULE_AHEAD_MAX;
    assert_eq!(schedule(&mut world, message(0, "x"), far), Err(Reject::TooFarAhead));

    let limit = u8::try_from(SCHEDULED_MAX).unwrap();
    for number in 0..limit {
        schedule(&mut world, message(number, "x"), NOON).unwrap();
    }
    let full = Reject::TooMany { what: LimitKind::Scheduled, limit: limit.into() };
    assert_eq!(schedule(&mut world, message(limit, "x"), NOON), Err(full));
    assert_eq!(schedule(&mut world, message(0, "replaced"), NOON), Ok(ChatReply::Done));
}

#[test]
fn it_does_not_wait_for_a_purge_that_began_earlier() {
    let mut world = World::of(["ada", "bob"]);
    world.on_group("bob", "club", new_group(GroupKind::Public, users([]))).unwrap();
    for _ in 0..30 {
        world.say("bob", &of_group("club"), "x").unwrap();
    }
    world.on_group("bob", "club", GroupAction::Dismiss).unwrap();
    schedule(&mut world, message(1, "punctual"), NOON).unwrap();

    world.at = NOON;
    world.act(BACKEND, ChatAction::Expire { rows: 4 }).unwrap();
    assert_eq!(world.unread("bob", &talk()), 1);
}

#[test]
fn a_deleted_account_leaves_none() {
    let mut world = World::of(["ada", "bob"]);
    schedule(&mut world, message(1, "x"), NOON).unwrap();
    world.account("ada", AccountAction::Delete).unwrap();
    world.keep_house();

    assert!(world.rows.iter().all(|(key, _)| key[1] != table::SCHEDULED));
}
