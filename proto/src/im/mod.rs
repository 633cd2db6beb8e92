//! Chat types: ids ([`id`]), entities ([`account`], [`relation`], [`group`], [`message`],
//! [`conversation`], [`thread`]), commands ([`command`]), replies and events ([`event`]), queries
//! ([`query`]), refusals ([`reject`]) and limits ([`limit`]).
//!
//! Text ids are validated on construction and decoding, so every value is valid. Commands carry all
//! random and hashed values; the log supplies the time.

pub mod account;
pub mod command;
pub mod conversation;
pub mod event;
pub mod group;
pub mod id;
pub mod limit;
pub mod live_chat;
pub mod message;
mod names;
mod options_encoding;
pub mod query;
pub mod reject;
pub mod relation;
pub mod thread;

pub use account::{Account, AccountState, Credential, Device, Platform, Profile, Settings};
pub use command::{Actor, ChatAction, ChatCommand};
pub use conversation::{Entity, Head, UserConversation};
pub use event::{ChatEvent, ChatReply, CommandOutput};
pub use group::{Group, GroupKind, Member, Role};
pub use id::{
    ClientKey, ConversationId, DeviceId, GroupId, IdError, Pair, Sequence, SessionId, UserId,
    UserSeq,
};
pub use live_chat::{LiveChatAction, LiveChatId, LiveChatLease, Restriction};
pub use message::{Body, Content, Message, MessageOptions};
pub use query::{Answer, Query, QueryKind};
pub use reject::Reject;
pub use relation::{Block, Follow, Friend, FriendRequest};
