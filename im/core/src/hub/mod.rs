//! Registry of local chat sessions, and event routing to them.
//!
//! Pure: time is an argument, frames leave through resume buffers, and messages for other nodes are
//! collected until the shell drains them.
//!
//! A user's groups are loaded once, when the first session attaches ([`Hub::load`]), and then
//! maintained from events. Events during the load are recorded, because they may be newer than its
//! result. A frame is encoded once per codec, however many sessions receive it.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use prost::Message as _;
use proto::{
    id::NodeId,
    im::id::{ConversationId, GroupId, UserId},
};
use tokio::time::Instant;

mod blocks;
mod deliver;
pub mod presence;
mod remote_presence;
#[cfg(test)]
mod tests;

pub use blocks::BlockCache;
use presence::{PresenceSetting, VisiblePresence};
use remote_presence::RemoteState;

use super::{
    links::Links,
    resume_buffer::{Close, ResumeBuffer},
    send_queue::QueueItem,
    wire::{
        Encoded, PeerMessage,
        pb::{self, server_frame::Body},
    },
};

/// Most sessions of a user on one node; the oldest is closed for a new one.
pub const SESSIONS_MAX: usize = 8;
/// Most local members of a group for typing indicators and receipts to be pushed.
pub const SMALL_GROUP_MEMBERS_MAX: usize = 100;
/// Most users a user may watch.
pub const SUBSCRIPTIONS_MAX: usize = 500;

/// Local sessions, and the soft state of other nodes.
#[derive(Debug, Default)]
pub struct Hub {
    offline_after: Duration,
    links: Option<Links>,
    blocks: BlockCache,
    /// Hashed, since every node looks up both users of every private message.
    users: HashMap<UserId, HubUser>,
    /// Members of groups who are connected here.
    groups: BTreeMap<GroupId, BTreeSet<UserId>>,
    /// Local presence subscribers, by watched user.
    watchers: BTreeMap<UserId, BTreeSet<UserId>>,
    /// Soft state reported by other nodes.
    remote: RemoteState,
    /// Users whose presence may have changed.
    dirty: BTreeSet<UserId>,
    /// Users whose last socket closed, by the time they are published as offline.
    leaving: BTreeSet<(Instant, UserId)>,
    flush_at: Option<Instant>,
    /// When local presence is next sent to other nodes and remote entries are expired.
    refresh_at: Option<Instant>,
    relays: Vec<PeerMessage>,
    /// Sessions that have something new and were not woken yet.
    asleep: RefCell<Vec<Arc<ResumeBuffer>>>,
}

/// A user with at least one session here, or with one that was here a moment ago.
#[derive(Debug, Default)]
struct HubUser {
    sessions: Vec<Arc<ResumeBuffer>>,
    /// Sessions that have a socket.
    live: usize,
    groups: BTreeSet<GroupId>,
    /// Membership changes seen while the groups are loading.
    loading: Option<BTreeMap<GroupId, bool>>,
    watches: BTreeSet<UserId>,
    /// The watched users who appear offline to this one, because either has blocked the other.
    blockers: BTreeSet<UserId>,
    setting: PresenceSetting,
    /// The presence last published.
    last_published: VisiblePresence,
    /// When the user is published as offline, after the last socket closed.
    offline_at: Option<Instant>,
}

impl Hub {
    /// A hub without sessions. A user whose last socket broke stays online for `offline_after`.
    #[must_use]
    pub fn new(offline_after: Duration) -> Self {
        Self { offline_after, ..Self::default() }
    }

    /// Has the messages that it pushes carry links to their files.
    #[must_use]
    pub fn with_links(self, links: Links) -> Self {
        Self { links: Some(links), ..self }
    }

    /// Has it keep receipts and typing indicators from those whom a block parts from their user.
    #[must_use]
    pub fn with_blocks(self, blocks: BlockCache) -> Self {
        Self { blocks, ..self }
    }

    /// A session comes in. True: the user's groups are not known, and [`Self::load`] must follow.
    pub fn attach(&mut self, now: Instant, resume_buffer: Arc<ResumeBuffer>) -> bool {
        let name = resume_buffer.owner.user.clone();
        let user = self.users.entry(name.clone()).or_default();
        let is_new = user.sessions.is_empty() && user.groups.is_empty();
        for other in &user.sessions {
            if other.owner.device == resume_buffer.owner.device {
                other.close(Close::Replaced);
            }
        }
        if user.sessions.len() >= SESSIONS_MAX
            && let Some(oldest) = user.sessions.first()
        {
            oldest.close(Close::Replaced);
            user.sessions.remove(0);
        }
        user.sessions.push(resume_buffer);
        if is_new {
            user.loading.get_or_insert_default();
            user.setting = self.remote.setting(&name).unwrap_or_default();
        }
        let must_load = user.loading.is_some();
        self.connected(now, &name);
        must_load
    }

