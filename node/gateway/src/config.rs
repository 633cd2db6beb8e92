//! Gateway configuration.

use std::sync::Arc;

use cluster_http::{ApiState, Clock, handoff::Handoff, rate_limit::Limits};
use cluster_log::LogClient;
use ipnet::IpNet;
use platform_auth::{Keys, Reloadable};
pub use platform_http::protojson::pb::ConfigReload;
use proto::error::NodeError;
use tokio::sync::{mpsc, oneshot};

/// Gateway configuration. Everything has a default except the keys, without which no client is
/// admitted.
#[derive(Clone, Debug)]
pub struct Config {
    /// API keys whose tokens are accepted.
    pub keys: Keys,
    /// Connections from other listeners.
    pub handoff: Handoff,
    /// The queue to the task that reloads the configuration.
    pub reloads: Option<mpsc::Sender<ReloadRequest>>,
    /// What `/readyz` answers until the node has finished its start. Requests are served
    /// meanwhile.
    pub reason_to_wait: Reloadable<Option<NodeError>>,
    /// The client's address is taken from the last entry of `X-Forwarded-For`, if the request
    /// comes from this machine or from one of [`Self::trusted_proxies`].
    pub behind_proxy: bool,
    /// The proxies on other machines.
    pub trusted_proxies: Vec<IpNet>,
    /// The other machines that read `/metrics` without a token.
    pub metrics_addresses: Vec<IpNet>,
    /// The path under which clients reach the node, without a final slash; empty: the root.
    pub path_prefix: Arc<str>,
    /// The name, logo and colour of the pages.
    pub brand: Reloadable<crate::Brand>,
    /// The origins that may show messages and calls in a frame.
    pub embed: Reloadable<crate::EmbedOrigins>,
    /// What is served at `/docs/`.
    pub manual: crate::Manual,
    /// The messages of the API, for the OpenAPI document and `/docs/proto/`.
    pub schema: Schema,
    /// Rate and resource limits at the start; a reload changes some.
    pub limits: Limits,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            keys: Keys::default(),
            handoff: Handoff::default(),
            reloads: None,
            reason_to_wait: Reloadable::default(),
            behind_proxy: false,
            trusted_proxies: Vec::new(),
            metrics_addresses: Vec::new(),
            path_prefix: Arc::default(),
            brand: Reloadable::default(),
            embed: Reloadable::default(),
            manual: |_| None,
            schema: Schema::default(),
            limits: Limits::default(),
        }
    }
}

impl Config {
    /// The state that the handlers of all parts share.
    #[must_use]
    pub fn api_state(&self, log: LogClient, clock: Clock) -> ApiState {
        ApiState::new(self.keys.clone(), self.limits, Arc::clone(&self.path_prefix), log, clock)
    }
}

/// The protobuf schema of the API.
#[derive(Clone, Copy, Debug, Default)]
pub struct Schema {
    /// A JSON object with the JSON schema of each message.
    pub json: &'static str,
    /// The path and the text of each `.proto` file.
    pub files: &'static [(&'static str, &'static str)],
}

/// An operator's request to read the configuration again.
#[derive(Debug)]
pub struct ReloadRequest {
    /// The operator's name, for the log.
    pub by: String,
    /// Takes the result.
    pub reply: oneshot::Sender<Result<ConfigReload, NodeError>>,
}
