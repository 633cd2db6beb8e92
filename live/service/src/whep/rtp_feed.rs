//! RTP feed of one stream for WHEP viewers: frames from the stream registry, packets to a media
//! thread.

use std::{sync::Arc, time::Duration};

use live_origin::{
    registry::{FaultStage, FrameReader},
    supervisor::TranscoderFault,
};
use proto::{
    id::{ShardId, StreamName, TrackKey},
    media::{MediaKind, Source},
};
use sfu_shard::api::{ShardCommand, TrackSpec};
use tokio::{
    sync::watch,
    time::{Instant, timeout},
};

use super::WhepInner;
use crate::live_to_rtp::{self, RtpSource, State};

/// A feed without viewers is kept this long, to survive page reloads.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// Its video is transcoded this long after the last viewer who asked for that.
const TRANSCODER_IDLE_MAX: Duration = Duration::from_secs(2);
/// The parameter of a viewer who would rather play by another protocol than have video transcoded.
const NO_TRANSCODING: &str = "transcode=false";

/// A track of a feed.
#[derive(Debug)]
pub(super) struct Track {
    pub(super) key: TrackKey,
    pub(super) name: &'static str,
    pub(super) spec: TrackSpec,
}

/// What viewers know of a feed.
#[derive(Debug)]
pub(super) struct RtpFeed {
    pub(super) stream: StreamName,
    /// The media thread that it goes to first.
    pub(super) home: ShardId,
    pub(super) video: Track,
    pub(super) audio: Track,
    /// Its receivers are the viewers for whom video is transcoded if it needs to be.
    pub(super) state: watch::Sender<State>,
    /// Its receivers are the other viewers.
    untranscoded_state: watch::Sender<State>,
}

impl RtpFeed {
    pub(super) fn new(stream: StreamName, shared: &WhepInner) -> Self {
        let track = |kind, source, name| {
            let spec = TrackSpec {
                kind,
                source,
                encodings: Vec::new(),
                disable_red: true,
                is_encrypted: false,
                muted: false,
                disable_dtx: false,
                stereo: kind == MediaKind::Audio,
            };
            Track { key: TrackKey(shared.take_id()), name, spec }
        };
        let video = track(MediaKind::Video, Source::Camera, "pictures");
        let audio = track(MediaKind::Audio, Source::Microphone, "sound");
        let home = shared.shard_of(video.key.0);
        let state = watch::Sender::new(State::Starting);
        let untranscoded_state = watch::Sender::new(State::Starting);
        Self { stream, home, video, audio, state, untranscoded_state }
    }

    /// The state for a viewer whose URL has this query. The viewer counts until it is dropped.
    pub(super) fn subscribe(&self, query: &str) -> watch::Receiver<State> {
        if query.split('&').any(|parameter| parameter == NO_TRANSCODING) {
            self.untranscoded_state.subscribe()
        } else {
            self.state.subscribe()
        }
    }

    pub(super) fn has_viewers(&self) -> bool {
        self.state.receiver_count() + self.untranscoded_state.receiver_count() > 0
    }
}

/// Moves one stream.
pub(super) struct FeedTask {
    shared: Arc<WhepInner>,
    feed: Arc<RtpFeed>,
    packets: RtpSource,
    /// When it last had a viewer for whom video is transcoded.
    wanted_at: Instant,
    /// Why a viewer's video was last not transcoded.
    reported: Option<TranscoderFault>,
}

impl FeedTask {
    pub(super) fn new(shared: Arc<WhepInner>, feed: Arc<RtpFeed>) -> Self {
        let packets = RtpSource::for_whep(feed.stream.clone(), &shared.transcoders);
        Self { shared, feed, packets, wanted_at: Instant::now(), reported: None }
    }

    /// Runs until the stream ends, or has had no viewers for a while.
    pub(super) async fn run(mut self, mut follower: FrameReader) {
        let (feed, shared) = (Arc::clone(&self.feed), Arc::clone(&self.shared));
        for track in [&feed.video, &feed.audio] {
            shared.send_command(
                feed.home,
                ShardCommand::InjectTrack { track: track.key, spec: track.spec.clone() },
            );
        }
        tracing::info!(stream = %feed.stream, "first WHEP viewer of a stream");
        // What was before the first viewer came only tells how the stream is coded.
        let mut is_past = true;
        let mut alone_since = None;
        loop {
            self.decide_transcoding();
            // A stream that hangs must not keep a transcoder that nobody watches.
            let Ok(fresh) = timeout(TRANSCODER_IDLE_MAX, self.packets.next(&mut follower)).await
            else {
                self.tell_state();
                continue;
            };
            let Some(fresh) = fresh else { break };
            let now = Instant::now();
            let [video, audio] = self.packets.take(&fresh, now.into_std());
            self.tell_state();
            if !std::mem::take(&mut is_past) {
                let video = live_to_rtp::feed(feed.video.key, video);
                for command in video.chain(live_to_rtp::feed(feed.audio.key, audio)) {
                    shared.send_command(feed.home, command);
                }
            }
            if feed.has_viewers() {
                alone_since = None;
            } else if now - *alone_since.get_or_insert(now) >= IDLE_MAX
                && shared.leave(&feed, false)
            {
                break;
            }
        }
        shared.leave(&feed, true);
        feed.state.send_replace(State::Ended);
        feed.untranscoded_state.send_replace(State::Ended);
        // Only the lack of a mixer outlasts the viewers.
        self.report(self.reported.filter(|fault| *fault == TranscoderFault::NoProgram));
        for track in [&feed.video, &feed.audio] {
            shared.send_command(feed.home, ShardCommand::Unpublish { track: track.key });
        }
        tracing::info!(stream = %feed.stream, "WHEP feed of a stream stopped");
    }

    fn decide_transcoding(&mut self) {
        let has_viewers = self.feed.state.receiver_count() > 0;
        if has_viewers {
            self.wanted_at = Instant::now();
        }
        let lingers =
            self.packets.is_video_transcoded() && self.wanted_at.elapsed() < TRANSCODER_IDLE_MAX;
        self.packets.want_transcoding(has_viewers || lingers);
    }

    fn tell_state(&mut self) {
        let state = self.packets.state();
        // Video that is merely unusual is live without its transcoder, but may be shown wrongly.
        if let Some(fault) = self.packets.video_fault() {
            self.report(Some(fault));
        } else if matches!(state, State::Live { .. }) {
            self.report(None);
        }

        update(&self.feed.state, state);
        update(&self.feed.untranscoded_state, self.packets.untranscoded_state());
    }

    /// Sets the stream's fault, if it has changed.
    fn report(&mut self, fault: Option<TranscoderFault>) {
        if std::mem::replace(&mut self.reported, fault) != fault {
            let reason =
                fault.map(|fault| format!("the video is not transcoded for WebRTC: {fault}"));
            self.shared.registry.set_fault(&self.feed.stream, FaultStage::Whep, reason);
        }
    }
}

fn update(sender: &watch::Sender<State>, state: State) {
    sender.send_if_modified(|old| {
        let is_other = *old != state;
        *old = state;
        is_other
    });
}
