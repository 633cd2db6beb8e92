//! The state of the user's conversations.
//!
//! A *snapshot* is a conversation as a response has it. It replaces the local state, but pushes may
//! have overtaken it. So the updates since its request are applied again on top of it, and so are
//! the user's changes that the server has not confirmed. Where a push does not say enough, the
//! conversation is marked *stale* and fetched again.

mod update;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

pub(crate) use self::update::{Update, thread_of};
use crate::{
    ChatCore, Topic,
    dispatch::{Lane, Purpose, RequestResult},
    error::code,
    ids,
    link::{RateClass, Urgency},
    output::OutputQueue,
    pb,
    pb::{client_frame::Body as Request, server_frame::Body as Response},
    record::{ConversationRecord, Write},
    sync::PAGE_MAX,
};

/// With more updates during one request, its response is dropped and the request made again.
const REPLAY_MAX: usize = 4_096;
/// A busy conversation is fetched again at most this often.
const REFRESH_EVERY: Duration = Duration::from_millis(500);
/// Delivery receipts are gathered for this long.
const DELIVERED_EVERY: Duration = Duration::from_secs(1);

/// All conversations that the store has.
#[derive(Debug, Default)]
pub(crate) struct Conversations {
    records: BTreeMap<String, ConversationRecord>,
    /// Those whose record is not written yet.
    unsaved: BTreeSet<String>,
    /// Those to fetch again, which need not have a record.
    stale: BTreeSet<String>,
    /// Those whose head is beyond the user's delivery cursor.
    undelivered: BTreeSet<String>,
    /// The updates since the request in flight for snapshots was sent.
    replay: Option<Vec<(String, Update)>>,
    /// When the next mute ends by the server's clock, or earlier. The badge may change then.
    next_mute_end: Option<u64>,
}

impl Conversations {
    pub(crate) fn new(records: Vec<ConversationRecord>) -> Self {
        let mut all = Self::default();
        for record in records {
            let id = record.state.id.clone();
            if record.is_stale {
                all.stale.insert(id.clone());
            }
            if record.state.delivered < record.state.head {
                all.undelivered.insert(id.clone());
            }
            all.records.insert(id, record);
        }
        all.recheck_mutes();
        all
    }

    pub(crate) fn get(&self, id: &str) -> Option<&ConversationRecord> {
        self.records.get(id)
    }

    /// A time of the server at which a conversation had the message `seq`; 0 if none is known.
    pub(crate) fn time_of(&self, id: &str, seq: u64) -> u64 {
        let Some(ConversationRecord { state, is_stale, .. }) = self.get(id) else { return 0 };
        match &state.last {
            Some(last) if last.seq >= seq => last.at,
            None if !is_stale && state.head >= seq => state.at,
            Some(_) | None => 0,
        }
    }

    /// The server's clock may be another than was assumed.
    pub(crate) const fn recheck_mutes(&mut self) {
        self.next_mute_end = Some(0);
    }

    /// A record to change. It is written with the next commit.
    pub(crate) fn edit(&mut self, id: &str) -> Option<&mut ConversationRecord> {
        let record = self.records.get_mut(id)?;
        self.unsaved.insert(id.to_owned());
        Some(record)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &ConversationRecord> {
        self.records.values()
    }

    /// Adds a conversation of which nothing is known, unless it is there.
    pub(crate) fn ensure(&mut self, id: &str) -> &mut ConversationRecord {
        self.unsaved.insert(id.to_owned());
        self.records.entry(id.to_owned()).or_insert_with(|| ConversationRecord {
            state: pb::Conversation { id: id.to_owned(), first_visible: 1, ..Default::default() },
            is_local: true,
            counts_unread: ids::group_of(id).is_none(),
            ..ConversationRecord::default()
        })
    }

    pub(crate) fn mark_stale(&mut self, id: &str) {
        self.stale.insert(id.to_owned());
        if let Some(record) = self.edit(id) {
            record.is_stale = true;
        }
    }

    pub(crate) fn mark_stale_where(&mut self, is_affected: impl Fn(&pb::Conversation) -> bool) {
        let affected = self.iter().map(|record| &record.state).filter(|state| is_affected(state));
        let ids: Vec<String> = affected.map(|state| state.id.clone()).collect();
        ids.iter().for_each(|id| self.mark_stale(id));
    }

    pub(crate) fn begin_fetch(&mut self) {
        self.replay = Some(Vec::new());
    }

    pub(crate) fn end_fetch(&mut self) {
        self.replay = None;
    }

    /// Whether all updates since the request are still known.
    pub(crate) fn can_replay(&self) -> bool {
        self.replay.as_ref().is_some_and(|updates| updates.len() < REPLAY_MAX)
    }

    pub(crate) fn clear(&mut self) {
        *self = Self { replay: self.replay.take(), ..Self::default() };
    }

    /// Writes the changed records. They come last in their commit, as they are by then.
    pub(crate) fn flush(&mut self, server_time_ms: u64, out: &mut OutputQueue) {
        for id in std::mem::take(&mut self.unsaved) {
            if let Some(record) = self.records.get(&id) {
                let ends = self.next_mute_end.into_iter().chain(mute_end(record, server_time_ms));
                self.next_mute_end = ends.min();
                out.write(Write::Conversation(Box::new(record.clone())));
            }
        }
    }

    fn updates_since_request(&self, id: &str) -> Vec<Update> {
        let own = self.replay.iter().flatten().filter(|(conversation, _)| conversation == id);
        own.map(|(_, update)| update.clone()).collect()
    }
}

impl ChatCore {
    /// Applies an update that the server has, if the conversation is known.
    pub(crate) fn update(&mut self, id: &str, update: Update) {
        self.update_locally(id, &update);
        self.remember_update(id, update);
    }

