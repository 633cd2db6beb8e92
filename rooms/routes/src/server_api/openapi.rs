//! The methods of the server API as the OpenAPI document lists them. Their messages are LiveKit's,
//! whose schema it does not repeat.

use cluster_http::endpoint::{Anonymous, Content, Endpoint, OperationSpec};
use serde_json::{Map, Value, json};

const CREATE: &str = "roomCreate";
const LIST: &str = "roomList";
const ADMIN: &str = "roomAdmin for the room";
const MOVE: &str = "roomAdmin for the room, and the other one as destinationRoom";
const EGRESS: &str = "roomRecord or roomAdmin for the room, or roomRecord for all rooms";
const WEB_EGRESS: &str = "roomRecord for all rooms";
const INGRESS: &str =
    "ingressAdmin or roomAdmin for the room, or ingressAdmin or roomRecord for all rooms";
const SIP_ADMIN: &str = "sip.admin";

/// Every method that is served.
#[rustfmt::skip]
pub(crate) const METHODS: &[Endpoint<Anonymous>] = &[
    method("/twirp/livekit.RoomService/CreateRoom", CREATE,
        "Opens a room."),
    method("/twirp/livekit.RoomService/ListRooms", LIST,
        "Lists the open rooms."),
    method("/twirp/livekit.RoomService/DeleteRoom", CREATE,
        "Closes a room, and removes its participants."),
    method("/twirp/livekit.RoomService/ListParticipants", ADMIN,
        "Lists the participants of a room."),
    method("/twirp/livekit.RoomService/GetParticipant", ADMIN,
        "Returns a participant."),
    method("/twirp/livekit.RoomService/RemoveParticipant", ADMIN,
        "Removes a participant, and revokes their tokens."),
    method("/twirp/livekit.RoomService/MutePublishedTrack", ADMIN,
        "Mutes or unmutes a track."),
    method("/twirp/livekit.RoomService/UpdateParticipant", ADMIN,
        "Changes a participant's name, metadata, attributes or permission."),
    method("/twirp/livekit.RoomService/UpdateSubscriptions", ADMIN,
        "Subscribes a participant to tracks, or unsubscribes them."),
    method("/twirp/livekit.RoomService/SendData", ADMIN,
        "Sends a data message into a room."),
    method("/twirp/livekit.RoomService/UpdateRoomMetadata", ADMIN,
        "Replaces a room's metadata."),
    method("/twirp/livekit.RoomService/MoveParticipant", MOVE,
        "Moves a participant into another room."),
    method("/twirp/livekit.RoomService/ForwardParticipant", MOVE,
        "Shows a participant in another room too."),
    method("/twirp/livekit.RoomService/PerformRpc", ADMIN,
        "Calls a method of a participant, and returns the response."),
    method("/twirp/livekit.Egress/StartEgress", EGRESS,
        "Starts an egress of any kind."),
    method("/twirp/livekit.Egress/StartRoomCompositeEgress", EGRESS,
        "Starts an egress that mixes a room."),
    method("/twirp/livekit.Egress/StartParticipantEgress", EGRESS,
        "Starts an egress of one participant."),
    method("/twirp/livekit.Egress/StartTrackCompositeEgress", EGRESS,
        "Starts an egress of an audio and a video track."),
    method("/twirp/livekit.Egress/StartTrackEgress", EGRESS,
        "Starts an egress of one track."),
    method("/twirp/livekit.Egress/StartWebEgress", WEB_EGRESS,
        "Starts an egress of a web page."),
    method("/twirp/livekit.Egress/UpdateLayout", EGRESS,
        "Changes an egress's layout."),
    method("/twirp/livekit.Egress/UpdateStream", EGRESS,
        "Adds and removes an egress's push targets."),
    method("/twirp/livekit.Egress/ListEgress", EGRESS,
        "Lists egresses."),
    method("/twirp/livekit.Egress/StopEgress", EGRESS,
        "Stops an egress."),
    method("/twirp/livekit.Ingress/CreateIngress", INGRESS,
        "Creates an ingress."),
    method("/twirp/livekit.Ingress/UpdateIngress", INGRESS,
        "Changes an ingress."),
    method("/twirp/livekit.Ingress/ListIngress", INGRESS,
        "Lists ingresses."),
    method("/twirp/livekit.Ingress/DeleteIngress", INGRESS,
        "Deletes an ingress."),
    method("/twirp/livekit.AgentDispatchService/CreateDispatch", ADMIN,
        "Dispatches an agent to a room."),
    method("/twirp/livekit.AgentDispatchService/ListDispatch", ADMIN,
        "Lists the dispatches of a room."),
    method("/twirp/livekit.AgentDispatchService/DeleteDispatch", ADMIN,
        "Deletes a dispatch."),
    method("/twirp/livekit.SIP/CreateSIPInboundTrunk", SIP_ADMIN,
        "Creates a trunk that takes telephone calls."),
    method("/twirp/livekit.SIP/CreateSIPOutboundTrunk", SIP_ADMIN,
        "Creates a trunk that makes telephone calls."),
    method("/twirp/livekit.SIP/CreateSIPDispatchRule", SIP_ADMIN,
        "Creates a rule that leads callers into rooms."),
    method("/twirp/livekit.SIP/UpdateSIPInboundTrunk", SIP_ADMIN,
        "Changes or replaces an inbound trunk."),
    method("/twirp/livekit.SIP/UpdateSIPOutboundTrunk", SIP_ADMIN,
        "Changes or replaces an outbound trunk."),
    method("/twirp/livekit.SIP/UpdateSIPDispatchRule", SIP_ADMIN,
        "Changes or replaces a dispatch rule."),
    method("/twirp/livekit.SIP/GetSIPInboundTrunk", SIP_ADMIN,
        "Returns an inbound trunk."),
    method("/twirp/livekit.SIP/GetSIPOutboundTrunk", SIP_ADMIN,
        "Returns an outbound trunk."),
    method("/twirp/livekit.SIP/ListSIPInboundTrunk", SIP_ADMIN,
        "Lists inbound trunks."),
    method("/twirp/livekit.SIP/ListSIPOutboundTrunk", SIP_ADMIN,
        "Lists outbound trunks."),
    method("/twirp/livekit.SIP/ListSIPTrunk", SIP_ADMIN,
        "Lists the trunks of both kinds, in their older form."),
    method("/twirp/livekit.SIP/ListSIPDispatchRule", SIP_ADMIN,
        "Lists dispatch rules."),
    method("/twirp/livekit.SIP/DeleteSIPTrunk", SIP_ADMIN,
        "Deletes a trunk."),
    method("/twirp/livekit.SIP/DeleteSIPDispatchRule", SIP_ADMIN,
        "Deletes a dispatch rule."),
    method("/twirp/livekit.SIP/CreateSIPParticipant", "sip.call",
        "Dials a telephone into a room."),
    method("/twirp/livekit.SIP/TransferSIPParticipant", "sip.call, and roomAdmin for the room",
        "Transfers a telephone call to another number."),
];

const fn method(
    path: &'static str,
    needs: &'static str,
    summary: &'static str,
) -> Endpoint<Anonymous> {
    let message = Content::json::<Map<String, Value>>();
    Endpoint::post(path, Anonymous::token_in_handler(needs), summary)
        .names_in_handler()
        .accepts(message)
        .returns(message)
        .amend(as_twirp)
}

fn as_twirp(_: &OperationSpec, operation: &mut Map<String, Value>) {
    if let Some(Value::Object(body)) = operation.get_mut("requestBody") {
        let text = "The method's request in LiveKit's protocol. It may also be \
                    application/protobuf; the response is written like the request.";
        body.insert("description".to_owned(), text.into());
    }

    let text = json!({ "type": "string" });
    let meta = json!({ "type": "object", "additionalProperties": text });
    let error =
        json!({ "type": "object", "properties": { "code": text, "msg": text, "meta": meta } });
    let refusal = json!({
        "description": "Refused, as a Twirp error. `meta` has the cause's number and name.",
        "content": { "application/json": { "schema": error } },
    });
    if let Some(Value::Object(responses)) = operation.get_mut("responses") {
        responses.insert("default".to_owned(), refusal);
    }
}
