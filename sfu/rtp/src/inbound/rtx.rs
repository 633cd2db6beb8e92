//! Receive side of RTX (RFC 4588) and FEC recovery.

use proto::time::Instant;

use super::{
    AHEAD_MAX, EncodingId, Inbound, MediaPacket, ReceiveError, ReceivedPacket,
    nack::RecoveryMethod, unpad,
};
use crate::packet::{ExtensionIds, Header, extend16};

impl Inbound {
    /// Unwraps an RTX packet (RFC 4588 section 4).
    pub(super) fn on_rtx(
        &mut self,
        now: Instant,
        encoding: EncodingId,
        original: u8,
        packet: ReceivedPacket<'_>,
        take: &mut impl FnMut(MediaPacket<'_>),
    ) -> Result<(), ReceiveError> {
        // Without an original sequence number it is only probe padding.
        let Some((seq, payload)) = packet.payload.split_first_chunk() else { return Ok(()) };
        let at = self.position(encoding).ok_or(ReceiveError::Unroutable)?;
        let track = self.track(at).ok_or(ReceiveError::Unroutable)?;
        let number = extend16(track.next(), u16::from_be_bytes(*seq)).ok_or(ReceiveError::Late)?;
        if number > track.next() + AHEAD_MAX {
            return Err(ReceiveError::Jumped);
        }
        track.missing.has_rtx = true;
        if track.missing.was_nacked(number) {
            let was_needless = !track.missing.has(number);
            self.link.on_retransmitted(was_needless);
        }
        let packet = ReceivedPacket { payload_type: original, payload, ..packet };
        self.on_media(now, at, (number, RecoveryMethod::Rtx), &packet, take)
    }

    /// Delivers the packets of an SSRC that FEC recovers.
    pub(super) fn recover(
        &mut self,
        now: Instant,
        at: usize,
        take: &mut impl FnMut(MediaPacket<'_>),
    ) {
        let Some(mut decoder) = self.track(at).and_then(|track| track.fec.take()) else { return };
        let ssrc = self.sources.get(at).map(|source| source.ssrc);
        while let Some(packet) = decoder.recover() {
            let Ok(header) = Header::read(packet) else { continue };
            let Some(next) = self.track(at).map(|track| track.next()) else { break };
            let number = extend16(next, header.seq).filter(|number| *number <= next + AHEAD_MAX);
            let (Some(number), Ok(payload)) = (number, unpad(packet, &header)) else { continue };
            // These were written after FEC encoding.
            let late = ExtensionIds { transport_seq: 0, abs_send_time: 0, ..self.ids };
            let received = ReceivedPacket {
                payload_type: header.payload_type,
                marker: header.marker,
                time: header.time,
                extensions: header.extensions(&late),
                payload,
            };
            if Some(header.ssrc) == ssrc {
                // Garbage recovered from invalid FEC is the sender's own fault.
                let _ = self.on_media(now, at, (number, RecoveryMethod::Fec), &received, take);
            }
        }
        if let Some(track) = self.track(at) {
            track.fec = Some(decoder);
        }
    }
}
