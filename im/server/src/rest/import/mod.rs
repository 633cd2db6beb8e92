//! Bulk import from another system: friends, groups, members. Accounts are imported in
//! `rest::accounts`, messages in `history`.

mod dry_run;
mod groups;
mod history;
mod importer;
mod message_row;
mod rows;

use axum::extract::{Path, State};
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_core::{
    requests::{self, output::member_failed, time},
    wire::pb,
};
use platform_http::protojson::{ProtoJson, normalise::IgnoredKeys};
use proto::{
    error::ErrorCode,
    im::{NewMember, id::GroupId},
    level::Rule,
    time::LogTime,
};
use state_chat::{
    ChatRows,
    model::{
        command::{ChatAction, GroupAction, NewFriendship},
        event::ImportResult,
    },
};

use self::{groups::import_groups, rows::Row};
pub(super) use self::{
    importer::Importer,
    rows::{ImportBody, Rows},
};
use crate::{Chat, rest::ChatCaller};

const FRIENDS: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/friends/import",
    ChatCaller::BACKEND,
    "Imports up to 500 friendships, ignoring contact rules.",
)
.names_in_handler();
const GROUPS: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/groups/import",
    ChatCaller::BACKEND,
    "Imports groups and channels: up to 500 with their members. Posts no group notices.",
)
.names_in_handler();
const MEMBERS: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/groups/{group}/members/import",
    ChatCaller::BACKEND,
    "Imports up to 500 members. Posts no group notices.",
)
.names_in_handler()
.errors(&[ErrorCode::GroupNotFound]);
const MESSAGES: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/conversations/{conversation}/messages/import",
    ChatCaller::BACKEND,
    "Appends up to 500 messages with their original time and sender. They are neither unread nor \
     pushed.",
)
.names_in_handler()
.errors(&[ErrorCode::ConversationNotFound, ErrorCode::GroupNotFound]);
const DRY_RUN: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/import/dry-run",
    ChatCaller::BACKEND,
    "Returns the result that each row of an import would have, and changes nothing.",
)
.names_in_handler();

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(FRIENDS, friends)
        .serve(GROUPS, groups)
        .serve(MEMBERS, members)
        .serve(MESSAGES, messages)
        .serve(DRY_RUN, dry_run::dry_run)
}

/// Imports rows in batches, in order; an invalid row does not fail the others.
async fn import_rows<T>(
    importer: &mut Importer<'_>,
    Rows { rows, ignored }: Rows<T>,
    step: impl Fn(Vec<T>) -> ChatAction,
) -> Result<Vec<pb::ImportedRow>, Error> {
    let mut results = Vec::with_capacity(rows.len());
    let mut good = Vec::new();
    for row in rows {
        match row {
            Ok(row) => {
                good.push(row);
                results.push(None);
            }
            Err(error) => results.push(Some(refused(&error))),
        }
    }
    let outcomes = importer.in_batches(good, step).await?;
    let mut outcomes = outcomes.iter().map(outcome);
    let rows =
        results.into_iter().map(|results| results.or_else(|| outcomes.next()).unwrap_or_default());
    Ok(with_ignored(rows.collect(), &ignored))
}

/// Has the results also say what was ignored in rows that came in.
fn with_ignored(mut rows: Vec<pb::ImportedRow>, ignored: &[IgnoredKeys]) -> Vec<pb::ImportedRow> {
    for (row, ignored) in rows.iter_mut().zip(ignored) {
        if row.outcome == "created" {
            note(&mut row.message, ignored);
        }
    }
    rows
}

/// Adds what was ignored in a row to what is said of it.
pub(super) fn note(message: &mut String, passed: &IgnoredKeys) {
    if passed.first().is_some() {
        let gap = if message.is_empty() { "" } else { "; " };
        message.push_str(&format!("{gap}{passed}"));
    }
}

fn refused(error: &Error) -> pb::ImportedRow {
    let code = error.code();
    pb::ImportedRow {
        outcome: "refused".to_owned(),
        code: code.number().into(),
        name: code.name().to_owned(),
        message: error.to_string(),
        ..pb::ImportedRow::default()
    }
}

