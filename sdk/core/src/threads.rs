//! Threads: their replies, their unread counts and their list, for the views that show them.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    ChatCore, Interests, ThreadId,
    conversations::Update,
    dispatch::{Lane, Purpose, RequestResult},
    error::code,
    history::LAG_PAUSE,
    link::{RateClass, Urgency},
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
    record::Write,
    sync::PAGE_MAX,
};

/// A conversation remembers of this many threads how far their replies are stored. Those of others
/// are fetched again when they are opened.
const THREADS_COVERED_MAX: usize = 64;

/// What was fetched for the views that are open.
#[derive(Debug, Default)]
pub(crate) struct ThreadWork {
    /// Threads whose stored state is current, or being fetched.
    current: BTreeSet<ThreadId>,
    lists: BTreeMap<String, ListProgress>,
}

/// How much of a conversation's threads is listed. Later threads are among the newest, so a change
/// begins the list again.
#[derive(Debug, Default)]
struct ListProgress {
    listed: usize,
    next: String,
    is_complete: bool,
}

impl ThreadWork {
    /// A thread has changed, or may be new.
    pub(crate) fn invalidate(&mut self, thread: &ThreadId) {
        if !self.current.remove(thread) {
            self.lists.remove(&thread.conversation);
        }
    }

    /// Any thread of a conversation may have changed.
    pub(crate) fn forget(&mut self, conversation: &str) {
        self.current.retain(|thread| thread.conversation != conversation);
        self.lists.remove(conversation);
    }

