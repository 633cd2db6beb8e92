//! Tests of the stream registry.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use bytes::Bytes;
use live_core::{
    gop_cache::{BROKEN_FOR_MAX, SILENT_FOR_MAX},
    media::{AudioCodec, AudioConfig, Frame, Time, Unit},
    url_signing::{AccessDenied, AccessRequest, AccessRules, Action, Protocol, StreamAccess, sign},
};
use proto::{
    id::{NodeId, StreamName},
    media::MediaKind,
};

use super::{Config, Publisher, StreamError, StreamRegistry};

fn show() -> StreamName {
    "show".into()
}

fn begin(publisher: &Publisher) {
    let record = Bytes::from_static(&[0x11, 0x90]);
    let config = AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 };
    assert!(publisher.push(Unit::Audio(Arc::new(config))));
}

fn play(publisher: &Publisher, from_ms: u64, until_ms: u64) {
    for at in (from_ms..until_ms).step_by(20).map(Time::from_ms) {
        let data = Bytes::from_static(&[1, 2, 3]);
        let frame = Frame { kind: MediaKind::Audio, dts: at, pts: at, keyframe: true, data };
        publisher.push(Unit::Frame(frame));
    }
}

#[tokio::test]
async fn what_is_published_is_seen_by_all_who_watch() {
    let registry = StreamRegistry::new(Config::default());
    let publisher = registry.publish_as(&show()).unwrap();
    begin(&publisher);
    let mut viewers: Vec<_> = (0..10).map(|_| registry.watch_as(&show()).unwrap()).collect();
    assert_eq!(registry.info(&show()).unwrap().viewers, 10);
    play(&publisher, 0, 120);
    let first = viewers[0].next().await.unwrap();
    for viewer in &mut viewers[1..] {
        assert!(Arc::ptr_eq(&viewer.next().await.unwrap(), &first), "made once, shared by all");
    }
    publisher.end();
    for viewer in &mut viewers {
        while viewer.next().await.is_some() {}
    }
    drop(viewers);
    assert_eq!(registry.info(&show()).unwrap().viewers, 0);
    assert_eq!(registry.watch_as(&show()).unwrap_err(), StreamError::Ended);
}

#[tokio::test]
async fn parts_of_the_program_read_a_stream_and_are_no_viewers() {
    let registry = StreamRegistry::new(Config { viewers_max: 1, ..Config::default() });
    let publisher = registry.publish_as(&show()).unwrap();
    begin(&publisher);
    play(&publisher, 0, 120);
    let mut recorder = registry.read_as(&show()).unwrap();
    assert_eq!(registry.info(&show()).unwrap().viewers, 0);
    let viewer = registry.watch_as(&show()).unwrap();
    assert!(recorder.next().await.is_some());
    drop(recorder);
    assert_eq!(registry.info(&show()).unwrap().viewers, 1, "only who is counted leaves the counts");
    assert_eq!(registry.watch_as(&show()).unwrap_err(), StreamError::Full);
    drop(viewer);
    assert_eq!(registry.info(&show()).unwrap().viewers, 0);
}

#[tokio::test]
async fn a_follower_does_not_wait_for_a_chunk() {
    let registry = StreamRegistry::new(Config::default());
    let publisher = registry.publish_as(&show()).unwrap();
    begin(&publisher);
    play(&publisher, 0, 20);
    let mut follower = registry.follow_as(&show()).unwrap();
    assert_eq!(follower.next().await.unwrap().units.len(), 2, "the configuration and a frame");
    for at in (20..400).step_by(20) {
        play(&publisher, at, at + 20);
        assert_eq!(follower.next().await.unwrap().units.len(), 1);
    }
    assert_eq!(registry.info(&show()).unwrap().viewers, 0);
    publisher.end();
    assert_eq!(follower.next().await, None);
    assert_eq!(registry.follow_as(&show()).unwrap_err(), StreamError::Ended);
}

#[tokio::test(start_paused = true)]
async fn who_watches_a_broken_push_stays_for_its_publisher() {
    let registry = StreamRegistry::new(Config::default());
    let publisher = registry.publish_as(&show()).unwrap();
    begin(&publisher);
    play(&publisher, 0, 200);
    let mut viewer = registry.watch_as(&show()).unwrap();
    drop(publisher);
    while tokio::time::timeout(Duration::from_millis(1), viewer.next()).await.is_ok() {}
    let again = registry.publish_as(&show()).expect("the name waits for its publisher");
    begin(&again);
    play(&again, 0, 200);
    assert!(viewer.next().await.is_some(), "the viewer stayed and goes on");
}

#[test]
fn a_second_publisher_waits_until_the_first_is_gone() {
    let registry = StreamRegistry::new(Config::default());
    let first = registry.publish_as(&show()).unwrap();
    assert_eq!(registry.publish_as(&show()).unwrap_err(), StreamError::Busy);
    drop(first);
    let second = registry.publish_as(&show()).unwrap();
    assert!(registry.info(&show()).unwrap().live);
    assert!(
        SILENT_FOR_MAX < BROKEN_FOR_MAX,
        "viewers are still there when a silent one is replaced"
    );
    drop(second);
    assert!(!registry.info(&show()).unwrap().live);
}

