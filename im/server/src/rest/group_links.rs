//! Invitation links of groups. A code is never part of a path, because paths are logged.

use axum::{extract::State, http::request::Parts};
use cluster_http::{
    Error, Reach,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters, Unread},
};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    im::{ConversationId, GroupId, UserId},
};
use state_chat::{
    ChatRows,
    chat_invitations::{ChatInvitationCommand, ChatInvitations, links},
    model::{
        self,
        command::{GroupAction, Guard},
    },
};

use super::{ChatCaller, read, repetition::Repetition};
use crate::{Chat, review::ReviewOptions};

const LINK: &str = "/v1/groups/{group}/link";

const GET: Endpoint<ChatCaller> = Endpoint::get(
    LINK,
    ChatCaller::TOKEN.and_in_handler("imAdmin, or the right to invite into the group"),
    "Returns a group's invitation link to those who may invite.",
)
.names_in_path()
.errors(&[ErrorCode::GroupNotFound, ErrorCode::ChatNotPermitted, ErrorCode::JoinClosed]);
const CREATE: Endpoint<ChatCaller> = Endpoint::post(
    LINK,
    ChatCaller::TOKEN.and_in_handler("imAdmin, or the right to invite into the group"),
    "Makes a new invitation link, which ends the former one. The body is ignored. The link expires \
     after 30 days, and its uses cannot be limited.",
)
.names_in_path()
.idempotency_key()
.errors(&[ErrorCode::GroupNotFound, ErrorCode::ChatNotPermitted, ErrorCode::JoinClosed]);
const DELETE: Endpoint<ChatCaller> = Endpoint::delete(
    LINK,
    ChatCaller::TOKEN.and_in_handler("imAdmin, or the right to invite into the group"),
    "Ends a group's invitation link.",
)
.names_in_path()
.idempotency_key()
.errors(&[ErrorCode::GroupNotFound, ErrorCode::ChatNotPermitted, ErrorCode::JoinClosed]);
const PREVIEW: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/group-invitation",
    ChatCaller::USER_IN_HANDLER,
    "Describes the group to which the code of a link admits.",
)
.names_in_handler()
.query(&["code", "as"])
.errors(&[ErrorCode::NotFound]);
const ACCEPT: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/group-invitation/accept",
    ChatCaller::USER_IN_HANDLER,
    "Joins a group by the code of its link, without approval.",
)
.names_in_handler()
.query(&["as"])
.idempotency_key()
.errors(&[ErrorCode::NotFound, ErrorCode::Banned]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(GET, get)
        .serve(CREATE, create)
        .serve(DELETE, delete)
        .serve(PREVIEW, preview)
        .serve(ACCEPT, accept)
}

async fn get(
    State(chat): State<Chat>,
    PathParameters(group): PathParameters<String>,
    request: ApiRequest<ChatCaller, Unread>,
) -> Result<ProtoJson<pb::GroupLink>, Error> {
    let group = requests::group_id(&request.caller.reach, &group)?;
    link_of(&chat, group, &request.caller).await
}

async fn create(
    State(chat): State<Chat>,
    PathParameters(group): PathParameters<String>,
    request: ApiRequest<ChatCaller, Unread>,
) -> Result<ProtoJson<pb::GroupLink>, Error> {
    let code = hex::encode(chat.mint.bytes::<16>());
    let group = requests::group_id(&request.caller.reach, &group)?;
    replace(&chat, group, &request.caller, &request.parts, Some(code)).await
}

async fn delete(
    State(chat): State<Chat>,
    PathParameters(group): PathParameters<String>,
    request: ApiRequest<ChatCaller, Unread>,
) -> Result<ProtoJson<pb::GroupLink>, Error> {
    let group = requests::group_id(&request.caller.reach, &group)?;
    replace(&chat, group, &request.caller, &request.parts, None).await
}

