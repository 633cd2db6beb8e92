//! RTMP tests with ffmpeg, ffprobe, nginx and misbehaving clients.

use std::{net::SocketAddr, process::Stdio, sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use live_core::{
    media::Unit,
    rtmp::{Client, ClientEvent, RtmpError},
};
use live_origin::{
    Dialer, StreamRegistry,
    rtmp::{self, Player, PushGuard, PushState, Pusher},
};
use proto::media::MediaKind;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional},
    net::{TcpListener, TcpStream},
    process::{Child, Command},
    sync::watch,
    time::timeout,
};

use crate::parts::{self, check_times, probe, run, until};

async fn serve(registry: &StreamRegistry) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(rtmp::RtmpServer::new(registry.clone(), 0).serve(listener));
    address
}

/// Frames of 320x180 with B-frames, a key frame each second, and a tone, as fast as they are seen.
fn publish(url: &str, seconds: u32) -> Child {
    let frame = ["-re", "-f", "lavfi", "-i", "testsrc2=size=320x180:rate=30"];
    let audio = ["-re", "-f", "lavfi", "-i", "sine=frequency=440:sample_rate=44100"];
    let coded = "-c:v libx264 -preset ultrafast -bf 2 -g 30 -sc_threshold 0 -pix_fmt yuv420p -c:a aac -f flv";
    Command::new("ffmpeg")
        .args(["-v", "error"])
        .args(frame)
        .args(audio)
        .args(["-t", &seconds.to_string()])
        .args(coded.split(' '))
        .arg(url)
        .stdin(Stdio::null())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .expect("ffmpeg runs")
}

#[tokio::test]
async fn what_ffmpeg_publishes_ffprobe_plays_without_a_fault_in_its_times() {
    let registry = parts::hub();
    let address = serve(&registry).await;
    let url = format!("rtmp://{address}/live/show");
    let mut publisher = publish(&url, 6);
    until("the stream is live", || async { registry.info(&"show".into()).is_some_and(|i| i.live) })
        .await;

    let second = publish(&url, 6).wait_with_output().await.unwrap();
    let text = String::from_utf8_lossy(&second.stderr).into_owned();
    assert!(text.contains("another publisher holds"), "{text}");

    // Ends when the publisher says that it is over.
    let [video, audio] = probe(&url).await;
    assert!(publisher.wait().await.unwrap().success());
    assert!(video.len() > 60 && audio.len() > 80, "{} {}", video.len(), audio.len());
    check_times(&video, 0.002);
    check_times(&audio, 0.002);
    let apart = (video[0].pts - audio[0].pts).abs();
    assert!(apart < 0.2, "sound and picture begin {apart} s apart");
    let late = run("ffprobe", &["-v", "error", &url]).await;
    let text = String::from_utf8_lossy(&late.stderr).into_owned();
    assert!(text.contains("the stream has ended"), "{text}");
}

/// Waits for a state of a push.
async fn becomes(
    states: &mut watch::Receiver<PushState>,
    wanted: impl FnMut(&PushState) -> bool,
) -> PushState {
    let state = timeout(Duration::from_secs(30), states.wait_for(wanted)).await;
    state.expect("the push gets there").expect("the push is kept").clone()
}

/// Debian's nginx with its RTMP module.
fn nginx(folder: &std::path::Path, port: u16) -> Child {
    let config = format!(
        "load_module /usr/lib/nginx/modules/ngx_rtmp_module.so;
         daemon off; master_process off; pid {0}/pid; error_log {0}/log;
         events {{ worker_connections 64; }}
         rtmp {{ server {{ listen 127.0.0.1:{port}; application live {{ live on; }} }} }}",
        folder.display()
    );
    std::fs::write(folder.join("conf"), config).unwrap();
    Command::new("/usr/sbin/nginx")
        .arg("-c")
        .arg(folder.join("conf"))
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .expect("nginx runs")
}

/// Sends every push to this machine.
struct Loopback;

