//! FEC for outgoing video: the client recovers one loss per group without a NACK, see
//! [`crate::fec`].
//!
//! Browsers also feed retransmissions, with the header they carry, to the FEC decoder. So a packet
//! is protected only if its header holds no more than its retransmission would: otherwise recovery
//! yields garbage.

use proto::media::{SeqNo, Ssrc};

use super::{
    Datagrams, Exit, StreamId,
    flight::{Flights, Freight},
    low_bits, seal,
    stream::Stream,
};
use crate::{
    fec::Encoder,
    packet::{ExtensionIds, Extensions, Fixed, write_header},
};

/// FEC send parameters, if negotiated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParitySpec {
    /// Its SSRC.
    pub ssrc: Ssrc,
    /// Its payload type.
    pub payload_type: u8,
}

/// The FEC of one stream, while it is of use.
#[derive(Debug)]
pub(super) struct Parity {
    encoder: Encoder,
    /// Media packets per FEC packet.
    every: u16,
    /// Weighted count of the protected packets: those that others depend on count twice.
    weight: u16,
    /// The last packet ended a frame.
    is_whole: bool,
}

impl Parity {
    /// Covers a packet that was written and not sealed yet.
    pub(super) fn cover(&mut self, packet: &[u8], ids: &ExtensionIds, is_base: bool, marker: bool) {
        if self.encoder.add(packet, ids) {
            self.weight += if is_base { 2 } else { 1 };
        }
        self.is_whole = marker;
    }

    /// A frame is not split across groups for a packet or two.
    fn is_due(&self) -> bool {
        let enough = if self.is_whole { self.every } else { self.every * 2 };
        self.weight >= enough
    }
}

impl Stream {
    /// Sets the number of media packets per FEC packet; `None` disables FEC.
    pub(super) fn protect(&mut self, every: Option<u16>) {
        match (every.filter(|_| self.spec.parity.is_some()), &mut self.parity) {
            (None, parity) => *parity = None,
            (Some(every), Some(parity)) => parity.every = every,
            (Some(every), parity) => {
                let encoder = Encoder::default();
                *parity = Some(Box::new(Parity { encoder, every, weight: 0, is_whole: false }));
            }
        }
    }

    /// Sends the FEC that is due, if any; returns its bytes.
    pub(super) fn send_parity<D: Datagrams>(
        &mut self,
        exit: &mut Exit<'_, D>,
        flights: &mut Flights,
        id: StreamId,
        last: SeqNo,
    ) -> u64 {
        let counted = self.is_counted();
        let Some(parity) = self.parity.as_mut().filter(|parity| parity.is_due()) else { return 0 };
        let Some(spec) = self.spec.parity else { return 0 };
        let fixed = Fixed {
            payload_type: spec.payload_type,
            marker: false,
            seq: low_bits(self.parity_seq),
            time: parity.encoder.time(),
            ssrc: spec.ssrc,
        };
        let extensions =
            Extensions { transport_seq: counted.then(|| flights.next()), ..Extensions::default() };
        let start = exit.out.bytes().len();
        let header_len = write_header(exit.out.bytes(), &fixed, &self.spec.ids, &extensions);
        parity.encoder.write(exit.out.bytes());
        parity.weight = 0;
        let index = self.parity_seq;
        self.parity_seq.0 += 1;
        if seal(exit, start, header_len, index).is_err() {
            return 0;
        }
        flights.depart(exit, start, (id, last), Freight::Parity, counted);
        let bytes = exit.out.bytes().len() - start;
        exit.out.cut(start);
        bytes as u64
    }
}
