//! What the screens show, as the runner reads it.

use sdk_client::{
    View,
    model::{
        Connection, Content, Conversation, EndReason, LiveChat, Message, Mute, SendState,
        ThreadList, Timeline,
    },
};
use serde_json::{Map, Value, json};

use crate::app::App;

impl App {
    pub(crate) fn state(&self) -> Value {
        let status = self.status.current();
        let list = self.conversations.current();
        let contacts = self.contacts.current();

        let timelines = self.timelines.values().map(|view| timeline(&view.current()));
        let friends = contacts.friends.into_iter().map(|friend| friend.user);
        let requests = contacts.incoming_requests.into_iter().map(|request| request.user);
        let scheduled = self.scheduled.current().into_iter().map(|message| {
            let text = message.content.plain_text();
            json!({ "conversation": message.conversation, "cmid": message.id, "text": text })
        });
        let presence = self.presence.iter().flat_map(View::current).map(|presence| {
            (presence.user, format!("{:?}", presence.status).to_lowercase().into())
        });
        let live = self.live_chats.iter().map(|(room, view)| (room.clone(), live(&view.current())));
        let pinned =
            self.live_chats.iter().map(|(room, view)| (room.clone(), pin(&view.current())));

        json!({
            "connection": connection(status.connection),
            "synced": status.synced,
            "unread": list.unread.messages,
            "conversations": list.conversations.iter().map(conversation).collect::<Value>(),
            "timelines": timelines.collect::<Value>(),
            "threads": self.threads.as_ref().map(|view| threads(&view.current())),
            "friends": friends.collect::<Value>(),
            "friendRequests": requests.collect::<Value>(),
            "scheduled": scheduled.collect::<Value>(),
            "presence": presence.collect::<Map<_, _>>(),
            "live": live.collect::<Map<_, _>>(),
            "livePinned": pinned.collect::<Map<_, _>>(),
        })
    }
}

const fn connection(connection: Connection) -> &'static str {
    match connection {
        Connection::Connecting | Connection::Offline => "connecting",
        Connection::Online => "online",
        Connection::Suspended => "suspended",
        Connection::Ended { reason: EndReason::Replaced } => "replaced",
        Connection::Ended { .. } => "ended",
    }
}

fn conversation(row: &Conversation) -> Value {
    json!({
        "id": row.id,
        "title": row.title,
        "unread": row.unread,
        "threadUnread": row.thread_unread,
        "mentioned": row.mentioned,
        "pinned": row.pinned,
        "muted": row.mute != Mute::Off,
        "draft": row.draft,
        "last": row.last.as_ref().map(|last| last.content.plain_text()),
        "peerRead": row.peer_read,
        "peerDelivered": row.peer_delivered,
    })
}

fn timeline(timeline: &Timeline) -> Value {
    let messages: Value = timeline.messages.iter().map(message).collect();
    json!({ "conversation": timeline.conversation, "thread": timeline.thread, "messages": messages })
}

fn message(message: &Message) -> Value {
    let (status, error) = match &message.state {
        SendState::Sent => ("sent", None),
        SendState::Uploading { .. } | SendState::Sending => ("pending", None),
        SendState::Failed { failure } => ("failed", Some(&failure.name)),
    };
    let kind = match &message.content {
        Content::Text { .. } => "text",
        Content::Notice { .. } => "tip",
        Content::Recalled { .. } => "recalled",
        content if content.attachment().is_some() => "file",
        _ => "unknown",
    };
    let reactions = || message.reactions.iter();
    let counts = reactions().map(|reaction| (reaction.text.clone(), reaction.count.into()));
    let own = reactions().filter(|reaction| reaction.own).map(|reaction| reaction.text.clone());

    json!({
        "status": status,
        "error": error,
        "seq": message.seq,
        "cmid": message.id,
        "sender": message.sender,
        "kind": kind,
        "text": message.content.plain_text(),
        "edited": message.edited_at.is_some(),
        "replyTo": message.options.reply_to,
        "reactions": counts.collect::<Map<_, _>>(),
        "ownReactions": own.collect::<Value>(),
        "replies": message.thread.as_ref().map(|thread| thread.replies),
    })
}

fn threads(list: &ThreadList) -> Value {
    let rows = list.threads.iter().map(|thread| {
        json!({
            "conversation": list.conversation,
            "root": thread.root,
            "replies": thread.summary.replies,
            "unread": thread.summary.unread,
            "following": thread.summary.following,
        })
    });
    rows.collect()
}

fn pin(chat: &LiveChat) -> Value {
    json!(chat.pinned.as_ref().map(|message| message.content.plain_text()))
}

fn live(chat: &LiveChat) -> Value {
    let rows = chat
        .messages
        .iter()
        .map(|message| json!({ "sender": message.sender, "text": message.content.plain_text() }));
    rows.collect()
}
