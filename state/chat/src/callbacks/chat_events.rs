//! The events of a chat command. They follow from what it changed, so a repeated command has none.

use alloc::string::ToString as _;

use proto::im::{AccountState, ConversationId, GroupId, Sequence, UserId};
use serde_json::{Value, json};
use state_machine::Transaction;

use super::{Kind, enqueue, report, set_field};
use crate::{
    domain::ChatChange,
    model::{
        Actor, ChatAction, ChatEvent, ChatReply, Entity, Message,
        command::{AccountAction, ConversationAction, GroupAction, MessageAction, RelationAction},
        event::{GroupPart, RequestOutcome, SessionEnd},
        message::RemovalReason,
    },
};

pub(super) fn report_all(tx: &mut Transaction<'_>, change: &ChatChange) {
    if is_import(&change.command.action) {
        return;
    }
    let mut reporter = Reporter { tx, change };
    reporter.group_created();
    change.events.iter().for_each(|event| reporter.event(event));
    reporter.account_action();
}

/// History from another system is no news.
const fn is_import(action: &ChatAction) -> bool {
    matches!(
        action,
        ChatAction::ImportAccounts { .. }
            | ChatAction::ImportFriends { .. }
            | ChatAction::ImportGroups { .. }
            | ChatAction::ImportChannels { .. }
            | ChatAction::ImportMessages { .. }
            | ChatAction::ImportHistory { .. }
            | ChatAction::Group { action: GroupAction::Import { .. }, .. }
    )
}

struct Reporter<'a, 'tx> {
    tx: &'a mut Transaction<'tx>,
    change: &'a ChatChange,
}

