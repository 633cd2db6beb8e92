//! Tests of the ingress state machine.

use alloc::{boxed::Box, string::ToString as _, vec, vec::Vec};

use proto::{
    error::ErrorCode,
    grant::ParticipantKind,
    ingress::{
        EventKind, INGRESSES_OF_ROOM_MAX, IngressAction, IngressCommand, IngressEvent,
        IngressFault, IngressParticipant, Input, Reject, State, StreamKey,
    },
    room::{Participant, command::RoomAction},
    time::LogTime,
};

use super::Ingresses;
use crate::{Rooms, tests::make};

fn guest(identity: &str) -> IngressParticipant {
    IngressParticipant {
        room: "hall".into(),
        identity: identity.into(),
        name: "Stage".to_string(),
        metadata: "{}".to_string(),
        label: "stage camera".to_string(),
        enabled: true,
    }
}

fn encoder() -> Input {
    Input::Encoder { key: StreamKey("secret".to_string()) }
}

/// A room and its ingresses, as a node has them.
#[derive(Default)]
struct TestState {
    rooms: Rooms,
    ingresses: Ingresses,
}

impl TestState {
    fn ask(&mut self, at: u64, action: IngressAction) -> Result<Vec<IngressEvent>, Reject> {
        self.ingresses.apply(LogTime(at), &IngressCommand { ingress: "IN_1".into(), action })
    }

    fn create(
        &mut self,
        input: Input,
        guest: IngressParticipant,
    ) -> Result<Vec<IngressEvent>, Reject> {
        self.ask(1, IngressAction::Create { input, guest: Box::new(guest) })
    }

    fn room(&mut self, at: u64, action: RoomAction) -> Vec<EventKind> {
        let events = self.rooms.apply(LogTime(at), &make::command("hall", action)).unwrap();
        let events = self.ingresses.follow(LogTime(at), &events);
        events.into_iter().map(|event| event.kind).collect()
    }

    fn enter(&mut self, at: u64, identity: &str, sid: &str) -> Vec<EventKind> {
        let who = make::participant(identity, sid);
        let who = Participant { kind: ParticipantKind::Ingress, ..who };
        self.room(at, make::join(who))
    }

    fn state(&self) -> State {
        self.ingresses.ingress(&"IN_1".into()).unwrap().state.clone()
    }
}

#[test]
fn an_ingress_is_live_while_its_stream_is_in_the_room() {
    let mut house = TestState::default();
    house.create(encoder(), guest("stage")).unwrap();
    assert_eq!(house.room(2, make::join(make::participant("stage", "PA_0"))), []);
    assert_eq!(house.enter(3, "another", "PA_1"), []);
    assert_eq!(house.enter(4, "stage", "PA_2"), [EventKind::Started]);
    assert_eq!(house.state(), State::Live { participant: "PA_2".into() });
    // A second encoder takes its place.
    assert_eq!(house.enter(5, "stage", "PA_3"), [EventKind::Ended, EventKind::Started]);
    assert_eq!(house.room(6, RoomAction::Close), [EventKind::Ended]);
    assert_eq!(house.state(), State::Waiting);
}

#[test]
fn who_is_in_the_room_leaves_it_when_its_ingress_is_another_one_or_none() {
    let mut house = TestState::default();
    house.create(encoder(), guest("stage")).unwrap();
    house.enter(2, "stage", "PA_1");
    let update = |guest| IngressAction::Update { guest: Box::new(guest) };
    let renamed = IngressParticipant { label: "new".to_string(), ..guest("stage") };
    assert_eq!(house.ask(3, update(renamed)).unwrap()[0].dismissed, None);
    assert_eq!(house.ask(4, update(guest("hall"))).unwrap()[0].dismissed, Some("PA_1".into()));
    assert_eq!(house.state(), State::Waiting);
    assert_eq!(house.room(5, make::of("stage", make::leave())), [], "nobody misses it");
    house.enter(6, "hall", "PA_2");
    let gone = house.ask(7, IngressAction::Delete).unwrap();
    assert_eq!((gone[0].kind, &gone[0].dismissed), (EventKind::Deleted, &Some("PA_2".into())));
    assert_eq!(house.ask(8, IngressAction::Delete).unwrap_err().code(), ErrorCode::IngressNotFound);
}

#[test]
fn one_that_is_not_enabled_is_nobodys() {
    let mut house = TestState::default();
    house.create(encoder(), IngressParticipant { enabled: false, ..guest("stage") }).unwrap();
    assert_eq!(house.enter(2, "stage", "PA_1"), []);
}

