//! Tests of the RTP send pipeline.

use std::time::Duration;

use proto::unit::Bitrate;

use super::{
    chunked_ring::{ChunkedRing, HeapSize},
    compact_instant::CompactInstant,
    flight::{InFlightContent, InFlightPacket, InFlightPackets},
    history::{PacketHistory, StoredPacket},
    playout::PlayoutDelay,
    *,
};
use crate::{
    congestion::{Config, Probe},
    rtcp::{self, Writer},
    srtp::{Profile, derive},
};

fn content(len: usize) -> Arc<SharedContent> {
    Arc::new(SharedContent {
        payload: vec![7; len].into(),
        extensions: ForwardedExtensions::default(),
    })
}

fn packet(seq: u64, at: Instant, content: &Arc<SharedContent>) -> OutboundPacket<'_> {
    OutboundPacket {
        payload_type: 96,
        rtx_type: Some(97),
        red_type: None,
        seq: SeqNo(seq),
        time: RtpTime(u32::try_from(at.0 * 9 / 100).unwrap()),
        marker: false,
        is_base: true,
        clock_hz: 90_000,
        live_at: at,
        content,
        patch: Patch::NONE,
    }
}

#[test]
fn a_patch_writes_a_few_bytes_and_no_more() {
    let patch = Patch::NONE.with(1, 5).unwrap().with(3, 6).unwrap();
    let mut bytes = [0; 6];
    patch.apply(&mut bytes, 1);
    assert_eq!(bytes, [0, 0, 5, 0, 6, 0]);
    patch.apply(&mut bytes[..2], 1);
    let full = (0..4).try_fold(Patch::NONE, |patch, place| patch.with(place, 1)).unwrap();
    assert_eq!(full.with(4, 1), None);
    assert_eq!(Patch::NONE.with(256, 1), None);
}

#[test]
fn history_grows_with_the_rate_and_forgets_what_is_old() {
    let content = content(10);
    let mut history = PacketHistory::default();
    for seq in 0..3000_u64 {
        let now = Instant(seq * 2_000);
        history.store(now, SeqNo(seq), StoredPacket::of(now, &packet(seq, now, &content)));
    }
    assert_eq!(history.newest().unwrap().1, SeqNo(2999));
    for seq in 1500..3000 {
        assert!(history.get_mut(SeqNo(seq)).is_some(), "{seq} is less than three seconds old");
    }
    assert!(history.get_mut(SeqNo(100)).is_none());
    assert_eq!(history.extend(2990), Some(SeqNo(2990)));
    assert_eq!(history.extend(3000), None, "what was not sent has no number");
    assert!(history.take(SeqNo(2000)).is_some() && history.take(SeqNo(2000)).is_none());
}

#[test]
fn a_stream_on_which_nothing_follows_keeps_only_its_newest_packet() {
    let content = content(10);
    let mut history = PacketHistory::default();
    for seq in 0..200_u64 {
        let now = Instant(seq * 2_000);
        history.store(now, SeqNo(seq), StoredPacket::of(now, &packet(seq, now, &content)));
    }
    history.expire(Instant(2_000_000));
    assert!(history.get_mut(SeqNo(100)).is_some(), "it can still be asked for");
    history.expire(Instant(4_000_000));
    assert!(history.get_mut(SeqNo(199)).is_some() && history.get_mut(SeqNo(198)).is_none());
    assert_eq!(Arc::strong_count(&content), 2);
}

