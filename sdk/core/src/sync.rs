//! Keeps the lists equal to the server's: by the incremental sync, and at first by fetching them.
//!
//! A new store asks for the present position, and then lists the conversations from the top. So the
//! first screen takes two round trips however large the account is, and the sync reports whatever
//! changes while the rest is listed.

use std::time::Duration;

use crate::{
    ChatCore, ThreadId,
    dispatch::{Lane, Purpose, RequestResult},
    error::code,
    ids,
    link::{RateClass, Urgency, frame_of},
    pb,
    pb::{change::Value, client_frame::Body as Request, server_frame::Body as Response},
    record::{ProgressRecord, Write},
};

/// The most rows that the server puts into a page.
pub(crate) const PAGE_MAX: u32 = 100;
/// A sync reads all of the account's conversations on the server, so changes are gathered.
const SYNC_EVERY: Duration = Duration::from_secs(1);

/// Where the sync stands.
#[derive(Debug)]
pub(crate) struct SyncState {
    progress: ProgressRecord,
    /// Whether something may have changed since the last request was sent.
    is_due: bool,
    /// Whether a sync on this socket has reached the end.
    has_synced: bool,
}

impl SyncState {
    pub(crate) const fn new(progress: ProgressRecord) -> Self {
        Self { progress, is_due: true, has_synced: false }
    }

    /// A resumed session syncs too, since peers' profiles are not among its pushes.
    pub(crate) const fn on_connected(&mut self) {
        self.is_due = true;
        self.has_synced = false;
    }

    pub(crate) const fn request_sync(&mut self) {
        self.is_due = true;
    }

    /// Whether the sequence numbers in the store are known to be the server's. One that was
    /// restored from a backup gives them to other messages.
    pub(crate) const fn has_confirmed_seqs(&self) -> bool {
        self.has_synced
    }

    pub(crate) const fn has_caught_up(&self) -> bool {
        self.has_synced && self.progress.lists.is_empty()
    }

    pub(crate) const fn new_messages_after(&self) -> Option<u64> {
        self.progress.new_messages_after
    }

    pub(crate) fn request_scheduled(&mut self) {
        self.add_list(Request::ScheduledList(pb::ScheduledList {}));
    }

    fn add_list(&mut self, request: Request) {
        let frame = frame_of(request);
        if !self.progress.lists.contains(&frame) {
            self.progress.lists.push(frame);
        }
    }

    fn remove_list(&mut self, request: &Request) {
        self.progress.lists.retain(|frame| frame.body.as_ref() != Some(request));
    }

    pub(crate) fn is_listing_blocks(&self) -> bool {
        let mut requests = self.progress.lists.iter().map(|frame| &frame.body);
        requests.any(|request| matches!(request, Some(Request::BlockList(_))))
    }

    fn is_listing_conversations(&self) -> bool {
        let mut requests = self.progress.lists.iter().map(|frame| &frame.body);
        requests.any(|request| matches!(request, Some(Request::ConversationList(_))))
    }
}

impl ChatCore {
    /// Starts the next request for the state of conversations and lists.
    pub(crate) fn dispatch_state(&mut self) {
        if !self.is_idle(&Lane::State) {
            return;
        }

        let has_started = self.start_sync()
            || (self.sync.progress.position.is_some()
                && (self.start_refresh(Urgency::Foreground)
                    || self.start_list_page()
                    || self.start_refresh(Urgency::Background)));
        if has_started {
            self.conversations.begin_fetch();
        }
    }

    pub(crate) fn on_synced(&mut self, from_now: bool, result: RequestResult) {
        let synced = match result {
            Ok(Response::Synced(synced)) if self.conversations.can_replay() => synced,
            Err(error) if error.has_code(code::MALFORMED_REQUEST) && !from_now => {
                // The server cannot read the stored position.
                self.dispatcher.end_pause(&Lane::Sync);
                pb::Synced { reset: true, ..pb::Synced::default() }
            }
            Ok(_) | Err(_) => {
                self.sync.is_due = true;
                self.pause(Lane::Sync, SYNC_EVERY);
                return self.conversations.end_fetch();
            }
        };

        if synced.reset && !from_now {
            self.restart_sync();
        } else {
            self.apply_sync_page(from_now, synced);
        }

        self.conversations.end_fetch();
        self.save_progress();
    }

