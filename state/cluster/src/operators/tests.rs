//! Tests of operators and their sessions.

use alloc::{format, vec::Vec};
use core::time::Duration;

use proto::{error::ErrorCode, level::Level, time::LogTime};
use state_machine::{Machine, table, testing::Replica};
use state_registry::DOMAINS;

use super::{
    Change, Credential, OPERATORS, OPERATORS_MAX, Operator, OperatorCommand, Operators, Role,
    SESSIONS_MAX, SignIn, find,
};

const LIFETIME: Duration = Duration::from_millis(100);

fn run(replica: &mut Replica, command: &OperatorCommand) -> Result<Operator, ErrorCode> {
    replica.apply::<Operators>(command).map_err(|refusal| refusal.code)
}

fn add(name: &str) -> OperatorCommand {
    OperatorCommand::Add { name: name.into(), role: Role::Viewer, password_hash: "hash".into() }
}

fn by_password(hash: &str, session: u8) -> OperatorCommand {
    OperatorCommand::SignIn(SignIn {
        name: "night".into(),
        credential: Credential::Password(hash.into()),
        role: None,
        digest: [session; 32],
        lifetime: LIFETIME,
    })
}

fn by_provider(name: &str, role: Role, session: u8) -> OperatorCommand {
    OperatorCommand::SignIn(SignIn {
        name: name.into(),
        credential: Credential::Provider { issuer: "https://id".into(), subject: "7".into() },
        role: Some(role),
        digest: [session; 32],
        lifetime: LIFETIME,
    })
}

/// The numbers of the sessions that are valid.
fn sessions(replica: &Replica) -> Vec<u8> {
    let operator = find(&replica.rows, "night").unwrap();
    (0..=u8::MAX).filter(|number| operator.session(&[*number; 32], replica.at).is_some()).collect()
}

fn with_two_sessions() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    for command in [add("night"), by_password("hash", 1), by_password("hash", 2)] {
        run(&mut replica, &command).unwrap();
    }
    replica
}

#[test]
fn any_difference_ends_the_sessions_and_a_repetition_does_not() {
    for (change, left) in [
        (Change { role: Some(Role::Viewer), is_disabled: Some(false), password_hash: None }, 2),
        (Change { role: Some(Role::Admin), ..Change::default() }, 0),
        (Change { is_disabled: Some(true), ..Change::default() }, 0),
        (Change { password_hash: Some("other".into()), ..Change::default() }, 0),
    ] {
        let mut replica = with_two_sessions();
        run(&mut replica, &OperatorCommand::Change("night".into(), change)).unwrap();
        assert_eq!(sessions(&replica).len(), left);
    }
}

#[test]
fn a_new_password_keeps_its_own_session_and_refuses_a_sign_in_under_way() {
    let mut replica = with_two_sessions();
    let set = |session| OperatorCommand::SetOwnPassword {
        name: "night".into(),
        digest: [session; 32],
        password_hash: "new".into(),
    };
    run(&mut replica, &set(2)).unwrap();

    assert_eq!(sessions(&replica), [2]);
    assert_eq!(run(&mut replica, &set(1)), Err(ErrorCode::OperatorSessionEnded));
    assert_eq!(run(&mut replica, &by_password("hash", 3)), Err(ErrorCode::PasswordWrong));
}

#[test]
fn sessions_expire_and_the_oldest_makes_room() {
    let mut replica = with_two_sessions();
    for session in (3..).take(SESSIONS_MAX - 1) {
        run(&mut replica, &by_password("hash", session)).unwrap();
    }
    assert_eq!(sessions(&replica), (2..).take(SESSIONS_MAX).collect::<Vec<u8>>());

    replica.at = LogTime(0) + LIFETIME;
    assert!(sessions(&replica).is_empty());
}

#[test]
fn a_provider_sets_the_role_and_cannot_lift_a_disablement_by_another_name() {
    let mut replica = Replica::new(DOMAINS);
    run(&mut replica, &by_provider("night", Role::Admin, 1)).unwrap();
    let operator = run(&mut replica, &by_provider("renamed", Role::Viewer, 2)).unwrap();
    assert_eq!((operator.name.as_str(), operator.role), ("night", Role::Viewer));
    assert_eq!(sessions(&replica), [2]);

    let disable = Change { is_disabled: Some(true), ..Change::default() };
    run(&mut replica, &OperatorCommand::Change("night".into(), disable)).unwrap();
    let refused = run(&mut replica, &by_provider("renamed", Role::Admin, 3));
    assert_eq!(refused, Err(ErrorCode::SignInRefused));
}

