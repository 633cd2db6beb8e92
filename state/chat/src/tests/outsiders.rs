//! What revoked tokens, non-members and blocked users get.

use alloc::{boxed::Box, vec};

use proto::{
    im::{
        Reject,
        account::{Allowed, ContactRules},
    },
    level::Level,
};
use proto_chat as pb;

use super::make::{START, World, by, group, key, new_group, of_group, text, user, users};
use crate::model::{
    Answer, ChatAction, GroupKind, MessageOptions, QueryKind, Response,
    command::{AccountAction, ProfileChange, RelationAction, Send},
};

#[test]
fn revoking_all_tokens_ends_those_issued_before_once_the_level_allows() {
    let now_s = START.as_secs();
    for (level, expected) in [(Level::LIBRARY, [true; 3]), (Level::STORE, [false, true, false])] {
        let mut world = World::of(["ada"]);
        world.level = level;
        world.account("ada", AccountAction::RevokeAll).unwrap();
        let is_good = |issued_at_s| {
            let ask =
                QueryKind::Access { user: user("ada"), session: None, epoch: None, issued_at_s };
            matches!(world.ask(None, ask), Ok(Answer::Access(access)) if access.good)
        };
        assert_eq!([Some(now_s - 1), Some(now_s), None].map(is_good), expected);
    }
}

#[test]
fn a_private_group_does_not_exist_for_non_members() {
    let mut world = World::of(["ada", "bob", "eve"]);
    world.on_group("ada", "club", new_group(GroupKind::Private, users(["bob"]))).unwrap();
    let refusal = |viewer| world.ask(viewer, QueryKind::Group(group("club"))).err();
    assert_eq!(refusal(Some("eve")), Some(Reject::GroupNotFound { group: group("club") }));
    assert_eq!([Some("bob"), None].map(refusal), [None, None]);
}

#[test]
fn a_blocked_friend_sees_the_public_profile_and_does_not_reach_the_user() {
    let mut world = World::of(["ada", "eve"]);
    world.befriend("ada", "eve");
    let change = ProfileChange { birthday: Some(18_151_210), ..ProfileChange::default() };
    world.account("ada", AccountAction::UpdateProfile(Box::new(change))).unwrap();
    world.on_group("ada", "club", new_group(GroupKind::Meeting, users(["eve"]))).unwrap();
    let mut options = MessageOptions::default();
    options.mentions.users = users(["ada"]);
    let send = Send { conversation: of_group("club"), key: key(9), content: text("hi"), options };
    world.act(by("eve"), ChatAction::Send(Box::new(send))).unwrap();

    for (action, is_blocked) in [(RelationAction::Block, true), (RelationAction::Unblock, false)] {
        world.relate("ada", "eve", action).unwrap();

        let profiles = world.respond(Some("eve"), QueryKind::Profiles(vec![user("ada")]));
        let Ok(Response::Profiles(profiles)) = profiles else { panic!("{profiles:?}") };
        assert_eq!(profiles.profiles[0].birthday == 0, is_blocked);

        let mentions =
            world.respond(Some("ada"), QueryKind::Mentions(user("ada"), of_group("club")));
        let seqs = if is_blocked { vec![] } else { vec![1] };
        assert_eq!(mentions, Ok(Response::Sequences(pb::Sequences { seqs })));

        let ask = QueryKind::Blockers { user: user("eve"), peers: users(["ada"]) };
        let expected = if is_blocked { users(["ada"]) } else { users([]) };
        assert_eq!(world.ask(None, ask), Ok(Answer::Blockers(expected)));

        let ask = QueryKind::MayMessage { user: user("eve"), peer: user("ada") };
        assert_eq!(world.ask(None, ask), Ok(Answer::MayMessage(!is_blocked)));
    }
}

#[test]
fn contact_rules_decide_who_may_message() {
    let mut world = World::of(["ada", "bob", "eve"]);
    world.befriend("ada", "bob");
    let rules = ContactRules { messages: Allowed::Friends, ..ContactRules::default() };
    world.account("ada", AccountAction::SetRules { rules }).unwrap();
    for (sender, may) in [("bob", true), ("eve", false)] {
        let ask = QueryKind::MayMessage { user: user(sender), peer: user("ada") };
        assert_eq!(world.ask(None, ask), Ok(Answer::MayMessage(may)));
    }
}
