//! Endpoints of whiteboards: `/v1/rooms/{room}/board`. The rights of those who are no hosts depend
//! on the board and the room, so `state_calls::board` decides them.

mod documents;
pub(crate) mod slides;
mod wire;

use axum::extract::State;
use cluster_http::{
    ApiState, Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, PathParameters, Right},
    rate_limit::Limits,
    rest::per_identity,
};
use platform_auth::Claims;
use platform_http::protojson::{ProtoJson, pb};
use proto::{error::ErrorCode, id::RoomName};
use state_calls::board::{
    self, Actor, BoardAction, BoardCommand, Boards, Outline, Page, PageView, Update,
};

use crate::RoomsApi;

/// How often a second a caller may read all elements, which can be megabytes.
const FULL_READS_PER_SECOND_MAX: u32 = 2;

const BOARD: &str = "/v1/rooms/{room}/board";
const PAGE: &str = "/v1/rooms/{room}/board/pages/{page}";
const ELEMENT: &str = "/v1/rooms/{room}/board/pages/{page}/elements/{id}";

/// See [`admit_reader`].
const READER: Right<ApiCaller> =
    ApiCaller::ROOM_ACCESS.and_in_handler("to be in the room, except with roomAdmin");

const GET: Endpoint<ApiCaller> =
    Endpoint::get(BOARD, READER, "Returns a room's whiteboard without its elements.")
        .names_in_path()
        .errors(&[ErrorCode::NotPermitted, ErrorCode::ParticipantNotFound]);
