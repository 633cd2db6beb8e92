//! Hands the parts their secrets whenever the keyring changes, with a reload or without one.

use std::sync::Arc;

use applications::{Keyring, KeyringFollower, SealingSecret};
use cluster_http::part::Part;
use live_service::LiveService;
use rooms_webhooks::{Receivers, Webhooks};

use crate::{
    base::Base, chat::ChatServices, config::Config, library::MediaService, settings::SharedSettings,
};

/// Everything that holds a secret of the keyring. Cheap to clone.
#[derive(Clone)]
pub(crate) struct SecretHolders {
    pub(crate) shared: SharedSettings,
    live: Arc<LiveService>,
    chat: ChatServices,
    library: MediaService,
    turn: Option<sfu_turn::Issuer>,
    pub(crate) webhooks: Webhooks,
}

impl SecretHolders {
    pub(crate) fn new(
        base: &Base,
        live: &Arc<LiveService>,
        chat: &ChatServices,
        library: &MediaService,
        turn: Option<&sfu_turn::Turn>,
    ) -> Self {
        Self {
            shared: base.shared.clone(),
            live: Arc::clone(live),
            chat: chat.clone(),
            library: library.clone(),
            turn: turn.map(sfu_turn::Turn::issuer),
            webhooks: base.webhooks.clone(),
        }
    }

    /// What gives them their secrets under `config`.
    pub(crate) fn follower(&self, config: &Config) -> KeyringFollower {
        // The registrar keeps the follower, which therefore must not keep the registrar.
        let Self { shared, live, chat, library, turn, webhooks } = self.clone();
        let config = config.clone();
        let sip_secrets = shared.sip_secrets;
        Box::new(move |keyring: &Keyring| {
            let config = Config { keyring: keyring.clone(), ..config.clone() };
            let access = crate::live::access(&config);
            live.set_keys(keyring.opening_secrets(), keyring.earlier_api_secrets(), access);
            sip_secrets.set(keyring.kept_secrets(SealingSecret::Sip));
            chat.set_secrets(&config);
            library.set_access(&config.library_settings());
            turn.iter().for_each(|turn| turn.rotate(&keyring.turn_secrets()));

            match Receivers::parse(config.webhooks()) {
                Ok(receivers) => webhooks.set_receivers(receivers),
                // No finding: every address was checked when it was given.
                Err(error) => tracing::error!(%error, "the webhook addresses are not changed"),
            }
        })
    }
}

impl Part for SecretHolders {
    type Settings = Config;

    fn reload(&self, next: Config) {
        self.shared.applications.configure(next.key_files(), Some(self.follower(&next)));
    }
}
