//! Demo tokens, only in `--dev`: the pages can join a room or open the console without a back end.

use axum::{
    Json,
    body::Bytes,
    extract::State,
    http::{HeaderMap, header},
};
use platform_auth::{Token, VideoGrant};
use platform_http::Error;
use proto::room::model::NAME_BYTES_MAX;
use serde::{Deserialize, Serialize};

use crate::GatewayState;

/// How long a token is valid. Tokens are refreshed during the call.
const VALID_SECS: u64 = 6 * 60 * 60;

/// A request for a demo token.
#[derive(Debug, Deserialize)]
pub(super) struct DemoTokenRequest {
    #[serde(default)]
    room: String,
    #[serde(default)]
    identity: String,
    #[serde(default)]
    name: String,
    /// For the operators' console instead of a room.
    #[serde(default)]
    console: bool,
}

/// An issued demo token.
#[derive(Debug, Serialize)]
pub(super) struct DemoToken {
    token: String,
    url: String,
}

/// Issues a token to any caller, in `--dev`; otherwise there is no such resource.
pub(super) async fn issue(
    State(shared): State<GatewayState>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Json<DemoToken>, Error> {
    if !shared.config.dev {
        return Err(Error::NotFound);
    }
    let request: DemoTokenRequest = serde_json::from_slice(&body)
        .map_err(|_| Error::Malformed("JSON with room, identity and name is expected"))?;
    let expires_at = shared.clock.now().as_secs().saturating_add(VALID_SECS);
    let token =
        if request.console { operator(expires_at) } else { participant(request, expires_at)? };
    let token = shared.config.keys.sign(None, &token).map_err(|error| {
        tracing::error!(%error, "a token for the page cannot be signed");
        Error::Internal
    })?;
    Ok(Json(DemoToken { token, url: socket_url(&headers) }))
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

fn participant(request: DemoTokenRequest, expires_at: u64) -> Result<Token, Error> {
    let DemoTokenRequest { room, identity, name, console: _ } = request;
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
        // Every participant may start an egress and invite viewers.
        video.room_admin = Some(true);
    }
    Ok(token)
}

/// Where the page connects to: the host it was loaded from; empty when the request does not say.
fn socket_url(headers: &HeaderMap) -> String {
    let text = |name: header::HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let Some(host) = text(header::HOST) else { return String::new() };
    let proxied = text(header::HeaderName::from_static("x-forwarded-proto"));
    let secure = proxied.is_some_and(|scheme| scheme.eq_ignore_ascii_case("https"))
        || text(header::ORIGIN).is_some_and(|origin| origin.starts_with("https://"));
    let scheme = if secure { "wss" } else { "ws" };
    format!("{scheme}://{host}{}", platform_http::path_prefix::current())
}
