//! Endpoints of whiteboards: `/v1/rooms/{room}/board`. The rights of those who are no hosts depend
//! on the board and the room, so `state_calls::board` decides them.

mod slides;
mod wire;

use axum::{
    Json,
    extract::{Request, State},
};
use im_core::wire::pb;
use platform_http::{
    ApiState, Caller, Error,
    rate_limit::Limits,
    rest::{Endpoints, Operation, PathParameters, per_identity},
};
use proto::{error::ErrorCode, id::RoomName};
use state_calls::board::{self, Actor, BoardAction, BoardCommand, Boards, Page, Update};

use super::request::RestRequest;
use crate::GatewayState;

/// How often a second a caller may read all elements, which can be megabytes.
const FULL_READS_PER_SECOND_MAX: u32 = 2;

const BOARD: &str = "/v1/rooms/{room}/board";
const PAGE: &str = "/v1/rooms/{room}/board/pages/{page}";
const ELEMENT: &str = "/v1/rooms/{room}/board/pages/{page}/elements/{id}";

const GET: Operation = Operation::new(
    ("GET", BOARD),
    None,
    "BoardState",
    "Returns a room's whiteboard without its elements. For hosts, and participants who are in the room.",
);
const LIST: Operation = Operation::new(
    ("GET", "/v1/rooms/{room}/board/elements"),
    None,
    "BoardState",
    "Returns a room's whiteboard with all its elements. For hosts, and participants who are in the room.",
);
const UPDATE: Operation = Operation::new(
    ("PATCH", BOARD),
    Some("BoardUpdate"),
    "BoardVersion",
    "Opens or closes a whiteboard, turns its page, or sets who may draw. The last two need roomAdmin.",
);
const ADD_PAGE: Operation = Operation::new(
    ("PUT", PAGE),
    None,
    "BoardVersion",
    "Adds a blank page to a whiteboard, unless it has one of this id. Needs roomAdmin for the room.",
);
const REMOVE_PAGE: Operation = Operation::new(
    ("DELETE", PAGE),
    None,
    "BoardVersion",
    "Removes a page of a whiteboard with its slide and elements. Needs roomAdmin for the room.",
);
const CLEAR: Operation = Operation::new(
    ("DELETE", "/v1/rooms/{room}/board/pages/{page}/elements"),
    None,
    "BoardVersion",
    "Erases all elements of a page or a shared screen. Needs roomAdmin for the room.",
);
const DRAW: Operation = Operation::new(
    ("PUT", ELEMENT),
    Some("BoardShape"),
    "BoardVersion",
    "Draws an element on a page or a shared screen, or replaces it. For those who may draw.",
);
const ERASE: Operation = Operation::new(
    ("DELETE", ELEMENT),
    None,
    "BoardVersion",
    "Erases an element, if it is there. Those of others need roomAdmin for the room.",
);

type Changed = Result<Json<pb::BoardVersion>, Error>;

pub(super) fn endpoints(endpoints: Endpoints<GatewayState>) -> Endpoints<GatewayState> {
    endpoints
        .route(GET, get)
        .route(LIST, list)
        .route(UPDATE, update)
        .route(ADD_PAGE, add_page)
        .route(REMOVE_PAGE, remove_page)
        .route(CLEAR, clear)
        .route(DRAW, draw)
        .route(ERASE, erase)
}

async fn get(
    State(api): State<GatewayState>,
    PathParameters(room): PathParameters<RoomName>,
    request: RestRequest,
) -> Result<Json<pb::BoardState>, Error> {
    read(&api, &request.caller, room, false).await
}

async fn list(
    State(api): State<GatewayState>,
    PathParameters(room): PathParameters<RoomName>,
    request: Request,
) -> Result<Json<pb::BoardState>, Error> {
    let request = RestRequest::read(&api, request, full_reads).await?;
    read(&api, &request.caller, room, true).await
}

