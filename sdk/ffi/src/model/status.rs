//! The connection, events, live chats and push notifications.

use sdk_client::{
    Notification as PushNotification, NotificationAction, NotificationCall,
    model::{
        Call, CallState, Connection, Content, EndReason, Event, Failure, LiveChat, LiveChatState,
        LiveMessage, Message, Priority, Status, WaitingChange,
    },
};

/// Where the client stands.
#[uniffi::remote(Record)]
pub struct Status {
    pub connection: Connection,
    pub synced: bool,
}

/// The state of the connection.
#[uniffi::remote(Enum)]
pub enum Connection {
    Connecting,
    Online,
    Offline,
    Suspended,
    Ended { reason: EndReason },
}

/// Why a client stopped connecting.
#[uniffi::remote(Enum)]
pub enum EndReason {
    LoggedOut,
    TokenRefused,
    WrongUser,
    Forbidden,
    Replaced,
}

/// Something that happens once.
#[uniffi::remote(Enum)]
pub enum Event {
    MessageReceived { message: Message },
    CallChanged { call: Call },
    SettingsRefused { conversation: String, failure: Failure },
    ChangeRefused { change: WaitingChange, failure: Failure },
}

/// The call of a conversation (docs/chat/calls.md).
#[uniffi::remote(Record)]
pub struct Call {
    pub conversation: String,
    pub seq: u64,
    pub caller: String,
    pub video: bool,
    pub state: CallState,
    pub ringing: bool,
}

/// How far a call has come.
#[uniffi::remote(Enum)]
pub enum CallState {
    Calling,
    Answered,
    Missed,
    Declined,
    Ended,
}

/// A live chat that the application shows.
#[uniffi::remote(Record)]
pub struct LiveChat {
    pub state: LiveChatState,
    pub messages: Vec<LiveMessage>,
    pub likes: u64,
    pub audience: u64,
    #[uniffi(default)]
    pub pinned: Option<LiveMessage>,
}

/// Whether the user is in a live chat.
#[uniffi::remote(Enum)]
pub enum LiveChatState {
    Joining,
    Joined,
    Ended,
    Removed,
    Refused { failure: Failure },
}

/// A message of a live chat.
#[uniffi::remote(Record)]
pub struct LiveMessage {
    pub offset: u64,
    pub sender: String,
    pub name: String,
    pub at: u64,
    pub content: Content,
    pub priority: Priority,
    pub guest: bool,
    pub system: bool,
    #[uniffi(default)]
    pub host: bool,
}

// `Notification` is taken on Android and iOS.
/// What a push notification says (docs/chat/push.md). Texts that the preview leaves out are empty.
#[uniffi::remote(Record)]
pub struct PushNotification {
    pub action: NotificationAction,
    pub event: String,
    pub tag: String,
    pub closed: Vec<String>,
    pub badge: Option<u64>,
    pub count: u64,
    pub title: String,
    pub body: String,
    pub conversation: String,
    pub seq: Option<u64>,
    pub sender: String,
    pub sender_name: String,
    pub avatar: String,
    pub group_name: String,
    pub text: String,
    pub call: Option<NotificationCall>,
    #[uniffi(default)]
    pub thread: Option<u64>,
    #[uniffi(default)]
    pub community: Option<String>,
    #[uniffi(default)]
    pub community_title: String,
}

/// What to do with a push notification.
#[uniffi::remote(Enum)]
pub enum NotificationAction {
    Alert,
    Replace,
    Ring,
    Withdraw,
    Badge,
    Unknown,
}

/// The call of a push notification.
#[uniffi::remote(Record)]
pub struct NotificationCall {
    pub id: String,
    pub video: bool,
    pub data: String,
}
