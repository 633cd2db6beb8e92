//! Parsers for request fields: ids, keys, pages, cursors.

use std::{collections::BTreeMap, str::FromStr};

use cluster_http::{Error, json::quoted};
use icu_normalizer::ComposingNormalizerBorrowed;
use proto::{
    im::id::{ClientKey, ConversationId, GroupId, IdError, Sequence, SessionId, UserId},
    time::LogTime,
};
use state_chat::model::{
    limit::PAGE_MAX,
    query::{HeadCursor, ListCursor, MemberCursor, PageOf, Search, SearchCursor},
};

use crate::wire::pb;

/// Bytes that come of the text of a UUID where base64 is read.
const UUID_TEXT: usize = 27;
/// Rows of a page where the request does not say.
const PAGE: usize = 50;

/// The id that a field holds.
///
/// # Errors
/// The text is no such id.
pub(super) fn id<T: FromStr<Err = IdError>>(field: &str, text: &str) -> Result<T, Error> {
    text.parse().map_err(|error| match error {
        IdError::Length { bytes: 0 } => Error::field(field, "this is missing or empty"),
        error => Error::field(field, format!("{} is not a valid id: {error}", quoted(text))),
    })
}

/// Parses a user id.
///
/// # Errors
/// The text is no such id.
pub(super) fn user(text: &str) -> Result<UserId, Error> {
    id("user", text)
}

/// Parses a group id.
///
/// # Errors
/// The text is no such id.
pub(super) fn group(text: &str) -> Result<GroupId, Error> {
    id("group", text)
}

/// Parses a conversation id.
///
/// # Errors
/// The text is no such id.
pub(super) fn conversation(text: &str) -> Result<ConversationId, Error> {
    let read = id("conversation", text);
    // The client sorted the ids by locale, or not at all.
    let swapped = || {
        let (high, low) = text.strip_prefix("c:")?.split_once(':')?;
        format!("c:{low}:{high}").parse::<ConversationId>().ok()
    };
    read.map_err(|error| match swapped() {
        Some(meant) => {
            let cause = format!("the ids must be in the order of their bytes: {meant}");
            Error::field("conversation", cause)
        }
        None => error,
    })
}

/// Parses the id of a login.
///
/// # Errors
/// The text is no such id.
pub fn session(text: &str) -> Result<SessionId, Error> {
    let malformed = || Error::Malformed("session is not an id");
    let digits = text.strip_prefix("se_").ok_or_else(malformed)?;
    u64::from_str_radix(digits, 16).map(SessionId).map_err(|_| malformed())
}

pub(crate) fn users<C: FromIterator<UserId>>(field: &str, texts: &[String]) -> Result<C, Error> {
    texts.iter().map(|text| id(field, text)).collect()
}

/// A client's key has 16 bytes.
///
/// # Errors
/// It has another length.
pub fn key(field: &str, bytes: &[u8]) -> Result<ClientKey, Error> {
    let wrong = || {
        let uuid =
            if bytes.len() == UUID_TEXT { "; send the UUID's bytes, not its text" } else { "" };
        Error::field(field, format!("this has {} bytes instead of 16{uuid}", bytes.len()))
    };
    bytes.try_into().map(ClientKey).map_err(|_| wrong())
}

/// Without a key, `fresh` is used, and repeating the request is not harmless.
pub(crate) fn key_or(bytes: &[u8], fresh: ClientKey) -> Result<ClientKey, Error> {
    if bytes.is_empty() { Ok(fresh) } else { key("key", bytes) }
}

/// Normalises a label, so that it compares equal whatever keyboard it was typed on.
pub(crate) fn label(text: String) -> String {
    ComposingNormalizerBorrowed::new_nfc().normalize(&text).into_owned()
}

pub(crate) const fn limit(requested: u32) -> usize {
    match requested as usize {
        0 => PAGE,
        requested if requested > PAGE_MAX => PAGE_MAX,
        requested => requested,
    }
}

pub(crate) fn page<K: FromStr>(after: &str, requested: u32) -> Result<PageOf<K>, Error> {
    let after = if after.is_empty() {
        None
    } else {
        Some(after.parse().map_err(|_| Error::Malformed("after is not from an earlier page"))?)
    };
    Ok(PageOf { after, limit: limit(requested) })
}

/// How far a search of members came: `word:user`.
pub(crate) fn member_page(after: &str, requested: u32) -> Result<PageOf<MemberCursor>, Error> {
    let read = || {
        let (word, user) = after.rsplit_once(':')?;
        Some(MemberCursor { word: word.to_owned(), user: user.parse().ok()? })
    };
    let malformed = Error::Malformed("after is not from an earlier page of this query");
    let after = if after.is_empty() { None } else { Some(read().ok_or(malformed)?) };
    Ok(PageOf { after, limit: limit(requested) })
}