impl<'a> Reporter<'a, '_> {
    const fn action(&self) -> &'a ChatAction {
        &self.change.command.action
    }

    const fn user(&self) -> Option<&'a UserId> {
        match &self.change.command.actor {
            Actor::User { user, .. } => Some(user),
            Actor::Backend { user } => user.as_ref(),
        }
    }

    fn event(&mut self, event: &ChatEvent) {
        match event {
            ChatEvent::Message { conversation, message } if message.sender.is_some() => {
                // Housekeeping sends scheduled messages, and acts for no user.
                let fields = match self.action() {
                    ChatAction::Expire { .. } => {
                        json!({ "user": message.sender, "scheduled": true })
                    }
                    _ => json!({}),
                };
                self.add(Kind::MessageSent, conversation, Some(message.seq), fields);
            }
            ChatEvent::MessageChanged { conversation, message } => {
                self.revised(conversation, message);
            }
            ChatEvent::Receipt { conversation, read, delivered, .. } => {
                self.receipt(conversation, *read, *delivered);
            }
            ChatEvent::Joined { group, users } => {
                self.add_to_group(Kind::MembersJoined, group, json!({ "users": users }));
            }
            ChatEvent::Left { group, users, .. } => self.left(group, users),
            ChatEvent::GroupChanged { group, part, user, key, .. } => {
                self.group_changed(group, *part, user.as_ref(), key.as_deref());
            }
            ChatEvent::Dismissed { group } => {
                self.add_to_group(Kind::GroupDismissed, group, json!({}));
            }
            ChatEvent::Changed { user, entity, .. } if Some(user) == self.user() => {
                self.relation(entity);
            }
            ChatEvent::ScheduleFailed { user, key, conversation, reject } => {
                let fields = json!({
                    "user": user,
                    "cmid": key,
                    "error": reject.code().name(),
                });
                self.add(Kind::ScheduledMessageFailed, conversation, None, fields);
            }
            ChatEvent::SessionEnded { user, device, reason, .. } => {
                let fields = || json!({ "device": device, "reason": reason_name(*reason) });
                report(self.tx, Kind::LoggedOut, Some(user), fields);
            }
            _ => {}
        }
    }

    fn revised(&mut self, conversation: &ConversationId, message: &Message) {
        let ChatAction::Message { action, seq, .. } = self.action() else { return };
        // Deleting a reply revises its root too.
        if message.seq != *seq {
            return;
        }
        let (kind, fields) = match action {
            MessageAction::Edit { .. } | MessageAction::EditWithOptions { .. } => {
                (Kind::MessageEdited, json!({}))
            }
            MessageAction::Withdraw { how: RemovalReason::Recalled } => {
                (Kind::MessageRecalled, json!({}))
            }
            MessageAction::Withdraw { .. } => (Kind::MessageDeleted, json!({})),
            MessageAction::React { reaction, on } => {
                (Kind::ReactionChanged, json!({ "reaction": reaction, "on": on }))
            }
            MessageAction::Pin { on } => (Kind::PinChanged, json!({ "on": on })),
        };
        self.add(kind, conversation, Some(message.seq), fields);
    }

    fn receipt(&mut self, conversation: &ConversationId, read: Sequence, delivered: Sequence) {
        let (kind, seq) = match self.action() {
            ChatAction::Conversation { action: ConversationAction::Delivered { .. }, .. }
            | ChatAction::DeliveredMany(_) => (Kind::MessagesDelivered, delivered),
            _ => (Kind::MessagesRead, read),
        };
        self.add(kind, conversation, None, json!({ "seq": seq.0.to_string() }));
    }

    fn group_created(&mut self) {
        let ChatAction::Group { group, action } = self.action() else { return };
        let fields = match action {
            _ if self.change.events.is_empty() => return,
            GroupAction::Create(new) | GroupAction::CreateWithExtraRules { new, .. } => {
                json!({ "name": new.info.name })
            }
            GroupAction::CreateChannel(new) => {
                json!({ "name": new.info.name, "community": new.community })
            }
            _ => return,
        };
        self.add_to_group(Kind::GroupCreated, group, fields);
    }

    fn group_changed(
        &mut self,
        group: &GroupId,
        part: GroupPart,
        member: Option<&UserId>,
        key: Option<&str>,
    ) {
        let part = match part {
            GroupPart::Info => "info",
            GroupPart::Members => "members",
            GroupPart::Bans => "bans",
            GroupPart::Requests => "requests",
            GroupPart::Attributes => "attributes",
            GroupPart::Counters | GroupPart::Pins => return,
        };
        let mut fields = json!({ "part": part });
        set_field(&mut fields, "member", member);
        set_field(&mut fields, "key", key);
        // Channels change too when their community is renamed, but keep their names.
        if let ChatAction::Group { group: updated, action: GroupAction::Update(change) } =
            self.action()
            && updated == group
        {
            set_field(&mut fields, "name", change.name.as_ref());
        }
        self.add_to_group(Kind::GroupChanged, group, fields);
    }

    fn left(&mut self, group: &GroupId, users: &[UserId]) {
        let kind = match self.action() {
            ChatAction::Group {
                action: GroupAction::Remove { .. } | GroupAction::Ban { .. },
                ..
            } => Kind::MembersRemoved,
            _ => Kind::MembersLeft,
        };
        self.add_to_group(kind, group, json!({ "users": users }));
    }

    /// Reports a change on the acting user's side of a relation.
    fn relation(&mut self, entity: &Entity) {
        use RelationAction::{Accept, Befriend, Block, Refuse, Request, Unblock, Unfriend};
        let ChatAction::Relation { peer, action } = self.action() else { return };
        let waits = self.change.reply == ChatReply::Request(RequestOutcome::Waits);
        let kind = match (entity, action) {
            (Entity::RequestOut(_), Request { .. }) if waits => Kind::FriendRequested,
            (Entity::RequestIn(_), Refuse) => Kind::FriendRefused,
            (Entity::Friend(_), Request { .. } | Accept { .. } | Befriend { .. }) => {
                Kind::FriendAdded
            }
            (Entity::Friend(_), Unfriend | Block) => Kind::FriendRemoved,
            (Entity::Block(_), Block) => Kind::UserBlocked,
            (Entity::Block(_), Unblock) => Kind::UserUnblocked,
            _ => return,
        };
        if let Some(Ok(pair)) = self.user().map(|user| ConversationId::between(user, peer)) {
            self.add(kind, &pair, None, json!({ "peer": peer }));
        }
    }

    fn account_action(&mut self) {
        let ChatAction::Account { user, action } = self.action() else { return };
        let (kind, fields) = match action {
            _ if self.change.events.is_empty() => return,
            AccountAction::Create { profile, .. } => {
                (Kind::AccountCreated, json!({ "name": profile.name }))
            }
            AccountAction::SetState { state: AccountState::Active } => {
                (Kind::AccountEnabled, json!({}))
            }
            AccountAction::SetState { .. } => (Kind::AccountDisabled, json!({})),
            AccountAction::Delete => (Kind::AccountDeleted, json!({})),
            AccountAction::UpdateProfile(change)
            | AccountAction::UpdateProfileKeeping { change, .. } => {
                let mut fields = json!({});
                set_field(&mut fields, "name", change.name.as_ref());
                (Kind::ProfileChanged, fields)
            }
            AccountAction::Login(login) => (Kind::LoggedIn, json!({ "device": login.device })),
            _ => return,
        };
        report(self.tx, kind, Some(user), || fields);
    }

    fn add_to_group(&mut self, kind: Kind, group: &GroupId, mut fields: Value) {
        set_field(&mut fields, "group", Some(group));
        self.add(kind, &ConversationId::Group(group.clone()), None, fields);
    }

    /// Records an event of a conversation, with who caused it.
    fn add(
        &mut self,
        kind: Kind,
        conversation: &ConversationId,
        seq: Option<Sequence>,
        mut fields: Value,
    ) {
        if !self.tx.state().callbacks.wants(kind) {
            return;
        }
        let by_backend = matches!(self.change.command.actor, Actor::Backend { .. })
            && !matches!(self.action(), ChatAction::Expire { .. });
        let name = conversation.to_string();
        set_field(&mut fields, "conversation", Some(&name));
        set_field(&mut fields, "user", self.user());
        set_field(&mut fields, "byBackend", by_backend.then_some(true));
        enqueue(self.tx, kind, &name, seq.map(|seq| (conversation.clone(), seq)), fields);
    }
}

const fn reason_name(reason: SessionEnd) -> &'static str {
    match reason {
        SessionEnd::LoggedOut => "logged_out",
        SessionEnd::Replaced => "replaced",
        SessionEnd::Revoked => "revoked",
        SessionEnd::Reused => "reused",
        SessionEnd::Disabled => "disabled",
        SessionEnd::Deleted => "deleted",
    }
}
