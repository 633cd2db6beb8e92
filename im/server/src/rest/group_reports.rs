//! The reports of a group's messages, for its administrators.

use std::sync::Arc;

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::{requests, wire::pb};
use platform_http::protojson::ProtoJson;
use proto::error::ErrorCode;
use state_chat::{
    GroupModerator,
    model::limit::PAGE_MAX,
    reports::{self, GroupVerdict, ReportCommand, Scope},
};

use super::{
    ChatCaller,
    decision::{Decided, decided},
    read,
    repetition::Repetition,
    reports::{Verdict, parse_id, read_page, read_review, submit},
};
use crate::Chat;

/// Reports that are looked at in one read. No command is applied meanwhile.
const PART_REPORTS: usize = 256;

const LIST: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/groups/{group}/reports",
    ChatCaller::TOKEN.and_in_handler("imAdmin, or to own or administer the group"),
    "Lists the reports of messages in a group and its channels, the oldest first. Administrators \
     get those of messages that they can see, by senders below their rank, without the reporter.",
)
.names_in_path()
.query(&["after", "as"])
.errors(&[ErrorCode::GroupNotFound, ErrorCode::NotMember, ErrorCode::ChatNotPermitted]);
const REVIEW: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/groups/{group}/reports/{id}/review",
    ChatCaller::TOKEN.and_in_handler("imAdmin, or to own or administer the group"),
    "Takes a report out of a group's queue, and deletes its message or all of the user's in the \
     group if asked to. The operator keeps it if it is dismissed, or is of illegal content.",
)
.names_in_path()
.query(&["as"])
.idempotency_key()
.errors(&[
    ErrorCode::NotFound,
    ErrorCode::GroupNotFound,
    ErrorCode::NotMember,
    ErrorCode::ChatNotPermitted,
]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default().serve(LIST, list).serve(REVIEW, review)
}

async fn list(
    State(chat): State<Chat>,
    PathParameters(group): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::MessageReports>, Error> {
    let group = requests::group_id(&request.caller.reach, &group)?;
    let after = request.query()?.get("after").map_or(Ok(0), |id| parse_id("after", id))?;

    let actor = request.caller.actor();
    let now = chat.shared.log.log_time();
    let level = chat.shared.log.level();
    let moderator =
        read(&chat, move |rows| GroupModerator::verify(rows, now, level, &actor, &group));
    let moderator = Arc::new(moderator.await??);
    let ids = queue_of(&chat, &moderator).await?;
    let waiting = u32::try_from(ids.len()).unwrap_or(u32::MAX);

    // A file that was deleted since its report is withheld from a group's administrators too.
    let links = request.caller.links(&chat);
    let links = if moderator.is_backend() { links.for_reports() } else { links };
    let page = chat.shared.log.read(move |rows| {
        let later = ids.into_iter().filter(|id| *id > after);
        let reports = later.filter_map(|id| reports::existing(rows, id).ok());
        read_page(rows, &links, reports.take(PAGE_MAX + 1).collect())
    });
    let mut page = page.await?;

    // An administrator may be the reported user's friend.
    if !moderator.is_backend() {
        page.reports.iter_mut().for_each(|report| report.reporter.clear());
    }
    Ok(ProtoJson(pb::MessageReports { waiting, ..page }))
}

/// The ids of all reports that a moderator may review. They are at most as many as the operator's.
async fn queue_of(chat: &Chat, moderator: &Arc<GroupModerator>) -> Result<Vec<u64>, Error> {
    let mut ids = Vec::new();
    let mut next = Some(0);
    while let Some(after) = next {
        let moderator = Arc::clone(moderator);
        let part = chat
            .shared
            .log
            .read(move |rows| reports::group_queue_part(rows, &moderator, after, PART_REPORTS))
            .await?;
        ids.extend(part.ids);
        next = part.next;
    }
    Ok(ids)
}

async fn review(
    State(chat): State<Chat>,
    PathParameters((group, id)): PathParameters<(String, String)>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::MessageReportReview>>,
) -> Result<Decided, Error> {
    let group = requests::group_id(&request.caller.reach, &group)?;
    let id = parse_id("id", &id)?;
    let (verdict, decision) = read_review(request.body()?)?;
    let verdict = match verdict {
        Verdict::Close { deletes_message: false } => GroupVerdict::Dismiss,
        Verdict::Close { deletes_message: true } => GroupVerdict::DeleteMessage,
        Verdict::RemoveMessages(Scope::Group) => GroupVerdict::RemoveMessages,
        Verdict::RemoveMessages(Scope::Everywhere) => {
            let cause = "a group's review reaches only that group; use REPORT_REMOVAL_GROUP";
            return Err(Error::field("removeMessages", cause));
        }
    };

    let command =
        ReportCommand::ReviewInGroup { actor: request.caller.actor(), group, id, verdict };
    let repetition = Repetition::of_json(&chat, &request.caller, &request.parts, &request.fields)?;
    submit(&chat, &repetition, command).await?;
    Ok(decided(decision))
}
