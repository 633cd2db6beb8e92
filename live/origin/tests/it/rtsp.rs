//! RTSP pull tests against GStreamer's server.

use std::{net::SocketAddr, path::Path, time::Duration};

use live_core::media::{AudioCodec, Frame, Unit, VideoCodec};
use live_origin::{
    Dialer,
    rtsp::{Player, RtspError},
};
use proto::media::MediaKind;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::{TcpListener, TcpStream},
    process::{Child, Command},
    runtime::Handle,
    time::timeout,
};

use crate::parts::{run, until};

/// Sends eight seconds of 320x180 with B-frames and of AAC, from a file, as fast as they are
/// played.
async fn camera(folder: &Path, codec: &str) -> (Child, SocketAddr) {
    let file = folder.join("show.mp4").to_string_lossy().into_owned();
    let video = "-v error -f lavfi -i testsrc2=size=320x180:rate=30 -f lavfi -i sine=sample_rate=44100 -t 8";
    let coder = match codec {
        "h264" => "-c:v libx264 -bf 3 -b_strategy 0",
        _ => "-c:v libx265 -x265-params log-level=error",
    };
    let coded = "-preset veryfast -g 30 -pix_fmt yuv420p -c:a aac";
    let arguments = video.split(' ').chain(coder.split(' ')).chain(coded.split(' '));
    let arguments = arguments.chain([file.as_str()]);
    let made = run("ffmpeg", &arguments.collect::<Vec<_>>()).await;
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let free = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/rtsp_server.py");
    // Debian's Python: others do not know Debian's GStreamer.
    let server = Command::new("/usr/bin/python3")
        .arg(script)
        .args([&free.port().to_string(), &file, codec])
        .kill_on_drop(true)
        .spawn()
        .expect("Python runs");
    until("the camera listens", || async { TcpStream::connect(free).await.is_ok() }).await;
    (server, free)
}

async fn open(url: &str, at: SocketAddr) -> Result<Player, RtspError> {
    Player::open(&Dialer::default(), &url.parse().unwrap(), &[at]).await
}

#[tokio::test]
async fn a_camera_is_played_with_audio_and_video_in_time() {
    let folder = tempfile::tempdir().unwrap();
    let (_server, at) = camera(folder.path(), "h264").await;
    let mut player = open(&format!("rtsp://me:se%3Acret@{at}/camera"), at).await.unwrap();
    let (mut configs, mut frames) = ((None, None), Vec::<Frame>::new());
    let count = |frames: &[Frame], kind| frames.iter().filter(|frame| frame.kind == kind).count();
    while count(&frames, MediaKind::Video) < 90 || count(&frames, MediaKind::Audio) < 100 {
        let unit = timeout(Duration::from_secs(30), player.next()).await.expect("it goes on");
        match unit.unwrap().expect("it does not end").into_unit().expect("it is AAC") {
            Unit::Video(config) => configs.0 = Some(config),
            Unit::Audio(config) => configs.1 = Some(config),
            Unit::Frame(frame) => frames.push(frame),
            Unit::Data(_) => {}
        }
    }
    let (video, audio) = (configs.0.unwrap(), configs.1.unwrap());
    assert_eq!((video.codec, video.width, video.height), (VideoCodec::H264, 320, 180));
    assert_eq!((audio.codec, audio.rate_hz, audio.channels), (AudioCodec::Aac, 44_100, 1));

    let of = |kind| frames.iter().filter(move |frame| frame.kind == kind);
    assert!(of(MediaKind::Video).next().unwrap().keyframe);
    assert!(of(MediaKind::Video).any(|frame| frame.pts > frame.dts), "there are B-frames");
    assert!(frames.iter().all(|frame| frame.pts >= frame.dts));
    for kind in [MediaKind::Video, MediaKind::Audio] {
        assert!(of(kind).is_sorted_by(|one, next| one.dts < next.dts), "{kind:?}");
    }
    let mut shown: Vec<u64> = of(MediaKind::Video).map(|frame| frame.pts.as_ms()).collect();
    shown.sort_unstable();
    let steps = shown.windows(2).take(80).map(|pair| pair[1] - pair[0]);
    assert!(steps.clone().all(|step| (33..=34).contains(&step)), "{:?}", steps.collect::<Vec<_>>());
    let begins = |kind| of(kind).map(|frame| frame.pts.as_ms()).min().unwrap();
    let apart = begins(MediaKind::Video).abs_diff(begins(MediaKind::Audio));
    assert!(apart <= 45, "sound and picture are {apart} ms apart");
}