impl PushGuard for Loopback {
    fn addresses<'a>(
        &'a self,
        _: &'a str,
        port: u16,
    ) -> BoxFuture<'a, std::io::Result<Vec<SocketAddr>>> {
        Box::pin(async move { Ok(vec![([127, 0, 0, 1], port).into()]) })
    }
}

#[tokio::test]
async fn a_server_that_dies_gets_the_stream_again_when_it_is_back() {
    let registry = parts::hub();
    let address = serve(&registry).await;
    let free = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().port();
    let target = format!("rtmp://127.0.0.1:{free}/live/copy");
    let pusher = Pusher::new(registry.clone(), Dialer::default(), Arc::new(Loopback));
    let push = pusher.push(&"show".into(), &target).unwrap();
    assert_eq!(push.state(), PushState::Idle);
    let _publisher = publish(&format!("rtmp://{address}/live/show"), 60);
    let mut states = push.states();
    becomes(&mut states, |state| matches!(state, PushState::Recovering { .. })).await;

    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let mut server = nginx(folder.path(), free);
        becomes(&mut states, |state| *state == PushState::Live).await;
        let streams = "stream=codec_name,width,sample_rate";
        let few = ["-v", "error", "-read_intervals", "%+2", "-show_entries", streams, "-of", "csv"];
        let seen = run("ffprobe", &[&few[..], &[target.as_str()]].concat()).await;
        let seen = String::from_utf8_lossy(&seen.stdout).into_owned();
        assert!(seen.contains("h264,320") && seen.contains("aac,44100"), "{seen}");
        server.kill().await.unwrap();
        becomes(&mut states, |state| matches!(state, PushState::Recovering { .. })).await;
    }
}

#[tokio::test]
async fn a_push_over_tls_arrives_whole_where_the_certificate_is_trusted() {
    let (here, there) = (parts::hub(), parts::hub());
    let inside = serve(&there).await;
    let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let server = rustls::ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(
            vec![certified.cert.der().clone()],
            rustls::pki_types::PrivateKeyDer::Pkcs8(certified.signing_key.serialize_der().into()),
        )
        .unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(server));
        while let Ok((socket, _)) = listener.accept().await {
            let Ok(mut outside) = acceptor.accept(socket).await else { continue };
            let mut inside = TcpStream::connect(inside).await.unwrap();
            tokio::spawn(async move { copy_bidirectional(&mut outside, &mut inside).await });
        }
    });
    let url = format!("rtmps://localhost:{port}/live/copy");
    let publisher = here.publish_as(&"show".into()).unwrap();

    let distrustful = Pusher::new(here.clone(), Dialer::default(), Arc::new(Loopback))
        .push(&"show".into(), &url)
        .unwrap();
    let mut states = distrustful.states();
    let state = becomes(&mut states, |state| matches!(state, PushState::Recovering { .. })).await;
    let text = format!("{state:?}");
    assert!(text.contains("certificate"), "{text}");
    drop(distrustful);

    let mut roots = rustls::RootCertStore::empty();
    roots.add(certified.cert.der().clone()).unwrap();
    let trusting = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let pusher =
        Pusher::new(here.clone(), Dialer::with_tls(Arc::new(trusting)), Arc::new(Loopback));
    let push = pusher.push(&"show".into(), &url).unwrap();
    becomes(&mut push.states(), |state| *state == PushState::Live).await;
    let mut viewer = there.watch_as(&"copy".into()).unwrap();
    let units = parts::stream(2).await;
    let sent = units.clone();
    tokio::spawn(async move {
        for unit in sent {
            publisher.push(unit);
            tokio::task::yield_now().await;
        }
        publisher.end();
    });
    let mut arrived = Vec::new();
    while let Some(chunk) = viewer.next().await {
        arrived.extend(chunk.units().iter().cloned());
    }
    let video_frames = |units: &[Unit]| {
        let frames = units.iter().filter_map(|unit| match unit {
            Unit::Frame(frame) if frame.kind == MediaKind::Video => Some(frame.data.clone()),
            _ => None,
        });
        frames.collect::<Vec<_>>()
    };
    assert_eq!(video_frames(&arrived), video_frames(&units));
}

