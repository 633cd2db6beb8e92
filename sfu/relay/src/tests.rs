//! Tests of two links back to back.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use proto::{
    id::{DataTrackId, ShardId, TrackKey},
    media::{
        Codec,
        Quality::{self, High, Low, Medium},
        RtpTime, SeqNo,
    },
    time::Instant,
    unit::Bitrate,
};
use sfu_core::{Availability, Encodings, LinkDemand, SenderClock};
use sfu_rtp::{
    outbound::{CaptureTime, ForwardedExtensions, SharedContent},
    packet::AudioLevel,
};

use crate::*;

const TRACK: TrackKey = TrackKey(0);

#[derive(Default)]
struct Out(Vec<u8>, Vec<(SocketAddr, Vec<u8>)>);

impl Transmit for Out {
    fn bytes(&mut self) -> &mut Vec<u8> {
        &mut self.0
    }

    fn cut(&mut self, start: usize, to: SocketAddr) {
        self.1.push((to, self.0.split_off(start)));
    }
}

fn address(port: u16) -> SocketAddr {
    ([192, 0, 2, 1], port).into()
}

fn endpoint(is_initiator: bool) -> Endpoint {
    let secret = Secret::new(&(0..60).collect::<Vec<u8>>()).unwrap();
    Endpoint { secret, is_initiator, version: VERSION, shard: ShardId(0) }
}

fn media(len: usize, extensions: ForwardedExtensions) -> RelayedPacket {
    let content = Arc::new(SharedContent { payload: vec![9; len].into(), extensions });
    let (seq, time, codec) = (SeqNo(70_000), RtpTime(5), Codec::Av1);
    RelayedPacket {
        quality: High,
        seq,
        time,
        marker: true,
        codec,
        keyframe: KeyframePart::None,
        age_ms: 0,
        sender_clock: None,
        content,
    }
}

fn export(exports: &mut Exports, track: u32, priority: Priority, viewers: u16) {
    let (key, high) = (TrackKey(track.into()), Encodings::only(High));
    let demand = LinkDemand { encodings: high, quality_max: High, viewers };
    assert!(exports.set_demand(key, Alias(track), 1, demand, priority));
    let (encodings, kbps) = match priority {
        Priority::Audio => (high, [0, 0, 30]),
        Priority::Camera | Priority::Screen => (Encodings::ALL, [150, 500, 1_700]),
    };
    exports.set_source(key, Availability { encodings, rates: kbps.map(Bitrate::from_kbps) });
}

/// `a` at port 1 exports a track to `b`, which it looks for at ports 2 and 3.
struct Pair {
    a: Link,
    b: Link,
    b_port: Option<u16>,
    now: Instant,
    arrived: Vec<RelayedPacket>,
}

impl Pair {
    fn new() -> Self {
        let mut pair = Self::idle();
        export(&mut pair.a.exports, 0, Priority::Camera, 1);
        pair.run(10);
        pair
    }

    /// Without the track.
    fn idle() -> Self {
        let a = Link::new(&endpoint(true), ShardId(0), &[address(2), address(3)]).unwrap();
        let b = Link::new(&endpoint(false), ShardId(0), &[address(1)]).unwrap();
        Self { a, b, b_port: Some(3), now: Instant(0), arrived: Vec::new() }
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms {
            self.now = self.now + Duration::from_millis(1);
            let [mut forth, mut back] = [Out::default(), Out::default()];
            self.a.on_time(self.now);
            while self.a.exports.poll_change(self.now).is_some() {}
            self.a.transmit(self.now, &mut forth);
            self.b.transmit(self.now, &mut back);
            let Some(b) = self.b_port.map(address) else { continue };
            for (_, datagram) in forth.1.iter().filter(|(to, _)| *to == b) {
                assert_eq!(self.deliver(datagram), Ok(()));
            }
            for (_, mut datagram) in back.1 {
                self.a.receive(self.now, b, &mut datagram).unwrap();
            }
        }
    }

