//! Fatal RTMP connection errors.

use crate::{amf::AmfError, flv::FlvError};

/// A fatal connection error. Its text may be sent to the peer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RtmpError {
    /// The first byte is no version of RTMP that we speak.
    #[error("this is not RTMP, or encrypted: version {0}")]
    Version(u8),
    /// A message, or all that are unfinished together, are longer than
    /// [`super::MESSAGE_BYTES_MAX`], or [`super::UNAUTHORIZED_BYTES_MAX`] before authorisation.
    #[error("messages of {0} bytes are too long")]
    TooLong(usize),
    /// More than [`super::CHUNK_STREAMS_MAX`] chunk streams.
    #[error("too many chunk streams")]
    TooManyStreams,
    /// A chunk refers to one before it that there was not.
    #[error("continuation chunk without a preceding header")]
    Orphan,
    /// A message begins before the one before it in its chunk stream has ended.
    #[error("a message begins inside another")]
    Interrupted,
    /// A control message is malformed.
    #[error("a control message is malformed")]
    Control,
    /// A command comes when it makes no sense.
    #[error("a command came out of order")]
    Order,
    /// The peer refused, in its own words.
    #[error("refused: {0}")]
    Refused(Box<str>),
    /// A command or metadata is malformed.
    #[error(transparent)]
    Amf(#[from] AmfError),
    /// Media is malformed or of a codec that is not supported.
    #[error(transparent)]
    Flv(#[from] FlvError),
}
