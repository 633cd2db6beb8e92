//! The state of carriers, budgets and statistics.

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints},
};
use im_core::wire::pb;
use im_server::rest::ChatCaller;
use jiff::{civil::Date, tz::TimeZone};
use platform_http::protojson::ProtoJson;
use proto::{error::ErrorCode, store::View, time::LogTime};
use state_chat::sms::{
    Dispatch,
    carriers::{self, Link},
    counters::{self, Day, Row},
    queue,
};

use super::{Answer, Query, name, parameter, write_channel};
use crate::sms::{
    Sms, hours,
    setup::{DEV_CARRIER, Setup, channel_of},
};

/// An answer ends with the day on which it reaches this many rows or days.
const ROWS_MAX: usize = 5_000;
const DAYS_MAX: u64 = 400;

const STATUS: Endpoint<ChatCaller> =
    Endpoint::get("/v1/sms/status", ChatCaller::BACKEND, "Shows carriers and queue.");
const BUDGETS: Endpoint<ChatCaller> =
    Endpoint::get("/v1/sms/budgets", ChatCaller::BACKEND, "Shows today's spending.")
        .errors(&[ErrorCode::SmsNotConfigured]);
const STATISTICS: Endpoint<ChatCaller> = Endpoint::get(
    "/v1/sms/statistics",
    ChatCaller::BACKEND,
    "Counts attempts by day, country, carrier, kind and cause.",
)
.query(&["from", "until"]);

pub(super) fn endpoints() -> Endpoints<Sms> {
    Endpoints::default().serve(STATUS, status).serve(BUDGETS, budgets).serve(STATISTICS, statistics)
}

async fn status(State(sms): State<Sms>, _: ApiRequest<ChatCaller>) -> Answer<pb::SmsStatus> {
    let Some(setup) = sms.current_setup() else { return Ok(ProtoJson(pb::SmsStatus::default())) };
    let (log, enabled) = (&sms.context.log, setup.countries.as_ref());
    let names = enabled.map(|countries| countries.iter().map(ToString::to_string).collect());
    let (countries, dev, now) =
        (names.unwrap_or_else(|| vec!["*".into()]), setup.is_dev(), log.log_time());
    let read = move |rows: &dyn View| (queue::length(rows), write_carriers(rows, now, &setup));
    let (queued, carriers) = sms.read(read).await?;
    let node = Dispatch::job(&log.state()).and_then(|job| job.lease()).map(|it| it.node.0.into());
    Ok(ProtoJson(pb::SmsStatus { configured: true, dev, node, queued, carriers, countries }))
}

fn write_carriers(rows: &dyn View, now: LogTime, setup: &Setup) -> Vec<pb::SmsCarrier> {
    if setup.is_dev() {
        let (name, protocol, link) = (DEV_CARRIER.into(), DEV_CARRIER.into(), "up".into());
        return vec![pb::SmsCarrier { name, protocol, link, ..Default::default() }];
    }
    setup.carriers.iter().map(|carrier| write_carrier(rows, now, carrier)).collect()
}

fn write_carrier(
    rows: &dyn View,
    now: LogTime,
    carrier: &crate::carriers::Carrier,
) -> pb::SmsCarrier {
    let state = carriers::get(rows, now, carrier.name());
    let demoted_in = carriers::demoted_in(rows, now, carrier.name());
    let (link, error) = match state.link {
        Link::Unknown => ("unknown", String::new()),
        Link::Up => ("up", String::new()),
        Link::Down(error) => ("down", error),
    };
    pb::SmsCarrier {
        name: carrier.name().to_owned(),
        protocol: carrier.protocol().name().to_owned(),
        channel: write_channel(channel_of(carrier.config())),
        link: link.to_owned(),
        error,
        since: state.since.0,
        demoted_in: demoted_in.iter().map(ToString::to_string).collect(),
        receipts_unmatched: state.receipts_unmatched,
        receipts_repeated: state.receipts_repeated,
    }
}

async fn budgets(State(sms): State<Sms>, _: ApiRequest<ChatCaller>) -> Answer<pb::SmsBudgets> {
    let setup = sms.setup()?;
    let now = sms.context.log.log_time();
    let mut spending = sms.read(move |rows| counters::spending(rows, now)).await?;
    setup.budgets.keys().for_each(|country| _ = spending.0.entry(*country).or_default());
    let budget =
        |country, spent_micros, limit_micros| pb::SmsBudget { country, spent_micros, limit_micros };
    let mut budgets = vec![budget(String::new(), spending.total(), Some(setup.daily_budget))];
    for (country, spent) in spending.0 {
        budgets.push(budget(country.to_string(), spent, setup.budgets.get(&country).copied()));
    }
    Ok(ProtoJson(pb::SmsBudgets { budgets, resets_at: Day::of(now).end().0 }))
}

async fn statistics(
    State(sms): State<Sms>,
    request: ApiRequest<ChatCaller>,
) -> Answer<pb::SmsStatistics> {
    let query = request.query()?;
    let today = Day::of(sms.context.log.log_time());
    let until = read_day(&query, "until")?.unwrap_or(today);
    let from = read_day(&query, "from")?.unwrap_or_else(|| Day(until.0.saturating_sub(6)));
    if from > until {
        return Err(Error::field("from", "this is after until"));
    }
    let days = from.0.max(today.0.saturating_sub(DAYS_MAX))..=until.min(today).0;
    let read = sms.read(move |rows| {
        let mut found = pb::SmsStatistics::default();
        for day in days.map(Day) {
            if found.rows.len() >= ROWS_MAX {
                found.next = write_day(day);
                break;
            }
            found.rows.extend(counters::of_day(rows, day).into_iter().map(write_row));
        }
        found
    });
    read.await.map(ProtoJson)
}

fn read_day(query: &Query, field: &str) -> Result<Option<Day>, Error> {
    let read = |text: &str| {
        let midnight = text.parse::<Date>().ok()?.to_zoned_datetime(TimeZone::UTC).ok()?;
        Some(Day::of(LogTime(midnight.timestamp().as_millisecond().try_into().unwrap_or(0))))
    };
    let invalid = || Error::field(field, "this is not a day such as 2030-01-31");
    parameter(query, field).map(|text| read(text).ok_or_else(invalid)).transpose()
}

fn write_day(day: Day) -> String {
    let date = hours::timestamp(day.start()).map(|at| TimeZone::UTC.to_datetime(at).date());
    date.map(|date| date.to_string()).unwrap_or_default()
}

fn write_row(Row { day, country, category, carrier, counters }: Row) -> pb::SmsCounters {
    pb::SmsCounters {
        day: write_day(day),
        country: country.to_string(),
        carrier,
        kind: name(category.kind),
        channel: write_channel(category.channel),
        attempts: counters.attempts,
        accepted: counters.accepted,
        delivered: counters.delivered,
        delivered_quickly: counters.delivered_quickly,
        failed: counters.failed.into_iter().map(|(cause, count)| (name(cause), count)).collect(),
        unanswered: counters.unanswered,
        overdue: counters.overdue,
        parts: counters.parts,
        cost_micros: counters.cost,
    }
}
