//! Tests of TWCC feedback generation and parsing.

use std::{collections::BTreeMap, time::Duration};

use proptest::prelude::*;
use proto::time::Instant;

use super::*;
use crate::{
    packet::low16,
    rtcp::{self, Packet},
};

const MS: u64 = 1_000;

fn feedbacks(compound: &[u8]) -> Vec<Feedback<'_>> {
    let mut reader = rtcp::read(compound);
    let found = reader.by_ref().map(|packet| match packet {
        Packet::Transport(feedback) => feedback,
        other => panic!("{other:?}"),
    });
    let found = found.collect();
    assert!(!reader.is_malformed());
    found
}

/// Writes what is due and reads it as the sender would.
fn reported(
    arrivals: &mut Arrivals,
    reader: &mut Reader,
    now: u64,
    newest: u64,
) -> Vec<(u64, Option<i64>)> {
    let mut out = Vec::new();
    arrivals.write(Instant(now), Ssrc(1), Ssrc(2), &mut out);
    let mut reports = Vec::new();
    for feedback in feedbacks(&out) {
        reader.read(&feedback, newest, &mut reports).unwrap();
    }
    reports.iter().map(|report| (report.seq, report.arrived_us)).collect()
}

#[test]
fn a_feedback_of_every_kind_of_chunk_is_understood() {
    let body = [
        0, 10, 0, 26, 0, 0, 2,
        7, // 26 packets from 10 on, from 2 * 64 ms on, the seventh feedback
        0x20, 3, // a run of three that came
        0xb0, 0, // a list of 14: the first two came
        0xe0, 0, // a list of 7: the first came late
        0, 2, // a run of two that did not
        4, 4, 4, 8, 8, 0xff, 0xf8, 0,
    ];
    let feedback = Feedback::read(Ssrc(2), &body).unwrap();
    assert_eq!((feedback.first, feedback.count, feedback.number), (10, 26, 7));
    let mut reports = Vec::new();
    Reader::default().read(&feedback, 0x1_0000 + 40, &mut reports).unwrap();
    assert_eq!(reports.len(), 26);
    let came: Vec<_> =
        reports.iter().filter_map(|r| Some((r.seq - 0x1_0000, r.arrived_us?))).collect();
    let expected =
        [(10, 129_000), (11, 130_000), (12, 131_000), (13, 133_000), (14, 135_000), (27, 133_000)];
    assert_eq!(came, expected);
}

#[test]
fn feedback_about_packets_that_were_never_sent_is_refused() {
    let body = [0, 10, 0, 3, 0, 0, 2, 7, 0, 3];
    let feedback = Feedback::read(Ssrc(2), &body).unwrap();
    let mut reports = Vec::new();
    assert_eq!(Reader::default().read(&feedback, 11, &mut reports), Err(Malformed));
    assert!(reports.is_empty());
    assert_eq!(Reader::default().read(&feedback, 12, &mut reports), Ok(()));
    assert_eq!(reports.len(), 3);
}

#[test]
fn a_short_feedback_about_everything_costs_little() {
    let chunks = [0x1f, 0xff].repeat(8);
    let body = [&[0, 0, 0xff, 0xff, 0, 0, 0, 0][..], &chunks].concat();
    let feedback = Feedback::read(Ssrc(2), &body).unwrap();
    let mut reports = Vec::new();
    let _ = Reader::default().read(&feedback, 0x1_0000 + 0x7fff, &mut reports);
    assert!(reports.len() as u64 <= REPORTS_MAX + 1);
}

#[test]
fn times_go_on_when_their_reference_wraps() {
    let mut reader = Reader::default();
    let mut times = Vec::new();
    for reference in [0xff_ffff_u32, 0, 0xff_fffe, 1] {
        let [_, a, b, c] = reference.to_be_bytes();
        let body = [0, 1, 0, 1, a, b, c, 0, 0x20, 1, 0];
        let mut reports = Vec::new();
        reader.read(&Feedback::read(Ssrc(2), &body).unwrap(), 1, &mut reports).unwrap();
        times.push(reports[0].arrived_us.unwrap() / 64_000 - 0xff_ffff);
    }
    assert_eq!(times, [0, 1, -1, 2]);
}

