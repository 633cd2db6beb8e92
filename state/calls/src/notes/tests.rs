//! Tests of pinned notes.

use alloc::{format, string::ToString as _};

use proto::{error::ErrorCode, room::command::RoomAction, time::LogTime};
use state_machine::testing::Replica;
use state_registry::DOMAINS;

use super::{NOTES_MAX, NoteAction, NoteCommand, Notes, TEXT_BYTES_MAX, of_room};

fn pin(room: &str, id: &str, text: &str) -> NoteCommand {
    let action = NoteAction::Pin { text: text.into(), author: "host".into() };
    NoteCommand { room: room.into(), id: id.into(), action }
}

#[test]
fn notes_end_with_their_own_room() {
    let mut replica = Replica::new(DOMAINS);
    for room in ["hall", "hall 2"] {
        replica.open(room);
        replica.apply::<Notes>(&pin(room, "agenda", room)).unwrap();
    }
    replica.room("hall", RoomAction::Close).unwrap();
    assert_eq!(of_room(&replica.rows, &"hall".into()), []);
    assert_eq!(of_room(&replica.rows, &"hall 2".into())[0].text, "hall 2");
    let refused = replica.apply::<Notes>(&pin("hall", "agenda", "late"));
    assert_eq!(refused.unwrap_err().code, ErrorCode::RoomNotFound);
}

#[test]
fn a_repeated_pin_changes_nothing() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    let first = replica.apply::<Notes>(&pin("hall", "agenda", "budget"));
    replica.at = LogTime(5);
    assert_eq!(replica.apply::<Notes>(&pin("hall", "agenda", "budget")), first);
}

#[test]
fn a_full_room_takes_changes_but_no_further_note() {
    let mut replica = Replica::new(DOMAINS);
    replica.open("hall");
    let mut code =
        |id: &str, text: &str| replica.apply::<Notes>(&pin("hall", id, text)).err().map(|e| e.code);
    (0..NOTES_MAX).for_each(|id| assert_eq!(code(&id.to_string(), "text"), None));
    assert_eq!(code("more", "text"), Some(ErrorCode::TooMany));
    let longest = "x".repeat(TEXT_BYTES_MAX);
    assert_eq!(code("0", &longest), None);
    assert_eq!(code("0", &format!("{longest}x")), Some(ErrorCode::FieldLength));
    assert_eq!(code("0", ""), Some(ErrorCode::FieldLength));
}
