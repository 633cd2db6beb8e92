//! Tests of RTCP: round trips, and untrusted input.

use proptest::prelude::*;
use proto::unit::Bitrate;

use super::*;

const BLOCK: Block = Block {
    ssrc: Ssrc(7),
    fraction_lost: 64,
    lost: -3,
    highest: 0x0001_0002,
    jitter: 5,
    last_report: 6,
    delay: 8,
};

fn written(write: impl FnOnce(&mut Writer<'_>)) -> Vec<u8> {
    let mut out = Vec::new();
    write(&mut Writer::new(&mut out));
    assert_eq!(out.len() % 4, 0);
    out
}

#[test]
fn a_compound_is_read_as_it_was_written() {
    let info = SenderInfo { ntp: 1 << 40 | 9, time: RtpTime(2), packets: 3, bytes: 4 };
    let compound = written(|to| {
        to.sender_report(Ssrc(1), &info, &[BLOCK]);
        to.sdes_cname(Ssrc(1), "me");
        to.receiver_report(Ssrc(1), &[BLOCK, BLOCK]);
        to.pli(Ssrc(1), Ssrc(2));
        to.fir(Ssrc(1), Ssrc(3), 9);
        to.remb(Ssrc(1), Bitrate::from_bps(1 << 30), &[Ssrc(4)]);
        to.goodbye(&[Ssrc(5), Ssrc(6)]);
    });
    let mut reader = read(&compound);
    let Some(Packet::SenderReport { ssrc, info: read, blocks }) = reader.next() else { panic!() };
    assert_eq!((ssrc, read), (Ssrc(1), info));
    assert_eq!(blocks.collect::<Vec<_>>(), [BLOCK]);
    assert_eq!(reader.next(), Some(Packet::Other));
    let Some(Packet::ReceiverReport { blocks, .. }) = reader.next() else { panic!() };
    assert_eq!(blocks.collect::<Vec<_>>(), [BLOCK; 2]);
    assert_eq!(reader.next(), Some(Packet::Pli { media: Ssrc(2) }));
    let Some(Packet::Fir { media }) = reader.next() else { panic!() };
    assert_eq!(media.collect::<Vec<_>>(), [Ssrc(3)]);
    assert_eq!(reader.next(), Some(Packet::Remb { bitrate: Bitrate::from_bps(1 << 30) }));
    let Some(Packet::Goodbye { ssrcs }) = reader.next() else { panic!() };
    assert_eq!(ssrcs.collect::<Vec<_>>(), [Ssrc(5), Ssrc(6)]);
    assert_eq!(reader.next(), None);
    assert!(!reader.is_malformed());
}

#[test]
fn requests_are_packed_as_rfc_4585_says() {
    let out = written(|to| to.nack(Ssrc(1), Ssrc(2), [10, 11, 26, 27]));
    let expected = [0x81, 205, 0, 4, 0, 0, 0, 1, 0, 0, 0, 2, 0, 10, 0x80, 1, 0, 27, 0, 0];
    assert_eq!(out, expected);
}

#[test]
fn a_request_for_nothing_is_not_written() {
    assert!(written(|to| to.nack(Ssrc(1), Ssrc(2), [])).is_empty());
}

#[test]
fn a_packet_that_is_cut_off_ends_the_compound() {
    let mut compound = written(|to| {
        to.pli(Ssrc(1), Ssrc(2));
        to.pli(Ssrc(1), Ssrc(3));
    });
    compound.pop();
    let mut reader = read(&compound);
    assert_eq!(reader.by_ref().count(), 1);
    assert!(reader.is_malformed());
}

#[test]
fn padding_is_no_request() {
    let padded = [0xa1, 205, 0, 4, 0, 0, 0, 1, 0, 0, 0, 2, 0, 10, 0, 0, 0, 0, 0, 4];
    let Some(Packet::Nack { lost, .. }) = read(&padded).next() else { panic!() };
    assert_eq!(lost.collect::<Vec<_>>(), [10]);
}

proptest! {
    #[test]
    fn every_number_that_is_asked_for_arrives(first in any::<u16>(), gaps in prop::collection::vec(1..40_u16, 0..3_000)) {
        let numbers: Vec<u16> = gaps.iter().scan(first, |at, gap| {
            *at = at.wrapping_add(*gap);
            Some(*at)
        }).collect();
        let out = written(|to| to.nack(Ssrc(1), Ssrc(2), numbers.iter().copied()));
        let mut read_back = Vec::new();
        for packet in read(&out) {
            let Packet::Nack { media, lost } = packet else { panic!() };
            prop_assert_eq!(media, Ssrc(2));
            read_back.extend(lost);
        }
        prop_assert_eq!(read_back, numbers);
    }

    #[test]
    fn any_bytes_are_read_or_refused(mut bytes in prop::collection::vec(any::<u8>(), 0..200), kind in 199..208_u8) {
        if let [first, second, high, low, ..] = &mut bytes[..] {
            *first = *first & 0x3f | 0x80;
            (*second, *high, *low) = (kind, 0, *low % 50);
        }
        for packet in read(&bytes) {
            match packet {
                Packet::SenderReport { blocks, .. } | Packet::ReceiverReport { blocks, .. } => {
                    prop_assert!(blocks.count() <= BLOCKS_MAX);
                }
                Packet::Nack { lost, .. } => prop_assert!(lost.count() <= bytes.len() * 17 / 4),
                Packet::Fir { media } => prop_assert!(media.count() <= bytes.len()),
                _ => {}
            }
        }
    }
}
