//! The handlers' view of live streams.

use std::collections::BTreeMap;

use futures_util::future::BoxFuture;
use live_core::{failover::Input, url_signing::Protocol};
use live_origin::{StreamRegistry, registry::StreamInfo};
use proto::{
    id::{NodeId, StreamName},
    link_keys::LinkMaker,
};
use rooms_signal::node_api::{NodeError, ViewerMessage};
use tokio::sync::mpsc;

use crate::{
    buckets::Buckets,
    egress::TargetGuard,
    pull::Pulls,
    stream_api::{
        AdmittedViewer, BucketFolder, Origin, Playback, Signatures, Stream, StreamClient,
    },
    whep::{Whep, refusal_of, visit},
};

/// Playback URLs returned for an egress are valid for a day; the caller can request new ones.
const WATCHED_FOR_S: u64 = 86_400;

/// The stream registry, as the handlers see it.
#[derive(Debug)]
pub(crate) struct Streams {
    registry: StreamRegistry,
    whep: Whep,
    pulls: Pulls,
    pub(crate) target_guard: TargetGuard,
    buckets: Buckets,
    node: NodeId,
}

impl Streams {
    pub(crate) fn new(
        registry: StreamRegistry,
        whep: Whep,
        pulls: Pulls,
        target_guard: TargetGuard,
        buckets: Buckets,
        node: NodeId,
    ) -> Self {
        Self { registry, whep, pulls, target_guard, buckets, node }
    }

    /// A stream of this node of which nothing comes.
    fn idle(&self, name: &StreamName) -> Stream {
        let (name, faults) = (name.clone(), Vec::new());
        Stream { name, live: false, viewers: 0, node: self.node, pull: None, faults }
    }
}

impl Playback for Streams {
    fn has_application(&self, app: &str) -> bool {
        self.registry.has_application(app)
    }

    fn admits(&self, stream: &StreamName, watcher: &StreamClient<'_>) -> bool {
        self.whep.admits(stream, watcher)
    }

    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        Playback::watch(&self.whep, stream, who)
    }
}

impl Origin for Streams {
    fn sign(&self, stream: &StreamName, now_s: u64, maker: &LinkMaker) -> String {
        let query = self.registry.sign(stream, now_s + WATCHED_FOR_S, Some(maker));
        self.registry.dated(stream, &query, now_s)
    }

    fn signatures(
        &self,
        stream: &StreamName,
        since_s: u64,
        until_s: u64,
        maker: &LinkMaker,
    ) -> Signatures {
        let push = self.registry.sign_push(stream, until_s, Some(maker));
        let play = self.registry.sign(stream, until_s, Some(maker));
        Signatures { push, play: self.registry.dated(stream, &play, since_s) }
    }

    fn admit_viewer<'a>(
        &'a self,
        stream: &'a StreamName,
        watcher: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<AdmittedViewer, NodeError>> {
        Box::pin(async move {
            let request = visit(Protocol::Hls, stream, watcher);
            // Before the admission, during which the maker may end and so become unknown.
            let maker = self.registry.maker_of(&request);
            let grant = self.registry.admit_viewer(&request).await.map_err(refusal_of)?;
            Ok(AdmittedViewer {
                stream: grant.stream.unwrap_or_else(|| stream.clone()),
                lifetime: grant.lifetime,
                label: grant.viewer.map(|label| label.to_string()),
                maker,
            })
        })
    }

    fn may_own(&self, stream: &StreamName, client: &StreamClient<'_>) -> bool {
        self.registry.may_own(&visit(Protocol::Whip, stream, client))
    }

    fn refuses_target<'a>(&'a self, url: &'a str) -> BoxFuture<'a, bool> {
        Box::pin(self.target_guard.refuses(url))
    }

    fn bucket(&self, name: Option<&str>) -> Option<BucketFolder> {
        self.buckets.folder(name)
    }

    fn source_fault<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Option<&'static str>> {
        Box::pin(async { self.pulls.check_ingress_url(url).await.err() })
    }

    fn streams(&self) -> Vec<Stream> {
        let remote = self.registry.remote_streams().into_iter();
        let there = |(name, node): (StreamName, NodeId)| {
            (name.clone(), Stream { live: true, node, ..self.idle(&name) })
        };
        let mut streams: BTreeMap<StreamName, Stream> = remote.map(there).collect();
        for StreamInfo { name, live, copied, viewers, faults, .. } in self.registry.list() {
            match streams.get_mut(&name) {
                Some(stream) if copied || !live => {
                    (stream.viewers, stream.faults) = (viewers, faults);
                }
                // Its node is gone, or has it no more.
                None if copied => {}
                Some(_) | None => {
                    let stream = Stream { live, viewers, faults, ..self.idle(&name) };
                    streams.insert(name, stream);
                }
            }
        }
        for (name, holder, pull) in self.pulls.list() {
            let stream = streams.entry(name.clone()).or_insert_with(|| self.idle(&name));
            stream.node = holder.filter(|_| !stream.live).unwrap_or(stream.node);
            stream.pull = Some(pull);
        }
        streams.retain(|name, _| Input::split(name.as_str()).is_none());
        streams.into_values().collect()
    }

    fn cluster_viewers(&self, stream: &StreamName) -> [u32; 4] {
        self.registry.cluster_viewers(stream.as_str()).0
    }

    fn publish<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        Box::pin(async move { self.whep.publish(&visit(Protocol::Whip, stream, who)).await })
    }
}
