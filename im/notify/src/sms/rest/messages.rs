//! Sending, listing and cancelling messages.

use std::{sync::Arc, time::Duration};

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::{requests::time::timestamp, wire::pb};
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use proto::{
    error::{ErrorCode, NodeError},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_chat::sms::{
    Attempt, Category, Digest, Kind, Message, MessageId, Output, SmsCommand, Status, calls,
    messages,
    queue::{BATCH_MAX, Batch},
};

use super::{
    Answer, check_length, counted, limit, name, named, number, number_in, parameter, read_channel,
    read_language, write_channel,
};
use crate::sms::{
    Sms,
    draft::Draft,
    number::PhoneNumber,
    setup::{DEV_CARRIER, Setup},
    stored_number,
    voice::{Addressed, CodeRecipient},
};

const SCHEDULED_AHEAD_MAX: Duration = Duration::from_hours(7 * 24);
const REFERENCE_BYTES_MAX: usize = 128;
/// Most rows that one request with a filter looks at.
const SCANNED_MAX: usize = 2_000;

const ALL: &str = "/v1/sms/messages";
const ONE: &str = "/v1/sms/messages/{id}";

const SEND: Endpoint<ChatCaller> = Endpoint::post(
    ALL,
    ChatCaller::BACKEND,
    "Sends an approved template to up to 200 numbers, now or later.",
)
.idempotency_key()
.errors(&[
    ErrorCode::SmsNotConfigured,
    ErrorCode::SmsTemplateUnapproved,
    ErrorCode::SmsSignatureUnapproved,
    ErrorCode::SmsOptedOut,
    ErrorCode::SmsRateLimited,
    ErrorCode::SmsBudgetSpent,
    ErrorCode::KeyReused,
]);
const LIST: Endpoint<ChatCaller> =
    Endpoint::get(ALL, ChatCaller::BACKEND, "Lists messages, newest first.")
        .query(&["after", "channel", "limit", "status", "to"])
        .errors(&[ErrorCode::SmsNotConfigured]);
const SHOW: Endpoint<ChatCaller> = Endpoint::get(ONE, ChatCaller::BACKEND, "Shows a message.")
    .errors(&[ErrorCode::SmsNotConfigured, ErrorCode::NotFound]);
const CANCEL: Endpoint<ChatCaller> =
    Endpoint::delete(ONE, ChatCaller::BACKEND, "Cancels a message that is waiting or scheduled.")
        .errors(&[ErrorCode::SmsNotConfigured, ErrorCode::NotFound, ErrorCode::TooLate]);
const TEST: Endpoint<ChatCaller> = Endpoint::post(
    "/v1/sms/test",
    ChatCaller::BACKEND,
    "Sends a text without a template to one number.",
)
.errors(&[
    ErrorCode::SmsNotConfigured,
    ErrorCode::SmsOptedOut,
    ErrorCode::SmsRateLimited,
    ErrorCode::SmsBudgetSpent,
]);

pub(super) fn endpoints() -> Endpoints<Sms> {
    Endpoints::default()
        .serve(SEND, send)
        .serve(LIST, list)
        .serve(SHOW, show)
        .serve(CANCEL, cancel)
        .serve(TEST, test)
}

/// The statuses that a list can be filtered by.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum StatusFilter {
    Scheduled,
    Waiting,
    Claimed,
    Accepted,
    Unconfirmed,
    Delivered,
    Failed,
}

async fn send(
    State(sms): State<Sms>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::SmsSend>>,
) -> Answer<pb::SmsSent> {
    let (setup, asked): (_, pb::SmsSend) = (sms.setup()?, request.body()?);
    let json = serde_json::to_vec(&asked).map_err(|_| Error::Internal)?;
    let digest = |bytes: &[u8]| setup.keys.digest("sms request", &[bytes]);
    let key =
        request.caller.idempotency_key(&request.parts)?.map(|key| (digest(&key), digest(&json)));
    let draft = draft(&sms, &asked).await?;
    let fallback = fallback(&sms, &setup, &asked, &draft).await?;
    let results = queue(&sms, &setup, &draft, fallback.as_ref(), &asked.to, key).await?;
    let result = |result: Result<MessageId, NodeError>| match result {
        Ok(id) => pb::SmsResult { id: id.to_string(), ..Default::default() },
        Err(NodeError { code, message, .. }) => {
            pb::SmsResult { id: String::new(), code: code.number().into(), message }
        }
    };
    Ok(ProtoJson(pb::SmsSent { results: results.into_iter().map(result).collect() }))
}

