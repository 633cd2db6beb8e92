//! Continues a stream from another upstream, without a repeated frame or a jump in time.
//!
//! Each upstream has a timeline of its own, and begins with its newest key frame. If that is one of
//! the two that viewers got last, it tells the offset between the timelines, and the frames that
//! they already have are dropped. Any other key frame follows directly on their latest frame,
//! because players stall at a gap. But an upstream that begins with a still older key frame is
//! waking from a freeze, and its frames are dropped until it has caught up.

use std::{
    collections::VecDeque,
    hash::{DefaultHasher, Hasher as _},
};

use bytes::Bytes;
use live_core::{
    gop_cache::NewUnits,
    media::{Frame, Time, Unit},
};
use proto::media::MediaKind;

/// The length of the frame before a cut, in microseconds: a 25th of a second.
const FRAME_US: u64 = 40_000;
/// Key frames that are recognised later: those of half an hour, if one comes every two seconds.
const DIGESTS_MAX: usize = 1_024;

/// Puts the frames of successive upstreams on one timeline.
#[derive(Debug, Default)]
pub struct Splicer {
    /// One moment on the upstream's timeline, and on ours; `None` before its first frame.
    anchor: Option<(Time, Time)>,
    /// The latest key frame of the video and the one before, each with our time for it.
    key_frames: [Option<(Bytes, Time)>; 2],
    /// The latest key frame was like one of the two before it, as those of a still picture are.
    is_still: bool,
    /// Of the key frames that were passed on, the latest first.
    digests: VecDeque<u64>,
    /// The latest key frame was like some earlier one, as those of a file in a loop are.
    is_looping: bool,
    upstream: Lag,
    /// Our time for the last picture to be shown, which with B-frames is not the latest one.
    shown_until: Time,
    video: Track,
    audio: Track,
    opus: Track,
}

/// Whether an upstream is far behind the viewers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Lag {
    /// It is not, or is not waited for.
    #[default]
    Ignored,
    /// It has sent no frame yet.
    Unknown,
    /// Its latest key frame is an old one.
    Behind,
    /// So it was, but its time is up: audio goes on, and video at the next key frame.
    Overdue,
}

#[derive(Debug, Default)]
struct Track {
    /// Our time for its latest frame.
    latest: Option<Time>,
    /// The upstream has sent nothing later than that yet.
    is_repeating: bool,
}

impl Splicer {
    /// What follows comes from a new connection.
    pub fn reconnect(&mut self) {
        self.anchor = None;
        self.upstream = if self.is_looping { Lag::Ignored } else { Lag::Unknown };
        for track in [&mut self.video, &mut self.audio, &mut self.opus] {
            track.is_repeating = track.latest.is_some();
        }
    }

    /// The upstream has had its time to catch up. If its key frames still look old, the stream
    /// itself repeats them.
    pub const fn stop_waiting(&mut self) {
        self.upstream = match self.upstream {
            Lag::Behind | Lag::Overdue => Lag::Overdue,
            Lag::Ignored | Lag::Unknown => Lag::Ignored,
        };
    }

    /// Moves frames to our timeline, and removes those that were passed on before.
    pub fn splice(&mut self, NewUnits { units, opus }: &mut NewUnits) {
        units.retain_mut(|unit| match unit {
            Unit::Frame(frame) => self.admit(frame),
            Unit::Data(_) => !self.is_repeating(),
            Unit::Video(_) | Unit::Audio(_) => true,
        });
        opus.retain_mut(|frame| self.anchor.is_some_and(|anchor| self.opus.admit(frame, anchor)));
    }

    fn admit(&mut self, frame: &mut Frame) -> bool {
        if self.is_stale(frame) {
            return false;
        }
        let anchor = self.anchor.unwrap_or_else(|| (frame.dts, self.time_of_first(frame)));
        self.anchor = Some(anchor);
        if frame.kind == MediaKind::Audio {
            return self.audio.admit(frame, anchor);
        }

        if !self.video.admit(frame, anchor) {
            return false;
        }
        self.shown_until = self.shown_until.max(frame.pts);
        if frame.keyframe {
            self.is_still = self.key_frames.iter().flatten().any(|(data, _)| *data == frame.data);
            let [latest, _] = std::mem::take(&mut self.key_frames);
            self.key_frames = [Some((frame.data.clone(), frame.dts)), latest];

            let digest = digest(frame);
            self.is_looping = self.digests.contains(&digest);
            self.digests.truncate(DIGESTS_MAX - 1);
            self.digests.push_front(digest);
        }
        true
    }

    /// Whether a frame of a new upstream is from before the last two key frames.
    fn is_stale(&mut self, frame: &Frame) -> bool {
        let is_video = frame.kind == MediaKind::Video;
        let is_key = is_video && frame.keyframe;
        self.upstream = match self.upstream {
            Lag::Unknown | Lag::Behind if is_key && self.is_old(frame) => Lag::Behind,
            lag @ (Lag::Behind | Lag::Overdue) if !is_key => lag,
            Lag::Ignored | Lag::Unknown | Lag::Behind | Lag::Overdue => Lag::Ignored,
        };
        self.upstream == Lag::Behind || (self.upstream == Lag::Overdue && is_video)
    }

    fn is_old(&self, key_frame: &Frame) -> bool {
        let digest = digest(key_frame);
        let age = self.digests.iter().position(|known| *known == digest);
        age.is_some_and(|age| age >= self.key_frames.len())
    }

