//! Which rooms accounts own. That is in memory, because every token that Stoa has signed for such a
//! room is held against it. Their domain is `state_calls::owned_rooms`.

use alloc::{format, string::String, vec::Vec};

use proto::{
    application::without_prefix,
    id::{RoomName, StreamName},
    im::UserId,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_rooms::shared::SharedMap;

use crate::{State, Table, Transaction, key};

/// The tag of the domain of owned rooms.
pub const TAG: u8 = 60;
/// What the names of owned rooms begin with.
const NAME_PREFIX: &str = "stoa-room-";
/// What the names of owned streams begin with.
const STREAM_NAME_PREFIX: &str = "stoa-stream-";
/// The hexadecimal digits that follow either.
const NAME_DIGITS: usize = 32;

/// By room.
const OWNERSHIPS: Table<Ownership> = Table::with_tag(TAG, 0);
/// One row.
const POLICY: Table<OwnerPolicy> = Table::with_tag(TAG, 1);
/// By owner and room. The domain writes it, and boards read it for the limits of an account.
pub const BY_OWNER: Table<RoomName> = Table::with_tag(TAG, 3);

/// Most rooms of one account.
pub const ROOMS_OF_ACCOUNT_MAX: usize = 20;

/// The names of an account's rooms.
#[must_use]
pub fn names_of_owner(rows: &dyn View, owner: &UserId) -> Vec<RoomName> {
    BY_OWNER.list(rows, &key(&[owner.as_str()]), ROOMS_OF_ACCOUNT_MAX)
}

/// Which accounts may own rooms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OwnerPolicy {
    /// Those that an operator or a back end has marked.
    #[default]
    Marked,
    /// Every account.
    All,
    /// No account.
    None,
}

/// Whose room it is, and which of its tokens hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ownership {
    pub room: RoomName,
    pub owner: UserId,
    /// What people call the room.
    pub title: String,
    /// The owner is disabled, or may own no rooms. Nothing that Stoa has signed for the room
    /// holds.
    pub is_suspended: bool,
    /// The ending with which its last suspension began. What was signed before stays void.
    pub ended_at: Option<LogTime>,
    /// Tells its present meeting from earlier ones. It is at least 1, and only grows.
    pub meeting_number: u32,
}

/// The ownerships of all rooms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnedRoomTable {
    ownerships: SharedMap<RoomName, Ownership>,
    policy: OwnerPolicy,
}

impl State {
    /// Whether an account owns this room. Its breakout rooms are not owned: nothing of them lasts.
    #[must_use]
    pub fn is_owned(&self, room: &RoomName) -> bool {
        self.owned_rooms.get(room.as_str()).is_some()
    }

    /// The number of the present meeting of a room, if an account owns its main room.
    #[must_use]
    pub fn meeting_number(&self, room: &RoomName) -> Option<u32> {
        self.owned_rooms.get(room.main_room()).map(|ownership| ownership.meeting_number)
    }
}

impl OwnedRoomTable {
    pub(crate) fn read(rows: &dyn View) -> Self {
        let policy = POLICY.get(rows, &[]).unwrap_or_default();
        let mut table = Self { policy, ..Self::default() };
        for ownership in OWNERSHIPS.list(rows, &[], usize::MAX) {
            table.ownerships.insert(ownership.room.clone(), ownership);
        }
        table
    }

    /// The ownership of the room with this name.
    #[must_use]
    pub fn get(&self, room: &str) -> Option<&Ownership> {
        self.ownerships.get(room)
    }

    /// The title of a room's meeting, if an account owns that.
    #[must_use]
    pub fn title(&self, room: &RoomName) -> Option<&str> {
        self.get(room.main_room()).map(|ownership| ownership.title.as_str())
    }

    /// The number of owned rooms.
    #[must_use]
    pub fn count(&self) -> usize {
        self.ownerships.len()
    }

    /// Which accounts may own rooms.
    #[must_use]
    pub const fn policy(&self) -> OwnerPolicy {
        self.policy
    }

    /// Whether a token for a room's meeting has ended with its owner's right. `seen` is the
    /// cluster's last ending when Stoa signed it. A deleted room is known by its name, so that it
    /// leaves no row behind.
    pub(crate) fn has_ended(&self, room: &RoomName, seen: LogTime) -> bool {
        let meeting = room.main_room();
        is_owned_name(meeting)
            && self.get(meeting).is_none_or(|own| own.is_suspended || own.ended_at > Some(seen))
    }
}

/// The name of an owned room, from its application's prefix and random bits. It is never used
/// again.
#[must_use]
pub fn room_name(prefix: &str, random: u128) -> RoomName {
    format!("{prefix}{NAME_PREFIX}{random:0NAME_DIGITS$x}").into()
}

/// As [`room_name`], for an owned stream.
#[must_use]
pub fn stream_name(prefix: &str, random: u128) -> StreamName {
    format!("{prefix}{STREAM_NAME_PREFIX}{random:0NAME_DIGITS$x}").into()
}

/// Whether a name has the form of a [`stream_name`].
#[must_use]
pub fn is_owned_stream_name(name: &str) -> bool {
    is_random_name(name, STREAM_NAME_PREFIX)
}

/// The title of a room's meeting, for code that has rows and no [`State`].
#[must_use]
pub fn stored_title(rows: &dyn View, room: &RoomName) -> Option<String> {
    let meeting = Some(room.main_room()).filter(|name| is_owned_name(name))?;
    OWNERSHIPS.get(rows, meeting.as_bytes()).map(|ownership| ownership.title)
}

/// The ownership of a room, for code that has rows and no [`State`].
#[must_use]
pub fn stored(rows: &dyn View, room: &RoomName) -> Option<Ownership> {
    OWNERSHIPS.get(rows, room.as_str().as_bytes())
}

/// Whether a row is an ownership.
#[must_use]
pub fn is_ownership_row(row: &[u8]) -> bool {
    row.starts_with(&OWNERSHIPS.prefix())
}

/// Stores an ownership.
pub fn save(tx: &mut Transaction<'_>, ownership: Ownership) {
    OWNERSHIPS.put(tx, ownership.room.as_str().as_bytes(), &ownership);
    tx.state_mut().owned_rooms.ownerships.insert(ownership.room.clone(), ownership);
}

/// Gives the next meeting of a room its number, if an account owns the room.
pub fn note_end_of_meeting(tx: &mut Transaction<'_>, room: &RoomName) {
    if let Some(ownership) = tx.state().owned_rooms.get(room.as_str()).cloned() {
        let meeting_number = ownership.meeting_number.saturating_add(1);
        save(tx, Ownership { meeting_number, ..ownership });
    }
}

/// Removes the ownership of a room.
pub fn erase(tx: &mut Transaction<'_>, room: &RoomName) {
    OWNERSHIPS.remove(tx, room.as_str().as_bytes());
    tx.state_mut().owned_rooms.ownerships.remove(room);
}

/// Stores the policy.
pub fn save_policy(tx: &mut Transaction<'_>, policy: OwnerPolicy) {
    POLICY.put(tx, &[], &policy);
    tx.state_mut().owned_rooms.policy = policy;
}

fn is_owned_name(name: &str) -> bool {
    is_random_name(name, NAME_PREFIX)
}

fn is_random_name(name: &str, prefix: &str) -> bool {
    let is_number = |digits: &str| {
        digits.len() == NAME_DIGITS && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    without_prefix(name).strip_prefix(prefix).is_some_and(is_number)
}
