//! The receiving side of an accepted connection: timers, feedback and delivery.

use std::{collections::VecDeque, mem, ops::Range, time::Duration};

use bytes::BufMut as _;
use proto::time::Instant;

use super::{
    acknowledgements::Acknowledgements,
    delivery_clock::DeliveryClock,
    keys::Keys,
    packet::{
        ControlType, HEADER_BYTES, Header, KeyParity, PacketKind, SocketId, TOP_BIT,
        control_packet, low_word, sequence_of,
    },
    receive_buffer::{Arrival, HeldPacket, ReceiveBuffer, Release},
    request::Terms,
};

/// Between two ACKs, and so between two timeouts.
const TICK: Duration = Duration::from_millis(10);
/// Missing packets are asked for twice in a round trip, but not more often than this.
const NAK_INTERVAL_MIN: Duration = Duration::from_millis(20);
/// Most gaps in one NAK, so that it fits any path. The oldest come first.
const NAK_GAPS_MAX: usize = 128;
const KEEP_ALIVE_AFTER: Duration = Duration::from_secs(1);
/// A caller that sends nothing for this long, not even keep-alives, has gone.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);
/// A caller that shuts down after its ACKs have been unanswered for this long has given up, and has
/// not finished. libsrt does so after five seconds without a packet, and says nothing of why.
const UNANSWERED_FOR_MAX: Duration = Duration::from_secs(3);
/// Most datagrams that wait to be sent. Further ones are dropped, as the network might drop them.
const TRANSMITS_MAX: usize = 64;

/// Receives one caller's packets, has lost ones sent again, and delivers them in order and on time.
///
/// After [`Self::handle_datagram`], [`Self::handle_timeout`] or [`Self::close`], drain
/// [`Self::poll_event`] and [`Self::poll_transmit`], and wait until [`Self::next_timeout`].
#[derive(Debug)]
pub struct Connection {
    caller: SocketId,
    acceptance: Vec<u8>,
    state: State,
    buffer: ReceiveBuffer,
    clock: DeliveryClock,
    acknowledgements: Acknowledgements,
    keys: Option<Keys>,
    times: Times,
    transmits: VecDeque<Vec<u8>>,
    /// The datagram whose payload the last event lent out.
    delivered: Vec<u8>,
    statistics: Statistics,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Open,
    /// What is held is delivered at once, since nothing more can be repaired.
    Flushing(CloseReason),
    Closed,
}

/// When each thing last happened.
#[derive(Debug)]
struct Times {
    accepted: Instant,
    received: Instant,
    sent: Instant,
    ticked: Instant,
    reported_gaps: Instant,
}

/// What a connection yields.
#[derive(Debug, PartialEq, Eq)]
pub enum Event<'a> {
    /// The next payload.
    Payload {
        /// In clear.
        bytes: &'a [u8],
        /// Whether packets just before it are lost for good.
        follows_loss: bool,
    },
    /// The last event, after all payloads.
    Closed(CloseReason),
}

/// Why a connection has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CloseReason {
    /// The caller said that this was all.
    Shutdown,
    /// The caller gave up, because nothing reached it any more.
    GivenUp,
    /// The caller fell silent.
    TimedOut,
}

/// Counts of packets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Statistics {
    pub delivered: u64,
    /// Missing when a later one arrived, and asked for.
    pub missed: u64,
    /// Given up: they did not arrive in time, or had no key.
    pub lost: u64,
    /// Malformed, beyond the window, or not encrypted as agreed.
    pub invalid: u64,
}

impl Connection {
    /// Accepts a caller. The handshake that says so is the first datagram to send.
    #[must_use]
    pub fn accept(now: Instant, terms: Terms) -> Self {
        Self {
            caller: terms.caller,
            transmits: VecDeque::from([terms.acceptance.clone()]),
            acceptance: terms.acceptance,
            state: State::Open,
            buffer: ReceiveBuffer::new(terms.first_sequence),
            clock: DeliveryClock::new(terms.latency),
            acknowledgements: Acknowledgements::new(terms.first_sequence),
            keys: terms.keys,
            times: Times {
                accepted: now,
                received: now,
                sent: now,
                ticked: now,
                reported_gaps: now,
            },
            delivered: Vec::new(),
            statistics: Statistics::default(),
        }
    }

