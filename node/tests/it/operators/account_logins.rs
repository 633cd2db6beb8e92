//! Accounts that log in at the identity provider which operators use too.

use std::time::Duration;

use serde_json::{Value, json};

use super::provider::{Provider, parameter};
use crate::harness::{Client, Node, SignalSocket, pass, sign, simulate, skip, until};

const PATH: &str = "/v1/sessions/oidc";
const FINISH: &str = "/v1/sessions/oidc/finish";
const NOT_PERMITTED: u64 = 3007;
const DISABLED: u64 = 3003;
const SESSION_ENDED: u64 = 3004;

/// The configuration, with these keys that say who is admitted.
fn admitting(provider: &Provider, mut oidc: Value) -> Value {
    oidc["issuer"] = provider.issuer().into();
    oidc["client_id"] = "stoa".into();
    json!({ "chat": { "oidc": oidc } })
}

async fn visit(provider: &Provider, node: &Node, claims: Value) -> Value {
    let mut finish = provider.visit(node, PATH, claims).await;
    finish["device"] = "laptop".into();
    finish
}

/// The answer to the login of somebody with these claims.
async fn log_in(provider: &Provider, node: &Node, claims: Value) -> Value {
    node.anonymous().post(FINISH, visit(provider, node, claims).await).await.json
}

fn user_of(node: &Node, login: &Value) -> Client {
    node.anonymous().with_token(login["tokens"]["accessToken"].as_str().unwrap())
}

#[test]
fn an_account_belongs_to_its_subject_whatever_the_names_and_nodes() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let [one, two, three] =
            world.cluster(admitting(&provider, json!({ "everybody": true }))).await;
        one.import_accounts(&["ada"]).await;

        // Two tabs at once, each back at another node.
        let claims = json!({ "sub": "7", "preferred_username": "Ada", "name": " Ada\nKing " });
        let mut other = visit(&provider, &one, claims.clone()).await;
        other["device"] = "phone".into();
        let (first, second) = tokio::join!(
            two.anonymous().post(FINISH, visit(&provider, &one, claims).await).ok(),
            three.anonymous().post(FINISH, other).ok(),
        );
        assert_eq!([&first["tokens"]["user"], &second["tokens"]["user"]], ["ada2", "ada2"]);
        let profiles = user_of(&one, &first).get("/v1/profiles?users=ada2").ok().await;
        assert_eq!(profiles["profiles"][0]["name"], "Ada King");
        let refresh = json!({ "refreshToken": second["tokens"]["refreshToken"] });
        one.anonymous().post("/v1/sessions/refresh", refresh).ok().await;

        for (claims, user) in [
            (json!({ "sub": "7", "preferred_username": "ada" }), "ada2"),
            (json!({ "sub": "8", "preferred_username": "ada2" }), "ada22"),
            (json!({ "sub": "9", "email": "Bo.B@example.org", "email_verified": true }), "bo.b"),
            (json!({ "sub": "10", "given_name": "Łucja", "family_name": "Groß" }), "lucja.gross"),
            (json!({ "sub": "11", "name": "李".repeat(99) }), "user"),
            (json!({ "sub": "12", "preferred_username": "import" }), "import2"),
            (json!({ "sub": "prefixed", "preferred_username": "shop--eve" }), "shop.eve"),
        ] {
            assert_eq!(log_in(&provider, &two, claims).await["tokens"]["user"], user);
        }
    });
}

