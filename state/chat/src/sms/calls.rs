//! Calls that read out a code: their limits, and the call that stands by for an SMS.
//!
//! A call that stands by is a row beside its SMS, with a timer. It is queued by the command that
//! makes it due, so it needs no particular node, and it is queued at most once.

use alloc::{boxed::Box, vec, vec::Vec};
use core::time::Duration;

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{
    Cause, Digest, Message, MessageId, NewMessage, Origin, Progress, Refusal, Sms, SmsEvent,
    Status,
    limits::{self, Limit, Scope, Window},
    messages,
    queue::{self, Planned},
    rows::{ExpiringTable, Number, Timer, table},
};

/// No fallback starts in a code's last seconds: it would expire before it is heard and entered.
const TIME_TO_LISTEN: Duration = Duration::from_secs(20);

/// By the id of the SMS, until its code expires.
const STANDBYS: ExpiringTable<Stage> = ExpiringTable::new(Number::Standbys);
/// By the id of an answered call: its seconds.
const DURATIONS: Table<u32> = table(Number::CallDurations);

/// What calls have to do with a new code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CodeCall {
    /// Its message is a call, within these limits.
    Now(CallLimits),
    /// Its message is an SMS, and this call stands by.
    Standby(Box<Standby>),
}

/// The limits on calls for codes. They hold beside those on codes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallLimits {
    /// The number, and its limits.
    pub number: (Digest, Vec<Window>),
    /// The number without its last four digits, and the limits of that.
    pub prefix: (Digest, Vec<Window>),
    /// The client's address, and the limits of that.
    pub address: (Digest, Vec<Window>),
}

impl CallLimits {
    pub(super) fn check(&self, rows: &dyn View, now: LogTime) -> Result<(), Refusal> {
        limits::check(rows, now, &self.all())
    }

    fn all(&self) -> [Limit<'_>; 3] {
        [
            (Scope::CallsToNumber, self.number.0, &self.number.1),
            (Scope::CallsToPrefix, self.prefix.0, &self.prefix.1),
            (Scope::CallsFromAddress, self.address.0, &self.address.1),
        ]
    }
}

/// A call with the same code as an SMS. The user can always ask for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standby {
    /// The call.
    pub message: NewMessage,
    /// Its limits, which count it only if it is queued.
    pub limits: CallLimits,
    /// Whether it is made when the SMS fails.
    pub follows_failure: bool,
    /// How long the SMS may stay undelivered before the call is made.
    pub follows_after: Option<Duration>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Stage {
    /// The call may be queued before this time.
    Waiting(Box<Standby>, LogTime),
    Queued(MessageId),
}

/// How many seconds an answered call lasted, if its carrier said so.
#[must_use]
pub fn duration_s(rows: &dyn View, call: MessageId) -> Option<u32> {
    DURATIONS.get(rows, &call.key())
}

pub(super) fn set_duration(tx: &mut Transaction<'_>, call: MessageId, seconds: u32) {
    DURATIONS.put(tx, &call.key(), &seconds);
}

impl CodeCall {
    /// Checks what must hold before the code's message is queued.
    pub(super) fn check(&self, rows: &dyn View, now: LogTime) -> Result<(), Refusal> {
        match self {
            Self::Now(limits) => limits.check(rows, now),
            Self::Standby(_) => Ok(()),
        }
    }

    /// Counts the call, or lets it stand by, once the code's message is queued.
    pub(super) fn admit(self, tx: &mut Transaction<'_>, id: MessageId) {
        match self {
            Self::Now(limits) => limits::count(tx, &limits.all()),
            Self::Standby(standby) => stand_by(tx, id, standby),
        }
    }
}

fn stand_by(tx: &mut Transaction<'_>, id: MessageId, standby: Box<Standby>) {
    let Some(sms) = messages::get(tx, id) else { return };
    let valid_for = sms.expires_at.since(sms.send_at);
    let until = sms.send_at + valid_for.saturating_sub(TIME_TO_LISTEN);

    if let Some(wait) = standby.follows_after {
        Timer::Standby(id).set(tx, sms.send_at + wait);
    }
    STANDBYS.put(tx, &id.key(), Stage::Waiting(standby, until), sms.expires_at);
}

