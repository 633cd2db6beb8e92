//! Tests of sharing out red envelopes.

use alloc::{boxed::Box, format, vec::Vec};
use core::time::Duration;

use proptest::prelude::*;
use proto::{
    error::ErrorCode,
    store::{Direction, ScanControl, View as _, space},
};
use state_machine::{Domain as _, testing::Replica};

use super::{
    AMOUNT_MAX, EXPIRED_MAX, Envelope, EnvelopeCommand, EnvelopeId, Envelopes, KEPT_FOR, OPEN_MAX,
    Output, Share, Terms, existing, open_in,
};
use crate::{
    audience::{Person, Words},
    test_domains::DOMAINS,
};

const MINUTE: Duration = Duration::from_mins(1);

fn id(name: &str) -> EnvelopeId {
    EnvelopeId { room: "show".try_into().unwrap(), name: name.into() }
}

fn terms(amount: u64, shares: u32) -> Terms {
    Terms { sender: None, amount, shares, is_equal: false, admits_guests: true, lasts: MINUTE }
}

fn create(replica: &mut Replica, name: &str, terms: Terms) -> Result<(), ErrorCode> {
    let command = EnvelopeCommand::Create(id(name), Box::new(terms), Words::default());
    replica.apply::<Envelopes>(&command).map(drop).map_err(|error| error.code)
}

fn claim(replica: &mut Replica, guest: usize, luck: u64) -> Result<Share, ErrorCode> {
    let command =
        EnvelopeCommand::Claim { id: id("red"), claimer: Person::Guest(format!("{guest}")), luck };
    match replica.apply::<Envelopes>(&command).map_err(|error| error.code)? {
        Output::Share(share) => Ok(share),
        other => panic!("{other:?}"),
    }
}

fn red(replica: &Replica) -> Envelope {
    existing(&replica.rows, &id("red")).unwrap()
}

proptest! {
    #[test]
    fn the_shares_add_up_and_none_is_empty(
        lucks in prop::collection::vec(prop_oneof![any::<u64>(), 0..8_u64], 1..12),
        surplus in prop_oneof![0..20_u64, AMOUNT_MAX - 40..AMOUNT_MAX - 20],
        is_equal in any::<bool>(),
    ) {
        let shares = u32::try_from(lucks.len()).unwrap();
        let amount = u64::from(shares) + surplus;
        let mut replica = Replica::new(DOMAINS);
        create(&mut replica, "red", Terms { is_equal, ..terms(amount, shares) }).unwrap();

        let claims = lucks.iter().enumerate().map(|(guest, luck)| claim(&mut replica, guest, *luck));
        let mut amounts: Vec<u64> = claims.map(|share| share.unwrap().amount).collect();
        amounts.sort_unstable();
        prop_assert_eq!(amounts.iter().sum::<u64>(), amount);
        prop_assert!(amounts[0] >= 1);
        prop_assert!(!is_equal || amounts[amounts.len() - 1] - amounts[0] <= 1);
        prop_assert_eq!(claim(&mut replica, 99, 0), Err(ErrorCode::EnvelopeEmpty));
    }
}

#[test]
fn an_envelope_expires_with_its_rest_and_a_repeated_claim_still_gets_its_share() {
    let mut replica = Replica::new(DOMAINS);
    create(&mut replica, "red", terms(100, 3)).unwrap();
    let share = claim(&mut replica, 1, 9).unwrap();
    assert_eq!(claim(&mut replica, 1, 30).as_ref(), Ok(&share));

    replica.at = replica.at + MINUTE;
    assert_eq!(claim(&mut replica, 2, 0), Err(ErrorCode::EnvelopeExpired), "before the tick too");
    replica.tick(&[1]);
    assert_eq!(claim(&mut replica, 1, 30), Ok(share));
    assert_eq!((red(&replica).rest, red(&replica).ended_at), (90, Some(replica.at)));
    assert_eq!(open_in(&replica.rows, &id("red").room), []);
}

#[test]
fn a_repeated_creation_does_not_fill_it_again_and_other_terms_are_refused() {
    let mut replica = Replica::new(DOMAINS);
    create(&mut replica, "red", terms(100, 1)).unwrap();
    claim(&mut replica, 1, 0).unwrap();

    create(&mut replica, "red", terms(100, 1)).unwrap();
    assert_eq!(claim(&mut replica, 2, 0), Err(ErrorCode::EnvelopeEmpty));
    assert_eq!(create(&mut replica, "red", terms(101, 1)), Err(ErrorCode::KeyUsed));
}

#[test]
fn terms_that_cannot_be_kept_and_too_many_open_envelopes_are_refused() {
    let mut replica = Replica::new(DOMAINS);
    let timeless = Terms { lasts: Duration::ZERO, ..terms(5, 1) };
    for wrong in [terms(2, 3), terms(5, 0), terms(u64::MAX, 2), timeless] {
        assert_eq!(create(&mut replica, "red", wrong), Err(ErrorCode::MalformedRequest));
    }

    for number in 0..OPEN_MAX {
        create(&mut replica, &format!("{number}"), terms(5, 1)).unwrap();
    }
    assert_eq!(create(&mut replica, "red", terms(5, 1)), Err(ErrorCode::TooMany));
    replica.apply::<Envelopes>(&EnvelopeCommand::Close(id("0"))).unwrap();
    create(&mut replica, "red", terms(5, 1)).unwrap();
}

#[test]
fn an_old_envelope_leaves_no_row() {
    let mut replica = Replica::new(DOMAINS);
    create(&mut replica, "red", terms(10_000, 1_000)).unwrap();
    for guest in 0..=EXPIRED_MAX {
        claim(&mut replica, guest, 0).unwrap();
    }
    for wait in [MINUTE, KEPT_FOR] {
        replica.at = replica.at + wait;
        while replica.tick(&[1]) > 0 {}
    }

    let mut is_empty = true;
    replica.rows.scan_prefix(&[space::DOMAINS, Envelopes::TAG], Direction::Up, &mut |_, _| {
        is_empty = false;
        ScanControl::Stop
    });
    assert!(is_empty);
}
