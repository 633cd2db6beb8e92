//! The files that a chat command names, for the rule that keeps applications apart.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{
    im::{
        ChatAction, Content, ConversationId, MessageOptions, Profile,
        command::{AccountAction, GroupAction, HistoryRow, MessageAction},
        group::GroupInfo,
    },
    level::Level,
};

use super::{FileId, references::named_by, scan};

/// What may be the ids of files in an action, each with the user or group that would get the file.
/// A plain text has none, and allocates nothing.
#[must_use]
pub fn named_by_action(action: &ChatAction) -> Vec<(&str, FileId)> {
    let mut named = NamedFiles(Vec::new());
    match action.unguarded() {
        ChatAction::Send(send) | ChatAction::Schedule { send, .. } => {
            named.add_message(&send.conversation, &send.content, &send.options);
        }
        ChatAction::Message { conversation, action, .. } => named.add_edit(conversation, action),
        ChatAction::Account { user, action } => {
            named.add(user.as_str(), named_by_account_action(action));
        }
        ChatAction::Group { group, action } => {
            named.add(group.as_str(), named_by_group_action(action));
        }
        ChatAction::ImportAccounts { accounts } => {
            for new in accounts {
                named.add(new.user.as_str(), named_by_profile(&new.profile));
            }
        }
        ChatAction::ImportGroups { groups } => {
            for old in groups {
                named.add(old.group.as_str(), named_by_group(&old.new.info));
            }
        }
        ChatAction::ImportChannels { channels } => {
            for old in channels {
                named.add(old.channel.as_str(), named_by_group(&old.new.info));
            }
        }
        ChatAction::ImportMessages { conversation, messages } => {
            for message in messages {
                named.add_message(conversation, &message.content, &message.options);
            }
        }
        ChatAction::ImportHistory { conversation, rows } => {
            for row in rows {
                let HistoryRow::Message(message, extras) = row else { continue };
                named.add_message(conversation, &message.content, &message.options);
                for form in &extras.earlier_forms {
                    named.add_message(conversation, &form.content, &MessageOptions::default());
                }
            }
        }
        ChatAction::Guarded { .. }
        | ChatAction::CancelScheduled(_)
        | ChatAction::Relation { .. }
        | ChatAction::FriendGroup(_)
        | ChatAction::Conversation { .. }
        | ChatAction::DeliveredMany(_)
        | ChatAction::ImportFriends { .. }
        | ChatAction::Configure(_)
        | ChatAction::Expire { .. }
        | ChatAction::Live { .. } => {}
    }
    named.0
}

/// What may be the ids of files in a user's avatar and custom fields.
#[must_use]
pub fn named_by_profile(profile: &Profile) -> BTreeSet<FileId> {
    let texts = profile.custom.values().map(|field| &field.value).chain([&profile.avatar]);
    scan::ids_in(texts.map(|text| text.as_bytes()))
}

/// The same for a group.
pub(super) fn named_by_group(info: &GroupInfo) -> BTreeSet<FileId> {
    scan::ids_in(info.custom.values().chain([&info.avatar]).map(|text| text.as_bytes()))
}

fn named_by_account_action(action: &AccountAction) -> BTreeSet<FileId> {
    match action {
        AccountAction::Create { profile, .. } => named_by_profile(profile),
        AccountAction::UpdateProfile(change)
        | AccountAction::UpdateProfileKeeping { change, .. } => {
            let texts = change.custom.values().flatten().map(|field| &field.value);
            scan::ids_in(texts.chain(&change.avatar).map(|text| text.as_bytes()))
        }
        _ => BTreeSet::new(),
    }
}

fn named_by_group_action(action: &GroupAction) -> BTreeSet<FileId> {
    match action {
        GroupAction::Create(new) | GroupAction::CreateWithExtraRules { new, .. } => {
            named_by_group(&new.info)
        }
        GroupAction::CreateChannel(new) => named_by_group(&new.info),
        GroupAction::Update(change) => {
            let texts = change.custom.values().flatten().chain(&change.avatar);
            scan::ids_in(texts.map(|text| text.as_bytes()))
        }
        _ => BTreeSet::new(),
    }
}

/// Ids of files, each with its receiver.
struct NamedFiles<'a>(Vec<(&'a str, FileId)>);

impl<'a> NamedFiles<'a> {
    fn add(&mut self, receiver: &'a str, files: BTreeSet<FileId>) {
        for file in files {
            self.0.push((receiver, file));
        }
    }

    fn add_message(&mut self, to: &'a ConversationId, content: &Content, options: &MessageOptions) {
        for file in named_by(Level::MAX, content, options) {
            to.visit_names(&mut |receiver| self.0.push((receiver, file)));
        }
    }

    fn add_edit(&mut self, to: &'a ConversationId, action: &MessageAction) {
        match action {
            MessageAction::Edit { content } => {
                self.add_message(to, content, &MessageOptions::default());
            }
            MessageAction::EditWithOptions { content, options } => {
                self.add_message(to, content, &options.applied_to(MessageOptions::default()));
            }
            MessageAction::Withdraw { .. }
            | MessageAction::React { .. }
            | MessageAction::Pin { .. } => {}
        }
    }
}
