//! Reports of messages and users: users add them, and moderators work through the queue.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
    rest::Decision,
};
use im_core::{links::Links, requests, wire::pb};
use platform_http::protojson::ProtoJson;
use prost::Message as _;
use proto::{
    error::ErrorCode,
    id::ApplicationName,
    im::{Sequence, UserId},
    store::View,
};
use state_chat::{
    files::Address,
    model::{
        Body, Content,
        limit::PAGE_MAX,
        message::{Edit, RemovalReason},
    },
    reports::{
        self, Complaint, Reason, Report, ReportCommand, Reports, Scope, Subject, UserComplaint,
    },
    to_wire,
};

use super::{
    ChatCaller,
    decision::{Decided, decided},
    read,
    repetition::Repetition,
};
use crate::Chat;

/// A page ends early once its reports have this many bytes, since one may have 51 forms.
const PAGE_BYTES_MAX: usize = 2 << 20;

const REPORT: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/reports",
    ChatCaller::USER_IN_HANDLER,
    "Reports another user, or their message, to the moderators.",
)
.names_in_handler()
.query(&["as"])
.idempotency_key()
.errors(&[
    ErrorCode::MessageNotFound,
    ErrorCode::AccountNotFound,
    ErrorCode::Oneself,
    ErrorCode::FieldLength,
    ErrorCode::TooMany,
]);
const LIST: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/reports",
    ChatCaller::BACKEND,
    "Lists the reports that wait, the oldest first.",
)
.names_in_handler()
.query(&["after"]);
const GET: Endpoint<ChatCaller> =
    Endpoint::get("/v1/reports/{id}", ChatCaller::BACKEND, "Returns a report that waits.")
        .names_in_handler()
        .errors(&[ErrorCode::NotFound]);
const REVIEW: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/reports/{id}/review",
    ChatCaller::BACKEND,
    "Closes a report, and deletes its message or all of the user's if asked to.",
)
.names_in_handler()
.idempotency_key()
.errors(&[ErrorCode::NotFound]);

pub(super) fn endpoints() -> Endpoints<Chat> {
    Endpoints::default()
        .serve(REPORT, report)
        .serve(LIST, list)
        .serve(GET, get)
        .serve(REVIEW, review)
}

async fn report(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::MessageReportSpec>>,
) -> Result<ProtoJson<pb::Done>, Error> {
    let spec: pb::MessageReportSpec = request.body()?;
    let command = read_complaint(&request.caller, spec)?;

    let repetition = Repetition::of_json(&chat, &request.caller, &request.parts, &request.fields)?;
    let submitted = submit(&chat, &repetition, command).await;
    if matches!(&submitted, Err(Error::Refused(error)) if error.code == ErrorCode::TooMany) {
        metrics::counter!("stoa_im_reports_refused_total").increment(1);
    }
    submitted
}

pub(super) async fn submit(
    chat: &Chat,
    repetition: &Repetition<'_>,
    command: ReportCommand,
) -> Result<ProtoJson<pb::Done>, Error> {
    let command = repetition.command(ReportCommand::Once, command);
    let change =
        async { chat.shared.submit::<Reports>(&command).await.map(|()| ProtoJson(pb::Done {})) };
    repetition.respond(change).await
}

fn read_complaint(
    caller: &ChatCaller,
    spec: pb::MessageReportSpec,
) -> Result<ReportCommand, Error> {
    let reporter = caller.acting_user()?;
    let pb::MessageReportSpec { conversation, seq, reason, comment, user } = spec;
    let reason = match pb::ReportReason::try_from(reason) {
        Ok(pb::ReportReason::Other) => Reason::Other,
        Ok(pb::ReportReason::Spam) => Reason::Spam,
        Ok(pb::ReportReason::Abuse) => Reason::Abuse,
        Ok(pb::ReportReason::Illegal) => Reason::Illegal,
        Err(_) => return Err(Error::field("reason", "this is not known")),
    };
    if user.is_empty() {
        let conversation = requests::conversation(&caller.reach, &conversation)?;
        let seq = Sequence(seq);
        return Ok(ReportCommand::Report(Complaint {
            reporter,
            conversation,
            seq,
            reason,
            comment,
        }));
    }

    if !conversation.is_empty() || seq != 0 {
        return Err(Error::field("user", "a report names a user or a message, not both"));
    }
    let accused = requests::user(&caller.reach, "user", &user)?;
    Ok(ReportCommand::ReportUser(UserComplaint { reporter, accused, reason, comment }))
}

