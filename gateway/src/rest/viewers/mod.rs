//! Viewer endpoints: a token for a room's live chat, and promotion into the call by a host.
//!
//! A viewer asks in the live chat and a host responds here. The response is broadcast in the live
//! chat, but only the viewer it names can use it; see `tokens`.

#[cfg(test)]
mod tests;
pub(crate) mod tokens;

use axum::{
    Router,
    extract::{Path, Request, State},
    http::{header, request::Parts},
    response::Response,
    routing::{delete, get, post},
};
use proto::{
    egress::{Egress, EgressState},
    error::{ErrorCode, Retry},
    id::{RoomName, StreamName},
    im::LiveChatId,
    room::model::NAME_BYTES_MAX,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use self::tokens::{WATCHES, has_claim};
use super::{
    handle::{encode, message, object, parse, respond},
    live_chat::announce,
    openapi::Extra,
};
use crate::{
    auth::{Claims, Token},
    egress::StreamClient,
    error::Error,
    im::{Chat, wire::pb},
    livekit::join::address,
    node_api::NodeError,
};

const PASS: &str = "/v1/streams/{stream}/pass";
const INVITATIONS: &str = "/v1/rooms/{room}/invitations";
const INVITATION: &str = "/v1/rooms/{room}/invitations/{identity}";
const ACCEPT: &str = "/v1/rooms/{room}/invitations/accept";
const AUDIENCE: &str = "/v1/rooms/{room}/audience";

pub(super) const EXTRAS: &[Extra] = &[
    Extra {
        secured: false,
        query: &["txSecret", "txTime"],
        ..Extra::new(
            ("POST", PASS),
            Some("PassAsk"),
            "Pass",
            "Issues a live chat token (pass) to an authorized viewer of a room's stream. Sending an earlier pass as the token keeps the identity.",
        )
    },
    Extra::new(
        ("POST", INVITATIONS),
        Some("Invite"),
        "Done",
        "Invites a viewer into the room through the live chat. Needs a token with roomAdmin for the room.",
    ),
    Extra::new(("DELETE", INVITATION), None, "Done", "Declines a viewer's request to join."),
    Extra::new(
        ("POST", ACCEPT),
        Some("InvitationAccept"),
        "Admission",
        "Exchanges an invitation for a room token. Needs the invited viewer's pass.",
    ),
    Extra::new(
        ("GET", AUDIENCE),
        None,
        "Audience",
        "Returns the room's live status, start time and viewer count. Any token for the room.",
    ),
];

pub(super) fn router() -> Router<Chat> {
    Router::new()
        .route(PASS, post(chat_token))
        .route(INVITATIONS, post(invite))
        .route(INVITATION, delete(decline))
        .route(ACCEPT, post(accept))
        .route(AUDIENCE, get(audience))
}

fn sign(chat: &Chat, key: &str, token: &Token) -> Result<String, Error> {
    chat.shared.config.keys.sign(Some(key), token).map_err(|error| {
        tracing::error!(%error, "a viewer's token cannot be signed");
        Error::Internal
    })
}

/// Verifies the token and applies its bearer's rate limit.
fn authorize(chat: &Chat, parts: &Parts) -> Result<Claims, Error> {
    let claims = chat.shared.authorize(&parts.headers, parts.uri.query())?;
    let identity = claims.identity.as_ref().map_or("", |who| who.as_str());
    let name = format!("audience {} {identity}", claims.key);
    chat.attempts.second(Instant::now(), name, chat.config.limits.rest.user_per_second)?;
    Ok(claims)
}

async fn chat_token(
    State(chat): State<Chat>,
    Path(stream): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let (parts, asked): (_, pb::PassAsk) = message(request, "PassAsk").await?;
        let address = address(&parts.extensions);
        let limit = chat.config.limits.rest.user_per_second;
        chat.attempts.second(Instant::now(), format!("pass {address}"), limit)?;
        if asked.name.len() > NAME_BYTES_MAX {
            return Err(Error::NameTooLong { what: "name", limit: NAME_BYTES_MAX });
        }
        let referer = parts.headers.get(header::REFERER).and_then(|value| value.to_str().ok());
        let query = parts.uri.query().unwrap_or_default();
        let watcher = StreamClient { query, referer, address };
        let egress = watched(&chat, &StreamName::from(stream), &watcher).await?;
        let before = chat.shared.authorize(&parts.headers, None).ok();
        let now_s = chat.shared.clock.now().as_secs();
        let fresh = format!("viewer-{:016x}", rand::random::<u64>());
        let token = tokens::chat_token(before.as_ref(), fresh, &asked.name, &egress.room, now_s);
        encode(&pb::Pass {
            token: sign(&chat, &egress.account, &token)?,
            identity: token.sub,
            room: egress.room.to_string(),
            expires_at: token.exp.unwrap_or_default(),
        })
    };
    respond(Box::pin(answer).await)
}

