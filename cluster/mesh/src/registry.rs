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
    /// Which devices have a chat socket that answers.
    DeviceProbes = 10,
    /// Status and test requests for the node that sends pushes.
    Push = 11,
    /// Status of each node's callbacks.
    Callbacks = 12,
    /// The bytes of uploads and files.
    Files = 13,
    /// Status and test requests for the node that sends SMS.
    Sms = 14,
    /// The bytes of the media library.
    Blobs = 15,
    /// Chunks and progress of the library's uploads and fetches.
    Ingest = 16,
    /// Progress of the steps of tasks.
    Tasks = 17,
    /// Status and snapshots of page recordings.
    Pages = 18,
    /// Demand for the renditions of live streams.
    Renditions = 19,
    /// The state of each node's stored copies, and notice of a node's removal.
    Storage = 20,
    /// The fragments of growing recordings.
    Recordings = 21,
    /// Questions about the publisher of a live stream.
    Publishers = 28,
    /// HLS playlists and files of the node that a stream is published to.
    HlsRelay = 29,
    /// The agent workers of each node, and offers of jobs to them.
    Agents = 30,
    /// How many viewers of each live stream a node has.
    Viewers = 31,
    /// Questions about the address and the protocol of an encoder.
    Encoders = 32,
    /// How many viewers of each live stream have just liked it or written in its chat.
    Reactions = 33,
    /// Questions about the health and the viewers of one live stream.
    StreamInspection = 34,
    /// Whether a node takes telephone calls, and which it has refused.
    Telephone = 65,
    /// Requests and media of participants by RTMP whose session another node holds.
    RtmpSessions = 66,
}

impl Channel {
    pub(crate) const fn number(self) -> u8 {
        self as u8
    }

    /// The connection that its streams use.
    pub(crate) const fn class(self) -> ConnectionClass {
        match self {
            Self::Certificates
            | Self::RelayControl
            | Self::Admin
            | Self::DeviceProbes
            | Self::Push
            | Self::Callbacks
            | Self::Sms
            | Self::Storage
            | Self::Tasks
            | Self::Publishers
            | Self::Agents
            | Self::Encoders
            | Self::StreamInspection
            | Self::Telephone
            | Self::Renditions => ConnectionClass::Main,
            Self::ChatSoftState
            | Self::RoomData
            | Self::LiveStreams
            | Self::HlsRelay
            | Self::Viewers
            | Self::Reactions
            | Self::RtmpSessions
            | Self::ForwardedHttp
            | Self::Files
            | Self::Blobs
            | Self::Recordings
            | Self::Ingest
            | Self::Pages => ConnectionClass::Bulk,
        }
    }
}
