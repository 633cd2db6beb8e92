//! Stored rows as the messages of the wire schema.
//!
//! Queries build their responses from these, and the server its pushes and callbacks. Nothing here
//! decides what a viewer may see: the caller has done that.

mod account;
mod group;
mod message;

use alloc::{
    string::{String, ToString},
    vec::Vec,
};
use core::time::Duration;

use proto::im::UserId;
use proto_chat as pb;

pub use self::{
    account::{account, profile},
    group::group,
    message::{content, found, message},
};
pub(crate) use self::{
    account::{device, friend, friend_groups, friend_request},
    group::{ban, join_request, member, role},
    message::{scheduled, thread_summary},
};
use crate::model::Entity;

/// What an entity is, its id, and the message if it is about one.
#[must_use]
pub fn entity(entity: &Entity) -> (pb::Entity, String, u64) {
    let (what, id) = match entity {
        Entity::Account => (pb::Entity::Account, String::new()),
        Entity::Profile => (pb::Entity::Profile, String::new()),
        Entity::Device(device) => (pb::Entity::Device, device.to_string()),
        Entity::Friend(user) => (pb::Entity::Friend, user.to_string()),
        Entity::RequestIn(user) => (pb::Entity::RequestIn, user.to_string()),
        Entity::RequestOut(user) => (pb::Entity::RequestOut, user.to_string()),
        Entity::FriendGroups => (pb::Entity::FriendGroups, String::new()),
        Entity::Block(user) => (pb::Entity::Block, user.to_string()),
        Entity::Following(user) => (pb::Entity::Following, user.to_string()),
        Entity::Conversation(conversation) => (pb::Entity::Conversation, conversation.to_string()),
        Entity::Hidden(conversation, seq) => {
            return (pb::Entity::HiddenMessage, conversation.to_string(), seq.0);
        }
        Entity::JoinRequest(group) => (pb::Entity::JoinRequest, group.to_string()),
        Entity::Thread(conversation, root) => {
            return (pb::Entity::Thread, conversation.to_string(), root.0);
        }
        Entity::Scheduled => (pb::Entity::Scheduled, String::new()),
    };
    (what, id, 0)
}

/// A duration in whole milliseconds.
#[must_use]
pub fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// The ids of users.
pub fn names<'a>(users: impl IntoIterator<Item = &'a UserId>) -> Vec<String> {
    users.into_iter().map(ToString::to_string).collect()
}

/// The text of an id or a cursor. The schema has an empty string for one that is absent.
pub(crate) fn or_empty(value: Option<&impl ToString>) -> String {
    value.map(ToString::to_string).unwrap_or_default()
}

/// A response leaves out what is zero, as it did before its fields could be absent.
fn unless_zero<T: Default + PartialEq>(value: T) -> Option<T> {
    (value != T::default()).then_some(value)
}