    /// Takes a datagram that the [`Listener`](super::Listener) routed here, which includes
    /// repetitions of the request to connect.
    pub fn handle_datagram(&mut self, now: Instant, datagram: Vec<u8>) {
        let Some((header, body)) = Header::parse(&datagram) else {
            self.statistics.invalid += 1;
            return;
        };
        if self.state != State::Open {
            // The caller has missed the end. Its own shutdown is not answered, or two would echo.
            if !matches!(header.kind, PacketKind::Control { control: ControlType::SHUTDOWN, .. }) {
                self.send(now, ControlType::SHUTDOWN, 0, &[]);
            }
            return;
        }

        self.times.received = now;
        match header.kind {
            PacketKind::Data { sequence, key } => {
                self.handle_data(now, sequence, header.timestamp_us, key, datagram);
            }
            PacketKind::Control { control, argument } => {
                self.handle_control(now, control, argument, body);
            }
        }
    }

    /// Sends the feedback that is due, and notices a caller that has gone.
    pub fn handle_timeout(&mut self, now: Instant) {
        if self.next_timeout().is_none_or(|timeout| now < timeout) {
            return;
        }
        self.times.ticked = now;
        if now.since(self.times.received) >= IDLE_TIMEOUT {
            self.send(now, ControlType::SHUTDOWN, 0, &[]);
            self.state = State::Flushing(CloseReason::TimedOut);
            return;
        }

        let first_missing = self.buffer.first_missing();
        if let Some((number, body)) =
            self.acknowledgements.poll(now, first_missing, self.buffer.room())
        {
            self.send(now, ControlType::ACK, number, &body);
        }

        let nak_interval = NAK_INTERVAL_MIN.max(self.acknowledgements.round_trip_bound() / 2);
        if now.since(self.times.reported_gaps) >= nak_interval {
            self.times.reported_gaps = now;
            self.send_nak(now, &loss_list(self.buffer.gaps()));
        }

        if now.since(self.times.sent) >= KEEP_ALIVE_AFTER {
            self.send(now, ControlType::KEEP_ALIVE, 0, &[]);
        }
    }

    /// Ends the connection from this side, and frees what it holds. No event follows.
    pub fn close(&mut self, now: Instant) {
        if self.state == State::Open {
            self.send(now, ControlType::SHUTDOWN, 0, &[]);
        }
        self.state = State::Closed;
        self.buffer = ReceiveBuffer::new(0);
    }

    /// The next payload that is due, or the end.
    pub fn poll_event(&mut self, now: Instant) -> Option<Event<'_>> {
        let horizon = match self.state {
            State::Open => now,
            State::Flushing(_) => Instant(u64::MAX),
            State::Closed => return None,
        };

        while let Some(Release { index, skipped, mut packet }) = self.buffer.release(horizon) {
            self.statistics.lost += skipped;
            if !self.decrypt(index, &mut packet) {
                self.buffer.count_as_skipped();
                continue;
            }
            self.statistics.delivered += 1;
            self.delivered = packet.datagram;
            let (_, bytes) = self.delivered.split_at(HEADER_BYTES);
            return Some(Event::Payload { bytes, follows_loss: skipped > 0 });
        }