    fn time_of_first(&self, frame: &Frame) -> Time {
        // In a still picture, one like the key frame before is most likely the next.
        let mut known = self.key_frames.iter().flatten().take(if self.is_still { 1 } else { 2 });
        if let Some((_, at)) = known.find(|(data, _)| frame.keyframe && *data == frame.data) {
            return *at;
        }

        let Some(latest) = self.video.latest.max(self.audio.latest) else { return frame.dts };
        let shown_next = self.shown_until.0.saturating_sub(frame.pts.since(frame.dts));
        Time(latest.0.max(shown_next).saturating_add(FRAME_US))
    }

    /// Whether no track has got beyond what was passed on before.
    fn is_repeating(&self) -> bool {
        let tracks = [&self.video, &self.audio];
        tracks.iter().any(|track| track.is_repeating)
            && tracks.iter().all(|track| track.is_repeating || track.latest.is_none())
    }
}

fn digest(frame: &Frame) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(&frame.data);
    hasher.finish()
}

impl Track {
    fn admit(&mut self, frame: &mut Frame, (theirs, ours): (Time, Time)) -> bool {
        let moved = |at: Time| Time(at.0.saturating_add(ours.0).saturating_sub(theirs.0));
        frame.dts = moved(frame.dts);
        frame.pts = moved(frame.pts);

        self.is_repeating &= Some(frame.dts) <= self.latest;
        if !self.is_repeating {
            self.latest = Some(frame.dts);
        }
        !self.is_repeating
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Splices units written as `NAME@MILLISECONDS`. A name begins with `K` for a key frame, `p`
    /// for another picture, and `a` for audio. A name without a time is a cue point.
    fn splice(splicer: &mut Splicer, script: &'static str) -> String {
        let parse = |word: &'static str| {
            let Some((name, ms)) = word.split_once('@') else { return Unit::Data(word.into()) };
            let kind = if name.starts_with('a') { MediaKind::Audio } else { MediaKind::Video };
            let dts = Time::from_ms(ms.parse().unwrap());
            let keyframe = !name.starts_with('p');
            Unit::Frame(Frame { kind, dts, pts: dts, keyframe, data: name.into() })
        };
        let show = |unit: &Unit| match unit {
            Unit::Frame(frame) => format!("{}@{}", frame.data.escape_ascii(), frame.pts.as_ms()),
            Unit::Data(name) => name.escape_ascii().to_string(),
            other => panic!("{other:?}"),
        };

        let mut fresh = NewUnits { units: script.split(' ').map(parse).collect(), opus: vec![] };
        splicer.splice(&mut fresh);
        fresh.units.iter().map(show).collect::<Vec<_>>().join(" ")
    }

    fn interrupted_after(script: &'static str) -> Splicer {
        let mut splicer = Splicer::default();
        assert_eq!(splice(&mut splicer, script), script);
        splicer.reconnect();
        splicer
    }

    #[test]
    fn the_same_key_frame_continues_with_the_first_missing_frame() {
        let mut splicer = interrupted_after("K1@5000 a1@4990 cue1 p1@5040 a2@5010");

        assert_eq!(splice(&mut splicer, "K1@10 a1@0 cue1"), "");
        assert_eq!(splice(&mut splicer, "p1@50 a2@20 a3@40 cue2 p2@90"), "a3@5030 cue2 p2@5080");

        splicer.reconnect();
        assert_eq!(splice(&mut splicer, "K1@9000 p1@9040 p2@9080 p3@9120"), "p3@5120");
    }

    #[test]
    fn another_key_frame_follows_without_a_gap() {
        let mut splicer = interrupted_after("K1@0 p1@40 a1@60");

        assert_eq!(splice(&mut splicer, "K2@7000 a8@6900 a9@7010 p9@7040"), "K2@100 a9@110 p9@140");
    }

    #[test]
    fn an_upstream_that_is_a_key_frame_behind_repeats_nothing() {
        let mut splicer = interrupted_after("K1@0 p1@40 K2@80");

        assert_eq!(splice(&mut splicer, "K1@500 p1@540 K2@580 p2@620"), "p2@120");
    }

    #[test]
    fn an_upstream_that_wakes_from_a_freeze_repeats_nothing() {
        let mut splicer = interrupted_after("K1@0 K2@40 K3@80 K4@120 p4@160");
        assert_eq!(splice(&mut splicer, "K1@500 a1@500 cue p1@520 K2@540"), "");
        assert_eq!(splice(&mut splicer, "K4@580 p4@620 p5@660"), "p5@200");

        splicer.reconnect();
        assert_eq!(splice(&mut splicer, "K1@0 p1@40 K9@80"), "K9@240");
    }

    #[test]
    fn a_stream_that_repeats_itself_is_waited_for_only_once() {
        let mut splicer = interrupted_after("K1@0 K2@40 K3@80 K4@120");
        assert_eq!(splice(&mut splicer, "K1@160"), "");
        splicer.stop_waiting();
        assert_eq!(splice(&mut splicer, "p1@180 a1@180 K2@200"), "a1@160 K2@180");

        splicer.reconnect();
        assert_eq!(splice(&mut splicer, "K3@0"), "K3@220");
    }

    #[test]
    fn the_alternating_key_frames_of_a_still_picture_are_not_taken_for_old_ones() {
        let mut splicer = interrupted_after("K0@0 K1@40 K0@80");

        assert_eq!(splice(&mut splicer, "K1@500"), "K1@120");
    }

    #[test]
    fn audio_alone_goes_on_with_its_cue_points() {
        let mut splicer = interrupted_after("a1@0 a2@20");

        assert_eq!(splice(&mut splicer, "a7@0 cue a8@20"), "a7@60 cue a8@80");
    }
}
