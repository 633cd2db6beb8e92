//! Tests of participants that are forwarded to further rooms.

use alloc::{collections::BTreeMap, string::String, vec::Vec};
use std::format;

use proptest::prelude::*;
use proto::{
    grant::{ParticipantKind, Permission},
    id::NodeId,
    level::Level,
    media::Source,
    room::{
        LeaveReason, Participant, Reject, RoomCommand, RoomEvent, RoomSettings,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
        model::{Audience, METADATA_BYTES_MAX, TrackAccess},
    },
    time::LogTime,
};

use super::{
    make::{command, create, join, leave, of, participant, publication, publish},
    model,
};
use crate::{DESTINATIONS_MAX, Rooms};

fn apply(rooms: &mut Rooms, room: &str, action: RoomAction) -> Result<Vec<RoomEvent>, Reject> {
    let result = rooms.apply(LogTime(0), &command(room, action));
    rooms.check_invariants();
    result
}

fn forward(source: &str, identity: &str) -> RoomAction {
    RoomAction::Forward {
        source: source.into(),
        identity: identity.into(),
        room_sid: "RM_2".into(),
        settings: RoomSettings::default(),
    }
}

fn set_metadata(metadata: String) -> ParticipantAction {
    let attributes = BTreeMap::new();
    ParticipantAction::Update { name: None, metadata: Some(metadata), attributes, by_self: false }
}

/// Ada speaks on the stage and is forwarded to the hall, where Bob listens.
fn stage_and_hall() -> Rooms {
    let mut rooms = Rooms::new();
    for (room, action) in [
        ("stage", join(participant("ada", "PA_ada"))),
        ("stage", of("ada", ParticipantAction::Activate)),
        ("stage", of("ada", publish(publication("TR_1", Source::Microphone)))),
        ("hall", join(participant("bob", "PA_bob"))),
        ("hall", forward("stage", "ada")),
    ] {
        apply(&mut rooms, room, action).unwrap();
    }
    rooms
}

fn ada_in<'a>(rooms: &'a Rooms, room: &str) -> Option<&'a Participant> {
    rooms.participant(&room.into(), &"ada".into())
}

fn bob_receives(rooms: &Rooms, track: &str) -> bool {
    rooms.is_subscribed(&"hall".into(), &"bob".into(), &track.into())
}

#[test]
fn a_forwarded_participant_brings_its_tracks_and_receives_nothing() {
    let mut rooms = stage_and_hall();
    assert_eq!(ada_in(&rooms, "hall").unwrap().kind, ParticipantKind::ForwardedStandard);
    assert!(bob_receives(&rooms, "TR_1"));

    apply(&mut rooms, "hall", of("bob", publish(publication("TR_2", Source::Camera)))).unwrap();
    for room in ["stage", "hall"] {
        assert!(rooms.subscriptions(&room.into(), &"ada".into()).is_empty());
    }
    assert_eq!(apply(&mut rooms, "hall", forward("stage", "ada")), Ok(Vec::new()));
}

#[test]
fn what_a_participant_does_later_is_repeated_in_the_destination() {
    let mut rooms = stage_and_hall();
    for action in [
        publish(publication("TR_2", Source::Camera)),
        ParticipantAction::SetMuted { track: "TR_2".into(), muted: true },
        ParticipantAction::Unpublish { track: "TR_1".into() },
        ParticipantAction::Migrate { node: NodeId(7) },
        set_metadata("keynote".into()),
    ] {
        let events = apply(&mut rooms, "stage", of("ada", action)).unwrap();
        let mut places: Vec<&str> = events.iter().map(|event| event.room.as_str()).collect();
        places.dedup();
        assert_eq!(places, ["stage", "hall"]);
    }

    let ada = ada_in(&rooms, "hall").unwrap();
    assert_eq!((ada.metadata.as_str(), ada.node), ("keynote", NodeId(7)));
    assert!(ada.publications.values().all(|track| track.muted));
    assert!(bob_receives(&rooms, "TR_2") && !bob_receives(&rooms, "TR_1"));
}

