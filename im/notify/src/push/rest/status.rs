//! The operator's view of push.

use axum::extract::State;
use cluster_http::{Error, endpoint::ApiRequest};
use im_core::wire::pb;
use im_server::rest::ChatCaller;
use platform_http::protojson::ProtoJson;
use state_chat::push::{self, Dispatch, Kind};
use state_machine::jobs::Job;

use super::{read, targets::is_served, wire_kind};
use crate::push::{
    dispatcher::DispatchWorker,
    holder::{Journal, Record, Status},
    remote,
};

pub(super) async fn get(
    State(worker): State<DispatchWorker>,
    _: ApiRequest<ChatCaller>,
) -> Result<ProtoJson<pb::PushStatus>, Error> {
    let targets =
        read(&worker.service, |rows| Kind::ALL.map(|kind| (kind, push::target_count(rows, kind))));
    let (targets, clients) = (targets.await?, worker.service.clients().await?);
    let log = &worker.service.context.log;
    let is_used = Dispatch::job(&log.state()).is_some();
    let Status { journal, rounds_waiting, retries_waiting } =
        if is_used { remote::status(&worker).await? } else { Status::default() };
    let lease = Dispatch::job(&log.state()).and_then(Job::lease);
    let kinds = targets.map(|(kind, targets)| pb::PushKindStatus {
        configured: is_served(&clients.providers, kind),
        targets,
        ..counts(&journal, kind)
    });
    let alarms = journal.alarms.into_iter().map(|((kind, service), alarm)| pb::PushAlarm {
        kind: wire_kind(kind),
        service,
        cause: alarm.cause,
        since: alarm.since.0,
    });
    Ok(ProtoJson(pb::PushStatus {
        node: lease.map_or(0, |lease| lease.node.0.into()),
        since: lease.map_or(0, |lease| lease.since.0),
        kinds: kinds.into(),
        alarms: alarms.collect(),
        rounds_waiting: u32::try_from(rounds_waiting).unwrap_or(u32::MAX),
        retries_waiting: retries_waiting as u64,
        recent: journal.accepted.into_iter().map(delivery).collect(),
        failures: journal.failed.into_iter().map(delivery).collect(),
    }))
}

fn counts(journal: &Journal, kind: Kind) -> pb::PushKindStatus {
    let count = |outcome: &str| journal.counts.get(&(kind, outcome.to_owned())).map_or(0, |n| *n);
    pb::PushKindStatus {
        kind: wire_kind(kind),
        accepted: count("accepted"),
        gone: count("gone"),
        later: count("later"),
        alarm: count("alarm"),
        rejected: count("rejected"),
        ..pb::PushKindStatus::default()
    }
}

pub(super) fn delivery(record: Record) -> pb::PushDelivery {
    let outcome = format!("PUSH_OUTCOME_{}", record.outcome.to_ascii_uppercase());
    pb::PushDelivery {
        at: record.at.0,
        user: record.id.user.to_string(),
        device: record.id.device.to_string(),
        kind: wire_kind(record.kind),
        address: record.address,
        event: record.event,
        outcome: pb::PushOutcome::from_str_name(&outcome).unwrap_or_default().into(),
        status: record.status.unwrap_or_default().into(),
        cause: record.cause,
    }
}
