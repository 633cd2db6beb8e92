//! In-flight packets by transport-wide sequence number.

use proto::media::SeqNo;

use super::{
    Datagrams, Exit, StreamId, low_bits, sent,
    shelf::{Shelf, Weigh},
};

/// Chunks of numbers remembered at most: three seconds of 2700 packets a second.
const PIECES_MAX: usize = 128;

/// A packet in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flight {
    pub(super) stream: StreamId,
    /// The low 16 bits of the packet's number on its stream.
    pub(super) low: u16,
    pub(super) freight: Freight,
}

impl Weigh for Flight {
    fn bytes(&self) -> usize {
        0
    }
}

/// The purpose of a packet in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Freight {
    /// Media, sent for the first time.
    Media,
    /// A retransmission.
    Repair,
    /// FEC; never retransmitted.
    Parity,
}

/// Packets by transport-wide number, as many as may still get feedback.
#[derive(Debug)]
pub(super) struct Flights {
    sent: Shelf<Flight, PIECES_MAX>,
    /// Counts from 1: 0 is no packet.
    next: u64,
}

impl Default for Flights {
    fn default() -> Self {
        Self { sent: Shelf::default(), next: 1 }
    }
}

impl Flights {
    /// The number the next packet will carry.
    #[expect(clippy::cast_possible_truncation, reason = "the low 16 bits are what is carried")]
    pub(super) const fn next(&self) -> u16 {
        self.next as u16
    }

    /// The newest number that was sent.
    pub(super) const fn newest(&self) -> u64 {
        self.next.saturating_sub(1)
    }

    /// Notes that the datagram that begins at `start` left, under a number of its own if it is
    /// `counted`.
    pub(super) fn depart<D: Datagrams>(
        &mut self,
        exit: &mut Exit<'_, D>,
        start: usize,
        (stream, seq): (StreamId, SeqNo),
        freight: Freight,
        counted: bool,
    ) {
        let now = exit.now;
        let bytes = exit.out.bytes().len() - start;
        if let Some(control) = &mut exit.control {
            let probe = control.pacer.active_probe();
            control.pacer.on_sent(now, bytes);
            if counted {
                control.estimator.on_sent(sent(self.next, now, bytes, probe));
            }
        }
        if counted {
            self.sent.put(now, self.next, Flight { stream, low: low_bits(seq), freight });
            self.next += 1;
        }
    }

    /// The packet that carried a number.
    pub(super) fn get(&mut self, number: u64) -> Option<Flight> {
        self.sent.get_mut(number).copied()
    }
}
