//! Rules over the times and sizes of packets. Nothing is decoded for them.

use std::ops::Range;

use media_model::inspection::Severity;

use crate::inspect::{
    Tracks,
    catalogue::Kind,
    episodes::{Episodes, Evidence, Verdict},
};

/// Rates are measured over this many seconds.
const WINDOW_S: f64 = 2.0;
/// A step this many times the usual one leaves packets out.
const GAP_FACTOR: f64 = 2.5;
/// Reordering delays a frame by at most this many others (ITU-T H.264, A.3.1).
const REORDERED_MAX: f64 = 16.0;
/// Tracks may be this many seconds apart without one of them missing.
const LACK_S_MIN: f64 = 1.0;
/// Containers round times to milliseconds at worst.
const ROUNDING_S: f64 = 0.001_5;
/// Times that differ by less are the same.
const SAME_S: f64 = 0.000_000_5;
/// The faults that come in bursts.
const BURSTS: [Kind; 15] = [
    Kind::ParameterSetsChanged,
    Kind::TimestampFallback,
    Kind::DtsJitter,
    Kind::PtsJitter,
    Kind::AACDurationDeviation,
    Kind::AudioDroppingFrames,
    Kind::VideoDroppingFrames,
    Kind::AVTimestampInterleave,
    Kind::PtsLessThanDts,
    Kind::FpsJitter,
    Kind::VideoFirstFrameNotIdr,
    Kind::VideoBitrateOutofRange,
    Kind::AudioBitrateOutofRange,
    Kind::VideoDuplicatedFrame,
    Kind::AudioDuplicatedFrame,
];

/// A coded frame of the video or the audio that is inspected.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Packet {
    /// Video, or audio.
    pub is_video: bool,
    /// The decoding time, in seconds.
    pub dts: f64,
    /// The presentation time, in seconds.
    pub pts: f64,
    /// Its size.
    pub bytes: u32,
    /// Whether decoding can begin here.
    pub is_key: bool,
    /// Whether it follows another configuration of its decoder.
    pub has_new_parameters: bool,
}

/// The faults of one kind of track.
struct Names {
    dropped: Kind,
    duplicated: Kind,
    lacking: Kind,
    recovered: Kind,
    bitrate: Kind,
}

const VIDEO: Names = Names {
    dropped: Kind::VideoDroppingFrames,
    duplicated: Kind::VideoDuplicatedFrame,
    lacking: Kind::VideoStreamLack,
    recovered: Kind::LackVideoRecover,
    bitrate: Kind::VideoBitrateOutofRange,
};
const AUDIO: Names = Names {
    dropped: Kind::AudioDroppingFrames,
    duplicated: Kind::AudioDuplicatedFrame,
    lacking: Kind::AudioStreamLack,
    recovered: Kind::LackAudioRecover,
    bitrate: Kind::AudioBitrateOutofRange,
};

#[derive(Debug, Default)]
struct Track {
    /// On a time line that never goes back.
    last: Option<Packet>,
    /// What is added to its times for that.
    shift: f64,
    /// The usual step between two packets, once there was one.
    step: Option<f64>,
    /// The last jump of its times.
    jump: Option<Range<f64>>,
    window: Window,
    /// The packets a second in the last window without a gap.
    rate: Option<f64>,
}

#[derive(Debug, Default)]
struct Window {
    start: f64,
    packets: f64,
    bytes: f64,
    has_gap: bool,
}

#[derive(Debug, Default)]
pub(crate) struct PacketRules {
    video: Track,
    audio: Track,
    /// The time of the first packet.
    start: Option<f64>,
}

impl PacketRules {
    /// The time of the latest packet.
    pub(crate) fn now(&self) -> f64 {
        let latest = [self.video.last, self.audio.last].into_iter().flatten();
        latest.map(|packet| packet.dts).fold(0.0, f64::max)
    }

