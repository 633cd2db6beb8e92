//! Live chat endpoints for back ends: send, read, moderate, end the chat. Hosts moderate too.

use axum::{
    Router,
    extract::{Path, Request, State},
    response::Response,
    routing::{get, post, put},
};
use im_core::{
    live_chat::{Deletion, LiveChatError},
    requests,
    wire::pb,
};
use platform_http::{
    Error, has_claim,
    rest::{Operation, admit, encode, object, respond},
};
use proto::{
    im::{
        Answer, ChatAction, ChatCommand, ChatReply, LiveChatAction, LiveChatId, LiveChatLease,
        Query, Restriction, query::QueryKind,
    },
    time::LogTime,
};
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::{
    Decision,
    decision::respond_decided,
    handle::{backend, caller},
    message::read,
};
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
        path: "/v1/rooms/{room}/live/mutes-and-bans",
        request: Some("LiveRestrain"),
        answer: "Done",
        summary: "Temporarily mutes or bans a user in a live chat. For back ends, and for tokens with roomAdmin for the room.",
        secured: true,
        keyed: false,
        created: false,
        query: &[],
        headers: &[],
    },
    Operation::new(
        ("POST", "/v1/rooms/{room}/live/deletions"),
        Some("LiveDeletion"),
        "Done",
        "Deletes one or all messages of a sender in a live chat. For back ends, and for tokens with roomAdmin for the room.",
    ),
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
        .route("/v1/rooms/{room}/live/mutes-and-bans", put(restrict))
        .route("/v1/rooms/{room}/live/deletions", post(delete_messages))
        .route("/v1/rooms/{room}/live", get(show).delete(end))
}

pub(super) fn room_of(name: &str) -> Result<LiveChatId, Error> {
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
        let asked: pb::LiveRestrain = moderator(&chat, request, &name, "LiveRestrain").await?;
        let lasts = requests::time::duration("forMs", asked.for_ms)?;
        let until = if lasts.is_zero() { LogTime(0) } else { chat.shared.clock.now() + lasts };
        let pb::LiveRestrain { who, guest, out, for_ms } = asked;
        let decision = Decision(vec![
            ("who", who.clone()),
            ("out", out.to_string()),
            ("forMs", for_ms.to_string()),
        ]);

        let restriction = Restriction { who, guest, out, until };
        let held = change(&chat, &name, LiveChatAction::Restrict(restriction)).await?;
        held.ok_or(Error::NotFound)?;
        Ok(decision)
    };
    respond_decided(Box::pin(answer).await)
}

async fn delete_messages(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: Request,
) -> Response {
    let answer = async {
        let asked: pb::LiveDeletion = moderator(&chat, request, &name, "LiveDeletion").await?;
        let pb::LiveDeletion { who, guest, at } = asked;
        if who.is_empty() {
            return Err(Error::field("who", "is missing"));
        }

        let decision = Decision(vec![("who", who.clone())]);
        let content = Deletion { who, guest, at }.to_content();
        announce(&chat, &room_of(&name)?, pb::Priority::High, content).await?;
        Ok(decision)
    };
    respond_decided(Box::pin(answer).await)
}

/// The body as the schema message `name`, if the caller is a back end or a host of the room.
async fn moderator<T: DeserializeOwned>(
    chat: &Chat,
    request: Request,
    room: &str,
    name: &str,
) -> Result<T, Error> {
    let (parts, fields, bytes) = object(request).await?;
    let credentials = chat.shared.authenticator.credentials(&parts.headers, parts.uri.query());
    let is_host = credentials.verify().is_ok_and(|claims| {
        claims.grant.room_admin && claims.grant.room.is_some() && !has_claim(&claims, "imAdmin")
    });

    // Where calls have no live chats, one with the name of a room is not that room's.
    if is_host && chat.config.live_in_calls {
        admit(&chat.shared, &parts)?.require_host(&room.into())?;
    } else {
        caller(chat, &parts).await?.backend_only()?;
    }
    read(name, fields, &bytes)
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
    let action = ChatAction::Live { room: room_of(name)?, action };
    let reply = chat.change(ChatCommand { actor: Chat::by_backend(None), action }).await?;
    let ChatReply::Live(lease) = reply else { return Err(Error::Internal) };
    Ok(lease)
}
