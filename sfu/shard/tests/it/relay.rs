//! Tests of media between nodes: sets of shards over loopback, with the test as their mesh.

use std::{
    collections::BTreeSet,
    net::{SocketAddr, UdpSocket},
};

use proto::{
    id::{NodeId, ShardId, TrackKey},
    media::{Mid, Quality},
};
use sfu_relay::{Alias, RequestKind, TrackRequest};
use sfu_shard::{
    api::{
        PeerMode, RELAY_VERSION, RelayCommand, RelayConfig, RelayEvent, RelaySecret, ShardCommand,
        ShardEvent, TapId,
    },
    metrics::DropReason,
};
use str0m::media::{
    Direction::{RecvOnly, SendOnly},
    MediaKind::{Audio, Video},
};

use crate::{
    client::{Arrived, Source, now},
    world::{PATIENCE, World, loopback},
};

const QHF: &[&str] = &["q", "h", "f"];

/// A client: its node, and its index there.
type Who = (usize, usize);

/// Nodes of two shards. A track has the same key on all of them.
struct Cluster {
    nodes: Vec<World>,
    /// The last demand that crossed, as a set of bits.
    demanded: u8,
    retransmitted: u64,
    /// The nodes whose first shard has reported a link as up.
    up: BTreeSet<usize>,
    secrets: u8,
}

fn id(node: usize) -> NodeId {
    NodeId(u16::try_from(node).unwrap())
}

impl Cluster {
    fn new(count: usize) -> Self {
        let nodes = (0..count).map(|_| World::new(2, false)).collect();
        Self { nodes, demanded: 0, retransmitted: 0, up: BTreeSet::new(), secrets: 0 }
    }

    /// Introduces two nodes; with `via`, their first shards reach each other at that address.
    fn introduce(&mut self, a: usize, b: usize, via: Option<SocketAddr>) {
        self.secrets += 1;
        for (node, other) in [(a, b), (b, a)] {
            let direct = self.nodes[other].shards.handles.iter().map(|shard| vec![shard.udp]);
            let config = RelayConfig {
                secret: RelaySecret::new(&[self.secrets; RelaySecret::LEN]).unwrap(),
                is_initiator: node == a,
                version: RELAY_VERSION,
                addresses: via.map_or_else(|| direct.collect(), |via| vec![vec![via]]),
            };
            for shard in 0..if via.is_some() { 1 } else { 2 } {
                let command = RelayCommand::Open(config.clone());
                self.nodes[node].send(shard, ShardCommand::Relay { node: id(other), command });
            }
        }
    }

