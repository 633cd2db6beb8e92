//! Erasures, removals and their commands. All encodings are stored.

use alloc::{boxed::Box, collections::BTreeSet, vec::Vec};

use proto::{
    id::NodeId,
    im::{GroupId, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::jobs::JobKind;

use super::{Erasure, Round};
use crate::{KeyedRequest, Trace, model::Actor};

/// A user whose messages are being removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removal {
    pub user: UserId,
    /// `None`: everywhere.
    pub group: Option<GroupId>,
    /// When it was last asked for.
    pub requested_at: LogTime,
    /// It is the first step of an erasure.
    pub(super) is_erasure: bool,
}

impl Removal {
    /// Whether it removes such a trace.
    pub(super) fn covers(&self, trace: &Trace) -> bool {
        let is_within = self.group.is_none() || trace.conversation.group() == self.group.as_ref();
        let stays = self.is_erasure && trace.kind.outlasts_erasure();
        trace.user == self.user && is_within && !stays
    }

    /// What was written after this time stays.
    pub(super) const fn until(&self) -> LogTime {
        if self.is_erasure { LogTime(u64::MAX) } else { self.requested_at }
    }
}

/// The job that works off the removals of a group, or those for everywhere. It exists while one of
/// them waits.
pub struct RemoveMessages;

impl JobKind for RemoveMessages {
    const KIND: &'static str = "remove_messages";
    type Spec = Option<GroupId>;
    type Checkpoint = Round;
    type Output = ();
}

/// How far the domains are with erasing some people.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    /// The domain that has more to do.
    pub(super) tag: u8,
    /// What it has returned.
    pub(super) from: Vec<u8>,
}

/// A change. Each is harmless when it is applied twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ErasureCommand {
    /// Deletes an account unless it is deleted, and begins to erase the person.
    Erase {
        /// The user, or a back end.
        actor: Actor,
        /// The account.
        user: UserId,
    },
    /// Begins to remove all that a user has written so far.
    RemoveMessages {
        /// One who stands above the user in the group, or a back end.
        actor: Actor,
        user: UserId,
        /// `None`: everywhere.
        group: Option<GroupId>,
    },
    /// Removes what a scan has found, as far as a removal still waits for it.
    RemoveTraces {
        /// That of the removals.
        group: Option<GroupId>,
        /// What was found.
        traces: Vec<Trace>,
    },
    /// Has the domains erase a part, and ends the removals when nothing is left.
    Finish {
        /// Those whose scan is over. One that was asked for again meanwhile goes on waiting.
        removals: Vec<Removal>,
        /// From [`Output::GoOn`].
        from: Option<Cursor>,
    },
    /// A node has compacted its files.
    Purged {
        node: NodeId,
        /// [`last_erased`](super::last_erased) before it began.
        up_to: u64,
    },
    /// Marks some erasures as purged that all members have reported.
    Settle {
        /// The voters and learners.
        members: BTreeSet<NodeId>,
    },
    /// Another command, unless this request has succeeded before.
    Once(KeyedRequest, Box<Self>),
}

/// The answer to an [`ErasureCommand`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Output {
    /// It is so.
    Done,
    /// The erasure as it is now.
    Erasure(Erasure),
    /// The removal that waits now.
    Removal(Removal),
    /// [`ErasureCommand::Finish`] is to be repeated from here.
    GoOn(Cursor),
}
