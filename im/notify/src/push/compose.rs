//! Words a push from the rows as they are just before its request.

use std::time::Duration;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use platform_auth::secret::Secret;
use proto::{
    im::{ConversationId, Sequence, UserId},
    store::View,
    time::LogTime,
};
use state_chat::{
    ChatRows,
    model::{
        Body, Content, Query, QueryKind, Response,
        message::{Attachment, RemovalReason},
    },
    push::{self, Kind, TargetId},
};

use crate::{
    providers::{Action, Alert, Event, Notification, Preview},
    push::{
        address,
        config::Policy,
        mentions,
        model::{Class, PushCandidate, PushSubject, Topic, UnreadMessage},
        unread::{Badge, UnreadCounts},
    },
};

/// A push that is ready for its provider.
#[derive(Debug)]
pub(crate) struct ComposedPush {
    pub(crate) id: TargetId,
    pub(crate) kind: Kind,
    pub(crate) target: crate::providers::Target,
    pub(crate) registered_at: LogTime,
    pub(crate) notification: Notification,
}

/// Composes the pushes of one device.
pub(crate) struct Composer<'a> {
    pub(crate) rows: &'a dyn View,
    pub(crate) now: LogTime,
    pub(crate) policy: Policy,
    /// Makes ids from which push services learn no names.
    pub(crate) secret: &'a Secret,
    pub(crate) id: &'a TargetId,
}

/// Why a planned push is not made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Obsolete {
    /// It was read meanwhile, or the login has ended.
    Needless,
    /// Its message was recalled or deleted. Earlier ones may still be unread.
    Removed,
}

