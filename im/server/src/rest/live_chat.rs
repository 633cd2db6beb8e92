//! Live chat endpoints for back ends: send, read, moderate, end the chat. Hosts moderate too.

use axum::{
    extract::{FromRequestParts, Path, State},
    http::request::Parts,
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, Right},
    has_claim,
    rest::{Decision, admit},
};
use im_core::{
    live_chat::{Deletion, LiveChatError, MESSAGE_BYTES_MAX},
    requests,
    wire::pb,
};
use platform_http::protojson::ProtoJson;
use prost::Message as _;
use proto::{
    error::{ErrorCode, NodeError},
    id::Identity,
    im::{LiveChatAction, LiveChatId, LiveChatLease, Restriction},
    time::LogTime,
};
use state_chat::{
    chat_moderation::{
        self, ChatModeration, ChatModerationCommand, GuestName, NAME_BYTES_MAX, Pin, Sender,
        SlowMode,
    },
    model::{Answer, ChatAction, ChatCommand, ChatReply, Query, query::QueryKind},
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
.names_in_path()
.errors(&[ErrorCode::LiveUnavailable]);
const RESTRICT: Endpoint<Moderator> = Endpoint::put(
    "/v1/rooms/{room}/live/mutes-and-bans",
    Moderator::OF_ROOM,
    "Temporarily mutes or bans a user in a live chat.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound, ErrorCode::TooMany, ErrorCode::FieldLength]);
const LIST_RESTRICTIONS: Endpoint<Moderator> = Endpoint::get(
    "/v1/rooms/{room}/live/mutes-and-bans",
    Moderator::OF_ROOM,
    "Lists the mutes and bans of a live chat, and returns its slow mode.",
)
.names_in_path();
const SET_SLOW_MODE: Endpoint<Moderator> = Endpoint::put(
    "/v1/rooms/{room}/live/slow-mode",
    Moderator::OF_ROOM,
    "Sets how long a user who is no host must wait between two messages to a live chat.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const PIN: Endpoint<Moderator> = Endpoint::put(
    "/v1/rooms/{room}/live/pin",
    Moderator::OF_ROOM,
    "Pins a message of a live chat in place of an earlier one. All who join later get it.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound, ErrorCode::LiveUnavailable]);
const UNPIN: Endpoint<Moderator> = Endpoint::delete(
    "/v1/rooms/{room}/live/pin",
    Moderator::OF_ROOM,
    "Unpins the pinned message of a live chat.",
)
.names_in_path();
const DELETE_MESSAGES: Endpoint<Moderator> = Endpoint::post(
    "/v1/rooms/{room}/live/deletions",
    Moderator::OF_ROOM,
    "Deletes one or all messages of a sender in a live chat.",
)
.names_in_path()
.errors(&[ErrorCode::LiveUnavailable]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/rooms/{room}/live",
    ChatCaller::BACKEND,
    "Returns a live chat's newest messages, pinned message, audience count and likes.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound, ErrorCode::LiveUnavailable]);
const END: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/rooms/{room}/live",
    ChatCaller::BACKEND,
    "Ends a live chat for all members and discards its messages.",
)
.names_in_path();

/// Who mutes, bans, pins and deletes in a live chat.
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
        .serve(LIST_RESTRICTIONS, list_restrictions)
        .serve(SET_SLOW_MODE, set_slow_mode)
        .serve(PIN, pin)
        .serve(UNPIN, unpin)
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
    let pb::LiveRestrain { who, guest, out, for_ms, name: guest_name } = asked;
    if guest_name.len() > NAME_BYTES_MAX {
        return Err(Error::field("name", format!("at most {NAME_BYTES_MAX} bytes are allowed")));
    }
    let decision = Decision(vec![
        ("who", who.clone()),
        ("out", out.to_string()),
        ("forMs", for_ms.to_string()),
    ]);

    let restriction = Restriction { who: who.clone(), guest, out, until };
    let held = change(&chat, &name, LiveChatAction::Restrict(restriction)).await?;
    held.ok_or(Error::NotFound)?;

    if guest && !lasts.is_zero() {
        let guest = GuestName { identity: who, name: guest_name };
        // The mute or ban holds either way, and the list then has only the identity.
        if let Err(error) = name_guest(&chat, room_of(&name)?, guest).await {
            tracing::debug!(%error, "the name of a restricted guest is not kept");
        }
    }
    Ok(decided(decision))
}

/// Keeps the name of a restricted guest. An empty one stands for that of their newest message.
async fn name_guest(chat: &Chat, room: LiveChatId, mut guest: GuestName) -> Result<(), Error> {
    if guest.name.is_empty() {
        let is_theirs =
            |message: &pb::LiveMessage| message.guest && message.sender == guest.identity;
        let newest = read_state(chat, &room).await?.messages.into_iter().rfind(is_theirs);
        guest.name = newest.ok_or(Error::NotFound)?.name;
    }
    chat.shared.submit::<ChatModeration>(&ChatModerationCommand::NameGuest { room, guest }).await
}

async fn list_restrictions(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    _: ApiRequest<Moderator>,
) -> Result<ProtoJson<pb::LiveModeration>, Error> {
    let room = room_of(&name)?;
    let to_wire = |(restriction, name): (Restriction, Option<String>)| {
        let Restriction { who, guest, out, until } = restriction;
        pb::LiveRestriction { who, guest, name: name.unwrap_or_default(), out, until: until.0 }
    };

    chat.shared.log.linearizable().await?;
    let now = chat.shared.clock.now();
    let moderation = chat.shared.log.read(move |rows| {
        let restrictions = chat_moderation::named_restrictions(rows, &room, now);
        pb::LiveModeration {
            restrictions: restrictions.into_iter().map(to_wire).collect(),
            slow_mode_s: chat_moderation::slow_mode_s(rows, &room),
        }
    });
    Ok(ProtoJson(moderation.await?))
}

async fn set_slow_mode(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: ApiRequest<Moderator, ProtoJson<pb::LiveSlowMode>>,
) -> Result<Decided, Error> {
    let seconds = request.body()?.seconds.ok_or_else(|| Error::field("seconds", "is missing"))?;
    let mode = SlowMode { room: room_of(&name)?, seconds };
    chat.shared.submit::<ChatModeration>(&ChatModerationCommand::SetSlowMode(mode)).await?;
    Ok(decided(Decision(vec![("seconds", seconds.to_string())])))
}

async fn pin(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    request: ApiRequest<Moderator, ProtoJson<pb::LivePin>>,
) -> Result<Decided, Error> {
    let asked = request.required_body()?;
    let room = room_of(&name)?;

    match (asked.content, asked.at) {
        (Some(content), 0) if asked.who.is_empty() => {
            // A host's words must pass the review, and must not look like the back end's.
            if matches!(request.caller, Moderator::Host(_)) {
                let cause = "content: needs imAdmin; a host sends the message, and pins it by `at`";
                return Err(NodeError::new(ErrorCode::GrantMissing, cause).into());
            }
            let content = requests::live_content(Some(content))?;
            let message = chat.system_message(pb::Priority::High, content);
            pin_and_send(&chat, &room, pb::LiveMessage { system: true, ..message }).await?;
        }
        (None, at @ 1..) => {
            let message = find_message(&chat, &room, &asked.who, asked.guest, at).await?;
            store_pin(&chat, &room, &message).await?;
        }
        _ => return Err(Error::field("content", "give either this, or a message's who and at")),
    }
    Ok(decided(Decision(vec![("who", asked.who)])))
}

/// Pins first, so that viewers do not get the message again with each refused attempt.
async fn pin_and_send(
    chat: &Chat,
    room: &LiveChatId,
    message: pb::LiveMessage,
) -> Result<(), Error> {
    if message.encoded_len() > MESSAGE_BYTES_MAX {
        return Err(LiveChatError::TooLarge.into());
    }
    match store_pin(chat, room, &message).await {
        Ok(()) => chat.announce_message(room, message).await.map(drop),
        // The message opens a chat that has no viewers yet.
        Err(error) if error.code() == ErrorCode::NotFound => {
            chat.announce_message(room, message.clone()).await?;
            store_pin(chat, room, &message).await
        }
        Err(error) => Err(error),
    }
}

async fn store_pin(chat: &Chat, room: &LiveChatId, message: &pb::LiveMessage) -> Result<(), Error> {
    let sender = Sender { who: message.sender.clone(), guest: message.guest };
    let pin = Pin {
        room: room.clone(),
        sender: (!message.system).then_some(sender),
        at: message.at,
        // Offsets change with the epoch.
        message: pb::LiveMessage { offset: 0, ..message.clone() }.encode_to_vec(),
    };
    chat.shared.submit::<ChatModeration>(&ChatModerationCommand::Pin(pin)).await.map(drop)
}

async fn find_message(
    chat: &Chat,
    room: &LiveChatId,
    who: &str,
    guest: bool,
    at: u64,
) -> Result<pb::LiveMessage, Error> {
    let is_meant = |message: &pb::LiveMessage| {
        message.sender == who && message.guest == guest && message.at == at
    };
    let found = read_existing(chat, room).await?.messages.into_iter().rfind(is_meant);
    let cause = "none of the chat's newest messages has this who, guest and at; send it again";
    Ok(found.ok_or_else(|| NodeError::new(ErrorCode::NotFound, cause))?)
}

async fn unpin(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    _: ApiRequest<Moderator>,
) -> Result<ProtoJson<pb::Done>, Error> {
    chat.shared.submit::<ChatModeration>(&ChatModerationCommand::Unpin(room_of(&name)?)).await?;
    Ok(ProtoJson(pb::Done {}))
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
    let room = room_of(&name)?;
    let content = Deletion { who: who.clone(), guest, at }.to_content();
    announce(&chat, &room, pb::Priority::High, content).await?;

    let unpin = ChatModerationCommand::UnpinDeleted { room, sender: Sender { who, guest }, at };
    chat.shared.submit::<ChatModeration>(&unpin).await?;
    Ok(decided(decision))
}

async fn show(
    State(chat): State<Chat>,
    Path(name): Path<String>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::LiveBatch>, Error> {
    Ok(ProtoJson(read_existing(&chat, &room_of(&name)?).await?))
}

async fn read_existing(chat: &Chat, room: &LiveChatId) -> Result<pb::LiveBatch, Error> {
    // Reading must not create a room, so the lease is queried first.
    let answer =
        chat.query(Query { viewer: None, kind: QueryKind::LiveChat(room.clone()) }).await?;
    let Answer::LiveChat(lease) = *answer else { return Err(Error::Internal) };
    lease.ok_or(Error::NotFound)?;
    read_state(chat, room).await
}

async fn read_state(chat: &Chat, room: &LiveChatId) -> Result<pb::LiveBatch, Error> {
    let (back, response) = tokio::sync::oneshot::channel();
    chat.live(|live| live.read_state(Instant::now(), room, back));
    Ok(response.await.map_err(|_| LiveChatError::Unavailable)?)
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
