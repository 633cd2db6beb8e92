//! The first steps of a node's start, up to its [`Base`].

use std::net::IpAddr;

use anyhow::Context as _;
use cluster_store::Store;
use platform_telemetry::traces::Exporter;
use rooms_webhooks::Webhooks;

use crate::{
    base::Base, config::Config, floor, host::SimulatedCluster, log::StartedLog,
    settings::SharedSettings, signals::StopSignals, startup, systemd,
};

/// Refuses what cannot work on this host, and makes the data directory. Returns the addresses for
/// media.
pub(crate) fn prepare_host(config: &mut Config) -> anyhow::Result<Vec<IpAddr>> {
    let addresses = crate::addresses::for_media(config);
    crate::preflight::refuse_root_on_foreign_data(&config.data)?;
    crate::preflight::check(config, &addresses)?;
    config.defects = crate::defects::find(config);
    config.close_open_access();
    crate::preflight::try_ports(config)?;

    std::fs::create_dir_all(&config.data)
        .with_context(|| format!("creating the data directory {}", config.data.display()))?;
    Ok(addresses)
}

/// Starts the base. `None`: a stop signal came before the node could serve its data.
pub(crate) async fn start(
    mut config: Config,
    addresses: Vec<IpAddr>,
    simulation: Option<SimulatedCluster>,
    signals: &mut StopSignals,
) -> anyhow::Result<Option<Base>> {
    let index = im_search::Index::default();
    let started = start_log(&config, &addresses, &index, simulation, signals).await?;
    let Some(StartedLog { cluster, log, join, dispatcher, .. }) = started else {
        return Ok(None);
    };
    let _traces = Exporter::start(&config.otlp, &config.program, log.node().0)?;
    let shared = SharedSettings::start(&mut config, &log).await?;

    config.check_event_archive()?;
    let webhooks = Webhooks::start(config.webhooks(), shared.keys.clone(), &log)?;
    webhooks.registered().await;

    let settings = config.store_settings()?;
    // A node that has lost its disks may already have the rows that list its copies.
    if !join.is_new() {
        cluster_store::refuse_unmounted(&settings, &log).await?;
    }
    let store = Store::start::<state_chat::files::Files>(settings, &log, &cluster.mesh())?;
    let _startup = startup::finish(&join, &store, &cluster, &shared.reason_to_wait);

    Ok(Some(Base {
        config,
        addresses,
        cluster,
        log,
        dispatcher,
        join,
        index,
        shared,
        webhooks,
        store,
        _startup,
        _traces,
    }))
}

/// Starts the log and waits until the node may serve its data, unless a stop signal comes first.
async fn start_log(
    config: &Config,
    addresses: &[IpAddr],
    index: &im_search::Index,
    simulation: Option<SimulatedCluster>,
    signals: &mut StopSignals,
) -> anyhow::Result<Option<StartedLog>> {
    let starting =
        Box::pin(systemd::while_starting(crate::log::start(config, addresses, index, simulation)));
    let started = tokio::select! {
        started = starting => started.context("starting the log")?,
        () = signals.next() => return Ok(None),
    };
    if !started.has_old_data {
        return Ok(Some(started));
    }

    tokio::select! {
        raised = floor::wait_before_serving(&started.cluster, config.http()) => raised?,
        () = signals.next() => {
            started.cluster.shutdown().await?;
            return Ok(None);
        }
    }
    Ok(Some(started))
}