#[test]
fn groups_domains_and_users_admit_and_a_refusal_ends_earlier_logins() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let lists = json!({ "groups": ["staff"], "domains": ["example.org"], "users": ["guest"] });
        let node = world.node(admitting(&provider, lists)).await;
        let address = |email: &str, is_verified: bool| json!({ "sub": email, "email": email, "email_verified": is_verified });
        for (claims, code) in [
            (address("ada@Example.org", true), Value::Null),
            (json!({ "sub": "guest" }), Value::Null),
            (address("bob@example.org", false), json!(NOT_PERMITTED)),
            (address("bob@sub.example.org", true), json!(NOT_PERMITTED)),
            (json!({ "sub": "7", "preferred_username": "guest" }), json!(NOT_PERMITTED)),
        ] {
            assert_eq!(log_in(&provider, &node, claims.clone()).await["code"], code, "{claims}");
        }

        let member = json!({ "sub": "7", "groups": ["staff"] });
        let user = user_of(&node, &log_in(&provider, &node, member.clone()).await);
        let withheld = json!({ "sub": "7", "hasgroups": true });
        assert_eq!(log_in(&provider, &node, withheld).await["code"], 1023);
        user.get("/v1/conversations").ok().await;

        let stricter = admitting(&provider, json!({ "groups": ["heads"] }));
        assert_eq!(node.reload(stricter).await["restartRequired"], json!([]));
        assert_eq!(log_in(&provider, &node, member).await["code"], NOT_PERMITTED);
        assert_eq!(user.get("/v1/conversations").await.status, 401);
    });
}

#[test]
fn a_login_ends_after_its_hours_however_often_it_is_refreshed() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let config = admitting(&provider, json!({ "everybody": true, "session_h": 3 }));
        let node = world.node(config).await;
        let anybody = node.anonymous();
        let refresh = |tokens: &Value| {
            anybody.post("/v1/sessions/refresh", json!({ "refreshToken": tokens["refreshToken"] }))
        };
        let first = log_in(&provider, &node, json!({ "sub": "7" })).await["tokens"].take();
        node.import_accounts(&["bob"]).await;
        let bob = json!({ "user": "bob", "device": "laptop" });
        let of_bob = node.backend().post("/v1/sessions", bob).ok().await;

        skip(Duration::from_hours(2)).await;
        let second = refresh(&first).ok().await;
        skip(Duration::from_hours(2)).await;
        assert_eq!(refresh(&second).refused().await, (401, SESSION_ENDED));
        refresh(&of_bob).ok().await;
    });
}

async fn offline_provider() -> Provider {
    let provider = Provider::start().await;
    provider.grants.lock().extras.insert("scopes_supported", json!(["offline_access"]));
    provider
}

fn rechecking(provider: &Provider) -> Value {
    admitting(provider, json!({ "everybody": true }))
}

/// Lets a recheck fall due, and the leader look for it.
async fn next_hour() {
    skip(Duration::from_hours(1)).await;
    pass(Duration::from_secs(70)).await;
}

#[test]
fn a_login_outlasts_an_outage_of_the_provider_and_a_restart_and_ends_with_its_refusal() {
    simulate(async |world| {
        let provider = offline_provider().await;
        let node = world.node(rechecking(&provider)).await;
        let login = log_in(&provider, &node, json!({ "sub": "7" })).await;
        assert!(!login.to_string().contains("providers-secret"));
        let mut tokens = login["tokens"].clone();
        let mut refresh = async || {
            let body = json!({ "refreshToken": tokens["refreshToken"] });
            let answer = node.anonymous().post("/v1/sessions/refresh", body).await;
            tokens = answer.json;
            answer.status
        };

        for (is_down, issued) in [(false, 2), (true, 2), (false, 3)] {
            provider.grants.lock().is_down = is_down;
            next_hour().await;
            assert_eq!(provider.grants.lock().issued, issued);
            assert_eq!(refresh().await, 200);
        }
        node.restart().await;
        provider.grants.lock().valid.clear();
        next_hour().await;
        assert_eq!(refresh().await, 401);
    });
}

/// Renews a login's tokens in place, and returns the status.
async fn renew(node: &Node, tokens: &mut Value) -> u16 {
    let body = json!({ "refreshToken": tokens["refreshToken"] });
    let answer = node.anonymous().post("/v1/sessions/refresh", body).await;
    *tokens = answer.json;
    answer.status
}

