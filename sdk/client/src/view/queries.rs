//! What the kinds of views read, and what they ask the core to keep current.

use sdk_core::{
    Interests, Topic, ids,
    model::{ConversationList, SendState, Status, ThreadList, Timeline},
};
use sdk_store::StoreError;

use super::Query;
use crate::{Error, session::Session};

/// The most rows of a list, which is read as a whole after each change. An account has no more
/// conversations than this.
const ROWS_MAX: usize = 10_000;
/// A window that has reached the newest message keeps room for this many more.
const ROWS_AHEAD: usize = 50;

/// The status.
pub(crate) struct StatusQuery;

impl Query for StatusQuery {
    type Value = Status;

    fn depends_on(&self, topic: &Topic) -> bool {
        *topic == Topic::Status
    }

    fn read(&mut self, session: &Session) -> Result<Status, StoreError> {
        Ok(session.core.status())
    }

    fn read_stopped(&self, status: Status) -> Option<Status> {
        Some(status)
    }
}

/// The top of the list of conversations.
#[derive(Default)]
pub(crate) struct ConversationsQuery {
    count: usize,
}

impl Query for ConversationsQuery {
    type Value = ConversationList;

    fn depends_on(&self, topic: &Topic) -> bool {
        matches!(topic, Topic::Conversations | Topic::Profiles)
    }

    fn read(&mut self, session: &Session) -> Result<ConversationList, StoreError> {
        session.store.conversations(self.count, session.server_time_ms())
    }

    /// A group's row names who wrote last.
    fn add_interests(&self, list: &ConversationList, interests: &mut Interests) {
        let groups = list.conversations.iter().filter(|row| row.group.is_some());
        let senders = groups.filter_map(|row| row.last.as_ref()).map(|last| &last.sender);
        interests.profiles.extend(senders.filter(|sender| !sender.is_empty()).cloned());
    }

    fn extend(&mut self, count: usize) -> Result<(), Error> {
        add_rows(&mut self.count, count)
    }
}

/// The newest messages of a conversation or a thread.
pub(crate) struct TimelineQuery {
    conversation: String,
    thread: Option<u64>,
    count: usize,
    /// Whether the user has paged back. New messages then push no old ones off the screen.
    keeps_oldest: bool,
    newest: Option<u64>,
}

impl TimelineQuery {
    pub(crate) fn new(conversation: &str, thread: Option<u64>) -> Self {
        let conversation = conversation.to_owned();
        Self { conversation, thread, count: 0, keeps_oldest: false, newest: None }
    }
}

impl Query for TimelineQuery {
    type Value = Timeline;

    fn depends_on(&self, topic: &Topic) -> bool {
        shows_messages(&self.conversation, topic)
    }

    fn read(&mut self, session: &Session) -> Result<Timeline, StoreError> {
        let read = |count| session.store.timeline(&self.conversation, self.thread, count);
        let mut timeline = read(self.count)?;

        let seqs = || timeline.messages.iter().filter_map(|message| message.seq);
        let before = std::mem::replace(&mut self.newest, seqs().next_back());
        let arrived = before.map_or(0, |before| seqs().filter(|seq| *seq > before).count());
        if self.keeps_oldest && arrived > 0 {
            self.count = ROWS_MAX.min(self.count + arrived);
            timeline = read(self.count)?;
        }

        add_progress(&mut timeline, session);
        Ok(timeline)
    }

    fn add_interests(&self, timeline: &Timeline, interests: &mut Interests) {
        interests.add_timeline(timeline, self.count);
    }

    fn extend(&mut self, count: usize) -> Result<(), Error> {
        self.keeps_oldest = self.count > 0;
        add_rows(&mut self.count, count)
    }
}

/// The messages around one of a conversation or a thread.
pub(crate) struct WindowQuery {
    conversation: String,
    seq: u64,
    older: usize,
    newer: usize,
}

impl WindowQuery {
    pub(crate) fn new(conversation: &str, seq: u64) -> Self {
        Self { conversation: conversation.to_owned(), seq, older: 0, newer: 0 }
    }
}

