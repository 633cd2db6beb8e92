//! The settings of which several parts of a node hold a handle.

use applications::{Registrar, SealingSecret};
use cluster_log::LogClient;
use platform_auth::{Keys, Reloadable};
use proto::id::NodeId;
use rooms_signal::node_api::RoomPolicy;

use crate::{
    config::Config,
    defects,
    startup::{self, ReasonToWait},
};

/// The handles. Cheap to clone.
#[derive(Clone)]
pub(crate) struct SharedSettings {
    pub(crate) applications: Registrar,
    pub(crate) brand: Reloadable<gateway::Brand>,
    pub(crate) embed: Reloadable<gateway::EmbedOrigins>,
    pub(crate) keys: Keys,
    pub(crate) node: NodeId,
    pub(crate) reason_to_wait: ReasonToWait,
    pub(crate) rooms: Reloadable<RoomPolicy>,
    /// The values that `sip.secret` has had, the oldest first.
    pub(crate) sip_secrets: Reloadable<Vec<String>>,
    pub(crate) warnings: Reloadable<Vec<String>>,
}

impl SharedSettings {
    /// Also sets the keyring of `config`, so it comes before all that uses a secret.
    pub(crate) async fn start(config: &mut Config, log: &LogClient) -> anyhow::Result<Self> {
        let keys = Keys::default();
        let applications = Registrar::new(log, &keys, &config.data);
        applications.configure(config.key_files(), None);
        applications.registered().await;
        config.keyring = applications.keyring();
        defects::report(log.node(), &config.data, &config.defects);

        Ok(Self {
            applications,
            brand: Reloadable::new(config.brand.load()?),
            embed: Reloadable::new(config.embed.load()?),
            keys,
            node: log.node(),
            reason_to_wait: startup::first_reason(),
            rooms: Reloadable::new(config.room_policy()),
            sip_secrets: Reloadable::new(config.keyring.kept_secrets(SealingSecret::Sip)),
            warnings: Reloadable::new(config.warnings()),
        })
    }
}
