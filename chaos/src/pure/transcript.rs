//! Test oracle for chat: the replies and events that clients saw, which the stored state must
//! match. It uses only replies, events and queries, never the rows.

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    im::{ClientKey, ConversationId, GroupId, Sequence, UserId},
    store::{Direction, View},
    time::LogTime,
};
use state_chat::{
    model::{
        Actor, Answer, Body, ChatAction, ChatCommand, ChatEvent, ChatReply, CommandOutput, Message,
        Query, QueryKind, Response, command::ConversationAction, query::PageOf,
    },
    to_wire,
};

use crate::fault::{Fault, require};

/// The largest page.
const PAGE: usize = state_chat::model::limit::PAGE_MAX;

/// One conversation as clients observed it.
#[derive(Clone, Debug, Default)]
pub struct ConversationModel {
    /// The last number.
    pub head: u64,
    /// What lies before is gone.
    pub first: u64,
    /// Messages by number.
    pub messages: BTreeMap<u64, Message>,
}

/// Everything that clients observed.
#[derive(Clone, Debug, Default)]
pub struct Transcript {
    /// Conversations with messages.
    pub conversations: BTreeMap<ConversationId, ConversationModel>,
    /// The number that each key was answered with.
    pub keys: BTreeMap<(ConversationId, UserId, ClientKey), u64>,
    /// Accounts that were made.
    pub users: BTreeSet<UserId>,
    pub members: BTreeMap<GroupId, BTreeSet<UserId>>,
    /// Groups that are no more.
    pub dismissed: BTreeSet<GroupId>,
    /// Messages that a user deleted for itself.
    hidden: BTreeSet<(ConversationId, UserId, Sequence)>,
    pub(super) seen: super::EventCounts,
    last: LogTime,
}

impl Transcript {
    /// Observes the result of a command that was accepted.
    ///
    /// # Errors
    /// A number is out of turn, a key has two numbers, or time went back.
    pub fn observe(
        &mut self,
        at: LogTime,
        command: &ChatCommand,
        outcome: &CommandOutput,
    ) -> Result<(), Fault> {
        require(at >= self.last, || format!("log time went back to {at:?}"))?;
        self.last = at;
        if let ChatAction::Account { user, .. } = &command.action {
            self.users.insert(user.clone());
        }
        if let ChatAction::Conversation { conversation, action } = &command.action
            && let ConversationAction::HideMessages { seqs } = action
            && let Some(user) = actor(command)
        {
            let hidden = seqs.iter().map(|seq| (conversation.clone(), user.clone(), *seq));
            self.hidden.extend(hidden);
        }
        for event in &outcome.events {
            self.count(name_of(event), 1);
            self.see(at, event)?;
        }
        self.answered(command, &outcome.reply)
    }

    fn see_revision(
        &mut self,
        conversation: &ConversationId,
        message: &Message,
    ) -> Result<(), Fault> {
        let talk = self.conversations.entry(conversation.clone()).or_default();
        let seq = message.seq.0;
        let old = talk.messages.insert(seq, message.clone());
        let rises = old.as_ref().is_some_and(|old| message.revision > old.revision);
        require(rises, || format!("{conversation}/{seq} changed from {old:?} to {message:?}"))
    }