    fn deliver(&mut self, datagram: &[u8]) -> Result<(), Refusal> {
        if let Received::Media(_, media) =
            self.b.receive(self.now, address(1), &mut datagram.to_vec())?
        {
            self.arrived.push(media);
        }
        Ok(())
    }

    /// The datagrams for payloads of these lengths, not yet delivered.
    fn sealed(&mut self, lens: &[usize]) -> Vec<Vec<u8>> {
        for len in lens {
            self.a.send(self.now, TRACK, media(*len, ForwardedExtensions::default()));
        }
        let mut out = Out::default();
        self.a.transmit(self.now, &mut out);
        out.1.into_iter().map(|(_, datagram)| datagram).collect()
    }

    fn lens(&self) -> Vec<usize> {
        self.arrived.iter().map(|media| media.content.payload.len()).collect()
    }
}

#[test]
fn every_field_of_a_packet_crosses_and_the_sender_clock_only_once() {
    let extensions = ForwardedExtensions {
        audio_level: Some(AudioLevel { level: 30, voice: true }),
        abs_capture_time: CaptureTime::new(&[4; 16]),
        dependency_descriptor: Some([1, 2, 3].into()),
    };
    let sender_clock = Some(SenderClock { wallclock_us: 1 << 50, time: RtpTime(8) });
    let (mut pair, mut import) = (Pair::new(), Import::default());
    for codec in [Codec::Opus, Codec::OpusRed, Codec::Vp8, Codec::Vp9, Codec::H264, Codec::Av1] {
        let sent =
            RelayedPacket { codec, age_ms: 300, sender_clock, ..media(5, extensions.clone()) };
        pair.a.send(pair.now, TRACK, sent.clone());
        pair.run(1);
        let arrived = pair.arrived.pop().unwrap();
        assert_eq!(arrived.sender_clock.is_some(), codec == Codec::Opus);
        let arrived = import.on_media(pair.now, arrived).unwrap();
        assert_eq!(format!("{arrived:?}"), format!("{sent:?}"));
    }
}

#[test]
fn the_first_version_keeps_its_bytes() {
    let mut body = Vec::new();
    media(1, ForwardedExtensions::default()).write(Alias(2), 2, &mut body);
    assert_eq!(body, [0x81, 0x52, 0, 0, 0, 2, 0, 1, 0x11, 0x70, 0, 0, 0, 5, 1, 0, 9]);
    let kind = RequestKind::Demand(7, LinkDemand::up_to(Medium));
    let request = TrackRequest { shard: ShardId(1), alias: Alias(2), kind };
    assert_eq!(request.encode(), [1, 0, 0, 0, 2, 0, 3, 1, 0, 1, 0, 7]);
    assert_eq!(TrackRequest::decode(&request.encode()), Some(request));
    let newer = Endpoint { version: VERSION + 1, ..endpoint(true) };
    assert!(Link::new(&newer, ShardId(0), &[]).is_none());
}

#[test]
fn the_packets_of_a_frame_leave_equally_long() {
    let (mut pair, lens) = (Pair::new(), [1_092, 1_099, 1_100, 1_100]);
    for datagram in pair.sealed(&lens) {
        assert_eq!(datagram.len(), 1_142);
        pair.deliver(&datagram).unwrap();
    }
    assert_eq!(pair.lens(), lens);
}

#[test]
fn a_gap_and_a_lost_tail_are_each_retransmitted_once() {
    let mut pair = Pair::new();
    let datagrams = pair.sealed(&[100, 200, 300]);
    pair.deliver(&datagrams[1]).unwrap();
    pair.run(50);
    assert_eq!(pair.lens(), [200, 100, 300]);
    pair.run(500);
    assert_eq!((pair.arrived.len(), pair.a.take_stats().retransmitted), (3, 2));
}