async fn draft(sms: &Sms, asked: &pb::SmsSend) -> Result<Draft, Error> {
    match asked.to.len() {
        0 => return Err(Error::field("to", "this is missing or empty")),
        1..=BATCH_MAX => {}
        _ => return Err(Error::TooMany { what: "numbers of one request", limit: BATCH_MAX }),
    }
    if asked.template.is_empty() {
        return Err(Error::field("template", "this is missing or empty"));
    }
    check_length("reference", &asked.reference, REFERENCE_BYTES_MAX)?;
    let (now, at) = (sms.context.log.now(), timestamp("at", asked.at)?);
    if at > now + SCHEDULED_AHEAD_MAX {
        return Err(Error::field("at", "this is more than 7 days ahead"));
    }
    let channel = read_channel(&asked.channel)?;

    let mut draft = of_template(sms, asked, &asked.template).await?;
    if channel.is_some_and(|channel| channel != draft.category.channel) {
        let cause = format!("the template is for the channel {}", name(draft.category.channel));
        return Err(Error::field("channel", cause));
    }
    draft.send_at = Some(at).filter(|at| *at > now);
    Ok(draft)
}

/// The call that is to stand by for a code.
async fn fallback(
    sms: &Sms,
    setup: &Setup,
    asked: &pb::SmsSend,
    draft: &Draft,
) -> Result<Option<Draft>, Error> {
    if asked.fallback_template.is_empty() {
        return Ok(None);
    }
    if !setup.can_call() {
        return Err(NodeError::new(ErrorCode::SmsNotConfigured, "no carrier makes calls").into());
    }

    let mut call = of_template(sms, asked, &asked.fallback_template).await?;
    if draft.category != Category::sms(Kind::Code) || call.category != Category::voice(Kind::Code) {
        let cause = "only a code by SMS falls back, and only to a code of the channel voice";
        return Err(Error::field("fallbackTemplate", cause));
    }
    call.send_at = draft.send_at;
    Ok(Some(call))
}

async fn of_template(sms: &Sms, asked: &pb::SmsSend, template: &str) -> Result<Draft, Error> {
    let template = template.to_owned();
    let signature = asked.signature.clone();
    let parameters = asked.parameters.clone();

    let read = sms.read(move |rows| Draft::of_template(rows, &template, &signature, parameters));
    let mut draft = read.await??;
    draft.reference.clone_from(&asked.reference);
    Ok(draft)
}

/// The message for one number.
fn address(
    setup: &Setup,
    draft: &Draft,
    fallback: Option<&Draft>,
    number: &PhoneNumber,
    now: LogTime,
) -> Result<Addressed, NodeError> {
    let recipient = CodeRecipient { setup, number, network: None, now };
    match fallback {
        Some(call) => recipient.by_best(draft, call),
        None if draft.category == Category::voice(Kind::Code) => recipient.by_call(draft),
        None => Ok((draft.address(setup, number, now)?, None)),
    }
}

