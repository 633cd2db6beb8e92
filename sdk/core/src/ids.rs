//! The ids of users, conversations and messages.

use crate::Error;

const ID_BYTES_MAX: usize = 64;
const ID_PUNCTUATION: &[u8] = b"-_.@+=|~";

/// A client message id: the key under which the server stores a message only once.
pub type Cmid = [u8; 16];

/// A UUID of version 7 (RFC 9562, section 5.7) of the time and ten random bytes.
#[must_use]
pub fn new_cmid(unix_ms: u64, random: [u8; 10]) -> Cmid {
    let [_, _, time @ ..] = unix_ms.to_be_bytes();
    let mut cmid = [0; 16];
    cmid[..6].copy_from_slice(&time);
    cmid[6..].copy_from_slice(&random);

    cmid[6] = 0x70 | (cmid[6] & 0x0f);
    cmid[8] = 0x80 | (cmid[8] & 0x3f);
    cmid
}

/// Reads the 32 hexadecimal digits by which applications name a [`Cmid`].
///
/// # Errors
/// [`Error::Invalid`] for any other text.
pub fn parse_cmid(text: &str) -> Result<Cmid, Error> {
    let mut cmid = [0; 16];
    hex::decode_to_slice(text, &mut cmid)
        .map_err(|_| Error::invalid("cmid", format!("{text:?} is not 32 hexadecimal digits")))?;
    Ok(cmid)
}

/// Checks the id of a user, a group or a device.
///
/// # Errors
/// [`Error::Invalid`], which names `field`.
pub fn check_id(field: &str, id: &str) -> Result<(), Error> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || ID_PUNCTUATION.contains(&byte);
    if (1..=ID_BYTES_MAX).contains(&id.len()) && id.bytes().all(is_allowed) {
        return Ok(());
    }

    Err(Error::invalid(field, format!("{id:?} is not 1 to 64 of A-Z a-z 0-9 - _ . @ + = | ~")))
}

/// Checks that `conversation` is the id of a group's conversation, or of a private one of `user`.
///
/// # Errors
/// [`Error::Invalid`].
pub fn check_conversation(user: &str, conversation: &str) -> Result<(), Error> {
    if let Some(group) = group_of(conversation) {
        return check_id("conversation", group);
    }

    match peer_of(user, conversation) {
        Some(peer) if peer != user && private_conversation(user, peer) == conversation => {
            check_id("conversation", peer)
        }
        Some(_) | None => Err(Error::invalid(
            "conversation",
            format!("{conversation:?} is neither g:GROUP nor a private conversation of {user}"),
        )),
    }
}

/// The id of the conversation of two users, whether or not it has begun.
#[must_use]
pub fn private_conversation(user: &str, peer: &str) -> String {
    format!("c:{}:{}", user.min(peer), user.max(peer))
}

/// The id of a group's conversation.
#[must_use]
pub fn group_conversation(group: &str) -> String {
    format!("g:{group}")
}

/// The group of a conversation, unless it is private.
#[must_use]
pub fn group_of(conversation: &str) -> Option<&str> {
    conversation.strip_prefix("g:")
}

/// The other user of a private conversation of `user`.
#[must_use]
pub fn peer_of<'a>(user: &str, conversation: &'a str) -> Option<&'a str> {
    let (low, high) = conversation.strip_prefix("c:")?.split_once(':')?;
    if low == user { Some(high) } else { (high == user).then_some(low) }
}
