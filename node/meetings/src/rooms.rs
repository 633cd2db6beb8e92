//! The routes by which an account makes and changes its rooms, and a back end lists and deletes
//! them.

use axum::{
    Json,
    extract::State,
    http::{StatusCode, header},
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, PathParameters, Right},
    idempotency, own_url,
};
use im_server::rest::ChatCaller;
use media_library::api::LibraryJson;
use media_model::unit::Timestamp;
use proto::{error::ErrorCode, id::RoomName, im::UserId, store::View};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use state_calls::owned_rooms::{
    self, LinkCode, NewRoom, OwnedRoom, OwnedRoomAction, OwnedRoomCommand, OwnedStream, Ownership,
    ROOMS_OF_ACCOUNT_MAX, TITLE_CHARS_MAX, no_such_room,
};
use state_chat::ChatRows;
use state_machine::owned_room_table;
use tokio::time::Instant;

use crate::{
    Meetings,
    calendar::CalendarEvent,
    schedule::{LocalSchedule, RoomSchedule},
};

/// The rooms on one page of a back end's list.
const PAGE_ROOMS: usize = 100;
/// The rooms, and the streams, that one account makes in a minute, on each node.
pub(crate) const CREATIONS_PER_MINUTE_MAX: u32 = 30;

const ALL: &str = "/v1/owned-rooms";
const ONE: &str = "/v1/owned-rooms/{room}";
const SCHEDULE: &str = "/v1/owned-rooms/{room}/schedule";

/// See [`Meetings::find`].
pub(crate) const OWNER: Right<ChatCaller> = ChatCaller::USER.and_in_handler("to own the room");
pub(crate) const OWNER_OR_BACKEND: Right<ChatCaller> =
    ChatCaller::TOKEN.and_in_handler("for a user to own the room");

const LIST: Endpoint<ChatCaller> = Endpoint::get(
    ALL,
    ChatCaller::TOKEN,
    "Lists a user's rooms, the newest first, or for a back end those of all accounts.",
)
.names_in_handler()
.query(&["as", "after"]);
const CREATE: Endpoint<ChatCaller> =
    Endpoint::post(ALL, ChatCaller::USER, "Makes a room with a short link and a waiting room.")
        .names_in_handler()
        .query(&["as"])
        .idempotency_key()
        .errors(&[ErrorCode::ChatNotPermitted, ErrorCode::FieldLength, ErrorCode::TooMany]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(ONE, OWNER_OR_BACKEND, "Returns an owned room.")
    .names_in_path()
    .query(&["as"])
    .errors(&[ErrorCode::RoomNotFound]);
const RENAME: Endpoint<ChatCaller> = Endpoint::patch(ONE, OWNER, "Changes a room's title.")
    .names_in_path()
    .query(&["as"])
    .errors(&[ErrorCode::RoomNotFound, ErrorCode::FieldLength]);
const DELETE: Endpoint<ChatCaller> = Endpoint::delete(
    ONE,
    OWNER_OR_BACKEND,
    "Ends a room's meeting, and deletes the room with its links, its board and its recordings.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::RoomNotFound]);
const SET_SCHEDULE: Endpoint<ChatCaller> =
    Endpoint::put(SCHEDULE, OWNER, "Replaces the schedule of a room.")
        .names_in_path()
        .query(&["as"])
        .errors(&[ErrorCode::RoomNotFound]);
const REMOVE_SCHEDULE: Endpoint<ChatCaller> =
    Endpoint::delete(SCHEDULE, OWNER, "Removes the schedule of a room.")
        .names_in_path()
        .query(&["as"])
        .errors(&[ErrorCode::RoomNotFound]);
const CALENDAR: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/owned-rooms/{room}/calendar",
    OWNER,
    "Returns a room's schedule and short link as an iCalendar file.",
)
.names_in_path()
.query(&["as"])
.returns(Content::Bytes("text/calendar"))
.errors(&[ErrorCode::RoomNotFound, ErrorCode::NotFound]);
const REPLACE_LINK: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/owned-rooms/{room}/link",
    OWNER,
    "Gives a room a new short link. The old one ends, with the tokens that it has given.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::RoomNotFound, ErrorCode::TooMany]);

/// What an owner says of a room.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct OwnedRoomSpec {
    /// Up to 100 characters. A new room without one is called like its owner.
    title: Option<String>,
}

