//! Transaction of one command: reads see its own writes, which are discarded if it is refused.

use alloc::vec::Vec;

use proto::{
    im::{
        ClientKey, Reject, UserId,
        account::{Account, AccountCounts, Settings},
        id::UserSeq,
    },
    level::Level,
    store::{Batch, Direction, Overlay, ScanControl, View},
    time::LogTime,
};
use serde::{Serialize, de::DeserializeOwned};
pub(crate) use state_machine::chat_table::{LAYOUT, decode};

use crate::{
    key::{self, Rest, Row, table},
    model::{ChatEvent, Entity, conversation::ChangeHead, limit::CHANGES_MAX},
    scan::Scan,
};

/// Most rows are shorter. A vector that grows while it is written is copied half a dozen times.
const ROW_BYTES: usize = 512;

/// The bytes of a row.
pub(crate) fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    // The allocator hands its blocks out in turn, so roomy ones are rarely in the CPU's cache.
    if let Ok(bytes) = postcard::to_slice(&(LAYOUT, value), &mut [0; ROW_BYTES]) {
        return bytes.to_vec();
    }

    let mut bytes = Vec::with_capacity(2 * ROW_BYTES);
    bytes.push(LAYOUT);
    let written = postcard::to_extend(value, &mut bytes);
    assert!(written.is_ok(), "a row can be written");
    bytes
}

/// Reads a row.
pub(crate) fn read<T: DeserializeOwned>(view: &(impl View + ?Sized), row: &Row<T>) -> Option<T> {
    view.get(row.bytes()).map(|bytes| decode(&bytes))
}

/// The settings of the installation.
pub(crate) fn settings(view: &(impl View + ?Sized)) -> Settings {
    read(view, &key::settings()).unwrap_or_default()
}

/// Rows with a prefix, at most `limit`: what follows the prefix in their key is read by `parse`.
pub(crate) fn rows<V: DeserializeOwned, K>(
    view: &(impl View + ?Sized),
    prefix: &[u8],
    limit: usize,
    parse: impl Fn(&mut Rest<'_>) -> Option<K>,
) -> Vec<(K, V)> {
    Scan::new(&view, prefix).rows(limit, parse)
}

/// The keys with a prefix, at most `limit`: what follows the prefix is read by `parse`.
pub(crate) fn keys<K>(
    view: &(impl View + ?Sized),
    prefix: &[u8],
    limit: usize,
    parse: impl Fn(&mut Rest<'_>) -> Option<K>,
) -> Vec<K> {
    Scan::new(&view, prefix).keys(limit, parse)
}

/// One command at work.
pub(crate) struct Tx<'a> {
    base: &'a dyn View,
    /// What earlier commands wrote.
    earlier: &'a Batch,
    own: Batch,
    events: Vec<ChatEvent>,
    /// The log's time.
    pub(crate) at: LogTime,
    /// The feature level whose rules apply.
    pub(crate) level: Level,
    /// Why a scheduled message must not be sent, for reasons that other domains know.
    pub(crate) refusal: &'a dyn Fn(&UserId, ClientKey) -> Option<Reject>,
}

impl View for Tx<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        match self.own.change(key).or_else(|| self.earlier.change(key)) {
            Some(change) => change.map(<[u8]>::to_vec),
            None => self.base.get(key),
        }
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        let below = Overlay { base: self.base, batch: self.earlier };
        Overlay { base: &below, batch: &self.own }.scan(from, to, direction, visit);
    }
}

impl<'a> Tx<'a> {
    /// Begins.
    pub(crate) fn new(base: &'a dyn View, earlier: &'a Batch, at: LogTime, level: Level) -> Self {
        let (own, events) = (Batch::new(), Vec::new());
        Self { base, earlier, own, events, at, level, refusal: &|_, _| None }
    }

    /// Ends: what was written and what happened.
    pub(crate) fn finish(self) -> (Batch, Vec<ChatEvent>) {
        (self.own, self.events)
    }

