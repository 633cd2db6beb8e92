//! Ingest normalisation: makes any publisher's units satisfy the invariants of [`crate::media`].
//!
//! Audio and video share one [`Timeline`], even if the publisher's clocks jump or have different
//! origins. Each frame of video has a picture. A configuration is complete and is emitted with the
//! first frame that needs it, so no reader waits for a track that was announced but never starts,
//! or has stopped. Parameter sets that only change details make a new configuration at key frames
//! alone.

mod access_unit;
mod config;
mod fault;
mod set_tracker;
mod wrapping;

use std::{collections::VecDeque, sync::Arc, time::Duration};

use proto::{media::MediaKind, time::Instant};

pub use self::fault::IngestFault;
pub(crate) use self::wrapping::TimestampUnwrapper;
use self::{access_unit::AccessUnitJoiner, fault::RecentFault, set_tracker::SetTracker};
use crate::{
    media::{AudioConfig, Frame, Time, Unit, VideoConfig},
    nal::NalCodec,
    parameter_sets::is_interchangeable,
    timeline::Timeline,
};

/// A stream begins without a kind that was announced if no frame of it comes for this long, in
/// microseconds. Encoders send audio and video of one moment up to so far apart; longer delays
/// viewers of a stream whose camera or microphone is off.
const ANNOUNCED_US_MAX: u64 = 3_000_000;
/// Frames that wait for the other kind, and their bytes.
const HELD_MAX: usize = 2_048;
const HELD_BYTES_MAX: usize = 16 * 1024 * 1024;
/// A kind has stopped when the other one went on for this long without it, in microseconds, and for
/// twice as long as it usually pauses.
const STOPPED_US: u64 = 5_000_000;
/// Frames may come without their configuration for this long before that is a fault. A relay that
/// begins within a GOP has the parameter sets only at the next key frame.
const UNCONFIGURED_FOR_MAX: Duration = Duration::from_secs(5);

/// Output of [`Ingest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IngestEvent {
    /// The next piece of the stream.
    Unit(Unit),
    /// A track has stopped. If it resumes, its configuration is emitted again.
    Stopped(MediaKind),
}

/// Normalises the units of one publisher.
#[derive(Debug)]
pub struct Ingest {
    timeline: Timeline,
    audio: TrackState,
    video: TrackState,
    sets: Option<SetTracker>,
    access_units: AccessUnitJoiner,
    /// What came before the stream could begin.
    held: Vec<(Instant, Unit)>,
    has_begun: bool,
    fault: RecentFault,
    out: VecDeque<IngestEvent>,
}

/// State of the audio or the video track.
#[derive(Debug, Default)]
struct TrackState {
    /// A frame is expected: its configuration came, or was announced.
    is_announced: bool,
    config: Option<Unit>,
    /// The configuration was passed on, and holds.
    is_config_sent: bool,
    /// When the first frame was dropped for lack of a configuration.
    unconfigured_since: Option<Instant>,
    has_come: bool,
    /// Its last frame, and how long after the one before.
    last: Option<Time>,
    pause_us: u64,
    /// How far the whole stream was then.
    stream_was: Time,
}

impl Ingest {
    /// For a publisher whose first frame is at `begins` of the stream's time.
    #[must_use]
    pub fn new(begins: Time) -> Self {
        Self {
            timeline: Timeline::new(begins),
            audio: TrackState::default(),
            video: TrackState::default(),
            sets: None,
            access_units: AccessUnitJoiner::default(),
            held: Vec::new(),
            has_begun: false,
            fault: RecentFault::default(),
            out: VecDeque::new(),
        }
    }

    /// Puts the first frame, which has not come yet, at another time.
    pub(crate) fn begin_at(&mut self, begins: Time) {
        self.timeline = Timeline::new(begins);
    }

    /// Takes a unit that came `now`; [`Self::poll`] says what follows.
    pub fn push(&mut self, now: Instant, unit: Unit) {
        self.fault.expire(now);
        match unit {
            Unit::Video(config) => self.configure_video(config),
            Unit::Audio(config) => {
                let config = (!config.record.is_empty()).then_some(Unit::Audio(config));
                self.configure(MediaKind::Audio, config);
            }
            Unit::Frame(frame) => self.push_frame(now, frame),
            Unit::Data(_) if self.held.is_empty() => self.out.push_back(IngestEvent::Unit(unit)),
            Unit::Data(_) => self.held.push((now, unit)),
        }
    }