#[test]
fn streams_and_viewers_have_a_limit() {
    let registry =
        StreamRegistry::new(Config { streams_max: 1, viewers_max: 1, ..Config::default() });
    let _publisher = registry.publish_as(&show()).unwrap();
    assert_eq!(registry.publish_as(&"other".into()).unwrap_err(), StreamError::Full);
    let viewer = registry.watch_as(&show()).unwrap();
    assert_eq!(registry.watch_as(&show()).unwrap_err(), StreamError::Full);
    drop(viewer);
    assert!(registry.watch_as(&show()).is_ok());
}

#[tokio::test]
async fn endpoints_ask_the_gate() {
    let rules = AccessRules { keys: vec!["key".into()], ..AccessRules::default() };
    let registry = StreamRegistry::new(Config {
        access: StreamAccess { push: rules.clone(), play: rules },
        ..Config::default()
    });
    let visit = AccessRequest {
        action: Action::Push,
        protocol: Protocol::Rtmp,
        app: None,
        stream: "show",
        query: "",
        referer: None,
        address: None,
    };
    assert_eq!(
        registry.publish(&visit).await.unwrap_err(),
        StreamError::Denied(AccessDenied::Unsigned)
    );
    let query = sign("key", "show", u64::from(u32::MAX));
    let signed = AccessRequest { query: &query, ..visit };
    let _publisher = registry.publish(&signed).await.unwrap();
    assert_eq!(
        registry.watch(&visit).await.unwrap_err(),
        StreamError::Denied(AccessDenied::Unsigned)
    );
    assert!(registry.watch(&AccessRequest { action: Action::Play, ..signed }).await.is_ok());
}

#[tokio::test]
async fn a_key_stands_for_a_name_until_it_is_taken_back() {
    let push = AccessRules { keys: vec!["main".into()], ..AccessRules::default() };
    let registry = StreamRegistry::new(Config {
        access: StreamAccess { push, ..StreamAccess::default() },
        ..Config::default()
    });
    let with = async |stream| {
        let (action, query) = (Action::Push, "");
        registry
            .publish(&AccessRequest {
                action,
                protocol: Protocol::Rtmp,
                app: None,
                stream,
                query,
                referer: None,
                address: None,
            })
            .await
    };
    assert!(with("secret").await.is_err());
    let mut changes = registry.changes();
    registry.set_keys([("secret".to_owned(), show())].into());
    let publisher = with("secret").await.unwrap();
    assert_eq!(publisher.name(), &show());
    assert!(changes.changed().await.is_ok());
    assert_eq!(registry.publisher_of(&show()), Some(1));
    assert!(registry.info(&"secret".into()).is_none(), "nobody reads it among the streams");
    begin(&publisher);
    registry.set_keys(BTreeMap::new());
    assert!(!publisher.push(Unit::Audio(Arc::new(opus()))), "its publisher is told");
    assert_eq!(registry.publisher_of(&show()), None);
    assert!(with("secret").await.is_err());
}

#[test]
fn a_name_is_owned_by_its_push_signature_or_where_all_is_open() {
    let [push_signed, play_signed] = ["push", "play"].map(|key| sign(key, "show", 0xFFFF_FFFF));
    let other_signed = sign("push", "other", 0xFFFF_FFFF);
    for (is_push_open, is_play_open) in [(false, false), (false, true), (true, false), (true, true)]
    {
        let rules = |key: &str, open| AccessRules {
            keys: vec![key.into()],
            open,
            ..AccessRules::default()
        };
        let access =
            StreamAccess { push: rules("push", is_push_open), play: rules("play", is_play_open) };
        let registry = StreamRegistry::new(Config { access, ..Config::default() });
        let may_own = |query: &str| {
            let action = Action::Push;
            registry.may_own(&AccessRequest {
                action,
                protocol: Protocol::Rtmp,
                app: None,
                stream: "show",
                query,
                referer: None,
                address: None,
            })
        };
        assert!(may_own(&push_signed) && !may_own(&play_signed) && !may_own(&other_signed));
        assert_eq!(may_own(""), is_push_open && is_play_open);
    }
}

fn opus() -> AudioConfig {
    AudioConfig { codec: AudioCodec::Opus, record: Bytes::new(), rate_hz: 48_000, channels: 2 }
}

#[tokio::test]
async fn a_stream_of_another_node_is_fetched_once_for_all_who_watch() {
    let registry = StreamRegistry::new(Config::default());
    let mut fetches = registry.remote_pulls();
    assert_eq!(registry.watch_as(&show()).unwrap_err(), StreamError::NotFound);
    registry.set_remote_streams(BTreeMap::from([(show(), NodeId(2))]));
    let mut viewers: Vec<_> = (0..3).map(|_| registry.watch_as(&show()).unwrap()).collect();
    viewers.push(registry.read_for_viewers(&show()).unwrap());
    let fetch = fetches.try_recv().unwrap();
    assert_eq!((fetch.from, fetch.into.name()), (NodeId(2), &show()));
    assert!(fetches.try_recv().is_err(), "once");
    begin(&fetch.into);
    play(&fetch.into, 0, 120);
    for viewer in &mut viewers {
        assert!(viewer.next().await.is_some());
    }
    assert!(fetch.into.is_watched());
    drop(viewers);
    assert!(!fetch.into.is_watched());
}