async fn list(
    State(chat): State<Chat>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::MessageReports>, Error> {
    let after = request.query()?.get("after").map_or(Ok(0), |id| parse_id("after", id))?;
    let links = request.caller.links(&chat).for_reports();
    let (waiting, reports) = match request.caller.reach.application() {
        Some(application) => queue_of(&chat, application, after).await?,
        None => {
            read(&chat, move |rows| {
                (reports::waiting(rows), reports::page(rows, after, PAGE_MAX + 1))
            })
            .await?
        }
    };
    let page = chat.shared.log.read(move |rows| read_page(rows, &links, reports)).await?;
    Ok(ProtoJson(pb::MessageReports { waiting, ..page }))
}

/// How many reports of an application wait, and a page and one of them. The queue is ordered by
/// age alone, so it is read whole, in parts between which commands go on.
async fn queue_of(
    chat: &Chat,
    application: &ApplicationName,
    after: u64,
) -> Result<(u32, Vec<Report>), Error> {
    let mut waiting = 0;
    let mut page = Vec::new();
    let mut position = 0;
    loop {
        let part =
            chat.shared.log.read(move |rows| reports::page(rows, position, PAGE_MAX)).await?;
        let Some(last) = part.last() else { return Ok((waiting, page)) };
        position = last.id;

        for report in part.into_iter().filter(|report| application.owns(report.accused.as_str())) {
            waiting += 1;
            if report.id > after && page.len() <= PAGE_MAX {
                page.push(report);
            }
        }
    }
}

/// Refuses an application a report that is not among its own, whether that exists or not.
async fn require_own(chat: &Chat, caller: &ChatCaller, id: u64) -> Result<(), Error> {
    let Some(application) = caller.reach.application() else { return Ok(()) };
    match read(chat, move |rows| reports::existing(rows, id)).await? {
        Ok(report) if application.owns(report.accused.as_str()) => Ok(()),
        Ok(_) | Err(_) => Err(Error::NotFound),
    }
}

pub(super) fn read_page(
    rows: &dyn View,
    links: &Links,
    reports: Vec<Report>,
) -> pb::MessageReports {
    let mut page = pb::MessageReports::default();
    let mut bytes = 0;
    for report in reports {
        let is_full = page.reports.len() == PAGE_MAX || bytes >= PAGE_BYTES_MAX;
        if let Some(last) = page.reports.last().filter(|_| is_full) {
            page.next = last.id.to_string();
            break;
        }

        let report = to_wire(rows, links, report);
        bytes += report.encoded_len();
        page.reports.push(report);
    }
    page
}

async fn get(
    State(chat): State<Chat>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::MessageReport>, Error> {
    let id = parse_id("id", &id)?;
    require_own(&chat, &request.caller, id).await?;
    let links = request.caller.links(&chat).for_reports();
    let report = read(&chat, move |rows| {
        reports::existing(rows, id).map(|report| to_wire(rows, &links, report))
    });
    Ok(ProtoJson(report.await??))
}

async fn review(
    State(chat): State<Chat>,
    PathParameters(id): PathParameters<String>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::MessageReportReview>>,
) -> Result<Decided, Error> {
    let (verdict, decision) = read_review(request.body()?)?;
    let id = parse_id("id", &id)?;
    let command = match verdict {
        Verdict::Close { deletes_message } => ReportCommand::Review { id, deletes_message },
        Verdict::RemoveMessages(scope) => ReportCommand::RemoveMessages { id, scope },
    };

    let repetition = Repetition::of_json(&chat, &request.caller, &request.parts, &request.fields)?;
    if repetition.first_response()?.is_none() {
        require_own(&chat, &request.caller, id).await?;
    }
    submit(&chat, &repetition, command).await?;
    Ok(decided(decision))
}

/// What the body of a review asks for.
pub(super) enum Verdict {
    Close { deletes_message: bool },
    RemoveMessages(Scope),
}

/// The verdict, and how the audit log puts it.
pub(super) fn read_review(review: pb::MessageReportReview) -> Result<(Verdict, Decision), Error> {
    let scope = match pb::ReportRemoval::try_from(review.remove_messages) {
        Ok(pb::ReportRemoval::None) => None,
        Ok(pb::ReportRemoval::Group) => Some((Scope::Group, "group")),
        Ok(pb::ReportRemoval::Everywhere) => Some((Scope::Everywhere, "everywhere")),
        Err(_) => return Err(Error::field("removeMessages", "this is not known")),
    };

    let (verdict, decision) = match (scope, review.delete_message) {
        (None, None) => return Err(Error::field("deleteMessage", "this is missing")),
        (Some(_), Some(false)) => {
            return Err(Error::field("deleteMessage", "removeMessages deletes this one too"));
        }
        (None, Some(deletes_message)) => {
            (Verdict::Close { deletes_message }, ("deleteMessage", deletes_message.to_string()))
        }
        (Some((scope, name)), _) => {
            (Verdict::RemoveMessages(scope), ("removeMessages", name.to_owned()))
        }
    };
    Ok((verdict, Decision(vec![decision])))
}

pub(super) fn parse_id(field: &str, text: &str) -> Result<u64, Error> {
    text.parse().map_err(|_| Error::field(field, "this is not the id of a report"))
}

fn to_wire(rows: &dyn View, links: &Links, report: Report) -> pb::MessageReport {
    let Report { id, reporter, reason, comment, reported_at, accused, subject, files } = report;
    let reason = match reason {
        Reason::Other => pb::ReportReason::Other,
        Reason::Spam => pb::ReportReason::Spam,
        Reason::Abuse => pb::ReportReason::Abuse,
        Reason::Illegal => pb::ReportReason::Illegal,
    };
    let links = &links.while_reading(rows, &files);
    let files = files.into_iter().map(|id| (id.to_string(), links.sign(Address::original(id), "")));

    pb::MessageReport {
        id,
        reporter: reporter.to_string(),
        reported_at: reported_at.0,
        reason: reason.into(),
        comment,
        sender: accused.to_string(),
        files: files.collect(),
        ..subject_to_wire(rows, links, &accused, subject)
    }
}

/// The fields that show what was reported.
fn subject_to_wire(
    rows: &dyn View,
    links: &Links,
    accused: &UserId,
    subject: Subject,
) -> pb::MessageReport {
    let message = match subject {
        Subject::Message(message) => message,
        Subject::Profile(profile) => {
            let mut profile = to_wire::profile(accused.as_str(), &profile);
            links.add_to_avatar(&mut profile.avatar);
            return pb::MessageReport { profile: Some(profile), ..Default::default() };
        }
    };

    let linked = |content: &Content| {
        let mut content = to_wire::content(content);
        links.add_to_content(&mut content);
        Some(content)
    };
    let (content, gone) = match &message.body {
        Body::Content(content) => (linked(content), pb::GoneHow::Unspecified),
        Body::Gone { how: RemovalReason::Recalled, .. } => (None, pb::GoneHow::Recalled),
        Body::Gone { how: RemovalReason::Deleted, .. } => (None, pb::GoneHow::Deleted),
        Body::Gone { how: RemovalReason::Expired, .. } => (None, pb::GoneHow::Expired),
    };
    let edit = |edit: &Edit| pb::EditInfo { content: linked(&edit.content), until: edit.until.0 };
    pb::MessageReport {
        conversation: message.conversation.to_string(),
        seq: message.seq.0,
        sent_at: message.sent_at.0,
        content,
        gone: gone.into(),
        edits: reports::earlier_forms(rows, &message).iter().map(edit).collect(),
        data: message.data,
        ..Default::default()
    }
}
