//! The device of a participant.

use alloc::string::String;

use serde::{Deserialize, Serialize};

/// What a client says of itself. Nothing verifies it, and what it does not say is empty. The
/// encoding is stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Device {
    /// The SDK, such as `js` or `swift`; `whip` or `whep` for clients of those protocols.
    pub sdk: String,
    /// The SDK's version.
    pub sdk_version: String,
    /// The operating system.
    pub os: String,
    /// The operating system's version.
    pub os_version: String,
    pub browser: String,
    /// The browser's version.
    pub browser_version: String,
    /// The hardware, such as a phone's model.
    pub model: String,
    /// The kind of network, such as `wifi`.
    pub network: String,
}