    /// The user's groups as the node knows them. What events said meanwhile is newer.
    pub fn load(&mut self, name: &UserId, groups: impl IntoIterator<Item = GroupId>) {
        let Some(user) = self.users.get_mut(name) else { return };
        let Some(meanwhile) = user.loading.take() else { return };
        user.groups.extend(groups);
        for (group, is_member) in meanwhile {
            if is_member {
                user.groups.insert(group);
            } else {
                user.groups.remove(&group);
            }
        }
        for group in &user.groups {
            self.groups.entry(group.clone()).or_default().insert(name.clone());
        }
    }

    /// A session's socket is here again.
    pub fn connected(&mut self, now: Instant, name: &UserId) {
        let Some(user) = self.users.get_mut(name) else { return };
        user.live += 1;
        user.offline_at = None;
        if user.live == 1 {
            self.mark(now, name);
        }
    }

    /// A session's socket closed; the session may resume.
    pub fn disconnected(&mut self, now: Instant, name: &UserId) {
        let Some(user) = self.users.get_mut(name) else { return };
        user.live = user.live.saturating_sub(1);
        if user.live == 0 {
            let at = now + self.offline_after;
            user.offline_at = Some(at);
            self.leaving.insert((at, name.clone()));
        }
    }

    /// A session is over.
    pub fn detach(&mut self, resume_buffer: &ResumeBuffer) {
        let name = &resume_buffer.owner.user;
        let Some(user) = self.users.get_mut(name) else { return };
        user.sessions.retain(|other| other.id != resume_buffer.id);
        self.forget_if_gone(name);
    }

    /// The session of that name, if it is the owner's.
    #[must_use]
    pub fn session(&self, name: &UserId, id: u128) -> Option<Arc<ResumeBuffer>> {
        self.users.get(name)?.sessions.iter().find(|resume_buffer| resume_buffer.id == id).cloned()
    }

    /// The sessions of a user, with or without a socket.
    #[must_use]
    pub fn sessions(&self, name: &UserId) -> &[Arc<ResumeBuffer>] {
        self.users.get(name).map_or(&[], |user| &user.sessions)
    }

    /// Users and sessions here.
    #[must_use]
    pub fn counts(&self) -> (usize, usize) {
        (self.users.len(), self.users.values().map(|user| user.sessions.len()).sum())
    }

    /// Closes every session: the node is going, or lost track of the log.
    pub fn close_all(&mut self, close: Close) {
        self.blocks.clear();
        for resume_buffer in self.users.values().flat_map(|user| &user.sessions) {
            resume_buffer.close(close);
        }
    }

    /// Closes the sessions of the users whose application `is_shut_out`.
    pub fn close_shut_out(&self, is_shut_out: &dyn Fn(&str) -> bool) {
        let users = self.users.iter().filter(|(name, _)| is_shut_out(name.as_str()));
        for resume_buffer in users.flat_map(|(_, user)| &user.sessions) {
            resume_buffer.close(Close::Suspended);
        }
    }

    /// Whether the user is in the conversation, as far as is known here.
    #[must_use]
    pub fn is_in(&self, name: &UserId, conversation: &ConversationId) -> bool {
        match conversation {
            ConversationId::Private(pair) => pair.other(name).is_some(),
            ConversationId::Group(group) => {
                self.users.get(name).is_some_and(|user| user.groups.contains(group))
            }
        }
    }

    /// A local user started or stopped typing.
    pub fn typing(&mut self, name: &UserId, conversation: &ConversationId, typing: bool) {
        if !self.is_in(name, conversation) {
            return;
        }
        let push = pb::TypingPush {
            conversation: conversation.to_string(),
            user: name.to_string(),
            typing,
        };
        self.send_to_peers(None, pb::relay::What::Typing(push.clone()));
        self.notify_typing(name, conversation, push);
    }

    fn notify_typing(&self, name: &UserId, conversation: &ConversationId, push: pb::TypingPush) {
        let mut frame = Encoded::new(Body::Typing(push));
        for other in self.activity_recipients(name, conversation).filter(|other| *other != name) {
            self.notify(other, &mut frame, QueueItem::Typing);
        }
    }

