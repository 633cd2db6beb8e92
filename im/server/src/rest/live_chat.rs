//! Live chat endpoints for back ends: send, read, moderate, end the chat. Hosts moderate too.

use axum::{
    extract::{FromRequestParts, Path, State},
    http::request::Parts,
};
use im_core::{
    live_chat::{Deletion, LiveChatError},
    requests,
};
use platform_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, Right},
    has_claim,
    rest::{Decision, admit},
};
use platform_protojson::{ProtoJson, pb};
use proto::{
    error::ErrorCode,
    id::Identity,
    im::{
        Answer, ChatAction, ChatCommand, ChatReply, LiveChatAction, LiveChatId, LiveChatLease,
        Query, Restriction, query::QueryKind,
    },
    time::LogTime,
};
use tokio::time::Instant;

use super::{
    ChatCaller,
    caller::authenticate,
    decision::{Decided, decided},
};
use crate::{Chat, announce};

const SEND: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/rooms/{room}/live/messages",
    ChatCaller::BACKEND,
    "Sends a message to a live chat, even an empty one. Not rate-limited.",
)
.errors(&[ErrorCode::LiveUnavailable]);
const RESTRICT: Endpoint<Moderator> = Endpoint::put(
    "/v1/rooms/{room}/live/mutes-and-bans",
    Moderator::OF_ROOM,
    "Temporarily mutes or bans a user in a live chat.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::TooMany, ErrorCode::FieldLength]);
const DELETE_MESSAGES: Endpoint<Moderator> = Endpoint::post(
    "/v1/rooms/{room}/live/deletions",
    Moderator::OF_ROOM,
    "Deletes one or all messages of a sender in a live chat.",
)
.errors(&[ErrorCode::LiveUnavailable]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/rooms/{room}/live",
    ChatCaller::BACKEND,
    "Returns a live chat's newest messages, audience count and likes.",
)
.errors(&[ErrorCode::NotFound, ErrorCode::LiveUnavailable]);
const END: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/rooms/{room}/live",
    ChatCaller::BACKEND,
    "Ends a live chat for all members and discards its messages.",
);

/// Who mutes, bans and deletes in a live chat.
enum Moderator {
    /// The token is that of a host of some room.
    Host(Box<Caller>),
    /// The token is one of chat.
    Chat(Box<ChatCaller>),
}

impl Moderator {
    const OF_ROOM: Right<Self> =
        Right::new("imAdmin, or roomAdmin in a token that names the room", Self::check);

    fn check(&self, parts: &Parts) -> Result<(), Error> {
        match self {
            Self::Host(host) => host.require_host(&ApiCaller::room_in_path(parts)?),
            Self::Chat(caller) => caller.backend_only(),
        }
    }
}

impl FromRequestParts<Chat> for Moderator {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, chat: &Chat) -> Result<Self, Error> {
        let credentials = chat.shared.authenticator.credentials(&parts.headers, parts.uri.query());
        let is_host = credentials.verify().is_ok_and(|claims| {
            claims.grant.room_admin && claims.grant.room.is_some() && !has_claim(&claims, "imAdmin")
        });

        // Where calls have no live chats, one with the name of a room is not that room's.
        if is_host && chat.config.live_in_calls {
            Ok(Self::Host(Box::new(admit(&chat.shared, parts)?)))
        } else {
            Ok(Self::Chat(Box::new(authenticate(chat, parts).await?)))
        }
    }
}

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(SEND, send_message)
        .serve(RESTRICT, restrict)
        .serve(DELETE_MESSAGES, delete_messages)
        .serve(SHOW, show)
        .serve(END, end)
}

pub(super) fn room_of(name: &str) -> Result<LiveChatId, Error> {
    LiveChatId::try_from(name).map_err(|_| Error::Malformed("room is not a name"))
}

async fn send_message(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::LiveSend>>,
) -> Result<ProtoJson<pb::LiveSent>, Error> {
    let send = request.required_body()?;
    let room = room_of(&name)?;
    let content = requests::live_content(send.content.clone())?;
    Ok(ProtoJson(announce(&chat, &room, send.priority(), content).await?))
}

async fn restrict(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: ApiRequest<Moderator, ProtoJson<pb::LiveRestrain>>,
) -> Result<Decided, Error> {
    let asked = request.required_body()?;
    if let Moderator::Host(host) = &request.caller {
        let who = Identity::from(asked.who.as_str());
        // A host whose token also has `im` is in the chat as the account of that name.
        let is_host = chat.shared.log.state().host_roles(&name.as_str().into(), &who).is_any();
        if asked.guest || is_host {
            chat.shared.authenticator.check_outranks(host, &who)?;
        }
    }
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
    Ok(decided(decision))
}

async fn delete_messages(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: ApiRequest<Moderator, ProtoJson<pb::LiveDeletion>>,
) -> Result<Decided, Error> {
    let asked = request.required_body()?;
    let pb::LiveDeletion { who, guest, at } = asked;
    if who.is_empty() {
        return Err(Error::field("who", "is missing"));
    }

    let decision = Decision(vec![("who", who.clone())]);
    let content = Deletion { who, guest, at }.to_content();
    announce(&chat, &room_of(&name)?, pb::Priority::High, content).await?;
    Ok(decided(decision))
}

async fn show(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::LiveBatch>, Error> {
    let room = room_of(&name)?;
    // Reading must not create a room, so the lease is queried first.
    let answer =
        chat.query(Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) }).await?;
    let Answer::LiveChat(lease) = *answer else { return Err(Error::Internal) };
    lease.ok_or(Error::NotFound)?;
    let (back, response) = tokio::sync::oneshot::channel();
    chat.live(|live| live.read_state(Instant::now(), &room, back));
    Ok(ProtoJson(response.await.map_err(|_| LiveChatError::Unavailable)?))
}

async fn end(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Done>, Error> {
    change(&chat, &name, LiveChatAction::End { epoch: None }).await?;
    Ok(ProtoJson(pb::Done {}))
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
