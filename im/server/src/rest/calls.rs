//! Calls in conversations: start, answer, join and decline.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters, Unread},
    idempotency,
};
use cluster_log::Demand;
use im_core::{requests, wire::pb};
use platform_auth::{Token, lineage::Lineage};
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    id::RoomName,
    im::{ConversationId, Sequence, UserId},
};
use state_chat::{
    ChatRows,
    chat_invitations::{
        ChatInvitationCommand, ChatInvitations, callers,
        calls::{self, Call, ChatCallAction, RINGING_MEMBERS_MAX, ROOM_PREFIX},
    },
    model::{
        self, ChatReply, MessageOptions,
        command::{Actor, Send},
    },
};
use tokio::time::Instant;

use super::{ChatCaller, read, repetition::Repetition};
use crate::{Chat, calls::to_wire, review::ReviewOptions};

/// Most calls that a user starts in a minute on one node.
const STARTS_PER_MINUTE_MAX: u32 = 10;
/// How long a room token admits, in seconds. Within the call it is refreshed.
const TOKEN_VALID_S: u64 = 5 * 60;

const CALL: &str = "/v1/conversations/{conversation}/call";

const START: Endpoint<ChatCaller> = Endpoint::post(
    CALL,
    ChatCaller::USER_IN_HANDLER,
    "Starts a call that rings for the other members, or joins the one that is going on.",
)
.names_in_path()
.query(&["as"])
.idempotency_key()
.errors(&[ErrorCode::UnsupportedRequest, ErrorCode::ConversationNotFound, ErrorCode::Blocked]);
const DECLINE: Endpoint<ChatCaller> = Endpoint::delete(
    CALL,
    ChatCaller::USER,
    "Declines a call on all of the user's devices. The caller cancels an unanswered call.",
)
.names_in_path()
.query(&["as"])
.idempotency_key()
.errors(&[ErrorCode::NotFound]);
const ANSWER: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/conversations/{conversation}/call/answer",
    ChatCaller::USER_IN_HANDLER,
    "Answers a call that rings. Only the first of the user's devices succeeds.",
)
.names_in_path()
.query(&["as"])
.idempotency_key()
.errors(&[
    ErrorCode::UnsupportedRequest,
    ErrorCode::ConversationNotFound,
    ErrorCode::NotFound,
    ErrorCode::RequestNotFound,
]);
const JOIN: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/conversations/{conversation}/call/join",
    ChatCaller::USER,
    "Joins the call that is going on.",
)
.names_in_path()
.query(&["as"])
.idempotency_key()
.errors(&[ErrorCode::UnsupportedRequest, ErrorCode::ConversationNotFound, ErrorCode::NotFound]);
const RINGING: Endpoint<ChatCaller> =
    Endpoint::get("/v1/ringing", ChatCaller::USER, "Lists the calls that ring for a user.")
        .names_in_token()
        .query(&["as"]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(START, start)
        .serve(DECLINE, decline)
        .serve(ANSWER, answer)
        .serve(JOIN, join)
        .serve(RINGING, ringing)
}

async fn start(
    State(chat): State<Chat>,
    PathParameters(conversation): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::ChatCallSpec>>,
) -> Result<ProtoJson<pb::ChatCallAccess>, Error> {
    let pb::ChatCallSpec { video: is_video } = request.body()?;
    let conversation = requests::conversation(&request.caller.reach, &conversation)?;
    let user = request.caller.acting_user()?;
    check_enabled(&chat)?;
    request.caller.check_application(&chat)?;

    let repetition = Repetition::of_json(&chat, &request.caller, &request.parts, &request.fields)?;
    let change = async {
        let caller = &request.caller;
        let action = begin(&chat, caller, &repetition, &conversation, user, is_video).await?;
        enter(&chat, caller, &repetition, conversation, action).await
    };
    repetition.respond(change).await
}

