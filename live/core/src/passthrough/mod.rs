//! Passthrough egress: one participant's RTP tracks as a stream, without transcoding.
//!
//! A [`PassthroughEgress`] speaks the mixer's worker protocol, so the same supervisor runs both. It
//! costs almost nothing and needs no separate process.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use proto::{
    egress::{EgressSpec, Layout, PassthroughSource},
    id::{Identity, TrackKey},
    media::{MediaKind, Quality, Source, TrackInfo},
    time::Instant,
};

use crate::{
    media::{Time, Unit},
    rtp::{Receiver, ReceiverEvent, SenderClocks, opus_config},
    worker_protocol::{FromMixer, Packet, ToMixer},
};

/// Audio waits this long for the first video frame: a stream that starts without video has a
/// discontinuity when it arrives.
const FIRST_VIDEO_TIMEOUT: Duration = Duration::from_secs(3);

/// Forwards one participant's tracks.
#[derive(Debug, Default)]
pub struct PassthroughEgress {
    wanted: Option<(Identity, PassthroughSource)>,
    /// A new viewer waits for a key frame, and senders make none by themselves.
    keyframe_every: Duration,
    tracks: BTreeMap<TrackKey, TrackInfo>,
    clocks: SenderClocks,
    video: TrackInput,
    audio: TrackInput,
    out: VecDeque<FromMixer>,
}

/// The audio or the video input.
#[derive(Debug, Default)]
struct TrackInput {
    track: Option<(TrackKey, Receiver)>,
    /// The time of the last frame: that of another track does not go behind it.
    last: Time,
    /// When the last key frame came, or was asked for.
    renewed: Time,
    /// Nothing of the track has come yet; then it is not waited for any more.
    awaited_until: Option<Instant>,
}

impl PassthroughEgress {
    /// Takes a message; [`PassthroughEgress::poll`] says what follows.
    pub fn handle(&mut self, now: Instant, message: &ToMixer) {
        match message {
            ToMixer::Spec(spec) => {
                self.keyframe_every = spec.video.unwrap_or_default().keyframe_every;
                let wanted = wanted(spec);
                if self.wanted.as_ref().map(|(who, _)| who) != wanted.as_ref().map(|(who, _)| who) {
                    self.clocks = self.clocks.for_next_sender();
                }
                self.wanted = wanted;
                self.choose(now);
            }
            ToMixer::Track(info) => {
                let is_new = self.tracks.insert(info.track, info.clone()).is_none();
                self.choose(now);
                if is_new && info.kind == MediaKind::Video {
                    self.view(info.track);
                }
            }
            ToMixer::TrackEnded { track } => {
                self.tracks.remove(track);
                self.choose(now);
            }
            ToMixer::Rtp(packet) => self.take(now, packet),
            // Tracks carry their owner's identity and end with the owner.
            ToMixer::Member { .. }
            | ToMixer::Left { .. }
            | ToMixer::Image { .. }
            | ToMixer::Opus { .. }
            | ToMixer::Channel { .. }
            | ToMixer::Roles(_)
            | ToMixer::Board { .. }
            | ToMixer::Stop => {}
        }
    }

    /// What the stream has next; `None`: nothing before [`PassthroughEgress::next_at`].
    pub fn poll(&mut self, now: Instant) -> Option<FromMixer> {
        if self.out.is_empty() {
            self.video.pull(now, self.keyframe_every, &mut self.out);
            let mut heard = VecDeque::new();
            self.audio.pull(now, self.keyframe_every, &mut heard);
            if self.video.awaited_until.is_none_or(|until| now >= until) {
                self.out.append(&mut heard);
            }
        }
        self.out.pop_front()
    }

    /// When to poll again if no message comes before.
    #[must_use]
    pub fn next_at(&self) -> Option<Instant> {
        let sides = [&self.video, &self.audio].into_iter();
        sides.filter_map(|side| side.track.as_ref()?.1.next_at()).min()
    }

    fn take(&mut self, now: Instant, packet: &Packet) {
        let clocks = &mut self.clocks;
        for side in [&mut self.video, &mut self.audio] {
            if let Some((track, receiver)) = &mut side.track
                && *track == packet.track
            {
                receiver.push(now, clocks, packet);
            }
        }
    }

