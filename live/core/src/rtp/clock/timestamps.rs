//! The timestamps of frames, for streams and files: the sender's own, plus an offset.
//!
//! Unlike playout times, they do not follow the delay of the path. Audio keeps its offset, because
//! any change of it is heard. Video is moved to where the sender's reports put it beside the audio.
//! Arrival only says where a track begins, and stands in for reports that never come.

use proto::media::{MediaKind, RtpTime};

use super::{CLOCK_JUMP, CLOCK_MAX, media_time::ClockRate, signed};
use crate::worker_protocol::{Packet, SenderClock};

/// RTP time has started anew if it goes back by more than this, in microseconds. Less may be frames
/// that are shown in another order.
const BACK_MAX: i64 = 500_000;

/// So it has if a packet is this much quicker than any before it, or if audio comes out of a
/// pause this far behind the others.
const LEAP_MIN: i64 = 3_000_000;

/// Reports that differ by more than this tell of a clock that stood or was set, and not of drift.
/// Video that is off by more is put right quickly.
const STEP_MIN: i64 = 100_000;

/// Video stays where it is unless it is off by more than this: by reports, which are rounded, and
/// by arrival, which includes the time for encoding.
const TOLERANCE_BY_REPORT: i64 = 15_000;
const TOLERANCE_BY_ARRIVAL: i64 = 60_000;

/// Offsets are kept within this, so that sums of them have room whatever a sender says.
const OFFSET_MAX: i64 = 4 * CLOCK_MAX;

/// What the tracks of one sender share of their timeline. All times are in microseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct SharedTimeline {
    /// The latest frame of any track.
    latest: Option<Stamped>,
    /// From the sender's wall clock to the timeline.
    wall_offset: Option<i64>,
    /// Counts how often the sender's wall clock was set. Reports of two epochs do not compare.
    epoch: u32,
    /// From arrival to the timeline, by the quickest audio packet and by the latest.
    audio_leads: Option<[i64; 2]>,
}

#[derive(Clone, Copy, Debug)]
struct Stamped {
    timestamp: i64,
    arrived: i64,
}

impl SharedTimeline {
    /// The timeline of another sender, which goes on from this one.
    pub(super) fn continued(&self) -> Self {
        Self { latest: self.latest, ..Self::default() }
    }

    /// The timestamp of a frame that has had the same delay as the latest one.
    fn expected(&self, arrived: i64) -> i64 {
        self.latest.map_or(arrived, |latest| latest.timestamp + arrived - latest.arrived)
    }
}

/// Gives the packets of one encoding their timestamps.
#[derive(Clone, Debug)]
pub(in crate::rtp) struct Timestamper {
    kind: MediaKind,
    rate: ClockRate,
    newest: Option<NewestFrame>,
    /// From media time to the timeline, and what that is moving towards.
    offset: i64,
    target: i64,
    /// From media time to arrival, by the quickest frame.
    transit_min: i64,
    /// The last report that was read, believed or not.
    read: Option<SenderClock>,
    report: Option<Report>,
}

#[derive(Clone, Copy, Debug)]
struct NewestFrame {
    rtp_time: RtpTime,
    ticks: i64,
    media: i64,
    arrived: i64,
}

/// What a believed sender report says.
#[derive(Clone, Copy, Debug)]
struct Report {
    /// The sender's wall clock at media time 0.
    zero: i64,
    epoch: u32,
}

impl Timestamper {
    pub(super) const fn new(kind: MediaKind) -> Self {
        Self {
            kind,
            rate: ClockRate::of(kind),
            newest: None,
            offset: 0,
            target: 0,
            transit_min: 0,
            read: None,
            report: None,
        }
    }

    /// The timestamp of a packet. `is_newest`: no packet with a higher number has come.
    pub(super) fn stamp(
        &mut self,
        timeline: &mut SharedTimeline,
        packet: &Packet,
        is_newest: bool,
    ) -> i64 {
        if let Some(newest) = self.newest.filter(|newest| newest.rtp_time == packet.time) {
            return newest.media + self.offset;
        }
        let arrived = signed(packet.arrived_us);
        let known = self.newest.map(|newest| (newest.ticks, newest.arrived));
        let ticks = self.rate.extend(known, packet.time, arrived);
        let media = self.rate.us(ticks);
        let frame = NewestFrame { rtp_time: packet.time, ticks, media, arrived };

        match self.newest {
            None => self.begin(timeline, frame, packet),
            // Padding has any time.
            Some(_) if !is_newest || packet.payload.is_empty() => return media + self.offset,
            Some(before) if self.has_restarted(timeline, before, frame) => {
                // The report that the packet carries may be of the former RTP time.
                self.read = packet.sender_clock;
                self.report = None;
                let expected = timeline.expected(arrived).max(before.media + self.offset);
                self.anchor(expected - media, frame);
            }
            Some(before) if media < before.media => return media + self.offset,
            Some(before) => {
                self.transit_min = self.transit_min.min(arrived - media);
                self.read_report(timeline, frame, packet);
                if self.kind == MediaKind::Video {
                    self.aim(timeline, frame);
                    self.slew(media - before.media);
                }
            }
        }
        self.share(timeline, frame)
    }

