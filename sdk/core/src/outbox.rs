//! The outbox: a durable queue of the user's messages, from [`ChatCore::send`] until the device's
//! copy of the history has them.
//!
//! A message is retried until the server stores or refuses it. Every attempt carries the same
//! client message id (`cmid`), by which the server drops duplicates. The state of a message is the
//! `outcome` of its [`OutgoingRecord`], where `None` means waiting:
//!
//! ```text
//! send --> waiting --response or echo--> Stored(seq) --the history covers seq--> removed
//!           |   ^ ^                         |
//!           |   | +--the history is dropped-+
//!           |   +--resend--+
//!           +----------> Failed   (refused, too old, upload failed, or a reply's target in doubt)
//! ```
//!
//! The *echo* is the server's copy of the message, pushed or fetched. The history waits for the
//! echo because the server may have rewritten the content. A file's message has no `content` until
//! the *driver*, which does the I/O for this crate, has uploaded the file. An echo makes even a
//! failed message stored.
//!
//! # Invariants
//! - Only the first waiting message of a conversation is sent, so messages arrive in order. An
//!   upload holds up the messages behind it. A failed or stored message does not, nor does another
//!   conversation. Retries and their pauses are kept per [`Lane`], which has one request in flight.
//! - A reply never attaches to the wrong message. A server that is restored from a backup gives
//!   known sequence numbers to other messages. So a send carries `as_of`, a time of the server at
//!   which the messages that it refers to existed. The server checks that unless `as_of` is 0. A
//!   reply without this check waits until the socket's sync has confirmed the device's numbers.
//!
//! # Example
//! The user sends a photo and then a text to Ann, and a text to Bob. Bob's text goes at once,
//! beside the upload. Then the photo's message goes, and the socket breaks before the response. The
//! next socket repeats the send, and learns that the message is number 41. Ann's text goes next.
//! The photo leaves the outbox once the history has message 41, which is fetched if no push brings
//! it.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::{
    ChatCore, Error, Now, Output,
    conversations::Update,
    dispatch::{Lane, Purpose, RequestError, RequestResult},
    error::own_failure,
    ids::{self, Cmid},
    link::{RateClass, Urgency, frame_of},
    model::{Content, SendOptions},
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
    record::{OutgoingRecord, SendOutcome, UploadRecord, Write},
};

/// How many messages the outbox holds, in any state.
pub const OUTBOX_MAX: usize = 1_000;
const CONCURRENT_UPLOADS_MAX: usize = 2;
/// The pause after an interrupted upload. It doubles each time, up to the longest.
const UPLOAD_PAUSE_FIRST: Duration = Duration::from_secs(2);
const UPLOAD_PAUSE_LONGEST: Duration = Duration::from_secs(30);
/// The age at which a waiting message fails. The server remembers a `cmid` for a week, so a later
/// attempt might be stored twice. A day is left for clocks that differ.
pub(crate) const AGE_MAX_MS: u64 = 6 * 24 * 60 * 60 * 1_000;
/// How long after the response to a send its echo is fetched, if no push has brought it.
const ECHO_TIMEOUT: Duration = Duration::from_millis(500);

/// What a new message holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Draft {
    /// Content that is ready.
    Content(Content),
    /// The `content` and the `attachments` of another message.
    Forwarded { content: Content, attachments: Vec<Content> },
    /// A file that the driver keeps under the message's `cmid`.
    File {
        /// The name that recipients see.
        name: String,
        /// The file's size.
        bytes: u64,
    },
    /// A text with files, whose bytes the driver keeps in a row under the message's `cmid`.
    TextWithFiles {
        /// The words, which may be empty.
        text: String,
        /// The name and the size of each file, at least one.
        files: Vec<(String, u64)>,
    },
}

/// What became of [`Output::Upload`].
#[derive(Clone, Debug, PartialEq)]
pub enum UploadOutcome {
    /// The server has made an upload with this id. Another outcome follows.
    Created(String),
    /// The same for the attachment with this index.
    AttachmentCreated(usize, String),
    /// The server has the file, and describes it with this content.
    Done(Box<pb::Content>),
    /// The upload broke off, and is tried again after a pause.
    Interrupted,
    /// Another attempt would fail too, so the message fails.
    Failed(pb::Error),
}

