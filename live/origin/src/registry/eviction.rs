//! Ending a publisher from outside, and the reason that it is told.

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use proto::id::StreamName;
use tokio::time::timeout;

use super::{Publisher, StreamRegistry, stream::Stream};

/// Why a publisher has lost its stream. The text is for the encoder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Eviction {
    /// Another publisher has the name, on this node or on another.
    #[error("another publisher has taken the stream over")]
    Replaced,
    /// `DELETE /v1/streams/{stream}/publisher`.
    #[error("the publisher was disconnected by the back end")]
    Disconnected,
    /// `PUT /v1/streams/{stream}/ban`.
    #[error("the stream is banned")]
    Banned,
    /// The `lifetime` in the back end's answer has passed.
    #[error("the time that the back end allowed for this stream is over")]
    LifetimeOver,
    /// The ingress whose key it used was deleted.
    #[error("the stream key is no longer valid")]
    KeyRemoved,
    /// Its node is being removed from the cluster.
    #[error("this node is being removed; connect again")]
    NodeLeaving,
}

impl Publisher {
    /// Why [`Self::push`] has returned `false`.
    #[must_use]
    pub fn eviction(&self) -> Eviction {
        match *self.stream.eviction.lock() {
            Some((ticket, eviction)) if ticket == self.ticket => eviction,
            Some(_) | None => Eviction::Replaced,
        }
    }

    /// Evicts it after `lifetime`, unless it has gone by then.
    pub(super) fn limit_lifetime(&self, lifetime: Duration) {
        let registry = self.registry.clone();
        let stream = Arc::clone(&self.stream);
        let ticket = self.ticket;
        let mut updates = stream.updates.subscribe();

        tokio::spawn(async move {
            let gone = async {
                while stream.owner.load(Ordering::Relaxed) == ticket && stream.is_published() {
                    // The stream holds the sender.
                    let _ = updates.changed().await;
                }
            };
            if timeout(lifetime, gone).await.is_err() {
                registry.evict_ticket(&stream, ticket, Eviction::LifetimeOver);
            }
        });
    }
}

impl Stream {
    /// Takes the stream from its publisher. The caller holds the write lock of `log`.
    pub(super) fn revoke(&self, eviction: Eviction) {
        let ticket = self.owner.fetch_add(1, Ordering::Relaxed);
        *self.eviction.lock() = Some((ticket, eviction));
    }
}

impl StreamRegistry {
    /// Ends a stream, regardless of its publisher: viewers are notified at once.
    pub fn evict(&self, name: &StreamName, eviction: Eviction) {
        let Some(stream) = self.shared.streams.read().get(name).cloned() else { return };
        self.evict_ticket(&stream, stream.owner.load(Ordering::Relaxed), eviction);
    }

    /// Ends a stream, if the publisher with this ticket still holds it.
    pub(super) fn evict_ticket(&self, stream: &Stream, ticket: usize, eviction: Eviction) {
        let mut log = stream.log.write();
        if !log.is_live() || stream.owner.load(Ordering::Relaxed) != ticket {
            return;
        }
        stream.revoke(eviction);
        log.on_ended(self.shared.clock.now());
        drop(log);

        stream.announce();
        self.notify_change();
        tracing::info!(stream = %stream.name, %eviction, "publisher dropped");
    }
}