impl Composer<'_> {
    /// The push for a candidate and the badge in it, as the rows are now.
    pub(crate) fn delivery(
        &self,
        candidate: &PushCandidate,
        is_silent: bool,
        closed: &[Topic],
        unread: &Mutex<UnreadCounts>,
    ) -> Result<(ComposedPush, Badge), Obsolete> {
        if let PushSubject::Message(UnreadMessage { conversation, seq, .. }) = &candidate.subject
            && let Some(message) = ChatRows(self.rows).message(conversation, *seq)
            && matches!(message.body, Body::Gone { .. })
        {
            return Err(Obsolete::Removed);
        }

        let badge = self.badge(&candidate.subject, &mut unread.lock());
        let push = self.with_badge(candidate, is_silent, closed, badge.count);
        Ok((push.ok_or(Obsolete::Needless)?, badge))
    }

    fn badge(&self, subject: &PushSubject, unread: &mut UnreadCounts) -> Badge {
        // The rows may be ahead of the events, and the badge must agree with the push's own count.
        if let (Topic::Conversation(conversation), _) = subject.topic() {
            unread.invalidate(&self.id.user, &conversation);
        }
        unread.badge(ChatRows(self.rows), &self.id.user, self.now)
    }

    fn with_badge(
        &self,
        candidate: &PushCandidate,
        is_silent: bool,
        closed: &[Topic],
        badge: u32,
    ) -> Option<ComposedPush> {
        let (subject, mut ttl) = (&candidate.subject, self.policy.ttl);
        let show = if is_silent { Action::Replace } else { Action::Alert };
        let action = match subject {
            PushSubject::Message(message) | PushSubject::Update(message) => {
                show(self.message(message, &mut ttl)?)
            }
            PushSubject::Invitation(group) => show(self.invitation(group)?),
            PushSubject::FriendRequest(asker) => show(self.friend_request(asker)?),
            PushSubject::Summary(news) => show(self.summary(news)?),
            PushSubject::Recall(conversation, seq) => {
                self.recall(conversation, *seq, candidate.kind)?
            }
            PushSubject::Withdrawal(..) => Action::Withdraw,
            PushSubject::Badge => Action::Badge,
        };
        let (topic, seq) = subject.topic();
        // Receivers drop ids that they have seen, and a notification can be corrected many times.
        let number = if subject.is_news() { seq.0 } else { self.now.0 };
        let mut composed = self.compose(action, &topic_name(&topic), number)?;
        // A summary goes when nothing is left of what it counted.
        let is_all_read = !subject.is_news() && badge == 0;
        let closed = closed.iter().chain(is_all_read.then_some(&Topic::Summary));
        let closed = closed.filter(|other| **other != topic);
        composed.notification = Notification {
            ttl,
            badge: Some(badge),
            closed: closed.map(|other| self.collapse(&topic_name(other))).collect(),
            ..composed.notification
        };
        Some(composed)
    }

    /// A push without a badge. `topic` names what it replaces; `number` tells it from others of
    /// that.
    pub(crate) fn compose(&self, action: Action, topic: &str, number: u64) -> Option<ComposedPush> {
        let target = push::live_target(self.rows, self.id, self.now)?;
        let (user, device) = (self.id.user.to_string(), self.id.device.to_string());
        let number = number.to_string();
        let parts = [&user, &device, topic, action.name(), &number].map(str::as_bytes);
        let wanted = match push::settings(self.rows, &self.id.user).preview {
            push::Preview::All => Preview::Full,
            push::Preview::Sender => Preview::Sender,
            push::Preview::Nothing => Preview::None,
        };
        let notification = Notification {
            id: *self.secret.mac("push id", &parts).first_chunk()?,
            user,
            device,
            action,
            preview: wanted.min(self.policy.preview),
            collapse: self.collapse(topic),
            ttl: self.policy.ttl,
            badge: None,
            closed: Vec::new(),
        };
        let (kind, registered_at) = (target.address.kind(), target.registered_at);
        let (id, target) = (target.id, address::sendable(target.address)?);
        Some(ComposedPush { id, kind, target, registered_at, notification })
    }

    /// An alert from a user, under the name that the recipient knows.
    pub(crate) fn alert(
        &self,
        event: Event,
        sender: &UserId,
        conversation: Option<&ConversationId>,
    ) -> Alert {
        let chat = ChatRows(self.rows);
        let profile = chat.profile(sender).unwrap_or_default();
        let group = conversation
            .and_then(ConversationId::group)
            .map(|id| first_name(chat.group(id).map(|group| group.info.name), id.as_str()));
        let (community, community_title) = conversation
            .and_then(|id| chat.community(id))
            .map(|(id, name)| (id.to_string(), first_name([name], id.as_str())))
            .unwrap_or_default();
        Alert {
            event,
            conversation: conversation.map(String::from).unwrap_or_default(),
            sender: sender.to_string(),
            sender_name: self.name_of(sender, conversation),
            avatar: profile.avatar,
            group_name: group.unwrap_or_default(),
            community,
            community_title,
            ..Alert::default()
        }
    }

    /// The name under which the recipient knows a user.
    fn name_of(&self, user: &UserId, conversation: Option<&ConversationId>) -> String {
        let chat = ChatRows(self.rows);
        let remark = chat.friend(&self.id.user, user).map(|friend| friend.remark);
        let card = conversation.and_then(|one| chat.member(one, user)).map(|member| member.card);
        let name = chat.profile(user).map(|profile| profile.name);
        first_name([remark, card, name].into_iter().flatten(), user.as_str())
    }

    /// Shortens `ttl` to the life that the message has left.
    fn message(&self, unread: &UnreadMessage, ttl: &mut Duration) -> Option<Alert> {
        let UnreadMessage { conversation, seq, class, .. } = unread;
        let count = self.unread_in(conversation, *seq)?;
        let message = ChatRows(self.rows).message(conversation, *seq)?;
        let Body::Content(content) = message.body else { return None };
        if let Some(life) = message.options.ttl {
            *ttl = (*ttl).min((message.at + life).since(self.now));
        }
        let (event, text) = describe(content);
        let is_mention = *class == Class::Mention && event == Event::Message;
        let event = if is_mention { Event::Mention } else { event };
        let text = mentions::with_names(&text, |id| {
            let user = message.options.mentions.users.iter().find(|user| user.as_str() == id)?;
            Some(self.name_of(user, Some(conversation)))
        });

        let alert = self.alert(event, &message.sender?, Some(conversation));
        let thread = message.options.thread.map(|root| root.0);
        Some(Alert { sequence: seq.0, thread, count, text, ..alert })
    }

    fn invitation(&self, group: &ConversationId) -> Option<Alert> {
        let inviter = ChatRows(self.rows).member(group, &self.id.user)?.inviter?;
        Some(self.alert(Event::Invitation, &inviter, Some(group)))
    }

    fn friend_request(&self, asker: &UserId) -> Option<Alert> {
        let request = ChatRows(self.rows).friend_request(&self.id.user, asker)?;
        Some(Alert { text: request.message, ..self.alert(Event::FriendRequest, asker, None) })
    }

    fn summary(&self, news: &[PushSubject]) -> Option<Alert> {
        let count = |subject: &PushSubject| match subject {
            PushSubject::Message(one) => {
                self.unread_in(&one.conversation, one.seq).unwrap_or_default()
            }
            _ => 1,
        };
        let count = news.iter().map(count).fold(0, u32::saturating_add);
        (count > 0).then(|| Alert { event: Event::Summary, count, ..Alert::default() })
    }

    /// A deleted or expired message leaves no trace, except in browsers, which must show something.
    fn recall(&self, conversation: &ConversationId, seq: Sequence, kind: Kind) -> Option<Action> {
        let message = ChatRows(self.rows).message(conversation, seq)?;
        let Body::Gone { how, .. } = message.body else { return None };
        if how != RemovalReason::Recalled && kind != Kind::WebPush {
            return Some(Action::Withdraw);
        }
        let alert = self.alert(Event::Recalled, &message.sender?, Some(conversation));
        let thread = message.options.thread.map(|root| root.0);
        Some(Action::Replace(Alert { sequence: seq.0, thread, ..alert }))
    }

    /// The number of unread messages, if `seq` is among them.
    fn unread_in(&self, conversation: &ConversationId, seq: Sequence) -> Option<u32> {
        let kind = QueryKind::Conversation(self.id.user.clone(), conversation.clone());
        let Some(Response::Conversation(view)) = self.query(kind) else { return None };
        let read = self.read_cursor(conversation, seq, Sequence(view.read))?;
        (read < seq).then(|| u32::try_from(view.unread.max(1)).unwrap_or(u32::MAX))
    }

    /// The cursor by which a message is read: that of its thread, or else `read`, the
    /// conversation's.
    fn read_cursor(
        &self,
        conversation: &ConversationId,
        seq: Sequence,
        read: Sequence,
    ) -> Option<Sequence> {
        let chat = ChatRows(self.rows);
        let message = chat.message(conversation, seq);
        let Some(root) = message.and_then(|message| message.options.thread) else {
            return Some(read);
        };
        let cursors = chat.thread_cursors(&self.id.user, conversation);
        cursors.into_iter().find(|(of, _)| *of == root).map(|(_, cursor)| cursor.read)
    }

    fn query(&self, kind: QueryKind) -> Option<Response> {
        state_chat::query(self.rows, self.now, &Query { viewer: None, kind }).ok()?.into_response()
    }

    /// 22 characters, which fit Web Push's `Topic` and `apns-collapse-id`. They differ between
    /// users, so that services cannot tell who shares a conversation.
    fn collapse(&self, topic: &str) -> String {
        let parts = [self.id.user.as_str(), topic].map(str::as_bytes);
        URL_SAFE_NO_PAD.encode(self.secret.mac("push collapse", &parts).split_at(16).0)
    }
}

