//! Media statistics: plain sums, so that threads and seconds can be added up.

use std::time::Duration;

use crate::{histogram::Histogram, report::float};

/// Datagrams.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    pub(crate) packets: u64,
    pub(crate) bytes: u64,
}

/// What was there of what should have been.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeliveryCount {
    pub(crate) due: u64,
    pub(crate) there: u64,
}

/// Video playout, over all viewers and cameras.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct VideoStats {
    /// Frames of each encoding of this generator, the smallest first.
    pub(crate) layers: [u64; 3],
    /// Frames of others.
    pub(crate) foreign: u64,
    /// Time during which a camera was watched.
    pub(crate) watched: Duration,
    /// The frozen part of that time.
    pub(crate) frozen: Duration,
    pub(crate) freezes: u64,
    /// Cameras that were watched, once for each viewer.
    pub(crate) views: u64,
    /// Of these, how many froze.
    pub(crate) frozen_views: u64,
}

/// How long things took.
#[derive(Clone, Debug, Default)]
pub(crate) struct Latencies {
    /// From setting out until media may flow.
    pub(crate) join: Histogram,
    /// From setting out until the first frame.
    pub(crate) first_frame: Histogram,
    /// From sending a frame until it was completely received.
    pub(crate) frame: Histogram,
    pub(crate) audio: Histogram,
    pub(crate) message: Histogram,
    /// From asking for a larger encoding until its first frame.
    pub(crate) switch_up: Histogram,
    /// The same for the smallest encoding.
    pub(crate) switch_down: Histogram,
}

/// Participants in rooms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ParticipantCounts {
    pub(crate) came: u64,
    pub(crate) went: u64,
    /// Of those who went, whose connection broke.
    pub(crate) lost: u64,
}

/// The generator's own load.
#[derive(Clone, Debug, Default)]
pub(crate) struct GeneratorStats {
    /// How late it did what was due, and how long what came may have waited for it.
    pub(crate) late: Histogram,
    /// Processor time of its media threads.
    pub(crate) worked: Duration,
    /// Time during which they could have worked but no processor was free.
    pub(crate) queued: Duration,
    /// Video and audio that it never sent, and datagrams that the kernel did not take.
    pub(crate) unsent: u64,
}

/// Everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stats {
    pub(crate) participants: ParticipantCounts,
    pub(crate) sent: Traffic,
    pub(crate) received: Traffic,
    /// Packets of media, each counted once however often it was sent.
    pub(crate) media: DeliveryCount,
    /// Of these, how many came after later ones: overtaken, or retransmitted.
    pub(crate) overtaken: u64,
    /// Bytes of received RTP payloads, without headers and padding.
    pub(crate) payload_bytes: u64,
    /// Audio packets that were there when they had to be played.
    pub(crate) audio: DeliveryCount,
    pub(crate) video: VideoStats,
    pub(crate) latencies: Latencies,
    pub(crate) generator: GeneratorStats,
    /// Chat messages that were written.
    pub(crate) written: u64,
}

impl Traffic {
    /// Counts a datagram.
    pub(crate) fn count(&mut self, bytes: usize) {
        self.packets += 1;
        self.bytes += bytes as u64;
    }

    /// Megabits in a second, when this is what came in so much time.
    pub(crate) fn mbit_per_s(self, time: Duration) -> f64 {
        float(self.bytes) * 8.0 / 1e6 / time.as_secs_f64().max(1e-3)
    }
}

impl DeliveryCount {
    /// Adds another one.
    pub(crate) const fn add(&mut self, other: Self) {
        self.due += other.due;
        self.there += other.there;
    }

    /// The part that was missing, from 0 to 1. What comes late may make up for earlier losses, but
    /// never for more than there were.
    pub(crate) fn missing(self) -> f64 {
        float(self.due.saturating_sub(self.there)) / float(self.due.max(1))
    }
}

impl VideoStats {
    /// The part of the time during which video was frozen, from 0 to 1.
    pub(crate) fn frozen_part(&self) -> f64 {
        self.frozen.as_secs_f64() / self.watched.as_secs_f64().max(1e-3)
    }
}

impl Stats {
    /// Counts what a packet of media brought.
    pub(crate) fn count(&mut self, arrived: DeliveryCount) {
        self.media.add(arrived);
        self.overtaken += u64::from(arrived.due < arrived.there);
    }

    /// Adds another one.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.participants.came += other.participants.came;
        self.participants.went += other.participants.went;
        self.participants.lost += other.participants.lost;
        for (mine, others) in [(&mut self.sent, other.sent), (&mut self.received, other.received)] {
            mine.packets += others.packets;
            mine.bytes += others.bytes;
        }
        self.media.add(other.media);
        self.audio.add(other.audio);
        self.overtaken += other.overtaken;
        self.payload_bytes += other.payload_bytes;
        self.video.merge(&other.video);
        self.latencies.merge(&other.latencies);
        self.generator.late.merge(&other.generator.late);
        self.generator.worked += other.generator.worked;
        self.generator.queued += other.generator.queued;
        self.generator.unsent += other.generator.unsent;
        self.written += other.written;
    }
}

impl VideoStats {
    fn merge(&mut self, other: &Self) {
        for (mine, others) in self.layers.iter_mut().zip(other.layers) {
            *mine += others;
        }
        self.foreign += other.foreign;
        self.watched += other.watched;
        self.frozen += other.frozen;
        self.freezes += other.freezes;
        self.views += other.views;
        self.frozen_views += other.frozen_views;
    }
}

impl Latencies {
    fn merge(&mut self, other: &Self) {
        self.join.merge(&other.join);
        self.first_frame.merge(&other.first_frame);
        self.frame.merge(&other.frame);
        self.audio.merge(&other.audio);
        self.message.merge(&other.message);
        self.switch_up.merge(&other.switch_up);
        self.switch_down.merge(&other.switch_down);
    }
}
