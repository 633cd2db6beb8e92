//! The state of the connection, and events that no view holds.

use std::fmt;

use super::{Failure, Message, WaitingChange};
use crate::pb;

/// Where the client stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// The connection.
    pub connection: Connection,
    /// Whether it is online, and its lists have caught up with the server since it connected.
    pub synced: bool,
}

/// The state of the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Connection {
    /// An attempt is in progress.
    Connecting,
    /// It is connected.
    Online,
    /// It waits for its next attempt.
    Offline,
    /// The application has suspended the client.
    Suspended,
    /// It makes no further attempt until the application resumes it.
    Ended {
        /// Why it stopped.
        reason: EndReason,
    },
}

/// Why a client stopped connecting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndReason {
    /// The login has ended, so the user must log in again.
    LoggedOut,
    /// The server refused several fresh tokens in a row.
    TokenRefused,
    /// The token is of another user than the store.
    WrongUser,
    /// The account is disabled or deleted, or the token is not for chat.
    Forbidden,
    /// Another socket of this device, or a login on another device, took its place.
    Replaced,
}

/// Something that happens once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// Another user's message arrived while the client was connected. Use it for a sound; only the
    /// views and the new messages are complete, and they may get it a little later.
    MessageReceived {
        /// The message.
        message: Message,
    },
    /// The call of a conversation began, was answered or ended.
    CallChanged {
        /// The call.
        call: Call,
    },
    /// The server refused a change of a conversation's settings, which is undone.
    SettingsRefused {
        /// The conversation.
        conversation: String,
        /// The server's reason.
        failure: Failure,
    },
    /// A change failed after its call had returned. It is undone, but a scheduled message stays
    /// listed with its failure.
    ChangeRefused {
        /// The change.
        change: WaitingChange,
        /// Why it failed.
        failure: Failure,
    },
}

/// The call of a conversation (docs/chat/calls.md).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Its conversation.
    pub conversation: String,
    /// The sequence number of its message.
    pub seq: u64,
    /// Who began it.
    pub caller: String,
    /// Whether it has video.
    pub video: bool,
    /// How far it has come.
    pub state: CallState,
    /// Whether the device should ring.
    pub ringing: bool,
}

/// How far a call has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallState {
    /// Only the caller is in it.
    Calling,
    /// Somebody has answered.
    Answered,
    /// It is over, and nobody came.
    Missed,
    /// It is over, because the callee declined.
    Declined,
    /// It took place and is over.
    Ended,
}

impl fmt::Display for EndReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LoggedOut => "the login has ended",
            Self::TokenRefused => "the server refuses the tokens",
            Self::WrongUser => "the token is of another user",
            Self::Forbidden => "the account is disabled or deleted, or the token is not for chat",
            Self::Replaced => "another socket or login took its place",
        })
    }
}

impl From<pb::ChatCall> for Call {
    fn from(call: pb::ChatCall) -> Self {
        let state = match call.state() {
            pb::ChatCallState::Calling => CallState::Calling,
            pb::ChatCallState::Answered => CallState::Answered,
            pb::ChatCallState::Missed => CallState::Missed,
            pb::ChatCallState::Declined => CallState::Declined,
            pb::ChatCallState::Ended => CallState::Ended,
        };
        let pb::ChatCall { conversation, seq, caller, video, ringing, .. } = call;
        Self { conversation, seq, caller, video, state, ringing }
    }
}
