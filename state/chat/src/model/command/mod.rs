//! Chat commands. They are total: for any input, a replica returns a reply or a refusal.
//!
//! The proposer generates all random and hashed values. Commands are safe to retry: those that
//! would otherwise take effect twice carry an idempotency key.

mod account;
mod conversation;
mod group;
mod guard;
mod import;
mod relation;
mod rules;

use alloc::{boxed::Box, collections::BTreeMap, vec::Vec};

use proto::{
    im::{
        account::{NewAccount, Settings},
        id::{ClientKey, ConversationId, GroupId, Sequence, SessionId, UserId},
        live_chat::{LiveChatAction, LiveChatId},
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

pub use self::{
    account::{AccountAction, FieldPart, Keep, Login, ProfileChange},
    conversation::{
        ConversationAction, MessageAction, OptionsChange, ScheduledMessage, Send, SettingsChange,
    },
    group::{GroupAction, GroupChange, NewChannel, NewGroup},
    guard::{Guard, RequestKey, Seen},
    import::{HistoryRow, ImportedMessage, MessageExtras, NewFriendship, OldChannel, OldGroup},
    relation::{FriendGroupAction, RelationAction},
    rules::{ContactRulesChange, ExtraRules, GroupRulesChange},
};

/// A request to the replicated state. Variants below are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChatCommand {
    /// The caller.
    pub actor: Actor,
    /// The request.
    pub action: ChatAction,
}

/// The caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Actor {
    /// A user, by a token.
    User {
        /// The account.
        user: UserId,
        /// The login of the token; refused once it has ended. `None` for tokens without one.
        session: Option<SessionId>,
        /// The epoch of the token; refused once the account has a later one. `None` for tokens
        /// without one.
        epoch: Option<u32>,
    },
    /// The application's back end or an administrator: may do everything that makes sense.
    Backend {
        /// In whose name. That user's limits apply.
        user: Option<UserId>,
    },
}

/// The request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChatAction {
    /// About an account.
    Account { user: UserId, action: AccountAction },
    /// Makes several accounts, at most `IMPORT_MAX`. Back end only.
    ImportAccounts {
        /// The records; one that exists is left as it is.
        accounts: Vec<NewAccount>,
    },
    /// About the acting user and another.
    Relation {
        /// The other.
        peer: UserId,
        action: RelationAction,
    },
    /// About the acting user's friend groups.
    FriendGroup(FriendGroupAction),
    /// About a group.
    Group { group: GroupId, action: GroupAction },
    /// A message of the acting user.
    Send(Box<Send>),
    /// About an existing message.
    Message {
        conversation: ConversationId,
        /// Which message.
        seq: Sequence,
        action: MessageAction,
    },
    /// About what the acting user keeps of a conversation.
    Conversation { conversation: ConversationId, action: ConversationAction },
    /// Replaces the settings of the installation. Back end only.
    Configure(Settings),
    /// Housekeeping: does what is due, about `rows` rows of it, at most `EXPIRE_ROWS_MAX`. Back end
    /// only.
    Expire {
        /// The row count.
        rows: u32,
    },
    /// Makes friends of several pairs, at most `IMPORT_MAX`, whatever their rules. Back end only.
    ImportFriends {
        /// The records; existing friends stay as they are.
        friends: Vec<NewFriendship>,
    },
    /// Makes several groups as they were elsewhere, at most `IMPORT_MAX`. Back end only.
    ImportGroups {
        /// The records; one that exists is left as it is.
        groups: Vec<OldGroup>,
    },
    /// Appends messages as they were sent elsewhere, at most `IMPORT_MAX`. No user is notified,
    /// nothing counts as unread. Back end only.
    ImportMessages {
        /// To which conversation; a private one opens with it.
        conversation: ConversationId,
        /// Those, the oldest first; one whose key is known is left as it is.
        messages: Vec<ImportedMessage>,
    },
    /// About a live chat's lease. Back end only.
    Live { room: LiveChatId, action: LiveChatAction },
    /// The acting user has received several conversations up to these messages, at most `PAGE_MAX`.
    /// Those that the user is not in are skipped.
    DeliveredMany(BTreeMap<ConversationId, Sequence>),
    /// Has a message of the acting user sent later. With an equal key again: replaces it, unless it
    /// was sent.
    Schedule {
        /// The message.
        send: Box<Send>,
        /// When it is sent.
        at: LogTime,
    },
    /// Removes the acting user's scheduled message with this key, if there is one.
    CancelScheduled(ClientKey),
    /// Another action, with conditions. Only the chat state machine sees the guard: whatever
    /// follows a command gets the action without it.
    Guarded {
        /// The conditions.
        guard: Guard,
        /// The action, which has no guard itself.
        action: Box<Self>,
    },
    /// As `ImportMessages`, with threads, edits, reactions and pins. A refused message keeps its
    /// place, which it takes when it comes again. Back end only.
    ImportHistory {
        /// To which conversation; a private one opens with it.
        conversation: ConversationId,
        /// The oldest first: at most `IMPORT_MAX`, with `IMPORT_EXTRAS_MAX` extras in all.
        rows: Vec<HistoryRow>,
    },
    /// Makes several channels as they were elsewhere, at most `IMPORT_MAX` with their members. Back
    /// end only.
    ImportChannels {
        /// The records; one that exists is left as it is.
        channels: Vec<OldChannel>,
    },
}
