//! Pinned keys: a member links only with the public key that the cluster has stored for it.
//!
//! Every node that may vote has the CA's key, and keeps it on its disk after its removal. With that
//! key, anybody can make a certificate in a member's name, but not for that member's key.

use std::collections::BTreeMap;

use proto::id::NodeId;
use quinn::Connection;

use super::{Links, QuicTransport, config::peer_certificate};
use crate::pki;

/// Why a node closes the link of a certificate that has a member's name and another key.
pub(super) const OTHER_KEY: &str = "its key is not the one that the cluster has stored for that id";

/// The public keys with which each node may link. A node that is missing may use any.
pub type PinnedKeys = BTreeMap<NodeId, Vec<Vec<u8>>>;

impl QuicTransport {
    /// Refuses and disconnects members with other keys than these.
    ///
    /// Keys that lack this node's own are ignored. A joining node replays such rows from before its
    /// admission, and a restore since then may have changed the leader's key.
    pub fn pin_keys(&self, mut keys: PinnedKeys) {
        let own = self.public_key().zip(keys.get(&self.links.me));
        if !own.is_some_and(|(key, pinned)| pinned.contains(&key)) {
            keys.clear();
        }
        self.links.pinned_keys.send_replace(keys);
    }

    /// This node's public key, while its port is open.
    #[must_use]
    pub fn public_key(&self) -> Option<Vec<u8>> {
        pki::public_key_of(&self.links.bound.lock().as_ref()?.identity.certificate)
    }
}

impl Links {
    /// Whether the peer of a connection has a key with which `node` may link.
    pub(super) fn has_pinned_key(&self, connection: &Connection, node: NodeId) -> bool {
        is_pinned(&self.pinned_keys.borrow(), connection, node)
    }
}

pub(super) fn is_pinned(keys: &PinnedKeys, connection: &Connection, node: NodeId) -> bool {
    keys.get(&node).is_none_or(|pinned| {
        let key = peer_certificate(connection).as_ref().and_then(pki::public_key_of);
        key.is_some_and(|key| pinned.contains(&key))
    })
}
