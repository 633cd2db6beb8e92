//! Allocations of a busy link and memory of an idle one. A program of its own with one test,
//! because the allocator counts for all threads.
#![cfg(test)]

use std::{alloc::System, net::SocketAddr, sync::Arc};

use proto::{
    id::{ShardId, TrackKey},
    media::{Codec, MediaKind, Quality::Low, RtpTime, SeqNo, Source},
    time::Instant,
};
use sfu_core::{Availability, Core, CoreConfig, CoreInput, Encodings, LinkDemand, Track};
use sfu_relay::{
    Alias, Endpoint, Import, KeyframePart, Link, Priority, RelayedPacket, Secret, Transmit, VERSION,
};
use sfu_rtp::outbound::{ForwardedExtensions, SharedContent};
use stats_alloc::{INSTRUMENTED_SYSTEM, Region, StatsAlloc};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// Hands each datagram straight to the other link.
struct Wire<'a>(&'a mut Vec<u8>, &'a mut Link, Instant);

impl Transmit for Wire<'_> {
    fn bytes(&mut self) -> &mut Vec<u8> {
        self.0
    }

    fn cut(&mut self, _: usize, to: SocketAddr) {
        self.1.receive(self.2, to, self.0).unwrap();
        self.0.clear();
    }
}

#[test]
fn a_link_allocates_only_received_content_and_returns_its_memory_when_idle() {
    let (mut buffer, track) = (Vec::with_capacity(2_048), TrackKey(0));
    let extensions = ForwardedExtensions::default();
    let content = Arc::new(SharedContent { payload: [0; 1_100].into(), extensions });
    let (seq, time, codec) = (SeqNo(0), RtpTime(0), Codec::Vp8);
    let media = RelayedPacket {
        quality: Low,
        seq,
        time,
        marker: true,
        codec,
        keyframe: KeyframePart::None,
        age_ms: 0,
        sender_clock: None,
        content,
    };
    let region = Region::new(ALLOCATOR);
    let [mut a, mut b] = [true, false].map(|is_initiator| {
        let secret = Secret::new(&[1; Secret::LEN]).unwrap();
        let endpoint = Endpoint { secret, is_initiator, version: VERSION, shard: ShardId(0) };
        Box::new(Link::new(&endpoint, ShardId(0), &[([192, 0, 2, 1], 1).into()]).unwrap())
    });
    a.exports.set_demand(track, Alias(0), 1, LinkDemand::up_to(Low), Priority::Camera);
    a.exports.set_source(track, Availability { encodings: Encodings::ALL, ..Default::default() });
    a.exports.poll_change(Instant(0));
    for ms in 0..62_000 {
        let now = Instant(ms * 1_000);
        if ms < 2_000 {
            (0..25).for_each(|_| a.send(now, track, media.clone()));
        }
        a.on_time(now);
        b.on_time(now);
        a.transmit(now, &mut Wire(&mut buffer, &mut b, now));
        b.transmit(now, &mut Wire(&mut buffer, &mut a, now));
    }
    let used = region.change();
    let idle = used.bytes_allocated - used.bytes_deallocated;
    println!(
        "both ends: {idle} bytes when idle, {} allocations for 50000 packets",
        used.allocations
    );
    assert!(idle < 48 * 1_024);
    assert!((100_000..103_000).contains(&used.allocations), "payload and content, as from a peer");
    let track = idle_track_bytes();
    println!("a known track: {track} bytes in core and import");
    assert!(track < 1_024);
}

fn idle_track_bytes() -> usize {
    let (region, mut core) = (Region::new(ALLOCATOR), Core::new(CoreConfig::default()));
    let (kind, source) = (MediaKind::Video, Source::Camera);
    for track in (0..1_024).map(TrackKey) {
        let spec = Track { kind, source, encodings: [None; 3], muted: false, home: false };
        core.handle_input(Instant(0), CoreInput::AddTrack { track, spec });
    }
    let used = region.change();
    (used.bytes_allocated - used.bytes_deallocated) / 1_024 + size_of::<Import>()
}
