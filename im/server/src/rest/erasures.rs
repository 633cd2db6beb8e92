//! Deleting an account, erasing its person, and removing all that a user wrote.

use std::collections::BTreeSet;

use axum::{Extension, extract::State};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Content, Endpoint, Endpoints, PathParameters, Reply},
    json::{is_typo, quoted},
    rest::{Decision, pairs, query_of},
};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    im::{GroupId, UserId},
    store::View,
    time::LogTime,
};
use state_chat::{
    erasures::{self, Erasure, ErasureCommand, Erasures, Output, Removal},
    model::{self, ChatAction, command::AccountAction},
};

use super::{ChatCaller, accounts::page_of, repetition::Repetition};
use crate::Chat;

const DELETE_ACCOUNT: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/accounts/{user}",
    ChatCaller::TOKEN.and_in_handler("imAdmin for another user's account"),
    "Deletes an account: one's own, or any by back ends. Its id is never reused, and its messages \
     stay. With `erase=true` the request also erases the person's data, even of an account that is \
     deleted. Only a response with `erasure` means that an erasure has begun.",
)
.names_in_path()
.query(&["erase"])
.errors(&[ErrorCode::AccountNotFound, ErrorCode::ChatNotPermitted])
// This schema names the response's type in generated clients.
.returns(Content::Message(<pb::Done as pb::Json>::NAME));
const LIST: Endpoint<ChatCaller> =
    Endpoint::get("/v1/erasures", ChatCaller::BACKEND, "Lists the erasures of people, by user.")
        .names_in_handler()
        .query(&["after", "limit"]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/erasures/{user}",
    ChatCaller::BACKEND,
    "Returns how far the erasure of a person is.",
)
.names_in_path()
.errors(&[ErrorCode::NotFound]);
const REMOVE_EVERYWHERE: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/accounts/{user}/messages",
    ChatCaller::BACKEND,
    "Begins to remove all that a user has written so far. The account stays.",
)
.names_in_path()
.idempotency_key()
.errors(&[ErrorCode::AccountNotFound, ErrorCode::TooMany]);
const REMOVE_IN_GROUP: Endpoint<ChatCaller> = Endpoint::delete(
    "/v1/groups/{group}/members/{user}/messages",
    ChatCaller::TOKEN.and_in_handler("imAdmin, or to own or administer the group"),
    "Begins to remove all that a user has written in a group so far.",
)
.names_in_path()
.query(&["as"])
.idempotency_key()
.errors(&[ErrorCode::AccountNotFound, ErrorCode::TooMany]);
const LIST_REMOVALS: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/message-removals",
    ChatCaller::TOKEN.and_in_handler("imAdmin, or to own or administer the group"),
    "Lists the removals that are under way in a group, or without one those for everywhere.",
)
.names_in_handler()
.query(&["group", "after", "limit", "as"]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(DELETE_ACCOUNT, delete_account)
        .serve(LIST, list)
        .serve(SHOW, show)
        .serve(REMOVE_EVERYWHERE, remove_everywhere)
        .serve(REMOVE_IN_GROUP, remove_in_group)
        .serve(LIST_REMOVALS, list_removals)
}

