//! Snapshot encoding of the room state: canonical, so that replicas at one log index can be
//! compared byte by byte.

use alloc::{collections::BTreeMap, vec::Vec};
use core::convert::Infallible;

use postcard::{DeserializerError, UnexpectedEnd};
use proto::{
    id::{Identity, RoomName},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{
    Rooms,
    extension::{MemberExtension, RoomExtension},
    invariant::Violation,
    room::OpenRoom,
    roster::{Member, Roster},
};

/// The layout of snapshots. Raised when a snapshot of the last layout can no longer be read.
pub const SNAPSHOT_LAYOUT: u16 = 1;

/// Why bytes are not a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum RestoreError {
    /// They could not be decoded, or more bytes follow.
    #[error("the snapshot is malformed")]
    Malformed,
    /// They were written by another version of the program.
    #[error("the snapshot has layout {found}, this program reads {SNAPSHOT_LAYOUT}")]
    Layout {
        /// The layout they name.
        found: u16,
    },
    /// They decode to a state that no commands lead to.
    #[error("the snapshot is incoherent")]
    Incoherent(#[source] Violation),
}

/// What a snapshot holds. What is derived from it is not written.
#[derive(Serialize, Deserialize)]
struct Image<R> {
    at: LogTime,
    rooms: R,
}

impl Rooms {
    /// Writes the state; equal states give equal bytes.
    #[must_use]
    #[expect(clippy::expect_used, reason = "a replica that cannot write its state must stop")]
    pub fn snapshot(&self) -> Vec<u8> {
        let rooms: Vec<&OpenRoom> = self.rooms.values().collect();
        let image = Image { at: self.at, rooms };
        // Every type in the image has a known length and memory grows: there is nothing to fail.
        let mut bytes =
            postcard::to_vec(&(SNAPSHOT_LAYOUT, image)).expect("room state is serialisable");
        let revocations = self.revocation_rows();
        let extension_of = |room: &OpenRoom| Some((room.name.clone(), RoomExtension::of(room)?));
        let extensions: Vec<_> = self.rooms.values().filter_map(extension_of).collect();
        if !revocations.is_empty() || !extensions.is_empty() {
            postcard::to_extend(&revocations, &mut bytes).expect("rows are serialisable");
        }
        if !extensions.is_empty() {
            postcard::to_extend(&extensions, &mut bytes).expect("rows are serialisable");
        }
        bytes
    }

    /// Reads a state written by [`Rooms::snapshot`].
    ///
    /// # Errors
    /// [`RestoreError`] says in which way the bytes are not a snapshot. Nothing in them is trusted.
    pub fn restore(bytes: &[u8]) -> Result<Self, RestoreError> {
        let (found, bytes) = postcard::take_from_bytes::<u16>(bytes).map_err(malformed)?;
        if found != SNAPSHOT_LAYOUT {
            return Err(RestoreError::Layout { found });
        }
        let (image, rest) =
            postcard::take_from_bytes::<Image<Vec<OpenRoom>>>(bytes).map_err(malformed)?;
        let mut rooms = Self::assemble(image.at, image.rooms)?;
        if rest.is_empty() {
            return Ok(rooms);
        }
        let (revocations, rest) =
            postcard::take_from_bytes::<Vec<Vec<u8>>>(rest).map_err(malformed)?;
        if !rest.is_empty() {
            rooms.restore_extensions(rest)?;
        } else if revocations.is_empty() {
            return Err(RestoreError::Malformed);
        }
        rooms.with_revocations(revocations.iter().map(Vec::as_slice))
    }

    fn restore_extensions(&mut self, bytes: &[u8]) -> Result<(), RestoreError> {
        let (extensions, rest) = postcard::take_from_bytes::<Vec<(RoomName, RoomExtension)>>(bytes)
            .map_err(malformed)?;
        if extensions.is_empty() || !rest.is_empty() {
            return Err(RestoreError::Malformed);
        }
        for (name, extension) in extensions {
            let room = self.rooms.get_mut(&name).ok_or(RestoreError::Malformed)?;
            extension.restore(room).map_err(|_| RestoreError::Malformed)?;
        }
        self.find_violation().map_err(RestoreError::Incoherent)
    }

    /// Writes one room with its members, as [`Rooms::from_rows`] reads it; `None` when it is not
    /// open.
    #[must_use]
    pub fn row(&self, room: &RoomName) -> Option<Vec<u8>> {
        self.rooms.get(room).map(write_room)
    }

    /// Writes one room as if it had no members; `None` when it is not open.
    #[must_use]
    pub fn head_row(&self, room: &RoomName) -> Option<Vec<u8>> {
        let head = OpenRoom { roster: Roster::default(), ..self.rooms.get(room)?.clone() };
        Some(write_room(&head))
    }

    /// Writes one member of a room; `None` when it is not there.
    #[must_use]
    pub fn member_row(&self, room: &RoomName, identity: &Identity) -> Option<Vec<u8>> {
        let member = self.rooms.get(room)?.roster.member(identity)?;
        Some(write_row(SNAPSHOT_LAYOUT, &(room, member, MemberExtension::of(member))))
    }

    /// Reads a state out of the rows of every open room and the latest time a command came with.
    ///
    /// # Errors
    /// As [`Rooms::restore`].
    pub fn from_rows<'a>(
        at: LogTime,
        rows: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<Self, RestoreError> {
        Self::from_split_rows(at, rows, [])
    }

    /// As [`Rooms::from_rows`], where a room may also come as its [`Rooms::head_row`] and a
    /// [`Rooms::member_row`] for each member.
    ///
    /// # Errors
    /// As [`Rooms::restore`].
    pub fn from_split_rows<'a>(
        at: LogTime,
        room_rows: impl IntoIterator<Item = &'a [u8]>,
        member_rows: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<Self, RestoreError> {
        let mut rooms: Vec<OpenRoom> =
            room_rows.into_iter().map(read_room).collect::<Result<_, _>>()?;
        let mut rosters: BTreeMap<RoomName, &mut Roster> =
            rooms.iter_mut().map(|room| (room.name.clone(), &mut room.roster)).collect();

        for row in member_rows {
            let (room, member, extension): (RoomName, Member, Option<MemberExtension>) =
                read_row(SNAPSHOT_LAYOUT, row)?;
            let identity = member.participant.identity.clone();
            let roster = rosters.get_mut(&room).ok_or(RestoreError::Malformed)?;
            if roster.member(&identity).is_some() {
                return Err(RestoreError::Malformed);
            }

            roster.insert(member);
            if let Some(extension) = extension {
                extension.restore(&identity, roster).map_err(|_| RestoreError::Malformed)?;
            }
        }
        Self::assemble(at, rooms)
    }

    /// The latest time a command came with.
    #[must_use]
    pub const fn at(&self) -> LogTime {
        self.at
    }

    fn assemble(at: LogTime, open: Vec<OpenRoom>) -> Result<Self, RestoreError> {
        let mut rooms = Self { at, ..Self::default() };
        for room in open {
            let name = room.name.clone();
            rooms.expiries.extend(room.expires_at().map(|at| (at, name.clone())));
            if rooms.rooms.insert(name, room).is_some() {
                return Err(RestoreError::Malformed);
            }
        }
        rooms.forwards = rooms.find_forwards().map_err(RestoreError::Incoherent)?;
        rooms.find_violation().map_err(RestoreError::Incoherent)?;
        rooms.forget_changes();
        Ok(rooms)
    }
}

fn write_room(room: &OpenRoom) -> Vec<u8> {
    match RoomExtension::of(room) {
        None => write_row(SNAPSHOT_LAYOUT, room),
        Some(extension) => write_row(SNAPSHOT_LAYOUT, &(room, extension)),
    }
}

/// Reads what [`Rooms::row`] wrote: a room, and behind it its extension if it has one.
fn read_room(row: &[u8]) -> Result<OpenRoom, RestoreError> {
    read_row(SNAPSHOT_LAYOUT, row).or_else(|_| {
        let (mut room, extension): (OpenRoom, RoomExtension) = read_row(SNAPSHOT_LAYOUT, row)?;
        extension.restore(&mut room).map_err(|_| RestoreError::Malformed)?;
        Ok(room)
    })
}

/// Writes a value behind the number of its layout.
#[expect(clippy::expect_used, reason = "a replica that cannot write its state must stop")]
pub(crate) fn write_row(layout: u16, value: &impl Serialize) -> Vec<u8> {
    // As in `snapshot`: there is nothing to fail.
    postcard::to_vec(&(layout, value)).expect("rows are serialisable")
}

/// Reads what [`write_row`] wrote.
pub(crate) fn read_row<'a, T: Deserialize<'a>>(
    layout: u16,
    bytes: &'a [u8],
) -> Result<T, RestoreError> {
    let (found, bytes) = postcard::take_from_bytes::<u16>(bytes).map_err(malformed)?;
    if found != layout {
        return Err(RestoreError::Layout { found });
    }
    let (value, rest) = postcard::take_from_bytes(bytes).map_err(malformed)?;
    if rest.is_empty() { Ok(value) } else { Err(RestoreError::Malformed) }
}

fn malformed(_: DeserializerError<UnexpectedEnd, Infallible>) -> RestoreError {
    RestoreError::Malformed
}
