//! Tests of channels in a community.

use alloc::{boxed::Box, collections::BTreeSet, format, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    im::{
        NewMember, Reject, Role, Sequence, UserId,
        reject::{LimitKind, Part},
    },
    level::Level,
    store::Batch,
    time::LogTime,
};
use proto_chat as pb;

use super::make::{BACKEND, World, create, group, key, new_group, of_group, text, user, users};
use crate::{
    ChatRows, check_invariants,
    model::{
        Actor, ChatAction, ChatCommand, ChatReply, GroupKind, MessageOptions, QueryKind, Response,
        command::{AccountAction, GroupAction, GroupRulesChange, NewChannel, Send},
        event::ImportResult,
        group::GroupInfo,
        limit::{CHANNELS_MAX, GROUPS_MAX},
    },
};

const FOR_EVER: LogTime = LogTime(u64::MAX);

pub(super) fn new_channel(community: &str, members: Option<BTreeSet<UserId>>) -> GroupAction {
    GroupAction::CreateChannel(Box::new(NewChannel {
        key: key(1),
        community: group(community),
        info: GroupInfo::default(),
        is_private: members.is_some(),
        members: members.unwrap_or_default(),
    }))
}

/// Ada owns `town`, Bob administers it, Cyd and Dan are members, Eve is not. Bob has made the
/// channels `news`, and `back` with Cyd. `back` comes first by id, and the community last.
pub(super) fn town() -> World {
    let mut world = World::of(["ada", "bob", "cyd", "dan", "eve"]);
    let town = new_group(GroupKind::Community, users(["bob", "cyd", "dan"]));
    world.on_group("ada", "town", town).unwrap();
    in_town(&mut world, GroupAction::SetRole { user: user("bob"), role: Role::Admin });
    world.on_group("bob", "news", new_channel("town", None)).unwrap();
    world.later(1);
    world.on_group("bob", "back", new_channel("town", Some(users(["cyd", "eve"])))).unwrap();
    world
}

fn in_town(world: &mut World, action: GroupAction) {
    world.act(BACKEND, ChatAction::Group { group: group("town"), action }).unwrap();
}

/// For crowds, where checking all rows after each command would take too long.
pub(super) fn run(world: &mut World, command: &ChatCommand) -> ChatReply {
    let mut batch = Batch::new();
    let output = crate::apply_at_level(&world.rows, world.at, world.level, command, &mut batch);
    world.rows.write(batch);
    output.unwrap().reply
}

pub(super) fn by_backend(id: &str, action: GroupAction) -> ChatCommand {
    ChatCommand { actor: BACKEND, action: ChatAction::Group { group: group(id), action } }
}

pub(super) fn old_member(id: &str) -> NewMember {
    NewMember {
        user: user(id),
        role: Role::Member,
        joined_at: LogTime(1),
        muted_until: LogTime(0),
        card: String::new(),
    }
}

fn close_history(world: &mut World) {
    let change = GroupRulesChange { open_history: Some(false), ..GroupRulesChange::default() };
    in_town(world, GroupAction::ChangeRules(Box::new(change)));
}

/// The members of a group, an owner with `*` and an administrator with `+`.
pub(super) fn members(world: &World, id: &str) -> String {
    let rows = ChatRows(&world.rows);
    let marked = |user: UserId| match rows.member(&of_group(id), &user).unwrap().role {
        Role::Owner => format!("{user}*"),
        Role::Admin => format!("{user}+"),
        Role::Member => format!("{user}"),
    };
    rows.members(&of_group(id), None, 1_000).into_iter().map(marked).collect::<Vec<_>>().join(" ")
}

fn listed(world: &World, viewer: &str) -> Vec<pb::Group> {
    match world.respond(Some(viewer), QueryKind::Channels(group("town"))) {
        Ok(Response::Groups(channels)) => channels.groups,
        other => panic!("{other:?}"),
    }
}

#[test]
fn members_and_roles_follow_the_community() {
    let mut world = town();
    assert_eq!(members(&world, "news"), "ada* bob+ cyd dan");
    assert_eq!(members(&world, "back"), "ada* bob+ cyd");

    world.on_group("eve", "town", GroupAction::Join { message: String::new() }).unwrap();
    world.on_group("cyd", "town", GroupAction::Leave).unwrap();
    in_town(&mut world, GroupAction::SetRole { user: user("bob"), role: Role::Member });
    in_town(&mut world, GroupAction::Transfer { to: user("dan") });
    assert_eq!(members(&world, "news"), "ada bob dan* eve");
    assert_eq!(members(&world, "back"), "ada bob dan*");
}

