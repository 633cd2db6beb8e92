//! Live chat edge: local members, requests pending at the sequencer, and its last known state.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_http::Error;
use proto::{backoff::Backoff, error::ErrorCode, id::NodeId, im::live_chat::Restriction};
use tokio::time::Instant;

use super::{
    ANSWER_AFTER_MAX, AccessProof, ChatMember, LiveChatError, LivePosition, SEEK_EVERY, TAKE_AFTER,
    ViewerPass,
    audience_counts::{CatchUp, PushedCounts, ReadRequest, SyncWaiters, Takeovers, Totals},
    reply::Waiter,
    ring::Ring,
};
use crate::{
    requests::output,
    resume_buffer::{Close, ResumeBuffer},
    send_queue::{Priority, QueueItem},
    wire::{
        Encoded,
        pb::{self, server_frame::Body},
    },
};

/// Messages of one room that wait for its holder.
const PENDING_MAX: usize = 4_096;
/// Messages of the back end that wait until there is a holder.
const DEFERRED_MAX: usize = 64;
/// Most pending joins.
const JOINING_MAX: usize = 20_000;
/// Interval for repeating the audience report, in case one was lost.
const REFRESH_EVERY: Duration = Duration::from_secs(10);
/// The delay of repeated takeovers.
const TAKEOVER_BACKOFF: Backoff = Backoff::new(TAKE_AFTER, Duration::from_secs(32));
/// The backoff resets after this long without a takeover.
const TAKEOVER_BACKOFF_RESET: Duration = Duration::from_mins(1);
/// Least interval between catch-up requests.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(500);

#[derive(Debug)]
struct Waiting {
    who: Waiter,
    until: Instant,
}

#[derive(Debug)]
struct Member {
    resume_buffer: Arc<ResumeBuffer>,
    speaker: ChatMember,
}

impl Member {
    /// Tells the member that it is no longer in the chat. `ended` is that frame for all who know
    /// the chat by its real name.
    fn push_ended(&self, ended: &mut Encoded, removed: bool) {
        let frame = match self.speaker.alias() {
            Some(alias) => live_ended(alias.as_str(), removed).frame(self.resume_buffer.codec),
            None => ended.frame(self.resume_buffer.codec),
        };
        self.resume_buffer.push(QueueItem::Live(frame, Priority::High));
    }
}

/// When the lease is asked for, and the epoch that is known to have ended.
pub(super) type Seek = (Instant, Option<u64>);

/// The audience of a room at this node.
#[derive(Debug)]
pub(super) struct Edge {
    /// The lease holder and its epoch.
    pub(super) holder: Option<(NodeId, u64)>,
    pub(super) seek: Option<Seek>,
    /// A member has come with a token or a pass, so the messages may not be for everybody.
    pub(super) is_of_call: bool,
    takes: Takeovers,
    /// The holder has sent its state and is considered reachable.
    synced: bool,
    restrictions: Vec<Restriction>,
    slow_mode_s: u32,
    pinned: Option<Arc<pb::LiveMessage>>,
    audience: BTreeMap<u128, Member>,
    waits: SyncWaiters,
    pending: BTreeMap<u64, Waiting>,
    /// Back-end messages deferred until there is a holder.
    deferred: Vec<(pb::LiveMessage, Waiting)>,
    ring: Ring,
    have: u64,
    shown: PushedCounts,
    totals: Totals,
    missed: CatchUp,
    refresh_at: Instant,
}

