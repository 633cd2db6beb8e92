//! Fixtures of this crate's tests.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_log::{LogClient, MemoryLog};
use live_core::media::{AudioCodec, AudioConfig, Frame, Time, Unit};
use live_origin::{StreamRegistry, clock::unix_ms, registry};
use proto::{id::NodeId, media::MediaKind, time::LogTime};
use state_registry::DOMAINS;
use tokio::time::timeout;

/// Everything expected happens within this; it is long because machines that run tests are busy.
pub(crate) const WITHIN: Duration = Duration::from_secs(20);

pub(crate) fn memory_log() -> (Arc<MemoryLog>, LogClient) {
    MemoryLog::start(DOMAINS, NodeId(1), || LogTime(unix_ms()))
}

pub(crate) fn new_registry() -> StreamRegistry {
    StreamRegistry::new(registry::Config::default())
}

pub(crate) async fn within<T>(what: &str, future: impl Future<Output = T>) -> T {
    timeout(WITHIN, future).await.unwrap_or_else(|_| panic!("never: {what}"))
}

pub(crate) async fn until(what: &str, is: impl Fn() -> bool) {
    let mut polls = tokio::time::interval(Duration::from_millis(10));
    within(what, async {
        while !is() {
            polls.tick().await;
        }
    })
    .await;
}

/// Sends audio under a name, until the task is aborted.
pub(crate) fn send(registry: &StreamRegistry, name: &str) -> tokio::task::JoinHandle<()> {
    send_audio(registry.publish_as(&name.into()).unwrap())
}

/// As [`send`], with a session.
pub(crate) fn send_as_pull(registry: &StreamRegistry, name: &str) -> tokio::task::JoinHandle<()> {
    let publisher = registry.publish_as(&name.into()).unwrap();
    send_audio(publisher.with_source(registry::PublisherSource::PULL))
}

fn send_audio(publisher: registry::Publisher) -> tokio::task::JoinHandle<()> {
    let record = Bytes::from_static(&[0x11, 0x90]);
    let config = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
    publisher.push(Unit::Audio(Arc::new(config)));
    tokio::spawn(async move {
        let mut ticks = tokio::time::interval(Duration::from_millis(20));
        for at in (0..).step_by(20).map(Time::from_ms) {
            ticks.tick().await;
            let (kind, data) = (MediaKind::Audio, Bytes::from_static(&[1, 2, 3]));
            publisher.push(Unit::Frame(Frame { kind, dts: at, pts: at, keyframe: true, data }));
        }
    })
}
