//! Verification codes, their limits, and the numbers of accounts.

use proto::{
    error::Retry,
    im::{
        Platform, SessionId,
        account::{Profile, RefreshHash},
    },
};

use super::*;
use crate::{
    model::command::Login,
    sms::{
        codes::{CodeRequest, LogIn, Proof, Purpose, SignUp},
        limits::Window,
        phones,
    },
};

pub(super) const RIGHT: Proof = Proof { requester: Digest([1; 16]), code: Digest([2; 16]) };
pub(super) const WRONG: Proof = Proof { code: Digest([3; 16]), ..RIGHT };
const HOUR: Duration = Duration::from_hours(1);

/// With the default limits. Numbers have a prefix for each 10 000.
pub(super) fn request(number: u32, address: u32) -> CodeRequest {
    let window = |count, span| Window { count, span };
    CodeRequest {
        purpose: Purpose::LogIn,
        proof: RIGHT,
        message: message(Kind::Code, number),
        number_windows: vec![window(1, 30 * SECOND), window(5, HOUR), window(10, DAY)],
        prefix: (digest(number / 10_000), vec![window(20, HOUR)]),
        address: (digest(address), vec![window(5, HOUR / 6), window(20, DAY)]),
        secret: SECRET,
    }
}

impl World {
    fn request(&mut self, request: CodeRequest) -> Result<Output, NodeError> {
        self.try_apply(&SmsCommand::RequestCode(Box::new(request)))
    }

    pub(super) fn request_code(&mut self, number: u32) -> Result<Output, NodeError> {
        self.request(request(number, number))
    }

    pub(super) fn log_in(
        &mut self,
        number: u32,
        proof: Proof,
        name: &str,
        signs_up: bool,
    ) -> Result<Output, ErrorCode> {
        let login = Login {
            device: "phone".parse().unwrap(),
            session: SessionId(self.replica.at.0),
            platform: Platform::Web,
            name: String::new(),
            refresh: RefreshHash([0; 32]),
            expires_at: self.replica.at + DAY,
        };
        let sign_up =
            signs_up.then(|| SignUp { key: ClientKey([9; 16]), profile: Profile::default() });
        let log_in = LogIn { phone: phone(number), proof, user: user(name), login, sign_up };
        self.apply(&SmsCommand::LogIn(Box::new(log_in)))
    }

    fn owner(&self, number: u32) -> Option<UserId> {
        phones::owner(&self.replica.rows, digest(number))
    }
}

#[test]
fn a_code_signs_up_then_logs_in_and_works_once() {
    let mut world = World::new();
    world.create_account("bob");
    world.request_code(1).unwrap();
    assert_eq!(world.log_in(1, RIGHT, "ada", false), Ok(Output::OtherOwner(None)));
    assert_eq!(world.log_in(1, RIGHT, "bob", true), Err(ErrorCode::AccountExists));
    assert_eq!(world.log_in(1, RIGHT, "ada", true), Ok(Output::LoggedIn { epoch: 0 }));
    assert_eq!(world.log_in(1, RIGHT, "ada", false), Err(ErrorCode::CodeWrong));
    world.wait(30 * SECOND);
    world.request_code(1).unwrap();
    assert_eq!(world.log_in(1, RIGHT, "bob", false), Ok(Output::OtherOwner(Some(user("ada")))));
    assert_eq!(world.log_in(1, RIGHT, "ada", false), Ok(Output::LoggedIn { epoch: 0 }));
}

#[test]
fn the_sixth_try_fails_and_other_devices_use_up_none() {
    let mut world = World::new();
    for (number, wrong_tries, is_accepted) in [(1, 4, true), (2, 5, false)] {
        world.request_code(number).unwrap();
        let stranger = Proof { requester: digest(8), ..RIGHT };
        for proof in [stranger; 9].into_iter().chain(vec![WRONG; wrong_tries]) {
            assert_eq!(world.log_in(number, proof, "ada", false), Err(ErrorCode::CodeWrong));
        }
        assert_eq!(world.log_in(number, RIGHT, "ada", false).is_ok(), is_accepted);
    }
}

#[test]
fn a_code_ends_after_five_minutes_or_with_the_next_one() {
    let mut world = World::new();
    world.request_code(1).unwrap();
    world.wait(30 * SECOND);
    world.request(CodeRequest { proof: WRONG, ..request(1, 1) }).unwrap();
    assert_eq!(world.status(MessageId(1)), Status::Failed(Cause::Cancelled));
    assert_eq!(world.log_in(1, RIGHT, "ada", false), Err(ErrorCode::CodeWrong));
    world.wait(299 * SECOND);
    assert!(world.log_in(1, WRONG, "ada", false).is_ok());
    world.replica.at = world.replica.at + SECOND;
    assert_eq!(world.log_in(1, WRONG, "ada", false), Err(ErrorCode::CodeWrong));
}

