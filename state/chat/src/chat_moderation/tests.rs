//! Tests of slow modes, of pins and of the names of restricted guests.

use alloc::{string::String, vec::Vec};

use proto::{
    error::ErrorCode,
    id::NodeId,
    im::{LiveChatAction, LiveChatId, Restriction},
    time::LogTime,
};
use state_machine::testing::Replica;
use state_streams::stream_details::{StreamDetails, StreamDetailsCommand, StreamDetailsDomain};

use super::{
    ChatModeration, ChatModerationCommand, GuestName, NAMES, Pin, SLOW_MODE_S_MAX, SlowMode,
    named_restrictions, pins, slow_mode_s,
};
use crate::{
    domain::Chat,
    model::{Actor, ChatAction, ChatCommand},
    test_domains::DOMAINS,
};

const OF_STREAM: &str = "stoa.stream.show";

fn id(room: &str) -> LiveChatId {
    LiveChatId::try_from(room).unwrap()
}

fn act(replica: &mut Replica, room: &str, action: LiveChatAction) {
    let action = ChatAction::Live { room: id(room), action };
    replica.apply::<Chat>(&ChatCommand { actor: Actor::Backend { user: None }, action }).unwrap();
}

fn open(replica: &mut Replica, room: &str) {
    act(replica, room, LiveChatAction::Take { holder: NodeId(1), instead_of: None });
}

fn slow_down(replica: &mut Replica, room: &str, seconds: u32) -> Result<(), ErrorCode> {
    let command = ChatModerationCommand::SetSlowMode(SlowMode { room: id(room), seconds });
    replica.apply::<ChatModeration>(&command).map_err(|error| error.code)
}

fn pin(replica: &mut Replica, room: &str) -> Result<(), ErrorCode> {
    let pin = Pin { room: id(room), sender: None, at: 1, message: Vec::new() };
    replica.apply::<ChatModeration>(&ChatModerationCommand::Pin(pin)).map_err(|error| error.code)
}

#[test]
fn slow_mode_and_a_pin_need_a_chat_and_only_those_of_a_stream_outlast_its_lease() {
    let mut replica = Replica::new(DOMAINS);
    for room in ["hall", OF_STREAM] {
        assert_eq!(slow_down(&mut replica, room, 30), Err(ErrorCode::NotFound));
        assert_eq!(pin(&mut replica, room), Err(ErrorCode::NotFound));
        open(&mut replica, room);
    }
    let details = StreamDetails {
        stream: "show".into(),
        title: String::new(),
        description: String::new(),
        starts_at: None,
        has_chat: true,
    };
    replica.apply::<StreamDetailsDomain>(&StreamDetailsCommand::Put(details)).unwrap();
    for room in ["hall", OF_STREAM] {
        let too_slow = slow_down(&mut replica, room, SLOW_MODE_S_MAX + 1);
        assert_eq!(too_slow, Err(ErrorCode::MalformedRequest));
        slow_down(&mut replica, room, 30).unwrap();
        pin(&mut replica, room).unwrap();
    }
    let seconds =
        |replica: &Replica| ["hall", OF_STREAM].map(|room| slow_mode_s(&replica.rows, &id(room)));
    assert_eq!(seconds(&replica), [30, 30]);

    replica.at = LogTime(24 * 3_600_000);
    replica.tick(&[1]);
    assert_eq!(seconds(&replica), [0, 30]);
    assert_eq!(
        Vec::from_iter(pins(&replica.rows).into_iter().map(|pin| pin.room)),
        [id(OF_STREAM)]
    );

    act(&mut replica, OF_STREAM, LiveChatAction::End { epoch: None });
    assert_eq!(seconds(&replica), [0, 0]);
    assert_eq!(pins(&replica.rows), []);
}

#[test]
fn a_guests_name_is_kept_only_while_that_guest_is_restricted() {
    let mut replica = Replica::new(DOMAINS);
    open(&mut replica, "hall");
    let guest = GuestName { identity: "viewer-1".into(), name: "Eve".into() };
    let name = ChatModerationCommand::NameGuest { room: id("hall"), guest };
    assert_eq!(replica.apply::<ChatModeration>(&name).unwrap_err().code, ErrorCode::NotFound);

    let ban = Restriction { who: "viewer-1".into(), guest: true, out: true, until: LogTime(9_000) };
    act(&mut replica, "hall", LiveChatAction::Restrict(ban.clone()));
    replica.apply::<ChatModeration>(&name).unwrap();
    let listed = named_restrictions(&replica.rows, &id("hall"), replica.at);
    assert_eq!(listed, [(ban.clone(), Some("Eve".into()))]);
    assert_eq!(named_restrictions(&replica.rows, &id("hall"), ban.until), []);

    act(&mut replica, "hall", LiveChatAction::Restrict(Restriction { until: LogTime(0), ..ban }));
    assert_eq!(NAMES.get(&replica.rows, b"hall"), None);
}
