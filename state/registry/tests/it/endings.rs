//! The rows of makers, shown with join tokens, which a node in a test's process cannot make.

use proto::store::{Direction, ScanControl, View as _, space};
use state_cluster::{
    joins::{self, JoinCommand, Joins, Token, TokenDigest},
    operators::{OperatorCommand, Operators, Role},
};
use state_machine::{
    Domain as _,
    api_keys::{ApiKeyCommand, ApiKeys},
    encode,
    endings::{self, Endings, Maker, Provenance},
    testing::Replica,
};
use state_registry::DOMAINS;

fn create_token(replica: &mut Replica, provenance: &Provenance, id: u8) {
    let digest = TokenDigest { id: [id; 4], hash: [id; 32] };
    let create = JoinCommand::Create(Token { digest, expires_at: None, uses_left: None });
    let command = endings::wrap(provenance, &encode::<Joins>(&create).unwrap());
    replica.apply_bytes(&command).unwrap();
}

fn revoke(replica: &mut Replica, key: &str) {
    let revoke = ApiKeyCommand::Revoke { name: key.into(), application: None };
    replica.apply::<ApiKeys>(&revoke).unwrap();
}

fn token_ids(replica: &Replica) -> Vec<u8> {
    joins::tokens(&replica.rows).iter().map(|token| token.digest.id[0]).collect()
}

fn has_rows_of_makers(replica: &Replica) -> bool {
    let mut has_any = false;
    replica.rows.scan_prefix(&[space::DOMAINS, Endings::TAG], Direction::Up, &mut |_, _| {
        has_any = true;
        ScanControl::Stop
    });
    has_any
}

#[test]
fn a_join_token_ends_with_its_key_or_its_operator() {
    let mut replica = Replica::new(DOMAINS);
    let name = "night".to_owned();
    let add =
        OperatorCommand::Add { name: name.clone(), role: Role::Admin, password_hash: "x".into() };
    replica.apply::<Operators>(&add).unwrap();
    // Any second of its rights names the operator.
    let operator = Provenance::default().with(Maker::Operator { name: name.clone(), since_s: 7 });
    create_token(&mut replica, &Provenance::of_key("leaked"), 1);
    create_token(&mut replica, &operator, 2);
    create_token(&mut replica, &Provenance::of_key("leaked-not"), 3);

    let made = endings::count_made(&replica.rows, &Maker::Key("leaked".into()));
    assert_eq!(Vec::from_iter(made), [("joinTokens".to_owned(), 1)]);

    revoke(&mut replica, "leaked");
    assert_eq!(token_ids(&replica), [2, 3]);
    replica.apply::<Operators>(&OperatorCommand::Remove(name)).unwrap();
    assert_eq!(token_ids(&replica), [3]);
}

#[test]
fn a_request_that_reaches_the_log_after_its_makers_end_leaves_nothing() {
    let mut replica = Replica::new(DOMAINS);
    revoke(&mut replica, "leaked");

    create_token(&mut replica, &Provenance::of_key("leaked"), 1);
    assert!(token_ids(&replica).is_empty() && !has_rows_of_makers(&replica));
}

#[test]
fn the_rows_of_makers_go_with_their_thing() {
    let mut replica = Replica::new(DOMAINS);
    create_token(&mut replica, &Provenance::of_key("one").and(Provenance::of_key("two")), 1);
    assert!(has_rows_of_makers(&replica));

    replica.apply::<Joins>(&JoinCommand::Revoke([1; 4])).unwrap();
    assert!(!has_rows_of_makers(&replica));
}

#[test]
fn a_token_cannot_bring_more_makers_than_a_provenance_holds() {
    let makers = (0..40).map(|number| Maker::Key(format!("key-{number}")));
    let full = makers.fold(Provenance::default(), Provenance::with);
    let mut bytes = full.to_bytes();
    assert_eq!(Provenance::from_bytes(&bytes), Some(full));

    // The first byte is the number of makers.
    bytes[0] += 1;
    bytes.extend_from_slice(&Provenance::of_key("one-more").to_bytes()[1..]);
    assert_eq!(Provenance::from_bytes(&bytes), None);
}