/// Speaks until it is publishing or refused.
async fn begin(client: &mut Client, socket: &mut TcpStream) -> Result<(), RtmpError> {
    loop {
        while let Some(bytes) = client.poll_output() {
            socket.write_all(&bytes).await.unwrap();
        }
        let mut buffer = [0; 4_096];
        let count = socket.read(&mut buffer).await.unwrap();
        assert!(count > 0, "the server closed the connection");
        client.handle_input(&buffer[..count]);
        while let Some(event) = client.poll_event()? {
            if event == ClientEvent::Ready {
                return Ok(());
            }
        }
    }
}

#[tokio::test]
async fn who_does_not_say_what_it_wants_is_let_go() {
    let address = serve(&parts::hub()).await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    socket.write_all(&[3]).await.unwrap();
    tokio::time::pause();
    assert_eq!(socket.read(&mut [0; 64]).await.unwrap(), 0);
}

#[tokio::test]
async fn a_publisher_that_sends_nothing_is_told_so_and_its_stream_is_free() {
    let registry = parts::hub();
    let address = serve(&registry).await;
    let mut socket = TcpStream::connect(address).await.unwrap();
    let mut client = Client::push_to(format!("rtmp://{address}/live/show").parse().unwrap());
    begin(&mut client, &mut socket).await.unwrap();
    assert!(registry.info(&"show".into()).unwrap().live);
    tokio::time::pause();
    let refused = begin(&mut client, &mut socket).await.unwrap_err();
    assert!(refused.to_string().contains("waiting for audio or video"), "{refused}");
    drop(socket);
    until("nobody publishes", || async { !registry.info(&"show".into()).unwrap().live }).await;
}

#[tokio::test]
async fn who_may_not_publish_or_play_hears_why() {
    let closed = StreamRegistry::new(live_origin::registry::Config::default());
    let address = serve(&closed).await;
    for (path, why) in
        [("live/show?txSecret=1&txTime=5", "signature is wrong"), ("app/show", "rtmp://HOST/live")]
    {
        for client in [Client::push_to, Client::play] {
            let mut socket = TcpStream::connect(address).await.unwrap();
            let mut client = client(format!("rtmp://{address}/{path}").parse().unwrap());
            let refused = begin(&mut client, &mut socket).await.unwrap_err();
            assert!(refused.to_string().contains(why), "{refused}");
        }
    }
}

#[tokio::test]
async fn what_another_server_sends_is_played_from_there_piece_by_piece() {
    let free = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let _server = nginx(folder.path(), free.port());
    until("nginx listens", || async { TcpStream::connect(free).await.is_ok() }).await;
    let url = format!("rtmp://{free}/live/show");
    let _publisher = publish(&url, 60);
    let mut player = Player::open(&Dialer::default(), url.parse().unwrap(), &[free]).await.unwrap();
    let (mut frames, mut audio_frames) = (Vec::new(), Vec::new());
    while frames.len() < 30 || audio_frames.len() < 30 {
        let unit = timeout(Duration::from_secs(30), player.next()).await.expect("it goes on");
        match unit.unwrap().expect("it does not end").into_unit().expect("its audio is AAC") {
            Unit::Frame(frame) if frame.kind == MediaKind::Video => frames.push(frame.dts),
            Unit::Frame(frame) => audio_frames.push(frame.dts),
            Unit::Video(config) => assert_eq!((config.width, config.height), (320, 180)),
            Unit::Audio(config) => assert_eq!(config.rate_hz, 44_100),
            Unit::Data(_) => {}
        }
    }
    assert!(frames.is_sorted() && audio_frames.is_sorted(), "{frames:?} {audio_frames:?}");
}