#[test]
fn a_login_about_which_the_provider_cannot_be_asked_ends_after_twelve_hours() {
    for offline_access in [true, false] {
        simulate(async move |world| {
            let provider = Provider::start().await;
            let oidc = json!({ "everybody": true, "offline_access": offline_access });
            let node = world.node(admitting(&provider, oidc)).await;
            let mut tokens = log_in(&provider, &node, json!({ "sub": "7" })).await["tokens"].take();

            skip(Duration::from_hours(11)).await;
            assert_eq!(renew(&node, &mut tokens).await, 200);
            skip(Duration::from_hours(1)).await;
            assert_eq!(renew(&node, &mut tokens).await, 401);
        });
    }
}

#[test]
fn a_login_ends_twelve_hours_after_a_failing_provider_last_confirmed_it() {
    simulate(async |world| {
        let provider = offline_provider().await;
        let node = world.node(rechecking(&provider)).await;
        let mut tokens = log_in(&provider, &node, json!({ "sub": "7" })).await["tokens"].take();
        skip(Duration::from_hours(48)).await;
        next_hour().await;

        provider.grants.lock().is_down = true;
        skip(Duration::from_hours(10)).await;
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 200);
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 401);
    });
}

#[test]
fn a_provider_refuses_a_person_in_several_words_but_not_by_refusing_the_client() {
    for (error, status) in
        [("invalid_request", 401), ("interaction_required", 401), ("invalid_client", 200)]
    {
        simulate(async move |world| {
            let provider = offline_provider().await;
            let node = world.node(rechecking(&provider)).await;
            let mut tokens = log_in(&provider, &node, json!({ "sub": "7" })).await["tokens"].take();

            provider.grants.lock().refusal = Some(error);
            provider.grants.lock().valid.clear();
            next_hour().await;
            assert_eq!(renew(&node, &mut tokens).await, status, "{error}");
        });
    }
}

#[test]
fn a_login_ends_when_its_person_loses_the_group_that_admitted_them() {
    simulate(async |world| {
        let provider = offline_provider().await;
        let node = world.node(admitting(&provider, json!({ "groups": ["staff"] }))).await;
        let member = json!({ "sub": "7", "groups": ["staff"] });
        let mut tokens = log_in(&provider, &node, member.clone()).await["tokens"].take();

        provider.refresh_with(&member);
        skip(Duration::from_hours(48)).await;
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 200);

        let mut tokens = log_in(&provider, &node, member).await["tokens"].take();
        provider.refresh_with(&json!({ "sub": "7", "groups": ["alumni"] }));
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 401);
    });
}

#[test]
fn a_login_by_a_group_ends_after_twelve_hours_if_rechecks_do_not_tell_the_groups() {
    for refreshed in [
        None,
        Some(json!({ "sub": "7", "hasgroups": true })),
        Some(json!({ "sub": "somebody else", "groups": ["staff"] })),
    ] {
        simulate(async move |world| {
            let provider = offline_provider().await;
            let node = world.node(admitting(&provider, json!({ "groups": ["staff"] }))).await;
            let member = json!({ "sub": "7", "groups": ["staff"] });
            let mut tokens = log_in(&provider, &node, member).await["tokens"].take();
            if let Some(claims) = &refreshed {
                provider.refresh_with(claims);
            }

            skip(Duration::from_hours(10)).await;
            next_hour().await;
            assert_eq!(renew(&node, &mut tokens).await, 200, "{refreshed:?}");
            next_hour().await;
            assert_eq!(renew(&node, &mut tokens).await, 401, "{refreshed:?}");
        });
    }
}

#[test]
fn an_old_login_outlasts_rechecks_without_claims_until_twelve_hours_after_the_last_with_them() {
    simulate(async |world| {
        let provider = offline_provider().await;
        let node = world.node(admitting(&provider, json!({ "groups": ["staff"] }))).await;
        let member = json!({ "sub": "7", "groups": ["staff"] });
        let mut tokens = log_in(&provider, &node, member.clone()).await["tokens"].take();
        provider.refresh_with(&member);
        skip(Duration::from_hours(48)).await;
        next_hour().await;

        // Without its keys, the provider's ID tokens cannot be read.
        provider.grants.lock().extras.insert("keys", json!([]));
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 200);
        skip(Duration::from_hours(9)).await;
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 200);
        next_hour().await;
        assert_eq!(renew(&node, &mut tokens).await, 401);
    });
}

