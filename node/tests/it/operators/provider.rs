//! Roles that an identity provider gives, and a configuration takes away.

use std::{collections::BTreeMap, sync::Arc};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use axum::{Json, http::StatusCode, response::IntoResponse as _};
use jsonwebtoken::{Algorithm, EncodingKey, Header, jwk::Jwk};
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::installer;
use crate::harness::{Answer, Client, Node, StandIn, now_ms, simulate, until};

const CONSOLE: &str = "https://stoa.example.org/console";

/// A provider that takes any ID token for its own code.
pub(super) struct Provider {
    server: StandIn,
    key: EncodingKey,
    pub(super) grants: Arc<Mutex<Grants>>,
}

/// The provider's refresh tokens, each of which works once.
#[derive(Default)]
pub(super) struct Grants {
    /// What the metadata and a login's tokens have besides.
    pub(super) extras: BTreeMap<&'static str, Value>,
    /// The tokens that it still accepts.
    pub(super) valid: Vec<String>,
    pub(super) is_down: bool,
    /// The `error` for a token that it does not accept, instead of `invalid_grant`.
    pub(super) refusal: Option<&'static str>,
    pub(super) issued: usize,
    /// The ID token that comes with a refresh.
    id_token: Option<String>,
}

impl Grants {
    fn issue(&mut self) -> String {
        self.issued += 1;
        let token = format!("providers-secret-{}", self.issued);
        self.valid.push(token.clone());
        token
    }

    fn refresh(&mut self, token: &str) -> Answer {
        if self.is_down {
            return Answer::status(503);
        }
        let Some(place) = self.valid.iter().position(|valid| valid == token) else {
            let refusal = Json(json!({ "error": self.refusal.unwrap_or("invalid_grant") }));
            return Answer::with((StatusCode::BAD_REQUEST, refusal).into_response());
        };
        self.valid.remove(place);
        let next = self.issue();
        Answer::json(
            json!({ "access_token": "unused", "refresh_token": next, "id_token": self.id_token }),
        )
    }
}

impl Provider {
    pub(super) async fn start() -> Self {
        let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        let key = EncodingKey::from_ec_der(pair.to_pkcs8v1().unwrap().as_ref());
        let public = Jwk::from_encoding_key(&key, Algorithm::ES256).unwrap();

        let grants = Arc::new(Mutex::new(Grants::default()));
        let shared = Arc::clone(&grants);
        let server = StandIn::start(move |call| {
            let mut grants = shared.lock();
            let form = String::from_utf8_lossy(&call.body);
            if let Some(token) = parameter(&form, "refresh_token") {
                return grants.refresh(token);
            }

            // One object serves as metadata, key set and tokens.
            let issuer = format!("http://{}", call.headers["host"].to_str().unwrap());
            let mut answer = json!({
                "issuer": issuer,
                "authorization_endpoint": format!("{issuer}/auth"),
                "token_endpoint": format!("{issuer}/token"),
                "jwks_uri": format!("{issuer}/jwks"),
                "keys": [public],
                "id_token": parameter(&form, "code"),
            });
            if call.path == "/token" {
                answer["refresh_token"] = grants.issue().into();
            }
            for (name, value) in &grants.extras {
                answer[name] = value.clone();
            }
            Answer::json(answer)
        });
        Self { server: server.await, key, grants }
    }

    pub(super) fn config(&self, groups: &Value, users: &Value) -> Value {
        let issuer = self.server.url();
        let oidc =
            json!({ "issuer": issuer, "client_id": "stoa", "groups": groups, "users": users });
        json!({ "operators": { "oidc": oidc } })
    }

    /// From now on, each refresh brings an ID token with these claims.
    pub(super) fn refresh_with(&self, claims: &Value) {
        let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), claims, &self.key);
        self.grants.lock().id_token = Some(token.unwrap());
    }

    pub(super) fn issuer(&self) -> &str {
        self.server.url()
    }

    /// Starts a sign-in below `path`, and returns the body that finishes it with these claims.
    pub(super) async fn visit(&self, node: &Node, path: &str, mut claims: Value) -> Value {
        let start = json!({ "redirectUrl": CONSOLE });
        let started = node.anonymous().post(&format!("{path}/start"), start).ok().await;
        let url = started["url"].as_str().unwrap();

        claims["iss"] = self.server.url().into();
        claims["aud"] = "stoa".into();
        claims["exp"] = (now_ms() / 1_000 + 600).into();
        claims["nonce"] = parameter(url, "nonce").into();
        json!({
            "redirectUrl": CONSOLE,
            "ticket": started["ticket"],
            "state": parameter(url, "state"),
            "code": jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &self.key).unwrap(),
        })
    }

    /// The answer to the sign-in of somebody with these claims.
    async fn sign_in(&self, node: &Node, claims: Value) -> Value {
        let finish = self.visit(node, "/v1/console/oidc", claims).await;
        node.anonymous().post("/v1/console/oidc/finish", finish).await.json
    }

    async fn session(&self, node: &Node, claims: Value) -> Client {
        let session = self.sign_in(node, claims).await;
        node.anonymous().with_token(session["token"].as_str().unwrap())
    }
}

pub(super) fn parameter<'a>(form: &'a str, name: &str) -> Option<&'a str> {
    form.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

async fn is_signed_in(operator: &Client) -> bool {
    operator.get("/v1/console/session").await.status == 200
}

#[test]
fn a_session_ends_for_good_when_a_reload_or_a_restart_takes_its_role() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let generous =
            provider.config(&json!({ "admin": ["heads"] }), &json!({ "admin": ["bob"] }));
        let node = world.node(generous.clone()).await;
        let ada = provider.session(&node, json!({ "sub": "ada", "groups": ["heads", "it"] })).await;
        let bob = provider.session(&node, json!({ "sub": "bob" })).await;

        // Ada keeps her role through another of her groups.
        let stricter = provider.config(&json!({ "admin": ["it"] }), &json!({ "viewer": ["bob"] }));
        assert_eq!(node.reload(stricter).await["restartRequired"], json!([]));
        assert!(is_signed_in(&ada).await && !is_signed_in(&bob).await);

        node.write_config(provider.config(&json!({ "moderator": ["it"] }), &json!({})));
        node.restart().await;
        assert!(!is_signed_in(&ada).await);

        until("the stored roles to follow", async || {
            let list = installer(&node).get("/v1/operators").ok().await;
            let roles = [0, 1].map(|index| &list["operators"][index]["role"]);
            (roles == ["moderator", "viewer"]).then_some(())
        })
        .await;
        node.reload(generous).await;
        assert!(!is_signed_in(&ada).await && !is_signed_in(&bob).await);
    });
}

#[test]
fn groups_that_the_provider_withholds_lower_no_role() {
    simulate(async |world| {
        let provider = Provider::start().await;
        let config =
            provider.config(&json!({ "admin": ["heads"] }), &json!({ "viewer": ["ada", "bob"] }));
        let node = world.node(config).await;
        let ada = provider.session(&node, json!({ "sub": "ada", "groups": ["heads"] })).await;

        let overage = |sub: &str| json!({ "sub": sub, "_claim_names": { "groups": "src1" } });
        let refusal = provider.sign_in(&node, overage("ada")).await;
        assert!(refusal["detail"].as_str().unwrap().contains("200 groups"), "{refusal}");
        assert!(is_signed_in(&ada).await);
        assert_eq!(provider.sign_in(&node, overage("bob")).await["operator"]["role"], "viewer");
    });
}
