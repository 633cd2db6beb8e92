//! What the services around chat are started with.

use std::path::PathBuf;

use cluster_http::{ApiState, Error};
use cluster_log::LogClient;
use cluster_mesh::Mesh;
use platform_auth::{Keys, Reloadable, secret::Secrets};
use proto::error::NodeError;
use state_machine::Domain;

use super::Chat;

/// The parts of a node that push, callbacks, files and SMS use. Cheap to clone.
#[derive(Clone)]
pub struct ServiceContext {
    /// The replicated log.
    pub log: LogClient,
    /// Links to the other nodes.
    pub mesh: Mesh,
    /// Chat on this node.
    pub chat: Chat,
    /// The API keys.
    pub keys: Keys,
    /// `chat.secret`, or what stands in for it. Operators rotate it: nothing that must last may
    /// depend on it.
    pub secrets: Reloadable<Secrets>,
    /// The node's data folder.
    pub data: PathBuf,
    /// Whether the node runs with `--dev`.
    pub is_dev: bool,
}

impl ServiceContext {
    /// What the handlers of all services share, for callers that have no account.
    #[must_use]
    pub fn api(&self) -> &ApiState {
        &self.chat.shared
    }

    /// Submits a request's command, and waits for its output as long as a request may.
    ///
    /// # Errors
    /// It was rejected, or its outcome is unknown.
    pub async fn submit<D: Domain<Reject: Into<NodeError>>>(
        &self,
        command: &D::Command,
    ) -> Result<D::Output, Error> {
        self.chat.shared.submit::<D>(command).await
    }
}
