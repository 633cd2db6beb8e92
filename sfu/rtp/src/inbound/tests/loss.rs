//! Tests of loss, reordering, duplication, redundancy, and the cost of a malicious sender.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::*;
use crate::packet::extend16;

/// A redundant packet that repeats the `depth` packets before it.
fn red(call: &mut Call, number: u64, depth: u64) -> Vec<u8> {
    let older: Vec<(u32, [u8; 8])> = (1..=depth.min(number))
        .rev()
        .map(|back| (u32::from(low16(back)) * 960, (number - back).to_be_bytes()))
        .collect();
    let older = older.iter().map(|(ticks, payload)| (*ticks, &payload[..]));
    let mut payload = Vec::new();
    red::write(&mut payload, AUDIO, &number.to_be_bytes(), older);
    call.packet(MICROPHONE, AUDIO_RED, number, &payload)
}

#[test]
fn lost_audio_is_repaired_by_what_follows_and_never_asked_for() {
    let mut call = Call::new();
    call.inbound.set_negotiated(payload_types(NackSupport::Signalled), IDS);
    for number in [10, 11, 12, 15, 16, 20] {
        let packet = red(&mut call, number, 2);
        call.deliver(packet).unwrap();
    }
    assert_eq!(call.numbers(), [10, 11, 12, 13, 14, 15, 16, 18, 19, 20]);
    assert!(call.taken.iter().all(|taken| taken.payload == taken.seq.to_be_bytes()));
    assert_eq!(nacks(&call.feedback()), [17]);
    let stats = call.inbound.take_stats();
    assert_eq!((stats.repaired.red, stats.packets), (4, 10));
}

#[test]
fn lost_video_is_repaired_by_fec() {
    let mut call = Call::new();
    for row in 0..6_u64 {
        let mut encoder = crate::fec::FecEncoder::default();
        for number in row * 5..row * 5 + 5 {
            let payload = number.to_be_bytes();
            let (mut packet, len) = call.plain(CAMERA, VIDEO, number, &payload);
            assert!(encoder.add(&packet, &IDS));
            call.sealer.seal_rtp(&mut packet, 0, len, SeqNo(number)).unwrap();
            if number % 5 != 3 {
                call.deliver(packet).unwrap();
            }
        }
        let mut fec = Vec::new();
        encoder.write(&mut fec);
        let fec = call.packet(Ssrc(103), VIDEO_FEC, row, &fec);
        call.deliver(fec).unwrap();
    }
    let mut numbers = call.numbers();
    numbers.sort_unstable();
    // Nothing of the first group was kept: no FEC had been seen yet.
    assert_eq!(numbers, (0..30).filter(|number| *number != 3).collect::<Vec<_>>());
    assert!(call.taken.iter().all(|taken| taken.payload == taken.seq.to_be_bytes()));
    assert_eq!(call.inbound.take_stats().repaired.fec, 5);
}

#[test]
fn audio_is_asked_for_only_where_the_peer_may_send_it_again() {
    for resends in [NackSupport::Never, NackSupport::Unsignalled, NackSupport::Signalled] {
        let agreed = resends != NackSupport::Never;
        let mut call = Call::new();
        call.inbound.set_negotiated(payload_types(resends), IDS);
        for number in [10, 12] {
            let packet = call.packet(MICROPHONE, AUDIO, number, b"x");
            call.deliver(packet).unwrap();
        }
        assert_eq!(nacks(&call.feedback()).len(), usize::from(agreed));
        // Without an RTX SSRC it is retransmitted unchanged.
        call.now = call.now + 40 * MS;
        let packet = call.packet(MICROPHONE, AUDIO, 11, b"x");
        call.deliver(packet).unwrap();
        assert_eq!(call.inbound.take_stats().repaired.rtx, u64::from(agreed));
    }
}

#[test]
fn who_did_not_offer_to_send_audio_again_is_asked_until_nothing_comes_of_it() {
    for (resends, is_asked) in [(NackSupport::Unsignalled, false), (NackSupport::Signalled, true)] {
        let mut call = Call::new();
        call.inbound.set_negotiated(payload_types(resends), IDS);
        let (mut first, mut last) = (0, 0);
        // Every other packet is lost, for six seconds; each is asked for and none comes.
        for number in (10..310).step_by(2) {
            let packet = call.packet(MICROPHONE, AUDIO, number, b"x");
            call.deliver(packet).unwrap();
            let asked = nacks(&call.feedback()).len();
            *(if number < 160 { &mut first } else { &mut last }) = asked;
            call.now = call.now + 40 * MS;
        }
        assert!(first > 0, "nobody knows yet");
        assert_eq!(last > 0, is_asked);
    }
}

/// A small generator: the path's luck comes from the test's seed alone.
struct Dice(u64);

impl Dice {
    fn below(&mut self, end: u64) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }
}