#[test]
fn bans_and_mutes_of_the_community_hold_in_its_channels_also_for_bots() {
    let mut world = town();
    let news = of_group("news");
    let as_bot = |world: &mut World, id: &str| {
        let options = MessageOptions::default();
        let send =
            Send { conversation: of_group("news"), key: key(9), content: text("x"), options };
        world.act(Actor::Backend { user: Some(user(id)) }, ChatAction::Send(Box::new(send)))
    };

    in_town(&mut world, GroupAction::Mute { user: user("cyd"), until: FOR_EVER });
    assert_eq!(world.say("cyd", &news, "x"), Err(Reject::Muted { until: FOR_EVER }));
    world.on_group("cyd", "town", GroupAction::Leave).unwrap();
    assert_eq!(as_bot(&mut world, "cyd"), Err(Reject::Muted { until: FOR_EVER }));
    in_town(&mut world, GroupAction::Mute { user: user("cyd"), until: LogTime(0) });
    in_town(&mut world, GroupAction::Invite { users: users(["cyd"]) });
    world.say("cyd", &news, "back again").unwrap();

    in_town(&mut world, GroupAction::Remove { users: users(["dan"]), ban_until: Some(FOR_EVER) });
    let banned = Err(Reject::Banned { user: user("dan"), until: None });
    assert_eq!(world.on_group("dan", "news", GroupAction::Join { message: String::new() }), banned);
    assert_eq!(as_bot(&mut world, "dan"), banned);
}

#[test]
fn a_channel_stays_muted_when_the_mute_of_its_community_ends() {
    let mut world = town();
    world.on_group("bob", "news", GroupAction::MuteAll { on: true }).unwrap();
    in_town(&mut world, GroupAction::MuteAll { on: true });
    world.on_group("bob", "back", GroupAction::MuteAll { on: false }).unwrap();
    assert!(world.say("cyd", &of_group("back"), "x").is_err());

    in_town(&mut world, GroupAction::MuteAll { on: false });
    world.say("cyd", &of_group("back"), "x").unwrap();
    assert!(world.say("cyd", &of_group("news"), "x").is_err());
}

#[test]
fn history_and_retention_follow_the_community() {
    let mut world = town();
    let news = of_group("news");
    world.say("ada", &news, "early").unwrap();
    let change = GroupRulesChange {
        open_history: Some(false),
        retention: Some(Some(Duration::from_hours(24))),
        ..GroupRulesChange::default()
    };
    in_town(&mut world, GroupAction::ChangeRules(Box::new(change)));
    in_town(&mut world, GroupAction::Invite { users: users(["eve"]) });
    assert_eq!(world.history(Some("eve"), &news).len(), 0);

    world.later(2 * 86_400_000);
    world.keep_house();
    assert_eq!(world.history(Some("ada"), &news).len(), 0);
}

#[test]
fn an_imported_date_of_joining_opens_no_closed_history() {
    let mut world = town();
    close_history(&mut world);
    world.say("ada", &of_group("news"), "early").unwrap();

    let eve = old_member("eve");
    in_town(&mut world, GroupAction::Import { members: Vec::from([eve]) });
    assert_eq!(world.history(Some("eve"), &of_group("news")).len(), 0);
}

#[test]
fn a_new_owner_is_muted_neither_in_the_community_nor_in_its_channels() {
    let mut world = town();
    in_town(&mut world, GroupAction::Mute { user: user("dan"), until: FOR_EVER });
    in_town(&mut world, GroupAction::Transfer { to: user("dan") });
    for id in ["town", "news", "back"] {
        world.say("dan", &of_group(id), "x").unwrap();
    }
}

