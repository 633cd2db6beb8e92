use alloc::string::ToString as _;
use core::time::Duration;

use proto::room::command::{RevokedTokens, RoomAction};
use state_calls::admissions::{AdmissionAction, AdmissionCommand, Admissions, MEETING_KEPT_FOR};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::*;

const LIMITS: CallLimits = CallLimits { calls_max: 3, outbound_calls_max: 2, outbound_per_hour: 3 };

fn begin(replica: &mut Replica, id: &str, direction: Direction, to: &str) -> Result<(), String> {
    let placement =
        Placement { rule: String::new(), room: "hall".into(), identity: "phone".into() };
    let call = Box::new(SipCall {
        id: id.into(),
        node: NodeId(1),
        direction,
        trunk: "ST_a".into(),
        from: "+100".into(),
        to: to.into(),
        placement: Some(placement),
        moved_from: None,
        began_at: LogTime::default(),
        answered_at: None,
        hang_up: None,
    });
    let begun = replica.apply::<SipCalls>(&SipCallCommand::Begin { call, limits: LIMITS });
    begun.map(drop).map_err(|error| error.message)
}

fn end(replica: &mut Replica, id: &str) -> Result<SipCall, NodeError> {
    replica
        .apply::<SipCalls>(&SipCallCommand::End { id: id.into(), outcome: CallOutcome::default() })
}

#[test]
fn a_repeated_request_dials_nobody_twice() {
    let mut replica = Replica::new(DOMAINS);
    begin(&mut replica, "a", Direction::Outbound, "+200").unwrap();
    let repeated = begin(&mut replica, "b", Direction::Outbound, "+200");
    assert_eq!(repeated.unwrap_err(), "this call is under way already, as a");

    end(&mut replica, "a").unwrap();
    begin(&mut replica, "b", Direction::Outbound, "+200").unwrap();
}

#[test]
fn a_repeated_request_dials_nobody_twice_who_was_moved() {
    let mut replica = Replica::new(DOMAINS);
    begin(&mut replica, "a", Direction::Outbound, "+200").unwrap();
    for room in ["office", "yard"] {
        let placement =
            Placement { rule: String::new(), room: room.into(), identity: "phone".into() };
        replica.apply::<SipCalls>(&SipCallCommand::Place { id: "a".into(), placement }).unwrap();
    }
    let repeated = begin(&mut replica, "b", Direction::Outbound, "+200");
    assert_eq!(repeated.unwrap_err(), "this call is under way already, as a");
}

#[test]
fn outbound_calls_leave_room_for_inbound_ones() {
    let mut replica = Replica::new(DOMAINS);
    begin(&mut replica, "a", Direction::Outbound, "1").unwrap();
    begin(&mut replica, "b", Direction::Outbound, "2").unwrap();
    let third = begin(&mut replica, "c", Direction::Outbound, "3");
    assert!(third.unwrap_err().starts_with("sip.outbound_calls_max"));

    begin(&mut replica, "c", Direction::Inbound, "3").unwrap();
    let fourth = begin(&mut replica, "d", Direction::Inbound, "4");
    assert!(fourth.unwrap_err().starts_with("sip.calls_max"));
}

#[test]
fn calls_and_transfers_count_against_the_hour() {
    let mut replica = Replica::new(DOMAINS);
    for id in ["a", "b"] {
        begin(&mut replica, id, Direction::Outbound, id).unwrap();
        replica.apply::<SipCalls>(&SipCallCommand::Dial { id: id.into(), limits: LIMITS }).unwrap();
    }
    let transfer = SipCallCommand::Transfer { id: "a".into(), limits: LIMITS };
    replica.apply::<SipCalls>(&transfer).unwrap();
    end(&mut replica, "a").unwrap();

    replica.at = replica.at + Duration::from_mins(59);
    let early = begin(&mut replica, "c", Direction::Outbound, "c");
    assert!(early.unwrap_err().starts_with("sip.outbound_per_hour"));
    replica.at = replica.at + Duration::from_mins(1);
    begin(&mut replica, "c", Direction::Outbound, "c").unwrap();
}

#[test]
fn calls_that_end_before_their_invite_leave_the_hour_to_others() {
    let mut replica = Replica::new(DOMAINS);
    for _ in 0..=LIMITS.outbound_per_hour {
        begin(&mut replica, "a", Direction::Outbound, "1").unwrap();
        end(&mut replica, "a").unwrap();
    }
}

#[test]
fn a_call_ends_once_and_only_the_last_ones_are_kept() {
    let mut replica = Replica::new(DOMAINS);
    for number in 0..=ENDED_MAX {
        begin(&mut replica, &number.to_string(), Direction::Inbound, "1").unwrap();
        end(&mut replica, &number.to_string()).unwrap();
    }
    assert!(end(&mut replica, "1").is_err());

    let kept = ended(&replica.rows);
    assert_eq!((kept.len(), kept[0].call.id.as_str()), (100, "1"));
    assert!(current(&replica.rows).is_empty());
}

