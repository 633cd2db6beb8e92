//! The queue, attempts, budgets and reviews.

use alloc::collections::BTreeMap;

use super::*;
use crate::sms::{
    catalog::{self, Catalog, Edit, Review, Spec, Usage},
    limits::Scope,
    queue,
};

#[test]
fn a_repeated_batch_gets_its_first_results_and_another_cannot_use_its_key() {
    let mut world = World::new();
    let keyed = |request| Batch {
        key: Some((digest(1), digest(request))),
        ..batch(vec![message(Kind::Notice, 1), message(Kind::Notice, 2)])
    };
    let first = world.send_all(keyed(1));
    assert_eq!(world.send_all(keyed(1)), first);
    assert_eq!(world.apply(&SmsCommand::Send(keyed(2))), Err(ErrorCode::KeyReused));
    assert_eq!(queue::length(&world.replica.rows), 2);
}

#[test]
fn the_same_text_goes_to_a_number_once_in_its_time() {
    let mut world = World::new();
    let twice = Batch { repeat_after: 30 * SECOND, ..batch(vec![message(Kind::Notice, 1); 2]) };
    let refusal = Err(Refusal::Limited(Scope::Repetition, 30 * SECOND));
    assert_eq!(world.send_all(twice.clone()), [Ok(MessageId(1)), refusal]);
    world.wait(30 * SECOND);
    assert_eq!(world.send_all(twice), [Ok(MessageId(2)), refusal]);
}

#[test]
fn codes_come_first_and_a_long_lane_hides_no_other() {
    let mut world = World::new();
    let mut abroad = message(Kind::Notice, 9);
    abroad.to.country = Country(*b"US");
    world.send_all(batch(vec![message(Kind::Notice, 1); 5]));
    world.send_all(batch(vec![abroad, message(Kind::Code, 2)]));
    let fronts = queue::fronts(&world.replica.rows, 2);
    assert_eq!(fronts.iter().map(|entry| entry.id.0).collect::<Vec<_>>(), [7, 1, 2, 6]);
}

#[test]
fn a_claim_is_granted_once_and_only_to_the_holder() {
    let mut world = World::new();
    let id = world.send(Kind::Notice, 1);
    let claim = world.next_claim(id, "a", Fallback::None);
    world.epoch += 1;
    assert!(!world.is_granted(&claim));
    world.epoch -= 1;
    assert!(world.is_granted(&claim) && world.is_granted(&claim));
    assert_eq!((world.get(id).attempts.len(), world.spent()), (1, 1));
    world.take_over();
    assert!(!world.is_granted(&claim));
}

#[test]
fn what_did_not_leave_is_refunded_and_tried_again_until_it_expires() {
    let mut world = World::new();
    let id = world.send(Kind::Notice, 1);
    world.refuse(id, "a", Fallback::Untried, Cause::Rejected);
    assert_eq!(world.get(id).due_at, Some(world.replica.at));
    world.refuse(id, "b", Fallback::None, Cause::Unreachable);
    assert_eq!(world.get(id).due_at, Some(world.replica.at + 2 * SECOND));
    (0..30).for_each(|_| world.refuse(id, "b", Fallback::None, Cause::Unreachable));
    let attempts = world.get(id).attempts;
    assert_eq!((attempts.len(), attempts[0].carrier.as_str(), world.spent()), (12, "a", 0));
    assert_eq!(world.counters("b").failed, BTreeMap::from([(Cause::Unreachable, 31)]));
    world.wait(2 * DAY);
    assert_eq!(world.status(id), Status::Failed(Cause::Expired));
}

#[test]
fn an_invalid_number_goes_to_no_other_carrier() {
    let mut world = World::new();
    let id = world.send(Kind::Code, 1);
    world.refuse(id, "a", Fallback::Untried, Cause::InvalidNumber);
    world.wait(60 * SECOND);
    assert_eq!(world.status(id), Status::Failed(Cause::InvalidNumber));
}

#[test]
fn a_code_without_a_receipt_goes_to_the_next_carrier_after_20_s_and_no_further() {
    let mut world = World::new();
    let id = world.send(Kind::Code, 1);
    let attempt = world.claim(id, "a", Fallback::Untried);
    world.answer(attempt, Outcome::Accepted, &["1"]);
    world.wait(19 * SECOND);
    assert_eq!(world.status(id), Status::Accepted);
    world.wait(SECOND);
    let attempt = world.claim(id, "b", Fallback::Untried);
    world.answer(attempt, Outcome::Accepted, &["1"]);
    world.wait(60 * SECOND);
    assert_eq!((world.status(id), world.counters("a").overdue), (Status::Accepted, 1));
}

#[test]
fn after_a_lost_holder_a_code_is_sent_again_at_most_once_and_a_notice_is_not() {
    let mut world = World::new();
    let ids = [Kind::Code, Kind::Notice].map(|kind| world.send(kind, 1));
    ids.iter().for_each(|id| _ = world.claim(*id, "a", Fallback::None));
    world.take_over();
    world.wait(20 * SECOND);
    assert_eq!(ids.map(|id| world.status(id)), [Status::Waiting, Status::Unconfirmed]);
    world.claim(ids[0], "a", Fallback::Untried);
    world.take_over();
    world.wait(DAY);
    assert_eq!(ids.map(|id| world.status(id)), [Status::Unconfirmed; 2]);
}

