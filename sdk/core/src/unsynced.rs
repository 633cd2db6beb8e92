//! Read marks and settings of conversations. They show at once, are kept while the client is
//! offline, and several changes go to the server as one.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::{
    ChatCore, Error, ThreadId,
    conversations::Update,
    dispatch::{Lane, Purpose, RequestError, RequestResult},
    ids::Cmid,
    link::{RateClass, Urgency, frame_of},
    model::{Event, Mute, SettingsChange},
    pb,
    pb::client_frame::Body as Request,
    record::{UnsyncedRecord, Write},
};

/// The changes of one conversation, such as a draft's every key, are gathered for this long.
const SEND_EVERY: Duration = Duration::from_secs(1);
/// The server's limits. They are checked here, because it refuses a change as a whole.
const DRAFT_BYTES_MAX: usize = 4 * 1024;
const FOLDERS_MAX: usize = 5;

/// The changes that the server has not confirmed, by conversation.
#[derive(Debug)]
pub(crate) struct UnsyncedChanges {
    records: BTreeMap<String, UnsyncedRecord>,
    /// The conversations whose settings no earlier attempt can have brought to the server.
    new_settings: BTreeSet<String>,
}

impl UnsyncedChanges {
    pub(crate) fn new(records: Vec<UnsyncedRecord>) -> Self {
        let records = records.into_iter().map(|record| (record.conversation.clone(), record));
        Self { records: records.collect(), new_settings: BTreeSet::new() }
    }

    /// What to apply to a snapshot.
    pub(crate) fn updates(&self, conversation: &str) -> Vec<Update> {
        let Some(record) = self.records.get(conversation) else { return Vec::new() };
        let settings = record.settings.clone().map(Update::Settings);
        record.read.map(Update::read).into_iter().chain(settings).collect()
    }

    /// Whether a pinning or an unpinning waits.
    pub(crate) fn has_pin(&self, conversation: &str) -> bool {
        let settings = self.records.get(conversation).and_then(|record| record.settings.as_ref());
        settings.is_some_and(|settings| settings.pinned.is_some())
    }

    pub(crate) fn has_thread_reads(&self, conversation: &str) -> bool {
        self.records.get(conversation).is_some_and(|record| !record.thread_reads.is_empty())
    }

    pub(crate) fn thread_read(&self, conversation: &str, root: u64) -> Option<u64> {
        self.records.get(conversation)?.thread_reads.get(&root).copied()
    }
}

impl ChatCore {
    /// Marks a conversation as read up to `seq`, or else to its end.
    pub fn mark_read(&mut self, conversation: &str, seq: Option<u64>) {
        let Some(known) = self.conversations.get(conversation) else { return };
        let seq = seq.unwrap_or(u64::MAX).min(known.state.head);

        if seq > known.state.read {
            self.add_read_mark(conversation, |record| record.read = Some(seq));
            self.update_locally(conversation, &Update::read(seq));
        }
    }

    /// Marks the replies in a thread as read up to `seq`, or else all. `stored` is the thread as
    /// the store has it: without it, or for a part of its replies, only the server can count.
    pub fn mark_thread_read(
        &mut self,
        thread: ThreadId,
        seq: Option<u64>,
        stored: Option<pb::Thread>,
    ) {
        let ThreadId { conversation, root } = thread;
        let Some(known) = self.conversations.get(&conversation) else { return };
        let head = known.state.head;
        let seq = seq.unwrap_or(u64::MAX).min(head);

        self.add_read_mark(&conversation, |record| {
            let read = record.thread_reads.entry(root).or_default();
            *read = seq.max(*read);
        });

        let Some(pb::Thread { summary, unread, following, .. }) = stored else { return };
        if seq < summary.map_or(head, |summary| summary.last_seq.min(head)) {
            return;
        }
        if following && let Some(record) = self.conversations.edit(&conversation) {
            record.state.thread_unread = record.state.thread_unread.saturating_sub(unread);
        }
        self.out.write(Write::ReadThread { conversation, root });
    }

