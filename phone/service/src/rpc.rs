//! The methods that others in the room call on a call's participant, as at LiveKit.

use std::collections::{BTreeMap, HashMap};

use livekit_protocol::{self as pb, data_packet::Value, rpc_response};
use phone_core::message::Headers;
use proto::{grant::ParticipantKind, id::Identity};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::json;

use crate::{
    call::PhoneCall,
    ending::Ending,
    options::{checked_headers, is_secret_header, public_value},
};

const END_CALL: &str = "lk.sip.EndCall";
const GET_REMOTE_HEADERS: &str = "lk.sip.GetRemoteHeaders";

/// Codes of LiveKit's `RpcError`.
const UNSUPPORTED_METHOD: u32 = 1_400;
const APPLICATION_ERROR: u32 = 1_500;
const RESPONSE_TOO_LARGE: u32 = 1_504;
/// The largest response that the SDKs take.
const PAYLOAD_BYTES_MAX: usize = 15 * 1024;

/// Headers that only serve the protocol, which LiveKit leaves out too.
const PROTOCOL_HEADERS: [&str; 16] = [
    "accept",
    "allow",
    "allow-events",
    "content-disposition",
    "content-encoding",
    "content-length",
    "content-type",
    "cseq",
    "event",
    "expires",
    "max-forwards",
    "min-se",
    "record-route",
    "route",
    "session-expires",
    "supported",
];

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct EndCallRequest {
    /// For the BYE.
    headers: HashMap<String, String>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct HeadersRequest {
    /// Empty means all.
    include: Vec<String>,
    exclude: Vec<String>,
}

impl PhoneCall {
    /// Responds to a request.
    ///
    /// # Errors
    /// The request has ended the call.
    pub(crate) async fn on_rpc(
        &mut self,
        sender: String,
        request: pb::RpcRequest,
    ) -> Result<(), Ending> {
        let pb::RpcRequest { id: request_id, method, payload, .. } = request;
        let result = match method.as_str() {
            END_CALL | GET_REMOTE_HEADERS if !self.obeys(&sender.as_str().into()) => {
                Err(rpc_error(APPLICATION_ERROR, "in a meeting, only hosts and agents may do this"))
            }
            END_CALL => self.prepare_end(&payload),
            GET_REMOTE_HEADERS => self.describe_headers(&payload),
            _ => Err(rpc_error(UNSUPPORTED_METHOD, "a telephone has no such method")),
        };
        let ends = method == END_CALL && result.is_ok();

        let acknowledgement = pb::RpcAck { request_id: request_id.clone() };
        let value = result.map_or_else(rpc_response::Value::Error, rpc_response::Value::Payload);
        let response = pb::RpcResponse { request_id, value: Some(value) };
        self.send_data(Value::RpcAck(acknowledgement), vec![sender.clone()]).await;
        self.send_data(Value::RpcResponse(response), vec![sender]).await;
        if ends { Err(Ending::by_rpc()) } else { Ok(()) }
    }

    /// At LiveKit, everybody in the room may call the methods. In a meeting, that would let one
    /// guest hang up on another.
    fn obeys(&self, sender: &Identity) -> bool {
        let Some(room) = self.record.placement.as_ref().map(|placement| &placement.room) else {
            return false;
        };
        let state = self.phone.log.state();
        let is_meeting =
            self.meeting_pin.is_some() || sender.is_minted() || state.admissions.of(room).is_some();

        let kind = state.rooms.participant(room, sender).map(|participant| participant.kind);
        !is_meeting
            || self.phone.node.api.back_end_rpcs.has_caller(sender)
            || kind == Some(ParticipantKind::Agent)
            || state.host_roles(room, sender).is_any()
    }

    fn prepare_end(&mut self, payload: &str) -> Result<String, pb::RpcError> {
        let EndCallRequest { headers } = read(payload)?;
        self.parting_headers =
            checked_headers(&headers).map_err(|error| rpc_error(APPLICATION_ERROR, error))?;
        Ok("{}".to_owned())
    }

    fn describe_headers(&self, payload: &str) -> Result<String, pb::RpcError> {
        let mut headers = select(&self.remote_headers, &read(payload)?);
        headers.retain(|_, value| !self.shows_hidden_number(value));
        let response = json!({ "headers": headers }).to_string();
        if response.len() > PAYLOAD_BYTES_MAX {
            return Err(rpc_error(RESPONSE_TOO_LARGE, "the headers are too long; include fewer"));
        }
        Ok(response)
    }
}

/// Of a repeated header, the last value counts.
fn select(headers: &Headers, request: &HeadersRequest) -> BTreeMap<String, String> {
    let mut selected = BTreeMap::new();
    for (name, value) in headers {
        let lower = name.to_ascii_lowercase();
        let is_in = |list: &[String]| list.iter().any(|listed| listed.eq_ignore_ascii_case(name));
        let is_wanted =
            (request.include.is_empty() || is_in(&request.include)) && !is_in(&request.exclude);
        if is_wanted && !PROTOCOL_HEADERS.contains(&lower.as_str()) && !is_secret_header(&lower) {
            selected.insert(name.clone(), public_value(&lower, value));
        }
    }
    selected
}

/// An empty payload is an empty object.
fn read<T: DeserializeOwned + Default>(payload: &str) -> Result<T, pb::RpcError> {
    if payload.is_empty() {
        return Ok(T::default());
    }
    serde_json::from_str(payload).map_err(|error| rpc_error(APPLICATION_ERROR, error))
}

/// The SDKs take 256 bytes of a message.
fn rpc_error(code: u32, cause: impl std::fmt::Display) -> pb::RpcError {
    let mut message = cause.to_string();
    message.truncate(message.floor_char_boundary(256));
    pb::RpcError { code, message, data: String::new() }
}
