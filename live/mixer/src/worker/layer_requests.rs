//! Simulcast layer requests to the node, for each video track.

use std::{collections::BTreeMap, time::Duration};

use live_core::worker_protocol::FromMixer;
use proto::{id::TrackKey, media::Quality, time::Instant};

use super::video_input::VideoInput;
use crate::pipe::NodeSender;

/// After this long a larger encoding is given up though the smaller one has not begun: it may only
/// begin then.
const LOWER_AFTER: Duration = Duration::from_secs(1);

/// The wanted layers, and those last requested from the node.
#[derive(Default)]
pub(crate) struct LayerRequests {
    wanted: BTreeMap<TrackKey, Quality>,
    reported: BTreeMap<TrackKey, RequestedLayer>,
}

struct RequestedLayer {
    quality: Quality,
    /// Since when less is wanted.
    too_much_since: Option<Instant>,
}

impl LayerRequests {
    /// Takes what the scene needs.
    pub(crate) fn want(&mut self, wanted: BTreeMap<TrackKey, Quality>) {
        self.wanted = wanted;
    }

    /// Sends changed requests to the node. A smaller encoding is first waited for, so that no tile
    /// freezes.
    pub(crate) fn send_changes(
        &mut self,
        now: Instant,
        cameras: &BTreeMap<TrackKey, VideoInput>,
        out: &NodeSender,
    ) {
        let offer = |track, quality_max| out.try_send(FromMixer::View { track, quality_max });
        self.reported.retain(|track, _| self.wanted.contains_key(track) || !offer(*track, None));
        for (track, quality) in &self.wanted {
            let is_news = match self.reported.get_mut(track) {
                None => true,
                Some(reported) if *quality >= reported.quality => {
                    reported.too_much_since = None;
                    *quality > reported.quality
                }
                Some(reported) => {
                    let since = *reported.too_much_since.get_or_insert(now);
                    let comes = cameras.get(track).and_then(VideoInput::quality);
                    comes.is_some_and(|comes| comes <= *quality) || now.since(since) >= LOWER_AFTER
                }
            };
            if is_news && offer(*track, Some(*quality)) {
                self.reported
                    .insert(*track, RequestedLayer { quality: *quality, too_much_since: None });
            }
        }
    }
}