    /// Places the first frame: by its report if another track has one too, and else by its arrival.
    fn begin(&mut self, timeline: &mut SharedTimeline, frame: NewestFrame, packet: &Packet) {
        self.read_report(timeline, frame, packet);
        let by_arrival = timeline.expected(frame.arrived) - frame.media;
        let by_report = self.zero(timeline).zip(timeline.wall_offset).map(|(zero, to)| zero + to);
        let by_report = by_report.filter(|offset| (offset - by_arrival).abs() <= CLOCK_JUMP);
        self.anchor(by_report.unwrap_or(by_arrival), frame);
    }

    fn anchor(&mut self, offset: i64, frame: NewestFrame) {
        self.offset = offset.clamp(-OFFSET_MAX, OFFSET_MAX);
        self.target = self.offset;
        self.transit_min = frame.arrived - frame.media;
    }

    /// Whether RTP time does not go on from the frame `before`. No delay of the path looks like
    /// that: it makes no packet quicker, and holds up audio no longer than video. Video alone may
    /// wait for any time, in the pacer of its sender.
    fn has_restarted(
        &self,
        timeline: &SharedTimeline,
        before: NewestFrame,
        frame: NewestFrame,
    ) -> bool {
        let transit = frame.arrived - frame.media;
        let has_stood = transit - (before.arrived - before.media) > LEAP_MIN;
        let behind = timeline.latest.map_or(0, |it| it.timestamp - (frame.media + self.offset));
        before.media - frame.media > BACK_MAX
            || self.transit_min - transit > LEAP_MIN
            || (self.kind == MediaKind::Audio && has_stood && behind > LEAP_MIN)
    }

    /// Reads the packet's report if it is new.
    fn read_report(&mut self, timeline: &mut SharedTimeline, frame: NewestFrame, packet: &Packet) {
        let Some(clock) = packet.sender_clock.filter(|it| self.read != Some(*it)) else { return };
        self.read = Some(clock);
        let Some(zero) = self.rate.wall_at_zero(clock, frame.ticks) else { return };

        let step = self.report.map_or(0, |before| zero - before.zero);
        let late = frame.arrived - frame.media - self.transit_min;
        if step > STEP_MIN && step - late <= STEP_MIN {
            // RTP time stood still while nothing was captured. That pause is part of the stream.
            self.anchor(self.offset + step, frame);
        } else if step.abs() > STEP_MIN {
            timeline.epoch = timeline.epoch.wrapping_add(1);
            timeline.wall_offset = None;
        }
        self.report = Some(Report { zero, epoch: timeline.epoch });
    }

    /// The sender's wall clock at media time 0, if that clock was not set since the report.
    fn zero(&self, timeline: &SharedTimeline) -> Option<i64> {
        self.report.filter(|report| report.epoch == timeline.epoch).map(|report| report.zero)
    }

    /// Finds the offset with which video is in sync.
    fn aim(&mut self, timeline: &SharedTimeline, frame: NewestFrame) {
        let (wanted, tolerance) = match (self.zero(timeline), timeline.wall_offset) {
            (Some(zero), Some(wall_offset)) => (zero + wall_offset, TOLERANCE_BY_REPORT),
            _ if self.report.is_some() => return,
            _ => {
                // The quickest frames may be of different times, and the latest may have been
                // held up. So video moves only as far as both ask for.
                let Some([quickest_lead, latest_lead]) = timeline.audio_leads else { return };
                let by_quickest = self.transit_min + quickest_lead;
                let by_latest = frame.arrived - frame.media + latest_lead;
                let low = by_quickest.min(by_latest);
                let high = by_quickest.max(by_latest);
                (self.target.clamp(low, high), TOLERANCE_BY_ARRIVAL)
            }
        };
        if (wanted - self.target).abs() > tolerance && (wanted - self.offset).abs() <= CLOCK_JUMP {
            self.target = wanted.clamp(-OFFSET_MAX, OFFSET_MAX);
        }
    }

    /// Moves the offset towards its target, for a frame that is `interval` after the one before.
    fn slew(&mut self, interval: i64) {
        let error = self.target - self.offset;
        self.offset += if error > STEP_MIN {
            error
        } else if error < -STEP_MIN {
            // Time cannot go back, so the video runs twice as fast until it has caught up.
            error.max(-interval / 2)
        } else {
            error.clamp(-interval / 10, interval / 10)
        };
    }

    /// Tells the sender's other tracks where the newest frame is, and returns its timestamp.
    fn share(&mut self, timeline: &mut SharedTimeline, frame: NewestFrame) -> i64 {
        let timestamp = (frame.media + self.offset).clamp(-CLOCK_MAX, CLOCK_MAX);
        self.newest = Some(frame);
        timeline.latest = Some(Stamped { timestamp, arrived: frame.arrived });

        let is_audio = self.kind == MediaKind::Audio;
        if is_audio {
            let leads = [self.offset - self.transit_min, timestamp - frame.arrived];
            timeline.audio_leads = Some(leads);
        }
        if let Some(zero) = self.zero(timeline)
            && (is_audio || timeline.wall_offset.is_none())
        {
            timeline.wall_offset = Some(self.target - zero);
        }
        timestamp
    }
}