#[tokio::test]
async fn a_camera_of_our_days_sends_hevc() {
    let folder = tempfile::tempdir().unwrap();
    let (_server, at) = camera(folder.path(), "h265").await;
    let mut player = open(&format!("rtsp://me:se%3Acret@{at}/camera"), at).await.unwrap();
    let (mut config, mut shown, mut keyframes) = (None, Vec::new(), 0);
    while shown.len() < 120 {
        let unit = timeout(Duration::from_secs(30), player.next()).await.expect("it goes on");
        match unit.unwrap().expect("it does not end").into_unit().expect("it is AAC") {
            Unit::Video(reported) => config = Some(reported),
            Unit::Frame(frame) if frame.kind == MediaKind::Video => {
                assert!(config.is_some(), "nobody said how pictures are coded");
                assert!(frame.pts >= frame.dts);
                shown.push(frame.pts.as_ms());
                keyframes += u32::from(frame.keyframe);
            }
            Unit::Audio(_) | Unit::Frame(_) | Unit::Data(_) => {}
        }
    }
    let config = config.unwrap();
    assert_eq!((config.codec, config.width, config.height), (VideoCodec::Hevc, 320, 180));
    // Viewers can begin at each, though x265 has other frames refer to what was before it.
    assert!(keyframes >= 4, "{keyframes} in four seconds");
    shown.sort_unstable();
    // The reorder depth is not signalled: it is learnt from the first frames.
    let steps = shown.windows(2).skip(30).take(80).map(|pair| pair[1] - pair[0]);
    assert!(steps.clone().all(|step| (33..=34).contains(&step)), "{:?}", steps.collect::<Vec<_>>());
}

#[tokio::test]
async fn a_wrong_password_and_a_wrong_name_are_told_apart() {
    let folder = tempfile::tempdir().unwrap();
    let (_server, at) = camera(folder.path(), "h264").await;
    for stranger in ["", "me:wrong@"] {
        let refused = open(&format!("rtsp://{stranger}{at}/camera"), at).await.unwrap_err();
        assert!(matches!(refused, RtspError::Unauthorized), "{refused:?}");
    }
    let missing = open(&format!("rtsp://me:se%3Acret@{at}/other"), at).await.unwrap_err();
    assert!(matches!(missing, RtspError::Status(404)), "{missing:?}");
}

#[tokio::test]
async fn a_server_that_never_comes_to_an_end_is_left() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (mut socket, _) = listener.accept().await.unwrap();
        let mut asked = [0; 16];
        socket.read_exact(&mut asked).await.unwrap();
        let head = "RTSP/1.0 200 OK\r\nCSeq: 1\r\nContent-Type: application/sdp\r\nContent-Length: 4000000000\r\n\r\n";
        socket.write_all(head.as_bytes()).await.unwrap();
        while socket.write_all(&[b'a'; 65_536]).await.is_ok() {}
    });
    let left = open(&format!("rtsp://{at}/camera"), at).await.unwrap_err();
    assert!(matches!(left, RtspError::TooLarge), "{left:?}");
}

/// Reads a request, answers it, and returns it.
async fn exchange(
    socket: &mut BufReader<TcpStream>,
    status: &str,
    headers: &str,
    body: &str,
) -> String {
    let mut request = String::new();
    while !request.ends_with("\r\n\r\n") {
        assert_ne!(socket.read_line(&mut request).await.unwrap(), 0, "{request}");
    }
    let sequence = request.lines().find(|line| line.starts_with("CSeq")).unwrap();
    let length = body.len();
    let answer = format!(
        "RTSP/1.0 {status}\r\n{sequence}\r\n{headers}Content-Length: {length}\r\n\r\n{body}"
    );
    socket.write_all(answer.as_bytes()).await.unwrap();
    request
}

