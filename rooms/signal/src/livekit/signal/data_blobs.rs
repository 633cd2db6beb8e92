//! A client's requests to store and fetch data blobs. They are carried out one at a time, so that
//! each sees what the earlier ones stored.

use std::collections::VecDeque;

use livekit_protocol as pb;
use pb::{
    data_blob_key::Key, data_track_schema_encoding::Value as Encoding, request_response::Reason,
    signal_response::Message as Response,
};
use prost::Message as _;
use proto::{
    error::{ErrorCode, NodeError},
    id::Identity,
    room::{
        data_blob::{DATA_BLOB_BYTES_MAX, DataBlob},
        model::NAME_BYTES_MAX,
    },
};

use super::{Signal, SignalOutput, SocketState, request::reason_of};

/// The longest key, and the longest name of a schema in characters.
const KEY_LENGTH_MAX: usize = 256;
/// The longest name of a schema's custom encoding.
const ENCODING_BYTES_MAX: usize = 32;
/// Most requests of a client that wait: one for the schema of each track in a large room.
pub(super) const WAITING_MAX: usize = 1_024;
/// Most bytes of blobs in those requests: enough to store everything and replace it.
const WAITING_BYTES_MAX: usize = 2 * DATA_BLOB_BYTES_MAX;

/// What a client asks of the replicated state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataBlobRequest {
    /// Stores a blob of its own.
    Store(DataBlob),
    /// Fetches a blob of a participant in its room.
    Get {
        /// That participant.
        owner: Identity,
        /// As [`DataBlob::key`].
        key: Vec<u8>,
    },
}

/// How a [`DataBlobRequest`] succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataBlobAnswer {
    /// The blob is stored.
    Stored,
    /// The blob has these contents.
    Found(Vec<u8>),
}

/// The requests without an answer, the oldest first.
#[derive(Debug, Default)]
pub(super) struct DataBlobQueue {
    waiting: VecDeque<WaitingRequest>,
    is_first_in_flight: bool,
}

/// A request, with what its answer repeats.
#[derive(Debug)]
struct WaitingRequest {
    id: u32,
    key: pb::DataBlobKey,
    request: DataBlobRequest,
}

impl Signal {
    /// The answer to [`SignalOutput::DataBlob`].
    pub fn handle_data_blob(&mut self, answer: Result<DataBlobAnswer, NodeError>) {
        let Some(WaitingRequest { id, key, .. }) = self.data_blobs.waiting.pop_front() else {
            return;
        };
        self.data_blobs.is_first_in_flight = false;

        let key = Some(key);
        match answer {
            Ok(DataBlobAnswer::Stored) => {
                let stored = pb::StoreDataBlobResponse { request_id: id, key };
                self.send(Response::StoreDataBlobResponse(stored));
            }
            Ok(DataBlobAnswer::Found(contents)) => {
                let blob = Some(pb::DataBlob { key, contents });
                let found = pb::GetDataBlobResponse { request_id: id, blob };
                self.send(Response::GetDataBlobResponse(found));
            }
            Err(refusal) => self.refuse_data_blob(id, &refusal),
        }
        self.start_data_blob_request();
    }

    pub(super) fn on_store_data_blob(&mut self, request: pb::StoreDataBlobRequest) {
        let id = request.request_id;
        let queued = read_store(request).and_then(|store| self.queue_data_blob_request(store));
        if let Err(refusal) = queued {
            self.refuse_data_blob(id, &refusal);
        }
    }

    pub(super) fn on_get_data_blob(&mut self, request: pb::GetDataBlobRequest) {
        let id = request.request_id;
        let queued = read_get(request).and_then(|get| self.queue_data_blob_request(get));
        if let Err(refusal) = queued {
            self.refuse_data_blob(id, &refusal);
        }
    }

