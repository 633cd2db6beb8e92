//! The runner's commands.

use serde::Deserialize;

/// One line of the input.
#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "camelCase")]
pub(crate) enum AdapterCommand {
    Open(Open),
    Close,
    LogOut,
    Suspend,
    Resume,
    NetworkChanged,
    State,
    Watch(Target),
    Unwatch(Target),
    Older(Target),
    MarkRead(Target),
    WatchThreads { conversation: String },
    WatchPresence { users: Vec<String> },
    JoinLive { room: String },
    Send(Send),
    SendFile { conversation: String, path: String, name: String },
    FetchFile { conversation: String, seq: u64, path: String },
    Search { words: String, conversation: Option<String> },
    Schedule { conversation: String, text: String, at: u64 },
    CreateGroup { name: String, members: Vec<String> },
    Resend { cmid: String },
    Discard { cmid: String },
    Edit { conversation: String, seq: u64, text: String },
    Recall { conversation: String, seq: u64 },
    Hide { conversation: String, seq: u64 },
    React { conversation: String, seq: u64, reaction: String, remove: Option<bool> },
    Pin { conversation: String, on: bool },
    Mute { conversation: String, on: bool },
    Draft { conversation: String, text: String },
    CancelScheduled { cmid: String },
    RequestFriend { user: String },
    AnswerFriend { user: String, accept: bool },
    SetPresence { status: String },
    SendLive { room: String, text: String },
    SetPushToken { provider: String, token: String },
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Open {
    pub(crate) folder: String,
    pub(crate) url: String,
    pub(crate) user: String,
    pub(crate) device: String,
    pub(crate) login: String,
    pub(crate) password: Option<String>,
    pub(crate) rows: u32,
    #[serde(default)]
    pub(crate) wait_for_rows: bool,
}

/// A timeline.
#[derive(Deserialize, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Target {
    pub(crate) conversation: String,
    pub(crate) thread: Option<u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Send {
    pub(crate) conversation: String,
    pub(crate) text: String,
    pub(crate) reply_to: Option<u64>,
    pub(crate) thread: Option<u64>,
    #[serde(default)]
    pub(crate) mentions: Vec<String>,
    #[serde(default)]
    pub(crate) wait_for_sent: bool,
}