    pub(crate) fn keep_only(&mut self, interests: &Interests) {
        self.current.retain(|thread| interests.thread_states.contains(thread));
        self.lists.retain(|conversation, _| interests.thread_lists.contains_key(conversation));
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

impl ChatCore {
    pub(crate) fn dispatch_threads(&mut self) {
        for thread in self.interests.thread_replies.clone() {
            self.start_replies(thread);
        }
        for (conversation, count) in self.interests.thread_lists.clone() {
            self.start_thread_list(conversation, count);
        }

        // The newest are at the bottom of the screen, where the user looks.
        let outdated = self.interests.thread_states.difference(&self.threads.current);
        for thread in outdated.cloned().collect::<Vec<_>>().into_iter().rev() {
            self.start_thread_state(thread);
        }
    }

    pub(crate) fn on_replies(&mut self, thread: &ThreadId, known_head: u64, result: RequestResult) {
        let id = &thread.conversation;
        if result.as_ref().is_err_and(|error| error.has_code(code::MESSAGE_NOT_FOUND)) {
            self.cover_ended_thread(thread, known_head);
        }
        let Some(page) = self.page_of(id, result) else { return };
        self.update(id, Update::FirstVisible(page.first));
        self.store_messages(id, page.messages, page.revision);

        let Some(record) = self.conversations.get(id) else { return };
        let covered = page.next.map_or(page.head, |next| next.saturating_sub(1));
        let is_lagging = page.next.is_none() && page.head < record.state.head;

        self.cover_thread(thread, covered);
        if is_lagging {
            self.pause(Lane::Replies(thread.clone()), LAG_PAUSE);
        }
    }

    pub(crate) fn on_thread_state(&mut self, id: &ThreadId, revision: u64, result: RequestResult) {
        match result {
            Ok(Response::Thread(thread)) => self.store_thread(thread, revision),
            // It has no replies in sight. The next one invalidates it.
            Err(error) if error.is_final() => {
                let ThreadId { conversation, root } = id.clone();
                self.out.write(Write::RemoveThread { conversation, root });
                self.dispatcher.end_pause(&Lane::Threads(id.conversation.clone()));
            }
            Ok(_) | Err(_) => self.threads.invalidate(id),
        }
    }

    pub(crate) fn on_thread_list(&mut self, id: &str, revision: u64, result: RequestResult) {
        let Ok(Response::Threads(page)) = result else { return };

        // Without its progress, the list was begun again while this page was in flight.
        if let Some(list) = self.threads.lists.get_mut(id) {
            list.listed += page.threads.len();
            list.is_complete = page.next.is_empty();
            list.next = page.next;
        }

        // The first thread will show as a revision of its root.
        self.store_messages(id, Vec::new(), revision);
        page.threads.into_iter().for_each(|thread| self.store_thread(thread, revision));
    }

    /// The store has all replies up to `seq` that the user can see.
    fn cover_thread(&mut self, thread: &ThreadId, seq: u64) {
        let Some(record) = self.conversations.edit(&thread.conversation) else { return };
        let threads = &mut record.threads_covered;
        if threads.len() >= THREADS_COVERED_MAX && !threads.contains_key(&thread.root) {
            threads.pop_first();
        }

        let known = threads.entry(thread.root).or_default();
        *known = seq.max(*known);
    }

    /// Nothing of a thread was in sight when its replies were asked for.
    fn cover_ended_thread(&mut self, thread: &ThreadId, head: u64) {
        let record = self.conversations.get(&thread.conversation);
        if record.is_some_and(|record| thread.root < record.state.first_visible) {
            self.cover_thread(thread, head);
            self.dispatcher.end_pause(&Lane::Replies(thread.clone()));
        }
    }

    fn start_replies(&mut self, thread: ThreadId) {
        let Some(record) = self.conversations.get(&thread.conversation) else { return };
        let covered = record.threads_covered.get(&thread.root).copied().unwrap_or(thread.root);
        let known_head = record.state.head;
        if covered >= known_head {
            return;
        }

        let lane = Lane::Replies(thread.clone());
        if self.may_start(&lane, RateClass::Pull, Urgency::Foreground) {
            let pull = pb::Pull {
                conversation: thread.conversation.clone(),
                from: covered + 1,
                down: false,
                limit: PAGE_MAX,
                thread: Some(thread.root),
            };
            self.start(lane, Request::Pull(pull), Purpose::Replies { thread, known_head });
        }
    }

    fn start_thread_list(&mut self, conversation: String, count: usize) {
        let Some(known_revision) = self.known_revision(&conversation) else { return };
        let is_done = |list: &ListProgress| list.is_complete || list.listed >= count;
        let lane = Lane::Threads(conversation.clone());
        if self.threads.lists.get(&conversation).is_some_and(is_done)
            || !self.may_start(&lane, RateClass::Pull, Urgency::Background)
        {
            return;
        }

        let after = self.threads.lists.entry(conversation.clone()).or_default().next.clone();
        let request = pb::ThreadList { conversation: conversation.clone(), after, limit: PAGE_MAX };
        let purpose = Purpose::ThreadList { conversation, known_revision };
        self.start(lane, Request::ThreadList(request), purpose);
    }

    fn start_thread_state(&mut self, thread: ThreadId) {
        let Some(known_revision) = self.known_revision(&thread.conversation) else { return };
        let lane = Lane::Threads(thread.conversation.clone());
        if !self.may_start(&lane, RateClass::Other, Urgency::Background) {
            return;
        }

        self.threads.current.insert(thread.clone());
        let request =
            pb::ThreadGet { conversation: thread.conversation.clone(), root: thread.root };
        let purpose = Purpose::ThreadState { thread, known_revision };
        self.start(lane, Request::ThreadGet(request), purpose);
    }

    /// A revision that a response to a request made now has at least.
    fn known_revision(&self, conversation: &str) -> Option<u64> {
        let record = self.conversations.get(conversation).filter(|record| !record.is_local)?;
        Some(record.cached_revision.unwrap_or(record.state.revision))
    }

    fn store_thread(&mut self, mut thread: pb::Thread, revision: u64) {
        let id = thread.conversation.clone();
        if self.conversations.get(&id).is_none() {
            return;
        }

        let last_seq = thread.summary.as_ref().map_or(0, |summary| summary.last_seq);
        if self.unsynced.thread_read(&id, thread.root) >= Some(last_seq) {
            thread.unread = 0;
        }

        self.store_messages(&id, thread.message.take().into_iter().collect(), revision);
        if thread.summary.is_some() {
            self.out.write(Write::Thread(Box::new(thread)));
        } else {
            self.out.write(Write::RemoveThread { conversation: id, root: thread.root });
        }
    }
}
