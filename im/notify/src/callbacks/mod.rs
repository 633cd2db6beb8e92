//! Callbacks to the application's back end: before a request, which it may refuse or rewrite, and
//! after an event. docs/chat/callbacks.md describes the protocol.
//!
//! Codemap: `before` and `after` the two kinds; `service` both as the gateway's reviewer; `client`
//! signed requests; `wire` messages as JSON; `config`; `api` and `status` the REST API.

mod after;
mod api;
mod before;
mod client;
mod config;
mod service;
mod status;
mod wire;

use std::sync::Arc;

use cluster_http::rest::Endpoints;
use cluster_mesh::Channel;
use im_server::ServiceContext;
use live_core::back_end::BackEnd;
use platform_runtime::spawn;
use tokio::task::JoinHandle;

use self::service::Service;
pub use self::{
    before::{Answer, Changes},
    client::Failure,
    config::{Config, ConfigError},
};

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Callbacks {
    service: Arc<Service>,
    context: ServiceContext,
    reports: Arc<JoinHandle<()>>,
}

impl Callbacks {
    /// Starts it.
    ///
    /// # Errors
    /// The configuration is invalid.
    pub fn start(config: &Config, context: &ServiceContext) -> Result<Self, ConfigError> {
        let addresses = config.addresses()?;
        let service = Arc::new(Service::new(context));
        service.configure(&config.api_key, addresses);
        context.chat.set_reviewer(service.clone());
        let streams = context.mesh.incoming_streams(Channel::Callbacks);
        let reports = Arc::new(spawn::task(status::serve(Arc::clone(&service), streams)));
        Ok(Self { service, context: context.clone(), reports })
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        api::endpoints(self.clone())
    }

    /// What decides about the publishers and viewers of live streams.
    #[must_use]
    pub fn stream_back_end(&self) -> Arc<dyn BackEnd> {
        self.service.clone()
    }

    /// Applies a checked configuration.
    pub fn reload(&self, config: &Config) {
        if let Ok(addresses) = config.addresses() {
            self.service.configure(&config.api_key, addresses);
        }
    }

    /// Hands this node's work to others.
    pub async fn stop(&self) {
        self.reports.abort();
        self.service.after.stop().await;
    }
}