    fn see(&mut self, at: LogTime, event: &ChatEvent) -> Result<(), Fault> {
        match event {
            ChatEvent::Message { conversation, message } => {
                let talk = self.conversations.entry(conversation.clone()).or_default();
                let seq = message.seq.0;
                let next = talk.head + 1;
                require(seq == next, || {
                    format!("{conversation}: {seq} comes where {next} is due")
                })?;
                require(message.at == at, || {
                    format!("{conversation}/{seq} is of {:?}", message.at)
                })?;
                talk.head = seq;
                talk.messages.insert(seq, (**message).clone());
            }
            ChatEvent::MessageChanged { conversation, message } => {
                self.see_revision(conversation, message)?;
            }
            ChatEvent::MessagesChanged { conversation, messages } => {
                messages.iter().try_for_each(|message| self.see_revision(conversation, message))?;
            }
            ChatEvent::Trimmed { conversation, first } => {
                let talk = self.conversations.entry(conversation.clone()).or_default();
                talk.first = first.0;
                talk.messages = talk.messages.split_off(&first.0);
            }
            ChatEvent::Dismissed { group } => {
                self.conversations.remove(&ConversationId::Group(group.clone()));
                self.members.remove(group);
                self.dismissed.insert(group.clone());
            }
            ChatEvent::Joined { group, users } => {
                self.members.entry(group.clone()).or_default().extend(users.iter().cloned());
            }
            ChatEvent::Left { group, users, .. } => {
                let members = self.members.entry(group.clone()).or_default();
                users.iter().for_each(|user| {
                    members.remove(user);
                });
            }
            _ => {}
        }
        Ok(())
    }

    fn answered(&mut self, command: &ChatCommand, reply: &ChatReply) -> Result<(), Fault> {
        let (ChatAction::Send(send), ChatReply::Sent { seq, duplicate, .. }) =
            (&command.action, reply)
        else {
            return Ok(());
        };
        let Some(user) = actor(command) else {
            return Err(Fault(format!("no sender in {command:?}")));
        };
        let place = (send.conversation.clone(), user.clone(), send.key);
        let known = self.keys.get(&place).copied();
        let (conversation, seq) = (&send.conversation, seq.0);
        if *duplicate {
            self.count("duplicate", 1);
            return require(known == Some(seq), || {
                format!("{conversation}: {user}'s {:?} is {known:?}, answered {seq}", send.key)
            });
        }
        require(known.is_none(), || format!("{conversation}: {user}'s {:?} twice", send.key))?;
        let talk = self.conversations.get(conversation);
        let message = talk.and_then(|talk| talk.messages.get(&seq));
        let is_it = message.is_some_and(|m| m.key == send.key && m.sender.as_ref() == Some(user));
        require(is_it, || format!("{conversation}/{seq} was acknowledged and is {message:?}"))?;
        self.keys.insert(place, seq);
        Ok(())
    }

    /// Compares the transcript with what the rows answer.
    ///
    /// # Errors
    /// The first difference.
    pub fn compare(&mut self, rows: &dyn View, at: LogTime) -> Result<(), Fault> {
        let mut unread = 0;
        for (conversation, talk) in &self.conversations {
            let shown = history(rows, at, conversation)?;
            let transcript: Vec<_> = talk.messages.values().map(to_wire::message).collect();
            let differs =
                transcript.iter().zip(&shown).find(|(transcript, shown)| transcript != shown);
            require(differs.is_none() && transcript.len() == shown.len(), || {
                format!(
                    "{conversation}: told {}, shown {}: {differs:?}",
                    transcript.len(),
                    shown.len()
                )
            })?;
            unread += self.compare_unread(rows, at, conversation, talk)?;
        }
        let friends = self.friends_agree(rows, at)?;
        self.count("friends", friends);
        self.count("unread", unread);
        Ok(())
    }

    fn count(&mut self, what: &'static str, times: u64) {
        *self.seen.entry(what).or_default() += times;
    }

    /// Recounts each member's unread messages.
    fn compare_unread(
        &self,
        rows: &dyn View,
        at: LogTime,
        conversation: &ConversationId,
        talk: &ConversationModel,
    ) -> Result<u64, Fault> {
        let mut sum = 0;
        for user in &self.users {
            let one = QueryKind::Conversation(user.clone(), conversation.clone());
            let Ok(Answer::Response(Response::Conversation(view))) =
                state_chat::query(rows, at, &Query { viewer: Some(user.clone()), kind: one })
            else {
                continue;
            };
            let counted = if view.no_unread {
                0
            } else {
                let place = |seq| (conversation.clone(), user.clone(), seq);
                let blocked = blocked_in(rows, at, user, conversation);
                let shown = |message: &&Message| {
                    !self.hidden.contains(&place(message.seq))
                        && !message.sender.as_ref().is_some_and(|sender| blocked.contains(sender))
                };
                unread(talk.messages.values().filter(shown), user, Sequence(view.read))
            };
            require(view.unread == counted, || {
                format!("{user} has {} unread in {conversation}, not {counted}", view.unread)
            })?;
            require(view.head == talk.head, || {
                format!("{conversation} is at {}, expected {}", view.head, talk.head)
            })?;
            sum += counted;
        }
        Ok(sum)
    }