    /// The publisher says that the timestamps of a track are about to change.
    pub const fn mark_discontinuity(&mut self, kind: MediaKind) {
        self.timeline.mark(kind);
    }

    /// What comes next.
    pub fn poll(&mut self) -> Option<IngestEvent> {
        self.out.pop_front()
    }

    /// End of input: flushes buffered units.
    pub fn finish(&mut self) {
        if !self.held.is_empty() {
            self.begin();
        }
    }

    /// How the publisher says that video and audio are coded.
    pub(crate) const fn configs(&self) -> (Option<&Arc<VideoConfig>>, Option<&Arc<AudioConfig>>) {
        let video =
            if let Some(Unit::Video(config)) = &self.video.config { Some(config) } else { None };
        let audio =
            if let Some(Unit::Audio(config)) = &self.audio.config { Some(config) } else { None };
        (video, audio)
    }

    /// What was recently wrong with the frames. Only [`Self::push`] ends a fault.
    pub(crate) fn fault(&self) -> Option<IngestFault> {
        self.fault.current()
    }

    /// The stream's timeline, for frames that are beside it.
    pub(crate) const fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    fn configure_video(&mut self, config: Arc<VideoConfig>) {
        self.access_units.set_codec(config.codec);
        if !config::is_known(&config) {
            // The parameter sets may come in the frames alone.
            if self.sets.as_ref().map(SetTracker::codec) != NalCodec::of(config.codec) {
                self.sets = SetTracker::of(&config);
            }
            return self.configure(MediaKind::Video, None);
        }

        let config = config::completed(config);
        let goes_on = self.configs().0.is_some_and(|known| is_interchangeable(known, &config));
        match &mut self.sets {
            Some(sets) if goes_on => sets.merge(config),
            Some(_) | None => {
                self.sets = SetTracker::of(&config);
                self.configure(MediaKind::Video, Some(Unit::Video(config)));
            }
        }
    }

    /// Learns how a kind is coded; `None`: it will be said later.
    fn configure(&mut self, kind: MediaKind, config: Option<Unit>) {
        let lane = self.lane(kind);
        lane.is_announced = true;
        // Publishers repeat themselves.
        if config.is_none() || lane.config == config {
            return;
        }
        if lane.has_come {
            // What waits is coded as before.
            self.finish();
        }
        let lane = self.lane(kind);
        (lane.config, lane.is_config_sent) = (config, false);
    }

    fn push_frame(&mut self, now: Instant, mut frame: Frame) {
        if frame.kind == MediaKind::Video {
            self.track_sets(&mut frame);
            if let Err(fault) = self.access_units.handle_frame(&mut frame) {
                self.fault.record(now, fault);
            }
        }
        if frame.data.is_empty() {
            return;
        }

        let lane = self.lane(frame.kind);
        if lane.config.is_none() {
            let since = *lane.unconfigured_since.get_or_insert(now);
            if now.since(since) >= UNCONFIGURED_FOR_MAX {
                self.fault.record(now, IngestFault::NoConfig(frame.kind));
            }
            return;
        }

        lane.has_come = true;
        if self.has_begun {
            return self.pass(now, frame);
        }
        self.held.push((now, Unit::Frame(frame)));
        if self.can_begin(now) {
            self.begin();
        }
    }

    /// Lets a key frame's parameter sets become the configuration: some encoders say a new size
    /// only there.
    fn track_sets(&mut self, frame: &mut Frame) {
        let Some(sets) = &mut self.sets else { return };
        if self.has_begun && !self.video.is_config_sent {
            sets.on_config_repeated();
        }
        let current =
            if let Some(Unit::Video(config)) = &self.video.config { Some(config) } else { None };
        if let Some(config) = sets.handle_frame(frame, current) {
            self.configure(MediaKind::Video, Some(Unit::Video(config)));
        }
    }

