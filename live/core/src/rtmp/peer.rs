//! RTMP peer logic common to client and server: handshake, acknowledgements, pings, aggregates.

use bytes::{Buf, BufMut, Bytes, BytesMut};

use super::{
    RtmpError,
    chunk::{self, Message},
    command::RtmpCommand,
    kind,
    write::{CHUNK_BYTES, Outgoing, put},
};
use crate::amf::{self, Value};

/// Length of each part of the handshake (section 5.2).
const HELLO_BYTES: usize = 1_536;
/// The only version in the clear.
const VERSION: u8 = 3;
/// The default acknowledgement window in bytes, and the smallest one accepted.
const WINDOW_BYTES: u32 = 2_500_000;
const WINDOW_BYTES_MIN: u32 = 16 * 1024;
/// User control events: a stream begins, a ping, and its answer.
const STREAM_BEGIN: u16 = 0;
const PING: u16 = 6;
const PONG: u16 = 7;

/// Which side we are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Server,
    Client,
}

/// What comes next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The other's version and hello.
    Hello,
    /// The echo of our handshake (C2 or S2). It is not checked: some encoders send arbitrary bytes.
    Echo,
    Chunks,
}

/// Half of a connection.
#[derive(Debug)]
pub(super) struct RtmpPeer {
    side: Side,
    phase: Phase,
    input: BytesMut,
    output: BytesMut,
    reader: chunk::Reader,
    /// Bytes in each chunk of ours.
    chunk_bytes: usize,
    received: u32,
    acknowledged: u32,
    /// `None`: nothing is acknowledged until the other side announces a window.
    window: Option<u32>,
    aggregate: Option<Aggregate>,
}

/// Messages that came as one (7.1.6): FLV tags, each followed by its size.
#[derive(Debug)]
struct Aggregate {
    rest: Bytes,
    timestamp: u32,
    /// The timestamp of the first; others count from there.
    first: Option<u32>,
}

impl RtmpPeer {
    pub(super) fn new(side: Side) -> Self {
        let mut output = BytesMut::new();
        let bytes_max = match side {
            // Inbound peers are untrusted.
            Side::Server => chunk::UNAUTHORIZED_BYTES_MAX,
            Side::Client => {
                put_hello(&mut output);
                chunk::MESSAGE_BYTES_MAX
            }
        };
        Self {
            side,
            phase: Phase::Hello,
            input: BytesMut::new(),
            output,
            reader: chunk::Reader::new(bytes_max),
            chunk_bytes: 128,
            received: 0,
            acknowledged: 0,
            window: Some(WINDOW_BYTES),
            aggregate: None,
        }
    }

    pub(super) fn handle_input(&mut self, bytes: &[u8]) {
        self.received = self.received.wrapping_add(u32::try_from(bytes.len()).unwrap_or(u32::MAX));
        self.input.extend_from_slice(bytes);
    }

    pub(super) fn poll_output(&mut self) -> Option<Bytes> {
        // Hand over the allocation too: thousands of players would keep it for nothing.
        (!self.output.is_empty()).then(|| std::mem::take(&mut self.output).freeze())
    }

    /// The peer may send media.
    pub(super) const fn trust(&mut self) {
        self.reader.trust();
    }

    /// Frees the input buffer if it is empty.
    pub(super) fn rest(&mut self) {
        if self.input.is_empty() {
            self.input = BytesMut::new();
        }
    }

    pub(super) const fn output(&mut self) -> &mut BytesMut {
        &mut self.output
    }

    /// Whether commands can be sent.
    pub(super) fn is_open(&mut self) -> Result<bool, RtmpError> {
        loop {
            match self.phase {
                Phase::Hello => {
                    if let Some(version) = self.input.first().filter(|v| **v != VERSION) {
                        return Err(RtmpError::Version(*version));
                    }
                    if self.input.len() < 1 + HELLO_BYTES {
                        return Ok(false);
                    }
                    self.input.advance(1);
                    let theirs = self.input.split_to(HELLO_BYTES);
                    if self.side == Side::Server {
                        put_hello(&mut self.output);
                    }
                    self.output.extend_from_slice(&theirs);
                    self.phase = Phase::Echo;
                }
                Phase::Echo if self.input.len() < HELLO_BYTES => return Ok(false),
                Phase::Echo => {
                    self.input.advance(HELLO_BYTES);
                    self.phase = Phase::Chunks;
                }
                Phase::Chunks => return Ok(true),
            }
        }
    }

