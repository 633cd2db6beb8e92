//! Tests of join tokens and admissions.

use alloc::string::{String, ToString as _};

use proto::{id::NodeId, time::LogTime};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::{
    ADMISSIONS_MAX, Claim, JoinCommand, Joins, Reject, TOKENS_MAX, Token, TokenDigest, admissions,
};

fn create(replica: &mut Replica, id: usize) -> Result<TokenDigest, Reject> {
    let digest = TokenDigest { id: u32::try_from(id).unwrap().to_be_bytes(), hash: [7; 32] };
    let token = Token { digest, expires_at: Some(LogTime(100)), uses_left: Some(1) };
    replica.apply::<Joins>(&JoinCommand::Create(token)).map(|_| digest)
}

fn admit(
    replica: &mut Replica,
    token: Option<TokenDigest>,
    disk: u8,
    address: &str,
) -> Result<u16, Reject> {
    let claim = Claim { token, attempt: [disk; 32], address: address.into(), http: String::new() };
    replica
        .apply::<Joins>(&JoinCommand::Admit { claim, above: NodeId(3) })
        .map(|node| node.unwrap().0)
}

#[test]
fn a_token_admits_one_node_which_may_retry_until_it_has_joined() {
    let replica = &mut Replica::new(DOMAINS);
    let token = create(replica, 1).ok();
    assert_eq!(admit(replica, token, 1, "a"), Ok(4));
    assert_eq!(admit(replica, token, 1, "a"), Ok(4));
    create(replica, 1).unwrap();
    assert_eq!(admit(replica, token, 2, "a"), Err(Reject::Used));
    assert_eq!(admit(replica, token, 1, "b"), Err(Reject::Used));
    replica.apply::<Joins>(&JoinCommand::Finish(NodeId(4))).unwrap();
    assert_eq!(admit(replica, token, 1, "a"), Err(Reject::Used));
}

#[test]
fn a_wrong_expired_or_revoked_token_admits_nobody() {
    let replica = &mut Replica::new(DOMAINS);
    let token = create(replica, 1).unwrap();
    let wrong = TokenDigest { hash: [8; 32], ..token };
    assert_eq!(admit(replica, Some(wrong), 1, "a"), Err(Reject::Unknown));
    replica.at = LogTime(100);
    assert_eq!(admit(replica, Some(token), 1, "a"), Err(Reject::Expired));
    replica.apply::<Joins>(&JoinCommand::Revoke(token.id)).unwrap();
    assert_eq!(admit(replica, Some(token), 1, "a"), Err(Reject::Unknown));
    assert_eq!(admissions(&replica.rows), []);
}

#[test]
fn a_new_disk_at_an_address_gets_a_new_id_and_supersedes_the_old() {
    let replica = &mut Replica::new(DOMAINS);
    assert_eq!(admit(replica, None, 1, "a"), Ok(4));
    assert_eq!(admit(replica, None, 2, "a"), Ok(5));
    replica.apply::<Joins>(&JoinCommand::Finish(NodeId(4))).unwrap();
    assert!(admissions(&replica.rows).iter().map(|admission| admission.node.0).eq([5]));
}

#[test]
fn tokens_and_admissions_are_limited_and_spent_tokens_make_room() {
    let replica = &mut Replica::new(DOMAINS);
    assert!((0..TOKENS_MAX).all(|id| create(replica, id).is_ok()));
    assert_eq!(create(replica, TOKENS_MAX), Err(Reject::TooManyTokens));
    replica.at = LogTime(100);
    create(replica, TOKENS_MAX).unwrap();
    assert!((0..ADMISSIONS_MAX).all(|at| admit(replica, None, 1, &at.to_string()).is_ok()));
    assert_eq!(admit(replica, None, 1, "more"), Err(Reject::TooManyAdmissions));
}

#[test]
fn a_retried_admission_keeps_its_latest_keys_until_the_node_pins_one() {
    let replica = &mut Replica::new(DOMAINS);
    let claim = Claim { token: None, attempt: [1; 32], address: "a".into(), http: String::new() };
    let node = NodeId(4);
    for key in 1..=5 {
        let admit = JoinCommand::AdmitWithKey {
            claim: claim.clone(),
            above: NodeId(3),
            never_votes: true,
            key: [key].into(),
        };
        assert_eq!(replica.apply::<Joins>(&admit), Ok(Some(node)));
    }
    assert!(super::never_votes(&replica.rows, node));
    assert_eq!(super::pinned_keys(&replica.rows)[&node], [[2], [3], [4], [5]]);

    replica.apply::<Joins>(&JoinCommand::PinKey { node, key: [3].into() }).unwrap();
    assert_eq!(super::pinned_keys(&replica.rows)[&node], [[3]]);
}
