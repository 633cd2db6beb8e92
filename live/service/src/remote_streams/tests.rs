//! Tests of the stream relay between nodes.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use cluster_mesh::{MemoryNetwork, Mesh};
use live_core::media::{AudioCodec, AudioConfig, Frame, Time, Unit};
use live_origin::{
    Hls, StreamRegistry, hls,
    registry::{self, Eviction, FrameReader, Publisher, StreamError},
};
use proto::{
    id::{NodeId, StreamName},
    media::MediaKind,
};
use tokio::{
    sync::{mpsc, watch},
    time::timeout,
};

use super::{LIVE, Peers, fetch_all, locations, receive_announcements, serve, start};
use crate::testing::until;

/// Everything expected happens within this; it is long because machines that run tests are busy.
const WITHIN: Duration = Duration::from_secs(20);
const NODE: NodeId = NodeId(1);

/// Two nodes' streams, with the links of one node that reaches itself between them.
struct Pair {
    there: StreamRegistry,
    here: StreamRegistry,
    /// What `there` says that it has.
    reported: mpsc::Sender<(NodeId, Bytes)>,
    _peers: watch::Sender<Peers>,
}

fn show() -> StreamName {
    "show".into()
}

impl Pair {
    fn new() -> Self {
        let mesh = Mesh::in_memory(&MemoryNetwork::default(), NODE);
        let (there, here) = (
            StreamRegistry::new(registry::Config::default()),
            StreamRegistry::new(registry::Config::default()),
        );
        let (reported, frames) = mpsc::channel(8);
        let (peers, seen) = watch::channel(Peers::from([(NODE, 1)]));
        tokio::spawn(serve(mesh.incoming_streams(LIVE), there.clone()));
        tokio::spawn(fetch_all(mesh, here.remote_pulls()));
        tokio::spawn(receive_announcements(frames, seen, here.clone(), watch::Sender::default()));
        Self { there, here, reported, _peers: peers }
    }

    /// Says what is there, and waits until that is known here.
    async fn tell(&self) {
        let streams = self.there.published();
        let frame = postcard::to_vec(&streams).unwrap().into();
        self.reported.send((NODE, frame)).await.unwrap();
        let known = async {
            while self.here.remote_streams().into_keys().collect::<Vec<_>>() != streams {
                tokio::task::yield_now().await;
            }
        };
        timeout(WITHIN, known).await.expect("it is known");
    }

    /// Publishes a second of audio there, as it is and as Opus.
    fn publish(&self) -> Publisher {
        let publisher = self.there.publish_as(&show()).unwrap();
        let record = Bytes::from_static(&[0x11, 0x90]);
        let config = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
        publisher.push(Unit::Audio(Arc::new(config)));
        for at in (0..1_000).step_by(20) {
            publisher.push(Unit::Frame(frame(at)));
            publisher.push_opus(frame(at));
        }
        publisher
    }
}

fn frame(at_ms: u64) -> Frame {
    let (at, data) = (Time::from_ms(at_ms), Bytes::from_static(&[1, 2, 3]));
    Frame { kind: MediaKind::Audio, dts: at, pts: at, keyframe: true, data }
}

/// Follows until a frame of each kind has come.
async fn hears_both(follower: &mut FrameReader) {
    let (mut units, mut opus) = (0, 0);
    while units < 2 || opus < 1 {
        let fresh = timeout(WITHIN, follower.next()).await.expect("something comes");
        let fresh = fresh.expect("the live goes on");
        (units, opus) = (units + fresh.units.len(), opus + fresh.opus.len());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_is_watched_at_a_node_that_does_not_have_it_until_it_ends() {
    let pair = Pair::new();
    let publisher = pair.publish();
    pair.tell().await;
    let _seat = pair.here.watch_as(&show()).unwrap();
    let mut follower = pair.here.follow_for_viewers(&show()).unwrap();
    hears_both(&mut follower).await;
    assert!(pair.here.published().is_empty(), "it is not offered to others again");
    publisher.end();
    let ends = async { while follower.next().await.is_some() {} };
    timeout(WITHIN, ends).await.expect("who watches is told of the end");
}

#[tokio::test(flavor = "multi_thread")]
async fn who_watches_elsewhere_goes_on_when_the_encoder_comes_back() {
    let pair = Pair::new();
    let publisher = pair.publish();
    pair.tell().await;
    let _seat = pair.here.watch_as(&show()).unwrap();
    let mut follower = pair.here.follow_for_viewers(&show()).unwrap();
    hears_both(&mut follower).await;
    drop(publisher);
    let breaks = async {
        while pair.here.info(&show()).unwrap().live {
            tokio::task::yield_now().await;
        }
    };
    timeout(WITHIN, breaks).await.expect("the break is noticed");
    let _again = pair.publish();
    pair.tell().await;
    hears_both(&mut follower).await;
}

#[test]
fn a_stream_that_several_nodes_have_is_fetched_from_the_first() {
    let known = [(NodeId(3), vec![show()]), (NodeId(2), vec!["a".into(), show()])].into();
    let expected = [("a".into(), NodeId(2)), (show(), NodeId(2))].into();
    assert_eq!(locations(&known), expected);
}

/// The streams of a node of `network`.
fn node(network: &MemoryNetwork, id: NodeId) -> StreamRegistry {
    let registry = StreamRegistry::new(registry::Config::default());
    let hls = Hls::new(registry.clone(), hls::Config::default());
    start(&Mesh::in_memory(network, id), &registry, &hls);
    registry
}

#[tokio::test]
async fn a_name_is_refused_while_another_node_confirms_its_publisher() {
    let network = MemoryNetwork::default();
    let [first, second] = [NodeId(1), NodeId(2)].map(|id| node(&network, id));
    let publisher = first.acquire(&show()).await.unwrap();
    until("the announcement", || !second.remote_streams().is_empty()).await;
    assert_eq!(second.acquire(&show()).await.unwrap_err(), StreamError::Busy);

    drop(publisher);
    assert!(!second.remote_streams().is_empty(), "the announcement is out of date");
    assert!(second.acquire(&show()).await.is_ok());
}

#[tokio::test]
async fn of_two_publishers_that_were_admitted_at_once_one_stays() {
    let network = MemoryNetwork::default();
    let [first, second] = [NodeId(1), NodeId(2)].map(|id| node(&network, id));
    let earlier = first.acquire(&show()).await.unwrap();
    let later = second.acquire(&show()).await.unwrap();

    until("the later one to give way", || second.published().is_empty()).await;
    assert!(!later.push(Unit::Frame(frame(0))));
    assert!(earlier.push(Unit::Frame(frame(0))));
}

#[tokio::test]
async fn a_copy_knows_why_its_origin_was_evicted() {
    let pair = Pair::new();
    let publisher = pair.publish();
    pair.tell().await;
    let mut follower = pair.here.follow_for_viewers(&show()).unwrap();
    timeout(WITHIN, follower.next()).await.unwrap();

    publisher.end_after(Some(Eviction::LifetimeOver));
    let is_known = || pair.here.ending_eviction(&show()) == Some(Eviction::LifetimeOver);
    until("the reason is known here", is_known).await;
}
