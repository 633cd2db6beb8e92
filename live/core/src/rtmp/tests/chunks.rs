//! Tests of RTMP chunk streams.

use bytes::{BufMut, Bytes, BytesMut};
use proptest::prelude::*;

use crate::rtmp::{
    RtmpError,
    chunk::{CHUNK_STREAMS_MAX, MESSAGE_BYTES_MAX, Message, Reader, UNAUTHORIZED_BYTES_MAX},
    kind,
    write::{Outgoing, put},
};

/// The reader of an authorised peer.
fn reader() -> Reader {
    Reader::new(MESSAGE_BYTES_MAX)
}

/// Everything that can be read, and whether it ended with an error.
fn read(reader: &mut Reader, bytes: &[u8]) -> Result<Vec<Message>, RtmpError> {
    let (mut input, mut messages) = (BytesMut::from(bytes), Vec::new());
    while let Some(message) = reader.read(&mut input)? {
        messages.push(message);
    }
    assert!(input.is_empty(), "{} bytes are left", input.len());
    Ok(messages)
}

fn times(bytes: &[u8]) -> Vec<u32> {
    let messages = read(&mut reader(), bytes).unwrap();
    messages.iter().map(|message| message.timestamp).collect()
}

/// A whole header: format 0.
fn head(id: u8, timestamp: u32, len: u8, kind: u8) -> Vec<u8> {
    let [_, a, b, c] = timestamp.to_be_bytes();
    vec![id, a, b, c, 0, 0, len, kind, 1, 0, 0, 0]
}

#[test]
fn messages_whose_chunks_are_mixed_come_apart() {
    let bytes = [
        &head(4, 10, 130, 8)[..],
        &[1; 128],
        &head(6, 20, 200, 9),
        &[2; 128],
        &[0xC4],
        &[1; 2],
        &[0xC6],
        &[2; 72],
    ]
    .concat();
    let messages = read(&mut reader(), &bytes).unwrap();
    let message = |kind, timestamp, byte, len| Message {
        kind,
        timestamp,
        body: Bytes::from(vec![byte; len]),
    };
    assert_eq!(messages, [message(8, 10, 1, 130), message(9, 20, 2, 200)]);
}

#[test]
fn chunk_streams_have_numbers_of_one_two_or_three_bytes() {
    let long = |basic: &[u8]| [basic, &head(0, 5, 1, 8)[1..], &[7]].concat();
    let again = |basic: &[u8]| [basic, &[8]].concat();
    // 64 + 200 can be written in both ways; it is one stream.
    let bytes =
        [long(&[63]), long(&[0, 200]), again(&[0xC1, 200, 0]), long(&[1, 0, 1]), again(&[0xFF])];
    assert_eq!(times(&bytes.concat()), [5, 5, 10, 5, 10]);
}

#[test]
fn a_header_that_is_left_out_means_the_same_difference_again() {
    let bytes = [
        &head(4, 1_000, 1, 8)[..],
        &[0],
        // 20 later, then the same twice.
        &[0x84, 0, 0, 20, 0],
        &[0xC4, 0],
        &[0xC4, 0],
        // 5 later, with another length.
        &[0x44, 0, 0, 5, 0, 0, 2, 8, 0, 0],
    ]
    .concat();
    assert_eq!(times(&bytes), [1_000, 1_020, 1_040, 1_060, 1_065]);
}

#[test]
fn large_timestamps_are_read_whether_they_are_repeated_or_not() {
    let time = 0x0123_4567_u32;
    for repeated in [true, false] {
        let mut bytes = head(6, 0xFF_FFFF, 200, 9);
        bytes.put_u32(time);
        bytes.extend([2; 128]);
        bytes.push(0xC6);
        if repeated {
            bytes.put_u32(time);
        }
        bytes.extend([2; 72]);
        // The next is 40 later.
        bytes.extend([0x46, 0, 0, 40, 0, 0, 1, 9, 2]);
        let messages = read(&mut reader(), &bytes).unwrap();
        assert_eq!(messages[0].body, vec![2; 200], "repeated: {repeated}");
        assert_eq!([messages[0].timestamp, messages[1].timestamp], [time, time + 40]);
    }
}

#[test]
fn a_large_difference_may_be_the_time_itself() {
    let mut bytes = [&head(4, 0xFF_FFF0, 1, 8)[..], &[0]].concat();
    // Written as a difference of 32 bits, meant as the time: 0x20 after the one before.
    bytes.extend([0x84, 0xFF, 0xFF, 0xFF]);
    bytes.put_u32(0x0100_0010);
    bytes.push(0);
    // A real difference.
    bytes.extend([0x84, 0xFF, 0xFF, 0xFF]);
    bytes.put_u32(0x0300_0000);
    bytes.push(0);
    assert_eq!(times(&bytes), [0xFF_FFF0, 0x0100_0010, 0x0400_0010]);
}

#[test]
fn timestamps_wrap_after_49_days() {
    let mut bytes = head(4, 0xFF_FFFF, 1, 8);
    bytes.put_u32(0xFFFF_FFFA);
    bytes.extend([0, 0x84, 0, 0, 10, 0]);
    assert_eq!(times(&bytes), [0xFFFF_FFFA, 4]);
}