#[test]
fn a_refusal_spares_the_owners_meeting_which_a_revocation_ends() {
    simulate(async |world| {
        let provider = offline_provider().await;
        let mut config = rechecking(&provider);
        config["meetings"] = json!({ "owners": "all" });
        let node = world.node(config).await;
        let anybody = node.anonymous();
        let refresh = |tokens: &Value| {
            anybody.post("/v1/sessions/refresh", json!({ "refreshToken": tokens["refreshToken"] }))
        };
        let login = log_in(&provider, &node, json!({ "sub": "7" })).await;
        provider.grants.lock().valid.clear();
        skip(Duration::from_hours(1)).await;
        // Participants without media last a minute, in which the leader's next look must fall.
        pass(Duration::from_secs(20)).await;
        let tokens = refresh(&login["tokens"]).ok().await;

        let owner = user_of(&node, &json!({ "tokens": tokens }));
        let room = owner.post("/v1/owned-rooms", Value::Null).ok().await;
        let room = room["room"].as_str().unwrap();
        let entry = owner.post(&format!("/v1/owned-rooms/{room}/token"), Value::Null).ok().await;
        let _owner = SignalSocket::join(&node, entry["token"].as_str().unwrap()).await;
        let host = node.room_admin(room);
        let visitor = format!("/v1/rooms/{room}/visitors/guest");
        host.patch(&visitor, json!({ "admitted": true })).ok().await;
        let of_guest = json!({ "sub": "guest", "video": { "room": room, "roomJoin": true } });
        let guest = SignalSocket::join(&node, &sign(of_guest)).await;

        pass(Duration::from_secs(50)).await;
        assert_eq!(refresh(&tokens).refused().await, (401, SESSION_ENDED));
        let list = json!({ "room": room });
        let list = host.twirp("RoomService/ListParticipants", list).ok().await;
        assert_eq!(list["participants"].as_array().map(Vec::len), Some(2));

        owner.delete("/v1/sessions").ok().await;
        guest.told("leave", |_| true).await;
    });
}

#[test]
fn a_cluster_presents_each_token_once_and_none_after_a_logout() {
    simulate(async |world| {
        let provider = offline_provider().await;
        let [one, two, _] = world.cluster(rechecking(&provider)).await;
        let ada = log_in(&provider, &one, json!({ "sub": "7" })).await;
        let bob = log_in(&provider, &two, json!({ "sub": "8" })).await;
        user_of(&two, &bob).delete("/v1/sessions/current").ok().await;

        next_hour().await;
        assert_eq!(provider.grants.lock().valid, ["providers-secret-2", "providers-secret-3"]);
        let refresh = json!({ "refreshToken": ada["tokens"]["refreshToken"] });
        two.anonymous().post("/v1/sessions/refresh", refresh).ok().await;
    });
}

#[test]
fn a_token_that_ends_with_the_browsers_session_is_a_finding_and_logs_nobody_out() {
    simulate(async |world| {
        let provider = offline_provider().await;
        provider.grants.lock().extras.insert("refresh_expires_in", json!(1_800));
        let node = world.node(rechecking(&provider)).await;
        let is_found =
            async || node.operator().get("/v1/health").await.text().contains("oidcLoginsUnchecked");
        let login = log_in(&provider, &node, json!({ "sub": "7" })).await;
        provider.grants.lock().valid.clear();
        next_hour().await;
        assert!(is_found().await);
        let refresh = json!({ "refreshToken": login["tokens"]["refreshToken"] });
        node.anonymous().post("/v1/sessions/refresh", refresh).ok().await;

        provider.grants.lock().extras.insert("refresh_expires_in", json!(0));
        log_in(&provider, &node, json!({ "sub": "7" })).await;
        pass(Duration::from_secs(70)).await;
        assert!(!is_found().await);
    });
}

