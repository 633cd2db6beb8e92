//! The restore of an older backup repeats what a later one has withdrawn.

mod assets;
mod owners;
mod people;
mod telephone;

use core::time::Duration;

use proto::{
    application::ApplicationState,
    id::NodeId,
    im::{AccountState, Credential, UserId, account::ContactRules, id::ClientKey},
    ingress::{IngressAction, IngressCommand, IngressParticipant, Input},
    level::Level,
    room::command::{RevokedTokens, RoomAction},
    store::{Batch, Direction, Memory, ScanControl, View as _},
    time::LogTime,
};
use state_chat::{
    domain::Chat,
    model::{
        Actor, Answer, ChatAction, ChatCommand, Query, QueryKind,
        command::{AccountAction, Keep},
    },
};
use state_cluster::{
    joins::{self, JoinCommand, Joins, Token, TokenDigest},
    operators::{self, Change, OperatorCommand, Operators, Role},
};
use state_library::library::{self, Library, LibraryCommand};
use state_machine::{
    State,
    api_key_table::{NodeKeys, Vault},
    api_keys::{ApiKeyCommand, ApiKeys, NewKey},
    applications::{ApplicationChange, ApplicationCommand, Applications},
    ingress::Ingresses,
    restore,
    testing::Replica,
};
use state_registry::DOMAINS;
use state_streams::stream_bans::{self, StreamBanCommand, StreamBans, Target};

const RESTORED_AT: LogTime = LogTime(9_000_000);

/// The rows that a restore makes of those of `replica`, if a later backup has the `changes` too.
fn restored(replica: Replica, changes: impl FnOnce(&mut Replica)) -> (Memory, Vec<String>) {
    let (rows, repeated) = restored_in_full(replica, changes);
    (rows, repeated.changes)
}

fn restored_in_full(
    mut replica: Replica,
    changes: impl FnOnce(&mut Replica),
) -> (Memory, restore::Repeated) {
    let mut rows = replica.rows.clone();
    replica.at = LogTime(5_000_000);
    changes(&mut replica);

    let mut needed = Batch::new();
    replica.rows.scan(&[], &[0xff], Direction::Up, &mut |key, row| {
        if restore::needs_row(DOMAINS, key) {
            needed.put(key.to_vec(), row.to_vec());
        }
        ScanControl::Continue
    });
    let mut later = Memory::default();
    later.write(needed);

    let mut batch = Batch::new();
    let repeated = restore::repeat(DOMAINS, &rows, &later, RESTORED_AT, Level::MAX, 7, &mut batch);
    rows.write(batch);
    (rows, repeated.unwrap())
}

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn on_account(replica: &mut Replica, name: &str, action: AccountAction) {
    let action = ChatAction::Account { user: user(name), action };
    replica.apply::<Chat>(&ChatCommand { actor: Actor::Backend { user: None }, action }).unwrap();
}

fn with_accounts(names: &[&str]) -> Replica {
    let mut replica = Replica::new(DOMAINS);
    for name in names {
        let create = AccountAction::Create {
            key: ClientKey::default(),
            credential: Credential::Password("first".into()),
            profile: Box::default(),
            rules: ContactRules::default(),
        };
        on_account(&mut replica, name, create);
    }
    replica
}

fn create_key(replica: &mut Replica, name: &str) {
    let key = NewKey {
        name: name.into(),
        application: None,
        grants: Some(vec!["im".into(), "roomJoin".into()]),
        secret: b"first".to_vec(),
        created_by: String::new(),
    };
    replica.apply::<ApiKeys>(&ApiKeyCommand::Create(key)).unwrap();
}

