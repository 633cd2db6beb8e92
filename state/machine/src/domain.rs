//! The `Domain` trait, and the encoding of commands in the log: the domain's tag, then postcard.

use alloc::{collections::BTreeSet, string::String, vec::Vec};
use core::any::Any;

use proto::{
    error::NodeError,
    id::{NodeId, RoomName},
    im::UserId,
    level::Level,
    room,
    store::View,
    time::LogTime,
};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    Growth, State, Transaction, application_sweep::Sweep, chat_table::AccountEvent, endings::Thing,
    losses::Loss,
};

/// Most commands are shorter; a vector that grows is copied each time.
const COMMAND_BYTES_USUAL: usize = 512;

/// The replicated part of a capability.
pub trait Domain: 'static {
    /// The first byte of its commands, below [`proto::level::CLUSTER_TAG`]. Never reused.
    const TAG: u8;
    /// The value of `stoa.domain` in traces. Saved queries rely on it, so it outlasts a rename.
    const TRACE_NAME: &'static str;

    /// A change. Ids and randomness travel in it. Its encoding is stored: a new variant comes last,
    /// and needs a new level.
    type Command: Growth + Serialize + DeserializeOwned + Send + Sync;
    /// The answer to the submitter.
    type Output: Send;
    /// Why a command changed nothing.
    type Reject: Into<NodeError> + Send;
    /// What subscribers on every node receive.
    type Event: Clone + Send;

    /// The feature level below which a command must not enter the log. It is asked before a
    /// proposal and never in replay, so only commands that are newer than the floor need an answer.
    fn level(_command: &Self::Command) -> Level {
        Level::FLOOR
    }

    /// Applies a committed command, with the same result on every node.
    ///
    /// # Errors
    /// The command is rejected. Check first and write then: nothing is rolled back.
    fn apply(
        tx: &mut Transaction<'_>,
        command: Self::Command,
    ) -> Result<Self::Output, Self::Reject>;

    /// Decides about somebody who is about to be moved or forwarded into a room of another meeting.
    /// A moved participant arrives with the changes made here.
    ///
    /// # Errors
    /// They must not arrive.
    fn screen_arrival(
        _tx: &Transaction<'_>,
        _room: &RoomName,
        _who: &mut room::Participant,
    ) -> Result<(), room::Reject> {
        Ok(())
    }

    /// Reacts to the events of one room command, within that command's transaction.
    fn follow(_tx: &mut Transaction<'_>, _events: &[room::RoomEvent]) {}

    /// Reacts to an accepted chat command, within its transaction (`Rule::ChatFollowers`). This
    /// runs for every message: it must cost nothing where the domain has nothing to do. Only chat's
    /// own domains implement it. They read `change` by `ChatChange::of`, whose type this crate
    /// does not know, so that a change of chat's vocabulary recompiles no other product.
    fn follow_chat(_tx: &mut Transaction<'_>, _change: &dyn Any) {}

    /// Reacts to the rights that a chat command has taken from accounts, within its transaction.
    fn follow_accounts(_tx: &mut Transaction<'_>, _events: &[AccountEvent]) {}

    /// Reacts to a change of an egress, within the transaction that made it.
    fn follow_egress(_tx: &mut Transaction<'_>, _egress: &proto::egress::Egress) {}

    /// Reacts to a stored object that was lost or found again, within the transaction that says so.
    fn follow_loss(_tx: &mut Transaction<'_>, _loss: &Loss) {}

    /// Removes a thing of this domain whose maker has ended. It is called for those of all domains.
    fn follow_ending(_tx: &mut Transaction<'_>, _thing: &Thing) {}

    /// Follows a thing that has been paused or resumed, because a key behind it is
    /// [withdrawn](crate::withdrawals) or back.
    fn follow_pause(_tx: &mut Transaction<'_>, _thing: &Thing) {}

    /// Removes a part of what the domain holds of people whose accounts are deleted, and whose
    /// messages are empty. It is called again with what it returns, at first with nothing, until it
    /// returns `None`. Any call may be repeated.
    fn erase(
        _tx: &mut Transaction<'_>,
        _people: &BTreeSet<UserId>,
        _from: &[u8],
    ) -> Option<Vec<u8>> {
        None
    }

    /// Removes what the domain holds of an application that is being deleted, by a step for each
    /// table in which its names can outlast its rooms and accounts.
    fn sweep(_tx: &mut Transaction<'_>, _sweep: &mut Sweep<'_>) {}

    /// Whether [`Self::repeat_withdrawals`] reads the row with this key.
    fn shows_withdrawals(_key: &[u8]) -> bool {
        false
    }

    /// Takes from the rows of an older backup the rights that the rows of a `later` one no longer
    /// give. It deletes no data, since an older backup is often restored to undo a deletion.
    /// Returns a sentence for the operator about each change.
    fn repeat_withdrawals(_tx: &mut Transaction<'_>, _later: &dyn View) -> Vec<String> {
        Vec::new()
    }

    /// The commands that the leader is to submit now: expiries and assignments. They may be applied
    /// late or twice. Each waits until the cluster has its [`Self::level`].
    fn due(_tick: &Tick<'_>) -> Vec<Self::Command> {
        Vec::new()
    }
}

/// The leader's view when it looks for due commands.
pub struct Tick<'a> {
    /// Its clock.
    pub now: LogTime,
    /// The cluster's level.
    pub level: Level,
    pub leader: NodeId,
    /// The leader and the nodes it has a link to.
    pub reachable: &'a BTreeSet<NodeId>,
    /// The state in memory.
    pub state: &'a State,
    pub rows: &'a dyn View,
}

/// Why bytes are no command of this program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// There are none.
    #[error("the command is empty")]
    Empty,
    /// No domain has the tag.
    #[error("no domain has the tag {0}")]
    UnknownDomain(u8),
    /// It has an unknown variant, or ends early.
    #[error("a command of domain {0} does not decode")]
    Malformed(u8),
    /// It has fields that this program would ignore.
    #[error("a command of domain {0} is followed by unknown bytes")]
    TrailingBytes(u8),
}

/// Encodes a command and reads it back: one that no node can read would stop them all.
///
/// # Errors
/// The command holds a value that its own type refuses to decode.
pub fn encode<D: Domain>(command: &D::Command) -> Result<Vec<u8>, Unreadable> {
    let mut bytes = Vec::with_capacity(COMMAND_BYTES_USUAL);
    postcard::to_extend(&(D::TAG, command), &mut bytes)
        .map_err(|_| Unreadable::Malformed(D::TAG))?;
    decode::<D>(bytes.get(1..).unwrap_or_default())?;
    Ok(bytes)
}

/// Decodes what follows the tag, all of it.
pub(crate) fn decode<D: Domain>(bytes: &[u8]) -> Result<D::Command, Unreadable> {
    match postcard::take_from_bytes(bytes) {
        Ok((command, [])) => Ok(command),
        Ok(_) => Err(Unreadable::TrailingBytes(D::TAG)),
        Err(_) => Err(Unreadable::Malformed(D::TAG)),
    }
}
