//! What the server sends unasked.

use crate::{
    ChatCore, ThreadId,
    conversations::{Update, thread_of},
    ids,
    model::{Event, LiveChatState},
    pb,
    pb::server_frame::Body as Push,
};

impl ChatCore {
    pub(crate) fn on_push(&mut self, push: Push) {
        match push {
            Push::Message(pb::MessagePush {
                conversation,
                message: Some(message),
                sender_read,
            }) => {
                // A server that says nothing of the sender's cursor has moved it.
                let sender_read = sender_read.unwrap_or(message.seq);
                self.on_message(&conversation, message, sender_read);
            }
            // It lacks the user's own reactions, and may be of a message that the user has hidden.
            // So it is taken as the hint that groups get.
            Push::MessageChanged(pb::MessagePush {
                conversation, message: Some(message), ..
            }) => {
                self.on_hint(&conversation, message.seq, true);
            }
            Push::Hint(hint) => self.on_hint(&hint.conversation, hint.head, hint.changed),
            Push::Receipt(receipt) => self.on_receipt(&receipt),
            Push::Changed(_) => self.sync.request_sync(),
            Push::ProfileChanged(changed) => {
                self.people.refetch_profile(&changed.user);
                self.sync.request_sync();
            }
            Push::Trimmed(pb::Trimmed { conversation, first }) => {
                self.update(&conversation, Update::FirstVisible(first));
                self.conversations.mark_stale(&conversation);
            }
            Push::GroupChanged(pb::GroupChanged { group, .. })
            | Push::MembersChanged(pb::MembersChanged { group, .. }) => {
                let conversation = ids::group_conversation(&group);
                self.people.refetch_group(&conversation);
                self.conversations.mark_stale(&conversation);
            }
            Push::Typing(push) => self.on_typing(&push.conversation, &push.user, push.typing),
            Push::Presence(push) => self.people.on_presences(push.presences, &mut self.out),
            Push::Live(batch) => self.live_chats.on_batch(batch, &mut self.out),
            Push::LiveEnded(pb::LiveEnded { room, removed }) => {
                let state = if removed { LiveChatState::Removed } else { LiveChatState::Ended };
                self.live_chats.set_state(&room, state, &mut self.out);
            }
            Push::Call(call) => self.out.event(Event::CallChanged { call: call.into() }),
            _ => {}
        }
    }

    fn on_message(&mut self, id: &str, message: pb::Message, sender_read: u64) {
        self.on_typing(id, &message.sender, false);
        let needs_server = self.needs_server_to_count(id, &message, sender_read);
        if let Some(root) = thread_of(&message) {
            self.threads.invalidate(&ThreadId { conversation: id.to_owned(), root });
        }

        let record = self.conversations.ensure(id);
        let seq = message.seq;

        // A response has overtaken it, and may be of a state in which it is already changed. If the
        // server has gone back, it is another message than the stored one.
        if seq <= record.state.head {
            let is_unseen = !record.covered.contains(seq);
            self.conversations.mark_stale(id);
            if is_unseen {
                self.announce(id, message);
            }
            return;
        }

        let is_local = record.is_local;
        let is_next = seq == record.state.head + 1 && !is_local;
        let revision = record.cached_revision.unwrap_or(record.state.revision);
        record
            .threads_covered
            .values_mut()
            .filter(|own| **own + 1 == seq)
            .for_each(|own| *own = seq);

        if !is_next || needs_server {
            self.conversations.mark_stale(id);
        }

        self.update(id, Update::Message { message: Box::new(message.clone()), sender_read });
        // Without a snapshot, the push may be older than the sync, which has then passed its
        // hiding.
        if !is_local {
            self.store_messages(id, vec![message.clone()], revision);
            self.cover(id, seq, seq);
        }
        self.announce(id, message);
    }

    /// Whether the effect of a message on counts and cursors depends on what the client lacks.
    fn needs_server_to_count(&self, id: &str, message: &pb::Message, sender_read: u64) -> bool {
        // Whether the user follows the thread, and whether a mention counts.
        let mentions_user =
            |options: &pb::Options| options.mention_all || options.mentions.contains(&self.user);
        if thread_of(message).is_some() || message.options.as_ref().is_some_and(mentions_user) {
            return true;
        }

        if self.sync.is_listing_blocks() && ids::group_of(id).is_some() {
            return true;
        }

        // What is left unread.
        if message.sender == self.user {
            return sender_read < message.seq;
        }
        self.conversations.get(id).is_none()
    }

    fn announce(&mut self, id: &str, message: pb::Message) {
        let message = self.viewer.whole(id, message);
        if let Some(message) = message.filter(|message| message.sender != self.user) {
            self.out.event(Event::MessageReceived { message });
        }
    }

    fn on_hint(&mut self, id: &str, head: u64, changed: bool) {
        let record = self.conversations.ensure(id);
        let has_messages = record.cached_revision.is_some();
        let is_behind = head > record.state.head;

        if is_behind {
            self.update(id, Update::Head(head));
        }
        if changed {
            self.history.request_revisions(id);
        }
        if is_behind || !changed {
            // Any of the messages that were left out may be a reply.
            self.threads.forget(id);
        }
        // Stored messages show by their revisions whether the list is affected.
        if is_behind || (changed && !has_messages) {
            self.conversations.mark_stale(id);
        }
    }

    fn on_receipt(&mut self, receipt: &pb::Receipt) {
        let pb::Receipt { conversation, user, read, delivered, thread, .. } = receipt;
        if *user == self.user {
            self.update(conversation, Update::OwnCursors { read: *read, delivered: *delivered });
        } else if ids::group_of(conversation).is_none() {
            self.update(conversation, Update::PeerCursors { read: *read, delivered: *delivered });
            if *thread > 0 {
                let conversation = conversation.clone();
                self.threads.invalidate(&ThreadId { conversation, root: *thread });
            }
        }
    }
}