#[test]
fn keys_stay_revoked_rotated_and_limited_and_gain_nothing() {
    let mut replica = Replica::new(DOMAINS);
    let vault = Vault { master: [1; 16], seed: [1; 32], is_rotated: false, inherited: Vec::new() };
    let create = ApiKeyCommand::CreateVault(vault, NodeId(1), NodeKeys::default());
    replica.apply::<ApiKeys>(&create).unwrap();
    for name in ["leaked", "changed", "sound"] {
        create_key(&mut replica, name);
    }

    let (rows, said) = restored(replica, |replica| {
        create_key(replica, "new");
        let grants = Some(vec!["im".into(), "nodeAdmin".into()]);
        let secret = b"second".to_vec();
        for command in [
            ApiKeyCommand::Revoke { name: "leaked".into(), application: None },
            ApiKeyCommand::SetGrants { name: "changed".into(), grants },
            ApiKeyCommand::Rotate { name: "changed".into(), secret, overlap: Duration::ZERO },
            ApiKeyCommand::RotateSeed([2; 32]),
        ] {
            replica.apply::<ApiKeys>(&command).unwrap();
        }
    });

    let keys = State::read(&rows).unwrap().api_keys;
    assert!(keys.is_revoked("leaked") && !keys.is_revoked("sound") && keys.get("new").is_none());
    let changed = keys.get("changed").unwrap();
    assert_eq!(changed.grants, Some(vec!["im".to_owned()]));
    assert_eq!(changed.secrets.as_ref().unwrap().current, b"second");
    assert_eq!(keys.vault().unwrap().seed, [2; 32]);
    assert_eq!(said.len(), 3, "{said:?}");
}

#[test]
fn operators_keep_their_losses_and_a_removed_one_is_disabled() {
    let names = ["demoted", "forgiven", "removed", "sound"];
    let mut replica = Replica::new(DOMAINS);
    for name in names {
        let password_hash = "first".into();
        let add = OperatorCommand::Add { name: name.into(), role: Role::Admin, password_hash };
        replica.apply::<Operators>(&add).unwrap();
    }

    let (rows, _) = restored(replica, |replica| {
        let demote = Change { role: Some(Role::Viewer), ..Change::default() };
        let disable = |is_so| Change { is_disabled: Some(is_so), ..Change::default() };
        for command in [
            OperatorCommand::Change("demoted".into(), demote),
            OperatorCommand::Change("forgiven".into(), disable(true)),
            OperatorCommand::Change("forgiven".into(), disable(false)),
            OperatorCommand::Remove("removed".into()),
        ] {
            replica.apply::<Operators>(&command).unwrap();
        }
    });

    let table = State::read(&rows).unwrap().operators;
    assert_eq!(names.map(|name| table.has_lost_rights_since(name, 0)), [true, true, true, false]);
    let all = names.map(|name| operators::find(&rows, name).unwrap());
    assert_eq!(all.each_ref().map(|own| own.is_disabled), [false, false, true, false]);
    assert_eq!(all[0].role, Role::Viewer);
}

#[test]
fn accounts_stay_disabled_and_keep_their_new_passwords() {
    let names = ["deleted", "disabled", "phished", "sound"];
    let replica = with_accounts(&names);

    let second = Credential::Password("second".into());
    let (rows, _) = restored(replica, |replica| {
        on_account(replica, "deleted", AccountAction::Delete);
        on_account(replica, "disabled", AccountAction::SetState { state: AccountState::Disabled });
        on_account(replica, "phished", AccountAction::RevokeAll);
        let keep_only = Some(Keep::Nothing);
        let set = AccountAction::SetCredential { credential: second.clone(), keep_only };
        on_account(replica, "phished", set);
    });

    let ask = |kind| state_chat::query(&rows, RESTORED_AT, &Query { viewer: None, kind }).unwrap();
    let accounts =
        names.map(|name| state_machine::chat_table::account(&rows, &user(name)).unwrap());
    let is_disabled = accounts.map(|account| account.state == AccountState::Disabled);
    assert_eq!(is_disabled, [true, true, false, false]);
    let credential = ask(QueryKind::Credential(user("phished")));
    assert!(matches!(credential, Answer::Credential(own, _, 2) if own == second));

    let takes_old_token = |name| {
        let issued_at_s = Some(4_000);
        let kind = QueryKind::Access { user: user(name), session: None, epoch: None, issued_at_s };
        matches!(ask(kind), Answer::Access(access) if access.good)
    };
    assert_eq!(names.map(takes_old_token), [false, false, false, true]);
}

