//! The routes that give an owned room or stream to another account.

use axum::{extract::State, http::StatusCode};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::requests;
use im_server::rest::ChatCaller;
use media_library::api::LibraryJson;
use proto::{
    error::ErrorCode,
    id::{RoomName, StreamName},
    im::UserId,
};
use schemars::JsonSchema;
use serde::Deserialize;
use state_calls::owned_rooms::{OwnedRoomAction, OwnedStreamAction};

use crate::{Meetings, rooms, streams};

const ROOM: Endpoint<ChatCaller> = Endpoint::put(
    "/v1/owned-rooms/{room}/owner",
    rooms::OWNER_OR_BACKEND,
    "Transfers a room, with its board and its recordings, to another account. Its meeting, its \
     tokens and its invite links end. Its short link and the links of its recordings stay.",
)
.names_in_path()
.query(&["as"])
.errors(&[
    ErrorCode::RoomNotFound,
    ErrorCode::AccountNotFound,
    ErrorCode::ChatNotPermitted,
    ErrorCode::Blocked,
    ErrorCode::TooMany,
]);
const STREAM: Endpoint<ChatCaller> = Endpoint::put(
    "/v1/owned-streams/{stream}/owner",
    streams::OWNER_OR_BACKEND,
    "Transfers a stream, with its recordings, to another account. Its key is replaced, which ends \
     a running broadcast. Its short link and the links of its recordings stay.",
)
.names_in_path()
.query(&["as"])
.errors(&[
    ErrorCode::NotFound,
    ErrorCode::AccountNotFound,
    ErrorCode::ChatNotPermitted,
    ErrorCode::Blocked,
    ErrorCode::TooMany,
]);

/// Who gets a room or a stream.
#[derive(Deserialize, JsonSchema)]
struct OwnerTransfer {
    /// The user id of an account of the same application that may own rooms.
    to: String,
}

type TransferRequest = ApiRequest<ChatCaller, LibraryJson<OwnerTransfer>>;

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default().serve(ROOM, transfer_room).serve(STREAM, transfer_stream)
}

async fn transfer_room(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: TransferRequest,
) -> Result<StatusCode, Error> {
    let action = OwnedRoomAction::Transfer(new_owner(&request)?);
    meetings.change(&request.caller, &room, action).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn transfer_stream(
    State(meetings): State<Meetings>,
    PathParameters(stream): PathParameters<StreamName>,
    request: TransferRequest,
) -> Result<StatusCode, Error> {
    let to = new_owner(&request)?;
    let action = OwnedStreamAction::Transfer { to, key: streams::new_key(&meetings)? };
    streams::change(&meetings, &request.caller, &stream, action).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn new_owner(request: &TransferRequest) -> Result<UserId, Error> {
    requests::user(&request.caller.reach, "to", &request.required_body()?.to)
}
