//! Opt-outs. Their paths have ids instead of numbers, because paths are logged.

use std::{collections::BTreeSet, sync::Arc};

use axum::extract::State;
use cluster_http::{
    Error,
    endpoint::{ApiRequest, Endpoint, Endpoints, PathParameters},
};
use im_core::wire::pb;
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use proto::error::ErrorCode;
use state_chat::sms::{
    SmsCommand,
    opt_outs::{self, OptOut},
};

use super::{Answer, limit, masked, name, number, number_in, parameter};
use crate::sms::{Sms, setup::Setup, stored_number};

const ALL: &str = "/v1/sms/opt-outs";

const LIST: Endpoint<ChatCaller> = Endpoint::get(ALL, ChatCaller::BACKEND, "Lists opt-outs.")
    .query(&["after", "limit", "number"])
    .errors(&[ErrorCode::SmsNotConfigured]);
const ADD: Endpoint<ChatCaller> =
    Endpoint::post(ALL, ChatCaller::BACKEND, "Stops all SMS but codes to a number.")
        .errors(&[ErrorCode::SmsNotConfigured, ErrorCode::TooMany]);
const REMOVE: Endpoint<ChatCaller> =
    Endpoint::delete("/v1/sms/opt-outs/{id}", ChatCaller::BACKEND, "Removes an opt-out.")
        .errors(&[ErrorCode::NotFound]);

pub(super) fn endpoints() -> Endpoints<Sms> {
    Endpoints::default().serve(LIST, list).serve(ADD, add).serve(REMOVE, remove)
}

async fn list(State(sms): State<Sms>, request: ApiRequest<ChatCaller>) -> Answer<pb::SmsOptOuts> {
    let (setup, query) = (sms.setup()?, request.query()?);
    let after = parameter(&query, "after").map(str::parse).transpose();
    let after = after.map_err(|_| Error::field("after", "this is not the id of an opt-out"))?;
    let only = number_in(&setup, &query, "number")?;
    let limit = limit(&query)?;
    let reader = Arc::clone(&setup);
    let read = sms.read(move |rows| match only {
        Some(number) => {
            let spellings = stored_number::opted_out(rows, &reader.keys, &number);
            let numbers = spellings.iter().map(|spelling| reader.keys.number(spelling));
            let numbers: BTreeSet<_> = numbers.filter(|number| Some(*number) > after).collect();
            numbers.into_iter().filter_map(|number| opt_outs::get(rows, number)).collect()
        }
        None => opt_outs::page(rows, after, limit + 1),
    });
    let page: Vec<OptOut> = read.await?;
    let last = page.get(limit - 1).filter(|_| page.len() > limit);
    let next = last.map(|last| last.number.to_string()).unwrap_or_default();
    let opt_outs = page.iter().take(limit).map(|it| write(&setup, it)).collect();
    Ok(ProtoJson(pb::SmsOptOuts { opt_outs, next }))
}

async fn add(
    State(sms): State<Sms>,
    request: ApiRequest<ChatCaller, ProtoJson<pb::SmsOptOutSpec>>,
) -> Answer<pb::SmsOptOut> {
    let (setup, asked): (_, pb::SmsOptOutSpec) = (sms.setup()?, request.body()?);
    let typed = number(&setup, "number", &asked.number)?;
    let reader = Arc::clone(&setup);
    let phone = sms.read(move |rows| stored_number::of_opt_out(rows, &reader.keys, typed)).await?;
    let (number, sealed) = (setup.keys.number(&phone), setup.keys.seal_number(&phone)?);
    sms.submit(&SmsCommand::OptOut { number, sealed }).await?;
    let opt_out = sms.read(move |rows| opt_outs::get(rows, number)).await?;
    Ok(ProtoJson(write(&setup, &opt_out.ok_or(Error::NotFound)?)))
}

async fn remove(
    State(sms): State<Sms>,
    PathParameters(id): PathParameters<String>,
    _: ApiRequest<ChatCaller>,
) -> Answer<pb::Done> {
    sms.submit(&SmsCommand::OptIn(id.parse().map_err(|_| Error::NotFound)?)).await?;
    Ok(ProtoJson(pb::Done {}))
}

fn write(setup: &Setup, opt_out: &OptOut) -> pb::SmsOptOut {
    pb::SmsOptOut {
        id: opt_out.number.to_string(),
        number: masked(setup, &opt_out.sealed),
        source: name(opt_out.source),
        since: opt_out.since.0,
    }
}
