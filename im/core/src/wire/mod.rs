//! Wire format of the chat socket: the types of `proto-chat`, in protobuf and in proto3 JSON.
//!
//! [`Codec::decode`] is pure and total: it parses untrusted input. A frame with many recipients is
//! encoded once without a push number; [`Codec::numbered`] and [`Codec::join`] complete encoded
//! frames without parsing them again.

use std::fmt::Display;

use bytes::{BufMut as _, Bytes, BytesMut};
use prost::{
    Message as _,
    encoding::{self, WireType},
};
use proto::id::NodeId;
use proto_chat::nesting::{self, CLIENT_BATCH_TAG, FRAMES_TAG, SERVER_BATCH_TAG};

pub(crate) mod contents;
mod json;
#[cfg(test)]
mod tests;

pub use cluster_http::error::FieldError;
pub use platform_http::protojson::normalise;
/// Types generated from the schema.
pub use proto_chat as pb;

/// Number of the field `push` in `ServerFrame`.
const PUSH_TAG: u32 = 2;

/// Soft state between the nodes of a cluster: opaque to other components.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerMessage {
    /// To which node; `None`: to all others.
    pub to: Option<NodeId>,
    pub frame: Bytes,
}

/// A frame could not be read.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum DecodeError {
    /// Not a valid frame.
    #[error("the frame could not be read")]
    Frame,
    /// A valid frame that contains invalid requests.
    #[error("a request could not be read")]
    Requests(Box<PartialFrame>),
}

impl DecodeError {
    /// The error of a whole frame, which can be answered if its number is known.
    fn of(rid: Option<u32>, cause: impl Display) -> Self {
        let Some(rid) = rid else { return Self::Frame };
        let faults = vec![(rid, FieldError::new("", cause))];
        Self::Requests(Box::new(PartialFrame { faults, rest: None }))
    }
}

/// A frame with requests that cannot be read.
#[derive(Clone, Debug, PartialEq)]
pub struct PartialFrame {
    /// Their numbers, and what is wrong with them.
    pub faults: Vec<(u32, FieldError)>,
    /// The others of a batch.
    pub rest: Option<proto_chat::ClientFrame>,
}

/// What is read of a frame in protobuf that is not good as a whole.
#[derive(Clone, PartialEq, prost::Message)]
struct Number {
    #[prost(uint32, tag = "1")]
    rid: u32,
}

/// How frames are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Codec {
    /// Protobuf in binary frames.
    Protobuf,
    /// Proto3 JSON in text frames.
    Json,
}

impl Codec {
    /// Every codec.
    pub const ALL: [Self; 2] = [Self::Protobuf, Self::Json];