#[test]
fn a_deleted_application_comes_back_suspended_and_a_revoked_link_stays_so() {
    let mut replica = Replica::new(DOMAINS);
    for name in ["blog", "shop"] {
        let settings = ApplicationChange::default();
        let create = ApplicationCommand::Create { name: name.into(), adopts: false, settings };
        replica.apply::<Applications>(&create).unwrap();
    }
    replica.open("hall");

    let (rows, _) = restored(replica, |replica| {
        replica.apply::<Applications>(&ApplicationCommand::Suspend("shop".into(), true)).unwrap();
        replica.apply::<Applications>(&ApplicationCommand::Delete("shop".into())).unwrap();
        let tokens = RevokedTokens { issued_before_s: 5_000, undated_until_s: 0 };
        let revoke = RoomAction::Revoke { identity: "stoa:guest-link".into(), tokens };
        replica.room("hall", revoke).unwrap();
    });

    let state = State::read(&rows).unwrap();
    let states = ["blog", "shop"].map(|name| state.applications.get(name).unwrap().state());
    assert_eq!(states, [ApplicationState::Active, ApplicationState::Suspended]);
    let link = state.standing(&"hall".into(), &"stoa:guest-link".into()).unwrap();
    assert!(link.ended_at.is_some_and(|at| at < state.standings.last_ending()));
}

#[test]
fn an_ingress_that_was_deleted_or_disabled_comes_back_disabled() {
    let names = ["deleted", "disabled", "sound"];
    let guest = |name: &str, enabled| {
        Box::new(IngressParticipant {
            room: "hall".into(),
            identity: name.into(),
            name: String::new(),
            metadata: String::new(),
            label: String::new(),
            enabled,
        })
    };
    let act = |replica: &mut Replica, name: &str, action| {
        replica.apply::<Ingresses>(&IngressCommand { ingress: name.into(), action }).unwrap();
    };
    let mut replica = Replica::new(DOMAINS);
    for name in names {
        let input = Input::Stream { name: name.into() };
        act(&mut replica, name, IngressAction::Create { input, guest: guest(name, true) });
    }

    let (rows, said) = restored(replica, |replica| {
        act(replica, "deleted", IngressAction::Delete);
        act(replica, "disabled", IngressAction::Update { guest: guest("disabled", false) });
    });

    let ingresses = State::read(&rows).unwrap().ingresses;
    let is_enabled = names.map(|name| ingresses.ingress(&name.into()).unwrap().guest.enabled);
    assert_eq!(is_enabled, [false, false, true]);
    assert_eq!(said, ["ingresses that were disabled or deleted are disabled: 2"]);
}

#[test]
fn bans_revoked_viewers_and_revoked_join_tokens_stay() {
    let mut replica = Replica::new(DOMAINS);
    for id in [1, 2] {
        let digest = TokenDigest { id: [id; 4], hash: [id; 32] };
        let token = Token { digest, expires_at: None, uses_left: None };
        replica.apply::<Joins>(&JoinCommand::Create(token)).unwrap();
    }

    let (rows, _) = restored(replica, |replica| {
        replica.apply::<Joins>(&JoinCommand::Revoke([1; 4])).unwrap();
        let ban = StreamBanCommand::BanStream {
            stream: "show".into(),
            until: LogTime(99_000_000),
            reason: String::new(),
            covers_recordings: true,
        };
        replica.apply::<StreamBans>(&ban).unwrap();
        let revoke = LibraryCommand::RevokeViewer { library: String::new(), viewer: "eve".into() };
        replica.apply::<Library>(&revoke).unwrap();
    });

    assert_eq!(Vec::from_iter(joins::tokens(&rows).iter().map(|own| own.digest.id)), [[2; 4]]);
    let show = Target::stream("show".into());
    assert!(stream_bans::find(&rows, &show).is_some());
    assert!(stream_bans::covers_recordings(&rows, &show));
    assert_eq!(library::viewer_revoked_at(&rows, "", "eve"), RESTORED_AT);
}