/// Queues a draft for each number. Fails if none is accepted.
async fn queue(
    sms: &Sms,
    setup: &Arc<Setup>,
    draft: &Draft,
    fallback: Option<&Draft>,
    numbers: &[String],
    key: Option<(Digest, Digest)>,
) -> Result<Vec<Result<MessageId, NodeError>>, Error> {
    let recipients = recipients(sms, setup, numbers).await?;
    let log = &sms.context.log;
    let now = log.now();
    let mut messages = Vec::new();
    let mut calls = Vec::new();
    let prepare = |to: Result<PhoneNumber, NodeError>| {
        let (mut message, call) = address(setup, draft, fallback, &to?, now)?;
        message.send_at = message.send_at.map(|at| log.log_time_at(at));
        messages.push(message);
        calls.push(call);
        Ok(())
    };
    let prepared: Vec<Result<(), NodeError>> = recipients.into_iter().map(prepare).collect();
    let (repeat_after, code_windows) = (setup.repeat_after, setup.codes.number_windows.clone());
    let mut queued = Vec::new().into_iter();
    if !messages.is_empty() {
        let batch = Batch { key, messages, repeat_after, code_windows };
        let has_calls = calls.iter().any(Option::is_some);
        let command = if has_calls {
            SmsCommand::SendWithCalls(batch, calls)
        } else {
            SmsCommand::Send(batch)
        };
        let Output::Queued(results) = sms.submit(&command).await? else {
            return Err(Error::Internal);
        };
        queued = results.into_iter();
    }
    let mut next = || Ok(queued.next().ok_or(ErrorCode::KeyReused)??);
    let results: Vec<_> = prepared.into_iter().map(|it| it.and_then(|()| next())).collect();
    let refusals: Vec<Error> =
        results.iter().cloned().filter_map(Result::err).map(counted).collect();
    let is_all_refused = refusals.len() == results.len();
    refusals.into_iter().next().filter(|_| is_all_refused).map_or(Ok(results), Err)
}

/// Reads numbers, each in the spelling of its opt-out if it has one.
async fn recipients(
    sms: &Sms,
    setup: &Arc<Setup>,
    texts: &[String],
) -> Result<Vec<Result<PhoneNumber, NodeError>>, Error> {
    let typed: Vec<_> = texts.iter().map(|text| number(setup, "to", text)).collect();
    let reader = Arc::clone(setup);
    let read = sms.context.log.read(move |rows| {
        let respell = |number| stored_number::of_opt_out(rows, &reader.keys, number);
        typed.into_iter().map(|number| number.map(respell)).collect::<Vec<_>>()
    });
    Ok(read.await?)
}

async fn test(
    State(sms): State<Sms>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::SmsTest>>,
) -> Answer<pb::SmsMessage> {
    let (setup, pb::SmsTest { to, text, carrier, channel, language }) =
        (sms.setup()?, request.body()?);
    let route = setup.routes.iter().find(|route| route.carrier == carrier);
    if !carrier.is_empty() && route.is_none() {
        return Err(Error::field("carrier", "no carrier has this name"));
    }
    let channel =
        read_channel(&channel)?.or_else(|| route.map(|route| route.channel)).unwrap_or_default();

    let text = if text.is_empty() { "This is a test of Stoa.".to_owned() } else { text };
    let mut draft = Draft::plain(Category { kind: Kind::Notice, channel }, text);
    draft.language = read_language(channel, &language)?;
    draft.carrier = Some(carrier).filter(|carrier| !carrier.is_empty());
    let id =
        queue(&sms, &setup, &draft, None, &[to], None).await?.pop().ok_or(Error::Internal)??;
    get(&sms, &setup, id).await
}

