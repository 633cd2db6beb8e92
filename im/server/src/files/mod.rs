//! Files in chat: resumable uploads, signed links and quota.
//!
//! The log has a row for each file (`state_chat::files`), and the store keeps its bytes. An
//! upload grows at the node that created it, and other nodes pass its chunks there. When it is
//! complete, that node prepares it, asks the back end, has other nodes or S3 take it, and only then
//! records it as stored and answers. Any node serves any file.
//!
//! Codemap: `rest` the routes; `upload` chunks at any node; `finish` from upload to file; `fetch`
//! bytes from wherever they are; `cache` other nodes' files; `peer_server` answers to other nodes;
//! `upkeep` removes what is left of uploads; `failures` what the console and the metrics show;
//! `service` what they share; [`intake`] cleans an upload and makes its thumbnails.

mod cache;
mod config;
mod failures;
mod fetch;
mod finish;
pub mod intake;
mod peer_server;
mod rest;
mod service;
mod upkeep;
mod upload;

use std::{path::PathBuf, sync::Arc};

use cluster_http::rest::Endpoints;
use cluster_store::Store;

pub use self::config::{Config, ConfigError, Limits};
use self::service::Service;
use crate::ServiceContext;

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Files(Arc<Service>);

impl Files {
    /// Starts it. `worker` is the program that makes thumbnails.
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn start(
        config: &Config,
        context: &ServiceContext,
        store: &Store,
        worker: Option<PathBuf>,
    ) -> Result<Self, ConfigError> {
        config.check()?;
        let service = Arc::new(Service::new(config, context, store, worker));
        failures::register_metrics();
        peer_server::serve(&service);
        upkeep::start(&service);
        Ok(Self(service))
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints(&self.0)
    }

    /// Applies the limits of a checked configuration.
    pub fn reload(&self, config: &Config) {
        self.0.limits.set(config.limits);
        self.0.volume.set_reserve_bytes(config.limits.reserve_bytes);
    }

    /// Returns when this node and the bucket have no copy, upload or cached part of a file that was
    /// deleted before the call.
    ///
    /// # Errors
    /// Some may be left.
    pub async fn erase_deleted(&self) -> std::io::Result<()> {
        upkeep::erase_deleted(&self.0).await?;
        self.0.volume.erase_deleted().await
    }

    /// Ends the removal of old uploads. Requests are served until the node stops.
    pub async fn stop(&self) {
        self.0.stopping.cancel();
        self.0.upkeep.close();
        self.0.upkeep.wait().await;
    }
}
