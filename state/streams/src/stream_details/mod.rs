//! The details of live streams: what viewers read before a stream plays, whether it has a chat, and
//! who wants to be told when it begins.
//!
//! Codemap: this file details; `reminders` the browsers that wait for a stream.

mod reminders;
#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{RoomName, StreamName},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Table, Tick, Transaction,
    application_sweep::{ROWS_EACH, SWEPT_ROWS_MAX, Sweep},
    blobs, check_size,
};

pub(crate) use self::reminders::follow_start;
pub use self::reminders::{
    REMINDER_KEPT_FOR, REMINDERS_MAX, REMINDERS_OF_SOURCE_IN_ALL_MAX, REMINDERS_OF_SOURCE_MAX,
    REMINDERS_OF_STREAM_MAX, Reminder, SendReminders, TAKEN_MAX,
};

/// Most streams with details in a cluster.
pub const DETAILS_MAX: u32 = 10_000;
/// The longest title.
pub const TITLE_BYTES_MAX: usize = 256;
/// The longest description.
pub const DESCRIPTION_BYTES_MAX: usize = 2_048;
/// The longest URL of a page for gifts.
pub const GIFT_URL_BYTES_MAX: usize = 1_024;
/// The latest announced start: the year 9999.
const STARTS_AT_MAX: LogTime = LogTime(253_402_300_799_999);

/// By stream.
const DETAILS: Table<StreamDetails> = Table::of::<StreamDetailsDomain>(0);
/// One row: the number of rows in [`DETAILS`].
const COUNT: Table<u32> = Table::of::<StreamDetailsDomain>(1);
/// By stream with details: the page where its viewers buy gifts.
const GIFT_URLS: Table<String> = Table::of::<StreamDetailsDomain>(5);
/// By stream with details: the blob of its poster.
const POSTERS: Table<String> = Table::of::<StreamDetailsDomain>(6);

/// What a host says about a stream. It outlasts the stream's sessions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamDetails {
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

/// A change of a stream's details or reminders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamDetailsCommand {
    /// Writes a stream's details, in place of those that it has.
    Put(StreamDetails),
    /// Removes a stream's details with its reminders.
    Remove(StreamName),
    /// Adds a reminder for a stream that has details, in place of one with the same endpoint.
    Remind { stream: StreamName, reminder: Reminder },
    /// Removes a reminder. Without one it is rejected, so that it need not enter the log.
    Forget {
        stream: StreamName,
        /// The endpoint of its subscription.
        endpoint: String,
    },
    /// Removes up to [`TAKEN_MAX`] reminders, which the submitter then sends.
    TakeReminders(StreamName),
    /// Removes reminders whose time is over; see [`REMINDER_KEPT_FOR`].
    ExpireReminders,
    /// As `Put`, and sets the page where viewers buy gifts. An empty URL removes it.
    PutWithGiftUrl { details: StreamDetails, gift_url: String },
    /// Makes a stored blob the poster of a stream, which gets empty details if it has none.
    SetPoster { stream: StreamName, blob: String },
    /// Removes a stream's poster.
    RemovePoster(StreamName),
}

/// The domain of stream details.
pub struct StreamDetailsDomain;

impl Domain for StreamDetailsDomain {
    const TAG: u8 = 35;
    const TRACE_NAME: &'static str = "state::stream_cards::StreamCards";
    type Command = StreamDetailsCommand;
    /// The reminders that [`StreamDetailsCommand::TakeReminders`] took.
    type Output = Vec<Reminder>;
    type Reject = NodeError;
    type Event = ();

    fn apply(
        tx: &mut Transaction<'_>,
        command: StreamDetailsCommand,
    ) -> Result<Vec<Reminder>, NodeError> {
        match command {
            StreamDetailsCommand::Put(details) => put(tx, &details)?,
            StreamDetailsCommand::Remove(stream) => remove(tx, &stream)?,
            StreamDetailsCommand::Remind { stream, reminder } => {
                reminders::add(tx, stream, reminder)?;
            }
            StreamDetailsCommand::Forget { stream, endpoint } => {
                let missing = || NodeError::new(ErrorCode::NotFound, "there is no such reminder");
                reminders::remove(tx, &stream, &endpoint).ok_or_else(missing)?;
            }
            StreamDetailsCommand::TakeReminders(stream) => {
                return Ok(reminders::take(tx, &stream, TAKEN_MAX));
            }
            StreamDetailsCommand::ExpireReminders => reminders::expire(tx),
            StreamDetailsCommand::PutWithGiftUrl { details, gift_url } => {
                check_size("giftUrl", gift_url.len(), GIFT_URL_BYTES_MAX)?;
                put(tx, &details)?;
                set_gift_url(tx, &details.stream, &gift_url);
            }
            StreamDetailsCommand::SetPoster { stream, blob } => set_poster(tx, &stream, &blob)?,
            StreamDetailsCommand::RemovePoster(stream) => {
                let missing = || NodeError::new(ErrorCode::NotFound, "the stream has no poster");
                remove_poster(tx, &stream).ok_or_else(missing)?;
            }
        }
        Ok(Vec::new())
    }