async fn delete_account(
    State(chat): State<Chat>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<Reply<ProtoJson<pb::AccountDeletion>>, Error> {
    let actor = request.caller.actor();
    let user = requests::user(&request.caller.reach, "user", &user)?;
    // The state machine refuses other users, but leaves a back end its rights over all accounts.
    if request.caller.is_backend() {
        request.caller.check_may_manage(&user)?;
    }
    let erase = value_of_erase(request.parts.uri.query())?;
    // As elsewhere, unknown fields are ignored, unless the request may mean an erasure.
    if let Some(name) = request.fields.keys().find(|name| erase.is_some() || is_typo(name, "erase"))
    {
        let cause = "a deletion takes no fields; its only option is erase, in the query";
        return Err(Error::field(&quoted(name), cause));
    }

    if erase != Some(true) {
        let action = ChatAction::Account { user, action: AccountAction::Delete };
        chat.change(model::ChatCommand { actor, action }).await?;
        return Ok(Reply::new(ProtoJson(pb::AccountDeletion::default())));
    }

    let output = chat.shared.submit::<Erasures>(&ErasureCommand::Erase { actor, user }).await?;
    let Output::Erasure(erasure) = output else { return Err(Error::Internal) };
    let members = chat.shared.log.members();
    let erasure = chat.shared.log.read(move |rows| erasure_to_wire(rows, &erasure, &members));

    let decision = Extension(Decision(vec![("erase", true.to_string())]));
    Ok(Reply::new(ProtoJson(pb::AccountDeletion { erasure: Some(erasure.await?) })).with(decision))
}

fn value_of_erase(query: Option<&str>) -> Result<Option<bool>, Error> {
    // As elsewhere, unknown parameters are ignored, unless the request may mean an erasure.
    if query_of(query, &["erase"])?.is_empty() {
        return Ok(None);
    }

    let given = only_known(query, &["erase"])?;
    let values: Vec<&str> = given.iter().map(|(_, value)| value.as_str()).collect();
    match values.as_slice() {
        ["false"] => Ok(Some(false)),
        ["true"] => Ok(Some(true)),
        _ => Err(Error::field("erase", "this must be true or false, once")),
    }
}

/// Other routes ignore parameters that they do not know. Here the caller would then believe that
/// more was deleted than it was, or less.
fn only_known(query: Option<&str>, known: &[&str]) -> Result<Vec<(String, String)>, Error> {
    let mut given = pairs(query)?;
    given.retain(|(name, _)| !matches!(name.as_str(), "as" | "access_token"));

    let Some((name, _)) = given.iter().find(|(name, _)| !known.contains(&name.as_str())) else {
        return Ok(given);
    };
    let others = known.iter().copied().chain(["as"]).collect::<Vec<_>>().join(" and ");
    Err(Error::field(&quoted(name), format!("there is no such parameter beside {others}")))
}

async fn list(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Erasures>, Error> {
    let page = page_of(request.parts.uri.query(), |text| requests::unchecked_id("after", text))?;
    let members = chat.shared.log.members();

    let prefix = request.caller.reach.prefix();
    let erasures = chat.shared.log.read(move |rows| {
        let mut erasures = erasures::page(rows, &prefix, page.after.as_ref(), page.limit + 1);
        let next = cut_page(&mut erasures, page.limit, |erasure| &erasure.user);
        let erasures = erasures.iter().map(|erasure| erasure_to_wire(rows, erasure, &members));
        pb::Erasures { erasures: erasures.collect(), next }
    });
    Ok(ProtoJson(erasures.await?))
}

async fn show(
    State(chat): State<Chat>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::Erasure>, Error> {
    let user = requests::user(&request.caller.reach, "user", &user)?;
    let missing = NodeError::new(ErrorCode::NotFound, format!("{user} has no erasure"));
    let members = chat.shared.log.members();

    let erasure = chat.shared.log.read(move |rows| {
        erasures::of_user(rows, &user).map(|erasure| erasure_to_wire(rows, &erasure, &members))
    });
    Ok(ProtoJson(erasure.await?.ok_or(missing)?))
}

async fn remove_everywhere(
    State(chat): State<Chat>,
    PathParameters(user): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::MessageRemoval>, Error> {
    remove(&chat, &request, &user, None).await
}

async fn remove_in_group(
    State(chat): State<Chat>,
    PathParameters((group, user)): PathParameters<(String, String)>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::MessageRemoval>, Error> {
    let group = requests::group_id(&request.caller.reach, &group)?;
    remove(&chat, &request, &user, Some(group)).await
}

async fn remove(
    chat: &Chat,
    request: &ApiRequest<ChatCaller>,
    user: &str,
    group: Option<GroupId>,
) -> Result<ProtoJson<pb::MessageRemoval>, Error> {
    only_known(request.parts.uri.query(), &[])?;
    if let Some(name) = request.fields.keys().next() {
        return Err(Error::field(&quoted(name), "a removal takes no fields"));
    }
    let user = requests::user(&request.caller.reach, "user", user)?;
    let command = ErasureCommand::RemoveMessages { actor: request.caller.actor(), user, group };

    let repetition = Repetition::of_json(chat, &request.caller, &request.parts, &request.fields)?;
    let command = repetition.command(ErasureCommand::Once, command);
    repetition.respond(submit_removal(chat, &command)).await
}

async fn submit_removal(
    chat: &Chat,
    command: &ErasureCommand,
) -> Result<ProtoJson<pb::MessageRemoval>, Error> {
    let submitted = chat.shared.submit::<Erasures>(command).await;
    if matches!(&submitted, Err(Error::Refused(error)) if error.code == ErrorCode::TooMany) {
        metrics::counter!("stoa_im_removals_refused_total").increment(1);
    }
    let Output::Removal(removal) = submitted? else { return Err(Error::Internal) };
    Ok(ProtoJson(removal_to_wire(&removal)))
}

async fn list_removals(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::MessageRemovals>, Error> {
    let query = request.query()?;
    let reach = &request.caller.reach;
    let group = query.get("group").map(|group| requests::group_id(reach, group)).transpose()?;
    let page = page_of(request.parts.uri.query(), |text| requests::unchecked_id("after", text))?;
    check_moderates(&chat, &request.caller, group.clone()).await?;

    let limit = page.limit;
    // Few removals are under way at once, so those of an application are picked from all.
    let most = if reach.application().is_some() { usize::MAX } else { limit + 1 };
    let read = chat
        .shared
        .log
        .read(move |rows| erasures::removals(rows, group.as_ref(), page.after.as_ref(), most));
    let mut removals = read.await?;
    removals.retain(|removal| reach.includes(removal.user.as_str()));
    let next = cut_page(&mut removals, limit, |removal| &removal.user);
    Ok(ProtoJson(pb::MessageRemovals {
        removals: removals.iter().map(removal_to_wire).collect(),
        next,
    }))
}

/// Who may remove their own messages may remove those of somebody.
async fn check_moderates(
    chat: &Chat,
    caller: &ChatCaller,
    group: Option<GroupId>,
) -> Result<(), Error> {
    let Some(user) = caller.user.clone().filter(|_| group.is_some()) else {
        return caller.backend_only();
    };

    let log = &chat.shared.log;
    let (actor, at, level) = (caller.actor(), log.log_time(), log.level());
    let checked = log.read(move |rows| {
        state_chat::check_may_remove_traces(rows, at, level, &actor, &user, group.as_ref())
    });
    Ok(checked.await?.map_err(NodeError::from)?)
}

/// Leaves `limit` rows, and returns the parameter `after` for the others.
fn cut_page<T>(rows: &mut Vec<T>, limit: usize, user_of: impl Fn(&T) -> &UserId) -> String {
    let has_more = rows.len() > limit;
    rows.truncate(limit);
    rows.last().filter(|_| has_more).map(|last| user_of(last).to_string()).unwrap_or_default()
}

fn erasure_to_wire(rows: &dyn View, erasure: &Erasure, members: &BTreeSet<NodeId>) -> pb::Erasure {
    let milliseconds = |at: Option<LogTime>| at.unwrap_or_default().0;
    let awaited = erasures::nodes_awaited(rows, erasure, members);
    pb::Erasure {
        user: erasure.user.to_string(),
        state: erasure.state_name().to_owned(),
        requested_at: erasure.requested_at.0,
        erased_at: milliseconds(erasure.erased_at),
        purged_at: milliseconds(erasure.purged_at),
        waits_for: awaited.into_iter().map(|node| node.0.into()).collect(),
    }
}

fn removal_to_wire(removal: &Removal) -> pb::MessageRemoval {
    pb::MessageRemoval {
        user: removal.user.to_string(),
        group: removal.group.as_ref().map(ToString::to_string).unwrap_or_default(),
        requested_at: removal.requested_at.0,
    }
}
