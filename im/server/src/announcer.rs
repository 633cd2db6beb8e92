//! System messages to live chats.

use cluster_http::Error;
use im_core::{
    live_chat::{ANSWER_AFTER_MAX, LiveChatError},
    wire::pb,
};
use proto::{
    id::RoomName,
    im::{LiveChatAction, LiveChatId},
};
use serde_json::Value;
use state_chat::model::{ChatAction, ChatCommand};
use tokio::time::Instant;

use super::chat::Chat;

/// The live chats of rooms, as endpoints outside chat use them.
#[derive(Clone, Debug)]
pub struct Announcer(Option<Chat>);

impl Announcer {
    /// The live chats of a node; `None`: it has no chat.
    pub const fn new(chat: Option<Chat>) -> Self {
        Self(chat)
    }

    /// Whether each room has a live chat of its name.
    pub fn rooms_have_chat(&self) -> bool {
        self.0.as_ref().is_some_and(|chat| chat.config.live_in_calls)
    }

    /// Sends a machine-readable message to a room's live chat.
    ///
    /// # Errors
    /// The room can have no live chat, or its live chat does not take the message.
    pub async fn signal(&self, room: &RoomName, kind: &str, data: &Value) -> Result<(), Error> {
        let chat = self.0.as_ref().ok_or(Error::NotFound)?;
        let room = LiveChatId::try_from(room.as_str());
        let room = room.map_err(|_| Error::Malformed("room is not a name"))?;
        let data = data.to_string().into_bytes().into();
        let custom = pb::Custom { kind: kind.to_owned(), data, ..Default::default() };
        let content = pb::Content { kind: Some(pb::content::Kind::Custom(custom)) };
        announce(chat, &room, pb::Priority::High, content).await.map(drop)
    }

    /// Ends a room's live chat for all its members, if there is one.
    ///
    /// # Errors
    /// The room can have no live chat, or the log is unavailable.
    pub async fn end(&self, room: &RoomName) -> Result<(), Error> {
        let Some(chat) = &self.0 else { return Ok(()) };
        let room = LiveChatId::try_from(room.as_str());
        let room = room.map_err(|_| Error::Malformed("room is not a name"))?;
        let action = ChatAction::Live { room, action: LiveChatAction::End { epoch: None } };
        chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await.map(drop)
    }
}

/// Sends a system message to a live chat.
pub(crate) async fn announce(
    chat: &Chat,
    room: &LiveChatId,
    priority: pb::Priority,
    content: pb::Content,
) -> Result<pb::LiveSent, Error> {
    chat.announce_message(room, chat.system_message(priority, content)).await
}

impl Chat {
    /// A message of the back end, dated now.
    pub(crate) fn system_message(
        &self,
        priority: pb::Priority,
        content: pb::Content,
    ) -> pb::LiveMessage {
        pb::LiveMessage {
            at: self.shared.clock.now().0,
            priority: priority.into(),
            content: Some(content),
            ..pb::LiveMessage::default()
        }
    }

    /// Sends a [`Self::system_message`].
    pub(crate) async fn announce_message(
        &self,
        room: &LiveChatId,
        message: pb::LiveMessage,
    ) -> Result<pb::LiveSent, Error> {
        let (back, sent) = tokio::sync::oneshot::channel();
        self.live(|live| live.announce(Instant::now(), room, message, back));
        Ok(match tokio::time::timeout(ANSWER_AFTER_MAX * 2, sent).await {
            Ok(Ok(sent)) => sent,
            Ok(Err(_)) | Err(_) => Err(LiveChatError::Unknown),
        }?)
    }
}
