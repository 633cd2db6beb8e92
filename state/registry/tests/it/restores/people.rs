//! What users have lost in groups, towards each other, and on their devices.

use proto::{
    im::{ClientKey, ConversationId, Platform, Role, SessionId, account::RefreshHash},
    level::Level,
    store::{Batch, Memory},
    time::LogTime,
};
use state_chat::{
    ChatRows,
    domain::Chat,
    model::{
        Actor, ChatAction, ChatCommand, GroupKind, Member,
        command::{
            AccountAction, GroupAction, GroupChange, Login, NewChannel, NewGroup, RelationAction,
        },
        group::GroupInfo,
    },
};
use state_machine::{restore, testing::Replica};
use state_registry::DOMAINS;

use super::{RESTORED_AT, on_account, restored, restored_in_full, user, with_accounts};

const FAR_OFF: LogTime = LogTime(99_000_000);

/// Applies an action of a user, or of the back end, to the group `team`.
fn act(replica: &mut Replica, name: Option<&str>, action: GroupAction) {
    let action = ChatAction::Group { group: "team".parse().unwrap(), action };
    let actor = Actor::Backend { user: name.map(user) };
    replica.apply::<Chat>(&ChatCommand { actor, action }).unwrap();
}

/// Ada owns the group, and `outsider` is not in it.
fn with_team(kind: GroupKind, members: &[&str]) -> Replica {
    let mut replica = with_accounts(&[&["ada", "outsider"][..], members].concat());
    let new = NewGroup {
        key: ClientKey::default(),
        kind,
        info: GroupInfo::default(),
        rules: None,
        members: members.iter().copied().map(user).collect(),
    };
    act(&mut replica, Some("ada"), GroupAction::Create(Box::new(new)));
    replica
}

fn member(rows: &Memory, name: &str) -> Option<Member> {
    ChatRows(rows).member(&ConversationId::Group("team".parse().unwrap()), &user(name))
}

/// Applies an action of the back end.
fn act_in(replica: &mut Replica, group: &str, action: GroupAction) {
    let action = ChatAction::Group { group: group.parse().unwrap(), action };
    replica.apply::<Chat>(&ChatCommand { actor: Actor::Backend { user: None }, action }).unwrap();
}

/// The community `team` with the open channel `news` and the private one `vault`.
fn with_channels() -> Replica {
    let mut replica = with_team(GroupKind::Community, &["bob", "eve"]);
    for (name, invited) in [("news", &[][..]), ("vault", &["bob", "eve"][..])] {
        let new = NewChannel {
            key: ClientKey::default(),
            community: "team".parse().unwrap(),
            info: GroupInfo::default(),
            is_private: !invited.is_empty(),
            members: invited.iter().copied().map(user).collect(),
        };
        act_in(&mut replica, name, GroupAction::CreateChannel(Box::new(new)));
    }
    replica
}

fn removal(name: &str) -> GroupAction {
    GroupAction::Remove { users: [user(name)].into(), ban_until: None }
}

fn card(name: &str, card: &str) -> GroupAction {
    GroupAction::UpdateMember { user: user(name), card: Some(card.into()), custom: [].into() }
}

/// Does what an operator does with the files of a restore.
fn refill(replica: &mut Replica, rosters: &[restore::Roster]) {
    for roster in rosters {
        let import = GroupAction::Import { members: roster.members.clone() };
        act_in(replica, roster.group.as_str(), import);
    }
    for roster in rosters {
        if let Some(to) = roster.owner.clone() {
            act_in(replica, roster.group.as_str(), GroupAction::Transfer { to });
        }
    }
}

/// Dismisses a group, and lets housekeeping forget its members.
fn dismiss(replica: &mut Replica, group: &str) {
    act_in(replica, group, GroupAction::Dismiss);
    replica.tick(&[1]);
}

fn members(rows: &Memory, group: &str) -> Vec<String> {
    let users = ChatRows(rows).members(&ConversationId::Group(group.parse().unwrap()), None, 100);
    users.iter().map(ToString::to_string).collect()
}

/// A replica that goes on from restored rows.
fn replica_of(rows: Memory) -> Replica {
    Replica { rows, at: RESTORED_AT, ..with_accounts(&[]) }
}

