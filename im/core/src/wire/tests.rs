//! Tests of the chat socket's codecs.

use bytes::Bytes;
use prost::{Message as _, encoding};
use serde_json::{Map, Value, json};

use super::{
    CLIENT_BATCH_TAG, Codec, DecodeError, Encoded, FRAMES_TAG,
    nesting::NESTING_MAX,
    normalise::{self, Transport},
    pb::{self, Json as _},
};

fn hint(head: u64) -> pb::server_frame::Body {
    pb::server_frame::Body::Hint(pb::Hint {
        conversation: "c:1".to_owned(),
        head,
        ..pb::Hint::default()
    })
}

fn read(codec: Codec, frame: &Bytes) -> pb::ServerFrame {
    match codec {
        Codec::Protobuf => pb::ServerFrame::decode(frame.as_ref()).unwrap(),
        Codec::Json => serde_json::from_slice(frame).unwrap(),
    }
}

#[test]
fn a_shared_frame_gets_its_number_without_being_encoded_again() {
    for codec in Codec::ALL {
        for body in [hint(u64::MAX), pb::server_frame::Body::Done(pb::Done {})] {
            let frame = codec.numbered(&codec.push(body.clone()), 7);
            let expected = pb::ServerFrame { rid: 0, push: 7, body: Some(body) };
            assert_eq!(read(codec, &frame), expected, "{codec:?}");
        }
        let empty = codec.encode(&pb::ServerFrame::default());
        assert_eq!(read(codec, &codec.numbered(&empty, 1)).push, 1);
    }
}

#[test]
fn joined_frames_read_as_one_batch_in_order() {
    for codec in Codec::ALL {
        let frames: Vec<Bytes> = (1..=3).map(|n| codec.numbered(&codec.push(hint(n)), n)).collect();
        let Some(pb::server_frame::Body::Batch(batch)) = read(codec, &codec.join(&frames)).body
        else {
            panic!("not a batch")
        };
        let each: Vec<_> = frames.iter().map(|frame| read(codec, frame)).collect();
        assert_eq!(batch.frames, each, "{codec:?}");
        assert_eq!(codec.join(&frames[..1]), frames[0]);
    }
}

#[test]
fn both_codecs_read_the_same_request() {
    let body = pb::client_frame::Body::Read(pb::Read {
        conversation: "g:x".to_owned(),
        seq: 9,
        thread: None,
    });
    let frame = pb::ClientFrame { rid: 3, body: Some(body), ..pb::ClientFrame::default() };
    assert_eq!(Codec::Protobuf.decode(&frame.encode_to_vec()), Ok(frame.clone()));
    let json = br#"{"rid":3,"read":{"conversation":"g:x","seq":9},"later":{"a":[1]}}"#;
    assert_eq!(Codec::Json.decode(json), Ok(frame));
}

