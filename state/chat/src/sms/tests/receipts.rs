//! The matching of receipts.

use super::*;

#[test]
fn a_receipt_finds_its_message_in_hexadecimal_decimal_with_zeros_and_as_a_uuid() {
    let mut world = World::new();
    for (number, (answered, written)) in (1..).zip([
        ("1A2B3C", "1a2b3c"),
        ("00ff00", "65280"),
        ("48879", "0000BEEF"),
        ("0000123456", "123456"),
        ("ffffffffffffffff", "18446744073709551615"),
        ("0F8FAD5B-D9CB-469F-A165-70867728950E", "0f8fad5b-d9cb-469f-a165-70867728950e"),
        ("SMx_Y", "SMx_Y"),
    ]) {
        let id = world.accepted(number, &[answered]);
        world.receive(receipt(written));
        assert_eq!(world.status(id), Status::Delivered, "{answered} as {written}");
    }
    assert_eq!(world.stray_receipts(), (0, 0));
}

#[test]
fn the_exact_id_wins_unless_the_receipt_names_another_recipient() {
    let mut world = World::new();
    let ids = [world.accepted(1, &["10"]), world.accepted(2, &["16"]), world.accepted(3, &["22"])];
    world.receive(receipt("22"));
    world.receive(Receipt { suffix: Some(digest(1)), ..receipt("16") });
    let expected = [Status::Delivered, Status::Accepted, Status::Delivered];
    assert_eq!(ids.map(|id| world.status(id)), expected);
}

#[test]
fn a_receipt_that_names_the_sender_instead_still_counts() {
    let mut world = World::new();
    let id = world.accepted(1, &["7"]);
    world.receive(Receipt { suffix: Some(digest(99)), ..receipt("7") });
    assert_eq!(world.status(id), Status::Delivered);
}

#[test]
fn a_receipt_before_the_answer_waits_for_it() {
    let mut world = World::new();
    let ids = [1, 2].map(|number| world.send(Kind::Notice, number));
    let attempts = ids.map(|id| world.claim(id, "a", Fallback::None));
    world.receive(receipt("255"));
    world.receive(Receipt { reference: Some(attempts[1]), ..receipt("") });
    world.wait(60 * SECOND);
    world.answer(attempts[0], Outcome::Accepted, &["00FF"]);
    world.answer(attempts[1], Outcome::Accepted, &["other"]);
    assert_eq!(ids.map(|id| world.status(id)), [Status::Delivered; 2]);
    assert_eq!(world.stray_receipts(), (0, 0));
}

#[test]
fn receipts_that_come_twice_are_unknown_or_are_another_carriers_are_counted() {
    let mut world = World::new();
    let ids = [world.accepted(1, &["16"]), world.accepted(2, &["10"])];
    world.receive(receipt("16"));
    world.receive(Receipt { delivery: Delivery::Failed(Cause::Undeliverable), ..receipt("16") });
    world.receive(receipt("nobody"));
    world.receive(Receipt { carrier: "b".into(), ..receipt("10") });
    assert_eq!(ids.map(|id| world.status(id)), [Status::Delivered, Status::Accepted]);
    assert_eq!((world.stray_receipts(), world.counters("a").delivered), ((1, 1), 1));
}

#[test]
fn a_long_text_is_delivered_with_its_last_part_and_fails_with_any() {
    let mut world = World::new();
    let ids = [world.accepted(1, &["x1", "x2"]), world.accepted(2, &["y1", "y2"])];
    world.receive(receipt("x2"));
    world.receive(Receipt { delivery: Delivery::Failed(Cause::Undeliverable), ..receipt("y1") });
    assert_eq!(world.status(ids[0]), Status::Accepted);
    ["x1", "y2"].into_iter().for_each(|id| world.receive(receipt(id)));
    let expected = [Status::Delivered, Status::Failed(Cause::Undeliverable)];
    assert_eq!(ids.map(|id| world.status(id)), expected);
}

#[test]
fn a_notice_whose_answer_is_lost_is_sent_again_only_if_its_receipt_says_so() {
    let mut world = World::new();
    let ids = [1, 2, 3].map(|number| world.send(Kind::Notice, number));
    ids.iter().for_each(|id| _ = world.claim(*id, "a", Fallback::Untried));
    world.take_over();
    world.receive(Receipt { suffix: Some(digest(1)), ..receipt("x") });
    world.wait(SECOND);
    let delivery = Delivery::Failed(Cause::Rejected);
    world.receive(Receipt { suffix: Some(digest(2)), delivery, ..receipt("y") });
    let expected = [Status::Delivered, Status::Waiting, Status::Unconfirmed];
    assert_eq!(ids.map(|id| world.status(id)), expected);
}
