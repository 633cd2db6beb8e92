//! What the core asks its driver to do.

use std::collections::{BTreeSet, VecDeque};

use crate::{
    Error,
    ids::Cmid,
    model::Event,
    pb,
    record::{UploadRecord, Write},
};

/// Names a request of the application until its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// One thing to do.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Write these in one transaction. If that fails, drop the core and make a new one.
    Commit(Vec<Write>),
    /// These views may have changed.
    Changed(BTreeSet<Topic>),
    /// Get an access token, and call `handle_token` in any case.
    FetchToken {
        /// The last token was refused or is about to expire, so it must not be returned again.
        fresh: bool,
    },
    /// Open a socket with the subprotocol `stoa.im.v1.pb`, and call `handle_opened` or
    /// `handle_closed`.
    Connect,
    /// Write this to the socket, as one binary message.
    Frame(Box<pb::ClientFrame>),
    /// Drop the socket, and report nothing more of it.
    Disconnect,
    /// Upload the file that is kept under `cmid`, and call `handle_upload` with its outcome. If the
    /// server does not have the upload `upload.id` any more, begin another.
    Upload {
        /// Its message.
        cmid: Cmid,
        /// The file.
        upload: UploadRecord,
    },
    /// Stop an upload, and report nothing more of it.
    CancelUpload {
        /// Its message.
        cmid: Cmid,
    },
    /// Hand this to the caller of `request` or `change`.
    Response {
        /// What that call returned.
        id: RequestId,
        /// Never the body `Error`.
        result: Box<Result<pb::server_frame::Body, Error>>,
    },
    /// Hand this to the application's listeners.
    Event(Box<Event>),
}

/// A group of views.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    /// All views of the store.
    Everything,
    /// `ChatCore::status`.
    Status,
    /// The list of conversations, and the unread total.
    Conversations,
    /// One conversation: its state, its timelines with the outbox, and its threads.
    Messages(String),
    /// Friends, friend requests and blocks.
    Contacts,
    /// Profiles, and so every view that shows names.
    Profiles,
    /// Groups.
    Groups,
    /// Scheduled messages.
    Scheduled,
    /// The changes that wait.
    Changes,
    /// `ChatCore::presence`.
    Presence,
    /// `ChatCore::typing` of a conversation.
    Typing(String),
    /// `ChatCore::live_chat` of a room.
    LiveChat(String),
}

/// Outputs that wait. Writes come first, then the views they changed, and then all else.
#[derive(Debug, Default)]
pub(crate) struct OutputQueue {
    writes: Vec<Write>,
    topics: BTreeSet<Topic>,
    others: VecDeque<Output>,
}

impl OutputQueue {
    pub(crate) fn write(&mut self, write: Write) {
        self.topics.extend(write.topics());
        self.writes.push(write);
    }

    pub(crate) fn changed(&mut self, topic: Topic) {
        self.topics.insert(topic);
    }

    pub(crate) fn push(&mut self, output: Output) {
        self.others.push_back(output);
    }

    pub(crate) fn event(&mut self, event: Event) {
        self.push(Output::Event(Box::new(event)));
    }

    pub(crate) fn pop(&mut self) -> Option<Output> {
        if !self.writes.is_empty() {
            return Some(Output::Commit(std::mem::take(&mut self.writes)));
        }
        if !self.topics.is_empty() {
            return Some(Output::Changed(std::mem::take(&mut self.topics)));
        }
        self.others.pop_front()
    }
}
