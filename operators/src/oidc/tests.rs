//! Tests of what is believed of a provider's answers.

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use jsonwebtoken::{Algorithm, EncodingKey, Header, jwk::Jwk};
use serde_json::{Value, json};
use state_operators::operators::Role;

use super::{
    Claims, Expected,
    claims::{add_user_info, check_claims, in_standard_form, person},
    provider::form_encoded,
    verify_id_token,
};
use crate::config::{OidcConfig, RoleMembers, secure_url};

const EXPECTED: Expected<'static> =
    Expected { issuer: "https://id.example.org", client_id: "stoa", nonce: "once", now_s: 1_000 };

/// Valid claims, with these changed.
fn claims(changes: &Value) -> Claims {
    let valid =
        json!({ "iss": EXPECTED.issuer, "aud": "stoa", "nonce": "once", "exp": 1_000, "sub": "7" });
    let mut claims = valid.as_object().unwrap().clone();
    claims.extend(changes.as_object().unwrap().clone());
    in_standard_form(claims)
}

fn new_key() -> EncodingKey {
    let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
    EncodingKey::from_ec_der(pair.to_pkcs8v1().unwrap().as_ref())
}

#[test]
fn only_a_private_key_of_the_provider_signs_an_id_token() {
    let key = new_key();
    let public = Jwk::from_encoding_key(&key, Algorithm::ES256).unwrap();
    let keys = [json!({ "kty": "new" }), json!({ "kty": "oct", "k": "YWJj" }), json!(public)];
    let is_accepted = |algorithm, key: &EncodingKey| {
        let token = jsonwebtoken::encode(&Header::new(algorithm), &claims(&json!({})), key);
        verify_id_token(&token.unwrap(), &keys, EXPECTED).is_ok()
    };

    assert!(is_accepted(Algorithm::ES256, &key));
    assert!(!is_accepted(Algorithm::ES256, &new_key()));
    assert!(!is_accepted(Algorithm::HS256, &EncodingKey::from_secret(b"abc")));
}

#[test]
fn an_id_token_is_for_one_issuer_client_sign_in_and_time() {
    for right in [json!({ "aud": ["stoa"] }), json!({ "aud": ["other", "stoa"], "azp": "stoa" })] {
        assert_eq!(check_claims(&claims(&right), EXPECTED), Ok(()), "{right}");
    }
    for wrong in [
        json!({ "iss": "https://id.example.org/" }),
        json!({ "aud": ["other"] }),
        json!({ "aud": ["other", "stoa"] }),
        json!({ "azp": "other" }),
        json!({ "nonce": "twice" }),
        json!({ "nonce": null }),
        json!({ "exp": 900 }),
        json!({ "exp": null }),
        json!({ "sub": "" }),
    ] {
        assert!(check_claims(&claims(&wrong), EXPECTED).is_err(), "{wrong}");
    }
}

fn config() -> OidcConfig {
    OidcConfig {
        groups_claim: "realm.roles".into(),
        groups: RoleMembers { moderator: vec!["support".into()], ..RoleMembers::default() },
        users: RoleMembers { admin: vec!["Lead@example.org".into()], ..RoleMembers::default() },
        ..OidcConfig::default()
    }
}

#[test]
fn the_highest_role_counts_and_an_unverified_address_gives_none() {
    let email = "lead@example.org";
    for (changes, name, role) in [
        (
            json!({ "email": email, "email_verified": true, "realm.roles": "support" }),
            email,
            Some(Role::Admin),
        ),
        (json!({ "email": email, "email_verified": false }), "7", None),
        (json!({ "email": email, "xms_edov": true }), email, Some(Role::Admin)),
        (json!({ "email": email, "xms_edov": true, "email_verified": false }), "7", None),
        (json!({ "email": email, "preferred_username": email }), "lead_example.org", None),
        (json!({ "realm": { "roles": ["staff", "support"] } }), "7", Some(Role::Moderator)),
    ] {
        let person = person(&claims(&changes), &config());
        assert_eq!((person.name.as_str(), person.role), (name, role), "{changes}");
    }
}

#[test]
fn claims_count_in_the_forms_of_common_providers_and_doubtful_ones_give_nothing() {
    let role = |changes: Value| person(&claims(&changes), &config()).role;
    let with_flag = |flag: &Value| {
        role(json!({ "email": "lead@example.org", "email_verified": null, "xms_edov": flag }))
    };
    for flag in [json!("1"), json!(1), json!("True")] {
        assert_eq!(with_flag(&flag), Some(Role::Admin), "{flag}");
    }
    for flag in [json!("0"), json!(2), json!("false"), json!([true])] {
        assert_eq!(with_flag(&flag), None, "{flag}");
    }

    let by_organisation = json!({ "realm.roles": { "support": { "17": "example.org" } } });
    assert_eq!(role(by_organisation), Some(Role::Moderator));
    for groups in [json!({ "support": false }), json!("staff,support"), json!([["support"]])] {
        assert_eq!(role(json!({ "realm.roles": groups })), None, "{groups}");
    }
    for dated in [json!({ "exp": 1_000.5, "sub": 7 }), json!({ "exp": "1000" })] {
        assert_eq!(check_claims(&claims(&dated), EXPECTED), Ok(()), "{dated}");
    }
}

#[test]
fn user_info_counts_for_its_own_subject_and_address() {
    let mut known = claims(&json!({ "email": "lead@example.org" }));
    add_user_info(&mut known, claims(&json!({ "sub": "8", "groups": ["admins"] })));
    add_user_info(
        &mut known,
        claims(&json!({ "email": "own@example.org", "email_verified": true })),
    );
    assert_eq!(known, claims(&json!({ "email": "lead@example.org" })));
}

#[test]
fn a_flag_of_the_id_token_does_not_verify_an_address_of_user_info() {
    let mut known = claims(&json!({ "email_verified": true }));
    add_user_info(&mut known, claims(&json!({ "email": "lead@example.org" })));
    assert_eq!(person(&known, &config()).role, None);
}

#[test]
fn a_claim_that_is_left_out_leaves_its_roles_undecided() {
    for (changes, role) in [
        (json!({ "realm.roles": [] }), Some(Role::Admin)),
        (json!({ "email_verified": false }), Some(Role::Moderator)),
        (json!({ "email_verified": false, "realm.roles": [] }), None),
    ] {
        assert_eq!(person(&claims(&changes), &config()).undecided_role, role, "{changes}");
    }
}

#[test]
fn a_secret_is_encoded_as_in_a_form_but_keeps_its_tildes() {
    assert_eq!(form_encoded("a~b.c_d-e +%7E"), "a~b.c_d-e+%2B%257E");
}

#[test]
fn plain_http_is_for_this_machine_only() {
    for url in ["https://id.example.org", "http://localhost:8080", "http://[::1]/realm"] {
        assert!(secure_url(url).is_some(), "{url}");
    }
    for url in ["http://id.example.org", "javascript://localhost/", "id.example.org", ""] {
        assert!(secure_url(url).is_none(), "{url}");
    }
}
