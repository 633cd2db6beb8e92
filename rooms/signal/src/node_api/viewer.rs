//! Messages of WebRTC stream viewers, which are local to this node and are not room participants.

use super::Reply;

/// A viewer's message to the node. The connection ends when all senders are dropped, and the queue
/// closes when the connection ends.
#[derive(Debug)]
pub enum ViewerMessage {
    /// The client's offer, or the same one again with new ICE credentials.
    Offer {
        sdp: String,
        /// The description that answers it.
        reply: Reply<String>,
    },
    /// A candidate of the client.
    Candidate {
        /// In `candidate:` form.
        candidate: String,
    },
}
