//! How pushes and the user's changes move a conversation on, by the server's own rules.

use crate::{model::Viewer, pb, record::ConversationRecord};

/// Something that happened to a conversation. It changes nothing in a state that already has it.
#[derive(Clone, Debug)]
pub(crate) enum Update {
    /// A new message, and its sender's read cursor after it.
    Message { message: Box<pb::Message>, sender_read: u64 },
    /// There are messages up to here.
    Head(u64),
    /// The user's cursors.
    OwnCursors { read: u64, delivered: u64 },
    /// The peer's cursors.
    PeerCursors { read: u64, delivered: u64 },
    /// The user cannot see the messages before this one.
    FirstVisible(u64),
    /// The user's settings.
    Settings(pb::ConversationSet),
}

impl Update {
    pub(crate) const fn read(seq: u64) -> Self {
        Self::OwnCursors { read: seq, delivered: seq }
    }

    pub(super) fn apply(&self, viewer: &Viewer, record: &mut ConversationRecord) {
        let user = &viewer.user;
        let counts_unread = record.counts_unread;
        let state = &mut record.state;
        match self {
            Self::Message { message, sender_read } if message.seq > state.head => {
                let counts = counts_unread && !viewer.ignores(&state.id, &message.sender);
                append(state, user, counts, message);
                move_senders_cursors(state, user, message, *sender_read);
            }
            Self::Message { .. } => {}
            Self::Head(head) => state.head = state.head.max(*head),
            Self::OwnCursors { read, delivered } => move_cursors(state, *read, *delivered),
            Self::PeerCursors { read, delivered } => {
                state.peer_read = state.peer_read.max(*read);
                state.peer_delivered = state.peer_delivered.max(*delivered);
            }
            Self::FirstVisible(first) => {
                state.first_visible = state.first_visible.max(*first);
                state.last.take_if(|last| last.seq < *first);
            }
            Self::Settings(change) => change_settings(state, change),
        }
    }
}

/// The root of the thread in which a message is a reply.
pub(crate) fn thread_of(message: &pb::Message) -> Option<u64> {
    message.options.as_ref().and_then(|options| options.thread)
}

/// Whether a message is unread for those who did not send it, where anything is.
fn may_count(message: &pb::Message) -> bool {
    let is_exempt = |options: &pb::Options| options.no_unread || options.thread.is_some();
    !message.sender.is_empty() && !message.options.as_ref().is_some_and(is_exempt)
}

fn append(state: &mut pb::Conversation, user: &str, counts_unread: bool, message: &pb::Message) {
    state.head = message.seq;
    state.last = Some(message.clone());
    state.active_at = state.active_at.max(message.at);
    state.listed = true;

    let is_unread = message.sender != user && message.seq > state.read;
    if is_unread && counts_unread && may_count(message) {
        state.unread += 1;
    }
}

/// Sending reads what the sender had seen, but a reply only in its thread.
fn move_senders_cursors(
    state: &mut pb::Conversation,
    user: &str,
    message: &pb::Message,
    read: u64,
) {
    if thread_of(message).is_some() {
        return;
    }

    if message.sender == user {
        move_cursors(state, read, read);
    } else if state.id.starts_with("c:") {
        state.peer_read = state.peer_read.max(read);
        state.peer_delivered = state.peer_delivered.max(read);
    }
}

/// Only the server can count what is left after a part was read. Its sync follows.
fn move_cursors(state: &mut pb::Conversation, read: u64, delivered: u64) {
    state.read = state.read.max(read);
    state.delivered = state.delivered.max(delivered);
    if state.read >= state.head {
        state.unread = 0;
        state.mentioned = false;
    }
}

fn change_settings(state: &mut pb::Conversation, change: &pb::ConversationSet) {
    state.pinned = change.pinned.unwrap_or(state.pinned);
    state.muted_until = change.muted_until.unwrap_or(state.muted_until);
    state.marks = change.marks.unwrap_or(state.marks);
    if let Some(draft) = &change.draft {
        state.draft.clone_from(draft);
    }
    if let Some(folders) = &change.folders {
        state.folders.clone_from(&folders.names);
    }
}
