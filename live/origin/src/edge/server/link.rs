//! Serves one edge's link: keeps it informed, and counts what it reports.

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use axum::extract::ws::{Message, WebSocket};
use futures_util::{
    SinkExt as _, StreamExt as _,
    stream::{SplitSink, SplitStream},
};
use proto::id::StreamName;
use tokio::{
    sync::{broadcast::error::RecvError, mpsc},
    time::{MissedTickBehavior, interval, timeout},
};

use super::{EdgeServer, LISTED_MAX, LinkInquiries, Readiness};
use crate::{
    edge::wire::{
        self, HEARTBEAT_EVERY, LinkMessage, Links, NAME_BYTES_MAX, Report, SILENCE_MAX,
        SNAPSHOT_WITHIN, Terms,
    },
    registry::Moderation,
};

/// A heartbeat waits this long for the node's readiness, and then leaves it as it was.
const READINESS_WITHIN: Duration = Duration::from_millis(500);

type Sink = SplitSink<WebSocket, Message>;

/// The link of an admitted edge.
pub(super) struct ServedLink {
    pub(super) server: EdgeServer,
    pub(super) key_digest: String,
    pub(super) readiness: Readiness,
}

impl ServedLink {
    /// Runs until the edge goes, its key is removed, or this server loses its own link.
    pub(super) async fn run(self, socket: WebSocket) {
        let state = &self.server.0;
        let number = state.next_link.fetch_add(1, Ordering::Relaxed);
        let (sink, source) = socket.split();
        let (inquiries, unsent) = LinkInquiries::new();
        let inquiries = Arc::new(inquiries);
        state.inquiries.lock().insert(number, Arc::clone(&inquiries));
        tokio::select! {
            _ = self.inform(sink, unsent) => {}
            _ = self.count(source, number, &inquiries) => {}
        }

        state.inquiries.lock().remove(&number);
        let reported = state.edges.lock().remove(&number);
        if let Some(edge) = reported.as_deref().and_then(<[_]>::first) {
            tracing::info!(edge = edge.name, "edge left");
        }
    }

    async fn inform(
        &self,
        mut sink: Sink,
        mut inquiries: mpsc::Receiver<LinkMessage>,
    ) -> Option<()> {
        // Subscribed before the first messages are made, so that no change falls in between.
        let state = &self.server.0;
        let mut moderations = state.registry.subscribe_moderations();
        let mut chain = state.chain.subscribe();
        let mut streams = state.streams.subscribe();
        self.server.refresh_streams();
        streams.mark_changed();

        let mut terms = self.terms(false).await?;
        let mut announced = Arc::default();
        write(&mut sink, &LinkMessage::Terms(terms.clone().into())).await?;
        write(&mut sink, &self.message_for(Moderation::BansReplaced)).await?;

        let mut heartbeats = interval(HEARTBEAT_EVERY);
        heartbeats.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let message = tokio::select! {
                // The third message must be the streams.
                biased;
                _ = streams.changed() => {
                    let current = Arc::clone(&streams.borrow_and_update());
                    let before = std::mem::replace(&mut announced, current);
                    difference(&before, &announced)
                }
                _ = chain.changed() => self.renew(&mut terms).await?,
                _ = heartbeats.tick() => self.renew(&mut terms).await?,
                moderation = moderations.recv() => {
                    if let Err(RecvError::Lagged(missed)) = moderation {
                        // No finding: the edge links again.
                        tracing::warn!(missed, "a slow edge may have missed disconnections");
                    }
                    // After a lag, the changes that still wait lead to the same bans again.
                    self.message_for(moderation.unwrap_or(Moderation::BansReplaced))
                }
                Some(inquiry) = inquiries.recv() => inquiry,
            };
            write(&mut sink, &message).await?;
        }
    }

    /// `None`: the link must end.
    async fn terms(&self, was_ready: bool) -> Option<Terms> {
        let is_ready = timeout(READINESS_WITHIN, (self.readiness)()).await.unwrap_or(was_ready);
        let state = &self.server.0;
        let mut play = state.registry.play_rules();
        let terms = Terms {
            chain: self.server.chain()?,
            is_ready,
            links: Links::take_from(&mut play),
            play,
            reviews_viewers: state.registry.reviews_viewers(),
            key_digests: state.key_digests.read().clone(),
            applications: state.registry.applications(),
            short_link_keys: state.registry.short_link_keys(),
        };

        // Checked last, so that an edge does not get the keys of the reload that shuts it out.
        terms.key_digests.contains(&self.key_digest).then_some(terms)
    }

    async fn renew(&self, terms: &mut Terms) -> Option<LinkMessage> {
        let current = self.terms(terms.is_ready).await?;
        if current == *terms {
            return Some(LinkMessage::Heartbeat);
        }
        terms.clone_from(&current);
        Some(LinkMessage::Terms(current.into()))
    }

    fn message_for(&self, moderation: Moderation) -> LinkMessage {
        match moderation {
            Moderation::Banned(banned) => LinkMessage::Banned(banned),
            Moderation::Lifted(banned) => LinkMessage::Lifted(banned),
            Moderation::BansReplaced => LinkMessage::Bans(self.server.0.registry.viewer_bans()),
            Moderation::Disconnected(stream, viewer) => LinkMessage::Disconnected(stream, viewer),
        }
    }

    async fn count(
        &self,
        mut source: SplitStream<WebSocket>,
        number: u64,
        inquiries: &LinkInquiries,
    ) -> Option<()> {
        let state = &self.server.0;
        let mut audience = state.registry.edge_audience();
        let mut patience = SNAPSHOT_WITHIN;
        loop {
            let message = timeout(patience, source.next()).await.ok()??.ok()?;
            let Message::Binary(bytes) = message else { continue };
            let (Report { mut edges, audiences }, viewers) = wire::read_report(&bytes)?;
            if !self.server.accepts(&self.key_digest) {
                return None;
            }
            patience = SILENCE_MAX;

            edges.truncate(LISTED_MAX);
            edges.retain(|edge| edge.name.len().max(edge.version.len()) <= NAME_BYTES_MAX);
            edges.shrink_to_fit();
            let name = edges.first().map(|edge| edge.name.clone());
            if state.edges.lock().insert(number, edges).is_none() {
                tracing::info!(edge = name, "edge linked");
            }
            audience.report(audiences);
            self.server.on_viewer_report(inquiries, viewers);
        }
    }
}

fn difference(before: &BTreeSet<StreamName>, after: &BTreeSet<StreamName>) -> LinkMessage {
    LinkMessage::Streams {
        added: after.difference(before).cloned().collect(),
        removed: before.difference(after).cloned().collect(),
    }
}

async fn write(sink: &mut Sink, message: &LinkMessage) -> Option<()> {
    timeout(SNAPSHOT_WITHIN, sink.send(Message::Binary(wire::encode(message)))).await.ok()?.ok()
}