    fn queue_data_blob_request(&mut self, request: WaitingRequest) -> Result<(), NodeError> {
        let waiting = &mut self.data_blobs.waiting;
        let bytes: usize = waiting.iter().chain([&request]).map(WaitingRequest::bytes).sum();
        if waiting.len() >= WAITING_MAX || bytes > WAITING_BYTES_MAX {
            let message = "too many requests for data blobs are waiting";
            return Err(NodeError::new(ErrorCode::RateLimited, message));
        }

        waiting.push_back(request);
        self.start_data_blob_request();
        Ok(())
    }

    /// Without a socket the requests wait, or their answers would displace other missed responses.
    pub(super) fn start_data_blob_request(&mut self) {
        if matches!(self.link, SocketState::Up)
            && !self.data_blobs.is_first_in_flight
            && let Some(first) = self.data_blobs.waiting.front()
        {
            self.data_blobs.is_first_in_flight = true;
            self.outputs.push_back(SignalOutput::DataBlob {
                room: self.me.room.clone(),
                request: Box::new(first.request.clone()),
            });
        }
    }

    fn refuse_data_blob(&mut self, id: u32, refusal: &NodeError) {
        let reason = match refusal.code {
            ErrorCode::NotFound => Reason::NotFound,
            ErrorCode::TooMany => Reason::LimitExceeded,
            code => reason_of(code),
        };
        if reason == Reason::LimitExceeded {
            metrics::counter!("stoa_gateway_data_blobs_refused_total").increment(1);
        }
        self.respond(id, reason, &refusal.message, None);
    }
}

impl WaitingRequest {
    const fn bytes(&self) -> usize {
        match &self.request {
            DataBlobRequest::Store(blob) => blob.bytes(),
            DataBlobRequest::Get { .. } => 0,
        }
    }
}

fn read_store(request: pb::StoreDataBlobRequest) -> Result<WaitingRequest, NodeError> {
    let pb::DataBlob { key, contents } = request.blob.unwrap_or_default();
    let key = valid_key(key)?;
    if contents.is_empty() {
        return Err(NodeError::new(ErrorCode::MalformedRequest, "the data blob is empty"));
    }

    let blob = DataBlob { key: key.encode_to_vec(), contents };
    if blob.bytes() > DATA_BLOB_BYTES_MAX {
        let message = format!("a data blob may have {DATA_BLOB_BYTES_MAX} bytes with its key");
        return Err(NodeError::new(ErrorCode::RequestTooLarge, message));
    }
    Ok(WaitingRequest { id: request.request_id, key, request: DataBlobRequest::Store(blob) })
}

fn read_get(request: pb::GetDataBlobRequest) -> Result<WaitingRequest, NodeError> {
    let key = valid_key(request.key)?;
    if request.participant_identity.len() > NAME_BYTES_MAX {
        return Err(ErrorCode::ParticipantNotFound.into());
    }

    let owner = request.participant_identity.into();
    let get = DataBlobRequest::Get { owner, key: key.encode_to_vec() };
    Ok(WaitingRequest { id: request.request_id, key, request: get })
}

fn valid_key(key: Option<pb::DataBlobKey>) -> Result<pb::DataBlobKey, NodeError> {
    let key = key.unwrap_or_default();
    match &key.key {
        None => return Err(NodeError::new(ErrorCode::MalformedRequest, "the key is missing")),
        Some(Key::Generic(name)) => check_length("the key", name.len(), KEY_LENGTH_MAX)?,
        Some(Key::SchemaId(schema)) => {
            check_length("the schema's name", schema.name.chars().count(), KEY_LENGTH_MAX)?;
            let encoding = schema.encoding.as_ref().and_then(|encoding| encoding.value.as_ref());
            if let Some(Encoding::Custom(name)) = encoding {
                check_length("the schema's encoding", name.len(), ENCODING_BYTES_MAX)?;
            }
        }
    }
    Ok(key)
}

fn check_length(field: &str, length: usize, max: usize) -> Result<(), NodeError> {
    if (1..=max).contains(&length) {
        return Ok(());
    }
    let message = format!("{field} has a length of {length}, and may have 1 to {max}");
    Err(NodeError::new(ErrorCode::MalformedRequest, message))
}
