//! The rows and commands of owned rooms.

use alloc::{boxed::Box, string::String, vec::Vec};
use core::fmt;

use proto::{
    id::{EgressId, RoomName, StreamName},
    im::{SessionId, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::owned_room_table::OwnerPolicy;

use super::{OwnedStreamCommand, RecordingLink};

/// Without i, l and o, which pass for digits or for each other.
const CODE_ALPHABET: &[u8; 23] = b"abcdefghjkmnpqrstuvwxyz";
/// That makes 45 bits.
const CODE_LETTERS: usize = 10;

/// The secret in a short link. Its `Display` form is `abc-defg-hjk`.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkCode(pub(super) [u8; CODE_LETTERS]);

impl LinkCode {
    /// A code of random bits.
    #[must_use]
    pub fn from_random(mut random: u128) -> Self {
        let base = CODE_ALPHABET.len() as u128;
        Self(core::array::from_fn(|_| {
            let digit = usize::try_from(random % base).unwrap_or(0);
            random /= base;
            CODE_ALPHABET.get(digit).copied().unwrap_or(b'a')
        }))
    }

    /// The code after this one, in an order that passes through all.
    pub(super) fn next(self) -> Self {
        let digit = |letter: &u8| CODE_ALPHABET.iter().take_while(|it| *it != letter).count();
        let base = CODE_ALPHABET.len() as u128;
        let number = self.0.iter().rev().fold(0, |sum, letter| sum * base + digit(letter) as u128);
        Self::from_random(number + 1)
    }

    /// Reads a code in any case, with any spaces, dashes and other marks between its letters.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let letter = |typed: char| {
            let byte = u8::try_from(typed).ok()?.to_ascii_lowercase();
            CODE_ALPHABET.contains(&byte).then_some(byte)
        };
        let typed = text.chars().filter(|typed| typed.is_alphanumeric()).take(CODE_LETTERS + 1);
        let letters: Vec<u8> = typed.map(letter).collect::<Option<_>>()?;
        letters.try_into().ok().map(Self)
    }
}

impl fmt::Display for LinkCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().enumerate().try_for_each(|(place, letter)| {
            let dash = if matches!(place, 3 | 7) { "-" } else { "" };
            write!(f, "{dash}{}", char::from(*letter))
        })
    }
}

impl fmt::Debug for LinkCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LinkCode(..)")
    }
}

/// When a room's meetings take place. It opens and closes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    /// The first meeting's local time, as `2027-01-05T09:00`.
    pub start: String,
    pub duration_minutes: u32,
    /// A name of the IANA database.
    pub time_zone: String,
    /// It is repeated every week at the same local time.
    pub is_weekly: bool,
}

/// An owned room, apart from what its [`Ownership`](super::Ownership) says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnedRoom {
    pub room: RoomName,
    /// That of its present short link.
    pub code: LinkCode,
    pub schedule: Option<Schedule>,
    pub created_at: LogTime,
    /// How often its title, link or schedule has changed.
    pub revision: u32,
    /// The digest of the idempotency key with which it was made.
    pub(super) request: Option<[u8; 32]>,
    /// The owner's logins that have fetched a host's token. `None` stands for all tokens that a
    /// back end has signed. There are no more than an account can have at once.
    pub(super) logins: Vec<Option<SessionId>>,
}

/// A room that is to be made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewRoom {
    pub owner: UserId,
    /// The random bits of its name.
    pub name_bits: u128,
    pub code: LinkCode,
    pub title: String,
    /// The digest of an idempotency key. With that of an earlier room, nothing is made.
    pub request: Option<[u8; 32]>,
}

/// A command about owned rooms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OwnedRoomCommand {
    /// Makes a room, with its waiting room on.
    Create(NewRoom),
    /// Changes a room.
    Change {
        room: RoomName,
        /// The account that asks, and must be the owner; `None`: a back end asks.
        user: Option<UserId>,
        action: OwnedRoomAction,
    },
    /// Gives an account the mark of [`OwnerPolicy::Marked`], or takes it.
    Mark { user: UserId, is_marked: bool },
    /// Says which accounts may own rooms.
    SetPolicy(OwnerPolicy),
    /// Holds some more rooms against a new policy.
    ApplyPolicy,
    /// The files that a discarded recording has so far are deleted.
    RecordingDeleted {
        /// See [`DiscardedRecording::due_at`](super::DiscardedRecording::due_at).
        due_at: LogTime,
        egress: EgressId,
    },
    /// A command that makes a short link, for an API key or an operator. When that ends, the room
    /// gets this code, which nobody has seen: the state cannot draw one then.
    WithSpareCode(LinkCode, Box<Self>),
    /// Makes or changes an owned stream.
    Stream(OwnedStreamCommand),
    /// Makes the link of a recording, or changes its limits.
    ShareRecording(RecordingLink),
    /// Ends the link of a recording, with the URLs that it has given.
    RevokeRecordingLink { owner: UserId, recording: String },
}

/// What every node learns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OwnedRoomEvent {
    /// A recording or a stream has left something for the leader to delete.
    Discarded,
    /// A stream, or its owner's right, may have changed.
    StreamChanged(StreamName),
    /// The right of every stream's owner may have changed.
    PolicyChanged,
}

/// A change of one owned room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OwnedRoomAction {
    /// Gives it another title.
    Rename(String),
    /// Sets its schedule, or removes it.
    Schedule(Option<Schedule>),
    /// Ends its short link with the tokens that this has given, and makes another.
    ReplaceLink(LinkCode),
    /// Notes that a login of the owner gets a host's token, which ends with that login.
    Host(Option<SessionId>),
    /// Has one of its recordings deleted.
    DiscardRecording(EgressId),
    /// Ends its meeting, and deletes it with its board and its recordings.
    Delete,
    /// Gives it to this account. Its meeting ends, with all that Stoa has signed for it.
    Transfer(UserId),
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnedRoomOutput {
    /// The room that was made or changed.
    pub room: Option<RoomName>,
    /// The cluster's last ending after the command, for the lineage of a host's token.
    pub seen: LogTime,
}
