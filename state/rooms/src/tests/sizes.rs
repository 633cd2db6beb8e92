//! Tests of a room's limits in bytes.

use alloc::collections::BTreeMap;
use std::format;

use proto::{
    level::Level,
    media::Source,
    room::{
        Participant, Reject,
        command::{ParticipantAction, RoomAction},
        model::{Audience, METADATA_BYTES_MAX, TrackAccess},
    },
    time::LogTime,
};

use super::make::{command, join, leave, of, participant, publication, publish};
use crate::{
    AUDIENCE_BYTES_MAX, EXCEPTIONS_BYTES_MAX, LISTENER_AUDIENCE_BYTES_MAX, MEMBER_ALLOWANCE_BYTES,
    ROOM_SHARED_BYTES_MAX, Rooms,
};

const TOO_LARGE: Result<(), Reject> =
    Err(Reject::RoomTooLarge { allowance: MEMBER_ALLOWANCE_BYTES, limit: ROOM_SHARED_BYTES_MAX });
/// As many participants with the largest metadata fit into a room.
const LARGE_MAX: usize = 64;

fn apply(rooms: &mut Rooms, level: Level, action: RoomAction) -> Result<(), Reject> {
    rooms.apply_at_level(LogTime(0), level, &command("hall", action)).map(drop)
}

fn with_metadata(identity: &str, bytes: usize) -> Participant {
    Participant { metadata: "m".repeat(bytes), ..participant(identity, &format!("PA_{identity}")) }
}

fn set_metadata(identity: &str, bytes: usize) -> RoomAction {
    let metadata = Some("n".repeat(bytes));
    let attributes = BTreeMap::new();
    of(identity, ParticipantAction::Update { name: None, metadata, attributes, by_self: false })
}

fn hall_of_large(count: usize, level: Level) -> Rooms {
    let mut rooms = Rooms::new();
    for number in 0..count {
        let large = with_metadata(&format!("{number}"), METADATA_BYTES_MAX);
        apply(&mut rooms, level, join(large)).unwrap();
    }
    rooms
}

#[test]
fn large_participants_keep_out_only_other_large_ones() {
    let mut rooms = hall_of_large(LARGE_MAX, Level::STORE);
    let full = rooms.clone();
    let large = with_metadata("large", METADATA_BYTES_MAX);
    assert_eq!(rooms.may_join(&"hall".into(), &large, false), TOO_LARGE);
    assert_eq!(apply(&mut rooms, Level::STORE, join(large.clone())), TOO_LARGE);
    assert!(rooms == full, "a refusal changes nothing");

    apply(&mut rooms, Level::STORE, join(with_metadata("ada", 1_000))).unwrap();
    assert_eq!(apply(&mut rooms, Level::STORE, set_metadata("ada", 400_000)), TOO_LARGE);

    apply(&mut rooms, Level::STORE, of("0", leave())).unwrap();
    apply(&mut rooms, Level::STORE, join(large)).unwrap();
}

#[test]
fn a_room_that_outgrew_the_limit_at_a_lower_level_goes_on_but_does_not_grow() {
    let grown = hall_of_large(LARGE_MAX + 2, Level::LIBRARY);
    let mut rooms = Rooms::restore(&grown.snapshot()).unwrap();
    let mut apply = |action| apply(&mut rooms, Level::STORE, action);
    assert_eq!(apply(join(with_metadata("large", MEMBER_ALLOWANCE_BYTES))), TOO_LARGE);

    apply(join(with_metadata("ada", 1_000))).unwrap();
    apply(of("ada", publish(publication("TR_1", Source::Camera)))).unwrap();
    apply(set_metadata("0", METADATA_BYTES_MAX)).unwrap();
    let again = Participant { sid: "PA_a".into(), ..with_metadata("1", METADATA_BYTES_MAX) };
    apply(join(again)).unwrap();
}

#[test]
fn the_names_in_a_participants_lists_are_limited_in_bytes() {
    const NAME_BYTES: usize = 256;
    let names =
        |bytes: usize| (0..bytes / NAME_BYTES).map(|number| format!("{number:0NAME_BYTES$}"));
    let audience = |identity, bytes| {
        let named = names(bytes).map(|name| (name.into(), TrackAccess::All)).collect();
        of(identity, ParticipantAction::SetAudience { audience: Audience::Only(named) })
    };
    let unsubscribe = |identity, bytes| {
        let tracks = names(bytes).map(Into::into).collect();
        of(identity, ParticipantAction::SetSubscribed { tracks, subscribed: false })
    };
    let mut rooms = Rooms::new();
    let mut listener = participant("listener", "PA_1");
    listener.permission.can_publish = false;
    for newcomer in [listener, participant("speaker", "PA_2")] {
        apply(&mut rooms, Level::STORE, join(newcomer)).unwrap();
    }

    let mut ends_at = |limit: usize, action: &dyn Fn(usize) -> RoomAction| {
        let bytes = limit + NAME_BYTES;
        apply(&mut rooms, Level::STORE, action(limit)).unwrap();
        let refused = apply(&mut rooms, Level::STORE, action(bytes));
        assert_eq!(refused, Err(Reject::ListTooLarge { bytes, limit }));
        apply(&mut rooms, Level::LIBRARY, action(bytes)).unwrap();
    };
    ends_at(AUDIENCE_BYTES_MAX, &|bytes| audience("speaker", bytes));
    ends_at(LISTENER_AUDIENCE_BYTES_MAX, &|bytes| audience("listener", bytes));
    ends_at(EXCEPTIONS_BYTES_MAX, &|bytes| unsubscribe("listener", bytes));
}