#[test]
fn offline_access_is_asked_for_by_default_if_offered_and_without_a_prompt_at_entra() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let node = world.node(rechecking(&provider)).await;
        let asked_by = async |node: &Node| {
            let start = json!({ "redirectUrl": "https://stoa.example.org/" });
            let started = node.anonymous().post(&format!("{PATH}/start"), start).ok().await;
            started["url"].as_str().unwrap().replace('?', "&")
        };
        for (name, value, expected) in [
            ("scopes_supported", json!(["openid"]), (false, None)),
            ("scopes_supported", json!(["offline_access"]), (true, Some("consent"))),
            ("cloud_instance_name", json!("microsoftonline.com"), (true, None)),
        ] {
            provider.grants.lock().extras.insert(name, value);
            let url = asked_by(&node).await;
            assert_eq!((url.contains("offline_access"), parameter(&url, "prompt")), expected);
        }

        node.write_config(admitting(
            &provider,
            json!({ "everybody": true, "offline_access": false }),
        ));
        node.restart().await;
        assert!(!asked_by(&node).await.contains("offline_access"));
    });
}

#[test]
fn the_sign_ins_of_an_operator_and_of_an_account_are_not_exchanged() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let mut config = provider.config(&json!({}), &json!({ "admin": ["7"] }));
        config["chat"] = admitting(&provider, json!({ "users": ["7"] }))["chat"].take();
        let node = world.node(config).await;
        let anybody = node.anonymous();

        let mut of_operator =
            provider.visit(&node, "/v1/console/oidc", json!({ "sub": "7" })).await;
        let of_account = provider.visit(&node, PATH, json!({ "sub": "7" })).await;
        let refusal = anybody.post("/v1/console/oidc/finish", of_account.clone()).refused().await;
        assert_eq!(refusal, (403, 1022));
        of_operator["device"] = "laptop".into();
        assert_eq!(anybody.post(FINISH, of_operator.clone()).refused().await, (403, 1022));

        // With the right ticket and state, the nonce still tells them apart.
        let mut mixed = visit(&provider, &node, json!({ "sub": "7" })).await;
        mixed["code"] = of_operator["code"].take();
        assert_eq!(anybody.post(FINISH, mixed).refused().await, (502, 1023));
        let login = log_in(&provider, &node, json!({ "sub": "7" })).await;
        assert_eq!(user_of(&node, &login).get("/v1/operators").await.status, 401);
    });
}

#[test]
fn a_bound_account_gets_no_password_stays_out_when_disabled_and_is_exported_and_erased() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let node = world.node(admitting(&provider, json!({ "everybody": true }))).await;
        let claims = json!({ "sub": "subject-7", "preferred_username": "ada" });
        let ada = user_of(&node, &log_in(&provider, &node, claims.clone()).await);
        let [bob] = node.enroll(["bob"]).await;

        assert_eq!(ada.get("/v1/accounts/ada/oidc").ok().await["subject"], "subject-7");
        assert_eq!(bob.get("/v1/accounts/ada/oidc").await.status, 403);
        assert_eq!(bob.get("/v1/accounts/bob/oidc").ok().await, json!({}));
        let password = json!({ "newPassword": "correct horse" });
        let refusal = ada.put("/v1/accounts/ada/password", password).refused().await;
        assert_eq!(refusal, (403, NOT_PERMITTED));

        ada.post("/v1/accounts/ada/export", json!({})).await;
        let url = until("the export", async || {
            ada.get("/v1/accounts/ada/export").ok().await["url"].as_str().map(str::to_owned)
        });
        assert!(node.anonymous().get(&url.await).await.text().contains("subject-7"));

        let backend = node.backend();
        backend.patch("/v1/accounts/ada/state", json!({ "disabled": true })).ok().await;
        let refusal = log_in(&provider, &node, claims.clone()).await;
        assert_eq!(refusal["code"], DISABLED);

        backend.delete("/v1/accounts/ada?erase=true").ok().await;
        let again = log_in(&provider, &node, claims).await;
        assert_eq!((&again["tokens"]["user"], &again["created"]), (&json!("ada2"), &json!(true)));
    });
}
