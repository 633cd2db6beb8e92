//! What users have lost in groups, towards each other, and on their devices.

use proto::{
    im::{
        Actor, ChatAction, ChatCommand, ClientKey, ConversationId, GroupKind, Member, Platform,
        Role, SessionId,
        account::RefreshHash,
        command::{AccountAction, GroupAction, Login, NewGroup, RelationAction},
        group::GroupInfo,
    },
    store::Memory,
    time::LogTime,
};
use state_chat::ChatRows;
use state_machine::{chat::Chat, testing::Replica};

use super::{RESTORED_AT, on_account, restored, user, with_accounts};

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

    let mut after = with_accounts(&[]);
    after.rows = rows;
    after.at = RESTORED_AT;
    let joins = |name| {
        let action = GroupAction::Join { message: String::new() };
        let action = ChatAction::Group { group: "team".parse().unwrap(), action };
        let actor = Actor::Backend { user: Some(user(name)) };
        after.apply::<Chat>(&ChatCommand { actor, action }).is_ok()
    };
    assert_eq!(["banned", "outsider", "removed"].map(joins), [false, false, true]);
}

#[test]
fn a_dismissed_group_comes_back_with_its_members() {
    let (rows, _) = restored(with_team(GroupKind::Public, &["bob"]), |replica| {
        act(replica, None, GroupAction::Dismiss);
        replica.tick(&[1]);
    });

    assert!(member(&rows, "ada").is_some() && member(&rows, "bob").is_some());
}

#[test]
fn the_last_member_stays_and_is_named_since_an_empty_group_would_be_deleted() {
    let (rows, said) = restored(with_team(GroupKind::Private, &["bob"]), |replica| {
        act(replica, None, GroupAction::Invite { users: [user("outsider")].into() });
        act(replica, Some("ada"), GroupAction::Leave);
        act(replica, Some("bob"), GroupAction::Leave);
    });

    assert!(member(&rows, "ada").is_none() && member(&rows, "bob").is_some());
    assert!(
        said.contains(&"not repeated: the removal of bob in the group team".into()),
        "{said:?}"
    );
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