#[test]
fn subscription_permissions_hold_in_the_destination() {
    let mut rooms = stage_and_hall();
    for (admitted, is_received) in [("eve", false), ("bob", true)] {
        let audience = Audience::Only([(admitted.into(), TrackAccess::All)].into());
        apply(&mut rooms, "stage", of("ada", ParticipantAction::SetAudience { audience })).unwrap();
        assert_eq!(bob_receives(&rooms, "TR_1"), is_received);
    }
}

#[test]
fn the_destination_ends_only_its_own_forwarding() {
    let remove = of("ada", ParticipantAction::Leave { reason: LeaveReason::Removed });
    for end in [remove, RoomAction::Close, join(participant("ada", "PA_other"))] {
        let mut rooms = stage_and_hall();
        apply(&mut rooms, "yard", forward("stage", "ada")).unwrap();

        let events = apply(&mut rooms, "hall", end).unwrap();
        assert!(events.iter().all(|event| event.room.as_str() == "hall"));
        assert!(!bob_receives(&rooms, "TR_1"));

        let events = apply(&mut rooms, "stage", of("ada", set_metadata("news".into()))).unwrap();
        assert!(events.iter().all(|event| event.room.as_str() != "hall"));
        assert_eq!(ada_in(&rooms, "yard").unwrap().metadata, "news");
    }
}

#[test]
fn the_end_of_the_session_ends_every_forwarding_for_the_same_reason() {
    for (end, reason) in [
        (of("ada", leave()), LeaveReason::ClientInitiated),
        (RoomAction::Close, LeaveReason::RoomDeleted),
        (RoomAction::Lose { node: NodeId(0), until: LogTime(0) }, LeaveReason::NodeLost),
        (join(participant("ada", "PA_again")), LeaveReason::DuplicateIdentity),
    ] {
        let mut rooms = stage_and_hall();
        apply(&mut rooms, "yard", forward("stage", "ada")).unwrap();

        let events = apply(&mut rooms, "stage", end).unwrap();
        let has_left = |event: &&RoomEvent| match &event.kind {
            EventKind::ParticipantLeft(_, why) => *why == reason,
            _ => false,
        };
        let left: Vec<&str> =
            events.iter().filter(has_left).map(|event| event.room.as_str()).collect();
        assert_eq!(left, ["stage", "hall", "yard"]);
        assert!(rooms.due(LogTime(20_000), Level::MAX).any(|room| room.as_str() == "yard"));
    }
}

#[test]
fn a_forwarded_participant_is_not_changed_moved_or_forwarded_again() {
    let mut rooms = stage_and_hall();
    let before = rooms.clone();
    for (room, action) in [
        ("hall", of("ada", ParticipantAction::SetMuted { track: "TR_1".into(), muted: true })),
        ("hall", of("ada", ParticipantAction::Leave { reason: LeaveReason::Moved })),
        ("hall", of("ada", ParticipantAction::Migrate { node: NodeId(7) })),
        ("yard", join(ada_in(&before, "hall").unwrap().clone())),
        ("yard", forward("hall", "ada")),
        ("stage", forward("hall", "ada")),
    ] {
        let refusal = Reject::ParticipantForwarded { identity: "ada".into() };
        assert_eq!(apply(&mut rooms, room, action), Err(refusal));
    }
    assert_eq!(rooms, before);
}

#[test]
fn a_forwarding_displaces_nobody_and_needs_a_place() {
    let mut rooms = stage_and_hall();
    apply(&mut rooms, "yard", join(participant("ada", "PA_other"))).unwrap();
    let settings = RoomSettings { participants_max: 1, ..RoomSettings::default() };
    apply(&mut rooms, "booth", create(settings)).unwrap();
    apply(&mut rooms, "booth", join(participant("cyd", "PA_cyd"))).unwrap();

    let before = rooms.clone();
    for (room, identity, refusal) in [
        ("yard", "ada", Reject::IdentityTaken { identity: "ada".into() }),
        ("stage", "ada", Reject::IdentityTaken { identity: "ada".into() }),
        ("booth", "ada", Reject::RoomFull { limit: 1 }),
        ("new", "eve", Reject::ParticipantNotFound { identity: "eve".into() }),
    ] {
        assert_eq!(apply(&mut rooms, room, forward("stage", identity)), Err(refusal));
    }
    assert_eq!(rooms, before);
}

