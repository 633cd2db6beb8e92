//! The data blobs of participants, such as the schemas of their data tracks.
//!
//! They are rows of their own, so they take no memory and none of the bytes that a room's
//! participants share. They stay while their participant changes its node or is moved to another
//! room, and end when it leaves.

mod shares;
#[cfg(test)]
mod tests;

use alloc::{format, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, ParticipantSid, RoomName},
    level::Rule,
    room::{
        self, LeaveReason, Reject,
        data_blob::{DATA_BLOB_BYTES_MAX, DATA_BLOBS_MAX, DataBlob},
        event::EventKind,
    },
    store::View,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, State, Table, Transaction, key};

/// By the participant's sid and the blob's key.
const BLOBS: Table<DataBlob> = Table::of::<DataBlobs>(0);

/// The participant who stores or fetches a blob.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requester {
    pub room: RoomName,
    pub identity: Identity,
    /// Its session.
    pub sid: ParticipantSid,
}

/// A command about a data blob.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DataBlobCommand {
    /// Stores a blob of a participant, in place of one with the same key.
    Store(Requester, DataBlob),
}

/// The domain of data blobs.
pub struct DataBlobs;

impl Domain for DataBlobs {
    const TAG: u8 = 20;
    const TRACE_NAME: &'static str = "state::data_blobs::DataBlobs";
    type Command = DataBlobCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: DataBlobCommand) -> Result<(), NodeError> {
        let DataBlobCommand::Store(owner, blob) = command;
        check_permission(tx.state(), &owner)?;
        let bytes = check_limits(tx, &owner.sid, &blob)?;
        shares::check(tx, &owner.room, &owner.sid, bytes)?;

        shares::record(tx, &owner.room, &owner.sid, bytes);
        BLOBS.put(tx, &row_key(&owner.sid, &blob.key), &blob);
        Ok(())
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        if !tx.level.has(Rule::DataBlobs) {
            return;
        }

        for event in events {
            match &event.kind {
                // The session with that sid goes on in its own room.
                EventKind::ParticipantLeft(participant, _) if participant.kind.is_forwarded() => {}
                EventKind::ParticipantLeft(participant, reason) => {
                    let blobs = take_all(tx, &participant.sid);
                    if !blobs.is_empty() {
                        shares::record(tx, &event.room, &participant.sid, 0);
                    }
                    if *reason == LeaveReason::Moved {
                        tx.moving_data_blobs.extend(blobs);
                    }
                }
                // A move is a departure and a join with a new sid, in one transaction.
                EventKind::ParticipantJoined(participant) if !tx.moving_data_blobs.is_empty() => {
                    let bytes = tx.moving_data_blobs.iter().map(DataBlob::bytes).sum();
                    shares::record(tx, &event.room, &participant.sid, bytes);
                    for blob in core::mem::take(&mut tx.moving_data_blobs) {
                        BLOBS.put(tx, &row_key(&participant.sid, &blob.key), &blob);
                    }
                }
                _ => {}
            }
        }
    }
}

impl Growth for DataBlobCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Store(..) => true,
        }
    }
}

/// The contents of a blob of `owner`, who is in the requester's room.
///
/// # Errors
/// The requester sees no such participant, or that has no such blob.
pub fn contents(
    state: &State,
    rows: &dyn View,
    requester: &Requester,
    owner: Identity,
    blob_key: &[u8],
) -> Result<Vec<u8>, NodeError> {
    let participant = state.rooms.participant(&requester.room, &owner);
    let visible = participant.filter(|who| !who.permission.hidden || who.sid == requester.sid);
    let Some(participant) = visible else {
        return Err(Reject::ParticipantNotFound { identity: owner }.into());
    };

    // Only the tracks of a forwarded participant leave its own room.
    let blob = BLOBS.get(rows, &row_key(&participant.sid, blob_key));
    let blob = blob.filter(|_| !participant.kind.is_forwarded());
    let missing = || NodeError::new(ErrorCode::NotFound, "the participant has no such data blob");
    Ok(blob.ok_or_else(missing)?.contents)
}

/// Others read what a participant stores, so storing is a way to send data.
fn check_permission(state: &State, owner: &Requester) -> Result<(), NodeError> {
    let participant = state.rooms.participant(&owner.room, &owner.identity);
    let Some(participant) = participant.filter(|who| who.sid == owner.sid) else {
        return Err(Reject::ParticipantNotFound { identity: owner.identity.clone() }.into());
    };
    if !participant.permission.can_publish_data {
        let message = "storing a data blob needs canPublishData";
        return Err(NodeError::new(ErrorCode::NotPermitted, message));
    }
    Ok(())
}

/// Returns the bytes that the participant's blobs have with this one.
fn check_limits(
    rows: &dyn View,
    owner: &ParticipantSid,
    blob: &DataBlob,
) -> Result<usize, NodeError> {
    let mut others = blobs_of(rows, owner);
    others.retain(|other| other.key != blob.key);
    if others.len() >= DATA_BLOBS_MAX {
        let message = format!("the participant has {DATA_BLOBS_MAX} data blobs already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    let bytes: usize = others.iter().chain([blob]).map(DataBlob::bytes).sum();
    if bytes > DATA_BLOB_BYTES_MAX {
        let message = format!(
            "the participant's data blobs would have {bytes} bytes, and may have {DATA_BLOB_BYTES_MAX}"
        );
        return Err(NodeError::new(ErrorCode::RequestTooLarge, message));
    }
    Ok(bytes)
}

/// Removes the blobs of a participant, and returns them.
fn take_all(tx: &mut Transaction<'_>, owner: &ParticipantSid) -> Vec<DataBlob> {
    let blobs = blobs_of(tx, owner);
    for blob in &blobs {
        BLOBS.remove(tx, &row_key(owner, &blob.key));
    }
    blobs
}

fn blobs_of(rows: &dyn View, owner: &ParticipantSid) -> Vec<DataBlob> {
    BLOBS.list(rows, &key(&[owner.as_str()]), DATA_BLOBS_MAX)
}

fn row_key(owner: &ParticipantSid, blob_key: &[u8]) -> Vec<u8> {
    [key(&[owner.as_str()]).as_slice(), blob_key].concat()
}
