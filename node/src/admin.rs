//! The start of what operators see of a node: its process, and the administration of its cluster.

use std::sync::Arc;

use cluster_admin::{
    Admin, MetricsProbe, Monitor, Process, ReadinessProbe, Upkeep, UpkeepSettings,
};
use cluster_http::part::Routes;
use rooms_signal::node_api::{AdminCall, ControlLoopRequest, Requests};
use tokio::sync::oneshot;

use crate::{base::Base, startup::ReasonToWait, telemetry};

pub(crate) fn start_process(base: &Base, requests: &Requests) -> anyhow::Result<Arc<Process>> {
    let Base { config, shared, cluster, .. } = base;
    let site = config.cluster.site()?;
    let probe = readiness(requests, &shared.reason_to_wait);
    let process = Process::start(telemetry::build(), site, config.drain_s, probe, cluster);
    process.report_engines(crate::models::probe(config));
    process.report_configuration(crate::reload::probe(config), config.source.check_arguments());
    Ok(process)
}

fn readiness(requests: &Requests, reason_to_wait: &ReasonToWait) -> ReadinessProbe {
    let requests = requests.clone();
    let reason_to_wait = reason_to_wait.clone();
    Box::new(move || {
        let requests = requests.clone();
        let started = Option::clone(&reason_to_wait.get()).map_or(Ok(()), Err);
        Box::pin(async move {
            let (reply, answer) = oneshot::channel();
            requests.send(ControlLoopRequest::Api { call: AdminCall::Ready, reply }).await.ok()?;
            Some(answer.await.ok()?.and(started))
        })
    })
}

pub(crate) fn start(
    base: &Base,
    process: &Arc<Process>,
    probe: MetricsProbe,
    mut upkeep: UpkeepSettings,
) -> anyhow::Result<Arc<Admin>> {
    let Base { config, shared, cluster, log, store, .. } = base;
    let warnings = shared.warnings.clone();
    let monitor = Monitor::start(probe, process, cluster.clone(), warnings, &config.data);
    upkeep.files.push(monitor.files());

    Ok(Arc::new(Admin {
        monitor,
        upkeep: Upkeep::start(upkeep, cluster.clone(), log, Arc::clone(process)),
        recordings_bucket: config.recordings_bucket()?,
        voters_max: config.cluster.voters_max(),
        cluster: cluster.clone(),
        log: log.clone(),
        store: store.clone(),
        data: config.data.clone(),
        keys: shared.keys.clone(),
        process: Arc::clone(process),
    }))
}

/// The routes of the administration, and those by which nodes join.
pub(crate) fn routes(base: &Base, admin: &Arc<Admin>) -> Routes {
    let of_joining = base.join.endpoints(base.shared.keys.clone());
    Routes::rest(cluster_admin::endpoints(Arc::clone(admin)).merge(of_joining))
}
