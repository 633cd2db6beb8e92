//! Messages as a back end sees them: the JSON of the REST API, with links to their files.

use im_core::{links::Links, wire::pb};
use im_server::Chat;
use proto::{
    im::{ClientKey, Sequence},
    store::View,
    time::LogTime,
};
use serde_json::{Value, json};
use state_chat::{
    files,
    model::{Body, Content, Message, MessageOptions},
    to_wire,
};

/// Converts messages. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Wire {
    links: Links,
}

impl Wire {
    pub(crate) fn new(chat: &Chat) -> Self {
        Self { links: chat.links.clone() }
    }

    /// A message of the rows that are being read.
    pub(crate) fn stored(&self, rows: &dyn View, message: &Message) -> pb::Message {
        let named: Vec<_> = match &message.body {
            Body::Content(content) => files::named_in(content).collect(),
            Body::Gone { .. } => Vec::new(),
        };
        Self { links: self.links.while_reading(rows, &named) }.message(message)
    }

    fn message(&self, message: &Message) -> pb::Message {
        let mut message = to_wire::message(message);
        self.links.add_to_message(&mut message);
        message
    }

    /// The content and options of a message that is yet to be stored.
    pub(crate) fn draft(&self, content: &Content, options: &MessageOptions) -> pb::Message {
        self.message(&Message {
            seq: Sequence(0),
            at: LogTime(0),
            sender: None,
            key: ClientKey::default(),
            body: Body::Content(content.clone()),
            options: options.clone(),
            counted: 0,
            revision: 0,
            edits: 0,
            edited_at: None,
            reactions: Default::default(),
            pinned: false,
            thread: None,
            own_reactions: Vec::new(),
            sender_read: None,
        })
    }
}

/// A client's key as messages show it.
pub(crate) fn cmid(key: ClientKey) -> Value {
    let message = json!(pb::Message { cmid: key.0.to_vec().into(), ..pb::Message::default() });
    message.get("cmid").cloned().unwrap_or_default()
}
