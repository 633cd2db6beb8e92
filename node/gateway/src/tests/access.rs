//! Tests of who is accepted where, and of each protocol's refusals.

use axum::{Router, body::Body, http::Request, routing::get};
use cluster_http::{Authenticator, Caller};
use platform_auth::Keys;
use proto::{
    error::ErrorCode,
    room::{
        RoomCommand,
        command::{RevokedTokens, RoomAction},
    },
};
use serde_json::{Value, json};
use state_machine::rooms::Rooms;
use tower::ServiceExt as _;

use crate::testing::{self, KEY, NOW_S};

/// Statuses for the tokens of [`tokens`]. An accepted request may still fail: here with 404, 415
/// or, since the node has stopped, 503.
const ACCESS: [(&str, [u16; 7]); 14] = [
    ("GET /rtc/validate", [503, 401, 401, 401, 401, 401, 401]),
    ("POST /whip/hall", [415, 403, 403, 403, 403, 403, 403]),
    ("POST /whep/hall", [415, 403, 403, 403, 403, 403, 403]),
    ("DELETE /whip/hall/session", [404, 404, 404, 404, 404, 404, 404]),
    ("POST /twirp/livekit.RoomService/ListParticipants", [401, 503, 401, 401, 401, 503, 401]),
    ("POST /twirp/livekit.RoomService/ListRooms", [401, 503, 503, 401, 401, 401, 401]),
    ("POST /twirp/livekit.Egress/ListEgress", [401, 200, 200, 200, 200, 401, 401]),
    ("POST /twirp/livekit.Ingress/ListIngress", [401, 200, 200, 401, 200, 401, 401]),
    ("GET /v1/rooms/hall/egress", [403, 404, 403, 404, 404, 403, 403]),
    ("GET /v1/streams", [403, 200, 200, 200, 200, 403, 403]),
    ("GET /v1/rooms/hall/ingress", [403, 200, 403, 403, 200, 403, 403]),
    ("GET /v1/rooms/hall/audience", [200, 200, 403, 200, 403, 403, 403]),
    ("POST /v1/rooms/hall/invitations", [403, 400, 403, 403, 403, 400, 403]),
    ("GET /v1/groups", [403, 403, 403, 403, 403, 403, 503]),
];

fn tokens() -> [String; 7] {
    [
        testing::joiner("ada", "hall"),
        testing::administrator("hall"),
        testing::administrator("yard"),
        testing::recorder(Some("hall")),
        testing::recorder(None),
        sign(
            &testing::keys(),
            json!({"exp": NOW_S, "nodeAdmin": true, "video": {"roomAdmin": true}}),
        ),
        sign(&testing::keys(), json!({"exp": NOW_S, "imAdmin": true})),
    ]
}

fn sign(keys: &Keys, claims: Value) -> String {
    keys.sign(Some(KEY), &serde_json::from_value(claims).unwrap()).unwrap()
}

async fn router() -> Router {
    testing::serve(testing::config()).await.gateway.router(Router::new())
}

async fn send(router: &Router, line: &str, authorization: &str, body: &str) -> (u16, String) {
    let (method, uri) = line.split_once(' ').unwrap();
    let mut request = Request::builder().method(method).uri(uri);
    if !authorization.is_empty() {
        request = request.header("authorization", authorization);
    }
    let request =
        request.header("content-type", "application/json").body(Body::from(body.to_owned()));
    let response = router.clone().oneshot(request.unwrap()).await.unwrap();
    let status = response.status().as_u16();
    let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
    (status, String::from_utf8(body.into()).unwrap())
}