#[test]
fn a_changed_reflected_or_repeated_datagram_is_refused() {
    let mut pair = Pair::new();
    let datagram = pair.sealed(&[20]).remove(0);
    for bit in 0..datagram.len() * 8 {
        let mut changed = datagram.clone();
        changed[bit / 8] ^= 1 << (bit % 8);
        assert!(pair.deliver(&changed).is_err() && pair.deliver(&datagram[..bit / 8]).is_err());
    }
    let reflected = pair.a.receive(pair.now, address(3), &mut datagram.clone());
    assert_eq!(reflected.err(), Some(Refusal::UnknownLink));
    assert_eq!(pair.deliver(&datagram), Ok(()));
    for _ in 0..200 {
        assert_eq!(pair.deliver(&datagram), Err(Refusal::Replayed), "also beyond the window");
        let newest = pair.sealed(&[1; 50]).pop().unwrap();
        pair.deliver(&newest).unwrap();
    }
}

#[test]
fn a_link_goes_down_and_finds_another_address_also_one_not_introduced() {
    let mut pair = Pair::new();
    for port in [2, 4] {
        assert_eq!(pair.a.is_up(), Some(true));
        pair.b_port = None;
        pair.run(2_000);
        assert_eq!(pair.a.take_stats().down, 1);
        pair.b_port = Some(port);
        pair.run(600);
        pair.a.send(pair.now, TRACK, media(1, ForwardedExtensions::default()));
        pair.run(1);
        assert!(pair.arrived.pop().is_some());
    }
}

#[test]
fn an_idle_link_echoes_seldom_and_still_notices_a_cut_and_its_end() {
    let mut pair = Pair::idle();
    pair.run(1_000);
    pair.a.take_stats();
    pair.run(20_000);
    assert_eq!(pair.a.take_stats().packets_sent, 8, "four echoes and four replies");

    pair.b_port = None;
    pair.run(7_000);
    assert_eq!(pair.a.is_up(), Some(false));

    pair.b_port = Some(3);
    pair.run(300);
    assert_eq!(pair.a.is_up(), Some(true));
}

#[test]
fn both_ends_of_a_silent_track_notice_a_cut_quickly() {
    let mut pair = Pair::new();
    pair.run(11_000);
    pair.b_port = None;
    pair.run(1_800);
    assert_eq!([pair.a.is_up(), pair.b.is_up()], [Some(false); 2]);
}

#[test]
fn a_link_that_was_cut_while_idle_notices_quickly_once_it_is_needed() {
    let needs: [fn(&mut Link, Instant); 3] = [
        Link::expect_media,
        |link, _| export(&mut link.exports, 0, Priority::Camera, 1),
        |link, now| link.send_data(now, DataTrackId(1), vec![1].into()),
    ];
    for need in needs {
        let mut pair = Pair::idle();
        pair.run(1_000);
        pair.b_port = None;
        need(&mut pair.a, pair.now);
        pair.run(1_900);
        assert_eq!(pair.a.is_up(), Some(false));
    }
}

#[test]
fn demand_is_repeated_until_acknowledged_and_when_the_origin_forgets_it() {
    let (mut import, at) = (Import::default(), |ms: u64| Instant(ms * 1_000));
    import.set_demand(at(0), Some(LinkDemand::up_to(Low)));
    assert_eq!([0, 50, 100].map(|ms| import.poll_request(at(ms)).is_some()), [true, false, true]);
    let status = Status { alias: Alias(0), revision: 1, available: Some(Availability::default()) };
    import.on_status(at(110), &status);
    assert_eq!([3_000, 3_200].map(|ms| import.poll_request(at(ms)).is_some()), [false, true]);
    import.set_demand(at(4_000), None);
    assert_eq!(
        [4_000, 5_000].map(|ms| import.poll_request(at(ms))),
        [Some(RequestKind::Stop), None]
    );
    import.on_status(at(5_000), &status);
    assert_eq!(import.poll_request(at(5_100)), Some(RequestKind::Stop));
}