#[test]
fn the_chunk_size_is_followed_and_an_aborted_message_forgotten() {
    let mut reader = reader();
    let size = [&head(2, 0, 4, kind::SET_CHUNK_SIZE)[..], &[0, 0, 0, 10]].concat();
    let begun = [&head(6, 0, 15, 9)[..], &[1; 10]].concat();
    let abort = [&head(2, 0, 4, kind::ABORT)[..], &[0, 0, 0, 6]].concat();
    let whole = [&head(6, 0, 12, 9)[..], &[2; 10], &[0xC6], &[2; 2]].concat();
    let messages = read(&mut reader, &[size, begun, abort, whole].concat()).unwrap();
    assert_eq!(messages.len(), 1);
    assert_eq!(messages[0].body, vec![2; 12]);
}

#[test]
fn memory_is_bounded() {
    let longest = [4, 0, 0, 0, 0xFF, 0xFF, 0xFF, 8, 1, 0, 0, 0];
    assert_eq!(read(&mut reader(), &longest), Err(RtmpError::TooLong(0xFF_FFFF)));

    let mut streams = Vec::new();
    for id in 0..=CHUNK_STREAMS_MAX {
        streams.extend([0, u8::try_from(id).unwrap()]);
        streams.extend([&head(0, 0, 1, 8)[1..], &[0]].concat());
    }
    assert_eq!(read(&mut reader(), &streams), Err(RtmpError::TooManyStreams));

    // Most of one long message, then most of another: each alone would be allowed.
    let [_, a, b, c] = 4_500_000_u32.to_be_bytes();
    let size = [&head(2, 0, 4, kind::SET_CHUNK_SIZE)[..], &[0, a, b, c]].concat();
    let [_, a, b, c] = 5_000_000_u32.to_be_bytes();
    let most = |id| [&[id, 0, 0, 0, a, b, c, 9, 1, 0, 0, 0][..], &vec![0; 4_500_000]].concat();
    let mut reader = reader();
    assert_eq!(read(&mut reader, &[size, most(4)].concat()), Ok(vec![]));
    assert_eq!(read(&mut reader, &most(5)), Err(RtmpError::TooLong(9_000_000)));
    const { assert!(9_000_000 > MESSAGE_BYTES_MAX && 5_000_000 < MESSAGE_BYTES_MAX) };
}

#[test]
fn who_only_asks_may_send_little_and_as_much_as_any_once_let_in() {
    let begin = |id: u8, len: usize| {
        let [.., a, b, c] = len.to_be_bytes();
        [id, 0, 0, 0, a, b, c, 9, 1, 0, 0, 0]
    };
    let announced = begin(4, UNAUTHORIZED_BYTES_MAX + 1);
    let mut asking = Reader::new(UNAUTHORIZED_BYTES_MAX);
    assert_eq!(read(&mut asking, &announced), Err(RtmpError::TooLong(UNAUTHORIZED_BYTES_MAX + 1)));

    // Most of one message, then most of another: each alone would be allowed.
    let mut parts = Vec::new();
    for id in [4, 5] {
        parts.extend(begin(id, 50_000));
        parts.extend([7; 128]);
        for _ in 1..300 {
            parts.push(0xC0 | id);
            parts.extend([7; 128]);
        }
    }
    let mut asking = Reader::new(UNAUTHORIZED_BYTES_MAX);
    // The first multiple of 128 beyond.
    assert_eq!(read(&mut asking, &parts), Err(RtmpError::TooLong(UNAUTHORIZED_BYTES_MAX + 128)));

    let mut let_in = Reader::new(UNAUTHORIZED_BYTES_MAX);
    let_in.trust();
    assert_eq!(read(&mut let_in, &announced), Ok(vec![]));
    assert_eq!(read(&mut reader(), &parts), Ok(vec![]));
}

#[test]
fn chunks_that_make_no_sense_are_refused() {
    assert_eq!(read(&mut reader(), &[0xC4, 0]), Err(RtmpError::Orphan));
    let inside = [&head(6, 0, 200, 9)[..], &[1; 128], &head(6, 0, 200, 9)].concat();
    assert_eq!(read(&mut reader(), &inside), Err(RtmpError::Interrupted));
    let zero = [&head(2, 0, 4, kind::SET_CHUNK_SIZE)[..], &[0; 4]].concat();
    assert_eq!(read(&mut reader(), &zero), Err(RtmpError::Control));
}

fn messages() -> impl Strategy<Value = Vec<Message>> {
    let time = prop_oneof![0..100_u32, 0xFF_FFF0..0x100_0010_u32, Just(u32::MAX)];
    let body = prop::collection::vec(any::<u8>(), 0..400);
    let message = (prop::sample::select(vec![8_u8, 9, 18]), time, body)
        .prop_map(|(kind, timestamp, body)| Message { kind, timestamp, body: body.into() });
    prop::collection::vec(message, 0..8)
}

proptest! {
    #[test]
    fn what_is_written_is_read_back_however_it_is_split(
        messages in messages(),
        step in 1_usize..700,
    ) {
        let mut bytes = BytesMut::new();
        for Message { kind, timestamp, body } in &messages {
            let parts = [&body[..body.len() / 3], &body[body.len() / 3..]];
            let (timestamp, kind) = (*timestamp, *kind);
            put(&mut bytes, 128, &Outgoing { chunk_stream: kind, timestamp, kind, stream: 1, parts });
        }
        let (mut reader, mut input, mut found) = (reader(), BytesMut::new(), Vec::new());
        for part in bytes.chunks(step) {
            input.extend_from_slice(part);
            while let Some(message) = reader.read(&mut input).unwrap() {
                found.push(message);
            }
        }
        prop_assert_eq!(found, messages);
    }
}
