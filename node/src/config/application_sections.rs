//! Where the sections `[applications.NAME]` meet the rest of the configuration.

use std::collections::BTreeMap;

use anyhow::ensure;
use applications::{KeptSetting, KeyFiles, SealingSecret};
use state_machine::outbox::RECEIVERS_MAX;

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

    /// What it says about keys and applications.
    pub(crate) fn key_files(&self) -> KeyFiles {
        let signers = [
            ("webhook.api_key", &self.webhook.api_key),
            ("callbacks.api_key", &self.callbacks.api_key),
            ("push.webhook.api_key", &self.push.webhook.api_key),
        ];
        let named = signers.into_iter().filter(|(_, key)| !key.is_empty());
        // Development mode adds a key of its own, and is open anyway.
        let declared =
            self.keys.keys().filter(|key| self.dev || self.key_grants.contains_key(*key));
        let declared = declared.cloned().collect();
        KeyFiles {
            sections: self.applications.clone(),
            keys: self.key_settings().keys(),
            declared,
            refused: self.refused_keys().into_iter().map(|(key, _)| key).collect(),
            undeclared: Vec::new(),
            sealing_secrets: [self.source.closed_secrets.clone(), self.sealing_secrets()].concat(),
            signers: named.map(|(setting, key)| (setting, key.clone())).collect(),
            of_callbacks: self.callbacks.applications().map(ToString::to_string).collect(),
            spare_webhooks: self.spare_webhooks(),
        }
    }

    /// The secrets under which stored values are sealed.
    pub(super) fn sealing_secrets(&self) -> Vec<KeptSetting> {
        let sections = [
            (SealingSecret::Chat, &self.chat.secret),
            (SealingSecret::Library, &self.library.secret),
            (SealingSecret::Sms, &self.sms.secret.0),
            (SealingSecret::Sip, &self.sip.secret),
        ];
        let given = sections.into_iter().filter(|(_, secret)| !secret.is_empty());
        let given = given.map(|(section, secret)| KeptSetting::Secret(section, secret.clone()));
        let keys = self.keys.clone().into_iter();
        given.chain(keys.map(|(name, secret)| KeptSetting::ApiKey { name, secret })).collect()
    }

    /// How many webhook addresses it leaves to the applications that the cluster stores.
    pub(super) fn spare_webhooks(&self) -> usize {
        let of_sections: usize = self.applications.values().map(|own| own.webhook_urls.len()).sum();
        let webhook = &self.webhook;
        let archives = usize::from(!webhook.archive.location.is_empty());
        RECEIVERS_MAX
            .saturating_sub(of_sections + webhook.urls.len() + webhook.tencent.len() + archives)
    }

    pub(super) fn check_applications(&self) -> anyhow::Result<()> {
        let keys = self.key_settings();
        applications::check(&self.applications, &keys)?;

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