    /// Has an update applied to the snapshots that are in flight.
    pub(crate) fn remember_update(&mut self, id: &str, update: Update) {
        let replay = self.conversations.replay.as_mut();
        if let Some(replay) = replay.filter(|replay| replay.len() < REPLAY_MAX) {
            replay.push((id.to_owned(), update));
        }
    }

    /// Applies an update that a snapshot need not have yet.
    pub(crate) fn update_locally(&mut self, id: &str, update: &Update) {
        let Some(record) = self.conversations.edit(id) else { return };
        let first_visible = record.state.first_visible;
        update.apply(&self.viewer, record);
        self.after_change(id, first_visible);
    }

    pub(crate) fn apply_snapshot(&mut self, state: pb::Conversation) {
        let id = state.id.clone();
        let mut updates = self.conversations.updates_since_request(&id);
        updates.extend(self.unsynced.updates(&id));
        let is_stale = self.conversations.stale.contains(&id);

        // The community's mute holds for the channel, even if the community is off the list.
        let community = ids::group_conversation(&state.community);
        if !state.community.is_empty() && self.conversations.get(&community).is_none() {
            self.conversations.mark_stale(&community);
        }

        let record = self.conversations.ensure(&id);
        record.is_local = false;
        record.is_stale = is_stale;
        record.counts_unread = !state.no_unread;
        let before = std::mem::replace(&mut record.state, state);
        if self.interests.new_messages && record.handed_over.is_none() {
            record.begin_new_messages(self.sync.new_messages_after());
        }
        // Nothing else in a snapshot shows that its node lacks a receipt.
        updates
            .push(Update::PeerCursors { read: before.peer_read, delivered: before.peer_delivered });
        updates.iter().for_each(|update| update.apply(&self.viewer, record));
        if self.unsynced.has_thread_reads(&id) {
            // It may still count what the user has read. Another follows the confirmation.
            record.state.thread_unread = record.state.thread_unread.min(before.thread_unread);
        }

        let has_gone_back = has_gone_back(&before, &record.state);
        let is_widened = record.state.first_visible < before.first_visible;
        let is_revised = record.cached_revision.is_some_and(|own| own < record.state.revision);
        if before.version != record.state.version {
            self.people.refetch_group(&id);
        }

        if has_gone_back {
            // The sync has passed what this snapshot lacks, and would never report it again.
            self.restart_sync();
        }
        // With a new membership, what the user had cleared can come back into sight.
        if has_gone_back || is_widened {
            self.drop_history(&id);
        } else if is_revised {
            self.history.request_revisions(&id);
        }
        self.after_change(&id, before.first_visible);
    }

    /// The user is not in the conversation, or it has not begun.
    pub(crate) fn remove_conversation(&mut self, id: &str) {
        // A message since the request proves the user a member after all.
        let updates = self.conversations.updates_since_request(id);
        if updates.iter().any(|update| matches!(update, Update::Message { .. } | Update::Head(_))) {
            self.conversations.mark_stale(id);
        }

        self.conversations.undelivered.remove(id);
        if self.conversations.records.remove(id).is_some() {
            self.out.write(Write::RemoveConversation { conversation: id.to_owned() });
        }
        self.forget_history_work(id);
        self.people.refetch_group(id);
        self.on_conversation_removed(id);
        self.keep_or_drop_unsynced(id);
    }

    /// Has the badge read again when a mute ends, of which no push tells.
    pub(crate) fn expire_mutes(&mut self) {
        let now_ms = self.server_time_ms(self.timer.now);
        if self.conversations.next_mute_end.is_some_and(|end| end <= now_ms) {
            let ends = self.conversations.iter().filter_map(|record| mute_end(record, now_ms));
            self.conversations.next_mute_end = ends.min();
            self.out.changed(Topic::Conversations);
        }

        if let Some(end) = self.conversations.next_mute_end {
            self.timer.is_due(self.timer.after(Duration::from_millis(end - now_ms)));
        }
    }