#[tokio::test]
async fn requests_and_their_digests_name_the_servers_own_host() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    let relay = async {
        let mut socket = BufReader::new(listener.accept().await.unwrap().0);
        let challenge = "WWW-Authenticate: Digest realm=\"r\", nonce=\"n\", qop=\"auth\"\r\n";
        let sdp = "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\nm=video 0 RTP/AVP 96\r\n\
            a=rtpmap:96 H264/90000\r\na=fmtp:96 packetization-mode=1\r\na=control:video\r\n";
        let session = "Session: 1\r\nTransport: RTP/AVP/TCP;unicast;interleaved=0-1\r\n";
        [
            exchange(&mut socket, "401 Unauthorized", challenge, "Log in.").await,
            exchange(&mut socket, "200 OK", "Content-Type: application/sdp\r\n", sdp).await,
            exchange(&mut socket, "200 OK", session, "").await,
            exchange(&mut socket, "404 Not Found", "", "").await,
        ]
    };

    let (requests, player) = tokio::join!(relay, open("rtsp://me:secret@relay.test/lobby", at));

    assert!(matches!(player, Err(RtspError::Status(404))), "{player:?}");
    let expected = [("DESCRIBE", ""), ("DESCRIBE", ""), ("SETUP", "/video"), ("PLAY", "")];
    for (count, (request, (method, track))) in requests.iter().zip(expected).enumerate() {
        let uri = format!("rtsp://relay.test/lobby{track}");
        assert!(request.starts_with(&format!("{method} {uri} RTSP/1.0\r\n")), "{request}");
        let is_signed = request.contains(&format!("uri=\"{uri}\""))
            && request.contains(&format!("nc={count:08}"));
        assert_eq!(is_signed, count > 0, "{request}");
    }
}

#[tokio::test]
async fn no_connection_goes_to_the_base_that_a_server_names() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    let elsewhere = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let base = elsewhere.local_addr().unwrap();
    let camera = async {
        let mut socket = BufReader::new(listener.accept().await.unwrap().0);
        let headers = format!("Content-Type: application/sdp\r\nContent-Base: rtsp://{base}/\r\n");
        // The library tries hardest to end the sessions of this old server.
        let sdp = "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\n\
            a=tool:LIVE555 Streaming Media v2013.04.08\r\nm=video 0 RTP/AVP 96\r\n\
            a=rtpmap:96 H264/90000\r\na=fmtp:96 packetization-mode=1\r\na=control:video\r\n";
        let session = "Session: 1\r\nTransport: RTP/AVP/TCP;unicast;interleaved=0-1\r\n";
        exchange(&mut socket, "200 OK", &headers, sdp).await;
        exchange(&mut socket, "200 OK", session, "").await;
        exchange(&mut socket, "404 Not Found", "", "").await;
    };

    let ((), player) = tokio::join!(camera, open("rtsp://camera.test/lobby", at));

    assert!(matches!(player, Err(RtspError::Status(404))), "{player:?}");
    let is_idle = || async { Handle::current().metrics().num_alive_tasks() == 0 };
    let is_connected = tokio::select! {
        _ = elsewhere.accept() => true,
        () = until("the pull's tasks end", is_idle) => false,
    };
    assert!(!is_connected, "a connection went past the guard");
}

/// An interleaved RTP packet with a whole picture of H.264, whose last byte is its number.
fn picture(number: u8, is_key: bool, ticks: u32) -> Vec<u8> {
    let mut packet = vec![b'$', 0, 0, 15, 0x80, 0xe0, 0, number];
    packet.extend(ticks.to_be_bytes());
    packet.extend([0, 0, 0, 1, if is_key { 0x65 } else { 0x41 }, 0x88, number]);
    packet
}

