//! Parsers for request fields: ids, keys, pages, cursors.

use std::{collections::BTreeMap, str::FromStr};

use cluster_http::{Error, json::quoted};
use icu_normalizer::ComposingNormalizerBorrowed;
use proto::im::id::{ClientKey, ConversationId, GroupId, IdError, Sequence, SessionId, UserId};
use state_chat::model::{
    limit::PAGE_MAX,
    query::{HeadCursor, MemberCursor, PageOf, Search, SearchCursor},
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

/// The cursor that an earlier response gave; `None` at the beginning.
fn cursor<K: FromStr>(text: &str, malformed: &'static str) -> Result<Option<K>, Error> {
    (!text.is_empty()).then(|| text.parse().map_err(|_| Error::Malformed(malformed))).transpose()
}

pub(crate) fn page<K: FromStr>(after: &str, requested: u32) -> Result<PageOf<K>, Error> {
    let after = cursor(after, "after is not from an earlier page")?;
    Ok(PageOf { after, limit: limit(requested) })
}

pub(crate) fn member_page(after: &str, requested: u32) -> Result<PageOf<MemberCursor>, Error> {
    let after = cursor(after, "after is not from an earlier page of this query")?;
    Ok(PageOf { after, limit: limit(requested) })
}

/// Empty values remove.
pub(crate) fn fields(set: BTreeMap<String, String>) -> BTreeMap<String, Option<String>> {
    set.into_iter().map(|(key, value)| (key, (!value.is_empty()).then_some(value))).collect()
}

pub(crate) fn heads(text: &str) -> Result<HeadCursor, Error> {
    cursor(text, "heads is not from an earlier answer").map(Option::unwrap_or_default)
}

/// What to search for, and how far an earlier answer came.
pub(crate) fn search(user: UserId, requested: pb::Search) -> Result<Search, Error> {
    let malformed = "after is not from an earlier answer";
    let after: Option<SearchCursor> = cursor(&requested.after, malformed)?;
    // Only a search within one conversation has cursors without a time.
    if after.as_ref().is_some_and(|after| after.at.is_none()) && requested.conversation.is_empty() {
        return Err(Error::Malformed(malformed));
    }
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

pub(crate) fn sequences<C: FromIterator<Sequence>>(seqs: &[u64]) -> C {
    seqs.iter().copied().map(Sequence).collect()
}
