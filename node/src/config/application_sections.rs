//! Where the sections `[applications.NAME]` meet the rest of the configuration.

use std::collections::BTreeMap;

use anyhow::ensure;
use applications::Registrar;
use platform_auth::KeyHistory;

use super::Config;

impl Config {
    /// The keys outside all applications. Secrets are derived from these alone, so that a new
    /// customer does not end the links and logins of the others.
    pub(crate) fn keys_of_cluster(&self) -> BTreeMap<String, String> {
        let owners = applications::key_owners(&self.applications);
        let mut keys = self.keys.clone();
        keys.retain(|key, _| !owners.contains_key(key));
        keys
    }

    /// What follows `earlier` on a running node, which also knows the keys that stay confined
    /// without a section.
    pub(crate) fn key_history_after(
        &self,
        earlier: &KeyHistory,
        registrar: &Registrar,
    ) -> KeyHistory {
        let unlisted = self.keys_of_cluster();
        let mut outside = unlisted.clone();
        outside.retain(|key, _| !registrar.is_confined(key));
        // Anybody could derive the secrets of no keys.
        earlier.with(if outside.is_empty() { &unlisted } else { &outside })
    }

    pub(super) fn check_applications(&self) -> anyhow::Result<()> {
        let keys = self.key_settings();
        applications::check(&self.applications, &keys)?;

        for name in self.callbacks.applications() {
            let is_known = self.applications.contains_key(name);
            ensure!(is_known, "a callback names the application {name:?}, which has no section");
        }
        for (section, key) in
            [("webhook", &self.webhook.api_key), ("callbacks", &self.callbacks.api_key)]
        {
            ensure!(
                !keys.owners.contains_key(key),
                "{section}.api_key must be a key outside the applications"
            );
        }
        Ok(())
    }
}