impl UploadOutcome {
    /// Whether the attempt has ended with it.
    #[must_use]
    pub const fn is_last(&self) -> bool {
        !matches!(self, Self::Created(_) | Self::AttachmentCreated(..))
    }
}

/// The outgoing messages of all conversations. Only `records` outlasts a restart.
#[derive(Debug)]
pub(crate) struct Outbox {
    /// By position, which is the order of sending.
    records: BTreeMap<u64, OutgoingRecord>,
    /// The messages whose files the driver is uploading.
    uploading: BTreeSet<Cmid>,
    /// The last pause of each upload that was interrupted.
    upload_pauses: BTreeMap<Cmid, Duration>,
}

impl Outbox {
    pub(crate) fn new(records: Vec<OutgoingRecord>) -> Self {
        let records = records.into_iter().map(|record| (record.position, record)).collect();
        Self { records, uploading: BTreeSet::new(), upload_pauses: BTreeMap::new() }
    }

    pub(crate) fn find(&self, cmid: &[u8]) -> Option<&OutgoingRecord> {
        self.records.values().find(|record| record.cmid == cmid)
    }

    /// The waiting messages that `request` must not overtake. Arriving later, they would undo it: a
    /// message shows a hidden conversation again, and a reply makes its sender follow the thread.
    pub(crate) fn cmids_ahead_of(&self, request: &Request) -> Vec<Vec<u8>> {
        let (conversation, root) = match request {
            Request::ConversationHide(hide) => (&hide.conversation, None),
            // Following waits too, or it would overtake the unfollowing that it takes back.
            Request::ThreadFollow(follow) => (&follow.conversation, Some(follow.root)),
            _ => return Vec::new(),
        };

        let waiting = self.records_in(conversation).filter(|record| record.outcome.is_none());
        let undoing = waiting.filter(|record| root.is_none() || record.options.thread == root);
        undoing.map(|record| record.cmid.clone()).collect()
    }

    pub(crate) fn is_waiting(&self, cmid: &[u8]) -> bool {
        self.find(cmid).is_some_and(|record| record.outcome.is_none())
    }

    fn records_in(&self, conversation: &str) -> impl Iterator<Item = &OutgoingRecord> {
        self.records.values().filter(move |record| record.conversation == conversation)
    }

    fn next_upload_pause(&mut self, cmid: Cmid) -> Duration {
        let pause = self.upload_pauses.entry(cmid).or_default();
        *pause = (*pause * 2).clamp(UPLOAD_PAUSE_FIRST, UPLOAD_PAUSE_LONGEST);
        *pause
    }

    fn next_position(&self) -> u64 {
        self.records.last_key_value().map_or(1, |(position, _)| position + 1)
    }
}

impl ChatCore {
    /// Puts a message into the outbox. It is safe once the next commit has succeeded.
    ///
    /// # Errors
    /// [`Error::Invalid`] for the conversation's id or content that cannot be sent, and
    /// [`Error::Full`].
    pub fn send(
        &mut self,
        now: Now,
        cmid: Cmid,
        conversation: &str,
        draft: Draft,
        options: SendOptions,
    ) -> Result<(), Error> {
        ids::check_conversation(&self.user, conversation)?;
        if self.outbox.records.len() >= OUTBOX_MAX {
            return Err(Error::full("the outbox", OUTBOX_MAX));
        }
        if self.outbox.find(&cmid).is_some() {
            return Err(Error::invalid("cmid", "the outbox has a message with this id"));
        }

        let upload_of = |(name, bytes)| UploadRecord { name, bytes, ..UploadRecord::default() };
        let (content, upload) = match draft {
            Draft::Content(content) => (Some(content.try_into()?), None),
            Draft::Forwarded { content, attachments } => {
                (Some(content.with_attachments(attachments)?), None)
            }
            Draft::File { name, bytes } => (None, Some(upload_of((name, bytes)))),
            Draft::TextWithFiles { text, files } => {
                let bytes = files.iter().map(|(_, bytes)| bytes).sum();
                let attachments = files.into_iter().map(upload_of).collect();
                (None, Some(UploadRecord { bytes, text, attachments, ..UploadRecord::default() }))
            }
        };
        let mut record = OutgoingRecord {
            cmid: cmid.to_vec(),
            conversation: conversation.to_owned(),
            position: self.outbox.next_position(),
            created_at: now.unix_ms,
            content,
            options: options.into(),
            upload,
            ..OutgoingRecord::default()
        };
        self.set_seen_and_as_of(&mut record);
        self.save_outgoing(record);

        self.typists.on_sent(conversation);
        self.list_for_outbox(conversation, now.unix_ms);
        Ok(())
    }