    pub(crate) fn on_list_page(&mut self, request: &Request, result: RequestResult) {
        match result {
            Ok(response) if self.conversations.can_replay() => {
                self.sync.remove_list(request);
                let next = self.apply_list_page(request, response);
                if !next.is_empty() {
                    self.sync.add_list(with_cursor(request.clone(), next));
                }
            }
            // It goes to the back, so that it holds up no other. After a refusal it begins again.
            Err(error) if error.is_final() => {
                self.sync.remove_list(request);
                self.sync.add_list(with_cursor(request.clone(), String::new()));
            }
            Ok(_) | Err(_) => {}
        }

        self.conversations.end_fetch();
        self.save_progress();
    }

    /// Gives the position up, so that the next sync starts afresh.
    pub(crate) fn restart_sync(&mut self) {
        self.sync.progress.position = None;
        self.sync.is_due = true;
        self.sync.has_synced = false;
        self.save_progress();
    }

    pub(crate) fn set_new_messages_after(&mut self, time: u64) {
        self.sync.progress.new_messages_after = Some(time);
        self.out.write(Write::Progress(self.sync.progress.clone()));
    }

    fn start_sync(&mut self) -> bool {
        if !self.sync.is_due {
            return false;
        }

        let position = self.sync.progress.position.clone();
        let urgency = if position.is_none() { Urgency::Foreground } else { Urgency::Background };
        if !self.may_start(&Lane::Sync, RateClass::Pull, urgency) {
            return false;
        }

        let from_now = position.is_none();
        let sync =
            pb::Sync { limit: PAGE_MAX, from_now, peers: true, ..position.unwrap_or_default() };
        self.sync.is_due = false;
        self.start(Lane::State, Request::Sync(sync), Purpose::Sync { from_now });
        true
    }

    fn start_list_page(&mut self) -> bool {
        let first = self.sync.progress.lists.first();
        let Some(request) = first.and_then(|frame| frame.body.clone()) else { return false };
        if !self.may_start(&Lane::Lists, RateClass::of(&request), Urgency::Background) {
            return false;
        }

        if let Request::ScheduledList(_) = request {
            self.changes.on_listing_scheduled();
        }
        self.start(Lane::State, request.clone(), Purpose::List(request));
        true
    }

    fn apply_sync_page(&mut self, from_now: bool, synced: pb::Synced) {
        if from_now {
            self.start_afresh();
        }

        // The position comes first, since a snapshot may show that it is worthless.
        let pb::Synced { user_seq, heads, more, changes, conversations, profiles, .. } = synced;
        self.sync.progress.position = Some(pb::Sync { user_seq, heads, ..pb::Sync::default() });
        if more {
            self.sync.is_due = true;
        } else {
            self.sync.has_synced = true;
            self.pause(Lane::Sync, SYNC_EVERY);
        }

        changes.into_iter().for_each(|change| self.apply_change(change));
        conversations.into_iter().for_each(|state| self.apply_snapshot(state));
        profiles.into_iter().for_each(|profile| self.store_profile(profile));
    }

    /// Drops the cache. Its messages go too, since the changes that were missed may have hidden any
    /// of them.
    fn start_afresh(&mut self) {
        let fetched = self.conversations.iter().filter(|record| !record.is_local);
        for id in fetched.map(|record| record.state.id.clone()).collect::<Vec<_>>() {
            self.fail_replies(&id);
            self.fail_unguarded_changes(&id);
            self.detach_read_marks(&id);
        }

        self.conversations.clear();
        self.viewer.blocked.clear();
        self.out.write(Write::ClearCache);
        self.history.clear();
        self.threads.clear();
        self.dispatcher.ignore_responses(|lane| lane.history_of().is_some());
        self.people.forget_fetched();
        self.list_outbox_conversations();
        self.interests.conversations().iter().for_each(|id| self.conversations.mark_stale(id));

        let requests = |outgoing| pb::FriendRequestList {
            outgoing,
            limit: PAGE_MAX,
            ..pb::FriendRequestList::default()
        };
        let after = String::new;
        self.sync.progress = ProgressRecord::default();
        for request in [
            Request::ConversationList(pb::ConversationList { after: after(), limit: PAGE_MAX }),
            // What is visible depends on it.
            Request::BlockList(pb::BlockList { after: after(), limit: PAGE_MAX }),
            Request::UnreadGet(pb::UnreadGet {}),
            Request::ProfileGet(pb::ProfileGet::default()),
            Request::FriendList(pb::FriendList { after: after(), limit: PAGE_MAX }),
            Request::FriendRequestList(requests(false)),
            Request::FriendRequestList(requests(true)),
            Request::ScheduledList(pb::ScheduledList {}),
        ] {
            self.sync.add_list(request);
        }
    }