    /// The WebSocket subprotocol that asks for it.
    #[must_use]
    pub const fn subprotocol(self) -> &'static str {
        match self {
            Self::Protobuf => "stoa.im.v1.pb",
            Self::Json => "stoa.im.v1.json",
        }
    }

    /// The codec of a subprotocol.
    #[must_use]
    pub fn from_subprotocol(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|codec| codec.subprotocol() == name)
    }

    /// Reads what a client sent.
    ///
    /// # Errors
    /// [`DecodeError`] when it is not a frame of the schema, or requests in it are not.
    pub fn decode(self, frame: &[u8]) -> Result<proto_chat::ClientFrame, DecodeError> {
        match self {
            Self::Protobuf => {
                let rid = || Number::decode(frame).ok().map(|it| it.rid).filter(|rid| *rid > 0);
                if !nesting::is_shallow_protobuf(frame, CLIENT_BATCH_TAG) {
                    return Err(DecodeError::of(rid(), "a batch is malformed, or batches nest"));
                }
                proto_chat::ClientFrame::decode(frame)
                    .map_err(|error| DecodeError::of(rid(), error))
            }
            Self::Json if !nesting::is_shallow_json(frame) => {
                Err(DecodeError::of(json::rid(frame), "batches or other lists nest too deep"))
            }
            // Nearly every frame is as the schema has it; the others cost more.
            Self::Json => serde_json::from_slice(frame).or_else(|_| json::frame(frame)),
        }
    }

    /// Writes a frame.
    #[must_use]
    pub fn encode(self, frame: &proto_chat::ServerFrame) -> Bytes {
        match self {
            Self::Protobuf => frame.encode_to_vec().into(),
            // Nothing in the schema can fail to be written: keys are strings and numbers are
            // finite.
            Self::Json => serde_json::to_vec(frame).unwrap_or_else(|_| b"{}".to_vec()).into(),
        }
    }

    /// Encodes a push: a frame without a request id.
    #[must_use]
    pub fn push(self, body: proto_chat::server_frame::Body) -> Bytes {
        self.encode(&proto_chat::ServerFrame { rid: 0, push: 0, body: Some(body) })
    }

    /// The frame with a push number. `frame` must have none.
    #[must_use]
    pub fn numbered(self, frame: &Bytes, push: u64) -> Bytes {
        let mut out = BytesMut::with_capacity(frame.len() + 32);
        match self {
            // Fields may come in any order (protobuf encoding, "Field order").
            Self::Protobuf => {
                encoding::uint64::encode(PUSH_TAG, &push, &mut out);
                out.put_slice(frame);
            }
            Self::Json => {
                let rest = frame.get(1..).unwrap_or_default();
                let comma = if rest == b"}" { "" } else { "," };
                out.put_slice(format!("{{\"push\":\"{push}\"{comma}").as_bytes());
                out.put_slice(rest);
            }
        }
        out.freeze()
    }

    /// One frame that holds all of `frames`; one alone stays as it is.
    #[must_use]
    pub fn join(self, frames: &[Bytes]) -> Bytes {
        if let [only] = frames {
            return only.clone();
        }
        let bytes: usize = frames.iter().map(|frame| frame.len() + 8).sum();
        let mut out = BytesMut::with_capacity(bytes + 32);
        match self {
            Self::Protobuf => {
                let one = |frame: &Bytes| encoding::bytes::encoded_len(FRAMES_TAG, frame);
                let length: usize = frames.iter().map(one).sum();
                encoding::encode_key(SERVER_BATCH_TAG, WireType::LengthDelimited, &mut out);
                encoding::encode_varint(length as u64, &mut out);
                for frame in frames {
                    encoding::bytes::encode(FRAMES_TAG, frame, &mut out);
                }
            }
            Self::Json => {
                out.put_slice(b"{\"batch\":{\"frames\":[");
                for (index, frame) in frames.iter().enumerate() {
                    out.put_slice(if index == 0 { b"" } else { b"," });
                    out.put_slice(frame);
                }
                out.put_slice(b"]}}");
            }
        }
        out.freeze()
    }
}

/// A push encoded at most once for each codec, for all recipients.
#[derive(Debug)]
pub struct Encoded {
    body: proto_chat::ServerFrame,
    frames: [Option<Bytes>; 2],
    /// The push with the names of its attachments in its text, once a recipient has needed that.
    with_names: Option<Box<Self>>,
}

impl Encoded {
    /// A push that is not encoded yet.
    #[must_use]
    pub const fn new(body: proto_chat::server_frame::Body) -> Self {
        let body = proto_chat::ServerFrame { rid: 0, push: 0, body: Some(body) };
        Self { body, frames: [None, None], with_names: None }
    }

    /// The frame for a codec, shared by all that asked before.
    pub fn frame(&mut self, codec: Codec) -> Bytes {
        let [protobuf, json] = &mut self.frames;
        let slot = match codec {
            Codec::Protobuf => protobuf,
            Codec::Json => json,
        };
        slot.get_or_insert_with(|| codec.encode(&self.body)).clone()
    }

    /// The frame for a client that shows no attachments.
    pub(crate) fn frame_naming_attachments(&mut self, codec: Codec) -> Bytes {
        if self.with_names.is_none()
            && let Some(body) = &mut self.body.body
            && contents::has_attachments(body)
        {
            let mut body = body.clone();
            contents::name_attachments(&mut body);
            self.with_names = Some(Box::new(Self::new(body)));
        }

        match &mut self.with_names {
            Some(with_names) => with_names.frame(codec),
            None => self.frame(codec),
        }
    }
}