    /// Queues a failed message again, behind all others and with its age reset. The `cmid` stays.
    ///
    /// # Errors
    /// [`Error::Invalid`] if the outbox has no such message that has failed.
    pub fn resend(&mut self, now: Now, cmid: Cmid) -> Result<(), Error> {
        let has_failed =
            |record: &&OutgoingRecord| matches!(record.outcome, Some(SendOutcome::Failed(_)));
        let found = self.outbox.find(&cmid).filter(has_failed).cloned();
        let mut record = found.ok_or_else(|| Error::invalid("id", "no failed message has it"))?;

        let position = self.outbox.next_position();
        self.outbox.records.remove(&record.position);
        record.position = position;
        record.created_at = now.unix_ms;
        record.outcome = None;
        self.set_seen_and_as_of(&mut record);

        // The server deletes a file that is not sent within a day, so the upload is checked again.
        record.content.take_if(|_| record.upload.is_some());
        self.save_outgoing(record);
        Ok(())
    }

    /// Gives up a message, or the waiting change (such as an edit) whose key is `cmid`. An earlier
    /// attempt that reached the server takes effect all the same.
    ///
    /// # Errors
    /// [`Error::Invalid`] if the message is not in the outbox, is in flight, or is stored. An
    /// upload does not count as in flight, and is cancelled.
    pub fn discard(&mut self, cmid: Cmid) -> Result<(), Error> {
        if self.changes.find(cmid).is_some() {
            return self.discard_change(cmid);
        }

        let found = self.outbox.find(&cmid);
        let record = found.ok_or_else(|| Error::invalid("id", "the outbox has no such message"))?;

        let is_stored = matches!(record.outcome, Some(SendOutcome::Stored(_)));
        if is_stored || self.is_in_flight(cmid) {
            return Err(Error::invalid("id", "the message has gone to the server; recall it"));
        }

        let conversation = record.conversation.clone();
        self.remove_outgoing(record.position);

        // A local conversation is listed only for the sake of its outgoing messages.
        let is_local = self.conversations.get(&conversation).is_some_and(|cached| cached.is_local);
        if is_local && self.outbox.records_in(&conversation).next().is_none() {
            self.remove_conversation(&conversation);
            self.conversations.mark_stale(&conversation);
        }
        Ok(())
    }

    /// Takes the outcome of [`Output::Upload`].
    pub fn handle_upload(&mut self, now: Now, cmid: Cmid, outcome: UploadOutcome) {
        self.timer.now = now;
        let found = self.outbox.find(&cmid).filter(|_| self.outbox.uploading.contains(&cmid));
        let Some(mut record) = found.cloned() else { return };

        if outcome.is_last() {
            self.outbox.uploading.remove(&cmid);
        }
        match outcome {
            UploadOutcome::Created(id) => {
                record.upload = record.upload.map(|upload| UploadRecord { id: Some(id), ..upload });
            }
            UploadOutcome::AttachmentCreated(index, id) => {
                let upload = record.upload.as_mut();
                if let Some(file) = upload.and_then(|upload| upload.attachments.get_mut(index)) {
                    file.id = Some(id);
                }
            }
            UploadOutcome::Done(content) => record.content = Some(*content),
            UploadOutcome::Failed(error) => record.outcome = Some(SendOutcome::Failed(error)),
            UploadOutcome::Interrupted => {
                let pause = self.outbox.next_upload_pause(cmid);
                return self.pause(Lane::Upload(cmid), pause);
            }
        }
        self.save_outgoing(record);
    }

