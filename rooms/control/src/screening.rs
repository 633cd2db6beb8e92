//! The senders of room commands, by which the log client screens what clients have filled.

use cluster_log::{CommandSender, Screening};
use proto::room::{
    RoomCommand,
    command::{ParticipantAction, RoomAction},
};

/// The sender of a command; `None` for the node's own, which must not wait behind a client's.
pub(crate) fn sender_of(RoomCommand { room, action }: &RoomCommand) -> Option<CommandSender> {
    let screening = Screening::AfterRejection;
    match action {
        RoomAction::Expire | RoomAction::Lose { .. } => None,
        RoomAction::Participant { sid: Some(sid), action, .. } => match action {
            ParticipantAction::Leave { .. }
            | ParticipantAction::LeaveFrom { .. }
            | ParticipantAction::Migrate { .. } => None,
            _ => Some(CommandSender::new(sid, screening)),
        },
        RoomAction::Join { participant, .. } => {
            Some(CommandSender::new((room, &participant.identity), screening))
        }
        // The server API has a queue apart from the sessions, so that none can hold up its removal.
        _ => Some(CommandSender::new(room, screening)),
    }
}
