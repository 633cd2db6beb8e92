//! The operator's rules for rooms, which the handlers and the control loop share.

use proto::room::RoomSettings;

/// The `[room]` and `[history]` sections of the configuration.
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
    /// What is kept of calls.
    pub history: HistoryPolicy,
}

impl Default for RoomPolicy {
    fn default() -> Self {
        Self {
            defaults: RoomSettings::default(),
            auto_create: true,
            enable_remote_unmute: false,
            enable_data_blobs: true,
            history: HistoryPolicy::default(),
        }
    }
}

/// What is kept of calls.
#[derive(Clone, Copy, Debug)]
pub struct HistoryPolicy {
    /// For how many days after its end a session is kept; 0: none is recorded.
    pub retention_days: u16,
    /// The most sessions that are kept.
    pub sessions_max: u32,
    /// Whether the end of a call causes a webhook.
    pub has_webhook: bool,
}

impl Default for HistoryPolicy {
    fn default() -> Self {
        Self { retention_days: 7, sessions_max: 100_000, has_webhook: false }
    }
}