#[tokio::test]
async fn a_task_keeps_a_copy_without_viewers_and_has_an_interrupted_one_fetched_again() {
    let registry = StreamRegistry::new(Config::default());
    let mut fetches = registry.remote_pulls();
    registry.set_remote_streams(BTreeMap::from([(show(), NodeId(2))]));
    let task = registry.read_for_task(&show()).unwrap();
    let copy = fetches.try_recv().unwrap().into;
    begin(&copy);
    play(&copy, 0, 120);
    assert!(copy.is_watched());
    assert_eq!(registry.info(&show()).unwrap().viewers, 0);

    drop(copy);
    registry.pull_interrupted();
    let copy = fetches.try_recv().unwrap().into;
    assert!(copy.is_watched());
    drop(task);
    assert!(!copy.is_watched());
}

#[tokio::test]
async fn what_is_fetched_is_for_viewers_alone_and_gives_way_to_a_push() {
    let registry = StreamRegistry::new(Config::default());
    let mut fetches = registry.remote_pulls();
    registry.set_remote_streams(BTreeMap::from([(show(), NodeId(2))]));
    let mut viewer = registry.watch_as(&show()).unwrap();
    let copy = fetches.try_recv().unwrap().into;
    begin(&copy);
    play(&copy, 500_000, 500_120);
    assert!(viewer.next().await.is_some());
    assert!(registry.info(&show()).unwrap().copied);
    assert_eq!(
        registry.read_as(&show()).unwrap_err(),
        StreamError::NotFound,
        "to record or push it"
    );
    assert_eq!(registry.follow_as(&show()).unwrap_err(), StreamError::NotFound, "to pass it on");
    assert_eq!((registry.publisher_of(&show()), registry.published()), (None, Vec::new()));

    let push = registry.publish_as(&show()).expect("a copy gives way");
    assert!(!copy.push(Unit::Audio(Arc::new(opus()))), "who fetches it is told");
    drop(copy);
    begin(&push);
    play(&push, 0, 120);
    let mut until = Time::default();
    while let Some(chunk) = viewer.ready() {
        for unit in chunk.units() {
            let Unit::Frame(frame) = unit else { continue };
            assert!(frame.dts >= until && frame.dts < Time::from_ms(10_000), "{frame:?}");
            until = frame.dts;
        }
    }
    assert!(until > Time::from_ms(150), "the stream's time goes on: {until:?}");
    let mut recorder = registry.read_as(&show()).unwrap();
    push.end();
    let copy = {
        // The encoder moved to another node: local recorders end, local viewers continue.
        let _viewer = registry.watch_as(&show()).unwrap();
        fetches.try_recv().unwrap().into
    };
    assert!(recorder.next().await.is_none());
    copy.end();
}

#[tokio::test(start_paused = true)]
async fn who_watches_a_stream_whose_node_dies_goes_on_with_the_next_that_has_it() {
    let registry = StreamRegistry::new(Config::default());
    let mut fetches = registry.remote_pulls();
    registry.set_remote_streams(BTreeMap::from([(show(), NodeId(2))]));
    let mut viewer = registry.watch_as(&show()).unwrap();
    let first = fetches.try_recv().unwrap().into;
    begin(&first);
    play(&first, 0, 120);
    drop(first);
    registry.set_remote_streams(BTreeMap::new());
    registry.pull_interrupted();
    assert!(fetches.try_recv().is_err(), "it is nowhere");
    while tokio::time::timeout(Duration::from_millis(1), viewer.next()).await.is_ok() {}
    registry.set_remote_streams(BTreeMap::from([(show(), NodeId(3))]));
    registry.pull_interrupted();
    let next = fetches.try_recv().unwrap();
    assert_eq!(next.from, NodeId(3));
    begin(&next.into);
    play(&next.into, 0, 120);
    assert!(viewer.next().await.is_some(), "the viewer stayed and goes on");
    drop(viewer);
    drop(next);
    registry.pull_interrupted();
    assert!(fetches.try_recv().is_err(), "nobody waits for it");
}

#[test]
fn a_node_fetches_so_many_streams_and_no_more() {
    let registry = StreamRegistry::new(Config::default());
    registry.set_copies_max(1);
    let mut fetches = registry.remote_pulls();
    let other = StreamName::from("other");
    registry.set_remote_streams(BTreeMap::from([(show(), NodeId(2)), (other.clone(), NodeId(2))]));
    let _viewer = registry.watch_as(&show()).unwrap();
    assert_eq!(registry.watch_as(&other).unwrap_err(), StreamError::Full);
    fetches.try_recv().unwrap().into.end();
    assert!(registry.watch_as(&other).is_ok());
}