    /// Starts every send, upload and fetch of an echo that may go, and fails messages that are too
    /// old. Called only while the client is online.
    pub(crate) fn dispatch_outbox(&mut self) {
        // The conversations in which this pass has met a waiting message.
        let mut blocked = BTreeSet::new();
        for position in self.outbox.records.keys().copied().collect::<Vec<_>>() {
            let Some(record) = self.outbox.records.get(&position) else { continue };
            let Ok(cmid) = Cmid::try_from(record.cmid.as_slice()) else { continue };
            let conversation = record.conversation.clone();
            let age_ms = self.timer.now.unix_ms.saturating_sub(record.created_at);

            match record.outcome {
                Some(SendOutcome::Failed(_)) => {}
                Some(SendOutcome::Stored(seq)) => self.fetch_echo(cmid, &conversation, seq),
                None if age_ms > AGE_MAX_MS && !self.is_in_progress(cmid, &conversation) => {
                    self.set_outcome(cmid, SendOutcome::Failed(too_old()));
                }
                // A file is uploaded even before its message's turn.
                None if record.content.is_none() => {
                    blocked.insert(conversation);
                    self.start_upload(cmid, position);
                }
                None if blocked.insert(conversation.clone()) => self.start_send(cmid, position),
                None => {}
            }
        }
    }

    /// Takes the result of a send request.
    pub(crate) fn on_sent(&mut self, cmid: Cmid, result: RequestResult) {
        match result {
            Ok(Response::Sent(sent)) => {
                self.requests.note_sent(&sent.conversation, cmid, sent.at);
                self.set_outcome(cmid, SendOutcome::Stored(sent.seq));
                self.pause(Lane::Echo(cmid), ECHO_TIMEOUT);
                self.prune_outbox(&sent.conversation);
            }
            Err(RequestError::Refused(error)) => self.set_outcome(cmid, SendOutcome::Failed(error)),
            // The message still waits, so a later dispatch repeats the send.
            Ok(_) | Err(RequestError::Deferred | RequestError::Unknown) => {}
        }
    }

    /// Marks an outgoing message as stored if `message` is its echo, which may come before the
    /// response, or after the message has failed.
    pub(crate) fn note_echo(&mut self, conversation: &str, message: &pb::Message) {
        let found = (message.sender == self.user).then(|| self.outbox.find(&message.cmid));
        let found = found.flatten().filter(|record| record.conversation == conversation);
        let Some(record) = found else { return };
        let Ok(cmid) = Cmid::try_from(record.cmid.as_slice()) else { return };

        self.requests.note_sent(conversation, cmid, message.at);
        self.set_outcome(cmid, SendOutcome::Stored(message.seq));
        self.prune_outbox(conversation);
    }

    /// Removes the stored messages that the history covers, or that the user cannot see. A timeline
    /// shows only covered ranges, which have no gaps, so until then the outbox stands in.
    pub(crate) fn prune_outbox(&mut self, conversation: &str) {
        let Some(cached) = self.conversations.get(conversation) else { return };
        let is_done = |record: &&OutgoingRecord| {
            matches!(record.outcome, Some(SendOutcome::Stored(seq))
                if seq < cached.state.first_visible || cached.covered.contains(seq))
        };

        let done = self.outbox.records_in(conversation).filter(is_done);
        let positions: Vec<u64> = done.map(|record| record.position).collect();
        positions.into_iter().for_each(|position| self.remove_outgoing(position));
    }

    /// Makes a conversation's stored messages wait again, because the server may have lost them. If
    /// it has not, it drops the duplicates.
    pub(crate) fn requeue_stored(&mut self, conversation: &str) {
        for mut record in self.stored_in(conversation) {
            record.outcome = None;
            record.content.take_if(|_| record.upload.is_some());
            self.save_outgoing(record);
        }
    }

    /// Resumes the finished uploads of waiting messages, when a socket begins a new session. A
    /// restored server would accept a message whose file it has lost. If it has the file, no bytes
    /// are sent.
    pub(crate) fn recheck_files(&mut self) {
        let uploaded = self.outbox.records.values().filter(|record| {
            record.outcome.is_none() && record.upload.is_some() && record.content.is_some()
        });
        for record in uploaded.cloned().collect::<Vec<_>>() {
            self.save_outgoing(OutgoingRecord { content: None, ..record });
        }
    }