#[test]
fn what_arrives_late_is_reported_late() {
    let (mut arrivals, mut reader) = (Arrivals::default(), Reader::default());
    for seq in [1, 2, 4, 5] {
        arrivals.on_packet(Instant(u64::from(seq) * MS), seq, 1_000);
    }
    let reports = reported(&mut arrivals, &mut reader, 60 * MS, 0x1_0005);
    let expected =
        [(1, Some(1_000)), (2, Some(2_000)), (3, None), (4, Some(4_000)), (5, Some(5_000))];
    assert_eq!(reports, expected.map(|(seq, at)| (0x1_0000 + seq, at)));
    assert_eq!(arrivals.due_at(), None);
    arrivals.on_packet(Instant(70 * MS), 3, 1_000);
    arrivals.on_packet(Instant(71 * MS), 3, 1_000);
    let reports = reported(&mut arrivals, &mut reader, 130 * MS, 0x1_0005);
    assert_eq!(reports[0], (0x1_0003, Some(70_000)));
}

#[test]
fn feedback_is_as_frequent_as_its_share_allows() {
    let gaps = |bytes: usize, every_ms: u64| {
        let mut arrivals = Arrivals::default();
        let mut sent = Vec::new();
        let mut out = Vec::new();
        for at in 0..2_000 {
            if at % every_ms == 0 {
                arrivals.on_packet(Instant(at * MS), low16(at / every_ms), bytes);
            }
            if arrivals.due_at().is_some_and(|due| due <= Instant(at * MS)) {
                arrivals.write(Instant(at * MS), Ssrc(1), Ssrc(2), &mut out);
                sent.push(at);
            }
        }
        sent.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
    };
    assert_eq!(gaps(1_200, 4), 50);
    assert!((240..=260).contains(&gaps(100, 20)));
}

/// Received and lost counts reported to a sender of 400 packets when some loss is masked. Checks
/// that every received packet is reported.
fn heard(excused: u32, said_max: Option<u32>, is_lost: fn(u64) -> bool) -> (usize, usize) {
    let (mut arrivals, mut reader) = (Arrivals::default(), Reader::default());
    arrivals.mask_loss(excused, said_max);
    let mut out = Vec::new();
    let mut reports = Vec::new();
    for seq in 0..400_u64 {
        let now = Instant(seq * 5 * MS);
        if !is_lost(seq) {
            arrivals.on_packet(now, low16(seq), 1_000);
        }
        if arrivals.due_at().is_some_and(|due| due <= now) {
            out.clear();
            arrivals.write(now, Ssrc(1), Ssrc(2), &mut out);
            for feedback in feedbacks(&out) {
                let before = reports.len();
                reader.read(&feedback, 0x1_0000 + seq, &mut reports).unwrap();
                // Its times refer to one of its own.
                assert!(reports[before..].iter().any(|report| report.arrived_us.is_some()));
            }
        }
    }
    let (came, lost): (Vec<Report>, Vec<Report>) =
        reports.into_iter().partition(|r| r.arrived_us.is_some());
    let reported = came.last().unwrap().seq - 0x1_0000;
    assert_eq!(came.len() as u64, (0..=reported).filter(|seq| !is_lost(*seq)).count() as u64);
    (came.len(), lost.len())
}

#[test]
fn of_usual_losses_nothing_is_said_and_all_that_came_is() {
    let (_, lost) = heard(250, None, |seq| seq % 4 == 1 || (200..204).contains(&seq));
    assert!(lost <= 4, "{lost}");
}

#[test]
fn of_uncommon_losses_no_more_are_said_than_may_be() {
    let two_of_five = |seq| seq % 5 == 1 || seq % 5 == 3;
    let (came, all) = heard(0, None, two_of_five);
    assert!((38..=42).contains(&(all * 100 / (came + all))), "{all} lost, {came} came");
    let (_, some) = heard(0, Some(100), two_of_five);
    assert!((36..=48).contains(&some), "{some} of 400");
}

#[test]
fn an_excused_packet_that_comes_after_all_is_reported() {
    let (mut arrivals, mut reader) = (Arrivals::default(), Reader::default());
    arrivals.mask_loss(1_000, None);
    for seq in [1, 2, 4, 5] {
        arrivals.on_packet(Instant(u64::from(seq) * MS), seq, 1_000);
    }
    let reports = reported(&mut arrivals, &mut reader, 60 * MS, 0x1_0005);
    assert_eq!(reports.iter().map(|(seq, _)| seq - 0x1_0000).collect::<Vec<_>>(), [1, 2, 4, 5]);
    arrivals.on_packet(Instant(70 * MS), 3, 1_000);
    let reports = reported(&mut arrivals, &mut reader, 130 * MS, 0x1_0005);
    assert_eq!(reports[0], (0x1_0003, Some(70_000)));
}

