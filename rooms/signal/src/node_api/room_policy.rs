//! The operator's rules for rooms, which the gateway and the node share.

use proto::room::RoomSettings;

/// The `[room]` section of the configuration.
#[derive(Clone, Debug)]
pub struct RoomPolicy {
    /// What rooms are opened with, unless a request or a token's `roomConfig` says otherwise.
    pub defaults: RoomSettings,
    /// Whether a join opens a room.
    pub auto_create: bool,
    /// Whether moderators may unmute another participant's track.
    pub enable_remote_unmute: bool,
    /// Whether participants may store and fetch data blobs.
    pub enable_data_blobs: bool,
}

impl Default for RoomPolicy {
    fn default() -> Self {
        Self {
            defaults: RoomSettings::default(),
            auto_create: true,
            enable_remote_unmute: false,
            enable_data_blobs: true,
        }
    }
}
