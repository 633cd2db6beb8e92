//! Benchmark server: the shard or the baseline loop, and their metrics.

use std::{
    net::IpAddr,
    sync::{
        Arc,
        mpsc::{Receiver, SyncSender, sync_channel},
    },
    thread::Thread,
    time::Duration,
};

use proto::{
    id::{PeerId, ShardId, TrackKey},
    media::{Codec, MediaKind, Mid, Source},
    unit::Bitrate,
};
use sfu_shard::{
    Events, ShardHandle,
    api::{
        PeerConfig, PeerMode, ShardCommand, ShardConfig, ShardEvent, Timeouts, TrackNames,
        TrackSpec,
    },
    memory_socket::MemorySocket,
    metrics::{Counter, DropReason, LATENCY_BOUNDS_US},
};

use super::{
    Content, Cpu, Lines, count, media_cpu,
    naive::{self, Port, Request},
    pack, resident_kib, say, unpack,
};

/// Metrics at one moment, or of the time between two.
#[derive(Clone, Default)]
struct Metrics {
    cpu: Cpu,
    forwarded: u64,
    sends: u64,
    dropped: u64,
    /// Subscriptions paused for lack of bandwidth.
    paused: u64,
    /// Packets by latency bucket.
    latency: Vec<u64>,
}

const TRACK: TrackKey = TrackKey(1);

/// Where the server's datagrams come from and go to.
pub(crate) enum Endpoint {
    /// A socket at this address.
    Socket(String),
    /// The client in this process.
    Wire(MemorySocket),
}

/// Where the server believes to be when there is no socket.
const WIRE_ADDR: ([u8; 4], u16) = ([10, 0, 0, 1], 4000);

/// What is measured.
pub(crate) enum Engine {
    Shard { handle: ShardHandle, events: Events, content: Content, paused: u64 },
    Naive { asks: SyncSender<Request>, thread: Thread, report: naive::Report },
}

pub(crate) fn run(mut engine: Engine, lines: &Lines) {
    lines.say("ready");
    let mut before = Metrics::default();
    while let Ok(line) = lines.heard.recv() {
        let words: Vec<&str> = line.split(' ').collect();
        match words.as_slice() {
            ["offer", index, sdp] => {
                let answer = engine.answer(index.parse().unwrap(), unpack(sdp));
                lines.say(&format!("answer {index} {}", pack(&answer)));
            }
            ["begin"] => {
                let _ = engine.metrics();
                before = engine.metrics();
            }
            ["end"] => {
                let after = engine.metrics();
                lines.say(&format!("figures {}", difference(&before, &after)));
            }
            ["resources"] => {
                let stats = (media_cpu().us, resident_kib(), count::held_kib());
                count::begin();
                lines.say(&format!("resources {} {} {}", stats.0, stats.1, stats.2));
            }
            ["count"] => {
                before = engine.metrics();
                count::begin();
            }
            ["counted"] => {
                let allocations = count::end();
                let forwarded = engine.metrics().forwarded - before.forwarded;
                lines.say(&format!("allocations {allocations} {forwarded}"));
            }
            _ => return,
        }
    }
}

fn shard(bwe: bool, content: Content, endpoint: Endpoint) -> Engine {
    let mut config = ShardConfig {
        shard: ShardId(0),
        shards: 1,
        udp: WIRE_ADDR.into(),
        announce: Vec::new(),
        announce_tcp: Vec::new(),
        bwe_start: bwe.then(|| Bitrate::from_kbps(5000)),
        timeouts: Timeouts::default(),
    };
    let shards = match endpoint {
        Endpoint::Socket(ip) => {
            config.udp = (ip.parse::<IpAddr>().unwrap(), 0).into();
            sfu_shard::start(vec![config], None).unwrap()
        }
        Endpoint::Wire(wire) => sfu_shard::start_in_memory(config, wire).unwrap(),
    };
    let handle = shards.handles[0].clone();
    let events = shards.events;
    Engine::Shard { handle, events, content, paused: 0 }
}

fn plain(bwe: bool, endpoint: Endpoint) -> Engine {
    let (asks, receiver): (_, Receiver<Request>) = sync_channel(1024);
    let (port, local) = match endpoint {
        Endpoint::Socket(ip) => {
            let socket = std::net::UdpSocket::bind((ip.as_str(), 0)).unwrap();
            let options = socket2::SockRef::from(&socket);
            let _ = options.set_send_buffer_size(8 << 20);
            let _ = options.set_recv_buffer_size(8 << 20);
            let local = socket.local_addr().unwrap();
            (Port::Socket(socket), local)
        }
        Endpoint::Wire(wire) => (Port::Wire(wire), WIRE_ADDR.into()),
    };
    let thread = std::thread::Builder::new().name("naive".into());
    let thread = thread.spawn(move || naive::run(port, local, bwe, &receiver)).unwrap();
    Engine::Naive { asks, thread: thread.thread().clone(), report: naive::Report::default() }
}

impl Engine {
    pub(crate) fn start(engine: &str, bwe: bool, content: Content, endpoint: Endpoint) -> Self {
        if engine == "shard" { shard(bwe, content, endpoint) } else { plain(bwe, endpoint) }
    }

    /// Wakes the media thread when its memory socket has data.
    pub(crate) fn waker(&self) -> Box<dyn Fn() + Send> {
        match self {
            Self::Shard { handle, .. } => {
                let handle = handle.clone();
                Box::new(move || handle.wake())
            }
            Self::Naive { thread, .. } => {
                let thread = thread.clone();
                Box::new(move || thread.unpark())
            }
        }
    }