#[test]
fn a_channel_refuses_what_its_community_decides_and_hides_from_outsiders() {
    let mut world = town();
    let follows = Err(Reject::FollowsCommunity { community: group("town") });
    for action in [
        GroupAction::Leave,
        GroupAction::Remove { users: users(["cyd"]), ban_until: None },
        GroupAction::Mute { user: user("cyd"), until: FOR_EVER },
        GroupAction::Transfer { to: user("cyd") },
    ] {
        assert_eq!(world.on_group("ada", "news", action), follows);
    }

    let join = || GroupAction::Join { message: String::new() };
    assert_eq!(world.on_group("eve", "news", join()), Err(Reject::NotMember { user: user("eve") }));
    assert_eq!(world.on_group("dan", "back", join()), Err(Reject::JoinClosed));
    for (viewer, id) in [("eve", "news"), ("dan", "back")] {
        let hidden = Err(Reject::GroupNotFound { group: group(id) });
        assert_eq!(world.ask(Some(viewer), QueryKind::Group(group(id))), hidden);
    }
    let ids =
        |viewer| listed(&world, viewer).into_iter().map(|view| group(&view.id)).collect::<Vec<_>>();
    assert_eq!(ids("cyd"), [group("news"), group("back")]);
    assert_eq!(ids("dan"), [group("news")]);
    world.on_group("cyd", "back", GroupAction::Leave).unwrap();
}

#[test]
fn only_administrators_of_a_community_make_channels_and_only_so_many() {
    let mut world = town();
    assert_eq!(world.on_group("cyd", "x", new_channel("town", None)), Err(Reject::NotPermitted));
    assert_eq!(world.on_group("ada", "x", new_channel("news", None)), Err(Reject::KindForbids));
    assert_eq!(world.on_group("bob", "news", new_channel("town", None)), Ok(ChatReply::Done));
    in_town(&mut world, GroupAction::Mute { user: user("bob"), until: FOR_EVER });
    let muted = Err(Reject::Muted { until: FOR_EVER });
    assert_eq!(world.on_group("bob", "x", new_channel("town", None)), muted);

    for (level, numbers) in [(Level::RELEASE_0_4, 2..50), (Level::MAX, 50..CHANNELS_MAX)] {
        world.level = level;
        for number in numbers {
            run(&mut world, &by_backend(&format!("c{number}"), new_channel("town", None)));
        }
        let full = world.on_group("ada", "x", new_channel("town", None));
        assert!(matches!(full, Err(Reject::TooMany { .. })), "{full:?}");
    }
    world.on_group("bob", "news", GroupAction::Dismiss).unwrap();
    world.on_group("ada", "x", new_channel("town", None)).unwrap();
}

#[test]
fn channels_get_the_heir_of_their_community_and_end_with_it() {
    let mut world = town();
    world.on_group("bob", "back", GroupAction::Leave).unwrap();
    world.account("ada", AccountAction::Delete).unwrap();
    world.keep_house();
    assert_eq!(members(&world, "town"), "bob* cyd dan");
    assert_eq!(members(&world, "news"), "bob* cyd dan");
    assert_eq!(members(&world, "back"), "bob* cyd");

    let mut deserted = world.clone();
    world.on_group("bob", "town", GroupAction::Dismiss).unwrap();
    let gone = Err(Reject::GroupNotFound { group: group("news") });
    assert_eq!(world.say("cyd", &of_group("news"), "x"), gone);

    for id in ["bob", "cyd", "dan"] {
        deserted.account(id, AccountAction::Delete).unwrap();
    }
    for mut world in [world, deserted] {
        world.keep_house();
        assert_eq!(members(&world, "news") + &members(&world, "back"), "");
        assert_eq!(ChatRows(&world.rows).channels(&group("town")), []);
    }
}

#[test]
fn an_ordinary_member_does_not_inherit_private_channels_and_a_back_end_names_the_next_owner() {
    let mut world = World::of(["ada", "bob", "eve"]);
    world.on_group("ada", "town", new_group(GroupKind::Community, users(["eve"]))).unwrap();
    world.later(1);
    world.on_group("bob", "town", GroupAction::Join { message: String::new() }).unwrap();
    // The account leaves its groups in the order of their ids.
    for (id, invited) in [("back", users(["bob"])), ("notes", users([])), ("vault", users([]))] {
        world.on_group("ada", id, new_channel("town", Some(invited))).unwrap();
    }
    world.on_group("ada", "news", new_channel("town", None)).unwrap();
    world.say("ada", &of_group("back"), "a secret").unwrap();

    world.account("ada", AccountAction::Delete).unwrap();
    world.keep_house();
    let all = |world: &World| ["town", "news", "back"].map(|id| members(world, id));
    assert_eq!(all(&world), ["bob eve", "bob eve", "bob"]);
    assert_eq!(ChatRows(&world.rows).channels(&group("town")), [group("back"), group("news")]);
    assert_eq!(world.history(Some("bob"), &of_group("back")).len(), 1);

    let mut smaller = world.clone();
    smaller.account("eve", AccountAction::Delete).unwrap();
    smaller.keep_house();
    assert_eq!(all(&smaller), ["bob"; 3], "it does not end with an ordinary member's account");

    in_town(&mut world, GroupAction::Transfer { to: user("bob") });
    assert_eq!(all(&world), ["bob* eve", "bob* eve", "bob*"]);
}