/// Whether a user gets into `team` by asking.
fn joins(replica: &mut Replica, name: &str) -> bool {
    let action = GroupAction::Join { message: String::new() };
    let action = ChatAction::Group { group: "team".parse().unwrap(), action };
    let actor = Actor::User { user: user(name), session: None, epoch: None };
    replica.apply::<Chat>(&ChatCommand { actor, action }).is_ok()
}

#[test]
fn removals_bans_demotions_and_mutes_in_a_group_stay() {
    let names = ["banned", "deleted", "demoted", "heir", "muted", "removed"];
    let mut replica = with_team(GroupKind::Meeting, &names);
    act(&mut replica, None, GroupAction::SetRole { user: user("demoted"), role: Role::Admin });

    let (rows, said) = restored(replica, |replica| {
        for action in [
            GroupAction::Ban { user: user("banned"), until: None },
            GroupAction::Ban { user: user("outsider"), until: Some(FAR_OFF) },
            GroupAction::SetRole { user: user("demoted"), role: Role::Member },
            GroupAction::Mute { user: user("muted"), until: FAR_OFF },
            GroupAction::Transfer { to: user("heir") },
            GroupAction::Remove { users: [user("ada"), user("removed")].into(), ban_until: None },
        ] {
            act(replica, None, action);
        }
        on_account(replica, "deleted", AccountAction::Delete);
        replica.tick(&[1]);
    });

    let role = |name| member(&rows, name).map(|member| member.role);
    assert_eq!(["ada", "banned", "removed"].map(role), [None; 3]);
    let roles = [Role::Member, Role::Member, Role::Owner];
    assert_eq!(["deleted", "demoted", "heir"].map(role), roles.map(Some));
    assert_eq!(member(&rows, "muted").unwrap().muted_until, FAR_OFF);
    assert!(!said.concat().contains("not repeated"), "{said:?}");

    let mut after = replica_of(rows);
    let has_joined = ["banned", "outsider", "removed"].map(|name| joins(&mut after, name));
    assert_eq!(has_joined, [false, false, true]);
}

#[test]
fn a_dismissed_group_in_which_nobody_has_lost_a_right_comes_back_with_its_members() {
    let mut replica = with_team(GroupKind::Public, &["bob", "eve"]);
    act(&mut replica, None, GroupAction::Ban { user: user("eve"), until: None });
    act(&mut replica, None, GroupAction::Mute { user: user("bob"), until: FAR_OFF });
    let (rows, said) = restored(replica, |replica| {
        let change = GroupChange { name: Some("Crew".into()), ..GroupChange::default() };
        for action in [
            GroupAction::Invite { users: [user("outsider")].into() },
            GroupAction::Update(change.into()),
            card("bob", "Bobby"),
            GroupAction::Unban { user: user("eve") },
            GroupAction::Mute { user: user("bob"), until: LogTime(0) },
            GroupAction::SetRole { user: user("bob"), role: Role::Admin },
        ] {
            act(replica, None, action);
        }
        act(replica, Some("bob"), GroupAction::Leave);
        dismiss(replica, "team");
    });

    assert_eq!(members(&rows, "team"), ["ada", "bob"]);
    assert!(said.is_empty(), "{said:?}");
}

