//! Presence: soft state pushed to subscribers at most once a second per user.
//!
//! Going offline is published after a grace period.

use std::{collections::BTreeSet, time::Duration};

use proto::{id::NodeId, im::id::UserId};
use tokio::time::Instant;

use super::{Hub, SUBSCRIPTIONS_MAX};
use crate::{
    send_queue::QueueItem,
    wire::{
        Encoded,
        pb::{self, server_frame::Body},
    },
};

/// Changes wait for this long, so that several become one.
pub const COALESCE_FOR: Duration = Duration::from_secs(1);
/// Interval for resending local presence, in case a node joined later or a frame was lost.
pub const REFRESH_EVERY: Duration = Duration::from_secs(30);
/// Lifetime of another node's report: the node may have died silently.
pub const REMOTE_TTL: Duration = Duration::from_secs(90);
/// Remaining lifetime of a node's earlier reports once its link is re-established.
pub const STALE_TTL: Duration = Duration::from_secs(5);
/// Longest text beside a status, in bytes.
pub const TEXT_BYTES_MAX: usize = 64;
/// Users in one frame to another node.
const USERS_PER_FRAME_MAX: usize = 500;

/// The presence that a user has set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PresenceSetting {
    /// The status; never `Offline`.
    pub status: pb::Status,
    /// Status text.
    pub text: String,
}

impl Default for PresenceSetting {
    fn default() -> Self {
        Self { status: pb::Status::Online, text: String::new() }
    }
}

impl PresenceSetting {
    /// Parses another node's report.
    #[must_use]
    pub fn read(presence: &pb::Presence) -> Self {
        Self { status: presence.status(), text: presence.text.clone() }
    }

    pub(super) fn to_wire(&self, name: &UserId) -> pb::Presence {
        let status = self.status.into();
        pb::Presence { user: name.to_string(), status, text: self.text.clone() }
    }
}

/// Presence as other users see it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VisiblePresence {
    /// The status; never `Invisible`.
    pub status: pb::Status,
    /// Status text.
    pub text: String,
}

impl VisiblePresence {
    fn to_wire(&self, name: &UserId) -> pb::Presence {
        let status = self.status.into();
        pb::Presence { user: name.to_string(), status, text: self.text.clone() }
    }
}

/// A presence that cannot be set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PresenceError {
    /// The text is too long.
    TextTooLong,
    /// Offline cannot be set: disconnect, or be invisible.
    Offline,
    /// Too many users are watched.
    TooMany,
}

impl Hub {
    /// Sets a local user's presence. The user's own devices receive the unmasked setting.
    ///
    /// # Errors
    /// [`PresenceError`]; nothing changes.
    pub fn set_presence(
        &mut self,
        now: Instant,
        name: &UserId,
        setting: PresenceSetting,
    ) -> Result<(), PresenceError> {
        if setting.text.len() > TEXT_BYTES_MAX {
            return Err(PresenceError::TextTooLong);
        }
        if setting.status == pb::Status::Offline {
            return Err(PresenceError::Offline);
        }
        self.send_to_peers(None, pb::relay::What::Wish(setting.to_wire(name)));
        self.adopt(now, name, setting);
        Ok(())
    }

    /// The status text that a local user has set.
    #[must_use]
    pub fn presence_text(&self, name: &UserId) -> String {
        self.users.get(name).map(|user| user.setting.text.clone()).unwrap_or_default()
    }

    pub(super) fn adopt(&mut self, now: Instant, name: &UserId, setting: PresenceSetting) {
        let Some(user) = self.users.get_mut(name) else { return };
        let presences = pb::Presences { presences: vec![setting.to_wire(name)] };
        user.setting = setting;
        let mut frame = Encoded::new(Body::Presence(presences));
        self.notify(name, &mut frame, |frame| QueueItem::Presence(frame, name.clone()));
        self.mark(now, name);
    }

    /// Subscribes a local user to the presence of others and returns its current state. Those of
    /// them who are `blockers` of the user appear offline.
    ///
    /// # Errors
    /// [`PresenceError::TooMany`]; nothing changes.
    pub fn watch(
        &mut self,
        name: &UserId,
        others: &BTreeSet<UserId>,
        blockers: &BTreeSet<UserId>,
    ) -> Result<pb::Presences, PresenceError> {
        let Some(user) = self.users.get_mut(name) else { return Ok(pb::Presences::default()) };
        if user.watches.union(others).count() > SUBSCRIPTIONS_MAX {
            return Err(PresenceError::TooMany);
        }
        user.watches.extend(others.iter().cloned());
        user.blockers.retain(|blocker| !others.contains(blocker));
        user.blockers.extend(blockers.iter().cloned());
        for other in others {
            self.watchers.entry(other.clone()).or_default().insert(name.clone());
        }
        Ok(self.presences(others, blockers))
    }

