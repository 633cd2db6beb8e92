//! Tests of logins that race for one person or one name, and of other ways into their account.

use proto::im::{Platform, SessionId, account::RefreshHash};
use state_machine::testing::Replica;

use super::*;
use crate::{
    sms::{
        Digest, Sms, SmsCommand,
        phones::{Authority, Binding, NewPhone},
    },
    test_domains::DOMAINS,
};

fn sign_up(replica: &mut Replica, subject: &str, user: &str) -> Result<u32, ErrorCode> {
    let command = OidcCommand::LogIn {
        person: OidcSubject { issuer: "https://id".into(), subject: subject.into() },
        user: user.parse().unwrap(),
        login: Login {
            device: "laptop".parse().unwrap(),
            session: SessionId(1),
            platform: Platform::Web,
            name: String::new(),
            refresh: RefreshHash([1; 32]),
            expires_at: LogTime(u64::MAX),
        },
        sign_up: Some((ClientKey::default(), Box::default())),
    };
    replica.apply::<OidcBindings>(&command).map_err(|refusal| refusal.code)
}

#[test]
fn a_person_gets_one_account_and_an_account_one_person() {
    let mut replica = Replica::new(DOMAINS);
    assert_eq!(sign_up(&mut replica, "7", "ada"), Ok(0));
    assert_eq!(sign_up(&mut replica, "7", "ada"), Ok(0), "a repetition is harmless");

    let rows = replica.rows.clone();
    assert_eq!(sign_up(&mut replica, "7", "ada2"), Err(ErrorCode::AccountExists));
    assert_eq!(sign_up(&mut replica, "8", "ada"), Err(ErrorCode::AccountExists));
    assert_eq!(replica.rows, rows);
}

#[test]
fn only_a_back_end_gives_a_bound_account_a_phone_number() {
    let mut replica = Replica::new(DOMAINS);
    sign_up(&mut replica, "7", "ada").unwrap();
    let mut bind = |authority| {
        let digest = Digest([1; 16]);
        let phone = NewPhone { number: digest, suffix: digest, sealed: Vec::new(), secret: digest };
        let binding = Binding { user: "ada".parse().unwrap(), phone, authority };
        let outcome = replica.apply::<Sms>(&SmsCommand::Bind(Box::new(binding)));
        outcome.map(drop).map_err(|refusal| refusal.code)
    };

    assert_eq!(bind(Authority::Codes { new: None, old: None }), Err(ErrorCode::ChatNotPermitted));
    assert_eq!(bind(Authority::Backend), Ok(()));
}
