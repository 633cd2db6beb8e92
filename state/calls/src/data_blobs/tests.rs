//! Tests of data blobs.

use alloc::{boxed::Box, format, string::ToString as _, vec, vec::Vec};

use proto::{
    error::ErrorCode,
    grant::Permission,
    id::RoomName,
    room::{
        self, LeaveReason, Participant, RoomSettings,
        command::{ParticipantAction, RoomAction},
        data_blob::{DATA_BLOB_BYTES_MAX, DATA_BLOBS_MAX, DataBlob},
    },
};
use state_machine::{
    rooms::{RoomTransactions, Rooms},
    testing::Replica,
};
use state_registry::DOMAINS;

use super::{
    BLOBS, DataBlobCommand, DataBlobs, Requester, contents,
    shares::{ALLOWANCE_BYTES, BY_MEETING, BY_OWNER, MEETING_SHARED_BYTES_MAX},
};

fn requester(room: &str, identity: &str) -> Requester {
    let sid = format!("PA_{room}_{identity}").into();
    Requester { room: room.into(), identity: identity.into(), sid }
}

fn join(who: &Requester, permission: Permission) -> room::RoomCommand {
    let participant = Participant::new(who.sid.clone(), who.identity.clone());
    let action = RoomAction::Join {
        room_sid: format!("RM_{}", who.room).into(),
        create: Some(RoomSettings::default()),
        participant: Box::new(Participant { permission, ..participant }),
    };
    room::RoomCommand { room: who.room.clone(), action }
}

fn enter(replica: &mut Replica, identity: &str, permission: Permission) -> Requester {
    let who = requester("hall", identity);
    replica.apply::<Rooms>(&join(&who, permission)).unwrap();
    who
}

fn store(replica: &mut Replica, who: &Requester, key: &str, bytes: usize) -> Result<(), ErrorCode> {
    let blob = DataBlob { key: key.into(), contents: vec![7; bytes] };
    replica
        .apply::<DataBlobs>(&DataBlobCommand::Store(who.clone(), blob))
        .map_err(|error| error.code)
}

fn fetch(replica: &Replica, who: &Requester, owner: &str, key: &str) -> Result<Vec<u8>, ErrorCode> {
    let found = contents(replica.machine.state(), &replica.rows, who, owner.into(), key.as_bytes());
    found.map_err(|error| error.code)
}

fn rows(replica: &Replica) -> usize {
    BLOBS.list(&replica.rows, &[], usize::MAX).len()
}

#[test]
fn each_participant_has_bytes_of_its_own_and_a_replaced_blob_frees_them() {
    let mut replica = Replica::new(DOMAINS);
    let ada = enter(&mut replica, "ada", Permission::default());
    let ben = enter(&mut replica, "ben", Permission::default());

    assert_eq!(store(&mut replica, &ada, "a", DATA_BLOB_BYTES_MAX - 1), Ok(()));
    assert_eq!(store(&mut replica, &ada, "b", 1), Err(ErrorCode::RequestTooLarge));
    assert_eq!(store(&mut replica, &ben, "a", DATA_BLOB_BYTES_MAX - 1), Ok(()));

    assert_eq!(store(&mut replica, &ada, "a", 2), Ok(()));
    assert_eq!(store(&mut replica, &ada, "b", 1), Ok(()));
    assert_eq!(fetch(&replica, &ben, "ada", "a"), Ok(vec![7, 7]));
}

#[test]
fn a_participant_with_the_most_blobs_can_only_replace_one() {
    let mut replica = Replica::new(DOMAINS);
    let ada = enter(&mut replica, "ada", Permission::default());
    for key in 0..DATA_BLOBS_MAX {
        assert_eq!(store(&mut replica, &ada, &key.to_string(), 1), Ok(()));
    }
    assert_eq!(store(&mut replica, &ada, "more", 1), Err(ErrorCode::TooMany));
    assert_eq!(store(&mut replica, &ada, "0", 2), Ok(()));
}

