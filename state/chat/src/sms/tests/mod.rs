//! Tests of the SMS domain, and the replica with a holder that they share.

mod calls;
mod codes;
mod last_resort;
mod receipts;
mod sending;

use alloc::{boxed::Box, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    im::{ClientKey, Credential, UserId, account::ContactRules},
    store::space,
    time::LogTime,
};
use state_machine::{
    Domain as _,
    jobs::{JobId, Jobs, Leased as _},
    testing::Replica,
};

use super::{
    Answer, AttemptId, Category, Cause, Charge, Claim, Country, Decision, Delivery, Digest,
    Dispatch, Fallback, Kind, Message, MessageId, NewMessage, Outcome, Output, Receipt, Recipient,
    Refusal, Report, Sms, SmsCommand, Status, carriers,
    counters::{self, Counters, Day},
    messages,
    phones::{Authority, Binding, NewPhone},
    queue::Batch,
};
use crate::{
    domain::Chat,
    model,
    model::{Actor, ChatAction, command::AccountAction},
    test_domains::DOMAINS,
};

const DE: Country = Country(*b"DE");
const SECRET: Digest = Digest([7; 16]);
const CHARGE: Charge = Charge { cost: 1, total_max: u64::MAX, country_max: None };
const SECOND: Duration = Duration::from_secs(1);
const DAY: Duration = Duration::from_hours(24);

fn digest(number: u32) -> Digest {
    Digest(u128::from(number).to_be_bytes())
}

fn user(name: &str) -> UserId {
    name.parse().unwrap()
}

fn phone(number: u32) -> NewPhone {
    NewPhone { number: digest(number), suffix: digest(number), sealed: Vec::new(), secret: SECRET }
}

fn message(kind: Kind, number: u32) -> NewMessage {
    NewMessage {
        category: Category::sms(kind),
        to: Recipient { number: digest(number), suffix: digest(number), country: DE },
        sealed: Vec::new(),
        content: digest(number),
        template: String::new(),
        signature: String::new(),
        reference: String::new(),
        carrier: None,
        send_at: None,
        valid_for: if kind == Kind::Code { 300 * SECOND } else { 2 * DAY },
        estimate: CHARGE,
    }
}

fn batch(messages: Vec<NewMessage>) -> Batch {
    Batch { key: None, messages, repeat_after: Duration::ZERO, code_windows: Vec::new() }
}

fn receipt(id: &str) -> Receipt {
    let (carrier, error) = ("a".into(), String::new());
    Receipt {
        carrier,
        id: id.into(),
        reference: None,
        suffix: None,
        delivery: Delivery::Delivered,
        error,
    }
}

/// A replica on which node 1 holds the job.
struct World {
    replica: Replica,
    epoch: u64,
}

impl World {
    fn new() -> Self {
        let mut replica = Replica { at: LogTime(1_800_000_000_000), ..Replica::new(DOMAINS) };
        replica.apply::<Jobs>(&Dispatch::create()).unwrap();
        let mut world = Self { replica, epoch: 0 };
        world.take_over();
        world
    }

    fn take_over(&mut self) {
        let held = Dispatch::epoch(self.replica.machine.state());
        let claim = Jobs::claim(JobId::of::<Dispatch>(Dispatch::NAME), NodeId(1), held);
        self.replica.apply::<Jobs>(&claim).unwrap();
        self.epoch = Dispatch::epoch(self.replica.machine.state()).unwrap();
    }

    fn try_apply(&mut self, command: &SmsCommand) -> Result<Output, NodeError> {
        self.replica.apply::<Sms>(command)
    }

    fn apply(&mut self, command: &SmsCommand) -> Result<Output, ErrorCode> {
        self.try_apply(command).map_err(|error| error.code)
    }

    /// Lets time pass, and applies what is due then.
    fn wait(&mut self, time: Duration) {
        self.replica.at = self.replica.at + time;
        assert!((0..100).any(|_| self.replica.tick(&[1]) == 0), "something stays due");
    }

