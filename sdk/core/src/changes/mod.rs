//! Edits, recalls, reactions, pins and schedules, from the user's action until the cache has them.
//!
//! They are stored like messages. Each has a key, so that it has its effect once, and the time of
//! its message, so that a restored server does not apply it to another with the same number.

mod overlay;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::{
    ChatCore, Error, Now, RequestId,
    dispatch::{Lane, Purpose, RequestError, RequestResult},
    error::{code, own_failure},
    ids::{self, Cmid},
    link::{RateClass, Urgency},
    model::{Change, Connection, Event, WaitingChange},
    outbox::{AGE_MAX_MS, newest_named},
    pb::{self, client_frame::Body as Request, server_frame::Body as Response},
    record::{ChangeOutcome, ChangeRecord, Write},
    requests::DEADLINE,
};

/// How many changes may wait.
pub const CHANGES_MAX: usize = 1_000;
/// A change that the server has accepted shows for this long, unless the cache has it sooner.
const ECHO_TIMEOUT: Duration = Duration::from_secs(10);

/// The changes that the cache does not have yet.
#[derive(Debug, Default)]
pub(crate) struct Changes {
    /// By position.
    records: BTreeMap<u64, ChangeRecord>,
    /// By key, the calls that wait for the server's answer, and until when.
    callers: BTreeMap<Cmid, (RequestId, Duration)>,
    /// By key, until when this socket waits for the cache to have an accepted change.
    echo_deadlines: BTreeMap<Cmid, Duration>,
    /// The changes that were accepted when the scheduled messages were last asked for.
    accepted_before_listing: Vec<Cmid>,
}

impl Changes {
    pub(crate) fn new(records: Vec<ChangeRecord>) -> Self {
        let records = records.into_iter().map(|record| (record.position, record)).collect();
        Self { records, ..Self::default() }
    }

    pub(crate) fn find(&self, key: Cmid) -> Option<&ChangeRecord> {
        self.records.values().find(|record| *record.request.key == key)
    }

    pub(crate) fn on_connected(&mut self) {
        self.echo_deadlines.clear();
    }

    pub(crate) fn on_listing_scheduled(&mut self) {
        self.accepted_before_listing = self.keys_where(|record| {
            record.scheduled_cmid().is_some()
                && matches!(record.outcome, Some(ChangeOutcome::Accepted(_)))
        });
    }

    fn keys_where(&self, is_chosen: impl Fn(&ChangeRecord) -> bool) -> Vec<Cmid> {
        self.records.values().filter(|record| is_chosen(record)).filter_map(key_of).collect()
    }
}

impl ChatCore {
    /// Puts a change into the outbox under a new `key`. It is safe, and shows, once the next commit
    /// has succeeded. `message_at` is the time of its message, if the store has that.
    ///
    /// [`Output::Response`](crate::Output::Response) has the server's answer. If the client is
    /// offline or none comes in time, it is a success, and a later refusal is an event.
    ///
    /// # Errors
    /// [`Error::Invalid`] for an id or content that cannot be sent, and [`Error::Full`].
    pub fn change(
        &mut self,
        now: Now,
        key: Cmid,
        conversation: &str,
        change: Change,
        message_at: Option<u64>,
    ) -> Result<RequestId, Error> {
        self.timer.now = now;
        let request = change.into_request(conversation)?;
        if self.changes.records.len() >= CHANGES_MAX {
            return Err(Error::full("the queue of changes", CHANGES_MAX));
        }
        if self.changes.find(key).is_some() {
            return Err(Error::invalid("key", "the outbox has a change with this key"));
        }

        match &request {
            Request::ScheduledCancel(cancel) => self.drop_schedule(&cancel.cmid),
            _ => ids::check_conversation(&self.user, conversation)?,
        }
        let mut record = self.new_change(key, conversation, request);
        let date = |seq| self.conversations.time_of(conversation, seq);
        record.request.as_of = message_at.or_else(|| named_seq(&record).map(date)).unwrap_or(0);
        self.save_change(record);

        let id = self.requests.new_id();
        self.changes.callers.insert(key, (id, self.timer.after(DEADLINE)));
        Ok(id)
    }

    /// Sends a read mark whose cache is gone. Only the server can tell what it means now.
    pub(crate) fn keep_read_mark(&mut self, read: pb::Read, as_of: u64) {
        if self.changes.records.len() >= CHANGES_MAX {
            return;
        }

        // The server ignores the key of a read mark, so it need only differ from those that wait.
        let key = (u128::MAX - u128::from(self.next_change_position())).to_be_bytes();
        let conversation = read.conversation.clone();
        let mut record = self.new_change(key, &conversation, Request::Read(read));
        record.request.as_of = as_of;
        self.save_change(record);
    }

    pub(crate) fn discard_change(&mut self, key: Cmid) -> Result<(), Error> {
        let outcome = self.changes.find(key).and_then(|record| record.outcome.as_ref());
        if matches!(outcome, Some(ChangeOutcome::Accepted(_))) || self.is_change_in_flight(key) {
            return Err(Error::invalid("id", "the change has gone to the server"));
        }

        self.remove_change(key);
        Ok(())
    }

