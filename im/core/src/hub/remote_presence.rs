//! Remote presence: status, presence settings and typing indicators reported by other nodes.
//!
//! Entries expire unless they are refreshed.

use std::{collections::BTreeMap, time::Duration};

use proto::{
    id::NodeId,
    im::id::{ConversationId, UserId},
};
use tokio::time::Instant;

use super::presence::{PresenceSetting, REMOTE_TTL, STALE_TTL, VisiblePresence};

/// Clients expire a typing indicator after this long.
const TYPING_TTL: Duration = Duration::from_secs(5);
/// Typing indicators remembered per node, to clear them if it goes down.
const TYPING_MAX: usize = 4_096;

/// One node's report about one user.
#[derive(Debug)]
struct RemotePresence<T> {
    what: T,
    until: Instant,
}

type ByNode<T> = BTreeMap<NodeId, RemotePresence<T>>;

/// Soft state reported by other nodes.
#[derive(Debug, Default)]
pub(super) struct RemoteState {
    presences: BTreeMap<UserId, ByNode<VisiblePresence>>,
    /// Non-default presence settings, for users who connect here later.
    settings: BTreeMap<UserId, ByNode<PresenceSetting>>,
    typing: BTreeMap<NodeId, BTreeMap<(UserId, ConversationId), Instant>>,
}

impl RemoteState {
    pub(super) fn is_empty(&self) -> bool {
        self.presences.is_empty() && self.settings.is_empty()
    }

    /// A user's presence on other nodes.
    pub(super) fn presences(&self, name: &UserId) -> impl Iterator<Item = &VisiblePresence> {
        self.presences
            .get(name)
            .into_iter()
            .flat_map(BTreeMap::values)
            .map(|reported| &reported.what)
    }

    /// The non-default presence setting of a user on other nodes, if any.
    pub(super) fn setting(&self, name: &UserId) -> Option<PresenceSetting> {
        let reported = self.settings.get(name)?.values().max_by_key(|reported| reported.until);
        reported.map(|reported| reported.what.clone())
    }

    pub(super) fn record_presence(
        &mut self,
        now: Instant,
        node: NodeId,
        name: &UserId,
        what: VisiblePresence,
    ) {
        let reported = RemotePresence { what, until: now + REMOTE_TTL };
        self.presences.entry(name.clone()).or_default().insert(node, reported);
    }

    pub(super) fn record_setting(
        &mut self,
        now: Instant,
        node: NodeId,
        name: UserId,
        what: PresenceSetting,
    ) {
        if what == PresenceSetting::default() {
            forget(&mut self.settings, &name, node);
        } else {
            let reported = RemotePresence { what, until: now + REMOTE_TTL };
            self.settings.entry(name).or_default().insert(node, reported);
        }
    }

    pub(super) fn record_typing(
        &mut self,
        now: Instant,
        node: NodeId,
        (user, conversation): (&UserId, &ConversationId),
        typing: bool,
    ) {
        let there = self.typing.entry(node).or_default();
        let key = (user.clone(), conversation.clone());
        if !typing {
            there.remove(&key);
            return;
        }
        if there.len() >= TYPING_MAX {
            there.retain(|_, until| *until > now);
        }
        if there.len() >= TYPING_MAX {
            metrics::counter!("stoa_im_typing_not_kept_total").increment(1);
            return;
        }
        there.insert(key, now + TYPING_TTL);
    }

    /// Shortens the expiry of a node's reports: it may have lost its state.
    pub(super) fn mark_stale(&mut self, now: Instant, node: NodeId) -> bool {
        let by = now + STALE_TTL;
        let doubted = mark_stale(&mut self.presences, node, by);
        mark_stale(&mut self.settings, node, by) || doubted
    }

    pub(super) fn forget(&mut self, name: &UserId, node: NodeId) {
        forget(&mut self.presences, name, node);
    }

    /// Returns the presence entries that were not refreshed in time, and drops such settings.
    pub(super) fn expired(&mut self, now: Instant) -> Vec<(UserId, NodeId)> {
        for (name, node) in expired(&self.settings, now) {
            forget(&mut self.settings, &name, node);
        }
        expired(&self.presences, now)
    }

    pub(super) fn users_of(&self, node: NodeId) -> Vec<UserId> {
        let there = self.presences.iter().filter(|(_, nodes)| nodes.contains_key(&node));
        there.map(|(name, _)| name.clone()).collect()
    }

    /// Removes a node's presence settings and recent typing indicators.
    pub(super) fn forget_node(
        &mut self,
        now: Instant,
        node: NodeId,
    ) -> Vec<(UserId, ConversationId)> {
        self.settings.retain(|_, nodes| {
            nodes.remove(&node);
            !nodes.is_empty()
        });
        let there = self.typing.remove(&node).unwrap_or_default();
        there.into_iter().filter(|(_, until)| *until > now).map(|(who, _)| who).collect()
    }
}

fn mark_stale<T>(all: &mut BTreeMap<UserId, ByNode<T>>, node: NodeId, by: Instant) -> bool {
    let mut any = false;
    for reported in all.values_mut().filter_map(|nodes| nodes.get_mut(&node)) {
        reported.until = reported.until.min(by);
        any = true;
    }
    any
}

fn expired<T>(all: &BTreeMap<UserId, ByNode<T>>, now: Instant) -> Vec<(UserId, NodeId)> {
    let reported = all.iter().flat_map(|(name, nodes)| {
        nodes.iter().map(move |(node, reported)| (name, *node, reported.until))
    });
    reported
        .filter(|(_, _, until)| *until <= now)
        .map(|(name, node, _)| (name.clone(), node))
        .collect()
}

fn forget<T>(all: &mut BTreeMap<UserId, ByNode<T>>, name: &UserId, node: NodeId) {
    if let Some(nodes) = all.get_mut(name) {
        nodes.remove(&node);
        if nodes.is_empty() {
            all.remove(name);
        }
    }
}
