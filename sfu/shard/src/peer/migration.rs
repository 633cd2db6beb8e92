//! Migration of a client's connection from one node to another.
//!
//! The client only restarts ICE. The answer carries another certificate, so libwebrtc also starts a
//! new DTLS handshake, and keeps its transceivers and data channels.

use proto::media::{MediaKind, Mid};

use super::{burst::BurstPacket, connection::Connection, simulcast_ssrcs::SimulcastSsrcs};
use crate::metrics::ShardMetrics;

impl Connection {
    /// Prepares for the first offer of a client that was connected to another node.
    pub(crate) fn restore(
        &mut self,
        sections: Vec<(Mid, String)>,
        channels: &[(String, u16)],
        ssrcs: &str,
    ) {
        self.is_migrated = true;
        self.session.outbound.set_migrated();
        self.downlink.previous = sections;
        self.simulcast = SimulcastSsrcs::parse(ssrcs);
        if channels.is_empty() {
            return;
        }
        // The client takes its association for established: our INIT restarts it (RFC 9260 section
        // 5.2.2), and it does not open its channels again.
        self.rtc.direct_api().start_sctp(true);
        self.create_negotiated_channels(channels);
    }

    /// Migrated video starts between key frames, and none could be requested before its SSRC came.
    pub(super) fn on_first_packet(&mut self, first: &BurstPacket, counters: &ShardMetrics) {
        if self.is_migrated
            && first.packet.codec.kind() == MediaKind::Video
            && let Some(encoding) = self.uplink.encoding(first.track, first.quality)
            && self.session.inbound.request_keyframe(encoding)
        {
            counters.feedback.plis_out.add(1);
        }
    }

    /// Makes closing silent: an alert or an SCTP shutdown would end what the client goes on using.
    pub(crate) fn abandon(&mut self) {
        self.rtc.disconnect();
    }
}