    /// Starts the first waiting change of each message.
    pub(crate) fn dispatch_changes(&mut self) {
        let mut taken = BTreeSet::new();
        for position in self.changes.records.keys().copied().collect::<Vec<_>>() {
            let Some(record) = self.changes.records.get(&position) else { continue };
            let Some(key) = key_of(record) else { continue };

            // A recall makes earlier changes pointless, and a full disk defers all but it.
            let overtakes = matches!(record.request.body, Some(Request::Withdraw(_)));
            match record.outcome {
                Some(ChangeOutcome::Accepted(revision)) => self.await_echo(key, position, revision),
                None if taken.insert(subject_of(record)) || overtakes => {
                    self.start_change(key, position);
                }
                Some(ChangeOutcome::Failed(_)) | None => {}
            }
        }
    }

    /// Ends the calls for which no answer is in sight. Their changes go on waiting.
    pub(crate) fn release_change_callers(&mut self) {
        let connection = self.link.connection();
        for (key, (_, deadline)) in self.changes.callers.clone() {
            if let Connection::Ended { reason } = connection {
                self.answer_caller(key, Err(Error::Ended { reason }));
            } else if connection == Connection::Offline || self.timer.is_due(deadline) {
                self.answer_caller(key, Ok(()));
            }
        }
    }

    pub(crate) fn on_change_answered(&mut self, key: Cmid, result: RequestResult) {
        let Some(record) = self.changes.find(key).cloned() else { return };
        let is_schedule = matches!(record.request.body, Some(Request::Schedule(_)));
        match result {
            Ok(Response::Revised(revised)) => self.accept_change(key, record, revised.revision),
            Ok(_) => self.accept_change(key, record, 0),
            // Its id is new, so this was an earlier attempt.
            Err(error) if is_schedule && error.has_code(code::ALREADY_SENT) => {
                self.remove_change(key);
            }
            Err(RequestError::Refused(error)) => self.fail_change(key, error),
            Err(RequestError::Deferred | RequestError::Unknown) => {}
        }
    }

    /// The cache has the scheduled messages that were last asked for.
    pub(crate) fn on_scheduled_listed(&mut self) {
        for key in std::mem::take(&mut self.changes.accepted_before_listing) {
            self.remove_change(key);
        }
    }

    /// The numbers of a conversation may belong to other messages now.
    pub(crate) fn fail_unguarded_changes(&mut self, conversation: &str) {
        let keys = self.changes.keys_where(|record| {
            record.conversation == conversation
                && record.outcome.is_none()
                && named_seq(record).is_some()
                && record.request.as_of == 0
        });

        for key in keys {
            if !self.is_change_in_flight(key) {
                let cause = "the history was fetched anew, so this might change another message";
                self.fail_change(key, own_failure("HistoryReset", cause));
            }
        }
    }

    fn new_change(&self, key: Cmid, conversation: &str, request: Request) -> ChangeRecord {
        ChangeRecord {
            conversation: conversation.to_owned(),
            position: self.next_change_position(),
            created_at: self.timer.now.unix_ms,
            request: pb::ClientFrame {
                key: key.to_vec().into(),
                body: Some(request),
                ..pb::ClientFrame::default()
            },
            outcome: None,
        }
    }

    fn next_change_position(&self) -> u64 {
        self.changes.records.last_key_value().map_or(1, |(position, _)| position + 1)
    }

    /// A schedule whose time has passed would be sent before its cancellation arrives.
    fn drop_schedule(&mut self, cmid: &[u8]) {
        for key in self.changes.keys_where(|record| record.scheduled_cmid() == Some(cmid)) {
            if !self.is_change_in_flight(key) {
                self.remove_change(key);
            }
        }
    }

    fn is_change_in_flight(&self, key: Cmid) -> bool {
        self.dispatcher.is_busy(&Lane::Change(key))
    }

    fn start_change(&mut self, key: Cmid, position: u64) {
        let Some(record) = self.changes.records.get(&position) else { return };
        let Some(body) = &record.request.body else { return };
        let class = RateClass::of(body);
        let obstacle = self.obstacle_of(record);

        let is_safe = named_seq(record).is_none() || self.may_name_messages(record.request.as_of);
        if !is_safe || !self.may_start(&Lane::Change(key), class, Urgency::Foreground) {
            return;
        }

        if let Some(error) = obstacle {
            self.fail_change(key, error);
            // Whatever waited behind it can go at once.
            self.timer.wake_at = Some(self.timer.now.uptime);
        } else if let Some(record) = self.changes.records.get(&position) {
            self.start_frame(Lane::Change(key), record.request.clone(), Purpose::Change(key));
        }
    }