#[tokio::test]
async fn each_endpoint_accepts_its_grants_in_the_header_or_the_query() {
    let router = router().await;
    for (line, statuses) in ACCESS {
        let body = if line.ends_with("Participants") { r#"{"room":"hall"}"# } else { "{}" };
        for (column, (token, expected)) in tokens().iter().zip(statuses).enumerate() {
            for (line, header) in [
                (format!("{line}?access_token=ignored"), format!("Bearer {token}")),
                (line.to_owned(), format!("bearer  {token}")),
                (format!("{line}?access_token={token}"), "Basic YQ==".to_owned()),
            ] {
                let (status, answer) = send(&router, &line, &header, body).await;
                assert_eq!(status, expected, "{line}, token {column}: {answer}");
            }
        }
    }
}

#[tokio::test]
async fn an_invalid_token_is_refused_in_the_form_of_each_protocol() {
    let router = router().await;
    let expired = sign(&testing::keys(), json!({"exp": NOW_S - 600}));
    let forged = sign(&Keys::from_iter([(KEY, "another secret")]), json!({"exp": NOW_S}));
    for (token, code, text) in [
        (None, ErrorCode::TokenMissing, "no access token was sent"),
        (
            Some("word"),
            ErrorCode::TokenMalformed,
            "invalid token: not a signed JWT of at most 1 MiB",
        ),
        (Some(&expired), ErrorCode::TokenExpired, "invalid token: it has expired"),
        (
            Some(&forged),
            ErrorCode::TokenForged,
            "invalid token: the signature does not match its API key",
        ),
    ] {
        let header = token.map(|token| format!("Bearer {token}")).unwrap_or_default();
        for (line, _) in ACCESS {
            let (status, answer) = send(&router, line, &header, "{}").await;
            assert_eq!(status, 401, "{line}: {answer}");
            let json: Value = serde_json::from_str(&answer).unwrap_or_default();
            if line.contains("/rtc") {
                assert_eq!(answer, format!("{text} [{code}]"));
            } else if line.contains("/twirp") {
                let meta = json!({"code": code.number().to_string(), "name": code.name()});
                assert_eq!(json, json!({"code": "unauthenticated", "msg": text, "meta": meta}));
            } else {
                assert!(json["code"] == code.number() && json["detail"] == text, "{line}: {json}");
            }
        }
    }
}

#[tokio::test]
async fn routers_for_operators_take_the_bearer_header_only() {
    let router = Router::new()
        .route("/nodes", get(async |caller: Caller| caller.require_node_admin()))
        .route("/recordings", get(async |caller: Caller| caller.require_record_all()))
        .with_state(Authenticator::new(
            testing::keys(),
            testing::serve(testing::config()).await.log,
        ));
    for (line, statuses) in [
        ("GET /nodes", [403, 403, 403, 403, 403, 200, 403]),
        ("GET /recordings", [403, 403, 403, 403, 200, 403, 403]),
    ] {
        for (token, expected) in tokens().iter().zip(statuses) {
            assert_eq!(send(&router, line, &format!("Bearer {token}"), "").await.0, expected);
            assert_eq!(send(&router, &format!("{line}?access_token={token}"), "", "").await.0, 401);
        }
    }
}

#[tokio::test]
async fn a_stream_key_opens_whip_for_its_room_while_its_ingress_is_enabled() {
    let (router, admin) = (router().await, format!("Bearer {}", testing::administrator("hall")));
    let (status, made) =
        send(&router, "POST /v1/rooms/hall/ingress", &admin, r#"{"input":"whip"}"#).await;
    assert_eq!(status, 201, "{made}");
    let made: Value = serde_json::from_str(&made).unwrap();
    let key = format!("Bearer {}", made["streamKey"].as_str().unwrap());
    for (line, expected) in [
        ("POST /whip/hall", 415),
        ("POST /whip/yard", 403),
        ("POST /whep/hall", 403),
        ("GET /v1/rooms/hall/audience", 401),
    ] {
        assert_eq!(send(&router, line, &key, "").await.0, expected, "{line}");
    }
    let change = format!("PATCH /v1/rooms/hall/ingress/{}", made["id"].as_str().unwrap());
    assert_eq!(send(&router, &change, &admin, r#"{"enabled":false}"#).await.0, 200);
    assert_eq!(send(&router, "POST /whip/hall", &key, "").await.0, 401);
}

#[test]
fn a_join_token_gives_access_to_its_room() {
    let callers = tokens().map(|token| Caller(testing::keys().verify(&token, NOW_S).unwrap()));
    let accepted = |room: &str| {
        callers.each_ref().map(|caller| caller.require_room_access(&room.into()).is_ok())
    };
    assert_eq!(accepted("hall"), [true, true, false, false, false, true, false]);
    assert_eq!(accepted("yard"), [false, false, true, false, false, true, false]);
}

#[tokio::test]
async fn a_revocation_ends_every_token_of_the_identity_for_the_room_but_a_viewers_pass() {
    let log = testing::serve(testing::config()).await.log;
    let tokens = RevokedTokens { issued_before_s: NOW_S, undated_until_s: u64::MAX };
    let action = RoomAction::Revoke { identity: "ada".into(), tokens };
    log.submit::<Rooms>(&RoomCommand { room: "hall".into(), action }).await.unwrap();

    let authenticator = Authenticator::new(testing::keys(), log);
    for (video, watches, is_accepted) in [
        (json!({"room": "hall", "roomJoin": true}), false, false),
        (json!({"room": "hall", "roomAdmin": true}), false, false),
        (json!({"room": "hall", "roomRecord": true}), true, false),
        (json!({"room": "hall"}), true, true),
        (json!({"room": "yard", "roomJoin": true}), false, true),
    ] {
        let claims = json!({"sub": "ada", "exp": NOW_S, "video": video, "watches": watches});
        let verified = authenticator.verify(&sign(&testing::keys(), claims));
        assert_eq!(verified.is_ok(), is_accepted, "{video}");
    }
}