#[test]
fn a_member_who_is_in_all_private_channels_inherits_the_community() {
    let mut world = World::of(["ada", "bob"]);
    world.on_group("ada", "town", new_group(GroupKind::Community, users(["bob"]))).unwrap();
    world.on_group("ada", "back", new_channel("town", Some(users(["bob"])))).unwrap();

    world.account("ada", AccountAction::Delete).unwrap();
    world.keep_house();
    assert_eq!([members(&world, "town"), members(&world, "back")], ["bob*", "bob*"]);
}

#[test]
fn a_removal_takes_fewer_users_the_more_channels_it_reaches() {
    let mut world = town();
    for number in 2..20 {
        world.on_group("ada", &format!("c{number}"), new_channel("town", None)).unwrap();
    }
    let remove = |count| GroupAction::Remove {
        users: (0..count).map(|number| user(&format!("u{number}"))).collect(),
        ban_until: None,
    };

    world.on_group("ada", "town", remove(50)).unwrap();
    let too_long = Err(Reject::Length { part: Part::List, bytes: 51, limit: 50 });
    assert_eq!(world.on_group("ada", "town", remove(51)), too_long);
}

#[test]
fn a_community_is_not_given_to_a_member_without_room_for_its_private_channels() {
    let world = town();
    let transfer_to_full = |id: &str| {
        let counts = proto::im::account::AccountCounts { groups: GROUPS_MAX, ..Default::default() };
        let mut batch = Batch::new();
        batch.put(crate::key::account_counts(&user(id)).into_bytes(), crate::tx::encode(&counts));

        let action = GroupAction::Transfer { to: user(id) };
        let command = ChatCommand {
            actor: BACKEND,
            action: ChatAction::Group { group: group("town"), action },
        };
        crate::apply(&world.rows, world.at, &command, &mut batch).map(|output| output.reply)
    };

    let full = Err(Reject::TooMany { what: LimitKind::Groups, limit: GROUPS_MAX });
    assert_eq!(transfer_to_full("dan"), full);
    assert_eq!(transfer_to_full("cyd"), Ok(ChatReply::Done), "Cyd is in all channels");
}

#[test]
fn housekeeping_counts_the_channels_that_a_deleted_account_leaves() {
    let mut world = World::of(["ada", "bob"]);
    for community in ["a", "b"] {
        world.on_group("ada", community, new_group(GroupKind::Community, users(["bob"]))).unwrap();
        for number in 0..4 {
            let id = format!("z{community}{number}");
            world.on_group("ada", &id, new_channel(community, None)).unwrap();
        }
    }

    world.account("bob", AccountAction::Delete).unwrap();
    world.act(BACKEND, ChatAction::Expire { rows: 50 }).unwrap();
    assert_eq!([members(&world, "za0"), members(&world, "zb0")], ["ada*", "ada* bob"]);
    world.keep_house();
    assert_eq!(members(&world, "zb0"), "ada*");
}

