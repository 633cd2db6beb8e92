//! Pinned messages. The log has them, and every node knows all, so they need no sequencer.

use std::{collections::BTreeMap, sync::Arc};

use proto::im::LiveChatId;

use super::LiveChats;
use crate::wire::pb;

impl LiveChats {
    /// Sets a chat's pinned message, and tells its members here.
    pub fn set_pin(&mut self, room: &LiveChatId, message: Option<pb::LiveMessage>) {
        let message = message.map(Arc::new);
        match &message {
            Some(message) => self.pins.insert(room.clone(), Arc::clone(message)),
            None => self.pins.remove(room),
        };
        if let Some(edge) = self.edges.get_mut(room) {
            edge.set_pin(room.as_str(), message);
        }
    }

    /// Replaces the pinned messages of all chats.
    pub fn set_pins(&mut self, all: BTreeMap<LiveChatId, pb::LiveMessage>) {
        let ended = self.pins.keys().filter(|room| !all.contains_key(*room));
        let ended: Vec<LiveChatId> = ended.cloned().collect();
        for room in &ended {
            self.set_pin(room, None);
        }
        for (room, message) in all {
            self.set_pin(&room, Some(message));
        }
    }
}
