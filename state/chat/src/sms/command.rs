//! Commands, outputs and events.

use alloc::{boxed::Box, format, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError, Retry},
    im::UserId,
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::{
    AttemptId, Category, Cause, Digest, Fallback, MessageId, Recipient, Status,
    calls::CodeCall,
    carriers::Link,
    catalog::{Catalog, Edit},
    codes::{CodeRequest, LogIn},
    last_resort::{Unread, Verdict},
    limits::Scope,
    phones::{Authority, Binding},
    queue::{Batch, QUEUE_MAX},
};

/// A change. Applied twice, none sends a text twice, except a batch without a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SmsCommand {
    /// Queues a back end's messages.
    Send(Batch),
    /// Takes a message out of the queue.
    Cancel(MessageId),
    /// The holder's decisions about messages that are due.
    Decide {
        /// The epoch of its lease.
        epoch: u64,
        /// One for each message.
        decisions: Vec<Decision>,
    },
    /// Records what carriers said. These are facts, so any node may submit them.
    Record(Vec<Report>),
    /// Records the state of a carrier's link.
    SetLink {
        /// The epoch of the holder's lease.
        epoch: u64,
        /// The carrier's name.
        carrier: String,
        /// The state.
        link: Link,
    },
    /// Changes a signature or a template.
    Edit {
        /// Which of the two.
        catalog: Catalog,
        id: String,
        /// The change.
        edit: Edit,
    },
    /// Stores a verification code and queues its message.
    RequestCode(Box<CodeRequest>),
    /// Compares a code, counts the try, and logs in or signs up.
    LogIn(Box<LogIn>),
    /// Gives an account a number.
    Bind(Box<Binding>),
    /// Takes an account's number away.
    Unbind {
        /// The account.
        user: UserId,
        /// Why that is allowed.
        authority: Authority,
    },
    /// Opts a number out, for a back end.
    OptOut {
        number: Digest,
        /// The number, sealed.
        sealed: Vec<u8>,
    },
    /// Removes an opt-out.
    OptIn(Digest),
    /// Judges chat messages that have stayed unread.
    Remind(Vec<(Unread, Verdict)>),
    /// Does what is due.
    Expire,
    /// As [`Self::Send`], for codes. The calls are in the order of the batch's messages.
    SendWithCalls(Batch, Vec<Option<CodeCall>>),
    /// As [`Self::RequestCode`]. If its message is a call and one stands by for the requester's
    /// present code, that call is queued instead, and the present code stays.
    RequestCodeWithCall(Box<CodeRequest>, CodeCall),
}

/// A message to be queued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMessage {
    /// Its kind and channel.
    pub category: Category,
    /// Where it goes.
    pub to: Recipient,
    /// The number, the text and its parameters.
    pub sealed: Vec<u8>,
    /// The number and the text, to recognise a repetition.
    pub content: Digest,
    /// The id of its template; empty for none.
    pub template: String,
    /// The id of its signature; empty for none.
    pub signature: String,
    /// The back end's own label.
    pub reference: String,
    /// The only carrier to try.
    pub carrier: Option<String>,
    /// When it is due; `None` for now.
    pub send_at: Option<LogTime>,
    /// How long after that it may still be submitted.
    pub valid_for: Duration,
    /// What it will probably cost. Nothing is charged before its claim.
    pub estimate: Charge,
}

/// A cost and the daily budgets that it must fit, all in millionths of one unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charge {
    pub cost: u64,
    /// The budget of all countries together.
    pub total_max: u64,
    /// The budget of the message's country, if it has one.
    pub country_max: Option<u64>,
}

/// What the holder does with a message that is due.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    /// It submits it, if the claim is granted.
    Claim(Claim),
    /// It cannot be sent.
    GiveUp(MessageId, Cause),
}