fn topic_name(topic: &Topic) -> String {
    match topic {
        Topic::Conversation(conversation) => conversation.to_string(),
        Topic::FriendRequest(asker) => format!("request:{asker}"),
        Topic::Summary => "summary".to_owned(),
    }
}

fn first_name(names: impl IntoIterator<Item = String>, id: &str) -> String {
    names.into_iter().find(|name| !name.is_empty()).unwrap_or_else(|| id.to_owned())
}

/// Files without words are announced like the first of them alone.
fn describe_files(attachments: &[Attachment]) -> (Event, String) {
    match attachments.first() {
        Some(Attachment::Image { .. }) => (Event::Image, String::new()),
        Some(Attachment::Video { .. }) => (Event::Video, String::new()),
        Some(Attachment::File { file }) => (Event::File, file.name.clone()),
        None => (Event::Message, String::new()),
    }
}

fn describe(content: Content) -> (Event, String) {
    match content {
        Content::TextWithFiles { text, attachments } if text.is_empty() => {
            describe_files(&attachments)
        }
        Content::Text { text }
        | Content::TextWithFiles { text, .. }
        | Content::Custom { summary: text, .. }
        | Content::Merged { title: text, .. } => (Event::Message, text),
        Content::Image { .. } => (Event::Image, String::new()),
        Content::Voice { .. } => (Event::Voice, String::new()),
        Content::Video { .. } => (Event::Video, String::new()),
        Content::File { file } => (Event::File, file.name),
        Content::Location { title, .. } => (Event::Location, title),
        Content::Tip(_) => (Event::Message, String::new()),
    }
}
