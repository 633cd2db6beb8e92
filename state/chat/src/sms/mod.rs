//! SMS: messages on their way through carriers, the limits on them, and verification codes.
//!
//! A message is queued, claimed by the holder of [`Dispatch`], and only then submitted. Its cost is
//! charged with the claim, so no change of leader or holder can exceed a budget. Rows and commands
//! hold numbers, texts and codes only as MACs and sealed values. The configuration is not
//! replicated: prices and limits travel in the commands.
//!
//! Codemap: `command` and `model` the types; `rows` tables and timers; `messages` rows and indexes
//! of messages; `queue` their admission; `attempts` claims and the carriers' answers; `receipts`;
//! `counters` statistics and budgets; `carriers` link states and demotion; `limits` against
//! pumping; `codes`; `phones` the numbers of accounts; `catalog` signatures and templates;
//! `opt_outs`; `last_resort` unread messages that may become an SMS; `category` channel and kind;
//! `calls` codes that are read out, at once or in place of an SMS.

mod attempts;
pub mod calls;
pub mod carriers;
pub mod catalog;
mod category;
pub mod codes;
mod command;
pub mod counters;
pub mod last_resort;
pub mod limits;
pub mod messages;
mod model;
pub mod opt_outs;
pub mod phones;
pub mod queue;
mod receipts;
mod rows;
#[cfg(test)]
mod tests;

use alloc::{string::String, vec, vec::Vec};
use core::any::Any;

use proto::{
    error::{ErrorCode, NodeError},
    im::AccountState,
    store::View,
};
use state_machine::{
    Domain, Growth, State, Tick, Transaction, jobs,
    jobs::{Job, JobId, JobKind, JobPolicy, Jobs},
    restore::report,
};

pub use self::{
    category::{Category, Channel},
    command::{
        Answer, Charge, Claim, Decision, Delivery, NewMessage, Outcome, Output, Receipt, Refusal,
        Report, SmsCommand, SmsEvent,
    },
    model::{
        Attempt, AttemptId, Cause, Country, Digest, Fallback, Kind, Message, MessageId, Origin,
        Part, Progress, Recipient, Status,
    },
};
use crate::domain::ChatChange;

/// The job of talking to the carriers, one for the cluster.
pub struct Dispatch;

impl JobKind for Dispatch {
    const KIND: &'static str = "sms_dispatch";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

impl Dispatch {
    const NAME: &'static str = "carriers";

    /// The command that creates the job unless it exists.
    #[must_use]
    pub fn create() -> jobs::JobCommand {
        jobs::create::<Self>(Self::NAME, &(), JobPolicy::default())
    }

    /// The job, once SMS has been used.
    #[must_use]
    pub fn job(state: &State) -> Option<&Job> {
        state.jobs.get(&JobId::of::<Self>(Self::NAME))
    }

    fn ensure(tx: &mut Transaction<'_>) {
        if Self::job(tx.state()).is_none() {
            // The only job of its kind is within the limit.
            let _ = Jobs::apply(tx, Self::create());
        }
    }

    fn epoch(state: &State) -> Option<u64> {
        Some(Self::job(state)?.lease()?.epoch)
    }

    fn check_epoch(tx: &Transaction<'_>, epoch: u64) -> Result<(), NodeError> {
        if Self::epoch(tx.state()) == Some(epoch) {
            return Ok(());
        }
        Err(NodeError::new(ErrorCode::NotFound, "the job's lease is lost"))
    }
}

/// The SMS domain.
pub struct Sms;

impl Domain for Sms {
    const TAG: u8 = 13;
    const TRACE_NAME: &'static str = "state::sms::Sms";
    type Command = SmsCommand;
    type Output = Output;
    type Reject = NodeError;
    type Event = SmsEvent;