#[test]
fn reports_follow_the_packet_that_was_least_delayed() {
    let content = content(10);
    let mut outbound = Outbound::default();
    let ids = ExtensionIds::default();
    let mid = Mid::new("0").unwrap();
    let spec = SendSpec { ssrc: Ssrc(5), rtx: None, fec: None, kind: MediaKind::Video, mid, ids };
    outbound.open(StreamId(0), spec);
    let (_, sealer) = derive(Profile::AeadAes128Gcm, &[1; 56], false).unwrap();
    let mut wire = Wire::default();
    for nth in 0..100_u64 {
        // Every packet but one in ten comes up to 40 ms late.
        let live = Instant(1_000_000 + nth * 20_000);
        let late = if nth % 10 == 3 { 0 } else { 1_000 * (nth % 7) * 6 };
        let arrived = live + Duration::from_micros(late);
        let mut packet = packet(nth, live, &content);
        packet.live_at = arrived;
        let mut exit = SendContext { now: arrived, sealer: &sealer, control: None, out: &mut wire };
        outbound.send(&mut exit, StreamId(0), &packet).unwrap();
    }
    let now = Instant(3_000_000);
    assert!(outbound.report_at().is_some_and(|at| at <= now));
    let mut bytes = Vec::new();
    outbound.write_reports(now, 77 << 32, &mut Writer::new(&mut bytes));
    let Some(rtcp::Packet::SenderReport { ssrc, info, .. }) = rtcp::read(&bytes).next() else {
        panic!("a sender report");
    };
    assert_eq!((ssrc, info.ntp, info.packets, info.bytes), (Ssrc(5), 77 << 32, 100, 1000));
    let off = info.time.distance_from(RtpTime(270_000)).abs();
    assert!(off < 90, "{off} ticks of a millisecond's 90");
    assert_eq!(outbound.report_at(), None, "nothing was sent since");
}

#[test]
fn copies_are_made_for_losses_and_not_into_a_queue() {
    let path = |loss, is_congested| Path { loss, is_congested, ..Path::default() };
    assert_eq!(path(0.0, false).red_depth(), 0);
    assert_eq!(path(0.4, false).red_depth(), 4);
    assert_eq!(path(0.4, true).red_depth(), 2);
    assert_eq!(path(0.7, false).red_depth(), 8);
}

#[test]
fn frames_are_played_later_where_repairs_take_time_and_sooner_only_after_a_while() {
    let path = |loss| Path { loss, round_trip: Duration::from_millis(100), is_congested: false };
    let mut playout = PlayoutDelay::default();
    let mut said = |seconds: u32, loss| {
        let at = Instant(u64::from(seconds) * 1_000_000);
        playout.follow(at, &path(loss), Duration::ZERO);
        playout.next_extension(at, RtpTime(seconds))
    };
    assert_eq!(said(1, 0.0), None, "a clean path needs no words");
    assert_eq!(said(2, 0.4), Some((65, 1_000)));
    assert_eq!(said(3, 0.35), Some((65, 1_000)));
    assert_eq!(said(8, 0.0), Some((65, 1_000)));
    assert_eq!(said(14, 0.0), Some((0, 1_000)));
}

#[test]
fn the_delay_follows_the_path_within_the_bounds_of_the_room() {
    let mut playout = PlayoutDelay::default();
    playout.set_bounds(proto::media::PlayoutDelay::new(200, 500));
    for (second, spread_ms, least) in [(1, 0, 20), (2, 300, 30), (3, 900, 50)] {
        let at = Instant(u64::from(second) * 1_000_000);
        playout.follow(at, &Path::default(), Duration::from_millis(spread_ms));
        assert_eq!(playout.next_extension(at, RtpTime(second)), Some((least, 50)));
    }
}

#[test]
fn the_delay_is_said_by_first_packets_of_frames_now_and_then() {
    let ms = |ms: u64| Instant(ms * 1_000);
    let mut playout = PlayoutDelay::default();
    assert_eq!(playout.next_extension(ms(0), RtpTime(1)), None);
    let round_trip = Duration::from_millis(100);
    let path = Path { loss: 0.4, round_trip, is_congested: false };
    playout.follow(ms(1), &path, Duration::ZERO);
    assert_eq!(playout.next_extension(ms(1), RtpTime(1)), None, "its picture has begun");
    assert!(playout.next_extension(ms(40), RtpTime(2)).is_some());
    assert_eq!(playout.next_extension(ms(80), RtpTime(3)), None, "it was said just before");
    assert!(playout.next_extension(ms(240), RtpTime(4)).is_some());
}

