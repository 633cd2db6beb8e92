//! The registry of channels.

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
}

impl Channel {
    pub(crate) const fn number(self) -> u8 {
        self as u8
    }
}
