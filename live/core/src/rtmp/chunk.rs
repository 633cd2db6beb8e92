//! RTMP chunk stream reader: message reassembly (section 5.3).

use std::collections::BTreeMap;

use bytes::{Buf, Bytes, BytesMut};

use super::{RtmpError, kind};

/// Longest message, and most that all unfinished messages of a connection hold together.
pub const MESSAGE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The same limit before a peer is authorised, when it sends only commands.
pub const UNAUTHORIZED_BYTES_MAX: usize = 64 * 1024;
/// Chunk streams of one connection. Publishers use 3 to 6.
pub const CHUNK_STREAMS_MAX: usize = 64;
/// What stands in 24 bits when the timestamp follows in 32.
const EXTENDED: u32 = 0xFF_FFFF;
/// Room that is made at once for a message that is announced; more comes with its bytes.
const PREALLOCATE_BYTES: usize = 64 * 1024;

/// A message that has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) kind: u8,
    pub(super) timestamp: u32,
    pub(super) body: Bytes,
}

/// Puts messages together, also those whose chunks are mixed with others'.
#[derive(Debug)]
pub(super) struct Reader {
    chunk_bytes: usize,
    streams: BTreeMap<u32, ChunkStream>,
    /// The chunk whose bytes are coming: its stream, and how many are missing.
    current: Option<(u32, usize)>,
    /// Bytes of unfinished messages.
    unfinished: usize,
    /// Most of them.
    bytes_max: usize,
}

#[derive(Clone, Debug, Default)]
struct ChunkStream {
    header: Header,
    /// What has come of a message that has begun.
    partial: Option<BytesMut>,
}

/// What later chunks may leave out.
#[derive(Clone, Copy, Debug, Default)]
struct Header {
    timestamp: u32,
    /// What a message without timestamp of its own is later than the one before.
    delta: u32,
    /// The extended timestamp, as it may be repeated before each chunk.
    extended: Option<u32>,
    len: usize,
    kind: u8,
}

/// Why there is no header.
enum Halt {
    /// More must come.
    Short,
    Wrong(RtmpError),
}

impl Reader {
    /// For messages that hold no more than this, also together.
    pub(super) const fn new(bytes_max: usize) -> Self {
        Self { chunk_bytes: 128, streams: BTreeMap::new(), current: None, unfinished: 0, bytes_max }
    }

    /// From here on messages may be as long as any.
    pub(super) const fn trust(&mut self) {
        self.bytes_max = MESSAGE_BYTES_MAX;
    }

    /// Takes chunks until a message is whole. `None`: more must come.
    pub(super) fn read(&mut self, input: &mut BytesMut) -> Result<Option<Message>, RtmpError> {
        loop {
            let (id, missing) = match self.current {
                Some(current) => current,
                None => match self.begin(input) {
                    Ok(begun) => begun,
                    Err(Halt::Short) => return Ok(None),
                    Err(Halt::Wrong(error)) => return Err(error),
                },
            };
            let now = missing.min(input.len());
            self.current = (now < missing).then_some((id, missing - now));
            self.unfinished += now;
            if self.unfinished > self.bytes_max {
                return Err(RtmpError::TooLong(self.unfinished));
            }
            let Some(stream) = self.streams.get_mut(&id) else { return Err(RtmpError::Orphan) };
            let Some(partial) = &mut stream.partial else { return Err(RtmpError::Orphan) };
            partial.extend_from_slice(input.get(..now).unwrap_or_default());
            input.advance(now);
            if self.current.is_some() {
                return Ok(None);
            }
            if partial.len() < stream.header.len {
                continue;
            }
            let body = stream.partial.take().unwrap_or_default().freeze();
            self.unfinished -= body.len();
            let Header { kind, timestamp, .. } = stream.header;
            if !self.control(kind, &body)? {
                return Ok(Some(Message { kind, timestamp, body }));
            }
        }
    }