    fn apply_change(&mut self, change: pb::Change) {
        let entity = change.entity();
        let pb::Change { id, seq, gone, value, .. } = change;
        let outgoing = entity == pb::Entity::RequestOut;
        match (entity, value) {
            (pb::Entity::Conversation, Some(Value::Conversation(state))) => {
                self.apply_snapshot(state);
            }
            (pb::Entity::Conversation, _) if gone => self.remove_conversation(&id),
            (pb::Entity::HiddenMessage, _) => self.hide_message(&id, seq),
            (pb::Entity::Thread, _) => {
                self.threads.invalidate(&ThreadId { conversation: id, root: seq });
            }
            (pb::Entity::Scheduled, _) => self.sync.request_scheduled(),
            (pb::Entity::Profile, Some(Value::Profile(profile))) => {
                self.store_profile(pb::Profile { user: self.user.clone(), ..profile });
            }
            (pb::Entity::Friend, Some(Value::Friend(friend))) => {
                self.people.refetch_profile(&id);
                self.out.write(Write::Friend { user: id, friend: Some(friend) });
            }
            (pb::Entity::Friend, _) if gone => {
                self.out.write(Write::Friend { user: id, friend: None });
            }
            (pb::Entity::RequestIn | pb::Entity::RequestOut, Some(Value::Request(request))) => {
                self.out.write(Write::FriendRequest { user: id, outgoing, request: Some(request) });
            }
            (pb::Entity::RequestIn | pb::Entity::RequestOut, _) if gone => {
                self.out.write(Write::FriendRequest { user: id, outgoing, request: None });
            }
            (pb::Entity::Block, _) => {
                // Only the server can count again. A group with threads has a revision.
                self.conversations.mark_stale_where(|state| {
                    let may_have_unread = state.read < state.head || state.revision > 0;
                    may_have_unread && ids::group_of(&state.id).is_some()
                });
                self.threads.clear();
                self.set_blocked(id, !gone);
            }
            // The store keeps nothing of the others.
            (_, _) => {}
        }
    }

    /// Returns the cursor of the next page, or an empty text.
    fn apply_list_page(&mut self, request: &Request, response: Response) -> String {
        match response {
            Response::Conversations(page) => {
                page.conversations.into_iter().for_each(|state| self.apply_snapshot(state));
                return page.next;
            }
            Response::Friends(page) => {
                for friend in page.friends {
                    self.out
                        .write(Write::Friend { user: friend.user.clone(), friend: Some(friend) });
                }
                return page.next;
            }
            Response::FriendRequests(page) => {
                let outgoing = matches!(request, Request::FriendRequestList(list) if list.outgoing);
                for request in page.requests {
                    let user = request.user.clone();
                    self.out.write(Write::FriendRequest { user, outgoing, request: Some(request) });
                }
                return page.next;
            }
            Response::Users(page) => {
                page.users.into_iter().for_each(|user| self.set_blocked(user, true));
                return page.next;
            }
            Response::Profiles(page) => {
                page.profiles.into_iter().for_each(|profile| self.store_profile(profile));
            }
            Response::ScheduledMessages(list) => {
                self.out.write(Write::Scheduled(list.messages));
                self.on_scheduled_listed();
            }
            Response::Unread(unread) => self.sync.progress.unread = Some(unread),
            _ => {}
        }
        String::new()
    }

    fn set_blocked(&mut self, user: String, blocked: bool) {
        if blocked {
            self.viewer.blocked.insert(user.clone());
        } else {
            self.viewer.blocked.remove(&user);
        }

        let states = self.conversations.iter().map(|record| &record.state);
        let ends_with_user =
            states.filter(|state| state.last.iter().any(|last| last.sender == user));
        for id in ends_with_user.map(|state| state.id.clone()).collect::<Vec<_>>() {
            self.prefetch_preview(&id);
        }
        self.out.write(Write::Block { user, blocked });
    }

    fn save_progress(&mut self) {
        if !self.sync.is_listing_conversations() {
            self.sync.progress.unread = None;
        }
        if self.sync.has_caught_up() {
            self.plan_prefetch();
        }
        self.out.write(Write::Progress(self.sync.progress.clone()));
    }
}

/// The request for another page of a list.
fn with_cursor(mut request: Request, cursor: String) -> Request {
    match &mut request {
        Request::ConversationList(pb::ConversationList { after, .. })
        | Request::FriendList(pb::FriendList { after, .. })
        | Request::FriendRequestList(pb::FriendRequestList { after, .. })
        | Request::BlockList(pb::BlockList { after, .. }) => *after = cursor,
        _ => {}
    }
    request
}
