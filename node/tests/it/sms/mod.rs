//! SMS and voice messages, as `docs/chat/sms.md` and `docs/chat/voice.md` describe them.
//!
//! `carrier` stands for the carriers. The other modules are tests.

mod accounts;
mod carrier;
mod cluster;
mod codes;
mod last_resort;
mod messages;
mod spellings;
mod templates;
mod voice;

use std::time::Duration;

use serde_json::{Value, json};

use self::carrier::Carrier;
use crate::harness::{Client, Node, Request, World, until};

const SECRET: &str = "a secret of more than thirty-two characters";
/// A mobile number in Germany.
const NUMBER: &str = "+4915120010001";
/// The least time between two codes for one number.
const RESEND_AFTER: Duration = Duration::from_secs(30);

const PHONE_NUMBER_INVALID: u64 = 6102;
const OPTED_OUT: u64 = 6108;
const RATE_LIMITED: u64 = 6109;
const BUDGET_SPENT: u64 = 6110;
const CODE_WRONG: u64 = 6120;
const PHONE_NUMBER_TAKEN: u64 = 6121;

/// A configuration with open sign-up and these carriers for Germany. `keys` are more of `[sms]`.
fn config(carriers: &[&Carrier], keys: Value) -> Value {
    let carriers: Vec<Value> = carriers.iter().map(|carrier| carrier.table()).collect();
    let mut sms = json!({ "secret": SECRET, "countries": ["DE"], "carriers": carriers });
    for (key, value) in keys.as_object().unwrap() {
        sms[key] = value.clone();
    }
    json!({ "chat": { "sign_up": true }, "sms": sms })
}

/// Starts a node with one carrier of SMS. `keys` are more of `[sms]`.
async fn node_with_carrier(world: &World, keys: Value) -> (Node, Carrier) {
    let carrier = Carrier::of_texts("only").await;
    let node = world.node(config(&[&carrier], keys)).await;
    (node, carrier)
}

async fn error_code(request: Request) -> u64 {
    request.refused().await.1
}

/// Creates a template, and approves it.
async fn approve(node: &Node, id: &str, template: Value) {
    let path = format!("/v1/sms/templates/{id}");
    node.backend().put(&path, template).ok().await;
    node.backend().post(&format!("{path}/review"), json!({ "status": "approved" })).ok().await;
}

/// Sends to one number, and returns the message's id.
async fn send(node: &Node, body: Value) -> String {
    let sent = node.backend().post("/v1/sms/messages", body).ok().await;
    sent["results"][0]["id"].as_str().unwrap().to_owned()
}

/// The request that sends a text without a template.
fn send_test(node: &Node, to: &str) -> Request {
    node.backend().post("/v1/sms/test", json!({ "to": to }))
}

/// A message, as soon as it has this status.
async fn message_with_status(node: &Node, id: &str, status: &str) -> Value {
    until(&format!("the message {id} to be {status}"), async || {
        let message = node.backend().get(&format!("/v1/sms/messages/{id}")).ok().await;
        (message["status"] == status).then_some(message)
    })
    .await
}

/// The messages to a number, the newest first.
async fn messages_to(node: &Node, number: &str) -> Vec<Value> {
    let list = node.backend().get(&format!("/v1/sms/messages?to={number}")).ok().await;
    list["messages"].as_array().cloned().unwrap_or_default()
}

/// The opt-outs of a number.
async fn opt_outs_of(node: &Node, number: &str) -> Vec<Value> {
    let list = node.backend().get(&format!("/v1/sms/opt-outs?number={number}")).ok().await;
    list["optOuts"].as_array().cloned().unwrap_or_default()
}

/// A caller without a token, from a network that no limit has counted yet.
fn visitor(node: &Node) -> Client {
    let [high, low] = rand::random::<[u16; 2]>();
    node.anonymous().with_address(&format!("2001:db8:{high:x}:{low:x}::1"))
}

/// The request for a login code. `fields` are more of its body.
fn request_code(node: &Node, number: &str, fields: Value) -> Request {
    visitor(node).post("/v1/sms/codes", from_phone(number, fields))
}

/// The request that logs in by a code. `fields` are the code and more of its body.
fn enter_code(node: &Node, number: &str, fields: Value) -> Request {
    visitor(node).post("/v1/sessions/sms", from_phone(number, fields))
}

fn from_phone(number: &str, mut fields: Value) -> Value {
    fields["number"] = number.into();
    fields["device"] = "phone".into();
    fields
}

/// Requests a login code, and reads it on the phone.
async fn receive_code(node: &Node, carrier: &Carrier, number: &str) -> String {
    carrier.text_after(number, request_code(node, number, json!({}))).await.code()
}

/// Signs up by a code, and returns the user with the token of that login.
async fn sign_up(node: &Node, carrier: &Carrier, number: &str, user: &str) -> Client {
    let code = receive_code(node, carrier, number).await;
    let login = enter_code(node, number, json!({ "code": code, "user": user })).ok().await;
    visitor(node).with_token(login["tokens"]["accessToken"].as_str().unwrap())
}

fn other_code_than(code: &str) -> String {
    format!("{:06}", (code.parse::<u32>().unwrap() + 1) % 1_000_000)
}