    /// Finds the tracks that are wanted among those that there are.
    fn choose(&mut self, now: Instant) {
        let found = |source: Source| {
            let (who, _) = self.wanted.as_ref()?;
            let mut tracks = self.tracks.values();
            tracks.find(|info| info.identity == *who && info.source == source).map(|i| i.track)
        };
        let sources = self.wanted.as_ref().map(|(_, passthrough)| sources(*passthrough));
        let (video, audio) = sources.unwrap_or_default();
        let (video, audio) = (video.and_then(found), audio.and_then(found));
        if self.video.follow(video) {
            self.video.awaited_until = video.map(|_| now + FIRST_VIDEO_TIMEOUT);
            // Whatever is not asked for is not sent here.
            let video_tracks = self.tracks.values().filter(|info| info.kind == MediaKind::Video);
            let video_tracks: Vec<TrackKey> = video_tracks.map(|info| info.track).collect();
            video_tracks.into_iter().for_each(|track| self.view(track));
        }
        if self.audio.follow(audio) && audio.is_some() {
            // Known before any packet arrives, so that no reader starts without it.
            self.out.push_back(FromMixer::Unit(Unit::Audio(Arc::new(opus_config()))));
        }
    }

    /// Reports whether a video track is needed.
    fn view(&mut self, track: TrackKey) {
        let is_shown = self.video.track.as_ref().is_some_and(|(shown, _)| *shown == track);
        let quality_max = is_shown.then_some(Quality::High);
        self.out.push_back(FromMixer::View { track, quality_max });
    }
}

impl TrackInput {
    /// Goes on with this track. `true`: it is another one.
    fn follow(&mut self, track: Option<TrackKey>) -> bool {
        if self.track.as_ref().map(|(track, _)| *track) == track {
            return false;
        }
        self.track = track.map(|track| (track, Receiver::new()));
        true
    }

    fn pull(&mut self, now: Instant, renewed_every: Duration, out: &mut VecDeque<FromMixer>) {
        let Some((track, receiver)) = &mut self.track else { return };
        while let Some(received) = receiver.poll(now) {
            let message = match received {
                ReceiverEvent::Video { config } => Some(FromMixer::Unit(Unit::Video(config))),
                ReceiverEvent::Audio { config } => Some(FromMixer::Unit(Unit::Audio(config))),
                ReceiverEvent::Frame { mut frame, .. } => {
                    self.awaited_until = None;
                    self.last = self.last.max(frame.dts);
                    (frame.dts, frame.pts) = (self.last, self.last);
                    let age = Duration::from_micros(self.last.since(self.renewed));
                    let is_old = age >= renewed_every;
                    if frame.keyframe || is_old {
                        self.renewed = self.last;
                    }
                    if let Some(quality) = receiver.quality().filter(|_| is_old && !frame.keyframe)
                    {
                        out.push_back(FromMixer::Keyframe { track: *track, quality });
                    }
                    Some(FromMixer::Unit(Unit::Frame(frame)))
                }
                ReceiverEvent::NeedKeyframe { quality } => {
                    Some(FromMixer::Keyframe { track: *track, quality })
                }
                // Players conceal it.
                ReceiverEvent::Lost { .. } => None,
            };
            out.extend(message);
        }
    }
}

fn wanted(spec: &EgressSpec) -> Option<(Identity, PassthroughSource)> {
    match &spec.layout {
        Layout::Single { identity: Some(who) } => Some((who.clone(), spec.passthrough?)),
        Layout::Single { identity: None }
        | Layout::Grid
        | Layout::Speaker
        | Layout::Screen
        | Layout::Custom(_) => None,
    }
}

/// The selected video and audio sources.
const fn sources(passthrough: PassthroughSource) -> (Option<Source>, Option<Source>) {
    let (video, audio) = match passthrough.source {
        Source::Unknown | Source::Camera => (Source::Camera, Source::Microphone),
        Source::ScreenShare => (Source::ScreenShare, Source::ScreenShareAudio),
        Source::Microphone | Source::ScreenShareAudio => return (None, Some(passthrough.source)),
    };
    (Some(video), if passthrough.alone { None } else { Some(audio) })
}

#[cfg(test)]
mod tests;
