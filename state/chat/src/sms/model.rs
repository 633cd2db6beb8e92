//! Messages and their attempts, as they are stored.

use alloc::{string::String, vec::Vec};
use core::{fmt, str::FromStr};

use proto::time::LogTime;
use serde::{Deserialize, Serialize};

use super::Category;

/// A truncated MAC under the cluster's SMS secret. It stands for a number, an address or a code.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Digest(pub [u8; 16]);

impl Digest {
    /// Compares without stopping at the first difference.
    #[must_use]
    pub const fn equals_in_constant_time(self, other: Self) -> bool {
        core::hint::black_box(u128::from_ne_bytes(self.0) ^ u128::from_ne_bytes(other.0)) == 0
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl FromStr for Digest {
    type Err = core::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        u128::from_str_radix(text, 16).map(|number| Self(number.to_be_bytes()))
    }
}

/// A country by ISO 3166-1 alpha-2, in capitals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Country(pub [u8; 2]);

impl fmt::Display for Country {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|letter| write!(f, "{}", char::from(*letter)))
    }
}

/// The id of a message. Ids ascend from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MessageId(pub u64);

impl MessageId {
    /// Sorts the newest first.
    pub(super) const fn key(self) -> [u8; 8] {
        (!self.0).to_be_bytes()
    }
}

impl fmt::Display for MessageId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sm_{}", self.0)
    }
}

impl FromStr for MessageId {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        text.strip_prefix("sm_").and_then(|digits| digits.parse().ok()).map(Self).ok_or(())
    }
}

/// Names an attempt. Carriers that echo a reference get it as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttemptId {
    pub message: MessageId,
    /// How many attempts came before it.
    pub number: u32,
}

impl fmt::Display for AttemptId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.message, self.number)
    }
}

impl FromStr for AttemptId {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (message, number) = text.split_once('-').ok_or(())?;
        Ok(Self { message: message.parse()?, number: number.parse().map_err(drop)? })
    }
}

/// What a message is for, the most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A verification code.
    Code,
    /// A transactional message.
    Notice,
    /// Advertising.
    Marketing,
}

/// Who asked for a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// A back end, which gets a report.
    Backend,
    /// Stoa itself, for a login or an account. It is erased with the account.
    Account,
}

/// Why a message or an attempt failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// The carrier was down or too busy; nothing was sent.
    Unreachable,
    /// The carrier refused the account, the sender, the route or the text.
    Rejected,
    /// The carrier says that the number is invalid or barred.
    InvalidNumber,
    /// A receipt says that the phone will not get it.
    Undeliverable,
    /// No carrier took it in time.
    Expired,
    /// No configured carrier serves its country and kind.
    NoCarrier,
    /// It would have exceeded a budget.
    Budget,
    /// The recipient opted out while it waited.
    OptedOut,
    /// Its template or signature was refused while it waited.
    Unapproved,
    /// It was cancelled, or its code was replaced.
    Cancelled,
    /// It was sealed with another secret.
    Unreadable,
    /// The line was busy. Only calls fail so.
    Busy,
    /// Nobody answered. Only calls fail so.
    NoAnswer,
}

/// The number that a message goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipient {
    /// The whole number.
    pub number: Digest,
    /// Its last six digits, which every notation in a receipt has.
    pub suffix: Digest,
    pub country: Country,
}

/// One text for one number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub id: MessageId,
    /// Its kind and channel.
    pub category: Category,
    /// Who asked for it.
    pub origin: Origin,
    /// Where it goes.
    pub to: Recipient,
    /// The number, the text and its parameters.
    pub sealed: Vec<u8>,
    /// The id of its template; empty for none.
    pub template: String,
    /// The id of its signature; empty for none.
    pub signature: String,
    /// The back end's own label.
    pub reference: String,
    /// The only carrier to try, for a test.
    pub carrier: Option<String>,
    /// When it was queued.
    pub created_at: LogTime,
    /// When it was first due.
    pub send_at: LogTime,
    /// No attempt starts from then on.
    pub expires_at: LogTime,
    /// When its next attempt is due, while it is in the queue.
    pub due_at: Option<LogTime>,
    /// Why there will be no further attempt.
    pub given_up: Option<Cause>,
    /// Oldest first. Of those that never left, only the latest few are kept.
    pub attempts: Vec<Attempt>,
}

