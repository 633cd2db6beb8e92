//! What stays of a right after a removal, a revocation or a block, what an API key may sign, and
//! the limits of callers.

mod blocks;
mod calls;
mod group;
mod keys;
mod meeting;
mod rate_limits;
mod refused_requests;
mod revocation;
mod sequences;

use crate::harness::Node;

/// The status with which a join would be answered.
async fn validate(node: &Node, token: &str) -> u16 {
    node.anonymous().get(&format!("/rtc/validate?access_token={token}")).await.status
}
