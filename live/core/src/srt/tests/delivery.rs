//! Delivery under loss, reordering, wrap-around and key refresh.

use std::collections::BTreeMap;

use proptest::{prelude::*, test_runner::RngSeed};

use super::*;
use crate::srt::{
    CloseReason, Event, WINDOW_PACKETS_MAX,
    packet::{SEQUENCE_MASK, TOP_BIT, low_word},
};

/// The index in each payload that is due, and whether it follows a loss.
fn delivered(connection: &mut Connection, ms: u64) -> Vec<(u64, bool)> {
    let mut payloads = Vec::new();
    while let Some(Event::Payload { bytes, follows_loss }) = connection.poll_event(at_ms(ms)) {
        payloads.push((u64::from_be_bytes(bytes.try_into().unwrap()), follows_loss));
    }
    payloads
}

#[test]
fn a_gap_is_reported_at_once_and_again_until_the_next_packet_is_due() {
    let mut connection = connect(0, 500, false);
    connection.handle_datagram(at_ms(0), data(0, 0, None));
    connection.handle_datagram(at_ms(4), data(4, 4_000, None));
    assert_eq!(feedback(&mut connection), [(ControlType::NAK, 0, vec![TOP_BIT | 1, 3])]);

    connection.handle_datagram(at_ms(50), data(2, 2_000, None));
    connection.handle_timeout(at_ms(200));
    assert!(feedback(&mut connection).contains(&(ControlType::NAK, 0, vec![1, 3])));

    assert_eq!(delivered(&mut connection, 499), []);
    assert_eq!(delivered(&mut connection, 504), [(0, false), (2, true), (4, true)]);
    assert_eq!(connection.take_statistics().lost, 2);

    connection.handle_datagram(at_ms(510), data(3, 3_000, None));
    connection.handle_timeout(at_ms(510));
    let [(ControlType::ACK, _, words)] = &feedback(&mut connection)[..] else { panic!() };
    assert_eq!(words[0], 5, "the sender may forget what was given up");
    assert_eq!(delivered(&mut connection, 2_000), []);
}

#[test]
fn a_shutdown_delivers_what_is_held_before_the_end() {
    let mut connection = connect(0, 1_000, false);
    connection.handle_datagram(at_ms(0), data(0, 0, None));
    connection.handle_datagram(at_ms(1), control(ControlType::SHUTDOWN, 0, &[]));

    assert!(matches!(connection.poll_event(at_ms(1)), Some(Event::Payload { .. })));
    assert_eq!(connection.poll_event(at_ms(1)), Some(Event::Closed(CloseReason::Shutdown)));
    assert_eq!(connection.poll_event(at_ms(1)), None);
}

#[test]
fn a_shutdown_is_no_clean_end_if_the_caller_has_not_answered_for_seconds() {
    for (answers_until_ms, reason) in
        [(1_000, CloseReason::GivenUp), (6_000, CloseReason::Shutdown)]
    {
        let mut connection = connect(0, 120, false);
        for (index, ms) in (0..).zip((0..6_000).step_by(100)) {
            connection.handle_datagram(at_ms(ms), data(index, low_word(ms * 1_000), None));
            connection.handle_timeout(at_ms(ms));
            for (kind, number, _) in feedback(&mut connection) {
                if kind == ControlType::ACK && ms < answers_until_ms {
                    let answer = control(ControlType::ACK_ACK, number, &[]);
                    connection.handle_datagram(at_ms(ms), answer);
                }
            }
        }
        delivered(&mut connection, 7_000);

        connection.handle_datagram(at_ms(6_000), control(ControlType::SHUTDOWN, 0, &[]));
        assert_eq!(connection.poll_event(at_ms(6_000)), Some(Event::Closed(reason)));
    }
}

#[test]
fn a_silent_caller_is_kept_alive_and_then_given_up() {
    let mut connection = connect(0, 120, false);
    connection.handle_timeout(at_ms(4_990));
    assert_eq!(feedback(&mut connection)[0].0, ControlType::KEEP_ALIVE);
    assert_eq!(connection.poll_event(at_ms(4_990)), None);

    connection.handle_timeout(at_ms(5_000));
    assert_eq!(connection.poll_event(at_ms(5_000)), Some(Event::Closed(CloseReason::TimedOut)));
}

