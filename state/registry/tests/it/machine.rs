//! Dispatch, strict decoding and restoring.

use proto::{
    egress::{
        self,
        command::{Quota, Start, StreamNaming},
    },
    id::NodeId,
    ingress,
    room::{RoomCommand, RoomSettings, command::RoomAction},
    store::Memory,
    time::LogTime,
};
use state_machine::{
    Machine, Unreadable,
    egress::Egresses,
    encode,
    ingress::Ingresses,
    rooms::{RoomTransactions, Rooms},
    testing::Replica,
};
use state_registry::DOMAINS;

fn create(room: &str) -> RoomCommand {
    let action = RoomAction::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
    RoomCommand { room: room.into(), action }
}

#[test]
fn a_command_that_cannot_be_read_whole_is_an_error_and_changes_nothing() {
    let mut replica = Replica::new(DOMAINS);
    let whole = encode::<Rooms>(&create("hall")).unwrap();
    for (bytes, error) in [
        (Vec::new(), Unreadable::Empty),
        (vec![99, 0], Unreadable::UnknownDomain(99)),
        (whole[..whole.len() - 1].to_vec(), Unreadable::Malformed(0)),
        ([&whole[..], &[0]].concat(), Unreadable::TrailingBytes(0)),
    ] {
        assert_eq!(replica.apply_bytes(&bytes).unwrap_err(), error);
    }
    assert_eq!(replica.rows, Memory::default());
}

#[test]
fn a_snapshot_stays_as_it_was() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    let before = replica.machine.state().clone();
    replica.room("hall", RoomAction::SetMetadata { metadata: "later".into() }).unwrap();
    replica.open("yard");
    assert_eq!(before.rooms.rooms().map(|room| room.settings.metadata).collect::<Vec<_>>(), [""]);
}

#[test]
fn a_transaction_takes_effect_whole_or_not_at_all() {
    let mut replica = Replica::new(DOMAINS);
    let commands =
        vec![create("hall"), RoomCommand { room: "yard".into(), action: RoomAction::Close }];
    assert!(replica.apply::<RoomTransactions>(&commands).is_err());
    assert_eq!(replica.rows, Memory::default());
    replica.open("yard");
    replica.apply::<RoomTransactions>(&commands).unwrap();
    assert_eq!(replica.machine.state().rooms.names().collect::<Vec<_>>(), [&"hall".into()]);
}

#[test]
fn an_egress_is_assigned_follows_its_room_and_is_restored_with_the_ingresses() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    let action = egress::command::EgressAction::Start(Box::new(Start {
        room: "hall".into(),
        stream: StreamNaming::Exactly("show".into()),
        account: "shop".into(),
        spec: egress::EgressSpec::default(),
        quota: Quota { egresses: 1, minutes: 0 },
    }));
    replica.apply::<Egresses>(&egress::EgressCommand { egress: "MX_1".into(), action }).unwrap();
    let guest = Box::new(ingress::IngressParticipant {
        room: "hall".into(),
        identity: "stage".into(),
        name: String::new(),
        metadata: String::new(),
        label: String::new(),
        enabled: true,
    });
    let action = ingress::IngressAction::Create {
        input: ingress::Input::Stream { name: "film".into() },
        guest,
    };
    replica
        .apply::<Ingresses>(&ingress::IngressCommand { ingress: "IN_1".into(), action })
        .unwrap();
    assert_eq!((replica.tick(&[1, 2]), replica.tick(&[1, 2]), replica.tick(&[2])), (1, 0, 1));
    let holder = replica.machine.state().egresses.egress(&"MX_1".into()).unwrap().holder;
    assert_eq!(holder.unwrap().node, NodeId(2));
    replica.at = LogTime(7);
    replica.room("hall", RoomAction::Close).unwrap();
    let restored = Machine::restore(DOMAINS, &replica.rows).unwrap();
    assert_eq!(restored.state().egresses, replica.machine.state().egresses);
    assert_eq!(restored.state().ingresses.ingresses().count(), 1);
    let egress = restored.state().egresses.egress(&"MX_1".into()).unwrap();
    let ended = egress::EgressState::Ended(egress::EndReason::RoomClosed);
    assert_eq!((egress.state, egress.since), (ended, LogTime(7)));
}
