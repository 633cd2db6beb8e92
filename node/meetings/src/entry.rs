//! The ways into a room: a short link gives the token of a guests' invite link, any account knocks
//! with such a link under its verified name, and the owner's account gives a host's token.

use axum::{Json, extract::State};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Endpoint, Endpoints, PathParameters},
    own_url,
};
use im_server::rest::ChatCaller;
use media_library::api::LibraryJson;
use media_model::unit::Timestamp;
use platform_auth::{
    Token,
    invite_link::{self, Role, VALID_S_DEFAULT},
    lineage::{AccountSource, Lineage},
};
use platform_http::protojson::{ProtoJson, pb};
use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    im::UserId,
    store::View,
};
use rooms_routes::{AccountKnock, knock_as_account};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_calls::owned_rooms::{self, LinkCode, OwnedRoomAction, owner_identity};
use state_chat::ChatRows;
use state_machine::endings::{self, Thing};

use crate::{
    Meetings,
    rooms::{OWNER, calendar_file, display_name, next_start},
    roster,
    short_link::ShortLink,
};

// The code is in the body, which no proxy logs.
const OPEN: Endpoint<Anonymous> = Endpoint::post(
    "/v1/short-links/open",
    Anonymous::proof_in_handler("the code of a short link"),
    "Exchanges the code of a short link for the token of a guests' invite link. A node answers 60 \
     wrong codes a minute from one address, and counts them in `stoa_short_link_misses_total`.",
)
.names_in_token()
.errors(&[ErrorCode::NotFound]);
const KNOCK: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/rooms/{room}/knock/verified",
    ChatCaller::USER.and_in_handler("an invite link into the room"),
    "Knocks as an account, under its name, which nobody can change in the call.",
)
.names_in_path()
.query(&["as"])
.errors(&[
    ErrorCode::AccountNotFound,
    ErrorCode::ChatNotPermitted,
    ErrorCode::NameTooLong,
    ErrorCode::RoomFull,
]);
const HOST: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/owned-rooms/{room}/token",
    OWNER,
    "Returns the owner's token, with which they join as a host. It ends with their login.",
)
.names_in_path()
.query(&["as"])
.errors(&[ErrorCode::RoomNotFound, ErrorCode::ChatNotPermitted]);

/// What a short link leads to.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OpenedShortLink {
    /// The room's name.
    room: String,
    pub(crate) title: String,
    /// The code as it is written.
    code: String,
    /// The token of an invite link, with which a guest knocks. It lasts a day.
    token: String,
    /// The start of the first scheduled meeting that has not ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_start: Option<Timestamp>,
    /// The room's schedule as the text of an iCalendar file.
    #[serde(skip_serializing_if = "Option::is_none")]
    calendar: Option<String>,
}

/// An account's request to come in.
#[derive(Deserialize, JsonSchema)]
struct VerifiedKnock {
    /// The token of an invite link into the room.
    link: String,
    /// Leaves the waiting room.
    #[serde(default)]
    cancel: bool,
}

/// The token of a room's owner.
#[derive(Serialize, JsonSchema)]
struct OwnerToken {
    /// It joins the room with `roomAdmin`, under the user's id and display name.
    token: String,
}

pub(crate) fn endpoints() -> Endpoints<Meetings> {
    Endpoints::default().serve(OPEN, open).serve(KNOCK, knock).serve(HOST, host)
}

async fn open(
    State(meetings): State<Meetings>,
    request: ApiRequest<Anonymous, LibraryJson<ShortLink>>,
) -> Result<Json<OpenedShortLink>, Error> {
    let origin = own_url("http", &request.parts.headers);
    let attempt = |code| exchange(&meetings, code, &origin);
    request.body()?.open(&meetings, request.address(), attempt).await
}

