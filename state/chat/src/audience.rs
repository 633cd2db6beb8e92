//! People in live chats, as gifts and red envelopes name them, and what others may see of them.

use alloc::{collections::BTreeSet, format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    im::{
        AccountState, LiveChatId, Reject, Restriction, UserId, live_chat::LIVE_CHAT_ID_BYTES_MAX,
    },
    level::{Level, Rule},
    room::{RoomEvent, event::EventKind},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{check_length, key};

use crate::{
    ChatRows, erasures,
    model::{Answer, Query, QueryKind, limit::NAME_BYTES_MAX},
};

/// The longest id of a gift or an envelope, and the longest kind of a gift.
const ID_BYTES_MAX: usize = 64;
/// The longest text of a gift or an envelope.
const TEXT_BYTES_MAX: usize = 256;

/// Somebody who gives or claims.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Person {
    /// A user of chat.
    Account(UserId),
    /// An identity in a call, or of a viewer.
    Guest(String),
}

/// What a sender puts before the audience. Both may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Words {
    /// The name that a guest goes by. Accounts have profiles.
    pub name: String,
    /// A greeting.
    pub text: String,
}

/// How much the audience sees of what a person gives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exposure {
    /// All of it.
    Full,
    /// Nothing that the person has worded, who is muted.
    WithoutWords,
    /// Nothing of the person, who is banned or has no active account.
    Hidden,
}

/// The mutes and bans that hold in a live chat at one time.
pub struct Restrictions<'a> {
    rows: &'a dyn View,
    in_force: Vec<Restriction>,
}

impl Person {
    /// The account or the identity.
    #[must_use]
    pub fn id(&self) -> &str {
        match self {
            Self::Account(user) => user.as_str(),
            Self::Guest(identity) => identity,
        }
    }

    /// Whether it has no account.
    #[must_use]
    pub const fn is_guest(&self) -> bool {
        matches!(self, Self::Guest(_))
    }

    /// Whether its id is that of one of these users. Back ends give calls such identities.
    pub(crate) fn is_among(&self, users: &BTreeSet<UserId>) -> bool {
        self.id().parse::<UserId>().is_ok_and(|user| users.contains(&user))
    }

    /// Whether its id is that of somebody who is erased, or is being erased. A late request must
    /// not bring their words back.
    pub(crate) fn is_erased(&self, rows: &dyn View) -> bool {
        self.id().parse::<UserId>().is_ok_and(|user| erasures::of_user(rows, &user).is_some())
    }

    pub(crate) fn key(&self) -> Vec<u8> {
        key(&[if self.is_guest() { "guest" } else { "account" }, self.id()])
    }

    /// Refuses an account that has never existed. One that was disabled or deleted since the back
    /// end charged it passes: what is paid for counts.
    pub(crate) fn check(&self, rows: &dyn View, field: &str) -> Result<(), NodeError> {
        match self {
            Self::Account(user) if ChatRows(rows).account(user).is_none() => {
                Err(Reject::AccountNotFound { user: user.clone() }.into())
            }
            Self::Account(_) => Ok(()),
            Self::Guest(identity) => check_length(field, identity, 1, LIVE_CHAT_ID_BYTES_MAX),
        }
    }
}

impl Words {
    pub(crate) fn check(&self, sender: Option<&Person>) -> Result<(), NodeError> {
        if !self.name.is_empty() && matches!(sender, Some(Person::Account(_))) {
            let message = "name: only a guest has one here; that of an account is in its profile";
            return Err(NodeError::new(ErrorCode::MalformedRequest, message));
        }

        check_length("name", &self.name, 0, NAME_BYTES_MAX)?;
        check_length("text", &self.text, 0, TEXT_BYTES_MAX)
    }
}

impl<'a> Restrictions<'a> {
    /// Those of a live chat.
    #[must_use]
    pub fn read(rows: &'a dyn View, room: &LiveChatId, now: LogTime) -> Self {
        let query = Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) };
        let mut in_force = match crate::query(rows, now, &query) {
            Ok(Answer::LiveChat(Some(lease))) => lease.restrictions,
            Ok(_) | Err(_) => Vec::new(),
        };
        in_force.retain(|restriction| restriction.until > now);
        Self { rows, in_force }
    }

    /// How much the audience sees of a person.
    #[must_use]
    pub fn exposure(&self, person: &Person) -> Exposure {
        if self.check_admitted(person).is_err() {
            Exposure::Hidden
        } else if self.of(person).is_some() {
            Exposure::WithoutWords
        } else {
            Exposure::Full
        }
    }

    /// Refuses a person who is banned, or has no active account.
    pub(crate) fn check_admitted(&self, person: &Person) -> Result<(), NodeError> {
        if let Person::Account(user) = person {
            let user = user.clone();
            match ChatRows(self.rows).account(&user).map(|account| account.state) {
                Some(AccountState::Active) => {}
                Some(AccountState::Disabled) => return Err(Reject::AccountDisabled { user }.into()),
                Some(AccountState::Deleted) | None => {
                    return Err(Reject::AccountNotFound { user }.into());
                }
            }
        }

        match self.of(person) {
            Some(Restriction { out: true, until, .. }) => {
                let message =
                    format!("user is banned from the live chat until {} ms since 1970", until.0);
                Err(NodeError::new(ErrorCode::Banned, message))
            }
            Some(_) | None => Ok(()),
        }
    }

    fn of(&self, person: &Person) -> Option<&Restriction> {
        let is_named =
            |one: &&Restriction| one.who == person.id() && one.guest == person.is_guest();
        self.in_force.iter().find(is_named)
    }
}

/// Refuses an id or a kind that is empty or too long.
pub(crate) fn check_id(field: &str, id: &str) -> Result<(), NodeError> {
    check_length(field, id, 1, ID_BYTES_MAX)
}

/// Refuses a number outside `min..=max`.
pub(crate) fn check_range(field: &str, number: u64, min: u64, max: u64) -> Result<(), NodeError> {
    if (min..=max).contains(&number) {
        return Ok(());
    }
    let message = format!("{field}: this is {number}, and may be {min} to {max}");
    Err(NodeError::new(ErrorCode::MalformedRequest, message))
}

/// The live chats of the calls that these events end. Afterwards anybody can join a chat of that
/// name, so nothing of the call may stay in it.
pub(crate) fn chats_of_ended_calls(
    level: Level,
    events: &[RoomEvent],
) -> impl Iterator<Item = LiveChatId> {
    let has_rule = level.has(Rule::GiftsEndWithCall);
    let is_end =
        move |event: &&RoomEvent| has_rule && matches!(event.kind, EventKind::RoomClosed(..));
    let rooms = events.iter().filter(is_end).map(|event| event.room.as_str());

    // A stream's hosts can visit the room of its name, and its chat outlasts that visit.
    rooms
        .filter(|room| !room.starts_with(RoomName::STREAM_PREFIX))
        .filter_map(|room| LiveChatId::try_from(room).ok())
}
