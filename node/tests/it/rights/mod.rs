//! What stays of a right after a removal, a revocation or a block, what an API key may sign, and
//! the limits of callers.

mod blocks;
mod calls;
mod closed_rooms;
mod customers;
mod endings;
mod exchanges;
mod group;
mod ingresses;
mod keys;
mod meeting;
mod rate_limits;
mod recordings;
mod refused_requests;
mod revocation;
mod rtmp_sessions;
mod sequences;
mod telephone;

use serde_json::{Value, json};

use crate::harness::{Node, text};

/// Has the back end write in the live chat of a room.
async fn announce(node: &Node, room: &str, words: &str) {
    let path = format!("/v1/rooms/{room}/live/messages");
    node.backend().post(&path, json!({ "content": text(words) })).ok().await;
}

/// The texts in some batches of a live chat.
fn texts_of(batches: &[Value]) -> Vec<&str> {
    let messages = batches.iter().filter_map(|batch| batch["messages"].as_array()).flatten();
    messages.filter_map(|message| message["content"]["text"]["text"].as_str()).collect()
}

/// The status with which a join would be answered.
async fn validate(node: &Node, token: &str) -> u16 {
    node.anonymous().get(&format!("/rtc/validate?access_token={token}")).await.status
}