#[test]
fn a_caller_that_missed_the_end_is_told_again() {
    let mut connection = connect(0, 120, false);
    connection.close(at_ms(0));
    connection.handle_datagram(at_ms(1), data(0, 0, None));
    connection.handle_datagram(at_ms(2), control(ControlType::SHUTDOWN, 0, &[]));

    let types: Vec<_> = feedback(&mut connection).into_iter().map(|packet| packet.0).collect();
    assert_eq!(types, [ControlType::SHUTDOWN; 2]);
}

#[test]
fn the_window_bounds_what_is_held_and_a_fast_sender_does_not_wait_for_room() {
    let mut connection = connect(0, 4_000, false);
    for index in 0..WINDOW_PACKETS_MAX + 10 {
        connection.handle_datagram(at_ms(0), data(index, 0, None));
    }

    assert_eq!(connection.take_statistics().invalid, 10);
    assert_eq!(delivered(&mut connection, 0).len() as u64, WINDOW_PACKETS_MAX / 2);
}

#[test]
fn delivery_resumes_after_an_outage_that_is_longer_than_the_window() {
    let mut connection = connect(0, 120, false);
    connection.handle_datagram(at_ms(3_000), data(100_000, 0, None));

    assert_eq!(feedback(&mut connection), []);
    assert_eq!(delivered(&mut connection, 3_120), [(100_000, true)]);
}

#[test]
fn a_payload_in_clear_or_without_its_key_is_not_delivered() {
    let mut connection = connect(0, 120, true);
    connection.handle_datagram(at_ms(0), data(0, 0, None));
    connection.handle_datagram(at_ms(0), data(0, 0, Some(1)));
    connection.handle_datagram(at_ms(0), data(1, 0, Some(0)));

    assert_eq!(delivered(&mut connection, 120), [(1, true)]);
}

#[test]
fn each_packet_gets_its_own_key_whether_that_is_announced_early_late_or_twice() {
    let mut connection = connect(0, 120, true);
    let announce = |old| control(ControlType::KEY_REQUEST, 0, &key_material(&[old, old + 1], 32));
    for datagram in [
        data(0, 0, Some(0)),
        announce(0),
        data(2, 0, Some(1)),
        // Key 2 is used before it is known, and replaces key 0 before packet 1 is repaired.
        data(3, 0, Some(2)),
        announce(1),
        announce(2),
        announce(0),
        data(1, 0, Some(0)),
        data(4, 0, Some(2)),
        data(5, 0, Some(3)),
    ] {
        connection.handle_datagram(at_ms(0), datagram);
    }

    let confirmations = feedback(&mut connection).into_iter();
    assert_eq!(confirmations.filter(|packet| packet.0 == ControlType::KEY_RESPONSE).count(), 4);
    assert_eq!(delivered(&mut connection, 120), [0, 1, 2, 3, 4, 5].map(|index| (index, false)));
}

#[test]
fn packets_whose_key_was_never_announced_are_lost_and_not_decrypted_with_an_older_one() {
    let mut connection = connect(0, 120, true);
    let announce = |old| control(ControlType::KEY_REQUEST, 0, &key_material(&[old, old + 1], 32));
    connection.handle_datagram(at_ms(0), announce(0));
    for number in 0..4 {
        connection.handle_datagram(at_ms(0), data(number.into(), 0, Some(number)));
    }
    assert_eq!(delivered(&mut connection, 120), [(0, false), (1, false)]);

    connection.handle_datagram(at_ms(120), announce(3));
    connection.handle_datagram(at_ms(120), data(4, 0, Some(3)));
    connection.handle_datagram(at_ms(120), data(5, 0, Some(4)));
    assert_eq!(delivered(&mut connection, 120), [(4, true), (5, false)]);
}

/// The packets whose delivery is checked. Further ones follow, which reveal a loss of the last.
const PACKETS: u64 = 300;

/// A caller that sends a packet each millisecond and repeats those that are asked for.
struct Simulation {
    connection: Connection,
    first_index: u64,
    first_timestamp_us: u32,
    fates: std::iter::Cycle<std::vec::IntoIter<(u8, u64)>>,
    loss_percent: u8,
    /// Datagrams to the listener, by the millisecond of their arrival.
    in_flight: BTreeMap<u64, Vec<Vec<u8>>>,
}