/// Sends the message of a new call, if one is needed, and returns how the user enters.
async fn begin(
    chat: &Chat,
    caller: &ChatCaller,
    repetition: &Repetition<'_>,
    conversation: &ConversationId,
    user: UserId,
    is_video: bool,
) -> Result<ChatCallAction, Error> {
    let id = conversation.clone();
    let request = repetition.request.clone();
    let (has_call, is_large, first) = read(chat, move |rows| {
        let is_large = ChatRows(rows).head(&id).is_some_and(|it| it.members > RINGING_MEMBERS_MAX);
        let first = request.map_or(Ok(None), |request| request.first_output::<Option<Call>>(rows));
        (calls::of_conversation(rows, &id).is_some(), is_large, first)
    })
    .await?;
    if has_call || first.map_err(NodeError::from)?.is_some() {
        return Ok(ChatCallAction::Join(user));
    }

    chat.attempts.minute(Instant::now(), format!("call {user}"), STARTS_PER_MINUTE_MAX)?;
    // Not the request's key itself, which may be that of a message that the user has written.
    let key = repetition.key.map(|key| idempotency::key(&idempotency::name(&[b"call", &key])));
    let send = Send {
        conversation: conversation.clone(),
        key: key.unwrap_or_else(|| chat.mint.key(chat.shared.clock.now())),
        content: calls::message_content(is_video, None),
        // Where it rings, the ringing is the notification.
        options: MessageOptions { no_push: !is_large, ..MessageOptions::default() },
    };
    chat.shared.log.permit(user.as_str(), Demand::ChatCall)?;
    let seq = send_message(chat, caller, send).await?;

    let room =
        format!("{}{ROOM_PREFIX}{}", caller.reach.prefix(), hex::encode(chat.mint.bytes::<12>()));
    let room = RoomName::from(room.as_str());
    Ok(ChatCallAction::Start { user, seq, room, is_video })
}

async fn answer(
    State(chat): State<Chat>,
    PathParameters(conversation): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::ChatCallAnswer>>,
) -> Result<ProtoJson<pb::ChatCallAccess>, Error> {
    let pb::ChatCallAnswer { device } = request.body()?;
    let user = request.caller.acting_user()?;
    let device = match request.caller.token().and_then(|token| token.device.clone()) {
        Some(device) => device,
        None => requests::device(&device)?,
    };

    let action = ChatCallAction::Answer { user, device };
    let conversation = requests::conversation(&request.caller.reach, &conversation)?;
    let repetition = Repetition::of_json(&chat, &request.caller, &request.parts, &request.fields)?;
    repetition.respond(enter(&chat, &request.caller, &repetition, conversation, action)).await
}

async fn join(
    State(chat): State<Chat>,
    PathParameters(conversation): PathParameters<String>,
    request: ApiRequest<ChatCaller, Unread>,
) -> Result<ProtoJson<pb::ChatCallAccess>, Error> {
    let action = ChatCallAction::Join(request.caller.acting_user()?);
    let conversation = requests::conversation(&request.caller.reach, &conversation)?;
    let repetition = Repetition::of(&chat, &request.caller, &request.parts, &[])?;
    repetition.respond(enter(&chat, &request.caller, &repetition, conversation, action)).await
}

async fn decline(
    State(chat): State<Chat>,
    PathParameters(conversation): PathParameters<String>,
    request: ApiRequest<ChatCaller, Unread>,
) -> Result<ProtoJson<pb::ChatCall>, Error> {
    let action = ChatCallAction::Decline(request.caller.acting_user()?);
    let conversation = requests::conversation(&request.caller.reach, &conversation)?;
    let repetition = Repetition::of(&chat, &request.caller, &request.parts, &[])?;
    let command = ChatInvitationCommand::Call(calls::ChatCallCommand { conversation, action });
    let command = repetition.command(ChatInvitationCommand::Once, command);
    repetition.respond(async { Ok(ProtoJson(to_wire(&submit(&chat, &command).await?))) }).await
}