pub(crate) fn member_cursor_text(cursor: &MemberCursor) -> String {
    format!("{}:{}", cursor.word, cursor.user)
}

/// Empty values remove.
pub(crate) fn fields(set: BTreeMap<String, String>) -> BTreeMap<String, Option<String>> {
    set.into_iter().map(|(key, value)| (key, (!value.is_empty()).then_some(value))).collect()
}

/// `pinned.at-latest.conversation`.
pub(crate) fn page_cursor_text(place: &ListCursor) -> String {
    let ListCursor { pinned, at, conversation, latest } = place;
    format!("{}.{}-{}.{conversation}", u8::from(*pinned), at.0, latest.0)
}

pub(crate) fn page_cursor(after: &str, requested: u32) -> Result<PageOf<ListCursor>, Error> {
    let read = || {
        let mut parts = after.splitn(3, '.');
        let pinned = match parts.next()? {
            "0" => false,
            "1" => true,
            _ => return None,
        };
        let (at, latest) = parts.next()?.split_once('-')?;
        let (at, latest) = (LogTime(at.parse().ok()?), LogTime(latest.parse().ok()?));
        Some(ListCursor { pinned, at, conversation: parts.next()?.parse().ok()?, latest })
    };
    let malformed = Error::Malformed("after is not from an earlier page");
    let after = if after.is_empty() { None } else { Some(read().ok_or(malformed)?) };
    Ok(PageOf { after, limit: limit(requested) })
}

/// `[epoch-]at.[conversation]`.
pub(crate) fn heads_text(heads: &HeadCursor) -> String {
    let epoch = if heads.epoch == 0 { String::new() } else { format!("{}-", heads.epoch) };
    let after = heads.after.as_ref().map(ToString::to_string).unwrap_or_default();
    format!("{epoch}{}.{after}", heads.at.0)
}

pub(crate) fn heads(text: &str) -> Result<HeadCursor, Error> {
    if text.is_empty() {
        return Ok(HeadCursor::default());
    }
    let read = || {
        let (position, after) = text.split_once('.')?;
        let (epoch, at) = position.split_once('-').unwrap_or(("0", position));
        let after = if after.is_empty() { None } else { Some(after.parse().ok()?) };
        Some(HeadCursor { epoch: epoch.parse().ok()?, at: LogTime(at.parse().ok()?), after })
    };
    read().ok_or(Error::Malformed("heads is not from an earlier answer"))
}

/// What to search for, and how far an earlier answer came: `[at.]conversation.before`.
pub(crate) fn search(user: UserId, requested: pb::Search) -> Result<Search, Error> {
    let read = || {
        let (place, before) = requested.after.rsplit_once('.')?;
        let before = Sequence(before.parse().ok()?);
        // No conversation id begins with a digit.
        let timed = place.split_once('.').and_then(|(at, rest)| Some((at.parse().ok()?, rest)));
        let (at, conversation) = timed.map_or((None, place), |(at, rest)| (Some(at), rest));
        // Only a search within one conversation has cursors without a time.
        if at.is_none() && requested.conversation.is_empty() {
            return None;
        }
        Some(SearchCursor { at: at.map(LogTime), conversation: conversation.parse().ok()?, before })
    };
    let malformed = Error::Malformed("after is not from an earlier answer");
    let after = if requested.after.is_empty() { None } else { Some(read().ok_or(malformed)?) };
    let named = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    if !requested.community.is_empty() && !requested.conversation.is_empty() {
        return Err(Error::field("community", "give either this or a conversation"));
    }
    Ok(Search {
        user,
        community: named(&requested.community).map(|text| id("community", &text)).transpose()?,
        conversation: named(&requested.conversation).map(|id| conversation(&id)).transpose()?,
        sender: named(&requested.sender).map(|text| id("sender", &text)).transpose()?,
        after,
        limit: limit(requested.limit),
        words: requested.words,
    })
}

pub(crate) fn search_text(place: &SearchCursor) -> String {
    let at = place.at.map(|at| format!("{}.", at.0)).unwrap_or_default();
    format!("{at}{}.{}", place.conversation, place.before.0)
}

pub(crate) fn sequences<C: FromIterator<Sequence>>(seqs: &[u64]) -> C {
    seqs.iter().copied().map(Sequence).collect()
}

#[cfg(test)]
mod tests {
    use super::{page_cursor, page_cursor_text};

    #[test]
    fn a_page_cursor_is_written_as_it_was_read() {
        let cursor = page_cursor("1.5-9.g:team", 0).unwrap().after.unwrap();
        assert_eq!(page_cursor_text(&cursor), "1.5-9.g:team");
    }
}
