//! The cards of live streams: what viewers read before a stream plays, whether it has a chat, and
//! who wants to be told when it begins.
//!
//! Codemap: this file cards; `reminders` the browsers that wait for a stream.

mod reminders;
#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{RoomName, StreamName},
    level::Level,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Tick, Transaction};

pub(crate) use self::reminders::follow_start;
pub use self::reminders::{
    REMINDER_KEPT_FOR, REMINDERS_MAX, REMINDERS_OF_SOURCE_IN_ALL_MAX, REMINDERS_OF_SOURCE_MAX,
    REMINDERS_OF_STREAM_MAX, Reminder, SendReminders, TAKEN_MAX,
};

/// Most cards in a cluster.
pub const CARDS_MAX: u32 = 10_000;
/// The longest title.
pub const TITLE_BYTES_MAX: usize = 256;
/// The longest description.
pub const DESCRIPTION_BYTES_MAX: usize = 2_048;
/// The latest announced start: the year 9999.
const STARTS_AT_MAX: LogTime = LogTime(253_402_300_799_999);
/// What the room of a stream's chat and hosts has before the stream's name.
const ROOM_PREFIX: &str = "stoa.stream.";

/// By stream.
const CARDS: Table<Card> = Table::of::<StreamCards>(0);
/// One row: the number of rows in [`CARDS`].
const COUNT: Table<u32> = Table::of::<StreamCards>(1);

/// What a host says about a stream. It outlasts the stream's sessions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Card {
    /// The stream.
    pub stream: StreamName,
    /// Plain text; may be empty.
    pub title: String,
    /// Plain text; may be empty.
    pub description: String,
    /// When it is announced to begin, by the wall clock. Reminders are kept until after it.
    pub starts_at: Option<LogTime>,
    /// Whether its viewers have a live chat.
    pub has_chat: bool,
}

/// A change of a card or of its reminders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Writes a card, in place of the one that its stream has.
    Put(Card),
    /// Removes a card with its reminders.
    Remove(StreamName),
    /// Adds a reminder for a stream that has a card, in place of one with the same endpoint.
    Remind {
        /// The stream.
        stream: StreamName,
        /// The reminder.
        reminder: Reminder,
    },
    /// Removes a reminder. Without one it is rejected, so that it need not enter the log.
    Forget {
        /// The stream.
        stream: StreamName,
        /// The endpoint of its subscription.
        endpoint: String,
    },
    /// Removes up to [`TAKEN_MAX`] reminders, which the submitter then sends.
    TakeReminders(StreamName),
    /// Removes reminders whose time is over; see [`REMINDER_KEPT_FOR`].
    ExpireReminders,
}

/// The domain of cards.
pub struct StreamCards;

impl Domain for StreamCards {
    const TAG: u8 = 35;
    const TRACE_NAME: &'static str = "state::stream_cards::StreamCards";
    type Command = Command;
    /// The reminders that [`Command::TakeReminders`] took.
    type Output = Vec<Reminder>;
    type Reject = NodeError;
    type Event = ();

    fn level(_: &Command) -> Level {
        Level::STORE
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<Vec<Reminder>, NodeError> {
        match command {
            Command::Put(card) => put(tx, &card)?,
            Command::Remove(stream) => remove(tx, &stream)?,
            Command::Remind { stream, reminder } => reminders::add(tx, stream, reminder)?,
            Command::Forget { stream, endpoint } => {
                let missing = || NodeError::new(ErrorCode::NotFound, "there is no such reminder");
                reminders::remove(tx, &stream, &endpoint).ok_or_else(missing)?;
            }
            Command::TakeReminders(stream) => return Ok(reminders::take(tx, &stream, TAKEN_MAX)),
            Command::ExpireReminders => reminders::expire(tx),
        }
        Ok(Vec::new())
    }

    fn due(tick: &Tick<'_>) -> Vec<Command> {
        if reminders::has_expired(tick) { vec![Command::ExpireReminders] } else { Vec::new() }
    }
}

impl Growth for Command {
    fn adds_data(&self) -> bool {
        match self {
            Self::Put(_) | Self::Remind { .. } => true,
            Self::Remove(_)
            | Self::Forget { .. }
            | Self::TakeReminders(_)
            | Self::ExpireReminders => false,
        }
    }
}

/// The card of a stream.
#[must_use]
pub fn card(rows: &dyn View, stream: &str) -> Option<Card> {
    CARDS.get(rows, stream.as_bytes())
}

/// At most `limit` cards by their streams' names, from the name `from` on.
#[must_use]
pub fn page(rows: &dyn View, from: &str, limit: usize) -> Vec<Card> {
    CARDS.page(rows, &[], from.as_bytes(), limit)
}

/// The name of a stream's live chat, which is also the room that its hosts' tokens name.
#[must_use]
pub fn room_of(stream: &StreamName) -> RoomName {
    format!("{ROOM_PREFIX}{stream}").into()
}

/// The inverse of [`room_of`].
#[must_use]
pub fn stream_of(room: &str) -> Option<StreamName> {
    room.strip_prefix(ROOM_PREFIX).map(StreamName::from)
}

fn put(tx: &mut Transaction<'_>, new: &Card) -> Result<(), NodeError> {
    check_length("title", &new.title, TITLE_BYTES_MAX)?;
    check_length("description", &new.description, DESCRIPTION_BYTES_MAX)?;
    if new.starts_at.is_some_and(|at| at > STARTS_AT_MAX) {
        let message = "startsAt: the time is too late; it counts milliseconds since 1970";
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }

    if card(tx, new.stream.as_str()).is_none() {
        let count = COUNT.get(tx, &[]).unwrap_or(0);
        if count >= CARDS_MAX {
            let message = format!("there are {CARDS_MAX} cards of streams already");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        COUNT.put(tx, &[], &(count + 1));
    }

    CARDS.put(tx, new.stream.as_str().as_bytes(), new);
    Ok(())
}

fn remove(tx: &mut Transaction<'_>, stream: &StreamName) -> Result<(), NodeError> {
    require_card(tx, stream)?;

    reminders::take(tx, stream, usize::MAX);
    CARDS.remove(tx, stream.as_str().as_bytes());
    let count = COUNT.get(tx, &[]).unwrap_or(0).saturating_sub(1);
    COUNT.put(tx, &[], &count);
    Ok(())
}

fn require_card(rows: &dyn View, stream: &StreamName) -> Result<Card, NodeError> {
    let missing = || NodeError::new(ErrorCode::NotFound, "the stream has no card");
    card(rows, stream.as_str()).ok_or_else(missing)
}

fn check_length(field: &str, text: &str, max: usize) -> Result<(), NodeError> {
    if text.len() <= max {
        return Ok(());
    }
    let message = format!("{field} has {} bytes, and may have {max}", text.len());
    Err(NodeError::new(ErrorCode::FieldLength, message))
}