    /// Fetches a stale conversation: a shown one, or in the background any.
    pub(crate) fn start_refresh(&mut self, urgency: Urgency) -> bool {
        let stale = self.conversations.stale.iter();
        let wanted = stale.filter(|id| urgency == Urgency::Background || self.interests.shows(id));
        let candidates: Vec<String> = wanted.cloned().collect();

        let is_rested = |id: &String| self.is_idle(&Lane::Refresh(id.clone()));
        let Some(id) = candidates.into_iter().find(is_rested) else { return false };
        if !self.allows(RateClass::Other, urgency) {
            return false;
        }

        // The record stays marked until the response, in case the client is killed.
        self.conversations.stale.remove(&id);
        self.pause(Lane::Refresh(id.clone()), REFRESH_EVERY);
        let request = Request::ConversationGet(pb::ConversationGet { conversation: id.clone() });
        self.start(Lane::State, request, Purpose::Refresh(id));
        true
    }

    pub(crate) fn on_refreshed(&mut self, id: &str, result: RequestResult) {
        match result {
            Ok(Response::Conversation(state)) if self.conversations.can_replay() => {
                self.apply_snapshot(state);
            }
            Err(error) if error.has_code(code::CONVERSATION_NOT_FOUND) => {
                self.remove_conversation(id);
            }
            Err(error) if error.is_final() => {}
            Ok(_) | Err(_) => self.conversations.mark_stale(id),
        }
        self.conversations.end_fetch();
    }

    pub(crate) fn dispatch_delivered(&mut self) {
        if self.conversations.undelivered.is_empty()
            || !self.may_start(&Lane::Delivered, RateClass::Other, Urgency::Background)
        {
            return;
        }

        let Conversations { undelivered, records, .. } = &mut self.conversations;
        let ids = std::iter::from_fn(|| undelivered.pop_first()).take(PAGE_MAX as usize);
        let receipt = |conversation: String| {
            let seq = records.get(&conversation)?.state.head;
            Some(pb::Delivered { conversation, seq })
        };
        let conversations: Vec<pb::Delivered> = ids.filter_map(receipt).collect();

        let purpose = Purpose::Delivered(conversations.clone());
        self.start(
            Lane::Delivered,
            Request::DeliveredMany(pb::DeliveredMany { conversations }),
            purpose,
        );
        self.pause(Lane::Delivered, DELIVERED_EVERY);
    }

    pub(crate) fn on_delivered(&mut self, receipts: Vec<pb::Delivered>, result: &RequestResult) {
        for pb::Delivered { conversation, seq } in receipts {
            match result {
                Ok(_) => self.update(&conversation, Update::OwnCursors { read: 0, delivered: seq }),
                Err(error) if error.is_final() => {}
                Err(_) => self.note_undelivered(&conversation),
            }
        }
    }

    /// Draws the consequences of a conversation's new state.
    fn after_change(&mut self, id: &str, first_visible_before: u64) {
        self.note_undelivered(id);
        self.prefetch_preview(id);

        let Some(record) = self.conversations.edit(id) else { return };
        let first = record.state.first_visible;
        if first > first_visible_before {
            if record.cached_revision.is_some() {
                record.covered.remove_before(first);
                self.out.write(Write::RemoveMessagesBefore { conversation: id.to_owned(), first });
            }
            self.threads.forget(id);
            self.dispatcher
                .ignore_responses(|lane| matches!(lane, Lane::Threads(own) if own == id));
        }
        self.prune_outbox(id);
    }

    fn note_undelivered(&mut self, id: &str) {
        let state = self.conversations.get(id).map(|record| &record.state);
        if state.is_some_and(|state| state.delivered < state.head) {
            self.conversations.undelivered.insert(id.to_owned());
        } else {
            self.conversations.undelivered.remove(id);
        }
    }
}

/// When a conversation's mute ends, if that is still to come.
fn mute_end(record: &ConversationRecord, now_ms: u64) -> Option<u64> {
    Some(record.state.muted_until).filter(|end| *end > now_ms && *end < u64::MAX)
}

/// Whether the server lacks something that the client has seen: it was restored from a backup, or
/// the node lags behind the last one. Either way the stored history may not be the server's.
fn has_gone_back(before: &pb::Conversation, now: &pb::Conversation) -> bool {
    let is_replaced =
        before.last.as_ref().zip(now.last.as_ref()).is_some_and(|(old, new)| {
            old.seq == new.seq && (old.at, &old.cmid) != (new.at, &new.cmid)
        });
    now.head < before.head || now.revision < before.revision || now.at < before.at || is_replaced
}