fn outcome(imported: &ImportResult) -> pb::ImportedRow {
    let done =
        |outcome: &str| pb::ImportedRow { outcome: outcome.to_owned(), ..Default::default() };
    match imported {
        ImportResult::Created => done("created"),
        ImportResult::Exists => done("exists"),
        ImportResult::Refused(reject) => refused(&Error::Rejected(reject.clone())),
        ImportResult::Placed { seq, known } => {
            pb::ImportedRow { seq: Some(seq.0), ..done(if *known { "exists" } else { "created" }) }
        }
        ImportResult::RefusedInPlace { seq, reject } => {
            pb::ImportedRow { kept_seq: Some(seq.0), ..refused(&Error::Rejected(reject.clone())) }
        }
        ImportResult::Without { failed } | ImportResult::ExistsWithout { failed } => {
            let is_new = matches!(imported, ImportResult::Without { .. });
            pb::ImportedRow {
                message: format!("{} of its members are not in it: see failed", failed.len()),
                failed: failed.iter().map(|(user, reject)| member_failed(user, reject)).collect(),
                ..done(if is_new { "created" } else { "exists" })
            }
        }
    }
}

async fn friends(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::FriendsImport>>,
) -> Result<ProtoJson<pb::Imported>, Error> {
    let mut importer = Importer::new(&chat, &request.caller);
    let mut body = ImportBody::read(request, &["friends"])?;
    let rows = import_friends(&mut importer, &mut body).await?;
    Ok(ProtoJson(pb::Imported { rows }))
}

async fn import_friends(
    importer: &mut Importer<'_>,
    body: &mut ImportBody,
) -> Result<Vec<pb::ImportedRow>, Error> {
    let now = importer.chat.shared.clock.now();
    let rows = body.take("friends")?.map(|row| friendship(row, now));
    import_rows(importer, rows, |friends| ChatAction::ImportFriends { friends }).await
}

fn friendship(one: pb::FriendshipImport, now: LogTime) -> Row<NewFriendship> {
    Ok(NewFriendship {
        user: requests::unchecked_id("user", &one.user)?,
        peer: requests::unchecked_id("peer", &one.peer)?,
        remark: one.remark,
        peer_remark: one.peer_remark,
        source: one.source,
        since: time::past("since", one.since, now)?,
    })
}

async fn groups(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::GroupsImport>>,
) -> Result<ProtoJson<pb::Imported>, Error> {
    let mut importer = Importer::new(&chat, &request.caller);
    let mut body = ImportBody::read(request, &["groups"])?;
    let rows = import_groups(&mut importer, &mut body).await?;
    Ok(ProtoJson(pb::Imported { rows }))
}

async fn members(
    State(chat): State<Chat>,
    Path(group): Path<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::MembersImport>>,
) -> Result<ProtoJson<pb::Imported>, Error> {
    let mut importer = Importer::new(&chat, &request.caller);
    let mut body = ImportBody::read(request, &["members"])?;
    let group = requests::group_id(&importer.reach, &group)?;
    let rows = import_members(&mut importer, &group, &mut body).await?;
    Ok(ProtoJson(pb::Imported { rows }))
}

async fn import_members(
    importer: &mut Importer<'_>,
    group: &GroupId,
    body: &mut ImportBody,
) -> Result<Vec<pb::ImportedRow>, Error> {
    let now = importer.chat.shared.clock.now();
    let log = &importer.chat.shared.log;
    let id = group.clone();
    let rules = log.read(move |rows| ChatRows(rows).group(&id).map(|group| group.rules)).await?;
    let has_closed_history = rules.is_some_and(|rules| !rules.open_history);

    let rows = body.take("members")?.map(|row: pb::MemberImport| {
        // At a lower level the member would see the earlier messages too, and for good.
        if has_closed_history && row.joined_at > 0 {
            log.require_rule_for("joinedAt", Rule::HistoryFromJoinedAt)?;
        }
        member(row, now)
    });
    let step = |members| ChatAction::Group {
        group: group.clone(),
        action: GroupAction::Import { members },
    };
    import_rows(importer, rows, step).await
}

fn member(one: pb::MemberImport, now: LogTime) -> Row<NewMember> {
    let role = requests::read_role(one.role());
    Ok(NewMember {
        user: requests::unchecked_id("user", &one.user)?,
        role,
        card: one.card,
        joined_at: time::past("joinedAt", one.joined_at, now)?,
        muted_until: time::timestamp("mutedUntil", one.muted_until)?,
    })
}

async fn messages(
    State(chat): State<Chat>,
    Path(conversation): Path<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::MessagesImport>>,
) -> Result<ProtoJson<pb::Imported>, Error> {
    let mut importer = Importer::new(&chat, &request.caller);
    let mut body = ImportBody::read(request, &["messages"])?;
    let conversation = requests::conversation(&importer.reach, &conversation)?;
    let rows = history::import_messages(&mut importer, &conversation, &mut body).await?;
    Ok(ProtoJson(pb::Imported { rows }))
}