    fn due(tick: &Tick<'_>) -> Vec<StreamDetailsCommand> {
        if reminders::has_expired(tick) {
            vec![StreamDetailsCommand::ExpireReminders]
        } else {
            Vec::new()
        }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit(tx, &DETAILS, |tx, _, StreamDetails { stream, .. }| {
            if !application.owns(stream.as_str()) {
                return 0;
            }
            let limit = SWEPT_ROWS_MAX / ROWS_EACH;
            let reminders = reminders::take(tx, &stream, limit).len();
            if reminders < limit {
                let _exists = remove(tx, &stream);
            }
            (1 + reminders) * ROWS_EACH
        });
    }
}

impl Growth for StreamDetailsCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Put(_)
            | Self::Remind { .. }
            | Self::PutWithGiftUrl { .. }
            | Self::SetPoster { .. } => true,
            Self::Remove(_)
            | Self::RemovePoster(_)
            | Self::Forget { .. }
            | Self::TakeReminders(_)
            | Self::ExpireReminders => false,
        }
    }
}

/// The details of a stream.
#[must_use]
pub fn details(rows: &dyn View, stream: &str) -> Option<StreamDetails> {
    DETAILS.get(rows, stream.as_bytes())
}

/// The page where the viewers of a stream buy gifts.
#[must_use]
pub fn gift_url(rows: &dyn View, stream: &str) -> Option<String> {
    GIFT_URLS.get(rows, stream.as_bytes())
}

/// The blob of a stream's poster.
#[must_use]
pub fn poster(rows: &dyn View, stream: &str) -> Option<String> {
    POSTERS.get(rows, stream.as_bytes())
}

/// Refuses a stream without details if the cluster has no room for more.
///
/// # Errors
/// `TooMany`.
pub fn check_fits(rows: &dyn View, stream: &str) -> Result<(), NodeError> {
    if details(rows, stream).is_none() && COUNT.get(rows, &[]).unwrap_or(0) >= DETAILS_MAX {
        let message = format!("{DETAILS_MAX} streams have details already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(())
}

/// The details of at most `limit` streams by their names, from the name `from` on.
#[must_use]
pub fn page(rows: &dyn View, prefix: &str, from: &str, limit: usize) -> Vec<StreamDetails> {
    DETAILS.page(rows, prefix.as_bytes(), from.as_bytes(), limit)
}

/// The name of a stream's live chat, which is also the room that its hosts' tokens name.
#[must_use]
pub fn room_of(stream: &StreamName) -> RoomName {
    format!("{}{stream}", RoomName::STREAM_PREFIX).into()
}

/// The inverse of [`room_of`].
#[must_use]
pub fn stream_of(room: &str) -> Option<StreamName> {
    room.strip_prefix(RoomName::STREAM_PREFIX).map(StreamName::from)
}

fn put(tx: &mut Transaction<'_>, new: &StreamDetails) -> Result<(), NodeError> {
    check_size("title", new.title.len(), TITLE_BYTES_MAX)?;
    check_size("description", new.description.len(), DESCRIPTION_BYTES_MAX)?;
    if new.starts_at.is_some_and(|at| at > STARTS_AT_MAX) {
        let message = "startsAt: the time is too late; it counts milliseconds since 1970";
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }

    check_fits(tx, new.stream.as_str())?;
    if details(tx, new.stream.as_str()).is_none() {
        let count = COUNT.get(tx, &[]).unwrap_or(0);
        COUNT.put(tx, &[], &(count + 1));
    }

    DETAILS.put(tx, new.stream.as_str().as_bytes(), new);
    Ok(())
}

fn remove(tx: &mut Transaction<'_>, stream: &StreamName) -> Result<(), NodeError> {
    require_details(tx, stream)?;

    reminders::take(tx, stream, usize::MAX);
    remove_poster(tx, stream);
    set_gift_url(tx, stream, "");
    DETAILS.remove(tx, stream.as_str().as_bytes());
    let count = COUNT.get(tx, &[]).unwrap_or(0).saturating_sub(1);
    COUNT.put(tx, &[], &count);
    Ok(())
}

fn set_gift_url(tx: &mut Transaction<'_>, stream: &StreamName, url: &str) {
    let key = stream.as_str().as_bytes();
    if !url.is_empty() {
        GIFT_URLS.put(tx, key, &url.into());
    } else if GIFT_URLS.get(tx, key).is_some() {
        GIFT_URLS.remove(tx, key);
    }
}

fn set_poster(tx: &mut Transaction<'_>, stream: &StreamName, blob: &str) -> Result<(), NodeError> {
    blobs::require(tx, blob)?;
    if details(tx, stream.as_str()).is_none() {
        let empty = StreamDetails {
            stream: stream.clone(),
            title: String::new(),
            description: String::new(),
            starts_at: None,
            has_chat: false,
        };
        put(tx, &empty)?;
    }

    blobs::retain(tx, blob)?;
    remove_poster(tx, stream);
    POSTERS.put(tx, stream.as_str().as_bytes(), &blob.into());
    Ok(())
}

/// `None` if the stream has no poster.
fn remove_poster(tx: &mut Transaction<'_>, stream: &StreamName) -> Option<()> {
    let blob = poster(tx, stream.as_str())?;
    blobs::release(tx, &blob);
    POSTERS.remove(tx, stream.as_str().as_bytes());
    Some(())
}

fn require_details(rows: &dyn View, stream: &StreamName) -> Result<StreamDetails, NodeError> {
    let missing = || NodeError::new(ErrorCode::NotFound, "the stream has no details");
    details(rows, stream.as_str()).ok_or_else(missing)
}
