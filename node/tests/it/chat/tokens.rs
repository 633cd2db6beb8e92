//! Tokens that are not good, or not for this.

use std::fs;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::{Value, json};

use super::support::{connect_request, holder, log_in, refresh, string};
use crate::harness::{
    API_SECRET, Answer, ChatSocket, Node, StandIn, claims_of, join_token, now_ms, sign, simulate,
};

fn encode(part: &Value) -> String {
    URL_SAFE_NO_PAD.encode(part.to_string())
}

/// A token with good claims for Ada, and this header and signature.
fn signed_with(header: &Header, secret: &str) -> String {
    let claims = claims_of(&sign(json!({ "sub": "ada", "im": true })));
    jsonwebtoken::encode(header, &claims, &EncodingKey::from_secret(secret.as_bytes()).unwrap())
        .unwrap()
}

/// Checks that a token reads nothing, creates nothing and opens no socket.
async fn assert_opens_nothing(node: &Node, what: &str, token: &str) {
    let caller = node.anonymous().with_token(token);
    let import = json!({ "accounts": [{ "user": "mallory" }] });
    for request in [caller.get("/v1/account"), caller.post("/v1/accounts/import", import)] {
        let response = request.await;
        // 400: a good token that names nobody.
        assert!([400, 401, 403, 404].contains(&response.status), "a token {what}: {response:?}");
    }
    assert_eq!(node.backend().get("/v1/accounts/mallory").await.status, 404);

    let socket = ChatSocket::open(&caller).await;
    socket.tell(connect_request(&caller)).await;
    let code = socket.closed().await;
    assert!([4401, 4403].contains(&code), "a token {what}: {code}");
}

#[test]
fn tokens_with_a_bad_signature_open_nothing_and_name_no_key_of_their_own() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada] = node.enroll(["ada"]).await;
        let key_server = StandIn::start(|_| Answer::status(404)).await;
        let key_file = world.folder().join("key");
        fs::write(&key_file, "own key").unwrap();
        let own_key = Header {
            kid: Some(key_file.display().to_string()),
            jku: Some(key_server.url().to_owned()),
            ..Header::default()
        };
        let claims = encode(&claims_of(&ada.token().unwrap()));

        for (what, token) in [
            ("of another secret", signed_with(&Header::default(), "another secret")),
            ("unsigned", format!("{}.{claims}.", encode(&json!({ "alg": "none", "typ": "JWT" })))),
            ("of another algorithm", signed_with(&Header::new(Algorithm::HS512), API_SECRET)),
            ("that names a key", signed_with(&own_key, "own key")),
            ("that is nothing", "nonsense".to_owned()),
            ("that is very long", format!("{}.b.c", "a".repeat(7_000))),
        ] {
            assert_opens_nothing(&node, what, &token).await;
        }
        assert!(key_server.calls().is_empty());
    });
}

#[test]
fn tokens_with_bad_claims_open_nothing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada"]).await;
        let now_s = now_ms() / 1_000;
        let closed_call = json!({ "roomJoin": false, "room": "call" });

        for (what, claims) in [
            ("expired", json!({ "sub": "ada", "im": true, "exp": now_s - 3_600 })),
            ("without end", json!({ "sub": "ada", "im": true, "exp": null })),
            ("not valid yet", json!({ "sub": "ada", "im": true, "nbf": now_s + 3_600 })),
            ("of an unknown key", json!({ "sub": "ada", "im": true, "iss": "nobody" })),
            ("without a subject", json!({ "im": true })),
            ("not for chat", json!({ "sub": "ada" })),
            ("of a call that may not be joined", json!({ "sub": "ada", "video": closed_call })),
            ("without an account", json!({ "sub": "eve", "im": true })),
        ] {
            assert_opens_nothing(&node, what, &sign(claims)).await;
        }
    });
}

#[test]
fn the_tokens_of_a_login_open_nothing_once_they_are_changed_and_never_reach_the_log() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada", "bob"]).await;
        let login = log_in(&node, "ada", "phone").await;
        let token = string(&login["accessToken"]);
        let refresh_token = string(&login["refreshToken"]);
        let (header, _) = token.split_once('.').unwrap();
        let (_, signature) = token.rsplit_once('.').unwrap();
        let with_claim = |name: &str, value: Value| {
            let mut claims = claims_of(token);
            claims[name] = value;
            format!("{header}.{}.{signature}", encode(&claims))
        };

        assert_opens_nothing(&node, "for another", &with_claim("sub", "bob".into())).await;
        assert_opens_nothing(&node, "raised", &with_claim("imAdmin", true.into())).await;
        assert_opens_nothing(&node, "cut", &token[..token.len() - 4]).await;
        assert_opens_nothing(&node, "for refreshing", refresh_token).await;

        ChatSocket::connect(&holder(&node, &login), "phone").await;
        refresh(&node, &login).ok().await;
        assert!(!world.log().contains(signature) && !world.log().contains(refresh_token));
    });
}

#[test]
fn the_token_of_a_call_opens_nothing_of_the_account_of_the_same_name() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada"]).await;
        let participant = node.anonymous().with_token(&join_token("call", "ada"));
        let guest = ChatSocket::connect(&participant, "phone").await;

        guest.ok(json!({ "liveJoin": { "room": "call" } })).await;
        let elsewhere = guest.refused(json!({ "liveJoin": { "room": "other" } })).await;
        assert_eq!(elsewhere["name"], "WrongRoom");
        assert_eq!(guest.refused(json!({ "sync": {} })).await["name"], "GrantMissing");
    });
}

#[test]
fn a_session_is_resumed_neither_by_another_user_nor_after_its_login_has_ended() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [_, bob] = node.enroll(["ada", "bob"]).await;
        let ada = holder(&node, &log_in(&node, "ada", "phone").await);
        let phone = ChatSocket::open(&ada).await;
        let session = phone.ok(connect_request(&ada)).await["session"].take();
        let resume = |user| {
            let mut request = connect_request(user);
            request["connect"]["resume"] = json!({ "session": session, "push": "0" });
            request
        };

        let bobs_phone = ChatSocket::open(&bob).await;
        assert_eq!(bobs_phone.ok(resume(&bob)).await["resumed"], Value::Null);

        ada.delete("/v1/sessions/current").ok().await;
        assert_eq!(phone.closed().await, 4401);
        let again = ChatSocket::open(&ada).await;
        again.tell(resume(&ada)).await;
        assert_eq!(again.closed().await, 4401);
    });
}
