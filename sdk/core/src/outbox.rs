//! The user's messages, from the moment they are sent until they are in the history.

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

/// How many messages may wait, failed ones included.
pub const OUTBOX_MAX: usize = 1_000;
const UPLOADS_MAX: usize = 2;
/// The pause after an interrupted upload. It doubles each time, up to the longest.
const UPLOAD_PAUSE_FIRST: Duration = Duration::from_secs(2);
const UPLOAD_PAUSE_LONGEST: Duration = Duration::from_secs(30);
/// The server remembers a `cmid` for a week. An older message might be stored twice, so it waits
/// for the user; a day is left for clocks that differ.
pub(crate) const AGE_MAX_MS: u64 = 6 * 24 * 60 * 60 * 1_000;
/// A message that is stored is usually pushed at once. After this long it is fetched.
const ECHO_TIMEOUT: Duration = Duration::from_millis(500);

/// What a new message holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Draft {
    /// Content that is ready.
    Content(Content),
    /// A file that the driver keeps under the message's `cmid`.
    File {
        /// The name that recipients see.
        name: String,
        /// Its size.
        bytes: u64,
    },
}

/// What became of [`Output::Upload`].
#[derive(Clone, Debug, PartialEq)]
pub enum UploadOutcome {
    /// The server has made an upload with this id. Another outcome follows.
    Created(String),
    /// The server has the file, and describes it with this content.
    Done(Box<pb::Content>),
    /// It may work later.
    Interrupted,
    /// It would fail again.
    Failed(pb::Error),
}

/// The messages that wait.
#[derive(Debug)]
pub(crate) struct Outbox {
    /// By position.
    records: BTreeMap<u64, OutgoingRecord>,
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

    /// The waiting messages that would undo a request if they reached the server after it.
    pub(crate) fn undoing(&self, request: &Request) -> Vec<Vec<u8>> {
        let (conversation, root) = match request {
            Request::ConversationHide(hide) => (&hide.conversation, None),
            // Following waits too, or it would overtake the unfollowing that it takes back.
            Request::ThreadFollow(follow) => (&follow.conversation, Some(follow.root)),
            _ => return Vec::new(),
        };

        let waiting = self.of(conversation).filter(|record| record.outcome.is_none());
        let undoing = waiting.filter(|record| root.is_none() || record.options.thread == root);
        undoing.map(|record| record.cmid.clone()).collect()
    }

    pub(crate) fn is_waiting(&self, cmid: &[u8]) -> bool {
        self.find(cmid).is_some_and(|record| record.outcome.is_none())
    }

    fn of<'a>(&'a self, conversation: &'a str) -> impl Iterator<Item = &'a OutgoingRecord> {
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

        let (content, upload) = match draft {
            Draft::Content(content) => (Some(content.try_into()?), None),
            Draft::File { name, bytes } => (None, Some(UploadRecord { name, bytes, id: None })),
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
        self.note_seen(&mut record);
        self.save_outgoing(record);

        self.typists.on_sent(conversation);
        self.list_for_outbox(conversation, now.unix_ms);
        Ok(())
    }

    /// Sends a failed message again, behind those that wait. This also confirms one that is too
    /// old.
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
        self.note_seen(&mut record);

        // The server deletes a file that is not sent within a day.
        record.content.take_if(|_| record.upload.is_some());
        self.save_outgoing(record);
        Ok(())
    }

    /// Gives a message up, or a change by its key. If an earlier attempt had reached the server, it
    /// has its effect all the same.
    ///
    /// # Errors
    /// [`Error::Invalid`] if it is not in the outbox, is in flight, or is stored.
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

