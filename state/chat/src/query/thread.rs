//! Thread queries: one thread, lists of them, and unread replies.

use alloc::{collections::BTreeMap, vec::Vec};
use core::cell::RefCell;

use proto::{
    im::{ConversationId, Reject, Sequence, UserId},
    store::Direction,
};
use proto_chat as pb;

use super::{
    Reader,
    conversation::{exempt, is_mention, sequences},
    details,
};
use crate::{
    blocking::ContributionFilter,
    conversation::first_visible,
    key::{self, Rest, table},
    model::{
        Body, QueryKind, Response,
        limit::{PAGE_MAX, THREAD_CURSORS_MAX},
        query::PageOf,
        thread::{ThreadListCursor, ThreadSummary},
    },
    own_unread::OwnUnread,
    scan::Scan,
    thread::{self, Thread},
    thread_cursor::{self, ThreadCursor},
    to_wire, tx,
};

/// Most unread replies of a conversation that are searched for mentions, the newest threads first.
const REPLIES_SEARCHED_MAX: usize = 2_000;

pub(super) fn respond(reader: &Reader<'_>, ask: &QueryKind) -> Result<Response, Reject> {
    match ask {
        QueryKind::Thread(user, conversation, root) => {
            reader.only(user)?;
            VisibleThreads::read(reader, user, conversation)?.view(*root).map(Response::Thread)
        }
        QueryKind::Threads(user, conversation, page) => {
            reader.only(user)?;
            let limit = page.limit.clamp(1, PAGE_MAX);
            let mut rows = match conversation {
                Some(id) => VisibleThreads::read(reader, user, id)?.newest(page, limit + 1),
                None => followed(reader, user, page, limit + 1),
            };
            let more = rows.len() > limit;
            rows.truncate(limit);
            let next = to_wire::or_empty(rows.last().filter(|_| more).map(|(place, _)| place));
            let threads = rows.into_iter().map(|(_, thread)| thread).collect();
            Ok(Response::Threads(pb::Threads { threads, next }))
        }
        _ => Err(Reject::NotPermitted),
    }
}

/// The threads that a user follows, in all conversations. They are few enough to be sorted here.
fn followed(
    reader: &Reader<'_>,
    user: &UserId,
    page: &PageOf<ThreadListCursor>,
    limit: usize,
) -> Vec<(ThreadListCursor, pb::Thread)> {
    let prefix = key::of_user(table::THREAD_CURSOR, user);
    let thread = |rest: &mut Rest<'_>| rest.conversation().zip(rest.sequence());
    let cursors: Vec<(_, ThreadCursor)> =
        tx::rows(reader.view, &prefix, THREAD_CURSORS_MAX as usize, thread);

    let mut places: Vec<(ThreadListCursor, Sequence)> = cursors
        .into_iter()
        .filter(|(_, cursor)| cursor.following)
        .filter_map(|((conversation, root), _)| {
            let thread = reader.read(&key::thread(&conversation, root))?;
            Some((place_of(conversation, &thread)?, root))
        })
        .filter(|(place, _)| page.after.as_ref().is_none_or(|after| place < after))
        .collect();
    places.sort_by(|a, b| b.cmp(a));

    let mut conversations = BTreeMap::new();
    let mut rows = Vec::new();
    for (place, root) in &places {
        let id = &place.conversation;
        let threads =
            conversations.entry(id).or_insert_with(|| VisibleThreads::read(reader, user, id).ok());
        let view = threads.as_ref().and_then(|threads| threads.listed(*root));
        rows.extend(view.map(|view| (place.clone(), view)));
        if rows.len() == limit {
            break;
        }
    }
    rows
}

/// `None` before the first reply: such a thread is in no list.
fn place_of(conversation: ConversationId, thread: &Thread) -> Option<ThreadListCursor> {
    let summary = thread.summary.as_ref()?;
    Some(ThreadListCursor { last_at: summary.last_at, conversation, last_seq: summary.last_seq })
}

/// The threads of a conversation, as one member sees them.
pub(super) struct VisibleThreads<'a> {
    reader: &'a Reader<'a>,
    user: &'a UserId,
    conversation: &'a ConversationId,
    /// The first message that the user can see.
    first: Sequence,
    exempt: RefCell<ExemptReplies>,
}

