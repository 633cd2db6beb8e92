//! Fan-out of log events to the sessions of the affected users.

use std::collections::BTreeSet;

use proto::im::{
    account::AccountState,
    id::{ConversationId, GroupId, Sequence, UserId},
};
use state_chat::{
    model::{
        conversation::Entity,
        event::{ChatEvent, GroupPart, SessionEnd},
        message::{Body as MessageBody, Message},
    },
    to_wire,
};

use super::Hub;
use crate::{
    resume_buffer::{Close, ResumeBuffer},
    send_queue::QueueItem,
    wire::{
        Encoded,
        pb::{self, server_frame::Body},
    },
};

/// Names that a push about members holds at most.
const NAMED_MAX: usize = 100;

impl Hub {
    /// Delivers one event.
    pub fn handle_event(&mut self, event: &ChatEvent) {
        match event {
            ChatEvent::Message { conversation, message } => self.on_message(conversation, message),
            ChatEvent::MessageChanged { conversation, message } => {
                self.on_message_changed(conversation, message);
            }
            ChatEvent::MessagesChanged { conversation, messages } => {
                self.on_messages_changed(conversation, messages);
            }
            ChatEvent::Receipt { conversation, user, read, delivered } => {
                self.on_receipt(conversation, user, receipt(conversation, user, *read, *delivered));
            }
            ChatEvent::ThreadRead { conversation, user, root, thread_read, read, delivered } => {
                let cursors = receipt(conversation, user, *read, *delivered);
                let receipt = pb::Receipt { thread: root.0, thread_read: thread_read.0, ..cursors };
                self.on_receipt(conversation, user, receipt);
            }
            ChatEvent::Changed { user, user_seq, entity } => {
                if matches!(entity, Entity::Block(_)) {
                    self.blocks.forget(user);
                }
                let (entity, id, _) = to_wire::entity(entity);
                let changed = pb::Changed { user_seq: user_seq.0, entity: entity.into(), id };
                let mut frame = Encoded::new(Body::Changed(changed));
                self.notify(user, &mut frame, |frame| QueueItem::Change(frame, *user_seq));
            }
            ChatEvent::SessionEnded { user, session, reason, .. } => {
                let close = end(*reason);
                self.close_where(user, close, |resume_buffer| {
                    resume_buffer.owner.login == Some(*session)
                });
            }
            ChatEvent::AccountChanged { user, state, epoch } => {
                self.on_account(user, *state, *epoch);
            }
            ChatEvent::Joined { group, users } => self.on_joined(group, users),
            ChatEvent::Left { group, users, by } => self.on_left(group, users, by.as_ref()),
            ChatEvent::GroupChanged { group, part, version, user, key } => {
                self.notify_group(
                    group,
                    Body::GroupChanged(pb::GroupChanged {
                        group: group.to_string(),
                        part: part_of(*part).into(),
                        version: *version,
                        user: user.as_ref().map(ToString::to_string).unwrap_or_default(),
                        key: key.clone().unwrap_or_default(),
                    }),
                );
            }
            ChatEvent::Dismissed { group } => self.on_dismissed(group),
            ChatEvent::Trimmed { conversation, first } => {
                let trimmed =
                    pb::Trimmed { conversation: conversation.to_string(), first: first.0 };
                self.fan_out(conversation, Body::Trimmed(trimmed), &QueueItem::Receipt);
            }
            ChatEvent::ProfileChanged { user, version } => self.on_profile_changed(user, *version),
            // Their user gets a `Changed` too.
            ChatEvent::Scheduled { .. }
            | ChatEvent::ScheduleFailed { .. }
            | ChatEvent::Unscheduled { .. }
            | ChatEvent::ThreadCursorEvicted => {}
            ChatEvent::RequestKeyEvicted => {}
            // Live chats are not the hub's.
            ChatEvent::Configured | ChatEvent::LiveHeld { .. } | ChatEvent::LiveEnded { .. } => {}
        }
    }

    /// Tells the members of a conversation about its call, which rings for `ringing`. Nobody learns
    /// for whom else it rings, since that would reveal blocks.
    pub fn notify_call(
        &self,
        conversation: &ConversationId,
        call: pb::ChatCall,
        ringing: &BTreeSet<UserId>,
    ) {
        let mut loud = Encoded::new(Body::Call(pb::ChatCall { ringing: true, ..call.clone() }));
        let mut silent = Encoded::new(Body::Call(call));

        let pair = conversation.pair().into_iter().flat_map(|pair| [pair.low(), pair.high()]);
        let group = conversation.group().and_then(|group| self.groups.get(group));
        for name in pair.chain(group.into_iter().flatten()) {
            let frame = if ringing.contains(name) { &mut loud } else { &mut silent };
            self.notify(name, frame, QueueItem::Call);
        }
    }

