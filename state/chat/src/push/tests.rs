//! Tests of targets, settings and the holder's commands.

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};

use proto::{
    error::ErrorCode,
    id::NodeId,
    im::{
        ClientKey, Credential, Platform, Sequence, SessionId,
        account::{ContactRules, RefreshHash},
    },
};
use state_machine::{
    jobs::{Jobs, Leased as _},
    testing::Replica,
};

use super::*;
use crate::{
    domain::Chat,
    model,
    model::{
        ChatAction,
        command::{AccountAction, Keep, Login},
    },
    test_domains::DOMAINS,
};

const BACKEND: Actor = Actor::Backend { user: None };

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn id(name: &str, device: &str) -> TargetId {
    TargetId { user: user(name), device: device.parse().unwrap() }
}

fn account(replica: &mut Replica, name: &str, action: AccountAction) {
    let action = ChatAction::Account { user: user(name), action };
    replica.apply::<Chat>(&model::ChatCommand { actor: BACKEND, action }).unwrap();
}

fn with_accounts(names: &[&str]) -> Replica {
    let mut replica = Replica::new(DOMAINS);
    for name in names {
        let (key, rules) = (ClientKey::default(), ContactRules::default());
        let (credential, profile) = (Credential::External, Box::default());
        account(&mut replica, name, AccountAction::Create { key, credential, profile, rules });
    }
    replica
}

fn log_in(replica: &mut Replica, name: &str, device: &str, session: u64) {
    let login = Login {
        device: device.parse().unwrap(),
        session: SessionId(session),
        platform: Platform::Web,
        name: String::new(),
        refresh: RefreshHash([0; 32]),
        expires_at: LogTime(1_000),
    };
    account(replica, name, AccountAction::Login(login.into()));
}

fn put_as(replica: &mut Replica, actor: Actor, id: TargetId, token: &str) -> Result<(), ErrorCode> {
    let address = Box::new(Address::Fcm(token.into()));
    let put = replica.apply::<Push>(&PushCommand::PutTarget { actor, id, address });
    put.map(drop).map_err(|error| error.code)
}

fn put(replica: &mut Replica, name: &str, device: &str) {
    put_as(replica, BACKEND, id(name, device), &format!("{name}/{device}")).unwrap();
}

fn devices(replica: &Replica, name: &str) -> Vec<String> {
    targets(&replica.rows, &user(name)).iter().map(|one| one.id.device.as_str().into()).collect()
}

fn take_lease(replica: &mut Replica, instead_of: Option<u64>) -> u64 {
    let job = JobId::of::<Dispatch>(Dispatch::NAME);
    replica.apply::<Jobs>(&Jobs::claim(job, NodeId(1), instead_of)).unwrap();
    Dispatch::job(replica.machine.state()).unwrap().lease().unwrap().epoch
}

fn hold(replica: &mut Replica, epoch: u64, action: HolderAction) -> bool {
    replica.apply::<Push>(&PushCommand::Holder { epoch, action }).is_ok()
}

#[test]
fn a_target_ends_with_its_login_and_one_without_a_login_with_the_accounts_tokens() {
    let mut replica = with_accounts(&["ada"]);
    for (session, device) in [(1, "kept"), (2, "laptop"), (3, "phone")] {
        log_in(&mut replica, "ada", device, session);
        put(&mut replica, "ada", device);
    }
    put(&mut replica, "ada", "signed");
    account(&mut replica, "ada", AccountAction::Logout { session: SessionId(3) });
    assert_eq!(devices(&replica, "ada"), ["kept", "laptop", "signed"]);
    let late = Actor::User { user: user("ada"), session: Some(SessionId(3)), epoch: None };
    assert_eq!(put_as(&mut replica, late, id("ada", "phone"), "t"), Err(ErrorCode::SessionEnded));

    let (credential, keep_only) = (Credential::External, Some(Keep::Session(SessionId(1))));
    account(&mut replica, "ada", AccountAction::SetCredential { credential, keep_only });
    assert_eq!(devices(&replica, "ada"), ["kept"]);
    assert!(has_working_target(&replica.rows, &user("ada"), LogTime(999)));
    assert!(!has_working_target(&replica.rows, &user("ada"), LogTime(1_000)));

    account(&mut replica, "ada", AccountAction::SetState { state: AccountState::Disabled });
    assert_eq!(target_count(&replica.rows, Kind::Fcm), 0);
    assert_eq!(put_as(&mut replica, BACKEND, id("ada", "a"), "t"), Err(ErrorCode::AccountDisabled));
}

#[test]
fn an_address_belongs_to_the_device_that_registered_it_last() {
    let mut replica = with_accounts(&["ada", "bob"]);
    for name in ["ada", "bob", "bob"] {
        put_as(&mut replica, BACKEND, id(name, "browser"), "shared").unwrap();
    }
    assert_eq!((devices(&replica, "ada").len(), devices(&replica, "bob").len()), (0, 1));
    assert_eq!(target_count(&replica.rows, Kind::Fcm), 1);
}

