//! Fuzz target for what an edge and its upstream send each other.

use live_core::gop_cache::GopCache;
use live_origin::{
    StreamRegistry,
    edge::{
        splicer::Splicer,
        wire::{LinkMessage, Question, Report, StreamMessage, read_report},
    },
    registry::Config,
};
use proto::time::Instant;

/// A byte that chooses the kind of connection, and then its messages.
pub fn messages(data: &[u8]) {
    let Some((kind, rest)) = data.split_first() else { return };
    match kind % 4 {
        0 => stream(rest),
        1 => reports(rest),
        2 => drop(postcard::from_bytes::<LinkMessage>(rest)),
        _ => drop(postcard::from_bytes::<Question>(rest).map(|it| it.request().is_some())),
    }
}

/// Each end of the stream stands for a failover.
fn stream(mut data: &[u8]) {
    let mut splicer = Splicer::default();
    let mut cache = GopCache::new(Instant(0), Config::default().flush_every);

    while let Ok((message, rest)) = postcard::take_from_bytes(data) {
        data = rest;
        let StreamMessage::Units(mut fresh) = message else {
            splicer.reconnect();
            continue;
        };
        splicer.splice(&mut fresh);
        fresh.units.into_iter().for_each(|unit| _ = cache.push(Instant(0), unit));
        fresh.opus.into_iter().for_each(|frame| cache.push_opus(frame));
    }
}

fn reports(mut data: &[u8]) {
    drop(read_report(data));
    let registry = StreamRegistry::new(Config::default());
    let _publisher = registry.publish_as(&"s".into()).expect("an empty registry takes a stream");
    let mut audience = registry.edge_audience();

    while let Ok((report, rest)) = postcard::take_from_bytes::<Report>(data) {
        data = rest;
        audience.report(report.audiences);
        let samples = registry.sample_audiences();
        assert!(samples.iter().all(|it| it.stream.as_str() == "s"), "a made-up stream counts");
    }

    drop(audience);
    assert_eq!(registry.cluster_viewers("s").total(), 0, "viewers outlast their edge");
}
