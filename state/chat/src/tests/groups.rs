//! Tests of group joins, permissions and dismissal.

use alloc::{boxed::Box, collections::BTreeMap, vec::Vec};

use proto::{
    im::{
        AccountState, Reject, Role, UserId,
        account::{Allowed, ContactRules},
    },
    level::Level,
    store::Batch,
    time::LogTime,
};
use proto_chat as pb;

use super::make::{START, World, create, group, key, new_group, of_group, user, users};
use crate::{
    ChatRows, apply_at_level,
    model::{
        Actor, Answer, ChatAction, ChatEvent, ChatReply, GroupKind, QueryKind, Response,
        command::{AccountAction, GroupAction, GroupChange, RelationAction},
        event::RequestOutcome,
        group::{GroupRules, InviteRule, JoinRule},
        query::PageOf,
    },
};

const KINDS: [GroupKind; 4] =
    [GroupKind::Private, GroupKind::Public, GroupKind::Meeting, GroupKind::Community];

/// Ada's group with Bob and Cyd; Dan and Eve are outside. Unless it is private, Bob is an
/// administrator.
fn club(kind: GroupKind) -> World {
    let mut world = World::of(["ada", "bob", "cyd", "dan", "eve"]);
    world.on_group("ada", "club", new_group(kind, users(["bob", "cyd"]))).unwrap();
    if kind != GroupKind::Private {
        world.on_group("ada", "club", set_role("bob", Role::Admin)).unwrap();
    }
    world
}

fn set_role(id: &str, role: Role) -> GroupAction {
    GroupAction::SetRole { user: user(id), role }
}

fn join() -> GroupAction {
    GroupAction::Join { message: "please".into() }
}

fn remove<const N: usize>(ids: [&str; N]) -> GroupAction {
    GroupAction::Remove { users: users(ids), ban_until: None }
}

fn rename(name: &str) -> GroupAction {
    GroupAction::Update(Box::new(GroupChange { name: Some(name.into()), ..GroupChange::default() }))
}

