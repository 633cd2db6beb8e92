//! `PerformRpc`: a back end calls a method of a participant.
//!
//! The call is made on the node that hosts the participant, under a made-up identity. The
//! participant's session hands what it sends to that identity to the waiting call.

use std::time::Duration;

use axum::extract::Request;
use bytes::Bytes;
use cluster_http::{
    Error,
    forward::ForwardError,
    twirp::{Call, Outcome, TwirpCode, TwirpError, identity},
};
use livekit_protocol as pb;
use pb::{data_packet::Value, rpc_response};
use prost::Message as _;
use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, NodeId, RoomName},
    media::Delivery,
    room::Reject,
};
use rooms_signal::node_api::AdminCall;
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

use super::Rpc;
use crate::api::RoomsApi;

/// The largest payload that LiveKit's clients take.
const PAYLOAD_BYTES_MAX: usize = 15 * 1024;
const METHOD_BYTES_MAX: usize = 256;
const RESPONSE_TIMEOUT_DEFAULT: Duration = Duration::from_secs(10);
/// The node gives up on any request after 30 s.
const RESPONSE_TIMEOUT_MAX: Duration = Duration::from_secs(25);
/// The participant has this long to acknowledge the call, as between clients.
const ACK_WITHIN: Duration = Duration::from_secs(7);
/// The node that hosts the participant has this long to take the call.
const NODE_WITHIN: Duration = Duration::from_secs(2);

// Codes of LiveKit's `RpcError`.
const UNSUPPORTED_METHOD: u32 = 1400;
const UNSUPPORTED_VERSION: u32 = 1404;
const CONNECTION_TIMEOUT: u32 = 1501;
const RESPONSE_TIMEOUT: u32 = 1502;

impl Rpc<'_> {
    pub(super) async fn perform_rpc(&self, request: pb::PerformRpcRequest) -> Outcome {
        let shared = self.shared;
        let room = self.administered(&request.room)?;
        let callee = identity(&request.destination_identity)?;
        let patience = check(&request)?;
        let host = self.host_of(&room, &callee).await?;
        if host != shared.log.node() {
            return shared.forward_call(host, self.call).await;
        }

        let mut call = shared.back_end_rpcs.begin().ok_or(Error::Overloaded)?;
        let send = AdminCall::SendData {
            room,
            delivery: Delivery::Reliable,
            to: vec![callee],
            to_sids: Vec::new(),
            payload: request_packet(&call.caller, request, patience),
        };
        shared.rooms.call(send).await?;
        let payload = response(&mut call.packets, patience).await.map_err(failure)?;
        self.form.write(&pb::PerformRpcResponse { payload })
    }

    async fn host_of(&self, room: &RoomName, callee: &Identity) -> Result<NodeId, NodeError> {
        let log = &self.shared.log;
        log.linearizable().await?;
        let state = log.state();
        let missing = || Reject::ParticipantNotFound { identity: callee.clone() };
        let participant = state.rooms.participant(room, callee).ok_or_else(missing)?;
        if !participant.permission.can_publish_data {
            let message = "the participant may not send data, so it cannot answer";
            return Err(NodeError::new(ErrorCode::NotPermitted, message));
        }
        Ok(participant.node)
    }
}

impl RoomsApi {
    /// Passes a call on to the node that hosts its participant.
    ///
    /// # Errors
    /// That node does not take it or answer it.
    pub async fn forward_call(&self, host: NodeId, call: &Call<'_>) -> Outcome {
        let upstream =
            self.forwarder.connect(host, &call.parts.extensions, Some(NODE_WITHIN)).await;
        let upstream = upstream.map_err(|error| match error {
            ForwardError::Full => Error::Overloaded.into(),
            ForwardError::Refused | ForwardError::Unreachable => failure(timed_out(false)),
        })?;
        let request = Request::from_parts(call.parts.clone(), call.body.to_vec().into());
        Ok(upstream.send(request).await.map_err(|_| Error::OutcomeUnknown)?)
    }
}

/// Checks the sizes of a request, and returns how long it waits for the response.
fn check(request: &pb::PerformRpcRequest) -> Result<Duration, TwirpError> {
    let patience = match request.response_timeout_ms {
        0 => RESPONSE_TIMEOUT_DEFAULT,
        ms => Duration::from_millis(ms.into()),
    };
    let fault = if !(1..=METHOD_BYTES_MAX).contains(&request.method.len()) {
        format!("method has 1 to {METHOD_BYTES_MAX} bytes")
    } else if request.payload.len() > PAYLOAD_BYTES_MAX {
        format!("payload has at most {PAYLOAD_BYTES_MAX} bytes")
    } else if patience > RESPONSE_TIMEOUT_MAX {
        format!("response_timeout_ms is at most {}", RESPONSE_TIMEOUT_MAX.as_millis())
    } else {
        return Ok(patience);
    };
    Err(TwirpError::invalid(&fault))
}

fn request_packet(caller: &Identity, request: pb::PerformRpcRequest, patience: Duration) -> Bytes {
    let request = pb::RpcRequest {
        id: caller.to_string(),
        method: request.method,
        payload: request.payload,
        response_timeout_ms: u32::try_from(patience.as_millis()).unwrap_or(u32::MAX),
        version: 1,
        ..pb::RpcRequest::default()
    };
    let packet = pb::DataPacket {
        participant_identity: caller.to_string(),
        value: Some(Value::RpcRequest(request)),
        ..pb::DataPacket::default()
    };
    packet.encode_to_vec().into()
}

/// Waits for the payload of the participant's response.
async fn response(
    packets: &mut mpsc::Receiver<Bytes>,
    patience: Duration,
) -> Result<String, pb::RpcError> {
    let sent_at = Instant::now();
    let mut is_acknowledged = false;
    loop {
        let within = if is_acknowledged { patience } else { patience.min(ACK_WITHIN) };
        let Ok(Some(packet)) = timeout_at(sent_at + within, packets.recv()).await else {
            return Err(timed_out(is_acknowledged));
        };
        match pb::DataPacket::decode(packet).ok().and_then(|packet| packet.value) {
            Some(Value::RpcAck(_)) => is_acknowledged = true,
            Some(Value::RpcResponse(response)) => match response.value {
                None => return Ok(String::new()),
                Some(rpc_response::Value::Payload(payload)) => return Ok(payload),
                Some(rpc_response::Value::Error(error)) => return Err(error),
                // It is no answer to a request of version 1.
                Some(rpc_response::Value::CompressedPayload(_)) => {}
            },
            _ => {}
        }
    }
}

fn timed_out(is_acknowledged: bool) -> pb::RpcError {
    let (code, message) = if is_acknowledged {
        (RESPONSE_TIMEOUT, "Response timeout")
    } else {
        (CONNECTION_TIMEOUT, "Connection timeout")
    };
    pb::RpcError { code, message: message.to_owned(), data: String::new() }
}

fn failure(error: pb::RpcError) -> TwirpError {
    let code = match error.code {
        UNSUPPORTED_METHOD => TwirpCode::InvalidArgument,
        UNSUPPORTED_VERSION => TwirpCode::Unimplemented,
        CONNECTION_TIMEOUT | RESPONSE_TIMEOUT => TwirpCode::DeadlineExceeded,
        _ => TwirpCode::Internal,
    };
    let message = format!("RpcError {}: {}", error.code, error.message);
    let mut failure = TwirpError::new(code, ErrorCode::RpcFailed, message);
    failure.meta.insert("rpc_code", error.code.to_string());
    failure.meta.insert("rpc_data", error.data);
    failure
}
