//! The parsers of ids for routes that [`super::read`] does not serve.
//!
//! Those of users, groups and conversations take the caller's [`Reach`], so that a handler gets no
//! id of another application unless it says so, by [`unchecked_id`].

use std::str::FromStr;

use cluster_http::{Error, Reach};
use proto::im::id::{ConversationId, DeviceId, GroupId, IdError, UserId};

use super::text;

/// Parses the id of a user in reach.
///
/// # Errors
/// The text is no such id, or names a foreign user.
pub fn user(reach: &Reach, field: &str, id: &str) -> Result<UserId, Error> {
    let user: UserId = text::id(field, id)?;
    reach.require(user.as_str())?;
    Ok(user)
}

/// Parses the id of a group in reach.
///
/// # Errors
/// The text is no such id, or names a foreign group.
pub fn group_id(reach: &Reach, id: &str) -> Result<GroupId, Error> {
    let group = text::group(id)?;
    reach.require(group.as_str())?;
    Ok(group)
}

/// Parses the id of a conversation whose group or users are in reach.
///
/// # Errors
/// The text is no such id, or has a foreign name.
pub fn conversation(reach: &Reach, id: &str) -> Result<ConversationId, Error> {
    let conversation = text::conversation(id)?;
    match &conversation {
        ConversationId::Private(pair) => {
            reach.require(pair.low().as_str())?;
            reach.require(pair.high().as_str())?;
        }
        ConversationId::Group(group) => reach.require(group.as_str())?,
    }
    Ok(conversation)
}

/// Parses the id of a device, which belongs to its user.
///
/// # Errors
/// The text is no such id.
pub fn device(id: &str) -> Result<DeviceId, Error> {
    text::id("device", id)
}

/// Parses an id of any application. That is right where it opens nothing, as the cursor of a list;
/// where there is no caller yet, as at a login; and in an import, whose commands are checked whole.
///
/// # Errors
/// The text is no such id.
pub fn unchecked_id<T: FromStr<Err = IdError>>(field: &str, id: &str) -> Result<T, Error> {
    text::id(field, id)
}
