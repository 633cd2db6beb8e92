//! Tests of the names and roles that claims give.

use platform_http::oidc::Claims;
use serde_json::{Value, json};
use state_cluster::operators::Role;

use super::person::person;
use crate::config::{OidcConfig, RoleMembers};

/// These claims of the subject 7.
fn claims(others: &Value) -> Claims {
    let mut claims = others.as_object().unwrap().clone();
    claims.insert("sub".into(), "7".into());
    claims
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
    let with_flag = |flag: &Value| role(json!({ "email": "lead@example.org", "xms_edov": flag }));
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
fn the_role_of_a_subject_with_an_at_sign_depends_on_no_address() {
    let users = RoleMembers { admin: vec!["sub:ada@example.org".into()], ..RoleMembers::default() };
    let config = OidcConfig { users, ..config() };
    assert_eq!(person(&claims(&json!({ "realm.roles": [] })), &config).undecided_role, None);
}
