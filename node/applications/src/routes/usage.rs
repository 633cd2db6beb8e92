//! `/v1/usage`.

use axum::{
    Json,
    extract::State,
    http::header::{ACCEPT, CONTENT_DISPOSITION, CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use cluster_http::{
    Caller, Error,
    endpoint::{ApiCaller, ApiRequest, Content, Endpoint, Endpoints},
    rest::pairs,
};
use proto::{
    error::{ErrorCode, NodeError},
    id::ApplicationName,
};
use state_machine::{application_table::ApplicationTable, usage_table};

use super::{Customers, READER, visible};
use crate::{
    usage_query::{PARAMETERS, UsageQuery},
    usage_report::{UsageReport, UsageRow},
};

const USAGE: Endpoint<ApiCaller> = Endpoint::get(
    "/v1/usage",
    READER,
    "Returns what each application has used, by day or month. `from` and `to` are the first and \
     the last day, like `2027-01-31`, or a month like `2027-01`. By default `to` is today, and \
     `from` the first day of its month. `by` is `day`, the default, or `month`, which gives whole \
     months. `application` selects one application. `format` is `json`, the default, or `csv`. In \
     a CSV file, a name that a spreadsheet would take for a date, such as `march1`, has an \
     apostrophe before it.",
)
.names_in_handler()
.query(PARAMETERS)
.returns(Content::json::<UsageReport>())
.errors(&[ErrorCode::NotFound]);

pub(super) fn endpoints() -> Endpoints<Customers> {
    Endpoints::default().serve(USAGE, usage)
}

async fn usage(
    State(Customers { api, .. }): State<Customers>,
    request: ApiRequest<ApiCaller>,
) -> Result<Response, Error> {
    // A parameter that is ignored would put other figures on a bill.
    let is_known = |name: &str| PARAMETERS.contains(&name) || name == "access_token";
    if let Some((name, _)) =
        pairs(request.parts.uri.query())?.iter().find(|(name, _)| !is_known(name))
    {
        return Err(Error::field(name, format!("the parameters are {}", PARAMETERS.join(", "))));
    }
    let accept = request.parts.headers.get(ACCEPT);
    let accepts_csv = accept.is_some_and(|types| types.as_bytes().starts_with(b"text/csv"));
    let query = UsageQuery::parse(&request.query()?, accepts_csv, api.log.log_time())?;

    let mut report = UsageReport { rows: Vec::new() };
    let state = api.log.state();
    for owner in owners(&state.applications, &request.caller, &query)? {
        let is_listed = owner.as_ref().is_none_or(|name| {
            visible(&state.applications, &request.caller).any(|living| living.name == *name)
        });
        let is_always_shown = is_listed || query.application.is_some();
        let periods = query.periods.clone();
        let rows = api.log.read(move |rows| {
            let owner = owner.as_ref();
            let read = |period| (period, usage_table::amounts(rows, owner, period));
            let mut readings = Vec::from_iter(periods.into_iter().map(read));
            // A deleted application is not in the reports of later times.
            if !is_always_shown && readings.iter().all(|(_, amounts)| amounts.is_zero()) {
                readings.clear();
            }
            let row = |(period, amounts)| UsageRow::new(owner, period, &amounts);
            readings.into_iter().map(row).collect::<Vec<UsageRow>>()
        });
        report.rows.extend(rows.await?);
    }

    if !query.is_csv {
        return Ok(Json(report).into_response());
    }
    let headers = [
        (CONTENT_TYPE, "text/csv; charset=utf-8"),
        (CONTENT_DISPOSITION, "attachment; filename=\"usage.csv\""),
    ];
    Ok((headers, report.to_csv()).into_response())
}

/// Whose usage is asked for, deleted applications included. `None` stands for all that no
/// application owns.
fn owners(
    all: &ApplicationTable,
    caller: &Caller,
    query: &UsageQuery,
) -> Result<Vec<Option<ApplicationName>>, Error> {
    let names = all.all_with_deleted().map(|application| application.name.clone());
    let mut names = names.filter(|name| caller.application.as_ref().is_none_or(|own| own == name));
    let Some(wanted) = &query.application else {
        let rest = caller.application.is_none().then_some(None);
        return Ok(rest.into_iter().chain(names.map(Some)).collect());
    };

    let missing =
        || NodeError::new(ErrorCode::NotFound, "application: this key sees none of that name");
    Ok(vec![Some(names.find(|name| name.as_str() == wanted).ok_or_else(missing)?)])
}
