//! The senders of room commands, by which the log client screens what clients have filled.

use platform_log::{CommandSender, Screening};
use proto::room::{
    Command,
    command::{Action, ParticipantAction},
};

/// The sender of a command; `None` for the node's own, which must not wait behind a client's.
pub(crate) fn sender_of(Command { room, action }: &Command) -> Option<CommandSender> {
    let screening = Screening::AfterRejection;
    match action {
        Action::Expire | Action::Lose { .. } => None,
        Action::Participant { sid: Some(sid), action, .. } => match action {
            ParticipantAction::Leave { .. }
            | ParticipantAction::LeaveFrom { .. }
            | ParticipantAction::Migrate { .. } => None,
            _ => Some(CommandSender::new(sid, screening)),
        },
        Action::Join { participant, .. } => {
            Some(CommandSender::new((room, &participant.identity), screening))
        }
        // The server API has a queue apart from the sessions, so that none can hold up its removal.
        _ => Some(CommandSender::new(room, screening)),
    }
}