    pub(crate) fn judge(&mut self, packet: Packet, tracks: &Tracks, episodes: &mut Episodes) {
        let start = *self.start.get_or_insert(packet.dts);
        let (track, other, names) = if packet.is_video {
            (&mut self.video, &self.audio, &VIDEO)
        } else {
            (&mut self.audio, &self.video, &AUDIO)
        };
        let mut packet =
            Packet { dts: packet.dts + track.shift, pts: packet.pts + track.shift, ..packet };
        if let Some(last) = track.last {
            track.judge_step(&last, &mut packet, other, names, episodes);
        } else {
            track.window.start = packet.dts;
            lacked(names, start..packet.dts, episodes);
            if packet.is_video && !packet.is_key {
                episodes.mark(Kind::VideoFirstFrameNotIdr, packet.dts..packet.dts, "");
            }
        }
        let (at, delay) = (packet.dts..packet.dts, packet.pts - packet.dts);
        let reordering = REORDERED_MAX * track.step.unwrap_or(f64::INFINITY);
        if delay < -ROUNDING_S {
            episodes.mark(Kind::PtsLessThanDts, at.clone(), format!("by {:.3} s", -delay));
        } else if delay > episodes.settings.threshold(Kind::PtsJitter) + reordering {
            episodes.mark(Kind::PtsJitter, at.clone(), format!("by {delay:.3} s"));
        }
        if packet.has_new_parameters && track.last.is_some() {
            episodes.mark(Kind::ParameterSetsChanged, at, "");
        }
        track.judge_rates(&packet, tracks, names, episodes);
        track.last = Some(packet);
    }

    /// For a live stream: reports a track that has stopped, and ends bursts.
    pub(crate) fn keep_up(&self, episodes: &mut Episodes) {
        let now = self.now();
        for (track, names) in [(&self.video, &VIDEO), (&self.audio, &AUDIO)] {
            let Some(last) = track.last else { continue };
            // After a jump of one track, the other's is still to come.
            let has_jumped = [&self.video, &self.audio]
                .iter()
                .any(|it| it.jump.as_ref().is_some_and(|jump| jump.end + 1.0 > now));
            if !has_jumped && track.is_gap(now - last.dts) {
                lacks(names, last.dts..now, episodes);
            }
        }
        BURSTS.iter().for_each(|kind| episodes.expire(*kind, now - WINDOW_S));
    }

    /// Reports the tracks that ended early, or never began.
    pub(crate) fn finish(&self, episodes: &mut Episodes) {
        let Some(start) = self.start else { return };
        let end = self.now();
        for (track, names) in [(&self.video, &VIDEO), (&self.audio, &AUDIO)] {
            match track.last {
                Some(last) if track.is_gap(end - last.dts) => lacks(names, last.dts..end, episodes),
                Some(_) => {}
                // Many videos are meant to be so.
                None => episodes.note(names.lacking, start..end, Some(Severity::Notice), ""),
            }
        }
    }
}

impl Track {
    fn is_gap(&self, step: f64) -> bool {
        self.step.is_some_and(|usual| step > GAP_FACTOR * usual)
    }

    fn has_jumped_near(&self, time: f64) -> bool {
        self.jump.as_ref().is_some_and(|jump| (jump.start - time).abs() <= 1.0)
    }

    fn judge_step(
        &mut self,
        last: &Packet,
        packet: &mut Packet,
        other: &Self,
        names: &Names,
        episodes: &mut Episodes,
    ) {
        let (step, at) = (packet.dts - last.dts, last.dts..last.dts);
        let other_at = other.last.map(|other| other.dts);
        if step < -ROUNDING_S {
            episodes.mark(Kind::TimestampFallback, at, format!("by {:.3} s", -step));
            // One stray packet must not move the time line.
            let shift = if step < -1.0 { self.step.unwrap_or_default() - step } else { 0.0 };
            (packet.dts, packet.pts) = (packet.dts + shift, packet.pts + shift);
            (self.shift, self.window.has_gap) = (self.shift + shift, true);
            return;
        }
        if step < SAME_S {
            if packet.bytes == last.bytes {
                episodes.mark(names.duplicated, at, "");
            }
            return;
        }
        if self.is_gap(step) {
            self.window.has_gap = true;
            self.judge_gap(last.dts..packet.dts, other, names, episodes);
        } else if let Some(lead) = other_at.map(|other_at| other_at - packet.dts)
            && lead > episodes.settings.threshold(Kind::AVTimestampInterleave)
            && !other.has_jumped_near(packet.dts)
        {
            episodes.mark(Kind::AVTimestampInterleave, at, format!("by {lead:.1} s"));
        }
        episodes.close(names.lacking);
        // A gap counts little, but a lasting change of the rate is followed.
        let usual = self.step.unwrap_or(step);
        self.step = Some(usual + (step.min(GAP_FACTOR * 2.0 * usual) - usual) / 8.0);
    }

