//! The registry of channels.

use crate::transport::ConnectionClass;

/// What a message or stream between nodes is about.
///
/// The numbers cross the wire between different programs: never change or reuse one. A node drops
/// what arrives on a channel that it does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Channel {
    /// Presence and other state of chat that is not in the log.
    ChatSoftState = 1,
    /// Data messages of rooms.
    RoomData = 2,
    /// The live streams of each node, and their media.
    LiveStreams = 3,
    /// Keys, demand and status for the media relay.
    RelayControl = 4,
    /// HTTP requests for a session that another node hosts.
    ForwardedHttp = 5,
    /// Private keys and challenges of ACME certificates.
    Certificates = 8,
    /// Status and restart of a node's process.
    Admin = 9,
}

impl Channel {
    pub(crate) const fn number(self) -> u8 {
        self as u8
    }

    /// The connection that its streams use.
    pub(crate) const fn class(self) -> ConnectionClass {
        match self {
            Self::Certificates | Self::RelayControl | Self::Admin => ConnectionClass::Main,
            Self::ChatSoftState | Self::RoomData | Self::LiveStreams | Self::ForwardedHttp => {
                ConnectionClass::Bulk
            }
        }
    }
}