    /// The next message with media, metadata or a command. `None`: more must come.
    pub(super) fn poll_message(&mut self) -> Result<Option<Message>, RtmpError> {
        if !self.is_open()? {
            return Ok(None);
        }
        let unacknowledged = self.received.wrapping_sub(self.acknowledged);
        if self.window.is_some_and(|window| unacknowledged >= window) {
            self.acknowledged = self.received;
            self.control(kind::ACKNOWLEDGEMENT, &self.received.to_be_bytes());
        }
        loop {
            if let Some(message) = self.aggregate.as_mut().and_then(Aggregate::next) {
                return Ok(Some(message));
            }
            self.aggregate = None;
            let Some(message) = self.reader.read(&mut self.input)? else { return Ok(None) };
            match message.kind {
                kind::USER_CONTROL => self.on_user_control(message.body),
                kind::WINDOW_SIZE => {
                    let window = message.body.first_chunk().ok_or(RtmpError::Control)?;
                    self.window = Some(u32::from_be_bytes(*window).max(WINDOW_BYTES_MIN));
                }
                kind::AGGREGATE => {
                    let Message { timestamp, body, .. } = message;
                    self.aggregate = Some(Aggregate { rest: body, timestamp, first: None });
                }
                kind::AUDIO
                | kind::VIDEO
                | kind::DATA
                | kind::DATA_AMF3
                | kind::COMMAND
                | kind::COMMAND_AMF3 => return Ok(Some(message)),
                _ => {}
            }
        }
    }

    fn on_user_control(&mut self, mut body: Bytes) {
        if body.try_get_u16() == Ok(PING) {
            let mut pong = PONG.to_be_bytes().to_vec();
            pong.extend(body.iter().take(4));
            self.control(kind::USER_CONTROL, &pong);
        }
    }

    /// Sends a message about the connection itself.
    pub(super) fn control(&mut self, kind: u8, body: &[u8]) {
        let message =
            Outgoing { chunk_stream: 2, timestamp: 0, kind, stream: 0, parts: [body, &[]] };
        put(&mut self.output, self.chunk_bytes, &message);
    }

    /// From here on our chunks are as long as those that all players share.
    pub(super) fn lengthen_chunks(&mut self) {
        let bytes = u32::try_from(CHUNK_BYTES).unwrap_or(u32::MAX);
        self.control(kind::SET_CHUNK_SIZE, &bytes.to_be_bytes());
        self.chunk_bytes = CHUNK_BYTES;
    }

    /// Sends acknowledgements only once the other side asks for them, as section 5.4.3 has it.
    pub(super) const fn acknowledge_only_on_request(&mut self) {
        self.window = None;
    }

    /// How much we want to be acknowledged, and how much may be under way to us.
    pub(super) fn announce_window(&mut self) {
        let window = WINDOW_BYTES.to_be_bytes();
        self.control(kind::WINDOW_SIZE, &window);
        let [a, b, c, d] = window;
        // 2: the limit is "dynamic".
        self.control(kind::PEER_BANDWIDTH, &[a, b, c, d, 2]);
    }

    pub(super) fn stream_begins(&mut self) {
        let [a, b] = STREAM_BEGIN.to_be_bytes();
        self.control(kind::USER_CONTROL, &[a, b, 0, 0, 0, 1]);
    }

    /// Sends a command on a message stream; 0 is the connection.
    pub(super) fn command(&mut self, stream: u32, name: &str, id: u32, args: &[Value]) {
        let mut body = amf::write_all(&[name.into(), id.into()]).to_vec();
        body.extend_from_slice(&amf::write_all(args));
        self.send(kind::COMMAND, stream, &body);
    }

    /// Sends a command or metadata.
    pub(super) fn send(&mut self, kind: u8, stream: u32, body: &[u8]) {
        let parts = [body, &[]];
        let message = Outgoing { chunk_stream: 3, timestamp: 0, kind, stream, parts };
        put(&mut self.output, self.chunk_bytes, &message);
    }
}

impl Aggregate {
    fn next(&mut self) -> Option<Message> {
        let [kind, a, b, c, x, y, z, high, ..] = *self.rest.first_chunk::<11>()?;
        let len = usize::try_from(u32::from_be_bytes([0, a, b, c])).ok()?;
        if self.rest.len() < 11 + len {
            return None;
        }
        let timestamp = u32::from_be_bytes([high, x, y, z]);
        let first = *self.first.get_or_insert(timestamp);
        self.rest.advance(11);
        let body = self.rest.split_to(len);
        self.rest.advance(self.rest.len().min(4));
        let timestamp = self.timestamp.wrapping_add(timestamp.wrapping_sub(first));
        Some(Message { kind, timestamp, body })
    }
}

fn put_hello(out: &mut BytesMut) {
    // Time and version 0 say that nothing in the rest is signed, as Flash's "complex" handshake
    // does.
    out.put_u8(VERSION);
    out.put_bytes(0, HELLO_BYTES);
}

/// Reads a command or metadata, which may be wrapped as AMF3 messages are: behind a 0.
pub(super) fn values(message: &Message) -> &[u8] {
    match message.kind {
        kind::COMMAND_AMF3 | kind::DATA_AMF3 => message.body.strip_prefix(&[0]),
        _ => None,
    }
    .unwrap_or(&message.body)
}

/// Reads a command.
pub(super) fn command(message: &Message) -> Result<RtmpCommand, RtmpError> {
    let mut values = amf::read_all(values(message))?.into_iter();
    let Some(Value::Text(name)) = values.next() else { return Err(RtmpError::Order) };
    let id = values.next().and_then(|id| id.as_number()).unwrap_or_default();
    Ok(RtmpCommand { name, id, args: values.collect() })
}