    fn apply(tx: &mut Transaction<'_>, command: SmsCommand) -> Result<Output, NodeError> {
        match command {
            SmsCommand::Send(batch) => {
                return queue::send(tx, batch, Vec::new()).map(Output::Queued);
            }
            SmsCommand::SendWithCalls(batch, calls) => {
                return queue::send(tx, batch, calls).map(Output::Queued);
            }
            SmsCommand::RequestCode(request) => return codes::request(tx, *request, None),
            SmsCommand::RequestCodeWithCall(request, call) => {
                return codes::request(tx, *request, Some(call));
            }
            SmsCommand::Decide { epoch, decisions } => {
                Dispatch::check_epoch(tx, epoch)?;
                let decide = |decision| attempts::decide(tx, epoch, decision);
                return Ok(Output::Claimed(decisions.into_iter().map(decide).collect()));
            }
            SmsCommand::LogIn(log_in) => return codes::log_in(tx, *log_in),
            SmsCommand::Cancel(id) => queue::cancel(tx, id)?,
            SmsCommand::Record(reports) => {
                reports.into_iter().for_each(|report| record(tx, report));
            }
            SmsCommand::SetLink { epoch, carrier, link } => {
                Dispatch::check_epoch(tx, epoch)?;
                carriers::set_link(tx, &carrier, link);
            }
            SmsCommand::Edit { catalog, id, edit } => catalog::edit(tx, catalog, &id, edit)?,
            SmsCommand::Bind(binding) => phones::bind(tx, *binding)?,
            SmsCommand::Unbind { user, authority } => phones::unbind(tx, &user, &authority)?,
            SmsCommand::OptOut { number, sealed } => {
                opt_outs::add(tx, number, sealed, opt_outs::Source::Backend)?;
            }
            SmsCommand::OptIn(number) => opt_outs::remove(tx, number)?,
            SmsCommand::Remind(verdicts) => {
                verdicts.into_iter().for_each(|(seen, it)| last_resort::judge(tx, &seen, it));
            }
            SmsCommand::Expire => expire(tx),
        }
        Ok(Output::Done)
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        for event in &change.events {
            match event {
                crate::model::ChatEvent::Message { conversation, message } => {
                    last_resort::on_message(tx, conversation, message);
                }
                crate::model::ChatEvent::AccountChanged {
                    user,
                    state: AccountState::Deleted,
                    ..
                } => {
                    phones::forget_account(tx, user);
                }
                _ => {}
            }
        }
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        phones::shows_withdrawals(key) || opt_outs::is_opt_out_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        [
            report("accounts lose the phone numbers that they gave up", phones::repeat(tx, later)),
            report("later opt-outs from SMS are kept", opt_outs::repeat(tx, later)),
        ]
        .concat()
    }

    fn due(tick: &Tick<'_>) -> Vec<SmsCommand> {
        let is_due = rows::has_due_timer(tick.rows, tick.now)
            || Dispatch::job(tick.state).is_some()
                && (!attempts::orphans(tick.rows, tick.state, 1).is_empty()
                    || receipts::wait_in_vain(tick.rows));
        if is_due { vec![SmsCommand::Expire] } else { Vec::new() }
    }
}

impl Growth for SmsCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Send(_) | Self::SendWithCalls(..) => true,
            Self::Edit { edit, .. } => matches!(edit, catalog::Edit::Put { .. }),
            Self::LogIn(log_in) => log_in.sign_up.is_some(),
            Self::Cancel(_)
            | Self::Decide { .. }
            | Self::Record(_)
            | Self::SetLink { .. }
            | Self::RequestCode(_)
            | Self::RequestCodeWithCall(..)
            | Self::Bind(_)
            | Self::Unbind { .. }
            | Self::OptOut { .. }
            | Self::OptIn(_)
            | Self::Remind(_)
            | Self::Expire => false,
        }
    }
}

fn record(tx: &mut Transaction<'_>, report: Report) {
    match report {
        Report::Answer(answer) => attempts::on_answer(tx, answer),
        Report::Receipt(receipt) => receipts::on_receipt(tx, receipt),
        Report::Stop { number, sealed } => {
            if opt_outs::add(tx, number, sealed, opt_outs::Source::Reply).is_err() {
                tx.emit::<Sms>(vec![SmsEvent::OptOutLost]);
            }
        }
        Report::Start(number) => opt_outs::on_start(tx, number),
    }
}

fn expire(tx: &mut Transaction<'_>) {
    attempts::doubt_orphans(tx);
    receipts::settle_early(tx);
    let timers = rows::take_due_timers(tx);
    if timers.len() == rows::EXPIRE_MAX {
        tx.wake_leader();
    }
    for timer in timers {
        match timer {
            rows::Timer::Row { table, key } => rows::remove_expired(tx, table, &key),
            rows::Timer::Message(id) => attempts::on_deadline(tx, id),
            rows::Timer::EarlyReceipt(key) => receipts::give_up_waiting(tx, &key),
            rows::Timer::Standby(id) => calls::on_overdue(tx, id),
        }
    }
}
