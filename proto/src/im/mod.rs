//! The types of chat that other products share: ids ([`id`]), accounts ([`account`]), the leases of
//! live chats ([`live_chat`]) and refusals ([`reject`]). Messages, groups, commands and events are
//! in `state_chat::model`, so that a change of them recompiles only chat.
//!
//! Text ids are validated on construction and decoding, so every value is valid.

pub mod account;
pub mod id;
pub mod live_chat;
mod member;
pub mod reject;

pub use account::{Account, AccountState, Credential, Device, Platform, Profile, Settings};
pub use id::{
    ClientKey, ConversationId, DeviceId, GroupId, IdError, Pair, Sequence, SessionId, UserId,
    UserSeq,
};
pub use live_chat::{LiveChatAction, LiveChatId, LiveChatLease, Restriction};
pub use member::{NewMember, Role};
pub use reject::Reject;
