//! ACKs, and the round-trip time that their ACKACKs measure (draft-sharabayko-srt-01, 4.8.1 and
//! 4.10).

use std::{collections::VecDeque, time::Duration};

use proto::time::Instant;

use super::packet::{SEQUENCE_MASK, low_word, sequence_of};

/// Most ACKs that wait for their ACKACK; the oldest is forgotten. Enough for a round trip of 2.5 s.
const UNCONFIRMED_MAX: usize = 256;
/// Assumed until the first measurement.
const FIRST_ROUND_TRIP: RoundTrip =
    RoundTrip { mean: Duration::from_millis(100), variation: Duration::from_millis(50) };

/// Decides when to acknowledge.
#[derive(Debug)]
pub(super) struct Acknowledgements {
    last_number: u32,
    unconfirmed: VecDeque<SentAck>,
    /// The sender knows that all packets before this index are done with.
    confirmed_index: u64,
    measured: Option<RoundTrip>,
    /// When the first ACK since the latest ACKACK was sent.
    unanswered_since: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
struct SentAck {
    number: u32,
    index: u64,
    at: Instant,
}

#[derive(Clone, Copy, Debug)]
struct RoundTrip {
    mean: Duration,
    variation: Duration,
}

impl Acknowledgements {
    pub(super) fn new(first_sequence: u32) -> Self {
        Self {
            last_number: 0,
            unconfirmed: VecDeque::new(),
            confirmed_index: first_sequence.into(),
            measured: None,
            unanswered_since: None,
        }
    }

    /// The number and the body of an ACK for the packets before `index`, if the sender needs one.
    pub(super) fn poll(&mut self, now: Instant, index: u64, room: u64) -> Option<(u32, Vec<u8>)> {
        let is_in_flight =
            |ack: &SentAck| ack.index == index && now.since(ack.at) < self.round_trip_bound();
        if index == self.confirmed_index || self.unconfirmed.back().is_some_and(is_in_flight) {
            return None;
        }

        // Numbers are positive as signed words, and 0 asks for no ACKACK.
        self.last_number = self.last_number % SEQUENCE_MASK + 1;
        if self.unconfirmed.len() == UNCONFIRMED_MAX {
            self.unconfirmed.pop_front();
        }
        self.unconfirmed.push_back(SentAck { number: self.last_number, index, at: now });
        self.unanswered_since.get_or_insert(now);

        let RoundTrip { mean, variation } = self.round_trip();
        let micros = |time: Duration| u32::try_from(time.as_micros()).unwrap_or(u32::MAX);
        // The last three are estimates of rates, which a sender in live mode does not act on.
        let words = [sequence_of(index), micros(mean), micros(variation), low_word(room), 0, 0, 0];
        Some((self.last_number, words.into_iter().flat_map(u32::to_be_bytes).collect()))
    }

    /// Takes the ACKACK for the ACK with this number.
    pub(super) fn confirm(&mut self, now: Instant, number: u32) {
        self.unanswered_since = None;
        let Some(position) = self.unconfirmed.iter().position(|ack| ack.number == number) else {
            return;
        };
        let Some(ack) = self.unconfirmed.drain(..=position).next_back() else { return };
        self.confirmed_index = ack.index;

        let sample = now.since(ack.at);
        self.measured = Some(match self.measured {
            None => RoundTrip { mean: sample, variation: sample / 2 },
            Some(RoundTrip { mean, variation }) => RoundTrip {
                mean: (mean * 7 + sample) / 8,
                variation: (variation * 3 + mean.abs_diff(sample)) / 4,
            },
        });
    }

    /// For how long ACKs have gone without any answer.
    pub(super) fn unanswered_for(&self, now: Instant) -> Duration {
        self.unanswered_since.map_or(Duration::ZERO, |since| now.since(since))
    }

    /// The smoothed round-trip time, once it has been measured.
    pub(super) fn measured_round_trip(&self) -> Option<Duration> {
        self.measured.map(|round_trip| round_trip.mean)
    }

    /// The time within which nearly every answer arrives.
    pub(super) fn round_trip_bound(&self) -> Duration {
        let RoundTrip { mean, variation } = self.round_trip();
        mean + variation * 4
    }

    fn round_trip(&self) -> RoundTrip {
        self.measured.unwrap_or(FIRST_ROUND_TRIP)
    }
}
