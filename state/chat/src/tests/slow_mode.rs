//! Tests of the wait between a member's messages.

use alloc::{boxed::Box, string::String};
use core::time::Duration;

use proto::im::{Reject, Role, Sequence};

use super::make::{World, by, group, key, new_group, of_group, text, user, users};
use crate::{
    model::{
        ChatAction, ChatReply, GroupKind, MessageOptions,
        command::{ExtraRules, GroupAction, NewChannel, Send},
        limit::SLOW_MODE_MAX,
    },
    scheduled,
};

const MINUTE: Duration = Duration::from_mins(1);

/// Ada's community `town` with the channel `news`. Bob administers it, and has set a minute.
fn world() -> World {
    let mut world = World::of(["ada", "bob", "cyd"]);
    world.on_group("ada", "town", new_group(GroupKind::Community, users(["bob", "cyd"]))).unwrap();
    let channel = NewChannel {
        key: key(1),
        community: group("town"),
        info: Default::default(),
        is_private: false,
        members: users([]),
    };
    world.on_group("ada", "news", GroupAction::CreateChannel(Box::new(channel))).unwrap();
    let promotion = GroupAction::SetRole { user: user("bob"), role: Role::Admin };
    world.on_group("ada", "town", promotion).unwrap();

    set(&mut world, "bob", "town", Some(MINUTE)).unwrap();
    world
}

fn set(world: &mut World, who: &str, id: &str, own: Option<Duration>) -> Result<ChatReply, Reject> {
    let extra = ExtraRules { slow_mode: Some(own), ..ExtraRules::default() };
    world.on_group(who, id, GroupAction::ChangeExtraRules { change: Box::default(), extra })
}

/// How long a user is made to wait; zero if the message is sent.
fn wait_of(world: &mut World, who: &str, id: &str) -> Duration {
    match world.say(who, &of_group(id), "words") {
        Ok(_) => Duration::ZERO,
        Err(Reject::SlowMode { wait }) => wait,
        Err(other) => panic!("{other:?}"),
    }
}

fn message(number: u8) -> Box<Send> {
    let options = MessageOptions::default();
    Box::new(Send {
        conversation: of_group("town"),
        key: key(number),
        content: text("hi"),
        options,
    })
}

#[test]
fn a_member_waits_from_their_last_message_and_an_administrator_does_not() {
    let mut world = world();
    assert!(wait_of(&mut world, "cyd", "town").is_zero());
    world.later(59_000);
    assert_eq!(wait_of(&mut world, "cyd", "town"), Duration::from_secs(1));
    world.later(1_000);
    assert!(wait_of(&mut world, "cyd", "town").is_zero());

    assert!((0..2).all(|_| wait_of(&mut world, "bob", "town").is_zero()));
    assert_eq!(set(&mut world, "cyd", "town", None), Err(Reject::NotPermitted));
    let too_long = set(&mut world, "ada", "town", Some(SLOW_MODE_MAX + Duration::from_millis(1)));
    assert!(matches!(too_long, Err(Reject::Length { .. })));
}

#[test]
fn a_repetition_passes_but_no_reply_scheduled_message_or_return_does() {
    let mut world = world();
    world.act(by("cyd"), ChatAction::Send(message(1))).unwrap();
    let again = world.act(by("cyd"), ChatAction::Send(message(1)));
    assert!(matches!(again, Ok(ChatReply::Sent { duplicate: true, .. })));

    let in_thread = MessageOptions { thread: Some(Sequence(1)), ..MessageOptions::default() };
    let reply = world.send_all("cyd", &of_group("town"), text("hi"), in_thread);
    assert_eq!(reply, Err(Reject::SlowMode { wait: MINUTE }));

    world.act(by("cyd"), ChatAction::Schedule { send: message(2), at: world.at }).unwrap();
    world.keep_house();
    let failure = scheduled::list(&world.rows, &user("cyd")).remove(0).failure;
    assert_eq!(failure, Some(Reject::SlowMode { wait: MINUTE }));

    world.on_group("cyd", "town", GroupAction::Leave).unwrap();
    world.on_group("cyd", "town", GroupAction::Join { message: String::new() }).unwrap();
    assert_eq!(wait_of(&mut world, "cyd", "town"), MINUTE);

    // The invariants find rows that outlast their group.
    world.on_group("ada", "town", GroupAction::Dismiss).unwrap();
    world.keep_house();
}

#[test]
fn a_channel_has_its_own_wait_and_its_communitys_interval_unless_it_sets_one() {
    let mut world = world();
    assert!(wait_of(&mut world, "cyd", "town").is_zero());
    assert!(wait_of(&mut world, "cyd", "news").is_zero());

    for (own, wait) in [(Some(2 * MINUTE), 2 * MINUTE), (None, MINUTE)] {
        set(&mut world, "bob", "news", own).unwrap();
        assert_eq!(wait_of(&mut world, "cyd", "news"), wait);
    }

    let version = world.view("cyd", &of_group("news")).version;
    set(&mut world, "bob", "town", Some(3 * MINUTE)).unwrap();
    assert!(world.view("cyd", &of_group("news")).version > version);

    set(&mut world, "bob", "news", Some(Duration::ZERO)).unwrap();
    assert!(wait_of(&mut world, "cyd", "news").is_zero());
    assert_eq!(wait_of(&mut world, "cyd", "town"), 3 * MINUTE);
}
