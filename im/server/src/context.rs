//! What the services around chat are started with.

use std::path::PathBuf;

use gateway_core::{Reloadable, secret::Secrets};
use log_client::LogClient;
use mesh::Mesh;
use proto::error::NodeError;
use state::Domain;

use super::Chat;
use crate::{auth::Keys, error::Error};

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
