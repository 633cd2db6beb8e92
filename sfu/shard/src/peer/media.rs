//! Media path of one connection, between the RTP engine and the shard. Hot path.

use std::{hint::black_box, mem};

use proto::{
    id::TrackKey,
    media::{Codec, Quality},
    time::Instant,
    unit::Bitrate,
};
use sfu_core::output::Forward;
use sfu_rtp::{
    inbound::{MediaPacket, ReceiveError},
    session,
};

use super::{
    burst::BurstPacket,
    connection::{Connection, ConnectionEvent, Sink},
    uplink::{RouteError, UplinkResolver},
};
use crate::{
    error::Error,
    metrics::DropReason,
    udp::{FiveTuple, SendBuffer},
};

impl Connection {
    pub(super) fn on_media(&mut self, way: FiveTuple, bytes: &mut [u8], sink: &mut Sink<'_>) {
        let now = sink.now.us;
        let is_rtcp = session::is_rtcp(bytes);
        let taken =
            if is_rtcp { self.session.handle_rtcp(now, bytes) } else { self.on_rtp(bytes, sink) };
        match taken {
            Ok(()) => {}
            // Packets that are retransmitted may come more than once. They are not opened, and so
            // prove nothing of where they come from.
            Err(ReceiveError::Duplicate | ReceiveError::Late) => {
                return sink.counters.drop_one(DropReason::Repeated);
            }
            Err(ReceiveError::Unroutable | ReceiveError::Superseded) => {
                sink.counters.drop_one(DropReason::UnknownEncoding);
            }
            Err(
                ReceiveError::NoKeys
                | ReceiveError::Malformed(_)
                | ReceiveError::Srtp(_)
                | ReceiveError::Jumped,
            ) => {
                return sink.counters.drop_one(DropReason::Unsealed);
            }
        }
        if !self.link.up {
            // Old ICE stacks check their path with indications, which str0m does not count. A
            // packet that decrypts proves the path as well: the connection is given up only when
            // these stop, too.
            self.link.since = now;
        }
        self.link.route = Some(way);
        if is_rtcp {
            self.on_session(sink);
        } else {
            self.bring_forward(now, self.session.inbound.due_at());
        }
    }

