//! Tests of RTMP client and server sessions.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use proptest::prelude::*;
use proto::media::MediaKind;

use crate::{
    aac,
    amf::{self, Value},
    flv::Context,
    media::{Frame, Time, Unit, VideoCodec, VideoConfig},
    rtmp::{
        CHUNK_BYTES, Client, ClientEvent, Event, Request, RtmpError, Server, Target, TargetError,
        command::RtmpCommand,
        kind, metadata,
        peer::{self, RtmpPeer, Side},
        put_message,
        write::{Outgoing, put},
    },
};

fn target(url: &str) -> Target {
    url.parse().unwrap()
}

fn frame(kind: MediaKind, at_ms: u64, len: usize) -> Unit {
    let at = Time::from_ms(at_ms);
    Unit::Frame(Frame { kind, dts: at, pts: at, keyframe: true, data: vec![9; len].into() })
}

fn stream() -> Vec<Unit> {
    let record = Bytes::from_static(&[1, 2, 3]);
    let video = VideoConfig { codec: VideoCodec::Av1, record, width: 640, height: 360 };
    vec![
        Unit::Video(Arc::new(video)),
        Unit::Audio(Arc::new(aac::config(48_000, 2).unwrap())),
        frame(MediaKind::Video, 0, CHUNK_BYTES * 2 + 5),
        frame(MediaKind::Audio, 3, 100),
        Unit::Data(amf::write_all(&["onTextData".into(), "goal".into()])),
        frame(MediaKind::Video, 40, 10),
    ]
}

/// Passes bytes between both until neither has any, at most `step` at a time.
struct Pair {
    client: Client,
    server: Server,
    step: usize,
    heard: Vec<ClientEvent>,
    seen: Vec<Event>,
}

impl Pair {
    fn new(client: Client) -> Self {
        Self { client, server: Server::default(), step: 4_096, heard: Vec::new(), seen: Vec::new() }
    }

    fn run(&mut self) -> Result<(), RtmpError> {
        loop {
            let (up, down) = (self.client.poll_output(), self.server.poll_output());
            if up.is_none() && down.is_none() {
                return Ok(());
            }
            for part in up.iter().flat_map(|bytes| bytes.chunks(self.step)) {
                self.server.handle_input(part);
                while let Some(event) = self.server.poll_event()? {
                    self.seen.push(event);
                }
            }
            self.tell_client(&down.unwrap_or_default())?;
        }
    }

    fn tell_client(&mut self, bytes: &[u8]) -> Result<(), RtmpError> {
        for part in bytes.chunks(self.step) {
            self.client.handle_input(part);
            while let Some(event) = self.client.poll_event()? {
                self.heard.push(event);
            }
        }
        Ok(())
    }
}

#[test]
fn a_push_arrives_as_it_was_sent() {
    let mut pair =
        Pair::new(Client::push_to(target("rtmp://host/live/name?txSecret=a/b&txTime=5")));
    pair.run().unwrap();
    let Some(Event::Publish(request)) = pair.seen.pop() else { panic!("{:?}", pair.seen) };
    assert_eq!((&request.app[..], &request.stream[..]), ("live", "name"));
    assert_eq!(request.query, "txSecret=a/b&txTime=5");
    assert!(pair.heard.is_empty(), "ready before it was accepted");

    pair.server.accept();
    pair.run().unwrap();
    assert_eq!(pair.heard, [ClientEvent::Ready]);
    assert_eq!(pair.client.peer_audio(), crate::gop_cache::PlayerAudio::Any);
    pair.client.push(&stream());
    pair.run().unwrap();
    assert_eq!(pair.seen, stream().into_iter().map(Event::Unit).collect::<Vec<_>>());

    pair.seen.clear();
    pair.client.finish();
    pair.run().unwrap();
    assert_eq!(pair.seen, [Event::Ended]);
}