#[test]
fn a_replaced_holder_may_still_report_that_a_notice_never_left() {
    let mut world = World::new();
    let id = world.send(Kind::Notice, 1);
    let attempt = world.claim(id, "a", Fallback::None);
    world.take_over();
    world.wait(SECOND);
    (0..2).for_each(|_| world.answer(attempt, Outcome::NotSent(Cause::Unreachable), &[]));
    assert_eq!((world.status(id), world.spent()), (Status::Waiting, 0));
}

#[test]
fn budgets_refuse_requests_and_claims_until_midnight() {
    let mut world = World::new();
    let charge = Charge { cost: 2, total_max: 9, country_max: Some(5) };
    let costly = || batch(vec![NewMessage { estimate: charge, ..message(Kind::Notice, 1) }; 3]);
    let results = [world.send_all(costly()), world.send_all(costly())].concat();
    assert_eq!(results[2], Err(Refusal::BudgetSpent(16 * 3600 * SECOND)));
    for id in results.into_iter().flatten() {
        world.is_granted(&Claim { charge, ..world.next_claim(id, "a", Fallback::None) });
    }
    assert_eq!((world.spent(), world.status(MessageId(3))), (4, Status::Failed(Cause::Budget)));
    assert!(world.send_all(costly())[0].is_err());
    world.wait(16 * 3600 * SECOND);
    assert!(world.send_all(costly())[0].is_ok());
}

#[test]
fn a_carrier_that_delivers_under_half_is_demoted_in_that_country_for_ten_minutes() {
    let mut world = World::new();
    let is_demoted = |world: &World, country| {
        carriers::is_demoted(&world.replica.rows, world.replica.at, "a", country)
    };
    for number in 0..21 {
        assert!(!is_demoted(&world, DE));
        world.accepted(number, &["1"]);
        world.receive(Receipt {
            delivery: if number >= 10 {
                Delivery::Failed(Cause::Undeliverable)
            } else {
                Delivery::Delivered
            },
            ..receipt("1")
        });
    }
    assert!(is_demoted(&world, DE) && !is_demoted(&world, Country(*b"US")));
    world.wait(600 * SECOND);
    assert!(!is_demoted(&world, DE));
}

#[test]
fn stop_ends_all_but_codes_even_in_the_queue_and_start_undoes_only_a_stop() {
    let mut world = World::new();
    let queued = world.send(Kind::Marketing, 1);
    world.record(Report::Stop { number: digest(1), sealed: Vec::new() });
    world.apply(&SmsCommand::OptOut { number: digest(2), sealed: Vec::new() }).unwrap();
    assert!(!world.is_granted(&world.next_claim(queued, "a", Fallback::None)));
    assert_eq!(world.status(queued), Status::Failed(Cause::OptedOut));
    let all =
        || batch(vec![message(Kind::Code, 1), message(Kind::Notice, 1), message(Kind::Notice, 2)]);
    let admitted =
        |world: &mut World| world.send_all(all()).iter().map(Result::is_ok).collect::<Vec<_>>();
    assert_eq!(admitted(&mut world), [true, false, false]);
    [1, 2].into_iter().for_each(|number| world.record(Report::Start(digest(number))));
    assert_eq!(admitted(&mut world), [true, true, false]);
}

#[test]
fn a_changed_template_needs_a_new_review_and_a_refusal_stops_its_queued_messages() {
    let mut world = World::new();
    let put = |text: &str| {
        let spec = Spec {
            text: text.into(),
            usage: Usage::Sms(Kind::Notice),
            carrier_ids: BTreeMap::new(),
        };
        Edit::Put { spec, is_draft: false }
    };
    let new = NewMessage { template: "t".into(), ..message(Kind::Notice, 1) };
    let id = world.send_all(batch(vec![new]))[0].unwrap();
    for (edit, is_approved) in [
        (put("one"), false),
        (Edit::Review(Review::Approved), true),
        (put("one"), true),
        (put("two"), false),
        (Edit::Review(Review::Refused("rude".into())), false),
    ] {
        world
            .apply(&SmsCommand::Edit { catalog: Catalog::Templates, id: "t".into(), edit })
            .unwrap();
        let approved = catalog::approved(&world.replica.rows, Catalog::Templates, "t");
        assert_eq!(approved.is_ok(), is_approved);
    }
    assert!(!world.is_granted(&world.next_claim(id, "a", Fallback::None)));
    assert_eq!(world.status(id), Status::Failed(Cause::Unapproved));
}

#[test]
fn only_a_queued_message_can_be_cancelled() {
    let mut world = World::new();
    let (queued, left) = (world.send(Kind::Notice, 1), world.accepted(2, &["1"]));
    let results =
        [queued, queued, left, MessageId(9)].map(|id| world.apply(&SmsCommand::Cancel(id)).err());
    assert_eq!(results, [None, None, Some(ErrorCode::TooLate), Some(ErrorCode::NotFound)]);
    assert!(!world.is_granted(&world.next_claim(queued, "a", Fallback::None)));
}

#[test]
fn every_row_but_the_totals_expires() {
    let mut world = World::new();
    let limited = Batch { repeat_after: SECOND, ..batch(vec![message(Kind::Notice, 1)]) };
    world.send_all(Batch { key: Some((digest(1), digest(1))), ..limited });
    world.accepted(2, &["a1", "a2"]);
    let unanswered = world.send(Kind::Code, 3);
    world.claim(unanswered, "a", Fallback::Untried);
    world.receive(receipt("early"));
    world.request_code(4).unwrap();
    for time in [DAY, 2 * DAY, 30 * DAY, 402 * DAY] {
        world.wait(time);
    }
    assert_eq!((world.count_rows(), queue::length(&world.replica.rows)), (1, 0));
}
