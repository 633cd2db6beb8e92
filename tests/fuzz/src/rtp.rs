//! Fuzz targets for a client's RTP, RTCP, RED and FEC: each parser alone, and the whole receive
//! path.

use std::{collections::HashSet, time::Duration};

use proto::{
    media::{MediaKind, SeqNo, Ssrc},
    time::Instant,
};
use sfu_rtp::{
    fec,
    inbound::{
        EncodingId, Inbound, MediaPacket, NackSupport, Payload, PayloadTypes, ReceiveError, Role,
        SOURCES_MAX, SsrcResolver, SsrcRoute,
    },
    packet::{ExtensionIds, Extensions, FixedHeader, Header, Templates, write_header},
    red,
    rtcp::{self, Packet, Writer},
    srtp::{self, Profile},
    twcc::{REPORTS_MAX, Reader},
};

pub(crate) const IDS: ExtensionIds = ExtensionIds {
    audio_level: 1,
    transport_seq: 2,
    mid: 3,
    rid: 4,
    repaired_rid: 5,
    abs_capture_time: 6,
    dependency_descriptor: 8,
    playout_delay: 9,
    abs_send_time: 10,
};

/// Takes bytes from the front; zeros when they are used up.
pub(crate) fn take<const N: usize>(data: &mut &[u8]) -> [u8; N] {
    let (taken, rest) = data.split_at(N.min(data.len()));
    *data = rest;
    std::array::from_fn(|at| taken.get(at).copied().unwrap_or(0))
}

/// A packet whose header is read and written again.
pub fn header(data: &[u8]) {
    let Ok(header) = Header::read(data) else { return };
    assert!(header.len <= data.len(), "the header is longer than its packet");
    let extensions = header.extensions(&IDS);
    let fixed = FixedHeader {
        payload_type: header.payload_type,
        marker: header.marker,
        seq: header.seq,
        time: header.time,
        ssrc: header.ssrc,
    };
    let mut out = Vec::new();
    let len = write_header(&mut out, &fixed, &IDS, &extensions);
    let again = Header::read(&out).expect("what we write is read");
    assert_eq!((len, again.len), (out.len(), len), "the length is another");
    assert_eq!((again.seq, again.time, again.ssrc), (fixed.seq, fixed.time, fixed.ssrc));
    assert_eq!(again.extensions(&IDS), extensions, "an extension has changed");
}

/// Descriptors of a stream's packets, each behind its length: one that is refused leaves what is
/// known of the stream.
pub fn dependency_descriptor(data: &[u8]) {
    let mut templates = Templates::default();
    let layers = |templates: &Templates| {
        let mut templates = templates.clone();
        (0..64).map(|id| templates.read(&[id, 0, 0])).collect::<Vec<_>>()
    };
    let mut rest = data;
    while let Some((len, next)) = rest.split_first() {
        let (descriptor, next) = next.split_at(next.len().min(usize::from(*len)));
        rest = next;
        let before = layers(&templates);
        match templates.read(descriptor) {
            Some(place) => assert!(place.spatial <= 3 && place.temporal <= 7, "no such layer"),
            None => assert_eq!(layers(&templates), before, "a refused descriptor changed layers"),
        }
    }
}

/// A compound packet; feedback about arrivals is read as if anything had been sent.
pub fn compound(data: &[u8]) {
    let mut reader = Reader::default();
    for packet in rtcp::read(data) {
        match packet {
            Packet::Nack { media, lost } => {
                let mut numbers: Vec<u16> = lost.collect();
                assert!(numbers.len() <= data.len() / 4 * 17, "more is asked for than fits");
                numbers.sort_unstable();
                numbers.dedup();
                let mut out = Vec::new();
                Writer::new(&mut out).nack(Ssrc(1), media, numbers.iter().copied());
                let again = rtcp::read(&out).flat_map(|packet| match packet {
                    Packet::Nack { lost, .. } => lost.collect::<Vec<_>>(),
                    other => panic!("a request became {other:?}"),
                });
                assert_eq!(again.collect::<Vec<_>>(), numbers, "a request has changed");
            }
            Packet::Transport(feedback) => {
                for newest in [5, 70_000, u64::from(feedback.first) + u64::from(feedback.count)] {
                    let mut reports = Vec::new();
                    let read = reader.read(&feedback, newest, &mut reports);
                    assert!(read.is_ok() || reports.is_empty(), "a refused feedback left reports");
                    assert!(reports.len() as u64 <= REPORTS_MAX + 1, "too many reports");
                    assert!(reports.iter().all(|report| report.seq <= newest), "never sent");
                }
            }
            Packet::SenderReport { blocks, .. } | Packet::ReceiverReport { blocks, .. } => {
                assert!(blocks.count() <= rtcp::BLOCKS_MAX);
            }
            Packet::Goodbye { ssrcs } => assert!(ssrcs.count() <= 31),
            Packet::Fir { media } => assert!(media.count() <= data.len() / 8),
            Packet::Pli { .. } | Packet::Remb { .. } | Packet::Other => {}
        }
    }
}