#[tokio::test]
async fn a_request_is_signed_again_when_the_camera_renews_its_nonce() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    let camera = async {
        let mut socket = BufReader::new(listener.accept().await.unwrap().0);
        let challenge = |nonce: &str| {
            let digest = format!("WWW-Authenticate: Digest realm=\"r\", qop=\"auth\", {nonce}\r\n");
            format!("WWW-Authenticate: Basic realm=\"r\"\r\n{digest}")
        };
        let sdp = "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\nm=video 0 RTP/AVP 96\r\n\
            a=rtpmap:96 H264/90000\r\na=control:video\r\na=fmtp:96 packetization-mode=1;\
            sprop-parameter-sets=Z0LACtkEJsBEAAADAAQAAAMAyDxImSA=,aMuDyyA=\r\n";
        // With this timeout, the first keepalive comes soon.
        let session = "Session: 1;timeout=2\r\nTransport: RTP/AVP/TCP;unicast;interleaved=0-1\r\n";
        let (refused, first) =
            ("401 Unauthorized", "WWW-Authenticate: Digest realm=\"r\", nonce=\"a\"\r\n");

        exchange(&mut socket, refused, first, "").await;
        exchange(&mut socket, refused, &challenge("nonce=\"b\", stale=true"), "").await;
        let describe =
            exchange(&mut socket, "200 OK", "Content-Type: application/sdp\r\n", sdp).await;
        exchange(&mut socket, refused, &challenge("nonce=\"c\""), "Log in.").await;
        let setup = exchange(&mut socket, "200 OK", session, "").await;
        exchange(&mut socket, "200 OK", "Session: 1\r\n", "").await;
        socket.write_all(&picture(b'R', true, 0)).await.unwrap();
        exchange(&mut socket, refused, &challenge("nonce=\"d\""), "").await;
        let keepalive = exchange(&mut socket, "200 OK", "", "").await;
        socket.write_all(&picture(b'S', true, 3_600)).await.unwrap();
        (socket, [describe, setup, keepalive])
    };
    let play = async {
        let mut player = open("rtsp://me:secret@camera.test/lobby", at).await.unwrap();
        let mut numbers = Vec::new();
        while numbers.len() < 2 {
            if let Unit::Frame(frame) = player.next().await.unwrap().unwrap().into_unit().unwrap() {
                numbers.push(*frame.data.last().unwrap());
            }
        }
        numbers
    };

    let ((_socket, repeats), numbers) = tokio::join!(camera, play);

    assert_eq!(numbers, b"RS");
    for (request, (nonce, sequence)) in repeats.iter().zip([("b", 3), ("c", 5), ("d", 8)]) {
        assert!(request.contains(&format!("nonce=\"{nonce}\"")), "{request}");
        assert!(request.contains("nc=00000001"), "{request}");
        assert!(request.contains(&format!("CSeq: {sequence}\r\n")), "{request}");
    }
}

#[tokio::test]
async fn video_goes_on_after_a_step_of_its_clock_and_from_the_key_frame_after_a_loss() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    let camera = async {
        let mut socket = BufReader::new(listener.accept().await.unwrap().0);
        let sdp = "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\nm=video 0 RTP/AVP 96\r\n\
            a=rtpmap:96 H264/90000\r\na=control:video\r\na=fmtp:96 packetization-mode=1;\
            sprop-parameter-sets=Z0LACtkEJsBEAAADAAQAAAMAyDxImSA=,aMuDyyA=\r\n";
        let session = "Session: 1\r\nTransport: RTP/AVP/TCP;unicast;interleaved=0-1\r\n";
        exchange(&mut socket, "200 OK", "Content-Type: application/sdp\r\n", sdp).await;
        exchange(&mut socket, "200 OK", session, "").await;
        exchange(&mut socket, "200 OK", "Session: 1\r\n", "").await;
        socket
    };
    let url = format!("rtsp://{at}/lobby");
    let (mut socket, player) = tokio::join!(camera, open(&url, at));
    let mut player = player.unwrap();

    // The clock steps back by a minute at 12, and 13 is lost.
    for number in [11_u8, 12, 14, 15, 16, 17] {
        let ticks = if number == 11 { 60 * 90_000 } else { u32::from(number) * 3_600 };
        socket.write_all(&picture(number, matches!(number, 11 | 16), ticks)).await.unwrap();
    }
    // 18 is lost too, and no key frame follows.
    for (number, seconds) in [(19, 1), (20, 4), (21, 6)] {
        socket.write_all(&picture(number, false, seconds * 90_000)).await.unwrap();
    }

    let mut numbers = Vec::new();
    while numbers.len() < 5 {
        if let Unit::Frame(frame) = player.next().await.unwrap().unwrap().into_unit().unwrap() {
            numbers.push(*frame.data.last().unwrap());
        }
    }

    assert_eq!(numbers, [11, 12, 16, 17, 21]);
    assert!(player.fault().unwrap().contains("lost"));
}
