//! The files that a chat command names, and whether its user may name them.
//!
//! What names a file holds it and opens it to its own readers. So a user names another user's file
//! only to forward a message. Otherwise a recipient could keep a file open after its recall.

use alloc::{collections::BTreeSet, vec::Vec};

use proto::{
    im::{ConversationId, Profile, UserId},
    level::Level,
    store::View,
};

use super::{File, FileId, profiles, readers, references::named_by, scan};
use crate::model::{
    ChatAction, Content, MessageOptions,
    command::{AccountAction, GroupAction, HistoryRow, MessageAction},
    group::GroupInfo,
};

/// What may be the id of a file in a command.
#[derive(Clone, Copy, Debug)]
pub struct NamedFile<'a> {
    /// There may be no such file.
    pub id: FileId,
    /// The user or group that would get the file.
    pub receiver: &'a str,
    place: Place,
}

/// Where a command names a file.
#[derive(Clone, Copy, Debug)]
enum Place {
    /// A message's content, which is what a forward repeats.
    Content,
    /// The application's data beside a message's content.
    Options,
    UserProfile,
    GroupProfile,
}

impl NamedFile<'_> {
    /// Whether a user may name `file` here. A profile can be saved again with the files that it
    /// has, whoever has set them.
    #[must_use]
    pub fn is_allowed(&self, rows: &dyn View, user: &UserId, file: &File) -> bool {
        if file.owner.as_ref().is_none_or(|owner| owner == user) {
            return readers::may_read(rows, user, file);
        }
        match self.place {
            Place::Content => readers::may_forward(rows, user, file.id),
            Place::Options => false,
            Place::UserProfile => profiles::user_holds(rows, self.receiver, file.id),
            Place::GroupProfile => profiles::group_holds(rows, self.receiver, file.id),
        }
    }
}

/// What may be the ids of files in the profile of a new account.
#[must_use]
pub fn named_by_new_account<'a>(user: &'a UserId, profile: &Profile) -> Vec<NamedFile<'a>> {
    let mut named = NamedFiles(Vec::new());
    named.add(Place::UserProfile, user.as_str(), named_by_profile(profile));
    named.0
}

/// What may be the ids of files in an action. A plain text has none, and allocates nothing.
#[must_use]
pub fn named_by_action(action: &ChatAction) -> Vec<NamedFile<'_>> {
    let mut named = NamedFiles(Vec::new());
    match action.unguarded() {
        ChatAction::Send(send) | ChatAction::Schedule { send, .. } => {
            named.add_message(&send.conversation, &send.content, &send.options);
        }
        ChatAction::Message { conversation, action, .. } => named.add_edit(conversation, action),
        ChatAction::Account { user, action } => {
            named.add(Place::UserProfile, user.as_str(), named_by_account_action(action));
        }
        ChatAction::Group { group, action } => {
            named.add(Place::GroupProfile, group.as_str(), named_by_group_action(action));
        }
        ChatAction::ImportAccounts { accounts } => {
            for new in accounts {
                named.add(Place::UserProfile, new.user.as_str(), named_by_profile(&new.profile));
            }
        }
        ChatAction::ImportGroups { groups } => {
            for old in groups {
                named.add(Place::GroupProfile, old.group.as_str(), named_by_group(&old.new.info));
            }
        }
        ChatAction::ImportChannels { channels } => {
            for old in channels {
                named.add(Place::GroupProfile, old.channel.as_str(), named_by_group(&old.new.info));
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
pub(super) fn named_by_profile(profile: &Profile) -> BTreeSet<FileId> {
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

/// Collects the files of one command.
struct NamedFiles<'a>(Vec<NamedFile<'a>>);

impl<'a> NamedFiles<'a> {
    fn add(&mut self, place: Place, receiver: &'a str, ids: BTreeSet<FileId>) {
        self.0.extend(ids.into_iter().map(|id| NamedFile { id, receiver, place }));
    }

    fn add_message(&mut self, to: &'a ConversationId, content: &Content, options: &MessageOptions) {
        let in_content = named_by(Level::MAX, content, &MessageOptions::default());
        let in_options = scan::ids_in([options.data.as_bytes()]);
        let only_in_options = in_options.into_iter().filter(|id| !in_content.contains(id));

        let places = in_content.iter().map(|id| (*id, Place::Content));
        for (id, place) in places.chain(only_in_options.map(|id| (id, Place::Options))) {
            to.visit_names(&mut |receiver| self.0.push(NamedFile { id, receiver, place }));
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
