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
use platform_runtime::spawn;
use proto::id::{NodeId, StreamName};
use tokio::{
    sync::mpsc,
    time::{Instant, MissedTickBehavior, interval},
};
use tokio_tungstenite::tungstenite::Message;

use super::{
    Route, UplinkState,
    upstream::{Socket, Upstream, UpstreamError, receive},
};
use crate::{
    edge::{
        server::INQUIRIES_MAX,
        wire::{
            self, EdgeId, EdgeStatus, HEARTBEAT_EVERY, InquiryAnswer, LinkMessage, Report,
            SILENCE_MAX, SNAPSHOT_WITHIN, TIERS_MAX, Terms, ViewerReport,
        },
    },
    registry::{ListedViewer, ViewerInquiry},
};

/// The node that an edge's registry takes any upstream for.
const UPSTREAM: NodeId = NodeId(0);
/// Most departures in one report, which then has at most 5 MB of them.
const DEPARTURES_PER_REPORT_MAX: usize = 8_192;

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
        let (answers, unsent) = mpsc::channel(INQUIRIES_MAX);
        let follower =
            Follower { state, upstream: self.upstream, streams: BTreeMap::new(), answers };
        let Err(error) = tokio::select! {
            // The first report needs the terms.
            biased;
            failed = follower.run(self.snapshot, source) => failed,
            failed = report(state, sink, counts_from, unsent) => failed,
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
    /// The answers to inquiries, for the next report.
    answers: mpsc::Sender<(u64, InquiryAnswer)>,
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
            LinkMessage::Inquiry(number, inquiry) => self.answer(number, inquiry),
        }
        Ok(())
    }

    /// The link goes on while the edges behind this one are asked.
    fn answer(&self, number: u64, inquiry: ViewerInquiry) {
        // An inquiry that gets no answer makes the upstream's list incomplete.
        let Ok(place) = self.answers.clone().try_reserve_owned() else { return };
        let server = self.state.server.clone();
        spawn::task(async move { place.send((number, server.inquire(&inquiry).await)) });
    }

    fn apply_terms(&self, terms: Terms) -> Result<(), UpstreamError> {
        let state = self.state;
        let Terms {
            mut chain,
            is_ready,
            mut play,
            reviews_viewers,
            key_digests,
            applications,
            links,
            short_link_keys,
        } = terms;
        links.put_into(&mut play);
        // Two edges may have turned to each other at the same time.
        check_chain(&chain, state.id)?;
        chain.push(state.id);

        // Before the rules, whose new keys an edge that is shut out must not get.
        state.server.set_key_digests(key_digests);
        state.reviews_viewers.store(reviews_viewers, Ordering::Relaxed);
        state.registry.set_access(StreamAccess { play, ..StreamAccess::default() });
        state.registry.inherit_applications(applications);
        state.registry.inherit_short_link_keys(short_link_keys);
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
    mut answers: mpsc::Receiver<(u64, InquiryAnswer)>,
) -> Result<Infallible, UpstreamError> {
    let mut ticks = interval(HEARTBEAT_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let answer = tokio::select! {
            _ = ticks.tick() => None,
            Some(answer) = answers.recv() => Some(answer),
        };
        state.registry.forget_expired();

        let mut report = Report { edges: vec![own_status(state)], audiences: Vec::new() };
        report.edges.extend(state.server.edges());
        if Instant::now() >= counts_from {
            report.audiences = state.registry.sample_audiences();
        }
        let mut unsent = UnsentReport { state, viewers: viewer_report(state, answer) };
        let message = wire::encode(&(report, &unsent.viewers));
        sink.send(Message::Binary(message)).await.map_err(Box::new)?;
        unsent.viewers.departures.clear();
    }
}

/// Keeps departures for the next link, if this one fails or is given up while they are being sent.
struct UnsentReport<'a> {
    state: &'a UplinkState,
    viewers: ViewerReport,
}

impl Drop for UnsentReport<'_> {
    fn drop(&mut self) {
        self.state.registry.add_departures(std::mem::take(&mut self.viewers.departures));
    }
}

fn viewer_report(state: &UplinkState, mut answer: Option<(u64, InquiryAnswer)>) -> ViewerReport {
    // Those of the edges behind this one have a name already.
    let name_edge = |viewer: &mut ListedViewer| {
        viewer.edge.get_or_insert_with(|| state.name.clone());
    };
    let mut departures = state.registry.take_departures(DEPARTURES_PER_REPORT_MAX);
    departures.iter_mut().map(|departure| &mut departure.viewer).for_each(name_edge);
    answer.iter_mut().flat_map(|(_, answer)| &mut answer.viewers).for_each(name_edge);
    ViewerReport { departures, answer }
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
