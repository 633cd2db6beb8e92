//! The handlers' view of an edge's streams: WHEP viewers, and nothing else.

use std::path::Path;

use live_origin::StreamRegistry;
use platform_runtime::spawn;
use sfu_shard::{Events, ShardHandle};

use crate::{TranscoderLimits, live_to_rtp::Transcoders, stream_api::Playback, whep::Whep};

/// Serves an edge's streams over WebRTC. `mixer` is the program that transcodes.
#[must_use]
pub fn start_playback(
    registry: &StreamRegistry,
    mixer: Option<&Path>,
    limits: TranscoderLimits,
    shards: &[ShardHandle],
    events: Events,
) -> Box<dyn Playback> {
    let transcoders = Transcoders::new(mixer).with_limits(limits);
    let (whep, mut for_rooms) = Whep::start(registry.clone(), transcoders, shards, events);

    // An edge has no rooms, but a full queue would hold up the events of viewers.
    spawn::task(async move { while for_rooms.recv().await.is_some() {} });
    Box::new(whep)
}
