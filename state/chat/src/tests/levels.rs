//! Answers at level 0, and rows of that level after a raise.

use alloc::vec;

use proto::{
    im::{
        Credential, Reject,
        account::{ContactRules, NewAccount, Profile},
    },
    level::Level,
    time::LogTime,
};

use super::make::{BACKEND, START, World, group, key, new_group, of_group, text, user, users};
use crate::model::{
    ChatAction, ChatReply, GroupKind, MessageOptions,
    command::{AccountAction, GroupAction, ImportedMessage, MessageAction, OldGroup},
    event::ImportResult,
    message::RemovalReason,
};

/// Ada's group with Bob, at level 0.
fn club() -> World {
    let mut world = World::of(["ada", "bob", "cyd"]);
    world.level = Level::BASE;
    world.on_group("ada", "club", new_group(GroupKind::Private, users(["bob"]))).unwrap();
    world
}

#[test]
fn only_a_recall_after_the_raise_lowers_the_unread_count() {
    let (mut world, club) = (club(), of_group("club"));
    let [first, second] = ["one", "two"].map(|words| world.say("ada", &club, words).unwrap());
    for (level, seq, unread) in [(Level::BASE, first, 2), (Level::JOBS, second, 1)] {
        world.level = level;
        let recall = MessageAction::Withdraw { how: RemovalReason::Recalled };
        world.on_message("ada", &club, seq.0, recall).unwrap();
        assert_eq!(world.unread("bob", &club), unread);
    }
    world.read("bob", &club, first.0);
    assert_eq!(world.unread("bob", &club), 0);
}

#[test]
fn a_mute_of_level_0_outlasts_only_a_leave_after_the_raise() {
    let until = LogTime(u64::MAX);
    for (level, refusal) in [(Level::BASE, None), (Level::JOBS, Some(Reject::Muted { until }))] {
        let mut world = club();
        world.on_group("ada", "club", GroupAction::Mute { user: user("bob"), until }).unwrap();
        world.level = level;
        world.on_group("bob", "club", GroupAction::Leave).unwrap();
        world.on_group("ada", "club", GroupAction::Invite { users: users(["bob"]) }).unwrap();
        assert_eq!(world.say("bob", &of_group("club"), "back").err(), refusal);
    }
}

#[test]
fn imports_of_used_ids_are_refused_only_after_the_raise() {
    let mut world = club();
    world.account("cyd", AccountAction::Delete).unwrap();
    let create = new_group(GroupKind::Public, users([]));
    world.on_group("ada", "past", create.clone()).unwrap();
    world.on_group("ada", "past", GroupAction::Dismiss).unwrap();
    let count = GroupAction::Count { name: "likes".into(), add: 1, key: key(7) };
    world.on_group("ada", "club", count).unwrap();

    let GroupAction::Create(new) = create else { panic!("{create:?}") };
    let past = OldGroup { group: group("past"), owner: user("ada"), new: *new, created_at: START };
    let account = NewAccount {
        user: user("cyd"),
        credential: Credential::External,
        profile: Profile::default(),
        rules: ContactRules::default(),
    };
    let message = ImportedMessage {
        sender: user("ada"),
        key: key(7),
        at: START,
        content: text("old"),
        options: MessageOptions::default(),
    };
    for (action, reject) in [
        (
            ChatAction::ImportAccounts { accounts: vec![account] },
            Reject::AccountExists { user: user("cyd") },
        ),
        (
            ChatAction::ImportGroups { groups: vec![past] },
            Reject::GroupExists { group: group("past") },
        ),
        (
            ChatAction::ImportMessages { conversation: of_group("club"), messages: vec![message] },
            Reject::KeyUsed,
        ),
    ] {
        let mut world = world.clone();
        assert_eq!(
            world.act(BACKEND, action.clone()),
            Ok(ChatReply::Imported(vec![ImportResult::Exists]))
        );
        world.level = Level::JOBS;
        assert_eq!(
            world.act(BACKEND, action),
            Ok(ChatReply::Imported(vec![ImportResult::Refused(reject)]))
        );
    }
}

#[test]
fn a_mute_covers_reactions_and_a_back_end_in_the_users_name_only_from_level_5() {
    let until = LogTime(u64::MAX);
    for (level, refusal) in
        [(Level::STORE, None), (Level::RELEASE_0_4, Some(Reject::Muted { until }))]
    {
        let mut world = club();
        world.level = level;
        let seq = world.say("ada", &of_group("club"), "hello").unwrap();
        world.on_group("ada", "club", GroupAction::Mute { user: user("bob"), until }).unwrap();

        let react = MessageAction::React { reaction: "buy".into(), on: true };
        assert_eq!(world.on_message("bob", &of_group("club"), seq.0, react).err(), refusal);
        let send = crate::model::command::Send {
            conversation: of_group("club"),
            key: key(99),
            content: text("buy"),
            options: MessageOptions::default(),
        };
        let as_bob = crate::model::Actor::Backend { user: Some(user("bob")) };
        assert_eq!(world.act(as_bob, ChatAction::Send(send.into())).err(), refusal);
    }
}

#[test]
fn a_private_message_to_a_disabled_account_is_refused_only_after_the_raise() {
    let refused = Reject::ContactRefused { user: user("bob") };
    for (level, refusal) in [(Level(6), None), (Level::MAX, Some(refused))] {
        let mut world = World::of(["ada", "bob"]);
        world.level = level;
        let state = proto::im::AccountState::Disabled;
        world.account("bob", AccountAction::SetState { state }).unwrap();
        assert_eq!(world.say("ada", &super::make::between("ada", "bob"), "hello").err(), refusal);
    }
}
