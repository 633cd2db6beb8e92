//! HLS playback tests.

use std::{collections::BTreeMap, net::SocketAddr, sync::Arc};

use futures_util::future::BoxFuture;
use live_core::{
    media::Unit,
    url_signing::{AccessRules, StreamAccess, sign},
};
use live_origin::{
    Hls, StreamRegistry,
    clock::unix_s,
    hls::{self, RelayedFile, RemoteOrigins},
    http,
    registry::{self, Publisher},
};
use proto::{id::NodeId, media::MediaKind};
use tokio::net::TcpListener;

use crate::parts::{self, check_times, probe};

async fn serve(registry: StreamRegistry, hls: Hls) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, http::router(registry, hls)).await });
    address
}

/// Status, headers and body of a GET, as curl sees them.
async fn get(address: SocketAddr, path: &str) -> (u16, String, String) {
    let url = format!("http://{address}{path}");
    let output = parts::run("curl", &["-s", "-i", "--max-time", "20", &url]).await;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let (head, body) = text.split_once("\r\n\r\n").unwrap_or((&text, ""));
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).unwrap_or(0);
    (status, head.to_ascii_lowercase(), body.to_owned())
}

#[tokio::test]
async fn ffprobe_reads_every_frame_without_a_fault_in_their_times() {
    let units = parts::stream(13).await;
    let sent =
        |kind| units.iter().filter(|u| matches!(u, Unit::Frame(f) if f.kind == kind)).count();
    let (frames, audio_frames) = (sent(MediaKind::Video), sent(MediaKind::Audio));
    let registry = parts::hub();
    let hls = Hls::new(registry.clone(), hls::Config::default());
    let address = serve(registry.clone(), hls.clone()).await;
    let publisher = registry.publish_as(&"show".into()).unwrap();
    let mut units = units.into_iter();
    publisher.push(units.next().unwrap());
    parts::until("the stream is cut", || async { hls.streams() == 1 }).await;
    for unit in units {
        publisher.push(unit);
        // Lets the follower take it.
        tokio::task::yield_now().await;
    }
    let (status, head, main) = get(address, "/live/show.m3u8?token=7").await;
    assert_eq!(status, 200, "{main}");
    assert!(head.contains("access-control-allow-origin: *"), "{head}");
    assert!(main.contains("mp4a.40.2\",RESOLUTION=320x180\nshow/index.m3u8?token=7\n"), "{main}");
    let (_, _, playlist) = get(address, "/live/show/index.m3u8?token=7").await;
    assert!(playlist.contains("#EXT-X-PRELOAD-HINT:TYPE=PART,"), "{playlist}");
    assert_eq!(registry.info(&"show".into()).unwrap().viewers, 1, "who asked twice is one viewer");

    publisher.end();
    parts::until("the end is told", || async {
        get(address, "/live/show/index.m3u8").await.2.contains("#EXT-X-ENDLIST")
    })
    .await;
    let (_, _, plain) = get(address, "/live/show/index.m3u8").await;
    assert!(!plain.contains('?'), "{plain}");
    for query in ["?token=7", "?token=8&next=??"] {
        let (_, _, own) = get(address, &format!("/live/show/index.m3u8{query}")).await;
        let with_query = |text: String, end| text.replace(end, &format!("{end}{query}"));
        assert_eq!(own, [".mp4", ".m4s"].into_iter().fold(plain.clone(), with_query));
    }

    let [video, audio] = probe(&format!("http://{address}/live/show.m3u8")).await;
    assert_eq!(video.len(), frames);
    // Audio from before the first video frame is left out.
    assert!(
        audio.len() <= audio_frames && audio.len() + 3 >= audio_frames,
        "{} of {audio_frames}",
        audio.len()
    );
    check_times(&video, 0.002);
    check_times(&audio, 0.000_1);
    assert!((video[0].pts - audio[0].pts).abs() < 0.1, "{:?} and {:?}", video[0], audio[0]);
}

