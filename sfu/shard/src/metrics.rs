//! Per-shard metrics. Written only by the shard's thread, with relaxed stores; read by any thread.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use sfu_rtp::session::Health;

/// Upper bounds of the forwarding latency buckets, in microseconds; the last bucket is open.
pub const LATENCY_BOUNDS_US: [u64; 24] = [
    25, 50, 75, 100, 150, 200, 250, 300, 400, 500, 700, 1_000, 1_400, 2_000, 3_000, 4_000, 6_000,
    8_000, 12_000, 20_000, 35_000, 60_000, 100_000, 200_000,
];

/// A monotonic counter.
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    /// Adds to the counter. Only the owning thread may call this: it is not a read-modify-write.
    pub(crate) fn add(&self, more: u64) {
        self.0.store(self.0.load(Relaxed).wrapping_add(more), Relaxed);
    }

    /// Sets the value.
    pub(crate) fn set(&self, value: u64) {
        self.0.store(value, Relaxed);
    }

    /// Reads the value.
    #[must_use]
    pub fn get(&self) -> u64 {
        self.0.load(Relaxed)
    }
}

/// Why a packet, message or event was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(usize)]
pub enum DropReason {
    /// A non-STUN datagram from an unknown address.
    UnknownSource,
    /// A STUN request for a user name fragment that is not ours or not alive.
    UnknownUfrag,
    /// A datagram that is neither STUN, DTLS, RTP nor RTCP, or is too long.
    Malformed,
    /// RTP on a media section that carries no published track.
    UnboundMid,
    /// RTP of a rid or codec that cannot be placed.
    UnknownEncoding,
    /// A packet that could not be written to a subscriber because it has no section or no common
    /// codec.
    NoSection,
    /// The socket's send buffer was full.
    SocketFull,
    /// A ring to another shard was full.
    LinkFull,
    /// The event queue was full: a lossy event was dropped.
    EventLossy,
    /// The event queue and its backlog were full: an event was lost.
    EventLost,
    /// A data message could not be queued or sent.
    Data,
    /// An early STUN request could not be kept.
    EarlyStun,
    /// An ICE-TCP connection was refused, timed out or fell behind.
    Tcp,
    /// Our maps were full.
    MapFull,
    /// A payload descriptor could not be rewritten.
    Rewrite,
    /// A tap did not take its packets in time.
    TapFull,
    /// A subscriber's pacer queue was full.
    PathFull,
    /// SRTP or SRTCP that was not sealed with the connection's keys, or could not be read.
    Unsealed,
    /// RTP that is a duplicate or older than the replay window.
    Repeated,
    /// RTP beyond what the core takes at once.
    BurstFull,
    /// Something that named a track, a subscriber or a subscription the core does not have.
    UnknownName,
    /// A subscriber's retransmission queue was full.
    RepairFull,
    /// A reliable message for a client whose queue overflowed, and which is disconnected for that.
    DataSlow,
    /// A relay packet that names no link to another node.
    RelayUnknownLink,
    /// A relay packet that fails authentication.
    RelayForged,
    /// A relay packet that came before.
    RelayReplayed,
    /// A relay packet that names a track never demanded of its node.
    RelayUnknownAlias,
    /// A data track packet that is unreadable or too long, or whose track is not known here.
    DataTrackInvalid,
    /// A data track packet for a subscriber, shard or node that is behind or not connected.
    DataTrackUndelivered,
}

impl DropReason {
    /// Every reason, in order.
    pub const ALL: [Self; 29] = [
        Self::UnknownSource,
        Self::UnknownUfrag,
        Self::Malformed,
        Self::UnboundMid,
        Self::UnknownEncoding,
        Self::NoSection,
        Self::SocketFull,
        Self::LinkFull,
        Self::EventLossy,
        Self::EventLost,
        Self::Data,
        Self::EarlyStun,
        Self::Tcp,
        Self::MapFull,
        Self::Rewrite,
        Self::TapFull,
        Self::PathFull,
        Self::Unsealed,
        Self::Repeated,
        Self::BurstFull,
        Self::UnknownName,
        Self::RepairFull,
        Self::DataSlow,
        Self::RelayUnknownLink,
        Self::RelayForged,
        Self::RelayReplayed,
        Self::RelayUnknownAlias,
        Self::DataTrackInvalid,
        Self::DataTrackUndelivered,
    ];

    /// The reason as a metric label.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::UnknownSource => "unknown_source",
            Self::UnknownUfrag => "unknown_ufrag",
            Self::Malformed => "malformed",
            Self::UnboundMid => "unbound_mid",
            Self::UnknownEncoding => "unknown_encoding",
            Self::NoSection => "no_section",
            Self::SocketFull => "socket_full",
            Self::LinkFull => "link_full",
            Self::EventLossy => "event_lossy",
            Self::EventLost => "event_lost",
            Self::Data => "data",
            Self::EarlyStun => "early_stun",
            Self::Tcp => "tcp",
            Self::MapFull => "map_full",
            Self::Rewrite => "rewrite",
            Self::TapFull => "tap_full",
            Self::PathFull => "path_full",
            Self::Unsealed => "unsealed",
            Self::Repeated => "repeated",
            Self::BurstFull => "burst_full",
            Self::UnknownName => "unknown_name",
            Self::RepairFull => "repair_full",
            Self::DataSlow => "data_slow",
            Self::RelayUnknownLink => "relay_unknown_link",
            Self::RelayForged => "relay_forged",
            Self::RelayReplayed => "relay_replayed",
            Self::RelayUnknownAlias => "relay_unknown_alias",
            Self::DataTrackInvalid => "data_track_invalid",
            Self::DataTrackUndelivered => "data_track_undelivered",
        }
    }
}