#[test]
fn a_gap_of_seconds_is_reported_in_several_packets() {
    let (mut arrivals, mut reader) = (Arrivals::default(), Reader::default());
    arrivals.on_packet(Instant(0), 0, 1_000);
    arrivals.on_packet(Instant(20_000 * MS), 8_000, 1_000);
    let mut out = Vec::new();
    arrivals.write(Instant(20_001 * MS), Ssrc(1), Ssrc(2), &mut out);
    let mut reports = Vec::new();
    for feedback in feedbacks(&out) {
        reader.read(&feedback, 0x1_0000 + 8_000, &mut reports).unwrap();
    }
    let came: Vec<_> = reports.iter().filter_map(|r| Some((r.seq, r.arrived_us?))).collect();
    assert_eq!(came, [(0x1_0000, 0), (0x1_0000 + 8_000, 20_000_000)]);
    assert_eq!(reports.len(), 8_001);
}

proptest! {
    #[test]
    fn every_arrival_is_reported_with_its_time(
        first in any::<u16>(),
        packets in prop::collection::vec((0..30_000_u64, 0..100_u8, 0..800_000_u64), 1..1_500),
        loss in 0..90_u8,
    ) {
        // Each packet is sent some time after the last one, and is lost, or arrives after a delay
        // of its own.
        let mut sent_at = 0;
        let mut events = Vec::new();
        for (number, (gap, luck, delay)) in packets.iter().enumerate() {
            sent_at += gap / 4;
            if *luck >= loss {
                events.push((sent_at + delay, number as u64));
            }
        }
        events.sort_unstable();
        let (mut arrivals, mut reader) = (Arrivals::default(), Reader::default());
        let mut known: BTreeMap<u64, i64> = BTreeMap::new();
        let mut compound = Vec::new();
        let mut truth = BTreeMap::new();
        let newest = 0x1_0000 + u64::from(first) + packets.len() as u64;
        let end = events.last().map_or(0, |(at, _)| *at) + 1_000_000;
        events.push((end, u64::MAX));
        for (at, number) in events {
            if let Some(due) = arrivals.due_at().filter(|due| *due <= Instant(at)) {
                compound.clear();
                arrivals.write(due, Ssrc(1), Ssrc(2), &mut compound);
                let mut reports = Vec::new();
                for feedback in feedbacks(&compound) {
                    reader.read(&feedback, newest, &mut reports).unwrap();
                }
                known.extend(reports.iter().filter_map(|r| Some((r.seq, r.arrived_us?))));
            }
            if number != u64::MAX {
                let seq = first.wrapping_add(low16(number));
                arrivals.on_packet(Instant(at), seq, 1_000);
                truth.insert(0x1_0000 + u64::from(first) + number, i64::try_from(at).unwrap() / 250 * 250);
            }
        }
        prop_assert_eq!(known, truth);
    }

    #[test]
    fn any_feedback_is_read_or_refused(body in prop::collection::vec(any::<u8>(), 0..300), newest in any::<u32>()) {
        if let Ok(feedback) = Feedback::read(Ssrc(2), &body) {
            let mut reports = Vec::new();
            let _ = Reader::default().read(&feedback, u64::from(newest), &mut reports);
            prop_assert!(reports.len() as u64 <= REPORTS_MAX + 1);
            prop_assert!(reports.windows(2).all(|pair| pair[0].seq < pair[1].seq));
        }
    }

    #[test]
    fn any_numbers_are_taken(packets in prop::collection::vec((any::<u16>(), 0..2_000_000_u64), 0..60)) {
        let mut arrivals = Arrivals::default();
        let mut now = Instant(0);
        let mut out = Vec::new();
        for (seq, gap) in packets {
            now = now + Duration::from_micros(gap);
            arrivals.on_packet(now, seq, 100);
            if arrivals.due_at().is_some_and(|due| due <= now) {
                out.clear();
                arrivals.write(now, Ssrc(1), Ssrc(2), &mut out);
                prop_assert!(out.len() < 20_000);
                let _ = feedbacks(&out);
                prop_assert_eq!(arrivals.due_at(), None);
            }
        }
    }
}