#[test]
fn frames_are_played_later_where_their_publishers_way_needs_repairs() {
    let mut playout = PlayoutDelay::default();
    playout.follow(Instant(1), &Path::default(), Duration::from_millis(270));
    assert_eq!(playout.next_extension(Instant(1), RtpTime(1)), Some((27, 1_000)));
}

#[test]
fn fec_is_for_some_loss_and_neither_for_much_nor_for_a_queue() {
    let path = |loss, is_congested| Path { loss, is_congested, ..Path::default() };
    let [clean, some, much] = [0.0, 0.05, 0.4].map(|loss| path(loss, false));
    assert!(clean.fec_group_size().is_none() && some.fec_group_size().is_some());
    assert!(much.fec_group_size().is_none());
    assert!(path(0.05, true).fec_group_size().is_none());
}

/// Datagrams one after the other, with their ends.
#[derive(Default)]
struct Wire(Vec<u8>, Vec<usize>);

impl Datagrams for Wire {
    fn bytes(&mut self) -> &mut Vec<u8> {
        &mut self.0
    }

    fn cut(&mut self, start: usize) {
        self.1.push(self.0.len() - start);
    }
}

#[test]
fn what_is_kept_by_the_thousand_is_small() {
    assert!(size_of::<Option<StoredPacket>>() <= 32, "{}", size_of::<Option<StoredPacket>>());
    assert!(size_of::<Option<InFlightPacket>>() <= 6, "{}", size_of::<Option<InFlightPacket>>());
}

/// A number that says how heavy it is.
impl HeapSize for u64 {
    fn bytes(&self) -> usize {
        usize::try_from(*self % 1_000).unwrap()
    }
}

#[test]
fn a_shelf_holds_so_many_bytes_and_not_much_more() {
    let mut shelf = ChunkedRing::<u64, 100, 10_000>::default();
    let now = Instant(1_000_000);
    (0..1_000).for_each(|number| shelf.put(now, number, 100));
    let held = (0..1_000).filter(|number| shelf.get_mut(*number).is_some()).count();
    // A chunk is begun when there is room, and filled.
    assert!((100..=100 + 64).contains(&held), "{held} of 100 bytes each");
    // What is taken out weighs nothing, and neither does what is replaced.
    (0..1_000).for_each(|number| _ = shelf.take(number));
    (0..10).for_each(|_| shelf.put(now, 999, 900));
    (1_000..1_100).for_each(|number| shelf.put(now, number, 1));
    assert_eq!(shelf.take(999), Some(900));
}

#[test]
fn three_seconds_are_kept_of_small_packets_as_of_large_ones() {
    for (bytes, every_us) in [(250, 500), (1_150, 2_300)] {
        // Both are 4 Mbit/s.
        let content = content(bytes);
        let mut history = PacketHistory::default();
        let packets = 10_000_000 / every_us;
        for seq in 0..packets {
            let now = Instant(seq * every_us);
            history.store(now, SeqNo(seq), StoredPacket::of(now, &packet(seq, now, &content)));
        }
        let oldest = packets - 2_990_000 / every_us;
        assert!((oldest..packets).all(|seq| history.get_mut(SeqNo(seq)).is_some()), "{bytes}");
        assert!(history.get_mut(SeqNo(packets / 2)).is_none(), "five seconds are of no use");
    }
}