    fn camera(&mut self, rids: &[&'static str]) -> TrackKey {
        let publisher = self.nodes[0].join(0, PeerMode::Single, &[(Video, SendOnly, rids)]);
        self.nodes[0].publish(publisher, 0, rids)
    }

    fn import(&mut self, (node, shard): (usize, u8), track: TrackKey, from: usize) {
        let spec = self.nodes[from].homes[&track].1.clone();
        self.nodes[node].homes.insert(track, (ShardId(shard), spec.clone()));
        self.nodes[node]
            .send(shard.into(), ShardCommand::RelayTrack { track, node: id(from), spec });
    }

    fn viewer(&mut self, node: usize, shard: usize, track: TrackKey) -> Who {
        let sections: &[(_, _, &[&str])] = &[(Video, RecvOnly, &[]), (Audio, RecvOnly, &[])];
        let viewer = self.nodes[node].join(shard, PeerMode::Single, sections);
        self.nodes[node].subscribe(viewer, track);
        (node, viewer)
    }

    fn arrived(&self, (node, client): Who) -> &[Arrived] {
        &self.nodes[node].clients[client].publisher.arrived
    }

    /// Waits for twenty more packets of a length, which tells their encoding.
    #[track_caller]
    fn receives(&mut self, who: Who, len: usize) {
        let seen = self.arrived(who).len();
        self.until(|c| c.arrived(who)[seen..].iter().filter(|p| p.len == len).count() >= 20);
    }

    #[track_caller]
    fn until(&mut self, mut done: impl FnMut(&Self) -> bool) {
        let deadline = now() + PATIENCE;
        while !done(self) {
            assert!(now() < deadline, "waited in vain");
            (0..self.nodes.len()).for_each(|node| self.step(node));
        }
    }

    fn step(&mut self, from: usize) {
        self.nodes[from].step();
        let events =
            self.nodes[from].events.extract_if(.., |(_, e)| matches!(e, ShardEvent::Relay(_)));
        for (shard, event) in events.collect::<Vec<_>>() {
            if let ShardEvent::Relay(RelayEvent::Stats { stats, .. }) = event {
                self.retransmitted += stats.retransmitted;
                self.up.extend((shard.0 == 0 && stats.up > 0).then_some(from));
            } else if let ShardEvent::Relay(RelayEvent::Request { node, track, request }) = event {
                if let RequestKind::Demand(_, demand) = TrackRequest::decode(&request).unwrap().kind
                {
                    self.demanded = demand.encodings.bits();
                }
                let origin = &self.nodes[usize::from(node.0)];
                let command = RelayCommand::Request { track, request };
                origin.send(
                    origin.homes[&track].0.0.into(),
                    ShardCommand::Relay { node: id(from), command },
                );
            }
        }
    }

    /// What the publisher at the first node was last told to send.
    fn wanted(&self, of: TrackKey) -> Option<Quality> {
        self.nodes[0].events.iter().rev().find_map(|(_, event)| match event {
            ShardEvent::WantedLayers { track, quality_max } if *track == of => Some(*quality_max),
            _ => None,
        })?
    }
}

/// A path between the first shards of two nodes that the test can tamper with.
struct Middle(UdpSocket);

impl Middle {
    fn new(cluster: &mut Cluster) -> Self {
        let socket = UdpSocket::bind(loopback()).unwrap();
        socket.set_nonblocking(true).unwrap();
        cluster.introduce(0, 1, socket.local_addr().ok());
        Self(socket)
    }