impl Simulation {
    fn new(path: Path, latency_ms: u16, loss_percent: u8) -> Self {
        Self {
            connection: connect(sequence_of(path.first_index), latency_ms, true),
            first_index: path.first_index,
            first_timestamp_us: path.first_timestamp_us,
            fates: path.fates.into_iter().cycle(),
            loss_percent,
            in_flight: BTreeMap::new(),
        }
    }

    fn run(&mut self, duration_ms: u64) -> Vec<(u64, bool)> {
        let mut payloads = Vec::new();
        for ms in 0..duration_ms {
            self.send_data(ms, ms);
            for datagram in self.in_flight.remove(&ms).unwrap_or_default() {
                self.connection.handle_datagram(at_ms(ms), datagram);
            }
            self.connection.handle_timeout(at_ms(ms));
            payloads.extend(delivered(&mut self.connection, ms));

            for (kind, argument, words) in feedback(&mut self.connection) {
                match kind {
                    _ if self.next_delay().is_none() => {}
                    ControlType::ACK => self.send(ms, control(ControlType::ACK_ACK, argument, &[])),
                    ControlType::NAK => self.retransmit(ms, &words),
                    _ => {}
                }
            }
        }
        payloads
    }

    fn retransmit(&mut self, ms: u64, loss_list: &[u32]) {
        let first_sequence = sequence_of(self.first_index);
        let number = |word: &u32| u64::from(word.wrapping_sub(first_sequence) & SEQUENCE_MASK);
        let mut words = loss_list.iter();
        while let Some(first) = words.next() {
            let last = if first & TOP_BIT == 0 { first } else { words.next().unwrap() };
            assert!(number(last) < ms, "only what was sent can be missed");
            (number(first)..=number(last)).for_each(|number| self.send_data(ms, number));
        }
    }

    fn send_data(&mut self, ms: u64, number: u64) {
        let timestamp_us = self.first_timestamp_us.wrapping_add(low_word(number * 1_000));
        self.send(ms, data(self.first_index + number, timestamp_us, Some(0)));
    }

    fn send(&mut self, ms: u64, datagram: Vec<u8>) {
        if let Some(delay_ms) = self.next_delay() {
            self.in_flight.entry(ms + delay_ms).or_default().push(datagram);
        }
    }

    fn next_delay(&mut self) -> Option<u64> {
        self.fates.next().filter(|fate| fate.0 >= self.loss_percent).map(|fate| fate.1)
    }
}

/// Where a caller's counters begin, and what the network does to its datagrams.
#[derive(Debug)]
struct Path {
    first_index: u64,
    first_timestamp_us: u32,
    /// For each datagram in turn, a number below 100 that decides on its loss, and its delay.
    fates: Vec<(u8, u64)>,
}

prop_compose! {
    /// Sequence numbers and timestamps both wrap among the packets that are checked.
    fn path()(
        packets_before_wrap in 0..PACKETS,
        us_before_wrap in 0..PACKETS * 1_000,
        fates in prop::collection::vec((0..100_u8, 1..30_u64), 997),
    ) -> Path {
        let first_index = u64::from(SEQUENCE_MASK) - packets_before_wrap;
        Path { first_index, first_timestamp_us: u32::MAX - low_word(us_before_wrap), fates }
    }
}

fn config() -> ProptestConfig {
    ProptestConfig { cases: 32, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn with_enough_latency_every_packet_is_delivered_once_and_in_order(path in path()) {
        let first = path.first_index;
        let payloads = Simulation::new(path, 1_000, 10).run(1_400);

        let expected: Vec<_> = (first..first + PACKETS).map(|index| (index, false)).collect();
        prop_assert_eq!(&payloads[..expected.len()], expected);
    }

    #[test]
    fn with_too_little_latency_delivery_goes_on_and_every_loss_is_announced(path in path()) {
        let first = path.first_index;
        let payloads = Simulation::new(path, 120, 60).run(600);

        let mut expected = first;
        for (index, follows_loss) in &payloads {
            prop_assert!(*index >= expected);
            prop_assert_eq!(*follows_loss, *index > expected);
            expected = index + 1;
        }
        prop_assert!(expected >= first + PACKETS);
        prop_assert!(payloads.iter().any(|(_, follows_loss)| *follows_loss));
    }
}
