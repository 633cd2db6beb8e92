//! A back end that moderates, and nodes that call it.

use serde_json::{Value, json};

use crate::{
    chat::support::unlimited,
    harness::{Answer, Call, Node, StandIn, World},
};

const KINDS: [&str; 7] = ["message", "edit", "group", "friend", "account", "file", "live_message"];

/// What a client gets when [`moderate`] refuses.
pub(super) const NO_ADVERTISING: &str = "E42: no advertising";

/// Refuses what has "spam" in it, and replaces "darn" in every field.
pub(super) fn moderate(call: &Call) -> Answer {
    if call.json.to_string().contains("spam") {
        return Answer::json(json!({ "allow": false, "code": "E42", "message": "no advertising" }));
    }

    let mut changes = json!({ "allow": true });
    for key in ["content", "name", "about", "notice", "text"] {
        let field = call.json[key].to_string();
        if field.contains("darn") {
            changes[key] = serde_json::from_str(&field.replace("darn", "****")).unwrap();
        }
    }
    Answer::json(changes)
}

/// A configuration with this section `callbacks`, open sign-up and no rate limits.
pub(super) fn config(callbacks: Value) -> Value {
    let mut config = unlimited();
    config["chat"]["sign_up"] = true.into();
    config["files"] = json!({ "limits": { "reserve_bytes": 1_000_000 } });
    config["callbacks"] = callbacks;
    config
}

/// The section `callbacks` that asks a back end about every kind, with the longest timeout.
pub(super) fn asking(backend: &StandIn, on_failure: &str) -> Value {
    let url = backend.url();
    let address =
        json!({ "url": url, "kinds": KINDS, "timeout_ms": 5_000, "on_failure": on_failure });
    json!({ "before": [address] })
}

/// A node that asks a back end about every kind, and fails closed.
pub(super) async fn reviewed_by(
    world: &World,
    handler: impl FnMut(&Call) -> Answer + Send + 'static,
) -> (Node, StandIn) {
    let backend = StandIn::start(handler).await;
    (world.node(config(asking(&backend, "closed"))).await, backend)
}

/// The bodies of all calls so far.
pub(super) fn questions(backend: &StandIn) -> Value {
    backend.calls().into_iter().map(|call| call.json).collect()
}

pub(super) async fn status(node: &Node) -> Value {
    node.backend().get("/v1/callbacks").ok().await
}

/// The calls that the status lists as failed.
pub(super) async fn failed_calls(node: &Node) -> Value {
    let status = status(node).await;
    let calls = status["calls"].as_array().unwrap().iter();
    calls.filter(|call| call["outcome"] == "failed").cloned().collect()
}