/// The counted replies that are [`exempt`]. A user may have hidden many messages, so each is read
/// once for all threads, and only if it follows an unread reply.
struct ExemptReplies {
    /// They are known from here on.
    from: Sequence,
    /// Their sequence numbers, by root.
    by_root: BTreeMap<Sequence, Vec<Sequence>>,
}

impl<'a> VisibleThreads<'a> {
    pub(super) const fn new(
        reader: &'a Reader<'a>,
        user: &'a UserId,
        conversation: &'a ConversationId,
        first: Sequence,
    ) -> Self {
        let exempt = ExemptReplies { from: Sequence(u64::MAX), by_root: BTreeMap::new() };
        Self { reader, user, conversation, first, exempt: RefCell::new(exempt) }
    }

    pub(super) fn read(
        reader: &'a Reader<'a>,
        user: &'a UserId,
        conversation: &'a ConversationId,
    ) -> Result<Self, Reject> {
        let head = reader.read(&key::head(conversation));
        let member = reader.read(&key::member(conversation, user));
        let own = reader.read(&key::own(user, conversation));
        let ((head, member), own) =
            head.zip(member).zip(own).ok_or(Reject::ConversationNotFound)?;
        Ok(Self::new(reader, user, conversation, first_visible(&head, &member, &own)))
    }

    /// The thread of a message, which need not have replies yet.
    pub(super) fn view(&self, root: Sequence) -> Result<pb::Thread, Reject> {
        let Self { reader, user, conversation, first, .. } = *self;
        let thread = reader.read(&key::thread(conversation, root));
        let message = reader.read(&key::message(conversation, root));
        thread::check_root(thread.as_ref(), message.as_ref(), root, first)?;
        let thread = thread.unwrap_or_default();

        let cursor = reader.read(&key::thread_cursor(user, conversation, root));
        let read = cursor.map_or(Sequence(0), |cursor| cursor.read);
        let following = match cursor {
            Some(cursor) => cursor.following,
            // The first reply makes the cursor. One that is missing later was forgotten.
            None => {
                let author = message.as_ref().and_then(|message| message.sender.as_ref());
                thread.summary.is_none() && thread::follows_by_default(conversation, author, user)
            }
        };

        let is_hidden = reader.read(&key::hidden(user, conversation, root)).is_some();
        let message = message.filter(|_| root >= first && !is_hidden);
        let peer = conversation.pair().and_then(|pair| pair.other(user));
        let peer = peer.filter(|peer| reader.shows_activity(peer, user));
        let read_by = |peer| thread_cursor::read_up_to(reader.view, peer, conversation, root);
        let unread = self.unread(root, &thread, read);
        let summary = thread.summary.and_then(|whole| self.shown_summary(root, whole));
        Ok(pb::Thread {
            conversation: conversation.into(),
            root: root.0,
            message: message
                .map(|root| details::shown(reader.view, Some(user), conversation, root)),
            summary: summary.as_ref().map(to_wire::thread_summary),
            read: read.0,
            unread,
            peer_read: peer.map_or(Sequence(0), read_by).0,
            following,
        })
    }

    /// The thread as a list shows it; `None` if the user sees none of its replies.
    fn listed(&self, root: Sequence) -> Option<pb::Thread> {
        self.view(root).ok().filter(|thread| thread.summary.is_some())
    }

    fn shown_summary(&self, root: Sequence, whole: ThreadSummary) -> Option<ThreadSummary> {
        match ContributionFilter::new(self.reader.view, Some(self.user), self.conversation) {
            Some(filter) => filter.summary(root, whole),
            None => Some(whole),
        }
    }

    /// Unread replies in all threads that the user follows.
    pub(super) fn followed_unread(&self) -> u64 {
        let cursors =
            thread_cursor::in_conversation(self.reader.view, self.user, self.conversation);
        let followed = cursors.into_iter().filter(|(_, cursor)| cursor.following);
        let unread = followed.filter_map(|(root, cursor)| {
            let thread = self.reader.read(&key::thread(self.conversation, root))?;
            Some(self.unread(root, &thread, cursor.read))
        });
        unread.sum()
    }