/// A redundant payload, taken apart and put together.
pub fn redundancy(data: &[u8]) {
    let Ok(blocks) = red::read(data) else { return };
    let mut parts: Vec<_> = blocks.collect();
    assert_eq!(parts.len(), blocks.repeated() + 1, "a block is missing");
    let primary = parts.pop().expect("the packet itself");
    parts.retain(|part| part.ticks_back > 0 && !part.payload.is_empty());
    parts.truncate(red::DEPTH_MAX);
    let mut out = Vec::new();
    let older = parts.iter().map(|part| (part.ticks_back, part.payload));
    red::write(&mut out, primary.payload_type, primary.payload, older);
    let again: Vec<_> = red::read(&out).expect("what we write is read").collect();
    let same = again.iter().zip(parts.iter().chain([&primary]));
    assert_eq!(again.len(), parts.len() + 1);
    assert!(same.into_iter().all(|(a, b)| (a.ticks_back, a.payload) == (b.ticks_back, b.payload)));
}

/// Media and FEC packets in any order: a byte says which, the next how long it is.
pub fn fec_packets(mut data: &[u8]) {
    let mut decoder = fec::FecDecoder::default();
    while !data.is_empty() {
        let [kind, len] = take(&mut data);
        let (bytes, rest) = data.split_at(usize::from(len).min(data.len()));
        data = rest;
        if kind % 3 == 0 {
            let _ = decoder.on_fec(bytes);
        } else {
            decoder.on_packet(bytes, &IDS);
        }
        // Each FEC packet recovers one packet at most, and is forgotten then.
        for _ in 0..=48 {
            let Some(packet) = decoder.recover() else { break };
            assert!(Header::read(packet).is_ok(), "what came back is no packet");
        }
        assert!(decoder.recover().is_none(), "parity is used twice");
    }
}

/// Every source has a place; one in four repairs.
pub(crate) struct Anywhere;

impl SsrcResolver for Anywhere {
    fn resolve(&mut self, ssrc: Ssrc, _: u8, _: &Extensions<'_>) -> Option<SsrcRoute> {
        let role = if ssrc.0 % 4 == 3 { Role::Repair } else { Role::Media };
        let encoding = EncodingId(u16::try_from(ssrc.0 / 4 % 8).unwrap_or(0));
        (ssrc.0 != 255).then_some(SsrcRoute { encoding, role })
    }
}

pub(crate) fn payload_types() -> PayloadTypes {
    let mut types = PayloadTypes::default();
    types.set(
        0,
        Payload::Media {
            kind: MediaKind::Video,
            clock_hz: 90_000,
            nack_support: NackSupport::Signalled,
        },
    );
    types.set(1, Payload::Rtx { original: 0 });
    types.set(2, Payload::Red { primary: 3 });
    types.set(
        3,
        Payload::Media {
            kind: MediaKind::Audio,
            clock_hz: 48_000,
            nack_support: NackSupport::Signalled,
        },
    );
    types.set(4, Payload::Fec);
    types.set(5, Payload::Rtx { original: 2 });
    types
}

/// A client that has the keys and sends nonsense: for each packet its source, what it is, the step
/// of its number, the time before it, and what follows its fixed header.
pub fn receiver(mut data: &[u8]) {
    let material = [7; Profile::AeadAes128Gcm.material_len()];
    let (opener, _) = srtp::derive(Profile::AeadAes128Gcm, &material, false).expect("keys");
    let (_, sealer) = srtp::derive(Profile::AeadAes128Gcm, &material, true).expect("keys");
    let mut inbound = Inbound::new();
    inbound.set_negotiated(payload_types(), IDS);
    let mut now = Instant(0);
    let mut numbers = [0_u64; 256];
    let mut taken = HashSet::new();
    while !data.is_empty() {
        let [ssrc, kind, high, low, wait, len] = take(&mut data);
        let (body, rest) = data.split_at(usize::from(len).min(data.len()));
        data = rest;
        now = now + Duration::from_millis(u64::from(wait));
        let step = u64::from(u16::from_be_bytes([high, low]));
        let number = &mut numbers[usize::from(ssrc)];
        // Most often it goes on, sometimes back, sometimes anywhere.
        *number = match high {
            0..=0x7f => *number + u64::from(low % 8),
            0x80..=0xbf => number.saturating_sub(u64::from(low)),
            _ => *number + step,
        };
        let [.., n0, n1] = number.to_be_bytes();
        let first = 0x80 | (kind & 0x30);
        let mut packet = vec![first, kind & 0x87, n0, n1, 0, 0, n0, n1, 0, 0, 0, ssrc];
        packet.extend_from_slice(body);
        let Ok(header_len) = Header::read(&packet).map(|header| header.len) else { continue };
        sealer.seal_rtp(&mut packet, 0, header_len, SeqNo(*number)).expect("a sealed packet");
        let mut take = |media: MediaPacket<'_>| {
            assert!(
                taken.insert((media.encoding, media.ssrc, media.seq)),
                "taken twice: {media:?}"
            );
        };
        let came = inbound.handle_rtp(now, &opener, &mut packet, &mut Anywhere, &mut take);
        // Its sequence number may be too far off to infer the rollover counter.
        assert!(!matches!(came, Err(ReceiveError::NoKeys)));
        if inbound.due_at().is_some_and(|due| due <= now) {
            let mut out = Vec::new();
            inbound.feedback(now, Ssrc(1), &mut out);
            let mut written = rtcp::read(&out);
            assert!(written.by_ref().all(|packet| packet != Packet::Other), "not ours");
            assert!(!written.is_malformed(), "our feedback is malformed");
            assert!(out.len() <= SOURCES_MAX * 5_000, "too much feedback");
            assert!(inbound.due_at().is_none_or(|due| due > now), "it stays due");
        }
    }
}