    /// Whether a local user is subscribed to the presence of another.
    #[must_use]
    pub fn is_watching(&self, name: &UserId, watched: &UserId) -> bool {
        self.users.get(name).is_some_and(|user| user.watches.contains(watched))
    }

    /// A block between a watcher and a watched user begins or ends: that one seems to go or come.
    pub fn set_blocked(&mut self, watcher: &UserId, watched: &UserId, is_blocked: bool) {
        let user = self.users.get_mut(watcher);
        let Some(user) = user.filter(|user| user.watches.contains(watched)) else { return };
        let has_changed = if is_blocked {
            user.blockers.insert(watched.clone())
        } else {
            user.blockers.remove(watched)
        };
        let seen = self.seen(watched);
        if !has_changed || seen == VisiblePresence::default() {
            return;
        }

        let shown = if is_blocked { VisiblePresence::default() } else { seen };
        let presences = pb::Presences { presences: vec![shown.to_wire(watched)] };
        let mut frame = Encoded::new(Body::Presence(presences));
        self.notify(watcher, &mut frame, |frame| QueueItem::Presence(frame, watched.clone()));
    }

    /// A user here no longer watches others.
    pub fn stop_watching(&mut self, name: &UserId, others: &BTreeSet<UserId>) {
        let Some(user) = self.users.get_mut(name) else { return };
        user.watches.retain(|other| !others.contains(other));
        user.blockers.retain(|blocker| !others.contains(blocker));
        for other in others {
            self.unwatch(name, other);
        }
    }

    /// Ends the subscriptions for which `is_foreign(watcher, watched)` holds.
    pub fn end_foreign_subscriptions(&mut self, is_foreign: impl Fn(&str, &str) -> bool) {
        let ended: Vec<(UserId, UserId)> = self
            .watchers
            .iter()
            .flat_map(|(watched, watchers)| watchers.iter().map(move |watcher| (watcher, watched)))
            .filter(|(watcher, watched)| is_foreign(watcher.as_str(), watched.as_str()))
            .map(|(watcher, watched)| (watcher.clone(), watched.clone()))
            .collect();
        for (watcher, watched) in ended {
            self.stop_watching(&watcher, &BTreeSet::from([watched]));
        }
    }

    /// The presence of users, as a viewer sees it whom `blockers` have blocked.
    #[must_use]
    pub fn presences(
        &self,
        names: &BTreeSet<UserId>,
        blockers: &BTreeSet<UserId>,
    ) -> pb::Presences {
        let one = |name: &UserId| {
            let is_hidden = blockers.contains(name);
            let seen = if is_hidden { VisiblePresence::default() } else { self.seen(name) };
            seen.to_wire(name)
        };
        pb::Presences { presences: names.iter().map(one).collect() }
    }

    /// Here or on another node.
    fn seen(&self, name: &UserId) -> VisiblePresence {
        let here = self.users.get(name).map(|user| &user.last_published);
        let mut all = here.into_iter().chain(self.remote.presences(name));
        all.find(|seen| seen.status != pb::Status::Offline).cloned().unwrap_or_default()
    }

    /// A user's visible presence, from local state only.
    fn present(&self, now: Instant, name: &UserId) -> VisiblePresence {
        let Some(user) = self.users.get(name) else { return VisiblePresence::default() };
        let is_here = user.live > 0 || user.offline_at.is_some_and(|at| at > now);
        if !is_here || user.setting.status == pb::Status::Invisible {
            return VisiblePresence::default();
        }
        VisiblePresence { status: user.setting.status, text: user.setting.text.clone() }
    }

    pub(super) fn mark(&mut self, now: Instant, name: &UserId) {
        self.dirty.insert(name.clone());
        self.flush_at.get_or_insert(now + COALESCE_FOR);
    }

