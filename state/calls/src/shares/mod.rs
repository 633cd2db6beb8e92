//! The shares that one meeting and one user have of the cluster's egresses and ingresses.
//!
//! A meeting is a room with its breakout rooms. Hosts can make rooms, and one user can host many
//! meetings, so a limit for each room would not bound what they take. The commands of participants
//! therefore enter the log wrapped in [`ByUser`], and are checked where they are applied. Back ends
//! submit the same commands unwrapped.
//!
//! Other domains, whose commands need no user, count by meeting themselves.
//!
//! Codemap: `egresses` and `ingresses` one domain each. `state_machine::makers` has their rows.

mod egresses;
mod ingresses;
#[cfg(test)]
mod tests;

use proto::{
    error::NodeError,
    room::{Reject, model::NAME_BYTES_MAX},
};
use serde::{Deserialize, Serialize};
use state_machine::Growth;
pub use state_machine::makers::{MakerLineage, User};

pub use self::{
    egresses::{KEPT_EGRESSES_OF_USER_MAX, ParticipantEgresses},
    ingresses::{
        IngressShare, MEETING_INGRESSES_MAX, PARTICIPANT_INGRESSES_MAX, ParticipantIngresses,
        USER_INGRESSES_MAX,
    },
};

/// A command that a participant's token has asked for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ByUser<C> {
    /// Whose token it was.
    pub user: User,
    /// `None` if a back end has signed it.
    pub lineage: Option<MakerLineage>,
    /// The command, as a back end would submit it.
    pub command: C,
}

impl<C: Growth> Growth for ByUser<C> {
    fn adds_data(&self) -> bool {
        self.command.adds_data()
    }
}

/// The identity becomes part of keys, and its token may never have joined a room.
fn check_user(user: &User) -> Result<(), NodeError> {
    let bytes = user.identity.as_str().len();
    if bytes > NAME_BYTES_MAX {
        return Err(Reject::NameLength { bytes, limit: NAME_BYTES_MAX }.into());
    }
    Ok(())
}