/// The call that may still be queued for an SMS, valid for the time that is left.
pub(super) fn waiting(rows: &dyn View, now: LogTime, sms: MessageId) -> Option<Standby> {
    let Stage::Waiting(mut standby, until) = STANDBYS.get(rows, now, &sms.key())? else {
        return None;
    };
    standby.message.send_at = None;
    standby.message.valid_for = until.since(now);
    (now < until).then_some(*standby)
}

impl Standby {
    /// Checks it for a user who asks for it, and who is told of a spent budget at once.
    pub(super) fn check(&self, rows: &dyn View, now: LogTime) -> Result<(), Refusal> {
        self.limits.check(rows, now)?;
        Planned::default().check(rows, now, &self.message)
    }

    /// Queues a call that is within its limits.
    pub(super) fn queue(self, tx: &mut Transaction<'_>, origin: Origin, sms: MessageId) {
        let code_expires_at = tx.at + self.message.valid_for + TIME_TO_LISTEN;
        limits::count(tx, &self.limits.all());
        let call = queue::push(tx, origin, self.message);
        STANDBYS.put(tx, &sms.key(), Stage::Queued(call), code_expires_at);
    }
}

/// Falls back to the call, if the SMS failed in a way that a call may mend.
pub(super) fn on_failed(tx: &mut Transaction<'_>, sms: &Message, cause: Cause) {
    let standby = waiting(tx, tx.at, sms.id);
    if let Some(standby) = standby.filter(|standby| standby.follows_failure && may_mend(cause)) {
        fall_back(tx, sms, standby);
    }
}

/// Falls back to the call, if the SMS is still not delivered.
pub(super) fn on_overdue(tx: &mut Transaction<'_>, id: MessageId) {
    let Some(standby) = waiting(tx, tx.at, id) else { return };
    let Some(sms) = messages::get(tx, id) else { return };

    let is_overdue = match sms.status() {
        Status::Waiting | Status::Claimed | Status::Unconfirmed => true,
        // With a carrier that sends no receipts, everybody would be called.
        Status::Accepted => {
            sms.attempts.iter().all(|it| it.progress != Progress::Accepted || it.has_receipts)
        }
        Status::Failed(cause) => may_mend(cause),
        Status::Delivered => false,
    };
    if is_overdue {
        fall_back(tx, &sms, standby);
    }
}

/// A call is no way around a budget, a review or a cancellation.
const fn may_mend(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::Unreachable
            | Cause::Rejected
            | Cause::InvalidNumber
            | Cause::Undeliverable
            | Cause::NoCarrier
    )
}

/// A spent budget is left to the claim, so that the list shows the call and why it failed.
fn fall_back(tx: &mut Transaction<'_>, sms: &Message, standby: Standby) {
    match standby.limits.check(tx, tx.at) {
        Ok(()) => standby.queue(tx, sms.origin, sms.id),
        Err(_) => tx.emit::<Sms>(vec![SmsEvent::CallLimited]),
    }
}

/// Whether a call may have told the code of an SMS.
pub(super) fn has_called(tx: &Transaction<'_>, sms: MessageId) -> bool {
    let Some(Stage::Queued(call)) = STANDBYS.get(tx, tx.at, &sms.key()) else { return false };
    messages::get(tx, call).is_some_and(|call| call.departures() > 0)
}

/// Prevents the call that stands by for an SMS. `false` if there is none, or it has left.
pub(super) fn cancel(tx: &mut Transaction<'_>, sms: MessageId) -> bool {
    let Some(stage) = STANDBYS.get(tx, tx.at, &sms.key()) else { return false };
    let is_prevented = !has_called(tx, sms);

    STANDBYS.remove(tx, &sms.key());
    if let Stage::Queued(call) = stage {
        queue::withdraw(tx, call);
    }
    is_prevented
}

/// Removes what is stored beside a message.
pub(super) fn forget(tx: &mut Transaction<'_>, message: &Message) {
    STANDBYS.remove(tx, &message.id.key());
    if message.category.is_call() {
        DURATIONS.remove(tx, &message.id.key());
    }
}