fn members(world: &World) -> BTreeMap<alloc::string::String, pb::Role> {
    let page = PageOf { after: None, limit: 100 };
    match world.respond(None, QueryKind::Members(group("club"), page)) {
        Ok(Response::Members(page)) => {
            page.members.iter().map(|member| (member.user.clone(), member.role())).collect()
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_kind_lets_users_in_its_own_way() {
    let closed = Err(Reject::JoinClosed);
    let waits = Ok(ChatReply::Request(RequestOutcome::Waits));
    let is_in = Ok(ChatReply::Request(RequestOutcome::Accepted));
    let expected = [closed, waits, is_in.clone(), is_in];
    for (kind, expected) in KINDS.into_iter().zip(expected) {
        let mut world = club(kind);
        assert_eq!(world.on_group("dan", "club", join()), expected, "{kind:?}");
        assert_eq!(
            members(&world).contains_key("dan"),
            expected.is_ok() && kind >= GroupKind::Meeting
        );
    }
}

#[test]
fn who_may_do_what() {
    let invite = || GroupAction::Invite { users: users(["eve"]) };
    let mute = |id: &str| GroupAction::Mute { user: user(id), until: LogTime(u64::MAX) };
    let attribute =
        || GroupAction::SetAttribute { key: "k".into(), value: Some("v".into()), expected: None };
    let transfer = || GroupAction::Transfer { to: user("cyd") };
    // Whether owner (ada), administrator (bob; in private groups a member) and member (cyd) may, by
    // kind.
    type Row = (&'static str, GroupAction, [[bool; 3]; 4]);
    let all = [true; 3];
    let moderators = [true, true, false];
    let owner = [true, false, false];
    let rows: [Row; 8] = [
        ("rename", rename("x"), [all, moderators, moderators, moderators]),
        ("invite", invite(), [all, moderators, all, all]),
        ("attribute", attribute(), [all, moderators, moderators, moderators]),
        (
            "mute all",
            GroupAction::MuteAll { on: true },
            [owner, moderators, moderators, moderators],
        ),
        (
            "rules",
            GroupAction::SetRules(Box::new(GroupRules {
                join: JoinRule::Closed,
                ..GroupRules::default()
            })),
            [owner; 4],
        ),
        ("role", set_role("cyd", Role::Admin), [owner; 4]),
        ("transfer", transfer(), [owner; 4]),
        ("dismiss", GroupAction::Dismiss, [owner; 4]),
    ];
    for (name, action, by_kind) in rows {
        for (kind, expected) in KINDS.into_iter().zip(by_kind) {
            for (id, may) in ["ada", "bob", "cyd"].into_iter().zip(expected) {
                let result = club(kind).on_group(id, "club", action.clone());
                assert_eq!(result.is_ok(), may, "{name} by {id} in {kind:?}: {result:?}");
            }
        }
    }
    for (id, whom, may) in [
        ("ada", "bob", true),
        ("bob", "ada", false),
        ("bob", "bob", false),
        ("bob", "cyd", true),
        ("cyd", "bob", false),
    ] {
        let mut world = club(GroupKind::Public);
        let muted = world.on_group(id, "club", mute(whom));
        assert_eq!(muted.is_ok(), may, "{id} mutes {whom}: {muted:?}");
    }
}

#[test]
fn an_administrator_answers_requests_and_a_full_group_takes_nobody() {
    let mut world = club(GroupKind::Public);
    world.on_group("dan", "club", join()).unwrap();
    world.on_group("eve", "club", join()).unwrap();
    let answer = |id: &str, accept| GroupAction::AnswerJoin { user: user(id), accept };
    let by_member = world.on_group("cyd", "club", answer("dan", true));
    assert_eq!(by_member, Err(Reject::NotPermitted));
    let rules = GroupRules { members_max: 4, ..GroupRules::default() };
    world.on_group("ada", "club", GroupAction::SetRules(Box::new(rules))).unwrap();
    world.on_group("bob", "club", answer("dan", true)).unwrap();
    let full = world.on_group("bob", "club", answer("eve", true));
    assert!(matches!(full, Err(Reject::TooMany { limit: 4, .. })));
    world.on_group("bob", "club", answer("eve", false)).unwrap();
    let again = world.on_group("bob", "club", answer("eve", false));
    assert_eq!(again, Err(Reject::RequestNotFound));
    assert_eq!(members(&world).len(), 4);
}

#[test]
fn invitations_name_those_who_cannot_come() {
    let mut world = club(GroupKind::Meeting);
    let invitations = Allowed::Friends;
    let rules = ContactRules { invitations, ..ContactRules::default() };
    world.account("dan", AccountAction::SetRules { rules }).unwrap();
    let invite = GroupAction::Invite { users: users(["bob", "dan", "eve", "nobody"]) };
    let Ok(ChatReply::Members { done, failed }) = world.on_group("cyd", "club", invite) else {
        panic!("no reply");
    };
    let why: BTreeMap<_, _> = failed.into_iter().collect();
    assert_eq!(done, 1);
    assert_eq!(why[&user("bob")], Reject::AlreadyMember { user: user("bob") });
    assert_eq!(why[&user("dan")], Reject::ContactRefused { user: user("dan") });
    assert_eq!(why[&user("nobody")], Reject::AccountNotFound { user: user("nobody") });
    // The back end needs no consent.
    let action = GroupAction::Invite { users: users(["dan"]) };
    let action = ChatAction::Group { group: group("club"), action };
    let actor = Actor::Backend { user: None };
    assert!(matches!(world.act(actor, action), Ok(ChatReply::Members { done: 1, .. })));
}

#[test]
fn who_is_banned_stays_out_until_then() {
    let mut world = club(GroupKind::Meeting);
    let until = LogTime(world.at.0 + 1_000);
    let action = GroupAction::Remove { users: users(["cyd"]), ban_until: Some(until) };
    world.on_group("bob", "club", action).unwrap();
    let banned = |until| Err(Reject::Banned { user: user("cyd"), until });
    assert_eq!(world.on_group("cyd", "club", join()), banned(Some(until)));
    world.later(1_000);
    assert!(world.on_group("cyd", "club", join()).is_ok());
    let ban = |until| GroupAction::Ban { user: user("cyd"), until };
    world.level = Level::RELEASE_0_4;
    let inside = world.on_group("bob", "club", ban(None));
    assert_eq!(inside, Err(Reject::AlreadyMember { user: user("cyd") }));
    world.on_group("cyd", "club", GroupAction::Leave).unwrap();
    world.on_group("bob", "club", ban(None)).unwrap();
    assert_eq!(world.on_group("cyd", "club", join()), banned(None));
    world.on_group("bob", "club", GroupAction::Unban { user: user("cyd") }).unwrap();
    assert!(world.on_group("cyd", "club", join()).is_ok());
}

#[test]
fn a_mute_holds_until_it_ends_whoever_leaves_meanwhile() {
    let mut world = club(GroupKind::Community);
    let talk = of_group("club");
    let mute = |until| GroupAction::Mute { user: user("dan"), until };
    let until = LogTime(START.0 + 1_000);
    world.on_group("dan", "club", join()).unwrap();
    world.on_group("ada", "club", mute(until)).unwrap();
    let muted = Err(Reject::Muted { until });
    assert_eq!(world.say("dan", &talk, "x"), muted);
    world.on_group("dan", "club", GroupAction::Leave).unwrap();
    world.on_group("dan", "club", join()).unwrap();
    assert_eq!(world.say("dan", &talk, "x"), muted);
    world.on_group("ada", "club", remove(["dan"])).unwrap();
    world.on_group("dan", "club", join()).unwrap();
    assert_eq!(world.say("dan", &talk, "x"), muted);
    // It can be lifted while the user is away, and ends by itself.
    world.on_group("dan", "club", GroupAction::Leave).unwrap();
    assert_eq!(world.on_group("cyd", "club", mute(LogTime(0))), Err(Reject::NotPermitted));
    world.on_group("ada", "club", mute(LogTime(0))).unwrap();
    world.on_group("dan", "club", join()).unwrap();
    assert!(world.say("dan", &talk, "x").is_ok());
    world.on_group("ada", "club", mute(until)).unwrap();
    world.on_group("dan", "club", GroupAction::Leave).unwrap();
    world.later(1_001);
    world.on_group("dan", "club", join()).unwrap();
    assert!(world.say("dan", &talk, "x").is_ok());
}

#[test]
fn nobody_removes_who_stands_as_high() {
    let mut world = club(GroupKind::Public);
    let Ok(ChatReply::Members { done, failed }) =
        world.on_group("bob", "club", remove(["ada", "bob", "cyd", "dan"]))
    else {
        panic!("no reply");
    };
    let failed: Vec<_> = failed.into_iter().map(|(id, _)| id).collect();
    assert_eq!((done, failed), (1, ["ada", "bob", "dan"].map(user).into()));
    let member = world.on_group("cyd", "club", remove(["bob"]));
    assert_eq!(member, Err(Reject::NotMember { user: user("cyd") }));
    let left = world.events.iter().any(|event| {
        matches!(event, ChatEvent::Left { users, by: Some(by), .. }
            if *users == [user("cyd")] && *by == user("bob"))
    });
    assert!(left);
}

#[test]
fn an_owner_gives_the_group_away_before_it_leaves() {
    let mut world = club(GroupKind::Public);
    let stays = world.on_group("ada", "club", GroupAction::Leave);
    assert_eq!(stays, Err(Reject::OwnerStays));
    world.on_group("ada", "club", GroupAction::Transfer { to: user("bob") }).unwrap();
    assert_eq!(members(&world)["bob"], pb::Role::Owner);
    world.on_group("ada", "club", GroupAction::Leave).unwrap();

    let mut world = club(GroupKind::Private);
    for id in ["ada", "bob"] {
        world.on_group(id, "club", GroupAction::Leave).unwrap();
    }
    assert_eq!(members(&world), [("cyd".into(), pb::Role::Member)].into());
    world.on_group("cyd", "club", GroupAction::Leave).unwrap();
    let gone = world.ask(None, QueryKind::Group(group("club")));
    assert_eq!(gone, Err(Reject::GroupNotFound { group: group("club") }));
}

#[test]
fn a_deleted_owner_is_followed_by_an_administrator() {
    let mut world = club(GroupKind::Public);
    world.account("ada", AccountAction::Delete).unwrap();
    world.keep_house();
    assert_eq!(
        members(&world),
        [("bob".into(), pb::Role::Owner), ("cyd".into(), pb::Role::Member)].into()
    );
}

/// Who owns the club once Ada is deleted.
fn heir(mut world: World) -> UserId {
    world.account("ada", AccountAction::Delete).unwrap();
    world.keep_house();
    ChatRows(&world.rows).group(&group("club")).unwrap().owner.unwrap()
}

#[test]
fn an_administrator_inherits_however_many_members_come_first_by_id() {
    let mut world = club(GroupKind::Community);
    world.level = Level::STORE;
    let crowd: Vec<UserId> = (100..300).map(|n| user(&alloc::format!("a{n}"))).collect();
    for id in &crowd {
        // `World::run` would check all rows after each account.
        let mut batch = Batch::new();
        let command = create(id.as_str());
        apply_at_level(&world.rows, world.at, world.level, &command, &mut batch).unwrap();
        world.rows.write(batch);
    }
    for page in crowd.chunks(100) {
        let invite = GroupAction::Invite { users: page.iter().cloned().collect() };
        world.on_group("ada", "club", invite).unwrap();
    }
    assert_eq!(heir(world.clone()), user("a100"));

    world.level = Level::MAX;
    assert_eq!(heir(world), user("bob"));
}

#[test]
fn the_longest_member_inherits_who_is_neither_disabled_nor_muted() {
    let mut world = club(GroupKind::Community);
    for id in ["eve", "dan"] {
        world.later(1);
        world.on_group(id, "club", join()).unwrap();
    }
    let disable = || AccountAction::SetState { state: AccountState::Disabled };
    world.account("bob", disable()).unwrap();
    let mute = GroupAction::Mute { user: user("cyd"), until: LogTime(u64::MAX) };
    world.on_group("ada", "club", mute).unwrap();
    assert_eq!(heir(world.clone()), user("eve"));

    for id in ["cyd", "dan", "eve"] {
        world.account(id, disable()).unwrap();
    }
    assert_eq!(heir(world), user("bob"), "a group of disabled accounts goes on");
}

#[test]
fn a_group_is_not_transferred_to_a_disabled_account() {
    let disabled = Reject::AccountDisabled { user: user("cyd") };
    for (level, refusal) in [(Level::STORE, None), (Level::RELEASE_0_4, Some(disabled))] {
        let mut world = club(GroupKind::Public);
        world.level = level;
        world.account("cyd", AccountAction::SetState { state: AccountState::Disabled }).unwrap();
        let transfer = GroupAction::Transfer { to: user("cyd") };
        assert_eq!(world.on_group("ada", "club", transfer).err(), refusal);
    }
}

#[test]
fn only_a_back_end_transfers_a_group_to_a_user_who_has_blocked_its_owner() {
    for (level, refusal) in [(Level::RELEASE_0_4, None), (Level::MAX, Some(Reject::Blocked))] {
        let mut world = club(GroupKind::Public);
        world.level = level;
        world.relate("cyd", "ada", RelationAction::Block).unwrap();
        let transfer = || GroupAction::Transfer { to: user("cyd") };
        assert_eq!(world.on_group("ada", "club", transfer()).err(), refusal);

        let action = ChatAction::Group { group: group("club"), action: transfer() };
        world.act(Actor::Backend { user: None }, action).unwrap();
    }
}

#[test]
fn leaving_just_before_a_removal_does_not_escape_its_ban() {
    let until = LogTime(START.0 + 1_000);
    let banned = Reject::Banned { user: user("cyd"), until: Some(until) };
    for (level, refusal) in [(Level::STORE, None), (Level::RELEASE_0_4, Some(banned))] {
        let mut world = club(GroupKind::Meeting);
        world.level = level;
        world.on_group("cyd", "club", GroupAction::Leave).unwrap();
        for ban_until in [Some(until), Some(LogTime(START.0 + 1))] {
            let action = GroupAction::Remove { users: users(["ada", "cyd", "nobody"]), ban_until };
            world.on_group("bob", "club", action).unwrap();
        }
        assert_eq!(world.on_group("cyd", "club", join()).err(), refusal);
    }
}

#[test]
fn a_dismissed_group_is_gone_at_once_and_its_rows_later() {
    let mut world = club(GroupKind::Public);
    world.say("cyd", &of_group("club"), "x").unwrap();
    world.on_group("dan", "club", join()).unwrap();
    world.on_group("ada", "club", GroupAction::Dismiss).unwrap();
    let gone = Reject::GroupNotFound { group: group("club") };
    assert_eq!(world.say("cyd", &of_group("club"), "x"), Err(gone.clone()));
    assert_eq!(world.on_group("dan", "club", join()), Err(gone));
    world.keep_house();
    for id in ["ada", "bob", "cyd", "dan"] {
        assert_eq!(
            world.ask(Some(id), QueryKind::Memberships(user(id))),
            Ok(Answer::Memberships(Vec::new()))
        );
    }
    let again = world.on_group("ada", "club", new_group(GroupKind::Public, users([])));
    assert_eq!(again, Err(Reject::GroupExists { group: group("club") }));
    let left = |table: u8| {
        world.rows.iter().filter(|(key, _)| key[1] == table && key.ends_with(b"club\0")).count()
    };
    assert_eq!((left(b'm'), left(b's'), left(b'j'), left(b'g')), (0, 0, 0, 1));
}

#[test]
fn a_private_group_of_level_5_has_no_administrators_and_outlasts_its_owner() {
    let mut world = club(GroupKind::Private);
    world.level = Level::RELEASE_0_4;
    let promoted = world.on_group("ada", "club", set_role("bob", Role::Admin));
    assert_eq!(promoted, Err(Reject::KindForbids));
    assert_eq!(world.on_group("ada", "club", GroupAction::Dismiss), Err(Reject::NotPermitted));
}

#[test]
fn rules_stay_within_the_kind() {
    let open = GroupRules { join: JoinRule::Free, ..GroupRules::default() };
    let big = GroupRules { members_max: 10_001, join: JoinRule::Closed, ..GroupRules::default() };
    let shut =
        GroupRules { invite: InviteRule::Nobody, join: JoinRule::Closed, ..GroupRules::default() };
    let mut world = club(GroupKind::Private);
    let mut set = |rules| world.on_group("ada", "club", GroupAction::SetRules(Box::new(rules)));
    assert_eq!(set(open), Err(Reject::KindForbids));
    assert!(matches!(set(big), Err(Reject::TooMany { .. })));
    assert_eq!(set(shut), Ok(ChatReply::Done));
    let invite = GroupAction::Invite { users: users(["eve"]) };
    assert_eq!(world.on_group("ada", "club", invite), Err(Reject::JoinClosed));
}

#[test]
fn an_attribute_changes_only_if_nobody_else_changed_it() {
    let mut world = club(GroupKind::Public);
    let mut set = |value: Option<&str>, expected| {
        let (key, value) = ("colour".into(), value.map(Into::into));
        let action = GroupAction::SetAttribute { key, value, expected };
        world.on_group("ada", "club", action)
    };
    let Ok(ChatReply::Attribute { version }) = set(Some("red"), Some(0)) else {
        panic!("no version");
    };
    let changed = Err(Reject::AttributeChanged { version });
    assert_eq!(set(Some("blue"), Some(0)), changed);
    assert_eq!(set(Some("red"), Some(0)), Ok(ChatReply::Attribute { version }), "it is so");
    assert!(set(Some("blue"), Some(version)).is_ok());
    assert_eq!(set(None, None), Ok(ChatReply::Attribute { version: 0 }));
    let Ok(ChatReply::Attribute { version: later }) = set(Some("red"), Some(0)) else {
        panic!("no version");
    };
    assert!(later > version, "a version does not come again");
}

#[test]
fn a_counter_counts_each_key_once() {
    let mut world = club(GroupKind::Meeting);
    let mut count = |add, number| {
        let action = GroupAction::Count { name: "likes".into(), add, key: key(number) };
        world.on_group("cyd", "club", action)
    };
    assert_eq!(count(2, 1), Ok(ChatReply::Counter { value: 2 }));
    assert_eq!(count(2, 1), Ok(ChatReply::Counter { value: 2 }));
    assert_eq!(count(3, 2), Ok(ChatReply::Counter { value: 5 }));
    assert_eq!(count(i64::MAX, 3), Err(Reject::CounterOverflow));
}

#[test]
fn strangers_see_the_endpoint_sign_only() {
    let mut world = club(GroupKind::Public);
    let notice = Some("secret".into());
    let change = GroupChange { notice, name: Some("n".into()), ..GroupChange::default() };
    world.on_group("ada", "club", GroupAction::Update(Box::new(change))).unwrap();
    let seen = |id: Option<&str>| match world.respond(id, QueryKind::Group(group("club"))) {
        Ok(Response::Group(view)) => (view.name, view.notice),
        other => panic!("{other:?}"),
    };
    assert_eq!(seen(Some("cyd")), ("n".into(), "secret".into()));
    assert_eq!(seen(Some("eve")), ("n".into(), "".into()));
    let page = || PageOf { after: None, limit: 9 };
    for (id, ask) in [
        ("eve", QueryKind::Members(group("club"), page())),
        ("eve", QueryKind::Attributes(group("club"))),
        ("cyd", QueryKind::Bans(group("club"), page())),
        ("cyd", QueryKind::JoinRequests(group("club"), page())),
        ("ada", QueryKind::Groups(PageOf { after: None, limit: 9 })),
    ] {
        assert!(world.ask(Some(id), ask.clone()).is_err(), "{id} asks {ask:?}");
    }
}

#[test]
fn the_mute_of_a_private_group_ends_when_its_owner_leaves() {
    for (level, may_write) in [(Level::STORE, false), (Level::RELEASE_0_4, true)] {
        let mut world = club(GroupKind::Private);
        world.level = level;
        world.on_group("ada", "club", GroupAction::MuteAll { on: true }).unwrap();
        world.on_group("ada", "club", GroupAction::Leave).unwrap();
        assert_eq!(world.say("cyd", &of_group("club"), "x").is_ok(), may_write);
    }
}

#[test]
fn a_page_of_lapsed_bans_does_not_end_the_list() {
    let mut world = club(GroupKind::Public);
    for (id, until) in [("cyd", Some(LogTime(world.at.0 + 10))), ("dan", None)] {
        world.on_group("ada", "club", GroupAction::Ban { user: user(id), until }).unwrap();
    }
    world.later(20);

    let page = |after| match world
        .respond(None, QueryKind::Bans(group("club"), PageOf { after, limit: 1 }))
    {
        Ok(Response::Bans(page)) => page,
        other => panic!("{other:?}"),
    };
    let first = page(None);
    assert_eq!((first.bans.len(), first.next.as_str()), (0, "cyd"));
    assert_eq!(page(Some(user("cyd"))).bans[0].user, "dan");
}
