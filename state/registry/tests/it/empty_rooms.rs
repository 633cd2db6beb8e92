//! How long an empty room stays open for its egress, which ends with it.

use proto::{
    egress::{
        EgressCommand, EgressSpec,
        command::{EgressAction, Quota, Start, StreamNaming},
    },
    room::{
        LeaveReason, Participant,
        command::{ParticipantAction, RoomAction},
    },
    time::LogTime,
};
use state_machine::{egress::Egresses, testing::Replica};
use state_registry::DOMAINS;

fn visit(replica: &mut Replica, reason: LeaveReason) {
    let participant = Box::new(Participant::new("PA_1".into(), "ada".into()));
    let join = RoomAction::Join { room_sid: "RM_1".into(), create: None, participant };
    replica.room("hall", join).unwrap();
    let action = ParticipantAction::Leave { reason };
    let leave = RoomAction::Participant { identity: "ada".into(), sid: None, action };
    replica.room("hall", leave).unwrap();
}

/// The seconds for which a room and its egress last after these departures.
fn seconds_open(stream: &str, departures: &[LeaveReason]) -> u64 {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    let action = EgressAction::Start(Box::new(Start {
        room: "hall".into(),
        stream: StreamNaming::Exactly(stream.into()),
        account: "shop".into(),
        spec: EgressSpec::default(),
        quota: Quota { egresses: 1, minutes: 0 },
    }));
    replica.apply::<Egresses>(&EgressCommand { egress: "MX_1".into(), action }).unwrap();
    for reason in departures {
        visit(&mut replica, *reason);
    }

    let has_closed_after = |seconds: &u64| {
        replica.at = LogTime(seconds * 1_000);
        replica.tick(&[1]);
        let state = replica.machine.state();
        let is_open = state.rooms.room(&"hall".into()).is_some();
        assert_eq!(state.egresses.egress(&"MX_1".into()).unwrap().runs(), is_open);
        !is_open
    };
    (0..200).find(has_closed_after).unwrap()
}

#[test]
fn a_broadcast_keeps_its_room_open_for_a_further_minute() {
    assert_eq!(seconds_open("show", &[LeaveReason::ClientInitiated]), 80);
}

#[test]
fn a_recording_keeps_its_room_open_only_if_a_nodes_failure_has_emptied_that() {
    use LeaveReason::{ClientInitiated, NodeLost, ServerShutdown};

    assert_eq!(seconds_open("stoa.rec.1", &[ClientInitiated]), 20);
    assert_eq!(seconds_open("stoa.rec.1", &[NodeLost]), 80);
    assert_eq!(seconds_open("stoa.rec.1", &[ServerShutdown]), 80);
    assert_eq!(seconds_open("stoa.rec.1", &[NodeLost, ClientInitiated]), 20);
}