    /// Reads the header of the next chunk: its stream, and how many bytes follow.
    fn begin(&mut self, input: &mut BytesMut) -> Result<(u32, usize), Halt> {
        let mut fields = Fields(input);
        let (id, format) = fields.basic()?;
        let known = self.streams.get(&id);
        if known.is_none() && self.streams.len() >= CHUNK_STREAMS_MAX {
            return Err(Halt::Wrong(RtmpError::TooManyStreams));
        }
        let header = match (known, format) {
            (None, 2 | 3) => return Err(Halt::Wrong(RtmpError::Orphan)),
            (Some(ChunkStream { partial: Some(_), .. }), 0..=2) => {
                return Err(Halt::Wrong(RtmpError::Interrupted));
            }
            (Some(stream), 3) => fields.repeated(stream)?,
            // Some clients begin with a header that leaves the message stream out.
            (known, _) => {
                fields.header(known.map_or_else(Header::default, |s| s.header), format)?
            }
        };
        if header.len > self.bytes_max {
            return Err(Halt::Wrong(RtmpError::TooLong(header.len)));
        }
        let read = input.len() - fields.0.len();
        input.advance(read);
        // Together no more than may come of them.
        let room = header.len.min(PREALLOCATE_BYTES).min(self.bytes_max / CHUNK_STREAMS_MAX);
        let stream = self.streams.entry(id).or_default();
        stream.header = header;
        let partial = stream.partial.get_or_insert_with(|| BytesMut::with_capacity(room));
        Ok((id, (header.len - partial.len()).min(self.chunk_bytes)))
    }

    /// Follows messages about chunks themselves; whether it was one.
    fn control(&mut self, kind: u8, body: &Bytes) -> Result<bool, RtmpError> {
        if !matches!(kind, kind::SET_CHUNK_SIZE | kind::ABORT) {
            return Ok(false);
        }
        let number = body.first_chunk().map(|bytes| u32::from_be_bytes(*bytes));
        let number = number.ok_or(RtmpError::Control)?;
        if kind == kind::SET_CHUNK_SIZE {
            let bytes = usize::try_from(number & 0x7FFF_FFFF).unwrap_or(usize::MAX);
            if bytes == 0 {
                return Err(RtmpError::Control);
            }
            self.chunk_bytes = bytes;
        } else if let Some(partial) = self.streams.get_mut(&number).and_then(|s| s.partial.take()) {
            self.unfinished -= partial.len();
        }
        Ok(true)
    }
}

/// What is left of the input while a header is read.
struct Fields<'a>(&'a [u8]);

impl Fields<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N], Halt> {
        let (taken, rest) = self.0.split_first_chunk::<N>().ok_or(Halt::Short)?;
        self.0 = rest;
        Ok(*taken)
    }

    /// 24 bits.
    fn take_24(&mut self) -> Result<u32, Halt> {
        self.take().map(|[a, b, c]| u32::from_be_bytes([0, a, b, c]))
    }

    /// The chunk stream and the format of the header (5.3.1.1).
    fn basic(&mut self) -> Result<(u32, u8), Halt> {
        let [first] = self.take()?;
        let id = match first & 0x3F {
            0 => self.take().map(|[low]| 64 + u32::from(low))?,
            1 => self.take().map(|bytes| 64 + u32::from(u16::from_le_bytes(bytes)))?,
            id => id.into(),
        };
        Ok((id, first >> 6))
    }

    /// A header of format 0, 1 or 2 (5.3.1.2).
    fn header(&mut self, before: Header, format: u8) -> Result<Header, Halt> {
        let mut header = before;
        let field = self.take_24()?;
        if format < 2 {
            header.len = usize::try_from(self.take_24()?).unwrap_or(usize::MAX);
            [header.kind] = self.take()?;
        }
        if format == 0 {
            // Which message stream it is for: a connection has one.
            self.take::<4>()?;
        }
        header.extended =
            if field == EXTENDED { Some(self.take().map(u32::from_be_bytes)?) } else { None };
        let time = header.extended.unwrap_or(field);
        (header.timestamp, header.delta) = if format == 0 {
            // A message without header after this one is as much later as this is after 0
            // (5.3.1.2.4): senders do it for small numbers. After a large one it can
            // only mean the same time.
            (time, if header.extended.is_some() { 0 } else { time })
        } else if header.extended.is_some() && time.wrapping_sub(before.timestamp) < EXTENDED {
            // A difference so small needs no 32 bits: some senders write the time itself.
            (time, time.wrapping_sub(before.timestamp))
        } else {
            (before.timestamp.wrapping_add(time), time)
        };
        Ok(header)
    }

    /// A header of format 3: the next part of a message, or a message like the one before.
    fn repeated(&mut self, stream: &ChunkStream) -> Result<Header, Halt> {
        let mut header = stream.header;
        if let Some(extended) = header.extended {
            // Most senders repeat the extended timestamp, old ones do not.
            let mut peek = Fields(self.0);
            if peek.take().map(u32::from_be_bytes)? == extended {
                self.0 = peek.0;
            }
        }
        if stream.partial.is_none() {
            header.timestamp = header.timestamp.wrapping_add(header.delta);
        }
        Ok(header)
    }
}