#[test]
fn many_members_come_in_by_housekeeping_and_leave_at_once() {
    let sizes =
        |world: &World| listed(world, "ada").iter().map(|view| view.members).collect::<Vec<_>>();
    let mut world = town();
    close_history(&mut world);
    world.say("ada", &of_group("news"), "early").unwrap();
    let crowd: BTreeSet<UserId> = (0..300).map(|number| user(&format!("u{number}"))).collect();
    for user in &crowd {
        run(&mut world, &create(user.as_str()));
    }

    run(&mut world, &by_backend("town", GroupAction::Invite { users: crowd.clone() }));
    world.later(1);
    run(&mut world, &by_backend("more", new_channel("town", None)));
    assert_eq!(sizes(&world), [254, 3, 83]);
    for id in ["news", "more"] {
        world.say("ada", &of_group(id), "meanwhile").unwrap();
    }
    let options = MessageOptions::default();
    let send = Send { conversation: of_group("more"), key: key(9), content: text("own"), options };
    let as_bot = Actor::Backend { user: Some(user("u98")) };
    world.act(as_bot, ChatAction::Send(Box::new(send))).unwrap();
    run(&mut world, &by_backend("town", GroupAction::Mute { user: user("u99"), until: FOR_EVER }));
    world.later(1);

    let expire = ChatCommand { actor: BACKEND, action: ChatAction::Expire { rows: 1_000 } };
    while run(&mut world, &expire) != (ChatReply::Expired { rows: 0 }) {}
    assert_eq!(sizes(&world), [304, 3, 304]);
    for (id, read) in [("news", Sequence(1)), ("more", Sequence(0))] {
        let last = ChatRows(&world.rows).member(&of_group(id), &user("u99")).unwrap();
        assert_eq!((last.read, last.visible_from), (read, read.next()), "{id}");
        assert_eq!(last.muted_until, FOR_EVER);
    }

    let users = crowd.into_iter().take(100).collect();
    run(&mut world, &by_backend("town", GroupAction::Remove { users, ban_until: None }));
    assert_eq!(sizes(&world), [204, 3, 204]);
    assert_eq!(check_invariants(&world.rows), Ok(()));
}

#[test]
fn members_who_wait_for_a_channel_see_it_from_their_import_on() {
    let import = |world: &mut World, prefix: &str, count: u32| {
        let members: Vec<NewMember> =
            (0..count).rev().map(|number| old_member(&format!("{prefix}{number}"))).collect();
        for member in &members {
            run(world, &create(member.user.as_str()));
        }
        run(world, &by_backend("town", GroupAction::Import { members }));
    };
    let mut world = town();
    close_history(&mut world);
    import(&mut world, "u", 90);
    run(&mut world, &by_backend("more", new_channel("town", None)));
    world.say("ada", &of_group("more"), "early").unwrap();
    world.later(1);
    import(&mut world, "v", 170);
    world.later(1);
    world.say("ada", &of_group("more"), "meanwhile").unwrap();
    run(&mut world, &by_backend("town", GroupAction::Transfer { to: user("v1") }));

    let expire = ChatCommand { actor: BACKEND, action: ChatAction::Expire { rows: 1_000 } };
    while run(&mut world, &expire) != (ChatReply::Expired { rows: 0 }) {}
    for (id, first) in [("u9", 1), ("v0", 2), ("v1", 2)] {
        let member = ChatRows(&world.rows).member(&of_group("more"), &user(id)).unwrap();
        assert_eq!(member.visible_from, Sequence(first), "{id}");
    }
}

#[test]
fn a_member_who_is_added_twice_is_listed_as_waiting_until_the_second_task() {
    let is_in_news =
        |world: &World| ChatRows(&world.rows).member(&of_group("news"), &user("eve")).is_some();
    let mut world = town();
    for prefix in ["a", "b"] {
        let mut crowd: BTreeSet<UserId> =
            (0..260).map(|number| user(&format!("{prefix}{number}"))).collect();
        for user in &crowd {
            run(&mut world, &create(user.as_str()));
        }
        crowd.insert(user("eve"));
        run(&mut world, &by_backend("town", GroupAction::Invite { users: crowd }));
        assert!(!is_in_news(&world));
        if prefix == "a" {
            in_town(&mut world, GroupAction::Remove { users: users(["eve"]), ban_until: None });
        }
        world.later(1);
    }

    // The budget is small enough that the invariants are checked between her two tasks.
    let expire = ChatCommand { actor: BACKEND, action: ChatAction::Expire { rows: 200 } };
    while run(&mut world, &expire) != (ChatReply::Expired { rows: 0 }) {
        assert_eq!(check_invariants(&world.rows), Ok(()));
    }
    assert!(is_in_news(&world));
}

#[test]
fn an_import_into_a_channel_refuses_what_its_community_decides() {
    let mut world = town();
    let refused = || ImportResult::Refused(Reject::FollowsCommunity { community: group("town") });
    for (dan, result) in [
        (NewMember { role: Role::Admin, ..old_member("dan") }, refused()),
        (NewMember { card: "Dan".into(), ..old_member("dan") }, refused()),
        (NewMember { muted_until: FOR_EVER, ..old_member("dan") }, refused()),
        (old_member("dan"), ImportResult::Created),
    ] {
        let import = by_backend("back", GroupAction::Import { members: Vec::from([dan]) });
        assert_eq!(run(&mut world, &import), ChatReply::Imported(Vec::from([result])));
    }
}
