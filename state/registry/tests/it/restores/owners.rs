//! The rooms and streams of accounts come back, but not their keys and links.

use proto::{id::RoomName, ingress::StreamKey, store::Memory};
use state_calls::owned_rooms::{
    self, LinkCode, NewRoom, NewStream, OwnedRoomAction, OwnedRoomCommand, OwnedRooms,
    OwnedStreamAction, OwnedStreamCommand, OwnerPolicy, Ownership, SecretLink,
};
use state_machine::{State, owned_room_table, testing::Replica};

use super::{restored, user, with_accounts};

fn apply(replica: &mut Replica, command: &OwnedRoomCommand) {
    replica.apply::<OwnedRooms>(command).unwrap();
}

fn mark(replica: &mut Replica, name: &str, is_marked: bool) {
    apply(replica, &OwnedRoomCommand::Mark { user: user(name), is_marked });
}

/// Ada owns the room and the stream with the number 1, and Bob those with 2.
fn with_owners() -> Replica {
    let mut replica = with_accounts(&["ada", "bob"]);
    for (name_bits, name) in [(1, "ada"), (2, "bob")] {
        mark(&mut replica, name, true);
        let code = LinkCode::from_random(name_bits);
        let room =
            NewRoom { owner: user(name), name_bits, code, title: "Maths".into(), request: None };
        apply(&mut replica, &OwnedRoomCommand::Create(room));

        let stream = NewStream {
            owner: user(name),
            name_bits,
            title: "Show".into(),
            key: StreamKey(name.into()),
            link: SecretLink { code, secret: name_bits },
            is_recorded: false,
            request: None,
        };
        apply(&mut replica, &OwnedRoomCommand::Stream(OwnedStreamCommand::Create(stream)));
    }
    replica
}

fn room(number: u128) -> RoomName {
    owned_room_table::room_name("", number)
}

fn change_first(replica: &mut Replica, action: OwnedRoomAction, of_stream: OwnedStreamAction) {
    apply(replica, &OwnedRoomCommand::Change { room: room(1), user: None, action });
    let stream = owned_room_table::stream_name("", 1);
    let change = OwnedStreamCommand::Change { stream, user: None, action: of_stream };
    apply(replica, &OwnedRoomCommand::Stream(change));
}

fn ownership(rows: &Memory, number: u128) -> Ownership {
    State::read(rows).unwrap().owned_rooms.get(room(number).as_str()).unwrap().clone()
}

/// Whether a stream has a key that holds, and a link.
fn opens(rows: &Memory, number: u128) -> (bool, bool) {
    let name = owned_room_table::stream_name("", number);
    let stream = owned_rooms::open_stream(rows, OwnerPolicy::Marked, name.as_str());
    stream.map_or((false, false), |own| (own.key.is_some(), own.link.is_some()))
}

#[test]
fn a_deleted_room_and_stream_come_back_without_their_keys_links_and_tokens() {
    let (rows, _) = restored(with_owners(), |replica| {
        change_first(replica, OwnedRoomAction::Delete, OwnedStreamAction::Delete);
    });

    assert_eq!(owned_rooms::streams_of_owner(&rows, &user("ada")).len(), 1);
    assert_eq!([1, 2].map(|number| opens(&rows, number)), [(false, false), (true, true)]);

    let of_old_code = |number| owned_rooms::of_code(&rows, LinkCode::from_random(number));
    assert_eq!([1, 2].map(of_old_code), [None, Some(room(2))]);
    let new_code = owned_rooms::get(&rows, &room(1)).unwrap().code;
    assert_eq!(owned_rooms::of_code(&rows, new_code), Some(room(1)));
    assert_eq!([1, 2].map(|number| ownership(&rows, number).ended_at.is_some()), [true, false]);
    assert!(!ownership(&rows, 1).is_suspended);
}

#[test]
fn an_owner_stays_unmarked_and_tokens_from_before_a_suspension_stay_ended() {
    let (rows, _) = restored(with_owners(), |replica| {
        mark(replica, "ada", false);
        mark(replica, "bob", false);
        mark(replica, "bob", true);
    });

    assert_eq!([1, 2].map(|number| opens(&rows, number)), [(false, false), (true, true)]);
    assert_eq!([1, 2].map(|number| ownership(&rows, number).is_suspended), [true, false]);
    assert!(ownership(&rows, 2).ended_at.is_some());
}

#[test]
fn a_room_and_a_stream_stay_with_their_later_owner() {
    let (rows, _) = restored(with_owners(), |replica| {
        let transfer =
            OwnedStreamAction::Transfer { to: user("bob"), key: StreamKey("new".into()) };
        change_first(replica, OwnedRoomAction::Transfer(user("bob")), transfer);
    });

    assert_eq!(owned_rooms::of_owner(&rows, &user("bob")).len(), 2);
    assert_eq!(owned_rooms::streams_of_owner(&rows, &user("bob")).len(), 2);
    assert_eq!(opens(&rows, 1), (false, true));
}

#[test]
fn owners_lose_nothing_if_nothing_was_withdrawn() {
    let replica = with_owners();
    let before = ownership(&replica.rows, 1);
    let (rows, said) = restored(replica, |_| {});

    assert_eq!(ownership(&rows, 1), before);
    assert!(said.is_empty(), "{said:?}");
}
