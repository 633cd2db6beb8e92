//! Message text search. There is no index: messages are scanned newest first, a bounded number per
//! query, and the result has a cursor to continue from. Words are normalised, see [`folded`], and
//! match as substrings.

use alloc::{boxed::Box, string::String, vec::Vec};
use core::ops::RangeInclusive;

use icu_normalizer::DecomposingNormalizerBorrowed;
use proto::im::{
    Answer, Body, Content, ConversationId, Message, Reject, Sequence,
    limit::{PAGE_MAX, SEARCH_BYTES_MAX, SEARCH_ROWS_MAX},
    message::SystemMessage,
    query::{Search, SearchCursor, SearchResults},
    reject::Part,
};

use super::{Reader, conversation, history::VisibleRange};
use crate::check;

/// A longer text counts as several messages.
const LONG_BYTES: usize = 1_024;
/// Soft hyphen, zero-width space, word joiner and its predecessor.
const INVISIBLE: [char; 4] = ['\u{ad}', '\u{200b}', '\u{2060}', '\u{feff}'];
const DOT_ABOVE: char = '\u{307}';
/// Combining Diacritical Marks.
const ACCENTS: RangeInclusive<char> = '\u{300}'..='\u{36f}';

pub(super) fn answer(reader: &Reader<'_>, search: &Search) -> Result<Answer, Reject> {
    reader.only(&search.user)?;
    check::filled(Part::Request, search.words.trim().len(), SEARCH_BYTES_MAX)?;
    let words = folded(&search.words);
    let mut hunt = SearchRun {
        search,
        words: words.split_whitespace().collect(),
        limit: search.limit.clamp(1, PAGE_MAX),
        rows_left: SEARCH_ROWS_MAX,
        found: SearchResults::default(),
    };
    match &search.conversation {
        Some(conversation) => hunt.through(&VisibleRange::new(reader, conversation)?),
        None => {
            for conversation in conversations(reader, search) {
                // The user may have been removed since: that conversation is skipped.
                if let Ok(sight) = VisibleRange::new(reader, &conversation) {
                    hunt.through(&sight);
                }
                if hunt.found.next.is_some() {
                    break;
                }
            }
        }
    }
    Ok(Answer::Found(Box::new(hunt.found)))
}

/// The user's conversations by id, from where the search goes on.
fn conversations(reader: &Reader<'_>, search: &Search) -> Vec<ConversationId> {
    let own = conversation::own_rows(reader, &search.user).into_iter();
    let mut ids: Vec<ConversationId> = own.map(|(id, _)| id).collect();
    ids.sort();
    if let Some(after) = &search.after {
        ids.retain(|id| *id >= after.conversation);
    }
    ids
}

/// One search at work.
struct SearchRun<'a> {
    search: &'a Search,
    words: Vec<&'a str>,
    limit: usize,
    rows_left: usize,
    found: SearchResults,
}

impl SearchRun<'_> {
    /// Looks through a conversation, until it is at its end or this answer is: then `found.next` is
    /// set.
    fn through(&mut self, sight: &VisibleRange<'_>) {
        let after = self.search.after.as_ref();
        let after = after.filter(|after| after.conversation == *sight.conversation);
        let from = after.map_or(Sequence(0), |after| after.before.previous());
        if after.is_some_and(|after| after.before <= Sequence(1)) {
            return;
        }
        self.rows_left = self.rows_left.saturating_sub(1);
        let is_full = |hunt: &Self| hunt.rows_left == 0 || hunt.found.messages.len() >= hunt.limit;
        sight.down(from, &mut |message| {
            if is_full(self) {
                let before = message.seq.next();
                let conversation = sight.conversation.clone();
                self.found.next = Some(SearchCursor { conversation, before });
                return false;
            }
            self.rows_left = self.rows_left.saturating_sub(cost(&message));
            if self.is_meant(&message) && sight.sees(message.seq) {
                self.found.messages.push((sight.conversation.clone(), message));
            }
            true
        });
    }

    fn is_meant(&self, message: &Message) -> bool {
        let by = self.search.sender.as_ref();
        let Body::Content(content) = &message.body else { return false };
        if by.is_some_and(|by| message.sender.as_ref() != Some(by)) {
            return false;
        }
        let text = folded(&text(content));
        let plain = if text.is_ascii() { String::new() } else { without_marks(&text) };
        // A query without accents matches letters with and without them.
        let is_in = |word: &&str| text.contains(word) || plain.contains(word);
        self.words.iter().all(is_in)
    }
}

/// How many rows a message counts as: comparing a long one takes as long as many short ones.
fn cost(message: &Message) -> usize {
    match &message.body {
        Body::Content(Content::Text { text }) => 1 + text.len() / LONG_BYTES,
        Body::Content(Content::Merged { items, .. }) => 1 + items.len(),
        Body::Content(_) | Body::Gone { .. } => 1,
    }
}

/// A text in the form in which words are compared: letters and their marks apart (NFKD of Unicode
/// Standard Annex 15), so that it does not matter which keyboard they come from, and without case.
#[must_use]
pub fn folded(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let mut folded = String::with_capacity(text.len());
    for letter in DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(text.chars()) {
        // A small i has its dot already: that of the Turkish capital says nothing more.
        if INVISIBLE.contains(&letter) || (letter == DOT_ABOVE && folded.ends_with('i')) {
            continue;
        }
        // By way of the capital letter, so that a sharp s is ss, and both small sigmas are one.
        let capital = letter.to_lowercase().flat_map(char::to_uppercase);
        folded.extend(capital.flat_map(char::to_lowercase));
    }
    folded
}

/// A folded text without accents.
#[must_use]
pub fn without_marks(folded: &str) -> String {
    folded.chars().filter(|letter| !ACCENTS.contains(letter)).collect()
}

/// The searchable text of a content.
fn text(content: &Content) -> String {
    let mut text = String::new();
    let mut add = |part: &str| {
        text.push_str(part);
        text.push('\n');
    };
    match content {
        Content::Text { text } => add(text),
        Content::Image { file, .. }
        | Content::Voice { file, .. }
        | Content::Video { file, .. }
        | Content::File { file } => add(&file.name),
        Content::Location { title, .. } => add(title),
        Content::Custom { summary, .. } => add(summary),
        Content::Merged { title, items } => {
            add(title);
            items.iter().for_each(|item| add(&item.text));
        }
        Content::Tip(SystemMessage::Renamed { name, .. }) => add(name),
        Content::Tip(_) => {}
    }
    text
}
