//! Tests of what is believed of a provider's answers.

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use jsonwebtoken::{Algorithm, EncodingKey, Header, jwk::Jwk};
use serde_json::{Value, json};

use crate::oidc::{
    Claims, Expected, Identity, Purpose, Ticket,
    claims::{add_user_info, check_claims, in_standard_form},
    names_person,
    provider::form_encoded,
    secure_url, verify_id_token,
};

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
    assert!(!is_accepted(Algorithm::HS256, &EncodingKey::from_secret(b"abc").unwrap()));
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

#[test]
fn claims_are_read_in_the_forms_of_common_providers() {
    for dated in [json!({ "exp": 1_000.5, "sub": 7 }), json!({ "exp": "1000" })] {
        assert_eq!(check_claims(&claims(&dated), EXPECTED), Ok(()), "{dated}");
    }

    let flags = claims(&json!({ "email": "a@example.org", "email_verified": null, "xms_edov": 1 }));
    assert_eq!(Identity::read(&flags, "groups").email, Some("a@example.org"));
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
    assert_eq!(Identity::read(&known, "groups").email, None);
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

#[test]
fn a_ticket_is_for_one_purpose() {
    let page = "https://stoa.example.org/";
    let (ticket, secret) = Ticket::issue(Purpose::Account, page).unwrap();
    let is_taken = |purpose| Ticket::presented(purpose, &secret, page, &ticket.state).is_ok();
    assert!(is_taken(Purpose::Account) && !is_taken(Purpose::Operator));
}

#[test]
fn a_listed_address_is_no_subject_and_a_listed_subject_is_no_address() {
    let ada = "ada@example.org";
    assert!(names_person(ada, "7", Some("Ada@example.org")));
    assert!(!names_person(ada, ada, None));

    assert!(names_person("7", "7", None));
    assert!(!names_person("7", "8", Some("7")));

    assert!(names_person("sub:ada@example.org", ada, None));
    assert!(!names_person("sub:ada@example.org", "7", Some(ada)));
}