/// Packets and bytes in one direction.
#[derive(Debug, Default)]
pub struct TrafficCounters {
    /// Datagrams.
    pub packets: Counter,
    /// Bytes of UDP or TCP payload.
    pub bytes: Counter,
}

impl TrafficCounters {
    pub(crate) fn add(&self, packets: u64, bytes: u64) {
        self.packets.add(packets);
        self.bytes.add(bytes);
    }
}

/// RTP feedback seen or given by a shard.
#[derive(Debug, Default)]
pub struct Feedback {
    /// NACKs received for packets we sent.
    pub nacks_in: Counter,
    /// NACKs sent for packets we miss.
    pub nacks_out: Counter,
    /// Key frame requests received (PLI and FIR).
    pub plis_in: Counter,
    /// Key frame requests sent.
    pub plis_out: Counter,
    /// Packets of publishers that never arrived, by receiver statistics.
    pub lost: Counter,
    /// Publishers' packets recovered by retransmission.
    pub recovered_rtx: Counter,
    /// Publishers' packets recovered by RED.
    pub recovered_red: Counter,
    /// Publishers' packets recovered by FEC.
    pub recovered_fec: Counter,
    /// Sum of round trip times, in microseconds.
    pub rtt_us_sum: Counter,
    /// Number of round trip times in the sum.
    pub rtt_count: Counter,
}

impl Feedback {
    fn note(&self, health: &Health) {
        self.nacks_out.add(health.nacks.0);
        self.nacks_in.add(health.nacks.1);
        self.lost.add(health.lost);
        self.recovered_rtx.add(health.repaired.rtx);
        self.recovered_red.add(health.repaired.red);
        self.recovered_fec.add(health.repaired.fec);
        if let Some(rtt) = health.round_trip {
            self.rtt_us_sum.add(u64::try_from(rtt.as_micros()).unwrap_or(0));
            self.rtt_count.add(1);
        }
    }
}

/// All metrics of one shard.
#[derive(Debug, Default)]
pub struct ShardMetrics {
    /// Received by sockets.
    pub received: TrafficCounters,
    /// Sent by sockets.
    pub sent: TrafficCounters,
    /// RTP packets of publishers that entered the core.
    pub rtp_in: TrafficCounters,
    /// RTP packets written to subscribers.
    pub forwarded: TrafficCounters,
    /// RTP packets handed to other shards.
    pub cross_shard: TrafficCounters,
    /// RTP feedback.
    pub feedback: Feedback,
    /// Drops, by [`DropReason`].
    pub dropped: [Counter; DropReason::ALL.len()],
    /// Forwarding latency, from the return of the receiving call to the return of the sending
    /// call, in buckets of [`LATENCY_BOUNDS_US`].
    pub latency: [Counter; LATENCY_BOUNDS_US.len() + 1],
    /// Sum of forwarding latencies, in microseconds.
    pub latency_us_sum: Counter,
    /// Peers now.
    pub peers: Counter,
    /// Peers lost to a panic of str0m.
    pub panics: Counter,
    /// CPU time of the thread in user mode, in microseconds.
    pub cpu_user_us: Counter,
    /// CPU time of the thread in the kernel, in microseconds.
    pub cpu_system_us: Counter,
    /// Turns of the driver loop.
    pub turns: Counter,
    /// System calls that sent datagrams.
    pub sends: Counter,
}

impl ShardMetrics {
    /// Reads how often something was thrown away for a reason.
    #[must_use]
    pub fn dropped(&self, reason: DropReason) -> u64 {
        self.dropped.get(reason as usize).map_or(0, Counter::get)
    }

    pub(crate) fn drop_one(&self, reason: DropReason) {
        self.drop_many(reason, 1);
    }

    pub(crate) fn drop_many(&self, reason: DropReason, count: u64) {
        if let Some(counter) = self.dropped.get(reason as usize) {
            counter.add(count);
        }
    }

    /// Adds what a connection did since the last time.
    pub(crate) fn note(&self, health: &Health) {
        self.feedback.note(health);
        self.drop_many(DropReason::RepairFull, health.dropped);
    }

    /// Adds what the core left out since the last time.
    pub(crate) fn note_core(&self, stats: &sfu_core::CoreStats) {
        self.drop_many(DropReason::Repeated, stats.duplicates);
        self.drop_many(DropReason::BurstFull, stats.burst_overflows);
        self.drop_many(DropReason::UnknownName, stats.unknown);
    }

    pub(crate) fn latency(&self, us: u64, packets: u64) {
        let bucket = LATENCY_BOUNDS_US.partition_point(|bound| *bound < us);
        if let Some(counter) = self.latency.get(bucket) {
            counter.add(packets);
        }
        self.latency_us_sum.add(us.saturating_mul(packets));
    }
}
