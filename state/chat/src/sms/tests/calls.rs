//! Calls, and codes that fall back to them.

use state_machine::table::encode;

use super::{
    codes::{RIGHT, WRONG, request},
    *,
};
use crate::sms::{
    calls::{self, CallLimits, CodeCall, Standby},
    catalog::Usage,
    codes::{CodeRequest, Proof},
    limits::Window,
};

/// The first message of a world.
const SMS: MessageId = MessageId(1);

fn call(kind: Kind, number: u32) -> NewMessage {
    NewMessage { category: Category::voice(kind), ..message(kind, number) }
}

/// One call a minute to a number, and two a day for the only address.
fn limits(number: u32) -> CallLimits {
    CallLimits {
        number: (digest(number), vec![Window { count: 1, span: 60 * SECOND }]),
        address: (digest(0), vec![Window { count: 2, span: DAY }]),
        ..CallLimits::default()
    }
}

fn standby(number: u32) -> Standby {
    Standby {
        message: call(Kind::Code, number),
        limits: limits(number),
        follows_failure: true,
        follows_after: Some(60 * SECOND),
    }
}

impl World {
    fn request_with(&mut self, number: u32, standby: Standby) {
        let call = CodeCall::Standby(Box::new(standby));
        let command = SmsCommand::RequestCodeWithCall(Box::new(request(number, number)), call);
        self.apply(&command).unwrap();
    }

    /// A code for the number 1, whose SMS the only carrier has accepted as `x`.
    fn with_accepted_code(standby: Standby) -> Self {
        let mut world = Self::new();
        world.request_with(1, standby);
        let attempt = world.claim(SMS, "a", Fallback::None);
        world.answer(attempt, Outcome::Accepted, &["x"]);
        world
    }

    /// Asks for a call. If that makes a new code, it has this proof.
    fn ask_for_call(&mut self, number: u32, proof: Proof) -> Result<Output, ErrorCode> {
        let request =
            CodeRequest { proof, message: call(Kind::Code, number), ..request(number, number) };
        self.apply(&SmsCommand::RequestCodeWithCall(
            Box::new(request),
            CodeCall::Now(limits(number)),
        ))
    }

    fn fail_sms(&mut self) {
        self.receive(Receipt { delivery: Delivery::Failed(Cause::Undeliverable), ..receipt("x") });
    }

    fn calls(&self) -> Vec<Message> {
        let mut all = messages::page(&self.replica.rows, None, None, 100);
        all.retain(|message| message.category.is_call());
        all
    }

    fn call_statuses(&self) -> Vec<Status> {
        self.calls().iter().map(Message::status).collect()
    }
}

#[test]
fn what_released_programs_stored_has_the_same_bytes() {
    for kind in [Kind::Code, Kind::Notice, Kind::Marketing] {
        assert_eq!(encode(&Category::sms(kind)), encode(&kind));
        assert_eq!(Category::sms(kind).key(), kind as u8);
        assert_eq!(encode(&Usage::Sms(kind)), encode(&Some(kind)));
        assert!(postcard::from_bytes::<Kind>(&encode(&Category::voice(kind))).is_err());
    }
    assert_eq!(encode(&Usage::Signature), encode(&None::<Kind>));
    assert_eq!(encode(&Delivery::Delivered), encode(&None::<Cause>));
    assert_eq!(encode(&Delivery::Failed(Cause::Rejected)), encode(&Some(Cause::Rejected)));
}

#[test]
fn a_call_that_may_have_rung_is_never_made_again() {
    let mut world = World::new();
    let ids = world.send_all(batch((1..=3).map(|number| call(Kind::Code, number)).collect()));
    let [busy, lost, refused] = [0, 1, 2].map(|index| ids[index].unwrap());

    let attempt = world.claim(busy, "a", Fallback::Untried);
    world.answer(attempt, Outcome::Accepted, &["x"]);
    world.receive(Receipt { delivery: Delivery::Failed(Cause::Busy), ..receipt("x") });
    world.refuse(refused, "a", Fallback::Untried, Cause::Rejected);
    world.claim(lost, "a", Fallback::Untried);
    world.take_over();
    world.wait(60 * SECOND);

    let statuses = [busy, lost, refused].map(|id| world.status(id));
    assert_eq!(statuses, [Status::Failed(Cause::Busy), Status::Unconfirmed, Status::Waiting]);
    assert_eq!(world.spent(), 2);
}

#[test]
fn the_duration_is_kept_from_an_early_receipt_until_the_call_is_forgotten() {
    let mut world = World::new();
    let id = world.send_all(batch(vec![call(Kind::Notice, 1)]))[0].unwrap();
    let attempt = world.claim(id, "a", Fallback::None);
    world.receive(Receipt { delivery: Delivery::Answered { seconds: 17 }, ..receipt("x") });
    world.answer(attempt, Outcome::Accepted, &["x"]);
    assert_eq!(world.status(id), Status::Delivered);
    assert_eq!(calls::duration_s(&world.replica.rows, id), Some(17));

    world.wait(31 * DAY);
    assert_eq!(calls::duration_s(&world.replica.rows, id), None);
}

#[test]
fn a_failed_sms_is_followed_by_one_call_that_is_charged() {
    let mut world = World::with_accepted_code(standby(1));
    world.fail_sms();
    let id = world.calls()[0].id;
    let attempt = world.claim(id, "v", Fallback::Untried);
    world.answer(attempt, Outcome::Accepted, &["c"]);
    world.wait(120 * SECOND);

    assert_eq!(world.call_statuses(), [Status::Accepted]);
    assert_eq!(world.spent(), 2);
    assert!(world.log_in(1, RIGHT, "ada", true).is_ok());
}

