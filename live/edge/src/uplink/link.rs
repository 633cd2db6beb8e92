//! An edge's link: applies what the upstream says, and reports the viewers.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    sync::{Arc, atomic::Ordering},
};

use futures_util::{
    SinkExt as _, StreamExt as _,
    stream::{SplitSink, SplitStream},
};
use live_core::url_signing::StreamAccess;
use proto::id::{NodeId, StreamName};
use tokio::time::{Instant, MissedTickBehavior, interval};
use tokio_tungstenite::tungstenite::Message;

use super::{
    Route, UplinkState,
    upstream::{Socket, Upstream, UpstreamError, receive},
};
use crate::wire::{
    self, EdgeId, EdgeStatus, HEARTBEAT_EVERY, LinkMessage, Report, SILENCE_MAX, SNAPSHOT_WITHIN,
    TIERS_MAX, Terms,
};

/// The node that an edge's registry takes any upstream for.
const UPSTREAM: NodeId = NodeId(0);

/// What an upstream must offer for a link.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Requirement {
    Answers,
    Ready,
}

/// A link that has all that an edge needs to serve, and is not in use yet.
pub(super) struct Link {
    upstream: Arc<Upstream>,
    socket: Socket,
    /// The bans, the streams, and the terms, with which the edge begins to admit viewers.
    snapshot: [LinkMessage; 3],
}

impl Link {
    pub(super) async fn open(
        upstream: &Arc<Upstream>,
        edge: EdgeId,
        requirement: Requirement,
    ) -> Result<Self, UpstreamError> {
        let mut socket = upstream.connect(wire::LINK_PATH, TIERS_MAX).await?;
        let LinkMessage::Terms(terms) = receive(&mut socket, SILENCE_MAX).await? else {
            return Err(UpstreamError::Malformed);
        };
        check_chain(&terms.chain, edge)?;
        if requirement == Requirement::Ready && !terms.is_ready {
            return Err(UpstreamError::NotReady);
        }

        let bans = receive(&mut socket, SNAPSHOT_WITHIN).await?;
        let streams = receive(&mut socket, SNAPSHOT_WITHIN).await?;
        let snapshot = [bans, streams, LinkMessage::Terms(terms)];
        Ok(Self { upstream: Arc::clone(upstream), socket, snapshot })
    }

    pub(super) fn upstream(&self) -> Arc<Upstream> {
        Arc::clone(&self.upstream)
    }

    /// Serves from this link until it fails. Viewers are reported from `counts_from` on.
    pub(super) async fn run(self, state: &UplinkState, counts_from: Instant) -> UpstreamError {
        let (sink, source) = self.socket.split();
        let follower = Follower { state, upstream: self.upstream, streams: BTreeMap::new() };
        let Err(error) = tokio::select! {
            // The first report needs the terms.
            biased;
            failed = follower.run(self.snapshot, source) => failed,
            failed = report(state, sink, counts_from) => failed,
        };
        error
    }
}

fn check_chain(chain: &[EdgeId], edge: EdgeId) -> Result<(), UpstreamError> {
    if chain.contains(&edge) {
        return Err(UpstreamError::Loop);
    }
    if chain.len() >= TIERS_MAX { Err(UpstreamError::TooFar) } else { Ok(()) }
}

/// Applies a link's messages.
struct Follower<'a> {
    state: &'a UplinkState,
    upstream: Arc<Upstream>,
    streams: BTreeMap<StreamName, NodeId>,
}

impl Follower<'_> {
    async fn run(
        mut self,
        snapshot: [LinkMessage; 3],
        mut source: SplitStream<Socket>,
    ) -> Result<Infallible, UpstreamError> {
        snapshot.into_iter().try_for_each(|message| self.apply(message))?;
        loop {
            self.apply(receive(&mut source, SILENCE_MAX).await?)?;
        }
    }

    fn apply(&mut self, message: LinkMessage) -> Result<(), UpstreamError> {
        let registry = &self.state.registry;
        match message {
            LinkMessage::Heartbeat => {}
            LinkMessage::Terms(terms) => self.apply_terms(*terms)?,
            LinkMessage::Bans(bans) => registry.set_bans(&bans),
            LinkMessage::Streams { added, removed } => {
                removed.iter().for_each(|name| _ = self.streams.remove(name));
                self.streams.extend(added.into_iter().map(|name| (name, UPSTREAM)));
                registry.set_remote_streams(self.streams.clone());
            }
            LinkMessage::Banned(banned) => registry.ban(&banned),
            LinkMessage::Lifted(banned) => registry.lift_ban(&banned),
            LinkMessage::Disconnected(stream, viewer) => {
                registry.disconnect_viewers(&stream, viewer.as_ref());
            }
        }
        Ok(())
    }

    fn apply_terms(&self, terms: Terms) -> Result<(), UpstreamError> {
        let state = self.state;
        let Terms { mut chain, is_ready, play, reviews_viewers, key_digests } = terms;
        // Two edges may have turned to each other at the same time.
        check_chain(&chain, state.id)?;
        chain.push(state.id);

        // Before the rules, whose new keys an edge that is shut out must not get.
        state.server.set_key_digests(key_digests);
        state.reviews_viewers.store(reviews_viewers, Ordering::Relaxed);
        state.registry.set_access(StreamAccess { play, ..StreamAccess::default() });
        state.is_upstream_ready.store(is_ready, Ordering::Relaxed);

        state.route.send_if_modified(|route| {
            let upstream = Arc::clone(&self.upstream);
            let former = route.replace(Route { upstream, tier: chain.len() });
            former.is_none_or(|former| former.upstream.rank != self.upstream.rank)
        });
        state.registry.set_cut_off(false);
        state.server.set_chain(Some(chain));
        Ok(())
    }
}

async fn report(
    state: &UplinkState,
    mut sink: SplitSink<Socket, Message>,
    counts_from: Instant,
) -> Result<Infallible, UpstreamError> {
    let mut ticks = interval(HEARTBEAT_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let now = ticks.tick().await;
        state.registry.forget_expired();

        let mut report = Report { edges: vec![own_status(state)], audiences: Vec::new() };
        report.edges.extend(state.server.edges());
        if now >= counts_from {
            report.audiences = state.registry.sample_audiences();
        }
        sink.send(Message::Binary(wire::encode(&report))).await.map_err(Box::new)?;
    }
}

fn own_status(state: &UplinkState) -> EdgeStatus {
    let chain = state.server.chain().unwrap_or_default();
    let streams = state.registry.list();
    EdgeStatus {
        id: state.id,
        name: state.name.clone(),
        version: state.version.clone(),
        upstream: chain.iter().nth_back(1).copied(),
        tier: chain.len(),
        is_draining: state.is_draining.load(Ordering::Relaxed),
        streams: streams.iter().filter(|stream| stream.live || stream.viewers > 0).count(),
        viewers: streams.iter().map(|stream| stream.viewers).sum(),
    }
}