/// The egress behind a stream, if the client may play it and its room has a live chat.
async fn watched(
    chat: &Chat,
    stream: &StreamName,
    watcher: &StreamClient<'_>,
) -> Result<Egress, Error> {
    let origin = chat.shared.config.live.origin.as_ref().filter(|_| chat.config.live_in_calls);
    let origin = origin.ok_or(Error::NotFound)?;
    if !origin.admits(stream, watcher) {
        let code = ErrorCode::StreamDenied;
        return Err(NodeError { code, message: code.text().to_owned(), retry: Retry::Never }.into());
    }
    let egresses = chat.shared.egresses(None).await?.into_iter();
    egresses.rev().find(|egress| egress.runs() && egress.stream == *stream).ok_or(Error::NotFound)
}

/// Whether a token may invite viewers into a room.
fn check_host(claims: &Claims, room: &RoomName) -> Result<(), Error> {
    match &claims.grant.room {
        _ if !claims.grant.room_admin => Err(Error::GrantMissing("roomAdmin")),
        Some(granted) if granted == room => Ok(()),
        Some(_) => Err(Error::WrongRoom),
        None => Err(Error::RoomMissing),
    }
}

async fn invite(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    let answer = async {
        let (parts, fields, _) = object(request).await?;
        let (claims, room) = (authorize(&chat, &parts)?, RoomName::from(room));
        check_host(&claims, &room)?;
        let pb::Invite { identity } = parse("Invite", fields)?;
        if identity.is_empty() {
            return Err(Error::IdentityMissing);
        }
        let now_s = chat.shared.clock.now().as_secs();
        let invitation = tokens::invitation(&identity, &room, now_s);
        let invitation = sign(&chat, &claims.key, &invitation)?;
        let response = json!({ "identity": identity, "invitation": invitation });
        send_signal(&chat, &room, "stoa.invited", &response).await
    };
    respond(Box::pin(answer).await)
}

async fn decline(
    State(chat): State<Chat>,
    Path((room, identity)): Path<(String, String)>,
    request: Request,
) -> Response {
    let answer = async {
        let (parts, _, _) = object(request).await?;
        let (claims, room) = (authorize(&chat, &parts)?, RoomName::from(room));
        check_host(&claims, &room)?;
        send_signal(&chat, &room, "stoa.declined", &json!({ "identity": identity })).await
    };
    respond(Box::pin(answer).await)
}

/// Sends a machine-readable message to the room's live chat.
async fn send_signal(
    chat: &Chat,
    room: &RoomName,
    kind: &str,
    response: &Value,
) -> Result<bytes::Bytes, Error> {
    let room = LiveChatId::try_from(room.as_str());
    let room = room.map_err(|_| Error::Malformed("room is not a name"))?;
    let data = response.to_string().into_bytes().into();
    let custom = pb::Custom { kind: kind.to_owned(), data, summary: String::new() };
    let content = pb::Content { kind: Some(pb::content::Kind::Custom(custom)) };
    announce(chat, &room, pb::Priority::High, content).await?;
    encode(&pb::Done {})
}

async fn accept(State(chat): State<Chat>, Path(room): Path<String>, request: Request) -> Response {
    let answer = async {
        let (parts, fields, _) = object(request).await?;
        let viewer = authorize(&chat, &parts)?;
        let pb::InvitationAccept { invitation } = parse("InvitationAccept", fields)?;
        let now_s = chat.shared.clock.now().as_secs();
        let invitation = chat.shared.config.keys.verify(&invitation, now_s)?;
        let token = tokens::admission(&viewer, &invitation, &RoomName::from(room), now_s)?;
        let expires_at = token.exp.unwrap_or_default();
        encode(&pb::Admission { token: sign(&chat, &invitation.key, &token)?, expires_at })
    };
    respond(Box::pin(answer).await)
}

async fn audience(
    State(chat): State<Chat>,
    Path(room): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let (parts, _, _) = object(request).await?;
        let (claims, room) = (authorize(&chat, &parts)?, RoomName::from(room));
        let grant = &claims.grant;
        if !grant.room_join
            && !grant.room_admin
            && !grant.room_record
            && !has_claim(&claims, WATCHES)
        {
            return Err(Error::GrantMissing("roomJoin"));
        }
        if grant.room.as_ref() != Some(&room) {
            return Err(Error::WrongRoom);
        }
        let egresses = chat.shared.egresses(Some(room)).await?;
        let mixing_disabled = chat.shared.config.live.is_mixing_disabled;
        let is_out =
            |egress: &Egress| matches!(egress.state, EgressState::Live | EgressState::Interrupted);
        let Some(egress) = egresses.into_iter().rev().find(is_out) else {
            return encode(&pb::Audience { mixing_disabled, ..Default::default() });
        };
        let origin = chat.shared.config.live.origin.as_ref();
        let streams = origin.map(|origin| origin.streams()).unwrap_or_default();
        let stream = streams.into_iter().find(|stream| stream.name == egress.stream);
        let viewers = stream.map_or(0, |stream| stream.viewers);
        let viewers = u32::try_from(viewers).unwrap_or(u32::MAX);
        encode(&pb::Audience { live: true, since: egress.created_at.0, viewers, mixing_disabled })
    };
    respond(Box::pin(answer).await)
}