    fn answer(&mut self, index: usize, sdp: String) -> String {
        match self {
            Self::Naive { asks, .. } => {
                let (reply, answer) = sync_channel(1);
                asks.send(Request::Offer(index, sdp, reply)).unwrap();
                answer.recv().unwrap()
            }
            Self::Shard { handle, events, content, .. } => {
                let peer = PeerId(index as u64);
                let codecs = vec![Codec::Vp8, Codec::Opus];
                let config = PeerConfig { mode: PeerMode::Single, codecs, data: false };
                let mid = sfu_shard::sdp::lines(&sdp)[0].mid;
                handle.send(ShardCommand::Open { peer, config }).unwrap();
                if index == 0 {
                    publish(handle, peer, mid, *content);
                } else {
                    subscribe(handle, peer, *content);
                }
                handle
                    .send(ShardCommand::Offer { peer, request: 1, sdp, codecs: Vec::new() })
                    .unwrap();
                answer(events, peer)
            }
        }
    }

    fn metrics(&mut self) -> Metrics {
        let mut stats = Metrics { cpu: media_cpu(), ..Metrics::default() };
        match self {
            Self::Shard { handle, events, paused, .. } => {
                while let Ok((_, event)) = events.try_recv() {
                    *paused +=
                        u64::from(matches!(event, ShardEvent::StreamState { paused: true, .. }));
                }
                stats.paused = *paused;
                let counters = &handle.counters;
                stats.forwarded = counters.forwarded.packets.get();
                stats.sends = counters.sends.get();
                stats.dropped =
                    DropReason::ALL.iter().map(|reason| counters.dropped(*reason)).sum();
                stats.latency = counters.latency.iter().map(Counter::get).collect();
            }
            Self::Naive { asks, report, .. } => {
                let (reply, reported) = sync_channel(1);
                asks.send(Request::Report(reply)).unwrap();
                let new = reported.recv().unwrap();
                report.forwarded += new.forwarded;
                report.latencies.extend(new.latencies);
                stats.forwarded = report.forwarded;
                stats.sends = report.forwarded;
                stats.latency = vec![0; LATENCY_BOUNDS_US.len() + 1];
                for us in &report.latencies {
                    let bucket = LATENCY_BOUNDS_US.partition_point(|b| *b < u64::from(*us));
                    stats.latency[bucket] += 1;
                }
            }
        }
        stats
    }
}

fn publish(handle: &ShardHandle, peer: PeerId, mid: Mid, content: Content) {
    let spec = spec(content);
    handle.send(ShardCommand::Publish { peer, mid, track: TRACK, spec }).unwrap();
}

fn subscribe(handle: &ShardHandle, peer: PeerId, content: Content) {
    let msid = TrackNames { stream: Arc::from("stream"), track: Arc::from("track") };
    let (home, spec) = (ShardId(0), spec(content));
    handle
        .send(ShardCommand::Subscribe { peer, track: TRACK, home, spec, msid, codec: None })
        .unwrap();
}

fn spec(content: Content) -> TrackSpec {
    let (kind, source) = match content {
        Content::Video => (MediaKind::Video, Source::Camera),
        Content::Audio => (MediaKind::Audio, Source::Microphone),
    };
    TrackSpec {
        kind,
        source,
        encodings: Vec::new(),
        disable_red: false,
        is_encrypted: false,
        muted: false,
        disable_dtx: false,
        stereo: false,
    }
}

fn answer(events: &mut Events, peer: PeerId) -> String {
    loop {
        match events.blocking_recv().unwrap().1 {
            ShardEvent::Answer { peer: for_peer, sdp, .. } if for_peer == peer => return sdp,
            ShardEvent::Refused { error, .. } | ShardEvent::Failed { error, .. } => {
                say(&format!("failed {error:?}"));
                std::process::exit(1);
            }
            _ => {}
        }
    }
}

/// The metrics of the time between, as words: forwarded cpu_us user_ticks system_ticks sends
/// dropped p50_us p99_us paused.
fn difference(before: &Metrics, after: &Metrics) -> String {
    let latency: Vec<u64> = after
        .latency
        .iter()
        .enumerate()
        .map(|(i, n)| n - before.latency.get(i).unwrap_or(&0))
        .collect();
    format!(
        "{} {} {} {} {} {} {} {} {}",
        after.forwarded - before.forwarded,
        after.cpu.us - before.cpu.us,
        after.cpu.ticks.0 - before.cpu.ticks.0,
        after.cpu.ticks.1 - before.cpu.ticks.1,
        after.sends - before.sends,
        after.dropped - before.dropped,
        percentile(&latency, 50).as_micros(),
        percentile(&latency, 99).as_micros(),
        after.paused,
    )
}

/// A percentile out of buckets, by even spread within one.
fn percentile(buckets: &[u64], percent: u64) -> Duration {
    let total: u64 = buckets.iter().sum();
    let mut left = total * percent / 100;
    for (index, count) in buckets.iter().enumerate() {
        let low = index.checked_sub(1).map_or(0, |i| LATENCY_BOUNDS_US[i]);
        let high = LATENCY_BOUNDS_US.get(index).copied().unwrap_or(low * 2);
        if left <= *count {
            let part = (high - low) * left / (*count).max(1);
            return Duration::from_micros(low + part);
        }
        left -= count;
    }
    Duration::ZERO
}