#[tokio::test]
async fn who_asks_for_the_next_part_gets_it_when_it_is_there() {
    let units = parts::stream(6).await;
    let registry = parts::hub();
    let hls = Hls::new(registry.clone(), hls::Config { always: false, ..hls::Config::default() });
    let address = serve(registry.clone(), hls.clone()).await;
    assert_eq!(get(address, "/live/show/index.m3u8").await.0, 404);
    let publisher = registry.publish_as(&"show".into()).unwrap();
    let (first, rest) = units.split_at(units.len() * 3 / 4);
    publisher.push(first[0].clone());
    // The first viewer starts the follower, and waits for the first segment.
    let viewer = tokio::spawn(async move { get(address, "/live/show/index.m3u8").await });
    parts::until("somebody asks", || async { hls.streams() == 1 }).await;
    for unit in &first[1..] {
        publisher.push(unit.clone());
        tokio::task::yield_now().await;
    }
    let (status, head, playlist) = viewer.await.unwrap();
    assert_eq!(status, 200, "{playlist}");
    assert!(head.contains("cache-control: public, max-age=1"), "{head}");

    let (_, _, playlist) = get(address, "/live/show/index.m3u8").await;
    let hint =
        playlist.split("PRELOAD-HINT:TYPE=PART,URI=\"").nth(1).unwrap().split('"').next().unwrap();
    let (segment, part) =
        hint.trim_end_matches(".m4s").split_once('-').unwrap().1.split_once('.').unwrap();
    let next = format!("/live/show/index.m3u8?_HLS_msn={segment}&_HLS_part={part}");
    let hinted = format!("/live/show/{hint}");
    let waiting =
        tokio::spawn(async move { tokio::join!(get(address, &next), get(address, &hinted)) });
    for unit in rest {
        publisher.push(unit.clone());
        tokio::task::yield_now().await;
    }
    let ((status, head, next), (file_status, file_head, _)) = waiting.await.unwrap();
    assert_eq!((status, file_status), (200, 200));
    assert!(next.contains(&format!("URI=\"{hint}\"")), "{next} has no {hint}");
    assert!(head.contains("cache-control: public, max-age=60"), "{head}");
    assert!(file_head.contains("cache-control: public, max-age=86400, immutable"), "{file_head}");
    let far = format!("/live/show/index.m3u8?_HLS_msn={}", segment.parse::<u64>().unwrap() + 9);
    let (status, _, problem) = get(address, &far).await;
    assert!(status == 400 && problem.contains("\"code\""), "{status}: {problem}");
}

#[tokio::test]
async fn a_playlist_goes_on_after_a_reconnect_and_begins_again_after_a_stay_at_another_node() {
    let units = parts::stream(5).await;
    let registry = parts::hub();
    let hls = Hls::new(registry.clone(), hls::Config::default());
    let address = serve(registry.clone(), hls.clone()).await;
    // Publishes until the encoder is interrupted, and returns the first file of the playlist.
    let publish = async || {
        let publisher = registry.publish_as(&"show".into()).unwrap();
        publisher.push(units[0].clone());
        let rendition = hls.begin_rendition(&"show".into()).unwrap().segmenter();
        for unit in &units[1..] {
            publisher.push(unit.clone());
            tokio::task::yield_now().await;
        }
        let (_, _, playlist) = get(address, "/live/show/index.m3u8").await;
        let init = playlist.lines().find(|line| line.starts_with("#EXT-X-MAP:"));
        (init.expect(&playlist).to_owned(), rendition)
    };

    let (first, rendition) = publish().await;
    assert_eq!(publish().await.0, first);
    assert!(!rendition.is_outdated());

    let mut before = first;
    for is_still_announced in [false, true] {
        registry.set_remote_streams(BTreeMap::from([("show".into(), NodeId(2))]));
        if !is_still_announced {
            registry.set_remote_streams(BTreeMap::new());
        }
        let (after, new_rendition) = publish().await;
        assert_ne!(after, before);
        assert!(rendition.is_outdated() && !new_rendition.is_outdated());
        before = after;
    }
}

#[tokio::test]
async fn an_ended_stream_whose_segments_are_all_withdrawn_is_gone() {
    let units = parts::stream(5).await;
    let registry = parts::hub();
    let hls = Hls::new(registry.clone(), hls::Config::default());
    let address = serve(registry.clone(), hls.clone()).await;
    let publisher = registry.publish_as(&"show".into()).unwrap();
    hls.begin_rendition(&"show".into()).unwrap();
    for unit in units {
        publisher.push(unit);
        tokio::task::yield_now().await;
    }
    publisher.end();
    parts::until("the end is told", || async {
        get(address, "/live/show/index.m3u8").await.2.contains("#EXT-X-ENDLIST")
    })
    .await;

    hls.withdraw("show", u64::MAX);
    for path in ["/live/show.m3u8", "/live/show/all.m3u8", "/live/show/index.m3u8"] {
        let (status, _, problem) = get(address, path).await;
        assert_eq!(status, 410, "{path}: {problem}");
    }
}

/// A node whose viewers need a signature.
struct SignedNode {
    registry: StreamRegistry,
    hls: Hls,
}

/// The one other node that a relay asks.
struct OtherNode(Hls);

impl RemoteOrigins for OtherNode {
    fn fetch<'a>(&'a self, _: NodeId, target: &'a str) -> BoxFuture<'a, Option<RelayedFile>> {
        Box::pin(self.0.answer_node(target))
    }
}

impl SignedNode {
    fn new() -> Self {
        let rules = AccessRules { keys: vec!["key".to_owned()], ..AccessRules::default() };
        let access = StreamAccess { push: rules.clone(), play: rules };
        let registry =
            StreamRegistry::new(registry::Config { access, ..registry::Config::default() });
        Self { hls: Hls::new(registry.clone(), hls::Config::default()), registry }
    }