impl Query for WindowQuery {
    type Value = Timeline;

    fn depends_on(&self, topic: &Topic) -> bool {
        shows_messages(&self.conversation, topic)
    }

    fn read(&mut self, session: &Session) -> Result<Timeline, StoreError> {
        let mut timeline =
            session.store.timeline_at(&self.conversation, self.seq, self.older, self.newer)?;

        // From the end of the conversation on, it follows new messages as any timeline does.
        let seqs = || timeline.messages.iter().filter_map(|message| message.seq);
        if !timeline.has_newer && seqs().next().is_some() {
            let shown = seqs().filter(|seq| *seq > self.seq).count();
            self.newer = self.newer.max(ROWS_MAX.min(shown + ROWS_AHEAD));
        }

        add_progress(&mut timeline, session);
        Ok(timeline)
    }

    fn add_interests(&self, timeline: &Timeline, interests: &mut Interests) {
        interests.add_window(timeline, self.seq, self.older, self.newer);
    }

    fn extend(&mut self, count: usize) -> Result<(), Error> {
        add_rows(&mut self.older, count)
    }

    fn extend_newer(&mut self, count: usize) -> Result<(), Error> {
        add_rows(&mut self.newer, count)
    }
}

/// The threads of a conversation.
pub(crate) struct ThreadsQuery {
    conversation: String,
    count: usize,
}

impl ThreadsQuery {
    pub(crate) fn new(conversation: &str) -> Self {
        Self { conversation: conversation.to_owned(), count: 0 }
    }
}

impl Query for ThreadsQuery {
    type Value = ThreadList;

    fn depends_on(&self, topic: &Topic) -> bool {
        shows_messages(&self.conversation, topic)
    }

    fn read(&mut self, session: &Session) -> Result<ThreadList, StoreError> {
        session.store.threads(&self.conversation, self.count)
    }

    fn add_interests(&self, list: &ThreadList, interests: &mut Interests) {
        interests.add_thread_list(list, self.count);
    }

    fn extend(&mut self, count: usize) -> Result<(), Error> {
        add_rows(&mut self.count, count)
    }
}

/// A value without pages, which a `key` names.
pub(crate) struct Lookup<K, T> {
    pub(crate) key: K,
    pub(crate) topics: Vec<Topic>,
    pub(crate) read: fn(&K, &Session) -> Result<T, StoreError>,
    pub(crate) add_interests: fn(&K, &T, &mut Interests),
}

impl<K: Send + 'static, T: PartialEq + Send + Sync + 'static> Query for Lookup<K, T> {
    type Value = T;

    fn depends_on(&self, topic: &Topic) -> bool {
        self.topics.contains(topic)
    }

    fn read(&mut self, session: &Session) -> Result<T, StoreError> {
        (self.read)(&self.key, session)
    }

    fn add_interests(&self, value: &T, interests: &mut Interests) {
        (self.add_interests)(&self.key, value, interests);
    }
}

/// Only the session knows how far an upload has come.
fn add_progress(timeline: &mut Timeline, session: &Session) {
    for message in &mut timeline.messages {
        if let SendState::Uploading { sent_bytes } = &mut message.state {
            *sent_bytes = ids::parse_cmid(&message.id).map_or(0, |cmid| session.uploaded(cmid));
        }
    }
}

fn shows_messages(conversation: &str, topic: &Topic) -> bool {
    *topic == Topic::Profiles || matches!(topic, Topic::Messages(id) if id == conversation)
}

/// The last page is cut to the limit, and one beyond it is refused.
fn add_rows(rows: &mut usize, count: usize) -> Result<(), Error> {
    if count == 0 {
        return Err(Error::invalid("count", "it is 0"));
    }
    if count > ROWS_MAX || *rows == ROWS_MAX {
        return Err(sdk_core::Error::full("a view", ROWS_MAX).into());
    }

    *rows = ROWS_MAX.min(*rows + count);
    Ok(())
}
