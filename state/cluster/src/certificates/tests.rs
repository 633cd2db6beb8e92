//! Tests of replacement and limits.

use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::*;

fn store(replica: &mut Replica, domain: &str, key: u8, replaces: Option<u8>, expires_at: u64) {
    let certificate = Certificate {
        subject: Subject { directory: "https://ca.test".into(), domains: vec![domain.into()] },
        chain: String::new(),
        key: KeyId([key; 32]),
        account: KeyId([0; 32]),
        issued_at: replica.at,
        expires_at: LogTime(expires_at),
    };
    let replaces = replaces.map(|key| KeyId([key; 32]));
    replica.apply::<Certificates>(&CertificateCommand::Store { certificate, replaces }).unwrap();
}

#[test]
fn a_late_orderer_does_not_undo_a_renewal() {
    let mut replica = Replica::new(DOMAINS);
    for (key, replaces, current) in [(1, None, 1), (2, Some(1), 2), (1, None, 2), (3, Some(1), 2)] {
        store(&mut replica, "a.test", key, replaces, 10);
        assert_eq!(all(&replica.rows)[0].key, KeyId([current; 32]));
    }
}

#[test]
fn expired_certificates_and_those_beyond_the_limit_are_forgotten() {
    let mut replica = Replica::new(DOMAINS);
    for number in 1..=CERTIFICATES_MAX as u64 + 1 {
        store(&mut replica, &format!("{number}.test"), 1, None, number);
    }
    assert_eq!(all(&replica.rows).last().unwrap().expires_at, LogTime(2));
    replica.at = LogTime(1_000);
    store(&mut replica, "a.test", 1, None, 2_000);
    assert_eq!(all(&replica.rows).len(), 1);
}