#[test]
fn a_shelf_holds_what_came_lately_and_gives_memory_back() {
    let mut shelf = ChunkedRing::<u64, 8>::default();
    let put = |shelf: &mut ChunkedRing<u64, 8>, at_ms: u64, number| {
        shelf.put(Instant(at_ms * 1_000), number, number);
    };
    (1_000..1_400).for_each(|number| put(&mut shelf, number, number));
    assert!((1_000..1_400).all(|number| shelf.get_mut(number) == Some(&mut number.clone())));
    // More than it may hold pushes out the oldest.
    (1_400..1_600).for_each(|number| put(&mut shelf, number, number));
    assert!(shelf.get_mut(1_000).is_none() && shelf.get_mut(1_100).is_some());
    // Values that are too late are refused, and a jump resets the ring.
    put(&mut shelf, 1_600, 900);
    assert!(shelf.get_mut(900).is_none());
    put(&mut shelf, 6_000, 1_700);
    assert!(shelf.get_mut(1_500).is_none() && shelf.take(1_700) == Some(1_700));
    put(&mut shelf, 6_000, 1 << 40);
    assert!(shelf.get_mut(1_700).is_none() && shelf.get_mut(1 << 40).is_some());
}

#[test]
fn a_moment_knows_its_age_over_the_end_of_its_numbers() {
    let end = Instant(64 << 32);
    let moment = CompactInstant::of(end - Duration::from_secs(1));
    let age = moment.age(end + Duration::from_secs(1));
    assert!(age.abs_diff(Duration::from_secs(2)) < Duration::from_millis(1), "{age:?}");
    assert_eq!(moment.age(end - Duration::from_secs(2)), Duration::ZERO);
}

#[test]
fn numbers_of_transport_are_found_again_however_many_fly() {
    let (_, sealer) = derive(Profile::AeadAes128Gcm, &[1; 56], false).unwrap();
    let mut wire = Wire::default();
    let mut flights = InFlightPackets::default();
    for nth in 0..2000_u64 {
        let now = Instant(nth * 1_000);
        let mut exit = SendContext { now, sealer: &sealer, control: None, out: &mut wire };
        flights.on_sent(&mut exit, 0, (StreamId(3), SeqNo(nth)), InFlightContent::Media, true);
    }
    assert_eq!(flights.newest(), 2000);
    assert!((1..=2000).all(|number| u64::from(flights.get(number).unwrap().low) == number - 1));
    assert!(flights.get(2001).is_none() && flights.get(0).is_none());
}

#[test]
fn a_probe_goes_on_with_padding_where_nothing_else_is_to_be_sent() {
    let content = content(1000);
    let (_, sealer) = derive(Profile::AeadAes128Gcm, &[1; 56], false).unwrap();
    let (kind, mid) = (MediaKind::Video, Mid::new("0").unwrap());
    let ids = ExtensionIds { transport_seq: 3, ..ExtensionIds::default() };
    let mut outbound = Outbound::default();
    outbound.open(
        StreamId(0),
        SendSpec { ssrc: Ssrc(5), rtx: Some(Ssrc(6)), fec: None, kind, mid, ids },
    );
    let mut now = Instant(1_000_000);
    let [min, start, max] = [100, 1_000, 20_000].map(Bitrate::from_kbps);
    let mut control = CongestionControl {
        estimator: Estimator::new(Config { start, min, max }, now),
        pacer: Pacer::new(start, now),
    };
    let mut wire = Wire::default();
    let mut exit =
        SendContext { now, sealer: &sealer, control: Some(&mut control), out: &mut wire };
    outbound.send(&mut exit, StreamId(0), &packet(1, now, &content)).unwrap();
    assert_eq!(outbound.due_at(now, Some(&control)), None);
    let rate = Bitrate::from_kbps(9_000);
    control.pacer.probe(now, Probe { id: 1, rate, packets: 5, bytes: 20_000 });
    while let Some(due) = outbound.due_at(now, Some(&control)) {
        now = now.max(due);
        let control = Some(&mut control);
        outbound.flush(&mut SendContext { now, sealer: &sealer, control, out: &mut wire });
    }
    let took = now.since(Instant(1_000_000));
    assert!(wire.1.len() >= 20 && took < Duration::from_millis(25), "{} in {took:?}", wire.1.len());
}

