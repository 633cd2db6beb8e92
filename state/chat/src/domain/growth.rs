//! Which commands of chat add data.

use state_machine::Growth;

use crate::{
    call_message,
    model::{
        ChatAction, ChatCommand, Content,
        command::{
            AccountAction, ConversationAction, FriendGroupAction, GroupAction, MessageAction,
            RelationAction,
        },
    },
};

impl Growth for ChatCommand {
    fn adds_data(&self) -> bool {
        match self.action.unguarded() {
            // A guard within a guard is refused. A key's rows are few, and replace older ones.
            ChatAction::Guarded { .. } => false,
            ChatAction::Send(send) => !begins_call(&send.content),
            ChatAction::Schedule { .. }
            | ChatAction::ImportAccounts { .. }
            | ChatAction::ImportFriends { .. }
            | ChatAction::ImportGroups { .. }
            | ChatAction::ImportChannels { .. }
            | ChatAction::ImportHistory { .. }
            | ChatAction::ImportMessages { .. } => true,
            ChatAction::Account { action, .. } => action.adds_data(),
            ChatAction::Relation { action, .. } => action.adds_data(),
            ChatAction::FriendGroup(action) => action.adds_data(),
            ChatAction::Group { action, .. } => action.adds_data(),
            ChatAction::Message { action, .. } => action.adds_data(),
            ChatAction::Conversation { action, .. } => action.adds_data(),
            // `Expire` also sends the scheduled messages, whose content is stored already.
            ChatAction::Expire { .. }
            | ChatAction::Configure(_)
            | ChatAction::Live { .. }
            | ChatAction::DeliveredMany(_)
            | ChatAction::CancelScheduled(_) => false,
        }
    }
}

/// A call in a conversation cannot begin without its message.
fn begins_call(content: &Content) -> bool {
    [false, true]
        .into_iter()
        .any(|is_video| *content == call_message::message_content(is_video, None))
}

impl Growth for AccountAction {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create { .. } | Self::UpdateProfile(_) | Self::UpdateProfileKeeping { .. } => {
                true
            }
            Self::SetState { .. }
            | Self::Delete
            | Self::SetCredential { .. }
            | Self::SetRules { .. }
            | Self::ChangeRules(_)
            | Self::Login(_)
            | Self::Refresh { .. }
            | Self::Logout { .. }
            | Self::RevokeAll => false,
        }
    }
}

impl Growth for RelationAction {
    fn adds_data(&self) -> bool {
        match self {
            Self::Request { .. }
            | Self::Befriend { .. }
            | Self::SetFriend { .. }
            | Self::Follow => true,
            Self::Cancel
            | Self::Accept { .. }
            | Self::Refuse
            | Self::Unfriend
            | Self::Block
            | Self::Unblock
            | Self::Unfollow => false,
        }
    }
}

impl Growth for FriendGroupAction {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create { .. } => true,
            Self::Rename { .. } | Self::Remove { .. } => false,
        }
    }
}

impl Growth for GroupAction {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(_)
            | Self::CreateWithExtraRules { .. }
            | Self::CreateChannel(_)
            | Self::Update(_)
            | Self::UpdateMember { .. }
            | Self::Count { .. }
            | Self::Import { .. } => true,
            Self::SetAttribute { value, .. } => value.is_some(),
            Self::SetRules(_)
            | Self::ChangeRules(_)
            | Self::ChangeExtraRules { .. }
            | Self::JoinByLink { .. }
            | Self::Dismiss
            | Self::Join { .. }
            | Self::CancelJoin
            | Self::AnswerJoin { .. }
            | Self::Invite { .. }
            | Self::Leave
            | Self::Remove { .. }
            | Self::Ban { .. }
            | Self::Unban { .. }
            | Self::SetRole { .. }
            | Self::Transfer { .. }
            | Self::Mute { .. }
            | Self::MuteAll { .. }
            | Self::RemoveCounter { .. } => false,
        }
    }
}

impl Growth for MessageAction {
    fn adds_data(&self) -> bool {
        match self {
            Self::Edit { .. } | Self::EditWithOptions { .. } => true,
            Self::React { on, .. } | Self::Pin { on } => *on,
            Self::Withdraw { .. } => false,
        }
    }
}

impl Growth for ConversationAction {
    fn adds_data(&self) -> bool {
        match self {
            // Settings replace those before, and clients keep them in one queue with read marks.
            Self::Update(_)
            | Self::Read { .. }
            | Self::Delivered { .. }
            | Self::Clear
            | Self::Hide { .. }
            | Self::HideMessages { .. }
            | Self::ReadThread { .. }
            | Self::FollowThread { .. } => false,
        }
    }
}