/// A room that an account owns.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "OwnedRoom")]
struct OwnedRoomBody {
    /// Its name in the other APIs.
    room: String,
    /// The account.
    owner: String,
    title: String,
    /// The code of its short link. Only the owner gets it, and a back end that acts as the owner.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<String>,
    /// The short link, at the address that the request was sent to. It comes with the code.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schedule: Option<RoomSchedule>,
    /// The start of the first scheduled meeting that has not ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_start: Option<Timestamp>,
    created_at: Timestamp,
    /// The owner is disabled or may own no rooms, so its links do not work.
    suspended: bool,
    /// The people who are in its meeting.
    participants: usize,
}

/// Owned rooms.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct OwnedRoomList {
    rooms: Vec<OwnedRoomBody>,
    /// The name under which the user hosts. The list of all accounts has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    display_name: Option<String>,
    /// Whether the user may own rooms; false in the list of all accounts.
    may_own: bool,
    /// How many rooms an account may own.
    rooms_max: usize,
    /// The `after` of the next page of the list of all accounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

impl Meetings {
    /// A room of the caller's user, or any owned room for a back end that acts as nobody.
    pub(crate) async fn find(
        &self,
        caller: &ChatCaller,
        name: &RoomName,
    ) -> Result<(Ownership, OwnedRoom), Error> {
        let ownership = self.log().state().owned_rooms.get(name.as_str()).cloned();
        let is_own = |own: &Ownership| caller.user.as_ref().is_none_or(|user| *user == own.owner);
        let ownership = ownership.filter(is_own).ok_or_else(no_such_room)?;

        let name = name.clone();
        let room = self.log().read(move |rows| owned_rooms::get(rows, &name)).await?;
        Ok((ownership, room.ok_or_else(no_such_room)?))
    }

    /// Changes a room in the name of the caller's user.
    pub(crate) async fn change(
        &self,
        caller: &ChatCaller,
        room: &RoomName,
        action: OwnedRoomAction,
    ) -> Result<owned_rooms::OwnedRoomOutput, Error> {
        let user = caller.user.clone();
        self.submit(&OwnedRoomCommand::Change { room: room.clone(), user, action }).await
    }
}

/// The owned rooms and streams in the export of a person. Their links and keys are secrets, and
/// stay out of it.
#[must_use]
pub fn personal_data(rows: &dyn View, user: &UserId) -> Value {
    let describe = |room: OwnedRoom| {
        let recordings = owned_rooms::recordings(rows, &room.room);
        json!({
            "room": room.room.as_str(),
            "title": owned_room_table::stored_title(rows, &room.room),
            "createdAt": room.created_at.0.to_string(),
            "schedule": room.schedule.map(RoomSchedule::from),
            "recordedAt": recordings.iter().map(|one| one.began_at.0.to_string()).collect::<Value>(),
        })
    };
    let rooms: Value = owned_rooms::of_owner(rows, user).into_iter().map(describe).collect();
    let describe_stream = |own: OwnedStream| {
        let created_at = own.created_at.0.to_string();
        json!({ "stream": own.stream.as_str(), "title": own.title, "createdAt": created_at })
    };
    let streams = owned_rooms::streams_of_owner(rows, user).into_iter().map(describe_stream);
    json!({
        "ownedRooms": rooms,
        "ownedStreams": streams.collect::<Value>(),
        "markedAsRoomOwner": owned_rooms::is_marked(rows, user),
    })
}