#[test]
fn cameras_are_shed_before_screens_and_audio_last_but_for_the_loudest() {
    let (mut exports, now) = (Exports::default(), Instant(1));
    export(&mut exports, 0, Priority::Screen, 1);
    export(&mut exports, 1, Priority::Camera, 8);
    export(&mut exports, 2, Priority::Camera, 1);
    (3..10).for_each(|track| export(&mut exports, track, Priority::Audio, 1));
    let sent =
        |e: &Exports, track| Quality::ALL.into_iter().find(|q| e.is_sent(TrackKey(track), *q));
    let audio = |e: &Exports| (3..10).filter(|track| sent(e, *track).is_some()).count();
    for (kbps, video, heard) in [
        (5_000, [Some(High), Some(High), Some(Medium)], 7),
        (2_500, [Some(High), Some(Low), Some(Low)], 7),
        (900, [Some(Low); 3], 7),
        (500, [Some(Low), None, None], 7),
        (0, [None; 3], 5),
    ] {
        exports.shed(now, Bitrate::from_kbps(kbps));
        assert_eq!(([0, 1, 2].map(|t| sent(&exports, t)), audio(&exports)), (video, heard));
    }
    assert_eq!(sent(&exports, 3), None);
    let audio_level = Some(AudioLevel { level: 20, voice: true });
    let mut speech = media(1, ForwardedExtensions { audio_level, ..Default::default() });
    for _ in 0..5 {
        exports.admit(TrackKey(3), &mut speech);
    }
    exports.follow_speakers();
    assert_eq!((sent(&exports, 3), audio(&exports)), (Some(High), 5));
    exports.restore(now, None);
    assert_eq!(exports.shed_count(), 0);
}

#[test]
fn a_key_frame_waits_a_while_for_its_first_packet() {
    let part = |keyframe, time| RelayedPacket {
        keyframe,
        time: RtpTime(time),
        ..media(1, ForwardedExtensions::default())
    };
    let (mut import, now) = (Import::default(), Instant(0));
    assert!(import.on_media(now, part(KeyframePart::Rest, 1)).is_none());
    assert!(import.poll_held(now).is_empty());
    assert!(import.on_media(now, part(KeyframePart::First, 1)).is_some());
    assert_eq!(import.poll_held(now).len(), 1);
    assert!(import.on_media(now, part(KeyframePart::Rest, 1)).is_some());
    assert!(import.on_media(now, part(KeyframePart::Rest, 2)).is_none());
    assert!(import.on_media(now, part(KeyframePart::None, 3)).is_none());
    assert_eq!(import.poll_held(Instant(50_000)).len(), 2);
}

#[test]
fn a_data_track_packet_arrives_whole_or_not_at_all() {
    let mut pair = Pair::new();
    let packet = |len: usize| (0..=250).cycle().take(len).collect::<Vec<u8>>();
    for (track, len) in [(1, 16_000), (2, 3_000), (3, 12), (4, 65_535)] {
        pair.a.send_data(pair.now, DataTrackId(track), packet(len).into());
    }
    let mut out = Out::default();
    pair.a.transmit(pair.now, &mut out);
    out.1.retain(|(_, datagram)| datagram[1] == message::DATA_TRACK);
    assert!(out.1.iter().all(|(_, datagram)| datagram.len() <= 1_200));
    // The first packet has 14 fragments, so this is the middle of the second.
    out.1.remove(15);

    let mut arrived = Vec::new();
    for (_, mut datagram) in out.1 {
        if let Received::Data(track, bytes) =
            pair.b.receive(pair.now, address(1), &mut datagram).unwrap()
        {
            arrived.push((track.0, bytes.to_vec()));
        }
    }
    assert_eq!(arrived, [(1, packet(16_000)), (3, packet(12)), (4, packet(65_535))]);
}

#[test]
fn data_track_packets_that_cannot_leave_are_dropped_and_counted() {
    let mut link = Link::new(&endpoint(true), ShardId(0), &[address(2)]).unwrap();
    for _ in 0..100 {
        link.send_data(Instant(0), DataTrackId(1), vec![0; 64_000].into());
    }
    assert_eq!(link.take_stats().dropped, 35);
    link.on_time(Instant(0) + Duration::from_secs(1));
    assert_eq!(link.take_stats().dropped, 65);
}