async fn update(
    State(api): State<GatewayState>,
    PathParameters(room): PathParameters<RoomName>,
    request: RestRequest,
) -> Changed {
    request.caller.require_room_access(&room)?;
    let pb::BoardUpdate { open, page, restricted, drawers } = request.body()?;
    let has_drawers = request.fields.get("drawers").is_some_and(|drawers| !drawers.is_null());
    let update = Update { open, page, restricted, drawers: has_drawers.then_some(drawers) };
    if update == Update::default() {
        return Err(Error::Malformed("it has none of open, page, restricted, drawers"));
    }
    change(&api, &request.caller, room, BoardAction::Update(update)).await
}

async fn add_page(
    State(api): State<GatewayState>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: RestRequest,
) -> Changed {
    request.caller.require_room_admin(&room)?;
    change(&api, &request.caller, room, BoardAction::SetPage(Page { id, slide: String::new() }))
        .await
}

async fn remove_page(
    State(api): State<GatewayState>,
    PathParameters((room, page)): PathParameters<(RoomName, String)>,
    request: RestRequest,
) -> Changed {
    request.caller.require_room_admin(&room)?;
    change(&api, &request.caller, room, BoardAction::RemovePage { page }).await
}

async fn clear(
    State(api): State<GatewayState>,
    PathParameters((room, page)): PathParameters<(RoomName, String)>,
    request: RestRequest,
) -> Changed {
    request.caller.require_room_admin(&room)?;
    change(&api, &request.caller, room, BoardAction::Clear { page }).await
}

async fn draw(
    State(api): State<GatewayState>,
    PathParameters((room, page, id)): PathParameters<(RoomName, String, String)>,
    request: RestRequest,
) -> Changed {
    request.caller.require_room_access(&room)?;
    let shape = wire::read_shape(request.body()?)?;
    change(&api, &request.caller, room, BoardAction::Draw { page, id, shape }).await
}

async fn erase(
    State(api): State<GatewayState>,
    PathParameters((room, page, id)): PathParameters<(RoomName, String, String)>,
    request: RestRequest,
) -> Changed {
    request.caller.require_room_access(&room)?;
    change(&api, &request.caller, room, BoardAction::Erase { page, id }).await
}

async fn read(
    api: &ApiState,
    caller: &Caller,
    room: RoomName,
    with_elements: bool,
) -> Result<Json<pb::BoardState>, Error> {
    admit_reader(api, caller, &room).await?;

    let state = api.log.read(move |rows| {
        // The version comes first: a client may apply a change twice, but must miss none.
        let version = board::version(rows, &room);
        let board = Some(wire::board(board::of_room(rows, &room)));
        let elements = if with_elements { board::elements(rows, &room) } else { Vec::new() };
        let elements = elements.into_iter().map(wire::element).collect();
        pb::BoardState { version, board, elements }
    });
    Ok(Json(state.await?))
}

/// Catches up with the cluster, and checks that the caller may see the board.
async fn admit_reader(api: &ApiState, caller: &Caller, room: &RoomName) -> Result<(), Error> {
    caller.require_room_access(room)?;
    api.log.linearizable().await?;
    // Catching up may have brought a revocation.
    api.authenticator.check_not_revoked(caller)?;
    Ok(board::check_reader(&api.log.state(), room, &actor(caller))?)
}

/// Submits a change for a caller whose token is for this room.
async fn change(api: &ApiState, caller: &Caller, room: RoomName, action: BoardAction) -> Changed {
    let command = BoardCommand { room, actor: actor(caller), action };
    let version = api.submit::<Boards>(&command).await.inspect_err(count_refusal)?;
    Ok(Json(pb::BoardVersion { version }))
}

fn count_refusal(error: &Error) {
    if error.code() == ErrorCode::TooMany {
        metrics::counter!("stoa_board_changes_refused_total").increment(1);
    }
}

fn actor(caller: &Caller) -> Actor {
    let identity = caller.identity.as_ref().map(ToString::to_string).unwrap_or_default();
    Actor { identity, is_host: caller.grant.room_admin }
}

fn full_reads(caller: &Caller, limits: &Limits) -> (String, u32) {
    let (bucket, _) = per_identity(caller, limits);
    (format!("board {bucket}"), FULL_READS_PER_SECOND_MAX)
}