    /// Fails waiting replies when a sync drops the whole cache: the numbers of their targets may
    /// belong to other messages, so the user decides. Spares a reply that is in flight, or whose
    /// `as_of` the server checks.
    pub(crate) fn fail_replies(&mut self, conversation: &str) {
        let waiting =
            self.outbox.records_in(conversation).filter(|record| record.outcome.is_none());
        let replies = waiting.filter(|record| is_reply(record) && record.as_of == 0);
        let cmids = replies.filter_map(|record| Cmid::try_from(record.cmid.as_slice()).ok());

        for cmid in cmids.filter(|cmid| !self.is_in_flight(*cmid)).collect::<Vec<_>>() {
            self.set_outcome(cmid, SendOutcome::Failed(history_reset()));
        }
    }

    /// Handles a conversation's removal from the cache. It is listed again if outgoing messages
    /// remain, so that the user sees them.
    pub(crate) fn on_conversation_removed(&mut self, conversation: &str) {
        let has_left = ids::group_of(conversation).is_some();
        if has_left {
            // A former member cannot fetch the echoes.
            let stored = self.stored_in(conversation);
            stored.into_iter().for_each(|record| self.remove_outgoing(record.position));
        } else {
            // A private conversation cannot be left, so the server lacks it, as after a restore.
            self.requeue_stored(conversation);
        }

        let newest = self.outbox.records_in(conversation).map(|record| record.created_at).max();
        if let Some(created_at) = newest {
            self.ensure_listed(conversation, created_at);
        }
    }

    /// Lists the conversation of every outgoing message, since the outbox outlasts the cache.
    pub(crate) fn list_outbox_conversations(&mut self) {
        let records = self.outbox.records.values();
        let conversations: Vec<_> =
            records.map(|record| (record.conversation.clone(), record.created_at)).collect();
        conversations.iter().for_each(|(id, created_at)| self.list_for_outbox(id, *created_at));
    }

    /// Sets `seen` to the newest message that the device has of the conversation or thread, and
    /// `as_of` to a time at which that message and the reply's targets existed.
    ///
    /// The server moves the sender's read mark only up to `seen`, so messages that arrive while
    /// this one waits stay unread.
    fn set_seen_and_as_of(&self, record: &mut OutgoingRecord) {
        let id = &record.conversation;
        let Some(cached) = self.conversations.get(id) else { return };

        let newest = cached.state.last.as_ref().map_or(cached.state.head, |last| last.seq);
        let seen = match record.options.thread {
            Some(root) => {
                let in_history = cached.covered.range_of(root).map(|range| range.high);
                in_history.max(cached.threads_covered.get(&root).copied()).unwrap_or(0).min(newest)
            }
            None => newest,
        };

        let named = newest_named(&record.options).unwrap_or(0);
        record.as_of = self.conversations.time_of(id, seen.max(named));
        // Without a time, a restored server would take the number for that of another message.
        record.seen = if record.as_of > 0 { seen } else { 0 };
    }

    /// Lists a conversation that the store lacks, and asks the server whether it has it.
    fn list_for_outbox(&mut self, conversation: &str, created_at: u64) {
        if self.conversations.get(conversation).is_none() {
            self.ensure_listed(conversation, created_at);
            self.conversations.mark_stale(conversation);
        }
    }

    fn ensure_listed(&mut self, conversation: &str, created_at: u64) {
        let state = &mut self.conversations.ensure(conversation).state;
        state.listed = true;
        state.active_at = state.active_at.max(created_at);
    }

    fn stored_in(&self, conversation: &str) -> Vec<OutgoingRecord> {
        let is_stored =
            |record: &&OutgoingRecord| matches!(record.outcome, Some(SendOutcome::Stored(_)));
        self.outbox.records_in(conversation).filter(is_stored).cloned().collect()
    }

    /// Whether a send of this message awaits its response.
    fn is_in_flight(&self, cmid: Cmid) -> bool {
        let is_this = |purpose: &Purpose| matches!(purpose, Purpose::Send(sent) if *sent == cmid);
        self.dispatcher.purposes().any(is_this)
    }