fn party(replica: &Replica, number: &str) -> Option<Party> {
    parties(&replica.rows, &"hall".into(), &PhoneNumber::new(number)).pop()
}

/// A whole call, late enough for the limit of the hour.
fn dial(replica: &mut Replica, number: &str) -> Result<(), String> {
    replica.at = replica.at + Duration::from_hours(1);
    begin(replica, number, Direction::Outbound, number)?;
    end(replica, number).unwrap();
    Ok(())
}

fn remove(replica: &mut Replica) {
    let tokens = RevokedTokens { issued_before_s: replica.at.as_secs() + 1, undated_until_s: 0 };
    replica.room("hall", RoomAction::Revoke { identity: "phone".into(), tokens }).unwrap();
}

fn decide(replica: &mut Replica, admitted: Option<bool>, muted: Option<bool>) {
    let action = AdmissionAction::Decide { identity: "phone".into(), admitted, muted };
    replica.apply::<Admissions>(&AdmissionCommand { room: "hall".into(), action }).unwrap();
}

#[test]
fn of_parties_with_one_identity_each_keeps_their_own_decision_until_it_is_undone() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    dial(&mut replica, "1").unwrap();
    decide(&mut replica, None, Some(true));
    dial(&mut replica, "2").unwrap();
    dial(&mut replica, "3").unwrap();
    remove(&mut replica);
    dial(&mut replica, "4").unwrap();

    let muted_and_removed = |replica: &Replica| {
        ["1", "2", "3", "4"].map(|number| {
            let own = party(replica, number)?.decisions;
            Some((own.muted == Some(true), own.is_removed_since(LogTime::default())))
        })
    };
    let free = Some((false, false));
    assert_eq!(muted_and_removed(&replica), [Some((true, false)), None, Some((false, true)), free]);
    decide(&mut replica, Some(true), Some(false));
    assert_eq!(muted_and_removed(&replica), [free, None, free, free]);

    replica.room("hall", RoomAction::Close).unwrap();
    assert_eq!(party(&replica, "4"), None);
}

#[test]
fn a_number_is_found_in_its_other_forms_and_an_extension_is_not() {
    for (dialled, calling, is_found) in [
        ("030 123456", "+49 30 123456", true),
        ("+49 30 123456", "0049 30 123456", true),
        ("(212) 555-0111", "+1 212 555 0111", true),
        ("8 495 555 0111", "+7 495 555 0111", true),
        ("06 1234567", "+39 06 1234567", true),
        ("+55 11 91234 5678", "+55 21 91234 5678", false),
        ("+44 7911 123456", "+91 79111 23456", false),
        ("555 0111", "+1 212 555 0111", false),
        ("+1 213 555 0111", "+1 212 555 0111", false),
        ("+43 30 123456", "+49 30 123456", false),
        ("123456", "+49 30 123456", false),
    ] {
        let mut replica = Replica::new(DOMAINS);
        replica.open("hall");
        dial(&mut replica, dialled).unwrap();
        let found =
            parties_of_other_forms(&replica.rows, &"hall".into(), &PhoneNumber::new(calling));
        assert_eq!(found.len(), usize::from(is_found), "{dialled} and {calling}");
    }
}

#[test]
fn parties_outlive_their_room_only_until_the_end_of_its_meeting() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    dial(&mut replica, "1").unwrap();
    decide(&mut replica, None, Some(true));
    replica.at = replica.at + Duration::from_hours(1);
    replica.room("hall", RoomAction::Expire).unwrap();
    assert!(party(&replica, "1").is_some());

    replica.at = replica.at + MEETING_KEPT_FOR;
    replica.tick(&[1]);
    assert_eq!((party(&replica, "1"), parties::count(&replica.rows)), (None, 0));
}

#[test]
fn a_full_meeting_refuses_a_party_rather_than_forget_a_removal_that_holds() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    // Without an admission record, a removal only hangs up.
    for number in 1..PARTIES_MAX + 2 {
        dial(&mut replica, &number.to_string()).unwrap();
        remove(&mut replica);
    }
    assert_eq!((party(&replica, "1"), parties::count(&replica.rows)), (None, PARTIES_MAX));

    decide(&mut replica, None, Some(true));
    assert!(dial(&mut replica, "1").unwrap_err().starts_with("the meeting remembers"));
    assert!(party(&replica, "2").is_some());
}

#[test]
fn a_party_whose_room_never_opens_is_forgotten_at_a_later_call() {
    let mut replica = Replica::new(DOMAINS);
    begin(&mut replica, "a", Direction::Outbound, "1").unwrap();
    begin(&mut replica, "b", Direction::Inbound, "2").unwrap();
    assert!(party(&replica, "1").is_some());

    replica.at = replica.at + Duration::from_mins(1);
    begin(&mut replica, "c", Direction::Inbound, "2").unwrap();
    assert_eq!(party(&replica, "1"), None);
}