/// Sends `count` packets over a path, and answers requests as a browser does: once in a round trip
/// at most.
fn run(seed: u64, count: u64, loss: u64, jitter: u64, start: u64) -> (Call, Vec<u64>) {
    let mut call = Call::new();
    let mut dice = Dice(seed);
    let mut on_the_way: BTreeMap<(u64, u64), Vec<u8>> = BTreeMap::new();
    let mut requests: BTreeMap<u64, Vec<u16>> = BTreeMap::new();
    let mut answered: BTreeMap<u64, u64> = BTreeMap::new();
    let mut sent = 0;
    let mut ids = 0;
    for ms in 0..count * 4 + 3_000 {
        call.now = Instant(1_000_000 + ms * 1_000);
        let mut leaving = Vec::new();
        if ms.is_multiple_of(4) && sent < count {
            leaving.push(call.video(start + sent));
            sent += 1;
        }
        for low in requests.remove(&ms).unwrap_or_default() {
            let number = extend16(start + sent, low).unwrap();
            if answered.get(&number).is_none_or(|at| ms - at >= 50) {
                answered.insert(number, ms);
                leaving.push(call.resent(number));
            }
        }
        for packet in leaving {
            let first_and_last = sent == 1 || sent == count;
            for _ in 0..=u64::from(dice.below(20) == 0) {
                ids += 1;
                if dice.below(100) >= loss || first_and_last {
                    let delay = if sent == 1 { 25 } else { 25 + dice.below(jitter + 1) };
                    on_the_way.insert((ms + delay, ids), packet.clone());
                }
            }
        }
        while let Some(first) = on_the_way.first_entry().filter(|entry| entry.key().0 <= ms) {
            let refused = call.deliver(first.remove());
            assert!(matches!(refused, Ok(()) | Err(ReceiveError::Duplicate)), "{refused:?}");
        }
        if call.inbound.due_at().is_some_and(|due| due <= call.now) {
            let asked = nacks(&call.feedback());
            if dice.below(100) >= loss {
                requests.entry(ms + 25).or_default().extend(asked);
            }
        }
    }
    let numbers = call.numbers();
    (call, numbers)
}

/// How far apart requests for one packet are at most, in milliseconds, after every second packet
/// was lost.
fn spacing() -> u64 {
    let mut call = Call::new();
    call.inbound.set_round_trip(100 * MS);
    for number in (0..800).step_by(2) {
        call.deliver_video([number]);
        call.feedback();
    }
    let asked = call.asked(500 * MS);
    let times: Vec<u64> =
        asked.iter().filter(|(_, number)| *number == 797).map(|(at, _)| *at).collect();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0)
}

#[test]
fn requests_are_closer_where_many_get_lost() {
    assert!((14..=20).contains(&spacing()));
}

#[test]
fn a_source_that_made_room_cannot_be_played_again() {
    let mut call = Call::new();
    let old: Vec<_> = (65_530..65_540).map(|number| call.video(number)).collect();
    old.iter().for_each(|packet| call.deliver(packet.clone()).unwrap());
    for ssrc in 0..SOURCES_MAX {
        call.now = call.now + MS;
        let ssrc = Ssrc(1_000 + u32::try_from(ssrc).unwrap());
        let packet = call.packet(ssrc, VIDEO, 1, b"x");
        assert_eq!(call.deliver(packet), Err(ReceiveError::Unroutable));
    }
    assert!(old.into_iter().all(|packet| call.deliver(packet) == Err(ReceiveError::Late)));
    call.deliver_video([65_540]);
    assert_eq!(call.numbers(), (65_530..=65_540).collect::<Vec<_>>());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn every_packet_is_taken_exactly_once(
        seed in any::<u64>(),
        loss in 0..45_u64,
        jitter in 0..300_u64,
        start in 0..200_000_u64,
    ) {
        let count = 600;
        let (mut call, numbers) = run(seed, count, loss, jitter, start % 65_536);
        let start = start % 65_536;
        let unique: BTreeSet<u64> = numbers.iter().copied().collect();
        prop_assert_eq!(unique.len(), numbers.len(), "one was taken twice");
        let expected: BTreeSet<u64> = (start..start + count).collect();
        prop_assert_eq!(unique, expected);
        prop_assert!(call.taken.iter().all(|taken| taken.payload == taken.seq.to_be_bytes()));
        prop_assert_eq!(call.inbound.take_stats().packets, count);
    }

    #[test]
    fn whatever_a_client_sends_memory_stays_bounded(
        packets in prop::collection::vec((0..150_u32, any::<u16>(), 0..300_u64, any::<bool>()), 1..400),
    ) {
        let mut call = Call::new();
        let mut numbers: BTreeMap<u32, u64> = BTreeMap::new();
        for (ssrc, jump, wait, is_far) in packets {
            let number = numbers.entry(ssrc).or_default();
            *number += if is_far { u64::from(jump) } else { u64::from(jump % 50) };
            let number = *number;
            let payload_type = if ssrc.is_multiple_of(2) { VIDEO } else { VIDEO_RTX };
            let packet = call.packet(Ssrc(100 + ssrc), payload_type, number, &jump.to_be_bytes());
            let _ = call.deliver(packet);
            call.now = call.now + MS * u32::try_from(wait).unwrap();
            prop_assert!(call.inbound.sources.len() <= SOURCES_MAX);
            if call.inbound.due_at().is_some_and(|due| due <= call.now) {
                prop_assert!(call.feedback().len() < 100_000);
            }
        }
    }
}