    fn on_rtp(&mut self, bytes: &mut [u8], sink: &mut Sink<'_>) -> Result<(), ReceiveError> {
        let now = sink.now.us;
        let before = sink.incoming.packets.len();
        let mut templates = mem::take(&mut self.uplink.templates);
        let (uplink, counters) = (&self.uplink, sink.counters);
        let incoming = &mut sink.incoming.packets;
        let mut has_repair = false;
        let mut take = |media: MediaPacket<'_>| {
            has_repair |= media.repaired;
            let to = match uplink.target(media.encoding) {
                Ok(to) => to,
                Err(RouteError::Unbound) => return counters.drop_one(DropReason::UnboundMid),
                Err(RouteError::Unknown) => return counters.drop_one(DropReason::UnknownEncoding),
            };
            let Some(codec) = uplink.codec(media.payload_type) else {
                return counters.drop_one(DropReason::UnknownEncoding);
            };
            counters.rtp_in.add(1, media.payload.len() as u64);
            incoming.push(BurstPacket::read(to, codec, now, &media, &mut templates));
        };
        let mut resolver = UplinkResolver(uplink, &mut self.simulcast);
        let taken = self.session.handle_rtp(now, bytes, &mut resolver, &mut take);
        if let Some(report) = self.simulcast.poll_report(now) {
            sink.events.push((self.slot, ConnectionEvent::SimulcastSsrcs(report)));
        }
        self.uplink.templates = templates;
        taken?;
        for packet in sink.incoming.packets.iter().skip(before) {
            let (track, quality) = (packet.track, packet.quality);
            if self.uplink.starts(track, quality) {
                let started = ConnectionEvent::Started(track, quality, packet.packet.codec);
                sink.events.push((self.slot, started));
                self.on_first_packet(packet, sink.counters);
            }
        }
        sink.incoming.coalesce(now, before, has_repair);
        Ok(())
    }

    /// Emits the RTP engine's events and updates its deadline.
    fn on_session(&mut self, sink: &mut Sink<'_>) {
        while let Some(event) = self.session.poll_event() {
            match event {
                session::RtpSessionEvent::Keyframe(stream) => {
                    sink.counters.feedback.plis_in.add(1);
                    if let Some(track) = self.downlink.track_of(stream) {
                        sink.events.push((self.slot, ConnectionEvent::Keyframe(track)));
                    }
                }
                session::RtpSessionEvent::Estimate(rate) => {
                    sink.events.push((self.slot, ConnectionEvent::Estimate(rate)));
                }
            }
        }
        self.link.media_at = self.session.due_at(sink.now.us);
    }

    /// Updates the engine's deadline after a change to one of its parts, which is due `at`. Asking
    /// all parts would fetch their state from memory for each packet. A deadline that has become
    /// too early is corrected when it comes.
    fn bring_forward(&mut self, now: Instant, at: Option<Instant>) {
        self.link.media_at = match self.link.media_at {
            Some(planned) => Some(at.map_or(planned, |at| at.min(planned))),
            // The keys may have come since the engine was asked.
            None => self.session.due_at(now),
        };
    }

    /// Follows the last [`Self::write`] of a burst, and sends the media that is due.
    pub(crate) fn end_burst(&mut self, sink: &mut Sink<'_>) {
        let now = sink.now.us;
        self.bring_forward(now, self.session.sending_due_at(now));
        if self.link.media_at.is_some_and(|at| at <= now) {
            self.flush_media(sink);
        }
    }

    /// Sends the media that is due.
    pub(crate) fn flush_media(&mut self, sink: &mut Sink<'_>) {
        self.link.media_at = self.session.due_at(sink.now.us);
        let is_due = self.link.media_at.is_some_and(|at| at <= sink.now.us);
        if let Some(way) = self.link.route.filter(|_| is_due) {
            self.session.handle_timeout(sink.now.us, &mut sink.outbox.towards(way));
            self.on_session(sink);
        }
    }

    /// Brings what writing to a section needs into the processor's caches, see
    /// [`session::RtpSession::prefetch`].
    pub(crate) fn prefetch(&self, section: usize) {
        black_box((self.link.route.is_some(), self.link.media_at));
        self.downlink.prefetch(&self.session, section);
    }

    /// Writes a packet to a section; it leaves with the send buffer, or as soon as the path takes
    /// it.
    pub(crate) fn write(
        &mut self,
        now: Instant,
        to: (usize, &Forward),
        source: &BurstPacket,
        outbox: &mut SendBuffer,
    ) -> Result<(), DropReason> {
        let way = self.link.route.ok_or(DropReason::NoSection)?;
        self.downlink.write(&mut self.session, now, to, source, &mut outbox.towards(way))
    }

    /// Sends a packet without content on a section, if it can carry one of the track's codec.
    pub(crate) fn send_filler(
        &mut self,
        section: usize,
        codec: Option<Codec>,
        sink: &mut Sink<'_>,
    ) {
        let Some(way) = self.link.route else { return };
        let now = sink.now.us;
        self.downlink.write_filler(
            &mut self.session,
            now,
            section,
            codec,
            &mut sink.outbox.towards(way),
        );
        self.flush_media(sink);
    }

    /// Connection statistics since the last call; also drops expired packets.
    pub(crate) fn take_health(&mut self, now: Instant) -> session::Health {
        self.session.outbound.forget(now);
        self.session.take_health()
    }

    /// Asks the client for a key frame.
    pub(crate) fn request_keyframe(
        &mut self,
        track: TrackKey,
        quality: Quality,
        sink: &mut Sink<'_>,
    ) -> Result<(), Error> {
        let encoding = self.uplink.encoding(track, quality);
        if encoding.is_some_and(|encoding| self.session.inbound.request_keyframe(encoding)) {
            sink.counters.feedback.plis_out.add(1);
        }
        self.flush_media(sink);
        Ok(())
    }

    /// Sets the estimator's target rates.
    pub(crate) fn target_rates(&mut self, minimum: Bitrate, desired: Bitrate, sink: &mut Sink<'_>) {
        self.session.target_rates(minimum, desired);
        self.flush_media(sink);
    }
}
