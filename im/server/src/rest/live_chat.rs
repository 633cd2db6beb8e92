//! Live chat endpoints for back ends: send, read, mute or ban a user, end the chat.

use axum::{
    Router,
    extract::{Path, Request, State},
    response::Response,
    routing::{get, post, put},
};
use im_core::{live_chat::LiveChatError, requests, wire::pb};
use platform_http::{
    Error,
    rest::{Operation, encode, object, respond},
};
use proto::{
    im::{
        Action, Answer, Command, LiveChatAction, LiveChatId, LiveChatLease, Query, Reply,
        Restriction, query::QueryKind,
    },
    time::LogTime,
};
use tokio::time::Instant;

use super::handle::{backend, caller};
use crate::{Chat, announce};

pub(super) const OPERATIONS: &[Operation] = &[
    Operation {
        method: "POST",
        path: "/v1/rooms/{room}/live/messages",
        request: Some("LiveSend"),
        answer: "LiveSent",
        summary: "Sends a message to a live chat, even an empty one. Not rate-limited. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "PUT",
        path: "/v1/rooms/{room}/live/restraints",
        request: Some("LiveRestrain"),
        answer: "Done",
        summary: "Temporarily mutes or bans a user in a live chat. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "GET",
        path: "/v1/rooms/{room}/live",
        request: None,
        answer: "LiveBatch",
        summary: "Returns a live chat's newest messages, audience count and likes. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation {
        method: "DELETE",
        path: "/v1/rooms/{room}/live",
        request: None,
        answer: "Done",
        summary: "Ends a live chat for all members and discards its messages. Back ends only.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
];

pub(super) fn router() -> Router<Chat> {
    Router::new()
        .route("/v1/rooms/{room}/live/messages", post(send_message))
        .route("/v1/rooms/{room}/live/restraints", put(restrict))
        .route("/v1/rooms/{room}/live", get(show).delete(end))
}

fn room_of(name: &str) -> Result<LiveChatId, Error> {
    LiveChatId::try_from(name).map_err(|_| Error::Malformed("room is not a name"))
}

async fn send_message(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let send: pb::LiveSend = backend(&chat, request, "LiveSend").await?;
        let room = room_of(&name)?;
        let content = requests::live_content(send.content.clone())?;
        encode(&announce(&chat, &room, send.priority(), content).await?)
    };
    respond(Box::pin(answer).await)
}

async fn restrict(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let asked: pb::LiveRestrain = backend(&chat, request, "LiveRestrain").await?;
        let lasts = requests::time::duration("forMs", asked.for_ms)?;
        let until = if lasts.is_zero() { LogTime(0) } else { chat.shared.clock.now() + lasts };
        let pb::LiveRestrain { who, guest, out, .. } = asked;
        let restraint = Restriction { who, guest, out, until };
        let held = change(&chat, &name, LiveChatAction::Restrict(restraint)).await?;
        held.ok_or(Error::NotFound)?;
        encode(&pb::Done {})
    };
    respond(Box::pin(answer).await)
}

async fn show(State(chat): State<Chat>, Path(name): Path<String>, request: Request) -> Response {
    let answer = async {
        let (parts, _, _) = object(request).await?;
        caller(&chat, &parts).await?.backend_only()?;
        let room = room_of(&name)?;
        // Reading must not create a room, so the lease is queried first.
        let answer =
            chat.query(Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) }).await?;
        let Answer::LiveChat(lease) = *answer else { return Err(Error::Internal) };
        lease.ok_or(Error::NotFound)?;
        let (back, response) = tokio::sync::oneshot::channel();
        chat.live(|live| live.read_state(Instant::now(), &room, back));
        encode(&response.await.map_err(|_| LiveChatError::Unavailable)?)
    };
    respond(Box::pin(answer).await)
}

async fn end(State(chat): State<Chat>, Path(name): Path<String>, request: Request) -> Response {
    let answer = async {
        let (parts, _, _) = object(request).await?;
        caller(&chat, &parts).await?.backend_only()?;
        change(&chat, &name, LiveChatAction::End { epoch: None }).await?;
        encode(&pb::Done {})
    };
    respond(Box::pin(answer).await)
}

async fn change(
    chat: &Chat,
    name: &str,
    action: LiveChatAction,
) -> Result<Option<LiveChatLease>, Error> {
    let action = Action::Live { room: room_of(name)?, action };
    let reply = chat.change(Command { actor: Chat::by_backend(None), action }).await?;
    let Reply::Live(lease) = reply else { return Err(Error::Internal) };
    Ok(lease)
}
