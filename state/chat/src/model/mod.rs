//! Chat's vocabulary: entities ([`relation`], [`group`], [`message`], [`conversation`],
//! [`thread`]), commands ([`command`]), replies and events ([`event`]), queries ([`query`]) and
//! limits ([`limit`]). Ids, accounts and refusals are in [`proto::im`], because other products use
//! them too.
//!
//! Commands carry all random and hashed values, and the log supplies the time.

pub mod command;
pub mod conversation;
mod cursor_text;
pub mod event;
pub mod group;
pub mod limit;
pub mod message;
mod names;
mod options_encoding;
pub mod query;
pub mod relation;
pub mod thread;

pub use command::{Actor, ChatAction, ChatCommand};
pub use conversation::{Entity, Head, UserConversation};
pub use event::{ChatEvent, ChatReply, CommandOutput};
pub use group::{Group, GroupKind, Member};
pub use message::{Body, Content, Message, MessageOptions};
pub use query::{Answer, Query, QueryKind, Response};
pub use relation::{Block, Follow, Friend, FriendRequest};