#[test]
fn a_provider_does_not_take_over_an_operator_with_a_password() {
    let mut replica = with_two_sessions();
    let refused = run(&mut replica, &by_provider("night", Role::Admin, 3));
    assert_eq!(refused, Err(ErrorCode::OperatorExists));
}

#[test]
fn names_and_their_number_are_bounded() {
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(run(&mut replica, &add("")), Err(ErrorCode::FieldLength));
    for name in ["two words", "..", "line\n"] {
        assert_eq!(run(&mut replica, &add(name)), Err(ErrorCode::MalformedRequest));
    }

    let row = table::encode(&run(&mut replica, &add("first")).unwrap());
    let mut others = proto::store::Batch::new();
    for number in 1..OPERATORS_MAX {
        others.put([&OPERATORS.prefix()[..], format!("{number}").as_bytes()].concat(), row.clone());
    }
    replica.rows.write(others);
    assert_eq!(run(&mut replica, &add("last")), Err(ErrorCode::TooMany));
}

fn rights_since_s(replica: &Replica) -> u64 {
    replica.machine.state().operators.rights_since_s("night").unwrap()
}

/// Asks the table in memory, which must be what a restart reads from the rows.
fn has_lost_rights_since(replica: &Replica, since_s: u64) -> bool {
    let table = &replica.machine.state().operators;
    assert_eq!(&Machine::restore(DOMAINS, &replica.rows).unwrap().state().operators, table);
    table.has_lost_rights_since("night", since_s)
}

fn set_role(role: Role) -> OperatorCommand {
    OperatorCommand::Change("night".into(), Change { role: Some(role), ..Change::default() })
}

#[test]
fn every_loss_of_rights_is_for_good_also_within_one_second() {
    let set_disabled = |is_disabled| {
        let change = Change { is_disabled: Some(is_disabled), ..Change::default() };
        OperatorCommand::Change("night".into(), change)
    };
    let mut replica = with_two_sessions();
    run(&mut replica, &set_role(Role::Admin)).unwrap();
    assert!(!has_lost_rights_since(&replica, 0), "a promotion takes nothing");

    for (loss, reversal) in [
        (set_role(Role::Moderator), set_role(Role::Admin)),
        (set_disabled(true), set_disabled(false)),
        (OperatorCommand::Remove("night".into()), add("night")),
    ] {
        let before_s = rights_since_s(&replica);
        for command in [&loss, &reversal] {
            run(&mut replica, command).unwrap();
            assert!(has_lost_rights_since(&replica, before_s), "{command:?}");
        }
        assert!(!has_lost_rights_since(&replica, rights_since_s(&replica)));
    }
}

#[test]
fn a_demotion_by_the_configuration_ends_sessions_and_rights_once() {
    let mut replica = Replica::new(DOMAINS);
    let operator = run(&mut replica, &by_provider("night", Role::Admin, 1)).unwrap();
    let demote = OperatorCommand::Demote(operator.credential, Role::Moderator);

    assert_eq!(run(&mut replica, &demote).unwrap().role, Role::Moderator);
    assert!(sessions(&replica).is_empty() && has_lost_rights_since(&replica, 0));
    assert_eq!(run(&mut replica, &demote), Err(ErrorCode::NotFound));
}

#[test]
fn a_removal_before_level_5_leaves_no_row() {
    let mut replica = with_two_sessions();
    replica.apply_at::<Operators>(Level::STORE, &OperatorCommand::Remove("night".into())).unwrap();
    assert_eq!(replica.rows, proto::store::Memory::default());
    assert!(has_lost_rights_since(&replica, 0));
}

#[test]
fn there_is_one_first_operator_also_after_all_are_removed() {
    let first =
        |name: &str| OperatorCommand::AddFirst { name: name.into(), password_hash: "hash".into() };
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(run(&mut replica, &first("two words")), Err(ErrorCode::MalformedRequest));
    assert_eq!(run(&mut replica, &first("night")).unwrap().role, Role::Admin);
    assert_eq!(run(&mut replica, &first("day")), Err(ErrorCode::SignInRefused));

    run(&mut replica, &OperatorCommand::Remove("night".into())).unwrap();
    assert_eq!(run(&mut replica, &first("day")), Err(ErrorCode::SignInRefused));
}
