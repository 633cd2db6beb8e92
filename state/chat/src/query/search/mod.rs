//! Message text search. An index or a scan proposes candidates, the newest first, and the rows
//! decide: whether the viewer sees a message, and whether it matches. So a stale index can never
//! show what is gone.
//!
//! The work of one query is bounded, and the result has a cursor to continue from. A search needs
//! no consistent view: rows may change between its reads.

pub(crate) mod indexed;
pub(crate) mod matcher;
mod scan;
pub(crate) mod source;

use alloc::{vec, vec::Vec};

use proto::{
    im::{ConversationId, Reject, Sequence, UserId, reject::Part},
    store::View,
    time::LogTime,
};

use self::{indexed::SearchIndex, matcher::Matcher};
use super::{Reader, conversation, history::VisibleRange};
use crate::{
    ChatRows, check, community, key,
    model::{
        Body, Content, Message,
        limit::{PAGE_MAX, SEARCH_BYTES_MAX, SEARCH_ROWS_MAX},
        query::{Search, SearchCursor, SearchResults},
    },
};

/// A longer text counts as several messages.
const LONG_BYTES: usize = 1_024;

/// Where a message stands among those of all conversations. Results descend in this order. Within
/// a conversation it is that of `seq`, because times never go back there.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessagePlace {
    /// When it was sent.
    pub at: LogTime,
    pub conversation: ConversationId,
    /// Its sequence number.
    pub seq: Sequence,
}

/// How a search finds its candidates.
#[derive(Clone, Copy)]
pub enum SearchMethod<'a> {
    /// By an index that has every message.
    Index(&'a dyn SearchIndex),
    /// By reading messages, with the same results.
    Scan,
}

/// Answers a search of `viewer`, or of the back end.
///
/// # Errors
/// The words are missing or too long, or the viewer may not search there.
///
/// # Panics
/// When a row cannot be read: the replica is damaged and must not go on.
pub fn search(
    view: &dyn View,
    viewer: Option<&UserId>,
    search: &Search,
    method: SearchMethod<'_>,
) -> Result<SearchResults, Reject> {
    let mut found = run(&Reader { view, at: LogTime(0), viewer }, search, method)?;
    for (conversation, message) in &mut found.messages {
        ChatRows(view).add_details(Some(&search.user), conversation, message);
    }
    Ok(found)
}

fn run(
    reader: &Reader<'_>,
    search: &Search,
    method: SearchMethod<'_>,
) -> Result<SearchResults, Reject> {
    reader.only(&search.user)?;
    check::filled(Part::Request, search.words.trim().len(), SEARCH_BYTES_MAX)?;
    let conversations = conversations(reader, search)?;

    let below = start(reader, search);
    let new_page = || ResultPage::new(reader, search);
    if let SearchMethod::Index(index) = method
        && let Some(found) = indexed::fill(new_page(), index, &conversations, below.clone())
    {
        return Ok(found);
    }
    Ok(scan::fill(new_page(), &conversations, below.as_ref()))
}

/// The conversations to search, by id.
fn conversations(reader: &Reader<'_>, search: &Search) -> Result<Vec<ConversationId>, Reject> {
    if let Some(conversation) = &search.conversation {
        VisibleRange::new(reader, conversation)?;
        return Ok(vec![conversation.clone()]);
    }

    if let Some(id) = &search.community {
        VisibleRange::new(reader, &ConversationId::Group(id.clone()))?;
        return Ok(community::conversations_of(reader.view, id, &search.user));
    }

    let own = conversation::own_rows(reader, &search.user).into_iter();
    let mut ids: Vec<ConversationId> = own.map(|(id, _)| id).collect();
    ids.sort();
    Ok(ids)
}

/// The place below which the search goes on; `None`: from the newest message.
fn start(reader: &Reader<'_>, search: &Search) -> Option<MessagePlace> {
    let SearchCursor { at, conversation, before } = search.after.clone()?;
    if let Some(at) = at {
        return Some(MessagePlace { at, conversation, seq: before });
    }
    if search.conversation.as_ref() != Some(&conversation) {
        return None;
    }

    let head = reader.read(&key::head(&conversation))?;
    // If that message was trimmed, so were all before it.
    let at = reader.read(&key::message(&conversation, before)).map_or(LogTime(0), |row| row.at);
    (before <= head.head).then_some(MessagePlace { at, conversation, seq: before })
}

/// A page of results while it is filled.
struct ResultPage<'a> {
    reader: &'a Reader<'a>,
    search: &'a Search,
    matcher: Matcher,
    rows_left: usize,
    messages: Vec<(ConversationId, Message)>,
    /// The last candidate. It is in the viewer's range, or the cursor would tell of other
    /// messages.
    reached: Option<MessagePlace>,
}

impl<'a> ResultPage<'a> {
    fn new(reader: &'a Reader<'a>, search: &'a Search) -> Self {
        let matcher = Matcher::new(search);
        let rows_left = SEARCH_ROWS_MAX;
        Self { reader, search, matcher, rows_left, messages: Vec::new(), reached: None }
    }

    /// Whether it has its results, or has done its work and come forward.
    fn is_full(&self) -> bool {
        self.messages.len() >= self.search.limit.clamp(1, PAGE_MAX)
            || (self.rows_left == 0 && self.reached.is_some())
    }

    const fn spend(&mut self, rows: usize) {
        self.rows_left = self.rows_left.saturating_sub(rows);
    }

    /// Takes a message of the range if it is a result.
    fn examine(&mut self, range: &VisibleRange<'_>, message: Message) {
        self.spend(cost(&message));
        if self.matcher.matches(&message) && range.sees(message.seq) {
            self.messages.push((range.conversation.clone(), message));
        }
    }

    /// The results, when there are no further candidates.
    fn into_last(self) -> SearchResults {
        SearchResults { messages: self.messages, next: None }
    }

    /// The results, with a cursor below the last candidate.
    fn into_continued(self) -> SearchResults {
        let is_timed = self.search.conversation.is_none();
        let next = self.reached.map(|MessagePlace { at, conversation, seq }| SearchCursor {
            at: is_timed.then_some(at),
            conversation,
            before: seq,
        });
        SearchResults { messages: self.messages, next }
    }
}

/// How many rows a message counts as: comparing a long one takes as long as many short ones.
fn cost(message: &Message) -> usize {
    match &message.body {
        Body::Content(Content::Merged { items, .. }) => 1 + items.len(),
        Body::Content(content) => {
            let of_text = content.text().map_or(0, |text| text.len() / LONG_BYTES);
            1 + of_text + content.attachments().len()
        }
        Body::Gone { .. } => 1,
    }
}