#[test]
fn what_cannot_be_brought_in_is_said_until_the_stream_ends() {
    let mut house = TestState::default();
    house.create(encoder(), guest("stage")).unwrap();
    let report = |fault| IngressAction::Report { fault };
    house.ask(2, report(Some(IngressFault::Reordered))).unwrap();
    assert_eq!(house.state(), State::Failed(IngressFault::Reordered));
    assert_eq!(house.ask(3, report(Some(IngressFault::Reordered))), Ok(vec![]));
    house.ask(4, report(None)).unwrap();
    assert_eq!(house.state(), State::Waiting);
    house.enter(5, "stage", "PA_1");
    assert_eq!(house.ask(6, report(Some(IngressFault::Codec))), Ok(vec![]), "it is in the room");
}

#[test]
fn a_repeated_creation_changes_nothing_and_a_bad_one_is_refused() {
    let mut house = TestState::default();
    let stream = |name: &str| Input::Stream { name: name.into() };
    assert_eq!(house.create(stream("../x"), guest("stage")), Err(Reject::StreamName));
    assert_eq!(house.create(stream(".x"), guest("stage")), Err(Reject::StreamName));
    let keyless = Input::Encoder { key: StreamKey("".to_string()) };
    assert_eq!(house.create(keyless, guest("stage")), Err(Reject::StreamName));
    let nobody = house.create(encoder(), guest("")).unwrap_err();
    assert_eq!(nobody.code(), ErrorCode::NameTooLong);
    assert_eq!(house.create(stream("film"), guest("stage")).unwrap().len(), 1);
    assert_eq!(house.create(encoder(), guest("other")), Ok(vec![]));
    let ingress = house.ingresses.ingress(&"IN_1".into()).unwrap();
    assert_eq!(ingress.stream(), Some("film".into()));
}

#[test]
fn two_streams_are_never_one_participant() {
    let mut ingresses = Ingresses::default();
    let mut ask = |id: &str, action| {
        let command = IngressCommand { ingress: id.into(), action };
        ingresses.apply(LogTime(1), &command).map(|events| events.len())
    };
    let create = |guest| IngressAction::Create { input: encoder(), guest: Box::new(guest) };
    let update = |guest| IngressAction::Update { guest: Box::new(guest) };
    let taken = Err(Reject::IdentityTaken { ingress: "IN_1".into() });
    let off = |guest| IngressParticipant { enabled: false, ..guest };
    assert_eq!(ask("IN_1", create(guest("stage"))), Ok(1));
    assert_eq!(ask("IN_2", create(guest("stage"))), taken);
    assert_eq!(
        ask("IN_2", create(IngressParticipant { room: "yard".into(), ..guest("stage") })),
        Ok(1)
    );
    assert_eq!(ask("IN_3", create(off(guest("stage")))), Ok(1), "it waits for the other to go");
    assert_eq!(ask("IN_3", update(guest("stage"))), taken);
    assert_eq!(ask("IN_1", update(guest("other"))), Ok(1));
    assert_eq!(ask("IN_3", update(guest("stage"))), Ok(1));
    let refused = ask("IN_1", update(guest("stage"))).unwrap_err();
    assert_eq!(refused.code(), ErrorCode::IngressIdentityTaken);
}

#[test]
fn the_hosts_of_one_room_do_not_take_every_place() {
    let mut house = TestState::default();
    let mut create = |number: usize| {
        let ingress = alloc::format!("IN_{number}").as_str().into();
        let guest = guest(&alloc::format!("stage {number}"));
        let action = IngressAction::Create { input: encoder(), guest: Box::new(guest) };
        house.ingresses.apply(LogTime(1), &IngressCommand { ingress, action })
    };
    let limit = INGRESSES_OF_ROOM_MAX;
    (0..limit).for_each(|number| assert_eq!(create(number).unwrap().len(), 1));
    assert_eq!(create(limit), Err(Reject::TooMany { limit }));
}

#[test]
fn rows_hold_everything_and_nothing_in_them_is_trusted() {
    let mut house = TestState::default();
    house.create(encoder(), guest("stage")).unwrap();
    house.enter(2, "stage", "PA_1");
    let row = house.ingresses.row(&"IN_1".into()).unwrap();
    assert_eq!(Ingresses::from_rows([&row[..]]).unwrap(), house.ingresses);
    assert!(Ingresses::from_rows([&row[..], &row[..]]).is_err());
    for len in 0..row.len() {
        assert!(Ingresses::from_rows([&row[..len]]).is_err(), "{len} bytes");
    }
}

#[test]
fn a_key_is_not_shown_where_it_might_be_logged() {
    let text = alloc::format!("{:?}", encoder());
    assert!(!text.contains("secret"), "{text}");
}
