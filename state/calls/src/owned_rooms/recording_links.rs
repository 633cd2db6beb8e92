//! The links by which owners hand out recordings. A recording has at most one, which holds while
//! its owner may own rooms, and goes with the recording.

use alloc::{format, string::String};

use proto::{
    error::{ErrorCode, NodeError},
    id::{EgressId, RoomName, StreamName},
    im::UserId,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Table, Transaction,
    endings::{self, Thing},
    key, withdrawal_table,
};

use super::{
    LinkCode, OwnedRooms, OwnerPolicy, RECORDINGS_OF_ROOM_MAX, SecretLink, code_is_taken, may_own,
    owners, recordings, streams,
};

/// Most links to the recordings of one room or stream.
const LINKS_OF_SOURCE_MAX: usize = RECORDINGS_OF_ROOM_MAX;

/// By recording.
const LINKS: Table<RecordingLink> = Table::of::<OwnedRooms>(15);
/// By code: the recording.
const LINKS_BY_CODE: Table<String> = Table::of::<OwnedRooms>(16);
/// By room or stream, and recording: the recording.
const LINKS_BY_SOURCE: Table<String> = Table::of::<OwnedRooms>(17);

/// Where a recording was made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OwnedSource {
    /// In an owned room. The id of such a recording is that of its egress.
    Room(RoomName),
    /// Of an owned stream. The id of such a recording is that of its asset.
    Stream(StreamName),
}

impl OwnedSource {
    /// The name of the room or stream.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Self::Room(room) => room.as_str(),
            Self::Stream(stream) => stream.as_str(),
        }
    }
}

/// What the holder of a recording's link may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkLimits {
    /// When the link ends, by the wall clock, as the signatures do that it hands out.
    pub expires_at: Option<LogTime>,
    /// Whether it opens only for a signed-in account.
    pub needs_account: bool,
    /// Whether it gives the recording as a file too.
    pub allows_download: bool,
}

/// The link of a recording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordingLink {
    /// The id of the recording.
    pub recording: String,
    pub source: OwnedSource,
    pub owner: UserId,
    pub link: SecretLink,
    pub limits: LinkLimits,
}

impl RecordingLink {
    /// Whether it opens its recording at a time of the wall clock.
    #[must_use]
    pub fn holds(&self, rows: &dyn View, policy: OwnerPolicy, now: LogTime) -> bool {
        self.limits.expires_at.is_none_or(|end| now < end)
            && may_own(rows, policy, &self.owner)
            && !withdrawal_table::is_suspended(rows, &Thing::RecordingLink(self.recording.clone()))
    }
}

/// The link of the recording with this id.
#[must_use]
pub fn recording_link(rows: &dyn View, recording: &str) -> Option<RecordingLink> {
    LINKS.get(rows, recording.as_bytes())
}

/// The link of a recording that has this code.
#[must_use]
pub fn recording_link_of_code(rows: &dyn View, code: LinkCode) -> Option<RecordingLink> {
    recording_link(rows, &LINKS_BY_CODE.get(rows, &code.0)?)
}

/// The refusal of a recording that does not exist, or is another account's.
#[must_use]
pub fn no_such_recording() -> NodeError {
    NodeError::new(ErrorCode::NotFound, "there is no such recording")
}

/// Makes a link, or gives other limits to the one that the recording has. That keeps its code, but
/// takes the new secret, so that no URL outlasts the limits under which it was handed out.
pub(super) fn share(tx: &mut Transaction<'_>, mut new: RecordingLink) -> Result<(), NodeError> {
    if !is_of_owner(tx, &new) {
        return Err(no_such_recording());
    }
    owners::check_may_own(tx, &new.owner)?;

    match recording_link(tx, &new.recording) {
        Some(present) if present.source != new.source => return Err(no_such_recording()),
        Some(present) if present.limits == new.limits => return Ok(()),
        Some(present) => new.link.code = present.link.code,
        None => index(tx, &new)?,
    }
    LINKS.put(tx, new.recording.as_bytes(), &new);
    Ok(())
}

pub(super) fn revoke(
    tx: &mut Transaction<'_>,
    user: &UserId,
    recording: &str,
) -> Result<(), NodeError> {
    if recording_link(tx, recording).is_none_or(|link| link.owner != *user) {
        return Err(NodeError::new(ErrorCode::NotFound, "the recording has no link"));
    }
    remove(tx, recording);
    Ok(())
}

/// Removes the link of a recording, if it has one.
pub(super) fn remove(tx: &mut Transaction<'_>, recording: &str) {
    let Some(link) = recording_link(tx, recording) else { return };

    LINKS.remove(tx, recording.as_bytes());
    LINKS_BY_CODE.remove(tx, &link.link.code.0);
    LINKS_BY_SOURCE.remove(tx, &key(&[link.source.name(), recording]));
    endings::forget(tx, &Thing::RecordingLink(link.recording));
}

pub(super) fn is_link_row(row: &[u8]) -> bool {
    row.starts_with(&LINKS.prefix())
}

/// Removes the links that a `later` backup lacks or has changed, and returns their number.
pub(super) fn remove_ended(tx: &mut Transaction<'_>, later: &dyn View) -> usize {
    let mut ended = LINKS.list(tx, &[], usize::MAX);
    ended
        .retain(|own| recording_link(later, &own.recording).is_none_or(|new| new.link != own.link));
    ended.iter().for_each(|link| remove(tx, &link.recording));
    ended.len()
}

pub(super) fn remove_all_of(tx: &mut Transaction<'_>, source: &str) {
    for recording in LINKS_BY_SOURCE.list(tx, &key(&[source]), LINKS_OF_SOURCE_MAX) {
        remove(tx, &recording);
    }
}

/// The links of a room or stream keep their codes, and hold while its new owner may own rooms.
pub(super) fn transfer_all_of(tx: &mut Transaction<'_>, source: &str, to: &UserId) {
    for recording in LINKS_BY_SOURCE.list(tx, &key(&[source]), LINKS_OF_SOURCE_MAX) {
        let Some(link) = recording_link(tx, &recording) else { continue };
        LINKS.put(tx, recording.as_bytes(), &RecordingLink { owner: to.clone(), ..link });
    }
}

/// Only the library knows which assets a stream has, so the route checks that.
fn is_of_owner(tx: &Transaction<'_>, link: &RecordingLink) -> bool {
    match &link.source {
        OwnedSource::Room(room) => {
            let ownership = tx.state().owned_rooms.get(room.as_str());
            let egress = EgressId::from(link.recording.as_str());
            ownership.is_some_and(|own| own.owner == link.owner)
                && recordings::recording(tx, room, &egress).is_some()
        }
        OwnedSource::Stream(stream) => {
            streams::stream(tx, stream.as_str()).is_some_and(|own| own.owner == link.owner)
        }
    }
}

fn index(tx: &mut Transaction<'_>, new: &RecordingLink) -> Result<(), NodeError> {
    let source = new.source.name();
    if LINKS_BY_CODE.get(tx, &new.link.code.0).is_some() {
        return Err(code_is_taken());
    }
    if LINKS_BY_SOURCE.list(tx, &key(&[source]), LINKS_OF_SOURCE_MAX).len() >= LINKS_OF_SOURCE_MAX {
        let message = format!("{LINKS_OF_SOURCE_MAX} recordings of this stream have links already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    LINKS_BY_CODE.put(tx, &new.link.code.0, &new.recording);
    LINKS_BY_SOURCE.put(tx, &key(&[source, &new.recording]), &new.recording);
    endings::note(tx, &Thing::RecordingLink(new.recording.clone()));
    Ok(())
}
