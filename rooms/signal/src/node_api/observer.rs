//! What the control loop tells other parts about rooms.

use proto::id::{Identity, RoomName};

/// Follows the rooms of the cluster, as this node sees them. It must never block.
pub trait RoomObserver: Send + Sync {
    /// A room was opened.
    fn opened(&self, room: &RoomName);

    /// A room was closed.
    fn closed(&self, room: &RoomName);

    /// A moderator removed a participant from a room.
    fn removed(&self, room: &RoomName, identity: &Identity);

    /// Tokens for the meeting of a room may have ended: those of one bearer, or any.
    fn rights_changed(&self, room: &RoomName, bearer: Option<Identity>);

    /// These are all open rooms, at the start and after events were missed.
    fn replace_all(&self, open: Vec<RoomName>);
}