#[test]
fn a_target_too_many_replaces_the_oldest() {
    let mut replica = with_accounts(&["ada"]);
    for number in 0..=TARGETS_MAX {
        replica.at.0 += 1;
        put(&mut replica, "ada", &format!("d{number}"));
    }
    assert_eq!(devices(&replica, "ada").len(), TARGETS_MAX);
    assert_eq!(target(&replica.rows, &id("ada", "d0")), None);
}

#[test]
fn the_targets_of_a_list_of_users_are_those_of_each() {
    let names: Vec<String> = (0..60).map(|number| format!("u{number}")).collect();
    let mut replica = with_accounts(&names.iter().map(String::as_str).collect::<Vec<_>>());
    for (number, name) in names.iter().enumerate() {
        (0..number % 7).for_each(|device| put(&mut replica, name, &format!("d{device}")));
    }
    for step in [1, 2, 25, 60] {
        let mut users: Vec<UserId> = names.iter().step_by(step).map(|name| user(name)).collect();
        users.sort();
        let each: Vec<Target> = users.iter().flat_map(|one| targets(&replica.rows, one)).collect();
        assert_eq!(targets_among(&replica.rows, &users), each, "every {step}");
    }
}

#[test]
fn a_change_of_settings_keeps_the_other_fields_and_they_end_with_the_account() {
    let mut replica = with_accounts(&["ada"]);
    let sms = SettingsChange { sms_last_resort: Some(true), ..SettingsChange::default() };
    let off = SettingsChange { enabled: Some(false), ..SettingsChange::default() };
    for change in [sms, off] {
        replica.apply::<Push>(&PushCommand::ChangeSettings(user("ada"), change)).unwrap();
    }
    let changed = Settings { sms_last_resort: true, enabled: false, ..Settings::default() };
    assert_eq!(settings(&replica.rows, &user("ada")), changed);
    account(&mut replica, "ada", AccountAction::Delete);
    assert_eq!(all_settings(&replica.rows, None, 10), []);
}

#[test]
fn a_stale_epoch_claims_and_settles_nothing_and_settled_claims_are_dropped() {
    let mut replica = with_accounts(&["ada"]);
    put(&mut replica, "ada", "phone");
    let stale = take_lease(&mut replica, None);
    let epoch = take_lease(&mut replica, Some(stale));
    let (conversation, up_to) = ("g:team".parse().unwrap(), Sequence(1));
    let page = ClaimedPage { conversation, up_to, first: user("ada"), last: user("bob") };
    let settle = |before| HolderAction::Settle(Settlement { before, ..Settlement::default() });
    replica.at = LogTime(10);
    assert!(!hold(&mut replica, stale, HolderAction::Claim(vec![page.clone()])));
    assert!(hold(&mut replica, epoch, HolderAction::Claim(vec![page.clone()])));
    assert!(!hold(&mut replica, stale, settle(LogTime(11))));
    assert!(hold(&mut replica, epoch, settle(LogTime(10))));
    assert_eq!(claims(&replica.rows), [page]);
    assert!(hold(&mut replica, epoch, settle(LogTime(11))));
    assert_eq!((claims(&replica.rows), settled(&replica.rows)), (vec![], LogTime(11)));
}

#[test]
fn a_dead_target_is_removed_with_its_retry_unless_it_was_registered_again() {
    let mut replica = with_accounts(&["ada"]);
    replica.at = LogTime(10);
    put(&mut replica, "ada", "phone");
    let (epoch, id) = (take_lease(&mut replica, None), id("ada", "phone"));
    for (since, rows_left) in [(9, 1), (10, 0)] {
        let (cause, gone_since) = (String::new(), Some(LogTime(since)));
        let settlement = Settlement {
            retries: vec![Retry { id: id.clone(), since: LogTime(1), not_before: LogTime(0) }],
            failures: vec![Failure { id: id.clone(), kind: Kind::Fcm, cause, gone_since }],
            ..Settlement::default()
        };
        assert!(hold(&mut replica, epoch, HolderAction::Settle(settlement)));
        assert_eq!(devices(&replica, "ada").len(), rows_left);
        assert_eq!(retries(&replica.rows, None, 10).len(), rows_left);
        assert!(!has_working_target(&replica.rows, &user("ada"), replica.at));
    }
}

#[test]
fn the_first_seed_stays() {
    let mut replica = Replica::new(DOMAINS);
    for byte in [1, 2] {
        replica.apply::<Push>(&PushCommand::Seed([byte; 32])).unwrap();
    }
    assert_eq!(seed(&replica.rows), Some([1; 32]));
}
