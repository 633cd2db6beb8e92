//! Live chats: joining them on every socket, and putting their batches in order.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    ChatCore, Interests, Topic,
    dispatch::{Lane, Purpose, RequestError, RequestResult},
    link::{RateClass, Urgency},
    model::{Content, LiveChat, LiveChatState, LiveMessage},
    output::OutputQueue,
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
};

/// As many as the server hands to those who join.
const MESSAGES_MAX: usize = 200;

/// The live chats that the application shows.
#[derive(Debug, Default)]
pub(crate) struct LiveChats {
    rooms: BTreeMap<String, Room>,
    /// Those that it has closed, and that the server may still send.
    to_leave: BTreeSet<String>,
}

#[derive(Debug, Default)]
struct Room {
    epoch: u64,
    /// The application's last token. It outlasts its view, because older ones expire first.
    token: String,
    view: LiveChat,
}

impl LiveChats {
    pub(crate) fn keep_only(&mut self, interests: &Interests) {
        let is_closed = |room: &String, _: &mut Room| !interests.live_chats.contains_key(room);
        self.to_leave.extend(self.rooms.extract_if(.., is_closed).map(|(room, _)| room));

        for room in interests.live_chats.keys() {
            self.to_leave.remove(room);
            self.rooms.entry(room.clone()).or_default();
        }
    }

    pub(crate) fn on_disconnected(&mut self, out: &mut OutputQueue) {
        for (name, room) in &mut self.rooms {
            if room.view.state == LiveChatState::Joined {
                room.view.state = LiveChatState::Joining;
                out.changed(Topic::LiveChat(name.clone()));
            }
        }
    }

    pub(crate) fn on_batch(&mut self, batch: pb::LiveBatch, out: &mut OutputQueue) {
        let found = self.rooms.get_mut(&batch.room);
        let Some(Room { epoch, view, .. }) = found.filter(|room| batch.epoch >= room.epoch) else {
            return;
        };

        if batch.epoch > *epoch {
            *epoch = batch.epoch;
            view.messages.clear();
            view.likes = 0;
        }
        if batch.pinned.is_some() || batch.unpinned {
            view.pinned = batch.pinned.map(Into::into);
        }

        // An urgent batch overtakes others.
        view.likes = view.likes.max(batch.likes);
        view.audience = batch.audience;
        view.messages.extend(batch.messages.into_iter().map(Into::into));
        view.messages.sort_by_key(|message| message.offset);
        view.messages.dedup_by_key(|message| message.offset);
        remove_deleted(&mut view.messages);
        view.messages.drain(..view.messages.len().saturating_sub(MESSAGES_MAX));
        out.changed(Topic::LiveChat(batch.room));
    }

    pub(crate) fn set_state(&mut self, room: &str, state: LiveChatState, out: &mut OutputQueue) {
        if let Some(known) = self.rooms.get_mut(room) {
            known.view.state = state;
            out.changed(Topic::LiveChat(room.to_owned()));
        }
    }
}

/// Removes the messages that a moderator's later deletion names.
fn remove_deleted(messages: &mut Vec<LiveMessage>) {
    let deletion_of = |message: &LiveMessage| match &message.content {
        Content::Custom { kind, data, .. } if message.system && kind == "stoa.deleted" => {
            let fields: serde_json::Value = serde_json::from_slice(data).ok()?;
            let who = fields.get("who")?.as_str()?.to_owned();
            Some((
                message.offset,
                who,
                fields.get("guest")?.as_bool()?,
                fields.get("at")?.as_u64()?,
            ))
        }
        _ => None,
    };
    let deletions: Vec<_> = messages.iter().filter_map(deletion_of).collect();
    for (offset, who, guest, at) in deletions {
        messages.retain(|message| {
            let is_of_sender = !message.system && message.sender == who && message.guest == guest;
            !(is_of_sender && message.offset < offset && (at == 0 || at == message.at))
        });
    }
}

impl ChatCore {
    /// A live chat in [`Interests::live_chats`].
    #[must_use]
    pub fn live_chat(&self, room: &str) -> Option<&LiveChat> {
        self.live_chats.rooms.get(room).map(|room| &room.view)
    }

    pub(crate) fn is_joining_live_chat(&self, room: &str) -> bool {
        self.live_chat(room).is_some_and(|chat| chat.state == LiveChatState::Joining)
    }

    /// Joins again where a view has brought a token that none had `before`.
    pub(crate) fn adopt_live_chat_tokens(&mut self, before: &Interests) {
        for (name, tokens) in &self.interests.live_chats {
            let known = before.live_chats.get(name).map_or(&[][..], Vec::as_slice);
            let newest = tokens.iter().rfind(|token| !token.is_empty() && !known.contains(token));
            let Some((token, room)) = newest.zip(self.live_chats.rooms.get_mut(name)) else {
                continue;
            };

            room.token.clone_from(token);
            self.live_chats.set_state(name, LiveChatState::Joining, &mut self.out);
            // The answer to an older token says nothing about this one.
            let lane = Lane::LiveChat(name.clone());
            self.dispatcher.ignore_responses(|other| *other == lane);
        }
    }

    pub(crate) fn dispatch_live_chats(&mut self) {
        // Leaving comes first, because a session may be in only a few.
        for room in self.live_chats.to_leave.clone() {
            let lane = Lane::LiveChat(room.clone());
            if self.may_start(&lane, RateClass::Other, Urgency::Foreground) {
                self.live_chats.to_leave.remove(&room);
                self.start(lane, Request::LiveLeave(pb::LiveLeave { room }), Purpose::None);
            }
        }

        let rooms = self.live_chats.rooms.iter();
        let tokens: Vec<_> = rooms.map(|(name, room)| (name.clone(), room.token.clone())).collect();
        for (room, token) in tokens {
            let lane = Lane::LiveChat(room.clone());
            if self.is_joining_live_chat(&room)
                && self.may_start(&lane, RateClass::Other, Urgency::Foreground)
            {
                let request = Request::LiveJoin(pb::LiveJoin { room: room.clone(), token });
                self.start(lane, request, Purpose::LiveJoin(room));
            }
        }
    }

    pub(crate) fn on_live_joined(&mut self, room: &str, result: RequestResult) {
        match result {
            Ok(Response::LiveJoined(joined)) => {
                self.live_chats.set_state(room, LiveChatState::Joined, &mut self.out);
                let Some(state) = joined.state else { return };

                // It is the whole state, also if a back end has removed messages or the chat has
                // begun again with a lower epoch.
                if let Some(known) = self.live_chats.rooms.get_mut(room) {
                    let newest = state.messages.iter().map(|message| message.offset).max();
                    let is_same_epoch = known.epoch == state.epoch;
                    known.view.messages.retain(|own| is_same_epoch && Some(own.offset) > newest);
                    known.view.pinned = None;
                    known.epoch = known.epoch.min(state.epoch);
                }
                self.live_chats.on_batch(state, &mut self.out);
            }
            Err(RequestError::Refused(error)) => {
                self.dispatcher.end_pause(&Lane::LiveChat(room.to_owned()));
                let state = LiveChatState::Refused { failure: error.into() };
                self.live_chats.set_state(room, state, &mut self.out);
            }
            Ok(_) | Err(RequestError::Deferred | RequestError::Unknown) => {}
        }
    }
}