    /// Forwards what waits, with each video packet replaced by what `change` makes of it.
    fn step(&self, cluster: &Cluster, mut change: impl FnMut(Vec<u8>) -> Vec<Vec<u8>>) {
        let [a, b] = [0, 1].map(|node| cluster.nodes[node].shards.handles[0].udp);
        let mut buffer = [0; 2_048];
        while let Ok((len, from)) = self.0.recv_from(&mut buffer) {
            let datagram = buffer[..len].to_vec();
            for datagram in if len > 300 { change(datagram) } else { vec![datagram] } {
                self.0.send_to(&datagram, if from == a { b } else { a }).unwrap();
            }
        }
    }
}

#[test]
fn only_the_encodings_that_viewers_of_any_shard_need_are_demanded() {
    let mut cluster = Cluster::new(2);
    let track = cluster.camera(QHF);
    cluster.import((1, 1), track, 0);
    let viewers = [0, 1].map(|shard| cluster.viewer(1, shard, track));
    cluster.introduce(0, 1, None);
    viewers.iter().for_each(|viewer| cluster.receives(*viewer, 900));
    cluster.until(|c| c.demanded == 0b100);
    cluster.nodes[1].view(viewers[0].1, track, Quality::Low);
    cluster.receives(viewers[0], 300);
    cluster.until(|c| c.demanded == 0b101);
    cluster.nodes[1].unsubscribe(viewers[1].1, track);
    cluster.until(|c| c.demanded == 0b001 && c.wanted(track) == Some(Quality::Low));
    cluster.nodes[1].view(viewers[0].1, track, Quality::Medium);
    cluster.receives(viewers[0], 600);
    let arrived = cluster.arrived(viewers[0]);
    assert!(arrived[0].keyframe);
    assert!(arrived.windows(2).all(|pair| pair[0].len == pair[1].len || pair[1].keyframe));
}

#[test]
fn audio_reaches_a_listener_and_a_tap_and_outlives_a_new_introduction() {
    let mut cluster = Cluster::new(2);
    cluster.introduce(0, 1, None);
    let publisher = cluster.nodes[0].join(1, PeerMode::Single, &[(Audio, SendOnly, &[])]);
    let track = cluster.nodes[0].publish_audio(publisher, 0);
    cluster.import((1, 0), track, 0);
    let (tap, (out, mut tapped)) = (TapId(1), tokio::sync::mpsc::channel(4_096));
    cluster.nodes[1].send(0, ShardCommand::Tap { tap, out });
    cluster.nodes[1]
        .send(0, ShardCommand::TapTrack { tap, track, quality_max: Some(Quality::High) });
    cluster.until(|_| tapped.try_recv().is_ok_and(|burst| burst.packets[0].sender_clock.is_some()));
    let listener = cluster.viewer(1, 1, track);
    cluster.receives(listener, 80);
    cluster.introduce(0, 1, None);
    cluster.receives(listener, 80);
    assert!(cluster.wanted(track).is_some());
    cluster.nodes[1].send(0, ShardCommand::Unpublish { track });
    cluster.until(|c| c.wanted(track).is_none());
}

#[test]
fn a_node_starts_from_the_gop_cache_of_the_origin() {
    let mut cluster = Cluster::new(2);
    cluster.introduce(0, 1, None);
    cluster.until(|c| c.up.len() == 2);
    let track = cluster.nodes[0].feed(0, proto::media::MediaKind::Video);
    cluster.import((1, 0), track, 0);
    let (tap, (out, mut tapped)) = (TapId(1), tokio::sync::mpsc::channel(64));
    cluster.nodes[1].send(0, ShardCommand::Tap { tap, out });
    cluster.nodes[1]
        .send(0, ShardCommand::TapTrack { tap, track, quality_max: Some(Quality::Low) });
    let frame = |n: u32| sfu_shard::api::InjectedPacket {
        seq: proto::media::SeqNo(n.into()),
        time: proto::media::RtpTime(n * 3_200),
        marker: true,
        codec: proto::media::Codec::Vp8,
        live_at: now(),
        audio_level: None,
        payload: [0x10, u8::from(n > 1)].into(),
    };
    // The demand crosses with the next step, after these frames, and no others follow.
    cluster.nodes[0]
        .send(0, ShardCommand::InjectPackets { track, packets: (1..4).map(frame).collect() });
    let mut times = Vec::new();
    cluster.until(|_| {
        times.extend(tapped.try_recv().unwrap_or_default().packets.iter().map(|p| p.time.0));
        times.len() >= 3
    });
    assert_eq!(times, [9_400, 9_500, 9_600]);
}

#[test]
fn packets_lost_between_nodes_are_retransmitted() {
    let mut cluster = Cluster::new(2);
    let (middle, track) = (Middle::new(&mut cluster), cluster.camera(&[]));
    cluster.import((1, 0), track, 0);
    let (viewer, mut count) = (cluster.viewer(1, 0, track), 0);
    cluster.until(|c| {
        middle.step(c, |datagram| {
            count += 1;
            if count % 10 == 0 { Vec::new() } else { vec![datagram] }
        });
        let mut seqs: Vec<u64> = c.arrived(viewer).iter().map(|packet| packet.seq).collect();
        seqs.sort_unstable();
        seqs.dedup();
        c.retransmitted >= 5 && seqs.windows(50).any(|run| run[0] + 49 == run[49])
    });
}

#[test]
fn forged_replayed_and_foreign_packets_are_refused_and_counted() {
    let mut cluster = Cluster::new(2);
    let (middle, track) = (Middle::new(&mut cluster), cluster.camera(&[]));
    cluster.import((1, 0), track, 0);
    let viewer = cluster.viewer(1, 0, track);
    cluster.until(|c| {
        middle.step(c, |datagram| vec![datagram]);
        !c.arrived(viewer).is_empty()
    });
    let counters = cluster.nodes[1].shards.handles[0].counters.clone();
    let reasons =
        [DropReason::RelayForged, DropReason::RelayUnknownLink, DropReason::RelayReplayed];
    let refused = || reasons.map(|reason| counters.dropped(reason));
    let (expected, mut rounds) = (refused().map(|before| before + 10), 0..10);
    cluster.until(|c| {
        middle.step(c, |datagram| {
            let mut copies = vec![datagram; 4];
            copies[0][100] ^= 1;
            copies[1][8] ^= 1;
            copies.split_off(if rounds.next().is_some() { 0 } else { 3 })
        });
        refused() == expected && c.arrived(viewer).len() > 20
    });
    let kind = RequestKind::Demand(1, sfu_core::LinkDemand::up_to(Quality::Low));
    let request = TrackRequest { shard: ShardId(0), alias: Alias(999), kind }.encode();
    let command = RelayCommand::Request { track, request };
    cluster.nodes[0].send(0, ShardCommand::Relay { node: id(1), command });
    cluster.until(|c| {
        middle.step(c, |datagram| vec![datagram]);
        counters.dropped(DropReason::RelayUnknownAlias) > 0
    });
}

#[test]
fn viewers_keep_their_stream_while_the_publisher_migrates() {
    let mut cluster = Cluster::new(3);
    [(0, 1), (0, 2), (1, 2)].into_iter().for_each(|(a, b)| cluster.introduce(a, b, None));
    let track = cluster.camera(QHF);
    (1..3).for_each(|node| cluster.import((node, 0), track, 0));
    let viewers: Vec<Who> = (0..6).map(|n| cluster.viewer(n / 2, n % 2, track)).collect();
    viewers.iter().for_each(|viewer| cluster.receives(*viewer, 900));
    let mut former: Who = (0, 0);
    // To another node and home shard, to another shard of that node, and back.
    for (node, shard) in [(1, 1), (1, 0), (0, 0)] {
        let world = &mut cluster.nodes[node];
        let publisher = world.join(shard.into(), PeerMode::Single, &[(Video, SendOnly, QHF)]);
        let client = &mut world.clients[publisher];
        client.sources.push(Source::video(client.mids[0], QHF));
        let (peer, mid) = (client.id, Mid::new(&client.mids[0]).unwrap());
        let (home, spec) = (ShardId(shard), world.homes[&track].1.clone());
        world.homes.insert(track, (home, spec.clone()));
        world.send(shard.into(), ShardCommand::Publish { peer, mid, track, spec });
        (0..2).for_each(|shard| world.send(shard, ShardCommand::MoveTrack { track, home }));
        for other in (0..3).filter(|other| *other != node) {
            cluster.import((other, cluster.nodes[other].homes[&track].0.0), track, node);
        }
        let world = &mut cluster.nodes[former.0];
        world.clients[former.1].is_frozen = true;
        world.send(
            world.clients[former.1].shard,
            ShardCommand::Close { peer: world.clients[former.1].id },
        );
        former = (node, publisher);
        let seen: Vec<usize> = viewers.iter().map(|who| cluster.arrived(*who).len()).collect();
        cluster.until(|c| viewers.iter().zip(&seen).all(|(who, n)| c.arrived(*who).len() > n + 30));
    }
    for viewer in viewers {
        let mut arrived = cluster.arrived(viewer).to_vec();
        arrived.sort_by_key(|packet| packet.seq);
        assert!(arrived.windows(2).all(|pair| pair[0].ssrc == pair[1].ssrc));
        assert!(arrived.windows(2).all(|pair| pair[0].time <= pair[1].time), "time goes on");
        assert!(arrived.iter().filter(|packet| packet.keyframe).count() >= 4);
    }
}

#[test]
fn a_track_crosses_to_the_last_of_a_hundred_nodes() {
    let mut cluster = Cluster::new(2);
    for absent in 2..100_u8 {
        let command = RelayCommand::Open(RelayConfig {
            secret: RelaySecret::new(&[absent; RelaySecret::LEN]).unwrap(),
            is_initiator: true,
            version: RELAY_VERSION,
            addresses: vec![Vec::new()],
        });
        cluster.nodes[0].send(0, ShardCommand::Relay { node: id(absent.into()), command });
    }
    cluster.introduce(0, 1, None);

    let track = cluster.camera(QHF);
    cluster.import((1, 0), track, 0);
    let viewer = cluster.viewer(1, 0, track);
    cluster.until(|cluster| !cluster.arrived(viewer).is_empty());
}