#[test]
fn an_entered_code_counts_as_delivered_and_is_not_sent_again() {
    let mut world = World::new();
    world.request_code(1).unwrap();
    let attempt = world.claim(MessageId(1), "a", Fallback::Untried);
    world.answer(attempt, Outcome::Accepted, &["1"]);
    world.log_in(1, RIGHT, "ada", true).unwrap();
    world.wait(60 * SECOND);
    world.receive(receipt("1"));
    assert_eq!((world.status(MessageId(1)), world.counters("a").delivered), (Status::Delivered, 1));
}

#[test]
fn a_number_and_an_address_wait_as_long_as_their_fullest_window() {
    let mut world = World::new();
    let mut waits = Vec::new();
    for _ in 0..10 {
        world.request_code(1).unwrap();
        let Retry::After(wait) = world.request_code(1).unwrap_err().retry else { panic!() };
        waits.push(wait.as_secs());
        world.wait(wait);
    }
    assert_eq!(waits, [30, 30, 30, 30, 3480, 30, 30, 30, 30, 82_680]);
    let admitted = (2..10).filter(|number| world.request(request(*number, 0)).is_ok());
    assert_eq!(admitted.count(), 5);
}

#[test]
fn requests_from_500_addresses_for_one_prefix_queue_20_codes_and_close_it_for_a_day() {
    let mut world = World::new();
    let admitted =
        (0..1_000).filter(|number| world.request(request(*number, number % 500)).is_ok());
    assert_eq!(admitted.count(), 20);
    (0..3).for_each(|number| _ = world.log_in(number, RIGHT, &alloc::format!("u{number}"), true));
    world.wait(HOUR);
    let refusal = world.request_code(5_000).unwrap_err();
    assert_eq!(refusal.retry, Retry::After(DAY - HOUR + 300 * SECOND));
    assert!(world.request_code(10_000).is_ok());
    world.wait(DAY);
    assert!(world.request_code(5_000).is_ok());
}

#[test]
fn a_prefix_stays_open_if_one_code_in_five_is_entered() {
    let mut world = World::new();
    (0..20).for_each(|number| _ = world.request_code(number).unwrap());
    (0..4).for_each(|number| _ = world.log_in(number, RIGHT, &alloc::format!("u{number}"), true));
    world.wait(HOUR);
    assert!(world.request_code(5_000).is_ok());
}

#[test]
fn a_new_number_needs_codes_to_the_old_and_the_new_one() {
    let mut world = World::new();
    for (name, number) in [("ada", 1), ("bob", 3)] {
        world.create_account(name);
        world.bind(name, number, Authority::Backend).unwrap();
    }
    for (number, purpose) in [(1, Purpose::Confirm), (2, Purpose::Bind), (3, Purpose::Bind)] {
        world.request(CodeRequest { purpose, ..request(number, number) }).unwrap();
    }
    for (number, new, old, expected) in [
        (2, Some(RIGHT), None, Some(ErrorCode::CodeWrong)),
        (2, Some(RIGHT), Some(WRONG), Some(ErrorCode::CodeWrong)),
        (3, Some(WRONG), Some(RIGHT), Some(ErrorCode::CodeWrong)),
        (3, Some(RIGHT), Some(RIGHT), Some(ErrorCode::PhoneNumberTaken)),
        (2, Some(RIGHT), Some(RIGHT), None),
    ] {
        assert_eq!(world.bind("ada", number, Authority::Codes { new, old }).err(), expected);
    }
    assert_eq!([world.owner(1), world.owner(2)], [None, Some(user("ada"))]);
    assert_eq!(world.log_in(3, RIGHT, "bob", false), Err(ErrorCode::CodeWrong));
    assert_eq!(world.bind("nobody", 4, Authority::Backend), Err(ErrorCode::AccountNotFound));
}

#[test]
fn a_deleted_account_leaves_neither_number_nor_codes() {
    let mut world = World::new();
    world.create_account("ada");
    world.bind("ada", 1, Authority::Backend).unwrap();
    world.request_code(1).unwrap();
    let farewell = world.send(Kind::Notice, 1);
    world.account("ada", AccountAction::Delete);
    assert_eq!((world.owner(1), phones::of_user(&world.replica.rows, &user("ada"))), (None, None));
    assert_eq!(messages::page(&world.replica.rows, None, None, 9), [world.get(farewell)]);
    assert_eq!(world.log_in(1, RIGHT, "eve", true), Err(ErrorCode::CodeWrong));
}

#[test]
fn another_secret_gets_no_codes_while_accounts_have_numbers() {
    let mut world = World::new();
    world.create_account("ada");
    world.bind("ada", 1, Authority::Backend).unwrap();
    let rotated = CodeRequest { secret: digest(0), ..request(2, 2) };
    assert_eq!(world.request(rotated.clone()).unwrap_err().code, ErrorCode::SmsNotConfigured);
    world.apply(&SmsCommand::Unbind { user: user("ada"), authority: Authority::Backend }).unwrap();
    assert!(world.request(rotated).is_ok());
}
