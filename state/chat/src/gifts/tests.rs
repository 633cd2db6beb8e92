//! Tests of adding up gifts, and of forgetting them.

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::ErrorCode,
    im::LiveChatId,
    store::{Direction, ScanControl, View as _, space},
};
use state_machine::{Domain as _, testing::Replica};

use super::{EXPIRED_MAX, Gift, GiftCommand, Gifts, RANKING_KEPT_FOR, Ranking, Sum};
use crate::{
    audience::{Person, Words},
    chat_invitations::tests::{school, user},
    model::limit::KEYS_KEPT,
};

fn show() -> LiveChatId {
    "show".try_into().unwrap()
}

fn rose(id: &str, sender: &str, count: u32) -> Gift {
    let sender = Person::Account(user(sender));
    Gift { id: id.into(), sender, kind: "rose".into(), price: 5, count, words: Words::default() }
}

fn add(replica: &mut Replica, gifts: Vec<Gift>) -> Result<Sum, ErrorCode> {
    replica.apply::<Gifts>(&GiftCommand::Add(show(), gifts)).map_err(|error| error.code)
}

/// Senders and values, read one by one.
fn ranks(replica: &Replica) -> Vec<(String, u64)> {
    let Some(ranking) = Ranking::of(&replica.rows, &show()) else { return Vec::new() };
    let mut ranks = Vec::new();
    let mut after = Vec::new();
    while let Some(tally) = ranking.page(&replica.rows, &after, 1).pop() {
        ranks.push((tally.sender.id().into(), tally.sum.value));
        after = tally.position();
    }
    ranks
}

fn count_rows(replica: &Replica) -> usize {
    let mut count = 0;
    let from = [space::DOMAINS, Gifts::TAG];
    replica.rows.scan_prefix(&from, Direction::Up, &mut |_, _| {
        count += 1;
        ScanControl::Continue
    });
    count
}

#[test]
fn a_run_counts_with_its_highest_count_in_whatever_order_its_reports_come() {
    let mut replica = school();
    for count in [2, 7, 7, 4] {
        add(&mut replica, vec![rose("run", "pupil", count)]).unwrap();
    }
    let others = vec![rose("a", "parent", 3), rose("a", "parent", 4), rose("b", "parent", 4)];

    assert_eq!(add(&mut replica, others), Ok(Sum { value: 75, count: 15 }));
    assert_eq!(ranks(&replica), [("parent".into(), 40), ("pupil".into(), 35)]);
}

#[test]
fn a_guest_is_not_the_account_of_the_same_name() {
    let mut replica = school();
    let of_guest = Gift { sender: Person::Guest("pupil".into()), ..rose("b", "pupil", 1) };
    add(&mut replica, vec![rose("a", "pupil", 1), of_guest]).unwrap();
    assert_eq!(ranks(&replica), [("pupil".into(), 5), ("pupil".into(), 5)]);
}

#[test]
fn one_wrong_gift_refuses_all() {
    let mut replica = school();
    add(&mut replica, vec![rose("old", "pupil", 1)]).unwrap();

    for (wrong, code) in [
        (rose("old", "parent", 2), ErrorCode::KeyUsed),
        (Gift { price: 6, ..rose("new", "pupil", 2) }, ErrorCode::KeyUsed),
        (rose("other", "nobody", 1), ErrorCode::AccountNotFound),
        (rose("other", "pupil", 0), ErrorCode::MalformedRequest),
        (Gift { price: u64::MAX, ..rose("other", "pupil", 2) }, ErrorCode::MalformedRequest),
        (rose("", "pupil", 1), ErrorCode::FieldLength),
    ] {
        assert_eq!(add(&mut replica, vec![rose("new", "pupil", 1), wrong]), Err(code));
    }
    assert_eq!(ranks(&replica), [("pupil".into(), 5)]);
}

#[test]
fn a_reset_ranking_is_empty_at_once_and_a_late_repetition_stays_out_of_it() {
    let mut replica = school();
    add(&mut replica, vec![rose("old", "pupil", 1)]).unwrap();
    replica.apply::<Gifts>(&GiftCommand::Reset(show())).unwrap();

    add(&mut replica, vec![rose("old", "pupil", 1), rose("new", "parent", 1)]).unwrap();
    assert_eq!(ranks(&replica), [("parent".into(), 5)]);
    while replica.tick(&[1]) > 0 {}
    assert_eq!(ranks(&replica), [("parent".into(), 5)]);
}

#[test]
fn a_ranking_outlasts_its_last_gift_and_then_leaves_only_its_number() {
    let mut replica = school();
    for number in 0..=EXPIRED_MAX {
        let id = format!("{number}");
        let gift = Gift { sender: Person::Guest(id.clone()), ..rose(&id, "pupil", 1) };
        add(&mut replica, vec![gift]).unwrap();
    }
    replica.at = replica.at + KEYS_KEPT;
    add(&mut replica, vec![rose("last", "pupil", 1)]).unwrap();

    replica.at = replica.at + RANKING_KEPT_FOR.saturating_sub(KEYS_KEPT);
    while replica.tick(&[1]) > 0 {}
    assert_eq!(ranks(&replica).len(), EXPIRED_MAX + 2);

    replica.at = replica.at + KEYS_KEPT;
    while replica.tick(&[1]) > 0 {}
    assert_eq!(count_rows(&replica), 1);
}