#[test]
fn a_group_that_was_dismissed_after_a_withdrawal_comes_back_closed_and_can_be_filled_again() {
    for withdrawal in [
        removal("eve"),
        GroupAction::Ban { user: user("outsider"), until: None },
        GroupAction::Mute { user: user("eve"), until: FAR_OFF },
        GroupAction::SetRole { user: user("bob"), role: Role::Member },
        GroupAction::Transfer { to: user("bob") },
    ] {
        let mut replica = with_team(GroupKind::Meeting, &["bob", "eve"]);
        act(&mut replica, None, GroupAction::SetRole { user: user("bob"), role: Role::Admin });
        act(&mut replica, None, card("bob", "Bobby"));
        act(
            &mut replica,
            None,
            GroupAction::Mute { user: user("eve"), until: LogTime(FAR_OFF.0 - 1) },
        );
        let standings = |rows: &Memory| {
            let standing = |it: Member| (it.role, it.card, it.muted_until);
            ["ada", "bob", "eve"].map(|name| member(rows, name).map(standing))
        };
        let before = standings(&replica.rows);

        let (rows, repeated) = restored_in_full(replica, |replica| {
            act(replica, None, withdrawal);
            dismiss(replica, "team");
        });
        assert!(members(&rows, "team").is_empty());
        assert!(repeated.changes.iter().any(|line| line.ends_with("out: 3")), "{repeated:?}");

        let mut after = replica_of(rows);
        assert!(!joins(&mut after, "eve") && !joins(&mut after, "outsider"));
        refill(&mut after, &repeated.closed_groups);
        assert_eq!(standings(&after.rows), before);
        assert_eq!(state_chat::check_invariants(&after.rows), Ok(()));
    }
}

#[test]
fn a_group_that_its_last_member_has_left_comes_back_closed() {
    let (rows, _) = restored(with_team(GroupKind::Private, &["bob"]), |replica| {
        act(replica, None, removal("bob"));
        act(replica, Some("ada"), GroupAction::Leave);
        replica.tick(&[1]);
    });

    assert!(members(&rows, "team").is_empty());
}

#[test]
fn a_dismissed_group_of_a_backup_that_notes_no_withdrawals_comes_back_closed() {
    let mut replica = with_team(GroupKind::Public, &["bob", "eve"]);
    let older = replica.rows.clone();
    for action in [removal("eve"), GroupAction::Dismiss] {
        let action = ChatAction::Group { group: "team".parse().unwrap(), action };
        let command = ChatCommand { actor: Actor::Backend { user: None }, action };
        replica.apply_at::<Chat>(Level::FLOOR, &command).unwrap();
    }

    let mut batch = Batch::new();
    restore::repeat(DOMAINS, &older, &replica.rows, RESTORED_AT, Level::FLOOR, 7, &mut batch)
        .unwrap();
    let mut rows = older;
    rows.write(batch);
    assert!(members(&rows, "team").is_empty());
}

#[test]
fn a_removal_from_a_community_or_a_private_channel_outlasts_its_dismissal() {
    let everybody = ["ada", "bob", "eve"];
    let (rows, _) = restored(with_channels(), |replica| {
        act_in(replica, "vault", removal("eve"));
        dismiss(replica, "vault");
        dismiss(replica, "news");
    });
    assert_eq!(members(&rows, "vault"), ["ada"], "the community's owner is in all channels");
    assert_eq!(["team", "news"].map(|group| members(&rows, group)), [everybody; 2]);
    assert_eq!(state_chat::check_invariants(&rows), Ok(()));

    let (rows, _) = restored(with_channels(), |replica| {
        act(replica, None, removal("eve"));
        dismiss(replica, "team");
    });
    assert!(["team", "news", "vault"].iter().all(|group| members(&rows, group).is_empty()));

    let mut after = replica_of(rows);
    act(&mut after, None, GroupAction::Invite { users: [user("bob")].into() });
    act(&mut after, None, GroupAction::Transfer { to: user("bob") });
    assert_eq!(["news", "vault"].map(|group| members(&after.rows, group)), [["bob"]; 2]);
    assert_eq!(state_chat::check_invariants(&after.rows), Ok(()));
}

#[test]
fn the_rosters_of_a_closed_community_fill_its_private_channels_too() {
    let (rows, repeated) = restored_in_full(with_channels(), |replica| {
        act(replica, None, GroupAction::Ban { user: user("outsider"), until: None });
        dismiss(replica, "team");
    });

    let mut after = replica_of(rows);
    refill(&mut after, &repeated.closed_groups);
    for group in ["team", "news", "vault"] {
        assert_eq!(members(&after.rows, group), ["ada", "bob", "eve"], "{group}");
    }
    assert_eq!(state_chat::check_invariants(&after.rows), Ok(()));
}