#[test]
fn who_is_refused_hears_why() {
    for client in [Client::push_to, Client::play] {
        let mut pair = Pair::new(client(target("rtmp://host/live/name")));
        pair.run().unwrap();
        assert_eq!(pair.seen.len(), 1);
        pair.server.refuse("somebody else publishes this stream");
        let refused = RtmpError::Refused("somebody else publishes this stream".into());
        assert_eq!(pair.run(), Err(refused));
    }
}

#[test]
fn players_read_messages_that_were_written_for_nobody_in_particular() {
    let mut pair = Pair::new(Client::play(target("rtmp://host:99/live/name")));
    pair.run().unwrap();
    let request = Request { app: "live".into(), stream: "name".into(), ..Request::default() };
    assert_eq!(pair.seen, [Event::Play(request)]);
    pair.server.accept();
    pair.run().unwrap();
    let mut shared = BytesMut::from(&metadata(None, None)[..]);
    let mut context = Context::default();
    for unit in stream() {
        context = context.after(&unit);
        put_message(&mut shared, &unit, context);
    }
    pair.tell_client(&shared).unwrap();
    pair.server.finish();
    pair.run().unwrap();
    // AV1 has no size in its record that we read, and the metadata gave none.
    let heard = pair.heard.iter().filter(|event| matches!(event, ClientEvent::Unit(_))).count();
    assert_eq!(heard, stream().len());
    assert_eq!(pair.heard[3], ClientEvent::Unit(stream().remove(2)));
    assert_eq!(pair.heard.last(), Some(&ClientEvent::Ended));
}

/// What a client that connects by hand sends after its handshake.
fn greeting(messages: &[(u8, &[u8])]) -> BytesMut {
    let mut bytes = BytesMut::from(&[3][..]);
    bytes.extend_from_slice(&[7; 2 * 1_536]);
    for (kind, body) in messages {
        let parts = [*body, &[]];
        let message = Outgoing { chunk_stream: 3, timestamp: 1_000, kind: *kind, stream: 0, parts };
        put(&mut bytes, 128, &message);
    }
    bytes
}

fn command(name: &str, id: u32, args: &[Value]) -> Vec<u8> {
    [&amf::write_all(&[name.into(), id.into()])[..], &amf::write_all(args)].concat()
}

fn publish() -> [Vec<u8>; 2] {
    // Signed in the address, as some encoders have it, and with a slash too many.
    let app = Value::Object(amf::fields([("app", "live/?txSecret=5".into())]));
    [
        command("connect", 1, &[app]),
        command("publish", 0, &[Value::Null, "a".into(), "Live".into()]),
    ]
}

/// The commands in all that one side has sent, from its handshake on.
fn commands_in(bytes: &[u8]) -> Vec<RtmpCommand> {
    let mut reader = RtmpPeer::new(Side::Server);
    reader.handle_input(bytes);
    let messages = std::iter::from_fn(|| reader.poll_message().unwrap());
    let commands = messages.filter(|message| message.kind == kind::COMMAND);
    commands.map(|message| peer::command(&message).unwrap()).collect()
}

#[test]
fn a_push_declares_the_codecs_of_enhanced_rtmp() {
    let mut client = Client::push_to(target("rtmp://host/live/name"));
    client.handle_input(&greeting(&[]));
    assert_eq!(client.poll_event(), Ok(None));

    let connect = commands_in(&client.poll_output().unwrap()).remove(0);
    let Some(Value::List(codecs)) = connect.args[0].field("fourCcList") else {
        panic!("{connect:?}")
    };
    for codec in ["hvc1", "av01", "vp09", "Opus"] {
        assert!(codecs.contains(&codec.into()), "{codec}");
    }
}

