//! The methods of these services as the OpenAPI document lists them.

use cluster_http::{
    endpoint::{Anonymous, Endpoint},
    twirp::method,
};

const CREATE: &str = "roomCreate";
const LIST: &str = "roomList";
const ADMIN: &str = "roomAdmin for the room";
const MOVE: &str = "roomAdmin for the room, and the other one as destinationRoom";

#[rustfmt::skip]
pub(super) const ROOM_SERVICE: &[Endpoint<Anonymous>] = &[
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
];

#[rustfmt::skip]
pub(super) const AGENT_DISPATCH_SERVICE: &[Endpoint<Anonymous>] = &[
    method("/twirp/livekit.AgentDispatchService/CreateDispatch", ADMIN,
        "Dispatches an agent to a room."),
    method("/twirp/livekit.AgentDispatchService/ListDispatch", ADMIN,
        "Lists the dispatches of a room."),
    method("/twirp/livekit.AgentDispatchService/DeleteDispatch", ADMIN,
        "Deletes a dispatch."),
];