impl Edge {
    pub(super) fn new(
        now: Instant,
        incarnation: u64,
        slow_mode_s: u32,
        pinned: Option<Arc<pb::LiveMessage>>,
    ) -> Self {
        Self {
            holder: None,
            seek: Some((now, None)),
            is_of_call: false,
            takes: Takeovers::default(),
            synced: false,
            restrictions: Vec::new(),
            slow_mode_s,
            pinned,
            audience: BTreeMap::new(),
            waits: SyncWaiters::default(),
            pending: BTreeMap::new(),
            deferred: Vec::new(),
            ring: Ring::default(),
            have: 0,
            shown: PushedCounts::default(),
            totals: Totals { incarnation, ..Totals::default() },
            missed: CatchUp::default(),
            refresh_at: now + REFRESH_EVERY,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        let waits = !self.pending.is_empty()
            || !self.deferred.is_empty()
            || !self.waits.onlookers.is_empty();
        self.audience.is_empty() && !waits
    }

    pub(super) fn speaker(&self, session: u128) -> Option<&ChatMember> {
        self.audience.get(&session).map(|member| &member.speaker)
    }

    pub(super) fn speaker_mut(&mut self, session: u128) -> Option<&mut ChatMember> {
        self.audience.get_mut(&session).map(|member| &mut member.speaker)
    }

    pub(super) fn speakers_mut(&mut self) -> impl Iterator<Item = (u128, &mut ChatMember)> {
        self.audience.iter_mut().map(|(session, member)| (*session, &mut member.speaker))
    }

    pub(super) fn resume_buffer(&self, session: u128) -> Option<Arc<ResumeBuffer>> {
        self.audience.get(&session).map(|member| Arc::clone(&member.resume_buffer))
    }

    /// Closes the sessions of all local members.
    pub(super) fn close_all(&self, close: Close) {
        for member in self.audience.values() {
            member.resume_buffer.close(close);
        }
    }

    pub(super) fn sessions(&self) -> Vec<u128> {
        self.audience.keys().copied().collect()
    }

    /// The mute or ban that applies to a member at a time, if any.
    pub(super) fn restriction(&self, speaker: &ChatMember, at_ms: u64) -> Option<&Restriction> {
        self.restrictions.iter().find(|restriction| {
            let who = restriction.who.as_str();
            let is_named = (restriction.guest, who) == (speaker.guest, speaker.id.as_str());
            // Any account can present the token of a participant, or the pass of a viewer.
            let has_their_token = restriction.guest
                && speaker.proof.identity().is_some_and(|own| own.as_str() == who);
            (is_named || has_their_token) && restriction.until.0 > at_ms
        })
    }

    /// Replaces the restrictions. Notifies banned members and returns their sessions.
    pub(super) fn set_restrictions(
        &mut self,
        restrictions: &[Restriction],
        room: &str,
    ) -> Vec<u128> {
        self.restrictions = restrictions.to_vec();
        self.kick(room, |speaker| {
            let restriction =
                self.restriction(speaker, speaker.at).filter(|restriction| restriction.out);
            restriction.map(|restriction| LiveChatError::Banned(restriction.until.0))
        })
    }

    /// Notifies the members who must leave, with the reason, and returns their sessions.
    pub(super) fn kick(
        &self,
        room: &str,
        why: impl Fn(&ChatMember) -> Option<LiveChatError>,
    ) -> Vec<u128> {
        let mut ended = live_ended(room, true);
        let mut gone = Vec::new();
        for (session, member) in &self.audience {
            let Some(why) = why(&member.speaker) else { continue };
            gone.push(*session);
            let waiting: Vec<u32> = self
                .waits
                .joining
                .iter()
                .filter(|(waiting, ..)| waiting.id == *session)
                .map(|(_, rid, _)| *rid)
                .collect();
            if waiting.is_empty() {
                member.push_ended(&mut ended, true);
            }
            for rid in waiting {
                let error = Error::from(why);
                member.resume_buffer.answer(rid, Body::Error(output::error(&error)));
            }
        }
        gone
    }

    /// As [`Self::kick`], for the viewers whose passes have ended. A guest's socket is closed too,
    /// since the pass is all that it has.
    pub(super) fn end_passes(
        &self,
        room: &str,
        has_ended: impl Fn(&ViewerPass) -> bool,
    ) -> Vec<u128> {
        let why = |speaker: &ChatMember| {
            speaker.pass().is_some_and(&has_ended).then_some(LiveChatError::Closed)
        };
        let gone = self.kick(room, why);

        let members = gone.iter().filter_map(|session| self.audience.get(session));
        for member in members.filter(|member| member.speaker.guest) {
            member.resume_buffer.close(Close::Unauthorized(ErrorCode::TokenExpired));
        }
        gone
    }

    /// The last known state, to seed the next sequencer.
    pub(super) const fn known(&self) -> (&Ring, u64) {
        (&self.ring, self.shown.likes)
    }

    /// Drops the recent messages. The holder sends them again, if it still has them.
    pub(super) fn forget_messages(&mut self) {
        self.ring = Ring::default();
        self.have = 0;
    }

    /// That of the newest message that was fanned out.
    pub(super) const fn position(&self) -> LivePosition {
        LivePosition { epoch: self.shown.epoch, offset: self.have }
    }

    pub(super) fn state(&self, room: &str) -> pb::LiveBatch {
        pb::LiveBatch {
            room: room.to_owned(),
            epoch: self.shown.epoch,
            messages: self.ring.between(0, u64::MAX),
            likes: self.shown.likes,
            audience: self.shown.audience.max(self.audience.len() as u64),
            slow_mode_s: self.slow_mode_s,
            pinned: self.pinned.as_deref().cloned(),
            ..pb::LiveBatch::default()
        }
    }

    /// The response to a session's join.
    fn joined(&self, session: u128, room: &str) -> Body {
        let mut state = match self.speaker(session).and_then(ChatMember::pass) {
            Some(pass) => pass.view_of(self.state(room)),
            None => self.state(room),
        };
        if self.speaker(session).is_some_and(|member| member.absent_since.is_some()) {
            state.messages.clear();
            state.pinned = None;
        }
        Body::LiveJoined(pb::LiveJoined { state: Some(state) })
    }

    /// Adds a member. Replies at once, or when the holder has sent its state.
    pub(super) fn join(
        &mut self,
        now: Instant,
        (resume_buffer, rid): (Arc<ResumeBuffer>, u32),
        speaker: ChatMember,
        room: &str,
    ) -> Result<(), LiveChatError> {
        if self.waits.joining.len() >= JOINING_MAX {
            return Err(LiveChatError::Unavailable);
        }
        self.is_of_call |= speaker.proof != AccessProof::Nothing;
        let member = Member { resume_buffer: Arc::clone(&resume_buffer), speaker };
        if self.audience.insert(resume_buffer.id, member).is_none() {
            self.totals.came = self.totals.came.saturating_add(1);
        }
        if self.synced {
            resume_buffer.answer(rid, self.joined(resume_buffer.id, room));
        } else {
            self.waits.joining.push((resume_buffer, rid, now + ANSWER_AFTER_MAX));
        }
        Ok(())
    }

    /// Sends the state to a back end, now or once it is synced.
    pub(super) fn read_state(&mut self, now: Instant, room: &str, back: ReadRequest) {
        self.waits.onlookers.add(now, back);
        if self.synced {
            let state = self.state(room);
            self.waits.onlookers.reply(&state);
        }
    }

    pub(super) fn refuse_joins_of(&mut self, session: u128) {
        let waiting = self.waits.joining.extract_if(.., |(own, ..)| own.id == session);
        for (resume_buffer, rid, _) in waiting {
            resume_buffer.answer(rid, Body::Error(output::error(&LiveChatError::NotJoined.into())));
        }
    }

    /// Removes a member. Returns whether it was present.
    pub(super) fn leave(&mut self, session: u128) -> bool {
        self.waits.joining.retain(|(resume_buffer, ..)| resume_buffer.id != session);
        let was_here = self.audience.remove(&session).is_some();
        self.totals.went = self.totals.went.saturating_add(u32::from(was_here));
        was_here
    }

    pub(super) const fn like(&mut self, count: u32) {
        self.totals.likes = self.totals.likes.saturating_add(count as u64);
    }

    /// The lease holder, if it can take requests.
    pub(super) fn ready(&self) -> Option<(NodeId, u64)> {
        self.holder.filter(|_| self.synced)
    }

    /// Registers a request that waits for the holder's reply.
    pub(super) fn wait(&mut self, now: Instant, ticket: u64, who: Waiter) -> Result<(), Waiter> {
        if self.pending.len() >= PENDING_MAX {
            return Err(who);
        }
        self.pending.insert(ticket, Waiting { who, until: now + ANSWER_AFTER_MAX });
        Ok(())
    }

    pub(super) fn answered(&mut self, ticket: u64) -> Option<Waiter> {
        self.pending.remove(&ticket).map(|waiting| waiting.who)
    }

    /// Defers a back-end message until there is a holder.
    pub(super) fn defer(&mut self, now: Instant, message: pb::LiveMessage, who: Waiter) {
        if self.deferred.len() >= DEFERRED_MAX {
            return who.reply(Err(LiveChatError::Unavailable));
        }
        self.deferred.push((message, Waiting { who, until: now + ANSWER_AFTER_MAX }));
    }

    pub(super) fn take_deferred(&mut self) -> Vec<(pb::LiveMessage, Waiter)> {
        let unsaid = std::mem::take(&mut self.deferred);
        unsaid.into_iter().map(|(message, waiting)| (message, waiting.who)).collect()
    }

    /// Follows a lease holder. Requests pending at the previous one have an unknown outcome.
    pub(super) fn follow(&mut self, now: Instant, lease: (NodeId, u64), is_up: bool, life: u64) {
        if self.holder != Some(lease) {
            self.mark_unsynced();
            self.holder = Some(lease);
            (self.totals.incarnation, self.totals.likes) = (life, 0);
        }
        self.seek = None;
        if !is_up {
            self.lose(now);
        }
    }

    /// The holder cannot be reached: another one is sought after a moment.
    pub(super) fn lose(&mut self, now: Instant) {
        self.mark_unsynced();
        let Some((_, epoch)) = self.holder else { return };
        if self.takes.at.is_none_or(|at| at + TAKEOVER_BACKOFF_RESET <= now) {
            self.takes.count = 0;
        }
        let rest = TAKEOVER_BACKOFF.delay(self.takes.count);
        self.seek.get_or_insert((now + rest, Some(epoch)));
    }

    /// The holder is there again.
    pub(super) fn found(&mut self) {
        self.seek = None;
        self.missed.asks = true;
    }

    /// The lease was forgotten.
    pub(super) fn orphan(&mut self, now: Instant) {
        self.mark_unsynced();
        self.holder = None;
        self.seek = Some((now, None));
    }

    pub(super) fn mark_unsynced(&mut self) {
        self.synced = false;
        self.missed.asks = true;
        for (_, waiting) in std::mem::take(&mut self.pending) {
            waiting.who.reply(Err(LiveChatError::Unknown));
        }
    }

    /// The lease to ask for, if it is time; asked again after a while.
    pub(super) fn seek_due(&mut self, now: Instant, again_after: Duration) -> Option<Option<u64>> {
        let (at, instead_of) = self.seek?;
        if at > now {
            return None;
        }
        self.seek = Some((now + again_after, instead_of));
        if instead_of.is_some() {
            self.takes.count = self.takes.count.saturating_add(1);
            self.takes.at = Some(now);
        }
        Some(instead_of)
    }

    /// The totals for the holder.
    pub(super) fn audience_report(&mut self, now: Instant) -> pb::LiveAttend {
        self.refresh_at = now + if self.synced { REFRESH_EVERY } else { SEEK_EVERY };
        let asks = std::mem::take(&mut self.missed.asks) || !self.synced;
        let is_known = self.holder.is_some_and(|(_, epoch)| epoch == self.shown.epoch);
        if asks {
            self.missed.asked_at = Some(now);
        }
        pb::LiveAttend {
            life: self.totals.incarnation,
            audience: self.audience.len() as u64,
            likes: self.totals.likes,
            came: std::mem::take(&mut self.totals.came),
            went: std::mem::take(&mut self.totals.went),
            have: asks.then_some(if is_known { self.have } else { 0 }),
        }
    }

    /// Fans out the sequencer's broadcast to local members. False: there is a gap to catch up on.
    pub(super) fn handle_broadcast(
        &mut self,
        now: Instant,
        epoch: u64,
        broadcast: pb::LiveTold,
        room: &str,
    ) -> bool {
        let is_new = self.shown.epoch != epoch;
        if !broadcast.whole && (is_new || !self.synced || broadcast.from > self.have) {
            let is_in_flight = self.missed.asked_at.is_some_and(|at| at + ASK_AGAIN_AFTER > now);
            self.missed.asks |= !is_in_flight;
            return is_in_flight;
        }
        let was_shown = self.shown.epoch != 0;
        if is_new {
            (self.shown.epoch, self.have, self.ring) = (epoch, 0, Ring::default());
        }
        let mut fresh = Vec::new();
        for message in broadcast.messages {
            if message.offset > self.have {
                self.have = message.offset;
                let message = Arc::new(message);
                self.ring.push(Arc::clone(&message));
                fresh.push(message);
            }
        }
        self.have = self.have.max(broadcast.head);
        let corrects =
            (self.shown.likes, self.shown.audience) != (broadcast.likes, broadcast.audience);
        (self.shown.likes, self.shown.audience) = (broadcast.likes, broadcast.audience);
        let batch = pb::LiveBatch {
            room: room.to_owned(),
            epoch,
            likes: broadcast.likes,
            audience: broadcast.audience,
            came: broadcast.came,
            went: broadcast.went,
            slow_mode_s: self.slow_mode_s,
            ..pb::LiveBatch::default()
        };
        if !broadcast.whole || (is_new && was_shown) || (!is_new && (corrects || !fresh.is_empty()))
        {
            self.push(&fresh, batch);
        }
        if broadcast.whole {
            self.synced = true;
            for (resume_buffer, rid, _) in std::mem::take(&mut self.waits.joining) {
                resume_buffer.answer(rid, self.joined(resume_buffer.id, room));
            }
            let state = self.state(room);
            self.waits.onlookers.reply(&state);
        }
        true
    }

    /// One frame per priority that has messages, with the counts in the first.
    fn push(&self, fresh: &[Arc<pb::LiveMessage>], counts: pb::LiveBatch) {
        let order = [
            (pb::Priority::High, Priority::High),
            (pb::Priority::Normal, Priority::Normal),
            (pb::Priority::Low, Priority::Low),
        ];
        let mut counts = Some(counts);
        let mut later = None;
        for (said, class) in order {
            let messages: Vec<_> = fresh
                .iter()
                .filter(|message| message.priority() == said)
                .map(|message| (**message).clone())
                .collect();
            let is_last = class == Priority::Low;
            if messages.is_empty() && !(is_last && counts.is_some()) {
                continue;
            }
            let Some(first) = counts.take().or_else(|| later.clone()) else { continue };
            later = Some(pb::LiveBatch { came: 0, went: 0, ..first.clone() });
            self.fan_out(&pb::LiveBatch { messages, ..first }, class);
        }
    }

    pub(super) fn push_gifts(&self, room: &str, gifts: pb::LiveGifts) {
        let class = if gifts.envelopes.is_empty() { Priority::Normal } else { Priority::High };
        let news = pb::LiveBatch { gifts: Some(gifts), ..pb::LiveBatch::default() };
        self.push_without_messages(room, news, class);
    }

    /// Tells the members if the slow mode has changed.
    pub(super) fn set_slow_mode(&mut self, room: &str, seconds: u32) {
        if std::mem::replace(&mut self.slow_mode_s, seconds) != seconds {
            // At the priority of most messages, so that none of their batches undoes it.
            self.push_without_messages(room, pb::LiveBatch::default(), Priority::Normal);
        }
    }

    /// Tells the members if another message is pinned, or none.
    pub(super) fn set_pin(&mut self, room: &str, message: Option<Arc<pb::LiveMessage>>) {
        if self.pinned != message {
            let pinned = message.as_deref().cloned();
            let news = pb::LiveBatch { unpinned: pinned.is_none(), pinned, ..Default::default() };
            self.push_without_messages(room, news, Priority::High);
            self.pinned = message;
        }
    }

    /// Sends news in a batch that repeats the counts. It needs no sequencer.
    fn push_without_messages(&self, room: &str, news: pb::LiveBatch, class: Priority) {
        let PushedCounts { epoch, likes, audience } = self.shown;
        // Nobody's join has been answered yet.
        if epoch == 0 {
            return;
        }

        let batch = pb::LiveBatch {
            room: room.to_owned(),
            epoch,
            likes,
            audience,
            slow_mode_s: self.slow_mode_s,
            ..news
        };
        self.fan_out(&batch, class);
    }

    /// Sends a batch to every member. It is encoded once for all who get the same of it.
    fn fan_out(&self, batch: &pb::LiveBatch, class: Priority) {
        let envelopes = batch.gifts.iter().flat_map(|gifts| &gifts.envelopes);
        let times = envelopes.map(|envelope| envelope.created_at);
        let times =
            times.chain(batch.messages.iter().chain(&batch.pinned).map(|message| message.at));
        let oldest_at = times.min().unwrap_or(u64::MAX);
        let mut whole = Encoded::new(Body::Live(batch.clone()));
        let mut views = BTreeMap::new();

        for Member { resume_buffer, speaker } in self.audience.values() {
            if speaker.absent_since.is_some() {
                continue;
            }
            let frame = match speaker.pass().filter(|pass| !pass.shows_unchanged(oldest_at)) {
                Some(pass) => views
                    .entry((pass.on_air_at, pass.alias.as_ref()))
                    .or_insert_with(|| Encoded::new(Body::Live(pass.view_of(batch.clone())))),
                None => &mut whole,
            };
            resume_buffer.push(QueueItem::Live(frame.frame(resume_buffer.codec), class));
        }
    }

    /// Notifies all local members that the live chat ended.
    pub(super) fn close(self, room: &str) {
        let mut ended = live_ended(room, false);
        for member in self.audience.values() {
            member.push_ended(&mut ended, false);
        }
        let refused = || Body::Error(output::error(&Error::from(LiveChatError::NotJoined)));
        for (resume_buffer, rid, _) in self.waits.joining {
            resume_buffer.answer(rid, refused());
        }
        let unsaid = self.deferred.into_iter().map(|(_, waiting)| waiting);
        for waiting in self.pending.into_values().chain(unsaid) {
            waiting.who.reply(Err(LiveChatError::Unknown));
        }
    }

    /// Times out pending requests. True: an audience report is due.
    pub(super) fn expire(&mut self, now: Instant) -> (bool, Vec<u128>) {
        let mut refused = Vec::new();
        self.waits.joining.retain(|(resume_buffer, rid, until)| {
            let waits = *until > now;
            if !waits {
                let error = Error::from(LiveChatError::Unavailable);
                resume_buffer.answer(*rid, Body::Error(output::error(&error)));
                refused.push(resume_buffer.id);
            }
            waits
        });
        self.waits.onlookers.expire(now);
        while let Some(first) = self.pending.first_entry().filter(|first| first.get().until <= now)
        {
            first.remove().who.reply(Err(LiveChatError::Unknown));
        }
        let (over, unsaid) = std::mem::take(&mut self.deferred)
            .into_iter()
            .partition(|(_, waiting): &(_, Waiting)| waiting.until <= now);
        self.deferred = unsaid;
        for (_, waiting) in over {
            waiting.who.reply(Err(LiveChatError::Unavailable));
        }
        let refreshes = self.refresh_at <= now;
        if refreshes {
            self.refresh_at = now + SEEK_EVERY;
            self.missed.asks = true;
        }
        (refreshes, refused)
    }

    /// When something is due.
    pub(super) fn wake_at(&self) -> Instant {
        let joining = self.waits.joining.first().map(|(.., until)| *until);
        let pending = self.pending.first_key_value().map(|(_, waiting)| waiting.until);
        let unsaid = self.deferred.first().map(|(_, waiting)| waiting.until);
        let seek = self.seek.map(|(at, _)| at);
        let all = joining.into_iter().chain(pending).chain(unsaid).chain(seek);
        all.fold(self.refresh_at, Instant::min)
    }
}

fn live_ended(room: &str, removed: bool) -> Encoded {
    Encoded::new(Body::LiveEnded(pb::LiveEnded { room: room.to_owned(), removed }))
}
