//! The gateway's view of an edge's streams: WHEP viewers, and nothing else.

use std::path::Path;

use futures_util::future::BoxFuture;
use live_core::url_signing::Protocol;
use live_origin::StreamRegistry;
use proto::id::StreamName;
use rooms_signal::{
    node_api::{NodeError, ViewerMessage},
    streams::{Playback, StreamClient},
};
use sfu_shard::{Events, ShardHandle};
use tokio::sync::mpsc;

use crate::{
    TranscoderLimits,
    live_to_rtp::Transcoders,
    streams::visit,
    whep::{Whep, refusal_of},
};

/// Serves the streams of an edge over WebRTC.
#[derive(Debug)]
pub struct EdgePlayback {
    registry: StreamRegistry,
    whep: Whep,
}

impl EdgePlayback {
    /// Takes over the media threads. `mixer` is the program that transcodes.
    #[must_use]
    pub fn start(
        registry: &StreamRegistry,
        mixer: Option<&Path>,
        limits: TranscoderLimits,
        shards: &[ShardHandle],
        events: Events,
    ) -> Self {
        let transcoders = Transcoders::new(mixer).with_limits(limits);
        let (whep, mut for_rooms) = Whep::start(registry.clone(), transcoders, shards, events);

        // An edge has no rooms, but a full queue would hold up the events of viewers.
        tokio::spawn(async move { while for_rooms.recv().await.is_some() {} });
        Self { registry: registry.clone(), whep }
    }
}

impl Playback for EdgePlayback {
    fn admits(&self, stream: &StreamName, watcher: &StreamClient<'_>) -> bool {
        self.registry.check(&visit(Protocol::Whep, stream, watcher)).is_ok()
    }

    fn watch<'a>(
        &'a self,
        stream: &'a StreamName,
        who: &'a StreamClient<'a>,
    ) -> BoxFuture<'a, Result<mpsc::Sender<ViewerMessage>, NodeError>> {
        Box::pin(async move {
            let seat = self.registry.watch(&visit(Protocol::Whep, stream, who)).await;
            self.whep.watch(seat.map_err(refusal_of)?, who.query)
        })
    }
}
