//! LiveKit's names for some metrics, so that dashboards written for LiveKit work with Stoa.

use platform_metrics::MetricKind;

/// A metric of LiveKit's, which repeats the samples of one of Stoa's.
pub(super) struct Alias {
    pub(super) name: &'static str,
    pub(super) kind: MetricKind,
    /// The name of the samples that it repeats.
    pub(super) of: &'static str,
}

impl Alias {
    const fn counter(name: &'static str, of: &'static str) -> Self {
        Self { name, kind: MetricKind::Counter, of }
    }

    const fn gauge(name: &'static str, of: &'static str) -> Self {
        Self { name, kind: MetricKind::Gauge, of }
    }
}

pub(super) const ALIASES: &[Alias] = &[
    Alias::gauge("livekit_room_total", "stoa_rooms"),
    Alias::gauge("livekit_participant_total", "stoa_participants"),
    Alias::gauge("livekit_track_published_total", "stoa_tracks"),
    Alias::gauge("livekit_track_subscribed_total", "stoa_subscriptions"),
    Alias::counter("livekit_packet_total", "stoa_media_packets_total"),
    Alias::counter("livekit_packet_bytes", "stoa_media_bytes_total"),
    Alias::counter("livekit_nack_total", "stoa_rtcp_nacks_total"),
    Alias::counter("livekit_pli_total", "stoa_rtcp_plis_total"),
];
