//! Tests of links between rooms.

use alloc::{boxed::Box, format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    room::{
        LeaveReason, Participant,
        command::{ParticipantAction, RoomAction},
    },
};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::{ABSENCE_MAX, Host, LINKS_OF_ROOM_MAX, Link, LinkCommand, Links, of_room};

fn join(replica: &mut Replica, room: &str, identity: &str, sid: &str) {
    replica.open(room);
    let participant = Box::new(Participant::new(sid.into(), identity.into()));
    let join = RoomAction::Join { room_sid: "RM_1".into(), create: None, participant };
    replica.room(room, join).unwrap();
}

fn leave(replica: &mut Replica, room: &str, identity: &str, reason: LeaveReason) {
    let action = ParticipantAction::Leave { reason };
    let leave = RoomAction::Participant { identity: identity.into(), sid: None, action };
    replica.room(room, leave).unwrap();
}

fn link(replica: &mut Replica, id: &str, hosts: [(&str, &str); 2]) -> Result<Link, NodeError> {
    let hosts = hosts.map(|(room, identity)| Host { room: room.into(), identity: identity.into() });
    replica.apply::<Links>(&LinkCommand::Create { id: id.into(), hosts })
}

fn end(replica: &mut Replica, room: &str, id: &str) -> Result<Link, NodeError> {
    replica.apply::<Links>(&LinkCommand::End { room: room.into(), id: id.into() })
}

/// The sessions in a room, by identity.
fn sessions(replica: &Replica, room: &str) -> Vec<String> {
    let room = room.into();
    replica.machine.state().rooms.participants(&room).map(|who| who.sid.as_str().into()).collect()
}

fn links(replica: &Replica, room: &str) -> Vec<Link> {
    of_room(&replica.rows, &room.into())
}

/// Ada of the hall is linked with Bob of the yard.
fn linked() -> Replica {
    let mut replica = Replica::new(DOMAINS);
    join(&mut replica, "hall", "ada", "ada1");
    join(&mut replica, "yard", "bob", "bob1");
    link(&mut replica, "1", [("hall", "ada"), ("yard", "bob")]).unwrap();
    replica
}

#[test]
fn a_link_shows_each_host_in_the_other_room_until_either_room_ends_it() {
    let mut replica = linked();
    assert_eq!(sessions(&replica, "hall"), ["ada1", "bob1"]);
    assert_eq!(sessions(&replica, "yard"), ["ada1", "bob1"]);
    assert_eq!(link(&mut replica, "2", [("yard", "bob"), ("hall", "ada")]).unwrap().id, "1");
    assert_eq!(replica.tick(&[1]), 0);

    assert_eq!(end(&mut replica, "attic", "1").unwrap_err().code, ErrorCode::NotFound);
    end(&mut replica, "yard", "1").unwrap();
    assert_eq!(sessions(&replica, "hall"), ["ada1"]);
    assert_eq!(sessions(&replica, "yard"), ["bob1"]);
    assert_eq!(links(&replica, "hall"), []);
}

#[test]
fn a_link_that_one_room_refuses_changes_neither() {
    let mut replica = Replica::new(DOMAINS);
    join(&mut replica, "hall", "ada", "ada1");
    join(&mut replica, "hall", "bob", "another bob");
    join(&mut replica, "yard", "bob", "bob1");
    for (peer, code) in [
        (("yard", "bob"), ErrorCode::IdentityTaken),
        (("yard", "cy"), ErrorCode::ParticipantNotFound),
        (("attic", "bob"), ErrorCode::RoomNotFound),
        (("hall", "bob"), ErrorCode::MalformedRequest),
    ] {
        assert_eq!(link(&mut replica, "1", [("hall", "ada"), peer]).unwrap_err().code, code);
    }
    assert_eq!(sessions(&replica, "yard"), ["bob1"]);
    assert_eq!(links(&replica, "hall"), []);
}

#[test]
fn a_host_who_rejoins_is_forwarded_again() {
    let mut replica = linked();
    join(&mut replica, "hall", "ada", "ada2");
    assert!(!links(&replica, "yard")[0].is_live(replica.machine.state()));

    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert_eq!(sessions(&replica, "yard"), ["ada2", "bob1"]);
    assert!(links(&replica, "yard")[0].is_live(replica.machine.state()));
}

#[test]
fn a_link_ends_when_a_host_stays_away() {
    let mut replica = linked();
    leave(&mut replica, "hall", "ada", LeaveReason::SignalLost);
    assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
    assert_eq!(sessions(&replica, "hall"), ["bob1"]);

    replica.at = replica.at + ABSENCE_MAX;
    replica.tick(&[1]);
    assert_eq!(links(&replica, "yard"), []);
    assert!(sessions(&replica, "hall").is_empty());
}

#[test]
fn removing_a_host_or_closing_a_room_ends_the_link() {
    let endings: [fn(&mut Replica); 3] = [
        |replica| leave(replica, "hall", "bob", LeaveReason::Removed),
        |replica| leave(replica, "hall", "ada", LeaveReason::Removed),
        |replica| replica.room("hall", RoomAction::Close).unwrap(),
    ];
    for ending in endings {
        let mut replica = linked();
        ending(&mut replica);
        assert_eq!(links(&replica, "yard"), []);

        assert_eq!((replica.tick(&[1]), replica.tick(&[1])), (1, 0));
        assert_eq!(sessions(&replica, "yard"), ["bob1"]);
        assert!(!sessions(&replica, "hall").contains(&"bob1".into()));
    }
}

#[test]
fn a_refused_host_comes_in_when_there_is_way() {
    let mut replica = linked();
    join(&mut replica, "yard", "ada", "another ada");
    replica.tick(&[1]);
    assert!(links(&replica, "hall")[0].fault.is_some());

    leave(&mut replica, "yard", "ada", LeaveReason::Removed);
    replica.tick(&[1]);
    assert_eq!(links(&replica, "hall")[0].fault, None);
    assert_eq!(sessions(&replica, "yard"), ["ada1", "bob1"]);
}

#[test]
fn the_end_of_one_link_leaves_the_others_whole() {
    let mut replica = linked();
    join(&mut replica, "yard", "cy", "cy1");
    link(&mut replica, "2", [("hall", "ada"), ("yard", "cy")]).unwrap();

    end(&mut replica, "hall", "1").unwrap();
    replica.tick(&[1]);
    assert_eq!(sessions(&replica, "hall"), ["ada1", "cy1"]);
    assert_eq!(sessions(&replica, "yard"), ["ada1", "bob1", "cy1"]);
}

#[test]
fn a_room_has_a_limit_of_links() {
    let mut replica = linked();
    for number in 2..=LINKS_OF_ROOM_MAX + 1 {
        let name = format!("room {number}");
        let name = name.as_str();
        join(&mut replica, name, name, name);
        let linked = link(&mut replica, name, [(name, name), ("hall", "ada")]);
        let refusal = (number > LINKS_OF_ROOM_MAX).then_some(ErrorCode::TooMany);
        assert_eq!(linked.err().map(|error| error.code), refusal);
    }
}
