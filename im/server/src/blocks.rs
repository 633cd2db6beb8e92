//! Blocks, contact rules and mutes for soft state, which does not pass the state machine: presence
//! and typing.

use std::collections::BTreeSet;

use cluster_http::Error;
use cluster_log::LogClient;
use im_core::hub::{BlockCache, Hub};
use platform_runtime::spawn;
use proto::im::{ConversationId, UserId};
use state_chat::{
    ChatRows,
    model::{Answer, ChatEvent, Entity, Query, QueryKind},
};

use super::chat::Chat;

/// The blocks in this node's rows, for the hub. It reads a user's blocks once, on its own thread.
pub(crate) fn block_cache(log: LogClient) -> BlockCache {
    BlockCache::new(move |owner| {
        let mut blocked = None;
        log.view(&mut |rows| blocked = Some(ChatRows(rows).blocked_by(owner))).ok()?;
        blocked
    })
}

impl Chat {
    /// Those of `peers` who have blocked `user`, or whom `user` has blocked.
    pub(crate) async fn blockers(
        &self,
        user: &UserId,
        peers: &BTreeSet<UserId>,
    ) -> Result<BTreeSet<UserId>, Error> {
        let kind = QueryKind::Blockers { user: user.clone(), peers: peers.clone() };
        let answer = self.query(Query { viewer: None, kind }).await?;
        let Answer::Blockers(blockers) = *answer else { return Err(Error::Internal) };
        Ok(blockers)
    }

    /// Passes a typing indicator on, unless the user could not send a message there.
    pub(crate) async fn send_typing(
        &self,
        user: &UserId,
        conversation: &ConversationId,
        is_typing: bool,
    ) -> Result<(), Error> {
        if let Some(peer) = conversation.pair().and_then(|pair| pair.other(user)) {
            let kind = QueryKind::MayMessage { user: user.clone(), peer: peer.clone() };
            if *self.query(Query { viewer: None, kind }).await? != Answer::MayMessage(true) {
                return Ok(());
            }
        }
        if let Some(group) = conversation.group().cloned() {
            let typist = user.clone();
            let now = self.shared.log.log_time();
            if self
                .shared
                .log
                .read(move |rows| ChatRows(rows).is_muted(&group, &typist, now))
                .await?
            {
                return Ok(());
            }
        }
        self.hub(|hub| hub.typing(user, conversation, is_typing));
        Ok(())
    }

    /// Brings two users' subscriptions to each other's presence up to date if `event` begins or
    /// ends a block between them.
    pub(super) fn follow_block(&self, hub: &Hub, event: &ChatEvent) {
        let ChatEvent::Changed { user, entity: Entity::Block(peer), .. } = event else { return };
        for (watcher, watched) in [(user, peer), (peer, user)] {
            if hub.is_watching(watcher, watched) {
                spawn::task(self.clone().check_subscription(watcher.clone(), watched.clone()));
            }
        }
    }

    async fn check_subscription(self, watcher: UserId, watched: UserId) {
        let blockers = self.blockers(&watcher, &BTreeSet::from([watched.clone()])).await;
        // Without an answer, presence stays hidden until the next subscription.
        let is_blocked = !blockers.is_ok_and(|blockers| blockers.is_empty());
        self.hub(|hub| hub.set_blocked(&watcher, &watched, is_blocked));
    }
}
