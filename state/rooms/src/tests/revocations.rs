//! Tests of token revocation.

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    id::Identity,
    level::Level,
    room::{
        Reject, RoomSettings,
        command::{RevokedTokens, RoomAction, TokenDates},
        event::EventKind,
    },
    time::LogTime,
};

use super::{
    make::{command, participant},
    story::check,
};
use crate::{
    REVOCATIONS_MAX, REVOCATIONS_OF_ROOM_MAX, RestoreError, Rooms, revocation::RESERVE_OF_ROOM,
};

fn issued_at(issued_at_s: u64) -> TokenDates {
    TokenDates { issued_at_s: Some(issued_at_s), expires_at_s: 9_999 }
}

fn undated(expires_at_s: u64) -> TokenDates {
    TokenDates { issued_at_s: None, expires_at_s }
}

fn revoke(identity: &str, issued_before_s: u64, undated_until_s: u64) -> RoomAction {
    let tokens = RevokedTokens { issued_before_s, undated_until_s };
    RoomAction::Revoke { identity: identity.into(), tokens }
}

#[test]
fn a_revocation_outlives_the_room_and_concerns_older_tokens_alone() {
    let rooms = check(
        "ada joins
         > the room opens
         > ada PA_ada is in
         > 1 in, 0 publishing
         at second 100
         revoke ada until 100
         > tokens of ada are refused
         revoke ada until 90
         close
         > ada PA_ada left: RoomDeleted
         > the room closes: RoomDeleted",
    );
    let is_revoked =
        |room: &str, who: &str, token| rooms.is_revoked(&room.into(), &who.into(), &token);
    assert!(is_revoked("hall", "ada", issued_at(99)));
    assert!(!is_revoked("hall", "ada", issued_at(100)));
    assert!(!is_revoked("hall", "bob", issued_at(99)) && !is_revoked("yard", "ada", issued_at(99)));
    assert!(!is_revoked("hall", "ada", undated(700)));
}

#[test]
fn a_token_without_a_date_is_known_by_its_expiry() {
    let mut rooms = Rooms::new();
    rooms.apply(LogTime(0), &command("hall", revoke("ada", 0, 700))).unwrap();
    let is_revoked = |token| rooms.is_revoked(&"hall".into(), &"ada".into(), &token);
    assert!(is_revoked(undated(700)) && !is_revoked(undated(701)) && !is_revoked(issued_at(1)));
}

#[test]
fn revocations_survive_in_rows_and_snapshots() {
    let mut rooms = Rooms::new();
    rooms.apply(LogTime(5), &command("hall", revoke("ada", 7, 0))).unwrap();
    let bytes = rooms.snapshot();
    assert_eq!(Rooms::restore(&bytes).as_ref(), Ok(&rooms));
    assert_eq!(Rooms::restore(&bytes[..bytes.len() - 1]), Err(RestoreError::Malformed));
    let row = rooms.revocation_row(&"hall".into(), &"ada".into()).unwrap();
    let again = Rooms::from_rows(rooms.at(), []).unwrap().with_revocations([row.as_slice()]);
    assert_eq!(again.as_ref(), Ok(&rooms));
    assert_eq!(rooms.revocation_row(&"hall".into(), &"bob".into()), None);
}

#[test]
fn below_level_4_revocations_end_after_a_month_or_when_there_are_too_many() {
    let mut rooms = Rooms::new();
    let month = 30 * 86_400_000;
    let mut revoke = |at: u64, who: &str| -> Vec<String> {
        let events = rooms
            .apply_at_level(LogTime(at), Level::LIBRARY, &command("hall", revoke(who, 1, 0)))
            .unwrap();
        let ended = |what| match what {
            EventKind::RevocationEnded(_, who) => Some(Identity::as_str(&who).into()),
            _ => None,
        };
        events.into_iter().filter_map(|event| ended(event.kind)).collect()
    };
    assert!(revoke(2_000, "ada").is_empty());
    assert!(revoke(1_000 + month, "bob").is_empty());
    assert_eq!(revoke(2_000 + month, "cyd"), vec![String::from("ada")]);
    for n in 2..REVOCATIONS_MAX {
        assert!(revoke(3_000 + month, &format!("guest {n}")).is_empty());
    }
    assert_eq!(revoke(3_000 + month, "eve"), vec![String::from("bob")]);
}

/// Revokes the tokens of made-up identities for a room, far into the future. Returns how many were
/// accepted.
fn fill(rooms: &mut Rooms, at: LogTime, room: &str) -> usize {
    let is_accepted = |number: &usize| {
        let action = revoke(&format!("guest {} {number}", at.0), 99_000_000_000, 0);
        match rooms.apply(at, &command(room, action)) {
            Ok(_) => true,
            Err(Reject::TooManyRevocations { .. }) => false,
            Err(other) => panic!("{other}"),
        }
    };
    (0..=REVOCATIONS_MAX).take_while(is_accepted).count()
}

#[test]
fn rooms_that_fill_the_table_neither_crowd_out_others_nor_prevent_a_removal() {
    let mut rooms = Rooms::new();
    let at = LogTime(1_000);
    rooms.apply(at, &command("hall", revoke("ada", 100, 0))).unwrap();
    assert_eq!(fill(&mut rooms, at, "room 0"), REVOCATIONS_OF_ROOM_MAX / 2);
    for number in 1..REVOCATIONS_MAX / (REVOCATIONS_OF_ROOM_MAX / 2) {
        fill(&mut rooms, at, &format!("room {number}"));
    }
    assert_eq!(fill(&mut rooms, at, "yard"), RESERVE_OF_ROOM);
    assert!(rooms.is_revoked(&"hall".into(), &"ada".into(), &issued_at(99)));

    let join = RoomAction::Join {
        room_sid: "RM_1".into(),
        create: Some(RoomSettings::default()),
        participant: participant("host", "PA_host").into(),
    };
    rooms.apply(at, &command("room 0", join)).unwrap();
    rooms.apply(at, &command("room 0", revoke("host", 100, 0))).unwrap();
    assert!(rooms.is_revoked(&"room 0".into(), &"host".into(), &issued_at(99)));
}

#[test]
fn a_revocation_for_the_far_future_frees_its_place_after_thirteen_months() {
    let mut rooms = Rooms::new();
    let day = |number: u64| LogTime(number * 86_400_000);
    let limit = fill(&mut rooms, day(1), "hall");
    assert_eq!(fill(&mut rooms, day(395), "hall"), 0);
    assert_eq!(fill(&mut rooms, day(396), "hall"), limit);
    assert_eq!(Rooms::restore(&rooms.snapshot()).as_ref(), Ok(&rooms));
}
