//! The users, groups and live chats that a command or a query names, for the rule that keeps
//! applications apart. The matches have no wildcard, so that a new request does not compile until
//! its names are listed.

use proto::im::UserId;

use crate::model::{
    ChatAction, QueryKind,
    command::{GroupAction, HistoryRow, ImportedMessage, MessageAction},
};

/// Is called with each name.
type Visit<'v, 'a> = &'v mut dyn FnMut(&'a str);

impl ChatAction {
    /// Shows all its names. The first is that of what it changes.
    pub fn visit_names<'a>(&'a self, visit: Visit<'_, 'a>) {
        match self {
            Self::Guarded { action, .. } => action.visit_names(visit),
            Self::Account { user, .. } | Self::Relation { peer: user, .. } => visit(user.as_str()),
            Self::Group { group, action } => {
                visit(group.as_str());
                action.visit_names(visit);
            }
            Self::Send(send) | Self::Schedule { send, .. } => {
                send.conversation.visit_names(visit);
                users(&send.options.mentions.users, visit);
            }
            Self::Message { conversation, action, .. } => {
                conversation.visit_names(visit);
                if let MessageAction::EditWithOptions { options, .. } = action {
                    users(options.mentions.iter().flatten(), visit);
                }
            }
            Self::Conversation { conversation, .. } => conversation.visit_names(visit),
            Self::DeliveredMany(cursors) => cursors.keys().for_each(|id| id.visit_names(visit)),
            Self::Live { room, .. } => visit(room.as_str()),
            Self::ImportAccounts { accounts } => users(accounts.iter().map(|new| &new.user), visit),
            Self::ImportFriends { friends } => {
                users(friends.iter().flat_map(|new| [&new.user, &new.peer]), visit);
            }
            Self::ImportGroups { groups } => {
                for old in groups {
                    visit(old.group.as_str());
                    users(old.new.members.iter().chain([&old.owner]), visit);
                }
            }
            Self::ImportChannels { channels } => {
                for old in channels {
                    visit(old.channel.as_str());
                    visit(old.new.community.as_str());
                    users(&old.new.members, visit);
                }
            }
            Self::ImportMessages { conversation, messages } => {
                conversation.visit_names(visit);
                messages.iter().for_each(|message| message.visit_names(visit));
            }
            Self::ImportHistory { conversation, rows } => {
                conversation.visit_names(visit);
                rows.iter().for_each(|row| row.visit_names(visit));
            }
            Self::FriendGroup(_)
            | Self::Configure(_)
            | Self::Expire { .. }
            | Self::CancelScheduled(_) => {}
        }
    }
}

impl HistoryRow {
    /// Shows its sender, and those who are mentioned or have reacted.
    pub fn visit_names<'a>(&'a self, visit: Visit<'_, 'a>) {
        if let Self::Message(message, extras) = self {
            message.visit_names(visit);
            users(extras.reactions.values().flatten(), visit);
        }
    }
}

impl ImportedMessage {
    fn visit_names<'a>(&'a self, visit: Visit<'_, 'a>) {
        users(self.options.mentions.users.iter().chain([&self.sender]), visit);
    }
}

impl GroupAction {
    fn visit_names<'a>(&'a self, visit: Visit<'_, 'a>) {
        match self {
            Self::Create(new) | Self::CreateWithExtraRules { new, .. } => {
                users(&new.members, visit);
            }
            Self::CreateChannel(new) => {
                visit(new.community.as_str());
                users(&new.members, visit);
            }
            Self::AnswerJoin { user, .. }
            | Self::Ban { user, .. }
            | Self::Unban { user }
            | Self::SetRole { user, .. }
            | Self::Transfer { to: user }
            | Self::Mute { user, .. }
            | Self::UpdateMember { user, .. } => visit(user.as_str()),
            Self::Invite { users: all } | Self::Remove { users: all, .. } => users(all, visit),
            Self::Import { members } => users(members.iter().map(|new| &new.user), visit),
            Self::JoinByLink { maker } => users(maker, visit),
            Self::Update(_)
            | Self::SetRules(_)
            | Self::ChangeRules(_)
            | Self::ChangeExtraRules { .. }
            | Self::Dismiss
            | Self::Join { .. }
            | Self::CancelJoin
            | Self::Leave
            | Self::MuteAll { .. }
            | Self::SetAttribute { .. }
            | Self::Count { .. }
            | Self::RemoveCounter { .. } => {}
        }
    }
}

impl QueryKind {
    /// Shows all its names. A cursor is no name: it only says where a list goes on.
    pub fn visit_names<'a>(&'a self, visit: Visit<'_, 'a>) {
        match self {
            Self::Account(user)
            | Self::Credential(user)
            | Self::Access { user, .. }
            | Self::Devices(user)
            | Self::Friends(user, _)
            | Self::FriendGroups(user)
            | Self::RequestsIn(user, _)
            | Self::RequestsOut(user, _)
            | Self::Blocks(user, _)
            | Self::Following(user, _)
            | Self::Followers(user, _)
            | Self::Conversations(user, _)
            | Self::Memberships(user)
            | Self::Unread(user)
            | Self::Threads(user, None, _)
            | Self::Scheduled(user) => visit(user.as_str()),
            Self::Profiles(all) => users(all, visit),
            Self::Relation { user, peer } | Self::MayMessage { user, peer } => {
                users([user, peer], visit);
            }
            Self::Blockers { user, peers } => users(peers.iter().chain([user]), visit),
            Self::Sync(from) => visit(from.user.as_str()),
            Self::Conversation(user, conversation)
            | Self::Mentions(user, conversation)
            | Self::Threads(user, Some(conversation), _)
            | Self::Thread(user, conversation, _) => {
                visit(user.as_str());
                conversation.visit_names(visit);
            }
            Self::History { conversation, .. }
            | Self::Revisions { conversation, .. }
            | Self::Replies { conversation, .. }
            | Self::Message(conversation, _)
            | Self::Edits(conversation, _)
            | Self::Reactions(conversation, ..)
            | Self::Receipts(conversation, _)
            | Self::Cursors(conversation, _)
            | Self::Pins(conversation) => conversation.visit_names(visit),
            Self::Group(group)
            | Self::Members(group, _)
            | Self::FindMembers { group, .. }
            | Self::JoinRequests(group, _)
            | Self::Bans(group, _)
            | Self::Attributes(group)
            | Self::Counters(group)
            | Self::Channels(group) => visit(group.as_str()),
            Self::LiveChat(room) => visit(room.as_str()),
            Self::Search(search) => {
                users(search.sender.iter().chain([&search.user]), visit);
                search.conversation.iter().for_each(|id| id.visit_names(visit));
                search.community.iter().for_each(|id| visit(id.as_str()));
            }
            Self::Settings
            | Self::NextDue
            | Self::Accounts(_)
            | Self::Groups(_)
            | Self::Communities(_) => {}
        }
    }
}

fn users<'a>(users: impl IntoIterator<Item = &'a UserId>, visit: Visit<'_, 'a>) {
    users.into_iter().map(UserId::as_str).for_each(visit);
}