impl Message {
    /// Where it stands, by the best of its attempts.
    #[must_use]
    pub fn status(&self) -> Status {
        let has = |progress| self.attempts.iter().any(|attempt| attempt.progress == progress);
        if has(Progress::Delivered) {
            Status::Delivered
        } else if self.due_at.is_some() {
            Status::Waiting
        } else if has(Progress::Claimed) {
            Status::Claimed
        } else if has(Progress::Accepted) {
            Status::Accepted
        } else if has(Progress::Unconfirmed) {
            Status::Unconfirmed
        } else {
            let last = self.attempts.last().and_then(|attempt| attempt.progress.cause());
            Status::Failed(self.given_up.or(last).unwrap_or(Cause::Expired))
        }
    }

    /// The id that its next attempt will have.
    #[must_use]
    pub fn next_attempt(&self) -> AttemptId {
        let number = self.attempts.last().map_or(0, |last| last.number.saturating_add(1));
        AttemptId { message: self.id, number }
    }

    pub(super) fn attempt(&self, number: u32) -> Option<&Attempt> {
        self.attempts.iter().find(|attempt| attempt.number == number)
    }

    pub(super) fn attempt_mut(&mut self, number: u32) -> Option<&mut Attempt> {
        self.attempts.iter_mut().find(|attempt| attempt.number == number)
    }

    /// How often it may have left.
    pub(super) fn departures(&self) -> usize {
        self.attempts.iter().filter(|attempt| attempt.may_have_left()).count()
    }

    /// Takes it out of the queue for good. Attempts under way go on.
    pub(super) fn give_up(&mut self, cause: Cause) {
        (self.due_at, self.given_up) = (None, Some(cause));
        self.attempts.iter_mut().for_each(|attempt| attempt.resend_at = None);
    }
}

/// Where a message stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// It is in the queue.
    Waiting,
    /// The holder is submitting it.
    Claimed,
    /// A carrier took it.
    Accepted,
    /// It may have left, but the carrier's answer is lost.
    Unconfirmed,
    /// The phone has it, or the call was answered.
    Delivered,
    /// The phone will not get it.
    Failed(Cause),
}

impl Status {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Claimed => "claimed",
            Self::Accepted => "accepted",
            Self::Unconfirmed => "unconfirmed",
            Self::Delivered => "delivered",
            Self::Failed(_) => "failed",
        }
    }

    /// Why it failed, if it did.
    #[must_use]
    pub const fn cause(self) -> Option<Cause> {
        if let Self::Failed(cause) = self { Some(cause) } else { None }
    }
}

impl From<Progress> for Status {
    fn from(progress: Progress) -> Self {
        match progress {
            Progress::Claimed => Self::Claimed,
            Progress::Accepted => Self::Accepted,
            Progress::Unconfirmed => Self::Unconfirmed,
            Progress::Delivered => Self::Delivered,
            Progress::Failed(cause) => Self::Failed(cause),
        }
    }
}

/// One submission to a carrier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// How many attempts came before it.
    pub number: u32,
    /// The carrier's name.
    pub carrier: String,
    /// The epoch of the holder that claimed it.
    pub epoch: u64,
    pub claimed_at: LogTime,
    /// When `progress` last changed.
    pub updated_at: LogTime,
    /// How far it came.
    pub progress: Progress,
    /// The carrier's error, or what went wrong on the way to it.
    pub error: String,
    /// The parts that the carrier bills.
    pub billed_parts: u8,
    /// In millionths of the budget's unit; 0 once it is known not to have left.
    pub cost: u64,
    /// What receipts are awaited for.
    pub parts: Vec<Part>,
    /// Whether the carrier sends receipts.
    pub has_receipts: bool,
    /// What other carriers there are.
    pub fallback: Fallback,
    /// When a code is sent again, unless it is delivered by then.
    pub resend_at: Option<LogTime>,
}

impl Attempt {
    /// Whether the carrier may have the text.
    #[must_use]
    pub const fn may_have_left(&self) -> bool {
        self.progress.cause().is_none() || !self.parts.is_empty()
    }
}

/// How far an attempt came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Progress {
    /// It awaits the carrier's answer.
    Claimed,
    /// The carrier took it.
    Accepted,
    /// The answer is lost.
    Unconfirmed,
    /// Every part was delivered.
    Delivered,
    /// It failed.
    Failed(Cause),
}

impl Progress {
    /// Why it failed, if it did.
    #[must_use]
    pub const fn cause(self) -> Option<Cause> {
        match self {
            Self::Failed(cause) => Some(cause),
            Self::Claimed | Self::Accepted | Self::Unconfirmed | Self::Delivered => None,
        }
    }
}

/// What one receipt is awaited for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// The carrier's id; empty if its answer is lost.
    pub id: String,
    /// The id as its receipt wrote it, once that has come.
    pub receipt_id: Option<String>,
}

/// What other carriers a message has if an attempt fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fallback {
    /// None.
    None,
    /// Only some that could not be reached before.
    Tried,
    /// One that has not been tried.
    Untried,
}
