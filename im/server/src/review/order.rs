//! The order of requests under review: those of one sender in one conversation reach the node as
//! they came, however long each review takes. Nobody else waits for them.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use parking_lot::Mutex;
use proto::im::{ConversationId, UserId};
use state_chat::model::{Actor, ChatAction, ChatCommand};
use tokio::sync::oneshot;

/// Requests that keep their order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReviewLane {
    /// A sender's commands about a conversation, or about none.
    Commands(Option<UserId>, Option<ConversationId>),
    /// A session's messages to live chats.
    Live(u128),
}

impl ReviewLane {
    pub(crate) fn of(command: &ChatCommand) -> Self {
        let user = match &command.actor {
            Actor::User { user, .. } => Some(user),
            Actor::Backend { user } => user.as_ref(),
        };
        let conversation = match &command.action {
            // A `Schedule` stays in the lane of its cancellation, which names no conversation.
            ChatAction::Send(send) => Some(send.conversation.clone()),
            ChatAction::Message { conversation, .. }
            | ChatAction::Conversation { conversation, .. } => Some(conversation.clone()),
            ChatAction::Group { group, .. } => Some(ConversationId::Group(group.clone())),
            ChatAction::Relation { peer, .. } => {
                user.and_then(|user| ConversationId::between(user, peer).ok())
            }
            _ => None,
        };
        Self::Commands(user.cloned(), conversation)
    }
}

/// The lanes in which requests wait. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReviewOrder(Arc<Lanes>);

#[derive(Debug, Default)]
struct Lanes {
    /// For each, what ends with the turn of its last request.
    tails: Mutex<BTreeMap<ReviewLane, oneshot::Receiver<()>>>,
    /// Requests in all of them. Read without the lock, for every message.
    held: AtomicUsize,
}

/// A request's place in its lane. Dropping it lets the next one go.
pub(crate) struct ReviewTurn {
    order: ReviewOrder,
    lane: ReviewLane,
    previous: Option<oneshot::Receiver<()>>,
    next: Option<oneshot::Sender<()>>,
}

impl ReviewOrder {
    /// How many requests wait.
    pub(crate) fn held(&self) -> usize {
        self.0.held.load(Ordering::Acquire)
    }

    /// Whether a request waits in the lane of a command.
    pub(crate) fn is_busy_for(&self, command: &ChatCommand) -> bool {
        self.held() > 0 && self.with_tails(|tails| tails.contains_key(&ReviewLane::of(command)))
    }

    /// Takes the last place in a lane.
    pub(crate) fn join(&self, lane: ReviewLane) -> ReviewTurn {
        let (next, tail) = oneshot::channel();
        self.0.held.fetch_add(1, Ordering::AcqRel);
        let previous = self.with_tails(|tails| tails.insert(lane.clone(), tail));
        ReviewTurn { order: self.clone(), lane, previous, next: Some(next) }
    }

    fn with_tails<T>(
        &self,
        visit: impl FnOnce(&mut BTreeMap<ReviewLane, oneshot::Receiver<()>>) -> T,
    ) -> T {
        visit(&mut self.0.tails.lock())
    }
}

impl ReviewTurn {
    /// Waits for the earlier requests. A refused one waits too, or its successor would pass them.
    pub(crate) async fn wait(&mut self) {
        if let Some(previous) = self.previous.take() {
            // It ends by being dropped.
            let _ = previous.await;
        }
    }
}

impl Drop for ReviewTurn {
    fn drop(&mut self) {
        self.next = None;
        self.order.with_tails(|tails| {
            let closed = Err(oneshot::error::TryRecvError::Closed);
            if tails.get_mut(&self.lane).is_some_and(|tail| tail.try_recv() == closed) {
                tails.remove(&self.lane);
            }
        });
        self.order.0.held.fetch_sub(1, Ordering::AcqRel);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::{ReviewLane, ReviewOrder};

    #[test]
    fn a_request_waits_for_its_own_lane_only_and_an_empty_lane_is_forgotten() {
        let order = ReviewOrder::default();
        let [first, mut second, mut other] =
            [1, 1, 2].map(|lane| order.join(ReviewLane::Live(lane)));
        assert!(other.wait().now_or_never().is_some());
        let mut waiting = Box::pin(second.wait());
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(first);
        assert!(waiting.now_or_never().is_some());
        assert_eq!(order.with_tails(|tails| tails.len()), 2);
        drop((second, other));
        assert_eq!((order.held(), order.with_tails(|tails| tails.len())), (0, 0));
    }
}