async fn show(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Answer<pb::SmsMessage> {
    get(&sms, &sms.setup()?, id.parse().map_err(|()| Error::NotFound)?).await
}

async fn cancel(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Answer<pb::SmsMessage> {
    let (setup, id) = (sms.setup()?, id.parse().map_err(|()| Error::NotFound)?);
    sms.submit(&SmsCommand::Cancel(id)).await?;
    get(&sms, &setup, id).await
}

async fn get(sms: &Sms, setup: &Arc<Setup>, id: MessageId) -> Answer<pb::SmsMessage> {
    let now = sms.context.log.log_time();
    let setup = Arc::clone(setup);
    let read = sms.read(move |rows| Some(write(rows, &setup, now, messages::get(rows, id)?)));
    Ok(ProtoJson(read.await?.ok_or(Error::NotFound)?))
}

async fn list(State(sms): State<Sms>, request: ApiRequest<ChatCaller>) -> Answer<pb::SmsMessages> {
    let setup = sms.setup()?;
    let query = request.query()?;
    let now = sms.context.log.log_time();
    let after = parameter(&query, "after").map(str::parse).transpose();
    let after = after.map_err(|()| Error::field("after", "this is not the id of a message"))?;
    let status = parameter(&query, "status").map(|it| named::<StatusFilter>("status", it));
    let (status, limit) = (status.transpose()?.map(name), limit(&query)?);
    let to = number_in(&setup, &query, "to")?;
    let suffix = to.as_ref().map(|to| setup.keys.recipient(to).suffix);
    let to: Option<Vec<Digest>> =
        to.map(|to| to.spellings().iter().map(|spelling| setup.keys.number(spelling)).collect());
    let channel = read_channel(parameter(&query, "channel").unwrap_or_default())?;
    let is_filtered = status.is_some() || to.is_some() || channel.is_some();
    let scanned = if is_filtered { SCANNED_MAX } else { limit + 1 };
    let is_wanted = move |message: &Message| {
        to.as_ref().is_none_or(|to| to.contains(&message.to.number))
            && channel.is_none_or(|channel| channel == message.category.channel)
            && status.as_ref().is_none_or(|status| status == status_name(message, now))
    };
    let reader = Arc::clone(&setup);
    let read = sms.read(move |rows| {
        let mut page = messages::page(rows, suffix, after, scanned);
        let last_scanned = page.last().filter(|_| page.len() == scanned).map(|last| last.id);
        page.retain(is_wanted);
        let last_shown = page.get(limit - 1).filter(|_| page.len() > limit).map(|last| last.id);
        let next = last_shown.or(last_scanned).map(|id| id.to_string()).unwrap_or_default();
        let messages =
            page.into_iter().take(limit).map(|it| write(rows, &reader, now, it)).collect();
        pb::SmsMessages { messages, next }
    });
    read.await.map(ProtoJson)
}

fn status_name(message: &Message, now: LogTime) -> &'static str {
    match message.status() {
        Status::Waiting if message.created_at.max(now) < message.send_at => "scheduled",
        status => status.name(),
    }
}

fn write(rows: &dyn View, setup: &Setup, now: LogTime, message: Message) -> pb::SmsMessage {
    let content = setup.keys.open(&message.sealed);
    let to = content.as_ref().and_then(|content| PhoneNumber::from_stored(&content.to));
    let is_dev = setup.is_dev() && message.attempts.iter().all(|it| it.carrier == DEV_CARRIER);
    let shown = content.filter(|_| message.category.kind != Kind::Code || is_dev);
    pb::SmsMessage {
        id: message.id.to_string(),
        to: to.map(|to| to.masked()).unwrap_or_default(),
        country: message.to.country.to_string(),
        kind: name(message.category.kind),
        channel: write_channel(message.category.channel),
        duration_s: calls::duration_s(rows, message.id),
        status: status_name(&message, now).to_owned(),
        cause: name(message.status().cause()),
        text: shown.map(|content| content.text).unwrap_or_default(),
        template: message.template,
        reference: message.reference,
        created_at: message.created_at.0,
        send_at: message.send_at.0,
        attempts: message.attempts.into_iter().map(write_attempt).collect(),
    }
}

fn write_attempt(attempt: Attempt) -> pb::SmsAttempt {
    let ids = attempt.parts.into_iter().map(|part| part.id);
    pb::SmsAttempt {
        carrier: attempt.carrier,
        status: Status::from(attempt.progress).name().to_owned(),
        cause: name(attempt.progress.cause()),
        error: attempt.error,
        parts: attempt.billed_parts.into(),
        cost_micros: attempt.cost,
        claimed_at: attempt.claimed_at.0,
        updated_at: attempt.updated_at.0,
        carrier_ids: ids.filter(|id| !id.is_empty()).collect(),
    }
}