    /// Runs a step of the command whose refusal undoes only that step.
    pub(crate) fn attempt<T>(
        &mut self,
        step: impl FnOnce(&mut Tx<'_>) -> Result<T, Reject>,
    ) -> Result<T, Reject> {
        let nothing = Batch::new();
        let mut inner = Tx::new(&*self, &nothing, self.at, self.level);
        inner.refusal = self.refusal;
        let done = step(&mut inner)?;

        let (written, events) = inner.finish();
        self.own.merge(written);
        self.events.extend(events);
        Ok(done)
    }

    /// An imported timestamp: capped at log time, and the current time if unknown.
    pub(crate) fn past(&self, at: LogTime) -> LogTime {
        if at == LogTime(0) { self.at } else { at.min(self.at) }
    }

    /// The row's value.
    pub(crate) fn read<T: DeserializeOwned>(&self, row: &Row<T>) -> Option<T> {
        let bytes = match self.own.change(row.bytes()).or_else(|| self.earlier.change(row.bytes()))
        {
            Some(change) => return change.map(decode),
            None => self.base.get(row.bytes()),
        };
        bytes.map(|bytes| decode(&bytes))
    }

    /// Whether there is such a row.
    pub(crate) fn has<T>(&self, row: &Row<T>) -> bool {
        self.get(row.bytes()).is_some()
    }

    /// Writes a row.
    pub(crate) fn put<T: Serialize>(&mut self, row: Row<T>, value: &T) {
        self.own.put(row.into_bytes(), encode(value));
    }

    /// Removes a row.
    pub(crate) fn remove<T>(&mut self, row: Row<T>) {
        self.own.remove(row.into_bytes());
    }

    /// Removes a row by the bytes of its key.
    pub(crate) fn remove_key(&mut self, key: Vec<u8>) {
        self.own.remove(key);
    }

    /// Removes up to `budget` rows with a prefix; returns how many.
    pub(crate) fn remove_prefix(&mut self, prefix: &[u8], budget: usize) -> usize {
        let keys = keys(self, prefix, budget, |rest| Some([prefix, rest.raw()].concat()));
        let removed = keys.len();
        keys.into_iter().for_each(|key| self.remove_key(key));
        removed
    }

    /// Emits an event.
    pub(crate) fn emit(&mut self, event: ChatEvent) {
        // Most commands have one event, and a vector would begin with room for four.
        if self.events.is_empty() {
            self.events.reserve_exact(1);
        }
        self.events.push(event);
    }

    /// What has happened so far.
    pub(crate) fn events(&self) -> &[ChatEvent] {
        &self.events
    }

    /// Takes back the events that nobody is to hear of.
    pub(crate) fn retain_events(&mut self, is_kept: impl FnMut(&ChatEvent) -> bool) {
        self.events.retain(is_kept);
    }

    /// The account, in whatever state.
    pub(crate) fn account(&self, user: &UserId) -> Option<Account> {
        self.read(&key::account(user))
    }

    /// Changes what is counted of an account.
    pub(crate) fn count(&mut self, user: &UserId, change: impl FnOnce(&mut AccountCounts)) {
        let row = key::account_counts(user);
        let mut counts = self.read(&row).unwrap_or_default();
        change(&mut counts);
        self.put(row, &counts);
    }

    /// What is counted of an account.
    pub(crate) fn account_counts(&self, user: &UserId) -> AccountCounts {
        self.read(&key::account_counts(user)).unwrap_or_default()
    }

    /// Writes into a user's change log that a thing of its has changed, and emits an event.
    pub(crate) fn changed(&mut self, user: &UserId, entity: Entity) {
        let head_row = key::change_head(user);
        let mut log: ChangeHead = self.read(&head_row).unwrap_or_default();
        log.head = log.head.next();
        let position = key::changed_at(user, &entity);
        match self.read(&position) {
            Some(before) => self.remove(key::change(user, before)),
            None => log.rows += 1,
        }
        self.put(position, &log.head);
        self.put(key::change(user, log.head), &entity);
        if log.rows > CHANGES_MAX {
            self.forget_oldest_change(user, &mut log);
        }
        self.put(head_row, &log);
        self.emit(ChatEvent::Changed { user: user.clone(), user_seq: log.head, entity });
    }

    /// Makes room in a user's change log. Devices behind the dropped entry need a full resync.
    fn forget_oldest_change(&mut self, user: &UserId, log: &mut ChangeHead) {
        let prefix = key::of_user(table::CHANGE, user);
        let oldest: Option<(u64, Entity)> =
            rows(self, &prefix, 1, |rest| rest.number()).into_iter().next();
        if let Some((at, entity)) = oldest {
            self.remove(key::change(user, UserSeq(at)));
            self.remove(key::changed_at(user, &entity));
            log.floor = UserSeq(at);
            log.rows -= 1;
        }
    }
}