async fn ringing(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, Unread>,
) -> Result<ProtoJson<pb::ChatCalls>, Error> {
    let user = request.caller.acting_user()?;
    // Every client asks when it connects. What this node has yet to apply, its sockets will push.
    let calls = chat.shared.log.read(move |rows| calls::ringing_for(rows, &user)).await?;
    let calls = calls.iter().map(|call| pb::ChatCall { ringing: true, ..to_wire(call) }).collect();
    Ok(ProtoJson(pb::ChatCalls { calls }))
}

fn check_enabled(chat: &Chat) -> Result<(), Error> {
    if chat.config.calls_in_conversations {
        return Ok(());
    }
    Err(Error::Unsupported("calls, with chat.calls_disabled or without room.auto_create"))
}

async fn send_message(chat: &Chat, caller: &ChatCaller, send: Send) -> Result<Sequence, Error> {
    // A call can be started without a look at the conversation.
    let action = model::ChatAction::Send(Box::new(send))
        .having_seen(model::command::Seen::UpTo(Sequence(0)));
    let command = model::ChatCommand { actor: caller.actor(), action };
    let ChatReply::Sent { seq, .. } =
        chat.change_reviewed(command, ReviewOptions::default()).await?
    else {
        return Err(Error::Internal);
    };
    Ok(seq)
}

async fn submit(chat: &Chat, command: &ChatInvitationCommand) -> Result<Call, Error> {
    chat.shared.submit::<ChatInvitations>(command).await?.ok_or(Error::Internal)
}

/// Submits an action by which a user enters the call, and signs the user's token for its room.
async fn enter(
    chat: &Chat,
    caller: &ChatCaller,
    repetition: &Repetition<'_>,
    conversation: ConversationId,
    action: ChatCallAction,
) -> Result<ProtoJson<pb::ChatCallAccess>, Error> {
    check_enabled(chat)?;
    caller.check_application(chat)?;
    let user = caller.acting_user()?;
    let command = calls::ChatCallCommand { conversation, action };
    let login = match caller.actor() {
        Actor::User { session, .. } => session,
        Actor::Backend { .. } => None,
    };
    let command = ChatInvitationCommand::CallByLogin { command, user: user.clone(), login };
    let call = submit(chat, &repetition.command(ChatInvitationCommand::Once, command)).await?;
    let token = room_token(chat, &call, user).await?;
    // A logout from here on ends the token, and one since the request began would not.
    if let Some(login) = caller.token() {
        chat.check_access(login).await?;
    }

    let token = caller.sign_room_token(chat, token)?;
    let room = call.room.as_str().to_owned();
    Ok(ProtoJson(pb::ChatCallAccess { call: Some(to_wire(&call)), room, token }))
}

/// Nobody is a host, because a host may record and stream. Who is muted in the group only listens.
async fn room_token(chat: &Chat, call: &Call, user: UserId) -> Result<Token, Error> {
    let now_s = chat.now_s();
    let mut token = Token::join(user.as_str(), call.room.as_str(), now_s + TOKEN_VALID_S);
    token.other.insert("iat".to_owned(), now_s.into());

    let conversation = call.conversation.clone();
    let now = chat.shared.log.log_time();
    // Before the rows, so that whatever puts the user out later also ends the token.
    let seen = chat.shared.log.state().standings.last_ending();
    let standing = chat.shared.log.read(move |rows| {
        let permission = callers::permission(rows, now, &conversation, &user)?;
        let name = ChatRows(rows).profile(&user).map(|profile| profile.name);
        Some((name.filter(|name| !name.is_empty()).unwrap_or_else(|| user.to_string()), permission))
    });
    let (name, permission) = standing.await?.ok_or(Error::NotFound)?;

    token.name = Some(name);
    if let Some(video) = &mut token.video {
        video.can_update_own_metadata = Some(permission.can_update_metadata);
        video.can_publish = Some(permission.can_publish);
        video.can_publish_data = Some(permission.can_publish_data);
    }
    Ok(token.with_lineage(&Lineage { seen, ..Lineage::default() }))
}
