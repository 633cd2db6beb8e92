//! Resource ids, which name their node, and the routing of requests to that node.

use std::time::Duration;

use axum::{
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::Response,
    routing::MethodRouter,
};
use cluster_http::{Error, body, forward::ForwardError};
use proto::id::NodeId;
use rooms_signal::whip::sdpfrag::FRAGMENT_BYTES_MAX;

use crate::api::RoomsApi;

/// Longer than the mesh's idle timeout: no other node can serve the resource, so a busy one must
/// not be taken for dead.
const NODE_WITHIN: Duration = Duration::from_secs(3);

/// 32 hex digits: the node, then 112 bits of the thread's cryptographic generator.
pub fn mint_id(node: NodeId) -> String {
    format!("{:04x}{:028x}", node.0, rand::random::<u128>() >> 16)
}

/// Whether a text has the form of a session's id.
pub fn is_resource_id(text: &str) -> bool {
    node_of(text).is_some()
}

fn node_of(id: &str) -> Option<NodeId> {
    let id = u128::from_str_radix(id, 16).ok().filter(|_| id.len() == 32)?;
    u16::try_from(id >> 112).ok().map(NodeId)
}

/// Forwards requests for another node's resource. If that node is gone, so is the resource, and the
/// local handler says so.
pub fn at_its_node<S: Clone + Send + Sync + 'static>(
    api: &RoomsApi,
    methods: MethodRouter<S>,
) -> MethodRouter<S> {
    methods.route_layer(from_fn_with_state(api.clone(), route))
}

async fn route(
    State(shared): State<RoomsApi>,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    let node = request.uri().path().rsplit('/').next().and_then(node_of);
    let Some(node) = node.filter(|node| *node != shared.log.node()) else {
        return Ok(next.run(request).await);
    };
    // Read first, so that a slow client holds no stream.
    let ((head, body), limit) = (request.into_parts(), FRAGMENT_BYTES_MAX);
    let body = body::read(body, limit).await.map_err(|body::TooLarge| Error::TooLarge { limit })?;
    let upstream = shared.forwarder.connect(node, &head.extensions, Some(NODE_WITHIN)).await;
    let request = Request::from_parts(head, body.into());
    match upstream {
        Ok(upstream) => upstream.send(request).await.map_err(|_| Error::OutcomeUnknown),
        Err(ForwardError::Full) => Err(Error::Overloaded),
        Err(ForwardError::Refused | ForwardError::Unreachable) => Ok(next.run(request).await),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_names_its_node_and_other_text_names_none() {
        for node in [0, 7, u16::MAX].map(NodeId) {
            assert_eq!(node_of(&mint_id(node)), Some(node));
        }
        for other in ["", "0007", &"g".repeat(32), &"é".repeat(16), &"0".repeat(33)] {
            assert_eq!(node_of(other), None);
        }
    }
}
