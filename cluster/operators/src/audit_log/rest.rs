//! The endpoint of the audit log: `/v1/audit-log`.

use axum::extract::State;
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Endpoint, Endpoints, Unread},
    rest::query_of,
};
use platform_http::protojson::{ProtoJson, pb};
use proto::time::LogTime;
use state_cluster::audit_log::{
    self, ActorKind, AuditEntry, AuditFilter, AuditOutcome, AuditPosition, AuditedApplication,
};

use crate::{Shared, titles};

const LIMIT_USUAL: usize = 100;
const LIMIT_MAX: usize = 1_000;

const LIST: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/audit-log",
    ApiCaller::NODE_ADMIN,
    "Lists who did what through console and API, the newest first. `actor` selects an operator, a \
     token's identity or an API key. `text` selects a part of the actor, the address, the action, \
     the target or its titles. `kind` is `operator`, `token` (a token with `nodeAdmin`), `backend`, `host` \
     (of a call or a stream) or `anonymous` (a failed sign-in). `outcome` is `done`, `denied`, \
     `failed` or `unknown`, which means that the request got no response, or 503 or 504, and may \
     have been carried out. `application` selects what an application's keys did, and what others \
     did to it or its names. `since` and `until` are milliseconds since 1970. `limit` is 100 by \
     default, and at most 1000. `before` takes the `next` of the previous page. A request looks at \
     5000 entries at most, so a page may be short or empty and still have a `next`.",
)
.query(&["actor", "kind", "outcome", "text", "application", "since", "until", "before", "limit"]);

pub(crate) fn endpoints() -> Endpoints<Shared> {
    Endpoints::default().serve(LIST, list)
}

async fn list(
    State(shared): State<Shared>,
    request: ApiRequest<ApiCaller, Unread>,
) -> Result<ProtoJson<pb::TrailEntries>, Error> {
    let (filter, limit) = read_query(&shared, &request.caller, request.parts.uri.query())?;

    // Whoever has just done something at this node expects to see it.
    shared.recorder.flush().await;
    let log = &shared.api.log;
    log.try_catch_up().await;

    let now = log.log_time();
    let title_of = shared.title_of;
    let entries = log.read(move |rows| {
        let titles = |entry: &AuditEntry| titles::of_entry(rows, title_of, entry);
        let page = audit_log::page(rows, now, &filter, limit, &titles);
        pb::TrailEntries {
            entries: page.entries.into_iter().map(|entry| to_wire(titles(&entry), entry)).collect(),
            next: page.next.map(position_text).unwrap_or_default(),
        }
    });
    Ok(ProtoJson(entries.await?))
}

fn read_query(
    shared: &Shared,
    caller: &Caller,
    query: Option<&str>,
) -> Result<(AuditFilter, usize), Error> {
    let mut filter = AuditFilter::default();
    let mut limit = LIMIT_USUAL;
    let mut ends = Vec::new();

    let pairs = query_of(query, LIST.operation.query)?;
    for (name, value) in pairs.into_iter().filter(|(_, value)| !value.is_empty()) {
        match name.as_str() {
            "actor" => filter.actor = value,
            "kind" => filter.kind = one_of(&name, value, &ActorKind::NAMES)?,
            "outcome" => filter.outcome = one_of(&name, value, &AuditOutcome::NAMES)?,
            "text" => filter.text = value.to_lowercase(),
            "application" => filter.application = Some(application(shared, caller, &value)?),
            "since" => filter.since = time(&name, &value)?,
            "until" => ends.push(AuditPosition { at: time(&name, &value)?, id: 0 }),
            "before" => ends.push(position(&value).ok_or_else(|| {
                Error::field(&name, "it must be the field next of the page before")
            })?),
            _ => {
                let wanted = value.parse().ok().filter(|limit| (1..=LIMIT_MAX).contains(limit));
                let invalid = || Error::field(&name, format_args!("it must be 1 to {LIMIT_MAX}"));
                limit = wanted.ok_or_else(invalid)?;
            }
        }
    }

    filter.before = ends.into_iter().min();
    Ok((filter, limit))
}

fn application(shared: &Shared, caller: &Caller, name: &str) -> Result<AuditedApplication, Error> {
    let state = shared.api.log.state();
    let application = caller.named_application(&state.applications, name)?;
    let keys = application.terms.keys.iter().cloned().collect();
    Ok(AuditedApplication { name: application.name.clone(), keys })
}

fn one_of(name: &str, value: String, allowed: &[&str]) -> Result<String, Error> {
    if allowed.contains(&value.as_str()) {
        return Ok(value);
    }
    Err(Error::field(name, format_args!("it must be one of {}", allowed.join(", "))))
}

fn time(name: &str, value: &str) -> Result<LogTime, Error> {
    value.parse().map(LogTime).map_err(|_| Error::field(name, "it must be milliseconds since 1970"))
}

fn position(text: &str) -> Option<AuditPosition> {
    let (at, id) = text.split_once('-')?;
    Some(AuditPosition { at: LogTime(at.parse().ok()?), id: u64::from_str_radix(id, 16).ok()? })
}

fn position_text(position: AuditPosition) -> String {
    format!("{}-{:x}", position.at.0, position.id)
}

fn to_wire(titles: Vec<(String, String)>, entry: AuditEntry) -> pb::TrailEntry {
    let outcome = entry.outcome().name().to_owned();
    let role = if let ActorKind::Operator(role) = entry.actor.kind { role.name() } else { "" };

    pb::TrailEntry {
        id: position_text(entry.position),
        at: entry.position.at.0,
        kind: entry.actor.kind.name().to_owned(),
        actor: entry.actor.name,
        role: role.to_owned(),
        key: entry.actor.key,
        address: entry.address,
        node: entry.node.0.into(),
        action: entry.action,
        target: entry.target,
        outcome,
        status: entry.status.map_or(0, u32::from),
        titles: titles.into_iter().collect(),
    }
}