    fn on_receipt(&self, conversation: &ConversationId, reader: &UserId, receipt: pb::Receipt) {
        let mut frame = Encoded::new(Body::Receipt(receipt));
        for member in self.activity_recipients(reader, conversation) {
            self.notify(member, &mut frame, QueueItem::Receipt);
        }
    }

    /// Every node sees every message, and most have no recipient for it.
    fn on_message(&self, conversation: &ConversationId, message: &Message) {
        let body = |shown| {
            Body::Message(pb::MessagePush {
                conversation: conversation.into(),
                message: Some(shown),
                sender_read: message.sender_read.map(|read| read.0),
            })
        };
        let item = |frame| QueueItem::Message(frame, conversation.clone(), message.seq);
        self.push_message(conversation, message, &body, &item);
    }

    /// Members who joined after the message may not be allowed to see it, and the hub does not know
    /// which they are. Groups therefore get only a hint, and each member fetches what it may see.
    fn on_message_changed(&self, conversation: &ConversationId, message: &Message) {
        let item = |frame| QueueItem::MessageChanged(frame, conversation.clone(), message.seq);
        match conversation {
            ConversationId::Private(_) => {
                let body = |shown| {
                    Body::MessageChanged(pb::MessagePush {
                        conversation: conversation.to_string(),
                        message: Some(shown),
                        sender_read: None,
                    })
                };
                self.push_message(conversation, message, &body, &item);
            }
            ConversationId::Group(_) => {
                let hint = Body::Hint(pb::Hint {
                    conversation: conversation.to_string(),
                    head: message.seq.0,
                    changed: true,
                });
                self.fan_out(conversation, hint, &item);
            }
        }
    }

    fn on_messages_changed(&self, conversation: &ConversationId, messages: &[Message]) {
        let Some(last) = messages.iter().map(|message| message.seq).max() else { return };
        let hint = pb::Hint { conversation: conversation.to_string(), head: last.0, changed: true };
        let item = |frame| QueueItem::MessageChanged(frame, conversation.clone(), last);
        self.fan_out(conversation, Body::Hint(hint), &item);
    }

    /// Encodes a message once, or with files once for the sessions whose links have the same
    /// makers.
    fn push_message(
        &self,
        conversation: &ConversationId,
        message: &Message,
        body: &dyn Fn(pb::Message) -> Body,
        item: &dyn Fn(bytes::Bytes) -> QueueItem,
    ) {
        let has_files =
            matches!(&message.body, MessageBody::Content(it) if it.files().next().is_some());
        let links = self.links.as_ref().filter(|_| has_files);
        let (mut for_all, mut by_makers) = (None, Vec::new());

        let pair = conversation.pair().into_iter().flat_map(|pair| [pair.low(), pair.high()]);
        let group = conversation.group().and_then(|group| self.groups.get(group));
        for session in pair.chain(group.into_iter().flatten()).flat_map(|name| self.sessions(name))
        {
            let Some(links) = links else {
                let push =
                    for_all.get_or_insert_with(|| Encoded::new(body(to_wire::message(message))));
                self.put(session, item(session.frame_of(push)));
                continue;
            };

            let makers = session.link_makers();
            if let Some((_, push)) = by_makers.iter_mut().find(|(known, _)| *known == makers) {
                self.put(session, item(session.frame_of(push)));
            } else {
                let mut shown = to_wire::message(message);
                links.ending_with(&makers).add_to_message(&mut shown);
                let mut push = Encoded::new(body(shown));
                self.put(session, item(session.frame_of(&mut push)));
                by_makers.push((makers, push));
            }
        }
    }

    /// As with presence, those whom a block parts from the user are not told.
    fn on_profile_changed(&self, name: &UserId, version: u64) {
        let Some(watchers) = self.watchers.get(name) else { return };
        let changed = pb::ProfileChanged { user: name.to_string(), version };
        let mut frame = Encoded::new(Body::ProfileChanged(changed));

        let watchers = watchers.iter().filter_map(|watcher| self.users.get(watcher));
        for watcher in watchers.filter(|watcher| !watcher.blockers.contains(name)) {
            self.enqueue(watcher, &mut frame, QueueItem::Receipt);
        }
    }

    fn on_account(&self, name: &UserId, state: AccountState, epoch: u32) {
        match state {
            AccountState::Active => {
                let close = Close::Unauthorized(proto::error::ErrorCode::SessionEnded);
                let old = |resume_buffer: &ResumeBuffer| {
                    resume_buffer.owner.epoch.is_some_and(|own| own < epoch)
                };
                self.close_where(name, close, old);
            }
            AccountState::Disabled => {
                let close = Close::Forbidden(proto::error::ErrorCode::AccountDisabled);
                self.close_where(name, close, |_| true);
            }
            AccountState::Deleted => {
                let close = Close::Forbidden(proto::error::ErrorCode::AccountNotFound);
                self.close_where(name, close, |_| true);
            }
        }
    }

