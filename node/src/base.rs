//! What every part of a node is built on: the log, the keys, the webhooks and the store.

use std::net::IpAddr;

use cluster_admin::join::JoinService;
use cluster_http::Clock;
use cluster_log::LogClient;
use cluster_raft::ClusterHandle;
use cluster_store::Store;
use platform_telemetry::traces::Exporter;
use rooms_webhooks::Webhooks;
use tokio::task::JoinHandle;
use tokio_util::task::AbortOnDropHandle;

use crate::{config::Config, settings::SharedSettings};

/// A node that has no parts yet.
pub(crate) struct Base {
    /// The configuration at the start.
    pub(crate) config: Config,
    /// The addresses for media.
    pub(crate) addresses: Vec<IpAddr>,
    pub(crate) cluster: ClusterHandle,
    pub(crate) log: LogClient,
    /// The task that hands the log's events to their submitters and subscribers.
    pub(crate) dispatcher: JoinHandle<()>,
    pub(crate) join: JoinService,
    /// The index of chat messages, which the log must know before chat starts.
    pub(crate) index: im_search::Index,
    pub(crate) shared: SharedSettings,
    pub(crate) webhooks: Webhooks,
    pub(crate) store: Store,
    /// The task that keeps the node unready while the store lacks copies.
    pub(crate) _startup: AbortOnDropHandle<()>,
    pub(crate) _traces: Option<Exporter>,
}

impl Base {
    /// The clock of tokens: log time, so that one wrong clock expires none.
    pub(crate) fn clock(&self) -> Clock {
        let log = self.log.clone();
        Clock::new(move || log.now())
    }
}