#[test]
fn what_is_not_a_frame_is_refused() {
    assert_eq!(Codec::Json.decode(b"[]"), Err(DecodeError::Frame));
    assert_eq!(Codec::Json.decode(br#"{"rid":"x","ping":{}}"#), Err(DecodeError::Frame));
    assert_eq!(Codec::Protobuf.decode(&[0xff; 9]), Err(DecodeError::Frame));
    let deep = format!("{{\"send\":{}", "{\"content\":".repeat(5_000));
    assert_eq!(Codec::Json.decode(deep.as_bytes()), Err(DecodeError::Frame));
}

/// What is said of the requests of a frame that cannot be read, and how many others there are.
fn misread(codec: Codec, frame: &[u8]) -> (Vec<(u32, String)>, usize) {
    let Err(DecodeError::Requests(misread)) = codec.decode(frame) else { panic!("it was read") };
    let others = match misread.rest.and_then(|frame| frame.body) {
        Some(pb::client_frame::Body::Batch(batch)) => batch.frames.len(),
        _ => 0,
    };
    let faults = misread.faults.into_iter().map(|(rid, fault)| (rid, fault.to_string()));
    (faults.collect(), others)
}

#[test]
fn a_wrong_field_is_named_and_costs_one_request() {
    for (request, said) in [
        (r#""read":{},"ping":{}"#, "duplicate field"),
        (
            r#""groupRole":{"group":"g","user":"u","role":"ADMIN"}"#,
            "groupRole.role: ADMIN is none of ROLE_MEMBER",
        ),
        (r#""withdraw":{"how":"DELETED"}"#, "withdraw.how: DELETED"),
        (
            r#""send":{"content":{"text":{"text":true}}}"#,
            "send.content.text.text: text is expected",
        ),
        (r#""hideMessages":{"seqs":["1","x"]}"#, "hideMessages.seqs[1]: \"x\" is not an integer"),
        (r#""send":{"cmid":"a b"}"#, "send.cmid: this is not base64"),
        (r#""send":{"cmid":"xxxxxxxxxxxxxxxxxxxxxx"}"#, "send.cmid: this is not base64"),
        // Passed over, each of them would do something else than was asked for.
        (
            r#""groupMute":{"group":"g","user":"u","untl":"5"}"#,
            "groupMute.untl: there is no such field; did you mean until?",
        ),
        (
            r#""groupMute":{"group":"g","user":"u","duration":5}"#,
            "groupMute.duration: there is no such field",
        ),
        (r#""pull":{"form":3}"#, "did you mean from?"),
        (r#""block":{"user":"u","unblocked":true}"#, "did you mean unblock?"),
    ] {
        let frame = format!(r#"{{"rid":7,{request}}}"#);
        let (faults, _) = misread(Codec::Json, frame.as_bytes());
        assert!(matches!(&faults[..], [(7, fault)] if fault.contains(said)), "{faults:?}");
    }
    let batch = br#"{"batch":{"frames":[{"rid":1,"ping":{}},{"rid":2,"pull":{"from":-1}},{"rid":3,"ping":{}}]}}"#;
    let (faults, others) = misread(Codec::Json, batch);
    assert_eq!((faults[0].0, others), (2, 2));
    // Text that is no UTF-8, in `send.content.text.text`.
    let text = [0x08, 7, 0xa2, 0x01, 7, 0x22, 5, 0x0a, 3, 0x0a, 1, 0xff];
    assert_eq!(misread(Codec::Protobuf, &text).0[0].0, 7);
}

/// Batches within each other, with the number 7: in protobuf, and in JSON with keys as the schema
/// has them, with escapes, and as only the lenient reader takes them.
fn nested_batches(depth: usize) -> [(Codec, Vec<u8>); 4] {
    let field = |tag, value: Vec<u8>| {
        let mut message = Vec::new();
        encoding::bytes::encode(tag, &value, &mut message);
        message
    };
    let wrap = |frame, _| field(CLIENT_BATCH_TAG, field(FRAMES_TAG, frame));
    let protobuf = [vec![0x08, 7], (0..depth).fold(Vec::new(), wrap)].concat();

    let json = |key: &str| {
        let level = format!(r#"{{"rid":7,"{key}":{{"frames":["#);
        (Codec::Json, (level.repeat(depth) + &"]}}".repeat(depth)).into_bytes())
    };
    [(Codec::Protobuf, protobuf), json("batch"), json(r"\u0062atch"), json("batch_")]
}

#[test]
fn the_deepest_batches_that_are_read_need_less_than_half_a_threads_stack() {
    let read = || {
        for (codec, frame) in nested_batches(NESTING_MAX) {
            assert!(codec.decode(&frame).is_ok(), "{}", frame.escape_ascii());
        }
    };
    std::thread::Builder::new().stack_size(1 << 20).spawn(read).unwrap().join().unwrap();
}

#[test]
fn deeper_batches_are_refused_before_they_are_read() {
    for (codec, frame) in [NESTING_MAX + 1, 42].into_iter().flat_map(nested_batches) {
        let (faults, _) = misread(codec, &frame);
        assert!(matches!(&faults[..], [(7, fault)] if fault.contains("nest")), "{faults:?}");
    }

    // The outer batch claims to end within its first frame.
    let [(_, mut overrun), ..] = nested_batches(20);
    overrun[3] = 2;
    let (faults, _) = misread(Codec::Protobuf, &overrun);
    assert!(faults[0].1.contains("nest"), "{faults:?}");

    assert!(is_read(r#""send":{"content":{"text":{"text":"\\\"[[[[[[[[[["}}}"#));
}

#[test]
fn what_other_languages_write_is_read() {
    let read = |request: &str| {
        let frame = format!(r#"{{"rid":"7",{request}}}"#);
        Codec::Json.decode(frame.as_bytes()).unwrap_or_else(|error| panic!("{request}: {error:?}"))
    };
    let pull = pb::Pull { conversation: "g:x".to_owned(), from: 1, ..pb::Pull::default() };
    let pull = pb::ClientFrame {
        rid: 7,
        body: Some(pb::client_frame::Body::Pull(pull)),
        ..pb::ClientFrame::default()
    };
    for fields in [
        r#""from":1.0"#,
        r#""from":"1","limit":null"#,
        r#""from":1,"colours":["of a later client"]"#,
        r#""from":1,"_id":"a program's own","reason":"as well""#,
    ] {
        assert_eq!(read(&format!(r#""pull":{{"conversation":"g:x",{fields}}}"#)), pull);
    }
    let sent = read(
        r#""send":{"user":10023,"options":{"mentions":null,"reply_to":4},"content":{"text":{"text":"half \ud83d, whole \ud83d\ude00, \\ud83d"}}}"#,
    );
    let Some(pb::client_frame::Body::Send(send)) = sent.body else { panic!("not a message") };
    assert_eq!(send.to, Some(pb::send::To::User("10023".to_owned())));
    assert_eq!(send.options.unwrap().reply_to, Some(4));
    let text = pb::Text {
        text: "half \u{fffd}, whole \u{1f600}, \\ud83d".to_owned(),
        attachments: Vec::new(),
    };
    assert_eq!(send.content.unwrap().kind, Some(pb::content::Kind::Text(text)));
}

/// Whether a request is read.
fn is_read(request: &str) -> bool {
    Codec::Json.decode(format!(r#"{{"rid":7,{request}}}"#).as_bytes()).is_ok()
}

#[test]
fn keys_of_a_programs_own_are_passed_over() {
    for request in [
        r#""ping":{},"type":"ping","send_at":5,"rd":7"#,
        r#""groupBan":{"group":"g","user":"u","reason":"spam"}"#,
        r#""groupRemove":{"group":"g","users":["u"],"reason":"spam","by":"mod"}"#,
        r#""groupMute":{"group":"g","user":"u","until":"0","reason":"sorry"}"#,
        r#""groupMute":{"group":"g","user":"u","__typename":"Mute"}"#,
        r#""groupJoin":{"group":"g","source":"qr"}"#,
        r#""friendAnswer":{"user":"u","accept":true,"at":5}"#,
        r#""withdraw":{"conversation":"g:g","seq":1,"reason":"typo"}"#,
        r#""profileSet":{"name":"Ada","user":"ada","customer":"c1","language":"de"}"#,
        r#""send":{"user":"u","content":{"text":{"text":"x"},"type":"text","vioce":1}}"#,
        r#""connect":{"token":"t","device":"d","platform":"WEB"}"#,
        r#""send":{"user":"u","options":{"priority":"HIGH"}}"#,
    ] {
        assert!(is_read(request), "{request}");
    }
    let many: String = (0..100).map(|number| format!(r#""column{number}":1,"#)).collect();
    assert!(is_read(&format!(r#""read":{{{many}"conversation":"g:g","seq":1}}"#)));
}

#[test]
fn a_frame_for_many_is_encoded_once_for_each_codec() {
    let mut encoded = Encoded::new(hint(4));
    let (first, second) = (encoded.frame(Codec::Json), encoded.frame(Codec::Json));
    assert_eq!(first.as_ptr(), second.as_ptr());
    assert_eq!(read(Codec::Protobuf, &encoded.frame(Codec::Protobuf)).body, Some(hint(4)));
}

#[test]
fn a_subprotocol_names_its_codec() {
    for codec in Codec::ALL {
        assert_eq!(Codec::from_subprotocol(codec.subprotocol()), Some(codec));
    }
    assert_eq!(Codec::from_subprotocol("chat"), None);
}

#[test]
fn only_a_client_without_attachments_gets_their_names_in_the_text() {
    let attachment = |name: &str| {
        let file = Some(pb::File { name: name.into(), ..pb::File::default() });
        pb::Attachment { kind: Some(pb::attachment::Kind::File(pb::FileContent { file })) }
    };
    let push = |text: &str| {
        let text = pb::Text { text: text.into(), attachments: ["a", "b"].map(attachment).into() };
        let content = Some(pb::Content { kind: Some(pb::content::Kind::Text(text)) });
        let message = Some(pb::Message { content, ..pb::Message::default() });
        pb::server_frame::Body::Message(pb::MessagePush { message, ..pb::MessagePush::default() })
    };

    for (words, shown) in [("", "📎 a\n📎 b"), ("hi", "hi\n📎 a\n📎 b")] {
        let mut encoded = Encoded::new(push(words));
        assert_eq!(encoded.frame_naming_attachments(Codec::Json), Codec::Json.push(push(shown)));
        assert_eq!(encoded.frame(Codec::Json), Codec::Json.push(push(words)));
    }
}

#[test]
fn custom_data_is_text_only_with_is_text_and_comes_back_from_storage_as_it_was_sent() {
    let returned = |sent: Value| {
        let fields = sent.as_object().unwrap().clone();
        let custom: pb::Custom = normalise::read(fields, Transport::Rest).ok()?;
        let stored = pb::Custom::from_stored(String::new(), &custom.stored_data(), String::new());
        Some(serde_json::to_value(stored).unwrap())
    };

    for data in ["order 42", "abcd", r#"{"é":1}"#] {
        let text = json!({"data": data, "isText": true});
        assert_eq!(returned(text.clone()), Some(text.clone()));
        assert_eq!(returned(json!({"data": data, "is_text": true, "mine": 1})), Some(text));
    }
    assert_eq!(returned(json!({"data": "_wA"})), Some(json!({"data": "/wA="})));
    assert_eq!(returned(json!({"data": "order 42", "isText": false})), None);
}

#[test]
fn a_channel_is_not_made_open_by_another_name_for_private() {
    for (key, is_taken) in [("private", true), ("isPrivate", false), ("visibility", false)] {
        let mut fields = Map::new();
        fields.insert(key.to_owned(), Value::Bool(true));
        let shape = pb::ChannelCreate::shape();
        let result = normalise::normalise_fields(shape, &mut fields, Transport::Socket);
        assert_eq!(result.is_ok(), is_taken, "{key}");
    }
}