#[test]
fn an_encoder_that_waits_for_on_fc_publish_gets_it() {
    let [connect, _] = publish();
    let announce = command("FCPublish", 2, &[Value::Null, "a".into()]);
    let mut server = Server::default();
    server.handle_input(&greeting(&[(kind::COMMAND, &connect), (kind::COMMAND, &announce)]));
    assert_eq!(server.poll_event(), Ok(None));

    let answers = commands_in(&server.poll_output().unwrap());
    let names: Vec<_> = answers.iter().map(|answer| answer.name.as_str()).collect();
    assert_eq!(names, ["_result", "onFCPublish", "_result"]);
    assert_eq!(answers[1].field("code"), Some("NetStream.Publish.Start"));
}

#[test]
fn commands_wrapped_for_amf3_are_understood() {
    let [connect, publish] = publish().map(|body| [&[0][..], &body].concat());
    let mut server = Server::default();
    server.handle_input(&greeting(&[(17, &connect), (17, &publish)]));
    let Ok(Some(Event::Publish(request))) = server.poll_event() else { panic!("no request") };
    assert_eq!((&request.app[..], &request.query[..]), ("live", "txSecret=5"));
    assert!(!format!("{request:?}").contains("txSecret"), "a secret can be printed");
}

#[test]
fn the_stream_is_the_last_part_of_the_path_wherever_a_client_cuts_that() {
    for (app, key, expected) in [
        ("site/hall", "cam", ("site/hall", "cam")),
        ("site", "hall/cam", ("site/hall", "cam")),
        ("site/hall/cam", "", ("site/hall", "cam")),
        ("cam", "", ("", "cam")),
        ("live", "", ("live", "")),
    ] {
        let connect = command("connect", 1, &[Value::Object(amf::fields([("app", app.into())]))]);
        let publish = command("publish", 0, &[Value::Null, key.into()]);
        let mut server = Server::default();
        server.handle_input(&greeting(&[(kind::COMMAND, &connect), (kind::COMMAND, &publish)]));

        let Ok(Some(Event::Publish(request))) = server.poll_event() else { panic!("no request") };
        assert_eq!((&request.app[..], &request.stream[..]), expected);
    }
}

#[test]
fn messages_in_an_aggregate_come_one_by_one() {
    let tag = |at: u8, byte: u8| [8, 0, 0, 3, 0, 0, at, 0, 0, 0, 0, 0xAF, 1, byte, 0, 0, 0, 14];
    let [connect, publish] = publish();
    let mut server = Server::default();
    server.handle_input(&greeting(&[(20, &connect), (20, &publish)]));
    assert!(matches!(server.poll_event(), Ok(Some(Event::Publish(_)))));
    server.accept();
    let both = [tag(50, 1), tag(73, 2)].concat();
    let mut bytes = BytesMut::new();
    let message = Outgoing {
        chunk_stream: 4,
        timestamp: 600,
        kind: kind::AGGREGATE,
        stream: 1,
        parts: [&both, &[]],
    };
    put(&mut bytes, 128, &message);
    server.handle_input(&bytes);
    for (at, byte) in [(600, 1), (623, 2)] {
        let Ok(Some(Event::Unit(Unit::Frame(frame)))) = server.poll_event() else {
            panic!("no sound")
        };
        assert_eq!((frame.dts.as_ms(), &frame.data[..]), (at, &[byte][..]));
    }
    assert_eq!(server.poll_event(), Ok(None));
}

#[test]
fn pings_are_answered_and_bytes_acknowledged() {
    let ping = [0, 6, 1, 2, 3, 4];
    let window = 20_000_u32.to_be_bytes();
    let mut server = Server::default();
    server.handle_input(&greeting(&[(5, &window), (4, &ping), (19, &[0; 30_000])]));
    assert_eq!(server.poll_event(), Ok(None));
    server.handle_input(&[]);
    assert_eq!(server.poll_event(), Ok(None));
    let output = server.poll_output().unwrap();
    let control = &output[1 + 2 * 1_536..];
    assert_eq!(control[..18], [2, 0, 0, 0, 0, 0, 6, 4, 0, 0, 0, 0, 0, 7, 1, 2, 3, 4]);
    assert_eq!(control[18..30], [2, 0, 0, 0, 0, 0, 4, 3, 0, 0, 0, 0]);
}