/// Acknowledgements are lost just as easily, and a browser NACKs at most ten times.
#[test]
fn what_was_repaired_is_sent_again_until_somebody_says_that_it_came() {
    let content = content(1000);
    let (_, sealer) = derive(Profile::AeadAes128Gcm, &[1; 56], false).unwrap();
    let (kind, mid) = (MediaKind::Video, Mid::new("0").unwrap());
    let ids = ExtensionIds { transport_seq: 3, ..ExtensionIds::default() };
    let spec = SendSpec { ssrc: Ssrc(5), rtx: Some(Ssrc(6)), fec: None, kind, mid, ids };
    let mut outbound = Outbound::default();
    outbound.open(StreamId(0), spec);
    let path = Path { round_trip: Duration::from_millis(100), loss: 0.4, ..Path::default() };
    let mut wire = Wire::default();
    let mut now = Instant(1_000_000);
    outbound.adapt(now, &path);
    let mut exit = SendContext { now, sealer: &sealer, control: None, out: &mut wire };
    outbound.send(&mut exit, StreamId(0), &packet(1, now, &content)).unwrap();
    now = now + path.round_trip;
    outbound.on_nack(now, StreamId(0), 1, &path);
    let mut sent_until = |outbound: &mut Outbound, end: Instant| {
        let before = wire.1.len();
        while let Some(due) = outbound.due_at(now, None).filter(|due| *due <= end) {
            now = now.max(due);
            outbound.flush(&mut SendContext {
                now,
                sealer: &sealer,
                control: None,
                out: &mut wire,
            });
        }
        wire.1.len() - before
    };
    assert_eq!(sent_until(&mut outbound, Instant(1_200_000)), 3, "copies");
    let again = sent_until(&mut outbound, Instant(2_200_000));
    assert!((4..=5).contains(&again), "{again} in a second, each once a round trip and a report");
    outbound.on_packet_feedback(Instant(2_200_000), outbound.newest_number(), true, &path);
    assert_eq!(sent_until(&mut outbound, Instant(4_000_000)), 0);
    assert_eq!(outbound.due_at(Instant(4_000_000), None), None);
}

#[test]
fn audio_is_sent_in_copies_to_who_takes_no_earlier_audio_while_frames_show_the_loss() {
    let content = content(100);
    let (_, sealer) = derive(Profile::AeadAes128Gcm, &[1; 56], false).unwrap();
    let (mid, ids) = (Mid::new("0").unwrap(), ExtensionIds::default());
    let sent = |red_type, has_frames| {
        let mut outbound = Outbound::default();
        for (id, kind) in [(0, MediaKind::Video), (1, MediaKind::Audio)] {
            let ssrc = Ssrc(u32::from(id) + 5);
            outbound.open(StreamId(id), SendSpec { ssrc, rtx: None, fec: None, kind, mid, ids });
        }
        let mut now = Instant(1_000_000);
        let mut wire = Wire::default();
        let mut exit = SendContext { now, sealer: &sealer, control: None, out: &mut wire };
        if has_frames {
            outbound.send(&mut exit, StreamId(0), &packet(1, now, &content)).unwrap();
        }
        let round_trip = Duration::from_millis(100);
        outbound.adapt(now, &Path { round_trip, loss: 0.4, is_congested: false });
        let before = exit.out.1.len();
        let audio = OutboundPacket { red_type, ..packet(1, now, &content) };
        outbound.send(&mut exit, StreamId(1), &audio).unwrap();
        while let Some(due) = outbound.due_at(now, None) {
            now = now.max(due);
            outbound.flush(&mut SendContext {
                now,
                sealer: &sealer,
                control: None,
                out: &mut wire,
            });
        }
        wire.1.len() - before
    };
    assert_eq!([sent(None, true), sent(Some(63), true), sent(None, false)], [5, 1, 1]);
}
