//! WHEP viewer: a peer that receives one feed's tracks until its queue is dropped.

use std::{sync::Arc, time::Duration};

use live_origin::registry;
use proto::{
    error::ErrorCode,
    id::{PeerId, ShardId},
    ingress::IngressFault,
    media::Codec,
};
use rooms_signal::node_api::{NodeError, Reply, ViewerMessage};
use sfu_shard::api::{Pc, PeerConfig, PeerMode, ShardCommand, ShardEvent, TrackNames};
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep_until, timeout},
};

use super::{WhepInner, refusal_of, rtp_feed::RtpFeed};
use crate::live_to_rtp::State;

/// What streams are sent in.
const CODECS: [Codec; 3] = [Codec::H264, Codec::Vp8, Codec::Opus];
/// A stream says within this time how it is coded: key frames of those that just began are further
/// apart only in theory.
const KNOWN_WITHIN: Duration = Duration::from_secs(5);
/// A viewer connects within this time, and may come back within it when its path is lost: by
/// another network, or out of a tunnel.
pub(super) const AWAY_MAX: Duration = Duration::from_secs(30);

/// One WHEP viewer.
pub(super) struct Viewer {
    shared: Arc<WhepInner>,
    peer: PeerId,
    shard: ShardId,
    feed: Arc<RtpFeed>,
    state: watch::Receiver<State>,
    /// The number of the latest offer; 0: there was none.
    request: u32,
    waiting: Option<Reply<String>>,
    /// Whether it has asked for video, and for audio, that the stream lacked then.
    lacks: (bool, bool),
}

/// Whether an event concerns a viewer.
pub(super) const fn is_of_use(event: &ShardEvent) -> bool {
    matches!(
        event,
        ShardEvent::Answer { .. }
            | ShardEvent::Refused { .. }
            | ShardEvent::Connected { .. }
            | ShardEvent::Disconnected { .. }
            | ShardEvent::Failed { .. }
    )
}

impl Viewer {
    pub(super) fn new(
        shared: Arc<WhepInner>,
        peer: PeerId,
        feed: Arc<RtpFeed>,
        state: watch::Receiver<State>,
    ) -> Self {
        let shard = shared.shard_of(peer.0);
        Self { shared, peer, shard, feed, state, request: 0, waiting: None, lacks: (false, false) }
    }

    /// Serves it until its client, its connection or the stream ends, or it loses its seat.
    pub(super) async fn run(
        mut self,
        seat: registry::Viewer,
        mut messages: mpsc::Receiver<ViewerMessage>,
        mut events: mpsc::Receiver<ShardEvent>,
    ) {
        // A viewer that never connects times out too, to free its slot.
        let mut away_until = Some(Instant::now() + AWAY_MAX);
        let mut may_change = true;
        let mut evicted = std::pin::pin!(seat.evicted());
        loop {
            let until = away_until.unwrap_or_else(Instant::now);
            tokio::select! {
                message = messages.recv() => match message {
                    None => break,
                    Some(ViewerMessage::Offer { sdp, reply }) => self.on_offer(sdp, reply).await,
                    Some(ViewerMessage::Candidate { candidate }) => {
                        let (peer, pc) = (self.peer, Pc::Publisher);
                        let command = ShardCommand::Candidate { peer, pc, candidate };
                        self.shared.send_command(self.shard, command);
                    }
                },
                Some(event) = events.recv() => match event {
                    ShardEvent::Answer { request, sdp, .. } => self.answer(request, Ok(sdp)),
                    ShardEvent::Refused { request: Some(request), error, .. } => {
                        self.answer(request, Err(NodeError::new(error.code(), error)));
                    }
                    ShardEvent::Connected { .. } => away_until = None,
                    ShardEvent::Disconnected { .. } => away_until = Some(Instant::now() + AWAY_MAX),
                    ShardEvent::Failed { .. } => break,
                    _ => {}
                },
                changed = self.state.changed(), if may_change => {
                    let is_live = !matches!(*self.state.borrow(), State::Ended | State::Unsupported(_));
                    may_change = changed.is_ok() && is_live;
                    // A viewer without an answer yet gets the reason when it sends its offer.
                    if (!may_change || self.misses_a_track()) && self.request > 0 {
                        break;
                    }
                }
                () = sleep_until(until), if away_until.is_some() => break,
                () = &mut evicted => break,
            }
        }
        self.shared.viewers.lock().remove(&self.peer);
        if self.request > 0 {
            self.shared.send_command(self.shard, ShardCommand::Close { peer: self.peer });
        }
        tracing::debug!(peer = %self.peer, stream = %self.feed.stream, "WHEP viewer left");
    }

