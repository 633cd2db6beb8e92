//! Where a browser takes pushes. Chat's targets and the reminders of streams both store it.

use alloc::{string::String, vec::Vec};

use serde::{Deserialize, Serialize};

/// A push subscription (RFC 8030, 4) with its keys (RFC 8291, 2).
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subscription {
    /// The URL of the push resource.
    pub endpoint: String,
    /// The receiver's public key.
    pub p256dh: Vec<u8>,
    /// The authentication secret.
    pub auth: [u8; 16],
    /// The URL of the page that a click opens, or empty.
    pub page: String,
}