pub(crate) async fn exchange(
    meetings: &Meetings,
    code: LinkCode,
    origin: &str,
) -> Result<OpenedShortLink, Error> {
    // Before the rows, so that a replacement in between ends the token.
    let seen = meetings.log().state().standings.last_ending();
    let room = meetings.log().read(move |rows| {
        let room = owned_rooms::of_code(rows, code)?;
        Some((
            owned_rooms::get(rows, &room)?,
            endings::provenance_of(rows, &Thing::ShortLink(room)),
        ))
    });
    let no_room = || NodeError::new(ErrorCode::NotFound, "no room has this link, or no longer");
    let (room, makers) = room.await?.ok_or_else(no_room)?;
    let state = meetings.log().state();
    let ownership = state.owned_rooms.get(room.room.as_str()).filter(|own| !own.is_suspended);
    let ownership = ownership.filter(|_| !makers.has_ended(&state)).ok_or_else(no_room)?;
    let application = state.applications.owner(room.room.as_str());
    if application.is_some_and(|own| own.has_ended(|key| meetings.context.keys.contains(key))) {
        return Err(no_room().into());
    }
    meetings.log().require_active(room.room.as_str())?;

    // A revocation of the guests' links reaches into the next second.
    let revoked = state.rooms.revoked_tokens(&room.room, &Role::Guest.link_identity());
    let now_s = meetings.log().now().as_secs();
    let issued_at_s = now_s.max(revoked.issued_before_s);
    let sources = vec![owned_rooms::short_link_identity()];
    let link = Role::Guest.link(room.room.as_str(), issued_at_s, now_s + VALID_S_DEFAULT);
    let link = link.with_lineage(&Lineage { seen, sources, ..Lineage::default() });
    let link = meetings.context.api.authenticator.vouch(link, &makers);

    // A knock signs with the key of its link, so this is one that may let people join.
    let signer = meetings.context.keys.signer_of(&Token::join("guest", room.room.as_str(), 0));
    Ok(OpenedShortLink {
        room: room.room.to_string(),
        title: ownership.title.clone(),
        code: code.to_string(),
        token: sign(meetings, signer.as_deref(), &link)?,
        next_start: next_start(meetings, &room),
        calendar: calendar_file(meetings, &room, &ownership.title, origin),
    })
}

/// The login is checked at each knock, so an account that is disabled while it waits gets no token.
async fn knock(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller, LibraryJson<VerifiedKnock>>,
) -> Result<ProtoJson<pb::DoorAnswer>, Error> {
    let user = request.caller.acting_user()?;
    request.caller.check_application(&meetings.chat)?;
    request.caller.check_not_deleted(&meetings.chat).await?;
    let VerifiedKnock { link, cancel } = request.body()?;

    let applications = meetings.log().state().applications.clone();
    let has_sign_up = applications
        .owner(user.as_str())
        .map_or_else(|| meetings.chat.allows_sign_up(), |owner| owner.terms.allows_sign_up);
    let named = user.clone();
    let read = meetings.log().read(move |rows| {
        (verified_name(rows, &named, has_sign_up), ChatRows(rows).account(&named))
    });
    let (name, account) = read.await?;
    let login = request.caller.token().and_then(|token| token.login);
    let account = account.map(|own| AccountSource { user: user.clone(), login, epoch: own.epoch });

    let knock = AccountKnock {
        link: &link,
        user: user.as_str(),
        account,
        makers: request.caller.provenance().clone(),
        name: &name,
        cancel,
        address: request.address(),
    };
    knock_as_account(&meetings.rooms, room, knock).await.map(ProtoJson)
}

/// An account's name in a call. One that its user may have chosen could be another person's, so it
/// follows the user id, which no long name can then push out of sight.
fn verified_name(rows: &dyn View, user: &UserId, has_sign_up: bool) -> String {
    let name = display_name(rows, user);
    let is_as_created = ChatRows(rows).profile(user).is_some_and(|profile| profile.version <= 1);
    let is_given = (is_as_created && !has_sign_up) || roster::is_listed_as(rows, user, &name);

    if is_given || name.eq_ignore_ascii_case(user.as_str()) {
        name
    } else {
        format!("{user} ({name})")
    }
}

async fn host(
    State(meetings): State<Meetings>,
    PathParameters(room): PathParameters<RoomName>,
    request: ApiRequest<ChatCaller>,
) -> Result<Json<OwnerToken>, Error> {
    let owner = request.caller.acting_user()?;
    request.caller.check_application(&meetings.chat)?;
    let login = request.caller.token().and_then(|token| token.login);
    let seen = meetings.change(&request.caller, &room, OwnedRoomAction::Host(login)).await?.seen;

    let identity = owner_identity(&owner);
    let revoked = meetings.log().state().revoked_tokens(&room, &identity);
    let now_s = meetings.log().now().as_secs();
    let mut token = invite_link::owner_token(&room, &identity, revoked, now_s);
    token.name = Some(meetings.log().read(move |rows| display_name(rows, &owner)).await?);
    let sources = vec![owned_rooms::login_identity(login)];
    let token = token.with_lineage(&Lineage { seen, sources, ..Lineage::default() });
    Ok(Json(OwnerToken { token: request.caller.sign_room_token(&meetings.chat, token)? }))
}

fn sign(meetings: &Meetings, key: Option<&str>, token: &Token) -> Result<String, Error> {
    meetings.context.keys.sign(key, token).map_err(|error| {
        // No finding: the client gets the error.
        tracing::error!(%error, "a token for an owned room cannot be signed");
        Error::Internal
    })
}