        let State::Flushing(reason) = self.state else { return None };
        self.state = State::Closed;
        Some(Event::Closed(reason))
    }

    /// The next datagram for the caller.
    pub fn poll_transmit(&mut self) -> Option<Vec<u8>> {
        self.transmits.pop_front()
    }

    /// When to call [`Self::handle_timeout`]; `None` once the connection has ended.
    #[must_use]
    pub fn next_timeout(&self) -> Option<Instant> {
        (self.state == State::Open).then(|| self.times.ticked + TICK)
    }

    /// The smoothed round-trip time, once it has been measured.
    #[must_use]
    pub fn round_trip(&self) -> Option<Duration> {
        self.acknowledgements.measured_round_trip()
    }

    /// The counts since the last call.
    pub fn take_statistics(&mut self) -> Statistics {
        mem::take(&mut self.statistics)
    }

    fn handle_data(
        &mut self,
        now: Instant,
        sequence: u32,
        timestamp_us: u32,
        key: Option<KeyParity>,
        datagram: Vec<u8>,
    ) {
        // A payload in clear would get around the passphrase.
        if key.is_some() != self.keys.is_some() {
            self.statistics.invalid += 1;
            return;
        }

        let due = self.clock.due(now, timestamp_us);
        match self.buffer.insert(sequence, HeldPacket { due, key, datagram }) {
            Arrival::Held { index, gap } => {
                if let (Some(keys), Some(parity)) = (&mut self.keys, key) {
                    keys.note_packet(index, parity);
                }
                if !gap.is_empty() {
                    self.statistics.missed += gap.end - gap.start;
                    self.send_nak(now, &loss_list([gap].into_iter()));
                }
            }
            Arrival::Redundant => {}
            Arrival::BeyondWindow => self.statistics.invalid += 1,
        }
    }

    fn handle_control(&mut self, now: Instant, control: ControlType, argument: u32, body: &[u8]) {
        match control {
            ControlType::HANDSHAKE => self.transmit(now, self.acceptance.clone()),
            ControlType::ACK_ACK => self.acknowledgements.confirm(now, argument),
            ControlType::SHUTDOWN => {
                let is_deaf = self.acknowledgements.unanswered_for(now) >= UNANSWERED_FOR_MAX;
                let reason = if is_deaf { CloseReason::GivenUp } else { CloseReason::Shutdown };
                self.state = State::Flushing(reason);
            }
            ControlType::KEY_REQUEST => {
                if self.keys.as_mut().is_some_and(|keys| keys.refresh(body).is_ok()) {
                    self.send(now, ControlType::KEY_RESPONSE, 0, body);
                } else {
                    self.statistics.invalid += 1;
                }
            }
            // A keep-alive has done its work by arriving. A request to drop packets is not needed:
            // they are given up when the next one is due.
            _ => {}
        }
    }

    fn decrypt(&mut self, index: u64, packet: &mut HeldPacket) -> bool {
        let (Some(keys), Some(parity)) = (&mut self.keys, packet.key) else { return true };
        let (_, payload) = packet.datagram.split_at_mut(HEADER_BYTES);
        keys.decrypt(index, parity, payload)
    }

    fn send_nak(&mut self, now: Instant, loss_list: &[u8]) {
        if !loss_list.is_empty() {
            self.send(now, ControlType::NAK, 0, loss_list);
        }
    }

    fn send(&mut self, now: Instant, control: ControlType, argument: u32, body: &[u8]) {
        let timestamp_us = low_word(now.0.saturating_sub(self.times.accepted.0));
        self.transmit(now, control_packet(control, argument, timestamp_us, self.caller, body));
    }

    fn transmit(&mut self, now: Instant, datagram: Vec<u8>) {
        if self.transmits.len() < TRANSMITS_MAX {
            self.times.sent = now;
            self.transmits.push_back(datagram);
        }
    }
}

/// The body of a NAK (draft-sharabayko-srt-01, appendix A).
fn loss_list(gaps: impl Iterator<Item = Range<u64>>) -> Vec<u8> {
    let mut list = Vec::new();
    for gap in gaps.take(NAK_GAPS_MAX) {
        let last = gap.end - 1;
        if gap.start < last {
            list.put_u32(TOP_BIT | sequence_of(gap.start));
        }
        list.put_u32(sequence_of(last));
    }
    list
}