#[test]
fn storing_needs_the_permission_and_hidden_owners_stay_hidden() {
    let mut replica = Replica::new(DOMAINS);
    let silent = Permission { can_publish_data: false, ..Permission::default() };
    let viewer = enter(&mut replica, "viewer", silent);
    let hidden = enter(&mut replica, "bot", Permission { hidden: true, ..Permission::default() });

    assert_eq!(store(&mut replica, &viewer, "a", 1), Err(ErrorCode::NotPermitted));
    assert_eq!(store(&mut replica, &hidden, "a", 1), Ok(()));
    assert_eq!(fetch(&replica, &viewer, "bot", "a"), Err(ErrorCode::ParticipantNotFound));
    assert_eq!(fetch(&replica, &hidden, "bot", "a"), Ok(vec![7]));
}

#[test]
fn blobs_end_with_their_session_and_with_the_room() {
    let mut replica = Replica::new(DOMAINS);
    let ada = enter(&mut replica, "ada", Permission::default());
    store(&mut replica, &ada, "a", 1).unwrap();

    let again = Requester { sid: "PA_again".into(), ..ada.clone() };
    replica.apply::<Rooms>(&join(&again, Permission::default())).unwrap();
    assert_eq!(fetch(&replica, &again, "ada", "a"), Err(ErrorCode::NotFound));
    assert_eq!(store(&mut replica, &ada, "late", 1), Err(ErrorCode::ParticipantNotFound));
    assert_eq!(rows(&replica), 0);

    store(&mut replica, &again, "a", 1).unwrap();
    replica.room("hall", RoomAction::Close).unwrap();
    assert_eq!(rows(&replica), 0);
}

#[test]
fn blobs_move_with_their_participant() {
    let mut replica = Replica::new(DOMAINS);
    let ada = enter(&mut replica, "ada", Permission::default());
    store(&mut replica, &ada, "a", 1).unwrap();

    let action = ParticipantAction::Leave { reason: LeaveReason::Moved };
    let action = RoomAction::Participant { identity: "ada".into(), sid: None, action };
    let leave = room::RoomCommand { room: "hall".into(), action };
    let moved = requester("yard", "ada");
    replica.apply::<RoomTransactions>(&vec![leave, join(&moved, Permission::default())]).unwrap();

    assert_eq!(fetch(&replica, &moved, "ada", "a"), Ok(vec![7]));
    assert_eq!(fetch(&replica, &ada, "ada", "a"), Err(ErrorCode::ParticipantNotFound));
    assert_eq!(rows(&replica), 1);
}

#[test]
fn blobs_stay_in_the_source_room_of_a_forwarded_participant() {
    let mut replica = Replica::new(DOMAINS);
    let ada = enter(&mut replica, "ada", Permission::default());
    store(&mut replica, &ada, "a", 1).unwrap();

    let forward = RoomAction::Forward {
        source: "hall".into(),
        identity: "ada".into(),
        room_sid: "RM_yard".into(),
        settings: RoomSettings::default(),
    };
    replica.room("yard", forward).unwrap();
    assert_eq!(fetch(&replica, &requester("yard", "ben"), "ada", "a"), Err(ErrorCode::NotFound));

    replica.room("yard", RoomAction::Close).unwrap();
    assert_eq!(fetch(&replica, &ada, "ada", "a"), Ok(vec![7]));
}

#[test]
fn large_blobs_share_the_bytes_of_their_meeting_until_their_owners_leave() {
    let mut replica = Replica::new(DOMAINS);
    let rooms = ["hall~breakout-0", "hall~breakout-1"].map(RoomName::from);
    let largest = DATA_BLOB_BYTES_MAX - 1;
    for number in 0..MEETING_SHARED_BYTES_MAX / (DATA_BLOB_BYTES_MAX - ALLOWANCE_BYTES) {
        let guest = requester(rooms[number % 2].as_str(), &number.to_string());
        replica.apply::<Rooms>(&join(&guest, Permission::default())).unwrap();
        store(&mut replica, &guest, "a", largest).unwrap();
    }
    let ada = enter(&mut replica, "ada", Permission::default());
    assert_eq!(store(&mut replica, &ada, "a", largest), Err(ErrorCode::RequestTooLarge));
    assert_eq!(store(&mut replica, &ada, "a", ALLOWANCE_BYTES - 1), Ok(()));

    for room in &rooms {
        replica.room(room.as_str(), RoomAction::Close).unwrap();
    }
    assert_eq!(store(&mut replica, &ada, "a", largest), Ok(()));
    replica.room("hall", RoomAction::Close).unwrap();
    for table in [BY_MEETING, BY_OWNER] {
        assert_eq!(table.list(&replica.rows, &[], 1), Vec::<usize>::new());
    }
}