        let is_local = self.conversations.get(&conversation).is_some_and(|own| own.is_local);
        if is_local && self.outbox.of(&conversation).next().is_none() {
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

        if !matches!(outcome, UploadOutcome::Created(_)) {
            self.outbox.uploading.remove(&cmid);
        }
        match outcome {
            UploadOutcome::Created(id) => {
                record.upload = record.upload.map(|upload| UploadRecord { id: Some(id), ..upload });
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

    /// Starts the first waiting message of each conversation, and uploads.
    pub(crate) fn dispatch_outbox(&mut self) {
        let mut taken = BTreeSet::new();
        for position in self.outbox.records.keys().copied().collect::<Vec<_>>() {
            let Some(record) = self.outbox.records.get(&position) else { continue };
            let Ok(cmid) = Cmid::try_from(record.cmid.as_slice()) else { continue };
            let conversation = record.conversation.clone();
            let age_ms = self.timer.now.unix_ms.saturating_sub(record.created_at);

            match record.outcome {
                Some(SendOutcome::Failed(_)) => {}
                Some(SendOutcome::Stored(seq)) => self.fetch_echo(cmid, &conversation, seq),
                None if age_ms > AGE_MAX_MS && !self.is_in_progress(cmid, &conversation) => {
                    self.set_outcome(cmid, Some(SendOutcome::Failed(too_old())));
                }
                None if record.content.is_none() => {
                    taken.insert(conversation);
                    self.start_upload(cmid, position);
                }
                None if taken.insert(conversation.clone()) => self.start_send(cmid, position),
                None => {}
            }
        }
    }

    pub(crate) fn on_sent(&mut self, cmid: Cmid, result: RequestResult) {
        match result {
            Ok(Response::Sent(sent)) => {
                self.requests.note_sent(&sent.conversation, cmid, sent.at);
                self.set_outcome(cmid, Some(SendOutcome::Stored(sent.seq)));
                self.pause(Lane::Echo(cmid), ECHO_TIMEOUT);
                self.settle_outbox(&sent.conversation);
            }
            Err(RequestError::Refused(error)) => {
                self.set_outcome(cmid, Some(SendOutcome::Failed(error)));
            }
            Ok(_) | Err(RequestError::Deferred | RequestError::Unknown) => {}
        }
    }

    /// Notes that a message of the outbox has arrived from the server, and so is stored there.
    pub(crate) fn note_echo(&mut self, conversation: &str, message: &pb::Message) {
        let found = (message.sender == self.user).then(|| self.outbox.find(&message.cmid));
        let Some(record) = found.flatten().filter(|own| own.conversation == conversation) else {
            return;
        };

        // A timeline shows only what is covered, so until then the outbox stands in for it.
        let Ok(cmid) = Cmid::try_from(record.cmid.as_slice()) else { return };
        self.requests.note_sent(conversation, cmid, message.at);
        self.set_outcome(cmid, Some(SendOutcome::Stored(message.seq)));
        self.settle_outbox(conversation);
    }

    /// Removes the stored messages whose place the history has, or the user cannot see.
    pub(crate) fn settle_outbox(&mut self, conversation: &str) {
        let Some(known) = self.conversations.get(conversation) else { return };
        let is_settled = |record: &&OutgoingRecord| {
            matches!(record.outcome, Some(SendOutcome::Stored(seq))
                if seq < known.state.first_visible || known.covered.contains(seq))
        };

        let settled = self.outbox.of(conversation).filter(is_settled);
        let positions: Vec<u64> = settled.map(|record| record.position).collect();
        positions.into_iter().for_each(|position| self.remove_outgoing(position));
    }

    /// The server may have lost what it had stored. Sending it again does no harm if it has not.
    pub(crate) fn requeue_lost(&mut self, conversation: &str) {
        for mut record in self.stored_in(conversation) {
            record.outcome = None;
            record.content.take_if(|_| record.upload.is_some());
            self.save_outgoing(record);
        }
    }

    /// The server takes a message whose file it lacks, as after a restore. So finished uploads are
    /// resumed, which sends no bytes if it still has them.
    pub(crate) fn recheck_files(&mut self) {
        let uploaded = self.outbox.records.values().filter(|record| {
            record.outcome.is_none() && record.upload.is_some() && record.content.is_some()
        });
        for record in uploaded.cloned().collect::<Vec<_>>() {
            self.save_outgoing(OutgoingRecord { content: None, ..record });
        }
    }

    /// The numbers that waiting replies name may belong to other messages now, so the user decides.
    pub(crate) fn fail_replies(&mut self, conversation: &str) {
        let waiting = self.outbox.of(conversation).filter(|record| record.outcome.is_none());
        let replies =
            waiting.filter(|record| is_reply(record) && !self.link.checks_as_of(record.as_of));
        let cmids = replies.filter_map(|record| Cmid::try_from(record.cmid.as_slice()).ok());

        for cmid in cmids.filter(|cmid| !self.is_in_flight(*cmid)).collect::<Vec<_>>() {
            self.set_outcome(cmid, Some(SendOutcome::Failed(history_reset())));
        }
    }

    /// What was stored cannot be fetched any more. What waits or has failed stays in sight.
    pub(crate) fn on_conversation_removed(&mut self, conversation: &str) {
        let has_left = ids::group_of(conversation).is_some();
        if has_left {
            let stored = self.stored_in(conversation);
            stored.into_iter().for_each(|record| self.remove_outgoing(record.position));
        } else {
            // A private conversation never ends, so this node has not heard of its beginning.
            self.requeue_lost(conversation);
        }

        let newest = self.outbox.of(conversation).map(|record| record.created_at).max();
        if let Some(created_at) = newest {
            self.ensure_listed(conversation, created_at);
        }
    }

    pub(crate) fn list_outbox_conversations(&mut self) {
        let waiting = self.outbox.records.values();
        let waiting: Vec<_> =
            waiting.map(|own| (own.conversation.clone(), own.created_at)).collect();
        waiting.iter().for_each(|(id, created_at)| self.list_for_outbox(id, *created_at));
    }

    /// Notes how far the device holds the conversation now. Sending reads no further, however long
    /// the message waits.
    fn note_seen(&self, record: &mut OutgoingRecord) {
        let id = &record.conversation;
        let Some(known) = self.conversations.get(id) else { return };

        let newest = known.state.last.as_ref().map_or(known.state.head, |last| last.seq);
        let held = match record.options.thread {
            Some(root) => {
                let in_history = known.covered.range_of(root).map(|range| range.high);
                in_history.max(known.threads_covered.get(&root).copied()).unwrap_or(0).min(newest)
            }
            None => newest,
        };

        let named = newest_named(&record.options).unwrap_or(0);
        record.as_of = self.conversations.time_of(id, held.max(named));
        // Without a time, a restored server would take the number for that of another message.
        record.seen = if record.as_of > 0 { held } else { 0 };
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
        self.outbox.of(conversation).filter(is_stored).cloned().collect()
    }

    fn is_in_flight(&self, cmid: Cmid) -> bool {
        let is_this = |purpose: &Purpose| matches!(purpose, Purpose::Send(own) if *own == cmid);
        self.dispatcher.purposes().any(is_this)
    }

    fn is_in_progress(&self, cmid: Cmid, conversation: &str) -> bool {
        self.outbox.uploading.contains(&cmid)
            || self.dispatcher.is_busy(&Lane::Send(conversation.to_owned()))
    }

    fn start_send(&mut self, cmid: Cmid, position: u64) {
        let Some(record) = self.outbox.records.get(&position) else { return };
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
        let is_free = uploading.len() < UPLOADS_MAX && !uploading.contains(&cmid);
        if !is_free || !self.is_idle(&Lane::Upload(cmid)) {
            return;
        }

        let record = self.outbox.records.get(&position);
        if let Some(upload) = record.and_then(|record| record.upload.clone()) {
            self.outbox.uploading.insert(cmid);
            self.out.push(Output::Upload { cmid, upload });
        }
    }

    /// Fetches a stored message whose push did not come.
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

    fn set_outcome(&mut self, cmid: Cmid, outcome: Option<SendOutcome>) {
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
