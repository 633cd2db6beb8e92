//! Notes pinned to a room: an agenda, a link, house rules. They end with the room.

#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    room::{self, event::EventKind},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain, Growth, Table, Transaction, check_length, key, rooms::announce};

/// Most notes of one room.
pub const NOTES_MAX: usize = 32;
/// The longest id.
pub const ID_BYTES_MAX: usize = 64;
/// The longest text. As JSON it still fits into one data message.
pub const TEXT_BYTES_MAX: usize = 2_048;
/// The longest author, as long as an identity.
const AUTHOR_BYTES_MAX: usize = 256;

/// By room and id.
const NOTES: Table<Note> = Table::of::<Notes>(0);

/// A pinned note.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Note {
    /// Chosen by the caller, unique in the room.
    pub id: String,
    /// Plain text.
    pub text: String,
    /// The identity that wrote the text; empty for a token without one.
    pub author: String,
    /// When it did.
    pub updated_at: LogTime,
}

/// A command about a note.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoteCommand {
    /// Its room, which must be open.
    pub room: RoomName,
    pub id: String,
    /// The change.
    pub action: NoteAction,
}

/// A change of a note.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoteAction {
    /// Pins it, or replaces its text. The same text again changes nothing.
    Pin { text: String, author: String },
    /// Removes it.
    Unpin,
}

/// The note domain.
pub struct Notes;

impl Domain for Notes {
    const TAG: u8 = 7;
    const TRACE_NAME: &'static str = "state::notes::Notes";
    type Command = NoteCommand;
    /// The note that was pinned or unpinned.
    type Output = Note;
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: NoteCommand) -> Result<Note, NodeError> {
        let NoteCommand { room, id, action } = command;
        if tx.state().rooms.room(&room).is_none() {
            return Err(room::Reject::RoomNotFound { room }.into());
        }
        check_length("id", &id, 1, ID_BYTES_MAX)?;
        match action {
            NoteAction::Pin { text, author } => {
                pin(tx, &room, Note { id, text, author, updated_at: tx.at })
            }
            NoteAction::Unpin => unpin(tx, &room, &id),
        }
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        for event in events.iter().filter(|event| matches!(event.kind, EventKind::RoomClosed(..))) {
            for note in of_room(tx, &event.room) {
                NOTES.remove(tx, &key(&[event.room.as_str(), &note.id]));
            }
        }
    }
}

impl Growth for NoteCommand {
    fn adds_data(&self) -> bool {
        match self.action {
            NoteAction::Pin { .. } => true,
            NoteAction::Unpin => false,
        }
    }
}

/// The notes of a room, by id.
#[must_use]
pub fn of_room(rows: &dyn View, room: &RoomName) -> Vec<Note> {
    let mut notes = NOTES.list(rows, &key(&[room.as_str()]), NOTES_MAX);
    notes.sort_by(|a, b| a.id.cmp(&b.id));
    notes
}

fn pin(tx: &mut Transaction<'_>, room: &RoomName, note: Note) -> Result<Note, NodeError> {
    check_length("text", &note.text, 1, TEXT_BYTES_MAX)?;
    check_length("author", &note.author, 0, AUTHOR_BYTES_MAX)?;
    let key = key(&[room.as_str(), &note.id]);
    match NOTES.get(tx, &key) {
        Some(old) if old.text == note.text => return Ok(old),
        None if of_room(tx, room).len() >= NOTES_MAX => {
            let message = format!("the room has {NOTES_MAX} notes already");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        Some(_) | None => {}
    }
    NOTES.put(tx, &key, &note);
    announce(tx, room, "note_pinned", "note", &note);
    Ok(note)
}

fn unpin(tx: &mut Transaction<'_>, room: &RoomName, id: &str) -> Result<Note, NodeError> {
    let key = key(&[room.as_str(), id]);
    let missing = || NodeError::new(ErrorCode::NotFound, format!("the room has no note {id:?}"));
    let note = NOTES.get(tx, &key).ok_or_else(missing)?;
    NOTES.remove(tx, &key);
    announce(tx, room, "note_unpinned", "note", &note);
    Ok(note)
}