    /// Why the server must not get a change.
    fn obstacle_of(&self, record: &ChangeRecord) -> Option<pb::Error> {
        let age_ms = self.timer.now.unix_ms.saturating_sub(record.created_at);
        let is_schedule = matches!(record.request.body, Some(Request::Schedule(_)));
        (is_schedule && age_ms > AGE_MAX_MS)
            .then(|| own_failure("TooOld", "it waited for more than six days; schedule it again"))
    }

    fn accept_change(&mut self, key: Cmid, record: ChangeRecord, revision: u64) {
        // The user waits to see its effect.
        self.dispatcher.end_pause(&Lane::Sync);
        self.answer_caller(key, Ok(()));

        match (&record.request.body, record.seq()) {
            (Some(Request::HideMessages(_)), Some(seq)) => {
                self.hide_message(&record.conversation, seq);
                return self.remove_change(key);
            }
            (Some(Request::Read(_)), _) => return self.remove_change(key),
            (Some(Request::Withdraw(_)), _) => {
                let overtaken = self.changes.keys_where(|other| {
                    other.position < record.position
                        && subject_of(other) == subject_of(&record)
                        && !matches!(other.request.body, Some(Request::HideMessages(_)))
                });
                overtaken.into_iter().for_each(|other| self.remove_change(other));
            }
            (_, _) => {}
        }
        let outcome = Some(ChangeOutcome::Accepted(revision));
        self.save_change(ChangeRecord { outcome, ..record });
    }

    /// Has the cache fetch what the server has accepted, and then removes the change.
    fn await_echo(&mut self, key: Cmid, position: u64, revision: u64) {
        let Some(record) = self.changes.records.get(&position) else { return };
        let id = record.conversation.clone();
        let seq = record.seq();

        let known = self.conversations.get(&id).filter(|_| seq.is_some());
        let cached_revision = known.and_then(|known| known.cached_revision);
        let history_lacks = cached_revision.is_some_and(|cached| cached < revision);
        let list_lacks = known.is_some_and(|known| {
            known.state.revision < revision && known.state.last.as_ref().map(|own| own.seq) == seq
        });

        let is_first = !self.changes.echo_deadlines.contains_key(&key);
        let deadline = self.timer.after(ECHO_TIMEOUT);
        let deadline = *self.changes.echo_deadlines.entry(key).or_insert(deadline);
        let has_arrived = seq.is_some() && !history_lacks && !list_lacks;
        if has_arrived || self.timer.is_due(deadline) {
            return self.remove_change(key);
        }

        if seq.is_none() {
            self.sync.request_scheduled();
        }
        if is_first && history_lacks {
            self.history.request_revisions(&id);
        }
        if is_first && list_lacks {
            self.conversations.mark_stale(&id);
        }
    }

    fn fail_change(&mut self, key: Cmid, error: pb::Error) {
        let Some(record) = self.changes.find(key).cloned() else { return };
        if self.changes.callers.contains_key(&key) {
            self.answer_caller(key, Err(Error::Refused { failure: error.into() }));
            return self.remove_change(key);
        }

        if let Some(change) = WaitingChange::from_outbox(record.clone()) {
            self.out.event(Event::ChangeRefused { change, failure: error.clone().into() });
        }
        // Its text exists nowhere else, so it stays in sight until the user cancels it.
        if let Some(Request::Schedule(_)) = record.request.body {
            let outcome = Some(ChangeOutcome::Failed(error));
            self.save_change(ChangeRecord { outcome, ..record });
        } else {
            self.remove_change(key);
        }
    }

    fn answer_caller(&mut self, key: Cmid, result: Result<(), Error>) {
        if let Some((id, _)) = self.changes.callers.remove(&key) {
            self.respond(id, result.map(|()| Response::Done(pb::Done {})));
        }
    }

    fn save_change(&mut self, record: ChangeRecord) {
        self.out.write(Write::Change(Box::new(record.clone())));
        self.changes.records.insert(record.position, record);
    }

    fn remove_change(&mut self, key: Cmid) {
        self.answer_caller(key, Ok(()));
        self.changes.echo_deadlines.remove(&key);

        let position = self.changes.find(key).map(|record| record.position);
        if let Some(record) = position.and_then(|position| self.changes.records.remove(&position)) {
            self.out.write(Write::RemoveChange(Box::new(record)));
        }
    }
}

fn key_of(record: &ChangeRecord) -> Option<Cmid> {
    Cmid::try_from(&*record.request.key).ok()
}

/// Changes with the same subject keep their order.
fn subject_of(record: &ChangeRecord) -> (String, Option<u64>) {
    match record.scheduled_cmid() {
        Some(cmid) => (hex::encode(cmid), None),
        None => (record.conversation.clone(), record.seq()),
    }
}

/// The newest message that a change names by its number.
fn named_seq(record: &ChangeRecord) -> Option<u64> {
    match record.request.body.as_ref()? {
        Request::Schedule(schedule) => newest_named(schedule.send.as_ref()?.options.as_ref()?),
        Request::Read(read) => Some(read.seq),
        _ => record.seq(),
    }
}