#[test]
fn a_fallback_does_not_exceed_the_budget() {
    let mut world = World::with_accepted_code(standby(1));
    world.fail_sms();
    let claim = world.next_claim(world.calls()[0].id, "v", Fallback::None);
    assert!(!world.is_granted(&Claim { charge: Charge { total_max: 1, ..CHARGE }, ..claim }));
    assert_eq!(world.call_statuses(), [Status::Failed(Cause::Budget)]);
}

#[test]
fn an_sms_without_its_receipt_is_followed_by_a_call_under_any_holder() {
    let mut world = World::with_accepted_code(standby(1));
    world.take_over();
    world.wait(59 * SECOND);
    assert_eq!(world.call_statuses(), []);
    world.wait(SECOND);
    world.fail_sms();
    assert_eq!(world.call_statuses(), [Status::Waiting]);

    // The code came by the call, so entering it says nothing of the SMS.
    let mut world = World::with_accepted_code(standby(1));
    world.wait(60 * SECOND);
    world.claim(world.calls()[0].id, "v", Fallback::None);
    world.log_in(1, RIGHT, "ada", true).unwrap();
    assert_eq!(world.status(SMS), Status::Accepted);
}

#[test]
fn no_call_follows_unless_the_operator_asks_for_it_and_it_can_help() {
    let mut never = World::with_accepted_code(Standby {
        follows_failure: false,
        follows_after: None,
        ..standby(1)
    });
    never.fail_sms();

    let mut delivered = World::with_accepted_code(standby(1));
    delivered.receive(receipt("x"));

    let mut without_receipts = World::new();
    without_receipts.request_with(1, standby(1));
    let claim =
        Claim { has_receipts: false, ..without_receipts.next_claim(SMS, "a", Fallback::None) };
    assert!(without_receipts.is_granted(&claim));
    without_receipts.answer(claim.attempt, Outcome::Accepted, &["x"]);

    for mut world in [never, delivered, without_receipts] {
        world.wait(60 * SECOND);
        assert_eq!(world.call_statuses(), []);
    }
}

#[test]
fn a_code_that_is_used_void_or_replaced_is_not_read_out() {
    let endings: [fn(&mut World); 3] = [
        |world| assert!(world.log_in(1, RIGHT, "ada", true).is_ok()),
        |world| assert!((0..5).all(|_| world.log_in(1, WRONG, "ada", true).is_err())),
        |world| assert!(world.request_code(1).is_ok()),
    ];
    for end in endings {
        let mut early = World::with_accepted_code(standby(1));
        early.wait(30 * SECOND);
        end(&mut early);
        early.fail_sms();
        early.wait(60 * SECOND);
        assert_eq!(early.call_statuses(), []);

        let mut late = World::with_accepted_code(standby(1));
        late.wait(60 * SECOND);
        end(&mut late);
        assert_eq!(late.call_statuses(), [Status::Failed(Cause::Cancelled)]);
    }
}

#[test]
fn no_call_starts_in_the_last_seconds_of_its_code() {
    let on_failure = || World::with_accepted_code(Standby { follows_after: None, ..standby(1) });
    let mut late = on_failure();
    late.wait(280 * SECOND);
    late.fail_sms();
    assert_eq!(late.call_statuses(), []);

    let mut slow = on_failure();
    slow.wait(279 * SECOND);
    slow.fail_sms();
    slow.wait(SECOND);
    assert_eq!(slow.call_statuses(), [Status::Failed(Cause::Expired)]);
}

#[test]
fn who_asks_for_a_call_hears_the_same_code_and_gains_no_try() {
    let mut world = World::with_accepted_code(standby(1));
    world.wait(10 * SECOND);
    (0..4).for_each(|_| assert!(world.log_in(1, WRONG, "ada", true).is_err()));

    let stranger = Proof { requester: digest(9), ..WRONG };
    assert_eq!(world.ask_for_call(1, stranger), Err(ErrorCode::SmsRateLimited));
    assert_eq!(world.ask_for_call(1, WRONG), Ok(Output::SameCode { valid_for: 290 * SECOND }));
    world.wait(55 * SECOND);
    assert_eq!(world.ask_for_call(1, WRONG), Err(ErrorCode::SmsRateLimited));
    assert_eq!(world.call_statuses(), [Status::Waiting]);

    assert_eq!(world.log_in(1, WRONG, "ada", true), Err(ErrorCode::CodeWrong));
    assert_eq!(world.log_in(1, RIGHT, "ada", true), Err(ErrorCode::CodeWrong));
}

#[test]
fn one_address_causes_only_its_share_of_calls_in_whatever_way() {
    let mut world = World::with_accepted_code(standby(1));
    world.fail_sms();
    assert_eq!(world.ask_for_call(2, RIGHT), Ok(Output::Done));
    assert_eq!(world.ask_for_call(3, RIGHT), Err(ErrorCode::SmsRateLimited));

    world.request_with(4, standby(4));
    world.wait(60 * SECOND);
    assert_eq!(world.calls().len(), 2);
}

#[test]
fn a_back_end_prevents_the_call_by_cancelling_its_sms() {
    let mut world = World::new();
    let codes = batch(vec![message(Kind::Code, 1), message(Kind::Code, 2)]);
    let calls = [1, 2].map(|number| Some(CodeCall::Standby(Box::new(standby(number)))));
    world.apply(&SmsCommand::SendWithCalls(codes, calls.into())).unwrap();
    let attempt = world.claim(SMS, "a", Fallback::None);
    world.answer(attempt, Outcome::Accepted, &["x"]);

    assert_eq!(world.apply(&SmsCommand::Cancel(SMS)), Ok(Output::Done));
    world.wait(60 * SECOND);
    let called: Vec<_> = world.calls().iter().map(|call| call.to.number).collect();
    assert_eq!(called, [digest(2)]);
}