/// The name of an account as others see it.
pub(crate) fn display_name(rows: &dyn View, user: &UserId) -> String {
    let name = ChatRows(rows).profile(user).map(|profile| one_line(&profile.name));
    name.filter(|name| !name.is_empty()).unwrap_or_else(|| user.to_string())
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default()
        .serve(LIST, list)
        .serve(CREATE, create)
        .serve(SHOW, show)
        .serve(RENAME, rename)
        .serve(DELETE, delete)
        .serve(SET_SCHEDULE, set_schedule)
        .serve(REMOVE_SCHEDULE, remove_schedule)
        .serve(CALENDAR, calendar)
        .serve(REPLACE_LINK, replace_link)
}

async fn list(
    State(meetings): State<Meetings>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedRoomList>, Error> {
    let after = request.query()?.remove("after").unwrap_or_default();
    let user = request.caller.user.clone();
    let prefix = request.caller.reach.prefix();
    let policy = meetings.owner_policy();
    let found = meetings.log().read(move |rows| match user {
        Some(user) => {
            let may_own = owned_rooms::may_own(rows, policy, &user);
            (owned_rooms::of_owner(rows, &user), may_own, Some(display_name(rows, &user)))
        }
        None => (owned_rooms::page(rows, &prefix, &after, PAGE_ROOMS), false, None),
    });
    let (rooms, may_own, display_name) = found.await?;

    let next = rooms.get(PAGE_ROOMS - 1).map(|last| last.room.to_string());
    let origin = link_origin(&request);
    let body = |room: OwnedRoom| describe(&meetings, room, origin.as_deref());
    let rooms = rooms.into_iter().filter_map(body).collect();
    Ok(Json(OwnedRoomList { rooms, display_name, may_own, rooms_max: ROOMS_OF_ACCOUNT_MAX, next }))
}

async fn create(
    State(meetings): State<Meetings>,
    request: ApiRequest<ChatCaller, LibraryJson<OwnedRoomSpec>>,
) -> Result<Json<OwnedRoomBody>, Error> {
    let owner = request.caller.acting_user()?;
    let key = request.caller.idempotency_key(&request.parts)?;
    let title = match request.body()?.title {
        Some(title) => one_line(&title),
        None => {
            let owner = owner.clone();
            let name = meetings.log().read(move |rows| display_name(rows, &owner)).await?;
            name.chars().take(TITLE_CHARS_MAX).collect()
        }
    };
    let bucket = format!("new rooms of {owner}");
    meetings.context.api.rest_limiter.minute(Instant::now(), bucket, CREATIONS_PER_MINUTE_MAX)?;

    meetings.publish_policy().await?;
    let new = NewRoom {
        owner,
        name_bits: rand::random(),
        code: LinkCode::from_random(rand::random()),
        title,
        request: key.map(|key| idempotency::name(&[b"owned room", &key])),
    };
    let made = meetings.make_short_link(request.caller.provenance(), OwnedRoomCommand::Create(new));
    let room = made.await?.room.ok_or(Error::Internal)?;
    answer(&meetings, &request.caller, &room, link_origin(&request)).await
}

async fn show(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedRoomBody>, Error> {
    answer(&meetings, &request.caller, &room, link_origin(&request)).await
}

async fn rename(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller, LibraryJson<OwnedRoomSpec>>,
) -> Result<Json<OwnedRoomBody>, Error> {
    if let Some(title) = request.body()?.title {
        meetings.change(&request.caller, &room, OwnedRoomAction::Rename(one_line(&title))).await?;
    }
    answer(&meetings, &request.caller, &room, link_origin(&request)).await
}

async fn delete(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<StatusCode, Error> {
    meetings.change(&request.caller, &room, OwnedRoomAction::Delete).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn set_schedule(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller, LibraryJson<RoomSchedule>>,
) -> Result<Json<OwnedRoomBody>, Error> {
    let schedule = LocalSchedule::read(&request.required_body()?.into())?.to_row();
    meetings.change(&request.caller, &room, OwnedRoomAction::Schedule(Some(schedule))).await?;
    answer(&meetings, &request.caller, &room, link_origin(&request)).await
}

async fn remove_schedule(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedRoomBody>, Error> {
    meetings.change(&request.caller, &room, OwnedRoomAction::Schedule(None)).await?;
    answer(&meetings, &request.caller, &room, link_origin(&request)).await
}

async fn replace_link(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnedRoomBody>, Error> {
    let action = OwnedRoomAction::ReplaceLink(LinkCode::from_random(rand::random()));
    let user = request.caller.user.clone();
    let command = OwnedRoomCommand::Change { room: room.clone(), user, action };
    meetings.make_short_link(request.caller.provenance(), command).await?;
    answer(&meetings, &request.caller, &room, link_origin(&request)).await
}

async fn calendar(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Response, Error> {
    let (ownership, room) = meetings.find(&request.caller, &room).await?;
    let no_schedule =
        || proto::error::NodeError::new(ErrorCode::NotFound, "the room has no schedule");
    let origin = own_url("http", &request.parts.headers);
    let file =
        calendar_file(&meetings, &room, &ownership.title, &origin).ok_or_else(no_schedule)?;

    let headers = [
        (header::CONTENT_TYPE, "text/calendar; charset=utf-8"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"meeting.ics\""),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, file).into_response())
}

/// `None` for a room without a schedule. The short link in the file begins with `origin`.
pub(crate) fn calendar_file(
    meetings: &Meetings,
    room: &OwnedRoom,
    title: &str,
    origin: &str,
) -> Option<String> {
    let event = CalendarEvent {
        uid: room.room.as_str(),
        sequence: room.revision,
        title,
        url: &short_link(origin, room.code),
        schedule: &LocalSchedule::read(room.schedule.as_ref()?).ok()?,
    };
    Some(event.to_file(now(meetings)))
}

async fn answer(
    meetings: &Meetings,
    caller: &ChatCaller,
    room: &RoomName,
    link_origin: Option<String>,
) -> Result<Json<OwnedRoomBody>, Error> {
    let (_, room) = meetings.find(caller, room).await?;
    Ok(Json(describe(meetings, room, link_origin.as_deref()).ok_or_else(no_such_room)?))
}

/// The node's URL, if the caller may have short links. They let people in, so no operator below an
/// admin gets one.
pub(crate) fn link_origin<B>(request: &ApiRequest<ChatCaller, B>) -> Option<String> {
    let may_invite = request.caller.user.is_some() && !request.is_of_lower_role();
    may_invite.then(|| own_url("http", &request.parts.headers))
}

/// `None`: it has been deleted since it was read.
fn describe(
    meetings: &Meetings,
    room: OwnedRoom,
    link_origin: Option<&str>,
) -> Option<OwnedRoomBody> {
    let state = meetings.log().state();
    let ownership = state.owned_rooms.get(room.room.as_str())?;
    let open_rooms = state.rooms.rooms_of_meeting(&room.room);
    let present = open_rooms.flat_map(|open| state.rooms.participants(open));
    let participants = present.filter(|who| who.counts()).count();

    Some(OwnedRoomBody {
        room: room.room.to_string(),
        owner: ownership.owner.to_string(),
        title: ownership.title.clone(),
        code: link_origin.map(|_| room.code.to_string()),
        url: link_origin.map(|origin| short_link(origin, room.code)),
        next_start: next_start(meetings, &room),
        schedule: room.schedule.map(RoomSchedule::from),
        created_at: room.created_at.into(),
        suspended: ownership.is_suspended,
        participants,
    })
}

/// The start of a room's first scheduled meeting that has not ended.
pub(crate) fn next_start(meetings: &Meetings, room: &OwnedRoom) -> Option<Timestamp> {
    let start = LocalSchedule::read(room.schedule.as_ref()?).ok()?.next_start(now(meetings))?;
    u64::try_from(start.as_millisecond()).ok().map(Timestamp)
}

fn now(meetings: &Meetings) -> jiff::Timestamp {
    let now_s = i64::try_from(meetings.log().now().as_secs()).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(now_s).unwrap_or(jiff::Timestamp::MAX)
}

fn short_link(origin: &str, code: LinkCode) -> String {
    format!("{origin}/m/{code}")
}

/// A text with one space for each run of spaces, line breaks and control characters.
pub(crate) fn one_line(text: &str) -> String {
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}