#[test]
fn a_participant_has_a_limit_of_destinations() {
    let mut rooms = stage_and_hall();
    for number in 1..DESTINATIONS_MAX {
        apply(&mut rooms, &format!("room {number}"), forward("stage", "ada")).unwrap();
    }
    let refusal = Reject::TooManyForwards { limit: DESTINATIONS_MAX };
    assert_eq!(apply(&mut rooms, "yard", forward("stage", "ada")), Err(refusal));
    apply(&mut rooms, "hall", forward("stage", "ada")).unwrap();

    apply(&mut rooms, "hall", RoomAction::Close).unwrap();
    apply(&mut rooms, "yard", forward("stage", "ada")).unwrap();
}

#[test]
fn a_destination_without_bytes_to_spare_loses_a_participant_that_grows() {
    let mut rooms = stage_and_hall();
    let metadata = "m".repeat(METADATA_BYTES_MAX);
    for number in 0..64 {
        let name = format!("{number}");
        let large = Participant { metadata: metadata.clone(), ..participant(&name, &name) };
        apply(&mut rooms, "hall", join(large)).unwrap();
    }

    apply(&mut rooms, "stage", of("ada", set_metadata(metadata))).unwrap();
    assert_eq!(ada_in(&rooms, "stage").unwrap().metadata.len(), METADATA_BYTES_MAX);
    assert!(ada_in(&rooms, "hall").is_none());
}

#[test]
fn a_second_forwarding_does_not_lower_the_version() {
    let mut rooms = stage_and_hall();
    for number in 0..5 {
        apply(&mut rooms, "stage", of("ada", set_metadata(format!("{number}")))).unwrap();
    }
    let known = ada_in(&rooms, "hall").unwrap().version;

    apply(&mut rooms, "hall", of("ada", leave())).unwrap();
    apply(&mut rooms, "hall", forward("stage", "ada")).unwrap();
    assert!(ada_in(&rooms, "hall").unwrap().version >= known);
}

#[test]
fn rows_hold_a_forwarding_and_are_refused_without_its_source() {
    let rooms = stage_and_hall();
    let rows = ["hall", "stage"].map(|room| rooms.row(&room.into()).unwrap());
    assert_eq!(Rooms::from_rows(LogTime(0), rows.iter().map(Vec::as_slice)), Ok(rooms));
    assert!(Rooms::from_rows(LogTime(0), [rows[0].as_slice()]).is_err());
}

/// The command that some small numbers stand for. Sids of sessions are unique, as minted ones are.
fn nth_command(step: usize, (kind, room, other, who): (u8, u8, u8, u8)) -> RoomCommand {
    let identity = format!("{who}");
    let track = format!("TR_{other}");
    let action = match kind {
        0 | 1 => join(participant(&identity, &format!("PA_{step}"))),
        2..=4 => forward(&format!("{other}"), &identity),
        5 | 6 => of(&identity, publish(publication(&track, Source::Camera))),
        7 => of(&identity, ParticipantAction::Unpublish { track: track.into() }),
        8 => of(&identity, ParticipantAction::SetMuted { track: track.into(), muted: true }),
        9 => of(&identity, ParticipantAction::Migrate { node: NodeId(other.into()) }),
        10 => {
            let permission = Permission { can_publish: other > 0, ..Permission::default() };
            of(&identity, ParticipantAction::SetPermission { permission })
        }
        11 => of(&identity, leave()),
        12 => RoomAction::Lose { node: NodeId(other.into()), until: LogTime(0) },
        _ => RoomAction::Close,
    };
    command(&format!("{room}"), action)
}

proptest! {
    #![proptest_config(model::config())]

    #[test]
    fn destinations_show_their_sources_after_any_history(
        steps in prop::collection::vec((0..14u8, 0..3u8, 0..3u8, 0..2u8), 1..120),
    ) {
        let mut rooms = Rooms::new();
        for (step, numbers) in steps.into_iter().enumerate() {
            let before = rooms.clone();
            if rooms.apply(LogTime(0), &nth_command(step, numbers)).is_err() {
                prop_assert_eq!(&rooms, &before);
            }
            rooms.check_invariants();
        }
        prop_assert_eq!(Rooms::restore(&rooms.snapshot()), Ok(rooms));
    }
}