    /// A link that differs from others by its `number`, with this date if there is one.
    fn link(&self, number: u64, since_s: Option<u64>) -> String {
        let query = sign("key", "show", 0xF000_0000 + number);
        let dated = since_s.map(|since_s| self.registry.dated(&"show".into(), &query, since_s));
        dated.unwrap_or(query)
    }

    async fn publish(&self, units: &[Unit]) -> Publisher {
        let publisher = self.registry.publish_as(&"show".into()).unwrap();
        self.hls.begin_rendition(&"show".into()).unwrap();
        for unit in units {
            publisher.push(unit.clone());
            tokio::task::yield_now().await;
        }
        publisher
    }

    /// The body under `/live/show` and this path; `None`: it is refused.
    async fn get(&self, path: &str, link: &str) -> Option<String> {
        let request = axum::http::Request::get(format!("/live/show{path}?{link}"));
        let answer = self.hls.answer(request.body(()).unwrap()).await.unwrap();
        answer.status().is_success().then(|| String::from_utf8_lossy(answer.body()).into_owned())
    }

    /// The path of the first segment that a link's playlist names.
    async fn segment(&self, link: &str) -> String {
        let playlist = self.get("/index.m3u8", link).await.unwrap();
        let line = playlist.lines().find(|line| !line.starts_with('#')).unwrap();
        format!("/{}", line.split_once('?').unwrap().0)
    }
}

#[tokio::test]
async fn an_ended_broadcast_opens_only_to_links_from_before_its_end() {
    let (origin, relay) = (SignedNode::new(), SignedNode::new());
    relay.hls.set_remote_origins(Arc::new(OtherNode(origin.hls.clone())));
    let publisher = origin.publish(&parts::stream(5).await).await;
    relay.registry.set_remote_streams(BTreeMap::from([("show".into(), NodeId(2))]));

    let watching = [origin.link(1, None), origin.link(2, Some(unix_s()))];
    let unused = origin.link(3, Some(unix_s() - 5));
    let segment = origin.segment(&watching[0]).await;
    for link in &watching {
        assert_eq!(origin.segment(link).await, relay.segment(link).await);
    }
    publisher.end();
    relay.registry.set_remote_streams(BTreeMap::new());

    let forged = format!("{}&txSince=0", origin.link(4, None));
    let late = [origin.link(2, None), origin.link(5, Some(unix_s())), forged];
    for node in [&origin, &relay] {
        for path in [".m3u8", "/all.m3u8", "/index.m3u8", segment.as_str()] {
            for link in watching.iter().chain([&unused]) {
                assert!(node.get(path, link).await.is_some(), "{path}?{link}");
            }
            for link in &late {
                assert!(node.get(path, link).await.is_none(), "{path}?{link}");
            }
        }
    }
}

#[tokio::test]
async fn a_newcomer_gets_an_interrupted_broadcast_only_when_it_goes_on() {
    let node = SignedNode::new();
    let units = parts::stream(5).await;
    drop(node.publish(&units).await);

    let link = node.link(1, None);
    let mut asking = std::pin::pin!(node.get("/index.m3u8", &link));
    assert!(futures_util::FutureExt::now_or_never(&mut asking).is_none());
    let _publisher = node.publish(&units).await;
    assert!(asking.await.is_some());
}

#[tokio::test]
async fn a_broadcast_that_follows_at_once_has_nothing_of_the_last() {
    let node = SignedNode::new();
    let units = parts::stream(5).await;
    let publisher = node.publish(&units).await;
    let rendition = node.hls.begin_rendition(&"show".into()).unwrap().segmenter();
    let segment = node.segment(&node.link(1, None)).await;

    publisher.end();
    let _publisher = node.publish(&units).await;
    let link = node.link(2, None);
    assert_ne!(node.segment(&link).await, segment);
    assert!(node.get(&segment, &link).await.is_none());
    assert!(rendition.is_outdated());
}

#[tokio::test]
async fn a_relay_keeps_what_it_has_cached_of_a_broadcast_from_the_links_of_the_next() {
    let origin = SignedNode::new();
    let relay = SignedNode::new();
    relay.hls.set_remote_origins(Arc::new(OtherNode(origin.hls.clone())));
    let announce = || relay.registry.set_remote_streams([("show".into(), NodeId(2))].into());
    let units = parts::stream(5).await;
    let publisher = origin.publish(&units).await;
    announce();

    // The segment is cached both during the broadcast and after its end.
    let early = origin.link(1, None);
    let segment = relay.segment(&early).await;
    assert!(relay.get(&segment, &early).await.is_some());
    publisher.end();
    relay.registry.set_remote_streams(BTreeMap::new());
    assert!(relay.get(&segment, &early).await.is_some());

    let publisher = origin.publish(&units).await;
    announce();
    let late = origin.link(2, None);
    assert!(relay.get(&segment, &late).await.is_none());
    assert_ne!(relay.segment(&late).await, segment);

    publisher.end();
    relay.registry.set_remote_streams(BTreeMap::new());
    assert!(relay.get(&segment, &late).await.is_none());
}
