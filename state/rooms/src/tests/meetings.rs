//! Tests of what a room and its breakout rooms may use together.

use alloc::vec::Vec;
use std::format;

use proto::{
    id::RoomName,
    level::Level,
    room::{Participant, Reject, RoomSettings, command::RoomAction, model::METADATA_BYTES_MAX},
    time::LogTime,
};

use super::make::{command, create, join, participant};
use crate::{MEETING_METADATA_BYTES_MAX, MEETING_ROOMS_MAX, ROOM_SHARED_BYTES_MAX, Rooms};

fn breakout(number: usize) -> RoomName {
    RoomName::from("hall").breakout(number as u64)
}

fn apply(rooms: &mut Rooms, room: &str, action: RoomAction) -> Result<(), Reject> {
    rooms.apply(LogTime(0), &command(room, action)).map(drop)
}

fn open(rooms: &mut Rooms, room: &str) -> Result<(), Reject> {
    apply(rooms, room, create(RoomSettings::default()))
}

fn join_with(identity: &str, metadata_bytes: usize) -> RoomAction {
    let metadata = "m".repeat(metadata_bytes);
    join(Participant { metadata, ..participant(identity, &format!("PA_{identity}")) })
}

#[test]
fn a_meeting_has_only_its_own_rooms() {
    let mut rooms = Rooms::new();
    let nested = breakout(1).breakout(2);
    for room in ["hal", "hall", "hall2", "hall~z", breakout(1).as_str(), nested.as_str()] {
        open(&mut rooms, room).unwrap();
    }
    let own = breakout(1);
    assert_eq!(rooms.rooms_of_meeting(&own).collect::<Vec<_>>(), [&"hall".into(), &own]);
}

#[test]
fn a_meeting_opens_a_limited_number_of_rooms() {
    let mut rooms = Rooms::new();
    for number in 0..MEETING_ROOMS_MAX {
        open(&mut rooms, breakout(number).as_str()).unwrap();
    }
    let further = breakout(MEETING_ROOMS_MAX);
    let refusal = Err(Reject::TooManyRoomsOfMeeting { limit: MEETING_ROOMS_MAX });
    assert_eq!(rooms.may_join(&further, &participant("ada", "PA_ada"), true), refusal);
    assert_eq!(apply(&mut rooms, further.as_str(), join_with("ada", 0)), refusal);
    assert_eq!(rooms.count(), MEETING_ROOMS_MAX);

    apply(&mut rooms, breakout(0).as_str(), join_with("ada", 0)).unwrap();
    open(&mut rooms, "yard").unwrap();
    let released = command(further.as_str(), create(RoomSettings::default()));
    rooms.apply_at_level(LogTime(0), Level::STORE, &released).unwrap();
}

#[test]
fn the_rooms_of_a_meeting_share_the_bytes_of_large_participants() {
    let mut rooms = Rooms::new();
    for number in 0..ROOM_SHARED_BYTES_MAX / METADATA_BYTES_MAX {
        let large = join_with(&format!("{number}"), METADATA_BYTES_MAX);
        apply(&mut rooms, breakout(number % 8).as_str(), large).unwrap();
    }
    let full = rooms.clone();
    for room in ["hall", breakout(0).as_str()] {
        let refusal = apply(&mut rooms, room, join_with("large", METADATA_BYTES_MAX));
        assert!(matches!(refusal, Err(Reject::RoomTooLarge { .. })), "{room}: {refusal:?}");
        assert!(rooms == full, "a refusal changes nothing");
    }

    apply(&mut rooms, "hall", join_with("ada", 1_000)).unwrap();
    apply(&mut rooms, "yard", join_with("large", METADATA_BYTES_MAX)).unwrap();
}

#[test]
fn the_rooms_of_a_meeting_share_the_bytes_of_their_metadata() {
    let mut rooms = Rooms::new();
    let mut describe = |number: usize, bytes: usize| {
        let room = breakout(number);
        open(&mut rooms, room.as_str()).unwrap();
        apply(&mut rooms, room.as_str(), RoomAction::SetMetadata { metadata: "m".repeat(bytes) })
    };
    let largest_rooms = MEETING_METADATA_BYTES_MAX / METADATA_BYTES_MAX;
    for number in 0..largest_rooms {
        describe(number, METADATA_BYTES_MAX).unwrap();
    }
    let refusal = Err(Reject::MeetingTooLarge { limit: MEETING_METADATA_BYTES_MAX });
    assert_eq!(describe(largest_rooms, 1), refusal);

    describe(0, METADATA_BYTES_MAX - 1).unwrap();
    describe(largest_rooms, 1).unwrap();
}