    fn friends_agree(&self, rows: &dyn View, at: LogTime) -> Result<u64, Fault> {
        let mut friends: BTreeSet<(String, String)> = BTreeSet::new();
        for user in &self.users {
            let kind = QueryKind::Friends(user.clone(), PageOf { after: None, limit: PAGE });
            let answer = state_chat::query(rows, at, &Query { viewer: None, kind });
            if let Ok(Answer::Response(Response::Friends(page))) = answer {
                friends.extend(page.friends.into_iter().map(|peer| (user.to_string(), peer.user)));
            }
        }
        let lone = friends.iter().find(|(a, b)| !friends.contains(&(b.clone(), a.clone())));
        require(lone.is_none(), || format!("a friendship has one side: {lone:?}"))?;
        Ok(friends.len() as u64)
    }
}

/// The senders whom a user does not see in a conversation. A block hides messages only in groups.
fn blocked_in(
    rows: &dyn View,
    at: LogTime,
    user: &UserId,
    conversation: &ConversationId,
) -> BTreeSet<UserId> {
    let kind = QueryKind::Blocks(user.clone(), PageOf { after: None, limit: PAGE });
    match state_chat::query(rows, at, &Query { viewer: None, kind }) {
        Ok(Answer::Response(Response::Users(page))) if conversation.group().is_some() => {
            page.users.iter().filter_map(|peer| peer.parse().ok()).collect()
        }
        _ => BTreeSet::new(),
    }
}

/// In whose name a command is given.
const fn actor(command: &ChatCommand) -> Option<&UserId> {
    match &command.actor {
        Actor::User { user, .. } | Actor::Backend { user: Some(user) } => Some(user),
        _ => None,
    }
}

/// How many messages count as unread for a user who has read up to a number.
#[must_use]
pub fn unread<'a>(
    messages: impl Iterator<Item = &'a Message>,
    user: &UserId,
    read: Sequence,
) -> u64 {
    let counts = |message: &&Message| {
        message.seq > read
            && message.may_count()
            && message.sender.as_ref() != Some(user)
            && !matches!(message.body, Body::Gone { .. })
    };
    messages.filter(counts).count() as u64
}

/// Every message of a conversation that is there.
fn history(
    rows: &dyn View,
    at: LogTime,
    conversation: &ConversationId,
) -> Result<Vec<proto_chat::Message>, Fault> {
    let mut all = Vec::new();
    let mut from = Some(Sequence(1));
    while let Some(first) = from {
        let kind = QueryKind::History {
            conversation: conversation.clone(),
            from: first,
            direction: Direction::Up,
            limit: PAGE,
        };
        let answer = state_chat::query(rows, at, &Query { viewer: None, kind });
        let Ok(Answer::Response(Response::Messages(page))) = answer else {
            return Err(Fault(format!("{conversation} has no history: {answer:?}")));
        };
        all.extend(page.messages);
        from = page.next.map(Sequence);
    }
    Ok(all)
}

const fn name_of(event: &ChatEvent) -> &'static str {
    match event {
        ChatEvent::Message { .. } => "message",
        ChatEvent::MessageChanged { .. } => "message changed",
        ChatEvent::Trimmed { .. } => "trimmed",
        ChatEvent::Dismissed { .. } => "dismissed",
        ChatEvent::SessionEnded { .. } => "session ended",
        ChatEvent::Joined { .. } => "joined",
        ChatEvent::Left { .. } => "left",
        _ => "other",
    }
}
