//! Wrong passwords, wrong input, and an identity provider that fails.

use futures_util::future::join_all;
use serde_json::json;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpListener,
};

use super::{add_operator, installer, read_audit_log, try_password};
use crate::harness::{Answer, SECOND, StandIn, World, pass, simulate};

#[test]
fn wrong_passwords_are_throttled_alike_for_known_and_unknown_names() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        add_operator(&node, "guessed", "viewer").await;
        let guess = async |name| try_password(&node, name, "a wrong guess").await.status;

        for name in ["guessed", "a-password-in-the-wrong-field"] {
            let mut statuses = join_all([name; 7].map(guess)).await;
            statuses.sort_unstable();
            assert_eq!(statuses, [401, 401, 401, 401, 401, 429, 429]);
        }

        let failed = read_audit_log(&node, "kind=anonymous").await;
        let actors: Vec<_> = failed.iter().map(|entry| entry["actor"].as_str()).collect();
        assert_eq!(actors, [[None; 5], [Some("guessed"); 5]].concat());

        // Five a minute are one in twelve seconds.
        pass(11 * SECOND).await;
        assert_eq!(guess("guessed").await, 429);
        pass(2 * SECOND).await;
        assert_eq!(guess("guessed").await, 401);
    });
}

#[test]
fn a_new_operator_needs_node_admin_and_bad_input_names_its_field() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let valid = json!({ "name": "new", "role": "viewer", "password": "long enough" });

        for (field, value, cause) in [
            ("role", "root", "role: "),
            ("name", "two words", "name: "),
            ("password", "short", "shorter than 8"),
        ] {
            let mut operator = valid.clone();
            operator[field] = value.into();
            let refusal = installer(&node).post("/v1/operators", operator).await;
            assert_eq!(refusal.status, 400);
            assert!(refusal.json["detail"].as_str().unwrap().contains(cause), "{refusal:?}");
        }
        assert_eq!(node.backend().post("/v1/operators", valid).refused().await, (403, 1006));
    });
}

#[test]
fn a_refusal_before_the_body_keeps_its_connection_or_says_that_it_ends() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let head = "POST /twirp/livekit.RoomService/ListRooms HTTP/1.1\r\nhost: stoa\r\n";
        let next = "{}GET /healthz HTTP/1.1\r\nhost: stoa\r\nconnection: close\r\n\r\n";

        for (headers, is_kept) in [
            ("content-length: 2", true),
            ("content-length: 2", false),
            ("content-length: 900000000", false),
            ("content-length: 2\r\nexpect: 100-continue", false),
        ] {
            let mut connection = node.anonymous().connect().unwrap();
            connection.write_all(format!("{head}{headers}\r\n\r\n").as_bytes()).await.unwrap();
            if is_kept {
                pass(SECOND).await;
                connection.write_all(next.as_bytes()).await.unwrap();
            }

            let mut answers = String::new();
            connection.read_to_string(&mut answers).await.unwrap();
            let (refusal, rest) = answers.split_once("\r\n\r\n").unwrap();
            assert!(refusal.starts_with("HTTP/1.1 401"), "{answers}");
            assert_eq!(refusal.contains("connection: close"), !is_kept, "{answers}");
            assert_eq!(rest.contains("HTTP/1.1 200"), is_kept, "{answers}");
        }
    });
}

/// Starts a node with a provider, and returns why no sign-in starts there.
async fn failure_with(world: &World, issuer: &str) -> String {
    let oidc = json!({
        "issuer": issuer,
        "client_id": "console",
        "client_secret": "the console's secret",
        "users": { "admin": ["head@example.org"] },
    });
    let node = world.node(json!({ "operators": { "oidc": oidc } })).await;

    let start = json!({ "redirectUrl": "https://stoa.example.org/console" });
    let refusal = node.anonymous().post("/v1/console/oidc/start", start).await;
    assert_eq!((refusal.status, &refusal.json["code"]), (502, &json!(1023)), "{refusal:?}");
    refusal.json["detail"].as_str().unwrap().to_owned()
}

#[test]
fn a_provider_that_is_gone_is_named_as_the_cause() {
    simulate(async |world| {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}", listener.local_addr().unwrap());
        // It hangs up on everybody.
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });

        let cause = failure_with(world, &issuer).await;
        assert!(cause.contains("metadata cannot be reached"), "{cause}");
    });
}

#[test]
fn a_provider_with_another_issuer_is_named_as_the_cause() {
    simulate(async |world| {
        let provider = StandIn::start(|call| {
            let issuer = format!("http://{}", call.headers["host"].to_str().unwrap());
            Answer::json(json!({
                "issuer": issuer,
                "authorization_endpoint": format!("{issuer}/auth"),
                "token_endpoint": format!("{issuer}/token"),
                "jwks_uri": format!("{issuer}/jwks"),
            }))
        })
        .await;

        let cause = failure_with(world, &format!("{}/", provider.url())).await;
        assert!(cause.contains("issuer is"), "{cause}");
    });
}