#[test]
fn ffmpeg_gets_no_acknowledgement_that_it_did_not_ask_for() {
    let is_acknowledged = |version: &str, more: &[(u8, &[u8])]| {
        let fields = amf::fields([("app", "live".into()), ("flashVer", version.into())]);
        let connect = command("connect", 1, &[Value::Object(fields)]);
        let mut server = Server::default();
        server.handle_input(&greeting(&[&[(20, &connect[..])], more].concat()));
        assert_eq!(server.poll_event(), Ok(None));
        server.poll_output().unwrap();
        let filler = greeting(&[(19, &[0; 30_000][..]); 100]);
        server.handle_input(&filler[greeting(&[]).len()..]);
        assert_eq!(server.poll_event(), Ok(None));
        server.poll_output().is_some()
    };
    let (ffmpeg, window) = ("FMLE/3.0 (compatible; Lavf59.27.100)", 20_000_u32.to_be_bytes());
    assert!(!is_acknowledged(ffmpeg, &[]));
    assert!(is_acknowledged(ffmpeg, &[(5, &window)]));
    assert!(is_acknowledged("FMLE/3.0 (compatible; FMSc/1.0)", &[]));
}

#[test]
fn nothing_is_published_before_connecting() {
    let [connect, publish] = publish();
    for commands in [vec![&publish], vec![&connect, &connect]] {
        let messages: Vec<_> = commands.iter().map(|body| (20, &body[..])).collect();
        let mut server = Server::default();
        server.handle_input(&greeting(&messages));
        assert_eq!(server.poll_event(), Err(RtmpError::Order));
    }
    let mut server = Server::default();
    server.handle_input(b"GET / HTTP/1.1");
    assert_eq!(server.poll_event(), Err(RtmpError::Version(b'G')));
}

#[test]
fn who_was_not_let_in_sends_nothing_long() {
    let [connect, _] = publish();
    let mut server = Server::default();
    server.handle_input(&greeting(&[(20, &connect), (9, &[0; 70_000])]));
    assert_eq!(server.poll_event(), Err(RtmpError::TooLong(70_000)));
}

#[test]
fn addresses_are_taken_apart_and_keys_not_printed() {
    for (url, host, port, app, stream) in [
        ("rtmp://a.b/live2/key", "a.b", 1_935, "live2", "key"),
        ("rtmps://a.b/rtmp/FB-1?s=a/b", "a.b", 443, "rtmp", "FB-1?s=a/b"),
        ("rtmp://[::1]:99/app/instance/key", "::1", 99, "app/instance", "key"),
    ] {
        let target = target(url);
        assert_eq!((&target.host[..], target.port), (host, port));
        assert_eq!((&target.app[..], &target.stream[..]), (app, stream));
        assert!(!format!("{target} {target:?}").contains(stream), "{target}");
        assert!(url.starts_with(&target.to_string()), "{target}");
    }
    for (url, error) in [
        ("http://a/live/key", TargetError::Scheme),
        ("rtmp:///live/key", TargetError::Host),
        ("rtmp://a:0/live/key", TargetError::Host),
        ("rtmp://a/key", TargetError::Stream),
        ("rtmp://a/live/", TargetError::Stream),
        ("rtmp://a/live/k\r\ney", TargetError::Text),
    ] {
        assert_eq!(url.parse::<Target>(), Err(error), "{url}");
    }
}

proptest! {
    #[test]
    fn any_split_of_the_bytes_gives_the_same_events(step in 1_usize..5_000) {
        let mut pair = Pair::new(Client::push_to(target("rtmp://host/live/name")));
        pair.step = step;
        pair.run().unwrap();
        pair.server.accept();
        pair.run().unwrap();
        pair.client.push(&stream());
        pair.run().unwrap();
        prop_assert_eq!(&pair.seen[1..], &stream().into_iter().map(Event::Unit).collect::<Vec<_>>()[..]);
    }
}