    /// The unread replies in followed threads that mention the user.
    pub(super) fn mentions(&self) -> Vec<Sequence> {
        let Self { reader, user, conversation, first, .. } = *self;
        let mut unread: Vec<Sequence> = Vec::new();
        let cursors = thread_cursor::in_conversation(reader.view, user, conversation);
        for (root, cursor) in cursors.into_iter().rev().filter(|(_, cursor)| cursor.following) {
            let prefix = key::in_thread(table::REPLY, conversation, root).bytes();
            let scan = Scan::new(reader.view, prefix).at_least(cursor.read.next().max(first).0);
            unread.extend(scan.keys(REPLIES_SEARCHED_MAX - unread.len(), |rest| rest.sequence()));
        }

        unread.retain(|seq| is_mention(reader, user, conversation, *seq));
        unread
    }

    /// The threads with the newest replies, from where a page begins.
    fn newest(
        &self,
        page: &PageOf<ThreadListCursor>,
        limit: usize,
    ) -> Vec<(ThreadListCursor, pb::Thread)> {
        let mut before = page.after.as_ref().map_or(Sequence(u64::MAX), |after| after.last_seq);
        let prefix = key::of_conversation(table::THREAD_ORDER, self.conversation);
        let with_place = |(_, root): (Sequence, Sequence)| {
            let thread = self.reader.read(&key::thread(self.conversation, root))?;
            Some((place_of(self.conversation.clone(), &thread)?, self.listed(root)?))
        };

        // Threads with only the replies of blocked users are left out, so one scan may not do.
        let mut rows = Vec::new();
        while rows.len() < limit && before > self.first {
            let scan = Scan::new(self.reader.view, prefix.as_slice()).direction(Direction::Down);
            let scan = scan.at_least(self.first.0).below(before.0);
            let found: Vec<(Sequence, Sequence)> =
                scan.rows(limit - rows.len(), |rest| rest.sequence());
            let Some((last_seq, _)) = found.last() else { break };
            before = *last_seq;
            rows.extend(found.into_iter().filter_map(with_place));
        }
        rows
    }

    /// How many replies after `read` count, without those that are gone or out of sight.
    fn unread(&self, root: Sequence, thread: &Thread, read: Sequence) -> u64 {
        let from = read.next().max(self.first);
        if !thread.has_reply_from(from) {
            return 0;
        }

        let prefix = key::in_thread(table::REPLY, self.conversation, root).bytes();
        let scan = Scan::new(self.reader.view, prefix).at_least(from.0);
        let first_unread: Option<(Sequence, u64)> = scan.rows(1, |rest| rest.sequence()).pop();
        let Some((from, counted_before)) = first_unread else { return 0 };

        let gone = key::in_thread(table::REPLY_GONE, self.conversation, root);
        let gone = sequences(self.reader, gone, from..Sequence(u64::MAX));
        let others = gone.into_iter().chain(self.exempt_from(root, from));
        let own =
            OwnUnread { conversation: self.conversation, sender: self.user, thread: Some(root) };
        let lost = own.count_ignored(self.reader.view, from, others);
        thread.counted.saturating_sub(counted_before).saturating_sub(lost)
    }

    fn exempt_from(&self, root: Sequence, from: Sequence) -> Vec<Sequence> {
        let mut known = self.exempt.borrow_mut();
        if from < known.from {
            for seq in exempt(self.reader, self.user, self.conversation, from..known.from) {
                if let Some(root) = self.counting_thread(seq) {
                    known.by_root.entry(root).or_default().push(seq);
                }
            }
            known.from = from;
        }
        known.by_root.get(&root).into_iter().flatten().copied().filter(|seq| *seq >= from).collect()
    }

    /// The root of the thread in which a message counts as unread.
    fn counting_thread(&self, seq: Sequence) -> Option<Sequence> {
        let message = self.reader.read(&key::message(self.conversation, seq))?;
        let counts = !message.options.no_unread && matches!(message.body, Body::Content(_));
        message.options.thread.filter(|_| counts)
    }
}