/// The intent to submit a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The message's next attempt.
    pub attempt: AttemptId,
    /// The carrier's name.
    pub carrier: String,
    /// The parts that it bills.
    pub billed_parts: u8,
    /// Their cost.
    pub charge: Charge,
    /// Whether it sends receipts.
    pub has_receipts: bool,
    /// What other carriers there are.
    pub fallback: Fallback,
    /// How long a code waits for its receipt before it is sent again.
    pub resend_after: Duration,
}

/// Something that a carrier said.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Report {
    /// Its answer to a submission.
    Answer(Answer),
    /// A final delivery receipt.
    Receipt(Receipt),
    /// A phone replied STOP.
    Stop {
        number: Digest,
        /// The number, sealed.
        sealed: Vec<u8>,
    },
    /// A phone replied START.
    Start(Digest),
}

/// The end of a submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    pub attempt: AttemptId,
    /// How it ended.
    pub outcome: Outcome,
    /// The carrier's ids of the parts that it took.
    pub ids: Vec<String>,
    /// The carrier's error, or what went wrong on the way to it.
    pub error: String,
}

/// How a submission ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The carrier took every part.
    Accepted,
    /// The last part left and was not answered.
    Unknown,
    /// The text did not leave.
    NotSent(Cause),
}

/// A final delivery receipt for one part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    /// The carrier's name.
    pub carrier: String,
    /// The part's id, as the receipt writes it.
    pub id: String,
    /// The attempt, if the carrier echoes it.
    pub reference: Option<AttemptId>,
    /// The recipient's last six digits, if the receipt names it.
    pub suffix: Option<Digest>,
    /// What became of it.
    pub delivery: Delivery,
    /// The carrier's state and error code.
    pub error: String,
}

/// What a receipt says. The first two variants have the bytes of an `Option<Cause>`, which released
/// commands and rows hold in its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delivery {
    /// The phone has the text, or the call was answered and its duration is not told.
    Delivered,
    /// The phone will not get it.
    Failed(Cause),
    /// The call was answered.
    Answered {
        /// How long it lasted.
        seconds: u32,
    },
}

/// The answer to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// It is so.
    Done,
    /// What became of each message of a batch.
    Queued(Vec<Result<MessageId, Refusal>>),
    /// For each decision, whether the holder is to submit the message.
    Claimed(Vec<bool>),
    /// The device is logged in.
    LoggedIn {
        /// The epoch for its tokens.
        epoch: u32,
    },
    /// The code is right and stays valid, but the number has this account, or none.
    OtherOwner(Option<UserId>),
    /// No new code was made: a call reads out the present one.
    SameCode {
        /// The time that it has left.
        valid_for: Duration,
    },
}

/// Why a message was not queued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Refusal {
    /// The recipient opted out.
    OptedOut,
    /// A limit is reached for so long.
    Limited(Scope, Duration),
    /// A budget is spent for so long.
    BudgetSpent(Duration),
    /// The queue is full.
    QueueFull,
}

impl From<Refusal> for NodeError {
    fn from(refusal: Refusal) -> Self {
        let (error, wait) = match refusal {
            Refusal::OptedOut => return ErrorCode::SmsOptedOut.into(),
            Refusal::Limited(scope, wait) => (Self::new(ErrorCode::SmsRateLimited, scope), wait),
            Refusal::BudgetSpent(wait) => (ErrorCode::SmsBudgetSpent.into(), wait),
            Refusal::QueueFull => {
                let message = format!("{QUEUE_MAX} SMS are queued already");
                (Self::new(ErrorCode::NodeOverloaded, message), Duration::from_mins(1))
            }
        };
        Self { retry: Retry::After(wait), ..error }
    }
}

/// What subscribers learn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SmsEvent {
    /// A message has a new status.
    Changed(Status),
    /// A chat message may need an SMS later.
    Unread,
    /// A receipt named no known message.
    ReceiptUnmatched,
    /// A STOP was not recorded, because the table is full.
    OptOutLost,
    /// An SMS did not fall back to its call, because a limit on calls is reached.
    CallLimited,
}