    /// A frame of another node; what is for live chats is handed back.
    pub fn handle_peer_message(
        &mut self,
        now: Instant,
        from: NodeId,
        frame: &Bytes,
    ) -> Option<pb::LiveFrames> {
        let Ok(pb::Relay { what: Some(what) }) = pb::Relay::decode(frame.as_ref()) else {
            metrics::counter!("stoa_im_node_messages_malformed_total").increment(1);
            return None;
        };
        match what {
            pb::relay::What::Presence(presences) => {
                for presence in presences.presences {
                    self.handle_presence(now, from, &presence);
                }
            }
            pb::relay::What::Wish(setting) => {
                if let Ok(name) = UserId::try_from(setting.user.as_str()) {
                    self.adopt(now, &name, PresenceSetting::read(&setting));
                    self.remote.record_setting(now, from, name, PresenceSetting::read(&setting));
                }
            }
            pb::relay::What::Wishes(settings) => {
                for setting in settings.presences {
                    if let Ok(name) = UserId::try_from(setting.user.as_str()) {
                        self.remote.record_setting(
                            now,
                            from,
                            name,
                            PresenceSetting::read(&setting),
                        );
                    }
                }
                self.refresh_by(now + presence::REFRESH_EVERY);
            }
            pb::relay::What::Typing(push) => {
                let (user, conversation) = (push.user.parse(), push.conversation.parse());
                if let (Ok(user), Ok(conversation)) = (user, conversation) {
                    self.remote.record_typing(now, from, (&user, &conversation), push.typing);
                    self.notify_typing(&user, &conversation, push);
                }
            }
            pb::relay::What::Live(frames) => return Some(frames),
        }
        None
    }

    /// Sessions to be woken by [`ResumeBuffer::wake_for_items`]: only after everything is queued,
    /// so that each wakes and writes once.
    pub fn drain_asleep(&mut self) -> Vec<Arc<ResumeBuffer>> {
        self.asleep.take()
    }

    /// Drains the messages for other nodes, in order.
    pub fn drain_peer_messages(&mut self) -> Vec<PeerMessage> {
        std::mem::take(&mut self.relays)
    }

    fn send_to_peers(&mut self, to: Option<NodeId>, what: pb::relay::What) {
        let frame = pb::Relay { what: Some(what) }.encode_to_vec().into();
        self.relays.push(PeerMessage { to, frame });
    }

    /// The local members who receive a user's typing indicators and receipts.
    fn activity_recipients<'a>(
        &'a self,
        name: &'a UserId,
        conversation: &'a ConversationId,
    ) -> impl Iterator<Item = &'a UserId> {
        self.small_group_members(conversation).filter(move |member| {
            self.users.contains_key(*member) && self.blocks.activity_passes(name, member)
        })
    }

    /// The users of a private conversation, or the local members of a group that is not large.
    fn small_group_members<'a>(
        &'a self,
        conversation: &'a ConversationId,
    ) -> Box<dyn Iterator<Item = &'a UserId> + 'a> {
        match conversation {
            ConversationId::Private(pair) => Box::new([pair.low(), pair.high()].into_iter()),
            ConversationId::Group(group) => {
                let members = self.groups.get(group);
                let members = members.filter(|members| members.len() <= SMALL_GROUP_MEMBERS_MAX);
                Box::new(members.into_iter().flatten())
            }
        }
    }

    fn notify(&self, name: &UserId, frame: &mut Encoded, item: impl Fn(Bytes) -> QueueItem) {
        if let Some(user) = self.users.get(name) {
            self.enqueue(user, frame, item);
        }
    }

    fn enqueue(&self, user: &HubUser, frame: &mut Encoded, item: impl Fn(Bytes) -> QueueItem) {
        for resume_buffer in &user.sessions {
            self.put(resume_buffer, item(resume_buffer.frame_of(frame)));
        }
    }

    fn put(&self, resume_buffer: &Arc<ResumeBuffer>, item: QueueItem) {
        if resume_buffer.put(item) {
            self.asleep.borrow_mut().push(Arc::clone(resume_buffer));
        }
    }

    /// Removes a user without sessions once it was published as offline.
    fn forget_if_gone(&mut self, name: &UserId) {
        let Some(user) = self.users.get(name) else { return };
        if !user.sessions.is_empty()
            || user.live > 0
            || user.last_published != VisiblePresence::default()
        {
            return;
        }
        let Some(user) = self.users.remove(name) else { return };
        if user.setting != PresenceSetting::default() {
            let presences = vec![PresenceSetting::default().to_wire(name)];
            self.send_to_peers(None, pb::relay::What::Wishes(pb::Presences { presences }));
        }
        for group in &user.groups {
            if let Some(members) = self.groups.get_mut(group) {
                members.remove(name);
                if members.is_empty() {
                    self.groups.remove(group);
                }
            }
        }
        for watched in &user.watches {
            self.unwatch(name, watched);
        }
    }

    fn unwatch(&mut self, name: &UserId, watched: &UserId) {
        if let Some(watchers) = self.watchers.get_mut(watched) {
            watchers.remove(name);
            if watchers.is_empty() {
                self.watchers.remove(watched);
            }
        }
    }
}
