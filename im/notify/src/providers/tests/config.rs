//! Configuration, keys, and the life of the APNs token.

use std::{collections::BTreeSet, time::Duration};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use proto::time::LogTime;
use tempfile::NamedTempFile;

use super::{NOW, providers, setup};
use crate::providers::{ApnsConfig, Config, Providers, Setup, apns::token::Tokens};

/// A configuration with a new key, saved by an editor that adds a byte order mark.
fn apple() -> (Config, NamedTempFile) {
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
    let (file, der) = (NamedTempFile::new().unwrap(), STANDARD.encode(key.to_pkcs8v1().unwrap()));
    let label = "PRIVATE KEY-----";
    std::fs::write(&file, format!("\u{feff}-----BEGIN {label}\r\n{der}\r\n-----END {label}"))
        .unwrap();
    let apns = ApnsConfig {
        key_file: file.path().to_str().unwrap().into(),
        key_id: "key1234567".into(),
        team_id: "TEAM123456".into(),
        bundle_ids: vec!["org.example".into()],
        ..ApnsConfig::default()
    };
    (Config { apns, ..Config::default() }, file)
}

fn minute(n: u64) -> LogTime {
    NOW + Duration::from_mins(n)
}

#[test]
fn one_apns_token_lasts_fifty_minutes_through_changes_of_the_sender() {
    let (config, _file) = apple();
    let (mut stored, mut seen) = (None, BTreeSet::new());
    for n in 0..=100 {
        let sender = providers(&config);
        stored.iter().for_each(|token| sender.import_apns_token(token));
        stored = sender.apns_token(minute(n));
        seen.extend(stored.clone().map(|token| (token.issued_at, token.secret)));
    }
    assert!(seen.iter().map(|(at, _)| *at).eq([0, 50, 100].map(minute)));
}

#[test]
fn an_older_token_or_one_of_another_key_is_not_imported() {
    let ((config, _file), (other, _other_file)) = (apple(), apple());
    let sender = providers(&config);
    let own = sender.apns_token(minute(1));
    sender.import_apns_token(&providers(&config).apns_token(minute(0)).unwrap());
    sender.import_apns_token(&providers(&other).apns_token(minute(2)).unwrap());
    assert_eq!(sender.apns_token(minute(3)), own);
}

#[test]
fn a_token_that_apple_calls_expired_is_replaced_once_and_not_before_twenty_minutes() {
    let (config, _file) = apple();
    let tokens = Tokens::new(&config.apns).unwrap();
    let first = tokens.at(NOW).unwrap();
    assert!(!tokens.replace(&first, minute(19)));
    assert!(tokens.replace(&first, minute(20)));
    assert!(tokens.replace(&first, minute(45)));
    assert_eq!(tokens.export(minute(46)).unwrap().issued_at, minute(20));
}

#[test]
fn the_vapid_key_comes_from_the_seed_unless_one_is_configured() {
    let key = |config: &Config, seed| {
        let providers = Providers::new(config, &Setup { vapid_seed: [seed; 32], ..setup() });
        providers.unwrap().vapid_public_key().map(str::to_owned)
    };
    let mut config = Config::default();
    assert_eq!(key(&config, 1), key(&config, 1));
    assert_ne!(key(&config, 1), key(&config, 2));
    // The key pair of RFC 8291's receiver.
    config.web.vapid_key = "q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94".into();
    assert_eq!(key(&config, 1).unwrap(), super::P256DH);
    assert!(!format!("{config:?}").contains("q1dX"));
    config.web.enabled = false;
    assert_eq!(key(&config, 1), None);
}

#[test]
fn an_invalid_key_is_named_with_its_cause() {
    let (good, _file) = apple();
    let check = |message: &str, change: fn(&mut Config)| {
        let mut config = good.clone();
        change(&mut config);
        let error = config.check().unwrap_err().to_string();
        assert!(error.starts_with(message), "{error}");
    };
    check("push.apns.key_file is missing", |c| c.apns.key_file.clear());
    check("push.apns.key_file cannot be read", |c| c.apns.key_file.push('x'));
    check("push.apns.team_id is not 10", |c| c.apns.team_id.clear());
    check("push.apns.bundle_ids names no app", |c| c.apns.bundle_ids.clear());
    check("push.apns.url is empty", |c| c.apns.url = "".parse().unwrap());
    check("push.ca_file holds no certificate", |c| c.ca_file = c.apns.key_file.clone());
    check("push.fcm.service_account_file is not a service account's key", |c| {
        c.fcm.service_account_file = c.apns.key_file.clone();
    });
    check("push.web.vapid_key is not a private key", |c| c.web.vapid_key = super::P256DH.into());
    check("push.web.contact is neither", |c| c.web.contact = "mailto: <ada@example.org>".into());
    check("push.web.contact is neither", |c| c.web.contact = "https://localhost".into());
    for contact in ["ada@example.org", "MAILTO: ada@example.org", "https://example.org/help"] {
        let mut config = good.clone();
        config.web.contact = contact.into();
        config.check().unwrap();
    }
}