async fn preview(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::GroupInvitation>, Error> {
    let code = request.query()?.remove("code").unwrap_or_default();
    let group = group_of(&chat, &request.caller.reach, code).await?;
    describe(&chat, group, request.caller.acting_user()?).await
}

async fn accept(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::GroupLinkCode>>,
) -> Result<ProtoJson<pb::GroupInvitation>, Error> {
    let pb::GroupLinkCode { code } = request.body()?;
    let user = request.caller.acting_user()?;
    let repetition = Repetition::of_json(&chat, &request.caller, &request.parts, &request.fields)?;
    repetition.respond(join(&chat, &repetition, user, code)).await
}

async fn join(
    chat: &Chat,
    repetition: &Repetition<'_>,
    user: UserId,
    code: String,
) -> Result<ProtoJson<pb::GroupInvitation>, Error> {
    let group = group_of(chat, &chat.reach_of(&user), code).await?;
    let key = repetition.request.as_ref().map(|keyed| keyed.request);
    let guard = Guard { key, ..Guard::default() };

    // Bans, limits and the review of joins still apply.
    let id = group.clone();
    let maker = chat.shared.log.read(move |rows| links::maker(rows, &id)).await?;
    let join = GroupAction::JoinByLink { maker };
    let command = model::ChatCommand {
        actor: Chat::by_backend(Some(user.clone())),
        action: model::ChatAction::Group { group: group.clone(), action: join }.with_guard(guard),
    };
    chat.change_reviewed(command, ReviewOptions::default()).await?;
    describe(chat, group, user).await
}

async fn replace(
    chat: &Chat,
    group: GroupId,
    caller: &ChatCaller,
    parts: &Parts,
    code: Option<String>,
) -> Result<ProtoJson<pb::GroupLink>, Error> {
    let command = links::GroupLinkCommand { group: group.clone(), by: caller.user.clone(), code };
    let repetition = Repetition::of(chat, caller, parts, &[])?;
    let command =
        repetition.command(ChatInvitationCommand::Once, ChatInvitationCommand::Link(command));

    let change = async {
        chat.shared.submit_for::<ChatInvitations>(caller.provenance(), &command).await?;
        link_of(chat, group, caller).await
    };
    repetition.respond(change).await
}

async fn link_of(
    chat: &Chat,
    group: GroupId,
    caller: &ChatCaller,
) -> Result<ProtoJson<pb::GroupLink>, Error> {
    let viewer = caller.user.clone();
    let now = chat.shared.log.log_time();
    let (link, maker) = read(chat, move |rows| {
        (links::of_group(rows, &group, viewer.as_ref(), now), links::maker(rows, &group))
    })
    .await?;
    let link = link?.map(|link| pb::GroupLink {
        code: link.code,
        expires_at: link.expires_at.0,
        maker: maker.map(|maker| maker.to_string()).unwrap_or_default(),
    });
    Ok(ProtoJson(link.unwrap_or_default()))
}

async fn group_of(chat: &Chat, reach: &Reach, code: String) -> Result<GroupId, Error> {
    if code.is_empty() {
        return Err(Error::field("code", "this is missing or empty"));
    }

    let now = chat.shared.log.log_time();
    let group = read(chat, move |rows| links::group_of(rows, &code, now)).await?;
    let group = group.filter(|group| reach.includes(group.as_str()));
    let message = "the invitation link is wrong, has expired or was replaced";
    group.ok_or_else(|| NodeError::new(ErrorCode::NotFound, message).into())
}

async fn describe(
    chat: &Chat,
    group: GroupId,
    user: UserId,
) -> Result<ProtoJson<pb::GroupInvitation>, Error> {
    let invitation = chat.shared.log.read(move |rows| {
        let rows = ChatRows(rows);
        let info = rows.group(&group)?.info;
        let conversation = ConversationId::Group(group.clone());
        Some(pb::GroupInvitation {
            group: group.to_string(),
            name: info.name,
            about: info.about,
            members: rows.head(&conversation)?.members,
            member: rows.member(&conversation, &user).is_some(),
        })
    });
    invitation.await?.map(ProtoJson).ok_or(Error::NotFound)
}
