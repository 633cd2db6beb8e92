//! Endpoints of a whiteboard's documents. Their slides are uploaded in [`super::slides`].

use axum::extract::State;
use cluster_http::endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters};
use platform_http::protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, id::RoomName};
use state_calls::board::{BoardAction, DocumentAction};

use super::{Changed, change};
use crate::RoomsApi;

const DOCUMENT: &str = "/v1/rooms/{room}/board/documents/{document}";
const HANDOUT: &str = "/v1/rooms/{room}/board/documents/{document}/handout";

const FINISH: Endpoint<ApiCaller> = Endpoint::put(
    DOCUMENT,
    ApiCaller::ROOM_ADMIN,
    "Makes a document of the slides that the caller has uploaded for it, or replaces it whole.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength, ErrorCode::TooMany]);
const REMOVE: Endpoint<ApiCaller> = Endpoint::delete(
    DOCUMENT,
    ApiCaller::ROOM_ADMIN,
    "Removes a document with its pages and their elements, if it is there.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength]);
const HAND_OUT: Endpoint<ApiCaller> = Endpoint::put(
    HANDOUT,
    ApiCaller::ROOM_ADMIN,
    "Gives guests all pages of a document, also in later meetings, until it is replaced.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength, ErrorCode::NotFound]);
const TAKE_BACK: Endpoint<ApiCaller> = Endpoint::delete(
    HANDOUT,
    ApiCaller::ROOM_ADMIN,
    "Withholds all pages of a document from guests, except one that the board is showing.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength, ErrorCode::NotFound]);

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    endpoints
        .serve(FINISH, finish)
        .serve(REMOVE, remove)
        .serve(HAND_OUT, hand_out)
        .serve(TAKE_BACK, take_back)
}

async fn finish(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BoardDocumentSpec>>,
) -> Changed {
    let pb::BoardDocumentSpec { title, page_count, show } = request.body()?;
    let action = DocumentAction::Finish { title, page_count, show };
    change(&api, &request.caller, room, BoardAction::Document { id, action }).await
}

async fn remove(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    let action = DocumentAction::Remove;
    change(&api, &request.caller, room, BoardAction::Document { id, action }).await
}

async fn hand_out(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    let action = DocumentAction::HandOut(true);
    change(&api, &request.caller, room, BoardAction::Document { id, action }).await
}

async fn take_back(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    let action = DocumentAction::HandOut(false);
    change(&api, &request.caller, room, BoardAction::Document { id, action }).await
}