    fn send_all(&mut self, batch: Batch) -> Vec<Result<MessageId, Refusal>> {
        let Ok(Output::Queued(results)) = self.apply(&SmsCommand::Send(batch)) else { panic!() };
        results
    }

    fn send(&mut self, kind: Kind, number: u32) -> MessageId {
        self.send_all(batch(vec![message(kind, number)]))[0].unwrap()
    }

    fn get(&self, id: MessageId) -> Message {
        messages::get(&self.replica.rows, id).unwrap()
    }

    fn status(&self, id: MessageId) -> Status {
        self.get(id).status()
    }

    fn next_claim(&self, id: MessageId, carrier: &str, fallback: Fallback) -> Claim {
        Claim {
            attempt: self.get(id).next_attempt(),
            carrier: carrier.into(),
            billed_parts: 1,
            charge: CHARGE,
            has_receipts: true,
            fallback,
            resend_after: 20 * SECOND,
        }
    }

    fn is_granted(&mut self, claim: &Claim) -> bool {
        let decisions = vec![Decision::Claim(claim.clone())];
        let output = self.apply(&SmsCommand::Decide { epoch: self.epoch, decisions });
        output == Ok(Output::Claimed(vec![true]))
    }

    fn claim(&mut self, id: MessageId, carrier: &str, fallback: Fallback) -> AttemptId {
        let claim = self.next_claim(id, carrier, fallback);
        assert!(self.is_granted(&claim));
        claim.attempt
    }

    fn record(&mut self, report: Report) {
        self.apply(&SmsCommand::Record(vec![report])).unwrap();
    }

    fn answer(&mut self, attempt: AttemptId, outcome: Outcome, ids: &[&str]) {
        let ids = ids.iter().map(|id| (*id).into()).collect();
        self.record(Report::Answer(Answer { attempt, outcome, ids, error: String::new() }));
    }

    fn receive(&mut self, receipt: Receipt) {
        self.record(Report::Receipt(receipt));
    }

    /// A notice that the carrier `a` has accepted under these ids.
    fn accepted(&mut self, number: u32, ids: &[&str]) -> MessageId {
        let id = self.send(Kind::Notice, number);
        let attempt = self.claim(id, "a", Fallback::Untried);
        self.answer(attempt, Outcome::Accepted, ids);
        id
    }

    fn refuse(&mut self, id: MessageId, carrier: &str, fallback: Fallback, cause: Cause) {
        let attempt = self.claim(id, carrier, fallback);
        self.answer(attempt, Outcome::NotSent(cause), &[]);
    }

    fn counters(&self, carrier: &str) -> Counters {
        let rows = counters::of_day(&self.replica.rows, Day::of(self.replica.at));
        rows.into_iter().find(|row| row.carrier == carrier).unwrap().counters
    }

    fn spent(&self) -> u64 {
        counters::spending(&self.replica.rows, self.replica.at).total()
    }

    /// The receipts of the carrier `a` that were unmatched, and those that were repeated.
    fn stray_receipts(&self) -> (u32, u32) {
        let state = carriers::get(&self.replica.rows, self.replica.at, "a");
        (state.receipts_unmatched, state.receipts_repeated)
    }

    fn account(&mut self, name: &str, action: AccountAction) {
        let action = ChatAction::Account { user: user(name), action };
        let command = model::ChatCommand { actor: Actor::Backend { user: None }, action };
        self.replica.apply::<Chat>(&command).unwrap();
    }

    fn create_account(&mut self, name: &str) {
        let (key, rules) = (ClientKey::default(), ContactRules::default());
        let (credential, profile) = (Credential::External, Box::default());
        self.account(name, AccountAction::Create { key, credential, profile, rules });
    }

    fn bind(&mut self, name: &str, number: u32, authority: Authority) -> Result<Output, ErrorCode> {
        let binding = Binding { user: user(name), phone: phone(number), authority };
        self.apply(&SmsCommand::Bind(Box::new(binding)))
    }

    fn count_rows(&self) -> usize {
        let rows = self.replica.rows.iter();
        rows.filter(|(key, _)| key.starts_with(&[space::DOMAINS, Sms::TAG])).count()
    }
}
