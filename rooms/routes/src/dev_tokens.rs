//! Demo tokens, only in `--dev`: the pages can join a room or open the console without a back end.

use axum::{
    Json,
    body::Bytes,
    extract::{FromRequest as _, State},
    response::IntoResponse as _,
};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Content, Endpoint, Endpoints, Reply, Unread},
    own_url,
};
use platform_auth::{Token, VideoGrant};
use proto::{error::ErrorCode, id::RoomName, room::model::NAME_BYTES_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::api::RoomsApi;

/// How long a token is valid. Tokens are refreshed during the call.
const VALID_SECS: u64 = 6 * 60 * 60;

const ISSUE: Endpoint<Anonymous> = Endpoint::post(
    "/v1/token",
    Anonymous::PUBLIC,
    "Issues a token for a room or for the console to any caller. It exists only with --dev.",
)
.accepts(Content::json::<DemoTokenRequest>())
.errors(&[ErrorCode::NotFound, ErrorCode::NameTooLong]);

/// A request for a demo token.
#[derive(Debug, Deserialize, JsonSchema)]
struct DemoTokenRequest {
    #[serde(default)]
    room: String,
    #[serde(default)]
    identity: String,
    #[serde(default)]
    name: String,
    /// For the operators' console instead of a room.
    #[serde(default)]
    console: bool,
    /// Makes a host only of whoever opens the room. Without it, everybody is one.
    #[serde(default, rename = "hostIfFirst")]
    host_if_first: bool,
}

/// An issued demo token.
#[derive(Debug, Serialize, JsonSchema)]
struct DemoToken {
    token: String,
    url: String,
}

pub(crate) fn endpoints(api: RoomsApi) -> Endpoints<()> {
    Endpoints::default().serve(ISSUE, issue).with_state(api)
}

/// Issues a token to any caller, in `--dev`; otherwise there is no such resource.
async fn issue(
    State(shared): State<RoomsApi>,
    request: ApiRequest<Anonymous, Unread>,
) -> Result<Reply<Json<DemoToken>>, Error> {
    let url = own_url("ws", &request.parts.headers);
    let body = match Bytes::from_request(request.into_http(), &()).await {
        Ok(body) => body,
        Err(refusal) => return Ok(Reply::encoded(refusal.into_response())),
    };
    if !shared.config.dev {
        return Err(Error::NotFound);
    }
    let request: DemoTokenRequest = serde_json::from_slice(&body)
        .map_err(|_| Error::Malformed("JSON with room, identity and name is expected"))?;
    let expires_at = shared.clock.now().as_secs().saturating_add(VALID_SECS);
    let token = if request.console {
        operator(expires_at)
    } else {
        let is_host = !request.host_if_first || is_first(&shared, &request);
        participant(request, is_host, expires_at)?
    };
    let token = shared.keys.sign(None, &token).map_err(|error| {
        // No finding: the client gets the error.
        tracing::error!(%error, "a token for the page cannot be signed");
        Error::Internal
    })?;
    Ok(Reply::new(Json(DemoToken { token, url })))
}

/// What the console needs: every room, egress, chat, and the nodes.
fn operator(expires_at: u64) -> Token {
    let video = VideoGrant {
        room_create: Some(true),
        room_list: Some(true),
        room_admin: Some(true),
        room_record: Some(true),
        ..VideoGrant::default()
    };
    let claims = ["nodeAdmin", "imAdmin"].map(|claim| (claim.to_owned(), true.into()));
    Token { exp: Some(expires_at), video: Some(video), other: claims.into(), ..Token::default() }
}

/// Whether nobody else is in the room, or in one of its breakout rooms.
fn is_first(shared: &RoomsApi, request: &DemoTokenRequest) -> bool {
    let state = shared.log.state();
    let room = RoomName::from(request.room.as_str());
    let mut present = state.meeting(&room).rooms().flat_map(|room| state.rooms.participants(room));
    !present.any(|other| other.counts() && other.identity.as_str() != request.identity)
}

fn participant(request: DemoTokenRequest, is_host: bool, expires_at: u64) -> Result<Token, Error> {
    let DemoTokenRequest { room, identity, name, .. } = request;
    if room.is_empty() {
        return Err(Error::RoomMissing);
    }
    if identity.is_empty() {
        return Err(Error::IdentityMissing);
    }
    for (what, text) in [("room", &room), ("identity", &identity), ("name", &name)] {
        if text.len() > NAME_BYTES_MAX {
            return Err(Error::NameTooLong { what, limit: NAME_BYTES_MAX });
        }
    }
    let mut token = Token::join(&identity, &room, expires_at);
    token.name = (!name.is_empty()).then_some(name);
    if let Some(video) = &mut token.video {
        video.can_update_own_metadata = Some(true);
        video.room_admin = is_host.then_some(true);
    }
    Ok(token)
}