    fn judge_gap(&mut self, gap: Range<f64>, other: &Self, names: &Names, episodes: &mut Episodes) {
        let (length, settings) = (gap.end - gap.start, &episodes.settings);
        let has_gone_on = other.last.is_some_and(|other| other.dts > gap.start + length / 2.0)
            && !other.has_jumped_near(gap.start);
        let detail = format!("for {length:.2} s");
        if has_gone_on && length >= settings.duration_min(names.lacking) {
            lacked(names, gap, episodes);
        } else if !has_gone_on && length >= settings.threshold(Kind::DtsJitter) {
            self.jump = Some(gap.clone());
            episodes.mark(Kind::DtsJitter, gap, detail);
        } else if length >= settings.threshold(names.dropped) {
            episodes.mark(names.dropped, gap, detail);
        }
    }

    fn judge_rates(
        &mut self,
        packet: &Packet,
        tracks: &Tracks,
        names: &Names,
        episodes: &mut Episodes,
    ) {
        let time = self.window.start..packet.dts;
        let seconds = time.end - time.start;
        if seconds >= WINDOW_S {
            let next = Window { start: packet.dts, ..Window::default() };
            let Window { packets, bytes, has_gap, .. } = std::mem::replace(&mut self.window, next);
            let (kbps, rate) = (bytes / 125.0 / seconds, (!has_gap).then_some(packets / seconds));
            if kbps > episodes.settings.threshold(names.bitrate) {
                episodes.mark(names.bitrate, time.clone(), format!("{kbps:.0} kbit/s"));
            }
            match (packet.is_video, std::mem::replace(&mut self.rate, rate), rate) {
                (true, Some(was), Some(is))
                    if change(was, is) > episodes.settings.threshold(Kind::FpsJitter) =>
                {
                    episodes.mark(Kind::FpsJitter, time, format!("from {was:.1} to {is:.1}"));
                }
                (false, _, Some(rate)) => judge_aac(time, rate, tracks, episodes),
                _ => {}
            }
        }
        self.window.packets += 1.0;
        self.window.bytes += f64::from(packet.bytes);
    }
}

/// Reports a track that is missing.
fn lacks(names: &Names, gap: Range<f64>, episodes: &mut Episodes) {
    if gap.end - gap.start >= LACK_S_MIN {
        episodes.judge(names.lacking, gap, Verdict::Holds(Evidence::certain("")));
    }
}

/// Reports a track that was missing and is back.
fn lacked(names: &Names, gap: Range<f64>, episodes: &mut Episodes) {
    lacks(names, gap.clone(), episodes);
    episodes.close(names.lacking);
    if gap.end - gap.start >= episodes.settings.duration_min(names.lacking).max(LACK_S_MIN) {
        episodes.note(names.recovered, gap.end..gap.end, None, "");
    }
}

fn judge_aac(time: Range<f64>, rate: f64, tracks: &Tracks, episodes: &mut Episodes) {
    let Some(audio) = tracks.audio.as_ref().filter(|audio| audio.codec == "aac") else { return };
    let samples = f64::from(audio.sample_rate) / rate;
    // Low delay, LC, and HE with spectral band replication.
    let deviations = [512.0, 1_024.0, 2_048.0].map(|length| change(length, samples));
    let limit = episodes.settings.threshold(Kind::AACDurationDeviation);
    if audio.sample_rate > 0 && deviations.iter().all(|deviation| *deviation > limit) {
        episodes.mark(Kind::AACDurationDeviation, time, format!("{samples:.0} samples apart"));
    }
}

/// The difference of two rates, in percent of the greater.
pub(crate) fn change(one: f64, other: f64) -> f64 {
    100.0 * (one - other).abs() / one.max(other)
}
