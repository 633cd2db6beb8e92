//! Length-prefixed framing on a stream.

use bytes::{Bytes, BytesMut};
use serde::{Serialize, de::DeserializeOwned};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};

use crate::transport::{LinkError, Stream};

/// A batch of entries for replication is below this; more is an error of the other side.
pub(crate) const FRAME_BYTES_MAX: usize = 96 << 20;
/// Of a frame, the length before it.
const LENGTH_BYTES: usize = 4;
/// Memory that is kept for the next frame.
const FRAME_BYTES_KEPT: usize = 256 << 10;

/// What a stream is for; its first byte. Numbers are never reused, and a node closes a stream
/// whose service it does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Service {
    /// Replication of log entries.
    Append = 1,
    /// A request for a vote.
    Vote = 2,
    /// The poll before an election.
    PreVote = 3,
    /// A handover of leadership.
    TransferLeader = 4,
    /// A snapshot transfer.
    Snapshot = 5,
    /// Commands on their way to the leader.
    Propose = 6,
    /// The index that a linearizable read waits for.
    ReadIndex = 7,
    /// A membership change.
    Admin = 8,
    /// Messages of all channels.
    Channel = 9,
    /// The leader's heartbeat.
    Heartbeat = 10,
    /// A node's clock.
    Time = 11,
    /// A stream of one channel.
    Line = 12,
    /// A node's program and feature levels.
    Hello = 13,
    /// An operator's request about the feature level.
    Level = 14,
    /// A node's own addresses, and where it has found others.
    Addresses = 15,
    /// The state of a node's log, rows and disk.
    Checkup = 16,
    /// The leaderships that have written a node's log.
    Lineage = 17,
    /// An operator's request to set log time back.
    TimeReset = 18,
}

impl Service {
    pub(crate) const fn from_byte(byte: u8) -> Option<Self> {
        Some(match byte {
            1 => Self::Append,
            2 => Self::Vote,
            3 => Self::PreVote,
            4 => Self::TransferLeader,
            5 => Self::Snapshot,
            6 => Self::Propose,
            7 => Self::ReadIndex,
            8 => Self::Admin,
            9 => Self::Channel,
            10 => Self::Heartbeat,
            11 => Self::Time,
            12 => Self::Line,
            13 => Self::Hello,
            14 => Self::Level,
            15 => Self::Addresses,
            16 => Self::Checkup,
            17 => Self::Lineage,
            18 => Self::TimeReset,
            _ => return None,
        })
    }
}

/// The writing half.
pub struct FrameSender {
    into: Box<dyn AsyncWrite + Send + Unpin>,
    /// Reused frame buffer: growing a new one each time would copy it a dozen times.
    frame: Vec<u8>,
}

/// The reading half.
pub struct FrameReceiver {
    from: BufReader<Box<dyn AsyncRead + Send + Unpin>>,
}

/// The bytes below two halves, including those already buffered.
pub(crate) fn unframed(
    sender: FrameSender,
    receiver: FrameReceiver,
) -> impl AsyncRead + AsyncWrite + Send + Unpin {
    tokio::io::join(receiver.from, sender.into)
}

/// Begins a stream for a service.
pub(crate) async fn begin(
    stream: Stream,
    service: Service,
) -> Result<(FrameSender, FrameReceiver), LinkError> {
    let Stream { mut writing, reading } = stream;
    writing.write_all(&[service as u8]).await?;
    Ok((
        FrameSender { into: writing, frame: Vec::new() },
        FrameReceiver { from: BufReader::new(reading) },
    ))
}

/// Reads what an incoming stream is for.
pub(crate) async fn accept(
    stream: Stream,
) -> Result<(Service, FrameSender, FrameReceiver), LinkError> {
    let Stream { writing, mut reading } = stream;
    let byte = reading.read_u8().await?;
    let service = Service::from_byte(byte)
        .ok_or_else(|| LinkError::Malformed(format!("there is no service {byte}")))?;
    Ok((
        service,
        FrameSender { into: writing, frame: Vec::new() },
        FrameReceiver { from: BufReader::new(reading) },
    ))
}

impl FrameSender {
    /// Sends one frame of several parts.
    ///
    /// # Errors
    /// The stream broke.
    pub async fn send(&mut self, parts: &[&[u8]]) -> Result<(), LinkError> {
        let mut frame = self.begin();
        parts.iter().for_each(|part| frame.extend_from_slice(part));
        self.end(frame).await
    }

    /// Sends one frame that holds a value.
    ///
    /// # Errors
    /// The stream broke.
    pub async fn send_value(&mut self, value: &impl Serialize) -> Result<(), LinkError> {
        let mut frame = self.begin();
        postcard::to_extend(value, &mut frame)?;
        self.end(frame).await
    }

    /// Memory for a frame, its length left open.
    fn begin(&mut self) -> Vec<u8> {
        let mut frame = std::mem::take(&mut self.frame);
        frame.extend_from_slice(&[0; LENGTH_BYTES]);
        frame
    }

    async fn end(&mut self, mut frame: Vec<u8>) -> Result<(), LinkError> {
        let length = u32::try_from(frame.len().saturating_sub(LENGTH_BYTES));
        let length = length.map_err(|_| LinkError::Malformed("it is too long".into()))?;
        if let Some(place) = frame.first_chunk_mut() {
            *place = length.to_le_bytes();
        }
        self.into.write_all(&frame).await?;
        frame.clear();
        frame.shrink_to(FRAME_BYTES_KEPT);
        self.frame = frame;
        Ok(self.into.flush().await?)
    }

    /// Ends the direction; what was sent still arrives.
    ///
    /// # Errors
    /// The stream broke.
    pub async fn finish(mut self) -> Result<(), LinkError> {
        Ok(self.into.shutdown().await?)
    }
}

impl FrameReceiver {
    /// The next frame; `None` when the other side has finished.
    ///
    /// # Errors
    /// The stream broke.
    pub async fn receive(&mut self) -> Result<Option<Bytes>, LinkError> {
        let mut length = [0; 4];
        match self.from.read(&mut length[..1]).await? {
            0 => return Ok(None),
            _ => self.from.read_exact(&mut length[1..]).await?,
        };
        let length = usize::try_from(u32::from_le_bytes(length)).unwrap_or(usize::MAX);
        if length > FRAME_BYTES_MAX {
            return Err(LinkError::Malformed(format!("it has {length} bytes")));
        }
        let mut frame = BytesMut::zeroed(length);
        self.from.read_exact(&mut frame).await?;
        Ok(Some(frame.freeze()))
    }

    /// The value in the next frame; `None` when the other side has finished.
    ///
    /// # Errors
    /// The stream broke, or the frame holds no such value.
    pub async fn receive_value<T: DeserializeOwned>(&mut self) -> Result<Option<T>, LinkError> {
        let Some(frame) = self.receive().await? else { return Ok(None) };
        Ok(Some(postcard::from_bytes(&frame)?))
    }
}
