//! Tests of the replicated state machine.

use cluster::StateMachine as _;
use proto::{
    egress,
    id::RoomName,
    ingress,
    room::{Command, RoomSettings, command::Action},
    store::{Batch, Memory, View as _},
    time::LogTime,
};

use super::{
    Domains, Outcome, RoomDomains, chat_entry, egress_entry, ingress_entry, room_domains::Position,
    room_entry,
};

fn apply(house: &mut Domains, rows: &mut Memory, at: u64, entry: &[u8]) -> Outcome {
    let mut batch = Batch::new();
    let outcome = house.apply(rows, LogTime(at), entry, &mut batch);
    rows.write(batch);
    outcome
}

fn create(room: &str) -> Command {
    let action = Action::Create { sid: "RM_1".into(), settings: RoomSettings::default() };
    Command { room: room.into(), action }
}

#[test]
fn an_open_room_is_one_row_and_a_closed_one_none() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    for (at, room) in [(5, "hall"), (6, "yard")] {
        let outcome = apply(&mut house, &mut rows, at, &room_entry(&create(room)).unwrap());
        assert!(matches!(outcome, Outcome::RoomDomains { .. }), "{outcome:?}");
    }
    let close = Command { room: "hall".into(), action: Action::Close };
    apply(&mut house, &mut rows, 7, &room_entry(&close).unwrap());
    let domains = RoomDomains::read(&rows).unwrap();
    assert_eq!(domains.position, Position { at: LogTime(7), count: 3 });
    assert_eq!(domains, house.room_domains);
    let names: Vec<RoomName> = domains.rooms.rooms().map(|room| room.name).collect();
    assert_eq!(names, ["yard".into()]);
}

#[test]
fn a_machine_restored_from_rows_goes_on_as_the_one_that_wrote_them() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    apply(&mut house, &mut rows, 5, &room_entry(&create("hall")).unwrap());
    let mut other = Domains::default();
    other.restore(&rows);
    let mut others = rows.clone();
    for room in ["yard", "hall", "cellar"] {
        let entry = room_entry(&create(room)).unwrap();
        apply(&mut house, &mut rows, 9, &entry);
        apply(&mut other, &mut others, 9, &entry);
    }
    assert_eq!(rows, others);
}

#[test]
fn an_entry_of_a_later_program_changes_nothing() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    for entry in [&[9_u8][..], &[], &[1], &[2], &[3]] {
        let outcome = apply(&mut house, &mut rows, 5, entry);
        assert!(matches!(outcome, Outcome::UnknownCommand), "{outcome:?}");
    }
    assert_eq!(rows, Memory::default());
}

#[test]
fn chat_and_rooms_keep_to_their_own_rows() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    apply(&mut house, &mut rows, 5, &room_entry(&create("hall")).unwrap());
    let before = rows.get(&[proto::store::space::ROOMS, 0]);
    let settings = proto::im::account::Settings::default();
    let command = proto::im::Command {
        actor: proto::im::Actor::Backend { user: None },
        action: proto::im::Action::Configure(settings),
    };
    let outcome = apply(&mut house, &mut rows, 6, &chat_entry(command).unwrap());
    assert!(matches!(outcome, Outcome::Chat(Ok(_))), "{outcome:?}");
    assert_eq!(rows.get(&[proto::store::space::ROOMS, 0]), before);
}

fn mix(id: &str, action: egress::command::Action) -> Vec<u8> {
    egress_entry(&egress::Command { egress: id.into(), action }).unwrap()
}

fn start(room: &str) -> egress::command::Action {
    egress::command::Action::Start(Box::new(egress::command::Start {
        room: room.into(),
        stream: egress::command::StreamNaming::Exactly("show".into()),
        account: "shop".to_owned(),
        spec: egress::EgressSpec::default(),
        quota: egress::command::Quota { egresses: 1, minutes: 0 },
    }))
}

#[test]
fn a_mix_is_one_row_that_follows_its_room() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    apply(&mut house, &mut rows, 5, &room_entry(&create("hall")).unwrap());
    apply(&mut house, &mut rows, 6, &mix("MX_1", start("hall")));
    let close = Command { room: "hall".into(), action: Action::Close };
    apply(&mut house, &mut rows, 7, &room_entry(&close).unwrap());
    let domains = RoomDomains::read(&rows).unwrap();
    assert_eq!(domains, house.room_domains);
    assert_eq!(domains.egresses.egress(&"MX_1".into()).unwrap().room_closed_at, Some(LogTime(7)));
}

#[test]
fn rows_from_before_there_were_mixes_are_read() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    apply(&mut house, &mut rows, 5, &room_entry(&create("hall")).unwrap());
    assert_eq!(rows.get(&[proto::store::space::ROOMS, 2]), None, "as before");
    let mut later = Domains::default();
    later.restore(&rows);
    apply(&mut later, &mut rows, 6, &mix("MX_1", start("hall")));
    assert_eq!(RoomDomains::read(&rows).unwrap().egresses.egresses().count(), 1);
}

#[test]
fn an_ingress_is_one_row_until_it_is_deleted() {
    let (mut house, mut rows) = (Domains::default(), Memory::default());
    apply(&mut house, &mut rows, 5, &room_entry(&create("hall")).unwrap());
    let guest = Box::new(ingress::IngressParticipant {
        room: "hall".into(),
        identity: "stage".into(),
        name: String::new(),
        metadata: String::new(),
        label: String::new(),
        enabled: true,
    });
    let input = ingress::Input::Stream { name: "film".into() };
    let ask = |action| ingress_entry(&ingress::Command { ingress: "IN_1".into(), action }).unwrap();
    apply(&mut house, &mut rows, 6, &ask(ingress::Action::Create { input, guest }));
    let domains = RoomDomains::read(&rows).unwrap();
    assert_eq!(domains.ingresses, house.room_domains.ingresses);
    assert_eq!(domains.ingresses.ingresses().count(), 1);
    apply(&mut house, &mut rows, 7, &ask(ingress::Action::Delete));
    assert_eq!(RoomDomains::read(&rows).unwrap().ingresses.ingresses().count(), 0);
}