    /// Changes the user's settings of a conversation, under a new `key`. Those of a private
    /// conversation that has not begun, such as its draft, wait for its first message.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the conversation's id, or a value beyond its limit.
    pub fn change_settings(
        &mut self,
        key: Cmid,
        conversation: &str,
        change: SettingsChange,
    ) -> Result<(), Error> {
        crate::ids::check_conversation(&self.user, conversation)?;
        if change.draft.as_ref().is_some_and(|draft| draft.len() > DRAFT_BYTES_MAX) {
            return Err(Error::invalid("draft", format!("has more than {DRAFT_BYTES_MAX} bytes")));
        }
        if change.folders.as_ref().is_some_and(|folders| folders.len() > FOLDERS_MAX) {
            return Err(Error::invalid("folders", format!("are more than {FOLDERS_MAX}")));
        }

        if change.pinned.is_some() {
            self.requests.note_pin(conversation);
        }
        let waiting = self.unsynced.records.get(conversation);
        let earlier = waiting.and_then(|record| record.settings.clone()).unwrap_or_default();
        let settings = pb::ConversationSet {
            conversation: conversation.to_owned(),
            pinned: change.pinned.or(earlier.pinned),
            muted_until: change.mute.map(Mute::to_wire).or(earlier.muted_until),
            marks: change.marks.or(earlier.marks),
            draft: change.draft.or(earlier.draft),
            folders: change.folders.map(|names| pb::Folders { names }).or(earlier.folders),
        };

        if self.conversations.get(conversation).is_none() {
            self.conversations.ensure(conversation);
            self.conversations.mark_stale(conversation);
        }
        self.update_locally(conversation, &Update::Settings(settings.clone()));
        self.unsynced.new_settings.insert(conversation.to_owned());
        self.edit_unsynced(conversation, |record| {
            record.settings = Some(settings);
            record.settings_key = key.to_vec();
        });
        Ok(())
    }

    /// Keeps the settings of a private conversation that has not begun in sight, and drops the
    /// changes of a group that the user is not in.
    pub(crate) fn keep_or_drop_unsynced(&mut self, conversation: &str) {
        let Some(record) = self.unsynced.records.get(conversation) else { return };
        let is_private = crate::ids::group_of(conversation).is_none();
        let settings = record.settings.clone().filter(|_| is_private);

        if let Some(settings) = &settings {
            self.conversations.ensure(conversation);
            self.update_locally(conversation, &Update::Settings(settings.clone()));
        }
        self.drop_read_marks(conversation);
        self.edit_unsynced(conversation, |record| record.settings = settings);
    }

    /// The cache goes whose numbers the read marks name. They stay if the server can check them.
    pub(crate) fn detach_read_marks(&mut self, conversation: &str) {
        let record = self.unsynced.records.get(conversation);
        if let Some(record) = record.filter(|record| record.as_of > 0).cloned() {
            read_marks(&record).for_each(|read| self.keep_read_mark(read, record.as_of));
        }
        self.drop_read_marks(conversation);
    }

    fn add_read_mark(&mut self, conversation: &str, add: impl FnOnce(&mut UnsyncedRecord)) {
        let mut marked = self.unsynced.records.get(conversation).cloned().unwrap_or_default();
        add(&mut marked);

        let named = read_marks(&marked).map(|read| read.seq.max(read.thread.unwrap_or(0)));
        marked.as_of = self.conversations.time_of(conversation, named.max().unwrap_or(0));
        conversation.clone_into(&mut marked.conversation);
        self.edit_unsynced(conversation, |record| *record = marked);
    }

    fn drop_read_marks(&mut self, conversation: &str) {
        self.edit_unsynced(conversation, |record| {
            record.read = None;
            record.thread_reads.clear();
        });
    }

    pub(crate) fn dispatch_unsynced(&mut self) {
        for id in self.unsynced.records.keys().cloned().collect::<Vec<_>>() {
            match self.conversations.get(&id) {
                Some(known) if known.is_local => continue,
                Some(_) | None => {}
            }

            let lane = Lane::Unsynced(id.clone());
            if !self.may_start(&lane, RateClass::Other, Urgency::Background) {
                continue;
            }

            match self.unsynced.records.get(&id).and_then(next_request) {
                // The cursor that the cache shows must be the one that the server gets.
                Some((_, Purpose::Read(_))) if !self.sync.has_confirmed_seqs() => {}
                Some((_, Purpose::Settings(settings)))
                    if settings.pinned.is_some() && self.is_pin_behind_hiding(&id) => {}
                Some((frame, purpose)) => self.start_frame(lane, frame, purpose),
                None => {}
            }
        }
    }

