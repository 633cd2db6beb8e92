//! Link statistics for metrics and the console.

use std::time::Duration;

use proto::unit::Bitrate;

/// Counts since they were last taken, and current values, of one or several links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkStats {
    /// Bytes of UDP payload sent.
    pub bytes_sent: u64,
    /// Bytes of UDP payload accepted.
    pub bytes_received: u64,
    /// Datagrams sent.
    pub packets_sent: u64,
    /// Datagrams accepted.
    pub packets_received: u64,
    /// Media packets that the other node reported missing.
    pub lost: u64,
    /// Media packets queued for retransmission.
    pub retransmitted: u64,
    /// Packets given up because a queue was full or they waited too long.
    pub dropped: u64,
    /// Smoothed round-trip time; `None` before the first echo returns.
    pub round_trip: Option<Duration>,
    /// Estimated capacity towards the other node; `None`: no limit was met lately.
    pub estimate: Option<Bitrate>,
    /// Encodings withheld now for lack of bandwidth.
    pub shed: u64,
    /// Links whose echoes return.
    pub up: u64,
    /// Links whose echoes do not. A new link is neither up nor down.
    pub down: u64,
}

impl LinkStats {
    /// Adds other links. The round-trip time is the longest.
    pub fn merge(&mut self, other: &Self) {
        self.bytes_sent += other.bytes_sent;
        self.bytes_received += other.bytes_received;
        self.packets_sent += other.packets_sent;
        self.packets_received += other.packets_received;
        self.lost += other.lost;
        self.retransmitted += other.retransmitted;
        self.dropped += other.dropped;
        self.round_trip = self.round_trip.max(other.round_trip);
        self.estimate = self.estimate.into_iter().chain(other.estimate).reduce(|a, b| a + b);
        self.shed += other.shed;
        self.up += other.up;
        self.down += other.down;
    }
}
