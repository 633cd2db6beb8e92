//! What a node measures, and the figures that follow from it.

use serde::{Deserialize, Serialize};

/// A node's metrics at one moment.
#[derive(Clone, Copy, Debug, Default)]
pub struct Reading {
    /// How things stand.
    pub gauges: Gauges,
    /// What has happened since the process started.
    pub counters: Counters,
}

/// Values that stand for a moment. Of a longer time, the highest is kept.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Gauges {
    /// Participants of calls on this node.
    pub participants: f64,
    /// Viewers of streams on this node.
    pub viewers: f64,
    /// Chat and signalling sockets.
    pub connections: f64,
    /// Resident memory.
    pub memory_bytes: f64,
    /// How full the disk under the data folder is, from 0 to 100.
    pub disk_percent: f64,
    /// Entries that are committed, and not applied here.
    pub changes_behind: f64,
}

/// Values that only rise. Of a longer time, the whole rise is kept.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Counters {
    /// Requests to join a call that were refused.
    pub joins_failed: f64,
    /// Sessions that came back after their signalling broke.
    pub reconnects: f64,
    /// Packets from publishers.
    pub packets_received: f64,
    /// Publishers' packets that never arrived.
    pub packets_lost: f64,
    /// The sum of the round-trip times to clients.
    pub round_trip_seconds: f64,
    /// Their number.
    pub round_trips: f64,
    /// Bytes of WebRTC datagrams that were sent.
    pub sent_bytes: f64,
    /// Chat messages of the whole cluster.
    pub messages: f64,
    /// User and system CPU time.
    pub cpu_seconds: f64,
    /// The sum of the times from proposing a command to applying it.
    pub write_seconds: f64,
    /// Their number.
    pub writes: f64,
    /// Syncs of the write-ahead log.
    pub log_syncs: f64,
}

/// What a node measured in one stretch of time.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Sample {
    /// The end of the stretch, in seconds since the Unix epoch.
    pub(super) at_s: u64,
    /// How much of it was measured.
    seconds: f64,
    gauges: Gauges,
    counters: Counters,
}

impl Sample {
    /// What happened between two readings of one process, which lie `seconds` apart.
    #[must_use]
    pub(crate) fn between(before: &Reading, now: &Reading, seconds: f64, at_s: u64) -> Self {
        let counters = now.counters.zip(&before.counters, |now, before| (now - before).max(0.0));
        Self { at_s, seconds, gauges: now.gauges, counters }
    }

    /// Takes in a later sample.
    pub(super) fn absorb(&mut self, later: &Self) {
        self.at_s = later.at_s;
        self.seconds += later.seconds;
        self.gauges = self.gauges.highest(&later.gauges);
        self.counters = self.counters.zip(&later.counters, |one, other| one + other);
    }

    /// Each figure by its name in the API; `None` where there was nothing to measure.
    pub(super) fn figures(&self) -> [(&'static str, Option<f64>); 15] {
        let Self { seconds, gauges, counters, .. } = *self;
        let ratio = |part: f64, whole: f64| (whole > 0.0).then(|| part / whole);
        let packets = counters.packets_received + counters.packets_lost;

        [
            ("participants", Some(gauges.participants)),
            ("viewers", Some(gauges.viewers)),
            ("connections", Some(gauges.connections)),
            ("memoryBytes", Some(gauges.memory_bytes)),
            ("diskPercent", Some(gauges.disk_percent)),
            ("changesBehind", Some(gauges.changes_behind)),
            ("failedJoinsPerMinute", ratio(counters.joins_failed * 60.0, seconds)),
            ("reconnectsPerMinute", ratio(counters.reconnects * 60.0, seconds)),
            ("messagesPerMinute", ratio(counters.messages * 60.0, seconds)),
            ("lossPercent", ratio(counters.packets_lost * 100.0, packets)),
            ("roundTripMs", ratio(counters.round_trip_seconds * 1_000.0, counters.round_trips)),
            ("sentBitsPerSecond", ratio(counters.sent_bytes * 8.0, seconds)),
            ("cpuPercent", ratio(counters.cpu_seconds * 100.0, seconds)),
            ("writeMs", ratio(counters.write_seconds * 1_000.0, counters.writes)),
            ("logSyncsPerSecond", ratio(counters.log_syncs, seconds)),
        ]
    }
}

impl Gauges {
    fn highest(&self, other: &Self) -> Self {
        Self {
            participants: self.participants.max(other.participants),
            viewers: self.viewers.max(other.viewers),
            connections: self.connections.max(other.connections),
            memory_bytes: self.memory_bytes.max(other.memory_bytes),
            disk_percent: self.disk_percent.max(other.disk_percent),
            changes_behind: self.changes_behind.max(other.changes_behind),
        }
    }
}

impl Counters {
    fn zip(&self, other: &Self, join: fn(f64, f64) -> f64) -> Self {
        Self {
            joins_failed: join(self.joins_failed, other.joins_failed),
            reconnects: join(self.reconnects, other.reconnects),
            packets_received: join(self.packets_received, other.packets_received),
            packets_lost: join(self.packets_lost, other.packets_lost),
            round_trip_seconds: join(self.round_trip_seconds, other.round_trip_seconds),
            round_trips: join(self.round_trips, other.round_trips),
            sent_bytes: join(self.sent_bytes, other.sent_bytes),
            messages: join(self.messages, other.messages),
            cpu_seconds: join(self.cpu_seconds, other.cpu_seconds),
            write_seconds: join(self.write_seconds, other.write_seconds),
            writes: join(self.writes, other.writes),
            log_syncs: join(self.log_syncs, other.log_syncs),
        }
    }
}