    pub(crate) fn on_read(&mut self, read: &pb::Read, result: RequestResult) {
        let id = &read.conversation;
        match (result, read.thread) {
            (Err(RequestError::Deferred | RequestError::Unknown), _) => return,
            (Ok(_), None) => self.update(id, Update::read(read.seq)),
            (Err(RequestError::Refused(_)), None) => self.conversations.mark_stale(id),
            (_, Some(root)) => {
                self.threads.invalidate(&ThreadId { conversation: id.clone(), root });
                // The count of unread replies was only the client's estimate.
                self.conversations.mark_stale(id);
            }
        }

        self.on_confirmed(id, |record| match read.thread {
            Some(root) => record.thread_reads.retain(|own, seq| *own != root || *seq > read.seq),
            None => record.read = record.read.filter(|seq| *seq > read.seq),
        });
    }

    pub(crate) fn on_settings_stored(&mut self, sent: pb::ConversationSet, result: RequestResult) {
        let id = sent.conversation.clone();
        let may_be_repeated = !self.unsynced.new_settings.remove(&id);
        match result {
            Ok(_) => {
                // A snapshot in flight may or may not have it. Another device may have changed it
                // since that snapshot, or since an earlier attempt.
                if self.dispatcher.is_busy(&Lane::State) || may_be_repeated {
                    self.conversations.mark_stale(&id);
                }
                self.remember_update(&id, Update::Settings(sent.clone()));
            }
            Err(RequestError::Refused(error)) => {
                self.conversations.mark_stale(&id);
                let conversation = id.clone();
                self.out.event(Event::SettingsRefused { conversation, failure: error.into() });
            }
            Err(RequestError::Deferred | RequestError::Unknown) => return,
        }

        self.on_confirmed(&id, |record| {
            record.settings.take_if(|waiting| *waiting == sent);
        });
    }

    /// Removes what the server has answered. What is left goes at once, unless it is newer.
    fn on_confirmed(&mut self, conversation: &str, remove: impl FnOnce(&mut UnsyncedRecord)) {
        let before = self.unsynced.records.get(conversation).cloned();
        self.edit_unsynced(conversation, remove);

        let left = self.unsynced.records.get(conversation);
        if left.is_none() || left == before.as_ref() {
            self.pause(Lane::Unsynced(conversation.to_owned()), SEND_EVERY);
        }
    }

    fn edit_unsynced(&mut self, conversation: &str, edit: impl FnOnce(&mut UnsyncedRecord)) {
        let before = self.unsynced.records.remove(conversation).unwrap_or_else(|| UnsyncedRecord {
            conversation: conversation.to_owned(),
            ..UnsyncedRecord::default()
        });
        let mut record = before.clone();
        edit(&mut record);

        if record != before {
            self.out.write(Write::Unsynced(Box::new(record.clone())));
        }
        if !record.is_empty() {
            self.unsynced.records.insert(conversation.to_owned(), record);
        }
    }
}

/// Read marks go first, since they stop notifications.
fn next_request(record: &UnsyncedRecord) -> Option<(pb::ClientFrame, Purpose)> {
    if let Some(read) = read_marks(record).next() {
        let frame =
            pb::ClientFrame { as_of: record.as_of, ..frame_of(Request::Read(read.clone())) };
        return Some((frame, Purpose::Read(read)));
    }

    let settings = record.settings.clone()?;
    let key = record.settings_key.clone().into();
    let frame = pb::ClientFrame { key, ..frame_of(Request::ConversationSet(settings.clone())) };
    Some((frame, Purpose::Settings(settings)))
}

/// That of the conversation, and then those of its threads.
fn read_marks(record: &UnsyncedRecord) -> impl Iterator<Item = pb::Read> {
    let of_threads = record.thread_reads.iter().map(|(root, seq)| (*seq, Some(*root)));
    let marks = record.read.map(|seq| (seq, None)).into_iter().chain(of_threads);
    marks.map(|(seq, thread)| pb::Read { conversation: record.conversation.clone(), seq, thread })
}