const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/rooms/{room}/board/elements",
    READER,
    "Returns a room's whiteboard with its elements. Only hosts get those of withheld pages.",
)
.names_in_path()
.rate_limit(full_reads)
.errors(&[ErrorCode::NotPermitted, ErrorCode::ParticipantNotFound]);
const UPDATE: Endpoint<ApiCaller> = Endpoint::patch(
    BOARD,
    ApiCaller::ROOM_ACCESS.and_in_handler("roomAdmin to turn the page or to set who may draw"),
    "Opens or closes a whiteboard, turns its page, or sets who may draw.",
)
.names_in_path()
.errors(&[ErrorCode::NotPermitted, ErrorCode::NotFound, ErrorCode::ParticipantNotFound]);
const ADD_PAGE: Endpoint<ApiCaller> = Endpoint::put(
    PAGE,
    ApiCaller::ROOM_ADMIN,
    "Adds a blank page to a whiteboard, unless it has one of this id.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength, ErrorCode::TooMany]);
const REMOVE_PAGE: Endpoint<ApiCaller> = Endpoint::delete(
    PAGE,
    ApiCaller::ROOM_ADMIN,
    "Removes a page of a whiteboard with its slide and elements.",
)
.names_in_path()
.errors(&[ErrorCode::NotPermitted]);
const REMOVE_ALL_PAGES: Endpoint<ApiCaller> = Endpoint::delete(
    "/v1/rooms/{room}/board/pages",
    ApiCaller::ROOM_ADMIN,
    "Removes all documents, pages and drawings of a whiteboard, and leaves a blank page.",
)
.names_in_path();
const SET_VIEW: Endpoint<ApiCaller> = Endpoint::put(
    "/v1/rooms/{room}/board/view",
    ApiCaller::ROOM_ADMIN,
    "Sets the part of a whiteboard's page that guests and recordings follow.",
)
.names_in_path()
.errors(&[ErrorCode::FieldLength]);
const CLEAR: Endpoint<ApiCaller> = Endpoint::delete(
    "/v1/rooms/{room}/board/pages/{page}/elements",
    ApiCaller::ROOM_ADMIN,
    "Erases all elements of a page or a shared screen.",
)
.names_in_path();
const DRAW: Endpoint<ApiCaller> = Endpoint::put(
    ELEMENT,
    ApiCaller::ROOM_ACCESS.and_in_handler("to be among those who may draw"),
    "Draws an element on a page or a shared screen, or replaces it.",
)
.names_in_path()
.errors(&[
    ErrorCode::NotPermitted,
    ErrorCode::NotFound,
    ErrorCode::FieldLength,
    ErrorCode::TooMany,
    ErrorCode::ParticipantNotFound,
]);
const ERASE: Endpoint<ApiCaller> = Endpoint::delete(
    ELEMENT,
    ApiCaller::ROOM_ACCESS.and_in_handler("roomAdmin for the elements of others"),
    "Erases an element, if it is there.",
)
.names_in_path()
.errors(&[ErrorCode::NotPermitted, ErrorCode::ParticipantNotFound]);

type Changed = Result<ProtoJson<pb::BoardVersion>, Error>;

pub(super) fn endpoints(endpoints: Endpoints<RoomsApi>) -> Endpoints<RoomsApi> {
    documents::endpoints(endpoints)
        .serve(GET, get)
        .serve(LIST, list)
        .serve(UPDATE, update)
        .serve(ADD_PAGE, add_page)
        .serve(REMOVE_PAGE, remove_page)
        .serve(REMOVE_ALL_PAGES, remove_all_pages)
        .serve(SET_VIEW, set_view)
        .serve(CLEAR, clear)
        .serve(DRAW, draw)
        .serve(ERASE, erase)
}

async fn get(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::BoardState>, Error> {
    read(&api, &request.caller, room, false).await
}

async fn list(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Result<ProtoJson<pb::BoardState>, Error> {
    read(&api, &request.caller, room, true).await
}

async fn update(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BoardUpdate>>,
) -> Changed {
    let pb::BoardUpdate { open, page, restricted, drawers } = request.body()?;
    let has_drawers = request.fields.get("drawers").is_some_and(|drawers| !drawers.is_null());
    let update = Update { open, page, restricted, drawers: has_drawers.then_some(drawers) };
    if update == Update::default() {
        return Err(Error::Malformed("it has none of open, page, restricted, drawers"));
    }
    change(&api, &request.caller, room, BoardAction::Update(update)).await
}

async fn add_page(
    State(api): State<RoomsApi>,
    PathParameters((room, id)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    change(&api, &request.caller, room, BoardAction::SetPage(Page { id, slide: String::new() }))
        .await
}

async fn remove_page(
    State(api): State<RoomsApi>,
    PathParameters((room, page)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    change(&api, &request.caller, room, BoardAction::RemovePage { page }).await
}

async fn remove_all_pages(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    change(&api, &request.caller, room, BoardAction::RemoveAllPages).await
}

async fn set_view(
    State(api): State<RoomsApi>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BoardView>>,
) -> Changed {
    let pb::BoardView { page, x, y, width, height } = request.body()?;
    let view = PageView { page, x, y, width, height };
    change(&api, &request.caller, room, BoardAction::SetView(view)).await
}

async fn clear(
    State(api): State<RoomsApi>,
    PathParameters((room, page)): PathParameters<(RoomName, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    change(&api, &request.caller, room, BoardAction::Clear { page }).await
}

async fn draw(
    State(api): State<RoomsApi>,
    PathParameters((room, page, id)): PathParameters<(RoomName, String, String)>,
    request: ApiRequest<ApiCaller, ProtoJson<pb::BoardShape>>,
) -> Changed {
    let shape = wire::read_shape(request.body()?)?;
    change(&api, &request.caller, room, BoardAction::Draw { page, id, shape }).await
}

async fn erase(
    State(api): State<RoomsApi>,
    PathParameters((room, page, id)): PathParameters<(RoomName, String, String)>,
    request: ApiRequest<ApiCaller>,
) -> Changed {
    change(&api, &request.caller, room, BoardAction::Erase { page, id }).await
}

async fn read(
    api: &ApiState,
    caller: &Caller,
    room: RoomName,
    with_elements: bool,
) -> Result<ProtoJson<pb::BoardState>, Error> {
    admit_reader(api, caller, &room).await?;

    let level = api.log.level();
    let is_host = caller.grant.room_admin;
    let state = api.log.read(move |rows| {
        // The version comes first: a client may apply a change twice, but must miss none.
        let version = board::version(rows, &room);
        let outline = Outline::of_room(rows, level, &room);
        let board = Some(wire::board(outline.contents(is_host)));
        let elements =
            if with_elements { outline.elements(rows, &room, is_host) } else { Vec::new() };
        let elements = elements.into_iter().map(wire::element).collect();
        pb::BoardState { version, board, elements }
    });
    Ok(ProtoJson(state.await?))
}

/// Catches up with the cluster, and checks that the caller may see the board.
async fn admit_reader(api: &ApiState, caller: &Caller, room: &RoomName) -> Result<(), Error> {
    caller.require_room_access(room)?;
    api.log.linearizable().await?;
    // Catching up may have brought a revocation.
    api.authenticator.check_not_revoked(caller)?;

    let state = api.log.state();
    let mut actor = actor(caller);
    // This board has the work of earlier meetings, so hosts too read it only where they are seen.
    actor.is_host &= !(caller.grant.room_join && state.is_owned(room));
    Ok(board::check_reader(&state, room, &actor)?)
}

/// Submits a change for a caller whose token is for this room.
async fn change(api: &ApiState, caller: &Caller, room: RoomName, action: BoardAction) -> Changed {
    let command = BoardCommand { room, actor: actor(caller), action };
    let version = api.submit::<Boards>(&command).await.inspect_err(count_refusal)?;
    Ok(ProtoJson(pb::BoardVersion { version }))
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

fn full_reads(caller: &Claims, limits: &Limits) -> (String, u32) {
    let (bucket, _) = per_identity(caller, limits);
    (format!("board {bucket}"), FULL_READS_PER_SECOND_MAX)
}