    /// Whether every kind that was announced has come, or has had its time.
    fn can_begin(&self, now: Instant) -> bool {
        let is_there = |lane: &TrackState| lane.has_come || !lane.is_announced;
        if is_there(&self.audio) && is_there(&self.video) {
            return true;
        }
        let Some((came_at, first)) = self.held.first() else { return false };
        let time = |unit: &Unit| if let Unit::Frame(frame) = unit { frame.dts } else { Time(0) };
        let last = self.held.last().map(|(_, unit)| time(unit)).unwrap_or_default();
        let waited = Duration::from_micros(last.since(time(first))).max(now.since(*came_at));
        let bytes = self.held.iter().map(|(_, unit)| size(unit)).sum::<usize>();
        waited >= Duration::from_micros(ANNOUNCED_US_MAX)
            || self.held.len() >= HELD_MAX
            || bytes >= HELD_BYTES_MAX
    }

    /// Emits the configurations and flushes buffered units.
    fn begin(&mut self) {
        self.has_begun = true;
        let mut held = std::mem::take(&mut self.held);
        move_first_video_forward(&mut held);
        let times = held.iter().filter_map(|(_, unit)| match unit {
            Unit::Frame(frame) => Some(frame.dts),
            Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => None,
        });
        self.timeline.begin(times);
        for kind in [MediaKind::Video, MediaKind::Audio] {
            if self.lane(kind).has_come {
                self.emit_config(kind);
                // Its first frame is among those that waited.
                self.lane(kind).stream_was = self.timeline.latest();
            }
        }
        for (came_at, unit) in held {
            match unit {
                Unit::Frame(frame) => self.pass(came_at, frame),
                other => self.out.push_back(IngestEvent::Unit(other)),
            }
        }
    }

    /// Emits a track's configuration unless it was already sent.
    fn emit_config(&mut self, kind: MediaKind) {
        let lane = self.lane(kind);
        if !std::mem::replace(&mut lane.is_config_sent, true) {
            let config = lane.config.clone().map(IngestEvent::Unit);
            self.out.extend(config);
        }
    }

    fn pass(&mut self, now: Instant, mut frame: Frame) {
        self.timeline.retime_frame(now, &mut frame);
        if self.timeline.is_out_of_sync(frame.kind) {
            self.fault.record(now, IngestFault::TimestampsWentBack(frame.kind));
        }

        let stream_is = self.timeline.latest();
        let other = match frame.kind {
            MediaKind::Audio => MediaKind::Video,
            MediaKind::Video => MediaKind::Audio,
        };
        if self.lane(other).has_stopped(stream_is) {
            self.lane(other).is_config_sent = false;
            self.out.push_back(IngestEvent::Stopped(other));
        }
        self.emit_config(frame.kind);
        self.lane(frame.kind).on_frame(frame.dts, stream_is);
        self.out.push_back(IngestEvent::Unit(Unit::Frame(frame)));
    }

    const fn lane(&mut self, kind: MediaKind) -> &mut TrackState {
        match kind {
            MediaKind::Audio => &mut self.audio,
            MediaKind::Video => &mut self.video,
        }
    }
}

impl TrackState {
    fn on_frame(&mut self, at: Time, stream_is: Time) {
        self.pause_us = self.last.map_or(0, |last| at.since(last));
        (self.last, self.stream_was) = (Some(at), stream_is);
    }

    /// Whether nothing of it has come while the stream went on up to here.
    fn has_stopped(&self, stream_is: Time) -> bool {
        let silent_us = stream_is.since(self.stream_was);
        self.is_config_sent && silent_us > STOPPED_US.max(self.pause_us.saturating_mul(2))
    }
}

/// Puts the first frame of video before audio that came sooner but is later. Viewers and pushes
/// begin at a key frame, and would miss that audio.
fn move_first_video_forward(held: &mut [(Instant, Unit)]) -> Option<()> {
    let frames = held.iter().enumerate().filter_map(|(index, (_, unit))| match unit {
        Unit::Frame(frame) => Some((index, frame)),
        Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => None,
    });
    let (from, video) = frames.clone().find(|(_, frame)| frame.kind == MediaKind::Video)?;
    // Audio that is further ahead has a clock of its own.
    let is_later = |frame: &Frame| (1..=ANNOUNCED_US_MAX).contains(&frame.dts.since(video.dts));
    let (to, _) = frames.take_while(|(index, _)| *index < from).find(|(_, it)| is_later(it))?;
    held.get_mut(to..=from)?.rotate_right(1);
    Some(())
}

fn size(unit: &Unit) -> usize {
    match unit {
        Unit::Frame(frame) => frame.data.len(),
        Unit::Data(values) => values.len(),
        Unit::Video(_) | Unit::Audio(_) => 0,
    }
}

#[cfg(test)]
mod tests;