    /// Whether this message's file is being uploaded, or any send of its conversation is in flight.
    fn is_in_progress(&self, cmid: Cmid, conversation: &str) -> bool {
        self.outbox.uploading.contains(&cmid)
            || self.dispatcher.is_busy(&Lane::Send(conversation.to_owned()))
    }

    fn start_send(&mut self, cmid: Cmid, position: u64) {
        let Some(record) = self.outbox.records.get(&position) else { return };
        // Without a check of `as_of`, a reply waits for the sync, and so do the messages behind it.
        if is_reply(record) && !self.may_name_messages(record.as_of) {
            return;
        }

        let lane = Lane::Send(record.conversation.clone());
        if !self.may_start(&lane, RateClass::Send, Urgency::Foreground) {
            return;
        }

        let Some(record) = self.outbox.records.get(&position).cloned() else { return };
        let send = pb::Send {
            to: Some(pb::send::To::Conversation(record.conversation)),
            cmid: record.cmid.into(),
            content: record.content,
            options: Some(record.options),
            seen: Some(record.seen),
        };
        let frame = pb::ClientFrame { as_of: record.as_of, ..frame_of(Request::Send(send)) };
        self.start_frame(lane, frame, Purpose::Send(cmid));
    }

    fn start_upload(&mut self, cmid: Cmid, position: u64) {
        let uploading = &self.outbox.uploading;
        let is_free = uploading.len() < CONCURRENT_UPLOADS_MAX && !uploading.contains(&cmid);
        if !is_free || !self.is_idle(&Lane::Upload(cmid)) {
            return;
        }

        let record = self.outbox.records.get(&position);
        if let Some(upload) = record.and_then(|record| record.upload.clone()) {
            self.outbox.uploading.insert(cmid);
            self.out.push(Output::Upload { cmid, upload });
        }
    }

    /// Fetches a stored message whose push did not come within [`ECHO_TIMEOUT`].
    fn fetch_echo(&mut self, cmid: Cmid, conversation: &str, seq: u64) {
        if !self.is_idle(&Lane::Echo(cmid)) {
            return;
        }

        if self.conversations.get(conversation).is_some_and(|record| record.state.head < seq) {
            self.update(conversation, Update::Head(seq));
            self.conversations.mark_stale(conversation);
        }
        self.pull_gap(conversation, seq, seq, Urgency::Foreground);
    }

    fn set_outcome(&mut self, cmid: Cmid, outcome: SendOutcome) {
        let outcome = Some(outcome);
        let changed = self.outbox.find(&cmid).filter(|record| record.outcome != outcome);
        if let Some(record) = changed.cloned() {
            self.save_outgoing(OutgoingRecord { outcome, ..record });
        }
    }

    fn save_outgoing(&mut self, record: OutgoingRecord) {
        self.out.write(Write::Outgoing(Box::new(record.clone())));
        self.outbox.records.insert(record.position, record);
    }

    fn remove_outgoing(&mut self, position: u64) {
        let Some(record) = self.outbox.records.remove(&position) else { return };
        if let Ok(cmid) = Cmid::try_from(record.cmid.as_slice()) {
            self.outbox.upload_pauses.remove(&cmid);
            if self.outbox.uploading.remove(&cmid) {
                self.out.push(Output::CancelUpload { cmid });
            }
        }
        self.out.write(Write::RemoveOutgoing(Box::new(record)));
    }
}

/// Whether a message names another by its sequence number.
const fn is_reply(record: &OutgoingRecord) -> bool {
    record.options.thread.is_some() || record.options.reply_to.is_some()
}

/// The newest message that a message names by its sequence number.
pub(crate) fn newest_named(options: &pb::Options) -> Option<u64> {
    options.thread.max(options.reply_to)
}

fn history_reset() -> pb::Error {
    let cause = "the history was fetched anew, so this may now reply to another message; \
                 send it again to confirm it";
    own_failure("HistoryReset", cause)
}

fn too_old() -> pb::Error {
    own_failure("TooOld", "the message waited for more than six days; send it again to confirm it")
}