#[test]
fn a_dismissed_private_channel_is_closed_by_a_removal_from_its_community_but_not_by_leaving() {
    for (by, action, kept) in [
        (None, removal("eve"), &["ada"][..]),
        (Some("eve"), GroupAction::Leave, &["ada", "bob", "eve"][..]),
    ] {
        let (rows, _) = restored(with_channels(), |replica| {
            act(replica, by, action);
            act(replica, None, GroupAction::Invite { users: [user("eve")].into() });
            dismiss(replica, "vault");
        });
        assert_eq!(members(&rows, "vault"), kept);
    }
}

#[test]
fn a_closed_group_outlasts_the_deletion_of_an_account_at_the_floor() {
    for kind in [GroupKind::Public, GroupKind::Community] {
        let (rows, _) = restored(with_team(kind, &["bob", "eve"]), |replica| {
            act(replica, None, removal("eve"));
            dismiss(replica, "team");
        });
        let mut after = replica_of(rows);
        act(&mut after, None, GroupAction::Invite { users: [user("bob"), user("eve")].into() });
        on_account(&mut after, "eve", AccountAction::Delete);
        let action = ChatAction::Expire { rows: 500 };
        let housekeeping = ChatCommand { actor: Actor::Backend { user: None }, action };
        after.apply_at::<Chat>(Level::FLOOR, &housekeeping).unwrap();

        assert_eq!(members(&after.rows, "team"), ["bob"]);
        act(&mut after, None, GroupAction::Transfer { to: user("bob") });
    }
}

#[test]
fn the_last_member_is_removed_too_and_the_group_stays() {
    let (rows, said) = restored(with_team(GroupKind::Private, &["bob"]), |replica| {
        act(replica, None, GroupAction::Invite { users: [user("outsider")].into() });
        act(replica, Some("ada"), GroupAction::Leave);
        act(replica, Some("bob"), GroupAction::Leave);
    });

    assert!(members(&rows, "team").is_empty());
    assert!(said.contains(&"the group team has no owner after the removal of bob".into()));
    let invitation = GroupAction::Invite { users: [user("outsider")].into() };
    act(&mut replica_of(rows), None, invitation);
}

#[test]
fn a_banned_owner_stays_out_although_the_successor_is_no_member_yet() {
    let (rows, _) = restored(with_team(GroupKind::Meeting, &["bob", "eve"]), |replica| {
        act(replica, None, GroupAction::Invite { users: [user("outsider")].into() });
        act(replica, None, GroupAction::Transfer { to: user("outsider") });
        act(replica, None, GroupAction::Ban { user: user("ada"), until: None });
    });

    let mut after = replica_of(rows);
    assert!(!joins(&mut after, "ada"));
    on_account(&mut after, "eve", AccountAction::Delete);
    after.tick(&[1]);
    assert_eq!(members(&after.rows, "team"), ["bob"]);
    assert!(joins(&mut after, "outsider"), "the group goes on without an owner");
}

#[test]
fn a_block_stays_and_a_refresh_token_that_was_used_stays_spent() {
    let mut replica = with_accounts(&["ada", "bob"]);
    for name in ["ada", "bob"] {
        let login = Login {
            device: "phone".parse().unwrap(),
            session: SessionId(1),
            platform: Platform::Web,
            name: String::new(),
            refresh: RefreshHash([1; 32]),
            expires_at: FAR_OFF,
        };
        on_account(&mut replica, name, AccountAction::Login(Box::new(login)));
    }

    let (rows, _) = restored(replica, |replica| {
        let refresh = AccountAction::Refresh {
            device: "phone".parse().unwrap(),
            session: SessionId(1),
            presented: RefreshHash([1; 32]),
            next: RefreshHash([2; 32]),
            expires_at: FAR_OFF,
        };
        on_account(replica, "ada", refresh);
        let action = ChatAction::Relation { peer: user("bob"), action: RelationAction::Block };
        let actor = Actor::Backend { user: Some(user("ada")) };
        replica.apply::<Chat>(&ChatCommand { actor, action }).unwrap();
    });

    assert!(ChatRows(&rows).has_blocked(&user("ada"), &user("bob")));
    let logins = |name| ChatRows(&rows).account(&user(name)).unwrap().sessions.len();
    assert_eq!(["ada", "bob"].map(logins), [0, 1]);
}