    /// When [`Self::handle_timeout`] has something to do.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        let leaving = self.leaving.first().map(|(at, _)| *at);
        self.flush_at.into_iter().chain(leaving).chain(self.refresh_at).min()
    }

    /// Publishes the presence changes that are due.
    pub fn handle_timeout(&mut self, now: Instant) {
        while let Some((at, name)) = self.leaving.pop_first() {
            if at > now {
                self.leaving.insert((at, name));
                break;
            }
            // A user who reconnected and left again has a later entry.
            let Some(user) = self.users.get_mut(&name) else { continue };
            if user.offline_at == Some(at) {
                user.offline_at = None;
                self.dirty.insert(name);
                self.flush_at = Some(now);
            }
        }
        if self.refresh_at.is_some_and(|at| at <= now) {
            self.refresh(now);
        }
        if self.flush_at.is_none_or(|at| at > now) {
            return;
        }
        self.flush_at = None;
        self.refresh_at.get_or_insert(now + REFRESH_EVERY);
        let mut news = Vec::new();
        for name in std::mem::take(&mut self.dirty) {
            let present = self.present(now, &name);
            let Some(user) = self.users.get_mut(&name) else { continue };
            if user.last_published != present {
                user.last_published = present.clone();
                news.push(present.to_wire(&name));
                self.notify_watchers(&name);
            }
            self.forget_if_gone(&name);
        }
        for some in news.chunks(USERS_PER_FRAME_MAX) {
            let presences = pb::Presences { presences: some.to_vec() };
            self.send_to_peers(None, pb::relay::What::Presence(presences));
        }
    }

    pub(super) fn refresh_by(&mut self, at: Instant) {
        self.refresh_at = Some(self.refresh_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// Resends local presence and expires remote entries. The timer stops when no node has users.
    fn refresh(&mut self, now: Instant) {
        self.sync_node(None);
        for (name, node) in self.remote.expired(now) {
            self.update_remote(&name, |hub| hub.remote.forget(&name, node));
        }
        let anybody = !self.users.is_empty() || !self.remote.is_empty();
        self.refresh_at = anybody.then(|| now + REFRESH_EVERY);
    }

    /// Applies a change and notifies the user's subscribers if it is visible.
    fn update_remote(&mut self, name: &UserId, change: impl FnOnce(&mut Self)) {
        let before = self.seen(name);
        change(self);
        if self.seen(name) != before {
            self.notify_watchers(name);
        }
    }

    fn notify_watchers(&self, name: &UserId) {
        let Some(watchers) = self.watchers.get(name) else { return };
        let presences = pb::Presences { presences: vec![self.seen(name).to_wire(name)] };
        let mut frame = Encoded::new(Body::Presence(presences));
        let watchers = watchers.iter().filter_map(|watcher| self.users.get(watcher));
        for watcher in watchers.filter(|watcher| !watcher.blockers.contains(name)) {
            self.enqueue(watcher, &mut frame, |frame| QueueItem::Presence(frame, name.clone()));
        }
    }

    pub(super) fn handle_presence(&mut self, now: Instant, from: NodeId, presence: &pb::Presence) {
        let Ok(name) = UserId::try_from(presence.user.as_str()) else { return };
        let status = presence.status();
        self.update_remote(&name, |hub| {
            if status == pb::Status::Offline {
                hub.remote.forget(&name, from);
            } else {
                let published = VisiblePresence { status, text: presence.text.clone() };
                hub.remote.record_presence(now, from, &name, published);
            }
        });
        self.refresh_by(now + REFRESH_EVERY);
    }

    /// A link to another node came up: sends it local presence. It may have restarted, so its
    /// earlier reports expire soon unless it repeats them.
    pub fn node_up(&mut self, now: Instant, node: NodeId) {
        self.sync_node(Some(node));
        if self.remote.mark_stale(now, node) {
            self.refresh_by(now + STALE_TTL);
        }
    }

    fn sync_node(&mut self, node: Option<NodeId>) {
        let present = |user: &super::HubUser| user.last_published.status != pb::Status::Offline;
        let here = self.users.iter().filter(|(_, user)| present(user));
        let all: Vec<pb::Presence> =
            here.map(|(name, user)| user.last_published.to_wire(name)).collect();
        let wishing =
            self.users.iter().filter(|(_, user)| user.setting != PresenceSetting::default());
        let settings: Vec<pb::Presence> =
            wishing.map(|(name, user)| user.setting.to_wire(name)).collect();
        // Settings first, so that a user who connects there meanwhile is not shown with the wrong
        // status.
        for some in settings.chunks(USERS_PER_FRAME_MAX) {
            let presences = pb::Presences { presences: some.to_vec() };
            self.send_to_peers(node, pb::relay::What::Wishes(presences));
        }
        for some in all.chunks(USERS_PER_FRAME_MAX) {
            let presences = pb::Presences { presences: some.to_vec() };
            self.send_to_peers(node, pb::relay::What::Presence(presences));
        }
    }

    /// Another node is down: clears the presence and typing indicators of its users.
    pub fn node_down(&mut self, now: Instant, node: NodeId) {
        for name in self.remote.users_of(node) {
            self.update_remote(&name, |hub| hub.remote.forget(&name, node));
        }
        for (user, conversation) in self.remote.forget_node(now, node) {
            let push = pb::TypingPush {
                conversation: conversation.to_string(),
                user: user.to_string(),
                typing: false,
            };
            self.notify_typing(&user, &conversation, push);
        }
    }
}
