//! What the media services are started with.

use std::{path::PathBuf, sync::Arc};

use cluster_http::{ApiState, Error};
use cluster_log::{Demand, LogClient, Permit};
use cluster_mesh::Mesh;
use media_model::unit::Timestamp;
use platform_auth::{Keys, Reloadable, secret::Secrets};
use proto::{error::NodeError, id::ApplicationName, link_keys::LinkKeys};
use serde::{Deserialize, Serialize};
use state_machine::Domain;

/// The parts of a node that the media services use. Cheap to clone.
#[derive(Clone)]
pub struct MediaContext {
    /// The replicated log.
    pub log: LogClient,
    /// Links to the other nodes.
    pub mesh: Mesh,
    /// What the handlers of all services share.
    pub api: ApiState,
    /// The API keys.
    pub keys: Keys,
    /// The settings that a reload changes.
    pub access: Reloadable<Access>,
    /// The node's data folder.
    pub data: PathBuf,
    /// Whether the node runs with `--dev`.
    pub is_dev: bool,
}

/// Who sees what, and what the node may reach.
#[derive(Clone, Debug)]
pub struct Access {
    /// Seals what rows must not show, and derives content keys.
    pub secrets: Secrets,
    /// What signs the URLs of assets.
    pub links: AssetLinkKeys,
    /// The API keys that have a library of their own.
    pub separate_keys: Vec<String>,
    /// What the URLs in answers begin with, without a final slash; empty: they are paths.
    pub public_url: String,
    /// Whether URLs that callers give may lead to private addresses.
    pub private_networks: bool,
}

/// What signs the URLs of assets, beside `library.play.keys`.
#[derive(Clone, Debug)]
pub struct AssetLinkKeys {
    /// The shared keys derive from these.
    pub secrets: Secrets,
    /// The makers' keys for viewers. An asset's id names no owner, so all count as the cluster's.
    pub play: Arc<LinkKeys>,
    /// The same for previews.
    pub preview: Arc<LinkKeys>,
}

/// Whose library a request is about, and who makes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    /// Empty for the library that API keys share, or else the key that has its own.
    pub library: String,
    /// The API key, for fairness and usage; empty for the cluster itself.
    pub key: String,
}

impl Scope {
    /// The application whose library it is.
    #[must_use]
    pub fn application(&self) -> Option<ApplicationName> {
        ApplicationName::of_library(&self.library)
    }

    /// A name for a new stream, with the prefix of that application.
    #[must_use]
    pub fn own_name(&self, name: &str) -> String {
        self.application().map_or_else(|| name.to_owned(), |owner| owner.prefixed(name))
    }
}

impl MediaContext {
    /// The scope of an API key.
    #[must_use]
    pub fn scope(&self, key: &str) -> Scope {
        if let Some(application) = self.keys.application_of(key) {
            return Scope { library: application.library(), key: key.into() };
        }
        let is_separate = self.access.get().separate_keys.iter().any(|own| own == key);
        Scope { library: if is_separate { key.into() } else { String::new() }, key: key.into() }
    }

    /// The scope of an application itself.
    #[must_use]
    pub fn scope_of_application(&self, application: &ApplicationName) -> Scope {
        // The empty key is the cluster's, which may use every bucket.
        let key = self.keys.first_of(application.as_str()).unwrap_or_else(|| application.library());
        Scope { library: application.library(), key }
    }

    /// A stored scope as it holds now: an application's first key stands in for a removed one.
    #[must_use]
    pub fn current_scope(&self, stored: &Scope) -> Scope {
        let is_removed = !stored.key.is_empty() && !self.keys.contains(&stored.key);
        let application = stored.application().filter(|_| is_removed);
        let successor = application.and_then(|name| self.keys.first_of(name.as_str()));
        let key = successor.unwrap_or_else(|| stored.key.clone());
        Scope { library: stored.library.clone(), key }
    }

    /// The scope of a stream's recordings: that of the stream's application, whose keys come and
    /// go, or else that of the `key` that has asked for them. The empty key is nobody's.
    #[must_use]
    pub fn scope_of_stream(&self, stream: &str, key: &str) -> Scope {
        let state = self.log.state();
        let owner = state.applications.owner_name(stream);
        owner.map_or_else(|| self.scope(key), |owner| self.scope_of_application(owner))
    }

    /// Holds a demand against the application whose library it is.
    ///
    /// # Errors
    /// The application is shut out, or has reached a limit.
    pub fn permit(&self, scope: &Scope, demand: Demand<'_>) -> Result<Permit, Error> {
        Ok(self.log.permit(&scope.library, demand)?)
    }

    /// The log's time.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.log.now().into()
    }

    /// Submits a request's command, and waits for its output as long as a request may.
    ///
    /// # Errors
    /// It was rejected, or its outcome is unknown.
    pub async fn submit<D: Domain<Reject: Into<NodeError>>>(
        &self,
        command: &D::Command,
    ) -> Result<D::Output, Error> {
        self.api.submit::<D>(command).await
    }
}