    fn on_joined(&mut self, group: &GroupId, users: &[UserId]) {
        for name in users {
            self.set_member(name, group, true);
        }
        let joined = users.iter().take(NAMED_MAX).map(ToString::to_string).collect();
        let group_name = group.to_string();
        let changed = pb::MembersChanged { group: group_name, joined, ..Default::default() };
        self.notify_group(group, Body::MembersChanged(changed));
    }

    fn on_left(&mut self, group: &GroupId, users: &[UserId], by: Option<&UserId>) {
        let left = users.iter().take(NAMED_MAX).map(ToString::to_string).collect();
        let by = by.map(ToString::to_string).unwrap_or_default();
        let group_name = group.to_string();
        let changed = pb::MembersChanged { group: group_name, left, by, joined: Vec::new() };
        self.notify_group(group, Body::MembersChanged(changed));
        for name in users {
            self.set_member(name, group, false);
        }
    }

    fn on_dismissed(&mut self, group: &GroupId) {
        let part = pb::GroupPart::Dismissed.into();
        let changed = pb::GroupChanged { group: group.to_string(), part, ..Default::default() };
        self.notify_group(group, Body::GroupChanged(changed));
        let members = self.groups.remove(group).unwrap_or_default();
        for name in &members {
            if let Some(user) = self.users.get_mut(name) {
                user.groups.remove(group);
            }
        }
        for meanwhile in self.users.values_mut().filter_map(|user| user.loading.as_mut()) {
            meanwhile.insert(group.clone(), false);
        }
    }

    fn set_member(&mut self, name: &UserId, group: &GroupId, is_member: bool) {
        let Some(user) = self.users.get_mut(name) else { return };
        if let Some(meanwhile) = &mut user.loading {
            meanwhile.insert(group.clone(), is_member);
        }
        if is_member {
            user.groups.insert(group.clone());
            self.groups.entry(group.clone()).or_default().insert(name.clone());
            return;
        }
        user.groups.remove(group);
        if let Some(members) = self.groups.get_mut(group) {
            members.remove(name);
            if members.is_empty() {
                self.groups.remove(group);
            }
        }
    }

    fn notify_group(&self, group: &GroupId, body: Body) {
        self.fan_out(&ConversationId::Group(group.clone()), body, &QueueItem::Receipt);
    }

    fn fan_out(
        &self,
        conversation: &ConversationId,
        body: Body,
        item: &dyn Fn(bytes::Bytes) -> QueueItem,
    ) {
        let mut frame = Encoded::new(body);
        match conversation {
            ConversationId::Private(pair) => {
                for name in [pair.low(), pair.high()] {
                    self.notify(name, &mut frame, item);
                }
            }
            ConversationId::Group(group) => {
                for name in self.groups.get(group).into_iter().flatten() {
                    self.notify(name, &mut frame, item);
                }
            }
        }
    }

    fn close_where(&self, name: &UserId, close: Close, which: impl Fn(&ResumeBuffer) -> bool) {
        for resume_buffer in self.users.get(name).into_iter().flat_map(|user| &user.sessions) {
            if which(resume_buffer) {
                resume_buffer.close(close);
            }
        }
    }
}

fn receipt(
    conversation: &ConversationId,
    user: &UserId,
    read: Sequence,
    delivered: Sequence,
) -> pb::Receipt {
    pb::Receipt {
        conversation: conversation.to_string(),
        user: user.to_string(),
        read: read.0,
        delivered: delivered.0,
        ..pb::Receipt::default()
    }
}

const fn end(reason: SessionEnd) -> Close {
    use proto::error::ErrorCode;
    match reason {
        SessionEnd::Replaced => Close::Replaced,
        SessionEnd::LoggedOut | SessionEnd::Revoked | SessionEnd::Reused => {
            Close::Unauthorized(ErrorCode::SessionEnded)
        }
        SessionEnd::Disabled => Close::Forbidden(ErrorCode::AccountDisabled),
        SessionEnd::Deleted => Close::Forbidden(ErrorCode::AccountNotFound),
    }
}

const fn part_of(part: GroupPart) -> pb::GroupPart {
    match part {
        GroupPart::Info => pb::GroupPart::Info,
        GroupPart::Members => pb::GroupPart::Members,
        GroupPart::Bans => pb::GroupPart::Bans,
        GroupPart::Requests => pb::GroupPart::Requests,
        GroupPart::Attributes => pb::GroupPart::Attributes,
        GroupPart::Counters => pb::GroupPart::Counters,
        GroupPart::Pins => pb::GroupPart::Pins,
    }
}
