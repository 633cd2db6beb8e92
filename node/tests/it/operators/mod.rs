//! Operators: their sessions, their roles and the audit log.

mod account_logins;
mod audit_log;
mod first_operator;
mod provider;
mod refusals;
mod roles;
mod sessions;
mod stream_links;
mod titles;

use serde_json::{Value, json};

use crate::harness::{Client, Node, Request};

/// Somebody with a token as `stoa token` makes it for the console.
fn installer(node: &Node) -> Client {
    let video =
        json!({ "roomCreate": true, "roomList": true, "roomAdmin": true, "roomRecord": true });
    let claims = json!({ "sub": "installer", "nodeAdmin": true, "imAdmin": true, "video": video });
    node.anonymous().with_claims(claims)
}

fn password_of(name: &str) -> String {
    format!("password of {name}")
}

pub(crate) async fn add_operator(node: &Node, name: &str, role: &str) {
    let operator = json!({ "name": name, "role": role, "password": password_of(name) });
    let added = installer(node).post("/v1/operators", operator).await;
    assert_eq!(added.status, 201, "{}", added.text());
}

fn try_password(node: &Node, name: &str, password: &str) -> Request {
    node.anonymous().post("/v1/console/session", json!({ "name": name, "password": password }))
}

/// An operator with a new session.
pub(crate) async fn sign_in(node: &Node, name: &str) -> Client {
    let session = try_password(node, name, &password_of(name)).ok().await;
    node.anonymous().with_token(session["token"].as_str().unwrap())
}

/// The entries of the audit log that a query finds, the newest first.
async fn read_audit_log(node: &Node, query: &str) -> Vec<Value> {
    let page = installer(node).get(&format!("/v1/audit-log?{query}")).ok().await;
    page["entries"].as_array().cloned().unwrap_or_default()
}