    /// Whether the stream has gained a track that it has asked for. WHEP lets no server make an
    /// offer, so only the end of its session tells the player to connect again.
    fn misses_a_track(&self) -> bool {
        let State::Live { video, audio } = *self.state.borrow() else { return false };
        (video && self.lacks.0) || (audio && self.lacks.1)
    }

    async fn on_offer(&mut self, sdp: String, reply: Reply<String>) {
        if self.request == 0
            && let Err(refusal) = self.open(&sdp).await
        {
            let _ = reply.send(Err(refusal));
            return;
        }
        self.request += 1;
        self.waiting = Some(reply);
        let (peer, request) = (self.peer, self.request);
        if !self.shared.send_command(
            self.shard,
            ShardCommand::Offer { peer, request, sdp, codecs: Vec::new() },
        ) {
            self.answer(request, Err(refusal_of(registry::StreamError::Full)));
        }
    }

    /// Opens the peer, and has it receive what the stream has.
    async fn open(&mut self, offer: &str) -> Result<(), NodeError> {
        let known = self.state.wait_for(|state| !matches!(state, State::Starting));
        let state = match timeout(KNOWN_WITHIN, known).await {
            Ok(Ok(state)) => state.clone(),
            Ok(Err(_)) => State::Ended,
            Err(_) => State::Starting,
        };
        let (has_video, audio) = match state {
            State::Live { video, audio } => (video, audio),
            State::Unsupported(fault) => return Err(unfit(why(fault))),
            State::Starting => {
                return Err(unfit("the stream has no playable media yet"));
            }
            State::Ended => return Err(refusal_of(registry::StreamError::Ended)),
        };
        let asks_for = |section: &str| offer.lines().any(|line| line.starts_with(section));
        self.lacks = (!has_video && asks_for("m=video "), !audio && asks_for("m=audio "));

        let (peer, home) = (self.peer, self.feed.home);
        let config = PeerConfig { mode: PeerMode::Single, codecs: CODECS.to_vec(), data: false };
        self.shared.send_command(self.shard, ShardCommand::Open { peer, config });
        let tracks = [(&self.feed.video, has_video), (&self.feed.audio, audio)];
        for (track, _) in tracks.into_iter().filter(|(_, is_there)| *is_there) {
            let msid = TrackNames { stream: "live".into(), track: track.name.into() };
            let (track, spec) = (track.key, track.spec.clone());
            self.shared.send_command(
                self.shard,
                ShardCommand::Subscribe { peer, track, home, spec, msid, codec: None },
            );
        }
        metrics::counter!("stoa_live_webrtc_viewers_total").increment(1);
        Ok(())
    }

    fn answer(&mut self, request: u32, answer: Result<String, NodeError>) {
        if request == self.request
            && let Some(reply) = self.waiting.take()
        {
            // A client that hung up does not want it any more.
            let _ = reply.send(answer);
        }
    }
}

fn unfit(why: &str) -> NodeError {
    NodeError::new(ErrorCode::UnsupportedRequest, why)
}

/// Why a stream cannot be watched over WebRTC, for those who cannot change it.
const fn why(fault: IngressFault) -> &'static str {
    match fault {
        IngressFault::Codec => {
            "the stream's video is neither H.264 nor VP8 with square pixels and 8 bits of 4:2:0, and is not transcoded: play it by FLV or HLS"
        }
        IngressFault::Reordered => {
            "the stream has B-frames, which WebRTC does not support, and is not transcoded: switch them off in the encoder, or play it by FLV or HLS"
        }
        IngressFault::Audio
        | IngressFault::Room
        | IngressFault::Source
        | IngressFault::SourceFormat
        | IngressFault::AccessEnded => {
            "the stream has only AAC audio, and there is no stoa-mixer to transcode it"
        }
    }
}
